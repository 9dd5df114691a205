//! Exchanges files between the members of a consortium: exports what others need, and imports what
//! they send.

use crate::channel;
use crate::party::{self, Export, ExportOptions, Import, LocalState, PartyFile};
use crate::pipeline::save::lock_file;
use crate::pipeline::{BuildOptions, generate, load};
use fabkube_model::diag::{Place, Problems, Progress, Silent, Stop};
use fabkube_model::fs;
use fabkube_model::input::Inputs;
use fabkube_model::lock::{Lock, LockPolicy};
use fabkube_model::network::{CreatedBy, MemberOrg, Network, Stage, StandaloneOrg};
use fabkube_model::project::Project;
use fabkube_model::store::Store;
use fabkube_model::yaml;
use std::collections::BTreeMap;

/// Builds the export that other members need about the project's orgs, or about one org. Generates
/// and saves missing keys and node ports, but no blocks.
pub fn export(
    project: &Project,
    asked: ExportOptions<'_>,
    problems: &mut Problems,
) -> Result<Export, Stop> {
    // Other members may not have sent their certificates yet, so channels are not checked.
    let network = load::network_for(project, Stage::Keys, problems)?;
    let options = BuildOptions::generating(project, &Silent);
    let (material, mut stores) = generate::keys(options, &network, Stage::Keys, problems)?;
    let blocks = channel::blocks(&network, &stores.blocks)?;
    let export = party::export(&network, material.public(), &blocks, asked, problems)?;
    lock_file::allot_ports(options, &network, &mut stores, problems);
    if stores.additions.is_empty() {
        stores.prepare_saving(problems)?;
    } else {
        stores.save(problems)?;
    }
    Ok(export)
}

/// The result of [`import`]: the imported content, and the files that were created from it.
pub struct Imported {
    pub import: Import,
    /// The paths that the import has written, to report them.
    pub generated: Vec<String>,
    /// The YAML that the user must copy into configtx.yaml for the imported content.
    pub entries: String,
    /// Whether companies outside the cluster can reach any of the project's nodes.
    pub is_exposed: bool,
    /// How to edit network.yaml to follow the imported channels. `None` if it already lists all of
    /// them.
    pub edit_to_follow: Option<String>,
}

/// Checks and stores the files of other members, and records them in the lock file. Imports nothing
/// if a check fails. `trusted` has the fingerprints that the user accepts with `--trust`.
pub fn import(
    project: &Project,
    files: &[PartyFile],
    trusted: &[String],
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Imported, Stop> {
    let inputs = fabkube_model::input::load(project, problems)?;
    let keys = Store::open(&project.crypto_store())?;
    let blocks = Store::open(&project.artifacts_store())?;
    // The store is locked before the lock file is read, because another run may be writing it.
    let _dir_lock = keys.lock_exclusive(progress)?;
    let mut known = lock_file::load(project, problems)?;
    let network = |lock: &Lock, problems: &mut Problems| {
        fabkube_model::network::resolve(&inputs, lock, Stage::Keys, problems)
    };
    // The known external nodes are left out, because the imported files may correct them.
    let before = network(
        &Lock {
            external_nodes: BTreeMap::new(),
            ..known.clone()
        },
        problems,
    )?;
    let mut import = party::read(
        files,
        LocalState {
            network: &before,
            definitions: &definitions(&inputs, &known, &before),
            lock: &known,
            keys: &keys,
            blocks: &blocks,
            trusted,
        },
        problems,
    )?;
    let former = known.clone();
    import.remember(&mut known);
    // Resolving again checks that the external nodes can be reached, before anything is written.
    let mut found = Problems::new();
    let resolved = network(&known, &mut found);
    problems.extend(found.iter().cloned().map(|mut problem| {
        if problem.places == [fabkube_model::lock::place()] {
            problem.places = files.iter().map(|given| Place::file(&given.file)).collect();
        }
        problem
    }));
    crate::pipeline::load::environments::check_isolation(
        project,
        &resolved?,
        &known,
        LockPolicy::Use,
        problems,
    )?;
    problems.stop_on_errors()?;
    fs::named::check_writable(&project.lock_file())?;
    let configtx = match &inputs.configtx {
        Some(configtx) => fs::named::read(&project.named(&configtx.file))?.unwrap_or_default(),
        None => Vec::new(),
    };
    let entries = import.for_configtx(&String::from_utf8_lossy(&configtx));
    let generated = import.store(&keys, &blocks)?;
    crate::crypto::ignore_existing_keys(&keys);
    if known != former {
        known.save(&project.lock_file())?;
    }
    let is_exposed = before.nodes().any(|node| node.exposure.is_some());
    Ok(Imported {
        edit_to_follow: edit_to_follow(&import, &inputs, &before),
        import,
        generated,
        entries,
        is_exposed,
    })
}

/// Describes how to list the imported channels in network.yaml. A list replaces the channels that
/// come from the profiles, so a new one must contain those too.
fn edit_to_follow(import: &Import, inputs: &Inputs, network: &Network) -> Option<String> {
    // YAML would read some names, such as `null` and `on`, as other types.
    let text = |name: &str| yaml::to_text(&name.into()).trim_end().to_owned();
    let new: Vec<_> = import.unlisted_channels().map(|name| text(name)).collect();
    if new.is_empty() {
        return None;
    }
    let section = inputs.network.as_ref().map(|file| &file.content.network);
    if section.is_some_and(|section| !section.channels.is_empty()) {
        return Some(format!("add `{}` to `channels`", new.join("` and `")));
    }

    let mut settings = Vec::new();
    let mut entries = Vec::new();
    for channel in &network.channels {
        let profile = serde_json::Value::from(channel.profile.as_str());
        if channel.created_by != CreatedBy::SystemBlock {
            entries.push(format!(
                "{{name: {}, profile: {profile}}}",
                text(&channel.name)
            ));
        } else if section.is_none_or(|section| section.genesis_profile.is_none()) {
            settings.push(format!("genesisProfile: {profile}"));
        }
    }
    entries.extend(new);
    settings.push(format!("channels: [{}]", entries.join(", ")));
    Some(match section {
        Some(_) => format!("write `{}` under `network`", settings.join("` and `")),
        None => format!("write `network: {{{}}}`", settings.join(", ")),
    })
}

/// The valid entries of the network's own orgs in configtx.yaml. A block can be imported before its
/// channel is listed, so these say which rights the files grant.
fn definitions(inputs: &Inputs, lock: &Lock, network: &Network) -> Vec<MemberOrg> {
    let entries = network.orgs.iter().filter_map(|org| {
        let quiet = &mut Problems::new();
        match fabkube_model::network::organization(inputs, lock, &org.msp_id, None, quiet).ok()? {
            StandaloneOrg::Orderer(entry) | StandaloneOrg::Application(entry) => Some(entry),
            StandaloneOrg::Foreign => None,
        }
    });
    entries.collect()
}
