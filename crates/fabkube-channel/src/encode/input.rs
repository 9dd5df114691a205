//! The input of the encoder.

use crate::crypto::PublicMaterial;
use fabkube_model::network::Network;

pub use fabkube_model::project::AddressForm;

/// The input for encoding a channel's configuration: the network, its certificates, and the form of
/// addresses.
#[derive(Clone, Copy)]
pub(crate) struct EncodingInput<'a> {
    pub network: &'a Network,
    /// The certificates and MSP folders of the network's orgs, without private keys.
    pub public_material: &'a PublicMaterial,
    /// Whether addresses are encoded as deployed or as written in the files.
    pub address_form: AddressForm,
}

impl<'a> EncodingInput<'a> {
    pub(crate) fn new(
        network: &'a Network,
        public_material: &'a PublicMaterial,
        address_form: AddressForm,
    ) -> Self {
        Self {
            network,
            public_material,
            address_form,
        }
    }
}
