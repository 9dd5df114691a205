//! Peers that start from block 0 must find the current orderers.

use crate::support::Project;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::Value;

/// What is rendered for `org1-peer0`.
struct Peer {
    overrides: Vec<Value>,
    tls: Value,
    pod: Value,
}

impl Peer {
    fn render(project: &Project) -> Self {
        let text = project.stdout("render");
        let objects: Vec<Value> = serde_yaml::Deserializer::from_str(&text)
            .map(|document| Value::deserialize(document).unwrap())
            .collect();
        let find = |kind: &str, name: &str| {
            objects
                .iter()
                .find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
                .unwrap()
        };
        let core = &find("ConfigMap", "org1-peer-config")["data"]["core.yaml"];
        let core: Value = serde_yaml::from_str(core.as_str().unwrap()).unwrap();
        let overrides = &core["peer"]["deliveryclient"]["addressOverrides"];
        Self {
            overrides: overrides.as_array().unwrap().clone(),
            tls: find("Secret", "org1-peer0-tls")["data"].clone(),
            pod: find("StatefulSet", "org1-peer0")["spec"]["template"].clone(),
        }
    }

    /// The Service of each override's `from` or `to`.
    fn services(&self, key: &str) -> Vec<&str> {
        self.overrides
            .iter()
            .filter_map(|entry| entry[key].as_str()?.split('.').next())
            .collect()
    }

    fn assert_trusts_current_ca(&self, project: &Project) {
        let ca = project.read(
            "crypto-config/ordererOrganizations/example.com/tlsca/tlsca.example.com-cert.pem",
        );
        for entry in &self.overrides {
            let (_, file) = entry["caCertsFile"]
                .as_str()
                .unwrap()
                .rsplit_once('/')
                .unwrap();
            let roots = BASE64_STANDARD
                .decode(self.tls[file].as_str().unwrap())
                .unwrap();
            assert!(String::from_utf8_lossy(&roots).contains(&ca));
        }
    }
}

fn replace_orderer(project: &Project, old: &str, new: &str) -> Peer {
    for file in ["configtx.yaml", "crypto-config.yaml"] {
        project.write(file, &project.read(file).replace(old, new));
    }
    Peer::render(project)
}

fn one_orderer() -> Project {
    let project = Project::empty();
    project.ok("init -q . --org Org1 --orderers 1 --peers 1");
    project.ok("channel genesis");
    project
}

#[test]
fn former_addresses_lead_to_the_current_orderer() {
    let project = one_orderer();
    let young = Peer::render(&project);
    assert!(young.overrides.is_empty());

    replace_orderer(&project, "orderer0", "orderer1");
    let aged = replace_orderer(&project, "orderer1", "orderer2");
    assert_eq!(
        aged.services("from"),
        ["orderer-orderer0", "orderer-orderer1"]
    );
    assert_eq!(aged.services("to"), ["orderer-orderer2"; 2]);
    aged.assert_trusts_current_ca(&project);
    assert_eq!(aged.pod, young.pod);

    // A running peer may still redirect the address that returns.
    let reverted = replace_orderer(&project, "orderer2", "orderer1");
    assert_eq!(reverted.services("to"), ["orderer-orderer1"; 3]);
    assert_ne!(reverted.pod, aged.pod);
}

#[test]
fn unchanged_addresses_get_a_new_or_renewed_tls_ca() {
    for options in ["--new-key --ca", "--ca"] {
        let project = Project::sample_with_stores();
        project.ok(&format!("crypto renew {options} tlsca.example.com"));
        let peer = Peer::render(&project);
        assert_eq!(peer.overrides.len(), 3);
        assert_eq!(peer.services("from"), peer.services("to"));
        peer.assert_trusts_current_ca(&project);
    }
}
