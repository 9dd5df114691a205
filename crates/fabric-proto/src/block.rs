//! Reads the transactions and the configuration in blocks.

use crate::common::{
    Block, ChannelHeader, Envelope, HEADER_TYPE_CONFIG, HEADER_TYPE_ENDORSER_TRANSACTION,
    LastConfig, Metadata, OrdererBlockMetadata, Payload, SignatureHeader,
};
use crate::configtx::{Config, ConfigEnvelope, ConfigUpdateEnvelope};
use crate::effects::{Effects, Height};
use crate::error::required;
use crate::lenient::decode;
use crate::msp::SerializedIdentity;
use crate::peer::{
    ChaincodeAction, ChaincodeActionPayload, ChaincodeEvent, ChaincodeInvocationSpec,
    ChaincodeProposalPayload, ProposalResponsePayload, Transaction,
};
use crate::{Error, Result};
use prost::Message;
use prost::encoding::decode_varint;
use sha2::{Digest, Sha256};
use std::fmt;

/// The index of the orderers' signatures in a block's metadata (`common.BlockMetadataIndex`).
const SIGNATURES: usize = 0;
const LAST_CONFIG: usize = 1;
const TRANSACTIONS_FILTER: usize = 2;
const COMMIT_HASH: usize = 4;

/// A peer's verdict on a transaction. It prints as its name in `protos.TxValidationCode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ValidationCode(pub i32);

impl ValidationCode {
    pub const VALID: Self = Self(0);
    pub const NIL_ENVELOPE: Self = Self(1);
    pub const BAD_PAYLOAD: Self = Self(2);
    pub const BAD_COMMON_HEADER: Self = Self(3);
    pub const BAD_CREATOR_SIGNATURE: Self = Self(4);
    pub const DUPLICATE_TXID: Self = Self(9);
    pub const ENDORSEMENT_POLICY_FAILURE: Self = Self(10);
    pub const MVCC_READ_CONFLICT: Self = Self(11);
    pub const PHANTOM_READ_CONFLICT: Self = Self(12);
    pub const NOT_VALIDATED: Self = Self(254);
    pub const INVALID_OTHER_REASON: Self = Self(255);
}

impl Default for ValidationCode {
    fn default() -> Self {
        Self::NOT_VALIDATED
    }
}

impl fmt::Display for ValidationCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const NAMES_BY_CODE: &[&str] = &[
            "VALID",
            "NIL_ENVELOPE",
            "BAD_PAYLOAD",
            "BAD_COMMON_HEADER",
            "BAD_CREATOR_SIGNATURE",
            "INVALID_ENDORSER_TRANSACTION",
            "INVALID_CONFIG_TRANSACTION",
            "UNSUPPORTED_TX_PAYLOAD",
            "BAD_PROPOSAL_TXID",
            "DUPLICATE_TXID",
            "ENDORSEMENT_POLICY_FAILURE",
            "MVCC_READ_CONFLICT",
            "PHANTOM_READ_CONFLICT",
            "UNKNOWN_TX_TYPE",
            "TARGET_CHAIN_NOT_FOUND",
            "MARSHAL_TX_ERROR",
            "NIL_TXACTION",
            "EXPIRED_CHAINCODE",
            "CHAINCODE_VERSION_CONFLICT",
            "BAD_HEADER_EXTENSION",
            "BAD_CHANNEL_HEADER",
            "BAD_RESPONSE_PAYLOAD",
            "BAD_RWSET",
            "ILLEGAL_WRITESET",
            "INVALID_WRITESET",
            "INVALID_CHAINCODE",
        ];

        let Self(code) = *self;
        let name = if *self == Self::NOT_VALIDATED {
            "NOT_VALIDATED"
        } else {
            usize::try_from(code)
                .ok()
                .and_then(|index| NAMES_BY_CODE.get(index).copied())
                .unwrap_or("INVALID_OTHER_REASON")
        };
        f.pad(name)
    }
}

/// The hashes and validation codes of one block, which show whether two nodes have the same ledger
/// up to that block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BlockHashes {
    /// The hash of the block's data, followed by the hash of the previous block.
    pub header: Vec<u8>,
    /// A peer's [`ValidationCode`] for each transaction.
    pub validation_codes: Vec<u8>,
    /// The hash of all that a peer has written to its state up to this block. Empty if the peer has
    /// joined the channel before Fabric 1.4.2 (fabric `core/ledger/kvledger/kv_ledger.go`).
    pub commit_hash: Vec<u8>,
}

/// The number and the [`BlockHashes::header`] of the last whole block in a node's block files, up
/// to the first damage (fabric `common/ledger/blkstorage/block_serialization.go`).
pub fn last_stored_block(mut file_bytes: &[u8]) -> Option<(u64, Vec<u8>)> {
    fn take_length_prefixed<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
        let size = decode_varint(bytes).ok()?;
        bytes.split_off(..usize::try_from(size).ok()?)
    }

    let mut blocks = std::iter::from_fn(|| {
        let mut block = take_length_prefixed(&mut file_bytes)?;
        let number = decode_varint(&mut block).ok()?;
        let data_hash = take_length_prefixed(&mut block)?;
        let previous_hash = take_length_prefixed(&mut block)?;
        Some((number, [data_hash, previous_hash].concat()))
    });

    let (mut last_number, mut last_hashes) = blocks.next()?;
    for (number, hashes) in blocks {
        let is_consecutive = last_number.checked_add(1) == Some(number);
        if !is_consecutive {
            break;
        }
        last_number = number;
        last_hashes = hashes;
    }
    Some((last_number, last_hashes))
}

/// A signature that nobody may have checked: Fabric ignores wrong ones if the others suffice.
#[derive(Clone, Debug)]
pub struct ClaimedSignature {
    pub signer: SerializedIdentity,
    /// The signature itself.
    pub bytes: Vec<u8>,
    /// The part of the signed message that names the signer.
    signer_header: Vec<u8>,
}

/// A transaction in a block. Parts that it does not have, or that cannot be decoded, are empty.
#[derive(Clone, Debug, Default)]
pub struct BlockTransaction {
    pub id: String,
    /// The transaction's position in the ledger: its block number, and its index in that block.
    pub height: Height,
    /// When the transaction was created, in seconds since 1970, as its sender claims.
    pub time: i64,
    pub creator: SerializedIdentity,
    pub is_config: bool,
    pub chaincode: String,
    /// The function, and then its arguments.
    pub arguments: Vec<Vec<u8>>,
    /// The transaction's endorsements or, for a config transaction, the signatures on its update.
    pub signatures: Vec<ClaimedSignature>,
    /// The bytes that all `signatures` cover: the encoded `ProposalResponsePayload` or
    /// `ConfigUpdate`.
    pub signed_bytes: Vec<u8>,
    /// What the chaincode returned.
    pub result: Vec<u8>,
    pub effects: Effects,
    pub event: Option<ChaincodeEvent>,
    /// The peer's verdict on the transaction; `NOT_VALIDATED` if the block has none.
    pub code: ValidationCode,
    /// Whether a peer has accepted the transaction, although it cannot be decoded here. Its effects
    /// are then unknown.
    pub is_unreadable: bool,
}

impl BlockTransaction {
    /// The bytes against which one of the transaction's signatures must be verified.
    pub fn signed_message(&self, signature: &ClaimedSignature) -> Vec<u8> {
        if self.is_config {
            [&signature.signer_header[..], &self.signed_bytes].concat()
        } else {
            [&self.signed_bytes[..], &signature.signer_header].concat()
        }
    }

    /// Fills in the fields, up to the first part that cannot be decoded.
    fn read_envelope(&mut self, envelope: &Envelope) -> Result<()> {
        let payload = decode::<Payload>(&envelope.payload)?;
        let header = required(payload.header.as_ref(), "header")?;
        let channel_header = decode::<ChannelHeader>(&header.channel_header)?;
        self.id = channel_header.tx_id;
        self.time = channel_header.timestamp.unwrap_or_default().seconds;
        self.is_config = channel_header.r#type == HEADER_TYPE_CONFIG;
        let creator = decode::<SignatureHeader>(&header.signature_header)?.creator;
        self.creator = decode(&creator).unwrap_or_default();

        match channel_header.r#type {
            HEADER_TYPE_CONFIG => self.read_config_update(&payload),
            HEADER_TYPE_ENDORSER_TRANSACTION => self.read_chaincode_call(&payload),
            _ => Err(Error::Malformed("it has no known type".to_owned())),
        }
    }

    fn read_chaincode_call(&mut self, payload: &Payload) -> Result<()> {
        let action_payload = decode_action_payload(payload)?;
        // Peers only hash the input, so it can be malformed in a valid transaction.
        self.arguments = decode_arguments(&action_payload).unwrap_or_default();

        let endorsed_action = required(action_payload.action, "endorsement")?;
        for endorsement in endorsed_action.endorsements {
            self.signatures.push(ClaimedSignature {
                signer: decode(&endorsement.endorser).unwrap_or_default(),
                bytes: endorsement.signature,
                signer_header: endorsement.endorser,
            });
        }
        self.signed_bytes = endorsed_action.proposal_response_payload;

        let chaincode_action = decode_chaincode_action(&self.signed_bytes)?;
        // Take the name from the action, because peers do not validate the one in the input.
        self.chaincode = chaincode_action.chaincode_id.unwrap_or_default().name;
        self.result = chaincode_action.response.unwrap_or_default().payload;
        self.effects = Effects::decode(&chaincode_action.results)?;
        let event = decode::<ChaincodeEvent>(&chaincode_action.events)?;
        if !event.event_name.is_empty() {
            self.event = Some(event);
        }
        Ok(())
    }

    fn read_config_update(&mut self, payload: &Payload) -> Result<()> {
        // A genesis block has no update.
        let update_envelope = decode::<ConfigEnvelope>(&payload.data)?
            .last_update
            .unwrap_or_default();
        let update_payload = decode::<Payload>(&update_envelope.payload)?;
        let update = decode::<ConfigUpdateEnvelope>(&update_payload.data)?;

        for signature in update.signatures {
            let header = decode::<SignatureHeader>(&signature.signature_header).unwrap_or_default();
            self.signatures.push(ClaimedSignature {
                signer: decode(&header.creator).unwrap_or_default(),
                bytes: signature.signature,
                signer_header: signature.signature_header,
            });
        }
        self.signed_bytes = update.config_update;
        Ok(())
    }
}

fn decode_arguments(action: &ChaincodeActionPayload) -> Result<Vec<Vec<u8>>> {
    let input = decode::<ChaincodeProposalPayload>(&action.chaincode_proposal_payload)?.input;
    let spec = decode::<ChaincodeInvocationSpec>(&input)?.chaincode_spec;
    Ok(spec.and_then(|spec| spec.input).unwrap_or_default().args)
}

/// Decodes the chaincode's input and the endorsements from the payload of an endorsed transaction,
/// which has only one action. Fails if the action is missing or damaged.
pub fn decode_action_payload(payload: &Payload) -> Result<ChaincodeActionPayload> {
    let actions = decode::<Transaction>(&payload.data)?.actions;
    let action = required(actions.first(), "action")?;
    decode(&action.payload)
}

/// Decodes the chaincode's response, read-write sets and event from the `ProposalResponsePayload`
/// that endorsers sign.
pub fn decode_chaincode_action(signed_bytes: &[u8]) -> Result<ChaincodeAction> {
    let response = decode::<ProposalResponsePayload>(signed_bytes)?;
    decode(&response.extension)
}

impl Block {
    /// The block's position in the ledger; the genesis block has 0.
    pub fn number(&self) -> u64 {
        self.header.as_ref().map_or(0, |header| header.number)
    }

    /// Decodes the content of a block file.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        Ok(Self::decode(bytes)?)
    }

    /// The hash of the block's transactions, as its header states it. The data hash of a genesis
    /// block identifies its channel.
    pub fn data_hash(&self) -> Vec<u8> {
        self.header
            .as_ref()
            .map(|header| header.data_hash.clone())
            .unwrap_or_default()
    }

    /// The hash of the block's header, which the next block repeats (fabric `protoutil`,
    /// BlockHeaderHash).
    pub fn hash(&self) -> Vec<u8> {
        const INTEGER: u8 = 2;
        const OCTET_STRING: u8 = 4;
        const SEQUENCE: u8 = 0x30;

        // The header is hashed as DER.
        #[expect(clippy::cast_possible_truncation, reason = "real headers are short")]
        let encode_der = |tag: u8, content: &[u8]| [&[tag, content.len() as u8], content].concat();
        let header = self.header.clone().unwrap_or_default();

        // A DER integer is signed, so a large `u64` needs a ninth byte.
        let number = u128::from(header.number);
        let significant_bits = (u128::BITS - number.leading_zeros()) as usize;
        let length_with_sign_bit = significant_bits / 8 + 1;
        let padded_bytes = number.to_be_bytes();
        let number_bytes = &padded_bytes[padded_bytes.len() - length_with_sign_bit..];

        let fields = [
            encode_der(INTEGER, number_bytes),
            encode_der(OCTET_STRING, &header.previous_hash),
            encode_der(OCTET_STRING, &header.data_hash),
        ];
        Sha256::digest(encode_der(SEQUENCE, &fields.concat())).to_vec()
    }

    /// The header hash of the previous block, as this block's header states it.
    pub fn previous_hash(&self) -> &[u8] {
        self.header
            .as_ref()
            .map_or(&[], |header| &header.previous_hash)
    }

    /// The size of the encoded block in bytes.
    pub fn size(&self) -> usize {
        self.encoded_len()
    }

    /// Whether the block's transactions match the data hash in its header.
    pub fn is_intact(&self) -> bool {
        let mut hash = Sha256::new();
        for envelope in self.envelopes() {
            hash.update(envelope);
        }
        *hash.finalize() == *self.data_hash()
    }

    /// The block's hashes and validation codes, for a comparison with the same block at other
    /// nodes.
    pub fn hashes(&self) -> BlockHashes {
        let header = self.header.clone().unwrap_or_default();
        let commit_hash = Metadata::decode(self.metadata_at(COMMIT_HASH)).unwrap_or_default();
        BlockHashes {
            header: [header.data_hash, header.previous_hash].concat(),
            validation_codes: self.metadata_at(TRANSACTIONS_FILTER).to_vec(),
            commit_hash: commit_hash.value,
        }
    }

    /// Clears the metadata that a node has added when it stored the block, such as validation codes
    /// and the commit hash. Returns whether there was any.
    pub fn clear_node_metadata(&mut self) -> bool {
        let entries = self
            .metadata
            .iter_mut()
            .flat_map(|block_metadata| &mut block_metadata.metadata);
        let mut had_any = false;
        for entry in entries.skip(TRANSACTIONS_FILTER) {
            had_any |= !entry.is_empty();
            entry.clear();
        }
        had_any
    }

    /// Encodes the block, as the content of a block file.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.encode_to_vec()
    }

    /// Decodes the block's transactions. Only blocks from peers have validation codes.
    pub fn transactions(&self) -> Vec<BlockTransaction> {
        let validation_codes = self.metadata_at(TRANSACTIONS_FILTER);
        let mut transactions = Vec::with_capacity(self.envelopes().len());
        for (index, bytes) in self.envelopes().iter().enumerate() {
            let mut transaction = BlockTransaction {
                height: Height {
                    block: self.number(),
                    index: index as u64,
                },
                ..Default::default()
            };
            if let Some(&code) = validation_codes.get(index) {
                transaction.code = ValidationCode(code.into());
            }

            let envelope = decode(bytes).unwrap_or_default();
            let read_result = transaction.read_envelope(&envelope);
            // Only valid transactions are flagged, because invalid ones have no effects to miss.
            transaction.is_unreadable =
                read_result.is_err() && transaction.code == ValidationCode::VALID;
            transactions.push(transaction);
        }
        transactions
    }

    /// The name of the block's channel, from its first transaction.
    pub fn channel_id(&self) -> Result<String> {
        let envelope_bytes = required(self.envelopes().first(), "transaction")?;
        let envelope = Envelope::decode(envelope_bytes.as_slice())?;
        let header = required(Payload::decode(&*envelope.payload)?.header, "header")?;
        Ok(ChannelHeader::decode(&*header.channel_header)?.channel_id)
    }

    /// The channel configuration in a config block. Fails if the block has none.
    pub fn config(&self) -> Result<Config> {
        let envelope_bytes = required(self.envelopes().first(), "transaction")?;
        let envelope = Envelope::decode(envelope_bytes.as_slice())?;
        let data = Payload::decode(&*envelope.payload)?.data;
        required(ConfigEnvelope::decode(&*data)?.config, "configuration")
    }

    /// The number of the channel's latest config block up to this block (fabric `protoutil`,
    /// GetLastConfigIndexFromBlock).
    pub fn last_config_number(&self) -> Result<u64> {
        let value = Metadata::decode(self.metadata_at(SIGNATURES))?.value;
        if let Some(last_config) = OrdererBlockMetadata::decode(&*value)?.last_config {
            return Ok(last_config.index);
        }
        let value = Metadata::decode(self.metadata_at(LAST_CONFIG))?.value;
        Ok(LastConfig::decode(&*value)?.index)
    }

    fn envelopes(&self) -> &[Vec<u8>] {
        self.data.as_ref().map_or(&[], |data| &data.data)
    }

    fn metadata_at(&self, index: usize) -> &[u8] {
        self.metadata
            .as_ref()
            .and_then(|block_metadata| block_metadata.metadata.get(index))
            .map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn block_files_are_read_up_to_the_first_damage() {
        let block = |number: u8| vec![7, number, 1, 0xd0 + number, 1, 0xa0, 0xff, 0xff];
        let last = |parts: &[Vec<u8>]| last_stored_block(&parts.concat());
        assert_eq!(last(&[block(4), block(5)]), Some((5, vec![0xd5, 0xa0])));
        for damaged in [block(5)[..7].to_vec(), vec![0; 8], block(9)] {
            assert_eq!(last(&[block(4), damaged]), Some((4, vec![0xd4, 0xa0])));
        }
        assert_eq!(last(&[]), None);
    }
}
