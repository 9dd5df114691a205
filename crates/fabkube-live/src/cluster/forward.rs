//! Connections to pods through the API server, without a local port.

use super::Cluster;
use fabric_client::{Connection, Dialer, Error};
use futures_util::future::BoxFuture;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use std::sync::Arc;
use std::time::Duration;

/// Shorter than the deadline of a call, which would blame the node for a stalled API server.
const DIAL_DEADLINE: Duration = Duration::from_secs(8);

/// Opens a port-forward for each connection, so it also reaches a pod that was replaced.
struct Forward {
    cluster: Cluster,
    pods: Api<Pod>,
    pod: String,
    port: u16,
}

impl Cluster {
    /// A dialer for a port of a pod.
    pub fn forward(&self, namespace: &str, pod: String, port: u16) -> Arc<dyn Dialer> {
        Arc::new(Forward {
            cluster: self.clone(),
            pods: Api::namespaced(self.client.clone(), namespace),
            pod,
            port,
        })
    }
}

impl Dialer for Forward {
    fn dial(&self) -> BoxFuture<'_, fabric_client::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let (what, ports) = (
                format!("forwarding {}:{}", self.pod, self.port),
                [self.port],
            );
            let opening = self
                .cluster
                .in_time(&what, self.pods.portforward(&self.pod, &ports));
            let late = || {
                self.cluster
                    .unreachable("a port-forward gets no answer".to_owned())
            };
            let opened = tokio::time::timeout(DIAL_DEADLINE, opening)
                .await
                .unwrap_or_else(|_| Err(late()));
            let stream = opened
                .map_err(|error| self.error(error))?
                .take_stream(self.port);
            let stream = stream
                .ok_or_else(|| Error::NoRoute("the port-forward has no stream".to_owned()))?;
            Ok(Box::new(stream) as _)
        })
    }
}

impl Forward {
    fn error(&self, error: super::Error) -> Error {
        let pod = format!(
            "`{}/{}`",
            self.pods.namespace().unwrap_or_default(),
            self.pod
        );
        Error::NoRoute(match error {
            super::Error::Forbidden(_) => {
                format!("no permission to `get` and `create` `pods/portforward` for {pod}")
            }
            super::Error::NotFound(_) => format!("the pod {pod} does not run"),
            error => error.to_string(),
        })
    }
}
