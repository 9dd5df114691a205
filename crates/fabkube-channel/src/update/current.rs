//! The running configuration of a channel, and the one that it should get.

use crate::config::block;
use crate::config::policy::{commit_policy, endorsement_rule_in};
use crate::config::validation::{
    ChannelPlaces, Objections, ValidationInputs, objections_to_change,
};
use crate::file::read_required_file;
use fabkube_diagnostics::{Code, Place, Problems, Stop, advice, command};
use fabkube_fs::UserPath;
use fabkube_network::{Rule, enables_v2_lifecycle};
use fabric_proto::configtx::{Config, ConfigGroup};
use fabric_proto::configuration::Capabilities;
use fabric_proto::orderer::ConsensusType;
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::rpc::lifecycle::Definition;
use prost::Message;
use serde::{Deserialize, Serialize};

/// The running configuration of a channel, read from a block.
#[derive(Clone, Debug)]
pub struct RunningConfig {
    pub channel: String,
    /// The number of the config block; 0 if the configuration comes from a node's answer.
    pub block_number: u64,
    pub(crate) root_group: ConfigGroup,
    /// The source of the configuration, for messages.
    pub(super) place: Place,
}

/// The configuration that a channel should get.
#[derive(Clone, Debug)]
pub struct TargetConfig {
    pub(super) root_group: ConfigGroup,
    /// Where the channel and its orgs are defined, for messages.
    pub(super) places: ChannelPlaces,
    /// The identities and chaincodes with which the configuration is tried. Empty if it does not
    /// come from the files.
    pub(super) validation_inputs: ValidationInputs,
}

/// Whether a channel is in maintenance mode: `ConsensusType.State`, which configtx.yaml does not
/// have.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration, Serialize, Deserialize,
)]
#[repr(i32)]
pub enum ConsensusState {
    Normal = 0,
    /// Orderers only accept config updates.
    Maintenance = 1,
}

impl RunningConfig {
    /// Wraps the configuration that a node has returned. That has no block number, so `number` is
    /// 0.
    pub fn new(channel: &str, config: Config) -> Self {
        Self {
            channel: channel.to_owned(),
            block_number: 0,
            root_group: config.channel_group.unwrap_or_default(),
            place: Place::cli_option(&format!("the running channel {channel}")),
        }
    }

    /// Who must endorse the commit of a chaincode definition.
    pub fn commit_policy(&self) -> Rule {
        commit_policy(&self.root_group)
    }

    /// Whether the channel has chaincode definitions, as in Fabric 2. Otherwise, peers refuse all
    /// questions about them.
    pub fn has_v2_lifecycle(&self) -> bool {
        let application = self.root_group.groups.get("Application");
        let value = application.and_then(|group| group.value::<Capabilities>("Capabilities"));
        enables_v2_lifecycle(&value.map(|value| value.capabilities.into_keys().collect()))
    }

    /// Who must endorse the transactions of a chaincode. `None` if its policy is invalid.
    pub fn endorsement_rule(&self, definition: &Definition) -> Option<Rule> {
        let policy = ApplicationPolicy::decode(definition.validation_parameter.as_slice()).ok()?;
        endorsement_rule_in(&self.root_group, &policy)
    }

    /// Reads a config block, as written by `fabkube channel fetch config`.
    pub fn read(path: &UserPath, problems: &mut Problems) -> Result<Self, Stop> {
        Self::from_bytes(
            &read_required_file(path, problems)?,
            Place::file(path),
            problems,
        )
    }

    /// Decodes a config block. `place` names its source in messages.
    pub fn from_bytes(bytes: &[u8], place: Place, problems: &mut Problems) -> Result<Self, Stop> {
        match block::read_config(bytes) {
            Ok(block) => Ok(Self {
                channel: block.channel_id,
                block_number: block.number,
                root_group: block.root_group,
                place,
            }),
            Err(reason) => {
                let message = format!("this is not a config block: {reason}");
                let help = advice!(
                    "fetch the channel's latest config block: {}",
                    command::on_cluster("channel fetch config --channel CHANNEL -o FILE")
                );
                problems.report_at(Code::NotAChannelConfig, &place, message, help);
                Err(Stop::Reported)
            }
        }
    }

    /// Reports an error and fails if `file_channel`, the channel of the file at `place`, is not
    /// this channel.
    pub(super) fn check_same_channel(
        &self,
        file_channel: &str,
        place: &Place,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        if self.channel == file_channel {
            return Ok(());
        }

        let message = format!(
            "this file belongs to channel `{file_channel}`, not to `{}`",
            self.channel
        );
        let help = "use two configurations of the same channel";
        let places = [place, &self.place];
        problems.report_at_both(Code::BlockOfOtherChannel, places, message, help);
        Err(Stop::Reported)
    }

    /// The running configuration with only its consensus state changed. Fails if the orderers do
    /// not support maintenance mode. Orderers accept no other change in the same update, and need
    /// the capability V1_4_2 or later (fabric `orderer/common/msgprocessor/maintenancefilter.go`).
    pub fn target_with_state(
        &self,
        state: ConsensusState,
        problems: &mut Problems,
    ) -> Result<TargetConfig, Stop> {
        let mut root_group = self.root_group.clone();
        let orderer = root_group.groups.entry("Orderer".into()).or_default();
        let capabilities: Capabilities = orderer.value("Capabilities").unwrap_or_default();
        // `V1_1` is the only orderer capability that is older than maintenance mode.
        let supports_maintenance = capabilities.capabilities.keys().any(|name| name != "V1_1");
        if !supports_maintenance && state == ConsensusState::Maintenance {
            let message = format!(
                "the orderers of channel `{}` do not support maintenance mode",
                self.channel
            );
            let help = "first add the capability V1_4_2 or later to `/Channel/Orderer`, in a \
                        separate update";
            problems.report_at(Code::OrderersRefuse, &self.place, message, help);
            return Err(Stop::Reported);
        }

        let state = i32::from(state);
        if let Some(consensus) = orderer.value::<ConsensusType>("ConsensusType")
            && consensus.state != state
        {
            orderer.replace_value("ConsensusType", &ConsensusType { state, ..consensus });
        }
        Ok(TargetConfig {
            root_group,
            places: ChannelPlaces::single(&self.place),
            validation_inputs: ValidationInputs::default(),
        })
    }

    /// The reasons not to change the channel from this configuration to `after`.
    pub(super) fn objections_to(
        &self,
        after: &ConfigGroup,
        validation_inputs: &ValidationInputs,
    ) -> Objections {
        objections_to_change(&self.root_group, after, validation_inputs)
    }
}
