//! The ports of containers, and how Services lead to them.

use serde::{Deserialize, Serialize};

/// A listener of a container; the word is the name of its port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Listener {
    Grpc,
    Chaincode,
    /// Where orderers reach each other, if not at their gRPC port.
    Cluster,
    Admin,
    Operations,
    /// The API of a Fabric CA.
    Https,
}

impl Listener {
    /// The name of its container port.
    pub fn as_str(self) -> &'static str {
        match self {
            Listener::Grpc => "grpc",
            Listener::Chaincode => "chaincode",
            Listener::Cluster => "cluster",
            Listener::Admin => "admin",
            Listener::Operations => "operations",
            Listener::Https => "https",
        }
    }
}

/// A named container port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Port {
    pub name: Listener,
    pub port: u16,
}

/// A port of a Service and the container port that it leads to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ServicePort {
    pub name: String,
    pub port: u16,
    pub target: Listener,
}

impl ServicePort {
    /// The number of the Service port in `ports` that leads to `listener`, if there is one.
    pub fn number_for_listener(listener: Listener, ports: &[Self]) -> Option<u16> {
        let port = ports.iter().find(|port| port.target == listener)?;
        Some(port.port)
    }
}

/// The session affinity of a Service: connections from one client address go to one pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct SessionAffinity {
    /// How long a client stays with its pod after a connection.
    pub timeout_seconds: u32,
}
