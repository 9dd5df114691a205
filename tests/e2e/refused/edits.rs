//! The edits that the Job refuses. `tests/it/render/refused.rs` checks their notes, and a cluster
//! shows that most of them do not stop a running network.

use super::Files;

/// When the manifests of an edit stop a running network.
#[derive(Clone, Copy, PartialEq)]
pub enum Outage {
    Never,
    IfPinned,
    /// Not even `apply` can make such an edit.
    Always,
}

pub struct Edit {
    pub name: &'static str,
    pub outage: Outage,
    pub make: fn(&mut Files),
}

/// The files before each edit. A transaction needs both orderers and both orgs.
pub fn original_files(addressing: &str) -> Files {
    let mut files = Files {
        orderers: vec![0, 1],
        ..Files::default()
    };
    files.values["addressing"] = addressing.into();
    files.values["networkPolicies"]["enabled"] = (addressing == "domain").into();
    // The second orderer has a port that its Service offers only while the files name it.
    files
        .replacements
        .push(("orderer1.example.com:7050", "orderer1.example.com:8050"));
    files
}

pub fn edits(addressing: &str) -> Vec<Edit> {
    use Outage::{Always, IfPinned, Never};

    let edit = |name, outage, make| Edit { name, outage, make };
    let mut edits = vec![
        edit("renamed orderers", IfPinned, |files| {
            files.orderers = vec![2, 3];
        }),
        edit("added orderer", Never, |files| files.orderers.push(2)),
        edit("removed orderer", Never, |files| files.orderers = vec![0]),
        edit("removed org", Never, |files| {
            files.orgs = [(1, 1)].into();
        }),
        edit("replaced org", Never, |files| {
            files.orgs = [(1, 1), (3, 1)].into();
        }),
        edit("added org and capability", Never, |files| {
            files.orgs.insert(3, 1);
            files.capability = "V2_5";
        }),
        edit("renamed org", Never, |files| {
            files.replacements.push(("Name: Org2MSP", "Name: Bank"));
        }),
        edit("MSP ID of peers", Always, |files| {
            files.replacements.push(("Org2MSP", "BankMSP"));
        }),
        edit("MSP ID of orderers", Always, |files| {
            files.replacements.push(("OrdererMSP", "BankMSP"));
        }),
        edit("default port", Never, |files| {
            files.replacements.push(("7050", "9050"));
        }),
        edit("own port", Always, |files| {
            files.replacements.push(("8050", "9050"));
        }),
        edit("NodeOUs and capability", Never, |files| {
            files.replacements.extend([
                ("OUs: true", "OUs: false"),
                ("MSP.peer", "MSP.member"),
                ("MSP.client", "MSP.member"),
            ]);
            files.capability = "V2_5";
        }),
        edit("BFT", Never, |files| {
            files.fabric = "3.1";
            files.consensus = "BFT";
            files.orderers = vec![0, 1, 2, 3];
        }),
    ];
    // The other direction is an error.
    if addressing == "service" {
        edits.push(edit("addressing", Never, |files| {
            files.values["addressing"] = "domain".into();
        }));
    }
    edits
}
