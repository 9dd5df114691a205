//! Checks a whole `crypto-config` folder.

use super::check::orphans::note_orphans;
use super::check::{Check, lock_file, merge_missing_keys};
use super::inventory::{CertificateEntry, EntryRole, entries};
use super::layout;
use super::missing::Missing;
use super::reader::{self, StoredOrg};
use super::request::{KeyRequest, PrivateKeys};
use crate::crypto::x509::profile::Member;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::network::Org;
use fabkube_model::words::count;
use fabkube_model::{advice, command};
use std::path::{Path, PathBuf};

/// Checks everything that the network needs, and generates nothing. Returns the number of
/// certificates that exist.
pub(crate) fn verify(request: &KeyRequest<'_>, problems: &mut Problems) -> Result<usize, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let found = reader::read(network, store, problems)?;
    let without_ca = lock_file::check(request, &found, problems)?;
    let mut existing = 0;
    let mut absent = Vec::new();
    for (index, (org, found)) in network.orgs.iter().zip(&found).enumerate() {
        let all = entries(org, found, store);
        let missing = Missing::of(org, found);
        if !without_ca.contains(&index) {
            missing.check(request, org, found, problems);
            Check::new(request, org, found, &missing).run(problems);
            absent.extend(incomplete_folders(request, org, found, &missing));
            let keys = found.needs(request.private_keys);
            note_missing_keys(org, &store.path(&org.dir()), keys, &all, problems);
        }
        existing += all
            .iter()
            .filter(|entry| entry.certificate.is_some())
            .count();
    }
    merge_missing_keys(problems);
    if existing == 0 && !network.orgs.is_empty() {
        // This is probably the wrong folder.
        let dir = store.path(Path::new(""));
        let message = format!(
            "`{}` contains no certificates of this network",
            dir.display()
        );
        let help = advice!(
            "select another folder with `--crypto-dir DIR`, or generate certificates with {}",
            command::fabkube("crypto generate")
        );
        problems.report_at(Code::MissingKeys, &Place::file(&dir), message, help);
    }
    if !absent.is_empty() {
        let places = absent.iter().map(|dir| store.place(dir));
        let folders = count(absent.len(), "folder");
        let message = format!("keys, certificates or MSP files are missing in {folders}");
        let problem = Problem::new(Code::KeysNotGenerated, message).at_all(places);
        let help = advice!(
            "run {} on the machine that has the CA's key",
            command::fabkube("crypto generate")
        );
        problems.push(problem.help(help));
    }
    note_orphans(network, store, problems)?;
    Ok(existing)
}

/// The folders with missing files that can be generated.
fn incomplete_folders(
    request: &KeyRequest<'_>,
    org: &Org,
    found: &StoredOrg,
    missing: &Missing,
) -> Vec<PathBuf> {
    let authorities = missing
        .authorities
        .iter()
        .map(|authority| layout::authority_dir(org, *authority));
    let own = (!missing.files.is_empty()).then(|| layout::org_msp(org));
    let members: Vec<_> = Member::all(org).collect();
    let of_members = missing
        .makeable(request, found)
        .map(|missing| layout::member_dir(org, members[missing.index]));
    authorities.chain(own).chain(of_members).collect()
}

/// Adds a note about missing keys that are not reported one by one.
fn note_missing_keys(
    org: &Org,
    dir: &Path,
    keys: PrivateKeys,
    entries: &[CertificateEntry],
    problems: &mut Problems,
) {
    let without: Vec<&CertificateEntry> = entries
        .iter()
        .filter(|entry| entry.certificate.is_some() && !entry.has_key)
        .collect();
    let missing = without.len();
    let message = match keys {
        PrivateKeys::Optional if missing > 0 => format!(
            "{missing} of {} certificates of `{}` have no private key here, and none was required",
            entries.len(),
            org.domain
        ),
        PrivateKeys::Required if without.iter().any(|entry| entry.role == EntryRole::Ca) => {
            format!(
                "a CA of `{}` has no private key here, so it cannot issue new certificates",
                org.domain
            )
        }
        PrivateKeys::Optional
        | PrivateKeys::Required
        | PrivateKeys::AllOrNone
        | PrivateKeys::Unopened => return,
    };
    let help = "this is fine if the keys are kept in another place";
    problems.report_at(Code::OnlyCertificates, &Place::file(dir), message, help);
}
