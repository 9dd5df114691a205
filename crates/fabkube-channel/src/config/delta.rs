//! Computes the config update from one configuration tree to another (fabric
//! `internal/configtxlator/update/update.go`): its read set, its write set and their versions.

use fabric_proto::configtx::{ConfigGroup, ConfigPolicy, ConfigUpdate, ConfigValue};
use std::collections::BTreeMap;

/// The update of `channel_id` from `original` to `updated`, or `None` if nothing differs. Versions
/// come from `original`: changed elements get the next version, new ones start at 0.
pub(crate) fn config_update(
    channel_id: &str,
    original: &ConfigGroup,
    updated: &ConfigGroup,
) -> Option<ConfigUpdate> {
    let ReadWriteSets { read, write } =
        read_write_sets(original, &with_new_versions(original, updated))?;
    Some(ConfigUpdate {
        channel_id: channel_id.to_owned(),
        read_set: Some(read),
        write_set: Some(write),
        isolated_data: BTreeMap::new(),
    })
}

/// The configuration of a channel after the update from `original` to `updated`: the content of
/// `updated` with the versions that orderers assign. The next update starts from it.
pub(crate) fn with_new_versions(original: &ConfigGroup, updated: &ConfigGroup) -> ConfigGroup {
    let version = if original.needs_new_version(updated) {
        original.version.wrapping_add(1)
    } else {
        original.version
    };

    let mut groups = BTreeMap::new();
    for (key, updated_subgroup) in &updated.groups {
        let group = match original.groups.get(key) {
            Some(original_subgroup) => with_new_versions(original_subgroup, updated_subgroup),
            // A new group starts at version 0, as does everything in it.
            None => ConfigGroup {
                version: 0,
                ..with_new_versions(&ConfigGroup::default(), updated_subgroup)
            },
        };
        groups.insert(key.clone(), group);
    }

    ConfigGroup {
        version,
        groups,
        values: elements_with_new_versions(&original.values, &updated.values),
        policies: elements_with_new_versions(&original.policies, &updated.policies),
        mod_policy: updated.mod_policy.clone(),
    }
}

/// A value or a policy, which changes as a whole.
trait Element: Clone + Default + PartialEq {
    fn version(&self) -> u64;

    fn with_version(&self, version: u64) -> Self;
}

impl Element for ConfigValue {
    fn version(&self) -> u64 {
        self.version
    }

    fn with_version(&self, version: u64) -> Self {
        Self {
            version,
            ..self.clone()
        }
    }
}

impl Element for ConfigPolicy {
    fn version(&self) -> u64 {
        self.version
    }

    fn with_version(&self, version: u64) -> Self {
        Self {
            version,
            ..self.clone()
        }
    }
}

fn elements_with_new_versions<T: Element>(
    original: &BTreeMap<String, T>,
    updated: &BTreeMap<String, T>,
) -> BTreeMap<String, T> {
    let mut elements = BTreeMap::new();
    for (key, element) in updated {
        let has_same_content = |original_element: &T| {
            element.with_version(original_element.version()) == *original_element
        };
        let version = match original.get(key) {
            Some(original_element) if has_same_content(original_element) => {
                original_element.version()
            }
            Some(original_element) => original_element.version().wrapping_add(1),
            None => 0,
        };
        elements.insert(key.clone(), element.with_version(version));
    }
    elements
}

/// The read set and the write set of an update.
struct ReadWriteSets {
    read: ConfigGroup,
    write: ConfigGroup,
}

/// The read set and the write set for a group. `updated` must already have its new versions. `None`
/// if nothing in the group changes.
fn read_write_sets(original: &ConfigGroup, updated: &ConfigGroup) -> Option<ReadWriteSets> {
    let mut read_set = empty_group(original.version);
    let mut write_set = empty_group(updated.version);
    let mut unchanged_elements = ConfigGroup::default();
    for (key, updated_subgroup) in &updated.groups {
        let Some(original_subgroup) = original.groups.get(key) else {
            write_set
                .groups
                .insert(key.clone(), updated_subgroup.clone());
            continue;
        };
        if let Some(subgroup_sets) = read_write_sets(original_subgroup, updated_subgroup) {
            read_set.groups.insert(key.clone(), subgroup_sets.read);
            write_set.groups.insert(key.clone(), subgroup_sets.write);
        } else {
            unchanged_elements
                .groups
                .insert(key.clone(), empty_group(updated_subgroup.version));
        }
    }

    // Changed values and policies need no entry in the read set, because Fabric checks that their
    // version in the write set is the current one plus 1.
    (unchanged_elements.values, write_set.values) =
        split_unchanged_and_changed(&original.values, &updated.values);
    (unchanged_elements.policies, write_set.policies) =
        split_unchanged_and_changed(&original.policies, &updated.policies);

    let is_group_changed = original.version != updated.version;
    let has_changed_elements = write_set != empty_group(updated.version);
    if !is_group_changed && !has_changed_elements {
        return None;
    }

    if is_group_changed {
        // A group that changes must list everything that it keeps.
        write_set.mod_policy.clone_from(&updated.mod_policy);
        for set in [&mut read_set, &mut write_set] {
            set.groups.extend(unchanged_elements.groups.clone());
            set.values.extend(unchanged_elements.values.clone());
            set.policies.extend(unchanged_elements.policies.clone());
        }
    }
    Some(ReadWriteSets {
        read: read_set,
        write: write_set,
    })
}

fn empty_group(version: u64) -> ConfigGroup {
    ConfigGroup {
        version,
        ..ConfigGroup::default()
    }
}

/// Splits elements into unchanged ones, with only their versions, and new or changed ones.
fn split_unchanged_and_changed<T: Element>(
    original: &BTreeMap<String, T>,
    updated: &BTreeMap<String, T>,
) -> (BTreeMap<String, T>, BTreeMap<String, T>) {
    let mut unchanged_elements = BTreeMap::new();
    let mut changed_elements = BTreeMap::new();
    for (key, element) in updated {
        let version = element.version();
        let is_unchanged = original
            .get(key)
            .is_some_and(|original_element| original_element.version() == version);
        if is_unchanged {
            // An update refers to an unchanged element only by its version.
            let version_only = T::default().with_version(version);
            unchanged_elements.insert(key.clone(), version_only);
        } else {
            changed_elements.insert(key.clone(), element.clone());
        }
    }
    (unchanged_elements, changed_elements)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabric_proto::policies::Policy;

    fn value(version: u64, text: &str) -> (String, ConfigValue) {
        let (key, value) = text.split_once(' ').unwrap();
        let value = ConfigValue {
            version,
            value: value.into(),
            mod_policy: "Admins".into(),
        };
        (key.into(), value)
    }

    fn policy(version: u64, text: &str) -> (String, ConfigPolicy) {
        let (key, ConfigValue { value, .. }) = value(version, text);
        let policy = ConfigPolicy {
            version,
            policy: Some(Policy { r#type: 3, value }),
            mod_policy: "Admins".into(),
        };
        (key, policy)
    }

    fn org(version: u64, name: &str) -> (String, ConfigGroup) {
        let org = ConfigGroup {
            version,
            values: [value(3, "MSP msp")].into(),
            ..ConfigGroup::default()
        };
        (name.into(), org)
    }

    /// The version of a group and of its members, with their content if the update contains it.
    fn described(group: &ConfigGroup) -> String {
        let text = String::from_utf8_lossy;
        let mut parts: Vec<String> = group
            .values
            .iter()
            .map(|(key, entry)| format!("{key}{}{}", entry.version, text(&entry.value)))
            .collect();
        parts.extend(group.policies.iter().map(|(key, entry)| {
            let policy = entry.policy.clone().unwrap_or_default();
            format!("{key}{}{}", entry.version, text(&policy.value))
        }));
        parts.extend(
            group
                .groups
                .iter()
                .map(|(key, group)| format!("{key}{}", described(group))),
        );
        format!("{}[{}]{}", group.version, parts.join(" "), group.mod_policy)
    }

    #[test]
    fn changed_elements_get_a_new_version_and_others_are_only_referenced() {
        let old = ConfigGroup {
            version: 5,
            groups: [org(2, "Stays"), org(2, "Goes")].into(),
            values: [value(1, "A a"), value(1, "B b")].into(),
            policies: [policy(7, "P x"), policy(7, "Q x")].into(),
            mod_policy: "Admins".into(),
        };
        let mut new = old.clone();
        new.groups.remove("Goes");
        new.groups.extend([org(9, "Comes")]);
        new.values.extend([value(40, "A changed")]);
        new.policies.extend([policy(7, "Q y")]);
        assert_eq!(
            described(&with_new_versions(&old, &new)),
            "6[A2changed B1b P7x Q8y Comes0[MSP0msp] Stays2[MSP3msp]]Admins"
        );
        let update = config_update("mychannel", &old, &new).unwrap();
        assert_eq!(described(&update.read_set.unwrap()), "5[B1 P7 Stays2[]]");
        assert_eq!(
            described(&update.write_set.unwrap()),
            "6[A2changed B1 P7 Q8y Comes0[MSP0msp] Stays2[]]Admins"
        );
        assert_eq!(config_update("mychannel", &new, &new), None);
    }

    #[test]
    fn an_unchanged_group_only_names_its_changed_members() {
        let mut old = ConfigGroup {
            version: 5,
            groups: [org(2, "Stays"), org(2, "Changes")].into(),
            values: [value(1, "A a"), value(1, "B b")].into(),
            ..ConfigGroup::default()
        };
        old.mod_policy = "Admins".into();
        let mut new = old.clone();
        let org = new.groups.get_mut("Changes").unwrap();
        org.values.extend([value(3, "MSP new")]);
        let update = config_update("mychannel", &old, &new).unwrap();
        assert_eq!(described(&update.read_set.unwrap()), "5[Changes2[]]");
        assert_eq!(
            described(&update.write_set.unwrap()),
            "5[Changes2[MSP4new]]"
        );
    }
}
