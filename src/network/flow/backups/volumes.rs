//! The volumes of pods, their owners, and their paths in a backup.

use super::{Choice, Direction, Identity};
use crate::network::flow::{Run, is_chosen};
use crate::network::{
    Consensus, FabricCa, Kafka, Network, Node, Org, OrgKind, Role, StateDatabase, Toleration,
    Workload, names,
};
use serde::Serialize;
use std::collections::BTreeMap;

/// User IDs of the processes that own the copied files (templates/_pod.yaml.j2, templates/peer, templates/kafka).
const FABRIC: u32 = 7051;
const COUCHDB: u32 = 5984;
const KAFKA: u32 = 1000;

/// A Job that copies a volume of a pod.
#[derive(Clone, Debug, Serialize)]
pub struct Copy {
    pub name: String,
    pub namespace: String,
    /// As for the pod itself, so that the Job can run where the volume is.
    pub pull_secrets: Vec<String>,
    pub node_selector: BTreeMap<String, String>,
    pub tolerations: Vec<Toleration>,
    pub claim: String,
    /// The owner of the files.
    pub user: u32,
    pub group: u32,
    /// The path of the volume's backup in the store.
    pub key: String,
    /// Identifies the network by the keys of its CAs.
    pub identity: String,
    pub need: Need,
    /// Folders that must not be taken over from another node.
    pub forgotten: String,
}

/// What it means if a backup lacks a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Need {
    /// The backup belongs to another network.
    Needed,
    /// The pod did not exist yet, so it starts empty.
    New,
}

impl Need {
    /// The scripts' word.
    pub fn as_str(self) -> &'static str {
        match self {
            Need::Needed => "needed",
            Need::New => "new",
        }
    }
}

/// The identical pods of a StatefulSet.
pub(super) struct Pods<'n> {
    pub workload: &'n Workload,
    pub replicas: usize,
    kind: Kind<'n>,
}

#[derive(Clone, Copy)]
enum Kind<'n> {
    Node(&'n Node),
    FabricCa,
    OfKafka,
}

impl<'n> Pods<'n> {
    pub fn of_node(node: &'n Node) -> Self {
        Self {
            workload: &node.workload,
            replicas: 1,
            kind: Kind::Node(node),
        }
    }

    pub fn of_ca(ca: &'n FabricCa) -> Self {
        Self {
            workload: &ca.workload,
            replicas: 1,
            kind: Kind::FabricCa,
        }
    }

    /// Brokers and their ZooKeeper.
    pub fn of_kafka(kafka: &'n Kafka) -> [Self; 2] {
        [&kafka.pods, &kafka.zookeeper.pods].map(|pods| Self {
            workload: &pods.workload,
            replicas: pods.replicas,
            kind: Kind::OfKafka,
        })
    }
}

/// The context of a run.
pub(super) struct Volumes<'a> {
    pub network: &'a Network,
    pub identity: Identity<'a>,
    pub choice: Choice<'a>,
    pub run: Run<'a>,
}

impl Volumes<'_> {
    /// The chosen orgs.
    pub fn orgs(&self) -> impl Iterator<Item = &Org> {
        let orgs = self.network.orgs.iter();
        orgs.filter(|org| is_chosen(org, self.choice.org))
    }

    /// The Jobs that copy the volumes of some pods.
    pub fn copies(&self, pods: &Pods<'_>) -> Vec<Copy> {
        (0..pods.replicas)
            .flat_map(|number| self.copies_of(pods, &format!("{}-{number}", pods.workload.name)))
            .collect()
    }

    fn copies_of(&self, pods: &Pods<'_>, pod: &str) -> Vec<Copy> {
        let orderers = || {
            let orgs = self
                .network
                .orgs
                .iter()
                .filter(|org| org.kind == OrgKind::Orderer);
            (self.identity)(&orgs.map(|org| org.id).collect::<Vec<_>>())
        };
        let (saved_as, identity, need, forgotten) = match pods.kind {
            Kind::Node(node) if node.role == Role::Orderer => {
                ("orderers", orderers(), Need::Needed, self.forgotten(node))
            }
            Kind::Node(node) => (
                pods.workload.name.as_str(),
                (self.identity)(&[node.id.org()]),
                self.need_of_peer(node),
                String::new(),
            ),
            Kind::FabricCa => (
                pods.workload.name.as_str(),
                self.identity_of_ca(&pods.workload.name),
                Need::New,
                String::new(),
            ),
            Kind::OfKafka => (pod, orderers(), Need::Needed, String::new()),
        };
        let (user, group) = if matches!(pods.kind, Kind::OfKafka) {
            (KAFKA, KAFKA)
        } else {
            (FABRIC, FABRIC)
        };
        let has_couchdb = matches!(
            pods.kind,
            Kind::Node(Node {
                state_database: Some(StateDatabase::CouchDb(_)),
                ..
            })
        );
        let couchdb = has_couchdb.then_some(("couchdb", COUCHDB));
        let copy = |(volume, user): (&str, u32)| Copy {
            name: self.job(pods, pod, volume),
            namespace: pods.workload.namespace.clone(),
            pull_secrets: pods.workload.pull_secrets.clone(),
            node_selector: pods.workload.node_selector.clone(),
            tolerations: pods.workload.tolerations.clone(),
            claim: format!("{volume}-{pod}"),
            user,
            group,
            key: format!("{}/{saved_as}/{volume}", self.choice.name),
            identity: identity.clone(),
            need,
            forgotten: forgotten.clone(),
        };
        [("data", user)]
            .into_iter()
            .chain(couchdb)
            .map(copy)
            .collect()
    }

    fn job(&self, pods: &Pods<'_>, pod: &str, volume: &str) -> String {
        let whose = if pods.replicas == 1 {
            pods.workload.name.as_str()
        } else {
            pod
        };
        let what = match self.choice.direction {
            Direction::Save => "save",
            Direction::Restore => "restore",
        };
        let what = if volume == "data" {
            what.to_owned()
        } else {
            format!("{volume}-{what}")
        };
        names::job(whose, &what, self.run.mark)
    }

    /// If orderers are restored, their volume shows whether the backup is complete, and any peer may be newer than the backup.
    /// Without orderers, the bootstrap peer of each org shows it.
    fn need_of_peer(&self, node: &Node) -> Need {
        let has_orderers = self.network.nodes().any(|node| node.role == Role::Orderer)
            && self.choice.org.is_none();
        let is_first = self
            .network
            .org(node.id.org())
            .bootstrap()
            .is_some_and(|first| first.id == node.id);
        if is_first && !has_orderers {
            Need::Needed
        } else {
            Need::New
        }
    }

    fn identity_of_ca(&self, name: &str) -> String {
        let is_its = |ca: &FabricCa| ca.name == name;
        let orgs = self
            .network
            .orgs
            .iter()
            .filter(|org| org.fabric_ca.as_ref().is_some_and(is_its));
        (self.identity)(&orgs.map(|org| org.id).collect::<Vec<_>>())
    }

    /// Consensus logs that only the saved orderer may use: those of BFT, and those of channels that this orderer only follows.
    fn forgotten(&self, node: &Node) -> String {
        let mut folders = Vec::new();
        for channel in &self.network.channels {
            let Some(consensus) = super::checks::consensus(self.network, channel) else {
                continue;
            };
            let is_own = match consensus {
                Consensus::Raft { .. } => !consensus.has_consenter(node.id),
                Consensus::Bft { .. } => true,
                Consensus::Solo | Consensus::Kafka { .. } => false,
            };
            if is_own {
                folders.extend(
                    ["wal", "snapshot"].map(|folder| format!("etcdraft/{folder}/{}", channel.name)),
                );
            }
        }
        folders.join(" ")
    }
}
