//! Orderers that still run, but that the files no longer have. `git revert` also removes them from
//! the lock file, so `apply` records them again.

use super::{Lock, REMOVED_STATE};
use std::collections::{BTreeMap, BTreeSet};

/// How pods and channels reach the orderers that the files no longer have.
#[derive(Clone, Debug, Default)]
pub struct RemovedOrderers {
    /// The Service (`NAMESPACE/NAME`) of each host, as in [`Lock::orderer_hosts`].
    pub hosts: BTreeMap<String, String>,
    /// The `HOST:PORT` at which peers dial these orderers, by channel name.
    pub endpoints: BTreeMap<String, BTreeSet<String>>,
}

impl Lock {
    /// Adds the hosts and endpoints that this lock file lacks, and changes no existing entry. Skips
    /// the channels without a genesis block, which have no history.
    pub fn record_removed_orderers(&mut self, removed: &RemovedOrderers) {
        for (host, service) in &removed.hosts {
            self.orderer_hosts
                .entry(host.clone())
                .or_insert_with(|| service.clone());
        }

        for channel in self.channels.keys() {
            for address in removed.endpoints.get(channel).into_iter().flatten() {
                self.orderer_history
                    .entry(channel.clone())
                    .or_default()
                    .entry(address.clone())
                    .or_insert_with(|| [REMOVED_STATE.to_owned()].into());
            }
        }
    }
}
