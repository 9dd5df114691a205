//! Declares messages once, with the field numbers and names of fabric-protos. [`messages!`] turns a declaration into the struct
//! to encode and the [`Schema`] for JSON.

use super::wire::Fields;
use prost::bytes::{Buf, BufMut};
use prost::encoding::{self, DecodeContext, WireType};
use prost::{DecodeError, Message};
use std::collections::BTreeMap;

/// Declares messages. A field has a number, a name and a Rust type. Calls of [`Field`]'s methods can follow: `1 payload: Vec<u8>,
/// json(Holds(Payload::schema));`.
macro_rules! messages {
    ($(
        $(#[$doc:meta])*
        $name:ident = $full_name:literal $(, $of_message:ident())? {
            $($(#[$field_doc:meta])* $tag:literal $field:ident: $type:ty $(, $detail:ident($($argument:expr)?))*;)*
        }
    )*) => {
        /// All messages that are declared here.
        pub const SCHEMAS: &[super::schema::SchemaOf] =
            &[$(<$name as super::schema::Declared>::schema),*];

        $(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct $name {
            $($(#[$field_doc])* pub $field: $type,)*
        }

        impl super::schema::Declared for $name {
            fn schema() -> &'static super::schema::Schema {
                static SCHEMA: super::schema::Schema = super::schema::Schema {
                    name: $full_name,
                    fields: &[$(super::schema::Field::new::<$type>($tag, stringify!($field))$(.$detail($($argument)?))*),*],
                    is_part: false,
                }$(.$of_message())?;
                &SCHEMA
            }
        }

        #[allow(unused_variables)]
        impl prost::Message for $name {
            fn encode_raw(&self, buf: &mut impl prost::bytes::BufMut) {
                $(super::schema::encode($tag, &self.$field, buf);)*
            }

            fn merge_field(
                &mut self,
                tag: u32,
                wire_type: prost::encoding::WireType,
                buf: &mut impl prost::bytes::Buf,
                context: prost::encoding::DecodeContext,
            ) -> Result<(), prost::DecodeError> {
                $(if tag == $tag {
                    let read = super::schema::FieldType::read(&mut self.$field, wire_type, buf, context);
                    return read.map_err(|mut error| {
                        error.push(stringify!($name), stringify!($field));
                        error
                    });
                })*
                prost::encoding::skip_field(wire_type, tag, buf, context)
            }

            fn encoded_len(&self) -> usize {
                0 $(+ super::schema::encoded_len($tag, &self.$field))*
            }

            fn clear(&mut self) {
                *self = Self::default();
            }
        }
    )*};
}
pub(super) use messages;

/// What the JSON output needs to know about a message.
#[derive(Debug)]
pub struct Schema {
    /// Its name for configtxlator's `--type`: `common.Block`.
    pub name: &'static str,
    pub fields: &'static [Field],
    /// Whether it only occurs within other messages, and never as a file.
    pub is_part: bool,
}

impl Schema {
    pub const fn part(mut self) -> Self {
        self.is_part = true;
        self
    }
}

/// A function, so that messages can contain each other.
pub type SchemaOf = fn() -> &'static Schema;

/// A message declared with [`messages!`].
pub trait Declared: Message + Default + PartialEq {
    fn schema() -> &'static Schema;
}

#[derive(Debug)]
pub struct Field {
    pub number: u32,
    pub name: &'static str,
    pub label: Label,
    pub kind: Kind,
    /// The first and the last release with this field.
    releases: (Major, Major),
}

/// How often a field occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    One,
    Many,
    /// One of several fields that exclude each other. Printed only if it is set.
    Choice,
    /// A map with text keys.
    Map,
}

/// The type of a field in JSON. For a map, the type of its values.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    Bool,
    Int32,
    Int64,
    Uint32,
    Uint64,
    Text,
    Bytes,
    /// The names of 0, 1, 2 …
    Enum(&'static [&'static str]),
    Timestamp,
    Message(SchemaOf),
    /// Bytes that contain a message.
    Holds(SchemaOf),
    /// Bytes whose type depends on the other fields of the message.
    HoldsBy(fn(&Fields<'_>, Major) -> Held),
    /// The group `/Channel`, the root of a configuration tree.
    Tree,
    /// The groups within a group.
    Groups,
    /// Bytes whose type depends on their position in the tree.
    ConfigValue,
}

/// The content of bytes.
#[derive(Clone, Copy, Debug)]
pub enum Held {
    Message(SchemaOf),
    /// They are printed undecoded.
    Bytes,
    /// configtxlator refuses them, and therefore the whole file.
    Refused(&'static str),
}

/// The major version of Fabric. Their configtxlators support and print different fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Major {
    /// Fabric 1.x: absent bytes are `null`, and a channel header's extension stays bytes.
    V1,
    /// Fabric 2.x: absent bytes are `null`.
    V2,
    /// Fabric 3.x: absent bytes are `""`, and BFT is supported.
    V3,
}

impl Major {
    /// From the first number of a version.
    pub fn of(major: impl Into<u64>) -> Self {
        match major.into() {
            0 | 1 => Major::V1,
            2 => Major::V2,
            _ => Major::V3,
        }
    }
}

impl Field {
    /// A field with the defaults of its Rust type.
    pub const fn new<T: FieldType>(number: u32, name: &'static str) -> Self {
        Self {
            number,
            name: match name.as_bytes() {
                [b'r', b'#', ..] => name.split_at(2).1,
                _ => name,
            },
            label: T::LABEL,
            kind: T::KIND,
            releases: (Major::V1, Major::V3),
        }
    }

    /// Sets the type in JSON, if it does not follow from the Rust type.
    pub const fn json(mut self, kind: Kind) -> Self {
        self.kind = kind;
        self
    }

    pub const fn named(mut self, name: &'static str) -> Self {
        self.name = name;
        self
    }

    pub const fn choice(mut self) -> Self {
        self.label = Label::Choice;
        self
    }

    pub const fn since(mut self, first: Major) -> Self {
        self.releases.0 = first;
        self
    }

    pub const fn until(mut self, last: Major) -> Self {
        self.releases.1 = last;
        self
    }

    pub fn is_in(&self, major: Major) -> bool {
        (self.releases.0..=self.releases.1).contains(&major)
    }
}

/// A Rust type that a field can have.
pub trait FieldType: Default + PartialEq {
    const LABEL: Label = Label::One;
    const KIND: Kind;

    /// Writes the field, even if it has its default value.
    fn write(&self, tag: u32, buf: &mut impl BufMut);

    fn read(
        &mut self,
        wire_type: WireType,
        buf: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError>;

    fn size(&self, tag: u32) -> usize;
}

/// Writes a field of a message, unless it has its default value.
pub fn encode<T: FieldType>(tag: u32, value: &T, buf: &mut impl BufMut) {
    if *value != T::default() {
        value.write(tag, buf);
    }
}

/// The length of what [`encode`] writes.
pub fn encoded_len<T: FieldType>(tag: u32, value: &T) -> usize {
    if *value == T::default() {
        0
    } else {
        value.size(tag)
    }
}

/// Field types for which prost has a module.
macro_rules! field_types {
    ($($type:ty, $module:ident, $kind:expr, [$($generics:tt)*];)*) => {$(
        impl $($generics)* FieldType for $type {
            const KIND: Kind = $kind;

            fn write(&self, tag: u32, buf: &mut impl BufMut) {
                encoding::$module::encode(tag, self, buf);
            }

            fn read(
                &mut self,
                wire_type: WireType,
                buf: &mut impl Buf,
                context: DecodeContext,
            ) -> Result<(), DecodeError> {
                encoding::$module::merge(wire_type, self, buf, context)
            }

            fn size(&self, tag: u32) -> usize {
                encoding::$module::encoded_len(tag, self)
            }
        }
    )*};
}

field_types! {
    bool, bool, Kind::Bool, [];
    i32, int32, Kind::Int32, [];
    i64, int64, Kind::Int64, [];
    u32, uint32, Kind::Uint32, [];
    u64, uint64, Kind::Uint64, [];
    String, string, Kind::Text, [];
    Vec<u8>, bytes, Kind::Bytes, [];
    M, message, Kind::Message(M::schema), [<M: Declared>];
}

impl<T: FieldType> FieldType for Option<T> {
    const KIND: Kind = T::KIND;

    fn write(&self, tag: u32, buf: &mut impl BufMut) {
        if let Some(value) = self {
            value.write(tag, buf);
        }
    }

    fn read(
        &mut self,
        wire_type: WireType,
        buf: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        self.get_or_insert_default().read(wire_type, buf, context)
    }

    fn size(&self, tag: u32) -> usize {
        self.as_ref().map_or(0, |value| value.size(tag))
    }
}

/// For lists of texts, bytes or messages. Numbers would need the packed format.
impl<T: FieldType> FieldType for Vec<T> {
    const LABEL: Label = Label::Many;
    const KIND: Kind = T::KIND;

    fn write(&self, tag: u32, buf: &mut impl BufMut) {
        for value in self {
            value.write(tag, buf);
        }
    }

    fn read(
        &mut self,
        wire_type: WireType,
        buf: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        let mut value = T::default();
        value.read(wire_type, buf, context)?;
        self.push(value);
        Ok(())
    }

    fn size(&self, tag: u32) -> usize {
        self.iter().map(|value| value.size(tag)).sum()
    }
}

/// Maps as Go writes them: every entry has a key and a value. prost omits an empty message, but Fabric 1.4 reads an entry without
/// a value as nil, and its orderers panic.
impl<T: FieldType> FieldType for BTreeMap<String, T> {
    const LABEL: Label = Label::Map;
    const KIND: Kind = T::KIND;

    fn write(&self, tag: u32, buf: &mut impl BufMut) {
        for (key, value) in self {
            encoding::encode_key(tag, WireType::LengthDelimited, buf);
            encoding::encode_varint(entry_len(key, value) as u64, buf);
            key.write(1, buf);
            value.write(2, buf);
        }
    }

    fn read(
        &mut self,
        _wire_type: WireType,
        buf: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        let read_value =
            |wire_type, value: &mut T, buf: &mut _, context| value.read(wire_type, buf, context);
        encoding::btree_map::merge(encoding::string::merge, read_value, self, buf, context)
    }

    fn size(&self, tag: u32) -> usize {
        let len = |(key, value)| {
            let len = entry_len(key, value);
            encoding::key_len(tag) + encoding::encoded_len_varint(len as u64) + len
        };
        self.iter().map(len).sum()
    }
}

fn entry_len<T: FieldType>(key: &String, value: &T) -> usize {
    key.size(1) + value.size(2)
}
