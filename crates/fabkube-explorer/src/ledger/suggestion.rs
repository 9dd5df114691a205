//! A chaincode's whole entry for network.yaml, as it has to be to match the approvals of others.

use super::approval_report::listed_chaincode;
use super::leading::LeadingDefinition;
use fabkube_channel::{OPTIONAL_DEFINITION_KEYS, default_definition, definition_yaml};
use fabkube_desired::Desired;
use fabkube_yaml::{Style, YamlContent, YamlNode};
use fabric_proto::rpc::lifecycle::Definition;
use serde::Serialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The entry of one chaincode that matches its leading definition in each channel where the files
/// do not. It changes no other channel.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Suggestion {
    pub chaincode: String,
    /// The organizations whose approvals the entry matches.
    pub msp_ids: BTreeSet<String>,
    /// Whether network.yaml has an entry that this one replaces.
    pub replaces_entry: bool,
    /// The versions that the files do not have yet. The ledger does not say which code they are.
    pub new_versions: BTreeSet<String>,
    pub yaml: String,
}

impl Suggestion {
    /// A suggestion for each chaincode with `definitions` that differ from the files. `written` are
    /// the items of `chaincodes` in network.yaml.
    pub fn for_definitions(
        definitions: &[LeadingDefinition],
        files: &Desired,
        written: &[YamlNode],
    ) -> Vec<Self> {
        let mut by_chaincode = BTreeMap::<_, Vec<_>>::new();
        for leading in definitions.iter().filter(|one| !one.matches_files) {
            let name = &leading.definition.name;
            by_chaincode.entry(name).or_default().push(leading);
        }

        by_chaincode
            .into_iter()
            .map(|(name, definitions)| {
                let written_entry = written
                    .iter()
                    .find(|entry| entry.get("name").and_then(YamlNode::text) == Some(name));
                Self::new(name, &definitions, files, written_entry)
            })
            .collect()
    }

    fn new(
        name: &str,
        definitions: &[&LeadingDefinition],
        files: &Desired,
        written: Option<&YamlNode>,
    ) -> Self {
        let original = Entry::new(name, files, written);
        let mut entry = original.clone();
        let mut new_versions = BTreeSet::new();
        for leading in definitions {
            let approved = &leading.definition;
            let current = listed_chaincode(files, &leading.channel, name)
                .map(|chaincode| &chaincode.definition);
            entry.set_definition(&leading.channel, approved, current);
            if current.is_none_or(|current| current.version != approved.version)
                && !entry.set_code(&leading.channel, approved, files, &original)
            {
                new_versions.insert(approved.version.clone());
            }
        }
        entry.share_equal_keys();

        Self {
            chaincode: name.to_owned(),
            msp_ids: definitions
                .iter()
                .flat_map(|one| one.msp_ids.clone())
                .collect(),
            replaces_entry: written.is_some(),
            new_versions,
            yaml: entry.to_yaml(),
        }
    }
}

/// Keys in their order, each with the YAML after its colon.
#[derive(Clone, Default)]
struct Keys(Vec<(String, String)>);

/// The value of `image` in an item whose version must not get the chaincode's image.
const NO_IMAGE: &str = "";

impl Keys {
    /// The keys of a map. A scalar is the short form of a map with only a `name`.
    fn read(node: &YamlNode) -> Self {
        if node.text().is_some() {
            return Self(vec![("name".to_owned(), format!(" {}", flow(node)))]);
        }
        let pairs = node.entries().iter().filter(|(_, value)| !value.is_null());
        Self(
            pairs
                .map(|(key, value)| (flow(key), block(value)))
                .collect(),
        )
    }

    fn named(name: &str) -> Self {
        Self(vec![("name".to_owned(), format!(" {}", json!(name)))])
    }

    fn get(&self, key: &str) -> Option<&str> {
        let (_, value) = self.0.iter().find(|(name, _)| name == key)?;
        Some(value)
    }

    fn set(&mut self, key: &str, value: &str) {
        match self.0.iter_mut().find(|(name, _)| name == key) {
            Some((_, old_value)) => value.clone_into(old_value),
            None => self.0.push((key.to_owned(), value.to_owned())),
        }
    }

    fn remove(&mut self, key: &str) {
        self.0.retain(|(name, _)| name != key);
    }

    /// The keys as an item of a list.
    fn to_item(&self) -> String {
        let lines: Vec<_> = (self.0.iter())
            .filter(|(_, value)| value != NO_IMAGE)
            .map(|(key, value)| format!("{key}:{value}"))
            .collect();
        format!("- {}", lines.join("\n").replace('\n', "\n  "))
    }
}

/// An item of `chaincodes`.
#[derive(Clone)]
struct Entry {
    /// The chaincode's own keys, without `channels`.
    keys: Keys,
    /// The items of its `channels`, each with the name of its channel.
    items: Vec<(String, Keys)>,
    /// The keys that were set in any item.
    changed_keys: Vec<&'static str>,
}

impl Entry {
    fn new(name: &str, files: &Desired, written: Option<&YamlNode>) -> Self {
        let mut keys = written.map_or_else(|| Keys::named(name), Keys::read);
        keys.remove("channels");

        let items = match written.and_then(|entry| entry.get("channels")) {
            Some(channels) => (channels.items().iter())
                .filter_map(|item| {
                    let channel = item.get("name").unwrap_or(item).text()?;
                    Some((channel.to_owned(), Keys::read(item)))
                })
                .collect(),
            None => (files.channels.iter())
                .filter(|channel| listed_chaincode(files, &channel.name, name).is_some())
                .map(|channel| (channel.name.clone(), Keys::named(&channel.name)))
                .collect(),
        };
        Self {
            keys,
            items,
            changed_keys: Vec::new(),
        }
    }

    /// The value that a channel has for a key: its own, or else the chaincode's.
    fn value_in(&self, channel: &str, key: &str) -> Option<String> {
        let item = self.items.iter().find(|(name, _)| name == channel);
        let own_value = item.and_then(|(_, keys)| keys.get(key));
        Some(own_value.or(self.keys.get(key))?.to_owned())
    }

    fn set_in(&mut self, channel: &str, key: &'static str, value: &str) {
        if self.items.iter().all(|(name, _)| name != channel) {
            self.items.push((channel.to_owned(), Keys::named(channel)));
        }
        for (_, keys) in self.items.iter_mut().filter(|(name, _)| name == channel) {
            keys.set(key, value);
        }
        self.changed_keys.push(key);
    }

    /// Sets the keys in which a channel's `current` definition differs from the `approved` one.
    fn set_definition(
        &mut self,
        channel: &str,
        approved: &Definition,
        current: Option<&Definition>,
    ) {
        let default = default_definition("");
        for key in ["version", "sequence"]
            .into_iter()
            .chain(OPTIONAL_DEFINITION_KEYS)
        {
            let yaml = definition_yaml(approved, key);
            // A new item inherits the chaincode's keys, whose values may come from other files.
            let known = current.or(self.keys.get(key).is_none().then_some(&default));
            if known.is_none_or(|known| definition_yaml(known, key) != yaml) {
                self.set_in(channel, key, &yaml[key.len() + 1..]);
            }
        }
    }

    /// Gives a channel the code of the `approved` version, and returns whether the `original` entry
    /// has that code. If not, an image whose tag is its version gets the new tag, and any other
    /// image is dropped.
    fn set_code(
        &mut self,
        channel: &str,
        approved: &Definition,
        files: &Desired,
        original: &Self,
    ) -> bool {
        let versions: Vec<_> = files
            .chaincodes()
            .filter(|chaincode| chaincode.name == approved.name)
            .map(|chaincode| (&chaincode.item.channel, &chaincode.definition.version))
            .collect();
        if let Some((sibling, _)) = versions
            .iter()
            .find(|(_, version)| **version == approved.version)
        {
            let is_inherited = |key| original.value_in(sibling, key) == self.value_in(channel, key);
            if !is_inherited("image") || !is_inherited("path") {
                for key in ["image", "path"] {
                    if let Some(value) = original.value_in(sibling, key) {
                        self.set_in(channel, key, &value);
                    }
                }
            }
            return true;
        }

        if let Some(image) = self.value_in(channel, "image") {
            let image = image.trim().trim_matches('"');
            let new_image = match image.rsplit_once(':') {
                Some((repository, tag)) if versions.iter().any(|(_, version)| *version == tag) => {
                    format!(" {}", json!(format!("{repository}:{}", approved.version)))
                }
                _ => NO_IMAGE.to_owned(),
            };
            self.set_in(channel, "image", &new_image);
        }
        false
    }

    /// Moves each changed key that all items have with one value to the chaincode, and drops a key
    /// of the chaincode that all items replace.
    fn share_equal_keys(&mut self) {
        for key in std::mem::take(&mut self.changed_keys) {
            let values: Option<BTreeSet<_>> = (self.items.iter())
                .map(|(_, keys)| keys.get(key).map(str::to_owned))
                .collect();
            let Some(mut values) = values else { continue };
            if let Some(value) = values.pop_first()
                && values.is_empty()
            {
                self.keys.set(key, &value);
                self.items.iter_mut().for_each(|(_, keys)| keys.remove(key));
            } else {
                self.keys.remove(key);
            }
        }
    }

    fn to_yaml(&self) -> String {
        let items = self.items.iter().map(|(_, keys)| keys);
        let channels = if items.clone().all(|keys| keys.0.len() == 1) {
            let names: Vec<_> = items
                .filter_map(|keys| keys.get("name"))
                .map(str::trim)
                .collect();
            format!(" [{}]", names.join(", "))
        } else {
            items
                .map(|keys| "\n".to_owned() + &keys.to_item())
                .collect()
        };
        let mut keys = self.keys.clone();
        keys.set("channels", &channels);
        keys.to_item()
    }
}

/// A value as the YAML after a colon. Each map in a list, such as a collection, gets its own line.
fn block(node: &YamlNode) -> String {
    let has_maps = node.items().iter().any(|item| !item.entries().is_empty());
    if has_maps {
        let items = node.items().iter();
        items.map(|item| "\n- ".to_owned() + &flow(item)).collect()
    } else {
        format!(" {}", flow(node))
    }
}

/// A value as one line of YAML. Numbers keep their spelling, so that `1.10` stays that version.
fn flow(node: &YamlNode) -> String {
    match &node.content {
        YamlContent::Scalar(_) if node.is_null() => "null".to_owned(),
        YamlContent::Scalar(scalar) => {
            let is_word = |c: char| c.is_ascii_alphanumeric() || "-_./+".contains(c);
            let is_plain = scalar.style == Style::Plain && scalar.tag.is_none();
            if is_plain && scalar.text.chars().all(is_word) {
                scalar.text.clone()
            } else {
                json!(scalar.text).to_string()
            }
        }
        YamlContent::Sequence(items) => {
            format!(
                "[{}]",
                items.iter().map(flow).collect::<Vec<_>>().join(", ")
            )
        }
        YamlContent::Mapping(pairs) => {
            let pairs = pairs
                .iter()
                .map(|(key, value)| format!("{}: {}", flow(key), flow(value)));
            format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
        }
    }
}
