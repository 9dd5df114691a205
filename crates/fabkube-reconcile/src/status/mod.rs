//! Decides whether a network is healthy, and why not. Each cause is reported once, without its
//! consequences. [`Status`] is also the JSON of `fabkube status`.

mod activity;
mod addresses;
mod backups;
mod certificates;
mod chaincodes;
mod channels;
mod connections;
mod damage;
mod findings;
mod nodes;
mod partners;
mod pods;
mod rendered;
mod secrets;
mod serving;
mod workloads;

pub(crate) use certificates::CertificateStatus;
pub use chaincodes::ChaincodeStatus;
pub use channels::{ChannelStatus, LedgerStatus, QuorumStatus};
pub use connections::PeerLogs;
pub use findings::{Cause, Finding, FindingSeverity};
pub use nodes::NodeStatus;
pub use rendered::RenderedFiles;

use crate::{Observed, RunScope};
use fabkube_desired::{Desired, DesiredNode, ObjectKey, ProjectFacts};
use fabkube_diagnostics::{advice, command};
use findings::Findings;
use serde::Serialize;
use std::collections::BTreeMap;
use time::OffsetDateTime;

/// The state of a network. Unknown values are `None`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Status {
    pub network: String,
    pub namespaces: Vec<String>,
    pub health: Health,
    /// All findings, the most severe first.
    pub problems: Vec<Finding>,
    pub nodes: Vec<NodeStatus>,
    pub channels: Vec<ChannelStatus>,
    pub chaincodes: Vec<ChaincodeStatus>,
    /// The certificates that have expired, or will soon.
    pub certificates: Vec<CertificateStatus>,
}

/// The verdict on a network. Warnings and notes do not change it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Health {
    Healthy,
    /// Everything works, but a change waits for the approval or the signature of another company.
    Waiting,
    Unhealthy,
    /// No error was found, but not everything could be seen.
    #[default]
    Unknown,
}

/// The input of all checks, and their findings so far.
struct Diagnosis<'a> {
    desired: &'a Desired,
    scope: RunScope<'a>,
    project: &'a ProjectFacts,
    observed: &'a Observed,
    findings: Findings,
}

impl Diagnosis<'_> {
    fn report(&mut self, subject: &impl ToString, finding: Finding) {
        self.findings.add(subject, finding);
    }

    /// The suggested command `kubectl VERB POD` for the pod of a node.
    fn kubectl_for_pod(verb: &str, node: &DesiredNode) -> command::SuggestedCommand {
        let arguments = format!("{verb} {}", node.pod());
        command::kubectl_in(&node.key.namespace, &arguments)
    }
}

impl Status {
    /// Computes the status from an observation. `now` decides which certificates have expired,
    /// and whether a backup is overdue.
    pub fn new(
        scope: RunScope<'_>,
        project: &ProjectFacts,
        observed: &Observed,
        now: OffsetDateTime,
    ) -> Self {
        let desired = scope.desired;
        let mut diagnosis = Diagnosis {
            desired,
            scope,
            project,
            observed,
            findings: Findings::default(),
        };
        let mut status = Self {
            network: desired.name.clone(),
            namespaces: desired
                .namespaces()
                .into_iter()
                .map(str::to_owned)
                .collect(),
            certificates: diagnosis.check_certificates(now),
            ..Self::default()
        };

        diagnosis.check_outdated_keys();
        diagnosis.check_deleted_claims();
        let is_deployed = diagnosis.check_deployed();
        if is_deployed {
            diagnosis.check_damage();
            diagnosis.check_activity();
            diagnosis.check_backups(now);
            diagnosis.check_workloads();
            diagnosis.check_secrets();
            diagnosis.check_memory_kills(now);
            status.nodes = desired
                .nodes
                .iter()
                .map(|node| diagnosis.check_node(node))
                .collect();
            for channel in &desired.channels {
                status.channels.push(diagnosis.check_channel(channel));
                diagnosis.check_unlisted_chaincodes(channel);
                for chaincode in &channel.chaincodes {
                    status
                        .chaincodes
                        .push(diagnosis.check_chaincode(channel, chaincode));
                }
            }
            diagnosis.check_imports();
            diagnosis.check_unready_pods();
        }

        status.problems = diagnosis.findings.into_worst_first();
        drop_misleading_help(&mut status.problems);
        activity::drop_waiting_operator(&mut status.problems);
        let worst_severity = status.problems.first().map(|problem| problem.severity);
        status.health = match worst_severity {
            Some(FindingSeverity::Error) => Health::Unhealthy,
            Some(FindingSeverity::Unknown) => Health::Unknown,
            Some(FindingSeverity::Waiting) => Health::Waiting,
            Some(FindingSeverity::Warning | FindingSeverity::Note) | None => Health::Healthy,
        };
        status
    }

    /// Adds one warning for the objects that `apply` would delete, if there are any.
    pub fn warn_of_leftovers(&mut self, objects: &[ObjectKey]) {
        let message = "the cluster has objects that your files no longer have";
        let serves_committed_version = |object: &ObjectKey| {
            (self.chaincodes.iter())
                .any(|chaincode| chaincode.committed_servers.contains_key(&object.key.name))
        };
        let mut objects = objects.to_vec();
        objects.retain(|object| !serves_committed_version(object));
        self.report_leftovers(&objects, Cause::Leftovers, message);
    }

    /// Adds one error for the exposures that the files have dropped, if there are any.
    pub fn report_open_exposures(&mut self, objects: &[ObjectKey]) {
        let message =
            "still reachable from outside the cluster, by objects that your files no longer have";
        self.report_leftovers(objects, Cause::OpenExposure, message);
    }

    /// Adds a finding that lists `objects` with their namespace, unless that is the network's only
    /// one.
    fn report_leftovers(&mut self, objects: &[ObjectKey], cause: Cause, message: &str) {
        // With the files of another network or an earlier time, `apply` is the wrong advice.
        let has_wrong_files = self
            .problems
            .iter()
            .any(|finding| matches!(finding.cause, Cause::OlderFiles | Cause::OtherNetwork));
        if objects.is_empty() || has_wrong_files {
            return;
        }
        let mut names_by_namespace = BTreeMap::<&str, Vec<String>>::new();
        for object in objects {
            names_by_namespace
                .entry(&object.key.namespace)
                .or_default()
                .push(format!("{}/{}", object.kind, object.key.name));
        }
        let mut lines = Vec::new();
        for (namespace, names) in names_by_namespace {
            let needs_no_namespace = namespace.is_empty() || self.namespaces == [namespace];
            let prefix = if needs_no_namespace {
                String::new()
            } else {
                format!("in `{namespace}`: ")
            };
            // The report cuts long lines.
            lines.extend(
                names
                    .chunks(6)
                    .map(|names| format!("{prefix}{}", names.join(", "))),
            );
        }
        let help = advice!(
            "kubectl does not delete them, but {} does",
            command::apply()
        );
        let finding = cause.finding(message, help).with_details(&lines);
        self.add(&self.network.clone(), finding);
        drop_misleading_help(&mut self.problems);
    }

    /// Adds a finding about `subject` after the other checks have run.
    fn add(&mut self, subject: &str, finding: Finding) {
        if finding.severity == FindingSeverity::Error {
            self.health = Health::Unhealthy;
        }
        self.problems.push(Finding {
            subjects: vec![subject.to_owned()],
            ..finding
        });
        self.problems.sort_by_key(|finding| finding.severity);
    }

    /// The newest line in the log of a Job that is still running.
    pub fn job_output(&self) -> Option<&str> {
        let job = self
            .problems
            .iter()
            .find(|finding| finding.cause == Cause::JobUnfinished)?;
        job.details.last().map(String::as_str)
    }

    /// Whether the status has a problem that will not pass by itself, such as a missing image or
    /// Secret. It needs a person, unless a tool is just applying the remedy.
    pub fn is_stuck(&self) -> bool {
        // A run that restarts peers one by one can take minutes.
        let may_be_restarting = self
            .problems
            .iter()
            .any(|finding| matches!(finding.cause, Cause::JobUnfinished | Cause::Changing));
        self.problems.iter().any(|finding| {
            let is_lasting = matches!(
                finding.cause,
                Cause::JobHeld
                    | Cause::MissingChaincode
                    | Cause::MissingMount
                    | Cause::OutdatedSecret
                    | Cause::MissingService
                    | Cause::NoImage
                    | Cause::NoRecord
                    | Cause::OpenExposure
            );
            let needs_restart = finding.cause == Cause::OldOrderers && !may_be_restarting;
            finding.severity <= FindingSeverity::Unknown && (is_lasting || needs_restart)
        })
    }

    /// The most severe problem, for which `status --wait` keeps waiting. `None` if the network is
    /// healthy, if only other companies are missing, or if waiting cannot help.
    pub fn problem_worth_waiting_for(&self) -> Option<&Finding> {
        let worst_problem = self.problems.first()?;
        let is_permanent = |finding: &Finding| {
            matches!(
                finding.cause,
                Cause::OlderFiles
                    | Cause::OtherNetwork
                    | Cause::DeletedClaim
                    | Cause::Damaged
                    | Cause::ForeignRights
                    | Cause::JobFailed
            )
        };
        let has_permanent_error = self
            .problems
            .iter()
            .any(|finding| finding.severity == FindingSeverity::Error && is_permanent(finding));
        let lacks_access = matches!(worst_problem.cause, Cause::NoCredentials | Cause::NoAccess);

        let is_waiting_pointless = matches!(self.health, Health::Healthy | Health::Waiting)
            || worst_problem.blames_cluster_domain()
            || lacks_access
            || has_permanent_error;
        (!is_waiting_pointless).then_some(worst_problem)
    }
}

/// Corrects or removes the sorted `problems` whose usual remedy would do harm because of another.
fn drop_misleading_help(problems: &mut Vec<Finding>) {
    // The help of the other problems would deploy the outdated files, so it is replaced.
    if let [worst_problem, other_problems @ ..] = problems.as_mut_slice()
        && worst_problem.cause == Cause::OlderFiles
        && worst_problem.severity == FindingSeverity::Error
    {
        for problem in other_problems {
            problem.help.clone_from(&worst_problem.help);
        }
        problems.retain(|problem| problem.cause != Cause::OtherNetwork);
    }

    // The help for another problem of the same node may end its pod.
    let (endangered_workloads, claims_help) = problems
        .iter()
        .find(|problem| problem.cause == Cause::DeletedClaim)
        .map(|problem| (problem.subjects.clone(), problem.help.clone()))
        .unwrap_or_default();
    if !endangered_workloads.is_empty() {
        // Nothing can be deployed with deleted claims, or in a deleted namespace.
        problems.retain(|problem| problem.cause != Cause::NotDeployed);
    }
    for problem in problems.iter_mut() {
        let is_endangered = |subject: &String| {
            // The subject can also be a pod without an owner, such as `org1-peer0-0`.
            let pod_owner = subject.rsplit_once('-').map(|(owner, _ordinal)| owner);
            endangered_workloads
                .iter()
                .any(|workload| workload == subject || Some(workload.as_str()) == pod_owner)
        };
        if problem.subjects.iter().any(is_endangered) {
            problem.help.clone_from(&claims_help);
        }
    }

    // With a wrong cluster domain, the usual help would create channels with unresolvable hosts.
    if problems.iter().any(Finding::blames_cluster_domain) {
        problems.retain(Finding::blames_cluster_domain);
        for problem in problems.iter_mut() {
            problem.help = "correct `clusterDomain` as described above".into();
        }
    }

    // If `apply` may refuse an edit, its symptoms get the remedy of the Job.
    let doubtful_job = problems.iter().find(|problem| {
        problem.cause == Cause::JobFailed
            && problem
                .details
                .iter()
                .any(|line| findings::doubts_update(line))
    });
    if let Some(help) = doubtful_job.map(|job| job.help.clone()) {
        for problem in problems
            .iter_mut()
            .filter(|problem| problem.advises_apply())
        {
            problem.help.clone_from(&help);
        }
    }

    // With a wrong genesis block, `apply` may refuse to run, and the problems that advise it are
    // only symptoms.
    if problems.iter().any(Finding::blames_genesis_block) {
        problems.retain(|problem| problem.blames_genesis_block() || !problem.advises_apply());
    }
}
