//! Messages about wrong values and unknown keys, which `de` finds.

use crate::node::{Scalar, Style, YamlContent, YamlNode};
use crate::read::{KeyMatching, OnUnknownKey, Path, Rules};
use crate::scalar::Resolved;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{
    Code, Place, Problem, Problems, ValuesFile, advice, closest_match, edit_distance,
};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The rules for reading one YAML tree, and the problems found so far.
pub(crate) struct Context {
    pub rules: Rules,
    pub problems: RefCell<Problems>,
    /// Problems that were already reported, with the last key instead of the whole path: a value
    /// is reported once, even if aliases repeat it under other paths.
    reported: RefCell<BTreeSet<(Code, Option<Place>, String)>>,
}

impl Context {
    pub(crate) fn new(rules: Rules) -> Self {
        Self {
            rules,
            problems: RefCell::default(),
            reported: RefCell::default(),
        }
    }

    /// Adds a problem whose message names a path.
    fn report_once(&self, path: Path<'_>, problem_for: impl Fn(String) -> Problem) {
        let problem = problem_for(path.to_string());
        let short_problem = problem_for(path.last_key());
        let dedup_key = (
            short_problem.code,
            short_problem.places.first().cloned(),
            short_problem.message,
        );
        if self.reported.borrow_mut().insert(dedup_key) {
            self.problems.borrow_mut().push(problem);
        }
    }

    /// Reports a value of the wrong type. `expected` describes the right type, such as "a list".
    pub(crate) fn report_wrong_type(&self, node: &YamlNode, path: Path<'_>, expected: &str) {
        // The examples are YAML, so someone who used `--set` is told where to write them.
        let is_from_set_option = node.place.line().is_none();
        let location_hint = match path {
            Path::Key(Path::Root, _) if is_from_set_option => advice!(" in {} instead", ValuesFile),
            Path::Key(parent, _) if is_from_set_option => {
                advice!(" under {parent} in {} instead", ValuesFile)
            }
            _ => Advice::default(),
        };
        let example_help = || {
            let example = self.example_for(path)?;
            Some(advice!("write `{example}`{}", location_hint))
        };
        let help = self
            .scalar_help(node, expected)
            .map(Advice::from)
            .or_else(example_help)
            .or_else(|| common_mistake_help(node, &path.last_key(), expected, &location_hint));

        let actual = describe_value(node, path);
        self.report_once(path, |path_text| {
            let message = format!("{path_text} must be {expected}, but it is {actual}");
            Problem {
                help: help.clone(),
                ..Problem::new(Code::WrongType, message).at(&node.place)
            }
        });
    }

    /// The help for a scalar that should be a boolean or a number.
    fn scalar_help(&self, node: &YamlNode, expected: &str) -> Option<&'static str> {
        let YamlContent::Scalar(scalar) = &node.content else {
            return None;
        };
        let unquoted_scalar = Scalar {
            style: Style::Plain,
            ..scalar.clone()
        };
        let is_quoted_bool_or_number = scalar.style == Style::Quoted
            && matches!(
                unquoted_scalar.resolve(self.rules.dialect),
                Ok(Resolved::Bool(_) | Resolved::Int(_) | Resolved::Float(_))
            );
        let expects_bool = expected == EXPECTED_BOOLEAN;
        let expects_number = expected.contains("number");

        if is_quoted_bool_or_number && (expects_bool || expects_number) {
            Some("remove the quotes")
        } else if expects_bool {
            Some("write `true` or `false`")
        } else {
            None
        }
    }

    /// An example of the correct setting at a path.
    fn example_for(&self, path: Path<'_>) -> Option<&'static str> {
        let path = path.to_string();
        let path = path.trim_end_matches('`');
        // The example of a list also shows its items.
        let path = match path.rsplit_once('[') {
            Some((list, _index)) if path.ends_with(']') => list,
            _ => path,
        };
        self.rules
            .examples
            .iter()
            .find(|(suffix, _)| path.ends_with(suffix))
            .map(|(_, example)| *example)
    }

    /// Reports a key that the struct does not have.
    pub(crate) fn report_unknown_key(
        &self,
        key: &YamlNode,
        path: Path<'_>,
        known_keys: &[&str],
        action: OnUnknownKey,
    ) {
        let key_text = key.text().unwrap_or_default();
        // A key that differs more, such as `hsmEnabled`, is probably meant for a Helm chart.
        let is_typo = || {
            closest_match(key_text, known_keys).is_some_and(|known_key| {
                edit_distance(&key_text.to_lowercase(), &known_key.to_lowercase()) <= 2
            })
        };
        let code = match action {
            OnUnknownKey::Ignore => return,
            OnUnknownKey::ErrorWithin(strict_sections) if path.has_any_key(strict_sections) => {
                Code::UnknownKey
            }
            OnUnknownKey::ErrorWithin(_) if is_typo() => Code::MisspeltNetworkKey,
            OnUnknownKey::Warn | OnUnknownKey::ErrorWithin(_) => Code::IgnoredKey,
            OnUnknownKey::Error => Code::UnknownKey,
        };

        let help = self
            .predefined_help(key_text, path)
            .unwrap_or_else(|| self.unknown_key_help(key, known_keys));

        self.report_once(path, |path_text| {
            Problem::new(code, format!("unknown key {path_text}"))
                .at(&key.place)
                .help(&help)
        });
    }

    /// The help that the rules have for an unknown key, by its name or its full path.
    fn predefined_help(&self, key: &str, path: Path<'_>) -> Option<String> {
        let quoted_path = path.to_string();
        let full_path = quoted_path.trim_matches('`');
        let matches_key = |key_or_path: &str| [key, full_path, "*"].contains(&key_or_path);
        let (_, help_template) = self
            .rules
            .help_by_unknown_key
            .iter()
            .find(|(space_separated_keys, _)| space_separated_keys.split(' ').any(matches_key))?;
        Some(help_template.replace("KEY", key))
    }

    /// The help for an unknown key: the one that is probably meant, or all `known_keys`.
    fn unknown_key_help(&self, key: &YamlNode, known_keys: &[&str]) -> String {
        let key_text = key.text().unwrap_or_default();
        let Some(similar_key) = closest_match(key_text, known_keys) else {
            let key_list = known_keys.join("`, `");
            if known_keys.contains(&"custom") {
                return format!(
                    "put values for your own templates under `custom`; known keys: `{key_list}`"
                );
            }
            let is_from_set_option = key.place.source_name().starts_with("--set");
            return if is_from_set_option {
                format!("known keys: `{key_list}`; write a dot within a key as `\\.`")
            } else {
                format!("known keys: `{key_list}`")
            };
        };
        if !similar_key.eq_ignore_ascii_case(key_text) {
            return format!("did you mean `{similar_key}`?");
        }

        match self.rules.key_matching {
            KeyMatching::Exact => format!(
                "write `{similar_key}`, or move this into an existing `{similar_key}`: keys are \
                 case-sensitive"
            ),
            // Case is ignored, so the key is only rejected if another spelling of it is set too.
            KeyMatching::AnyCase => format!("`{similar_key}` is already set: remove one of them"),
        }
    }

    /// Reports a key that Go's YAML library does not read as a string.
    pub(crate) fn report_non_string_key(&self, key: &YamlNode, path: Path<'_>) {
        let text = key.text().unwrap_or_default();
        self.report_once(path, |path| {
            let message = format!(
                "configtxgen refuses the key {path}, because it does not read it as a string"
            );
            Problem::new(Code::WrongType, message)
                .at(&key.place)
                .help(format!("put it in quotes: `\"{text}\"`"))
        });
    }
}

/// How messages describe the expected value of a boolean field.
pub(crate) const EXPECTED_BOOLEAN: &str = "true or false";

/// The help that shows how to write a value as the `expected` type, if the mistake is a common one.
fn common_mistake_help(
    node: &YamlNode,
    last_key: &str,
    expected: &str,
    location_hint: &Advice,
) -> Option<Advice> {
    let is_root = last_key.is_empty();
    let is_list_item = last_key.ends_with(']');
    let is_map_value = !is_root && !is_list_item;
    let expects_integer = expected.contains("whole number");
    let has_unit = |text: &str| {
        text.starts_with(|c: char| c.is_ascii_digit())
            && text.ends_with(|c: char| c.is_ascii_alphabetic())
    };

    match (&node.content, expected) {
        (YamlContent::Scalar(scalar), "a list") if !node.is_null() && is_map_value => {
            let value = excerpt(&scalar.text);
            Some(advice!("write `{last_key}: [{value}]`{}", *location_hint))
        }
        (YamlContent::Scalar(scalar), _) if expects_integer && has_unit(&scalar.text) => {
            Some("write only the number, without a unit".into())
        }
        (YamlContent::Mapping(_), "a list") => Some("begin entries with `- `, or use `[ ]`".into()),
        (YamlContent::Sequence(_), "a map") => {
            Some("write `key: value` pairs, without `- ` or `[ ]`".into())
        }
        _ => None,
    }
}

/// Describes a value for a message, to follow "it is".
fn describe_value(node: &YamlNode, path: Path<'_>) -> String {
    match &node.content {
        YamlContent::Scalar(_) if node.is_null() => "empty".to_string(),
        // Never quote a file that is not YAML at all: it can be a key or a password.
        YamlContent::Scalar(_) if matches!(path, Path::Root) => "plain text".to_string(),
        // Docker Compose writes variables as `NAME=value`, and the value can be a password.
        YamlContent::Scalar(scalar)
            if scalar.text.contains('=') && path.last_key().ends_with(']') =>
        {
            "text with `=`".to_string()
        }
        YamlContent::Scalar(scalar) if scalar.style == Style::Quoted => {
            format!("the string `{}`", excerpt(&scalar.text))
        }
        YamlContent::Scalar(scalar) => format!("`{}`", excerpt(&scalar.text)),
        YamlContent::Sequence(_) => "a list".to_string(),
        YamlContent::Mapping(_) => "a map".to_string(),
    }
}

fn excerpt(text: &str) -> String {
    let first_line = text.lines().next().unwrap_or_default();
    let prefix: String = first_line.chars().take(60).collect();
    if prefix.len() < text.len() {
        format!("{prefix}…")
    } else {
        prefix
    }
}
