//! Nodes that do not answer, or lack their channels.

use super::{Cause, Diagnosis, Finding};
use crate::diag::first;
use crate::network::Role;
use crate::reconcile::desired::Node;
use crate::reconcile::observed::Workload;
use fabric_client::Error;
use serde::Serialize;

/// A peer or an orderer.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeStatus {
    pub name: String,
    pub namespace: String,
    pub role: Role,
    pub msp_id: String,
    pub ready: Option<bool>,
    /// Of Fabric, as the node reports it.
    pub version: Option<String>,
    pub restarts: u32,
    /// Whether its pod needs a restart to get changed settings.
    pub outdated: bool,
}

impl Diagnosis<'_> {
    pub(super) fn node(&mut self, node: &Node) -> NodeStatus {
        self.answers(node);

        let workload = self.observed.workloads.get(&node.key);
        let pod = workload.and_then(|it| it.pods.first());
        let is_visible = !self.observed.hidden.contains_key(&node.key.namespace);
        NodeStatus {
            name: node.key.name.clone(),
            namespace: node.key.namespace.clone(),
            role: node.role,
            msp_id: node.msp_id.clone(),
            ready: is_visible.then(|| workload.is_some_and(Workload::is_ready)),
            version: self
                .observed
                .nodes
                .get(&node.key)
                .and_then(|it| it.version.clone()),
            restarts: pod.map_or(0, |pod| pod.restarts),
            outdated: pod.is_some_and(|pod| pod.is_outdated),
        }
    }

    fn answers(&mut self, node: &Node) {
        let Some(found) = self.observed.nodes.get(&node.key) else {
            return;
        };
        if let Some(reason) = &found.anonymous {
            self.failure(node, &Error::Credentials(reason.clone()));
        }
        let ledgers = match &found.ledgers {
            Ok(ledgers) => ledgers,
            Err(error) => return self.failure(node, error),
        };

        let mut missing = Vec::new();
        for channel in &node.channels {
            match ledgers.get(channel) {
                Some(Ok(_)) => {}
                Some(Err(error)) => self.failure(node, error),
                None => missing.push(channel),
            }
        }
        if !missing.is_empty() {
            let mut finding = self.not_joined(node, &missing);
            if ledgers.is_empty() {
                finding.message += ": the volume is new or empty";
            }
            self.findings.add(&node.key, finding);
        }

        for channel in ledgers.keys().filter(|it| !node.channels.contains(it)) {
            let message = format!("in the channel `{channel}`, unlike in your files");
            let help = "if the channel is still in use, add it to network.yaml";
            self.findings
                .add(&node.key, Cause::NotInFiles.finding(message, help));
        }
    }

    fn not_joined(&self, node: &Node, channels: &[&String]) -> Finding {
        let names = first(3, channels.iter().map(|it| format!("`{it}`")));
        let in_use = channels
            .iter()
            .filter_map(|it| self.observed.channels.get(*it));
        for channel in in_use.filter(|it| node.role == Role::Orderer && it.height > 1) {
            // Joining again is only safe for an orderer that has never voted or cut a block.
            let help = match (&channel.config, &node.tls_key) {
                (Some(Ok(config)), Some(key))
                    if config.consenters.len() > 1 && config.consenters.contains(key) =>
                {
                    format!(
                        "run {}; if most orderers have lost their volumes, see `fabkube explain backup`",
                        self.commands
                            .apply(&format!("flow update --replace {}", node.common_name))
                    )
                }
                (Some(Ok(config)), key)
                    if config.quorum().is_some()
                        && !key.iter().any(|it| config.consenters.contains(it)) =>
                {
                    continue;
                }
                _ => "restore its ledger, as `fabkube explain backup` shows".to_owned(),
            };
            return Cause::NotJoined
                .finding(format!("an orderer of {names} without its ledger"), help);
        }
        let mut chaincodes = self.desired.channels.iter().flat_map(|it| &it.chaincodes);
        let help =
            match node.role == Role::Peer && chaincodes.any(|it| it.orgs.contains(&node.msp_id)) {
                true => self.run_flows(&["channels", "chaincodes"]),
                false => self.run_flows(&["channels"]),
            };
        Cause::NotJoined.finding(format!("not joined to {names}"), help)
    }

    /// The remedy for steps that the Jobs of `render --populate` also take.
    pub(super) fn run_flows(&self, flows: &[&str]) -> String {
        let flows = Vec::from_iter(
            flows
                .iter()
                .map(|it| self.commands.apply(&format!("flow {it}"))),
        );
        let namespace = self.desired.nodes.last().map_or("", |it| &it.key.namespace);
        let jobs = self.commands.kubectl(namespace, "get pods -l job-name");
        format!(
            "run {}; right after a deployment, Jobs do this: see {jobs}",
            flows.join(" and ")
        )
    }

    /// Reports a question that a node did not answer.
    pub(super) fn failure(&mut self, node: &Node, error: &Error) {
        let kubectl = |verb: &str| {
            self.commands
                .kubectl(&node.key.namespace, &format!("{verb} {}-0", node.key))
        };
        let details = [error.to_string()];
        let finding = match error {
            Error::NoRoute(_) => Cause::Unreadable
                .finding("cannot forward a port, so channels and chaincodes were not checked", "check the rights in `fabkube explain troubleshoot`")
                .with_details(&details),
            Error::Credentials(reason) => Cause::NoCredentials
                .finding(
                    "without an administrator's key, only pods and metrics were checked, but not chaincodes, quorum and anchor peers",
                    "put the keys and valid certificates of the administrators into `crypto-config`",
                )
                .with_details(std::slice::from_ref(reason)),
            _ if [&node.key.name, &node.common_name].into_iter().any(|it| self.findings.has_error(it)) => return,
            Error::CertificateExpired => Cause::CertificateExpired.finding(
                "the pod still uses an expired TLS certificate",
                format!("run {}, then {}", self.commands.deploy(), kubectl("delete pod")),
            ),
            Error::Timeout(_) => Cause::NoAnswer.finding(
                error.to_string(),
                format!("the node is frozen or overloaded: see {}, or restart it with {}", kubectl("logs"), kubectl("delete pod")),
            ),
            Error::Denied(_) => Cause::NoAnswer
                .finding(
                    "the node does not accept the administrator of its organization",
                    format!("if the organization is new or has new certificates, run {}; {} shows the reason", self.commands.apply("flow update"), kubectl("logs")),
                )
                .with_details(&details),
            _ => Cause::NoAnswer.finding("the node gives no valid answer", format!("see {}", kubectl("logs"))).with_details(&details),
        };
        self.findings.add(&node.key, finding);
    }
}
