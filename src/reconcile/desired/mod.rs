//! What the files say should run. It contains no secrets.

mod build;

pub use build::joins;

use crate::channel::Comparison;
use crate::crypto::EntryRole;
use crate::diag::Place;
use crate::network::{
    self, Beginning, FabricVersion, JoinBy, Language, Lifecycle, Listener, Role, Storage,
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
#[derive(Clone, Debug, Default)]
pub struct Org {
    /// Its name in labels; with its namespace, if another org has that name too.
    pub name: String,
    pub msp_id: String,
    /// The common name of its administrator.
    pub admin: String,
    /// The Secret with its root certificates.
    pub secret: Key,
    /// Fingerprints of the keys of its CAs; empty if the project has none yet.
    pub authorities: BTreeSet<String>,
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug, Default)]
pub struct Workload {
    pub key: Key,
    /// Of its main container.
    pub image: String,
    /// If others apply the manifests: see [`super::observed::Workload::settings`].
    pub settings: BTreeSet<String>,
    /// See [`Org::name`]; empty for Kafka.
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
    /// See [`Org::name`].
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
    /// A name in its TLS certificate.
    pub host: String,
    /// Those that fabkube calls.
    pub ports: Vec<Port>,
}

impl Node {
    /// The only pod of its StatefulSet.
    pub fn pod(&self) -> Key {
        Key {
            namespace: self.key.namespace.clone(),
            name: format!("{}-0", self.key),
        }
    }
}

/// A port of a node.
#[derive(Clone, Copy, Debug)]
pub struct Port {
    pub listener: Listener,
    pub of_pod: u16,
    pub of_service: u16,
    pub security: Security,
}

/// How a client connects to a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Security {
    Plain,
    /// Without a client certificate: the node would refuse those of its own org.
    Tls,
    /// With the user's client certificate, if there is one.
    MutualTls,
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
    /// Of its sources, if peers build it.
    pub language: Option<Language>,
    /// The arguments of its first call.
    pub init_arguments: Vec<String>,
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

    /// Each chaincode, once for each of its channels.
    pub fn chaincodes(&self) -> impl Iterator<Item = &Chaincode> {
        self.channels.iter().flat_map(|it| &it.chaincodes)
    }

    /// The nodes that join a channel.
    pub fn members<'a>(&'a self, channel: &'a Channel) -> impl Iterator<Item = &'a Node> {
        self.nodes
            .iter()
            .filter(|node| node.channels.contains(&channel.name))
    }
}
