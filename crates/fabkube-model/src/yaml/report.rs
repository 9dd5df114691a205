//! Messages about wrong values and unknown keys, which `de` finds.

use super::node::{Scalar, Style, YamlContent, YamlNode};
use super::read::{KeyMatching, Path, Rules, Unknown};
use super::scalar::Resolved;
use crate::advice::Advice;
use crate::diag::{Code, Place, Problem, Problems, near};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The rules for reading one YAML tree, and the problems found so far.
pub(super) struct Context {
    pub rules: Rules,
    pub problems: RefCell<Problems>,
    /// Problems that were already reported, with the last key instead of the whole path: a value
    /// is reported once, even if aliases repeat it under other paths.
    reported: RefCell<BTreeSet<(Code, Option<Place>, String)>>,
}

impl Context {
    pub(super) fn new(rules: Rules) -> Self {
        Self {
            rules,
            problems: RefCell::default(),
            reported: RefCell::default(),
        }
    }

    /// Adds a problem whose message names a path.
    fn push(&self, path: Path<'_>, message: impl Fn(String) -> Problem) {
        let problem = message(path.to_string());
        let last = message(path.last());
        let key = (last.code, last.places.first().cloned(), last.message);
        if self.reported.borrow_mut().insert(key) {
            self.problems.borrow_mut().push(problem);
        }
    }

    /// Reports a value of the wrong type. `expected` describes the right type, such as "a list".
    pub(super) fn wrong(&self, node: &YamlNode, path: Path<'_>, expected: &str) {
        let found = match &node.content {
            YamlContent::Scalar(_) if node.is_null() => "empty".to_string(),
            // A file that is not YAML at all can be a key or a password.
            YamlContent::Scalar(_) if matches!(path, Path::Root) => "plain text".to_string(),
            YamlContent::Scalar(scalar) if scalar.style == Style::Quoted => {
                format!("the string `{}`", shortened(&scalar.text))
            }
            YamlContent::Scalar(scalar) => format!("`{}`", shortened(&scalar.text)),
            YamlContent::Sequence(_) => "a list".to_string(),
            YamlContent::Mapping(_) => "a map".to_string(),
        };
        let help = match &node.content {
            YamlContent::Scalar(scalar) => {
                let bare = Scalar {
                    style: Style::Plain,
                    ..scalar.clone()
                };
                let resolved = bare.resolved(self.rules.dialect);
                let understood = matches!(
                    resolved,
                    Ok(Resolved::Bool(_) | Resolved::Int(_) | Resolved::Float(_))
                );
                let scalars = expected == BOOLEAN || expected.contains("number");
                match scalar.style {
                    Style::Quoted if understood && scalars => Some("remove the quotes"),
                    _ if expected == BOOLEAN => Some("write `true` or `false`"),
                    _ => None,
                }
            }
            YamlContent::Sequence(_) | YamlContent::Mapping(_) => None,
        };
        // The examples are YAML, and only values of `--set` have no line.
        let file = match (node.place.line(), path) {
            (None, Path::Key(above, _)) => format!(" under {above} in values.yaml instead"),
            _ => String::new(),
        };
        let help = help
            .map(str::to_string)
            .or_else(|| self.form(path).map(|form| format!("write `{form}`{file}")))
            .or_else(|| in_form(node, &path.last(), expected, &file));
        self.push(path, |path| {
            let message = format!("{path} must be {expected}, but it is {found}");
            Problem {
                help: help.as_ref().map(Advice::from),
                ..Problem::new(Code::WrongType, message).at(&node.place)
            }
        });
    }

    /// An example of the correct setting at a path.
    fn form(&self, path: Path<'_>) -> Option<&'static str> {
        let path = path.to_string();
        let path = path.trim_end_matches('`');
        let mut forms = self.rules.forms.iter();
        forms.find_map(|(end, form)| path.ends_with(end).then_some(*form))
    }

    /// Reports a key that the struct does not have.
    pub(super) fn unknown(&self, key: &YamlNode, path: Path<'_>, known: &[&str], unknown: Unknown) {
        let code = match unknown {
            Unknown::Ignore => return,
            Unknown::Warn => Code::IgnoredKey,
            Unknown::Error => Code::UnknownKey,
        };
        let text = key.text().unwrap_or_default();
        let whole_path = path.to_string();
        let is_meant = |key: &str| key == text || key == whole_path.trim_matches('`');
        let mut others = self.rules.other_keys.iter();
        let help = match others.find(|(keys, _)| keys.split(' ').any(is_meant)) {
            Some((_, help)) => help.replace("KEY", text),
            None => self.guess(key, known),
        };
        self.push(path, |path| {
            Problem::new(code, format!("unknown key {path}"))
                .at(&key.place)
                .help(&help)
        });
    }

    /// The help for an unknown key: the one that is probably meant, or all that are `known`.
    fn guess(&self, key: &YamlNode, known: &[&str]) -> String {
        let text = key.text().unwrap_or_default();
        match (near(text, known), self.rules.keys) {
            (Some(name), KeyMatching::Exact) if name.eq_ignore_ascii_case(text) => {
                format!(
                    "write `{name}`, or move this into an existing `{name}`: keys are \
                     case-sensitive"
                )
            }
            (Some(name), KeyMatching::AnyCase) if name.eq_ignore_ascii_case(text) => {
                format!("`{name}` is already set: remove one of them")
            }
            (Some(name), _) => format!("did you mean `{name}`?"),
            (None, _) if key.place.name().starts_with("--set") => {
                format!(
                    "known keys: `{}`; write a dot within a key as `\\.`",
                    known.join("`, `")
                )
            }
            (None, _) => format!("known keys: `{}`", known.join("`, `")),
        }
    }

    /// Reports a key that Go's YAML library does not read as a string.
    pub(super) fn no_string(&self, key: &YamlNode, path: Path<'_>) {
        let text = key.text().unwrap_or_default();
        self.push(path, |path| {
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
pub(super) const BOOLEAN: &str = "true or false";

/// The help that shows how to write a value as the `expected` type, if the mistake is a common one.
fn in_form(node: &YamlNode, key: &str, expected: &str, file: &str) -> Option<String> {
    match (&node.content, expected) {
        (YamlContent::Scalar(scalar), "a list")
            if !node.is_null() && !key.is_empty() && !key.ends_with(']') =>
        {
            let value = shortened(&scalar.text);
            Some(format!("write `{key}: [{value}]`{file}"))
        }
        (YamlContent::Scalar(scalar), _)
            if expected.contains("whole number")
                && scalar.text.starts_with(|c: char| c.is_ascii_digit())
                && scalar.text.ends_with(|c: char| c.is_ascii_alphabetic()) =>
        {
            Some("write only the number, without a unit".to_owned())
        }
        (YamlContent::Mapping(_), "a list") => {
            Some("begin entries with `- `, or use `[ ]`".to_owned())
        }
        (YamlContent::Sequence(_), "a map") => {
            Some("write `key: value` pairs, without `- ` or `[ ]`".to_owned())
        }
        _ => None,
    }
}

fn shortened(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let cut: String = line.chars().take(60).collect();
    if cut.len() < text.len() {
        format!("{cut}…")
    } else {
        cut
    }
}
