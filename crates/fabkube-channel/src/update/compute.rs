//! Computes config updates from a running configuration to another one, in steps that orderers
//! accept. `signing` signs them, `peer` sends them.

use super::changes::{self, ConfigChange};
use super::current::{RunningConfig, TargetConfig};
use super::{checks, normalize, order};
use crate::config::validation::{ChannelPlaces, ValidationInputs};
use crate::config::{block, delta};
use crate::file::read_required_file;
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_fs::UserPath;
use fabric_proto::configtx::{Config, ConfigUpdateEnvelope};
use prost::Message;

/// One config update of a channel, with its changes. If there are several, each builds on the
/// previous one.
#[derive(Clone, Debug)]
pub struct ChannelUpdate {
    /// What the update changes, ordered by path.
    pub changes: Vec<ConfigChange>,
    /// The encoded `ConfigUpdate`, or an unsigned envelope around it, depending on the
    /// [`UpdateFormat`].
    pub bytes: Vec<u8>,
}

/// The format of an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateFormat {
    /// A `ConfigUpdate`, like the output of `configtxlator compute_update`.
    Bare,
    /// An unsigned envelope, for `peer channel signconfigtx` and `peer channel update`.
    Envelope,
}

impl RunningConfig {
    /// Reads the configuration that the channel should get from a file: a config block or a
    /// `Config` message. Fails for other files, and for a block of another channel.
    pub fn target_from_file(
        &self,
        path: &UserPath,
        problems: &mut Problems,
    ) -> Result<TargetConfig, Stop> {
        let place = Place::file(path);
        let bytes = read_required_file(path, problems)?;
        let bare_config = Config::decode(bytes.as_slice()).unwrap_or_default();
        // Other messages can decode as a `Config` too, but only a real one has sections.
        let bare_config_root = bare_config
            .channel_group
            .filter(|root| !root.groups.is_empty());

        let mut root_group = match (block::read_config(&bytes), bare_config_root) {
            (Ok(block), _) => {
                self.check_same_channel(&block.channel_id, &place, problems)?;
                block.root_group
            }
            (Err(_), Some(root)) => root,
            (Err(reason), None) => {
                let message =
                    format!("this is neither a `Config` message nor a config block: {reason}");
                let help = "use a config block, or convert JSON with `configtxlator proto_encode \
                            --type common.Config`";
                problems.report_at(Code::NotAChannelConfig, &place, message, help);
                return Err(Stop::Reported);
            }
        };

        normalize::reuse_equivalent_values(&self.root_group, &mut root_group);
        Ok(TargetConfig {
            root_group,
            places: ChannelPlaces::single(&place),
            validation_inputs: ValidationInputs::default(),
        })
    }

    /// The updates that lead to the target. Empty if nothing differs. Reports what orderers would
    /// refuse as errors.
    pub fn updates_to(
        &self,
        target: TargetConfig,
        format: UpdateFormat,
        problems: &mut Problems,
    ) -> Result<Vec<ChannelUpdate>, Stop> {
        checks::report_refused_changes(self, &target, problems);
        problems.stop_on_errors()?;
        let objections = self.objections_to(&target.root_group, &target.validation_inputs);
        problems.extend(objections.problems(&self.channel, &target.places));
        problems.stop_on_errors()?;

        let mut updates = Vec::new();
        let mut current_config = self.root_group.clone();
        for next_config in order::successive_configs(&self.root_group, target.root_group) {
            let Some(update) = delta::config_update(&self.channel, &current_config, &next_config)
            else {
                continue;
            };
            let bytes = match format {
                UpdateFormat::Bare => update.encode_to_vec(),
                UpdateFormat::Envelope => {
                    let envelope = ConfigUpdateEnvelope::unsigned(&update);
                    let timestamp = Some(block::current_timestamp());
                    block::unsigned_update_transaction(&self.channel, &envelope, timestamp)
                }
            };
            updates.push(ChannelUpdate {
                changes: changes::changes_between(&current_config, &next_config),
                bytes,
            });
            current_config = delta::with_new_versions(&current_config, &next_config);
        }

        let final_target = TargetConfig {
            root_group: current_config,
            ..target
        };
        checks::report_removed_orgs(self, &final_target, problems);
        Ok(updates)
    }
}
