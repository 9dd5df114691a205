//! What a change does beside the steps of its plan.

use super::{Change, Forecast, Verdict};
use fabkube_desired::ObjectKey;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_reconcile::action::{Action, Step};
use fabkube_reconcile::{Observed, Plan};
use fabkube_render::Templates;
use std::collections::BTreeSet;

impl Change {
    /// The questions about a plan that only the running network can answer.
    pub(super) fn open_questions(&self, plan: &Plan, observed: &Observed) -> Vec<&'static str> {
        let input = &self.head.input;
        let has_step = |is_wanted: &dyn Fn(&Step) -> bool| plan.changes().any(is_wanted);
        let names_first_class = observed.changed_volumes(&input.project).any(|volume| {
            let claim =
                &observed.inventory.claims[&volume.workload.claim_for_template(volume.name)];
            claim.storage_class.is_none() && volume.storage.class.is_some()
        });
        let is_shared = |name: &String| {
            let channel = input.desired.channel(name);
            channel.is_some_and(|channel| !channel.external_msp_ids.is_empty())
        };

        let questions = [
            (
                has_step(&|step| !step.awaited_orgs.is_empty()),
                "whether other companies sign and approve",
            ),
            (
                plan.unread_channels.iter().any(is_shared) && plan.refusals.is_empty(),
                "what other companies have set in a channel that is new to you",
            ),
            (
                self.base.is_some()
                    && has_step(&|step| matches!(step.action, Action::CallLifecycle { .. })),
                "the sequence numbers of chaincodes",
            ),
            (
                has_step(&|step| matches!(step.action, Action::GrowVolume { .. })),
                "whether the volumes can grow",
            ),
            (
                names_first_class,
                "whether the volumes already have that class, as the cluster's default",
            ),
            (
                self.changes_state_database(),
                "whether private data was ever purged, which rules out another state database",
            ),
        ];
        questions
            .into_iter()
            .filter_map(|(is_open, question)| is_open.then_some(question))
            .collect()
    }

    /// Names the objects that leave the manifests, but that `apply` does not delete. The plan knows
    /// only the `planned_objects`.
    pub(super) fn add_leftovers(
        &self,
        planned_objects: &BTreeSet<ObjectKey>,
        forecast: &mut Forecast,
    ) {
        let deployed = self
            .base
            .iter()
            .flat_map(|base| base.manifests.network.keys());
        let is_left = |object: &&ObjectKey| {
            !planned_objects.contains(object) && self.head.manifests.get(object).is_none()
        };
        for object in deployed.filter(is_left) {
            let ObjectKey { kind, key } = object;
            let message = format!("the manifests no longer have the {kind} `{key}`");
            let (verdict, help) = if kind == "Namespace" {
                (
                    Verdict::Pipe,
                    "do not deploy this change with `--prune`, which would delete all that is in it",
                )
            } else {
                (Verdict::Apply, "delete it yourself after the deployment")
            };
            if forecast.verdict < verdict {
                forecast.verdict = verdict;
                forecast.reason.clone_from(&message);
            }
            forecast.renewal.changes_nothing_else = false;
            forecast
                .problems
                .push(Problem::new(Code::LeftoverObject, message).help(help));
        }
    }

    /// The reasons why a change may have another effect than the plan with this `verdict` shows.
    pub(super) fn doubts(&self, verdict: Verdict) -> Vec<Problem> {
        let network = &self.head.build.generated.network;
        let unknown = |message: String| Problem::new(Code::UnknownEffect, message);
        let mut doubts = Vec::new();

        if verdict == Verdict::Pipe && self.runs_scripts() {
            let patch = network
                .patches
                .iter()
                .find(|patch| patch.may_set_commands_of_jobs);
            let own_part = match (&self.own_script, patch) {
                (Some(script), _) => Some(format!("your own script `{script}`")),
                (None, Some(_)) => Some("a command from your patches".to_owned()),
                (None, None) => None,
            };
            doubts.extend(own_part.map(|part| {
                unknown(format!("the Job runs {part}")).help(advice!(
                    "check the steps against it, or deploy with {}, which does not use the Job",
                    command::apply()
                ))
            }));
        }

        let Some(base) = &self.base else {
            return doubts;
        };
        let old_context = base.build.generated.network.kube_context.as_ref();
        if let Some((old, new)) = old_context.zip(network.kube_context.as_ref())
            && old != new
        {
            let message = format!(
                "`kubeContext` changes from `{old}` to `{new}`, which may be another cluster"
            );
            doubts.push(unknown(message).help(advice!("run {}", command::on_cluster("plan"))));
        }
        // The rules for upgrades know only `fabric.version`.
        let is_new = |warning: &&Problem| {
            warning.code == Code::ImageVersionDiffers
                && base
                    .warnings
                    .iter()
                    .all(|old| old.message != warning.message)
        };
        doubts.extend(self.head.warnings.iter().filter(is_new).cloned());
        doubts
    }
}

/// The name of a script or a template of the Job that differs from the built-in one.
pub(super) fn own_script(templates: &Templates) -> Option<String> {
    let built_in = Templates::built_in();
    templates
        .user_templates()
        .filter(|template| template.name.starts_with("job/"))
        .find(|template| match built_in.get(&template.name) {
            Some(original) => original.code() != template.code(),
            None => template.is_script(),
        })
        .map(|template| template.name.clone())
}
