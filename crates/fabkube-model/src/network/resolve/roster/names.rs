//! The names of an org: its short name, its name in Kubernetes, and its MSP ID.

use super::orgs::OrgExpander;
use crate::diag::Code;
use crate::input::configtx::ConfigTx;
use crate::input::crypto_config::OrgSpec;
use crate::input::given;
use crate::network::{OrgKind, names};
use crate::yaml::Spanned;

impl OrgExpander<'_> {
    /// The name of an org in values.yaml.
    fn wanted_name(&self, spec: &OrgSpec) -> Option<&Spanned<String>> {
        let orgs = &self.cx.inputs.values.settings.orgs;
        let name = &orgs.get(&spec.domain.value)?.name;
        Some(name).filter(|name| given(name))
    }

    fn namespace_of(&self, spec: &OrgSpec) -> Option<&str> {
        self.placement.namespace(short_name(spec), &spec.domain)
    }

    /// Whether an ordering org would have the name of a peer org in its namespace: some companies
    /// use one Name for both.
    fn is_name_of_peer_org(&self, name: &str) -> bool {
        let peer_orgs = &self.cx.inputs.crypto_config.peer_orgs;
        self.kind == OrgKind::Orderer
            && peer_orgs.iter().any(|peer_org| {
                let its_name = self
                    .wanted_name(peer_org)
                    .map_or_else(|| object_name(peer_org), |name| name.value.clone());
                its_name == name && self.namespace_of(peer_org) == self.namespace_of(self.spec)
            })
    }

    /// The org's name in Kubernetes: from values.yaml, or else from its Name. An ordering org gets
    /// the suffix `-orderer` if a peer org in its namespace has that name. Reports an invalid name.
    pub(super) fn org_name(&self, short_name: &str) -> String {
        let domain = &self.spec.domain.value;
        let (mut name, place) = match self.wanted_name(self.spec) {
            Some(wanted) => (wanted.value.clone(), &wanted.place),
            None => (object_name(self.spec), self.place()),
        };
        if self.is_name_of_peer_org(&name) {
            name.push_str("-orderer");
        }
        if let Err(reason) = names::check_label(&name, names::LABEL_LIMIT) {
            let message =
                format!("invalid Kubernetes name `{name}` for the org `{short_name}`: {reason}");
            let help =
                format!("set another name in values.yaml: `orgs: {{{domain}: {{name: org1}}}}`");
            self.cx
                .report_at(Code::InvalidOrgName, place, message, help);
        }
        name
    }
}

/// An org's `Name` in crypto-config.yaml, or else the first label of its Domain.
pub(super) fn short_name(spec: &OrgSpec) -> &str {
    match spec.name.value.as_str() {
        "" => spec.domain.split('.').next().unwrap_or_default(),
        name => name,
    }
}

/// The name of an org in Kubernetes, which must begin with a letter. If its Name has no Latin
/// letters, the Domain is used.
fn object_name(spec: &OrgSpec) -> String {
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
    let end = format!("{}/msp", kind.dir(domain).to_string_lossy());
    for candidate in configtx.into_iter().flat_map(ConfigTx::organizations) {
        let dir = candidate.msp_dir.replace('\\', "/");
        let dir = dir.trim_end_matches('/');
        if given(&candidate.id) && (dir == end || dir.ends_with(&format!("/{end}"))) {
            return candidate.id.value.clone();
        }
    }
    format!("{short_name}MSP")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_org_name_maps_to_a_kubernetes_name() {
        let named = |name: &str| {
            object_name(&OrgSpec {
                name: Spanned::nowhere(name.to_owned()),
                domain: Spanned::nowhere("acme.example.com".to_owned()),
                ..OrgSpec::default()
            })
        };
        assert_eq!(
            ["Org1", "1st Org", "_Org", "组织", ""].map(named),
            ["org1", "org-1st-org", "org", "acme", "acme"]
        );
    }
}
