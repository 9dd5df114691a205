//! Prepares `plan` and `apply`: everything that the files say about a running network.

use crate::controller::ApplyInputs;
use fabkube_channel::KeptBlock;
use fabkube_crypto::{Credentials, RetiredKeys, Wallet};
use fabkube_desired::{Desired, ManifestChecksums, ProjectFacts};
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::FileMode;
use fabkube_kubernetes::Manifests;
use fabkube_network::{CreatedBy, Network, Org};
use fabkube_pipeline::{Build, DraftPolicy, Generated};
use fabkube_project::lock::{Lock, RemovedOrderers, Replacements};
use fabkube_project::store::Store;
use fabkube_project::{Project, clock};
use fabkube_reconcile::status::RenderedFiles;
use fabkube_reconcile::{CliRun, PlanInput, RunLimits, RunMode};
use fabkube_render::{Manifest, SecretsMode, Templates};
use fabric_proto::signer::Signer;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

/// Who applies the manifests.
#[derive(Clone, Copy, Debug)]
pub enum AppliedBy {
    Fabkube,
    /// Another tool, such as kubectl, Argo CD or Flux. The keys of nodes may then be elsewhere.
    OtherTool,
}

impl AppliedBy {
    fn secrets_mode(self) -> SecretsMode {
        match self {
            Self::Fabkube => SecretsMode::Include,
            Self::OtherTool => SecretsMode::Omit,
        }
    }
}

/// How the files of a project are deployed.
#[derive(Clone)]
pub struct DeployOptions {
    pub project: Project,
    /// Whether missing keys and blocks are errors. If not, they are generated in memory, and
    /// `apply` saves them after it has consent.
    pub is_frozen: bool,
    /// Whether the command saves nothing, as `plan`.
    pub is_dry_run: bool,
    pub templates: Rc<Templates>,
    pub applied_by: AppliedBy,
    /// Whether this project may create channels that it shares with other companies (`--found`).
    pub may_create_shared_channels: bool,
    /// The errors that `--allow` or `allow` accepts, for the guards that need the cluster.
    pub allowed_codes: Vec<Code>,
    /// The stage that each org's CA replacement has reached in the cluster; `None` to use the
    /// stages in the lock file.
    pub ca_rotations: Option<Replacements>,
    /// The kept genesis blocks with which the running network has started.
    pub running_blocks: Vec<KeptBlock>,
    /// The orderers that the cluster still runs, if the lock file does not know all of them.
    pub removed_orderers: Option<RemovedOrderers>,
    /// The only org that may change, by any of its names (`--org`); `None` for all orgs.
    pub org: Option<String>,
}

impl DeployOptions {
    /// The default options: fabkube applies the manifests of all orgs, from the built-in templates.
    pub fn new(project: Project) -> Self {
        Self {
            project,
            is_frozen: false,
            is_dry_run: false,
            templates: Templates::built_in().into(),
            applied_by: AppliedBy::Fabkube,
            may_create_shared_channels: false,
            allowed_codes: Vec::new(),
            ca_rotations: None,
            running_blocks: Vec::new(),
            removed_orderers: None,
            org: None,
        }
    }

    /// Pins the project's genesis blocks, before a command changes or saves its running network.
    pub fn pin_blocks(&self) -> Result<(), crate::Error> {
        crate::discarding_warnings(|problems| fabkube_pipeline::pin_blocks(&self.project, problems))
    }

    fn build_options(&self) -> fabkube_pipeline::BuildOptions<'_> {
        let mode = if self.is_frozen {
            fabkube_pipeline::BuildMode::Frozen
        } else {
            fabkube_pipeline::BuildMode::Plan
        };
        fabkube_pipeline::BuildOptions {
            private_keys: self.applied_by.secrets_mode().private_keys(),
            is_dry_run: self.is_dry_run,
            may_create_shared_channels: self.may_create_shared_channels,
            ca_rotations: self.ca_rotations.as_ref(),
            drafts: if self.is_frozen {
                DraftPolicy::Keep
            } else {
                DraftPolicy::FollowFiles
            },
            running_blocks: &self.running_blocks,
            removed_orderers: self.removed_orderers.as_ref(),
            ..fabkube_pipeline::BuildOptions::new(&self.project, mode)
        }
    }
}

/// A project that has been built in memory, ready to be compared with the cluster.
pub struct Prepared {
    pub options: DeployOptions,
    /// The resolved network, and its stores with the keys and blocks that are not saved yet.
    pub generated: Generated,
    /// The genesis blocks that the project has replaced, newest first.
    pub kept_blocks: Vec<KeptBlock>,
    /// The certificates and users' keys of each org, in the order of the network's orgs.
    pub wallets: Vec<Wallet>,
    /// The desired network, the facts for its plans, and the limits of this run.
    pub input: PlanInput,
    /// The manifests, payloads and administrators' keys that carrying out a plan needs.
    pub apply_inputs: ApplyInputs,
}

/// Loads and builds a project as `render` does, and adds the input for plans and the data that
/// their actions send. Writes nothing. Fails if the project has errors.
pub fn prepare(mut options: DeployOptions, problems: &mut Problems) -> Result<Prepared, Stop> {
    let network = fabkube_pipeline::load_network(&options.project, problems)?;
    // With `--frozen`, this policy reports a draft that does not fit.
    let build_options = fabkube_pipeline::BuildOptions {
        drafts: DraftPolicy::FollowFiles,
        ..options.build_options()
    };
    let build = fabkube_pipeline::build(build_options, network, &options.templates, problems)?;
    // The codes of `allow` are known only now.
    options.allowed_codes.extend(problems.allowed_by_values());
    prepare_from_build(build, options, problems)
}

/// Like [`prepare`], for a network that is already resolved, and without reporting what would not
/// work after a deployment. Backups and repairs must also work for such a network.
pub fn prepare_despite_faults(
    network: Network,
    options: DeployOptions,
    problems: &mut Problems,
) -> Result<Prepared, Stop> {
    let build = fabkube_pipeline::build_without_deploy_checks(
        options.build_options(),
        network,
        &options.templates,
        problems,
    )?;
    prepare_from_build(build, options, problems)
}

/// Whether a project that can be built has an error that stops only deployments.
pub fn stops_deployments(options: DeployOptions, problems: &mut Problems) -> Result<bool, Stop> {
    let options = DeployOptions {
        applied_by: AppliedBy::OtherTool,
        ..options
    };
    fabkube_project::version::check(&options.project, problems)?;
    let network = fabkube_pipeline::load_network(&options.project, problems)?;
    problems.extend(network.source_warnings());
    fabkube_pipeline::build_without_deploy_checks(
        options.build_options(),
        network,
        &options.templates,
        problems,
    )?;
    problems.guard_deployment();
    Ok(problems.has_errors())
}

/// Builds what `status` needs to check that the network has the current files: the desired network,
/// the checksums of workloads, the digests of channels and the names of Jobs. Needs no private keys
/// of nodes.
pub fn rendered_files(
    options: DeployOptions,
    problems: &mut Problems,
) -> Result<RenderedFiles, Stop> {
    let options = DeployOptions {
        is_frozen: true,
        applied_by: AppliedBy::OtherTool,
        ..options
    };
    let network = fabkube_pipeline::load_network(&options.project, problems)?;
    let build = fabkube_pipeline::build_without_deploy_checks(
        options.build_options(),
        network,
        &options.templates,
        problems,
    )?;
    let checksums = build.checksums();
    let objects = build.object_keys();
    let mut job_names = build.job_names().map(str::to_owned).collect();
    add_job_names_before_pin(&build, &options, &mut job_names)?;
    let input = prepare_from_build(build, options, problems)?.input;
    Ok(RenderedFiles {
        desired: input.desired,
        checksums,
        objects,
        channel_digests: input.channels.digests,
        secret_files: input.facts.secret_files,
        job_names,
    })
}

/// Adds the names that the Jobs had while the blocks were drafts. Pinning changes the Job's name,
/// because the next Job protects the volumes, but that does not count as an undeployed edit.
fn add_job_names_before_pin(
    build: &Build,
    options: &DeployOptions,
    job_names: &mut BTreeSet<String>,
) -> Result<(), Stop> {
    let network = &build.generated.network;
    let is_protected_by_pin = build.generated.protects_volumes != network.protects_volumes
        && options.project.environment.is_none();
    if is_protected_by_pin && !job_names.is_empty() {
        let draft_options = fabkube_pipeline::BuildOptions {
            leaves_volumes_alone: true,
            ..options.build_options()
        };
        let draft_build = fabkube_pipeline::build_without_deploy_checks(
            draft_options,
            network.clone(),
            &options.templates,
            &mut Problems::new(),
        )?;
        job_names.extend(draft_build.job_names().map(str::to_owned));
    }
    Ok(())
}

/// Derives the wallets, the [`PlanInput`] and the [`ApplyInputs`] from a build.
fn prepare_from_build(
    build: Build,
    options: DeployOptions,
    problems: &mut Problems,
) -> Result<Prepared, Stop> {
    let Generated {
        network, stores, ..
    } = &build.generated;
    let key_store = &stores.keys;
    fabkube_crypto::unseal_in_memory(key_store, &fabkube_crypto::is_admin_key)?;
    let key_request = fabkube_crypto::KeyRequest::new(network, key_store, &stores.old_lock);
    let wallets = fabkube_crypto::read_wallets(&key_request, problems)?;
    // The store is opened again, so that only the keys that are already on disk are checked.
    fabkube_crypto::warn_of_unsealed_keys(
        &Store::open_for_private_keys(&options.project.crypto_dir())?,
        problems,
    )?;
    let selected_org = resolve_org_option(network, &options, problems)?;

    let bundle = build.bundle(&wallets, problems)?;
    let desired = &bundle.desired;
    let channel_facts = build.channel_facts(&BTreeSet::new(), problems)?;
    let backup_recipient = match &bundle.facts.backup_key {
        Some(key) => Some(key.clone()),
        None => fabkube_crypto::backup_recipient(key_store)?,
    };

    let secrets_mode = options.applied_by.secrets_mode();
    let rendered_manifests = build.manifests_without_jobs(secrets_mode, problems)?;
    let manifests = select_manifests(&rendered_manifests, selected_org).with_job_access(
        select_manifests(&build.job_access_manifests(), selected_org),
    );
    let (mode, checksums) = match options.applied_by {
        AppliedBy::Fabkube => (
            RunMode::WithManifests(manifests.compared_keys()),
            ManifestChecksums::default(),
        ),
        AppliedBy::OtherTool => {
            let mut checksums = build.checksums();
            // An operator is compared by the checksum of its bundle instead.
            for operator in desired
                .workloads
                .iter()
                .filter(|workload| workload.is_operator())
            {
                checksums.by_workload.remove(&operator.key);
            }
            (RunMode::WithoutManifests, checksums)
        }
    };

    let mut signer_msp_ids = signer_msp_ids(network, &wallets, selected_org);
    let mut administrators = fabkube_crypto::read_administrators(&key_request, problems)?;
    administrators.extend(fabkube_crypto::former_administrators(network, key_store)?);
    if selected_org.is_none() {
        // An org that the files no longer have may have to sign its own removal.
        let removed_org_admins = fabkube_crypto::administrators_of_removed_orgs(&key_request);
        signer_msp_ids.extend(
            removed_org_admins
                .iter()
                .map(|admin| admin.msp_id().to_owned()),
        );
        administrators.extend(removed_org_admins);
    }

    let additional_admins = valid_additional_admins(network, &wallets, &signer_msp_ids);
    let selected_org_name = selected_org.map(|org| desired.orgs[org.id.index()].name.clone());
    let limits = RunLimits {
        mode,
        orgs: selected_org_name.map(|name| BTreeSet::from([name])),
        signer_msp_ids,
        additional_admins: additional_admins
            .iter()
            .map(|admin| admin.identity().mspid)
            .collect(),
        cleans_up_as: None,
        closed_services: Vec::new(),
        bundle_checksum: Manifests::bundle_checksum(&rendered_manifests),
        creation_problems: channel_creation_refusals(&build, desired, &options),
        chaincodes: None,
    };
    let cli_run = CliRun {
        limits,
        project: ProjectFacts {
            user_templates: build.user_templates(),
            allows_expired_cas: options.allowed_codes.contains(&Code::ExpiredCaInChannel),
            ..ProjectFacts::new(network, &wallets)
                .with_imported_orderers(build.generated.artifacts.imported_orderers())
        },
        checksums,
        backup_key: backup_recipient,
    };
    let input = PlanInput::for_cli(&bundle, channel_facts, cli_run);

    let apply_inputs = ApplyInputs {
        ca_fingerprints: ca_fingerprints(&stores.old_lock, desired),
        administrators,
        additional_admins,
        manifests,
        payload: bundle.payload,
    };
    Ok(Prepared {
        kept_blocks: stores.kept_blocks(network)?,
        options,
        generated: build.generated,
        wallets,
        input,
        apply_inputs,
    })
}

/// The manifests of the selected org, or all if none is selected.
fn select_manifests(manifests: &[Manifest], selected_org: Option<&Org>) -> Manifests {
    Manifests::new(manifests, |namespace, org_label| {
        match (selected_org, org_label) {
            (None, _) => true,
            (Some(org), Some(org_name)) => org.name == org_name,
            (Some(org), None) => org.namespace == namespace,
        }
    })
}

/// The reason why this project must not create a channel, by channel name, for each channel that
/// has one. Only the cluster shows whether a channel is new, so the plan reports it.
fn channel_creation_refusals(
    build: &Build,
    desired: &Desired,
    options: &DeployOptions,
) -> BTreeMap<String, Problem> {
    let mut refusals = BTreeMap::new();
    for channel in &desired.channels {
        let is_shared = !channel.external_msp_ids.is_empty();
        let may_create = !is_shared || options.may_create_shared_channels;
        // If another company creates the channel, the faults of our profile do not block it.
        if may_create && let Some(refusal) = &build.faults[&channel.name].refusal {
            refusals.insert(channel.name.clone(), refusal.clone());
        }
    }
    refusals
}

/// The org that `--org` selects; `None` without that option. Fails if the org is unknown, or if
/// fabkube would apply the manifests of a network with an operator.
fn resolve_org_option<'a>(
    network: &'a Network,
    options: &DeployOptions,
    problems: &mut Problems,
) -> Result<Option<&'a Org>, Stop> {
    let Some(name) = &options.org else {
        return Ok(None);
    };
    let org = network.select_org(name, problems)?;

    if network.agents.operator.is_some() && matches!(options.applied_by, AppliedBy::Fabkube) {
        let message =
            "`--org` cannot limit a change, because the operator applies all of your files";
        problems.push(Problem::new(Code::OperatorDiffers, message).help("leave out `--org`"));
        return Err(Stop::Reported);
    }
    Ok(Some(org))
}

/// The MSP IDs of the network's orgs for which this run signs.
fn signer_msp_ids(
    network: &Network,
    wallet_per_org: &[Wallet],
    selected_org: Option<&Org>,
) -> BTreeSet<String> {
    let mut signers = BTreeSet::new();
    for (org, wallet) in network.orgs.iter().zip(wallet_per_org) {
        let has_admin_key = org
            .admin()
            .is_some_and(|admin| wallet.users.contains_key(&admin.common_name));
        let is_selected = selected_org.is_none_or(|selected_org| selected_org.id == org.id);
        if is_selected && has_admin_key {
            signers.insert(org.msp_id.clone());
        }
    }
    signers
}

/// The named administrators of these orgs that have a local key and a valid certificate.
fn valid_additional_admins(
    network: &Network,
    wallet_per_org: &[Wallet],
    signer_msp_ids: &BTreeSet<String>,
) -> Vec<Arc<Credentials>> {
    network
        .orgs
        .iter()
        .zip(wallet_per_org)
        .filter(|(org, _)| signer_msp_ids.contains(&org.msp_id))
        .flat_map(|(org, wallet)| {
            org.users
                .iter()
                .filter(|user| user.is_additional_admin())
                .filter_map(|user| wallet.users.get(&user.common_name))
                .filter(|admin| !wallet.revocations.is_revoked(&admin.certificate))
        })
        .filter(|admin| admin.certificate.not_after > clock::now())
        .cloned()
        .collect()
}

/// The key fingerprints of all CAs that the project has had, including retired ones and those of
/// removed orgs.
fn ca_fingerprints(lock: &Lock, desired: &Desired) -> BTreeSet<String> {
    let locked_cas = lock
        .orgs
        .values()
        .flat_map(|org| [&org.ca_key, &org.tlsca_key]);
    let desired_cas = desired
        .orgs
        .iter()
        .flat_map(|org| org.ca_fingerprints.iter().chain(org.retired_cas.keys()));
    locked_cas.chain(desired_cas).cloned().collect()
}

/// The names of the channels that are created through the system channel, and whose genesis block
/// the project lacks. The project needs these blocks when the system channel is removed.
pub(crate) fn channels_without_saved_block(
    project: &Project,
    network: &Network,
) -> Result<Vec<String>, Stop> {
    let store = Store::open(&project.blocks_dir())?;
    let mut names = Vec::new();
    for channel in &network.channels {
        let block_file = format!("{}.block", channel.name);
        if channel.created_by == CreatedBy::Transaction && !store.exists(Path::new(&block_file))? {
            names.push(channel.name.clone());
        }
    }
    Ok(names)
}

/// Saves a channel's genesis block as `CHANNEL.block` in the project's `channel-artifacts/`.
pub(crate) fn save_block(project: &Project, channel: &str, block: &[u8]) -> Result<(), Stop> {
    let store = Store::open(&project.blocks_dir())?;
    store.add(
        Path::new(&format!("{channel}.block")),
        block,
        FileMode::Public,
    )?;
    Ok(store.sync_to_disk()?)
}

/// The orderers' retired keys that are still in the project's `crypto-config/`. A restore of an
/// older backup can need them.
pub fn read_retired_keys(project: &Project, network: &Network) -> Result<Vec<RetiredKeys>, Stop> {
    let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    fabkube_crypto::unseal_in_memory(&store, &|path| {
        let is_archived = path
            .iter()
            .filter_map(|name| name.to_str())
            .any(fabkube_crypto::is_archive_dir);
        is_archived && path.iter().any(|name| name == "orderers")
    })?;
    fabkube_crypto::retired_orderer_keys(network, &store)
}
