//! Plans the step from one version of a project to another, without a cluster and without private
//! keys: `fabkube diff`. The planner decides as for `apply`, but its observation is assumed.
//!
//! - `side` builds each version. The earlier one is called BASE.
//! - `differences` compares their objects exactly, with `fields`.
//! - `assumed` makes the planner's observation from BASE.
//! - `steps` gives each difference a step, for which `lines` puts the values into words.
//! - `shared` keeps input that is not in the repository out of the result.
//! - `access` finds who gains or loses access.
//! - `warnings` finds the warnings that BASE lacks.
//! - `doubts` finds what the plan does not show.
//! - `pipe` says why `kubectl apply` would not be enough.
//! - `renewal` counts the renewed certificates, and tells whether anything else changes.

mod access;
mod assumed;
mod differences;
mod doubts;
mod fields;
mod lines;
mod pipe;
mod renewal;
mod shared;
mod side;
mod steps;
mod warnings;

pub use access::{AccessChange, AccessEdit};
pub use renewal::Renewal;
pub use shared::SharedInput;

use crate::target::{generation_steps, image_steps};
use differences::Differences;
use fabkube_channel::KeptBlock;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, advice, command};
use fabkube_pipeline::{BuildOptions, DraftPolicy, Footprints, Past};
use fabkube_project::Project;
use fabkube_reconcile::action::{Action, Step};
use fabkube_reconcile::{Observed, Plan, RunMode};
use fabkube_render::Templates;
use side::{Side, build_base, public_wallets, with_severity};
use std::collections::BTreeSet;

/// What it takes to deploy a change. Later variants are worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// No manifest changes, and nobody gains or loses access.
    None,
    /// `fabkube render | kubectl apply -f -` is enough.
    Pipe,
    /// The change needs `fabkube apply`.
    Apply,
    /// The change needs `fabkube apply`, and a person's consent.
    Destructive,
    /// fabkube cannot tell.
    Unknown,
    /// The files have errors, or `apply` would refuse them.
    Impossible,
}

/// What a change would do to one network.
pub struct Forecast {
    pub verdict: Verdict,
    /// The reason for the verdict, as a clause that can follow "because".
    pub reason: String,
    /// The changes. The plan has neither waits nor problems.
    pub plan: Plan,
    /// The problems behind the verdicts `unknown` and `impossible`, and objects that stay behind.
    pub problems: Vec<Problem>,
    /// The warnings of the user's files that BASE lacks.
    pub new_warnings: Vec<Problem>,
    /// The questions that only the running network can answer.
    pub open_questions: Vec<&'static str>,
    pub renewal: Renewal,
    pub access: BTreeSet<AccessChange>,
}

impl Forecast {
    /// A verdict without steps.
    pub fn new(verdict: Verdict, reason: impl Into<String>) -> Self {
        Self {
            verdict,
            reason: reason.into(),
            plan: Plan::default(),
            problems: Vec::new(),
            new_warnings: Vec::new(),
            open_questions: Vec::new(),
            renewal: Renewal::default(),
            access: BTreeSet::new(),
        }
    }

    /// The verdict `unknown`, for the reason that `cause` gives.
    pub fn unknown(cause: Problem) -> Self {
        let mut forecast = Self::new(Verdict::None, "");
        forecast.doubt(cause);
        forecast
    }

    /// Makes the verdict `unknown`, unless the change is impossible anyway.
    pub fn doubt(&mut self, cause: Problem) {
        if self.verdict < Verdict::Unknown {
            self.verdict = Verdict::Unknown;
            self.reason.clone_from(&cause.message);
            self.renewal.changes_nothing_else = false;
            self.problems.push(cause);
        }
    }

    /// The new warnings that a person has to accept before a deployment.
    pub fn blocking_warnings(&self) -> impl Iterator<Item = &Problem> {
        self.new_warnings
            .iter()
            .filter(|warning| !warnings::NEVER_BLOCKING.contains(&warning.code))
    }

    fn impossible(problems: Vec<Problem>) -> Self {
        let reason = problems.first().map(|problem| problem.message.clone());
        Self {
            problems,
            ..Self::new(Verdict::Impossible, reason.unwrap_or_default())
        }
    }
}

/// One version of a project.
pub struct Files {
    pub project: Project,
    /// The folder of `--templates`; `None` for that of the project.
    pub templates_dir: Option<std::path::PathBuf>,
}

impl Files {
    fn templates(&self, problems: &mut Problems) -> Result<Templates, Stop> {
        let templates = match &self.templates_dir {
            Some(dir) => Templates::load(&self.project.user_path(dir), problems)?,
            None => Templates::for_project(&self.project, problems)?,
        };
        fabkube_render::check_templates(&templates, problems)?;
        Ok(templates)
    }
}

/// The change from BASE to the user's files.
struct Change {
    /// `None` for a new network.
    base: Option<Side>,
    head: Side,
    differences: Differences,
    access: BTreeSet<AccessChange>,
    /// The genesis blocks of BASE that the files have replaced, and that `apply` takes back.
    running_blocks: Vec<KeptBlock>,
    /// The problem of an edit that a running network cannot get, even if the user has allowed it.
    impossible_edit: Option<Problem>,
    /// The name of a script or a template of the Job that the user has changed or added.
    own_script: Option<String>,
}

/// Foresees what deploying `head` would do to a healthy network that runs as `base` says, or to an
/// empty cluster. `problems` is an empty list with the user's policy. Writes nothing, and fails only
/// for causes outside the files.
pub fn forecast(
    base: Option<&Files>,
    head: &Files,
    shared: &SharedInput,
    footprints: &Footprints,
    mut problems: Problems,
) -> Result<Forecast, Stop> {
    let base_root = base.map(warnings::root_of).transpose()?;
    let base_result = base.map(|files| build_base(files, footprints)).transpose();
    let (base, base_problem) = match base_result {
        Ok(base) => (base, None),
        Err(problem) => (None, Some(problem)),
    };

    let result = Change::build(base, head, footprints, &mut problems);
    let mut forecast = match (problems.report_refusal(result), base_problem) {
        (Err(Stop::Reported), _) => Forecast::impossible(with_severity(&problems, Severity::Error)),
        (Err(stop), _) => return Err(stop),
        (Ok(_), Some(problem)) => Forecast::unknown(problem),
        (Ok(change), None) => {
            let mut forecast = change.forecast(shared)?;
            forecast.new_warnings = change.new_warnings(base_root.as_deref());
            forecast
                .new_warnings
                .retain(|warning| !forecast.problems.contains(warning));
            forecast
        }
    };
    shared.conceal(&mut forecast);
    Ok(forecast)
}

fn unusable_base_problem(cause: &str) -> Problem {
    let help = advice!(
        "name a BASE that was deployed, with all files that `render` has saved; or run {}, which \
         asks the cluster",
        command::on_cluster("plan")
    );
    Problem::new(Code::UnusableBase, format!("BASE does not load: {cause}")).help(help)
}

impl Change {
    /// Builds the user's files as `apply` does.
    fn build(
        base: Option<Side>,
        head: &Files,
        footprints: &Footprints,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        problems.guard_deployment();
        let templates = head.templates(problems)?;
        let options = BuildOptions {
            drafts: DraftPolicy::FollowFiles,
            ..BuildOptions::for_review(&head.project)
        };
        let network = options.load_environment(footprints, problems)?;
        let mut build = fabkube_pipeline::build(options, network, &templates, problems)?;

        let generated = &build.generated;
        let mut running_blocks = generated.stores.kept_blocks(&generated.network)?;
        let base_blocks = base.as_ref().map(|base| &base.input.channels.genesis);
        running_blocks.retain(|kept| {
            let channel = &kept.content.channel;
            let is_in_use = generated
                .artifacts
                .blocks
                .iter()
                .any(|block| block.sha256 == kept.fingerprint);
            let running = base_blocks.and_then(|blocks| blocks.get(channel));
            !is_in_use && running.is_some_and(|genesis| genesis.fingerprint == kept.fingerprint)
        });
        if !running_blocks.is_empty() {
            let options = BuildOptions {
                running_blocks: &running_blocks,
                ..options
            };
            build =
                fabkube_pipeline::build(options, build.generated.network, &templates, problems)?;
        }

        let mut impossible_edit = None;
        if let Some(base) = &base {
            let past_problems = Past::of_base(&base.build.generated).judge(&build.generated)?;
            // No option makes such an edit possible.
            let is_harmful = |problem: &&Problem| problem.code == Code::HarmfulEdit;
            impossible_edit = past_problems.iter().find(is_harmful).cloned();
            problems.extend(past_problems);
            problems.stop_on_errors()?;
        }

        // After a merge of two lists, the one in the file would hide who can unseal.
        if let Err(Stop::Refused(problem)) =
            fabkube_crypto::check_list_fits_files(&build.generated.stores.keys)
        {
            problems.push(Problem {
                code: Code::RecipientsDiffer,
                severity: Severity::Warning,
                ..*problem
            });
        }

        // Neither the Job nor `apply` can deploy a chaincode without its package.
        build.bundle(&public_wallets(&build), problems)?;
        let deployed = base.as_ref().map(|base| &base.build);
        let input = Side::input(&build, deployed, problems)?;
        let mut head = Side::new(input, build, &head.project, &templates, problems)?;
        // `apply` needs none of the Job's objects, however large they are.
        for comparable in head.manifests.network.values() {
            problems.extend(comparable.size_problem.clone());
        }
        problems.stop_on_errors()?;

        let limits = &mut head.input.limits;
        limits.mode = RunMode::WithManifests(head.manifests.network.keys().cloned().collect());
        if let Some(base) = &base {
            // An org that the files no longer have may have to sign its own removal.
            let former_signers = base.input.limits.signer_msp_ids.iter().cloned();
            limits.signer_msp_ids.extend(former_signers);
        }
        Ok(Self {
            differences: Differences::new(base.as_ref(), &head),
            access: access::changes(base.as_ref(), &head)?,
            base,
            head,
            running_blocks,
            impossible_edit,
            own_script: doubts::own_script(&templates),
        })
    }

    fn forecast(&self, shared: &SharedInput) -> Result<Forecast, Stop> {
        let mut observed = Observed::default();
        if let Some(base) = &self.base {
            if let Some(problem) = &self.impossible_edit {
                return Ok(Forecast::impossible(vec![problem.clone()]));
            }
            observed = match assumed::observe(base, &self.head) {
                Ok(observed) => observed,
                Err(cause) => return Ok(Forecast::unknown(unusable_base_problem(&cause))),
            };
            observed.inventory.objects = self.differences.states(base, &self.head);
        }

        let mut plan = fabkube_reconcile::plan(&self.head.input, &observed);
        let checks_private_data = !plan.unread_stores.is_empty();
        if checks_private_data {
            assumed::without_private_data(&mut observed);
            plan = fabkube_reconcile::plan(&self.head.input, &observed);
        }
        let mut open_questions = self.open_questions(&plan, &observed);
        if checks_private_data {
            open_questions.push("whether the remaining peers have all private data");
        }
        if !plan.refusals.is_empty() {
            return Ok(Forecast {
                open_questions,
                ..self.refused(plan.refusals)
            });
        }

        let steps = self.deciding_steps(&plan, &observed);
        let access = self.access.clone();
        let mut renewal = Renewal::find(self, &steps);
        renewal.changes_nothing_else &= access.is_empty();
        let observed_objects = observed.inventory.objects.keys().cloned().collect();
        let mut forecast = Forecast {
            open_questions,
            ..Forecast::new(Verdict::None, "the manifests stay the same")
        };
        forecast.plan.steps = self.explained_steps(steps.clone(), &observed, shared, &renewal);
        if !self.differences.is_empty() || !steps.is_empty() || renewal.count > 0 {
            (forecast.verdict, forecast.reason) = self.judge(&steps, observed)?;
        } else if !access.is_empty() {
            let reason = "it changes who has access, but no manifest".to_owned();
            (forecast.verdict, forecast.reason) = (Verdict::Pipe, reason);
        }
        forecast.access = access;
        if forecast.verdict == Verdict::Pipe {
            Self::mark_objects_left_by_pipe(&mut forecast.plan.steps);
        }
        forecast.renewal = renewal;

        // An obstacle is a difference that no step resolves, and a healthy network has none.
        if let Some(obstacle) = plan.obstacles.into_iter().next() {
            forecast.doubt(obstacle);
        }
        self.add_leftovers(&observed_objects, &mut forecast);
        for doubt in self.doubts(forecast.verdict) {
            forecast.doubt(doubt);
        }
        Ok(forecast)
    }

    fn judge(&self, steps: &[Step], observed: Observed) -> Result<(Verdict, String), Stop> {
        let hazard = steps
            .iter()
            .find_map(|step| Some((step, step.hazards.first()?)));
        if let Some((step, hazard)) = hazard {
            let reason = format!("a step needs consent ({}): {}", step.label(), hazard.harm);
            return Ok((Verdict::Destructive, reason));
        }
        // A plan has only the next stage of a CA's replacement.
        let is_new_replacement = |org| {
            self.base
                .iter()
                .all(|base| !base.ca_rotations().contains_key(org))
        };
        if self.head.ca_rotations().keys().any(is_new_replacement) {
            let reason =
                "`fabkube apply` replaces a CA in stages, and the last one drops the old CA";
            return Ok((Verdict::Destructive, reason.to_owned()));
        }
        let reason_for_pipe = self.reason_for_pipe(&observed);
        Ok(match self.obstacle_to_pipe(steps, observed)? {
            Some(reason) => (Verdict::Apply, reason),
            None => (Verdict::Pipe, reason_for_pipe),
        })
    }

    /// The forecast for a plan that `apply` would refuse.
    fn refused(&self, refusals: Vec<Problem>) -> Forecast {
        // Without the key of its CA, a new certificate has no signature, which a channel rejects.
        let has_unsigned_certificates = !self.head.build.generated.stores.additions.keys.is_empty();
        let may_be_for_signature = |problem: &Problem| problem.code == Code::BreaksChannel;
        if has_unsigned_certificates && refusals.iter().all(may_be_for_signature) {
            let message = "a channel needs certificates that are not generated yet";
            return Forecast::unknown(Problem::new(Code::UnknownEffect, message).help(advice!(
                "run {} first, and commit the result",
                command::fabkube("render >/dev/null")
            )));
        }
        Forecast::impossible(refusals)
    }

    /// The steps that decide the verdict: the changes of a plan as `fabkube plan` has them, without
    /// the ConfigMaps that only describe.
    fn deciding_steps(&self, plan: &Plan, observed: &Observed) -> Vec<Step> {
        let is_description = |step: &Step| match &step.action {
            Action::Apply(object) => self.head.is_description(object),
            Action::Delete(object) => self.base.iter().any(|base| base.is_description(object)),
            _ => false,
        };
        let mut steps: Vec<_> = plan
            .changes()
            .filter(|step| !is_description(step))
            .cloned()
            .collect();

        let generated = &self.head.build.generated;
        steps.extend(generation_steps(
            &generated.stores.additions,
            &self.running_blocks,
        ));
        steps.extend(self.image_steps(observed));
        steps
    }

    /// The steps that build the images of chaincodes that do not run yet.
    fn image_steps(&self, observed: &Observed) -> Vec<Step> {
        let network = &self.head.build.generated.network;
        image_steps(network.servers_with_builds().filter(|server| {
            let running = observed.workloads.get(&(&server.workload).into());
            running.is_none_or(|workload| workload.image != server.image.reference)
        }))
    }
}
