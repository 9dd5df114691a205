//! The serde deserializer: reads each value as the type of its field, and reports problems through
//! `report`.

use crate::access::{Field, FieldsAccess, ItemsAccess, SpannedAccess};
use crate::choice::VARIANT_NAME_MARKER;
use crate::convert::{IntType, parse_bracketed_list, to_bool, to_integer, to_text};
use crate::merge::Dialect;
use crate::node::{YamlContent, YamlNode};
use crate::read::{Failure, KeyMatching, OnUnknownKey, Path, Typing};
use crate::report::{Context, EXPECTED_BOOLEAN};
use crate::scalar::{MismatchedTag, Resolved};
use crate::spanned::SPANNED_TYPE_NAME;
use serde::de::value::StrDeserializer;
use serde::de::{Deserializer, IntoDeserializer, Visitor};
use serde::forward_to_deserialize_any;

type Result<T> = std::result::Result<T, Failure>;

/// The serde deserializer for one node of a YAML tree.
#[derive(Clone, Copy)]
pub(crate) struct NodeDeserializer<'n> {
    pub node: &'n YamlNode,
    /// The path from the top of the file to `node`, for messages.
    pub path: Path<'n>,
    pub context: &'n Context,
}

impl NodeDeserializer<'_> {
    fn is_weakly_typed(&self) -> bool {
        self.context.rules.typing == Typing::Weak
    }

    fn report_wrong_type(&self, expected: &str) {
        self.context
            .report_wrong_type(self.node, self.path, expected);
    }

    /// The converted scalar. Null becomes the default value; so does a wrong value, which is
    /// reported.
    fn read_scalar<T: Default>(
        &self,
        expected: &str,
        convert: impl Fn(&crate::Scalar) -> Option<T>,
    ) -> T {
        let converted = match &self.node.content {
            YamlContent::Scalar(_) if self.node.is_null() => return T::default(),
            YamlContent::Scalar(scalar) => convert(scalar),
            YamlContent::Sequence(_) | YamlContent::Mapping(_) => None,
        };
        converted.unwrap_or_else(|| {
            self.report_wrong_type(expected);
            T::default()
        })
    }

    fn read_int(&self, int_type: IntType) -> i128 {
        self.read_scalar(&int_type.description(), |scalar| {
            to_integer(scalar, int_type, self.context.rules)
        })
    }

    fn read_string(&self) -> String {
        self.read_scalar("a string", |scalar| to_text(scalar, self.context.rules))
    }

    fn visit_items<'de, V: Visitor<'de>>(
        &self,
        items: &[YamlNode],
        visitor: V,
    ) -> Result<V::Value> {
        // Go's yaml v4 leaves nulls out of lists of strings, numbers and structs (`sequence` and
        // `null` in its constructor.go).
        let skips_nulls = self.context.rules.typing == Typing::Go
            && self.context.rules.dialect == Dialect::GoYamlV4;
        visitor.visit_seq(ItemsAccess {
            items: items
                .iter()
                .enumerate()
                .filter(|(_, item)| !(skips_nulls && item.is_null())),
            parent: self,
        })
    }

    /// Passes the entries of a mapping to `visitor`, as a map that accepts any key.
    fn visit_entries<'de, 'm, V: Visitor<'de>>(
        &self,
        entries: impl Iterator<Item = &'m (YamlNode, YamlNode)>,
        visitor: V,
    ) -> Result<V::Value> {
        let fields = entries.map(|(key, value)| Field {
            key,
            struct_field_name: None,
            value,
        });
        self.visit_fields(fields.collect(), visitor)
    }

    fn visit_fields<'de, V: Visitor<'de>>(
        &self,
        fields: Vec<Field<'_>>,
        visitor: V,
    ) -> Result<V::Value> {
        visitor.visit_map(FieldsAccess {
            remaining: fields.into_iter(),
            current_field: None,
            parent: self,
        })
    }

    fn visit_empty_map<'de, V: Visitor<'de>>(&self, visitor: V) -> Result<V::Value> {
        self.visit_fields(Vec::new(), visitor)
    }

    /// Reports that this is not a map, and reads an empty one. Errors that follow from it are not
    /// reported again.
    fn reject_non_map<'de, V: Visitor<'de>>(&self, visitor: V) -> Result<V::Value> {
        self.report_wrong_type("a map");
        self.visit_empty_map(visitor)
            .map_err(Failure::mark_reported)
    }

    /// The field that a key of these entries means.
    fn field_name_for_key(
        &self,
        key: &str,
        entries: &[(YamlNode, YamlNode)],
        field_names: &[&'static str],
    ) -> Option<&'static str> {
        if let Some(exact_match) = field_names.iter().find(|name| **name == key) {
            return Some(exact_match);
        }
        if self.context.rules.key_matching == KeyMatching::Exact {
            return None;
        }

        // A case-insensitive match counts only if no other entry matches the field exactly.
        let name = *field_names
            .iter()
            .find(|name| name.eq_ignore_ascii_case(key))?;
        let has_exact_entry = entries
            .iter()
            .any(|(entry_key, _)| entry_key.text() == Some(name));
        (!has_exact_entry).then_some(name)
    }

    /// The entries of a mapping that belong to fields of a struct, each once. Other keys are
    /// reported.
    fn match_struct_fields<'m>(
        &self,
        entries: &'m [(YamlNode, YamlNode)],
        field_names: &'static [&'static str],
    ) -> Vec<Field<'m>> {
        let mut fields: Vec<Field<'m>> = Vec::new();
        for (key, value) in entries {
            let key_text = key.text().unwrap_or_default();
            let is_taken = |name: &str| {
                fields
                    .iter()
                    .any(|field| field.struct_field_name == Some(name))
            };
            match self.field_name_for_key(key_text, entries, field_names) {
                Some(name) if !is_taken(name) => fields.push(Field {
                    key,
                    struct_field_name: Some(name),
                    value,
                }),
                _ => {
                    let path = Path::Key(&self.path, key_text);
                    let action = self.unknown_key_action(value);
                    self.context
                        .report_unknown_key(key, path, field_names, action);
                }
            }
        }

        // A null counts as an absent key, so that the field gets its default.
        fields.retain(|field| !field.value.is_null());
        fields
    }

    fn unknown_key_action(&self, value: &YamlNode) -> OnUnknownKey {
        // configtxgen removes nulls before it checks for unknown keys, except in lists.
        let is_removed_null = self.is_weakly_typed() && value.is_null() && !self.path.is_in_list();
        match self.context.rules.on_unknown_key {
            OnUnknownKey::Error if is_removed_null => OnUnknownKey::Warn,
            action => action,
        }
    }

    /// Reports a key that is not a scalar, or that configtxgen's YAML library does not read as a
    /// string. configtxgen panics on such a key (`toMapStringInterface` in viperutil).
    fn check_key(&self, key: &YamlNode) {
        let YamlContent::Scalar(scalar) = &key.content else {
            let placeholder_path = Path::Key(&self.path, "?");
            self.context
                .report_wrong_type(key, placeholder_path, "a word");
            return;
        };

        let is_string = matches!(
            scalar.resolve(self.context.rules.dialect),
            Ok(Resolved::Text)
        );
        // configtxgen panics on a non-string key, except at the root and inside lists.
        let is_root = matches!(self.path, Path::Root);
        let must_be_string = self.is_weakly_typed() && !is_root && !self.path.is_in_list();
        if must_be_string && !is_string {
            self.context
                .report_non_string_key(key, Path::Key(&self.path, &scalar.text));
        }
    }
}

macro_rules! integers {
    ($($method:ident $visit:ident $type:ty, $width:expr;)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            // `read_int` returns only values that fit.
            visitor.$visit(<$type>::try_from(self.read_int($width)).unwrap_or_default())
        })*
    };
}

impl<'de> Deserializer<'de> for NodeDeserializer<'_> {
    type Error = Failure;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match &self.node.content {
            YamlContent::Sequence(items) => visitor.visit_seq(ItemsAccess {
                items: items.iter().enumerate(),
                parent: &self,
            }),
            YamlContent::Mapping(entries) => self.visit_entries(entries.iter(), visitor),
            YamlContent::Scalar(scalar) => match scalar.resolve(self.context.rules.dialect) {
                Ok(Resolved::Null) => visitor.visit_unit(),
                Ok(Resolved::Bool(value)) => visitor.visit_bool(value),
                Ok(Resolved::Int(int)) => match i64::try_from(int) {
                    Ok(int) => visitor.visit_i64(int),
                    // The number is at most `u64::MAX`, so this conversion cannot fail.
                    Err(_) => visitor.visit_u64(u64::try_from(int).unwrap_or_default()),
                },
                Ok(Resolved::Float(float)) => visitor.visit_f64(float),
                Ok(Resolved::Text) => visitor.visit_str(&scalar.text),
                Err(MismatchedTag(tag)) => {
                    self.report_wrong_type(&format!("a value that matches its tag `{tag}`"));
                    visitor.visit_unit()
                }
            },
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_bool(self.read_scalar(EXPECTED_BOOLEAN, |scalar| {
            to_bool(scalar, self.context.rules)
        }))
    }

    integers! {
        deserialize_i8 visit_i8 i8, IntType::Signed(8);
        deserialize_i16 visit_i16 i16, IntType::Signed(16);
        deserialize_i32 visit_i32 i32, IntType::Signed(32);
        deserialize_i64 visit_i64 i64, IntType::Signed(64);
        deserialize_u8 visit_u8 u8, IntType::Unsigned(8);
        deserialize_u16 visit_u16 u16, IntType::Unsigned(16);
        deserialize_u32 visit_u32 u32, IntType::Unsigned(32);
        deserialize_u64 visit_u64 u64, IntType::Unsigned(64);
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_string(self.read_string())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        if self.node.is_null() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        if name == SPANNED_TYPE_NAME {
            visitor.visit_seq(SpannedAccess {
                parts_read: 0,
                value_deserializer: self,
            })
        } else {
            visitor.visit_newtype_struct(self)
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match &self.node.content {
            YamlContent::Sequence(items) => self.visit_items(items, visitor),
            YamlContent::Scalar(_) if self.node.is_null() => self.visit_items(&[], visitor),
            // Fabric's decoder, Go's mapstructure, turns an empty map into an empty list.
            YamlContent::Mapping(entries) if self.is_weakly_typed() && entries.is_empty() => {
                self.visit_items(&[], visitor)
            }
            _ if self.is_weakly_typed() => {
                // Fabric reads a string such as `"[a, b]"` as a list.
                let Some(item_texts) = self.node.text().and_then(parse_bracketed_list) else {
                    // mapstructure turns a single value into a list of one item.
                    return self.visit_items(std::slice::from_ref(self.node), visitor);
                };
                let items: Vec<YamlNode> = item_texts
                    .into_iter()
                    .map(|text| YamlNode::string(text, self.node.place.clone()))
                    .collect();
                self.visit_items(&items, visitor)
            }
            _ => {
                self.report_wrong_type("a list");
                self.visit_items(&[], visitor)
                    .map_err(Failure::mark_reported)
            }
        }
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match &self.node.content {
            YamlContent::Mapping(entries) => {
                for (key, _) in entries {
                    self.check_key(key);
                }
                let entries = entries.iter().filter(|(key, value)| {
                    let counts_as_absent = self.is_weakly_typed() && value.is_null();
                    let has_scalar_key = key.text().is_some();
                    has_scalar_key && !counts_as_absent
                });
                self.visit_entries(entries, visitor)
            }
            YamlContent::Scalar(_) if self.node.is_null() => self.visit_empty_map(visitor),
            YamlContent::Sequence(items) if self.is_weakly_typed() && items.is_empty() => {
                self.visit_empty_map(visitor)
            }
            _ => self.reject_non_map(visitor),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        field_names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        match &self.node.content {
            YamlContent::Mapping(entries) => {
                for (key, _) in entries {
                    self.check_key(key);
                }
                self.visit_fields(self.match_struct_fields(entries, field_names), visitor)
            }
            YamlContent::Scalar(_) if self.node.is_null() => self.visit_empty_map(visitor),
            _ => self.reject_non_map(visitor),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        // A `VariantName` accepts any text: unknown names are reported when they are used.
        if name == VARIANT_NAME_MARKER {
            return visitor.visit_enum(self.read_string().into_deserializer());
        }

        if let Some(variant) = self.node.text()
            && variants.contains(&variant)
        {
            return visitor.visit_enum(variant.into_deserializer());
        }

        self.report_wrong_type(&format!("`{}`", variants.join("` or `")));
        // Continue with any variant, so that later problems are reported too.
        let fallback_variant = variants.first().copied().unwrap_or_default();
        visitor
            .visit_enum(StrDeserializer::<Failure>::new(fallback_variant))
            .map_err(Failure::mark_reported)
    }

    // No struct has fields of these types.
    forward_to_deserialize_any! {
        f32 f64 char str bytes byte_buf unit unit_struct tuple tuple_struct identifier ignored_any
    }
}
