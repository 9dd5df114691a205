//! docs/guides/parties.md, with a company that uses only Fabric's own programs: `standin/harbor`.

use super::Project;
use super::outline::parties;
use super::procedures::PIPE;
use crate::process::{REPOSITORY, within};
use serde_json::json;
use std::net::UdpSocket;
use std::process::Command;

/// Stops Harbor's nodes, also if the test fails.
struct Harbor(String);

impl Drop for Harbor {
    fn drop(&mut self) {
        let stop = format!("kill $(cat '{}'/*.pid)", self.0);
        drop(Command::new("sh").args(["-c", &stop]).output());
    }
}

pub fn follow_a_channel_and_admit_a_company() {
    let mut project = Project::empty("partners");
    let _harbor = found_harbor(&mut project);
    join(&mut project);
    follow_changes(&mut project);
    admit(&mut project);

    // The orderers do not deliver the block that removes us.
    project.sh("cd ../mill
        harbor propose 'del(.channel_group.groups.Application.groups.MillMSP)'; harbor sign_as_quay; harbor submit");
    within(120, || {
        project.try_sh("(fabkube status || true) | grep 'refuse to send it blocks'")
    });
    project.refused("fabkube plan --check");
}

fn found_harbor(project: &mut Project) -> Harbor {
    // Pods reach this machine at the address from which it reaches their machine. On a cluster
    // without separate machines, both are the same.
    let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
    socket.connect((project.machine(), 9)).unwrap();
    let host = socket.local_addr().unwrap().ip();
    let dir = project.dir().join("other-company").display().to_string();
    let harbor = Harbor(dir.clone());
    project.sh(&format!(
        r#"export HARBOR='{dir}' HOST={host}
        PATH='{REPOSITORY}/tests/e2e/standin':$PATH
        harbor prepare; harbor found
        CGO_ENABLED=0 go build -C '{REPOSITORY}/tests/chaincode' -buildvcs=false -o "$HARBOR/store""#
    ));
    harbor
}

/// The only settings that the page leaves to its reader.
fn expose(project: &mut Project, namespace: &str, ports: &str) {
    let expose = json!({"type": "nodePort", "host": project.machine()});
    project.edit("values.yaml", |values| {
        values["namespaces"]["name"] = namespace.into();
        values["namespaces"]["create"] = true.into();
        values["nodePorts"]["range"] = ports.into();
        values["peer"] = json!({"stateDatabase": "leveldb", "expose": expose, "terminationGracePeriodSeconds": 2,
            "config": {"peer": {"gossip": {"pvtData": {"pullRetryThreshold": "3s"}}}}});
        values["orderer"] = json!({"expose": expose});
    });
}

/// Harbor's `peer` sends a transaction that Mill's first peer endorses too.
fn put(project: &mut Project, key: &str) {
    let machine = project.machine();
    project.sh(&format!(
        r#"harbor put {key} {machine}:31870 "$PWD"/crypto-config/peerOrganizations/*/msp/tlscacerts/*"#
    ));
}

fn join(project: &mut Project) {
    let [init, describe, import, list, apply] = parties::JOIN_WITHOUT_FABKUBE.steps();
    project.follow([&init]);
    expose(project, "e2e-page-partners", "31870-31874");
    project.replace("crypto-config.yaml", "Count: 2", "Count: 1");
    project.follow([&describe]);
    project.sh(r#"harbor propose_member "$PWD/mill.json"; harbor submit
        harbor approve 1; harbor define commit 1; harbor fetch 0 "$PWD/trade.block""#);
    project.follow([&import, &list]);
    project.deploy();
    put(project, "first");
    project.follow([&apply]);
    within(120, || {
        project.try_sh("fabkube chaincode invoke store put car Ada")
    });
}

fn follow_changes(project: &mut Project) {
    project.sh(r#"harbor configtxgen -printOrg QuayMSP > quay.json; harbor propose_member "$PWD/quay.json""#);
    let sign = r#"fabkube apply --proposal "$HARBOR/update.tx""#;
    let refusal = project.try_sh(sign).unwrap_err();
    assert!(refusal.contains("--allow-destructive"), "{refusal}");
    project.consenting(|project| drop(project.sh(sign)));
    project.sh("harbor change_batch_size; fabkube plan --check
        harbor replace_orderer; export ORDERER=$HOST:28011");
    put(project, "second");
    project.sh("fabkube status; fabkube plan --check");
    within(120, || {
        project.try_sh("fabkube chaincode invoke store put bus Ada")
    });

    project.sh(r#"harbor fetch config "$PWD/trade_config.block""#);
    let [import] = parties::CHANGES_OF_OTHERS.steps();
    let import = super::procedures::script(&import).trim();
    assert!(project.try_sh(import).unwrap_err().contains("--trust"));
    project.sh(&format!(
        "{import} --trust $(sha256sum < trade_config.block | cut -d ' ' -f 1)"
    ));
    project.replace("crypto-config.yaml", "Count: 1", "Count: 2");
    project.sh(PIPE);
    project.wait();

    project.sh("harbor approve 2; harbor define commit 2");
    within(60, || {
        project.try_sh("(fabkube plan 2>&1 || true) | grep 'version: \"2.0\"'")
    });
    project.replace("network.yaml", "\"1.0\"", "\"2.0\"\n    sequence: 2");
    project.sh("fabkube apply");
    put(project, "third");
}

/// The other direction, with our channel `dock` in a second project.
fn admit(project: &mut Project) {
    project.add_namespace("e2e-partners-host");
    project.sh("fabkube init ../host --org Dock --channel dock --peers 1 --orderers 1; cd ../host");
    expose(project, "e2e-partners-host", "31875-31879");
    project.sh("fabkube apply; harbor configtxgen -printOrg HarborMSP > mill.json");
    let [import] = parties::ADMIT_WITHOUT_FABKUBE.steps();
    let import = super::procedures::script(&import).trim();
    project.sh(&format!(
        r"{import} > entry; sed -i -e '/^Organizations:/r entry' -e 's/\[\*Dock\]/[*Dock, *HarborMSP]/' configtx.yaml
        fabkube apply"
    ));

    let machine = project.machine();
    project.sh(&format!(
        r#"harbor peer channel join --blockpath "$PWD/channel-artifacts/dock.block"
        port=$(kubectl -n e2e-partners-host get service -l app.kubernetes.io/component=orderer -o 'jsonpath={{..nodePort}}')
        CHANNEL=dock ORDERER={machine}:${{port%% *}} ORDERER_CA=$(echo "$PWD"/crypto-config/ordererOrganizations/*/msp/tlscacerts/*) \
            harbor fetch config dock.block"#
    ));
    within(60, || {
        project.try_sh(r#"harbor peer channel getinfo -c dock | grep -E '"height":[2-9]'"#)
    });
    project.sh("fabkube plan --check; fabkube destroy");
}
