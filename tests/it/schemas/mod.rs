//! Validates every golden manifest against the Kubernetes API definitions: no unknown fields, wrong
//! types or missing fields.

use crate::support::{files, read, root};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// A field of a structure.
#[derive(Debug, PartialEq)]
struct Field {
    of_type: &'static str,
    is_required: bool,
}

type Fields = BTreeMap<&'static str, Field>;

/// Structures by name. Top-level objects are named by `apiVersion` and `kind`.
static STRUCTURES: LazyLock<BTreeMap<&str, Fields>> = LazyLock::new(|| {
    let tables = [
        include_str!("kubernetes.txt"),
        include_str!("custom-resources.txt"),
    ];
    let lines = tables
        .into_iter()
        .flat_map(str::lines)
        .filter(|line| !line.is_empty() && !line.starts_with('#'));

    let mut structures = BTreeMap::new();
    let mut name = "";
    for line in lines {
        if let Some(field) = line.strip_prefix("  ") {
            let (field, of_type) = field.split_once(' ').expect("a field has a type");
            let required = of_type.strip_suffix(" required");
            let value = Field {
                of_type: required.unwrap_or(of_type),
                is_required: required.is_some(),
            };
            let fields: &mut Fields = structures.get_mut(name).expect("fields have a structure");
            fields.insert(field, value);
        } else {
            name = line;
            let before = structures.insert(name, Fields::new());
            assert_eq!(before, None, "{name} is listed twice");
        }
    }
    structures
});

#[test]
fn golden_manifests_are_valid_kubernetes_objects() {
    let golden = root().join("tests/golden");
    let mut seen = 0;
    let mut wrong = Vec::new();
    for path in files(&golden)
        .into_keys()
        .filter(|path| path.extension().is_some_and(|ending| ending == "yaml"))
    {
        for manifest in serde_yaml::Deserializer::from_str(&read(&golden.join(&path))) {
            let manifest =
                Value::deserialize(manifest).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
            seen += 1;
            wrong.extend(
                check(&manifest)
                    .err()
                    .map(|reason| format!("{}: {reason}", path.display())),
            );
        }
    }
    assert!(seen > 50, "{seen} manifests");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn misspelt_field_is_detected_at_any_depth() {
    let manifest = stateful_set();
    assert_eq!(check(&manifest), Ok(()));
    for (path, key, misspelt) in [
        ("/spec", "replicas", "replica"),
        (
            "/spec/template/spec",
            "enableServiceLinks",
            "enableServiceLink",
        ),
        (
            "/spec/template/spec/containers/0/readinessProbe/httpGet",
            "path",
            "Path",
        ),
        (
            "/spec/volumeClaimTemplates/0/spec",
            "accessModes",
            "accessmodes",
        ),
    ] {
        let mut changed = manifest.clone();
        let map = changed.pointer_mut(path).unwrap().as_object_mut().unwrap();
        let value = map.remove(key).unwrap_or_else(|| panic!("{path}/{key}"));
        map.insert(misspelt.to_owned(), value);
        assert_eq!(
            check(&changed),
            Err(format!("{path}/{misspelt} is unknown"))
        );
    }
}

#[test]
fn wrong_type_is_detected_at_any_depth() {
    let manifest = stateful_set();
    for (path, value, expected) in [
        ("/spec/replicas", json!("one"), "int32"),
        ("/spec/replicas", json!(1.5), "int32"),
        ("/spec/replicas", json!(1_u64 << 31), "int32"),
        ("/spec/serviceName", json!(1), "string"),
        ("/spec/template", json!([]), "PodTemplateSpec"),
        ("/spec/template/spec/containers", json!({}), "[Container]"),
        (
            "/spec/template/spec/enableServiceLinks",
            json!("no"),
            "boolean",
        ),
        (
            "/spec/template/spec/securityContext/fsGroup",
            json!("1000"),
            "int64",
        ),
        (
            "/spec/template/spec/containers/0/readinessProbe/httpGet/port",
            json!(true),
            "int-or-string",
        ),
        ("/metadata/labels", json!("a"), "{string}"),
        ("/metadata/labels/org", json!(1), "string"),
    ] {
        let mut changed = manifest.clone();
        *changed.pointer_mut(path).expect(path) = value;
        assert_eq!(check(&changed), Err(format!("{path} is no {expected}")));
    }
    let secret =
        |data| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"key": data}});
    assert_eq!(check(&secret("a2V5")), Ok(()));
    assert_eq!(
        check(&secret("a key")),
        Err("/data/key is no byte".to_owned())
    );
}

#[test]
fn missing_field_is_detected_at_any_depth() {
    let manifest = stateful_set();
    for (path, key) in [
        ("", "spec"),
        ("/spec", "selector"),
        ("/spec/template/spec/containers/0", "name"),
        ("/spec/template/spec/containers/0/ports/0", "containerPort"),
    ] {
        let mut changed = manifest.clone();
        let map = changed.pointer_mut(path).unwrap().as_object_mut().unwrap();
        map.remove(key).unwrap_or_else(|| panic!("{path}/{key}"));
        assert_eq!(check(&changed), Err(format!("{path}/{key} is missing")));
    }
}

fn stateful_set() -> Value {
    let golden = root().join("tests/golden/samples/fabric/org1-peer0.statefulset.yaml");
    serde_yaml::from_str(&read(&golden)).unwrap()
}

/// Checks that the oldest and newest supported Kubernetes versions both accept a manifest.
pub fn check(manifest: &Value) -> Result<(), String> {
    let text = |key: &str| manifest[key].as_str().unwrap_or_default();
    let kind = format!("{} {}", text("apiVersion"), text("kind"));
    if !STRUCTURES.contains_key(kind.as_str()) {
        return Err(format!("unknown kind {kind}"));
    }
    let mut wrong = Vec::new();
    compare(manifest, &kind, "", &mut wrong);
    if wrong.is_empty() {
        Ok(())
    } else {
        Err(wrong.join("; "))
    }
}

/// Records type mismatches at and below a path.
fn compare(value: &Value, expected: &str, path: &str, wrong: &mut Vec<String>) {
    let within = |open, close| expected.strip_prefix(open)?.strip_suffix(close);
    if let (Value::Object(entries), Some(fields)) = (value, STRUCTURES.get(expected)) {
        compare_fields(entries, fields, path, wrong);
    } else if let (Value::Object(entries), Some(of_value)) = (value, within('{', '}')) {
        for (key, value) in entries {
            compare(value, of_value, &format!("{path}/{key}"), wrong);
        }
    } else if let (Value::Array(items), Some(of_item)) = (value, within('[', ']')) {
        for (i, item) in items.iter().enumerate() {
            compare(item, of_item, &format!("{path}/{i}"), wrong);
        }
    } else if !is_scalar(value, expected) {
        wrong.push(format!("{path} is no {expected}"));
    }
}

fn compare_fields(
    entries: &Map<String, Value>,
    fields: &Fields,
    path: &str,
    wrong: &mut Vec<String>,
) {
    // Kubernetes treats a null field as unset.
    let is_set = |key: &str| entries.get(key).is_some_and(|value| !value.is_null());
    for (key, field) in fields {
        if is_set(key) {
            compare(
                &entries[*key],
                field.of_type,
                &format!("{path}/{key}"),
                wrong,
            );
        } else if field.is_required {
            wrong.push(format!("{path}/{key} is missing"));
        }
    }
    for key in entries
        .keys()
        .filter(|key| !fields.contains_key(key.as_str()))
    {
        wrong.push(format!("{path}/{key} is unknown"));
    }
}

fn is_scalar(value: &Value, expected: &str) -> bool {
    let is_int32 = || value.as_i64().is_some_and(|int| i32::try_from(int).is_ok());
    match expected {
        "string" => value.is_string(),
        "boolean" => value.is_boolean(),
        "int32" => is_int32(),
        "int64" => value.is_i64(),
        "int-or-string" => is_int32() || value.is_string(),
        "byte" => value
            .as_str()
            // Most golden files mask their private values.
            .is_some_and(|text| {
                text.starts_with("masked ") || BASE64_STANDARD.decode(text).is_ok()
            }),
        _ => false,
    }
}
