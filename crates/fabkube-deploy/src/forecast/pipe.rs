//! Why `fabkube render | kubectl apply -f -` would not carry out a change.

use super::Change;
use super::steps::left_behind;
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_diagnostics::{Code, Stop};
use fabkube_kubernetes::offline;
use fabkube_network::agent::{AgentConfig, JobRunner};
use fabkube_network::names;
use fabkube_reconcile::action::{Action, JoinSource, Step};
use fabkube_reconcile::observed::ObjectState;
use fabkube_reconcile::{Observed, RunLimits, RunMode};
use std::collections::BTreeMap;

/// Who can take a step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Actor {
    /// The step needs nothing but the manifests.
    Kubectl,
    /// A Job or the operator takes the step, unless its own rules forbid that.
    Agent,
    /// Only `fabkube apply` takes the step. The text follows "cannot".
    Apply(&'static str),
}

impl Change {
    fn agents(&self) -> &AgentConfig {
        &self.head.build.generated.network.agents
    }

    pub(super) fn runs_scripts(&self) -> bool {
        self.agents().job_runner() == Some(JobRunner::Scripts)
    }

    /// The name of the agent that sets up the network; `None` if the manifests have no agent.
    fn agent_name(&self) -> Option<&'static str> {
        match self.agents() {
            AgentConfig {
                operator: Some(_), ..
            } => Some("the operator"),
            AgentConfig { has_jobs: true, .. } => Some("the Job"),
            _ => None,
        }
    }

    pub(super) fn reason_for_pipe(&self, observed: &Observed) -> String {
        let mut condition = String::new();
        if !self.image_steps(observed).is_empty() {
            condition += ", after `fabkube chaincode build`";
        }
        let additions = &self.head.build.generated.stores.additions;
        if self.base.is_some() && !(additions.keys.is_empty() && additions.blocks.is_empty()) {
            condition += "; with `--frozen`, first commit the files that `render` generates";
        }
        match self.agent_name() {
            Some(agent) => format!("kubectl and {agent} can take each step{condition}"),
            None => format!("it changes only Kubernetes objects{condition}"),
        }
    }

    /// Why these steps, of which none is destructive, need `fabkube apply`. `observed` is the
    /// network before them.
    pub(super) fn obstacle_to_pipe(
        &self,
        steps: &[Step],
        observed: Observed,
    ) -> Result<Option<String>, Stop> {
        if self.runs_scripts() {
            let deployed = self.base.as_ref().map(|base| &base.build);
            if let Some(refusal) = self.head.build.refusal_by_scripts(deployed)? {
                return Ok(Some(refusal));
            }
        }

        if let Some(refusal) = self.refusal_by_kubectl() {
            return Ok(Some(refusal));
        }

        let agent = self.agent_name();
        let cannot = |task| Some(format!("{} cannot {task}", agent.unwrap_or("kubectl")));
        if !self.running_blocks.is_empty() {
            return Ok(cannot(
                "take back the genesis block that the network runs with",
            ));
        }
        if self.changes_state_database() {
            return Ok(cannot("change the state database of a peer"));
        }
        if !self.head.ca_rotations().is_empty() {
            return Ok(cannot("replace a CA"));
        }

        if let Some(channel) = self.returning_channel() {
            return Ok(cannot(&format!(
                "bring back the removed channel `{channel}`"
            )));
        }
        if let Some(secret) = self.dropped_secret_of_job() {
            return Ok(cannot(&format!(
                "delete an administrator's keys (Secret: {secret})"
            )));
        }

        let mut needs_agent = false;
        for step in steps {
            match self.actor_of(step, &observed.inventory.objects) {
                Actor::Kubectl => {}
                Actor::Agent if agent.is_some() => needs_agent = true,
                Actor::Agent => {
                    let label = step.label();
                    return Ok(Some(format!(
                        "the manifests have no Job for a step ({label})"
                    )));
                }
                Actor::Apply(task) => return Ok(cannot(&format!("{task} ({})", step.label()))),
            }
        }
        if needs_agent && !self.runs_scripts() {
            return Ok(self.objection_of_agents(observed));
        }
        Ok(None)
    }

    /// Why kubectl would refuse an object that `apply` accepts, or does not need.
    fn refusal_by_kubectl(&self) -> Option<String> {
        // Whoever has deployed such an object already uses `kubectl apply --server-side`.
        let had_large_object = self
            .base
            .iter()
            .flat_map(|base| base.manifests.iter())
            .any(|(_, comparable)| comparable.size_problem.is_some());
        self.head.manifests.iter().find_map(|(object, comparable)| {
            if let Some(problem) = &comparable.size_problem
                && (problem.code == Code::ObjectTooLarge || !had_large_object)
            {
                return Some(problem.message.clone());
            }
            let ObjectKey { kind, key } = object;
            match &self.differences.edit_of(object)?.state {
                ObjectState::Rejected { reason, .. } => Some(format!(
                    "kubectl cannot update the {kind} `{key}`: {reason}"
                )),
                _ => None,
            }
        })
    }

    /// A channel of the files that BASE has removed. Its record stays in the cluster, and stops the
    /// Job (`unfinished` in `check_record`).
    fn returning_channel(&self) -> Option<&String> {
        let lock = &self.base.as_ref()?.build.generated.stores.new_lock;
        let desired = &self.head.input.desired;
        lock.removed_channels
            .iter()
            .find(|name| desired.channel(name).is_some())
    }

    /// A Secret that only the Job of BASE has needed.
    fn dropped_secret_of_job(&self) -> Option<&NamespacedName> {
        let job_objects = &self.base.as_ref()?.manifests.jobs;
        job_objects
            .keys()
            .find(|object| object.kind == "Secret" && self.head.manifests.get(object).is_none())
            .map(|object| &object.key)
    }

    /// Corrects the deletions of a change that the pipe deploys. Agents delete only chaincode
    /// servers and Services, and kubectl deletes nothing.
    pub(super) fn mark_objects_left_by_pipe(steps: &mut [Step]) {
        for step in steps {
            if let Action::Delete(object) = &step.action
                && !matches!(object.kind.as_str(), "Deployment" | "Service")
            {
                *step = left_behind(object);
            }
        }
    }

    fn actor_of(&self, step: &Step, objects: &BTreeMap<ObjectKey, ObjectState>) -> Actor {
        match &step.action {
            Action::Apply(_) | Action::DisplayOnly | Action::Wait => Actor::Kubectl,
            Action::Recreate(_) | Action::GrowVolume { .. } => Actor::Apply("change volumes"),
            Action::Delete(object) => self.actor_of_deletion(object, &objects[object]),
            Action::Start { .. } => Actor::Apply("start a stopped node"),
            Action::Leave { .. } => Actor::Apply("take an orderer out of a channel"),
            Action::Join {
                from: JoinSource::Snapshot(_),
                ..
            } => Actor::Apply("copy a snapshot"),
            // The scripts have their own rules for updates, and skip those of renewed consenters.
            Action::UpdateConfig { .. }
                if !self.runs_scripts() && !step.awaited_orgs.is_empty() =>
            {
                Actor::Apply("collect the signatures of other companies")
            }
            Action::CallLifecycle { .. }
                if self.runs_scripts() && !step.awaited_orgs.is_empty() =>
            {
                Actor::Apply("wait for the approvals of other companies")
            }
            Action::Restart { .. }
            | Action::Join { .. }
            | Action::CreateChannel { .. }
            | Action::UpdateConfig { .. }
            | Action::Install { .. }
            | Action::CallLifecycle { .. }
            | Action::WriteRecord(_)
            | Action::WriteDigests { .. }
            | Action::WriteHosts { .. }
            | Action::MarkVolume { .. }
            | Action::ProtectVolume(_)
            | Action::UnprotectVolume(_) => Actor::Agent,
        }
    }

    fn actor_of_deletion(&self, object: &ObjectKey, state: &ObjectState) -> Actor {
        // Each version of the nodes' scripts has its own ConfigMap, and an unused one does nothing.
        if object.kind == "ConfigMap" && object.key.name.contains("-scripts-") {
            return Actor::Kubectl;
        }

        let network = &self.head.build.generated.network;
        let is_old_server =
            matches!(state, ObjectState::Extra { component, .. } if component == names::CHAINCODE);
        let is_closed_service = || {
            let agents = [network.job_agents(), network.operator_agents()];
            agents.iter().flatten().any(|agent| {
                agent.workload.namespace == object.key.namespace
                    && agent.closed_services.contains(&object.key.name)
            })
        };
        if is_old_server || (object.kind == "Service" && is_closed_service()) {
            Actor::Agent
        } else {
            Actor::Apply("delete what your files no longer have")
        }
    }

    /// Whether a peer that keeps running changes between LevelDB and CouchDB.
    pub(super) fn changes_state_database(&self) -> bool {
        let had_couchdb: BTreeMap<_, _> = self
            .base
            .iter()
            .flat_map(|base| &base.input.desired.nodes)
            .map(|node| (&node.key, node.couchdb.is_some()))
            .collect();
        self.head.input.desired.nodes.iter().any(|node| {
            had_couchdb
                .get(&node.key)
                .is_some_and(|had_couchdb| *had_couchdb != node.couchdb.is_some())
        })
    }

    /// The first problem of an agent that runs fabkube, once kubectl has applied the manifests.
    fn objection_of_agents(&self, mut observed: Observed) -> Option<String> {
        let states = std::mem::take(&mut observed.inventory.objects);
        for (object, comparable) in &self.head.manifests.network {
            if states
                .get(object)
                .is_none_or(|state| *state == ObjectState::Missing)
                && let Some(workload) = offline::healthy_workload(&object.key, &comparable.manifest)
            {
                observed.workloads.insert(object.key.clone(), workload);
            }
        }

        let mut input = self.head.input.clone();
        let mut orgs_by_namespace = BTreeMap::<_, Vec<_>>::new();
        for org in &self.head.input.desired.orgs {
            let namespace = &org.msp_secret.namespace;
            orgs_by_namespace.entry(namespace).or_default().push(org);
        }
        // All agents have the same bundle, whose checksum is empty here.
        let bundle_in =
            |namespace: &str| NamespacedName::new(namespace, &names::operator(&input.desired.name));
        let bundles: Vec<_> = orgs_by_namespace
            .keys()
            .map(|name| bundle_in(name))
            .collect();
        for bundle in &bundles {
            let checksums = &mut observed.inventory.bundle_checksums;
            checksums.insert(bundle.clone(), String::new());
        }

        for (bundle, orgs) in bundles.into_iter().zip(orgs_by_namespace.values()) {
            input.limits = RunLimits {
                mode: RunMode::Agent { bundle },
                orgs: Some(orgs.iter().map(|org| org.name.clone()).collect()),
                signer_msp_ids: orgs.iter().map(|org| org.msp_id.clone()).collect(),
                ..RunLimits::default()
            };
            if let Some(problem) = fabkube_reconcile::plan(&input, &observed).problems().next() {
                let agent = self.agent_name()?;
                return Some(format!("{agent} would stop: {}", problem.message));
            }
        }
        None
    }
}
