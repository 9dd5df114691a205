//! Named users, revocations and new keys, without a cluster.

use crate::support::Project;
use fabkube_crypto::{Certificate, MspFolder, Revocations};
use indoc::indoc;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair};
use serde_json::Value;
use std::path::Path;

const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";
const USER: &str = "User1@org1.example.com";
const ADMIN: &str = "Admin@org1.example.com";

fn path(user: &str) -> String {
    format!("{ORG}/users/{user}/msp/signcerts/{user}-cert.pem")
}

fn certificate(project: &Project, user: &str) -> Certificate {
    Certificate::parse(project.read(&path(user)).as_bytes()).unwrap()
}

fn msp(project: &Project) -> MspFolder {
    let files = project.tree(ORG);
    MspFolder::from_files(
        files
            .iter()
            .map(|(path, bytes)| (path.as_path(), bytes.as_slice())),
    )
}

fn is_revoked(project: &Project, certificate: &Certificate) -> bool {
    Revocations::from_msp(&msp(project)).is_revoked(certificate)
}

fn remove_old_certificates(project: &Project) {
    for file in project.tree(ORG).into_keys() {
        let file = format!("{ORG}/{}", file.display());
        if file.contains("/renewed-") {
            project.remove(&file);
        }
    }
}

/// Gives a user's key a certificate with another serial number, and keeps the old one.
fn renew_with_another_tool(project: &Project, user: &str) {
    let old = certificate(project, user);
    let key = pem::parse(project.bytes(&format!("{ORG}/ca/priv_sk"))).unwrap();
    let random = SystemRandom::new();
    let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_ASN1_SIGNING, key.contents(), &random);

    // The signed part has a header of 4 bytes, and the algorithm after it has 12.
    let length = 4 + usize::from(u16::from_be_bytes([old.der[6], old.der[7]]));
    let mut content = old.der[4..][..length + 12].to_vec();
    let within_serial = 16;
    content[within_serial] ^= 1;
    let signature = key.unwrap().sign(&random, &content[..length]).unwrap();
    content.extend([3, u8::try_from(signature.as_ref().len() + 1).unwrap(), 0]);
    content.extend_from_slice(signature.as_ref());
    let [high, low] = u16::try_from(content.len()).unwrap().to_be_bytes();
    let new = pem::Pem::new(
        "CERTIFICATE",
        [vec![0x30, 0x82, high, low], content].concat(),
    );

    let kept = format!("{ORG}/users/{user}/old/signcerts/cert.pem");
    project.write(&kept, &project.read(&path(user)));
    project.write(&path(user), &pem::encode(&new));
}

fn render(project: &Project, template: &str) -> String {
    project.stdout(&format!("render --show-only {template}"))
}

#[test]
fn revoking_covers_all_certificates_of_a_key() {
    let project = Project::sample_with_stores();
    let old = certificate(&project, USER);
    project.ok(&format!("crypto renew --node {USER}"));
    project.ok(&format!("crypto revoke {USER}"));

    assert!(is_revoked(&project, &old) && is_revoked(&project, &certificate(&project, USER)));
    assert!(!is_revoked(&project, &certificate(&project, ADMIN)));
    let before = project.tree("");
    project.ok(&format!("crypto revoke {USER}"));
    assert!(project.tree("") == before);
}

#[test]
fn the_note_about_a_former_user_ends_with_its_revocation() {
    let project = Project::empty();
    project.ok("init . --org Org1");
    project.write("values.yaml", "orgs: {Org1: {users: {ann: {}, bob: {}}}}");
    project.ok("render");
    project.write("values.yaml", "");

    project.ok("crypto revoke ann@org1.example.com");
    let said = project.stderr("crypto verify");
    assert_contains!(said, "no longer have `bob@org1.example.com`, but");
    project.ok("crypto revoke bob@org1.example.com");
    assert_lacks!(project.stderr("crypto verify"), "FK0343");
}

#[test]
fn revoking_covers_certificates_in_deleted_folders_and_on_other_branches() {
    let [ours, theirs] = [Project::sample_with_stores(), Project::sample_with_stores()];
    let mut user_certificates = vec![certificate(&ours, USER)];
    for branch in [&ours, &theirs, &theirs] {
        branch.ok(&format!("crypto renew --node {USER}"));
        user_certificates.push(certificate(branch, USER));
    }
    remove_old_certificates(&ours);
    assert!(!user_certificates.iter().any(|one| is_revoked(&ours, one)));

    for command in ["crypto revoke", "crypto renew --new-key --node"] {
        let clone = Project::copy_of(ours.path());
        clone.ok(&format!("{command} {USER}"));
        assert!(
            user_certificates.iter().all(|one| is_revoked(&clone, one)),
            "{command}"
        );
    }
}

#[test]
fn a_planted_copy_does_not_prevent_a_revocation() {
    let project = Project::sample_with_stores();
    let real = certificate(&project, USER);
    let mut der = real.der.clone();
    *der.last_mut().unwrap() ^= 1;
    let copy = pem::encode(&pem::Pem::new("CERTIFICATE", der));
    project.write(&format!("{ORG}/users/{USER}/a/signcerts/a.pem"), &copy);
    project.ok(&format!("crypto revoke {USER}"));
    assert!(is_revoked(&project, &real));

    project.write(&path(USER), &copy);
    assert_contains!(project.stderr(&format!("crypto revoke {USER}")), "FK0372");
}

#[test]
fn a_key_that_counts_twice_is_reported_until_it_is_replaced() {
    let project = Project::sample();
    project.write("values.yaml", "orgs: {Org1: {users: {bob: {role: admin}}}}");
    project.ok("crypto generate");
    project.ok(&format!("crypto renew --node {USER} --node {ADMIN}"));
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.admin')",
        "AND('Org1MSP.admin', 'Org1MSP.admin')",
    );

    let remedy = format!("crypto renew --new-key --node {ADMIN}");
    assert_contains!(project.stderr("render"), &format!("`fabkube {remedy}`"));
    remove_old_certificates(&project);
    assert_contains!(project.stdout("check"), "FK0385");
    project.ok(&remedy);
    assert_lacks!(project.stdout("check"), "FK0385");

    renew_with_another_tool(&project, ADMIN);
    assert_contains!(project.stdout("check"), "FK0385");
}

#[test]
fn revocations_reach_the_msps_of_nodes() {
    let project = Project::sample_with_stores();
    project.ok(&format!("crypto revoke {USER}"));
    assert_eq!(
        render(&project, "peer/secret-msp.yaml.j2")
            .matches("crl.pem")
            .count(),
        2
    );
    assert!(render(&project, "peer/statefulset.yaml.j2").contains("crls/crl.pem"));
}

#[test]
fn a_revoked_key_is_neither_renewed_nor_valid() {
    let project = Project::sample_with_stores();
    project.ok(&format!("crypto revoke {USER}"));
    let old = certificate(&project, USER);
    assert!(
        project
            .refusal(&format!("crypto renew --node {USER}"))
            .contains("--new-key")
    );
    project.ok("crypto renew --expiring 20y --set certificates.lifetime=1y");
    assert_eq!(certificate(&project, USER), old);

    project.ok("crypto verify");
    let listed: Vec<Value> = serde_json::from_str(&project.stdout("crypto list -o json")).unwrap();
    let revoked: Vec<_> = listed
        .iter()
        .filter(|row| row["revoked"] == true)
        .map(|row| &row["commonName"])
        .collect();
    assert_eq!(revoked, [USER, USER]);
}

#[test]
fn a_user_can_be_revoked_after_its_removal_or_by_its_certificate() {
    for name in [USER, &path(USER)] {
        let project = Project::sample_with_stores();
        project.replace("crypto-config.yaml", "Count: 1", "Count: 0");
        project.ok(&format!("crypto revoke {name}"));
        assert!(is_revoked(&project, &certificate(&project, USER)));
    }
}

#[test]
fn a_forged_revocation_list_revokes_nothing() {
    let project = Project::sample_with_stores();
    project.ok(&format!("crypto revoke {USER}"));
    let mut msp = msp(&project);
    let list = pem::parse(&msp.crls[0].bytes).unwrap();
    let mut der = list.contents().to_vec();
    *der.last_mut().unwrap() ^= 1;
    msp.crls[0].bytes = pem::encode(&pem::Pem::new(list.tag(), der)).into_bytes();
    assert!(!Revocations::from_msp(&msp).is_revoked(&certificate(&project, USER)));
}

#[test]
fn new_keys_keep_the_subject_and_revoke_the_old_ones() {
    let project = Project::sample_with_stores();
    let old = certificate(&project, ADMIN);
    project.ok("crypto renew --new-key --org Org1 --org Orderer");

    let new = certificate(&project, ADMIN);
    assert!(new.subject == old.subject && new.key_fingerprint != old.key_fingerprint);
    assert!(is_revoked(&project, &old) && !is_revoked(&project, &new));
    assert!(!is_revoked(&project, &certificate(&project, USER)));
    project.ok("crypto verify --deny-warnings");
    project.ok("render --frozen");
}

#[test]
fn without_node_ous_the_new_administrator_replaces_the_old_one() {
    let project = Project::sample();
    project.replace(
        "crypto-config.yaml",
        "EnableNodeOUs: true",
        "EnableNodeOUs: false",
    );
    project.ok("crypto generate");
    project.ok(&format!("crypto renew --node {ADMIN}"));
    project.ok(&format!("crypto renew --new-key --node {ADMIN}"));

    let new = project.read(&path(ADMIN));
    for folder in ["msp", "peers/peer1.org1.example.com/msp"] {
        let listed = project.tree(&format!("{ORG}/{folder}/admincerts"));
        assert!(listed.values().eq([new.as_bytes()]), "{folder}");
    }
}

#[test]
fn an_interrupted_replacement_asks_for_the_same_command() {
    let project = Project::sample_with_stores();
    let command = [
        "crypto",
        "renew",
        "--new-key",
        "--node",
        "peer0.org1.example.com",
    ];
    let file =
        format!("{ORG}/peers/peer0.org1.example.com/msp/signcerts/peer0.org1.example.com-cert.pem");
    let old = project.read(&file);
    project.run(&command).ok();
    project.write(&file, &old);

    assert_contains!(project.refusal("render"), &command.join(" "));
    project.run(&command).ok();
    project.ok("render");
}

#[test]
fn the_admin_port_trusts_only_administrators() {
    let project = Project::sample_with_stores();
    let secret: serde_yaml::Value = {
        let secrets = render(&project, "orderer/secret-tls.yaml.j2");
        serde_yaml::from_str(
            secrets
                .split("---\n")
                .find(|document| document.contains("data:"))
                .unwrap(),
        )
        .unwrap()
    };
    let bytes = base64::Engine::decode(
        &base64::prelude::BASE64_STANDARD,
        secret["data"]["admins.crt"].as_str().unwrap(),
    );
    let admin = project.read(
        "crypto-config/ordererOrganizations/example.com/users/Admin@example.com/tls/client.crt",
    );
    let key = &Certificate::parse(admin.as_bytes())
        .unwrap()
        .key_fingerprint;
    for block in pem::parse_many(bytes.unwrap()).unwrap() {
        let trusted = Certificate::parse(pem::encode(&block).as_bytes()).unwrap();
        assert!(!trusted.is_ca && trusted.key_fingerprint == *key);
    }
    assert!(render(&project, "orderer/statefulset.yaml.j2").contains("tls/admins.crt"));
}

#[test]
fn only_a_new_key_changes_the_attributes_of_a_user() {
    let project = Project::sample_with_stores();
    project.write(
        "values.yaml",
        "orgs: {Org1: {users: {alice: {attributes: {limit: '1000'}}}}}",
    );
    project.ok("render");
    project.replace("values.yaml", "1000", "10");

    project.ok("crypto renew --node alice@org1.example.com");
    assert_contains!(project.refusal("render"), "FK0373");
    project.ok("crypto renew --new-key --node alice@org1.example.com");
    project.ok("render");
}

#[test]
fn named_users_have_their_roles_and_attributes() {
    let project = Project::sample_with_stores();
    project.write(
        "values.yaml",
        "orgs: {Org1: {users: {alice: {attributes: {abac.creator: 'true'}}, bob: {role: admin}}}}",
    );
    project.ok("render --deny-warnings");

    let [alice, bob] =
        ["alice", "bob"].map(|user| certificate(&project, &format!("{user}@org1.example.com")));
    assert_eq!(
        (
            &*alice.organizational_units[0],
            &*bob.organizational_units[0]
        ),
        ("client", "admin")
    );
    let json = br#"{"attrs":{"abac.creator":"true"}}"#;
    assert!(alice.der.windows(json.len()).any(|bytes| bytes == json));
    project.ok("crypto renew --expiring 20y --set certificates.lifetime=1y");
    project.ok("crypto revoke bob@org1.example.com");
    project.ok("render --deny-warnings");
}

#[test]
fn an_update_from_older_files_cannot_undo_a_revocation() {
    let new = Project::sample_with_stores();
    let old = Project::sample_with_stores();
    new.ok(&format!("crypto revoke {USER}"));
    new.ok("channel genesis --channel mychannel -o running.block");
    let running = new.join("running.block");
    let update = [
        "channel",
        "update",
        "--from",
        running.to_str().unwrap(),
        "-o",
        "update.pb",
    ];
    assert!(old.run(&update).wrong().stderr.contains("FK0437"));
    assert!(!old.join(Path::new("update.pb")).exists());

    let undone = old
        .run(&[&update[..], &["--to", "channel-artifacts/mychannel.block"]].concat())
        .ok();
    assert_contains!(undone.stderr, "- /Channel/Application/Org1MSP MSP revoked ");
    let summary = old.stdout("channel inspect --summary update.pb");
    assert!(summary.contains("keeps 0 revocations, and undoes all others"));
}

#[test]
fn mutual_tls_reaches_nodes_jobs_and_profiles() {
    let project = Project::sample_with_stores();
    let by_config = indoc! {"
        peer: {config: {peer: {tls: {clientAuthRequired: true}}}}
        orderer: {config: {General: {TLS: {ClientAuthRequired: true}}}}
    "};
    for values in [by_config, "mutualTls: true"] {
        project.write("values.yaml", values);
        let manifests = project.stdout("render --deny-warnings");
        for text in [
            "CORE_PEER_TLS_CLIENTROOTCAS_FILES",
            "ORDERER_GENERAL_TLS_CLIENTROOTCAS",
            "--clientauth",
        ] {
            assert!(manifests.contains(text), "{text}");
        }
    }
    assert!(
        render(&project, "orderer/statefulset.yaml.j2")
            .contains("ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED")
    );
    assert_contains!(project.stdout("profile --org Org1"), "tls/client.key");
}

#[test]
fn a_valid_certificate_of_a_revoked_key_is_reported() {
    let renewed = Project::sample_with_stores();
    let revoked = Project::sample_with_stores();
    renew_with_another_tool(&renewed, USER);
    revoked.ok(&format!("crypto revoke {USER}"));
    let list = msp(&revoked).crls.remove(0).bytes;
    renewed.write(
        &format!("{ORG}/msp/crls/merged.pem"),
        str::from_utf8(&list).unwrap(),
    );

    for command in [&["check"][..], &["crypto", "verify"]] {
        let ran = renewed.run(command);
        assert_eq!(ran.code, 1, "{ran:?}");
        assert!((ran.stdout + &ran.stderr).contains(&format!("crypto revoke {USER}")));
    }
    renewed.ok(&format!("crypto revoke {USER}"));
    renewed.ok("crypto verify");
}

#[test]
fn new_keys_of_an_org_warn_about_its_fabric_ca() {
    let project = Project::sample_with_stores();
    project.write("values.yaml", "orgs: {Org1: {ca: {enabled: true}}}");
    let ran = project.ok("crypto renew --new-key --org Org1");
    assert!(ran.stderr.contains("the Secret `org1-ca`"), "{ran:?}");
}
