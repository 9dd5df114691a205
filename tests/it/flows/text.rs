//! Text from the user's files and arguments reaches programs unchanged.

use super::{of_kind, printed};
use crate::support::{Project, read, write_program};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::Command;

const TEXT: &str =
    "a$$b $(HOME) $$(HOME) $HOME `id` '\" \\n\\c %s * | {{{pod.name}}\n\t\u{85}\u{2028}é$";

/// [`TEXT`] in YAML.
fn quoted() -> String {
    let escaped = TEXT.chars().map(|c| format!("\\u{:04x}", u32::from(c)));
    format!("\"{}\"", escaped.collect::<String>())
}

/// The variables of the first container, as the kubelet passes them. None may refer to another.
fn env(object: &Value) -> BTreeMap<&str, String> {
    let all = &object["spec"]["template"]["spec"]["containers"][0]["env"];
    let mut env = BTreeMap::new();
    for variable in all.as_array().unwrap() {
        let value = variable["value"].as_str().unwrap_or_default();
        assert!(!value.replace("$$", "").contains("$("), "{value}");
        env.insert(variable["name"].as_str().unwrap(), value.replace("$$", "$"));
    }
    env
}

fn rendered(project: &Project) -> Vec<Value> {
    let stream = project.run(&["render", "-f", "own.yaml"]).ok().stdout;
    let documents = serde_yaml::Deserializer::from_str(&stream);
    documents
        .map(|one| Value::deserialize(one).unwrap())
        .collect()
}

#[test]
fn arguments_of_chaincodes() {
    let project = Project::other_sample_with_stores("chaincode");
    let arguments = json!({"Args": [TEXT]});
    let objects = printed(&project, &["invoke", &arguments.to_string()]);
    let passed = &env(of_kind(&objects, "Job").next().unwrap())["ARGUMENTS"];
    assert!(!passed.contains("{{"), "Argo would read {passed}");
    assert_eq!(serde_json::from_str::<Value>(passed).unwrap(), arguments);
}

#[test]
fn settings_of_nodes() {
    let project = Project::sample_with_stores();
    let hsm = format!("{{library: /hsm.so, pinSecret: pin, label: {}}}", quoted());
    project.write("own.yaml", &format!("peer: {{hsm: {hsm}}}"));
    let objects = rendered(&project);
    let label = of_kind(&objects, "StatefulSet")
        .find_map(|set| env(set).remove("CORE_PEER_BCCSP_PKCS11_LABEL"));
    assert_eq!(label.unwrap(), TEXT);
}

#[test]
fn msp_ids_in_the_shell_of_cli_pods() {
    let project = Project::sample();
    let org = "PeerOrgs:\n  - {Name: \"A`B's\", Domain: ab.example.com, Template: {Count: 1}}\n";
    project.replace("crypto-config.yaml", "PeerOrgs:\n", org);
    project.write("own.yaml", "cli: {enabled: true}");
    let objects = rendered(&project);
    let script = objects
        .iter()
        .find_map(|object| object["data"]["endpoints.sh"].as_str());
    let script = format!("{}env", script.unwrap());
    let output = Command::new("sh").args(["-c", &script]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("=A`B'sMSP\n"),
        "{script}"
    );
}

#[test]
fn url_and_password_of_the_backup_store() {
    let project = Project::sample_with_stores();
    project.write(
        "own.yaml",
        "flow: {backup: {s3: {url: 'https://s3.test/a$$b', secret: s3}}}",
    );
    let objects = printed(&project, &["backup", "one", "-f", "own.yaml"]);
    let check = of_kind(&objects, "Job")
        .find(|job| env(job).contains_key("BACKUPS"))
        .unwrap();
    let script = &check["spec"]["template"]["spec"]["containers"][0]["command"][2];
    let curl = "#!/bin/sh\nwhile [ \"$1\" != --config ]; do shift; done\ncp \"$2\" asked\n";
    write_program(&project.path().join("curl"), curl);
    Command::new("sh")
        .args(["-c", &format!("PATH=.:$PATH\n{}", script.as_str().unwrap())])
        .envs(env(check))
        .env("SECRET_ACCESS_KEY", r#"a"b\t"#)
        .current_dir(project.path())
        .output()
        .unwrap();
    let asked = read(&project.path().join("asked"));
    assert!(
        asked.contains(r#"user = ":a\"b\\t""#) && asked.contains("/a$$b/"),
        "{asked}"
    );
}

#[test]
fn text_that_cannot_be_escaped_is_refused() {
    let project = Project::other_sample_with_stores("chaincode");
    for keys in ["b: 'c ;d'", r#"b: "c\nd""#, "b: ' c'", "';b': c", "b: [c]"] {
        project.write(
            "own.yaml",
            &format!("couchdb: {{config: {{a: {{{keys}}}}}}}"),
        );
        let ran = project.run(&["render", "-f", "own.yaml"]).wrong();
        assert!(ran.stderr.contains("`couchdb.config"), "{}", ran.stderr);
    }
    project.replace(
        "network.yaml",
        "  chaincodes:\n",
        "  chaincodes:\n    - {name: a, image: 'a:1', validationPlugin: 'a|b'}\n",
    );
    let ran = project.run(&["render"]).wrong();
    assert!(ran.stderr.contains("invalid plugin name"), "{}", ran.stderr);
}
