//! The user's values, before they are merged with one another and with the defaults.

use super::{Values, assign, check, defaults, merge, reset_null_settings};
use crate::pivt;
use fabkube_diagnostics::{Place, Problems, Stop};
use fabkube_yaml::{Assignment, PathStep, YamlContent, YamlNode};
use std::collections::BTreeMap;

/// The values files and `--set` options of a command, each overriding those before it.
pub(crate) struct Sources {
    /// The project's values.yaml, for messages about a value that no source sets.
    pub place: Place,
    pub files: Vec<YamlNode>,
    pub assignments: Vec<Assignment>,
}

impl Sources {
    /// Merges the sources with the defaults, and reports wrong values. `None` if no settings can be
    /// read. Keys of `orgs` for which `new_name_for` returns a name get it first, so that all names
    /// of an org mean the same section. Keys of other Helm charts are added to `unsupported_keys`.
    pub(crate) fn merge(
        &self,
        new_name_for: &dyn Fn(&str) -> Option<String>,
        unsupported_keys: &mut Vec<pivt::UnsupportedKey>,
        problems: &mut Problems,
    ) -> Result<Option<Values>, Stop> {
        // Keep the user's values separate until the end, so that a null can restore a default.
        let mut user_values = YamlNode::empty_map(self.place.clone());
        for mut file in self.files.iter().cloned() {
            if let Some(orgs) = file.get_mut("orgs") {
                rename_keys(orgs, new_name_for);
            }
            merge(&mut user_values, file);
        }
        for Assignment { path, value } in &self.assignments {
            let mut path = path.clone();
            if let [PathStep::Key(section), PathStep::Key(org), ..] = &mut path[..]
                && section == "orgs"
                && let Some(name) = new_name_for(org)
            {
                *org = name;
            }
            assign(&mut user_values, &path, value.clone());
        }

        pivt::remove_unsupported_keys(&mut user_values, unsupported_keys, problems);
        reset_null_settings(&mut user_values).map_err(Stop::Internal)?;
        check(&user_values, problems);
        let mut effective_values = defaults(problems).ok_or(Stop::Reported)?;
        effective_values.overlay(user_values);
        Ok(Values::read(effective_values))
    }
}

/// Renames the keys of a map, and merges the entries that get the same one.
fn rename_keys(map: &mut YamlNode, new_name_for: &dyn Fn(&str) -> Option<String>) {
    let YamlContent::Mapping(entries) = &mut map.content else {
        return;
    };
    let mut position_by_key = BTreeMap::new();
    for (mut key, value) in std::mem::take(entries) {
        if let Some(name) = key.text().and_then(new_name_for) {
            key = YamlNode::string(name, key.place.clone());
        }
        let name = key.text().map(str::to_owned);
        let position = *position_by_key.entry(name).or_insert(entries.len());
        match entries.get_mut(position) {
            Some((_, earlier_value)) => merge(earlier_value, value),
            None => entries.push((key, value)),
        }
    }
}
