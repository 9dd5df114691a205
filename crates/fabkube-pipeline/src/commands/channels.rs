//! Compares running channels with the files, and prints organizations as channels have them.

use crate::load::{self, resolve};
use crate::save::lock_file::{self, require_recorded_node_ports};
use crate::{BuildOptions, Stores, generate};
use fabkube_channel::{AddressForm, EncodingInput, LocalParts};
use fabkube_crypto::Material;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_network::{Network, Stage, StandaloneOrg};
use fabkube_project::Project;

/// The updates of one channel, in the order of sending, and the unsaved keys in them.
pub struct ChannelUpdates {
    /// The configuration updates, in the order in which they must be sent.
    pub updates: Vec<fabkube_channel::ChannelUpdate>,
    /// The new keys that the updates contain, which the caller must save.
    pub stores: Stores,
}

/// Selects an organization by its name in one of the files, and optionally by a profile of
/// configtx.yaml.
#[derive(Clone, Copy, Debug)]
pub struct OrgSelector<'a> {
    /// The name of the org in one of the files.
    pub name: &'a str,
    /// The profile of configtx.yaml to take the org from, if the user has named one.
    pub profile: Option<&'a str>,
}

/// An organization of configtx.yaml as JSON, in the form of a channel's configuration.
pub fn organization_json(
    project: &Project,
    selector: OrgSelector<'_>,
    problems: &mut Problems,
) -> Result<String, Stop> {
    let mut inputs = fabkube_project::load(project, problems)?;
    let mut lock = lock_file::load(project, problems)?;
    let network = resolve(project, &inputs, &mut lock, Stage::Keys, problems)?;

    // Keep addresses as written: without a channel, the org's deployed hosts cannot be inferred.
    inputs.address_form = AddressForm::AsWritten;
    let org = fabkube_resolve::resolve_standalone_org(
        &inputs,
        &lock,
        selector.name,
        selector.profile,
        problems,
    )?;

    let has_addresses = match &org {
        StandaloneOrg::Foreign => false,
        StandaloneOrg::Orderer(member) => !member.orderer_endpoints.is_empty(),
        StandaloneOrg::Application(member) => !member.anchor_peers.is_empty(),
    };
    if has_addresses {
        require_recorded_node_ports(project, &network, problems)?;
    }

    fabkube_channel::org_group_json(
        &network,
        &project.crypto_dir(),
        org,
        project.address_form,
        problems,
    )
}

/// The updates that change a running channel to match the files. Generates the keys that they need.
/// Orgs and consenters that are defined elsewhere stay unchanged.
pub fn channel_updates(
    options: BuildOptions<'_>,
    running_config: &fabkube_channel::RunningConfig,
    format: fabkube_channel::UpdateFormat,
    problems: &mut Problems,
) -> Result<ChannelUpdates, Stop> {
    let network = load::network_for(options.project, Stage::Channels, problems)?;
    // Orgs and consenters that are defined elsewhere are taken from the running channel instead.
    let local_parts =
        fabkube_channel::local_parts(network.channels, Some(running_config), problems)?;
    let network = Network {
        channels: local_parts.channels.clone(),
        ..network
    };
    let (material, stores) =
        generate::provision_keys(options, &network, Stage::Channels, problems)?;

    let desired_config =
        build_desired_config(options.project, &network, &material, local_parts, problems)?;
    let target_config = desired_config.into_target(running_config, problems)?;
    running_config.check_revocations(&target_config, problems);
    let updates = running_config.updates_to(target_config, format, problems)?;
    Ok(ChannelUpdates { updates, stores })
}

/// The configuration of the selected channel as the files define it; `None` without a project that
/// has this channel and its keys. Commands that work without a project use it only to try an
/// update. Warns if the project has the channel, but cannot be read.
pub fn try_load_channel_config(
    project: &Project,
    problems: &mut Problems,
) -> Option<fabkube_channel::DesiredConfig> {
    let desired_config = channel_config_from_files(project);
    let channel_choice = project.channel.as_ref()?;
    let channel_name = &channel_choice.name;
    if desired_config.is_none() && may_be_project_channel(project, channel_name) {
        let message = format!(
            "cannot read `{channel_name}` from your files, so the update is not tried on them"
        );
        let help = advice!(
            "correct what {} reports; {} tries the update on the running channel",
            command::fabkube("check"),
            command::on_cluster("plan --proposal FILE")
        );
        problems.push(Problem::new(Code::MayBreakChannel, message).help(help));
    }
    desired_config
}

fn may_be_project_channel(project: &Project, channel_name: &str) -> bool {
    let mut ignored_problems = Problems::new();
    match lock_file::load(project, &mut ignored_problems) {
        Ok(lock) => lock.channels.contains_key(channel_name),
        // An unreadable lock file rules out no channel.
        Err(_) => true,
    }
}

fn channel_config_from_files(project: &Project) -> Option<fabkube_channel::DesiredConfig> {
    let problems = &mut Problems::new();
    let network = load::network_for(project, Stage::Channels, problems).ok()?;
    let local_parts =
        fabkube_channel::local_parts(network.channels.clone(), None, problems).ok()?;
    let material = generate::stored_material(project, &network, problems).ok()?;
    build_desired_config(project, &network, &material, local_parts, problems).ok()
}

fn build_desired_config(
    project: &Project,
    network: &Network,
    material: &Material,
    local_parts: LocalParts,
    problems: &mut Problems,
) -> Result<fabkube_channel::DesiredConfig, Stop> {
    let encoding = EncodingInput::new(network, material.public(), project.address_form);
    fabkube_channel::desired_configs(encoding, local_parts, problems)?
        .pop()
        .ok_or_else(|| Stop::Internal("an update is of one channel".to_owned()))
}
