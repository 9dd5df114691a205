//! Recognizes damaged data and failed connections in the panics, log lines and errors of nodes.

use crate::Error;

/// What is wrong with the data on a node's volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Symptom {
    /// A database or a block file cannot be read, or does not fit the others.
    Database,
    /// An orderer's Raft or BFT log is damaged, or older than the others expect.
    ConsensusLog,
    /// The orderers' next block does not follow the node's last one.
    ChainMismatch,
}

/// Phrases for failures of the machine, which Fabric otherwise reports in the same words as damage.
const MACHINE_FAILURES: [&str; 11] = [
    "no space left",
    "disk quota exceeded",
    "permission denied",
    "read-only file system",
    "temporarily unavailable",
    "too many open files",
    "connection refused",
    // CouchDB does not answer, or stops while it answers (fabric `statecouchdb/couchdb.go`).
    "http error calling couchdb",
    "error reading response body",
    "connection reset",
    "status code:503",
];

/// Whether a text of a node says that it could not reach its database or its files. That is no
/// evidence of damage.
pub fn is_machine_failure(text: &str) -> bool {
    let text = text.to_lowercase();
    MACHINE_FAILURES.iter().any(|phrase| text.contains(phrase))
}

/// The phrases that indicate each symptom, in lower case. The first match counts.
const PHRASES: [(Symptom, &[&str]); 3] = [
    (Symptom::ChainMismatch, &["previous block hash"]),
    (
        Symptom::ConsensusLog,
        &[
            // etcd `raft/log.go`.
            "is out of range [",
            "conflict with committed entry",
            // fabric `orderer/consensus/etcdraft`.
            "persisted raft data",
            "expect block [",
            // fabric `orderer/consensus/smartbft/chain.go`.
            "failed to initialize a wal",
        ],
    ),
    (
        Symptom::Database,
        &[
            "leveldb:",
            "leveldb/",
            "file_corruption",
            // CouchDB cannot open one of its files.
            "status code:500",
            // fabric `common/ledger/blkstorage`.
            "block file",
            "blockfile",
            "block index",
            "block store",
            "current file",
            "last block",
            "varint",
            "error decoding the",
            // The store of private data does not fit the blocks (fabric `batch_preparer.go`).
            "hash of pvt data for collection",
        ],
    ),
];

impl Symptom {
    /// The symptom that a text of a node describes, if any.
    pub fn from_text(text: &str) -> Option<Self> {
        let text = text.to_lowercase();
        let contains_any = |phrases: &[&str]| phrases.iter().any(|phrase| text.contains(phrase));
        let (symptom, _) = PHRASES
            .into_iter()
            .find(|(_, phrases)| contains_any(phrases))?;
        if is_machine_failure(&text) {
            return None;
        }
        Some(symptom)
    }
}

impl Error {
    /// The database damage that this error of a node indicates, if any.
    pub fn damage_symptom(&self) -> Option<Symptom> {
        match self {
            // These errors quote the request, so a caller could fake a symptom.
            Self::Denied(_) | Self::NotFound(_) | Self::NoEndorsers(_) => None,
            _ => Symptom::from_text(&self.to_string())
                .filter(|symptom| *symptom == Symptom::Database),
        }
    }
}

/// The field `channel` of a log line, as text or as JSON; `None` if it has none.
pub fn logged_channel(line: &str) -> Option<&str> {
    match line.split_once(r#""channel":""#) {
        Some((_, rest)) => rest.split('"').next(),
        None => line
            .split(' ')
            .find_map(|word| word.strip_prefix("channel=")),
    }
}

/// Whether a peer's log shows that the orderers of a channel have refused it since its last block
/// (fabric `blocksprovider.go`, and `gossip/privdata/coordinator.go`).
pub fn is_refused_by_orderers(log: &[String], channel: &str) -> bool {
    let last_delivery = log.iter().rfind(|line| {
        logged_channel(line) == Some(channel)
            && (line.contains("Received block [") || line.contains("bad status FORBIDDEN"))
    });
    last_delivery.is_some_and(|line| line.contains("FORBIDDEN"))
}

/// A node's failed attempt to connect to an orderer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedDial {
    /// The orderer's host, as the log has it.
    pub host: String,
    /// Whether DNS gave no address for the host.
    pub is_unresolved: bool,
    /// The line of the log.
    pub log_line: String,
}

impl FailedDial {
    /// The last failed attempt in a node's log, unless the node has got a block since.
    pub fn last_in_log(log: &[String]) -> Option<Self> {
        let has_block =
            |line: &str| line.contains("Received block [") || line.contains("Writing block [");
        log.iter()
            .rev()
            .take_while(|line| !has_block(line))
            .filter(|line| !line.contains("gossip"))
            .find_map(|line| Self::from_line(line))
    }

    /// Reads Go's error of a lookup, a peer's error (fabric `blocksprovider.go`), or an orderer's
    /// (fabric `orderer/common/cluster/comm.go`).
    fn from_line(line: &str) -> Option<Self> {
        let text_between = |prefix, suffix| {
            let (_, rest) = line.split_once(prefix)?;
            let (text, _) = rest.split_once(suffix)?;
            Some(text)
        };

        if let Some(host) = text_between("dial tcp: lookup ", " ") {
            return Some(Self {
                host: host.trim_end_matches(':').to_owned(),
                is_unresolved: true,
                log_line: line.to_owned(),
            });
        }

        let address = text_between("could not dial endpoint '", "'").or_else(|| {
            // The line reads `connection to ID(HOST:PORT) is in state`.
            let consenter = text_between("connection to ", ") is in state")?;
            let (_id, address) = consenter.split_once('(')?;
            Some(address)
        })?;
        let (host, _port) = address.rsplit_once(':')?;
        Some(Self {
            host: host.to_owned(),
            is_unresolved: false,
            log_line: line.to_owned(),
        })
    }
}

/// The messages that a peer has logged at its start, each with its line. Later lines can quote what
/// clients have sent.
fn messages_at_start(log: &[String]) -> impl Iterator<Item = (&str, &String)> {
    log.iter()
        .take_while(|line| !line.contains(PEER_STARTED_MESSAGE))
        .filter_map(|line| Some((logged_message(line)?, line)))
}

/// The message in the first line of a log entry, as text or JSON; `None` for its further lines.
fn logged_message(line: &str) -> Option<&str> {
    let (_, message) = line.split_once(" -> ").or(line.split_once(r#""msg":""#))?;
    Some(message)
}

const PEER_STARTED_MESSAGE: &str = "Started peer with ID";

/// The channels whose ledgers a peer has failed to load at its start, each with the text in its log
/// (fabric `core/peer/peer.go`, Initialize).
pub fn unloaded_channels(log: &[String]) -> impl Iterator<Item = (&str, String)> {
    messages_at_start(log).filter_map(|(message, line)| {
        let (what, rest) = message.strip_prefix("Failed to load ")?.split_once(' ')?;
        let (channel, _) = rest.split_once('(')?;

        // Fabric prints only the root cause in the first line, and what it was doing in later ones.
        let later_lines = log.iter().skip_while(|other| *other != line).skip(1);
        let machine_failure = later_lines
            .take_while(|later_line| logged_message(later_line).is_none())
            .find(|later_line| is_machine_failure(later_line));
        let text = match machine_failure {
            Some(later_line) => format!("{line}: {later_line}"),
            None => line.clone(),
        };
        // The "chain" is loaded after the ledger, so its other failures do not mean damage.
        (what == "ledger" || is_machine_failure(&text)).then_some((channel, text))
    })
}

/// Whether the beginning of a peer's log proves that the peer has started without loading `channel`
/// (fabric `core/peer/peer.go`, Initialize). A rotated log or a higher log level proves nothing.
pub fn has_started_without_channel(log: &[String], channel: &str) -> bool {
    let has_loaded_channel = messages_at_start(log)
        .filter_map(|(message, _)| message.strip_prefix("Loading chain ")?.split('"').next())
        .any(|name| name == channel);
    let log_contains = |text| log.iter().any(|line| line.contains(text));
    log_contains("Starting peer:") && log_contains(PEER_STARTED_MESSAGE) && !has_loaded_channel
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_not_damage() {
        let opening =
            |reason| Symptom::from_text(&format!("panic: Error opening leveldb: {reason}"));
        assert_eq!(
            opening("leveldb: manifest corrupted"),
            Some(Symptom::Database)
        );
        assert_eq!(opening("write LOG: no space left on device"), None);
    }

    #[test]
    fn a_failed_dial_counts_until_the_next_block() {
        let last = |lines: &[&str]| {
            let log: Vec<_> = lines.iter().map(|line| (*line).to_owned()).collect();
            FailedDial::last_in_log(&log).map(|dial| (dial.host, dial.is_unresolved))
        };
        let refused = "could not dial endpoint 'a.test:443': dial tcp 127.0.0.1:443: refused";
        let unknown = "could not dial endpoint 'a.test:443': dial tcp: lookup a.test on \
                       10.96.0.10:53: no such host";
        let of_orderer = "because: connection to 2(a.test:443) is in state CONNECTING";
        assert_eq!(last(&[refused, unknown]), Some(("a.test".into(), true)));
        assert_eq!(last(&[refused]), Some(("a.test".into(), false)));
        assert_eq!(last(&[of_orderer]), Some(("a.test".into(), false)));
        assert_eq!(last(&[unknown, "Received block [7] from buffer"]), None);
    }

    #[test]
    fn only_a_whole_start_shows_which_channels_were_joined_later() {
        let log = [
            "INFO [nodeCmd] serve -> Starting peer:",
            "INFO [peer] Initialize -> Loading chain trade2",
            r#"{"level":"info","msg":"Loading chain dock"}"#,
            "INFO [nodeCmd] serve -> Started peer with ID=[peer0]",
        ]
        .map(String::from);
        assert!(has_started_without_channel(&log, "trade"));
        assert!(!has_started_without_channel(&log, "trade2"));
        assert!(!has_started_without_channel(&log, "dock"));
        assert!(!has_started_without_channel(&log[2..], "trade"));
    }

    #[test]
    fn a_database_that_times_out_is_recognized_by_a_later_line() {
        let log = [
            "ERRO [peer] Initialize -> Failed to load ledger one(the state database is ahead)",
            "ERRO [peer] Initialize -> Failed to load ledger two(Post \"http://127.0.0.1:5984/two_\": \
             context deadline exceeded",
            "http error calling couchdb",
            "ERRO [peer] Initialize -> Failed to load chain three(http error calling couchdb: EOF)",
            "ERRO [peer] Initialize -> Failed to load chain four(unsupported capability)",
        ];
        let log = log.map(str::to_owned);
        let channels: Vec<_> = unloaded_channels(&log)
            .map(|(channel, text)| (channel, is_machine_failure(&text)))
            .collect();
        assert_eq!(channels, [("one", false), ("two", true), ("three", true)]);
    }

    #[test]
    fn a_client_cannot_claim_that_a_ledger_is_damaged() {
        let log = [
            "ERRO [peer] Initialize -> Failed to load ledger one(the state database is ahead)",
            "WARN [endorser] ProcessProposal -> chaincode=Failed to load ledger two(",
            "INFO [nodeCmd] serve -> Started peer with ID=[peer0]",
            "ERRO [peer] Initialize -> Failed to load ledger three(",
        ];
        let log = log.map(str::to_owned);
        assert!(
            unloaded_channels(&log)
                .map(|(channel, _)| channel)
                .eq(["one"])
        );
    }
}
