//! What the undo of a change needs.

use crate::config::delta;
use fabric_proto::configtx::ConfigGroup;
use prost::Message;
use std::collections::BTreeSet;

/// The policies and the size of the update that makes or undoes a change. A new channel has no
/// undo, so all of it must be changeable.
pub(super) struct UpdateNeeds {
    /// The policies that the update must satisfy: each as the path of a group below `/Channel`, and
    /// a name that is absolute or relative to that group.
    pub mod_policies: BTreeSet<(Vec<String>, String)>,
    /// The size in bytes of the update plus the configuration that it restores.
    pub size_bytes: usize,
}

impl UpdateNeeds {
    /// What the change itself needs, which is the same as undoing the opposite change.
    pub(super) fn for_change(old_root: &ConfigGroup, new_root: &ConfigGroup) -> Self {
        Self::for_undo(Some(new_root), old_root)
    }

    pub(super) fn for_undo(before: Option<&ConfigGroup>, after: &ConfigGroup) -> Self {
        let update = before.and_then(|before| delta::config_update("", after, before));
        let mut undo = Self {
            mod_policies: BTreeSet::new(),
            size_bytes: before.unwrap_or(after).encoded_len()
                + update.map_or(0, |update| update.encoded_len()),
        };
        undo.add_mod_policies(&[], before, after);
        undo
    }

    /// Adds the `mod_policy` of each element that the undo changes in and below the group at `path`
    /// (fabric `common/configtx/update.go`, verifyDeltaSet).
    fn add_mod_policies(
        &mut self,
        path: &[String],
        before: Option<&ConfigGroup>,
        after: &ConfigGroup,
    ) {
        let mut add_mod_policy =
            |name: &String| self.mod_policies.insert((path.to_vec(), name.clone()));
        let is_root = path.is_empty();
        let must_be_changeable = match before {
            Some(before) => before.needs_new_version(after),
            // In a new channel, any group may be changed later, except for `/Channel` itself.
            None => !is_root,
        };
        if must_be_changeable {
            add_mod_policy(&after.mod_policy);
        }

        for (key, new_entry) in &after.values {
            let old_entry = before.and_then(|before| before.values.get(key));
            let is_modified = old_entry.is_some_and(|old_entry| {
                old_entry.value != new_entry.value || old_entry.mod_policy != new_entry.mod_policy
            });
            if is_modified {
                add_mod_policy(&new_entry.mod_policy);
            }
        }
        for (key, new_entry) in &after.policies {
            let old_entry = before.and_then(|before| before.policies.get(key));
            let is_modified = old_entry.is_some_and(|old_entry| {
                old_entry.policy != new_entry.policy || old_entry.mod_policy != new_entry.mod_policy
            });
            if is_modified {
                add_mod_policy(&new_entry.mod_policy);
            }
        }

        for (name, new_subgroup) in &after.groups {
            let old_subgroup = before.and_then(|before| before.groups.get(name));
            // The undo removes a new group as a whole, which needs none of the group's policies.
            let is_added_by_update = before.is_some() && old_subgroup.is_none();
            if !is_added_by_update {
                let subgroup_path = [path, std::slice::from_ref(name)].concat();
                self.add_mod_policies(&subgroup_path, old_subgroup, new_subgroup);
            }
        }
    }
}
