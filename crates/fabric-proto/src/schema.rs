//! Declares messages once, with the field numbers and names of fabric-protos. `messages!` turns a
//! declaration into the struct to encode and the [`Schema`] for JSON.

use super::wire::{WireFields, WireValue};
use prost::Message;
use std::collections::BTreeMap;

/// Declares messages. A field has a number, a name and a Rust type. Calls of [`FieldSchema`]'s
/// methods can follow: `1 payload: Vec<u8>, json(Holds(Payload::schema));`.
macro_rules! messages {
    ($(
        $(#[$doc:meta])*
        $name:ident = $full_name:literal $(, $of_message:ident())? { $($fields:tt)* }
    )*) => {
        /// The schemas of all messages that this module declares.
        pub const SCHEMAS: &[super::schema::SchemaFn] =
            &[$(<$name as super::schema::Declared>::schema),*];

        $(
        super::derive::message! { [$(#[$doc])* pub struct $name] [] $($fields)* }

        impl super::schema::Declared for $name {
            fn schema() -> &'static super::schema::Schema {
                static SCHEMA: super::schema::Schema = super::schema::Schema {
                    name: $full_name,
                    fields: super::schema::messages!(@fields $($fields)*),
                    is_nested_only: false,
                }$(.$of_message())?;
                &SCHEMA
            }
        }
        )*
    };
    (@fields $(
        $(#[$doc:meta])* $tag:literal $field:ident: $type:ty $(, $detail:ident $arguments:tt)*;
    )*) => {
        &[$(super::schema::FieldSchema::new::<$type>($tag, stringify!($field))$(.$detail $arguments)*),*]
    };
}
pub(super) use messages;

/// How deep messages can be nested. Fabric's deepest messages are policies, far below this limit.
pub const MAX_DEPTH: usize = 200;

/// The name and fields of a protobuf message, for printing it as JSON and for lenient decoding.
#[derive(Debug)]
pub struct Schema {
    /// The message's name for configtxlator's `--type`, such as `common.Block`.
    pub name: &'static str,
    pub fields: &'static [FieldSchema],
    /// Whether the message only occurs within other messages, and never as a file.
    pub is_nested_only: bool,
}

impl Schema {
    /// Marks the message as one that only occurs within other messages.
    pub const fn part(mut self) -> Self {
        self.is_nested_only = true;
        self
    }
}

/// A function that returns a message's schema. The indirection lets messages contain each other.
pub type SchemaFn = fn() -> &'static Schema;

/// A message declared with `messages!`.
pub trait Declared: Message + Default + PartialEq {
    fn schema() -> &'static Schema;
}

/// The number, name and type of a field of a protobuf message.
#[derive(Debug)]
pub struct FieldSchema {
    pub number: u32,
    pub name: &'static str,
    pub label: Label,
    pub kind: FieldKind,
    /// The first major version of Fabric with this field.
    first_release: MajorVersion,
    /// The last major version of Fabric with this field.
    last_release: MajorVersion,
}

/// How often a field occurs in a protobuf message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    Singular,
    Repeated,
    /// A member of a `oneof`, whose fields exclude each other. It is printed only if it is set.
    Oneof,
    /// A map with text keys.
    Map,
}

/// The type of a field in JSON. For a map, the type of its values.
#[derive(Clone, Copy, Debug)]
pub enum FieldKind {
    Bool,
    Int32,
    Int64,
    Uint32,
    Uint64,
    Text,
    Bytes,
    /// An enum, with the names of its values 0, 1, 2 and so on.
    Enum(&'static [&'static str]),
    Timestamp,
    Message(SchemaFn),
    /// Bytes that contain an encoded message with the given schema.
    EncodedMessage(SchemaFn),
    /// Bytes whose type depends on the other fields of the message.
    DynamicBytes(fn(&WireFields<'_>, MajorVersion) -> BytesContent),
    /// The group `/Channel`, the root of a configuration tree.
    RootGroup,
    /// The groups within a group.
    Groups,
    /// The bytes of a config value, whose type depends on its position in the configuration tree.
    ConfigValue,
}

/// How to print a field of bytes whose type depends on the other fields of its message.
#[derive(Clone, Copy, Debug)]
pub enum BytesContent {
    /// The bytes are decoded as a message with the given schema.
    Message(SchemaFn),
    /// The bytes are printed undecoded.
    Bytes,
    /// configtxlator refuses the bytes, and therefore the whole file. The text says why.
    Refused(&'static str),
}

/// A major version of Fabric. The configtxlator of each version supports and prints different
/// fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MajorVersion {
    /// Fabric 1.x: absent bytes are `null`, and a channel header's extension stays bytes.
    V1,
    /// Fabric 2.x: absent bytes are `null`.
    V2,
    /// Fabric 3.x: absent bytes are `""`, and BFT is supported.
    V3,
}

impl MajorVersion {
    /// The major version for the first number of a Fabric version. 0 counts as 1, and numbers above
    /// 3 count as 3.
    pub fn from_number(major: impl Into<u64>) -> Self {
        match major.into() {
            0 | 1 => MajorVersion::V1,
            2 => MajorVersion::V2,
            _ => MajorVersion::V3,
        }
    }
}

impl FieldSchema {
    /// A field whose label and JSON type follow from the Rust type `T`, and that exists in all
    /// releases.
    pub const fn new<T: FieldType>(number: u32, name: &'static str) -> Self {
        // `strip_prefix` is not available in a `const fn`.
        let name = if let [b'r', b'#', ..] = name.as_bytes() {
            let (_raw_prefix, plain_name) = name.split_at("r#".len());
            plain_name
        } else {
            name
        };

        Self {
            number,
            name,
            label: T::LABEL,
            kind: T::KIND,
            first_release: MajorVersion::V1,
            last_release: MajorVersion::V3,
        }
    }

    /// Sets the type in JSON, if it does not follow from the Rust type.
    pub const fn json(mut self, kind: FieldKind) -> Self {
        self.kind = kind;
        self
    }

    /// Sets the field's name in JSON, if it differs from the Rust name.
    pub const fn named(mut self, name: &'static str) -> Self {
        self.name = name;
        self
    }

    /// Marks the field as a member of a `oneof`.
    pub const fn choice(mut self) -> Self {
        self.label = Label::Oneof;
        self
    }

    /// Sets the first major version of Fabric that has the field.
    pub const fn since(mut self, first: MajorVersion) -> Self {
        self.first_release = first;
        self
    }

    /// Sets the last major version of Fabric that has the field.
    pub const fn until(mut self, last: MajorVersion) -> Self {
        self.last_release = last;
        self
    }

    /// Whether `value` has the wire type that the field needs.
    pub fn accepts_wire_type(&self, value: WireValue<'_>) -> bool {
        let is_number = matches!(
            self.kind,
            FieldKind::Bool
                | FieldKind::Int32
                | FieldKind::Int64
                | FieldKind::Uint32
                | FieldKind::Uint64
                | FieldKind::Enum(_)
        );
        // A map's entries are encoded as messages, even if its values are numbers.
        let expects_varint = is_number && self.label != Label::Map;
        match value {
            WireValue::Varint(_) => expects_varint,
            WireValue::Bytes(_) => !expects_varint,
            WireValue::Other => false,
        }
    }

    /// Whether the field exists in a major version of Fabric.
    pub fn exists_in(&self, major: MajorVersion) -> bool {
        (self.first_release..=self.last_release).contains(&major)
    }
}

/// A Rust type that a field can have, and its form in JSON.
pub trait FieldType {
    const LABEL: Label = Label::Singular;
    const KIND: FieldKind;
}

impl FieldType for bool {
    const KIND: FieldKind = FieldKind::Bool;
}

impl FieldType for i32 {
    const KIND: FieldKind = FieldKind::Int32;
}

impl FieldType for i64 {
    const KIND: FieldKind = FieldKind::Int64;
}

impl FieldType for u32 {
    const KIND: FieldKind = FieldKind::Uint32;
}

impl FieldType for u64 {
    const KIND: FieldKind = FieldKind::Uint64;
}

impl FieldType for String {
    const KIND: FieldKind = FieldKind::Text;
}

impl FieldType for Vec<u8> {
    const KIND: FieldKind = FieldKind::Bytes;
}

impl<M: Declared> FieldType for M {
    const KIND: FieldKind = FieldKind::Message(M::schema);
}

impl<T: FieldType> FieldType for Option<T> {
    const KIND: FieldKind = T::KIND;
}

impl<T: FieldType> FieldType for Vec<T> {
    const LABEL: Label = Label::Repeated;
    const KIND: FieldKind = T::KIND;
}

impl<T: FieldType> FieldType for BTreeMap<String, T> {
    const LABEL: Label = Label::Map;
    const KIND: FieldKind = T::KIND;
}
