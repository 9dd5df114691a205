//! The folder of a partner's organization in `crypto-config`. An import replaces what the partner
//! said before, except for its revocations.

use super::import::LocalState;
use super::organization::Organization;
use crate::channel;
use crate::crypto::{self, MspFolder, Revocations, Trusted};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::{FileMode, NewFile};
use fabkube_model::network::{MemberOrg, Network, OrgKind};
use fabkube_model::store::Store;
use fabkube_model::words::count;
use fabkube_model::yaml::Spanned;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const REVOCATIONS: &str = "msp/crls/";

/// The text of each public file, by its path in an organization's folder.
type Files = BTreeMap<String, String>;

/// The public files of an organization's folder, before and after an import.
#[derive(Clone, Debug)]
pub(super) struct Folder {
    dir: PathBuf,
    before: Files,
    after: Files,
}

impl Folder {
    /// Decides which files the folder of an organization gets. Reports an organization that is
    /// invalid with its earlier revocations, and a folder that configtx.yaml uses differently.
    pub(super) fn plan(
        organization: &Spanned<Organization>,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let dir = organization.dir();
        let mut before = super::files(&MspFolder::read_unchecked(local.keys, &dir.join("msp"))?);
        // The JSON of configtxgen says nothing about the certificates of consenters.
        if organization.printed.is_none() {
            before.extend(consenter_files(local.keys, &dir)?);
        }

        let check = |files: &Files| crypto::check_of_others(files, local.network.fabric_version);
        let sent = with_revocations(&organization.files, &before);
        let renewed = with_renewals(&sent, &before);
        let after = if renewed != sent && check(&renewed).is_ok() {
            renewed
        } else {
            sent
        };
        if after != organization.files
            && let Err(reason) = check(&after)
        {
            let message = format!(
                "`{}` is invalid with the revocations that it has sent before: {reason}",
                organization.name
            );
            let help = "revocations stay, so ask the sender for its newest file";
            let places = [&organization.place, &local.keys.place(&dir.join("msp"))];
            problems.report_at_both(Code::ImportConflict, places, message, help);
        }
        problems.extend(check_profiles(organization, local));
        Ok(Self { dir, before, after })
    }

    /// Lines that say whom the import adds to a known organization, and whom it removes.
    pub(super) fn changes(&self, msp_id: &str) -> Vec<String> {
        let [before, after] = [&self.before, &self.after].map(|files| {
            let files = files.iter();
            MspFolder::from_files(files.map(|(path, text)| (Path::new(path), text.as_bytes())))
        });
        let mut lines = Vec::new();
        if before.cacerts.is_empty() {
            return lines;
        }
        for (verb, one, other) in [("gains", &after, &before), ("loses", &before, &after)] {
            let mut all = one.trusted_beyond(other);
            if !one.has_units_of(other) {
                all.extend(one.units());
            }
            lines.extend(all.iter().map(|one| format!("`{msp_id}` {verb} the {one}")));
        }
        let known: BTreeSet<_> = Revocations::of(&before).names().collect();
        let revocations = Revocations::of(&after);
        let revoked = revocations.names().filter(|name| !known.contains(name));
        let revoked = revoked.count();
        if revoked > 0 {
            let certificates = count(revoked, "more certificate");
            lines.push(format!("`{msp_id}` has revoked {certificates}"));
        }
        for path in self.before.keys() {
            if let Some(node) = path.strip_prefix("orderers/")
                && let Some(node) = node.strip_suffix("/tls/server.crt")
                && !self.after.contains_key(path)
            {
                lines.push(format!(
                    "`{msp_id}` loses the orderer `{}`; remove it from the consenters in \
                     configtx.yaml",
                    node.escape_debug()
                ));
            }
        }
        lines
    }

    /// Writes the folder, and adds the paths of new files to `new_files`. Returns a line that says where
    /// the old files are, if any were replaced or removed.
    pub(super) fn store(
        &self,
        keys: &Store,
        new_files: &mut Vec<String>,
    ) -> Result<Option<String>, Stop> {
        let outdated: Vec<_> = (self.before.iter())
            .filter(|(path, text)| self.after.get(*path) != Some(text))
            .map(|(path, _)| (Path::new(path), self.after.get(path).map(String::as_bytes)))
            .collect();
        let mut line = None;
        if !outdated.is_empty() {
            let kept = crypto::replace_keeping_copies(keys, &self.dir, &outdated)?;
            line = Some(format!(
                "replaced or removed {} of `{}`; the old files are in `{}`",
                count(outdated.len(), "file"),
                self.dir.display(),
                keys.path(&kept).display()
            ));
        }

        let mut lacking = Vec::new();
        for (path, text) in &self.after {
            if self.before.contains_key(path) {
                continue;
            }
            let (path, bytes) = (Path::new(path), text.as_bytes());
            let file = self.dir.join(path);
            new_files.push(keys.path(&file).display().to_string());
            if keys.has(&file)? {
                // Fabric ignores this file, for example because it is damaged.
                crypto::replace_keeping_copies(keys, &self.dir, &[(path, Some(bytes))])?;
            } else {
                let mode = FileMode::Public;
                lacking.push(NewFile { path, bytes, mode });
            }
        }
        keys.add_all(&self.dir, &lacking)?;
        Ok(line)
    }
}

/// The stored certificates of an organization's orderers, at the paths that `export` uses.
fn consenter_files(keys: &Store, dir: &Path) -> Result<Files, Stop> {
    let mut files = Files::new();
    for node in keys.list(&dir.join("orderers"))? {
        if node.starts_with('.') {
            continue;
        }
        for path in [
            format!("orderers/{node}/tls/server.crt"),
            format!("orderers/{node}/msp/signcerts/{node}-cert.pem"),
        ] {
            if let Some(bytes) = keys.read(&dir.join(&path))? {
                files.insert(path, super::text(&bytes));
            }
        }
    }
    Ok(files)
}

/// The `sent` files with the `stored` revocation lists. Revocations add up, so a list never
/// replaces another one.
fn with_revocations(sent: &Files, stored: &Files) -> Files {
    let mut all = stored.clone();
    all.retain(|path, _| path.starts_with(REVOCATIONS));
    for (path, text) in sent {
        let mut path = path.clone();
        while all.get(&path).is_some_and(|known| known != text) {
            let digest = &channel::sha256(text.as_bytes())[7..15];
            path = path.replacen("crls/", &format!("crls/{digest}-"), 1);
        }
        all.insert(path, text.clone());
    }
    all
}

/// The `sent` files with the `stored` certificates that are newer, so that an old file undoes no
/// renewal, and brings back no replaced key of a consenter.
fn with_renewals(sent: &Files, stored: &Files) -> Files {
    let mut all = sent.clone();
    for (path, text) in &mut all {
        let newer = if path.starts_with("orderers/") {
            crypto::newer_of_holder
        } else {
            crypto::newer_renewal
        };
        if let Some(known) = stored.get(path)
            && newer(known.as_bytes(), text.as_bytes()) == Some(known.as_bytes())
        {
            text.clone_from(known);
        }
    }
    all
}

/// The organizations of other companies in our channels, each with its `MSPDir`.
pub(super) fn external_members(network: &Network) -> impl Iterator<Item = (&MemberOrg, &Path)> {
    [OrgKind::Orderer, OrgKind::Peer]
        .into_iter()
        .flat_map(|kind| network.external_members(kind))
}

/// The problem of an import that would replace another organization of configtx.yaml, or that has
/// no effect because configtx.yaml reads the organization from another folder.
fn check_profiles(organization: &Spanned<Organization>, local: LocalState<'_>) -> Option<Problem> {
    let id = &organization.msp_id;
    let folder = local.keys.path(&organization.dir().join("msp"));
    let folder = folder.display();
    let (here, elsewhere): (Vec<_>, Vec<_>) =
        external_members(local.network).partition(|(_, dir)| organization.has_msp_dir(dir));
    if here.iter().any(|(member, _)| member.msp_id == *id) {
        return None;
    }
    if let Some((other, _)) = here.first() {
        let message = format!(
            "`{id}` would replace the certificates of `{}` in `{folder}`",
            other.msp_id
        );
        let help = "each organization needs its own domain: use another `--domain` for a JSON \
                    file, or ask the sender of an export; if the organization has changed its MSP \
                    ID, change its `ID` in configtx.yaml first";
        let problem = Problem::new(Code::ImportConflict, message).at(&organization.place);
        return Some(problem.at(&other.place).help(help));
    }
    let (member, _) = elsewhere.iter().find(|(member, _)| member.msp_id == *id)?;
    let message = format!(
        "this import does not change whom your channels trust, because configtx.yaml reads `{id}` \
         from another folder than `{folder}`"
    );
    let problem = Problem::new(Code::UnusedImport, message).at(&member.place);
    Some(problem.help("give this organization the `MSPDir` of the printed entry"))
}

/// The key fingerprints of the CAs that imports have removed from an organization of configtx.yaml,
/// or will remove now. Genesis blocks can still contain them.
pub(super) fn former_cas(
    msp_id: &str,
    local: LocalState<'_>,
    imported: &[Spanned<Organization>],
) -> Result<Vec<String>, Stop> {
    let mut folders = Vec::new();
    let mut dirs = Vec::new();
    for organization in imported.iter().filter(|org| org.msp_id == msp_id) {
        folders.push(organization.dir());
        dirs.push(organization.dir());
    }
    for (_, msp) in external_members(local.network).filter(|(org, _)| org.msp_id == msp_id) {
        let domain = msp.parent().and_then(Path::file_name).unwrap_or_default();
        let all = [OrgKind::Orderer, OrgKind::Peer].map(|kind| kind.dir(&domain.to_string_lossy()));
        dirs.extend(all.into_iter().filter(|dir| msp.ends_with(dir.join("msp"))));
    }
    for dir in dirs {
        let names = local.keys.list(&dir)?;
        let kept = names.iter().filter(|name| crypto::is_kept(name));
        folders.extend(kept.map(|name| dir.join(name)));
    }

    let mut keys = Vec::new();
    for folder in folders {
        let msp = MspFolder::read_unchecked(local.keys, &folder.join("msp"))?;
        let roots = msp.cacerts.iter().chain(&msp.tlscacerts);
        let trusted = roots.flat_map(|file| Trusted::all("CA", &file.bytes));
        keys.extend(trusted.map(|one| one.fingerprint));
    }
    Ok(keys)
}
