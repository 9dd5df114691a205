//! Saves the certificates and genesis blocks from the files of other parties. Existing files are
//! never overwritten; conflicts are errors.

use super::blocks::{Channels, SentBlock};
use super::organization::{self, Organization};
use super::{ImportedFile, KIND, VERSION, configtx, first_blocks, other_nodes, printed_org, trust};
use crate::channel;
use crate::crypto;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, alike_msp_ids};
use fabkube_model::fs::{FileMode, NewFile};
use fabkube_model::input::{STRICT, given};
use fabkube_model::lock::{self, ChannelLock, Lock};
use fabkube_model::network::{Channel, Network};
use fabkube_model::store::Store;
use fabkube_model::words::count;
use fabkube_model::yaml::{self, Dialect, Spanned};
use fabkube_model::{advice, command, guard};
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
    keys: New,
    blocks: New,
    /// The lock file's entry for each imported genesis block, by channel name.
    begun: BTreeMap<String, ChannelLock>,
    /// The imported channels that this import adds or changes.
    pub(super) channels: Channels,
}

impl Import {
    /// The YAML entries of the imported organizations, to copy into configtx.yaml. `configtx` is
    /// that file's current text.
    pub fn for_configtx(&self, configtx: &str) -> String {
        let mut entries = String::new();
        for organization in &self.organizations {
            entries += &configtx::entry(organization, &format!("{configtx}{entries}"));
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
    /// Renewed certificates replace the old ones, which are kept.
    pub fn store(&mut self, keys: &Store, blocks: &Store) -> Result<Vec<String>, Stop> {
        let mut made = Vec::new();
        if !self.blocks.is_empty() || self.channels.has_newer_blocks() {
            // Check this before writing the first certificate, so that nothing is imported if a
            // folder is read-only.
            blocks.dir().try_writing()?;
        }
        for (dir, files) in &self.keys {
            // NodeOUs define the administrators now, see `check_together`.
            let lists_admins = files.keys().any(|path| path.starts_with("msp/admincerts"));
            if keys.has(&dir.join("msp/admincerts"))? && !lists_admins {
                crypto::retire_admincerts(keys, dir)?;
            }
        }
        for (store, new) in [(keys, &self.keys), (blocks, &self.blocks)] {
            for (dir, files) in new {
                let mut lacking = Vec::new();
                let mut renewed = Vec::new();
                for (path, bytes) in files {
                    match store.read(&dir.join(path))? {
                        Some(known) if known == *bytes => {}
                        Some(_) => renewed.push((path.as_path(), bytes.as_slice())),
                        None => {
                            made.push(store.path(&dir.join(path)).display().to_string());
                            lacking.push(NewFile {
                                path,
                                bytes,
                                mode: FileMode::Public,
                            });
                        }
                    }
                }
                store.add_all(dir, &lacking)?;
                if !renewed.is_empty() {
                    let kept = crypto::take_renewed(store, dir, &renewed)?;
                    let renewed = count(renewed.len(), "certificate");
                    let kept = store.path(&kept);
                    self.messages.push(format!(
                        "renewed {renewed} of `{}`; the old files are in `{}`",
                        dir.display(),
                        kept.display()
                    ));
                }
            }
            store.sync_to_disk()?;
        }
        made.extend(self.channels.store(blocks)?);
        Ok(made)
    }
}

/// This party's own project, with which imported files are compared.
#[derive(Clone, Copy)]
pub struct LocalState<'a> {
    pub network: &'a Network,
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
        let first = &block.received.content;
        let organizations = &self.organizations;
        // Members may have replaced their CAs since this party has accepted the block.
        let known = local.lock.channels.get(&first.channel);
        let new = match self.begun.get(&first.channel) {
            Some(new) if known.is_none_or(|known| known.block != new.block) => new,
            _ => return Ok(Vec::new()),
        };
        let mut found = first_blocks::check_roots(first, local, organizations)?;
        if new.unchecked && found.is_empty() {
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
        organization::check_together(&organization, local.network, local.keys, problems)?;
        trust::check_organization(&organization, local, &self.organizations, problems)?;
        self.messages.extend(trust::describe(&organization));
        let dir = organization.dir();
        for (path, text) in &organization.files {
            // Revocations add up, so a list never replaces another one.
            let is_other_list = path.starts_with("msp/crls/")
                && local
                    .keys
                    .read(&dir.join(path))?
                    .is_some_and(|stored| stored != text.as_bytes());
            let renamed = is_other_list.then(|| {
                let digest = &channel::sha256(text.as_bytes())[7..15];
                path.replacen("crls/", &format!("crls/{digest}-"), 1)
            });
            let has_holder = path.starts_with("orderers/") || path.starts_with("msp/admincerts/");
            let later = if has_holder || !organization.former_cas.is_empty() {
                crypto::newer_of_holder
            } else {
                crypto::newer_renewal
            };
            let file = Received {
                dir: &dir,
                path: renamed.as_ref().unwrap_or(path),
                bytes: text.as_bytes(),
                place: &organization.place,
            };
            add(&mut self.keys, file, later, local.keys, problems)?;
        }
        let same = self.organizations.iter().find(|other| other.dir() == dir);
        if same.is_some_and(|other| other.nodes != organization.nodes) {
            let message = format!(
                "two files contain different addresses for the nodes of `{}`",
                organization.name
            );
            let help = "import only the newer file";
            problems.report_at(Code::InvalidImport, &organization.place, message, help);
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
        let received = Received {
            dir: Path::new(""),
            path: &file,
            bytes,
            place,
        };
        add(
            &mut self.blocks,
            received,
            |_, _| None,
            local.blocks,
            problems,
        )?;
        let hash = channel::sha256(bytes);
        let locked = local.lock.channels.get(name);
        let block = ChannelLock {
            unchecked: !local.trusts(&hash)
                && !local.trusts(&sent.fingerprint)
                && locked.is_none_or(|locked| locked.unchecked || locked.block != hash),
            block: hash,
        };
        if locked.is_some_and(|locked| locked.block != block.block)
            && local.blocks.read(Path::new(&file))?.is_none()
        {
            problems.push(first_blocks::other_than_locked(first, place));
        }
        self.begun.insert(name.clone(), block);
        Ok(())
    }
}

/// The content of the files to add, by folder and then by path within it. The files of an org are
/// added together or not at all.
type New = BTreeMap<PathBuf, BTreeMap<PathBuf, Vec<u8>>>;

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

/// A file that another party sent, with its path in the store: `path` below `dir`.
#[derive(Clone, Copy)]
struct Received<'a> {
    dir: &'a Path,
    path: &'a str,
    bytes: &'a [u8],
    place: &'a Place,
}

/// Adds a file. Reports a different one with the same path, here or in the import, unless `later`
/// can choose between the two.
fn add(
    new: &mut New,
    received: Received<'_>,
    later: impl for<'a> Fn(&'a [u8], &'a [u8]) -> Option<&'a [u8]>,
    store: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let Received { bytes, place, .. } = received;
    let files = new.entry(received.dir.to_path_buf()).or_default();
    let path = PathBuf::from(received.path);
    let file = received.dir.join(&path);
    let known = match files.get(&path) {
        Some(known) => Some(known.clone()),
        None => store.read(&file)?,
    };
    let known = known.filter(|known| known != bytes);
    if let Some(latest) = known.as_ref().and_then(|known| later(known, bytes)) {
        files.insert(path, latest.to_vec());
        return Ok(());
    }
    if known.is_some() {
        let message = format!("a different `{}` already exists", file.display());
        let help = if file.extension().is_some_and(|end| end == "block") {
            advice!(
                "find out which block is right; if it is the imported one, and your network has \
                 never run, give up all your blocks with {}, and import again. If two companies \
                 run the same channel, one of them must give it up (`fabkube explain parties`). \
                 If two different channels have the same name, ask the sender to export only the \
                 shared channel: `fabkube export --channel NAME`",
                command::fabkube("crypto generate --new-network")
            )
        } else {
            advice!(
                "find out which file is right; if it is the imported one, move yours away, and \
                 import again"
            )
        };
        let places = [&store.place(&file), place];
        problems.report_at_both(Code::ImportConflict, places, message, help);
    }
    files.insert(path, bytes.to_vec());
    Ok(())
}
