//! Collections of private data, checked as peers check them when a chaincode is defined (fabric
//! `core/chaincode/lifecycle/scc.go`, validateCollectionConfigs). Otherwise organizations could
//! approve a definition that cannot be committed.

use super::endorsement;
use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{Collection, Endorsement, Policy, Rule};
use fabkube_project::network_file::{CollectionEndorsementEntry, CollectionEntry};
use fabkube_project::{is_non_empty, place_or_fallback};
use fabkube_yaml::{Mapping, Spanned, Value};
use std::collections::BTreeMap;

const DEFAULT_REQUIRED_PEERS: i64 = 0;
const DEFAULT_MAX_PEERS: i64 = 1;

/// Reads and checks the private data collections of a chaincode. `member_msp_ids` are the MSP IDs
/// in its channels, or empty if they are not known.
pub(super) fn read_collections(
    cx: &Context<'_>,
    entries: &[Spanned<CollectionEntry>],
    member_msp_ids: &[&str],
) -> Vec<Collection> {
    let mut first_place_by_name: BTreeMap<&str, &Place> = BTreeMap::new();
    let mut collections = Vec::new();
    for entry in entries {
        let name = &entry.name;
        let place = place_or_fallback(name, &entry.place);
        if let Err(reason) = check_name(name) {
            let message = format!("invalid collection name `{name}`: {reason}");
            let help = "use letters, digits, `-` and `_`, and do not start with `_`";
            cx.report_at(Code::InvalidCollection, place, message, help);
        }

        if let Some(&first_place) = first_place_by_name.get(name.value.as_str()) {
            let message = format!("duplicate collection `{name}`");
            let help = "remove one of them";
            let places = [place, first_place];
            cx.report_at_both(Code::InvalidCollection, places, message, help);
            continue;
        }
        first_place_by_name.insert(&name.value, place);

        if let Some(collection) = read_collection(cx, entry, member_msp_ids) {
            collections.push(collection);
        }
    }
    collections
}

fn read_collection(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEntry>,
    member_msp_ids: &[&str],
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
    let (required_peers, max_peers) = read_peer_counts(cx, entry);
    let member_policy = read_member_policy(cx, entry, member_msp_ids)?;
    let block_to_live = block_to_live.as_ref().map_or(0, |blocks| blocks.value);
    // The defaults are Fabric's, so that a definition equals that of a partner who uses `peer`.
    let member_only_read = member_only_read.as_ref().is_some_and(|flag| flag.value);
    let member_only_write = member_only_write.as_ref().is_some_and(|flag| flag.value);

    let mut config_fields = vec![
        ("name", Value::from(name.value.as_str())),
        ("policy", Value::from(policy.value.as_str())),
        ("requiredPeerCount", Value::from(required_peers)),
        ("maxPeerCount", Value::from(max_peers)),
        ("blockToLive", Value::from(block_to_live)),
        ("memberOnlyRead", Value::from(member_only_read)),
        ("memberOnlyWrite", Value::from(member_only_write)),
    ];
    let mut endorsement = None;
    if let Some(policy_entry) = endorsement_policy
        && let Some((parsed_endorsement, endorsement_config)) =
            read_endorsement_policy(cx, policy_entry, member_msp_ids)
    {
        endorsement = Some(parsed_endorsement);
        config_fields.push(("endorsementPolicy", endorsement_config));
    }
    let definition = config_fields
        .into_iter()
        .map(|(key, value)| (Value::from(key), value))
        .collect::<Mapping>();

    let required_peers_place = required_peer_count
        .as_ref()
        .map_or(&entry.place, |count| &count.place);
    // Out-of-range peer counts can fall back to 0, because `read_peer_counts` has reported them.
    Some(Collection {
        name: name.value.clone(),
        definition: Value::Mapping(definition),
        policy: member_policy,
        required_peer_count: Spanned::new(
            usize::try_from(required_peers).unwrap_or(0),
            required_peers_place.clone(),
        ),
        member_only_read,
        member_only_write,
        omitted_access_keys: omitted_access_keys(cx, entry),
        max_peers: i32::try_from(max_peers).unwrap_or(0),
        block_to_live,
        endorsement,
        place: entry.place.clone(),
    })
}

fn omitted_access_keys(cx: &Context<'_>, entry: &CollectionEntry) -> Vec<&'static str> {
    let mut keys = Vec::new();
    if entry.member_only_read.is_none() {
        keys.push("memberOnlyRead");
    }
    if entry.member_only_write.is_none() && cx.version.features().has_member_only_write {
        keys.push("memberOnlyWrite");
    }
    keys
}

/// A collection's `requiredPeerCount` and `maxPeerCount`, or their defaults. Reports invalid
/// counts.
fn read_peer_counts(cx: &Context<'_>, entry: &CollectionEntry) -> (i64, i64) {
    let CollectionEntry {
        name,
        required_peer_count,
        max_peer_count,
        ..
    } = entry;
    let required_peers = required_peer_count
        .as_ref()
        .map_or(DEFAULT_REQUIRED_PEERS, |count| count.value);
    let max_peers = max_peer_count
        .as_ref()
        .map_or(DEFAULT_MAX_PEERS, |count| count.value);

    let are_counts_valid =
        (0..=max_peers).contains(&required_peers) && i32::try_from(max_peers).is_ok();
    if !are_counts_valid {
        let message = format!(
            "invalid peer counts of the collection `{name}`: `requiredPeerCount` is \
             {required_peers} and `maxPeerCount` is {max_peers}"
        );
        let places = [required_peer_count, max_peer_count]
            .into_iter()
            .flatten()
            .map(|count| count.place.clone());
        let help = "`requiredPeerCount` (default 0) must be at least 0 and at most `maxPeerCount` \
                    (default 1)";
        let problem = Problem::new(Code::InvalidCollection, message).at_places(places);
        cx.report(problem.help(help));
    }
    (required_peers, max_peers)
}

/// The policy that lists the members of a collection.
fn read_member_policy(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEntry>,
    member_msp_ids: &[&str],
) -> Option<Policy> {
    let CollectionEntry { name, policy, .. } = &entry.value;
    if !is_non_empty(policy) {
        let message = format!("the collection `{name}` has no `policy`");
        let help = "list the members of the collection: `\"policy\": \"OR('Org1MSP.member', \
                    'Org2MSP.member')\"`";
        cx.report_at(Code::InvalidCollection, &entry.place, message, help);
        return None;
    }

    let parsed_policy = endorsement::read_signature_policy(cx, policy, member_msp_ids)?;
    if let Policy::Signature(rule) = &parsed_policy
        && !needs_only_one_signature(rule)
    {
        let message =
            format!("the `policy` of the collection `{name}` can only list members with `OR(…)`");
        let help = "write a rule such as `OR('Org1MSP.member', 'Org2MSP.member')`; if several orgs \
                    must endorse, set `endorsementPolicy`";
        cx.report_at(Code::InvalidCollection, &policy.place, message, help);
    }
    Some(parsed_policy)
}

/// A collection's endorsement policy, and its entry for Fabric's collections file. `None` if no
/// policy is set, or if a problem was reported.
fn read_endorsement_policy(
    cx: &Context<'_>,
    entry: &Spanned<CollectionEndorsementEntry>,
    member_msp_ids: &[&str],
) -> Option<(Endorsement, Value)> {
    let CollectionEndorsementEntry {
        signature_policy,
        channel_config_policy,
    } = &entry.value;
    let definition_with = |key: &str, text: &str| {
        Value::Mapping(Mapping::from_iter([(Value::from(key), Value::from(text))]))
    };

    match (signature_policy, channel_config_policy) {
        (Some(signature), None) => {
            let policy = endorsement::read_signature_policy(cx, signature, member_msp_ids)?;
            let definition = definition_with("signaturePolicy", signature.as_str());
            Some((Endorsement::Signature(policy), definition))
        }
        (None, Some(policy_path)) => {
            let definition = definition_with("channelConfigPolicy", policy_path.as_str());
            Some((Endorsement::Channel(policy_path.value.clone()), definition))
        }
        (None, None) => None,
        (Some(signature), Some(policy_path)) => {
            let message = "a collection has two endorsement policies";
            let help = "keep either `signaturePolicy` or `channelConfigPolicy`";
            let places = [&signature.place, &policy_path.place];
            cx.report_at_both(Code::InvalidCollection, places, message, help);
            None
        }
    }
}

/// Whether one signature of any principal in the rule is enough.
fn needs_only_one_signature(rule: &Rule) -> bool {
    match rule {
        Rule::SignedBy(_) => true,
        Rule::OutOf { n, rules } | Rule::Policies { n, rules } => {
            *n == 1 && rules.iter().all(needs_only_one_signature)
        }
    }
}

/// Checks that a collection name matches `[A-Za-z0-9-]+[A-Za-z0-9_-]*`. The error is the reason.
fn check_name(name: &str) -> Result<(), String> {
    let invalid_char = name
        .chars()
        .find(|c| !c.is_ascii_alphanumeric() && *c != '-' && *c != '_');
    match invalid_char {
        Some(c) => Err(format!("it contains `{c}`")),
        None if name.is_empty() => Err("it is empty".to_owned()),
        None if name.starts_with('_') => Err("it starts with `_`".to_owned()),
        None => Ok(()),
    }
}
