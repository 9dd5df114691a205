//! Creates and reads genesis blocks: envelope, hashes, nonce and time (fabric `common/genesis`).
//! `encode` creates the configuration inside.

use super::strict;
use fabkube_diagnostics::Stop;
use fabkube_network::FabricVersion;
use fabric_proto::common::{
    Block, BlockData, BlockHeader, BlockMetadata, ChannelHeader, Envelope, HEADER_TYPE_CONFIG,
    HEADER_TYPE_CONFIG_UPDATE, Header, LastConfig, Metadata, OrdererBlockMetadata, Payload,
    SignatureHeader, Timestamp,
};
use fabric_proto::configtx::{Config, ConfigEnvelope, ConfigGroup, ConfigUpdateEnvelope};
use prost::Message;
use rand_core::{OsRng, RngCore};
use sha2::{Digest, Sha256};
use std::time::{SystemTime, UNIX_EPOCH};

/// The number of metadata entries in a block (`common.BlockMetadataIndex`). Each is written, empty
/// or not (3.x refuses a block without metadata).
const METADATA_ENTRIES: usize = 5;

/// The index of the metadata entry with the orderer's state (`BlockMetadataIndex_SIGNATURES`).
const ORDERER_METADATA_INDEX: usize = 0;

/// The creation time and the random nonce that make each genesis block unique.
#[derive(Clone, Debug)]
pub(crate) struct TimeAndNonce {
    /// The creation time, in seconds since the Unix epoch.
    pub seconds: i64,
    pub nonce: [u8; 24],
}

impl TimeAndNonce {
    /// The current time and a random nonce.
    pub(crate) fn now() -> Result<Self, Stop> {
        let Timestamp { seconds, nanos: _ } = current_timestamp();
        let mut nonce = [0; 24];
        OsRng
            .try_fill_bytes(&mut nonce)
            .map_err(|e| Stop::Internal(format!("cannot generate random numbers: {e}")))?;
        Ok(Self { seconds, nonce })
    }
}

/// The current time in whole seconds, as in Fabric's headers.
pub(crate) fn current_timestamp() -> Timestamp {
    let seconds = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |elapsed| elapsed.as_secs());
    Timestamp {
        seconds: i64::try_from(seconds).unwrap_or(0),
        nanos: 0,
    }
}

/// Encodes an unsigned config update transaction (fabric `protoutil/txutils.go`,
/// `CreateSignedEnvelope` without a signer). configtxgen 1.4 omits the time in transactions for
/// anchor peers.
pub(crate) fn unsigned_update_transaction(
    channel_id: &str,
    update: &ConfigUpdateEnvelope,
    time: Option<Timestamp>,
) -> Vec<u8> {
    Envelope {
        payload: update_payload(channel_id, &SignatureHeader::default(), update, time),
        signature: Vec::new(),
    }
    .encode_to_vec()
}

/// Encodes the `Payload` of a config update transaction, which is the part that its sender signs.
pub(crate) fn update_payload(
    channel_id: &str,
    signature_header: &SignatureHeader,
    update: &ConfigUpdateEnvelope,
    timestamp: Option<Timestamp>,
) -> Vec<u8> {
    let channel_header = ChannelHeader {
        r#type: HEADER_TYPE_CONFIG_UPDATE,
        timestamp,
        channel_id: channel_id.to_owned(),
        ..ChannelHeader::default()
    };
    let header = Header {
        channel_header: channel_header.encode_to_vec(),
        signature_header: signature_header.encode_to_vec(),
    };
    Payload {
        header: Some(header),
        data: update.encode_to_vec(),
    }
    .encode_to_vec()
}

/// Encodes a genesis block around a channel's configuration. Its first metadata entry is empty up
/// to Fabric 1.4; from 2.0 on it has the number of the last config block.
pub(crate) fn encode_genesis(
    channel_id: &str,
    channel_group: ConfigGroup,
    fabric_version: FabricVersion,
    stamp: &TimeAndNonce,
) -> Vec<u8> {
    let channel_header = ChannelHeader {
        r#type: HEADER_TYPE_CONFIG,
        version: 1,
        timestamp: Some(Timestamp {
            seconds: stamp.seconds,
            nanos: 0,
        }),
        channel_id: channel_id.to_owned(),
        // A transaction ID is the hash of nonce and creator. A genesis block has no creator.
        tx_id: hex::encode(Sha256::digest(stamp.nonce)),
        ..ChannelHeader::default()
    };
    let signature_header = SignatureHeader {
        creator: Vec::new(),
        nonce: stamp.nonce.to_vec(),
    };

    let config = Config {
        sequence: 0,
        channel_group: Some(channel_group),
    };
    let payload = Payload {
        header: Some(Header {
            channel_header: channel_header.encode_to_vec(),
            signature_header: signature_header.encode_to_vec(),
        }),
        data: ConfigEnvelope {
            config: Some(config),
            last_update: None,
        }
        .encode_to_vec(),
    };
    let envelope = Envelope {
        payload: payload.encode_to_vec(),
        signature: Vec::new(),
    }
    .encode_to_vec();

    let block = Block {
        header: Some(BlockHeader {
            number: 0,
            previous_hash: Vec::new(),
            data_hash: Sha256::digest(&envelope).to_vec(),
        }),
        data: Some(BlockData {
            data: vec![envelope],
        }),
        metadata: Some(genesis_metadata(fabric_version)),
    };
    block.encode_to_vec()
}

fn genesis_metadata(fabric_version: FabricVersion) -> BlockMetadata {
    let mut entries = vec![Vec::new(); METADATA_ENTRIES];
    if fabric_version.is_at_least(2, 0) {
        let orderer_entry = Metadata {
            value: initial_orderer_state(),
            signatures: Vec::new(),
        };
        entries[ORDERER_METADATA_INDEX] = orderer_entry.encode_to_vec();
    }
    BlockMetadata { metadata: entries }
}

/// The content of a config block: the genesis block, or a block that an update created.
#[derive(Clone, Debug)]
pub(crate) struct ConfigBlock {
    pub number: u64,
    pub channel_id: String,
    /// The number of updates that have led to this configuration.
    pub sequence: u64,
    /// The root group of the configuration: `/Channel`.
    pub root_group: ConfigGroup,
}

/// Reads a genesis block, or returns why the bytes are not one.
pub(crate) fn read_genesis(bytes: &[u8]) -> Result<ConfigBlock, String> {
    let block = read_config(bytes)?;
    if block.number != 0 {
        return Err(format!("it is block {} of its channel", block.number));
    }
    strict::check(bytes)?;
    check_no_history(decode_part(bytes, "content")?)?;
    Ok(block)
}

/// Reads a config block with any number that another company has sent, or returns why it is
/// refused. Unlike [`read_config`], this also refuses unknown and duplicate fields.
pub(crate) fn read_received(bytes: &[u8]) -> Result<ConfigBlock, String> {
    let block = read_config(bytes)?;
    if block.number == 0 {
        return read_genesis(bytes);
    }
    strict::check(bytes)?;
    Ok(block)
}

/// Fails if the header or metadata of a genesis block refers to other blocks. Orderers take their
/// state from the metadata, such as the IDs of Raft's nodes. Only its first two entries are
/// deployed (see [`Block::clear_node_metadata`]), and early releases write only four.
fn check_no_history(block: Block) -> Result<(), String> {
    let metadata_entries = block.metadata.unwrap_or_default().metadata;
    let [
        orderer_entry,
        last_config_entry,
        _transaction_filter,
        _legacy_orderer_entry,
        ..,
    ] = metadata_entries.as_slice()
    else {
        return Err("its metadata is incomplete".into());
    };
    let decode_value =
        |entry: &[u8]| decode_part::<Metadata>(entry, "metadata").map(|metadata| metadata.value);

    let orderer_state = decode_value(orderer_entry)?;
    let has_initial_orderer_state =
        orderer_state.is_empty() || orderer_state == initial_orderer_state();
    // Protobuf omits zeros, so a `LastConfig` that points to block 0 is empty.
    let is_first_block = has_initial_orderer_state
        && decode_value(last_config_entry)?.is_empty()
        && block.header.unwrap_or_default().previous_hash.is_empty();
    if is_first_block {
        Ok(())
    } else {
        Err("its header or metadata refers to other blocks".into())
    }
}

/// The encoded `OrdererBlockMetadata` of a genesis block: block 0 is the last config block.
fn initial_orderer_state() -> Vec<u8> {
    OrdererBlockMetadata {
        last_config: Some(LastConfig { index: 0 }),
        consenter_metadata: Vec::new(),
    }
    .encode_to_vec()
}

/// Reads a config block, or returns why the bytes are not one.
pub(crate) fn read_config(bytes: &[u8]) -> Result<ConfigBlock, String> {
    let block: Block = decode_part(bytes, "content")?;
    let header = block.header.unwrap_or_default();
    let envelopes = block.data.unwrap_or_default().data;
    let [envelope_bytes] = envelopes.as_slice() else {
        return Err(format!(
            "it contains {} transactions, but a config block contains exactly one",
            envelopes.len()
        ));
    };
    if header.data_hash != Sha256::digest(envelope_bytes)[..] {
        return Err("its hash does not match its data".into());
    }
    if block.metadata.unwrap_or_default().metadata.is_empty() {
        return Err("it has no metadata".into());
    }

    let envelope: Envelope = decode_part(envelope_bytes, "envelope")?;
    let payload: Payload = decode_part(&envelope.payload, "payload")?;
    let channel_header: ChannelHeader = decode_part(
        &payload.header.unwrap_or_default().channel_header,
        "channel header",
    )?;
    if channel_header.r#type != HEADER_TYPE_CONFIG {
        return Err("it contains no channel configuration".into());
    }

    let config = decode_part::<ConfigEnvelope>(&payload.data, "configuration")?
        .config
        .unwrap_or_default();
    let group = config
        .channel_group
        .ok_or("its channel configuration is empty")?;
    Ok(ConfigBlock {
        number: header.number,
        channel_id: channel_header.channel_id,
        sequence: config.sequence,
        root_group: group,
    })
}

fn decode_part<M: Message + Default>(bytes: &[u8], part_name: &str) -> Result<M, String> {
    M::decode(bytes).map_err(|_| format!("its {part_name} is damaged or has another format"))
}
