//! The logs of pods: whole, or the few lines that explain a problem.

use crate::manifests::resource_api;
use crate::{Cluster, Error, objects};
use fabkube_desired::NamespacedName;
use fabkube_network::{Labels, names};
use futures_util::stream::FuturesUnordered;
use futures_util::{AsyncBufReadExt, StreamExt};
use kube::api::{ListParams, LogParams};
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::time::Instant;

/// The most that `read_log` reads of a log.
const MAX_LOG_BYTES: i64 = 1024 * 1024;

/// How often `follow` looks for new pods.
const POLL_PERIOD: Duration = Duration::from_secs(1);

/// Selects the pods in a namespace that have all of these labels.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PodSelector<'a> {
    pub namespace: &'a str,
    pub labels: Labels,
}

/// A request to print the logs of the main containers of some pods.
pub struct LogRequest<'a> {
    pub pod_selectors: &'a BTreeSet<PodSelector<'a>>,
    /// Whether to wait for new lines, also those of restarted and new pods.
    pub follow: bool,
    /// How many of each pod's earlier lines to print; `None` for all.
    pub tail: Option<u32>,
    /// Prints one line. It gets the pod's name, and the line without its line break.
    pub print: &'a dyn Fn(&str, &str) -> io::Result<()>,
}

/// One run of a pod's main container.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ContainerRun {
    namespace: String,
    pod: String,
    uid: String,
    container: String,
    restarts: u32,
    /// When the container's previous run has crashed, in RFC 3339. `None` if it has not, or if the
    /// container has not been restarted yet, so that the current log is still that of the crash.
    previous_crash_time: Option<String>,
}

impl ContainerRun {
    /// The latest run of a pod's main container; `None` if the container has no log yet.
    fn from_pod(namespace: &str, pod: &objects::Pod) -> Option<Self> {
        // Like kubectl, prefer the annotated container: a service mesh may put its sidecar first.
        let default_container = pod
            .metadata
            .annotations
            .get("kubectl.kubernetes.io/default-container");
        let container = default_container.unwrap_or(&pod.spec.main_container()?.name);
        let status = pod
            .status
            .container_statuses
            .iter()
            .find(|status| status.name == *container)?;
        let last_termination = status.last_state.terminated.as_ref();
        let has_never_started = status.state.waiting.is_some() && last_termination.is_none();
        if has_never_started {
            return None;
        }

        let is_running = status.state.running.is_some();
        let previous_crash =
            last_termination.filter(|termination| is_running && termination.exit_code != 0);
        Some(Self {
            namespace: namespace.to_owned(),
            pod: pod.metadata.name.clone(),
            uid: pod.metadata.uid.clone(),
            container: container.clone(),
            restarts: status.restart_count,
            previous_crash_time: previous_crash
                .map(|crash| crash.finished_at.clone().unwrap_or_default()),
        })
    }

    fn without_crash_time(self) -> Self {
        Self {
            previous_crash_time: None,
            ..self
        }
    }
}

/// Whether more lines can be printed.
#[derive(PartialEq, Eq)]
enum OutputState {
    Open,
    Closed,
}

/// How far a log was printed, so that a new stream neither repeats nor skips a line.
#[derive(Default)]
struct LogPosition {
    /// The time of the newest printed line.
    time: Option<OffsetDateTime>,
    /// How many printed lines have that time.
    lines_at_time: usize,
    /// How many of these lines the current stream has yet to repeat.
    lines_to_skip: usize,
}

impl LogPosition {
    /// Returns a line without its timestamp; `None` if it was printed before.
    fn advance<'a>(&mut self, line: &'a str) -> Option<&'a str> {
        let (timestamp, text) = line.split_once(' ').unwrap_or((line, ""));
        let Ok(time) = OffsetDateTime::parse(timestamp, &Rfc3339) else {
            // The kubelet's own errors have no timestamp.
            return Some(line);
        };

        match Some(time).cmp(&self.time) {
            Ordering::Less if self.lines_to_skip > 0 => return None,
            Ordering::Equal if self.lines_to_skip > 0 => {
                self.lines_to_skip -= 1;
                return None;
            }
            // The lines of stdout and stderr can be out of order.
            Ordering::Less => {}
            Ordering::Equal => self.lines_at_time += 1,
            Ordering::Greater => {
                *self = Self {
                    time: Some(time),
                    lines_at_time: 1,
                    lines_to_skip: 0,
                };
            }
        }
        Some(text)
    }

    /// Prepares for a new stream, and returns its `sinceTime`, which has only whole seconds.
    fn rewind(&mut self) -> Option<String> {
        self.lines_to_skip = self.lines_at_time;
        self.time?.replace_nanosecond(0).ok()?.format(&Rfc3339).ok()
    }
}

/// Which run of a container to read the log of.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WhichRun {
    Current,
    Previous,
}

impl Cluster {
    /// Prints logs, and returns how many pods have one. It ends early if `print` fails.
    pub async fn print_logs(&self, request: &LogRequest<'_>) -> Result<usize, Error> {
        let initial_runs = self.latest_container_runs(request.pod_selectors).await?;
        let mut seen_runs: BTreeSet<_> = initial_runs
            .iter()
            .cloned()
            .map(ContainerRun::without_crash_time)
            .collect();
        let initial_tasks = initial_runs
            .into_iter()
            .map(|run| self.print_log(run, request.tail, request));
        if !request.follow {
            for task in initial_tasks {
                if task.await? == OutputState::Closed {
                    break;
                }
            }
            return Ok(seen_runs.len());
        }

        let mut running_tasks: FuturesUnordered<_> = initial_tasks.collect();
        loop {
            let mut next_poll = std::pin::pin!(async {
                tokio::time::sleep(POLL_PERIOD).await;
                self.latest_container_runs(request.pod_selectors)
                    .await
                    .unwrap_or_default()
            });
            let latest_runs = loop {
                tokio::select! {
                    latest_runs = &mut next_poll => break latest_runs,
                    Some(result) = running_tasks.next() => match result {
                        Ok(OutputState::Closed) => return Ok(seen_runs.len()),
                        Err(error @ (Error::Forbidden(_) | Error::Login(_))) => return Err(error),
                        // The log has ended, or the pod has gone.
                        Ok(OutputState::Open) | Err(_) => {}
                    },
                }
            };

            // Drop the crash time, or `print_log` would print the crashed run's log again.
            for run in latest_runs
                .into_iter()
                .map(ContainerRun::without_crash_time)
            {
                if seen_runs.insert(run.clone()) {
                    let no_tail_limit = None;
                    running_tasks.push(self.print_log(run, no_tail_limit, request));
                }
            }
        }
    }

    /// The latest run of the main container in each selected pod that has a log.
    async fn latest_container_runs(
        &self,
        selectors: &BTreeSet<PodSelector<'_>>,
    ) -> Result<BTreeSet<ContainerRun>, Error> {
        let mut runs = BTreeSet::new();
        let namespaces: BTreeSet<_> = selectors
            .iter()
            .map(|selector| selector.namespace)
            .collect();
        for namespace in namespaces {
            // Don't select by `managed-by`, which would miss the chaincode pods that peers start.
            let list_params = ListParams::default().labels(names::COMPONENT_LABEL);
            let path = resource_api("v1", "Pod", namespace).url_path;
            for pod in self.list::<objects::Pod>(path, &list_params).await? {
                let is_selected = selectors.iter().any(|selector| {
                    selector.namespace == namespace && pod.has_labels(&selector.labels)
                });
                if is_selected && let Some(run) = ContainerRun::from_pod(namespace, &pod) {
                    runs.insert(run);
                }
            }
        }
        Ok(runs)
    }

    /// Prints the log of one run, after that of the crashed run before it, if any.
    async fn print_log(
        &self,
        run: ContainerRun,
        tail: Option<u32>,
        log_request: &LogRequest<'_>,
    ) -> Result<OutputState, Error> {
        let print_line = |line: &str| (log_request.print)(&run.pod, line);
        if let Some(time) = &run.previous_crash_time {
            let mut crashed_run_lines = self
                .read_run_log(&run, WhichRun::Previous, tail.map(i64::from))
                .await;
            crashed_run_lines.push(format!(
                "--- the container crashed at {time}, and was restarted ---"
            ));

            let print_result = crashed_run_lines
                .iter()
                .try_for_each(|line| print_line(line));
            if print_result.is_err() {
                return Ok(OutputState::Closed);
            }
        }

        let mut log_params = LogParams {
            container: Some(run.container.clone()),
            follow: log_request.follow,
            tail_lines: tail.map(i64::from),
            timestamps: true,
            ..LogParams::default()
        };
        let started_at = Instant::now();
        let mut position = LogPosition::default();
        loop {
            match self
                .print_stream(&run, &log_params, &mut position, log_request)
                .await
            {
                // Load balancers, restarts and the kubelet also end the log of a running container.
                Ok(OutputState::Open) if log_params.follow => {}
                Err(error) if log_params.follow && error.is_transient() => {}
                result => return result,
            }

            tokio::time::sleep(POLL_PERIOD).await;
            match self.is_running(&run).await {
                Ok(None) => return Ok(OutputState::Open),
                // Read once more, for the lines between the cut and the container's end.
                Ok(Some(is_running)) => log_params.follow = is_running,
                Err(error) if error.is_transient() => {}
                Err(error) => return Err(error),
            }
            if let Some(time) = position.rewind() {
                log_params.since_time = time.parse().ok();
                log_params.since_seconds = None;
                log_params.tail_lines = None;
            } else if tail == Some(0) {
                log_params.since_seconds = i64::try_from(started_at.elapsed().as_secs() + 1).ok();
                log_params.tail_lines = None;
            }
        }
    }

    /// Whether a run's container still runs; `None` if its pod is gone, or has a later run.
    async fn is_running(&self, run: &ContainerRun) -> Result<Option<bool>, Error> {
        let path = resource_api("v1", "Pod", &run.namespace).url_path;
        let list_params = ListParams::default().fields(&format!("metadata.name={}", run.pod));
        let pods = self.list::<objects::Pod>(path, &list_params).await?;
        Ok(pods
            .iter()
            .filter(|pod| pod.metadata.uid == run.uid)
            .flat_map(|pod| &pod.status.container_statuses)
            .find(|status| status.name == run.container && status.restart_count == run.restarts)
            .map(|status| status.state.running.is_some()))
    }

    /// Opens a log once, and prints the lines after `position` until the stream ends.
    async fn print_stream(
        &self,
        run: &ContainerRun,
        log_params: &LogParams,
        position: &mut LogPosition,
        log_request: &LogRequest<'_>,
    ) -> Result<OutputState, Error> {
        let http_request = resource_api("v1", "Pod", &run.namespace)
            .logs(&run.pod, log_params)
            .map_err(crate::unexpected_error)?;
        let open_stream = self.client.request_stream(http_request);
        let mut stream = std::pin::pin!(self.with_deadline("reading a log", open_stream).await?);

        let disconnected =
            |_: io::Error| Error::Disconnected(NamespacedName::new(&run.namespace, &run.pod));
        let mut line = Vec::new();
        while stream
            .read_until(b'\n', &mut line)
            .await
            .map_err(disconnected)?
            > 0
        {
            if let Some(text) = position.advance(String::from_utf8_lossy(&line).trim_end())
                && (log_request.print)(&run.pod, text).is_err()
            {
                return Ok(OutputState::Closed);
            }
            line.clear();
        }
        Ok(OutputState::Open)
    }
}

/// Whether a log line is a warning or an error that names a cause. A peer follows each failed
/// connection to an orderer with a warning that only announces its next attempt
/// (`blocksprovider.go`).
fn is_warning_with_cause(line: &str) -> bool {
    let is_warning = line.contains(" WARN ") || line.contains(" ERRO ");
    is_warning && !line.contains("Attempt to re-connect in")
}

/// The time limit for reading log lines that explain a problem. It is short, because they are
/// optional, and their pod's machine may be the one that is down.
const LOG_TIMEOUT: Duration = Duration::from_secs(3);

/// How many lines to read from the end of a log to explain a problem: enough for a panic with its
/// stack traces.
const LAST_LINES: Option<i64> = Some(100);

/// How Go, Node and Java begin the line with the cause of a crash, which a stack trace follows.
const CRASH_LINE_PREFIXES: [&str; 3] = ["panic: ", "Error: ", "Exception in thread "];

/// How many lines to read from the end of a log to find a stack trace: enough for a fatal error,
/// which has the traces of all goroutines.
const TRACE_LINES: i64 = 1000;

/// How `templates/orderer/_start.sh` ends the line that it prints when it has removed the cause of
/// a crash, and starts the orderer again in the same container.
const RESTART_NOTICE: &str = "starting the orderer again";

/// Selects the lines that explain a crash from the end of a container's log: the first line of a Go
/// panic or of a Node or Java exception, or else the last three lines.
fn cause_of_crash(log: &[String]) -> Vec<String> {
    const FALLBACK_LINE_COUNT: usize = 3;

    // Search only after the last restart: the cause of an earlier panic may be repaired.
    let restart_index = log.iter().rposition(|line| line.ends_with(RESTART_NOTICE));
    let last_run = &log[restart_index.unwrap_or(0)..];
    let is_crash_line = |line: &&String| {
        CRASH_LINE_PREFIXES
            .iter()
            .any(|prefix| line.starts_with(prefix))
    };
    match last_run.iter().find(is_crash_line) {
        Some(crash_line) => vec![crash_line.clone()],
        None => last_run[last_run.len().saturating_sub(FALLBACK_LINE_COUNT)..].to_vec(),
    }
}

impl Cluster {
    /// The last warning or error that names a cause, among the last 100 log lines of a peer or an
    /// orderer. `None` if there is none, or the log cannot be read.
    pub async fn last_warning(&self, pod: &NamespacedName, container: &str) -> Option<String> {
        let lines = self.read_log(pod, container, LAST_LINES).await;
        lines.into_iter().rfind(|line| is_warning_with_cause(line))
    }

    /// The log lines that explain a container's crash; empty if its log cannot be read.
    pub(crate) async fn crash_lines(&self, pod: &NamespacedName, container: &str) -> Vec<String> {
        cause_of_crash(&self.read_log(pod, container, LAST_LINES).await)
    }

    /// The stack trace of the Go program that has crashed last in these pods; empty if there is
    /// none.
    pub async fn last_stack_trace(&self, selectors: &BTreeSet<PodSelector<'_>>) -> Vec<String> {
        let mut runs = Vec::from_iter(
            self.latest_container_runs(selectors)
                .await
                .unwrap_or_default(),
        );
        // The most recent crash comes first.
        runs.sort_by(|left, right| right.previous_crash_time.cmp(&left.previous_crash_time));
        // Try the current runs first: a crashed run stays current until its container restarts.
        let current_runs = runs.iter().map(|run| (run, WhichRun::Current));
        let previous_run_of_last_crash = runs.first().map(|run| (run, WhichRun::Previous));

        for (run, which_run) in current_runs.chain(previous_run_of_last_crash) {
            let mut lines = self.read_run_log(run, which_run, Some(TRACE_LINES)).await;
            let trace_start = lines
                .iter()
                .rposition(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "));
            if let Some(trace_start) = trace_start {
                return lines.split_off(trace_start);
            }
        }
        Vec::new()
    }

    async fn read_run_log(
        &self,
        run: &ContainerRun,
        which_run: WhichRun,
        tail_lines: Option<i64>,
    ) -> Vec<String> {
        let log_params = LogParams {
            container: Some(run.container.clone()),
            previous: which_run == WhichRun::Previous,
            tail_lines,
            ..LogParams::default()
        };
        self.read_log_lines(&run.namespace, &run.pod, &log_params)
            .await
    }

    /// The last 1,000 lines of a container's log; empty if it cannot be read.
    pub async fn recent_log_lines(&self, pod: &NamespacedName, container: &str) -> Vec<String> {
        self.read_log(pod, container, Some(TRACE_LINES)).await
    }

    /// The lines in the first MiB of a container's log; empty if it cannot be read.
    pub async fn first_log_lines(&self, pod: &NamespacedName, container: &str) -> Vec<String> {
        self.read_log(pod, container, None).await
    }

    /// The last lines that a container has logged within three hours, each beginning with its time
    /// in RFC 3339. Empty if the log cannot be read. With Fabric's own defaults, a peer that has
    /// long been cut off tries to reach an orderer only once an hour.
    pub async fn recent_log(&self, pod: &NamespacedName, container: &str) -> Vec<String> {
        let log_params = LogParams {
            container: Some(container.to_owned()),
            since_seconds: Some(3 * 3600),
            tail_lines: Some(2000),
            timestamps: true,
            limit_bytes: Some(MAX_LOG_BYTES),
            ..LogParams::default()
        };
        self.read_log_lines(&pod.namespace, &pod.name, &log_params)
            .await
    }

    /// Up to 1 MiB of a container's log: the last `tail_lines` lines, or with `None` from its
    /// start. Empty if the log cannot be read.
    pub(crate) async fn read_log(
        &self,
        pod: &NamespacedName,
        container: &str,
        tail_lines: Option<i64>,
    ) -> Vec<String> {
        let log_params = LogParams {
            container: Some(container.to_owned()),
            tail_lines,
            limit_bytes: Some(MAX_LOG_BYTES),
            ..LogParams::default()
        };
        self.read_log_lines(&pod.namespace, &pod.name, &log_params)
            .await
    }

    /// Reads a pod's log, without blank lines and color codes. Empty after any failure.
    async fn read_log_lines(
        &self,
        namespace: &str,
        pod: &str,
        log_params: &LogParams,
    ) -> Vec<String> {
        let Ok(request) = resource_api("v1", "Pod", namespace).logs(pod, log_params) else {
            return Vec::new();
        };
        let Ok(Ok(text)) =
            tokio::time::timeout(LOG_TIMEOUT, self.client.request_text(request)).await
        else {
            return Vec::new();
        };
        text.lines()
            .filter(|line| !line.trim().is_empty())
            .map(|line| anstream::adapter::strip_str(line).to_string())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn announcement_of_a_retry_is_not_a_cause() {
        let warning = |text| format!("2026-01-01 00:00:00.000 UTC 0042 WARN [peer] -> {text}");
        let failure = warning("Could not connect to ordering service: no such host");
        let retry = warning("Disconnected from ordering service. Attempt to re-connect in 1.2s");
        assert!(is_warning_with_cause(&failure));
        assert!(!is_warning_with_cause(&retry));
    }

    #[test]
    fn panic_that_the_start_script_has_mended_is_not_the_cause_of_a_later_crash() {
        // Only lines of the same stream keep their order in a container's log.
        let script = include_str!("../../../templates/orderer/_start.sh");
        assert!(script.contains(&format!("{RESTART_NOTICE}\" >&2\n")));

        let mended = "panic: failed to restore persisted raft data";
        let later = "panic: no space left on device";
        let cause = |log: &str| cause_of_crash(&log.lines().map(String::from).collect::<Vec<_>>());
        assert_eq!(cause(&format!("{mended}\ngoroutine 1")), [mended]);
        let restarted = format!("{mended}\ndiscarded a record; {RESTART_NOTICE}");
        assert_eq!(cause(&format!("{restarted}\n{later}\ntrace")), [later]);
        assert!(!cause(&restarted).contains(&mended.to_owned()));
    }
}
