//! Compares running channels with the files, and prints organizations as channels have them.

use super::load::resolve;
use super::lock_file::{lock, needs_ports};
use super::{KeyedNetwork, RunOptions, keys};
use crate::channel::{self, Encoding, Hosts};
use crate::crypto::Material;
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::input;
use fabkube_model::network::{self, Network, Stage};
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
    problems: &mut Problems,
) -> Result<String, Stop> {
    let mut inputs = input::load(project, problems)?;
    let mut lock = lock(project, problems)?;
    let network = resolve(project, &inputs, &mut lock, Stage::Keys, problems)?;
    // Without a channel, there is nothing to guess its hosts from.
    inputs.hosts = Hosts::AsWritten;
    let org = network::organization(&inputs, &lock, wanted.name, wanted.profile, problems)?;
    needs_ports(project, &network, problems)?;
    channel::organization(
        &network,
        &project.crypto_store(),
        org,
        project.hosts,
        problems,
    )
}

/// The updates that change a running channel to match the files. Generates the keys that they need.
/// Orgs and consenters that are defined elsewhere stay unchanged.
pub fn channel_updates(
    options: RunOptions<'_>,
    network: Network,
    current: &channel::Current,
    form: channel::Form,
    problems: &mut Problems,
) -> Result<ChannelUpdates, Stop> {
    let (wanted, material) = wanted(options, network, Some(current), problems)?;
    let target = wanted.target(current, problems)?;
    current.check_revocations(&target, problems);
    let updates = current.updates_to(target, form, problems)?;
    Ok(ChannelUpdates { updates, material })
}

/// A channel as the files define it, if there is a project with this channel and its keys. Commands
/// that work without one use it only for its identities.
pub fn try_channel(project: &Project) -> Option<channel::Wanted> {
    let problems = &mut Problems::new();
    let network = super::network(project, Stage::Channels, problems).ok()?;
    let found = wanted(RunOptions::of_existing(project), network, None, problems);
    found.ok().map(|(wanted, _)| wanted)
}

fn wanted(
    options: RunOptions<'_>,
    mut network: Network,
    current: Option<&channel::Current>,
    problems: &mut Problems,
) -> Result<(channel::Wanted, Material), Stop> {
    let foreign = channel::without_foreign(&mut network, current, problems)?;
    let KeyedNetwork { network, material } = keys(options, network, problems)?;
    let wanted = channel::wanted(
        Encoding {
            network: &network,
            public: material.public(),
            hosts: options.project.hosts,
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
