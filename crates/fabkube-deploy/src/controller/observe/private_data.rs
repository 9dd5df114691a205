//! Looks into the volumes of running peers, for the few plans that could lose private data.

use super::volume::{AfterSearch, ArrivedTables, PeerVolume};
use crate::controller::NetworkClient;
use fabkube_desired::NamespacedName;
use fabkube_kubernetes::Error;
use fabkube_reconcile::observed::{PrivateStore, StoreError};
use fabkube_reconcile::{Observed, plan};
use std::collections::{BTreeMap, BTreeSet};

/// What earlier observations of this run have found in the volumes of peers.
#[derive(Default)]
pub(in crate::controller) struct PrivateDataCache {
    tables: BTreeMap<NamespacedName, ArrivedTables>,
    /// The channels that forbid a rebuild, by peer. The blocks are searched again before it.
    purged_channels: BTreeMap<NamespacedName, Vec<String>>,
}

impl NetworkClient {
    /// Fills [`Observed::private_data`] with what a plan of the rest of `observed` needs.
    pub(super) async fn add_private_data(&self, observed: &mut Observed) -> Result<(), Error> {
        // Agents may not run programs in pods.
        if self.scope().is_agent() {
            return Ok(());
        }
        let Some(input) = &self.plan_input else {
            return Ok(());
        };
        observed.private_data.time = self.cluster.now().unix_timestamp();
        self.add_purged_channels(observed).await?;
        self.add_unread_stores(observed, |observed| plan(input, observed).unread_stores)
            .await;
        Ok(())
    }

    /// Reads the stores that `find_unread` asks for, one at a time to save memory. It asks for the
    /// holders that leave first, so the others are not read too early to have the newest data.
    pub async fn add_unread_stores(
        &self,
        observed: &mut Observed,
        find_unread: impl Fn(&Observed) -> BTreeSet<NamespacedName>,
    ) {
        loop {
            let unread_stores = find_unread(observed);
            if unread_stores.is_empty() {
                return;
            }
            for peer in unread_stores {
                let is_stopped = observed
                    .workloads
                    .get(&peer)
                    .is_some_and(|workload| !workload.pods.iter().any(|pod| pod.is_running));
                let store = if is_stopped {
                    Err(StoreError::Unreadable("it does not run".to_owned()))
                } else {
                    self.node_backend.read_private_store(self, &peer).await
                };
                observed.private_data.stores.insert(peer, store);
            }
        }
    }

    /// Finds out which private data a running peer has.
    pub(in crate::controller) async fn read_store(
        &self,
        peer: &NamespacedName,
    ) -> Result<PrivateStore, StoreError> {
        let cache = &self.private_data_cache;
        let mut tables = cache.borrow_mut().tables.remove(peer).unwrap_or_default();
        let store = PeerVolume::in_pod_of(peer)
            .read_store(&self.cluster, &mut tables)
            .await;
        cache.borrow_mut().tables.insert(peer.clone(), tables);
        store
    }

    async fn add_purged_channels(&self, observed: &mut Observed) -> Result<(), Error> {
        for peer in self.scope().managed_nodes() {
            let cache = &self.private_data_cache;
            let is_searched = cache.borrow().purged_channels.contains_key(&peer.key);
            if !is_searched && observed.awaits_risky_rebuild(&self.desired, peer) {
                let volume = PeerVolume::in_pod_of(&peer.key);
                let channels = self.purged_channels(&volume, AfterSearch::Nothing).await?;
                let purged_channels = &mut cache.borrow_mut().purged_channels;
                purged_channels.insert(peer.key.clone(), channels);
            }
        }
        let cache = self.private_data_cache.borrow();
        observed
            .private_data
            .purged_channels
            .clone_from(&cache.purged_channels);
        Ok(())
    }
}
