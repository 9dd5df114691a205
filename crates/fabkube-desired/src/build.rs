//! Converts the model's `Network` into [`Desired`].

use super::project::{application_and_job_namespaces, desired_volumes, partner_namespaces};
use super::{
    CouchDbLocation, Desired, DesiredChaincode, DesiredChannel, DesiredNode, DesiredOrg,
    DesiredPort, DesiredVolume, DesiredWorkload, NamespacedName, RetiredCaFacts, Security,
};
use fabkube_crypto::{Usage, Wallet};
use fabkube_network::{
    ChaincodeInChannel, Channel, Consensus, CreatedBy, Listener, Network, Node, Org, OrgId,
    PackageContent, Port, Role, ServicePort, StateDatabase, Tls, Workload, names,
};
use std::collections::BTreeSet;

impl Desired {
    /// Describes a network with the keys that the project has saved. `wallets` are in the order of
    /// the network's orgs, and `genesis_fingerprints` are those in the lock file.
    pub fn new(
        network: &Network,
        wallets: &[Wallet],
        genesis_fingerprints: BTreeSet<String>,
    ) -> Self {
        Self::with_tls_key_fingerprints(network, wallets, genesis_fingerprints, |node| {
            saved_tls_key(node, &wallets[node.id.org().index()])
        })
    }

    /// Describes a network whose keys may not be saved yet, as in a build. `tls_key_fingerprint_of`
    /// returns the [`DesiredNode::tls_key_fingerprint`] of a node; the other arguments are as for
    /// [`Self::new`].
    pub fn with_tls_key_fingerprints(
        network: &Network,
        wallets: &[Wallet],
        genesis_fingerprints: BTreeSet<String>,
        tls_key_fingerprint_of: impl Fn(&Node) -> Option<String>,
    ) -> Self {
        let org_names: Vec<_> = network
            .orgs
            .iter()
            .map(|org| unique_org_name(network, org))
            .collect();
        let orgs = network
            .orgs
            .iter()
            .zip(wallets)
            .map(|(org, wallet)| desired_org(org, &org_names[org.id.index()], wallet));
        let mut other_namespaces = application_and_job_namespaces(network);
        other_namespaces.extend(partner_namespaces(network));

        Self {
            name: network.name.clone(),
            version: network.fabric_version,
            cluster_domain: network.cluster_domain.clone(),
            orgs: orgs.collect(),
            workloads: desired_workloads(network, &org_names, &desired_volumes(network)),
            nodes: network
                .nodes()
                .map(|node| {
                    let org_name = &org_names[node.id.org().index()];
                    desired_node(network, node, org_name, tls_key_fingerprint_of(node))
                })
                .collect(),
            channels: desired_channels(network),
            genesis_fingerprints,
            other_namespaces,
            hosts: network.host_lines(),
            allowed_hazards: network.agents.allowed_changes.clone(),
        }
    }
}

/// The fingerprint of a node's TLS key; `None` if the wallet has no TLS certificate for the node.
fn saved_tls_key(node: &Node, wallet: &Wallet) -> Option<String> {
    let tls = wallet
        .certificates
        .iter()
        .find(|entry| entry.usage == Usage::Tls && entry.name == node.common_name)?;
    Some(tls.certificate.as_ref()?.key_fingerprint.clone())
}

fn desired_org(org: &Org, name: &str, wallet: &Wallet) -> DesiredOrg {
    // Users matter only if they may still hold certificates from a retired CA.
    let users_of_retired_cas = if wallet.retired_cas.is_empty() {
        Vec::new()
    } else {
        user_descriptions(org).collect()
    };
    DesiredOrg {
        name: name.to_owned(),
        msp_id: org.msp_id.clone(),
        admin: org
            .admin()
            .map(|admin| admin.common_name.clone())
            .unwrap_or_default(),
        msp_secret: NamespacedName::new(&org.namespace, &org.secrets.msp),
        ca_fingerprints: wallet.ca_fingerprints.clone(),
        retired_cas: wallet.retired_cas.iter().map(retired_ca_entry).collect(),
        users_of_retired_cas,
        current_revocations: wallet.revocations.revoked_cert_names().collect(),
    }
}

/// All workloads that have pods. `org_names` are in the order of the network's orgs.
fn desired_workloads(
    network: &Network,
    org_names: &[String],
    volumes: &[DesiredVolume],
) -> Vec<DesiredWorkload> {
    const NO_ORG: &str = "";

    let workloads_with_volumes: BTreeSet<_> =
        volumes.iter().map(|volume| &volume.workload).collect();
    let mut workloads = Vec::new();
    for (org, org_name) in network.orgs.iter().zip(org_names) {
        for workload in org.workloads() {
            let is_stateful = workloads_with_volumes.contains(&NamespacedName::from(workload));
            workloads.push(DesiredWorkload {
                stateful_replicas: usize::from(is_stateful),
                ..desired_workload(workload, org_name)
            });
        }
    }
    if let Some(kafka) = &network.kafka {
        for pods in [&kafka.pods, &kafka.zookeeper.pods] {
            workloads.push(DesiredWorkload {
                stateful_replicas: pods.replicas,
                ..desired_workload(&pods.workload, NO_ORG)
            });
        }
    }
    for operator in network.operator_agents() {
        workloads.push(desired_workload(&operator.workload, NO_ORG));
    }

    let scaled_down_servers = scaled_down_chaincode_servers(network);
    workloads.retain(|workload| !scaled_down_servers.contains(&workload.key));

    // A patch can replace any image, so clear them all, which marks them as unknown.
    if network.patches.iter().any(|patch| patch.may_set_images) {
        for workload in &mut workloads {
            workload.image.clear();
        }
    }
    workloads
}

fn scaled_down_chaincode_servers(network: &Network) -> BTreeSet<NamespacedName> {
    network
        .orgs
        .iter()
        .flat_map(|org| &org.chaincode_servers)
        .filter(|server| server.replicas == 0)
        .map(|server| NamespacedName::from(&server.workload))
        .collect()
}

fn desired_workload(workload: &Workload, org: &str) -> DesiredWorkload {
    DesiredWorkload {
        key: workload.into(),
        image: workload.image.reference.clone(),
        org: org.to_owned(),
        stateful_replicas: 0,
        component: workload
            .labels
            .get(names::COMPONENT_LABEL)
            .cloned()
            .unwrap_or_default(),
    }
}

fn desired_channels(network: &Network) -> Vec<DesiredChannel> {
    network
        .channels
        .iter()
        .map(|channel| {
            let chaincodes = network
                .chaincodes_in(channel)
                .into_iter()
                .filter(|definition| channel.supports_lifecycle(definition.chaincode.lifecycle))
                .map(|definition| desired_chaincode(network, definition))
                .collect();
            desired_channel(network, channel, chaincodes)
        })
        .collect()
}

fn desired_channel(
    network: &Network,
    channel: &Channel,
    chaincodes: Vec<DesiredChaincode>,
) -> DesiredChannel {
    let consenters = channel.config.consenters();
    let profile_has_external_consenter = consenters
        .iter()
        .any(|consenter| consenter.local_node_id().is_none());
    let is_followed = channel.followed.is_some();
    let has_bft_profile = matches!(channel.config.consensus(), Some(Consensus::Bft { .. }));
    let follows_bft_channel = channel
        .followed
        .as_ref()
        .is_some_and(|followed| followed.bft);

    DesiredChannel {
        name: channel.name.clone(),
        consenters: consenters
            .iter()
            .filter_map(|consenter| consenter.local_node_id())
            .map(|id| NamespacedName::from(&network.node(id).workload))
            .collect(),
        chaincodes,
        created_by: channel.created_by,
        is_bft: has_bft_profile || follows_bft_channel,
        // A followed channel belongs to other companies, and has no profile that lists consenters.
        has_external_consenters: is_followed || profile_has_external_consenter,
        external_msp_ids: channel.external_msp_ids(),
        read_only_members: channel.read_only_members(),
        orgs_without_anchors: channel
            .config
            .application_orgs()
            .iter()
            .filter(|org| org.anchor_peers.is_empty())
            .map(|org| org.name.clone())
            .collect(),
        place: channel.place.clone(),
    }
}

fn retired_ca_entry(ca: &fabkube_crypto::RetiredCa) -> (String, RetiredCaFacts) {
    let facts = RetiredCaFacts {
        successor: ca
            .successor_cert
            .as_ref()
            .map(|successor| successor.key_fingerprint.clone()),
        is_in_use: ca.is_in_use,
        revoked: ca.revocations().revoked_cert_names().collect(),
    };
    (ca.key_fingerprint().clone(), facts)
}

/// The common names of an org's users, and "the users of NAME" for each of its Fabric CAs.
fn user_descriptions(org: &Org) -> impl Iterator<Item = String> {
    org.users.iter().map(|user| user.common_name.clone()).chain(
        org.fabric_ca
            .iter()
            .map(|ca| format!("the users of {}", ca.name)),
    )
}

/// Whether the peers or the orderers of an org join a channel, and so have its ledger.
pub fn org_joins_channel(network: &Network, org: OrgId, channel: &Channel) -> bool {
    role_joins_channel(network, org, Role::Peer, channel)
        || role_joins_channel(network, org, Role::Orderer, channel)
}

/// Whether an org's nodes of one role join a channel, and so have its ledger.
pub fn role_joins_channel(network: &Network, org: OrgId, role: Role, channel: &Channel) -> bool {
    // An org can be listed under `Orderer` too, but that gives its peers no ledger.
    if role == Role::Peer {
        return channel.members.contains(&org);
    }
    if !network.org(org).is_ordering_org() {
        return false;
    }

    let orders_system_channel = network
        .channels
        .iter()
        .filter(|candidate| candidate.created_by == CreatedBy::SystemBlock)
        .any(|system_channel| system_channel.config.is_ordered_by(org));
    let inherits_orderers = channel.config.orderer_orgs().is_empty();
    channel.config.is_ordered_by(org) || (inherits_orderers && orders_system_channel)
}

/// The name of an org, or `NAME.NAMESPACE` if another org has the same name.
fn unique_org_name(network: &Network, org: &Org) -> String {
    let is_ambiguous = network
        .orgs
        .iter()
        .any(|other| other.name == org.name && other.id != org.id);
    if is_ambiguous {
        format!("{}.{}", org.name, org.namespace)
    } else {
        org.name.clone()
    }
}

/// Describes how to connect to a port of a node; `None` if fabkube never calls this port.
fn desired_port(network: &Network, node: &Node, port: &Port) -> Option<DesiredPort> {
    let Port {
        name: listener,
        port: pod_port,
    } = *port;
    let security = match listener {
        Listener::Operations if node.operations.tls.is_none() => Security::Plain,
        // This port refuses the certificates of the org's users.
        Listener::Operations => Security::Tls,
        Listener::Grpc if network.tls == Tls::Off => Security::Plain,
        // The admin port requires a client certificate, even in a network without TLS.
        Listener::Grpc | Listener::Admin => Security::MutualTls,
        Listener::Chaincode | Listener::Cluster | Listener::Https => return None,
    };
    Some(DesiredPort {
        listener,
        pod_port,
        service_port: ServicePort::number_for_listener(listener, &node.service_ports)
            .unwrap_or(pod_port),
        security,
    })
}

fn desired_node(
    network: &Network,
    node: &Node,
    org_name: &str,
    tls_key_fingerprint: Option<String>,
) -> DesiredNode {
    let channels = network
        .channels
        .iter()
        .filter(|channel| role_joins_channel(network, node.id.org(), node.role, channel));
    DesiredNode {
        key: NamespacedName::from(&node.workload),
        role: node.role,
        org: org_name.to_owned(),
        msp_id: node.msp_id.clone(),
        common_name: node.common_name.clone(),
        tls_key_fingerprint,
        channels: channels.map(|channel| channel.name.clone()).collect(),
        join_by: node.join_by,
        couchdb: match node.state_database {
            Some(StateDatabase::CouchDb(_)) => Some(CouchDbLocation::InPod),
            Some(StateDatabase::External(_)) => Some(CouchDbLocation::External),
            Some(StateDatabase::LevelDb) | None => None,
        },
        host: node.host.clone(),
        ports: node
            .ports
            .iter()
            .filter_map(|port| desired_port(network, node, port))
            .collect(),
    }
}

fn desired_chaincode(
    network: &Network,
    chaincode_in_channel: ChaincodeInChannel<'_>,
) -> DesiredChaincode {
    let ChaincodeInChannel {
        chaincode,
        channel_settings,
    } = chaincode_in_channel;
    let orgs = channel_settings.orgs.iter().map(|&id| network.org(id));
    let servers = orgs.clone().flat_map(|org| org.servers_of(chaincode));
    // Peers that are switched off call no `Init`, so an upgrade must not wait for its arguments.
    let upgrade_arguments = if channel_settings.is_switched_off {
        Some(Vec::new())
    } else {
        channel_settings.upgrade_arguments.clone()
    };

    DesiredChaincode {
        name: chaincode.name.clone(),
        definition: fabkube_channel::chaincode_definition(chaincode, channel_settings),
        lifecycle: chaincode.lifecycle,
        language: chaincode
            .installs
            .iter()
            .find_map(|install| match install.content {
                PackageContent::Source { language, .. } => Some(language),
                PackageContent::Service { .. } | PackageContent::Job { .. } => None,
            }),
        init_arguments: channel_settings.init_arguments.clone(),
        upgrade_arguments,
        item: channel_settings.item.clone(),
        orgs: orgs.map(|org| org.msp_id.clone()).collect(),
        servers: servers
            .map(|server| NamespacedName::from(&server.workload))
            .collect(),
        place: chaincode.place.clone(),
    }
}
