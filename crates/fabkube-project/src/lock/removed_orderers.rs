//! Orderers that still run, but that the files no longer have. `git revert` also removes them from
//! the lock file, so `apply` records them again.

use super::{Lock, REMOVED_STATE};
use std::collections::{BTreeMap, BTreeSet};

/// The `HOST:PORT` at which peers dial the orderers that the files no longer have, by channel name.
pub type RemovedOrderers = BTreeMap<String, BTreeSet<String>>;

impl Lock {
    /// Adds the endpoints that this lock file lacks, and changes no existing entry. Skips the
    /// channels without a genesis block, which have no history.
    pub fn record_removed_orderers(&mut self, removed: &RemovedOrderers) {
        for channel in self.channels.keys() {
            for address in removed.get(channel).into_iter().flatten() {
                self.orderer_history
                    .entry(channel.clone())
                    .or_default()
                    .entry(address.clone())
                    .or_insert_with(|| [REMOVED_STATE.to_owned()].into());
            }
        }
    }
}
