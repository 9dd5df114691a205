//! A configuration as a flat list of settings, so that a channel and the files can be compared
//! value by value.

use super::current::{ConsensusState, RunningConfig, TargetConfig};
use super::desired::DesiredConfig;
use super::known_values::KnownValues;
use super::setting_key::{SettingKey, SettingPart};
use super::start::{RenamedOrg, renamed_orgs};
use super::{changes, checks};
use crate::config::consensus::{self, OrdererType, consenters, is_bft};
use crate::config::membership::Membership;
use crate::config::policy::{commit_policy, implicit_collection_policies, required_signatures};
use crate::inspect::content::SettingContent;
use crate::inspect::msp::MspContent;
use crate::inspect::summary::{Facts, content_facts};
use fabkube_diagnostics::{Code, Problem, Problems, advice, command};
use fabkube_network::Rule;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft::Consenter;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The content of one group, value, policy or consenter of a channel, and who may change it.
#[derive(Clone, Debug)]
pub struct Setting {
    pub content: SettingContent,
    /// The digest of [`Self::content`], which records and hazard IDs contain.
    pub digest: String,
    /// Who must sign a change of the setting. For a group: who must sign to add or remove an
    /// element.
    pub required_signers: Rule,
}

/// All settings of a configuration.
pub type ChannelSettings = BTreeMap<SettingKey, Setting>;

/// The running configuration of a channel beside the one in the files, setting by setting.
#[derive(Clone, Debug)]
pub struct Comparison {
    pub running: ChannelSettings,
    /// The settings that the files ask for. Organizations of other companies are as the channel has
    /// them.
    pub wanted: ChannelSettings,
    /// The consenters, anchor peers and revocations in the running configuration.
    pub membership: Membership,
    /// The fingerprints of the new TLS keys of consenters that still have an old key in the
    /// channel. [`Self::running`] and [`Self::membership`] list these consenters by their new keys.
    pub new_tls_keys: BTreeSet<String>,
    /// Whether the running channel is in maintenance mode.
    pub state: ConsensusState,
    /// Whose peers must endorse the commit of a chaincode definition.
    pub commit_policy: Rule,
    /// Whose transactions and updates the orderers accept.
    pub writers: Rule,
    /// Who must endorse a member's approvals, by MSP ID.
    pub approval_policies: BTreeMap<String, Rule>,
    /// The reasons why changing the channel to match the files needs consent, each by a key that
    /// stays the same across releases.
    pub breakage_risks: BTreeMap<String, String>,
    /// The orgs whose `Name` in the files differs from that in the channel, which they keep.
    pub renamed_orgs: Vec<RenamedOrg>,
}

/// Why the change of a setting needs consent. Names are those of organizations.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum SettingHazard {
    #[error("removes the member `{0}`")]
    RemovesMember(String),
    #[error("removes a consenter")]
    RemovesConsenter,
    #[error("undoes a revocation of `{0}`")]
    UndoesRevocation(String),
    #[error("adds a root CA to `{0}`")]
    AddsRoot(String),
    #[error("drops a root CA of `{0}`, which locks out everybody who still uses its certificates")]
    DropsRoot(String),
    #[error("a change of capabilities cannot be undone")]
    ChangesCapabilities,
}

impl Setting {
    /// A setting with the digest of its content.
    pub fn new(content: SettingContent, required_signers: Rule) -> Self {
        Self {
            digest: content.digest(),
            content,
            required_signers,
        }
    }

    /// Why a change from `old` to `new` needs consent, whoever makes it; empty if it needs none.
    /// `None` means that the setting does not exist on that side.
    pub fn hazards(key: &SettingKey, old: Option<&Self>, new: Option<&Self>) -> Vec<SettingHazard> {
        let org_name = key.group.last().cloned().unwrap_or_default();
        match (&key.part, old, new) {
            (SettingPart::Group, Some(_), None) => vec![SettingHazard::RemovesMember(org_name)],
            (SettingPart::Consenter(_), Some(_), None) => vec![SettingHazard::RemovesConsenter],
            (_, Some(old), Some(new)) if key.is_value_named("MSP") => {
                let old_msp = old.msp_or_empty();
                let new_msp = new.msp_or_empty();
                let mut hazards = Vec::new();
                if new_msp.lacks_revocations_of(&old_msp) {
                    hazards.push(SettingHazard::UndoesRevocation(org_name.clone()));
                }
                let adds_root = !new_msp.root_ca_keys.is_subset(&old_msp.root_ca_keys);
                if adds_root {
                    hazards.push(SettingHazard::AddsRoot(org_name.clone()));
                }
                let drops_root = !old_msp.root_ca_keys.is_subset(&new_msp.root_ca_keys);
                if drops_root {
                    hazards.push(SettingHazard::DropsRoot(org_name));
                }
                hazards
            }
            _ if key.is_value_named("Capabilities") => vec![SettingHazard::ChangesCapabilities],
            _ => Vec::new(),
        }
    }

    /// The content of this setting, if it is a readable MSP.
    pub fn msp(&self) -> Option<&MspContent> {
        match &self.content {
            SettingContent::Msp(msp) => Some(msp),
            _ => None,
        }
    }

    /// The address, if this setting is a consenter.
    pub fn consenter_address(&self) -> Option<&str> {
        match &self.content {
            SettingContent::Consenter(consenter) => Some(&consenter.address),
            _ => None,
        }
    }

    /// Whether `other` is an MSP with a revocation that this setting lacks.
    pub fn lacks_revocations_of(&self, other: &Self) -> bool {
        self.msp_or_empty()
            .lacks_revocations_of(&other.msp_or_empty())
    }

    /// The MSP in this setting. An unreadable MSP counts as empty, with no CAs or revocations.
    fn msp_or_empty(&self) -> Cow<'_, MspContent> {
        self.msp().map(Cow::Borrowed).unwrap_or_default()
    }

    /// The setting's parts as texts for people, by name. No decision may depend on them.
    pub fn describe(&self) -> Facts {
        content_facts(&self.content)
    }
}

fn orderer_type_in(settings: &ChannelSettings) -> Option<OrdererType> {
    let key = SettingKey::new(&["Orderer"], SettingPart::Value("ConsensusType".to_owned()));
    match settings.get(&key)?.content {
        SettingContent::Consensus { orderer_type, .. } => Some(orderer_type),
        _ => Some(OrdererType::Unknown),
    }
}

impl Comparison {
    /// The consensus type that the files ask for.
    pub fn wanted_orderer_type(&self) -> Option<OrdererType> {
        orderer_type_in(&self.wanted)
    }

    /// The running and the wanted consensus type, if they differ.
    pub fn consensus_change(&self) -> Option<(OrdererType, OrdererType)> {
        let old = orderer_type_in(&self.running)?;
        let new = self.wanted_orderer_type()?;
        (old != new).then_some((old, new))
    }

    /// Whether so many peers of an org are enough to endorse its approval of a definition.
    pub fn can_approve(&self, msp_id: &str, peer_count: usize) -> bool {
        let policy = self.approval_policies.get(msp_id);
        peer_count > 0 && policy.is_none_or(|rule| rule.is_endorsed_by(&vec![msp_id; peer_count]))
    }
}

impl RunningConfig {
    /// All settings of this configuration.
    pub fn settings(&self) -> ChannelSettings {
        flatten_settings(&self.root_group)
    }

    /// Compares the running configuration with the files. Fails with the reasons why no update can
    /// lead to them.
    pub fn compare(&self, desired_config: &DesiredConfig) -> Result<Comparison, Vec<Problem>> {
        let mut problems = Problems::new();
        let Ok(target) = desired_config.clone().into_target(self, &mut problems) else {
            return Err(problems.iter().cloned().collect());
        };
        checks::report_refused_structure(self, &target, &mut problems);
        if problems.has_errors() {
            return Err(problems.iter().cloned().collect());
        }

        let objections = self.objections_to(&target.root_group, &target.validation_inputs);
        if let Some(refusal) = objections.refusal(&self.channel, &target.places) {
            if objections.unendorsed_chaincode.is_some() {
                return Err(vec![refusal]);
            }
            let help = refused_changes_help(&self.root_group, &target.root_group);
            return Err(vec![refusal.help(help)]);
        }

        let consensus_state = consensus::consensus_type_of(&self.root_group)
            .unwrap_or_default()
            .state;
        let old_keys_by_new = replaced_tls_keys(&self.root_group, &target.root_group);
        let membership = membership_with_new_keys(&self.root_group, &old_keys_by_new);

        Ok(Comparison {
            running: settings_keyed_like_target(&self.root_group, &target.root_group),
            wanted: flatten_settings(&target.root_group),
            membership,
            new_tls_keys: old_keys_by_new.into_keys().collect(),
            state: consensus_state.try_into().unwrap_or(ConsensusState::Normal),
            commit_policy: commit_policy(&self.root_group),
            writers: required_signatures(&self.root_group, &[], "Writers"),
            approval_policies: implicit_collection_policies(&self.root_group),
            breakage_risks: objections.doubts,
            renamed_orgs: if desired_config.is_followed() {
                Vec::new()
            } else {
                renamed_orgs(desired_config.root_group(), &target.root_group)
            },
        })
    }

    /// Reports MSPs that would lose a revocation if the channel changed to `target`.
    pub fn check_revocations(&self, target: &TargetConfig, problems: &mut Problems) {
        let target_settings = flatten_settings(&target.root_group);
        for (key, old_setting) in &flatten_settings(&self.root_group) {
            if let Some(old_msp) = old_setting.msp()
                && let Some(new_setting) = target_settings.get(key)
                && new_setting.lacks_revocations_of(old_setting)
            {
                let message = format!("the update would undo a revocation of `{}`", old_msp.id);
                let help = advice!(
                    "get the newest files of its folder `msp/crls`; to undo the revocation, run {}",
                    command::apply()
                );
                problems.report_at(Code::UndoesRevocation, &self.place, message, help);
            }
        }
    }
}

/// The consenters that get a new TLS key at the same address in `target`: the fingerprint of each
/// old key, by that of the new one.
pub(super) fn replaced_tls_keys(
    current: &ConfigGroup,
    target: &ConfigGroup,
) -> BTreeMap<String, String> {
    let old_address_by_key = addresses_by_key(current);
    let new_address_by_key = addresses_by_key(target);

    let mut old_keys_by_new = BTreeMap::new();
    for (new_key, new_address) in &new_address_by_key {
        if old_address_by_key.contains_key(new_key) {
            continue;
        }
        let replaced_consenter = old_address_by_key
            .iter()
            .filter(|(old_key, _)| !new_address_by_key.contains_key(*old_key))
            .find(|(_, old_address)| *old_address == new_address);
        if let Some((old_key, _)) = replaced_consenter {
            old_keys_by_new.insert(new_key.clone(), old_key.clone());
        }
    }
    old_keys_by_new
}

/// A channel's membership, in which a consenter whose TLS key is being replaced has its new key.
fn membership_with_new_keys(
    root: &ConfigGroup,
    old_keys_by_new: &BTreeMap<String, String>,
) -> Membership {
    let mut membership = Membership::from_group(root);
    for (new_key, old_key) in old_keys_by_new {
        for key in &mut membership.consenter_keys {
            if key == old_key {
                key.clone_from(new_key);
            }
        }
    }
    membership
}

fn refused_changes_help(current: &ConfigGroup, target: &ConfigGroup) -> String {
    let mut help = "correct configtx.yaml, which changes:".to_owned();
    for change in changes::changes_between(current, target) {
        help.push('\n');
        help.push_str(change.to_string().trim_start());
    }
    help
}

fn addresses_by_key(group: &ConfigGroup) -> BTreeMap<String, String> {
    consenters(group)
        .iter()
        .map(|consenter| (tls_key_fingerprint(consenter), consenter.address()))
        .collect()
}

fn consenter_setting_key(tls_key: String) -> SettingKey {
    SettingKey::new(&["Orderer"], SettingPart::Consenter(tls_key))
}

/// The settings of `current`, with each consenter under the TLS key that it has in `target`.
pub(super) fn settings_keyed_like_target(
    current: &ConfigGroup,
    target: &ConfigGroup,
) -> ChannelSettings {
    let mut current_settings = flatten_settings(current);
    for (new_key, old_key) in replaced_tls_keys(current, target) {
        if let Some(setting) = current_settings.remove(&consenter_setting_key(old_key)) {
            current_settings.insert(consenter_setting_key(new_key), setting);
        }
    }
    current_settings
}

/// Flattens a configuration into its settings: one for each group, value, policy and consenter.
pub(super) fn flatten_settings(root: &ConfigGroup) -> ChannelSettings {
    flatten_settings_with(root, &KnownValues::default())
}

/// Like [`flatten_settings`], but decodes no value that is `known`.
pub(super) fn flatten_settings_with(root: &ConfigGroup, known: &KnownValues) -> ChannelSettings {
    let mut settings = ChannelSettings::new();
    let root_path = &[];
    add_group_settings(root, root_path, known, &mut settings);

    // BFT lists its consenters in `Orderers`, and Raft in `ConsensusType`.
    let consenters_mod_policy = root
        .group_at(&["Orderer"])
        .and_then(|orderer| {
            orderer
                .values
                .get("Orderers")
                .or(orderer.values.get("ConsensusType"))
        })
        .map(|value| value.mod_policy.as_str())
        .unwrap_or_default();
    let required_signers = required_signatures(root, &["Orderer"], consenters_mod_policy);

    for consenter in consenters(root) {
        let key = consenter_setting_key(known.tls_key_fingerprint(&consenter));
        let content = SettingContent::from_consenter(consenter);
        settings.insert(key, Setting::new(content, required_signers.clone()));
    }
    settings
}

fn add_group_settings(
    root: &ConfigGroup,
    path: &[&str],
    known: &KnownValues,
    settings: &mut ChannelSettings,
) {
    let Some(group) = root.group_at(path) else {
        return;
    };
    let mut add = |part, content, mod_policy: &str| {
        let setting = Setting::new(content, required_signatures(root, path, mod_policy));
        settings.insert(SettingKey::new(path, part), setting);
    };
    add(SettingPart::Group, SettingContent::Group, &group.mod_policy);

    // `Orderers` lists the BFT consenters, each of which becomes a separate setting.
    for (key, value) in group.values.iter().filter(|(key, _)| *key != "Orderers") {
        let content = known.content(path, key, &value.value);
        add(SettingPart::Value(key.clone()), content, &value.mod_policy);
    }

    for (name, entry) in &group.policies {
        let content = if name == "BlockValidation" && is_bft(root) {
            // BFT derives this policy from the consenters. A constant in its place keeps a changed
            // consenter from showing up as a changed policy too.
            SettingContent::ConsenterQuorum
        } else {
            SettingContent::from_policy(entry.policy.as_ref())
        };
        add(
            SettingPart::Policy(name.clone()),
            content,
            &entry.mod_policy,
        );
    }

    for name in group.groups.keys() {
        let subgroup_path = [path, &[name.as_str()]].concat();
        add_group_settings(root, &subgroup_path, known, settings);
    }
}

/// The [`KnownValues::tls_key_fingerprint`] of a single consenter.
pub(super) fn tls_key_fingerprint(consenter: &Consenter) -> String {
    KnownValues::default().tls_key_fingerprint(consenter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::AddressForm;
    use crate::config::orgs::{all_orgs, msp_of, to_msp_value};
    use crate::testing::group;
    use fabkube_resolve::sample::raft_two_orgs;
    use fabric_proto::msp::FabricMspConfig;
    use prost::Message;

    fn msp_digest(edit: impl Fn(&mut FabricMspConfig)) -> String {
        let root = group(&raft_two_orgs(), AddressForm::AsWritten);
        let mut msp = all_orgs(&root).find_map(msp_of).unwrap();
        edit(&mut msp);
        let value = to_msp_value(&msp);
        SettingContent::from_value(&["Application", "a"], "MSP", &value.encode_to_vec()).digest()
    }

    #[test]
    fn the_digest_of_an_msp_follows_only_its_meaning() {
        let original = msp_digest(|_| {});
        assert_eq!(original, msp_digest(|msp| msp.root_certs[0].push(b'\n')));
        assert_eq!(original, msp_digest(|msp| msp.crypto_config = None));
        assert_ne!(
            original,
            msp_digest(|msp| msp.revocation_list.push(vec![1]))
        );
        assert_ne!(
            original,
            msp_digest(|msp| std::mem::swap(&mut msp.root_certs, &mut msp.tls_root_certs))
        );
    }

    #[test]
    fn adding_a_member_needs_a_majority_of_administrators() {
        let settings = flatten_settings(&group(&raft_two_orgs(), AddressForm::AsWritten));
        let guard =
            &settings[&SettingKey::new(&["Application"], SettingPart::Group)].required_signers;
        assert!(guard.is_satisfiable_by(|principal| principal.msp_id.starts_with("Org")));
        assert!(!guard.is_satisfiable_by(|principal| principal.msp_id == "Org1MSP"));
    }
}
