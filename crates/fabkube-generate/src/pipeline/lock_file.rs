//! Remembers previous runs: the lock file and the node ports in it. `crypto` and `channel` read the
//! stored keys and blocks.

use super::RunOptions;
use crate::channel::Hosts;
use crate::crypto;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::lock::{Lock, LockFile, LockPolicy};
use fabkube_model::network::{Addressing, Beginning, Immutable, Network};
use fabkube_model::project::{Project, Purpose};
use fabkube_model::store::{Generate, Store};

/// The lock file, with the stages in [`Project::replacing`].
pub(super) fn load(project: &Project, problems: &mut Problems) -> Result<Lock, Stop> {
    let mut lock = Lock::load(&project.lock_file(), project.lock_policy, problems)?;
    if let Some(replacing) = &project.replacing {
        lock.replacing.clone_from(replacing);
    }
    Ok(lock)
}

/// Writes the stages in [`Project::replacing`] into the lock file, so that commands without access
/// to the cluster use the same keys.
pub fn save_stages(project: &Project, problems: &mut Problems) -> Result<(), Stop> {
    match project.replacing {
        Some(_) => load(project, problems)?.save(&project.lock_file()),
        None => Ok(()),
    }
}

/// Fails if kubectl would apply the manifests by half.
pub fn refuse_immutable(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut found = Problems::new();
    network.check_immutable(&lock(project, &mut Problems::new())?, &mut found);
    if found.is_empty() {
        return Ok(());
    }
    for mut problem in found.iter().cloned() {
        if project.purpose == Purpose::Preview {
            problem = problem.help(
                "to only read the manifests, add `--secrets redact`; to deploy this change, move it to \
                 values.yaml, and see `fabkube explain FK0905`",
            );
        }
        problems.push(problem);
    }
    Err(Stop::Reported)
}

/// The changes for which [`refuse_immutable`] fails.
pub fn immutable_changes(project: &Project, network: &Network) -> Result<Vec<Immutable>, Stop> {
    Ok(network.immutable_changes(&lock(project, &mut Problems::new())?))
}

/// Records that these changes are carried out.
pub fn accept_immutable(
    project: &Project,
    changes: &[Immutable],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let file = project.lock_file();
    let mut lock = Lock::load(&file, LockPolicy::Use, problems)?;
    for change in changes {
        change.accept(&mut lock);
    }
    lock.save(&file)
}

/// Only `plan` and `apply` can see whether the cluster is in the same stage.
pub(super) fn warn_of_stages(lock: &Lock, problems: &mut Problems) {
    for org in lock.replacing.keys() {
        let message = format!("a CA of `{org}` is being replaced, so old keys are still in use");
        let help = "run `fabkube apply` until it has dropped the old CA, and commit `fabkube.lock`";
        let problem =
            Problem::new(Code::CaBeingReplaced, message).at(&fabkube_model::lock::place());
        problems.push(problem.help(help));
    }
}

/// The lock file. If it cannot be read, reports this together with the problems of the network.
pub(super) fn lock(project: &Project, problems: &mut Problems) -> Result<Lock, Stop> {
    match Lock::load(&project.lock_file(), project.lock_policy, problems) {
        Err(Stop::Reported) => Ok(Lock::default()),
        loaded => loaded,
    }
}

/// Records choices that later runs cannot see in the files: how nodes are dialled, and the name of
/// the system channel.
pub(super) fn remember_choices(network: &Network, lock: &mut Lock) {
    lock.addressing = match network.addressing {
        Addressing::Domain => "domain".to_owned(),
        Addressing::Service => String::new(),
    };
    let mut channels = network.channels.iter();
    if let Some(system) = channels.find(|channel| channel.begins_with == Beginning::SystemBlock) {
        lock.system_channel.clone_from(&system.name);
    }
}

/// Reports node ports that are not allotted yet. Others use these ports, so they must not change,
/// and this command cannot record new ones.
pub(super) fn needs_ports(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    if project.hosts == Hosts::Deployed {
        let known = lock(project, problems)?;
        network.check_ports(
            &known.node_ports,
            &project.lock_file(),
            Generate::Never,
            problems,
        );
    }
    problems.stop_on_errors()
}

/// Checks whether new node ports can be allotted. If the lock file is lost, the previous ports are
/// unknown, and others may use them.
pub(super) fn check_ports(
    options: RunOptions<'_>,
    network: &Network,
    keys: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let file = options.project.lock_file();
    let is_missing = options.project.lock_policy != LockPolicy::Replace
        && lock.orgs.is_empty()
        && lock.node_ports.is_empty()
        && lock.external_nodes.is_empty();

    if is_missing
        && !network.allotted_now(&lock.node_ports).is_empty()
        && let Some(certificate) = crypto::issued(network, keys)?
    {
        let message = "`fabkube.lock` is missing, so the node ports of this network are unknown";
        problems.push(
            Problem::new(Code::PortsLost, message)
                .at(&Place::file(&file))
                .at(&Place::file(&certificate))
                .help(
                    "restore `fabkube.lock` from git; if nobody uses the node ports yet, run \
                     `fabkube render --new-network`, which assigns new ones",
                ),
        );
    } else if options.needs_ports(network) {
        network.check_ports(&lock.node_ports, &file, options.policy.generate, problems);
    }
    Ok(())
}

/// Records new node ports.
pub(super) fn remember_ports(
    options: RunOptions<'_>,
    network: &Network,
    lock: &Lock,
) -> Result<(), Stop> {
    match network.allotted_now(&lock.node_ports).as_slice() {
        [] => Ok(()),
        _ => remember(options, lock, |lock| network.remember(lock)).map(drop),
    }
}

/// Writes the lock file if it changes and the policy allows writing.
pub(super) fn remember(
    options: RunOptions<'_>,
    lock: &Lock,
    facts: impl FnOnce(&mut Lock),
) -> Result<LockFile, Stop> {
    if !options.policy.generate.writes() {
        return Ok(LockFile::Untouched);
    }
    let mut with_facts = lock.clone();
    with_facts.is_merged = false;
    facts(&mut with_facts);
    if with_facts == *lock {
        return Ok(LockFile::Untouched);
    }
    with_facts.jobs_by_default = !lock.predates_jobs();
    with_facts.save(&options.project.lock_file())?;
    Ok(LockFile::Renewed)
}
