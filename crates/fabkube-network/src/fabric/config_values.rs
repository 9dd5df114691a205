//! The one rule for the values of Fabric's own settings, under `config` and in variables. Fabric
//! reads a wrong value as zero or as nanoseconds, or does not start.

use super::config_keys::ConfigKeys;
use super::units::parse_go_duration;
use crate::{FabricVersion, Role, managed};
use fabkube_diagnostics::{Code, Problem, closest_match};

/// The beginnings of the variables that peers read, although core.yaml does not list them.
const UNLISTED_VARIABLES: &[&str] = &[
    "CORE_CHAINCODE_BUILDLEVEL",
    "CORE_LOGGING_LEVEL",
    "CORE_PEER_CHAINCODEADDRESS",
    "CORE_PEER_CHAINCODELISTENADDRESS",
    "CORE_PEER_DELIVERYCLIENT_STATICROOTSENABLED",
    "CORE_PEER_GOSSIP_NONBLOCKINGCOMMITMODE",
    "CORE_PEER_GOSSIP_STATE_CHANNELSIZE",
    "CORE_PEER_TLS_SERVERHOSTOVERRIDE",
    "CORE_PEER_TLS_SERVERROOTCAS_",
];

/// The type of a key of core.yaml or orderer.yaml.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueType {
    Duration,
    Integer,
    Boolean,
}

impl ValueType {
    /// Reads the word that marks a type in the lists of keys.
    pub(super) fn parse(word: &str) -> Option<Self> {
        match word {
            "duration" => Some(Self::Duration),
            "integer" => Some(Self::Integer),
            "boolean" => Some(Self::Boolean),
            _ => None,
        }
    }

    /// Whether Fabric reads a text as it is meant (Go's `time.ParseDuration`, `strconv.ParseInt`
    /// and `strconv.ParseBool`).
    pub fn accepts(self, text: &str) -> bool {
        match self {
            Self::Duration => parse_go_duration(text)
                .is_ok_and(|nanoseconds| nanoseconds == 0 || text.ends_with(['s', 'm', 'h'])),
            Self::Integer => match text.strip_prefix("0x") {
                Some(digits) => i64::from_str_radix(digits, 16).is_ok(),
                None => text.replace('_', "").parse::<i64>().is_ok(),
            },
            Self::Boolean => "1 t T true True TRUE 0 f F false False FALSE"
                .split(' ')
                .any(|word| word == text),
        }
    }

    /// The problem of a setting or a variable with a value of another type. It omits that value.
    pub fn problem(self, name: &str) -> Problem {
        let (expected, help) = match self {
            Self::Duration => (
                "a duration",
                "write it with a unit, such as `500ms`, `60s`, `5m` or `1h`",
            ),
            Self::Integer => ("a whole number", "write only digits, without a unit"),
            Self::Boolean => ("a boolean", "write `true` or `false`"),
        };
        Problem::new(
            Code::InvalidFabricValue,
            format!("`{name}` must be {expected}"),
        )
        .help(help)
    }
}

/// The variable for a key (the rule of viper and of Fabric itself).
pub fn variable_name(role: Role, path: &[&str]) -> String {
    let prefix = match role {
        Role::Peer => "CORE",
        Role::Orderer => "ORDERER",
    };
    format!(
        "{prefix}_{}",
        path.join("_").to_uppercase().replace('.', "_")
    )
}

/// The problem of a node's variable that looks like a setting of Fabric, but is unknown or has a
/// value of another type. `value` is `None` for `valueFrom`.
pub fn variable_problem(
    role: Role,
    version: FabricVersion,
    name: &str,
    value: Option<&str>,
) -> Option<Problem> {
    let path: Vec<_> = name
        .strip_prefix(&variable_name(role, &[]))?
        .split('_')
        .collect();
    // A name with `=` is invalid, and a message would print the value in it.
    let is_refused_anyway = name.contains('=') || managed::remedy_for_variable(name, &[]).is_some();
    if is_refused_anyway
        || UNLISTED_VARIABLES
            .iter()
            .any(|start| name.starts_with(start))
    {
        return None;
    }

    let keys = ConfigKeys::for_role(role, version)?;
    let upper_case_name = name.to_uppercase();
    if name != upper_case_name || !keys.has_value_at(&path) {
        let known: Vec<_> = keys.paths().map(|path| variable_name(role, path)).collect();
        let known: Vec<_> = known.iter().map(String::as_str).collect();
        let help = match closest_match(&upper_case_name, &known) {
            Some(similar) => format!("did you mean `{similar}`?"),
            None => "remove it, unless something else in the container reads it".to_owned(),
        };
        let FabricVersion { major, minor, .. } = version;
        let message = format!("Fabric {major}.{minor} does not read the variable `{name}`");
        return Some(Problem::new(Code::UnknownFabricVariable, message).help(help));
    }

    // Kubernetes replaces `$(NAME)`, so such a value is not known yet. An empty variable leaves
    // the default.
    let literal = value.filter(|text| !text.is_empty() && !text.contains("$("))?;
    let value_type = keys.value_type(&path)?;
    (!value_type.accepts(literal)).then(|| value_type.problem(name))
}
