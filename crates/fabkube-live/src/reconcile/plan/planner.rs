//! The input of a plan, and the questions about nodes that all stages ask.

use crate::reconcile::Observed;
use crate::reconcile::damage::{Damage, diagnose};
use crate::reconcile::observed::{Ledger, Object, Pod, PodState};
use fabkube_generate::desired::Desired;
use fabkube_generate::desired::{Key, Node, ObjectKey, Workload};
use std::collections::{BTreeMap, BTreeSet};

/// Labels and annotations of a workload do not affect its pods.
const POD_TEMPLATE: &str = "spec.template.";

pub(super) struct Planner<'a> {
    pub desired: &'a Desired,
    pub observed: &'a Observed,
    /// Workloads whose pod template is about to change.
    pub changing: BTreeSet<&'a Key>,
    /// Workloads whose manifests others have not applied yet.
    pub unapplied: BTreeSet<&'a Key>,
    /// The workloads that do not run as the files say yet, by org.
    pub starting: BTreeMap<&'a str, Vec<&'a Key>>,
    pub rotation: Rotation<'a>,
    pub damage: Vec<Damage>,
}

/// The consenters whose new keys a channel does not have yet. See [`Planner::rotation`].
#[derive(Default)]
pub(super) struct Rotation<'a> {
    /// The one that changes now.
    pub turn: Option<&'a Key>,
    /// Whether that has begun, so that waiting helps nobody.
    pub has_begun: bool,
    /// Those that must keep their old keys for now, and the peers that stay stopped.
    pub held: Vec<&'a Node>,
}

impl Rotation<'_> {
    pub fn holds(&self, node: &Node) -> bool {
        self.held.iter().any(|other| other.key == node.key)
    }

    pub fn holds_object(&self, object: &ObjectKey) -> bool {
        let is_of = |node: &&Node| match &*object.kind {
            "StatefulSet" => object.key == node.key,
            "Secret" => {
                object.key.namespace == node.key.namespace
                    && node.secrets.contains_key(&object.key.name)
            }
            _ => false,
        };
        self.held.iter().any(is_of)
    }
}

/// Whether a node has a channel.
#[derive(Clone, Copy)]
pub(super) enum Presence<'a> {
    Has(&'a Ledger),
    Lacks,
    /// It does not run, and has no volume yet.
    New,
    Unknown,
}

impl<'a> Planner<'a> {
    pub fn new(desired: &'a Desired, observed: &'a Observed) -> Self {
        let changes_pods = |object: &&ObjectKey| match observed.inventory.objects.get(object) {
            Some(Object::Changed(changed)) if object.is_workload() => changed
                .fields
                .iter()
                .any(|field| field.starts_with(POD_TEMPLATE)),
            _ => false,
        };
        let is_unapplied = |workload: &&Workload| {
            let found = observed.workloads.get(&workload.key);
            found.is_some_and(|found| !workload.settings.is_subset(&found.settings))
        };
        let changing = desired.objects().iter().filter(changes_pods);
        let unapplied = desired.workloads.iter().filter(is_unapplied);
        let planner = Self {
            desired,
            observed,
            changing: changing.map(|object| &object.key).collect(),
            unapplied: unapplied.map(|workload| &workload.key).collect(),
            starting: BTreeMap::new(),
            rotation: Rotation::default(),
            damage: diagnose(desired, observed),
        };

        let mut starting = BTreeMap::<_, Vec<_>>::new();
        for workload in &desired.workloads {
            if planner.changing.contains(&workload.key) || planner.fault(workload).is_some() {
                starting
                    .entry(&*workload.org)
                    .or_default()
                    .push(&workload.key);
            }
        }
        Self {
            starting,
            ..planner
        }
    }

    pub fn managed_nodes(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        let desired = self.desired;
        desired
            .nodes
            .iter()
            .filter(|node| desired.manages(&node.org))
    }

    pub fn pod(&self, node: &Node) -> Option<&'a Pod> {
        self.observed.pod(node)
    }

    pub fn is_ready(&self, node: &Node) -> bool {
        self.pod(node)
            .is_some_and(|pod| pod.state == PodState::Ready)
    }

    /// Whether a node has to restart for the settings in the files.
    pub fn is_outdated(&self, node: &Node) -> bool {
        let is_changing = || self.observed.workloads[&node.key].is_changing;
        self.pod(node).is_some_and(|pod| {
            pod.is_outdated || self.changing.contains(&node.key) || is_changing()
        })
    }

    /// Whether a node has a pod with the settings and the keys in the files.
    pub fn is_current(&self, node: &Node) -> bool {
        self.pod(node).is_some() && !self.is_outdated(node) && !self.unapplied.contains(&node.key)
    }

    pub fn is_damaged(&self, node: &Node) -> bool {
        self.damage.iter().any(|damage| damage.is_of(&node.key))
    }

    pub fn is_new(&self, node: &Node) -> bool {
        let observed = self.observed;
        !observed.nodes.contains_key(&node.key)
            && !observed.hidden.contains_key(&node.key.namespace)
            && !observed
                .inventory
                .claims
                .contains_key(&node.key.claim("data"))
    }

    pub fn presence(&self, node: &Node, channel: &str) -> Presence<'a> {
        let found = self.observed.nodes.get(&node.key);
        let found = found.filter(|found| found.anonymous.is_none());
        match found.and_then(|found| Some(found.ledgers.as_ref().ok()?.get(channel))) {
            Some(Some(Ok(ledger))) => Presence::Has(ledger),
            // Only its own agent can tell a follower from an empty orderer.
            _ if self.desired.is_partner(&node.key.namespace) => Presence::Unknown,
            Some(None) if self.is_damaged(node) => Presence::Unknown,
            Some(None) => Presence::Lacks,
            None if self.is_new(node) => Presence::New,
            Some(Some(Err(_))) | None => Presence::Unknown,
        }
    }

    /// Why a workload does not work.
    pub fn fault(&self, workload: &Workload) -> Option<&'static str> {
        match self.observed.workloads.get(&workload.key) {
            None => Some("not deployed"),
            Some(_) if self.unapplied.contains(&workload.key) => {
                Some("its manifest has not been applied yet")
            }
            // It becomes ready only after this run.
            Some(found) if workload.is_operator() => {
                let runs = found.pods.iter().any(|pod| pod.is_running) && !found.is_changing;
                (!runs).then_some("the pod does not run")
            }
            Some(found) if !found.is_ready() || found.is_changing => Some("the pod is not ready"),
            Some(_) => None,
        }
    }
}
