//! kubectl applies the manifests from before new keys, and nodes restart with them.

use crate::actions::Consent;
use crate::runs::Runner;
use crate::world::World;
use fabkube_channel::OrdererType;
use fabkube_diagnostics::Code;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::progress::Ending;

impl World {
    /// Applies the manifests with the first keys. Their Job must fail before it does anything.
    pub(crate) fn run_old_pipeline(&mut self) {
        self.log.push("old pipeline".to_owned());
        let keys = std::mem::take(&mut self.files.keys);
        self.revoked = keys.keys().cloned().collect();
        let ending = self.run(Runner::Operator, Consent::Given, &mut ());
        assert!(
            matches!(&ending, Some(Ending::Refused(plan)) if plan.refusals[0].code == Code::OutdatedFiles),
            "{ending:?}"
        );
        assert!(self.log.last().unwrap().starts_with("Object"));
        self.files.keys = keys;
    }
}

fn after_old_pipeline(consensus: OrdererType, orderers: usize) -> World {
    let mut world = World::default();
    world.files.consensus = consensus;
    world.files.orderers = orderers;
    world.files.peers = [("a", 2)].into();
    world.converge();
    for node in world.files.nodes() {
        world.files.renew(&node);
    }
    world.converge();
    world.run_old_pipeline();
    world
}

#[test]
fn one_run_recovers_whichever_nodes_have_restarted() {
    for start in [
        after_old_pipeline(OrdererType::Raft, 3),
        after_old_pipeline(OrdererType::Bft, 4),
    ] {
        let nodes = start.files.nodes();
        for chosen in 0..1 << nodes.len() {
            // With a new setting, the nodes that still work have to restart too.
            for setting in [0, 1] {
                let mut world = start.clone();
                for (index, node) in nodes.iter().enumerate() {
                    if chosen & (1 << index) != 0 {
                        world.replace_pod(node);
                    }
                }
                world.files.setting = setting;
                let ending = world.run(Runner::Person, Consent::Withheld, &mut ());
                assert!(matches!(ending, Some(Ending::Done)), "{ending:?}");
                world.assert_equals_files();
            }
        }
    }
}

#[test]
fn a_container_with_an_old_key_gets_a_new_pod() {
    let mut world = after_old_pipeline(OrdererType::Raft, 3);
    for node in world.files.nodes() {
        world.restart_container(&node);
    }
    world.converge();
    world.assert_equals_files();
}

#[test]
fn an_unreachable_node_keeps_its_protection() {
    let mut world = after_old_pipeline(OrdererType::Raft, 5);
    world.replace_pod("o0");
    world.replace_pod("o1");
    world.tick(|| true);
    world.unreachable = ["o2".into(), "o3".into()].into();
    world.files.setting = 1;
    world.apply_all();
    let ready: Vec<_> = world.plan().ready_steps().map(Step::label).collect();
    assert_eq!(ready, ["restart: o0", "restart: o1"]);

    world.run(Runner::Person, Consent::Withheld, &mut ());
    for node in ["o2", "o3", "o4"] {
        assert_eq!(world.workloads[node].setting, 0);
    }
}
