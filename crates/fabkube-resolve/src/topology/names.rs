//! The names of an org: its short name, its name in Kubernetes, and its MSP ID.

use fabkube_network::{OrgKind, names};
use fabkube_project::configtx::ConfigTx;
use fabkube_project::crypto_config::OrgSpec;

/// An org's `Name` in crypto-config.yaml, or else the first label of its Domain.
pub(super) fn short_name(spec: &OrgSpec) -> &str {
    match spec.name.value.as_str() {
        "" => spec.domain.split('.').next().unwrap_or_default(),
        name => name,
    }
}

/// The name of an org in Kubernetes, which must begin with a letter. If its Name has no Latin
/// letters, the Domain is used.
pub(super) fn default_kubernetes_name(spec: &OrgSpec) -> String {
    let name = names::slug(short_name(spec));
    let name = name.trim_matches('-');
    if name.starts_with(|c: char| c.is_ascii_lowercase()) {
        return name.to_owned();
    }
    if name.is_empty() {
        return names::slug(spec.domain.split('.').next().unwrap_or_default());
    }
    format!("org-{name}")
}

/// The MSP ID of an org: the ID of the organization in configtx.yaml with the org's MSPDir, else
/// `<Name>MSP`.
pub(super) fn msp_id(
    kind: OrgKind,
    domain: &str,
    short_name: &str,
    configtx: Option<&ConfigTx>,
) -> String {
    let cryptogen_msp_dir = format!("{}/msp", kind.dir(domain).to_string_lossy());
    for organization in configtx.into_iter().flat_map(ConfigTx::organizations) {
        let msp_dir = organization.msp_dir.replace('\\', "/");
        let msp_dir = msp_dir.trim_end_matches('/');
        let is_same_org =
            msp_dir == cryptogen_msp_dir || msp_dir.ends_with(&format!("/{cryptogen_msp_dir}"));
        if is_same_org && !organization.id.is_empty() {
            return organization.id.value.clone();
        }
    }
    format!("{short_name}MSP")
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_yaml::Spanned;

    #[test]
    fn every_org_name_maps_to_a_kubernetes_name() {
        let named = |name: &str| {
            default_kubernetes_name(&OrgSpec {
                name: Spanned::without_place(name.to_owned()),
                domain: Spanned::without_place("acme.example.com".to_owned()),
                ..OrgSpec::default()
            })
        };
        assert_eq!(
            ["Org1", "1st Org", "_Org", "组织", ""].map(named),
            ["org1", "org-1st-org", "org", "acme", "acme"]
        );
    }
}
