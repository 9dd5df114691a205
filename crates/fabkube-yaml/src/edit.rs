//! Merges values files and sets single values by their path.

use crate::node::{Scalar, Style, YamlContent, YamlNode};
use std::collections::BTreeMap;

/// One step in the path of a value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PathStep {
    Key(String),
    /// An index into a list, counted from 0.
    Index(usize),
}

impl YamlNode {
    /// Whether no value was written: nothing after a key, or a map with only such keys.
    pub fn is_blank(&self) -> bool {
        match &self.content {
            YamlContent::Scalar(Scalar { text, style, tag }) => {
                text.is_empty() && *style == Style::Plain && tag.is_none()
            }
            YamlContent::Sequence(_) => false,
            YamlContent::Mapping(entries) => {
                !entries.is_empty() && entries.iter().all(|(_, value)| value.is_blank())
            }
        }
    }

    /// Overrides this tree with `overrides`, as Helm merges values files: maps are merged by key,
    /// and any other value replaces the old one. `null` also replaces it, and stays in the tree.
    /// Unlike in Helm, a key without a value changes nothing. Values and keys keep the place that
    /// they came from, and new keys are added at the end.
    pub fn overlay(&mut self, overrides: YamlNode) {
        if let YamlContent::Mapping(entries) = &mut self.content
            && let YamlContent::Mapping(new_entries) = overrides.content
        {
            Self::overlay_entries(entries, new_entries);
            self.place = overrides.place;
        } else if !overrides.is_blank() {
            *self = overrides;
        }
    }

    fn overlay_entries(
        entries: &mut Vec<(YamlNode, YamlNode)>,
        new_entries: Vec<(YamlNode, YamlNode)>,
    ) {
        // A search for each key would take quadratic time in a map with thousands of them.
        let position_by_key: BTreeMap<&str, usize> = entries
            .iter()
            .enumerate()
            .filter_map(|(position, (key, _))| Some((key.text()?, position)))
            .collect();
        let positions: Vec<Option<usize>> = new_entries
            .iter()
            .map(|(key, _)| position_by_key.get(key.text()?).copied())
            .collect();

        for ((key, value), position) in new_entries.into_iter().zip(positions) {
            let Some(position) = position else {
                entries.push((key, value));
                continue;
            };
            let (old_key, old_value) = &mut entries[position];
            if !value.is_blank() {
                // Take the new key for its place, so that messages point to where the value is set.
                *old_key = key;
            }
            old_value.overlay(value);
        }
    }

    /// Removes keys with the value null, also in nested maps.
    pub fn without_nulls(mut self) -> YamlNode {
        if let YamlContent::Mapping(entries) = self.content {
            let non_null_entries = entries
                .into_iter()
                .filter(|(_, value)| !value.is_null())
                .map(|(key, value)| (key, value.without_nulls()));
            self.content = YamlContent::Mapping(non_null_entries.collect());
        }
        self
    }

    /// Sets the value at a path, and creates the maps and lists on the way; values of another type
    /// are replaced. An index beyond the end of a list fills it with nulls, so the caller must
    /// limit indexes, as `assignments` does.
    pub fn set(&mut self, path: &[PathStep], value: YamlNode) {
        let Some((step, remaining_path)) = path.split_first() else {
            *self = value;
            return;
        };

        match step {
            PathStep::Key(name) => self.set_under_key(name, remaining_path, value),
            PathStep::Index(index) => self.set_under_index(*index, remaining_path, value),
        }
    }

    fn set_under_key(&mut self, name: &str, remaining_path: &[PathStep], value: YamlNode) {
        let place = value.place.clone();
        let mut entries = if let YamlContent::Mapping(entries) = &mut self.content {
            std::mem::take(entries)
        } else {
            // Anything else is replaced by a new map.
            self.place = place.clone();
            Vec::new()
        };

        // If a key is repeated, its last entry is the one that counts.
        let last_match = entries
            .iter_mut()
            .rfind(|(key, _)| key.text() == Some(name));
        if let Some((key, old_value)) = last_match {
            key.place = place;
            old_value.set(remaining_path, value);
        } else {
            let mut new_value = YamlNode::null(place.clone());
            new_value.set(remaining_path, value);
            entries.push((YamlNode::string(name, place), new_value));
        }
        self.content = YamlContent::Mapping(entries);
    }

    fn set_under_index(&mut self, index: usize, remaining_path: &[PathStep], value: YamlNode) {
        let mut items = if let YamlContent::Sequence(items) = &mut self.content {
            std::mem::take(items)
        } else {
            // Anything else is replaced by a new list.
            self.place = value.place.clone();
            Vec::new()
        };

        while items.len() <= index {
            items.push(YamlNode::null(value.place.clone()));
        }
        items[index].set(remaining_path, value);
        self.content = YamlContent::Sequence(items);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse::parse;
    use fabkube_diagnostics::{Place, Problems};
    use std::path::Path;

    fn tree(file: &str, text: &str) -> YamlNode {
        let mut problems = Problems::new();
        let tree = parse(Path::new(file), text, &mut problems);
        assert!(problems.is_empty(), "{problems:?}");
        tree.unwrap()
    }

    fn laid(base: &str, over: &str) -> YamlNode {
        let mut node = tree("base.yaml", base);
        node.overlay(tree("over.yaml", over));
        node
    }

    #[test]
    fn maps_merge_and_everything_else_replaces() {
        let node = laid(
            "a: {x: 1, y: [1, 2]}\nb: 1\n",
            "a: {y: [3], z: 4}\nc: {d: 5}\n",
        );
        assert!(node.has_same_content(&tree("", "a: {x: 1, y: [3], z: 4}\nb: 1\nc: {d: 5}\n")));
        assert_eq!(
            node.get("a").unwrap().get("z").unwrap().place,
            Place::new(Path::new("over.yaml"), 1)
        );
        assert_eq!(
            node.get("b").unwrap().place,
            Place::new(Path::new("base.yaml"), 2)
        );
    }

    #[test]
    fn later_null_overrides_and_is_kept() {
        let node = laid("a: {x: 1, y: 2}\nb: {z: 3}\n", "a: {x: null, n: ~}\nb: ~\n");
        assert!(node.has_same_content(&tree("", "a: {x: null, y: 2, n: ~}\nb: ~\n")));
        assert!(
            node.without_nulls()
                .has_same_content(&tree("", "a: {y: 2}\n"))
        );
    }

    #[test]
    fn empty_overlay_changes_nothing() {
        let base = "a: {x: 1}\nb: 2\nc: ~\n";
        for over in [
            "",
            "a:\n",
            "a: {x: }\n",
            "a: {x: {y: {z: }}}\n",
            "b: {x: }\n",
            "c:\n",
        ] {
            assert!(laid(base, over).has_same_content(&tree("", base)), "{over}");
        }
        assert!(laid(base, "a: ''\nb: {}\n").has_same_content(&tree("", "a: ''\nb: {}\nc: ~\n")));
        assert!(laid("", "a: 1\n").has_same_content(&tree("", "a: 1\n")));
    }

    #[test]
    fn setting_a_path_creates_missing_parents() {
        let mut node = tree("", "a: 1\n");
        let place = Place::cli_option("--set");
        let path = [
            PathStep::Key("a".into()),
            PathStep::Key("b".into()),
            PathStep::Index(1),
            PathStep::Key("c".into()),
        ];
        node.set(&path, YamlNode::unquoted("7", place.clone()));
        assert_eq!(
            node.get("a")
                .and_then(|a| a.get("b"))
                .map(|b| matches!(&b.content, YamlContent::Sequence(i) if i.len() == 2)),
            Some(true)
        );
        node.set(
            &[PathStep::Key("a".into()), PathStep::Key("b".into())],
            YamlNode::unquoted("null", place),
        );
        assert!(
            node.get("a")
                .and_then(|a| a.get("b"))
                .is_some_and(YamlNode::is_null)
        );
    }
}
