//! Compares the private data of a channel's holders with that of the peers that remain.

use super::holders::{Collection, Holder};
use crate::hazard::{Harm, Hazard};
use crate::observed::{CollectionId, PodState, PrivateLedger, PrivateStore, TransactionPlace};
use crate::plan::planner::Planner;
use crate::plan::view::ChannelView;
use fabkube_diagnostics::words::{count, list_all};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_pipeline::desired::{DesiredNode, NamespacedName};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use std::collections::{BTreeMap, BTreeSet};

/// Whose private data is at stake, and so which steps wait for it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stake {
    /// This peer is deleted, or leaves the channel.
    Peer(NamespacedName),
    /// Members leave this collection.
    Collection(CollectionId),
    /// This peer has joined from a snapshot, which has only hashes of private data.
    SnapshotPeer(NamespacedName),
}

/// Something that a peer has yet to do, before the steps of a [`Stake`] may run.
pub(super) struct Gap {
    pub stake: Stake,
    pub peer: NamespacedName,
    /// What the peer does, as the text that follows its name.
    pub reason: String,
    /// The blocks of the transactions whose private data the peer lacks.
    pub blocks: Vec<u64>,
    /// The number of blocks that the peer has processed; `None` if it has not joined yet.
    pub height: Option<u64>,
    /// The hazard of going on without the peer.
    pub hazard: Hazard,
}

/// The findings about one channel's private data.
pub(super) struct Audit<'p, 'a> {
    pub planner: &'p Planner<'a>,
    pub view: &'p ChannelView<'a>,
    pub collections: &'p BTreeMap<CollectionId, Collection<'a>>,
    pub gaps: Vec<Gap>,
    /// The losses that no wait can prevent.
    pub losses: BTreeSet<(Stake, Hazard)>,
    pub refusals: Vec<Problem>,
    /// The peers whose stores were needed, but not observed.
    pub unread_stores: BTreeSet<NamespacedName>,
}

/// The private data of one collection that other peers must have.
struct Bequest<'c> {
    stake: Stake,
    /// The name of the peer or the organization that has the data.
    owner: String,
    collection: &'c CollectionId,
    places: Vec<TransactionPlace>,
    /// The number of blocks that a peer must have processed, or `places` may be incomplete.
    height: u64,
}

impl<'a> Audit<'_, 'a> {
    /// Checks that the remaining members have the private data of a peer.
    pub(super) fn check_holder(&mut self, holder: &Holder<'_>) {
        let stake = match holder.collection {
            Some(collection) => Stake::Collection(collection.clone()),
            None => Stake::Peer(holder.key.clone()),
        };
        let store = match self.store(holder.key) {
            Ok(store) => store,
            Err(reason) => return self.note_unreadable_holder(holder, stake, reason),
        };
        let Some(ledger) = store.get(self.view.name()) else {
            return;
        };

        for (collection, places) in &ledger.held {
            if holder.collection.is_some_and(|only| only != collection) {
                continue;
            }
            let bequest = Bequest {
                stake: stake.clone(),
                owner: holder.key.qualified(),
                collection,
                places: self.live_places(collection, places),
                height: 0,
            };
            if bequest.places.is_empty() {
                continue;
            }

            let heirs = self.heirs(collection, holder.msp_id);
            if !self.check_heirs(&bequest, &heirs) {
                self.note_last_copy(&bequest, holder.key);
            }
        }
    }

    /// Checks that our members of a collection list nothing as missing, before a member leaves
    /// whose peers this run cannot see.
    pub(super) fn check_external_holder(&mut self, msp_id: &str, collection: &CollectionId) {
        let heirs = self.heirs(collection, None);
        let mut missing_places = BTreeSet::new();
        for heir in &heirs {
            let ledger = self.ledger(&heir.key);
            let places = ledger.and_then(|ledger| ledger.missing.get(collection));
            missing_places.extend(places.into_iter().flatten());
        }
        let bequest = Bequest {
            stake: Stake::Collection(collection.clone()),
            owner: msp_id.to_owned(),
            collection,
            places: self.live_places(collection, &missing_places),
            height: self.view.private_data_height(),
        };

        if !heirs.is_empty() && !self.check_heirs(&bequest, &heirs) {
            let reason = format!(
                "none of your peers is known to have what `{msp_id}` has (`fabkube explain FK1140`)"
            );
            let hazard = self.hazard(&bequest, reason);
            self.losses.insert((bequest.stake, hazard));
        }
    }

    /// Waits for a peer to say who the members of a collection are, before one leaves the channel.
    pub(super) fn await_definition(&mut self, collection: &CollectionId) {
        let Some(peer) = self.planner.managed_among(&self.view.peers).next() else {
            return;
        };
        let reason = "it does not report the chaincode's definition";
        self.gaps.push(Gap {
            stake: Stake::Collection(collection.clone()),
            peer: peer.key.clone(),
            reason: "has to answer, so that its private data can be checked".to_owned(),
            blocks: Vec::new(),
            height: Some(0),
            hazard: self.unreadable_hazard(&peer.key, collection.to_string(), reason),
        });
    }

    /// Checks that a peer from a snapshot has the private data of the other peers of its org.
    pub(super) fn check_snapshot_peer(&mut self, peer: &DesiredNode) {
        let stake = Stake::SnapshotPeer(peer.key.clone());
        let ledger = match self.store(&peer.key) {
            Ok(store) => store.get(self.view.name()),
            Err(reason) => {
                let hazard = self.unreadable_hazard(&peer.key, "collections".to_owned(), reason);
                self.losses.insert((stake, hazard));
                return;
            }
        };

        let siblings: Vec<_> = self
            .view
            .peers
            .iter()
            .copied()
            .filter(|sibling| sibling.msp_id == peer.msp_id && sibling.key != peer.key)
            .collect();
        for (collection, places) in ledger.iter().flat_map(|ledger| &ledger.missing) {
            let mut places = self.live_places(collection, places);
            if places.is_empty() || !self.may_fetch(peer, collection) {
                continue;
            }

            // What no sibling has is not worth waiting for, unless one of them cannot be read.
            let sibling_ledgers: Option<Vec<_>> = siblings
                .iter()
                .map(|sibling| Some(self.store(&sibling.key).ok()?.get(self.view.name())))
                .collect();
            if let Some(ledgers) = sibling_ledgers.filter(|ledgers| !ledgers.is_empty()) {
                places.retain(|place| {
                    let mut ledgers = ledgers.iter().flatten();
                    ledgers.any(|ledger| ledger.has(collection, *place))
                });
            }
            let bequest = Bequest {
                stake: stake.clone(),
                owner: peer.key.qualified(),
                collection,
                places,
                height: 0,
            };
            self.check_heirs(&bequest, &[peer]);
        }
    }

    /// Notes a gap for each heir that lacks a part of a bequest, and can fetch it. Returns whether
    /// any heir has all of it, or is on its way there.
    fn check_heirs(&mut self, bequest: &Bequest<'_>, heirs: &[&DesiredNode]) -> bool {
        let collection = bequest.collection;
        let mut has_heir = false;
        for heir in heirs {
            let ledger = match self.store(&heir.key) {
                // A peer that cannot load its ledger serves nothing from its store.
                Ok(store) => (self.planner.observed.ledger(heir, self.view.name()))
                    .and(store.get(self.view.name())),
                Err(_) if !self.planner.scope.manages(&heir.org) => continue,
                Err(_) if self.may_start(&heir.key) => None,
                Err(reason) => {
                    let hazard = self.unreadable_hazard(&heir.key, collection.to_string(), reason);
                    self.losses.insert((bequest.stake.clone(), hazard));
                    continue;
                }
            };
            let height = ledger.map_or(0, |ledger| ledger.height);
            let blocks: Vec<_> = bequest
                .places
                .iter()
                .filter(|place| !ledger.is_some_and(|ledger| ledger.has(collection, **place)))
                .map(|place| place.block)
                .collect();
            if blocks.is_empty() && height >= bequest.height {
                has_heir = true;
                continue;
            }
            if !self.may_fetch(heir, collection) {
                continue;
            }

            has_heir = true;
            let lack = match blocks.len() {
                0 => "blocks".to_owned(),
                number => count(number, "transaction"),
            };
            let reason = format!("`{}` has stopped fetching it, and lacks {lack}", heir.key);
            // A peer that this run joins will make progress; any other may never do so.
            let is_joining = self.planner.lacks_ledger(heir, self.view.name())
                && self.planner.scope.manages(&heir.org);
            self.gaps.push(Gap {
                stake: bequest.stake.clone(),
                peer: heir.key.clone(),
                reason: format!(
                    "is fetching the private data of {collection} in `{}`",
                    self.view.name()
                ),
                blocks,
                height: (!is_joining).then_some(height),
                hazard: self.hazard(bequest, reason),
            });
        }
        has_heir
    }

    fn note_last_copy(&mut self, bequest: &Bequest<'_>, holder: &NamespacedName) {
        let id = bequest.collection;
        match self.collections.get(id) {
            Some(collection) if collection.changes_hands() => {
                let problem = handover_problem(id, collection);
                if !self.refusals.contains(&problem) {
                    self.refusals.push(problem);
                }
            }
            _ => {
                let transactions = count(bequest.places.len(), "transaction");
                let reason = format!(
                    "`{holder}` has {transactions}, and no remaining member is known to have a copy"
                );
                let hazard = self.hazard(bequest, reason);
                self.losses.insert((bequest.stake.clone(), hazard));
            }
        }
    }

    fn note_unreadable_holder(&mut self, holder: &Holder<'_>, stake: Stake, reason: &str) {
        if holder
            .msp_id
            .is_some_and(|msp_id| self.view.runs_without_msp(msp_id))
        {
            return;
        }

        let data = if let Some(collection) = holder.collection {
            collection.to_string()
        } else {
            let may_be_member = |collection: &Collection<'_>| {
                holder
                    .msp_id
                    .is_none_or(|msp_id| collection.running_members.contains(msp_id))
            };
            let names: Vec<_> = self
                .collections
                .iter()
                .filter(|(_, collection)| may_be_member(collection))
                .map(|(id, _)| id.to_string())
                .chain(["implicit collections".to_owned()])
                .collect();
            list_all(names.iter())
        };
        let hazard = self.unreadable_hazard(holder.key, data, reason);

        if self.planner.observed.workloads.contains_key(holder.key) && self.may_start(holder.key) {
            self.gaps.push(Gap {
                stake: stake.clone(),
                peer: holder.key.clone(),
                reason: "has to start, so that its private data can be checked".to_owned(),
                blocks: Vec::new(),
                height: Some(0),
                hazard: hazard.clone(),
            });
        }
        self.losses.insert((stake, hazard));
    }

    /// The remaining peers that the files make members of a collection. `holder_msp_id` counts as
    /// a member of a collection whose chaincode has left the files.
    fn heirs(&mut self, id: &CollectionId, holder_msp_id: Option<&str>) -> Vec<&'a DesiredNode> {
        let mut peers = self.view.peers.clone();
        match (self.collections.get(id), id.implicit_member()) {
            (Some(collection), _) => peers.retain(|peer| collection.members.contains(&peer.msp_id)),
            (None, Some(member)) => peers.retain(|peer| peer.msp_id == member),
            (None, None) => peers.retain(|peer| {
                holder_msp_id == Some(&peer.msp_id)
                    || self
                        .ledger(&peer.key)
                        .is_some_and(|ledger| ledger.held.contains_key(id))
            }),
        }
        peers
    }

    /// Whether the running channel lets a peer fetch a collection, as far as that is known.
    fn may_fetch(&self, peer: &DesiredNode, id: &CollectionId) -> bool {
        match (self.collections.get(id), id.implicit_member()) {
            (Some(collection), _) => collection.running_members.contains(&peer.msp_id),
            (None, Some(member)) => peer.msp_id == member,
            (None, None) => true,
        }
    }

    /// The `places` whose data has not expired (fabric `pvtdatapolicy/btlpolicy.go`).
    fn live_places(
        &self,
        id: &CollectionId,
        places: &BTreeSet<TransactionPlace>,
    ) -> Vec<TransactionPlace> {
        if id.chaincode == LIFECYCLE_CHAINCODE {
            return Vec::new();
        }
        let first_live_block = match self.collections.get(id) {
            Some(collection) if collection.block_to_live > 0 => {
                let newest_block = self.view.height.saturating_sub(1);
                newest_block.saturating_sub(collection.block_to_live)
            }
            _ => 0,
        };
        places
            .iter()
            .copied()
            .filter(|place| place.block >= first_live_block)
            .collect()
    }

    /// Whether a peer does not run yet, but nothing shows that it cannot.
    fn may_start(&self, peer: &NamespacedName) -> bool {
        let Some(workload) = self.planner.observed.workloads.get(peer) else {
            return true;
        };
        match workload.pods.first() {
            Some(pod) => matches!(
                pod.state,
                PodState::Starting | PodState::Stopping | PodState::UnboundClaims { .. }
            ),
            None => workload.replicas > 0,
        }
    }

    fn store(&mut self, peer: &NamespacedName) -> Result<&'a PrivateStore, &'a str> {
        let Some(store) = self.planner.observed.private_data.stores.get(peer) else {
            self.unread_stores.insert(peer.clone());
            return Err("it was not asked");
        };
        store.as_ref().map_err(String::as_str)
    }

    fn ledger(&mut self, peer: &NamespacedName) -> Option<&'a PrivateLedger> {
        self.store(peer).ok()?.get(self.view.name())
    }

    fn hazard(&self, bequest: &Bequest<'_>, reason: String) -> Hazard {
        let CollectionId { chaincode, name } = bequest.collection;
        let channel = self.view.name();
        let harm = Harm::MayLosePrivateData {
            data: format!("{} in `{channel}`", bequest.collection),
            reason,
        };
        harm.identified_by(&[channel, &bequest.owner, chaincode, name])
    }

    fn unreadable_hazard(&self, peer: &NamespacedName, data: String, reason: &str) -> Hazard {
        let channel = self.view.name();
        let harm = Harm::MayLosePrivateData {
            data: data + &format!(" in `{channel}`"),
            reason: format!("fabkube cannot check `{peer}` ({reason})"),
        };
        harm.identified_by(&[channel, &peer.qualified()])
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
