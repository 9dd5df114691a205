//! What was seen in the cluster and at the nodes. A failed question never means "absent".

mod activity;
mod chaincode;
mod private_data;
mod secrets;
mod workload;

pub use activity::{ClusterActivity, JobState, ObservedCronJob, ObservedJob, ScheduledBackups};
pub use chaincode::{ObservedChaincode, ObservedDefinition, OrgApprovals, collections_by_name};
pub use private_data::{
    CollectionId, ObservedPrivateData, PrivateLedger, PrivateStore, StoreError, TransactionPlace,
    Writes,
};
pub use secrets::{Controller, SecretFault, StaleSecret};
pub use workload::{ObservedPod, ObservedWorkload, PodState, Revision};

use crate::RunScope;
use crate::hazard::Opening;
use crate::record::{PublishedSignature, Record};
use fabkube_channel::{Comparison, ForeignRight, Membership, RunningConfig};
use fabkube_desired::{
    Desired, DesiredNode, DesiredOrg, DesiredVolume, Digests, NamespacedName, ObjectKey,
    ProjectFacts, VolumeMark,
};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{FabricVersion, names, parse_quantity};
use fabric_client::symptom::FailedDial;
use fabric_proto::block::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// A fact, or why it is unknown.
pub type QueryResult<T> = Result<T, fabric_client::Error>;

/// The running network.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// When the network was observed; `None` if the observation is only assumed.
    pub time: Option<time::OffsetDateTime>,
    /// All workloads that fabkube has rendered into the network's namespaces, for any network.
    pub workloads: BTreeMap<NamespacedName, ObservedWorkload>,
    /// Why the workloads of a namespace could not be read, by namespace.
    pub forbidden_namespaces: BTreeMap<String, String>,
    /// Fingerprints of the CAs' keys in each org's Secret, by that Secret. A Secret that does not
    /// exist or cannot be read has no entry.
    pub ca_fingerprints_by_secret: BTreeMap<NamespacedName, BTreeSet<String>>,
    /// The revoked certificates that each org's Secret lists, by that Secret.
    pub revocations_by_secret: BTreeMap<NamespacedName, BTreeSet<String>>,
    /// The answers of each node whose main container runs, by node.
    pub nodes: BTreeMap<NamespacedName, ObservedNode>,
    /// The channels that at least one node has, by name.
    pub channels: BTreeMap<String, ObservedChannel>,
    /// The Secrets with which a node must not restart, by node and then by name. For a plan, it is
    /// filled only if another tool applies the manifests.
    pub outdated_secrets: BTreeMap<NamespacedName, BTreeMap<String, SecretFault>>,
    /// The Secrets in [`Self::outdated_secrets`] that another controller
    /// owns. It is empty for agents, which keep waiting for such a controller.
    pub stale_node_secrets: BTreeMap<NamespacedName, StaleSecret>,
    /// The kind and key of each object that pods need ([`ObservedWorkload::mounts`]), but that is
    /// known not to exist. For a plan, it is filled only if a pod is outdated.
    pub missing_mounts: BTreeSet<(&'static str, NamespacedName)>,
    /// The nodes whose databases this run has emptied. The network itself does not show that.
    pub emptied_databases: BTreeSet<NamespacedName>,
    /// The UID of the pod that this run has ended so that a peer loads its ledgers again, by peer.
    pub pods_ended_to_load_ledgers: BTreeMap<NamespacedName, String>,
    /// The network's objects, claims and records in Kubernetes. For the status, it has only
    /// [`Inventory::stopped_by_backup`], the records, digests and claims.
    pub inventory: Inventory,
    /// The private data of the peers that a plan depends on. Empty for the status and for agents.
    pub private_data: ObservedPrivateData,
    /// The Jobs, Leases and other facts that only the status needs. Empty for a plan.
    pub activity: ClusterActivity,
}

/// The network's objects, volume claims and records in Kubernetes, mainly for plans.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    /// The state of each object that the files have, and of all others with the network's labels.
    pub objects: BTreeMap<ObjectKey, ObjectState>,
    /// All volume claims in the network's namespaces.
    pub claims: BTreeMap<NamespacedName, Claim>,
    /// The record of each channel, by channel name.
    pub records: BTreeMap<String, Record>,
    /// The digests of the files that were last deployed to each channel, by the ConfigMap that
    /// stores them. Each namespace has its own.
    pub channel_digests: BTreeMap<NamespacedName, Digests>,
    /// The lines in the record of hosts, by namespace. A namespace without one has no entry.
    pub recorded_hosts: BTreeMap<String, Vec<String>>,
    /// The lines of the rendered list of hosts in the cluster, by namespace. They are read only if
    /// that namespace has no record, and never by agents, whose own files may be older.
    pub running_hosts: BTreeMap<String, Vec<String>>,
    /// The records of networks with other names in the same namespaces.
    pub foreign_records: Vec<Record>,
    /// The namespaces in which the network has records or other bookkeeping.
    pub namespaces_with_bookkeeping: BTreeSet<String>,
    /// The signatures of config updates that agents have published. Anyone can publish one, so see
    /// `PublishedSignature::is_genuine`.
    pub signatures: Vec<PublishedSignature>,
    /// The checksums of the operators' bundles and of this run's bundle in the cluster, by bundle.
    /// They are read only if another tool applies the manifests.
    pub bundle_checksums: BTreeMap<NamespacedName, String>,
    /// The PodDisruptionBudgets that Flux cannot update, because `apply` has set a field that the
    /// manifests no longer have. They are read only if another tool applies the manifests.
    pub clashing_budgets: BTreeSet<NamespacedName>,
    /// The paths of the fields that somebody has added, and that applying leaves, by object.
    pub foreign_fields: BTreeMap<ObjectKey, Vec<String>>,
    /// The StatefulSets that a backup has stopped, each with its revision after that. An entry has
    /// no meaning for any other revision, so none has to be removed.
    pub stopped_by_backup: BTreeMap<NamespacedName, Revision>,
}

impl Inventory {
    /// The namespaces that records name, but the files do not, such as those of removed orgs.
    pub fn former_namespaces(&self, scope: RunScope<'_>) -> BTreeSet<&str> {
        let is_limited_to_orgs = scope.limits.orgs.is_some();
        if is_limited_to_orgs {
            return BTreeSet::new();
        }
        let current_namespaces = scope.project_namespaces();
        self.records
            .values()
            .flat_map(|record| &record.namespaces)
            .map(String::as_str)
            .filter(|namespace| names::check_namespace(namespace).is_ok())
            .filter(|namespace| !current_namespaces.contains(namespace))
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
                && signature.bundle_checksum == checksum
        })
    }
}

/// The state of a Kubernetes object, compared with its manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ObjectState {
    Missing,
    Same,
    /// The object matches its manifest, but does not say which fields its last manifest had.
    Unadopted,
    Changed(ObjectChange),
    /// Another controller owns the Secret, and its data differs from the manifest.
    Stale(StaleSecret),
    /// The API server has rejected a dry run of the manifest.
    Rejected {
        reason: String,
        /// The tool that has applied the object, such as `Helm`; `None` if there is no such tool.
        applying_tool: Option<&'static str>,
    },
    /// A workload that has to be applied, but a dry run of its pod failed with this message. If
    /// that may concern only the trial, it is instead the state of a `Pod` with the name of the
    /// workload.
    PodRefused(String),
    /// The object belongs to another network, which has this name.
    InOtherNetwork(String),
    /// The manifest redirects to another company's node, but the existing object with this name
    /// serves another purpose.
    NameTaken,
    /// Kubernetes is deleting the object.
    Deleting,
    /// The object has the network's labels, but the files have no manifest for it.
    Extra {
        org: String,
        component: String,
        /// Whether it is a NetworkPolicy whose pods stay.
        guards_pods: bool,
    },
}

/// How an object differs from its manifest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ObjectChange {
    /// A line for each field that differs, beginning with its path. Values of Secrets are left out.
    pub fields: Vec<String>,
    /// Whether another tool has applied the object, or nothing shows that fabkube has created it
    /// for this network.
    pub is_unowned: bool,
    /// The other tool that has applied the object, such as `Helm`; `None` if there is none.
    pub applying_tool: Option<&'static str>,
    /// The field manager that has last changed the object; `None` if that is fabkube, or unknown.
    pub last_writer: Option<String>,
    /// How the manifest would open the network to more clients.
    pub opening: Option<Opening>,
    /// The names of a StatefulSet's claim templates, if these templates differ. They are
    /// immutable.
    pub outdated_claim_templates: Option<Vec<String>>,
}

/// A volume claim.
#[derive(Clone, Debug, Default)]
pub struct Claim {
    /// The requested storage, as a Kubernetes quantity such as `10Gi`.
    pub size: String,
    /// The size that the volume really has; `None` while the claim has no volume.
    pub capacity: Option<String>,
    /// The conditions that hold, each with its message, such as why the volume has not grown.
    pub conditions: Vec<String>,
    /// The name of the claim's StorageClass, if it has one.
    pub storage_class: Option<String>,
    /// The name of the claim's workload, from the label `app`.
    pub workload_name: String,
    /// The name of the claim's network, if fabkube has marked the claim or has deleted its
    /// workload. Otherwise empty.
    pub network: String,
    /// The annotation that says which network the ledgers belong to. `None` if it is not set, or
    /// cannot be read.
    pub mark: Option<VolumeMark>,
    /// Whether that annotation is damaged, or from a newer fabkube.
    pub has_unreadable_mark: bool,
    /// Why a dry run could not enlarge the claim to the desired size. `None` if none has failed.
    pub resize_error: Option<String>,
    /// Whether somebody has deleted the claim. Kubernetes keeps it as long as a pod mounts it.
    pub is_being_deleted: bool,
    /// Whether the claim still waits for its volume, and so has no data.
    pub is_pending: bool,
    /// Whether the claim has fabkube's finalizer, which keeps it even without a pod.
    pub is_protected: bool,
}

impl Observed {
    /// The height of a channel; 0 if no node has shown it.
    pub fn channel_height(&self, name: &str) -> u64 {
        self.channels.get(name).map_or(0, |channel| channel.height)
    }

    /// The pod of a node. `None` if the node has no pod, or its workload was not seen.
    pub fn pod(&self, node: &DesiredNode) -> Option<&ObservedPod> {
        self.workloads.get(&node.key)?.pods.first()
    }

    /// The version of Fabric that a node reports.
    pub fn version(&self, node: &DesiredNode) -> Option<FabricVersion> {
        FabricVersion::parse_reported(self.nodes.get(&node.key)?.version.as_ref()?)
    }

    /// A node's ledgers by channel name, if it has listed them.
    pub fn ledgers(
        &self,
        node: &DesiredNode,
    ) -> Option<&BTreeMap<String, QueryResult<ObservedLedger>>> {
        self.nodes.get(&node.key)?.ledgers.as_ref().ok()
    }

    /// A node's ledger of a channel, if it was seen.
    pub fn ledger(&self, node: &DesiredNode, channel: &str) -> Option<&ObservedLedger> {
        self.ledgers(node)?.get(channel)?.as_ref().ok()
    }

    /// Whether a node has answered that it has no channel at all.
    pub fn has_no_ledgers(&self, node: &DesiredNode) -> bool {
        self.ledgers(node).is_some_and(BTreeMap::is_empty)
            && self.nodes[&node.key].unloaded_channels.is_empty()
    }

    /// Whether an orderer says that it does not order a channel.
    pub fn is_passive(&self, node: &DesiredNode, channel: &str) -> bool {
        self.ledger(node, channel)
            .is_some_and(|ledger| ledger.is_passive_orderer)
    }

    /// Whether an orderer says that it leads a channel.
    pub fn is_leader_of(&self, node: &DesiredNode, channel: &str) -> bool {
        self.ledger(node, channel)
            .is_some_and(|ledger| ledger.is_leader == Some(true))
    }

    /// The members and consenters in a channel's running configuration, if it was read.
    pub fn membership(&self, channel: &str) -> Option<&Membership> {
        self.channels.get(channel)?.config.as_ref()?.as_ref().ok()
    }

    /// The running configuration of a channel, if it was read.
    pub fn running_config(&self, channel: &str) -> Option<&RunningConfig> {
        self.channels.get(channel)?.running_config.as_ref()
    }

    /// The network's peers and orderers that the files lack.
    pub fn removed_nodes(&self, desired: &Desired) -> impl Iterator<Item = &NamespacedName> {
        let desired_nodes: BTreeSet<_> = desired.nodes.iter().map(|node| &node.key).collect();
        self.workloads
            .iter()
            .filter(|(_, workload)| workload.is_node && workload.network == desired.name)
            .filter(move |(key, _)| !desired_nodes.contains(key))
            .map(|(key, _)| key)
    }

    /// The volumes to which the files give another size or class than their claims have.
    pub fn changed_volumes<'a>(
        &'a self,
        project: &'a ProjectFacts,
    ) -> impl Iterator<Item = &'a DesiredVolume> {
        project.volumes.iter().filter(|volume| {
            let storage = &volume.storage;
            let claim = self
                .inventory
                .claims
                .get(&volume.workload.claim_for_template(volume.name));
            claim.is_some_and(|claim| {
                let size_differs = parse_quantity(&claim.size) != parse_quantity(&storage.size);
                let class_differs = storage.class.is_some() && claim.storage_class != storage.class;
                size_differs || class_differs
            })
        })
    }

    /// A warning for each volume that is still smaller than its claim requests, with its workload.
    pub fn unfinished_growth(&self, project: &ProjectFacts) -> Vec<(NamespacedName, Problem)> {
        let warning = |volume: &DesiredVolume| {
            let key = volume.workload.claim_for_template(volume.name);
            let claim = self.inventory.claims.get(&key)?;
            let capacity = claim.capacity.as_ref()?;
            let size = &claim.size;
            if parse_quantity(capacity)? >= parse_quantity(size)? {
                return None;
            }

            let mut message = format!("the volume `{key}` still has {capacity} instead of {size}");
            if !claim.conditions.is_empty() {
                message += &format!(" ({})", claim.conditions.join("; "));
            }
            let help = advice!(
                "growing can take a few minutes; if it takes longer, see {} and `fabkube explain \
                 FK1192`",
                command::kubectl_in(&key.namespace, &format!("describe pvc {}", key.name))
            );
            let problem = Problem::new(Code::VolumeNotGrown, message).help(help);
            Some((volume.workload.clone(), problem))
        };
        project.volumes.iter().filter_map(warning).collect()
    }

    /// Why the next pod of a workload could not start, if an object that it needs is missing.
    pub fn missing_mount_reason(&self, key: &NamespacedName) -> Option<String> {
        let mounts = &self.workloads.get(key)?.mounts;
        let (kind, name) = mounts.iter().find(|(kind, name)| {
            let object = NamespacedName::new(&key.namespace, name);
            self.missing_mounts.contains(&(kind, object))
        })?;
        Some(format!(
            "`{key}` would not start again, because its {kind} `{name}` is missing"
        ))
    }

    /// Whether a backup has stopped a StatefulSet, and nobody has changed it since.
    pub fn is_stopped_by_backup(&self, key: &NamespacedName) -> bool {
        self.workloads.get(key).is_some_and(|workload| {
            workload.replicas == 0
                && self.inventory.stopped_by_backup.get(key) == Some(&workload.revision)
        })
    }

    /// Whether the Secret of an org has only CAs that the project has never had.
    pub fn secret_has_only_unknown_cas(&self, org: &DesiredOrg) -> bool {
        let Some(secret_cas) = self.ca_fingerprints_by_secret.get(&org.msp_secret) else {
            return false;
        };
        let has_project_ca = org
            .ca_fingerprints
            .iter()
            .chain(org.retired_cas.keys())
            .any(|ca| secret_cas.contains(ca));
        !secret_cas.is_empty() && !has_project_ca
    }

    /// Whether a node has presented another TLS key than the one in the files.
    pub fn has_outdated_key(&self, node: &DesiredNode) -> bool {
        self.nodes
            .get(&node.key)
            .is_some_and(|node| node.has_outdated_key)
    }
}

/// The answers of a peer or an orderer.
#[derive(Clone, Debug)]
pub struct ObservedNode {
    /// The version of Fabric that the node reports. `None` if it is unknown.
    pub version: Option<String>,
    /// The node's ledger of each channel that it has joined, by channel name.
    pub ledgers: QueryResult<BTreeMap<String, QueryResult<ObservedLedger>>>,
    /// The chaincode packages that are installed on a peer. `None` for orderers, and if no
    /// administrator could ask.
    pub packages: Option<QueryResult<Packages>>,
    /// Why no administrator could ask the node; `ledgers` then comes from its metrics. `None` if an
    /// administrator could.
    pub credentials_error: Option<String>,
    /// Why the admin port of an orderer did not answer. `ledgers` then has only the channels whose
    /// blocks the orderer delivers.
    pub admin_error: Option<fabric_client::Error>,
    /// Whether the node has presented another TLS key than the one in the files.
    pub has_outdated_key: bool,
    /// The log line in which a peer reports that it has failed to load a ledger, by channel name.
    pub unloaded_channels: BTreeMap<String, String>,
    /// The last failed connection to an orderer in the node's log. The log is only searched if the
    /// node lags, is not ready, or knows no leader.
    pub failed_dial: Option<FailedDial>,
    /// The last warning in the node's log. The log is only searched if the node does not answer.
    pub last_warning: Option<String>,
    /// The node's failed health checks, or the last warning in its log if it lags.
    pub details: Vec<String>,
}

impl ObservedNode {
    /// A node that has only been asked for its ledgers.
    pub fn new(ledgers: QueryResult<BTreeMap<String, QueryResult<ObservedLedger>>>) -> Self {
        Self {
            version: None,
            ledgers,
            packages: None,
            credentials_error: None,
            admin_error: None,
            has_outdated_key: false,
            unloaded_channels: BTreeMap::new(),
            failed_dial: None,
            last_warning: None,
            details: Vec::new(),
        }
    }

    /// The errors of failed queries for the node's ledgers and chaincodes, for the caller to
    /// change.
    pub fn errors_mut(&mut self) -> Vec<&mut fabric_client::Error> {
        let ledgers = match &mut self.ledgers {
            Ok(ledgers) => ledgers,
            Err(error) => return vec![error],
        };

        let mut errors = Vec::new();
        for ledger in ledgers.values_mut() {
            match ledger {
                Ok(ledger) => {
                    let chaincode_errors = ledger
                        .chaincodes
                        .values_mut()
                        .filter_map(|answer| answer.as_mut().err());
                    errors.extend(chaincode_errors);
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

/// One node's ledger of one channel, and the node's part in that channel.
#[derive(Clone, Debug, Default)]
pub struct ObservedLedger {
    /// The number of blocks in the ledger.
    pub height: u64,
    /// Whether the node leads the channel. `None` without metrics, and for nodes that take no part
    /// in Raft or BFT.
    pub is_leader: Option<bool>,
    /// Whether an orderer knows a leader; `None` if that is unknown. Only Raft consenters ever deny
    /// it.
    pub has_leader: Option<bool>,
    /// How many Raft consenters the leader reaches. `None` if this node does not report that.
    pub active_consenters: Option<usize>,
    /// The data hash of the node's genesis block. `None` unless both the files and the node have a
    /// genesis block.
    pub genesis_data_hash: Option<Vec<u8>>,
    /// The hashes of the blocks at which nodes are compared, by block number: the last block of
    /// each node, and the blocks at which commit hashes begin to differ. A block that the node has
    /// not delivered has no entry.
    pub block_hashes: BTreeMap<u64, BlockHashes>,
    /// Whether an orderer says that it does not order this channel.
    pub is_passive_orderer: bool,
    /// The error with which the node refuses to deliver blocks, if it does. An orderer may still
    /// have its vote.
    pub deliver_error: Option<fabric_client::Error>,
    /// Whether the orderers of other companies refuse this peer. They do not deliver the block that
    /// removes its org, so its ledger does not show that.
    pub is_refused_by_orderers: bool,
    /// Whether a peer is known to have joined the channel after its process started, so that its
    /// gateway follows changes of the orderers. It is queried only if other companies can change
    /// the orderers.
    pub has_joined_since_start: bool,
    /// Whether this peer can serve each chaincode that the files give it, by chaincode name.
    pub chaincodes: BTreeMap<String, QueryResult<Runnable>>,
}

impl ObservedLedger {
    /// Whether the node reports that it knows no leader.
    pub fn is_leaderless(&self) -> bool {
        self.has_leader == Some(false)
    }
}

/// Whether a peer can serve the clients of a chaincode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runnable {
    Yes,
    /// The peer lacks the package that its org has approved.
    NoPackage,
    /// The peer knows too few other peers for the endorsement policy.
    NoEndorsers,
}

/// A channel, as its most advanced nodes have it.
#[derive(Clone, Debug, Default)]
pub struct ObservedChannel {
    /// The height of the highest ledger when the observation began. The other nodes had some
    /// seconds to reach it.
    pub height: u64,
    /// The members and consenters in the running configuration. `None` if no node could be asked.
    pub config: Option<QueryResult<Membership>>,
    /// The whole running configuration. `None` if it was not read.
    pub running_config: Option<RunningConfig>,
    /// The expired CAs in the running configuration.
    pub expired_cas: Vec<fabkube_crypto::ExpiredCa>,
    /// The sequence of the running configuration. `None` if it was not read.
    pub config_sequence: Option<u64>,
    /// The running configuration compared with the files, or the problems that prevent an update to
    /// the files. `None` if it was not read, or if the observation is not for a plan.
    pub comparison: Option<Result<ComparedConfig, Vec<Problem>>>,
    /// The peers that lack blocks, and whose newest config block names an orderer that the channel
    /// still has. Only a plan asks for them.
    pub peers_that_can_catch_up: BTreeSet<NamespacedName>,
    /// The rights over our organizations that the files do not grant, including those that earlier
    /// files have granted.
    pub foreign_rights: Vec<ForeignRight>,
    /// The definitions of each chaincode in the files, by chaincode name. A chaincode has no entry
    /// if no peer could be asked.
    pub chaincodes: BTreeMap<String, QueryResult<ObservedChaincode>>,
    /// The committed definitions of the chaincodes that the files lack, by chaincode name. A plan
    /// asks for them only in shared channels.
    pub unlisted_chaincodes: BTreeMap<String, ObservedDefinition>,
    /// Why the peer could not list those chaincodes.
    pub listing_error: Option<fabric_client::Error>,
}

impl ObservedChannel {
    /// The running configuration compared with the files, if that comparison has succeeded.
    pub fn compared_config(&self) -> Option<&ComparedConfig> {
        self.comparison.as_ref()?.as_ref().ok()
    }
}

/// One version of a channel's running configuration, compared with the files.
#[derive(Clone, Debug)]
pub struct ComparedConfig {
    /// The sequence of the running configuration, which grows with each update.
    pub sequence: u64,
    pub current: RunningConfig,
    pub comparison: Comparison,
}
