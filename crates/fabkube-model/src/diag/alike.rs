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
            let (id, other) = (id.escape_default(), other.escape_default());
            let message = format!("the MSP ID `{id}` looks like `{other}`, but is another one");
            let help =
                "make sure that it is not an impostor, and ask its company to choose a distinct ID";
            found.push(Problem::new(Code::FK0931, message).help(help));
        }
    }
    found
}

/// Whether two different names differ only in case, in punctuation, or in similar characters.
fn look_alike(one: &str, other: &str) -> bool {
    // A character of another script can imitate any letter, or be invisible.
    let is_same = |one: &str, other: &str| {
        let is_like = |(a, b): (char, char)| a == b || a.is_ascii() != b.is_ascii();
        one.chars().count() == other.chars().count() && one.chars().zip(other.chars()).all(is_like)
    };
    let letters = |name: &str| name.replace(|c: char| !c.is_alphanumeric(), "");
    let shape = |name: &str| {
        let name = letters(name)
            .replace(['I', 'l', '1'], "|")
            .replace('0', "o");
        name.to_ascii_lowercase()
            .replace("rn", "m")
            .replace("vv", "w")
    };
    let ascii = |name: &str| shape(&name.replace(|c: char| !c.is_ascii(), ""));
    one != other
        && (letters(one).eq_ignore_ascii_case(&letters(other))
            || is_same(&shape(one), &shape(other))
            || (one.is_ascii() || other.is_ascii()) && ascii(one) == ascii(other))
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
