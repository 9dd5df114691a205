//! An org's CLI pod: the objects it adds, and that it keeps running when the network grows.

use crate::render::values::{Objects, changes, find, parsed};
use crate::support::Project;
use indoc::indoc;
use insta::assert_snapshot;
use serde_json::Value;

/// The sample with these values instead of its own.
fn with(values: &str) -> Project {
    Project::sample_with_stores().with_values(values)
}

fn render(project: &Project, more: &[&str]) -> Objects {
    parsed(
        &project
            .run(
                &[
                    &["render", "-f", "own.yaml", "--set=jobs.enabled=false"],
                    more,
                ]
                .concat(),
            )
            .ok()
            .stdout,
    )
}

const ON: &str = "orgs: {org1.example.com: {cli: {enabled: true}}}\n";

#[test]
fn enabling_a_cli_pod_changes_nothing_else() {
    let before = render(&with(""), &["--frozen"]);
    let after = render(&with(ON), &["--frozen"]);
    assert_snapshot!(changes(&before, &after));
    for (_, text) in &after {
        crate::schemas::check(&serde_yaml::from_str::<Value>(text).unwrap()).unwrap();
    }
}

#[test]
fn settings_cascade_from_defaults_to_an_orgs_cli() {
    let on = "cli: {enabled: true}\n";
    let of_clis = |values: &str| {
        let objects = render(&with(values), &["--frozen", "--secrets", "omit"]);
        objects
            .into_iter()
            .filter(|(name, _)| name.ends_with("-cli"))
            .collect::<Objects>()
    };
    let before = of_clis(on);
    let after = of_clis(indoc! {"
        defaults: {tolerations: [{key: admin, operator: Exists}]}
        cli: {enabled: true, podLabels: {team: ops}, priorityClassName: low}
        orgs:
          example.com: {cli: {enabled: false}}
          org2.example.com:
            cli:
              image: {repository: mine/tools, tag: v1}
              logSpec: debug
              serviceAccount: {annotations: {a: b}}
    "});
    assert_snapshot!(changes(&before, &after));
}

/// The script `$ENDPOINTS` of a CLI pod.
fn endpoints(objects: &Objects, org: &str) -> String {
    let name = format!("Secret/{org}-cli");
    let (_, secret) = objects
        .iter()
        .find(|(key, _)| key.starts_with(&name))
        .unwrap();
    let secret: serde_yaml::Value = serde_yaml::from_str(secret).unwrap();
    secret["data"]["endpoints.sh"].as_str().unwrap().to_owned()
}

#[test]
fn new_peers_update_the_endpoints_without_restarting_cli_pods() {
    let project = with(ON);
    let before = render(&project, &["--secrets", "redact"]);
    project.replace("crypto-config.yaml", "Count: 2", "Count: 3");
    let after = render(&project, &["--secrets", "redact"]);
    let line = "export ADDRESS_ORG2_PEER2='org2-peer2.fabric.svc.cluster.local:7051'";
    assert!(endpoints(&after, "org1").contains(line));
    let of_cli = |objects: Objects| {
        objects
            .into_iter()
            .filter(|(name, _)| name.ends_with("-cli"))
            .collect::<Objects>()
    };
    assert_eq!(changes(&of_cli(before), &of_cli(after)), "");
}

#[test]
fn orgs_with_the_same_name_are_qualified_by_namespace() {
    let project = Project::sample();
    project.replace("crypto-config.yaml", "Name: Org2", "Name: Org1");
    project.remove("network.yaml");
    let values = indoc! {"
        namespaces: {create: true, mode: per-org, of: {org1.example.com: one, org2.example.com: two}}
        cli: {enabled: true}
    "};
    project.write("own.yaml", values);
    let file = endpoints(&render(&project, &["--secrets", "redact"]), "orderer");
    let lines: Vec<&str> = file
        .lines()
        .map(str::trim)
        .filter(|line| line.contains("ORG1") && !line.contains("PEER1"))
        .collect();
    assert_eq!(
        lines,
        [
            "export MSPID_ONE__ORG1='Org1MSP'",
            "export CA_ONE__ORG1='/etc/hyperledger/roots/org1.one.pem'",
            "export ADDRESS_ONE__ORG1_PEER0='org1-peer0.one.svc.cluster.local:7051'",
            "export MSPID_TWO__ORG1='Org2MSP'",
            "export CA_TWO__ORG1='/etc/hyperledger/roots/org1.two.pem'",
            "export ADDRESS_TWO__ORG1_PEER0='org1-peer0.two.svc.cluster.local:7051'",
        ]
    );
}

#[test]
fn image_is_fabric_tools_where_available() {
    let deployment = |version: &str| {
        let project = Project::sample().with_values("cli: {enabled: true}\n");
        let args = ["--secrets", "omit", "--fabric-version", version];
        let objects = render(&project, &args);
        find(&objects, "Deployment/orderer-cli").to_owned()
    };
    let older = deployment("2.5");
    let newer = deployment("3.1");
    assert!(older.contains("fabric-tools:2.5.16") && newer.contains("fabric-peer:3.1.5"));
    assert!(older.contains("ORDERER_ADMIN_ADDRESS") && newer.contains("ORDERER_ADMIN_ADDRESS"));
}
