//! Changes the consensus type: maintenance mode, the update, a restart of all orderers, and the end
//! of maintenance mode (fabric `docs/source/raft_bft_migration.md`).

use super::config::Difference;
use super::{Planner, View, earlier};
use crate::channel::{Comparison, ConsensusState, Edit, Part, SettingKey, Settings};
use crate::diag::{Code, Problem};
use crate::reconcile::action::{Step, Wait};
use crate::reconcile::record::Migration;
use std::collections::BTreeSet;

fn type_key() -> SettingKey {
    SettingKey::new(&["Orderer"], Part::Value("ConsensusType".to_owned()))
}

fn consensus(settings: &Settings) -> Option<&str> {
    Some(settings.get(&type_key())?.fact("type"))
}

fn consenters(settings: &Settings) -> Vec<&SettingKey> {
    Vec::from_iter(
        settings
            .keys()
            .filter(|it| matches!(it.part, Part::Consenter(_))),
    )
}

/// The running and the wanted consensus type, if they differ.
pub(super) fn types(comparison: &Comparison) -> Option<(&str, &str)> {
    let both = consensus(&comparison.running).zip(consensus(&comparison.wanted));
    both.filter(|(old, new)| old != new)
}

/// Whether a setting changes together with the consensus type.
pub(super) fn is_part(key: &SettingKey) -> bool {
    key.is_value("ConsensusType")
        || key.is_value("KafkaBrokers")
        || matches!(&key.part, Part::Policy(name) if name == "BlockValidation")
}

impl<'a> Planner<'a> {
    /// Refuses what Fabric does not allow, and returns whether a channel may still have its old type.
    pub(super) fn check_migration(&mut self, views: &[View<'a>]) -> bool {
        let known = || views.iter().filter_map(|it| Some((it, it.comparison?)));
        let mut is_migrating = known().count() < views.len();
        for (view, comparison) in known() {
            let Some((old, new)) = types(comparison) else {
                continue;
            };
            is_migrating = true;
            let (before, after) = (
                consenters(&comparison.running),
                consenters(&comparison.wanted),
            );
            let stays = known().find(|(_, it)| consensus(&it.wanted) == Some(old));
            let help = match (old, new, stays) {
                _ if view.orderers.iter().any(|it| self.has_former_system_channel(it)) => {
                    "first change the type with the system channel, and remove that afterwards".to_owned()
                }
                ("solo" | "kafka", "etcdraft", Some((other, _))) if self.has_system_channel() => {
                    format!("also change it in the profile of `{}`, because all channels change together", other.name())
                }
                ("solo", "etcdraft", _) if after.len() > 1 => {
                    "first change to Raft with only the running orderer, and add others later".to_owned()
                }
                ("etcdraft", "BFT", _) if before != after => {
                    "first add or remove consenters with Raft, and then change to BFT with the same ones".to_owned()
                }
                ("solo" | "kafka", "etcdraft", _) | ("etcdraft", "BFT", _) => continue,
                (_, "BFT", _) => "first change to Raft".to_owned(),
                _ => format!("write `OrdererType: {old}` in configtx.yaml again"),
            };
            let message = format!("`{}` cannot change from `{old}` to `{new}`", view.name());
            let problem = Problem::new(Code::FK0924, message).at(&view.desired.place);
            self.plan
                .refusals
                .push(problem.help(format!("{help} (`fabkube explain upgrade`)")));
        }
        is_migrating
    }

    /// The steps up to the new type in the configuration.
    pub(super) fn begin_migration(
        &self,
        view: &mut View<'a>,
        differences: &[&Difference<'a>],
    ) -> Vec<Step> {
        view.record.migration = Some(Migration::Begun);
        let orderers = view.orderers.iter();
        let wait = earlier(orderers.map(|it| self.is_outdated(it) || !self.is_ready(it)));
        let start = self.change_state(view, ConsensusState::Maintenance);

        let mut update = self
            .update(view, differences)
            .after(earlier([start.is_some()]));
        update.title = "change the consensus type".to_owned();
        update.details = Vec::from_iter(
            view.comparison
                .and_then(types)
                .map(|(old, new)| format!("{old} → {new}")),
        );
        update.interrupts = true;
        update = update
            .because("all orderers restart, and transactions stop until the end")
            .destroying("a change of the consensus type cannot be undone");
        start
            .into_iter()
            .chain([update])
            .map(|it| it.after(wait.clone()))
            .collect()
    }

    /// The steps after it. `wait` is set while other channels still have their old type.
    pub(super) fn migrate(&mut self, view: &mut View<'a>, wait: Option<Wait>) {
        let (Some(comparison), Some(migration)) = (view.comparison, view.record.migration.clone())
        else {
            return;
        };
        if types(comparison).is_some() {
            return;
        }
        let orderers = view
            .orderers
            .iter()
            .filter(|it| self.desired.manages(&it.org));
        let orderers = Vec::from_iter(orderers.copied());
        let are_synced = orderers.iter().all(|it| self.synced(it, view).is_some());
        let Some(end) = self.change_state(view, ConsensusState::Normal) else {
            // Peers get no blocks in maintenance mode, so only orderers know that it has ended.
            view.record.migration.take_if(|_| are_synced);
            return;
        };
        view.is_changing = true;

        let Migration::Restarting(old) = migration else {
            if wait.is_none() && are_synced {
                let pods = orderers.iter().filter_map(|it| self.pod(it));
                let pods = BTreeSet::from_iter(pods.map(|it| it.uid.clone()));
                view.record.migration = Some(Migration::Restarting(pods));
            }
            return self.add(end.after(Some(Wait::Earlier)));
        };

        let mut is_restarting = false;
        for node in orderers {
            if self.pod(node).is_some_and(|it| old.contains(&it.uid)) {
                is_restarting = true;
                self.restart_now(node, "it gets the new consensus type");
            }
        }
        self.add(
            end.after(earlier([is_restarting]))
                .after(self.wait_for_ordering(view)),
        );
    }

    /// `None` if the channel has this state.
    fn change_state(&self, view: &View<'a>, state: ConsensusState) -> Option<Step> {
        let comparison = view.comparison.filter(|it| it.state != state)?;
        let guard = comparison.running.get(&type_key()).map(|it| &it.guard);
        let mut step = self.signed(view, Edit::State(state), guard.into_iter());
        step.interrupts = state == ConsensusState::Maintenance;
        step.title = format!(
            "{} maintenance mode",
            if step.interrupts { "start" } else { "end" }
        );
        Some(step)
    }
}
