//! Nodes that do not answer, or lack their channels.

use super::{Cause, Diagnosis, Finding};
use crate::history::RunOutcome;
use crate::observed::{JobState, ObservedWorkload, PodState};
use crate::unrecorded::{adoption_help, is_unrecorded};
use fabkube_desired::{CouchDbLocation, DesiredNode};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabkube_network::Role;
use fabric_client::Error;
use serde::Serialize;

/// The state of one peer or orderer, as `fabkube status` shows it.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeStatus {
    pub name: String,
    pub namespace: String,
    pub role: Role,
    pub msp_id: String,
    /// Whether the node's pod is ready. `None` if its namespace cannot be read.
    pub ready: Option<bool>,
    /// The version of Fabric that the node reports. `None` if it is unknown.
    pub version: Option<String>,
    /// The total number of restarts of the containers in the node's pod.
    pub restarts: u32,
    /// Whether the node's pod needs a restart to get changed settings.
    pub outdated: bool,
}

impl Diagnosis<'_> {
    /// Reports a node's failed answers, and its missing or extra channels. Returns its status.
    pub(super) fn check_node(&mut self, node: &DesiredNode) -> NodeStatus {
        self.check_node_answers(node);

        let workload = self.observed.workloads.get(&node.key);
        let is_ready = workload.is_some_and(ObservedWorkload::is_ready);
        let pod = self.observed.pod(node);
        let is_namespace_visible = !self
            .observed
            .forbidden_namespaces
            .contains_key(&node.key.namespace);

        NodeStatus {
            name: node.key.name.clone(),
            namespace: node.key.namespace.clone(),
            role: node.role,
            msp_id: node.msp_id.clone(),
            ready: is_namespace_visible.then_some(is_ready),
            version: self
                .observed
                .nodes
                .get(&node.key)
                .and_then(|observed_node| observed_node.version.clone()),
            restarts: pod.map_or(0, |pod| pod.restarts),
            outdated: pod.is_some_and(|pod| pod.is_outdated),
        }
    }

    fn check_node_answers(&mut self, node: &DesiredNode) {
        let Some(observed_node) = self.observed.nodes.get(&node.key) else {
            return;
        };
        if let Some(reason) = &observed_node.credentials_error {
            self.report_node_error(node, &Error::Credentials(reason.clone()));
        }
        let ledgers = match &observed_node.ledgers {
            Ok(ledgers) => ledgers,
            Err(error) => {
                self.report_node_error(node, error);
                return;
            }
        };

        let mut missing_channels = Vec::new();
        for channel in &node.channels {
            match ledgers.get(channel) {
                Some(Ok(ledger)) => {
                    if let Some(error) = &ledger.deliver_error {
                        self.report(&node.key, self.no_blocks_finding(node, error));
                    }
                    if ledger.is_refused_by_orderers {
                        self.report(&node.key, Self::refused_by_orderers_finding(channel));
                    }
                }
                Some(Err(error)) => self.report_node_error(node, error),
                None => missing_channels.push(channel),
            }
        }
        if let Some(ledger) = self.observed.unloaded_ledger(node) {
            let help = advice!(
                "nothing is damaged: correct the cause, such as too little memory for CouchDB, and \
                 run {}, which restarts the peer once its database answers",
                command::apply()
            );
            let finding = Cause::NotLoaded.finding(ledger.message(), help);
            self.report(
                &node.key,
                finding.with_details(&[ledger.log_line.to_owned()]),
            );
        } else if !missing_channels.is_empty() {
            let mut finding = self.not_joined_finding(&missing_channels);
            if ledgers.is_empty() {
                finding.message += ": the volume is new or empty";
            }
            self.report(&node.key, finding);
        }

        // With a system channel, an orderer cannot leave channels, so unlisted ones are expected.
        if node.role == Role::Orderer && self.desired.has_system_channel() {
            return;
        }
        for channel in ledgers.keys().filter(|name| !node.channels.contains(name)) {
            self.report(&node.key, self.unlisted_channel_finding(channel));
        }
    }

    fn unlisted_channel_finding(&self, channel: &str) -> Finding {
        let message = format!("in the channel `{channel}`, unlike in your files");
        let help = if is_unrecorded(channel, self.desired, &self.observed.inventory) {
            adoption_help(channel)
        } else {
            advice!(
                "add the channel to network.yaml, or leave it with {}",
                command::apply()
            )
        };
        Cause::NotInFiles.finding(message, help)
    }

    fn refused_by_orderers_finding(channel: &str) -> Finding {
        Cause::NotJoined.finding(
            format!("the orderers of `{channel}` refuse to send it blocks"),
            "ask the other companies whether they have removed your organization, or have not \
             added it yet",
        )
    }

    fn no_blocks_finding(&self, node: &DesiredNode, error: &Error) -> Finding {
        let help = if self.observed.pod(node).is_some_and(|pod| pod.is_outdated) {
            Self::help_for_outdated_pod()
        } else {
            advice!(
                "undo the last change of its settings, and deploy again; {} shows the reason",
                command::logs(&node.key.name)
            )
        };
        Cause::NoBlocks
            .finding("the node runs, but refuses to deliver blocks", help)
            .with_details(&[error.to_string()])
    }

    fn not_joined_finding(&self, channels: &[&String]) -> Finding {
        let names = list_at_most(3, channels.iter().map(|channel| format!("`{channel}`")));
        Cause::NotJoined.finding(format!("not joined to {names}"), self.apply_help())
    }

    /// The advice to run `apply`, or to wait for the operator or a Job that takes the same steps.
    pub(super) fn apply_help(&self) -> Advice {
        let apply_command = command::apply();
        let operator_namespaces = self.desired.operator_namespaces();
        let is_operator_blocked = operator_namespaces
            .iter()
            .filter_map(|namespace| self.last_operator_run_with_reason(namespace))
            .any(|run| run.outcome == RunOutcome::Blocked);
        if is_operator_blocked {
            return advice!("unblock the operator, or run {}", apply_command);
        }

        let has_operator = !operator_namespaces.is_empty();
        if has_operator {
            let logs_command = command::logs("operator");
            return advice!(
                "wait for the operator ({}), or run {}",
                logs_command,
                apply_command
            );
        }

        let has_unfinished_job = self
            .observed
            .activity
            .jobs
            .values()
            .any(|job| matches!(job.state, JobState::Running(_) | JobState::Stuck(_)));
        if has_unfinished_job {
            return advice!("wait for the Job, or run {}", apply_command);
        }
        advice!("run {}", apply_command)
    }

    /// Reports a question that a node did not answer.
    pub(super) fn report_node_error(&mut self, node: &DesiredNode, error: &Error) {
        let logs_command = Self::kubectl_for_pod("logs", node);
        let apply_command = command::apply();
        // Certificate findings name a node by its common name.
        let is_already_explained =
            self.findings.has_error(&node.key.name) || self.findings.has_error(&node.common_name);
        let details = [error.to_string()];
        let is_starting = self
            .observed
            .pod(node)
            .is_some_and(|pod| pod.state == PodState::NotReady);

        let observed_node = self.observed.nodes.get(&node.key);
        let last_warning = observed_node.and_then(|node| node.last_warning.as_deref());
        // `handleRequest` logs each failed attempt (fabric `statecouchdb/couchdb.go`).
        let awaits_external_couchdb = node.couchdb == Some(CouchDbLocation::External)
            && last_warning.is_some_and(|line| line.contains("Retrying couchdb request"));

        let mut finding = match error {
            Error::NoRoute(_) => Cause::Unreadable
                .finding(
                    "cannot get through the API server, so channels and chaincodes were not \
                     checked",
                    advice!(
                        "try again when {} works; it needs the rights in `fabkube explain \
                         troubleshoot`",
                        command::kubectl("port-forward")
                    ),
                )
                .with_details(&details),
            Error::Credentials(reason) => Cause::NoCredentials
                .finding(
                    "without an administrator's key, only pods and metrics were checked, but not \
                     chaincodes, quorum and anchor peers",
                    advice!(
                        "if the keys are sealed, run {}; otherwise, put the keys and valid \
                         certificates of the administrators into `crypto-config`",
                        command::fabkube("crypto unseal -i KEY_FILE")
                    ),
                )
                .with_details(std::slice::from_ref(reason)),
            // Unlike the errors above, those below can follow from another error of the node.
            _ if is_already_explained => return,
            Error::CertificateExpired => Cause::CertificateExpired.finding(
                "the pod still uses an expired TLS certificate",
                advice!("run {}", apply_command),
            ),
            Error::Timeout(_) | Error::Connection(_) if is_starting && awaits_external_couchdb => {
                Self::unreachable_couchdb_finding()
            }
            Error::Timeout(_) if node.role == Role::Peer && is_starting => Cause::NoAnswer.finding(
                "the peer does not answer yet, and may be rebuilding its databases",
                advice!("wait, or see {}", logs_command),
            ),
            Error::Timeout(_) => Cause::NoAnswer.finding(
                error.to_string(),
                advice!(
                    "the node is frozen or overloaded: see {}, or restart it with {}",
                    logs_command,
                    Self::kubectl_for_pod("delete pod", node)
                ),
            ),
            Error::Denied(_) => Cause::NoAnswer
                .finding(
                    "the node does not accept the administrator of its organization",
                    advice!(
                        "if somebody else has replaced its key, get the current `crypto-config`; \
                         if the organization is new or has new certificates, run {}; {} shows the \
                         reason",
                        apply_command,
                        logs_command
                    ),
                )
                .with_details(&details),
            _ => Cause::NoAnswer
                .finding(
                    "the node gives no valid answer",
                    advice!("see {}", logs_command),
                )
                .with_details(&details),
        };
        if finding.cause == Cause::NoAnswer
            && let Some(line) = last_warning
        {
            // Nodes with the same problem share a finding, so the quote names its node.
            let quote = format!("last warning of {}: {line}", node.key);
            finding.details.push(quote);
        }
        self.report(&node.key, finding);
    }

    fn unreachable_couchdb_finding() -> Finding {
        let help = advice!(
            "start that CouchDB, and let the peer's pod connect to it; or correct \
             `couchdb.external.address` in {}, and run {}",
            ValuesFile,
            command::apply()
        );
        Cause::NoAnswer.finding("the peer cannot reach its external CouchDB", help)
    }
}
