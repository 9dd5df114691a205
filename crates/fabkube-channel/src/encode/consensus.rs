//! Encodes the consensus type and the consenters of a channel. `network` decides which consensus
//! types a Fabric version supports.

use super::input::EncodingInput;
use crate::config::consensus::{OrdererType, to_bft_consenter};
use crate::file::none_if_folder;
use fabkube_crypto::{keep_public_pem_blocks, key_fingerprint};
use fabkube_diagnostics::{Code, Place, Problems, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::{BftConsenter, BftOptions, CertificateSource, Consensus, Consenter};
use fabric_proto::orderer::{ConsensusType, RaftConsenter, RaftMetadata, RaftOptions};
use fabric_proto::smartbft::{self, Orderers};
use prost::Message;
use std::path::Path;

/// The `ConsensusType.State` of a channel that is not in maintenance mode.
const STATE_NORMAL: i32 = 0;

/// Builds the `ConsensusType` value of a channel, and reports missing certificates. It contains
/// whole certificate files, unchanged (fabric `common/channelconfig`, `MarshalEtcdRaftMetadata`).
pub(super) fn consensus_type(
    consensus: &Consensus,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConsensusType, Stop> {
    let metadata = match consensus {
        Consensus::Solo | Consensus::Kafka { .. } => Vec::new(),
        Consensus::Raft {
            consenters,
            options,
        } => {
            let metadata = RaftMetadata {
                consenters: consenters
                    .iter()
                    .map(|consenter| raft_consenter(consenter, encoding, problems))
                    .collect::<Result<_, _>>()?,
                options: Some(encode_raft_options(options)),
            };
            metadata.encode_to_vec()
        }
        Consensus::Bft { options, .. } => encode_bft_options(options).encode_to_vec(),
    };
    Ok(ConsensusType {
        r#type: OrdererType::from(consensus).name().into(),
        metadata,
        state: STATE_NORMAL,
    })
}

/// The `Orderers` value: BFT's consenters, in the order of the file.
pub(super) fn bft_orderers(
    consenters: &[BftConsenter],
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<Orderers, Stop> {
    let mut consenter_mapping = Vec::new();
    for bft_consenter in consenters {
        let consenter = &bft_consenter.consenter;
        let identity = certificate_pem(
            &bft_consenter.identity,
            encoding,
            &consenter.place,
            problems,
        )?;
        let raft_fields = raft_consenter(consenter, encoding, problems)?;
        consenter_mapping.push(smartbft::Consenter {
            id: bft_consenter.id,
            msp_id: bft_consenter.msp_id.clone(),
            identity,
            ..to_bft_consenter(raft_fields)
        });
    }
    Ok(Orderers { consenter_mapping })
}

fn raft_consenter(
    consenter: &Consenter,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<RaftConsenter, Stop> {
    let address = consenter.address.host_port(encoding.address_form);
    let mut read_pem = |source| certificate_pem(source, encoding, &consenter.place, problems);
    Ok(RaftConsenter {
        host: address.host.clone(),
        port: u32::from(address.port),
        client_tls_cert: read_pem(&consenter.client_tls_cert)?,
        server_tls_cert: read_pem(&consenter.server_tls_cert)?,
    })
}

fn certificate_pem(
    source: &CertificateSource,
    encoding: EncodingInput<'_>,
    place: &Place,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    let material = encoding.public_material;
    match source {
        CertificateSource::NodeTls(node) => Ok(material.node(*node).tls.certificate.pem.clone()),
        CertificateSource::NodeSigning(node) => Ok(material.node(*node).signing_cert.pem.clone()),
        CertificateSource::File(path) => {
            let pem = read_certificate_file(path, place, problems)?;
            // If a problem was reported, continue with a placeholder to find the other errors.
            Ok(pem.unwrap_or_default())
        }
    }
}

fn encode_raft_options(options: &fabkube_network::RaftOptions) -> RaftOptions {
    RaftOptions {
        tick_interval: options.tick_interval.clone(),
        election_tick: options.election_tick,
        heartbeat_tick: options.heartbeat_tick,
        max_inflight_blocks: options.max_inflight_blocks,
        snapshot_interval_size: options.snapshot_interval_size,
    }
}

fn encode_bft_options(options: &BftOptions) -> smartbft::Options {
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

/// Reads a consenter's certificate from a file that can be anywhere, and keeps only what
/// [`keep_public_pem_blocks`] allows. If the file is missing or is not a PEM certificate, reports
/// that and returns `None`.
pub(super) fn read_certificate_file(
    path: &Path,
    place: &Place,
    problems: &mut Problems,
) -> Result<Option<Vec<u8>>, Stop> {
    // Links are resolved first, because a `Dir` reads only files within itself.
    let real_path = Dir::at_any_path(path)?.real_path().to_owned();
    let file_name = Path::new(real_path.file_name().unwrap_or_default());
    let parent_dir = Dir::at_any_path(fabkube_fs::parent(&real_path))?;
    let bytes = none_if_folder(parent_dir.read(file_name))?;
    let is_certificate = |bytes: &[u8]| key_fingerprint(bytes).is_some();

    let message = match bytes {
        Some(bytes) if is_certificate(&bytes) => return Ok(keep_public_pem_blocks(bytes)),
        Some(_) => format!("`{}` is not a PEM certificate", path.display()),
        None => format!(
            "the consenter certificate `{}` was not found",
            path.display()
        ),
    };
    let help = advice!(
        "if the consenter is yours, list it in crypto-config.yaml, and end the path with \
         `ordererOrganizations/<Domain>/orderers/<node>/tls/server.crt` (for `Identity`, see \
         `fabkube explain FK0409`)\n\
         if another company runs it, import the file that it exported: {}",
        command::fabkube("import FILE")
    );
    problems.report_at(Code::MissingCertificate, place, message, help);
    Ok(None)
}
