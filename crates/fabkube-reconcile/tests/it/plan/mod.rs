//! Plans for a simulated network: the cases that random histories do not contain.

mod admissions;
mod agents;
mod approvals;
mod chaincodes;
mod consenters;
mod control;
mod deleted_claims;
mod digests;
mod expired_cas;
mod hosts;
mod job_rules;
mod keys;
mod lessons;
mod marks;
mod partners;
mod policies;
mod ownership;
mod private_data;
mod progress;
mod restarts;
mod secrets;
mod unrecorded;
mod unread;
mod unused_servers;

use fabkube_channel::{
    ChannelSettings, Comparison, ConsensusState, Edit, MspContent, MspPart, OrdererType,
    SettingContent, SettingKey, SettingPart,
};
use fabkube_desired::{DesiredVolume, ObjectKey};
use fabkube_diagnostics::Code;
use fabkube_network::{FabricVersion, JoinBy, Storage};
use fabkube_reconcile::action::{Action, JoinSource, Step, Wait};
use fabkube_reconcile::observed::{self, Claim};
use fabkube_reconcile::plan::{Plan, plan};
use fabkube_reconcile::record::Migration;
use fabkube_reconcile::{Observed, PlanInput, RunMode};
use fabkube_simulation::files::{self, key};
use fabkube_simulation::{Consent, World};
use fabric_client::Error;
use fabric_proto::rpc::lifecycle::StaticCollectionConfig;
use std::collections::BTreeSet;

/// A running network, whose files and observation a test changes.
pub(crate) struct Case {
    pub input: PlanInput,
    pub observed: Observed,
}

impl Case {
    pub(crate) fn running() -> Self {
        Self::new(|_| {})
    }

    fn new(change: impl FnOnce(&mut World)) -> Self {
        let mut world = World::default();
        world.converge();
        change(&mut world);
        Self::of(world)
    }

    pub(crate) fn of(mut world: World) -> Self {
        let input = world.input();
        Self {
            observed: world.observe(&input),
            input,
        }
    }

    /// The plan after the record is written.
    fn plan(&mut self) -> Plan {
        for step in plan(&self.input, &self.observed).ready_steps() {
            if let Action::WriteRecord(record) = &step.action {
                self.observed
                    .inventory
                    .records
                    .insert(record.channel.clone(), record.as_ref().clone());
            }
        }
        plan(&self.input, &self.observed)
    }

    /// Makes the next plan that of the only operator.
    fn hand_to_operator(&mut self) {
        self.input.limits.mode = RunMode::Agent {
            bundle: key("operator"),
        };
        self.observed.inventory.objects.clear();
        self.observed
            .inventory
            .bundle_checksums
            .insert(key("operator"), String::new());
    }

    fn add_manifest(&mut self, object: ObjectKey) {
        self.input.limits.mode =
            RunMode::WithManifests([self.input.scope().objects(), &[object]].concat());
    }

    /// The IDs of all hazards.
    fn hazards(&mut self) -> Vec<String> {
        self.plan()
            .hazard_ids()
            .iter()
            .map(|id| id.as_str().to_owned())
            .collect()
    }

    pub(crate) fn ready(&mut self) -> Vec<String> {
        self.plan().ready_steps().map(Step::label).collect()
    }

    fn refusals(&mut self) -> Vec<Code> {
        self.plan()
            .refusals
            .iter()
            .map(|refusal| refusal.code)
            .collect()
    }

    fn comparison(&mut self) -> &mut Comparison {
        let channel = self.observed.channels.get_mut("one").unwrap();
        &mut channel
            .comparison
            .as_mut()
            .unwrap()
            .as_mut()
            .unwrap()
            .comparison
    }

    fn chaincode(&mut self) -> &mut observed::ObservedChaincode {
        let channel = self.observed.channels.get_mut("one").unwrap();
        channel.chaincodes.get_mut("cc").unwrap().as_mut().unwrap()
    }

    fn collection(&mut self) -> &mut StaticCollectionConfig {
        let collections = self.input.desired.channels[0].chaincodes[0]
            .definition
            .collections
            .as_mut()
            .unwrap();
        collections.config[0]
            .static_collection_config
            .as_mut()
            .unwrap()
    }
}

/// Applies a new setting, but restarts nothing.
fn outdate(world: &mut World) {
    world.files.setting = 1;
    world
        .workloads
        .values_mut()
        .for_each(|workload| workload.template = 1);
}

fn stop_machine(case: &mut Case, node: &str) {
    case.observed.nodes.remove(&key(node));
    let workload = case.observed.workloads.get_mut(&key(node)).unwrap();
    let machine = "m1".into();
    workload.pods[0].state = observed::PodState::MachineDown { machine };
}

#[test]
fn the_first_plan_lists_all_steps() {
    let titles: Vec<_> = World::default()
        .plan()
        .changes()
        .map(|step| step.title.clone())
        .collect();
    for verb in ["create", "join", "install", "approve", "commit"] {
        assert!(titles.iter().any(|title| title.starts_with(verb)), "{verb}");
    }
}

#[test]
fn another_network_is_refused() {
    let mut keys = Case::running();
    keys.observed
        .ca_fingerprints_by_secret
        .insert(key("msp"), ["other".into()].into());
    let mut volumes = Case::new(|world| world.workloads.clear());
    volumes.input.desired.orgs[0].ca_fingerprints = ["other".into()].into();
    let mut blocks = Case::running();
    let ledgers = blocks
        .observed
        .nodes
        .get_mut(&key("a0"))
        .unwrap()
        .ledgers
        .as_mut()
        .unwrap();
    ledgers
        .get_mut("one")
        .unwrap()
        .as_mut()
        .unwrap()
        .genesis_data_hash = Some(vec![1]);

    for mut case in [keys, volumes, blocks] {
        assert_eq!(case.refusals(), [Code::OtherNetwork]);
    }
}

#[test]
fn volumes_only_grow() {
    let resized = |size: &str, refusal: Option<&str>| {
        let mut case = Case::running();
        let storage = Storage {
            size: size.into(),
            ..Storage::default()
        };
        case.input.project.volumes.push(DesiredVolume {
            workload: key("a0"),
            name: "data",
            storage,
        });
        let claim = Claim {
            size: "1Gi".into(),
            resize_error: refusal.map(Into::into),
            ..Claim::default()
        };
        case.observed
            .inventory
            .claims
            .insert(key("a0").data_claim(), claim);
        case
    };
    assert_eq!(resized("2Gi", None).ready(), ["enlarge volume: data-a0-0"]);
    assert!(resized("1024Mi", None).plan().is_empty());
    let warnings_at = |capacity: &str| {
        let mut case = resized("1Gi", None);
        for claim in case.observed.inventory.claims.values_mut() {
            claim.capacity = Some(capacity.into());
            claim.conditions = vec!["ControllerResizeError: full".into()];
        }
        case.plan().warnings
    };
    assert!(warnings_at("1024Mi").is_empty() && warnings_at("2Gi").is_empty());
    assert_eq!(
        warnings_at("512Mi")[0].message,
        "the volume `data-a0-0` still has 512Mi instead of 1Gi (ControllerResizeError: full)"
    );
    assert_eq!(resized("1G", None).refusals(), [Code::ImmutableVolume]);
    let help = resized("1G", None)
        .plan()
        .refusals
        .remove(0)
        .help
        .unwrap()
        .text_without_options();
    assert!(!help.contains("delete"), "{help}");
    assert_eq!(
        resized("2Gi", Some("not expandable")).refusals(),
        [Code::ImmutableVolume]
    );
}

#[test]
fn a_jump_between_versions_is_refused() {
    let mut case = Case::new(outdate);
    case.input.desired.version = FabricVersion::new(3, 1, 5);
    assert_eq!(case.refusals(), []);
    case.input.facts.former_system_channel = Some("one".into());
    assert_eq!(case.refusals(), [Code::UpgradeSkipsStage]);
    case.input.desired.version = FabricVersion::new(1, 4, 12);
    assert_eq!(case.refusals(), [Code::UpgradeSkipsStage]);
}

#[test]
fn old_peers_cannot_leave_a_channel() {
    let mut case = Case::new(|world| world.files.channels = ["two"].into());
    case.input.desired.version = FabricVersion::new(2, 2, 15);
    assert_eq!(case.refusals(), [Code::ChangeNotPermitted]);
}

#[test]
fn a_collection_keeps_its_name_and_its_lifetime() {
    let mut case = Case::running();
    case.collection().block_to_live = 5;
    assert_eq!(case.refusals(), [Code::ChangeNotPermitted]);
    let mut case = Case::running();
    case.collection().name = "other".into();
    assert_eq!(case.refusals(), [Code::ChangeNotPermitted]);
}

#[test]
fn shared_channels_need_the_next_sequence() {
    let mut case = Case::new(|world| world.files.version = 2);
    case.input.desired.channels[0]
        .external_msp_ids
        .insert("x".into());
    for (sequence, refusals) in [(0, 1), (1, 1), (2, 0)] {
        case.input.desired.channels[0].chaincodes[0]
            .definition
            .sequence = sequence;
        assert_eq!(case.refusals().len(), refusals, "{sequence}");
    }
}

#[test]
fn only_a_reverted_approval_is_withdrawn() {
    let mut case = Case::running();
    case.input.desired.channels[0]
        .external_msp_ids
        .insert("x".into());
    let first = case.input.desired.channels[0].chaincodes[0]
        .definition
        .clone();
    let mut next = first.clone();
    (next.version, next.sequence) = ("2".into(), 2);
    case.chaincode()
        .approvals_by_org
        .get_mut("a")
        .unwrap()
        .for_next_sequence = Some(next.clone());
    assert_eq!(case.ready(), [""; 0], "an administrator has approved it");

    case.input.desired.channels[0].chaincodes[0].definition = next;
    case.plan();
    case.input.desired.channels[0].chaincodes[0].definition = first;
    // The record keeps the reverted definition while the org's peers do not answer.
    let unseen = case
        .chaincode()
        .approvals_by_org
        .get_mut("a")
        .unwrap()
        .for_next_sequence
        .take();
    case.plan();
    case.chaincode()
        .approvals_by_org
        .get_mut("a")
        .unwrap()
        .for_next_sequence = unseen;
    assert_eq!(case.ready(), ["approve `cc` 1 in `one` as sequence 2: a"]);
}

#[test]
fn a_lost_approval_leads_to_the_next_sequence() {
    let mut case = Case::running();
    case.chaincode()
        .approvals_by_org
        .get_mut("a")
        .unwrap()
        .is_package_id_lost = true;
    assert!(case.ready()[0].ends_with("as sequence 2: a"));
}

#[test]
fn update_lists_its_required_signers() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    case.input.limits.signer_msp_ids.remove("o");
    let steps = case.plan().steps;
    assert_eq!(
        (&steps[0].wait, &steps[0].awaited_orgs),
        (&Some(Wait::OtherOrgs), &vec!["o".to_owned()])
    );
}

fn msp_at<'a>(settings: &'a mut ChannelSettings, key: &SettingKey) -> &'a mut MspContent {
    match &mut settings.get_mut(key).unwrap().content {
        SettingContent::Msp(msp) => msp,
        other => panic!("expected an MSP, but found {other:?}"),
    }
}

fn revocation_of(serial: &str) -> MspPart {
    MspPart::Revocation {
        serial: serial.into(),
        ca_name: "ca".into(),
        ca_key: "ca".into(),
    }
}

#[test]
fn new_roots_and_lost_revocations_need_consent() {
    let msp = SettingKey::new(&["Application", "a"], SettingPart::Value("MSP".into()));
    let changed = || {
        let mut case = Case::running();
        case.comparison().wanted.get_mut(&msp).unwrap().digest = "new".into();
        case
    };
    assert!(changed().plan().hazard_ids().is_empty());

    let mut root = changed();
    let mut revocation = changed();
    msp_at(&mut root.comparison().wanted, &msp)
        .root_ca_keys
        .insert("new".into());
    msp_at(&mut revocation.comparison().running, &msp)
        .parts
        .insert(MspPart::UnverifiedCrl(vec![1]));
    assert_eq!(
        (
            root.plan().hazard_ids().len(),
            revocation.plan().hazard_ids().len()
        ),
        (1, 1)
    );
}

#[test]
fn only_a_value_that_is_lost_counts_as_overwritten() {
    let hazards = |kept: &str| {
        let mut case = Case::running();
        let endpoints = SettingKey::new(&["Orderer", "o"], SettingPart::Value("Endpoints".into()));
        let running = case.comparison().running.get_mut(&endpoints).unwrap();
        running.digest = "of somebody else".into();
        running.content = SettingContent::Addresses(["old".into()].into());
        let wanted = case.comparison().wanted.get_mut(&endpoints).unwrap();
        wanted.digest = "new".into();
        wanted.content = SettingContent::Addresses([kept.into(), "new".into()].into());
        plan(&case.input, &case.observed).hazard_ids().len()
    };
    assert_eq!((hazards("old"), hazards("other")), (0, 1));
}

#[test]
fn a_new_peer_can_start_from_a_snapshot() {
    let mut case = Case::new(|world| world.volumes.get_mut("a1").unwrap().heights.clear());
    case.input
        .desired
        .nodes
        .iter_mut()
        .for_each(|node| node.join_by = JoinBy::Snapshot);
    let from = JoinSource::Snapshot(key("a0"));
    assert_eq!(
        case.plan().steps[0].action,
        Action::Join {
            node: key("a1"),
            channel: "one".into(),
            from
        }
    );
}

#[test]
fn a_migration_restarts_all_orderers_in_maintenance_mode() {
    let mut case = Case::new(|world| world.files.consensus = OrdererType::Bft);
    assert_eq!(case.ready(), ["start maintenance mode: one"]);
    case.comparison().state = ConsensusState::Maintenance;
    assert_eq!(case.ready(), ["change the consensus type: one"]);
    case.comparison().running = case.comparison().wanted.clone();
    assert_eq!(case.ready(), ["restart: o0", "restart: o1", "restart: o2"]);

    let record = case.observed.inventory.records.get_mut("one").unwrap();
    record.migration = Some(Migration::Restarting(BTreeSet::new()));
    let end = Edit::State(ConsensusState::Normal);
    assert!(
        matches!(&case.plan().steps[0].action, Action::UpdateConfig { edit, .. } if *edit == end)
    );
}

#[test]
fn peers_cannot_show_that_maintenance_mode_has_ended() {
    let mut case = Case::new(|world| world.down.extend(["o0", "o1", "o2"].map(Into::into)));
    let migration = Some(Migration::Restarting(BTreeSet::new()));
    case.observed
        .inventory
        .records
        .get_mut("one")
        .unwrap()
        .migration = migration.clone();
    case.plan();
    assert_eq!(case.observed.inventory.records["one"].migration, migration);
}

#[test]
fn peers_restart_before_an_orderer_is_removed() {
    let mut world = World::default();
    world.converge();
    world.files.orderers = 2;
    let mut done = Vec::new();
    while !world.plan().is_empty() {
        for step in world.plan().ready_steps() {
            world.execute(&step.action, Consent::Given);
            done.extend(
                step.title
                    .split(' ')
                    .next()
                    .filter(|verb| *verb != "record")
                    .map(str::to_owned),
            );
        }
        world.tick(|| true);
    }
    done.dedup();
    assert_eq!(done, ["update", "restart", "remove", "delete"]);
}

#[test]
fn a_follower_need_not_have_the_newest_block_of_a_busy_channel() {
    let mut world = World::default();
    world.converge();
    world.files.orderers = 4;
    for _ in 0..10 {
        for step in world.plan().ready_steps() {
            world.execute(&step.action, Consent::Withheld);
        }
        world.tick(|| true);
        world.add_block("one");
    }
    assert_eq!(world.channels["one"].config.consenters.len(), 4);
}

#[test]
fn a_channel_cannot_start_without_the_orderers_of_its_genesis_block() {
    let mut world = World::default();
    world.plan();
    world.files.orderers = 1;
    let refusal = world.plan().refusals.remove(0);
    assert_eq!(refusal.code, Code::UnusableBlock);
    assert!(refusal.to_string().contains("render --new-network"));
}
