//! Reads a serde struct from the tree, according to rules. `de` is the deserializer.

#[cfg(test)]
mod tests;

use crate::de::NodeDeserializer;
use crate::merge::Dialect;
use crate::node::YamlNode;
use crate::report::Context;
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use serde::de::DeserializeOwned;
use std::fmt;

/// How the keys and scalars of a file are read.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    pub key_matching: KeyMatching,
    /// What happens to a key that the struct does not have.
    pub on_unknown_key: OnUnknownKey,
    pub typing: Typing,
    /// The library that decides what `yes` and `010` mean.
    pub dialect: Dialect,
    /// Examples of correct settings for help texts, by the end of their path: `(".pullSecrets",
    /// "pullSecrets: [regcred]")`.
    pub examples: &'static [(&'static str, &'static str)],
    /// The help for unknown keys that other tools have. An entry has keys or whole paths, separated
    /// by spaces, and a text in which `KEY` stands for the key that was found. `*` matches any key.
    pub help_by_unknown_key: &'static [(&'static str, &'static str)],
}

impl Rules {
    /// The rules for fabkube's own files: keys are case-sensitive, and an unknown key is an error.
    pub const STRICT: Rules = Rules {
        key_matching: KeyMatching::Exact,
        on_unknown_key: OnUnknownKey::Error,
        typing: Typing::Go,
        dialect: Dialect::Strict,
        examples: &[],
        help_by_unknown_key: &[],
    };
}

/// How the keys of structs are compared. Keys of maps are always kept as written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyMatching {
    /// Case-sensitive: crypto-config.yaml and fabkube's own files.
    Exact,
    /// Case-insensitive: configtx.yaml (mapstructure).
    AnyCase,
}

/// What happens to a key that the struct does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnUnknownKey {
    Ignore,
    /// The key is ignored with a warning (FK0105), for files in which cryptogen ignores it.
    Warn,
    /// The key is an error if it, or a key above it, has one of these names. `a.b` names a key `b`
    /// anywhere below `a`. Elsewhere, a typo of a known key stops deployments (FK1325), and any
    /// other key is treated as with `Warn`.
    ErrorWithin(&'static [&'static str]),
    /// The key is an error (FK0104), as it is for configtxgen.
    Error,
}

/// How scalars are converted to the type of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Typing {
    /// Like Go's YAML libraries: a string field accepts any scalar as text, other fields need a
    /// scalar of their type.
    Go,
    /// Like configtxgen: scalars are first resolved without a type, then converted by mapstructure
    /// with weak typing.
    Weak,
}

/// Reads a struct from a tree with applied merges ([`YamlNode::apply_merges`]), and collects all
/// problems. A wrong value is reported (FK0103) and replaced by the default of its type; an unknown
/// key is reported according to the rules and ignored. Null means an absent key in a struct, and a
/// default value in a list or map (in configtx.yaml, it is absent there, too). Returns `None` only
/// if no value could be built, because a field without a default is missing or a type's own
/// `Deserialize` failed (FK0103). The struct must not have `deny_unknown_fields`.
pub fn read<T: DeserializeOwned>(
    node: &YamlNode,
    rules: Rules,
    problems: &mut Problems,
) -> Option<T> {
    let context = Context::new(rules);
    let result = T::deserialize(NodeDeserializer {
        node,
        path: Path::Root,
        context: &context,
    });

    let read_problems = context.problems.into_inner();
    let has_errors = read_problems.has_errors();
    problems.append(read_problems);

    match result {
        Ok(value) => Some(value),
        Err(failure) if failure.is_reported && has_errors => None,
        // Even a reported failure needs an error of its own if only warnings were reported.
        Err(Failure {
            message,
            path_and_place,
            ..
        }) => {
            let (path, place) =
                path_and_place.unwrap_or_else(|| (Path::Root.to_string(), node.place.clone()));
            problems.push(Problem::new(Code::WrongType, format!("{path}: {message}")).at(&place));
            None
        }
    }
}

/// Reads a struct like [`read`], but discards all problems. Use it for a tree, or a part of one,
/// whose problems were already reported.
pub fn read_ignoring_problems<T: DeserializeOwned>(node: &YamlNode, rules: Rules) -> Option<T> {
    read(node, rules, &mut Problems::new())
}

/// The path from the top of a file to a value; shown as `` `Profiles.X.Orderer` ``, or `the file`.
#[derive(Clone, Copy)]
pub(crate) enum Path<'p> {
    Root,
    Key(&'p Path<'p>, &'p str),
    Index(&'p Path<'p>, usize),
}

impl Path<'_> {
    /// Whether the path goes through a list.
    pub(crate) fn is_in_list(&self) -> bool {
        match self {
            Path::Root => false,
            Path::Key(parent, _) => parent.is_in_list(),
            Path::Index(..) => true,
        }
    }

    /// Whether the path goes through one of these keys, or ends in one.
    pub(crate) fn has_any_key(&self, keys: &[&str]) -> bool {
        match self {
            Path::Root => false,
            Path::Key(parent, key) => {
                let is_match = |pattern: &&str| match pattern.split_once('.') {
                    Some((section, name)) => name == *key && parent.has_any_key(&[section]),
                    None => pattern == key,
                };
                keys.iter().any(is_match) || parent.has_any_key(keys)
            }
            Path::Index(parent, _) => parent.has_any_key(keys),
        }
    }

    /// The last key, and the indexes after it.
    pub(crate) fn last_key(&self) -> String {
        match self {
            Path::Root => String::new(),
            Path::Key(_, key) => (*key).to_string(),
            Path::Index(parent, index) => format!("{}[{index}]", parent.last_key()),
        }
    }

    fn write_unquoted(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Path::Root => Ok(()),
            Path::Key(Path::Root, key) => f.write_str(key),
            Path::Key(parent, key) => parent.write_unquoted(f).and_then(|()| write!(f, ".{key}")),
            Path::Index(parent, index) => parent
                .write_unquoted(f)
                .and_then(|()| write!(f, "[{index}]")),
        }
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Path::Root => f.write_str("the file"),
            _ => f
                .write_str("`")
                .and_then(|()| self.write_unquoted(f))
                .and_then(|()| f.write_str("`")),
        }
    }
}

/// Why a value could not be built.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Failure {
    pub message: String,
    /// The path and place of the innermost value concerned.
    pub path_and_place: Option<(String, Place)>,
    /// Whether the failure follows from a problem that has already been reported.
    pub is_reported: bool,
}

impl Failure {
    /// Records the path and place of the value that failed, unless an inner value has done so.
    pub(crate) fn at(mut self, node: &YamlNode, path: Path<'_>) -> Self {
        self.path_and_place
            .get_or_insert_with(|| (path.to_string(), node.place.clone()));
        self
    }

    /// Marks the failure as the consequence of a problem that has already been reported.
    pub(crate) fn mark_reported(mut self) -> Self {
        self.is_reported = true;
        self
    }
}

impl serde::de::Error for Failure {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self {
            message: message.to_string(),
            path_and_place: None,
            is_reported: false,
        }
    }

    fn missing_field(field: &'static str) -> Self {
        Self::custom(format_args!("the key `{field}` is missing"))
    }
}
