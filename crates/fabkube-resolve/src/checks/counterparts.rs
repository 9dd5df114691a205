//! Warns of Fabric settings that are valid alone, but contradict the rest of the network.

use crate::context::Context;
use crate::workloads::counterparts::{
    BLOCK_GOSSIP, DIGEST_WAIT_TIME, ENDORSEMENT_TIMEOUT, EXECUTE_TIMEOUT, LEADER_ELECTION,
    MAX_PEER_COUNT_KEY, ORG_LEADER, PULL_INTERVAL, REQUIRED_PEER_COUNT_KEY, RESPONSE_WAIT_TIME,
    STATE_TRANSFER, TIMER_PAIRS, Timer, TimerPair,
};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, advice, command};
use fabkube_network::fabric::units::format_go_duration;
use fabkube_network::{
    Chaincode, Network, Node, Org, Overrides, PackageContent, Role, StateDatabase,
};
use fabric_proto::names::LIFECYCLE_CHAINCODE;

/// Warns of Fabric settings of nodes that contradict each other or the rest of the network.
/// Messages name settings and not nodes, so that each mistake is reported once.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    for pair in TIMER_PAIRS {
        check_timer_pair(cx, network, pair);
    }
    for org in &network.orgs {
        check_gossip_leaders(cx, org);
    }

    for node in network.nodes().filter(|node| !node.overrides.is_empty()) {
        let overrides = &node.overrides;
        match node.role {
            Role::Orderer => check_topic_replication(cx, network, overrides),
            Role::Peer => {
                check_endorsement_timeout(cx, overrides);
                check_pull_interval(cx, overrides);
                check_discovery_enabled(cx, overrides);
                check_system_chaincodes_enabled(cx, overrides);
                check_implicit_collection(cx, network.org(node.id.org()), overrides);
            }
        }
    }

    for chaincode in &network.chaincodes {
        for install in &chaincode.installs {
            for peer in network.org(install.org).peers() {
                check_builder(cx, chaincode, &install.content, &peer.overrides);
                check_indexes(cx, chaincode, &install.content, peer);
            }
        }
    }
}

fn warn_of_contradiction(
    cx: &Context<'_>,
    places: Vec<Place>,
    message: &str,
    help: impl Into<Advice>,
) {
    let problem = Problem::new(Code::ContradictorySetting, message).at_places(places);
    cx.report(problem.help(help));
}

/// The help that sets a key for all nodes of a role.
fn help_to_set(role: Role, key: &str, value: &str) -> String {
    let path = format!("{}.config.{key}", role.as_str());
    let closing_braces = "}".repeat(path.matches('.').count());
    format!(
        "write `{}: {value}{closing_braces}`",
        path.replace('.', ": {")
    )
}

/// The value of a timer on one node. Values are ordered by duration first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct TimerValue {
    nanos: i64,
    places: Vec<Place>,
}

impl TimerValue {
    fn is_default(&self) -> bool {
        self.places.is_empty()
    }
}

/// The value of a timer for each node of its role, with the place that sets it.
fn timer_values(network: &Network, timer: Timer) -> impl Iterator<Item = TimerValue> {
    network
        .nodes()
        .filter(move |node| node.role == timer.role)
        .map(move |node| TimerValue {
            nanos: timer.effective_nanos(&node.overrides),
            places: node.overrides.places(&[timer.key]),
        })
}

fn check_timer_pair(cx: &Context<'_>, network: &Network, pair: &TimerPair) {
    let TimerPair {
        shorter,
        longer,
        effect,
    } = *pair;

    // Nodes can have different values, so the check uses the two that are most likely to conflict.
    let Some(shorter_value) = timer_values(network, shorter).max() else {
        return;
    };
    let Some(longer_value) = timer_values(network, longer).min() else {
        return;
    };
    if pair.allows(shorter_value.nanos, longer_value.nanos) {
        return;
    }

    let message = format!(
        "`{}` ({}) is too short for `{}` ({}), so {effect}",
        longer.key,
        format_go_duration(longer_value.nanos),
        shorter.key,
        format_go_duration(shorter_value.nanos)
    );
    let help = if shorter_value.is_default() {
        let suggestion = shorter.duration_in_proportion_to(longer, longer_value.nanos);
        help_to_set(shorter.role, shorter.key, &suggestion)
    } else {
        let suggestion = longer.duration_in_proportion_to(shorter, shorter_value.nanos);
        if longer_value.is_default() {
            help_to_set(longer.role, longer.key, &suggestion)
        } else {
            format!("raise `{}` to {suggestion}", longer.key)
        }
    };
    let places = [longer_value.places, shorter_value.places].concat();
    warn_of_contradiction(cx, places, &message, help);
}

fn check_endorsement_timeout(cx: &Context<'_>, overrides: &Overrides) {
    if !cx.version.features().has_gateway {
        return;
    }
    let Some(execution_timeout) = overrides.duration(EXECUTE_TIMEOUT.key) else {
        return;
    };

    let endorsement_timeout = ENDORSEMENT_TIMEOUT.effective_nanos(overrides);
    if execution_timeout > endorsement_timeout {
        let message = format!(
            "chaincodes can run for {}, but the gateway waits only {} for them",
            format_go_duration(execution_timeout),
            format_go_duration(endorsement_timeout)
        );
        let help = "remove `endorsementTimeout`: it then follows `executetimeout`";
        let places = overrides.places(&[ENDORSEMENT_TIMEOUT.key, EXECUTE_TIMEOUT.key]);
        warn_of_contradiction(cx, places, &message, help);
    }
}

fn check_pull_interval(cx: &Context<'_>, overrides: &Overrides) {
    let total_wait_time = DIGEST_WAIT_TIME
        .effective_nanos(overrides)
        .saturating_add(RESPONSE_WAIT_TIME.effective_nanos(overrides));
    let pull_interval = PULL_INTERVAL.effective_nanos(overrides);
    if pull_interval <= total_wait_time {
        let message = format!(
            "`{}` ({}) must be longer than `digestWaitTime` and `responseWaitTime` together ({})",
            PULL_INTERVAL.key,
            format_go_duration(pull_interval),
            format_go_duration(total_wait_time)
        );
        let help = "raise `pullInterval`, or lower the other two";
        let places = overrides.places(&[
            PULL_INTERVAL.key,
            DIGEST_WAIT_TIME.key,
            RESPONSE_WAIT_TIME.key,
        ]);
        warn_of_contradiction(cx, places, &message, help);
    }
}

/// Warns if a peer disables discovery, on which its gateway depends (fabric
/// `internal/peer/node/start.go`).
fn check_discovery_enabled(cx: &Context<'_>, overrides: &Overrides) {
    const DISCOVERY: &str = "peer.discovery.enabled";
    const GATEWAY: &str = "peer.gateway.enabled";

    let features = cx.version.features();
    let is_turned_off = |key: &str| overrides.flag(key) == Some(false);
    if features.has_gateway && is_turned_off(DISCOVERY) && !is_turned_off(GATEWAY) {
        let message = "without discovery, peers do not start the gateway that applications use";
        let help = format!(
            "remove this setting; if you need no gateway, {}",
            help_to_set(Role::Peer, GATEWAY, "false")
        );
        warn_of_contradiction(cx, overrides.places(&[DISCOVERY]), message, help);
    }
}

fn check_system_chaincodes_enabled(cx: &Context<'_>, overrides: &Overrides) {
    const ENABLED_VALUES: [&str; 6] = ["enable", "enabled", "true", "t", "1", "yes"];

    let lifecycle_chaincode = if cx.version.features().has_v2_lifecycle {
        LIFECYCLE_CHAINCODE
    } else {
        "lscc"
    };
    for (name, task) in [
        ("cscc", "join channels"),
        (lifecycle_chaincode, "install chaincodes"),
    ] {
        let key = format!("chaincode.system.{name}");
        let is_disabled = overrides
            .get(&key)
            .is_some_and(|value| !ENABLED_VALUES.contains(&value.to_lowercase().as_str()));
        if is_disabled {
            let message = format!("peers cannot {task} without the system chaincode `{name}`");
            warn_of_contradiction(
                cx,
                overrides.places(&[&key]),
                &message,
                "remove this setting",
            );
        }
    }
}

/// How a peer gets blocks and passes them on, with the defaults of its Fabric version.
struct GossipSettings {
    is_static_leader: bool,
    uses_election: bool,
    gossips_blocks: bool,
    transfers_state: bool,
}

impl GossipSettings {
    fn new(cx: &Context<'_>, overrides: &Overrides) -> Self {
        let features = cx.version.features();
        let all_peers_lead_by_default = features.every_peer_pulls_blocks;
        let transfers_state_by_default = !features.every_peer_pulls_blocks;
        // `blockGossipEnabled` is off by default in the versions that have the gateway.
        let gossips_blocks_by_default = !features.has_gateway;
        Self {
            is_static_leader: overrides
                .flag(ORG_LEADER)
                .unwrap_or(all_peers_lead_by_default),
            uses_election: overrides
                .flag(LEADER_ELECTION)
                .unwrap_or(!all_peers_lead_by_default),
            gossips_blocks: overrides
                .flag(BLOCK_GOSSIP)
                .unwrap_or(gossips_blocks_by_default),
            transfers_state: overrides
                .flag(STATE_TRANSFER)
                .unwrap_or(transfers_state_by_default),
        }
    }
}

/// Warns of gossip settings with which a peer crashes, or gets blocks neither from orderers nor
/// from a leader of its org (fabric `gossip/service/gossip_service.go`, InitializeChannel).
fn check_gossip_leaders(cx: &Context<'_>, org: &Org) {
    let gossip_settings_of = |node: &Node| GossipSettings::new(cx, &node.overrides);
    let has_gossiping_leader = org.peers().map(gossip_settings_of).any(|gossip| {
        let can_lead = gossip.is_static_leader || gossip.uses_election;
        can_lead && gossip.gossips_blocks && gossip.transfers_state
    });
    let election_candidate_count = org
        .peers()
        .filter(|node| gossip_settings_of(node).uses_election)
        .count();

    for node in org.peers() {
        let gossip = gossip_settings_of(node);
        let is_only_candidate = gossip.uses_election && election_candidate_count == 1;
        let always_leads = gossip.is_static_leader || is_only_candidate;
        let gets_blocks_from_leader = has_gossiping_leader && gossip.transfers_state;
        if gossip.is_static_leader && gossip.uses_election {
            let message = "peers with both `orgLeader` and `useLeaderElection` crash when they \
                           join a channel";
            let places = node.overrides.places(&[LEADER_ELECTION, ORG_LEADER]);
            warn_of_contradiction(cx, places, message, "remove one of them");
        } else if !always_leads && !gets_blocks_from_leader {
            let message = "peers that are not leaders fall behind, unless their org has a leader, \
                           `blockGossipEnabled` and `state.enabled`";
            let help = "write `orgLeader: true` and remove `useLeaderElection`, so that each peer \
                        gets blocks from the orderers";
            let keys = [ORG_LEADER, LEADER_ELECTION, BLOCK_GOSSIP, STATE_TRANSFER];
            warn_of_contradiction(cx, node.overrides.places(&keys), message, help);
        }
    }
}

fn check_implicit_collection(cx: &Context<'_>, org: &Org, overrides: &Overrides) {
    let Some(required_count) = overrides.number(REQUIRED_PEER_COUNT_KEY) else {
        return;
    };

    let other_peer_count = org.peers().count().saturating_sub(1);
    if let Some(max_count) = overrides.number(MAX_PEER_COUNT_KEY)
        && max_count < required_count
    {
        let message = format!(
            "`maxPeerCount` ({max_count}) is less than `requiredPeerCount` ({required_count}), so \
             peers do not start"
        );
        let help = "remove `maxPeerCount`: it then follows `requiredPeerCount`";
        warn_of_contradiction(
            cx,
            overrides.places(&[MAX_PEER_COUNT_KEY, REQUIRED_PEER_COUNT_KEY]),
            &message,
            help,
        );
    } else if required_count > other_peer_count as u64 {
        let message = format!(
            "`requiredPeerCount` is {required_count}, but a peer has {} in its org, so writes to \
             the implicit collection fail",
            count(other_peer_count, "other peer")
        );
        let problem = Problem::new(Code::ContradictorySetting, message)
            .at_places(overrides.places(&[REQUIRED_PEER_COUNT_KEY]));
        let help = format!("write `requiredPeerCount: {other_peer_count}`, or add peers");
        let quoted_msp_id = format!("`{}`", org.msp_id);
        cx.report_grouped(problem.help(help), &quoted_msp_id);
    }
}

fn check_topic_replication(cx: &Context<'_>, network: &Network, overrides: &Overrides) {
    const KEY: &str = "Kafka.Topic.ReplicationFactor";
    if let (Some(kafka), Some(replication_factor)) = (&network.kafka, overrides.number(KEY))
        && replication_factor > kafka.pods.replicas as u64
    {
        let message = format!(
            "`{KEY}` is {replication_factor}, but Kafka has only {}",
            count(kafka.pods.replicas, "broker")
        );
        let help = "remove this setting: it then follows the number of brokers";
        warn_of_contradiction(cx, overrides.places(&[KEY]), &message, help);
    }
}

fn check_builder(
    cx: &Context<'_>,
    chaincode: &Chaincode,
    content: &PackageContent,
    overrides: &Overrides,
) {
    const BUILDERS_KEY: &str = "chaincode.externalBuilders";
    let chaincode_name = &chaincode.name;
    let needed_builder = match content {
        PackageContent::Service { .. } => "ccaas_builder",
        PackageContent::Job { .. } => "k8s_builder",
        PackageContent::Source { .. } => return,
    };

    if let Some(configured_builders) = overrides.get(BUILDERS_KEY)
        && !configured_builders.contains(needed_builder)
    {
        let message = format!(
            "`{BUILDERS_KEY}` replaces the builder `{needed_builder}`, which the chaincode \
             `{chaincode_name}` needs"
        );
        let help = advice!(
            "add the entry `{needed_builder}` to your list: {} prints it without this setting",
            command::fabkube("render")
        );
        warn_of_contradiction(cx, overrides.places(&[BUILDERS_KEY]), &message, help);
    }
}

fn check_indexes(cx: &Context<'_>, chaincode: &Chaincode, content: &PackageContent, peer: &Node) {
    let name = &chaincode.name;
    if let Some(index_folder) = content.index_folder()
        && matches!(peer.state_database, Some(StateDatabase::LevelDb))
    {
        let message = format!(
            "the chaincode `{name}` has CouchDB indexes, but rich queries fail on peers with \
             LevelDB"
        );

        // Without sources, the chaincode's `path` only provides the indexes, so it can be removed.
        let path = index_folder.path.to_string_lossy();
        let has_sources = cx
            .inputs
            .network
            .as_ref()
            .is_some_and(|network_file| network_file.sources.contains_key(&*path));
        let what_to_remove = if has_sources {
            format!(
                "`{}`",
                index_folder.display_path().join("META-INF").display()
            )
        } else {
            "the chaincode's `path`".to_owned()
        };
        let help = format!(
            "if these peers have never run, write `stateDatabase: couchdb` for them; if you need \
             no rich queries, remove {what_to_remove}"
        );
        let problem = Problem::new(Code::ContradictorySetting, message).at(&chaincode.place);
        let affected_peer = format!("`{}`", peer.name);
        cx.report_grouped(problem.help(help), &affected_peer);
    }
}
