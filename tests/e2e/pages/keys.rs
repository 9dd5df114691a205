//! docs/guides/keys.md and certificates.md, with three orderers and two peers, so that the network can stay available.

use super::Project;
use super::outline::{certificates, keys};

const ORG1: &str = "crypto-config/peerOrganizations/org1.example.com";

pub fn long_keys() {
    let mut project = Project::init("keys", "--orderers 3 --peers 2");
    project.replace("crypto-config.yaml", "NodeOUs: true", "NodeOUs: false");
    project.replace("configtx.yaml", "MSP.peer'", "MSP.member'");
    project.set("certificates: {lifetime: 60d}");
    project.deploy();
    // Without NodeOUs, channels list their administrators, so a renewal would need `apply`.
    add_node_ous(&mut project);

    project.set("certificates: {lifetime: 200d}");
    renew_certificates(&mut project);

    project.follow(&keys::NAMED_USERS.steps());
    assert!(project.accepts(&format!("{ORG1}/users/alice@org1.example.com/msp")));

    project.set("certificates: {lifetime: 10y}");
    renew_ca(&mut project);
    restore_lost_keys(&mut project);
    project.finish();
}

/// All certificates expire, also those with which the Job reaches the orderers.
fn renew_certificates(project: &mut Project) {
    let expiring = "fabkube crypto list --expiring 90d";
    project.refused(expiring);
    // None is due yet, so the page's commands only deploy this renewal.
    project.sh("fabkube crypto renew --expiring 90d");
    let before = project.pods();
    project.with_client(|project| project.procedure(&certificates::RENEW.steps()));
    project.sh(expiring);
    assert!(project.pods().iter().all(|pod| !before.contains(pod)));
}

fn add_node_ous(project: &mut Project) {
    let user = format!("{ORG1}/users/User1@org1.example.com/msp");
    project.sh(&format!("cp -a {user} .without-role"));
    project.write();
    project.replace("crypto-config.yaml", "NodeOUs: false", "NodeOUs: true");
    project.follow(&keys::NODE_OUS.steps());
    project.sh("fabkube apply");
    project.check();
    assert!(project.accepts(&user));
    assert!(!project.accepts(".without-role"));
}

fn renew_ca(project: &mut Project) {
    let msp = "/groups/Application/groups/Org1MSP/values/MSP/value/config";
    let before = project.config();
    project.procedure(&certificates::RENEW_CA.steps());
    let after = project.config();
    for list in ["root_certs", "tls_root_certs"] {
        let path = format!("{msp}/{list}");
        assert_ne!(before.pointer(&path), after.pointer(&path));
    }
}

/// Follows the table of the section.
fn restore_lost_keys(project: &mut Project) {
    project.sh(&format!(
        r#"restore() {{ rm $3; kubectl -n $NS get secret $1 -o "jsonpath={{.data.$2}}" | base64 -d >$3; }}
        node={ORG1}/peers/peer0.org1.example.com admin={ORG1}/users/Admin@org1.example.com
        restore org1-peer0-tls 'tls\.key' $node/tls/server.key
        restore org1-peer0-msp 'key\.pem' $node/msp/keystore/priv_sk
        restore org1-admin-tls 'tls\.key' $admin/tls/client.key
        restore org1-admin-msp 'key\.pem' $admin/msp/keystore/priv_sk
        fabkube crypto verify
        fabkube plan --check"#
    ));
}
