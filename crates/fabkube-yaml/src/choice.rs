//! Values that name a variant of an enum.

use serde::de::{Deserialize, Deserializer, EnumAccess, Visitor};
use std::fmt;

/// The enum name by which a [`VariantName`] tells the deserializer to accept any text.
pub(crate) const VARIANT_NAME_MARKER: &str = "$fabkube::yaml::Choice";

/// An enum whose variants have names in files.
pub trait Variants: Copy + PartialEq + 'static {
    /// All variants.
    const ALL: &[Self];
    /// The name of each variant in files, in the order of `ALL`.
    const NAMES: &[&str];
}

/// The name of a variant of `T`, in any case. Reading accepts any text, so that a later
/// stage can report an unknown name together with its other problems.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VariantName<T> {
    text: String,
    variant: Option<T>,
}

impl<T: Variants> VariantName<T> {
    /// The variant; `None` if the name is empty or unknown.
    pub fn variant(&self) -> Option<T> {
        self.variant
    }

    /// Whether the user wrote the name of `variant`.
    pub fn is(&self, variant: T) -> bool {
        self.variant == Some(variant)
    }

    /// Whether the user wrote a name, even an unknown one.
    pub fn is_set(&self) -> bool {
        !self.text.is_empty()
    }
}

impl<T> Default for VariantName<T> {
    fn default() -> Self {
        Self {
            text: String::new(),
            variant: None,
        }
    }
}

impl<T> fmt::Display for VariantName<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

impl<'de, T: Variants> Deserialize<'de> for VariantName<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct NameVisitor;

        impl<'de> Visitor<'de> for NameVisitor {
            type Value = String;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a string")
            }

            fn visit_enum<A: EnumAccess<'de>>(self, data: A) -> Result<String, A::Error> {
                data.variant().map(|(name, _)| name)
            }
        }

        // Deserialized as an enum, so that the JSON schema can list the names.
        let text = deserializer.deserialize_enum(VARIANT_NAME_MARKER, T::NAMES, NameVisitor)?;
        let known =
            std::iter::zip(T::NAMES, T::ALL).find(|(name, _)| name.eq_ignore_ascii_case(&text));
        Ok(match known {
            Some((name, variant)) => Self {
                text: (*name).to_owned(),
                variant: Some(*variant),
            },
            None => Self {
                text,
                variant: None,
            },
        })
    }
}
