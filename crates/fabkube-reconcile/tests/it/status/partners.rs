//! Waiting for other companies, and what may break meanwhile.

use super::*;
use fabkube_channel::{OrdererSet, RunningConfig};
use fabkube_desired::Digests;
use fabkube_network::{Endorsement, Policy, Rule};
use fabkube_reconcile::record::{AwaitedUpdate, Record, files_digest};
use fabric_proto::configtx::Config;
use time::format_description::well_known::Rfc3339;

fn shared() -> Case {
    let mut case = healthy();
    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert("partner".into());
    case
}

/// The files have version 2, which only the partner has not approved. The server `old` runs 1.
fn upgrading() -> Case {
    let mut case = shared();
    let definition = &mut case.input.desired.channels[0].chaincodes[0].definition;
    definition.name = "assets".into();
    (definition.version, definition.sequence) = ("2".into(), 2);
    let approvals = [("a", true), ("b", true), ("partner", false)];
    let approvals = approvals.map(|(org, flag)| (org.into(), flag)).into();
    case.chaincode().pending = Some(ObservedDefinition::new(definition.clone(), approvals));

    let usage = observed::PackageUse {
        channel: "trade".into(),
        chaincode: "assets".into(),
        version: "1".into(),
    };
    case.node("a").packages = Some(Ok([("old:1".into(), vec![usage])].into()));
    let server = observed::ObservedWorkload {
        network: "sample".into(),
        package_id: Some("old:1".into()),
        replicas: 1,
        pods: vec![ObservedPod::default()],
        ..Default::default()
    };
    case.observed.workloads.insert(key("old"), server);
    let pods = &mut case.observed.activity.workload_by_pod;
    pods.insert(key("old-1"), Some("old".into()));
    case
}

impl Case {
    fn record(&mut self) -> &mut Record {
        let records = &mut self.observed.inventory.records;
        let record = records.entry("trade".into()).or_default();
        record.ca_fingerprints.insert("ours".into());
        record
    }

    fn store_digests(&mut self, digests: Digests) {
        let name = fabkube_network::names::digests_config_map("sample", "trade");
        let inventory = &mut self.observed.inventory;
        inventory.channel_digests.insert(key(&name), digests);
    }

    /// The status of `--wait`.
    fn awaited_status(&self) -> Status {
        let mut status = Status::new(self.input.scope(), &self.input.project, &self.observed, NOW);
        status.check_files_are_deployed(&self.rendered(), &self.observed);
        status
    }
}

#[test]
fn an_upgrade_that_lacks_only_a_partners_approval_is_waiting() {
    let mut case = upgrading();
    let mut status = case.expect("Waiting; NotApproved assets");
    assert_eq!(
        status.problems[0].message,
        "version 2 in `trade` waits for the approval of partner; version 1 serves until then"
    );
    assert!(status.chaincodes[0].committed_servers["old"]);
    assert!(status.problem_worth_waiting_for().is_none());
    status.warn_of_leftovers(&[fabkube_desired::ObjectKey {
        kind: "Service".into(),
        key: key("old"),
    }]);
    assert_eq!(status.problems.len(), 1);

    let pending = case.chaincode().pending.as_mut().unwrap();
    pending.approvals.insert("b".into(), false);
    case.expect("Unhealthy; NotApproved assets");
}

#[test]
fn the_committed_version_needs_a_working_server_until_it_is_replaced() {
    let mut case = upgrading();
    case.pod("old").state = PodState::Crashing {
        container: "chaincode".into(),
        exit_code: 1,
    };
    case.expect("Unhealthy; NoServer old; NotApproved assets");

    let server = case.observed.workloads.get_mut(&key("old")).unwrap();
    (server.replicas, server.pods) = (0, Vec::new());
    let status = case.expect("Unhealthy; NoServer old; NotApproved assets");
    assert!(status.problems[0].message.starts_with("`assets` 1, "));

    case.observed.workloads.remove(&key("old"));
    case.observed.activity.workload_by_pod.clear();
    let status = case.expect("Unhealthy; NoServer a; NotApproved assets");
    let help = status.problems[0].help.text_without_options();
    assert!(help.contains("with the earlier files first"), "{help}");
}

#[test]
fn an_upgrade_is_not_only_waiting_if_we_have_not_approved_the_committed_version() {
    let mut case = upgrading();
    let committed = case.chaincode().committed.as_mut().unwrap();
    committed.approvals.insert("a".into(), false);
    case.expect("Unhealthy; NotApproved a; NotApproved assets");
}

#[test]
fn an_absent_partner_is_an_outage_also_while_an_upgrade_waits() {
    for (mut case, wait) in [(shared(), ""), (upgrading(), "; NotApproved assets")] {
        let chaincode = ("trade".to_owned(), "assets".to_owned());
        let absent_endorsers = &mut case.observed.activity.absent_endorsers;
        absent_endorsers.insert(chaincode, Ok(["partner".into()].into()));
        case.ledger("a").chaincodes = [("assets".into(), Ok(Runnable::NoEndorsers))].into();

        let status = case.expect(&format!("Unhealthy; NoEndorsers assets{wait}"));
        assert!(status.problems[0].message.ends_with("no peer of partner"));
    }
}

#[test]
fn an_upgrade_is_not_only_waiting_if_discovery_does_not_answer() {
    let mut case = upgrading();
    let chaincode = ("trade".to_owned(), "assets".to_owned());
    let no_answer = Err(Error::Timeout(std::time::Duration::ZERO));
    case.observed.activity.absent_endorsers = [(chaincode, no_answer)].into();
    case.expect("Unknown; Unreadable assets; NotApproved assets");
}

#[test]
fn an_unlisted_chaincode_is_an_outage_only_if_its_policy_needs_us() {
    for (needed_count, second_org, summary) in [
        (2, "a", "Unhealthy; MissingChaincode docs"),
        (1, "a", "Healthy"),
        (2, "third", "Healthy"),
    ] {
        let rule = Rule::OutOf {
            n: needed_count,
            rules: ["partner", second_org].map(Rule::member_of).into(),
        };
        let policy = Endorsement::Signature(Policy::Signature(rule));
        let content = lifecycle::Definition {
            validation_parameter: fabkube_channel::encode_endorsement(Some(&policy)),
            ..definition()
        };
        let approvals = [("a".into(), false), ("partner".into(), true)].into();
        let committed = ObservedDefinition::new(content, approvals);

        let mut case = shared();
        case.channel().running_config = Some(RunningConfig::new("trade", Config::default()));
        case.channel().unlisted_chaincodes = [("docs".into(), committed)].into();
        let status = case.expect(summary);
        let is_needed = status.health == Health::Unhealthy;
        assert_eq!(status.is_stuck(), is_needed);
        let warnings = fabkube_reconcile::plan(&case.input, &case.observed).warnings;
        assert_eq!(warnings.len(), usize::from(is_needed), "{warnings:?}");
    }
}

#[test]
fn the_health_is_unknown_if_the_chaincodes_of_a_shared_channel_cannot_be_listed() {
    for (mut case, summary) in [
        (shared(), "Unknown; Unreadable trade"),
        (healthy(), "Healthy"),
    ] {
        case.channel().listing_error = Some(fabric_client::Error::Denied("denied".into()));
        case.expect(summary);
    }
}

#[test]
fn a_new_member_is_told_the_committed_sequence() {
    let mut case = shared();
    case.input.desired.channels[0].chaincodes[0]
        .definition
        .sequence = 2;
    let committed = case.chaincode().committed.as_mut().unwrap();
    committed.approvals.insert("a".into(), false);
    let status = case.expect("Unhealthy; NotApproved assets");
    let help = status.problems[0].help.text_without_options();
    assert!(help.starts_with("write `sequence: 1`"), "{help}");
}

#[test]
fn an_update_waits_for_signatures_until_the_channel_or_the_files_change() {
    let mut case = shared();
    let files = Digests::parse("new /Channel BatchSize");
    case.store_digests(Digests::parse("old /Channel BatchSize"));
    case.record().awaited_update = Some(AwaitedUpdate {
        sequence: 4,
        files: files_digest(Some(&files)),
        signers: vec!["partner".into()],
        changes: vec!["~ BatchSize".into()],
    });
    case.input.channels.digests.insert("trade".into(), files);
    case.channel().config_sequence = Some(4);
    case.expect("Waiting; NotSigned trade");
    assert_eq!(case.awaited_status().health, Health::Waiting);

    case.channel().config_sequence = Some(5);
    case.expect("Healthy");
    assert!(case.awaited_status().is_stuck());

    case.channel().config_sequence = Some(4);
    let newer_files = Digests::parse("newer /Channel BatchSize");
    case.input
        .channels
        .digests
        .insert("trade".into(), newer_files);
    assert_eq!(case.awaited_status().problems[0].cause, Cause::NotApplied);
}

#[test]
fn waiting_for_the_files_accepts_a_definition_that_is_noted_as_awaited() {
    let mut case = upgrading();
    let files = Digests::parse("new chaincode assets");
    let mut stored = files.clone();
    stored.note_awaited_commit(
        &case.input.desired.channels[0].chaincodes[0].definition,
        None,
    );
    case.store_digests(stored);
    case.input.channels.digests.insert("trade".into(), files);
    assert_eq!(case.awaited_status().health, Health::Waiting);
}

#[test]
fn changed_orderers_are_only_healthy_if_they_are_ours_and_no_gateway_fails() {
    let mut case = shared();
    case.channel().running_config = Some(RunningConfig::new("trade", Config::default()));
    case.record().endpoints = ["/Channel/Orderer/o Endpoints former:7050".into()].into();
    case.ledger("b").has_joined_since_start = true;
    assert!(!case.expect("Healthy; OldOrderers a").is_stuck());
    case.input.desired.channels[0].has_external_consenters = true;
    let mut status = case.expect("Unknown; OldOrderers a");
    assert!(status.is_stuck());
    let lease_holders = &mut case.observed.activity.lease_holders;
    lease_holders.insert("fabric".into(), "the operator".into());
    let restarting = Status::new(case.input.scope(), &case.input.project, &case.observed, NOW);
    assert!(!restarting.is_stuck());

    let time = NOW.format(&Rfc3339).unwrap();
    let logs = PeerLogs {
        lines: [(
            key("a"),
            vec![format!("{time} Error sending transaction to orderer")],
        )]
        .into(),
        time: NOW,
    };
    status.check_connections(
        &case.input.desired,
        &case.input.project,
        &case.observed,
        &logs,
    );
    assert_eq!(status.health, Health::Unhealthy);
}

#[test]
fn an_import_is_outdated_only_if_the_peers_have_later_blocks() {
    let mut case = shared();
    case.channel().running_config = Some(RunningConfig::new("trade", Config::default()));
    let mut import_block = |number| {
        let orderers = OrdererSet {
            addresses: ["former:7050".into()].into(),
            tls_cas: BTreeSet::new(),
        };
        case.input.project.imported_orderers = [("trade".into(), (number, orderers))].into();
        Status::new(case.input.scope(), &case.input.project, &case.observed, NOW).problems
    };
    assert!(import_block(20).is_empty());

    // Without a record, the import also shows which orderers the gateways may know.
    let [gateways, import] = import_block(0).try_into().unwrap();
    assert_eq!(gateways.cause, Cause::OldOrderers);
    let help = import.help.text_without_options();
    assert!(
        help.contains("fetch config --channel trade -o 9-trade_config.block")
            && help.contains("import 9-trade_config.block"),
        "{help}"
    );
}
