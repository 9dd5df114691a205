//! Commands that build a network only to look at it. They need no private key, and save nothing.

use crate::load::isolated_network;
use crate::{
    BuildOptions, DraftPolicy, Footprints, Generated, build, build_without_deploy_checks,
    load_network,
};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_network::{Network, PackageContent, Stage};
use fabkube_project::Project;
use fabkube_project::lock::LockPolicy;
use fabkube_project::store::Store;
use fabkube_render::{Manifest, SecretsMode, Templates, output};
use rayon::prelude::*;
use std::collections::BTreeSet;

/// Reports the problems that `render` would, and warns if a clone lacks the sealed keys to deploy.
/// Returns the network and its redacted manifests.
pub fn check(
    project: &Project,
    templates: &Templates,
    footprints: &Footprints,
    problems: &mut Problems,
) -> Result<(Network, Vec<Manifest>), Stop> {
    let policy = LockPolicy::RejectConflicts;
    let network = isolated_network(project, Stage::Deployment, policy, footprints, problems)?;
    let options = BuildOptions {
        drafts: DraftPolicy::FollowFiles,
        ..BuildOptions::for_review(project)
    };
    let build = build(options, network, templates, problems)?;
    problems.extend(build.block_problems());
    let (generated, manifests) = build.into_manifests(SecretsMode::Redact, problems)?;
    let Generated {
        network, stores, ..
    } = generated;

    fabkube_channel::warn_of_missing_kept_blocks(&stores.blocks, &stores.new_lock, problems)?;

    // A deployment with `--frozen` does not copy certificates into MSP folders, so the copies that
    // this build has staged count as unsaved.
    let certificate_copies = stores
        .keys
        .staged_paths()
        .iter()
        .filter(|path| fabkube_fs::is_in_key_tree(path))
        .map(|path| fabkube_fs::to_slash_path(path))
        .collect();
    let additions = stores.additions;
    let unsaved_additions = [
        additions.keys,
        additions.blocks,
        additions.ports,
        certificate_copies,
    ]
    .concat();

    let saved_store = Store::open(&project.crypto_dir())?;
    fabkube_crypto::warn_if_undeployable(&network, &saved_store, &unsaved_additions, problems)?;
    fabkube_crypto::warn_of_current_keys_in_archives(&saved_store, problems)?;
    problems.stop_on_errors()?;
    Ok((network, manifests))
}

/// Reports the files in the project that git would commit, although they have a Secret with a
/// private key. `render` cannot protect a file that `tee` or another program writes.
pub fn check_committable_files(project: &Project, problems: &mut Problems) -> Result<(), Stop> {
    let dir = project.open_dir()?;
    // The check of the keys covers these folders, which have thousands of certificates.
    let listed =
        dir.committable_files_after_git_init(&dir, &fabkube_fs::KeyListings::default(), |file| {
            !fabkube_fs::is_in_key_tree(file)
        });
    let files = match listed {
        Ok(files) => files,
        // Without a repository, a folder that cannot be read does not concern git yet.
        Err(_) if dir.work_tree().is_none() => return Ok(()),
        Err(error) => {
            problems.push(error.into());
            return Ok(());
        }
    };

    let places: Vec<Place> = files
        .par_iter()
        .filter_map(|file| {
            let line = dir.line_of_secret_with_key(file)?;
            Some(Place::new(&project.shared_path(file), line))
        })
        .collect();
    if places.is_empty() {
        return Ok(());
    }

    let message = format!(
        "git would commit the private keys in the Secrets of {}",
        count(places.len(), "file")
    );
    let help = "delete each file, or add it to `.gitignore`; for manifests that you commit, use \
                `--secrets redact`\n\
                if git already tracks a file, also run `git rm --cached FILE`; if you have \
                committed it, read `fabkube explain leak`";
    problems.set_allowed_by_values(fabkube_project::allowed_codes(project));
    problems.push(
        Problem::new(Code::KeysInManifestFile, message)
            .at_places(places)
            .help(help),
    );
    Ok(())
}

/// The references of all container images that a network and its Jobs need.
pub fn required_images(
    project: &Project,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<BTreeSet<String>, Stop> {
    let network = load_network(project, problems)?;
    let build = build_without_deploy_checks(
        BuildOptions::for_review(project),
        network,
        templates,
        problems,
    )?;
    let (generated, manifests) = build.into_manifests(SecretsMode::Omit, problems)?;
    let network = generated.network;
    let mut images = output::images(&manifests);

    // Peers start builders and chaincode Jobs themselves, so no rendered pod has their images.
    let builder_images = network
        .nodes()
        .flat_map(|node| node.build_images.values().cloned());
    images.extend(builder_images);
    let installs = network
        .chaincodes
        .iter()
        .flat_map(|chaincode| &chaincode.installs);
    for install in installs {
        if let PackageContent::Job { image, digest, .. } = &install.content {
            images.insert(format!("{image}@{digest}"));
        }
    }

    for image_build in network.image_builds() {
        images.extend(image_build.base_images());
    }
    if let Some(agent_image) = network.agents.image {
        images.insert(agent_image.reference);
    }
    Ok(images)
}
