//! The servers of a chaincode's committed version, while the files have the next one. They are no
//! longer in the manifests, but they answer all calls until the next version is committed.

use crate::Observed;
use crate::observed::{ObservedDefinition, ObservedWorkload};
use fabkube_desired::{Desired, DesiredChaincode, DesiredChannel, DesiredNode, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};

/// The server that a peer calls for the committed version of a chaincode.
pub(crate) struct CommittedServer<'a> {
    pub peer: &'a DesiredNode,
    /// The server's Deployment. `None` if the cluster has none.
    pub deployment: Option<(&'a NamespacedName, &'a ObservedWorkload)>,
}

impl Observed {
    /// The ID of the package with which a peer runs a chaincode in a channel, if it names one.
    pub(crate) fn running_package(
        &self,
        peer: &DesiredNode,
        channel: &str,
        chaincode: &str,
    ) -> Option<&String> {
        let packages = self.nodes.get(&peer.key)?.packages.as_ref()?;
        let (package_id, _) = packages.iter().flatten().find(|(_, uses)| {
            uses.iter()
                .any(|usage| usage.channel == channel && usage.chaincode == chaincode)
        })?;
        Some(package_id)
    }

    /// The server of each of our peers that runs another definition of a chaincode than the files
    /// have, unless the files have that server too. The peers say which package they call, and no
    /// record does.
    pub(crate) fn committed_servers<'a>(
        &'a self,
        desired: &'a Desired,
        channel: &'a DesiredChannel,
        chaincode: &DesiredChaincode,
    ) -> Vec<CommittedServer<'a>> {
        let is_being_replaced = self
            .committed(&channel.name, &chaincode.name)
            .is_some_and(|committed| !committed.matches(chaincode));
        if !is_being_replaced || chaincode.servers.is_empty() {
            return Vec::new();
        }

        let mut servers = Vec::new();
        for peer in desired.nodes_of(channel) {
            let Some(package_id) = self.running_package(peer, &channel.name, &chaincode.name)
            else {
                continue;
            };
            let deployment = self.workloads.iter().find(|(key, workload)| {
                // A copy of a server keeps the annotation with the name of its original.
                let is_ours = match &workload.server_annotation {
                    Some(name) => *name == format!("{}/{}", desired.name, key.name),
                    None => workload.network == desired.name,
                };
                is_ours
                    && workload.package_id.as_ref() == Some(package_id)
                    && key.namespace == peer.key.namespace
            });
            let is_in_files = deployment
                .is_some_and(|(key, _)| desired.workloads.iter().any(|own| own.key == *key));
            if !is_in_files {
                servers.push(CommittedServer { peer, deployment });
            }
        }
        servers
    }

    /// The Deployments that the files lack, and that serve a committed version in any channel.
    pub fn all_committed_servers<'a>(
        &'a self,
        desired: &'a Desired,
    ) -> impl Iterator<Item = &'a NamespacedName> {
        desired.channels.iter().flat_map(move |channel| {
            channel
                .chaincodes
                .iter()
                .flat_map(move |chaincode| self.committed_servers(desired, channel, chaincode))
                .filter_map(|server| Some(server.deployment?.0))
        })
    }
}

/// A committed version as the subject of a message: "`assets` 1.0, which `trade` runs,".
pub(crate) fn describe(
    channel: &DesiredChannel,
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
) -> String {
    format!(
        "`{}` {}, which `{}` runs,",
        chaincode.name, committed.version, channel.name
    )
}

/// The remedy if a committed version has lost a server or a package, which only its own files have.
pub(crate) fn earlier_files_help(committed: &ObservedDefinition) -> Advice {
    advice!(
        "the upgrade waits for other companies, and your files lack version {}: run {} with the \
         earlier files first, which have that version, and then with these again",
        committed.version,
        command::apply()
    )
}
