//! The third stage: runs the `generate` stage, and renders every object that a network deploys, in
//! one pass and in memory.
//!
//! - `bundle` encodes the channels, packs the chaincodes, and builds the bundle for `apply` and for
//!   agents.
//! - `descriptions` describes channels and chaincodes in ConfigMaps, for the diffs of manifests.
//! - `genesis_edits` notices edits since a genesis block that `kubectl apply` cannot deploy.
//! - `jobs` renders the Jobs, with their scripts and files.
//! - `object_facts` reads from the rendered objects what a plan needs.
//! - `removals` notices the nodes, channels and chaincodes that have left the files.

pub(crate) mod bundle;
mod descriptions;
pub(crate) mod genesis_edits;
pub(crate) mod jobs;
mod object_facts;
mod removals;

use crate::save::{ignored, input_files, lock_file};
use crate::{BuildMode, BuildOptions, Generated, Past, generate};
use bundle::BundleContent;
use fabkube_channel::Faults;
use fabkube_crypto::Wallet;
use fabkube_desired::Desired;
use fabkube_desired::{Bundle, ChannelFacts, ManifestChecksums, ObjectKey};
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, ValuesFile, advice};
use fabkube_network::Network;
use fabkube_network::agent::JobRunner;
use fabkube_render::{ComparableManifest, Manifest, Object, Renderer, SecretsMode, Templates};
use std::collections::{BTreeMap, BTreeSet};

/// The keys, blocks and rendered objects of a network, in memory: the result of [`build`]. To keep
/// the new keys and blocks, save [`Generated::stores`].
pub struct Build {
    pub generated: Generated,
    /// What would fail in each channel, by channel name.
    pub faults: BTreeMap<String, Faults>,
    /// The channels and chaincodes in Fabric's formats, from which bundles are built.
    pub(crate) content: BundleContent,
    /// All rendered objects, including those that only Jobs need.
    pub(crate) objects: Vec<Object>,
    /// The problem of an edit since the last render that not even `apply` can make: a note, or an
    /// error that the user has allowed.
    impossible_edit: Option<Problem>,
}

/// The result of [`Build::comparable_manifests`].
#[derive(Default)]
pub struct ComparableManifests {
    /// The objects that `apply` creates.
    pub network: BTreeMap<ObjectKey, ComparableManifest>,
    /// The Jobs, whose keys lack the digests of their names, and the objects that only they need.
    pub jobs: BTreeMap<ObjectKey, ComparableManifest>,
}

impl ComparableManifests {
    pub fn get(&self, object: &ObjectKey) -> Option<&ComparableManifest> {
        self.network.get(object).or_else(|| self.jobs.get(object))
    }

    pub fn iter(&self) -> impl Iterator<Item = (&ObjectKey, &ComparableManifest)> {
        self.network.iter().chain(&self.jobs)
    }
}

/// Builds the keys, the blocks, the lock file and all objects of a network. Reports all problems,
/// including what would not work after a deployment. Writes nothing.
pub fn build(
    options: BuildOptions<'_>,
    network: Network,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Build, Stop> {
    // The defaults in place of a skipped file conflict with keys and blocks, whose helps mislead.
    if problems.has_code(Code::MisnamedFile) {
        problems.guard_deployment();
        problems.stop_on_errors()?;
    }

    // Collect problems separately, so that `--deny-warnings` stops the run only after all stages.
    let mut stage_problems = Problems::new();
    fabkube_project::version::check(options.project, problems)?;
    let result = build_without_deploy_checks(options, network, templates, &mut stage_problems);
    if options.is_dry_run || options.mode == BuildMode::Frozen {
        input_files::refuse_missing(&mut stage_problems);
    }
    problems.append(stage_problems);
    problems.guard_deployment();
    let mut build = result?;

    let Generated {
        network, stores, ..
    } = &mut build.generated;
    input_files::record(options.project, network, templates, stores)?;
    lock_file::warn_of_ca_rotation(&stores.old_lock, problems);

    for channel in &network.channels {
        problems.extend(build.faults[&channel.name].problems.iter().cloned());
    }
    // Packing errors become warnings, because nodes and channels can deploy without chaincodes.
    for problem in build.content.packing_problems.iter() {
        let severity = match problem.severity {
            Severity::Error => Severity::Warning,
            milder => milder,
        };
        problems.push(Problem {
            severity,
            ..problem.clone()
        });
    }

    problems.extend(network.source_warnings());
    let kept_blocks = stores.kept_blocks(network)?;
    ignored::warn_of_gitignored_files(options.project, network, templates, &kept_blocks, problems)?;
    fabkube_crypto::warn_of_keys_counted_twice(network, &stores.keys, problems)?;
    fabkube_crypto::note_orphaned_folders(network, &stores.keys, &stores.new_lock, problems)?;
    problems.stop_on_errors()?;
    Ok(build)
}

/// Builds a network as [`build`] does, but does not report the faults of channels, chaincodes that
/// cannot be packed, or the state of the project's files. Backups and repairs must also work for
/// such a network.
pub fn build_without_deploy_checks(
    options: BuildOptions<'_>,
    network: Network,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Build, Stop> {
    let mut generated = generate(options, network, problems)?;
    let Generated {
        network, material, ..
    } = &generated;
    let renderer = Renderer::new(network, material, templates)?;

    let mut template_problems = Problems::new();
    let (content_result, mut objects) = rayon::join(
        || {
            let content = BundleContent::new(&generated, problems)?;
            let faults = bundle::channel_faults(
                network,
                material,
                &content.public_bundle.payload.configs,
                &generated.artifacts.blocks,
            );
            // A builder builds one scope at a time, so this thread needs its own.
            let scope_builder = renderer.scope_builder.fork();
            let mut description_objects = Vec::new();
            for descriptions in content.descriptions(&generated)? {
                let scope = scope_builder.descriptions_scope(&descriptions);
                description_objects.extend(renderer.render_scope(&scope, problems));
            }
            Ok::<_, Stop>((content, faults, description_objects))
        },
        || {
            renderer.render_network(
                &generated.artifacts,
                &generated.package_ids,
                &mut template_problems,
            )
        },
    );
    problems.append(template_problems);
    let (mut content, faults, description_objects) = content_result?;
    problems.stop_on_errors()?;
    content.public_bundle.facts.secret_files = object_facts::node_secret_files(network, &objects);
    mark_secrets_for_jobs(network, &mut objects);
    objects.extend(description_objects);

    let mut agents = network.operator_agents();
    if let Some(backup_agent) = network.scheduled_backup_agent() {
        agents.push(backup_agent);
        problems.extend(failing_schedule_warning(&content.public_bundle.desired));
    }
    let needs_bundle =
        !agents.is_empty() || network.agents.job_runner() == Some(JobRunner::Fabkube);
    let whole_bundle = if needs_bundle {
        Some(content.whole_bundle(&generated, &objects, problems)?)
    } else {
        None
    };
    if let Some(whole_bundle) = &whole_bundle {
        for agent in &agents {
            let files = bundle::agent_files(whole_bundle, agent, &objects);
            let agent_scope = renderer.scope_builder.agent_scope(agent, &files);
            objects.extend(renderer.render_scope(&agent_scope, problems));
        }
    }

    let channels = jobs::PreparedChannel::prepare_all(&generated, &content, &faults)?;
    if network.agents.has_jobs {
        let job_renderer = jobs::JobRenderer {
            generated: &generated,
            renderer: &renderer,
            network_objects: &objects,
            templates,
            channels: &channels,
        };
        objects.extend(job_renderer.render_all(&content, whole_bundle.as_ref(), problems)?);
    }

    renderer.finish(&mut objects, problems);
    problems.stop_on_errors()?;

    problems.extend(genesis_edits::renamed_org_notes(&channels));
    problems.extend(genesis_edits::auditor_anchor_notes(network, &channels));
    let edits = genesis_edits::find_edits_by_channel(&channels, &generated.stores.old_lock);
    generated.stores.new_lock.edits_since_genesis = edits;
    let user_kinds = objects.iter().filter_map(|object| object.user_kind.clone());
    generated.stores.new_lock.user_kinds.extend(user_kinds);
    removals::record_channels_and_chaincodes(&generated.network, &mut generated.stores.new_lock);

    let mut changes = Past::of_last_render(&generated)?.judge(&generated)?;
    let impossible_edit = changes
        .iter()
        .find(|problem| problem.code == Code::HarmfulEdit)
        .cloned();
    // `block_problems` has that note, in place of others.
    changes.retain(|problem| problem.severity != Severity::Note);
    problems.extend(changes);
    Ok(Build {
        generated,
        faults,
        content,
        objects,
        impossible_edit,
    })
}

/// Warns if every scheduled backup would be refused, which users might notice only in a restore.
fn failing_schedule_warning(desired: &Desired) -> Option<Problem> {
    let obstacle = desired.obstacle_to_backups()?;
    let message = format!("every scheduled backup will fail: {obstacle}");
    let help = advice!(
        "in configtx.yaml, give all channels the same ordering organizations, and one common \
         consenter; or write `backup: {{schedule: null}}` in {}, and save the volumes with other \
         tools",
        ValuesFile
    );
    Some(Problem::new(Code::BackupsImpossible, message).help(help))
}

/// Sets `is_for_jobs` on the administrators' Secrets that only Jobs and flows mount.
fn mark_secrets_for_jobs(network: &Network, objects: &mut [Object]) {
    let mut secrets = BTreeSet::new();
    for org in &network.orgs {
        for name in org.secrets_for_jobs() {
            secrets.insert((Some(&org.namespace), name));
        }
    }

    for object in objects {
        let manifest = &object.manifest;
        object.is_for_jobs = manifest.is_secret()
            && secrets.contains(&(manifest.namespace.as_ref(), &manifest.name));
    }
}

impl Build {
    /// The problems of genesis blocks that the files no longer match: a note for a replaced draft,
    /// a warning for a draft that cannot be replaced or is being pinned, and a note for a new edit
    /// of a pinned block, or for a removed org or orderer. A Job refuses all these edits, and the
    /// last problem says what that puts at risk.
    pub fn block_problems(&self) -> Vec<Problem> {
        let generated = &self.generated;
        let mut problems = genesis_edits::corrected_fault_notes(generated, &self.faults);
        problems.extend(genesis_edits::undeployable_edits_note(
            generated,
            &self.content,
            self.impossible_edit.as_ref(),
        ));
        if generated.stores.has_had_drafts() {
            for problem in &mut problems {
                problem.severity = Severity::Warning;
            }
        }

        if let Some(note) = &self.impossible_edit {
            // That note replaces the others, whose remedies would not work.
            problems.retain(|problem| problem.severity != Severity::Note);
            problems.push(Problem {
                severity: Severity::Note,
                ..note.clone()
            });
        }

        let reason = if generated.stores.new_lock.has_drafts() {
            "to follow your files"
        } else {
            "by the pinned one"
        };
        for (channel, kept_path) in &generated.stores.additions.replaced_blocks {
            let message = format!(
                "`render` replaces the genesis block of `{channel}` {reason}, and keeps \
                 the old one as `{}`",
                kept_path.display()
            );
            problems.push(Problem::new(Code::DraftReplaced, message));
        }

        // Undoing the addition of an org or an orderer leads back to the genesis block, but a
        // running channel still has them.
        if problems.is_empty() && removals::removes_org_or_orderer(&generated.stores) {
            problems.extend(self.removal_note());
        }
        if let Some(last_problem) = problems.last_mut() {
            genesis_edits::add_risk_of_refusal(last_problem);
        }
        problems
    }

    /// The note about what has left the files since the last render, which kubectl does not stop.
    pub fn removal_note(&self) -> Option<Problem> {
        removals::removal_note(&self.generated.network, &self.generated.stores)
    }

    /// The manifests that `render` prints, and the unsaved keys and blocks. Objects that only Jobs
    /// need are left out if the network has no Jobs.
    pub fn into_manifests(
        mut self,
        secrets: SecretsMode,
        problems: &mut Problems,
    ) -> Result<(Generated, Vec<Manifest>), Stop> {
        // The manifests can reuse this memory.
        drop(self.content);
        let network = &self.generated.network;

        self.objects
            .retain(|object| network.agents.has_jobs || !object.is_for_jobs);
        let manifests = fabkube_render::into_manifests(self.objects, secrets, network, problems)?;
        Ok((self.generated, manifests))
    }

    /// The checksums of all workloads, which show whether their manifests were applied.
    pub fn checksums(&self) -> ManifestChecksums {
        object_facts::checksums(&self.objects)
    }

    /// The kind, namespace and name of each object that `apply` creates.
    pub fn object_keys(&self) -> BTreeSet<ObjectKey> {
        self.objects
            .iter()
            .filter(|object| !object.is_for_jobs)
            .map(object_key)
            .collect()
    }

    /// The name of the template of each object that the user has added.
    pub fn user_templates(&self) -> BTreeMap<ObjectKey, String> {
        self.objects
            .iter()
            .filter(|object| object.manifest.is_from_added_template())
            .map(|object| (object_key(object), object.manifest.template.clone()))
            .collect()
    }

    /// The names of the Jobs, which end with a digest of the manifests.
    pub fn job_names(&self) -> impl Iterator<Item = &str> {
        self.objects
            .iter()
            .filter(|object| object.manifest.kind == "Job")
            .map(|job| job.manifest.name.as_str())
    }

    /// The manifests that `apply` creates: all objects but the Jobs and those that only Jobs need.
    pub fn manifests_without_jobs(
        &self,
        secrets: SecretsMode,
        problems: &mut Problems,
    ) -> Result<Vec<Manifest>, Stop> {
        let objects = self
            .objects
            .iter()
            .filter(|object| !object.is_for_jobs)
            .cloned()
            .collect();
        fabkube_render::into_manifests(objects, secrets, &self.generated.network, problems)
    }

    /// The Roles and RoleBindings of the Jobs.
    pub fn job_access_manifests(&self) -> Vec<Manifest> {
        self.objects
            .iter()
            .filter(|object| object.is_for_jobs)
            .map(|object| &object.manifest)
            .filter(|manifest| matches!(manifest.kind.as_str(), "Role" | "RoleBinding"))
            .cloned()
            .collect()
    }

    /// The manifests that `render` prints, for a comparison with another build.
    pub fn comparable_manifests(&self) -> ComparableManifests {
        let has_jobs = self.generated.network.agents.has_jobs;
        let (job_objects, network_objects) = self
            .objects
            .iter()
            .filter(|object| has_jobs || !object.is_for_jobs)
            .cloned()
            .partition(|object| object.is_for_jobs);
        let with_key = |comparable: ComparableManifest| {
            let manifest = &comparable.manifest;
            let namespace = manifest.namespace.as_deref().unwrap_or_default();
            let name = if manifest.belongs_to_job() {
                comparable.lasting_name()
            } else {
                &manifest.name
            };
            (ObjectKey::new(&manifest.kind, namespace, name), comparable)
        };
        let by_key = |objects: Vec<Object>| {
            let manifests = ComparableManifest::from_objects(objects);
            manifests.into_iter().map(with_key).collect()
        };
        ComparableManifests {
            network: by_key(network_objects),
            jobs: by_key(job_objects),
        }
    }

    /// Like [`Self::bundle`], from public files only. It lacks the chaincodes that cannot be packed.
    pub fn public_bundle(&self) -> &Bundle {
        &self.content.public_bundle
    }

    /// The desired network, the facts for its plans, and everything that actions send. `wallets`
    /// are in the order of the network's orgs. Fails if a chaincode cannot be packed.
    pub fn bundle(&self, wallets: &[Wallet], problems: &mut Problems) -> Result<Bundle, Stop> {
        self.content.bundle(&self.generated, wallets, problems)
    }

    /// What a plan needs to know of each channel, with the digests that the Jobs get too. A plan
    /// cannot start the channels that are given as `running`. Fails if a genesis block is invalid.
    pub fn channel_facts(
        &self,
        running: &BTreeSet<&str>,
        problems: &mut Problems,
    ) -> Result<ChannelFacts, Stop> {
        let digests = |index: usize| self.content.digests[index].clone();
        self.public_bundle()
            .channel_facts_with(digests, running, problems)
    }
}

fn object_key(Object { manifest, .. }: &Object) -> ObjectKey {
    let namespace = manifest.namespace.as_deref().unwrap_or_default();
    ObjectKey::new(&manifest.kind, namespace, &manifest.name)
}
