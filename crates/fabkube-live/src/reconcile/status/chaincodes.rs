//! The definition, the approvals, the packages and the endorsers of a chaincode.

use super::{Cause, Diagnosis};
use crate::reconcile::observed::{self, Definition, ObservedWorkload, Runnable};
use fabkube_generate::desired::{DesiredChaincode, DesiredChannel};
use fabkube_model::advice::Advice;
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use serde::Serialize;
use std::collections::BTreeMap;

/// A chaincode of network.yaml in one channel.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeStatus {
    pub name: String,
    pub channel: String,
    /// The definition that the channel uses.
    pub committed: Option<Definition>,
    /// The definition in the files, while it waits for approvals or for its commit.
    pub pending: Option<Definition>,
    /// Whether each server is ready, by name.
    pub servers: BTreeMap<String, bool>,
    /// The total number of restarts of the chaincode's server pods.
    pub restarts: u32,
}

/// The help for a shared channel that has committed another definition than the files have.
fn how_to_agree() -> Advice {
    advice!(
        "run {}: it shows what to write in network.yaml to accept the committed definition, or how \
         to replace it",
        command::on_cluster("plan")
    )
}

impl Diagnosis<'_> {
    /// Reports the problems of a chaincode in a channel, and returns its status.
    pub(super) fn chaincode(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
    ) -> ChaincodeStatus {
        let of_channel = self.observed.channels.get(&channel.name);
        let found = match of_channel.and_then(|found| found.chaincodes.get(&chaincode.name)) {
            Some(Ok(found)) => {
                self.definition(channel, chaincode, found);
                found.clone()
            }
            Some(Err(error)) => {
                self.unreadable(&chaincode.name, "the chaincode's definition", error);
                observed::ObservedChaincode::default()
            }
            None => observed::ObservedChaincode::default(),
        };

        let mut servers = BTreeMap::new();
        let mut restarts = 0;
        for key in &chaincode.servers {
            let server = self.observed.workloads.get(key);
            servers.insert(
                key.name.clone(),
                server.is_some_and(ObservedWorkload::is_ready),
            );
            for pod in server.iter().flat_map(|server| &server.pods) {
                restarts += pod.restarts;
            }
        }
        ChaincodeStatus {
            name: chaincode.name.clone(),
            channel: channel.name.clone(),
            committed: found.committed,
            pending: found.pending,
            servers,
            restarts,
        }
    }

    fn definition(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        found: &observed::ObservedChaincode,
    ) {
        let committed = found
            .committed
            .as_ref()
            .filter(|definition| definition.matches(chaincode));
        if let (None, Some(other)) = (committed, &found.committed) {
            self.packages_of_other(channel, chaincode, other);
        }
        // After the commit, only orgs that run the chaincode need their approval.
        let missing: Vec<_> = committed
            .or(found.pending.as_ref())
            .into_iter()
            .flat_map(|definition| &definition.approvals)
            .filter(|(_, has_approved)| !**has_approved)
            .map(|(org, _)| org)
            .filter(|org| committed.is_none() || chaincode.orgs.contains(org))
            .collect();
        let what = format!(
            "version {} in `{}`",
            chaincode.definition.version, channel.name
        );

        if !missing.is_empty() {
            let message = format!(
                "{what} lacks the approval of {}",
                first_few(5, missing.iter())
            );
            let nodes = &self.desired.nodes;
            let help = if nodes.iter().any(|node| missing.contains(&&node.msp_id)) {
                self.run_apply()
            } else {
                advice!("ask these companies to approve the same definition")
            };
            self.report(&chaincode.name, Cause::NotApproved.finding(message, help));
        } else if committed.is_some() {
            self.peers(channel, chaincode);
        } else if !chaincode
            .servers
            .iter()
            .any(|server| self.findings.has_error(&server.name))
        {
            let mut finding =
                Cause::NotCommitted.finding(format!("{what} is not committed"), self.run_apply());
            if let Some(other) = &found.committed
                && let Some(key) = other.difference(chaincode)
            {
                finding.message = format!(
                    "the definition in `{}` differs from your files in `{key}`",
                    channel.name
                );
                finding.help = if channel.external_msp_ids.is_empty() {
                    advice!("if your files are the newer ones, {}", finding.help)
                } else {
                    how_to_agree()
                };
            }
            self.report(&chaincode.name, finding);
        }
    }

    /// Reports peers that lack the package or the server of the committed definition `other`.
    /// Clients need it until the definition in the files is committed.
    fn packages_of_other(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        other: &Definition,
    ) {
        for node in self.desired.members(channel) {
            let should_run = chaincode.orgs.contains(&node.msp_id)
                && other.approvals.get(&node.msp_id) == Some(&true)
                && self.observed.ledger(node, &channel.name).is_some();
            if !should_run {
                continue;
            }
            let Some(Ok(packages)) = &self.observed.nodes[&node.key].packages else {
                continue;
            };
            let package = packages.iter().find(|(_, uses)| {
                uses.iter()
                    .any(|used| used.channel == channel.name && used.chaincode == chaincode.name)
            });
            let what = format!(
                "`{}` {}, which `{}` runs,",
                chaincode.name, other.version, channel.name
            );
            let Some((id, _)) = package else {
                let message = format!("the package of {what} is not installed");
                let finding = Cause::NoPackage.finding(message, self.run_apply());
                self.report(&node.key, finding);
                continue;
            };
            let mut servers = self.observed.workloads.values();
            if !chaincode.servers.is_empty()
                && !servers.any(|server| server.package.as_ref() == Some(id))
            {
                let message = format!("{what} has no server in the cluster");
                let help = if channel.external_msp_ids.is_empty() {
                    advice!(
                        "run {} to commit the version in your files; old servers are needed until \
                         then, so do not use `kubectl apply --prune`",
                        command::apply()
                    )
                } else {
                    how_to_agree()
                };
                self.report(&node.key, Cause::NoServer.finding(message, help));
            }
        }
    }

    /// Checks that each peer can serve the clients of a committed chaincode.
    fn peers(&mut self, channel: &DesiredChannel, chaincode: &DesiredChaincode) {
        let mut isolated = Vec::new();
        for node in self.desired.members(channel) {
            let ledger = self.observed.ledger(node, &channel.name);
            match ledger.and_then(|ledger| ledger.chaincodes.get(&chaincode.name)) {
                _ if self.findings.has_error(&node.key.name) => {}
                None | Some(Ok(Runnable::Yes)) => {}
                Some(Ok(Runnable::NoEndorsers)) => isolated.push(node),
                Some(Ok(Runnable::NoPackage)) => {
                    let message = format!(
                        "the package of the chaincode `{}` is not installed",
                        chaincode.name
                    );
                    let finding = Cause::NoPackage.finding(message, self.run_apply());
                    self.report(&node.key, finding);
                }
                Some(Err(error)) => self.failure(node, error),
            }
        }

        if !isolated.is_empty() && !self.findings.has_error(&channel.name) {
            let message = format!(
                "too few endorsers in `{}` are known to {}, so transactions fail there",
                channel.name,
                first_few(3, isolated.iter().map(|node| &node.key.name))
            );
            let help = "peers need half a minute to find each other; after that, check that the \
                        anchor peers run, that pods can reach the hosts of exposed peers (`fabkube \
                        explain exposure`), and that each organization in the endorsement policy \
                        has approved the chaincode, and has a peer with it";
            self.report(&chaincode.name, Cause::NoEndorsers.finding(message, help));
        }
    }
}
