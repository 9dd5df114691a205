//! Everything an object refers to exists: objects, keys, ports, volumes and files.

use super::case::Case;
use crate::support::cluster::{containers, entries, services_of_monitor};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub fn every_reference_resolves(case: &Case) {
    routes(case);
    services(case);
    monitors(case);
    for set in case.cluster.workloads() {
        pod(case, set);
    }
    for brought in &case.brought {
        let made = case
            .cluster
            .of_kind("Secret")
            .any(|secret| secret["metadata"]["name"] == *brought);
        assert!(
            !made,
            "{}: user-provided Secret `{brought}` was rendered",
            case.name
        );
    }
}

/// Every Ingress and TLSRoute points to an existing Service port.
fn routes(Case { name, cluster, .. }: &Case) {
    let of_ingress = |object: &Value| {
        let backend = object["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"].clone();
        (backend["name"].clone(), backend["port"]["number"].clone())
    };
    let of_route = |object: &Value| {
        let backend = object["spec"]["rules"][0]["backendRefs"][0].clone();
        (backend["name"].clone(), backend["port"].clone())
    };
    let ingresses = cluster
        .of_kind("Ingress")
        .map(|object| (object, of_ingress(object)));
    for (object, (service, port)) in ingresses.chain(
        cluster
            .of_kind("TLSRoute")
            .map(|object| (object, of_route(object))),
    ) {
        let service = cluster
            .find(object, "Service", service.as_str().unwrap())
            .unwrap_or_else(|| panic!("{name}: {object}"));
        assert!(
            service["spec"]["ports"]
                .as_array()
                .unwrap()
                .iter()
                .any(|offered| offered["port"] == port),
            "{name}: {object}"
        );
    }
}

/// Every pod behind a Service has all of its target ports.
fn services(Case { name, cluster, .. }: &Case) {
    for service in cluster.of_kind("Service") {
        for set in cluster.selected(service, &service["spec"]["selector"]) {
            for port in service["spec"]["ports"].as_array().unwrap() {
                let target = port["targetPort"].as_str().unwrap();
                assert!(
                    has_port(set, target),
                    "{name}: {} has no port `{target}`",
                    set["metadata"]["name"]
                );
            }
        }
    }
}

fn has_port(set: &Value, port: &str) -> bool {
    containers(set).any(|container| has(&container["ports"], port))
}

/// Whether a list has an entry with this name.
fn has(list: &Value, name: &str) -> bool {
    list.as_array()
        .into_iter()
        .flatten()
        .any(|entry| entry["name"] == name)
}

fn monitors(case: &Case) {
    for monitor in case.cluster.of_kind("ServiceMonitor") {
        for endpoint in monitor["spec"]["endpoints"].as_array().unwrap() {
            let port = endpoint["port"].as_str().unwrap();
            for service in services_of_monitor(&case.cluster, monitor) {
                assert!(
                    has(&service["spec"]["ports"], port),
                    "{}: {} has no port `{port}`",
                    case.name,
                    service["metadata"]["name"]
                );
            }
            let tls = &endpoint["tlsConfig"];
            for secret in [
                &tls["ca"]["secret"],
                &tls["cert"]["secret"],
                &tls["keySecret"],
            ] {
                if !secret.is_null() {
                    data(case, monitor, "Secret", &secret["name"], &secret["key"]);
                }
            }
        }
    }
}

/// Asserts that an object exists and has the key. User-provided Secrets are not checked.
fn data(case: &Case, beside: &Value, kind: &str, name: &Value, key: &Value) {
    let name = name.as_str().unwrap();
    let key = key.as_str().unwrap();
    if case.brought.contains(&name) {
        return;
    }
    let of = &beside["metadata"]["name"];
    let object = case
        .cluster
        .find(beside, kind, name)
        .unwrap_or_else(|| panic!("{}: no {kind} `{name}` for {of}", case.name));
    assert!(
        object["data"].get(key).is_some(),
        "{}: {kind} `{name}` has no `{key}`, for {of}",
        case.name
    );
}

fn pod(case: &Case, set: &Value) {
    let Case {
        name,
        cluster,
        brought,
        ..
    } = case;
    let of = &set["metadata"]["name"];
    let pod = &set["spec"]["template"]["spec"];
    if set["kind"] == "StatefulSet" {
        assert!(
            cluster
                .find(set, "Service", set["spec"]["serviceName"].as_str().unwrap())
                .is_some(),
            "{name}: {of}"
        );
    }
    let account = pod["serviceAccountName"].as_str().unwrap();
    assert!(
        cluster.find(set, "ServiceAccount", account).is_some(),
        "{name}: no ServiceAccount for {of}"
    );
    for secret in entries(&pod["imagePullSecrets"]) {
        assert!(
            brought.contains(&secret["name"].as_str().unwrap()),
            "{name}: {secret}"
        );
    }
    let files = volumes(case, set);
    for container in containers(set) {
        for variable in entries(&container["env"]) {
            for (key, kind) in [("secretKeyRef", "Secret"), ("configMapKeyRef", "ConfigMap")] {
                let Some(reference) = variable["valueFrom"].get(key) else {
                    continue;
                };
                data(case, set, kind, &reference["name"], &reference["key"]);
            }
        }
        for probe in ["startupProbe", "readinessProbe", "livenessProbe"] {
            for action in ["httpGet", "tcpSocket", "grpc"] {
                let Some(port) = container[probe][action].get("port") else {
                    continue;
                };
                assert!(
                    has(&container["ports"], port.as_str().unwrap()),
                    "{name}: the {probe} of {of} uses unknown port {port}"
                );
            }
        }
        let mounts = container["volumeMounts"].as_array().unwrap();
        let mut paths_in_use = BTreeSet::new();
        for mount in mounts {
            assert!(
                paths_in_use.insert(mount["mountPath"].as_str()),
                "{name}: {of} mounts two volumes at {}",
                mount["mountPath"]
            );
            let volume = files
                .get(mount["name"].as_str().unwrap())
                .unwrap_or_else(|| panic!("{name}: {of} mounts {mount}"));
            if let (Some(part), Some(files)) = (mount["subPath"].as_str(), volume) {
                assert!(files.contains(part), "{name}: {of} mounts {mount}");
            }
        }
        for variable in entries(&container["env"]) {
            for path in paths(variable["value"].as_str().unwrap_or_default()) {
                assert_path_exists(
                    name,
                    &format!("{of}, {}", variable["name"]),
                    path,
                    mounts,
                    &files,
                );
            }
        }
    }
}

/// The paths in a variable's value, which may be a list.
fn paths(value: &str) -> impl Iterator<Item = &str> {
    value
        .split(['[', ']', ',', ' '])
        .filter(|part| part.starts_with("/etc/hyperledger/"))
}

/// Asserts that a path is mounted and, in a Secret or ConfigMap volume, is a file or a non-empty
/// folder.
fn assert_path_exists(
    name: &str,
    of: &str,
    path: &str,
    mounts: &[Value],
    files: &BTreeMap<String, Option<BTreeSet<String>>>,
) {
    let below = |mount: &Value| {
        let rest = path.strip_prefix(mount["mountPath"].as_str().unwrap())?;
        (rest.is_empty() || rest.starts_with('/')).then(|| {
            (
                rest.trim_start_matches('/').to_owned(),
                mount["name"].clone(),
            )
        })
    };
    let (file, volume) = mounts
        .iter()
        .find_map(below)
        .unwrap_or_else(|| panic!("{name}: nothing is mounted at {path} ({of})"));
    let Some(files) = &files[volume.as_str().unwrap()] else {
        return;
    };
    let exists = files.iter().any(|mounted| {
        file.is_empty() || *mounted == file || mounted.starts_with(&format!("{file}/"))
    });
    assert!(exists, "{name}: {path} does not exist ({of})");
}

/// A pod's volumes, with the files in each Secret or ConfigMap volume. `None` if a program or the
/// user supplies the contents.
fn volumes(case: &Case, set: &Value) -> BTreeMap<String, Option<BTreeSet<String>>> {
    let mut files_by_volume = BTreeMap::new();
    let claims = entries(&set["spec"]["volumeClaimTemplates"]);
    files_by_volume
        .extend(claims.map(|claim| (claim["metadata"]["name"].as_str().unwrap().to_owned(), None)));
    for volume in set["spec"]["template"]["spec"]["volumes"]
        .as_array()
        .unwrap()
    {
        let (kind, source, object) = match (&volume["secret"], &volume["configMap"]) {
            (Value::Object(secret), _) => ("Secret", secret, &secret["secretName"]),
            (_, Value::Object(map)) => ("ConfigMap", map, &map["name"]),
            _ => {
                files_by_volume.insert(volume["name"].as_str().unwrap().to_owned(), None);
                continue;
            }
        };
        let items: Vec<&Value> = source
            .get("items")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .collect();
        for item in &items {
            data(case, set, kind, object, &item["key"]);
        }
        let paths = items
            .iter()
            .map(|item| item["path"].as_str().unwrap().to_owned());
        let files = if !items.is_empty() {
            Some(paths.collect())
        } else if case.brought.contains(&object.as_str().unwrap()) {
            None
        } else {
            let there = case
                .cluster
                .find(set, kind, object.as_str().unwrap())
                .unwrap_or_else(|| {
                    panic!("{}: {volume} of {}", case.name, set["metadata"]["name"])
                });
            Some(there["data"].as_object().unwrap().keys().cloned().collect())
        };
        files_by_volume.insert(volume["name"].as_str().unwrap().to_owned(), files);
    }
    files_by_volume
}
