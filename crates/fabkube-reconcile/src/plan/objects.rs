//! Kubernetes objects: applying them, enlarging volumes, and deleting what the files no longer
//! have.

use super::draft::Plan;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, Effect, Step};
use crate::hazard::{Harm, Opening};
use crate::observed::{ObjectChange, ObjectState, PackageUse};
use fabkube_desired::{CouchDbLocation, NamespacedName, ObjectKey};
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::{JoinBy, Role, names, parse_quantity};
use std::collections::{BTreeMap, BTreeSet};

/// The steps for objects that differ from their manifests.
pub(super) struct ObjectsPlan {
    pub plan: Plan,
    /// Whether an object changes before any pod may restart.
    pub has_pending_changes: bool,
}

/// The order in which objects are applied.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ApplyStage {
    Namespaces,
    OtherObjects,
    Workloads,
}

impl ApplyStage {
    fn for_object(object: &ObjectKey) -> Self {
        if object.kind == "Namespace" {
            Self::Namespaces
        } else if object.is_workload() {
            Self::Workloads
        } else {
            Self::OtherObjects
        }
    }
}

/// The remedy for an object that another tool has applied.
fn skip_manifests_help(tool: &str) -> String {
    format!("{tool} has applied this object: let it apply the change, and add `--skip-manifests`")
}

/// The remedy for an object that another tool has applied, while consenters get new keys. The tool
/// would replace all keys at once.
fn take_over_help(tool: &str) -> String {
    format!(
        "{tool} has applied this object, but orderers must get their new keys one by one: pause \
         Argo CD or Flux, and accept this step"
    )
}

impl<'a> Planner<'a> {
    /// Plans the steps that apply manifests and enlarge volumes. Namespaces come first, and
    /// workloads after everything that their pods mount.
    pub(super) fn plan_objects(&self) -> ObjectsPlan {
        let mut plan = Plan::default();
        if self.scope.applies_manifests() {
            self.plan_volumes(&mut plan);
            self.check_claim_templates(&mut plan);
        } else {
            // Without manifests, only the nodes whose next pods were refused have a state.
            let pod_refusals = self
                .observed
                .inventory
                .objects
                .iter()
                .filter(|(object, _)| object.is_workload())
                .filter_map(|(object, state)| self.reason_not_to_apply(object, state));
            for problem in pod_refusals.chain(self.immutable_volume_problem()) {
                plan.refuse(problem);
            }
        }

        let help_for_tool = if self.is_rotating_orderer_keys() {
            take_over_help
        } else {
            skip_manifests_help
        };
        let mut applicable_steps = Vec::new();
        for object in self.scope.objects() {
            let state = self
                .observed
                .inventory
                .objects
                .get(object)
                .unwrap_or(&ObjectState::Missing);
            if let Some(problem) = self.reason_not_to_apply(object, state) {
                plan.refuse(problem);
            }
            match apply_step(object, state, help_for_tool) {
                Some(step) if self.key_rotation.holds_back_object(object, self.facts) => {
                    plan.add(step.deferred());
                }
                Some(step) if has_pods(object) && self.must_keep_pods(&object.key) => {
                    plan.add(Step {
                        dependent_workload: Some(object.key.clone()),
                        ..step.deferred()
                    });
                }
                Some(step) => applicable_steps.push((object, step)),
                None => {}
            }
        }

        let earliest_stage = applicable_steps
            .iter()
            .map(|(object, _)| ApplyStage::for_object(object))
            .min();
        for (object, step) in applicable_steps {
            let is_earliest_stage = earliest_stage == Some(ApplyStage::for_object(object));
            plan.add(Step {
                dependent_workload: object.is_workload().then(|| object.key.clone()),
                ..step.deferred_if(!is_earliest_stage)
            });
        }
        ObjectsPlan {
            plan,
            has_pending_changes: earliest_stage.is_some(),
        }
    }

    /// Why the manifest of an object cannot be applied. No setting corrects an object that the
    /// user has added, so its remedy names the template.
    fn reason_not_to_apply(&self, object: &ObjectKey, state: &ObjectState) -> Option<Problem> {
        let problem = refusal_of(object, state)?;
        let is_of_other_tool = matches!(
            state,
            ObjectState::Rejected {
                applying_tool: Some(_),
                ..
            }
        );
        match self.input.project.user_templates.get(object) {
            Some(template) if !is_of_other_tool => Some(problem.help(format!(
                "correct this in your template `{template}`, or ask the cluster's administrator"
            ))),
            _ => Some(problem),
        }
    }

    /// Whether a workload must not change yet, because Kubernetes might replace its pods.
    fn must_keep_pods(&self, workload: &NamespacedName) -> bool {
        self.awaits_secret(workload) || self.deleted_claims.are_kept_by(workload)
    }

    fn is_rotating_orderer_keys(&self) -> bool {
        let rotation = &self.key_rotation;
        rotation.rotating_consenter.is_some()
            || rotation
                .held_back_nodes
                .iter()
                .any(|node| node.role == Role::Orderer)
    }

    /// The refusal if the files change the volumes of a StatefulSet that another tool has to apply.
    /// That tool cannot do it, so waiting is useless.
    fn immutable_volume_problem(&self) -> Option<Problem> {
        let key = self
            .observed
            .changed_volumes(&self.input.project)
            .map(|volume| &volume.workload)
            .find(|key| self.unapplied_workloads.contains(key))?;
        let message = format!("Kubernetes cannot change the volumes of the StatefulSet `{key}`");
        let help = advice!(
            "restore its `storage` in {}, or run {} without `--skip-manifests`; for Helm, Argo CD \
             and Flux, see `fabkube explain FK0921`",
            ValuesFile,
            command::apply()
        );
        Some(Problem::new(Code::ImmutableVolume, message).help(help))
    }

    /// Whether a peer fills another database from its blocks when it starts.
    fn rebuilds_state(&self, peer: &NamespacedName) -> bool {
        self.desired.version.features().rebuild_empties_couchdb
            && self.desired.node(peer).is_some_and(|peer| {
                peer.join_by != JoinBy::Snapshot && peer.couchdb != Some(CouchDbLocation::External)
            })
    }

    /// Refuses impossible changes of claim templates. Not all peers can change their state
    /// database, and Kafka's volumes never change.
    fn check_claim_templates(&self, plan: &mut Plan) {
        let desired_volumes: BTreeSet<_> = self
            .input
            .project
            .volumes
            .iter()
            .map(|volume| (&volume.workload, volume.name))
            .collect();
        let inventory = &self.observed.inventory;
        let has_claim = |workload: &NamespacedName, template_name| {
            inventory
                .claims
                .contains_key(&workload.claim_for_template(template_name))
        };

        for (ObjectKey { kind, key }, state) in &inventory.objects {
            let has_couchdb = match state {
                ObjectState::Changed(ObjectChange {
                    outdated_claim_templates: Some(deployed_templates),
                    ..
                }) => deployed_templates.iter().any(|name| name == "couchdb"),
                // Claims outlive their StatefulSet.
                ObjectState::Missing if kind == "StatefulSet" => has_claim(key, "couchdb"),
                _ => continue,
            };
            let workload_exists = *state != ObjectState::Missing;
            let wants_data_volume = desired_volumes.contains(&(key, "data"));
            let wants_couchdb = desired_volumes.contains(&(key, "couchdb"));
            // Only nodes and CAs have desired volumes; other volumes, such as Kafka's, are fixed.
            if workload_exists && !wants_data_volume {
                let message = format!("the volumes of `{key}` cannot change");
                refuse_volume_change_once(message, "restore its `storage`", plan);
            } else if has_claim(key, "data")
                && has_couchdb != wants_couchdb
                && !self.rebuilds_state(key)
            {
                let message = format!("the peer `{key}` cannot change its state database");
                refuse_volume_change_once(message, "restore its `stateDatabase`", plan);
            }
        }
    }

    fn plan_volumes(&self, plan: &mut Plan) {
        let managed_workloads: BTreeSet<_> = self
            .scope
            .managed_workloads()
            .map(|workload| &workload.key)
            .collect();
        for volume in &self.input.project.volumes {
            let workload = &volume.workload;
            let storage = &volume.storage;
            if !managed_workloads.contains(workload) {
                continue;
            }
            let claim_key = workload.claim_for_template(volume.name);
            let Some(claim) = self.observed.inventory.claims.get(&claim_key) else {
                continue;
            };

            let old_size = &claim.size;
            let new_size = &storage.size;
            let shrinks = parse_quantity(new_size) < parse_quantity(old_size);
            let grows = parse_quantity(new_size) > parse_quantity(old_size);
            let size_remedy = format!("set its `storage.size` to {old_size} again");
            if let Some(class) = &storage.class
                && claim.storage_class.as_ref() != Some(class)
            {
                let message =
                    format!("the volume `{claim_key}` cannot move to the class `{class}`");
                refuse_volume_change_once(message, "restore its `storage.className`", plan);
            } else if shrinks {
                let message =
                    format!("the volume `{claim_key}` cannot shrink from {old_size} to {new_size}");
                refuse_volume_change_once(message, &size_remedy, plan);
            } else if let Some(reason) = &claim.resize_error {
                let message = format!(
                    "the volume `{claim_key}` cannot grow from {old_size} to {new_size}: {reason}"
                );
                refuse_volume_change_once(message, &size_remedy, plan);
            } else if grows {
                let grow = Action::GrowVolume {
                    claim: claim_key.clone(),
                    size: new_size.clone(),
                };
                let step = Step::new(grow, Effect::Change, "enlarge volume", &claim_key);
                plan.add(step.with_reason(format!("{old_size} → {new_size}")));
            }
        }
    }

    /// Plans the deletion of objects that the files no longer have. It comes after the steps
    /// of `earlier_plan`, when no channel needs them.
    pub(super) fn plan_deletions(&self, views: &[ChannelView<'a>], earlier_plan: &Plan) -> Plan {
        let mut plan = Plan::default();
        let serving_servers = self.serving_servers(earlier_plan);
        let mut deletable_objects = self.deletable_objects();
        deletable_objects.retain(|(object, _)| !serving_servers.contains(&object.key));
        if deletable_objects.is_empty() {
            return plan;
        }

        let package_uses = self.outdated_package_uses();
        let project_namespaces = self.scope.project_namespaces();
        let mut must_defer = !earlier_plan.steps.is_empty() || !earlier_plan.obstacles.is_empty();
        let mut deferrable_steps = Vec::new();
        for (object, component) in deletable_objects {
            let key = &object.key;
            let hazard_id_parts = [object.kind.as_str(), &key.qualified()];
            let title = format!("delete {}", object.kind);
            let mut step = Step::new(Action::Delete(object.clone()), Effect::Remove, title, key);
            if object.kind == "StatefulSet" {
                step = step.with_hazard(self.harm_of_removing(key).identified_by(&hazard_id_parts));
                if component == Role::Peer.as_str() {
                    step.hazards.extend(self.desertions_by_removing(key));
                }
            } else if object.is_workload()
                && component == names::CHAINCODE
                && let Some(server) = self.observed.workloads.get(key)
                && let Some(package_id) = &server.package_id
                && let Some(server_uses) = package_uses.get(package_id)
            {
                let msp_id = self.msp_id_of_extra(object).unwrap_or_default();
                for package_use in server_uses {
                    if is_ended_by_other_steps(package_use, msp_id, views) {
                        must_defer = true;
                    } else {
                        let channel = package_use.channel.clone();
                        step = step.with_hazard(
                            Harm::RemovesChaincodeServer { channel }
                                .identified_by(&hazard_id_parts),
                        );
                    }
                }
            }

            if let Some(ObjectState::Extra {
                guards_pods: true, ..
            }) = self.observed.inventory.objects.get(object)
            {
                let harm = Harm::OpensNetwork(Opening::DropsPolicy);
                step = step.with_hazard(harm.identified_by(&hazard_id_parts));
            }
            if !project_namespaces.contains(key.namespace.as_str()) {
                step.subject = key.qualified();
                let namespace = key.namespace.clone();
                step = step.with_hazard(
                    Harm::DeletesInUnlistedNamespace { namespace }.identified_by(&hazard_id_parts),
                );
            }

            let step = step.with_reason("not in your files");
            match component {
                // Delete an old operator immediately, or it would undo the changes of this run.
                names::OPERATOR => plan.add(step),
                // An expelled orderer gets no more blocks, but keeps its connections open. Its peers
                // would wait there for the next block, and the earlier steps for these peers.
                _ if component == Role::Orderer.as_str()
                    && earlier_plan.obstacles.is_empty()
                    && self.is_expelled_node(object, views) =>
                {
                    plan.add(step);
                }
                _ => deferrable_steps.push(step),
            }
        }

        // A commit that waits for other companies needs the old servers, but no old node.
        let waits_only_for_commits = earlier_plan.obstacles.is_empty()
            && !earlier_plan.steps.is_empty()
            && (earlier_plan.steps.iter()).all(|step| self.awaited_definition(step).is_some());
        for step in deferrable_steps {
            let may_go_ahead = waits_only_for_commits && step.deletes_stateful_set();
            plan.add(step.deferred_if(must_defer && !may_go_ahead));
        }
        plan
    }

    /// Whether an object is the StatefulSet of a node whose org is known to be in no channel.
    fn is_expelled_node(&self, object: &ObjectKey, views: &[ChannelView<'a>]) -> bool {
        let msp_id = self
            .observed
            .workloads
            .get(&object.key)
            .and_then(|workload| workload.msp_id.as_deref());
        object.kind == "StatefulSet"
            && msp_id.is_some_and(|msp_id| views.iter().all(|view| view.runs_without_msp(msp_id)))
    }

    /// What deleting a StatefulSet destroys.
    fn harm_of_removing(&self, stateful_set: &NamespacedName) -> Harm {
        let claims = self.observed.deleted_claims([stateful_set]).unprotected;
        if claims.is_empty() {
            Harm::RemovesNode
        } else {
            Harm::LosesDeletedClaims { claims }
        }
    }

    /// The MSP ID of the org that owns an object which the files no longer have.
    fn msp_id_of_extra(&self, object: &ObjectKey) -> Option<&str> {
        let ObjectState::Extra { org: name, .. } = self.observed.inventory.objects.get(object)?
        else {
            return None;
        };
        let org = self.desired.orgs.iter().find(|org| org.name == *name)?;
        Some(&org.msp_id)
    }

    /// The objects of managed orgs that the files no longer have, each with its component.
    pub(super) fn deletable_objects(&self) -> Vec<(&'a ObjectKey, &'a str)> {
        let project = &self.input.project;
        let mut objects = Vec::new();
        for (object, state) in &self.observed.inventory.objects {
            if let ObjectState::Extra { org, component, .. } = state
                && self.scope.manages(org)
                && project.can_own(self.desired, &object.key.namespace, component)
            {
                objects.push((object, component.as_str()));
            }
        }
        objects
    }

    /// The uses of each package by the peers that no longer get it. Any other peer calls a server
    /// that the files have, even if a removed server has the same package, as with `servers: peer`.
    fn outdated_package_uses(&self) -> BTreeMap<&'a String, Vec<&'a PackageUse>> {
        let mut uses = BTreeMap::<_, Vec<_>>::new();
        for (key, peer) in &self.observed.nodes {
            let wanted = self.facts.installs.get(key);
            for (package, peer_uses) in peer.packages.iter().flatten().flatten() {
                if !wanted.is_some_and(|wanted| wanted.contains(package)) {
                    uses.entry(package).or_default().extend(peer_uses);
                }
            }
        }
        uses
    }
}

/// Whether Kubernetes creates pods for an object.
fn has_pods(object: &ObjectKey) -> bool {
    object.is_workload() || object.kind == "CronJob"
}

/// Refuses a change of a volume, unless the plan already refuses one: they usually have the same
/// cause.
fn refuse_volume_change_once(message: String, remedy: &str, plan: &mut Plan) {
    let is_already_refused = plan
        .refusals
        .iter()
        .any(|refusal| refusal.code == Code::ImmutableVolume);
    if is_already_refused {
        return;
    }
    let help = advice!(
        "{remedy} in {}; `fabkube explain backup` says how to move the ledgers to other volumes",
        ValuesFile
    );
    plan.refuse(Problem::new(Code::ImmutableVolume, message).help(help));
}

/// The step that makes an object equal to its manifest. `help_for_tool` is for objects of other
/// tools.
fn apply_step(
    object: &ObjectKey,
    state: &ObjectState,
    help_for_tool: fn(&str) -> String,
) -> Option<Step> {
    let ObjectKey { kind, key } = object;
    let (effect, verb) = match state {
        ObjectState::Missing => (Effect::Add, "create"),
        ObjectState::Unadopted => (Effect::None, "adopt"),
        ObjectState::Changed(_) => (Effect::Change, "update"),
        ObjectState::Deleting => {
            let reason = format!("Kubernetes is deleting this {kind}");
            return Some(Step::wait_only(key, reason));
        }
        ObjectState::Same
        | ObjectState::Stale(_)
        | ObjectState::InOtherNetwork(_)
        | ObjectState::Extra { .. }
        | ObjectState::Rejected { .. }
        | ObjectState::PodRefused(_)
        | ObjectState::NameTaken => return None,
    };

    let title = format!("{verb} {kind}");
    let mut step = Step::new(Action::Apply(object.clone()), effect, title, key);
    if let ObjectState::Changed(change) = state {
        step.details.clone_from(&change.fields);
        if let Some(other_tool) = change.applying_tool {
            step.details.push(help_for_tool(other_tool));
        }
        step.last_writer.clone_from(&change.last_writer);
        if change.outdated_claim_templates.is_some() {
            // Kubernetes cannot update the claim templates of a StatefulSet.
            step.action = Action::Recreate(object.clone());
        }
        if let Some(opening) = change.opening {
            let harm = Harm::OpensNetwork(opening);
            step = step.with_hazard(harm.identified_by(&[kind, &key.qualified()]));
        }
        if change.is_unowned {
            step.subject = key.qualified();
            step = step.with_hazard(Harm::TakesOverObject.identified_by(&[kind, &key.qualified()]));
        }
    }
    Some(step)
}

/// Why the manifest of an object cannot be applied, with the remedy for a built-in object.
fn refusal_of(object: &ObjectKey, state: &ObjectState) -> Option<Problem> {
    let ObjectKey { kind, key } = object;
    match state {
        ObjectState::Rejected {
            reason,
            applying_tool,
        } => {
            let message = format!("the cluster rejects the {kind} `{key}`: {reason}");
            let is_port_taken = reason.contains("port is already allocated");
            let help = match (kind.as_str(), applying_tool) {
                (_, Some(tool)) => skip_manifests_help(tool).into(),
                ("Namespace", None) => advice!(
                    "if the cluster's administrator creates it, write `namespaces: {{create: \
                     false}}` in {}",
                    ValuesFile
                ),
                ("NetworkPolicy", None) => advice!(
                    "get the rights in `fabkube explain troubleshoot`, or write `networkPolicies: \
                     {{enabled: false, protectServers: false}}` in {}",
                    ValuesFile
                ),
                ("Service", None) if is_port_taken => {
                    advice!(
                        "{} shows which Service has this port; if the node has moved, delete its \
                         old Service, and otherwise set another `nodePort` in {}",
                        command::kubectl("get services -A"),
                        ValuesFile
                    )
                }
                (_, None) => advice!(
                    "correct the setting in {}, or get the rights in `fabkube explain \
                     troubleshoot`; if another tool applies the manifests, add `--skip-manifests`",
                    ValuesFile
                ),
            };
            Some(Problem::new(Code::ObjectRejected, message).help(help))
        }
        ObjectState::PodRefused(reason) => {
            let message = format!("the cluster would refuse the pods of `{key}`: {reason}");
            let help = advice!(
                "correct the section of each container in {} (`peer`, `couchdb`, `orderer`, \
                 `chaincode`, …), such as with `resources: {{limits: {{cpu: 1, memory: 1Gi}}}}`, \
                 or in your overlay, or ask the cluster's administrator",
                ValuesFile
            );
            Some(Problem::new(Code::ObjectRejected, message).help(help))
        }
        ObjectState::NameTaken => {
            let NamespacedName { namespace, name } = key;
            let message = format!(
                "the address of another company's node would replace the {kind} \
                 `{namespace}/{name}`"
            );
            let help = "ask that company to use another namespace, or to set a `host` in \
                        `expose`, and import its new file";
            Some(Problem::new(Code::ForbiddenRedirect, message).help(help))
        }
        _ => None,
    }
}

/// Whether other steps end this use by an org: by its new approval, or because peers leave the
/// channel.
fn is_ended_by_other_steps(
    package_use: &PackageUse,
    msp_id: &str,
    views: &[ChannelView<'_>],
) -> bool {
    let Some(view) = views.iter().find(|view| view.name() == package_use.channel) else {
        return true;
    };
    view.desired.chaincodes.iter().any(|chaincode| {
        chaincode.name == package_use.chaincode && view.desired.must_approve(msp_id, chaincode)
    })
}
