//! An edit that the Job refuses loses nothing, and pods keep the hosts that their channels need.

mod edits;

use crate::files::Files;
use crate::network::{Network, Way};
use edits::{Edit, Outage};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The edits of a row are piped alone, and then together, and share one restart of all pods. Any
/// other edit has its own row.
const ROWS: [&[&str]; 3] = [
    &["removed orderer", "removed org"],
    &["replaced org", "default port"],
    &[
        "added orderer",
        "added org and capability",
        "renamed org",
        "NodeOUs and capability",
    ],
];

pub fn long_edits_with_domains_and_policies() {
    try_each_edit("domain");
}

pub fn long_edits_with_services() {
    try_each_edit("service");
}

fn try_each_edit(addressing: &str) {
    let original = edits::original_files(addressing);
    let mut network = Network::piped(&format!("refused-{addressing}"), original.clone());
    network.sh("cp -a . ../first; kubectl -n $NS get sts,deploy,pvc -o name >../workloads");

    let mut rows = BTreeMap::<&str, Vec<Edit>>::new();
    for edit in edits::edits(addressing) {
        let row = ROWS.iter().find(|row| row.contains(&edit.name));
        let first = row.map_or(edit.name, |row| row[0]);
        if edit.outage != Outage::Always {
            rows.entry(first).or_default().push(edit);
        }
    }

    for (number, (name, row)) in rows.into_iter().enumerate() {
        // A pinned block adds only address overrides to a draft, so it is the harder case.
        let tries_draft = (name, addressing) == ("removed orderer", "domain");
        if row.iter().all(|edit| edit.outage == Outage::Never) && !tries_draft {
            network.pin_blocks();
        }
        // Beside a refused edit, any other would seem to be refused too.
        let together = (row.len() > 1).then_some(row.as_slice());
        // A draft with fewer orgs would fit the first files too, and the undo would keep it.
        let alone = if tries_draft { &row[..1] } else { &row };
        for edits in alone.chunks(1).chain(together) {
            network.files = original.clone();
            for edit in edits {
                (edit.make)(&mut network.files);
            }
            let reason = network.pipe().expect_err(edits[0].name);
            assert!(reason.contains("act now"), "{reason}");
        }
        restart_all_pods(&network);

        network.files = original.clone();
        network.write();
        network.transact(&format!("asset{number}"));
        assert_eq!(network.pipe(), Ok(()), "{name}");
        eprintln!("{addressing}: {name}: commits, and is undone");

        network.sh("rm -r *; cp -a ../first/* .
            for object in $(kubectl -n $NS get sts,deploy,pvc -o name | grep -vxFf ../workloads); do
              kubectl -n $NS delete $object
            done");
    }
}

fn restart_all_pods(network: &Network) {
    network.kill_pods("!job-name");
}

/// The hosts in the record of the namespace `$NS`.
fn recorded_hosts(network: &Network) -> String {
    network.sh("kubectl -n $NS get configmap $NS-recorded-hosts -o 'jsonpath={.data.recorded}'")
}

pub fn long_reverted_organization() {
    revert_added_organization("reverted", Way::Scripts, json!({}));
}

/// There are no network policies. Only `apply` can add an org here, because no Job has all keys.
pub fn long_reverted_organization_in_its_own_namespace() {
    let namespaces = json!({"mode": "per-org", "of": {
        "Org1": "e2e-reverted-apart", "Org2": "e2e-reverted-apart-2", "Orderer": "e2e-reverted-apart-orderer",
    }});
    revert_added_organization("reverted-apart", Way::Apply, namespaces);
}

fn revert_added_organization(name: &str, way_of_adding: Way, namespaces: Value) {
    let mut two_orgs = Files::default();
    two_orgs.values["addressing"] = "domain".into();
    two_orgs.values["namespaces"] = namespaces;
    let mut files = two_orgs.clone();
    files.orgs.remove(&2);
    if let Some(Value::Object(namespaces)) = files.values.pointer_mut("/namespaces/of") {
        namespaces.remove("Org2");
    }

    let mut network = Network::piped(name, files.clone());
    network.sh("cp fabkube.lock ../one.lock");
    network.files = two_orgs;
    network.way = way_of_adding;
    network.green();

    // As after `git revert`, not even the lock file knows Org2, which endorses each transaction.
    network.sh("cp fabkube.lock ../two.lock; cp ../one.lock fabkube.lock");
    network.files = files;
    assert!(network.pipe().unwrap_err().contains("act now"));
    assert!(network.exits(1, "fabkube status").contains("act now"));
    network.sh("kubectl delete pods -A --now -l $OWN,'!job-name'");
    network.transact("car");

    let said = network.exits(3, "fabkube apply --yes --allow-destructive");
    assert!(said.contains("FK1134"), "{said}");
    network.sh("cp ../two.lock fabkube.lock");
    network.apply("--allow-destructive").unwrap();
    assert!(!recorded_hosts(&network).contains("org2"));
    network.transact("bus");
}

pub fn long_apply_finishes_reverted_renames() {
    finish_reverted_rename("domain");
    let mut network = finish_reverted_rename("service");
    replace_the_org_of_the_orderers(&mut network);
}

fn finish_reverted_rename(addressing: &str) -> Network {
    let mut files = Files::one_org(1);
    files.values["addressing"] = addressing.into();
    let mut network = Network::new(&format!("revert-{addressing}"), files.clone());
    network.apply("").unwrap();
    network.sh("cp fabkube.lock ..");
    network.files.orderers = vec![1];
    network.apply("--allow-destructive").unwrap();
    network.transact("car");

    // As after `git revert`, the lock file no longer knows the only running orderer.
    network.sh("cp ../fabkube.lock .; rm -r crypto-config/ordererOrganizations/*/*/orderer1.*");
    network.files = files;
    assert!(network.pipe().unwrap_err().contains("fabkube apply"));
    let said = network.exits(0, "fabkube plan --skip-manifests");
    assert!(said.contains("git checkout COMMIT"), "{said}");
    network.apply("--allow-destructive").unwrap();
    network.sh("fabkube plan -o json | jq -e '.steps == []'
            kubectl -n $NS get configmap org1-peer-config -o yaml | grep 'from.*orderer1'");
    network.transact("bus");
    network.has_asset("car");

    // `apply` waits until the new peer is past the blocks that name only the reverted orderer.
    network.files.orgs.insert(2, 1);
    network.apply("").unwrap();
    network
}

fn replace_the_org_of_the_orderers(network: &mut Network) {
    network.files.replacements = vec![
        ("Name: Orderer\n", "Name: Second\n"),
        ("OrdererMSP", "SecondMSP"),
        ("Domain: example.com", "Domain: second.example.com"),
        (
            "Organizations/example.com",
            "Organizations/second.example.com",
        ),
        ("orderer0.example.com", "orderer0.second.example.com"),
    ];
    network.apply("--allow-destructive").unwrap();
    network.has_asset("car");
    network.transact("van");
}

pub fn long_apply_finishes_edits_of_orderers() {
    let mut network = Network::new("renamed", Files::one_org(1));
    network.sh("cryptogen generate --config crypto-config.yaml");
    network.green();
    network.transact("car");

    // The first edit replaces a draft, and the others have a pinned block.
    for orderers in [vec![1], vec![2], vec![2, 3], vec![3]] {
        network.files.orderers = orderers;
        assert!(network.pipe().unwrap_err().contains("fabkube apply"));
        restart_all_pods(&network);
        network.sh("for node in $(kubectl -n $NS get statefulsets -o name); do
              kubectl -n $NS wait --for create pod/${node#*/}-0
              kubectl -n $NS wait --for condition=Ready --timeout 2m pod/${node#*/}-0
            done");
        network.apply("--allow-destructive").unwrap();
        network.has_asset("car");
    }
    // Without a record, `apply` starts one from the running list.
    network.sh("kubectl -n $NS delete configmap $NS-recorded-hosts");
    network.files.orderers = vec![4];
    network.apply("--allow-destructive").unwrap();
    let hosts = recorded_hosts(&network);
    assert_eq!(
        hosts
            .lines()
            .filter(|line| line.starts_with("orderer"))
            .count(),
        1,
        "{hosts}"
    );
    network.green();
    network.transact("bus");

    network.files.orgs.insert(2, 1);
    network.green();
    network
        .files
        .replacements
        .push(("Name: Org2MSP", "Name: Bank"));
    network.write();
    let said = network.exits(0, "fabkube plan");
    assert!(said.contains("FK1123"), "{said}");
}
