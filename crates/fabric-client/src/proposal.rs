//! How a chaincode call becomes a transaction (fabric `protoutil/txutils.go`). An [`Invocation`] is
//! signed as a [`Proposal`]. Each peer answers with an [`EndorserResponse`], and the answers are
//! combined into an [`EndorsedTransaction`].

use crate::{Error, Result};
use fabric_proto::block::{decode_action_payload, decode_chaincode_action};
use fabric_proto::common::{
    ChannelHeader, Envelope, HEADER_TYPE_ENDORSER_TRANSACTION, Header, Payload,
};
use fabric_proto::effects::Effects;
use fabric_proto::error::required;
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use fabric_proto::peer::{
    self, ChaincodeActionPayload, ChaincodeEndorsedAction, ChaincodeHeaderExtension, ChaincodeId,
    ChaincodeInput, ChaincodeInvocationSpec, ChaincodeProposalPayload, ChaincodeSpec, Endorsement,
    TransactionAction,
};
use fabric_proto::rpc;
use fabric_proto::signer::{Signer, channel_header, signature_header, signed_envelope};
use prost::Message;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The chaincodes that are built into a peer, and that clients can call.
const SYSTEM_CHAINCODES: [&str; 4] = [LIFECYCLE_CHAINCODE, "cscc", "lscc", "qscc"];

/// A call of a chaincode. It cannot be printed, because transient data is secret.
#[derive(Clone, Default)]
pub struct Invocation {
    /// The name of the channel; empty for calls that concern the whole peer.
    pub channel: String,
    pub chaincode: String,
    /// The function, and then its arguments.
    pub arguments: Vec<Vec<u8>>,
    /// The transient data by key, which endorsers get, but the ledger does not.
    pub transient: BTreeMap<String, Vec<u8>>,
    /// Whether this is the `Init` call, which some definitions require before all other calls.
    pub is_init: bool,
}

impl Invocation {
    /// A call without transient data.
    pub fn new(channel: &str, chaincode: &str, arguments: &[&[u8]]) -> Self {
        Self {
            channel: channel.to_owned(),
            chaincode: chaincode.to_owned(),
            arguments: arguments.iter().map(|argument| argument.to_vec()).collect(),
            ..Self::default()
        }
    }

    /// Signs the call, with a new transaction ID.
    pub fn sign(&self, signer: &dyn Signer) -> Result<Proposal> {
        let signature_header = signature_header(signer);
        let nonce_and_creator =
            [signature_header.nonce.as_slice(), &signature_header.creator].concat();
        let transaction_id = hex::encode(Sha256::digest(nonce_and_creator));

        let chaincode_id = ChaincodeId {
            name: self.chaincode.clone(),
            ..ChaincodeId::default()
        };
        let header_extension = ChaincodeHeaderExtension {
            chaincode_id: Some(chaincode_id.clone()),
            ..Default::default()
        };
        let channel_header = ChannelHeader {
            tx_id: transaction_id.clone(),
            extension: header_extension.encode_to_vec(),
            ..channel_header(HEADER_TYPE_ENDORSER_TRANSACTION, &self.channel)
        };
        let header = Header {
            channel_header: channel_header.encode_to_vec(),
            signature_header: signature_header.encode_to_vec(),
        };

        let mut payload = ChaincodeProposalPayload {
            input: self.invocation_spec(chaincode_id).encode_to_vec(),
            ..Default::default()
        };
        // The transaction repeats the payload, but must not contain the transient data.
        let public_payload = payload.encode_to_vec();
        payload.transient_map.extend(self.transient.clone());

        let proposal = rpc::peer::Proposal {
            header: header.encode_to_vec(),
            payload: payload.encode_to_vec(),
        };
        Ok(Proposal {
            id: transaction_id,
            channel: self.channel.clone(),
            is_system_chaincode: SYSTEM_CHAINCODES.contains(&self.chaincode.as_str()),
            envelope: signed_envelope(signer, &proposal)?,
            header,
            public_payload,
        })
    }

    fn invocation_spec(&self, chaincode_id: ChaincodeId) -> ChaincodeInvocationSpec {
        let input = ChaincodeInput {
            args: self.arguments.clone(),
            is_init: self.is_init,
            ..Default::default()
        };
        ChaincodeInvocationSpec {
            chaincode_spec: Some(ChaincodeSpec {
                chaincode_id: Some(chaincode_id),
                input: Some(input),
                ..Default::default()
            }),
        }
    }
}

/// A signed chaincode call for peers to endorse. Sending it changes no ledger.
pub struct Proposal {
    /// The transaction ID.
    pub id: String,
    pub channel: String,
    /// Whether a system chaincode is called, whose error texts are Fabric's own.
    pub(crate) is_system_chaincode: bool,
    /// The encoded proposal with its signature, as it is sent to peers.
    pub(crate) envelope: Envelope,
    header: Header,
    /// The encoded `ChaincodeProposalPayload` without the transient data, for the transaction.
    public_payload: Vec<u8>,
}

/// One peer's answer to a proposal.
#[derive(Clone, Debug)]
pub struct EndorserResponse {
    /// What the chaincode returned.
    pub result: Vec<u8>,
    /// The encoded `ProposalResponsePayload`, which the peer has signed.
    pub(crate) signed_payload: Vec<u8>,
    pub(crate) endorsement: Option<Endorsement>,
}

impl EndorserResponse {
    /// What the chaincode has read and would write.
    pub fn effects(&self) -> Result<Effects> {
        Ok(Effects::decode(&self.action()?.results)?)
    }

    /// The payload of the chaincode's event; empty if there is none.
    pub fn event(&self) -> Result<Vec<u8>> {
        Ok(peer::ChaincodeEvent::decode(&*self.action()?.events)?.payload)
    }

    /// Whether both answers can be part of one transaction.
    pub fn agrees_with(&self, other: &Self) -> bool {
        self.signed_payload == other.signed_payload
    }

    fn action(&self) -> Result<peer::ChaincodeAction> {
        Ok(decode_chaincode_action(&self.signed_payload)?)
    }
}

/// An endorsed and signed transaction. Peers apply it at most once, however often it is sent.
#[derive(Clone, Debug)]
pub struct EndorsedTransaction {
    /// The transaction ID.
    pub id: String,
    pub channel: String,
    /// What the chaincode returned.
    pub result: Vec<u8>,
    /// The signed transaction, as it is sent to orderers.
    pub envelope: Envelope,
}

impl EndorsedTransaction {
    /// An MSP ID for each peer that has endorsed the transaction. A peer that has signed twice
    /// counts once.
    pub fn endorser_msp_ids(&self) -> Result<Vec<String>> {
        let action = decode_action_payload(&Payload::decode(&*self.envelope.payload)?)?;
        let endorsements = required(action.action, "endorsement")?.endorsements;
        let peers: BTreeSet<_> = endorsements
            .iter()
            .map(|endorsement| &*endorsement.endorser)
            .collect();
        peers
            .into_iter()
            .map(|peer| Ok(SerializedIdentity::decode(peer)?.mspid))
            .collect()
    }
}

impl Proposal {
    /// Combines the peers' answers into a signed transaction. Fails if there are none, or if the
    /// peers computed different results.
    pub fn assemble_transaction(
        &self,
        signer: &dyn Signer,
        responses: &[EndorserResponse],
    ) -> Result<EndorsedTransaction> {
        let Some(first_response) = responses.first() else {
            return Err(Error::NoEndorsers("no peer has endorsed it".to_owned()));
        };
        if responses
            .iter()
            .any(|response| !response.agrees_with(first_response))
        {
            return Err(Error::Disagreement(
                "the endorsing peers computed different results".to_owned(),
            ));
        }

        let action_payload = ChaincodeActionPayload {
            chaincode_proposal_payload: self.public_payload.clone(),
            action: Some(ChaincodeEndorsedAction {
                proposal_response_payload: first_response.signed_payload.clone(),
                endorsements: responses
                    .iter()
                    .filter_map(|response| response.endorsement.clone())
                    .collect(),
            }),
        };
        let actions = vec![TransactionAction {
            header: self.header.signature_header.clone(),
            payload: action_payload.encode_to_vec(),
        }];
        let payload = Payload {
            header: Some(self.header.clone()),
            data: peer::Transaction { actions }.encode_to_vec(),
        };
        Ok(EndorsedTransaction {
            id: self.id.clone(),
            channel: self.channel.clone(),
            result: first_response.result.clone(),
            envelope: signed_envelope(signer, &payload)?,
        })
    }

    /// Signs the endorsements that a gateway has collected. The header and the input are this
    /// proposal's own, so that a gateway cannot get a signature for anything else.
    pub(crate) fn sign_prepared(
        &self,
        signer: &dyn Signer,
        unsigned_envelope: &Envelope,
    ) -> Result<EndorsedTransaction> {
        let payload = Payload::decode(&*unsigned_envelope.payload)?;
        let action_payload = decode_action_payload(&payload)?;
        let endorsed_action = required(action_payload.action, "endorsement")?;
        let chaincode_action = decode_chaincode_action(&endorsed_action.proposal_response_payload)?;
        let result = chaincode_action.response.unwrap_or_default().payload;

        // Rebuild the transaction from this proposal, rather than sign whatever the gateway sent.
        let responses: Vec<_> = endorsed_action
            .endorsements
            .into_iter()
            .map(|endorsement| EndorserResponse {
                result: result.clone(),
                signed_payload: endorsed_action.proposal_response_payload.clone(),
                endorsement: Some(endorsement),
            })
            .collect();
        self.assemble_transaction(signer, &responses)
    }
}
