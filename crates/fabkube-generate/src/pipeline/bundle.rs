//! Turns the files into what the engine needs, for `apply` and for agents.

use super::Generated;
use super::effects::{self, Packed};
use crate::channel::{self, Encoding, Hosts, Signable, Wanted};
use crate::crypto::{FormerCa, Revocations, Wallet};
use crate::desired::{Bundle, Desired, Key, Payload, WorkloadSettings, digest};
use crate::render::Object;
use fabkube_model::diag::{Problem, Problems, Severity, Stop};
use fabkube_model::guard;
use fabkube_model::network::Beginning;
use fabkube_model::network::Network;
use std::collections::BTreeMap;

/// The desired network, and everything that actions send. `wallets` are in the order
/// of the network's orgs.
pub fn bundle(
    generated: &Generated,
    wallets: &[Wallet],
    problems: &mut Problems,
) -> Result<Bundle, Stop> {
    let mut bundle = without_packages(generated, wallets, problems)?;
    let packages = effects::pack(generated, problems)?;
    problems.stop_on_errors()?;
    add_packages(&generated.network, &packages, &mut bundle);
    Ok(bundle)
}

/// The part that needs no sources of chaincodes.
pub(super) fn without_packages(
    generated: &Generated,
    wallets: &[Wallet],
    problems: &mut Problems,
) -> Result<Bundle, Stop> {
    let network = &generated.network;
    let mut desired = Desired::new(network, wallets);
    add_keys(generated, &mut desired);
    desired.backup_key = generated
        .material
        .backup_secret()
        .map(|secret| secret.recipient.clone());
    let system_channel = &generated.previous.system_channel;
    if !system_channel.is_empty() && network.channel(system_channel).is_none() {
        desired.former_system_channel = Some(system_channel.clone());
    }

    let payload = Payload {
        configs: configs(generated, problems)?,
        beginnings: beginnings(generated, problems)?,
        packages: BTreeMap::new(),
    };
    Ok(Bundle { desired, payload })
}

/// Adds the keys that nodes should run with, and the revocations of each org.
fn add_keys(generated: &Generated, desired: &mut Desired) {
    let network = &generated.network;
    for (node, wanted) in network.nodes().zip(&mut desired.nodes) {
        let public = generated.material.public().node(node.id);
        wanted.tls_key = Some(public.tls.certificate.key_fingerprint.clone());
        wanted
            .signing_key
            .clone_from(&public.certificate.key_fingerprint);
        let org = generated.material.public().org(node.id.org());
        wanted.has_revoked_key = org.revoked_nodes.contains(&node.common_name);
        wanted.secrets = [
            (node.secrets.msp.clone(), digest(&public.certificate.pem)),
            (node.secrets.tls.clone(), digest(&public.tls.served())),
        ]
        .into();
    }
    for (org, wanted) in network.orgs.iter().zip(&mut desired.orgs) {
        let public = generated.material.public().org(org.id);
        // Those of a dropped CA are not undone.
        let former: Vec<_> = public.former.iter().map(FormerCa::revocations).collect();
        let all = former.iter().chain([&public.revocations]);
        wanted.revoked = all.flat_map(Revocations::names).collect();
        wanted.is_locked_out = public
            .admin(org)
            .is_some_and(|admin| public.revocations.has(&admin.certificate));
    }
}

pub(super) fn public_wallets(generated: &Generated) -> Vec<Wallet> {
    generated
        .material
        .public()
        .orgs
        .iter()
        .map(Wallet::public)
        .collect()
}

/// The bundle of agents. It depends only on public files, so it is the same without private keys.
pub(super) fn text(
    generated: &Generated,
    objects: &[Object],
    problems: &mut Problems,
) -> Result<String, Stop> {
    let network = &generated.network;
    let public = generated.material.public();
    let wallets = public_wallets(generated);
    let mut bundle = bundle(generated, &wallets, problems)?;
    add_checksums(objects, &mut bundle.desired);
    for (org, wanted) in network.orgs.iter().zip(&mut bundle.desired.orgs) {
        wanted.tls_roots = String::from_utf8_lossy(&wallets[org.id.index()].tls_roots).into();
        let admin = public
            .org(org.id)
            .admin(org)
            .map(|admin| &admin.certificate.pem);
        wanted.admin_certificate = admin.map(|pem| digest(pem)).unwrap_or_default();
    }

    let network = serde_json::to_vec(&bundle.desired).unwrap_or_default();
    let configs = bundle.payload.configs.values().map(Wanted::to_bytes);
    let beginnings = bundle.payload.beginnings.values().cloned();
    let mut parts = configs.chain(beginnings).chain([network]);
    if parts.any(|part| guard::holds_key(&part)) {
        return Err(Problem::private_key("the files of the operator").into());
    }
    Ok(bundle.into_text())
}

/// Adds what shows whether others have applied the manifests.
pub fn add_checksums(objects: &[Object], desired: &mut Desired) {
    let mut manifests = BTreeMap::new();
    for object in objects.iter().filter(|object| object.is_workload()) {
        let key = Key {
            namespace: object.namespace.clone().unwrap_or_default(),
            name: object.name.clone(),
        };
        manifests.insert(key, object);
    }
    for workload in &mut desired.workloads {
        // The manifests of operators contain the checksum of the bundle instead.
        if !workload.is_operator()
            && let Some(object) = manifests.get(&workload.key)
        {
            workload.settings = WorkloadSettings::of_manifest(&object.value()).digests();
        }
    }
}

/// The configuration of each channel in the files.
pub(super) fn configs(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Wanted>, Stop> {
    // Other messages guess what a running channel has. A plan knows it.
    let mut found = Problems::new();
    let configs = encode_configs(generated, &mut found);
    found.retain(|problem| problem.severity == Severity::Error);
    problems.append(found);
    configs
}

fn encode_configs(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Wanted>, Stop> {
    let mut network = generated.network.clone();
    network.channels = network.channels_with_anchor_peers();
    let foreign = channel::without_foreign(&mut network, None, problems)?;
    let encoding = Encoding {
        network: &network,
        public: generated.material.public(),
        hosts: Hosts::Deployed,
    };
    let mut all = channel::wanted(encoding, foreign, problems)?;
    let mut channels = network.channels.iter();
    if let Some(index) = channels.position(|channel| channel.begins_with == Beginning::SystemBlock)
    {
        let system = all[index].clone();
        for config in &mut all {
            config.inherit(&system);
        }
    }
    Ok(all
        .into_iter()
        .map(|config| (config.channel().to_owned(), config))
        .collect())
}

/// See [`Payload::beginnings`].
fn beginnings(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Vec<u8>>, Stop> {
    let mut all = BTreeMap::new();
    for channel in &generated.network.channels {
        let mut blocks = generated.artifacts.blocks.iter();
        let bytes = if let Some(block) = blocks.find(|block| block.channel == channel.name) {
            block.bytes.clone()
        } else {
            let creation = channel::channel_creation(channel)?;
            Signable::from_bytes(&creation, channel.place.clone(), problems)?.into_update()
        };
        all.insert(channel.name.clone(), bytes);
    }
    Ok(all)
}

/// Adds packages to the payload, and their IDs to the peers and the definitions.
pub(super) fn add_packages(network: &Network, packages: &[Packed<'_>], bundle: &mut Bundle) {
    let Bundle { desired, payload } = bundle;
    for Packed {
        chaincode,
        org,
        package,
    } in packages
    {
        let name = &desired.orgs[org.index()].name;
        for peer in desired.nodes.iter_mut().filter(|node| node.org == *name) {
            peer.packages.push(package.id.clone());
        }
        for defined in desired
            .channels
            .iter_mut()
            .flat_map(|channel| &mut channel.chaincodes)
        {
            if defined.name == chaincode.name && defined.definition.version == chaincode.version {
                defined
                    .packages
                    .insert(network.org(*org).msp_id.clone(), package.id.clone());
            }
        }
        payload
            .packages
            .insert(package.id.clone(), package.bytes.clone());
    }
}
