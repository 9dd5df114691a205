//! Each step is a Job that acts for one org, and waits until its turn. `pipeline` creates the files
//! that steps read.

use super::elsewhere;
use crate::diag::{Code, Problem, Problems};
use crate::network::{CliPaths, EnvVar, Image, Labels, Network, Org, OrgId, OrgRoot, Role, names};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The size from which Linux refuses an environment variable, including its name (`MAX_ARG_STRLEN`,
/// include/uapi/linux/binfmts.h).
const LONGEST_VARIABLE: usize = 128 * 1024 - 1;

/// The folder with the files of a step.
const FILES: &str = "/flow";

/// How many seconds a step waits for anything that it needs: enough time to pull images.
const TIMEOUT_SECONDS: u32 = 600;

/// The work of one org.
#[derive(Clone, Debug, Serialize)]
pub struct Step {
    /// Without the suffix that [`Step::mark`] adds.
    pub name: String,
    pub namespace: String,
    pub action: Action,
    #[serde(skip)]
    pub org: OrgId,
    pub image: Image,
    pub env: Vec<EnvVar>,
    /// ConfigMaps whose files are mounted in one folder.
    pub files: BTreeSet<String>,
    pub files_path: &'static str,
    /// Where the administrator's MSP and TLS pair are mounted.
    pub paths: CliPaths,
}

/// What a step does: the name of its script among the templates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// Orderers join channels with their genesis blocks.
    JoinOrderers,
    /// Peers join channels. Channels that need a transaction are created first.
    JoinPeers,
    /// Peers install chaincodes, and their org defines them.
    DefineChaincodes,
    /// The same for Fabric 1.4, where one org instantiates them.
    InstantiateChaincodes,
}

/// Files for steps. None of them is secret.
#[derive(Clone, Debug, Serialize)]
pub struct PublicFiles {
    /// The name of the ConfigMap.
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    /// The contents in base64, by file name.
    pub data: BTreeMap<String, String>,
}

impl Step {
    /// A step that acts as the administrator of an org.
    pub fn new(network: &Network, org: &Org, action: Action, image: &Image) -> Self {
        let mut env = vec![EnvVar::plain("HOME", "/tmp"), EnvVar::plain("FILES", FILES)];
        env.push(EnvVar::plain("TIMEOUT", TIMEOUT_SECONDS.to_string()));
        env.extend(CliPaths::STANDARD.identity(&org.msp_id, network.tls));
        let what = match action {
            Action::JoinOrderers => "orderers",
            Action::JoinPeers => "peers",
            Action::DefineChaincodes | Action::InstantiateChaincodes => "chaincodes",
        };
        Self {
            name: format!("{}-{what}", org.name),
            namespace: org.namespace.clone(),
            action,
            org: org.id,
            image: image.clone(),
            env,
            files: BTreeSet::new(),
            files_path: FILES,
            paths: CliPaths::STANDARD,
        }
    }

    /// The same step with the name of its Job, which ends with `mark`.
    pub fn mark(&self, network: &Network, mark: &str) -> Self {
        Self {
            name: names::job(&network.name, &self.name, mark),
            ..self.clone()
        }
    }

    /// Reports a variable that is too long.
    pub fn check(&self, problems: &mut Problems) {
        let is_too_long = self.env.iter().any(|variable| {
            let value = variable.value.as_deref().unwrap_or_default();
            variable.name.len() + value.len() >= LONGEST_VARIABLE
        });
        if is_too_long {
            let message = format!("the Job `{}` has too much to do", self.name);
            let help = "use `fabkube apply` instead";
            problems.push(Problem::new(Code::FK0507, message).help(help));
        }
    }

    /// Adds variables to the step.
    pub fn with_env(mut self, own: Vec<(&str, String)>) -> Self {
        for (name, value) in own {
            self.env.push(EnvVar::plain(name, value));
        }
        self
    }

    /// Adds the addresses and root certificates of all nodes that take part in calls of chaincodes.
    pub fn with_nodes(self, network: &Network, org: &Org) -> Self {
        let first = org.bootstrap().map(|node| node.address.clone());
        let mut step = self.with_env(vec![
            ("PEERS", peers(network)),
            ("ORDERERS", orderers(network)),
            ("CORE_PEER_ADDRESS", first.unwrap_or_default()),
        ]);
        step.files
            .extend([orderers_roots(network), peers_roots(network)]);
        step
    }
}

/// The ConfigMap with the TLS root certificates of ordering orgs.
pub fn orderers_roots(network: &Network) -> String {
    format!("{}-flow-orderers", network.name)
}

/// Every orderer, external ones last, with the file of its TLS root certificate. Each of them
/// accepts a transaction.
pub fn orderers(network: &Network) -> String {
    let mut lines = Vec::new();
    for node in network.nodes().filter(|node| node.role == Role::Orderer) {
        let root = OrgRoot::of(network.org(node.id.org())).file;
        lines.push(format!("{} {root}", node.address));
    }
    lines.extend(elsewhere::orderers(network));
    lines.join("\n")
}

/// The ConfigMap with the TLS root certificates of peer orgs.
pub fn peers_roots(network: &Network) -> String {
    format!("{}-flow-peers", network.name)
}

/// One line per org, `org MSP-ID root host:port…`. Any peer of an org can endorse for it.
fn peers(network: &Network) -> String {
    let mut lines = Vec::new();
    for org in network.orgs.iter().filter(|org| org.has_peers()) {
        let peers: Vec<&str> = org.nodes.iter().map(|node| node.address.as_str()).collect();
        let addresses = peers.join(" ");
        let root = OrgRoot::of(org).file;
        lines.push(format!("{} {} {root} {addresses}", org.name, org.msp_id));
    }
    lines.extend(elsewhere::peers(network));
    lines.join("\n")
}

/// The orgs among these that have peers. The first one performs the steps that must run only once.
pub(super) fn with_peers<'n>(
    network: &'n Network,
    orgs: &'n [OrgId],
) -> impl Iterator<Item = &'n Org> {
    orgs.iter()
        .map(|id| network.org(*id))
        .filter(|org| !org.nodes.is_empty())
}
