//! Random histories of edits, faults and interrupted runs. `actions` checks every step.

use crate::actions::Consent;
use crate::files::{Files, org};
use crate::foreign::Joined;
use crate::runs::{Runner, Trouble};
use crate::world::{Volume, World};
use fabkube_channel::OrdererType;
use fabkube_diagnostics::{Code, Problem};
use fabkube_project::test_sampling;
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Wait;
use fabkube_reconcile::progress::Ending;
use fastrand::Rng;
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The trouble of a run that is killed after some rounds.
struct Storm {
    rng: Rng,
    rounds: usize,
}

impl Trouble for Storm {
    fn pass_time(&mut self, world: &mut World) -> bool {
        world.tick(|| self.rng.u8(..100) < 80);
        if self.rng.u8(..100) < 4 {
            fault(world, &mut self.rng);
        }
        if self.rng.u8(..100) < 15 {
            write_private_data(world, &mut self.rng);
        }
        self.rounds = self.rounds.saturating_sub(1);
        self.rounds > 0
    }

    fn loses_message(&mut self) -> bool {
        self.rng.u8(..100) < 6
    }
}

/// How a history ends. All but the first have a cause that the world confirms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Converged,
    /// Somebody else has changed the channel, and fabkube keeps that.
    ChangeOfOthers,
    /// Too many consenters have lost their ledger, or run with a key that the channel lacks.
    QuorumLost,
    /// A channel has to start again, but the files no longer have its first orderers.
    GenesisUnusable,
    /// A consenter that the files no longer have is empty, and fabkube cannot ask it.
    EmptyConsenterLeaves,
    /// One of several consenters that the files no longer have lacks its vote. fabkube cannot ask
    /// them, and the record that would name it was lost.
    UnknownLeaverLacksVote,
    /// The channel cannot spare a consenter while that changes its key.
    TooFewForNewKey,
    /// The files drop a channel that the other company still uses.
    SharedChannelDropped,
    /// The committed chaincode has lost its server, and the files' version waits for the partner.
    CommittedServerGone,
}

/// Makes a random edit of the files, or reverts them. `checkouts` has the files before each edit.
fn edit(files: &mut Files, checkouts: &mut Vec<Files>, rng: &mut Rng) {
    checkouts.push(files.clone());
    match rng.usize(..13) {
        0 if files.consensus == OrdererType::Bft => files.orderers = 4 + rng.usize(..2),
        0 => files.orderers = 1 + rng.usize(..5),
        1 => {
            _ = files
                .peers
                .insert(rng.choice(["a", "b"]).unwrap(), 1 + rng.usize(..2));
        }
        2 if files.peers.remove("c").is_none() => _ = files.peers.insert("c", 1),
        3 if !files.channels.remove("two") => _ = files.channels.insert("two"),
        4 => files.batch_size = rng.usize(..3),
        5 => files.setting = rng.usize(..3),
        6 => files.version = 1 + rng.usize(..3),
        7 => files.shares_data ^= true,
        // Keys are not in git.
        8 | 9 => {
            *files = Files {
                keys: files.keys.clone(),
                ..checkouts[rng.usize(..checkouts.len())].clone()
            }
        }
        10 if files.orderers >= 3 => files.renew(&format!("o{}", rng.usize(..files.orderers))),
        11 if files.orderers >= 3 => {
            for number in 0..files.orderers {
                files.renew(&format!("o{number}"));
            }
        }
        12 => files.has_partner ^= true,
        _ => {}
    }
}

/// Lets a random peer write private data, also one that the files no longer have.
fn write_private_data(world: &mut World, rng: &mut Rng) {
    let peer = rng.choice(["a0", "a1", "b0", "b1"]).unwrap();
    world.write_private_data(peer, "one");
    world.log.push(format!("{peer} tries a private write"));
}

fn fault(world: &mut World, rng: &mut Rng) {
    let nodes = world.files.nodes();
    let node = nodes[rng.usize(..nodes.len())].clone();
    let runs_chaincode = world
        .channels
        .get("one")
        .is_some_and(|channel| channel.package(org(&node)).is_some());
    let what = match rng.usize(..11) {
        0 | 1 => {
            world.unreachable.insert(node.clone());
            "does not answer"
        }
        2 => {
            world.down.insert(node.clone());
            "is down"
        }
        3 | 4 => {
            world
                .volumes
                .entry(node.clone())
                .and_modify(|volume| *volume = Volume::default());
            world.replace_pod(&node);
            "loses its volume"
        }
        5 if world.has_quorum("one") => {
            let channel = world.channels.get_mut("one").unwrap();
            channel.config.batch_size = 100 + usize::try_from(channel.sequence).unwrap();
            channel.has_foreign_change = true;
            channel.sequence += 1;
            world.add_block("one");
            "gets somebody else's update"
        }
        7 if rng.bool() => {
            world.lose_records();
            "stays as it is, but the records are deleted"
        }
        6 if runs_chaincode && rng.bool() => {
            world.approve_foreign_package(org(&node));
            "gets somebody else's approval"
        }
        8 | 9 if world.workloads.contains_key(&node) => {
            world.deleted_claims.insert(node.clone());
            "keeps running with a deleted claim"
        }
        10 => {
            world.deleted_services.insert(node.clone());
            "loses its Service"
        }
        _ => {
            (world.unreachable, world.down) = Default::default();
            "and all others work again"
        }
    };
    world.log.push(format!("{node} {what}"));
}

/// Takes orderers out of only crypto-config.yaml, lets a person run the loop, and undoes the edit.
/// Does nothing unless they run as consenters, because the others would count as a partner's.
fn try_incomplete_edit(world: &mut World, mut rng: Rng) {
    let files = world.files.clone();
    let config = files.config();
    let are_deployed = config
        .consenters
        .iter()
        .all(|node| world.workloads.contains_key(node));
    let have_their_keys = files.channels.iter().all(|name| {
        let channel = world.channels.get(*name);
        channel.is_some_and(|channel| channel.config.keys == config.keys)
    });
    if files.orderers < 2 || !are_deployed || !have_their_keys {
        return;
    }

    world.files.orderers = rng.usize(1..files.orderers);
    world.files.forgotten_consenters = files.orderers - world.files.orderers;
    world.log.push(format!("run with {:?}", world.files));
    let storm = &mut Storm { rounds: 20, rng };
    let ending = world.run(Runner::Person, Consent::Given, storm);
    assert!(!matches!(ending, Some(Ending::Done)), "accepts the edit");
    world.files = files;
}

/// Does what a run asks of the user and of the other company. Returns whether there was something.
fn follow_help(world: &mut World, ending: &Ending, consent: Consent) -> bool {
    match ending {
        Ending::Refused(plan) | Ending::TimedOut(plan, _)
            if has_problem(plan, Code::DeletedClaim) =>
        {
            // The user reserves the volumes, and restarts their nodes.
            for node in std::mem::take(&mut world.deleted_claims) {
                world.replace_pod(&node);
            }
            true
        }
        Ending::WaitsForOtherOrgs(plan) => {
            let step = plan
                .steps
                .iter()
                .find(|step| step.wait == Some(Wait::OtherOrgs));
            step.is_some_and(|step| {
                // A run waits only for the partner, or for a member that the files no longer have.
                assert!(
                    step.awaited_orgs
                        .iter()
                        .all(|id| !world.files.peers.contains_key(&**id))
                );
                world.agree(&step.action, consent)
            })
        }
        Ending::Refused(plan) if has_problem(plan, Code::WrongSequence) => {
            world.write_sequences();
            true
        }
        Ending::Refused(plan) if has_problem(plan, Code::UnrecordedChannel) => {
            assert!(!world.records.contains_key("two"));
            world.files.channels.insert("two")
        }
        Ending::Refused(plan)
            if world.has_lost_records && has_problem(plan, Code::ChannelDrift) =>
        {
            world.accept_channel()
        }
        _ => false,
    }
}

fn problems(plan: &Plan) -> impl Iterator<Item = &Problem> {
    plan.refusals.iter().chain(&plan.obstacles)
}

fn has_problem(plan: &Plan, code: Code) -> bool {
    problems(plan).any(|problem| problem.code == code)
}

/// Ends all faults, and runs the loop until it converges or names a cause that really exists.
fn finish(world: &mut World) -> Verdict {
    (world.unreachable, world.down) = Default::default();
    for _ in 0..30 {
        world.log.push("last run".to_owned());
        match world.run(Runner::Person, Consent::Given, &mut ()).unwrap() {
            ending if follow_help(world, &ending, Consent::Given) => {}
            Ending::Done => {
                world.assert_equals_files();
                return Verdict::Converged;
            }
            Ending::Refused(plan) | Ending::TimedOut(plan, _) | Ending::WaitsForOtherOrgs(plan) => {
                return confirm_cause(world, &plan);
            }
            ending => panic!("{ending:?}"),
        }
    }
    panic!("the help leads in a circle")
}

/// Why the last plan of a history is not empty. Panics unless the world confirms that.
fn confirm_cause(world: &World, plan: &Plan) -> Verdict {
    let channels = world
        .channels
        .iter()
        .filter(|(name, _)| world.files.channels.contains(&***name));
    let has_lost_quorum = channels.clone().any(|(name, _)| !world.has_quorum(name));
    let verdicts = problems(plan).map(|problem| {
        let (verdict, is_true) = match problem.code {
            Code::ChannelDrift => (
                Verdict::ChangeOfOthers,
                world.channels["one"].config.batch_size >= 100 || world.has_unrecorded_difference(),
            ),
            Code::UnusableBlock => (
                Verdict::GenesisUnusable,
                world
                    .blocks
                    .values()
                    .any(|block| block.consenters.len() > world.files.orderers),
            ),
            Code::Damage => (Verdict::QuorumLost, has_lost_quorum),
            Code::ChangeNotPermitted => (
                Verdict::SharedChannelDropped,
                world.records["two"].is_shared,
            ),
            Code::CommittedVersionDown => (
                Verdict::CommittedServerGone,
                channels
                    .clone()
                    .flat_map(|(_, channel)| ["a", "b"].map(|org| channel.package(org)))
                    .flatten()
                    .any(|server| !world.workloads.contains_key(server)),
            ),
            _ => (Verdict::Converged, false),
        };
        assert!(is_true, "false alarm: {problem}");
        verdict
    });
    if let Some(verdict) = verdicts.max() {
        return verdict;
    }

    let nodes = world.files.nodes();
    let has_empty_leaver = channels.clone().any(|(name, channel)| {
        channel
            .config
            .consenters
            .iter()
            .any(|node| !nodes.contains(node) && world.height(node, name).is_none())
    });
    let has_unknown_silent_leaver = channels.clone().any(|(name, channel)| {
        let unrecorded_leavers: Vec<_> = channel
            .config
            .consenters
            .iter()
            .filter(|node| !nodes.contains(node))
            .filter(|node| {
                world
                    .records
                    .get(name)
                    .is_none_or(|record| !record.key_digests.contains_key(*node))
            })
            .collect();
        world.has_lost_records
            && unrecorded_leavers.len() > 1
            && unrecorded_leavers
                .iter()
                .any(|node| !world.can_vote(node, name))
    });
    let cannot_spare_one = channels.clone().any(|(_, channel)| {
        channel.config.keys != world.files.config().keys
            && channel.config.consenters.len() == channel.quorum()
    });
    let is_named = plan
        .network_waits()
        .any(|(_, reason)| reason.contains("too few"));
    // Without a quorum, the run ends with the error of the update that it sends.
    let is_rejected = has_lost_quorum && plan.ready_steps().next().is_some();
    let waits: Vec<_> = plan
        .steps
        .iter()
        .map(|step| (step.label(), &step.wait))
        .collect();
    assert!(is_named || is_rejected, "stuck: {waits:?}");
    if has_empty_leaver {
        Verdict::EmptyConsenterLeaves
    } else if has_lost_quorum {
        Verdict::QuorumLost
    } else if has_unknown_silent_leaver {
        Verdict::UnknownLeaverLacksVote
    } else {
        assert!(cannot_spare_one, "stuck: {waits:?}");
        Verdict::TooFewForNewKey
    }
}

/// Plays a history of random events, and returns how it ends. Each event is its own seed, so that
/// it stays the same if others are left out.
fn play(world: &mut World, events: &[u64]) -> Verdict {
    let mut checkouts = Vec::new();
    for &seed in events {
        let mut rng = Rng::with_seed(seed);
        match rng.usize(..5) {
            0 | 1 => {
                edit(&mut world.files, &mut checkouts, &mut rng);
                write_private_data(world, &mut rng);
                world.log.push(format!("{:?}", world.files));
            }
            2 if rng.u8(..5) == 0 => try_incomplete_edit(world, rng),
            2 => fault(world, &mut rng),
            _ => {
                let runner = rng
                    .choice([Runner::Person, Runner::Person, Runner::Operator])
                    .unwrap();
                let consent = rng.choice([Consent::Given, Consent::Withheld]).unwrap();
                world
                    .log
                    .push(format!("run by {runner:?}, consent {consent:?}"));
                let storm = &mut Storm {
                    rounds: rng.usize(..20),
                    rng,
                };
                if let Some(ending) = world.run(runner, consent, storm) {
                    follow_help(world, &ending, consent);
                }
            }
        }
    }
    let verdict = finish(world);
    if verdict == Verdict::Converged && !world.files.keys.is_empty() {
        let mut rng = Rng::with_seed(events[0]);
        world.run_old_pipeline();
        for node in world.files.nodes() {
            match rng.usize(..3) {
                0 => world.replace_pod(&node),
                1 => world.restart_container(&node),
                _ => {}
            }
        }
        world.files.setting += rng.usize(..2);
        assert_eq!(finish(world), Verdict::Converged);
    }
    verdict
}

/// Plays a history on a copy of `start`. A panic becomes an error with the log and the reason.
fn try_history(start: &World, events: &[u64]) -> Result<Verdict, String> {
    let mut world = start.clone();
    catch_unwind(AssertUnwindSafe(|| play(&mut world, events))).map_err(|panic| {
        let reason = panic.downcast::<String>().unwrap_or_default();
        format!("{}\n{reason}", world.log.join("; "))
    })
}

/// Leaves out one event after another, as long as the history still fails.
fn shrink(mut events: Vec<u64>, fails: impl Fn(&[u64]) -> bool) -> Vec<u64> {
    while let Some(shorter) = (0..events.len())
        .map(|index| [&events[..index], &events[index + 1..]].concat())
        .find(|shorter| fails(shorter))
    {
        events = shorter;
    }
    events
}

/// Raft and BFT, each before and after its first deployment, a channel with another company, and
/// channels that others have run.
fn starts() -> Vec<World> {
    let raft = World::default();
    let mut bft = World::default();
    bft.files.consensus = OrdererType::Bft;
    bft.files.orderers = 4;
    let deployed = |world: &World, has_partner| {
        let mut world = world.clone();
        world.converge();
        world.files.has_partner = has_partner;
        assert_eq!(finish(&mut world), Verdict::Converged);
        world.log = vec![format!("deployed {:?}", world.files)];
        world
    };
    let mut starts = vec![
        deployed(&raft, false),
        deployed(&raft, true),
        deployed(&bft, false),
        World::aged(Joined::AtGenesis),
        World::aged(Joined::Later),
        raft,
        bft,
    ];
    for world in &mut starts {
        world.has_services = true;
    }
    starts
}

/// `--nocapture` shows the verdicts of the histories.
#[test]
#[expect(clippy::print_stderr, reason = "the verdicts are a result")]
fn random_histories_converge_without_harm() {
    let starts = starts();
    let history = |seed: u64| {
        let mut rng = Rng::with_seed(seed);
        let events: Vec<_> = (0..rng.usize(..12)).map(|_| rng.u64(..)).collect();
        (rng.choice(&starts).unwrap(), events)
    };
    let results: Vec<_> = test_sampling::seeds(test_sampling::size(200, 1_000))
        .into_par_iter()
        .map(|seed| {
            let (start, events) = history(seed);
            try_history(start, &events).map_err(|_| seed)
        })
        .collect();

    let mut verdicts = BTreeMap::<_, usize>::new();
    for verdict in results.iter().flatten() {
        *verdicts.entry(verdict).or_default() += 1;
    }
    eprintln!("{} histories: {verdicts:?}", results.len());

    let failures = results
        .iter()
        .filter_map(|result| result.err())
        .take(5)
        .map(|seed| {
            let (start, events) = history(seed);
            let events = shrink(events, |events| try_history(start, events).is_err());
            format!(
                "seed {seed}, {} events: {}",
                events.len(),
                try_history(start, &events).unwrap_err()
            )
        });
    let failures: Vec<_> = failures.collect();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn a_failing_history_shrinks_to_the_events_that_matter() {
    let fails = |events: &[u64]| events.contains(&2) && events.contains(&5);
    assert_eq!(shrink((0..8).collect(), fails), [2, 5]);
}
