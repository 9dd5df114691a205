//! The steps of a plan. Each action can be repeated, or can find its work already done.

use super::desired::{Key, ObjectKey};
use super::record::Record;
use crate::channel::Edit;
use fabric_client::proto::rpc::lifecycle::Definition;
use serde::Serialize;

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
    /// Deletes the pod with this UID. A peer leaves the channels in `unjoin` when it starts again.
    Restart {
        node: Key,
        pod: String,
        unjoin: Vec<String>,
    },
    Join {
        node: Key,
        channel: String,
        from: Source,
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
        delivery: Delivery,
    },
    Install {
        node: Key,
        package: String,
    },
    Chaincode {
        channel: String,
        call: Call,
        /// With its sequence, and with the package of an approval.
        definition: Definition,
        /// The administrator of the first one signs.
        endorsers: Vec<Key>,
    },
    Record(Record),
    /// Changes nothing: something is not as it should be yet, or cannot be seen.
    Wait,
}

impl Action {
    /// The namespace of the object or node that it changes; `None` if it changes a channel.
    fn namespace(&self) -> Option<&str> {
        match self {
            Self::Apply(object) | Self::Recreate(object) | Self::Delete(object) => {
                Some(&object.key.namespace)
            }
            Self::Grow { claim, .. } => Some(&claim.namespace),
            Self::Restart { node, .. }
            | Self::Join { node, .. }
            | Self::Leave { node, .. }
            | Self::Install { node, .. } => Some(&node.namespace),
            Self::Create { .. }
            | Self::Update { .. }
            | Self::Chaincode { .. }
            | Self::Record(_)
            | Self::Wait => None,
        }
    }
}

/// Identifies a step in the plans of one run. Objects in several namespaces can have one name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepId {
    /// See [`Step::label`].
    pub label: String,
    namespace: Option<String>,
}

/// What happens to a signed update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// Orderers get it, with the signatures that other agents have published.
    Submit,
    /// Only its signatures are published, for other agents.
    Publish,
}

/// Where a node gets a channel from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Call {
    Approve,
    Commit,
    /// A commit for which a gateway collects the endorsements of other companies.
    CommitWithOthers,
    Init,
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
    /// Why it needs consent: one or more hazards, separated by `; `.
    pub destructive: Option<String>,
    /// Whether calls of clients can fail or wait meanwhile.
    pub interrupts: bool,
    /// The MSP IDs of the administrators who sign it here.
    pub signers: Vec<String>,
    /// The MSP IDs of other companies that it depends on.
    pub others: Vec<String>,
    /// `None` if it can run now.
    #[serde(skip)]
    pub wait: Option<Wait>,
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
    pub(super) fn new(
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
            destructive: None,
            interrupts: false,
            signers: Vec::new(),
            others: Vec::new(),
            wait: None,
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

    pub(super) fn destroying(self, reason: impl Into<String>) -> Self {
        let reasons = Vec::from_iter(self.destructive.iter().cloned().chain([reason.into()]));
        Self {
            destructive: Some(reasons.join("; ")),
            ..self
        }
    }

    /// Whether it only adds a signature to an update.
    pub fn only_signs(&self) -> bool {
        matches!(
            self.action,
            Action::Update {
                delivery: Delivery::Publish,
                ..
            }
        )
    }

    /// What stays the same when it is planned again.
    pub fn id(&self) -> StepId {
        StepId {
            label: self.label(),
            namespace: self.action.namespace().map(str::to_owned),
        }
    }

    /// Its title and its subject, for messages.
    pub fn label(&self) -> String {
        format!("{}: {}", self.title, self.subject)
    }
}
