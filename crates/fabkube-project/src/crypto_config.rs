//! crypto-config.yaml as cryptogen reads it, and PIVT's external orgs. `network` interprets it.
//! Fields and defaults: fabric `cmd/cryptogen/main.go`.

use fabkube_yaml::Spanned;
use serde::Deserialize;

/// The content of crypto-config.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct CryptoConfig {
    pub orderer_orgs: Vec<Spanned<OrgSpec>>,
    pub peer_orgs: Vec<Spanned<OrgSpec>>,
    /// The peer orgs whose nodes run in another cluster. This key is from PIVT.
    pub external_peer_orgs: Vec<Spanned<ExternalOrg>>,
    /// The ordering orgs whose nodes run in another cluster. This key is from PIVT.
    pub external_orderer_orgs: Vec<Spanned<ExternalOrg>>,
}

/// A peer org or an ordering org in crypto-config.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct OrgSpec {
    pub name: Spanned<String>,
    pub domain: Spanned<String>,
    #[serde(rename = "EnableNodeOUs")]
    pub enable_node_ous: bool,
    #[serde(rename = "CA")]
    pub ca: NodeSpec,
    pub template: Spanned<NodeTemplate>,
    pub specs: Vec<Spanned<NodeSpec>>,
    pub users: Users,
}

/// An entry of an org's `Specs`, which describes one node, or the org's `CA` section.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct NodeSpec {
    pub hostname: Spanned<String>,
    pub common_name: Spanned<String>,
    pub country: Spanned<String>,
    pub province: Spanned<String>,
    pub locality: Spanned<String>,
    pub organizational_unit: Spanned<String>,
    pub street_address: Spanned<String>,
    pub postal_code: Spanned<String>,
    #[serde(rename = "SANS")]
    pub sans: Vec<Spanned<String>>,
    pub public_key_algorithm: Spanned<String>,
}

impl NodeSpec {
    /// The subject attributes that are set, by key. Only those of the CA have an effect, on all
    /// certificates of its org.
    pub fn subject_attributes(&self) -> impl Iterator<Item = (&'static str, &Spanned<String>)> {
        let attributes = [
            ("Country", &self.country),
            ("Province", &self.province),
            ("Locality", &self.locality),
            ("OrganizationalUnit", &self.organizational_unit),
            ("StreetAddress", &self.street_address),
            ("PostalCode", &self.postal_code),
        ];
        attributes
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
    }
}

/// An org's `Template` section, which describes `count` nodes, numbered from `start`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct NodeTemplate {
    pub count: Spanned<i64>,
    pub start: i64,
    pub hostname: Spanned<String>,
    #[serde(rename = "SANS")]
    pub sans: Vec<Spanned<String>>,
    pub public_key_algorithm: Spanned<String>,
}

/// Users of a peer org, in addition to the administrator.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Users {
    pub count: Spanned<i64>,
    pub public_key_algorithm: Spanned<String>,
}

/// An org whose nodes run in another cluster.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ExternalOrg {
    pub name: Spanned<String>,
    pub domain: Spanned<String>,
    pub specs: Vec<Spanned<NodeSpec>>,
}
