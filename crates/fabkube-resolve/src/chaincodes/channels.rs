//! A chaincode's definition in one channel, and the orgs that run it there.

use super::versions::Item;
use super::{ChaincodeReader, collections, endorsement};
use fabkube_diagnostics::Code;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_network::{
    ChaincodeChannel, ChaincodePlugins, Channel, ChannelItem, Collection, Endorsement, Lifecycle,
    OrgId,
};
use fabkube_project::network_file::{ChaincodeChannelEntry, ChaincodeEntry};
use fabkube_project::non_empty_text;
use fabkube_yaml::Spanned;

/// The default argument of `Init`: libraries that look for a function call the one with this name.
const DEFAULT_INIT_ARGUMENT: &str = "init";

impl ChaincodeReader<'_> {
    /// Reads the chaincode's definition in one channel. `explicit_installing_orgs` is the
    /// chaincode's own `orgs`, if it lists any. Returns `None` if the channel is unknown or
    /// invalid, which is reported.
    pub(super) fn read_channel(
        &self,
        item: &Item,
        explicit_installing_orgs: Option<&[OrgId]>,
    ) -> Option<ChaincodeChannel> {
        let Item { written, keys } = item;
        let name = &written.name;
        let Some(channel) = self.find_channel(name) else {
            // A declared channel is only missing here if it is invalid, which is already reported.
            if !self.is_channel_declared(name) {
                self.report_unknown_channel(written);
            }
            return None;
        };

        let installs_chaincode = |org_id: &OrgId| {
            explicit_installing_orgs.is_none_or(|org_ids| org_ids.contains(org_id))
        };
        let defining_orgs = match &written.orgs {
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
        let lists_no_org = written
            .orgs
            .as_ref()
            .or(keys.orgs.as_ref())
            .is_some_and(Vec::is_empty);

        let channel_item = ChannelItem {
            chaincode: self.entry.name.value.clone(),
            channel: name.value.clone(),
            has_siblings: self.all_items.len() > 1,
            own_keys: written
                .channel_keys()
                .into_keys()
                .chain(written.orgs.is_some().then_some("orgs"))
                .map(str::to_owned)
                .collect(),
        };
        let endorsement = keys.policy.as_ref().and_then(|policy| {
            let endorsement = endorsement::read_policy(self.cx, policy, channel, &channel_item)?;
            self.check_lifecycle_supports(&endorsement, policy);
            Some(endorsement)
        });

        Some(ChaincodeChannel {
            name: name.value.clone(),
            orgs: defining_orgs,
            is_switched_off: lists_no_org && self.can_switch_off(),
            sequence: self.read_sequence(keys),
            endorsement,
            collections: self.read_collections(item),
            init_required: keys.init_required.as_ref().is_some_and(|flag| flag.value),
            init_arguments: arguments_or_default(keys.init_arguments.as_deref()),
            upgrade_arguments: upgrade_arguments(keys),
            plugins: ChaincodePlugins {
                endorsement: non_empty_text(&keys.endorsement_plugin)
                    .map(|plugin| self.read_plugin_name(plugin)),
                validation: non_empty_text(&keys.validation_plugin)
                    .map(|plugin| self.read_plugin_name(plugin)),
            },
            item: channel_item,
        })
    }

    fn read_sequence(&self, keys: &ChaincodeEntry) -> Option<u64> {
        let sequence = keys.sequence.as_ref()?;
        if sequence.value == 0 {
            let message = "`sequence` of a chaincode must be at least 1, but it is 0";
            let help = "remove `sequence`: the default is the next number in each channel";
            self.cx
                .report_at(Code::InvalidChaincodeName, &sequence.place, message, help);
        }
        Some(sequence.value)
    }

    fn read_collections(&self, item: &Item) -> Vec<Collection> {
        let Some(entries) = &item.keys.collections else {
            return Vec::new();
        };
        // An MSP ID is only misspelt if no channel has it. The trial of the definition reports a
        // channel that lacks a member of the collection.
        collections::read_collections(self.cx, entries, &self.member_msp_ids())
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
    fn member_msp_ids(&self) -> Vec<&str> {
        let resolved_channels = self
            .all_items
            .iter()
            .filter_map(|item| self.find_channel(&item.written.name));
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

    pub(super) fn find_channel(&self, name: &str) -> Option<&Channel> {
        self.channels.iter().find(|channel| channel.name == name)
    }
}

/// The arguments of `Init` that the user has written, or else the default.
fn arguments_or_default(written: Option<&Vec<String>>) -> Vec<String> {
    written
        .cloned()
        .unwrap_or_else(|| vec![DEFAULT_INIT_ARGUMENT.to_owned()])
}

/// The arguments of `Init` after an upgrade. `None` if the keys only have those of the first
/// `Init`, so that no upgrade may call it.
fn upgrade_arguments(keys: &ChaincodeEntry) -> Option<Vec<String>> {
    let has_only_init_arguments = keys.init_arguments.is_some() && keys.upgrade_arguments.is_none();
    if has_only_init_arguments {
        return None;
    }
    Some(arguments_or_default(keys.upgrade_arguments.as_deref()))
}
