//! Reads a profile as a channel's configuration: the `/Channel` and `/Channel/Application` groups.
//! `orderer` reads the Orderer group, `members` the orgs.

use super::members::{self, Section};
use super::policies::PolicyOwner;
use super::{ProfileReader, keys};
use crate::channel_selection::SelectedChannel;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::fabric::versions::{self, CapabilityLevel};
use fabkube_network::{
    Acl, ApplicationConfig, Capabilities, Channel, ChannelConfig, Consortium, CreatedBy, MemberOrg,
    OrgId, OrgKind, Stage, enables_v2_lifecycle,
};
use fabkube_project::{configtx, non_empty_text};
use fabkube_yaml::{OrderedMap, Spanned};

impl ProfileReader<'_> {
    /// Builds a channel from its profile and reports its problems; `None` if a required section is
    /// missing or the consensus cannot be read.
    pub(super) fn read_channel(&self, selected_channel: &SelectedChannel) -> Option<Channel> {
        let SelectedChannel {
            name,
            profile_name,
            profile,
            ..
        } = selected_channel;
        let created_by = selected_channel.created_by;
        let group_description = format!("the profile `{profile_name}`");
        let has_required_sections = self.check_required_sections(selected_channel);
        if !has_required_sections {
            return None;
        }

        let checkpoint = self.cx.problem_checkpoint();
        self.check_orderer_support(selected_channel);
        let capabilities = self.read_capabilities(
            CapabilityLevel::Channel,
            profile.capabilities.as_ref(),
            &profile.place,
        );
        let policies = self.read_policies(
            profile.policies.as_ref(),
            &group_description,
            PolicyOwner::ChannelOrApplication,
            &profile.place,
        );
        let orderer = profile
            .orderer
            .as_ref()
            .and_then(|section| self.read_orderer(section, profile_name));
        let application = profile
            .application
            .as_ref()
            .map(|section| self.read_application(section, profile_name, created_by));
        // A transaction creates an application channel, which has no consortiums.
        let consortiums = match &profile.consortiums {
            Some(section) if created_by != CreatedBy::Transaction => {
                Some(self.read_consortiums(section))
            }
            _ => None,
        };

        if let Some(section) = &profile.orderer {
            // Give up on an unreadable Orderer section only now, so that all sections are checked.
            let orderer = orderer.as_ref()?;
            self.check_orderer_has_capabilities(
                &capabilities,
                &orderer.capabilities,
                &profile.place,
            );
            self.check_endpoints(section, &capabilities, orderer);
        }

        let application_orgs = application
            .as_ref()
            .map(|application| application.orgs.as_slice())
            .unwrap_or_default();
        let joining_orgs = self.joining_orgs(selected_channel, application_orgs);
        let config = ChannelConfig {
            consortium: non_empty_text(&profile.consortium).map(|name| name.value.clone()),
            capabilities,
            policies,
            orderer,
            application,
            consortiums,
        };
        members::check_unique_msp_ids(self.cx, &config);
        // Skip the next check after an error, or it would report the invalid parts as missing.
        let is_fully_read =
            !self.cx.has_errors_since(checkpoint) && !self.has_dropped_orgs_or_nodes();
        if is_fully_read {
            self.check_policies_and_consenters(&config, profile);
        }

        Some(Channel {
            name: name.clone(),
            profile: profile_name.clone(),
            created_by,
            members: joining_orgs,
            config,
            followed: None,
            place: selected_channel.place.clone(),
        })
    }

    /// Whether the profile has the sections that the channel's genesis block or transaction needs
    /// (fabric `cmd/configtxgen/main.go`, `encoder.go`). Reports missing ones.
    fn check_required_sections(&self, selected_channel: &SelectedChannel) -> bool {
        let SelectedChannel {
            name,
            profile_name,
            profile,
            place,
            ..
        } = selected_channel;
        // Without a system channel, a creation transaction cannot work, so a block is needed.
        let lacks_system_channel =
            self.cx.stage == Stage::Deployment && !self.cx.selected_channels.has_system_channel;
        let will_be_created_by = if lacks_system_channel {
            CreatedBy::Block
        } else {
            selected_channel.created_by
        };
        let needs_orderer = will_be_created_by != CreatedBy::Transaction;
        let needs_consortium = will_be_created_by == CreatedBy::Transaction;
        let needs_application = will_be_created_by != CreatedBy::SystemBlock;

        let mut missing_keys = Vec::new();
        let mut remedies = Vec::new();
        if needs_orderer && profile.orderer.is_none() {
            missing_keys.push("Orderer");
            remedies.push("`Orderer: {<<: *OrdererDefaults, Organizations: […]}`");
        }
        if needs_consortium && non_empty_text(&profile.consortium).is_none() {
            missing_keys.push("Consortium");
            remedies.push(
                "`Consortium: NAME` (a name from `Consortiums` in the system channel's profile)",
            );
        }
        if needs_application && profile.application.is_none() {
            missing_keys.push("Application");
            remedies.push("`Application: {<<: *ApplicationDefaults, Organizations: […]}`");
        }
        if missing_keys.is_empty() {
            return true;
        }

        // `Consortium` is a single value, not a section.
        let lacks_only_consortium = missing_keys == ["Consortium"];
        let section_suffix = if lacks_only_consortium {
            ""
        } else {
            " section"
        };
        let missing_text = format!("no `{}`{section_suffix}", missing_keys.join("` and no `"));
        let message = format!(
            "cannot create the channel `{name}` from the profile `{profile_name}`: it has \
             {missing_text}"
        );
        let mut help = format!("add to the profile: {}", remedies.join(" and "));
        if lacks_system_channel && selected_channel.created_by == CreatedBy::Transaction {
            help += "; or, for a system channel, name a profile with `Consortiums` in \
                     network.yaml: `network: {genesisProfile: NAME}`";
        }
        let places = [&profile.place, place];
        self.cx
            .report_at_both(Code::UnusableProfile, places, message, help);
        false
    }

    /// Reports what configtxgen 3 still encodes but orderers of Fabric 3 refuse. For channels as
    /// written, it is only a warning.
    fn check_orderer_support(&self, selected_channel: &SelectedChannel) {
        let version = self.cx.version;
        let profile = &selected_channel.profile;
        let report_unsupported = |feature: &str, place: &Place| {
            let message = format!("orderers of Fabric {version} do not support {feature}");
            let problem = Problem::new(Code::RemovedInFabric3, message)
                .at(place)
                .help(self.required_features.version_help());
            self.cx.report(self.as_warning_in_configtxgen_mode(problem));
        };

        let needs_system_channel = selected_channel.created_by != CreatedBy::Block;
        if needs_system_channel && !versions::SYSTEM_CHANNEL_RELEASES.contains(version) {
            report_unsupported(
                "system channels, or channels created with them",
                &profile.place,
            );
        }
        if let Some(orderer) = &profile.orderer
            && let Some(orderer_type) = &orderer.orderer_type
            && orderer_type.value == "solo"
            && !versions::SOLO_ORDERER_RELEASES.contains(version)
        {
            report_unsupported("`OrdererType: solo`", &orderer_type.place);
        }
    }

    fn read_consortiums(
        &self,
        consortiums: &OrderedMap<configtx::ConsortiumEntry>,
    ) -> Vec<Consortium> {
        consortiums
            .iter()
            .map(|(name, consortium)| {
                keys::check_config_name(self.cx, name, "consortium");
                let orgs = self.read_member_orgs(&consortium.organizations, Section::Consortium);
                Consortium {
                    name: name.value.clone(),
                    orgs,
                }
            })
            .collect()
    }

    fn read_application(
        &self,
        application: &Spanned<configtx::Application>,
        profile_name: &str,
        created_by: CreatedBy,
    ) -> ApplicationConfig {
        let section_description = format!("the Application section of `{profile_name}`");
        let capabilities = self.read_capabilities(
            CapabilityLevel::Application,
            application.capabilities.as_ref(),
            &application.place,
        );
        let policies = self.read_policies(
            application.policies.as_ref(),
            &section_description,
            PolicyOwner::ChannelOrApplication,
            &application.place,
        );

        let needs_endorsement_policy =
            enables_v2_lifecycle(&capabilities) && created_by != CreatedBy::SystemBlock;
        // A section without any policies has already been reported.
        let lacks_endorsement_policy =
            !policies.is_empty() && policies.iter().all(|(name, _)| name != "Endorsement");
        if needs_endorsement_policy && lacks_endorsement_policy {
            let message = format!(
                "{section_description} has no policy `Endorsement`, so chaincodes cannot be \
                 committed"
            );
            let help = "add `Endorsement: {Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}` to \
                        its `Policies`, and `Endorsement: {Type: Signature, Rule: \
                        \"OR('<ID>.peer')\"}` to the `Policies` of each org (`<ID>` is the MSP ID \
                        of the org)";
            self.cx
                .report_at(Code::NoEndorsementPolicy, &application.place, message, help);
        }

        ApplicationConfig {
            acls: self.read_acls(application, &capabilities),
            orgs: self
                .read_member_orgs(&application.organizations, Section::Application(created_by)),
            capabilities,
            policies,
        }
    }

    fn read_acls(
        &self,
        application: &configtx::Application,
        capabilities: &Capabilities,
    ) -> Vec<Acl> {
        let acls = application
            .acls
            .as_ref()
            .map(|acls| acls.as_slice())
            .unwrap_or_default();

        // `V1_1` is the only older application capability (see `ACLs` in fabric
        // `common/capabilities/application.go`).
        let has_v1_2_or_later = capabilities.iter().flatten().any(|name| name != "V1_1");
        if !has_v1_2_or_later && let Some((resource, _)) = acls.first() {
            let message = "`ACLs` need the application capability `V1_2` or later";
            let help =
                "add `Capabilities: {V2_0: true}` to the Application section, or remove the ACLs";
            let problem = Problem::new(Code::NeedsCapability, message)
                .at(&resource.place)
                .help(help);
            self.cx.report(self.as_warning_in_configtxgen_mode(problem));
        }

        acls.iter()
            .map(|(resource, policy)| Acl {
                resource: resource.value.clone(),
                policy_ref: policy.value.clone(),
            })
            .collect()
    }

    /// Reports a channel that has capabilities while its Orderer group has none. Orderers refuse it
    /// (fabric `common/channelconfig/bundle.go`).
    fn check_orderer_has_capabilities(
        &self,
        channel_capabilities: &Capabilities,
        orderer_capabilities: &Capabilities,
        place: &Place,
    ) {
        let has_any = |capabilities: &Capabilities| {
            capabilities.as_ref().is_some_and(|names| !names.is_empty())
        };
        if has_any(channel_capabilities) && !has_any(orderer_capabilities) {
            let message = "the channel has capabilities, but its Orderer section has none: \
                           orderers refuse this";
            let problem = Problem::new(Code::NoOrdererCapabilities, message).at(place);
            self.cx.report(self.as_warning_in_configtxgen_mode(
                problem.help("add `Capabilities: {V2_0: true}` to the Orderer section"),
            ));
        }
    }

    /// The orgs of this network whose peers join the channel: those in its `orgs`, or else all peer
    /// orgs in its Application section.
    fn joining_orgs(
        &self,
        selected_channel: &SelectedChannel,
        application_orgs: &[MemberOrg],
    ) -> Vec<OrgId> {
        let is_system_channel = selected_channel.created_by == CreatedBy::SystemBlock;
        if is_system_channel {
            return Vec::new();
        }
        if self.report_if_orderer_msp_used_for_peers(application_orgs) {
            return Vec::new();
        }

        let peer_orgs_in_profile: Vec<OrgId> = self
            .orgs
            .iter()
            .filter(|org| org.kind == OrgKind::Peer)
            .map(|org| org.id)
            .filter(|id| {
                application_orgs
                    .iter()
                    .any(|member| member.local_org_id() == Some(*id))
            })
            .collect();
        let Some(listed_names) = selected_channel.joining_org_names else {
            return peer_orgs_in_profile;
        };

        let channel_name = &selected_channel.name;
        // An invalid org is absent from `application_orgs`; don't also report it as a non-member.
        let are_all_orgs_read = selected_channel
            .profile
            .application
            .as_ref()
            .is_some_and(|section| section.organizations.len() == application_orgs.len());
        let mut joining_orgs = Vec::new();
        for name in listed_names {
            let Some(org_id) = self.resolve_peer_org(channel_name, name) else {
                continue;
            };
            if are_all_orgs_read && !peer_orgs_in_profile.contains(&org_id) {
                self.report_non_member(channel_name, name, org_id);
            } else if !joining_orgs.contains(&org_id) {
                joining_orgs.push(org_id);
            }
        }

        if let Some(first_name) = listed_names.first() {
            self.check_all_members_join(
                channel_name,
                &peer_orgs_in_profile,
                &joining_orgs,
                &first_name.place,
            );
        }
        joining_orgs
    }

    /// Reports an entry in a channel's `orgs` that the channel's profile lacks.
    fn report_non_member(&self, channel: &str, name: &Spanned<String>, org_id: OrgId) {
        let org = &self.orgs[org_id.index()];
        let (reason, help) = if self.is_in_configtx(org) {
            let help = "add the org to `Application.Organizations` of the profile, or remove it \
                        here: only members can join";
            ("its profile does not", help.to_owned())
        } else {
            let help = format!(
                "write `MSPDir: crypto-config/{}/msp` for this member of the channel's profile",
                org.kind.dir(&org.domain).display()
            );
            ("no `MSPDir` in configtx.yaml leads to its MSP", help)
        };
        let message = format!("the channel `{channel}` lists the org `{name}`, but {reason}");
        self.cx
            .report_at(Code::NotAMember, &name.place, message, help);
    }

    fn check_all_members_join(
        &self,
        channel: &str,
        member_orgs: &[OrgId],
        joining_orgs: &[OrgId],
        place: &Place,
    ) {
        let unlisted_names: Vec<&str> = member_orgs
            .iter()
            .map(|id| &self.orgs[id.index()])
            .filter(|org| org.has_peers() && !joining_orgs.contains(&org.id))
            .map(|org| org.short_name.as_str())
            .collect();
        if !unlisted_names.is_empty() {
            let message = format!(
                "the channel `{channel}` has members whose peers will not join it: `{}`",
                unlisted_names.join("`, `")
            );
            let help = "to let them join, add them to `orgs`";
            self.cx
                .report_at(Code::PeersDoNotJoin, place, message, help);
        }
    }

    /// The peer org that an entry in a channel's `orgs` names. Reports an unknown one.
    pub(super) fn resolve_peer_org(&self, channel: &str, name: &Spanned<String>) -> Option<OrgId> {
        let peer_orgs = self.orgs.iter().filter(|org| org.kind == OrgKind::Peer);
        let named_org = peer_orgs.clone().find(|org| org.matches_name(name));
        // An org that was dropped after an earlier problem would only seem unknown.
        if named_org.is_none() && !self.has_dropped_orgs_or_nodes() {
            let peer_org_names: Vec<&str> = peer_orgs.map(|org| org.short_name.as_str()).collect();
            let message = format!("the channel `{channel}` lists the unknown peer org `{name}`");
            let help = list_names_or_fallback(
                "the peer orgs are",
                &peer_org_names,
                "add the org to `PeerOrgs` in crypto-config.yaml; if it is already there, another \
                 message says why it is ignored",
            );
            self.cx
                .report_at(Code::UnknownChannelOrg, &name.place, message, help);
        }
        named_org.map(|org| org.id)
    }
}
