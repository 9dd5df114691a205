//! `common/common.proto`: blocks and envelopes.

use super::configtx::{ConfigEnvelope, ConfigUpdateEnvelope, ConfigValue};
use super::msp::SerializedIdentity;
use super::peer::{ChaincodeHeaderExtension, Transaction};
use super::schema::FieldKind::{DynamicBytes, EncodedMessage};
use super::schema::{BytesContent, Declared, FieldKind, MajorVersion, messages};
use super::wire::WireFields;

/// `HeaderType.MESSAGE`.
const HEADER_TYPE_MESSAGE: i32 = 0;

/// The `ChannelHeader.type` of a transaction with a channel's whole configuration.
pub const HEADER_TYPE_CONFIG: i32 = 1;

/// The `ChannelHeader.type` of a request to create or update a channel.
pub const HEADER_TYPE_CONFIG_UPDATE: i32 = 2;

/// The `ChannelHeader.type` of a chaincode's proposal or transaction.
pub const HEADER_TYPE_ENDORSER_TRANSACTION: i32 = 3;

/// `HeaderType.ORDERER_TRANSACTION`.
pub const HEADER_TYPE_ORDERER_TRANSACTION: i32 = 4;

/// The number of the field `Payload.header`.
const HEADER_FIELD: u32 = 1;
/// The number of the field `Header.channel_header`.
const CHANNEL_HEADER_FIELD: u32 = 1;
/// The number of the field `ChannelHeader.type`.
const TYPE_FIELD: u32 = 1;

messages! {
    Block = "common.Block" {
        1 header: Option<BlockHeader>;
        2 data: Option<BlockData>;
        3 metadata: Option<BlockMetadata>;
    }

    BlockHeader = "common.BlockHeader" {
        1 number: u64;
        2 previous_hash: Vec<u8>;
        3 data_hash: Vec<u8>;
    }

    BlockData = "common.BlockData" {
        1 data: Vec<Vec<u8>>, json(EncodedMessage(Envelope::schema));
    }

    BlockMetadata = "common.BlockMetadata" {
        1 metadata: Vec<Vec<u8>>;
    }

    /// One entry of a block's metadata, whose index is a `common.BlockMetadataIndex`. In the JSON
    /// of a block, entries are printed as bytes.
    Metadata = "common.Metadata" {
        1 value: Vec<u8>;
        2 signatures: Vec<MetadataSignature>;
    }

    MetadataSignature = "common.MetadataSignature" {
        1 signature_header: Vec<u8>;
        2 signature: Vec<u8>;
        3 identifier_header: Vec<u8>, since(MajorVersion::V3);
    }

    /// The BFT consenter that signed (Fabric 3.x).
    IdentifierHeader = "common.IdentifierHeader" {
        1 identifier: u32;
        2 nonce: Vec<u8>;
    }

    OrdererBlockMetadata = "common.OrdererBlockMetadata" {
        1 last_config: Option<LastConfig>;
        2 consenter_metadata: Vec<u8>;
    }

    LastConfig = "common.LastConfig" {
        /// The number of the channel's latest config block.
        1 index: u64;
    }

    Envelope = "common.Envelope" {
        1 payload: Vec<u8>, json(EncodedMessage(Payload::schema));
        2 signature: Vec<u8>;
    }

    Payload = "common.Payload" {
        1 header: Option<Header>;
        2 data: Vec<u8>, json(DynamicBytes(payload_content));
    }

    Header = "common.Header" {
        1 channel_header: Vec<u8>, json(EncodedMessage(ChannelHeader::schema));
        2 signature_header: Vec<u8>, json(EncodedMessage(SignatureHeader::schema));
    }

    ChannelHeader = "common.ChannelHeader" {
        1 r#type: i32;
        2 version: i32;
        3 timestamp: Option<Timestamp>, json(FieldKind::Timestamp);
        4 channel_id: String;
        5 tx_id: String;
        6 epoch: u64;
        7 extension: Vec<u8>, json(DynamicBytes(extension_content));
        8 tls_cert_hash: Vec<u8>;
    }

    Timestamp = "google.protobuf.Timestamp", part() {
        1 seconds: i64;
        2 nanos: i32;
    }

    Empty = "google.protobuf.Empty", part() {}

    SignatureHeader = "common.SignatureHeader" {
        1 creator: Vec<u8>, json(EncodedMessage(SerializedIdentity::schema));
        2 nonce: Vec<u8>;
    }
}

/// The type of a payload's `data`, which its channel header names.
fn payload_content(payload: &WireFields<'_>, _: MajorVersion) -> BytesContent {
    let Some(header_bytes) = payload.merged_message(HEADER_FIELD) else {
        return BytesContent::Refused("its payload has no header, so its type is unknown");
    };
    let header_type = WireFields::parse(&header_bytes).and_then(|header| {
        let channel_header_bytes = header.bytes(CHANNEL_HEADER_FIELD).unwrap_or_default();
        Ok(WireFields::parse(channel_header_bytes)?.int32(TYPE_FIELD))
    });

    match header_type {
        Ok(HEADER_TYPE_MESSAGE) => BytesContent::Message(ConfigValue::schema),
        Ok(HEADER_TYPE_CONFIG) => BytesContent::Message(ConfigEnvelope::schema),
        Ok(HEADER_TYPE_CONFIG_UPDATE) => BytesContent::Message(ConfigUpdateEnvelope::schema),
        Ok(HEADER_TYPE_ENDORSER_TRANSACTION) => BytesContent::Message(Transaction::schema),
        Ok(HEADER_TYPE_ORDERER_TRANSACTION) => BytesContent::Message(Envelope::schema),
        Ok(_) => BytesContent::Refused("the type in its channel header has no known content"),
        Err(_) => BytesContent::Refused("its channel header is damaged"),
    }
}

fn extension_content(channel_header: &WireFields<'_>, major: MajorVersion) -> BytesContent {
    match (major, channel_header.int32(TYPE_FIELD)) {
        (MajorVersion::V1, _) => BytesContent::Bytes,
        (_, HEADER_TYPE_ENDORSER_TRANSACTION) => {
            BytesContent::Message(ChaincodeHeaderExtension::schema)
        }
        _ => BytesContent::Refused("only headers of endorsed transactions can have an extension"),
    }
}
