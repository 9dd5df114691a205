//! Genesis blocks of single channels.

use super::lock_file::remember;
use super::{Founding, KeyedNetwork, RunOptions, keys};
use crate::channel::{self, Encoding, Hosts};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::Mode;
use fabkube_model::lock::{ChannelLock, Lock};
use fabkube_model::network::{Channel, Network};
use fabkube_model::project::Project;
use fabkube_model::store::{Generate, Store, dated};
use std::path::PathBuf;
use time::OffsetDateTime;

/// Generates the keys that one genesis block needs.
pub fn channel_keys(
    options: RunOptions<'_>,
    mut network: Network,
    problems: &mut Problems,
) -> Result<KeyedNetwork, Stop> {
    one_channel_with_block(&network, problems)?;
    // If all orgs have their MSPs, the block only needs these and the consenters. Otherwise,
    // generates the keys of peers and users too.
    let store = Store::open(&options.project.crypto_store(), Generate::Never)?;
    let exist: Vec<bool> = network
        .orgs
        .iter()
        .map(|org| store.has(&org.dir().join("msp")))
        .collect::<Result<_, _>>()?;
    if !exist.contains(&false) {
        network.leave_out_what_no_block_names();
    }
    keys(options, network, problems)
}

/// Creates a genesis block from existing keys, without storing it.
pub fn fresh_block(
    KeyedNetwork { network, material }: &KeyedNetwork,
    hosts: Hosts,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    let encoding = Encoding {
        network,
        public: material.public(),
        hosts,
    };
    channel::genesis_block(
        one_channel_with_block(network, problems)?,
        encoding,
        problems,
    )
}

/// The only channel with a genesis block. Reports a problem if there is none or more than one.
fn one_channel_with_block<'a>(
    network: &'a Network,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    one(
        &network.channels_with_block().collect::<Vec<_>>(),
        "starts with a genesis block",
        "channel tx",
        network,
        problems,
    )
}

/// The only channel of those that a command supports. `kind` describes them, and `other` is the
/// command for other channels.
pub(super) fn one<'a>(
    channels: &[&'a Channel],
    kind: &str,
    other: &str,
    network: &Network,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    match (channels, network.channels.as_slice()) {
        ([channel], _) => return Ok(channel),
        ([], [channel]) => {
            let problem = Problem::new(
                Code::WrongChannelCommand,
                format!(
                    "`{}` is the wrong type of channel: the command needs one that {kind}",
                    channel.name
                ),
            );
            problems.push(problem.at(&channel.place).help(format!(
                "use `fabkube {other}` for the profile `{}`",
                channel.profile
            )));
        }
        ([], _) => {
            let problem = Problem::new(Code::ChannelNotSelected, format!("no channel {kind}"));
            problems.push(problem.help(
                "select a profile of configtx.yaml, and name the channel: `--profile PROFILE \
                 --channel NAME`",
            ));
        }
        (several, _) => {
            let problem = Problem::new(
                Code::ChannelNotSelected,
                format!(
                    "the command needs one channel, but there are {}",
                    several.len()
                ),
            );
            let names: Vec<&str> = several
                .iter()
                .map(|channel| channel.name.as_str())
                .collect();
            problems.push(problem.help(format!(
                "add `--channel` with one of `{}`",
                names.join("`, `")
            )));
        }
    }
    Err(Stop::Reported)
}

/// If a command is about one channel, it must start with a genesis block.
pub(super) fn check_begins_with_block(
    network: &Network,
    project: &Project,
    problems: &mut Problems,
) -> Result<(), Stop> {
    match project.channel {
        Some(_) => one_channel_with_block(network, problems).map(drop),
        None => Ok(()),
    }
}

/// Replaces the genesis block of a channel that no node has joined yet. Keeps the old one in a
/// dated folder. Returns the file of the new one.
pub fn replace_block(
    options: RunOptions<'_>,
    network: Network,
    problems: &mut Problems,
) -> Result<String, Stop> {
    let keys = channel_keys(options, network, problems)?;
    let channel = one_channel_with_block(&keys.network, problems)?;
    if options.founding == Founding::Own {
        channel::check_founder(channel, problems);
        problems.stop_on_errors()?;
    }
    let block = fresh_block(&keys, Hosts::Deployed, problems)?;
    let _claim = Store::open(&options.project.crypto_store(), Generate::Missing)?
        .claim(problems, options.progress)?;
    let store = Store::open(&options.project.artifacts_store(), Generate::Missing)?;
    let file = PathBuf::from(channel.file());
    if let Some(old) = store.read(&file)? {
        let kept = free_folder(&store)?.join(&file);
        store.add(&kept, &old, Mode::Public)?;
        store.keep()?;
        let kept = store.path(&kept);
        options
            .progress
            .note(&format!("moved the old block to {}", kept.display()));
    }
    let lock = Lock::load(
        &options.project.lock_file(),
        options.project.lock_policy,
        problems,
    )?;
    let mut without = lock.clone();
    without.channels.remove(&channel.name);
    // If the run is killed between the two, the lock file accepts either block.
    remember(options, &lock, |lock| lock.clone_from(&without))?;
    store.replace(&file, &block)?;
    store.keep()?;
    remember(options, &without, |lock| {
        let block = channel::sha256(&block);
        lock.channels.insert(
            channel.name.clone(),
            ChannelLock {
                block,
                unchecked: false,
            },
        );
    })?;
    Ok(store.path(&file).display().to_string())
}

/// The first folder name for replaced blocks that is not in use.
fn free_folder(store: &Store) -> Result<PathBuf, Stop> {
    let today = OffsetDateTime::now_utc().date();
    let mut number = 1;
    loop {
        let folder = PathBuf::from(dated("replaced", today, number));
        if !store.has(&folder)? {
            return Ok(folder);
        }
        number += 1;
    }
}
