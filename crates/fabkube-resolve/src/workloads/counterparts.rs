//! Fabric settings that depend on each other. If the user sets only one, the other one of the same
//! node follows it. `checks::counterparts` reports the contradictions that remain.

use fabkube_network::fabric::units;
use fabkube_network::{Features, Overrides, Role};
use fabkube_project::values::NodeSettings;
use fabkube_yaml::{FreeForm, FreeMap, Spanned, Value};

/// The key in core.yaml that makes an org's peers elect the leader that gets blocks from orderers.
pub(crate) const LEADER_ELECTION: &str = "peer.gossip.useLeaderElection";
/// The key in core.yaml that makes a peer a static leader, which gets blocks from orderers.
pub(crate) const ORG_LEADER: &str = "peer.gossip.orgLeader";
/// The key in core.yaml that makes a peer pass blocks from orderers on to other peers.
pub(crate) const BLOCK_GOSSIP: &str = "peer.deliveryclient.blockGossipEnabled";
/// The key in core.yaml that lets a peer fetch missing blocks from other peers.
pub(crate) const STATE_TRANSFER: &str = "peer.gossip.state.enabled";
/// The key in core.yaml for how many other peers must receive data of an implicit collection.
pub(crate) const REQUIRED_PEER_COUNT_KEY: &str =
    "peer.gossip.pvtData.implicitCollectionDisseminationPolicy.requiredPeerCount";
/// The key in core.yaml for how many other peers are sent data of an implicit collection, at most.
pub(crate) const MAX_PEER_COUNT_KEY: &str =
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
    pub(crate) fn effective_nanos(self, overrides: &Overrides) -> i64 {
        overrides
            .duration(self.key)
            .unwrap_or(self.default_milliseconds * 1_000_000)
    }

    /// A value for this timer, as a Go duration, that keeps the ratio of the two defaults when
    /// `counterpart` is set to `nanoseconds`.
    pub(crate) fn duration_in_proportion_to(self, counterpart: Timer, nanoseconds: i64) -> String {
        units::format_go_duration(
            nanoseconds.saturating_mul(self.default_milliseconds)
                / counterpart.default_milliseconds,
        )
    }
}

/// How long a peer lets a chaincode run for one call.
pub(crate) const EXECUTE_TIMEOUT: Timer = Timer::peer("chaincode.executetimeout", 30_000);
/// How long a peer's gateway waits for an endorsement.
pub(crate) const ENDORSEMENT_TIMEOUT: Timer =
    Timer::peer("peer.gateway.endorsementTimeout", 30_000);
/// How long a peer waits for digests in a round of gossip pulls.
pub(crate) const DIGEST_WAIT_TIME: Timer = Timer::peer("peer.gossip.digestWaitTime", 1_000);
/// How long a peer waits for responses in a round of gossip pulls.
pub(crate) const RESPONSE_WAIT_TIME: Timer = Timer::peer("peer.gossip.responseWaitTime", 2_000);
/// The time between a peer's rounds of gossip pulls.
pub(crate) const PULL_INTERVAL: Timer = Timer::peer("peer.gossip.pullInterval", 4_000);

/// Two timers, usually at the two ends of a connection, of which `shorter` must not exceed `longer`.
pub(crate) struct TimerPair {
    pub shorter: Timer,
    pub longer: Timer,
    /// What happens if `longer` is too short, as the end of a message.
    pub effect: &'static str,
}

impl TimerPair {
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
pub(crate) const TIMER_PAIRS: &[TimerPair] = &[
    TimerPair {
        shorter: Timer::peer("peer.keepalive.minInterval", 60_000),
        longer: Timer::peer("peer.keepalive.client.interval", 60_000),
        effect: "peers disconnect each other for too many pings",
    },
    TimerPair {
        shorter: Timer {
            role: Role::Orderer,
            key: "General.Keepalive.ServerMinInterval",
            default_milliseconds: 60_000,
        },
        longer: Timer::peer("peer.keepalive.deliveryClient.interval", 60_000),
        effect: "orderers disconnect peers for too many pings",
    },
    TimerPair {
        shorter: Timer::peer("peer.gossip.aliveTimeInterval", 5_000),
        longer: Timer::peer("peer.gossip.aliveExpirationTimeout", 25_000),
        effect: "healthy peers consider each other dead",
    },
    TimerPair {
        shorter: DIGEST_WAIT_TIME,
        longer: Timer::peer("peer.gossip.requestWaitTime", 1_500),
        effect: "peers ignore each other's gossip requests",
    },
    // Each retry replaces a usual round (fabric `core/ledger/pvtdatastorage/store.go`).
    TimerPair {
        shorter: Timer::peer("peer.gossip.pvtData.reconcileSleepInterval", 10_000),
        longer: Timer::peer(
            "ledger.pvtdataStore.deprioritizedDataReconcilerInterval",
            60_000,
        ),
        effect: "peers never fetch the private data that they have missed",
    },
];

/// The Fabric settings that the user set for a node, in `config` and `extraEnv`. As in Fabric,
/// variables override the file.
pub(crate) fn user_overrides(settings: &NodeSettings, role: Role) -> Overrides {
    let mut overrides = Overrides::default();
    let root_prefix = "";
    add_flattened_keys(&mut overrides, root_prefix, &settings.config);

    let env_prefix = match role {
        Role::Peer => "CORE_",
        Role::Orderer => "ORDERER_",
    };
    for Spanned {
        value: variable,
        place,
    } in &settings.extra_env
    {
        if let Some(key) = variable.name.strip_prefix(env_prefix) {
            let literal_value = variable.value.clone().unwrap_or_default();
            overrides.set(key, Spanned::new(literal_value, place.clone()));
        }
    }
    overrides
}

fn add_flattened_keys(overrides: &mut Overrides, prefix: &str, map: &FreeMap) {
    for (name, entry) in map.iter() {
        let key = format!("{prefix}{name}");
        match &entry.value {
            FreeForm::Null => {}
            FreeForm::Map(section) => add_flattened_keys(overrides, &format!("{key}."), section),
            leaf => {
                let text = leaf
                    .scalar_text()
                    .unwrap_or_else(|| fabkube_yaml::to_text(&leaf.to_value()));
                overrides.set(&key, Spanned::new(text, name.place.clone()));
            }
        }
    }
}

/// Adds the settings that follow from the user's to a peer's overrides and to its core.yaml.
pub(crate) fn add_implied_settings(
    features: &Features,
    mut overrides: Overrides,
    config: &mut Value,
) -> Overrides {
    for implied in implied_settings(features, &overrides) {
        let is_already_set = overrides.get(implied.key).is_some();
        if !is_already_set && let Some(cause) = overrides.get(implied.cause_key) {
            let text = implied.value.scalar_text().unwrap_or_default();
            // Problems with an implied setting should point to the user's setting that caused it.
            let place = cause.place.clone();
            overrides.set(implied.key, Spanned::new(text, place));
            set_config_value(config, implied.key, implied.value.to_value());
        }
    }
    overrides
}

/// A value for `key` that follows from the user's value for `cause_key`.
struct ImpliedSetting {
    cause_key: &'static str,
    key: &'static str,
    value: FreeForm,
}

/// The settings that follow from the user's: each entry has the key that causes it, the key that
/// follows, and the value for the latter.
fn implied_settings(features: &Features, overrides: &Overrides) -> Vec<ImpliedSetting> {
    const DEFAULT_MAX_PEERS: u64 = 1;

    let mut settings = implied_timers(features, overrides);
    let mut imply = |cause_key, key, value| {
        settings.push(ImpliedSetting {
            cause_key,
            key,
            value,
        });
    };

    if let Some(required_count) = overrides.number(REQUIRED_PEER_COUNT_KEY)
        && required_count > DEFAULT_MAX_PEERS
    {
        imply(
            REQUIRED_PEER_COUNT_KEY,
            MAX_PEER_COUNT_KEY,
            FreeForm::Unsigned(required_count),
        );
    }

    if overrides.flag(ORG_LEADER) == Some(true) {
        imply(ORG_LEADER, LEADER_ELECTION, FreeForm::Bool(false));
    }

    // fabkube's core.yaml turns block gossip off in the versions that have the gateway.
    let is_block_gossip_off_by_default = features.has_gateway;
    // State transfer is for peers that do not pull blocks from orderers. Those peers also need
    // their leader to gossip new blocks.
    if is_block_gossip_off_by_default && overrides.flag(STATE_TRANSFER) == Some(true) {
        imply(STATE_TRANSFER, BLOCK_GOSSIP, FreeForm::Bool(true));
    }
    if overrides.flag(LEADER_ELECTION) == Some(true) {
        imply(LEADER_ELECTION, ORG_LEADER, FreeForm::Bool(false));
        // Only the elected leader pulls blocks from orderers, so the other peers need state
        // transfer for past blocks and block gossip for new ones.
        imply(LEADER_ELECTION, STATE_TRANSFER, FreeForm::Bool(true));
        if is_block_gossip_off_by_default {
            imply(LEADER_ELECTION, BLOCK_GOSSIP, FreeForm::Bool(true));
        }
    }
    settings
}

/// The timers of a peer that must be scaled because the user has changed a related timer.
fn implied_timers(features: &Features, overrides: &Overrides) -> Vec<ImpliedSetting> {
    let effective_nanos = |timer: Timer| timer.effective_nanos(overrides);
    let scale_to_match = |timer: Timer, cause: Timer| ImpliedSetting {
        cause_key: cause.key,
        key: timer.key,
        value: FreeForm::Text(timer.duration_in_proportion_to(cause, effective_nanos(cause))),
    };

    let mut settings = Vec::new();
    let peer_timer_pairs = TIMER_PAIRS
        .iter()
        .filter(|pair| pair.shorter.role == Role::Peer);
    for pair in peer_timer_pairs {
        if !pair.allows(effective_nanos(pair.shorter), effective_nanos(pair.longer)) {
            // The user may have set either timer, so propose both adjustments.
            // `add_implied_settings` only changes the timer that the user has not set.
            settings.push(scale_to_match(pair.longer, pair.shorter));
            settings.push(scale_to_match(pair.shorter, pair.longer));
        }
    }
    if features.has_gateway
        && effective_nanos(EXECUTE_TIMEOUT) > effective_nanos(ENDORSEMENT_TIMEOUT)
    {
        settings.push(scale_to_match(ENDORSEMENT_TIMEOUT, EXECUTE_TIMEOUT));
    }
    settings
}

/// Sets a dotted key in the user's part of core.yaml or orderer.yaml. Existing keys match in any
/// case and keep their spelling.
pub(crate) fn set_config_value(config: &mut Value, key: &str, value: Value) {
    let mut current = config;
    for segment in key.split('.') {
        let Value::Mapping(map) = current else { return };
        let existing_spelling = map
            .keys()
            .filter_map(Value::as_str)
            .filter(|name| name.eq_ignore_ascii_case(segment))
            .last();
        let name = Value::from(existing_spelling.unwrap_or(segment));
        current = map
            .entry(name)
            .or_insert(fabkube_yaml::Mapping::new().into());
    }
    *current = value;
}
