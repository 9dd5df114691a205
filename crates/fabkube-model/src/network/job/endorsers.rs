//! Tells the scripts who has to endorse. They only count the peers that are ready.

use super::elsewhere;
use super::variables::with_peers;
use crate::network::{ApplicationConfig, ChaincodeChannel, MemberOrg, Network, OrgId, Rule};
use std::iter::repeat_n;

/// The most sets of peers that are tried on one policy.
const MOST_SETS: usize = 4096;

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
        if !rule.is_endorsed_by(&peers) {
            peers.extend(external_peers(member));
        }
    }
    format!("{} {}", orgs.join(" "), condition(&rule, &peers))
}

/// An arithmetic expression of the shell that is 1 if enough of `peers` endorse. In it, `@MSP-ID `
/// stands for the number of an org's endorsers.
pub(super) fn condition(rule: &Rule, peers: &[&str]) -> String {
    let at_least = |n: usize, terms: Vec<String>| match &terms[..] {
        [] => format!("(0>={n})"),
        [only] if n == 1 => only.clone(),
        _ => format!("({}>={n})", terms.join("+")),
    };
    match rule {
        // Parts that do not compete for signatures can be counted, which keeps a majority short.
        Rule::Policies { n, rules } | Rule::OutOf { n, rules }
            if matches!(rule, Rule::Policies { .. })
                || *n == 1
                || rules.iter().map(|part| part.msp_ids().len()).sum::<usize>()
                    == rule.msp_ids().len() =>
        {
            at_least(
                *n as usize,
                rules.iter().map(|rule| condition(rule, peers)).collect(),
            )
        }
        _ => {
            let sets = smallest_sets(rule, peers).into_iter().map(|set| {
                let orgs = set.chunk_by(PartialEq::eq);
                let terms: Vec<_> = orgs
                    .map(|org| format!("(@{} >{})", org[0], org.len() - 1))
                    .collect();
                at_least(terms.len(), terms)
            });
            at_least(1, sets.collect())
        }
    }
}

/// The sets of `peers` that satisfy a rule and have none to spare; all peers together if there are
/// too many sets to try.
fn smallest_sets<'a>(rule: &Rule, peers: &[&'a str]) -> Vec<Vec<&'a str>> {
    let named = rule.msp_ids();
    let mut peers = peers.to_vec();
    peers.retain(|msp_id| named.contains(msp_id));
    let mut sets = vec![Vec::new()];
    for org in peers.chunk_by(PartialEq::eq) {
        sets = sets
            .iter()
            .flat_map(|set| (0..=org.len()).map(move |n| [&set[..], &org[..n]].concat()))
            .collect();
        if sets.len() > MOST_SETS {
            return rule
                .is_endorsed_by(&peers)
                .then_some(peers)
                .into_iter()
                .collect();
        }
    }
    sets.retain(|set| {
        let is_spare = |i: usize| rule.is_endorsed_by(&[&set[..i], &set[i + 1..]].concat());
        rule.is_endorsed_by(set) && !(0..set.len()).any(is_spare)
    });
    sets
}
