//! Reduces a bundle to what one namespace may know. Everybody who can read its ConfigMaps can read
//! the bundle, and a channel is private to its members.

use super::Bundle;
use fabkube_network::ReadOnlyMembers;
use std::collections::BTreeSet;

impl Bundle {
    /// Drops the genesis blocks and configurations of the channels that no node in `namespace`
    /// joins, and the packages that no peer there installs. An agent plans nothing for these.
    pub fn keep_payload_of(&mut self, namespace: &str) {
        let channels = self.channels_in(namespace);
        let package_ids: BTreeSet<&String> = self
            .facts
            .installs
            .iter()
            .filter(|(peer, _)| peer.namespace == namespace)
            .flat_map(|(_, package_ids)| package_ids)
            .collect();

        let payload = &mut self.payload;
        payload.configs.retain(|name, _| channels.contains(name));
        payload
            .genesis_artifacts
            .retain(|name, _| channels.contains(name));
        payload.packages.retain(|id, _| package_ids.contains(id));
    }

    /// Drops the chaincodes and the partners of the channels that no node in `namespace` joins. The
    /// channels stay listed, so that an agent does not take them for removed ones.
    pub fn keep_definitions_of(&mut self, namespace: &str) {
        let channels = self.channels_in(namespace);
        for channel in &mut self.desired.channels {
            if !channels.contains(&channel.name) {
                channel.chaincodes.clear();
                channel.external_msp_ids.clear();
                channel.orgs_without_anchors.clear();
                channel.read_only_members = ReadOnlyMembers::default();
            }
        }
        self.facts
            .packages
            .retain(|name, _| channels.contains(name));
    }

    fn channels_in(&self, namespace: &str) -> BTreeSet<String> {
        self.desired
            .nodes
            .iter()
            .filter(|node| node.key.namespace == namespace)
            .flat_map(|node| node.channels.clone())
            .collect()
    }
}
