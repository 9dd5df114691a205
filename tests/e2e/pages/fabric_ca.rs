//! docs/guides/fabric-ca.md, with a thief who enrolls again with a leaked key.

use super::Project;
use super::outline::fabric_ca;
use super::procedures::script;
use crate::needs;
use crate::page::Step;
use crate::process::{assert_refused, lock_ports, within};
use std::net::TcpStream;

const USER1: &str = "crypto-config/peerOrganizations/org1.example.com/users/User1@org1.example.com";

pub fn long_a_revoked_user_stays_out() {
    let bin = needs::path("FABKUBE_FABRIC_CA_BIN");
    let mut project = Project::init("fabric-ca", "--orderers 1 --peers 1");
    project.sh(&format!("PATH='{}':$PATH", bin.display()));
    project.follow(&fabric_ca::SWITCH_ON.steps());
    project.wait();

    let [connect, log_in] = fabric_ca::LOG_IN.steps();
    let enroll = fabric_ca::ENROLL.steps();
    connected(&mut project, &connect, |project| {
        project.follow([&log_in]);
        project.follow(&enroll);
        project.sh("cp -a $home/appuser $home/thief; fabric-ca-client reenroll -H $home/thief");
    });
    let [user, thief] = ["appuser", "thief"].map(|name| msp_of(&mut project, name));
    assert!(project.accepts(&user));
    project.sh("fabkube backup create before");

    // The channels can refuse a certificate while the CA is down.
    project.set("ca: {image: {tag: missing}}");
    project.sh("fabkube render | kubectl apply -f -");
    let warning = project.sh("fabkube crypto revoke $home/appuser/msp/signcerts/cert.pem");
    assert!(warning.contains("fabric-ca-client revoke -e appuser"));
    assert_refused(project.try_sh("fabkube apply --timeout 2m"), "org1-ca");
    assert!(!project.accepts(&user));
    assert!(project.accepts(&thief));
    project.edit("values.yaml", |values| {
        values["ca"].as_object_mut().unwrap().remove("image");
    });
    project.sh("fabkube apply");

    let revoke = fabric_ca::REVOKE.steps();
    connected(&mut project, &connect, |project| {
        project.follow(&revoke);
        let again = project.try_sh("fabric-ca-client reenroll -H $home/thief");
        assert!(again.unwrap_err().contains("Authentication failure"));
    });
    assert!(!project.accepts(&thief));

    let restored = project.sh("fabkube backup restore before");
    assert!(restored.contains("revoked `appuser` again"), "{restored}");
    project.wait();
    connected(&mut project, &connect, |project| {
        let enroll = "enroll -H $home/appuser -u https://appuser:$password@localhost:7054";
        for command in [enroll, "reenroll -H $home/thief"] {
            let again = project.try_sh(&format!("fabric-ca-client {command}"));
            assert!(again.unwrap_err().contains("Authentication failure"));
        }
    });
    assert!(!project.accepts(&thief));
    project.finish();
}

/// Does `work` while the page's step `connect` forwards the port of the CA.
fn connected(project: &mut Project, connect: &Step, work: impl FnOnce(&mut Project)) {
    let _ports = lock_ports();
    project.sh(&format!("{}\nforwarder=$!", script(connect)));
    within(60, || {
        project.try_sh("fabric-ca-client getcainfo -H $home/probe")
    });
    work(project);
    project.sh("pkill -P $forwarder");
    // The next `connect` needs the ports.
    within(60, || match TcpStream::connect("127.0.0.1:7054") {
        Ok(_) => Err("`connect` still listens".into()),
        Err(_) => Ok(()),
    });
}

/// Makes a complete MSP folder from one that the CA's client has written, and returns its path.
fn msp_of(project: &mut Project, name: &str) -> String {
    project.sh(&format!(
        "cp -a {USER1}/msp ~/{name}; rm -r ~/{name}/signcerts ~/{name}/keystore
        cp -a $home/{name}/msp/signcerts $home/{name}/msp/keystore ~/{name}; printf %s ~/{name}"
    ))
}
