//! network.json: everything that the scripts in `templates/job` know about the files.

use super::chaincodes::package_file;
use super::channels::JobChannel;
use crate::Generated;
use crate::assemble::bundle::{BundleContent, closed_services};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::{Desired, protection_patch};
use fabkube_network::agent::{Agent, admin_folder};
use fabkube_network::{
    JoinBy, Labels, Lifecycle, Listener, Network, Org, OrgRoot, Role, ServicePort, Tls, names,
};
use fabkube_render::Object;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The document of one namespace's Job.
#[derive(Serialize)]
pub(super) struct Document<'a> {
    /// The reason why the Job must fail at once; `None` if it can run.
    obstacle: Option<String>,
    /// Whether a chaincode could not be packed. The Job then fails once the channels are set up.
    lacks_package: bool,
    cluster_domain: &'a str,
    /// The namespaces that have nodes.
    namespaces: Vec<&'a str>,
    /// The namespaces whose Leases the Job takes: its own, and the network's first, whose Lease
    /// keeps all other Jobs out.
    #[serde(rename = "leases")]
    lease_namespaces: BTreeSet<&'a str>,
    record_labels: Labels,
    record_annotations: BTreeMap<&'static str, &'static str>,
    /// The [`Desired::hosts`], for their record.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    hosts: &'a [String],
    /// The checksum of the public files in the nodes' Secrets.
    #[serde(rename = "certificates")]
    certificates_checksum: String,
    /// Whether chaincodes have the lifecycle of Fabric 1.4.
    #[serde(rename = "instantiates")]
    uses_legacy_lifecycle: bool,
    /// Whether peers can still show the chaincodes that Fabric 1.4 has instantiated.
    #[serde(rename = "lists_instantiated")]
    can_list_instantiated_chaincodes: bool,
    /// The `host:port` of the bootstrap node of each peer org, which shows whether a channel is in use.
    first_peers: Vec<&'a str>,
    /// What to do with the finalizers of volume claims; `None` to leave them alone.
    #[serde(skip_serializing_if = "Option::is_none")]
    protection: Option<ProtectionEntry>,
    /// The MSP IDs of all of the project's orgs.
    msp_ids: Vec<&'a str>,
    /// The nodes of all namespaces, orderers first.
    nodes: Vec<NodeEntry<'a>>,
    /// The fingerprints of the genesis blocks of the network's present and former channels, for the
    /// marks of volumes. Kept blocks are left out, so that a replaced draft leaves no trace.
    #[serde(rename = "first_blocks")]
    genesis_fingerprints: BTreeSet<&'a str>,
    /// The fingerprint of the genesis block of each present channel that has one, by channel name.
    channel_blocks: BTreeMap<&'a str, &'a str>,
    /// The [`fabkube_desired::VolumeMark::ca_fingerprints`] of each node in this namespace, by the
    /// name of its volume claim.
    #[serde(rename = "claims")]
    ca_fingerprints_by_claim: BTreeMap<String, BTreeSet<String>>,
    /// The hashes of the TLS keys of this namespace's consenters, by node name, for curl's
    /// `--pinnedpubkey`.
    consenter_keys: BTreeMap<&'a str, String>,
    /// The names of the external Services that the Job deletes, if they exist.
    closed_services: Vec<String>,
    /// The orgs of this namespace, by name.
    orgs: BTreeMap<&'a str, OrgEntry<'a>>,
    /// The channels that a node of this namespace has.
    pub channels: Vec<JobChannel<'a>>,
}

/// The protection of volume claims in network.json.
#[derive(Serialize)]
struct ProtectionEntry {
    /// Whether the claims get the finalizer, or lose it.
    is_on: bool,
    finalizer: &'static str,
    patch: serde_json::Value,
    /// The names of the claims, by namespace.
    claims: BTreeMap<String, Vec<String>>,
}

/// A peer or an orderer in network.json.
#[derive(Serialize)]
struct NodeEntry<'a> {
    namespace: &'a str,
    name: &'a str,
    role: &'static str,
    org: &'a str,
    /// The `host:port` of the node's gRPC endpoint.
    address: &'a str,
    /// The `host:port` of an orderer's admin endpoint; `None` if the node has none.
    #[serde(rename = "admin", skip_serializing_if = "Option::is_none")]
    admin_address: Option<String>,
    /// Whether the peer joins channels from a snapshot of another peer, which only `apply` can
    /// copy.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    joins_by_snapshot: bool,
    /// The file with the TLS root certificates of the node's org.
    #[serde(rename = "root")]
    tls_root_file: String,
    /// The checksum of the node's StatefulSet; `None` if that is not in the Job's namespace.
    checksum: Option<&'a String>,
}

/// An org of the Job's namespace in network.json.
#[derive(Serialize)]
struct OrgEntry<'a> {
    msp_id: &'a str,
    /// The folder with the `msp` and `tls` of the org's administrator.
    folder: String,
    /// The file with the TLS root certificates.
    #[serde(rename = "root")]
    tls_root_file: String,
    /// The variables, as `NAME=value`, with which `peer` acts as the administrator at the org's
    /// first peer.
    environment: Vec<String>,
    /// The options that `peer` needs in addition for orderers.
    tls_options: Vec<String>,
    /// The `host:port` of each of the org's peers.
    peers: Vec<&'a str>,
    packages: Vec<PackageEntry<'a>>,
    /// The names of the channels that the files give the org's peers, or else its orderers.
    channels: BTreeSet<&'a str>,
    /// The names of the org's chaincode servers.
    servers: Vec<&'a str>,
    /// Whether the Job deletes the org's servers that nothing uses.
    deletes_servers: bool,
}

#[derive(Serialize)]
struct PackageEntry<'a> {
    id: &'a str,
    file: String,
}

impl<'a> Document<'a> {
    /// Creates the document of a Job, still without channels. `objects` contain the StatefulSets of
    /// the nodes, and `certificates_checksum` is that of the nodes' certificates.
    pub(super) fn new(
        generated: &'a Generated,
        content: &'a BundleContent,
        job: &'a Agent,
        objects: &'a [Object],
        certificates_checksum: String,
    ) -> Self {
        let network = &generated.network;
        let desired = &content.public_bundle.desired;
        let namespace = &*job.workload.namespace;
        let namespaces = network.org_namespaces();
        // Every Job takes the Lease in the first namespace, so only one runs at a time.
        let shared_lease_namespace = namespaces.first().copied().unwrap_or(namespace);

        Self {
            obstacle: ca_rotation_obstacle(generated),
            lacks_package: content.packing_problems.has_errors(),
            cluster_domain: &network.cluster_domain,
            lease_namespaces: [shared_lease_namespace, namespace].into(),
            namespaces,
            record_labels: names::network_wide_labels(&network.name, "fabkube", names::RECORD),
            record_annotations: names::KEEP_ANNOTATIONS.into(),
            hosts: &desired.hosts,
            certificates_checksum,
            uses_legacy_lifecycle: network
                .installed_chaincodes()
                .any(|chaincode| chaincode.lifecycle == Lifecycle::Instantiation),
            can_list_instantiated_chaincodes: network
                .fabric_version
                .features()
                .can_list_instantiated_chaincodes,
            first_peers: network
                .orgs
                .iter()
                .filter_map(Org::bootstrap_node)
                .filter(|node| node.role == Role::Peer)
                .map(|node| &*node.address)
                .collect(),
            protection: generated.protects_volumes.map(|is_on| ProtectionEntry {
                is_on,
                finalizer: names::VOLUME_FINALIZER,
                patch: protection_patch(&network.name, is_on),
                claims: network.claims_of_agent(namespace),
            }),
            msp_ids: network.orgs.iter().map(|org| &*org.msp_id).collect(),
            nodes: node_entries(network, namespace, objects),
            genesis_fingerprints: generated
                .stores
                .new_lock
                .channels
                .values()
                .map(|entry| &*entry.block_hash)
                .collect(),
            channel_blocks: generated
                .artifacts
                .blocks
                .iter()
                .map(|block| (&*block.channel, &*block.sha256))
                .collect(),
            ca_fingerprints_by_claim: ca_fingerprints_by_claim(desired, namespace),
            consenter_keys: consenter_keys(desired, namespace),
            closed_services: closed_services(job, objects),
            orgs: job
                .admin_orgs
                .iter()
                .map(|&id| network.org(id))
                .map(|org| (&*org.name, org_entry(generated, org, content)))
                .collect(),
            channels: Vec::new(),
        }
    }
}

fn ca_rotation_obstacle(generated: &Generated) -> Option<String> {
    let org = generated.stores.old_lock.ca_rotations.keys().next()?;
    Some(format!(
        "a CA of {org} is being replaced: run `fabkube apply`"
    ))
}

fn ca_fingerprints_by_claim(
    desired: &Desired,
    namespace: &str,
) -> BTreeMap<String, BTreeSet<String>> {
    desired
        .nodes
        .iter()
        .filter(|node| node.key.namespace == namespace)
        .filter_map(|node| {
            let claim = node.key.data_claim();
            let mark = desired.volume_mark(node)?;
            Some((claim.name, mark.ca_fingerprints))
        })
        .collect()
}

fn consenter_keys<'a>(desired: &'a Desired, namespace: &str) -> BTreeMap<&'a str, String> {
    desired
        .channels
        .iter()
        .flat_map(|channel| &channel.consenters)
        .filter(|consenter| consenter.namespace == namespace)
        .filter_map(|consenter| {
            let fingerprint = desired.node(consenter)?.tls_key_fingerprint.as_ref()?;
            let hash = hex::decode(fingerprint.trim_start_matches("sha256:")).ok()?;
            let curl_pin = format!("sha256//{}", BASE64_STANDARD.encode(hash));
            Some((&*consenter.name, curl_pin))
        })
        .collect()
}

fn node_entries<'a>(
    network: &'a Network,
    namespace: &str,
    objects: &'a [Object],
) -> Vec<NodeEntry<'a>> {
    let checksums_in_namespace: BTreeMap<_, _> = objects
        .iter()
        .filter(|Object { manifest, .. }| {
            manifest.kind == "StatefulSet" && manifest.namespace.as_deref() == Some(namespace)
        })
        .map(|object| (&object.manifest.name, &object.checksum))
        .collect();

    let supports_snapshots = network.fabric_version.features().has_snapshots;
    let mut nodes: Vec<_> = network.nodes().collect();
    // Orderers come first.
    nodes.sort_by_key(|node| node.role != Role::Orderer);
    nodes
        .into_iter()
        .map(|node| NodeEntry {
            namespace: &node.namespace,
            name: &node.name,
            role: node.role.as_str(),
            org: &network.org(node.id.org()).name,
            address: &node.address,
            admin_address: ServicePort::number_for_listener(Listener::Admin, &node.service_ports)
                .map(|port| format!("{}:{port}", node.host)),
            joins_by_snapshot: node.join_by == JoinBy::Snapshot && supports_snapshots,
            tls_root_file: OrgRoot::for_org(network.org(node.id.org())).file,
            checksum: if node.namespace == namespace {
                checksums_in_namespace.get(&node.name).copied()
            } else {
                None
            },
        })
        .collect()
}

fn org_entry<'a>(generated: &Generated, org: &'a Org, content: &'a BundleContent) -> OrgEntry<'a> {
    const PLACEHOLDER_ADDRESS: &str = "none:0";

    let folder = admin_folder(org);
    let has_tls = generated.network.tls == Tls::On;
    let admin = generated.material.public().org(org.id).admin(org);
    // Nodes without mutual TLS ignore a client certificate, so it is always safe to send one.
    let has_client_tls = has_tls && admin.is_some_and(|admin| admin.tls_cert.is_some());
    let default_address = org
        .peers()
        .chain(org.orderers())
        .next()
        .map_or(PLACEHOLDER_ADDRESS, |node| &node.address);
    let packages = content
        .packages
        .iter()
        .filter(|org_package| org_package.org == org.id);

    let desired = &content.public_bundle.desired;
    OrgEntry {
        msp_id: &org.msp_id,
        tls_root_file: OrgRoot::for_org(org).file,
        environment: vec![
            format!("CORE_PEER_ADDRESS={default_address}"),
            format!("CORE_PEER_LOCALMSPID={}", org.msp_id),
            format!("CORE_PEER_MSPCONFIGPATH={folder}/msp"),
            format!("CORE_PEER_TLS_ENABLED={has_tls}"),
            format!("CORE_PEER_TLS_CLIENTAUTHREQUIRED={has_client_tls}"),
            format!("CORE_PEER_TLS_ROOTCERT_FILE={folder}/tls/ca.crt"),
            format!("CORE_PEER_TLS_CLIENTCERT_FILE={folder}/tls/tls.crt"),
            format!("CORE_PEER_TLS_CLIENTKEY_FILE={folder}/tls/tls.key"),
        ],
        tls_options: vec![
            format!("--tls={has_tls}"),
            format!("--clientauth={has_client_tls}"),
            format!("--certfile={folder}/tls/tls.crt"),
            format!("--keyfile={folder}/tls/tls.key"),
        ],
        peers: org.peers().map(|node| node.address.as_str()).collect(),
        packages: packages
            .map(|org_package| PackageEntry {
                id: &org_package.package.id,
                file: package_file(org, org_package),
            })
            .collect(),
        channels: desired
            .nodes
            .iter()
            .filter(|node| node.msp_id == org.msp_id)
            .filter(|node| node.role == Role::Peer || !org.has_peers())
            .flat_map(|node| node.channels.iter().map(String::as_str))
            .collect(),
        servers: org
            .chaincode_servers
            .iter()
            .map(|server| &*server.name)
            .collect(),
        deletes_servers: generated.network.deletes_servers_of(org),
        folder,
    }
}
