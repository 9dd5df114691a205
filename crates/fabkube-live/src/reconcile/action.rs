//! The steps of a plan. Each action can be repeated, or can find its work already done.

use super::hazard::Hazard;
use super::record::Record;
use fabkube_generate::channel::Edit;
use fabkube_generate::desired::{Digests, Key, Mark, ObjectKey};
use fabric_proto::rpc::lifecycle::Definition;
use serde::Serialize;
use std::time::Duration;

/// One change of the cluster or of the network.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Creates or updates an object.
    Apply(ObjectKey),
    /// Replaces a StatefulSet, and keeps its pod.
    Recreate(ObjectKey),
    Delete(ObjectKey),
    Grow {
        claim: Key,
        size: String,
    },
    /// Gives a StatefulSet this many pods again.
    Start {
        workload: Key,
        pods: usize,
    },
    /// Deletes the pod with this UID. A peer leaves the channels in `unjoin` when it starts again.
    Restart {
        node: Key,
        pod: String,
        unjoin: Vec<String>,
    },
    Join {
        node: Key,
        channel: String,
        from: JoinSource,
    },
    /// Deletes an orderer's ledger.
    Leave {
        node: Key,
        channel: String,
    },
    /// Creates a channel through the system channel.
    Create {
        channel: String,
    },
    /// Updates a channel, unless its configuration no longer has this sequence.
    Update {
        channel: String,
        sequence: u64,
        edit: Edit,
        /// The node with the newest configuration.
        source: Key,
        delivery: UpdateDelivery,
    },
    Install {
        node: Key,
        package: String,
    },
    Chaincode {
        channel: String,
        call: LifecycleCall,
        /// With its sequence, and with the package of an approval.
        definition: Definition,
        /// The administrator of the first one signs.
        endorsers: Vec<Key>,
    },
    Record(Record),
    /// Writes the digests of a channel to the ConfigMap `key`.
    Digests {
        key: Key,
        digests: Digests,
    },
    /// Notes on a volume claim whose ledgers it has.
    Mark {
        claim: Key,
        mark: Mark,
    },
    /// Happens on this machine before the run: new keys, genesis blocks and images.
    Prepare,
    /// Changes nothing: something is not as it should be yet, or cannot be seen.
    Wait,
}

/// What an action touches. Every rule that applies to a group of actions goes by this, so a new
/// action has to say where it belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionKind {
    Object,
    Volume,
    Start,
    Restart,
    Creation,
    Join,
    /// A join that copies a snapshot.
    Snapshot,
    Update,
    Package,
    Definition,
    Departure,
    Deletion,
    /// It changes neither the cluster's objects nor the network.
    Note,
}

impl Action {
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Apply(_) | Self::Recreate(_) => ActionKind::Object,
            Self::Grow { .. } => ActionKind::Volume,
            Self::Start { .. } => ActionKind::Start,
            Self::Restart { .. } => ActionKind::Restart,
            Self::Create { .. } => ActionKind::Creation,
            Self::Join { from, .. } => match from {
                JoinSource::Snapshot(_) => ActionKind::Snapshot,
                JoinSource::Genesis | JoinSource::FirstBlock(_) | JoinSource::ConfigBlock(_) => {
                    ActionKind::Join
                }
            },
            Self::Update { .. } => ActionKind::Update,
            Self::Install { .. } => ActionKind::Package,
            Self::Chaincode { .. } => ActionKind::Definition,
            Self::Leave { .. } => ActionKind::Departure,
            Self::Delete(_) => ActionKind::Deletion,
            Self::Record(_)
            | Self::Digests { .. }
            | Self::Mark { .. }
            | Self::Prepare
            | Self::Wait => ActionKind::Note,
        }
    }

    /// The nodes that must keep running until it has ended.
    pub fn nodes(&self) -> Vec<&Key> {
        match self {
            Self::Join { node, from, .. } => match from {
                JoinSource::Genesis => vec![node],
                JoinSource::FirstBlock(source)
                | JoinSource::ConfigBlock(source)
                | JoinSource::Snapshot(source) => vec![node, source],
            },
            Self::Restart { node, .. } | Self::Leave { node, .. } | Self::Install { node, .. } => {
                vec![node]
            }
            Self::Update { source, .. } => vec![source],
            Self::Chaincode { endorsers, .. } => endorsers.iter().collect(),
            Self::Apply(_)
            | Self::Recreate(_)
            | Self::Delete(_)
            | Self::Grow { .. }
            | Self::Start { .. }
            | Self::Create { .. }
            | Self::Record(_)
            | Self::Digests { .. }
            | Self::Mark { .. }
            | Self::Prepare
            | Self::Wait => Vec::new(),
        }
    }

    /// Whether it only brings back what a node has lost, and so needs no record.
    pub fn is_repair(&self) -> bool {
        match self.kind() {
            ActionKind::Start
            | ActionKind::Restart
            | ActionKind::Join
            | ActionKind::Snapshot
            | ActionKind::Package => true,
            ActionKind::Object
            | ActionKind::Volume
            | ActionKind::Creation
            | ActionKind::Update
            | ActionKind::Definition
            | ActionKind::Departure
            | ActionKind::Deletion
            | ActionKind::Note => false,
        }
    }
}

impl ActionKind {
    /// Its place in a plan: the order in which steps usually run.
    pub(super) fn rank(self) -> u8 {
        match self {
            Self::Object | Self::Volume | Self::Start => 0,
            Self::Restart => 1,
            Self::Creation | Self::Join | Self::Snapshot => 2,
            Self::Update => 3,
            Self::Package => 4,
            Self::Definition => 5,
            Self::Departure | Self::Deletion => 6,
            Self::Note => 7,
        }
    }

    /// Whether it writes a Kubernetes object that has or had a manifest.
    pub fn changes_object(self) -> bool {
        match self {
            Self::Object | Self::Volume | Self::Start | Self::Deletion => true,
            Self::Restart
            | Self::Creation
            | Self::Join
            | Self::Snapshot
            | Self::Update
            | Self::Package
            | Self::Definition
            | Self::Departure
            | Self::Note => false,
        }
    }

    /// Whether the record of its channel must announce it first.
    pub(super) fn needs_record(self) -> bool {
        match self {
            Self::Update | Self::Definition => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::Creation
            | Self::Join
            | Self::Snapshot
            | Self::Package
            | Self::Departure
            | Self::Deletion
            | Self::Note => false,
        }
    }

    /// Whether it can change which nodes take part in a channel.
    pub(super) fn changes_membership(self) -> bool {
        match self {
            Self::Join | Self::Snapshot | Self::Update | Self::Departure => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::Creation
            | Self::Package
            | Self::Definition
            | Self::Deletion
            | Self::Note => false,
        }
    }

    /// Whether the next plan may be made while it still runs. These can take minutes, and no
    /// quorum depends on them.
    pub fn may_overlap(self) -> bool {
        match self {
            Self::Snapshot | Self::Package | Self::Definition => true,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::Creation
            | Self::Join
            | Self::Update
            | Self::Departure
            | Self::Deletion
            | Self::Note => false,
        }
    }

    /// How long it may take before it counts as failed.
    pub fn deadline(self) -> Duration {
        let minutes = match self {
            Self::Snapshot => 6 * 60,
            // A peer can take five minutes to build a chaincode.
            Self::Package | Self::Definition => 7,
            Self::Object
            | Self::Volume
            | Self::Start
            | Self::Restart
            | Self::Creation
            | Self::Join
            | Self::Update
            | Self::Departure
            | Self::Deletion
            | Self::Note => 2,
        };
        Duration::from_secs(minutes * 60)
    }
}

/// What stays the same when a step is planned again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepId {
    Object(ObjectKey),
    Volume(Key),
    Start(Key),
    Restart(Key),
    Digests(Key),
    Mark(Key),
    Join {
        node: Key,
        channel: String,
    },
    Leave {
        node: Key,
        channel: String,
    },
    Create {
        channel: String,
    },
    Update {
        channel: String,
        edit: Edit,
        delivery: UpdateDelivery,
    },
    Install {
        node: Key,
        package: String,
    },
    Chaincode {
        channel: String,
        name: String,
        call: LifecycleCall,
        signers: Vec<String>,
    },
    Record {
        channel: String,
    },
    /// The loop never runs it.
    None,
}

/// What happens to a signed update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UpdateDelivery {
    /// Orderers get it, with the signatures that other agents have published.
    Submit,
    /// Only its signatures are published, for other agents.
    Publish,
}

/// Where a node gets a channel from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JoinSource {
    /// The genesis block in the project.
    Genesis,
    /// Block 0 of this node.
    FirstBlock(Key),
    /// The latest config block of this node.
    ConfigBlock(Key),
    /// A new snapshot of this peer.
    Snapshot(Key),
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
    /// In Fabric 1.4.
    Instantiate,
    Upgrade,
}

/// An action with its reason and its preconditions. It is also the JSON of `fabkube plan`.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Step {
    #[serde(skip)]
    pub action: Action,
    pub effect: Effect,
    /// What happens: ``join `mychannel` ``.
    pub title: String,
    /// The name of the object, node, channel or organization that it happens to.
    pub subject: String,
    pub reason: String,
    /// The values that change. They contain no secrets.
    pub details: Vec<String>,
    /// Why it needs consent.
    pub hazards: Vec<Hazard>,
    /// Whether calls of clients can fail or wait meanwhile.
    pub interrupts: bool,
    /// An MSP ID for each administrator who signs it here.
    pub signers: Vec<String>,
    /// The MSP IDs of other companies that it depends on.
    pub others: Vec<String>,
    /// `None` if it can run now.
    #[serde(skip)]
    pub wait: Option<Wait>,
    /// The workload that may not work before this step, which therefore needs no other
    /// explanation.
    #[serde(skip)]
    pub explains: Option<Key>,
}

/// What a step does, in the order of a summary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    Add,
    Change,
    Remove,
    /// [`Action::Wait`].
    Wait,
    /// Bookkeeping, which users do not see.
    None,
}

/// Why a step cannot run yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Other steps come first.
    Earlier,
    /// Something should happen without fabkube, such as the start of a pod or an election.
    Network(String),
    /// Only other companies can let it continue.
    Others,
}

impl Step {
    /// A step that can run now.
    pub fn new(
        action: Action,
        effect: Effect,
        title: impl Into<String>,
        subject: &impl ToString,
    ) -> Self {
        Self {
            action,
            effect,
            title: title.into(),
            subject: subject.to_string(),
            reason: String::new(),
            details: Vec::new(),
            hazards: Vec::new(),
            interrupts: false,
            signers: Vec::new(),
            others: Vec::new(),
            wait: None,
            explains: None,
        }
    }

    /// Waits for something that `reason` describes.
    pub(super) fn waiting(subject: &impl ToString, reason: impl Into<String>) -> Self {
        let reason = reason.into();
        let wait = Wait::Network(format!("{}: {reason}", subject.to_string()));
        Self::new(Action::Wait, Effect::Wait, "wait", subject)
            .because(reason)
            .after(Some(wait))
    }

    pub(super) fn because(self, reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            ..self
        }
    }

    /// Adds a precondition. The first one that does not hold counts.
    pub(super) fn after(self, wait: Option<Wait>) -> Self {
        Self {
            wait: self.wait.or(wait),
            ..self
        }
    }

    /// Lets it wait for other steps.
    pub(super) fn later(self) -> Self {
        self.after(Some(Wait::Earlier))
    }

    /// Lets it wait for other steps if `is_early`.
    pub(super) fn later_if(self, is_early: bool) -> Self {
        self.after(is_early.then_some(Wait::Earlier))
    }

    pub(super) fn destroying(mut self, hazard: Hazard) -> Self {
        self.hazards.push(hazard);
        self
    }

    /// Whether it changes the network, and is neither a wait nor bookkeeping.
    pub fn is_change(&self) -> bool {
        self.effect < Effect::Wait
    }

    /// Whether it only adds a signature to an update.
    pub fn only_signs(&self) -> bool {
        matches!(
            self.action,
            Action::Update {
                delivery: UpdateDelivery::Publish,
                ..
            }
        )
    }

    pub fn id(&self) -> StepId {
        match self.action.clone() {
            Action::Apply(object) | Action::Recreate(object) | Action::Delete(object) => {
                StepId::Object(object)
            }
            Action::Grow { claim, .. } => StepId::Volume(claim),
            Action::Start { workload, .. } => StepId::Start(workload),
            Action::Restart { node, .. } => StepId::Restart(node),
            Action::Join { node, channel, .. } => StepId::Join { node, channel },
            Action::Leave { node, channel } => StepId::Leave { node, channel },
            Action::Create { channel } => StepId::Create { channel },
            Action::Update {
                channel,
                edit,
                delivery,
                ..
            } => StepId::Update {
                channel,
                edit,
                delivery,
            },
            Action::Install { node, package } => StepId::Install { node, package },
            Action::Chaincode {
                channel,
                call,
                definition,
                ..
            } => StepId::Chaincode {
                channel,
                name: definition.name,
                call,
                signers: self.signers.clone(),
            },
            Action::Record(record) => StepId::Record {
                channel: record.channel,
            },
            Action::Digests { key, .. } => StepId::Digests(key),
            Action::Mark { claim, .. } => StepId::Mark(claim),
            Action::Prepare | Action::Wait => StepId::None,
        }
    }

    /// Its title and its subject, for messages.
    pub fn label(&self) -> String {
        format!("{}: {}", self.title, self.subject)
    }
}
