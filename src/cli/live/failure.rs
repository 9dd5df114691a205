//! Explains why a call of a chaincode has failed.

use crate::cli::live::{ledger, live_args, logs};
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::terminal::one_line;
use fabkube_deploy::controller::Caller;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Stop, advice, closest_match, command};
use fabric_client::proposal::Invocation;
use std::collections::BTreeMap;
use std::time::Duration;

/// The maximum number of lines that are shown of a stack trace.
const MAX_TRACE_LINES: usize = 30;
/// The maximum number of differences between endorsers that are shown.
const MAX_DIFFERENCES: usize = 10;

/// The time that Kubernetes gets to notice a crash.
const CRASH_DETECTION_DELAY: Duration = Duration::from_secs(1);

/// The indented lines that say why the transaction `tx_id` is invalid. If the ledger does not tell,
/// they suggest `lookup_command`, which shows the transaction.
pub(super) async fn explain_invalid_transaction(
    caller: &Caller,
    tx_id: &str,
    lookup_command: &command::SuggestedCommand,
    reporter: &Reporter,
) -> String {
    if let Ok(ledger) = ledger::open_ledger(caller.clone())
        && let Ok(transaction) = ledger
            .find_transaction(tx_id, &TerminalProgress::new())
            .await
        && let Some(explanation) = &transaction.explanation
    {
        return ledger::text::format_explanation(explanation, reporter)
            .trim_end()
            .to_owned();
    }
    reporter.format_advice(&advice!(
        "  help: it has changed nothing; {} says why",
        *lookup_command
    ))
}

/// Asks the endorsers again, prints how their results differ, and returns the error for exit code
/// 1.
pub(super) async fn report_disagreement(
    caller: &Caller,
    invocation: &Invocation,
    timeout: Duration,
    project_args: &ProjectArgs,
) -> anyhow::Error {
    const MAX_LISTED_PEERS: usize = 4;

    let comparison = caller.compare_peer_answers(invocation, timeout).await;
    let mut text =
        "error: the endorsers computed different results, so nothing was sent\n".to_owned();
    for difference in comparison.differences.iter().take(MAX_DIFFERENCES) {
        text += &format!("  {}:\n", one_line(&difference.subject));
        for side in &difference.sides {
            let peers = list_at_most(MAX_LISTED_PEERS, side.peers.iter());
            text += &format!("    {peers}: {}\n", one_line(&side.value));
        }
    }

    project_args.reporter.print_diagnostic(advice!(
        "{text}  likely cause: {}\n  \
         help: {}",
        comparison.cause,
        comparison.help
    ));
    Stop::Reported.into()
}

/// Prints the stack trace of a chaincode whose process has ended during the call, and returns the
/// error for exit code 1.
pub(super) async fn report_crash(
    caller: &Caller,
    chaincode: &str,
    project_args: &ProjectArgs,
) -> anyhow::Error {
    const MAX_LINE_CHARS: usize = 200;

    let trace = wait_for_stack_trace(caller, chaincode, project_args)
        .await
        .unwrap_or_default();
    let mut quoted_trace = String::new();
    for line in trace.iter().take(MAX_TRACE_LINES) {
        quoted_trace += &format!("  | {:.MAX_LINE_CHARS$}\n", line.replace('\t', "    "));
    }
    project_args.reporter.print_diagnostic(advice!(
        "error: the chaincode `{chaincode}` stopped during the call, so nothing was sent\n\
         {quoted_trace}  help: {} shows its whole log",
        command::logs(chaincode)
    ));
    Stop::Reported.into()
}

async fn wait_for_stack_trace(
    caller: &Caller,
    chaincode: &str,
    project_args: &ProjectArgs,
) -> Option<Vec<String>> {
    const MAX_ATTEMPTS: usize = 3;

    let (network, _) = live_args::load_network(project_args).ok()?;
    let pod_selectors = logs::select_pods(&network, chaincode).ok()?;
    for _ in 0..MAX_ATTEMPTS {
        tokio::time::sleep(CRASH_DETECTION_DELAY).await;
        let trace = caller.live.cluster.last_stack_trace(&pod_selectors).await;
        if !trace.is_empty() {
            return Some(trace);
        }
    }
    None
}

/// How to restart the processes that run `chaincode` in the caller's channel.
pub(super) fn restart_advice(caller: &Caller, chaincode: &str) -> Advice {
    let mut servers_by_namespace = BTreeMap::<_, Vec<_>>::new();
    let channel = caller.live.desired.channel(&caller.channel);
    for candidate in channel.iter().flat_map(|channel| &channel.chaincodes) {
        if candidate.name == chaincode {
            for server in &candidate.servers {
                let servers = servers_by_namespace.entry(&server.namespace).or_default();
                servers.push(server.name.as_str());
            }
        }
    }
    if servers_by_namespace.is_empty() {
        return advice!("restart it as `fabkube explain troubleshoot#restart-a-node` shows");
    }

    let mut advice = advice!("restart it with ");
    for (index, (namespace, servers)) in servers_by_namespace.iter().enumerate() {
        if index > 0 {
            advice += " and ";
        }
        let arguments = format!("rollout restart deployment {}", servers.join(" "));
        advice += Advice::from(command::kubectl_in(namespace, &arguments));
    }
    advice
}

/// Fails if `function` is not among the chaincode's `function_names`. An empty list means that
/// they are not known, and passes.
pub(super) fn check_function_exists(
    chaincode: &str,
    function: &str,
    function_names: &[String],
) -> Result<(), Stop> {
    const MAX_LISTED_FUNCTIONS: usize = 50;

    let function_names: Vec<_> = function_names.iter().map(String::as_str).collect();
    if function_names.is_empty() || function_names.contains(&function) {
        return Ok(());
    }

    let suggestion =
        closest_match(function, &function_names).map(|name| format!("did you mean `{name}`? "));
    let help = format!(
        "{}its functions are {}",
        suggestion.unwrap_or_default(),
        list_at_most(MAX_LISTED_FUNCTIONS, function_names.iter())
    );
    let message = format!("the chaincode `{chaincode}` has no function `{function}`");
    let problem = Problem::new(Code::UnknownName, message).help(one_line(&help));
    Err(problem.into())
}
