//! The JSON Schema from `fabkube schema` accepts and rejects the same values as fabkube.

use crate::support::{Project, files, read, root};
use fabkube_diagnostics::{Code, Problems};
use fabkube_project::choices::*;
use fabkube_project::schema::{schema, values_file_schema};
use fabkube_project::test_sampling;
use fabkube_project::values::DEFAULT_VALUES_YAML;
use fabkube_yaml::Variants;
use indoc::indoc;
use serde_json::Value;

fn value(text: &str) -> Value {
    serde_yaml::from_str(text).unwrap()
}

/// The schema violations in these values.
fn objections(values: &Value) -> Vec<String> {
    let mut wrong = Vec::new();
    validate(values, &values_file_schema().unwrap(), "", &mut wrong);
    wrong
}

/// Records schema violations at and below a path. Supports only the keywords that `is_well_formed`
/// allows.
fn validate(value: &Value, schema: &Value, path: &str, wrong: &mut Vec<String>) {
    let is_of = |name: &Value| match name.as_str().unwrap() {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "number" => value.is_number(),
        // JSON Schema also treats 1.0 as an integer.
        "integer" => value.as_f64().is_some_and(|number| number.fract() == 0.0),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        other => panic!("unknown type `{other}`"),
    };
    if let Some(types) = schema.get("type")
        && !types.as_array().unwrap().iter().any(is_of)
    {
        wrong.push(format!("{path}: {value} is not one of {types}"));
    }
    if let Some(words) = schema.get("enum")
        && !words.as_array().unwrap().contains(value)
    {
        wrong.push(format!("{path}: {value} is not one of {words}"));
    }
    for (key, value) in value.as_object().into_iter().flatten() {
        let path = format!("{path}/{key}");
        let additional = match schema["patternProperties"].get("^x-") {
            Some(anchor_holder) if key.starts_with("x-") => Some(anchor_holder),
            _ => schema.get("additionalProperties"),
        };
        match schema["properties"].get(key).or(additional) {
            Some(Value::Bool(false)) => wrong.push(format!("{path} is unknown")),
            Some(schema) => validate(value, schema, &path, wrong),
            None => {}
        }
    }
    for (i, item) in value.as_array().into_iter().flatten().enumerate() {
        if let Some(schema) = schema.get("items") {
            validate(item, schema, &format!("{path}/{i}"), wrong);
        }
    }
}

/// Whether a schema has only keywords that `validate` reads, each with a value that draft 7 allows.
fn is_well_formed(schema: &Value) -> bool {
    let is_list_of = |value: &Value, is_item: fn(&Value) -> bool| {
        value
            .as_array()
            .is_some_and(|items| !items.is_empty() && items.iter().all(is_item))
    };
    schema.as_object().is_some_and(|keywords| {
        keywords
            .iter()
            .all(|(keyword, value)| match keyword.as_str() {
                "$schema" => value == "http://json-schema.org/draft-07/schema#",
                "title" | "description" => value.is_string(),
                "default" => true,
                "type" => is_list_of(value, Value::is_string),
                "enum" => is_list_of(value, |_| true),
                "items" => is_well_formed(value),
                "additionalProperties" => *value == false || is_well_formed(value),
                "properties" | "patternProperties" => value
                    .as_object()
                    .is_some_and(|properties| properties.values().all(is_well_formed)),
                _ => false,
            })
    })
}

#[test]
fn schema_is_valid_draft_7() {
    assert!(is_well_formed(&values_file_schema().unwrap()));
    let printed = Project::empty().stdout("schema");
    assert_eq!(
        serde_json::from_str::<Value>(&printed).unwrap(),
        values_file_schema().unwrap()
    );
}

#[test]
fn defaults_and_sample_values_are_valid() {
    assert_eq!(
        objections(&value(DEFAULT_VALUES_YAML)),
        Vec::<String>::new()
    );
    let samples = root().join("samples");
    let values_files: Vec<_> = files(&samples)
        .into_keys()
        .filter(|path| path.file_name().is_some_and(|name| name == "values.yaml"))
        .collect();
    assert!(values_files.len() > 3, "{values_files:?}");
    for path in values_files {
        assert_eq!(
            objections(&value(&read(&samples.join(&path)))),
            Vec::<String>::new(),
            "{}",
            path.display()
        );
    }
}

#[test]
fn values_that_fabkube_accepts_are_valid() {
    for values in [
        "{}",
        "{x-pool: &pool {nodeSelector: {pool: fabric}}, peer: *pool}",
        "{tlsEnabled: true, network: {name: a, channels: {mychannel: {orgs: [Org1]}}}}",
        "network: {chaincodes: [{name: assets, channels: [mychannel]}]}",
        "peer: {nodeSelector: , priorityClassName: , extraEnv: }",
        indoc! {"
            peer:
              image: {tag: 2.5}
              resources: {limits: {cpu: 1}}
              affinity: {nodeAffinity: {anything: 1}}
              stateDatabase: leveldb
        "},
        indoc! {"
            orgs:
              org1.example.com:
                peer: {storage: {size: 5Gi}}
                nodes: {peer0: {couchdb: {user: me}, extraContainers: [{name: a}]}}
        "},
        indoc! {"
            defaults:
              tolerations: [{key: a, operator: Exists, effect: NoExecute, tolerationSeconds: 5}]
              nodeSelector: {a: b}
        "},
        "couchdb: {logLevel: }",
        indoc! {"
            peer:
            orderer: {rollout: }
            addressing: ~
            kafka: {replicas: ~}
            orgs: {org1.example.com: }
        "},
        indoc! {"
            orgs:
              org1.example.com:
                gateway: {expose: {externalTrafficPolicy: }}
                nodes: {peer0: {couchdb: {logLevel: ''}}}
        "},
    ] {
        assert_eq!(objections(&value(values)), Vec::<String>::new(), "{values}");
        let problems = problems(values);
        assert!(
            problems.iter().all(
                |code| ![Code::WrongType, Code::UnknownKey, Code::InvalidSetting].contains(code)
            ),
            "{values}: {problems:?}"
        );
    }
}

/// The schema and fabkube reject the same values, at every nesting level.
#[test]
fn misspelt_keys_and_wrong_types_are_invalid() {
    for (values, code) in [
        ("peeer: {}", Code::UnknownKey),
        (
            "network: {channels: {mychannel: {orgs: 1}}}",
            Code::WrongType,
        ),
        ("peer: {storge: {size: 5Gi}}", Code::UnknownKey),
        ("peer: {storage: {sise: 5Gi}}", Code::UnknownKey),
        ("defaults: {tolerations: [{ky: a}]}", Code::UnknownKey),
        ("orgs: {org1.example.com: {per: {}}}", Code::UnknownKey),
        (
            "orgs: {org1.example.com: {nodes: {peer0: {couchdb: {usr: a}}}}}",
            Code::UnknownKey,
        ),
        ("peer: [a]", Code::WrongType),
        ("peer: {extraVolumes: {name: a}}", Code::WrongType),
        ("namespaces: {create: perhaps}", Code::WrongType),
        ("kafka: {replicas: three}", Code::WrongType),
        (
            "orgs: {org1.example.com: {nodes: {peer0: {storage: 5Gi}}}}",
            Code::WrongType,
        ),
        ("peer: ''", Code::WrongType),
        ("orderer: {rollout: ''}", Code::InvalidSetting),
        ("orderer: {rollout: all}", Code::InvalidSetting),
        (
            "orgs: {org1.example.com: {nodes: {peer0: {stateDatabase: mysql}}}}",
            Code::InvalidSetting,
        ),
    ] {
        assert_ne!(objections(&value(values)), Vec::<String>::new(), "{values}");
        assert!(
            problems(values).contains(&code),
            "{values}: {:?}",
            problems(values)
        );
    }
}

fn problems(values: &str) -> Vec<Code> {
    let folder = Project::sample();
    folder.write("values.yaml", values);
    let mut problems = Problems::new();
    let _ = fabkube_pipeline::load_network(
        &fabkube_project::Project::in_dir(folder.path()),
        &mut problems,
    );
    problems.iter().map(|problem| problem.code).collect()
}

#[test]
fn schema_and_fabkube_accept_the_same_choices() {
    let cases = [
        (Addressing::NAMES, "addressing: NAME"),
        (NamespaceMode::NAMES, "namespaces: {mode: NAME}"),
        (PullPolicy::NAMES, "image: {pullPolicy: NAME}"),
        (
            SecretStoreKind::NAMES,
            "externalSecrets: {store: vault, kind: NAME}",
        ),
        (PodAntiAffinity::NAMES, "defaults: {podAntiAffinity: NAME}"),
        (DatabaseKind::NAMES, "peer: {stateDatabase: NAME}"),
        (Rollout::NAMES, "orderer: {rollout: NAME}"),
        (RuntimeKind::NAMES, "chaincode: {runtime: NAME}"),
        (Sharing::NAMES, "chaincode: {servers: NAME}"),
        (
            Sharing::NAMES,
            "chaincode: {runtime: dind, dind: {servers: NAME}}",
        ),
        (ExposeType::NAMES, "peer: {expose: {type: NAME}}"),
        (
            TrafficPolicy::NAMES,
            "gateway: {expose: {type: loadBalancer, externalTrafficPolicy: NAME}}",
        ),
        (
            SessionAffinityKind::NAMES,
            "gateway: {sessionAffinity: NAME}",
        ),
        (MetricsProvider::NAMES, "peer: {metrics: {provider: NAME}}"),
        (CaLogLevel::NAMES, "ca: {enabled: true, logLevel: NAME}"),
        (CouchDbLogLevel::NAMES, "couchdb: {logLevel: NAME}"),
    ];
    for (names, values) in test_sampling::cases(cases, 4) {
        for name in names.iter().chain(&["something-else"]) {
            let is_known = names.contains(name);
            let values = values.replace("NAME", name);
            assert_eq!(
                !problems(&values).contains(&Code::InvalidSetting),
                is_known,
                "{values}"
            );
            assert_eq!(objections(&value(&values)).is_empty(), is_known, "{values}");
        }
    }
}

#[test]
fn defaults_and_descriptions_come_from_the_embedded_file() {
    let schema = schema().unwrap();
    let at = |path: &str| {
        let pointer: String = path
            .split('.')
            .map(|key| {
                if key == "*" {
                    "/additionalProperties".into()
                } else {
                    format!("/properties/{key}")
                }
            })
            .collect();
        schema
            .pointer(&pointer)
            .unwrap_or_else(|| panic!("{path}"))
            .clone()
    };
    for (path, default, comment) in [
        (
            "peer.storage.size",
            "10Gi",
            "The size of the ledger's volume, as a Kubernetes quantity (`10Gi`). `fabkube apply` \
             can enlarge it, if its class allows that.",
        ),
        (
            "clusterDomain",
            "cluster.local",
            "The DNS domain of the Kubernetes cluster.",
        ),
        (
            "namespaces.mode",
            "single",
            "`single`: all objects are in one namespace. `per-org`: each org has its own. After a \
             change, all nodes start with empty volumes.",
        ),
    ] {
        assert_eq!(
            (
                at(path)["default"].as_str(),
                at(path)["description"].as_str()
            ),
            (Some(default), Some(comment))
        );
    }
    // These keys inherit their description from another level. Org and node keys have no default.
    for (path, comment) in [
        (
            "orderer.podAntiAffinity",
            "Whether to run the peers of an org",
        ),
        ("orderer.storage.size", "The size of the ledger's volume,"),
        (
            "orgs.*.nodes.*.storage.size",
            "The size of the ledger's volume,",
        ),
        (
            "orgs.*.nodes.*.couchdb.user",
            "The name of CouchDB's administrator",
        ),
        ("couchdb.image.repository", "The image name"),
        ("gateway.expose.host", "The host name or IP address"),
        ("chaincode.dind.resources.limits", "The most CPU and memory"),
    ] {
        let said = at(path)["description"]
            .as_str()
            .unwrap_or_default()
            .to_owned();
        assert!(said.starts_with(comment), "{path}: {said}");
        assert!(
            !path.contains('*') || at(path).get("default").is_none(),
            "{path}"
        );
    }
}

/// Editors show the description on hover. List items are Kubernetes types and are not checked.
#[test]
fn every_key_is_described() {
    fn undescribed(schema: &Value, path: &str) -> Vec<String> {
        let mut paths = Vec::new();
        for (key, property) in schema["properties"].as_object().into_iter().flatten() {
            let path = format!("{path}.{key}");
            if property["description"].as_str().is_none_or(str::is_empty) {
                paths.push(path.clone());
            }
            paths.extend(undescribed(property, &path));
        }
        if let Some(items) = schema.get("additionalProperties") {
            paths.extend(undescribed(items, &format!("{path}.*")));
        }
        paths
    }
    let root_schema = schema().unwrap();
    assert_eq!(undescribed(&root_schema, ""), Vec::<String>::new());
    assert!(
        root_schema
            .pointer("/properties/jobs/properties/image/properties/tag/description")
            .is_some()
    );
}
