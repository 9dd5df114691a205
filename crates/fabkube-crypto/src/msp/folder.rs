//! Reads an MSP folder as Fabric does (`fabric/msp/configbuilder.go`): every file that contains a
//! PEM block, sorted by name.

use crate::x509::certificate::{self, Certificate};
use crate::x509::key::PrivateKey;
use crate::x509::profile::Usage;
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::{Dir, SecretBytes, key_detection};
use fabkube_project::store::Store;
use fabric_proto::pem;
use std::ffi::OsStr;
use std::fmt;
use std::path::{Component, Path};
use std::sync::OnceLock;

/// A public file of an MSP folder: a certificate or a revocation list, never a private key.
#[derive(Clone)]
pub struct PemFile {
    /// The file name, without its folder. Empty if the content does not come from a file.
    pub name: String,
    /// The whole file, including text around the PEM blocks.
    pub bytes: Vec<u8>,
    /// The cached result of parsing the file, which several checks need.
    certificate: OnceLock<Result<Certificate, String>>,
    /// The cached result of [`has_only_certificates`], which holds for all copies of the file.
    is_public: OnceLock<bool>,
}

impl PemFile {
    /// This file, with the parsed certificate of one of the `others` that has the same bytes.
    pub(crate) fn reusing_certificate_of(self, others: &[Self]) -> Self {
        match others.iter().find(|other| other.bytes == self.bytes) {
            Some(other) => Self {
                name: self.name,
                ..other.clone()
            },
            None => self,
        }
    }

    pub fn new(name: String, bytes: Vec<u8>) -> Self {
        Self {
            name,
            bytes,
            certificate: OnceLock::new(),
            is_public: OnceLock::new(),
        }
    }

    /// PEM text that does not come from a file.
    pub(crate) fn unnamed(bytes: Vec<u8>) -> Self {
        Self::new(String::new(), bytes)
    }

    /// The first certificate in the file, or the reason why it cannot be read.
    pub fn certificate(&self) -> Result<&Certificate, &str> {
        self.certificate
            .get_or_init(|| Certificate::parse(&self.bytes))
            .as_ref()
            .map_err(String::as_str)
    }

    /// Takes the certificate of another file with the same bytes, so that it is not parsed again.
    pub(super) fn reuse(&self, certificate: Certificate) {
        self.certificate.get_or_init(|| Ok(certificate));
    }

    fn contains_pem(&self) -> bool {
        self.certificate().is_ok() || certificate::holds_pem(&self.bytes)
    }

    /// Reports a private key in this file of the folder `dir`, or that Fabric would skip the file.
    fn check(&self, store: &Store, dir: &Path, problems: &mut Problems) {
        let name = &self.name;
        let path = dir.join(name);
        check_no_private_key(store, &path, &self.bytes, problems);
        let is_hidden = name.starts_with('.');
        if self.contains_pem() || is_hidden {
            return;
        }

        let has_certificate_extension = [".pem", ".crt", ".cer", ".cert"]
            .iter()
            .any(|extension| name.ends_with(extension));
        let problem = if let Err(reason) = pem::read(&self.bytes) {
            unreadable_certificate_problem(reason)
        } else if has_certificate_extension {
            Problem::new(
                Code::UnreadableCertificate,
                format!("`{name}` contains no certificate"),
            )
            .help("restore the file from git or a backup, or move it out of the folder")
        } else {
            let message = format!("`{name}` is not a PEM file, so Fabric ignores it");
            Problem::new(Code::IgnoredMspFile, message)
                .help("move it out of the folder; if it was a certificate, restore it")
        };
        problems.push(problem.at(&store.place(&path)));
    }
}

/// The problem of a file that [`Certificate::parse`] refuses.
pub(crate) fn unreadable_certificate_problem(reason: &str) -> Problem {
    let message = format!("the certificate cannot be read: {reason}");
    Problem::new(Code::UnreadableCertificate, message)
        .help("restore the file from a backup, or ask its CA for a new one")
}

impl PartialEq for PemFile {
    fn eq(&self, other: &Self) -> bool {
        (&self.name, &self.bytes) == (&other.name, &other.bytes)
    }
}

impl Eq for PemFile {}

impl fmt::Debug for PemFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PemFile({}, {} bytes)", self.name, self.bytes.len())
    }
}

/// The public files of an MSP folder; each list is sorted by name, as Fabric reads it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MspFolder {
    pub cacerts: Vec<PemFile>,
    pub intermediatecerts: Vec<PemFile>,
    pub admincerts: Vec<PemFile>,
    pub crls: Vec<PemFile>,
    pub tlscacerts: Vec<PemFile>,
    pub tlsintermediatecerts: Vec<PemFile>,
    pub signcerts: Vec<PemFile>,
    /// The content of `config.yaml`, which defines the OUs; `None` if the file does not exist.
    pub config_yaml: Option<Vec<u8>>,
}

impl MspFolder {
    /// Reads the folder `msp_dir` of a store, without its private keys. Missing folders count as
    /// empty.
    pub fn read(store: &Store, msp_dir: &Path, problems: &mut Problems) -> Result<Self, Stop> {
        Self::default().read_reusing_certificates(store, msp_dir, problems)
    }

    /// Reads the MSP folder `msp_dir` of a store, and skips parsing and checking the certificates
    /// that `self` also has. The MSP of a node or a user mostly has copies of its org's files.
    pub(crate) fn read_reusing_certificates(
        &self,
        store: &Store,
        msp_dir: &Path,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let every_folder = |_: &str| true;
        Self::read_folders(store, msp_dir, every_folder, |dir, files| {
            for file in &*files {
                match self.certificate_of_copy(store, &dir.join(&file.name), &file.bytes) {
                    Some(certificate) => file.reuse(certificate.clone()),
                    None => file.check(store, dir, problems),
                }
            }
        })
    }

    /// The certificate in the file at `path`, if its `bytes` are those of a readable file of a CA
    /// or an administrator of this MSP. Such a copy needs no checks of its own.
    pub(crate) fn certificate_of_copy(
        &self,
        store: &Store,
        path: &Path,
        bytes: &[u8],
    ) -> Option<&Certificate> {
        let (_, file) = self
            .certificate_files()
            .find(|(_, file)| file.bytes == bytes)?;
        if *file.is_public.get_or_init(|| has_only_certificates(bytes)) {
            store.note_as_public(path);
        }
        file.certificate().ok()
    }

    /// Reads an MSP folder that configtx.yaml names. The folder can be anywhere, so everything
    /// except certificates and revocation lists is removed from its PEM files.
    pub fn read_external(dir: &Path, problems: &mut Problems) -> Result<Self, Stop> {
        let store = Store::new(Dir::at_any_path(dir)?);
        let store_root = Path::new("");
        let mut msp = Self::read(&store, store_root, problems)?;
        for (_, files) in msp.folders_mut() {
            for file in std::mem::take(files) {
                if let Some(public_pem) = keep_public_pem_blocks(file.bytes) {
                    files.push(PemFile::new(file.name, public_pem));
                }
            }
        }
        msp.check_readable(&store, store_root, problems);
        Ok(msp)
    }

    /// Reports unreadable certificates of CAs and administrators. `dir` is the path of this MSP
    /// folder in the store.
    pub(crate) fn check_readable(&self, store: &Store, dir: &Path, problems: &mut Problems) {
        for (folder, file) in self.certificate_files() {
            if let Err(reason) = file.certificate() {
                let place = store.place(&dir.join(folder).join(&file.name));
                problems.push(unreadable_certificate_problem(reason).at(&place));
            }
        }
    }

    /// Reads the MSP folder `msp_dir` of a store without reporting problems. Files that contain a
    /// private key are left out.
    pub fn read_unchecked(store: &Store, msp_dir: &Path) -> Result<Self, Stop> {
        Self::read_folders_unchecked(store, msp_dir, |_| true)
    }

    /// Reads only what defines administrators: `admincerts` and `config.yaml`. Reports no problems.
    pub fn read_admin_files(store: &Store, msp_dir: &Path) -> Result<Self, Stop> {
        Self::read_folders_unchecked(store, msp_dir, |folder| folder == "admincerts")
    }

    fn read_folders_unchecked(
        store: &Store,
        msp_dir: &Path,
        should_read: impl Fn(&str) -> bool,
    ) -> Result<Self, Stop> {
        Self::read_folders(store, msp_dir, should_read, |_dir, files| {
            // A private key is not reported here, so its file must not be passed on.
            files.retain(|file| !key_detection::contains_private_key(&file.bytes));
        })
    }

    /// Reads `config.yaml`, and the files of the folders that are wanted. `vet_files` can check or
    /// drop the files of each folder.
    fn read_folders(
        store: &Store,
        msp_dir: &Path,
        should_read: impl Fn(&str) -> bool,
        mut vet_files: impl FnMut(&Path, &mut Vec<PemFile>),
    ) -> Result<Self, Stop> {
        // One listing of `msp_dir` is faster than probing for each possible subfolder.
        let entry_names = store.list(msp_dir)?;
        let has_entry = |name: &str| entry_names.iter().any(|entry_name| entry_name == name);
        let mut msp = Self::default();
        for (folder, files) in msp.folders_mut() {
            if !should_read(folder) || !has_entry(folder) {
                continue;
            }

            let dir = msp_dir.join(folder);
            let read_file = |name: &str| store.read(&dir.join(name));
            *files = read_files(store.list(&dir)?, read_file, PemFile::new)?;
            vet_files(&dir, files);
            files.retain(PemFile::contains_pem);
        }

        if has_entry("config.yaml") {
            msp.config_yaml = store.read(&msp_dir.join("config.yaml"))?;
        }
        Ok(msp)
    }

    /// Builds an MSP folder from files in memory, with paths like `msp/cacerts/ca.pem`. Files
    /// outside `msp` are ignored.
    pub fn from_files<'a>(files: impl Iterator<Item = (&'a Path, &'a [u8])>) -> Self {
        let mut msp = Self::default();
        for (path, bytes) in files {
            if path == Path::new("msp/config.yaml") {
                msp.config_yaml = Some(bytes.to_vec());
                continue;
            }

            let folder_name = path
                .parent()
                .and_then(|parent| parent.strip_prefix("msp").ok())
                .and_then(Path::to_str);
            if let Some(folder_files) = folder_name.and_then(|name| msp.folder_mut(name)) {
                let file_name = path.file_name().unwrap_or_default().to_string_lossy();
                folder_files.push(PemFile::new(file_name.into_owned(), bytes.to_vec()));
                folder_files.sort_by(|a, b| a.name.cmp(&b.name));
            }
        }
        msp
    }

    /// The name and the files of each subfolder of which Fabric reads every file.
    pub fn folders(&self) -> [(&'static str, &[PemFile]); 7] {
        [
            ("cacerts", &self.cacerts),
            ("intermediatecerts", &self.intermediatecerts),
            ("admincerts", &self.admincerts),
            ("crls", &self.crls),
            ("tlscacerts", &self.tlscacerts),
            ("tlsintermediatecerts", &self.tlsintermediatecerts),
            ("signcerts", &self.signcerts),
        ]
    }

    /// The path within the MSP folder and the content of each file, including `config.yaml`.
    pub fn files(&self) -> Vec<(String, &[u8])> {
        let mut files = Vec::new();
        for (folder, pem_files) in self.folders() {
            for file in pem_files {
                files.push((format!("{folder}/{}", file.name), file.bytes.as_slice()));
            }
        }
        if let Some(config) = &self.config_yaml {
            files.push(("config.yaml".to_owned(), config.as_slice()));
        }
        files
    }

    fn folders_mut(&mut self) -> [(&'static str, &mut Vec<PemFile>); 7] {
        [
            ("cacerts", &mut self.cacerts),
            ("intermediatecerts", &mut self.intermediatecerts),
            ("admincerts", &mut self.admincerts),
            ("crls", &mut self.crls),
            ("tlscacerts", &mut self.tlscacerts),
            ("tlsintermediatecerts", &mut self.tlsintermediatecerts),
            ("signcerts", &mut self.signcerts),
        ]
    }

    /// The files of the subfolder with this name, such as `cacerts`; `None` for an unknown name.
    pub(crate) fn folder_mut(&mut self, folder: &str) -> Option<&mut Vec<PemFile>> {
        self.folders_mut()
            .into_iter()
            .find(|(name, _)| *name == folder)
            .map(|(_, files)| files)
    }

    /// Resolves a path in `config.yaml` to the files of its folder and the file name. `None` if it
    /// is not a folder of certificates. Like Go, it treats absolute paths as relative to the
    /// MSP folder.
    pub fn resolve_certificate_path<'p>(&self, path: &'p str) -> Option<(&[PemFile], &'p OsStr)> {
        let mut parts: Vec<&OsStr> = Vec::new();
        for component in Path::new(path).components() {
            match component {
                Component::Normal(part) => parts.push(part),
                Component::ParentDir => {
                    parts.pop()?;
                }
                // Fabric treats absolute paths as relative to the MSP folder.
                Component::Prefix(_) | Component::RootDir | Component::CurDir => {}
            }
        }

        let [folder, file_name] = parts.as_slice() else {
            return None;
        };
        if *folder == "crls" {
            return None;
        }
        let (_, files) = self
            .folders()
            .into_iter()
            .find(|(name, _)| folder == name)?;
        Some((files, file_name))
    }

    /// The certificate file at a path that `config.yaml` names; `None` if this MSP does not have
    /// it.
    pub fn file_at(&self, path: &str) -> Option<&PemFile> {
        let (files, name) = self.resolve_certificate_path(path)?;
        files.iter().find(|file| name == file.name.as_str())
    }

    /// The readable certificates of the signing CAs or the TLS CAs.
    pub fn issuers(&self, usage: Usage) -> impl Iterator<Item = &Certificate> {
        self.ca_folders(usage)
            .into_iter()
            .flat_map(|(_, files)| files)
            .filter_map(|file| file.certificate().ok())
    }

    /// The name and the files of two subfolders of the signing CAs or the TLS CAs: first the root
    /// CAs, then the intermediate CAs.
    pub(crate) fn ca_folders(&self, usage: Usage) -> [(&'static str, &[PemFile]); 2] {
        match usage {
            Usage::Identity => [
                ("cacerts", &self.cacerts),
                ("intermediatecerts", &self.intermediatecerts),
            ],
            Usage::Tls => [
                ("tlscacerts", &self.tlscacerts),
                ("tlsintermediatecerts", &self.tlsintermediatecerts),
            ],
        }
    }

    /// Whether `admincerts` has this certificate.
    pub fn lists_admin(&self, certificate: &Certificate) -> bool {
        self.admincerts
            .iter()
            .flat_map(PemFile::certificate)
            .any(|admin| admin.is_same_as(certificate))
    }

    /// The certificate files of CAs and administrators, each with the name of its subfolder.
    pub(crate) fn certificate_files(&self) -> impl Iterator<Item = (&'static str, &PemFile)> {
        self.folders()
            .into_iter()
            .filter(|(folder, _)| !["crls", "signcerts"].contains(folder))
            .flat_map(|(folder, files)| files.iter().map(move |file| (folder, file)))
    }
}

/// The certificates and revocation lists of a PEM file; `None` if it has none. A file that contains
/// nothing else keeps its bytes, as with configtxgen.
pub fn keep_public_pem_blocks(bytes: Vec<u8>) -> Option<Vec<u8>> {
    let blocks = pem::read(&bytes).ok()?;
    let public_pem: String = blocks
        .iter()
        .filter(|block| ["CERTIFICATE", "X509 CRL"].contains(&block.label))
        .map(|block| pem::write(block.label, &block.der))
        .collect();
    if public_pem.is_empty() {
        return None;
    }

    // If nothing was filtered out, keep the file's exact bytes.
    let is_already_public_only =
        without_whitespace(&bytes).eq(without_whitespace(public_pem.as_bytes()));
    if is_already_public_only {
        Some(bytes)
    } else {
        Some(public_pem.into_bytes())
    }
}

fn without_whitespace(bytes: &[u8]) -> impl Iterator<Item = &u8> {
    bytes.iter().filter(|byte| !byte.is_ascii_whitespace())
}

/// Splits a file into one file per certificate, because Fabric reads only the first certificate of
/// each file.
pub(crate) fn split_certificates(path: &Path, bytes: &[u8]) -> Vec<PemFile> {
    let blocks = pem::certificates(bytes).unwrap_or_default();
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let mut files = Vec::new();
    for (number, block) in (1..).zip(&blocks) {
        let name = match blocks.len() {
            1 => format!("{stem}.pem"),
            _ => format!("{stem}-{number}.pem"),
        };
        let text = pem::write("CERTIFICATE", &block.der);
        files.push(PemFile::new(name, text.into_bytes()));
    }
    files
}

/// A file from a folder with private keys: a key, a certificate or anything else. Its memory is
/// wiped.
#[derive(Debug)]
pub(crate) struct SecretFile {
    pub name: String,
    pub bytes: SecretBytes,
}

/// The files of a folder with private keys. Keys that we may not read are skipped: whatever needs
/// them reports that, and existing files are never replaced. A certificate that we may not read is
/// an error, because its CA would seem to be missing.
pub(crate) fn read_secret_files(store: &Store, dir: &Path) -> Result<Vec<SecretFile>, Stop> {
    let has_certificate_extension = |name: &str| {
        [".pem", ".crt", ".cer"]
            .iter()
            .any(|extension| name.ends_with(extension))
    };
    // Private keys may be unreadable to this user, so only an unreadable certificate is an error.
    let names = match store.list(dir) {
        Err(error) if error.is_permission_denied() => return Ok(Vec::new()),
        result => result?,
    };
    let read_file = |name: &str| match store.read_secret(&dir.join(name)) {
        Err(error) if error.is_permission_denied() && !has_certificate_extension(name) => Ok(None),
        result => result,
    };
    read_files(names, read_file, |name, bytes| SecretFile { name, bytes })
}

/// The readable private keys in a folder.
pub(crate) fn read_private_keys(store: &Store, dir: &Path) -> Result<Vec<PrivateKey>, Stop> {
    let files = read_secret_files(store, dir)?;
    Ok(files
        .iter()
        .map(|file| file.bytes.expose())
        .filter_map(PrivateKey::parse)
        .collect())
}

/// Reads the files (not folders) among these names.
fn read_files<Bytes, File>(
    names: Vec<String>,
    read: impl Fn(&str) -> Result<Option<Bytes>, fabkube_fs::Error>,
    new_file: impl Fn(String, Bytes) -> File,
) -> Result<Vec<File>, Stop> {
    let mut files = Vec::new();
    for name in names {
        // Skip unfinished files of a killed run.
        if name.starts_with(fabkube_fs::TEMPORARY_PREFIX) {
            continue;
        }
        match read(&name) {
            Ok(Some(bytes)) => files.push(new_file(name, bytes)),
            Ok(None) => {}
            Err(error) if error.path_is_dir() => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(files)
}

/// Reports a private key in a certificate file, because such files are copied as a whole.
pub(crate) fn check_no_private_key(
    store: &Store,
    path: &Path,
    bytes: &[u8],
    problems: &mut Problems,
) {
    if has_only_certificates(bytes) {
        store.note_as_public(path);
    } else if key_detection::contains_private_key(bytes) {
        let message = "this certificate file also contains a private key, which would be \
                       published with the certificate";
        let help = "move the key into its own file; if others already have copies of this file, \
                    the key is compromised";
        let place = store.place(path);
        problems.report_at(Code::KeyInCertificateFile, &place, message, help);
    }
}

fn has_only_certificates(bytes: &[u8]) -> bool {
    bytes.starts_with(b"-----BEGIN CERTIFICATE") && !key_detection::contains_private_key(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn config_yaml_refers_to_files_in_certificate_folders() {
        let paths = ["msp/cacerts/ca.pem", "msp/crls/ca.pem"];
        let msp = MspFolder::from_files(paths.iter().map(|path| (Path::new(path), &b""[..])));
        for path in [
            "cacerts/ca.pem",
            "/cacerts/ca.pem",
            "./crls/../cacerts/ca.pem",
        ] {
            assert!(
                msp.resolve_certificate_path(path)
                    .is_some_and(|(files, name)| files == msp.cacerts && name == "ca.pem"),
                "{path}"
            );
        }
        for path in [
            "crls/ca.pem",
            "../cacerts/ca.pem",
            "cacerts",
            "cacerts/a/ca.pem",
            "keystore/ca.pem",
            "",
        ] {
            assert_eq!(msp.resolve_certificate_path(path), None, "{path}");
        }
    }

    #[test]
    fn every_folder_is_read_into_its_own_list() {
        let names = MspFolder::default().folders().map(|(folder, _)| folder);
        let paths = names.map(|folder| format!("msp/{folder}/{folder}.pem"));
        let msp = MspFolder::from_files(paths.iter().map(|path| (Path::new(path), &b""[..])));
        for (folder, files) in msp.folders() {
            assert!(
                matches!(files, [file] if file.name == format!("{folder}.pem")),
                "{folder}"
            );
        }
    }
}
