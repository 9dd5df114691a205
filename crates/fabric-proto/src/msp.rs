//! Package `msp`: principals, identities, and the public part of an org's MSP.

use super::schema::FieldKind::{DynamicBytes, Enum};
use super::schema::{BytesContent, Declared, MajorVersion, messages};
use super::wire::WireFields;
use prost::Message;

/// The `principal_classification` of a principal that is an [`MspRole`].
pub const PRINCIPAL_ROLE: i32 = 0;

/// The `principal_classification` of a principal that is an [`OrganizationUnit`].
pub const PRINCIPAL_ORGANIZATION_UNIT: i32 = 1;

/// The `principal_classification` of a principal that is a [`SerializedIdentity`].
pub const PRINCIPAL_IDENTITY: i32 = 2;

/// `MSPConfig.type` of an MSP with certificates.
pub const MSP_FABRIC: i32 = 0;

/// `MSPConfig.type` of an Idemix MSP.
pub const MSP_IDEMIX: i32 = 1;

messages! {
    MspPrincipal = "common.MSPPrincipal" {
        1 principal_classification: i32, json(Enum(&["ROLE", "ORGANIZATION_UNIT", "IDENTITY", "ANONYMITY", "COMBINED"]));
        2 principal: Vec<u8>, json(DynamicBytes(principal_content));
    }

    MspRole = "common.MSPRole" {
        1 msp_identifier: String;
        2 role: i32, json(Enum(&["MEMBER", "ADMIN", "CLIENT", "PEER", "ORDERER"]));
    }

    OrganizationUnit = "common.OrganizationUnit" {
        1 msp_identifier: String;
        2 organizational_unit_identifier: String;
        3 certifiers_identifier: Vec<u8>;
    }

    SerializedIdentity = "msp.SerializedIdentity" {
        1 mspid: String;
        /// The identity's certificate as PEM, unless its MSP uses Idemix.
        2 id_bytes: Vec<u8>;
    }

    MspConfig = "msp.MSPConfig" {
        1 r#type: i32;
        2 config: Vec<u8>, json(DynamicBytes(config_content));
    }

    FabricMspConfig = "msp.FabricMSPConfig" {
        /// The MSP ID.
        1 name: String;
        2 root_certs: Vec<Vec<u8>>;
        3 intermediate_certs: Vec<Vec<u8>>;
        4 admins: Vec<Vec<u8>>;
        5 revocation_list: Vec<Vec<u8>>;
        /// The identity with which a local MSP signs. It is never set in a channel.
        6 signing_identity: Option<SigningIdentityInfo>;
        7 organizational_unit_identifiers: Vec<FabricOuIdentifier>;
        8 crypto_config: Option<FabricCryptoConfig>;
        9 tls_root_certs: Vec<Vec<u8>>;
        10 tls_intermediate_certs: Vec<Vec<u8>>;
        11 fabric_node_ous: Option<FabricNodeOus>;
    }

    SigningIdentityInfo = "msp.SigningIdentityInfo", part() {
        1 public_signer: Vec<u8>;
        2 private_signer: Option<KeyInfo>;
    }

    KeyInfo = "msp.KeyInfo", part() {
        1 key_identifier: String;
        2 key_material: Vec<u8>;
    }

    FabricOuIdentifier = "msp.FabricOUIdentifier", part() {
        1 certificate: Vec<u8>;
        2 organizational_unit_identifier: String;
    }

    FabricCryptoConfig = "msp.FabricCryptoConfig", part() {
        1 signature_hash_family: String;
        2 identity_identifier_hash_function: String;
    }

    FabricNodeOus = "msp.FabricNodeOUs", part() {
        1 enable: bool;
        2 client_ou_identifier: Option<FabricOuIdentifier>;
        3 peer_ou_identifier: Option<FabricOuIdentifier>;
        4 admin_ou_identifier: Option<FabricOuIdentifier>;
        5 orderer_ou_identifier: Option<FabricOuIdentifier>;
    }

    IdemixMspConfig = "msp.IdemixMSPConfig" {
        1 name: String;
        /// The issuer's public key.
        2 ipk: Vec<u8>;
        /// The credential with which a local MSP signs. It contains a secret key, so it is never
        /// set in a channel.
        3 signer: Option<IdemixMspSignerConfig>;
        4 revocation_pk: Vec<u8>;
        5 epoch: i64;
    }

    IdemixMspSignerConfig = "msp.IdemixMSPSignerConfig", part() {
        1 cred: Vec<u8>;
        2 sk: Vec<u8>;
        3 organizational_unit_identifier: String;
        4 role: i32;
        5 enrollment_id: String;
        6 credential_revocation_information: Vec<u8>;
    }
}

impl MspConfig {
    /// Decodes the configuration of an MSP with certificates. `None` for other types, or if it is
    /// invalid.
    pub fn fabric_config(&self) -> Option<FabricMspConfig> {
        if self.r#type != MSP_FABRIC {
            return None;
        }
        FabricMspConfig::decode(self.config.as_slice()).ok()
    }
}

impl FabricMspConfig {
    /// The MSP's lists of certificates: roots, intermediates, administrators, TLS roots and TLS
    /// intermediates.
    pub fn certificates_mut(&mut self) -> [&mut Vec<Vec<u8>>; 5] {
        [
            &mut self.root_certs,
            &mut self.intermediate_certs,
            &mut self.admins,
            &mut self.tls_root_certs,
            &mut self.tls_intermediate_certs,
        ]
    }

    /// All organizational units, including those of roles.
    pub fn ou_identifiers(&self) -> impl Iterator<Item = &FabricOuIdentifier> {
        let role_ous = self.fabric_node_ous.iter().flat_map(|node_ous| {
            [
                &node_ous.client_ou_identifier,
                &node_ous.peer_ou_identifier,
                &node_ous.admin_ou_identifier,
                &node_ous.orderer_ou_identifier,
            ]
        });
        self.organizational_unit_identifiers
            .iter()
            .chain(role_ous.flatten())
    }

    /// All organizational units, including those of roles.
    pub fn ou_identifiers_mut(&mut self) -> impl Iterator<Item = &mut FabricOuIdentifier> {
        let role_ous = self.fabric_node_ous.iter_mut().flat_map(|node_ous| {
            [
                &mut node_ous.client_ou_identifier,
                &mut node_ous.peer_ou_identifier,
                &mut node_ous.admin_ou_identifier,
                &mut node_ous.orderer_ou_identifier,
            ]
        });
        self.organizational_unit_identifiers
            .iter_mut()
            .chain(role_ous.flatten())
    }
}

fn principal_content(principal: &WireFields<'_>, _: MajorVersion) -> BytesContent {
    match principal.int32(1) {
        PRINCIPAL_ROLE => BytesContent::Message(MspRole::schema),
        PRINCIPAL_ORGANIZATION_UNIT => BytesContent::Message(OrganizationUnit::schema),
        PRINCIPAL_IDENTITY => BytesContent::Message(SerializedIdentity::schema),
        _ => BytesContent::Refused("the principal is not a role, a unit or an identity"),
    }
}

fn config_content(msp: &WireFields<'_>, _: MajorVersion) -> BytesContent {
    match msp.int32(1) {
        MSP_FABRIC => BytesContent::Message(FabricMspConfig::schema),
        MSP_IDEMIX => BytesContent::Message(IdemixMspConfig::schema),
        _ => BytesContent::Refused("the MSP's type is neither bccsp nor idemix"),
    }
}
