//! Exchanges files between the members of a consortium: exports what others need, and imports what
//! they send.

use crate::save::lock_file;
use crate::{BuildOptions, Footprints, generate, load};
use fabkube_consortium::{Export, ExportOptions, Import, LocalState, PartyFile};
use fabkube_diagnostics::{
    Code, NoProgress, Place, Problem, Problems, Progress, Stop, advice, command,
};
use fabkube_network::{CreatedBy, MemberOrg, Network, Stage, StandaloneOrg};
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::store::Store;
use fabkube_project::{Inputs, Project};
use fabkube_render::Templates;
use std::collections::BTreeMap;

/// Builds the export that other members need about the project's orgs and channels. Generates
/// and saves missing keys and node ports, but no blocks.
pub fn export(
    project: &Project,
    export_options: ExportOptions<'_>,
    problems: &mut Problems,
) -> Result<Export, Stop> {
    // Other members may not have sent their certificates yet, so channels are not checked.
    let network = load::network_for(project, Stage::Keys, problems)?;
    problems.extend(outdated_draft_warning(project));
    let build_options = BuildOptions::generating(project, &NoProgress);
    let (material, mut stores) =
        generate::provision_keys(build_options, &network, Stage::Keys, problems)?;
    let blocks = fabkube_channel::stored_blocks(&network, &stores.blocks)?;
    let export = fabkube_consortium::export(
        &network,
        material.public(),
        &blocks,
        export_options,
        problems,
    )?;

    lock_file::allocate_ports(build_options, &network, &mut stores, problems);
    let has_drafts = stores.old_lock.has_drafts();
    if !stores.new_lock.is_pinned()
        && let Some(kept_block) = stores.kept_blocks(&network)?.first()
    {
        let message = format!(
            "the genesis block of `{}` was replaced, so a running network may have another one \
             than this export",
            kept_block.content.channel
        );
        let help = advice!(
            "if the network is running, run {}, and export again",
            command::apply()
        );
        problems.push(Problem::new(Code::ExportOfReplacedDraft, message).help(help));
    }
    stores.new_lock.pin_blocks();
    if stores.additions.is_empty() && !has_drafts {
        // There is nothing to save, but git must still ignore the existing keys.
        stores.prepare_saving(problems)?;
    } else {
        stores.save(problems)?;
    }
    Ok(export)
}

/// The warning that an export pins a draft which `render` would replace. Any other problem of the
/// project is left to the commands that need its channels.
fn outdated_draft_warning(project: &Project) -> Option<Problem> {
    let mut problems = Problems::new();
    if !lock_file::load(project, &mut problems).ok()?.has_drafts() {
        return None;
    }
    // In CI, the check fails instead of replacing the draft.
    let _ = super::review::check(
        project,
        &Templates::built_in(),
        &Footprints::default(),
        &mut problems,
    );
    if !problems.has_code(Code::DraftReplaced) && !problems.has_code(Code::MissingBlock) {
        return None;
    }

    let message = "this export pins a genesis block that no longer fits your files";
    let help = advice!(
        "if the network has never run, run {}, and export again; otherwise, deploy the edit with {}",
        command::fabkube("render --new-network >/dev/null"),
        command::apply()
    );
    Some(Problem::new(Code::ExportOfReplacedDraft, message).help(help))
}

/// The result of [`import`]: the imported content, and the files that were created from it.
pub struct Imported {
    pub import: Import,
    /// The paths that the import has written, to report them.
    pub written_paths: Vec<String>,
    /// The YAML that the user must copy into configtx.yaml for the imported content.
    pub configtx_entries: String,
    /// Whether companies outside the cluster can reach any of the project's nodes.
    pub has_exposed_nodes: bool,
    /// How to edit network.yaml to follow the imported channels. `None` if it already lists all of
    /// them.
    pub network_yaml_hint: Option<String>,
}

/// Checks and stores the files of other members, and records them in the lock file. Imports nothing
/// if a check fails. `trusted_fingerprints` are those that the user accepts with `--trust`.
pub fn import(
    project: &Project,
    files: &[PartyFile],
    trusted_fingerprints: &[String],
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Imported, Stop> {
    let inputs = fabkube_project::load(project, problems)?;
    let key_store = Store::open(&project.crypto_dir())?;
    let block_store = Store::open(&project.blocks_dir())?;
    // The store is locked before the lock file is read, because another run may be writing it.
    let _store_guard = key_store.lock_exclusive(progress)?;
    let mut lock = lock_file::load(project, problems)?;

    let resolve_network = |candidate_lock: &Lock, problems: &mut Problems| {
        fabkube_resolve::resolve(&inputs, candidate_lock, Stage::Keys, problems)
    };
    // The known external nodes are left out, because the imported files may correct them.
    let lock_without_external_nodes = Lock {
        external_nodes: BTreeMap::new(),
        ..lock.clone()
    };
    let old_network = resolve_network(&lock_without_external_nodes, problems)?;
    let local_configtx_orgs = resolve_local_configtx_orgs(&inputs, &lock, &old_network);
    let local_state = LocalState {
        network: &old_network,
        local_configtx_orgs: &local_configtx_orgs,
        lock: &lock,
        key_store: &key_store,
        block_store: &block_store,
        trusted_fingerprints,
    };
    let mut import = fabkube_consortium::read(files, local_state, problems)?;

    let old_lock = lock.clone();
    import.record_in_lock(&mut lock);
    lock.pin_blocks();

    // Resolving again checks that the external nodes can be reached, before anything is written.
    let mut resolve_problems = Problems::new();
    let resolve_result = resolve_network(&lock, &mut resolve_problems);
    for problem in resolve_problems.iter() {
        problems.push(attribute_to_imported_files(problem.clone(), files));
    }
    let new_network = resolve_result?;

    Footprints::default().check_isolation(
        project,
        &new_network,
        &lock,
        LockPolicy::RejectConflicts,
        problems,
    )?;
    problems.stop_on_errors()?;

    fabkube_fs::named::check_writable(&project.lock_file())?;
    let configtx_entries = import.configtx_entries(&read_configtx_text(project, &inputs)?);
    let written_paths = import.save(&key_store, &block_store)?;
    fabkube_crypto::gitignore_existing_keys(&key_store, &fabkube_fs::KeyListings::default());
    if lock != old_lock {
        lock.save(&project.lock_file())?;
    }

    let has_exposed_nodes = old_network.nodes().any(|node| node.exposure.is_some());
    Ok(Imported {
        network_yaml_hint: network_yaml_hint(&import, &inputs, &old_network),
        import,
        written_paths,
        configtx_entries,
        has_exposed_nodes,
    })
}

/// The text of the project's configtx.yaml; empty if there is none.
fn read_configtx_text(project: &Project, inputs: &Inputs) -> Result<String, Stop> {
    let Some(configtx) = &inputs.configtx else {
        return Ok(String::new());
    };
    let bytes = fabkube_fs::named::read(&project.user_path(&configtx.file))?.unwrap_or_default();
    Ok(fabkube_fs::text::decode(&configtx.file, &bytes).map_err(fabkube_fs::Error::from)?)
}

/// Moves a problem in the lock file to the imported files, which supplied its new entries.
fn attribute_to_imported_files(mut problem: Problem, files: &[PartyFile]) -> Problem {
    let is_in_lock_file = problem.places == [fabkube_project::lock::place()];
    if is_in_lock_file {
        problem.places = files
            .iter()
            .map(|party_file| Place::file(&party_file.path))
            .collect();
    }
    problem
}

/// Describes how to list the imported channels in network.yaml. A list replaces the channels that
/// come from the profiles, so a new one must contain those too.
fn network_yaml_hint(import: &Import, inputs: &Inputs, network: &Network) -> Option<String> {
    // Quote names such as `null` and `on`, which YAML would not read as strings.
    let yaml_scalar = |name: &str| fabkube_yaml::to_text(&name.into()).trim_end().to_owned();
    let unlisted_channels: Vec<_> = import
        .unlisted_channels()
        .map(|name| yaml_scalar(name))
        .collect();
    if unlisted_channels.is_empty() {
        return None;
    }

    let network_section = inputs.network.as_ref().map(|file| &file.content.network);
    let has_channel_list = network_section.is_some_and(|section| !section.channels.is_empty());
    if has_channel_list {
        return Some(format!(
            "add `{}` to `channels`",
            unlisted_channels.join("` and `")
        ));
    }

    // A `channels` list replaces the implicit channels, so the hint must name those too.
    let has_genesis_profile =
        network_section.is_some_and(|section| section.genesis_profile.is_some());
    let mut settings = Vec::new();
    let mut channel_entries = Vec::new();
    for channel in &network.channels {
        // A JSON string is also a quoted YAML string.
        let quoted_profile = serde_json::Value::from(channel.profile.as_str());
        let is_system_channel = channel.created_by == CreatedBy::SystemBlock;
        if !is_system_channel {
            channel_entries.push(format!(
                "{{name: {}, profile: {quoted_profile}}}",
                yaml_scalar(&channel.name)
            ));
        } else if !has_genesis_profile {
            settings.push(format!("genesisProfile: {quoted_profile}"));
        }
    }

    channel_entries.extend(unlisted_channels);
    settings.push(format!("channels: [{}]", channel_entries.join(", ")));
    Some(match network_section {
        Some(_) => format!("write `{}` under `network`", settings.join("` and `")),
        None => format!("write `network: {{{}}}`", settings.join(", ")),
    })
}

/// The valid entries of the network's own orgs in configtx.yaml. A block can be imported before its
/// channel is listed, so these say which rights the files grant.
fn resolve_local_configtx_orgs(inputs: &Inputs, lock: &Lock, network: &Network) -> Vec<MemberOrg> {
    network
        .orgs
        .iter()
        .filter_map(|org| {
            let no_profile = None;
            let ignored_problems = &mut Problems::new();
            let definition = fabkube_resolve::resolve_standalone_org(
                inputs,
                lock,
                &org.msp_id,
                no_profile,
                ignored_problems,
            )
            .ok()?;
            match definition {
                StandaloneOrg::Orderer(member) | StandaloneOrg::Application(member) => Some(member),
                StandaloneOrg::Foreign => None,
            }
        })
        .collect()
}
