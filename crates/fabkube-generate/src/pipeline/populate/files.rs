//! The files that the Jobs need.

use super::ConfigMaps;
use crate::channel::{self, AnchorsOf, Hosts};
use crate::crypto::{MspFolder, PublicMaterial};
use crate::pipeline::Generated;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::network::populate::chaincodes;
use fabkube_model::network::populate::elsewhere;
use fabkube_model::network::populate::steps::{self, PublicFiles, Step};
use fabkube_model::network::{Channel, Network, OrgKind, OrgRoot};
use fabkube_model::yaml::Value;
use std::collections::BTreeMap;

/// The files of all private data collections, in Fabric's own format.
pub(super) fn collections(network: &Network) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for chaincode in &network.chaincodes {
        let all: Vec<&Value> = chaincode
            .collections
            .iter()
            .map(|collection| &collection.definition)
            .collect();
        if !all.is_empty() {
            let text = BASE64_STANDARD.encode(serde_json::json!(all).to_string());
            files.insert(chaincodes::collections_file(chaincode), text);
        }
    }
    files
}

/// The ConfigMaps that the steps use, in every namespace where a step needs them.
pub(super) fn public_files(
    network: &Network,
    steps: &[Step],
    known: &ConfigMaps,
) -> Vec<PublicFiles> {
    let mut all = Vec::new();
    for namespace in &network.namespaces {
        let own: Vec<_> = steps
            .iter()
            .filter(|step| step.namespace == namespace.name)
            .collect();
        for (name, data) in known {
            if own.iter().any(|step| step.files.contains(name)) {
                all.push(PublicFiles {
                    name: name.clone(),
                    namespace: namespace.name.clone(),
                    labels: network.flow.labels.clone(),
                    data: data.clone(),
                });
            }
        }
    }
    all
}

/// The genesis block of a channel, or the transactions that create it and set its anchor peers.
pub(super) fn of_channel(
    generated: &Generated,
    channel: &Channel,
    problems: &mut Problems,
) -> Result<BTreeMap<String, String>, Stop> {
    let text = |bytes: &[u8]| BASE64_STANDARD.encode(bytes);
    if let Some(block) = generated
        .artifacts
        .blocks
        .iter()
        .find(|block| block.channel == channel.name)
    {
        return Ok([(block.file.clone(), text(&block.bytes))].into());
    }
    let mut data = BTreeMap::from([(
        channel.transaction_file(),
        text(&channel::without_time(&channel::channel_creation(
            channel,
        )?)?),
    )]);
    for org in with_anchors(&generated.network, channel) {
        let of = AnchorsOf {
            network: &generated.network,
            org,
            hosts: Hosts::Deployed,
            was_created: true,
        };
        let transaction = channel::anchor_peers(channel, &of, problems)?;
        data.insert(
            format!("{org}.{}.anchors.tx", channel.name),
            text(&channel::without_time(&transaction.bytes)?),
        );
    }
    Ok(data)
}

/// The MSP IDs of the local orgs that have anchor peers in a channel.
fn with_anchors<'n>(network: &'n Network, channel: &'n Channel) -> impl Iterator<Item = &'n str> {
    let members = channel
        .config
        .application_orgs()
        .iter()
        .filter(|member| !member.anchor_peers.is_empty());
    members.filter_map(|member| Some(network.org(member.org()?).msp_id.as_str()))
}

/// The ConfigMaps with the TLS root certificates of all orgs.
pub(super) fn all_roots(generated: &Generated) -> Result<ConfigMaps, Stop> {
    let Generated {
        network, material, ..
    } = generated;
    Ok([
        (
            steps::orderers_roots(network),
            roots(network, OrgKind::Orderer, material.public())?,
        ),
        (
            steps::peers_roots(network),
            roots(network, OrgKind::Peer, material.public())?,
        ),
    ]
    .into())
}

/// The TLS root certificates of all orgs of one kind, including external ones.
fn roots(
    network: &Network,
    kind: OrgKind,
    public: &PublicMaterial,
) -> Result<BTreeMap<String, String>, Stop> {
    let mut roots = BTreeMap::new();
    for org in &network.orgs {
        // An org with peers can have orderers that run elsewhere.
        let orders = network
            .channels
            .iter()
            .any(|channel| channel.config.is_ordered_by(org.id));
        if org.kind == kind || (kind == OrgKind::Orderer && orders) {
            let text = BASE64_STANDARD.encode(public.org(org.id).tls_roots());
            roots.insert(OrgRoot::of(org).file, text);
        }
    }
    for (member, dir) in elsewhere::orgs(network, kind) {
        let files = MspFolder::elsewhere(dir, &mut Problems::new())?.tlscacerts;
        let bytes: Vec<u8> = files.into_iter().flat_map(|file| file.bytes).collect();
        roots.insert(elsewhere::root_file(member), BASE64_STANDARD.encode(bytes));
    }
    Ok(roots)
}
