//! Lists, checks, renews and revokes the certificates of a network.

use super::network;
use crate::channel;
use crate::crypto;
use crate::diag::{Problems, Progress, Stop};
use crate::fs::{self, Dir};
use crate::lock::{Lock, LockPolicy};
use crate::network::{Network, Purpose};
use crate::project::Project;
use crate::store::{Generate, Keys, Policy, Store};

/// Who can sign here, and whom the project knows.
pub struct Signers {
    /// The administrators of the project's orgs whose keys exist.
    pub identities: Vec<crypto::SigningIdentity>,
    /// Of all orgs in the files, including those of other companies.
    pub msp_ids: Vec<String>,
}

/// Reads the keys of the project's administrators.
pub fn administrators(project: &Project, problems: &mut Problems) -> Result<Signers, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let keys = Dir::named(&project.crypto_store())?;
    crypto::warn_of_unignored(&keys, problems);
    Ok(Signers {
        identities: crypto::administrators(&network, &keys, problems)?,
        msp_ids: network.msp_ids().map(str::to_owned).collect(),
    })
}

/// Reports keys and certificates that no file names.
pub fn note_unnamed(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    crypto::note_unnamed(
        network,
        &Store::open(&project.crypto_store(), Generate::Never)?,
        problems,
    )
}

/// Every stored certificate that the project names. Generates nothing.
pub fn certificates(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<crypto::Entry>, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let store = Store::open(&project.crypto_store(), Generate::Never)?;
    crypto::list(&network, &store, problems)
}

/// Checks the stored keys. Reads stored blocks to find the keys that they need; an unreadable block
/// is reported like other problems.
pub fn verify(
    project: &Project,
    keys: Keys,
    problems: &mut Problems,
) -> Result<crypto::Verified, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let lock = Lock::load(&project.lock_file(), LockPolicy::Use, problems)?;
    let blocks = Store::open(&project.artifacts_store(), Generate::InMemory)?;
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
    let store = Store::open(&project.crypto_store(), policy.generate)?;
    let request = crypto::Request {
        pinned,
        rooted,
        policy,
        ..crypto::Request::new(&network, &store, &lock)
    };
    crypto::warn_of_unignored(store.dir(), problems);
    crypto::verify(&request, problems)
}

/// Renews certificates with their existing keys. The lock file stays unchanged, because it lists
/// keys.
pub fn renew(
    project: &Project,
    choice: &crypto::Choice<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<crypto::Renewed>, Stop> {
    changing(project, problems, progress, |request, problems| {
        crypto::renew(request, choice, problems, progress)
    })
}

/// Replaces keys, revokes the old ones, and updates the lock file.
pub fn replace_keys(
    project: &Project,
    choice: crypto::NewKeys<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<crypto::Revoked>, Stop> {
    let save = |lock: &Lock| lock.save(&project.lock_file());
    changing(project, problems, progress, |request, problems| {
        choice.replace(request, problems, save)
    })
}

/// See [`crypto::revoke`].
pub fn revoke(
    project: &Project,
    names: &[String],
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<crypto::Revoked>, Stop> {
    changing(project, problems, progress, |request, problems| {
        crypto::revoke(request, names, problems)
    })
}

/// Prevents other runs from writing keys at the same time.
fn changing<T>(
    project: &Project,
    problems: &mut Problems,
    progress: &dyn Progress,
    change: impl FnOnce(&crypto::Request<'_>, &mut Problems) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let network = network(project, Purpose::Keys, problems)?;
    let store = Store::open(&project.crypto_store(), Generate::Missing)?;
    let _claim = store.claim(problems, progress)?;
    store.clean()?;
    let lock = Lock::load(&project.lock_file(), LockPolicy::Use, problems)?;
    fs::named::check_writable(&project.lock_file())?;
    crypto::warn_of_unignored(store.dir(), problems);
    change(&crypto::Request::new(&network, &store, &lock), problems)
}
