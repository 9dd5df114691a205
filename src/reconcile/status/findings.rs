//! Problems of a running network, with their causes and remedies.

use serde::Serialize;

/// One problem, with everything that has it.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    pub severity: Severity,
    pub cause: Cause,
    /// Names of workloads, channels, chaincodes, namespaces or holders of certificates.
    pub subjects: Vec<String>,
    pub message: String,
    /// Events or log lines of the first subject.
    pub details: Vec<String>,
    /// The remedy, for the first subject.
    pub help: String,
}

/// What a finding means for the network's health.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    Error,
    /// Something could not be checked.
    Unknown,
    Warning,
}

/// The kind of a finding, for programs. Findings are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    OtherNetwork,
    NotDeployed,
    OperatorBlocked,
    CertificateExpired,
    NoQuorum,
    NoImage,
    UnboundClaim,
    Unschedulable,
    Crashing,
    NotRunning,
    NoAnswer,
    NotJoined,
    NotConsenter,
    NoLeader,
    Lagging,
    NoAnchorPeers,
    NotCommitted,
    NotApproved,
    NoPackage,
    NoEndorsers,
    NotReady,
    Unreadable,
    NoAccess,
    NoCredentials,
    CertificateExpiring,
    Outdated,
    NotInFiles,
    /// Another run holds the Lease.
    Changing,
}

impl Cause {
    /// A finding with this cause's usual severity.
    pub(super) fn finding(self, message: impl Into<String>, help: impl Into<String>) -> Finding {
        Finding {
            severity: match self {
                Self::Unreadable | Self::NoAccess | Self::NoCredentials => Severity::Unknown,
                Self::CertificateExpiring | Self::Outdated | Self::NotInFiles | Self::Changing => {
                    Severity::Warning
                }
                _ => Severity::Error,
            },
            cause: self,
            subjects: Vec::new(),
            message: message.into(),
            details: Vec::new(),
            help: help.into(),
        }
    }
}

impl Finding {
    pub(super) fn with_details(self, details: &[String]) -> Self {
        Self {
            details: details.to_vec(),
            ..self
        }
    }

    /// The same finding, as one that does not affect the health.
    pub fn into_warning(self) -> Self {
        Self {
            severity: Severity::Warning,
            ..self
        }
    }
}

#[derive(Default)]
pub(super) struct Findings(Vec<Finding>);

impl Findings {
    /// Findings with the same message become one.
    pub fn add(&mut self, subject: &impl ToString, finding: Finding) {
        let subject = subject.to_string();
        let is_same = |other: &&mut Finding| {
            other.message == finding.message && other.severity == finding.severity
        };
        match self.0.iter_mut().find(is_same) {
            Some(known) if known.subjects.contains(&subject) => {}
            Some(known) => known.subjects.push(subject),
            None => self.0.push(Finding {
                subjects: vec![subject],
                ..finding
            }),
        }
    }

    /// Whether an error is about this subject.
    pub fn has_error(&self, subject: &String) -> bool {
        let mut errors = self
            .0
            .iter()
            .filter(|finding| finding.severity == Severity::Error);
        errors.any(|finding| finding.subjects.contains(subject))
    }

    pub fn into_sorted(mut self) -> Vec<Finding> {
        self.0
            .sort_by_key(|finding| (finding.severity, finding.cause));
        self.0
    }
}

/// Writes the commands of remedies, so that they act on the same project and cluster.
#[derive(Clone, Debug, Default)]
pub struct Commands {
    /// Each option begins with a space.
    pub fabkube_options: String,
    pub kubectl_options: String,
}

impl Commands {
    /// A command of fabkube, in backticks.
    pub fn fabkube(&self, arguments: &str) -> String {
        format!("`fabkube {arguments}{}`", self.fabkube_options)
    }

    /// `fabkube status`, which shares the option `--context` with kubectl.
    pub fn status(&self) -> String {
        self.fabkube(&format!("status{}", self.kubectl_options))
    }

    /// `fabkube logs` for a node, a chaincode or an org.
    pub fn logs(&self, name: &str) -> String {
        self.fabkube(&format!("logs {name}{}", self.kubectl_options))
    }

    /// A command of kubectl in a namespace, in backticks.
    pub fn kubectl(&self, namespace: &str, arguments: &str) -> String {
        format!(
            "`kubectl{} -n {namespace} {arguments}`",
            self.kubectl_options
        )
    }

    /// `fabkube apply`.
    pub fn deploy(&self) -> String {
        self.fabkube(&format!("apply{}", self.kubectl_options))
    }
}
