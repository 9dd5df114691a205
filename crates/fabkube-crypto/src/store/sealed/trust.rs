//! Decides whether the list of recipients can be trusted. Only the holder of a key can make a file
//! that decrypts to it, so the sealed files of the CAs speak for the list.

use super::encryption::Confirmation;
use super::list::{RecipientList, merge_problem};
use super::unseal::{decrypt_key, require_identities};
use super::{SealedEntry, candidate_certificates, list_sealed_entries, short_digest};
use crate::store::layout;
use crate::x509::certificate::Certificate;
use crate::x509::profile::Usage;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_network::OrgKind;
use fabkube_project::store::Store;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A CA that issues for one of the project's orgs, with the sealed files of its key.
struct SealedCa {
    dir: PathBuf,
    certificate: Certificate,
    entries: Vec<SealedEntry>,
}

/// The CAs whose keys are sealed or should be, except those with one of the `generated` keys.
fn sealed_cas(store: &Store, generated: &BTreeSet<PathBuf>) -> Result<Vec<SealedCa>, Stop> {
    let mut entries = list_sealed_entries(store)?;
    entries.retain(|entry| !layout::is_deployer_key(&entry.key_path));
    let mut cas = Vec::new();
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for domain in store.list(&layout::orgs_dir(kind))? {
            for usage in Usage::BOTH {
                let dir = kind.dir(&domain).join(layout::ca_dir_name(usage));
                let key_path = dir.join(layout::KEY_FILE);
                if generated.contains(&key_path) || !store.exists(&dir).unwrap_or(false) {
                    continue;
                }
                for certificate in candidate_certificates(store, &key_path)? {
                    let id = short_digest(&certificate.key_fingerprint);
                    let is_own = |entry: &&SealedEntry| {
                        entry.key_id == id && entry.key_path.parent() == Some(&dir)
                    };
                    let entries: Vec<_> = entries.iter().filter(is_own).cloned().collect();
                    // A company's CA keeps its key, but a pull request can delete the file of ours.
                    if !entries.is_empty() || certificate.looks_generated_for(&domain) {
                        let dir = dir.clone();
                        cas.push(SealedCa {
                            dir,
                            certificate,
                            entries,
                        });
                    }
                }
            }
        }
    }
    Ok(cas)
}

/// Fails unless the sealed file of each CA claims to confirm `list`. That needs no identity, and
/// proves nothing, but it shows each mistake.
fn check_claims(store: &Store, list: &RecipientList, cas: &[SealedCa]) -> Result<(), Stop> {
    let digest = list.digest();
    for ca in cas {
        let mut digests = BTreeSet::new();
        for entry in &ca.entries {
            digests.insert(entry.claim(store)?.map(|claim| claim.digest));
        }
        let reason = match digests.len() {
            0 => "has no sealed file",
            1 if digests.contains(&Some(digest.clone())) => continue,
            1 => "was sealed for another list",
            _ => return Err(merge_problem(store).into()),
        };
        return Err(contradiction(store, &ca.dir, reason));
    }
    Ok(())
}

/// The list of a store; `None` if it has none. Fails if the sealed files of its CAs show another.
pub fn check_list_fits_files(store: &Store) -> Result<Option<RecipientList>, Stop> {
    let Some(list) = RecipientList::read(store)? else {
        for entry in list_sealed_entries(store)?.iter().take(1) {
            if entry.claim(store)?.is_some() {
                return Err(contradiction(
                    store,
                    &entry.key_path,
                    "was sealed for a list that is gone",
                ));
            }
        }
        return Ok(None);
    };
    check_claims(store, &list, &sealed_cas(store, &BTreeSet::new())?)?;
    Ok(Some(list))
}

/// The certificates of the CAs that confirm `list`. Fails unless all do, except those with one of
/// the `generated` keys.
pub(super) fn confirming_cas(
    store: &Store,
    list: &RecipientList,
    generated: &BTreeSet<PathBuf>,
) -> Result<Vec<Certificate>, Stop> {
    let cas = sealed_cas(store, generated)?;
    check_claims(store, list, &cas)?;
    for ca in &cas {
        if opened_claims(store, ca)?.is_empty() {
            return Err(contradiction(
                store,
                &ca.dir,
                "does not open with your identity",
            ));
        }
    }
    Ok(cas.into_iter().map(|ca| ca.certificate).collect())
}

/// What those sealed files of a CA say that open, and have its key.
fn opened_claims(store: &Store, ca: &SealedCa) -> Result<Vec<Confirmation>, Stop> {
    let mut claims = Vec::new();
    for entry in &ca.entries {
        if decrypt_key(store, entry, require_identities()?)?.is_ok() {
            claims.extend(entry.claim(store)?);
        }
    }
    Ok(claims)
}

/// The store's list. Fails if it has none, or if the sealed files of its CAs show another.
pub fn require_list(store: &Store) -> Result<RecipientList, Stop> {
    check_list_fits_files(store)?.ok_or_else(|| missing_list_problem().into())
}

pub(super) fn missing_list_problem() -> Problem {
    let help = advice!(
        "name all of them once: {}",
        command::fabkube("crypto seal --to KEY… [--deployer KEY…]")
    );
    Problem::new(
        Code::SealingFailed,
        "this network has no list of recipients yet",
    )
    .help(help)
}

/// Whether the store has a list, and the sealed files of all its CAs confirm it.
pub fn has_confirmed_list(store: &Store) -> bool {
    require_list(store)
        .and_then(|list| confirming_cas(store, &list, &BTreeSet::new()))
        .is_ok()
}

/// The lists that the CAs confirm, which are two after a merge or an interrupted run.
pub fn confirmed_lists(store: &Store) -> Result<Vec<RecipientList>, Stop> {
    let mut texts = BTreeSet::new();
    for ca in sealed_cas(store, &BTreeSet::new())? {
        let claims = opened_claims(store, &ca)?;
        // A file that does not open may have the removal of this identity.
        if claims.is_empty() || claims.len() < ca.entries.len() {
            return Err(contradiction(
                store,
                &ca.dir,
                "does not open with your identity",
            ));
        }
        texts.extend(claims.into_iter().map(|claim| claim.list));
    }
    if texts.is_empty() {
        return Err(contradiction(
            store,
            Path::new(layout::SEALED_DIR),
            "has no key of a CA",
        ));
    }
    Ok(texts
        .iter()
        .map(|text| RecipientList::parse(text))
        .collect())
}

/// The problem that a key speaks against the list. The help must not repeat the list, which may be
/// an attacker's.
pub(super) fn contradiction(store: &Store, path: &Path, reason: &str) -> Stop {
    let message = format!(
        "the list of recipients is not confirmed, because `{}` {reason}",
        store.path(path).display()
    );
    let help = advice!(
        "if you are an owner, find out with `git log` who has changed `{}`, and restore it; or name \
         all recipients yourself: {}",
        store
            .path(layout::SEALED_DIR.as_ref())
            .display()
            .to_string(),
        command::fabkube("crypto seal --to KEY… [--deployer KEY…]")
    );
    Problem::new(Code::UnconfirmedRecipients, message)
        .at(&store.place(&RecipientList::path()))
        .help(help)
        .into()
}
