//! Saves the certificates and genesis blocks from the files of other parties. An organization
//! replaces its earlier certificates, but a genesis block is never replaced.

use crate::blocks::{BlockToImport, ChannelChanges};
use crate::folder::OrgFolderUpdate;
use crate::local_state::LocalState;
use crate::organization::{self, Organization};
use crate::party_file::{MAX_FILE_SIZE, PartyFile, SUPPORTED_FILES_HELP, file_too_large_problem};
use crate::{
    API_VERSION, FILE_RULES, ImportedFile, KIND, configtx, control, databases, first_blocks,
    other_nodes, printed_org, trust,
};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_diagnostics::{Code, Place, Problem, Problems, SeenMspIds, Stop};
use fabkube_fs::{FileMode, key_detection};
use fabkube_network::Channel;
use fabkube_project::is_non_empty;
use fabkube_project::lock::{self, ChannelLock, Lock};
use fabkube_project::store::Store;
use fabkube_yaml::{Dialect, Spanned};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The checked organizations and blocks from the files of other parties, ready to be stored.
#[derive(Clone, Debug, Default)]
pub struct Import {
    organizations: Vec<Spanned<Organization>>,
    /// Lines for the user: what each file makes this party trust, and what the import changes.
    pub messages: Vec<String>,
    /// Lines with the fingerprint of each CA, administrator and block in the files.
    pub fingerprint_lines: Vec<String>,
    folder_updates: Vec<OrgFolderUpdate>,
    /// The imported genesis blocks, by their files in the store.
    genesis_files: BTreeMap<PathBuf, Vec<u8>>,
    /// The lock file's entry for each imported genesis block, by channel name.
    channel_locks: BTreeMap<String, ChannelLock>,
    /// The imported channels that this import adds or changes.
    pub(crate) channel_changes: ChannelChanges,
}

impl Import {
    /// The YAML entries of the imported organizations, to copy into configtx.yaml. `configtx` is
    /// that file's current text. Entries that it already contains are left out.
    pub fn configtx_entries(&self, configtx: &str) -> String {
        let mut entries = String::new();
        for organization in &self.organizations {
            if !configtx::has_entry(organization, configtx) {
                entries += &configtx::org_entry(organization, &format!("{configtx}{entries}"));
            }
        }
        entries
    }

    /// The names of the imported channels that network.yaml does not list yet.
    pub fn unlisted_channels(&self) -> impl Iterator<Item = &String> {
        self.channel_changes.unlisted.iter()
    }

    /// Whether an imported node has a host that must be redirected to its real address.
    pub fn has_redirected_hosts(&self) -> bool {
        self.organizations
            .iter()
            .flat_map(|org| &org.nodes)
            .any(|node| node.real_address.is_some())
    }

    /// Records genesis blocks, node addresses and state databases in the lock file. The last two
    /// replace the old ones of the same organization, unless its file contains none.
    pub fn record_in_lock(&mut self, lock: &mut Lock) {
        lock.channels.extend(self.channel_locks.clone());
        self.channel_changes.record_in_lock(lock);

        // Addresses from configtxgen's JSON are only printed for configtx.yaml, and never locked.
        let orgs_to_lock = self
            .organizations
            .iter()
            .filter(|org| org.configtxgen_org.is_none());
        for organization in orgs_to_lock {
            if !organization.databases.is_empty() {
                lock.external_databases
                    .insert(organization.msp_id.clone(), organization.databases.clone());
            }

            let org_key = lock::folder_key(&organization.dir());
            if organization.nodes.is_empty() {
                let locked_nodes = lock.external_nodes.entry(org_key).or_default();
                if locked_nodes.is_empty() {
                    self.messages.push(format!(
                        "`{}` gives no address for any of its nodes, so channels cannot use them \
                         until you import a newer file that does",
                        organization.name
                    ));
                }
                continue;
            }

            let new_nodes = organization.addresses();
            let old_nodes = lock.external_nodes.insert(org_key, new_nodes.clone());
            for (name, old_node) in old_nodes.unwrap_or_default() {
                let old_address = old_node.real_address.as_ref().unwrap_or(&old_node.address);
                match new_nodes.get(&name) {
                    Some(new_node) if *new_node == old_node => {}
                    Some(_) => self.messages.push(format!(
                        "`{name}` has a new address; the old one was {old_address}"
                    )),
                    None => self.messages.push(format!(
                        "`{name}` is no longer in the file; its address was {old_address}"
                    )),
                }
            }
        }
    }

    /// Adds certificates and blocks to their stores, and returns the paths of the new files.
    /// Certificates that are replaced or removed are kept as copies.
    pub fn save(&mut self, key_store: &Store, block_store: &Store) -> Result<Vec<String>, Stop> {
        let mut written_paths = Vec::new();
        let has_blocks_to_save =
            !self.genesis_files.is_empty() || self.channel_changes.has_newer_blocks();
        if has_blocks_to_save {
            // Check this before writing the first certificate, so that nothing is imported if a
            // folder is read-only.
            block_store.dir().check_can_create_files()?;
        }

        for update in &self.folder_updates {
            if let Some(notice) = update.save(key_store, &mut written_paths)? {
                self.messages.push(notice);
            }
        }
        key_store.sync_to_disk()?;

        for (file, bytes) in &self.genesis_files {
            if !block_store.exists(file)? {
                block_store.add(file, bytes, FileMode::Public)?;
                written_paths.push(block_store.path(file).display().to_string());
            }
        }
        block_store.sync_to_disk()?;
        written_paths.extend(self.channel_changes.save(block_store)?);
        Ok(written_paths)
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
    let mut genesis_blocks = Vec::new();
    let mut later_blocks = Vec::new();
    for party_file in files {
        let Some((content, fingerprint)) = read_file(party_file, problems) else {
            continue;
        };
        let path = &party_file.path;
        import.messages.extend([
            format!("`{}` has the fingerprint {fingerprint}", path.display()),
            "it makes you trust:".to_owned(),
        ]);
        match content {
            Content::Export(export) => {
                let exported_blocks =
                    import.add_export(export, path, &fingerprint, local, problems)?;
                genesis_blocks.extend(exported_blocks);
            }
            Content::ConfigtxgenOrg(organization) => {
                import.add_organization(organization, &fingerprint, local, problems)?;
            }
            Content::Block(block) => {
                import.describe_block(&block);
                let is_genesis = block.received.content.number == 0;
                if let Some(problem) = block.conflict_with_own_channel(local)? {
                    problems.push(problem);
                } else if is_genesis {
                    import.add_genesis_block(&block, local, problems)?;
                    genesis_blocks.push(block);
                } else {
                    later_blocks.push(block);
                }
            }
        }
    }
    // The exports of one company repeat its organizations.
    let mut seen_dirs = BTreeSet::new();
    import
        .organizations
        .retain(|organization| seen_dirs.insert(organization.dir()));
    import.channel_changes = ChannelChanges::read(&genesis_blocks, later_blocks, local, problems)?;

    other_nodes::report_conflicts(&import.organizations, local.network, local.lock, problems);
    import.check_members_and_trust(&genesis_blocks, local, problems)?;
    problems.stop_on_errors()?;
    Ok(import)
}

impl Import {
    fn describe_block(&mut self, block: &BlockToImport) {
        self.messages.extend(block.describe());
        self.fingerprint_lines.extend(block.fingerprint_lines());
    }

    /// Compares the CAs and administrators in a new block with those that this party knows.
    fn trust_problems(
        &mut self,
        block: &BlockToImport,
        local: LocalState<'_>,
    ) -> Result<Vec<Problem>, Stop> {
        let imported_orgs = &self.organizations;
        let disambiguated_content =
            &first_blocks::disambiguate_orderer_msp_ids(&block.received.content, local)?;
        let Some(new_lock_entry) = self.channel_locks.get(&disambiguated_content.channel) else {
            return Ok(Vec::new());
        };
        // Do not check an accepted block again: its members may have replaced their CAs since.
        let is_already_accepted = local
            .lock
            .channels
            .get(&disambiguated_content.channel)
            .is_some_and(|entry| entry.block_hash == new_lock_entry.block_hash);
        if is_already_accepted {
            return Ok(Vec::new());
        }

        let mut problems =
            first_blocks::root_ca_problems(disambiguated_content, local, imported_orgs)?;
        if !problems.is_empty() {
            return Ok(problems);
        }

        let fingerprint = block.consent_fingerprint(local);
        let previous_block = None;
        // The file's fingerprint only shows who has sent it, so it grants no rights over our orgs.
        problems.extend(control::foreign_rights_problems(
            &block.received.content,
            &block.fingerprint,
            previous_block,
            local,
        )?);

        let lines = trust::unknown_key_lines(disambiguated_content, local, imported_orgs)?;
        if local.trusts(fingerprint) {
            let channel = &disambiguated_content.channel;
            let accepted = |line| format!("accepted: in the genesis block of `{channel}`, {line}");
            self.messages.extend(lines.iter().map(accepted));
        } else if !lines.is_empty() {
            problems.push(trust::unknown_keys_problem(
                disambiguated_content,
                fingerprint,
                &lines,
            ));
        }
        Ok(problems)
    }

    fn check_members_and_trust(
        &mut self,
        genesis_blocks: &[BlockToImport],
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let mut known_msp_ids: SeenMspIds<'_> = local.network.msp_ids().collect();
        let organizations = self.organizations.clone();
        for organization in &organizations {
            if let Some(warning) = known_msp_ids.add(&organization.msp_id) {
                problems.push(warning.at(&organization.place));
            }
        }

        for block in genesis_blocks {
            let content = &block.received.content;
            let block_msp_ids = content.org_roots.iter().map(|org| org.msp_id.as_str());
            let at_block = |problem: Problem| problem.at(&block.place);
            let mut seen_msp_ids = known_msp_ids.clone();
            let lookalike_warnings = block_msp_ids.filter_map(|id| seen_msp_ids.add(id));
            // Another company's orderers may have the same MSP ID as ours, such as `OrdererMSP`.
            let disambiguated = first_blocks::disambiguate_orderer_msp_ids(content, local)?;

            problems.extend(lookalike_warnings.map(at_block));
            if let Some(problem) = first_blocks::missing_own_orgs_problem(&disambiguated, local) {
                problems.push(at_block(problem));
            }
            problems.extend(self.trust_problems(block, local)?.into_iter().map(at_block));
        }
        Ok(())
    }

    /// Adds the organizations and channels of an export, and returns its valid genesis blocks.
    fn add_export(
        &mut self,
        export: ImportedFile,
        file: &Path,
        file_fingerprint: &str,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<Vec<BlockToImport>, Stop> {
        let org_count = self.organizations.len() + export.organizations.len();
        for organization in export.organizations {
            self.add_organization(organization, file_fingerprint, local, problems)?;
        }
        // The blocks contain the organizations, so they would only repeat the fault of one.
        if self.organizations.len() < org_count {
            return Ok(Vec::new());
        }

        // `export` always writes `channels`, and writes it last, so a file without it was cut off.
        let Some(channels) = export.channels else {
            let message = format!("`{}` is incomplete: `channels` is missing", file.display());
            let help = "ask the sender for the file again";
            problems.report_at(Code::InvalidImport, &Place::file(file), message, help);
            return Ok(Vec::new());
        };

        let mut genesis_blocks = Vec::new();
        for sent_channel in channels {
            // Invalid base64 becomes an empty block, which `read_checked` reports.
            let sent_bytes = BASE64_STANDARD
                .decode(&sent_channel.block)
                .unwrap_or_default();
            let bytes = fabkube_channel::without_peer_metadata(sent_bytes);
            if let Some(content) = first_blocks::read_and_validate(&sent_channel, &bytes, problems)
            {
                let block = BlockToImport {
                    fingerprint: fabkube_channel::sha256(&bytes),
                    file_fingerprint: file_fingerprint.to_owned(),
                    received: fabkube_channel::ReceivedBlock { bytes, content },
                    place: sent_channel.place,
                };
                self.describe_block(&block);
                self.add_genesis_block(&block, local, problems)?;
                genesis_blocks.push(block);
            }
        }
        Ok(genesis_blocks)
    }

    fn add_organization(
        &mut self,
        organization: Spanned<Organization>,
        file_fingerprint: &str,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        if let Err(problem) = organization::check(&organization, local.network) {
            problems.push(problem);
            return Ok(());
        }

        self.messages
            .extend(trust::describe_organization(&organization));
        self.fingerprint_lines
            .extend(trust::fingerprint_lines(&organization));

        let dir = organization.dir();
        if let Some(duplicate) = self.organizations.iter().find(|org| org.dir() == dir) {
            // An identical copy adds no trust, and any other is refused.
            check_duplicate_is_identical(&organization, duplicate, problems);
        } else {
            let accepted_changes = trust::check_organization(
                &organization,
                file_fingerprint,
                local,
                &self.organizations,
                problems,
            )?;
            self.messages.extend(accepted_changes);
            problems.extend(databases::unnamed_warning(&organization));
            let update = OrgFolderUpdate::plan(&organization, local, problems)?;
            self.messages
                .extend(update.describe_changes(&organization.msp_id));
            self.folder_updates.push(update);
        }
        self.organizations.push(organization);
        Ok(())
    }

    fn add_genesis_block(
        &mut self,
        sent_block: &BlockToImport,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let bytes = &sent_block.received.bytes;
        let place = &sent_block.place;
        let content = &sent_block.received.content;
        let channel_name = &content.channel;
        let file = local
            .network
            .channel(channel_name)
            .map_or_else(|| format!("{channel_name}.block"), Channel::artifact_file);
        let clashing_channel = local
            .network
            .channels_with_block()
            .find(|channel| channel.name != *channel_name && channel.artifact_file() == file);
        if let Some(clashing_channel) = clashing_channel {
            let message = format!(
                "the block of `{channel_name}` would take the file of your `{}`",
                clashing_channel.name
            );
            let help = "fabkube cannot keep both; follow that channel in another project";
            problems.report_at(Code::ImportConflict, place, message, help);
            return Ok(());
        }

        // A genesis block never changes, even after renewals, so any difference is a conflict.
        let file = PathBuf::from(file);
        let stored_bytes = local.block_store.read(&file)?;
        let earlier_import_bytes = self.genesis_files.insert(file.clone(), bytes.clone());
        let differs = |other_bytes: &Vec<u8>| other_bytes != bytes;
        let has_conflict = earlier_import_bytes.as_ref().is_some_and(differs)
            || stored_bytes.as_ref().is_some_and(differs);
        if has_conflict {
            problems.push(
                first_blocks::store_conflict_problem(&file)
                    .at(&local.block_store.place(&file))
                    .at(place),
            );
        }

        let old_entry = local.lock.channels.get(channel_name);
        let new_entry = genesis_lock_entry(sent_block, old_entry, local);
        let lock_lists_other_block =
            old_entry.is_some_and(|entry| entry.block_hash != new_entry.block_hash);
        // A stored block has already been compared above.
        if lock_lists_other_block && stored_bytes.is_none() {
            problems.push(first_blocks::lock_conflict_problem(content, place));
        }
        self.channel_locks.insert(channel_name.clone(), new_entry);
        Ok(())
    }
}

/// What a file contains.
enum Content {
    Export(ImportedFile),
    ConfigtxgenOrg(Spanned<Organization>),
    Block(BlockToImport),
}

/// Parses a file, and returns its content with its fingerprint. A private key in it is reported
/// before anything else, because the sender must know.
fn read_file(party_file: &PartyFile, problems: &mut Problems) -> Option<(Content, String)> {
    let PartyFile { path, bytes, .. } = party_file;
    if bytes.len() > MAX_FILE_SIZE {
        problems.push(file_too_large_problem(path));
        return None;
    }
    let text = fabkube_fs::text::decode(path, bytes);
    let content = text.as_ref().map_or(bytes.as_slice(), String::as_bytes);
    if content.trim_ascii().is_empty() {
        let help = "ask the sender for the file again";
        let place = Place::file(path);
        problems.report_at(Code::InvalidImport, &place, "this file is empty", help);
        return None;
    }
    let has_key_label = content.windows(11).any(|word| word == b"PRIVATE KEY");
    if has_key_label || key_detection::contains_private_key(content) {
        let message = "this file contains a private key, which must never be sent to others";
        let help = "delete the file, and tell the sender to replace the key";
        problems.report_at(Code::KeyInExport, &Place::file(path), message, help);
        return None;
    }

    // A block begins with its header, whose protobuf tag is a line feed.
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    let is_block = bytes.starts_with(b"\n") && bytes.iter().any(is_binary);
    let result = match text {
        _ if is_block => BlockToImport::read(party_file).map(Content::Block),
        Err(refusal) => Err(Box::new(refusal.into())),
        Ok(json) if json.trim_start().starts_with('{') && !json.contains("apiVersion") => {
            read_configtxgen_org(party_file, &json).map(Content::ConfigtxgenOrg)
        }
        Ok(yaml) => {
            let export = read_export(path, &yaml, problems)?;
            return Some((Content::Export(export), trust::export_fingerprint(&yaml)));
        }
    };
    let content = result.map_err(|problem| problems.push(*problem)).ok()?;
    Some((content, fabkube_channel::sha256(bytes)))
}

fn check_duplicate_is_identical(
    organization: &Spanned<Organization>,
    duplicate: &Organization,
    problems: &mut Problems,
) {
    let is_identical = duplicate.msp_id == organization.msp_id
        && duplicate.nodes == organization.nodes
        && duplicate.files == organization.files;
    if is_identical {
        return;
    }

    let differing_part = if duplicate.nodes == organization.nodes {
        "certificates"
    } else {
        "addresses"
    };
    let domain = &organization.domain;
    let message = format!("two files contain different {differing_part} for `{domain}`");
    let help = "import only the newer file; if they describe different organizations, \
                import each with its own domain";
    problems.report_at(Code::InvalidImport, &organization.place, message, help);
}

fn genesis_lock_entry(
    block: &BlockToImport,
    old_entry: Option<&ChannelLock>,
    local: LocalState<'_>,
) -> ChannelLock {
    let block_hash = fabkube_channel::sha256(&block.received.bytes);
    // The fingerprint is that of the block as it was sent, which may include a peer's metadata.
    // That of a whole export does not count, because no import lists these differences.
    let is_trusted = local.trusts(&block_hash) || local.trusts(&block.fingerprint);
    let were_rights_checked = old_entry
        .is_some_and(|entry| entry.block_hash == block_hash && !entry.has_unchecked_rights);
    ChannelLock {
        has_unchecked_rights: !is_trusted && !were_rights_checked,
        block_hash,
        is_draft: false,
        pending_hash: None,
    }
}

fn read_configtxgen_org(
    party_file: &PartyFile,
    json: &str,
) -> Result<Spanned<Organization>, Box<Problem>> {
    let place = Place::file(&party_file.path);
    let import_problem = |message: String| Problem::new(Code::InvalidImport, message).at(&place);
    let domain = party_file.domain.as_deref();
    // The domain names a folder, and some file systems ignore case.
    let lowercase_domain = domain.unwrap_or_default().to_ascii_lowercase();
    let organization = printed_org::read(json, &lowercase_domain).map_err(|reason| {
        import_problem(format!("this file is not an organization: {reason}"))
            .help(SUPPORTED_FILES_HELP)
    })?;

    // The missing domain is reported only now, because the message needs the MSP ID.
    if domain.is_none() {
        let message = format!(
            "this file does not have the domain of {:?}",
            organization.msp_id
        );
        let help = "add an option such as `--domain acme.example.com`; it names the organization's \
                    folder in `crypto-config`";
        return Err(import_problem(message).help(help).into());
    }
    Ok(Spanned::new(organization, place))
}

fn read_export(file: &Path, text: &str, problems: &mut Problems) -> Option<ImportedFile> {
    // The text that an import skips would be missing from every later deployment.
    let mut parse_problems = Problems::new();
    parse_problems.guard_deployment();
    let tree = fabkube_yaml::parse(file, text, &mut parse_problems);
    let is_complete = !parse_problems.has_errors();
    problems.append(parse_problems);
    if !is_complete {
        return None;
    }

    let merged_tree = tree?.apply_merges(Dialect::Strict, problems);
    let mut export: ImportedFile = fabkube_yaml::read(&merged_tree, FILE_RULES, problems)?;
    for Spanned { value: org, .. } in &mut export.organizations {
        org.databases = databases::read(text, &org.msp_id);
    }

    let version = &export.api_version;
    let kind = &export.kind;
    if version.as_str() != API_VERSION || kind.as_str() != KIND {
        let file_place = Place::file(file);
        let place = if is_non_empty(kind) {
            &kind.place
        } else {
            &file_place
        };
        let message =
            format!("this file does not have `apiVersion: {API_VERSION}` and `kind: {KIND}`");
        problems.report_at(Code::InvalidImport, place, message, SUPPORTED_FILES_HELP);
        return None;
    }
    Some(export)
}
