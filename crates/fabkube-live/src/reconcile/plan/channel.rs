//! The order in which the parts of a channel are planned.

use super::draft::{Draft, Plan};
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Action, ActionKind, Effect, Step, Wait};
use crate::reconcile::observed::{ObjectState, ObservedLedger};
use crate::reconcile::record::Record;
use fabkube_generate::desired::{DesiredNode, Key};
use fabkube_model::network::{CreatedBy, Role};
use fabric_client::Error;
use std::collections::{BTreeMap, BTreeSet};

/// The steps of all channels, and what follows from them for restarts.
#[derive(Default)]
pub(super) struct Channels<'a> {
    pub plan: Plan,
    /// The peers whose gateways know removed orderers, each with whether it can restart now.
    pub stale_gateways: BTreeMap<&'a Key, bool>,
    /// The orderers that have to restart for a new consensus type.
    pub migrating: Vec<&'a DesiredNode>,
    /// Whether the files lack a revocation that a record has.
    pub undoes_revocations: bool,
}

impl<'a> Planner<'a> {
    /// Plans the joins, config updates, chaincodes and records of all channels.
    pub(super) fn channels(&self, views: &[View<'a>]) -> Channels<'a> {
        let mut all = Channels {
            plan: Plan::refused(self.impossible_migrations(views)),
            ..Channels::default()
        };
        let has_old_types = views.iter().any(View::may_have_old_type);
        let mut is_system_changing = false;
        let mut has_snapshot = false;
        for view in views {
            if let Some(Some(Err(problems))) = view.found.map(|found| &found.comparison) {
                all.plan.refusals.extend(problems.iter().cloned());
                continue;
            }

            let out = &mut Draft {
                record: self.next_record(view),
                ..Draft::default()
            };
            self.record_keys(view, out);
            if view.is_new
                && let Some(problem) = self.scope.limits.unworkable.get(view.name())
            {
                out.plan.refuse(problem.clone());
            }
            self.check_genesis(view, views, out);
            let lost = self.lost_orderers(view, out);
            self.create(view, is_system_changing.then_some(Wait::Earlier), out);
            self.join_orderers(view, &lost, out);
            self.join_peers(view, has_snapshot.then_some(Wait::Earlier), out);
            self.set_goals(view, out);
            self.find_stale_gateways(view, out);
            self.config(view, &lost, out);
            self.finish_migration(view, has_old_types.then_some(&Wait::Earlier), out);
            self.chaincodes(view, out);
            self.health(view, out);

            let undoing = view.undo_revocations(&out.record);
            all.undoes_revocations |= undoing.is_some();
            let plan = std::mem::take(&mut out.plan);
            let asking = undoing.or_else(|| view.change_backup_key(&out.record));
            let plan = match asking.or_else(|| record_step(view, &out.record)) {
                Some(record) => after_record(plan, record),
                None => plan,
            };

            is_system_changing |=
                view.desired.created_by == CreatedBy::SystemBlock && out.is_changing;
            has_snapshot |= plan
                .ready()
                .any(|step| step.action.kind() == ActionKind::Snapshot);
            for (peer, is_due) in &out.stale_gateways {
                *all.stale_gateways.entry(peer).or_default() |= is_due;
            }
            all.migrating.append(&mut out.migrating);
            all.plan.append(plan);
        }
        all
    }

    /// The next record of a channel, without its `values`, which the comparisons add.
    fn next_record(&self, view: &View<'a>) -> Record {
        let nodes = &self.desired.nodes;
        let mut before = view.recorded.cloned().unwrap_or_default();
        before
            .nodes
            .extend(nodes.iter().map(|node| node.key.name.clone()));
        let orgs = self.desired.orgs.iter();
        let oldest = nodes
            .iter()
            .filter_map(|node| self.observed.version(node))
            .min();
        let peers = view
            .peers
            .iter()
            .filter(|peer| self.has_couchdb_state(peer, view, &before))
            .map(|peer| peer.key.name.clone())
            .collect();
        // A namespace stays until its last object is deleted.
        let objects = self.observed.inventory.objects.iter();
        let extra = objects.filter(|(_, state)| matches!(state, ObjectState::Extra { .. }));
        let namespaces = self
            .desired
            .namespaces()
            .into_iter()
            .chain(extra.map(|(object, _)| &*object.key.namespace));
        Record {
            channel: view.name().to_owned(),
            authorities: orgs.flat_map(|org| org.authorities.clone()).collect(),
            namespaces: &namespaces.map(str::to_owned).collect() | &self.desired.other_namespaces,
            is_shared: !view.desired.external_msp_ids.is_empty(),
            fabric_version: oldest
                .map(|version| version.to_string())
                .or(before.fabric_version),
            backup_key: self.facts.backup_key.clone().or(before.backup_key),
            values: BTreeMap::new(),
            peers,
            ..before
        }
    }

    /// Whether a peer's CouchDB has the state of a channel. See `NodeFault::StaleState`.
    fn has_couchdb_state(&self, peer: &DesiredNode, view: &View<'a>, record: &Record) -> bool {
        let is_empty = self.observed.has_no_ledgers(peer) || view.is_new;
        let has_forgotten = is_empty && !self.desired.keeps_state(peer);
        let has_ledger = self.observed.ledger(peer, view.name()).is_some();
        peer.couchdb.is_some()
            && (has_ledger || record.peers.contains(&peer.key.name) && !has_forgotten)
    }

    /// The reason to show while a node lags. Each approval of a chaincode is private data of its
    /// org, and a peer asks the others for it until `peer.gossip.pvtData.pullRetryThreshold` has
    /// passed.
    fn why_it_lags(&self, node: &DesiredNode, view: &View<'a>) -> String {
        let mut reason = format!("is fetching the blocks of `{}`", view.name());
        let mut siblings = view.peers.iter().filter(|peer| peer.org == node.org);
        if node.role == Role::Peer && !siblings.any(|peer| self.synced(peer, view).is_some()) {
            reason += " (any past approval of its organization takes a minute, as does other private \
                       data that no other peer has)";
        }
        reason
    }

    /// Waits for the nodes and the leader of a channel.
    fn health(&self, view: &View<'a>, out: &mut Draft<'a>) {
        let name = view.name();
        let quorum = &view.quorum;
        // Companies that the files no longer have may also be needed to admit a new member.
        let own: BTreeSet<_> = self
            .desired
            .nodes
            .iter()
            .map(|node| &*node.msp_id)
            .collect();
        let mut companies = view.desired.external_msp_ids.clone();
        let running = view.members().into_iter().flatten();
        companies.extend(running.filter(|id| !own.contains(id)).map(str::to_owned));
        // Orderers that are not consenters are skipped: they fetch blocks only now and then.
        for node in self.managed(&quorum.own).chain(self.managed(&view.peers)) {
            let found = self.observed.nodes.get(&node.key);
            let ledger = found.and_then(|found| found.ledgers.as_ref().ok()?.get(name));
            let exclusion = match ledger {
                Some(Err(Error::Denied(_))) if !companies.is_empty() => {
                    Some(format!("is not a member of `{name}` yet"))
                }
                Some(Ok(ledger)) if ledger.is_shut_out => Some(format!(
                    "is refused by the orderers of `{name}`, as if removed"
                )),
                _ => None,
            };
            if let Some(reason) = exclusion {
                let mut step = Step::waiting(&node.key, reason);
                step.others = companies.iter().cloned().collect();
                out.plan.add_for(node, step);
                continue;
            }

            let reason = match ledger {
                Some(Err(error)) => format!("cannot read `{name}`: {error}"),
                Some(Ok(ObservedLedger {
                    refusal: Some(error),
                    ..
                })) => format!("does not deliver the blocks of `{name}`: {error}"),
                Some(Ok(ledger)) if ledger.is_passive && view.has_consenter(node) => {
                    format!("does not order `{name}` yet")
                }
                Some(Ok(ledger)) if !ledger.is_passive && view.lags(node, ledger) => {
                    self.why_it_lags(node, view)
                }
                _ => continue,
            };
            out.plan.add_for(node, Step::waiting(&node.key, reason));
        }

        let Some(found) = view.found else { return };
        let reason = match &found.config {
            Some(Err(error)) => format!("cannot read its configuration: {error}"),
            _ if view.comparison.is_none() => "cannot read its configuration".to_owned(),
            _ if quorum.up < quorum.needed => "too few orderers take part".to_owned(),
            _ if !quorum.has_leader => "the orderers have no leader".to_owned(),
            _ => return,
        };
        let mut step = Step::waiting(&name, reason);
        if quorum.size > self.managed(&quorum.own).count() {
            step.others = self.others(view).into_iter().collect();
        }
        out.plan.add(step);
    }
}

/// The step that writes the record. `None` if it has not changed, or if the channel's configuration
/// is unknown.
fn record_step(view: &View<'_>, record: &Record) -> Option<Step> {
    if view.comparison.is_none() || view.recorded == Some(record) {
        return None;
    }
    let action = Action::Record(Record {
        revision: record.revision.saturating_add(1),
        ..record.clone()
    });
    Some(Step::new(action, Effect::None, "record", &view.name()))
}

/// Adds the step `record` to a plan, and makes the changes that the record announces wait for it.
fn after_record(mut plan: Plan, record: Step) -> Plan {
    for step in &mut plan.steps {
        if step.action.kind().needs_record() {
            step.wait = Some(Wait::Earlier);
        }
    }
    plan.add(record);
    plan
}
