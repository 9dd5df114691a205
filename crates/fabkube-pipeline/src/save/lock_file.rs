//! Reads and updates the lock file, which remembers the node ports and other choices of previous
//! runs. The modules `crypto` and `channel` record the keys and blocks in it.

use crate::{BuildMode, BuildOptions, Stores};
use fabkube_channel::AddressForm;
use fabkube_diagnostics::{
    Code, NoProgress, Place, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_fs::Dir;
use fabkube_network::{Addressing, CreatedBy, Network};
use fabkube_project::Project;
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::store::Store;

/// The lock file of a project; empty if it has none.
pub fn load(project: &Project, problems: &mut Problems) -> Result<Lock, Stop> {
    Lock::load(&project.lock_file(), LockPolicy::RejectConflicts, problems)
}

/// Pins the project's genesis blocks in its lock file, before a command that relies on them. A lock
/// file that cannot be written stays as it is, because no render could replace a block there
/// either.
pub fn pin_blocks(project: &Project, problems: &mut Problems) -> Result<(), Stop> {
    let file = project.lock_file();
    let has_drafts = load(project, problems)?.has_drafts();
    if !has_drafts
        || Dir::from_user_path(&file.parent_dir())?
            .check_can_create_files()
            .is_err()
    {
        return Ok(());
    }

    let _store_guard = Store::open(&project.crypto_dir())?.lock_exclusive(&NoProgress)?;
    let mut lock = load(project, problems)?;
    lock.pin_blocks();
    lock.save(&file)
}

/// Warns about each org whose CA replacement is unfinished in the lock file. Only `plan` and
/// `apply` can see whether the cluster is in the same stage.
pub(crate) fn warn_of_ca_rotation(lock: &Lock, problems: &mut Problems) {
    for org in lock.ca_rotations.keys() {
        let message = format!("a CA of `{org}` is being replaced, so old keys are still in use");
        let help = advice!(
            "run {} until it has dropped the old CA, and commit `fabkube.lock`",
            command::apply()
        );
        problems.push(
            Problem::new(Code::CaBeingReplaced, message)
                .at(&fabkube_project::lock::place())
                .help(help),
        );
    }
}

/// Records choices that later runs cannot see in the files: how nodes are dialled, and the name of
/// the system channel.
pub(crate) fn record_addressing_and_system_channel(network: &Network, lock: &mut Lock) {
    lock.addressing = match network.addressing {
        Addressing::Domain => "domain".to_owned(),
        Addressing::Service => String::new(),
    };
    if let Some(system) = network.system_channel() {
        lock.system_channel.clone_from(&system.name);
    }
}

/// Records the profile of each channel that fabkube has named and that a transaction creates, in
/// [`Lock::guessed_channels`].
pub(crate) fn record_guessed_channels(network: &Network, lock: &mut Lock) {
    lock.guessed_channels = network
        .channels
        .iter()
        .filter(|channel| {
            channel.created_by == CreatedBy::Transaction && channel.has_guessed_name()
        })
        .map(|channel| (channel.name.clone(), channel.profile.clone()))
        .collect();
}

/// Fails if the output has deployed addresses, and their node ports are not in the lock file yet.
/// It is for commands that cannot record new ports: others use these ports, so they must not
/// change.
pub(crate) fn require_recorded_node_ports(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    if project.address_form == AddressForm::Deployed {
        network.refuse_new_ports(problems);
    }
    problems.stop_on_errors()
}

/// The problem to report if a network has node ports and keys, but has lost its lock file: the
/// previous ports are then unknown, and others may use them. `None` otherwise.
pub(crate) fn lost_ports_problem(
    options: BuildOptions<'_>,
    network: &Network,
    stores: &Stores,
) -> Result<Option<Problem>, Stop> {
    let is_lock_lost = options.lock_policy() != LockPolicy::Replace && stores.old_lock.is_empty();
    if !is_lock_lost || network.new_port_allocations.is_empty() {
        return Ok(None);
    }
    // A certificate from fabkube shows that an earlier run has already chosen ports.
    let Some(certificate_file) =
        fabkube_crypto::find_fabkube_tls_certificate(network, &stores.keys)?
    else {
        return Ok(None);
    };

    let message = "`fabkube.lock` is missing, so the node ports of this network are unknown";
    let help = help_with_new_network_hint("restore `fabkube.lock` from git");
    Ok(Some(
        Problem::new(Code::PortsLost, message)
            .at(&Place::file(&options.project.lock_file()))
            .at(&Place::file(&certificate_file))
            .help(help),
    ))
}

/// Adds new node ports to the new lock file, because others use them and they must not change. With
/// [`BuildMode::Frozen`], reports them instead.
pub(crate) fn allocate_ports(
    options: BuildOptions<'_>,
    network: &Network,
    stores: &mut Stores,
    problems: &mut Problems,
) {
    if options.mode == BuildMode::Frozen {
        network.refuse_new_ports(problems);
        return;
    }

    let recorded_ports = &stores.old_lock.node_ports;
    network.check_new_ports_are_free(recorded_ports, &options.project.lock_file(), problems);
    network.record_new_ports(&mut stores.new_lock);
    stores.additions.ports = network
        .unrecorded_ports(recorded_ports)
        .iter()
        .map(ToString::to_string)
        .collect();
}
