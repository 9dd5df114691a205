//! The steps of a plan: an action with its reason, its hazards, and what it waits for.

use super::{Action, StepId, UpdateDelivery};
use crate::hazard::Hazard;
use fabkube_channel::SettingKey;
use fabkube_desired::NamespacedName;
use serde::Serialize;

/// An action with its reason and its preconditions. It is also the JSON of `fabkube plan`.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Step {
    #[serde(skip)]
    pub action: Action,
    pub effect: Effect,
    /// The change as a short phrase for users, such as ``join `mychannel` ``.
    pub title: String,
    /// The name of the object, node, channel or organization that the step affects.
    pub subject: String,
    /// Why the step is needed, as text for users. Empty if the title says enough.
    pub reason: String,
    /// Lines for users with the values that change. They contain no secrets.
    pub details: Vec<String>,
    /// The reasons why the step needs consent. Empty if it needs none.
    pub hazards: Vec<Hazard>,
    /// The groups of the organizations that the step adds to its channel.
    #[serde(skip)]
    pub added_org_groups: Vec<SettingKey>,
    /// Whether client requests can fail or stall while the step runs.
    #[serde(rename = "interrupts")]
    pub interrupts_clients: bool,
    /// An MSP ID for each administrator who signs the step in this run.
    pub signers: Vec<String>,
    /// The MSP IDs of the organizations outside this run that the step waits for, usually those of
    /// other companies.
    #[serde(rename = "others")]
    pub awaited_orgs: Vec<String>,
    /// Why the step cannot run yet. `None` if it can run now.
    #[serde(skip)]
    pub wait: Option<Wait>,
    /// The workload that may not work until this step has run. The plan adds no separate wait for
    /// that workload.
    #[serde(skip)]
    pub dependent_workload: Option<NamespacedName>,
    /// The other program that has last changed the step's object, by the name of its field manager.
    #[serde(skip)]
    pub last_writer: Option<String>,
}

/// Whether a step adds, changes or removes something. Summaries use this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    Add,
    Change,
    Remove,
    /// The step changes nothing, and only waits ([`Action::Wait`]).
    Wait,
    /// Bookkeeping, which users do not see.
    None,
}

/// Why a step cannot run yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Other steps come first.
    EarlierSteps,
    /// The step waits for an event outside fabkube, such as the start of a pod or an election. The
    /// text says which.
    Network(String),
    /// The step needs signatures or approvals of organizations outside this run.
    OtherOrgs,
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
            added_org_groups: Vec::new(),
            interrupts_clients: false,
            signers: Vec::new(),
            awaited_orgs: Vec::new(),
            wait: None,
            dependent_workload: None,
            last_writer: None,
        }
    }

    /// A step that changes nothing, and only waits for what `reason` describes.
    pub(crate) fn wait_only(subject: &impl ToString, reason: impl Into<String>) -> Self {
        let reason = reason.into();
        let wait = Wait::Network(format!("{}: {reason}", subject.to_string()));
        Self::new(Action::Wait, Effect::Wait, "wait", subject)
            .with_reason(reason)
            .with_wait_if_unset(Some(wait))
    }

    /// Sets the step's reason.
    pub(crate) fn with_reason(self, reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            ..self
        }
    }

    /// Makes the step wait for `wait`, unless that is `None` or the step already has a wait.
    pub(crate) fn with_wait_if_unset(self, wait: Option<Wait>) -> Self {
        Self {
            wait: self.wait.or(wait),
            ..self
        }
    }

    /// Makes the step wait for other steps, unless it already has a wait.
    pub(crate) fn deferred(self) -> Self {
        self.with_wait_if_unset(Some(Wait::EarlierSteps))
    }

    /// Makes the step wait for other steps if `is_early`, unless it already has a wait.
    pub(crate) fn deferred_if(self, is_early: bool) -> Self {
        self.with_wait_if_unset(is_early.then_some(Wait::EarlierSteps))
    }

    /// Adds a hazard, so that the step needs consent.
    pub(crate) fn with_hazard(mut self, hazard: Hazard) -> Self {
        self.hazards.push(hazard);
        self
    }

    /// Whether the step changes the network, and is neither a wait nor bookkeeping.
    pub fn is_change(&self) -> bool {
        self.effect < Effect::Wait
    }

    /// Whether the step only publishes signatures of a config update, without submitting it.
    pub fn only_signs(&self) -> bool {
        matches!(
            self.action,
            Action::UpdateConfig {
                delivery: UpdateDelivery::Publish,
                ..
            }
        )
    }

    /// The identity by which the same step is recognized in a later plan.
    pub fn id(&self) -> StepId {
        match self.action.clone() {
            Action::Apply(object) | Action::Recreate(object) | Action::Delete(object) => {
                StepId::Object(object)
            }
            Action::GrowVolume { claim, .. } => StepId::GrowVolume(claim),
            Action::Start { workload, .. } => StepId::Start(workload),
            Action::Restart { node, .. } => StepId::Restart(node),
            Action::Join { node, channel, .. } => StepId::Join { node, channel },
            Action::Leave { node, channel } => StepId::Leave { node, channel },
            Action::CreateChannel { channel } => StepId::CreateChannel { channel },
            Action::UpdateConfig {
                channel,
                edit,
                delivery,
                ..
            } => StepId::UpdateConfig {
                channel,
                edit,
                delivery,
            },
            Action::Install { node, package } => StepId::Install { node, package },
            Action::CallLifecycle {
                channel,
                call,
                definition,
                ..
            } => StepId::CallLifecycle {
                channel,
                name: definition.name,
                call,
                signers: self.signers.clone(),
            },
            Action::WriteRecord(record) => StepId::Record {
                channel: record.channel,
            },
            Action::WriteDigests { key, .. } => StepId::Digests(key),
            Action::WriteHosts { namespace, .. } => StepId::Hosts(namespace),
            Action::MarkVolume { claim, .. } => StepId::MarkVolume(claim),
            Action::ProtectVolume(claim) | Action::UnprotectVolume(claim) => {
                StepId::Finalizer(claim)
            }
            Action::DisplayOnly | Action::Wait => StepId::NotRunnable,
        }
    }

    /// The step as `title: subject`, for messages.
    pub fn label(&self) -> String {
        format!("{}: {}", self.title, self.subject)
    }
}
