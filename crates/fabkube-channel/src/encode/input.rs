//! The input of the encoder.

use fabkube_crypto::PublicMaterial;
use fabkube_network::Network;

pub use fabkube_project::AddressForm;

/// The input for encoding a channel's configuration: the network, its certificates, and the form of
/// addresses.
#[derive(Clone, Copy)]
pub struct EncodingInput<'a> {
    pub network: &'a Network,
    /// The certificates and MSP folders of the network's orgs, without private keys.
    pub public_material: &'a PublicMaterial,
    /// Whether addresses are encoded as deployed or as written in the files.
    pub address_form: AddressForm,
}

impl<'a> EncodingInput<'a> {
    pub fn new(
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
