//! Whether a chaincode may get a new definition, and whether that needs consent.

use super::config::overwrites;
use super::{Planner, View};
use crate::channel::{definition_digest, msp_ids};
use crate::diag::{Code, Problem, first};
use crate::reconcile::desired::Chaincode;
use crate::reconcile::observed::{Definition, collections};
use crate::reconcile::record::Origin;
use fabric_client::proto::rpc::lifecycle::StaticCollectionConfig;
use std::collections::BTreeSet;

/// The key of a chaincode in the record.
pub(super) fn record_key(chaincode: &Chaincode) -> String {
    format!("chaincode {}", chaincode.name)
}

impl<'a> Planner<'a> {
    /// Compares the committed definition with the files and the record. Returns the hazards of
    /// replacing it, or `None` if it must stay, which is then reported.
    pub(super) fn check_definition(
        &mut self,
        view: &mut View<'a>,
        chaincode: &Chaincode,
        committed: Option<&Definition>,
    ) -> Option<Vec<String>> {
        let (name, wanted) = (&chaincode.name, &chaincode.definition);
        let new = definition_digest(wanted);
        // The first definition replaces an instantiation of Fabric 1.4, which is not visible.
        let Some(committed) = committed else {
            view.record
                .announce(record_key(chaincode), None, Some(&new));
            return Some(Vec::new());
        };
        let old = definition_digest(&committed.content);
        let origin =
            view.record
                .compare(view.recorded, record_key(chaincode), Some(&old), Some(&new));
        let versions = view.record.versions.entry(name.clone()).or_default();
        versions.insert(committed.version.clone());
        let is_older = committed.version != wanted.version
            && is_older(&wanted.version, &committed.version)
                .unwrap_or(versions.contains(&wanted.version));
        let Some(mut origin) = origin else {
            return Some(Vec::new());
        };

        let next = committed.sequence.unwrap_or(0).saturating_add(1);
        let written = wanted.sequence.unsigned_abs();
        if committed.sequence.is_some() && written >= next {
            // Whoever writes the next number knows the committed definition.
            origin = Origin::Files;
            view.record
                .announce(record_key(chaincode), Some(&old), Some(&new));
        }
        let key = committed.difference(chaincode).unwrap_or("version");
        let what = format!("`{name}` in `{}`", view.name());
        if origin == Origin::Channel {
            let message =
                format!("somebody else has changed `{key}` of {what}, and fabkube keeps that");
            let help = format!(
                "write the committed definition in network.yaml, which has version `{}`; to replace it, write `sequence: {next}`",
                committed.version
            );
            let problem = Problem::new(Code::FK0926, message).at(&chaincode.place);
            self.plan.obstacles.push(problem.help(help));
            return None;
        }

        let refusals = self.plan.refusals.len();
        let is_shared = !view.desired.others.is_empty();
        if committed.sequence.is_some() && written < next && (written > 0 || is_shared) {
            let message = format!(
                "{what} has sequence {}, and another `{key}` than your files",
                next - 1
            );
            let help = match is_shared {
                true => format!(
                    "if your files are the newer ones, write `sequence: {next}`, as the other companies must"
                ),
                false => "if your files are the newer ones, remove `sequence`: fabkube counts it"
                    .to_owned(),
            };
            let problem = Problem::new(Code::FK0925, message).at(&chaincode.place);
            self.plan.refusals.push(problem.help(help));
        }
        if committed.sequence.is_none() && committed.version == wanted.version {
            let message =
                format!("in Fabric 1.4, `{key}` of {what} changes only with a new version");
            let problem = Problem::new(Code::FK0923, message).at(&chaincode.place);
            self.plan
                .refusals
                .push(problem.help("raise its `version` in network.yaml"));
        }
        let mut hazards = self.check_collections(chaincode, committed);
        if is_older {
            hazards.push(format!(
                "takes `{name}` back from version {} to {}",
                committed.version, wanted.version
            ));
        }
        hazards.extend(overwrites(origin, name));
        (self.plan.refusals.len() == refusals).then_some(hazards)
    }

    /// Refuses what peers would refuse (fabric `core/chaincode/lifecycle/scc.go`,
    /// validateCollConfigsAgainstCommittedDef), and returns the hazards of new members.
    fn check_collections(&mut self, chaincode: &Chaincode, committed: &Definition) -> Vec<String> {
        let wanted = collections(&chaincode.definition);
        let mut hazards = Vec::new();
        for (name, old) in collections(&committed.content) {
            let (message, help) = match wanted.get(name) {
                None => (
                    format!(
                        "the collection `{name}` cannot be removed from `{}`",
                        chaincode.name
                    ),
                    "keep it in network.yaml; to stop its use, narrow its `policy`".to_owned(),
                ),
                Some(new) if new.block_to_live != old.block_to_live => (
                    format!("`blockToLive` of the collection `{name}` cannot change"),
                    format!(
                        "write `blockToLive: {}` again, and add another collection",
                        old.block_to_live
                    ),
                ),
                Some(new) => {
                    let added = &members(new) - &members(old);
                    if !added.is_empty() {
                        let added = first(5, added.iter());
                        hazards.push(format!(
                            "gives {added} all private data of `{name}`, also older data"
                        ));
                    }
                    continue;
                }
            };
            let problem = Problem::new(Code::FK0923, message).at(&chaincode.place);
            self.plan.refusals.push(problem.help(help));
        }
        hazards
    }
}

fn members(collection: &StaticCollectionConfig) -> BTreeSet<String> {
    let policy = collection.member_orgs_policy.iter();
    policy
        .flat_map(|it| &it.signature_policy)
        .flat_map(msp_ids)
        .collect()
}

/// Compares versions such as `1.10` and `v2`. Others, such as commit hashes, have no order.
fn is_older(version: &str, than: &str) -> Option<bool> {
    let numbers = |it: &str| -> Option<Vec<u64>> {
        it.trim_start_matches('v')
            .split('.')
            .map(|it| it.parse().ok())
            .collect()
    };
    Some(numbers(version)? < numbers(than)?)
}
