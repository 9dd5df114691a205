//! Selects the objects of a patch (kustomize `api/types/selector.go`).

use fabkube_diagnostics::{Code, Problem};
use fabkube_project::values::TargetSettings;
use fabkube_yaml::{Spanned, Value};
use regex::bytes::{Regex, RegexBuilder};

/// The conditions that select the objects of a patch. An object must meet all of them.
#[derive(Clone, Debug)]
pub(super) struct PatchTarget {
    /// A pattern for each field; `None` matches everything.
    patterns: IdentifyingFields<Option<Regex>>,
    labels: Vec<Requirement>,
    annotations: Vec<Requirement>,
}

/// A part of a selector, such as `org in (org1, org2)`.
#[derive(Clone, Debug)]
struct Requirement {
    key: String,
    /// The values that the key may have; `None` accepts any value.
    values: Option<Vec<String>>,
    is_negated: bool,
}

/// A value or a pattern for each field that identifies an object.
#[derive(Clone, Debug)]
struct IdentifyingFields<T> {
    group: T,
    version: T,
    kind: T,
    name: T,
    namespace: T,
}

/// The group, version, kind, name and namespace of an object; empty where it has none.
fn identifying_fields(object: &Value) -> IdentifyingFields<&str> {
    let api_version = object["apiVersion"].as_str().unwrap_or_default();
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let kind = object["kind"].as_str().unwrap_or_default();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or_default();
    IdentifyingFields {
        group,
        version,
        kind,
        name,
        namespace,
    }
}

impl PatchTarget {
    /// Whether objects of this kind can match.
    pub(super) fn may_match_kind(&self, kind: &str) -> bool {
        let pattern = self.patterns.kind.as_ref();
        pattern.is_none_or(|pattern| pattern.is_match(kind.as_bytes()))
    }

    pub(super) fn new(settings: &TargetSettings) -> Result<Self, Problem> {
        let parse_pattern = |text: &Spanned<String>| {
            anchored_regex(text).map_err(|_| {
                let message = format!("invalid regular expression `{text}`");
                let help = "write a whole name, or use `.*` for any text, as in `org1-.*`";
                Problem::new(Code::InvalidPatch, message)
                    .at(&text.place)
                    .help(help)
            })
        };

        Ok(Self {
            patterns: IdentifyingFields {
                group: parse_pattern(&settings.group)?,
                version: parse_pattern(&settings.version)?,
                kind: parse_pattern(&settings.kind)?,
                name: parse_pattern(&settings.name)?,
                namespace: parse_pattern(&settings.namespace)?,
            },
            labels: parse_selector(&settings.label_selector)?,
            annotations: parse_selector(&settings.annotation_selector)?,
        })
    }

    /// The target for the object that a strategic merge patch names itself; `None` if the patch
    /// lacks a kind or a name.
    pub(super) fn from_patch_document(patch: &Value) -> Option<Self> {
        let fields = identifying_fields(patch);
        if fields.kind.is_empty() || fields.name.is_empty() {
            return None;
        }

        // Escaped text always compiles. An empty field yields no pattern, and so matches anything.
        let literal_pattern = |text: &str| anchored_regex(&regex::escape(text)).ok().flatten();
        Some(Self {
            patterns: IdentifyingFields {
                group: literal_pattern(fields.group),
                version: literal_pattern(fields.version),
                kind: literal_pattern(fields.kind),
                name: literal_pattern(fields.name),
                namespace: literal_pattern(fields.namespace),
            },
            labels: Vec::new(),
            annotations: Vec::new(),
        })
    }

    pub(super) fn matches(&self, object: &Value) -> bool {
        let metadata = &object["metadata"];
        let fields = identifying_fields(object);
        let is_match = |pattern: &Option<Regex>, text: &str| {
            pattern
                .as_ref()
                .is_none_or(|pattern| pattern.is_match(text.as_bytes()))
        };
        let meets_all = |requirements: &[Requirement], entries: &Value| {
            requirements
                .iter()
                .all(|requirement| requirement.is_met_by(entries))
        };

        is_match(&self.patterns.group, fields.group)
            && is_match(&self.patterns.version, fields.version)
            && is_match(&self.patterns.kind, fields.kind)
            && is_match(&self.patterns.name, fields.name)
            && is_match(&self.patterns.namespace, fields.namespace)
            && meets_all(&self.labels, &metadata["labels"])
            && meets_all(&self.annotations, &metadata["annotations"])
    }
}

fn anchored_regex(pattern: &str) -> Result<Option<Regex>, regex::Error> {
    if pattern.is_empty() {
        return Ok(None);
    }
    // Names are ASCII, and the tables of Unicode would make the program larger. As in kubectl, the
    // case of a kind does not matter, and the other fields have no capitals.
    RegexBuilder::new(&format!("^(?:{pattern})$"))
        .unicode(false)
        .case_insensitive(true)
        .build()
        .map(Some)
}

/// Parses a selector as `kubectl -l` takes it.
fn parse_selector(text: &Spanned<String>) -> Result<Vec<Requirement>, Problem> {
    // The commas in a set, such as `in (a, b)`, do not separate requirements.
    let mut is_in_parentheses = false;
    let is_separator = |c: char| {
        match c {
            '(' => is_in_parentheses = true,
            ')' => is_in_parentheses = false,
            _ => {}
        }
        c == ',' && !is_in_parentheses
    };

    text.split(is_separator)
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .map(Requirement::parse)
        .collect::<Option<_>>()
        .ok_or_else(|| {
            let message = format!("invalid selector `{text}`");
            let help =
                "write a selector of Kubernetes, such as `org=org1` or `org in (org1, org2)`";
            Problem::new(Code::InvalidPatch, message)
                .at(&text.place)
                .help(help)
        })
}

impl Requirement {
    fn parse(text: &str) -> Option<Self> {
        let is_label_char = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
        let has_negation_prefix = text.starts_with('!');
        let text = text.strip_prefix('!').map_or(text, str::trim);
        let key_end = text.find(|c| !is_label_char(c)).unwrap_or(text.len());
        let key = &text[..key_end];
        let condition = text[key_end..].trim();
        if key.is_empty() {
            return None;
        }

        let only_tests_presence = condition.is_empty();
        if only_tests_presence {
            return Some(Self {
                key: key.to_owned(),
                values: None,
                is_negated: has_negation_prefix,
            });
        }
        if has_negation_prefix {
            return None;
        }

        let (operator, operand) = split_operator(condition)?;
        let values: Vec<_> = operand
            .split(',')
            .map(|value| value.trim().to_owned())
            .collect();

        let are_values_valid = values.iter().all(|value| value.chars().all(is_label_char));
        are_values_valid.then(|| Self {
            key: key.to_owned(),
            values: Some(values),
            is_negated: matches!(operator, "!=" | "notin"),
        })
    }

    fn is_met_by(&self, entries: &Value) -> bool {
        let has_match = entries[&self.key].as_str().is_some_and(|actual_value| {
            self.values
                .as_ref()
                .is_none_or(|values| values.iter().any(|value| value == actual_value))
        });
        has_match != self.is_negated
    }
}

/// Splits a selector's condition, such as `!= a` or `in (a, b)`, into operator and operand.
fn split_operator(condition: &str) -> Option<(&str, &str)> {
    if let Some(set_condition) = condition.strip_suffix(')') {
        let (operator, operand) = set_condition.split_once('(')?;
        let operator = operator.trim();
        return matches!(operator, "in" | "notin").then_some((operator, operand));
    }

    ["!=", "==", "="]
        .into_iter()
        .find_map(|operator| Some((operator, condition.strip_prefix(operator)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selectors_work_as_in_kubectl() {
        let labels = fabkube_yaml::parse_documents("{org: a, example.com/b: c}")
            .unwrap()
            .remove(0);
        let holds = |text: &str| {
            let requirements = parse_selector(&Spanned::without_place(text.to_owned())).ok()?;
            Some(requirements.iter().all(|one| one.is_met_by(&labels)))
        };
        for text in [
            "",
            "org",
            "!x",
            "org == a",
            "x!=a",
            "org in (b, a),example.com/b=c",
            "x notin (a)",
        ] {
            assert_eq!(holds(text), Some(true), "{text}");
        }
        for text in ["x", "!org", "org=b", "org!=a", "org notin (a)", "org=a,x"] {
            assert_eq!(holds(text), Some(false), "{text}");
        }
        for text in [
            "org: a",
            "=a",
            "!org=a",
            "org in (a",
            "org=a b",
            "org of (a)",
        ] {
            assert_eq!(holds(text), None, "{text}");
        }
    }
}
