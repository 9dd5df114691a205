//! A channel that belongs to other companies. The files define only our own members, so nothing
//! that the others have written gets into its configuration.

use super::ProfileReader;
use super::members::Section;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::Code;
use fabkube_network::{ApplicationConfig, Channel, ChannelConfig, CreatedBy, MemberOrg};
use fabkube_project::configtx::OrganizationEntry;
use fabkube_project::network_file::ChannelEntry;
use fabkube_yaml::Spanned;

impl ProfileReader<'_> {
    /// Builds a followed channel, which belongs to other companies, from its imported block and our
    /// own members; `None` if a problem was reported.
    pub(super) fn followed_channel(&self, entry: &Spanned<ChannelEntry>) -> Option<Channel> {
        let name = &entry.name;
        let imported_channel = self.cx.lock.current_imported_channel(name)?;
        let orgs = self.local_members(entry)?;
        // The channel's real capabilities are unknown here, so infer them from the Fabric version.
        let (channel_capability, application_capability) =
            if self.cx.version.features().has_v2_lifecycle {
                ("V2_0", "V2_0")
            } else {
                ("V1_4_3", "V1_4_2")
            };

        Some(Channel {
            name: name.value.clone(),
            profile: String::new(),
            created_by: CreatedBy::Block,
            members: orgs.iter().filter_map(MemberOrg::local_org_id).collect(),
            config: ChannelConfig {
                consortium: None,
                capabilities: Some(vec![channel_capability.to_owned()]),
                policies: Vec::new(),
                orderer: None,
                application: Some(ApplicationConfig {
                    capabilities: Some(vec![application_capability.to_owned()]),
                    policies: Vec::new(),
                    acls: Vec::new(),
                    orgs,
                }),
                consortiums: None,
            },
            followed: Some(imported_channel.clone()),
            place: name.place.clone(),
        })
    }

    /// Our members of a followed channel: the orgs that the entry lists, or else all orgs with
    /// peers. `None` if configtx.yaml does not define one of them, which is reported.
    fn local_members(&self, entry: &Spanned<ChannelEntry>) -> Option<Vec<MemberOrg>> {
        let channel_name = &entry.name;
        let mut local_orgs: Vec<&OrgDraft> =
            self.orgs.iter().filter(|org| org.has_peers()).collect();
        if let Some(org_names) = &entry.orgs {
            let listed_ids: Vec<_> = org_names
                .iter()
                .filter_map(|org_name| self.resolve_peer_org(channel_name, org_name))
                .collect();
            local_orgs.retain(|org| listed_ids.contains(&org.id));
        }

        let mut org_entries = Vec::new();
        for org in local_orgs {
            let Some(org_entry) = self.configtx_entry_for(org) else {
                let message = format!(
                    "`{}` cannot follow `{channel_name}`: `Organizations` in configtx.yaml does \
                     not define it",
                    org.short_name
                );
                let help = format!(
                    "add an entry with `MSPDir: crypto-config/{}/msp`; if it is not a member, list \
                     your members in `orgs` of the channel",
                    org.kind.dir(&org.domain).display()
                );
                self.cx
                    .report_at(Code::NotAMember, &channel_name.place, message, help);
                return None;
            };
            org_entries.push(org_entry.clone());
        }
        Some(self.read_member_orgs(&org_entries, Section::Application(CreatedBy::Block)))
    }

    fn configtx_entry_for(&self, org: &OrgDraft) -> Option<&Spanned<OrganizationEntry>> {
        self.configtx.content.organizations.iter().find(|entry| {
            self.parse_crypto_store_path(&entry.msp_dir)
                .is_some_and(|store_path| store_path.is_msp() && store_path.org.id == org.id)
        })
    }
}
