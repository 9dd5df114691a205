//! docs/guides/leak.md. With fewer than three orderers, none could get a new key.

use super::sections::skip;
use super::{Page, Project};

const USERS: &str = "crypto-config/peerOrganizations/org1.example.com/users";

pub fn long_leak() {
    let mut page = Page::open("leak");
    let store = page.section("With a secret store");
    skip(&store, "`pages::store` follows them");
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
    project.follow(&page.section("1. Revoke or replace it"));
    project.follow(&page.section("2. Apply it"));
    project.check();
    assert!(!project.accepts(".user1"));
    let after = project.config();
    for number in 0..3 {
        let path = format!("{consenters}/{number}/server_tls_cert");
        let old = before.pointer(&path).unwrap().as_str().unwrap();
        assert!(!after.pointer(consenters).unwrap().to_string().contains(old));
    }

    assert!(project.accepts(".alice"));
    project.consenting(|project| project.procedure(&page.section("Replace a CA")));
    assert!(!project.accepts(".alice"));
    assert!(project.accepts(&format!("{USERS}/alice@org1.example.com/msp")));
    project.finish();
}
