//! Applies the rules of `extraEnv` to the variables that a patch changes.

use super::limits::{items, pod_template};
use crate::network::{EnvVar, Role, managed, names};
use crate::yaml::Value;
use std::collections::BTreeSet;

/// A change of a container's environment that `extraEnv` would refuse.
pub(super) struct RefusedChange {
    /// What the patch has changed, in words: "the variable `CORE_PEER_ID`".
    pub part: String,
    pub help: String,
}

/// The first refused change in the containers of a peer, an orderer or a chaincode. `own` has the
/// names of the variables that fabkube sets, and that users cannot replace.
pub(super) fn refused(
    before: &Value,
    after: &Value,
    own: &BTreeSet<String>,
) -> Option<RefusedChange> {
    let component = before["metadata"]["labels"][names::COMPONENT].as_str()?;
    let components = [
        Role::Peer.as_str(),
        Role::Orderer.as_str(),
        names::CHAINCODE,
    ];
    if !components.contains(&component) {
        return None;
    }

    let new = pod_template(after)?;
    containers(pod_template(before)?)
        .filter(|old| old["name"] == component || old["name"] == "couchdb")
        .find_map(|old| {
            let mut kept = containers(new).filter(|kept| kept["name"] == old["name"]);
            kept.find_map(|kept| in_container(old, kept, own))
        })
}

fn containers(template: &Value) -> impl Iterator<Item = &Value> {
    let pod = &template["spec"];
    items(&pod["initContainers"]).chain(items(&pod["containers"]))
}

fn in_container(old: &Value, new: &Value, own: &BTreeSet<String>) -> Option<RefusedChange> {
    if old["envFrom"] != new["envFrom"] {
        return Some(RefusedChange {
            part: "`envFrom`".to_owned(),
            help: "list each variable in `extraEnv`, with `valueFrom`, so that fabkube can check \
                   its name"
                .to_owned(),
        });
    }

    let made: Vec<_> = variable_names(old)
        .filter(|name| own.contains(*name))
        .map(|name| EnvVar::plain(name, ""))
        .collect();
    variable_names(old)
        .chain(variable_names(new))
        .filter(|name| !entries(old, name).eq(entries(new, name)))
        .find_map(|name| {
            let is_plain = entries(new, name).any(|entry| !entry["value"].is_null());
            let of_secret = is_plain.then(|| managed::remedy_for_secret(name)).flatten();
            Some(RefusedChange {
                part: format!("the variable `{name}`"),
                help: managed::remedy(name, &made).or(of_secret)?,
            })
        })
}

fn variable_names(container: &Value) -> impl Iterator<Item = &str> {
    items(&container["env"]).filter_map(|entry| entry["name"].as_str())
}

/// The entries of a container's `env` with this name. Kubernetes allows several, and takes the last.
fn entries<'a>(container: &'a Value, name: &'a str) -> impl Iterator<Item = &'a Value> {
    items(&container["env"]).filter(move |entry| entry["name"] == name)
}
