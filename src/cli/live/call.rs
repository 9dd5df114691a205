//! `fabkube chaincode invoke` and `query`.

use super::failure;
use crate::cli::live::live_args::CallerArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::ErrorWithAdvice;
use crate::cli::terminal::{self, one_line};
use crate::cli::{duration, report};
use anyhow::bail;
use fabkube_deploy::controller::{Caller, NodeFailure, Reply, TransactionOutcome};
use fabkube_diagnostics::words::{count, list_names_or_fallback};
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabric_client::Error;
use fabric_client::deliver::Commit;
use fabric_client::proposal::Invocation;
use fabric_proto::block::ValidationCode;
use std::fmt;
use std::io::Write;
use std::time::Duration;

#[derive(Debug, clap::Args)]
pub(crate) struct Call {
    /// The chaincode
    name: String,
    /// The function to call
    function: String,
    /// Its arguments; put `--` before those that begin with `-`
    #[arg(value_name = "ARG", allow_negative_numbers = true)]
    pub(in crate::cli) arguments: Vec<String>,
    /// Private input that is not stored in the ledger; `KEY=@FILE` reads it from a file;
    /// repeatable
    #[arg(long, value_name = "KEY=VALUE")]
    transient: Vec<Transient>,
    /// How long to wait for the chaincode, and then for the commit
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = duration::parse_timeout)]
    pub(in crate::cli) timeout: Duration,
    #[command(flatten)]
    caller_args: CallerArgs,
}

/// The text of `--transient`. It is secret, so clap must not parse it: its errors quote the value.
#[derive(Clone)]
struct Transient(String);

impl From<String> for Transient {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl fmt::Debug for Transient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Transient")
    }
}

impl Transient {
    fn read(&self, project_args: &ProjectArgs) -> Result<(String, Vec<u8>), Stop> {
        let report_invalid = |reason: &str| {
            report::print_error_or_warning(format!(
                "error: invalid `--transient`: {reason}\n  \
                 help: write `KEY=VALUE` without base64, or `KEY=@FILE`"
            ));
            Stop::Reported
        };

        let Self(assignment) = self;
        // Reject a leading `{`: the user has passed JSON, as for Fabric's `peer` CLI.
        let (key, value) = assignment
            .split_once('=')
            .filter(|(key, _)| !key.is_empty() && !key.starts_with('{'))
            .ok_or_else(|| report_invalid("it does not begin with a key and `=`"))?;
        let Some(file) = value.strip_prefix('@') else {
            return Ok((key.to_owned(), value.into()));
        };

        match fabkube_fs::named::read_within(
            &project_args.user_path(file),
            fabkube_fs::SizeLimit::MESSAGE,
        ) {
            Ok(Some(content)) => Ok((key.to_owned(), content)),
            // Drop the error, which quotes the file name: it may be a secret that begins with `@`.
            Ok(None) | Err(_) => Err(report_invalid(&format!(
                "cannot read the file after `{key}=@`"
            ))),
        }
    }
}

impl Call {
    /// Runs `chaincode query`: prints the chaincode's answer, and warns if it has tried to write.
    pub(crate) fn query(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.with_invocation(project_args, async |caller, invocation| {
            let Reply {
                result,
                write_count,
            } = caller.query(invocation, self.timeout).await?;
            if write_count > 0 {
                report::print_error_or_warning(format!(
                    "warning: `{}` has tried to write {}, but a query stores nothing\n  \
                     help: use `invoke` instead of `query`",
                    self.function,
                    count(write_count, "key")
                ));
            }
            print_answer(&result)
        })
    }

    /// Runs `chaincode invoke`: sends the transaction, waits for its commit, and prints the answer.
    /// Fails unless the transaction is committed and valid.
    pub(crate) fn invoke(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.with_invocation(project_args, async |caller, invocation| {
            let print_note = |text: &str| report::line(one_line(text));
            let TransactionOutcome {
                transaction,
                commit,
            } = caller.invoke(invocation, self.timeout, print_note).await?;
            let tx_id = &transaction.id;
            let lookup_command =
                command::on_cluster(format!("ledger tx {tx_id} --channel {}", caller.channel));
            let Commit { block, code } = commit.map_err(|failure| {
                ErrorWithAdvice(advice!(
                    "transaction {tx_id} was sent, but its commit was not seen: {}\n  \
                     help: it may still be committed, so run {} before you repeat the call; {} \
                     shows the cause",
                    one_line(&failure.to_string()),
                    lookup_command,
                    command::status()
                ))
            })?;

            let sender = &caller.user.certificate.common_name;
            let summary = format!(
                "transaction {tx_id} by {sender} is in block {block} of `{}`: {code}",
                caller.channel
            );
            if code != ValidationCode::VALID {
                let explanation = failure::explain_invalid_transaction(
                    caller,
                    tx_id,
                    &lookup_command,
                    &project_args.reporter,
                )
                .await;
                bail!("{summary}\n{explanation}");
            }
            report::line(&summary);
            print_answer(&transaction.result)
        })
    }

    /// Builds the invocation from the arguments, and runs `call` with it as the selected user. If
    /// `call` fails at a node, looks for the cause and explains it.
    pub(in crate::cli) fn with_invocation(
        &self,
        project_args: &ProjectArgs,
        call: impl AsyncFnOnce(&Caller, &Invocation) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let transient = self
            .transient
            .iter()
            .map(|entry| entry.read(project_args))
            .collect::<Result<_, _>>()?;
        let arguments: Vec<_> = std::iter::once(&self.function)
            .chain(&self.arguments)
            .map(String::as_bytes)
            .collect();

        let chaincode_name = Some(self.name.as_str());
        self.caller_args
            .run(project_args, chaincode_name, async |caller| {
                let invocation = Invocation {
                    transient,
                    ..Invocation::new(&caller.channel, &self.name, &arguments)
                };
                match call(&caller, &invocation).await {
                    Ok(()) => Ok(()),
                    Err(error) => {
                        self.explain_failure(error, project_args, &caller, &invocation)
                            .await
                    }
                }
            })
    }

    /// Fails with the best explanation of a call's error, or else with the error itself.
    async fn explain_failure(
        &self,
        error: anyhow::Error,
        project_args: &ProjectArgs,
        caller: &Caller,
        invocation: &Invocation,
    ) -> anyhow::Result<()> {
        let Some(failure) = error.downcast_ref::<NodeFailure>() else {
            return Err(error);
        };

        let logs_command = command::logs(&self.name);
        let is_project_chaincode = caller
            .live
            .desired
            .chaincodes()
            .any(|chaincode| chaincode.name == self.name);
        let is_switched_off = caller
            .live
            .desired
            .channel(&caller.channel)
            .into_iter()
            .flat_map(|channel| &channel.chaincodes)
            .any(|chaincode| chaincode.name == self.name && chaincode.orgs.is_empty());
        match &failure.error {
            _ if !caller.may_write() => {
                project_args.reporter.print_diagnostic(advice!(
                    "error: {}\n  \
                     help: a member that may not write cannot call chaincodes; {} shows the data",
                    one_line(&failure.to_string()),
                    command::on_cluster(format!(
                        "ledger state {} --channel {} --org {}",
                        self.name, caller.channel, caller.org
                    ))
                ));
                bail!(Stop::Reported)
            }
            Error::Disagreement(_) => {
                Err(
                    failure::report_disagreement(caller, invocation, self.timeout, project_args)
                        .await,
                )
            }
            Error::Crashed(_) => Err(failure::report_crash(caller, &self.name, project_args).await),
            Error::Chaincode(_) if failure.error.is_unknown_function() => {
                let functions = caller.chaincode_functions(&self.name, self.timeout).await;
                failure::check_function_exists(&self.name, &self.function, &functions)?;
                Err(error)
            }
            // Java's chaincode shim returns this text for an exception, which only the logs show.
            Error::Chaincode(message) if message == "Unexpected error" => {
                project_args.reporter.print_diagnostic(advice!(
                    "error: the chaincode failed: {message}\n  \
                     help: {} shows the cause",
                    logs_command
                ));
                bail!(Stop::Reported)
            }
            Error::NotFound(_) | Error::NoEndorsers(_) if is_switched_off => {
                project_args.reporter.print_diagnostic(advice!(
                    "error: {}\n  \
                     help: your files give `{}` no `orgs` in `{}`, so none of your peers runs it",
                    one_line(&failure.to_string()),
                    self.name,
                    caller.channel
                ));
                bail!(Stop::Reported)
            }
            Error::NotFound(_) | Error::NoEndorsers(_) => {
                project_args
                    .run_and_report(|problems| self.check_chaincode_name(caller, problems))?;
                Err(error)
            }
            _ if failure.error.is_too_large() => {
                bail!(ErrorWithAdvice(advice!(
                    "{}\n  \
                     help: write less data in one transaction; or raise \
                     `BatchSize.AbsoluteMaxBytes` in configtx.yaml, and run {}",
                    one_line(&failure.to_string()),
                    command::apply()
                )))
            }
            // Also suggest the logs: `status` detects neither a function that hangs nor a chaincode
            // that cannot start.
            Error::Timeout(_) | Error::Unavailable(_) | Error::Refused(_)
                if is_project_chaincode =>
            {
                bail!(ErrorWithAdvice(advice!(
                    "{}\n  \
                     help: run {} to find the cause; if the network is healthy, run {}\n  \
                     help: if the chaincode hangs, {}",
                    one_line(&failure.to_string()),
                    command::status(),
                    logs_command,
                    failure::restart_advice(caller, &self.name)
                )))
            }
            _ => Err(error),
        }
    }

    /// Reports the chaincode's name as unknown if the project's files lack it. Call this only after
    /// a failed call, because a channel can have chaincodes that the files lack.
    fn check_chaincode_name(&self, caller: &Caller, problems: &mut Problems) -> Result<(), Stop> {
        let mut chaincode_names: Vec<_> = caller
            .live
            .desired
            .chaincodes()
            .map(|chaincode| &*chaincode.name)
            .collect();
        chaincode_names.sort_unstable();
        chaincode_names.dedup();

        if !chaincode_names.contains(&self.name.as_str()) {
            let message = format!("unknown chaincode `{}` in `{}`", self.name, caller.channel);
            let help = list_names_or_fallback(
                "use one of",
                &chaincode_names,
                "deploy it, as `fabkube explain chaincode` shows",
            );
            problems.push(Problem::new(Code::UnknownName, message).help(help));
        }
        problems.stop_on_errors()
    }
}

/// Prints a chaincode's answer to stdout. Pipes and files get the exact bytes, and terminals get
/// whole lines without control characters.
fn print_answer(answer: &[u8]) -> anyhow::Result<()> {
    let mut out = terminal::raw_stdout();
    if terminal::is_stdout_a_terminal() {
        for line in String::from_utf8_lossy(answer).lines() {
            terminal::print(format!("{line}\n"))?;
        }
    } else {
        out.write_all(answer)?;
    }
    Ok(out.flush()?)
}
