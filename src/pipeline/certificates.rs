//! Lists, checks and renews the certificates of a network.

use super::network;
use crate::channel;
use crate::crypto;
use crate::diag::{Problems, Progress, Stop};
use crate::lock::{Lock, LockPolicy};
use crate::network::{Network, Purpose};
use crate::project::Project;
use crate::store::{Generate, Keys, Policy, Store};

/// The administrators of the project's orgs whose keys exist.
pub fn administrators(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<crypto::SigningIdentity>, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    crypto::administrators(&network, &project.crypto_store(), problems)
}

/// Reports keys and certificates that no file names.
pub fn note_unnamed(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    crypto::note_unnamed(
        network,
        &Store::open(&project.crypto_store(), Generate::Never),
        problems,
    )
}

/// Every stored certificate that the project names. Generates nothing.
pub fn certificates(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<crypto::Entry>, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let store = Store::open(&project.crypto_store(), Generate::Never);
    crypto::list(&network, &store, problems)
}

/// Checks the stored keys. Reads stored blocks to find the keys that they need; an unreadable block is reported like other
/// problems.
pub fn verify(
    project: &Project,
    keys: Keys,
    problems: &mut Problems,
) -> Result<crypto::Verified, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let lock = Lock::load(&project.lock_file(), LockPolicy::Use, problems)?;
    let blocks = Store::open(&project.artifacts_store(), Generate::InMemory);
    let history = match channel::history(&network, &blocks, &lock, problems) {
        Ok(history) => Some(history),
        Err(Stop::Reported) => None,
        Err(stop) => return Err(stop),
    };
    let (pinned, rooted) = history.as_ref().map_or((&[][..], &[][..]), |history| {
        (history.pinned(), history.rooted())
    });
    let policy = Policy {
        generate: Generate::InMemory,
        keys,
    };
    let store = Store::open(&project.crypto_store(), policy.generate);
    let request = crypto::Request {
        pinned,
        rooted,
        policy,
        ..crypto::Request::new(&network, &store, &lock)
    };
    crypto::verify(&request, problems)
}

/// Renews certificates with their existing keys. The lock file stays unchanged, because it lists keys.
pub fn renew(
    project: &Project,
    choice: &crypto::Choice<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<crypto::Renewed>, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let store = Store::open(&project.crypto_store(), Generate::Missing);
    // Prevents other runs from writing at the same time.
    let _claim = store.claim(problems, progress)?;
    store.clean()?;
    let lock = Lock::load(&project.lock_file(), LockPolicy::Use, problems)?;
    let request = crypto::Request::new(&network, &store, &lock);
    crypto::renew(&request, choice, problems, progress)
}
