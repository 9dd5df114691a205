//! Creates genesis blocks without manifests, as configtxgen does.

use crate::channel::{self, Encoding};
use crate::pipeline::assemble::bundle;
use crate::pipeline::save::lock_file;
use crate::pipeline::{BuildOptions, Saved, Stores, generate, load};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::FileMode;
use fabkube_model::lock::ChannelLock;
use fabkube_model::network::{Channel, Network, Stage};
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::path::PathBuf;

/// Generates and saves the missing blocks of all channels, or of the one that the project selects.
pub fn generate_blocks(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Saved, Stop> {
    let network = load::network_for(options.project, Stage::Channels, problems)?;
    if options.project.channel.is_some() {
        require_one_genesis_channel(&network, problems)?;
    }

    let mut stores = Stores::open(options, problems)?;
    let (material, _artifacts) =
        generate::provision_keys_and_blocks(options, &network, &mut stores, problems)?;
    lock_file::warn_of_ca_rotation(&stores.old_lock, problems);

    let configs = bundle::channel_configs(&network, &material, problems)?;
    let no_stored_blocks = &[];
    let faults_by_channel = bundle::channel_faults(&network, &material, &configs, no_stored_blocks);
    for faults in faults_by_channel.into_values() {
        problems.extend(faults.problems);
    }
    stores.save(problems)
}

/// A genesis block that is not in the store, and the unsaved keys in it.
pub struct NewBlock {
    channel: Channel,
    /// The encoded genesis block.
    pub bytes: Vec<u8>,
    /// The new keys that the block contains, which the caller must save.
    pub stores: Stores,
}

/// Creates the genesis block of one channel in memory, even if one is stored. Fails unless exactly
/// one selected channel starts with a genesis block.
pub fn new_block(options: BuildOptions<'_>, problems: &mut Problems) -> Result<NewBlock, Stop> {
    let mut network = load::network_for(options.project, Stage::Channels, problems)?;
    let channel = require_one_genesis_channel(&network, problems)?.clone();

    // If all orgs have their MSPs, the block needs only these and the consenters. Otherwise, the
    // keys of peers and users are generated too.
    let store = Store::open(&options.project.crypto_store())?;
    let mut all_msps_exist = true;
    for org in &network.orgs {
        all_msps_exist &= store.exists(&org.dir().join("msp"))?;
    }
    if all_msps_exist {
        network = network.reduced_to_genesis_identities();
    }

    let (material, stores) =
        generate::provision_keys(options, &network, Stage::Channels, problems)?;
    let encoding = Encoding::new(&network, material.public(), options.project.address_form);
    let bytes = channel::genesis_block(&channel, encoding, problems)?;
    Ok(NewBlock {
        channel,
        bytes,
        stores,
    })
}

/// The only channel with a genesis block. Reports a problem if there is none or more than one.
fn require_one_genesis_channel<'a>(
    network: &'a Network,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    require_one_channel(
        &network.channels_with_block().collect::<Vec<_>>(),
        "starts with a genesis block",
        "channel tx",
        network,
        problems,
    )
}

/// The only one of the `candidates` that a command supports. Fails if there are none or several, or
/// if the channel belongs to other companies. For the messages, `requirement` describes the
/// supported channels, and `alternative_command` is the command for the rest.
pub(super) fn require_one_channel<'a>(
    candidates: &[&'a Channel],
    requirement: &str,
    alternative_command: &str,
    network: &'a Network,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    match (candidates, network.channels.as_slice()) {
        (&[channel], _) | ([], [channel]) if channel.followed.is_some() => {
            problems.push(channel::missing_followed_block_problem(channel));
        }
        (&[only_candidate], _) => return Ok(only_candidate),
        ([], [unsuitable_channel]) => {
            let message = format!(
                "`{}` is the wrong type of channel: the command needs one that {requirement}",
                unsuitable_channel.name
            );
            let help = advice!(
                "use {} for the profile `{}`",
                command::fabkube(alternative_command),
                unsuitable_channel.profile
            );
            problems.report_at(
                Code::WrongChannelCommand,
                &unsuitable_channel.place,
                message,
                help,
            );
        }
        ([], _) => {
            let message = format!("no channel {requirement}");
            let help = "select a profile of configtx.yaml, and name the channel: `--profile \
                        PROFILE --channel NAME`";
            problems.push(Problem::new(Code::ChannelNotSelected, message).help(help));
        }
        _ => {
            let message = format!(
                "the command needs one channel, but there are {}",
                candidates.len()
            );
            let names: Vec<&str> = candidates
                .iter()
                .map(|channel| channel.name.as_str())
                .collect();
            let help = format!("add `--channel` with one of `{}`", names.join("`, `"));
            problems.push(Problem::new(Code::ChannelNotSelected, message).help(help));
        }
    }
    Err(Stop::Reported)
}

/// Replaces the genesis block of a channel that no node has joined yet. Keeps the old one in a
/// dated folder.
pub fn replace_block(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Saved, Stop> {
    let NewBlock {
        channel,
        bytes,
        mut stores,
    } = new_block(options, problems)?;
    if !options.creates_shared_channels {
        channel::report_if_shared(&channel, problems);
        problems.stop_on_errors()?;
    }

    let block_store = &stores.blocks;
    let block_file = PathBuf::from(channel.artifact_file());
    let mut backup_path = None;
    if let Some(old_block) = block_store.read(&block_file)? {
        let backup_file = block_store
            .unused_dated_folder("replaced")?
            .join(&block_file);
        block_store.add(&backup_file, &old_block, FileMode::Public)?;
        backup_path = Some(block_store.path(&backup_file));
    }
    block_store.replace(&block_file, &bytes)?;
    stores
        .additions
        .blocks
        .push(block_store.path(&block_file).display().to_string());

    let entry = ChannelLock {
        block: channel::sha256(&bytes),
        unchecked: false,
    };
    if let Some(old_entry) = stores.new_lock.channels.insert(channel.name, entry) {
        stores.new_lock.replaced_blocks.insert(old_entry.block);
    }

    let saved = stores.save(problems)?;
    if let Some(backup_path) = backup_path {
        options
            .progress
            .note(&format!("moved the old block to {}", backup_path.display()));
    }
    Ok(saved)
}
