//! Applies merges (`<<`) and duplicate keys in the same way as each of Go's YAML libraries.

#[cfg(test)]
mod tests;

use crate::node::{Style, YamlContent, YamlNode};
use fabkube_diagnostics::{Code, Place, Problems};
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

/// The Go YAML library whose behavior fabkube imitates for a file. It decides about merges (`<<`),
/// duplicate keys, and words such as `yes`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// yaml.v2 into maps, as Fabric 1.4 to 2.5 read configtx.yaml: of keys and merges, the last one
    /// wins.
    GoYamlV2,
    /// yaml.v2 into structs, as cryptogen 1.4 to 2.5 reads crypto-config.yaml: like `V2`, but a
    /// second map for the same key is merged into the first one.
    GoYamlV2Structs,
    /// go.yaml.in/yaml/v4, as Fabric 3.x reads both files: a key wins over every merge, and
    /// duplicate keys are errors.
    GoYamlV4,
    /// fabkube's own files: like `V4`, but `yes` is always a boolean.
    Strict,
}

impl Dialect {
    fn merges_in_written_order(self) -> bool {
        matches!(self, Dialect::GoYamlV2 | Dialect::GoYamlV2Structs)
    }
}

impl YamlNode {
    /// Applies merges and removes duplicate keys, as the dialect's library does (`merge`, `mapping`
    /// and `mappingStruct` in go-yaml's decode.go). Afterwards, no mapping has a plain `<<` or
    /// duplicate keys. Problems: FK0106 or FK0107 for duplicate keys, FK0108 for a merge that
    /// changes a key above it, FK0111 for a merge of something other than a map.
    #[must_use]
    pub fn apply_merges(self, dialect: Dialect, problems: &mut Problems) -> YamlNode {
        let content = match self.content {
            YamlContent::Scalar(scalar) => YamlContent::Scalar(scalar),
            YamlContent::Sequence(items) => YamlContent::Sequence(
                items
                    .into_iter()
                    .map(|item| item.apply_merges(dialect, problems))
                    .collect(),
            ),
            YamlContent::Mapping(entries) => {
                let mut mapping = MappingBuilder::default();
                if dialect.merges_in_written_order() {
                    mapping.extend_like_go_yaml_v2(entries, dialect, problems);
                } else {
                    mapping.extend_like_go_yaml_v4(entries, dialect, problems);
                }
                YamlContent::Mapping(mapping.entries)
            }
        };
        YamlNode {
            content,
            place: self.place,
        }
    }

    fn is_merge_key(&self) -> bool {
        let YamlContent::Scalar(scalar) = &self.content else {
            return false;
        };
        match scalar.tag.as_deref() {
            None => scalar.style == Style::Plain && scalar.text == "<<",
            Some("!!merge") => scalar.text == "<<",
            Some(_) => false,
        }
    }
}

/// The maps that a `<<` merges, in the order written.
fn maps_to_merge(value: YamlNode, problems: &mut Problems) -> Vec<YamlNode> {
    let items = match value.content {
        YamlContent::Sequence(items) => items,
        content => vec![YamlNode {
            content,
            place: value.place,
        }],
    };
    let (maps, non_maps): (Vec<YamlNode>, Vec<YamlNode>) = items
        .into_iter()
        .partition(|item| matches!(item.content, YamlContent::Mapping(_)));

    for non_map in non_maps {
        let message = "`<<` can merge only maps";
        let help = "write `<<: *name`, where `&name` is the anchor of a map; for several maps, \
                    write `<<: [*first, *second]`";
        problems.report_at(Code::InvalidAlias, &non_map.place, message, help);
    }
    maps
}

/// A mapping under construction. Keys that are not scalars never count as duplicates.
#[derive(Default)]
struct MappingBuilder {
    entries: Vec<(YamlNode, YamlNode)>,
    index_by_key: BTreeMap<String, usize>,
}

impl MappingBuilder {
    fn from_entries(list: Vec<(YamlNode, YamlNode)>) -> Self {
        let index = list
            .iter()
            .enumerate()
            .filter_map(|(position, (key, _))| Some((key.text()?.to_string(), position)))
            .collect();
        Self {
            entries: list,
            index_by_key: index,
        }
    }

    fn entry_mut(&mut self, key: &YamlNode) -> Option<&mut (YamlNode, YamlNode)> {
        let position = *self.index_by_key.get(key.text()?)?;
        self.entries.get_mut(position)
    }

    fn value(&self, key: &str) -> Option<&YamlNode> {
        let position = *self.index_by_key.get(key)?;
        self.entries.get(position).map(|(_, value)| value)
    }

    fn add(&mut self, key: YamlNode, value: YamlNode) {
        if let Some(text) = key.text() {
            self.index_by_key
                .insert(text.to_string(), self.entries.len());
        }
        self.entries.push((key, value));
    }

    /// Adds entries as yaml.v2 does: keys and merges apply in the order written.
    fn extend_like_go_yaml_v2(
        &mut self,
        entries: Vec<(YamlNode, YamlNode)>,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        report_duplicates(&entries, Code::OverriddenKey, problems);

        let mut explicit_keys = BTreeSet::new();
        for (key, value) in entries {
            if !key.is_merge_key() {
                if let Some(name) = key.text() {
                    explicit_keys.insert(name.to_string());
                }
                self.insert_or_override(key, value, dialect, problems);
                continue;
            }

            let mut explicit_values_before_merge = BTreeMap::new();
            // In reverse, so that the first map of `<<: [*a, *b]` is applied last and wins.
            for source in maps_to_merge(value, problems).into_iter().rev() {
                let YamlContent::Mapping(source_entries) = source.content else {
                    continue;
                };
                self.save_explicit_values(
                    &source_entries,
                    &explicit_keys,
                    &mut explicit_values_before_merge,
                );
                // If the source has a `<<` of its own, this call reports what that one overrides.
                self.extend_like_go_yaml_v2(source_entries, dialect, problems);
            }
            self.report_overridden_values(&key, &explicit_values_before_merge, problems);
        }
    }

    /// Saves the values of the explicit keys that `source_entries` are about to override. A value
    /// that was saved earlier is kept.
    fn save_explicit_values(
        &self,
        source_entries: &[(YamlNode, YamlNode)],
        explicit_keys: &BTreeSet<String>,
        saved_values: &mut BTreeMap<String, YamlNode>,
    ) {
        for name in source_entries.iter().filter_map(|(key, _)| key.text()) {
            if explicit_keys.contains(name)
                && let Some(value) = self.value(name)
            {
                saved_values
                    .entry(name.to_string())
                    .or_insert_with(|| value.clone());
            }
        }
    }

    fn report_overridden_values(
        &self,
        merge_key: &YamlNode,
        values_before_merge: &BTreeMap<String, YamlNode>,
        problems: &mut Problems,
    ) {
        for (name, old_value) in values_before_merge {
            if let Some(new_value) = self.value(name)
                && !new_value.has_same_content(old_value)
            {
                let message = format!(
                    "`<<` overrides the `{name}` above it in Fabric 2.5 and earlier, but not in \
                     Fabric 3"
                );
                let help = format!(
                    "to use your own `{name}`, move `<<` above it; to use the value from `<<`, \
                     remove `{name}`"
                );
                let places = [&merge_key.place, &old_value.place];
                problems.report_at_both(Code::MergeOverridesKeys, places, message, help);
            }
        }
    }

    fn insert_or_override(
        &mut self,
        key: YamlNode,
        value: YamlNode,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        let Some((old_key, old_value)) = self.entry_mut(&key) else {
            let value = value.apply_merges(dialect, problems);
            self.add(key, value);
            return;
        };

        // Both keys have the same name, but messages must point to the one that sets the value.
        *old_key = key;

        let merges_repeated_maps = dialect == Dialect::GoYamlV2Structs;
        if merges_repeated_maps
            && let YamlContent::Mapping(old_entries) = &mut old_value.content
            && let YamlContent::Mapping(new_entries) = value.content
        {
            let mut mapping = MappingBuilder::from_entries(mem::take(old_entries));
            mapping.extend_like_go_yaml_v2(new_entries, dialect, problems);
            *old_entries = mapping.entries;
            old_value.place = value.place;
        } else {
            *old_value = value.apply_merges(dialect, problems);
        }
    }

    /// Adds entries as yaml v4 does: a map's own key wins, then the first merged map that has the
    /// key.
    fn extend_like_go_yaml_v4(
        &mut self,
        entries: Vec<(YamlNode, YamlNode)>,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        report_duplicates(&entries, Code::DuplicateKey, problems);
        let explicit_keys: BTreeSet<String> = entries
            .iter()
            .filter(|(key, _)| !key.is_merge_key())
            .filter_map(|(key, _)| Some(key.text()?.to_string()))
            .collect();

        for (key, value) in entries {
            if key.is_merge_key() {
                for source in maps_to_merge(value, problems) {
                    let merged_map = source.apply_merges(dialect, problems);
                    self.add_missing_entries(merged_map, &explicit_keys);
                }
            } else {
                let value = value.apply_merges(dialect, problems);
                match self.entry_mut(&key) {
                    Some(entry) => *entry = (key, value),
                    None => self.add(key, value),
                }
            }
        }
    }

    /// Adds the entries of `map` whose keys are neither set already nor among `explicit_keys`.
    fn add_missing_entries(&mut self, map: YamlNode, explicit_keys: &BTreeSet<String>) {
        let YamlContent::Mapping(entries) = map.content else {
            return;
        };
        for (key, value) in entries {
            let is_explicit = key.text().is_some_and(|name| explicit_keys.contains(name));
            let is_already_set = self.entry_mut(&key).is_some();
            if !is_explicit && !is_already_set {
                self.add(key, value);
            }
        }
    }
}

/// Reports duplicate keys. For v4, a second `<<` is one, too.
fn report_duplicates(entries: &[(YamlNode, YamlNode)], code: Code, problems: &mut Problems) {
    let mut first_places: BTreeMap<&str, &Place> = BTreeMap::new();
    for (key, _) in entries {
        let Some(name) = key.text() else { continue };
        let Some(first_place) = first_places.get(name) else {
            first_places.insert(name, &key.place);
            continue;
        };

        let message = if code == Code::OverriddenKey {
            format!("duplicate key `{name}`: the last value is used")
        } else {
            format!("duplicate key `{name}`")
        };
        let help = if key.is_merge_key() {
            "write one `<<` with a list, where the first map wins: `<<: [*first, *second]`"
        } else {
            "merge them into one, or remove one of them"
        };
        problems.report_at_both(code, [&key.place, *first_place], message, help);
    }
}
