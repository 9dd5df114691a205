//! Compares running channels with the files, and prints organizations as channels have them.

use super::lock_file::{lock, needs_ports, resolve};
use super::{KeyedNetwork, RunOptions, keys_of, network_with_lock};
use crate::channel::{self, Encoding, Hosts};
use crate::crypto::Material;
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::input;
use fabkube_model::lock::LockPolicy;
use fabkube_model::network::{self, Purpose};
use fabkube_model::project::Project;

/// The updates of one channel, in the order of sending, and the keys that they contain.
#[derive(Debug)]
pub struct ChannelUpdates {
    pub updates: Vec<channel::Update>,
    pub material: Material,
}

/// Selects an organization by its name in one of the files, and optionally by a profile of
/// configtx.yaml.
#[derive(Clone, Copy, Debug)]
pub struct WantedOrg<'a> {
    pub name: &'a str,
    pub profile: Option<&'a str>,
}

/// An organization of configtx.yaml as JSON, in the form of a channel's configuration.
pub fn organization(
    project: &Project,
    wanted: WantedOrg<'_>,
    hosts: Hosts,
    problems: &mut Problems,
) -> Result<String, Stop> {
    let inputs = input::load(project, problems)?;
    let mut lock = lock(project, LockPolicy::Use, problems)?;
    let network = resolve(project, &inputs, &mut lock, Purpose::Keys, problems)?;
    let org = network::organization(&inputs, &lock, wanted.name, wanted.profile, problems)?;
    needs_ports(project, &network, hosts, problems)?;
    channel::organization(&network, &project.crypto_store(), org, hosts, problems)
}

/// The updates that change a running channel to match the files. Generates the keys that they need.
/// Orgs and consenters that are defined elsewhere stay unchanged.
pub fn channel_updates(
    options: RunOptions<'_>,
    current: &channel::Current,
    form: channel::Form,
    problems: &mut Problems,
) -> Result<ChannelUpdates, Stop> {
    let (wanted, material) = wanted(options, Some(current), problems)?;
    let target = wanted.target(current, problems)?;
    current.check_revocations(&target, problems);
    let updates = current.updates_to(target, form, problems)?;
    Ok(ChannelUpdates { updates, material })
}

/// A channel as the files define it, if there is a project with this channel and its keys. Commands
/// that work without one use it only for its identities.
pub fn try_channel(project: &Project) -> Option<channel::Wanted> {
    let options = RunOptions {
        purpose: Purpose::Channels,
        ..RunOptions::of_existing(project)
    };
    let found = wanted(options, None, &mut Problems::new());
    found.ok().map(|(wanted, _)| wanted)
}

fn wanted(
    options: RunOptions<'_>,
    current: Option<&channel::Current>,
    problems: &mut Problems,
) -> Result<(channel::Wanted, Material), Stop> {
    let mut network = network_with_lock(
        options.project,
        options.lock_policy,
        options.purpose,
        problems,
    )?;
    let foreign = channel::without_foreign(&mut network, current, problems)?;
    let KeyedNetwork { network, material } = keys_of(options, network, problems)?;
    let wanted = channel::wanted(
        Encoding {
            network: &network,
            public: material.public(),
            hosts: options.hosts(),
        },
        foreign,
        problems,
    )?;
    let first = wanted
        .into_iter()
        .next()
        .ok_or_else(|| Stop::Internal("an update is of one channel".to_owned()))?;
    Ok((first, material))
}
