//! Checks who controls this party's own organizations in a block that others have sent.

use crate::first_blocks::disambiguate_orderer_msp_ids;
use crate::local_state::LocalState;
use fabkube_channel::{BlockContent, ForeignRight, OwnOrg};
use fabkube_crypto::{MspFolder, archived_msps};
use fabkube_diagnostics::{Code, Problem, Stop, advice};

/// A problem for each of our organizations over which a block gives rights that our files do not
/// grant. They are warnings if the user trusts the block's fingerprint. `previous_block` is the
/// channel's newest block so far.
pub(crate) fn foreign_rights_problems(
    block: &BlockContent,
    block_fingerprint: &str,
    previous_block: Option<&BlockContent>,
    local: LocalState<'_>,
) -> Result<Vec<Problem>, Stop> {
    let block = disambiguate_orderer_msp_ids(block, local)?;
    let previous_block = previous_block
        .map(|previous_block| disambiguate_orderer_msp_ids(previous_block, local))
        .transpose()?;

    let mut problems = Vec::new();
    for own_org in read_own_orgs(&block.channel, local)? {
        let rights = block.foreign_rights(&[own_org], previous_block.as_ref());
        let Some(ForeignRight { msp_id, .. }) = rights.first() else {
            continue;
        };

        let message = format!(
            "this block of `{}` gives rights over `{msp_id}` that your files do not grant",
            block.channel
        );
        let is_trusted = local.trusts(block_fingerprint);
        let code = if is_trusted {
            Code::ForeignRightsInBlock
        } else {
            Code::NewTrust
        };

        let mut help = ForeignRight::correction_advice(msp_id);
        if !is_trusted {
            help += advice!(
                "; a block never changes, so to import this one anyway, add \
                 `--trust {block_fingerprint}`"
            );
        }
        let rights_text = rights
            .iter()
            .map(|right| right.text.as_str())
            .collect::<Vec<_>>()
            .join("\n");
        help += advice!(":\n{rights_text}");
        problems.push(Problem::new(code, message).help(help));
    }
    Ok(problems)
}

/// The organizations of this party, as its files define them for a channel.
fn read_own_orgs(channel_name: &str, local: LocalState<'_>) -> Result<Vec<OwnOrg>, Stop> {
    let channel_orgs: Vec<_> = local
        .network
        .channel(channel_name)
        .into_iter()
        .flat_map(|channel| channel.config.orgs())
        .map(|(_group_path, definition)| definition)
        .collect();

    let mut own_orgs = Vec::new();
    for org in &local.network.orgs {
        let mut org_definitions: Vec<_> = channel_orgs
            .iter()
            .copied()
            .filter(|definition| definition.local_org_id() == Some(org.id))
            .collect();
        // If the channel does not list the org, fall back to its entry in configtx.yaml.
        if org_definitions.is_empty()
            && let Some(configtx_org) = local
                .local_configtx_orgs
                .iter()
                .find(|definition| definition.local_org_id() == Some(org.id))
        {
            org_definitions.push(configtx_org);
        }

        let msp = MspFolder::read_unchecked(local.key_store, &org.dir().join("msp"))?;
        let former_msps = archived_msps(local.key_store, org)?;
        own_orgs.push(OwnOrg::new(&org.msp_id, &org_definitions, msp, former_msps));
    }
    Ok(own_orgs)
}
