//! Plans the step from one version of a project to another, without a cluster and without private
//! keys: `fabkube diff`. The planner decides as for `apply`, but its observation is assumed.
//!
//! - `assumed` makes that observation from the earlier files, which are called BASE.
//! - `doubts` finds what the plan does not show.
//! - `pipe` says why `kubectl apply` would not be enough.
//! - `renewal` counts the renewed certificates, and tells whether anything else changes.

mod assumed;
mod doubts;
mod pipe;
mod renewal;

pub use renewal::Renewal;

use crate::target::{generation_steps, image_steps};
use fabkube_channel::KeptBlock;
use fabkube_crypto::Wallet;
use fabkube_desired::{ManifestChecksums, ObjectKey, ProjectFacts};
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, advice, command};
use fabkube_pipeline::{
    Build, BuildMode, BuildOptions, ComparableManifests, DraftPolicy, Footprints,
};
use fabkube_project::Project;
use fabkube_project::lock::Replacements;
use fabkube_reconcile::action::{Action, Step};
use fabkube_reconcile::observed::ObjectState;
use fabkube_reconcile::{CliRun, Observed, Plan, PlanInput, RunLimits, RunMode};
use fabkube_render::Templates;
use std::collections::BTreeMap;

/// What it takes to deploy a change. Later variants are worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// No manifest changes.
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
    /// The questions that only the running network can answer.
    pub open_questions: Vec<&'static str>,
    pub renewal: Renewal,
}

impl Forecast {
    /// A verdict without steps.
    pub fn new(verdict: Verdict, reason: impl Into<String>) -> Self {
        Self {
            verdict,
            reason: reason.into(),
            plan: Plan::default(),
            problems: Vec::new(),
            open_questions: Vec::new(),
            renewal: Renewal::default(),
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

/// One version of a project, built without private keys.
struct Side {
    build: Build,
    manifests: ComparableManifests,
    input: PlanInput,
    /// The content of the project's YAML files and templates, by their paths.
    input_files: BTreeMap<String, Option<Vec<u8>>>,
    /// The warnings about nodes whose image has another version of Fabric than the files.
    image_warnings: Vec<Problem>,
}

impl Side {
    /// `deployed` is the build whose channels run: that of BASE, or `None` for a new network.
    fn input(
        build: &Build,
        deployed: Option<&Build>,
        problems: &mut Problems,
    ) -> Result<PlanInput, Stop> {
        let network = &build.generated.network;
        let bundle = build.public_bundle();
        let additional_admins = network.orgs.iter().flat_map(|org| {
            org.users
                .iter()
                .filter(|user| user.is_additional_admin())
                .map(|_| org.msp_id.clone())
        });
        let run = CliRun {
            limits: RunLimits {
                signer_msp_ids: network.orgs.iter().map(|org| org.msp_id.clone()).collect(),
                additional_admins: additional_admins.collect(),
                creation_problems: build
                    .faults
                    .iter()
                    .filter_map(|(name, faults)| Some((name.clone(), faults.refusal.clone()?)))
                    .collect(),
                ..RunLimits::default()
            },
            project: ProjectFacts {
                user_templates: build.user_templates(),
                ..ProjectFacts::new(network, &public_wallets(build))
            },
            checksums: ManifestChecksums::default(),
            backup_key: bundle.facts.backup_key.clone(),
        };
        let running_channels = deployed
            .iter()
            .flat_map(|deployed| &deployed.generated.network.channels)
            .map(|channel| channel.name.as_str())
            .collect();
        let channel_facts = build.channel_facts(&running_channels, problems)?;
        Ok(PlanInput::for_cli(bundle, channel_facts, run))
    }

    fn new(
        input: PlanInput,
        build: Build,
        project: &Project,
        problems: &Problems,
    ) -> Result<Self, Stop> {
        let project_dir = project.open_dir()?;
        let mut input_files = BTreeMap::new();
        for file in &build.generated.stores.new_lock.files {
            input_files.insert(file.clone(), project_dir.read(file.as_ref())?);
        }
        let image_warnings = problems
            .iter()
            .filter(|problem| problem.code == Code::ImageVersionDiffers);

        let mut manifests = build.comparable_manifests();
        // Each Job is compared with its predecessor, which has another name.
        for (mut object, manifest) in std::mem::take(&mut manifests.jobs) {
            if object.kind == "Job" {
                object.key.name.clear();
            }
            manifests.jobs.insert(object, manifest);
        }
        Ok(Self {
            build,
            manifests,
            input,
            input_files,
            image_warnings: image_warnings.cloned().collect(),
        })
    }

    /// The unfinished replacements of CAs.
    fn ca_rotations(&self) -> &Replacements {
        &self.build.generated.stores.old_lock.ca_rotations
    }

    /// Whether an object is one of the ConfigMaps that only describe channels and chaincodes.
    fn is_description(&self, object: &ObjectKey) -> bool {
        let manifest = self.manifests.network.get(object);
        manifest.is_some_and(|manifest| manifest.template.starts_with("descriptions/"))
    }
}

fn public_wallets(build: &Build) -> Vec<Wallet> {
    let orgs = &build.generated.material.public().orgs;
    orgs.iter().map(Wallet::public).collect()
}

/// The change from BASE to the user's files.
struct Change {
    /// `None` for a new network.
    base: Option<Side>,
    head: Side,
    /// The genesis blocks of BASE that the files have replaced, and that `apply` takes back.
    running_blocks: Vec<KeptBlock>,
    /// The name of a script or a template of the Job that the user has changed or added.
    own_script: Option<String>,
}

/// Foresees what deploying `head` would do to a healthy network that runs as `base` says, or to an
/// empty cluster. `problems` is an empty list with the user's policy. Writes nothing, and fails only
/// for causes outside the files.
pub fn forecast(
    base: Option<&Files>,
    head: &Files,
    footprints: &Footprints,
    mut problems: Problems,
) -> Result<Forecast, Stop> {
    let base_result = base.map(|files| build_base(files, footprints)).transpose();
    let (base, base_problem) = match base_result {
        Ok(base) => (base, None),
        Err(problem) => (None, Some(problem)),
    };

    let result = Change::build(base, head, footprints, &mut problems);
    let change = match problems.report_refusal(result) {
        Err(Stop::Reported) => return Ok(Forecast::impossible(errors_in(&problems))),
        result => result?,
    };
    Ok(match base_problem {
        Some(problem) => Forecast::unknown(problem),
        None => change.forecast()?,
    })
}

fn errors_in(problems: &Problems) -> Vec<Problem> {
    problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
        .cloned()
        .collect()
}

/// Builds BASE as it is. It runs, so the checks of deployments do not apply to it.
fn build_base(files: &Files, footprints: &Footprints) -> Result<Side, Problem> {
    let build = |problems: &mut Problems| {
        let options = BuildOptions {
            mode: BuildMode::Frozen,
            ..BuildOptions::for_review(&files.project)
        };
        let templates = files.templates(problems)?;
        let network = options.load_environment(footprints, problems)?;
        let build =
            fabkube_pipeline::build_without_deploy_checks(options, network, &templates, problems)?;
        // An object of a missing template would not be seen to disappear.
        let held_back = problems.take_deployment_errors();
        let is_missing_file = |problem: &&Problem| problem.code == Code::InputFileGone;
        if let Some(missing) = problems.iter().chain(&held_back).find(is_missing_file) {
            return Err(Stop::Internal(missing.message.clone()));
        }
        let input = Side::input(&build, Some(&build), problems)?;
        Side::new(input, build, &files.project, problems)
    };

    // The change may be the renewal that ends an outage.
    let mut problems = Problems::ignoring(Code::NodeNotValidToday);
    let result = build(&mut problems);
    problems.report_refusal(result).map_err(|stop| {
        let cause = match errors_in(&problems).first() {
            Some(error) => format!("{} ({})", error.message, error.code),
            None => stop.to_string(),
        };
        let base_dir = files.project.display_dir().display().to_string();
        unusable_base_problem(&cause.replace(&base_dir, ""))
    })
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

        // Neither the Job nor `apply` can deploy a chaincode without its package.
        build.bundle(&public_wallets(&build), problems)?;
        let deployed = base.as_ref().map(|base| &base.build);
        let input = Side::input(&build, deployed, problems)?;
        let mut head = Side::new(input, build, &head.project, problems)?;
        let limits = &mut head.input.limits;
        limits.mode = RunMode::WithManifests(head.manifests.network.keys().cloned().collect());
        if let Some(base) = &base {
            // An org that the files no longer have may have to sign its own removal.
            let former_signers = base.input.limits.signer_msp_ids.iter().cloned();
            limits.signer_msp_ids.extend(former_signers);
        }
        Ok(Self {
            base,
            head,
            running_blocks,
            own_script: doubts::own_script(&templates),
        })
    }

    fn forecast(&self) -> Result<Forecast, Stop> {
        let mut observed = Observed::default();
        if let Some(base) = &self.base {
            if let Some(problem) = self.head.build.impossible_edit_since(&base.build) {
                return Ok(Forecast::impossible(vec![problem]));
            }
            observed = match assumed::observe(base, &self.head) {
                Ok(observed) => observed,
                Err(cause) => return Ok(Forecast::unknown(unusable_base_problem(&cause))),
            };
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

        let steps = self.visible_steps(&plan, &observed);
        let job_states = self.job_states();
        let renewal = Renewal::find(self, &steps, &observed.inventory.objects, &job_states);
        let changes_manifests = observed
            .inventory
            .objects
            .values()
            .chain(job_states.values())
            .any(|state| *state != ObjectState::Same);
        let observed_objects = observed.inventory.objects.keys().cloned().collect();
        let mut forecast = Forecast {
            open_questions,
            ..Forecast::new(Verdict::None, "the manifests stay the same")
        };
        if changes_manifests || !steps.is_empty() || renewal.count > 0 {
            (forecast.verdict, forecast.reason) = self.judge(&steps, observed)?;
        }
        forecast.renewal = renewal;
        forecast.plan.steps = steps;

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
        Ok(match self.obstacle_to_pipe(steps, observed)? {
            Some(reason) => (Verdict::Apply, reason),
            None => (Verdict::Pipe, self.reason_for_pipe(steps)),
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

    /// The changes of a plan as `fabkube plan` has them, without the ConfigMaps that only describe.
    fn visible_steps(&self, plan: &Plan, observed: &Observed) -> Vec<Step> {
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
        let servers = generated.network.servers_with_builds().filter(|server| {
            let running = observed.workloads.get(&(&server.workload).into());
            running.is_none_or(|workload| workload.image != server.image.reference)
        });
        steps.extend(image_steps(servers));
        steps
    }

    /// The states of the objects that only Jobs need.
    fn job_states(&self) -> BTreeMap<ObjectKey, ObjectState> {
        let no_jobs = BTreeMap::new();
        let deployed = self
            .base
            .as_ref()
            .map_or(&no_jobs, |base| &base.manifests.jobs);
        fabkube_kubernetes::offline::object_states(deployed, &self.head.manifests.jobs)
    }

    fn open_questions(&self, plan: &Plan, observed: &Observed) -> Vec<&'static str> {
        let input = &self.head.input;
        let has_step = |is_wanted: &dyn Fn(&Step) -> bool| plan.changes().any(is_wanted);
        let names_first_class = observed.changed_volumes(&input.project).any(|volume| {
            let claim =
                &observed.inventory.claims[&volume.workload.claim_for_template(volume.name)];
            claim.storage_class.is_none() && volume.storage.class.is_some()
        });

        let questions = [
            (
                has_step(&|step| !step.awaited_orgs.is_empty()),
                "whether other companies sign and approve",
            ),
            (
                !plan.unread_channels.is_empty() && plan.refusals.is_empty(),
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
}
