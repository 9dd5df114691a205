//! No step takes away the last copy of private data, and none starts a rebuild that a purge breaks.

use super::*;
use fabkube_desired::CouchDbLocation;
use fabkube_reconcile::damage::reason_not_to_keep_store;
use fabkube_reconcile::observed::{
    CollectionId, PrivateLedger, StoreError, TransactionPlace, Writes,
};
use fabkube_reconcile::plan::check_emptying;
use fabkube_reconcile::progress::{self, RunState};

/// A running network in which only `holder` has one private write, before `edit`.
fn with_only_copy_at(holder: &str, edit: impl FnOnce(&mut World)) -> Case {
    let mut world = World::default();
    world.files.shares_data = true;
    world.converge();
    world.is_gossip_broken = true;
    world.write_private_data(holder, "one");
    world.tick(|| true);
    edit(&mut world);
    Case::of(world)
}

fn remove_a1(world: &mut World) {
    world.files.peers.insert("a", 1);
}

fn narrow_to_a(world: &mut World) {
    world.files.shares_data = false;
}

impl Case {
    fn private_ledger(&mut self, peer: &str) -> &mut PrivateLedger {
        let store = self.observed.private_data.stores.get_mut(&key(peer));
        store.unwrap().as_mut().unwrap().get_mut("one").unwrap()
    }

    fn fetch(&mut self, peers: &[&str]) {
        for peer in peers {
            let ledger = self.private_ledger(peer);
            for (collection, places) in std::mem::take(&mut ledger.missing) {
                let held = places.into_iter().map(|place| (place, Writes::Values));
                ledger.held.insert(collection, held.collect());
            }
        }
    }

    /// Says what each transaction of a peer has written.
    fn set_writes(&mut self, peer: &str, writes: Writes) {
        for held in self.private_ledger(peer).held.values_mut() {
            for old in held.values_mut() {
                *old = writes;
            }
        }
    }

    /// Lets peers have joined from a snapshot of all blocks so far.
    fn join_by_snapshot(&mut self, peers: &[&str]) {
        for peer in peers {
            let ledger = self.private_ledger(peer);
            ledger.snapshot_height = ledger.height;
        }
    }

    fn fail_to_read(&mut self, peer: &str, error: StoreError) {
        self.observed
            .private_data
            .stores
            .insert(key(peer), Err(error));
    }

    /// The help of the error for a possible loss.
    fn help_for_loss(&mut self) -> String {
        let problem = self.plan().private_data_problem("OPTIONS").unwrap();
        assert_eq!(problem.code, Code::PrivateDataLoss);
        problem.help.unwrap().text_without_options()
    }

    fn losses(&mut self) -> Vec<String> {
        let plan = self.plan();
        let hazards = plan.steps.iter().flat_map(|step| &step.hazards);
        hazards
            .filter(|hazard| hazard.id.as_str().starts_with("lose-private-data-"))
            .map(|hazard| hazard.harm.to_string())
            .collect()
    }

    fn fetching_peers(&mut self) -> Vec<String> {
        self.plan()
            .network_waits()
            .filter(|(_, reason)| reason.contains("fetching the private data of `prices`"))
            .map(|(step, _)| step.subject.clone())
            .collect()
    }

    /// The possible losses if `repair` deletes the private data of `a1`, and empties the `others`.
    fn losses_by_emptying_a1(&self, others: &[&str]) -> String {
        let peer = self.input.desired.node(&key("a1")).unwrap();
        let others: Vec<_> = others.iter().copied().map(key).collect();
        let others: Vec<_> = others.iter().collect();
        let losses = check_emptying(&self.input, &self.observed, peer, &others).losses;
        losses.iter().map(|loss| loss.harm.to_string()).collect()
    }

    fn reason_not_to_keep_a1(&self) -> Option<String> {
        let desired = &self.input.desired;
        let store = &self.observed.private_data.stores[&key("a1")];
        reason_not_to_keep_store(desired, desired.node(&key("a1")).unwrap(), store)
    }

    fn a1(&mut self) -> &mut fabkube_desired::DesiredNode {
        let nodes = &mut self.input.desired.nodes;
        nodes.iter_mut().find(|node| node.key == key("a1")).unwrap()
    }

    fn pass_seconds(&mut self, seconds: i64) {
        self.plan();
        self.observed.private_data.time += seconds;
    }
}

#[test]
fn a_peer_stays_until_the_remaining_members_have_its_data() {
    let mut case = with_only_copy_at("a1", remove_a1);
    assert_eq!(case.fetching_peers(), ["a0", "b0", "b1"]);
    assert!(case.ready().is_empty() && case.losses().is_empty());

    case.fetch(&["a0", "b0", "b1"]);
    assert_eq!(case.ready(), ["delete StatefulSet: a1"]);
    assert!(case.plan().private_data_problem("").is_none());
}

#[test]
fn a_peer_that_leaves_only_the_channel_waits_too() {
    let mut case = with_only_copy_at("a1", |_| {});
    case.a1().channels.clear();
    assert_eq!(case.ready(), [""; 0]);
    case.fetch(&["a0", "b0", "b1"]);
    assert_eq!(case.ready(), ["leave `one`: a1"]);
}

#[test]
fn emptying_a_peer_is_a_loss_unless_a_working_peer_has_a_copy_already() {
    let loss = "may lose private data of `prices` of `cc` in `one`: `a1` has 1 transaction, and no \
                remaining member is known to have a copy";
    let mut case = with_only_copy_at("a1", |_| {});
    assert_eq!(case.losses_by_emptying_a1(&[]), loss);

    case.fetch(&["b0"]);
    case.fail_to_read("b1", StoreError::KeepsChanging);
    assert_eq!(case.losses_by_emptying_a1(&[]), "");
    assert_eq!(case.losses_by_emptying_a1(&["b0"]), loss);

    case.observed.nodes.remove(&key("b0"));
    assert_eq!(case.losses_by_emptying_a1(&[]), loss);

    case.input.desired.channels.clear();
    assert!(
        case.losses_by_emptying_a1(&[])
            .contains("none of your peers stays")
    );
}

#[test]
fn emptying_a_peer_with_an_unreadable_store_is_a_possible_loss() {
    let mut case = Case::running();
    assert_eq!(case.losses_by_emptying_a1(&[]), "");
    case.fail_to_read("a1", StoreError::Unreadable("damaged".into()));
    assert!(
        case.losses_by_emptying_a1(&[])
            .contains("cannot check `a1` (damaged)")
    );
}

#[test]
fn an_emptied_peer_keeps_only_a_store_that_fabric_can_use_again() {
    fn purge(case: &mut Case, collection: &str) {
        let id = CollectionId::new("cc", collection);
        case.private_ledger("a1").purged.insert(id);
    }
    let reason_after = |change: fn(&mut Case)| {
        let mut case = with_only_copy_at("a1", |_| {});
        change(&mut case);
        case.reason_not_to_keep_a1()
    };
    assert_eq!(reason_after(|_| {}), None);
    assert_eq!(reason_after(|case| purge(case, "foreign")), None);
    let only_peer_of_org = |case: &mut Case| {
        case.a1().join_by = JoinBy::Snapshot;
        case.input
            .desired
            .nodes
            .retain(|node| node.key != key("a0"));
    };
    assert_eq!(reason_after(only_peer_of_org), None);

    let assert_reason = |change, part| assert!(reason_after(change).unwrap().contains(part));
    assert_reason(|case| purge(case, "prices"), "purged");
    assert_reason(|case| case.join_by_snapshot(&["a1"]), "from a snapshot");
    assert_reason(|case| case.a1().join_by = JoinBy::Snapshot, "joinBy");
    assert_reason(|case| case.a1().channels.clear(), "out of `one`");
    assert_reason(|case| case.private_ledger("a1").height = 0, "no entries");
    assert_reason(
        |case| case.fail_to_read("a1", StoreError::Unreadable("torn".into())),
        "torn",
    );
}

#[test]
fn only_a_wait_without_progress_ends_and_then_needs_consent() {
    let mut case = with_only_copy_at("a1", remove_a1);
    case.pass_seconds(170);
    case.fetch(&["b0", "b1"]);
    case.pass_seconds(170);
    assert_eq!(case.fetching_peers(), ["a0"]);

    case.pass_seconds(20);
    assert_eq!(case.ready(), ["delete StatefulSet: a1"]);
    assert_eq!(
        case.losses(),
        [
            "may lose private data of `prices` of `cc` in `one`: `a0` has stopped fetching it, and \
          lacks 1 transaction"
        ]
    );
}

#[test]
fn consent_to_a_removal_is_not_consent_to_a_later_loss() {
    let is_covered = |hazards: Vec<_>| {
        let consent = progress::Consent::Shown {
            plan: Box::default(),
            allows_destructive: true,
        };
        let mut update = Case::new(|world| world.files.batch_size = 1).plan();
        update.steps[0].hazards = hazards;
        let ending = RunState::default().record_plan_or_end(update, &consent);
        ending.is_none()
    };

    let mut case = with_only_copy_at("a1", remove_a1);
    let hazards = |case: &mut Case| case.plan().steps.remove(0).hazards;
    assert!(is_covered(hazards(&mut case)));
    case.pass_seconds(200);
    assert!(!is_covered(hazards(&mut case)));
}

#[test]
fn a_member_leaves_the_channel_only_after_the_others_have_its_data() {
    let mut case = with_only_copy_at("b0", |world| {
        narrow_to_a(world);
        world.files.peers.remove("b");
    });
    case.input.limits.signer_msp_ids.insert("b".into());
    assert_eq!(case.ready(), [""; 0]);
    case.fetch(&["a0", "a1"]);
    assert_eq!(case.ready(), ["update channel: one"]);
}

#[test]
fn data_that_the_leaver_lacks_or_that_has_no_values_holds_up_nothing() {
    let mut lacking = with_only_copy_at("b0", remove_a1);
    assert_eq!(lacking.ready(), ["delete StatefulSet: a1"]);

    let mut valueless = with_only_copy_at("a1", remove_a1);
    valueless.set_writes("a1", Writes::NoValues);
    assert_eq!(valueless.ready(), ["delete StatefulSet: a1"]);
    assert_eq!(valueless.losses(), [""; 0]);
    valueless.set_writes("a1", Writes::ValuesAndOtherPolicies);
    assert_eq!(valueless.ready(), [""; 0]);
}

#[test]
fn data_in_its_last_two_blocks_is_a_possible_loss_at_once() {
    let with_life = |block_to_live| {
        let mut case = with_only_copy_at("a1", |world| {
            remove_a1(world);
            world.add_block("one");
            world.add_block("one");
            world.tick(|| true);
        });
        case.collection().block_to_live = block_to_live;
        case
    };
    let waits_and_losses = |case: &mut Case| (case.fetching_peers().len(), case.losses().len());
    assert_eq!(waits_and_losses(&mut with_life(4)), (3, 0));
    assert_eq!(waits_and_losses(&mut with_life(3)), (0, 1));
    assert_eq!(waits_and_losses(&mut with_life(2)), (0, 1));
    assert_eq!(waits_and_losses(&mut with_life(1)), (0, 0));

    let mut case = with_life(2);
    assert!(case.help_for_loss().contains("two more blocks"));
    case.fetch(&["b0"]);
    assert_eq!(waits_and_losses(&mut case), (0, 0));
}

#[test]
fn a_peer_from_a_snapshot_is_a_copy_only_of_later_blocks() {
    let mut case = with_only_copy_at("a1", remove_a1);
    case.fetch(&["a0", "b0", "b1"]);
    case.join_by_snapshot(&["a0", "b0"]);
    assert_eq!(case.losses(), [""; 0]);

    case.join_by_snapshot(&["b1"]);
    assert!(case.losses()[0].contains("from later snapshots"));
    assert!(case.help_for_loss().contains("`joinBy: genesis`"));
    case.join_by_snapshot(&["a1"]);
    assert!(!case.help_for_loss().contains("`joinBy: genesis`"));

    // This snapshot ends just before the write.
    case.private_ledger("b1").snapshot_height -= 1;
    assert_eq!(case.losses(), [""; 0]);
    case.private_ledger("b1").held.clear();
    assert_eq!(case.fetching_peers(), ["b1"]);
}

#[test]
fn a_peer_that_will_join_from_a_snapshot_is_no_copy() {
    let mut case = with_only_copy_at("a1", |world| {
        remove_a1(world);
        world.volume("b1").heights.clear();
    });
    case.join_by_snapshot(&["a0", "b0"]);
    assert_eq!(case.losses(), [""; 0]);
    for node in &mut case.input.desired.nodes {
        node.join_by = JoinBy::Snapshot;
    }
    assert!(case.losses()[0].contains("from later snapshots"));
}

#[test]
fn a_policy_that_renews_the_life_of_a_key_is_a_possible_loss() {
    let mut case = with_only_copy_at("a1", remove_a1);
    case.fetch(&["a0", "b0", "b1"]);
    case.set_writes("a1", Writes::NoValues);
    case.collection().block_to_live = 100;
    assert!(case.losses()[0].contains("renewed the life"));
}

#[test]
fn leaving_a_dropped_channel_is_a_possible_loss_if_it_has_private_data() {
    let mut case = with_only_copy_at("a1", |_| {});
    case.input
        .desired
        .channels
        .retain(|channel| channel.name != "one");
    for node in &mut case.input.desired.nodes {
        node.channels.retain(|name| name != "one");
    }
    let losses = case.losses();
    assert!(
        losses.len() == 1 && losses[0].contains("none of your peers"),
        "{losses:?}"
    );

    case.observed.private_data.stores.remove(&key("b0"));
    assert_eq!(case.plan().unread_stores, [key("b0")].into());
    assert_eq!(case.losses().len(), 2);
}

#[test]
fn peers_from_snapshots_can_hide_the_copy_of_a_later_holder() {
    let losses = |snapshot_peers: &[&str]| {
        let mut case = with_only_copy_at("a1", remove_a1);
        case.chaincode().committed.as_mut().unwrap().sequence = Some(2);
        case.fetch(&["a0", "b0", "b1"]);
        case.join_by_snapshot(snapshot_peers);
        case.losses().len()
    };
    assert_eq!(losses(&["a0"]), 1);
    assert_eq!(losses(&["b0", "b1"]), 0);
}

#[test]
fn consent_to_one_cause_of_a_loss_does_not_cover_another() {
    let mut stalled = with_only_copy_at("a1", remove_a1);
    stalled.pass_seconds(200);
    let mut snapshots = with_only_copy_at("a1", remove_a1);
    snapshots.join_by_snapshot(&["a0", "b0", "b1"]);
    assert_ne!(stalled.hazards(), snapshots.hazards());
}

#[test]
fn a_store_that_keeps_changing_is_waited_for_and_is_no_loss() {
    for peer in ["a1", "a0"] {
        let mut case = with_only_copy_at("a1", remove_a1);
        case.fetch(&["a0", "b0", "b1"]);
        case.join_by_snapshot(&["b0", "b1"]);
        case.fail_to_read(peer, StoreError::KeepsChanging);
        case.pass_seconds(1000);
        assert!(case.ready().is_empty() && case.losses().is_empty());
    }

    let mut narrowing = with_only_copy_at("b0", narrow_to_a);
    narrowing.fetch(&["a0", "a1"]);
    narrowing.fail_to_read("b0", StoreError::KeepsChanging);
    assert!(narrowing.ready().is_empty() && narrowing.losses().is_empty());
}

#[test]
fn a_restart_of_a_holder_is_a_loss_only_if_it_never_ends() {
    let mut case = with_only_copy_at("b0", narrow_to_a);
    case.fetch(&["a0", "a1"]);
    case.observed.workloads.get_mut(&key("b0")).unwrap().pods[0].state =
        observed::PodState::Starting;
    case.fail_to_read("b0", StoreError::Unreadable("it does not run".into()));
    assert!(case.ready().is_empty() && case.losses().is_empty());
    case.pass_seconds(200);
    assert!(case.losses()[0].contains("cannot check `b0`"));
}

#[test]
fn a_joined_channel_without_entries_is_a_possible_loss() {
    let mut case = with_only_copy_at("a1", remove_a1);
    *case.private_ledger("a1") = PrivateLedger::default();
    assert_eq!(case.ready(), ["delete StatefulSet: a1"]);
    assert!(case.losses()[0].contains("has no entries"));
}

#[test]
fn an_implicit_collection_needs_a_peer_of_its_own_org() {
    let with_implicit_data = |chaincode, edit: fn(&mut World)| {
        let mut case = Case::new(edit);
        let place = TransactionPlace { block: 1, index: 0 };
        let collection = CollectionId::new(chaincode, "_implicit_org_b");
        case.private_ledger("b1").held = [(collection, [(place, Writes::Values)].into())].into();
        case
    };
    let remove_b1 = |world: &mut World| _ = world.files.peers.insert("b", 1);
    let plan = with_implicit_data("cc", remove_b1).plan();
    assert!(
        plan.network_waits()
            .map(|(step, _)| &step.subject)
            .eq(["b0"])
    );
    assert!(
        with_implicit_data("_lifecycle", remove_b1)
            .plan()
            .has_ready_steps()
    );

    let losses = with_implicit_data("cc", |world| _ = world.files.peers.remove("b")).losses();
    assert!(losses[0].contains("`_implicit_org_b`") && losses[0].contains("no remaining member"));
}

#[test]
fn an_unreadable_leaver_needs_consent() {
    let mut case = with_only_copy_at("a1", remove_a1);
    case.fail_to_read("a1", StoreError::Unreadable("it does not run".into()));
    assert_eq!(case.ready(), ["delete StatefulSet: a1"]);
    assert!(case.losses()[0].contains("cannot check `a1` (it does not run)"));
}

#[test]
fn stores_are_read_only_for_such_steps_and_holders_first() {
    let unread_stores = |case: &mut Case, read_peers: &[&str]| {
        let stores = &mut case.observed.private_data.stores;
        stores.retain(|peer, _| read_peers.contains(&peer.name.as_str()));
        let peers = case.plan().unread_stores.into_iter();
        peers.map(|peer| peer.name).collect::<Vec<_>>()
    };
    assert_eq!(
        unread_stores(&mut with_only_copy_at("a1", outdate), &[]),
        [""; 0]
    );
    assert_eq!(unread_stores(&mut Case::new(remove_a1), &["a1"]), [""; 0]);

    let mut case = with_only_copy_at("a1", remove_a1);
    assert_eq!(unread_stores(&mut case, &["a1"]), ["a0", "b0", "b1"]);
    assert_eq!(unread_stores(&mut case, &[]), ["a1"]);
}

#[test]
fn a_member_leaves_a_collection_only_after_the_others_have_its_data() {
    let mut case = with_only_copy_at("b0", narrow_to_a);
    assert_eq!(case.fetching_peers(), ["a0", "a1"]);
    assert_eq!(case.ready(), [""; 0]);
    case.fetch(&["a0", "a1"]);
    assert!(case.ready()[0].starts_with("approve"));

    case.hand_to_operator();
    assert_eq!(case.ready(), [""; 0]);
    assert_eq!(case.plan().obstacles[0].code, Code::UncheckedPrivateData);
}

#[test]
fn a_member_of_another_company_leaves_only_after_our_peers_have_all_blocks() {
    let mut case = with_only_copy_at("b0", narrow_to_a);
    for peer in ["b0", "b1"] {
        case.observed.workloads.get_mut(&key(peer)).unwrap().msp_id = None;
    }
    case.fetch(&["a0", "a1"]);
    assert_eq!(case.fetching_peers(), [""; 0]);
    case.private_ledger("a1").height -= 1;
    assert_eq!(case.fetching_peers(), ["a1"]);

    case.private_ledger("a1").height += 1;
    case.join_by_snapshot(&["a0"]);
    assert_eq!(case.losses(), [""; 0]);
    case.join_by_snapshot(&["a1"]);
    assert!(case.losses()[0].contains("from later snapshots"));
}

#[test]
fn a_member_stays_in_the_channel_while_its_collections_are_unknown() {
    let mut case = with_only_copy_at("a0", |world| _ = world.files.peers.remove("b"));
    let channel = case.observed.channels.get_mut("one").unwrap();
    channel.chaincodes.clear();
    let plan = case.plan();
    let mut reasons = plan.network_waits().map(|(_, reason)| reason);
    assert!(reasons.any(|reason| reason.contains("private data can be checked")));
}

#[test]
fn a_remaining_member_that_cannot_be_checked_is_named() {
    let mut case = with_only_copy_at("a1", remove_a1);
    case.fetch(&["a0", "b0", "b1"]);
    case.fail_to_read("b0", StoreError::Unreadable("a file is damaged".into()));
    assert!(case.losses()[0].contains("cannot check `b0`"));
}

#[test]
fn a_collection_with_data_changes_hands_in_two_steps() {
    let hand_over = |has_data| {
        let mut case = Case::new(|world| {
            if has_data {
                world.write_private_data("a0", "one");
                world.tick(|| true);
            }
        });
        let policy = case.collection().member_orgs_policy.as_mut().unwrap();
        policy.signature_policy.as_mut().unwrap().identities[0].principal = vec![10, 1, b'b'];
        case.refusals()
    };
    assert_eq!(hand_over(true), [Code::CollectionChangesHands]);
    assert_eq!(hand_over(false), []);
}

#[test]
fn even_a_later_run_waits_for_the_private_data_of_a_snapshot_peer() {
    let mut joining = with_only_copy_at("a0", |world| world.volume("a1").heights.clear());
    for node in &mut joining.input.desired.nodes {
        node.join_by = JoinBy::Snapshot;
    }
    joining.plan();

    let mut case = with_only_copy_at("a0", |_| {});
    assert!(case.plan().is_empty());
    case.observed.inventory.records = joining.observed.inventory.records;
    assert_eq!(case.fetching_peers(), ["a1"]);

    // Fabric may never give it a key whose policy was changed last.
    for writes in [Writes::NoValues, Writes::ValuesAndOtherPolicies] {
        case.set_writes("a0", writes);
        assert_eq!(plan(&case.input, &case.observed).network_waits().count(), 0);
    }
    case.set_writes("a0", Writes::Values);

    case.pass_seconds(200);
    let stalled_plan = plan(&case.input, &case.observed);
    assert_eq!(stalled_plan.warnings[0].code, Code::SnapshotPeerLacksData);
    assert!(!stalled_plan.has_destructive_steps());

    case.fetch(&["a1"]);
    assert!(case.plan().is_empty());
    assert!(
        case.observed.inventory.records["one"]
            .snapshot_peers
            .is_empty()
    );
}

#[test]
fn a_peer_gets_another_database_only_if_its_blocks_have_no_purge() {
    let refusals = |purged_channels: Option<&[&str]>| {
        let mut case = Case::running();
        let workload = case.observed.workloads.get_mut(&key("a0")).unwrap();
        workload.pods[0].is_running = true;
        workload.pods[0].state_database = Some("leveldb".into());
        assert_eq!(case.refusals(), []);

        for node in &mut case.input.desired.nodes {
            node.couchdb = Some(CouchDbLocation::InPod);
        }
        if let Some(channels) = purged_channels {
            let channels = channels.iter().map(ToString::to_string).collect();
            let private_data = &mut case.observed.private_data;
            private_data.purged_channels.insert(key("a0"), channels);
        }
        case.refusals()
    };
    assert_eq!(refusals(Some(&[])), []);
    assert_eq!(refusals(Some(&["one"])), [Code::PurgeBreaksRebuild]);
    assert_eq!(refusals(None), [Code::UncheckedPrivateData]);
}
