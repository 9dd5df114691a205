//! Tells the scripts who has to endorse. They only count the peers that are ready.

use super::elsewhere;
use super::variables::with_peers;
use crate::network::{ApplicationConfig, ChaincodeChannel, MemberOrg, Network, OrgId, Rule};
use std::iter::repeat_n;

/// An MSP ID for each peer of some orgs.
pub(super) fn own_peers<'n>(network: &'n Network, orgs: &'n [OrgId]) -> Vec<&'n str> {
    with_peers(network, orgs)
        .flat_map(|org| repeat_n(&*org.msp_id, org.nodes.len()))
        .collect()
}

/// An MSP ID for each peer of an external org that scripts can ask.
pub(super) fn external_peers(member: &MemberOrg) -> impl Iterator<Item = &str> {
    repeat_n(&*member.msp_id, member.anchor_peers.len()).filter(|_| elsewhere::is_reached(member))
}

/// The orgs here that run a chaincode, and the [`condition`] for its first call. That names as
/// many external orgs as needed, in the order of the channel.
pub(super) fn of_first_call(
    network: &Network,
    application: &ApplicationConfig,
    of: &ChaincodeChannel,
) -> String {
    let orgs: Vec<_> = with_peers(network, &of.orgs)
        .map(|org| &*org.name)
        .collect();
    let Some(policy) = application.endorsement(of.endorsement.as_ref()) else {
        return format!("{} (1)", orgs.join(" "));
    };
    let rule = application.rule(policy);
    let mut peers = own_peers(network, &of.orgs);
    for member in &application.orgs {
        if !rule.can_be_endorsed_by(&peers) {
            peers.extend(external_peers(member));
        }
    }
    if counted(&rule, &peers).is_none() && rule.can_be_endorsed_by(&peers) {
        // Nobody may endorse besides the peers of an exact set.
        return condition(&rule, &peers);
    }
    format!("{} {}", orgs.join(" "), condition(&rule, &peers))
}

/// Arithmetic expressions of the shell, separated by `;`, of which one is 1 if the right `peers`
/// endorse. In them, `@MSP-ID ` stands for the number of an org's endorsers.
pub(super) fn condition(rule: &Rule, peers: &[&str]) -> String {
    if let Some(sum) = counted(rule, peers) {
        return sum;
    }
    let sets: Vec<_> = rule
        .endorser_sets(peers)
        .iter()
        .map(|set| exactly(set))
        .collect();
    if sets.is_empty() {
        at_least(1, &[])
    } else {
        sets.join(";")
    }
}

/// A sum, which keeps a majority short. `None` if one more endorser might hurt.
fn counted(rule: &Rule, peers: &[&str]) -> Option<String> {
    let named = Vec::from_iter(rule.msp_ids());
    // These parts do not compete for signatures.
    if let Rule::Policies { n, rules } | Rule::OutOf { n, rules } = rule
        && (matches!(rule, Rule::Policies { .. })
            || *n == 1
            || rules.iter().map(|part| part.msp_ids().len()).sum::<usize>() == named.len())
    {
        let terms: Option<Vec<_>> = rules.iter().map(|part| counted(part, peers)).collect();
        return Some(at_least(*n as usize, &terms?));
    }

    let [msp_id] = named[..] else { return None };
    let most = peers.iter().filter(|peer| **peer == msp_id).count();
    let suffice = |count: usize| rule.is_endorsed_by(&vec![msp_id; count]);
    match (1..=most).find(|count| suffice(*count)) {
        Some(least) => (least..=most)
            .all(suffice)
            .then(|| format!("(@{msp_id} >{})", least - 1)),
        None => Some(at_least(1, &[])),
    }
}

fn exactly(peers: &[&str]) -> String {
    let orgs = peers.chunk_by(PartialEq::eq);
    let terms: Vec<_> = orgs
        .map(|org| format!("(@{} =={})", org[0], org.len()))
        .collect();
    at_least(terms.len(), &terms)
}

fn at_least(n: usize, terms: &[String]) -> String {
    match terms {
        [] => format!("(0>={n})"),
        [only] if n == 1 => only.clone(),
        _ => format!("({}>={n})", terms.join("+")),
    }
}
