//! Checks the names and versions of chaincodes.

use super::ChaincodeReader;
use fabkube_diagnostics::Code;
use fabkube_network::{Chaincode, names};
use fabkube_project::place_or_fallback;
use fabkube_yaml::Spanned;
use fabric_proto::names::{DEFAULT_ENDORSEMENT_PLUGIN, DEFAULT_VALIDATION_PLUGIN};

/// The names of Fabric's system chaincodes (fabric `core/chaincode/lifecycle/scc.go`,
/// systemChaincodeNames).
const SYSTEM_CHAINCODES: &[&str] = &[
    "cscc",
    DEFAULT_ENDORSEMENT_PLUGIN,
    "lscc",
    "qscc",
    DEFAULT_VALIDATION_PLUGIN,
];

impl ChaincodeReader<'_> {
    /// Whether Fabric accepts the chaincode's name and version. Reports each one that it does not.
    pub(super) fn check_name_and_version(
        &self,
        name: &Spanned<String>,
        version: &Spanned<String>,
    ) -> bool {
        let report_invalid = |field: &str, text: &Spanned<String>, reason: &str, help: &str| {
            let place = place_or_fallback(text, &self.entry.place);
            let message = format!("invalid chaincode {field} `{text}`: {reason}");
            self.cx
                .report_at(Code::InvalidChaincodeName, place, message, help);
        };

        let mut is_valid = true;
        if let Err(reason) = check_name(name) {
            let help = "use a name such as `basic`, with letters, digits, `-` and `_`";
            report_invalid("name", name, &reason, help);
            is_valid = false;
        }
        if let Err(reason) = check_version(version) {
            let help = "use letters, digits, `-`, `_`, `.` and `+`";
            report_invalid("version", version, &reason, help);
            is_valid = false;
        }
        is_valid
    }

    /// Returns the name of an endorsement or validation plugin, and reports special characters in
    /// it: flows pass the name in a line of fields, and look for it in JSON.
    pub(super) fn read_plugin_name(&self, name: &Spanned<String>) -> Spanned<String> {
        let is_valid = name
            .chars()
            .all(|c| c.is_alphanumeric() || "-_.".contains(c));
        if !is_valid {
            let message = format!("invalid plugin name `{}`", name.escape_debug());
            let help =
                "use letters, digits, `-`, `_` and `.`, here and in `peer.handlers` of core.yaml";
            self.cx
                .report_at(Code::InvalidChaincodeName, &name.place, message, help);
        }
        name.clone()
    }

    /// Whether the servers of an earlier chaincode or version have the same name in Kubernetes.
    /// Reports the duplicate.
    pub(super) fn report_if_duplicate(
        &self,
        name: &str,
        version: &str,
        earlier_chaincodes: &[Chaincode],
    ) -> bool {
        // A server's name starts with its org or peer, which does not affect whether two collide.
        let any_owner = "";
        let server_name = names::chaincode_server(any_owner, name, version);
        let has_same_server_name = |chaincode: &&Chaincode| {
            names::chaincode_server(any_owner, &chaincode.name, &chaincode.version) == server_name
        };
        let Some(duplicate) = earlier_chaincodes.iter().find(has_same_server_name) else {
            return false;
        };

        let message = format!(
            "the servers of the chaincodes `{}` {} and `{name}` {version} would have the same name",
            duplicate.name, duplicate.version
        );
        let help = "change one name or version: names in Kubernetes are in lower case, with `-` \
                    instead of `.`, `_` and `+`";
        let places = [&self.entry.place, &duplicate.place];
        self.cx
            .report_at_both(Code::DuplicateChaincode, places, message, help);
        true
    }
}

/// Checks that a chaincode name is not a system chaincode's and matches
/// `[a-zA-Z0-9]+([-_][a-zA-Z0-9]+)*` (fabric `core/chaincode/lifecycle/scc.go`,
/// ChaincodeNameRegExp). The error is the reason.
fn check_name(name: &str) -> Result<(), String> {
    if name.is_empty() {
        return Err("it is empty".to_owned());
    }
    if SYSTEM_CHAINCODES.contains(&name) {
        return Err("it is the name of a system chaincode".to_owned());
    }

    let invalid_part = name
        .split(['-', '_'])
        .find(|part| part.is_empty() || !part.chars().all(|c| c.is_ascii_alphanumeric()));
    match invalid_part {
        None => Ok(()),
        Some("") => Err("`-` and `_` must be between letters or digits".to_owned()),
        Some(part) => {
            let invalid_chars = part.replace(|c: char| c.is_ascii_alphanumeric(), "");
            Err(format!("it contains `{invalid_chars}`"))
        }
    }
}

/// Checks that a chaincode version has only the characters `[A-Za-z0-9_.+-]` (fabric
/// `core/chaincode/lifecycle/scc.go`, ChaincodeVersionRegExp). The error is the reason.
fn check_version(version: &str) -> Result<(), String> {
    let invalid_char = version
        .chars()
        .find(|c| !c.is_ascii_alphanumeric() && !"_.+-".contains(*c));
    match invalid_char {
        None => Ok(()),
        Some(c) => Err(format!("it contains `{c}`")),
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
