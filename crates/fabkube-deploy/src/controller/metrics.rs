//! The operator's port: its probes, and its metrics in Prometheus' text format.

use fabkube_reconcile::action::Effect;
use fabkube_reconcile::{Observed, Plan, RunScope};
use http::StatusCode;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use std::convert::Infallible;
use std::fmt::Write;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use time::OffsetDateTime;
use tokio::net::TcpListener;

/// The pause after the listener has failed to accept a connection.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The longest time that a client may keep a connection open.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// The operator's readiness and Prometheus metrics. Clones share the same values.
#[derive(Clone, Default)]
pub(super) struct Metrics {
    values: Arc<Mutex<MetricValues>>,
}

#[derive(Default)]
struct MetricValues {
    /// Whether the network has equalled the files since the operator started.
    is_ready: bool,
    /// The metrics of the last plan, in Prometheus' text format. Empty before the first plan.
    text: String,
}

/// One value of a gauge.
struct Sample {
    /// The labels in braces, or an empty string if there are none.
    labels: String,
    value: u64,
}

/// How many blocks each managed node lacks, in each of its channels.
fn lag_samples(scope: RunScope<'_>, observed: &Observed) -> Vec<Sample> {
    let mut samples = Vec::new();
    for node in scope.managed_nodes() {
        for (channel_name, channel) in &observed.channels {
            if let Some(ledger) = observed.ledger(node, channel_name) {
                samples.push(Sample {
                    labels: format!(r#"{{channel="{channel_name}",member="{}"}}"#, node.key),
                    value: channel.height.saturating_sub(ledger.height),
                });
            }
        }
    }
    samples
}

/// The metrics of a plan and its observation, in Prometheus' text format.
fn render_gauges(scope: RunScope<'_>, observed: &Observed, plan: &Plan) -> String {
    let pending_steps = plan
        .steps
        .iter()
        .filter(|step| step.effect != Effect::None)
        .count();
    let now_seconds = OffsetDateTime::now_utc().unix_timestamp().unsigned_abs();
    let unlabelled = |value: u64| Sample {
        labels: String::new(),
        value,
    };

    let mut text = String::new();
    let mut write_gauge = |short_name: &str, help: &str, samples: &[Sample]| {
        let name = format!("fabkube_operator_{short_name}");
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge");
        for Sample { labels, value } in samples {
            let _ = writeln!(text, "{name}{labels} {value}");
        }
    };

    write_gauge(
        "pending_steps",
        "Steps until the network equals the files.",
        &[unlabelled(pending_steps as u64)],
    );
    write_gauge(
        "blocked_actions",
        "Differences that need a person.",
        &[unlabelled(plan.problems().count() as u64)],
    );
    write_gauge(
        "damaged_ledgers",
        "Nodes and channels that have forked, or have lost data.",
        &[unlabelled(plan.damage.len() as u64)],
    );
    write_gauge(
        "lag_blocks",
        "Blocks that a node lacks.",
        &lag_samples(scope, observed),
    );
    write_gauge(
        "last_plan_timestamp_seconds",
        "When the network was last observed.",
        &[unlabelled(now_seconds)],
    );
    text
}

impl Metrics {
    /// Computes the metrics from the newest plan and its observation. A plan without steps or
    /// problems makes the operator ready for good.
    pub(super) fn update(&self, scope: RunScope<'_>, observed: &Observed, plan: &Plan) {
        let text = render_gauges(scope, observed, plan);
        if let Ok(mut values) = self.values.lock() {
            values.text = text;
            if plan.is_empty() && plan.foreign_rights_problems.is_empty() {
                values.is_ready = true;
            }
        }
    }

    /// Answers `/healthz`, `/readyz` and `/metrics`, and never returns.
    pub(super) async fn serve(self, listener: TcpListener) {
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            };
            let metrics = self.clone();
            let service = service_fn(move |request: http::Request<_>| {
                let response = metrics.response_for(request.uri().path());
                std::future::ready(Ok::<_, Infallible>(response))
            });
            let connection = http1::Builder::new()
                .keep_alive(false)
                .serve_connection(TokioIo::new(stream), service);
            tokio::spawn(tokio::time::timeout(CONNECTION_TIMEOUT, connection));
        }
    }

    fn response_for(&self, path: &str) -> http::Response<String> {
        let (status, text) = match (path, self.values.lock()) {
            ("/metrics", Ok(values)) => (StatusCode::OK, values.text.clone()),
            ("/readyz", Ok(values)) if values.is_ready => (StatusCode::OK, String::new()),
            ("/readyz", _) => (StatusCode::SERVICE_UNAVAILABLE, String::new()),
            ("/healthz", _) => (StatusCode::OK, String::new()),
            _ => (StatusCode::NOT_FOUND, String::new()),
        };
        http::Response::builder()
            .status(status)
            .header("content-type", "text/plain; version=0.0.4")
            .body(text)
            .unwrap_or_default()
    }
}
