//! An edit that the Job refuses does not harm the running network.

mod edits;

use crate::files::Files;
use crate::network::Network;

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

    for (number, edit) in edits::edits(addressing).iter().enumerate() {
        // A pinned block adds only address overrides to a draft, so it is the harder case.
        let Some(is_pinned) = [true, false]
            .into_iter()
            .find(|is_pinned| !edit.expects_note(addressing, *is_pinned))
        else {
            continue;
        };
        if is_pinned {
            network.pin_blocks();
        }
        (edit.make)(&mut network.files);
        network.pipe().expect_err(edit.name);
        restart_all_pods(&network);

        network.files = original.clone();
        network.write();
        network.transact(&format!("asset{number}"));
        assert_eq!(network.pipe(), Ok(()), "{}", edit.name);
        eprintln!("{addressing}: {}: commits, and is undone", edit.name);

        network.sh("rm -r *; cp -a ../first/* .
            for object in $(kubectl -n $NS get sts,deploy,pvc -o name | grep -vxFf ../workloads); do
              kubectl -n $NS delete $object
            done");
    }
}

fn restart_all_pods(network: &Network) {
    network.kill_pods("!job-name");
}

pub fn long_apply_finishes_reverted_renames() {
    for addressing in ["domain", "service"] {
        let mut files = Files {
            orgs: [(1, 1)].into(),
            ..Files::default()
        };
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
    }
}

pub fn long_apply_finishes_edits_of_orderers() {
    let mut network = Network::new(
        "renamed",
        Files {
            orgs: [(1, 1)].into(),
            ..Files::default()
        },
    );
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
