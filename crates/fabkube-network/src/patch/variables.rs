//! Applies the rules of `extraEnv` to the variables that a patch changes.

use super::limits::{list_items, pod_template};
use crate::fabric::config_values::variable_problem;
use crate::{EnvVar, FabricVersion, Role, managed, names};
use fabkube_diagnostics::Problem;
use fabkube_yaml::Value;
use std::collections::BTreeSet;

/// A change of a container's environment that `extraEnv` would refuse.
pub(super) struct RefusedChange {
    /// What the patch has changed, in words: "the variable `CORE_PEER_ID`".
    pub changed_part: String,
    pub help: String,
}

/// The first refused change in the containers of a peer, an orderer or a chaincode. `managed_names`
/// has the names of the variables that fabkube sets, and that users cannot replace.
pub(super) fn refused_change(
    old_object: &Value,
    new_object: &Value,
    managed_names: &BTreeSet<String>,
) -> Option<RefusedChange> {
    let component = old_object["metadata"]["labels"][names::COMPONENT_LABEL].as_str()?;
    let checked_components = [
        Role::Peer.as_str(),
        Role::Orderer.as_str(),
        names::CHAINCODE,
    ];
    if !checked_components.contains(&component) {
        return None;
    }

    let new_pod = pod_template(new_object)?;
    let old_pod = pod_template(old_object)?;
    pod_containers(old_pod)
        .filter(|container| {
            let is_main_container = container["name"] == component;
            is_main_container || container["name"] == "couchdb"
        })
        .find_map(|old_container| {
            pod_containers(new_pod)
                .filter(|new_container| new_container["name"] == old_container["name"])
                .find_map(|new_container| {
                    refused_container_change(old_container, new_container, managed_names)
                })
        })
}

/// The problems of the Fabric settings among the variables that a patch gives a peer or an orderer.
pub(super) fn fabric_problems(
    old_object: &Value,
    new_object: &Value,
    version: FabricVersion,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for role in [Role::Peer, Role::Orderer] {
        let variables = |object| {
            pod_template(object)
                .into_iter()
                .flat_map(pod_containers)
                .filter(|container| container["name"] == role.as_str())
                .flat_map(|container| list_items(&container["env"]))
        };
        for variable in variables(new_object) {
            if variables(old_object).all(|old| old != variable)
                && let Some(name) = variable["name"].as_str()
            {
                problems.extend(variable_problem(
                    role,
                    version,
                    name,
                    variable["value"].as_str(),
                ));
            }
        }
    }
    problems
}

fn pod_containers(template: &Value) -> impl Iterator<Item = &Value> {
    let pod = &template["spec"];
    list_items(&pod["initContainers"]).chain(list_items(&pod["containers"]))
}

fn refused_container_change(
    old_container: &Value,
    new_container: &Value,
    managed_names: &BTreeSet<String>,
) -> Option<RefusedChange> {
    if old_container["envFrom"] != new_container["envFrom"] {
        return Some(RefusedChange {
            changed_part: "`envFrom`".to_owned(),
            help: "list each variable in `extraEnv`, with `valueFrom`, so that fabkube can check \
                   its name"
                .to_owned(),
        });
    }

    // The values can stay empty: `remedy_for_variable` only reads the names.
    let managed_env: Vec<_> = variable_names(old_container)
        .filter(|name| managed_names.contains(*name))
        .map(|name| EnvVar::plain(name, ""))
        .collect();
    let has_changed = |name: &str| {
        !env_entries_named(old_container, name).eq(env_entries_named(new_container, name))
    };

    variable_names(old_container)
        .chain(variable_names(new_container))
        .filter(|name| has_changed(name))
        .find_map(|name| {
            let has_plain_value =
                env_entries_named(new_container, name).any(|entry| !entry["value"].is_null());
            let secret_remedy = if has_plain_value {
                managed::remedy_for_secret(name)
            } else {
                None
            };
            // Only protected variables have a remedy, so `None` means that the change is allowed.
            let help = managed::remedy_for_variable(name, &managed_env).or(secret_remedy)?;
            Some(RefusedChange {
                changed_part: format!("the variable `{name}`"),
                help,
            })
        })
}

fn variable_names(container: &Value) -> impl Iterator<Item = &str> {
    list_items(&container["env"]).filter_map(|entry| entry["name"].as_str())
}

/// The entries of a container's `env` with this name. Kubernetes allows several, and takes the
/// last.
fn env_entries_named<'a>(container: &'a Value, name: &'a str) -> impl Iterator<Item = &'a Value> {
    list_items(&container["env"]).filter(move |entry| entry["name"] == name)
}
