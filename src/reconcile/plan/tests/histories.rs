//! Random histories of edits, faults and interrupted runs. `actions` checks every step.

use super::actions::Consent;
use super::files::Files;
use super::world::World;
use crate::diag::Code;
use crate::reconcile::action::Wait;
use rayon::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A fixed sequence of numbers (SplitMix64), so that a seed reproduces its history.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) as usize % limit
    }

    fn percent(&mut self, chance: usize) -> bool {
        self.below(100) < chance
    }
}

struct History {
    world: World,
    random: Random,
    /// The files before each edit.
    checkouts: Vec<Files>,
    log: Vec<String>,
}

impl History {
    fn edit(&mut self) {
        let (files, random) = (&mut self.world.files, &mut self.random);
        self.checkouts.push(files.clone());
        match random.below(10) {
            0 if files.consensus == "BFT" => files.orderers = 4 + random.below(2),
            0 => files.orderers = 1 + random.below(5),
            1 => drop(
                files
                    .peers
                    .insert(["a", "b"][random.below(2)], 1 + random.below(2)),
            ),
            2 if files.peers.remove("c").is_none() => drop(files.peers.insert("c", 1)),
            3 if !files.channels.remove("two") => drop(files.channels.insert("two")),
            4 => files.batch_size = random.below(3),
            5 => files.setting = random.below(3),
            6 => files.version = 1 + random.below(3),
            7 => files.shares_data ^= true,
            8 | 9 => *files = self.checkouts[random.below(self.checkouts.len())].clone(),
            _ => {}
        }
        self.log.push(format!("{files:?}"));
    }

    fn fault(&mut self) {
        let (world, random) = (&mut self.world, &mut self.random);
        let nodes = world.files.nodes();
        let node = nodes[random.below(nodes.len())].clone();
        let kind = random.below(8);
        self.log.push(format!("fault {kind} at {node}"));
        match kind {
            0 | 1 => drop(world.unreachable.insert(node)),
            2 => drop(world.down.insert(node)),
            3 | 4 => {
                world
                    .volumes
                    .entry(node.clone())
                    .and_modify(|it| *it = Default::default());
                world
                    .workloads
                    .entry(node)
                    .and_modify(|it| it.has_started = false);
            }
            5 if world.has_quorum("one") => {
                let channel = world.channels.get_mut("one").unwrap();
                channel.config.batch_size = 100 + channel.sequence as usize;
                (channel.has_foreign_change, channel.sequence) = (true, channel.sequence + 1);
                world.add_block("one");
            }
            _ => (world.unreachable, world.down) = Default::default(),
        }
    }

    /// A run that is killed after some rounds. Each action is lost or its answer is, or neither.
    fn run(&mut self) {
        let consent = if self.random.percent(50) {
            Consent::Given
        } else {
            Consent::Withheld
        };
        self.log.push(format!("run, consent {consent:?}"));
        for _ in 0..self.random.below(16) {
            let plan = self.world.plan();
            let is_stopped = consent == Consent::Withheld && !plan.hazards().is_empty();
            if is_stopped || plan.is_empty() || !plan.refusals.is_empty() {
                return;
            }
            // Consent for a change outlives the run that got it.
            let mut hazards = plan
                .steps
                .iter()
                .filter(|step| step.subject == "one")
                .flat_map(|step| &step.hazards);
            if hazards.any(|hazard| hazard.harm.to_string().contains("BatchSize")) {
                self.world
                    .channels
                    .entry("one".into())
                    .and_modify(|it| it.has_foreign_change = false);
            }

            let mut ready = Vec::from_iter(plan.ready());
            while !ready.is_empty() {
                let step = ready.swap_remove(self.random.below(ready.len()));
                if self.random.percent(90) {
                    self.log.push(step.label());
                    self.world.execute(&step.action, consent);
                }
            }
            self.world.tick(|| self.random.percent(80));
            if self.random.percent(4) {
                self.fault();
            }
        }
    }

    /// Without faults, a run converges or names a cause that really exists.
    fn finish(&mut self) {
        let world = &mut self.world;
        (world.unreachable, world.down) = Default::default();
        let plan = world.converge();
        if plan.is_empty() {
            return world.assert_equals_files();
        }

        let is_lost = |name: &&str| {
            let channel = world.channels.get(*name);
            let has_ledger = |it: &&String| {
                world.height(it, name).is_some() && world.workloads.contains_key(*it)
            };
            channel.is_some_and(|it| {
                it.config.consenters.iter().filter(has_ledger).count() < it.quorum()
            })
        };
        let has_lost_quorum = world.files.channels.iter().any(is_lost);
        // Orderers that the files no longer have are not asked, so it is unknown which one is empty.
        let nodes = world.files.nodes();
        let has_empty_leaver = world.channels.iter().any(|(name, channel)| {
            let mut consenters = channel.config.consenters.iter();
            consenters.any(|it| !nodes.contains(it) && world.height(it, name).is_none())
        });
        let problems = Vec::from_iter(plan.refusals.iter().chain(&plan.obstacles));
        let waits = Vec::from_iter(plan.steps.iter().map(|it| (it.label(), &it.wait)));
        let is_named = waits
            .iter()
            .any(|it| matches!(it.1, Some(Wait::Network(reason)) if reason.contains("too few")));
        // Without a quorum among them, the run ends with the error of the update that it sends.
        let is_rejected = has_empty_leaver && has_lost_quorum && plan.ready().next().is_some();
        assert!(
            !problems.is_empty()
                || is_rejected
                || is_named && (has_lost_quorum || has_empty_leaver),
            "stuck: {waits:?}"
        );

        for problem in problems {
            let is_true = match problem.code {
                Code::FK0926 => world.channels["one"].config.batch_size >= 100,
                Code::FK0927 if problem.message.contains("genesis") => world
                    .blocks
                    .values()
                    .any(|it| it.consenters.len() > world.files.orderers),
                Code::FK0927 => has_lost_quorum,
                _ => false,
            };
            assert!(is_true, "false alarm: {problem}");
        }
    }

    fn play(&mut self) {
        for _ in 0..self.random.below(12) {
            match self.random.below(5) {
                0 | 1 => self.edit(),
                2 => self.fault(),
                _ => self.run(),
            }
        }
        self.log.push("last run".to_owned());
        self.finish();
    }
}

/// Raft and BFT, each before and after its first deployment.
fn starts() -> Vec<World> {
    let (raft, mut bft) = (World::default(), World::default());
    (bft.files.consensus, bft.files.orderers) = ("BFT", 4);
    let deployed = |world: &World| {
        let mut world = world.clone();
        assert!(world.converge().is_empty());
        world
    };
    vec![deployed(&raft), deployed(&raft), deployed(&bft), raft, bft]
}

/// `.ci/run` sets `FABKUBE_HISTORIES` to 10,000.
#[test]
fn random_histories_converge_without_harm() {
    let count = std::env::var("FABKUBE_HISTORIES").map_or(200, |it| it.parse().unwrap());
    let starts = starts();
    let failures = (0..count).into_par_iter().filter_map(|seed: usize| {
        let mut history = History {
            world: starts[seed % starts.len()].clone(),
            random: Random(seed as u64),
            checkouts: Vec::new(),
            log: Vec::new(),
        };
        let panic = catch_unwind(AssertUnwindSafe(|| history.play())).err()?;
        let reason = panic.downcast::<String>().unwrap_or_default();
        Some(format!("seed {seed}: {}\n{reason}", history.log.join("; ")))
    });
    let failures: Vec<_> = failures.take_any(5).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
