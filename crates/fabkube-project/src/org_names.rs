//! Users can name an org in values.yaml by its Name, its Domain or its names in configtx.yaml. This
//! module replaces them by the Domain.

use crate::configtx::ConfigTx;
use crate::crypto_config::CryptoConfig;
use crate::values::{Sources, Values};
use fabkube_diagnostics::{Problems, Stop};

/// An org and all its names.
struct OrgNames<'a> {
    domain: &'a str,
    names: Vec<&'a str>,
}

/// Replaces names of orgs by Domains, in the maps of values that have orgs as keys. Skips ambiguous
/// names. `values` are those of the `sources`.
pub(crate) fn replace_aliases_with_domains(
    values: &mut Values,
    sources: &Sources,
    crypto_config: &CryptoConfig,
    configtx: Option<&ConfigTx>,
) -> Result<(), Stop> {
    let orgs: Vec<OrgNames> = crypto_config
        .orderer_orgs
        .iter()
        .chain(&crypto_config.peer_orgs)
        .map(|org| {
            let domain = org.domain.as_str();
            let first_domain_label = domain.split('.').next().unwrap_or_default();
            let name = crate::non_empty_or(&org.name, first_domain_label);
            let mut names = vec![domain, name];
            if let Some(configtx) = configtx {
                names.extend(names_in_configtx(configtx, domain));
            }
            OrgNames { domain, names }
        })
        .collect();
    let domain_for = |org_name: &str| domain_for_alias(org_name, &orgs);

    let has_alias = values
        .settings
        .orgs
        .keys()
        .any(|key| domain_for(key).is_some());
    // The first merge has already reported the problems of the sources.
    if has_alias
        && let Some(renamed) = sources.merge(&domain_for, &mut Vec::new(), &mut Problems::new())?
    {
        *values = renamed;
    }
    values.rename_orgs_of_namespaces(&domain_for);
    Ok(())
}

/// The names and MSP IDs of the entries whose `MSPDir` is that of the org with this domain.
fn names_in_configtx<'a>(configtx: &'a ConfigTx, domain: &str) -> Vec<&'a str> {
    // This matches both `peerOrganizations` and `ordererOrganizations`.
    let msp_dir_suffix = format!("Organizations/{domain}/msp");
    configtx
        .organizations()
        .filter(|entry| {
            entry
                .msp_dir
                .trim_end_matches('/')
                .ends_with(&msp_dir_suffix)
        })
        .flat_map(|entry| [entry.name.as_str(), entry.id.as_str()])
        .collect()
}

/// The Domain of the org with this name; `None` if the name is already a Domain, unknown or
/// ambiguous.
fn domain_for_alias(org_name: &str, orgs: &[OrgNames<'_>]) -> Option<String> {
    let is_already_domain = orgs.iter().any(|org| org.domain == org_name);
    if is_already_domain {
        return None;
    }

    let mut matching_domains: Vec<&str> = orgs
        .iter()
        .filter(|org| {
            org.names
                .iter()
                .any(|name| name.eq_ignore_ascii_case(org_name))
        })
        .map(|org| org.domain)
        .collect();
    matching_domains.dedup();
    match matching_domains.as_slice() {
        [domain] => Some((*domain).to_owned()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alias_resolves_to_at_most_one_org() {
        let org = |domain, names: &[&'static str]| OrgNames {
            domain,
            names: names.to_vec(),
        };
        let orgs = [
            org("org1.example.com", &["org1.example.com", "Org1", "Org1MSP"]),
            org("org2.example.com", &["org2.example.com", "Org2", "Org2MSP"]),
            org("other.example.com", &["other.example.com", "ORG2"]),
        ];
        let meant = |word| domain_for_alias(word, &orgs);
        for word in ["org1", "Org1", "ORG1MSP", "Org1.example.com"] {
            assert_eq!(meant(word).as_deref(), Some("org1.example.com"), "{word}");
        }
        for word in ["org1.example.com", "org2", "org3"] {
            assert_eq!(meant(word), None, "{word}");
        }
    }
}
