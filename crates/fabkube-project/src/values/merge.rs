//! Merges values as Helm does, except that `patches` and `extraEnv` add up instead of being
//! replaced.

use fabkube_yaml::{PathStep, YamlContent, YamlNode};
use std::collections::BTreeMap;

/// Overrides `base` with a later file or a more specific level.
pub(crate) fn merge(base: &mut YamlNode, mut overrides: YamlNode) {
    add_inherited_items(base, &mut overrides);
    base.overlay(overrides);
}

/// Carries out a `--set` option. A whole list of patches or variables adds up, as in a file.
pub(crate) fn assign(values: &mut YamlNode, path: &[PathStep], value: YamlNode) {
    let has_only_keys = path.iter().all(|step| matches!(step, PathStep::Key(_)));
    if has_only_keys && matches!(value.content, YamlContent::Sequence(_)) {
        let mut overrides = YamlNode::null(value.place.clone());
        overrides.set(path, value);
        merge(values, overrides);
    } else {
        values.set(path, value);
    }
}

fn add_inherited_items(base: &YamlNode, overrides: &mut YamlNode) {
    let YamlContent::Mapping(entries) = &mut overrides.content else {
        return;
    };
    let inherited_by_key: BTreeMap<_, _> = base
        .entries()
        .iter()
        .map(|(key, value)| (key.text(), value))
        .collect();
    for (key, value) in entries {
        let Some(&inherited) = inherited_by_key.get(&key.text()) else {
            continue;
        };
        match (key.text().unwrap_or_default(), &mut value.content) {
            // The keys in these maps are not fabkube's, whatever they are called.
            ("custom" | "config", _) => {}
            // `[]` adds nothing, so it does not bring back what an earlier `null` has cleared.
            ("extraEnv", YamlContent::Sequence(variables))
                if variables.is_empty() && inherited.is_null() =>
            {
                *value = inherited.clone();
            }
            ("patches", YamlContent::Sequence(patches)) => {
                *patches = [inherited.items(), patches].concat();
            }
            ("extraEnv", YamlContent::Sequence(variables)) => {
                *variables = merge_by_name(inherited.items(), std::mem::take(variables));
            }
            _ => add_inherited_items(inherited, value),
        }
    }
}

/// Replaces each inherited variable in its place, because a later one can refer to it as `$(NAME)`,
/// and appends the new ones.
pub(crate) fn merge_by_name(inherited: &[YamlNode], mut own: Vec<YamlNode>) -> Vec<YamlNode> {
    fn name(variable: &YamlNode) -> Option<&str> {
        variable.get("name")?.text()
    }

    let mut merged = Vec::new();
    for variable in inherited {
        merged.push(
            match own.iter().position(|other| name(other) == name(variable)) {
                Some(index) => own.remove(index),
                None => variable.clone(),
            },
        );
    }
    merged.extend(own);
    merged
}
