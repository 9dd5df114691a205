//! The definition, the approvals, the packages and the endorsers of a chaincode.

use super::{Cause, Diagnosis, Finding, FindingSeverity};
use crate::approval_hint;
use crate::observed::{self, ObservedDefinition, ObservedWorkload, Runnable};
use fabkube_desired::{DesiredChaincode, DesiredChannel, DesiredNode};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use fabkube_network::{Role, names};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A chaincode of network.yaml in one channel.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeStatus {
    pub name: String,
    pub channel: String,
    /// The definition that the channel uses.
    pub committed: Option<ObservedDefinition>,
    /// The definition in the files, while it waits for approvals or for its commit.
    pub pending: Option<ObservedDefinition>,
    /// Whether each server is ready, by name.
    pub servers: BTreeMap<String, bool>,
    /// The total number of restarts of the chaincode's server pods.
    pub restarts: u32,
    /// Whether each server of the committed version is ready, by name, while the files have another
    /// version.
    #[serde(rename = "committedServers")]
    pub committed_servers: BTreeMap<String, bool>,
}

/// The help for a shared channel that has committed another definition than the files have.
pub(super) fn shared_channel_definition_help() -> Advice {
    advice!(
        "run {}: it shows what to write in network.yaml to accept the committed definition, or how \
         to replace it",
        command::on_cluster("plan")
    )
}

impl<'a> Diagnosis<'a> {
    /// Reports the problems of a chaincode in a channel, and returns its status.
    pub(super) fn check_chaincode(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
    ) -> ChaincodeStatus {
        let query_result = self
            .observed
            .channels
            .get(&channel.name)
            .and_then(|observed_channel| observed_channel.chaincodes.get(&chaincode.name));
        let definitions = match query_result {
            Some(Ok(definitions)) => {
                self.check_definition(channel, chaincode, definitions);
                definitions.clone()
            }
            Some(Err(error)) => {
                self.report_unreadable(&chaincode.name, "the chaincode's definition", error);
                observed::ObservedChaincode::default()
            }
            None => observed::ObservedChaincode::default(),
        };

        let mut readiness_by_server = BTreeMap::new();
        let mut restarts = 0;
        for key in &chaincode.servers {
            let server = self.observed.workloads.get(key);
            readiness_by_server.insert(
                key.name.clone(),
                server.is_some_and(ObservedWorkload::is_ready),
            );
            if let Some(server) = server {
                for pod in &server.pods {
                    restarts += pod.restarts;
                }
            }
        }

        let committed_servers = self
            .observed
            .committed_servers(self.desired, channel, chaincode)
            .into_iter()
            .filter_map(|server| server.deployment)
            .map(|(key, workload)| (key.name.clone(), workload.is_ready()))
            .collect();

        ChaincodeStatus {
            committed_servers,
            name: chaincode.name.clone(),
            channel: channel.name.clone(),
            committed: definitions.committed,
            pending: definitions.pending,
            servers: readiness_by_server,
            restarts,
        }
    }

    /// Names the committed chaincodes that the files lack, if they need us or have our approval. The
    /// note on an approved one ends when a person has applied its removal, unless a package of the
    /// files still serves it.
    pub(super) fn check_unlisted_chaincodes(&mut self, channel: &DesiredChannel) {
        let observed = self.observed;
        let Some(observed_channel) = observed.channels.get(&channel.name) else {
            return;
        };
        let record = observed.inventory.records.get(&channel.name);
        // Only the chaincodes of other companies can need us without being in the files.
        if let Some(error) = &observed_channel.listing_error
            && !channel.external_msp_ids.is_empty()
        {
            let what = format!("which chaincodes are committed in `{}`", channel.name);
            self.report_unreadable(&channel.name, &what, error);
        }

        for (name, committed) in &observed_channel.unlisted_chaincodes {
            if let Some(problem) =
                observed.missing_chaincode_problem(self.desired, channel, committed)
            {
                let help = problem.help.unwrap_or_default();
                self.report(name, Cause::MissingChaincode.finding(problem.message, help));
            }
            let has_own_approval = self
                .desired
                .nodes_of(channel)
                .any(|node| committed.approvals.get(&node.msp_id) == Some(&true));
            if !has_own_approval {
                continue;
            }

            let serving_packages = self.packages_that_serve(channel, name);
            let is_removed = record.is_some_and(|record| record.removed_chaincodes.contains(name));
            let is_switched_off = serving_packages.is_empty() && self.was_deployed(channel, name);
            let help = if serving_packages.iter().any(|id| self.is_in_files(id)) {
                self.still_served_help(channel)
            } else if is_removed || is_switched_off {
                continue;
            } else {
                advice!(
                    "to run this chaincode, add it to network.yaml, and run {}; if fabkube has \
                     deployed it and you have removed it, the same command confirms the removal",
                    command::apply()
                )
            };
            let message = format!(
                "committed in `{}` with your approval, but not in your files",
                channel.name
            );
            self.report(name, Cause::UnlistedChaincode.finding(message, help));
        }
    }

    /// The IDs of the packages with which our peers run a chaincode in a channel.
    fn packages_that_serve(&self, channel: &DesiredChannel, chaincode: &str) -> BTreeSet<&'a str> {
        let observed = self.observed;
        self.desired
            .nodes_of(channel)
            .filter_map(|node| {
                observed
                    .nodes
                    .get(&node.key)?
                    .packages
                    .as_ref()?
                    .as_ref()
                    .ok()
            })
            .flatten()
            .filter(|(_, uses)| {
                uses.iter()
                    .any(|usage| usage.channel == channel.name && usage.chaincode == chaincode)
            })
            .map(|(package_id, _)| package_id.as_str())
            .collect()
    }

    /// Whether the files have a package, for example for another channel.
    fn is_in_files(&self, package_id: &str) -> bool {
        let label = package_id.split(':').next().unwrap_or_default();
        self.project.serverless_packages.contains(label)
            || self.desired.workloads.iter().any(|workload| {
                let server = self.observed.workloads.get(&workload.key);
                server.is_some_and(|server| server.package_id.as_deref() == Some(package_id))
            })
    }

    /// Whether earlier files have had a chaincode in a channel.
    fn was_deployed(&self, channel: &DesiredChannel, chaincode: &str) -> bool {
        let config_map = names::digests_config_map(&self.desired.name, &channel.name);
        self.observed
            .inventory
            .channel_digests
            .iter()
            .filter(|(key, _)| key.name == config_map)
            .flat_map(|(_, digests)| digests.deployed_chaincodes())
            .any(|name| name == chaincode)
    }

    /// The help for a chaincode that has left the files in one channel, and still runs there.
    fn still_served_help(&self, channel: &DesiredChannel) -> Advice {
        let name = &channel.name;
        if !self.desired.version.features().can_query_approved {
            return advice!(
                "your peers still endorse it there, and cannot stop that before Fabric 2.2: add \
                 `{name}` to the chaincode's `channels` in network.yaml again"
            );
        }
        advice!(
            "your peers still endorse it there; to stop that, put the channel back into the \
             chaincode's `channels` in network.yaml as `{{name: {name}, orgs: []}}`, with the keys \
             that it had, and run {}; afterwards, you can remove it",
            command::apply()
        )
    }

    fn check_definition(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        observed_chaincode: &observed::ObservedChaincode,
    ) {
        const MAX_LISTED_ORGS: usize = 5;

        let matching_definition = observed_chaincode
            .committed
            .as_ref()
            .filter(|definition| definition.matches(chaincode));
        if let Some((message, help)) = observed_chaincode.skipped_sequence(channel, chaincode) {
            self.report(&chaincode.name, Cause::NotApproved.finding(message, help));
            return;
        }
        let mut has_named_partner = false;
        if let Some(committed) = &observed_chaincode.committed {
            has_named_partner = self.check_endorsers_of_partners(channel, chaincode, committed);
            if !committed.matches(chaincode) {
                self.check_committed_version(channel, chaincode, committed);
            }
        }
        if !has_named_partner && matching_definition.is_none() {
            self.check_endorsers_of_committed_version(channel, chaincode);
        }

        let unapproving_orgs: Vec<_> = match (matching_definition, &observed_chaincode.pending) {
            // Once the definition is committed, only the orgs that run the chaincode must approve.
            (Some(committed), _) => orgs_without_approval(committed)
                .filter(|org| chaincode.orgs.contains(org))
                .collect(),
            (None, Some(pending)) => {
                let needs_partners = !self.has_enough_approvals(channel, pending);
                orgs_without_approval(pending)
                    .filter(|org| channel.must_approve(org, chaincode))
                    .filter(|org| !self.is_own_org_without_peers(channel, org))
                    .filter(|org| needs_partners || self.is_own_msp_id(org))
                    .collect()
            }
            (None, None) => Vec::new(),
        };
        let version_label = format!(
            "version {} in `{}`",
            chaincode.definition.version, channel.name
        );
        // A failed server is already reported, so the missing commit needs no finding of its own.
        let has_failed_server = chaincode
            .servers
            .iter()
            .any(|server| self.findings.has_error(&server.name));

        if !unapproving_orgs.is_empty() {
            let orgs = list_at_most(MAX_LISTED_ORGS, unapproving_orgs.iter());
            let finding = if unapproving_orgs.iter().any(|org| self.is_own_msp_id(org)) {
                let message = format!("{version_label} lacks the approval of {orgs}");
                Cause::NotApproved.finding(message, self.apply_help())
            } else {
                let mut message = format!("{version_label} waits for the approval of {orgs}");
                if let Some(committed) = &observed_chaincode.committed {
                    message += &format!("; version {} serves until then", committed.version);
                }
                let help = advice!(
                    "ask these companies to approve the same definition; {}",
                    approval_hint::for_orgs(unapproving_orgs.iter().copied())
                );
                Finding {
                    severity: FindingSeverity::Waiting,
                    ..Cause::NotApproved.finding(message, help)
                }
            };
            self.report(&chaincode.name, finding);
        } else if matching_definition.is_some() {
            let peers_lacking_endorsers = self.check_chaincode_peers(channel, chaincode);
            if !has_named_partner {
                self.report_too_few_endorsers(channel, chaincode, &peers_lacking_endorsers);
            }
        } else if !has_failed_server {
            let finding = self
                .differing_definition_finding(channel, chaincode, observed_chaincode)
                .unwrap_or_else(|| {
                    let message = format!("{version_label} is not committed");
                    Cause::NotCommitted.finding(message, self.apply_help())
                });
            self.report(&chaincode.name, finding);
        }
    }

    fn differing_definition_finding(
        &self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        observed_chaincode: &observed::ObservedChaincode,
    ) -> Option<Finding> {
        let committed = observed_chaincode.committed.as_ref()?;
        let field = committed.first_differing_field(chaincode)?;

        let message = format!(
            "the definition in `{}` differs from your files in `{field}`",
            channel.name
        );
        let owns_all_orgs = channel.external_msp_ids.is_empty();
        let help = if owns_all_orgs {
            advice!("if your files are the newer ones, {}", self.apply_help())
        } else {
            shared_channel_definition_help()
        };
        Some(Cause::NotCommitted.finding(message, help))
    }

    fn is_own_msp_id(&self, msp_id: &str) -> bool {
        self.desired.nodes.iter().any(|node| node.msp_id == msp_id)
    }

    /// Whether the channel is known to accept the commit of a definition with its approvals so far.
    fn has_enough_approvals(&self, channel: &DesiredChannel, pending: &ObservedDefinition) -> bool {
        let config = self.observed.running_config(&channel.name);
        config.is_some_and(|config| {
            config.commit_policy().is_satisfiable_by(|principal| {
                principal.role.is_satisfied_by_peers()
                    && pending.approvals.get(&principal.msp_id) == Some(&true)
            })
        })
    }

    /// Reports too few endorsers for the committed version of a chaincode that the files replace.
    fn check_endorsers_of_committed_version(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
    ) {
        let key = (channel.name.clone(), chaincode.name.clone());
        if let Some(Ok(_)) = self.observed.activity.absent_endorsers.get(&key) {
            let peers: Vec<_> = (self.desired.nodes_of(channel))
                .filter(|node| node.role == Role::Peer && !self.findings.has_error(&node.key.name))
                .collect();
            self.report_too_few_endorsers(channel, chaincode, &peers);
        }
    }

    /// Checks that each peer can serve the clients of a committed chaincode. Returns the peers that
    /// know too few endorsers.
    fn check_chaincode_peers<'c>(
        &mut self,
        channel: &'c DesiredChannel,
        chaincode: &DesiredChaincode,
    ) -> Vec<&'c DesiredNode>
    where
        'a: 'c,
    {
        let mut peers_lacking_endorsers = Vec::new();
        for node in self.desired.nodes_of(channel) {
            if self.findings.has_error(&node.key.name) {
                continue;
            }
            let runnable = self
                .observed
                .ledger(node, &channel.name)
                .and_then(|ledger| ledger.chaincodes.get(&chaincode.name));
            match runnable {
                None | Some(Ok(Runnable::Yes)) => {}
                Some(Ok(Runnable::NoEndorsers)) => peers_lacking_endorsers.push(node),
                Some(Ok(Runnable::NoPackage)) => {
                    let message = format!(
                        "the package of the chaincode `{}` is not installed",
                        chaincode.name
                    );
                    let finding = Cause::NoPackage.finding(message, self.apply_help());
                    self.report(&node.key, finding);
                }
                Some(Err(error)) => self.report_node_error(node, error),
            }
        }
        peers_lacking_endorsers
    }

    fn report_too_few_endorsers(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        peers_lacking_endorsers: &[&DesiredNode],
    ) {
        const MAX_LISTED_PEERS: usize = 3;

        if !peers_lacking_endorsers.is_empty() && !self.findings.has_error(&channel.name) {
            let message = format!(
                "too few endorsers in `{}` are known to {}, so transactions fail there",
                channel.name,
                list_at_most(
                    MAX_LISTED_PEERS,
                    peers_lacking_endorsers.iter().map(|node| &node.key.name)
                )
            );
            let help = "peers need half a minute to find each other; after that, check that the \
                        anchor peers run, that pods can reach the hosts of exposed peers (`fabkube \
                        explain exposure`), and that each organization in the endorsement policy \
                        has approved the chaincode, and has a peer with it";
            self.report(&chaincode.name, Cause::NoEndorsers.finding(message, help));
        }
    }
}

fn orgs_without_approval(definition: &ObservedDefinition) -> impl Iterator<Item = &String> {
    definition
        .approvals
        .iter()
        .filter(|(_, has_approved)| !**has_approved)
        .map(|(org, _)| org)
}
