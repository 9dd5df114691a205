//! The files with private keys. A [`Dir`] refuses to open them, whichever path or link leads there.
//! Only a [`KeyDir`] does, and commands for review never get one.

use super::error::{RefusalReason, Result, dangling};
use super::{Dir, SecretBytes, TEMPORARY, links};
use rayon::prelude::*;
use std::fs;
use std::path::{Path, PathBuf};

/// A folder whose private keys may be opened.
#[derive(Clone, Debug)]
pub struct KeyDir(Dir);

impl KeyDir {
    /// Allows opening the private keys in `dir`. Call it only for a command that uses keys, and
    /// never for a path from the project's files.
    pub fn new(dir: &Dir) -> Self {
        Self(dir.clone())
    }

    /// The bytes of a file, or `None` if it does not exist. Unlike [`Dir::read`], this also opens
    /// private keys.
    pub fn read(&self, below: &Path) -> Result<Option<SecretBytes>> {
        let mut bytes = Vec::new();
        let read = self.0.read_into(below, &mut bytes, |_| false);
        let merged = super::error::check_merged(&self.0.path(below), &bytes);
        let bytes = SecretBytes::new(bytes);
        merged?;
        Ok(read?.map(|()| bytes))
    }
}

/// Whether a path has a component `ordererOrganizations` or `peerOrganizations`, as in cryptogen's
/// tree.
pub fn is_in_key_tree(path: &Path) -> bool {
    let mut names = path.iter();
    names.any(|name| name == "ordererOrganizations" || name == "peerOrganizations")
}

/// Whether a real path is one at which fabkube or Fabric's tools keep a private key, in any project
/// or environment. A pull request cannot move a key, because git does not have it.
pub fn is_key_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let folder = super::parent(path);
    let is_sealed = path.extension().is_some_and(|end| end == "age");
    let is_named = ["_sk", ".key", "-key.pem"]
        .iter()
        .any(|end| name.ends_with(end));
    let is_unfinished =
        |part: &std::ffi::OsStr| part.as_encoded_bytes().starts_with(TEMPORARY.as_bytes());
    name == "backup.key"
        || name.ends_with(".backup.key")
        || name.ends_with(".secret.yaml")
        || (is_named || folder.ends_with("keystore") && !is_sealed) && is_in_key_tree(folder)
        || path.iter().any(is_unfinished)
}

impl Dir {
    /// Fails if a project's folder of keys is a link, or contains one, which could give a key to
    /// another holder. A folder outside of any project is the user's own.
    pub fn check_keys_are_not_linked(&self) -> Result<()> {
        self.writable(Path::new(""))?;
        if links::shared_tree(self.real(), self.project.as_deref()).is_none() {
            return Ok(());
        }
        let found = self.links_in(Path::new(""));
        let first = found
            .iter()
            .filter(|link| !self.is_secret_mount_link(link))
            .min();
        let Some(link) = first.map(|link| self.path(link)) else {
            return Ok(());
        };
        Err(dangling(&link).unwrap_or_else(|| RefusalReason::LinkAmongKeys.at(&link)))
    }

    /// All links below a folder. Unreadable folders are skipped: the code that needs them reports
    /// them.
    fn links_in(&self, below: &Path) -> Vec<PathBuf> {
        let mut links = Vec::new();
        let mut folders = Vec::new();
        for entry in fs::read_dir(self.real().join(below))
            .into_iter()
            .flatten()
            .flatten()
        {
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => folders.push(below.join(entry.file_name())),
                Ok(kind) if kind.is_symlink() => links.push(below.join(entry.file_name())),
                _ => {}
            }
        }
        links.par_extend(
            folders
                .par_iter()
                .flat_map_iter(|folder| self.links_in(folder)),
        );
        links
    }

    /// Whether a link is one of those with which Kubernetes mounts a Secret: `NAME -> ..data/NAME`
    /// and `..data -> ..DATE`. These links give no file another name.
    fn is_secret_mount_link(&self, link: &Path) -> bool {
        let data = Path::new("..data");
        let target = self.link_text(link).unwrap_or_default();
        if link == data {
            target.iter().count() == 1 && target.to_string_lossy().starts_with("..2")
        } else {
            // Git does not follow a linked .gitignore.
            link != Path::new(".gitignore") && link.iter().count() == 1 && target == data.join(link)
        }
    }
}
