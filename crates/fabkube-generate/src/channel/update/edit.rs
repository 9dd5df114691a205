//! Computes an update that contains only some of the differences between a channel and the files.

use super::current::{ConsensusState, RunningConfig};
use super::settings::{SettingKey, SettingPart, replaced_keys, tls_key};
use super::signing::valid_signer;
use super::wanted::WantedConfig;
use crate::channel::config::consensus::{consenters, replace_consenters};
use crate::channel::config::delta;
use crate::channel::config::orgs::msp_of;
use crate::channel::config::trial::Places;
use crate::crypto::Revocations;
use fabkube_model::diag::{Problems, Stop};
use fabric_proto::configtx::{ConfigGroup, ConfigSignature};
use fabric_proto::msp::{MSP_FABRIC, MspConfig};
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
    pub fn update(
        &self,
        wanted: &WantedConfig,
        edit: &Edit,
        problems: &mut Problems,
    ) -> Result<Option<Vec<u8>>, Stop> {
        let group = match edit {
            Edit::State(state) => self.target_of_state(*state, problems)?.group,
            Edit::RemoveConsenter(key) => {
                let target = wanted.clone().target(self, problems)?;
                let replaced = replaced_keys(&self.group, &target.group);
                let mut group = self.group.clone();
                let mut list = consenters(&self.group);
                list.retain(|consenter| tls_key(consenter) != *replaced.get(key).unwrap_or(key));
                replace_consenters(&mut group, list);
                group
            }
            Edit::Revoke { msp, serials } => {
                let target = wanted.clone().target(self, problems)?;
                let mut group = self.group.clone();
                if let Some((from, to)) = target.group.at(&msp.group).zip(group.at_mut(&msp.group))
                {
                    copy_revocations(serials, from, to);
                }
                group
            }
            Edit::Settings(keys) => {
                let target = wanted.clone().target(self, problems)?;
                edited(&self.group, &target.group, keys)
            }
        };
        // A plan has tried the whole change, but a part of it can be fatal alone.
        problems.extend(
            self.objections(&group, wanted.known())
                .refusal(&self.channel, &Places::only(&self.place)),
        );
        problems.stop_on_errors()?;
        let update = delta::config_update(&self.channel, &self.group, &group);
        Ok(update.map(|update| update.encode_to_vec()))
    }

    /// The MSP ID of the member whose administrator has signed the update of an edit, if one has.
    pub fn signer(
        &self,
        wanted: &WantedConfig,
        edit: &Edit,
        signature: &ConfigSignature,
    ) -> Option<String> {
        let update = self.update(wanted, edit, &mut Problems::new()).ok()??;
        valid_signer(&update, signature, self).map(|signer| signer.msp_id)
    }
}

/// Adds the revocation lists that have only these `serials` from the MSP in one org's group to the
/// MSP in another.
fn copy_revocations(serials: &BTreeSet<String>, from: &ConfigGroup, to: &mut ConfigGroup) {
    let (Some(source), Some(mut msp), Some(value)) =
        (msp_of(from), msp_of(to), to.values.get_mut("MSP"))
    else {
        return;
    };
    for list in source.revocation_list {
        if Revocations::serials_in(&list).is_subset(serials) && !msp.revocation_list.contains(&list)
        {
            msp.revocation_list.push(list);
        }
    }
    let config = MspConfig {
        r#type: MSP_FABRIC,
        config: msp.encode_to_vec(),
    };
    value.value = config.encode_to_vec();
}

/// A copy of `current` in which the settings `keys` are as in `target`. Those that `target` lacks
/// are removed.
pub(super) fn edited(
    current: &ConfigGroup,
    target: &ConfigGroup,
    keys: &[SettingKey],
) -> ConfigGroup {
    fn copy<T: Clone>(key: &str, from: &BTreeMap<String, T>, to: &mut BTreeMap<String, T>) {
        match from.get(key) {
            Some(element) => to.insert(key.to_owned(), element.clone()),
            None => to.remove(key),
        };
    }

    let mut edited = current.clone();
    let mut list = consenters(current);
    let mut has_new_list = false;
    for key in keys {
        let Some(parent) = key.parent() else { continue };
        let (Some(from), Some(to)) = (target.at(&parent.group), edited.at_mut(&parent.group))
        else {
            continue;
        };
        match &key.part {
            SettingPart::Group => {
                copy(&key.group[parent.group.len()], &from.groups, &mut to.groups);
            }
            SettingPart::Value(name) => copy(name, &from.values, &mut to.values),
            SettingPart::Policy(name) => copy(name, &from.policies, &mut to.policies),
            SettingPart::Consenter(key) => {
                let mut new = consenters(target);
                new.retain(|consenter| tls_key(consenter) == *key);
                let old = replaced_keys(current, target).remove(key);
                let place = list
                    .iter()
                    .position(|consenter| tls_key(consenter) == *old.as_ref().unwrap_or(key));
                let range = place.map_or(list.len()..list.len(), |index| index..index + 1);
                list.splice(range, new);
                has_new_list = true;
            }
        }
        if key.is_value("ConsensusType") {
            copy("Orderers", &from.values, &mut to.values);
            has_new_list = true;
        }
    }
    // Encoding an unchanged list again could change its bytes, and so need the orderers'
    // signatures.
    if has_new_list {
        replace_consenters(&mut edited, list);
    }
    edited
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::channel::AddressForm;
    use crate::channel::testing::group;
    use crate::channel::update::changes::union_of_keys;
    use crate::channel::update::settings::{ChannelSettings, settings};
    use crate::channel::update::tests::change;
    use fabkube_model::network::sample::raft_two_orgs;
    use fabric_proto::orderer::BatchTimeout;

    fn differences(one: &ConfigGroup, other: &ConfigGroup) -> Vec<SettingKey> {
        let one = settings(one);
        let other = settings(other);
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
        let orderer = target.at_mut(&["Orderer"]).unwrap();
        change(orderer, "BatchTimeout", |batch: &mut BatchTimeout| {
            batch.timeout = "7s".into();
        });

        let all = differences(&current, &target);
        assert_eq!(all.len(), 3, "{all:?}");
        for key in all.chunks(1) {
            assert_eq!(differences(&current, &edited(&current, &target, key)), key);
        }
    }
}
