//! Opening a running network is destructive, as when somebody forgets `-f prod.yaml`.

use super::Pair;
use crate::render::drafts::{Files, project_with};
use crate::support::Project;
use serde_json::{Value, json};

/// The titles and subjects of the steps that open the network.
fn openings(diff: &Value) -> Vec<String> {
    let steps = diff["steps"].as_array().unwrap().iter();
    steps
        .filter(|step| step["hazards"].to_string().contains("open-network-"))
        .map(|step| format!("{} {}", step["title"], step["subject"]).replace('"', ""))
        .collect()
}

#[test]
fn only_a_step_that_lets_more_clients_in_needs_consent() {
    let mut guarded = Files::default();
    guarded.values["mutualTls"] = true.into();
    guarded.values["networkPolicies"] =
        json!({"enabled": true, "clients": [{"podSelector": {"matchLabels": {"app": "shop"}}}]});
    let base = project_with(&guarded);
    base.ok("render");
    let diff_after = |change: fn(&mut Files)| {
        let pair = Pair::of(Project::copy_of(base.path()));
        let mut files = guarded.clone();
        change(&mut files);
        files.write(pair.head.path(), "p");
        pair.json()
    };

    let diff = diff_after(|files| files.values["mutualTls"] = false.into());
    assert_eq!(diff["verdict"], "destructive");
    assert_eq!(
        openings(&diff),
        ["orderer-orderer0", "org1-peer0", "org2-peer0"]
            .map(|node| format!("update StatefulSet {node}"))
    );

    let diff = diff_after(|files| files.values["networkPolicies"]["clients"] = json!([]));
    assert_eq!(
        openings(&diff),
        ["org1-peers", "org2-peers", "p-orderers"]
            .map(|name| format!("update NetworkPolicy {name}"))
    );

    let diff = diff_after(|files| files.values["networkPolicies"] = json!({"enabled": false}));
    assert!(
        openings(&diff).contains(&"delete NetworkPolicy p-default-deny".to_owned()),
        "{diff:#}"
    );

    // These policies leave with the pods of Org2.
    let diff = diff_after(|files| _ = files.orgs.remove(&2));
    assert_contains!(diff["steps"].to_string(), "delete NetworkPolicy");
    assert_eq!(openings(&diff), [""; 0]);
}
