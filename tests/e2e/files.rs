//! The four files of a project, written from a few choices.

use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// What the tests edit.
#[derive(Clone, Debug)]
pub struct Files {
    pub fabric: &'static str,
    /// `etcdraft` or `BFT`.
    pub consensus: &'static str,
    pub domain: &'static str,
    /// Their numbers.
    pub orderers: Vec<u32>,
    /// The number of peers of each org, by the org's number.
    pub orgs: BTreeMap<u32, u32>,
    /// The only org whose keys the project has, if companies share the channels. The first one runs
    /// the orderers.
    pub company: Option<u32>,
    /// The anchor peer of the first org. The others have none in the files.
    pub anchor: u32,
    pub channels: Vec<&'static str>,
    pub timeout: String,
    /// The channels whose `BatchTimeout` is not `timeout`.
    pub channel_timeouts: BTreeMap<&'static str, String>,
    pub batch_size: u64,
    pub acls: Value,
    /// The application's policy `Endorsement`.
    pub endorsement: &'static str,
    /// The application's policies that are signature rules, each with the principals of its `OR`.
    pub signature_policies: Vec<(&'static str, &'static str)>,
    /// The role that may write for the first org, besides its administrators.
    pub writers: &'static str,
    pub capability: &'static str,
    /// The entry of `assets` in network.yaml.
    pub chaincode: Value,
    pub values: Value,
    /// Texts to replace in the written files, for edits that have no field here.
    pub replacements: Vec<(&'static str, &'static str)>,
}

impl Default for Files {
    fn default() -> Self {
        Self {
            fabric: "2.5",
            consensus: "etcdraft",
            domain: "example.com",
            orderers: vec![0],
            orgs: [(1, 1), (2, 1)].into(),
            company: None,
            anchor: 0,
            channels: vec!["trade"],
            timeout: "200ms".into(),
            channel_timeouts: BTreeMap::new(),
            batch_size: 100,
            acls: json!({}),
            endorsement: "MAJORITY",
            signature_policies: Vec::new(),
            writers: "client",
            capability: "V2_0",
            chaincode: json!({
                "name": "assets", "version": "1.0", "image": "assets:1.0",
                "channels": [{"name": "trade"}], "collections": [],
            }),
            values: json!({"peer": {"stateDatabase": "leveldb"}}),
            replacements: Vec::new(),
        }
    }
}

impl Files {
    /// Makes Org1 the only endorser, between the auditor Org0 and Org2, which has only clients.
    pub fn add_auditor_and_shop(&mut self) {
        self.orgs = [(0, 1), (1, 1), (2, 0)].into();
        self.signature_policies = vec![
            ("Writers", "'Org1MSP.member', 'Org2MSP.member'"),
            ("LifecycleEndorsement", "'Org1MSP.peer'"),
            ("Endorsement", "'Org1MSP.peer'"),
        ];
        self.chaincode["orgs"] = json!(["Org1"]);
    }

    /// One orderer, and one org with this many peers.
    pub fn one_org(peers: u32) -> Self {
        Self {
            orgs: [(1, peers)].into(),
            ..Self::default()
        }
    }

    pub fn bft() -> Self {
        Self {
            fabric: "3.1",
            consensus: "BFT",
            orderers: vec![0, 1, 2, 3],
            ..Self::default()
        }
    }

    pub fn set_policy(&mut self, policy: &str) {
        self.chaincode["channels"][0]["policy"] = policy.into();
    }

    pub fn add_collection(&mut self) {
        let collections = self.chaincode["collections"].as_array_mut().unwrap();
        collections.insert(0, json!({
            "name": format!("private{}", collections.len()), "policy": "OR('Org1MSP.member')",
            "requiredPeerCount": 0, "maxPeerCount": 1, "blockToLive": collections.len(),
            "memberOnlyRead": true, "memberOnlyWrite": false, "endorsementPolicy": {"signaturePolicy": "OR('Org1MSP.peer')"},
        }));
    }

    /// `name` is that of the network, and of its namespace unless the values have one.
    pub fn write(&self, folder: &Path, name: &str) {
        let mut values = self.values.clone();
        values["fabric"]["version"] = self.fabric.into();
        values["network"]["name"] = name.into();
        // These tests delete volumes with kubectl, and have namespaces that are not named after them.
        if values["protectVolumes"].is_null() {
            values["protectVolumes"] = false.into();
        }
        if values["namespaces"]["create"].is_null() {
            values["namespaces"]["create"] = true.into();
        }
        if values["namespaces"]["name"].is_null() {
            values["namespaces"]["name"] = name.into();
        }
        let channels: Value = self
            .channels
            .iter()
            .map(|name| json!({"name": name}))
            .collect();
        let network = json!({"network": {"channels": channels, "chaincodes": [self.chaincode]}});
        let mut profiles: Value = self
            .channels
            .iter()
            .map(|name| (*name, self.profile()))
            .collect();
        for (channel, timeout) in &self.channel_timeouts {
            profiles[*channel]["Orderer"]["BatchTimeout"] = timeout.as_str().into();
        }

        for (file, content) in [
            ("values.yaml", values),
            ("network.yaml", network),
            ("crypto-config.yaml", self.crypto_config()),
            ("configtx.yaml", json!({"Profiles": profiles})),
        ] {
            let mut text = serde_yaml::to_string(&content).unwrap();
            for (old, new) in &self.replacements {
                text = text.replace(old, new);
            }
            std::fs::write(folder.join(file), text).unwrap();
        }
    }

    fn crypto_config(&self) -> Value {
        let domain = self.domain;
        let specs: Value = self
            .orderers
            .iter()
            .map(|number| json!({"Hostname": format!("orderer{number}")}))
            .collect();
        let orgs: Value = self
            .orgs
            .iter()
            .filter(|(number, _)| self.company.is_none_or(|company| company == **number))
            .map(|(number, peers)| {
                json!({
                    "Name": format!("Org{number}"), "Domain": format!("org{number}.{domain}"),
                    "EnableNodeOUs": true, "Template": {"Count": peers}, "Users": {"Count": 1},
                })
            })
            .collect();
        if self.company > Some(1) {
            return json!({"PeerOrgs": orgs});
        }
        let orderer =
            json!({"Name": "Orderer", "Domain": domain, "EnableNodeOUs": true, "Specs": specs});
        json!({"OrdererOrgs": [orderer], "PeerOrgs": orgs})
    }

    fn profile(&self) -> Value {
        let mut policies = section_policies();
        policies["LifecycleEndorsement"] = implicit("MAJORITY Endorsement");
        policies["Endorsement"] = implicit(&format!("{} Endorsement", self.endorsement));
        for (name, principals) in &self.signature_policies {
            policies[*name] = signature(principals);
        }
        let orgs: Value = self
            .orgs
            .keys()
            .map(|number| self.member(*number))
            .collect();
        let capability = if self.consensus == "BFT" {
            "V3_0"
        } else {
            "V2_0"
        };
        json!({
            "Policies": section_policies(),
            "Capabilities": {capability: true},
            "Orderer": self.orderer_section(),
            "Application": {
                "Organizations": orgs, "Policies": policies, "ACLs": self.acls,
                "Capabilities": {self.capability: true},
            },
        })
    }

    fn member(&self, number: u32) -> Value {
        let domain = format!("org{number}.{}", self.domain);
        let mut org = organization(
            &format!("Org{number}MSP"),
            &format!("peerOrganizations/{domain}"),
        );
        org["Policies"]["Endorsement"] = signature(&format!("'Org{number}MSP.peer'"));
        if number == 1 {
            org["Policies"]["Writers"] =
                signature(&format!("'Org1MSP.admin', 'Org1MSP.{}'", self.writers));
            org["AnchorPeers"] =
                json!([{"Host": format!("peer{}.{domain}", self.anchor), "Port": 7051}]);
        }
        org
    }

    fn orderer_section(&self) -> Value {
        let domain = self.domain;
        let mut org = organization("OrdererMSP", &format!("ordererOrganizations/{domain}"));
        org["OrdererEndpoints"] = self
            .orderers
            .iter()
            .map(|number| format!("orderer{number}.{domain}:7050"))
            .collect();
        let mut section = json!({
            "OrdererType": self.consensus, "Organizations": [org], "BatchTimeout": self.timeout,
            "BatchSize": {
                "MaxMessageCount": self.batch_size,
                "AbsoluteMaxBytes": "10 MB", "PreferredMaxBytes": "2 MB",
            },
            "Policies": section_policies(), "Capabilities": {"V2_0": true},
        });
        section["Policies"]["BlockValidation"] = implicit("ANY Writers");

        let consenters: Value = self
            .orderers
            .iter()
            .map(|number| self.consenter(*number))
            .collect();
        if self.consensus == "BFT" {
            section["ConsenterMapping"] = consenters;
            section["SmartBFT"] = json!({
                "RequestBatchMaxCount": 100, "RequestBatchMaxInterval": "50ms",
                "RequestForwardTimeout": "2s", "RequestComplainTimeout": "20s",
                "RequestAutoRemoveTimeout": "3m", "ViewChangeResendInterval": "5s",
                "ViewChangeTimeout": "20s", "LeaderHeartbeatTimeout": "1m", "CollectTimeout": "1s",
                "RequestBatchMaxBytes": 10_485_760, "IncomingMessageBufferSize": 200,
                "RequestPoolSize": 100_000, "LeaderHeartbeatCount": 10,
            });
        } else {
            section["EtcdRaft"]["Consenters"] = consenters;
        }
        section
    }

    fn consenter(&self, number: u32) -> Value {
        let domain = self.domain;
        let host = format!("orderer{number}.{domain}");
        let folder = format!("crypto-config/ordererOrganizations/{domain}/orderers/{host}");
        let tls = format!("{folder}/tls/server.crt");
        let mut consenter =
            json!({"Host": host, "Port": 7050, "ClientTLSCert": tls, "ServerTLSCert": tls});
        if self.consensus == "BFT" {
            consenter["ID"] = (number + 1).into();
            consenter["MSPID"] = "OrdererMSP".into();
            consenter["Identity"] = format!("{folder}/msp/signcerts/{host}-cert.pem").into();
        }
        consenter
    }
}

fn organization(msp_id: &str, folder: &str) -> Value {
    let member = signature(&format!("'{msp_id}.member'"));
    let admin = signature(&format!("'{msp_id}.admin'"));
    json!({
        "Name": msp_id, "ID": msp_id, "MSPDir": format!("crypto-config/{folder}/msp"),
        "Policies": {"Readers": member, "Writers": member, "Admins": admin},
    })
}

fn section_policies() -> Value {
    json!({
        "Readers": implicit("ANY Readers"),
        "Writers": implicit("ANY Writers"),
        "Admins": implicit("MAJORITY Admins"),
    })
}

fn implicit(rule: &str) -> Value {
    json!({"Type": "ImplicitMeta", "Rule": rule})
}

fn signature(principals: &str) -> Value {
    json!({"Type": "Signature", "Rule": format!("OR({principals})")})
}
