//! The read-only pages of `fabkube ui`. They show the same values as the commands, and decide
//! nothing.
//!
//! `server` checks each request, `pages` and `search` collect values, `html` renders them, and
//! `watch` keeps them current.

mod access;
mod html;
mod pages;
mod search;
mod server;
mod watch;

pub use server::Server;

use crate::ledger::LedgerBrowser;
use crate::reconcile::history::HistoryEntry;
use crate::reconcile::status::Status;
use fabkube_generate::crypto::Usage;
use fabkube_generate::graph::Graph;
use serde::Serialize;
use time::OffsetDateTime;

/// What the project's files say about a network, and its ledgers.
pub struct Site<S> {
    pub name: String,
    /// The name of the cluster in the kubeconfig.
    pub context: String,
    pub graph: Graph,
    /// Those that a user of the project can read.
    pub ledgers: Vec<LedgerBrowser<S>>,
    pub certificates: Vec<CertificateRow>,
}

/// The running network. Errors are sentences for people.
#[expect(async_fn_in_trait, reason = "everything runs on one thread")]
pub trait NetworkMonitor {
    async fn status(&self) -> Result<Status, String>;

    async fn plan(&self) -> Result<PlanText, String>;

    /// The oldest first.
    async fn runs(&self) -> Result<Vec<HistoryEntry>, String>;
}

/// A plan, as `fabkube plan` prints it.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PlanText {
    /// Whether the network equals the files.
    pub is_empty: bool,
    pub summary: String,
    pub lines: Vec<String>,
}

/// A certificate in the project.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CertificateRow {
    pub holder: String,
    /// Its org's `Domain`.
    pub org: String,
    pub role: &'static str,
    pub is_tls: bool,
    #[serde(with = "time::serde::rfc3339")]
    pub expires: OffsetDateTime,
    pub is_revoked: bool,
}

impl CertificateRow {
    /// `None` if the certificate does not exist.
    pub fn new(entry: &fabkube_generate::crypto::CertificateEntry) -> Option<Self> {
        Some(Self {
            holder: entry.name.clone(),
            org: entry.org.clone(),
            role: entry.role.as_str(),
            is_tls: entry.usage == Usage::Tls,
            expires: entry.certificate.as_ref()?.not_after,
            is_revoked: entry.is_revoked,
        })
    }
}
