//! How channels define a chaincode: which orgs run it there, and who has to endorse.

use super::{ChaincodeReader, endorsement};
use crate::diag::Code;
use crate::input::given_text;
use crate::input::network_file::ChaincodeChannelEntry;
use crate::network::{ChaincodeChannel, Channel, Endorsement, Lifecycle, OrgId};
use crate::words::names_or;
use crate::yaml::Spanned;

impl ChaincodeReader<'_> {
    /// Reads the chaincode's definition in one channel. `installing` is the chaincode's own `orgs`,
    /// if it lists any. Returns `None` if the channel is listed twice, unknown or invalid, which is
    /// reported.
    pub(super) fn channel(
        &self,
        entry: &Spanned<ChaincodeChannelEntry>,
        installing: Option<&[OrgId]>,
    ) -> Option<ChaincodeChannel> {
        let ChaincodeChannelEntry { name, orgs, policy } = &entry.value;
        if let Some(other) = self
            .channel_entries
            .iter()
            .take_while(|other| other.place != entry.place)
            .find(|other| other.name.value == name.value)
        {
            let message = format!(
                "the chaincode `{}` lists the channel `{}` twice",
                self.entry.name.value, name.value
            );
            let help = "remove one of them: a channel has only one definition of a chaincode";
            let places = [&name.place, &other.name.place];
            self.cx
                .report_at_both(Code::DuplicateChaincode, places, message, help);
            return None;
        }
        let Some(channel) = self.channel_of(name) else {
            if !self.is_declared(name) {
                self.report_unknown_channel(entry);
            }
            return None;
        };
        let defining = match orgs {
            Some(listed) => {
                let defining = self.listed_orgs(listed);
                self.check_defining(&defining, installing, channel, listed);
                defining
            }
            None => channel
                .members
                .iter()
                .copied()
                .filter(|org| installing.is_none_or(|all| all.contains(org)))
                .collect(),
        };
        let endorsement = given_text(policy)
            .and_then(|policy| endorsement::endorsement(self.cx, policy, channel));
        if self.lifecycle() == Lifecycle::Instantiation
            && let Some(Endorsement::Channel(path)) = &endorsement
            && let Some(policy) = policy
        {
            let message = format!(
                "Fabric {} does not support channel policies for chaincodes: `{path}`",
                self.cx.version
            );
            let help = "write a signature rule: `OR('Org1MSP.peer', 'Org2MSP.peer')`";
            self.cx
                .report_at(Code::UnsupportedLegacyPolicy, &policy.place, message, help);
        }
        Some(ChaincodeChannel {
            name: name.value.clone(),
            orgs: defining,
            endorsement,
        })
    }

    /// Whether the files define a channel with this name, even one that was left out because of a
    /// reported error.
    fn is_declared(&self, name: &str) -> bool {
        let network = self.cx.inputs.network.iter();
        let mut listed = network.flat_map(|network| &network.content.network.channels);
        let mut wanted = self.cx.wanted.list.iter();
        listed.any(|entry| entry.name.value == name) || wanted.any(|channel| channel.name == name)
    }

    fn report_unknown_channel(&self, entry: &Spanned<ChaincodeChannelEntry>) {
        let name = &entry.name;
        let known: Vec<&str> = self
            .channels
            .iter()
            .map(|channel| channel.name.as_str())
            .collect();
        let chaincode = &self.entry.name.value;
        let (message, place) = if name.is_empty() {
            let message = format!("a channel of the chaincode `{chaincode}` has no `name`");
            (message, &entry.place)
        } else {
            let message = format!("the chaincode `{chaincode}` lists the unknown channel `{name}`");
            (message, &name.place)
        };
        let help = names_or(
            "use the name of a channel in network.yaml:",
            &known,
            "add it to `network.channels` in network.yaml",
        );
        self.cx
            .report_at(Code::UnknownChaincodeChannel, place, message, help);
    }

    /// Reports each org that defines the chaincode in a channel but does not join the channel or
    /// does not install the chaincode.
    fn check_defining(
        &self,
        defining: &[OrgId],
        installing: Option<&[OrgId]>,
        channel: &Channel,
        listed: &[Spanned<String>],
    ) {
        for id in defining {
            let org = &self.orgs[id.index()];
            let place = listed.first().map_or(&self.entry.place, |name| &name.place);
            let chaincode = &self.entry.name.value;
            let (message, help) = if !channel.members.contains(id) {
                (
                    format!(
                        "`{}` defines the chaincode `{chaincode}` in `{}`, but its peers do not \
                         join that channel",
                        org.short_name, channel.name
                    ),
                    "remove the org here; or add it to `orgs` of the channel, in \
                     `network.channels`, so that its peers join",
                )
            } else if installing.is_some_and(|all| !all.contains(id)) {
                (
                    format!(
                        "`{}` defines the chaincode `{chaincode}` in `{}` but does not install it",
                        org.short_name, channel.name
                    ),
                    "add the org to `orgs` of the chaincode itself, or remove it from `orgs` of \
                     this channel",
                )
            } else {
                continue;
            };
            self.cx
                .report_at(Code::InvalidChaincodeOrg, place, message, help);
        }
    }

    /// The MSP IDs that can hold private data: those of all channels of the chaincode, including
    /// external organizations. Empty if one of the channels is followed, because its members are
    /// not known here.
    pub(super) fn msp_ids(&self, channels: &[ChaincodeChannel]) -> Vec<&str> {
        let known = channels.iter().filter_map(|of| self.channel_of(&of.name));
        let mut all: Vec<&str> = Vec::new();
        if known.clone().any(|channel| channel.followed.is_some()) {
            return all;
        }
        for member in known.flat_map(|channel| channel.config.application_orgs()) {
            if !all.contains(&member.msp_id.as_str()) {
                all.push(&member.msp_id);
            }
        }
        all
    }

    fn channel_of(&self, name: &str) -> Option<&Channel> {
        self.channels.iter().find(|channel| channel.name == name)
    }
}
