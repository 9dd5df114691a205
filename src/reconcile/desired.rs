//! What the files say should run. It contains no secrets.

use crate::channel::Comparison;
use crate::crypto::{EntryRole, Usage, Wallet};
use crate::diag::Place;
use crate::network::flow::chaincodes::{Defined, defined};
use crate::network::{
    self, Beginning, FabricVersion, JoinBy, Lifecycle, Network, OrgId, Role, Storage,
};
use fabric_client::proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use time::OffsetDateTime;

/// The network in the files. Lists are in the user's order. [`Desired::new`] is enough for the
/// status; a plan also needs objects, signers, genesis blocks and packages.
#[derive(Clone, Debug)]
pub struct Desired {
    pub name: String,
    pub version: FabricVersion,
    pub orgs: Vec<Org>,
    /// All StatefulSets and Deployments, including those of nodes.
    pub workloads: Vec<Workload>,
    pub volumes: Vec<Volume>,
    pub nodes: Vec<Node>,
    pub channels: Vec<Channel>,
    pub certificates: Vec<Certificate>,
    /// `None` if others apply the manifests.
    pub objects: Option<Vec<ObjectKey>>,
    /// The name of the system channel, if the files no longer have it.
    pub former_system_channel: Option<String>,
    /// The MSP IDs of the administrators who sign.
    pub signers: BTreeSet<String>,
    /// The only org that may change, by its name in labels.
    pub only_org: Option<String>,
}

/// Identifies an object of any kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectKey {
    pub kind: String,
    /// Its namespace is empty if the object is cluster-wide.
    pub key: Key,
}

impl ObjectKey {
    /// Whether it has pods.
    pub fn is_workload(&self) -> bool {
        matches!(&*self.kind, "StatefulSet" | "Deployment")
    }
}

/// Identifies an object of a known kind. It prints as its name.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub namespace: String,
    pub name: String,
}

impl From<&network::Workload> for Key {
    fn from(workload: &network::Workload) -> Self {
        Self {
            namespace: workload.namespace.clone(),
            name: workload.name.clone(),
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// An organization.
#[derive(Clone, Debug)]
pub struct Org {
    /// The Secret with its root certificates.
    pub secret: Key,
    /// Fingerprints of the keys of its CAs; empty if the project has none yet.
    pub authorities: BTreeSet<String>,
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug)]
pub struct Workload {
    pub key: Key,
    /// Of its main container.
    pub image: String,
    /// If others apply the manifests: see [`super::observed::Workload::settings`].
    pub settings: BTreeSet<String>,
    /// The name of its org in labels; empty for Kafka.
    pub org: String,
}

/// A volume that a StatefulSet claims.
#[derive(Clone, Debug)]
pub struct Volume {
    pub workload: Key,
    /// The name of its claim template.
    pub name: &'static str,
    pub storage: Storage,
}

impl Key {
    /// The claim of this StatefulSet's only pod for one of its templates.
    pub fn claim(&self, template: &str) -> Key {
        Key {
            namespace: self.namespace.clone(),
            name: format!("{template}-{self}-0"),
        }
    }
}

/// A peer or an orderer.
#[derive(Clone, Debug)]
pub struct Node {
    pub key: Key,
    pub role: Role,
    /// The name of its org in labels.
    pub org: String,
    pub msp_id: String,
    pub common_name: String,
    /// The fingerprint of its TLS key, by which channels know a consenter.
    pub tls_key: Option<String>,
    /// The channels that it joins.
    pub channels: Vec<String>,
    pub join_by: JoinBy,
    /// The IDs of the packages that it installs.
    pub packages: Vec<String>,
}

/// A channel.
#[derive(Clone, Debug)]
pub struct Channel {
    pub name: String,
    /// Those of this project.
    pub consenters: Vec<Key>,
    pub chaincodes: Vec<Chaincode>,
    pub beginning: Beginning,
    /// `None` if a transaction creates the channel.
    pub genesis: Option<Genesis>,
    /// The MSP IDs of other companies in it.
    pub others: BTreeSet<String>,
    /// The names of the orgs that have no anchor peers in the files.
    pub without_anchors: Vec<String>,
    pub place: Place,
}

/// The genesis block of a channel.
#[derive(Clone, Debug)]
pub struct Genesis {
    /// Of its data.
    pub hash: Vec<u8>,
    /// Its configuration, beside that in the files; `None` if no update can lead there.
    pub comparison: Option<Comparison>,
}

/// A chaincode in one channel.
#[derive(Clone, Debug)]
pub struct Chaincode {
    pub name: String,
    /// Its sequence is 0 if fabkube counts.
    pub definition: Definition,
    pub lifecycle: Lifecycle,
    /// The MSP IDs of the orgs whose peers run it.
    pub orgs: Vec<String>,
    pub servers: BTreeSet<Key>,
    /// The ID of each org's package, by MSP ID.
    pub packages: BTreeMap<String, String>,
    pub place: Place,
}

/// A certificate in the project.
#[derive(Clone, Debug)]
pub struct Certificate {
    /// The common name of its holder.
    pub holder: String,
    pub role: EntryRole,
    pub expires: OffsetDateTime,
}

impl Desired {
    /// `wallets` are in the order of the network's orgs.
    pub fn new(network: &Network, wallets: &[Wallet]) -> Self {
        let orgs = network.orgs.iter().zip(wallets).map(|(org, wallet)| Org {
            secret: Key {
                namespace: org.namespace.clone(),
                name: org.secrets.msp.clone(),
            },
            authorities: wallet.authorities.clone(),
        });

        let servers = network.orgs.iter().flat_map(|org| &org.chaincodes);
        let stopped = servers.filter(|server| server.replicas == 0);
        let stopped = BTreeSet::from_iter(stopped.map(|server| Key::from(&server.workload)));
        let kafka = network.kafka.iter();
        let workloads = (network.orgs.iter().flat_map(network::Org::workloads))
            .chain(kafka.flat_map(|it| [&it.pods.workload, &it.zookeeper.pods.workload]))
            .map(|it| Workload {
                key: it.into(),
                image: it.image.reference.clone(),
                settings: BTreeSet::new(),
                org: it.labels.get("org").cloned().unwrap_or_default(),
            })
            .filter(|it| !stopped.contains(&it.key));

        let installed = Vec::from_iter(
            network
                .chaincodes
                .iter()
                .filter(|it| it.is_installed(&network.channels)),
        );
        let channels = network.channels.iter().map(|channel| Channel {
            name: channel.name.clone(),
            consenters: (channel.config.consenters().iter())
                .filter_map(|it| Some(Key::from(&network.node(it.node()?).workload)))
                .collect(),
            chaincodes: (defined(&installed, Some(&channel.name)).into_iter())
                .filter(|it| {
                    it.chaincode.lifecycle == Lifecycle::Instantiation
                        || channel.takes_definitions()
                })
                .map(|it| chaincode(network, it))
                .collect(),
            beginning: channel.begins_with,
            genesis: None,
            others: (channel.config.orgs())
                .filter(|(_, org)| org.org().is_none())
                .map(|(_, org)| org.msp_id.clone())
                .collect(),
            without_anchors: (channel.config.application_orgs().iter())
                .filter(|org| org.anchor_peers.is_empty())
                .map(|org| org.name.clone())
                .collect(),
            place: channel.place.clone(),
        });

        let entries = wallets.iter().flat_map(|wallet| &wallet.certificates);
        let certificates = entries.filter_map(|entry| {
            Some(Certificate {
                holder: entry.name.clone(),
                role: entry.role,
                expires: entry.certificate.as_ref()?.not_after,
            })
        });

        Self {
            name: network.name.clone(),
            version: network.fabric_version,
            volumes: volumes(network),
            orgs: orgs.collect(),
            workloads: workloads.collect(),
            nodes: network
                .nodes()
                .map(|it| node(network, it, &wallets[it.id.org().index()]))
                .collect(),
            channels: channels.collect(),
            certificates: certificates.collect(),
            objects: None,
            former_system_channel: None,
            signers: BTreeSet::new(),
            only_org: None,
        }
    }

    /// Whether the objects and nodes of an org may change.
    pub fn manages(&self, org: &str) -> bool {
        self.only_org.as_ref().is_none_or(|only| only == org)
    }

    /// The namespaces in which objects and nodes may change.
    pub fn managed_namespaces(&self) -> BTreeSet<&str> {
        let managed = self.workloads.iter().filter(|it| self.manages(&it.org));
        managed.map(|it| &*it.key.namespace).collect()
    }

    /// The namespaces of all workloads.
    pub fn namespaces(&self) -> BTreeSet<&str> {
        self.workloads.iter().map(|it| &*it.key.namespace).collect()
    }

    /// The nodes that join a channel.
    pub fn members<'a>(&'a self, channel: &'a Channel) -> impl Iterator<Item = &'a Node> {
        self.nodes
            .iter()
            .filter(|node| node.channels.contains(&channel.name))
    }
}

/// Whether the nodes of an org have a channel's ledger.
pub fn joins(network: &Network, org: OrgId, channel: &network::Channel) -> bool {
    let orders = |channel: &network::Channel| channel.config.is_ordered_by(org);
    let mut system = network
        .channels
        .iter()
        .filter(|it| it.begins_with == Beginning::SystemBlock);
    let inherits_orderers = channel.config.orderer_orgs().is_empty();
    channel.members.contains(&org) || orders(channel) || inherits_orderers && system.any(orders)
}

fn volumes(network: &Network) -> Vec<Volume> {
    let volume = |workload: &network::Workload, name, storage: &Storage| Volume {
        workload: workload.into(),
        name,
        storage: storage.clone(),
    };
    let of_nodes = network.nodes().flat_map(|node| {
        let claims = node.claims.iter();
        claims.map(|it| volume(&node.workload, it.name, &it.storage))
    });
    let authorities = network.orgs.iter().flat_map(|org| &org.fabric_ca);
    of_nodes
        .chain(authorities.map(|ca| volume(&ca.workload, "data", &ca.storage)))
        .collect()
}

fn node(network: &Network, node: &network::Node, wallet: &Wallet) -> Node {
    let channels = network
        .channels
        .iter()
        .filter(|it| joins(network, node.id.org(), it));
    let mut entries = wallet.certificates.iter();
    let tls = entries.find(|it| it.usage == Usage::Tls && it.name == node.common_name);
    Node {
        key: Key::from(&node.workload),
        role: node.role,
        org: network.org(node.id.org()).name.clone(),
        msp_id: node.msp_id.clone(),
        common_name: node.common_name.clone(),
        tls_key: tls.and_then(|it| Some(it.certificate.as_ref()?.key_fingerprint.clone())),
        channels: channels.map(|it| it.name.clone()).collect(),
        join_by: node.join_by,
        packages: Vec::new(),
    }
}

fn chaincode(network: &Network, Defined { chaincode, of }: Defined<'_>) -> Chaincode {
    let orgs = || of.orgs.iter().map(|org| network.org(*org));
    let servers = orgs()
        .flat_map(|org| &org.chaincodes)
        .filter(|it| it.chaincode == chaincode.name && it.version == chaincode.version);
    Chaincode {
        name: chaincode.name.clone(),
        definition: crate::channel::definition(chaincode, of),
        lifecycle: chaincode.lifecycle,
        orgs: orgs().map(|org| org.msp_id.clone()).collect(),
        servers: servers.map(|it| Key::from(&it.workload)).collect(),
        packages: BTreeMap::new(),
        place: chaincode.place.clone(),
    }
}
