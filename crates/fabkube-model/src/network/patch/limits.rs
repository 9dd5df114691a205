//! What a patch must not change, because fabkube finds, restarts and protects nodes by it.

use crate::network::names;
use crate::yaml::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The path of an object's pod template, if its kind has one.
pub(super) fn template_path(object: &Value) -> Option<&'static [&'static str]> {
    match object["kind"].as_str()? {
        "DaemonSet" | "Deployment" | "Job" | "StatefulSet" => Some(&["spec", "template"]),
        "CronJob" => Some(&["spec", "jobTemplate", "spec", "template"]),
        _ => None,
    }
}

pub(super) fn pod_template(object: &Value) -> Option<&Value> {
    let path = template_path(object)?;
    Some(path.iter().fold(object, |value, key| &value[key]))
}

/// The first part of an object that a patch has changed although it must not, in words: "the label
/// `app`". `None` if all changes are allowed.
pub(super) fn forbidden_change(before: &Value, after: &Value) -> Option<String> {
    let mut free: Vec<&[&str]> = vec![&["metadata", "labels"], &["metadata", "annotations"]];
    free.extend(template_path(before));
    let kind = before["kind"].as_str().unwrap_or_default();
    if matches!(kind, "Service" | "Ingress") || kind.ends_with("Route") {
        free.push(&["spec"]);
    }
    if let Some(path) = first_difference(before, after, &[], &free) {
        return Some(format!("`{path}`"));
    }
    if before["spec"]["selector"] != after["spec"]["selector"] {
        return Some("`spec.selector`".to_owned());
    }
    if let Some(key) = changed_own_key(&before["metadata"], &after["metadata"]) {
        return Some(key);
    }

    let old = pod_template(before)?;
    let new = pod_template(after)?;
    if let Some(key) = changed_own_key(&old["metadata"], &new["metadata"]) {
        return Some(format!("{key} in the pods"));
    }
    for container in items(&old["spec"]["containers"]) {
        let name = container["name"].as_str().unwrap_or_default();
        if !items(&new["spec"]["containers"]).any(|kept| kept["name"] == name) {
            return Some(format!("the presence of the container `{name}`"));
        }
    }
    items(&before["spec"]["volumeClaimTemplates"])
        .filter_map(|claim| claim["metadata"]["name"].as_str())
        .find(|claim| !keeps_mounts(claim, &old["spec"], &new["spec"]))
        .map(|claim| format!("the mount of the volume `{claim}`"))
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_sequence().into_iter().flatten()
}

/// The path of the first difference outside of the `free` paths.
fn first_difference(old: &Value, new: &Value, path: &[&str], free: &[&[&str]]) -> Option<String> {
    if old == new || free.contains(&path) {
        return None;
    }
    let Some((old_fields, new_fields)) = old.as_mapping().zip(new.as_mapping()) else {
        return Some(path.join("."));
    };
    let mut keys = old_fields
        .keys()
        .chain(new_fields.keys())
        .filter_map(Value::as_str);
    keys.find_map(|key| first_difference(&old[key], &new[key], &[path, &[key]].concat(), free))
}

/// A label or an annotation of fabkube that differs in two `metadata`.
fn changed_own_key(old: &Value, new: &Value) -> Option<String> {
    let changed = |field: &str, is_own: fn(&str) -> bool| {
        let maps = [&old[field], &new[field]]
            .into_iter()
            .filter_map(Value::as_mapping);
        maps.flat_map(|map| map.keys().filter_map(Value::as_str))
            .find(|key| is_own(key) && old[field][key] != new[field][key])
            .map(str::to_owned)
    };
    if let Some(key) = changed("labels", is_own_label) {
        return Some(format!("the label `{key}`"));
    }
    changed("annotations", is_own_annotation).map(|key| format!("the annotation `{key}`"))
}

fn is_own_label(key: &str) -> bool {
    names::OWN_LABELS.contains(&key)
        || names::has_own_prefix(key)
        || names::POD_SECURITY_LABELS.contains(&key)
}

fn is_own_annotation(key: &str) -> bool {
    names::has_own_prefix(key)
        || key == "config/orderer.yaml"
        || names::KEEP.iter().any(|(own, _)| *own == key)
        || [names::FLUX_FORCE, names::FLUX_SUBSTITUTE].contains(&key)
}

/// Whether each container that mounts a claim still does, with nothing else at or below that path.
fn keeps_mounts(claim: &str, old: &Value, new: &Value) -> bool {
    if items(&new["volumes"]).any(|volume| volume["name"] == claim) {
        return false;
    }
    let new = mounts_by_container(new);
    mounts_by_container(old)
        .into_iter()
        .all(|(container, mounts)| {
            let kept = new.get(container).copied().unwrap_or(&Value::Null);
            items(mounts)
                .filter(|mount| mount["name"] == claim)
                .all(|ledger| {
                    let is_within =
                        |mount: &&Value| mount_path(mount).starts_with(mount_path(ledger));
                    items(mounts)
                        .filter(is_within)
                        .eq(items(kept).filter(is_within))
                })
        })
}

fn mounts_by_container(pod: &Value) -> BTreeMap<&str, &Value> {
    items(&pod["initContainers"])
        .chain(items(&pod["containers"]))
        .filter_map(|container| Some((container["name"].as_str()?, &container["volumeMounts"])))
        .collect()
}

/// A volume mount's path as the container runtime reads it: from the root, and without `..`.
fn mount_path(mount: &Value) -> PathBuf {
    let mut path = PathBuf::from("/");
    for part in mount["mountPath"].as_str().unwrap_or_default().split('/') {
        if part == ".." {
            path.pop();
        } else {
            path.push(part);
        }
    }
    path
}
