//! The blocks of a channel that belongs to other companies: its genesis block, and the newest
//! configuration that they have sent.

use super::genesis::{
    BlockContent, ReceivedBlock, read_config_block, sha256, without_peer_metadata,
};
use super::overrides::{Endpoints, TlsRoots, orderer_endpoints};
use crate::config::consensus::is_bft;
use crate::config::orgs::{all_orgs, msp_id_of, msp_of};
use crate::config::validation::read_only_members;
use fabkube_crypto::Certificate;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, ValuesFile, advice, command};
use fabkube_network::{Channel, Network};
use fabkube_project::lock::{self, ImportedChannel};
use fabkube_project::store::Store;
use fabric_proto::configuration::Capabilities;
use std::path::PathBuf;

/// The longest name of an imported channel, in bytes. File names have at most 255 bytes, and those
/// of blocks have a suffix.
const MAX_CHANNEL_NAME_LENGTH: usize = 200;

/// The approximate size of an orderer's entry in a connection profile, in bytes, without the TLS
/// CAs that it repeats.
const ORDERER_ENTRY_SIZE: usize = 1 << 10;
/// The most bytes that a channel's orderers may take in a connection profile. Real channels stay
/// far below this limit.
const MAX_ORDERERS_SIZE: usize = 4 << 20;

/// The file of the newest config block, as `peer channel fetch config` names it. No genesis block
/// has such a name, because the names of channels have no underscore.
pub fn newest_block_file(channel: &str) -> PathBuf {
    format!("{channel}_config.block").into()
}

/// An orderer in the newest imported block of a channel that belongs to other companies.
#[derive(Clone, Debug)]
pub struct ImportedOrderer {
    pub channel: String,
    /// The number of the block that lists the orderer.
    pub block_number: u64,
    /// The address at which peers and clients dial the orderer, as `HOST:PORT`.
    pub address: String,
    pub roots: TlsRoots,
}

impl BlockContent {
    pub(super) fn imported_orderers(&self) -> impl Iterator<Item = ImportedOrderer> {
        self.orderer_endpoints()
            .into_iter()
            .map(|(address, roots)| ImportedOrderer {
                channel: self.channel.clone(),
                block_number: self.number,
                address,
                roots,
            })
    }

    /// The addresses at which peers and clients dial the block's orderers, each with its TLS CAs.
    pub fn orderer_endpoints(&self) -> Endpoints {
        orderer_endpoints(&self.group)
    }

    /// Whether peers can join the channel.
    pub fn can_peers_join(&self) -> bool {
        let has_section = |section| self.group.groups.contains_key(section);
        has_section("Application")
            && !has_section("Consortiums")
            && !self.orderer_endpoints().is_empty()
    }

    /// Why a block from another company is unsafe to use in files, output or nodes; `None` if it is
    /// safe.
    pub fn rejection_reason(&self) -> Option<&'static str> {
        let has_printable_msp_ids = || {
            all_orgs(&self.group)
                .filter_map(msp_id_of)
                .all(|msp_id| msp_id.chars().all(|c| c.is_ascii_graphic() || c == ' '))
        };
        if self.channel.len() > MAX_CHANNEL_NAME_LENGTH || !has_printable_msp_ids() {
            return Some("the channel's name is too long, or an MSP ID has odd characters");
        }

        for msp in all_orgs(&self.group).filter_map(msp_of) {
            if msp.root_certs.is_empty() {
                return Some("one of its members has no CA");
            }
            let has_invalid_tls_ca = msp
                .tls_root_certs
                .iter()
                .chain(&msp.tls_intermediate_certs)
                .any(|pem| Certificate::parse(pem).is_err());
            if has_invalid_tls_ca {
                return Some("one of its TLS CAs is not a certificate");
            }
        }

        let size_in_connection_profile: usize = self
            .orderer_endpoints()
            .into_values()
            .map(|roots| roots.pem.len() + ORDERER_ENTRY_SIZE)
            .sum();
        (size_in_connection_profile > MAX_ORDERERS_SIZE)
            .then_some("it has too many orderers or TLS CAs")
    }

    /// The channel's entry for the lock file: its members and whether it uses BFT, without the
    /// digests of blocks.
    pub fn lock_entry(&self) -> ImportedChannel {
        ImportedChannel {
            members: all_orgs(&self.group).filter_map(msp_id_of).collect(),
            read_only_members: read_only_members(&self.group).0,
            bft: is_bft(&self.group),
            ..ImportedChannel::default()
        }
    }

    /// A capability that the network's peers lack. They would crash when they reach it.
    fn unsupported_capability(&self, network: &Network) -> Option<String> {
        let root_path: &[&str] = &[];
        // Peers do not need the capabilities of the `Orderer` group.
        for group_path in [root_path, &["Application"]] {
            let required: Capabilities = self
                .group
                .group_at(group_path)?
                .value("Capabilities")
                .unwrap_or_default();
            let unsupported_name = required
                .capabilities
                .into_keys()
                .find(|name| !network.fabric_version.has_capability(group_path, name));
            if unsupported_name.is_some() {
                return unsupported_name;
            }
        }
        None
    }
}

/// The newest block of an imported channel; `None` if its file is missing or has changed. `genesis`
/// is its genesis block.
pub fn stored_newest_block(
    channel_name: &str,
    lock_entry: &ImportedChannel,
    genesis: &[u8],
    store: &Store,
) -> Result<Option<ReceivedBlock>, Stop> {
    let locked_hash = &lock_entry.newest_config_hash;
    let is_genesis_newest = locked_hash.is_empty();
    let bytes = if is_genesis_newest {
        Some(genesis.to_vec())
    } else {
        store
            .read(&newest_block_file(channel_name))?
            .filter(|bytes| sha256(bytes) == *locked_hash)
    };

    Ok(bytes.and_then(|bytes| {
        let content = read_config_block(&bytes).ok()?;
        (content.channel == channel_name).then_some(ReceivedBlock { bytes, content })
    }))
}

/// Reads the newest imported block of a channel that belongs to other companies; `None` for other
/// channels. `genesis` is its genesis block. Reports a missing or changed file, which also gives
/// `None`, an entry in the lock file that the blocks contradict, and a capability that the peers
/// lack.
pub(super) fn read_newest_block(
    channel: &Channel,
    genesis: &[u8],
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<Option<ReceivedBlock>, Stop> {
    let Some(lock_entry) = &channel.followed else {
        return Ok(None);
    };
    let name = &channel.name;
    let Some(newest_block) = stored_newest_block(name, lock_entry, genesis, store)? else {
        let message = format!("this is not the block of `{name}` that `fabkube.lock` lists");
        let help = advice!(
            "restore the file from git, or import the channel's newest config block: {}",
            command::fabkube("import FILE")
        );
        let place = Place::file(&store.path(&newest_block_file(name)));
        problems.report_at(Code::ChangedBlock, &place, message, help);
        return Ok(None);
    };

    if let Some(field) =
        mismatched_lock_field(name, lock_entry, genesis, &newest_block.content, store)?
    {
        let message = format!(
            "`importedChannels.{name}.{field}` in `fabkube.lock` does not match the channel's blocks"
        );
        let import_args = import_args_for_stored_blocks(channel, store)?;
        let help = advice!(
            "restore `fabkube.lock` from git; or, if these blocks are the right ones, run {}",
            command::fabkube(import_args)
        );
        problems.report_at(Code::ChangedBlock, &lock::place(), message, help);
    }

    if let Some(capability) = newest_block.content.unsupported_capability(network) {
        let message = format!(
            "peers of Fabric {} cannot join `{name}`, which has the capability `{capability}`",
            network.fabric_version
        );
        let help = advice!(
            "set `fabric.version` in {} to the release that the other members run",
            ValuesFile
        );
        problems.report_at(Code::UnsupportedCapability, &channel.place, message, help);
    }
    Ok(Some(newest_block))
}

fn import_args_for_stored_blocks(channel: &Channel, store: &Store) -> Result<String, Stop> {
    let files = [
        channel.artifact_file().into(),
        newest_block_file(&channel.name),
    ];
    let mut args = vec!["import".to_owned()];
    for file in files {
        if store.exists(&file)? {
            args.push(command::shell_quoted_path(store.path(&file).display()));
        }
    }
    Ok(args.join(" "))
}

/// The name of the first field in a channel's entry in the lock file that its blocks contradict.
/// The Job acts on this entry, and a pull request can edit it without changing a redacted manifest.
fn mismatched_lock_field(
    channel_name: &str,
    lock_entry: &ImportedChannel,
    genesis: &[u8],
    newest_block: &BlockContent,
    store: &Store,
) -> Result<Option<&'static str>, Stop> {
    let lock_lists_only_genesis = lock_entry.newest_config_hash.is_empty();
    let is_block_after_genesis = |bytes: Vec<u8>| {
        read_config_block(&bytes)
            .is_ok_and(|block| block.channel == channel_name && block.number > 0)
    };
    let has_unlisted_block = lock_lists_only_genesis
        && store
            .read(&newest_block_file(channel_name))?
            .is_some_and(is_block_after_genesis);

    let expected_entry = newest_block.lock_entry();
    let genesis_hash = sha256(&without_peer_metadata(genesis.to_vec()));
    let mismatched_field = if lock_entry.genesis_hash != genesis_hash {
        Some("block")
    } else if has_unlisted_block {
        Some("newest")
    } else if lock_entry.members != expected_entry.members {
        Some("members")
    } else if lock_entry.bft != expected_entry.bft {
        Some("bft")
    } else {
        None
    };
    Ok(mismatched_field)
}

/// Reads the orderers of all channels that belong to other companies from the store, for a command
/// that reads no other block.
pub fn imported_orderers(
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<Vec<ImportedOrderer>, Stop> {
    let mut orderers = Vec::new();
    for channel in &network.channels {
        if channel.followed.is_none() {
            continue;
        }
        // A missing block reads as empty, and is reported because it does not match the lock file.
        let genesis = store
            .read(channel.artifact_file().as_ref())?
            .unwrap_or_default();
        if let Some(block) = read_newest_block(channel, &genesis, network, store, problems)? {
            orderers.extend(block.content.imported_orderers());
        }
    }
    problems.stop_on_errors()?;
    Ok(orderers)
}

/// The problem of a command that would create the genesis block of a followed channel.
pub fn missing_followed_block_problem(channel: &Channel) -> Problem {
    let message = format!(
        "`{}` belongs to other companies, so fabkube creates no block or transaction for it",
        channel.name
    );
    let help = advice!(
        "get its genesis block from a member, and run {}; then {} joins your peers, and sets their \
         anchor peers",
        command::fabkube("import FILE"),
        command::apply()
    );
    Problem::new(Code::MissingSharedBlock, message)
        .at(&channel.place)
        .help(help)
}
