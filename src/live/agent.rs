//! The engine in a pod: the operator, which never ends, and flows. Both hold the Lease only while
//! they make progress, because they may wait for the agents of other namespaces.

use super::converge::{Memory, network_waits};
use super::metrics::Metrics;
use super::{Consent, Deployment, Ending, Event, Live, Route, Run};
use crate::cluster::{self, Cluster, EventKind, Manifests};
use crate::crypto::{Credentials, SigningIdentity, Wallet};
use crate::diag::{Problems, first};
use crate::fs::Dir;
use crate::network::agent::KEYS;
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::desired::{Key, Mode, Scope, digest};
use crate::reconcile::status::Commands;
use crate::reconcile::{Bundle, Observed, Plan, plan};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep, timeout};

/// The pauses between two observations: while steps wait, and while the network equals the files.
const BUSY: Duration = Duration::from_secs(2);
const IDLE: Duration = Duration::from_secs(10);

/// The operator's pause after a step has failed again and again.
const BACKOFF: Duration = Duration::from_secs(30);

/// How long an agent waits for the Lease before it observes again.
const TURN: Duration = Duration::from_secs(30);

/// How long a restarted node keeps the agents of other namespaces from restarting theirs.
const RESTART: Duration = Duration::from_secs(120);

/// Most problems end by themselves, because kubectl applies objects one by one.
const NOTABLE: Duration = Duration::from_secs(15);

/// A line of the log. The operator also writes it as an Event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub kind: EventKind,
    /// One word: `Done`, `Signed`, `Retrying`, `Waiting`, `Blocked`, `PodFailure`, `Failed` or `InSync`.
    pub reason: &'static str,
    pub message: String,
}

/// Prints an entry.
pub type Log = fn(&Entry);

/// A bundle, and the keys of a pod.
pub struct Loaded {
    pub live: Live,
    pub deployment: Deployment,
}

/// Reads a bundle, and the administrators' keys that the pod mounts. Fails with the reason why it has
/// to try again.
pub async fn load(cluster: &Cluster, bundle: &Key, checksum: &str) -> Result<Loaded, String> {
    let text = cluster
        .bundle(bundle, checksum)
        .await
        .map_err(|it| it.to_string())?;
    let text =
        text.ok_or_else(|| format!("the ConfigMaps of `{bundle}` were rendered from other files"))?;
    let Bundle { desired, payload } = Bundle::from_text(&text).ok_or(
        "another version of fabkube has rendered the manifests: set `fabkube.image` to an image of that version",
    )?;

    let (mut wallets, mut administrators) = (Vec::new(), Vec::new());
    for org in &desired.orgs {
        let mut wallet = Wallet {
            authorities: org.authorities.clone(),
            tls_roots: org.tls_roots.clone().into_bytes(),
            ..Wallet::default()
        };
        let dir = Path::new(KEYS).join(&org.admin);
        if org.secret.namespace == bundle.namespace && dir.is_dir() {
            let wrong = || {
                format!(
                    "the Secrets of `{}` have other keys than the files",
                    org.admin
                )
            };
            let msp = Dir::named(&dir.join("msp")).map_err(|_| wrong())?;
            let identities = SigningIdentity::read(&msp, &org.msp_id, &mut Problems::new());
            let identities = identities.map_err(|_| wrong())?;
            let newest = identities
                .last()
                .filter(|it| digest(&it.certificate().pem) == org.admin_certificate);
            let admin = Credentials::mounted(newest.ok_or_else(wrong)?, &dir.join("tls"));
            wallet
                .users
                .insert(org.admin.clone(), admin.map_err(|_| wrong())?.into());
            administrators.extend(identities);
        }
        wallets.push(wallet);
    }

    let desired = desired.within(Scope {
        signers: administrators
            .iter()
            .map(|admin| admin.msp_id().to_owned())
            .collect(),
        checksum: checksum.to_owned(),
        ..Scope::default()
    });
    Ok(Loaded {
        live: Live {
            route: Route::Services,
            ..Live::new(desired, wallets, cluster.clone())
        },
        deployment: Deployment {
            manifests: Manifests::default(),
            payload,
            administrators,
            authorities: BTreeSet::new(),
        },
    })
}

/// The operator or a flow.
pub struct Agent {
    live: Rc<Live>,
    deployment: Deployment,
    log: Log,
    metrics: Metrics,
    /// The operator's Deployment, which gets Events.
    events: Option<Key>,
    /// Entries that are not written yet.
    entries: RefCell<Vec<Entry>>,
    /// The entries since the last progress, which are not repeated.
    written: RefCell<Vec<Entry>>,
    /// When a step last succeeded, or the network last equalled the files.
    progress: Cell<Instant>,
}

impl Agent {
    /// It changes only the orgs in the namespace of its `bundle`, and these `chaincodes`.
    pub fn new(
        loaded: Loaded,
        bundle: &Key,
        chaincodes: Option<BTreeSet<String>>,
        log: Log,
    ) -> Self {
        let Loaded {
            mut live,
            deployment,
        } = loaded;
        let own = live
            .desired
            .orgs
            .iter()
            .filter(|it| it.secret.namespace == bundle.namespace);
        live.desired.scope = Scope {
            orgs: Some(own.map(|it| it.name.clone()).collect()),
            chaincodes,
            mode: Mode::Agent {
                bundle: bundle.clone(),
            },
            ..live.desired.scope.clone()
        };
        Self {
            live: live.into(),
            deployment,
            log,
            metrics: Metrics::default(),
            events: None,
            entries: RefCell::default(),
            written: RefCell::default(),
            progress: Instant::now().into(),
        }
    }

    /// Holds the network to the files until `stop` ends. `listener` serves probes and metrics.
    pub async fn operate(mut self, listener: TcpListener, stop: impl Future) {
        self.events = self.live.desired.agent().cloned();
        let passes = async {
            let mut memory = Memory::default();
            loop {
                let pause = match self.pass(&mut memory).await {
                    Some(Ending::Done | Ending::Refused(_) | Ending::Others(_)) => IDLE,
                    Some(Ending::Failed { step, reason }) => {
                        self.note(EventKind::Warning, "Failed", format!("{step}: {reason}"));
                        memory = Memory::default();
                        BACKOFF
                    }
                    _ => BUSY,
                };
                self.flush().await;
                sleep(pause).await;
            }
        };
        tokio::select! {
            () = self.metrics.clone().serve(listener) => {}
            () = passes => {}
            _ = stop => {}
        }
        self.live.cluster.release(&self.leases()).await;
    }

    /// Runs until the network equals the files, or cannot, or `limit` has passed.
    pub async fn run_once(&self, limit: Duration) -> Ending {
        let mut memory = Memory::default();
        let has_partners = self.live.desired.partners().next().is_some();
        let passes = async {
            loop {
                let ending = self.pass(&mut memory).await;
                self.flush().await;
                match ending {
                    Some(Ending::Refused(_)) if self.progress.get().elapsed() < NOTABLE => {}
                    Some(Ending::Others(_)) if has_partners => {}
                    Some(ending) => return ending,
                    None => {}
                }
                sleep(BUSY).await;
            }
        };
        let ending = timeout(limit, passes).await;
        self.live.cluster.release(&self.leases()).await;
        ending.unwrap_or(Ending::TimedOut(memory.plan, Vec::new()))
    }

    /// All agents share the Lease of the first namespace.
    fn leases(&self) -> BTreeSet<&str> {
        let desired = &self.live.desired;
        let first = desired.orgs.first().map(|it| &*it.secret.namespace);
        first.into_iter().chain([desired.home()]).collect()
    }

    /// Observes the network, and takes all steps that can run now. `None` if it has to wait.
    async fn pass(&self, memory: &mut Memory) -> Option<Ending> {
        let (live, deployment) = (&self.live, &self.deployment);
        let run = Run {
            live,
            deployment,
            consent: &Consent::All,
            timeout: TURN,
            commands: &Commands::default(),
            report: &|event| self.report(event),
        };
        let pass = async {
            let (mut observed, plan) = self.observe(memory).await?;
            if plan.refusals.is_empty() && plan.ready().next().is_some() {
                let (leases, steps) = (self.leases(), self.steps(&run, memory));
                observed = live
                    .cluster
                    .exclusively(&leases, TURN, |_| {}, steps)
                    .await??;
            }
            Ok::<_, cluster::Error>(observed)
        };
        let observed = match pass.await {
            Ok(observed) => observed,
            Err(error) => {
                self.note_lasting("Waiting", error.to_string());
                return None;
            }
        };

        if memory.plan.is_empty() {
            self.written.borrow_mut().retain(|it| it.reason == "InSync");
            self.progress.set(Instant::now());
            self.note(
                EventKind::Normal,
                "InSync",
                "the network equals the files".to_owned(),
            );
            return Some(Ending::Done);
        }
        self.explain(&memory.plan);
        if !memory.plan.refusals.is_empty() {
            return Some(Ending::Refused(memory.plan.clone()));
        }
        let (broken, idle) = (
            run.check_pods(&observed, memory),
            self.progress.get().elapsed(),
        );
        memory.ineffective().or_else(|| memory.ending(broken, idle))
    }

    async fn observe(&self, memory: &mut Memory) -> Result<(Observed, Plan), cluster::Error> {
        let (live, deployment) = (&self.live, &self.deployment);
        let observed = live.survey(deployment).await?;
        let plan = plan(&live.desired, &observed);
        self.metrics.update(&live.desired, &observed, &plan);
        memory.plan = plan.clone();
        Ok((observed, plan))
    }

    /// With the Lease. Returns the last observation.
    async fn steps(&self, run: &Run<'_>, memory: &mut Memory) -> Result<Observed, cluster::Error> {
        let Live {
            cluster, desired, ..
        } = &**run.live;
        cluster
            .check_no_restore(&desired.name, &self.leases())
            .await?;
        let mut restarted: Option<Instant> = None;
        loop {
            let (observed, plan) = self.observe(memory).await?;
            if !plan.refusals.is_empty() || memory.ineffective().is_some() {
                return Ok(observed);
            }
            if plan
                .ready()
                .any(|it| matches!(it.action, Action::Restart { .. }))
            {
                restarted = Some(Instant::now());
            }

            if run.execute(&plan, &observed, memory).await {
                self.progress.set(Instant::now());
                self.flush().await;
            } else if restarted.is_some_and(|it| it.elapsed() < RESTART)
                && network_waits(&plan).next().is_some()
            {
                sleep(BUSY / 2).await;
            } else {
                return Ok(observed);
            }
        }
    }

    fn report(&self, event: Event<'_>) {
        match event {
            Event::Done(steps) => {
                for step in steps.iter().filter(|it| it.effect < Effect::Wait) {
                    let mut message = step.label();
                    if !step.reason.is_empty() {
                        message += &format!(" ({})", step.reason);
                    }
                    let reason = if step.only_signs() { "Signed" } else { "Done" };
                    let kind = EventKind::Normal;
                    self.entries.borrow_mut().push(Entry {
                        kind,
                        reason,
                        message,
                    });
                    self.written.borrow_mut().clear();
                }
            }
            Event::Failed(step, reason) => {
                self.note(
                    EventKind::Normal,
                    "Retrying",
                    format!("{}: {reason}", step.label()),
                );
            }
            Event::Fault(it) => {
                let message = format!(
                    "{}: {}; {}",
                    first(3, it.subjects.iter()),
                    it.message,
                    it.help
                );
                self.note(EventKind::Warning, "PodFailure", message);
            }
            Event::Locked(_) | Event::Waiting(_) => {}
        }
    }

    /// Says why nothing happens.
    fn explain(&self, plan: &Plan) {
        for problem in plan.refusals.iter().chain(&plan.obstacles) {
            let help = problem.help.as_deref().unwrap_or_default();
            self.note_lasting(
                "Blocked",
                format!("{}: {}; {help}", problem.code, problem.message),
            );
        }
        let reason = |step: &Step| match step.wait.as_ref()? {
            Wait::Network(reason) => Some(reason.clone()),
            Wait::Others => Some(format!(
                "{}: needs {}",
                step.label(),
                first(5, step.others.iter())
            )),
            Wait::Earlier => None,
        };
        let mut reasons = BTreeSet::from_iter(plan.steps.iter().filter_map(reason));
        if reasons.is_empty() && plan.obstacles.is_empty() {
            reasons.extend(plan.changes().map(Step::label));
        }
        if !reasons.is_empty() {
            self.note_lasting("Waiting", first(3, reasons.iter()));
        }
    }

    fn note_lasting(&self, reason: &'static str, message: String) {
        let kind = if reason == "Blocked" {
            EventKind::Warning
        } else {
            EventKind::Normal
        };
        if self.progress.get().elapsed() > NOTABLE {
            self.note(kind, reason, message);
        }
    }

    /// Adds an entry, unless it repeats one since the last progress.
    fn note(&self, kind: EventKind, reason: &'static str, message: String) {
        let (entry, mut written) = (
            Entry {
                kind,
                reason,
                message,
            },
            self.written.borrow_mut(),
        );
        if written.contains(&entry) {
            return;
        }
        // Messages can differ in each pass, for months.
        if written.len() >= 100 {
            written.clear();
        }
        written.retain(|it| it.reason != "InSync");
        written.push(entry.clone());
        self.entries.borrow_mut().push(entry);
    }

    async fn flush(&self) {
        for entry in self.entries.take() {
            (self.log)(&entry);
            if let Some(deployment) = &self.events {
                let cluster = &self.live.cluster;
                // The log has it too.
                let _ = cluster
                    .event(deployment, entry.kind, entry.reason, &entry.message)
                    .await;
            }
        }
    }
}
