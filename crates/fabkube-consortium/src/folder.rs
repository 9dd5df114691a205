//! The folder of a partner's organization in `crypto-config`. An import replaces what the partner
//! said before, except for its revocations.

use crate::local_state::LocalState;
use crate::organization::{NODE_FOLDERS, Organization};
use fabkube_crypto::{MspFolder, Revocations, TrustedItem};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::{FileMode, NewFile};
use fabkube_network::{MemberOrg, Network, OrgKind};
use fabkube_project::store::Store;
use fabkube_yaml::Spanned;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const CRL_DIR: &str = "msp/crls/";

/// The text of each public file, by its path in an organization's folder.
type Files = BTreeMap<String, String>;

/// The public files of an organization's folder, before and after an import.
#[derive(Clone, Debug)]
pub(crate) struct OrgFolderUpdate {
    dir: PathBuf,
    files_before: Files,
    files_after: Files,
}

impl OrgFolderUpdate {
    /// Decides which files the folder of an organization gets. Reports an organization that is
    /// invalid with its earlier revocations, and a folder that configtx.yaml uses differently.
    pub(crate) fn plan(
        organization: &Spanned<Organization>,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let dir = organization.dir();
        let stored_msp = MspFolder::read_unchecked(local.key_store, &dir.join("msp"))?;
        let mut files_before = crate::public_msp_files(&stored_msp);
        // configtxgen's JSON has no consenter certificates, so importing it keeps the stored ones.
        if organization.configtxgen_org.is_none() {
            files_before.extend(consenter_files(local.key_store, &dir)?);
        }

        let validate =
            |files: &Files| fabkube_crypto::check_external_msp(files, local.network.fabric_version);
        // An old file must not undo the revocations and renewals that are already stored.
        let files_with_revocations = with_stored_revocations(&organization.files, &files_before);
        let files_with_renewals = with_stored_renewals(&files_with_revocations, &files_before);
        let has_valid_renewals =
            files_with_renewals != files_with_revocations && validate(&files_with_renewals).is_ok();
        let files_after = if has_valid_renewals {
            files_with_renewals
        } else {
            files_with_revocations
        };

        let differs_from_import = files_after != organization.files;
        if differs_from_import && let Err(reason) = validate(&files_after) {
            let message = format!(
                "`{}` is invalid with the revocations that it has sent before: {reason}",
                organization.name
            );
            let help = "revocations stay, so ask the sender for its newest file";
            let places = [
                &organization.place,
                &local.key_store.place(&dir.join("msp")),
            ];
            problems.report_at_both(Code::ImportConflict, places, message, help);
        }
        if let Some(problem) = msp_dir_mismatch_problem(organization, local) {
            problems.push(problem);
        }
        Ok(Self {
            dir,
            files_before,
            files_after,
        })
    }

    /// Lines that say whom the import adds to a known organization, and whom it removes.
    pub(crate) fn describe_changes(&self, msp_id: &str) -> Vec<String> {
        let old_msp = msp_from_files(&self.files_before);
        let new_msp = msp_from_files(&self.files_after);
        let is_first_import = old_msp.cacerts.is_empty();
        if is_first_import {
            return Vec::new();
        }

        let mut lines = Vec::new();
        for item in trusted_items_not_in(&new_msp, &old_msp) {
            lines.push(format!("`{msp_id}` gains the {item}"));
        }
        for item in trusted_items_not_in(&old_msp, &new_msp) {
            lines.push(format!("`{msp_id}` loses the {item}"));
        }

        let old_revocations: BTreeSet<_> = Revocations::from_msp(&old_msp)
            .revoked_cert_names()
            .collect();
        let newly_revoked_count = Revocations::from_msp(&new_msp)
            .revoked_cert_names()
            .filter(|name| !old_revocations.contains(name))
            .count();
        if newly_revoked_count > 0 {
            let certificates = count(newly_revoked_count, "more certificate");
            lines.push(format!("`{msp_id}` has revoked {certificates}"));
        }

        for path in self.files_before.keys() {
            if let Some((folder, rest)) = path.split_once('/')
                && NODE_FOLDERS.contains(&folder)
                && let Some(orderer) = rest.strip_suffix("/tls/server.crt")
                && !self.files_after.contains_key(path)
            {
                lines.push(format!(
                    "`{msp_id}` loses the orderer `{}`; remove it from the consenters in \
                     configtx.yaml",
                    orderer.escape_debug()
                ));
            }
        }
        lines
    }

    /// Writes the folder, and adds the paths of new files to `written_paths`. Returns a line that
    /// says where the old files are, if any were replaced or removed.
    pub(crate) fn save(
        &self,
        key_store: &Store,
        written_paths: &mut Vec<String>,
    ) -> Result<Option<String>, Stop> {
        let mut replacements_and_removals = Vec::new();
        for (path, old_text) in &self.files_before {
            let new_text = self.files_after.get(path);
            if new_text != Some(old_text) {
                replacements_and_removals.push((Path::new(path), new_text.map(String::as_bytes)));
            }
        }

        let mut notice = None;
        if !replacements_and_removals.is_empty() {
            let archive_dir = fabkube_crypto::archive_and_replace(
                key_store,
                &self.dir,
                &replacements_and_removals,
            )?;
            notice = Some(format!(
                "replaced or removed {} of `{}`; the old files are in `{}`",
                count(replacements_and_removals.len(), "file"),
                self.dir.display(),
                key_store.path(&archive_dir).display()
            ));
        }

        self.add_new_files(key_store, written_paths)?;
        Ok(notice)
    }

    fn add_new_files(
        &self,
        key_store: &Store,
        written_paths: &mut Vec<String>,
    ) -> Result<(), Stop> {
        let mut files_to_add = Vec::new();
        for (path, text) in &self.files_after {
            if self.files_before.contains_key(path) {
                continue;
            }
            let path = Path::new(path);
            let bytes = text.as_bytes();
            let path_in_store = self.dir.join(path);
            written_paths.push(key_store.path(&path_in_store).display().to_string());
            if key_store.exists(&path_in_store)? {
                // The file exists but was not read as part of the MSP: it may be damaged.
                fabkube_crypto::archive_and_replace(key_store, &self.dir, &[(path, Some(bytes))])?;
            } else {
                let mode = FileMode::Public;
                files_to_add.push(NewFile { path, bytes, mode });
            }
        }
        key_store.add_all(&self.dir, &files_to_add)?;
        Ok(())
    }
}

fn msp_from_files(files: &Files) -> MspFolder {
    MspFolder::from_files(
        files
            .iter()
            .map(|(path, text)| (Path::new(path), text.as_bytes())),
    )
}

/// The stored certificates of an organization's orderers, at the paths that `export` uses.
fn consenter_files(key_store: &Store, org_dir: &Path) -> Result<Files, Stop> {
    let mut files = Files::new();
    for folder in NODE_FOLDERS {
        for orderer in key_store.list(&org_dir.join(folder))? {
            let is_hidden = orderer.starts_with('.');
            if is_hidden {
                continue;
            }
            for path in [
                format!("{folder}/{orderer}/tls/server.crt"),
                format!("{folder}/{orderer}/msp/signcerts/{orderer}-cert.pem"),
            ] {
                if let Some(bytes) = key_store.read(&org_dir.join(&path))? {
                    files.insert(path, crate::lossy_string(&bytes));
                }
            }
        }
    }
    Ok(files)
}

fn trusted_items_not_in(msp: &MspFolder, baseline: &MspFolder) -> Vec<TrustedItem> {
    let mut items = msp.trusted_keys_not_in(baseline);
    if !msp.has_same_ous(baseline)
        && let Some(ou_config) = msp.trusted_ou_config()
    {
        items.push(ou_config);
    }
    items
}

/// The sent files with the stored revocation lists. Revocations add up, so a list never replaces
/// another one.
fn with_stored_revocations(sent_files: &Files, stored_files: &Files) -> Files {
    let mut files = stored_files.clone();
    files.retain(|path, _| path.starts_with(CRL_DIR));
    for (sent_path, sent_text) in sent_files {
        let mut path = sent_path.clone();
        // A sent CRL must not overwrite a stored one, so its file name gets a digest as a prefix.
        while let Some(stored_text) = files.get(&path)
            && stored_text != sent_text
        {
            let digest = fabkube_channel::sha256(sent_text.as_bytes());
            let short_digest = &digest.trim_start_matches("sha256:")[..8];
            path = path.replacen(CRL_DIR, &format!("{CRL_DIR}{short_digest}-"), 1);
        }
        files.insert(path, sent_text.clone());
    }
    files
}

/// The sent files with the stored certificates that are newer, so that an old file undoes no
/// renewal, and brings back no replaced key of a consenter.
fn with_stored_renewals(sent_files: &Files, stored_files: &Files) -> Files {
    let mut files = sent_files.clone();
    for (path, text) in &mut files {
        let Some(stored_text) = stored_files.get(path) else {
            continue;
        };
        let stored_pem = stored_text.as_bytes();
        let sent_pem = text.as_bytes();
        let is_consenter_certificate = !path.starts_with("msp/");
        // A consenter's newer certificate may have a new key, which an old file must not undo.
        let newer_pem = if is_consenter_certificate {
            fabkube_crypto::newer_of_same_holder(stored_pem, sent_pem)
        } else {
            fabkube_crypto::newer_with_same_key(stored_pem, sent_pem)
        };
        if newer_pem == Some(stored_pem) {
            text.clone_from(stored_text);
        }
    }
    files
}

/// The organizations of other companies in our channels, each with its `MSPDir`.
pub(crate) fn external_members(network: &Network) -> impl Iterator<Item = (&MemberOrg, &Path)> {
    [OrgKind::Orderer, OrgKind::Peer]
        .into_iter()
        .flat_map(|kind| network.external_members(kind))
}

/// The problem of an import that would replace another organization of configtx.yaml, or that has
/// no effect because configtx.yaml reads the organization from another folder.
fn msp_dir_mismatch_problem(
    organization: &Spanned<Organization>,
    local: LocalState<'_>,
) -> Option<Problem> {
    let msp_id = &organization.msp_id;
    let import_dir = local.key_store.path(&organization.dir().join("msp"));
    let import_dir = import_dir.display();
    let (members_in_import_dir, members_elsewhere): (Vec<_>, Vec<_>) =
        external_members(local.network).partition(|(_, msp_dir)| organization.has_msp_dir(msp_dir));
    let is_read_from_import_dir = members_in_import_dir
        .iter()
        .any(|(member, _)| member.msp_id == *msp_id);
    if is_read_from_import_dir {
        return None;
    }

    if let Some((occupant, _)) = members_in_import_dir.first() {
        let message = format!(
            "`{msp_id}` would replace the certificates of `{}` in `{import_dir}`",
            occupant.msp_id
        );
        let help = "each organization needs its own domain: use another `--domain` for a JSON \
                    file, or ask the sender of an export; if the organization has changed its MSP \
                    ID, change its `ID` in configtx.yaml first";
        return Some(
            Problem::new(Code::ImportConflict, message)
                .at(&organization.place)
                .at(&occupant.place)
                .help(help),
        );
    }

    let (member, _) = members_elsewhere
        .iter()
        .find(|(member, _)| member.msp_id == *msp_id)?;
    let message = format!(
        "this import does not change whom your channels trust, because configtx.yaml reads \
         `{msp_id}` from another folder than `{import_dir}`"
    );
    Some(
        Problem::new(Code::UnusedImport, message)
            .at(&member.place)
            .help("give this organization the `MSPDir` of the printed entry"),
    )
}

/// The key fingerprints of the CAs that imports have removed from an organization of configtx.yaml,
/// or will remove now. Genesis blocks can still contain them.
pub(crate) fn former_ca_fingerprints(
    msp_id: &str,
    local: LocalState<'_>,
    imported_orgs: &[Spanned<Organization>],
) -> Result<Vec<String>, Stop> {
    let imported_dirs: Vec<_> = imported_orgs
        .iter()
        .filter(|org| org.msp_id == msp_id)
        .map(|org| org.dir())
        .collect();
    let member_dirs = external_members(local.network)
        .filter(|(member, _)| member.msp_id == msp_id)
        .filter_map(|(_, msp_dir)| org_dir_in_store(msp_dir));

    let mut archive_dirs = Vec::new();
    for org_dir in imported_dirs.iter().cloned().chain(member_dirs) {
        for name in local.key_store.list(&org_dir)? {
            if fabkube_crypto::is_archive_dir(&name) {
                archive_dirs.push(org_dir.join(name));
            }
        }
    }

    // The import is about to replace an org's stored CAs, so they count as former CAs too.
    let mut fingerprints = Vec::new();
    for dir in imported_dirs.iter().chain(&archive_dirs) {
        let msp = MspFolder::read_unchecked(local.key_store, &dir.join("msp"))?;
        let roots = msp.cacerts.iter().chain(&msp.tlscacerts);
        for root in roots {
            for ca in TrustedItem::all_from_pem("CA", &root.bytes) {
                fingerprints.push(ca.fingerprint);
            }
        }
    }
    Ok(fingerprints)
}

/// The org's folder, relative to the store, if `msp_dir` follows the layout of cryptogen.
fn org_dir_in_store(msp_dir: &Path) -> Option<PathBuf> {
    let domain = msp_dir
        .parent()
        .and_then(Path::file_name)
        .unwrap_or_default();
    [OrgKind::Orderer, OrgKind::Peer]
        .into_iter()
        .map(|kind| kind.dir(&domain.to_string_lossy()))
        .find(|org_dir| msp_dir.ends_with(org_dir.join("msp")))
}
