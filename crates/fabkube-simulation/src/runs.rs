//! The loop, with a [`World`] as all that is outside of it.

use crate::actions::Consent;
use crate::block_on;
use crate::files::{key, object};
use crate::world::World;
use fabkube_deploy::controller::{Driver, ObjectStates, Run, RunEvent, StepError};
use fabkube_reconcile::action::{Action, ActionKind, Effect, Step};
use fabkube_reconcile::progress::{self, Ending, RunState};
use fabkube_reconcile::{Deployer, Observed, Plan, PlanInput, RunMode, UnusedServer, plan};
use std::cell::{Cell, RefCell};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The simulated time of one observation: long enough to keep the rounds few while a run waits.
const OBSERVATION_TIME: Duration = Duration::from_secs(5);

/// Who runs the loop.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Runner {
    Person,
    /// The operator, after `kubectl apply` has applied the manifests.
    Operator,
}

/// What goes wrong during a run.
pub(crate) trait Trouble {
    /// Advances the world before each observation. Returns false to kill the run.
    fn pass_time(&mut self, world: &mut World) -> bool;

    /// Whether the next request, or its answer, is lost.
    fn loses_message(&mut self) -> bool;
}

/// No trouble.
impl Trouble for () {
    fn pass_time(&mut self, world: &mut World) -> bool {
        world.tick(|| true);
        true
    }

    fn loses_message(&mut self) -> bool {
        false
    }
}

struct Simulation<'a> {
    input: PlanInput,
    world: RefCell<&'a mut World>,
    trouble: RefCell<&'a mut dyn Trouble>,
    consent: Consent,
    has_lease: Cell<bool>,
}

impl Driver for Simulation<'_> {
    fn input(&self) -> &PlanInput {
        &self.input
    }

    async fn observe(
        &self,
        objects: Option<ObjectStates>,
    ) -> Result<Observed, fabkube_kubernetes::Error> {
        sleep(OBSERVATION_TIME).await;
        let mut world = self.world.borrow_mut();
        if !self.trouble.borrow_mut().pass_time(&mut world) {
            return Err(fabkube_kubernetes::Error::Lease("killed".to_owned()));
        }
        let mut observed = world.observe(&self.input);
        if let Some(objects) = objects {
            observed.inventory.objects = objects;
        }
        Ok(observed)
    }

    async fn execute(&self, step: &Step, _: &Observed) -> Result<(), StepError> {
        assert!(self.has_lease.get(), "{} without the Lease", step.label());
        let is_lost_consenter =
            step.action.kind() == ActionKind::ConfigUpdate && step.hazards.is_empty();
        let removes = step.effect == Effect::Remove && !is_lost_consenter;
        assert!(
            !removes || self.input.scope().agent_bundle_key().is_none(),
            "an agent removes: {}",
            step.label()
        );
        if let Action::Delete(object) = &step.action
            && object.kind == "StatefulSet"
            && self
                .world
                .borrow()
                .deleted_claims
                .contains(&object.key.name)
        {
            let mut ids = step.hazards.iter().map(|hazard| hazard.id.as_str());
            assert!(
                ids.any(|id| id.starts_with("lose-volume")),
                "{} loses a ledger without consent",
                step.label()
            );
        }
        if step.action.kind() == ActionKind::PackageInstall {
            let build_time = self.world.borrow().build_time;
            sleep(build_time).await;
        }

        let mut world = self.world.borrow_mut();
        let mut trouble = self.trouble.borrow_mut();
        let has_landed = !trouble.loses_message()
            && world.judge_private_data(step, |world| world.execute(&step.action, self.consent));
        if has_landed && !trouble.loses_message() {
            return Ok(());
        }
        Err(StepError::Outdated("no answer".to_owned()))
    }

    async fn delete_server(&self, server: &UnusedServer) -> Result<(), StepError> {
        assert!(self.has_lease.get(), "{} without the Lease", server.key);
        if self.trouble.borrow_mut().loses_message() {
            return Err(StepError::Outdated("no answer".to_owned()));
        }
        // No list of allowed hazards covers this deletion.
        let deletion = Action::Delete(object(&server.key.name));
        self.world
            .borrow_mut()
            .execute(&deletion, Consent::Withheld);
        Ok(())
    }

    async fn with_leases<T>(
        &self,
        _: Duration,
        _: impl Fn(&str),
        work: impl Future<Output = Result<T, fabkube_kubernetes::Error>>,
    ) -> Result<T, fabkube_kubernetes::Error> {
        self.has_lease.set(true);
        let result = work.await;
        self.has_lease.set(false);
        result
    }
}

impl World {
    /// One run of the loop; `None` if it was killed.
    pub(crate) fn run(
        &mut self,
        runner: Runner,
        consent: Consent,
        trouble: &mut dyn Trouble,
    ) -> Option<Ending> {
        let mut input = self.input();
        if runner == Runner::Operator {
            self.apply_all();
            input.limits.mode = RunMode::Agent {
                bundle: key("operator"),
            };
            input.limits.cleans_up_as = Some(Deployer::Operator);
            if consent == Consent::Given {
                let hazards = plan(&input, &self.observe(&input)).hazard_ids();
                input.desired.allowed_hazards =
                    hazards.iter().map(|id| id.as_str().to_owned()).collect();
            }
        }
        let simulation = Simulation {
            input,
            world: RefCell::new(self),
            trouble: RefCell::new(trouble),
            consent,
            has_lease: Cell::new(false),
        };
        let report = |event: RunEvent<'_>| {
            let RunEvent::Planned(_, plan) = event else {
                return;
            };
            let labels = plan.steps.iter().map(Step::label);
            assert!(!plan.is_stuck(), "stuck: {:?}", labels.collect::<Vec<_>>());
            if consent == Consent::Given {
                simulation.world.borrow_mut().accept(plan);
            }
        };

        block_on(async {
            let run = Run {
                driver: &simulation,
                consent: &match (runner, consent) {
                    (Runner::Person, Consent::Withheld) => {
                        progress::Consent::OnlyHazards([].into())
                    }
                    _ => progress::Consent::All,
                },
                timeout: Duration::from_secs(15 * 60),
                started_at: Instant::now(),
                on_event: &report,
            };
            run.converge(&mut RunState::default()).await.ok()
        })
    }

    /// Runs the loop with consent and without trouble. Panics unless the run succeeds.
    #[track_caller]
    pub fn converge(&mut self) {
        let ending = self.run(Runner::Person, Consent::Given, &mut ());
        assert!(matches!(ending, Some(Ending::Done)), "{ending:?}");
    }

    /// Notes the user's consent to overwrite somebody else's change. That consent outlives the run
    /// that got it, because the record notes it.
    fn accept(&mut self, plan: &Plan) {
        let steps = plan.steps.iter().filter(|step| step.subject == "one");
        let harms: String = steps
            .flat_map(|step| &step.hazards)
            .map(|hazard| hazard.harm.to_string())
            .collect();
        if let Some(channel) = self.channels.get_mut("one") {
            channel.has_foreign_change &= !harms.contains("BatchSize");
            channel
                .expelled
                .retain(|member| !harms.contains(&format!("/Application/{member}`")));
        }
    }
}

#[test]
fn a_slow_install_does_not_hold_up_the_channel() {
    let mut world = World {
        build_time: Duration::from_secs(300),
        ..World::default()
    };
    world.converge();
    let position = |what: &str| world.log.iter().position(|line| line.starts_with(what));
    assert!(position("Join a0") < position("Package"), "{:?}", world.log);
    // None has started again while it was running.
    assert_eq!(
        world
            .log
            .iter()
            .filter(|line| line.starts_with("Package"))
            .count(),
        4
    );
}

#[test]
fn a_step_that_never_ends_has_a_deadline() {
    struct Faster;
    impl Trouble for Faster {
        fn pass_time(&mut self, world: &mut World) -> bool {
            // Only the installs of the first rounds hang.
            if world.channels.contains_key("one") && world.height("a0", "one").is_some() {
                world.build_time = Duration::ZERO;
            }
            ().pass_time(world)
        }

        fn loses_message(&mut self) -> bool {
            false
        }
    }
    let mut world = World {
        build_time: Duration::from_secs(24 * 3600),
        ..World::default()
    };
    let ending = world.run(Runner::Operator, Consent::Withheld, &mut Faster);
    assert!(matches!(ending, Some(Ending::Done)), "{ending:?}");
}

#[test]
fn an_approval_is_withdrawn_although_a_later_upgrade_has_failed() {
    let mut world = World::default();
    world.converge();
    world.files.has_partner = true;
    let channel = world.channels.get_mut("one").unwrap();
    channel.config.members.insert(crate::files::PARTNER.into());
    let edit = |world: &mut World, version| {
        world.files.version = version;
        world.write_sequences();
    };
    let approved = |world: &World| world.channels["one"].approvals[&("a".into(), 2)].clone();

    edit(&mut world, 2);
    world.run(Runner::Person, Consent::Given, &mut ());
    assert_eq!(approved(&world).version, "2");

    // The package of version 3 never gets installed, so the approval of version 2 stays.
    edit(&mut world, 3);
    world.build_time = Duration::from_secs(24 * 3600);
    world.run(Runner::Person, Consent::Given, &mut ());
    assert_eq!(approved(&world).version, "2");

    edit(&mut world, 1);
    world.build_time = Duration::ZERO;
    world.converge();
    assert_eq!(approved(&world).version, "1");
}

#[test]
fn the_operator_deletes_an_old_server_unless_a_partner_could_commit_it() {
    for has_partner in [false, true] {
        let mut world = World::default();
        world.converge();
        if has_partner {
            world.files.has_partner = true;
            let channel = world.channels.get_mut("one").unwrap();
            channel.config.members.insert(crate::files::PARTNER.into());
        }

        for version in [2, 1] {
            world.files.version = version;
            world.write_sequences();
            world.run(Runner::Operator, Consent::Withheld, &mut ());
        }
        assert!(world.workloads.contains_key("a-1"));
        assert_eq!(world.workloads.contains_key("a-2"), has_partner);
    }
}
