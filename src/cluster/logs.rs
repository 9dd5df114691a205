//! The few log lines that explain a problem. They are optional, so failures give no lines.

use super::Cluster;
use kube::api::LogParams;
use kube::core::Request;
use std::time::Duration;

/// Logs come from the pod's machine, which may be the one that is down.
const LOG_DEADLINE: Duration = Duration::from_secs(3);

impl Cluster {
    /// The last warning or error of a peer or an orderer.
    pub async fn last_warning(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
    ) -> Option<String> {
        let lines = self.log(namespace, pod, container).await;
        lines
            .into_iter()
            .rfind(|line| [" WARN ", " ERRO "].iter().any(|it| line.contains(it)))
    }

    /// The first line of a Go panic, or else the last lines.
    pub(super) async fn last_words(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
    ) -> Vec<String> {
        let mut lines = self.log(namespace, pod, container).await;
        match lines.iter().find(|line| line.starts_with("panic: ")) {
            Some(panic) => vec![panic.clone()],
            None => lines.split_off(lines.len().saturating_sub(3)),
        }
    }

    async fn log(&self, namespace: &str, pod: &str, container: &str) -> Vec<String> {
        let selection = LogParams {
            container: Some(container.to_owned()),
            tail_lines: Some(100),
            limit_bytes: Some(1 << 20),
            ..LogParams::default()
        };
        let Ok(request) =
            Request::new(format!("/api/v1/namespaces/{namespace}/pods")).logs(pod, &selection)
        else {
            return Vec::new();
        };
        let Ok(Ok(text)) =
            tokio::time::timeout(LOG_DEADLINE, self.client.request_text(request)).await
        else {
            return Vec::new();
        };
        let lines = text.lines().filter(|line| !line.trim().is_empty());
        lines
            .map(|line| anstream::adapter::strip_str(line).to_string())
            .collect()
    }
}
