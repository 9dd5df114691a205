//! Applies merges (`<<`) and duplicate keys in the same way as each of Go's YAML libraries.

#[cfg(test)]
mod tests;

use super::node::{Style, YamlContent, YamlNode};
use crate::diag::{Code, Place, Problem, Problems};
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

/// The Go YAML library whose behavior fabkube imitates for a file. It decides about merges (`<<`),
/// duplicate keys, and words such as `yes`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// yaml.v2 into maps, as Fabric 1.4 to 2.5 read configtx.yaml: of keys and merges, the last one
    /// wins.
    V2,
    /// yaml.v2 into structs, as cryptogen 1.4 to 2.5 reads crypto-config.yaml: like `V2`, but a
    /// second map for the same key is merged into the first one.
    V2Structs,
    /// go.yaml.in/yaml/v4, as Fabric 3.x reads both files: a key wins over every merge, and
    /// duplicate keys are errors.
    V4,
    /// fabkube's own files: like `V4`, but `yes` is always a boolean.
    Strict,
}

impl Dialect {
    fn in_order(self) -> bool {
        matches!(self, Dialect::V2 | Dialect::V2Structs)
    }
}

impl YamlNode {
    /// Applies merges and removes duplicate keys, as the dialect's library does (`merge`, `mapping`
    /// and `mappingStruct` in go-yaml's decode.go). Afterwards, no mapping has a plain `<<` or
    /// duplicate keys. Problems: FK0106 or FK0107 for duplicate keys, FK0108 for a merge that
    /// changes a key above it, FK0111 for a merge of something other than a map.
    #[must_use]
    pub fn merged(self, dialect: Dialect, problems: &mut Problems) -> YamlNode {
        let content = match self.content {
            YamlContent::Scalar(scalar) => YamlContent::Scalar(scalar),
            YamlContent::Sequence(items) => YamlContent::Sequence(
                items
                    .into_iter()
                    .map(|i| i.merged(dialect, problems))
                    .collect(),
            ),
            YamlContent::Mapping(entries) => {
                let mut out = Entries::default();
                if dialect.in_order() {
                    out.decode(entries, dialect, problems);
                } else {
                    out.collect(entries, dialect, problems);
                }
                YamlContent::Mapping(out.list)
            }
        };
        YamlNode {
            content,
            place: self.place,
        }
    }

    fn is_merge(&self) -> bool {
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
fn sources(value: YamlNode, problems: &mut Problems) -> Vec<YamlNode> {
    let items = match value.content {
        YamlContent::Sequence(items) => items,
        content => vec![YamlNode {
            content,
            place: value.place,
        }],
    };
    let (maps, others): (Vec<YamlNode>, Vec<YamlNode>) = items
        .into_iter()
        .partition(|item| matches!(item.content, YamlContent::Mapping(_)));
    for other in others {
        let message = "`<<` can merge only maps";
        let help = "write `<<: *name`, where `&name` is the anchor of a map; for several maps, \
                    write `<<: [*first, *second]`";
        problems.report_at(Code::InvalidAlias, &other.place, message, help);
    }
    maps
}

/// A mapping under construction. Keys that are not scalars never count as duplicates.
#[derive(Default)]
struct Entries {
    list: Vec<(YamlNode, YamlNode)>,
    index: BTreeMap<String, usize>,
}

impl Entries {
    fn of(list: Vec<(YamlNode, YamlNode)>) -> Self {
        let index = list
            .iter()
            .enumerate()
            .filter_map(|(i, (k, _))| Some((k.text()?.to_string(), i)))
            .collect();
        Self { list, index }
    }

    fn slot(&mut self, key: &YamlNode) -> Option<&mut (YamlNode, YamlNode)> {
        let i = *self.index.get(key.text()?)?;
        self.list.get_mut(i)
    }

    fn add(&mut self, key: YamlNode, value: YamlNode) {
        if let Some(text) = key.text() {
            self.index.insert(text.to_string(), self.list.len());
        }
        self.list.push((key, value));
    }

    /// Adds entries as yaml.v2 does: keys and merges apply in the order written.
    fn decode(
        &mut self,
        entries: Vec<(YamlNode, YamlNode)>,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        report_duplicates(&entries, Code::OverriddenKey, problems);
        let mut written = BTreeSet::new();
        for (key, value) in entries {
            if !key.is_merge() {
                written.extend(key.text().map(str::to_string));
                self.assign(key, value, dialect, problems);
                continue;
            }
            let mut before = BTreeMap::new();
            // In reverse, so that the first of a list is applied last and wins.
            for source in sources(value, problems).into_iter().rev() {
                let YamlContent::Mapping(source) = source.content else {
                    continue;
                };
                for (k, _) in &source {
                    if let Some(text) = k.text()
                        && written.contains(text)
                        && !before.contains_key(text)
                        && let Some((_, old)) = self.slot(k)
                    {
                        before.insert(text.to_string(), old.clone());
                    }
                }
                // A merge within the merged map is reported at its own place.
                self.decode(source, dialect, problems);
            }
            for (name, old) in before {
                let Some((_, new)) = self.index.get(&name).and_then(|i| self.list.get(*i)) else {
                    continue;
                };
                if !new.same_as(&old) {
                    let message = format!(
                        "`<<` overrides the `{name}` above it in Fabric 2.5 and earlier, but not \
                         in Fabric 3"
                    );
                    let help = format!(
                        "to use your own `{name}`, move `<<` above it; to use the value from \
                         `<<`, remove `{name}`"
                    );
                    let places = [&key.place, &old.place];
                    problems.report_at_both(Code::MergeOverridesKeys, places, message, help);
                }
            }
        }
    }

    fn assign(
        &mut self,
        key: YamlNode,
        value: YamlNode,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        let Some(slot) = self.slot(&key) else {
            let value = value.merged(dialect, problems);
            return self.add(key, value);
        };
        slot.0 = key;
        if dialect == Dialect::V2Structs
            && let YamlContent::Mapping(old) = &mut slot.1.content
            && let YamlContent::Mapping(new) = value.content
        {
            let mut inner = Entries::of(mem::take(old));
            inner.decode(new, dialect, problems);
            *old = inner.list;
            slot.1.place = value.place;
        } else {
            slot.1 = value.merged(dialect, problems);
        }
    }

    /// Adds entries as yaml v4 does: a map's own key wins, then the first merged map that has the
    /// key.
    fn collect(
        &mut self,
        entries: Vec<(YamlNode, YamlNode)>,
        dialect: Dialect,
        problems: &mut Problems,
    ) {
        report_duplicates(&entries, Code::DuplicateKey, problems);
        let own: BTreeSet<String> = entries
            .iter()
            .filter(|(k, _)| !k.is_merge())
            .filter_map(|(k, _)| Some(k.text()?.to_string()))
            .collect();
        for (key, value) in entries {
            if key.is_merge() {
                for source in sources(value, problems) {
                    let YamlContent::Mapping(source) = source.merged(dialect, problems).content
                    else {
                        continue;
                    };
                    for (k, v) in source {
                        if !k.text().is_some_and(|text| own.contains(text))
                            && self.slot(&k).is_none()
                        {
                            self.add(k, v);
                        }
                    }
                }
            } else {
                let value = value.merged(dialect, problems);
                match self.slot(&key) {
                    Some(slot) => *slot = (key, value),
                    None => self.add(key, value),
                }
            }
        }
    }
}

/// Reports duplicate keys. For v4, a second `<<` is one, too.
fn report_duplicates(entries: &[(YamlNode, YamlNode)], code: Code, problems: &mut Problems) {
    let mut seen: BTreeMap<&str, &Place> = BTreeMap::new();
    for (key, _) in entries {
        let Some(text) = key.text() else { continue };
        if let Some(first) = seen.get(text) {
            let effect = if code == Code::OverriddenKey {
                ": the last value is used"
            } else {
                ""
            };
            let problem = Problem::new(code, format!("duplicate key `{text}`{effect}"))
                .at(&key.place)
                .at(first);
            problems.push(if key.is_merge() {
                problem.help(
                    "write one `<<` with a list, where the first map wins: `<<: [*first, *second]`",
                )
            } else {
                problem.help("merge them into one, or remove one of them")
            });
        } else {
            seen.insert(text, &key.place);
        }
    }
}
