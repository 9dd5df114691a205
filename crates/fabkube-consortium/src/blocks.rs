//! The blocks that Fabric's own programs write, and what a member needs to follow their channel. No
//! signature leads from a genesis block to a newer one, so a person has to confirm what that adds.

use crate::local_state::LocalState;
use crate::party_file::{PartyFile, SUPPORTED_FILES_HELP};
use crate::{control, first_blocks, trust};
use fabkube_channel::{BlockContent, OrdererHistory, ReceivedBlock};
use fabkube_crypto::MspFolder;
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::FileMode;
use fabkube_network::{Channel, CreatedBy};
use fabkube_project::lock::{ImportedChannel, Lock};
use fabkube_project::store::Store;
use std::collections::{BTreeMap, BTreeSet};

/// A config block in one of the files that are being imported.
pub(crate) struct BlockToImport {
    pub received: ReceivedBlock,
    /// `sha256:` and the SHA-256 of the block as it was sent, which the sender can print too. It
    /// includes the bytes that a peer adds, which are not stored.
    pub fingerprint: String,
    /// The fingerprint of the file that has the block. It differs only for a block in an export.
    pub file_fingerprint: String,
    pub place: Place,
}

impl BlockToImport {
    /// Reads a binary file as a config block. Fails if it is not a valid block of a channel for
    /// peers.
    pub(crate) fn read(party_file: &PartyFile) -> Result<Self, Box<Problem>> {
        let place = Place::file(&party_file.path);
        let bytes = fabkube_channel::without_peer_metadata(party_file.bytes.clone());
        let invalid_block = |reason: &str| {
            let message =
                format!("this file is not a config block of a channel for peers: {reason}");
            Box::new(
                Problem::new(Code::NotAGenesisBlock, message)
                    .at(&place)
                    .help(SUPPORTED_FILES_HELP),
            )
        };

        let content =
            fabkube_channel::read_config_block(&bytes).map_err(|reason| invalid_block(&reason))?;
        if let Some(reason) = content.rejection_reason() {
            return Err(invalid_block(reason));
        }
        if !content.can_peers_join() {
            return Err(invalid_block(
                "it describes a system channel, or names no valid orderer",
            ));
        }
        let fingerprint = fabkube_channel::sha256(&party_file.bytes);
        Ok(Self {
            received: ReceivedBlock { bytes, content },
            file_fingerprint: fingerprint.clone(),
            fingerprint,
            place,
        })
    }

    /// Lines with the block's members and orderers.
    pub(crate) fn describe(&self) -> Vec<String> {
        let content = &self.received.content;
        let BlockContent {
            channel, number, ..
        } = content;
        let members = content.lock_entry().members;
        let mut lines = vec![format!(
            "  block {number} of `{channel}`, with the members {}",
            list_all(members.iter().map(|id| id.escape_debug().to_string()))
        )];
        let orderers = content.orderer_endpoints().into_keys();
        lines.extend(orderers.map(|at| format!("    an orderer at {}", at.escape_debug())));
        lines
    }

    /// Lines with the fingerprints of the block, and of its CAs and administrators, for `-v`.
    pub(crate) fn fingerprint_lines(&self) -> Vec<String> {
        let content = &self.received.content;
        let mut lines = vec![trust::describe_block(
            &content.channel,
            content.number,
            &self.fingerprint,
        )];
        let trusted_lines = describe_new_trust(content, None).into_iter();
        lines.extend(trusted_lines.map(|line| format!("  {line}")));
        lines
    }

    /// The fingerprint by which the user accepts this block: that of its file, unless the user has
    /// named the block's own.
    pub(crate) fn consent_fingerprint(&self, local: LocalState<'_>) -> &str {
        if local.trusts(&self.fingerprint) {
            &self.fingerprint
        } else {
            &self.file_fingerprint
        }
    }

    /// The problem of a block that conflicts with a channel that our files define; `None` if it may
    /// be imported. Such a channel takes no later block, and another genesis block only if it is
    /// shared.
    pub(crate) fn conflict_with_own_channel(
        &self,
        local: LocalState<'_>,
    ) -> Result<Option<Problem>, Stop> {
        let name = &self.received.content.channel;
        let Some(own_channel) = local.channel_with_own_profile(name) else {
            return Ok(None);
        };
        let conflict = |message: String| {
            Problem::new(Code::ImportConflict, message)
                .at(&self.place)
                .at(&own_channel.place)
        };

        let is_after_genesis = self.received.content.number > 0;
        if is_after_genesis {
            let message =
                format!("`{name}` needs no newer block, because its profile describes it");
            let help = "edit the profile in configtx.yaml instead";
            return Ok(Some(conflict(message).help(help)));
        }

        // The genesis block of a shared channel may come from another company.
        let is_shared = own_channel.created_by == CreatedBy::Block
            && fabkube_channel::first_external_participant(own_channel).is_some();
        if is_shared || self.is_stored_genesis_of(own_channel, local.block_store)? {
            return Ok(None);
        }

        let message = format!("this block would replace your own channel `{name}`");
        let help = "a peer can join only one channel with a name; if yours has never run, give it \
                    another name in network.yaml";
        Ok(Some(conflict(message).help(help)))
    }

    /// Whether the store already has this block as the genesis block of a channel.
    fn is_stored_genesis_of(&self, channel: &Channel, store: &Store) -> Result<bool, Stop> {
        let stored_bytes = store.read(channel.artifact_file().as_ref())?;
        Ok(stored_bytes.as_ref() == Some(&self.received.bytes))
    }

    /// Reports a later block that gives one of our orgs other CAs. The others may have replaced
    /// theirs.
    fn own_org_problems(&self, local: LocalState<'_>) -> Result<Vec<Problem>, Stop> {
        let own_orgs = &local.network.orgs;
        let mut content =
            first_blocks::disambiguate_orderer_msp_ids(&self.received.content, local)?;
        content
            .org_roots
            .retain(|org| own_orgs.iter().any(|own_org| own_org.msp_id == org.msp_id));
        let root_problems = first_blocks::root_ca_problems(&content, local, &[])?;
        Ok(root_problems
            .into_iter()
            .map(|problem| problem.at(&self.place))
            .collect())
    }

    /// The problem that asks for consent to what a later block changes from `previous_block`.
    /// `None` if it changes no trust, or the user has accepted its fingerprint.
    fn trust_change_problem(
        &self,
        previous_block: &BlockContent,
        local: LocalState<'_>,
    ) -> Option<Problem> {
        let block = &self.received.content;
        let mut changes = describe_new_trust(block, Some(previous_block));
        changes.extend(describe_removed_orderers(block, previous_block, local));

        let was_bft = previous_block.lock_entry().bft;
        let is_bft = block.lock_entry().bft;
        if is_bft != was_bft {
            changes.insert("another type of consensus".to_owned());
        }
        if block.number < previous_block.number {
            changes.insert(format!(
                "it is older than your block {}",
                previous_block.number
            ));
        }
        if changes.is_empty() || local.trusts(&self.fingerprint) {
            return None;
        }

        let message = format!(
            "this block changes whom your peers trust in `{}`",
            previous_block.channel
        );
        let changes_text = changes.into_iter().collect::<Vec<_>>().join("\n");
        let confirmation_help = trust::confirm_checksum_help(&self.fingerprint);
        Some(
            Problem::new(Code::NewTrust, message)
                .at(&self.place)
                .help(format!("{confirmation_help}:\n{changes_text}")),
        )
    }

    /// Checks this config block as the successor of `previous_block`.
    fn check_as_successor(
        &self,
        previous_block: &BlockContent,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        problems.extend(self.own_org_problems(local)?);
        let rights_problems = control::foreign_rights_problems(
            &self.received.content,
            &self.fingerprint,
            Some(previous_block),
            local,
        )?;
        for problem in rights_problems {
            problems.push(problem.at(&self.place));
        }
        if let Some(problem) = self.trust_change_problem(previous_block, local) {
            problems.push(problem);
        }
        Ok(())
    }

    fn report_missing_genesis_block(&self, problems: &mut Problems) {
        let content = &self.received.content;
        let message = format!(
            "this is block {} of `{}`, but peers join with its genesis block",
            content.number, content.channel
        );
        let help = "ask the sender also for the block from `peer channel fetch 0`, and \
                    import both files";
        problems.report_at(Code::NotAGenesisBlock, &self.place, message, help);
    }
}

/// Lines that describe the CAs, administrators and orderers that a block has beyond an earlier one.
fn describe_new_trust(
    block: &BlockContent,
    previous_block: Option<&BlockContent>,
) -> BTreeSet<String> {
    let previous_msps: BTreeMap<_, _> = previous_block
        .iter()
        .flat_map(|previous_block| previous_block.msps())
        .collect();
    let empty_msp = MspFolder::default();
    let mut lines = BTreeSet::new();
    for (msp_id, msp) in block.msps() {
        let previous_msp = previous_msps.get(&msp_id).unwrap_or(&empty_msp);
        for new_key in msp.trusted_keys_not_in(previous_msp) {
            lines.insert(format!("`{}` has the {new_key}", msp_id.escape_debug()));
        }
    }

    let previous_orderers = previous_block
        .map(BlockContent::orderer_endpoints)
        .unwrap_or_default();
    for (address, tls_roots) in block.orderer_endpoints() {
        let is_unchanged = previous_orderers
            .get(&address)
            .is_some_and(|previous_tls_roots| previous_tls_roots.id == tls_roots.id);
        if !is_unchanged {
            lines.insert(format!("an orderer at {}", address.escape_debug()));
        }
    }
    lines
}

fn describe_removed_orderers(
    block: &BlockContent,
    previous_block: &BlockContent,
    local: LocalState<'_>,
) -> Vec<String> {
    let orderers = block.orderer_endpoints();
    let mut lines = Vec::new();
    for address in previous_block.orderer_endpoints().keys() {
        if orderers.contains_key(address) {
            continue;
        }
        let mut line = format!("no orderer at {} any more", address.escape_debug());
        // Peers get an address override for a removed orderer, unless it is one of our nodes.
        let is_own_node = address
            .parse()
            .is_ok_and(|address| local.network.node_at(&address).is_some());
        if !is_own_node {
            line += ", so your peers redirect that address in all their channels";
        }
        lines.push(line);
    }
    lines
}

/// The blocks that are kept of an imported channel: its genesis block and its newest config block.
#[derive(Clone, Debug)]
struct ChannelBlocks {
    genesis: ReceivedBlock,
    newest_config: ReceivedBlock,
}

impl ChannelBlocks {
    /// The blocks of a channel once `genesis` is imported. The stored config block stays only if
    /// the genesis block is the same.
    fn for_genesis(genesis: &ReceivedBlock, stored: Option<&Self>) -> Self {
        let newest_config = match stored {
            Some(stored) if stored.genesis.bytes == genesis.bytes => &stored.newest_config,
            _ => genesis,
        };
        Self {
            genesis: genesis.clone(),
            newest_config: newest_config.clone(),
        }
    }
}

/// The imported channels that an import adds or changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChannelChanges {
    changed: BTreeMap<String, ChannelBlocks>,
    /// The names of the imported channels that network.yaml does not list.
    pub unlisted: BTreeSet<String>,
    orderer_history: OrdererHistory,
}

impl ChannelChanges {
    /// Compares genesis blocks and later config blocks with the channels that were imported before.
    /// Reports conflicts, and new trust that the user has not accepted.
    pub(crate) fn read(
        genesis_blocks: &[BlockToImport],
        mut later_blocks: Vec<BlockToImport>,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let stored_channels = read_stored_channels(local)?;
        let mut changed_channels = BTreeMap::new();
        let mut block_places = BTreeMap::new();
        for block in genesis_blocks {
            let channel_name = &block.received.content.channel;
            let channel_blocks =
                ChannelBlocks::for_genesis(&block.received, stored_channels.get(channel_name));
            changed_channels.insert(channel_name.clone(), channel_blocks);
            block_places.insert(channel_name.clone(), block.place.clone());
        }

        later_blocks.sort_by_key(|block| block.received.content.number);
        for block in later_blocks {
            let channel_name = &block.received.content.channel;
            let Some(mut channel_blocks) = changed_channels
                .get(channel_name)
                .or(stored_channels.get(channel_name))
                .cloned()
            else {
                block.report_missing_genesis_block(problems);
                continue;
            };

            block.check_as_successor(&channel_blocks.newest_config.content, local, problems)?;
            channel_blocks.newest_config = block.received.clone();
            changed_channels.insert(channel_name.clone(), channel_blocks);
            block_places.insert(channel_name.clone(), block.place);
        }

        for (channel_name, channel_blocks) in &changed_channels {
            let newest_config = &channel_blocks.newest_config.content;
            if first_blocks::is_run_by_others(newest_config, local)?
                && let Some(problem) = newest_config.address_clash_problem(local.network)
            {
                problems.push(problem.at_places(block_places.get(channel_name).cloned()));
            }
        }

        // A channel that network.yaml no longer lists cannot cause a conflict.
        let mut active_channels = stored_channels;
        active_channels.retain(|channel_name, _| local.network.channel(channel_name).is_some());
        let history_before = orderer_history(&active_channels, local);
        active_channels.extend(changed_channels.clone());
        let history_after = orderer_history(&active_channels, local);
        report_first_address_override_conflict(
            &history_before,
            &history_after,
            &block_places,
            problems,
        );

        let unlisted_names = changed_channels
            .keys()
            .filter(|channel_name| local.network.channel(channel_name).is_none())
            .cloned()
            .collect();
        Ok(Self {
            changed: changed_channels,
            unlisted: unlisted_names,
            orderer_history: history_after,
        })
    }

    /// Records the imported channels, and how their orderers have changed, in the lock file.
    pub(crate) fn record_in_lock(&self, lock: &mut Lock) {
        for (name, blocks) in &self.changed {
            let mut entry = ImportedChannel {
                genesis_hash: fabkube_channel::sha256(&blocks.genesis.bytes),
                ..blocks.newest_config.content.lock_entry()
            };
            let has_later_config = blocks.newest_config.content.number > 0;
            if has_later_config {
                entry.newest_config_hash = fabkube_channel::sha256(&blocks.newest_config.bytes);
            }
            lock.imported_channels.insert(name.clone(), entry);
        }
        self.orderer_history.record_in_lock(lock);
    }

    /// Whether any of these channels has a config block that is newer than its genesis block.
    pub(crate) fn has_newer_blocks(&self) -> bool {
        self.newer_blocks().next().is_some()
    }

    fn newer_blocks(&self) -> impl Iterator<Item = &ReceivedBlock> {
        self.changed
            .values()
            .map(|blocks| &blocks.newest_config)
            .filter(|block| block.content.number > 0)
    }

    /// Saves the newest blocks, and returns the files that have changed. An earlier one is not
    /// kept, because the channel's ledger has it.
    pub(crate) fn save(&self, store: &Store) -> Result<Vec<String>, Stop> {
        let mut written_files = Vec::new();
        for block in self.newer_blocks() {
            let file = fabkube_channel::newest_block_file(&block.content.channel);
            match store.read(&file)? {
                Some(stored_bytes) if stored_bytes == block.bytes => continue,
                Some(_) => store.replace(&file, &block.bytes)?,
                None => store.add(&file, &block.bytes, FileMode::Public)?,
            }
            written_files.push(store.path(&file).display().to_string());
        }
        if !written_files.is_empty() {
            store.sync_to_disk()?;
        }
        Ok(written_files)
    }
}

/// Reports the first imported channel that uses an address which peers redirect for another one.
fn report_first_address_override_conflict(
    history_before: &OrdererHistory,
    history_after: &OrdererHistory,
    block_places: &BTreeMap<String, Place>,
    problems: &mut Problems,
) {
    for (channel, place) in block_places {
        if let Some((other_channel, address)) =
            history_before.find_channel_losing_override(history_after, channel)
        {
            let message = format!(
                "`{channel}` uses {address}, which your peers redirect as a former orderer of \
                 `{other_channel}`"
            );
            let help = format!(
                "if both channels have the same orderers, import the newest config block of each \
                 in one command; otherwise ask who runs that orderer: if it really serves \
                 `{channel}`, remove `{other_channel}` from network.yaml, repeat this command, \
                 and list `{other_channel}` again"
            );
            problems.report_at(Code::ImportConflict, place, message, help);
            return;
        }
    }
}

/// The blocks of the channels that were imported before. A lost newer block does not count, so that
/// an import can replace it.
fn read_stored_channels(local: LocalState<'_>) -> Result<BTreeMap<String, ChannelBlocks>, Stop> {
    let mut channels = BTreeMap::new();
    for name in local.lock.imported_channels.keys() {
        let Some(lock_entry) = local.lock.current_imported_channel(name) else {
            continue;
        };
        let stored_bytes = local.block_store.read(format!("{name}.block").as_ref())?;
        let bytes = fabkube_channel::without_peer_metadata(stored_bytes.unwrap_or_default());
        let Ok(content) = fabkube_channel::read_genesis_block(&bytes) else {
            continue;
        };

        let genesis = ReceivedBlock { bytes, content };
        let newest_config = fabkube_channel::stored_newest_block(
            name,
            lock_entry,
            &genesis.bytes,
            local.block_store,
        )?
        .unwrap_or_else(|| genesis.clone());
        channels.insert(
            name.clone(),
            ChannelBlocks {
                genesis,
                newest_config,
            },
        );
    }
    Ok(channels)
}

/// The orderers of these channels, except those that have a profile.
fn orderer_history(
    channels: &BTreeMap<String, ChannelBlocks>,
    local: LocalState<'_>,
) -> OrdererHistory {
    let mut history = OrdererHistory::new(local.network);
    for (name, blocks) in channels {
        let belongs_to_other_party = local.channel_with_own_profile(name).is_none();
        if belongs_to_other_party {
            let recorded_orderers = local
                .lock
                .orderer_history
                .get(name)
                .cloned()
                .unwrap_or_default();
            history.add_followed_channel(
                name,
                blocks.genesis.content.orderer_endpoints(),
                recorded_orderers,
                blocks.newest_config.content.orderer_endpoints(),
            );
        }
    }
    history
}
