//! Manifests of the pods that run fabkube: the operator, flows and scheduled backups.
//! `tests/e2e` runs the operator and scheduled backups.

use crate::properties::restricted::violations;
use crate::support::cluster::Cluster;
use crate::support::{OWN_IMAGE, Project, compare_with_file, root};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const OPERATOR: &[&str] = &["render", "--set", "operator.enabled=true"];
const BACKUP: &[&str] = &[
    "render",
    "--set",
    "backup.schedule=@daily,backup.claim=backups,jobs.enabled=false",
];

fn stream(project: &Project, command: &[&str], options: &[&str]) -> String {
    project
        .run(&[command, options, OWN_IMAGE].concat())
        .ok()
        .stdout
}

fn printed(project: &Project, command: &[&str], options: &[&str]) -> Cluster {
    Cluster::read(&stream(project, command, options))
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

/// The ConfigMaps that hold the parts of a bundle.
fn parts(cluster: &Cluster) -> Vec<&Value> {
    cluster
        .of_kind("ConfigMap")
        .filter(|map| map["data"]["files.json"].is_string())
        .collect()
}

fn bundle(cluster: &Cluster) -> String {
    parts(cluster)
        .into_iter()
        .map(|part| part["data"]["files.json"].as_str().unwrap())
        .collect()
}

fn checksum(cluster: &Cluster) -> &str {
    parts(cluster)[0]["metadata"]["annotations"]["checksum/files"]
        .as_str()
        .unwrap()
}

/// `schemas` checks the fields of the golden files.
#[test]
fn manifests_match_golden_files_and_pods_are_restricted() {
    let monitoring = "monitoring.serviceMonitor.enabled=true,monitoring.prometheusRule.\
                      enabled=true,networkPolicies.enabled=true";
    let pod = "/spec/template/spec";
    let workflow = ["flow", "chaincodes", "--chaincode", "audit", "--run", "1"];
    for (golden, sample, command, path) in [
        (
            "operator",
            "namespaces",
            &*[OPERATOR, &["--set", monitoring]].concat(),
            pod,
        ),
        (
            "backup",
            "namespaces",
            BACKUP,
            "/spec/jobTemplate/spec/template/spec",
        ),
        ("job", "chaincode", &["render"], pod),
        ("workflow", "chaincode", &workflow, "/spec/templates/0"),
    ] {
        let project = Project::other_sample_with_stores(sample);
        project.add_backup_key();
        let stream = stream(&project, command, &[]);
        let is_own = |text: &&str| {
            let object: Value = serde_yaml::from_str(text).unwrap();
            let component = object["metadata"]["labels"]["app.kubernetes.io/component"].as_str();
            matches!(component, Some("operator" | "backup" | "flow"))
                && object["kind"] != "ConfigMap"
        };
        let manifests = stream
            .split("---\n")
            .filter(is_own)
            .collect::<Vec<_>>()
            .join("---\n");
        // The checksum changes whenever any manifest of the network does.
        let cluster = Cluster::read(&stream);
        let mut manifests = manifests;
        for (_, rest) in stream
            .lines()
            .filter_map(|line| line.split_once("--checksum="))
        {
            manifests = manifests.replace(rest.trim_end_matches(['"', '\'']), "CHECKSUM");
        }
        for job in cluster.of_kind("Job") {
            manifests = manifests.replace(name(job), "job-with-digest");
        }
        compare_with_file(
            &root().join(format!("tests/golden/agents/{golden}.yaml")),
            &manifests,
        );

        let objects = Cluster::read(&manifests).objects;
        let (object, pod) = objects
            .iter()
            .find_map(|object| Some((object, object.pointer(path)?)))
            .unwrap();
        let mut pod = pod.clone();
        if object["kind"] == "Workflow" {
            pod["containers"] = json!([pod["container"]]);
            pod["securityContext"] = object["spec"]["securityContext"].clone();
            assert!(
                !object.to_string().contains("{{"),
                "Argo would interpret double braces as a parameter"
            );
        }
        assert!(pod["containers"][0].is_object(), "{golden}");
        assert_eq!(violations(&pod, "restricted"), [""; 0], "{golden}");
    }
}

#[test]
fn the_bundle_neither_contains_nor_needs_private_keys() {
    let project = Project::other_sample_with_stores("chaincode");
    let cluster = printed(&project, OPERATOR, &[]);
    let text = bundle(&cluster);
    assert!(text.contains("CERTIFICATE") && !text.contains("PRIVATE KEY"));

    for (path, bytes) in project.tree("crypto-config") {
        let key = String::from_utf8(bytes).unwrap();
        if key.contains("PRIVATE KEY") {
            assert!(
                !text.contains(key.lines().nth(2).unwrap()),
                "{}",
                path.display()
            );
            project.remove(&format!("crypto-config/{}", path.display()));
        }
    }
    let without_keys = printed(&project, OPERATOR, &["--frozen", "--secrets", "omit"]);
    assert!(parts(&without_keys) == parts(&cluster));
}

/// Otherwise, the operator would not restart, and `kubectl rollout status` would not wait.
#[test]
fn checksum_changes_with_node_settings() {
    let project = Project::sample_with_stores();
    let [first, same, other] = ["1Gi", "1Gi", "2Gi"].map(|memory| {
        let set = format!("peer.resources.limits.memory={memory}");
        let cluster = printed(&project, OPERATOR, &["--set", &set]);
        let operator = cluster.of_kind("Deployment").next().unwrap();
        let own_checksum = fabkube_desired::digest(bundle(&cluster).as_bytes());
        assert!(
            operator["spec"]["template"]
                .to_string()
                .contains(&own_checksum)
        );
        own_checksum
    });
    assert!(first == same && first != other, "{first} {same} {other}");
}

#[test]
fn operator_gets_only_keys_of_its_namespace_and_no_ca_keys() {
    let project = Project::other_sample_with_stores("namespaces");
    let cluster = printed(&project, OPERATOR, &["--set", "ca.enabled=true"]);
    let is_of_ca =
        |secret: &&Value| secret["metadata"]["labels"]["app.kubernetes.io/component"] == "ca";
    let of_cas: Vec<_> = cluster
        .of_kind("Secret")
        .filter(is_of_ca)
        .map(name)
        .collect();
    assert!(of_cas.len() >= 2, "{of_cas:?}");

    let rules: Vec<_> = cluster
        .of_kind("Role")
        .flat_map(|role| role["rules"].as_array().unwrap())
        .filter(|rule| rule["resources"].to_string().contains("secrets"))
        .collect();
    assert_eq!(rules.len(), 2);
    for rule in rules {
        // A rule without `resourceNames` applies to all Secrets.
        let names = rule["resourceNames"].as_array().unwrap();
        assert!(
            !names.is_empty() && rule["verbs"] == json!(["get"]),
            "{rule}"
        );
        assert!(
            names
                .iter()
                .all(|secret| !of_cas.contains(&secret.as_str().unwrap())),
            "{rule}"
        );
    }

    for (namespace, org) in [("ord", "orderer"), ("org1", "org1")] {
        let operator = cluster
            .find_in(namespace, "Deployment", "apart-operator")
            .unwrap();
        let volumes = operator["spec"]["template"]["spec"]["volumes"]
            .as_array()
            .unwrap();
        let mounted: Vec<_> = volumes
            .iter()
            .map(|volume| volume["secret"]["secretName"].as_str().unwrap())
            .collect();
        assert_eq!(
            mounted,
            [format!("{org}-admin-msp"), format!("{org}-admin-tls")]
        );
        assert!(
            mounted
                .iter()
                .all(|secret| cluster.find(operator, "Secret", secret).is_some())
        );
    }
}

#[test]
fn admin_keys_are_rendered_only_when_needed() {
    let project = Project::sample_with_stores();
    let admins = |command: &[&str]| -> BTreeSet<String> {
        let cluster = printed(&project, command, &[]);
        cluster
            .of_kind("Secret")
            .map(name)
            .filter(|secret| secret.contains("-admin-"))
            .map(String::from)
            .collect()
    };
    assert_eq!(
        admins(&["render", "--set", "jobs.enabled=false"]),
        BTreeSet::new()
    );
    assert_eq!(admins(BACKUP), BTreeSet::new());

    let admin_secrets = ["orderer", "org1", "org2"]
        .map(|org| ["msp", "tls"].map(|folder| format!("{org}-admin-{folder}")));
    for command in [
        &["render"][..],
        &["render", "--set", "jobs.enabled=false,cli.enabled=true"],
        &[
            "render",
            "--set",
            "jobs.enabled=false,administrators.secrets=true",
        ],
        &["flow", "channels"],
        OPERATOR,
    ] {
        assert_eq!(
            admins(command),
            admin_secrets.concat().into_iter().collect::<BTreeSet<_>>(),
            "{command:?}"
        );
    }
}

#[test]
fn operator_replaces_the_jobs() {
    let cluster = printed(
        &Project::sample_with_stores(),
        OPERATOR,
        &["--set", "jobs.enabled=true"],
    );
    assert_eq!(
        ["Job", "Deployment"].map(|kind| cluster.of_kind(kind).count()),
        [0, 1]
    );
}

/// `kubectl apply` copies each object into an annotation, which is limited to 256 KiB.
#[test]
fn a_large_bundle_is_split() {
    let cluster = printed(&large_network(), OPERATOR, &["--secrets", "omit"]);
    let parts = parts(&cluster);
    assert!(parts.len() > 2, "{}", parts.len());
    for part in parts {
        assert!(part.to_string().len() < 256 * 1024, "{}", name(part));
    }
    let whole: Value = serde_json::from_str(&bundle(&cluster)).unwrap();
    assert!(whole.to_string().contains("org20-peer2"));
}

/// 20 orgs in 10 channels.
pub fn large_network() -> Project {
    let policies = |msp: &str| {
        let rule = |role: &str| json!({"Type": "Signature", "Rule": format!("OR('{msp}.{role}')")});
        json!({
            "Readers": rule("member"),
            "Writers": rule("member"),
            "Admins": rule("admin"),
            "Endorsement": rule("peer"),
        })
    };
    let mut crypto_config = String::from(indoc! {"
        OrdererOrgs:
        - {Name: Orderer, Domain: example.com, EnableNodeOUs: true, Specs: [{Hostname: o}]}
        PeerOrgs:
    "});
    let mut configtx = String::from("Organizations: &members\n");
    for i in 1..=20 {
        crypto_config += &formatdoc! {"
            - Name: Org{i}
              Domain: org{i}.example.com
              EnableNodeOUs: true
              Template: {{Count: 3}}
        "};
        configtx += &formatdoc! {"
            - Name: Org{i}
              ID: Org{i}MSP
              MSPDir: crypto-config/peerOrganizations/org{i}.example.com/msp
              Policies: {}
              AnchorPeers: [{{Host: peer0.org{i}.example.com, Port: 7051}}]
        ", policies(&format!("Org{i}MSP"))};
    }

    let tls =
        "crypto-config/ordererOrganizations/example.com/orderers/o.example.com/tls/server.crt";
    configtx += &formatdoc! {"
        Profiles:
          channel1: &profile
            Policies: &policies
              Readers: {{Type: ImplicitMeta, Rule: ANY Readers}}
              Writers: {{Type: ImplicitMeta, Rule: ANY Writers}}
              Admins: {{Type: ImplicitMeta, Rule: MAJORITY Admins}}
            Capabilities: {{V2_0: true}}
            Orderer:
              OrdererType: etcdraft
              EtcdRaft:
                Consenters:
                  - {{Host: o.example.com, Port: 7050, ClientTLSCert: {tls}, ServerTLSCert: {tls}}}
              Organizations:
                - Name: Orderer
                  ID: OrdererMSP
                  MSPDir: crypto-config/ordererOrganizations/example.com/msp
                  Policies: {}
                  OrdererEndpoints: [o.example.com:7050]
              Policies:
                <<: *policies
                BlockValidation: {{Type: ImplicitMeta, Rule: ANY Writers}}
              Capabilities: {{V2_0: true}}
            Application:
              Organizations: *members
              Policies:
                <<: *policies
                Endorsement: {{Type: ImplicitMeta, Rule: MAJORITY Endorsement}}
                LifecycleEndorsement: {{Type: ImplicitMeta, Rule: MAJORITY Endorsement}}
              Capabilities: {{V2_0: true}}
    ", policies("OrdererMSP")};
    for i in 2..=10 {
        configtx += &format!("  channel{i}: *profile\n");
    }

    let project = Project::empty();
    project.write("crypto-config.yaml", &crypto_config);
    project.write("configtx.yaml", &configtx);
    project.ok("channel genesis");
    project
}

#[test]
fn a_bundle_has_only_the_channels_of_its_namespace() {
    let project = Project::empty();
    project.ok(
        "init --org Left --org Right --peers 1 --orderers 1 --channel open --channel closed=Right",
    );
    project.append(
        "network.yaml",
        "  chaincodes: [{name: prices, image: \"prices:1\", channels: [closed]}]\n",
    );
    project.write("values.yaml", "namespaces: {create: true, mode: per-org}\n");

    for command in [&["render"], OPERATOR, &["flow", "chaincodes"]] {
        let cluster = printed(&project, command, &[]);
        let mut contents = Vec::new();
        for namespace in ["left", "orderer", "right"] {
            let text: String = parts(&cluster)
                .into_iter()
                .filter(|part| part["metadata"]["namespace"] == namespace)
                .map(|part| part["data"]["files.json"].as_str().unwrap())
                .collect();
            let bundle: Value = serde_json::from_str(&text).unwrap();
            assert_eq!(bundle["filesChecksum"], checksum(&cluster));
            let count = |key: &str| bundle[key].as_object().unwrap().len();
            let has_definition = bundle["network"]["channels"][1]["chaincodes"][0].is_object();
            contents.push((
                namespace,
                ["configs", "genesisArtifacts", "packages"].map(count),
                has_definition,
            ));
        }
        let expected = [
            ("left", [1, 1, 0], false),
            ("orderer", [2, 2, 0], true),
            ("right", [2, 2, 1], true),
        ];
        assert_eq!(contents, expected, "{command:?}");
    }
}

/// The `resourceNames` of each rule that lets an agent delete Services; null for any name.
fn deletable_services(cluster: &Cluster) -> Vec<&Value> {
    cluster
        .of_kind("Role")
        .flat_map(|role| role["rules"].as_array().unwrap())
        .filter(|rule| rule["resources"] == json!(["services"]))
        .map(|rule| &rule["resourceNames"])
        .collect()
}

#[test]
fn agents_may_delete_only_the_services_that_they_clean_up() {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1");
    project.write("values.yaml", "gateway: {expose: {type: loadBalancer}}\n");
    let closed = json!([
        "orderer-orderer0-external",
        "orderer-ca-external",
        "org1-peer0-external",
        "org1-ca-external"
    ]);
    assert_eq!(
        deletable_services(&printed(&project, &["render"], &[])),
        [&closed, &Value::Null]
    );
    assert!(deletable_services(&printed(&project, &["flow", "channels"], &[])).is_empty());
}

#[test]
fn a_flow_is_refused_like_any_other_deployment() {
    let project = Project::other_sample_with_stores("chaincode");
    let flow = [&["flow", "chaincodes"], OWN_IMAGE].concat();
    project.run(&flow).ok();
    project.replace(
        "network.yaml",
        "OR('Org1MSP.member', 'Org2MSP.member')",
        "OR('Org1MSP.member')",
    );
    let text = project.read("network.yaml");
    project.write(
        "network.yaml",
        &crate::support::without_lines(&text, "memberOnly"),
    );
    assert_contains!(project.run(&flow).wrong().stderr, "FK0831");
}
