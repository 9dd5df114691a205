//! Logs in as kubectl does, and again when the credentials expire or are refused.
//!
//! kube never renews a plug-in's certificate, ignores a 401, and does not trim a token file. So
//! this module gets the credentials, and gives kube only fixed ones.

use crate::{Error, unexpected_error};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderValue, Request, Response, StatusCode};
use kube::client::{AuthError, Body, RustlsTlsError};
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use kube::{Client, Config};
use serde::Deserialize;
use serde_json::json;
use std::io::IsTerminal;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};
use time::OffsetDateTime;
use tokio::process::Command;
use tokio::sync::Mutex;

/// The time limit for a kubeconfig's exec plug-in without a terminal.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(20);

/// The time limit for a kubeconfig's exec plug-in at a terminal, where it may wait for the user.
const INTERACTIVE_LOGIN_TIMEOUT: Duration = Duration::from_secs(300);

/// How long a token from a file is used before the file is read again, as in client-go.
const TOKEN_FILE_PERIOD: Duration = Duration::from_secs(60);

/// Logs in, and returns a client that keeps itself logged in. A later login that fails gives a
/// [`kube::Error::Service`] with our [`Error`].
pub(crate) async fn client(config: Config) -> Result<Client, Error> {
    let session = Session::start(&config, None).await;
    session.client.clone()?;

    let namespace = config.default_namespace.clone();
    let login = Login {
        config: Arc::new(config),
        session: Arc::new(Mutex::new(session)),
    };
    let service = tower::service_fn(move |request: Request<Body>| login.clone().send(request));
    Ok(Client::new(service, namespace))
}

#[derive(Clone)]
struct Login {
    config: Arc<Config>,
    session: Arc<Mutex<Session>>,
}

impl Login {
    /// Sends a request, and repeats it once with new credentials after a 401.
    async fn send(self, request: Request<Body>) -> kube::Result<Response<Body>> {
        let (head, body) = request.into_parts();
        let body_copy = body.try_clone();
        let session = self.valid_session(None).await;
        let request = Request::from_parts(head.clone(), body);
        let response = session.send(request).await?;

        let is_refused = response.status() == StatusCode::UNAUTHORIZED;
        match body_copy {
            Some(body) if is_refused && Source::of(&self.config.auth_info).is_some() => {
                let new_session = self.valid_session(Some(session.created_at)).await;
                new_session.send(Request::from_parts(head, body)).await
            }
            _ => Ok(response),
        }
    }

    /// The current session, or a new one if it has ended. `refused` is the `created_at` of a session
    /// that the server has refused. Requests that wait for the same login share its result.
    async fn valid_session(&self, refused: Option<Instant>) -> Session {
        let asked_at = Instant::now();
        let mut current = self.session.clone().lock_owned().await;
        let has_ended = current.created_at < asked_at && current.has_ended();
        if !has_ended && refused != Some(current.created_at) {
            return current.clone();
        }

        // In its own task, the login outlasts a request with a short deadline.
        let config = self.config.clone();
        let renewal = tokio::spawn(async move {
            let previous_client = current.client.clone().ok();
            *current = Session::start(&config, previous_client).await;
            current.clone()
        });
        renewal
            .await
            .unwrap_or_else(|error| Session::new(Err(unexpected_error(error)), None))
    }
}

/// The result of one login. Each has its own connections, because these keep their certificate.
#[derive(Clone)]
struct Session {
    client: Result<Client, Error>,
    created_at: Instant,
    expires_at: Option<OffsetDateTime>,
}

impl Session {
    fn new(client: Result<Client, Error>, expires_at: Option<OffsetDateTime>) -> Self {
        Self {
            client,
            created_at: Instant::now(),
            expires_at,
        }
    }

    async fn start(config: &Config, previous_client: Option<Client>) -> Self {
        let credentials = match Source::of(&config.auth_info) {
            None => Ok(Credentials::default()),
            Some(Source::PlugIn(plug_in)) => run_plug_in(plug_in).await,
            Some(Source::TokenFile(path)) => {
                let expires_at = Some(OffsetDateTime::now_utc() + TOKEN_FILE_PERIOD);
                match (read_token(path), previous_client) {
                    // Like kubectl, keep the last token if its file has gone.
                    (Err(_), Some(client)) => return Self::new(Ok(client), expires_at),
                    (Err(_), None) if config.auth_info.token.is_some() => {
                        Ok(Credentials::default())
                    }
                    (token, _) => token.map(|token| Credentials {
                        token,
                        expiration_timestamp: expires_at,
                        ..Credentials::default()
                    }),
                }
            }
        };

        match credentials {
            Ok(credentials) => {
                let expires_at = credentials.expiration_timestamp;
                Self::new(connect(config.clone(), credentials).await, expires_at)
            }
            Err(error) => Self::new(Err(error), None),
        }
    }

    fn has_ended(&self) -> bool {
        let now = OffsetDateTime::now_utc();
        self.client.is_err() || self.expires_at.is_some_and(|end| end <= now)
    }

    async fn send(&self, request: Request<Body>) -> kube::Result<Response<Body>> {
        match &self.client {
            Ok(client) => client.send(request).await,
            Err(error) => Err(kube::Error::Service(Box::new(error.clone()))),
        }
    }
}

/// Where credentials come from that can change during a run.
enum Source<'a> {
    TokenFile(&'a str),
    PlugIn(&'a ExecConfig),
}

impl<'a> Source<'a> {
    /// Chooses as client-go does: a token file comes first, and a plug-in only runs for a user
    /// without other credentials.
    fn of(user: &'a AuthInfo) -> Option<Self> {
        if let Some(path) = user.token_file.as_deref().filter(|path| !path.is_empty()) {
            return Some(Self::TokenFile(path));
        }

        // Only the serialized form shows whether a secret field is empty.
        let fields = serde_json::to_value(user).ok()?;
        let has_credentials = ["token", "username", "client-key", "client-key-data"]
            .into_iter()
            .any(|name| fields[name].as_str().is_some_and(|text| !text.is_empty()));
        if has_credentials {
            return None;
        }
        user.exec.as_ref().map(Self::PlugIn)
    }
}

/// The `status` of an ExecCredential. Empty fields leave the kubeconfig's values in place.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Credentials {
    #[serde(deserialize_with = "empty_if_null")]
    token: String,
    #[serde(deserialize_with = "empty_if_null")]
    client_certificate_data: String,
    #[serde(deserialize_with = "empty_if_null")]
    client_key_data: String,
    #[serde(with = "time::serde::rfc3339::option")]
    expiration_timestamp: Option<OffsetDateTime>,
}

/// Go's decoder treats a `null` like a missing field.
fn empty_if_null<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

#[expect(
    clippy::disallowed_methods,
    reason = "the kubeconfig has chosen this file, not the project"
)]
fn read_token(path: &str) -> Result<String, Error> {
    match std::fs::read_to_string(path) {
        Ok(text) if text.trim().is_empty() => {
            Err(Error::Login(format!("the token file `{path}` is empty")))
        }
        Ok(text) => Ok(text.trim().to_owned()),
        Err(error) => Err(Error::Login(format!(
            "cannot read the token file `{path}`: {error}"
        ))),
    }
}

/// How long a login may take. `interactiveMode` says nothing about that: kubelogin needs no stdin
/// while it waits for the user in a browser.
fn login_time_limit() -> Duration {
    let has_terminal = std::io::stdin().is_terminal() || std::io::stderr().is_terminal();
    if has_terminal {
        INTERACTIVE_LOGIN_TIMEOUT
    } else {
        LOGIN_TIMEOUT
    }
}

/// Runs an exec plug-in. Its errors quote neither its arguments nor its output, which are secret.
async fn run_plug_in(plug_in: &ExecConfig) -> Result<Credentials, Error> {
    #[derive(Deserialize)]
    struct ExecCredential {
        status: Credentials,
    }

    let is_interactive = std::io::stdin().is_terminal()
        && plug_in.interactive_mode != Some(ExecInteractiveMode::Never);
    let stdin = if is_interactive {
        Stdio::inherit()
    } else {
        Stdio::null()
    };
    let time_limit = login_time_limit();
    let mut spec = json!({"interactive": is_interactive});
    if plug_in.provide_cluster_info {
        spec["cluster"] = json!(plug_in.cluster);
    }
    let info = json!({"apiVersion": plug_in.api_version, "kind": "ExecCredential", "spec": spec});

    let mut command = Command::from(fabkube_fs::process::command(
        plug_in.command.as_deref().unwrap_or_default(),
    ));
    for variable in plug_in.env.iter().flatten() {
        if let (Some(name), Some(value)) = (variable.get("name"), variable.get("value")) {
            command.env(name, value);
        }
    }
    command
        .args(plug_in.args.as_deref().unwrap_or_default())
        .env("KUBERNETES_EXEC_INFO", info.to_string())
        .stdin(stdin)
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    // Unlike `output`, `spawn` leaves stderr to the plug-in, for its prompts and errors.
    let child = command.spawn().map_err(|error| {
        Error::Login(format!(
            "cannot start the program in `exec.command` of the kubeconfig: {error}"
        ))
    })?;

    let output = tokio::time::timeout(time_limit, child.wait_with_output())
        .await
        .map_err(|_| {
            Error::Login(format!(
                "the exec plug-in did not end within {time_limit:?}"
            ))
        })?
        .map_err(unexpected_error)?;
    if !output.status.success() {
        let status = output.status;
        return Err(Error::Login(format!("the exec plug-in failed ({status})")));
    }

    // client-go also accepts YAML.
    serde_json::from_slice::<ExecCredential>(&output.stdout)
        .ok()
        .or_else(|| serde_yaml::from_slice(&output.stdout).ok())
        .map(|credential| credential.status)
        .filter(|status| !status.token.is_empty() || !status.client_key_data.is_empty())
        .ok_or_else(|| Error::Login("the exec plug-in printed no valid credentials".to_owned()))
}

/// Creates a client with fixed credentials. It does not connect yet.
async fn connect(mut config: Config, credentials: Credentials) -> Result<Client, Error> {
    let user = &mut config.auth_info;
    user.exec = None;
    user.token_file = None;
    let token = credentials.token.trim();
    // kube would panic.
    if HeaderValue::from_str(token).is_err() {
        return Err(Error::Login(
            "the token has an invalid character".to_owned(),
        ));
    }
    if !token.is_empty() {
        user.token = Some(token.to_owned().into());
    }
    if !credentials.client_key_data.is_empty() {
        user.client_certificate_data = Some(STANDARD.encode(&credentials.client_certificate_data));
        user.client_key_data = Some(STANDARD.encode(&credentials.client_key_data).into());
    }

    // This reads files, and runs the program of an old `auth-provider`.
    let task = tokio::task::spawn_blocking(|| {
        Client::try_from(config).map_err(|error| match &error {
            kube::Error::Auth(error) => auth_error(error),
            kube::Error::RustlsTls(RustlsTlsError::NoValidNativeRootCA(_)) => Error::NoConfig(
                "it has no `certificate-authority`, and this machine has no root certificates"
                    .to_owned(),
            ),
            kube::Error::RustlsTls(error) => Error::Certificate(error.to_string()),
            kube::Error::ProxyProtocolUnsupported { .. }
            | kube::Error::ProxyProtocolDisabled { .. } => Error::NoConfig(
                "its `proxy-url` must begin with `http://` or `socks5://`".to_owned(),
            ),
            error => auth_error(error),
        })
    });
    match tokio::time::timeout(LOGIN_TIMEOUT, task).await {
        Ok(result) => result.map_err(unexpected_error)?,
        Err(_) => Err(Error::Login(format!(
            "the `auth-provider` did not end within {LOGIN_TIMEOUT:?}"
        ))),
    }
}

/// Converts an authentication error of kube, whose own message can contain the arguments and the
/// output of a program, to one without secrets.
pub(crate) fn auth_error(error: &(dyn std::error::Error + 'static)) -> Error {
    Error::Login(match error.downcast_ref() {
        Some(AuthError::AuthExecRun { out, .. }) => {
            format!("the `auth-provider` failed ({})", out.status)
        }
        _ => error.to_string(),
    })
}
