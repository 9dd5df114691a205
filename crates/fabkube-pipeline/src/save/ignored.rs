//! Tells the user what to commit, and reports files that a clone needs, but that git ignores.

use super::input_files;
use crate::Saved;
use fabkube_channel::KeptBlock;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::{count, list_all};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice};
use fabkube_fs::Dir;
use fabkube_network::{CreatedBy, MspSource, Network};
use fabkube_project::store::Store;
use fabkube_project::{Project, sources};
use fabkube_render::Templates;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The advice on what to commit after a render has saved a new lock file; `None` if git ignores
/// that file. Warns about private keys that git would commit, even if the project is not a
/// repository yet.
pub fn commit_advice(
    project: &Project,
    saved: &Saved,
    problems: &mut Problems,
) -> Result<Option<Advice>, Stop> {
    let project_dir = project.open_dir()?;
    let key_store = Store::open_for_private_keys(&project.crypto_dir())?;
    let mut key_problems = Problems::new();
    let committable_files = key_store.dir().committable_files_after_git_init(
        &project_dir,
        &fabkube_fs::KeyListings::default(),
        |_| true,
    );
    fabkube_crypto::warn_of_keys_among(committable_files, &key_store, &mut key_problems);
    let git_ignores_keys = key_problems.is_empty();
    problems.append(key_problems);

    let lock_file = project.lock_file().to_path_buf();
    let git_ignores_lock_file = project_dir
        .ignored_files_among(&BTreeSet::from([lock_file.clone()]))
        .is_ok_and(|files| !files.is_empty());
    if git_ignores_lock_file {
        return Ok(None);
    }

    let additions = &saved.additions;
    let mut paths = vec![lock_file];
    // A first block also makes the keys that the user has brought part of the project.
    let names_keys = !additions.keys.is_empty() || !additions.blocks.is_empty();
    if names_keys {
        paths.push(project.crypto_dir().to_path_buf());
    }
    if !additions.blocks.is_empty() || !additions.replaced_blocks.is_empty() {
        paths.push(project.blocks_dir().to_path_buf());
    }
    let remark = if !names_keys {
        ""
    } else if git_ignores_keys {
        "; git ignores the private keys there (`fabkube explain sealing`)"
    } else {
        ", but no private key"
    };
    let paths = list_all(paths.iter().map(|path| format!("`{}`", path.display())));
    Ok(Some(advice!("commit {paths}{remark}")))
}

/// Adds one warning with all files that a clone needs, but that git ignores. Git can only be asked
/// about files that exist, so a call after saving replaces the warning of an earlier call.
pub fn warn_of_gitignored_files(
    project: &Project,
    network: &Network,
    templates: &Templates,
    kept_blocks: &[KeptBlock],
    problems: &mut Problems,
) -> Result<(), Stop> {
    // This check replaces the results of any earlier one.
    problems.retain(|problem| problem.code != Code::MissingInClone);
    let project_dir = project.open_dir()?;
    let mut ignored_paths = ignored_files(&project_dir, project, network, templates, kept_blocks)
        .unwrap_or_else(|error| {
            problems.push(error.into());
            Vec::new()
        });
    if ignored_paths.is_empty() {
        return Ok(());
    }

    // Shallow paths come first, so that hundreds of certificates do not hide the lock file.
    ignored_paths.sort_by_key(|file| file.components().count());
    let message = format!(
        "git ignores {} that a clone needs",
        count(ignored_paths.len(), "file")
    );
    let places = ignored_paths.iter().map(|file| {
        let relative_path = file.strip_prefix(project_dir.real_path()).unwrap_or(file);
        Place::file(&project.shared_path(relative_path))
    });
    let help = "find the rule with `git check-ignore -v FILE`, and remove or narrow it; private keys \
                (`*_sk`, `*.key`) must stay ignored";
    problems.push(
        Problem::new(Code::MissingInClone, message)
            .at_places(places)
            .help(help),
    );
    Ok(())
}

/// The files that a clone needs, but that git ignores. Empty if the whole project is outside git.
fn ignored_files(
    project_dir: &Dir,
    project: &Project,
    network: &Network,
    templates: &Templates,
    kept_blocks: &[KeptBlock],
) -> Result<Vec<PathBuf>, fabkube_fs::GitError> {
    let is_entirely_ignored = |path: &Path| {
        let Ok(dir) = Dir::from_user_path(&project.user_path(path)) else {
            return false;
        };
        dir.committable_files().is_ok_and(|files| files.is_empty())
    };

    let mut paths = generated_paths(project, network);
    paths.extend(kept_blocks.iter().map(|block| block.path.clone()));
    let mut ignored_generated_paths = project_dir.ignored_files_among(&paths)?;
    ignored_generated_paths.retain(|file| is_public(file));
    let is_lock_ignored = ignored_generated_paths
        .iter()
        .any(|file| file.ends_with("fabkube.lock"));
    // If no generated file is committed, as in a sample, each clone generates its own network.
    let clones_generate_own_network = is_lock_ignored
        && is_entirely_ignored(&project.crypto_dir())
        && is_entirely_ignored(&project.blocks_dir());

    let mut ignored_paths =
        project_dir.ignored_files_among(&user_files(project, network, templates))?;
    if !clones_generate_own_network {
        ignored_paths.extend(ignored_generated_paths);
    }

    // An environment that git ignores entirely is not meant to be cloned.
    if !ignored_paths.is_empty() && is_entirely_ignored(&project.environment_dir()) {
        return Ok(Vec::new());
    }
    Ok(ignored_paths)
}

/// The paths of the files that the user has written. Those of `-f` are left out, because they are
/// often personal.
fn user_files(project: &Project, network: &Network, templates: &Templates) -> BTreeSet<PathBuf> {
    let mut files = input_files::paths(project, network, templates);
    for channel in network.chaincodes.iter().flat_map(|entry| &entry.channels) {
        for collection in &channel.collections {
            // The place of any field names the file that defines the collection.
            let collection_file = collection.required_peer_count.place.source_name();
            files.insert(collection_file.into());
        }
    }
    for build in network.image_builds() {
        let manifest_file = build.sources.context.manifest_file();
        let ignore_file = manifest_file.with_file_name(sources::DOCKERIGNORE);
        files.extend([ignore_file, manifest_file]);
    }
    files
}

/// The lock file, the genesis blocks, and the folders of certificates, also of other companies.
fn generated_paths(project: &Project, network: &Network) -> BTreeSet<PathBuf> {
    let keys_dir = project.crypto_dir().to_path_buf();
    let blocks_dir = project.blocks_dir().to_path_buf();
    let mut paths = BTreeSet::from([project.lock_file().to_path_buf()]);
    paths.extend(
        ["ordererOrganizations", "peerOrganizations", "backup.pub"].map(|name| keys_dir.join(name)),
    );

    for channel in &network.channels {
        let has_genesis_block = channel.created_by != CreatedBy::Transaction;
        if has_genesis_block {
            paths.insert(blocks_dir.join(channel.artifact_file()));
        }
        for (_, org) in channel.config.orgs() {
            if let MspSource::Folder(msp_dir) = &org.msp {
                paths.insert(msp_dir.clone());
            }
        }
    }
    paths
}

/// Whether a generated file is known to be public, such as a certificate or a block. Only known
/// names count, because a private key can have any other, and must stay ignored.
fn is_public(file: &Path) -> bool {
    let path = fabkube_fs::to_slash_path(file);
    let folder = fabkube_fs::to_slash_path(fabkube_fs::parent(file));
    let public_suffixes = [
        "/fabkube.lock",
        "/backup.pub",
        "/config.yaml",
        ".block",
        ".crt",
        "-cert.pem",
    ];
    let has_suffix = |suffix: &str| path.ends_with(suffix);
    let has_public_suffix = public_suffixes.into_iter().any(has_suffix);
    // `certs` matches `cacerts`, `signcerts` and the like.
    let is_in_msp_folder = folder.ends_with("certs") || folder.ends_with("/crls");
    let is_msp_pem = is_in_msp_folder && has_suffix(".pem");
    (is_msp_pem || has_public_suffix) && !fabkube_fs::is_key_file(file)
}
