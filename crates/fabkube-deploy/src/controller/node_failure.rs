//! The error of a call to a peer or an orderer.

use fabkube_desired::DesiredNode;

/// A failed call, with the node that was called.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{node}: {error}")]
pub struct NodeFailure {
    pub node: String,
    pub error: fabric_client::Error,
}

impl NodeFailure {
    pub fn new(node: &DesiredNode, error: fabric_client::Error) -> Self {
        Self {
            node: node.key.name.clone(),
            error,
        }
    }
}
