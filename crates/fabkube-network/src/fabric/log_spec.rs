//! Reads Fabric's logging specification, such as `info:gossip=debug`, to find out whether it is
//! valid, and whether passwords are logged.

use crate::FabricVersion;
use fabkube_diagnostics::{Code, Place, Problems};

/// The environment variable with the specification.
pub(crate) const ENV_VARIABLE: &str = "FABRIC_LOGGING_SPEC";

/// The log levels, which Fabric accepts in lower and in upper case (flogging's `levels.go`).
const LEVELS: [&str; 11] = [
    "payload", "debug", "info", "notice", "warn", "warning", "error", "critical", "dpanic",
    "panic", "fatal",
];

/// Reports a specification with which Fabric's programs panic when they start (flogging's
/// `loggerlevels.go`, ActivateSpec).
pub fn check(spec: &str, place: &Place, problems: &mut Problems) {
    let help = "write `debug`, `info`, `warning`, `error` or `fatal`; single loggers can follow, \
                as in `info:gossip=debug`";
    for part in spec.split(':').filter(|part| !part.is_empty()) {
        let (loggers, level) = match part.split_once('=') {
            Some((loggers, level)) => (Some(loggers), level),
            None => (None, part),
        };
        let is_known_level = LEVELS
            .iter()
            .any(|name| level == *name || level == name.to_uppercase());

        if !is_known_level {
            let message = format!("unknown log level `{level}`");
            problems.report_at(Code::InvalidSetting, place, message, help);
        } else if let Some(loggers) = loggers
            && !loggers.split(',').all(is_valid_logger_name)
        {
            let message = format!("invalid names of loggers `{loggers}`");
            problems.report_at(Code::InvalidSetting, place, message, help);
        }
    }
}

fn is_valid_logger_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_#-".contains(c);
    name.strip_suffix('.')
        .unwrap_or(name)
        .split('.')
        .all(|word| !word.is_empty() && word.chars().all(is_allowed))
}

/// Whether a logger prints messages of the level `debug`, by its own level or the default one
/// (flogging's `loggerlevels.go`).
pub fn prints_debug(spec: &str, logger: &str) -> bool {
    let default_level = spec.split(':').rfind(|part| !part.contains('='));
    let level = own_level(spec, logger)
        .or(default_level)
        .unwrap_or("info")
        .to_ascii_lowercase();
    // Fabric's `payload` level is even more verbose than `debug`.
    level == "debug" || level == "payload"
}

/// The level that a specification names for a logger; `None` if it has the default one.
pub fn own_level<'s>(spec: &'s str, logger: &str) -> Option<&'s str> {
    spec.rsplit(':').find_map(|part| {
        let (names, level) = part.split_once('=')?;
        // A name with a dot at its end leaves out the loggers below it.
        let is_named = |name: &str| name.trim_end_matches('.') == logger;
        names.split(',').any(is_named).then_some(level)
    })
}

/// The logger that prints CouchDB's password at the level `debug`: a peer logs its environment when
/// it starts (`serve` in Fabric's `internal/peer/node/start.go`; in 2.2 since 2.2.11), and in 1.x
/// the headers of every request to CouchDB (`handleRequest` in
/// `core/ledger/util/couchdb/couchdb.go`). `None` if the version logs neither.
pub fn password_leaking_logger(version: FabricVersion) -> Option<&'static str> {
    match (version.major, version.minor) {
        (0 | 1, _) => Some("couchdb"),
        (2, 2) if version.patch >= 11 => Some("nodeCmd"),
        (2, 0..=4) => None,
        _ => Some("nodeCmd"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logger_uses_its_own_level_or_the_default() {
        for (spec, prints) in [
            ("", false),
            ("DEBUG", true),
            ("debug:", false),
            ("error:a=debug", true),
            ("debug:b,a=info", false),
            ("b=debug", false),
        ] {
            assert_eq!(prints_debug(spec, "a"), prints, "{spec}");
        }
    }

    #[test]
    fn peers_of_some_versions_print_the_password() {
        let of =
            |major, minor, patch| password_leaking_logger(FabricVersion::new(major, minor, patch));
        assert_eq!(
            [of(1, 4, 12), of(2, 5, 0), of(3, 1, 5)],
            [Some("couchdb"), Some("nodeCmd"), Some("nodeCmd")]
        );
        assert_eq!(
            [of(2, 2, 10), of(2, 2, 11), of(2, 4, 9)],
            [None, Some("nodeCmd"), None]
        );
    }
}
