//! Transactions that create channels or set anchor peers. They need no keys.

use super::genesis::require_one_channel;
use crate::load;
use crate::save::lock_file::require_recorded_node_ports;
use fabkube_channel::ArtifactFile;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_fs::FileMode;
use fabkube_network::{Channel, CreatedBy, Network, Stage};
use fabkube_project::Project;
use fabkube_project::store::Store;
use std::path::Path;

/// Builds the transaction that creates a channel. Fails unless exactly one selected channel is
/// created by a transaction.
pub fn channel_transaction(
    project: &Project,
    problems: &mut Problems,
) -> Result<ArtifactFile, Stop> {
    let network = load::network_for(project, Stage::Channels, problems)?;
    creation_transaction(require_one_transaction_channel(
        &network, project, problems,
    )?)
}

/// The only channel that is created by a transaction.
fn require_one_transaction_channel<'a>(
    network: &'a Network,
    project: &Project,
    problems: &mut Problems,
) -> Result<&'a Channel, Stop> {
    require_one_channel(
        &channels_created_by_transaction(network, project),
        "is created by a transaction",
        "channel genesis",
        network,
        problems,
    )
}

fn creation_transaction(channel: &Channel) -> Result<ArtifactFile, Stop> {
    Ok(ArtifactFile {
        file_name: channel.transaction_file(),
        bytes: fabkube_channel::creation_transaction(channel)?,
    })
}

/// Stores the missing transactions that create the channels of a project. Returns the new files.
pub fn store_channel_transactions(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<String>, Stop> {
    let network = load::network_for(project, Stage::Channels, problems)?;
    let channels = channels_created_by_transaction(&network, project);
    if channels.is_empty() {
        // Called only for its error, which explains why no channel qualifies.
        require_one_transaction_channel(&network, project, problems)?;
        return Ok(Vec::new());
    }

    let store = Store::open(&project.blocks_dir())?;
    let mut missing_transactions = Vec::new();
    for channel in channels {
        if !store.exists(Path::new(&channel.transaction_file()))? {
            missing_transactions.push(creation_transaction(channel)?);
        }
    }
    store_artifacts(project, &missing_transactions)
}

/// Adds files to `channel-artifacts/`, and returns their paths. Fails if one already exists.
pub fn store_artifacts(project: &Project, files: &[ArtifactFile]) -> Result<Vec<String>, Stop> {
    let store = Store::open(&project.blocks_dir())?;
    let mut written_paths = Vec::new();
    for file in files {
        let path = Path::new(&file.file_name);
        store.add(path, &file.bytes, FileMode::Public)?;
        written_paths.push(store.path(path).display().to_string());
    }
    if !written_paths.is_empty() {
        store.sync_to_disk()?;
    }
    Ok(written_paths)
}

/// Builds the transaction that sets the anchor peers of an org in the selected channel. The channel
/// must have been created by a transaction.
pub fn anchor_peers_transaction(
    project: &Project,
    org_name: &str,
    problems: &mut Problems,
) -> Result<ArtifactFile, Stop> {
    let network = load::network_for(project, Stage::Channels, problems)?;
    require_recorded_node_ports(project, &network, problems)?;
    let store = Store::open(&project.blocks_dir())?;

    let application_channels: Vec<_> = network
        .channels
        .iter()
        .filter(|channel| channel.config.application.is_some())
        .collect();
    let requirement = "has an Application section";
    let alternative_command = "channel genesis";
    let channel = require_one_channel(
        &application_channels,
        requirement,
        alternative_command,
        &network,
        problems,
    )?;

    let is_created_by_transaction = channel.created_by == CreatedBy::Transaction
        || store.exists(Path::new(&channel.transaction_file()))?;
    fabkube_channel::anchor_peers_transaction(
        channel,
        &fabkube_channel::AnchorPeersRequest {
            network: &network,
            org_name,
            address_form: project.address_form,
            is_created_by_transaction,
        },
        problems,
    )
}

/// The channels that are created through a system channel. As in configtxgen, this includes a
/// channel from the command line if its profile has the necessary sections.
fn channels_created_by_transaction<'a>(
    network: &'a Network,
    project: &Project,
) -> Vec<&'a Channel> {
    let has_profile_option = project
        .channel
        .as_ref()
        .is_some_and(|choice| choice.profile.is_some());
    let can_create_by_transaction = |channel: &&Channel| {
        let has_required_sections =
            channel.config.consortium.is_some() && channel.config.application.is_some();
        // As in configtxgen, a profile from the command line only needs these sections.
        channel.created_by == CreatedBy::Transaction
            || (has_profile_option && has_required_sections)
    };
    network
        .channels
        .iter()
        .filter(can_create_by_transaction)
        .collect()
}
