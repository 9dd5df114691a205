//! Warns of private data collections that peers accept, but that do not work as users expect.

use crate::diag::{Code, Problem, count};
use crate::network::resolve::context::Context;
use crate::network::{Channel, Collection, Network, Policy};

/// Compares each collection with the peers of its channels.
pub fn check(cx: &Context<'_>, network: &Network) {
    for chaincode in &network.chaincodes {
        for collection in &chaincode.collections {
            for channel in chaincode
                .channels
                .iter()
                .filter_map(|of| network.channel(&of.name))
            {
                check_peers(cx, network, collection, channel);
            }
            if collection.member_only_read.is_none() {
                let message = format!(
                    "the collection `{}` does not set `memberOnlyRead`, so clients of all orgs in \
                     the channel can read it through the chaincode",
                    collection.name
                );
                let help = "write `memberOnlyRead: true`; if the chaincode controls access \
                            itself, write `memberOnlyRead: false`";
                cx.report_at(Code::FK0831, &collection.place, message, help);
            }
        }
    }
}

/// The endorsing peer does not count itself (fabric `gossip/privdata/distributor.go`).
fn check_peers(cx: &Context<'_>, network: &Network, collection: &Collection, channel: &Channel) {
    let Some(peers) = peers(network, &collection.policy, channel) else {
        return;
    };
    let name = &collection.name;
    let channel = &channel.name;
    let required = &collection.required_peers;
    let problem = match peers.checked_sub(1) {
        None => Problem::new(
            Code::FK0830,
            format!("no peer in `{channel}` is a member of the collection `{name}`"),
        )
        .at(&collection.place)
        .help("in its `policy`, name an org whose peers join the channel, with the role `member`"),
        Some(others) if others < required.value => {
            let message = format!(
                "writes to the collection `{name}` fail in `{channel}`: `requiredPeerCount` is \
                 {required}, but a member's peer can send the data to {}",
                count(others, "other peer")
            );
            Problem::new(Code::FK0830, message)
                .at(&required.place)
                .help(format!("write `requiredPeerCount: {others}`, or add peers"))
        }
        Some(_) => return,
    };
    cx.report(problem);
}

/// How many peers of a channel a policy admits; `None` if some of them run elsewhere.
fn peers(network: &Network, policy: &Policy, channel: &Channel) -> Option<usize> {
    let Policy::Signature(rule) = policy else {
        return None;
    };
    let orgs = channel.config.application_orgs();
    if !orgs
        .iter()
        .any(|org| policy.msp_ids().contains(org.msp_id.as_str()))
    {
        // FK0809 reports MSPs outside the channel.
        return None;
    }
    let mut peers = 0;
    for member in orgs {
        if rule.is_endorsed_by(&[&member.msp_id]) {
            let org = network.org(member.org()?);
            if channel.members.contains(&org.id) {
                peers += org.nodes.len();
            }
        }
    }
    Some(peers)
}
