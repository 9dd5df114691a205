//! Access to Kubernetes, with the same configuration as kubectl. Every request has a deadline, and
//! most are retried after a transient failure.
//!
//! Start reading at [`Cluster`]. Most modules add the methods for one subject to it.

mod additions;
mod admission;
mod agents;
mod backoff;
mod claims;
mod clock;
mod current_job;
mod diff;
mod domain;
mod dry_run;
mod exec;
mod exposures;
mod forward;
mod history;
mod inventory;
mod jobs;
mod labels;
mod lease;
mod leftovers;
mod login;
mod logs;
mod manifests;
mod objects;
mod openings;
pub mod offline;
mod pod_status;
mod proxy;
mod records;
mod scheduled_backups;
mod secrets;
mod tools;
mod tunnel;
mod quota;
mod users;
mod volumes;
mod workloads;
mod write;

pub use agents::EventKind;
pub use backoff::Backoff;
pub use exec::{Script, Stream};
pub use inventory::{ComponentLabel, FoundObjects, SearchedNamespaces};
pub use jobs::{JobStanding, OutdatedJobs};
pub use leftovers::{UnprunedObject, parse_unpruned_kind};
pub use logs::{LogRequest, PodSelector};
pub use manifests::Manifests;
pub use records::RestoreMarker;
pub use tunnel::Tunnel;
pub use users::RecordedUsers;
pub use volumes::{StatefulSet, VOLUME_HELPER};
pub use write::WriteMode;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabkube_reconcile::retry::RETRY_TIME_LIMIT;
use futures_util::{StreamExt, stream};
use kube::api::{GetParams, ListParams};
use kube::client::AuthError;
use kube::config::{KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::core::Request;
use kube::{Client, Config};
use rand_core::{OsRng, RngCore};
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::env;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::Instant;
use tracing::debug;

/// The time limit for connecting to Kubernetes, and for each query to a Fabric node.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The time limit for an answer of the API server, which may wait for admission webhooks. It gives
/// up itself after a minute (`--request-timeout`), and then says why.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(65);

/// The maximum number of concurrent requests to the cluster, its pods or Fabric nodes.
pub const CONCURRENCY: usize = 16;

/// The context name that fabkube shows when it runs in a pod without a kubeconfig.
pub const IN_CLUSTER: &str = "in-cluster";

/// Why a request to the cluster, or an operation that consists of several, has failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The kubeconfig or the proxy setting is missing or invalid. Holds the reason.
    #[error("no cluster is configured: {0}")]
    NoConfig(String),
    /// Authentication has failed, in the exec plug-in or at the API server (401).
    #[error("cannot log in to the cluster: {0}")]
    Login(String),
    #[error("cannot use the certificates in the kubeconfig: {0}")]
    Certificate(String),
    /// The API server, or a pod behind it, gave no answer.
    #[error("cannot reach the cluster at {server}: {reason}")]
    Unreachable { server: String, reason: String },
    /// The API server is busy or has failed (429 or 5xx).
    #[error("the cluster cannot answer now: {0}")]
    Unavailable(String),
    /// The connection to a script in this pod broke or stalled.
    #[error("the connection to `{0}` was lost")]
    Disconnected(NamespacedName),
    /// The API server denied the request (403), because of RBAC or admission. Holds its message.
    #[error("{0}")]
    Forbidden(String),
    /// The object or its kind does not exist (404). Holds the message.
    #[error("{0}")]
    NotFound(String),
    /// The object was changed concurrently (409), did not reach the expected state in time, or is a
    /// pod that cannot run a script now.
    #[error("{0}")]
    Conflict(String),
    /// The request is invalid (400 or 422), or a script in a pod has failed. Holds the message.
    #[error("{0}")]
    Rejected(String),
    /// This process could not acquire a namespace's Lease in time.
    #[error("{0}")]
    Lease(String),
    /// This process could not renew its Leases in time, so another run may take them.
    #[error("cannot renew the Lease that keeps other runs out")]
    LeaseNotRenewed,
    /// The Lease of this namespace has another holder, or none.
    #[error("another run of fabkube has taken over `{0}`")]
    LeaseTakenOver(String),
    /// A restore of the backup with this name has begun, and has not ended.
    #[error("the restore of `{0}` is unfinished, so nodes may have incomplete data")]
    UnfinishedRestore(String),
    /// The record or restore marker in this ConfigMap cannot be read.
    #[error("the record in the ConfigMap `{}` is damaged, or from a newer fabkube", .0.qualified())]
    UnreadableRecord(NamespacedName),
    /// The cluster's DNS domain, which this holds, differs from `clusterDomain` in values.yaml.
    #[error("the cluster's DNS domain is `{0}`, so the nodes cannot reach each other")]
    WrongClusterDomain(String),
    #[error("unexpected answer from the cluster: {0}")]
    Unexpected(String),
}

impl Error {
    /// Whether the error is transient, so that the same request may succeed later.
    pub fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Unreachable { .. }
                | Self::Unavailable(_)
                | Self::Disconnected(_)
                | Self::Conflict(_)
        )
    }

    /// What the user should do about this error, for the `help:` line.
    pub fn help(&self) -> Advice {
        match self {
            Self::NoConfig(_) => {
                advice!(
                    "set `KUBECONFIG` to the file that kubectl uses, and `--context` or \
                     `kubeContext` in {} to a name in `kubectl config get-contexts`",
                    ValuesFile
                )
            }
            Self::Login(_) => advice!("log in again, until {} works", command::kubectl("get pods")),
            Self::Certificate(_) => {
                advice!(
                    "unlike kubectl, fabkube needs a client certificate of X.509 version 3: issue \
                     it again with an extension, such as `extendedKeyUsage=clientAuth`"
                )
            }
            Self::Forbidden(_) => {
                advice!(
                    "ask the cluster's administrator for the rights in `fabkube explain \
                     troubleshoot`"
                )
            }
            Self::Disconnected(_) => {
                advice!("run the command again, if possible on a more stable connection")
            }
            Self::Conflict(_)
            | Self::Lease(_)
            | Self::LeaseNotRenewed
            | Self::LeaseTakenOver(_) => {
                advice!("run the command again; it continues where it stopped")
            }
            Self::UnfinishedRestore(_) => {
                advice!(
                    "finish it with {}, or restore another backup of the same nodes",
                    command::on_cluster("backup restore NAME")
                )
            }
            Self::WrongClusterDomain(_) => {
                advice!(
                    "set `clusterDomain` to this domain in {}; if the network has never run, \
                     delete all its ledgers with {}, and run {} and {}",
                    ValuesFile,
                    command::on_cluster("destroy --delete-volumes"),
                    command::fabkube("crypto generate --new-network"),
                    command::apply()
                )
            }
            Self::UnreadableRecord(_) => {
                advice!(
                    "use the fabkube that has last changed this network; if the record is \
                     damaged, make sure that your files are the newest, and delete the ConfigMap"
                )
            }
            Self::Unreachable { .. }
            | Self::Unavailable(_)
            | Self::NotFound(_)
            | Self::Rejected(_)
            | Self::Unexpected(_) => {
                advice!(
                    "check that {} works, or select another cluster with `--context`",
                    command::kubectl("get pods")
                )
            }
        }
    }
}

/// An HTTP request that kube has built, or the error if the object's name is invalid.
type PreparedRequest = Result<http::Request<Vec<u8>>, kube::core::request::Error>;

/// A Kubernetes cluster. Clones share their connections.
#[derive(Clone)]
pub struct Cluster {
    /// The name of the kubeconfig context in use, or [`IN_CLUSTER`].
    pub context: String,
    /// The name of the context if it was given explicitly; `None` if the kubeconfig's current
    /// context or the pod's service account is used.
    pub explicit_context: Option<String>,
    /// Who runs this process: the name of a user, or of a pod.
    pub user: String,
    /// The API server's address for messages, with that of its proxy and without credentials.
    server: String,
    client: Client,
    /// The `holderIdentity` of this process in Leases: the user and a random suffix.
    lease_identity: String,
    /// Whether the API server has ever answered. Until then, its address may simply be wrong, so a
    /// failed request is retried only once.
    server_has_answered: Arc<AtomicBool>,
    /// How far this machine's clock is ahead of the API server's; negative if it is behind. Zero
    /// before [`Self::measure_clock_skew`].
    clock_skew: time::Duration,
}

impl Cluster {
    /// Configures access to a kubeconfig context, by default the current one. Without either, uses
    /// the pod's service account. Does not connect yet, but fails if the configuration is invalid
    /// or its exec plug-in fails.
    pub async fn new(context: Option<&str>) -> Result<Self, Error> {
        let kubeconfig = read_kubeconfig().map_err(no_config_error)?;
        let explicit_context = context.map(str::to_owned);
        let selected_context = explicit_context
            .clone()
            .or(kubeconfig.current_context.clone());
        let (context, mut config) = match selected_context {
            Some(context) if !context.is_empty() => {
                let config = config_for_context(kubeconfig, &context).await?;
                (context, config)
            }
            _ => {
                let reason = "no kubeconfig with a current context was found";
                let config = Config::incluster().map_err(|_| Error::NoConfig(reason.to_owned()))?;
                (IN_CLUSTER.to_owned(), config)
            }
        };
        // `send_with_retries` decides which requests are repeated.
        config.default_retry = false;
        config.connect_timeout = Some(REQUEST_TIMEOUT);

        // The URL may contain a password, which messages must not show.
        let mut server_description = without_credentials(&config.cluster_url);
        if let Some(proxy) = &config.proxy_url {
            server_description += &format!(" through the proxy {}", without_credentials(proxy));
        }

        Ok(Self {
            explicit_context,
            ..Self::with_client(context, server_description, login::client(config).await?)
        })
    }

    /// Wraps an existing client. `context` and `server` are the cluster's name and address in
    /// messages.
    pub fn with_client(context: String, server: String, client: Client) -> Self {
        let user_variables = [
            "GITHUB_ACTOR",
            "GITLAB_USER_LOGIN",
            "USER",
            "USERNAME",
            "HOSTNAME",
        ];
        let user = user_variables
            .into_iter()
            .find_map(|name| env::var(name).ok())
            .unwrap_or("fabkube".to_owned());
        Self {
            context,
            explicit_context: None,
            lease_identity: format!("{user}-{:08x}", OsRng.next_u32()),
            user,
            server,
            client,
            server_has_answered: Arc::default(),
            clock_skew: time::Duration::ZERO,
        }
    }

    /// The decoded values in a Secret, by their keys in `data`. Fails with [`Error::NotFound`] if
    /// the Secret does not exist.
    pub async fn read_secret(
        &self,
        key: &NamespacedName,
    ) -> Result<BTreeMap<String, Vec<u8>>, Error> {
        let request = Request::new(format!("/api/v1/namespaces/{}/secrets", key.namespace));
        let secret: objects::DataObject = self
            .send(request.get(&key.name, &GetParams::default()))
            .await?;
        Ok(secret
            .data
            .into_iter()
            .filter_map(|(name, value)| Some((name, STANDARD.decode(value).ok()?)))
            .collect())
    }

    /// The object with this name; `None` if it does not exist.
    async fn get_optional<T: DeserializeOwned>(
        &self,
        api: &Request,
        name: &str,
    ) -> Result<Option<T>, Error> {
        match self.send(api.get(name, &GetParams::default())).await {
            Err(Error::NotFound(_)) => Ok(None),
            result => result.map(Some),
        }
    }

    async fn list<T: DeserializeOwned>(
        &self,
        path: String,
        list_params: &ListParams,
    ) -> Result<Vec<T>, Error> {
        let list: objects::List<T> = self.send(Request::new(path).list(list_params)).await?;
        Ok(list.items)
    }

    /// Sends an idempotent request, retries it after transient failures, and parses the answer.
    async fn send<T: DeserializeOwned>(&self, request: PreparedRequest) -> Result<T, Error> {
        parse_response(&self.send_with_retries(request, Error::is_transient).await?)
    }

    /// Like [`Self::send`], for a request with a precondition. [`Error::MergeConflict`] is not
    /// retried: it means that the precondition does not hold, possibly because of an earlier
    /// attempt whose answer was lost.
    async fn send_conditional<T: DeserializeOwned>(
        &self,
        request: PreparedRequest,
    ) -> Result<T, Error> {
        let is_retryable =
            |error: &Error| error.is_transient() && !matches!(error, Error::Conflict(_));
        parse_response(&self.send_with_retries(request, is_retryable).await?)
    }

    /// Sends a request, retries it for up to [`RETRY_TIME_LIMIT`] while `is_retryable` accepts its
    /// error, and returns the body of the answer.
    async fn send_with_retries(
        &self,
        request: PreparedRequest,
        is_retryable: fn(&Error) -> bool,
    ) -> Result<String, Error> {
        let request = request.map_err(unexpected_error)?;
        let description = format!("{} {}", request.method(), request.uri());
        // Counts from the first failure, which can itself take longer than the limit.
        let mut backoff: Option<Backoff> = None;
        loop {
            let is_first_attempt = backoff.is_none();
            // Reads pass no webhook, so their silence usually means a dead connection.
            let time_limit = if is_first_attempt && request.method() == http::Method::GET {
                REQUEST_TIMEOUT
            } else {
                ANSWER_TIMEOUT
            };
            let attempt = Box::pin(self.client.request_text(request.clone()));
            let response = self.within(time_limit, &description, attempt).await;

            // A server that has never answered gets only one retry.
            let has_retries_left =
                is_first_attempt || self.server_has_answered.load(Ordering::Relaxed);
            let may_retry = has_retries_left && response.as_ref().is_err_and(is_retryable);
            let backoff = backoff.get_or_insert_with(|| Backoff::new(RETRY_TIME_LIMIT));
            if !may_retry || !backoff.wait_for_retry().await {
                return response;
            }
        }
    }

    /// Waits for the answer to a request as long as the API server may take.
    async fn with_deadline<T>(
        &self,
        description: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, Error> {
        self.within(ANSWER_TIMEOUT, description, request).await
    }

    /// Waits up to `time_limit` for the answer to a request, and logs it as `description`. The log
    /// has no bodies, because they can contain keys.
    async fn within<T>(
        &self,
        time_limit: Duration,
        description: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, Error> {
        let started_at = Instant::now();
        let response = tokio::time::timeout(time_limit, request).await;

        let outcome = match &response {
            Ok(Ok(_)) => "ok".to_owned(),
            Ok(Err(kube::Error::Api(status))) => format!("status {}", status.code),
            Ok(Err(_)) => "no connection".to_owned(),
            Err(_) => "no answer".to_owned(),
        };
        // kube ends a request's URL with `?` even if it has no parameters.
        let description = description.trim_end_matches('?');
        debug!(
            "{description}: {outcome} after {:.0?}",
            started_at.elapsed()
        );

        let has_answered = matches!(response, Ok(Ok(_) | Err(kube::Error::Api(_))));
        if has_answered {
            self.server_has_answered.store(true, Ordering::Relaxed);
        }

        match response {
            Ok(response) => response.map_err(|error| self.convert_error(error)),
            Err(_) => Err(self.unreachable_error(format!("no answer within {time_limit:?}"))),
        }
    }

    fn convert_error(&self, error: kube::Error) -> Error {
        const MAX_MESSAGE_CHARS: usize = 200;
        const MAX_REJECTION_CHARS: usize = 500;

        let truncate = |text: &str, max_chars| text.chars().take(max_chars).collect::<String>();
        if let kube::Error::Service(cause) = &error
            && let Some(login_error) = cause.downcast_ref::<Error>()
        {
            return login_error.clone();
        }
        match error {
            kube::Error::Api(status) => match status.code {
                401 => Error::Login(status.message),
                403 => Error::Forbidden(status.message),
                404 => Error::NotFound(truncate(status.message.trim(), MAX_MESSAGE_CHARS)),
                409 => Error::Conflict(status.message),
                400 | 422 => Error::Rejected(truncate(&status.message, MAX_REJECTION_CHARS)),
                code => {
                    let reason = truncate(&status.message, MAX_MESSAGE_CHARS);
                    let message = format!("{reason} (status {code})");
                    if matches!(code, 429 | 500..) {
                        Error::Unavailable(message)
                    } else {
                        unexpected_error(message)
                    }
                }
            },
            // kube refreshes tokens in a middleware, so a failed refresh is a `Service` error.
            kube::Error::Service(error) if error.is::<AuthError>() => login::auth_error(&*error),
            kube::Error::Auth(error) => login::auth_error(&error),
            error => {
                let mut root_cause: &dyn std::error::Error = &error;
                while let Some(source) = root_cause.source() {
                    root_cause = source;
                }
                self.unreachable_error(root_cause.to_string())
            }
        }
    }

    fn unreachable_error(&self, reason: String) -> Error {
        Error::Unreachable {
            server: self.server.clone(),
            reason,
        }
    }
}

/// Runs up to [`CONCURRENCY`] tasks at once, and returns their results in the order of the tasks. A
/// slow task does not delay the start of others.
pub async fn run_concurrently<F: Future>(tasks: impl Iterator<Item = F>) -> Vec<F::Output> {
    let indexed_tasks = tasks
        .enumerate()
        .map(|(index, task)| async move { (index, task.await) });
    let results: BTreeMap<_, _> = stream::iter(indexed_tasks)
        .buffer_unordered(CONCURRENCY)
        .collect()
        .await;
    results.into_values().collect()
}

/// The scheme, host and port of a URL, without its user name and password.
fn without_credentials(url: &http::Uri) -> String {
    let authority = url.authority().map_or("", |authority| authority.as_str());
    let host = authority.rsplit('@').next().unwrap_or_default();
    format!("{}://{host}", url.scheme_str().unwrap_or("https"))
}

async fn config_for_context(kubeconfig: Kubeconfig, context: &str) -> Result<Config, Error> {
    let options = KubeConfigOptions {
        context: Some(context.to_owned()),
        ..KubeConfigOptions::default()
    };
    let configured_proxy = proxy::in_kubeconfig(&kubeconfig, context);
    let mut config = Config::from_custom_kubeconfig(kubeconfig, &options)
        .await
        .map_err(no_config_error)?;

    // The client would panic.
    if config.cluster_url.scheme().is_none() {
        return Err(Error::NoConfig(
            "the cluster's `server` must begin with `https://`".to_owned(),
        ));
    }

    let read_env = |name: &str| env::var(name).ok();
    config.proxy_url = proxy::choose_proxy(&config.cluster_url, configured_proxy, read_env)?;
    Ok(config)
}

/// Reads and merges the user's kubeconfig files. Like kubectl, but unlike [`Kubeconfig::read`], it
/// skips files that do not exist.
fn read_kubeconfig() -> Result<Kubeconfig, KubeconfigError> {
    fabkube_project::kubeconfig::kubeconfig_paths()
        .iter()
        .try_fold(Kubeconfig::default(), |merged_config, path| {
            let mut config = Kubeconfig::read_from(path)?;
            // kubectl writes an empty name if a file has no current context.
            config.current_context.take_if(|name| name.is_empty());
            merged_config.merge(config)
        })
}

fn no_config_error(error: KubeconfigError) -> Error {
    Error::NoConfig(match error {
        KubeconfigError::LoadContext(name) => format!("unknown context `{name}`"),
        // The parser's error quotes the file, which contains credentials.
        KubeconfigError::Parse(_) => "the kubeconfig is not valid".to_owned(),
        error => error.to_string(),
    })
}

fn parse_response<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    serde_json::from_str(text).map_err(unexpected_error)
}

fn unexpected_error(reason: impl std::fmt::Display) -> Error {
    Error::Unexpected(reason.to_string())
}
