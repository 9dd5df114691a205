//! The operations port of a node: version, health and metrics.

use crate::endpoint::{ClientTls, Endpoint};
use crate::http::{Http, HttpResponse};
use crate::{Error, Result};
use hyper::StatusCode;
use serde::Deserialize;
use std::collections::BTreeMap;

/// A client of an operations port. With TLS, only metrics need a client certificate.
pub struct OperationsClient {
    http: Http,
    /// The other ways to connect to the same port, until the node has answered.
    fallbacks: Vec<Http>,
}

impl OperationsClient {
    /// Creates a client, which connects at its first call.
    pub fn new(endpoint: Endpoint) -> Self {
        Self {
            http: Http::new(endpoint),
            fallbacks: Vec::new(),
        }
    }

    /// A client that finds out whether the port has TLS, and which of `tls_choices` it accepts. It
    /// begins with TLS if `endpoint` has that. A node keeps its old settings until it restarts.
    pub fn with_any_scheme(
        endpoint: &Endpoint,
        tls_choices: impl Iterator<Item = ClientTls>,
    ) -> Self {
        let mut choices: Vec<_> = tls_choices.map(Some).collect();
        let position_of_plain = if endpoint.tls.is_some() {
            choices.len()
        } else {
            0
        };
        choices.insert(position_of_plain, None);

        let mut fallbacks: Vec<_> = choices
            .into_iter()
            .map(|tls| {
                Http::new(Endpoint {
                    tls,
                    ..endpoint.clone()
                })
            })
            .collect();
        Self {
            http: fallbacks.remove(0),
            fallbacks,
        }
    }

    async fn get(&mut self, path: &str) -> Result<HttpResponse> {
        let answer = self.http.get(path).await;
        let may_have_other_scheme = match &answer {
            // Go answers a plain request to a TLS port with this status.
            Ok(response) => response.status == StatusCode::BAD_REQUEST,
            Err(error) => matches!(
                error,
                Error::Malformed(_) | Error::Connection(_) | Error::Tls(_)
            ),
        };
        for mut fallback in std::mem::take(&mut self.fallbacks) {
            if may_have_other_scheme
                && let Ok(response) = fallback.get(path).await
                && response.status != StatusCode::BAD_REQUEST
            {
                self.http = fallback;
                return Ok(response);
            }
        }
        answer
    }

    /// The node's version of Fabric: `2.5.16`.
    pub async fn version(&mut self) -> Result<String> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Answer {
            version: String,
        }

        let answer = self.get("/version").await?.error_for_status()?;
        let Answer { version } = answer.json()?;
        Ok(version.trim_start_matches('v').to_owned())
    }

    /// The health checks that fail, each as `component: reason`. An orderer with Kafka writes a
    /// message to each channel's topic for this.
    pub async fn failed_checks(&mut self) -> Result<Vec<String>> {
        #[derive(Deserialize)]
        struct Health {
            failed_checks: Vec<Check>,
        }
        #[derive(Deserialize)]
        struct Check {
            component: String,
            reason: String,
        }

        let response = self.get("/healthz").await?;
        let has_failed_checks = response.status == StatusCode::SERVICE_UNAVAILABLE;
        if !has_failed_checks {
            response.error_for_status()?;
            return Ok(Vec::new());
        }

        let Health { failed_checks } = response.json()?;
        Ok(failed_checks
            .into_iter()
            .map(|check| format!("{}: {}", check.component, check.reason))
            .collect())
    }

    /// Fetches the node's metrics. Fails with [`crate::Error::NotFound`] unless its metrics
    /// provider is Prometheus.
    pub async fn metrics(&mut self) -> Result<NodeMetrics> {
        let body = self.get("/metrics").await?.error_for_status()?.body;
        Ok(NodeMetrics(String::from_utf8_lossy(&body).into_owned()))
    }
}

/// A node's metrics, in Prometheus's text format. They include removed channels until the node
/// restarts.
#[derive(Clone, Debug, Default)]
pub struct NodeMetrics(pub String);

impl NodeMetrics {
    /// The sum of a metric's series that have all these labels, each given as a name and a value.
    pub fn total(&self, metric: &str, labels: &[(&str, &str)]) -> f64 {
        let required_labels: Vec<_> = labels
            .iter()
            .map(|(name, value)| format!("{name}=\"{value}\""))
            .collect();

        let Self(text) = self;
        text.lines()
            .filter_map(|line| {
                // A line reads `NAME{LABEL="TEXT",...} VALUE`, or `NAME VALUE`.
                let (label_list, value) = line.strip_prefix(metric)?.rsplit_once(' ')?;
                // `metric` can also be a prefix of a longer name.
                let is_same_metric = label_list.is_empty() || label_list.starts_with('{');
                let has_label = |required_label: &String| {
                    label_list
                        .split(['{', ',', '}'])
                        .any(|label| label == required_label)
                };
                if is_same_metric && required_labels.iter().all(has_label) {
                    value.parse::<f64>().ok()
                } else {
                    None
                }
            })
            .sum()
    }

    /// The number of blocks in each of the node's ledgers, by channel name.
    pub fn heights(&self) -> BTreeMap<&str, u64> {
        self.by_channel("ledger_blockchain_height").collect()
    }

    /// Whether the orderer is the leader, by channel. Solo, Kafka and followers report nothing.
    pub fn leadership(&self) -> BTreeMap<&str, bool> {
        self.by_channel("consensus_etcdraft_is_leader")
            .chain(self.by_channel("consensus_BFT_is_leader"))
            .map(|(channel, value)| (channel, value == 1))
            .collect()
    }

    /// How many Raft consenters the leader reaches, by channel; 0 without a leader. Fabric 1.4 does
    /// not report it.
    pub fn active_consenters(&self) -> BTreeMap<&str, u64> {
        self.by_channel("consensus_etcdraft_active_nodes").collect()
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "Prometheus writes counts as floats"
    )]
    fn by_channel(&self, metric: &'static str) -> impl Iterator<Item = (&str, u64)> {
        self.0.lines().filter_map(move |line| {
            let rest = line.strip_prefix(metric)?.strip_prefix("{channel=\"")?;
            let (channel, value) = rest.split_once("\"} ")?;
            Some((channel, value.parse::<f64>().ok()? as u64))
        })
    }
}

#[cfg(test)]
#[expect(clippy::float_cmp, reason = "these numbers are exact")]
mod tests {
    use super::*;

    #[test]
    fn total_adds_the_series_with_the_labels() {
        let metrics =
            NodeMetrics("a{x=\"1\",y=\"2\"} 1\na{x=\"1\"} 2\na{xx=\"1\"} 4\na_sum 8\n".into());
        assert_eq!(metrics.total("a", &[("x", "1")]), 3.0);
        assert_eq!(metrics.total("a", &[]), 7.0);
    }

    #[test]
    fn heights_can_have_exponents() {
        let metrics = NodeMetrics("ledger_blockchain_height{channel=\"a\"} 1.234567e+06\n".into());
        assert_eq!(metrics.heights()["a"], 1_234_567);
    }
}
