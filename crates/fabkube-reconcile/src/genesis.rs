//! Finds out with which genesis block each channel has started. Ledgers decide, and then the marks
//! of volumes, which are written before any node joins.

use crate::{Observed, PlanInput};
use fabkube_channel::KeptBlock;
use fabkube_desired::{DesiredNode, NamespacedName, VolumeMark};
use fabkube_network::CreatedBy;

/// A mark that has another genesis block for a channel than the files.
pub(crate) struct MarkConflict<'a> {
    pub claim: &'a NamespacedName,
    pub mark: &'a VolumeMark,
    pub channel: &'a str,
    /// The fingerprint that the mark has for the channel.
    pub marked_block: &'a str,
    /// The node of the volume; `None` if the files no longer have it.
    pub node: Option<&'a DesiredNode>,
}

impl Observed {
    /// The conflicts in the marks of all of the network's volumes, also those of removed nodes.
    pub(crate) fn mark_conflicts<'a>(&'a self, input: &'a PlanInput) -> Vec<MarkConflict<'a>> {
        let mut conflicts = Vec::new();
        for (key, claim) in &self.inventory.claims {
            let Some(mark) = &claim.mark else { continue };
            for (channel, marked_block) in &mark.channels {
                let genesis = input.channels.genesis.get(channel);
                if genesis.is_none_or(|genesis| genesis.fingerprint == *marked_block) {
                    continue;
                }
                let node = input
                    .desired
                    .nodes
                    .iter()
                    .find(|node| node.key.data_claim() == *key);
                if node.is_some() || claim.network == input.desired.name {
                    conflicts.push(MarkConflict {
                        claim: key,
                        mark,
                        channel,
                        marked_block,
                        node,
                    });
                }
            }
        }
        conflicts
    }

    /// Whether a node has shown that it lacks a channel, or has it from the block in the files.
    pub(crate) fn agrees_with_genesis(
        &self,
        input: &PlanInput,
        node: &DesiredNode,
        channel: &str,
    ) -> bool {
        let Some(ledger) = self.ledger(node, channel) else {
            return self
                .ledgers(node)
                .is_some_and(|ledgers| !ledgers.contains_key(channel));
        };
        let expected_hash = input
            .channels
            .genesis
            .get(channel)
            .map(|genesis| &genesis.data_hash);
        if ledger.genesis_data_hash.is_some() {
            return ledger.genesis_data_hash.as_ref() == expected_hash;
        }

        // A peer from a snapshot lacks block 0, so it needs a block in common with a node that has
        // it.
        !ledger.block_hashes.is_empty()
            && input
                .desired
                .nodes
                .iter()
                .filter_map(|other_node| self.ledger(other_node, channel))
                .filter(|other| other.genesis_data_hash.as_ref() == expected_hash)
                .flat_map(|other| &other.block_hashes)
                .any(|(number, hashes)| {
                    ledger
                        .block_hashes
                        .get(number)
                        .is_some_and(|own| own.header == hashes.header)
                })
    }

    /// The nodes that must show their genesis blocks before any node joins a channel: their marks
    /// have another block, or they may have got a replaced one before marks named channels.
    pub(crate) fn nodes_with_doubtful_genesis<'a>(
        &'a self,
        input: &'a PlanInput,
    ) -> Vec<&'a DesiredNode> {
        let mut nodes: Vec<_> = self
            .mark_conflicts(input)
            .iter()
            .filter_map(|conflict| {
                conflict
                    .node
                    .filter(|node| !self.agrees_with_genesis(input, node, conflict.channel))
            })
            .collect();

        // An agent lacks the blocks of other namespaces' channels, so the channels are counted.
        let block_count = input
            .desired
            .channels
            .iter()
            .filter(|channel| channel.created_by != CreatedBy::Transaction)
            .count();
        let has_had_other_blocks = input.desired.genesis_fingerprints.len() > block_count;
        for channel in input.channels.genesis.keys() {
            let is_marked = self
                .inventory
                .claims
                .values()
                .filter_map(|claim| claim.mark.as_ref())
                .any(|mark| mark.channels.contains_key(channel));
            if has_had_other_blocks
                && !is_marked
                && self.running_data_hash(input, channel).is_none()
            {
                // An orderer without a leader delivers no block, not even the first.
                nodes.extend(input.desired.orderers().filter(|node| {
                    self.ledger(node, channel)
                        .is_some_and(|ledger| ledger.is_leaderless() && ledger.height <= 1)
                }));
            }
        }
        nodes.dedup_by_key(|node| &node.key);
        nodes
    }

    /// The data hash of block 0 in the longest ledger of a channel that has shown one.
    fn running_data_hash(&self, input: &PlanInput, channel: &str) -> Option<&Vec<u8>> {
        input
            .desired
            .nodes
            .iter()
            .filter_map(|node| self.ledger(node, channel))
            .filter(|ledger| ledger.genesis_data_hash.is_some())
            .max_by_key(|ledger| ledger.height)?
            .genesis_data_hash
            .as_ref()
    }

    /// The blocks among `kept` with which channels have started, in place of those in the files.
    pub fn running_kept_blocks(&self, input: &PlanInput, kept: &[KeptBlock]) -> Vec<KeptBlock> {
        let conflicts = self.mark_conflicts(input);
        let mut running_blocks = Vec::new();
        for (channel, genesis) in &input.channels.genesis {
            let running_hash = self.running_data_hash(input, channel);
            let is_running = |block: &KeptBlock| match running_hash {
                Some(hash) => *hash == block.data_hash && *hash != genesis.data_hash,
                None => conflicts.iter().any(|conflict| {
                    conflict.channel == channel
                        && conflict.marked_block == block.fingerprint
                        && conflict
                            .node
                            .is_some_and(|node| !self.agrees_with_genesis(input, node, channel))
                }),
            };
            let running_block = kept
                .iter()
                .find(|block| block.content.channel == *channel && is_running(block));
            running_blocks.extend(running_block.cloned());
        }
        running_blocks
    }
}
