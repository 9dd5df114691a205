//! Random changes of a configuration, as the JSON of configtxlator.

use fastrand::Rng;
use serde_json::{Value, json};

const ORGS: [(&str, &str); 3] = [
    ("/groups/Orderer/groups/OrdererMSP", "OrdererMSP"),
    ("/groups/Application/groups/Org1MSP", "Org1MSP"),
    ("/groups/Application/groups/Org2MSP", "Org2MSP"),
];
const SECTIONS: [&str; 3] = ["", "/groups/Orderer", "/groups/Application"];
const NAMES: [&str; 4] = ["Readers", "Writers", "Admins", "Endorsement"];
const ROLES: [&str; 5] = ["MEMBER", "ADMIN", "CLIENT", "PEER", "ORDERER"];
const UNITS: [&str; 4] = ["client", "peer", "admin", "orderer"];
const REFERENCES: [&str; 9] = [
    "Readers",
    "Writers",
    "Auditors",
    "/Channel/Writers",
    "/Channel/Orderer/Admins",
    "/Channel/Application/Admins",
    "/Channel/Application/Endorsement",
    "/Channel/Application/Org2MSP/Writers",
    "/Channel/Application/Auditors",
];

/// A fixed sequence of changes for each seed.
pub struct Changes {
    pub rng: Rng,
    /// Each revokes one identity: its index in [`ORGS`], and the list as base64.
    pub revocations: Vec<(usize, String)>,
}

impl Changes {
    /// Makes one or two changes in the group `/Channel`.
    pub fn change(&mut self, root: &mut Value) {
        for _ in 0..self.rng.choice([1, 1, 2]).unwrap() {
            match self.rng.usize(..20) {
                0..=9 => self.policy(root),
                10..=12 => {
                    let resource = self
                        .rng
                        .choice([
                            "peer/Propose",
                            "peer/Propose",
                            "event/Block",
                            "qscc/GetBlockByHash",
                        ])
                        .unwrap();
                    let acls = &mut root["groups"]["Application"]["values"]["ACLs"];
                    acls["value"]["acls"][resource] =
                        json!({"policy_ref": self.rng.choice(REFERENCES).unwrap()});
                }
                13..=18 => self.msp(root),
                _ => {
                    let size = &mut root["groups"]["Orderer"]["values"]["BatchSize"]["value"];
                    size["absolute_max_bytes"] = self
                        .rng
                        .choice([2_000, 12_000, 20_000, 25_000, 60_000])
                        .unwrap()
                        .into();
                    size["preferred_max_bytes"] = 1_000.into();
                }
            }
        }
    }

    fn policy(&mut self, root: &mut Value) {
        let (org, org_msp) = self.rng.choice(ORGS).unwrap();
        let section = self.rng.choice(SECTIONS).unwrap();
        let path = self.rng.choice([org, org, section]).unwrap();
        let policies = root.pointer_mut(path).unwrap()["policies"]
            .as_object_mut()
            .unwrap();
        let name = self.rng.choice(policies.keys()).unwrap().clone();
        match self.rng.usize(..10) {
            0 => drop(policies.remove(&name)),
            1 => policies[&name]["mod_policy"] = self.rng.choice(REFERENCES).unwrap().into(),
            2..=6 if path == section => {
                let rule = self.rng.choice(["ANY", "ALL", "MAJORITY"]).unwrap();
                let below = self.rng.choice(NAMES).unwrap();
                policies[&name]["policy"] =
                    json!({"type": 3, "value": {"rule": rule, "sub_policy": below}});
            }
            _ => {
                let mut principals = Vec::new();
                let rule = self.gate(org_msp, 1, &mut principals);
                policies[&name]["policy"] =
                    json!({"type": 1, "value": {"rule": rule, "identities": principals}});
            }
        }
    }

    fn gate(&mut self, org_msp: &str, depth: usize, principals: &mut Vec<Value>) -> Value {
        let mut rules = Vec::new();
        for _ in 0..self.rng.choice([1, 2, 2, 3]).unwrap() {
            if depth > 0 && self.rng.usize(..5) == 0 {
                rules.push(self.gate(org_msp, depth - 1, principals));
                continue;
            }
            let other = self.rng.choice(ORGS).unwrap().1;
            let role = self.rng.choice(ROLES).unwrap();
            let msp_id = self
                .rng
                .choice([org_msp, org_msp, org_msp, org_msp, other, "Org1"])
                .unwrap();
            rules.push(json!({"signed_by": principals.len()}));
            let principal = json!({"msp_identifier": msp_id, "role": role});
            principals.push(json!({"principal_classification": "ROLE", "principal": principal}));
        }
        json!({"n_out_of": {"n": self.rng.choice([1, 1, 2]).unwrap(), "rules": rules}})
    }

    fn msp(&mut self, root: &mut Value) {
        let config = |org: usize| format!("{}/values/MSP/value/config", ORGS[org].0);
        let (of_list, list) = self.rng.choice(&self.revocations).unwrap().clone();
        let kind = self.rng.usize(..9);
        let other = root.pointer(&config(self.rng.usize(..3))).unwrap().clone();
        let msp = root
            .pointer_mut(&config(if kind < 2 {
                of_list
            } else {
                self.rng.usize(..3)
            }))
            .unwrap();
        let [unit, second] =
            [(); 2].map(|()| format!("{}_ou_identifier", self.rng.choice(UNITS).unwrap()));
        let ous = &mut msp["fabric_node_ous"];
        match kind {
            0 | 1 => msp["revocation_list"] = json!([list]),
            2 => ous[unit] = Value::Null,
            3 if !ous[&unit].is_null() => {
                ous[unit]["organizational_unit_identifier"] = "other".into();
            }
            3 | 4 => (ous[&unit], ous[&second]) = (ous[&second].clone(), ous[&unit].clone()),
            5 => {
                msp["organizational_unit_identifiers"] =
                    json!([ous["admin_ou_identifier"], ous[unit]]);
            }
            6 => msp["crypto_config"]["signature_hash_family"] = "SHA3".into(),
            7 => {
                msp["root_certs"] = other["root_certs"].clone();
                msp["fabric_node_ous"] = other["fabric_node_ous"].clone();
            }
            _ => {
                let roots = [&msp["root_certs"][0], &other["root_certs"][0]];
                msp["root_certs"] = json!(roots[..=usize::from(roots[0] != roots[1])]);
            }
        }
    }
}

/// The group `new` with the versions that it has after an update from `old`.
pub fn with_versions(old: &Value, new: &Value) -> Value {
    let version = |element: &Value| element["version"].as_str().unwrap().parse::<u64>().unwrap();
    let keys = |group: &Value, kind| {
        group[kind]
            .as_object()
            .unwrap()
            .keys()
            .cloned()
            .collect::<Vec<_>>()
    };
    let mut result = new.clone();
    let has_same_members = ["values", "policies"]
        .iter()
        .all(|kind| keys(old, *kind) == keys(new, *kind));
    result["version"] = (version(old) + u64::from(!has_same_members))
        .to_string()
        .into();
    for kind in ["values", "policies"] {
        for (key, element) in result[kind].as_object_mut().unwrap() {
            let Some(old_element) = old[kind].get(key) else {
                element["version"] = "0".into();
                continue;
            };
            element["version"] = old_element["version"].clone();
            element["version"] = (version(old_element) + u64::from(element != old_element))
                .to_string()
                .into();
        }
    }
    for key in keys(new, "groups") {
        result["groups"][&key] = with_versions(&old["groups"][&key], &new["groups"][&key]);
    }
    result
}
