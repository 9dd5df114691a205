//! The bundle: everything that a pod that runs fabkube knows about the user's files. It is kept in
//! ConfigMaps, and contains no secrets.

use super::{Desired, ManifestChecksums, PlanFacts};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_channel::DesiredConfig;
use fabkube_diagnostics::Place;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The version of the bundle's JSON format. Each change of its shape needs a new number, so that an
/// older image refuses the bundle, and does not overlook a part of it.
const FORMAT_VERSION: u64 = 4;

/// The first format that was released. Each field that was added since has a default.
const OLDEST_FORMAT_VERSION: u64 = 2;

/// The channel configurations, genesis artifacts and chaincode packages that actions send to nodes.
#[derive(Clone, Debug, Default)]
pub struct Payload {
    /// The configuration of each channel as the files define it, by channel name.
    pub configs: BTreeMap<String, DesiredConfig>,
    /// Each channel's genesis block, or the `ConfigUpdate` that creates the channel, by channel
    /// name.
    pub genesis_artifacts: BTreeMap<String, Vec<u8>>,
    /// The bytes of each chaincode install package, by package ID.
    pub packages: BTreeMap<String, Arc<[u8]>>,
}

/// The desired network, with the facts to plan changes and the data to carry them out.
#[derive(Clone)]
pub struct Bundle {
    pub desired: Desired,
    pub facts: PlanFacts,
    pub payload: Payload,
}

/// A [`Bundle`] as agents get it, with the digests and certificates that other runs read from the
/// project.
#[derive(Clone)]
pub struct AgentBundle {
    pub bundle: Bundle,
    pub checksums: ManifestChecksums,
    /// The certificates of each org, by [`super::DesiredOrg::name`].
    pub certificates: BTreeMap<String, OrgCertificates>,
    /// The checksum of the whole network's bundle, of which an agent gets only a part. Agents with
    /// the same one have the same files.
    pub files_checksum: String,
    /// The names of the external Services that the agent deletes in its namespace.
    pub closed_services: Vec<String>,
}

/// The certificates by which an agent recognizes the nodes and the administrator of an org.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OrgCertificates {
    /// The certificates of the org's TLS CAs, as PEM.
    pub tls_roots: String,
    /// The [`super::digest`] of the administrator's certificate.
    pub admin_digest: String,
}

/// The JSON of a bundle. Its last three maps are those of [`Payload`], in base64.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct BundleJson {
    format: u64,
    #[serde(default)]
    files_checksum: String,
    #[serde(default)]
    closed_services: Vec<String>,
    network: Desired,
    facts: PlanFacts,
    checksums: ManifestChecksums,
    certificates: BTreeMap<String, OrgCertificates>,
    configs: BTreeMap<String, String>,
    genesis_artifacts: BTreeMap<String, String>,
    packages: BTreeMap<String, String>,
}

impl AgentBundle {
    /// The JSON of everything except the payload, on one line.
    pub fn network_json(&self) -> Vec<u8> {
        let Bundle { desired, facts, .. } = &self.bundle;
        serde_json::to_vec(&(desired, facts, &self.checksums, &self.certificates))
            .unwrap_or_default()
    }

    /// Serializes the bundle as JSON with a line for each value, so that reviewers can read its
    /// diffs.
    pub fn into_text(self) -> String {
        let payload = self.bundle.payload;
        let json = BundleJson {
            format: FORMAT_VERSION,
            files_checksum: self.files_checksum,
            closed_services: self.closed_services,
            network: self.bundle.desired,
            facts: self.bundle.facts,
            checksums: self.checksums,
            certificates: self.certificates,
            configs: encode_base64_values(
                payload
                    .configs
                    .into_iter()
                    .map(|(channel, config)| (channel, config.to_bytes())),
            ),
            genesis_artifacts: encode_base64_values(payload.genesis_artifacts),
            packages: encode_base64_values(payload.packages),
        };
        serde_json::to_string_pretty(&json).unwrap_or_default() + "\n"
    }

    /// Parses the result of [`Self::into_text`]. `None` if the text is invalid, or if a newer
    /// fabkube has written it in another format.
    pub fn from_text(text: &str) -> Option<Self> {
        let json: BundleJson = serde_json::from_str(text).ok()?;
        if !(OLDEST_FORMAT_VERSION..=FORMAT_VERSION).contains(&json.format) {
            return None;
        }

        let configs = decode_base64_values::<Vec<u8>>(json.configs)?
            .into_iter()
            .map(|(channel, bytes)| {
                let config = DesiredConfig::read(&bytes, &Place::default())?;
                Some((channel, config))
            });
        let payload = Payload {
            configs: configs.collect::<Option<_>>()?,
            genesis_artifacts: decode_base64_values(json.genesis_artifacts)?,
            packages: decode_base64_values(json.packages)?,
        };
        Some(Self {
            bundle: Bundle {
                desired: json.network,
                facts: json.facts,
                payload,
            },
            checksums: json.checksums,
            certificates: json.certificates,
            files_checksum: json.files_checksum,
            closed_services: json.closed_services,
        })
    }
}

fn encode_base64_values(
    entries: impl IntoIterator<Item = (String, impl AsRef<[u8]>)>,
) -> BTreeMap<String, String> {
    entries
        .into_iter()
        .map(|(key, bytes)| (key, BASE64_STANDARD.encode(bytes)))
        .collect()
}

fn decode_base64_values<T: From<Vec<u8>>>(
    entries: BTreeMap<String, String>,
) -> Option<BTreeMap<String, T>> {
    entries
        .into_iter()
        .map(|(key, text)| Some((key, BASE64_STANDARD.decode(text).ok()?.into())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_shape_has_another_number() {
        let examples = &[
            ("version", "2.5.16"),
            ("signingKeys", "a/b"),
            ("secrets", "a/b"),
            ("installs", "a/b"),
            ("byWorkload", "a/b"),
        ];
        let shape = fabkube_yaml::shape_with_examples::<BundleJson>(examples).unwrap();
        let digest = super::super::digest(format!("{shape:?}").as_bytes());
        assert_eq!(
            (FORMAT_VERSION, digest.as_str()),
            (4, "b4b7d099914018a7bb55"),
            "a shape that differs from that of `main` needs the next `FORMAT_VERSION`"
        );
    }
}
