//! The addresses of orderers and anchor peers in a channel's configuration.

use crate::{HostPort, NodeId};
use fabkube_project::AddressForm;
use serde::Serialize;

/// An address in the channel's configuration, in all its forms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Address {
    /// The address as the user wrote it in configtx.yaml.
    pub written: HostPort,
    /// The address inside the cluster.
    pub in_cluster: HostPort,
    /// The external address of the node, if it is declared.
    pub external: Option<HostPort>,
    /// The node at this address; `None` if it does not belong to this network.
    pub node: Option<NodeId>,
}

impl Address {
    /// The host and port in the given form: as deployed, or as written.
    pub fn host_port(&self, form: AddressForm) -> &HostPort {
        match form {
            AddressForm::Deployed => self.deployed_host_port(),
            AddressForm::AsWritten => &self.written,
        }
    }

    /// The address in the configuration of a deployed channel: the external one if there is one,
    /// and otherwise the one inside the cluster.
    pub fn deployed_host_port(&self) -> &HostPort {
        self.external.as_ref().unwrap_or(&self.in_cluster)
    }
}
