//! Finds the known name that is most similar to a misspelt one.

/// The length in bytes above which a text cannot be a misspelt name.
const MAX_NAME_LENGTH: usize = 200;

/// The known name that is most similar to a word, if any is similar enough.
pub fn closest_match<'k>(word: &str, candidates: &[&'k str]) -> Option<&'k str> {
    let lowercase_word = word.to_lowercase();
    let max_typos = word.chars().count() / 3;
    candidates
        .iter()
        .map(|name| (edit_distance(&lowercase_word, &name.to_lowercase()), *name))
        .filter(|(typos, _)| *typos <= max_typos)
        .min()
        .map(|(_, name)| name)
}

/// Whether `name` equals `expected` except for case, for `-` and `_`, or for one typo. This is
/// stricter than [`closest_match`], because the name may have a purpose of its own.
pub fn resembles(name: &str, expected: &str) -> bool {
    let name = name.to_lowercase();
    let without_separators = |text: &str| text.replace(['-', '_'], "");
    without_separators(&name) == without_separators(expected) || edit_distance(&name, expected) == 1
}

/// The number of typos between two texts. Two swapped letters count as one.
pub fn edit_distance(a: &str, b: &str) -> usize {
    // The time is quadratic, and both texts can come from a file.
    if a.len() > MAX_NAME_LENGTH {
        return usize::MAX;
    }
    strsim::osa_distance(a, b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_known_name_is_found() {
        let candidates = ["PeerOrgs", "OrdererOrgs", "image", "x"];
        let table = [
            ("PeerOrg", Some("PeerOrgs")),
            ("peerorgs", Some("PeerOrgs")),
            ("OrderOrgs", Some("OrdererOrgs")),
            ("imgae", Some("image")),
            ("Foo", None),
            ("", None),
            ("X", Some("x")),
            ("y", None),
        ];
        for (word, wanted) in table {
            assert_eq!(closest_match(word, &candidates), wanted, "{word}");
        }
    }
}
