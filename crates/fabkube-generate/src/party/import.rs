//! Saves the certificates and genesis blocks from the files of other parties. An organization
//! replaces its earlier certificates, but a genesis block is never replaced.

use super::blocks::{Channels, SentBlock};
use super::folder::Folder;
use super::organization::{self, Organization};
use super::{
    ImportedFile, KIND, VERSION, configtx, control, first_blocks, other_nodes, printed_org, trust,
};
use crate::channel;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, alike_msp_ids};
use fabkube_model::fs::FileMode;
use fabkube_model::guard;
use fabkube_model::input::{STRICT, given};
use fabkube_model::lock::{self, ChannelLock, Lock};
use fabkube_model::network::{Channel, MemberOrg, Network};
use fabkube_model::store::Store;
use fabkube_model::yaml::{self, Dialect, Spanned};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A file that another company has sent: an export, a config block, or the JSON of
/// `configtxgen -printOrg`.
#[derive(Clone, Debug)]
pub struct PartyFile {
    /// The file's path, for messages.
    pub file: PathBuf,
    pub bytes: Vec<u8>,
    /// The organization's domain from `--domain`. Only the JSON of `configtxgen -printOrg` needs
    /// it.
    pub domain: Option<String>,
}

/// The maximum size of a file to import, in bytes. The configuration of a hundred organizations has
/// less than 1 MiB.
pub const LARGEST_FILE: usize = 16 << 20;

/// The problem of a file with more than [`LARGEST_FILE`] bytes.
pub fn too_large(file: &Path) -> Problem {
    let message = format!("this file has more than {} MiB", LARGEST_FILE >> 20);
    Problem::new(Code::InvalidImport, message)
        .at(&Place::file(file))
        .help(WHAT_TO_SEND)
}

/// The help for a file that cannot be read.
pub(super) const WHAT_TO_SEND: &str = "ask the sender for a block from `peer channel fetch 0` or `peer \
                            channel fetch config`, for the JSON of `configtxgen -printOrg`, or for \
                            a file from `fabkube export`";

/// The checked organizations and blocks from the files of other parties, ready to be stored.
#[derive(Clone, Debug, Default)]
pub struct Import {
    organizations: Vec<Spanned<Organization>>,
    /// Lines for the user: what each file makes this party trust, and what the import changes.
    pub messages: Vec<String>,
    folders: Vec<Folder>,
    /// The imported genesis blocks, by their files in the store.
    blocks: BTreeMap<PathBuf, Vec<u8>>,
    /// The lock file's entry for each imported genesis block, by channel name.
    begun: BTreeMap<String, ChannelLock>,
    /// The imported channels that this import adds or changes.
    pub(super) channels: Channels,
}

impl Import {
    /// The YAML entries of the imported organizations, to copy into configtx.yaml. `configtx` is
    /// that file's current text. Entries that it already contains are left out.
    pub fn for_configtx(&self, configtx: &str) -> String {
        let mut entries = String::new();
        for organization in &self.organizations {
            if !configtx::has_entry(organization, configtx) {
                entries += &configtx::entry(organization, &format!("{configtx}{entries}"));
            }
        }
        entries
    }

    /// The names of the imported channels that network.yaml does not list yet.
    pub fn unlisted_channels(&self) -> impl Iterator<Item = &String> {
        self.channels.unlisted.iter()
    }

    /// Whether an imported node has a host that must be redirected to its real address.
    pub fn has_redirections(&self) -> bool {
        let mut nodes = self.organizations.iter().flat_map(|org| &org.nodes);
        nodes.any(|node| node.at.is_some())
    }

    /// Records genesis blocks and node addresses in the lock file. The addresses replace the old
    /// ones of the same organization, unless its file contains none.
    pub fn remember(&mut self, lock: &mut Lock) {
        lock.channels.extend(self.begun.clone());
        self.channels.remember(lock);
        // The addresses in the JSON of configtxgen only go into the printed entry.
        let exported = self
            .organizations
            .iter()
            .filter(|org| org.printed.is_none());
        for organization in exported {
            let key = lock::key(&organization.dir());
            if organization.nodes.is_empty() {
                if lock.external_nodes.entry(key).or_default().is_empty() {
                    let what = "gives no address for any of its nodes, so channels cannot use \
                                them until you import a newer file that does";
                    self.messages
                        .push(format!("`{}` {what}", organization.name));
                }
                continue;
            }
            let nodes = organization.addresses();
            let before = lock.external_nodes.insert(key, nodes.clone());
            for (name, before) in before.unwrap_or_default() {
                let old = before.at.as_ref().unwrap_or(&before.address);
                let message = match nodes.get(&name) {
                    Some(now) if *now == before => continue,
                    Some(_) => format!("`{name}` has a new address; the old one was {old}"),
                    None => format!("`{name}` is no longer in the file; its address was {old}"),
                };
                self.messages.push(message);
            }
        }
    }

    /// Adds certificates and blocks to their stores, and returns the paths of the new files.
    /// Certificates that are replaced or removed are kept as copies.
    pub fn store(&mut self, keys: &Store, blocks: &Store) -> Result<Vec<String>, Stop> {
        let mut made = Vec::new();
        if !self.blocks.is_empty() || self.channels.has_newer_blocks() {
            // Check this before writing the first certificate, so that nothing is imported if a
            // folder is read-only.
            blocks.dir().try_writing()?;
        }
        for folder in &self.folders {
            self.messages.extend(folder.store(keys, &mut made)?);
        }
        keys.sync_to_disk()?;
        for (file, bytes) in &self.blocks {
            if !blocks.has(file)? {
                blocks.add(file, bytes, FileMode::Public)?;
                made.push(blocks.path(file).display().to_string());
            }
        }
        blocks.sync_to_disk()?;
        made.extend(self.channels.store(blocks)?);
        Ok(made)
    }
}

/// This party's own project, with which imported files are compared.
#[derive(Clone, Copy)]
pub struct LocalState<'a> {
    pub network: &'a Network,
    /// The entries of this party's own organizations in configtx.yaml.
    pub definitions: &'a [MemberOrg],
    pub lock: &'a Lock,
    /// The store of keys and certificates: `crypto-config/`.
    pub keys: &'a Store,
    /// The store of blocks: `channel-artifacts/`.
    pub blocks: &'a Store,
    /// The fingerprints of the keys, files and blocks that the user accepts with `--trust`.
    pub trusted: &'a [String],
}

impl LocalState<'_> {
    /// Whether the user accepts a fingerprint. `sha256sum` prints it without its prefix.
    pub(super) fn trusts(&self, fingerprint: &str) -> bool {
        let digits = fingerprint.trim_start_matches("sha256:");
        let mut trusted = self.trusted.iter();
        trusted.any(|given| given.trim_start_matches("sha256:") == digits)
    }
}

/// Reads files of other parties, and compares them with each other and with the local state. Writes
/// nothing. Fails on invalid files, on conflicts, and on new trust that the user has not accepted.
pub fn read(
    files: &[PartyFile],
    local: LocalState<'_>,
    problems: &mut Problems,
) -> Result<Import, Stop> {
    let mut import = Import::default();
    let mut begun = Vec::new();
    let mut later = Vec::new();
    for given in files {
        let Some(content) = read_file(given, problems) else {
            continue;
        };
        import
            .messages
            .push(format!("`{}` makes you trust:", given.file.display()));
        let read = match content {
            Content::Export(read) => read,
            Content::Organization(organization) => {
                import.add_organization(organization, local, problems)?;
                continue;
            }
            Content::Block(block) => {
                import.messages.extend(block.describe());
                if let Some(problem) = block.refusal(local)? {
                    problems.push(problem);
                } else if block.received.content.number > 0 {
                    later.push(block);
                } else {
                    import.add_first_block(&block, local, problems)?;
                    begun.push(block);
                }
                continue;
            }
        };
        for organization in read.organizations {
            import.add_organization(organization, local, problems)?;
        }
        // `export` always writes `channels`, and writes it last, so a file without it was cut off.
        let Some(channels) = read.channels else {
            let message = format!(
                "`{}` is incomplete: `channels` is missing",
                given.file.display()
            );
            let help = "ask the sender for the file again";
            let place = Place::file(&given.file);
            problems.report_at(Code::InvalidImport, &place, message, help);
            continue;
        };
        for channel in channels {
            let bytes = BASE64_STANDARD.decode(&channel.block).unwrap_or_default();
            let bytes = channel::as_created(bytes);
            if let Some(content) = first_blocks::check(&channel, &bytes, problems) {
                let block = SentBlock {
                    fingerprint: channel::sha256(&bytes),
                    received: channel::ReceivedBlock { bytes, content },
                    place: channel.place,
                };
                import.messages.extend(block.describe_in_export(local));
                import.add_first_block(&block, local, problems)?;
                begun.push(block);
            }
        }
    }
    import.channels = Channels::read(&begun, later, local, problems)?;

    other_nodes::check(&import.organizations, local.network, local.lock, problems);
    let mut known_ids: Vec<&str> = local.network.msp_ids().collect();
    for organization in &import.organizations {
        let alike = alike_msp_ids([organization.msp_id.as_str()], known_ids.iter().copied());
        problems.extend(alike.into_iter().map(|found| found.at(&organization.place)));
        known_ids.push(&organization.msp_id);
    }
    for block in &begun {
        let (first, place) = (&block.received.content, &block.place);
        let ids = first.orgs.iter().map(|org| org.msp_id.as_str());
        let mut found = alike_msp_ids(ids, known_ids.iter().copied());
        let first = &first_blocks::without_namesakes(first, local)?;
        found.extend(first_blocks::check_members(first, local));
        problems.extend(found.into_iter().map(|problem| problem.at(place)));
        let found = import.check_trust(block, local)?;
        problems.extend(found.into_iter().map(|problem| problem.at(place)));
    }
    problems.stop_on_errors()?;
    Ok(import)
}

impl Import {
    /// Compares the CAs and administrators in a new block with those that this party knows.
    fn check_trust(&self, block: &SentBlock, local: LocalState<'_>) -> Result<Vec<Problem>, Stop> {
        let organizations = &self.organizations;
        let first = &first_blocks::without_namesakes(&block.received.content, local)?;
        // Members may have replaced their CAs since this party has accepted the block.
        let known = local.lock.channels.get(&first.channel);
        let new = match self.begun.get(&first.channel) {
            Some(new) if known.is_none_or(|known| known.block != new.block) => new,
            _ => return Ok(Vec::new()),
        };
        let mut found = first_blocks::check_roots(first, local, organizations)?;
        if !found.is_empty() {
            return Ok(found);
        }
        found.extend(control::check(block, None, local)?);
        if new.unchecked {
            found.extend(trust::check_block(
                first,
                &block.fingerprint,
                local,
                organizations,
            )?);
        }
        Ok(found)
    }

    fn add_organization(
        &mut self,
        organization: Spanned<Organization>,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        if let Err(problem) = organization::check(&organization, local.network) {
            problems.push(problem);
            return Ok(());
        }
        trust::check_organization(&organization, local, &self.organizations, problems)?;
        self.messages.extend(trust::describe(&organization));
        let dir = organization.dir();
        if let Some(same) = self.organizations.iter().find(|other| other.dir() == dir) {
            let what = if same.nodes == organization.nodes {
                "certificates"
            } else {
                "addresses"
            };
            if (&same.msp_id, &same.nodes, &same.files)
                != (
                    &organization.msp_id,
                    &organization.nodes,
                    &organization.files,
                )
            {
                let domain = &organization.domain;
                let message = format!("two files contain different {what} for `{domain}`");
                let help = "import only the newer file; if they describe different organizations, \
                            import each with its own domain";
                problems.report_at(Code::InvalidImport, &organization.place, message, help);
            }
        } else {
            let folder = Folder::plan(&organization, local, problems)?;
            self.messages.extend(folder.changes(&organization.msp_id));
            self.folders.push(folder);
        }
        self.organizations.push(organization);
        Ok(())
    }

    fn add_first_block(
        &mut self,
        sent: &SentBlock,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let (bytes, place) = (&sent.received.bytes, &sent.place);
        let first = &sent.received.content;
        let name = &first.channel;
        let known = local.network.channel(name);
        let file = known.map_or_else(|| format!("{name}.block"), Channel::file);
        let mut own = local.network.channels_with_block();
        if let Some(other) = own.find(|own| own.name != *name && own.file() == file) {
            let message = format!(
                "the block of `{name}` would take the file of your `{}`",
                other.name
            );
            let help = "fabkube cannot keep both; follow that channel in another project";
            problems.report_at(Code::ImportConflict, place, message, help);
            return Ok(());
        }
        // The genesis block of a channel never changes, not even for renewed certificates.
        let file = PathBuf::from(file);
        let stored = local.blocks.read(&file)?;
        let earlier = self.blocks.insert(file.clone(), bytes.clone());
        if earlier.iter().chain(&stored).any(|known| known != bytes) {
            let problem = first_blocks::other_than_stored(&file).at(&local.blocks.place(&file));
            problems.push(problem.at(place));
        }
        let hash = channel::sha256(bytes);
        let locked = local.lock.channels.get(name);
        let block = ChannelLock {
            unchecked: !local.trusts(&hash)
                && !local.trusts(&sent.fingerprint)
                && locked.is_none_or(|locked| locked.unchecked || locked.block != hash),
            block: hash,
        };
        if locked.is_some_and(|locked| locked.block != block.block) && stored.is_none() {
            problems.push(first_blocks::other_than_locked(first, place));
        }
        self.begun.insert(name.clone(), block);
        Ok(())
    }
}

/// What a file contains.
enum Content {
    Export(ImportedFile),
    Organization(Spanned<Organization>),
    Block(SentBlock),
}

/// Parses a file. A private key in it is reported before anything else, because the sender must
/// know.
fn read_file(given: &PartyFile, problems: &mut Problems) -> Option<Content> {
    let PartyFile { file, bytes, .. } = given;
    if bytes.len() > LARGEST_FILE {
        problems.push(too_large(file));
        return None;
    }
    let text = String::from_utf8_lossy(bytes);
    if text.trim().is_empty() {
        let help = "ask the sender for the file again";
        let place = Place::file(file);
        problems.report_at(Code::InvalidImport, &place, "this file is empty", help);
        return None;
    }
    if text.contains("PRIVATE KEY") || guard::holds_key(bytes) {
        let message = "this file contains a private key, which must never be sent to others";
        let help = "delete the file, and tell the sender to replace the key";
        problems.report_at(Code::KeyInExport, &Place::file(file), message, help);
        return None;
    }

    // A block begins with its header, whose tag is a line feed.
    let is_binary = |c: char| c.is_control() && !c.is_whitespace();
    let read =
        if str::from_utf8(bytes).is_err() || text.starts_with('\n') && text.contains(is_binary) {
            SentBlock::read(given).map(Content::Block)
        } else if text
            .trim_start_matches('\u{feff}')
            .trim_start()
            .starts_with('{')
            && !text.contains("apiVersion")
        {
            read_printed_org(given).map(Content::Organization)
        } else {
            return read_export(file, &text, problems).map(Content::Export);
        };
    read.map_err(|problem| problems.push(*problem)).ok()
}

fn read_printed_org(given: &PartyFile) -> Result<Spanned<Organization>, Box<Problem>> {
    let place = Place::file(&given.file);
    let refusal = |message: String| Problem::new(Code::InvalidImport, message).at(&place);
    let domain = given.domain.as_deref();
    // It names a folder, and some file systems ignore case.
    let lower_case = domain.unwrap_or_default().to_ascii_lowercase();
    let organization = printed_org::read(&given.bytes, &lower_case);
    let organization = organization.map_err(|reason| {
        refusal(format!("this file is not an organization: {reason}")).help(WHAT_TO_SEND)
    })?;
    if domain.is_none() {
        let message = format!(
            "this file does not have the domain of {:?}",
            organization.msp_id
        );
        let help = "add an option such as `--domain acme.example.com`; it names the organization's \
                    folder in `crypto-config`";
        return Err(refusal(message).help(help).into());
    }
    Ok(Spanned::new(organization, place))
}

fn read_export(file: &Path, text: &str, problems: &mut Problems) -> Option<ImportedFile> {
    let tree = yaml::parse(file, text, problems)?;
    let read: ImportedFile = yaml::read(&tree.merged(Dialect::Strict, problems), STRICT, problems)?;
    let version = &read.api_version;
    let kind = &read.kind;
    if (version.as_str(), kind.as_str()) != (VERSION, KIND) {
        let whole = Place::file(file);
        let place = if given(kind) { &kind.place } else { &whole };
        let message = format!("this file does not have `apiVersion: {VERSION}` and `kind: {KIND}`");
        problems.report_at(Code::InvalidImport, place, message, WHAT_TO_SEND);
        return None;
    }
    Some(read)
}
