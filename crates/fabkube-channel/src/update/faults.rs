//! What would fail in a channel, as far as the project can tell without the cluster.

use super::desired::DesiredConfig;
use super::setting_key::{SettingKey, SettingPart};
use crate::ReceivedBlock;
use crate::config::block;
use crate::config::orgs::{all_orgs, msp_of};
use crate::config::validation::{self, ChannelPlaces, Objections, ValidationInputs};
use fabkube_crypto::OwnCertificates;
use fabkube_diagnostics::{Code, Problem, Severity, advice, command, help_with_new_network_hint};
use fabkube_network::{Channel, Network, Org};
use fabric_proto::configtx::ConfigGroup;

/// What would fail in a channel that has the configuration in the files.
#[derive(Debug)]
pub struct Faults {
    /// The problems of the channel's configuration and of its chaincodes, to report to the user.
    pub problems: Vec<Problem>,
    /// The error that forbids creating the channel; `None` if no fault is fatal. The caller reports
    /// it, because only the cluster shows whether the channel is new.
    pub refusal: Option<Problem>,
    /// The message about a fatal fault that the genesis block has, and the files no longer have.
    pub corrected_genesis_fault: Option<String>,
    objections: Objections,
}

impl Faults {
    /// Whether the channel could not work with the configuration in the files.
    pub fn is_fatal(&self) -> bool {
        self.objections.fatal_reason.is_some()
    }

    /// Why changing the setting `key` to match the files may harm the channel; `None` if no fault
    /// concerns it.
    pub fn risk_of_changing(&self, key: &SettingKey) -> Option<&String> {
        let Objections {
            fatal_reason,
            doubts,
            ..
        } = &self.objections;
        let setting_affects_permissions = match &key.part {
            SettingPart::Value(_) => key.is_value_named("ACLs"),
            SettingPart::Group | SettingPart::Policy(_) | SettingPart::Consenter(_) => true,
        };
        let concerns_setting = |doubt_key: &str| match doubt_key {
            validation::BATCH_TIMEOUT_DOUBT_KEY => key.is_value_named("BatchTimeout"),
            validation::ORDERER_ROLE_DOUBT_KEY => key.is_block_validation(),
            // Every update must fit into a batch, so this doubt concerns all settings.
            validation::SIGNED_SIZE_DOUBT_KEY => true,
            validation::ENDPOINTS_DOUBT_KEY | validation::SLOW_ELECTION_DOUBT_KEY => false,
            _ => setting_affects_permissions,
        };
        let relevant_doubt = doubts
            .iter()
            .find(|(doubt_key, _)| concerns_setting(doubt_key))
            .map(|(_, reason)| reason);
        fatal_reason.as_ref().or(relevant_doubt)
    }
}

impl DesiredConfig {
    /// What would fail in this channel of the network, whether or not it already runs.
    pub fn faults(
        &self,
        network: &Network,
        channel: &Channel,
        genesis_block: Option<&[u8]>,
        certificates: &OwnCertificates<'_>,
    ) -> Faults {
        let mut chaincode_problems = validation::capability_problems(network, channel);
        let mut objections = Objections::default();
        let mut corrected_genesis_fault = None;
        let mut signer_problem = None;
        if self.is_fully_defined_by_files() {
            let root = self.root_group();
            let identities = self.validation_inputs().identities.clone();
            chaincode_problems.extend(validation::chaincode_problems(
                network,
                channel,
                root,
                &identities,
                certificates,
            ));
            signer_problem =
                validation::block_signer_problem(network, channel, root, &identities, certificates);
            let inputs_without_chaincodes = ValidationInputs {
                identities,
                ..ValidationInputs::default()
            };
            let previous_config = None;
            objections = validation::find_objections(
                previous_config,
                root,
                &inputs_without_chaincodes,
                certificates,
            );
            if objections.fatal_reason.is_none()
                && let Some(genesis_block) = genesis_block
            {
                corrected_genesis_fault =
                    self.genesis_fault(genesis_block, inputs_without_chaincodes, certificates);
            }
        }

        // `EndorsersOutsideCollection` is not serious, because applications can choose endorsers.
        let first_serious_problem = chaincode_problems.iter().find(|problem| {
            problem.severity != Severity::Note && problem.code != Code::EndorsersOutsideCollection
        });
        let mut reported_objections = objections.clone();
        if first_serious_problem.is_some() {
            // The chaincode's problem is more precise, so drop the general doubts about endorsers.
            reported_objections
                .doubts
                .retain(|key, _| !key.starts_with(validation::DEFAULT_ENDORSEMENT_KEY_PREFIX));
        }
        let mut problems = reported_objections.warnings(channel);
        if let Some(problem) = signer_problem {
            // The error is more precise than the warning about the same fault.
            if problem.severity == Severity::Error {
                problems.clear();
            }
            problems.push(problem);
        }

        // The next three doubts are only for `Faults::risk_of_changing`, and must not be warnings.
        if let Some(problem) = first_serious_problem {
            objections.doubts.insert(
                validation::DEFAULT_ENDORSEMENT_KEY_PREFIX.to_owned(),
                problem.message.clone(),
            );
        }
        if network.orgs.iter().any(Org::has_orderers_among_peers) {
            // Peers never get past a block that an orderer has signed with its old role.
            objections.doubts.insert(
                validation::ORDERER_ROLE_DOUBT_KEY.to_owned(),
                "running orderers may still have the role of peers".to_owned(),
            );
        }
        if let Some((key, reason)) = validation::max_bytes_doubt(self.root_group()) {
            objections.doubts.insert(key, reason);
        }

        let refusal = match &corrected_genesis_fault {
            Some(message) => Some(unworkable_block_problem(channel, message)),
            None => objections.refusal(self.channel_name(), &ChannelPlaces::for_channel(channel)),
        };
        // An unknown MSP ID was already reported when its policy was read, so do not repeat it.
        chaincode_problems.retain(|problem| problem.code != Code::EndorserOutsideChannel);
        if chaincode_problems
            .iter()
            .all(|problem| problem.severity != Severity::Error)
        {
            chaincode_problems.extend(validation::auditor_warnings(network, channel));
        }
        problems.extend(chaincode_problems);
        Faults {
            problems,
            refusal,
            corrected_genesis_fault,
            objections,
        }
    }

    /// The members that lack a policy which Fabric's discovery needs. Only a followed channel has a
    /// `newest_block`.
    pub fn discovery_problems(
        &self,
        network: &Network,
        channel: &Channel,
        newest_block: Option<&ReceivedBlock>,
    ) -> Vec<Problem> {
        let imported_root = newest_block.map(|block| &block.content.group);
        validation::discovery_problems(network, channel, self.root_group(), imported_root)
    }

    /// Tries a genesis block that differs from the files, and describes its fatal fault.
    fn genesis_fault(
        &self,
        genesis_block: &[u8],
        mut inputs: ValidationInputs,
        certificates: &OwnCertificates<'_>,
    ) -> Option<String> {
        let genesis_config = block::read_genesis(genesis_block).ok()?.root_group;
        if genesis_config == *self.root_group() {
            return None;
        }

        // Current identities may not be valid in an MSP as it was at genesis. Drop those of changed
        // MSPs, so that the trial assumes every identity that such an MSP could accept.
        let changed_ids = changed_msp_ids(&genesis_config, self.root_group());
        inputs
            .identities
            .retain(|identity| !changed_ids.contains(&identity.msp_id));

        let previous_config = None;
        let reason =
            validation::find_objections(previous_config, &genesis_config, &inputs, certificates)
                .fatal_reason?;
        Some(format!(
            "the genesis block of `{}` still has a fault that your files have corrected: {reason}",
            self.channel_name()
        ))
    }
}

/// The IDs of the MSPs that are in both configurations, and differ between them.
fn changed_msp_ids(before: &ConfigGroup, after: &ConfigGroup) -> Vec<String> {
    let old_msps: Vec<_> = all_orgs(before).filter_map(msp_of).collect();
    all_orgs(after)
        .filter_map(msp_of)
        .filter(|new_msp| {
            old_msps
                .iter()
                .any(|old_msp| old_msp.name == new_msp.name && old_msp != new_msp)
        })
        .map(|msp| msp.name)
        .collect()
}

fn unworkable_block_problem(channel: &Channel, message: &str) -> Problem {
    let name = &channel.name;
    Problem::new(Code::UnusableBlock, message)
        .at(&channel.place)
        .help(help_with_new_network_hint(advice!(
            "replace only this block: {}",
            command::fabkube(format!("channel genesis --replace --channel {name}"))
        )))
}
