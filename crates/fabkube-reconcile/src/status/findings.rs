//! Problems of a running network, with their causes and remedies.

use fabkube_diagnostics::Code;
use fabkube_diagnostics::advice::Advice;
use serde::Serialize;
use std::collections::BTreeSet;

/// One problem of a running network, with all the subjects that it affects.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    pub severity: FindingSeverity,
    pub cause: Cause,
    /// The names of the affected workloads, channels, chaincodes, namespaces or certificate
    /// holders.
    pub subjects: Vec<String>,
    pub message: String,
    /// Events or log lines of the first subject.
    pub details: Vec<String>,
    /// The remedy, for the first subject.
    pub help: Advice,
}

/// What a finding means for the network's health.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingSeverity {
    Error,
    /// Something could not be checked.
    Unknown,
    /// A change lacks only the approval or the signature of another company.
    Waiting,
    Warning,
    /// Something that may be intended.
    Note,
}

/// The kind of a finding, for programs. Findings are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The files are from before a revocation or a new CA.
    OlderFiles,
    /// The Secrets, or the key that a node has read from them, are from before a revocation or a
    /// new CA.
    OlderSecrets,
    /// The cluster has the volumes, keys or nodes of another project's network.
    OtherNetwork,
    /// The volumes have this network, but the manifests of another one were applied.
    OtherSecrets,
    NotDeployed,
    /// A volume claim is being deleted, and lasts only as long as its pod.
    DeletedClaim,
    /// A ledger has forked, or has lost data.
    Damaged,
    /// A channel gives rights over one of our organizations that the files do not grant.
    ForeignRights,
    JobFailed,
    /// A sidecar keeps the Job from ending.
    JobHeld,
    /// A Secret, a ConfigMap or a ServiceAccount that pods need does not exist.
    MissingMount,
    /// A node's Secret lacks a file that its new manifest needs, so the node is not restarted.
    OutdatedSecret,
    /// A Service in the files does not exist.
    MissingService,
    /// A node has further pods, which share its key and its Service, but not its ledgers.
    TooManyPods,
    /// The operator needs a person, or one of its steps keeps failing.
    OperatorBlocked,
    CertificateExpired,
    MachineDown,
    NoQuorum,
    /// The registry has refused an image.
    NoImage,
    /// An image pull has failed, but the next one may succeed.
    SlowPull,
    UnboundClaim,
    Unschedulable,
    Crashing,
    NotRunning,
    /// The last pod is stopping or has ended, and Kubernetes has not created the next one.
    NoPod,
    JobUnfinished,
    NoAnswer,
    /// A node answers, but refuses to deliver blocks.
    NoBlocks,
    /// A peer could not reach its database when it started, and runs without a ledger.
    NotLoaded,
    NotJoined,
    /// The files make an orderer a consenter, but the channel does not have its TLS key.
    NotConsenter,
    NoLeader,
    Lagging,
    NoAnchorPeers,
    /// The committed version of a chaincode has no server.
    NoServer,
    NotCommitted,
    NotApproved,
    /// The files lack a committed chaincode whose policy needs one of our organizations.
    MissingChaincode,
    /// An update of a channel lacks the signatures of other companies.
    NotSigned,
    NoPackage,
    NoEndorsers,
    NotReady,
    /// The files have a change that has not reached the network.
    NotApplied,
    /// Nothing says from which files the channels were deployed, or a change is unfinished.
    NoRecord,
    /// An object that the files no longer have still admits connections from outside the cluster.
    OpenExposure,
    /// A query has failed, so a channel, a chaincode or a node could not be checked.
    Unreadable,
    /// The user lacks the Kubernetes permissions for a check.
    NoAccess,
    /// No administrator's key can be used, so only pods and metrics were checked.
    NoCredentials,
    /// The mark of a volume cannot be read, so nothing can be deployed.
    UnreadableMark,
    /// A scheduled backup has failed since the last success, or its Job is stuck.
    BackupFailed,
    /// No scheduled backup has succeeded in time, or none will start.
    BackupOverdue,
    /// A container was recently killed for its memory, but runs again.
    OutOfMemory,
    CertificateExpiring,
    /// A revocation, or the replacement of a CA, is not complete.
    OldKeys,
    /// A pod, an image or a volume differs from the files, or an earlier change is unfinished.
    Outdated,
    /// A pod or a node exists, or a node is in a channel, although the files do not say so.
    NotInFiles,
    /// Kubernetes objects that the files no longer have are still in the cluster.
    Leftovers,
    /// A peer cannot reach orderers or chaincode servers that are ready.
    CutOff,
    /// The gateway of a peer may not know the current orderers of a channel.
    OldOrderers,
    /// A followed channel has other orderers than its imported block.
    OutdatedImport,
    /// One of our organizations has approved a committed chaincode that the files lack.
    UnlistedChaincode,
    /// Another run holds the Lease.
    Changing,
}

impl Cause {
    /// A finding with this cause's usual severity.
    pub(super) fn finding(self, message: impl Into<String>, help: impl Into<Advice>) -> Finding {
        let severity = match self {
            Self::Unreadable | Self::NoAccess | Self::NoCredentials => FindingSeverity::Unknown,
            Self::UnreadableMark
            | Self::BackupFailed
            | Self::BackupOverdue
            | Self::OutOfMemory
            | Self::CertificateExpiring
            | Self::OldKeys
            | Self::Outdated
            | Self::NotInFiles
            | Self::Leftovers
            | Self::CutOff
            | Self::OldOrderers
            | Self::OutdatedImport
            | Self::Changing => FindingSeverity::Warning,
            Self::NotSigned => FindingSeverity::Waiting,
            Self::UnlistedChaincode => FindingSeverity::Note,
            _ => FindingSeverity::Error,
        };
        Finding {
            severity,
            cause: self,
            subjects: Vec::new(),
            message: message.into(),
            details: Vec::new(),
            help: help.into(),
        }
    }
}

impl Finding {
    /// Whether a Job or the operator has stopped because the cluster has another DNS domain.
    pub(super) fn blames_cluster_domain(&self) -> bool {
        self.cause != Cause::NotApplied
            && self
                .details
                .iter()
                .any(|line| line.contains("set `clusterDomain: "))
    }

    /// Whether a Job has stopped because a new channel cannot start with its genesis block.
    pub(super) fn blames_genesis_block(&self) -> bool {
        self.cause == Cause::JobFailed
            && self
                .details
                .iter()
                .any(|line| advises_new_genesis_blocks(line))
    }

    pub(super) fn advises_apply(&self) -> bool {
        self.help.text_without_options().contains("fabkube apply")
    }

    pub(super) fn with_details(self, details: &[String]) -> Self {
        Self {
            details: details.to_vec(),
            ..self
        }
    }

    /// Turns the finding into a warning, which does not affect the network's health.
    pub fn into_warning(self) -> Self {
        Self {
            severity: FindingSeverity::Warning,
            ..self
        }
    }
}

/// Whether the last line of a failed Job advises new genesis blocks.
pub(super) fn advises_new_genesis_blocks(line: &str) -> bool {
    line.contains("genesis block") && line.contains("render --new-network")
}

/// Whether the last line of a failed Job says that `apply` refuses the edit too, or may do so.
pub(super) fn doubts_update(line: &str) -> bool {
    let refusals = [Code::OrderersRefuse, Code::UpgradeSkipsStage];
    line.contains("whether an update can make this edit")
        || refusals.iter().any(|code| line.contains(&code.to_string()))
}

/// The findings that a status has collected so far.
#[derive(Default)]
pub(super) struct Findings {
    entries: Vec<Finding>,
    /// The names of the damaged nodes and channels. Their further errors are dropped, because the
    /// damage explains them.
    pub damaged_subjects: BTreeSet<String>,
}

impl Findings {
    /// Adds a finding about `subject`, or adds `subject` to an earlier finding with the same
    /// message and severity. Errors of damaged subjects are dropped.
    pub(super) fn add(&mut self, subject: &impl ToString, finding: Finding) {
        let subject = subject.to_string();
        // Further errors of a damaged subject follow from the damage.
        if finding.severity == FindingSeverity::Error && self.damaged_subjects.contains(&subject) {
            return;
        }

        let duplicate = self.entries.iter_mut().find(|entry| {
            // The remedy for damage deletes one node's data, so another node must not share it.
            let has_other_remedy = entry.cause == Cause::Damaged && entry.help != finding.help;
            entry.message == finding.message
                && entry.severity == finding.severity
                && !has_other_remedy
        });
        match duplicate {
            Some(entry) if entry.subjects.contains(&subject) => {}
            Some(entry) => entry.subjects.push(subject),
            None => self.entries.push(Finding {
                subjects: vec![subject],
                ..finding
            }),
        }
    }

    /// Whether this subject is damaged, or an error has been reported for it.
    pub(super) fn has_error(&self, subject: &String) -> bool {
        self.damaged_subjects.contains(subject)
            || self
                .entries
                .iter()
                .filter(|finding| finding.severity == FindingSeverity::Error)
                // A deleted claim has no effect yet, so it explains no other error.
                .filter(|finding| finding.cause != Cause::DeletedClaim)
                .any(|finding| finding.subjects.contains(subject))
    }

    pub(super) fn into_worst_first(mut self) -> Vec<Finding> {
        self.entries
            .sort_by_key(|finding| (finding.severity, finding.cause));
        self.entries
    }
}
