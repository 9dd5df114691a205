//! Collections of private data, checked as peers check them when a chaincode is defined (fabric
//! `core/chaincode/lifecycle/scc.go`, validateCollectionConfigs). Otherwise organizations could
//! approve a definition that cannot be committed.

use super::endorsement;
use crate::diag::{Code, Place, Problem};
use crate::input::network_file::{CollectionEndorsementEntry, CollectionEntry};
use crate::input::{given, place_or};
use crate::network::resolve::context::Context;
use crate::network::{Collection, Endorsement, Policy, Rule};
use crate::yaml::{Mapping, Spanned, Value};

/// Reads and checks the private data collections of a chaincode. `members` are the MSP IDs in its
/// channels, or empty if they are not known.
pub(super) fn collections(
    cx: &Context<'_>,
    entries: &[Spanned<CollectionEntry>],
    members: &[&str],
) -> Vec<Collection> {
    let mut known: Vec<(&str, &Place)> = Vec::new();
    let mut collections = Vec::new();
    for entry in entries {
        let name = &entry.name;
        let place = place_or(name, &entry.place);
        if let Err(reason) = check_name(name) {
            let message = format!("invalid collection name `{name}`: {reason}");
            let help = "use letters, digits, `-` and `_`, and do not start with `_`";
            cx.report_at(Code::InvalidCollection, place, message, help);
        }
        if let Some((_, other)) = known.iter().find(|(other, _)| *other == name.value) {
            let message = format!("duplicate collection `{name}`");
            let help = "remove one of them";
            let places = [place, other];
            cx.report_at_both(Code::InvalidCollection, places, message, help);
            continue;
        }
        known.push((&name.value, place));
        collections.extend(collection(cx, entry, members));
    }
    collections
}

fn collection(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEntry>,
    members: &[&str],
) -> Option<Collection> {
    let CollectionEntry {
        name,
        policy,
        required_peer_count,
        max_peer_count: _,
        block_to_live,
        member_only_read,
        member_only_write,
        endorsement_policy,
    } = &entry.value;
    let (required, most) = peer_counts(cx, entry);
    let rule = member_policy(cx, entry, members)?;
    let block_to_live = block_to_live.as_ref().map_or(0, |blocks| blocks.value);
    let member_only_read = member_only_read.as_ref().map(|only| only.value);
    let member_only_write = member_only_write.as_ref().is_some_and(|only| only.value);
    let mut definition = vec![
        ("name", Value::from(name.value.as_str())),
        ("policy", Value::from(policy.value.as_str())),
        ("requiredPeerCount", Value::from(required)),
        ("maxPeerCount", Value::from(most)),
        ("blockToLive", Value::from(block_to_live)),
        (
            "memberOnlyRead",
            Value::from(member_only_read == Some(true)),
        ),
        ("memberOnlyWrite", Value::from(member_only_write)),
    ];
    let endorsement = endorsement_policy
        .as_ref()
        .and_then(|policy| endorsement_of(cx, policy, members));
    let (endorsement, written) = endorsement.unzip();
    definition.extend(written.map(|policy| ("endorsementPolicy", policy)));
    let definition = definition
        .into_iter()
        .map(|(key, value)| (Value::from(key), value))
        .collect::<Mapping>();
    let required_at = required_peer_count
        .as_ref()
        .map_or(&entry.place, |count| &count.place);
    Some(Collection {
        name: name.value.clone(),
        definition: Value::Mapping(definition),
        policy: rule,
        required_peers: Spanned::new(usize::try_from(required).unwrap_or(0), required_at.clone()),
        member_only_read,
        member_only_write,
        max_peers: most.try_into().unwrap_or(0),
        block_to_live,
        endorsement,
        place: entry.place.clone(),
    })
}

/// A collection's `requiredPeerCount` and `maxPeerCount`, or their defaults. Reports invalid
/// counts.
fn peer_counts(cx: &Context<'_>, entry: &CollectionEntry) -> (i64, i64) {
    let CollectionEntry {
        name,
        required_peer_count,
        max_peer_count,
        ..
    } = entry;
    let required = required_peer_count.as_ref().map_or(0, |count| count.value);
    let most = max_peer_count.as_ref().map_or(1, |count| count.value);
    if required < 0 || most < required || most > i64::from(i32::MAX) {
        let message = format!(
            "invalid peer counts of the collection `{name}`: `requiredPeerCount` is {required} and \
             `maxPeerCount` is {most}"
        );
        let places = [required_peer_count, max_peer_count]
            .into_iter()
            .flatten()
            .map(|count| count.place.clone());
        let help = "`requiredPeerCount` (default 0) must be at least 0 and at most `maxPeerCount` \
                    (default 1)";
        let problem = Problem::new(Code::InvalidCollection, message).at_all(places);
        cx.report(problem.help(help));
    }
    (required, most)
}

/// The policy that lists the members of a collection.
fn member_policy(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEntry>,
    members: &[&str],
) -> Option<Policy> {
    let CollectionEntry { name, policy, .. } = &entry.value;
    if !given(policy) {
        let message = format!("the collection `{name}` has no `policy`");
        let help = "list the members of the collection: `\"policy\": \"OR('Org1MSP.member', \
                    'Org2MSP.member')\"`";
        cx.report_at(Code::InvalidCollection, &entry.place, message, help);
        return None;
    }
    let rule = endorsement::signature(cx, policy, members)?;
    if let Policy::Signature(rule) = &rule
        && !is_any_of(rule)
    {
        let message =
            format!("the `policy` of the collection `{name}` can only list members with `OR(…)`");
        let help = "write a rule such as `OR('Org1MSP.member', 'Org2MSP.member')`; if several orgs \
                    must endorse, set `endorsementPolicy`";
        cx.report_at(Code::InvalidCollection, &policy.place, message, help);
    }
    Some(rule)
}

/// A collection's endorsement policy, and its entry for Fabric's collections file. `None` if no
/// policy is set, or if a problem was reported.
fn endorsement_of(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEndorsementEntry>,
    members: &[&str],
) -> Option<(Endorsement, Value)> {
    let CollectionEndorsementEntry {
        signature_policy,
        channel_config_policy,
    } = &entry.value;
    let (policy, key, text) = match (signature_policy, channel_config_policy) {
        (Some(signature), None) => {
            let policy = endorsement::signature(cx, signature, members)?;
            (Endorsement::Signature(policy), "signaturePolicy", signature)
        }
        (None, Some(policy)) => (
            Endorsement::Channel(policy.value.clone()),
            "channelConfigPolicy",
            policy,
        ),
        (None, None) => return None,
        (Some(one), Some(other)) => {
            let message = "a collection has two endorsement policies";
            let help = "keep either `signaturePolicy` or `channelConfigPolicy`";
            let places = [&one.place, &other.place];
            cx.report_at_both(Code::InvalidCollection, places, message, help);
            return None;
        }
    };
    let written: Mapping = [(key.into(), text.as_str().into())].into_iter().collect();
    Some((policy, written.into()))
}

/// Whether one signature of any principal in the rule is enough.
fn is_any_of(rule: &Rule) -> bool {
    match rule {
        Rule::SignedBy(_) => true,
        Rule::OutOf { n, rules } | Rule::Policies { n, rules } => {
            *n == 1 && rules.iter().all(is_any_of)
        }
    }
}

/// Checks that a collection name matches `[A-Za-z0-9-]+[A-Za-z0-9_-]*`. The error is the reason.
fn check_name(name: &str) -> Result<(), String> {
    match name
        .chars()
        .find(|c| !c.is_ascii_alphanumeric() && *c != '-' && *c != '_')
    {
        Some(other) => Err(format!("it contains `{other}`")),
        None if name.is_empty() => Err("it is empty".to_owned()),
        None if name.starts_with('_') => Err("it starts with `_`".to_owned()),
        None => Ok(()),
    }
}
