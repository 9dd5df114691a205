//! Checks genesis blocks from other parties: they must belong to the named channel, and agree with
//! this party about organizations.

use crate::local_state::LocalState;
use crate::organization::Organization;
use crate::{PartyChannel, folder, trust};
use fabkube_channel::BlockContent;
use fabkube_crypto::{MspFolder, archived_msps};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_project::lock;
use fabkube_yaml::Spanned;
use std::collections::BTreeSet;
use std::path::Path;

/// Reads a genesis block from an export. If it is invalid, or belongs to another channel than the
/// named one, reports that and returns `None`.
pub(crate) fn read_and_validate(
    channel: &Spanned<PartyChannel>,
    bytes: &[u8],
    problems: &mut Problems,
) -> Option<BlockContent> {
    let name = &channel.name;
    let mut report = |code: Code, message: String| {
        let help = "ask the sender for the file again";
        problems.report_at(code, &channel.place, message, help);
    };

    let block = match fabkube_channel::read_genesis_block(bytes) {
        Ok(block) => block,
        Err(reason) => {
            let message =
                format!("the file does not contain a genesis block for channel `{name}`: {reason}");
            report(Code::NotAGenesisBlock, message);
            return None;
        }
    };

    if block.channel != *name {
        let message = format!(
            "this genesis block belongs to channel `{}`, not to `{name}`",
            block.channel
        );
        report(Code::BlockOfOtherChannel, message);
        return None;
    }
    if block.org_roots.is_empty() {
        let message = format!("the genesis block of `{name}` contains no organization");
        report(Code::NotAGenesisBlock, message);
        return None;
    }
    if let Some(reason) = block.rejection_reason() {
        let message = format!("invalid genesis block of `{name}`: {reason}");
        report(Code::NotAGenesisBlock, message);
        return None;
    }
    Some(block)
}

/// The problem of a block that differs from the one in the lock file, which no longer exists here:
/// the next run would reject it.
pub(crate) fn lock_conflict_problem(block: &BlockContent, place: &Place) -> Problem {
    let message = format!(
        "`fabkube.lock` lists another genesis block for channel `{}`, but that block was not found",
        block.channel
    );
    Problem::new(Code::ImportConflict, message)
        .at(&lock::place())
        .at(place)
        .help(
            "restore that block from git or a backup; or, to use the imported block, delete the \
             channel's two lines from `channels` in `fabkube.lock`",
        )
}

/// The problem of a genesis block whose `file` already has another one.
pub(crate) fn store_conflict_problem(file: &Path) -> Problem {
    let message = format!("a different `{}` already exists", file.display());
    Problem::new(Code::ImportConflict, message).help(
        "find out which block is right; if it is the imported one, and none of your nodes has \
         joined the channel, move the other block away, delete the channel's entry under \
         `channels` in `fabkube.lock`, and import again. If two companies run the same channel, \
         one of them must give it up (`fabkube explain FK0915`). If two different channels have \
         the same name, ask the sender to export only the shared channel: `fabkube export \
         --channel NAME`",
    )
}

/// Whether a block belongs to other companies, and none of our orgs orders for it. Otherwise, its
/// channel has a profile, or needs one.
pub(crate) fn is_run_by_others(block: &BlockContent, local: LocalState<'_>) -> Result<bool, Stop> {
    for org in &local.network.orgs {
        let msp = MspFolder::read_unchecked(local.key_store, &org.dir().join("msp"))?;
        if block.is_ordered_by(org, &msp, &[]) {
            return Ok(false);
        }
    }
    Ok(local.channel_with_own_profile(&block.channel).is_none())
}

/// A block to compare with the organizations that we know. If its orderers only have the MSP ID of
/// ours, such as `OrdererMSP`, they get another one.
pub(crate) fn disambiguate_orderer_msp_ids(
    block: &BlockContent,
    local: LocalState<'_>,
) -> Result<BlockContent, Stop> {
    let mut block = block.clone();
    if is_run_by_others(&block, local)? {
        for msp_id in local.network.orgs.iter().map(|org| &org.msp_id) {
            if block.is_orderer_only_msp_id(msp_id, local.network) {
                block.mark_orderer_org_foreign(msp_id);
            }
        }
    }
    Ok(block)
}

/// Returns a problem for each organization whose CAs or TLS CAs differ between a block and the
/// MSP folders that this party knows.
pub(crate) fn root_ca_problems(
    block: &BlockContent,
    local: LocalState<'_>,
    imported_orgs: &[Spanned<Organization>],
) -> Result<Vec<Problem>, Stop> {
    let block_kind = if block.number == 0 {
        "genesis"
    } else {
        "config"
    };

    let mut problems = Vec::new();
    for org_roots in &block.org_roots {
        // Former CAs pass this check. Anybody can claim one, so `trust::unknown_keys_problem` still
        // asks the user to confirm it.
        let former_cas = claimed_and_archived_cas(&org_roots.msp_id, local, imported_orgs)?;
        let known_msps = trust::known_msp_folders(&org_roots.msp_id, local, imported_orgs)?;
        let mismatched_ca_kind = known_msps.iter().find_map(|msp| {
            org_roots
                .mismatched_ca_kinds(msp, &former_cas)
                .into_iter()
                .next()
        });
        if let Some(ca_kind) = mismatched_ca_kind {
            let message = format!(
                "the {block_kind} block of channel `{}` contains another {ca_kind} for `{}` than \
                 your files",
                block.channel, org_roots.msp_id
            );
            let mut help = "the block belongs to another network, or somebody has changed it: ask \
                            the company that created the channel, for example by phone"
                .to_owned();
            let belongs_to_other_party = local.channel_with_own_profile(&block.channel).is_none();
            if belongs_to_other_party {
                help = format!("{}; otherwise, {help}", fabkube_channel::SAME_MSP_ID_HELP);
            }
            problems.push(Problem::new(Code::BlockWithOtherCas, message).help(help));
        }
    }
    Ok(problems)
}

/// The fingerprints of the CAs that an MSP had before, according to exports and the store.
fn claimed_and_archived_cas(
    msp_id: &str,
    local: LocalState<'_>,
    imported_orgs: &[Spanned<Organization>],
) -> Result<Vec<String>, Stop> {
    let mut fingerprints: Vec<_> = imported_orgs
        .iter()
        .filter(|org| org.msp_id == msp_id)
        .flat_map(|org| org.former_cas.clone())
        .collect();

    for own_org in local.network.orgs.iter().filter(|org| org.msp_id == msp_id) {
        let former_msps = archived_msps(local.key_store, own_org)?;
        let former_keys = former_msps.iter().flat_map(MspFolder::trusted_keys);
        fingerprints.extend(former_keys.map(|key| key.fingerprint));
    }

    let archived_external_cas = folder::former_ca_fingerprints(msp_id, local, imported_orgs)?;
    fingerprints.extend(archived_external_cas);
    Ok(fingerprints)
}

/// Warns of a new block that lacks organizations of this party: those that its files have in the
/// channel, or else all of them.
pub(crate) fn missing_own_orgs_problem(
    block: &BlockContent,
    local: LocalState<'_>,
) -> Option<Problem> {
    let is_in_block = |msp_id: &str| block.org_roots.iter().any(|org| org.msp_id == msp_id);
    let mut expected_msp_ids: BTreeSet<&str> = local
        .network
        .channel(&block.channel)
        .into_iter()
        .flat_map(|channel| channel.config.orgs())
        .filter(|(_, channel_org)| channel_org.local_org_id().is_some())
        .map(|(_, channel_org)| channel_org.msp_id.as_str())
        .collect();

    let own_orgs = &local.network.orgs;
    let block_has_own_org = own_orgs.iter().any(|org| is_in_block(&org.msp_id));
    if expected_msp_ids.is_empty() && !block_has_own_org {
        // The files list none of our organizations in this channel, so guess which should join.
        expected_msp_ids = own_msp_ids_needing_membership(block, local);
    }

    let missing_msp_ids: Vec<&str> = expected_msp_ids
        .into_iter()
        .filter(|msp_id| !is_in_block(msp_id))
        .collect();
    let is_already_imported = local.lock.channels.contains_key(&block.channel);
    if missing_msp_ids.is_empty() || is_already_imported {
        return None;
    }

    let message = format!(
        "the genesis block of `{}` does not contain your `{}`",
        block.channel,
        missing_msp_ids.join("`, `")
    );
    let help = "if you join a running channel, a member has to add you, and you need to do nothing \
                more; if you should be a founder, ask for a new block before you apply";
    Some(Problem::new(Code::BlockWithoutOwnOrg, message).help(help))
}

/// The MSP IDs to expect in a channel for which the files list none of our organizations.
fn own_msp_ids_needing_membership<'a>(
    block: &BlockContent,
    local: LocalState<'a>,
) -> BTreeSet<&'a str> {
    let (orderer_only_ids, other_ids): (BTreeSet<_>, BTreeSet<_>) = local
        .network
        .orgs
        .iter()
        .map(|org| org.msp_id.as_str())
        .partition(|id| block.is_orderer_only_msp_id(id, local.network));
    // If the company has peers, its orderer orgs need not be members of another party's channel.
    if other_ids.is_empty() {
        orderer_only_ids
    } else {
        other_ids
    }
}
