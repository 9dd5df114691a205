//! One version of a project, built without private keys.

use super::{Files, unusable_base_problem};
use fabkube_crypto::Wallet;
use fabkube_desired::{ManifestChecksums, ObjectKey, ProjectFacts};
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop};
use fabkube_pipeline::{Build, BuildMode, BuildOptions, ComparableManifests, Footprints};
use fabkube_project::Project;
use fabkube_project::lock::Replacements;
use fabkube_reconcile::{CliRun, PlanInput, RunLimits};
use fabkube_render::Templates;
use std::collections::BTreeMap;

/// BASE or the user's files, with all that a comparison needs.
pub(super) struct Side {
    pub build: Build,
    pub manifests: ComparableManifests,
    pub input: PlanInput,
    /// The content of the project's YAML files and templates, by their paths, and of those that
    /// options name, by their positions.
    pub input_files: BTreeMap<String, Option<Vec<u8>>>,
    /// The warnings that `check` reports too.
    pub warnings: Vec<Problem>,
}

impl Side {
    /// `deployed` is the build whose channels run: that of BASE, or `None` for a new network.
    pub(super) fn input(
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

    pub(super) fn new(
        input: PlanInput,
        build: Build,
        project: &Project,
        templates: &Templates,
        problems: &Problems,
    ) -> Result<Self, Stop> {
        let project_dir = project.open_dir()?;
        let mut input_files = BTreeMap::new();
        for file in &build.generated.stores.new_lock.files {
            input_files.insert(file.clone(), project_dir.read(file.as_ref())?);
        }
        let named_files = project
            .extra_values_files
            .iter()
            .filter(|file| !project.piped_values.contains_key(*file))
            .chain(&project.explicit_crypto_config_files)
            .chain(&project.explicit_configtx_file)
            .chain(&project.explicit_network_file);
        for (index, file) in named_files.enumerate() {
            let content = fabkube_fs::named::read(&project.user_path(file))?;
            input_files.insert(format!("/{index}"), content);
        }
        // The lock file lists no templates from outside the project.
        for template in templates.user_templates() {
            let text = template.text.clone().into_bytes();
            input_files.insert(format!("/{}", template.name), Some(text));
        }

        Ok(Self {
            manifests: build.comparable_manifests(),
            build,
            input,
            input_files,
            warnings: with_severity(problems, Severity::Warning),
        })
    }

    /// The unfinished replacements of CAs.
    pub(super) fn ca_rotations(&self) -> &Replacements {
        &self.build.generated.stores.old_lock.ca_rotations
    }

    /// Whether an object is one of the ConfigMaps that only describe channels and chaincodes.
    pub(super) fn is_description(&self, object: &ObjectKey) -> bool {
        self.manifests
            .get(object)
            .is_some_and(|comparable| comparable.manifest.template.starts_with("descriptions/"))
    }
}

pub(super) fn public_wallets(build: &Build) -> Vec<Wallet> {
    let orgs = &build.generated.material.public().orgs;
    orgs.iter().map(Wallet::public).collect()
}

pub(super) fn with_severity(problems: &Problems, severity: Severity) -> Vec<Problem> {
    problems
        .iter()
        .filter(|problem| problem.severity == severity)
        .cloned()
        .collect()
}

/// Builds BASE as it is. It gets the same checks as the user's files, for their warnings. But it
/// runs, so errors that only guard a deployment do not count.
pub(super) fn build_base(files: &Files, footprints: &Footprints) -> Result<Side, Problem> {
    let options = BuildOptions {
        mode: BuildMode::Frozen,
        ..BuildOptions::for_review(&files.project)
    };
    let build = |problems: &mut Problems| {
        let templates = files.templates(problems)?;
        let network = options.load_environment(footprints, problems)?;
        let mut checks = problems.clone();
        let build = if let Ok(build) =
            fabkube_pipeline::build(options, network, &templates, &mut checks)
        {
            build
        } else {
            let network = options.load_environment(footprints, problems)?;
            fabkube_pipeline::build_without_deploy_checks(options, network, &templates, problems)?
        };

        // An object of a missing template would not be seen to disappear.
        let held_back = problems.take_deployment_errors();
        let is_missing_file = |problem: &&Problem| problem.code == Code::InputFileGone;
        if let Some(missing) = problems.iter().chain(&held_back).find(is_missing_file) {
            return Err(Stop::Internal(missing.message.clone()));
        }
        let input = Side::input(&build, Some(&build), problems)?;
        Side::new(input, build, &files.project, &templates, &checks)
    };

    // The change may be the renewal that ends an outage.
    let mut problems = Problems::ignoring(Code::NodeNotValidToday);
    let result = build(&mut problems);
    problems.report_refusal(result).map_err(|stop| {
        let cause = match with_severity(&problems, Severity::Error).first() {
            Some(error) => format!("{} ({})", error.message, error.code),
            None => stop.to_string(),
        };
        let base_dir = files.project.display_dir().display().to_string();
        unusable_base_problem(&cause.replace(&base_dir, ""))
    })
}
