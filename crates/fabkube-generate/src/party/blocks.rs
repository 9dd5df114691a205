//! The blocks that Fabric's own programs write, and what a member needs to follow their channel. No
//! signature leads from a genesis block to a newer one, so a person has to confirm what that adds.

use super::import::{LocalState, PartyFile, WHAT_TO_SEND};
use super::{control, first_blocks, trust};
use crate::channel::{self, BlockContent, OrdererHistory, ReceivedBlock};
use crate::crypto::MspFolder;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::fs::FileMode;
use fabkube_model::lock::{ImportedChannel, Lock};
use fabkube_model::network::CreatedBy;
use fabkube_model::store::Store;
use std::collections::{BTreeMap, BTreeSet};

/// A config block in one of the files that are being imported.
pub(super) struct SentBlock {
    pub received: ReceivedBlock,
    /// `sha256:` and the SHA-256 of the block as it was sent, which the sender can print too. It
    /// includes the bytes that a peer adds, which are not stored.
    pub fingerprint: String,
    pub place: Place,
}

impl SentBlock {
    /// Reads a binary file as a config block. Fails if it is not a valid block of a channel for
    /// peers.
    pub(super) fn read(given: &PartyFile) -> Result<Self, Box<Problem>> {
        let place = Place::file(&given.file);
        let bytes = channel::as_created(given.bytes.clone());
        let content =
            channel::read_config_block(&bytes).and_then(|content| match content.defect() {
                Some(defect) => Err(defect.to_owned()),
                None if content.is_for_peers() => Ok(content),
                None => Err("it describes a system channel, or names no valid orderer".to_owned()),
            });
        let reason = match content {
            Ok(content) => {
                return Ok(Self {
                    received: ReceivedBlock { bytes, content },
                    fingerprint: channel::sha256(&given.bytes),
                    place,
                });
            }
            Err(reason) => reason,
        };
        let message = format!("this file is not a config block of a channel for peers: {reason}");
        let problem = Problem::new(Code::NotAGenesisBlock, message).at(&place);
        Err(problem.help(WHAT_TO_SEND).into())
    }

    /// Lines with the block's fingerprint, its members and its orderers, to compare by phone.
    pub(super) fn describe(&self) -> Vec<String> {
        let BlockContent {
            channel, number, ..
        } = &self.received.content;
        let mut lines = vec![format!(
            "block {number} of `{channel}` ({}):",
            self.fingerprint
        )];
        lines.extend(self.trusted_lines());
        lines
    }

    fn trusted_lines(&self) -> impl Iterator<Item = String> {
        let trusted = additions(&self.received.content, None);
        trusted.into_iter().map(|line| format!("  {line}"))
    }

    /// Lines that describe a block from an export, to compare by phone. They list its members and
    /// orderers only if our files do not define its channel.
    pub(super) fn describe_in_export(&self, local: LocalState<'_>) -> Vec<String> {
        let content = &self.received.content;
        let mut lines = vec![trust::describe_block(&content.channel, &self.fingerprint)];
        let known = local.network.channel(&content.channel);
        if known.is_none_or(|known| known.followed.is_some()) {
            lines.extend(self.trusted_lines());
        }
        lines
    }

    /// The problem of a block that conflicts with a channel that our files define; `None` if it may
    /// be imported. Such a channel takes no later block, and another genesis block only if it is
    /// shared.
    pub(super) fn refusal(&self, local: LocalState<'_>) -> Result<Option<Problem>, Stop> {
        let name = &self.received.content.channel;
        let known = local.network.channel(name);
        let Some(known) = known.filter(|known| known.followed.is_none()) else {
            return Ok(None);
        };
        let (message, help) = if self.received.content.number > 0 {
            (
                format!("`{name}` needs no newer block, because its profile describes it"),
                "edit the profile in configtx.yaml instead",
            )
        } else if known.created_by == CreatedBy::Block && channel::shared_with(known).is_some()
            || local.blocks.read(known.file().as_ref())?.as_ref() == Some(&self.received.bytes)
        {
            return Ok(None);
        } else {
            (
                format!("this block would replace your own channel `{name}`"),
                "a peer can join only one channel with a name; if yours has never run, give it \
                 another name in network.yaml",
            )
        };
        let problem = Problem::new(Code::ImportConflict, message).at(&self.place);
        Ok(Some(problem.at(&known.place).help(help)))
    }

    /// Reports a later block that gives one of our orgs other CAs. The others may have replaced
    /// theirs.
    fn check_own_orgs(&self, local: LocalState<'_>) -> Result<Vec<Problem>, Stop> {
        let own = &local.network.orgs;
        let mut content = first_blocks::without_namesakes(&self.received.content, local)?;
        content
            .orgs
            .retain(|org| own.iter().any(|own| own.msp_id == org.msp_id));
        let found = first_blocks::check_roots(&content, local, &[])?;
        Ok(found
            .into_iter()
            .map(|problem| problem.at(&self.place))
            .collect())
    }

    /// The problem that asks for consent to what a later block changes from the `known` one. `None`
    /// if it changes no trust, or the user has accepted its fingerprint.
    fn check_trust(&self, known: &BlockContent, local: LocalState<'_>) -> Option<Problem> {
        let mut lines = additions(&self.received.content, Some(known));
        let orderers = self.received.content.orderers();
        for address in known
            .orderers()
            .keys()
            .filter(|old| !orderers.contains_key(*old))
        {
            let mut line = format!("no orderer at {} any more", address.escape_debug());
            // The address of our own node is never redirected.
            let parsed = address.parse().ok();
            if parsed.is_none_or(|address| local.network.node_at(&address).is_none()) {
                line += ", so your peers redirect that address in all their channels";
            }
            lines.insert(line);
        }
        if self.received.content.lock_entry().bft != known.lock_entry().bft {
            lines.insert("another type of consensus".to_owned());
        }
        if self.received.content.number < known.number {
            lines.insert(format!("it is older than your block {}", known.number));
        }
        if lines.is_empty() || local.trusts(&self.fingerprint) {
            return None;
        }
        let message = format!(
            "this block changes whom your peers trust in `{}`",
            known.channel
        );
        let lines: Vec<_> = lines.into_iter().collect();
        let help = trust::ask_for_checksum(&self.fingerprint);
        let problem = Problem::new(Code::NewTrust, message).at(&self.place);
        Some(problem.help(format!("{help}:\n{}", lines.join("\n"))))
    }
}

/// Lines that describe the CAs, administrators and orderers that a block has beyond an earlier one.
fn additions(block: &BlockContent, earlier: Option<&BlockContent>) -> BTreeSet<String> {
    let known: BTreeMap<_, _> = earlier.iter().flat_map(|earlier| earlier.msps()).collect();
    let nothing = MspFolder::default();
    let mut lines = BTreeSet::new();
    for (id, msp) in block.msps() {
        for trusted in msp.trusted_beyond(known.get(&id).unwrap_or(&nothing)) {
            lines.insert(format!("`{}` has the {trusted}", id.escape_debug()));
        }
    }
    let known = earlier.map(BlockContent::orderers).unwrap_or_default();
    for (address, roots) in block.orderers() {
        if known.get(&address).is_none_or(|known| known.id != roots.id) {
            lines.insert(format!("an orderer at {}", address.escape_debug()));
        }
    }
    lines
}

/// The blocks that are kept of an imported channel: its genesis block and its newest config block.
#[derive(Clone, Debug)]
struct Blocks {
    first: ReceivedBlock,
    newest: ReceivedBlock,
}

/// The imported channels that an import adds or changes.
#[derive(Clone, Debug, Default)]
pub(super) struct Channels {
    changed: BTreeMap<String, Blocks>,
    /// The names of the imported channels that network.yaml does not list.
    pub unlisted: BTreeSet<String>,
    orderers: OrdererHistory,
}

impl Channels {
    /// Compares the genesis blocks in `first` and the `later` config blocks with the channels that
    /// were imported before. Reports conflicts, and new trust that the user has not accepted.
    pub(super) fn read(
        first: &[SentBlock],
        mut later: Vec<SentBlock>,
        local: LocalState<'_>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let stored = stored(local)?;
        let mut changed = BTreeMap::new();
        let mut places = BTreeMap::new();
        for block in first {
            let name = &block.received.content.channel;
            let received = block.received.clone();
            let known = stored
                .get(name)
                .filter(|known| known.first.bytes == block.received.bytes);
            let blocks = Blocks {
                newest: known.map_or(&received, |known| &known.newest).clone(),
                first: received,
            };
            changed.insert(name.clone(), blocks);
            places.insert(name.clone(), block.place.clone());
        }

        later.sort_by_key(|block| block.received.content.number);
        for block in later {
            let name = &block.received.content.channel;
            let Some(mut blocks) = changed.get(name).or(stored.get(name)).cloned() else {
                let message = format!(
                    "this is block {} of `{name}`, but peers join with its genesis block",
                    block.received.content.number
                );
                let help = "ask the sender also for the block from `peer channel fetch 0`, and \
                            import both files";
                problems.report_at(Code::NotAGenesisBlock, &block.place, message, help);
                continue;
            };
            problems.extend(block.check_own_orgs(local)?);
            let rights = control::check(&block, Some(&blocks.newest.content), local)?;
            problems.extend(rights.into_iter().map(|problem| problem.at(&block.place)));
            problems.extend(block.check_trust(&blocks.newest.content, local));
            blocks.newest = block.received.clone();
            changed.insert(name.clone(), blocks);
            places.insert(name.clone(), block.place);
        }

        for (name, Blocks { newest, .. }) in &changed {
            if first_blocks::is_followable(&newest.content, local)?
                && let Some(problem) = newest.content.check_addresses(local.network)
            {
                problems.push(problem.at_all(places.get(name).cloned()));
            }
        }

        // A channel that network.yaml no longer lists cannot cause a conflict.
        let mut all = stored;
        all.retain(|name, _| local.network.channel(name).is_some());
        let before = history(&all, local);
        all.extend(changed.clone());
        let orderers = history(&all, local);
        for (name, place) in &places {
            if let Some((other, address)) = before.lost_override(&orderers, name) {
                let message = format!(
                    "`{name}` uses {address}, which your peers redirect as a former orderer of `{other}`"
                );
                let help = format!(
                    "if both channels have the same orderers, import the newest config block of each \
                     in one command; otherwise ask who runs that orderer: if it really serves `{name}`, \
                     remove `{other}` from network.yaml, repeat this command, and list `{other}` again"
                );
                problems.report_at(Code::ImportConflict, place, message, help);
                break;
            }
        }
        let mut unlisted: BTreeSet<_> = changed.keys().cloned().collect();
        unlisted.retain(|name| local.network.channel(name).is_none());
        Ok(Self {
            changed,
            unlisted,
            orderers,
        })
    }

    /// Records the imported channels, and how their orderers have changed, in the lock file.
    pub(super) fn remember(&self, lock: &mut Lock) {
        for (name, Blocks { first, newest }) in &self.changed {
            let mut entry = ImportedChannel {
                block: channel::sha256(&first.bytes),
                ..newest.content.lock_entry()
            };
            if newest.content.number > 0 {
                entry.newest = channel::sha256(&newest.bytes);
            }
            lock.imported_channels.insert(name.clone(), entry);
        }
        self.orderers.remember(lock);
    }

    /// Whether any of these channels has a config block that is newer than its genesis block.
    pub(super) fn has_newer_blocks(&self) -> bool {
        self.newer_blocks().next().is_some()
    }

    fn newer_blocks(&self) -> impl Iterator<Item = &ReceivedBlock> {
        let all = self.changed.values().map(|blocks| &blocks.newest);
        all.filter(|block| block.content.number > 0)
    }

    /// Saves the newest blocks, and returns the files that have changed. An earlier one is not
    /// kept, because the channel's ledger has it.
    pub(super) fn store(&self, store: &Store) -> Result<Vec<String>, Stop> {
        let mut made = Vec::new();
        for block in self.newer_blocks() {
            let file = channel::newest_file(&block.content.channel);
            match store.read(&file)? {
                Some(known) if known == block.bytes => continue,
                Some(_) => store.replace(&file, &block.bytes)?,
                None => store.add(&file, &block.bytes, FileMode::Public)?,
            }
            made.push(store.path(&file).display().to_string());
        }
        if !made.is_empty() {
            store.sync_to_disk()?;
        }
        Ok(made)
    }
}

/// The blocks of the channels that were imported before. A lost newer block does not count, so that
/// an import can replace it.
fn stored(local: LocalState<'_>) -> Result<BTreeMap<String, Blocks>, Stop> {
    let mut all = BTreeMap::new();
    for name in local.lock.imported_channels.keys() {
        let Some(imported) = local.lock.imported(name) else {
            continue;
        };
        let stored = local.blocks.read(format!("{name}.block").as_ref())?;
        let bytes = channel::as_created(stored.unwrap_or_default());
        let Ok(content) = channel::read_genesis_block(&bytes) else {
            continue;
        };
        let first = ReceivedBlock { bytes, content };
        let newest = channel::stored_newest(name, imported, &first.bytes, local.blocks)?;
        let newest = newest.unwrap_or_else(|| first.clone());
        all.insert(name.clone(), Blocks { first, newest });
    }
    Ok(all)
}

/// The orderers of these channels, except those that have a profile.
fn history(channels: &BTreeMap<String, Blocks>, local: LocalState<'_>) -> OrdererHistory {
    let mut history = OrdererHistory::new(local.network);
    for (name, Blocks { first, newest }) in channels {
        let known = local.network.channel(name);
        if known.is_none_or(|known| known.followed.is_some()) {
            let later = local.lock.orderer_history.get(name).cloned();
            let (first, newest) = (first.content.orderers(), newest.content.orderers());
            history.follow(name, first, later.unwrap_or_default(), newest);
        }
    }
    history
}
