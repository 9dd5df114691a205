//! The edits whose verdicts are tested.

use crate::render::drafts::Files;
use serde_json::json;

pub struct Edit {
    pub name: &'static str,
    pub change: fn(&mut Files),
    /// A command of fabkube that belongs to the edit, or nothing.
    pub command: &'static str,
    /// The verdict for a Raft network in one namespace, whose Job runs scripts.
    pub with_scripts: &'static str,
    /// The same, if the Job or the operator runs fabkube.
    pub with_image: &'static str,
    /// Whether the record of a channel shows why the edit is not for the pipe, if it is not.
    pub is_judged_by_record: bool,
}

const fn edit(name: &'static str, verdict: &'static str, change: fn(&mut Files)) -> Edit {
    Edit {
        name,
        change,
        command: "",
        with_scripts: verdict,
        with_image: verdict,
        is_judged_by_record: true,
    }
}

const fn command(command: &'static str, verdict: &'static str) -> Edit {
    Edit {
        command,
        ..edit(command, verdict, |_| {})
    }
}

impl Edit {
    const fn piped_by_image(self) -> Self {
        Self {
            with_image: "pipe",
            ..self
        }
    }

    /// Marks an edit that the Job's rules for records accept, or that `render` refuses.
    const fn beyond_record(self) -> Self {
        Self {
            is_judged_by_record: false,
            ..self
        }
    }
}

/// The network before the edits.
pub fn running() -> Files {
    let mut files = Files {
        orderers: vec![0, 1, 2],
        orgs: [(1, 2), (2, 2)].into(),
        channels: vec!["trade", "audit"],
        ..Files::default()
    };
    files.values["peer"]["storage"]["size"] = "10Gi".into();
    files.values["networkPolicies"]["enabled"] = true.into();
    files.add_collection();
    files
}

#[rustfmt::skip]
pub const EDITS: &[Edit] = &[
    edit("nothing", "none", |_| {}),
    edit("a new orderer", "apply", |files| files.orderers.push(7)).piped_by_image(),
    edit("the batch timeout", "pipe", |files| files.timeout = "1s".into()),
    edit("the batch size", "pipe", |files| files.batch_size = 50),
    edit("an ACL", "pipe", |files| files.acls = json!({"qscc/GetBlockByHash": "/Channel/Application/Admins"})),
    edit("a policy of the channel", "pipe", |files| files.endorsement = "ANY"),
    edit("a policy of an org", "pipe", |files| files.writers = "member"),
    edit("an anchor peer", "pipe", |files| files.anchor = 1),
    edit("a new peer", "pipe", |files| _ = files.orgs.insert(1, 3)),
    edit("a new org", "pipe", |files| _ = files.orgs.insert(3, 1)),
    edit("a new channel", "pipe", |files| files.channels.push("third")),
    edit("a new user without a Secret", "pipe", |files| files.replacements.push(("Users:\n    Count: 1", "Users:\n    Count: 2"))).piped_by_image(),
    edit("a chaincode's version", "pipe", |files| files.chaincode["version"] = "1.1".into()),
    edit("a chaincode's image", "pipe", |files| files.chaincode["image"] = "assets:2.0".into()),
    edit("a chaincode's policy", "pipe", |files| files.set_policy("OR('Org1MSP.peer')")),
    edit("a rollback", "pipe", |files| files.chaincode["version"] = "0.9".into()),
    edit("a chaincode in another channel", "pipe", |files| files.chaincode["channels"].as_array_mut().unwrap().push(json!({"name": "audit"}))),
    edit("a new collection", "pipe", Files::add_collection),
    edit("the log of peers", "pipe", |files| files.values["peer"]["logSpec"] = "debug".into()),
    edit("the resources of orderers", "pipe", |files| files.values["orderer"]["resources"]["requests"]["cpu"] = "1".into()),
    edit("labels", "pipe", |files| files.values["commonLabels"]["team"] = "a".into()),
    edit("protected volumes", "pipe", |files| files.values["protectVolumes"] = true.into()),
    edit("a patch release", "pipe", |files| files.fabric = if files.fabric == "3.1" { "3.1.4" } else { "2.5.15" }),
    command("crypto renew --org Org1", "pipe"),
    command("crypto renew --org Orderer", "pipe"),
    command("crypto revoke User1@org1.example.com", "apply").piped_by_image(),
    command("crypto renew --new-key --node orderer0.example.com", "apply").piped_by_image(),
    command("crypto renew --new-key --ca ca.org1.example.com", "destructive"),
    edit("a collection's peer count", "apply", |files| files.chaincode["collections"][0]["maxPeerCount"] = 2.into()).piped_by_image(),
    edit("larger volumes", "apply", |files| files.values["peer"]["storage"]["size"] = "20Gi".into()).beyond_record(),
    edit("CouchDB", "apply", |files| files.values["peer"]["stateDatabase"] = "couchdb".into()).beyond_record(),
    edit("no network policies", "destructive", |files| files.values["networkPolicies"] = json!({"enabled": false, "protectServers": false})).beyond_record(),
    edit("a peer from a snapshot", "apply", |files| {
        files.orgs.insert(1, 3);
        files.values["peer"]["joinBy"] = "snapshot".into();
    }).beyond_record(),
    edit("a capability", "destructive", |files| files.capability = "V2_5"),
    edit("fewer orderers", "destructive", |files| _ = files.orderers.remove(1)),
    edit("fewer peers", "destructive", |files| _ = files.orgs.insert(2, 1)).beyond_record(),
    edit("fewer orgs", "destructive", |files| _ = files.orgs.remove(&2)),
    edit("fewer channels", "destructive", |files| files.channels.retain(|name| *name != "audit")).beyond_record(),
    edit("another chaincode", "destructive", |files| files.chaincode["name"] = "other".into()).beyond_record(),
    edit("an open collection", "destructive", |files| files.chaincode["collections"][0]["memberOnlyRead"] = false.into()),
    edit("no collection", "impossible", |files| files.replacements.push(("private0", "renamed"))),
    edit("a used sequence", "impossible", |files| {
        files.chaincode["sequence"] = 1.into();
        files.chaincode["version"] = "1.2".into();
    }).beyond_record(),
    edit("smaller volumes", "impossible", |files| files.values["peer"]["storage"]["size"] = "1Gi".into()).beyond_record(),
    edit("a StorageClass", "impossible", |files| files.values["orderer"]["storage"]["className"] = "fast".into()).beyond_record(),
    edit("an MSP ID", "impossible", |files| files.replacements.push(("Org2MSP", "OtherMSP"))),
    edit("the network's name", "impossible", |files| files.replacements.push(("network:\n  name: net", "network:\n  name: other"))).beyond_record(),
    edit("an immutable field", "impossible", |files| files.values["patches"] = json!([{
        "target": {"kind": "StatefulSet"}, "patch": {"spec": {"serviceName": "other"}},
    }])).beyond_record(),
];
