//! Each test breaks a healthy network, and expects only the cause to be reported.

mod addresses;
mod backups;
mod chaincodes;
mod connections;
mod partners;
mod pods;
mod secrets;
mod waiting;

use fabkube_channel::{Membership, OrdererType};
use fabkube_crypto::EntryRole;
use fabkube_desired::{
    CertificateValidity, ChannelFacts, Desired, DesiredChaincode, DesiredChannel, DesiredNode,
    DesiredOrg, DesiredWorkload, ManifestChecksums, PlanFacts, ProjectFacts,
};
use fabkube_diagnostics::{ACT_AFTER_REFUSAL, Place};
use fabkube_network::{CreatedBy, FabricVersion, Lifecycle};
use fabkube_reconcile::observed::{
    self, JobState, ObservedDefinition, ObservedLedger, ObservedPod, PodState, Runnable,
};
use fabkube_reconcile::status::*;
use fabkube_reconcile::{Observed, PlanInput, RunLimits};
use fabkube_simulation::files::{Files, key};
use fabric_client::Error;
use fabric_proto::rpc::lifecycle;
use std::collections::BTreeSet;
use time::OffsetDateTime;

const NOW: OffsetDateTime = OffsetDateTime::UNIX_EPOCH;
const ORDERERS: [&str; 3] = ["o0", "o1", "o2"];
/// Each peer has an org with the same name.
const PEERS: [&str; 2] = ["a", "b"];

/// The channel `trade`, with the chaincode `assets` and its `server`.
struct Case {
    input: PlanInput,
    /// The names of the Jobs in the rendered files.
    jobs: BTreeSet<String>,
    observed: Observed,
}

fn definition() -> lifecycle::Definition {
    lifecycle::Definition {
        version: "1".into(),
        ..Default::default()
    }
}

fn desired() -> Desired {
    let node = |name: &str| DesiredNode {
        org: name.into(),
        msp_id: name.into(),
        common_name: format!("{name}.example.com"),
        channels: vec!["trade".into()],
        ..Files::default().node(name)
    };
    let chaincode = DesiredChaincode {
        name: "assets".into(),
        definition: definition(),
        lifecycle: Lifecycle::Definition,
        language: None,
        item: fabkube_network::ChannelItem::default(),
        init_arguments: Vec::new(),
        upgrade_arguments: Some(Vec::new()),
        orgs: PEERS.map(String::from).into(),
        servers: [key("server")].into(),
        place: Place::default(),
    };
    let nodes = || ORDERERS.into_iter().chain(PEERS);
    let workload = |name| DesiredWorkload {
        key: key(name),
        ..Default::default()
    };
    Desired {
        hosts: Vec::new(),
        name: "sample".into(),
        orgs: vec![DesiredOrg {
            msp_secret: key("msp"),
            ca_fingerprints: ["ours".into()].into(),
            ..Default::default()
        }],
        workloads: nodes().chain(["server"]).map(workload).collect(),
        nodes: nodes().map(node).collect(),
        channels: vec![DesiredChannel {
            name: "trade".into(),
            consenters: ORDERERS.map(key).into(),
            chaincodes: vec![chaincode],
            created_by: CreatedBy::Block,
            is_bft: false,
            has_external_consenters: false,
            external_msp_ids: BTreeSet::new(),
            read_only_members: fabkube_network::ReadOnlyMembers::default(),
            orgs_without_anchors: Vec::new(),
            place: Place::default(),
        }],
        version: FabricVersion::new(2, 5, 16),
        other_namespaces: BTreeSet::new(),
        genesis_fingerprints: BTreeSet::new(),
        cluster_domain: String::new(),
        allowed_hazards: BTreeSet::new(),
    }
}

fn healthy() -> Case {
    let desired = desired();
    let mut observed = Observed::default();
    for workload in &desired.workloads {
        let observed_workload = observed::ObservedWorkload {
            replicas: 1,
            pods: vec![ObservedPod::default()],
            ..Default::default()
        };
        observed
            .workloads
            .insert(workload.key.clone(), observed_workload);
    }
    for node in &desired.nodes {
        let ledger = ObservedLedger {
            height: 9,
            is_leader: Some(node.key.name == "o0"),
            ..ObservedLedger::default()
        };
        let ledgers = Ok([("trade".into(), Ok(ledger))].into());
        let observed_node = observed::ObservedNode::new(ledgers);
        observed.nodes.insert(node.key.clone(), observed_node);
    }

    let config = Membership {
        consensus: OrdererType::Raft,
        consenter_keys: ORDERERS.map(String::from).into(),
        orderer_endpoints: [].into(),
        anchor_peer_counts: [("a".into(), 1), ("b".into(), 1)].into(),
        revoked_certs: [("a".into(), ["01 of ca".into()].into())].into(),
    };
    let approvals = PEERS.map(|org| (org.into(), true)).into();
    let committed = Some(ObservedDefinition::new(
        lifecycle::Definition {
            sequence: 1,
            ..definition()
        },
        approvals,
    ));
    let chaincodes = [(
        "assets".into(),
        Ok(observed::ObservedChaincode {
            committed,
            ..Default::default()
        }),
    )]
    .into();
    observed.channels.insert(
        "trade".into(),
        observed::ObservedChannel {
            height: 9,
            config: Some(Ok(config)),
            chaincodes,
            ..Default::default()
        },
    );
    let input = PlanInput {
        desired,
        facts: PlanFacts::default(),
        channels: ChannelFacts::default(),
        checksums: ManifestChecksums::default(),
        project: ProjectFacts::default(),
        limits: RunLimits::default(),
    };
    Case {
        input,
        jobs: BTreeSet::new(),
        observed,
    }
}

impl Case {
    fn pod(&mut self, name: &str) -> &mut ObservedPod {
        &mut self.observed.workloads.get_mut(&key(name)).unwrap().pods[0]
    }

    fn node(&mut self, name: &str) -> &mut observed::ObservedNode {
        self.observed.nodes.get_mut(&key(name)).unwrap()
    }

    fn ledger(&mut self, name: &str) -> &mut ObservedLedger {
        let ledgers = self.node(name).ledgers.as_mut().unwrap();
        ledgers.values_mut().flatten().next().unwrap()
    }

    fn channel(&mut self) -> &mut observed::ObservedChannel {
        self.observed.channels.get_mut("trade").unwrap()
    }

    fn config(&mut self) -> &mut Membership {
        self.channel().config.iter_mut().flatten().next().unwrap()
    }

    fn chaincode(&mut self) -> &mut observed::ObservedChaincode {
        self.channel()
            .chaincodes
            .values_mut()
            .flatten()
            .next()
            .unwrap()
    }

    fn rendered(&self) -> RenderedFiles {
        RenderedFiles {
            secret_files: std::collections::BTreeMap::new(),
            desired: self.input.desired.clone(),
            checksums: self.input.checksums.clone(),
            objects: BTreeSet::new(),
            channel_digests: self.input.channels.digests.clone(),
            job_names: self.jobs.clone(),
        }
    }

    fn freeze(&mut self, name: &str) {
        self.node(name).ledgers = Err(Error::Timeout(std::time::Duration::ZERO));
    }

    #[track_caller]
    fn expect(&self, summary: &str) -> Status {
        let status = Status::new(self.input.scope(), &self.input.project, &self.observed, NOW);
        let problems = status
            .problems
            .iter()
            .map(|problem| format!("; {:?} {}", problem.cause, problem.subjects.join(" ")));
        assert_eq!(
            format!("{:?}{}", status.health, problems.collect::<String>()),
            summary
        );
        status
    }
}

#[test]
fn an_outdated_pod_is_only_a_warning() {
    let mut case = healthy();
    case.expect("Healthy");
    case.pod("a").is_outdated = true;
    case.expect("Healthy; Outdated a");
}

#[test]
fn a_crashing_server_explains_a_missing_definition() {
    let mut case = healthy();
    case.chaincode().committed = None;
    case.expect("Unhealthy; NotCommitted assets");
    case.pod("server").state = PodState::Crashing {
        container: "chaincode".into(),
        exit_code: 1,
    };
    case.expect("Unhealthy; Crashing server");
}

#[test]
fn an_empty_volume_explains_an_unready_peer() {
    let mut case = healthy();
    case.pod("a").state = PodState::NotReady;
    case.expect("Unhealthy; NotReady a");
    case.node("a").ledgers = Ok([].into());
    case.expect("Unhealthy; NotJoined a");
}

#[test]
fn a_frozen_node_does_not_hide_a_lagging_one() {
    let mut case = healthy();
    case.freeze("a");
    case.ledger("b").height = 5;
    let status = case.expect("Unhealthy; NoAnswer a; Lagging b");
    assert_eq!(status.channels[0].nodes[4].lag, Some(4));
}

#[test]
fn quorum_counts_the_consenters_of_the_running_channel() {
    let mut case = healthy();
    case.freeze("o1");
    case.expect("Unhealthy; NoAnswer o1");
    case.freeze("o2");
    case.expect("Unhealthy; NoQuorum trade; NoAnswer o1 o2");

    case.config()
        .consenter_keys
        .extend(["x".into(), "y".into()]);
    case.expect("Unhealthy; NoAnswer o1 o2");
    case.config().consensus = OrdererType::Bft;
    case.expect("Unhealthy; NoQuorum trade; NoAnswer o1 o2");
}

#[test]
fn the_leader_can_belong_to_another_company() {
    let mut case = healthy();
    case.ledger("o0").is_leader = Some(false);
    case.expect("Unhealthy; NoLeader trade");
    case.config().consenter_keys.push("x".into());
    case.expect("Healthy");
}

#[test]
fn a_broken_tunnel_in_the_middle_of_the_questions_is_no_lost_quorum() {
    let mut case = healthy();
    for orderer in ORDERERS {
        let lost = Err(Error::NoRoute(String::new()));
        case.node(orderer).ledgers = Ok([("trade".into(), lost)].into());
    }
    let status = Status::new(case.input.scope(), &case.input.project, &case.observed, NOW);
    assert_eq!(status.health, Health::Unknown);
}

#[test]
fn unqueryable_orderers_are_not_reported_as_down() {
    let mut case = healthy();
    for name in ORDERERS {
        case.node(name).ledgers = Err(Error::NoRoute("forbidden".into()));
    }
    case.expect("Unknown; Unreadable o0 o1 o2");
}

#[test]
fn health_is_unknown_without_keys() {
    let mut case = healthy();
    case.node("a").credentials_error = Some("no key".into());
    case.expect("Unknown; NoCredentials a");
}

#[test]
fn a_missing_approval_is_named_before_and_after_the_commit() {
    let mut case = healthy();
    let committed = case.chaincode().committed.as_mut().unwrap();
    committed.approvals.insert("b".into(), false);
    let expect = |case: &Case| {
        let status = case.expect("Unhealthy; NotApproved assets");
        assert!(status.problems[0].message.ends_with("approval of b"));
    };
    expect(&case);
    case.chaincode().pending = case.chaincode().committed.take();
    expect(&case);
}

#[test]
fn missing_anchor_peers_explain_missing_endorsers() {
    let mut case = healthy();
    case.ledger("a")
        .chaincodes
        .insert("assets".into(), Ok(Runnable::NoEndorsers));
    case.config().anchor_peer_counts.insert("b".into(), 0);
    case.expect("Unhealthy; NoEndorsers assets; NoAnchorPeers trade");
    case.config().anchor_peer_counts.insert("a".into(), 0);
    case.expect("Unhealthy; NoAnchorPeers trade");
}

#[test]
fn a_revocation_is_reported_until_the_channel_has_it() {
    let mut case = healthy();
    let org = &mut case.input.desired.orgs[0];
    org.msp_id = "a".into();
    org.current_revocations.insert("01 of ca".into());
    case.expect("Healthy");
    case.config().revoked_certs.insert("a".into(), [].into());
    case.expect("Healthy; OldKeys trade");
}

#[test]
fn older_secrets_are_an_error_and_older_files_alone_a_warning() {
    let mut case = healthy();
    case.input.desired.orgs[0].msp_id = "a".into();
    let revoked = BTreeSet::from(["01 of ca".to_owned()]);
    let record = fabkube_reconcile::record::Record {
        ca_fingerprints: ["ours".into()].into(),
        revoked: [("a".into(), revoked.clone())].into(),
        ..Default::default()
    };
    case.observed.inventory.records = [("trade".into(), record)].into();
    case.observed.ca_fingerprints_by_secret = [(key("msp"), ["ours".into()].into())].into();
    case.observed.revocations_by_secret = [(key("msp"), revoked.clone())].into();
    case.expect("Healthy; OlderFiles a");
    case.observed.revocations_by_secret = [(key("msp"), BTreeSet::new())].into();
    case.expect("Unhealthy; OlderFiles a; OlderSecrets a");
    case.input.desired.orgs[0].current_revocations = revoked;
    case.expect("Unhealthy; OlderSecrets a");
}

#[test]
fn unreadable_records_are_a_warning() {
    let mut case = healthy();
    case.observed.activity.unreadable_namespaces =
        [("fabric".into(), ("damaged".into(), "delete it".into()))].into();
    case.expect("Healthy; NoAccess fabric");
}

#[test]
fn an_expired_certificate_is_reported_once() {
    let mut case = healthy();
    let expires = NOW + time::Duration::DAY;
    case.input.project.certificates.push(CertificateValidity {
        not_before: NOW - time::Duration::days(89),
        holder: "a.example.com".into(),
        org: "example.com".into(),
        role: EntryRole::Peer,
        usage: fabkube_crypto::Usage::Tls,
        not_after: expires,
        is_self_signed: false,
    });
    case.expect("Healthy; CertificateExpiring a.example.com");

    case.input.project.certificates[0].not_after = NOW;
    case.node("a").ledgers = Err(Error::CertificateExpired);
    case.expect("Unhealthy; CertificateExpired a.example.com");
    case.input.project.certificates.clear();
    case.expect("Unhealthy; CertificateExpired a");
}

#[test]
fn deploying_is_not_suggested_for_another_network() {
    let mut case = healthy();
    case.observed.workloads.remove(&key("server"));
    case.expect("Unhealthy; NotDeployed server");

    case.node("a").ledgers = Err(Error::UnknownAuthority);
    case.expect("Unhealthy; OtherNetwork fabric");
    case.observed.nodes.clear();
    case.observed
        .ca_fingerprints_by_secret
        .insert(key("msp"), ["theirs".into()].into());
    case.expect("Unhealthy; OtherNetwork fabric");
}

#[test]
fn a_consenter_with_another_key_is_reported() {
    let mut case = healthy();
    case.config().consenter_keys[2] = "old".into();
    case.expect("Unhealthy; NotConsenter o2");
}

#[test]
fn a_changed_collection_is_not_committed() {
    let mut case = healthy();
    let config = vec![lifecycle::CollectionConfig {
        static_collection_config: Some(lifecycle::StaticCollectionConfig::default()),
    }];
    case.input.desired.channels[0].chaincodes[0]
        .definition
        .collections = Some(lifecycle::CollectionConfigPackage { config });
    let status = case.expect("Unhealthy; NotCommitted assets");
    assert!(status.problems[0].message.contains("`collections`"));
}

#[test]
fn waiting_lasts_until_the_job_has_ended() {
    let with_job = |state| {
        let mut case = healthy();
        let job = observed::ObservedJob {
            name: "job".into(),
            state,
        };
        case.observed.activity.jobs.insert("fabric".into(), job);
        case
    };
    let running =
        with_job(JobState::Running(Some("no npm".into()))).expect("Unhealthy; JobUnfinished job");
    assert_eq!(
        running.problem_worth_waiting_for().unwrap().details,
        ["no npm"]
    );
    let stuck =
        with_job(JobState::Stuck("no Secret".into())).expect("Unhealthy; JobUnfinished job");
    assert!(
        stuck
            .problem_worth_waiting_for()
            .unwrap()
            .message
            .ends_with("no Secret")
    );
    with_job(JobState::Forbidden).expect("Healthy; NoAccess job");

    let mut case = with_job(JobState::Failed("why".into()));
    case.observed.workloads.remove(&key("server"));
    let failed = case.expect("Unhealthy; NotDeployed server; JobFailed job");
    assert!(failed.problem_worth_waiting_for().is_none());
    assert_eq!(failed.problems[1].details, ["why"]);

    let refusal = format!("why. {ACT_AFTER_REFUSAL}");
    let failed = with_job(JobState::Failed(refusal)).expect("Unhealthy; JobFailed job");
    assert_eq!(failed.problems[0].details, ["why", ACT_AFTER_REFUSAL]);
}

#[test]
fn the_remedy_for_unbound_claims_names_all_of_them() {
    let mut case = healthy();
    for name in PEERS {
        let claims = vec![format!("data-{name}-0")];
        case.pod(name).state = PodState::UnboundClaims { claims };
    }
    let help = case.expect("Unhealthy; UnboundClaim a b").problems[0]
        .help
        .text_without_options();
    assert!(
        help.contains("pvc/data-a-0") && help.contains("pvc/data-b-0"),
        "{help}"
    );
}

#[test]
fn a_pruned_secret_is_an_error_although_the_pods_run() {
    let mut case = healthy();
    case.observed.missing_mounts = [("Secret", key("a-msp"))].into();
    assert!(case.expect("Unhealthy; MissingMount a-msp").is_stuck());
}

#[test]
fn apply_is_not_suggested_with_a_wrong_cluster_domain() {
    let mut case = healthy();
    let job = observed::ObservedJob {
        name: "job".into(),
        state: JobState::Failed("set `clusterDomain: corp.local`".into()),
    };
    case.observed.activity.jobs.insert("fabric".into(), job);
    case.node("a").ledgers = Ok([].into());
    case.expect("Unhealthy; JobFailed job");
}

#[test]
fn a_job_that_refuses_the_genesis_block_leads_to_a_new_network() {
    let mut case = healthy();
    let reason = "since the genesis block: deploy `fabkube render --new-network`";
    let job = observed::ObservedJob {
        name: "job".into(),
        state: JobState::Failed(reason.into()),
    };
    case.observed.activity.jobs.insert("fabric".into(), job);
    case.node("a").ledgers = Ok([].into());
    let status = case.expect("Unhealthy; JobFailed job");
    let help = status.problems[0].help.text_without_options();
    assert!(help.contains("render --new-network"), "{help}");
}
