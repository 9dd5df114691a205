//! What a patch must not change, because fabkube finds, restarts and protects nodes by it.

use crate::names;
use fabkube_yaml::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The path of an object's pod template, if its kind has one.
pub(super) fn pod_template_path(object: &Value) -> Option<&'static [&'static str]> {
    match object["kind"].as_str()? {
        "DaemonSet" | "Deployment" | "Job" | "StatefulSet" => Some(&["spec", "template"]),
        "CronJob" => Some(&["spec", "jobTemplate", "spec", "template"]),
        _ => None,
    }
}

pub(super) fn pod_template(object: &Value) -> Option<&Value> {
    let path = pod_template_path(object)?;
    Some(path.iter().fold(object, |value, key| &value[key]))
}

/// The first part of an object that a patch has changed although it must not, in words: "the label
/// `app`". `None` if all changes are allowed.
pub(super) fn forbidden_change(before: &Value, after: &Value) -> Option<String> {
    let mut patchable_paths: Vec<&[&str]> =
        vec![&["metadata", "labels"], &["metadata", "annotations"]];
    if let Some(path) = pod_template_path(before) {
        patchable_paths.push(path);
    }
    let kind = before["kind"].as_str().unwrap_or_default();
    if matches!(kind, "Service" | "Ingress") || kind.ends_with("Route") {
        patchable_paths.push(&["spec"]);
    }

    let root_path = &[];
    if let Some(path) = first_differing_path(before, after, root_path, &patchable_paths) {
        return Some(format!("`{path}`"));
    }
    if before["spec"]["selector"] != after["spec"]["selector"] {
        return Some("`spec.selector`".to_owned());
    }
    if let Some(key_description) =
        describe_changed_reserved_key(&before["metadata"], &after["metadata"])
    {
        return Some(key_description);
    }
    forbidden_pod_change(before, after)
}

/// Describes a forbidden change in the pod template of an object, if it has one.
fn forbidden_pod_change(before: &Value, after: &Value) -> Option<String> {
    let pod_before = pod_template(before)?;
    let pod_after = pod_template(after)?;
    if let Some(key_description) =
        describe_changed_reserved_key(&pod_before["metadata"], &pod_after["metadata"])
    {
        return Some(format!("{key_description} in the pods"));
    }

    for container in list_items(&pod_before["spec"]["containers"]) {
        let name = container["name"].as_str().unwrap_or_default();
        let is_kept =
            list_items(&pod_after["spec"]["containers"]).any(|patched| patched["name"] == name);
        if !is_kept {
            return Some(format!("the presence of the container `{name}`"));
        }
    }

    list_items(&before["spec"]["volumeClaimTemplates"])
        .filter_map(|claim| claim["metadata"]["name"].as_str())
        .find(|claim| !keeps_mounts(claim, &pod_before["spec"], &pod_after["spec"]))
        .map(|claim| format!("the mount of the volume `{claim}`"))
}

pub(super) fn list_items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_sequence().into_iter().flatten()
}

/// The path of the first difference outside of the `ignored_paths`.
fn first_differing_path(
    old: &Value,
    new: &Value,
    path: &[&str],
    ignored_paths: &[&[&str]],
) -> Option<String> {
    if old == new || ignored_paths.contains(&path) {
        return None;
    }
    let (Some(old_fields), Some(new_fields)) = (old.as_mapping(), new.as_mapping()) else {
        return Some(path.join("."));
    };

    old_fields
        .keys()
        .chain(new_fields.keys())
        .filter_map(Value::as_str)
        .find_map(|key| {
            let child_path = [path, &[key]].concat();
            first_differing_path(&old[key], &new[key], &child_path, ignored_paths)
        })
}

/// A label or an annotation of fabkube that differs in two `metadata`.
fn describe_changed_reserved_key(old_metadata: &Value, new_metadata: &Value) -> Option<String> {
    let changed_key_in = |field: &str, is_reserved: fn(&str) -> bool| {
        [&old_metadata[field], &new_metadata[field]]
            .into_iter()
            .filter_map(Value::as_mapping)
            .flat_map(|map| map.keys().filter_map(Value::as_str))
            .find(|key| is_reserved(key) && old_metadata[field][key] != new_metadata[field][key])
            .map(str::to_owned)
    };

    if let Some(key) = changed_key_in("labels", is_reserved_label) {
        return Some(format!("the label `{key}`"));
    }
    changed_key_in("annotations", is_reserved_annotation)
        .map(|key| format!("the annotation `{key}`"))
}

fn is_reserved_label(key: &str) -> bool {
    names::RESERVED_LABELS.contains(&key)
        || names::has_reserved_prefix(key)
        || names::POD_SECURITY_LABELS.contains(&key)
}

fn is_reserved_annotation(key: &str) -> bool {
    names::has_reserved_prefix(key)
        || key == "config/orderer.yaml"
        || names::KEEP_ANNOTATIONS
            .iter()
            .any(|(keep_key, _)| *keep_key == key)
        || [names::FLUX_FORCE, names::FLUX_SUBSTITUTE].contains(&key)
}

/// Whether each container that mounts a claim still does, with nothing else at or below that path.
fn keeps_mounts(claim_name: &str, old_pod: &Value, new_pod: &Value) -> bool {
    let is_shadowed_by_volume =
        list_items(&new_pod["volumes"]).any(|volume| volume["name"] == claim_name);
    if is_shadowed_by_volume {
        return false;
    }

    let new_mounts_by_container = mounts_by_container(new_pod);
    for (container, old_mounts) in mounts_by_container(old_pod) {
        let new_mounts = new_mounts_by_container
            .get(container)
            .copied()
            .unwrap_or(&Value::Null);
        for claim_mount in list_items(old_mounts).filter(|mount| mount["name"] == claim_name) {
            let is_under_claim_mount =
                |mount: &&Value| mount_path(mount).starts_with(mount_path(claim_mount));
            let old_nested_mounts = list_items(old_mounts).filter(is_under_claim_mount);
            let new_nested_mounts = list_items(new_mounts).filter(is_under_claim_mount);
            if !old_nested_mounts.eq(new_nested_mounts) {
                return false;
            }
        }
    }
    true
}

fn mounts_by_container(pod: &Value) -> BTreeMap<&str, &Value> {
    list_items(&pod["initContainers"])
        .chain(list_items(&pod["containers"]))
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
