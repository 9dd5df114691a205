//! Finds the orgs in a configuration, with their MSPs and CAs.

use crate::crypto::{MspFolder, PemFile, key_fingerprint};
use fabkube_model::network::{MemberOrg, MspVersion};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::Capabilities;
use fabric_proto::msp::{FabricMspConfig, IdemixMspConfig, MSP_IDEMIX, MspConfig};
use prost::Message;
use std::collections::BTreeSet;

/// Finds an org by its MSP ID, because its group can have any name.
pub fn stored_msp(
    group: &ConfigGroup,
    section: &[&str],
    org: &MemberOrg,
) -> Option<FabricMspConfig> {
    let section = group.at(section)?;
    // Usually, the group has the org's name. Trying it first avoids decoding all others.
    let named = section.groups.get(&org.name);
    named
        .into_iter()
        .chain(section.groups.values())
        .filter_map(msp_of)
        .find(|msp| msp.name == org.msp_id)
}

/// An org's CAs in a block.
#[derive(Debug)]
pub struct KnownRoots {
    pub msp_id: String,
    roots: Vec<Vec<u8>>,
    tls_roots: Vec<Vec<u8>>,
}

impl KnownRoots {
    pub(in crate::channel) fn of(msp: FabricMspConfig) -> Self {
        Self {
            msp_id: msp.name,
            roots: msp.root_certs,
            tls_roots: msp.tls_root_certs,
        }
    }

    /// The kinds of CAs of which a block and an MSP folder have none in common. `former` has the
    /// fingerprints of the CAs that the org has replaced.
    pub fn others_than(&self, folder: &MspFolder, former: &[String]) -> Vec<&'static str> {
        let kinds = [
            ("CA", &self.roots, &folder.cacerts),
            ("TLS CA", &self.tls_roots, &folder.tlscacerts),
        ];
        let are_others = |(_, known, here): &(_, &Vec<Vec<u8>>, &Vec<PemFile>)| {
            let here = here.iter().map(|file| key_of(&file.bytes));
            let former = former.iter().cloned().map(String::into_bytes);
            let here: BTreeSet<Vec<u8>> = here.chain(former).collect();
            !known.is_empty() && known.iter().all(|root| !here.contains(&key_of(root)))
        };
        kinds
            .into_iter()
            .filter(are_others)
            .map(|(kind, ..)| kind)
            .collect()
    }
}

/// The CAs of all orgs in a block.
pub fn known_roots(group: &ConfigGroup) -> Vec<KnownRoots> {
    let sections = sections(group);
    let sections = sections.iter().filter_map(|path| group.at(path));
    sections
        .flat_map(|section| section.groups.values())
        .filter_map(msp_of)
        .map(KnownRoots::of)
        .collect()
}

/// How the nodes of a channel read its MSPs.
pub fn msp_version(root: &ConfigGroup) -> MspVersion {
    let found: Capabilities = root.value("Capabilities").unwrap_or_default();
    MspVersion::of(found.capabilities.keys().map(String::as_str))
}

/// The MSP in an org's group.
pub fn msp_of(group: &ConfigGroup) -> Option<FabricMspConfig> {
    group.value::<MspConfig>("MSP")?.fabric()
}

/// The MSP ID of an org's group, for every type of MSP.
pub fn msp_id_of(group: &ConfigGroup) -> Option<String> {
    let config: MspConfig = group.value("MSP")?;
    match config.r#type {
        MSP_IDEMIX => Some(IdemixMspConfig::decode(config.config.as_slice()).ok()?.name),
        _ => Some(config.fabric()?.name),
    }
}

/// The paths below `/Channel` of the groups that contain orgs.
pub fn sections(group: &ConfigGroup) -> Vec<Vec<String>> {
    let has = |name: &&str| group.groups.contains_key(*name);
    let consortiums = group
        .groups
        .get("Consortiums")
        .into_iter()
        .flat_map(|consortiums| consortiums.groups.keys());
    let consortiums = consortiums.map(|name| vec!["Consortiums".to_owned(), name.clone()]);
    ["Orderer", "Application"]
        .into_iter()
        .filter(has)
        .map(|name| vec![name.to_owned()])
        .chain(consortiums)
        .collect()
}

/// A certificate's public key. Returns the bytes themselves if they are not a certificate.
pub fn key_of(certificate: &[u8]) -> Vec<u8> {
    key_fingerprint(certificate).map_or_else(|| certificate.to_vec(), String::into_bytes)
}
