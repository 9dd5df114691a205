//! Turns a declaration in `messages!` into a struct with prost's derive.

/// Declares messages like `messages!`, but without a schema.
macro_rules! rpc_messages {
    ($($(#[$doc:meta])* $name:ident { $($fields:tt)* })*) => {
        $(crate::derive::message! { [$(#[$doc])* pub struct $name] [] $($fields)* })*
    };
}

/// Writes a struct, given `[its head] [finished fields] remaining fields`. It takes one field at a
/// time, because a macro cannot be called in the position of an attribute.
macro_rules! message {
    ([$($head:tt)*] [$($done:tt)*]) => {
        #[derive(Clone, PartialEq, prost::Message)]
        #[prost(prost_path = "crate::go_maps")]
        $($head)* { $($done)* }
    };
    (@field [$($kind:tt)*] {
        $head:tt [$($done:tt)*] $tag:literal $field:ident:
        $type:ty $(, $detail:ident $arguments:tt)*; $($rest:tt)*
    }) => {
        crate::derive::message! {
            $head [$($done)* #[prost($($kind)*, tag($tag))] pub $field: $type,] $($rest)*
        }
    };
    ($head:tt [$($done:tt)*] $(#[$doc:meta])* $tag:literal $field:ident: $($rest:tt)*) => {
        crate::derive::kind! { { $head [$($done)* $(#[$doc])*] $tag $field: $($rest)* } $($rest)* }
    };
}

/// Continues [`message!`] with prost's attribute for a Rust type. The first match counts.
macro_rules! kind {
    ($state:tt bool $($_:tt)*) => {
        crate::derive::message! { @field [bool] $state }
    };
    ($state:tt i32 $($_:tt)*) => {
        crate::derive::message! { @field [int32] $state }
    };
    ($state:tt i64 $($_:tt)*) => {
        crate::derive::message! { @field [int64] $state }
    };
    ($state:tt u32 $($_:tt)*) => {
        crate::derive::message! { @field [uint32] $state }
    };
    ($state:tt u64 $($_:tt)*) => {
        crate::derive::message! { @field [uint64] $state }
    };
    ($state:tt String $($_:tt)*) => {
        crate::derive::message! { @field [string] $state }
    };
    ($state:tt Vec<u8> $($_:tt)*) => {
        crate::derive::message! { @field [bytes = "vec"] $state }
    };
    ($state:tt Vec<Vec<u8>> $($_:tt)*) => {
        crate::derive::message! { @field [bytes = "vec", repeated] $state }
    };
    ($state:tt Vec<String> $($_:tt)*) => {
        crate::derive::message! { @field [string, repeated] $state }
    };
    ($state:tt Vec<u64> $($_:tt)*) => {
        crate::derive::message! { @field [uint64, repeated] $state }
    };
    ($state:tt Vec $($_:tt)*) => {
        crate::derive::message! { @field [message, repeated] $state }
    };
    ($state:tt Option<i32> $($_:tt)*) => {
        crate::derive::message! { @field [int32, optional] $state }
    };
    ($state:tt Option<String> $($_:tt)*) => {
        crate::derive::message! { @field [string, optional] $state }
    };
    ($state:tt Option $($_:tt)*) => {
        crate::derive::message! { @field [message, optional] $state }
    };
    ($state:tt BTreeMap<String, Vec<u8>> $($_:tt)*) => {
        crate::derive::message! { @field [btree_map = "string, bytes"] $state }
    };
    ($state:tt BTreeMap<String, bool> $($_:tt)*) => {
        crate::derive::message! { @field [btree_map = "string, bool"] $state }
    };
    ($state:tt BTreeMap<String, u32> $($_:tt)*) => {
        crate::derive::message! { @field [btree_map = "string, uint32"] $state }
    };
    ($state:tt BTreeMap $($_:tt)*) => {
        crate::derive::message! { @field [btree_map = "string, message"] $state }
    };
}

pub(super) use {kind, message, rpc_messages};
