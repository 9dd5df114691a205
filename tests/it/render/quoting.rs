//! Text from the user's files and arguments reaches programs unchanged.

use crate::support::cluster::Cluster;
use crate::support::{Project, indented};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use indoc::formatdoc;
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

/// The first container's environment, as the kubelet passes it. No variable may refer to another.
fn env(object: &Value) -> BTreeMap<&str, String> {
    let variables = &object["spec"]["template"]["spec"]["containers"][0]["env"];
    let mut env = BTreeMap::new();
    for variable in variables.as_array().unwrap() {
        let value = variable["value"].as_str().unwrap_or_default();
        assert!(!value.replace("$$", "").contains("$("), "{value}");
        env.insert(variable["name"].as_str().unwrap(), value.replace("$$", "$"));
    }
    env
}

fn rendered(project: &Project) -> Cluster {
    Cluster::read(&project.stdout("render -f own.yaml"))
}

#[test]
fn chaincode_arguments_are_preserved() {
    let project = Project::sample_with_stores();
    let chaincode = indented(
        2,
        &formatdoc! {"
            chaincodes:
              - name: a
                image: 'a:1'
                initRequired: true
                initArguments: [{}]
                channels: [{{name: mychannel}}]
        ", quoted()},
    );
    project.append("network.yaml", &chaincode);
    project.write("own.yaml", "{}");
    let channel = super::jobs::first_channel(&rendered(&project));
    let passed: Value =
        serde_json::from_str(channel["chaincodes"][0]["init"].as_str().unwrap()).unwrap();
    assert_eq!(passed, json!({"Args": [TEXT]}));
}

#[test]
fn node_settings_are_preserved() {
    let project = Project::sample_with_stores();
    let hsm = format!("{{library: /hsm.so, pinSecret: pin, label: {}}}", quoted());
    project.write("own.yaml", &format!("peer: {{hsm: {hsm}}}"));
    let label = rendered(&project)
        .of_kind("StatefulSet")
        .find_map(|set| env(set).remove("CORE_PEER_BCCSP_PKCS11_LABEL"));
    assert_eq!(label.unwrap(), TEXT);
}

#[test]
fn msp_ids_are_quoted_in_cli_pod_scripts() {
    let project = Project::sample();
    let org = "PeerOrgs:\n  - {Name: \"A`B's\", Domain: ab.example.com, Template: {Count: 1}}\n";
    project.replace("crypto-config.yaml", "PeerOrgs:\n", org);
    project.write("own.yaml", "cli: {enabled: true}");
    let objects = rendered(&project).objects;
    let script = objects
        .iter()
        .find_map(|object| object["data"]["endpoints.sh"].as_str());
    let script = BASE64_STANDARD.decode(script.unwrap()).unwrap();
    let script = format!("{}env", String::from_utf8(script).unwrap());
    let output = Command::new("sh").args(["-c", &script]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("=A`B'sMSP\n"),
        "{script}"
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
        let ran = project.fabkube("render -f own.yaml").wrong();
        assert_contains!(ran.stderr, "`couchdb.config");
    }
    project.replace(
        "network.yaml",
        "  chaincodes:\n",
        "  chaincodes:\n    - {name: a, image: 'a:1', channels: [trade], validationPlugin: 'a|b'}\n",
    );
    let ran = project.fabkube("render").wrong();
    assert_contains!(ran.stderr, "invalid plugin name");
}
