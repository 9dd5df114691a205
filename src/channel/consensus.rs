//! Encodes and reads the consensus type and the consenters of a channel. `network` decides which consensus types a Fabric version
//! supports.

use super::policy::bft_block_validation;
use super::{Encoding, external};
use crate::diag::{Place, Problems, Stop};
use crate::network::{self, BftConsenter, BftOptions, CertificateSource, Consensus, Consenter};
use fabric_client::proto::configtx::ConfigGroup;
use fabric_client::proto::orderer::{ConsensusType, RaftConsenter, RaftMetadata, RaftOptions};
use fabric_client::proto::smartbft::{self, Orderers};
use prost::Message;

/// `OrdererType` of Raft.
pub(super) const ETCDRAFT: &str = "etcdraft";

/// `OrdererType` of Kafka.
pub(super) const KAFKA: &str = "kafka";

/// `OrdererType` of BFT.
pub(super) const BFT: &str = "BFT";

/// The `ConsensusType` value. It contains whole certificate files, unchanged (fabric `common/channelconfig`,
/// `MarshalEtcdRaftMetadata`).
pub(super) fn consensus_type(
    consensus: &Consensus,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) -> Result<ConsensusType, Stop> {
    let (name, metadata) = match consensus {
        Consensus::Solo => ("solo", Vec::new()),
        Consensus::Kafka { brokers: _ } => (KAFKA, Vec::new()),
        Consensus::Raft {
            consenters,
            options,
        } => {
            let metadata = RaftMetadata {
                consenters: consenters
                    .iter()
                    .map(|c| raft_consenter(c, encoding, problems))
                    .collect::<Result<_, _>>()?,
                options: Some(raft_options(options)),
            };
            (ETCDRAFT, metadata.encode_to_vec())
        }
        Consensus::Bft { options, .. } => (BFT, bft_options(options).encode_to_vec()),
    };
    Ok(ConsensusType {
        r#type: name.into(),
        metadata,
        state: 0,
    })
}

/// The `Orderers` value: BFT's consenters, in the order of the file.
pub(super) fn orderers(
    consenters: &[BftConsenter],
    encoding: Encoding<'_>,
    problems: &mut Problems,
) -> Result<Orderers, Stop> {
    let mut consenter_mapping = Vec::new();
    for bft in consenters {
        consenter_mapping.push(smartbft::Consenter {
            id: bft.id,
            msp_id: bft.msp_id.clone(),
            identity: certificate(&bft.identity, encoding, &bft.consenter.place, problems)?,
            ..as_in_bft(raft_consenter(&bft.consenter, encoding, problems)?)
        });
    }
    Ok(Orderers { consenter_mapping })
}

/// BFT stores the same as Raft for each consenter, and an ID, an MSP ID and an identity.
fn as_in_bft(raft: RaftConsenter) -> smartbft::Consenter {
    smartbft::Consenter {
        host: raft.host,
        port: raft.port,
        client_tls_cert: raft.client_tls_cert,
        server_tls_cert: raft.server_tls_cert,
        ..smartbft::Consenter::default()
    }
}

fn raft_consenter(
    consenter: &Consenter,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) -> Result<RaftConsenter, Stop> {
    let address = encoding.hosts.of(&consenter.address);
    let mut read = |source| certificate(source, encoding, &consenter.place, problems);
    Ok(RaftConsenter {
        host: address.host.clone(),
        port: u32::from(address.port),
        client_tls_cert: read(&consenter.client_tls_cert)?,
        server_tls_cert: read(&consenter.server_tls_cert)?,
    })
}

fn certificate(
    source: &CertificateSource,
    encoding: Encoding<'_>,
    place: &Place,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    match source {
        CertificateSource::NodeTls(node) => {
            Ok(encoding.public.node(*node).tls.certificate.pem.clone())
        }
        CertificateSource::NodeSigning(node) => {
            Ok(encoding.public.node(*node).certificate.pem.clone())
        }
        CertificateSource::File(path) => {
            Ok(external::certificate(path, place, problems)?.unwrap_or_default())
        }
    }
}

fn raft_options(options: &network::RaftOptions) -> RaftOptions {
    RaftOptions {
        tick_interval: options.tick_interval.clone(),
        election_tick: options.election_tick,
        heartbeat_tick: options.heartbeat_tick,
        max_inflight_blocks: options.max_inflight_blocks,
        snapshot_interval_size: options.snapshot_interval_size,
    }
}

fn bft_options(options: &BftOptions) -> smartbft::Options {
    let options = options.clone();
    smartbft::Options {
        request_batch_max_count: options.request_batch_max_count,
        request_batch_max_bytes: options.request_batch_max_bytes,
        request_batch_max_interval: options.request_batch_max_interval,
        incoming_message_buffer_size: options.incoming_message_buffer_size,
        request_pool_size: options.request_pool_size,
        request_forward_timeout: options.request_forward_timeout,
        request_complain_timeout: options.request_complain_timeout,
        request_auto_remove_timeout: options.request_auto_remove_timeout,
        request_max_bytes: options.request_max_bytes,
        view_change_resend_interval: options.view_change_resend_interval,
        view_change_timeout: options.view_change_timeout,
        leader_heartbeat_timeout: options.leader_heartbeat_timeout,
        leader_heartbeat_count: options.leader_heartbeat_count,
        collect_timeout: options.collect_timeout,
        sync_on_start: options.sync_on_start,
        speed_up_view_change: options.speed_up_view_change,
        leader_rotation: options.leader_rotation as i32,
        decisions_per_leader: options.decisions_per_leader,
    }
}

/// The consensus type in a channel's configuration.
pub(super) fn of_channel(group: &ConfigGroup) -> Option<ConsensusType> {
    group.at(&["Orderer"])?.value("ConsensusType")
}

/// The consenters of a channel in BFT's form. Those of Raft have no ID, no MSP ID and no identity.
pub(super) fn consenters(group: &ConfigGroup) -> Vec<smartbft::Consenter> {
    if let Some(metadata) = of_channel(group).as_ref().and_then(raft_metadata) {
        return metadata.consenters.into_iter().map(as_in_bft).collect();
    }
    let orderers = group
        .at(&["Orderer"])
        .and_then(|orderer| orderer.value::<Orderers>("Orderers"));
    orderers.unwrap_or_default().consenter_mapping
}

/// Replaces a channel's consenters. They have the form of [`consenters`].
pub(super) fn replace_consenters(group: &mut ConfigGroup, consenters: Vec<smartbft::Consenter>) {
    let consensus = of_channel(group);
    let Some(orderer) = group.groups.get_mut("Orderer") else {
        return;
    };
    if let Some(consensus) = consensus
        && let Some(mut metadata) = raft_metadata(&consensus)
    {
        let consenter = |bft: smartbft::Consenter| RaftConsenter {
            host: bft.host,
            port: bft.port,
            client_tls_cert: bft.client_tls_cert,
            server_tls_cert: bft.server_tls_cert,
        };
        metadata.consenters = consenters.into_iter().map(consenter).collect();
        let consensus = ConsensusType {
            metadata: metadata.encode_to_vec(),
            ..consensus
        };
        orderer.replace_value("ConsensusType", &consensus);
    } else {
        let consenter_mapping = consenters;
        orderer.replace_value("Orderers", &Orderers { consenter_mapping });
        validate_by_consenters(orderer);
    }
}

fn raft_metadata(consensus: &ConsensusType) -> Option<RaftMetadata> {
    (consensus.r#type == ETCDRAFT)
        .then(|| RaftMetadata::decode(consensus.metadata.as_slice()).ok())?
}

/// Sets BFT's policy for blocks: the signatures of a quorum of consenters. Orderers accept only this policy, byte for byte
/// (fabric 3 `orderer/consensus/smartbft/configverifier.go`).
pub(super) fn validate_by_consenters(orderer: &mut ConfigGroup) {
    if let Some(orderers) = orderer.value::<Orderers>("Orderers")
        && let Some(validation) = orderer.policies.get_mut("BlockValidation")
    {
        validation.policy = Some(bft_block_validation(&orderers.consenter_mapping));
    }
}
