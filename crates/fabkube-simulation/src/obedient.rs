//! A user who runs whatever the first `help:` prints, in a broken network. `tests/e2e/obedient.rs`
//! has the states that only a cluster can show.

use crate::actions::Consent;
use crate::runs::Runner;
use crate::world::{Volume, World};
use fabkube_channel::OrdererType;
use fabkube_diagnostics::Problem;
use fabkube_reconcile::damage::{Cure, next_cures};
use fabkube_reconcile::progress::Ending;
use fabkube_reconcile::status::{Health, Status};
use time::OffsetDateTime;

/// How the advice ends.
#[derive(Clone, Copy, Debug, PartialEq)]
enum End {
    Healthy,
    /// A message asks a person to act or to decide.
    Person,
}

/// The result of a command. The error is what a failed command says after its first `help:`.
type Exit = Result<(), String>;

fn help_of(problem: &Problem) -> String {
    problem
        .help
        .clone()
        .unwrap_or_default()
        .text_without_options()
}

impl World {
    fn status(&mut self) -> Exit {
        self.tick(|| true);
        let input = self.input();
        let observed = self.observe(&input);
        let now = OffsetDateTime::UNIX_EPOCH;
        let status = Status::new(input.scope(), &input.project, &observed, now);
        match status.health {
            Health::Healthy => Ok(()),
            Health::Waiting | Health::Unhealthy | Health::Unknown => {
                Err(status.problems[0].help.text_without_options())
            }
        }
    }

    fn run_apply(&mut self) -> Exit {
        match self
            .run(Runner::Person, Consent::Withheld, &mut ())
            .unwrap()
        {
            Ending::Done => Ok(()),
            Ending::Refused(plan) => Err(help_of(&[plan.refusals, plan.obstacles].concat()[0])),
            Ending::Broken(findings) | Ending::TimedOut(_, findings) => {
                Err(findings[0].help.text_without_options())
            }
            Ending::Unconfirmed(_) => Err("consent to the destructive steps".to_owned()),
            ending => panic!("{ending:?}"),
        }
    }

    fn run_repair(&mut self) -> Exit {
        let input = self.input();
        let observed = self.observe(&input);
        let damage = self.plan().damage;
        for cure in
            next_cures(input.scope(), &observed, &damage, &[]).map_err(|why| help_of(&why))?
        {
            let Cure::QuorumRecovery(rescue) = cure else {
                panic!("unexpected {cure:?}");
            };
            let height = self.height(&rescue.survivor.key.name, rescue.channel);
            for node in rescue.recipients {
                let heights = &mut self.volume(&node.key.name).heights;
                heights.insert(rescue.channel.into(), height.unwrap());
            }
        }
        self.run_apply()
    }

    /// Runs the first command in a help. `None` if it has none that changes something.
    fn follow(&mut self, help: &str) -> Option<Exit> {
        let mut quoted = help.split('`').skip(1).step_by(2);
        let only_read = [
            " explain ",
            " logs ",
            " describe ",
            " backup list",
            " status",
        ];
        match quoted.find(|text| text.starts_with("fabkube ") || text.starts_with("kubectl "))? {
            "fabkube apply" => Some(self.run_apply()),
            "fabkube repair" => Some(self.run_repair()),
            command if only_read.iter().any(|verb| command.contains(verb)) => None,
            command => panic!("unchecked command `{command}`"),
        }
    }

    /// The user wants a healthy network that equals the files, and follows five pieces of advice.
    fn obey(&mut self) -> End {
        let goal = |world: &mut World| world.status().and_then(|()| world.run_apply());
        let mut exit = goal(self);
        let mut followed = Vec::new();
        while let Err(help) = exit {
            if followed.contains(&help) {
                assert!(!help.starts_with("run "), "the advice repeats: {help}");
                return End::Person;
            }
            assert!(followed.len() < 5, "the advice does not end: {followed:?}");
            let Some(ended) = self.follow(&help) else {
                return End::Person;
            };
            exit = ended.and_then(|()| goal(self));
            followed.push(help);
        }
        self.assert_equals_files();
        End::Healthy
    }

    fn lose_volumes(&mut self, nodes: &[&str]) {
        for node in nodes {
            *self.volume(node) = Volume::default();
            self.replace_pod(node);
        }
    }

    fn change_to_bft(&mut self) {
        *self = Self::default();
        self.files.consensus = OrdererType::Bft;
        self.files.orderers = 4;
        self.converge();
    }

    fn restart_with_old_keys(&mut self, nodes: &[&str]) {
        for node in nodes {
            self.files.renew(node);
        }
        self.converge();
        self.run_old_pipeline();
        for node in nodes {
            self.replace_pod(node);
        }
    }
}

/// Ways to break a running network from which fabkube's advice leads back to health.
const HARMLESS: &[fn(&mut World)] = &[
    |world| world.lose_volumes(&["a0"]),
    |world| world.lose_volumes(&["a0", "a1", "b0", "b1"]),
    |world| world.lose_volumes(&["o0"]),
    |world| world.lose_volumes(&["o1", "b0"]),
    |world| world.lose_volumes(&["o0", "o2"]),
    |world| {
        world.change_to_bft();
        world.lose_volumes(&["o3"]);
    },
    |world| {
        world.change_to_bft();
        world.lose_volumes(&["o0", "o1"]);
    },
    |world| drop(world.workloads.remove("a0")),
    |world| drop(world.workloads.remove("o0")),
    |world| drop(world.workloads.remove("a-1")),
    |world| world.workloads.clear(),
    |world| world.volume("b1").packages.clear(),
    |world| {
        world.files.setting = 1;
        world.files.version = 2;
        world.apply_all();
    },
    |world| {
        world.files.orderers = 5;
        world.apply_all();
    },
    |world| world.restart_with_old_keys(&["a0"]),
    |world| world.restart_with_old_keys(&["o0", "o1"]),
];

/// Ways to break a running network that need a decision, or something that fabkube cannot do.
const SERIOUS: &[fn(&mut World)] = &[
    |world| world.files.class = Some("fast"),
    |world| world.lose_volumes(&["o0", "o1", "o2"]),
    |world| {
        for orderer in ["o0", "o1", "o2"] {
            world.volume(orderer).heights.insert("one".into(), 2);
        }
        world.down = ["o0".into(), "o1".into()].into();
    },
    |world| {
        world.down.insert("o1".into());
        world.lose_volumes(&["o0"]);
    },
    |world| {
        world.down.insert("a1".into());
        world.lose_volumes(&["o0", "o1"]);
    },
    |world| world.files.orderers = 1,
    |world| world.files.shares_data = true,
    |world| world.channels.get_mut("one").unwrap().config.batch_size = 100,
];

#[test]
fn advice_leads_out_and_loses_nothing() {
    let mut running = World::default();
    running.converge();
    for (states, expected) in [(HARMLESS, End::Healthy), (SERIOUS, End::Person)] {
        for (index, harm) in states.iter().enumerate() {
            let mut world = running.clone();
            harm(&mut world);
            let before = world.volumes.clone();

            assert_eq!(world.obey(), expected, "state {index}: {:?}", world.log);
            for (node, volume) in before {
                let height = volume.heights.get("one").copied();
                assert!(
                    world.height(&node, "one") >= height,
                    "{node} has lost blocks"
                );
            }
        }
    }
}
