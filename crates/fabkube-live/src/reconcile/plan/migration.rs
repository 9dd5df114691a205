//! Changes the consensus type: maintenance mode, the update, a restart of all orderers, and the end
//! of maintenance mode (fabric `docs/source/raft_bft_migration.md`).

use super::difference::Difference;
use super::draft::Draft;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Step, Wait};
use crate::reconcile::hazard::Harm;
use crate::reconcile::record::Migration;
use fabkube_generate::channel::{
    ChannelSettings, Comparison, ConsensusState, Edit, SettingKey, SettingPart,
};
use fabkube_model::diag::{Code, Problem};
use std::collections::BTreeSet;

fn type_key() -> SettingKey {
    SettingKey::new(&["Orderer"], SettingPart::Value("ConsensusType".to_owned()))
}

fn consensus(settings: &ChannelSettings) -> Option<&str> {
    Some(settings.get(&type_key())?.fact("type"))
}

fn consenters(settings: &ChannelSettings) -> Vec<&SettingKey> {
    settings.keys().filter(|key| key.is_consenter()).collect()
}

impl View<'_> {
    /// Whether the channel is known to have another consensus type than the files.
    pub(super) fn is_migrating(&self) -> bool {
        self.comparison
            .and_then(Comparison::consensus_change)
            .is_some()
    }

    /// Whether the channel has another consensus type than the files, or that is unknown.
    pub(super) fn may_have_old_type(&self) -> bool {
        self.comparison.is_none() || self.is_migrating()
    }
}

impl<'a> Planner<'a> {
    /// The changes of the consensus type that Fabric does not allow.
    pub(super) fn impossible_migrations(&self, views: &[View<'a>]) -> Vec<Problem> {
        let known = views
            .iter()
            .filter_map(|view| Some((view, view.comparison?)));
        let mut refusals = Vec::new();
        for (view, comparison) in known.clone() {
            let Some((old, new)) = comparison.consensus_change() else {
                continue;
            };
            let before = consenters(&comparison.running);
            let after = consenters(&comparison.wanted);
            let stays = known
                .clone()
                .find(|(_, other)| consensus(&other.wanted) == Some(old));
            let drops_system_channel = view
                .orderers
                .iter()
                .any(|orderer| self.has_former_system_channel(orderer));
            let help = match (old, new, stays) {
                _ if drops_system_channel => {
                    "first change the type with the system channel, and remove that afterwards"
                        .to_owned()
                }
                ("solo" | "kafka", "etcdraft", Some((other, _)))
                    if self.desired.has_system_channel() =>
                {
                    format!(
                        "also change it in the profile of `{}`, because all channels change \
                         together",
                        other.name()
                    )
                }
                ("solo", "etcdraft", _) if after.len() > 1 => {
                    "first change to Raft with only the running orderer, and add others later"
                        .to_owned()
                }
                ("etcdraft", "BFT", _) if before != after => "first add or remove consenters with \
                                                              Raft, and then change to BFT with \
                                                              the same ones"
                    .to_owned(),
                ("solo" | "kafka", "etcdraft", _) | ("etcdraft", "BFT", _) => continue,
                (_, "BFT", _) => "first change to Raft".to_owned(),
                _ => format!("write `OrdererType: {old}` in configtx.yaml again"),
            };
            let message = format!("`{}` cannot change from `{old}` to `{new}`", view.name());
            let problem = Problem::new(Code::UpgradeSkipsStage, message).at(&view.desired.place);
            refusals.push(problem.help(format!("{help} (`fabkube explain upgrade`)")));
        }
        refusals
    }

    /// The steps that start maintenance mode, and put the new consensus type into the
    /// configuration.
    pub(super) fn begin_migration(
        &self,
        view: &View<'a>,
        differences: &[&Difference<'a>],
        out: &mut Draft<'a>,
    ) -> Vec<Step> {
        out.record.migration = Some(Migration::Begun);
        let mut orderers = view.orderers.iter();
        let is_early = orderers.any(|node| self.is_outdated(node) || !self.is_ready(node));
        let start = self.change_state(view, ConsensusState::Maintenance);

        let mut update = self.update(view, differences).later_if(start.is_some());
        update.title = "change the consensus type".into();
        let types = view.comparison.and_then(Comparison::consensus_change);
        update.details.clear();
        update
            .details
            .extend(types.map(|(old, new)| format!("{old} → {new}")));
        update.interrupts = true;
        let hazard = Harm::ChangesConsensus.into_hazard(&[view.name(), &update.details.concat()]);
        update = update
            .because("all orderers restart, and transactions stop until the end")
            .with_hazard(hazard);
        start
            .into_iter()
            .chain([update])
            .map(|step| step.later_if(is_early))
            .collect()
    }

    /// Plans the rest of a migration after the configuration has the new consensus type: the
    /// restart of the orderers, and the end of maintenance mode. `wait` is set while other channels
    /// still have their old type.
    pub(super) fn finish_migration(
        &self,
        view: &View<'a>,
        wait: Option<&Wait>,
        out: &mut Draft<'a>,
    ) {
        let (Some(comparison), Some(migration)) = (view.comparison, out.record.migration.clone())
        else {
            return;
        };
        if comparison.consensus_change().is_some() {
            return;
        }
        let orderers: Vec<_> = self.managed(&view.orderers).collect();
        let are_synced = orderers
            .iter()
            .all(|orderer| self.synced(orderer, view).is_some());
        let Some(end) = self.change_state(view, ConsensusState::Normal) else {
            // Peers get no blocks in maintenance mode, so only orderers know that it has ended.
            if are_synced {
                out.record.migration = None;
            }
            return;
        };
        out.is_changing = true;

        let Migration::Restarting(old) = migration else {
            if wait.is_none() && are_synced {
                let pods = orderers.iter().filter_map(|orderer| self.pod(orderer));
                let pods: BTreeSet<_> = pods.map(|pod| pod.uid.clone()).collect();
                out.record.migration = Some(Migration::Restarting(pods));
            }
            return out.plan.add(end.later());
        };

        let mut is_restarting = false;
        for node in orderers {
            if self.pod(node).is_some_and(|pod| old.contains(&pod.uid)) {
                is_restarting = true;
                out.migrating.push(node);
            }
        }
        let is_early = is_restarting || !view.takes_transactions();
        out.plan.add(end.later_if(is_early));
    }

    /// The update that starts or ends maintenance mode. `None` if the channel already has `state`,
    /// or if its configuration is unknown.
    fn change_state(&self, view: &View<'a>, state: ConsensusState) -> Option<Step> {
        let comparison = view
            .comparison
            .filter(|comparison| comparison.state != state)?;
        let guard = comparison
            .running
            .get(&type_key())
            .map(|setting| &setting.guard);
        let mut step = self.signed(view, Edit::State(state), guard.into_iter());
        step.interrupts = state == ConsensusState::Maintenance;
        let verb = if step.interrupts { "start" } else { "end" };
        step.title = format!("{verb} maintenance mode");
        Some(step)
    }
}
