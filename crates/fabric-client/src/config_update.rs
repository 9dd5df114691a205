//! Transactions that create or update a channel (fabric `internal/peer/channel/create.go`,
//! sanityCheckAndSignConfigTx).

use crate::Result;
use crate::proposal::EndorsedTransaction;
use fabric_proto::common::{HEADER_TYPE_CONFIG_UPDATE, Header, Payload};
use fabric_proto::configtx::{ConfigSignature, ConfigUpdateEnvelope};
use fabric_proto::signer::{Signer, channel_header, signature_header, signed_envelope};
use prost::Message;
use sha2::{Digest, Sha256};

impl EndorsedTransaction {
    /// Builds the transaction that submits an encoded `ConfigUpdate` with the signatures of
    /// administrators. `sender` signs it, and must satisfy the channel's policy `Writers`. Its `id`
    /// is the hash of the update, and appears in no block.
    pub fn config_update(
        channel: &str,
        update: &[u8],
        signatures: Vec<ConfigSignature>,
        sender: &dyn Signer,
    ) -> Result<Self> {
        let update_envelope = ConfigUpdateEnvelope {
            config_update: update.to_vec(),
            signatures,
        };
        let payload = Payload {
            header: Some(Header {
                channel_header: channel_header(HEADER_TYPE_CONFIG_UPDATE, channel).encode_to_vec(),
                signature_header: signature_header(sender).encode_to_vec(),
            }),
            data: update_envelope.encode_to_vec(),
        };
        Ok(Self {
            // The header has no transaction ID, so use the hash of the update instead.
            id: hex::encode(Sha256::digest(update)),
            channel: channel.to_owned(),
            result: Vec::new(),
            envelope: signed_envelope(sender, &payload)?,
        })
    }
}
