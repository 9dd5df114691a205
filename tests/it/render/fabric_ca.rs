//! An org's Fabric CA: the objects it adds, where its keys and password are stored, and the
//! lifecycle of its TLS certificate.

use crate::render::values::{Objects, changes, parsed};
use crate::support::Project;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use indoc::indoc;
use insta::assert_snapshot;
use serde_json::Value;
use std::collections::BTreeMap;

const ON: &str = "orgs: {org1.example.com: {ca: {enabled: true}}}\n";

/// The sample with these values in `own.yaml`.
fn with(values: &str) -> Project {
    Project::sample_with_stores().with_values(values)
}

fn render(project: &Project, more: &[&str]) -> Objects {
    parsed(
        &project
            .run(&[&["render", "-f", "own.yaml"], more].concat())
            .ok()
            .stdout,
    )
}

fn objects(project: &Project, more: &[&str]) -> Vec<Value> {
    render(project, more)
        .iter()
        .map(|(_, text)| serde_yaml::from_str(text).unwrap())
        .collect()
}

#[test]
fn enabling_a_fabric_ca_changes_nothing_else() {
    let before = render(&with(""), &["--secrets", "omit"]);
    let project = with(ON);
    let shown = changes(&before, &render(&project, &["--secrets", "omit"]));
    assert_snapshot!(shown);
    let before = render(&with(""), &["--secrets", "only"]);
    let shown = changes(&before, &render(&project, &["--secrets", "only"]));
    assert_snapshot!(shown);
    for object in objects(&project, &[]) {
        crate::schemas::check(&object).unwrap();
    }
}

#[test]
fn settings_cascade_from_global_to_an_orgs_ca() {
    let project = with("ca: {enabled: true}\norgs: {example.com: {ca: {enabled: false}}}\n");
    let before = render(&project, &["--secrets", "omit"]);
    assert!(
        !before.iter().any(|(name, _)| name.ends_with("orderer-ca")),
        "{before:?}"
    );
    project.write(
        "own.yaml",
        indoc! {"
            image: {registry: mirror.example.com, pullSecrets: [regcred]}
            peer: {image: {registry: docker.io}}
            orderer: {image: {registry: docker.io}}
            couchdb: {image: {registry: docker.io}}
            ca:
              enabled: true
              nodeSelector: {disk: ssd}
              podLabels: {team: pki}
              resources: {limits: {memory: 128Mi}}
              serviceAccount: {annotations: {a: b}}
            orgs:
              example.com: {ca: {enabled: false}}
              org2.example.com:
                ca: {image: {tag: 1.5.15}, storage: {size: 2Gi, className: fast}}
        "},
    );
    let of_cas = |objects: Objects| {
        objects
            .into_iter()
            .filter(|(name, _)| name.ends_with("-ca"))
            .collect::<Objects>()
    };
    let shown = changes(
        &of_cas(before),
        &of_cas(render(&project, &["--secrets=omit"])),
    );
    assert_snapshot!(shown);
}

#[test]
fn image_tag_follows_the_fabric_version() {
    for (version, tag) in [
        ("1.4", "1.4.9"),
        ("2.2", "1.5.21"),
        ("2.5", "1.5.21"),
        ("3.1", "1.5.21"),
    ] {
        let network: fabkube_network::FabricVersion = version.parse().unwrap();
        assert_eq!(network.fabric_ca_tag(), tag, "{version}");
    }
}

#[test]
fn config_overrides_apply_and_restart_the_pod() {
    let project = with(ON);
    let config = |project: &Project| {
        let rendered = objects(project, &[]);
        let named = |kind: &str, name: &str| {
            rendered
                .iter()
                .find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
                .unwrap()
                .clone()
        };
        let text = decoded(&named("Secret", "org1-ca-config")["data"]["ca.yaml"]);
        let annotations =
            &named("StatefulSet", "org1-ca")["spec"]["template"]["metadata"]["annotations"];
        (
            serde_yaml::from_str::<Value>(&text).unwrap(),
            annotations.to_string(),
        )
    };
    let (before, annotations) = config(&project);
    assert_eq!(before["signing"]["default"]["expiry"], "8760h");
    let more = "config: {Signing: {default: {expiry: 17520h}}, affiliations: {sales: [north]}}";
    project.write(
        "own.yaml",
        &ON.replace("enabled", &format!("{more}, enabled")),
    );
    let (after, rolled) = config(&project);
    assert_eq!(
        after["signing"]["default"],
        serde_json::json!({"usage": ["digital signature"], "expiry": "17520h"})
    );
    assert_eq!(
        after["affiliations"],
        serde_json::json!({
            "org1": ["department1", "department2"], "org2": ["department1"], "sales": ["north"],
        })
    );
    assert_ne!(annotations, rolled);
}

/// The base64 lines of a PEM file.
fn lines(pem: &str) -> impl Iterator<Item = &str> {
    pem.lines().filter(|line| !line.starts_with("-----"))
}

fn decoded(value: &Value) -> String {
    String::from_utf8(BASE64_STANDARD.decode(value.as_str().unwrap()).unwrap()).unwrap()
}

/// The text of every object and its decoded Secret values, each paired with `kind/namespace/name`.
fn texts(objects: &[Value]) -> Vec<(String, String)> {
    let mut texts = Vec::new();
    for object in objects {
        let metadata = &object["metadata"];
        let name = [&object["kind"], &metadata["namespace"], &metadata["name"]]
            .map(|part| part.as_str().unwrap_or_default())
            .join("/");
        if object["kind"] == "Secret" {
            let values = object["data"].as_object().unwrap().values();
            texts.extend(values.map(|value| (name.clone(), decoded(value))));
        }
        texts.push((name, object.to_string()));
    }
    texts
}

#[test]
fn keys_and_password_appear_only_in_the_orgs_ca_secrets() {
    for (values, namespaces) in [
        ("", ["fabric"; 3]),
        (
            "namespaces: {create: true, mode: per-org}\n",
            ["orderer", "org1", "org2"],
        ),
    ] {
        let project = Project::sample().with_values(&format!("ca: {{enabled: true}}\n{values}"));
        let objects = objects(&project, &[]);
        let texts = texts(&objects);
        let holders = |part: &str| {
            let mut names: Vec<&str> = texts
                .iter()
                .filter(|(_, text)| text.contains(part))
                .map(|(name, _)| name.as_str())
                .collect();
            names.dedup();
            names.sort_unstable();
            names
        };
        let orgs = [
            ("ordererOrganizations/example.com", "orderer", namespaces[0]),
            ("peerOrganizations/org1.example.com", "org1", namespaces[1]),
            ("peerOrganizations/org2.example.com", "org2", namespaces[2]),
        ];
        let mut passwords = BTreeMap::new();
        for (dir, org, namespace) in orgs {
            for ca in ["ca", "tlsca"] {
                let key = project.read(&format!("crypto-config/{dir}/{ca}/priv_sk"));
                for line in lines(&key).filter(|line| line.len() > 60) {
                    // All keys of one type share a prefix, so skip it.
                    assert_eq!(
                        holders(&line[40..]),
                        [format!("Secret/{namespace}/{org}-ca")],
                        "{ca} of {org}"
                    );
                }
            }
            let name = format!("{org}-ca-bootstrap");
            let bootstrap = objects
                .iter()
                .find(|object| object["metadata"]["name"] == *name)
                .unwrap();
            let password = decoded(&bootstrap["data"]["password"]);
            let expected =
                ["bootstrap", "config"].map(|what| format!("Secret/{namespace}/{org}-ca-{what}"));
            assert_eq!(holders(&password), expected);
            passwords.insert(password, org);
        }
        assert_eq!(passwords.len(), 3, "every org must have its own password");
    }
}

#[test]
fn redacted_output_is_the_same_without_keys() {
    let project = with(ON);
    let redacted = render(&project, &["--secrets", "redact"]);
    let text: String = redacted.iter().map(|(_, text)| text.as_str()).collect();
    let secret = objects(&project, &[])
        .into_iter()
        .find(|object| object["metadata"]["name"] == "org1-ca-bootstrap")
        .unwrap();
    let password = decoded(&secret["data"]["password"]);
    assert!(
        password.len() == 32
            && !text.contains(&password)
            && !text.contains(&BASE64_STANDARD.encode(&password))
    );
    project.remove_private_keys("crypto-config");
    assert_eq!(
        render(&project, &["--frozen", "--secrets", "redact"]),
        redacted
    );
    let shown = project.stdout("show -o yaml -f own.yaml");
    assert!(shown.contains("<secret>") && !shown.contains(&password));
}

#[test]
fn password_survives_ca_certificate_renewal() {
    let project = with(ON);
    let password = |project: &Project| {
        let secret = objects(project, &[])
            .into_iter()
            .find(|object| object["metadata"]["name"] == "org1-ca-bootstrap");
        decoded(&secret.unwrap()["data"]["password"])
    };
    let before = password(&project);
    project.ok("crypto renew --ca ca.org1.example.com -f own.yaml");
    assert_eq!(password(&project), before);
}

#[test]
fn tls_certificate_is_reused_renewed_and_kept_when_disabled() {
    const PAIR: &str =
        "crypto-config/peerOrganizations/org1.example.com/fabric-ca/fabric-ca.org1.example.com/tls";
    let project = with(ON);
    render(&project, &[]);
    let first = project.tree(PAIR);
    assert_eq!(
        first
            .keys()
            .map(|path| path.to_str().unwrap())
            .collect::<Vec<_>>(),
        ["ca.crt", "server.crt", "server.key"]
    );
    render(&project, &["--frozen"]);
    assert_eq!(project.tree(PAIR), first);
    let listed = project.stdout("crypto list -f own.yaml");
    assert_contains!(listed, "fabric-ca.org1.example.com");
    project.ok("crypto verify -f own.yaml");

    // In another namespace, the CA has a different DNS name.
    let moved = "-f own.yaml --set namespaces.create=true,namespaces.mode=per-org,namespaces.of.Orderer=fabric \
                 --set namespaces.of.Org1=elsewhere,addressing=domain";
    let warned = project.stderr(&format!("render --secrets omit {moved}"));
    let message = "the TLS certificate of `fabric-ca.org1.example.com` is not valid for \
                   `org1-ca.elsewhere.svc.cluster.local`";
    assert_contains!(warned, &format!("warning[FK0313]: {message}"));
    project.ok(&format!("crypto renew --missing-sans {moved}"));
    let warned = project.stderr(&format!("render --secrets omit {moved}"));
    assert_lacks!(warned, "org1-ca.elsewhere");
    let again = project.tree(PAIR);
    assert!(
        again[&std::path::PathBuf::from("server.crt")]
            != first[&std::path::PathBuf::from("server.crt")]
    );
    assert!(
        again[&std::path::PathBuf::from("server.key")]
            == first[&std::path::PathBuf::from("server.key")]
    );

    let off = project.ok("crypto verify");
    assert_contains!(off.stderr, "note[FK0343]");
    assert_contains!(off.stderr, "fabric-ca/fabric-ca.org1.example.com");
}

#[test]
fn an_exposed_ca_is_in_its_certificate_and_in_the_profile() {
    let project = Project::sample().with_values(
        "peer: {expose: {type: ingress}}\norderer: {expose: {type: ingress}}\nca: {enabled: true}",
    );
    project.ok("render -f own.yaml");
    let expose = "{type: nodePort, host: ca.example.net, nodePort: 30054}";
    let org = format!("\norgs:\n  org1.example.com:\n    ca:\n      expose: {expose}\n");
    project.append("own.yaml", &org);
    assert_contains!(
        project.fabkube("render -f own.yaml").stderr,
        "--missing-sans"
    );
    project.ok("crypto renew --missing-sans -f own.yaml");

    let ran = project.ok("render -f own.yaml -s Service/org1-ca-external");
    assert_lacks!(ran.stderr, "--missing-sans");
    assert_contains!(ran.stdout, "nodePort: 30054");
    assert_lacks!(ran.stdout, "operations");
    let profile = project.stdout("profile --org Org1 --outside -f own.yaml");
    assert_contains!(profile, "https://ca.example.net:30054");
}
