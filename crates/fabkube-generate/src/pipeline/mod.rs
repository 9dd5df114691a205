//! Runs the stages in order. [`network`] reads a project, and never writes. A command that needs
//! more passes that network to [`keys`] or [`generate`], and the result to [`objects`].

mod agents;
mod bundle;
mod certificates;
mod channels;
mod connect;
mod effects;
mod environments;
mod first_blocks;
mod caller;
mod jobs;
mod load;
mod lock_file;
mod namespace;
mod packages;
mod parties;
mod rehearsal;
mod transactions;
mod verdict;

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
pub use jobs::manifests;
pub use load::network;
pub use lock_file::{accept_immutable, immutable_changes, refuse_immutable, save_stages};
pub use packages::{OrgPackage, WantedPackages, packages};
pub use parties::{Imported, export, import};
pub use rehearsal::{Checked, check, images, rehearse};
pub use transactions::{
    anchors_transaction, channel_transaction, store_artifacts, store_channel_transactions,
};
pub use verdict::{check_jobs, judge, may_be_refused, try_channels};

use effects::Effects;
use first_blocks::{check_begins_with_block, one};
use lock_file::{check_ports, needs_ports, remember, remember_choices, remember_ports};

use crate::chaincode::{self, PackageIds};
use crate::channel::{self, Artifacts, History, Hosts};
use crate::crypto::{self, Material, Names, TlsChains};
use crate::render::{self, Object, Secrets, Shown, Templates, View};
use fabkube_model::diag::{Code, Problem, Problems, Progress, Silent, Stop};
use fabkube_model::fs::{self, Claim};
use fabkube_model::lock::{Lock, LockFile};
use fabkube_model::network::{Network, Stage};
use fabkube_model::project::{Project, Purpose};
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

    /// Whether the output contains node ports, which must not change afterwards.
    fn needs_ports(&self, network: &Network) -> bool {
        network.stage > Stage::Keys && self.project.hosts == Hosts::Deployed
    }
}

/// A network with its keys, blocks and packages.
#[derive(Debug)]
pub struct Generated {
    pub network: Network,
    pub material: Material,
    pub artifacts: Artifacts,
    pub tls_chains: TlsChains,
    pub package_ids: PackageIds,
    /// The node ports that this run allotted, each with its owner.
    pub ports: Vec<String>,
    pub lock: LockFile,
    /// The lock file before this run.
    pub previous: Lock,
}

impl Generated {
    /// Warns of changes that `apply` can carry out, but kubectl cannot.
    pub fn warn_of_pending_changes(&self, problems: &mut Problems) {
        lock_file::warn_of_stages(&self.previous, problems);
    }
}

/// A network and its key material.
#[derive(Debug)]
pub struct KeyedNetwork {
    pub network: Network,
    pub material: Material,
}

/// Generates the keys and blocks of a network. Finds all problems before it writes anything. Writes
/// the lock file last: if the run is killed earlier, the next run adds existing keys and blocks to
/// it.
pub fn generate(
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
    let ports: Vec<_> = network
        .allotted_now(&lock.node_ports)
        .iter()
        .map(ToString::to_string)
        .collect();
    let tls_chains = material.public().tls_chains(&network);
    let mut package_ids = PackageIds::default();
    if network.stage == Stage::Deployment {
        package_ids = chaincode::ids(&network, &tls_chains, problems)?;
        network.check_renamed(&lock, problems);
    }

    let previous = lock;
    let is_preview = options.project.purpose == Purpose::Preview;
    let has_news = !(material.made().is_empty() && artifacts.made().is_empty() && ports.is_empty());
    let lock = remember(options, &previous, |lock| {
        if is_preview && !has_news && !previous.orgs.is_empty() {
            return;
        }
        material.remember(&network, lock);
        // The first keys and blocks work only with the choices that they were generated for.
        if !is_preview || previous.orgs.is_empty() {
            remember_choices(&network, lock);
        }
        artifacts.remember(lock);
        network.remember(lock);
        if network.stage == Stage::Deployment && !is_preview {
            network.remember_nodes(lock);
            package_ids.remember(&network, lock);
        }
    })?;
    Ok(Generated {
        network,
        material,
        artifacts,
        tls_chains,
        package_ids,
        ports,
        lock,
        previous,
    })
}

/// Generates only keys. Reads stored blocks to find the keys that they need, but creates none.
pub fn keys(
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
        if options.needs_ports(&network) {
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
        names,
        founding,
        progress,
    } = options;
    let store = match policy.keys {
        Keys::Unopened => Store::open(&project.crypto_store(), policy.generate)?,
        _ => crypto::open_keys(&project.crypto_store(), policy.generate)?,
    };
    // Keys can be generated before the other members of a channel have sent their certificates.
    if network.stage > Stage::Keys {
        channel::preflight(network, &store, options.project.hosts, problems)?;
    }
    if network.stage == Stage::Deployment {
        chaincode::preflight(network, problems)?;
        if names == Names::Checked {
            namespace::check_blocks(project, network, blocks)?;
        }
    }

    let claim = store.claim(problems, progress)?;
    store.clean()?;
    blocks.clean()?;
    let lock = lock_file::load(project, problems)?;
    let history = channel::history(network, blocks, &lock, problems)?;
    // Missing certificates of other members come first.
    let lacks_member =
        |problem: &Problem| matches!(problem.code, Code::MissingMsp | Code::MissingCertificate);
    if founding == Founding::Own && !problems.iter().any(lacks_member) {
        channel::check_founders(network, &history, problems);
    }
    check_ports(options, network, &store, &lock, problems)?;
    if history.lacks_blocks() {
        // Before generating keys: if the folder of blocks is not writable, generates nothing.
        blocks.try_adding()?;
    }

    // An export describes the new CAs, even while the network still runs with the old ones.
    let mut staged = lock.clone();
    if network.stage == Stage::Keys {
        staged
            .replacing
            .retain(|_, replacing| !replacing.unfinished.is_empty());
    }
    let request = crypto::Request {
        network,
        store: &store,
        lock: &staged,
        pinned: history.pinned(),
        rooted: history.rooted(),
        policy,
        names,
    };
    let checked = crypto::check(&request, problems)?;

    let is_incomplete = checked.lacks_keys() || history.lacks_blocks();
    if policy.generate.writes() && is_incomplete {
        fs::named::check_writable(&project.lock_file())?;
    }
    if options.needs_ports(network) && is_incomplete {
        // Before any key exists. So if keys exist without a lock file, the lock file was lost.
        remember_ports(options, network, &lock)?;
    }
    let material = checked.generate(progress)?;
    crypto::exclude_keys(&store);
    crypto::warn_of_unignored(&store, problems);
    Ok(Provisioned {
        material,
        history,
        lock,
        claim,
    })
}

/// The objects that `apply` creates: all [`manifests`] but the Jobs and their Secrets.
pub fn objects(
    generated: &Generated,
    templates: &Templates,
    secrets: Secrets,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let effects = Effects::new(generated, problems)?;
    objects_with(generated, &effects, templates, secrets, problems)
}

fn objects_with(
    generated: &Generated,
    effects: &Effects<'_>,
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
    if secrets != Secrets::Only {
        let view = View::new(&generated.network, &generated.material, Shown::Digests);
        let scope = view.descriptions(&effects.in_words(generated));
        objects.extend(render::scopes([scope], templates, problems)?);
        agents::add(generated, templates, &mut objects, problems)?;
    }
    Ok(objects)
}
