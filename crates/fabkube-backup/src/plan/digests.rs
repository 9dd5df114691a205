//! The digests of channels in a backup. Without them, a restored network that only Jobs have
//! deployed would look like a foreign one.

use super::{BackupIndex, SavedDigests};
use fabkube_desired::{Desired, Digests, NamespacedName};
use fabkube_network::names;
use std::collections::BTreeMap;

impl BackupIndex {
    /// Saves the digests of the network's channels. `stored` has those in the cluster, by ConfigMap.
    pub fn add_digests(&mut self, desired: &Desired, stored: &BTreeMap<NamespacedName, Digests>) {
        for channel in &desired.channels {
            let name = names::digests_config_map(&desired.name, &channel.name);
            for (key, digests) in stored.iter().filter(|(key, _)| key.name == name) {
                self.digests.push(SavedDigests {
                    channel: channel.name.clone(),
                    namespace: key.namespace.clone(),
                    text: digests.to_string(),
                });
            }
        }
    }

    /// The digests that replace `cluster_digests` in a restore, by ConfigMap.
    pub fn restored_digests(
        &self,
        desired: &Desired,
        cluster_digests: &BTreeMap<NamespacedName, Digests>,
    ) -> BTreeMap<NamespacedName, Digests> {
        // Digests that the backup lacks are newer than the restored channels. Mark them as
        // unfinished, so that the Job's scripts accept no files.
        let mut restored: BTreeMap<_, _> = cluster_digests
            .keys()
            .map(|key| (key.clone(), Digests::default().with_unfinished_mark()))
            .collect();

        for channel in &desired.channels {
            let config_map_name = names::digests_config_map(&desired.name, &channel.name);
            for node in desired.nodes_of(channel) {
                let namespace = &node.key.namespace;
                if let Some(backed_up_digests) = self.channel_digests(&channel.name, namespace) {
                    restored.insert(
                        NamespacedName::new(namespace, &config_map_name),
                        backed_up_digests,
                    );
                }
            }
        }
        restored
    }

    /// The channel's digests in this backup. Those of another namespace will do, because the
    /// network may be restored into other namespaces.
    fn channel_digests(&self, channel: &str, preferred_namespace: &str) -> Option<Digests> {
        let candidates: Vec<_> = self
            .digests
            .iter()
            .filter(|saved| saved.channel == channel)
            .collect();
        let saved = candidates
            .iter()
            .rfind(|saved| saved.namespace == preferred_namespace)
            .or(candidates.last())?;
        Some(Digests::parse(&saved.text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_simulation::World;

    fn stored(namespace: &str, digests: Digests) -> BTreeMap<NamespacedName, Digests> {
        let name = names::digests_config_map("fabric", "one");
        [(NamespacedName::new(namespace, &name), digests)].into()
    }

    #[test]
    fn a_restore_leaves_no_digests_that_are_newer_than_the_backup() {
        let desired = World::default().input().desired;
        let newer = stored("fabric", Digests::parse("new /Channel"));
        let mut index = BackupIndex::default();
        assert_eq!(
            index.restored_digests(&desired, &newer),
            stored("fabric", Digests::default().with_unfinished_mark())
        );

        let old_digests = Digests::parse("old /Channel");
        index.add_digests(&desired, &stored("elsewhere", old_digests.clone()));
        for in_cluster in [newer, BTreeMap::new()] {
            assert_eq!(
                index.restored_digests(&desired, &in_cluster),
                stored("fabric", old_digests.clone())
            );
        }
    }
}
