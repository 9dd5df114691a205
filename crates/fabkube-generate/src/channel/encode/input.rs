//! The input of the encoder.

use crate::crypto::PublicMaterial;
use fabkube_model::network::{Address, HostPort, Network};

/// The form of addresses in a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hosts {
    /// As deployed by `render`.
    Deployed,
    /// As written by the user. configtxgen uses these.
    AsWritten,
}

impl Hosts {
    pub(super) fn of(self, address: &Address) -> &HostPort {
        match self {
            Hosts::Deployed => address.deployed(),
            Hosts::AsWritten => &address.written,
        }
    }
}

/// The input for encoding a configuration.
#[derive(Clone, Copy)]
pub struct Encoding<'a> {
    pub network: &'a Network,
    pub public: &'a PublicMaterial,
    pub hosts: Hosts,
}
