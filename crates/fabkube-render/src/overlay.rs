//! Merges the user's settings for core.yaml or orderer.yaml into the rendered file. `network` has
//! checked whether they are allowed.

use fabkube_yaml::{Mapping, Value};

/// Merges one map into another, key by key. Other values, including lists, are replaced as a whole.
/// Keys are compared without case, like in Fabric (viper and mapstructure), which would pick one of
/// two spellings at random.
pub(crate) fn overlay(base: &mut Value, overrides: Value) {
    match (base, overrides) {
        (Value::Mapping(base), Value::Mapping(overrides)) => {
            for (key, value) in overrides {
                let base_entry = base
                    .iter_mut()
                    .find(|(base_key, _)| eq_ignore_case(base_key, &key));
                if let Some((_, base_value)) = base_entry {
                    overlay(base_value, value);
                } else {
                    // Overlay the value on an empty map, to merge keys that differ only in case.
                    let mut new_value = Value::Mapping(Mapping::new());
                    overlay(&mut new_value, value);
                    base.insert(key, new_value);
                }
            }
        }
        (base, overrides) => *base = overrides,
    }
}

fn eq_ignore_case(a: &Value, b: &Value) -> bool {
    match (a.as_str(), b.as_str()) {
        (Some(a), Some(b)) => a.eq_ignore_ascii_case(b),
        _ => a == b,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use indoc::indoc;

    fn overlaid(base: &str, over: &str) -> String {
        let value = |text: &str| fabkube_yaml::parse_documents(text).unwrap().remove(0);
        let mut base = value(base);
        overlay(&mut base, value(over));
        fabkube_yaml::to_text(&base)
    }

    #[test]
    fn maps_are_merged_and_other_values_replaced() {
        assert_eq!(
            overlaid(
                "a: {b: 1, c: [1, 2]}\nd: 1\n",
                "a: {c: [{e: 3}]}\nf: {g: 4}\n"
            ),
            indoc! {"
                a:
                  b: 1
                  c:
                    - e: 3
                d: 1
                f:
                  g: 4
            "}
        );
        assert_eq!(overlaid("a: {b: 1}\n", "a: x\n"), "a: x\n");
        assert_eq!(overlaid("a:\n", "a: {b: 1}\n"), "a:\n  b: 1\n");
    }

    #[test]
    fn keys_ignore_case_and_keep_their_first_spelling() {
        assert_eq!(
            overlaid(
                "peer: {gossip: {pullInterval: 4s}}\n",
                "Peer: {GOSSIP: {pullinterval: 5s}}\n"
            ),
            "peer:\n  gossip:\n    pullInterval: 5s\n"
        );
        assert_eq!(overlaid("{}\n", "a: {B: 1, b: 2}\n"), "a:\n  B: 2\n");
    }
}
