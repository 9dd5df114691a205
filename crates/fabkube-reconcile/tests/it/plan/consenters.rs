//! The quorum, in the rare cases that few random histories reach.

use super::*;
use fabkube_channel::ConsenterEntry;
use fabkube_network::CreatedBy;
use fabkube_reconcile::observed::PodState;
use fabkube_reconcile::quorum::{Quorum, Vote};

const NOTHING: [&str; 0] = [];
const REMOVAL: [&str; 1] = ["remove consenter o2: one"];
const JOIN: [&str; 1] = ["join `one`: o2"];

/// A running network with this many orderers, of which some have lost their ledger.
fn emptied(orderers: usize, empty: &[&str], change: impl FnOnce(&mut World)) -> Case {
    let mut world = World::default();
    world.files.orderers = orderers;
    world.converge();
    for node in empty {
        world.volumes.get_mut(*node).unwrap().heights.clear();
    }
    change(&mut world);
    Case::of(world)
}

fn set_height(world: &mut World, height: u64) {
    world.channels.get_mut("one").unwrap().height = height;
    let ledgers = world
        .volumes
        .values_mut()
        .flat_map(|volume| volume.heights.values_mut());
    ledgers.for_each(|ledger_height| *ledger_height = height);
}

fn forget_orderers(world: &mut World) {
    world.records.get_mut("one").unwrap().orderers.clear();
}

fn make_bft(world: &mut World) {
    world.files.consensus = OrdererType::Bft;
    world.channels.get_mut("one").unwrap().config.consensus = OrdererType::Bft;
}

fn consenter(name: &str) -> SettingKey {
    SettingKey::new(&["Orderer"], SettingPart::Consenter(name.into()))
}

impl Case {
    fn shared(mut self) -> Self {
        self.input.desired.channels[0]
            .external_msp_ids
            .insert("x".into());
        self
    }

    /// Gives an orderer to an org that this run does not act for.
    fn without_rights_to(mut self, name: &str) -> Self {
        self.input
            .desired
            .nodes
            .iter_mut()
            .find(|node| node.key.name == name)
            .unwrap()
            .org = "p".into();
        self.input.limits.orgs = Some(["o", "a", "b"].map(Into::into).into());
        self
    }

    fn step(&mut self, title: &str) -> Option<Step> {
        self.plan()
            .steps
            .into_iter()
            .find(|step| step.title.starts_with(title))
    }

    fn has_lost_quorum(&mut self) -> bool {
        let plan = self.plan();
        let is_reported = matches!(&plan.obstacles[..], [only] if only.code == Code::Damage);
        is_reported && plan.ready_steps().next().is_none()
    }

    fn waits_for_quorum(&mut self, title: &str) -> bool {
        let wait = self.step(title).unwrap().wait;
        matches!(wait, Some(Wait::Network(reason)) if reason.contains("too few"))
    }
}

#[test]
fn only_a_ready_consenter_with_all_blocks_is_reliable() {
    let has = |vote, change: fn(&mut Case)| {
        let mut case = Case::running();
        change(&mut case);
        let quorum = Quorum::new(
            case.input.scope(),
            &case.observed,
            &case.input.desired.channels[0],
            None,
        );
        quorum
            .consenters_with(vote)
            .any(|node| node.key.name == "o1")
    };
    assert!(has(Vote::Reliable, |_| {}));
    assert!(has(Vote::Missing, |case| case
        .ledger("o1")
        .is_passive_orderer = true));
    assert!(has(Vote::Doubtful, |case| case.ledger("o1").height -= 1));
    assert!(has(Vote::Doubtful, |case| case
        .observed
        .workloads
        .get_mut(&key("o1"))
        .unwrap()
        .pods[0]
        .state = PodState::NotReady));
    assert!(has(Vote::Doubtful, |case| case
        .observed
        .nodes
        .get_mut(&key("o1"))
        .unwrap()
        .credentials_error =
        Some(String::new())));
}

#[test]
fn without_a_record_only_a_channel_in_use_has_lost_consenters() {
    let unrecorded = |empty, height| {
        emptied(3, empty, |world| {
            forget_orderers(world);
            set_height(world, height);
        })
    };
    assert_eq!(unrecorded(&["o2"], 1).ready(), REMOVAL);
    assert_eq!(unrecorded(&["o2"], 2).shared().ready(), JOIN);
    assert!(unrecorded(&["o1", "o2"], 2).has_lost_quorum());

    let mut young = unrecorded(&["o1", "o2"], 1);
    assert_eq!(young.ready(), ["join `one`: o1", "join `one`: o2"]);
    assert_eq!(young.observed.inventory.records["one"].orderers.len(), 1);
}

#[test]
fn a_silent_consenter_stays_as_it_is_in_the_record() {
    let is_recorded = |before: fn(&mut World)| {
        let mut case = emptied(3, &[], |world| {
            before(world);
            world.unreachable.insert("o1".into());
        });
        case.plan();
        case.observed.inventory.records["one"]
            .orderers
            .contains("o1")
    };
    assert!(is_recorded(|_| {}) && !is_recorded(forget_orderers));
}

#[test]
fn a_lost_consenter_is_only_removed_if_it_can_be_added_again() {
    let lost = || emptied(3, &["o2"], |_| {});
    assert_eq!(lost().shared().ready(), REMOVAL);
    assert_eq!(lost().hazards(), NOTHING);
    assert!(!lost().first().interrupts_clients && lost().plan().obstacles.is_empty());

    let mut with_system_channel = lost();
    with_system_channel.input.desired.channels[0].created_by = CreatedBy::SystemBlock;
    for mut case in [
        with_system_channel,
        lost().without_rights_to("o2"),
        emptied(3, &["o1", "o2"], |_| {}),
        emptied(4, &["o2"], make_bft),
    ] {
        assert!(case.step("remove").is_none());
    }
}

#[test]
fn empty_consenters_never_form_a_quorum_of_their_own() {
    let at = |height| emptied(3, &["o1", "o2"], |world| set_height(world, height));
    assert!(at(2).has_lost_quorum());
    assert!(at(1).shared().has_lost_quorum());
    assert_eq!(at(1).ready().len(), 2);
    assert!(emptied(4, &["o1", "o2"], make_bft).has_lost_quorum());

    // This peer may have more blocks.
    let mut unsure = emptied(3, &["o1", "o2"], |world| {
        set_height(world, 1);
        world.unreachable.insert("a0".into());
    });
    assert!(unsure.ready().is_empty() && unsure.plan().obstacles.is_empty());
}

#[test]
fn only_raft_waits_for_all_consenters_before_an_empty_one_joins() {
    let with_silent = |change: fn(&mut World)| {
        emptied(5, &["o2"], |world| {
            change(world);
            world.unreachable.insert("o1".into());
        })
    };
    assert_eq!(with_silent(make_bft).ready(), JOIN);
    assert_eq!(with_silent(forget_orderers).shared().ready(), NOTHING);
    assert_eq!(
        with_silent(forget_orderers).without_rights_to("o1").ready(),
        JOIN
    );
}

#[test]
fn one_of_two_consenters_rejoins_if_the_other_has_all_blocks_and_does_not_lead() {
    let lost = || emptied(2, &["o1"], |_| {});
    assert_eq!(lost().ready(), ["join `one`: o1"]);
    let mut led = lost();
    let mut incomplete = lost();
    led.ledger("o0").is_leader = Some(true);
    assert_eq!(led.ready(), NOTHING);
    incomplete.ledger("o0").height -= 1;
    assert!(incomplete.has_lost_quorum());
}

/// The files add orderers, which follow the channel and have all its blocks.
fn with_followers(from: usize, to: usize, down: &[&str]) -> Case {
    emptied(from, &[], |world| {
        world.files.orderers = to;
        world.apply_all();
        for number in from..to {
            world
                .volumes
                .get_mut(&format!("o{number}"))
                .unwrap()
                .heights
                .insert("one".into(), 1);
        }
        world.tick(|| true);
        world.down.extend(down.iter().map(ToString::to_string));
    })
}

#[test]
fn a_follower_is_added_when_it_works_and_the_others_are_the_new_quorum() {
    let is_ready = |case: &mut Case| case.ready() == ["add consenter o3: one"];
    let mut case = with_followers(3, 4, &[]);
    assert!(is_ready(&mut case) && !case.step("add").unwrap().interrupts_clients);
    assert!(
        case.observed.inventory.records["one"]
            .goal_heights
            .keys()
            .eq(["o3"])
    );
    case.ledger("o3").height -= 1;
    assert!(!is_ready(&mut case));

    let mut case = with_followers(3, 4, &[]);
    case.observed.workloads.get_mut(&key("o3")).unwrap().pods[0].state = PodState::NotReady;
    assert!(!is_ready(&mut case));
    assert!(with_followers(3, 4, &["o1"]).waits_for_quorum("add"));
    assert!(!with_followers(4, 5, &["o1"]).waits_for_quorum("add"));
}

#[test]
fn only_the_second_consenter_interrupts_clients() {
    let plan = with_followers(1, 3, &[]).plan();
    let additions = plan
        .steps
        .iter()
        .filter(|step| step.title.starts_with("add"));
    assert!(
        additions
            .map(|step| step.interrupts_clients)
            .eq([true, false])
    );
}

/// The files keep an orderer, but not as a consenter.
fn demoted(orderers: usize, name: &str, down: &[&str]) -> Case {
    let mut case = emptied(orderers, &[], |world| {
        world.down.extend(down.iter().map(ToString::to_string));
    });
    case.comparison().wanted.remove(&consenter(name));
    case
}

#[test]
fn a_consenter_is_removed_if_the_others_are_the_new_quorum() {
    assert!(demoted(3, "o2", &["o1"]).waits_for_quorum("remove"));
    assert_eq!(demoted(3, "o2", &["o2"]).ready(), REMOVAL);
    assert_eq!(demoted(4, "o2", &["o1"]).ready(), REMOVAL);
    assert!(demoted(3, "o0", &[]).first().interrupts_clients);

    assert!(demoted(2, "o0", &["o1"]).waits_for_quorum("remove"));
    let mut gone = emptied(3, &[], |world| {
        world.files.orderers = 2;
        world.down.insert("o2".into());
    });
    assert!(!gone.waits_for_quorum("remove"));

    // The leader has not counted the others yet.
    let mut case = demoted(3, "o2", &[]);
    for orderer in ["o0", "o1", "o2"] {
        case.ledger(orderer).active_consenters = Some(1);
    }
    assert_eq!(case.ready(), REMOVAL);
}

#[test]
fn a_dropped_consenter_that_is_gone_does_not_wait_for_restarts() {
    let mut world = World::default();
    world.converge();
    world.workloads.remove("o2");
    world.files.orderers = 2;
    world.files.setting += 1;
    world.converge();
}

#[test]
fn of_two_dropped_consenters_the_one_without_a_vote_is_removed() {
    let faults: [fn(&mut World); 2] = [
        |world| world.down.extend(["o2".to_owned()]),
        |world| {
            // The run ends when the record and the channel have the new key, but the pod does not.
            world.files.renew("o2");
            for _ in 0..2 {
                for step in world.plan().ready_steps() {
                    world.execute(&step.action, Consent::Withheld);
                }
            }
        },
    ];
    for fault in faults {
        let mut world = World::default();
        world.converge();
        fault(&mut world);
        world.files.orderers = 1;

        assert!(Case::of(world.clone()).waits_for_quorum("remove consenter o1"));
        world.converge();
    }
}

#[test]
fn a_working_consenter_stays_until_its_successor_votes() {
    let wait = |down: &[&str]| {
        let mut case = with_followers(3, 4, down);
        case.comparison().wanted.remove(&consenter("o2"));
        case.ledger("o3").height = 0;
        case.step("remove").unwrap().wait
    };
    assert_eq!((wait(&[]), wait(&["o2"])), (Some(Wait::EarlierSteps), None));
}

#[test]
fn a_consenter_changes_its_address_only_while_all_work() {
    let moved = |down: &[&str]| {
        let mut case = emptied(3, &[], |world| {
            world.down.extend(down.iter().map(ToString::to_string));
        });
        case.comparison()
            .wanted
            .get_mut(&consenter("o2"))
            .unwrap()
            .digest = "new".into();
        case.ready()
    };
    assert_eq!(
        (moved(&[]), moved(&["o1"])),
        (vec!["change consenter o2: one".to_owned()], vec![])
    );
}

#[test]
fn a_removed_orderer_is_named_after_its_stateful_set() {
    let mut case = Case::new(|world| world.files.orderers = 2);
    let removed = case.comparison().running.get_mut(&consenter("o2")).unwrap();
    removed.content = SettingContent::Consenter(ConsenterEntry {
        address: "o2.fabric.svc:7050".into(),
        ..ConsenterEntry::default()
    });
    let step = case.step("remove").unwrap();
    assert!(
        step.title == "remove consenter o2" && step.interrupts_clients,
        "{step:?}"
    );
}

#[test]
fn an_orderer_is_deleted_without_waiting_once_no_channel_has_its_org() {
    let mut case = Case::new(|world| world.files.orderers = 2);
    for (msp_id, is_ready) in [("a", false), ("expelled", true)] {
        case.observed.workloads.get_mut(&key("o2")).unwrap().msp_id = Some(msp_id.into());
        let ready = case.ready();
        let deletions: Vec<_> = ready
            .iter()
            .filter(|label| label.starts_with("delete"))
            .collect();
        assert_eq!(
            deletions == ["delete StatefulSet: o2"],
            is_ready,
            "{ready:?}"
        );
    }
}

#[test]
fn a_consenter_stays_until_peers_know_another_orderer() {
    let mut case = emptied(5, &[], |world| world.files.orderers = 4);
    // While a consenter joins, the update of the addresses waits.
    case.ledger("o1").is_passive_orderer = true;
    assert!(case.step("remove consenter").unwrap().wait.is_none());

    for (key, setting) in &mut case.comparison().wanted {
        if key.is_orderer_addresses() {
            setting.content = SettingContent::Addresses(["new".into()].into());
        }
    }
    assert!(case.step("remove consenter").unwrap().wait.is_some());
}

#[test]
fn an_orderer_that_only_crypto_config_drops_is_refused() {
    let incomplete_edit = || {
        Case::new(|world| {
            world.files.orderers = 2;
            world.files.forgotten_consenters = 1;
        })
    };
    assert_eq!(incomplete_edit().refusals(), [Code::ChangeNotPermitted]);

    // With `addressing: domain`, only the deployed hosts say where an address leads.
    let mut case = incomplete_edit();
    for setting in case.comparison().running.values_mut() {
        if let SettingContent::Consenter(consenter) = &mut setting.content {
            consenter.address = consenter
                .address
                .replace("o2.fabric.o2", "o2.example.com:7050");
        }
    }
    assert_eq!(case.refusals(), []);
    let lines = vec!["o2.example.com o2.fabric.svc".to_owned()];
    case.observed
        .inventory
        .recorded_hosts
        .insert("fabric".into(), lines);
    assert_eq!(case.refusals(), [Code::ChangeNotPermitted]);

    let mut handed_over = incomplete_edit();
    let objects = &mut handed_over.observed.inventory.objects;
    objects.remove(&files::object("o2"));
    assert_eq!(handed_over.refusals(), []);
}

#[test]
fn a_consenter_is_kept_although_no_node_of_the_files_has_its_channel() {
    let mut case = Case::new(|world| {
        world.files.orderers = 2;
        world.files.forgotten_consenters = 1;
    });
    let comparison = case.comparison().clone();
    let genesis = case.input.channels.genesis.get_mut("one").unwrap();
    genesis.comparison = Some(comparison);
    case.observed.channels.get_mut("one").unwrap().comparison = None;
    assert_eq!(case.refusals(), [Code::ChangeNotPermitted]);
}

/// A channel that has lost an orderer, and a `peer` that lacks the block that says so.
fn with_stuck_peer(peer: &str) -> Case {
    let mut case = Case::running();
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    record.endpoints.insert("a former orderer".into());
    for (name, workload) in &mut case.observed.workloads {
        workload.pods[0].uid = name.to_string();
    }
    case.ledger(peer).height -= 1;
    case
}

#[test]
fn a_stuck_peer_restarts_before_the_others_also_if_it_has_joined_since_its_start() {
    for has_joined_since_start in [false, true] {
        let mut case = with_stuck_peer("a1");
        case.ledger("a1").has_joined_since_start = has_joined_since_start;
        let channel = case.observed.channels.get_mut("one").unwrap();
        channel.peers_that_can_catch_up.insert(key("a1"));
        assert!(case.ready().contains(&"restart: a1".to_owned()));
    }
}

#[test]
fn a_peer_that_waits_at_a_former_orderer_restarts_and_again_when_it_has_caught_up() {
    let mut case = with_stuck_peer("a0");
    let restarts = |case: &mut Case| case.ready().contains(&"restart: a0".to_owned());
    assert!(!restarts(&mut case), "its blocks name no remaining orderer");

    let channel = case.observed.channels.get_mut("one").unwrap();
    channel.peers_that_can_catch_up.insert(key("a0"));
    assert!(restarts(&mut case));

    // The gateway of the new pod has started with the old configuration.
    case.observed.workloads.get_mut(&key("a0")).unwrap().pods[0].uid = "second".into();
    assert!(!restarts(&mut case));
    case.ledger("a0").height += 1;
    assert!(restarts(&mut case));

    case.observed.workloads.get_mut(&key("a0")).unwrap().pods[0].uid = "third".into();
    assert!(!restarts(&mut case));
}
