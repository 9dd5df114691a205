//! Finds config updates in files, with or without signatures and envelopes.

use fabric_proto::common::{ChannelHeader, Envelope, HEADER_TYPE_CONFIG_UPDATE, Payload};
use fabric_proto::configtx::{ConfigUpdate, ConfigUpdateEnvelope};
use prost::Message;
use sha2::{Digest, Sha256};

/// The format of a signed update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wrapping {
    /// A `ConfigUpdateEnvelope`: the update and its signatures.
    Signatures,
    /// An `Envelope` around the update and its signatures, signed as a whole by the last signer.
    /// Orderers need this format.
    Envelope,
}

/// An update that was found in a file.
pub(crate) struct UpdateFile {
    pub channel: String,
    pub update: ConfigUpdateEnvelope,
    pub wrapping: Wrapping,
}

/// Reads an update from an `Envelope`, a `ConfigUpdateEnvelope` or a bare `ConfigUpdate`; `None` if
/// the bytes are none of them. These messages look alike on the wire, so only their content shows
/// the type.
pub(crate) fn read(bytes: &[u8]) -> Option<UpdateFile> {
    from_envelope(bytes)
        .or_else(|| from_update_envelope(ConfigUpdateEnvelope::decode(bytes).ok()?))
        .or_else(|| {
            from_update_envelope(ConfigUpdateEnvelope {
                config_update: bytes.to_vec(),
                signatures: Vec::new(),
            })
        })
}

/// The fingerprint of an update: `sha256:` and the hex SHA-256 of the bytes that signatures cover.
pub(crate) fn fingerprint(update: &ConfigUpdateEnvelope) -> String {
    format!(
        "sha256:{}",
        hex::encode(Sha256::digest(&update.config_update))
    )
}

fn from_envelope(bytes: &[u8]) -> Option<UpdateFile> {
    let envelope = Envelope::decode(bytes).ok()?;
    let payload = Payload::decode(envelope.payload.as_slice()).ok()?;
    let header = ChannelHeader::decode(payload.header?.channel_header.as_slice()).ok()?;
    let update = ConfigUpdateEnvelope::decode(payload.data.as_slice()).ok()?;
    let file = from_update_envelope(update)?;

    let header_matches_update =
        header.r#type == HEADER_TYPE_CONFIG_UPDATE && header.channel_id == file.channel;
    header_matches_update.then_some(UpdateFile {
        wrapping: Wrapping::Envelope,
        ..file
    })
}

fn from_update_envelope(update: ConfigUpdateEnvelope) -> Option<UpdateFile> {
    Some(UpdateFile {
        channel: channel_of(&update.config_update)?,
        update,
        wrapping: Wrapping::Signatures,
    })
}

/// The channel of an update. `None` if the bytes are not an update.
fn channel_of(update: &[u8]) -> Option<String> {
    let update = ConfigUpdate::decode(update).ok()?;
    let name = update.channel_id;
    let is_valid_name = !name.is_empty()
        && name
            .chars()
            .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '.' | '-'));
    (is_valid_name && update.read_set.is_some() && update.write_set.is_some()).then_some(name)
}
