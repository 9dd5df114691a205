//! How a node or the gateway of an org is reached from outside the cluster.

use crate::{HostPort, Labels, Listener, SessionAffinity, addresses};
use fabkube_diagnostics::Place;
use fabkube_project::choices::TrafficPolicy;
use serde::Serialize;
use std::collections::BTreeMap;

/// How a node, a gateway or a Fabric CA is reached from outside the cluster.
#[derive(Clone, Debug, Serialize)]
pub struct Exposure {
    /// The name of its Service, Ingress or TLSRoute: `<node>-external`.
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    /// Selects the pods of its own Service.
    pub selector: Labels,
    /// The kind of object that exposes it, with the settings of that kind.
    pub exposed_by: ExposedBy,
    /// The external host; `None` if it is not declared.
    pub host: Option<String>,
    /// The gRPC port, and the port between orderers if it is separate. Never administration or
    /// operations.
    pub ports: Vec<ExposedPort>,
    pub annotations: BTreeMap<String, String>,
    /// Where the user declared it.
    #[serde(skip)]
    pub place: Place,
}

/// The kind of exposure.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum ExposedBy {
    /// A Service with a port on every machine.
    NodePort {
        selected_pods: SelectedPods,
        session_affinity: Option<SessionAffinity>,
        traffic_policy: Option<TrafficPolicy>,
    },
    /// A Service with a load balancer in front of the cluster.
    LoadBalancer {
        selected_pods: SelectedPods,
        session_affinity: Option<SessionAffinity>,
        traffic_policy: Option<TrafficPolicy>,
        class: Option<String>,
        source_ranges: Vec<String>,
    },
    /// An Ingress, whose controller forwards TLS by host name.
    Ingress {
        class: Option<String>,
        backend: Backend,
    },
    /// A TLSRoute, whose Gateway (of the Gateway API) forwards TLS by host name.
    TlsRoute {
        parent: RouteParent,
        backend: Backend,
    },
}

/// Which pods a Service leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum SelectedPods {
    /// All pods, ready or not: a peer becomes ready only after it has joined a channel.
    All,
    /// Only pods that are ready.
    Ready,
}

/// The Service in the cluster that an Ingress or a route leads to.
#[derive(Clone, Debug, Serialize)]
pub struct Backend {
    pub service: String,
    pub port: u16,
}

/// The Gateway (of the Gateway API) that a TLSRoute attaches to.
#[derive(Clone, Debug, Serialize)]
pub struct RouteParent {
    pub name: String,
    pub namespace: Option<String>,
    /// The name of the Gateway's listener (`sectionName`); `None` for all listeners.
    pub section: Option<String>,
}

/// A listener that is reached from outside.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ExposedPort {
    pub listener: Listener,
    /// The port of the Service in the cluster.
    pub service_port: u16,
    /// The port on the cluster's machines, if one is declared or allocated.
    pub node_port: Option<u16>,
    /// The port that clients outside the cluster dial.
    pub port: u16,
}

impl Exposure {
    /// The external address of a listener, if it is declared.
    pub fn address(&self, listener: Listener) -> Option<HostPort> {
        let port = self.ports.iter().find(|port| port.listener == listener)?;
        Some(HostPort::new(self.host.clone()?, port.port))
    }

    /// Whether `host` is the external host, ignoring case and a final dot.
    pub fn has_host(&self, host: &str) -> bool {
        self.host.as_deref().is_some_and(|external_host| {
            addresses::normalize_host(external_host) == addresses::normalize_host(host)
        })
    }
}
