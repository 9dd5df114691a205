//! MSP IDs that a reviewer could take for each other. Policies compare them exactly.

use super::{Code, Problem};
use std::collections::BTreeSet;

/// A warning for each of the `new` IDs that looks like another one, new or `known`.
pub fn alike_msp_ids<'a>(
    new: impl IntoIterator<Item = &'a str>,
    known: impl IntoIterator<Item = &'a str>,
) -> Vec<Problem> {
    let mut known: BTreeSet<&str> = known.into_iter().collect();
    let mut found = Vec::new();
    for id in new {
        if known.insert(id)
            && let Some(other) = known.iter().find(|other| look_alike(id, other))
        {
            let id = id.escape_default();
            let other = other.escape_default();
            let message = format!("the MSP ID `{id}` looks like `{other}`, but is another one");
            let help =
                "make sure that it is not an impostor, and ask its company to choose a distinct ID";
            found.push(Problem::new(Code::AlikeMspIds, message).help(help));
        }
    }
    found
}

/// Whether two different names differ only in case, in punctuation, or in similar characters.
fn look_alike(one: &str, other: &str) -> bool {
    one != other
        && (letters(one).eq_ignore_ascii_case(&letters(other))
            || differ_only_in_script(&shape(one), &shape(other))
            || ((one.is_ascii() || other.is_ascii()) && ascii_shape(one) == ascii_shape(other)))
}

/// Whether two names differ only where one has an ASCII character and the other does not. A
/// character of another script can imitate any letter.
fn differ_only_in_script(one: &str, other: &str) -> bool {
    let mut pairs = one.chars().zip(other.chars());
    one.chars().count() == other.chars().count()
        && pairs.all(|(a, b)| a == b || a.is_ascii() != b.is_ascii())
}

fn letters(name: &str) -> String {
    name.replace(|c: char| !c.is_alphanumeric(), "")
}

/// The name with one spelling for each group of similar characters.
fn shape(name: &str) -> String {
    letters(name)
        .replace(['I', 'l', '1'], "|")
        .replace('0', "o")
        .to_ascii_lowercase()
        .replace("rn", "m")
        .replace("vv", "w")
}

/// The [`shape`] of a name without its non-ASCII characters, which can be invisible.
fn ascii_shape(name: &str) -> String {
    shape(&name.replace(|c: char| !c.is_ascii(), ""))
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
