//! The input of the encoder.

use crate::crypto::PublicMaterial;
use fabkube_model::network::Network;

pub use fabkube_model::project::AddressForm;

/// The input for encoding a configuration.
#[derive(Clone, Copy)]
pub(crate) struct Encoding<'a> {
    pub network: &'a Network,
    pub public: &'a PublicMaterial,
    pub hosts: AddressForm,
}

impl<'a> Encoding<'a> {
    pub(crate) fn new(
        network: &'a Network,
        public: &'a PublicMaterial,
        hosts: AddressForm,
    ) -> Self {
        Self {
            network,
            public,
            hosts,
        }
    }
}
