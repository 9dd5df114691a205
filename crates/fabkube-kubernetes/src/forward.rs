//! Connections to pods through the API server, without a local port.

use crate::Cluster;
use fabric_client::Error;
use fabric_client::endpoint::{Connection, Dialer};
use futures_util::future::BoxFuture;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use std::sync::Arc;
use std::time::Duration;

/// The time limit for opening a port-forward. It is shorter than the deadline of a call, which
/// would blame the node for a stalled API server.
const DIAL_DEADLINE: Duration = Duration::from_secs(8);

/// A dialer that opens a port-forward for each connection, so it also reaches a pod that was
/// replaced.
struct PortForwardDialer {
    cluster: Cluster,
    pods: Api<Pod>,
    pod: String,
    port: u16,
}

impl Cluster {
    /// Returns a dialer that connects to a port of a pod through the API server. Does not connect
    /// yet.
    pub fn port_forward_dialer(&self, namespace: &str, pod: String, port: u16) -> Arc<dyn Dialer> {
        Arc::new(PortForwardDialer {
            cluster: self.clone(),
            pods: Api::namespaced(self.client.clone(), namespace),
            pod,
            port,
        })
    }
}

impl Dialer for PortForwardDialer {
    fn dial(&self) -> BoxFuture<'_, fabric_client::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let description = format!("forwarding {}:{}", self.pod, self.port);
            let ports = [self.port];
            let request = self.pods.portforward(&self.pod, &ports);
            let open_forwarder = self.cluster.with_deadline(&description, request);
            let Ok(forwarder_result) = tokio::time::timeout(DIAL_DEADLINE, open_forwarder).await
            else {
                let reason = "a port-forward gets no answer".to_owned();
                return Err(self.no_route_error(self.cluster.unreachable_error(reason)));
            };

            let stream = forwarder_result
                .map_err(|error| self.no_route_error(error))?
                .take_stream(self.port)
                .ok_or_else(|| Error::NoRoute("the port-forward has no stream".to_owned()))?;
            Ok(Box::new(stream) as Box<dyn Connection>)
        })
    }
}

impl PortForwardDialer {
    fn no_route_error(&self, error: crate::Error) -> Error {
        let namespace = self.pods.namespace().unwrap_or_default();
        let pod = format!("`{namespace}/{}`", self.pod);
        Error::NoRoute(match error {
            crate::Error::Forbidden(_) => {
                format!("no permission to `get` and `create` `pods/portforward` for {pod}")
            }
            crate::Error::NotFound(_) => format!("the pod {pod} does not run"),
            error => error.to_string(),
        })
    }
}
