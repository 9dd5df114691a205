//! What `status` says of a pod that does not run.

use super::*;

#[test]
fn an_image_for_another_cpu_leads_to_the_platform_setting() {
    let mut case = healthy();
    case.pod("a").state = PodState::Crashing {
        container: "chaincode".into(),
        exit_code: 255,
    };
    case.pod("a").details = vec!["exec /chaincode: exec format error".into()];
    let help = case.expect("Unhealthy; Crashing a").problems[0]
        .help
        .text_without_options();
    assert!(help.contains("platform: linux/amd64"), "{help}");
}

#[test]
fn a_full_volume_needs_more_space_and_no_repair() {
    let mut case = healthy();
    case.observed.nodes.remove(&key("a"));
    let pod = case.pod("a");
    pod.state = PodState::Crashing {
        container: "peer".into(),
        exit_code: 2,
    };
    pod.details = vec!["panic: write 000001.log: no space left on device".into()];
    let status = Status::new(case.input.scope(), &case.input.project, &case.observed, NOW);
    let help = status.problems[0].help.text_without_options();
    assert!(help.contains("storage.size") && !help.contains("repair"));
}

#[test]
fn an_image_that_was_not_built_ends_the_wait_with_the_command() {
    let mut case = healthy();
    let image = "localhost/assets:1".to_owned();
    case.input.project.built_images.insert(image.clone());
    case.pod("server").state = PodState::NoImage { image };
    case.pod("server").details = vec!["connection refused".into()];
    let status = case.expect("Unhealthy; NoImage server");
    let help = status.problems[0].help.text_without_options();
    assert!(status.is_stuck() && help == "run `fabkube chaincode build`");
}

#[test]
fn a_chaincode_that_looks_for_a_peer_is_recognized() {
    let mut case = healthy();
    case.pod("server").state = PodState::Crashing {
        container: "chaincode".into(),
        exit_code: 1,
    };
    case.pod("server").details = vec!["flag 'peer.address' must be set".into()];
    let status = case.expect("Unhealthy; Crashing server");
    assert!(
        status.problems[0]
            .help
            .text_without_options()
            .contains("FK0833")
    );
}

#[test]
fn a_volume_of_root_needs_another_owner_and_no_repair() {
    let help = |container: &str, line: &str| {
        let mut case = healthy();
        case.observed.nodes.remove(&key("a"));
        let pod = case.pod("a");
        pod.state = PodState::Crashing {
            container: container.into(),
            exit_code: 1,
        };
        pod.crashing_container_user_id = Some(1234);
        pod.details = vec![line.into()];
        let status = case.expect("Unhealthy; Crashing a");
        status.problems[0].help.text_without_options()
    };
    for (container, line) in [
        (
            "peer",
            "panic: mkdir /var/hyperledger/production/ledgersData: permission denied",
        ),
        (
            "couchdb",
            "Kernel pid terminated (application_controller) ({case_clause,{error,eacces}})",
        ),
        (
            "ca",
            "mkdir: cannot create directory '/var/hyperledger/fabric-ca/ca': Permission denied",
        ),
    ] {
        let help = help(container, line);
        assert!(help.contains("user 1234 the owner"), "{help}");
        assert!(!help.contains("repair"), "{help}");
    }
    let key = "open /etc/hyperledger/tls/tls.key: permission denied";
    assert!(!help("peer", key).contains("owner"));
}

#[test]
fn a_chaincode_on_another_port_is_recognized() {
    let mut case = healthy();
    case.pod("server").state = PodState::NotReady;
    let status = case.expect("Unhealthy; NotReady server");
    let finding = &status.problems[0];
    assert!(finding.message.contains("port 9999"));
    let help = finding.help.text_without_options();
    assert!(help.contains("CHAINCODE_SERVER_ADDRESS"), "{help}");
}

#[test]
fn ledgers_in_another_folder_need_a_move_and_no_repair() {
    let mut case = healthy();
    case.observed.nodes.remove(&key("a"));
    let line = "the volume has block files in /a/b, but this node reads them from /b";
    let pod = case.pod("a");
    pod.state = PodState::Crashing {
        container: "peer".into(),
        exit_code: 1,
    };
    pod.details = vec![line.into()];

    let status = case.expect("Unhealthy; Crashing a");
    assert_eq!(status.problems[0].details, [line]);
    assert!(
        !status.problems[0]
            .help
            .text_without_options()
            .contains("repair")
    );
}

#[test]
fn a_deleted_claim_is_an_error_and_no_help_ends_its_pod() {
    let mut case = healthy();
    case.observed.workloads.get_mut(&key("a")).unwrap().network = case.input.desired.name.clone();
    case.pod("a").claims = vec!["couchdb-a-0".into()];
    let claim = observed::Claim {
        is_being_deleted: true,
        ..Default::default()
    };
    case.observed.inventory.claims = [(key("couchdb-a-0"), claim)].into();
    case.freeze("a");
    let status = case.expect("Unhealthy; DeletedClaim a; NoAnswer a");
    assert_eq!(status.problems[0].details, ["couchdb-a-0"]);
    assert_eq!(status.problems[0].help, status.problems[1].help);

    case.pod("a").state = PodState::Stopping;
    case.expect("Unhealthy; NoPod a");
}

#[test]
fn a_missing_service_is_an_error_unless_its_workload_is_missing_too() {
    let mut case = healthy();
    case.observed.activity.missing_services = [key("server")].into();
    case.expect("Unhealthy; MissingService server");
    case.observed.workloads.remove(&key("server"));
    case.expect("Unhealthy; NotDeployed server");
}

#[test]
fn a_recent_kill_for_memory_is_a_warning_that_names_the_setting() {
    let mut case = healthy();
    case.pod("a").memory_kills = [("couchdb".into(), NOW - time::Duration::HOUR)].into();
    let status = case.expect("Healthy; OutOfMemory a");
    let help = status.problems[0].help.text_without_options();
    assert!(help.contains("`couchdb.resources.limits.memory`"), "{help}");

    case.pod("a").memory_kills = [("couchdb".into(), NOW - time::Duration::WEEK)].into();
    case.expect("Healthy");
}

#[test]
fn a_node_with_a_second_pod_is_an_error() {
    let mut case = healthy();
    let orderer = case.observed.workloads.get_mut(&key("o0")).unwrap();
    orderer.is_node = true;
    orderer.replicas = 2;
    case.expect("Unhealthy; TooManyPods o0");
}

#[test]
fn a_silent_peer_is_quoted_and_its_unreachable_couchdb_is_named() {
    let warning = "WARN [couchdb] Attempt 9 of 11 returned error: dial tcp 10.0.0.1:5984: \
                   connection refused. Retrying couchdb request in 32s";
    let mut case = healthy();
    case.freeze("a");
    case.pod("a").state = PodState::NotReady;
    case.node("a").last_warning = Some(warning.to_owned());
    let finding = case.expect("Unhealthy; NoAnswer a").problems.remove(0);
    assert_eq!(finding.details, [format!("last warning of a: {warning}")]);
    assert!(!finding.message.contains("CouchDB"));

    for node in &mut case.input.desired.nodes {
        node.couchdb = Some(fabkube_desired::CouchDbLocation::External);
    }
    let finding = case.expect("Unhealthy; NoAnswer a").problems.remove(0);
    assert!(finding.message.contains("external CouchDB"));
}
