//! The private data of the collection `prices`, and the judgment of steps that take it away.

use crate::files::{key, org};
use crate::world::World;
use fabkube_reconcile::action::{Action, LifecycleCall, Step};
use fabkube_reconcile::observed::{
    CollectionId, ObservedPrivateData, PrivateLedger, PrivateStore, StoreError, TransactionPlace,
    Writes,
};
use std::collections::BTreeSet;

impl World {
    /// Lets a peer commit a private write that it has sent to no other peer. Does nothing unless it
    /// is a member with all blocks, and the channel takes transactions.
    pub fn write_private_data(&mut self, peer: &str, channel: &str) {
        if !self.shares_private_data(peer, channel) || !self.has_quorum(channel) {
            return;
        }
        let block = self.channels[channel].height;
        if self.height(peer, channel) != Some(block) {
            return;
        }

        self.add_block(channel);
        let writes = &mut self.channels.get_mut(channel).unwrap().private_writes;
        writes.insert(block);
        let volume = self.volume(peer);
        volume.heights.insert(channel.into(), block + 1);
        volume.private_data.insert((channel.into(), block));
    }

    /// Lets each member fetch what other members have, if `happens` says so.
    pub(crate) fn fetch_private_data(&mut self, mut happens: impl FnMut() -> bool) {
        for (name, channel) in self.channels.clone() {
            let mut members: Vec<_> = self.workloads.keys().cloned().collect();
            members.retain(|peer| self.shares_private_data(peer, &name));
            for block in channel.private_writes {
                let write = (name.clone(), block);
                let has_write = |peer: &String| self.volumes[peer].private_data.contains(&write);
                if self.is_gossip_broken || !members.iter().any(has_write) {
                    continue;
                }
                for peer in &members {
                    if self.height(peer, &name) > Some(block) && happens() {
                        self.volume(peer).private_data.insert(write.clone());
                    }
                }
            }
        }
    }

    /// Whether a peer has joined a channel, and its org is a member of the committed collection.
    fn is_holder(&self, peer: &str, name: &str) -> bool {
        let Some(channel) = self.channels.get(name) else {
            return false;
        };
        let member_count = channel.committed.as_ref().map_or(0, |definition| {
            format!("{:?}", definition.collections)
                .matches("principal:")
                .count()
        });
        ["a", "b"][..member_count].contains(&org(peer))
            && channel.config.members.contains(org(peer))
            && self.height(peer, name).is_some()
    }

    fn shares_private_data(&self, peer: &str, channel: &str) -> bool {
        self.runs(peer) && self.is_holder(peer, channel)
    }

    /// The private writes that a deployed member has, in the channels of the files.
    fn surviving_writes(&self) -> BTreeSet<(String, u64)> {
        let mut writes = BTreeSet::new();
        for (peer, volume) in &self.volumes {
            for write @ (channel, _) in &volume.private_data {
                if self.workloads.contains_key(peer)
                    && self.files.channels.contains(channel.as_str())
                    && self.is_holder(peer, channel)
                {
                    writes.insert(write.clone());
                }
            }
        }
        writes
    }

    /// Takes a step with `take`, and panics if it takes away the last copy of a private write
    /// without saying so.
    pub(crate) fn judge_private_data(
        &mut self,
        step: &Step,
        take: impl FnOnce(&mut Self) -> bool,
    ) -> bool {
        let may_lose = match &step.action {
            Action::Delete(_) | Action::Restart { .. } | Action::UpdateConfig { .. } => true,
            Action::CallLifecycle { call, .. } => *call != LifecycleCall::Approve,
            _ => false,
        };
        if !may_lose {
            return take(self);
        }

        let old_writes = self.surviving_writes();
        let has_landed = take(self);
        let is_announced = step
            .hazards
            .iter()
            .any(|hazard| hazard.id.as_str().starts_with("lose-private-data"));
        assert!(
            is_announced || old_writes.is_subset(&self.surviving_writes()),
            "{} takes away the last copy of private data",
            step.label()
        );
        has_landed
    }

    /// What fabkube finds in the volume of a peer.
    pub(crate) fn private_store(&self, peer: &str) -> Result<PrivateStore, StoreError> {
        if !self.runs(peer) {
            return Err(StoreError::Unreadable("it does not run".to_owned()));
        }

        let volume = &self.volumes[peer];
        let mut store = PrivateStore::new();
        for (channel, &height) in &volume.heights {
            let mut ledger = PrivateLedger {
                height,
                ..PrivateLedger::default()
            };
            for &block in self.channels[channel].private_writes.range(..height) {
                let prices = CollectionId::new("cc", "prices");
                let place = TransactionPlace { block, index: 0 };
                if volume.private_data.contains(&(channel.clone(), block)) {
                    ledger
                        .held
                        .entry(prices)
                        .or_default()
                        .insert(place, Writes::Values);
                } else {
                    ledger.missing.entry(prices).or_default().insert(place);
                }
            }
            store.insert(channel.clone(), ledger);
        }
        Ok(store)
    }

    /// The stores of all peers that are deployed, or that the files have.
    pub(crate) fn observe_private_data(&self) -> ObservedPrivateData {
        let nodes = self.volumes.keys().cloned().chain(self.files.nodes());
        ObservedPrivateData {
            stores: nodes
                .map(|node| (key(&node), self.private_store(&node)))
                .collect(),
            time: self.seconds,
            ..ObservedPrivateData::default()
        }
    }
}
