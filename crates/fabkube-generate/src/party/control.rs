//! Checks who controls this party's own organizations in a block that others have sent.

use super::blocks::SentBlock;
use super::first_blocks::without_namesakes;
use super::import::LocalState;
use crate::channel::{BlockContent, ForeignRight, OwnOrg};
use crate::crypto::{MspFolder, former_msps};
use fabkube_model::advice;
use fabkube_model::diag::{Code, Problem, Stop};

/// A problem for each of our organizations over which a block gives rights that our files do not
/// grant. They are warnings if the user trusts the block. `known` is the channel's newest block so
/// far.
pub(super) fn check(
    block: &SentBlock,
    known: Option<&BlockContent>,
    local: LocalState<'_>,
) -> Result<Vec<Problem>, Stop> {
    let content = without_namesakes(&block.received.content, local)?;
    let known = known.map(|known| without_namesakes(known, local));
    let known = known.transpose()?;
    let mut problems = Vec::new();
    for org in own_orgs(&content.channel, local)? {
        let rights = content.foreign_rights(&[org], known.as_ref());
        let Some(ForeignRight { msp_id, .. }) = rights.first() else {
            continue;
        };
        let message = format!(
            "this block of `{}` gives rights over `{msp_id}` that your files do not grant",
            content.channel
        );
        let mut help = ForeignRight::request(msp_id);
        let fingerprint = &block.fingerprint;
        let code = if local.trusts(fingerprint) {
            Code::ForeignRightsInBlock
        } else {
            help += advice!(
                "; a block never changes, so to import this one anyway, add `--trust {fingerprint}`"
            );
            Code::NewTrust
        };
        let lines: Vec<_> = rights.iter().map(|right| &*right.text).collect();
        let lines = lines.join("\n");
        help += advice!(":\n{lines}");
        problems.push(Problem::new(code, message).help(help));
    }
    Ok(problems)
}

/// The organizations of this party, as its files define them for a channel.
fn own_orgs(channel: &str, local: LocalState<'_>) -> Result<Vec<OwnOrg>, Stop> {
    let channel = local.network.channel(channel);
    let members = channel.iter().flat_map(|channel| channel.config.orgs());
    let members: Vec<_> = members.map(|(_, member)| member).collect();

    let mut all = Vec::new();
    for org in &local.network.orgs {
        let mut entries = members.clone();
        entries.retain(|member| member.org() == Some(org.id));
        if entries.is_empty() {
            let mut definitions = local.definitions.iter();
            entries.extend(definitions.find(|entry| entry.org() == Some(org.id)));
        }
        let msp = MspFolder::read_unchecked(local.keys, &org.dir().join("msp"))?;
        let former = former_msps(local.keys, org)?;
        all.push(OwnOrg::new(&org.msp_id, &entries, msp, former));
    }
    Ok(all)
}
