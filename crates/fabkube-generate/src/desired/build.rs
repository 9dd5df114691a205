//! Converts the model's `Network` into [`Desired`].

use super::project::volumes;
use super::{
    CouchDbLocation, Desired, DesiredChaincode, DesiredChannel, DesiredNode, DesiredOrg,
    DesiredPort, DesiredVolume, DesiredWorkload, Key, RetiredCaFacts, Security,
};
use crate::crypto::{self, Usage, Wallet};
use fabkube_model::network::{
    Consensus, CreatedBy, Defined, Lifecycle, Listener, Network, Node, OrgId, PackageContent,
    ServicePort, StateDatabase, Tls, defined, names,
};
use std::collections::BTreeSet;

impl Desired {
    /// Describes a network with the keys that the project has saved. `wallets` are in the order of
    /// the network's orgs, and `first_blocks` are the genesis block fingerprints in the lock file.
    pub fn new(network: &Network, wallets: &[Wallet], first_blocks: BTreeSet<String>) -> Self {
        Self::with_tls_keys(network, wallets, first_blocks, |node| {
            saved_tls_key(node, &wallets[node.id.org().index()])
        })
    }

    /// Describes a network whose keys may not be saved yet, as in a build. `tls_key` returns the
    /// [`DesiredNode::tls_key`] of a node; the other arguments are as for [`Self::new`].
    pub(crate) fn with_tls_keys(
        network: &Network,
        wallets: &[Wallet],
        first_blocks: BTreeSet<String>,
        tls_key: impl Fn(&Node) -> Option<String>,
    ) -> Self {
        let names: Vec<_> = network
            .orgs
            .iter()
            .map(|org| unique_name(network, org))
            .collect();
        let orgs = network
            .orgs
            .iter()
            .zip(wallets)
            .map(|(own, wallet)| org(own, &names[own.id.index()], wallet));

        Self {
            name: network.name.clone(),
            version: network.fabric_version,
            cluster_domain: network.cluster_domain.clone(),
            orgs: orgs.collect(),
            workloads: workloads(network, &names, &volumes(network)),
            nodes: network
                .nodes()
                .map(|member| {
                    let org = &names[member.id.org().index()];
                    node(network, member, org, tls_key(member))
                })
                .collect(),
            channels: channels(network),
            genesis_fingerprints: first_blocks,
            other_namespaces: &other_namespaces(network) | &partner_namespaces(network),
            allowed_hazards: network.agents.allowed_changes.clone(),
        }
    }
}

/// The fingerprint of a node's TLS key; `None` if the wallet has no TLS certificate for the node.
fn saved_tls_key(node: &Node, wallet: &Wallet) -> Option<String> {
    let mut entries = wallet.certificates.iter();
    let tls = entries.find(|entry| entry.usage == Usage::Tls && entry.name == node.common_name)?;
    Some(tls.certificate.as_ref()?.key_fingerprint.clone())
}

fn org(org: &fabkube_model::network::Org, name: &str, wallet: &Wallet) -> DesiredOrg {
    DesiredOrg {
        name: name.to_owned(),
        msp_id: org.msp_id.clone(),
        admin: org
            .admin()
            .map(|admin| admin.common_name.clone())
            .unwrap_or_default(),
        secret: Key::new(&org.namespace, &org.secrets.msp),
        authorities: wallet.authorities.clone(),
        retired_cas: wallet.retired_cas.iter().map(retired_ca).collect(),
        users: if wallet.retired_cas.is_empty() {
            Vec::new()
        } else {
            users(org).collect()
        },
        current_revocations: wallet.revocations.names().collect(),
    }
}

/// All workloads that have pods. `org_names` are in the order of the network's orgs.
fn workloads(
    network: &Network,
    org_names: &[String],
    volumes: &[DesiredVolume],
) -> Vec<DesiredWorkload> {
    let stateful: BTreeSet<_> = volumes.iter().map(|volume| &volume.workload).collect();
    let mut all = Vec::new();
    for (org, name) in network.orgs.iter().zip(org_names) {
        for own in org.workloads() {
            let pods = usize::from(stateful.contains(&Key::from(own)));
            all.push(workload(own, name, pods));
        }
    }
    if let Some(kafka) = &network.kafka {
        for set in [&kafka.pods, &kafka.zookeeper.pods] {
            all.push(workload(&set.workload, "", set.replicas));
        }
    }
    for operator in network.operators() {
        all.push(workload(&operator.workload, "", 0));
    }

    let stopped: BTreeSet<_> = network
        .orgs
        .iter()
        .flat_map(|org| &org.chaincodes)
        .filter(|server| server.replicas == 0)
        .map(|server| Key::from(&server.workload))
        .collect();
    all.retain(|workload| !stopped.contains(&workload.key));
    if network.patches.iter().any(|patch| patch.may_set_images) {
        for workload in &mut all {
            workload.image.clear();
        }
    }
    all
}

fn workload(
    workload: &fabkube_model::network::Workload,
    org: &str,
    stateful_pods: usize,
) -> DesiredWorkload {
    let component = workload.labels.get(names::COMPONENT);
    DesiredWorkload {
        key: workload.into(),
        image: workload.image.reference.clone(),
        org: org.to_owned(),
        stateful_pods,
        component: component.cloned().unwrap_or_default(),
    }
}

fn channels(network: &Network) -> Vec<DesiredChannel> {
    let installed: Vec<_> = network.installed_chaincodes().collect();
    let channels = network.channels.iter().map(|channel| DesiredChannel {
        name: channel.name.clone(),
        consenters: channel
            .config
            .consenters()
            .iter()
            .filter_map(|consenter| Some(Key::from(&network.node(consenter.node()?).workload)))
            .collect(),
        chaincodes: (defined(&installed, Some(&channel.name)).into_iter())
            .filter(|defined| {
                defined.chaincode.lifecycle == Lifecycle::Instantiation
                    || channel.takes_definitions()
            })
            .map(|defined| chaincode(network, defined))
            .collect(),
        created_by: channel.created_by,
        is_bft: matches!(channel.config.consensus(), Some(Consensus::Bft { .. }))
            || channel
                .followed
                .as_ref()
                .is_some_and(|followed| followed.bft),
        has_other_consenters: channel.followed.is_some()
            || channel
                .config
                .consenters()
                .iter()
                .any(|consenter| consenter.node().is_none()),
        external_msp_ids: channel.external_msp_ids(),
        orgs_without_anchors: channel
            .config
            .application_orgs()
            .iter()
            .filter(|org| org.anchor_peers.is_empty())
            .map(|org| org.name.clone())
            .collect(),
        place: channel.place.clone(),
    });
    channels.collect()
}

fn retired_ca(former: &crypto::RetiredCa) -> (String, RetiredCaFacts) {
    let successor = former.successor.as_ref();
    let described = RetiredCaFacts {
        successor: successor.map(|successor| successor.key_fingerprint.clone()),
        is_in_use: former.is_in_use,
        revoked: former.revocations().names().collect(),
    };
    (former.key().clone(), described)
}

/// The common names of an org's users, and "the users of NAME" for each of its Fabric CAs.
fn users(org: &fabkube_model::network::Org) -> impl Iterator<Item = String> {
    let generated = org.users.iter().map(|user| user.common_name.clone());
    let authorities = org.fabric_ca.iter();
    generated.chain(authorities.map(|ca| format!("the users of {}", ca.name)))
}

/// The namespaces that get the Secrets of applications, or that run the Jobs of chaincodes.
fn other_namespaces(network: &Network) -> BTreeSet<String> {
    let users = network.orgs.iter().flat_map(|org| &org.users);
    let of_applications = users.filter_map(|user| user.secret_namespace());
    let builders = network.orgs.iter().filter_map(|org| org.k8s_builder());
    let of_jobs = builders.map(|builder| builder.namespace.as_str());
    of_applications.chain(of_jobs).map(str::to_owned).collect()
}

/// The namespaces with redirections to partners, except those in [`other_namespaces`].
pub(super) fn partner_namespaces(network: &Network) -> BTreeSet<String> {
    let own = other_namespaces(network);
    network
        .partner_namespaces
        .iter()
        .filter(|name| !own.contains(*name))
        .cloned()
        .collect()
}

/// Whether the nodes of an org join a channel, and so have its ledger.
pub fn joins(network: &Network, org: OrgId, channel: &fabkube_model::network::Channel) -> bool {
    // A peer org can be listed under `Orderer` too, but that gives its peers no ledger.
    if network.org(org).kind == fabkube_model::network::OrgKind::Peer {
        return channel.members.contains(&org);
    }
    let orders = |channel: &fabkube_model::network::Channel| channel.config.is_ordered_by(org);
    let mut system = network
        .channels
        .iter()
        .filter(|other| other.created_by == CreatedBy::SystemBlock);
    let inherits_orderers = channel.config.orderer_orgs().is_empty();
    orders(channel) || inherits_orderers && system.any(orders)
}

/// The name of an org, or `NAME.NAMESPACE` if another org has the same name.
fn unique_name(network: &Network, org: &fabkube_model::network::Org) -> String {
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
fn port(
    network: &Network,
    node: &Node,
    port: &fabkube_model::network::Port,
) -> Option<DesiredPort> {
    let security = match port.name {
        Listener::Operations if node.operations.tls.is_none() => Security::Plain,
        Listener::Operations if node.operations.client_secret().is_some() => Security::Tls,
        Listener::Grpc if network.tls == Tls::Off => Security::Plain,
        // The admin port requires a client certificate, even in a network without TLS.
        Listener::Operations | Listener::Grpc | Listener::Admin => Security::MutualTls,
        Listener::Chaincode | Listener::Cluster | Listener::Https => return None,
    };
    Some(DesiredPort {
        listener: port.name,
        of_pod: port.port,
        of_service: ServicePort::to(port.name, &node.service_ports).unwrap_or(port.port),
        security,
    })
}

fn node(network: &Network, node: &Node, org: &str, tls_key: Option<String>) -> DesiredNode {
    let channels = network
        .channels
        .iter()
        .filter(|channel| joins(network, node.id.org(), channel));
    DesiredNode {
        key: Key::from(&node.workload),
        role: node.role,
        org: org.to_owned(),
        msp_id: node.msp_id.clone(),
        common_name: node.common_name.clone(),
        tls_key,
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
            .filter_map(|own| port(network, node, own))
            .collect(),
    }
}

fn chaincode(
    network: &Network,
    Defined {
        chaincode,
        channel: of,
    }: Defined<'_>,
) -> DesiredChaincode {
    let orgs = of.orgs.iter().map(|org| network.org(*org));
    let servers = orgs
        .clone()
        .flat_map(|org| &org.chaincodes)
        .filter(|server| server.chaincode == chaincode.name && server.version == chaincode.version);
    DesiredChaincode {
        name: chaincode.name.clone(),
        definition: crate::channel::definition(chaincode, of),
        lifecycle: chaincode.lifecycle,
        language: chaincode
            .installs
            .iter()
            .find_map(|install| match install.content {
                PackageContent::Source { language, .. } => Some(language),
                PackageContent::Service { .. } | PackageContent::Job { .. } => None,
            }),
        init_arguments: chaincode.init_arguments.clone(),
        upgrade_arguments: chaincode.upgrade_arguments.clone(),
        orgs: orgs.map(|org| org.msp_id.clone()).collect(),
        servers: servers.map(|server| Key::from(&server.workload)).collect(),
        place: chaincode.place.clone(),
    }
}
