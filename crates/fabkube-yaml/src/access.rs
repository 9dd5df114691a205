//! serde's access to the items of lists, the entries of maps, and the places of `Spanned`. `de`
//! reads the values.

use crate::de::NodeDeserializer;
use crate::node::YamlNode;
use crate::read::{Failure, Path};
use serde::de::value::{StrDeserializer, U32Deserializer, UnitDeserializer, UsizeDeserializer};
use serde::de::{DeserializeSeed, MapAccess, SeqAccess};

type Result<T> = std::result::Result<T, Failure>;

/// Gives serde the items of a YAML list.
pub(crate) struct ItemsAccess<'i, I> {
    /// The remaining items, each with its index.
    pub items: I,
    /// The deserializer of the list itself.
    pub parent: &'i NodeDeserializer<'i>,
}

impl<'de, 'i, I: Iterator<Item = (usize, &'i YamlNode)>> SeqAccess<'de> for ItemsAccess<'_, I> {
    type Error = Failure;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some((index, node)) = self.items.next() else {
            return Ok(None);
        };

        let path = Path::Index(&self.parent.path, index);
        seed.deserialize(NodeDeserializer {
            node,
            path,
            context: self.parent.context,
        })
        .map(Some)
        .map_err(|failure| failure.at(node, path))
    }
}

/// An entry of a mapping, with the name of its field if it is read into a struct.
pub(crate) struct Field<'f> {
    pub key: &'f YamlNode,
    /// The name of the struct field that the key matches; `None` for an entry of a map.
    pub struct_field_name: Option<&'static str>,
    pub value: &'f YamlNode,
}

/// Gives serde the entries of a YAML mapping.
pub(crate) struct FieldsAccess<'f> {
    /// The entries whose keys have not been read yet. The iterator is not generic, because serde's
    /// code for each struct would be compiled again for each type of iterator.
    pub remaining: std::vec::IntoIter<Field<'f>>,
    /// The entry whose key was read last, until its value is read.
    pub current_field: Option<Field<'f>>,
    /// The deserializer of the mapping itself.
    pub parent: &'f NodeDeserializer<'f>,
}

impl<'de> MapAccess<'de> for FieldsAccess<'_> {
    type Error = Failure;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.current_field = self.remaining.next();
        let Some(field) = &self.current_field else {
            return Ok(None);
        };

        if let Some(struct_field_name) = field.struct_field_name {
            seed.deserialize(StrDeserializer::new(struct_field_name))
                .map(Some)
        } else {
            // A key of a map is always read as text.
            let text = field.key.text().unwrap_or_default();
            let key_deserializer = NodeDeserializer {
                node: &YamlNode::string(text, field.key.place.clone()),
                path: self.parent.path,
                context: self.parent.context,
            };
            seed.deserialize(key_deserializer)
                .map(Some)
                .map_err(|failure| failure.at(field.key, self.parent.path))
        }
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        let Some(field) = self.current_field.take() else {
            return seed.deserialize(UnitDeserializer::new());
        };
        let path = Path::Key(&self.parent.path, field.key.text().unwrap_or_default());
        let deserializer = NodeDeserializer {
            node: field.value,
            path,
            context: self.parent.context,
        };
        seed.deserialize(deserializer)
            .map_err(|failure| failure.at(field.value, path))
    }
}

/// Gives a `Spanned` its parts as a sequence: file, line, start and end of the columns, value.
pub(crate) struct SpannedAccess<'n> {
    /// How many parts have been read so far.
    pub parts_read: u8,
    /// The deserializer of the value whose place is read.
    pub value_deserializer: NodeDeserializer<'n>,
}

impl<'de> SeqAccess<'de> for SpannedAccess<'_> {
    type Error = Failure;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let NodeDeserializer { node, path, .. } = self.value_deserializer;
        self.parts_read += 1;

        // A `Spanned` is read as five parts: file name, line, start column, end column and value.
        match self.parts_read {
            1 => seed.deserialize(StrDeserializer::new(node.place.source_name())),
            2 => seed.deserialize(U32Deserializer::new(node.place.line().unwrap_or_default())),
            3 => seed.deserialize(UsizeDeserializer::new(node.place.columns().start)),
            4 => seed.deserialize(UsizeDeserializer::new(node.place.columns().end)),
            _ => seed
                .deserialize(self.value_deserializer)
                .map_err(|failure| failure.at(node, path)),
        }
        .map(Some)
    }
}
