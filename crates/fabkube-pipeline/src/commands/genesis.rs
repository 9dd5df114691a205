//! Creates genesis blocks without manifests, as configtxgen does.

use crate::assemble::bundle;
use crate::save::lock_file;
use crate::{BuildOptions, Saved, Stores, generate, load};
use fabkube_channel::EncodingInput;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_network::{Channel, Network, Stage};
use fabkube_project::store::Store;
use std::path::Path;

/// Generates and saves the missing blocks of all channels, or of the one that the project selects.
pub fn generate_blocks(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Saved, Stop> {
    let network = load::network_for(options.project, Stage::Channels, problems)?;
    let is_channel_selected = options.project.channel.is_some();
    if is_channel_selected {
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
    if stores.new_lock.channels != stores.old_lock.channels {
        stores.new_lock.pin_blocks();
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

    // The block needs only the orgs' MSPs and the consenters' certificates, so keys of peers and
    // users are generated only if some org has no MSP yet.
    let store = Store::open(&options.project.crypto_dir())?;
    let mut all_msps_exist = true;
    for org in &network.orgs {
        all_msps_exist &= store.exists(&org.dir().join("msp"))?;
    }
    if all_msps_exist {
        network = network.reduced_to_genesis_identities();
    }

    let (material, stores) =
        generate::provision_keys(options, &network, Stage::Channels, problems)?;
    let encoding = EncodingInput::new(&network, material.public(), options.project.address_form);
    let bytes = fabkube_channel::genesis_block(&channel, encoding, problems)?;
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
/// if the channel belongs to other companies. For the messages, `requirement_phrase` describes the
/// supported channels, and `alternative_command` is the command for the rest.
pub(super) fn require_one_channel<'a>(
    candidates: &[&'a Channel],
    requirement_phrase: &str,
    alternative_command: &str,
    network: &'a Network,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    let channel = match candidates {
        &[only_candidate] => only_candidate,
        [] => {
            report_no_candidate(requirement_phrase, alternative_command, network, problems);
            return Err(Stop::Reported);
        }
        _ => {
            problems.push(ambiguous_channel_problem(candidates));
            return Err(Stop::Reported);
        }
    };
    if channel.belongs_to_other_party() {
        problems.push(fabkube_channel::missing_followed_block_problem(channel));
        return Err(Stop::Reported);
    }
    Ok(channel)
}

fn report_no_candidate(
    requirement_phrase: &str,
    alternative_command: &str,
    network: &Network,
    problems: &mut Problems,
) {
    let [channel] = network.channels.as_slice() else {
        let message = format!("no channel {requirement_phrase}");
        let help = "select a profile of configtx.yaml, and name the channel: `--profile \
                    PROFILE --channel NAME`";
        problems.push(Problem::new(Code::ChannelNotSelected, message).help(help));
        return;
    };
    if channel.belongs_to_other_party() {
        problems.push(fabkube_channel::missing_followed_block_problem(channel));
        return;
    }

    let message = format!(
        "`{}` is the wrong type of channel: the command needs one that {requirement_phrase}",
        channel.name
    );
    let help = advice!(
        "use {} for the profile `{}`",
        command::fabkube(alternative_command),
        channel.profile
    );
    problems.report_at(Code::WrongChannelCommand, &channel.place, message, help);
}

fn ambiguous_channel_problem(candidates: &[&Channel]) -> Problem {
    let message = format!(
        "the command needs one channel, but there are {}",
        candidates.len()
    );
    let names: Vec<&str> = candidates
        .iter()
        .map(|channel| channel.name.as_str())
        .collect();
    let help = format!("add `--channel` with one of `{}`", names.join("`, `"));
    Problem::new(Code::ChannelNotSelected, message).help(help)
}

/// Replaces the genesis block of a channel that no node has joined yet. Keeps the old one.
pub fn replace_block(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Saved, Stop> {
    let NewBlock {
        channel,
        bytes,
        mut stores,
    } = new_block(options, problems)?;
    if !options.may_create_shared_channels {
        fabkube_channel::report_if_shared(&channel, problems);
        problems.stop_on_errors()?;
    }

    let backup_path = fabkube_channel::replace_genesis_block(
        &channel,
        &bytes,
        &stores.blocks,
        &mut stores.new_lock,
    )?;
    stores.new_lock.pin_blocks();
    let block_path = stores.blocks.path(Path::new(&channel.artifact_file()));
    stores
        .additions
        .blocks
        .push(block_path.display().to_string());

    let saved = stores.save(problems)?;
    if let Some(backup_path) = backup_path {
        options
            .progress
            .note(&format!("moved the old block to {}", backup_path.display()));
    }
    Ok(saved)
}
