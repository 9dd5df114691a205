//! Who endorses the first call of a chaincode.

use super::elsewhere;
use super::steps::with_peers;
use crate::network::{ChaincodeChannel, MemberOrg, Network};

/// The orgs that endorse transactions: those here that run the chaincode, and external ones if
/// these are too few.
pub(super) fn endorsers(network: &Network, of: &ChaincodeChannel) -> String {
    let orgs = with_peers(network, &of.orgs).map(|org| org.name.clone());
    orgs.chain(others_needed(network, of))
        .collect::<Vec<_>>()
        .join(" ")
}

/// The external orgs that must endorse too because those here are too few: as many as needed, in
/// the order of the channel.
fn others_needed(network: &Network, of: &ChaincodeChannel) -> Vec<String> {
    let application = network
        .channel(&of.name)
        .and_then(|channel| channel.config.application.as_ref());
    let policy = application.and_then(|application| {
        Some((
            application,
            application.endorsement(of.endorsement.as_ref())?,
        ))
    });
    let Some((application, policy)) = policy else {
        return Vec::new();
    };
    let named = policy.msp_ids();
    let may_help = |member: &&MemberOrg| named.is_empty() || named.contains(member.msp_id.as_str());
    let mut left = application
        .orgs
        .iter()
        .filter(|member| elsewhere::is_reached(member))
        .filter(may_help);
    let mut asked: Vec<&MemberOrg> = Vec::new();
    let is_ours = |member: &MemberOrg| member.org().is_some_and(|org| of.orgs.contains(&org));
    while !application.is_endorsed(policy, &|member| {
        is_ours(member) || asked.iter().any(|other| other.msp_id == member.msp_id)
    }) {
        let Some(other) = left.next() else { break };
        asked.push(other);
    }
    asked.into_iter().map(elsewhere::name).collect()
}
