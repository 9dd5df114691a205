//! Tests the encoding of channels. `reference` compares it with that of Fabric's own tools.

mod reference;

use crate::config::block;
use crate::testing::{application, fixture, group, orderer, public, raft_consenters};
use crate::*;
use fabkube_diagnostics::Problems;
use fabkube_fs::testing::plain_path;
use fabkube_network::{CertificateSource, MspSource, Network};
use fabkube_project::store::Store;
use fabkube_resolve::sample::{org_id, raft_two_orgs};
use fabric_proto::common::{Block, ChannelHeader, Envelope, Payload, SignatureHeader};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::Capabilities;
use fabric_proto::peer::Acls;
use prost::Message;
use sha2::{Digest, Sha256};
use std::path::Path;

/// Encodes maps in one order. Go writes them in random order, within values too.
pub(super) fn with_sorted_maps(mut group: ConfigGroup) -> ConfigGroup {
    if let Some(capabilities) = group.value::<Capabilities>("Capabilities") {
        group.replace_value("Capabilities", &capabilities);
    }
    if let Some(acls) = group.value::<Acls>("ACLs") {
        group.replace_value("ACLs", &acls);
    }
    group.groups = group
        .groups
        .into_iter()
        .map(|(key, group)| (key, with_sorted_maps(group)))
        .collect();
    group
}

#[test]
fn acl_without_a_policy_is_encoded_like_go() {
    let mut network = raft_two_orgs();
    let acls = [("b", "/Channel/Application/Readers"), ("a", "")];
    let acl = |(resource, policy): (&str, &str)| fabkube_network::Acl {
        resource: resource.into(),
        policy_ref: policy.into(),
    };
    application(&mut network).acls = acls.map(acl).to_vec();
    let group = group(&network, AddressForm::AsWritten);
    let value = &group.groups["Application"].values["ACLs"].value;
    let of_b = format!(
        "0a230a016212{:02x}0a{:02x}{}",
        30,
        28,
        hex::encode("/Channel/Application/Readers")
    );
    assert_eq!(hex::encode(value), format!("0a050a01611200{of_b}"));
}

#[test]
fn deployed_and_written_blocks_differ_only_in_addresses() {
    let network = raft_two_orgs();
    let mut written = group(&network, AddressForm::AsWritten);
    let mut deployed = group(&network, AddressForm::Deployed);
    assert_ne!(written, deployed);
    for group in [&mut written, &mut deployed] {
        group.values.remove("OrdererAddresses").unwrap();
        let mut remove = |path: &[&str], key| {
            let values = &mut group.group_at_mut(path).unwrap().values;
            values.remove(key).unwrap()
        };
        remove(&["Orderer"], "ConsensusType");
        remove(&["Orderer", "OrdererOrg"], "Endpoints");
        remove(&["Application", "Org1MSP"], "AnchorPeers");
        remove(&["Application", "Org2MSP"], "AnchorPeers");
    }
    assert_eq!(written, deployed);
}

#[test]
fn missing_capabilities_differ_from_empty_ones() {
    let mut network = raft_two_orgs();
    network.channels[0].config.capabilities = None;
    application(&mut network).capabilities = Some(Vec::new());
    let group = group(&network, AddressForm::Deployed);
    assert!(!group.values.contains_key("Capabilities"));
    assert!(
        group.groups["Application"].values["Capabilities"]
            .value
            .is_empty()
    );
}

#[test]
fn a_consortium_and_max_channels_are_encoded_where_they_are_set() {
    let mut network = raft_two_orgs();
    network.channels[0].config.consortium = Some("SampleConsortium".into());
    orderer(&mut network).max_channels = 7;
    let group = group(&network, AddressForm::Deployed);
    assert_eq!(
        group.values["Consortium"].value,
        b"\x0a\x10SampleConsortium"
    );
    assert_eq!(
        group.groups["Orderer"].values["ChannelRestrictions"].value,
        [8, 7]
    );
}

fn genesis() -> Vec<u8> {
    let network = raft_two_orgs();
    let public = public(&network);
    let encoding = EncodingInput::new(&network, &public, AddressForm::Deployed);
    genesis_block(&network.channels[0], encoding, &mut Problems::new()).unwrap()
}

#[test]
fn a_block_is_consistent() {
    let block = Block::decode(genesis().as_slice()).unwrap();
    let data = block.data.unwrap().data;
    assert_eq!(data.len(), 1);
    let header = block.header.unwrap();
    assert_eq!(header.data_hash, Sha256::digest(&data[0]).to_vec());
    assert!(header.number == 0 && header.previous_hash.is_empty());
    assert_eq!(
        block.metadata.unwrap().metadata,
        [b"\x0a\x02\x0a\x00".to_vec(), vec![], vec![], vec![], vec![]]
    );
    let envelope = Envelope::decode(data[0].as_slice()).unwrap();
    assert!(envelope.signature.is_empty());
    let header = Payload::decode(envelope.payload.as_slice())
        .unwrap()
        .header
        .unwrap();
    let channel = ChannelHeader::decode(header.channel_header.as_slice()).unwrap();
    let signature = SignatureHeader::decode(header.signature_header.as_slice()).unwrap();
    assert_eq!(
        (
            channel.r#type,
            channel.version,
            channel.epoch,
            channel.channel_id.as_str()
        ),
        (1, 1, 0, "mychannel")
    );
    assert_eq!(channel.tx_id, hex::encode(Sha256::digest(&signature.nonce)));
    assert_eq!((signature.nonce.len(), signature.creator.len()), (24, 0));
}

#[test]
fn encoding_is_deterministic_for_a_given_stamp() {
    let network = raft_two_orgs();
    let bytes = |nonce| {
        block::encode_genesis(
            "mychannel",
            group(&network, AddressForm::Deployed),
            network.fabric_version,
            &block::TimeAndNonce {
                seconds: 1,
                nonce: [nonce; 24],
            },
        )
    };
    assert_eq!(bytes(1), bytes(1));
    assert_ne!(bytes(1), bytes(2));
    assert_ne!(genesis(), genesis());
}

/// The test network with one org and one consenter read from files.
fn with_files(msp: &Path, certificate: &Path) -> Network {
    let mut network = raft_two_orgs();
    application(&mut network).orgs[0].msp = MspSource::Folder(msp.to_path_buf());
    let consenter = &mut raft_consenters(&mut network)[0];
    consenter.client_tls_cert = CertificateSource::File(certificate.into());
    consenter.server_tls_cert = CertificateSource::File(certificate.into());
    network
}

fn preflighted(network: &Network) -> Problems {
    let mut problems = Problems::new();
    let keys = Store::open(&plain_path(fixture().join("crypto-config"))).unwrap();
    preflight(network, &keys, AddressForm::AsWritten, &mut problems).unwrap();
    problems
}

#[test]
fn external_files_are_encoded_like_stored_ones() {
    let crypto = fixture().join("crypto-config");
    let certificate = crypto
        .join("ordererOrganizations/example.com/orderers/orderer0.example.com/tls/server.crt");
    let network = with_files(
        &crypto
            .join(raft_two_orgs().org(org_id(1)).dir())
            .join("msp"),
        &certificate,
    );
    assert!(preflighted(&network).is_empty());
    assert_eq!(
        group(&network, AddressForm::Deployed),
        group(&raft_two_orgs(), AddressForm::Deployed)
    );
}
