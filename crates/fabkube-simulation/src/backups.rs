//! Makes backups while nodes die, and while the API server is down.

use crate::api::Api;
use crate::block_on;
use crate::cluster::Fake;
use crate::faults::{after, apply};
use crate::world::World;
use fabkube_backup::plan::{BackupIndex, FlawKind};
use fabkube_backup::transfer::{BackupStore, Error, VolumeRun};
use fabkube_crypto::BackupKey;
use fabkube_deploy::CopyProgress;
use fabkube_deploy::controller::LoadedAgent;
use fabkube_reconcile::RunMode;
use std::cell::{Cell, RefCell};
use std::future::pending;
use std::time::Duration;
use tokio::time::sleep;

/// A running network with the peers `a0` and `a1`.
fn network(orderers: usize) -> Fake {
    let mut world = World::default();
    world.files.orderers = orderers;
    world.files.peers = [("a", 2)].into();
    Fake::new(after(Api::new(world), apply))
}

/// Collects what a backup prints, and lets a test react to each line.
struct Log<F> {
    lines: RefCell<Vec<String>>,
    on_line: F,
}

impl<F: Fn(&str)> CopyProgress for Log<F> {
    fn begin(&self, what: &str, _: u64) {
        self.note(what);
    }

    fn advance(&self, _: u64) {}

    fn note(&self, text: &str) {
        (self.on_line)(text);
        self.lines.borrow_mut().push(text.to_owned());
    }
}

struct Outcome {
    index: BackupIndex,
    lines: Vec<String>,
}

impl Outcome {
    fn stops(&self) -> Vec<&str> {
        self.lines
            .iter()
            .filter_map(|line| line.strip_prefix("stopping "))
            .collect()
    }

    fn nodes_with(&self, kind: FlawKind) -> Vec<&str> {
        self.index
            .flaws
            .iter()
            .filter(|flaw| flaw.kind == kind)
            .map(|flaw| flaw.node.as_str())
            .collect()
    }

    fn position(&self, text: &str) -> usize {
        self.lines
            .iter()
            .position(|line| line.contains(text))
            .unwrap_or_else(|| panic!("no `{text}` in {:#?}", self.lines))
    }
}

async fn back_up(fake: &Fake, on_line: impl Fn(&str)) -> Outcome {
    try_to_back_up(fake, on_line).await.unwrap()
}

async fn try_to_back_up(fake: &Fake, on_line: impl Fn(&str)) -> Result<Outcome, Error> {
    let LoadedAgent { input, live, .. } = fake.process(Some(RunMode::WithoutManifests));
    let mut store = BackupStore::empty();
    store.key = Some(BackupKey::random());
    let log = Log {
        lines: RefCell::default(),
        on_line,
    };
    let run = VolumeRun::new(&live, &store, Duration::from_secs(30), &log);
    Box::pin(run.create(&input, "one", pending::<()>())).await?;

    let index = store.open_index("one").await.unwrap();
    store.verify(&index, &()).await.unwrap();
    Ok(Outcome {
        index,
        lines: log.lines.take(),
    })
}

#[test]
fn all_nodes_are_copied_before_the_first_stop() {
    let outcome = block_on(back_up(&network(3), |_| {}));
    assert_eq!(outcome.stops(), ["a0", "a1", "o0"]);
    for claim in ["data-a1-0", "data-o0-0"] {
        assert!(outcome.position(claim) < outcome.position("stopping"));
    }
    assert!(outcome.index.flaws.is_empty());
    assert!(!outcome.lines.concat().contains("warning"));
}

#[test]
fn a_dead_peer_is_skipped() {
    let fake = network(1);
    fake.api().controller.down.insert("a0".to_owned());
    let outcome = block_on(back_up(&fake, |_| {}));
    assert_eq!(outcome.stops(), ["a1", "o0"]);
    assert_eq!(outcome.nodes_with(FlawKind::Skipped), ["a0"]);
    assert!(outcome.position("a1 is the last working peer") < outcome.position("stopping a1"));
}

#[test]
fn a_backup_that_can_save_no_node_is_refused_so_that_no_job_repeats_it() {
    let fake = network(1);
    fake.api()
        .controller
        .down
        .extend(["a0", "a1", "o0"].map(str::to_owned));
    let result = block_on(try_to_back_up(&fake, |_| {}));
    assert!(matches!(result, Err(Error::Refused(_))));
}

#[test]
fn an_orderer_stops_only_if_the_quorum_can_spare_it() {
    for (orderers, stops, flaws) in [(3, "a0 a1", 1), (5, "a0 a1 o1", 0)] {
        let fake = network(orderers);
        fake.api().controller.down.insert("o0".to_owned());
        let outcome = block_on(back_up(&fake, |_| {}));
        assert_eq!(outcome.stops().join(" "), stops);
        assert_eq!(outcome.index.flaws.len(), flaws);
    }
}

#[test]
fn nodes_that_do_not_come_back_are_marked_and_two_end_the_stops() {
    for (broken, skipped) in [(&["o0"][..], ""), (&["a0", "a1"][..], "o0")] {
        let fake = network(1);
        let outcome = block_on(back_up(&fake, |line| {
            if let Some(node) = line.strip_prefix("stopping ")
                && broken.contains(&node)
            {
                fake.api().controller.volume(node).heights.clear();
            }
        }));
        assert_eq!(outcome.nodes_with(FlawKind::FailedToRecover), broken);
        assert_eq!(outcome.nodes_with(FlawKind::Skipped).concat(), skipped);
    }
}

/// Makes a backup that loses the API server for over a minute, while `a1` is stopped.
fn back_up_with_outage(meanwhile: impl FnOnce(&mut Api<World>)) -> Outcome {
    let fake = network(1);
    let has_begun = Cell::new(false);
    let backup = back_up(&fake, |line| {
        if line.contains("latest files of data-a1-0") && !has_begun.replace(true) {
            fake.api().is_down = true;
        }
    });
    let outage = async {
        while !has_begun.get() {
            sleep(Duration::from_secs(1)).await;
        }
        sleep(Duration::from_secs(70)).await;
        meanwhile(&mut fake.api());
        fake.api().is_down = false;
    };
    let (outcome, ()) = block_on(async { tokio::join!(Box::pin(backup), outage) });

    assert!(fake.api().controller.down.is_empty());
    assert!(outcome.index.flaws.is_empty());
    assert_eq!(outcome.index.volumes.len(), 3);
    outcome
}

#[test]
fn a_backup_continues_after_an_outage() {
    let outcome = back_up_with_outage(|_| {});
    assert_eq!(outcome.stops(), ["a0", "a1", "a1", "o0"]);
}

#[test]
fn a_backup_begins_again_if_another_run_may_have_held_the_lease() {
    let outcome =
        back_up_with_outage(|api| api.objects.retain(|path, _| !path.contains("/leases/")));
    assert_eq!(outcome.stops(), ["a0", "a1", "a0", "a1", "o0"]);
}
