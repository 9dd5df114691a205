//! Decides whether a cure can rely on a peer's store of private data.
//!
//! If that store is ahead of the blocks, Fabric takes the private data of each block that it fetches
//! from there (fabric `gossip/privdata/coordinator.go`, StoreBlock). It crashes if that data does not
//! have the hash in the block (`validation/batch_preparer.go`).

use crate::observed::{PrivateLedger, PrivateStore, StoreError};
use fabkube_desired::{Desired, DesiredNode};
use fabkube_network::{JoinBy, Role};

/// What is wrong with a peer's `store`; `None` if it is intact. Otherwise, the peer's state may have
/// the last copy of its private data, and a rebuild would delete that in vain.
pub fn store_fault(peer: &DesiredNode, store: &Result<PrivateStore, StoreError>) -> Option<String> {
    match store {
        Err(StoreError::Unreadable(reason)) => Some(reason.clone()),
        Err(StoreError::KeepsChanging) => Some("its store cannot be read".to_owned()),
        Ok(store) => peer
            .channels
            .iter()
            .find(|channel| store.get(*channel).is_some_and(|ledger| ledger.height == 0))
            .map(|channel| format!("its store has no entries for `{channel}`")),
    }
}

/// Why a peer cannot use its `store` again after it was emptied; `None` if it can.
pub fn reason_not_to_keep_store(
    desired: &Desired,
    peer: &DesiredNode,
    store: &Result<PrivateStore, StoreError>,
) -> Option<String> {
    store_fault(peer, store).or_else(|| {
        store
            .iter()
            .flatten()
            .find_map(|(channel, ledger)| reason_in_channel(desired, peer, channel, ledger))
    })
}

fn reason_in_channel(
    desired: &Desired,
    peer: &DesiredNode,
    channel: &String,
    ledger: &PrivateLedger,
) -> Option<String> {
    let has_snapshot_source = desired.nodes.iter().any(|other| {
        other.role == Role::Peer
            && other.org == peer.org
            && other.key != peer.key
            && other.channels.contains(channel)
    });
    let reason = if !peer.channels.contains(channel) {
        // The entries would stay, and break a later channel with this name.
        format!("your files take it out of `{channel}`")
    } else if ledger.snapshot_height > 0 {
        // Of older transactions, it has only the keys that were still current.
        format!("it has started `{channel}` from a snapshot")
    } else if ledger.stores_purged_collection() {
        format!("private data was purged in `{channel}`")
    } else if peer.join_by == JoinBy::Snapshot && has_snapshot_source {
        // A snapshot skips the blocks whose private data would come from the store.
        "it has `joinBy: snapshot`; with `joinBy: genesis`, it keeps that data".to_owned()
    } else {
        return None;
    };
    Some(reason)
}
