//! The read-only pages of `fabkube ui`. They show the same values as the commands, and decide
//! nothing.
//!
//! `server` checks each request, `pages`, `search` and `names` collect values, `html` renders them,
//! and `watch` keeps them current.

mod access;
mod html;
mod names;
mod pages;
mod search;
mod server;
mod watch;

pub use server::Server;

use crate::ledger::LedgerBrowser;
use fabkube_crypto::Usage;
use fabkube_reconcile::history::HistoryEntry;
use fabkube_reconcile::status::Status;
use fabkube_render::graph::Graph;
use serde::Serialize;
use time::OffsetDateTime;

/// The network that `fabkube ui` shows: facts from the project's files, and access to its ledgers.
pub struct Site<S> {
    /// The name of the network.
    pub name: String,
    /// The name of the kubeconfig context of the network's cluster.
    pub context: String,
    /// The network's organizations and channels, for the overview page.
    pub graph: Graph,
    pub nodes: Vec<NodeNames>,
    /// The ledgers of the channels that a user of the project can read.
    pub ledgers: Vec<LedgerBrowser<S>>,
    pub certificates: Vec<CertificateRow>,
    /// How long before its end each certificate gets a warning, if the user has set that.
    pub expiry_warning_period: Option<time::Duration>,
}

/// The names by which the search finds a peer or an orderer, even if the cluster does not answer.
pub struct NodeNames {
    /// The name of the node's StatefulSet, such as `org1-peer0`.
    pub name: String,
    /// The name in the node's certificates, such as `peer0.org1.example.com`.
    pub common_name: String,
    pub namespace: String,
    pub msp_id: String,
}

/// Fetches the status, the plan and the past runs of the running network. Errors are messages for
/// the user.
#[expect(async_fn_in_trait, reason = "everything runs on one thread")]
pub trait NetworkMonitor {
    async fn status(&self) -> Result<Status, String>;

    async fn plan(&self) -> Result<PlanText, String>;

    /// The recorded runs that have changed the network, the oldest first.
    async fn runs(&self) -> Result<Vec<HistoryEntry>, String>;
}

/// A plan, as `fabkube plan` prints it.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PlanText {
    /// Whether the network equals the files.
    pub is_empty: bool,
    /// The plan's summary, as one sentence.
    pub summary: String,
    /// The lines of the plan that list its changes.
    pub lines: Vec<String>,
}

/// A certificate of the project, as a row on the certificates page.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CertificateRow {
    /// The name of the node, user or CA that holds the certificate.
    pub holder: String,
    /// The `Domain` of the holder's org.
    pub org: String,
    /// The holder's role, as `fabkube crypto list` names it.
    pub role: &'static str,
    pub is_tls: bool,
    #[serde(with = "time::serde::rfc3339")]
    pub expires: OffsetDateTime,
    #[serde(skip)]
    pub lifetime: fabkube_crypto::Lifetime,
    pub is_revoked: bool,
}

impl CertificateRow {
    /// The row for an entry of the certificate list; `None` if its certificate does not exist.
    pub fn new(entry: &fabkube_crypto::CertificateEntry) -> Option<Self> {
        Some(Self {
            holder: entry.name.clone(),
            org: entry.org.clone(),
            role: entry.role.as_str(),
            is_tls: entry.usage == Usage::Tls,
            expires: entry.certificate.as_ref()?.not_after,
            lifetime: entry.certificate.as_ref()?.lifetime(),
            is_revoked: entry.is_revoked,
        })
    }
}
