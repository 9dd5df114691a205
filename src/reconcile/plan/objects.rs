//! Kubernetes objects: applying them, enlarging volumes, and deleting what the files no longer have.

use super::{Planner, View, earlier};
use crate::channel::Part;
use crate::diag::{Code, Problem};
use crate::network::{Role, names, quantity};
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::desired::{Key, ObjectKey, Volume};
use crate::reconcile::observed::{Changed, Object, PackageUse};
use std::collections::{BTreeMap, BTreeSet};

/// Labels and annotations of a workload do not affect its pods.
const POD_TEMPLATE: &str = "spec.template.";

impl<'a> Planner<'a> {
    /// The steps for objects that differ from their manifests.
    pub(super) fn objects(&mut self) -> Vec<(&'a ObjectKey, Step)> {
        let Some(objects) = &self.desired.objects else {
            return Vec::new();
        };
        self.volumes();
        self.check_templates();
        objects
            .iter()
            .filter_map(|it| Some((it, self.object(it)?)))
            .collect()
    }

    /// Applies namespaces first, and workloads after everything that their pods mount.
    pub(super) fn apply(&mut self, steps: Vec<(&'a ObjectKey, Step)>) {
        let (held, steps): (Vec<_>, Vec<_>) = steps
            .into_iter()
            .partition(|it| self.rotation.holds_object(it.0));
        for (_, step) in held {
            self.add(step.after(Some(Wait::Earlier)));
        }

        let stage = |it: &ObjectKey| (it.kind != "Namespace", it.is_workload());
        let first = steps.iter().map(|(it, _)| stage(it)).min();
        for (object, step) in steps {
            self.has_object_changes = true;
            if object.is_workload() {
                self.busy.insert(&object.key);
            }
            self.add(step.after(earlier([Some(stage(object)) > first])));
        }
    }

    fn object(&mut self, object: &'a ObjectKey) -> Option<Step> {
        let (kind, key) = (&object.kind, &object.key);
        let apply = |effect, verb| {
            Step::new(
                Action::Apply(object.clone()),
                effect,
                format!("{verb} {kind}"),
                key,
            )
        };
        let found = self.observed.inventory.objects.get(object);
        Some(match found.unwrap_or(&Object::Missing) {
            Object::Same | Object::Foreign(_) | Object::Extra { .. } => return None,
            Object::Missing => apply(Effect::Add, "create"),
            Object::Unadopted => apply(Effect::None, "adopt"),
            Object::Deleting => Step::waiting(key, format!("Kubernetes is deleting this {kind}")),
            Object::Rejected(reason) => {
                let message = format!("the cluster rejects the {kind} `{key}`: {reason}");
                let help = match &**kind {
                    "Namespace" => {
                        "if the cluster's administrator creates it, write `namespaces: {create: false}` in values.yaml"
                    }
                    _ => {
                        "correct the setting in values.yaml, or get the rights in `fabkube explain troubleshoot`"
                    }
                };
                (self.plan.refusals).push(Problem::new(Code::FK0922, message).help(help));
                return None;
            }
            Object::Occupied => {
                let namespace = &key.namespace;
                let message = format!(
                    "the address of another company's node would replace the {kind} `{namespace}/{key}`"
                );
                let help = "ask that company to use another namespace, or to set a `host` in `expose`, and import its new file";
                self.plan
                    .refusals
                    .push(Problem::new(Code::FK0930, message).help(help));
                return None;
            }
            Object::Changed(Changed {
                fields,
                claims,
                is_unowned,
            }) => {
                if object.is_workload() && fields.iter().any(|it| it.starts_with(POD_TEMPLATE)) {
                    self.changing.insert(key);
                }
                let mut step = apply(Effect::Change, "update");
                step.details.clone_from(fields);
                if claims.is_some() {
                    step.action = Action::Recreate(object.clone());
                }
                if *is_unowned {
                    step.subject = key.qualified();
                    step = step.destroying("takes over an object that fabkube has not created");
                }
                step
            }
        })
    }

    /// A peer that has blocks cannot change its state database, and Kafka's volumes never change.
    fn check_templates(&mut self) {
        let volumes = self.desired.volumes.iter();
        let wanted = BTreeSet::from_iter(volumes.map(|it| (&it.workload, it.name)));
        let inventory = &self.observed.inventory;
        let has_claim = |of: &Key, name| inventory.claims.contains_key(&of.claim(name));
        for (ObjectKey { kind, key }, found) in &inventory.objects {
            let has_couchdb = match found {
                Object::Changed(Changed {
                    claims: Some(names),
                    ..
                }) => names.iter().any(|it| it == "couchdb"),
                Object::Missing if kind == "StatefulSet" => has_claim(key, "couchdb"),
                _ => continue,
            };
            if *found != Object::Missing && !wanted.contains(&(key, "data")) {
                let message = format!("the volumes of `{key}` cannot change");
                self.refuse_volume(key, message, "restore its `storage`");
            } else if has_claim(key, "data") && has_couchdb != wanted.contains(&(key, "couchdb")) {
                let message = format!("the peer `{key}` cannot change its state database");
                self.refuse_volume(key, message, "restore its `stateDatabase`");
            }
        }
    }

    fn volumes(&mut self) {
        let desired = self.desired;
        let managed = desired
            .workloads
            .iter()
            .filter(|it| desired.manages(&it.org));
        let managed = BTreeSet::from_iter(managed.map(|it| &it.key));
        for Volume {
            workload,
            name,
            storage,
        } in &desired.volumes
        {
            let key = workload.claim(name);
            let claim = self.observed.inventory.claims.get(&key);
            let Some(claim) = claim.filter(|_| managed.contains(workload)) else {
                continue;
            };

            let (old, new) = (&claim.size, &storage.size);
            let remedy = format!("set its `storage.size` to {old} again");
            if let Some(class) = &storage.class
                && claim.class != storage.class
            {
                let message = format!("the volume `{key}` cannot move to the class `{class}`");
                self.refuse_volume(workload, message, "restore its `storage.className`");
            } else if quantity(new) < quantity(old) {
                let message = format!("the volume `{key}` cannot shrink from {old} to {new}");
                self.refuse_volume(workload, message, &remedy);
            } else if let Some(reason) = &claim.refusal {
                let message =
                    format!("the volume `{key}` cannot grow from {old} to {new}: {reason}");
                self.refuse_volume(workload, message, &remedy);
            } else if quantity(new) > quantity(old) {
                let grow = Action::Grow {
                    claim: key.clone(),
                    size: new.clone(),
                };
                let step = Step::new(grow, Effect::Change, "enlarge volume", &key);
                self.add(step.because(format!("{old} → {new}")));
            }
        }
    }

    /// Only the first volume is reported: they usually have the same cause.
    fn refuse_volume(&mut self, workload: &Key, message: String, remedy: &str) {
        if self.plan.refusals.iter().all(|it| it.code != Code::FK0921) {
            let mut help = format!("{remedy} in values.yaml");
            // Only a copy may be deleted. Of two consenters, neither can be spared.
            let nodes = &self.desired.nodes;
            if let Some(node) = nodes.iter().find(|it| it.key == *workload)
                && nodes.iter().filter(|it| it.org == node.org).count()
                    > 1 + usize::from(node.role == Role::Orderer)
                && (node.role == Role::Peer || !self.has_system_channel())
            {
                help += &format!(
                    "; or change one node at a time, and let it fetch its ledgers again: `kubectl -n {} delete statefulset,pvc -l app={workload}`",
                    workload.namespace
                );
            }
            (self.plan.refusals).push(Problem::new(Code::FK0921, message).help(help));
        }
    }

    /// Deletes objects last, when no channel needs them.
    pub(super) fn prune(&mut self, views: &[View<'a>]) {
        let objects = self.observed.inventory.objects.iter();
        let extra = Vec::from_iter(objects.filter_map(|(object, found)| match found {
            Object::Extra { org, component }
                if self.desired.manages(org)
                    && self.desired.can_own(&object.key.namespace, component) =>
            {
                Some((object, component))
            }
            _ => None,
        }));
        if extra.is_empty() {
            return;
        }

        let (uses, named) = (self.package_uses(), self.desired.named_namespaces());
        let mut is_early = !self.plan.steps.is_empty() || !self.plan.obstacles.is_empty();
        let mut steps = Vec::new();
        for (object, component) in extra {
            let key = &object.key;
            let title = format!("delete {}", object.kind);
            let mut step = Step::new(Action::Delete(object.clone()), Effect::Remove, title, key);
            if object.kind == "StatefulSet" {
                self.check_consenter(key, views);
                step = step.destroying("removes a node, but keeps its volumes");
            } else if object.is_workload() && component == names::CHAINCODE {
                let server = self.observed.workloads.get(key);
                let users = server.and_then(|it| uses.get(it.package.as_ref()?));
                for used in users.into_iter().flatten() {
                    if self.is_replaced(used, views) {
                        is_early = true;
                    } else {
                        let reason = format!("`{}` still defines its chaincode", used.channel);
                        step = step.destroying(reason);
                    }
                }
            }
            if !named.contains(&*key.namespace) {
                step.subject = key.qualified();
                step = step.destroying(format!(
                    "your files do not name the namespace `{}`",
                    key.namespace
                ));
            }
            let step = step.because("not in your files");
            match &**component {
                // It would undo the changes of this run.
                names::OPERATOR => self.add(step),
                _ => steps.push(step),
            }
        }
        for step in steps {
            self.add(step.after(earlier([is_early])));
        }
    }

    fn package_uses(&self) -> BTreeMap<&'a String, Vec<&'a PackageUse>> {
        let mut uses = BTreeMap::<_, Vec<_>>::new();
        let peers = self.observed.nodes.values();
        for (package, users) in peers.flat_map(|it| it.packages.iter().flatten().flatten()) {
            uses.entry(package).or_default().extend(users);
        }
        uses
    }

    /// Whether other steps end this use: by a new definition, or because peers leave the channel.
    fn is_replaced(&self, used: &PackageUse, views: &[View<'a>]) -> bool {
        let view = views.iter().find(|it| it.name() == used.channel);
        let is_defined = |it: &View<'_>| {
            it.desired
                .chaincodes
                .iter()
                .any(|it| it.name == used.chaincode)
        };
        view.is_none_or(is_defined)
    }

    /// Deleting an orderer that stays a consenter would cost the channel a vote.
    fn check_consenter(&mut self, orderer: &Key, views: &[View<'a>]) {
        let prefix = format!("{orderer}.{}.", orderer.namespace);
        for view in views {
            let mut wanted = view.comparison.into_iter().flat_map(|it| &it.wanted);
            if wanted.any(|(key, it)| {
                matches!(key.part, Part::Consenter(_)) && it.fact("address").starts_with(&prefix)
            }) {
                let message = format!(
                    "`{orderer}` is no longer in crypto-config.yaml, but stays a consenter of `{}`",
                    view.name()
                );
                let problem = Problem::new(Code::FK0923, message).at(&view.desired.place);
                let help =
                    "also remove it from `Consenters` and `OrdererEndpoints` in configtx.yaml";
                self.plan.refusals.push(problem.help(help));
            }
        }
    }
}
