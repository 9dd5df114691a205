//! Compares a channel's configuration with the files, value by value, and plans its updates.

use super::difference::Difference;
use super::draft::Draft;
use super::migration;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Effect, Step, Wait};
use crate::reconcile::hazard::Harm;
use crate::reconcile::record::Origin;
use fabkube_generate::channel::{ConsensusState, Edit, Part, SettingKey};
use fabkube_generate::desired::Node;
use fabkube_model::diag::{Code, Problem, first};
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    pub(super) fn config(&self, view: &View<'a>, lost: &[&'a Node], out: &mut Draft<'a>) {
        let Some(comparison) = view.comparison else {
            return;
        };
        let all = self.differences(view, lost, out);
        let (theirs, own): (Vec<_>, Vec<_>) = all
            .iter()
            .partition(|difference| difference.origin == Origin::Channel);
        self.report_changes_of_others(view, &theirs, out);

        let is_migrating = migration::types(comparison).is_some();
        let (mut of_consensus, settings): (Vec<_>, Vec<_>) =
            own.into_iter().partition(|difference| {
                matches!(difference.key.part, Part::Consenter(_))
                    || is_migrating && migration::is_part(difference.key)
            });
        // Only who restarts a consenter knows when its key can change.
        let mut of_others = view.orderers.clone();
        of_others.retain(|node| view.has_old_key(node) && !self.desired.manages(&node.org));
        of_consensus.retain(|difference| {
            !of_others.iter().any(|node| {
                Some(&difference.key.part) == node.tls_key.clone().map(Part::Consenter).as_ref()
            })
        });
        of_consensus.sort_by_key(|difference| {
            difference
                .running
                .or(difference.wanted)
                .map(|setting| setting.fact("address"))
        });
        // An ordering org stays until its consenters have left.
        let (last, settings): (Vec<_>, Vec<_>) = settings.into_iter().partition(|difference| {
            let is_org = difference.key.part == Part::Group && difference.key.group[0] == "Orderer";
            is_org && difference.wanted.is_none() && !of_consensus.is_empty()
        });
        // Peers learn about new orderers when these can serve them. Fabric 3 ties the addresses
        // to its capability.
        let is_adding = !is_migrating
            && of_consensus
                .iter()
                .any(|difference| difference.running.is_none())
            && !settings
                .iter()
                .any(|difference| difference.key.is_value("Capabilities"));
        let (endpoints, settings): (Vec<_>, Vec<_>) = settings
            .into_iter()
            .partition(|difference| is_adding && difference.key.lists_orderers());
        let last = [endpoints, last].concat();
        // What needs no other company does not wait for one.
        let (alone, shared): (Vec<_>, Vec<_>) = settings
            .into_iter()
            .partition(|difference| self.can_sign(difference.guard));

        // Companies sign once for a member with its consenter.
        let (mut shared, mut last) = (shared, last);
        let is_shared = |difference: &&Difference<'a>| !self.can_sign(difference.guard);
        if let [only] = of_consensus[..]
            && is_shared(&only)
            && only.running.zip(only.wanted).is_none()
            && !view.desired.others.is_empty()
            && !is_migrating
            && lost.is_empty()
            && shared.iter().chain(&last).any(is_shared)
        {
            shared.append(&mut of_consensus);
            shared.extend(last.extract_if(.., |difference| is_shared(difference)));
        }

        out.is_changing = !alone.is_empty();
        // A revocation waits for nothing else.
        let (urgent, alone): (Vec<_>, Vec<_>) = alone.into_iter().partition(|difference| {
            difference.revoking().is_some() && self.wait_for_restarts(view, &[difference]).is_none()
        });
        let mut steps = Vec::new();
        for group in [&urgent, &alone, &shared]
            .into_iter()
            .filter(|group| !group.is_empty())
        {
            steps.push(
                self.update(view, group)
                    .after(self.wait_for_restarts(view, group)),
            );
        }
        if !is_migrating {
            steps.extend(self.consenter_updates(view, &of_consensus, lost, out));
        } else if !of_consensus.is_empty() {
            let wait = (!steps.is_empty()).then_some(Wait::Earlier);
            steps.extend(
                self.begin_migration(view, &of_consensus, out)
                    .into_iter()
                    .map(|step| step.after(wait.clone())),
            );
            out.is_changing = true;
        }
        if !last.is_empty() {
            steps.push(self.update(view, &last).after(Some(Wait::Earlier)));
        }

        if comparison.state == ConsensusState::Maintenance && out.record.migration.is_none() {
            let message = format!(
                "`{}` is in maintenance mode, and accepts no transactions",
                view.name()
            );
            let help =
                "end it with `fabkube channel update --state normal` (`fabkube explain channels`)";
            out.plan
                .obstacles
                .push(Problem::new(Code::FK0926, message).help(help));
        }
        // Each update needs the configuration that the previous one leads to.
        let mut is_taken = false;
        // A new BFT consenter that misses exactly one block does not notice it.
        let is_joining = view.quorum.own.iter().any(|node| {
            let ledger = self.observed.ledger(node, view.name());
            !is_migrating
                && !view.has_old_key(node)
                && ledger.is_some_and(|ledger| ledger.is_passive)
        });
        for step in steps {
            let is_early = is_joining && step.effect != Effect::Remove;
            let step = step
                .later_if(is_early)
                .later_if(!view.takes_transactions())
                .later_if(is_taken);
            is_taken |= step.wait.is_none();
            out.plan.add(step);
        }
        if !is_taken {
            self.cosign(view, &all, out);
        }
    }

    /// The settings that differ, without those inside a group that is added or removed.
    fn differences(
        &self,
        view: &View<'a>,
        lost: &[&'a Node],
        out: &mut Draft<'a>,
    ) -> Vec<Difference<'a>> {
        let Some(comparison) = view.comparison else {
            return Vec::new();
        };
        // The genesis block is what the files said when it was created.
        let recorded = view.recorded.filter(|_| !view.is_new);
        let is_lost = |key: &SettingKey| matches!(&key.part, Part::Consenter(key) if lost.iter().any(|node| node.tls_key.as_ref() == Some(key)));

        let mut differences = Vec::new();
        for key in comparison
            .running
            .keys()
            .chain(comparison.wanted.keys())
            .collect::<BTreeSet<_>>()
        {
            let running = comparison.running.get(key);
            let wanted = comparison.wanted.get(key).filter(|_| !is_lost(key));
            let [old, new] =
                [running, wanted].map(|setting| setting.map(|setting| &*setting.digest));
            let Some(origin) = out.record.compare(recorded, key.to_string(), old, new) else {
                continue;
            };
            // A partner removes its lost consenter, and adds it again.
            let is_replaced = wanted.is_some() && self.partner_consenter(view, key).is_some();
            // If the files drop a consenter before it has got its new key, the record has it under
            // that.
            let is_recorded = |digest| {
                recorded.is_some_and(|record| {
                    record
                        .values
                        .values()
                        .flatten()
                        .any(|known| known == digest)
                })
            };
            let has_new_key = matches!(&key.part, Part::Consenter(key)
                if comparison.replaced.contains(key) || wanted.is_none() && old.is_some_and(is_recorded));
            let origin =
                if view.is_new || is_lost(key) || has_new_key || is_replaced && running.is_none() {
                    Origin::Files
                } else {
                    origin
                };
            if origin == Origin::Files {
                out.record.announce(key.to_string(), old, new);
            }

            let parent = key
                .parent()
                .filter(|parent| comparison.wanted.contains_key(parent));
            let Some(parent) = parent.and_then(|parent| comparison.running.get(&parent)) else {
                continue;
            };
            let owner = match key.part {
                Part::Consenter(_) => running.or(wanted),
                _ => running.filter(|_| wanted.is_some()),
            };
            differences.push(Difference {
                key,
                running,
                wanted,
                origin,
                guard: &owner.unwrap_or(parent).guard,
            });
        }
        differences
    }

    fn report_changes_of_others(
        &self,
        view: &View<'a>,
        theirs: &[&Difference<'a>],
        out: &mut Draft<'a>,
    ) {
        if theirs.is_empty() {
            return;
        }
        let lines = theirs.iter().flat_map(|difference| {
            let (running, wanted) = (difference.wanted, difference.running);
            Difference {
                running,
                wanted,
                ..**difference
            }
            .lines()
        });
        let message = format!(
            "somebody else has changed `{}`, and fabkube keeps that",
            view.name()
        );
        let help = format!(
            "make the same changes in configtx.yaml:\n{}",
            lines.collect::<Vec<_>>().join("\n")
        );
        let problem = Problem::new(Code::FK0926, message).at(&view.desired.place);
        out.plan.obstacles.push(problem.help(help));
    }

    /// Nodes must have their new version and their new certificates before a channel requires them.
    pub(super) fn wait_for_restarts(
        &self,
        view: &View<'a>,
        differences: &[&Difference<'a>],
    ) -> Option<Wait> {
        let nodes = view.orderers.iter().chain(&view.peers);
        let nodes = nodes.filter(|node| self.desired.manages(&node.org));
        let is_early = |difference: &&Difference<'a>| match difference.revoking() {
            Some(id) => nodes
                .clone()
                .any(|node| node.msp_id == id && self.may_use_old_key(node, view)),
            None if difference.key.is_value("Capabilities") || difference.key.is_value("MSP") => {
                nodes
                    .clone()
                    .any(|node| self.is_outdated(node) || self.may_use_old_key(node, view))
            }
            None => false,
        };
        differences.iter().any(is_early).then_some(Wait::Earlier)
    }

    /// One update with all these differences.
    pub(super) fn update(&self, view: &View<'a>, differences: &[&Difference<'a>]) -> Step {
        let edit = match differences {
            [
                Difference {
                    key:
                        SettingKey {
                            part: Part::Consenter(key),
                            ..
                        },
                    wanted: None,
                    ..
                },
            ] => Edit::RemoveConsenter(key.clone()),
            _ => Edit::Settings(
                differences
                    .iter()
                    .map(|difference| difference.key.clone())
                    .collect(),
            ),
        };
        let mut step = self.signed(
            view,
            edit,
            differences.iter().map(|difference| difference.guard),
        );
        step.details = differences
            .iter()
            .flat_map(|difference| difference.lines())
            .collect();

        let orgs = &self.desired.orgs;
        let locked_out = differences.iter().map(|change| change.locked_out(orgs));
        step.details.extend(locked_out.flatten());

        let hazards = differences
            .iter()
            .flat_map(|difference| difference.hazards(view.name(), orgs));
        step.hazards = hazards.collect();
        // The doubts concern all changes together, but a consenter or a revocation must not wait
        // for consent to the others.
        let may_cause_doubts = |difference: &&&Difference<'a>| {
            !matches!(difference.key.part, Part::Consenter(_)) && difference.revoking().is_none()
        };
        let causes = differences.iter().filter(may_cause_doubts);
        let change: String = causes
            .flat_map(|difference| difference.wanted.or(difference.running))
            .map(|setting| &*setting.digest)
            .collect();
        let doubts = view
            .comparison
            .iter()
            .flat_map(|comparison| &comparison.doubts);
        for (key, reason) in doubts.filter(|_| !change.is_empty()) {
            let reason = reason.clone();
            step.hazards
                .push(Harm::MayBreakChannel { reason }.of(&[view.name(), key, &change]));
        }
        let anchors = differences.iter().filter(|difference| {
            difference.key.is_value("AnchorPeers") && difference.wanted.is_some()
        });
        let orgs = anchors.filter_map(|difference| difference.key.group.last());
        let orgs: Vec<_> = orgs
            .filter(|org| view.desired.without_anchors.contains(org))
            .collect();
        if !orgs.is_empty() {
            step.reason = format!(
                "configtx.yaml has no anchor peers for {}, so each gets its first peer",
                first(5, orgs.iter())
            );
        }
        step
    }
}
