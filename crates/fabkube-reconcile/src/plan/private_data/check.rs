//! Compares the private data of the holders that leave with that of the holders that remain.

use super::holders::Collection;
use crate::hazard::{Harm, Hazard};
use crate::observed::{CollectionId, PrivateLedger, StoreError, TransactionPlace, Writes};
use crate::plan::planner::Planner;
use crate::plan::view::ChannelView;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::words::{count, list_all};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use std::collections::{BTreeMap, BTreeSet};

/// A change of the network that has to wait for private data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    /// This peer is deleted, or leaves the channel.
    RemovePeer(NamespacedName),
    /// `repair` empties a peer. That peer has stopped, so only the copies that exist count.
    EmptyPeer,
    /// Members leave this collection.
    NarrowCollection(CollectionId),
    /// This peer has joined from a snapshot, which has only hashes of private data.
    JoinBySnapshot(NamespacedName),
}

/// Something that a peer has yet to do, before a [`Change`] may go on.
pub(super) struct PeerWait {
    pub change: Change,
    pub peer: NamespacedName,
    /// What the peer does, as the text that follows its name.
    pub reason: String,
    /// How many older blocks and transactions the peer lacks; `None` if the wait cannot stall.
    pub remaining: Option<u64>,
    /// The hazard of going on without the peer.
    pub hazard: Hazard,
}

/// The findings about one channel's private data.
pub(super) struct Check<'p, 'a> {
    pub planner: &'p Planner<'a>,
    pub view: &'p ChannelView<'a>,
    /// The height when the wait began. Later blocks do not prolong it.
    pub goal_height: u64,
    pub collections: &'p BTreeMap<CollectionId, Collection<'a>>,
    /// The names of the peers that join from a snapshot, or are still fetching after that.
    pub snapshot_peers: &'p BTreeSet<String>,
    pub waits: Vec<PeerWait>,
    /// The possible losses that no wait can prevent.
    pub losses: BTreeSet<(Change, Hazard)>,
    pub refusals: BTreeMap<CollectionId, Problem>,
    /// The peers whose stores were needed.
    pub needed_stores: BTreeSet<NamespacedName>,
}

/// The private data of one collection that other peers must have.
struct RequiredData<'c> {
    change: &'c Change,
    /// The name of the peer or the organization that has the data.
    owner: &'c str,
    /// The owner's private data; `None` if the owner is another company.
    ledger: Option<&'c PrivateLedger>,
    collection: &'c CollectionId,
    places: BTreeSet<TransactionPlace>,
}

impl<'a> Check<'_, 'a> {
    /// Checks that the remaining holders have the private data that a peer loses by `change`.
    pub(super) fn check_holder(&mut self, holder: &NamespacedName, change: &Change) {
        let ledger = match self.ledger(holder) {
            Ok(ledger) => ledger,
            Err(error) => return self.note_unreadable(change, holder, &error),
        };
        let workload = self.planner.observed.workloads.get(holder);
        for (collection, held) in ledger.iter().flat_map(|ledger| &ledger.held) {
            let mut places = self.live_places(collection, held.keys().copied());
            if matches!(change, Change::NarrowCollection(only) if only != collection) {
                continue;
            }
            // Such a key outlives the block with its value (fabric `pvtstatepurgemgmt`).
            let expires = |place| self.last_live_block(collection, place) < u64::MAX;
            if places
                .iter()
                .any(|place| held[place] != Writes::Values && expires(*place))
            {
                let reason = "a key's policy has renewed the life of its value".to_owned();
                let remedy = "keep the old holder for `blockToLive` more blocks";
                let hazard = self.hazard(&collection.to_string(), reason, remedy);
                self.losses.insert((change.clone(), hazard));
            }
            places.retain(|place| held[place] != Writes::NoValues);
            if !places.is_empty() {
                let data = RequiredData {
                    change,
                    owner: &holder.name,
                    ledger,
                    collection,
                    places,
                };
                self.check_copies(&data, workload.and_then(|peer| peer.msp_id.as_deref()));
            }
        }
    }

    /// Checks our holders of a collection, before a member leaves whose peers this run cannot see.
    /// That member may have all that our peers lack, or have only from before their snapshots.
    pub(super) fn check_external_holder(&mut self, msp_id: &str, collection: &CollectionId) {
        let mut places = BTreeSet::<TransactionPlace>::new();
        let mut without_values = BTreeSet::new();
        for peer in self.remaining_holders(collection, None) {
            let Ok(Some(ledger)) = self.ledger(&peer.key) else {
                continue;
            };
            places.extend(ledger.missing.get(collection).into_iter().flatten());
            for (&place, &writes) in ledger.held.get(collection).into_iter().flatten() {
                if writes == Writes::NoValues {
                    without_values.insert(place);
                } else if place.block < ledger.snapshot_height {
                    places.insert(place);
                }
            }
        }

        let data = RequiredData {
            change: &Change::NarrowCollection(collection.clone()),
            owner: msp_id,
            ledger: None,
            collection,
            places: self.live_places(collection, &places - &without_values),
        };
        self.check_copies(&data, None);
    }

    /// Waits for a peer to say who the members of a collection are, before one leaves the channel.
    pub(super) fn await_definition(&mut self, collection: &CollectionId) {
        if let Some(peer) = self.planner.managed_among(&self.view.peers).next() {
            let change = Change::NarrowCollection(collection.clone());
            let reason = "it does not report the chaincode's definition";
            self.waits
                .push(self.wait_for_answer(&change, &peer.key, reason));
        }
    }

    /// Waits until a peer from a snapshot has what the other peers of its org can give it.
    pub(super) fn check_snapshot_peer(&mut self, peer: &DesiredNode) {
        let change = &Change::JoinBySnapshot(peer.key.clone());
        let ledger = match self.ledger(&peer.key) {
            Ok(ledger) => ledger,
            Err(error) => return self.note_unreadable(change, &peer.key, &error),
        };

        for (collection, places) in ledger.iter().flat_map(|ledger| &ledger.missing) {
            let mut places = self.live_places(collection, places.iter().copied());
            // A snapshot lists a key under its last transaction. If that has changed only the key's
            // policy, it lacks the value, and so is never accepted (fabric `hashcheck_pvtdata.go`).
            places.retain(|&place| {
                let mut siblings = self.planner.deployed_peers_of(&peer.msp_id);
                self.can_fetch(peer, collection, place)
                    && siblings.any(|sibling| match self.ledger(sibling) {
                        Ok(Some(other)) => other.writes(collection, place) == Some(Writes::Values),
                        answer => answer.is_err(),
                    })
            });
            let data = RequiredData {
                change,
                owner: &peer.key.name,
                ledger,
                collection,
                places,
            };
            self.await_fetch(&data, peer, ledger, &data.places);
        }
    }

    /// Waits for each remaining holder that can fetch a part of `data`. What none of them has or
    /// can fetch is a possible loss. A peer from a snapshot counts only for the blocks after it: of
    /// older transactions, it has only the current keys, and other peers reject such a part.
    fn check_copies(&mut self, data: &RequiredData<'_>, holder_msp_id: Option<&str>) {
        let Self { planner, view, .. } = *self;
        let can_wait = *data.change != Change::EmptyPeer;
        let mut last_copies = data.places.clone();
        let mut first_blocks = BTreeMap::<&str, u64>::new();
        for peer in self.remaining_holders(data.collection, holder_msp_id) {
            let ledger = match self.ledger(&peer.key) {
                // A peer that cannot load its ledger serves nothing from its store.
                Ok(ledger) => planner.observed.ledger(peer, view.name()).and(ledger),
                Err(_) if !can_wait => continue,
                Err(error @ StoreError::KeepsChanging) => {
                    return self.note_unreadable(data.change, &peer.key, &error);
                }
                Err(_) if !planner.scope.manages(&peer.org) && data.ledger.is_some() => continue,
                Err(_)
                    if planner.may_start(&peer.key) || planner.lacks_ledger(peer, view.name()) =>
                {
                    None
                }
                Err(error) => {
                    self.note_unreadable(data.change, &peer.key, &error);
                    continue;
                }
            };

            let first_block = match ledger {
                Some(ledger) => ledger.snapshot_height,
                None if self.snapshot_peers.contains(&peer.key.name) => view.height,
                None => 0,
            };
            let first_block_of_org = first_blocks.entry(&peer.msp_id).or_insert(first_block);
            *first_block_of_org = first_block.min(*first_block_of_org);
            // A peer that restarts may have even what it can no longer fetch.
            let is_unknown = ledger.is_none() && !planner.lacks_ledger(peer, view.name());
            let mut lacking = BTreeSet::new();
            for &place in data.places.iter().skip_while(|at| at.block < first_block) {
                if ledger.is_some_and(|ledger| ledger.writes(data.collection, place).is_some()) {
                    last_copies.remove(&place);
                } else if can_wait && (is_unknown || self.can_fetch(peer, data.collection, place)) {
                    last_copies.remove(&place);
                    lacking.insert(place);
                }
            }
            self.await_fetch(data, peer, ledger, &lacking);
        }

        // A new peer asks only the orgs that held a collection when the data was written, as long as
        // they answer (fabric `gossip/privdata/pull.go`). So an org with only peers from snapshots
        // hides the copies of a later holder, unless a peer with all blocks replaces the old one.
        let newest_snapshot = first_blocks.values().copied().max().unwrap_or(0);
        let is_replaced = holder_msp_id.is_some_and(|id| first_blocks.get(id) == Some(&0));
        let collection = self.collections.get(data.collection);
        if !is_replaced && collection.is_none_or(|collection| collection.may_have_later_members) {
            let places = data.places.iter().copied();
            last_copies.extend(places.filter(|place| place.block < newest_snapshot));
        }
        self.note_last_copies(data, &last_copies, newest_snapshot);
    }

    /// Waits for a peer with this `ledger`, if it lacks anything.
    fn await_fetch(
        &mut self,
        data: &RequiredData<'_>,
        peer: &DesiredNode,
        ledger: Option<&PrivateLedger>,
        lacking: &BTreeSet<TransactionPlace>,
    ) {
        let goal = self.goal_height;
        let lacking_blocks = goal.saturating_sub(ledger.map_or(0, |ledger| ledger.height));
        // Only a peer with all blocks knows what it lacks of another company's data.
        let lack = match lacking.len() {
            0 if data.ledger.is_some() || lacking_blocks == 0 => return,
            0 => "blocks".to_owned(),
            number => count(number, "transaction"),
        };
        let reason = format!("`{}` has stopped fetching it, and lacks {lack}", peer.key);
        let remedy = "check the anchor peers, and the log of the peer that has stopped fetching";
        // A peer that this run joins will make progress; any other may never do so.
        let channel = self.view.name();
        let is_joining =
            self.planner.lacks_ledger(peer, channel) && self.planner.scope.manages(&peer.org);
        let collection = data.collection.to_string();
        let older_count = lacking.iter().filter(|place| place.block < goal).count();
        self.waits.push(PeerWait {
            change: data.change.clone(),
            peer: peer.key.clone(),
            reason: format!("is fetching the private data of {collection} in `{channel}`"),
            remaining: (!is_joining).then_some(lacking_blocks + older_count as u64),
            hazard: self.hazard(&collection, reason, remedy),
        });
    }

    /// Notes the possible loss of `places`, with the cause of the newest one. A remaining holder has
    /// no peer with the blocks below `snapshot_height`.
    fn note_last_copies(
        &mut self,
        data: &RequiredData<'_>,
        places: &BTreeSet<TransactionPlace>,
        snapshot_height: u64,
    ) {
        let Some(&newest) = places.last() else { return };
        let id = data.collection;
        let collection = self.collections.get(id);
        if let Some(collection) = collection.filter(|collection| collection.changes_hands())
            && data.ledger.is_some()
            && *data.change != Change::EmptyPeer
        {
            let problem = handover_problem(id, collection);
            self.refusals.insert(id.clone(), problem);
            return;
        }

        let has_all_blocks = data.ledger.is_none_or(|ledger| ledger.snapshot_height == 0);
        let mut remedy = "keep the old holder";
        let cause = if self.last_live_block(id, newest) <= self.view.height {
            remedy = "let the channel commit two more blocks, after which the data has expired";
            "peers no longer fetch data that expires within two blocks"
        } else if newest.block < snapshot_height {
            if has_all_blocks {
                remedy = "give each remaining holder a new peer with `joinBy: genesis`";
            }
            "a remaining holder has only peers from later snapshots"
        } else {
            remedy = "keep the old holder, or add a peer that can fetch its data";
            "no remaining member is known to have a copy"
        };
        let transactions = count(places.len(), "transaction");
        let reason = format!("`{}` has {transactions}, and {cause}", data.owner);
        let hazard = self.hazard(&id.to_string(), reason, remedy);
        self.losses.insert((data.change.clone(), hazard));
    }

    /// Waits for a changing store or a starting peer. Any other failure is a possible loss.
    fn note_unreadable(&mut self, change: &Change, peer: &NamespacedName, error: &StoreError) {
        let StoreError::Unreadable(reason) = error else {
            return self.waits.push(PeerWait {
                reason: "stores private data faster than fabkube can copy it".to_owned(),
                remaining: None,
                ..self.wait_for_answer(change, peer, "its store keeps changing")
            });
        };
        let wait = self.wait_for_answer(change, peer, reason);
        if self.planner.observed.workloads.contains_key(peer) && self.planner.may_start(peer) {
            self.waits.push(wait);
        } else {
            self.losses.insert((wait.change, wait.hazard));
        }
    }

    /// The wait for a peer that cannot be checked, for this `reason`.
    fn wait_for_answer(&self, change: &Change, peer: &NamespacedName, reason: &str) -> PeerWait {
        let reason = format!("fabkube cannot check `{peer}` ({reason})");
        let remedy = "start or repair the peer that cannot be checked";
        PeerWait {
            change: change.clone(),
            peer: peer.clone(),
            reason: "has to answer, so that its private data can be checked".to_owned(),
            remaining: Some(0),
            hazard: self.hazard(&format!("any collection of `{peer}`"), reason, remedy),
        }
    }

    /// The remaining peers that the files make members of a collection. `holder_msp_id` counts as
    /// a member of a collection whose chaincode has left the files.
    fn remaining_holders(
        &self,
        id: &CollectionId,
        holder_msp_id: Option<&str>,
    ) -> Vec<&'a DesiredNode> {
        let mut peers = self.view.peers.clone();
        peers.retain(|peer| match self.collections.get(id) {
            Some(collection) => collection.members.contains(&peer.msp_id),
            None => id.implicit_member().or(holder_msp_id) == Some(&peer.msp_id),
        });
        peers
    }

    /// Whether a peer can fetch a transaction, as far as that is known. Peers fetch no data in the
    /// last two blocks of its life (fabric `gossip/privdata/pull.go`, purgedFilter).
    fn can_fetch(&self, peer: &DesiredNode, id: &CollectionId, place: TransactionPlace) -> bool {
        let is_member = match (self.collections.get(id), id.implicit_member()) {
            (Some(collection), _) => collection.running_members.contains(&peer.msp_id),
            (None, member) => member.is_none_or(|member| peer.msp_id == member),
        };
        is_member && self.last_live_block(id, place) > self.view.height
    }

    /// The last block after which some data can be read (fabric `pvtdatapolicy/btlpolicy.go`).
    fn last_live_block(&self, id: &CollectionId, place: TransactionPlace) -> u64 {
        match self.collections.get(id).map(|found| found.block_to_live) {
            None | Some(0) => u64::MAX,
            Some(blocks) => place.block.saturating_add(blocks),
        }
    }

    /// The `places` whose data has not expired, except approvals, which `approvals.rs` replaces.
    fn live_places(
        &self,
        id: &CollectionId,
        places: impl IntoIterator<Item = TransactionPlace>,
    ) -> BTreeSet<TransactionPlace> {
        let newest_block = self.view.height.saturating_sub(1);
        let is_live = |place: &TransactionPlace| {
            id.chaincode != LIFECYCLE_CHAINCODE && self.last_live_block(id, *place) >= newest_block
        };
        places.into_iter().filter(is_live).collect()
    }

    /// A peer's private data in the channel; `None` if it has not joined.
    fn ledger(&mut self, peer: &NamespacedName) -> Result<Option<&'a PrivateLedger>, StoreError> {
        self.needed_stores.insert(peer.clone());
        let private_data = &self.planner.observed.private_data;
        private_data.ledger(peer, self.view.name())
    }

    /// A possible loss. Consent to it covers all holders of the data, but no other remedy.
    fn hazard(&self, data: &str, reason: String, remedy: &'static str) -> Hazard {
        let channel = self.view.name();
        let harm = Harm::MayLosePrivateData {
            data: format!("{data} in `{channel}`"),
            reason,
            remedy,
        };
        harm.identified_by(&[channel, data, remedy])
    }
}

fn handover_problem(id: &CollectionId, collection: &Collection<'_>) -> Problem {
    let old_members = list_all(collection.running_members.iter());
    let new_members = list_all(collection.members.iter());
    let message = format!(
        "the collection {id} would go from {old_members} to {new_members} without its private data"
    );
    let help = advice!(
        "share it first: keep {old_members} in your files, name {old_members} and {new_members} in \
         its `policy`, and run {}; then take {old_members} out, and run it again",
        command::apply()
    );
    Problem::new(Code::CollectionChangesHands, message)
        .at(collection.place)
        .help(help)
}
