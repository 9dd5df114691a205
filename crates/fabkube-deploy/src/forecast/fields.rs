//! The exact differences between two versions of an object. Both are rendered, so an empty value
//! differs from a missing one, and the order of a list counts.

use serde_json::Value;
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::collections::BTreeSet;
use std::fmt;

/// The place of a field in an object, such as `spec.containers[peer].image`.
#[derive(Clone, Debug, Default)]
pub(super) struct FieldPath(Vec<Segment>);

#[derive(Clone, Debug)]
enum Segment {
    Key(String),
    /// An item of a list, by its name or its position.
    Item(String),
}

impl FieldPath {
    pub(super) fn key(&self, key: &str) -> Self {
        self.joined(Segment::Key(key.to_owned()))
    }

    pub(super) fn item(&self, label: &impl ToString) -> Self {
        self.joined(Segment::Item(label.to_string()))
    }

    fn joined(&self, segment: Segment) -> Self {
        Self(self.0.iter().cloned().chain([segment]).collect())
    }

    /// The keys on the way to the field, without the items of lists.
    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|segment| match segment {
            Segment::Key(key) => Some(key.as_str()),
            Segment::Item(_) => None,
        })
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, segment) in self.0.iter().enumerate() {
            match segment {
                Segment::Key(key) if index == 0 => f.write_str(key)?,
                Segment::Key(key) => write!(f, ".{key}")?,
                Segment::Item(label) => write!(f, "[{label}]")?,
            }
        }
        Ok(())
    }
}

/// A field that differs.
#[derive(Clone, Debug)]
pub(super) struct FieldChange {
    pub path: FieldPath,
    pub edit: Edit,
}

#[derive(Clone, Debug)]
pub(super) enum Edit {
    /// The field has another value. `None` stands for a missing field.
    Value {
        old: Option<Value>,
        new: Option<Value>,
    },
    /// The named items of a list have another order. These are the names from the first to the last
    /// item that moves.
    Order { old: Vec<String>, new: Vec<String> },
}

/// All differing fields. Only the order of a map's keys does not count.
pub(super) fn changes(old: &Value, new: &Value) -> Vec<FieldChange> {
    let mut changes = Changes(Vec::new());
    changes.compare(&FieldPath::default(), Some(old), Some(new));
    changes.0
}

/// The names of a list's items, if each has a different one. Those of mounts need not differ.
pub(super) fn unique_names(items: &[Value]) -> Option<Vec<&str>> {
    let names: Vec<_> = items
        .iter()
        .map(|item| item["name"].as_str())
        .collect::<Option<_>>()?;
    (names.iter().collect::<BTreeSet<_>>().len() == names.len()).then_some(names)
}

struct Changes(Vec<FieldChange>);

impl Changes {
    fn compare(&mut self, path: &FieldPath, old: Option<&Value>, new: Option<&Value>) {
        match (old, new) {
            _ if old == new => {}
            (Some(Value::Object(old)), Some(Value::Object(new))) => {
                for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                    self.compare(&path.key(key), old.get(key), new.get(key));
                }
            }
            (Some(Value::Array(old)), Some(Value::Array(new))) => {
                match unique_names(old).zip(unique_names(new)) {
                    Some((old_names, new_names)) => {
                        for name in old_names.iter().chain(&new_names).collect::<BTreeSet<_>>() {
                            let [old, new] = [old, new]
                                .map(|items| items.iter().find(|item| item["name"] == *name));
                            self.compare(&path.item(name), old, new);
                        }
                        self.compare_order(path, &old_names, &new_names);
                    }
                    None => self.compare_by_position(path, old, new),
                }
            }
            _ => self.0.push(FieldChange {
                path: path.clone(),
                edit: Edit::Value {
                    old: old.cloned(),
                    new: new.cloned(),
                },
            }),
        }
    }

    fn compare_order(&mut self, path: &FieldPath, old_names: &[&str], new_names: &[&str]) {
        let kept = |names: &[&str], others: &[&str]| -> Vec<String> {
            let kept_names = names.iter().filter(|name| others.contains(name));
            kept_names.map(ToString::to_string).collect()
        };
        let old = kept(old_names, new_names);
        let new = kept(new_names, old_names);
        let mut moved = (0..old.len()).filter(|&index| old[index] != new[index]);
        if let Some((first, last)) = moved.next().zip(moved.next_back()) {
            self.0.push(FieldChange {
                path: path.clone(),
                edit: Edit::Order {
                    old: old[first..=last].to_vec(),
                    new: new[first..=last].to_vec(),
                },
            });
        }
    }

    /// Aligns the equal items first, so that an inserted item does not change all later ones.
    fn compare_by_position(&mut self, path: &FieldPath, old: &[Value], new: &[Value]) {
        let [old_texts, new_texts] =
            [old, new].map(|items| items.iter().map(Value::to_string).collect::<Vec<_>>());
        for operation in capture_diff_slices(Algorithm::Myers, &old_texts, &new_texts) {
            let (tag, old_range, new_range) = operation.as_tag_tuple();
            if tag == DiffTag::Equal {
                continue;
            }
            let old_items = &old[old_range.clone()];
            let new_items = &new[new_range.clone()];
            for offset in 0..old_items.len().max(new_items.len()) {
                let new_item = new_items.get(offset);
                let start = if new_item.is_some() {
                    new_range.start
                } else {
                    old_range.start
                };
                self.compare(
                    &path.item(&(start + offset)),
                    old_items.get(offset),
                    new_item,
                );
            }
        }
    }
}
