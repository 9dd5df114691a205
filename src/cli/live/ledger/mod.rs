//! `fabkube ledger`: the transactions, the state and the history of a running channel.

pub(super) mod approvals;
pub(super) mod text;

use super::live_args::CallerArgs;
use crate::cli::formats::TextOrJson;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::ErrorWithAdvice;
use crate::cli::terminal::one_line;
use crate::cli::terminal::print_or_exit;
use crate::cli::{print, report};
use anyhow::{anyhow, bail};
use clap::Subcommand;
use fabkube_deploy::controller::{Caller, NetworkClient};
use fabkube_deploy::world_state::KeySelection;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_explorer::ledger::{self, LedgerBrowser, LedgerIndex, Peers, Summary};
use fabkube_fs::Dir;
use fabric_proto::common::Block;
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the transactions in the newest blocks
    #[command(after_help = "Examples:\n  \
                            fabkube ledger blocks --follow\n  \
                            fabkube ledger blocks --invalid")]
    Blocks {
        /// How many of the newest blocks to show
        #[arg(long, value_name = "NUMBER", default_value_t = 10)]
        tail: u64,
        /// Keep showing new blocks
        #[arg(long)]
        follow: bool,
        /// Show only invalid transactions, from all blocks
        #[arg(long, conflicts_with_all = ["tail", "follow"])]
        invalid: bool,
        #[command(flatten)]
        common: CommonArgs,
    },
    /// Show what a transaction has read and written, and why it is invalid
    #[command(after_help = "Examples:\n  fabkube ledger tx 5d41402abc4b")]
    Tx {
        /// Its ID or the start of it; for a transaction without one, BLOCK.POSITION, such as `5.0`
        id: String,
        #[command(flatten)]
        common: CommonArgs,
    },
    /// List the keys of a chaincode with their values
    ///
    /// Private data is shown as hashes.
    #[command(after_help = "Examples:\n  \
                            fabkube ledger state assets\n  \
                            fabkube ledger state assets car1 -o json\n  \
                            fabkube ledger state assets 'color~name / blue'")]
    State {
        #[command(flatten)]
        keys: KeyArgs,
        /// Only keys that begin with this; separate the parts of a composite key with ` / `
        prefix: Option<String>,
    },
    /// List all values that a key has had, the newest first
    #[command(after_help = "Examples:\n  \
                            fabkube ledger history assets car1\n  \
                            fabkube ledger history assets car1 --collection prices")]
    History {
        #[command(flatten)]
        keys: KeyArgs,
        /// The key; separate the parts of a composite key with ` / `
        key: String,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct CommonArgs {
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = TextOrJson::Text)]
    output: TextOrJson,
    #[command(flatten)]
    caller_args: CallerArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct KeyArgs {
    /// The chaincode
    chaincode: String,
    /// Look in this collection of private data, for a whole key or the start of its hash
    #[arg(long, value_name = "NAME")]
    collection: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

impl Command {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        match self {
            Self::Blocks {
                invalid: true,
                common,
                ..
            } => common.print_invalid_transactions(project_args),
            Self::Blocks {
                tail,
                follow,
                common,
                ..
            } => common
                .caller_args
                .run_on_channel(project_args, async |caller| {
                    let height = caller.height().await?;
                    let first_block = height.saturating_sub(*tail);
                    let end_block = if *follow { u64::MAX } else { height };

                    print(common.output.blocks_heading())?;
                    let print_block = async |block: Block| {
                        common
                            .output
                            .print_transactions(block.transactions().iter().map(Summary::new))
                    };
                    caller
                        .follow_blocks(first_block..end_block, print_block)
                        .await
                }),
            Self::Tx { id, common } => common.print_transaction(id, project_args),
            Self::State { keys, prefix } => {
                keys.print_state(prefix.as_deref().unwrap_or(""), project_args)
            }
            Self::History { keys, key } => keys.print_history(key, project_args),
        }
    }
}

impl CommonArgs {
    fn print_invalid_transactions(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.caller_args
            .run_on_channel(project_args, async |caller| {
                let newest_first =
                    read_index(caller, project_args, all_invalid_transactions).await?;
                print(self.output.blocks_heading())?;
                self.output
                    .print_transactions(newest_first.into_iter().rev())
            })
    }

    fn print_transaction(&self, id: &str, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.caller_args
            .run_on_channel(project_args, async |caller| {
                let transaction = open_ledger(caller)?
                    .find_transaction(id, &TerminalProgress::new())
                    .await
                    .map_err(with_remedy)?;
                match self.output {
                    TextOrJson::Text => print(text::format_transaction(
                        &transaction,
                        &project_args.reporter,
                    )),
                    TextOrJson::Json => print(serde_json::to_string_pretty(&transaction)? + "\n"),
                }
            })
    }
}

fn all_invalid_transactions(index: &LedgerIndex) -> Result<Vec<Summary>, ledger::Error> {
    index.invalid_transactions(None, u32::MAX)
}

/// Lists of transactions can be endless, so as JSON, each is an object on a line of its own.
impl TextOrJson {
    fn blocks_heading(self) -> String {
        match self {
            Self::Text => text::blocks_heading(),
            Self::Json => String::new(),
        }
    }

    fn print_transactions(self, transactions: impl Iterator<Item = Summary>) -> anyhow::Result<()> {
        let mut lines = String::new();
        for summary in transactions {
            lines += &match self {
                Self::Text => text::transaction_row(&summary),
                Self::Json => serde_json::to_string(&summary)? + "\n",
            };
        }
        Ok(print_or_exit(lines)?)
    }
}

impl KeyArgs {
    fn print_state(&self, prefix: &str, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let selection = self.selection(prefix);
        let read = |index: &LedgerIndex| index.state_entries(&selection, None, usize::MAX);
        self.print_rows(prefix, project_args, read, text::state_table)
    }

    fn print_history(&self, key: &str, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let read = |index: &LedgerIndex| match index.find_key(&self.selection(key))? {
            Some(key) => index.history(&key, None, u32::MAX),
            None => Ok(Vec::new()),
        };
        self.print_rows(key, project_args, read, text::history_table)
    }

    fn selection(&self, text: &str) -> KeySelection {
        KeySelection {
            chaincode: self.chaincode.clone(),
            collection: self.collection.clone(),
            key_text: text.to_owned(),
        }
    }

    /// Prints what `read_rows` finds for `key_or_prefix`, with `format_table` or as a JSON array.
    fn print_rows<T: Serialize>(
        &self,
        key_or_prefix: &str,
        project_args: &ProjectArgs,
        read_rows: impl Fn(&LedgerIndex) -> Result<Vec<T>, ledger::Error>,
        format_table: fn(&[T]) -> String,
    ) -> anyhow::Result<()> {
        let CommonArgs {
            output,
            caller_args,
        } = &self.common;
        caller_args.run(project_args, Some(&self.chaincode), async |caller| {
            let project_chaincodes: Vec<_> = caller
                .live
                .desired
                .chaincodes()
                .map(|chaincode| chaincode.name.clone())
                .collect();
            let (rows, name_problem) = read_index(caller, project_args, |index| {
                let rows = read_rows(index)?;
                let name_problem = self.find_unknown_name(index, &project_chaincodes)?;
                Ok((rows, name_problem))
            })
            .await?;
            if let Some(problem) = name_problem {
                bail!(Stop::from(problem));
            }

            match output {
                TextOrJson::Json => print(serde_json::to_string_pretty(&rows)? + "\n"),
                TextOrJson::Text if rows.is_empty() => {
                    report::line(match key_or_prefix {
                        "" => "there are no keys".to_owned(),
                        _ => format!("no key of `{}` matches `{key_or_prefix}`", self.chaincode),
                    });
                    Ok(())
                }
                TextOrJson::Text => print(format_table(&rows)),
            }
        })
    }

    /// The problem to report if neither the ledger nor the files have the chaincode, or if the
    /// ledger lacks the collection. Always `None` for a ledger that begins with a snapshot, in
    /// which any name may exist.
    fn find_unknown_name(
        &self,
        index: &LedgerIndex,
        project_chaincodes: &[String],
    ) -> Result<Option<Problem>, ledger::Error> {
        // The index lacks the blocks before a snapshot, so it cannot prove that a name is unknown.
        let begins_with_snapshot = index.oldest_block()? > 0;
        if begins_with_snapshot {
            return Ok(None);
        }

        if !index.may_have_chaincode(&self.chaincode)?
            && !project_chaincodes.contains(&self.chaincode)
        {
            let chaincodes = [&index.chaincodes()?, project_chaincodes].concat();
            let problem = unknown_name_problem("chaincode", &self.chaincode, &chaincodes);
            return Ok(Some(problem));
        }

        let collections = Vec::from_iter(index.known_collections(&self.chaincode)?);
        Ok(match &self.collection {
            Some(name) if !collections.contains(name) => {
                Some(unknown_name_problem("collection", name, &collections))
            }
            _ => None,
        })
    }
}

fn unknown_name_problem(kind: &str, name: &str, valid_names: &[String]) -> Problem {
    let mut valid_names: Vec<_> = valid_names.iter().map(String::as_str).collect();
    valid_names.sort_unstable();
    valid_names.dedup();
    let help = if valid_names.is_empty() {
        advice!("{} lists the chaincodes", command::status())
    } else {
        advice!("use one of `{}`", valid_names.join("`, `"))
    };
    Problem::new(Code::UnknownName, format!("unknown {kind} `{name}`")).help(help)
}

/// Runs `read` on the index of the caller's ledger, and warns if the index may be incomplete.
async fn read_index<T>(
    caller: Caller,
    project_args: &ProjectArgs,
    read: impl Fn(&LedgerIndex) -> Result<T, ledger::Error>,
) -> anyhow::Result<T> {
    let read_with_gaps = |index: &LedgerIndex| {
        Ok((
            read(index)?,
            index.oldest_block()?,
            index.unreadable_transactions_warning()?,
        ))
    };
    let (value, oldest_block, unreadable_warning) = open_ledger(caller)?
        .with_index(&TerminalProgress::new(), read_with_gaps)
        .await
        .map_err(with_remedy)?;

    if let Some(warning) = unreadable_warning {
        project_args.reporter.print_diagnostic(advice!(
            "warning: {warning}\n  \
             help: ask the chaincode with {}",
            command::on_cluster("chaincode query")
        ));
    }
    if oldest_block > 0 {
        project_args.reporter.print_diagnostic(format!(
            "warning: this covers only the blocks from {oldest_block} on, because the peers began \
             from a snapshot\n  help: use `--org` with an organization that has all blocks"
        ));
    }
    Ok(value)
}

/// A browser for the ledger of the caller's channel. Fails if the caller's organization has no
/// peers in that channel, or if there is no folder for the cache.
pub(super) fn open_ledger(caller: Caller) -> anyhow::Result<LedgerBrowser<Peers>> {
    if !caller.has_peers() {
        let message = format!("`{}` has no peers in `{}`", caller.org, caller.channel);
        let help = advice!(
            "use `--org` with an organization that has peers; {} also reads from orderers",
            command::on_cluster("ledger blocks")
        );
        bail!(Stop::from(
            Problem::new(Code::UnknownName, message).help(help)
        ));
    }

    Ok(LedgerBrowser {
        channel: caller.channel.clone(),
        cache: cache_dir(&caller.live)?,
        source: Peers::new(caller),
    })
}

/// The folder with the indexes of a network's ledgers, in the user's cache.
pub(super) fn cache_dir(live: &NetworkClient) -> anyhow::Result<Dir> {
    let cache_home = std::env::var_os("XDG_CACHE_HOME")
        .map(PathBuf::from)
        .filter(|path| path.is_absolute())
        .or_else(|| Some(std::env::home_dir()?.join(".cache")))
        .ok_or_else(|| anyhow!("no home folder found\n  help: set `XDG_CACHE_HOME`"))?;

    // The digest tells apart networks of the same name in other clusters or namespaces.
    let context_and_namespace = format!(
        "{}\n{}",
        live.cluster.context,
        live.scope().record_namespace()
    );
    let digest = hex::encode(Sha256::digest(context_and_namespace));
    let short_digest = &digest[..12];
    let dir_name = format!("{}-{short_digest}", live.desired.name);
    Ok(Dir::at_any_path(
        &cache_home.join("fabkube").join(dir_name),
    )?)
}

/// Adds a remedy to an error of the ledger browser. An unknown name leads to exit code 1.
pub(super) fn with_remedy(error: ledger::Error) -> anyhow::Error {
    let message = one_line(&error.to_string());
    match error {
        ledger::Error::Peer(failure) => failure.into(),
        ledger::Error::NotFound(_) => {
            let help = advice!(
                "{} lists the newest transactions",
                command::on_cluster("ledger blocks")
            );
            Stop::from(Problem::new(Code::UnknownName, message).help(help)).into()
        }
        ledger::Error::BrokenChain(_) => {
            ErrorWithAdvice(advice!("{message}\n  help: run {}", command::status())).into()
        }
        ledger::Error::Index(_) | ledger::Error::DamagedIndex | ledger::Error::Cache(_) => {
            anyhow!("{message}\n  help: set `XDG_CACHE_HOME` to a writable folder with free space")
        }
    }
}
