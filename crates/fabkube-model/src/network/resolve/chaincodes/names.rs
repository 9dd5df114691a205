//! Checks the names and versions of chaincodes.

use super::ChaincodeReader;
use crate::diag::Code;
use crate::input::place_or;
use crate::network::{Chaincode, names};
use crate::yaml::Spanned;

/// The names of Fabric's system chaincodes (fabric `core/chaincode/lifecycle/scc.go`,
/// systemChaincodeNames).
const SYSTEM_CHAINCODES: &[&str] = &["cscc", "escc", "lscc", "qscc", "vscc"];

impl ChaincodeReader<'_> {
    /// Whether Fabric accepts the chaincode's name and version. Reports each one that it does not.
    pub(super) fn has_valid_name(&self, name: &Spanned<String>, version: &Spanned<String>) -> bool {
        let checks = [
            (
                "name",
                name,
                check_name(name),
                "use a name such as `basic`, with letters, digits, `-` and `_`",
            ),
            (
                "version",
                version,
                check_version(version),
                "use letters, digits, `-`, `_`, `.` and `+`",
            ),
        ];
        for (what, text, checked, help) in &checks {
            if let Err(reason) = checked {
                let place = place_or(text, &self.entry.place);
                let message = format!("invalid chaincode {what} `{text}`: {reason}");
                self.cx
                    .report_at(Code::InvalidChaincodeName, place, message, *help);
            }
        }
        checks.iter().all(|(_, _, checked, _)| checked.is_ok())
    }

    /// Returns the name of an endorsement or validation plugin, and reports special characters in
    /// it: flows pass the name in a line of fields, and look for it in JSON.
    pub(super) fn plugin_name(&self, name: &Spanned<String>) -> String {
        if !name
            .chars()
            .all(|c| c.is_alphanumeric() || "-_.".contains(c))
        {
            let message = format!("invalid plugin name `{}`", name.escape_debug());
            let help =
                "use letters, digits, `-`, `_` and `.`, here and in `peer.handlers` of core.yaml";
            self.cx
                .report_at(Code::InvalidChaincodeName, &name.place, message, help);
        }
        name.value.clone()
    }

    /// Whether a chaincode in `known` has the same name and version, or servers with the same name
    /// in Kubernetes. Reports the duplicate.
    pub(super) fn is_duplicate(&self, name: &str, version: &str, known: &[Chaincode]) -> bool {
        let server = names::chaincode_server("", name, version);
        let Some(other) = known
            .iter()
            .find(|other| names::chaincode_server("", &other.name, &other.version) == server)
        else {
            return false;
        };
        let (message, help) = if (other.name.as_str(), other.version.as_str()) == (name, version) {
            (
                format!("duplicate chaincode `{name}` in version `{version}`"),
                "remove one of them, or change its version",
            )
        } else {
            (
                format!(
                    "the servers of the chaincodes `{}` {} and `{name}` {version} would have the \
                     same name",
                    other.name, other.version
                ),
                "change one name or version: names in Kubernetes are in lower case, with `-` \
                 instead of `.`, `_` and `+`",
            )
        };
        let places = [&self.entry.place, &other.place];
        self.cx
            .report_at_both(Code::DuplicateChaincode, places, message, help);
        true
    }
}

/// Checks that a chaincode name is not a system chaincode's and matches
/// `[a-zA-Z0-9]+([-_][a-zA-Z0-9]+)*` (fabric `core/chaincode/lifecycle/scc.go`,
/// ChaincodeNameRegExp). The error is the reason.
fn check_name(name: &str) -> Result<(), String> {
    if SYSTEM_CHAINCODES.contains(&name) {
        return Err("it is the name of a system chaincode".to_owned());
    }
    match name
        .split(['-', '_'])
        .find(|part| part.is_empty() || !part.chars().all(|c| c.is_ascii_alphanumeric()))
    {
        None => Ok(()),
        Some("") if name.is_empty() => Err("it is empty".to_owned()),
        Some("") => Err("`-` and `_` must be between letters or digits".to_owned()),
        Some(part) => {
            let other = part.replace(|c: char| c.is_ascii_alphanumeric(), "");
            Err(format!("it contains `{other}`"))
        }
    }
}

/// Checks that a chaincode version has only the characters `[A-Za-z0-9_.+-]` (fabric
/// `core/chaincode/lifecycle/scc.go`, ChaincodeVersionRegExp). The error is the reason.
fn check_version(version: &str) -> Result<(), String> {
    match version
        .chars()
        .find(|c| !c.is_ascii_alphanumeric() && !"_.+-".contains(*c))
    {
        None => Ok(()),
        Some(other) => Err(format!("it contains `{other}`")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chaincode_names_follow_fabric_rules() {
        for name in ["a", "asset-transfer_basic", "1a"] {
            assert_eq!(check_name(name), Ok(()), "{name}");
        }
        for name in ["", "a--b", "-a", "a_", "a.b", "ä", "qscc"] {
            assert!(check_name(name).is_err(), "{name}");
        }
        assert!(
            check_version("1.0_x+y-z").is_ok()
                && check_version("1 0").is_err()
                && check_version("1:0").is_err()
        );
    }
}
