//! The packages and servers of a chaincode's committed version, while the files have another one.

use super::chaincodes::shared_channel_definition_help;
use super::{Cause, Diagnosis, Finding};
use crate::observed::{ObservedDefinition, ObservedWorkload};
use crate::serving::{self, CommittedServer};
use fabkube_desired::{DesiredChaincode, DesiredChannel, NamespacedName};
use fabkube_diagnostics::{advice, command};

impl Diagnosis<'_> {
    /// Reports peers that lack the package or a working server of the `committed` definition.
    /// Clients need it until the definition in the files is committed.
    pub(super) fn check_committed_version(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        committed: &ObservedDefinition,
    ) {
        let observed = self.observed;
        let version = serving::describe(channel, chaincode, committed);
        let is_shared = !channel.external_msp_ids.is_empty();
        let awaits_partners = is_shared
            && chaincode.definition.version != committed.version
            && chaincode.definition.sequence > committed.content.sequence;

        // A new member that starts with the next version endorses nothing until that is committed.
        let unapproving_node = self.desired.nodes_of(channel).find(|node| {
            chaincode.orgs.contains(&node.msp_id)
                && committed.approvals.get(&node.msp_id) == Some(&false)
        });
        if awaits_partners && let Some(node) = unapproving_node {
            let message = format!(
                "your peers cannot endorse {version}, which {} has not approved",
                node.msp_id
            );
            let help = advice!(
                "write the committed definition, which {} prints, and run {}; then upgrade again",
                command::on_cluster("chaincode approvals"),
                command::apply()
            );
            self.report(&node.key, Cause::NotApproved.finding(message, help));
        }

        for node in self.desired.nodes_of(channel) {
            let lacks_package = chaincode.orgs.contains(&node.msp_id)
                && committed.approvals.get(&node.msp_id) == Some(&true)
                && observed.ledger(node, &channel.name).is_some()
                && matches!(observed.nodes[&node.key].packages, Some(Ok(_)))
                && observed
                    .running_package(node, &channel.name, &chaincode.name)
                    .is_none();
            if lacks_package {
                let message = format!("the package of {version} is not installed");
                let help = if awaits_partners {
                    serving::earlier_files_help(committed)
                } else {
                    self.apply_help()
                };
                self.report(&node.key, Cause::NoPackage.finding(message, help));
            }
        }

        for CommittedServer { peer, deployment } in
            observed.committed_servers(self.desired, channel, chaincode)
        {
            if let Some((key, workload)) = deployment {
                if !workload.is_ready() {
                    self.report(key, self.unready_server_finding(&version, key, workload));
                }
                continue;
            }

            let help = if awaits_partners {
                serving::earlier_files_help(committed)
            } else if is_shared {
                shared_channel_definition_help()
            } else {
                advice!(
                    "run {} to commit the version in your files; old servers are needed until \
                     then, so do not use `kubectl apply --prune`",
                    command::apply()
                )
            };
            let message = format!("{version} has no server in the cluster");
            self.report(&peer.key, Cause::NoServer.finding(message, help));
        }
    }

    fn unready_server_finding(
        &self,
        version: &str,
        key: &NamespacedName,
        server: &ObservedWorkload,
    ) -> Finding {
        if server.replicas == 0 {
            let message = format!("{version} is scaled to 0 pods, so its calls fail");
            return Cause::NoServer.finding(message, advice!("run {}", command::apply()));
        }

        let message = format!("{version} has no ready pod, so its calls fail");
        if let Some(cause) = (server.pods.iter()).find_map(|pod| self.pod_finding(key, pod)) {
            return Finding {
                cause: Cause::NoServer,
                message: format!("{message}: {}", cause.message),
                ..cause
            };
        }
        let describe = command::kubectl_in(&key.namespace, &format!("describe deployment {key}"));
        Cause::NoServer
            .finding(message, advice!("wait, or see {}", describe))
            .with_details(server.pod_creation_failure.as_slice())
    }
}
