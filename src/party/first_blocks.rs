//! Checks genesis blocks from other parties: they must belong to the named channel, and agree with this party about organizations.

use super::PartyChannel;
use super::organization::Organization;
use crate::channel::{self, FirstBlock};
use crate::crypto::MspFolder;
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::lock;
use crate::network::populate::elsewhere;
use crate::network::{Network, OrgKind};
use crate::store::{Generate, Store};
use crate::yaml::Spanned;
use std::path::Path;

/// Reads a genesis block, and checks that it belongs to the named channel.
pub(super) fn check(
    channel: &Spanned<PartyChannel>,
    bytes: &[u8],
    problems: &mut Problems,
) -> Option<FirstBlock> {
    let Spanned {
        value: PartyChannel { name, .. },
        place,
    } = channel;
    let (code, message) = match channel::first_block(bytes) {
        Ok(first) if first.channel != *name => (
            Code::FK0405,
            format!(
                "this genesis block belongs to channel `{}`, not to `{name}`",
                first.channel
            ),
        ),
        Ok(first) if first.orgs.is_empty() => (
            Code::FK0404,
            format!("the genesis block of `{name}` contains no organization"),
        ),
        Ok(first) => return Some(first),
        Err(reason) => (
            Code::FK0404,
            format!("the file does not contain a genesis block for channel `{name}`: {reason}"),
        ),
    };
    problems.push(
        Problem::new(code, message)
            .at(place)
            .help("ask the sender for the file again"),
    );
    None
}

/// The problem of a block that differs from the one in the lock file, which no longer exists here: the next run would reject it.
pub(super) fn other_than_locked(first: &FirstBlock, place: &Place) -> Problem {
    let message = format!(
        "`fabkube.lock` lists another genesis block for channel `{}`, but that block was not found",
        first.channel
    );
    Problem::new(Code::FK0915, message).at(&lock::place()).at(place).help(
        "restore that block from git or a backup; or, to use the imported block, delete the channel's two lines from `channels` in `fabkube.lock` \
        (`fabkube explain parties`)",
    )
}

/// Reports blocks that contain other CAs for an organization than this party knows.
pub(super) fn check_roots(
    begun: &[(FirstBlock, Place)],
    network: &Network,
    others: &[Spanned<Organization>],
    keys: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut folders: Vec<(&str, MspFolder)> = others
        .iter()
        .map(|other| (other.msp_id.as_str(), other.msp()))
        .collect();
    for org in &network.orgs {
        folders.push((
            &org.msp_id,
            MspFolder::read(keys, &org.dir().join("msp"), problems)?,
        ));
    }
    // External organizations that this party knows already.
    for (member, dir) in [OrgKind::Orderer, OrgKind::Peer]
        .into_iter()
        .flat_map(|kind| elsewhere::orgs(network, kind))
    {
        folders.push((
            &member.msp_id,
            MspFolder::read(&Store::open(dir, Generate::Never), Path::new(""), problems)?,
        ));
    }
    for (first, place) in begun {
        for org in &first.orgs {
            let known = folders
                .iter()
                .filter(|(id, folder)| *id == org.msp_id && !folder.cacerts.is_empty());
            for kind in known.flat_map(|(_, folder)| org.others_than(folder)) {
                let message = format!(
                    "the genesis block of channel `{}` contains another {kind} for `{}` than your files",
                    first.channel, org.msp_id
                );
                problems.push(Problem::new(Code::FK0407, message).at(place).help(
                    "the block belongs to another network, or somebody has changed it: ask the company that created the channel, for example by phone",
                ));
            }
        }
    }
    Ok(())
}
