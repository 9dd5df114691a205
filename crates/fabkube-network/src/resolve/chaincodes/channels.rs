//! How channels define a chaincode: which orgs run it there, and who has to endorse.

use super::{ChaincodeReader, endorsement};
use crate::{ChaincodeChannel, Channel, Endorsement, Lifecycle, OrgId};
use fabkube_diagnostics::Code;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_project::network_file::ChaincodeChannelEntry;
use fabkube_project::non_empty_text;
use fabkube_yaml::Spanned;

impl ChaincodeReader<'_> {
    /// Reads the chaincode's definition in one channel. `explicit_installing_orgs` is the
    /// chaincode's own `orgs`, if it lists any. Returns `None` if the channel is listed twice,
    /// unknown or invalid, which is reported.
    pub(super) fn read_channel(
        &self,
        channel_entry: &Spanned<ChaincodeChannelEntry>,
        explicit_installing_orgs: Option<&[OrgId]>,
    ) -> Option<ChaincodeChannel> {
        let ChaincodeChannelEntry {
            name,
            orgs: explicit_org_names,
            policy,
        } = &channel_entry.value;
        if let Some(earlier_entry) = self.earlier_entry_for_same_channel(channel_entry) {
            let message = format!(
                "the chaincode `{}` lists the channel `{}` twice",
                self.entry.name.value, name.value
            );
            let help = "remove one of them: a channel has only one definition of a chaincode";
            let places = [&name.place, &earlier_entry.name.place];
            self.cx
                .report_at_both(Code::DuplicateChaincode, places, message, help);
            return None;
        }

        let Some(channel) = self.find_channel(name) else {
            // A declared channel is only missing here if it is invalid, which is already reported.
            if !self.is_channel_declared(name) {
                self.report_unknown_channel(channel_entry);
            }
            return None;
        };

        let installs_chaincode = |org_id: &OrgId| {
            explicit_installing_orgs.is_none_or(|org_ids| org_ids.contains(org_id))
        };
        let defining_orgs = match explicit_org_names {
            Some(org_names) => {
                let defining_orgs = self.resolve_peer_orgs(org_names);
                self.check_defining_orgs(
                    &defining_orgs,
                    explicit_installing_orgs,
                    channel,
                    org_names,
                );
                defining_orgs
            }
            None => channel
                .members
                .iter()
                .copied()
                .filter(installs_chaincode)
                .collect(),
        };

        let policy = policy.as_ref().or(self.entry.policy.as_ref());
        let endorsement = policy.and_then(|policy| {
            let endorsement = endorsement::read_policy(self.cx, policy, channel)?;
            self.check_lifecycle_supports(&endorsement, policy);
            Some(endorsement)
        });

        Some(ChaincodeChannel {
            name: name.value.clone(),
            orgs: defining_orgs,
            endorsement,
        })
    }

    fn earlier_entry_for_same_channel(
        &self,
        entry: &Spanned<ChaincodeChannelEntry>,
    ) -> Option<&Spanned<ChaincodeChannelEntry>> {
        self.channel_entries
            .iter()
            .take_while(|earlier| earlier.place != entry.place)
            .find(|earlier| earlier.name.value == entry.name.value)
    }

    fn check_lifecycle_supports(&self, endorsement: &Endorsement, policy: &Spanned<String>) {
        if self.lifecycle() == Lifecycle::Instantiation
            && let Endorsement::Channel(path) = endorsement
        {
            let message = format!(
                "Fabric {} does not support channel policies for chaincodes: `{path}`",
                self.cx.version
            );
            let help = "write a signature rule: `OR('Org1MSP.peer', 'Org2MSP.peer')`";
            self.cx
                .report_at(Code::UnsupportedLegacyPolicy, &policy.place, message, help);
        }
    }

    /// Warns if each channel overrides the chaincode's own `policy`.
    pub(super) fn check_default_policy_is_used(&self) {
        let is_overridden_everywhere = !self.channel_entries.is_empty()
            && self
                .channel_entries
                .iter()
                .all(|channel| non_empty_text(&channel.policy).is_some());
        if is_overridden_everywhere && let Some(policy) = non_empty_text(&self.entry.policy) {
            let message = format!(
                "`policy` of the chaincode `{}` has no effect: each of its channels has its own",
                self.entry.name.value
            );
            let help = "remove this `policy`, or the one in the chaincode's `channels`";
            self.cx
                .report_at(Code::IgnoredKey, &policy.place, message, help);
        }
    }

    /// Whether the files define a channel with this name, even one that was left out because of a
    /// reported error.
    fn is_channel_declared(&self, name: &str) -> bool {
        let is_in_network_file = self
            .cx
            .inputs
            .network
            .iter()
            .flat_map(|file| &file.content.network.channels)
            .any(|entry| entry.name.value == name);
        let has_profile = self
            .cx
            .selected_channels
            .with_profile
            .iter()
            .any(|channel| channel.name == name);
        is_in_network_file || has_profile
    }

    fn report_unknown_channel(&self, channel_entry: &Spanned<ChaincodeChannelEntry>) {
        let listed_name = &channel_entry.name;
        let channel_names: Vec<&str> = self
            .channels
            .iter()
            .map(|channel| channel.name.as_str())
            .collect();

        let chaincode = &self.entry.name.value;
        let (message, place) = if listed_name.is_empty() {
            let message = format!("a channel of the chaincode `{chaincode}` has no `name`");
            (message, &channel_entry.place)
        } else {
            let message =
                format!("the chaincode `{chaincode}` lists the unknown channel `{listed_name}`");
            (message, &listed_name.place)
        };
        let help = list_names_or_fallback(
            "use the name of a channel in network.yaml:",
            &channel_names,
            "add it to `network.channels` in network.yaml",
        );
        self.cx
            .report_at(Code::UnknownChaincodeChannel, place, message, help);
    }

    /// Reports each org that defines the chaincode in a channel but does not join the channel or
    /// does not install the chaincode.
    fn check_defining_orgs(
        &self,
        defining_orgs: &[OrgId],
        explicit_installing_orgs: Option<&[OrgId]>,
        channel: &Channel,
        defining_org_names: &[Spanned<String>],
    ) {
        let chaincode = &self.entry.name.value;
        let place = defining_org_names
            .first()
            .map_or(&self.entry.place, |name| &name.place);

        for org_id in defining_orgs {
            let org = &self.orgs[org_id.index()];
            let installs_chaincode =
                explicit_installing_orgs.is_none_or(|org_ids| org_ids.contains(org_id));
            if !channel.members.contains(org_id) {
                let message = format!(
                    "`{}` defines the chaincode `{chaincode}` in `{}`, but its peers do not join \
                     that channel",
                    org.short_name, channel.name
                );
                let help = "remove the org here; or add it to `orgs` of the channel, in \
                            `network.channels`, so that its peers join";
                self.cx
                    .report_at(Code::InvalidChaincodeOrg, place, message, help);
            } else if !installs_chaincode {
                let message = format!(
                    "`{}` defines the chaincode `{chaincode}` in `{}` but does not install it",
                    org.short_name, channel.name
                );
                let help = "add the org to `orgs` of the chaincode itself, or remove it from \
                            `orgs` of this channel";
                self.cx
                    .report_at(Code::InvalidChaincodeOrg, place, message, help);
            }
        }
    }

    /// The MSP IDs that can hold private data: those of all channels of the chaincode, including
    /// external organizations. Empty if one of the channels is followed, because its members are
    /// not known here.
    pub(super) fn member_msp_ids(&self, chaincode_channels: &[ChaincodeChannel]) -> Vec<&str> {
        let resolved_channels = chaincode_channels
            .iter()
            .filter_map(|chaincode_channel| self.find_channel(&chaincode_channel.name));
        // A followed channel's config holds only this project's orgs, so the list would be partial.
        let has_unknown_members = resolved_channels
            .clone()
            .any(|channel| channel.followed.is_some());
        if has_unknown_members {
            return Vec::new();
        }

        let mut msp_ids: Vec<&str> = Vec::new();
        for member in resolved_channels.flat_map(|channel| channel.config.application_orgs()) {
            if !msp_ids.contains(&member.msp_id.as_str()) {
                msp_ids.push(&member.msp_id);
            }
        }
        msp_ids
    }

    fn find_channel(&self, name: &str) -> Option<&Channel> {
        self.channels.iter().find(|channel| channel.name == name)
    }
}
