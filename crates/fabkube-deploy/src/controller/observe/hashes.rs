//! Fetches the hashes by which [`fabkube_reconcile::check_damage`] compares ledgers.

use super::node::NodeProbe;
use crate::controller::is_unanswered;
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabkube_reconcile::observed::ObservedLedger;
use fabric_client::Error;
use fabric_client::deliver::BlockStream;
use fabric_proto::block::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// Block numbers, by channel name.
type BlockNumbers = BTreeMap<String, BTreeSet<u64>>;

/// Fetches the block hashes by which ledgers are compared, and adds them to each probe's ledgers.
/// `channel_heights` has each channel's highest ledger. A hash covers all earlier blocks, so
/// if every node has reached that height, one block of each channel is enough.
pub(super) async fn fetch_for_comparison(
    probes: &mut [NodeProbe<'_>],
    channel_heights: &BTreeMap<String, u64>,
) {
    let last_blocks = last_block_numbers(probes, channel_heights);
    let requests = probes
        .iter_mut()
        .map(|probe| fetch_hashes(probe, &last_blocks));
    run_concurrently(requests).await;

    let blocks_around_forks = find_blocks_around_forks(probes, &last_blocks).await;
    let requests = probes
        .iter_mut()
        .map(|probe| fetch_hashes(probe, &blocks_around_forks));
    run_concurrently(requests).await;
}

/// The number of each ledger's last block, limited to the height of its channel.
fn last_block_numbers(
    probes: &[NodeProbe<'_>],
    channel_heights: &BTreeMap<String, u64>,
) -> BlockNumbers {
    let mut last_blocks = BlockNumbers::new();
    for (channel, ledger) in probes.iter().flat_map(NodeProbe::ledgers) {
        let channel_height = channel_heights.get(channel).copied().unwrap_or(0);
        let comparable_height = ledger.height.min(channel_height);
        let numbers = last_blocks.entry(channel.clone()).or_default();
        if comparable_height > 0 {
            numbers.insert(comparable_height - 1);
        }
    }
    last_blocks
}

/// For peers that disagree at one of `last_blocks`, finds the first block at which their commit
/// hashes differ, and the block before it.
async fn find_blocks_around_forks(
    probes: &[NodeProbe<'_>],
    last_blocks: &BlockNumbers,
) -> BlockNumbers {
    let mut blocks_around_forks = BlockNumbers::new();
    for (channel, block_numbers) in last_blocks {
        for &block_number in block_numbers {
            let streams = one_stream_per_commit_hash(probes, channel, block_number);
            let Some((first_stream, other_streams)) = streams.split_first() else {
                continue;
            };
            for other_stream in other_streams {
                let first_differing =
                    first_differing_block([first_stream, other_stream], block_number).await;
                let last_common = first_differing.saturating_sub(1);
                blocks_around_forks
                    .entry(channel.clone())
                    .or_default()
                    .extend([last_common, first_differing]);
            }
        }
    }
    blocks_around_forks
}

/// Adds the hashes of the blocks with these `numbers_by_channel` to a probe's ledgers, as far as
/// the node delivers them.
async fn fetch_hashes(probe: &mut NodeProbe<'_>, numbers_by_channel: &BlockNumbers) {
    let requests = probe.ledgers().filter_map(|(channel, ledger)| {
        let numbers_in_ledger = numbers_by_channel.get(channel)?.range(..ledger.height);
        let block_stream = probe.block_stream(channel)?;
        let channel = channel.clone();
        Some(async move {
            let answer = fetch_channel_hashes(&block_stream, numbers_in_ledger.copied()).await;
            (channel, answer)
        })
    });

    for (channel, answer) in run_concurrently(requests).await {
        if let Ok(ledgers) = &mut probe.observed.ledgers
            && let Some(ledger_or_error) = ledgers.get_mut(&channel)
        {
            match answer {
                Ok(fetched) => {
                    if let Ok(ledger) = ledger_or_error {
                        fetched.add_to(ledger);
                    }
                }
                Err(error) => *ledger_or_error = Err(error),
            }
        }
    }
}

/// The hashes that a node has delivered for one channel.
#[derive(Default)]
struct FetchedHashes {
    hashes_by_block: BTreeMap<u64, BlockHashes>,
    last_refusal: Option<Error>,
}

impl FetchedHashes {
    /// Records the hashes, and any refusal, in the channel's ledger.
    fn add_to(self, ledger: &mut ObservedLedger) {
        ledger.block_hashes.extend(self.hashes_by_block);
        if let Some(refusal) = self.last_refusal {
            ledger.deliver_error = Some(refusal);
        }
    }
}

/// Fails only if the node does not answer, or its database is damaged.
async fn fetch_channel_hashes(
    block_stream: &BlockStream,
    block_numbers: impl Iterator<Item = u64>,
) -> Result<FetchedHashes, Error> {
    let mut fetched = FetchedHashes::default();
    for number in block_numbers {
        match block_stream.hashes(number).await {
            Ok(hashes) => {
                fetched.hashes_by_block.insert(number, hashes);
            }
            Err(error) if is_unanswered(&error) || error.damage_symptom().is_some() => {
                return Err(error);
            }
            Err(error @ Error::Refused(_)) => fetched.last_refusal = Some(error),
            // Other errors are normal for a follower, or for a peer that joined from a snapshot.
            Err(_) => {}
        }
    }
    Ok(fetched)
}

/// The block stream of one peer for each distinct commit hash of a block. More than one
/// stream means that peers disagree.
fn one_stream_per_commit_hash(
    probes: &[NodeProbe<'_>],
    channel: &str,
    block_number: u64,
) -> Vec<BlockStream> {
    let one_peer_per_hash: BTreeMap<_, _> = probes
        .iter()
        .filter(|probe| probe.node.role == Role::Peer)
        .filter_map(|probe| {
            let block_hashes = probe.ledger(channel)?.block_hashes.get(&block_number)?;
            let hash = &block_hashes.commit_hash;
            (!hash.is_empty()).then_some((hash, probe))
        })
        .collect();
    one_peer_per_hash
        .into_values()
        .filter_map(|probe| probe.block_stream(channel))
        .collect()
}

/// The number of the first block that both peers have, and for which their commit hashes differ.
/// The hashes must differ for the block `last`.
async fn first_differing_block(peers: [&BlockStream; 2], mut last: u64) -> u64 {
    let mut first = 0;
    while first < last {
        let middle = first.midpoint(last);
        match tokio::join!(peers[0].hashes(middle), peers[1].hashes(middle)) {
            (Ok(left), Ok(right)) if left.commit_hash != right.commit_hash => last = middle,
            _ => first = middle + 1,
        }
    }
    last
}
