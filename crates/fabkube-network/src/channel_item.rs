//! Where network.yaml needs a key of a chaincode, so that only one of its channels changes.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What advice has to know about an item of a chaincode's `channels`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ChannelItem {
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
            format!(
                "`{{name: {channel}, {key}: {value}}}` in the chaincode's `channels` in \
                 network.yaml"
            )
        } else {
            format!("`{key}: {value}` for the chaincode in network.yaml")
        }
    }

    /// The remedy for a `sequence` that is too low, in a channel without other companies.
    pub fn sequence_remedy(&self, next_sequence: &str) -> String {
        if self.has_siblings {
            // Without its own key, the channel could inherit the chaincode's, which others need.
            format!("write {}", self.setting("sequence", next_sequence))
        } else {
            "remove `sequence` from network.yaml: fabkube counts it".to_owned()
        }
    }
}
