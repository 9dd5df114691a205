//! Checks a whole `crypto-config` folder.

use super::check::orphans::note_orphaned_folders;
use super::check::{OrgCheck, lock_file, merge_missing_key_problems};
use super::expiry::report_expiry;
use super::inventory::{CertificateEntry, EntryRole, org_entries};
use super::layout;
use super::missing::MissingMaterial;
use super::reader::{self, StoredOrg};
use super::request::{KeyRequest, KeyRequirement};
use crate::x509::profile::Member;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::Org;
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use std::path::{Path, PathBuf};

/// Checks everything that the network needs, and generates nothing. Returns the number of
/// certificates that exist.
pub fn verify(request: &KeyRequest<'_>, problems: &mut Problems) -> Result<usize, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let stored_orgs = reader::read_orgs(network, store, problems)?;
    let unusable_orgs = lock_file::check_recorded_keys(request, &stored_orgs, problems)?;

    let mut certificate_count = 0;
    let mut incomplete_dirs = Vec::new();
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        let certificate_entries = org_entries(org, stored_org, store);
        certificate_count += certificate_entries
            .iter()
            .filter(|entry| entry.certificate.is_some())
            .count();
        if unusable_orgs.contains(&org.id) {
            continue;
        }

        let missing = MissingMaterial::for_org(org, stored_org);
        missing.check_can_generate(request, org, stored_org, problems);
        OrgCheck::new(request, org, stored_org, &missing).run(problems);
        incomplete_dirs.extend(find_incomplete_dirs(request, org, stored_org, &missing));

        let org_dir = store.path(&org.dir());
        let key_requirement = stored_org.resolve_key_requirement(request.private_keys);
        note_missing_keys(
            org,
            &org_dir,
            key_requirement,
            &certificate_entries,
            problems,
        );
    }
    merge_missing_key_problems(problems);
    report_expiry(request, &stored_orgs, problems);

    if certificate_count == 0 && !network.orgs.is_empty() {
        // A store without any certificate is probably the wrong folder.
        report_empty_store(store, problems);
    }
    if !incomplete_dirs.is_empty() {
        problems.push(incomplete_dirs_problem(store, &incomplete_dirs));
    }

    note_orphaned_folders(network, store, &Lock::default(), problems)?;
    Ok(certificate_count)
}

fn report_empty_store(store: &Store, problems: &mut Problems) {
    let store_root = store.path(Path::new(""));
    let message = format!(
        "`{}` contains no certificates of this network",
        store_root.display()
    );
    let help = advice!(
        "select another folder with `--crypto-dir DIR`, or generate certificates with {}",
        command::fabkube("crypto generate")
    );
    problems.report_at(Code::MissingKeys, &Place::file(&store_root), message, help);
}

fn incomplete_dirs_problem(store: &Store, dirs: &[PathBuf]) -> Problem {
    let places = dirs.iter().map(|dir| store.place(dir));
    let folder_count = count(dirs.len(), "folder");
    let message = format!("keys, certificates or MSP files are missing in {folder_count}");
    let help = advice!(
        "run {} on the machine that has the CA's key",
        command::fabkube("crypto generate")
    );
    Problem::new(Code::KeysNotGenerated, message)
        .at_places(places)
        .help(help)
}

/// The folders with missing files that can be generated.
fn find_incomplete_dirs(
    request: &KeyRequest<'_>,
    org: &Org,
    stored_org: &StoredOrg,
    missing: &MissingMaterial,
) -> Vec<PathBuf> {
    let ca_dirs = missing
        .usages_without_ca
        .iter()
        .map(|usage| layout::ca_dir(org, *usage));
    let org_msp_dir = (!missing.org_msp_files.is_empty()).then(|| layout::org_msp_dir(org));
    let members: Vec<_> = Member::all(org).collect();
    let member_dirs = missing
        .members_ready_to_generate(request, stored_org)
        .map(|incomplete_member| layout::member_dir(org, members[incomplete_member.index]));
    ca_dirs.chain(org_msp_dir).chain(member_dirs).collect()
}

/// Adds a note about missing keys that are not reported one by one.
fn note_missing_keys(
    org: &Org,
    org_dir: &Path,
    key_requirement: KeyRequirement,
    entries: &[CertificateEntry],
    problems: &mut Problems,
) {
    let keyless_entries: Vec<&CertificateEntry> = entries
        .iter()
        .filter(|entry| entry.certificate.is_some() && !entry.has_key)
        .collect();
    let keyless_count = keyless_entries.len();
    let lacks_ca_key = keyless_entries
        .iter()
        .any(|entry| entry.role == EntryRole::Ca);

    let message = match key_requirement {
        KeyRequirement::Optional if keyless_count > 0 => format!(
            "{keyless_count} of {} certificates of `{}` have no private key here, and none was \
             required",
            entries.len(),
            org.domain
        ),
        KeyRequirement::Required if lacks_ca_key => {
            format!(
                "a CA of `{}` has no private key here, so it cannot issue new certificates",
                org.domain
            )
        }
        KeyRequirement::Optional
        | KeyRequirement::Required
        | KeyRequirement::AllOrNone
        | KeyRequirement::NeverRead => return,
    };
    let help = "this is fine if the keys are kept in another place";
    problems.report_at(Code::OnlyCertificates, &Place::file(org_dir), message, help);
}
