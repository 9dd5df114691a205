//! All reading and writing of YAML: users' files become values with places, and fabkube's output
//! becomes canonical text.
//!
//! Fabric reads its files with Go's YAML libraries, which differ from YAML 1.2 and from each other
//! in values such as `yes` and `010`, in the order of merges (`<<`), and in duplicate keys.
//! Therefore, [`parse()`] first builds a tree that keeps text, order and lines.
//! [`YamlNode::apply_merges`] applies merges and duplicate keys according to a [`Dialect`].
//! [`read()`] then fills a serde struct (a mirror of the file), with [`Rules`] for keys and
//! scalars. Values files are merged between the last two steps ([`YamlNode::overlay`],
//! [`YamlNode::set`]).
//!
//! Start reading at [`YamlNode`], the tree that all these steps share.

mod access;
mod assign;
mod choice;
mod convert;
mod de;
mod documents;
mod edit;
mod free;
mod literal;
mod merge;
mod node;
mod parse;
mod read;
mod report;
mod scalar;
mod shape;
mod spanned;
mod text;

pub use assign::{Assignment, SetKind, check_list_sizes, parse_assignments};
pub use choice::{VariantName, Variants};
pub use documents::{
    normalize, parse_documents, parse_handwritten_document, parse_handwritten_documents,
};
pub use edit::PathStep;
pub use free::{FreeForm, FreeMap};
pub use literal::is_printable;
pub use merge::Dialect;
pub use node::{Scalar, Style, YamlContent, YamlNode};
pub use parse::{
    BYTES_PER_VALUE, MAX_DEPTH, MAX_EXPANDED_BYTES, parse, parse_bytes, parse_fabric_file,
};
pub use read::{KeyMatching, OnUnknownKey, Rules, Typing, read, read_ignoring_problems};
pub use shape::{Shape, shape_of, shape_with_examples};
pub use spanned::{OrderedMap, Spanned};
pub use text::to_text;

/// A Kubernetes object, or a part of one, as data.
pub use serde_yaml::{Mapping, Value};

/// Serializes any value into YAML data, for [`to_text`]. Fails with the message of its `Serialize`.
pub fn to_value<T: serde::Serialize>(value: &T) -> Result<Value, String> {
    serde_yaml::to_value(value).map_err(|e| e.to_string())
}
