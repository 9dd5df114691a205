//! Differences as lines for reviewers: `PATH: OLD → NEW`, `+ PATH: VALUE` and `- PATH: VALUE`. A line
//! without a value is about one that must stay hidden.

use super::SharedInput;
use super::fields::{self, Edit, FieldChange, FieldPath};
use serde_json::Value;
use similar::{ChangeTag, TextDiff};

/// The fields that can have passwords from input that is not in the repository.
const SENSITIVE_FIELDS: [&str; 7] = [
    "annotations",
    "args",
    "binaryData",
    "command",
    "data",
    "env",
    "stringData",
];

/// The most characters of a map or a list on one line. Longer ones get a line for each part.
const MAX_INLINE_LENGTH: usize = 120;
/// The most characters of a text on one line.
const MAX_TEXT_LENGTH: usize = 400;
/// The number of equal characters that are shown before the first difference in a longer text.
const CONTEXT_LENGTH: usize = 40;
/// The most lines for one object.
const MAX_LINES: usize = 200;

/// The lines for one object.
pub(super) struct Lines<'a> {
    shared: &'a SharedInput,
    is_secret: bool,
    /// The path of the embedded file whose fields are described, with a colon; otherwise empty.
    file: String,
    lines: Vec<String>,
}

impl<'a> Lines<'a> {
    pub(super) fn new(kind: &str, shared: &'a SharedInput) -> Self {
        Self {
            shared,
            is_secret: kind == "Secret",
            file: String::new(),
            lines: Vec::new(),
        }
    }

    pub(super) fn finish(mut self) -> Vec<String> {
        if self.lines.len() > MAX_LINES {
            let rest = self.lines.drain(MAX_LINES..).count();
            self.lines.push(format!("and {rest} more"));
        }
        self.lines
    }

    pub(super) fn add_change(&mut self, FieldChange { path, edit }: &FieldChange) {
        let label = self.label(path);
        match edit {
            Edit::Order { old, new } => {
                let old = old.join(", ");
                let new = new.join(", ");
                self.lines.push(format!("{label}: order {old} → {new}"));
            }
            Edit::Value {
                old: Some(old),
                new: Some(new),
            } => self.add_replacement(path, old, new),
            Edit::Value { old, new } => {
                for (sign, value) in [('-', old), ('+', new)] {
                    if let Some(value) = value {
                        self.add_whole(sign, path, value);
                    }
                }
            }
        }
    }

    /// Adds a value that only one side has. `sign` is `+` or `-`.
    pub(super) fn add_whole(&mut self, sign: char, path: &FieldPath, value: &Value) {
        let label = self.label(path);
        let is_scalar = !value.is_object() && !value.is_array();
        let inline = self
            .inline(path, value)
            .filter(|text| is_scalar || text.chars().count() <= MAX_INLINE_LENGTH);
        match (inline, value) {
            (Some(text), _) => self
                .lines
                .push(format!("{sign} {label}: {}", shorten(&text, 0))),
            _ if sign == '-' || self.hides(path) => self.lines.push(format!("{sign} {label}")),
            (None, Value::Object(fields)) => {
                for (key, field) in fields {
                    self.add_whole(sign, &path.key(key), field);
                }
            }
            (None, Value::Array(items)) => {
                let names = fields::unique_names(items);
                for (index, item) in items.iter().enumerate() {
                    let item_path = match &names {
                        Some(names) => path.item(&names[index]),
                        None => path.item(&index),
                    };
                    self.add_whole(sign, &item_path, item);
                }
            }
            (None, Value::String(text)) if !self.shared.is_quoted_by(text) => {
                self.add_text_lines(&label, "", text);
            }
            _ => self.lines.push(format!("{sign} {label}")),
        }
    }

    fn add_replacement(&mut self, path: &FieldPath, old: &Value, new: &Value) {
        let label = self.label(path);
        let line_count = self.lines.len();
        match (self.inline(path, old).zip(self.inline(path, new)), old, new) {
            (Some((old, new)), ..) => {
                let pairs = old.chars().zip(new.chars());
                let first_difference = pairs.take_while(|(left, right)| left == right).count();
                let [old, new] = [old, new].map(|text| shorten(&text, first_difference));
                self.lines.push(format!("{label}: {old} → {new}"));
            }
            _ if self.hides(path) => {}
            (None, Value::String(old), Value::String(new)) => {
                if ![old, new].iter().any(|text| self.shared.is_quoted_by(text)) {
                    self.add_file(path, old, new);
                }
            }
            _ => {
                self.add_whole('-', path, old);
                self.add_whole('+', path, new);
            }
        }
        if self.lines.len() == line_count {
            self.lines.push(label);
        }
    }

    /// Adds the changed fields of an embedded YAML or JSON file, or else the changed lines of a text.
    fn add_file(&mut self, path: &FieldPath, old: &str, new: &str) {
        let label = self.label(path);
        let extension = path.keys().last().and_then(|name| name.rsplit('.').next());
        let changes = match extension {
            Some("yaml" | "yml" | "json") => parse_map(old)
                .zip(parse_map(new))
                .map(|(old, new)| fields::changes(&old, &new))
                .unwrap_or_default(),
            _ => Vec::new(),
        };
        if changes.is_empty() {
            return self.add_text_lines(&label, old, new);
        }

        let outer_file = std::mem::replace(&mut self.file, format!("{label}: "));
        for change in &changes {
            self.add_change(change);
        }
        self.file = outer_file;
    }

    fn add_text_lines(&mut self, label: &str, old: &str, new: &str) {
        for change in TextDiff::from_lines(old, new).iter_all_changes() {
            let (sign, index) = match change.tag() {
                ChangeTag::Equal => continue,
                ChangeTag::Delete => ('-', change.old_index()),
                ChangeTag::Insert => ('+', change.new_index()),
            };
            let number = index.unwrap_or_default() + 1;
            let text = shorten(change.value().trim_end_matches('\n'), 0);
            self.lines.push(format!("{sign} {label}:{number}: {text}"));
        }
    }

    fn label(&self, path: &FieldPath) -> String {
        format!("{}{path}", self.file)
    }

    /// Whether no part of the field may be shown.
    fn hides(&self, path: &FieldPath) -> bool {
        let is_metadata = matches!(path.keys().next(), Some("metadata" | "type" | "immutable"));
        // A user's template can compute a checksum of a Secret.
        let is_hidden_key = |key: &str| {
            key.starts_with("checksum/")
                || (!self.shared.is_empty() && SENSITIVE_FIELDS.contains(&key))
        };
        (self.is_secret && !is_metadata) || path.keys().any(is_hidden_key)
    }

    /// A value on one line, as in YAML; `None` if a part is hidden, or has several lines.
    fn inline(&self, path: &FieldPath, value: &Value) -> Option<String> {
        if self.hides(path) {
            return None;
        }
        let text = match value {
            Value::Object(fields) => {
                let entries = fields.iter().map(|(key, field)| {
                    Some(format!("{key}: {}", self.inline(&path.key(key), field)?))
                });
                format!("{{{}}}", entries.collect::<Option<Vec<_>>>()?.join(", "))
            }
            Value::Array(items) => {
                let items = items.iter().map(|item| self.inline(path, item));
                format!("[{}]", items.collect::<Option<Vec<_>>>()?.join(", "))
            }
            Value::String(text) if text.contains('\n') || self.shared.is_quoted_by(text) => {
                return None;
            }
            Value::String(text) if is_plain(text) => text.clone(),
            scalar => scalar.to_string(),
        };
        (!self.shared.is_quoted_by(&text)).then_some(text)
    }
}

/// Whether a text is clear without quotes: it cannot be taken for another type, and its ends show.
fn is_plain(text: &str) -> bool {
    !text.is_empty() && text.trim() == text && serde_json::from_str::<Value>(text).is_err()
}

/// Cuts a long text, and keeps the character with this index.
fn shorten(text: &str, kept_index: usize) -> String {
    let length = text.chars().count();
    if length <= MAX_TEXT_LENGTH {
        return text.to_owned();
    }
    let start = kept_index.saturating_sub(CONTEXT_LENGTH);
    let part: String = text.chars().skip(start).take(MAX_TEXT_LENGTH).collect();
    let mark = |is_cut: bool| if is_cut { "…" } else { "" };
    let before = mark(start > 0);
    let after = mark(start + MAX_TEXT_LENGTH < length);
    format!("{before}{part}{after}")
}

fn parse_map(text: &str) -> Option<Value> {
    match &fabkube_yaml::parse_documents(text).ok()?[..] {
        [document] => serde_json::to_value(document).ok().filter(Value::is_object),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn lines(kind: &str, old: &Value, new: &Value) -> Vec<String> {
        let shared = SharedInput::default();
        let mut lines = Lines::new(kind, &shared);
        for change in fields::changes(old, new) {
            lines.add_change(&change);
        }
        lines.finish()
    }

    #[test]
    fn empty_values_types_and_orders_differ() {
        let named = |names: &str| -> Value {
            let items = names.split(' ').map(|name| json!({"name": name}));
            items.collect()
        };
        let old = json!({"a": "", "b": 1, "c": named("x y z w"), "d": [1, 2], "e": null});
        let new = json!({"b": "1", "c": named("x z y w"), "d": [0, 1, 2], "f": {}});
        assert_eq!(
            lines("Pod", &old, &new),
            [
                r#"- a: """#,
                r#"b: 1 → "1""#,
                "c: order y, z → z, y",
                "+ d[0]: 0",
                "- e: null",
                "+ f: {}"
            ]
        );
    }

    #[test]
    fn embedded_files_show_their_fields_or_lines() {
        let files = |yaml, ini| json!({"data": {"a.yaml": yaml, "b.ini": ini}});
        assert_eq!(
            lines(
                "ConfigMap",
                &files("x:\n  y: 1\n", "a\nb\n"),
                &files("x:\n  y: 2\n", "a\nc\n")
            ),
            [
                "data.a.yaml: x.y: 1 → 2",
                "- data.b.ini:2: b",
                "+ data.b.ini:2: c"
            ]
        );
    }

    #[test]
    fn a_long_text_shows_its_difference() {
        let text = |end: &str| json!({"a": "x".repeat(1000) + end});
        let line = &lines("Pod", &text("old"), &text("new"))[0];
        assert!(line.contains("xold → …x") && line.len() < 200, "{line}");
    }

    #[test]
    fn a_secret_shows_only_its_keys() {
        let old = json!({"data": {"a": "old", "b": "old"}});
        let new = json!({"data": {"a": "new", "c": "new"}});
        assert_eq!(
            lines("Secret", &old, &new),
            ["data.a", "- data.b", "+ data.c"]
        );
    }
}
