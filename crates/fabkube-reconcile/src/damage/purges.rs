//! Fabric cannot rebuild a peer's databases after a purge of private data.
//! `templates/peer/_purges.sh` finds one in its blocks.

use crate::Observed;
use crate::observed::ObservedPod;
use fabkube_desired::{CouchDbLocation, Desired, DesiredNode, NamespacedName};
use fabkube_diagnostics::{Code, Problem};

/// The refusal to rebuild the databases of a peer whose `channel` has a purge. It has no help yet.
pub fn purge_problem(peer: &NamespacedName, channel: &str) -> Problem {
    let message = format!(
        "`{peer}` cannot rebuild its databases, because private data was purged in `{channel}`"
    );
    Problem::new(Code::PurgeBreaksRebuild, message)
}

/// Whether a peer's reason for not loading a ledger is a rebuild that has met purged data (fabric
/// `batch_preparer.go`, validatePvtdata).
pub(super) fn is_failed_rebuild(log_line: &str) -> bool {
    log_line.contains("hash of pvt data for collection")
}

impl Observed {
    /// Whether the files give a running peer another state database, in a release that has purges.
    pub fn awaits_risky_rebuild(&self, desired: &Desired, peer: &DesiredNode) -> bool {
        let wanted_database = match peer.couchdb {
            None => "leveldb",
            Some(CouchDbLocation::InPod) => "couchdb",
            Some(CouchDbLocation::External) => "external",
        };
        let running_database = self
            .pod(peer)
            .filter(|pod| pod.is_running)
            .and_then(|pod| pod.state_database.as_ref());
        // A container that is about to refuse the rebuild runs for a moment, but never answers.
        desired.version.features().can_purge_private_data
            && self.ledgers(peer).is_some()
            && running_database.is_some_and(|database| database != wanted_database)
    }
}

impl ObservedPod {
    /// Whether `templates/peer/_start.sh` has not started the peer, because its blocks may have a purge.
    pub(crate) fn has_refused_rebuild(&self) -> bool {
        self.details_mention_any(&["a purge of private data in ", "not be searched for purges"])
    }
}
