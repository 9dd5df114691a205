//! A channel's configuration from the files, before it is compared with the running channel. The
//! comparison runs where the running channel is available: on the machine with the files, or in a
//! pod that only has this configuration as a file. It contains no secrets.

use super::current::{RunningConfig, TargetConfig};
use super::foreign::{ForeignParts, org_group_key};
use super::known_values::KnownValues;
use super::{followed, normalize};
use crate::config::consensus::{consenters, orderer_type, replace_consenters};
use crate::config::orgs::{msp_id_of, msp_of, org_section_paths, public_key_id};
use crate::config::validation::{ChannelPlaces, ValidationInputs};
use crate::encode::groups;
use crate::encode::input::EncodingInput;
use crate::encode::known::validation_inputs;
use fabkube_crypto::{Certificate, MspFolder, Usage};
use fabkube_diagnostics::{Code, Place, Problems, Stop, advice, command};
use fabkube_network::{Channel, CreatedBy, Role};
use fabkube_yaml::Mapping;
use fabric_proto::configtx::{Config, ConfigGroup};
use prost::Message;
use std::sync::Arc;

/// The format's name in the first field of an encoded [`DesiredConfig`]. A change of the format
/// needs a new number.
const FORMAT_NAME: &str = "fabkube channel 1";

/// A channel's configuration as the files define it, before it is adapted to the running channel.
#[derive(Clone, Debug)]
pub struct DesiredConfig {
    content: DesiredContent,
    places: ChannelPlaces,
    known_values: Arc<KnownValues>,
}

#[derive(Clone, PartialEq, Message)]
struct DesiredContent {
    #[prost(string, tag = "1")]
    format_name: String,
    #[prost(string, tag = "2")]
    channel: String,
    #[prost(message, required, tag = "3")]
    group: ConfigGroup,
    #[prost(message, required, tag = "4")]
    foreign_parts: ForeignParts,
    /// Whether only the sections in the files change, because a system channel defined the rest.
    #[prost(bool, tag = "5")]
    inherits_from_system_channel: bool,
    /// The MSP IDs of the network's own orgs. Other companies add their renewed certificates
    /// themselves.
    #[prost(string, repeated, tag = "7")]
    own_msp_ids: Vec<String>,
    /// The TLS keys of consenters that replace the channel's entry, whichever org's CA has issued
    /// that.
    #[prost(bytes = "vec", repeated, tag = "8")]
    accepted_consenter_keys: Vec<Vec<u8>>,
    #[prost(message, required, tag = "9")]
    validation_inputs: ValidationInputs,
    /// Whether the channel belongs to other companies. The group then has only our own members.
    #[prost(bool, tag = "10")]
    is_followed: bool,
}

/// Channels without the orgs and consenters that are defined elsewhere.
#[derive(Clone, Debug)]
pub struct LocalParts {
    /// The channels, with only the orgs and consenters whose certificates are available here.
    pub channels: Vec<Channel>,
    /// The orgs and consenters that were removed from each channel, in the order of `channels`.
    foreign_parts: Vec<ForeignParts>,
}

/// Removes the orgs and consenters that are defined elsewhere from these channels. If the running
/// channel is known, removes only those that it has.
pub fn local_parts(
    mut channels: Vec<Channel>,
    current: Option<&RunningConfig>,
    problems: &mut Problems,
) -> Result<LocalParts, Stop> {
    let foreign_parts = channels
        .iter_mut()
        .map(|channel| ForeignParts::extract_from(channel, current, problems))
        .collect::<Result<_, _>>()?;
    Ok(LocalParts {
        channels,
        foreign_parts,
    })
}

/// Encodes the configuration of each channel in `local_parts`, in their order. Fails if an MSP or a
/// certificate is missing.
pub fn desired_configs(
    encoding: EncodingInput<'_>,
    local_parts: LocalParts,
    problems: &mut Problems,
) -> Result<Vec<DesiredConfig>, Stop> {
    let known_values = Arc::new(KnownValues::default());
    let mut configs = Vec::new();
    // `foreign_parts` has one entry for each channel, in the same order.
    for (channel, foreign_parts) in local_parts.channels.iter().zip(local_parts.foreign_parts) {
        configs.push(DesiredConfig::new(
            channel,
            encoding,
            foreign_parts,
            known_values.clone(),
            problems,
        )?);
    }
    problems.stop_on_errors()?;
    Ok(configs)
}

impl TargetConfig {
    /// Sets the identities and chaincodes with which this configuration is tried to those in
    /// `files`, or to none.
    pub fn with_identities_and_chaincodes_of(self, files: Option<&DesiredConfig>) -> Self {
        let validation_inputs = files
            .map(DesiredConfig::validation_inputs)
            .cloned()
            .unwrap_or_default();
        Self {
            validation_inputs,
            ..self
        }
    }
}

impl DesiredConfig {
    fn new(
        channel: &Channel,
        encoding: EncodingInput<'_>,
        foreign_parts: ForeignParts,
        known_values: Arc<KnownValues>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut group = groups::new_channel_group(channel, encoding, problems)?;
        let inherits_from_system_channel = channel.created_by == CreatedBy::Transaction;
        // Profiles for Fabric 1 may contain an Orderer section that nothing uses.
        if inherits_from_system_channel && channel.config.orderer_orgs().is_empty() {
            group.groups.remove("Orderer");
        }
        let is_followed = channel.followed.is_some();
        if is_followed {
            // The channel belongs to other companies, so the files define only our members.
            group = followed::only_application_orgs(group);
        }

        let network = encoding.network;
        let accepted_consenter_keys = network
            .nodes()
            .filter(|node| node.role == Role::Orderer)
            .map(|orderer| {
                let tls_cert = &encoding.public_material.node(orderer.id).tls.certificate;
                public_key_id(&tls_cert.pem)
            })
            .collect();

        let content = DesiredContent {
            format_name: FORMAT_NAME.to_owned(),
            channel: channel.name.clone(),
            group,
            foreign_parts,
            inherits_from_system_channel,
            own_msp_ids: network.orgs.iter().map(|org| org.msp_id.clone()).collect(),
            accepted_consenter_keys,
            validation_inputs: validation_inputs(channel, encoding),
            is_followed,
        };
        Ok(Self {
            content,
            places: ChannelPlaces::for_channel(channel),
            known_values,
        })
    }

    /// Reads the output of [`DesiredConfig::to_bytes`]. `None` for any other content.
    pub fn read(bytes: &[u8], place: &Place) -> Option<Self> {
        let content = DesiredContent::decode(bytes)
            .ok()
            .filter(|content| content.format_name == FORMAT_NAME)?;
        Some(Self {
            content,
            places: ChannelPlaces::single(place),
            known_values: Arc::default(),
        })
    }

    /// Encodes the configuration for the bundle that agents get. [`DesiredConfig::read`] decodes
    /// it.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.content.encode_to_vec()
    }

    /// The channel's name.
    pub fn channel_name(&self) -> &str {
        &self.content.channel
    }

    /// Whether the channel belongs to other companies, so that the files have only our members.
    pub fn is_followed(&self) -> bool {
        self.content.is_followed
    }

    /// Whether one of the network's own orgs has this MSP ID.
    pub(super) fn is_own_msp(&self, msp_id: &str) -> bool {
        self.content
            .own_msp_ids
            .iter()
            .any(|own_id| own_id == msp_id)
    }

    /// The encoded list of the orgs and consenters that the files only name.
    pub(super) fn encoded_foreign_parts(&self) -> Vec<u8> {
        self.content.foreign_parts.encode_to_vec()
    }

    /// The whole configuration for people, with policies as configtx.yaml writes them.
    pub fn describe(&self) -> Mapping {
        let mut description =
            super::words::describe_group(&self.content.group, &[], &self.known_values);
        let foreign_parts = self.content.foreign_parts.describe();
        if !foreign_parts.is_empty() {
            description.insert("DefinedByOtherCompanies".into(), foreign_parts.into());
        }
        description
    }

    /// What was read from this configuration, and from those that were encoded with it.
    pub fn known_values(&self) -> &KnownValues {
        &self.known_values
    }

    /// The root group of the configuration: `/Channel`.
    pub fn root_group(&self) -> &ConfigGroup {
        &self.content.group
    }

    /// The project's identities and endorsement policies, with which a configuration is tried.
    pub(super) fn validation_inputs(&self) -> &ValidationInputs {
        &self.content.validation_inputs
    }

    /// Whether no part of the configuration is known only to the running channel.
    pub(super) fn is_fully_defined_by_files(&self) -> bool {
        !self.content.inherits_from_system_channel
            && !self.is_followed()
            && self.content.foreign_parts == ForeignParts::default()
    }

    /// Gives a channel that the system channel creates the parts that it gets from there: the
    /// settings of `/Channel`, and the Orderer section unless its profile has one (fabric
    /// `orderer/common/msgprocessor/systemchannel.go`, NewChannelConfig).
    pub fn inherit_from(&mut self, system_channel: &Self) {
        if !self.content.inherits_from_system_channel {
            return;
        }
        // The inherited parts are copied below, so they no longer come from the running channel.
        self.content.inherits_from_system_channel = false;

        let root = &mut self.content.group;
        let system_root = &system_channel.content.group;
        root.values.clone_from(&system_root.values);
        root.policies.clone_from(&system_root.policies);
        if root.group_at(&["Orderer"]).is_none()
            && let Some(orderer) = system_root.group_at(&["Orderer"])
        {
            root.groups.insert("Orderer".to_owned(), orderer.clone());
            self.content
                .foreign_parts
                .add_orderers(&system_channel.content.foreign_parts);
        }
    }

    /// Uses the files for other companies' consenters that get a new key in `proposed`. An older
    /// certificate does not count: with an old export, a proposal that brings back a leaked key
    /// would match the files.
    pub(super) fn accepting_new_consenter_keys(
        mut self,
        current: &ConfigGroup,
        proposed: &ConfigGroup,
    ) -> Self {
        let valid_from = |pem: &[u8]| Some(Certificate::parse(pem).ok()?.not_before);
        let current_consenters = consenters(current);
        for new_consenter in consenters(proposed) {
            let Some(old_consenter) = current_consenters
                .iter()
                .find(|old_consenter| old_consenter.address() == new_consenter.address())
            else {
                continue;
            };

            let old_cert = &old_consenter.server_tls_cert;
            let new_cert = &new_consenter.server_tls_cert;
            let new_key = public_key_id(new_cert);
            let is_rollback = || match (valid_from(old_cert), valid_from(new_cert)) {
                (Some(old_start), Some(new_start)) => new_start < old_start,
                // An unreadable certificate must not replace a readable one.
                (Some(_), None) => true,
                (None, _) => false,
            };
            if public_key_id(old_cert) != new_key && !is_rollback() {
                self.content.accepted_consenter_keys.push(new_key);
            }
        }
        self
    }

    /// The configuration of a channel that has got these files. `block` is its newest known config
    /// block; `None` if a transaction creates it. Fails like [`Self::into_target`].
    pub fn as_deployed(
        &self,
        block: Option<&[u8]>,
        problems: &mut Problems,
    ) -> Result<Config, Stop> {
        let mut start = match block {
            Some(block) => RunningConfig::from_bytes(block, self.places.channel.clone(), problems)?,
            None => RunningConfig::new(self.channel_name(), Config::default()),
        };
        if block.is_none() {
            start.root_group.clone_from(self.root_group());
        } else if self.is_followed() {
            followed::admit_own_members(&mut start.root_group, self.root_group());
        }
        Ok(Config {
            sequence: 1,
            channel_group: Some(self.clone().into_target(&start, problems)?.root_group),
        })
    }

    /// The configuration that the running channel should get. Unchanged parts keep the channel's
    /// encoding. Fails if the files only name an org or a consenter that the channel does not have.
    pub fn into_target(
        self,
        current: &RunningConfig,
        problems: &mut Problems,
    ) -> Result<TargetConfig, Stop> {
        let Self {
            content, places, ..
        } = self;
        let DesiredContent {
            format_name: _,
            channel,
            group: mut target,
            foreign_parts,
            inherits_from_system_channel,
            own_msp_ids,
            accepted_consenter_keys,
            validation_inputs,
            is_followed,
        } = content;

        adopt_org_names(&current.root_group, &mut target);
        let missing_parts = foreign_parts.restore_into(&current.root_group, &mut target);
        for missing_part in missing_parts {
            let message = format!(
                "the update cannot add {missing_part} to channel `{channel}`: your files do not \
                 contain its certificates"
            );
            let help = advice!(
                "correct their path in configtx.yaml, or import the organization's file with {}, \
                 and remove `SkipAsForeign` if it is set",
                command::fabkube("import FILE")
            );
            problems.report_at(Code::MissingCertificate, &places.channel, message, help);
        }
        problems.stop_on_errors()?;

        keep_anchor_peers(&current.root_group, &mut target);
        if is_followed {
            // The channel belongs to other companies, so only our members can change.
            target = followed::with_own_members(&current.root_group, target, &own_msp_ids);
        } else {
            if inherits_from_system_channel {
                // Replace only the profile's sections, and keep what came from the system channel.
                let wanted_sections = target.groups;
                target = current.root_group.clone();
                target.groups.extend(wanted_sections);
            }
            keep_foreign_orgs_and_consenters(
                &current.root_group,
                &mut target,
                &own_msp_ids,
                &accepted_consenter_keys,
            );
            normalize::drop_cosmetic_changes(&current.root_group, &mut target, &own_msp_ids);
        }

        Ok(TargetConfig {
            root_group: target,
            places,
            validation_inputs,
        })
    }
}

/// Resets the orgs and consenters of other companies in `target` to those in `current`. Other
/// companies update their organizations and consenters themselves, and their exports may be old.
fn keep_foreign_orgs_and_consenters(
    current: &ConfigGroup,
    target: &mut ConfigGroup,
    own_msp_ids: &[String],
    accepted_consenter_keys: &[Vec<u8>],
) {
    let mut foreign_orderer_msps = Vec::new();
    for section_path in org_section_paths(current) {
        let (Some(current_section), Some(target_section)) = (
            current.group_at(&section_path),
            target.group_at_mut(&section_path),
        ) else {
            continue;
        };
        for (name, target_org) in &mut target_section.groups {
            let Some(current_org) = current_section.groups.get(name) else {
                continue;
            };
            let is_same_foreign_org = msp_id_of(target_org).is_some_and(|msp_id| {
                !own_msp_ids.contains(&msp_id) && msp_id_of(current_org) == Some(msp_id)
            });
            if !is_same_foreign_org {
                continue;
            }

            target_org.clone_from(current_org);
            if section_path == ["Orderer"]
                && let Some(msp) = msp_of(current_org)
            {
                foreign_orderer_msps.push(MspFolder::from_channel_msp(&msp));
            }
        }
    }

    if foreign_orderer_msps.is_empty() {
        return;
    }
    let changes_consensus_type = orderer_type(current) != orderer_type(target);
    if !changes_consensus_type {
        keep_foreign_consenters(
            current,
            target,
            &foreign_orderer_msps,
            accepted_consenter_keys,
        );
    }
}

fn keep_foreign_consenters(
    current: &ConfigGroup,
    target: &mut ConfigGroup,
    foreign_msps: &[MspFolder],
    accepted_keys: &[Vec<u8>],
) {
    let mut target_consenters = consenters(target);
    for current_consenter in consenters(current) {
        let is_foreign =
            Certificate::parse(&current_consenter.server_tls_cert).is_ok_and(|certificate| {
                foreign_msps
                    .iter()
                    .any(|msp| msp.has_issued(&certificate, Usage::Tls))
            });
        if !is_foreign {
            continue;
        }
        let Some(target_consenter) = target_consenters
            .iter_mut()
            .find(|consenter| consenter.address() == current_consenter.address())
        else {
            continue;
        };

        // Another company can add our TLS CA to its MSP to make our consenters look foreign, so a
        // consenter with an accepted key is never reverted.
        let has_accepted_key =
            accepted_keys.contains(&public_key_id(&target_consenter.server_tls_cert));
        if !has_accepted_key {
            *target_consenter = current_consenter;
        }
    }

    let is_solo_or_kafka = target_consenters.is_empty();
    if !is_solo_or_kafka {
        replace_consenters(target, target_consenters);
    }
}

/// Lets orgs without anchor peers in the files keep those that `fabkube apply` has given them.
fn keep_anchor_peers(current: &ConfigGroup, target: &mut ConfigGroup) {
    let Some(application) = target.group_at_mut(&["Application"]) else {
        return;
    };
    for (name, org) in &mut application.groups {
        if let Some(current_org) = current.group_at(&["Application", name])
            && let Some(anchor_peers) = current_org.values.get("AnchorPeers")
        {
            org.values
                .entry("AnchorPeers".to_owned())
                .or_insert_with(|| anchor_peers.clone());
        }
    }
}

/// Renames the orgs in `target` to the names that `current` uses for their MSP IDs.
pub(crate) fn adopt_org_names(current: &ConfigGroup, target: &mut ConfigGroup) {
    for section_path in org_section_paths(target) {
        let Some(section_group) = target.group_at_mut(&section_path) else {
            continue;
        };
        let target_names: Vec<String> = section_group.groups.keys().cloned().collect();
        for target_name in &target_names {
            // With an empty MSP ID, the org is looked up by its name.
            let msp_id = section_group
                .groups
                .get(target_name)
                .and_then(msp_id_of)
                .unwrap_or_default();
            let Some(current_name) = org_group_key(current, &section_path, &msp_id, target_name)
            else {
                continue;
            };
            let is_name_taken = target_names.contains(&current_name);
            if !is_name_taken && let Some(org) = section_group.groups.remove(target_name) {
                section_group.groups.insert(current_name, org);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{application, codes, group, public};
    use crate::update::tests::{printed, running};
    use crate::{AddressForm, UpdateFormat};
    use fabkube_network::{MspSource, Network};
    use fabkube_resolve::sample::raft_two_orgs;

    /// The update that a pod computes from the file, without the other files and keys.
    fn lines(network: &Network, current: &RunningConfig) -> Result<Vec<String>, Vec<Code>> {
        let mut problems = Problems::new();
        let material = public(network);
        let local = local_parts(network.channels.clone(), None, &mut problems).unwrap();
        let encoding = EncodingInput::new(network, &material, AddressForm::AsWritten);
        let bytes = desired_configs(encoding, local, &mut problems).unwrap()[0].to_bytes();
        let place = Place::cli_option("mychannel.wanted");
        let updates = DesiredConfig::read(&bytes, &place)
            .unwrap()
            .into_target(current, &mut problems)
            .and_then(|target| current.updates_to(target, UpdateFormat::Bare, &mut problems))
            .map_err(|_| codes(&problems))?;
        Ok(updates
            .into_iter()
            .flat_map(|update| printed(&update))
            .collect())
    }

    #[test]
    fn external_definitions_must_be_in_the_channel() {
        let mut network = raft_two_orgs();
        let orgs = &mut application(&mut network).orgs;
        orgs[1].msp = MspSource::Folder("nowhere".into());
        let mut on_channel = group(&raft_two_orgs(), AddressForm::AsWritten);
        assert_eq!(
            lines(&network, &running(on_channel.clone())),
            Ok(Vec::new())
        );
        on_channel
            .groups
            .get_mut("Application")
            .unwrap()
            .groups
            .remove("Org2MSP");
        assert_eq!(
            lines(&network, &running(on_channel)),
            Err(vec![Code::PartUnchanged, Code::MissingCertificate])
        );
    }
}
