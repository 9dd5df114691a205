//! The input of a plan, and the questions about nodes that all stages ask.

use crate::damage::{Damage, diagnose};
use crate::deleted_claims::DeletedClaims;
use crate::observed::{ObjectChange, ObjectState, ObservedLedger, ObservedPod, PodState};
use crate::{Observed, PlanInput, RunScope};
use fabkube_desired::{
    Desired, DesiredNode, DesiredWorkload, NamespacedName, ObjectKey, PlanFacts,
};
use std::collections::{BTreeMap, BTreeSet};

/// The path prefix of the fields in a workload's pod template. Other fields, such as the workload's
/// own labels and annotations, do not affect its pods.
const POD_TEMPLATE_PREFIX: &str = "spec.template.";

/// The input of a plan, with the facts that all stages derive from it.
pub(super) struct Planner<'a> {
    pub input: &'a PlanInput,
    pub desired: &'a Desired,
    pub facts: &'a PlanFacts,
    pub scope: RunScope<'a>,
    pub observed: &'a Observed,
    /// Workloads whose pod template is about to change.
    pub changing_workloads: BTreeSet<&'a NamespacedName>,
    /// Workloads whose manifests others have not applied yet.
    pub unapplied_workloads: BTreeSet<&'a NamespacedName>,
    /// Workloads that read a stale Secret.
    pub stale_secret_readers: BTreeSet<&'a NamespacedName>,
    /// The workloads that do not run as the files say yet, by org.
    pub starting_workloads: BTreeMap<&'a str, Vec<&'a NamespacedName>>,
    pub key_rotation: KeyRotation<'a>,
    pub damage: Vec<Damage>,
    /// The deleted claims of the workloads that this run may change. Their pods must not end.
    pub deleted_claims: DeletedClaims,
}

/// The progress in giving consenters their new keys, one at a time. [`Planner::plan_key_rotation`]
/// computes it.
#[derive(Default)]
pub(super) struct KeyRotation<'a> {
    /// The consenter whose key changes now. `None` if no key is due.
    pub rotating_consenter: Option<&'a NamespacedName>,
    /// Whether that consenter's change of key has begun, or its pod is not ready, so that waiting
    /// helps nobody.
    pub is_consenter_disrupted: bool,
    /// The consenters that must keep their old keys for now, and the peers that stay stopped.
    pub held_back_nodes: Vec<&'a DesiredNode>,
}

impl KeyRotation<'_> {
    /// Whether a node must keep its old keys, or stay stopped, for now.
    pub(super) fn holds_back(&self, node: &DesiredNode) -> bool {
        self.held_back_nodes
            .iter()
            .any(|held_node| held_node.key == node.key)
    }

    /// Whether neither a Secret nor a channel may get the new key of an orderer yet. Two consenters
    /// that each have their new key in only some channels would wait for each other.
    pub(super) fn awaits_turn(&self, orderer: &DesiredNode) -> bool {
        self.holds_back(orderer) && self.rotating_consenter != Some(&orderer.key)
    }

    /// Whether an object is the StatefulSet or a Secret of a held node, and so must not change yet.
    pub(super) fn holds_back_object(&self, object: &ObjectKey, facts: &PlanFacts) -> bool {
        self.held_back_nodes
            .iter()
            .any(|node| match object.kind.as_str() {
                "StatefulSet" => object.key == node.key,
                "Secret" => {
                    object.key.namespace == node.key.namespace
                        && facts.secrets_of(node).contains_key(&object.key.name)
                }
                _ => false,
            })
    }
}

/// Whether a node has a channel.
#[derive(Clone, Copy)]
pub(super) enum LedgerPresence<'a> {
    Present(&'a ObservedLedger),
    /// The node has answered that it does not have the channel.
    Absent,
    /// The node does not run, and has no volume yet.
    NewNode,
    Unknown,
}

impl<'a> Planner<'a> {
    pub(super) fn new(input: &'a PlanInput, observed: &'a Observed) -> Self {
        let desired = &input.desired;
        let scope = input.scope();
        let mut planner = Self {
            input,
            desired,
            facts: &input.facts,
            scope,
            observed,
            changing_workloads: workloads_with_changed_pods(scope, observed),
            unapplied_workloads: unapplied_workloads(input, observed),
            stale_secret_readers: observed
                .stale_secrets()
                .flat_map(|(_, secret)| &secret.readers)
                .collect(),
            starting_workloads: BTreeMap::new(),
            key_rotation: KeyRotation::default(),
            damage: diagnose(scope, observed),
            deleted_claims: observed
                .deleted_claims(scope.managed_workloads().map(|workload| &workload.key)),
        };

        for workload in &desired.workloads {
            let key = &workload.key;
            if planner.changing_workloads.contains(key)
                || planner.unready_reason(workload).is_some()
            {
                planner
                    .starting_workloads
                    .entry(&workload.org)
                    .or_default()
                    .push(key);
            }
        }
        planner
    }

    pub(super) fn managed_nodes(&self) -> impl Iterator<Item = &'a DesiredNode> + use<'a> {
        self.scope.managed_nodes()
    }

    /// The nodes among `nodes` that this run may change.
    pub(super) fn managed_among(
        &self,
        nodes: &[&'a DesiredNode],
    ) -> impl Iterator<Item = &'a DesiredNode> {
        nodes
            .iter()
            .copied()
            .filter(|node| self.scope.manages(&node.org))
    }

    pub(super) fn manages_any(&self, nodes: &[&'a DesiredNode]) -> bool {
        self.managed_among(nodes).next().is_some()
    }

    pub(super) fn pod(&self, node: &DesiredNode) -> Option<&'a ObservedPod> {
        self.observed.pod(node)
    }

    pub(super) fn is_ready(&self, node: &DesiredNode) -> bool {
        self.pod(node)
            .is_some_and(|pod| pod.state == PodState::Ready)
    }

    /// Whether a node has to restart for the settings or the keys in the files.
    pub(super) fn is_outdated(&self, node: &DesiredNode) -> bool {
        let has_other_key = self.observed.has_outdated_key(node)
            || self.observed.has_foreign_key(self.desired, node);
        self.pod(node).is_some_and(|pod| {
            pod.is_outdated
                || (has_other_key && !self.unapplied_workloads.contains(&node.key))
                || self.changing_workloads.contains(&node.key)
                || self.observed.workloads[&node.key].is_rolling_out
        })
    }

    /// Whether a node has a pod with the settings and the keys in the files.
    pub(super) fn has_up_to_date_pod(&self, node: &DesiredNode) -> bool {
        self.pod(node).is_some()
            && !self.is_outdated(node)
            && !self.unapplied_workloads.contains(&node.key)
    }

    /// Whether a node may have ledgers that it does not list, because it is damaged or has failed
    /// to load them.
    pub(super) fn may_hide_ledgers(&self, node: &DesiredNode) -> bool {
        let is_at_node = |damage: &Damage| damage.is_at_node(&node.key);
        self.damage.iter().any(is_at_node) || self.observed.unloaded_ledger(node).is_some()
    }

    /// Whether it is certain that a node does not run, and has no volume yet.
    pub(super) fn is_new(&self, node: &DesiredNode) -> bool {
        let claims = &self.observed.inventory.claims;
        !self.observed.nodes.contains_key(&node.key)
            && !self
                .observed
                .forbidden_namespaces
                .contains_key(&node.key.namespace)
            && !claims.contains_key(&node.key.data_claim())
    }

    /// Whether a node has a channel, as far as this run can tell.
    pub(super) fn ledger_presence(&self, node: &DesiredNode, channel: &str) -> LedgerPresence<'a> {
        let ledgers = self
            .observed
            .nodes
            .get(&node.key)
            .filter(|observed_node| observed_node.credentials_error.is_none())
            .and_then(|observed_node| observed_node.ledgers.as_ref().ok());
        let ledger = ledgers.and_then(|ledgers| ledgers.get(channel));
        if let Some(Ok(ledger)) = ledger {
            return LedgerPresence::Present(ledger);
        }
        // Only the partner's agent can tell whether its orderer is a follower or has no ledger.
        if self.scope.is_partner_namespace(&node.key.namespace) {
            return LedgerPresence::Unknown;
        }

        let has_answered = ledgers.is_some();
        if has_answered && ledger.is_none() && !self.may_hide_ledgers(node) {
            LedgerPresence::Absent
        } else if !has_answered && self.is_new(node) {
            LedgerPresence::NewNode
        } else {
            LedgerPresence::Unknown
        }
    }

    /// Whether it is certain that a node has no ledger of a channel.
    pub(super) fn lacks_ledger(&self, node: &DesiredNode, channel: &str) -> bool {
        matches!(
            self.ledger_presence(node, channel),
            LedgerPresence::Absent | LedgerPresence::NewNode
        )
    }

    /// Why a workload does not work, as text for users. `None` if it works.
    pub(super) fn unready_reason(&self, workload: &DesiredWorkload) -> Option<&'static str> {
        let Some(deployed) = self.observed.workloads.get(&workload.key) else {
            return Some("not deployed");
        };
        if self.unapplied_workloads.contains(&workload.key) {
            return Some("its manifest has not been applied yet");
        }

        // The operator becomes ready only after this run, so a running pod is enough.
        if workload.is_operator() {
            let is_running =
                deployed.pods.iter().any(|pod| pod.is_running) && !deployed.is_rolling_out;
            return (!is_running).then_some("the pod does not run");
        }
        let is_ready = deployed.is_ready() && !deployed.is_rolling_out;
        (!is_ready).then_some("the pod is not ready")
    }
}

fn workloads_with_changed_pods<'a>(
    scope: RunScope<'a>,
    observed: &Observed,
) -> BTreeSet<&'a NamespacedName> {
    let mut workloads = BTreeSet::new();
    for object in scope.objects() {
        let changes_pod_template = match observed.inventory.objects.get(object) {
            Some(ObjectState::Changed(ObjectChange { fields, .. })) => fields
                .iter()
                .any(|field| field.starts_with(POD_TEMPLATE_PREFIX)),
            _ => false,
        };
        if object.is_workload() && changes_pod_template {
            workloads.insert(&object.key);
        }
    }
    workloads
}

fn unapplied_workloads<'a>(
    input: &'a PlanInput,
    observed: &Observed,
) -> BTreeSet<&'a NamespacedName> {
    let has_outdated_settings = |key: &NamespacedName| {
        observed
            .workloads
            .get(key)
            .is_some_and(|deployed| !input.checksums.is_applied(key, &deployed.manifest_checksum))
    };
    input
        .desired
        .workloads
        .iter()
        .map(|workload| &workload.key)
        .filter(|key| has_outdated_settings(key))
        .collect()
}
