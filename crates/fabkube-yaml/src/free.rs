//! Values that fabkube passes on unchanged, such as Kubernetes structures and Fabric's settings,
//! with their places.

use crate::{Mapping, OrderedMap, Spanned, Value};
use fabkube_diagnostics::Place;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use std::fmt;

/// A map of [`FreeForm`] values, in the user's order.
pub type FreeMap = OrderedMap<Spanned<FreeForm>>;

/// A YAML value of any type, with the places of everything in it. It holds settings that fabkube
/// passes on unchanged, such as Kubernetes structures.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum FreeForm {
    #[default]
    Null,
    Bool(bool),
    Int(i64),
    /// A whole number that is too large for an `i64`.
    Unsigned(u64),
    Float(f64),
    Text(String),
    List(Vec<Spanned<Self>>),
    Map(FreeMap),
}

impl FreeForm {
    /// Converts plain data, and gives all its keys and values the same `place`.
    pub fn from_value(value: &Value, place: &Place) -> Self {
        let to_spanned = |value| Spanned::new(Self::from_value(value, place), place.clone());
        match value {
            Value::Null | Value::Tagged(_) => FreeForm::Null,
            Value::Bool(flag) => FreeForm::Bool(*flag),
            Value::Number(number) => match number.as_i64() {
                Some(number) => FreeForm::Int(number),
                None => FreeForm::Float(number.as_f64().unwrap_or_default()),
            },
            Value::String(text) => FreeForm::Text(text.clone()),
            Value::Sequence(items) => FreeForm::List(items.iter().map(to_spanned).collect()),
            Value::Mapping(fields) => {
                let entries = fields.iter().map(|(key, value)| {
                    let key = key.as_str().unwrap_or_default().to_owned();
                    (Spanned::new(key, place.clone()), to_spanned(value))
                });
                FreeForm::Map(OrderedMap(entries.collect()))
            }
        }
    }

    /// The value as plain data without places. Keys whose value is null stay, because they remove
    /// fields in a patch.
    pub fn to_value_with_nulls(&self) -> Value {
        match self {
            FreeForm::List(items) => items
                .iter()
                .map(|item| item.to_value_with_nulls())
                .collect(),
            FreeForm::Map(map) => {
                let entries = map
                    .iter()
                    .map(|(key, value)| (key.as_str().into(), value.to_value_with_nulls()));
                Value::Mapping(entries.collect())
            }
            scalar => scalar.to_value(),
        }
    }

    /// The entries, if this is a map.
    pub fn entries(&self) -> Option<&FreeMap> {
        if let FreeForm::Map(map) = self {
            Some(map)
        } else {
            None
        }
    }

    /// The text of a string; `None` for all other values.
    pub fn text(&self) -> Option<&str> {
        if let FreeForm::Text(text) = self {
            Some(text)
        } else {
            None
        }
    }

    /// A string, number or boolean as text; `None` for null, lists and maps.
    pub fn scalar_text(&self) -> Option<String> {
        match self {
            FreeForm::Bool(flag) => Some(flag.to_string()),
            FreeForm::Int(number) => Some(number.to_string()),
            FreeForm::Unsigned(number) => Some(number.to_string()),
            FreeForm::Float(number) => Some(number.to_string()),
            FreeForm::Text(text) => Some(text.clone()),
            FreeForm::Null | FreeForm::List(_) | FreeForm::Map(_) => None,
        }
    }

    /// The items of a list; empty for other values.
    pub fn items(&self) -> &[Spanned<FreeForm>] {
        if let FreeForm::List(items) = self {
            items
        } else {
            &[]
        }
    }

    /// The value of a key; null if there is no such key or this is not a map.
    pub fn get(&self, key: &str) -> &FreeForm {
        const NULL: &FreeForm = &FreeForm::Null;
        if let FreeForm::Map(map) = self {
            map.get(key).map_or(NULL, |value| &value.value)
        } else {
            NULL
        }
    }

    /// The value as plain data without places. Keys whose value is null are left out, because they
    /// mean nothing to Helm and Kubernetes.
    pub fn to_value(&self) -> Value {
        match self {
            FreeForm::Null => Value::Null,
            FreeForm::Bool(flag) => Value::Bool(*flag),
            FreeForm::Int(number) => Value::Number((*number).into()),
            FreeForm::Unsigned(number) => Value::Number((*number).into()),
            FreeForm::Float(number) => Value::Number((*number).into()),
            FreeForm::Text(text) => Value::String(text.clone()),
            FreeForm::List(items) => {
                Value::Sequence(items.iter().map(|item| item.to_value()).collect())
            }
            FreeForm::Map(map) => map.to_value(),
        }
    }
}

impl FreeMap {
    /// The map as plain data, without places and without keys whose value is null.
    pub fn to_value(&self) -> Value {
        Value::Mapping(
            self.iter()
                .filter(|(_, value)| value.value != FreeForm::Null)
                .map(|(key, value)| (Value::String(key.value.clone()), value.to_value()))
                .collect::<Mapping>(),
        )
    }
}

impl<'de> Deserialize<'de> for FreeForm {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct FreeVisitor;

        impl<'de> Visitor<'de> for FreeVisitor {
            type Value = FreeForm;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a value")
            }

            fn visit_unit<E: Error>(self) -> Result<FreeForm, E> {
                Ok(FreeForm::Null)
            }

            fn visit_bool<E: Error>(self, flag: bool) -> Result<FreeForm, E> {
                Ok(FreeForm::Bool(flag))
            }

            fn visit_i64<E: Error>(self, number: i64) -> Result<FreeForm, E> {
                Ok(FreeForm::Int(number))
            }

            fn visit_u64<E: Error>(self, number: u64) -> Result<FreeForm, E> {
                Ok(FreeForm::Unsigned(number))
            }

            /// Kubernetes and templates read JSON, which has only finite numbers.
            fn visit_f64<E: Error>(self, number: f64) -> Result<FreeForm, E> {
                if number.is_finite() {
                    Ok(FreeForm::Float(number))
                } else {
                    Err(E::custom("a number must be finite"))
                }
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<FreeForm, E> {
                Ok(FreeForm::Text(text.to_owned()))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<FreeForm, A::Error> {
                Vec::deserialize(SeqAccessDeserializer::new(seq)).map(FreeForm::List)
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<FreeForm, A::Error> {
                OrderedMap::deserialize(MapAccessDeserializer::new(map)).map(FreeForm::Map)
            }
        }

        deserializer.deserialize_any(FreeVisitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Dialect, Rules, parse, read, to_text};
    use fabkube_diagnostics::Problems;
    use indoc::indoc;
    use std::path::Path;

    fn free(text: &str) -> (Option<FreeMap>, Vec<String>) {
        let mut problems = Problems::new();
        let node = parse(Path::new("v.yaml"), text, &mut problems)
            .unwrap()
            .apply_merges(Dialect::Strict, &mut problems);
        let value = read(&node, Rules::STRICT, &mut problems);
        (value, problems.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn every_value_keeps_its_location_and_type() {
        let (value, problems) = free(indoc! {"
            a:
              - {b: 1, c: 'x'}
              - yes
            d: 1.5
            e: 18446744073709551615
        "});
        assert!(problems.is_empty(), "{problems:?}");
        let value = value.unwrap();
        let list = &value.get("a").unwrap().value;
        assert_eq!(list.items()[1].place.line(), Some(3));
        assert_eq!(
            (list.items()[0].get("c").text(), list.items()[0].get("z")),
            (Some("x"), &FreeForm::Null)
        );
        assert_eq!(
            to_text(&value.to_value()),
            indoc! {"
                a:
                  - b: 1
                    c: x
                  - true
                d: 1.5
                e: 18446744073709551615
            "}
        );
    }

    #[test]
    fn keys_with_null_values_are_dropped() {
        assert_eq!(
            to_text(&free("a: [{b: , c: {d: ~}}, ~]\ne:\n").0.unwrap().to_value()),
            "a:\n  - c: {}\n  - null\n"
        );
    }

    #[test]
    fn infinite_number_is_rejected_at_its_line() {
        let (value, problems) = free("a:\n  b: .inf\n");
        assert!(value.is_none());
        assert_eq!(
            problems,
            ["error[FK0103]: `a.b`: a number must be finite\n  --> v.yaml:2"]
        );
    }
}
