//! Approves, commits and initializes chaincode definitions.

use super::definitions::{Replacement, check_definition, missing_arguments, record_key};
use super::draft::Draft;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Action, Effect, LifecycleCall, Step, Wait};
use crate::reconcile::observed::{self, Runnable};
use fabkube_generate::channel::definition_digest;
use fabkube_generate::desired::{DesiredChaincode, DesiredNode};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::{Lifecycle, Rule};
use fabric_proto::common::Empty;
use fabric_proto::rpc::lifecycle::{ChaincodeSource, Definition, LocalPackage};
use std::collections::{BTreeMap, BTreeSet};

/// One chaincode in one channel.
struct Rollout<'v, 'a> {
    view: &'v View<'a>,
    chaincode: &'a DesiredChaincode,
    found: &'v observed::ObservedChaincode,
    /// The project's peers in the channel, by MSP ID.
    orgs: &'v BTreeMap<&'a str, Vec<&'a DesiredNode>>,
    /// Whether a config update of the channel has to come before new chaincode definitions.
    is_changing: bool,
}

impl<'a> Planner<'a> {
    /// Plans the lifecycle steps of each selected chaincode in a channel.
    pub(super) fn chaincodes(&self, view: &View<'a>, out: &mut Draft<'a>) {
        let mut orgs = BTreeMap::<_, Vec<_>>::new();
        for &peer in &view.peers {
            orgs.entry(&*peer.msp_id).or_default().push(peer);
        }
        let undefined = observed::ObservedChaincode::default();
        let has_peers = self.manages_any(&view.peers);
        let is_visible = view
            .peers
            .iter()
            .any(|peer| self.synced(peer, view).is_some());
        // Until the first peer has joined, a channel without transactions has no definitions.
        let is_unused =
            view.desired.external_msp_ids.is_empty() && (view.is_new || view.height == 1);

        for chaincode in &view.desired.chaincodes {
            if !self.is_selected(chaincode) || !has_peers {
                // An agent without peers cannot see definitions, so its record would get outdated.
                let is_blind = !has_peers && self.scope.agent_bundle().is_some();
                let known = if is_blind { None } else { view.recorded };
                out.record.keep(known, record_key(chaincode));
                continue;
            }
            let answer = view
                .found
                .and_then(|channel| channel.chaincodes.get(&chaincode.name));
            let found = match answer {
                Some(Ok(found)) if is_visible => found,
                _ if is_unused => &undefined,
                _ => {
                    out.record.keep(view.recorded, record_key(chaincode));
                    // Without an error, or with outdated peers, the peers' own steps explain this.
                    if let Some(Err(error)) = answer
                        && !view.peers.iter().any(|peer| self.is_outdated(peer))
                    {
                        let reason =
                            format!("cannot read its definition in `{}`: {error}", view.name());
                        out.plan.add(Step::waiting(&chaincode.name, reason));
                    }
                    continue;
                }
            };
            let rollout = Rollout {
                view,
                chaincode,
                found,
                orgs: &orgs,
                is_changing: out.is_changing,
            };
            self.roll_out(&rollout, out);
        }
    }

    /// Plans the steps from the committed definition to the one in the files.
    fn roll_out(&self, rollout: &Rollout<'_, 'a>, out: &mut Draft<'a>) {
        let Rollout {
            view, chaincode, ..
        } = *rollout;
        let committed = rollout.found.committed.as_ref();
        let Some(Replacement {
            hazards,
            is_rollback,
        }) = check_definition(view, chaincode, committed, out)
        else {
            return;
        };

        if let Some(problem) = missing_arguments(view, chaincode, rollout.found) {
            return out.plan.refuse(problem);
        }

        // A first definition that needs several commits to reach its `sequence` gets its `Init` after
        // the first. Later, it would look like an upgrade.
        let awaits_init = matches!(rollout.found.is_initialized, Some(Ok(false) | Err(_)));
        let is_committed = committed.is_some_and(|committed| committed.matches(chaincode));
        let is_in_effect = is_committed && !self.has_lost_approval(rollout);
        let mut steps = match chaincode.lifecycle {
            Lifecycle::Instantiation if is_committed => Vec::new(),
            Lifecycle::Instantiation => self.instantiate(rollout).into_iter().collect(),
            Lifecycle::Definition if is_in_effect || awaits_init => self.complete(rollout),
            Lifecycle::Definition => self.define(rollout, out),
        };
        if !view.desired.external_msp_ids.is_empty() {
            remember_approvals(rollout, out);
            if is_in_effect && steps.is_empty() {
                steps = self.withdraw(rollout);
            }
        }
        if is_rollback && let Some(committed) = committed {
            let (from, to) = (&committed.version, &chaincode.definition.version);
            let rollback = format!("a rollback from version {from} to {to}");
            for step in &mut steps {
                step.reason = match step.reason.as_str() {
                    "" => rollback.clone(),
                    reason => format!("{rollback}; {reason}"),
                };
            }
        }
        if !hazards.is_empty() {
            match steps.last_mut() {
                Some(last) => last.hazards = hazards,
                // No step asks for consent, so the record must not announce the change.
                None => out.record.keep(view.recorded, record_key(chaincode)),
            }
        }

        if is_in_effect && steps.is_empty() {
            self.endorsers(rollout, out);
        }
        let is_early = out.is_changing || !view.takes_transactions();
        for step in steps {
            out.plan.add(step.later_if(is_early));
        }
    }

    /// Whether an org's peers have lost its approval, so that the definition needs a new sequence.
    fn has_lost_approval(&self, rollout: &Rollout<'_, 'a>) -> bool {
        let Rollout { view, found, .. } = *rollout;
        let is_lost_here = found
            .approved
            .iter()
            .any(|(org, approved)| approved.is_lost && self.acts_for(rollout, org));
        // A partner shows its loss by approving the committed definition again.
        let is_lost_by_partner = view.desired.external_msp_ids.is_empty()
            && self
                .scope
                .partners()
                .any(|partner| found.is_approved_by(&partner.msp_id));
        is_lost_here || is_lost_by_partner
    }

    /// Whether this run may change a chaincode.
    pub(super) fn is_selected(&self, chaincode: &DesiredChaincode) -> bool {
        let selected = self.scope.limits.chaincodes.as_ref();
        selected.is_none_or(|names| names.contains(&chaincode.name))
    }

    fn acts_for(&self, rollout: &Rollout<'_, 'a>, org: &str) -> bool {
        let peers = rollout.orgs.get(org);
        peers.is_some_and(|peers| self.manages_any(peers))
    }

    /// The approvals and the commit of the next definition.
    fn define(&self, rollout: &Rollout<'_, 'a>, out: &mut Draft<'a>) -> Vec<Step> {
        let Rollout {
            view,
            chaincode,
            found,
            orgs,
            ..
        } = *rollout;
        let committed = found.committed.as_ref();
        let sequence = committed
            .map_or(0, |committed| committed.content.sequence)
            .saturating_add(1);
        let reason = match committed.map(|committed| committed.difference(chaincode)) {
            None => String::new(),
            Some(Some(key)) => format!("your files change `{key}`"),
            Some(None) if view.desired.external_msp_ids.is_empty() => {
                "the peers of an organization have lost its approval".to_owned()
            }
            Some(None) => {
                let message = format!(
                    "your peers have lost their approval of `{}` with their volumes",
                    chaincode.name
                );
                let help = format!(
                    "write `sequence: {sequence}` in network.yaml, as the other companies must"
                );
                let problem = Problem::new(Code::WrongSequence, message).at(&chaincode.place);
                out.plan.obstacles.push(problem.help(help));
                return Vec::new();
            }
        };

        let mut steps = Vec::new();
        for &org in orgs.keys().filter(|org| self.acts_for(rollout, org)) {
            let wanted = self.approval(rollout, org, sequence);
            let approved = found
                .approved
                .get(org)
                .and_then(|approved| approved.next.as_ref());
            let is_counted = found.is_approved_by(org);
            // If the org has lost this approval, its hash still counts, and it cannot approve
            // again.
            if !is_counted || approved.is_some_and(|approved| approved.source != wanted.source) {
                steps.push(self.approve(rollout, org, wanted).because(&reason));
            }
        }
        let is_approving = !steps.is_empty();
        if orgs.keys().any(|org| self.acts_for(rollout, org)) {
            let commit = self.commit(rollout, sequence).because(reason);
            steps.push(commit.later_if(is_approving));
        }
        steps
    }

    /// Replaces approvals of a next definition that the files have had, and no longer have. Other
    /// companies could still commit it, after its server is gone. Fabric cannot delete an approval.
    /// One that the record does not know is somebody else's change, and stays.
    fn withdraw(&self, rollout: &Rollout<'_, 'a>) -> Vec<Step> {
        let Rollout {
            view,
            chaincode,
            found,
            ..
        } = *rollout;
        let key = record_key(chaincode);
        let Some(known) = view.recorded.and_then(|record| record.values.get(&key)) else {
            return Vec::new();
        };
        let wanted = definition_digest(&chaincode.definition);
        let is_reverted = |next: &&Definition| {
            let digest = definition_digest(next);
            digest != wanted && known.contains(&digest)
        };

        let mut steps = Vec::new();
        for (org, approved) in &found.approved {
            if let Some(next) = approved.next.as_ref().filter(is_reverted)
                && self.acts_for(rollout, org)
            {
                let step = self.approve(rollout, org, self.approval(rollout, org, next.sequence));
                steps.push(step.because("this withdraws its approval of a reverted definition"));
            }
        }
        steps
    }

    /// The steps that a committed definition still needs: approvals of the right packages, and
    /// `Init`.
    fn complete(&self, rollout: &Rollout<'_, 'a>) -> Vec<Step> {
        let Rollout { found, orgs, .. } = *rollout;
        let chaincode = rollout.chaincode;
        let committed = found.committed.as_ref().map(|committed| &committed.content);
        let sequence = committed.map_or(0, |committed| committed.sequence);
        let mut steps = Vec::new();
        for &org in orgs.keys().filter(|org| self.acts_for(rollout, org)) {
            let wanted = self.approval(rollout, org, sequence);
            let mut committed = found.committed.iter();
            let is_counted = committed.any(|committed| committed.approvals.get(org) == Some(&true));
            // Only its own peers know an org's package, but all know whether it has approved.
            let has_other_package = found.approved.get(org).is_some_and(|approved| {
                approved
                    .current
                    .as_ref()
                    .is_none_or(|current| current.source != wanted.source)
            });
            if !is_counted {
                steps.push(self.approve(rollout, org, wanted));
            } else if has_other_package {
                let step = self.approve(rollout, org, wanted);
                steps.push(step.because("its package has changed"));
            }
        }

        if let Some(Err(error)) = &found.is_initialized {
            let reason = format!("cannot find out whether it is initialized: {error}");
            steps.push(Step::waiting(&chaincode.name, reason));
        } else if found.is_initialized == Some(Ok(false)) {
            let mut step = self.initialize(rollout);
            if !steps.is_empty() {
                step.wait = Some(Wait::Earlier);
            }
            steps.push(step);
        }
        steps
    }

    /// The first call of a chaincode, through a peer that has found enough endorsers.
    fn initialize(&self, rollout: &Rollout<'_, 'a>) -> Step {
        let DesiredChaincode {
            name, definition, ..
        } = rollout.chaincode;
        let peer = self
            .managed(&rollout.view.peers)
            .find(|peer| self.runnable(rollout, peer) == Some(Runnable::Yes));
        let call = if rollout.found.is_first() {
            LifecycleCall::Init
        } else {
            LifecycleCall::Reinit
        };
        let mut step = rollout.call(call, definition.clone(), peer.as_slice());
        if peer.is_none() {
            let reason = format!("{name}: the peers have not found enough endorsers yet");
            step.wait = Some(Wait::Network(reason));
        }
        step
    }

    /// The step in which an org approves a definition. All of its peers endorse, so that each has
    /// the approval's private data without gossip.
    fn approve(&self, rollout: &Rollout<'_, 'a>, org: &str, definition: Definition) -> Step {
        let peers = self.endorsing(rollout, org);
        let mut step = rollout.call(LifecycleCall::Approve, definition, &peers);
        let comparison = rollout.view.comparison;
        if !peers.is_empty() && comparison.is_some_and(|found| !found.can_approve(org, peers.len()))
        {
            let reason = format!("{org}: too few peers are ready for its policy `Endorsement`");
            step.wait = Some(Wait::Network(reason));
        }
        step.subject = org.into();
        step.signers = vec![org.to_owned()];
        step.later_if(!rollout.found.approved.contains_key(org))
            .later_if(self.awaits_package(rollout, org))
    }

    fn commit(&self, rollout: &Rollout<'_, 'a>, sequence: i64) -> Step {
        let Rollout {
            view,
            chaincode,
            found,
            orgs,
            ..
        } = *rollout;
        let has_approved = |org: &str| self.acts_for(rollout, org) || found.is_approved_by(org);
        let policy = view.comparison.map(|comparison| &comparison.commit_policy);
        let choose = |peers| choose_endorsers(policy, peers);
        let of_each_org = |count: usize| -> Vec<_> {
            let approving = orgs.keys().filter(|org| has_approved(org));
            approving
                .flat_map(|org| self.endorsing(rollout, org).into_iter().take(count))
                .collect()
        };
        let most = orgs.values().map(Vec::len).max().unwrap_or(0);
        let enough = (1..=most).map(of_each_org).find_map(choose);

        let reached: BTreeSet<_> = of_each_org(1).iter().map(|peer| &*peer.msp_id).collect();
        let with_late_peers = reached.iter().flat_map(|org| &orgs[org]).copied().collect();
        let awaits_peers = enough.is_none() && choose(with_late_peers).is_some();
        let call = if enough.is_some() || awaits_peers {
            LifecycleCall::Commit
        } else {
            LifecycleCall::CommitWithOthers
        };
        let definition = Definition {
            sequence,
            ..chaincode.definition.clone()
        };
        let mut endorsers = enough.unwrap_or_else(|| of_each_org(1));
        endorsers.sort_by_key(|peer| !self.scope.manages(&peer.org));
        let mut step = rollout.call(call, definition, &endorsers);
        // Transactions that were endorsed with the old definition are invalid after the commit.
        step.interrupts = found.committed.is_some();
        // A partner approves when its peers and its server are ready for the commit.
        let partners = self.scope.partners().map(|partner| &*partner.msp_id);
        let mut missing: BTreeSet<_> = partners.filter(|org| orgs.contains_key(org)).collect();
        let has_enough_approvals = policy.is_none_or(|rule| {
            rule.is_open_to(|who| who.role.is_of_peers() && has_approved(&who.msp_id))
        });
        if !has_enough_approvals {
            missing.extend(policy.into_iter().flat_map(Rule::msp_ids));
        }
        missing.retain(|org| !has_approved(org));
        if (!missing.is_empty() || !has_enough_approvals) && !rollout.is_changing {
            step.others = missing.into_iter().map(str::to_owned).collect();
            return step.after(Some(Wait::Others));
        }

        let mut managed = orgs.keys().filter(|org| self.acts_for(rollout, org));
        step.later_if(awaits_peers).later_if(
            managed.any(|org| !reached.contains(org) || self.awaits_package(rollout, org)),
        )
    }

    fn instantiate(&self, rollout: &Rollout<'_, 'a>) -> Option<Step> {
        let Rollout {
            chaincode, found, ..
        } = *rollout;
        let mut orgs = chaincode
            .orgs
            .iter()
            .filter(|org| self.acts_for(rollout, org));
        let mut peers = self.endorsing(rollout, orgs.clone().next()?);
        peers.truncate(1);
        let call = if found.committed.is_some() {
            LifecycleCall::Upgrade
        } else {
            LifecycleCall::Instantiate
        };
        let step = rollout.call(call, chaincode.definition.clone(), &peers);
        Some(step.later_if(orgs.any(|org| self.awaits_package(rollout, org))))
    }

    /// The definition that an org approves. Members that do not run the chaincode approve it too,
    /// because the channel's policy may need them.
    fn approval(&self, rollout: &Rollout<'_, 'a>, org: &str, sequence: i64) -> Definition {
        let chaincode = rollout.chaincode;
        let packages = self.facts.packages_of(rollout.view.name(), &chaincode.name);
        let package = packages.get(org).cloned();
        Definition {
            sequence,
            source: Some(ChaincodeSource {
                unavailable: package.is_none().then_some(Empty {}),
                local_package: package.map(|package_id| LocalPackage { package_id }),
            }),
            ..chaincode.definition.clone()
        }
    }

    /// The peers of an org that have all blocks, and are not about to restart.
    fn endorsing(&self, rollout: &Rollout<'_, 'a>, org: &str) -> Vec<&'a DesiredNode> {
        let peers = rollout.orgs.get(org).into_iter().flatten().copied();
        peers
            .filter(|peer| self.synced(peer, rollout.view).is_some())
            .filter(|peer| !self.is_outdated(peer) || !self.scope.manages(&peer.org))
            .collect()
    }

    /// Whether a peer of `org` still lacks the new package, or its server does not run yet. After
    /// the approval or the commit, peers no longer call the old package.
    fn awaits_package(&self, rollout: &Rollout<'_, 'a>, org: &str) -> bool {
        let chaincode = rollout.chaincode;
        let packages = self.facts.packages_of(rollout.view.name(), &chaincode.name);
        let Some(package) = packages.get(org) else {
            return false;
        };
        let peers = &rollout.orgs[org];
        let mut starting = self.starting.get(&*peers[0].org).into_iter().flatten();
        peers.iter().any(|peer| !self.has_package(peer, package))
            || starting.any(|workload| chaincode.servers.contains(workload))
    }

    fn runnable(&self, rollout: &Rollout<'_, 'a>, peer: &DesiredNode) -> Option<Runnable> {
        let ledger = self.synced(peer, rollout.view)?;
        ledger.chaincodes.get(&rollout.chaincode.name)?.clone().ok()
    }

    /// Waits until each peer can serve the clients of a committed chaincode.
    fn endorsers(&self, rollout: &Rollout<'_, 'a>, out: &mut Draft<'a>) {
        let Rollout {
            view, chaincode, ..
        } = *rollout;
        let name = &chaincode.name;
        let channel = view.name();
        let orgs: BTreeSet<_> = chaincode.orgs.iter().collect();
        let others: Vec<_> = self.others(view).into_iter().collect();
        for peer in self.managed(&view.peers) {
            if !orgs.contains(&peer.msp_id) || self.synced(peer, view).is_none() {
                continue;
            }
            let step = match self.runnable(rollout, peer) {
                Some(Runnable::Yes) => continue,
                Some(Runnable::NoEndorsers) => Step {
                    others: others.clone(),
                    ..Step::waiting(
                        &peer.key,
                        format!("has not found enough endorsers of `{name}` in `{channel}`"),
                    )
                },
                _ => Step::waiting(&peer.key, format!("cannot run `{name}` in `{channel}` yet")),
            };
            out.plan.add(step);
        }
    }
}

/// Keeps all definitions that the files have had since the last commit in the record. An approval of
/// any of them can still exist, even if the files have had others since, or if no peer shows it now.
fn remember_approvals<'a>(rollout: &Rollout<'_, 'a>, out: &mut Draft<'a>) {
    let key = record_key(rollout.chaincode);
    let recorded = rollout.view.recorded;
    let (Some(earlier), Some(known), Some(committed)) = (
        recorded.and_then(|record| record.values.get(&key)),
        out.record.values.get_mut(&key),
        &rollout.found.committed,
    ) else {
        return;
    };
    if earlier.first() == Some(&definition_digest(&committed.content)) {
        // The order stays, so that an unchanged record is not written again.
        known.retain(|digest| !earlier.contains(digest));
        known.splice(0..0, earlier.iter().cloned());
    }
}

impl Rollout<'_, '_> {
    /// A transaction that these peers endorse.
    fn call(&self, call: LifecycleCall, definition: Definition, peers: &[&DesiredNode]) -> Step {
        let (verb, effect) = match (call, &self.found.committed) {
            (LifecycleCall::Approve, None) => ("approve", Effect::Add),
            (LifecycleCall::Approve, Some(_)) => ("approve", Effect::Change),
            (LifecycleCall::Commit | LifecycleCall::CommitWithOthers, None) => {
                ("commit", Effect::Add)
            }
            (LifecycleCall::Commit | LifecycleCall::CommitWithOthers, Some(_)) => {
                ("commit", Effect::Change)
            }
            (LifecycleCall::Init, _) => ("initialize", Effect::Change),
            (LifecycleCall::Reinit, _) => ("send `upgradeArguments` to", Effect::Change),
            (LifecycleCall::Instantiate, _) => ("instantiate", Effect::Add),
            (LifecycleCall::Upgrade, _) => ("upgrade to", Effect::Change),
        };
        let name = &definition.name;
        let channel = self.view.name();
        let mut title = format!("{verb} `{name}` {}", definition.version);
        if call == LifecycleCall::Approve {
            title += &format!(" in `{channel}`");
        }
        if matches!(
            call,
            LifecycleCall::Approve | LifecycleCall::Commit | LifecycleCall::CommitWithOthers
        ) {
            title += &format!(" as sequence {}", definition.sequence);
        }
        let action = Action::Chaincode {
            channel: channel.to_owned(),
            call,
            definition,
            endorsers: peers.iter().map(|peer| peer.key.clone()).collect(),
        };
        Step::new(action, effect, title, &channel).later_if(peers.is_empty())
    }
}

/// All `peers` if they satisfy the policy, or else some of them that do. `None` if none do.
fn choose_endorsers<'a>(
    policy: Option<&Rule>,
    peers: Vec<&'a DesiredNode>,
) -> Option<Vec<&'a DesiredNode>> {
    let msp_ids: Vec<_> = peers.iter().map(|peer| &*peer.msp_id).collect();
    let Some(rule) = policy.filter(|rule| !rule.is_endorsed_by(&msp_ids)) else {
        return Some(peers);
    };
    let mut chosen = Vec::new();
    for org in rule
        .endorser_sets(&msp_ids)
        .first()?
        .chunk_by(PartialEq::eq)
    {
        let own = peers.iter().filter(|peer| peer.msp_id == org[0]);
        chosen.extend(own.take(org.len()));
    }
    Some(chosen)
}
