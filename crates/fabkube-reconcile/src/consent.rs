//! What a user has accepted, and whether that covers the later plans of a run.

use crate::Plan;
use crate::action::{Action, Step};
use crate::hazard::{Harm, HazardId};
use fabkube_channel::SettingKey;
use fabkube_diagnostics::{Code, Problem};
use std::collections::BTreeSet;

/// What the user has accepted.
#[derive(Clone, Debug)]
pub enum Consent {
    /// Every change. The plan of an agent already holds back what it may not do.
    All,
    /// Any change, as long as all [`Plan::hazard_ids`] are in this set.
    OnlyHazards(BTreeSet<HazardId>),
    /// A plan that the user has seen, and the harmless steps that follow from it.
    Shown {
        plan: Box<Plan>,
        /// Whether the channels that this plan has read may get further destructive updates. Some
        /// can only be planned after others, such as after a revocation.
        allows_destructive: bool,
    },
    /// No change, because the plan had none to ask about.
    Nothing,
}

impl Consent {
    /// Whether the steps of a plan may run. `created_channels` are those that the run has started
    /// itself, so that there was nothing to read.
    pub(crate) fn covers(&self, plan: &Plan, created_channels: &BTreeSet<String>) -> bool {
        let (shown_plan, allows_destructive) = match self {
            Self::All => return true,
            Self::OnlyHazards(accepted_hazards) => {
                return plan.hazard_ids().is_subset(accepted_hazards);
            }
            Self::Nothing => return !plan.steps.iter().any(Step::is_change),
            Self::Shown {
                plan: shown_plan,
                allows_destructive,
            } => (shown_plan, *allows_destructive),
        };

        let shown_hazards = shown_plan.hazard_ids();
        let shown_admissions: BTreeSet<_> = shown_plan.steps.iter().flat_map(admissions).collect();
        let was_state_shown = |channel: &String| {
            // A channel that seemed new may already exist, because new claims can get old volumes.
            let was_state_unknown = shown_plan.unread_channels.contains(channel)
                || shown_plan.new_channels.contains(channel);
            !was_state_unknown || created_channels.contains(channel)
        };

        plan.steps.iter().all(|step| {
            let edits_shown_channel = edited_channel(step).is_some_and(was_state_shown);
            let are_hazards_shown = step
                .hazards
                .iter()
                .all(|hazard| shown_hazards.contains(&hazard.id));
            if edits_shown_channel {
                // Some updates of a channel can only be planned after the shown ones have run.
                // Consent to a removal is not consent to a loss of data.
                let hides_loss = step.hazards.iter().any(|hazard| {
                    matches!(hazard.harm, Harm::MayLosePrivateData { .. })
                        && !shown_hazards.contains(&hazard.id)
                });
                are_hazards_shown || (allows_destructive && !hides_loss)
            } else {
                are_hazards_shown
                    && admissions(step).all(|admission| shown_admissions.contains(&admission))
            }
        })
    }

    /// Whether the user has accepted a plan without some ledgers, and `plan` still lacks any.
    pub(crate) fn awaits_unread_ledgers(&self, plan: &Plan) -> bool {
        let lacks_ledgers = |plan: &Plan| plan.has_silent_nodes || !plan.unread_channels.is_empty();
        matches!(self, Self::Shown { plan: shown_plan, .. } if lacks_ledgers(shown_plan))
            && lacks_ledgers(plan)
    }
}

impl Plan {
    /// The error for the steps that may lose private data; `None` if there are none.
    /// `consent_options` are the options that would accept the plan.
    pub fn private_data_problem(&self, consent_options: &str) -> Option<Problem> {
        let mut remedies = BTreeSet::new();
        for hazard in self.steps.iter().flat_map(|step| &step.hazards) {
            if let Harm::MayLosePrivateData { remedy, .. } = hazard.harm {
                remedies.insert(remedy.to_owned());
            }
        }
        let remedies = remedies
            .into_iter()
            .reduce(|text, line| text + "\n" + &line)?;
        let help = format!(
            "{remedies}\nto accept each loss that is marked above, add `{consent_options}`"
        );
        Some(Problem::new(Code::PrivateDataLoss, "the plan may lose private data").help(help))
    }
}

/// The new channels that a plan starts now, at nodes that have shown that they lack them.
pub(crate) fn channels_being_created(plan: &Plan) -> impl Iterator<Item = &String> {
    plan.ready_steps().filter_map(|step| match &step.action {
        Action::Join { channel, .. } | Action::CreateChannel { channel } => {
            plan.new_channels.get(channel)
        }
        _ => None,
    })
}

/// The channel whose configuration or record a step changes. Chaincodes do not count, because only
/// an organization's own peers can show its approval.
fn edited_channel(step: &Step) -> Option<&String> {
    match &step.action {
        Action::UpdateConfig { channel, .. } => Some(channel),
        Action::WriteRecord(record) => Some(&record.channel),
        _ => None,
    }
}

/// The channel and the group of each organization that a step admits.
fn admissions(step: &Step) -> impl Iterator<Item = (&String, &SettingKey)> {
    step.added_org_groups
        .iter()
        .filter_map(move |member| Some((edited_channel(step)?, member)))
}
