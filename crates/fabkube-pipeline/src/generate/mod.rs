//! The second stage: reads the keys and genesis blocks of a network, and generates the missing ones
//! in memory. The changes wait in [`Stores`] until they are saved.
//!
//! - `drafts` replaces the genesis blocks that no longer fit the files, until they are pinned.
//! - `namespace` refuses stored genesis blocks that name the orderers of another namespace.
//! - `new_network` sets aside the stored keys and blocks that `--new-network` cannot use.

mod drafts;
mod namespace;
mod new_network;

use crate::load::environments::hint_at_missing_nodes;
use crate::save::{input_files, lock_file};
use crate::{BuildMode, BuildOptions, KeyLifetime, Stores, past};
use drafts::Drafts;
use fabkube_chaincode::PackageIds;
use fabkube_channel::{AddressForm, Artifacts, EncodingInput, StoredChannels};
use fabkube_crypto::{Material, TlsChains};
use fabkube_diagnostics::{Code, NoProgress, Problem, Problems, Stop};
use fabkube_network::{Network, Stage};
use fabkube_project::Project;
use fabkube_project::lock::LockPolicy;
use fabkube_project::store::Store;

/// A network with its keys, genesis blocks and package IDs: the result of [`generate()`].
pub struct Generated {
    pub network: Network,
    /// The keys and certificates of the network, stored or new.
    pub material: Material,
    /// The genesis blocks of the network, stored or new.
    pub artifacts: Artifacts,
    /// The TLS CA chain of each org whose chaincode servers use TLS, as PEM.
    pub tls_chains: TlsChains,
    pub package_ids: PackageIds,
    /// Whether volume claims get their finalizer, or lose it. `None` leaves them alone, so that a
    /// checkout from before the first pin takes no protection away.
    pub protects_volumes: Option<bool>,
    /// Whether the network of the last render was more than an experiment.
    pub(crate) was_meant_to_last: bool,
    /// The unsaved keys, blocks and lock file.
    pub stores: Stores,
}

/// The problems of a channel whose member or consenter has no certificates in the project.
const CODES_OF_MISSING_CERTS: &[Code] = &[Code::MissingMsp, Code::MissingCertificate];

/// Reads or generates in memory the keys, genesis blocks, node ports and package IDs that the
/// manifests of a network contain. Writes nothing.
pub fn generate(
    options: BuildOptions<'_>,
    network: Network,
    problems: &mut Problems,
) -> Result<Generated, Stop> {
    let mut stores = Stores::open(options, problems)?;
    input_files::report_missing(options.project, &stores.old_lock, problems)?;
    fabkube_chaincode::check_indexes(&network, problems)?;
    new_network::discard_unusable_files(options, &network, Stage::Deployment, &mut stores)?;
    if options.lock_policy() == LockPolicy::Replace {
        // The new network has just set all old blocks aside.
        problems.retain(|problem| problem.code != Code::UnusedGenesisBlock);
    }

    namespace::check_orderers_have_not_moved(
        options.project,
        &network,
        &stores.blocks,
        &stores.old_lock,
    )
    .map_err(|stop| new_network::replace_shared_block_help(options, stop, problems))?;
    let provisioned = provision_keys_and_blocks(options, &network, &mut stores, problems);
    hint_at_missing_nodes(options.project, CODES_OF_MISSING_CERTS, problems);
    let (material, artifacts) = provisioned
        .map_err(|stop| new_network::replace_shared_block_help(options, stop, problems))?;

    let tls_chains = material.public().tls_chains(&network);
    let package_ids = fabkube_chaincode::compute_package_ids(&network, &tls_chains, problems)?;

    past::record(&network, &mut stores.new_lock);
    past::record_users(options.project, &network, &material, &mut stores)?;
    artifacts
        .orderer_history
        .record_in_lock(&mut stores.new_lock);
    lock_file::record_guessed_channels(&network, &mut stores.new_lock);
    package_ids.record_in_lock(&network, &mut stores.new_lock);

    let [was_meant_to_last, is_meant_to_last] = [&stores.old_lock, &stores.new_lock]
        .map(|lock| past::is_meant_to_last(options.project, &network, lock));
    let protects_by_default = is_meant_to_last && !options.leaves_volumes_alone;
    Ok(Generated {
        protects_volumes: network
            .protects_volumes
            .or(protects_by_default.then_some(true)),
        was_meant_to_last,
        network,
        material,
        artifacts,
        tls_chains,
        package_ids,
        stores,
    })
}

/// Reads the keys of a network and the genesis block of each channel, and adds the missing ones to
/// `stores`.
pub(crate) fn provision_keys_and_blocks(
    options: BuildOptions<'_>,
    network: &Network,
    stores: &mut Stores,
    problems: &mut Problems,
) -> Result<(Material, Artifacts), Stop> {
    fabkube_channel::preflight(
        network,
        &stores.keys,
        options.project.address_form,
        problems,
    )?;
    let drafts = Drafts {
        options,
        network,
        kept: stores.kept_blocks(network)?,
    };
    drafts.restore_chosen_blocks(stores)?;
    let mut stored_channels = stores.read_channels(network, problems)?;
    drafts.record_in_lock(stores);
    let drafts_follow_files = drafts.follow_files(&stores.new_lock);
    if !drafts_follow_files {
        fabkube_channel::check_migration(
            network,
            &stored_channels,
            &stores.blocks,
            &stores.old_lock,
            problems,
        )?;
    }
    if options.mode == BuildMode::Frozen {
        stored_channels.require_all_blocks(network, &stores.blocks, problems);
    }

    // The user must fix missing certificates of other members before the founders are checked.
    let is_about_missing_certs = |problem: &Problem| CODES_OF_MISSING_CERTS.contains(&problem.code);
    if !options.may_create_shared_channels && !problems.iter().any(is_about_missing_certs) {
        fabkube_channel::check_founders(network, &stored_channels, problems);
    }

    let request = ProvisionRequest {
        options,
        network,
        stage: Stage::Channels,
    };
    let material = provision_material(request, &stored_channels, stores, problems)?;
    if drafts_follow_files {
        drafts.replace_outdated(&material, &mut stored_channels, stores, problems)?;
    }

    if let Some(removed_orderers) = options.removed_orderers {
        stores.new_lock.record_removed_orderers(removed_orderers);
    }

    let encoding = EncodingInput::new(network, material.public(), AddressForm::Deployed);
    let channels_getting_new_block: Vec<_> =
        stored_channels.channels_without_block(network).collect();
    let artifacts = fabkube_channel::ensure_genesis_blocks(
        encoding,
        stored_channels,
        &stores.blocks,
        &stores.new_lock,
        problems,
    )?;
    if !stores.old_lock.is_pinned() {
        for block in &drafts.kept {
            fabkube_channel::check_kept_block(block, encoding, problems);
            problems.stop_on_errors()?;
        }
    }
    if !channels_getting_new_block.is_empty()
        && network_may_run_elsewhere(request, &material, stores)?
    {
        for channel in channels_getting_new_block {
            problems.push(fabkube_channel::new_block_for_existing_keys_note(
                channel,
                &stores.blocks,
            ));
        }
    }

    artifacts.record_in_lock(&mut stores.new_lock);
    drafts.record_in_lock(stores);
    stores.additions.blocks.clone_from(&artifacts.created_files);
    Ok((material, artifacts))
}

/// Whether the network may have channels that this project has not created, because its CAs or
/// certificates come from elsewhere.
fn network_may_run_elsewhere(
    request: ProvisionRequest<'_>,
    material: &Material,
    stores: &Stores,
) -> Result<bool, Stop> {
    if request.options.lock_policy() == LockPolicy::Replace {
        return Ok(false);
    }
    let are_cas_adopted = stores.old_lock.orgs.is_empty() && !material.has_new_ca(request.network);
    Ok(are_cas_adopted || fabkube_crypto::lacks_service_sans(request.network, &stores.keys)?)
}

/// Reads the keys of a network, and generates the missing ones in memory, but no genesis blocks.
/// `stage` is the one that the network was resolved for.
pub(crate) fn provision_keys(
    options: BuildOptions<'_>,
    network: &Network,
    stage: Stage,
    problems: &mut Problems,
) -> Result<(Material, Stores), Stop> {
    let mut stores = Stores::open(options, problems)?;
    new_network::discard_unusable_files(options, network, stage, &mut stores)?;
    // Keys need no channel checks: they can be generated before other members send their MSPs.
    let needs_channels = stage >= Stage::Channels;
    if needs_channels {
        fabkube_channel::preflight(
            network,
            &stores.keys,
            options.project.address_form,
            problems,
        )?;
    }
    let stored_channels = stores.read_channels(network, problems)?;

    let request = ProvisionRequest {
        options,
        network,
        stage,
    };
    let material = provision_material(request, &stored_channels, &mut stores, problems)?;
    Ok((material, stores))
}

/// The network whose keys are needed, and the stage that it was resolved for.
#[derive(Clone, Copy)]
struct ProvisionRequest<'a> {
    options: BuildOptions<'a>,
    network: &'a Network,
    stage: Stage,
}

/// Generates missing keys, unless the lock file or a stored block shows that they exist elsewhere.
fn provision_material(
    request: ProvisionRequest<'_>,
    stored_channels: &StoredChannels,
    stores: &mut Stores,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let ProvisionRequest {
        options,
        network,
        stage,
    } = request;
    let needs_channels = stage >= Stage::Channels;
    let uses_deployed_addresses =
        needs_channels && options.project.address_form == AddressForm::Deployed;
    if let Some(problem) = lock_file::lost_ports_problem(options, network, stores)? {
        problems.push(problem);
    } else if uses_deployed_addresses {
        lock_file::allocate_ports(options, network, stores, problems);
    }

    let mut lock_for_keys = stores.old_lock.clone();
    if stage == Stage::Keys {
        // An export must describe the new CAs even while the network still runs with the old ones,
        // so ignore the rotations that have finished writing their new CAs.
        lock_for_keys
            .ca_rotations
            .retain(|_, rotation| !rotation.unfinished_ca_keys.is_empty());
    }

    let key_request = fabkube_crypto::KeyRequest {
        network,
        store: &stores.keys,
        lock: &lock_for_keys,
        consenter_keys_in_blocks: &stored_channels.consenter_keys,
        orgs_in_blocks: &stored_channels.orgs_in_blocks,
        is_frozen: options.mode == BuildMode::Frozen,
        private_keys: options.private_keys,
        checks_hosts: uses_deployed_addresses,
    };
    let material = fabkube_crypto::provision(&key_request, options.progress, problems)?;
    problems.extend(new_network::kept_lifetime_note(options, network, &material));
    // `Generate` mode warns later, once it has added the keys to `.gitignore`.
    if !matches!(options.mode, BuildMode::Generate(_)) {
        fabkube_crypto::warn_of_committable_keys(&stores.keys, problems);
    }

    stores.key_lifetime = KeyLifetime::for_material(&material, options, network, &stores.old_lock);
    material.record_in_lock(network, &mut stores.new_lock);
    lock_file::record_addressing_and_system_channel(network, &mut stores.new_lock);
    stores.additions.keys = material.generated_paths().to_vec();
    Ok(material)
}

/// Reads the existing keys of a network, and generates none. Fails if some are missing, or if their
/// certificates do not fit the network's addresses.
pub fn deployed_material(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let options = BuildOptions::new(project, BuildMode::Frozen);
    let (material, _) = provision_keys(options, network, Stage::Deployment, problems)?;
    Ok(material)
}

/// Reads the orderers of the channels that a network follows from the stored blocks of these
/// channels.
pub fn imported_orderers(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<Vec<fabkube_channel::ImportedOrderer>, Stop> {
    let store = Store::open(&project.blocks_dir())?;
    fabkube_channel::imported_orderers(network, &store, problems)
}

/// Reads the existing keys of a network, and generates none. Does not check them against its
/// genesis blocks or addresses.
pub(crate) fn stored_material(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let stores = Stores::open(BuildOptions::new(project, BuildMode::Frozen), problems)?;
    let request = fabkube_crypto::KeyRequest {
        checks_hosts: false,
        ..fabkube_crypto::KeyRequest::new(network, &stores.keys, &stores.old_lock)
    };
    fabkube_crypto::warn_of_committable_keys(&stores.keys, problems);
    fabkube_crypto::provision(&request, &NoProgress, problems)
}
