//! Overrides every values.yaml setting with an empty value and with null. `input/values/nulls`
//! covers the value that remains after a null.

use crate::render::values::{self, with_values};
use crate::support::{Project, read, root};
use fabkube_diagnostics::{Problems, Severity};
use fabkube_project::schema::schema;
use fabkube_project::test_sampling;
use fabkube_project::values::DEFAULTS_SOURCE_NAME;
use indoc::indoc;
use insta::assert_snapshot;
use rayon::prelude::*;
use serde_json::Value;
use std::collections::BTreeMap;

/// The settings that a null removes instead of resetting them.
const REMOVABLE: [&str; 5] = [
    "resources",
    "requests",
    "limits",
    "podSecurityContext",
    "securityContext",
];

/// The resolved network, before rendering, and its diagnostics.
#[derive(Debug, PartialEq)]
struct Resolved {
    network: Option<Value>,
    said: Vec<String>,
}

/// Resolves a sample with an extra values file. Every error must point to a line in a user file.
fn resolved(sample: &str, values: &str, more: &str) -> Resolved {
    let folder = if sample.is_empty() {
        Project::sample()
    } else {
        Project::copy_of(&root().join("samples").join(sample))
    };
    folder.write("values.yaml", values);
    folder.write("more.yaml", more);
    let mut project = fabkube_project::Project::in_dir(folder.path());
    project.extra_values_files = vec![folder.path().join("more.yaml")];
    let mut problems = Problems::new();
    let network = fabkube_pipeline::load_network(&project, &mut problems).ok();
    for problem in problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
    {
        let is_placed = problem
            .places
            .iter()
            .any(|place| place.line().is_some() && place.source_name() != DEFAULTS_SOURCE_NAME);
        assert!(is_placed, "{more}: {problem}");
    }
    let said = problems
        .iter()
        .map(|problem| format!("{} {}", problem.code, problem.message))
        .collect();
    Resolved {
        network: network.map(|network| serde_json::to_value(&network).unwrap()),
        said,
    }
}

/// The path of every section and setting, including those of one org and one node.
fn paths(org: &str, node: &str) -> Vec<Vec<String>> {
    fn below(
        schema: &Value,
        path: &[String],
        (org, node): (&str, &str),
        paths: &mut Vec<Vec<String>>,
    ) {
        for (key, schema) in schema["properties"].as_object().into_iter().flatten() {
            let path = [path, std::slice::from_ref(key)].concat();
            let one = match key.as_str() {
                "orgs" => Some(org),
                "nodes" => Some(node),
                _ => None,
            };
            match one {
                Some(one) => {
                    let path = [path.as_slice(), &[one.to_owned()]].concat();
                    below(&schema["additionalProperties"], &path, (org, node), paths);
                    paths.push(path);
                }
                None => below(schema, &path, (org, node), paths),
            }
            paths.push(path);
        }
    }
    let mut paths = Vec::new();
    below(&schema().unwrap(), &[], (org, node), &mut paths);
    paths
}

/// A values file that sets all of these paths to the same value.
fn file(paths: &[&[String]], value: &str) -> String {
    let mut below: BTreeMap<&str, Vec<&[String]>> = BTreeMap::new();
    for (key, rest) in paths.iter().filter_map(|path| path.split_first()) {
        below.entry(key).or_default().push(rest);
    }
    if below.is_empty() {
        return value.to_owned();
    }
    let entries: Vec<String> = below
        .iter()
        .map(|(key, rest)| format!("{key}: {}", file(rest, value)))
        .collect();
    format!("{{{}}}", entries.join(", "))
}

/// Removes a setting from the file. Returns the file unchanged if the setting is absent.
fn without(values: &str, path: &[String]) -> String {
    let mut tree: serde_yaml::Value = serde_yaml::from_str(values).unwrap();
    let (last, above) = path.split_last().unwrap();
    let section = above
        .iter()
        .try_fold(&mut tree, |tree, key| tree.get_mut(key.as_str()));
    if section
        .and_then(serde_yaml::Value::as_mapping_mut)
        .and_then(|map| map.remove(last.as_str()))
        .is_none()
    {
        return values.to_owned();
    }
    serde_yaml::to_string(&tree).unwrap()
}

#[test]
fn empty_value_is_ignored_and_null_unsets() {
    // Test every setting on the main sample, Kafka's on `kafka`, and the explicit ones on
    // `production`.
    let cases = [
        ("", "org1.example.com", "peer0"),
        ("kafka", "org1.example.com", "peer0"),
        ("production", "org2.example.com", "peer1"),
    ];
    for (sample, org, node) in test_sampling::cases(cases, 3) {
        let values = read(&root().join("samples").join(sample).join("values.yaml"));
        let as_it_is = resolved(sample, &values, "");
        assert!(as_it_is.network.is_some(), "{as_it_is:?}");
        let mut paths = paths(org, node);
        paths.retain(|path| match sample {
            "kafka" => ["kafka", "zookeeper"].contains(&path[0].as_str()),
            "production" => without(&values, path) != values,
            _ => true,
        });
        let (said, unsaid): (Vec<&[String]>, Vec<&[String]>) = paths
            .iter()
            .map(Vec::as_slice)
            .filter(|path| !REMOVABLE.contains(&path.last().unwrap().as_str()))
            .partition(|path| without(&values, path) != values);
        // Set all paths of one depth at once, so a section is never set together with its keys.
        let deepest = paths.iter().map(Vec::len).max().unwrap();
        (1..=deepest).into_par_iter().for_each(|depth| {
            let at_depth = |paths: &[&[String]], value| {
                let mut paths = paths.to_vec();
                paths.retain(|path| path.len() == depth);
                file(&paths, value)
            };
            let every_path: Vec<_> = paths.iter().map(Vec::as_slice).collect();
            for nothing in [at_depth(&every_path, ""), at_depth(&unsaid, "null")] {
                assert!(
                    resolved(sample, &values, &nothing) == as_it_is,
                    "{sample}: {nothing}"
                );
            }
        });
        said.into_par_iter().for_each(|path| {
            let null = file(&[path], "null");
            let with_null = resolved(sample, &values, &null);
            let taken_back = resolved(sample, &without(&values, path), "");
            assert!(
                with_null == taken_back,
                "{sample}: {null}\n{:#?}\n{:#?}",
                with_null.said,
                taken_back.said
            );
        });
    }
}

/// Compares the rendered manifests, with all sections and their keys empty at once.
#[test]
fn empty_keys_change_no_manifest() {
    let folder = Project::sample_with_stores();
    let empty = schema().unwrap();
    let mut text = String::new();
    for (section, schema) in empty["properties"].as_object().unwrap() {
        text += &format!("{section}:\n");
        for (key, _) in schema["properties"].as_object().into_iter().flatten() {
            text += &format!("  {key}:\n");
        }
    }
    folder.write("empty.yaml", &text);
    assert_eq!(
        &values::render(&folder, &["-f", "empty.yaml"]),
        values::sample()
    );
}

#[test]
fn null_removes_an_inherited_map_entry() {
    let diff = with_values(indoc! {"
        defaults: {nodeSelector: {os: linux}}
        orderer: {nodeSelector: {os: ~}}
        peer:
          nodeSelector: {disk: ssd}
          config: {chaincode: {executetimeout: 60s}}
          resources: {requests: {cpu: ~}}
        orgs:
          org1.example.com:
            peer: {nodeSelector: {disk: ~}}
            nodes:
              peer1:
                nodeSelector: {os: null, disk: hdd}
                config: {chaincode: ~}
                storage: {size: ~}
          org2.example.com:
            peer: {nodeSelector: {os: , disk: }}
    "});
    assert_snapshot!(diff);
}

#[test]
fn null_on_the_command_line_unsets_file_values() {
    let folder = Project::sample_with_stores();
    folder.write("more.yaml", "peer: {storage: {size: 5Gi}}");
    let set = "peer.storage.size=null,orgs.org1\\.example\\.com.nodes.peer0.resources=null,\
               couchdb.resources.requests.cpu=null";
    let diff = values::changes(
        values::sample(),
        &values::render(
            &folder,
            &["-f", "values.yaml", "-f", "more.yaml", "--set", set],
        ),
    );
    assert_snapshot!(diff);
}

#[test]
fn empty_keys_in_network_yaml_are_ignored() {
    let folder = Project::sample_with_stores();
    let network = folder.read("network.yaml");
    folder.write(
        "values.yaml",
        &format!("{}tlsEnabled: \n", folder.read("values.yaml")),
    );
    assert_eq!(&values::render(&folder, &[]), values::sample());
    // Empty keys neither override values.yaml nor conflict with it.
    let values = folder.read("values.yaml").replace("network:\n", "");
    let section = network.replace("network:\n", "");
    folder.write("values.yaml", &format!("network:\n{section}{values}"));
    folder.write("network.yaml", "tlsEnabled:\nnetwork:\n  channels:\n");
    let ran = folder.ok("render --frozen --secrets omit");
    assert_eq!(&values::parsed(&ran.stdout), values::sample());
    assert_lacks!(ran.stderr, "FK0112");
    folder.write("network.yaml", "network:\n  channels: null\n");
    assert_eq!(&values::render(&folder, &[]), values::sample());
}

/// Starting from a copy of the defaults must not cause warnings about settings with no effect.
#[test]
fn copied_defaults_cause_no_warnings() {
    let folder = Project::sample_with_stores();
    folder.write("all.yaml", &folder.stdout("values"));
    let said = folder.stdout("check -f all.yaml");
    assert!(said.starts_with("no problem"), "{said}");
}
