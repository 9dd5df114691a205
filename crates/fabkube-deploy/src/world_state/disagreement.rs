//! Why endorsers have computed different results for the same call.

use super::key::LedgerKey;
use super::value::{Value, ValueFormat, policy_text};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use fabric_proto::effects::{Effects, ValueUpdate};
use std::collections::{BTreeMap, BTreeSet};

/// How many characters of a value are shown.
const MAX_VALUE_CHARS: usize = 200;

/// How many characters before the first difference of long values are shown.
const CONTEXT_CHARS: usize = 40;

/// The outcome of a chaincode call as one peer has simulated it.
#[derive(Clone, Debug, Default)]
pub struct PeerAnswer {
    /// The name of the peer.
    pub peer: String,
    /// The payload that the chaincode returned.
    pub result: Vec<u8>,
    /// The payload of the chaincode's event; empty without an event.
    pub event: Vec<u8>,
    /// The reads and writes of the simulation.
    pub effects: Effects,
    /// Whether the peer computed the same outcome when it was asked a second time.
    pub is_repeatable: bool,
}

/// The differences between the answers of endorsers to one call, and their likely cause.
#[derive(Clone, Debug)]
pub struct Disagreement {
    pub differences: Vec<AnswerDifference>,
    pub cause: String,
    pub help: Advice,
}

/// One part of a call's outcome on which endorsers differ.
#[derive(Clone, Debug)]
pub struct AnswerDifference {
    /// The part that differs, in words, such as ``the write of `car` ``.
    pub subject: String,
    /// The different values, each with the peers that computed it.
    pub sides: Vec<AgreeingPeers>,
}

/// The peers that computed the same value for a part of a call's outcome.
#[derive(Clone, Debug)]
pub struct AgreeingPeers {
    pub peers: Vec<String>,
    /// The value that these peers computed, cut for display; `(none)` if they have none.
    pub value: String,
}

impl PeerAnswer {
    /// The parts that can differ between peers, by their [`AnswerDifference::subject`].
    fn values_by_subject(&self, chaincode: &str) -> BTreeMap<String, Value> {
        let mut values = BTreeMap::from([
            ("the answer".to_owned(), Value::new(&self.result)),
            ("the event".to_owned(), Value::new(&self.event)),
        ]);
        for read in &self.effects.reads {
            let version = read.version.map_or("missing".to_owned(), |version| {
                format!("block {}, position {}", version.block, version.index)
            });
            let key_name = LedgerKey::new(&read.key).name_relative_to(chaincode);
            let subject = format!("the version of `{key_name}`");
            values.insert(subject, Value::new(version.as_bytes()));
        }

        for write in &self.effects.writes {
            let key_name = LedgerKey::new(&write.key).name_relative_to(chaincode);
            let value = match &write.update {
                ValueUpdate::Put(value) => Value::for_key(&write.key, value),
                ValueUpdate::Delete => Value::new(b"(deleted)"),
                ValueUpdate::MetadataOnly => Value::new(b"(unchanged)"),
            };
            values.insert(format!("the write of `{key_name}`"), value);
            if let Some(policy) = &write.policy {
                let policy_value = Value::new(policy_text(policy).as_bytes());
                values.insert(format!("the policy of `{key_name}`"), policy_value);
            }
        }
        values
    }
}

impl Disagreement {
    /// Compares the answers to a call of `chaincode`.
    pub fn new(chaincode: &str, answers: &[PeerAnswer]) -> Self {
        let values_by_peer: Vec<_> = answers
            .iter()
            .map(|answer| (answer.peer.as_str(), answer.values_by_subject(chaincode)))
            .collect();
        let subjects: BTreeSet<_> = values_by_peer
            .iter()
            .flat_map(|(_, values)| values.keys())
            .cloned()
            .collect();

        let mut differences = Vec::new();
        let mut differing_values = Vec::new();
        for subject in subjects {
            let peer_values: Vec<_> = values_by_peer
                .iter()
                .map(|(peer, values)| (*peer, values.get(&subject)))
                .collect();
            let sides = group_peers_by_value(&peer_values);
            if sides.len() > 1 {
                differences.push(AnswerDifference { subject, sides });
                differing_values.push(peer_values.iter().map(|(_, value)| *value).collect());
            }
        }

        let (cause, help) = if differ_only_in_json_form(&differing_values) {
            (
                "the values are equal as JSON, and differ only in key order or formatting",
                advice!(
                    "make the chaincode write and return JSON with sorted keys; CouchDB sorts \
                     them, but a peer's cache does not, so undamaged peers read different orders"
                ),
            )
        } else {
            likely_cause(chaincode, answers, &differences)
        };
        Self {
            differences,
            cause: cause.to_owned(),
            help,
        }
    }
}

/// Whether the peers' values of each part are equal as JSON. Hashes of private data show nothing,
/// and so do not count.
fn differ_only_in_json_form(values_by_part: &[Vec<Option<&Value>>]) -> bool {
    let is_hashed = |values: &[Option<&Value>]| {
        let mut formats = values.iter().map(|value| value.map(|value| value.format));
        formats.all(|format| format == Some(ValueFormat::Hash))
    };
    let is_equal_as_json = |values: &[Option<&Value>]| {
        let documents: Option<Vec<_>> = values.iter().map(|value| json_of((*value)?)).collect();
        documents.is_some_and(|documents| documents.windows(2).all(|pair| pair[0] == pair[1]))
    };
    let mut readable_parts = values_by_part
        .iter()
        .filter(|values| !is_hashed(values))
        .peekable();
    readable_parts.peek().is_some() && readable_parts.all(|values| is_equal_as_json(values))
}

fn json_of(value: &Value) -> Option<serde_json::Value> {
    if value.format != ValueFormat::Json {
        return None;
    }
    serde_json::from_str(&value.text).ok()
}

/// Groups peers by their value. Long values are shown from shortly before their first difference.
fn group_peers_by_value(peer_values: &[(&str, Option<&Value>)]) -> Vec<AgreeingPeers> {
    let mut groups: Vec<(Option<&Value>, Vec<String>)> = Vec::new();
    for &(peer, value) in peer_values {
        match groups
            .iter_mut()
            .find(|(group_value, _)| *group_value == value)
        {
            Some((_, peers)) => peers.push(peer.to_owned()),
            None => groups.push((value, vec![peer.to_owned()])),
        }
    }

    let values = peer_values.iter().filter_map(|&(_, value)| value);
    let skipped_chars = skippable_prefix_chars(values);
    groups
        .into_iter()
        .map(|(value, peers)| AgreeingPeers {
            peers,
            value: match value {
                Some(value) => excerpt(value, skipped_chars),
                None => "(none)".to_owned(),
            },
        })
        .collect()
}

/// How many leading characters to omit so that excerpts show the values' first difference.
fn skippable_prefix_chars<'a>(values: impl Iterator<Item = &'a Value>) -> usize {
    let texts: Vec<_> = values.map(|value| &value.text).collect();
    let first_difference = texts
        .windows(2)
        .filter_map(|pair| {
            std::iter::zip(pair[0].chars(), pair[1].chars()).position(|(a, b)| a != b)
        })
        .min();
    match first_difference {
        Some(position) if position > MAX_VALUE_CHARS / 2 => position - CONTEXT_CHARS,
        _ => 0,
    }
}

fn excerpt(value: &Value, skipped_chars: usize) -> String {
    if skipped_chars == 0 {
        return value.truncated(MAX_VALUE_CHARS);
    }
    let rest: String = value
        .text
        .chars()
        .skip(skipped_chars)
        .take(MAX_VALUE_CHARS)
        .collect();
    format!("…{rest}")
}

fn likely_cause(
    chaincode: &str,
    answers: &[PeerAnswer],
    differences: &[AnswerDifference],
) -> (&'static str, Advice) {
    let nondeterminism_cause = (
        "the chaincode is not deterministic",
        advice!(
            "remove its use of clocks, random numbers, host names and the order of maps; \
             `GetTxTimestamp` is the same at all peers"
        ),
    );
    let read_versions_differ = answers
        .windows(2)
        .any(|pair| pair[0].effects.has_different_reads(&pair[1].effects));
    let reads_state = answers.iter().any(|answer| {
        let has_range_query = !answer.effects.ranges.is_empty();
        let reads_existing_key = answer
            .effects
            .reads
            .iter()
            .any(|read| read.key.chaincode == chaincode && read.version.is_some());
        has_range_query || reads_existing_key
    });

    if answers.iter().any(|answer| !answer.is_repeatable) {
        nondeterminism_cause
    } else if read_versions_differ {
        (
            "a peer is behind the others, or has forked",
            advice!(
                "repeat the call; if it fails again, run {}",
                command::status()
            ),
        )
    } else if differences.is_empty() {
        (
            "a peer was behind, or the peer of another company differs",
            advice!(
                "repeat the call; if it fails again, ask the other companies to run `fabkube \
                 status`"
            ),
        )
    } else if reads_state {
        (
            "a peer's state database was altered, unless the chaincode depends on its host",
            advice!(
                "compare the values with {}, which reads only blocks, and run {} for a peer that \
                 differs",
                command::on_cluster("ledger state"),
                command::on_cluster("repair PEER")
            ),
        )
    } else {
        nondeterminism_cause
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabric_proto::effects::{Height, StateKey, StateRead};

    fn answer(peer: &str, block: u64, result: &str) -> PeerAnswer {
        let key = StateKey {
            chaincode: "assets".into(),
            collection: String::new(),
            key: "car".into(),
        };
        let version = Some(Height { block, index: 0 });
        PeerAnswer {
            peer: peer.into(),
            result: result.into(),
            effects: Effects {
                reads: vec![StateRead { key, version }],
                ..Effects::default()
            },
            is_repeatable: true,
            ..PeerAnswer::default()
        }
    }

    #[test]
    fn the_cause_follows_from_versions_and_repetition() {
        let cause = |other| Disagreement::new("assets", &[answer("a", 4, "Ada"), other]).cause;
        assert!(cause(answer("b", 4, "Eve")).contains("altered"));
        assert!(cause(answer("b", 3, "Eve")).contains("behind the others"));
        assert!(cause(answer("b", 4, "Ada")).contains("another company"));
        let mut unstable = answer("b", 4, "Eve");
        unstable.is_repeatable = false;
        assert!(cause(unstable).contains("not deterministic"));
    }

    #[test]
    fn the_order_of_json_keys_is_not_taken_for_damage() {
        let first = answer("a", 4, r#"{"b": 1, "a": [2, 3]}"#);
        let cause =
            |json| Disagreement::new("assets", &[first.clone(), answer("b", 4, json)]).cause;
        assert!(cause(r#"{"a":[2,3],"b":1}"#).contains("equal as JSON"));
        assert!(cause(r#"{"a":[3,2],"b":1}"#).contains("altered"));
    }

    #[test]
    fn long_values_are_shown_where_they_differ() {
        let long = |peer, end: &str| answer(peer, 4, &("x".repeat(900) + end));
        let answers = [long("a", "1"), long("b", "2"), long("c", "1")];
        let sides = &Disagreement::new("assets", &answers).differences[0].sides;
        assert_eq!(sides[0].peers, ["a", "c"]);
        assert!(sides[1].value.ends_with("x2"));
    }
}
