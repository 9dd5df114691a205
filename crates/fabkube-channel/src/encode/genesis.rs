//! Creates a genesis block, like configtxgen's `-outputBlock`.

use super::groups;
use super::input::EncodingInput;
use crate::config::block;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::Channel;

/// Creates a new genesis block for one channel without storing it. Every call returns another one.
pub fn genesis_block(
    channel: &Channel,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    let group = groups::new_channel_group(channel, encoding, problems)?;
    problems.stop_on_errors()?;
    Ok(block::encode_genesis(
        &channel.name,
        group,
        encoding.network.fabric_version,
        &block::TimeAndNonce::now()?,
    ))
}
