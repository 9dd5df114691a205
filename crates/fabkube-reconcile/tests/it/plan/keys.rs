//! The order of revocations and new keys.

use super::*;
use fabkube_desired::RetiredCaFacts;
use fabkube_project::lock::{CaRotation, RotationStage};
use fabkube_reconcile::observed::{PodState, Runnable};

impl Case {
    /// Gives consenters new keys in the files. Their Secrets and StatefulSets are not applied yet.
    pub(super) fn with_new_keys(names: &[&str]) -> Self {
        Self::new(|world| names.iter().for_each(|name| world.files.renew(name)))
    }

    /// Lets the files revoke a certificate of an MSP.
    pub(super) fn revoke(&mut self, id: &str) {
        let key = SettingKey::new(&["Application", "a"], SettingPart::Value("MSP".into()));
        let comparison = self.comparison();
        msp_at(&mut comparison.running, &key).id = id.into();
        let msp = msp_at(&mut comparison.wanted, &key);
        msp.id = id.into();
        msp.parts.insert(revocation_of("1"));
        comparison.wanted.get_mut(&key).unwrap().digest = "revoked".into();
    }
}

fn consenter(key: &str) -> SettingKey {
    SettingKey::new(&["Orderer"], SettingPart::Consenter(key.into()))
}

#[test]
fn raft_changes_one_consenter_in_the_channel_and_then_its_secret() {
    let mut case = Case::with_new_keys(&["o0", "o1", "o2"]);
    assert_eq!(case.ready(), ["replace the key of consenter o1: one"]);
    assert!(case.plan().hazard_ids().is_empty());

    let comparison = case.comparison();
    comparison.new_tls_keys.remove("o1#1");
    comparison.running.insert(
        consenter("o1#1"),
        comparison.wanted[&consenter("o1#1")].clone(),
    );
    assert_eq!(case.ready(), ["update Secret: o1-tls"]);
}

#[test]
fn a_controller_must_pause_only_for_the_keys_of_consenters() {
    for (node, advice) in [("o1", "pause"), ("a1", "--skip-manifests")] {
        let mut case = Case::with_new_keys(&[node]);
        for object in case.observed.inventory.objects.values_mut() {
            if let observed::ObjectState::Changed(changed) = object {
                changed.applying_tool = Some("Kustomize");
            }
        }
        let plan = case.plan();
        let mut details = plan.steps.iter().flat_map(|step| &step.details);
        assert!(details.any(|line| line.contains(advice)), "{node}");
    }
}

#[test]
fn bft_restarts_a_consenter_before_the_channel_changes() {
    let mut case = Case::with_new_keys(&["o0", "o1", "o2"]);
    case.input.desired.channels[0].is_bft = true;
    assert_eq!(case.ready(), ["update Secret: o1-tls"]);
}

#[test]
fn a_consenter_that_is_down_gets_its_key_first() {
    let mut case = Case::with_new_keys(&["o1", "o2"]);
    case.observed.workloads.get_mut(&key("o2")).unwrap().pods[0].state = PodState::Starting;
    assert_eq!(case.ready(), ["replace the key of consenter o2: one"]);
}

/// Two channels and new keys for `o1` and `o2`, of which `o2` has to be added to `one` again.
fn with_returning_consenter() -> World {
    let mut world = World::default();
    world.files.channels.insert("two");
    world.converge();
    world.files.renew("o1");
    world.files.renew("o2");

    let config = &mut world.channels.get_mut("one").unwrap().config;
    config.consenters.remove("o2");
    config.keys.remove("o2");
    world
}

#[test]
fn a_consenter_is_added_with_a_new_key_only_in_its_turn() {
    let mut world = with_returning_consenter();
    let config = &mut world.channels.get_mut("two").unwrap().config;
    config.keys.insert("o1".into(), "o1#1".into());

    assert_eq!(
        Case::of(world.clone()).ready(),
        ["replace the key of consenter o1: one"]
    );
    world.converge();
}

#[test]
fn a_consenter_that_a_channel_waits_for_gets_its_key_first() {
    let mut world = with_returning_consenter();
    assert_eq!(
        Case::of(world.clone()).ready(),
        [
            "add consenter o2: one",
            "replace the key of consenter o2: two"
        ]
    );
    world.converge();
}

#[test]
fn a_new_secret_is_no_reason_to_give_up_the_quorum() {
    let mut case = Case::new(|world| {
        world.files.renew("o0");
        world.apply_all();
        world.down.insert("o2".into());
    });
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_consenter_can_be_removed_before_it_has_got_its_new_key() {
    let mut case = Case::with_new_keys(&["o2"]);
    case.plan();
    let mut without = Case::new(|world| world.files.orderers = 2);
    without.observed.inventory.records = case.observed.inventory.records;
    assert!(without.plan().obstacles.is_empty());
}

#[test]
fn consenters_keep_their_secrets_while_the_channel_is_unknown() {
    let mut case = Case::with_new_keys(&["o0", "o1", "o2"]);
    case.observed.channels.clear();
    case.observed
        .nodes
        .values_mut()
        .for_each(|node| node.ledgers = Err(Error::NoRoute(String::new())));
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_revocation_waits_only_for_nodes_with_revoked_keys() {
    let mut case = Case::new(outdate);
    case.revoke("a");
    assert_eq!(case.ready(), ["update channel: one"]);
    case.input
        .desired
        .nodes
        .iter_mut()
        .find(|node| node.key.name == "a1")
        .unwrap()
        .tls_key_fingerprint = Some("new".into());
    assert_eq!(case.ready(), ["restart: o1"]);
}

#[test]
fn a_revocation_waits_for_a_node_with_only_a_new_signing_key() {
    let mut case = Case::new(outdate);
    case.revoke("a");
    case.input
        .facts
        .signing_keys
        .insert(key("a1"), "new".into());
    assert_eq!(case.ready(), ["restart: o1"]);
}

#[test]
fn a_peer_with_a_revoked_key_restarts_first_and_waits_for_no_endorsers() {
    let mut case = Case::new(|_| ());
    case.observed
        .inventory
        .records
        .values_mut()
        .for_each(|record| record.key_digests.clear());
    let mut ready = |outdated: &[&str], revoked: &str| {
        case.input.facts.nodes_with_revoked_key = [key(revoked)].into();
        for node in &case.input.desired.nodes {
            let workload = case.observed.workloads.get_mut(&node.key).unwrap();
            workload.pods[0].is_outdated = outdated.contains(&&*node.key.name);
        }
        case.ledger("a0")
            .chaincodes
            .values_mut()
            .for_each(|runnable| *runnable = Ok(Runnable::NoEndorsers));
        case.ready()
    };

    assert_eq!(ready(&["a0", "a1"], "a1"), ["restart: a1"]);
    assert_eq!(ready(&["a1"], "a1"), ["restart: a1"]);
    assert_eq!(ready(&["a1"], "none"), [""; 0]);
}

#[test]
fn without_recorded_keys_only_the_revocation_of_a_node_waits() {
    let mut case = Case::new(outdate);
    case.revoke("a");
    case.observed
        .inventory
        .records
        .values_mut()
        .for_each(|record| record.key_digests.clear());
    assert_eq!(case.ready(), ["update channel: one"]);
    case.input.facts.nodes_with_revoked_key.insert(key("a1"));
    assert_eq!(case.ready(), ["restart: o1"]);
}

#[test]
fn a_revocation_does_not_wait_for_the_signatures_of_others() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    case.input.limits.signer_msp_ids.remove("o");
    case.revoke("a");
    let plan = case.plan();
    assert_eq!(
        plan.ready_steps()
            .flat_map(|step| &step.details)
            .collect::<Vec<_>>(),
        ["+ /Channel/Application/a MSP revoked 1 of ca"]
    );
}

#[test]
fn older_files_need_consent_even_if_they_cannot_read_the_channel() {
    let mut case = Case::new(outdate);
    let org = case.input.desired.orgs[0].name.clone();
    case.input
        .facts
        .revocations
        .insert(org, ["1".into()].into());
    case.plan();
    case.input.facts.revocations.clear();
    case.observed.channels.clear();

    let plan = plan(&case.input, &case.observed);
    assert_eq!(
        plan.ready_steps().map(Step::label).collect::<Vec<_>>(),
        ["undo revocations: one"]
    );
    assert_eq!(plan.hazard_ids().len(), 1);
}

#[test]
fn the_administrator_is_never_locked_out() {
    let mut case = Case::running();
    let org = case.input.desired.orgs[0].name.clone();
    case.input.facts.locked_out_orgs.insert(org);
    assert_eq!(case.refusals(), [Code::RevokedButNeeded]);
}

#[test]
fn restored_peers_start_only_after_the_channel_has_the_new_keys() {
    let starts = |change: fn(&mut World)| {
        let mut case = Case::new(change);
        case.observed
            .workloads
            .get_mut(&key("a0"))
            .unwrap()
            .replicas = 0;
        case.observed
            .inventory
            .stopped_by_backup
            .insert(key("a0"), observed::Revision::default());
        case.ready().contains(&"start: a0".to_owned())
    };
    assert!(starts(|_| {}));
    assert!(!starts(|world| world.files.renew("o1")));
}

#[test]
fn only_a_person_changes_the_key_for_backups() {
    let mut case = Case::running();
    // Files without any key do not make the cluster forget it.
    for key in [Some("new"), None] {
        case.input.facts.backup_key = key.map(str::to_owned);
        assert!(plan(&case.input, &case.observed).hazard_ids().is_empty());
        case.plan();
    }
    case.input.facts.backup_key = Some("leaked".into());
    let plan = plan(&case.input, &case.observed);
    let step = plan.ready_steps().next().unwrap();
    assert_eq!(step.label(), "replace backup key: one");

    case.input
        .desired
        .allowed_hazards
        .insert(step.hazards[0].id.as_str().into());
    case.hand_to_operator();
    let of_agent = case.plan();
    assert_eq!(of_agent.ready_steps().count(), 0);
    assert_eq!(of_agent.obstacles[0].code, Code::NoConsent);
}

#[test]
fn a_dropped_ca_never_comes_back() {
    let mut case = Case::running();
    let old_files = case.input.desired.orgs[0].clone();
    let org = &mut case.input.desired.orgs[0];
    org.retired_cas
        .insert("ca".into(), RetiredCaFacts::default());
    org.ca_fingerprints.insert("new".into());
    let in_old_secret = CaRotation {
        former_ca_keys: ["ca".into()].into(),
        unfinished_ca_keys: BTreeSet::new(),
        stage: RotationStage::Trust,
    };
    let stage = |case: &Case| {
        Some(
            case.observed
                .inventory
                .advance_rotation(in_old_secret.clone())?
                .stage,
        )
    };
    assert_eq!(stage(&case), Some(RotationStage::Trust));
    case.plan();
    assert_eq!(stage(&case), Some(RotationStage::Switch));
    case.input.desired.orgs[0].ca_fingerprints.remove("ca");
    case.plan();
    assert_eq!(stage(&case), None);

    case.observed.ca_fingerprints_by_secret = [(key("msp"), ["ca".into()].into())].into();
    assert!(
        case.observed
            .has_outdated_secret(&case.input.desired, &case.input.desired.orgs[0])
    );
    assert_eq!(case.refusals(), []);
    case.input.desired.orgs[0] = old_files;
    assert_eq!(case.refusals(), [Code::OutdatedFiles]);
}
