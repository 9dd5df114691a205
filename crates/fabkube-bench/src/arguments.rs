//! Arguments with placeholders, which differ from call to call.

use crate::tally::microseconds;
use rand_core::{OsRng, RngCore};
use std::num::NonZeroU64;
use std::str::FromStr;
use std::time::UNIX_EPOCH;

/// The largest `{payload:N}` in bytes: the most that Fabric accepts in one message.
const MAX_PAYLOAD_BYTES: u64 = 100 << 20;

/// An argument of the benchmarked chaincode function. Its placeholders `{counter}`, `{random:N}`
/// and `{payload:N}` get new values in each call.
#[derive(Clone, Debug)]
pub struct ArgumentPattern(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    Counter { first: u64 },
    Random { below: NonZeroU64 },
    Payload { bytes: usize },
}

impl Part {
    /// Reads what is between the braces of a placeholder.
    fn parse_placeholder(text: &str) -> Result<Self, String> {
        let (name, parsed_argument) = match text.split_once(':') {
            Some((name, argument)) => (name, Some(argument.parse::<u64>())),
            None => (text, None),
        };

        let part = match (name, parsed_argument) {
            // Start at the current time in microseconds, so that a later run repeats no number.
            ("counter", None) => Some(Self::Counter {
                first: microseconds(UNIX_EPOCH.elapsed().unwrap_or_default()),
            }),
            ("counter", Some(Ok(first))) => Some(Self::Counter { first }),
            ("random", Some(Ok(bound))) => {
                NonZeroU64::new(bound).map(|bound| Self::Random { below: bound })
            }
            ("payload", Some(Ok(bytes))) if bytes <= MAX_PAYLOAD_BYTES => usize::try_from(bytes)
                .ok()
                .map(|bytes| Self::Payload { bytes }),
            _ => None,
        };
        part.ok_or_else(|| format!("invalid placeholder `{{{text}}}`"))
    }
}

/// Whether the text between braces has the form `WORD` or `WORD:...`, which JSON never has.
fn looks_like_placeholder(text: &str) -> bool {
    let name = text.split_once(':').map_or(text, |(name, _)| name);
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphabetic())
}

impl FromStr for ArgumentPattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut pieces = text.split('{');
        let leading_text = pieces.next().unwrap_or_default();
        let mut parts = vec![Part::Text(leading_text.to_owned())];
        for after_brace in pieces {
            if let Some((between_braces, rest)) = after_brace.split_once('}')
                && looks_like_placeholder(between_braces)
            {
                parts.push(Part::parse_placeholder(between_braces)?);
                parts.push(Part::Text(rest.to_owned()));
            } else {
                // The brace is ordinary text, as in JSON.
                parts.push(Part::Text(format!("{{{after_brace}")));
            }
        }
        Ok(Self(parts))
    }
}

impl ArgumentPattern {
    /// The argument's bytes for the call with this number, counted from 0.
    pub fn for_call(&self, call_number: u64) -> Vec<u8> {
        self.0
            .iter()
            .map(|part| match *part {
                Part::Text(ref text) => text.clone(),
                Part::Counter { first } => first.wrapping_add(call_number).to_string(),
                Part::Random { below } => (OsRng.next_u64() % below).to_string(),
                Part::Payload { bytes } => random_hex(bytes),
            })
            .collect::<String>()
            .into_bytes()
    }
}

/// Random hexadecimal digits. Databases would compress a constant text.
fn random_hex(length: usize) -> String {
    let mut random_bytes = vec![0; length.div_ceil(2)];
    OsRng.fill_bytes(&mut random_bytes);
    hex::encode(random_bytes)[..length].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn third_call(text: &str) -> Result<String, String> {
        Ok(String::from_utf8(text.parse::<ArgumentPattern>()?.for_call(2)).unwrap())
    }

    #[test]
    fn placeholders_work_inside_json() {
        let json = third_call(r#"{"id":"car{counter:10}","parts":{},"owner":{"id":{random:1}}}"#);
        assert_eq!(
            json.unwrap(),
            r#"{"id":"car12","parts":{},"owner":{"id":0}}"#
        );
        assert_eq!(third_call("{payload:7}").unwrap().len(), 7);
    }

    #[test]
    fn counter_starts_above_the_numbers_of_earlier_runs() {
        assert!(third_call("{counter}").unwrap().len() >= 16);
    }

    #[test]
    fn invalid_placeholders_are_rejected() {
        for text in [
            "{countr}",
            "{random}",
            "{random:0}",
            "{payload:1k}",
            "{payload:999999999}",
        ] {
            assert_eq!(
                third_call(text),
                Err(format!("invalid placeholder `{text}`"))
            );
        }
    }
}
