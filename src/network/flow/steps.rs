//! The steps of flows that populate a network. Each step is a pod that acts for one org and waits until its turn. `pipeline`
//! creates the files that steps read.

use super::{Engine, Run, elsewhere, is_chosen};
use crate::diag::{Code, Place, Problem, Problems, names_or};
use crate::network::{
    CliPaths, EnvVar, Image, Labels, Network, Node, Org, OrgId, OrgKind, OrgRoot, Role, names,
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The size from which Linux refuses an environment variable, including its name (`MAX_ARG_STRLEN`,
/// include/uapi/linux/binfmts.h).
const LONGEST_VARIABLE: usize = 128 * 1024 - 1;

/// The folder with the files of a step.
pub const FILES: &str = "/flow";

/// The default for how many seconds a step waits for anything that it needs: enough time to pull images.
pub const PATIENCE: u32 = 600;

/// All steps of a flow.
#[derive(Clone, Debug, Serialize)]
pub struct Steps {
    pub engine: Engine,
    pub timeout: u32,
    /// The name of the ServiceAccount, and of the Role that Argo's own container needs: the same in every run.
    pub account: String,
    /// Where the administrator's MSP and TLS pair are mounted.
    pub paths: CliPaths,
    pub files_path: &'static str,
    /// Only namespaces with steps, in the order of the orgs.
    pub namespaces: Vec<StepsOfNamespace>,
}

/// The steps in one namespace, which has the keys of their orgs.
#[derive(Clone, Debug, Serialize)]
pub struct StepsOfNamespace {
    pub name: String,
    /// The name of the Workflow, if Argo runs the steps.
    pub workflow: String,
    pub steps: Vec<Step>,
}

/// The work of one org: a Job, or a template of a Workflow.
#[derive(Clone, Debug, Serialize)]
pub struct Step {
    pub name: String,
    pub action: Action,
    /// How often it is retried after a failure.
    pub retries: u32,
    /// The org's slug.
    pub org: String,
    pub image: Image,
    pub env: Vec<EnvVar>,
    /// ConfigMaps whose files are mounted in one folder.
    pub files: BTreeSet<String>,
    /// Other administrators whose keys are mounted too.
    pub signers: Vec<Signer>,
    /// fabkube itself, if the step needs it.
    pub fabkube: Option<Fabkube>,
    /// The step that joins a replaced orderer to its channels. It runs beside this one, because it needs another image.
    pub joining: Option<Box<Step>>,
}

/// The administrator of another org, whose keys a step has too.
#[derive(Clone, Debug, Serialize)]
pub struct Signer {
    /// The org's slug.
    pub org: String,
    /// Where its MSP is mounted.
    pub path: String,
}

/// fabkube in a pod whose image does not have it.
#[derive(Clone, Debug, Serialize)]
pub struct Fabkube {
    pub image: Image,
    /// The folder that it is copied into.
    pub path: &'static str,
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
    QueryChaincodes,
    InvokeChaincodes,
    /// Channels get the wanted configuration.
    UpdateChannels,
}

impl Action {
    /// The word in the names of Jobs.
    fn as_str(self) -> &'static str {
        match self {
            Action::JoinOrderers => "orderers",
            Action::JoinPeers => "peers",
            Action::DefineChaincodes | Action::InstantiateChaincodes => "chaincodes",
            Action::QueryChaincodes => "query",
            Action::InvokeChaincodes => "invoke",
            Action::UpdateChannels => "update",
        }
    }

    /// How often a step may be retried, perhaps on another machine. Most steps first check what is already done. But an
    /// invocation would be written twice, and an update that others have to sign is in the log of one pod.
    fn retries(self) -> u32 {
        match self {
            Action::InvokeChaincodes | Action::UpdateChannels => 0,
            _ => 3,
        }
    }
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

impl Steps {
    /// Groups steps by the namespaces of their orgs.
    pub fn new(network: &Network, run: Run<'_>, what: &str, steps: Vec<(&Org, Step)>) -> Self {
        let mut namespaces: Vec<StepsOfNamespace> = Vec::new();
        for (org, step) in steps {
            match namespaces
                .iter_mut()
                .find(|known| known.name == org.namespace)
            {
                Some(known) => known.steps.push(step),
                None => namespaces.push(StepsOfNamespace {
                    name: org.namespace.clone(),
                    workflow: names::job(&network.name, what, run.mark),
                    steps: vec![step],
                }),
            }
        }
        let account = format!("{}-flow", network.name);
        let (engine, timeout) = (run.engine, run.timeout);
        Self {
            engine,
            timeout,
            account,
            paths: CliPaths::STANDARD,
            files_path: FILES,
            namespaces,
        }
    }

    /// Reports steps with a variable that is too long.
    pub fn check(&self, problems: &mut Problems) {
        let steps = self.namespaces.iter().flat_map(|known| &known.steps);
        for step in steps {
            let is_too_long = |variable: &EnvVar| {
                let value = variable.value.as_deref().unwrap_or_default();
                variable.name.len() + value.len() >= LONGEST_VARIABLE
            };
            if step.env.iter().any(is_too_long) {
                let message = format!("`{}` has too much to do for one run of the flow", step.org);
                let help = "run the flow several times, each time with another `--channel` or `--chaincode`";
                problems.push(Problem::new(Code::FK0507, message).help(help));
            }
        }
    }
}

impl Step {
    /// A step that acts as the administrator of an org.
    pub fn new(network: &Network, org: &Org, action: Action, run: Run<'_>, image: &Image) -> Self {
        let mut env = vec![EnvVar::plain("HOME", "/tmp"), EnvVar::plain("FILES", FILES)];
        env.push(EnvVar::plain("TIMEOUT", run.timeout.to_string()));
        env.extend(CliPaths::STANDARD.identity(&org.msp_id, network.tls));
        Self {
            name: names::job(
                &network.name,
                &format!("{}-{}", org.name, action.as_str()),
                run.mark,
            ),
            action,
            retries: action.retries(),
            org: org.name.clone(),
            image: image.clone(),
            env,
            files: BTreeSet::new(),
            signers: Vec::new(),
            fabkube: None,
            joining: None,
        }
    }

    /// Adds variables to the step.
    pub fn with_env(mut self, own: Vec<(&str, String)>) -> Self {
        let own = own.into_iter();
        self.env
            .extend(own.map(|(name, value)| EnvVar::plain(name, value)));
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

/// Every orderer, external ones last, with the file of its TLS root certificate. Each of them accepts a transaction.
pub fn orderers(network: &Network) -> String {
    let orderers = network.nodes().filter(|node| node.role == Role::Orderer);
    let line = |node: &Node| {
        format!(
            "{} {}",
            node.address,
            OrgRoot::of(network.org(node.id.org())).file
        )
    };
    orderers
        .map(line)
        .chain(elsewhere::orderers(network))
        .collect::<Vec<_>>()
        .join("\n")
}

/// The ConfigMap with the TLS root certificates of peer orgs.
pub fn peers_roots(network: &Network) -> String {
    format!("{}-flow-peers", network.name)
}

/// One line per org, `org MSP-ID root host:port…`. Any peer of an org can endorse for it.
fn peers(network: &Network) -> String {
    let line = |org: &Org| {
        let peers: Vec<&str> = org.nodes.iter().map(|node| node.address.as_str()).collect();
        format!(
            "{} {} {} {}",
            org.name,
            org.msp_id,
            OrgRoot::of(org).file,
            peers.join(" ")
        )
    };
    let orgs = network
        .orgs
        .iter()
        .filter(|org| org.kind == OrgKind::Peer && !org.nodes.is_empty());
    orgs.map(line)
        .chain(elsewhere::peers(network))
        .collect::<Vec<_>>()
        .join("\n")
}

/// The orgs among these that have peers. The first one does what only one has to do.
pub(super) fn with_peers<'n>(
    network: &'n Network,
    orgs: &'n [OrgId],
) -> impl Iterator<Item = &'n Org> {
    orgs.iter()
        .map(|id| network.org(*id))
        .filter(|org| !org.nodes.is_empty())
}

/// Reports an unknown channel or org in the user's options.
pub fn check(network: &Network, channel: Option<&str>, org: Option<&str>, problems: &mut Problems) {
    if let Some(name) = channel
        && network.channel(name).is_none()
    {
        let known: Vec<&str> = network
            .channels
            .iter()
            .map(|channel| channel.name.as_str())
            .collect();
        let message = format!("unknown channel `{name}`");
        problems.push(unknown(&format!("--channel {name}"), message, &known));
    }
    if let Some(name) = org
        && !network.orgs.iter().any(|org| is_chosen(org, Some(name)))
    {
        let known: Vec<&str> = network
            .orgs
            .iter()
            .map(|org| org.short_name.as_str())
            .collect();
        let message = format!("unknown organization `{name}`");
        problems.push(unknown(&format!("--org {name}"), message, &known));
    }
}

/// Reports an unknown name in an option, and lists the known ones.
pub(super) fn unknown(option: &str, message: String, known: &[&str]) -> Problem {
    Problem::new(Code::FK0601, message)
        .at(&Place::option(option))
        .help(names_or(
            "choose from",
            known,
            "the network has none: add one to network.yaml",
        ))
}

/// Escapes JSON so that Argo finds no parameter, `{{…}}`, which can only occur in its strings.
/// Argo itself has no way to escape them.
pub(super) fn unexpanded(json: &str) -> String {
    json.replace("{{", r"{\u007b")
}
