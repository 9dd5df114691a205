//! Computes an update that contains only some of the differences between a channel and the files.

use super::current::{ConsensusState, RunningConfig};
use super::desired::DesiredConfig;
use super::setting_key::{SettingKey, SettingPart};
use super::settings::{replaced_tls_keys, tls_key_fingerprint};
use super::signing::valid_signer;
use crate::config::consensus::{consenters, replace_consenters};
use crate::config::delta;
use crate::config::orgs::{msp_of, to_msp_value};
use crate::config::validation::ChannelPlaces;
use fabkube_crypto::Revocations;
use fabkube_diagnostics::{Problems, Stop};
use fabric_proto::configtx::{ConfigGroup, ConfigSignature};
use fabric_proto::smartbft::Consenter;
use prost::Message;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The part of a channel's configuration that one update changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Edit {
    /// Sets these settings to what the files say.
    Settings(Vec<SettingKey>),
    /// Adds to an MSP those revocation lists of the files that have only these serial numbers, in
    /// hex.
    Revoke {
        msp: SettingKey,
        serials: BTreeSet<String>,
    },
    /// Removes the consenter whose TLS key has this fingerprint, even if the files have it.
    RemoveConsenter(String),
    /// Enters or leaves maintenance mode.
    State(ConsensusState),
}

impl RunningConfig {
    /// The encoded `ConfigUpdate` of an edit; `None` if it changes nothing. Fails if the edit
    /// cannot be made, or would break the channel.
    pub fn encode_update(
        &self,
        desired_config: &DesiredConfig,
        edit: &Edit,
        problems: &mut Problems,
    ) -> Result<Option<Vec<u8>>, Stop> {
        let edited_config = match edit {
            Edit::State(consensus_state) => {
                self.target_with_state(*consensus_state, problems)?
                    .root_group
            }
            Edit::RemoveConsenter(tls_fingerprint) => {
                let target = desired_config.clone().into_target(self, problems)?;
                without_consenter(&self.root_group, &target.root_group, tls_fingerprint)
            }
            Edit::Revoke {
                msp: msp_setting,
                serials,
            } => {
                let org_path = &msp_setting.group;
                let target = desired_config.clone().into_target(self, problems)?;
                let mut config = self.root_group.clone();
                if let Some(target_org) = target.root_group.group_at(org_path)
                    && let Some(org) = config.group_at_mut(org_path)
                {
                    copy_crls_limited_to(serials, target_org, org);
                }
                config
            }
            Edit::Settings(setting_keys) => {
                let target = desired_config.clone().into_target(self, problems)?;
                with_settings_from(&self.root_group, &target.root_group, setting_keys)
            }
        };

        // The plan has checked the whole change, but one step of it can still break the channel.
        let objections = self.objections_to(&edited_config, desired_config.validation_inputs());
        if let Some(problem) =
            objections.refusal(&self.channel, &ChannelPlaces::single(&self.place))
        {
            problems.push(problem);
        }
        problems.stop_on_errors()?;

        let update = delta::config_update(&self.channel, &self.root_group, &edited_config);
        Ok(update.map(|update| update.encode_to_vec()))
    }

    /// The MSP ID of the member whose administrator has signed the update of an edit, if one has.
    pub fn signer_msp_id(
        &self,
        desired_config: &DesiredConfig,
        edit: &Edit,
        signature: &ConfigSignature,
    ) -> Option<String> {
        let Ok(Some(update)) = self.encode_update(desired_config, edit, &mut Problems::new())
        else {
            return None;
        };
        valid_signer(&update, signature, self).map(|signer| signer.msp_id)
    }
}

/// Adds the revocation lists that have only these `serials` from the MSP in one org's group to the
/// MSP in another.
fn copy_crls_limited_to(serials: &BTreeSet<String>, from: &ConfigGroup, to: &mut ConfigGroup) {
    let (Some(source_msp), Some(mut target_msp)) = (msp_of(from), msp_of(to)) else {
        return;
    };

    for crl in source_msp.revocation_list {
        let revokes_only_requested = Revocations::serials_in(&crl).is_subset(serials);
        if revokes_only_requested && !target_msp.revocation_list.contains(&crl) {
            target_msp.revocation_list.push(crl);
        }
    }

    to.replace_value("MSP", &to_msp_value(&target_msp));
}

/// A copy of `current` in which the settings `keys` are as in `target`. Those that `target` lacks
/// are removed.
pub(super) fn with_settings_from(
    current: &ConfigGroup,
    target: &ConfigGroup,
    keys: &[SettingKey],
) -> ConfigGroup {
    fn copy_or_remove<T: Clone>(
        key: &str,
        from: &BTreeMap<String, T>,
        to: &mut BTreeMap<String, T>,
    ) {
        match from.get(key) {
            Some(element) => to.insert(key.to_owned(), element.clone()),
            None => to.remove(key),
        };
    }

    let mut edited_config = current.clone();
    let mut new_consenters = consenters(current);
    let mut consenters_changed = false;
    for key in keys {
        let Some(parent_key) = key.parent() else {
            continue;
        };
        let (Some(target_group), Some(edited_group)) = (
            target.group_at(&parent_key.group),
            edited_config.group_at_mut(&parent_key.group),
        ) else {
            continue;
        };

        match &key.part {
            SettingPart::Group => {
                if let Some(name) = key.group.last() {
                    copy_or_remove(name, &target_group.groups, &mut edited_group.groups);
                }
            }
            SettingPart::Value(name) => {
                copy_or_remove(name, &target_group.values, &mut edited_group.values);
            }
            SettingPart::Policy(name) => {
                copy_or_remove(name, &target_group.policies, &mut edited_group.policies);
            }
            SettingPart::Consenter(fingerprint) => {
                adopt_consenter(fingerprint, current, target, &mut new_consenters);
                consenters_changed = true;
            }
        }
        if key.is_value_named("ConsensusType") {
            // BFT lists its consenters in `Orderers`, which must change with the type.
            copy_or_remove("Orderers", &target_group.values, &mut edited_group.values);
            consenters_changed = true;
        }
    }

    // Encoding an unchanged list again could change its bytes, and so need the orderers'
    // signatures.
    if consenters_changed {
        replace_consenters(&mut edited_config, new_consenters);
    }
    edited_config
}

/// Adds, replaces or removes one consenter in `consenter_list`, so that it is as in `target`.
fn adopt_consenter(
    fingerprint: &str,
    current: &ConfigGroup,
    target: &ConfigGroup,
    consenter_list: &mut Vec<Consenter>,
) {
    // If the target lacks this consenter, `replacements` is empty, so the splice removes it.
    let mut replacements = consenters(target);
    replacements.retain(|consenter| tls_key_fingerprint(consenter) == fingerprint);

    let running_fingerprint = running_tls_key_fingerprint(current, target, fingerprint);
    let position = consenter_list
        .iter()
        .position(|consenter| tls_key_fingerprint(consenter) == running_fingerprint);
    if let Some(index) = position {
        consenter_list.splice(index..=index, replacements);
    } else {
        consenter_list.extend(replacements);
    }
}

fn without_consenter(
    current: &ConfigGroup,
    target: &ConfigGroup,
    fingerprint: &str,
) -> ConfigGroup {
    let running_fingerprint = running_tls_key_fingerprint(current, target, fingerprint);
    let mut remaining_consenters = consenters(current);
    remaining_consenters.retain(|consenter| tls_key_fingerprint(consenter) != running_fingerprint);

    let mut config = current.clone();
    replace_consenters(&mut config, remaining_consenters);
    config
}

/// The fingerprint of a consenter's TLS key in `current`, which differs if `target` replaces it.
fn running_tls_key_fingerprint(
    current: &ConfigGroup,
    target: &ConfigGroup,
    fingerprint: &str,
) -> String {
    let old_fingerprints_by_new = replaced_tls_keys(current, target);
    match old_fingerprints_by_new.get(fingerprint) {
        Some(old_fingerprint) => old_fingerprint.clone(),
        None => fingerprint.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::AddressForm;
    use crate::testing::group;
    use crate::update::changes::union_of_keys;
    use crate::update::settings::{ChannelSettings, flatten_settings};
    use crate::update::tests::change;
    use fabkube_resolve::sample::raft_two_orgs;
    use fabric_proto::orderer::BatchTimeout;

    fn differences(one: &ConfigGroup, other: &ConfigGroup) -> Vec<SettingKey> {
        let one = flatten_settings(one);
        let other = flatten_settings(other);
        let keys = union_of_keys(one.keys(), other.keys()).into_iter();
        let digest = |of: &ChannelSettings, key| of.get(key).map(|setting| setting.digest.clone());
        keys.filter(|key| digest(&one, key) != digest(&other, key))
            .cloned()
            .collect()
    }

    #[test]
    fn an_edit_changes_only_its_settings() {
        let current = group(&raft_two_orgs(), AddressForm::AsWritten);
        let mut target = current.clone();
        replace_consenters(&mut target, consenters(&current)[..1].to_vec());
        let orderer = target.group_at_mut(&["Orderer"]).unwrap();
        change(orderer, "BatchTimeout", |batch: &mut BatchTimeout| {
            batch.timeout = "7s".into();
        });

        let all_differences = differences(&current, &target);
        assert_eq!(all_differences.len(), 3, "{all_differences:?}");
        for key in all_differences.chunks(1) {
            assert_eq!(
                differences(&current, &with_settings_from(&current, &target, key)),
                key
            );
        }
    }
}
