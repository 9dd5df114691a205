//! Starts a network again (`--new-network`).

use super::namespace;
use crate::channel;
use crate::crypto::{self, PrivateKeys};
use crate::pipeline::load::environments::check_isolation;
use crate::pipeline::{BuildOptions, Stores};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::lock::{self, Lock, LockPolicy};
use fabkube_model::network::{Network, Stage};
use fabkube_model::project::Project;
use fabkube_model::{advice, command};
use std::path::Path;

/// With `--new-network`, takes the keys and blocks that the new network cannot use out of the
/// stores, in memory; otherwise does nothing. The usual stages then generate what is missing. A run
/// for [`Stage::Keys`] keeps no genesis block, not even that of a shared channel.
pub(crate) fn prepare(
    options: BuildOptions<'_>,
    network: &Network,
    stage: Stage,
    stores: &mut Stores,
) -> Result<(), Stop> {
    if options.lock_policy() != LockPolicy::Replace {
        return Ok(());
    }
    let file = options.project.lock_file();
    let former = Lock::load(&file, LockPolicy::Merge, &mut Problems::new()).unwrap_or_default();

    if may_run_beside(options.project, network, &former, stores)? {
        for org in &network.orgs {
            stores.keys.hide(&org.dir())?;
        }
    }
    crypto::hide_unfit(&crypto::KeyRequest {
        // The result must not depend on the form of the output.
        private_keys: PrivateKeys::Required,
        ..crypto::KeyRequest::new(network, &stores.keys, &stores.old_lock)
    })?;
    for org in &network.orgs {
        if stores.keys.is_hidden(&org.dir()) {
            stores.additions.replaced_cas.push(org.domain.clone());
        } else if let Some(known) = former.orgs.get(&lock::key(&org.dir()))
            && !known.holders.is_empty()
        {
            // The CA stays, so the old certificates that it has not revoked stay valid.
            let new = stores.new_lock.orgs.entry(lock::key(&org.dir()));
            new.or_default().holders.clone_from(&known.holders);
        }
    }

    for (file, bytes) in crypto::artifact_files(stores.blocks.dir())? {
        let hash = channel::sha256(&bytes);
        if former
            .imported_channels
            .values()
            .any(|imported| imported.newest == hash)
        {
            continue;
        }
        let shared = if stage > Stage::Keys {
            shared_channel(&bytes, network, &former)
        } else {
            None
        };
        let Some(name) = shared else {
            stores.blocks.remove(&file)?;
            continue;
        };
        // The entry says whether an imported block still has to be checked.
        if let Some(entry) = former.channels.get(&name) {
            stores.old_lock.channels.insert(name.clone(), entry.clone());
            stores.new_lock.channels.insert(name.clone(), entry.clone());
        }
        stores.additions.kept_blocks.push(name);
    }
    Ok(())
}

/// Whether the stored keys belong to another namespace or environment. Two networks that can run at
/// the same time must not accept each other's members.
fn may_run_beside(
    project: &Project,
    network: &Network,
    former: &Lock,
    stores: &Stores,
) -> Result<bool, Stop> {
    // The lock file does not know the previews of `-s`, and cryptogen's certificates name no
    // namespace, so both are checked.
    for org in &network.orgs {
        let dir = lock::key(&org.dir());
        let here = Lock::deployed_key(&org.namespace, "");
        let mut deployed = former.deployed.iter();
        if deployed.any(|(key, known)| known.org == dir && !key.starts_with(&here))
            || crypto::is_for_other_namespace(org, &stores.keys)?
        {
            return Ok(true);
        }
    }
    let unreported = &mut Problems::new();
    Ok(
        namespace::check_blocks(project, network, &stores.blocks, former).is_err()
            || check_isolation(project, network, former, LockPolicy::Use, unreported).is_err(),
    )
}

/// The channel name in a genesis block, if other companies may have the same block.
fn shared_channel(block: &[u8], network: &Network, former: &Lock) -> Option<String> {
    let block = channel::read_genesis_block(block).ok()?;
    let is_ours = |id: &str| {
        network.orgs.iter().any(|org| org.msp_id == id)
            || former.orgs.values().any(|org| org.msp_id == id)
    };
    let is_shared = match network.channel(&block.channel) {
        Some(listed) => channel::shared_with(listed).is_some(),
        None => !block.orgs.iter().all(|org| is_ours(&org.msp_id)),
    };
    is_shared.then_some(block.channel)
}

/// Corrects the help of a problem that a new network has with the block of a shared channel. That
/// help would lead in a circle, because the founder needs keys that a failed render does not save.
pub(crate) fn advise(options: BuildOptions<'_>, mut stop: Stop, problems: &mut Problems) -> Stop {
    if options.lock_policy() != LockPolicy::Replace {
        return stop;
    }
    let help = advice!(
        "other companies share this channel, so start again without its block: {}; then one \
         company founds the channel, and the others import it (`fabkube explain parties`)",
        command::fabkube("crypto generate --new-network")
    );
    let blocks = options.project.artifacts_store();
    let correct = |problem: &mut Problem| {
        let mut places = problem.places.iter();
        let is_of_block = places.any(|place| Path::new(place.name()).starts_with(&blocks));
        if problem.code == Code::MissingSharedBlock || is_of_block && problem.code != Code::NewTrust
        {
            problem.help = Some(help.clone());
        }
    };
    if let Stop::Refused(problem) = &mut stop {
        correct(problem);
    }
    problems.iter_mut().for_each(correct);
    stop
}
