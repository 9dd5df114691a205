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

/// The collections of a chaincode; `members` are the MSP IDs in its channels.
pub fn collections(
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
            let problem = Problem::new(
                Code::FK0811,
                format!("invalid collection name `{}`: {reason}", name.value),
            )
            .at(place);
            cx.report(problem.help("use letters, digits, `-` and `_`, and do not start with `_`"));
        }
        if let Some((_, other)) = known.iter().find(|(other, _)| *other == name.value) {
            let problem = Problem::new(
                Code::FK0811,
                format!("duplicate collection `{}`", name.value),
            )
            .at(place)
            .at(other);
            cx.report(problem.help("remove one of them"));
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
        max_peer_count,
        block_to_live,
        member_only_read,
        member_only_write,
        endorsement_policy,
    } = &entry.value;
    let count =
        |given: &Option<Spanned<i64>>, default| given.as_ref().map_or(default, |count| count.value);
    let (required, most) = (count(required_peer_count, 0), count(max_peer_count, 1));
    if required < 0 || most < required || most > i64::from(i32::MAX) {
        let message = format!(
            "invalid peer counts of the collection `{}`: `requiredPeerCount` is {required} and \
             `maxPeerCount` is {most}",
            name.value
        );
        let places = [required_peer_count, max_peer_count]
            .into_iter()
            .flatten()
            .map(|count| count.place.clone());
        let problem = Problem::new(Code::FK0811, message).at_all(places);
        cx.report(problem.help(
            "`requiredPeerCount` (default 0) must be at least 0 and at most `maxPeerCount` \
             (default 1)",
        ));
    }
    if !given(policy) {
        let message = format!("the collection `{}` has no `policy`", name.value);
        let problem = Problem::new(Code::FK0811, message).at(&entry.place);
        cx.report(problem.help(
            "list the members of the collection: `\"policy\": \"OR('Org1MSP.member', \
             'Org2MSP.member')\"`",
        ));
        return None;
    }
    let rule = endorsement::signature(cx, policy, members)?;
    if let Policy::Signature(rule) = &rule
        && !is_any_of(rule)
    {
        let message = format!(
            "the `policy` of the collection `{}` can only list members with `OR(…)`",
            name.value
        );
        let problem = Problem::new(Code::FK0811, message).at(&policy.place);
        cx.report(problem.help(
            "write a rule such as `OR('Org1MSP.member', 'Org2MSP.member')`; if several orgs must \
             endorse, set `endorsementPolicy`",
        ));
    }
    let block_to_live = block_to_live.as_ref().map_or(0, |blocks| blocks.value);
    let mut definition = vec![
        ("name", Value::from(name.value.as_str())),
        ("policy", Value::from(policy.value.as_str())),
        ("requiredPeerCount", Value::from(required)),
        ("maxPeerCount", Value::from(most)),
        ("blockToLive", Value::from(block_to_live)),
        ("memberOnlyRead", Value::from(is_on(member_only_read))),
        ("memberOnlyWrite", Value::from(is_on(member_only_write))),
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
        member_only_read: member_only_read.as_ref().map(|only| only.value),
        member_only_write: is_on(member_only_write),
        max_peers: most.try_into().unwrap_or(0),
        block_to_live,
        endorsement,
        place: entry.place.clone(),
    })
}

/// The policy, and its entry for Fabric's collections file.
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
            let problem = Problem::new(Code::FK0811, "a collection has two endorsement policies");
            cx.report(
                problem
                    .at(&one.place)
                    .at(&other.place)
                    .help("keep either `signaturePolicy` or `channelConfigPolicy`"),
            );
            return None;
        }
    };
    let written: Mapping = [(key.into(), text.as_str().into())].into_iter().collect();
    Some((policy, written.into()))
}

fn is_on(setting: &Option<Spanned<bool>>) -> bool {
    setting.as_ref().is_some_and(|on| on.value)
}

/// Whether one signature of any principal in the rule is enough.
fn is_any_of(rule: &Rule) -> bool {
    match rule {
        Rule::SignedBy(_) => true,
        Rule::OutOf { n, rules } => *n == 1 && rules.iter().all(is_any_of),
    }
}

/// `[A-Za-z0-9-]+[A-Za-z0-9_-]*`.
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
