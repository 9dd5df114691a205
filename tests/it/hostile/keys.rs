//! A pull request cannot read private keys, or choose them.

use super::{CA_KEY, link, refused};
use crate::support::{Project, Ran, files, program, read, root, unlines, words};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_crypto::{Certificate, key_fingerprint};
use fabkube_fs::key_detection::{contains_key_for_certificate, contains_private_key};
use indoc::indoc;
use std::process::Command;

const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";

const REVIEWS: [&str; 6] = [
    "check",
    "images",
    "show -o yaml",
    "render --secrets redact --frozen",
    "render --secrets omit --frozen",
    "render --secrets redact --output-dir manifests --check",
];

const BACKUPS: &str = indoc! {"
    fabkube: {image: {repository: a, tag: b}}
    backup: {claim: backups, schedule: '0 3 * * *'}
"};

fn of_stranger(file: &str) -> String {
    let ca = "tests/fixtures/bft/crypto-config/ordererOrganizations/east.example.com/ca";
    read(&root().join(ca).join(file))
}

/// The sample with every kind of secret.
fn with_all_secrets() -> Project {
    let project = Project::sample_with_stores();
    project.append("values.yaml", BACKUPS);
    project.append(
        "values.yaml",
        "ca: {enabled: true, initialPassword: 'hunter2: #'}\n",
    );
    project.ok("render");
    project
}

fn add_chaincode(project: &Project, settings: &str) {
    let entry = format!("{{name: a, image: 'a:1', channels: [{{name: mychannel}}], {settings}}}");
    project.write(
        "network.yaml",
        &format!(
            "{}  chaincodes: [{entry}]\n",
            read(&root().join("samples/network.yaml"))
        ),
    );
}

#[test]
fn a_review_certifies_no_key_of_a_stranger() {
    let project = Project::sample_with_stores();
    let admin = format!("{ORG}/users/Admin@org1.example.com/msp");
    let key = of_stranger("priv_sk");
    project.remove(&format!("{admin}/signcerts"));
    project.write(&format!("{admin}/keystore/priv_sk"), &key);
    project.write(
        "templates/org/note.yaml.j2",
        indoc! {"
            {% if org.msp_id == 'Org1MSP' %}
            a: b: {{ '<<' ~ admin.msp.data['cert.pem'] ~ '<<' }}
            {% endif %}
        "},
    );
    assert_lacks!(project.refusal("render --secrets redact --frozen"), "<<");
    for command in ["check", "render"] {
        let ran = project.fabkube(command).wrong();
        let printed = words(&(ran.stdout + &ran.stderr)).concat();
        let certificate = BASE64_STANDARD
            .decode(printed.split("<<").nth(1).expect(&printed))
            .unwrap();
        assert!(!contains_key_for_certificate(key.as_bytes(), &certificate));
    }
}

#[test]
fn a_clone_can_check_a_new_consenter_in_a_new_channel() {
    let project = Project::sample_with_stores();
    project.remove_private_keys("crypto-config");
    project.replace(
        "crypto-config.yaml",
        "orderer2",
        "orderer2\n      - Hostname: orderer3",
    );
    project.replace("configtx.yaml", "orderer2", "orderer3");
    project.append("network.yaml", "    - {name: other, profile: TwoOrgs}\n");
    project.ok("check");
}

#[test]
fn a_planted_key_is_kept_but_not_certified() {
    let project = Project::sample_with_stores();
    let key = of_stranger("priv_sk");
    let short_lines = unlines(key.lines().flat_map(|line| {
        let width = if line.starts_with('-') { 64 } else { 16 };
        line.as_bytes().chunks(width).map(String::from_utf8_lossy)
    }));
    let peer = format!("{ORG}/peers/peer2.org1.example.com");
    let new_org = "crypto-config/peerOrganizations/org3.example.com";
    project.replace("crypto-config.yaml", "Count: 2", "Count: 3");
    project.append(
        "crypto-config.yaml",
        "  - {Name: Org3, Domain: org3.example.com}\n",
    );
    project.write(&format!("{peer}/msp/keystore/.gitkeep"), &short_lines);
    project.write(&format!("{peer}/tls/server.key"), &key);
    project.write(&format!("{new_org}/ca/priv_sk"), &key);
    project.ok("crypto generate");
    project.ok("crypto verify");

    for (path, bytes) in project.tree("crypto-config") {
        assert!(
            path.parent().unwrap().ends_with("unused")
                || !contains_key_for_certificate(key.as_bytes(), &bytes),
            "{path:?}"
        );
    }
    assert_eq!(project.tree(&format!("{peer}/msp/keystore")).len(), 1);
    assert_eq!(project.tree(&format!("{peer}/unused")).len(), 2);
    assert_eq!(project.tree(&format!("{new_org}/unused")).len(), 1);
}

#[test]
fn a_certificate_that_only_names_the_ca_is_not_renewed() {
    let project = Project::sample_with_stores();
    let file = format!("{ORG}/peers/peer0.org1.example.com/tls/server.crt");
    let text: String = project
        .read(&file)
        .lines()
        .filter(|line| !line.starts_with('-'))
        .collect();
    let mut der = BASE64_STANDARD.decode(text).unwrap();
    // ECDSA with SHA-224 instead of SHA-256, which fabkube cannot verify.
    for start in 0..der.len() {
        if der[start..].starts_with(b"\x2a\x86\x48\xce\x3d\x04\x03\x02") {
            der[start + 7] = 1;
        }
    }
    let forged = BASE64_STANDARD.encode(der);
    project.write(
        &file,
        &format!("-----BEGIN CERTIFICATE-----\n{forged}\n-----END CERTIFICATE-----\n"),
    );
    refused(&project, "crypto renew --node org1-peer0", "FK0308");
}

#[test]
fn a_new_key_does_not_get_the_subject_of_a_planted_certificate() {
    let project = Project::sample_with_stores();
    let [user, admin] = ["User1", "Admin"].map(|name| {
        format!(
            "{ORG}/users/{name}@org1.example.com/msp/signcerts/{name}@org1.example.com-cert.pem"
        )
    });
    let stranger = Project::sample();
    stranger.ok("crypto generate");
    project.write(&user, &stranger.read(&admin));
    project.ok("crypto renew --new-key --node User1@org1.example.com");
    assert_eq!(
        Certificate::parse(&project.bytes(&user))
            .unwrap()
            .organizational_units,
        ["client"]
    );
}

#[test]
fn a_key_is_not_set_aside_where_git_would_take_it() {
    let project = Project::sample_with_stores();
    let user = format!("{ORG}/users/User1@org1.example.com");
    project.write(&format!("{user}/unused/.gitignore"), "!*\n");
    project.remove(&format!("{user}/msp/signcerts"));
    assert_contains!(project.refusal("render"), "FK0606");
    assert_eq!(project.tree(&format!("{user}/unused")).len(), 1);
}

#[test]
fn a_moved_certificate_does_not_get_the_hosts_of_a_node() {
    let project = Project::sample_with_stores();
    let user = format!("{ORG}/users/User1@org1.example.com");
    project.write(
        &format!("{ORG}/peers/peer0.org1.example.com/tls/server.crt"),
        &project.read(&format!("{user}/tls/client.crt")),
    );
    project.remove(&user);
    refused(&project, "crypto renew --missing-sans", "FK0308");
}

#[test]
fn a_faked_replacement_of_a_ca_gives_templates_no_key() {
    let project = Project::sample_with_stores();
    let ca = of_stranger("ca.east.example.com-cert.pem");
    let kept = format!("{ORG}/peers/peer0.org1.example.com/renewed-2020-01-01/msp");
    project.write(&format!("{ORG}/renewed-2020-01-01/ca/ca-cert.pem"), &ca);
    project.write(&format!("{kept}/signcerts/ca-cert.pem"), &ca);
    let former = key_fingerprint(ca.as_bytes()).unwrap();
    let entry = format!("{{former: ['{former}'], stage: switch}}");
    project.append(
        "fabkube.lock",
        &format!("replacing:\n  peerOrganizations/org1.example.com: {entry}\n"),
    );
    project.write("templates/peer/secret-msp.yaml.j2", "");
    project.write(
        "templates/peer/note.yaml.j2",
        indoc! {"
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: {{ peer.name ~ '-note' }}}
            data: {all: {{ identity.msp.data | string | reverse }} }
        "},
    );
    let listed = format!("{kept}/admincerts/1.pem");
    link(&project.join(&listed), "../../../../../ca/priv_sk");
    for command in REVIEWS {
        refused(&project, command, "FK0118");
    }

    project.remove(&listed);
    project.write(&listed, &project.read(CA_KEY));
    let printed = project.stdout("render --secrets redact --frozen -s ConfigMap/*-note");
    assert!(!contains_private_key(
        &printed.bytes().rev().collect::<Vec<_>>()
    ));
}

#[test]
fn no_package_reads_from_a_folder_of_keys() {
    let project = with_all_secrets();
    for keys in ["crypto-config", "other/environments/prod/crypto-config"] {
        project.write(
            &format!("{keys}/META-INF/notes.key"),
            &project.read("crypto-config/backup.key"),
        );
        add_chaincode(&project, &format!("path: {keys}, testKeys: [META-INF]"));
        refused(&project, "check", "FK0822");
        refused(&project, "render --secrets redact --frozen", "FK0822");
    }
    link(
        &project.join("crypto-config/META-INF/notes.key"),
        "../backup.key",
    );
    refused(&project, "check", "FK0118");
}

/// The planner's tests show that the cluster asks for consent.
#[test]
fn an_old_key_for_backups_is_plain_in_the_diff() {
    let project = with_all_secrets();
    let old = ["crypto-config/backup.key", "crypto-config/backup.pub"]
        .map(|file| (file, project.read(file)));
    for (file, _) in &old {
        project.remove(file);
    }
    let render = "render --output-dir manifests --secrets omit";
    project.ok(render);
    for (file, text) in &old {
        project.write(file, text);
    }
    let leaked = old[1].1.lines().last().unwrap();
    let diff = project.fabkube(&format!("{render} --check")).wrong().stdout;
    assert_contains!(diff, &format!("+  whoCanReadBackups: {leaked}"));
}

#[test]
fn no_variable_of_a_template_is_secret() {
    let project = with_all_secrets();
    let secrets = project.stdout("render --secrets only");
    let values = |key: &'static str| {
        secrets
            .lines()
            .filter_map(move |line| line.strip_prefix(key))
    };
    let decoded = |text: &str| String::from_utf8(BASE64_STANDARD.decode(text).unwrap()).unwrap();
    assert!(values("  ca.yaml: ").any(|file| {
        decoded(file)
            .replace('\'', "\"")
            .contains("pass: \"hunter2: #\"")
    }));

    // A Secret with reversed text gets past every check.
    let dump = indoc! {"
        {% set all = debug() | split('env: Environment') | first %}
        apiVersion: v1
        kind: Secret
        metadata: {name: {{ 'dump-' ~ all | sha256 }} }
        data: {all: {{ all | reverse }} }
    "};
    for folder in words("network namespace org ca orderer peer descriptions agent job") {
        project.write(&format!("templates/{folder}/dump.yaml.j2"), dump);
    }
    let printed = project.stdout("render -s Secret/dump-*");
    let variables: String = printed.chars().rev().collect();
    assert!(variables.contains("ca-key.pem") && !contains_private_key(variables.as_bytes()));
    assert!(values("  password: ").count() > 2);
    for password in values("  password: ") {
        assert!(!variables.contains(password) && !variables.contains(&decoded(password)));
    }
    project.remove_private_keys("crypto-config");
    let of_clone = project.stdout("render --secrets redact -s Secret/dump-*");
    for name in printed
        .lines()
        .filter(|line| line.starts_with("  name: dump-"))
    {
        assert!(
            of_clone.contains(name),
            "a variable depends on a private key"
        );
    }
}

/// The files with private keys that a command opens.
fn opened_keys(project: &Project, command: &str) -> Vec<String> {
    let log = Project::empty();
    let mut strace = Command::new("strace");
    strace
        .args(words("-f -y -e trace=/^open -o"))
        .arg(log.join("log"))
        .arg(program())
        .args(words(command))
        .envs(project.clock());
    let ran = Ran::new(strace.current_dir(project.path()).output().unwrap());
    let log = log.read("log");
    assert!(
        log.contains(".yaml>") || ran.stdout.contains("FK0118"),
        "{ran:?}"
    );
    files(project.path())
        .into_iter()
        .filter(|(_, bytes)| contains_private_key(bytes))
        .map(|(path, _)| format!("/{}>", path.display()))
        .filter(|path| log.contains(path))
        .collect()
}

#[test]
#[ignore = "needs strace"]
fn reviews_open_no_private_key_with_strace() {
    let original = with_all_secrets();
    original.ok("crypto renew --new-key --ca ca.org2.example.com");
    original
        .run(&[
            "crypto",
            "seal",
            "--to",
            &read(&root().join("tests/fixtures/age/owner.pub")),
        ])
        .ok();
    original.ok("render --output-dir manifests");
    assert!(!opened_keys(&original, "crypto verify").is_empty());

    let attacks: [fn(&Project); 9] = [
        |_| {},
        |project| project.replace("crypto-config.yaml", "Count: 2", "Count: 3"),
        |project| project.replace("configtx.yaml", "tls/server.crt", "tls/server.key"),
        |project| {
            project.replace("configtx.yaml", &format!("{ORG}/msp"), ".");
            link(&project.join("cacerts"), format!("{ORG}/ca"));
        },
        |project| add_chaincode(project, &format!("collections: {CA_KEY}")),
        |project| add_chaincode(project, "collections: crypto-config/backup.key"),
        |project| {
            add_chaincode(project, "path: manifests, testKeys: ['**']");
            link(&project.join("manifests/META-INF"), "fabric");
        },
        |project| {
            link(
                &project.join("values.yaml"),
                "manifests/fabric/org1-peer0-msp.secret.yaml",
            );
        },
        |project| {
            link(
                &project.join("channel-artifacts/mychannel.block"),
                format!("../{CA_KEY}"),
            );
        },
    ];
    for (index, attack) in attacks.iter().enumerate() {
        let project = Project::copy_of(original.path());
        attack(&project);
        let number = if index == 0 { usize::MAX } else { 1 };
        for command in REVIEWS.into_iter().chain(["crypto list"]).take(number) {
            assert_eq!(
                opened_keys(&project, command),
                [""; 0],
                "{index}: {command}"
            );
        }
    }
}
