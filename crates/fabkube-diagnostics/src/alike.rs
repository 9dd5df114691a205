//! MSP IDs that a reviewer could take for each other. Policies compare them exactly.

use crate::{Code, Problem};
use std::collections::BTreeSet;

/// A warning for each of the `new_ids` that looks like another one, new or in `known_ids`.
pub fn lookalike_msp_id_warnings<'a>(
    new_ids: impl IntoIterator<Item = &'a str>,
    known_ids: impl IntoIterator<Item = &'a str>,
) -> Vec<Problem> {
    let mut seen_ids: BTreeSet<&str> = known_ids.into_iter().collect();
    let mut warnings = Vec::new();
    for id in new_ids {
        let is_first_occurrence = seen_ids.insert(id);
        if !is_first_occurrence {
            continue;
        }

        if let Some(other_id) = seen_ids.iter().find(|other_id| look_alike(id, other_id)) {
            let id = id.escape_default();
            let other_id = other_id.escape_default();
            let message = format!("the MSP ID `{id}` looks like `{other_id}`, but is another one");
            let help =
                "make sure that it is not an impostor, and ask its company to choose a distinct ID";
            warnings.push(Problem::new(Code::AlikeMspIds, message).help(help));
        }
    }
    warnings
}

/// Whether two different names differ only in case, in punctuation, or in similar characters.
fn look_alike(left: &str, right: &str) -> bool {
    left != right
        && (without_punctuation(left).eq_ignore_ascii_case(&without_punctuation(right))
            || differ_only_in_script(&visual_shape(left), &visual_shape(right))
            || ((left.is_ascii() || right.is_ascii()) && ascii_shape(left) == ascii_shape(right)))
}

/// Whether two names differ only where one has an ASCII character and the other does not. A
/// character of another script can imitate any letter.
fn differ_only_in_script(left: &str, right: &str) -> bool {
    left.chars().count() == right.chars().count()
        && left
            .chars()
            .zip(right.chars())
            .all(|(a, b)| a == b || a.is_ascii() != b.is_ascii())
}

fn without_punctuation(name: &str) -> String {
    name.replace(|c: char| !c.is_alphanumeric(), "")
}

/// The name with one spelling for each group of similar characters.
fn visual_shape(name: &str) -> String {
    without_punctuation(name)
        .replace(['I', 'l', '1'], "|")
        .replace('0', "o")
        .to_ascii_lowercase()
        .replace("rn", "m")
        .replace("vv", "w")
}

/// The [`visual_shape`] of a name without its non-ASCII characters, which can be invisible.
fn ascii_shape(name: &str) -> String {
    visual_shape(&name.replace(|c: char| !c.is_ascii(), ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ids_that_can_be_confused_look_alike() {
        for id in [
            "OrglMSP",
            "0rg1MSP",
            "org1msp",
            "Org1-MSP ",
            "\u{41e}rg1MSP",
            "Org1\u{200b}MSP",
            "Org1\u{3164}MSP",
            "0RG1msp",
        ] {
            assert!(look_alike(id, "Org1MSP"), "{id}");
        }
        for id in ["Org1MSP", "Org2MSP", "Org11MSP", "OrgLMSP"] {
            assert!(!look_alike(id, "Org1MSP"), "{id}");
        }
    }
}
