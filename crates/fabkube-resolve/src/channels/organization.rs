//! One organization of configtx.yaml, without a channel, as `configtxgen -printOrg` prints it.

use super::ProfileReader;
use super::members::Section;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{CreatedBy, StandaloneOrg};
use fabkube_project::configtx::{ConfigTx, OrganizationEntry};
use fabkube_yaml::Spanned;

impl ProfileReader<'_> {
    /// Finds an organization by its `Name` or `ID` in configtx.yaml, or by the name or domain of
    /// the org in crypto-config.yaml to which its `MSPDir` belongs. Searches the given profile;
    /// without one, `Organizations` and then every profile.
    pub(super) fn read_organization(
        &mut self,
        org_name: &str,
        profile_name: Option<&str>,
        configtx: &ConfigTx,
    ) -> Option<StandaloneOrg> {
        let org_lists_by_priority = if let Some(name) = profile_name {
            let Some(profile) = configtx.profiles.get(name) else {
                self.cx.report(unknown_profile_problem(name, configtx));
                return None;
            };
            vec![profile.organizations()]
        } else {
            let profile_orgs = configtx
                .profiles
                .iter()
                .flat_map(|(_, profile)| profile.organizations())
                .collect();
            vec![configtx.organizations.iter().collect(), profile_orgs]
        };

        // Record the consenters first, so that the org's endpoints resolve to the same orderers as
        // they do in a channel.
        for (_, profile) in configtx.profiles.iter() {
            self.record_consenter_addresses(profile);
        }

        let Some(org) = org_lists_by_priority
            .iter()
            .find_map(|orgs| self.find_organization(org_name, orgs))
        else {
            let mut org_names: Vec<&str> = org_lists_by_priority
                .iter()
                .flatten()
                .map(|org| org.name.value.as_str())
                .collect();
            org_names.sort_unstable();
            org_names.dedup();
            self.cx
                .report(unknown_organization_problem(org_name, &org_names));
            return None;
        };

        for (_, profile) in configtx.profiles.iter() {
            let has_org = profile
                .organizations()
                .iter()
                .any(|member| member.name == org.name);
            if has_org {
                self.assign_loopback_endpoints(profile);
            }
        }
        self.standalone_org(org)
    }

    fn find_organization<'a>(
        &self,
        name: &str,
        orgs: &[&'a Spanned<OrganizationEntry>],
    ) -> Option<&'a Spanned<OrganizationEntry>> {
        orgs.iter()
            .find(|org| org.name.eq_ignore_ascii_case(name))
            .or_else(|| orgs.iter().find(|org| org.id.eq_ignore_ascii_case(name)))
            .or_else(|| orgs.iter().find(|org| self.has_msp_of(org, name)))
            .copied()
    }

    /// Whether `MSPDir` belongs to the org with this name or domain in crypto-config.yaml.
    fn has_msp_of(&self, org: &OrganizationEntry, org_name: &str) -> bool {
        self.parse_crypto_store_path(&org.msp_dir)
            .filter(super::StorePath::is_msp)
            .is_some_and(|store_path| {
                [&store_path.org.short_name, &store_path.org.domain]
                    .into_iter()
                    .any(|name| name.eq_ignore_ascii_case(org_name))
            })
    }

    /// Reads an organization in the form that this release of configtxgen prints (fabric
    /// `cmd/configtxgen/main.go`, `doPrintOrg`): an ordering org; from 3.0 on an application org,
    /// if it has no orderer endpoints; up to 1.4 an org without endpoints.
    fn standalone_org(&self, org: &Spanned<OrganizationEntry>) -> Option<StandaloneOrg> {
        let version = self.cx.version;
        if Self::skip_as_foreign_place(org).is_some() {
            return Some(StandaloneOrg::Foreign);
        }

        // Match the output of `configtxgen -printOrg`, which changed in Fabric 2 and again in 3.
        if version.major >= 3 && org.orderer_endpoints.is_empty() {
            return self
                .read_member(org, Section::Application(CreatedBy::Block))
                .map(StandaloneOrg::Application);
        }

        let mut member = self.read_member(org, Section::Orderer)?;
        if version.major < 2 {
            member.orderer_endpoints.clear();
        }
        Some(StandaloneOrg::Orderer(member))
    }
}

fn unknown_profile_problem(name: &str, configtx: &ConfigTx) -> Problem {
    let profile_names: Vec<&str> = configtx
        .profiles
        .iter()
        .map(|(profile_name, _)| profile_name.value.as_str())
        .collect();
    let message = format!("configtx.yaml has no profile `{name}`");
    let help = list_names_or_fallback(
        "use one of its profiles:",
        &profile_names,
        "it has no profiles",
    );
    Problem::new(Code::UnknownProfile, message)
        .at(&Place::cli_option(&format!("--profile {name}")))
        .help(help)
}

fn unknown_organization_problem(name: &str, org_names: &[&str]) -> Problem {
    let message = format!("configtx.yaml has no organization `{name}`");
    let help = list_names_or_fallback(
        "its organizations are",
        org_names,
        "it has no organizations",
    );
    Problem::new(Code::UnknownName, message).help(help)
}
