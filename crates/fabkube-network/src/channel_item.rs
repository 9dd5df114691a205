//! Where network.yaml needs a key of a chaincode, so that only one of its channels changes.

use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ValuesFile, advice};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::Display;

/// What advice has to know about an item of a chaincode's `channels`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ChannelItem {
    pub chaincode: String,
    pub channel: String,
    /// Whether the chaincode has further channels, which its own keys would also change.
    pub has_siblings: bool,
    /// The keys of the chaincode that the item replaces.
    pub own_keys: BTreeSet<String>,
}

impl ChannelItem {
    /// Whether `key` has to be in the item, and not beside the name of the chaincode.
    pub fn is_place_for(&self, key: &str) -> bool {
        self.has_siblings || self.own_keys.contains(key)
    }

    /// Whether this channel has the chaincode's value for `key`, which other channels may have too.
    pub fn shares(&self, key: &str) -> bool {
        self.has_siblings && !self.own_keys.contains(key)
    }

    /// The words after "write" that set one key for this channel, such as "`sequence: 2` for the
    /// chaincode in network.yaml". `value` is YAML.
    pub fn setting(&self, key: &str, value: &str) -> String {
        if self.is_place_for(key) {
            let channel = &self.channel;
            let has_other_keys = self.own_keys.iter().any(|own_key| own_key != key);
            let reminder = if has_other_keys {
                ", with its other keys,"
            } else {
                ""
            };
            format!(
                "`{{name: {channel}, {key}: {value}}}`{reminder} in the chaincode's `channels` in \
                 network.yaml"
            )
        } else {
            format!("`{key}: {value}` for the chaincode in network.yaml")
        }
    }

    /// Like [`Self::setting`], for `sequence`. Each running network counts its own, so with an
    /// environment, the number belongs in its values.yaml.
    pub fn sequence_setting(&self, sequence: impl Display) -> Advice {
        Advice::by_environment(
            self.setting("sequence", &sequence.to_string()).into(),
            self.sequence_override(sequence),
        )
    }

    /// The words after "write" that set `sequence` for this channel in a values file.
    fn sequence_override(&self, sequence: impl Display) -> Advice {
        let mut keys = format!("{{sequence: {sequence}}}");
        if self.is_place_for("sequence") {
            keys = format!("{{channels: {{{}: {keys}}}}}", self.channel);
        }
        advice!(
            "`network: {{chaincodes: {{{}: {keys}}}}}` in {}",
            self.chaincode,
            ValuesFile
        )
    }

    /// The remedy for a `sequence` that is too low, in a channel without other companies.
    pub fn sequence_remedy(&self, next_sequence: impl Display) -> Advice {
        if self.has_siblings {
            // Without its own key, the channel could inherit the chaincode's, which others need.
            advice!("write {}", self.sequence_setting(next_sequence))
        } else {
            let removal = Advice::by_environment(
                advice!("remove `sequence` from network.yaml"),
                advice!("write {}", self.sequence_override("null")),
            );
            advice!("{}: fabkube counts it", removal)
        }
    }
}
