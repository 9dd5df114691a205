//! What applications get: Secrets, local profiles, and keys where fabric-samples expects them.

use crate::support::Project;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

#[test]
fn named_user_gets_a_secret_in_the_applications_namespace() {
    let project = Project::sample_with_stores();
    let values = "orgs: {org2.example.com: {users: {Shop: {secretNamespace: web}, other: {}}}}";
    project.write("values.yaml", values);
    let secret: Value =
        serde_yaml::from_str(&project.stdout("render --show-only org/secret-user*")).unwrap();
    assert_eq!(secret["metadata"]["name"], "org2-user-shop");
    assert_eq!(secret["metadata"]["namespace"], "web");

    let value = |key: &str| {
        let bytes = BASE64_STANDARD.decode(secret["data"][key].as_str().unwrap());
        String::from_utf8(bytes.unwrap()).unwrap()
    };
    let user = "crypto-config/peerOrganizations/org2.example.com/users/Shop@org2.example.com";
    assert_eq!(
        value("key.pem"),
        project.read(&format!("{user}/msp/keystore/priv_sk"))
    );
    assert_eq!(value("ca.crt"), project.read(&format!("{user}/tls/ca.crt")));
    assert_eq!(
        value("address"),
        "org2-peer-gateway-svc.fabric.svc.cluster.local:7051"
    );
}

#[test]
fn local_profile_has_the_ports_of_test_network() {
    let project = Project::sample_with_stores();
    let profile = project.stdout("profile --org Org2 --local");
    let profile: Value = serde_json::from_str(&profile).unwrap();
    let peer = &profile["peers"]["peer1.org2.example.com"];
    assert_eq!(peer["url"], "grpcs://localhost:9051");
    assert_eq!(
        peer["grpcOptions"]["ssl-target-name-override"],
        "org2-peer1.fabric.svc.cluster.local"
    );
    assert_eq!(
        profile["orderers"]["orderer0.example.com"]["url"],
        "grpcs://localhost:7050"
    );
}

#[test]
fn first_keys_of_test_network_go_to_its_organizations_folder() {
    let project = Project::sample();
    let configtx = project
        .read("configtx.yaml")
        .replace("crypto-config/", "../organizations/");
    project.write("configtx/configtx.yaml", &configtx);
    project.write(
        "organizations/cryptogen/crypto-config.yaml",
        &project.read("crypto-config.yaml"),
    );
    project.remove("configtx.yaml");
    project.remove("crypto-config.yaml");

    project.ok("render");
    assert!(project.join("organizations/peerOrganizations").is_dir());
    assert!(!project.join("crypto-config").exists());
}

#[test]
fn discovery_port_is_advertised_and_offered_by_the_service() {
    let project = Project::sample_with_stores();
    project.write(
        "values.yaml",
        "orgs: {org2.example.com: {nodes: {peer1: {discoveryPort: 9051}}}}",
    );
    let manifests = project.stdout("render");
    for expected in ["org2-peer1.fabric.svc.cluster.local:9051", "grpc-9051"] {
        assert_eq!(manifests.matches(expected).count(), 1, "{expected}");
    }
}
