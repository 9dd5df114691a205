//! The chaincode servers that the Job or the operator deletes.

use super::*;
use fabkube_reconcile::Deployer;

/// The operator's view after an upgrade, which has left the server `a-old`.
fn after_upgrade() -> Case {
    let mut case = Case::running();
    case.hand_to_operator();
    case.input.limits.cleans_up_as = Some(Deployer::Operator);
    let old_server = observed::ObservedWorkload {
        package_id: Some("old".into()),
        server_annotation: Some("fabric/a-old".into()),
        msp_id: Some("a".into()),
        ..Default::default()
    };
    case.observed.workloads.insert(key("a-old"), old_server);
    case
}

fn server(case: &mut Case) -> &mut observed::ObservedWorkload {
    case.observed.workloads.get_mut(&key("a-old")).unwrap()
}

fn packages(case: &mut Case) -> &mut Option<Result<observed::Packages, Error>> {
    &mut case.observed.nodes.get_mut(&key("a1")).unwrap().packages
}

#[test]
fn a_server_stays_unless_it_is_known_to_be_ours_and_unused() {
    let unused = after_upgrade().plan().unused_servers;
    assert_eq!(unused.len(), 1);
    assert_eq!(unused[0].key, key("a-old"));

    let reasons_to_stay: [fn(&mut Case); 9] = [
        // A flow.
        |case| case.input.limits.cleans_up_as = None,
        |case| server(case).is_being_deleted = true,
        |case| server(case).server_annotation = None,
        |case| server(case).server_annotation = Some("fabric/a-1".into()),
        |case| server(case).server_annotation = Some("other/a-old".into()),
        |case| server(case).msp_id = Some("c".into()),
        |case| server(case).package_id = Some("a-1".into()),
        |case| *packages(case) = None,
        |case| {
            let usage = observed::PackageUse {
                channel: "unlisted".into(),
                chaincode: "cc".into(),
                version: "0".into(),
            };
            let packages = packages(case).as_mut().unwrap().as_mut().unwrap();
            packages.insert("old".into(), vec![usage]);
        },
    ];
    for (index, change) in reasons_to_stay.into_iter().enumerate() {
        let mut case = after_upgrade();
        change(&mut case);
        assert_eq!(case.plan().unused_servers, [], "{index}");
    }
}

#[test]
fn a_removed_peer_takes_its_own_server_along_although_others_have_that_package() {
    let mut case = Case::new(|world| _ = world.files.peers.insert("a", 1));
    let own_server = case.observed.workloads[&key("a-1")].clone();
    case.observed.workloads.insert(key("a1-1"), own_server);
    let object = ObjectKey {
        kind: "Deployment".into(),
        key: key("a1-1"),
    };
    let state = observed::ObjectState::Extra {
        org: "a".into(),
        component: "chaincode".into(),
        guards_pods: false,
    };
    case.observed.inventory.objects.insert(object, state);

    assert_eq!(
        case.ready(),
        ["delete Deployment: a1-1", "delete StatefulSet: a1"]
    );
    assert!(case.plan().steps[0].hazards.is_empty());
}
