//! What was seen in the cluster and at the nodes. A failed question never means "absent".

mod activity;
mod chaincode;

pub use activity::{ClusterActivity, JobState, ObservedJob};
pub use chaincode::{Approved, Definition, ObservedChaincode, collections};

use super::record::{PublishedSignature, Record};
use crate::reconcile::RunScope;
use fabkube_generate::channel::{Comparison, Membership, RunningConfig};
use fabkube_generate::desired::{self, Key, ObjectKey, ProjectFacts};
use fabkube_model::diag::Problem;
use fabkube_model::network::{FabricVersion, names, quantity};
use fabric_proto::block::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// A fact, or why it is unknown.
pub type Fact<T> = Result<T, fabric_client::Error>;

/// The running network.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// All workloads that fabkube has rendered into the network's namespaces, for any network.
    pub workloads: BTreeMap<Key, ObservedWorkload>,
    /// Namespaces whose workloads could not be read, each with the reason.
    pub hidden: BTreeMap<String, String>,
    /// Fingerprints of the CAs' keys in each org's Secret, if it exists and can be read.
    pub authorities: BTreeMap<Key, BTreeSet<String>>,
    /// The revocations in the same Secrets.
    pub revoked: BTreeMap<Key, BTreeSet<String>>,
    /// The nodes whose main container runs.
    pub nodes: BTreeMap<Key, ObservedNode>,
    /// The channels that at least one node has.
    pub channels: BTreeMap<String, ObservedChannel>,
    /// The nodes that may restart, and whose Secrets are not known to match the files.
    pub other_secrets: BTreeSet<Key>,
    /// The nodes whose databases this run has emptied. The network itself does not show that.
    pub emptied_databases: BTreeSet<Key>,
    /// For the status, it has only [`Inventory::stopped`], the records, digests and claims.
    pub inventory: Inventory,
    /// Empty for a plan.
    pub activity: ClusterActivity,
}

/// What only a plan needs of Kubernetes.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    /// The desired objects, and all others with the network's labels.
    pub objects: BTreeMap<ObjectKey, ObjectState>,
    /// All volume claims in the network's namespaces.
    pub claims: BTreeMap<Key, Claim>,
    /// By channel.
    pub records: BTreeMap<String, Record>,
    /// What was last carried out in each channel and namespace, by its ConfigMap.
    pub digests: BTreeMap<Key, desired::Digests>,
    /// Those of networks with other names in the same namespaces.
    pub other_records: Vec<Record>,
    /// The namespaces in which the network has records or other notes.
    pub noted: BTreeSet<String>,
    /// What agents have signed. See [`PublishedSignature::is_genuine`].
    pub signatures: Vec<PublishedSignature>,
    /// If others apply the manifests: the checksums of the operators' bundles, and of this run's.
    pub bundles: BTreeMap<Key, String>,
    /// The StatefulSets that a backup has stopped, each with its revision after that. An entry has
    /// no meaning for any other revision, so none has to be removed.
    pub stopped: BTreeMap<Key, Revision>,
}

impl Inventory {
    /// The namespaces that records name, but the files do not, such as those of removed orgs.
    pub fn former_namespaces(&self, scope: RunScope<'_>) -> BTreeSet<&str> {
        if scope.limits.orgs.is_some() {
            return BTreeSet::new();
        }
        let named = scope.named_namespaces();
        self.records
            .values()
            .flat_map(|record| &record.namespaces)
            .map(String::as_str)
            .filter(|name| names::check_namespace(name).is_ok() && !named.contains(name))
            .collect()
    }

    /// The signatures for one version of a channel's configuration, and for the files with this
    /// checksum.
    pub fn signatures_for(
        &self,
        channel: &str,
        sequence: u64,
        checksum: &str,
    ) -> impl Iterator<Item = &PublishedSignature> {
        self.signatures.iter().filter(move |signature| {
            signature.channel == channel
                && signature.sequence == sequence
                && signature.checksum == checksum
        })
    }
}

/// An object, compared with its manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ObjectState {
    Missing,
    Same,
    /// It looks the same, but does not say which fields its last manifest had.
    Unadopted,
    Changed(Changed),
    /// A dry run failed.
    Rejected {
        reason: String,
        /// See [`Changed::applier`].
        applier: Option<&'static str>,
    },
    /// A workload that has to be applied, but a dry run of its pod failed with this message.
    PodRefused(String),
    /// It belongs to the network with this name.
    Foreign(String),
    /// Its manifest redirects to another company's node, but it serves another purpose.
    Occupied,
    /// Kubernetes is deleting it.
    Deleting,
    /// It has the network's labels, but no manifest.
    Extra {
        org: String,
        component: String,
    },
}

/// How an object differs from its manifest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changed {
    /// A line for each field, which begins with its path. Values of Secrets are left out.
    pub fields: Vec<String>,
    /// Whether it has an applier, or nothing shows that fabkube has created it for this network.
    pub is_unowned: bool,
    /// The tool that has applied it, such as `Helm`.
    pub applier: Option<&'static str>,
    /// The names of a StatefulSet's claim templates, if these templates differ. They are
    /// immutable.
    pub claims: Option<Vec<String>>,
}

/// A volume claim.
#[derive(Clone, Debug, Default)]
pub struct Claim {
    /// The requested quantity.
    pub size: String,
    pub class: Option<String>,
    /// The label `app`: the name of its workload.
    pub app: String,
    /// The name of its network, if fabkube has marked it or has deleted its workload.
    pub network: String,
    pub mark: Option<desired::Mark>,
    /// Why a dry run could not enlarge it to the desired size.
    pub refusal: Option<String>,
}

impl Observed {
    /// The only pod of a node.
    pub fn pod(&self, node: &desired::DesiredNode) -> Option<&ObservedPod> {
        self.workloads.get(&node.key)?.pods.first()
    }

    /// The version of Fabric that a node reports.
    pub fn version(&self, node: &desired::DesiredNode) -> Option<FabricVersion> {
        FabricVersion::observed(self.nodes.get(&node.key)?.version.as_ref()?)
    }

    /// A node's ledger of a channel, if it was seen.
    pub fn ledger(&self, node: &desired::DesiredNode, channel: &str) -> Option<&ObservedLedger> {
        let ledgers = self.nodes.get(&node.key)?.ledgers.as_ref().ok()?;
        ledgers.get(channel)?.as_ref().ok()
    }

    /// Whether a node has answered that it has no channel at all.
    pub fn has_no_ledgers(&self, node: &desired::DesiredNode) -> bool {
        self.nodes
            .get(&node.key)
            .is_some_and(|found| found.ledgers.as_ref().is_ok_and(BTreeMap::is_empty))
    }

    /// Whether an orderer says that it does not order a channel.
    pub fn is_passive(&self, node: &desired::DesiredNode, channel: &str) -> bool {
        self.ledger(node, channel)
            .is_some_and(|ledger| ledger.is_passive)
    }

    /// Whether an orderer says that it leads a channel.
    pub fn leads(&self, node: &desired::DesiredNode, channel: &str) -> bool {
        self.ledger(node, channel)
            .is_some_and(|ledger| ledger.is_leader == Some(true))
    }

    /// The members and consenters in a channel's running configuration, if it was read.
    pub fn membership(&self, channel: &str) -> Option<&Membership> {
        self.channels.get(channel)?.config.as_ref()?.as_ref().ok()
    }

    /// The network's peers and orderers that the files lack.
    pub fn removed_nodes(&self, desired: &desired::Desired) -> impl Iterator<Item = &Key> {
        let known: BTreeSet<_> = desired.nodes.iter().map(|node| &node.key).collect();
        self.workloads
            .iter()
            .filter(|(_, workload)| workload.is_node && workload.network == desired.name)
            .filter(move |(key, _)| !known.contains(key))
            .map(|(key, _)| key)
    }

    /// The volumes to which the files give another size or class than their claims have.
    pub fn changed_volumes<'a>(
        &'a self,
        project: &'a ProjectFacts,
    ) -> impl Iterator<Item = &'a desired::DesiredVolume> {
        project.volumes.iter().filter(|volume| {
            let wanted = &volume.storage;
            let claim = self
                .inventory
                .claims
                .get(&volume.workload.claim(volume.name));
            claim.is_some_and(|claim| {
                quantity(&claim.size) != quantity(&wanted.size)
                    || wanted.class.is_some() && claim.class != wanted.class
            })
        })
    }

    /// Whether a backup has stopped a StatefulSet, and nobody has changed it since.
    pub fn is_stopped_by_backup(&self, key: &Key) -> bool {
        self.workloads.get(key).is_some_and(|found| {
            found.replicas == 0 && self.inventory.stopped.get(key) == Some(&found.revision)
        })
    }

    /// Whether the Secret of an org has only CAs that the project has never had.
    pub fn is_foreign(&self, org: &desired::DesiredOrg) -> bool {
        let found = self.authorities.get(&org.secret);
        let mut own = org.authorities.iter().chain(org.retired_cas.keys());
        found.is_some_and(|found| !found.is_empty() && !own.any(|ca| found.contains(ca)))
    }

    /// See [`Node::has_other_key`].
    pub fn has_other_key(&self, node: &desired::DesiredNode) -> bool {
        let found = self.nodes.get(&node.key);
        found.is_some_and(|found| found.has_other_key)
    }
}

/// One state of a workload.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Revision {
    pub uid: String,
    pub generation: u64,
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug, Default)]
pub struct ObservedWorkload {
    /// The name of the network that it belongs to.
    pub network: String,
    /// Whether it is a peer or an orderer.
    pub is_node: bool,
    /// Of the main container in its pod template.
    pub image: String,
    /// Digests of the annotations and the variables in its pod template, and of the tag of its
    /// image. These show whether a manifest was applied, even if other tools have added to it.
    pub settings: BTreeSet<String>,
    /// The kinds and names of the Secrets and ConfigMaps that its pods must mount.
    pub mounts: BTreeSet<(&'static str, String)>,
    /// The package ID, if it is a chaincode server.
    pub package: Option<String>,
    pub replicas: u32,
    /// Its UID and its generation, which change with each change.
    pub revision: Revision,
    /// Whether Kubernetes has not processed its last change yet, or still replaces its pods.
    pub is_changing: bool,
    pub pods: Vec<ObservedPod>,
    /// If it has no pods, why Kubernetes cannot create them.
    pub failure: Option<String>,
}

impl ObservedWorkload {
    /// Whether a pod is ready, and is not being deleted.
    pub fn is_ready(&self) -> bool {
        self.pods.iter().any(|pod| pod.state == PodState::Ready)
    }
}

/// A pod.
#[derive(Clone, Debug, Default)]
pub struct ObservedPod {
    pub name: String,
    pub uid: String,
    pub state: PodState,
    /// Whether its main container runs.
    pub is_running: bool,
    /// Of all its containers.
    pub restarts: u32,
    /// Whether its StatefulSet has changed since the pod was created.
    pub is_outdated: bool,
    /// The event or the log lines that explain its state.
    pub details: Vec<String>,
}

impl ObservedPod {
    /// Whether its details contain one of these phrases.
    pub fn mentions(&self, phrases: &[&str]) -> bool {
        let details = self.details.concat();
        phrases.iter().any(|phrase| details.contains(phrase))
    }

    /// Whether it may have read other Secrets than those of its workload's manifest. A container
    /// reads them again when it restarts.
    pub fn may_have_other_secrets(&self) -> bool {
        self.is_outdated || self.restarts > 0
    }
}

/// The state of a pod, by the cause that comes first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum PodState {
    #[default]
    Ready,
    /// All containers run, but a probe fails.
    NotReady,
    Starting,
    Stopping,
    /// A container cannot be created, usually because a Secret is missing.
    Misconfigured,
    Unschedulable,
    /// Kubernetes has failed to find or create volumes for these claims.
    UnboundClaims {
        claims: Vec<String>,
    },
    /// The machine with this name has stopped reporting to the cluster.
    MachineDown {
        machine: String,
    },
    NoImage {
        image: String,
    },
    Crashing {
        container: String,
        exit_code: i32,
    },
    OutOfMemory {
        container: String,
    },
}

/// The answers of a peer or an orderer.
#[derive(Clone, Debug)]
pub struct ObservedNode {
    /// Of Fabric.
    pub version: Option<String>,
    /// The channels that it has joined.
    pub ledgers: Fact<BTreeMap<String, Fact<ObservedLedger>>>,
    /// The packages of a peer that an administrator could ask.
    pub packages: Option<Fact<Packages>>,
    /// Why no administrator could ask it. Its ledgers are then those in its metrics.
    pub anonymous: Option<String>,
    /// Why the admin port of an orderer did not answer. Its ledgers are then those that it
    /// delivers.
    pub admin_error: Option<fabric_client::Error>,
    /// Whether it has presented another TLS key than that in the files.
    pub has_other_key: bool,
    /// The channels whose ledgers a peer has failed to load, each with the line of its log.
    pub unloaded: BTreeMap<String, String>,
    /// Failed health checks, or the last warning in its log if it lags.
    pub details: Vec<String>,
}

impl ObservedNode {
    /// A node that has only been asked for its ledgers.
    pub fn new(ledgers: Fact<BTreeMap<String, Fact<ObservedLedger>>>) -> Self {
        Self {
            version: None,
            ledgers,
            packages: None,
            anonymous: None,
            admin_error: None,
            has_other_key: false,
            unloaded: BTreeMap::new(),
            details: Vec::new(),
        }
    }

    /// The errors of all questions to it that have failed.
    pub fn errors(&mut self) -> Vec<&mut fabric_client::Error> {
        let ledgers = match &mut self.ledgers {
            Ok(ledgers) => ledgers,
            Err(error) => return vec![error],
        };
        let mut errors = Vec::new();
        for ledger in ledgers.values_mut() {
            match ledger {
                Ok(ledger) => {
                    let answers = ledger.chaincodes.values_mut();
                    errors.extend(answers.filter_map(|answer| answer.as_mut().err()));
                }
                Err(error) => errors.push(error),
            }
        }
        errors
    }
}

/// The definitions that use each installed package, by its ID. In Fabric 1.4, the ID is
/// `name:version`, and the uses are unknown.
pub type Packages = BTreeMap<String, Vec<PackageUse>>;

/// A committed definition that a peer runs with a package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PackageUse {
    pub channel: String,
    pub chaincode: String,
    pub version: String,
}

/// One channel at one node.
#[derive(Clone, Debug, Default)]
pub struct ObservedLedger {
    /// The number of its blocks.
    pub height: u64,
    /// `None` without metrics, and for nodes that take no part in Raft or BFT.
    pub is_leader: Option<bool>,
    /// Whether an orderer knows a leader. Only Raft consenters ever deny it.
    pub has_leader: Option<bool>,
    /// How many Raft consenters the leader reaches.
    pub active_consenters: Option<usize>,
    /// The hash of the data in its block 0, if the files have a genesis block and the node has
    /// one.
    pub genesis: Option<Vec<u8>>,
    /// By number, for the blocks at which nodes are compared: the last one of each node, and those
    /// at which commit hashes begin to differ. A block that it has not delivered has no entry.
    pub blocks: BTreeMap<u64, BlockHashes>,
    /// Whether an orderer says that it does not order this channel.
    pub is_passive: bool,
    /// Why it refuses to deliver blocks. An orderer may still have its vote.
    pub refusal: Option<fabric_client::Error>,
    /// Whether the orderers of other companies refuse this peer. They do not deliver the block that
    /// removes its org, so its ledger does not show that.
    pub is_shut_out: bool,
    /// Whether a peer is known to have joined since its start, so that its gateway follows the
    /// orderers. Only asked if other companies can remove orderers.
    pub is_newer_than_process: bool,
    /// The desired chaincodes that this peer should run, by name.
    pub chaincodes: BTreeMap<String, Fact<Runnable>>,
}

/// Whether a peer can serve the clients of a chaincode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runnable {
    Yes,
    /// It lacks the package that its org has approved.
    NoPackage,
    /// It knows too few other peers for the endorsement policy.
    NoEndorsers,
}

/// A channel, as its most advanced nodes have it.
#[derive(Clone, Debug, Default)]
pub struct ObservedChannel {
    /// The highest ledger when the observation began. Nodes had some seconds to reach it.
    pub height: u64,
    /// `None` if no node could be asked.
    pub config: Option<Fact<Membership>>,
    /// For a plan: its configuration beside that in the files, or why no update can lead there.
    pub comparison: Option<Result<Compared, Vec<Problem>>>,
    /// The desired chaincodes by name, if a peer could be asked.
    pub chaincodes: BTreeMap<String, Fact<ObservedChaincode>>,
}

/// One version of a channel's configuration.
#[derive(Clone, Debug)]
pub struct Compared {
    /// It grows with each update.
    pub sequence: u64,
    pub current: RunningConfig,
    pub comparison: Comparison,
}
