//! What `repair` may lose if it deletes the private data of a peer.

use super::check::{Change, Check};
use super::holders;
use crate::hazard::{Harm, Hazard};
use crate::plan::planner::Planner;
use crate::{Observed, PlanInput};
use fabkube_desired::{DesiredNode, NamespacedName};
use std::collections::{BTreeMap, BTreeSet};

const REMEDY: &str = "keep the peer's volume, and restore a backup; or, if other peers have the \
                      data or can still fetch it, let them run, and repair again";

/// The result of [`check_emptying`].
#[derive(Debug, Default)]
pub struct EmptyingCheck {
    /// The possible losses of private data.
    pub losses: BTreeSet<Hazard>,
    /// The peers whose stores the observation lacks, as in [`crate::Plan::unread_stores`].
    pub unread_stores: BTreeSet<NamespacedName>,
}

/// Checks that other peers have all private data of `peer`. The `emptied_nodes` do not count.
pub fn check_emptying(
    input: &PlanInput,
    observed: &Observed,
    peer: &DesiredNode,
    emptied_nodes: &[&NamespacedName],
) -> EmptyingCheck {
    let planner = Planner::new(input, observed);
    let stores = &observed.private_data.stores;
    let mut channels: BTreeSet<_> = peer.channels.iter().collect();
    if let Some(Ok(store)) = stores.get(&peer.key) {
        channels.extend(store.keys());
    }

    let mut result = EmptyingCheck::default();
    for channel in &channels {
        let hazard = planner.dropped_data_hazard(peer, channel);
        result.losses.extend(hazard);
    }
    for mut view in planner.channel_views() {
        if !channels.contains(&view.desired.name) {
            continue;
        }
        view.peers
            .retain(|other| other.key != peer.key && !emptied_nodes.contains(&&other.key));
        let mut check = Check {
            planner: &planner,
            view: &view,
            goal_height: view.height,
            collections: &holders::collections(&view),
            snapshot_peers: &BTreeSet::new(),
            waits: Vec::new(),
            losses: BTreeSet::new(),
            refusals: BTreeMap::new(),
            needed_stores: BTreeSet::new(),
        };
        check.check_holder(&peer.key, &Change::EmptyPeer);

        let unfinished = check.waits.into_iter().map(|wait| wait.hazard);
        let losses = check.losses.into_iter().map(|(_, hazard)| hazard);
        for mut hazard in unfinished.chain(losses) {
            // The remedies of `apply` need a peer that works.
            if let Harm::MayLosePrivateData { remedy, .. } = &mut hazard.harm {
                *remedy = REMEDY;
            }
            result.losses.insert(hazard);
        }
        result.unread_stores.extend(check.needed_stores);
    }
    result.unread_stores.retain(|key| !stores.contains_key(key));
    result
}
