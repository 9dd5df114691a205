//! What real networks have taught about joins, definitions, updates and restarts.

use super::*;
use fabkube_network::Lifecycle;
use fabkube_reconcile::action::LifecycleCall;
use fabkube_reconcile::observed::{ObservedLedger, PodState};

impl Case {
    pub(crate) fn ledger(&mut self, node: &str) -> &mut ObservedLedger {
        let node = self.observed.nodes.get_mut(&key(node)).unwrap();
        let ledgers = node.ledgers.as_mut().unwrap();
        ledgers.get_mut("one").unwrap().as_mut().unwrap()
    }

    fn lose_leader(&mut self) {
        for orderer in ["o0", "o1", "o2"] {
            let ledger = self.ledger(orderer);
            ledger.has_leader = Some(false);
            ledger.is_leader = Some(false);
        }
    }

    /// The first step that changes the network.
    pub(crate) fn first(&mut self) -> Step {
        self.plan().changes().next().unwrap().clone()
    }
}

/// Deploys the servers of version 2, and installs their packages.
pub(super) fn upgrade(world: &mut World) {
    world.files.version = 2;
    let prepares = |step: &&Step| matches!(step.action, Action::Apply(_) | Action::Install { .. });
    for _ in 0..3 {
        let plan = world.plan();
        plan.ready_steps()
            .filter(prepares)
            .for_each(|step| _ = world.execute(&step.action, Consent::Withheld));
        world.tick(|| true);
    }
}

/// Approves version 2 for some orgs.
pub(super) fn approve(world: &mut World, orgs: &[&str]) {
    upgrade(world);
    for step in world.plan().steps {
        if step.title.starts_with("approve") && orgs.contains(&&*step.subject) {
            world.execute(&step.action, Consent::Withheld);
        }
    }
    world.tick(|| true);
}

#[test]
fn an_orderer_joins_with_the_newest_configuration() {
    let mut case = Case::new(|world| {
        world.files.orderers = 4;
        world.apply_all();
        world.tick(|| true);
    });
    let action = case.plan().ready_steps().next().unwrap().action.clone();
    assert!(
        matches!(
            action,
            Action::Join {
                from: JoinSource::ConfigBlock(_),
                ..
            }
        ),
        "{action:?}"
    );
}

#[test]
fn a_peer_without_block_0_is_not_foreign() {
    let mut case = Case::running();
    case.input
        .channels
        .genesis
        .get_mut("one")
        .unwrap()
        .data_hash = vec![1];
    case.ledger("a0").genesis_data_hash = Some(vec![1]);
    case.ledger("a1").genesis_data_hash = None;
    assert!(case.plan().is_empty());
}

#[test]
fn an_update_comes_from_the_highest_ledger() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    case.ledger("o0").height = 1;
    let action = case.first().action;
    assert!(
        matches!(&action, Action::UpdateConfig { source, .. } if source.name != "o0"),
        "{action:?}"
    );
}

#[test]
fn only_orgs_in_the_policy_sign() {
    assert_eq!(
        Case::new(|world| world.files.batch_size = 1)
            .first()
            .signers,
        ["o"]
    );
}

#[test]
fn update_is_not_resent_after_a_lost_response() {
    let mut case = Case::new(|world| {
        world.files.batch_size = 1;
        for _ in 0..2 {
            let plan = world.plan();
            plan.ready_steps()
                .for_each(|step| _ = world.execute(&step.action, Consent::Withheld));
            world.tick(|| true);
        }
    });
    assert!(case.plan().is_empty());
}

#[test]
fn a_channel_without_a_quorum_does_not_stop_another() {
    let mut case = Case::new(|world| {
        world.files.channels.insert("two");
        world.converge();
        world.files.batch_size = 1;
    });
    case.lose_leader();
    assert_eq!(case.ready(), ["update channel: two"]);
}

#[test]
fn the_commit_waits_for_all_servers() {
    let approved = |world: &mut World| approve(world, &["a", "b"]);
    assert_eq!(
        Case::new(approved).ready(),
        ["commit `cc` 2 as sequence 2: one"]
    );
    let mut case = Case::new(|world| {
        approved(world);
        world.down.insert("b-2".into());
    });
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_peer_that_lacks_the_approval_does_not_endorse() {
    let mut case = Case::new(|world| approve(world, &["a", "b"]));
    case.ledger("a0").height -= 1;
    let Action::CallLifecycle { endorsers, .. } = case.first().action else {
        panic!();
    };
    assert_eq!(endorsers, [key("a1"), key("b0")]);
}

#[test]
fn another_package_is_approved_again() {
    let mut case = Case::running();
    let approved = case.chaincode().approvals_by_org.get_mut("a").unwrap();
    approved.current.as_mut().unwrap().source = None;
    assert_eq!(case.ready(), ["approve `cc` 1 in `one` as sequence 1: a"]);
}

#[test]
fn the_approval_of_a_new_member_is_foreseen() {
    let plan = Case::new(|world| _ = world.files.peers.insert("c", 1)).plan();
    let approval = "approve `cc` 1 in `one` as sequence 1: c";
    assert!(plan.changes().any(|step| step.label() == approval));
}

#[test]
fn a_member_without_the_package_approves_too() {
    let mut case = Case::new(upgrade);
    let packages = case.input.facts.packages.get_mut("one").unwrap();
    packages.get_mut("cc").unwrap().remove("b");
    assert!(
        case.ready()
            .iter()
            .any(|label| label.starts_with("approve") && label.ends_with(": b"))
    );
}

#[test]
fn chaincode_is_initialized_only_if_required() {
    let ready = |answer| {
        let mut case = Case::running();
        case.chaincode().is_initialized = Some(answer);
        case.ready()
    };
    assert_eq!(ready(Ok(false)), ["initialize `cc` 1: one"]);
    assert_eq!(ready(Ok(true)), [""; 0]);
    assert_eq!(ready(Err(Error::Connection(String::new()))), [""; 0]);
}

#[test]
fn only_a_chaincode_without_data_gets_its_init_arguments() {
    let call = |change: fn(&mut observed::ObservedChaincode)| {
        let mut case = Case::running();
        case.chaincode().is_initialized = Some(Ok(false));
        // It has not reached this sequence yet.
        case.input.desired.channels[0].chaincodes[0]
            .definition
            .sequence = 3;
        change(case.chaincode());
        match case.first().action {
            Action::CallLifecycle { call, .. } => call,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(call(|_| {}), LifecycleCall::Init);
    assert_eq!(
        call(|chaincode| chaincode.is_instantiated = true),
        LifecycleCall::Reinit
    );
    let second = |chaincode: &mut observed::ObservedChaincode| {
        chaincode.committed.as_mut().unwrap().sequence = Some(2);
    };
    assert_eq!(call(second), LifecycleCall::Reinit);
}

#[test]
fn an_upgrade_that_calls_init_needs_its_own_arguments() {
    let refusals = |mut case: Case, change: fn(&mut observed::ObservedChaincode)| {
        let chaincode = &mut case.input.desired.channels[0].chaincodes[0];
        chaincode.definition.init_required = true;
        chaincode.upgrade_arguments = None;
        let committed = case.chaincode().committed.as_mut().unwrap();
        committed.content.init_required = true;
        change(case.chaincode());
        case.plan()
            .refusals
            .into_iter()
            .filter(|problem| problem.message.contains("upgradeArguments"))
            .count()
    };
    assert_eq!(refusals(Case::new(upgrade), |_| {}), 1);
    assert_eq!(refusals(Case::running(), |_| {}), 0);
    assert_eq!(
        refusals(Case::running(), |chaincode| chaincode.committed = None),
        0
    );
    let replaces_instantiation = |chaincode: &mut observed::ObservedChaincode| {
        chaincode.committed = None;
        chaincode.is_instantiated = true;
    };
    assert_eq!(refusals(Case::running(), replaces_instantiation), 1);
}

#[test]
fn fabric_1_4_instantiates_first_and_upgrades_later() {
    let call = |change: fn(&mut observed::ObservedChaincode)| {
        let mut case = Case::new(upgrade);
        case.input.desired.channels[0].chaincodes[0].lifecycle = Lifecycle::Instantiation;
        change(case.chaincode());
        match case.first().action {
            Action::CallLifecycle { call, .. } => call,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(
        call(|chaincode| chaincode.committed = None),
        LifecycleCall::Instantiate
    );
    assert_eq!(call(|_| {}), LifecycleCall::Upgrade);
}

#[test]
fn no_pod_restarts_before_kubernetes_has_seen_its_change() {
    let mut case = Case::new(outdate);
    case.observed
        .workloads
        .get_mut(&key("o1"))
        .unwrap()
        .is_rolling_out = true;
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_broken_orderer_restarts_first() {
    let mut case = Case::new(outdate);
    case.observed.workloads.get_mut(&key("o2")).unwrap().pods[0].state = PodState::NotReady;
    assert_eq!(case.ready(), ["restart: o2"]);
}

#[test]
fn no_orderer_restarts_while_another_is_down() {
    let mut case = Case::new(|world| {
        outdate(world);
        world.workloads.get_mut("o2").unwrap().setting = 1;
        world.down.insert("o2".into());
    });
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn one_of_two_consenters_restarts_with_a_pause() {
    let mut case = Case::new(|world| {
        world.files.orderers = 2;
        world.converge();
        outdate(world);
    });
    let step = case.first();
    assert!(step.wait.is_none() && step.interrupts_clients, "{step:?}");
}

#[test]
fn orderers_without_metrics_restart() {
    let mut case = Case::new(outdate);
    for orderer in ["o0", "o1", "o2"] {
        let height = case.ledger(orderer).height;
        *case.ledger(orderer) = ObservedLedger {
            height,
            ..ObservedLedger::default()
        };
    }
    assert_eq!(case.ready(), ["restart: o0"]);
}

#[test]
fn restarted_orderer_does_not_wait_if_there_is_no_leader() {
    let mut case = Case::new(|world| {
        outdate(world);
        world.workloads.get_mut("o2").unwrap().setting = 1;
    });
    case.lose_leader();
    assert_eq!(case.ready(), ["restart: o0"]);
}

#[test]
fn an_empty_consenter_is_removed_joined_and_added() {
    let mut world = World::default();
    world.converge();
    world.volumes.get_mut("o2").unwrap().heights.clear();
    let mut done = Vec::new();
    for _ in 0..20 {
        world.tick(|| true);
        for step in world.plan().ready_steps() {
            world.execute(&step.action, Consent::Withheld);
            done.extend((!matches!(step.action, Action::WriteRecord(_))).then(|| step.label()));
        }
    }
    assert_eq!(
        done,
        [
            "remove consenter o2: one",
            "join `one`: o2",
            "add consenter o2: one"
        ]
    );
}

#[test]
fn a_follower_joins_a_new_channel_after_a_consenter() {
    let mut world = World::default();
    for _ in 0..3 {
        let plan = world.plan();
        plan.ready_steps()
            .filter(|step| matches!(step.action, Action::Apply(_)))
            .for_each(|step| _ = world.execute(&step.action, Consent::Withheld));
        world.tick(|| true);
    }
    let mut input = world.input();
    let channel = &mut input.desired.channels[0];
    channel.consenters.retain(|key| key.name != "o2");
    let genesis = input.channels.genesis.get_mut(&channel.name).unwrap();
    let membership = &mut genesis.comparison.as_mut().unwrap().membership;
    membership.consenter_keys.retain(|key| key != "o2");
    let observed = world.observe(&input);

    let plan = Case { input, observed }.plan();
    let joins = plan
        .ready_steps()
        .filter(|step| matches!(step.action, Action::Join { .. }));
    assert_eq!(
        joins.map(|step| &*step.subject).collect::<Vec<_>>(),
        ["o0", "o1"]
    );
}
