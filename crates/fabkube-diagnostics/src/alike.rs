//! MSP IDs that a reviewer could take for each other. Policies compare them exactly.

use crate::{Code, Problem};
use std::collections::BTreeMap;

/// A warning for each of the `new_ids` that looks like another one, new or in `known_ids`.
pub fn lookalike_msp_id_warnings<'a>(
    new_ids: impl IntoIterator<Item = &'a str>,
    known_ids: impl IntoIterator<Item = &'a str>,
) -> Vec<Problem> {
    let mut seen_ids: SeenMspIds<'_> = known_ids.into_iter().collect();
    new_ids
        .into_iter()
        .filter_map(|id| seen_ids.add(id))
        .collect()
}

/// The MSP IDs with which a new one is compared.
#[derive(Clone, Debug, Default)]
pub struct SeenMspIds<'a>(BTreeMap<&'a str, Shapes>);

impl<'a> SeenMspIds<'a> {
    /// Adds an ID, and returns a warning if it is new and looks like another one.
    pub fn add(&mut self, id: &'a str) -> Option<Problem> {
        if self.0.contains_key(id) {
            return None;
        }

        let shapes = Shapes::of(id);
        let lookalike = self.0.iter().find(|(_, other)| shapes.look_alike(other));
        let warning = lookalike.map(|(other_id, _)| lookalike_warning(id, other_id));
        self.0.insert(id, shapes);
        warning
    }
}

impl<'a> FromIterator<&'a str> for SeenMspIds<'a> {
    fn from_iter<I: IntoIterator<Item = &'a str>>(ids: I) -> Self {
        Self(ids.into_iter().map(|id| (id, Shapes::of(id))).collect())
    }
}

fn lookalike_warning(id: &str, other_id: &str) -> Problem {
    let id = id.escape_default();
    let other_id = other_id.escape_default();
    let message = format!("the MSP ID `{id}` looks like `{other_id}`, but is another one");
    let help = "if the ID is another company's, make sure that the company is not an impostor, and \
                ask it to choose a distinct ID; if it is yours, change it in `ID` and in the rules";
    Problem::new(Code::AlikeMspIds, message).help(help)
}

/// The forms in which a name is compared with each of the others.
#[derive(Clone, Debug)]
struct Shapes {
    is_ascii: bool,
    unpunctuated: String,
    visual: String,
    /// The visual shape without the non-ASCII characters, which can be invisible.
    ascii: String,
}

impl Shapes {
    fn of(name: &str) -> Self {
        Self {
            is_ascii: name.is_ascii(),
            unpunctuated: without_punctuation(name),
            visual: visual_shape(name),
            ascii: visual_shape(&name.replace(|c: char| !c.is_ascii(), "")),
        }
    }

    /// Whether two names differ at most in case, in punctuation, or in similar characters.
    fn look_alike(&self, other: &Self) -> bool {
        self.unpunctuated.eq_ignore_ascii_case(&other.unpunctuated)
            || differ_only_in_script(&self.visual, &other.visual)
            || ((self.is_ascii || other.is_ascii) && self.ascii == other.ascii)
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    fn look_alike(new_id: &str, known_id: &str) -> bool {
        !lookalike_msp_id_warnings([new_id], [known_id]).is_empty()
    }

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
