//! The list of recipients, `sealed/recipients`. Anybody can edit that file in a pull request, so it
//! counts only as far as sealed files confirm it.

use super::encryption::{Confirmation, Recipient, non_comment_lines};
use crate::store::layout;
use fabkube_diagnostics::{Code, Place, Problem, Stop, advice, command};
use fabkube_fs::conflict::MergeConflict;
use fabkube_project::store::Store;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

const HEADER: &str = "# Who can unseal the keys. Change it only with `fabkube crypto seal`.\n";

/// What a recipient can unseal. In a merge, a later variant wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// All keys.
    Owner,
    /// All keys except those of CAs.
    Deployer,
    /// Nothing. The entry stays, so that an outdated command does not admit the key again.
    Removed,
}

impl Access {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Owner => "owner",
            Self::Deployer => "deployer",
            Self::Removed => "removed",
        }
    }
}

/// One line of the list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedRecipient {
    pub access: Access,
    pub name: String,
    /// The public key, as [`Recipient`] prints it.
    pub key: String,
}

impl ListedRecipient {
    /// A recipient from a line of a public key. Its name is the comment of an SSH key, or else
    /// `fallback_name`, or else the end of the key.
    pub fn new(access: Access, line: &str, fallback_name: &str) -> Result<Self, &'static str> {
        let key = line.parse::<Recipient>()?.to_string();
        let comment = line.split_whitespace().skip(key.split(' ').count());
        let is_plain = |c: &char| c.is_alphanumeric() || "@._+-".contains(*c);
        let name = [
            &comment.collect::<Vec<_>>().join("-"),
            fallback_name,
            &key[key.len() - 8..],
        ]
        .iter()
        .map(|name| name.chars().filter(is_plain).collect::<String>())
        .find(|name| !name.is_empty())
        .unwrap_or_default();
        Ok(Self { access, name, key })
    }

    /// The recipients in a file with a public key on each line. Fails if it has anything else.
    pub fn parse_all(access: Access, text: &str, name: &str) -> Result<Vec<Self>, &'static str> {
        let lines: Vec<_> = non_comment_lines(text).collect();
        let name = match lines.len() {
            0 => return Err("expected a public key, but found none"),
            1 => name,
            _ => "",
        };
        lines
            .iter()
            .map(|line| Self::new(access, line, name))
            .collect()
    }

    fn parse(line: &str) -> Option<Self> {
        let (word, rest) = line.split_once(' ')?;
        let access = [Access::Owner, Access::Deployer, Access::Removed]
            .into_iter()
            .find(|access| access.as_str() == word)?;
        // Only SSH keys have comments.
        let (key, name) = rest.trim().rsplit_once(' ')?;
        Self::new(access, key, name).ok()
    }
}

impl fmt::Display for ListedRecipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.access.as_str(), self.key, self.name)
    }
}

/// The recipients of a store, by their keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecipientList(BTreeMap<String, ListedRecipient>);

impl RecipientList {
    pub(crate) fn path() -> PathBuf {
        Path::new(layout::SEALED_DIR).join("recipients")
    }

    /// The list as its file has it; `None` if there is none. Fails if the file is damaged.
    pub fn read(store: &Store) -> Result<Option<Self>, Stop> {
        let Some(bytes) = store.read(&Self::path())? else {
            return Ok(None);
        };
        if MergeConflict::find(&bytes).is_some() {
            return Err(merge_problem(store).into());
        }

        let path = store.path(&Self::path());
        let text = fabkube_fs::text::decode(&path, &bytes).map_err(Problem::from)?;
        for (number, line) in (1..).zip(text.lines()) {
            if non_comment_lines(line).any(|line| ListedRecipient::parse(line).is_none()) {
                let message = "expected `owner`, `deployer` or `removed`, a public key and a name";
                let help = advice!(
                    "restore the file from git; to add a recipient, run {}",
                    command::fabkube("crypto seal --add KEY")
                );
                let problem = Problem::new(Code::SealingFailed, message);
                return Err(problem.at(&Place::new(&path, number)).help(help).into());
            }
        }
        Ok(Some(Self::parse(&text)))
    }

    /// All valid lines of a text, such as both sides of a conflict.
    pub(crate) fn parse(text: &str) -> Self {
        let mut list = Self::default();
        list.merge(non_comment_lines(text).filter_map(ListedRecipient::parse));
        list
    }

    pub(crate) fn write(&self, store: &Store) -> Result<(), Stop> {
        if Self::read(store).ok().flatten().as_ref() != Some(self) {
            store.replace(&Self::path(), format!("{HEADER}{}", self.text()).as_bytes())?;
        }
        Ok(())
    }

    /// The entries, with owners first, and sorted by name.
    pub fn entries(&self) -> Vec<&ListedRecipient> {
        let mut entries: Vec<_> = self.0.values().collect();
        entries.sort();
        entries
    }

    /// The entries that are not removed, in the order of [`RecipientList::entries`].
    pub fn current(&self) -> Vec<&ListedRecipient> {
        let mut entries = self.entries();
        entries.retain(|entry| entry.access != Access::Removed);
        entries
    }

    pub fn get(&self, key: &str) -> Option<&ListedRecipient> {
        self.0.get(key)
    }

    /// Adds a recipient, or changes what it can unseal. A known key keeps its name.
    pub fn set(&mut self, recipient: &ListedRecipient) {
        let entry = self.0.entry(recipient.key.clone());
        entry.or_insert_with(|| recipient.clone()).access = recipient.access;
    }

    /// Adds recipients. Of two entries for one key, the one with less access wins.
    pub fn merge(&mut self, recipients: impl Iterator<Item = ListedRecipient>) {
        for recipient in recipients {
            if self
                .get(&recipient.key)
                .is_none_or(|old| old.access < recipient.access)
            {
                self.set(&recipient);
            }
        }
    }

    /// Whether this list has a recipient of `all` lists who can unseal more than in any of `own`.
    pub(super) fn inherits_beyond(&self, all: &[Self], own: &[&Self]) -> bool {
        self.0.values().any(|entry| {
            let admits = |list: &Self| {
                list.get(&entry.key)
                    .is_some_and(|old| old.access <= entry.access)
            };
            entry.access != Access::Removed
                && all.iter().any(admits)
                && !own.iter().copied().any(admits)
        })
    }

    /// The lines without comments, which no conversion of line endings changes.
    fn text(&self) -> String {
        let lines: Vec<_> = self.entries().iter().map(ToString::to_string).collect();
        lines.join("\n") + "\n"
    }

    pub(crate) fn digest(&self) -> String {
        hex::encode(Sha256::digest(self.text()))
    }

    /// The recipients with at least this access, and the stanza of a file for them.
    pub(crate) fn audience(&self, least: Access) -> (Vec<Recipient>, Confirmation) {
        let entries = self.0.values().filter(|entry| entry.access <= least);
        let list = if least == Access::Owner {
            self.text()
        } else {
            String::new()
        };
        let digest = self.digest();
        let recipients = entries.flat_map(|entry| entry.key.parse()).collect();
        (recipients, Confirmation { digest, list })
    }
}

pub(super) fn merge_problem(store: &Store) -> Problem {
    let message =
        "two branches have changed the recipients, so a removed one may be able to unseal";
    Problem::new(Code::UnconfirmedRecipients, message)
        .at(&store.place(&RecipientList::path()))
        .help(advice!(
            "run {}, which keeps every removal, and deletes the files of both lists",
            command::fabkube("crypto seal --merge")
        ))
}
