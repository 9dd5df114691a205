//! The tree of a YAML file as written, with text, order and places. `scalar` and `merge` interpret
//! it.

use fabkube_diagnostics::Place;
use std::iter::zip;

/// A YAML value as written, with its place in the file. An alias is a copy of what its anchor
/// names, with the anchor's places.
#[derive(Clone, Debug)]
pub struct YamlNode {
    pub content: YamlContent,
    /// Where the value begins. An empty value has the place of its key.
    pub place: Place,
}

/// The content of a YAML node: a scalar, a list or a map.
#[derive(Clone, Debug)]
pub enum YamlContent {
    Scalar(Scalar),
    Sequence(Vec<YamlNode>),
    /// Keys and values in the order written.
    Mapping(Vec<(YamlNode, YamlNode)>),
}

/// A single value, not yet resolved to a type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scalar {
    /// The text, without quotes and escapes.
    pub text: String,
    pub style: Style,
    /// The tag, such as `!!str`, if there is one.
    pub tag: Option<String>,
}

impl Scalar {
    pub(crate) fn untagged(text: impl Into<String>, style: Style) -> Self {
        Self {
            text: text.into(),
            style,
            tag: None,
        }
    }
}

/// Whether a scalar is quoted, which decides whether it can be something other than a string.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Without quotes: the text decides its type.
    Plain,
    /// In quotes or as a block: always a string.
    Quoted,
}

impl YamlNode {
    /// A null node, like the value of an empty file or of a key without a value.
    pub fn null(place: Place) -> Self {
        Self::unquoted("", place)
    }

    /// A mapping without entries.
    pub fn empty_map(place: Place) -> Self {
        let content = YamlContent::Mapping(Vec::new());
        Self { content, place }
    }

    /// An unquoted scalar, whose type follows from its text.
    pub fn unquoted(text: impl Into<String>, place: Place) -> Self {
        Self {
            content: YamlContent::Scalar(Scalar::untagged(text, Style::Plain)),
            place,
        }
    }

    /// A quoted scalar, which is a string whatever its text.
    pub fn string(text: impl Into<String>, place: Place) -> Self {
        Self {
            content: YamlContent::Scalar(Scalar::untagged(text, Style::Quoted)),
            place,
        }
    }

    /// The value of a key, or `None` if there is no such key or this is not a mapping. The last of
    /// duplicate keys counts.
    pub fn get(&self, key: &str) -> Option<&YamlNode> {
        let YamlContent::Mapping(entries) = &self.content else {
            return None;
        };
        entries
            .iter()
            .rfind(|(entry_key, _)| entry_key.text() == Some(key))
            .map(|(_, value)| value)
    }

    /// The mutable value of a key, or `None` if there is no such key or this is not a mapping. The
    /// last of duplicate keys counts.
    pub fn get_mut(&mut self, key: &str) -> Option<&mut YamlNode> {
        let YamlContent::Mapping(entries) = &mut self.content else {
            return None;
        };
        entries
            .iter_mut()
            .rfind(|(entry_key, _)| entry_key.text() == Some(key))
            .map(|(_, value)| value)
    }

    /// The keys and values of a mapping; empty for any other node.
    pub fn entries(&self) -> &[(YamlNode, YamlNode)] {
        match &self.content {
            YamlContent::Mapping(entries) => entries,
            YamlContent::Scalar(_) | YamlContent::Sequence(_) => &[],
        }
    }

    /// The value at a path of keys such as `couchdb.config`.
    pub fn get_by_dotted_path(&self, path: &str) -> Option<&YamlNode> {
        path.split('.').try_fold(self, YamlNode::get)
    }

    /// The items of a list; empty for any other node.
    pub fn items(&self) -> &[YamlNode] {
        match &self.content {
            YamlContent::Sequence(items) => items,
            YamlContent::Scalar(_) | YamlContent::Mapping(_) => &[],
        }
    }

    /// The mutable items of a list; empty for any other node.
    pub fn items_mut(&mut self) -> &mut [YamlNode] {
        match &mut self.content {
            YamlContent::Sequence(items) => items,
            YamlContent::Scalar(_) | YamlContent::Mapping(_) => &mut [],
        }
    }

    /// The text of a scalar of any type; `None` for a list or a map.
    pub fn text(&self) -> Option<&str> {
        match &self.content {
            YamlContent::Scalar(scalar) => Some(&scalar.text),
            YamlContent::Sequence(_) | YamlContent::Mapping(_) => None,
        }
    }

    /// Whether this is null in YAML: empty, `~` or `null`.
    pub fn is_null(&self) -> bool {
        matches!(&self.content, YamlContent::Scalar(scalar) if scalar.is_null())
    }

    /// Whether this or a value in it is null.
    pub fn has_null(&self) -> bool {
        match &self.content {
            YamlContent::Scalar(scalar) => scalar.is_null(),
            YamlContent::Sequence(items) => items.iter().any(YamlNode::has_null),
            YamlContent::Mapping(entries) => entries.iter().any(|(_, value)| value.has_null()),
        }
    }

    /// Whether two values are written in the same way, regardless of their places.
    pub fn has_same_content(&self, other: &YamlNode) -> bool {
        match (&self.content, &other.content) {
            (YamlContent::Scalar(left), YamlContent::Scalar(right)) => left == right,
            (YamlContent::Sequence(left), YamlContent::Sequence(right)) => {
                left.len() == right.len()
                    && zip(left, right)
                        .all(|(left_item, right_item)| left_item.has_same_content(right_item))
            }
            (YamlContent::Mapping(left), YamlContent::Mapping(right)) => {
                left.len() == right.len()
                    && zip(left, right).all(|((left_key, left_value), (right_key, right_value))| {
                        left_key.has_same_content(right_key)
                            && left_value.has_same_content(right_value)
                    })
            }
            _ => false,
        }
    }
}
