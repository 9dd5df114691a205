//! Fabric settings that depend on each other. If the user sets only one, the other one of the same
//! node follows it. `checks::counterparts` reports the contradictions that remain.

use crate::input::values::NodeSettings;
use crate::network::fabric::units;
use crate::network::{Features, Overrides, Role};
use crate::yaml::{self, Free, FreeMap, Spanned, Value};

/// The key in core.yaml that makes an org's peers elect the leader that gets blocks from orderers.
pub(crate) const ELECTION: &str = "peer.gossip.useLeaderElection";
/// The key in core.yaml that makes a peer a static leader, which gets blocks from orderers.
pub(crate) const LEADER: &str = "peer.gossip.orgLeader";
/// The key in core.yaml that makes a peer pass blocks from orderers on to other peers.
pub(crate) const BLOCK_GOSSIP: &str = "peer.deliveryclient.blockGossipEnabled";
/// The key in core.yaml that lets a peer fetch missing blocks from other peers.
pub(crate) const STATE_TRANSFER: &str = "peer.gossip.state.enabled";
/// The key in core.yaml for how many other peers must receive data of an implicit collection.
pub(crate) const REQUIRED_PEERS: &str =
    "peer.gossip.pvtData.implicitCollectionDisseminationPolicy.requiredPeerCount";
/// The key in core.yaml for how many other peers are sent data of an implicit collection, at most.
pub(crate) const MAX_PEERS: &str =
    "peer.gossip.pvtData.implicitCollectionDisseminationPolicy.maxPeerCount";

/// A setting of core.yaml or orderer.yaml that is a duration, with its default.
#[derive(Clone, Copy)]
pub(crate) struct Timer {
    /// The kind of node that has the setting.
    pub role: Role,
    /// The setting's dotted path, such as `peer.gossip.pullInterval`.
    pub key: &'static str,
    /// The setting's default in the templates.
    default_milliseconds: i64,
}

impl Timer {
    const fn peer(key: &'static str, milliseconds: i64) -> Self {
        Self {
            role: Role::Peer,
            key,
            default_milliseconds: milliseconds,
        }
    }

    /// The timer's value in nanoseconds for a node with these overrides: the user's, or else the
    /// default.
    pub(crate) fn nanoseconds(self, own: &Overrides) -> i64 {
        own.duration(self.key)
            .unwrap_or(self.default_milliseconds * 1_000_000)
    }

    /// A value for this timer, as a Go duration, that keeps the ratio of the two defaults when
    /// `other` is set to `time` nanoseconds.
    pub(crate) fn matching(self, other: Timer, time: i64) -> String {
        units::go_duration(
            time.saturating_mul(self.default_milliseconds) / other.default_milliseconds,
        )
    }
}

/// How long a peer lets a chaincode run for one call.
pub(crate) const EXECUTION: Timer = Timer::peer("chaincode.executetimeout", 30_000);
/// How long a peer's gateway waits for an endorsement.
pub(crate) const ENDORSEMENT: Timer = Timer::peer("peer.gateway.endorsementTimeout", 30_000);
/// How long a peer waits for digests in a round of gossip pulls.
pub(crate) const DIGEST: Timer = Timer::peer("peer.gossip.digestWaitTime", 1_000);
/// How long a peer waits for responses in a round of gossip pulls.
pub(crate) const RESPONSE: Timer = Timer::peer("peer.gossip.responseWaitTime", 2_000);
/// The time between a peer's rounds of gossip pulls.
pub(crate) const PULL: Timer = Timer::peer("peer.gossip.pullInterval", 4_000);

/// Two timers at the two ends of a connection, of which `shorter` must not exceed `longer`.
pub(crate) struct Pair {
    pub shorter: Timer,
    pub longer: Timer,
    /// What happens if `longer` is too short, as the end of a message.
    pub effect: &'static str,
}

impl Pair {
    /// Whether these values of the two timers work together: `shorter` must be less than `longer`,
    /// or equal if the defaults are equal too.
    pub(crate) fn allows(&self, shorter: i64, longer: i64) -> bool {
        shorter < longer
            || shorter == longer
                && self.shorter.default_milliseconds == self.longer.default_milliseconds
    }
}

/// The pairs of timers whose order matters (fabric `sampleconfig/core.yaml` and
/// `gossip/gossip/config.go`).
pub(crate) const PAIRS: &[Pair] = &[
    Pair {
        shorter: Timer::peer("peer.keepalive.minInterval", 60_000),
        longer: Timer::peer("peer.keepalive.client.interval", 60_000),
        effect: "peers disconnect each other for too many pings",
    },
    Pair {
        shorter: Timer {
            role: Role::Orderer,
            key: "General.Keepalive.ServerMinInterval",
            default_milliseconds: 60_000,
        },
        longer: Timer::peer("peer.keepalive.deliveryClient.interval", 60_000),
        effect: "orderers disconnect peers for too many pings",
    },
    Pair {
        shorter: Timer::peer("peer.gossip.aliveTimeInterval", 5_000),
        longer: Timer::peer("peer.gossip.aliveExpirationTimeout", 25_000),
        effect: "healthy peers consider each other dead",
    },
    Pair {
        shorter: DIGEST,
        longer: Timer::peer("peer.gossip.requestWaitTime", 1_500),
        effect: "peers ignore each other's gossip requests",
    },
];

/// The Fabric settings that the user set for a node, in `config` and `extraEnv`. As in Fabric,
/// variables override the file.
pub(crate) fn overrides(settings: &NodeSettings, role: Role) -> Overrides {
    let mut own = flatten("", &settings.config, Overrides::default());
    let prefix = match role {
        Role::Peer => "CORE_",
        Role::Orderer => "ORDERER_",
    };
    for variable in &settings.extra_env {
        if let Some(key) = variable.name.strip_prefix(prefix) {
            let value = variable.value.value.clone().unwrap_or_default();
            own.set(key, Spanned::new(value, variable.place.clone()));
        }
    }
    own
}

fn flatten(prefix: &str, map: &FreeMap, mut own: Overrides) -> Overrides {
    for (name, value) in map.iter() {
        let key = format!("{prefix}{name}");
        match &value.value {
            Free::Null => {}
            Free::Map(inner) => own = flatten(&format!("{key}."), inner, own),
            other => {
                let text = other
                    .scalar_text()
                    .unwrap_or_else(|| yaml::to_text(&other.data()));
                own.set(&key, Spanned::new(text, name.place.clone()));
            }
        }
    }
    own
}

/// Adds the settings that follow from the user's to a peer's overrides and to its core.yaml.
pub(crate) fn derive(features: &Features, mut own: Overrides, config: &mut Value) -> Overrides {
    for (cause, key, value) in consequences(features, &own) {
        if let (Some(cause), None) = (own.get(cause), own.get(key)) {
            let text = Spanned::new(value.scalar_text().unwrap_or_default(), cause.place.clone());
            own.set(key, text);
            put(config, key, value.data());
        }
    }
    own
}

/// The settings that follow from the user's: each entry has the key that causes it, the key that
/// follows, and the value for the latter.
fn consequences(features: &Features, own: &Overrides) -> Vec<(&'static str, &'static str, Free)> {
    let follow = |cause: Timer, timer: Timer| {
        let value = timer.matching(cause, cause.nanoseconds(own));
        (cause.key, timer.key, Free::Text(value))
    };
    let mut all = Vec::new();
    for pair in PAIRS.iter().filter(|pair| pair.shorter.role == Role::Peer) {
        if !pair.allows(pair.shorter.nanoseconds(own), pair.longer.nanoseconds(own)) {
            all.push(follow(pair.shorter, pair.longer));
            all.push(follow(pair.longer, pair.shorter));
        }
    }
    if features.gateway && EXECUTION.nanoseconds(own) > ENDORSEMENT.nanoseconds(own) {
        all.push(follow(EXECUTION, ENDORSEMENT));
    }
    if let Some(required @ 2..) = own.number(REQUIRED_PEERS) {
        all.push((REQUIRED_PEERS, MAX_PEERS, Free::Unsigned(required)));
    }
    if own.flag(LEADER) == Some(true) {
        all.push((LEADER, ELECTION, Free::Bool(false)));
    }
    // A leader passes blocks on to the peers that do not ask orderers.
    if features.gateway && own.flag(STATE_TRANSFER) == Some(true) {
        all.push((STATE_TRANSFER, BLOCK_GOSSIP, Free::Bool(true)));
    }
    if own.flag(ELECTION) == Some(true) {
        all.push((ELECTION, LEADER, Free::Bool(false)));
        // Only the elected peer asks orderers, so the others need its new and its past blocks.
        all.push((ELECTION, STATE_TRANSFER, Free::Bool(true)));
        if features.gateway {
            all.push((ELECTION, BLOCK_GOSSIP, Free::Bool(true)));
        }
    }
    all
}

/// Sets a dotted key in the user's part of core.yaml or orderer.yaml. Existing keys match in any
/// case and keep their spelling.
pub(crate) fn put(config: &mut Value, key: &str, value: Value) {
    let mut at = config;
    for word in key.split('.') {
        let Value::Mapping(map) = at else { return };
        let known = map
            .keys()
            .filter_map(Value::as_str)
            .filter(|name| name.eq_ignore_ascii_case(word))
            .last();
        let name = Value::from(known.unwrap_or(word));
        at = map.entry(name).or_insert(yaml::Mapping::new().into());
    }
    *at = value;
}
