//! Runs the stages in order: load, resolve, provision, encode, render, write.

mod agents;
mod bundle;
mod certificates;
mod channels;
mod connect;
mod first_blocks;
mod caller;
mod lock_file;
mod packages;
mod parties;
mod populate;
mod rehearsal;
mod transactions;

pub use agents::flow;
pub use bundle::{add_checksums, bundle};
pub use caller::{SelectedCaller, WantedCaller, wallets};
pub use certificates::{
    Signers, administrators, backup_key, certificates, generate_backup_key, note_unnamed, renew,
    replace_authorities, replace_keys, revoke, seal, trust_backup_key, unseal, verify,
};
pub use channels::{ChannelUpdates, WantedOrg, channel_updates, organization, try_channel};
pub use connect::{LocalUser, WantedUser};
pub use first_blocks::{channel_keys, fresh_block, replace_block};
pub use lock_file::save_stages;
pub use packages::{OrgPackage, WantedPackages, packages};
pub use parties::{Imported, export, import};
pub use populate::populate;
pub use rehearsal::{Checked, check, images, rehearse};
pub use transactions::{
    anchors_transaction, channel_transaction, store_artifacts, store_channel_transactions,
};

use first_blocks::{check_begins_with_block, one};
use lock_file::{
    check_ports, lock, needs_ports, remember, remember_choices, remember_ports, resolve,
};

use crate::chaincode::{self, PackageIds};
use crate::channel::{self, Artifacts, History, Hosts};
use crate::crypto::{self, Material, Names};
use crate::render::{self, Object, Secrets, Templates};
use fabkube_model::diag::{Code, Place, Problem, Problems, Progress, Silent, Stop};
use fabkube_model::fs::{self, Claim};
use fabkube_model::input;
use fabkube_model::lock::{Lock, LockFile, LockPolicy, Replacing};
use fabkube_model::network::{self, Network, Purpose};
use fabkube_model::project::{ChannelChoice, Project};
use fabkube_model::store::{Generate, Keys, Policy, Store};

/// The channels for which this run can create genesis blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Founding {
    /// Channels without external members.
    Own,
    /// All channels without a block.
    All,
}

/// The settings of a run: the project, what can be generated, and who receives progress.
#[derive(Clone, Copy)]
pub struct RunOptions<'a> {
    pub project: &'a Project,
    pub policy: Policy,
    pub lock_policy: LockPolicy,
    pub purpose: Purpose,
    pub names: Names,
    pub founding: Founding,
    pub progress: &'a dyn Progress,
}

impl<'a> RunOptions<'a> {
    /// The usual settings, for a command that needs no existing private keys.
    pub fn new(project: &'a Project, generate: Generate) -> Self {
        Self {
            project,
            policy: Policy {
                generate,
                keys: Keys::NotNeeded,
            },
            lock_policy: LockPolicy::Use,
            purpose: Purpose::Deployment,
            names: Names::Checked,
            founding: Founding::All,
            progress: &Silent,
        }
    }

    /// For commands about a deployed network, which only use existing keys and blocks.
    fn of_existing(project: &'a Project) -> Self {
        Self {
            names: Names::Unchecked,
            ..Self::new(project, Generate::Never)
        }
    }

    /// The form of addresses in channels: the counterpart of [`channel_purpose`].
    fn hosts(&self) -> Hosts {
        if self.purpose == Purpose::ChannelsAsWritten {
            Hosts::AsWritten
        } else {
            Hosts::Deployed
        }
    }
}

/// A network with its keys, blocks and packages.
#[derive(Debug)]
pub struct Generated {
    pub network: Network,
    pub material: Material,
    pub artifacts: Artifacts,
    pub package_ids: PackageIds,
    /// The node ports that this run allotted, each with its owner.
    pub ports: Vec<String>,
    pub lock: LockFile,
    /// The lock file before this run.
    pub previous: Lock,
}

/// A network and its key material.
#[derive(Debug)]
pub struct KeyedNetwork {
    pub network: Network,
    pub material: Material,
}

/// The network that a project describes.
pub fn network(
    project: &Project,
    purpose: Purpose,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    network_with_lock(project, LockPolicy::Use, purpose, problems)
}

/// The same, including settings from the lock file if `lock_policy` allows it.
fn network_with_lock(
    project: &Project,
    lock_policy: LockPolicy,
    purpose: Purpose,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let mut of_lock = Problems::new();
    let (inputs, lock) = rayon::join(
        || input::load(project, problems),
        || lock(project, lock_policy, &mut of_lock),
    );
    let inputs = inputs?;
    problems.append(of_lock);
    let mut lock = lock?;
    let mut network = resolve(project, &inputs, &mut lock, purpose, problems)?;
    if packages::revise(project, &network, &mut lock)? {
        network = resolve(project, &inputs, &mut lock, purpose, problems)?;
    }
    match &project.channel {
        Some(choice) => only(network, choice, problems),
        None => Ok(network),
    }
}

/// Keeps only the channel that the user named.
fn only(
    mut network: Network,
    choice: &ChannelChoice,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let names: Vec<String> = network
        .channels
        .iter()
        .map(|channel| channel.name.clone())
        .collect();
    network
        .channels
        .retain(|channel| channel.name == choice.channel);
    if network.channels.is_empty() {
        let problem = Problem::new(
            Code::FK0278,
            format!("unknown channel `{}`", choice.channel),
        );
        problems.push(
            problem
                .at(&Place::option(&format!("--channel {}", choice.channel)))
                .help(match names.as_slice() {
                    [] => "select its profile in configtx.yaml with `--profile P`".to_owned(),
                    names => format!(
                        "use one of `{}`, or select a profile of configtx.yaml with `--profile P`",
                        names.join("`, `")
                    ),
                }),
        );
        return Err(Stop::Reported);
    }
    Ok(network)
}

/// Generates the keys and blocks of a network. Finds all problems before it writes anything. Writes
/// the lock file last: if the run is killed earlier, the next run adds existing keys and blocks to
/// it.
pub fn generate(options: RunOptions<'_>, problems: &mut Problems) -> Result<Generated, Stop> {
    let network = network_with_lock(
        options.project,
        options.lock_policy,
        options.purpose,
        problems,
    )?;
    generate_for(options, network, problems)
}

/// The same for a network that has been read already.
pub fn generate_for(
    options: RunOptions<'_>,
    network: Network,
    problems: &mut Problems,
) -> Result<Generated, Stop> {
    check_begins_with_block(&network, options.project, problems)?;
    let store = Store::open(&options.project.artifacts_store(), options.policy.generate)?;
    let Provisioned {
        material,
        history,
        lock,
        claim: _claim,
    } = provision(options, &network, &store, problems)?;
    let artifacts = channel::encode(&network, material.public(), history, problems)?;
    let package_ids = chaincode::ids(&network, Some(material.public()), problems)?;
    let ports = network
        .allotted_now(&lock.node_ports)
        .iter()
        .map(|port| port.to_string())
        .collect();
    if options.purpose != Purpose::Apply {
        network.check_volumes(&lock, problems);
        lock_file::warn_of_stages(&lock, problems);
    }
    if options.purpose.is_deployment() {
        network.check_renamed(&lock, problems);
    }
    let previous = lock;
    let lock = remember(options, &previous, |lock| {
        material.remember(&network, lock);
        remember_choices(&network, lock);
        artifacts.remember(lock);
        network.remember(lock);
        if options.purpose.is_deployment() {
            network.remember_nodes(lock);
            package_ids.remember(&network, lock);
        }
    })?;
    Ok(Generated {
        network,
        material,
        artifacts,
        package_ids,
        ports,
        lock,
        previous,
    })
}

/// Generates only keys. Reads stored blocks to find the keys that they need, but creates none.
pub fn keys(options: RunOptions<'_>, problems: &mut Problems) -> Result<KeyedNetwork, Stop> {
    let network = network_with_lock(
        options.project,
        options.lock_policy,
        options.purpose,
        problems,
    )?;
    keys_of(options, network, problems)
}

fn keys_of(
    options: RunOptions<'_>,
    network: Network,
    problems: &mut Problems,
) -> Result<KeyedNetwork, Stop> {
    // In memory, because generating keys does not need the blocks on disk.
    let store = Store::open(&options.project.artifacts_store(), Generate::InMemory)?;
    let Provisioned {
        material,
        history,
        lock,
        claim: _claim,
    } = provision(options, &network, &store, problems)?;
    remember(options, &lock, |lock| {
        material.remember(&network, lock);
        remember_choices(&network, lock);
        history.remember(&network, lock);
        if options.purpose.needs_ports() {
            network.remember(lock);
        }
    })?;
    Ok(KeyedNetwork { network, material })
}

/// The keys, the stored blocks, and the lock on the stores. It is held until the lock file is
/// written.
struct Provisioned<'a> {
    material: Material,
    history: History<'a>,
    lock: Lock,
    claim: Option<Claim>,
}

/// Generates missing keys, unless existing files show that this would be wrong.
fn provision<'a>(
    options: RunOptions<'_>,
    network: &Network,
    blocks: &'a Store,
    problems: &mut Problems,
) -> Result<Provisioned<'a>, Stop> {
    let RunOptions {
        project,
        policy,
        lock_policy,
        purpose,
        names,
        founding,
        progress,
    } = options;
    let store = Store::open(&project.crypto_store(), policy.generate)?;
    // Keys can be generated before the other members of a channel have sent their certificates.
    if purpose != Purpose::Keys {
        channel::preflight(network, &store, options.hosts(), problems)?;
    }
    chaincode::preflight(network, problems)?;
    let claim = store.claim(problems, progress)?;
    store.clean()?;
    blocks.clean()?;
    let lock = lock_file::load(project, lock_policy, problems)?;
    let history = channel::history(network, blocks, &lock, problems)?;
    // Missing certificates of other members come first.
    let lacks_member = |problem: &Problem| matches!(problem.code, Code::FK0408 | Code::FK0409);
    if founding == Founding::Own && !problems.iter().any(lacks_member) {
        channel::check_founders(network, &history, problems);
    }
    check_ports(options, network, &store, &lock, problems)?;
    let (pinned, rooted) = (history.pinned(), history.rooted());
    if history.lacks_blocks() {
        // Before generating keys: if the folder of blocks is not writable, generates nothing.
        blocks.try_adding()?;
    }
    // An export describes the new CAs, whatever the stage.
    let mut staged = lock.clone();
    if purpose == Purpose::Keys {
        let is_interrupted = |replacing: &Replacing| !replacing.unfinished.is_empty();
        staged.replacing.retain(|_, stage| is_interrupted(stage));
    }
    let request = crypto::Request {
        network,
        store: &store,
        lock: &staged,
        pinned,
        rooted,
        policy,
        names,
    };
    let checked = crypto::check(&request, problems)
        .inspect_err(|_| network.explain_names(&lock, problems))?;
    if policy.generate.writes() && (checked.lacks_keys() || history.lacks_blocks()) {
        fs::named::check_writable(&project.lock_file())?;
    }
    if purpose.needs_ports() && (checked.lacks_keys() || history.lacks_blocks()) {
        // Before any key exists. So if keys exist without a lock file, the lock file was lost.
        remember_ports(options, network, &lock)?;
    }
    let material = checked.generate(progress)?;
    crypto::warn_of_unignored(store.dir(), problems);
    Ok(Provisioned {
        material,
        history,
        lock,
        claim,
    })
}

/// All objects of a network.
pub fn objects(
    generated: &Generated,
    templates: &Templates,
    secrets: Secrets,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let request = render::Request {
        network: &generated.network,
        material: &generated.material,
        artifacts: &generated.artifacts,
        package_ids: &generated.package_ids,
        templates,
        secrets,
    };
    let mut objects = render::render(&request, problems)?;
    agents::annotate(&generated.network, &mut objects);
    if secrets != Secrets::Only {
        agents::add(generated, templates, &mut objects, problems)?;
    }
    Ok(objects)
}

/// The purpose of a command about channels.
pub fn channel_purpose(hosts: Hosts) -> Purpose {
    match hosts {
        Hosts::Deployed => Purpose::Channels,
        Hosts::AsWritten => Purpose::ChannelsAsWritten,
    }
}
