//! The actions of a plan. Each can be repeated, or can find its work already done.

mod step;

pub use step::{Effect, Step, Wait};

use crate::record::Record;
use fabkube_channel::Edit;
use fabkube_desired::{Digests, NamespacedName, ObjectKey, VolumeMark};
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::BTreeSet;
use std::time::Duration;

/// One change of the cluster or of the network.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Creates or updates an object.
    Apply(ObjectKey),
    /// Replaces a StatefulSet, and keeps its pod.
    Recreate(ObjectKey),
    /// Deletes an object that the files no longer have.
    Delete(ObjectKey),
    /// Enlarges a volume claim to `size`, a Kubernetes quantity such as `10Gi`.
    GrowVolume { claim: NamespacedName, size: String },
    /// Scales a stopped StatefulSet or chaincode server back to `pods` replicas.
    Start {
        workload: NamespacedName,
        pods: usize,
    },
    /// Restarts a node by deleting the pod whose UID is `pod_uid`. A peer leaves the channels in
    /// `channels_to_leave` when it starts again.
    Restart {
        node: NamespacedName,
        pod_uid: String,
        channels_to_leave: Vec<String>,
    },
    /// Joins a peer or an orderer to a channel.
    Join {
        node: NamespacedName,
        channel: String,
        from: JoinSource,
    },
    /// Removes an orderer from a channel, which deletes its ledger of that channel.
    Leave {
        node: NamespacedName,
        channel: String,
    },
    /// Creates a channel through the system channel.
    CreateChannel { channel: String },
    /// Signs and delivers a config update, unless the channel's configuration has moved on from
    /// `sequence`.
    UpdateConfig {
        channel: String,
        sequence: u64,
        edit: Edit,
        /// The node with the newest configuration.
        source: NamespacedName,
        delivery: UpdateDelivery,
    },
    /// Installs the chaincode package with the ID `package` on a peer.
    Install {
        node: NamespacedName,
        package: String,
    },
    /// Sends a transaction in the lifecycle of a chaincode, such as an approval or a commit.
    CallLifecycle {
        channel: String,
        call: LifecycleCall,
        /// The chaincode definition, including its sequence and, for an approval, the package.
        definition: Definition,
        /// The peers that endorse the call. The administrator of the first peer signs it.
        endorsers: Vec<NamespacedName>,
    },
    /// Writes the `Record` of a channel to the cluster.
    WriteRecord(Box<Record>),
    /// Writes the digests of a channel to the ConfigMap `key`.
    WriteDigests {
        key: NamespacedName,
        digests: Digests,
    },
    /// Replaces the record of hosts in a namespace.
    WriteHosts {
        namespace: String,
        lines: Vec<String>,
    },
    /// Annotates a volume claim with the network that its ledgers belong to.
    MarkVolume {
        claim: NamespacedName,
        mark: VolumeMark,
        /// The genesis blocks of the old mark, if the ledgers have disproved them. Records with
        /// these blocks are corrected too.
        wrong_fingerprints: BTreeSet<String>,
    },
    /// Gives a volume claim the finalizer that keeps it when somebody deletes it.
    ProtectVolume(NamespacedName),
    /// Takes that finalizer from a claim that nobody has deleted.
    UnprotectVolume(NamespacedName),
    /// A step that is shown in a plan, but that the loop does not run: new keys, genesis blocks and
    /// images before the run, or a cure of `repair`.
    DisplayOnly,
    /// Changes nothing: something is not as it should be yet, or cannot be seen.
    Wait,
}

/// The category of an [`Action`]. Rules that apply to a group of actions match on it, so each new
/// action must be given a category.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionKind {
    /// Applying or recreating a Kubernetes object.
    Object,
    /// Enlarging a volume claim.
    Volume,
    /// Starting a stopped workload.
    Start,
    Restart,
    /// Creating a channel through the system channel.
    ChannelCreation,
    /// A join that starts from a genesis block or a config block.
    Join,
    /// A join that copies a snapshot.
    SnapshotJoin,
    /// A config update of a channel.
    ConfigUpdate,
    /// Installing a chaincode package on a peer.
    PackageInstall,
    /// A transaction in the lifecycle of a chaincode, such as an approval or a commit.
    LifecycleCall,
    /// Removing an orderer from a channel.
    Leave,
    /// Deleting a Kubernetes object.
    Deletion,
    /// Bookkeeping, waits and preparation, which change neither rendered objects nor channels.
    Bookkeeping,
}

impl Action {
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Apply(_) | Self::Recreate(_) => ActionKind::Object,
            Self::GrowVolume { .. } => ActionKind::Volume,
            Self::Start { .. } => ActionKind::Start,
            Self::Restart { .. } => ActionKind::Restart,
            Self::CreateChannel { .. } => ActionKind::ChannelCreation,
            Self::Join { from, .. } => match from {
                JoinSource::Snapshot(_) => ActionKind::SnapshotJoin,
                JoinSource::Genesis
                | JoinSource::GenesisFromNode(_)
                | JoinSource::ConfigBlock(_) => ActionKind::Join,
            },
            Self::UpdateConfig { .. } => ActionKind::ConfigUpdate,
            Self::Install { .. } => ActionKind::PackageInstall,
            Self::CallLifecycle { .. } => ActionKind::LifecycleCall,
            Self::Leave { .. } => ActionKind::Leave,
            Self::Delete(_) => ActionKind::Deletion,
            Self::WriteRecord(_)
            | Self::WriteDigests { .. }
            | Self::WriteHosts { .. }
            | Self::MarkVolume { .. }
            | Self::ProtectVolume(_)
            | Self::UnprotectVolume(_)
            | Self::DisplayOnly
            | Self::Wait => ActionKind::Bookkeeping,
        }
    }

    /// The nodes that must keep running until the action has ended.
    pub fn required_nodes(&self) -> Vec<&NamespacedName> {
        match self {
            Self::Join { node, from, .. } => match from {
                JoinSource::Genesis => vec![node],
                JoinSource::GenesisFromNode(source)
                | JoinSource::ConfigBlock(source)
                | JoinSource::Snapshot(source) => vec![node, source],
            },
            Self::Restart { node, .. } | Self::Leave { node, .. } | Self::Install { node, .. } => {
                vec![node]
            }
            Self::UpdateConfig { source, .. } => vec![source],
            Self::CallLifecycle { endorsers, .. } => endorsers.iter().collect(),
            Self::Apply(_)
            | Self::Recreate(_)
            | Self::Delete(_)
            | Self::GrowVolume { .. }
            | Self::Start { .. }
            | Self::CreateChannel { .. }
            | Self::WriteRecord(_)
            | Self::WriteDigests { .. }
            | Self::WriteHosts { .. }
            | Self::MarkVolume { .. }
            | Self::ProtectVolume(_)
            | Self::UnprotectVolume(_)
            | Self::DisplayOnly
            | Self::Wait => Vec::new(),
        }
    }

    /// Whether the action only restores what a node lacks (a current pod, a ledger or a package),
    /// and so needs no record.
    pub fn is_repair(&self) -> bool {
        match self.kind() {
            ActionKind::Start
            | ActionKind::Restart
            | ActionKind::Join
            | ActionKind::SnapshotJoin
            | ActionKind::PackageInstall => true,
            ActionKind::Object
            | ActionKind::Volume
            | ActionKind::ChannelCreation
            | ActionKind::ConfigUpdate
            | ActionKind::LifecycleCall
            | ActionKind::Leave
            | ActionKind::Deletion
            | ActionKind::Bookkeeping => false,
        }
    }
}

impl ActionKind {
    /// The sort key of such steps in a plan. Lower ranks usually run first.
    pub(crate) fn rank(self) -> u8 {
        match self {
            Self::Object | Self::Volume | Self::Start => 0,
            Self::Restart => 1,
            Self::ChannelCreation | Self::Join | Self::SnapshotJoin => 2,
            Self::ConfigUpdate => 3,
            Self::PackageInstall => 4,
            Self::LifecycleCall => 5,
            Self::Leave | Self::Deletion => 6,
            Self::Bookkeeping => 7,
        }
    }

    /// Whether such an action writes a Kubernetes object that has or had a manifest.
    pub fn changes_object(self) -> bool {
        match self {
            Self::Object | Self::Volume | Self::Start | Self::Deletion => true,
            Self::Restart
            | Self::ChannelCreation
            | Self::Join
            | Self::SnapshotJoin
            | Self::ConfigUpdate
            | Self::PackageInstall
            | Self::LifecycleCall
            | Self::Leave
            | Self::Bookkeeping => false,
        }
    }

    /// Whether the channel's record must announce such an action before it runs.
    pub(crate) fn must_be_recorded_first(self) -> bool {
        match self {
            Self::ConfigUpdate | Self::LifecycleCall | Self::SnapshotJoin => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::ChannelCreation
            | Self::Join
            | Self::PackageInstall
            | Self::Leave
            | Self::Deletion
            | Self::Bookkeeping => false,
        }
    }

    /// Whether such an action can change which nodes take part in a channel.
    pub(crate) fn changes_membership(self) -> bool {
        match self {
            Self::Join | Self::SnapshotJoin | Self::ConfigUpdate | Self::Leave => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::ChannelCreation
            | Self::PackageInstall
            | Self::LifecycleCall
            | Self::Deletion
            | Self::Bookkeeping => false,
        }
    }

    /// Whether the next plan may be made while such an action still runs. These actions can take
    /// minutes, and no quorum depends on them.
    pub fn is_slow(self) -> bool {
        match self {
            Self::SnapshotJoin | Self::PackageInstall | Self::LifecycleCall => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::ChannelCreation
            | Self::Join
            | Self::ConfigUpdate
            | Self::Leave
            | Self::Deletion
            | Self::Bookkeeping => false,
        }
    }

    /// How long such an action may take before it counts as failed.
    pub fn time_limit(self) -> Duration {
        let minutes = match self {
            Self::SnapshotJoin => 6 * 60,
            // A peer can take five minutes to build a chaincode.
            Self::PackageInstall | Self::LifecycleCall => 7,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::ChannelCreation
            | Self::Join
            | Self::ConfigUpdate
            | Self::Leave
            | Self::Deletion
            | Self::Bookkeeping => 2,
        };
        Duration::from_secs(minutes * 60)
    }
}

/// The identity of a step, which stays the same when the step is planned again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepId {
    Object(ObjectKey),
    GrowVolume(NamespacedName),
    Start(NamespacedName),
    Restart(NamespacedName),
    Digests(NamespacedName),
    Hosts(String),
    MarkVolume(NamespacedName),
    Finalizer(NamespacedName),
    Join {
        node: NamespacedName,
        channel: String,
    },
    Leave {
        node: NamespacedName,
        channel: String,
    },
    CreateChannel {
        channel: String,
    },
    UpdateConfig {
        channel: String,
        edit: Edit,
        delivery: UpdateDelivery,
    },
    Install {
        node: NamespacedName,
        package: String,
    },
    CallLifecycle {
        channel: String,
        name: String,
        call: LifecycleCall,
        signers: Vec<String>,
    },
    Record {
        channel: String,
    },
    /// The ID of all steps that the loop never runs: [`Action::DisplayOnly`] and [`Action::Wait`].
    NotRunnable,
}

/// What happens to a signed update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UpdateDelivery {
    /// The update is sent to the orderers, with the signatures that other agents have published.
    Submit,
    /// The update is not sent. Its signatures are published for other agents.
    Publish,
}

/// The block or snapshot with which a node joins a channel.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JoinSource {
    /// The genesis block in the project.
    Genesis,
    /// The genesis block, fetched from this node.
    GenesisFromNode(NamespacedName),
    /// The latest config block of this node.
    ConfigBlock(NamespacedName),
    /// A new snapshot of this peer.
    Snapshot(NamespacedName),
}

/// A transaction in the lifecycle of a chaincode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LifecycleCall {
    Approve,
    Commit,
    /// A commit for which a gateway collects the endorsements of other companies.
    CommitWithOthers,
    /// `Init` for a chaincode without data.
    Init,
    /// `Init` for a new version.
    Reinit,
    /// Instantiates a chaincode with the lifecycle of Fabric 1.4.
    Instantiate,
    /// Upgrades a chaincode with the lifecycle of Fabric 1.4.
    Upgrade,
}
