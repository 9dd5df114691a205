//! Applies a config update as orderers do (fabric `common/configtx/update.go`).

use super::signing::SignableUpdate;
use crate::config::policy::required_signatures;
use fabkube_network::Rule;
use fabric_proto::configtx::{ConfigGroup, ConfigPolicy, ConfigValue};
use std::collections::BTreeMap;

/// Applies an update to a configuration, and collects the policies that it must satisfy. An element
/// is written if the read set does not have it with the same version.
pub(super) struct UpdateSimulator<'a> {
    root: &'a ConfigGroup,
    pub(super) required_signers: Vec<Rule>,
    pub(super) outdated_path: Option<String>,
}

/// The version and the `mod_policy` of an element.
#[derive(Clone, Copy)]
struct ElementHeader<'a> {
    version: u64,
    mod_policy: &'a str,
}

fn value_header(value: &ConfigValue) -> ElementHeader<'_> {
    ElementHeader {
        version: value.version,
        mod_policy: &value.mod_policy,
    }
}

fn policy_header(policy: &ConfigPolicy) -> ElementHeader<'_> {
    ElementHeader {
        version: policy.version,
        mod_policy: &policy.mod_policy,
    }
}

/// The values or the policies of one group, in the channel and in both sets of an update.
struct ElementMaps<'a, T> {
    current: &'a BTreeMap<String, T>,
    read_set: &'a BTreeMap<String, T>,
    write_set: &'a BTreeMap<String, T>,
}

/// The key that stands for a group, and not for one of its values or policies.
const GROUP_ITSELF: &str = "";

impl<'a> UpdateSimulator<'a> {
    pub(super) fn new(root: &'a ConfigGroup) -> Self {
        Self {
            root,
            required_signers: Vec::new(),
            outdated_path: None,
        }
    }

    /// The configuration with the changes of an update, even if the update is outdated.
    pub(super) fn apply(&mut self, update: &SignableUpdate) -> ConfigGroup {
        let update = update.config_update();
        let root_path = &[];
        if let Some(read_set) = &update.read_set {
            self.check_read_set(root_path, read_set);
        }
        let write_set = update.write_set.unwrap_or_default();
        self.apply_to_group(root_path, update.read_set.as_ref(), &write_set)
    }

    /// Remembers the first outdated element.
    fn note_outdated(&mut self, path: &[&str], key: &str) {
        let path = [&["/Channel"], path].concat().join("/");
        self.outdated_path
            .get_or_insert(format!("{path} {key}").trim_end().to_owned());
    }

    fn check_read_set(&mut self, path: &[&str], read_set: &ConfigGroup) {
        let Some(current_group) = self
            .root
            .group_at(path)
            .filter(|group| group.version == read_set.version)
        else {
            self.note_outdated(path, GROUP_ITSELF);
            return;
        };

        for (key, value) in &read_set.values {
            let is_up_to_date = current_group
                .values
                .get(key)
                .is_some_and(|current_entry| current_entry.version == value.version);
            if !is_up_to_date {
                self.note_outdated(path, key);
            }
        }
        for (key, policy) in &read_set.policies {
            let is_up_to_date = current_group
                .policies
                .get(key)
                .is_some_and(|current_entry| current_entry.version == policy.version);
            if !is_up_to_date {
                self.note_outdated(path, key);
            }
        }

        for (name, group) in &read_set.groups {
            let subgroup_path = [path, &[name.as_str()]].concat();
            self.check_read_set(&subgroup_path, group);
        }
    }

    /// Checks the version of a written element, and requires its `mod_policy`. A new
    /// element has version 0, and the signatures for its group cover it.
    fn record_write(
        &mut self,
        path: &[&str],
        key: &str,
        old_header: Option<ElementHeader<'_>>,
        written_version: u64,
    ) {
        let expected_version = match old_header {
            Some(header) => header.version.wrapping_add(1),
            None => 0,
        };
        if written_version != expected_version {
            self.note_outdated(path, key);
        }
        if let Some(header) = old_header {
            self.required_signers
                .push(required_signatures(self.root, path, header.mod_policy));
        }
    }

    fn apply_to_group(
        &mut self,
        path: &[&str],
        read_set: Option<&ConfigGroup>,
        write_set: &ConfigGroup,
    ) -> ConfigGroup {
        // A group that has the same version in both sets is only listed, not written.
        let is_written = read_set.is_none_or(|read_group| read_group.version != write_set.version);
        let existing_group = self.root.group_at(path);
        let empty_group = ConfigGroup::default();
        let old_group = existing_group.unwrap_or(&empty_group);
        let read_set = read_set.unwrap_or(&empty_group);

        let value_maps = ElementMaps {
            current: &old_group.values,
            read_set: &read_set.values,
            write_set: &write_set.values,
        };
        let policy_maps = ElementMaps {
            current: &old_group.policies,
            read_set: &read_set.policies,
            write_set: &write_set.policies,
        };
        let mut new_group = ConfigGroup {
            values: self.apply_to_elements(path, &value_maps, value_header),
            policies: self.apply_to_elements(path, &policy_maps, policy_header),
            ..old_group.clone()
        };
        for (name, written_subgroup) in &write_set.groups {
            let subgroup_path = [path, &[name.as_str()]].concat();
            let subgroup =
                self.apply_to_group(&subgroup_path, read_set.groups.get(name), written_subgroup);
            new_group.groups.insert(name.clone(), subgroup);
        }

        // Only a written group can gain or lose elements, or change its `mod_policy`.
        if is_written {
            retain_elements_listed_in(write_set, &mut new_group);
            new_group.mod_policy.clone_from(&write_set.mod_policy);
            let old_header = existing_group.map(|group| ElementHeader {
                version: group.version,
                mod_policy: &group.mod_policy,
            });
            self.record_write(path, GROUP_ITSELF, old_header, write_set.version);
        } else {
            retain_elements_listed_in(old_group, &mut new_group);
        }
        new_group
    }

    /// The values or policies of a group after the update. `maps` are those of the channel, the
    /// read set and the write set.
    fn apply_to_elements<T: Clone>(
        &mut self,
        path: &[&str],
        maps: &ElementMaps<'_, T>,
        header_of: fn(&T) -> ElementHeader<'_>,
    ) -> BTreeMap<String, T> {
        let mut new_elements = maps.current.clone();
        for (key, element) in maps.write_set {
            let written_version = header_of(element).version;
            let read_version = maps
                .read_set
                .get(key)
                .map(|read_element| header_of(read_element).version);
            // The write set also lists unchanged elements, with the same version as the read set.
            let is_modified = read_version != Some(written_version);
            if is_modified {
                self.record_write(
                    path,
                    key,
                    maps.current.get(key).map(header_of),
                    written_version,
                );
                new_elements.insert(key.clone(), element.clone());
            }
        }
        new_elements
    }
}

/// Removes the values, policies and subgroups of `group` that `listing` does not have.
fn retain_elements_listed_in(listing: &ConfigGroup, group: &mut ConfigGroup) {
    group
        .values
        .retain(|key, _| listing.values.contains_key(key));
    group
        .policies
        .retain(|key, _| listing.policies.contains_key(key));
    group
        .groups
        .retain(|key, _| listing.groups.contains_key(key));
}
