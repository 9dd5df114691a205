//! Checks genesis blocks from other parties: they must belong to the named channel, and agree with
//! this party about organizations.

use super::import::LocalState;
use super::organization::Organization;
use super::{PartyChannel, folder, trust};
use crate::channel::{self, BlockContent};
use crate::crypto::{MspFolder, former_msps};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::lock;
use fabkube_model::yaml::Spanned;
use std::collections::BTreeSet;
use std::path::Path;

/// Reads a genesis block from an export. If it is invalid, or belongs to another channel than the
/// named one, reports that and returns `None`.
pub(super) fn check(
    channel: &Spanned<PartyChannel>,
    bytes: &[u8],
    problems: &mut Problems,
) -> Option<BlockContent> {
    let name = &channel.name;
    let place = &channel.place;
    let (code, message) = match channel::read_genesis_block(bytes) {
        Ok(first) if first.channel != *name => (
            Code::BlockOfOtherChannel,
            format!(
                "this genesis block belongs to channel `{}`, not to `{name}`",
                first.channel
            ),
        ),
        Ok(first) if first.orgs.is_empty() => (
            Code::NotAGenesisBlock,
            format!("the genesis block of `{name}` contains no organization"),
        ),
        Ok(first) => match first.defect() {
            None => return Some(first),
            Some(defect) => (
                Code::NotAGenesisBlock,
                format!("invalid genesis block of `{name}`: {defect}"),
            ),
        },
        Err(reason) => (
            Code::NotAGenesisBlock,
            format!("the file does not contain a genesis block for channel `{name}`: {reason}"),
        ),
    };
    let help = "ask the sender for the file again";
    problems.report_at(code, place, message, help);
    None
}

/// The problem of a block that differs from the one in the lock file, which no longer exists here:
/// the next run would reject it.
pub(super) fn other_than_locked(first: &BlockContent, place: &Place) -> Problem {
    let message = format!(
        "`fabkube.lock` lists another genesis block for channel `{}`, but that block was not found",
        first.channel
    );
    Problem::new(Code::ImportConflict, message)
        .at(&lock::place())
        .at(place)
        .help(
            "restore that block from git or a backup; or, to use the imported block, delete the \
             channel's two lines from `channels` in `fabkube.lock` (`fabkube explain parties`)",
        )
}

/// The problem of a genesis block whose `file` already has another one.
pub(super) fn other_than_stored(file: &Path) -> Problem {
    let message = format!("a different `{}` already exists", file.display());
    Problem::new(Code::ImportConflict, message).help(
        "find out which block is right; if it is the imported one, and none of your nodes has \
         joined the channel, move the other block away, delete the channel's entry under \
         `channels` in `fabkube.lock`, and import again. If two companies run the same channel, \
         one of them must give it up (`fabkube explain parties`). If two different channels have \
         the same name, ask the sender to export only the shared channel: `fabkube export \
         --channel NAME`",
    )
}

/// Whether no profile of ours defines a block's channel, so that we can only follow it.
fn is_of_others(block: &BlockContent, local: LocalState<'_>) -> bool {
    let known = local.network.channel(&block.channel);
    known.is_none_or(|known| known.followed.is_some())
}

/// Whether a block belongs to other companies, and none of our orgs orders for it. Otherwise, its
/// channel has a profile, or needs one.
pub(super) fn is_followable(block: &BlockContent, local: LocalState<'_>) -> Result<bool, Stop> {
    for org in &local.network.orgs {
        let msp = MspFolder::read_unchecked(local.keys, &org.dir().join("msp"))?;
        if block.is_ordered_by(org, &msp, &[]) {
            return Ok(false);
        }
    }
    Ok(is_of_others(block, local))
}

/// A block to compare with the organizations that we know. If its orderers only have the MSP ID of
/// ours, such as `OrdererMSP`, they get another one.
pub(super) fn without_namesakes(
    block: &BlockContent,
    local: LocalState<'_>,
) -> Result<BlockContent, Stop> {
    let mut block = block.clone();
    if is_followable(&block, local)? {
        for id in local.network.orgs.iter().map(|org| &org.msp_id) {
            if block.may_share(id, local.network) {
                block.disown(id);
            }
        }
    }
    Ok(block)
}

/// Returns a problem for each organization whose CAs or TLS CAs differ between a block and the
/// MSP folders that this party knows.
pub(super) fn check_roots(
    first: &BlockContent,
    local: LocalState<'_>,
    imported: &[Spanned<Organization>],
) -> Result<Vec<Problem>, Stop> {
    let which = if first.number == 0 {
        "genesis"
    } else {
        "config"
    };
    let mut found = Vec::new();
    for org in &first.orgs {
        // Anybody can claim a former CA, so [`trust::check_block`] still asks the user.
        let same = imported.iter().filter(|other| other.msp_id == org.msp_id);
        let mut former: Vec<_> = same.flat_map(|other| other.former_cas.clone()).collect();
        for own in local
            .network
            .orgs
            .iter()
            .filter(|own| own.msp_id == org.msp_id)
        {
            let kept = former_msps(local.keys, own)?;
            former.extend(
                kept.iter()
                    .flat_map(MspFolder::trusted)
                    .map(|old| old.fingerprint),
            );
        }
        former.extend(folder::former_cas(&org.msp_id, local, imported)?);
        if let Some(kind) = trust::known_msp_folders(&org.msp_id, local, imported)?
            .iter()
            .flat_map(|known| org.mismatched_ca_kinds(known, &former))
            .next()
        {
            let message = format!(
                "the {which} block of channel `{}` contains another {kind} for `{}` than your \
                 files",
                first.channel, org.msp_id
            );
            let mut help = "the block belongs to another network, or somebody has changed it: ask \
                            the company that created the channel, for example by phone"
                .to_owned();
            if is_of_others(first, local) {
                help = format!("{}; otherwise, {help}", channel::SAME_ID);
            }
            found.push(Problem::new(Code::BlockWithOtherCas, message).help(help));
        }
    }
    Ok(found)
}

/// Warns of a new block that lacks organizations of this party: those that its files have in the
/// channel, or else all of them.
pub(super) fn check_members(first: &BlockContent, local: LocalState<'_>) -> Option<Problem> {
    let is_in_block = |id: &&str| first.orgs.iter().any(|org| org.msp_id == *id);
    let channel = local.network.channel(&first.channel);
    let members = channel.iter().flat_map(|channel| channel.config.orgs());
    let own = members.filter(|(_, member)| member.org().is_some());
    let mut expected: BTreeSet<&str> = own.map(|(_, member)| member.msp_id.as_str()).collect();
    let all = local.network.orgs.iter().map(|org| org.msp_id.as_str());
    if expected.is_empty() && !all.clone().any(|id| is_in_block(&id)) {
        expected.extend(all);
        // A company with peers needs no place for its own orderers in the channels of others.
        if expected
            .iter()
            .any(|id| !first.may_share(id, local.network))
        {
            expected.retain(|id| !first.may_share(id, local.network));
        }
    }
    expected.retain(|id| !is_in_block(id));
    if expected.is_empty() || local.lock.channels.contains_key(&first.channel) {
        return None;
    }

    let missing: Vec<&str> = expected.into_iter().collect();
    let message = format!(
        "the genesis block of `{}` does not contain your `{}`",
        first.channel,
        missing.join("`, `")
    );
    let help = "if you join a running channel, a member has to add you, and you need to do nothing \
                more; if you should be a founder, ask for a new block before you apply";
    Some(Problem::new(Code::BlockWithoutOwnOrg, message).help(help))
}
