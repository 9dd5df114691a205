//! The first stage: reads the user's files and the lock file, and resolves them into a [`Network`].
//! Nothing here generates or writes anything.
//!
//! - `environments` checks that the environments of a project share no keys, namespaces, addresses,
//!   backups or objects.

pub(crate) mod environments;

use crate::BuildOptions;
use crate::load::environments::{Footprints, hint_at_missing_nodes};
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_fs::Dir;
use fabkube_network::{Addressing, Network, Stage};
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::store::Store;
use fabkube_project::{ChannelChoice, Inputs, Project};

/// The problems that other files have if crypto-config.yaml lacks a node or an org.
const CODES_OF_MISSING_NODES: &[Code] = &[
    Code::UnknownOrgOrNode,
    Code::UnknownHost,
    Code::UnknownHostInDomain,
    Code::GuessedOrderer,
    Code::UnknownChannelOrg,
    Code::RemovedOrgIsMember,
];

/// Reads a project, and resolves the whole network that it describes. Fails if the files have
/// errors.
pub fn load_network(project: &Project, problems: &mut Problems) -> Result<Network, Stop> {
    network_for(project, Stage::Deployment, problems)
}

impl BuildOptions<'_> {
    /// Reads the project and resolves its whole network, with the lock policy of these options.
    pub fn load_network(&self, problems: &mut Problems) -> Result<Network, Stop> {
        self.load_up_to(Stage::Deployment, problems)
    }

    /// Like [`Self::load_network`], for a command that loads several environments, and passes the
    /// same `footprints` for each.
    pub fn load_environment(
        &self,
        footprints: &Footprints,
        problems: &mut Problems,
    ) -> Result<Network, Stop> {
        isolated_network(
            self.project,
            Stage::Deployment,
            self.lock_policy(),
            footprints,
            problems,
        )
    }

    /// Like [`Self::load_network`], but only up to `stage`.
    pub(crate) fn load_up_to(
        &self,
        stage: Stage,
        problems: &mut Problems,
    ) -> Result<Network, Stop> {
        let footprints = Footprints::default();
        isolated_network(
            self.project,
            stage,
            self.lock_policy(),
            &footprints,
            problems,
        )
    }
}

/// Reads a project, and resolves its network only up to `stage`. Such a partial network never
/// leaves this crate, so other crates can rely on a whole one.
pub(crate) fn network_for(
    project: &Project,
    stage: Stage,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let policy = LockPolicy::RejectConflicts;
    isolated_network(project, stage, policy, &Footprints::default(), problems)
}

/// Reads a project with a policy for its lock file, and resolves its network up to `stage`. Checks
/// it against the other environments, and keeps only the channel of `--channel`, if there is one.
pub(crate) fn isolated_network(
    project: &Project,
    stage: Stage,
    policy: LockPolicy,
    footprints: &Footprints,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let mut lock_problems = Problems::new();
    let (inputs, lock) = rayon::join(
        || fabkube_project::load(project, problems),
        || Lock::load(&project.lock_file(), policy, &mut lock_problems),
    );
    let inputs = inputs?;
    problems.append(lock_problems);
    let mut lock = match lock {
        Ok(lock) => lock,
        // Continue with an empty lock, so that the network's problems are reported in the same run.
        Err(Stop::Reported) => Lock::default(),
        Err(stop) => return Err(stop),
    };

    let key_dir = Dir::from_user_path(&project.crypto_dir())?;
    let resolved = if lock.orgs.is_empty() {
        key_dir.check_keys_are_not_linked(&project.key_listings)?;
        resolve(project, &inputs, &mut lock, stage, problems)
    } else {
        // With a lock file, resolving opens no certificates, so it need not wait for the check.
        let (resolved, link_check) = rayon::join(
            || fabkube_resolve::resolve(&inputs, &lock, stage, problems),
            || key_dir.check_keys_are_not_linked(&project.key_listings),
        );
        link_check?;
        resolved
    };
    let resolved = resolved.and_then(|network| {
        let has_new_revisions = revise_chaincode_servers(project, &network, stage, &mut lock)?;
        if has_new_revisions {
            return resolve(project, &inputs, &mut lock, stage, problems);
        }
        Ok(network)
    });
    hint_at_missing_nodes(project, CODES_OF_MISSING_NODES, problems);
    let network = resolved?;

    footprints.check_isolation(project, &network, &lock, policy, problems)?;
    match &project.channel {
        Some(choice) => select_channel(network, choice, problems),
        None => Ok(network),
    }
}

/// Resolves files that are already read into a network. If `fabkube.lock` has no keys, it first
/// completes `lock`: keys from other tools decide how nodes are dialled, and a stored genesis block
/// gives the name of the system channel.
pub(crate) fn resolve(
    project: &Project,
    inputs: &Inputs,
    lock: &mut Lock,
    stage: Stage,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let lock_records_network = !lock.orgs.is_empty();
    if lock_records_network {
        return fabkube_resolve::resolve(inputs, lock, stage, problems);
    }

    // Without a lock file, the system channel and the addressing are inferred from the stored
    // blocks and certificates.
    let block_store = Store::open(&project.blocks_dir())?;
    lock.system_channel = fabkube_channel::stored_system_channel(&block_store)?.unwrap_or_default();
    let mut first_attempt_problems = Problems::new();
    let first_attempt = fabkube_resolve::resolve(inputs, lock, stage, &mut first_attempt_problems);

    let key_store = Store::open(&project.crypto_dir())?;
    if let Ok(network) = &first_attempt
        && network.addressing == Addressing::Service
        && fabkube_crypto::lacks_service_sans(network, &key_store)?
    {
        lock.addressing = "domain".into();
        // The second attempt finds the same problems again, so those of the first are dropped.
        return fabkube_resolve::resolve(inputs, lock, stage, problems);
    }

    problems.append(first_attempt_problems);
    first_attempt
}

/// Gives a new revision to the chaincode servers in `lock` whose package has changed, and returns
/// whether there are any. The network must then be resolved again, because their names change.
fn revise_chaincode_servers(
    project: &Project,
    network: &Network,
    stage: Stage,
    lock: &mut Lock,
) -> Result<bool, Stop> {
    let is_first_render = lock.deployed.is_empty();
    if is_first_render || network.chaincodes.is_empty() {
        return Ok(false);
    }

    // Later stages report the same problems, if they matter for the command.
    let ignored_problems = &mut Problems::new();
    let key_store = Store::open(&project.crypto_dir())?;
    let package_ids = fabkube_crypto::stored_tls_chains(network, &key_store).and_then(|chains| {
        fabkube_chaincode::compute_package_ids(network, &chains, ignored_problems)
    });
    let has_new_revisions = match package_ids {
        Ok(package_ids) => package_ids.update_revisions(network, lock),
        Err(Stop::Reported) => false,
        // Commands that stop at keys or channels do not need the packages.
        Err(_) if stage < Stage::Deployment => false,
        Err(stop) => return Err(stop),
    };
    Ok(has_new_revisions)
}

/// Keeps only the channel that the user named. Fails if the network has no such channel.
fn select_channel(
    mut network: Network,
    choice: &ChannelChoice,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let channel_names: Vec<String> = network
        .channels
        .iter()
        .map(|channel| channel.name.clone())
        .collect();
    network
        .channels
        .retain(|channel| channel.name == choice.name);

    if network.channels.is_empty() {
        let message = format!("unknown channel `{}`", choice.name);
        let help = if channel_names.is_empty() {
            "select its profile in configtx.yaml with `--profile P`".to_owned()
        } else {
            format!(
                "use one of `{}`, or select a profile of configtx.yaml with `--profile P`",
                channel_names.join("`, `")
            )
        };
        let place = Place::cli_option(&format!("--channel {}", choice.name));
        problems.report_at(Code::ChannelNotSelected, &place, message, help);
        return Err(Stop::Reported);
    }
    Ok(network)
}
