//! Changes the consensus type: maintenance mode, the update, a restart of all orderers, and the end
//! of maintenance mode (fabric `docs/source/raft_bft_migration.md`).

use super::difference::Difference;
use super::draft::Draft;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::Step;
use crate::hazard::Harm;
use crate::record::Migration;
use fabkube_channel::OrdererType::{Bft, Kafka, Raft, Solo};
use fabkube_channel::{ChannelSettings, Comparison, ConsensusState, Edit, SettingKey, SettingPart};
use fabkube_diagnostics::{Code, Problem};
use std::collections::BTreeSet;

fn consensus_type_key() -> SettingKey {
    SettingKey::new(&["Orderer"], SettingPart::Value("ConsensusType".to_owned()))
}

fn consenter_setting_keys(settings: &ChannelSettings) -> Vec<&SettingKey> {
    settings.keys().filter(|key| key.is_consenter()).collect()
}

/// What to do if Fabric does not allow a channel's change of the consensus type; otherwise `None`.
fn unsupported_migration_help(comparison: &Comparison) -> Option<String> {
    let (old_type, new_type) = comparison.consensus_change()?;
    let old_consenters = consenter_setting_keys(&comparison.running);
    let new_consenters = consenter_setting_keys(&comparison.wanted);
    let help = match (old_type, new_type) {
        (Solo, Raft) if new_consenters.len() > 1 => {
            "first change to Raft with only the running orderer, and add others later".to_owned()
        }
        (Raft, Bft) if old_consenters != new_consenters => {
            "first add or remove consenters with Raft, and then change to BFT with the same ones"
                .to_owned()
        }
        (Solo | Kafka, Raft) | (Raft, Bft) => return None,
        (_, Bft) => "first change to Raft".to_owned(),
        _ => format!("write `OrdererType: {old_type}` in configtx.yaml again"),
    };
    Some(help)
}

impl ChannelView<'_> {
    /// Whether the channel is known to have another consensus type than the files.
    pub(super) fn is_migrating(&self) -> bool {
        self.comparison
            .and_then(Comparison::consensus_change)
            .is_some()
    }

    /// Whether the channel has another consensus type than the files, or that is unknown.
    pub(super) fn may_have_old_consensus(&self) -> bool {
        self.comparison.is_none() || self.is_migrating()
    }
}

impl<'a> Planner<'a> {
    /// The changes of the consensus type that Fabric does not allow.
    pub(super) fn impossible_migration_problems(&self, views: &[ChannelView<'a>]) -> Vec<Problem> {
        let mut problems = Vec::new();
        for view in views {
            let Some(comparison) = view.comparison else {
                continue;
            };
            let Some((old_type, new_type)) = comparison.consensus_change() else {
                continue;
            };
            let keeps_old_type = |other: &Comparison| other.wanted_orderer_type() == Some(old_type);
            let unmigrated_channel = views
                .iter()
                .find(|other_view| other_view.comparison.is_some_and(keeps_old_type))
                .map(ChannelView::name);
            let drops_system_channel = view
                .orderers
                .iter()
                .any(|orderer| self.has_former_system_channel(orderer));

            let help = if drops_system_channel {
                "first change the type with the system channel, and remove that afterwards"
                    .to_owned()
            } else if matches!((old_type, new_type), (Solo | Kafka, Raft))
                && self.desired.has_system_channel()
                && let Some(channel) = unmigrated_channel
            {
                format!(
                    "also change it in the profile of `{channel}`, because all channels change \
                     together"
                )
            } else if let Some(help) = unsupported_migration_help(comparison) {
                help
            } else {
                continue;
            };
            let message = format!(
                "`{}` cannot change from `{old_type}` to `{new_type}`",
                view.name()
            );
            let problem = Problem::new(Code::UpgradeSkipsStage, message).at(&view.desired.place);
            problems.push(problem.help(format!("{help} (`fabkube explain upgrade`)")));
        }
        problems
    }

    /// The steps that start maintenance mode, and put the new consensus type into the
    /// configuration.
    pub(super) fn begin_migration(
        &self,
        view: &ChannelView<'a>,
        differences: &[&Difference<'a>],
        draft: &mut Draft<'a>,
    ) -> Vec<Step> {
        draft.record.migration = Some(Migration::Begun);
        let awaits_orderers = view
            .orderers
            .iter()
            .any(|node| self.is_outdated(node) || !self.is_ready(node));
        let maintenance_step = self.state_change_step_if_needed(view, ConsensusState::Maintenance);
        let type_change_step = self
            .consensus_change_step(view, differences)
            .deferred_if(maintenance_step.is_some());

        maintenance_step
            .into_iter()
            .chain([type_change_step])
            .map(|step| step.deferred_if(awaits_orderers))
            .collect()
    }

    fn consensus_change_step(
        &self,
        view: &ChannelView<'a>,
        differences: &[&Difference<'a>],
    ) -> Step {
        let mut step = self.update_step(view, differences);
        step.title = "change the consensus type".into();
        step.details.clear();

        let mut hazard_id_parts = vec![view.name()];
        if let Some((old_type, new_type)) = view.comparison.and_then(Comparison::consensus_change) {
            step.details.push(format!("{old_type} → {new_type}"));
            hazard_id_parts.extend([old_type.name(), new_type.name()]);
        }
        step.interrupts_clients = true;
        let hazard = Harm::ChangesConsensus.identified_by(&hazard_id_parts);
        step.with_reason("all orderers restart, and transactions stop until the end")
            .with_hazard(hazard)
    }

    /// Plans the rest of a migration after the configuration has the new consensus type: the
    /// restart of the orderers, and the end of maintenance mode. It waits while other channels
    /// still have their old type.
    pub(super) fn finish_migration(
        &self,
        view: &ChannelView<'a>,
        all_views: &[ChannelView<'a>],
        draft: &mut Draft<'a>,
    ) {
        let (Some(comparison), Some(migration)) = (view.comparison, draft.record.migration.clone())
        else {
            return;
        };
        let has_old_consensus = comparison.consensus_change().is_some();
        if has_old_consensus {
            return;
        }

        let orderers: Vec<_> = self.managed_among(&view.orderers).collect();
        let are_orderers_synced = orderers
            .iter()
            .all(|orderer| self.synced_ledger(orderer, view).is_some());
        let Some(end_maintenance_step) =
            self.state_change_step_if_needed(view, ConsensusState::Normal)
        else {
            // Maintenance mode has ended. Peers get no blocks during maintenance and may show an
            // older config, so the migration counts as finished only if the orderers are synced.
            if are_orderers_synced {
                draft.record.migration = None;
            }
            return;
        };
        draft.awaits_config_update = true;

        match migration {
            Migration::Begun => {
                // Maintenance ends only after the orderers have restarted with the new consensus.
                let awaits_other_channels =
                    all_views.iter().any(ChannelView::may_have_old_consensus);
                if !awaits_other_channels && are_orderers_synced {
                    let pod_uids: BTreeSet<_> = orderers
                        .iter()
                        .filter_map(|orderer| self.pod(orderer))
                        .map(|pod| pod.uid.clone())
                        .collect();
                    draft.record.migration = Some(Migration::Restarting(pod_uids));
                }
                draft.plan.add(end_maintenance_step.deferred());
            }
            Migration::Restarting(old_pod_uids) => {
                let orderers_to_restart: Vec<_> = orderers
                    .into_iter()
                    .filter(|orderer| {
                        self.pod(orderer)
                            .is_some_and(|pod| old_pod_uids.contains(&pod.uid))
                    })
                    .collect();
                let must_wait = !orderers_to_restart.is_empty() || !view.accepts_transactions();
                draft.migrating_orderers.extend(orderers_to_restart);
                draft.plan.add(end_maintenance_step.deferred_if(must_wait));
            }
        }
    }

    /// The update that starts or ends maintenance mode. `None` if the channel already has `state`,
    /// or if its configuration is unknown.
    fn state_change_step_if_needed(
        &self,
        view: &ChannelView<'a>,
        target_state: ConsensusState,
    ) -> Option<Step> {
        let comparison = view.comparison?;
        if comparison.state == target_state {
            return None;
        }
        let required_signers = comparison
            .running
            .get(&consensus_type_key())
            .map(|setting| &setting.required_signers);
        let mut step = self.signed_update_step(view, Edit::State(target_state), required_signers);
        let starts_maintenance = target_state == ConsensusState::Maintenance;
        step.interrupts_clients = starts_maintenance;
        let verb = if starts_maintenance { "start" } else { "end" };
        step.title = format!("{verb} maintenance mode");
        Some(step)
    }
}
