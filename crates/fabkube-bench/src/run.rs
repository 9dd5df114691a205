//! Puts a load on a chaincode, with the same requests as an application on Fabric's gateway SDKs.

use crate::{
    ArgumentPattern, BenchReport, CallKind, CallTimes, Evidence, Load, Pace, PeerMetrics, Tally,
};
use fabkube_channel::Outline;
use fabkube_deploy::controller::{
    Caller, DISCOVERY_TIMEOUT, NodeFailure, POLL_PERIOD, at_node, is_refusal, is_unanswered,
};
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabric_client::Error;
use fabric_client::deliver::{BlockPosition, Commit};
use fabric_client::operations::NodeMetrics;
use fabric_client::peer::PeerClient;
use fabric_client::proposal::{EndorsedTransaction, Invocation};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use std::cell::{Cell, Ref, RefCell};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// How many different calls the chaincode must reject before a benchmark gives up at its start.
const TRIAL_CALLS: u64 = 5;

/// How long a peer gets to say that it has committed a transaction already.
const LAST_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// A timeout that never passes, for the wait that [`Bench::wait_until_stalled`] ends instead.
const NO_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);

/// One run of a benchmark, which calls a chaincode under a given load and measures the calls.
pub struct Bench<'a> {
    caller: &'a Caller,
    load: Load,
    /// The call with only its function, to which `arguments` are added.
    base_invocation: Invocation,
    argument_patterns: &'a [ArgumentPattern],
    gateway: Mutex<Gateway>,
    /// The number of calls that have started.
    started_calls: Cell<u64>,
    started_at: Cell<Instant>,
    /// The time after which no call starts.
    deadline: Cell<Instant>,
    last_commit_at: Cell<Instant>,
    tally: RefCell<Tally>,
}

/// The connection that all calls share.
#[derive(Clone)]
struct Gateway {
    peer: PeerClient,
    /// When the peer was chosen. It also identifies the connection.
    connected_at: Instant,
}

impl<'a> Bench<'a> {
    /// Connects, and tries the call without writing to the ledger. Fails if it cannot work.
    pub async fn connect_and_probe(
        caller: &'a Caller,
        load: Load,
        invocation: &Invocation,
        argument_patterns: &'a [ArgumentPattern],
    ) -> Result<Self, NodeFailure> {
        let gateway = caller.connect_gateway(load.timeout).await?;
        // The first argument is the function's name. The patterns supply the others.
        let mut base_invocation = invocation.clone();
        base_invocation.arguments.truncate(1);
        let created_at = Instant::now();
        let bench = Self {
            caller,
            load,
            base_invocation,
            argument_patterns,
            gateway: Mutex::new(Gateway {
                peer: gateway.peer.clone(),
                connected_at: created_at,
            }),
            started_calls: Cell::new(0),
            // These times are placeholders until the run begins.
            started_at: Cell::new(created_at),
            deadline: Cell::new(created_at),
            last_commit_at: Cell::new(created_at),
            tally: RefCell::default(),
        };

        // A trial call finds mistakes before the run starts.
        let mut call_number = 0;
        loop {
            match bench.endorse_or_evaluate(&gateway.peer, call_number).await {
                // Try the next call, because the chaincode may accept other arguments.
                Err(Error::Chaincode(_)) if call_number + 1 < TRIAL_CALLS => call_number += 1,
                Err(Error::NoEndorsers(_)) if created_at.elapsed() < DISCOVERY_TIMEOUT => {
                    sleep(POLL_PERIOD).await;
                }
                Ok(Some(transaction)) => {
                    caller
                        .check_endorsers(&gateway.peer, &invocation.chaincode, &transaction)
                        .await
                        .map_err(at_node(gateway.node))?;
                    return Ok(bench);
                }
                // A query has no endorsers to check.
                Ok(None) => return Ok(bench),
                Err(error) => return Err(NodeFailure::new(gateway.node, error)),
            }
        }
    }

    /// Makes the calls, and waits for the outcome of each.
    pub async fn run(&self) -> Result<BenchReport, NodeFailure> {
        let config_block = self.caller.block(BlockPosition::Config).await?;
        let config = Outline::from_config(&config_block.config().unwrap_or_default());
        let metrics_before = self.peer_metrics().await;

        let start = Instant::now();
        self.started_at.set(start);
        self.deadline.set(start + self.load.duration);
        match self.load.pace {
            Pace::Clients(client_count) => {
                let clients: FuturesUnordered<_> =
                    (0..client_count.get()).map(|_| self.run_client()).collect();
                // Collecting runs all clients concurrently, until the last one ends.
                clients.collect::<()>().await;
            }
            Pace::Rate(calls_per_second) => {
                let interval = Duration::from_secs(1) / calls_per_second.get();
                self.run_at_rate(interval).await;
            }
        }

        let metrics_after = self.peer_metrics().await;
        let evidence = Evidence {
            channel: self.caller.channel.clone(),
            config,
            peers: metrics_before
                .into_iter()
                .zip(metrics_after)
                .filter_map(|(before, after)| PeerMetrics::new(before?, after?))
                .collect(),
        };
        Ok(BenchReport::new(&self.tally(), &evidence))
    }

    /// Stops the benchmark from starting more calls. Calls that have started continue.
    pub fn stop(&self) {
        self.deadline.set(Instant::now());
    }

    /// The outcomes of the calls so far.
    pub fn tally(&self) -> Ref<'_, Tally> {
        self.tally.borrow()
    }

    /// The number of calls that have started, and not ended.
    pub fn pending_calls(&self) -> u64 {
        let tally = self.tally();
        self.started_calls.get() - tally.valid_calls - tally.failed_calls()
    }

    /// Acts as one client, which makes one call after another until the benchmark ends.
    async fn run_client(&self) {
        while Instant::now() < self.deadline.get() {
            let result = self.call(Instant::now()).await;
            // Without a pause, refused clients would take the peer's CPU from the others.
            if result
                .is_err_and(|error| error.is_transient() || matches!(error, Error::NoEndorsers(_)))
            {
                sleep(POLL_PERIOD).await;
            }
        }
    }

    /// Starts a call every `interval`, and waits for all of them. Latencies count from the time at
    /// which a call was due, so a delay cannot hide slow calls.
    async fn run_at_rate(&self, interval: Duration) {
        let mut calls = FuturesUnordered::new();
        let mut due_at = self.started_at.get();
        while due_at < self.deadline.get() {
            tokio::select! {
                () = sleep_until(due_at) => {
                    calls.push(self.call(due_at));
                    due_at += interval;
                }
                Some(_) = calls.next() => {}
            }
        }
        while let Some(_finished_call) = calls.next().await {}
    }

    /// Makes one call, and counts its outcome. An error means that no orderer has accepted it.
    async fn call(&self, due_at: Instant) -> Result<(), Error> {
        let call_number = self.started_calls.replace(self.started_calls.get() + 1);
        let gateway = self.gateway.lock().await.clone();
        let result = self.measure_call(&gateway, call_number, due_at).await;
        if let Err(error) = &result {
            self.tally.borrow_mut().count_error(error);
            self.reconnect_if_unanswered(&gateway, error).await;
        }
        result
    }

    async fn measure_call(
        &self,
        gateway: &Gateway,
        call_number: u64,
        due_at: Instant,
    ) -> Result<(), Error> {
        let transaction = self.endorse_or_evaluate(&gateway.peer, call_number).await?;
        let until_endorsed = due_at.elapsed();
        let mut until_submitted = until_endorsed;
        let mut commit = None;
        // A query has no transaction to submit.
        if let Some(transaction) = transaction {
            let submit_error = match gateway.peer.submit(&transaction).await {
                Err(error) if is_refusal(&error) || error.exceeded_limit().is_some() => {
                    return Err(error);
                }
                // After any other error the transaction may still commit, so wait for it.
                result => result.err(),
            };
            until_submitted = due_at.elapsed();
            match self.wait_for_commit(&transaction).await {
                Ok(Some(observed_commit)) => commit = Some(observed_commit),
                failed_wait => {
                    let first_error = submit_error.or(failed_wait.err());
                    self.tally
                        .borrow_mut()
                        .count_unseen_commit(&transaction.id, first_error);
                    return Ok(());
                }
            }
        }

        let times = CallTimes {
            until_endorsed,
            until_submitted,
            until_ended: due_at.elapsed(),
        };
        self.tally
            .borrow_mut()
            .count_completed(times, commit, self.started_at.get().elapsed());
        Ok(())
    }

    /// Runs the chaincode with the arguments for call `call_number`, and returns the endorsed
    /// transaction; `None` for a query.
    async fn endorse_or_evaluate(
        &self,
        peer: &PeerClient,
        call_number: u64,
    ) -> Result<Option<EndorsedTransaction>, Error> {
        let mut invocation = self.base_invocation.clone();
        let arguments = self
            .argument_patterns
            .iter()
            .map(|pattern| pattern.for_call(call_number));
        invocation.arguments.extend(arguments);

        let proposal = invocation.sign(&*self.caller.user)?;
        match self.load.kind {
            CallKind::Query => {
                peer.evaluate(&proposal).await?;
                Ok(None)
            }
            CallKind::Transaction => peer.prepare_transaction(&proposal).await.map(Some),
        }
    }

    /// Waits for a commit, at another peer if this one fails, for as long as the network commits
    /// other calls: an overloaded network can be minutes behind. Returns `None` if a working
    /// peer does not have the transaction.
    async fn wait_for_commit(
        &self,
        transaction: &EndorsedTransaction,
    ) -> Result<Option<Commit>, Error> {
        let mut gateway = self.gateway.lock().await.clone();
        let poll_commit_status = async {
            loop {
                let peer = gateway.peer.clone().with_timeout(NO_TIMEOUT);
                match peer.commit_status(transaction).await {
                    Ok(commit) => return commit,
                    Err(error) => {
                        self.tally.borrow_mut().count_if_refusal(&error);
                        self.reconnect_if_unanswered(&gateway, &error).await;
                    }
                }
                sleep(POLL_PERIOD).await;
                gateway = self.gateway.lock().await.clone();
            }
        };
        tokio::select! {
            commit = poll_commit_status => {
                self.last_commit_at.set(Instant::now());
                return Ok(Some(commit));
            }
            () = self.wait_until_stalled() => {}
        }

        // Reconnect and ask once more: this peer may be frozen while another has the block.
        self.reconnect(&gateway).await;
        let peer = self.gateway.lock().await.peer.clone();
        match timeout(LAST_CHECK_TIMEOUT, peer.commit_status(transaction)).await {
            Ok(result) => result.map(Some),
            // The peer works, but has not committed the transaction.
            Err(_timed_out) => Ok(None),
        }
    }

    /// Returns once the load's timeout has passed without any commit.
    async fn wait_until_stalled(&self) {
        let mut since = Instant::now();
        loop {
            sleep_until(since + self.load.timeout).await;
            if self.last_commit_at.get() <= since {
                return;
            }
            since = self.last_commit_at.get();
        }
    }

    async fn reconnect_if_unanswered(&self, gateway: &Gateway, error: &Error) {
        if is_unanswered(error) {
            self.reconnect(gateway).await;
        }
    }

    /// Connects to a peer that answers, once for all calls that have failed at the same connection.
    async fn reconnect(&self, failed_gateway: &Gateway) {
        let mut gateway = self.gateway.lock().await;
        if gateway.connected_at == failed_gateway.connected_at {
            if let Ok(new_gateway) = self.caller.connect_gateway(self.load.timeout).await {
                gateway.peer = new_gateway.peer;
            }
            gateway.connected_at = Instant::now();
        }
    }

    /// The metrics of each of the project's peers in the channel; `None` where they are unreadable.
    /// Users can disable metrics, and may lack the right to read the Secret for them.
    async fn peer_metrics(&self) -> Vec<Option<NodeMetrics>> {
        let live = &self.caller.live;
        let peers = self.caller.channel_nodes(Role::Peer);
        let requests = peers.into_iter().map(async |node| {
            live.operations_client(node)
                .await
                .ok()?
                .metrics()
                .await
                .ok()
        });
        run_concurrently(requests).await
    }
}
