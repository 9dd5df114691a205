//! In a channel that belongs to other companies, the files define only our own members.

use super::changes::{ChangeKind, ChangedElement, ConfigChange};
use super::normalize::drop_cosmetic_changes;
use crate::config::orgs::msp_id_of;
use fabric_proto::configtx::ConfigGroup;

const APPLICATION: &str = "Application";

/// Reduces a configuration to the orgs of its Application section.
pub(super) fn only_application_orgs(mut root: ConfigGroup) -> ConfigGroup {
    let application = root.groups.remove(APPLICATION).unwrap_or_default();
    let members = ConfigGroup {
        groups: application.groups,
        ..ConfigGroup::default()
    };
    ConfigGroup {
        groups: [(APPLICATION.to_owned(), members)].into(),
        ..ConfigGroup::default()
    }
}

/// The running configuration, with our members defined as in `desired_config`. A member that the
/// channel lacks is left out, because only the other companies can admit it.
pub(super) fn with_own_members(
    current_config: &ConfigGroup,
    mut desired_config: ConfigGroup,
    own_msp_ids: &[String],
) -> ConfigGroup {
    drop_cosmetic_changes(current_config, &mut desired_config, own_msp_ids);

    let mut target = current_config.clone();
    for (name, wanted_org) in desired_config.subgroups_at(&[APPLICATION]) {
        if let Some(target_org) = target.group_at_mut(&[APPLICATION, name])
            && msp_id_of(target_org) == msp_id_of(wanted_org)
        {
            target_org.clone_from(wanted_org);
        }
    }
    target
}

/// Adds the members of `desired_config` that `config` lacks, as the other companies would.
pub(super) fn admit_own_members(config: &mut ConfigGroup, desired_config: &ConfigGroup) {
    let members = &mut config.groups.entry(APPLICATION.into()).or_default().groups;
    for (name, org) in desired_config.subgroups_at(&[APPLICATION]) {
        if members
            .values()
            .all(|member| msp_id_of(member) != msp_id_of(org))
        {
            members.insert(name.clone(), org.clone());
        }
    }
}

/// Whether a change decides who may do what, or concerns one of our members.
pub(super) fn needs_consent(
    change: &ConfigChange,
    current: &ConfigGroup,
    own_config: &ConfigGroup,
) -> bool {
    let changed_msp_id = current.group_at(&change.group_path).and_then(msp_id_of);
    let concerns_own_member = changed_msp_id.is_some_and(|changed_msp_id| {
        own_config
            .subgroups_at(&[APPLICATION])
            .values()
            .filter_map(msp_id_of)
            .any(|own_msp_id| own_msp_id == changed_msp_id)
    });
    let is_sensitive_element = match &change.element {
        ChangedElement::Group | ChangedElement::Policy(_) => true,
        // Capabilities can stop our peers, and an MSP decides who can act for another member.
        ChangedElement::Value { key, .. } => {
            ["ACLs", "Capabilities", "MSP"].contains(&key.as_str())
        }
    };
    concerns_own_member
        || is_sensitive_element
        || matches!(change.kind, ChangeKind::ModPolicy { .. })
}
