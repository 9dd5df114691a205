//! Keeps the status, the plan and the indexes current, and tells open pages about changes.

use super::{NetworkMonitor, Site};
use crate::ledger::{BlockSource, Error, LedgerBrowser, LedgerIndex};
use fabkube_diagnostics::{NoProgress, Progress};
use futures_util::future::join_all;
use serde::Serialize;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use time::OffsetDateTime;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

/// The pause between two requests for the height of a ledger.
const HEIGHT_POLL_INTERVAL: Duration = Duration::from_secs(1);
const STATUS_POLL_INTERVAL: Duration = Duration::from_secs(5);
const PLAN_POLL_INTERVAL: Duration = Duration::from_secs(15);

/// The most blocks that a page request adds to an index itself. More are added in the background.
const MAX_FOREGROUND_BLOCKS: u64 = 10;

/// How long a page waits for an index before it shows the progress instead.
const INDEX_WAIT_TIMEOUT: Duration = Duration::from_secs(1);

/// The latest answers of a [`NetworkMonitor`], as pages show them.
pub(super) struct Watcher<'a, S> {
    site: &'a Site<S>,
    /// The latest `{value}` or `{error}` for `status`, `plan` and `runs`, by that name. A name is
    /// missing until its first answer.
    poll_results: RefCell<BTreeMap<&'static str, Value>>,
    /// A number that changes whenever a page may look different.
    site_version: watch::Sender<u64>,
    /// The background build of each ledger's index, by channel name.
    index_builds: BTreeMap<&'a str, IndexBuild>,
}

/// The outcome of reading a ledger's index.
pub(super) enum IndexRead<T> {
    Ready(T),
    /// The status of the index build: `{done, total}` in blocks, or `{error}`.
    NotReady(Value),
}

/// The building of one index, which outlasts the page that has asked for it.
#[derive(Default)]
struct IndexBuild {
    is_running: Cell<bool>,
    requested: Notify,
    ended: Notify,
    /// Why the last build failed; `None` if it succeeded, or none has ended.
    failure: RefCell<Option<String>>,
    progress: IndexProgress,
}

/// The numbers of blocks that an index build has read, and has to read in total.
#[derive(Default)]
struct IndexProgress {
    done: AtomicUsize,
    total: AtomicUsize,
}

impl Progress for IndexProgress {
    fn begin(&self, _: &str, total: usize) {
        self.done.store(0, Relaxed);
        self.total.store(total, Relaxed);
    }

    fn step(&self) {
        self.done.fetch_add(1, Relaxed);
    }

    fn end(&self) {}

    fn note(&self, _: &str) {}
}

impl<'a, S: BlockSource> Watcher<'a, S> {
    pub(super) fn new(site: &'a Site<S>) -> Self {
        // Pages of an earlier watcher must see another version.
        let now_micros = OffsetDateTime::now_utc().unix_timestamp_nanos() / 1000;
        Self {
            site,
            poll_results: RefCell::default(),
            site_version: watch::Sender::new(now_micros.try_into().unwrap_or(0)),
            index_builds: site
                .ledgers
                .iter()
                .map(|ledger| (ledger.channel.as_str(), IndexBuild::default()))
                .collect(),
        }
    }

    /// The current version of the site, a number that changes whenever a page may look different.
    pub(super) fn site_version(&self) -> u64 {
        *self.site_version.borrow()
    }

    /// A receiver that is notified of each new version of the site.
    pub(super) fn subscribe(&self) -> watch::Receiver<u64> {
        self.site_version.subscribe()
    }

    /// The latest answer for the name `status`, `plan` or `runs`: `{value}`, `{error}`, or `{}`
    /// before the first answer.
    pub(super) fn latest_poll_result(&self, name: &str) -> Value {
        let answers = self.poll_results.borrow();
        answers.get(name).cloned().unwrap_or_else(|| json!({}))
    }

    /// Polls `monitor` and the heights of the ledgers, and builds indexes on request. Never
    /// returns.
    pub(super) async fn run(&self, monitor: &impl NetworkMonitor) {
        const FIRST_PLAN_DELAY: Duration = Duration::from_secs(1);

        let poll_status = self.poll("status", STATUS_POLL_INTERVAL, async || {
            monitor.status().await
        });
        let poll_plan = async {
            // Planning blocks the thread while it reads the project, so let the first page load.
            sleep(FIRST_PLAN_DELAY).await;
            self.poll("plan", PLAN_POLL_INTERVAL, async || monitor.plan().await)
                .await;
        };
        let poll_runs = self.poll("runs", STATUS_POLL_INTERVAL, async || monitor.runs().await);

        let ledgers = &self.site.ledgers;
        let watch_ledgers = join_all(ledgers.iter().map(|ledger| self.watch_ledger(ledger)));
        let build_indexes = join_all(
            ledgers
                .iter()
                .map(|ledger| self.build_index_on_request(ledger)),
        );

        tokio::join!(
            poll_status,
            poll_plan,
            poll_runs,
            watch_ledgers,
            build_indexes
        );
    }

    fn notify_pages(&self) {
        self.site_version.send_modify(|version| *version += 1);
    }

    async fn poll<T: Serialize>(
        &self,
        name: &'static str,
        interval: Duration,
        fetch: impl AsyncFn() -> Result<T, String>,
    ) {
        loop {
            let start = Instant::now();
            let poll_result = match fetch().await {
                Ok(value) => json!({"value": value}),
                Err(error) => json!({"error": error}),
            };
            if poll_result != self.latest_poll_result(name) {
                self.poll_results.borrow_mut().insert(name, poll_result);
                self.notify_pages();
            }

            // Pause longer after a slow fetch, so that a large network is not kept busy.
            let fetch_time = start.elapsed();
            let max_pause = 4 * interval;
            let pause = (2 * fetch_time).clamp(interval, max_pause);
            sleep(pause).await;
        }
    }

    /// While a page is open, notices new blocks, peers that go and return, and progress.
    async fn watch_ledger(&self, ledger: &LedgerBrowser<S>) {
        let mut previous_state = None;
        loop {
            let has_open_pages = self.site_version.receiver_count() > 0;
            if has_open_pages {
                let height = ledger.source.height().await.ok();
                let build = &self.index_builds[ledger.channel.as_str()];
                let indexed_blocks = build.progress.done.load(Relaxed);
                let state = Some((height, indexed_blocks));
                if state != previous_state {
                    previous_state = state;
                    self.notify_pages();
                }
            }
            sleep(HEIGHT_POLL_INTERVAL).await;
        }
    }

    async fn build_index_on_request(&self, ledger: &LedgerBrowser<S>) {
        let build = &self.index_builds[&*ledger.channel];
        loop {
            build.requested.notified().await;
            // Opening the index builds it, so nothing needs to be read.
            let result = ledger.with_index(&build.progress, |_| Ok(())).await;
            let failure = result.err().map(|error| error.to_string());
            let is_repeated_failure = failure.is_some() && *build.failure.borrow() == failure;

            build.failure.replace(failure);
            build.is_running.set(false);
            build.ended.notify_waiters();
            if !is_repeated_failure {
                self.notify_pages();
            }
        }
    }

    /// Reads the index of a ledger, unless it is still being built or its build has failed.
    pub(super) async fn read_index<T>(
        &self,
        ledger: &LedgerBrowser<S>,
        read: impl Fn(&LedgerIndex) -> Result<T, Error>,
    ) -> Result<IndexRead<T>, Error> {
        let build = &self.index_builds[&*ledger.channel];
        // Listen before the first `await`, so that the end of a build cannot be missed.
        let build_ended = build.ended.notified();
        let needs_background_build = build.is_running.get()
            || ledger.unindexed_blocks(ledger.source.height().await?) > MAX_FOREGROUND_BLOCKS;
        if needs_background_build {
            let was_running = build.is_running.replace(true);
            if !was_running {
                build.requested.notify_one();
            }

            if timeout(INDEX_WAIT_TIMEOUT, build_ended).await.is_err() {
                let indexed_blocks = build.progress.done.load(Relaxed);
                let total_blocks = build.progress.total.load(Relaxed);
                return Ok(IndexRead::NotReady(
                    json!({"done": indexed_blocks, "total": total_blocks.max(indexed_blocks)}),
                ));
            }
            if let Some(error) = &*build.failure.borrow() {
                return Ok(IndexRead::NotReady(json!({"error": error})));
            }
        }

        ledger
            .with_index(&NoProgress, read)
            .await
            .map(IndexRead::Ready)
    }
}
