//! `flow backup` and `flow restore`: copy the volumes of pods to a store and back. This module decides which nodes stop, in which
//! order, and what is copied; the scripts are in templates/flow/backup.
//!
//! All orderers have the same data, so only one is saved. It is saved after the peers, so that no peer has a block that it lacks.
//! A restore starts every orderer with its data. Raft logs that were saved at different times could not be combined: one would
//! contain entries as committed that the others decide again.

mod checks;
mod volumes;

pub use volumes::{Copy, Need};

use super::{Engine, Run, is_chosen};
use crate::diag::{Code, Problem, Problems, Stop};
use crate::network::{Metrics, Network, Node, OrgId, OrgKind, names};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use volumes::{Pods, Volumes};

/// How many nodes are stopped at once, at most one per org.
const AT_ONCE: usize = 8;

/// Where backups are stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Store {
    /// A PersistentVolumeClaim in each namespace with nodes.
    Claim { name: String },
    /// `url` has the bucket; the Secret has `accessKeyId` and `secretAccessKey`.
    S3 {
        url: String,
        region: String,
        secret: String,
    },
    /// `url` has the container; the Secret has `sas`, a token of a shared access signature.
    Azure { url: String, secret: String },
}

/// The user's choice.
#[derive(Clone, Copy, Debug)]
pub struct Choice<'a> {
    pub direction: Direction,
    /// The name of the backup.
    pub name: &'a str,
    /// Only the nodes of this org: its name, Domain or MSP ID.
    pub org: Option<&'a str>,
}

/// From volumes to the store, or back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
    Save,
    Restore,
}

/// A backup or a restore: the Job that stops and starts nodes, and the Jobs that copy volumes, which wait for it.
#[derive(Clone, Debug, Serialize)]
pub struct Backup {
    pub engine: Engine,
    pub direction: Direction,
    pub name: String,
    pub account: String,
    pub namespace: String,
    pub timeout: u32,
    pub store: Store,
    /// One line per round: the StatefulSets to stop, and after a `|` the Jobs that then run.
    pub walk: String,
    /// The metrics URLs of orderers, the saved one first, to compare their numbers of blocks. Empty if they need TLS or are off.
    pub metrics: String,
    /// `namespace/name` of a ConfigMap that exists during a run.
    pub lock: String,
    pub copies: Vec<Copy>,
    pub checks: Vec<Check>,
    pub grants: Vec<Grant>,
}

/// A Job that checks the store before any node stops.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    pub name: String,
    pub namespace: String,
    /// One line per saved volume: whether it must or must not exist, its path in the store, and the network's identity.
    pub list: String,
}

/// The permissions of the Job in a namespace, object by object.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Grant {
    pub namespace: String,
    pub stateful_sets: Vec<String>,
    pub pods: Vec<String>,
}

/// Returns a text that identifies the CAs of some orgs.
pub type Identity<'a> = &'a dyn Fn(&[OrgId]) -> String;

/// Plans a backup or a restore.
pub fn backup(
    network: &Network,
    identity: Identity<'_>,
    choice: Choice<'_>,
    run: Run<'_>,
    problems: &mut Problems,
) -> Result<Backup, Stop> {
    super::steps::check(network, None, choice.org, problems);
    checks::databases(network, choice, problems);
    let Some(store) = network.flow.backups.clone() else {
        let problem = Problem::new(Code::FK0763, "no place for backups is set");
        problems.push(
            problem.help("write the name of a PersistentVolumeClaim in values.yaml: `flow: {backup: {claim: backups}}`; or use S3 or Azure (`fabkube explain backup`)"),
        );
        return Err(Stop::Reported);
    };
    checks::orderers(network, choice, problems);
    problems.stop_on_errors()?;
    let volumes = Volumes {
        network,
        identity,
        choice,
        run,
    };
    let (mut rounds, what) = match choice.direction {
        Direction::Save => (saving(&volumes), "backup"),
        Direction::Restore => (restoring(&volumes), "restore"),
    };
    rounds.insert(0, asking(&rounds, &volumes));
    let grants = grants(network);
    let (Some(first), true) = (
        grants.first(),
        rounds.iter().any(|round| !round.copies.is_empty()),
    ) else {
        let problem = Problem::new(Code::FK0762, "the network has no nodes to save or restore");
        problems.push(problem.help("add nodes in crypto-config.yaml"));
        return Err(Stop::Reported);
    };
    let account = format!("{}-flow-backup", network.name);
    Ok(Backup {
        engine: run.engine,
        direction: choice.direction,
        name: names::job(&network.name, what, run.mark),
        namespace: first.namespace.clone(),
        timeout: run.timeout,
        store,
        walk: rounds.iter().map(Round::line).collect(),
        metrics: metrics(network, choice),
        lock: format!("{}/{account}", first.namespace),
        account,
        checks: rounds
            .iter()
            .flat_map(|round| round.checks.clone())
            .collect(),
        copies: rounds.into_iter().flat_map(|round| round.copies).collect(),
        grants,
    })
}

/// StatefulSets that stop together, and the Jobs that run in the meantime.
#[derive(Default)]
struct Round {
    /// `namespace/name/replicas`.
    sets: Vec<String>,
    copies: Vec<Copy>,
    checks: Vec<Check>,
}

impl Round {
    fn of(all: Vec<Pods<'_>>, volumes: &Volumes<'_>) -> Self {
        let sets = all
            .iter()
            .map(|pods| {
                format!(
                    "{}/{}/{}",
                    pods.workload.namespace, pods.workload.name, pods.replicas
                )
            })
            .collect();
        Self {
            sets,
            copies: all.iter().flat_map(|pods| volumes.copies(pods)).collect(),
            checks: Vec::new(),
        }
    }

    fn line(&self) -> String {
        let copies = self
            .copies
            .iter()
            .map(|copy| format!("{}/{}", copy.namespace, copy.name));
        let checks = self
            .checks
            .iter()
            .map(|check| format!("{}/{}", check.namespace, check.name));
        format!(
            "{}|{}\n",
            self.sets.join(" "),
            copies.chain(checks).collect::<Vec<_>>().join(" ")
        )
    }
}

/// Saves one peer of each org per round, the Fabric CAs in the first; then an orderer; then the brokers, which have newer
/// messages.
fn saving(volumes: &Volumes<'_>) -> Vec<Round> {
    let network = volumes.network;
    let mut turns: Vec<Vec<Pods<'_>>> = vec![
        volumes
            .orgs()
            .filter_map(|org| org.fabric_ca.as_ref())
            .map(Pods::of_ca)
            .collect(),
    ];
    for org in volumes.orgs().filter(|org| org.kind == OrgKind::Peer) {
        for (index, node) in org.nodes.iter().enumerate() {
            if turns.len() <= index {
                turns.push(Vec::new());
            }
            turns[index].push(Pods::of_node(node));
        }
    }
    let mut rounds = Vec::new();
    for mut turn in turns {
        while !turn.is_empty() {
            let later = turn.split_off(turn.len().min(AT_ONCE));
            rounds.push(Round::of(turn, volumes));
            turn = later;
        }
    }
    if let Some(orderer) = checks::saved_orderer(network)
        .filter(|node| is_chosen(network.org(node.id.org()), volumes.choice.org))
    {
        rounds.push(Round::of(vec![Pods::of_node(orderer)], volumes));
        let kafka = network.kafka.as_ref();
        rounds.extend(kafka.map(|kafka| Round::of(Pods::of_kafka(kafka).into(), volumes)));
    }
    rounds
}

/// Checks in each namespace, before any node stops, that everything to restore exists, or that a new backup's name is unused.
fn asking(rounds: &[Round], volumes: &Volumes<'_>) -> Round {
    let mut lists: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for copy in rounds.iter().flat_map(|round| &round.copies) {
        let state = match volumes.choice.direction {
            Direction::Save => "unused",
            Direction::Restore => copy.need.as_str(),
        };
        // All orderers need the same volume, so the set contains it once.
        lists
            .entry(&copy.namespace)
            .or_default()
            .insert(format!("{state} {} {}\n", copy.key, copy.identity));
    }
    let check = |(namespace, list): (&str, BTreeSet<String>)| Check {
        name: names::job(&volumes.network.name, "check", volumes.run.mark),
        namespace: namespace.to_owned(),
        list: list.into_iter().collect(),
    };
    Round {
        checks: lists.into_iter().map(check).collect(),
        ..Round::default()
    }
}

/// All nodes stop before any is restored, so that none receives newer data from another.
fn restoring(volumes: &Volumes<'_>) -> Vec<Round> {
    let nodes = volumes.orgs().flat_map(|org| &org.nodes);
    let cas = volumes.orgs().filter_map(|org| org.fabric_ca.as_ref());
    let mut all: Vec<Pods<'_>> = nodes
        .map(Pods::of_node)
        .chain(cas.map(Pods::of_ca))
        .collect();
    if let (Some(kafka), None) = (&volumes.network.kafka, volumes.choice.org) {
        all.extend(Pods::of_kafka(kafka));
    }
    vec![Round::of(all, volumes)]
}

/// The metrics URLs of orderers over plain HTTP, to check that the saved orderer has all blocks of the others.
fn metrics(network: &Network, choice: Choice<'_>) -> String {
    let is_readable = |node: &Node| {
        node.operations.tls.is_none() && matches!(node.operations.metrics, Metrics::Prometheus)
    };
    let Some(saved) = checks::saved_orderer(network)
        .filter(|node| choice.direction == Direction::Save && is_readable(node))
    else {
        return String::new();
    };
    let others = network
        .nodes()
        .filter(|node| network.org(node.id.org()).kind == OrgKind::Orderer && node.id != saved.id);
    let at = |node: &Node| super::roll::metrics(node, network);
    [format!("{}/{}", saved.namespace, saved.name), at(saved)]
        .into_iter()
        .chain(others.map(at))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Permissions for the whole network, whatever is chosen, because all runs share one Role.
fn grants(network: &Network) -> Vec<Grant> {
    let mut grants: BTreeMap<String, Grant> = BTreeMap::new();
    let cas = network
        .orgs
        .iter()
        .filter_map(|org| org.fabric_ca.as_ref())
        .map(Pods::of_ca);
    let kafka = network.kafka.iter().flat_map(Pods::of_kafka);
    for pods in network.nodes().map(Pods::of_node).chain(cas).chain(kafka) {
        let grant = grants
            .entry(pods.workload.namespace.to_owned())
            .or_default();
        pods.workload.namespace.clone_into(&mut grant.namespace);
        grant.stateful_sets.push(pods.workload.name.to_owned());
        grant
            .pods
            .extend((0..pods.replicas).map(|number| format!("{}-{number}", pods.workload.name)));
    }
    grants.into_values().collect()
}
