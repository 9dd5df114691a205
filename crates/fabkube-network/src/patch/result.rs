//! Checks a patched object for mistakes that patches easily cause, and that Kubernetes refuses.

use super::limits::{list_items, pod_template, pod_template_path};
use crate::names;
use fabkube_yaml::Value;

/// Returns a patched object with all its labels and annotations as text, as Kustomize writes them,
/// or why it cannot be deployed.
pub(super) fn normalize_and_check(mut object: Value) -> Result<Value, String> {
    if !object.is_mapping() {
        return Err("patches cannot delete objects".to_owned());
    }

    normalize_metadata(&mut object)?;
    if let Some(template) = pod_template_mut(&mut object) {
        normalize_metadata(template)?;
    }
    check_containers(&object)?;
    Ok(object)
}

fn pod_template_mut(object: &mut Value) -> Option<&mut Value> {
    pod_template_path(object)?
        .iter()
        .try_fold(object, |value, key| value.get_mut(key))
}

fn check_containers(object: &Value) -> Result<(), String> {
    let Some(template) = pod_template(object) else {
        return Ok(());
    };
    let pod_spec = &template["spec"];
    let claim_names =
        list_items(&object["spec"]["volumeClaimTemplates"]).map(|claim| &claim["metadata"]["name"]);
    let volume_names: Vec<_> = list_items(&pod_spec["volumes"])
        .map(|volume| &volume["name"])
        .chain(claim_names)
        .collect();

    // CouchDB is an init container, which most patches do not expect.
    for container in list_items(&pod_spec["containers"]) {
        if let Some(name) = container["name"].as_str()
            && list_items(&pod_spec["initContainers"]).any(|other| other["name"] == name)
        {
            return Err(format!("its container `{name}` is under `initContainers`"));
        }
    }

    list_items(&pod_spec["initContainers"])
        .chain(list_items(&pod_spec["containers"]))
        .try_for_each(|container| check_container(container, &volume_names))
}

/// Converts the labels and annotations of an object or pod to text, and checks the labels.
fn normalize_metadata(owner: &mut Value) -> Result<(), String> {
    let Some(metadata) = owner.get_mut("metadata") else {
        return Ok(());
    };
    stringify_metadata(metadata);
    check_labels(&metadata["labels"])
}

fn stringify_metadata(metadata: &mut Value) {
    for field in ["labels", "annotations"] {
        let Some(Value::Mapping(entries)) = metadata.get_mut(field) else {
            continue;
        };
        for value in entries.values_mut() {
            match value {
                Value::Bool(flag) => *value = flag.to_string().into(),
                Value::Number(number) => *value = number.to_string().into(),
                _ => {}
            }
        }
    }
}

fn check_labels(labels: &Value) -> Result<(), String> {
    let values = labels
        .as_mapping()
        .into_iter()
        .flat_map(|mapping| mapping.values());
    for text in values.filter_map(Value::as_str) {
        names::check_label_value(text)
            .map_err(|reason| format!("invalid label `{text}`: {reason}"))?;
    }
    Ok(())
}

fn check_container(container: &Value, volume_names: &[&Value]) -> Result<(), String> {
    let name = container["name"].as_str().unwrap_or_default();
    // A missing image usually means that the patch misspelt a name, and so added a container.
    if container["image"].is_null() {
        return Err(format!(
            "it has no container `{name}`, and a new one needs an `image`"
        ));
    }

    let unknown_volume = list_items(&container["volumeMounts"])
        .map(|mount| &mount["name"])
        .find(|volume| !volume_names.contains(volume));
    if let Some(volume) = unknown_volume {
        let volume = volume.as_str().unwrap_or_default();
        return Err(format!(
            "`{name}` mounts `{volume}`, which is not in `volumes`"
        ));
    }

    for probe in ["livenessProbe", "readinessProbe", "startupProbe"] {
        let handlers: Vec<_> = ["exec", "grpc", "httpGet", "tcpSocket"]
            .into_iter()
            .filter(|handler| !container[probe][handler].is_null())
            .collect();
        if let [first, second, ..] = handlers.as_slice() {
            return Err(format!(
                "the `{probe}` of `{name}` would have both `{first}` and `{second}`, so set one of \
                 them to `null`"
            ));
        }
    }
    Ok(())
}
