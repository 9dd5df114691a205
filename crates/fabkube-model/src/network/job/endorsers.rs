//! Who endorses the first call of a chaincode.

use super::elsewhere;
use super::variables::with_peers;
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
    let Some(application) = application else {
        return Vec::new();
    };
    let Some(policy) = application.endorsement(of.endorsement.as_ref()) else {
        return Vec::new();
    };
    let named = policy.msp_ids();
    let mut asked: Vec<&MemberOrg> = Vec::new();
    for candidate in &application.orgs {
        let is_endorsed = application.is_endorsed(policy, &|member| {
            member.org().is_some_and(|org| of.orgs.contains(&org))
                || asked.iter().any(|other| other.msp_id == member.msp_id)
        });
        if is_endorsed {
            break;
        }
        let counts = named.is_empty() || named.contains(candidate.msp_id.as_str());
        if counts && elsewhere::is_reached(candidate) {
            asked.push(candidate);
        }
    }
    asked.into_iter().map(elsewhere::name).collect()
}
