//! docs/guides/leak.md. With fewer than three orderers, none could get a new key.

use super::Project;
use super::outline::leak;

const USERS: &str = "crypto-config/peerOrganizations/org1.example.com/users";

pub fn long_leak() {
    let mut project = Project::init("leak", "--orderers 3 --peers 1");
    project.set("orgs: {org1.example.com: {users: {alice: {role: client}}}}");
    project.deploy();

    // The revocation must also cover the certificate from before a renewal.
    project.sh(&format!(
        "cp -a {USERS}/User1@*/msp .user1
        cp -a {USERS}/alice@*/msp .alice
        fabkube crypto renew --node User1@org1.example.com"
    ));
    assert!(project.accepts(".user1"));
    let consenters = "/groups/Orderer/values/ConsensusType/value/metadata/consenters";
    let before = project.config();
    project.write();
    project.follow(&leak::REVOKE.steps());
    project.follow(&leak::APPLY.steps());
    project.check();
    assert!(!project.accepts(".user1"));
    let after = project.config();
    for number in 0..3 {
        let path = format!("{consenters}/{number}/server_tls_cert");
        let old = before.pointer(&path).unwrap().as_str().unwrap();
        assert!(!after.pointer(consenters).unwrap().to_string().contains(old));
    }

    assert!(project.accepts(".alice"));
    project.consenting(|project| project.procedure(&leak::REPLACE_CA.steps()));
    assert!(!project.accepts(".alice"));
    assert!(project.accepts(&format!("{USERS}/alice@org1.example.com/msp")));
    project.finish();
}
