//! Reads Fabric's logging specification, such as `info:gossip=debug`, to find out whether passwords
//! are logged. Fabric's programs report an invalid specification themselves and stop.

use crate::network::FabricVersion;

/// Whether a logger prints messages of the level `debug`, by its own level or the default one
/// (flogging's `loggerlevels.go`).
pub(crate) fn prints_debug(spec: &str, logger: &str) -> bool {
    let mut level = "info";
    let mut own = None;
    for part in spec.split(':') {
        match part.split_once('=') {
            Some((names, word)) if names.split(',').any(|name| name == logger) => own = Some(word),
            Some(_) => {}
            None => level = part,
        }
    }
    let level = own.unwrap_or(level).to_ascii_lowercase();
    level == "debug" || level == "payload"
}

/// The logger that prints CouchDB's password at the level `debug`: a peer logs its environment when
/// it starts (`serve` in Fabric's `internal/peer/node/start.go`; in 2.2 since 2.2.11), and in 1.x
/// the headers of every request to CouchDB (`handleRequest` in
/// `core/ledger/util/couchdb/couchdb.go`). `None` if the version logs neither.
pub(crate) fn logger_of_password(version: FabricVersion) -> Option<&'static str> {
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
        let of = |major, minor, patch| logger_of_password(FabricVersion::new(major, minor, patch));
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
