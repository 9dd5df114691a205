//! The command line. [`main`] parses the arguments, and runs a command. Each command with arguments
//! has a file, and those for a running network are in `live/`. The crates in `crates/` do the
//! work.

mod backup;
mod chaincode;
mod channel;
mod check;
mod ci;
mod cluster;
mod cluster_args;
mod completions;
mod crypto;
mod duration;
mod env;
mod environments;
mod explain;
mod export;
mod flow;
mod formats;
mod given_file;
mod generate;
mod graph;
mod helm;
mod help;
mod identity;
mod images;
mod import;
mod init;
#[cfg_attr(not(feature = "live"), path = "without_live.rs")]
mod live;
mod log;
mod message_args;
mod output;
mod pipeline;
mod profile;
mod progress;
mod project_args;
mod redirected;
mod render;
mod report;
mod show;
mod table;
mod template_args;
mod templates;
mod terminal;
mod version;

use anyhow::Context;
use clap::error::ErrorKind;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use fabkube_diagnostics::{Problem, Problems, Stop, advice};
use fabkube_project::values::DEFAULT_VALUES_YAML;
use fabkube_project::{clock, schema};
use project_args::ProjectArgs;
use report::{ErrorWithAdvice, Reporter};
use std::process::ExitCode;
use time::OffsetDateTime;
use tracing_subscriber::filter::LevelFilter;

/// Run a Hyperledger Fabric network on Kubernetes from its crypto-config.yaml and configtx.yaml
#[derive(Debug, Parser)]
#[command(
    name = "fabkube",
    version = env!("FABKUBE_VERSION"),
    propagate_version = true,
    after_help = "Examples:\n  \
                  fabkube init demo --sample go && cd demo\n  \
                  fabkube chaincode build\n  \
                  fabkube render | kubectl apply -f -\n  \
                  fabkube status --wait\n  \
                  fabkube chaincode invoke assets Create car1 Ada"
)]
struct Cli {
    #[command(flatten)]
    project: ProjectArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Write the files of a new network
    ///
    /// Saves the namespace and the Fabric version in values.yaml, and never overwrites a file. If the
    /// folder has only crypto-config.yaml, writes the other files for its organizations.
    #[command(after_help = "Examples:\n  \
                            fabkube init my-network --sample node\n  \
                            fabkube init --org Acme --org Bolt --channel trade\n  \
                            fabkube init mill --join --database couchdb")]
    Init(init::Args),
    /// Make the running network equal to your files
    ///
    /// Shows the plan, asks, and carries it out. Generates missing keys and genesis blocks, and
    /// builds chaincodes. If it is interrupted, run it again. Exits with 0 only if the network
    /// equals the files, and with 3 if it waits for other companies.
    #[command(after_help = "Examples:\n  \
                            fabkube apply\n  \
                            fabkube apply --yes --timeout 20m")]
    Apply(live::Apply),
    /// Show what `apply` would change and why, without writing anything
    #[command(after_help = "Examples:\n  fabkube plan\n  fabkube plan -o markdown")]
    Plan(live::Plan),
    /// Remove the network from the cluster, and keep its volumes and keys
    #[command(after_help = "Examples:\n  fabkube destroy\n  fabkube destroy --delete-volumes")]
    Destroy(live::Destroy),
    /// Print the network's manifests, offline
    ///
    /// Generates missing keys and genesis blocks, and never replaces a key or a pinned block. Jobs
    /// in the manifests set up and update channels and chaincodes, and restart changed nodes.
    #[command(after_help = "Examples:\n  \
                      fabkube render | kubectl apply -f -\n  \
                      fabkube render --output-dir manifests --secrets redact")]
    Render(render::Args),
    /// Do all that follows an edit, for every environment
    ///
    /// Generates missing keys and genesis blocks, seals the keys if the project seals its keys, and
    /// writes the manifests for reviews to `manifests`. Checks all environments before it writes
    /// any. New keys in a sealed project need your identity in `FABKUBE_IDENTITY`.
    #[command(after_help = "Examples:\n  fabkube generate\n  fabkube generate --check")]
    Generate(generate::Args),
    /// Add an environment, such as staging or production
    #[command(
        subcommand,
        after_help = "Examples:\n  fabkube env add staging --move\n  fabkube env add prod"
    )]
    Env(env::Command),
    /// Write or update a pipeline that checks and deploys each change
    ///
    /// Pins this version of fabkube, creates CI's keys outside the repository, seals the network's
    /// keys, and prints what to set on the service. It never overwrites your edits.
    #[command(after_help = "Examples:\n  \
                            fabkube ci github staging prod --to ~/.ssh/id_ed25519.pub --source https://github.com/OWNER/fabkube\n  \
                            fabkube ci")]
    Ci(pipeline::Args),
    /// Check the project for problems without writing anything
    #[command(after_help = "Examples:\n  fabkube check\n  fabkube check --deny-warnings")]
    Check(check::Args),
    /// Show what a change will do and how to deploy it, offline
    ///
    /// Plans from BASE to your files, without private keys, and assumes that BASE runs and is
    /// healthy. It ends with a verdict: `none`, `pipe`, `apply`, `destructive`, `impossible` or
    /// `unknown`. Exits with 1 for `impossible`, and with 2 for `unknown`.
    #[command(after_help = "Examples:\n  \
                            fabkube diff\n  \
                            fabkube diff origin/main -o markdown\n  \
                            fabkube diff deployed --accept pipe")]
    Diff(live::Diff),
    /// Show whether the running network works, and the cause of each problem
    ///
    /// Exits with 0 if the network is healthy, with 1 if it is not, with 2 if not everything could
    /// be checked, and with 3 if it works, but a change waits for other companies.
    #[command(after_help = "Examples:\n  fabkube status\n  fabkube status --wait --timeout 5m")]
    Status(live::Status),
    /// List the last runs of `apply`, the operator and restores, with their changes
    #[command(after_help = "Examples:\n  fabkube history\n  fabkube history --max 1 -o json")]
    History(live::History),
    /// Show transactions, why they failed, and the keys of chaincodes
    ///
    /// Reads only blocks, so it works for every chaincode and state database. It keeps an index in
    /// `~/.cache/fabkube`, which you can delete at any time.
    #[cfg_attr(feature = "live", command(subcommand))]
    #[command(after_help = "Examples:\n  fabkube ledger blocks\n  fabkube ledger state assets")]
    Ledger(live::Ledger),
    /// Browse the running network and its ledgers on a read-only web page
    ///
    /// Prints the address of the page, opens it, and serves it until you press Ctrl-C. Only this
    /// machine can reach it, and only with the token in that address.
    #[command(after_help = "Examples:\n  fabkube ui\n  fabkube ui --port 8080 --no-open")]
    Ui(live::Ui),
    /// Measure a chaincode under load, and name what limits the network
    ///
    /// Arguments can contain `{counter}`, a number that no run repeats; `{counter:0}`, which counts
    /// from 0; `{random:N}`, a number below N; and `{payload:N}`, a random text of N bytes.
    #[command(after_help = "Examples:\n  \
                            fabkube bench assets Create 'car{counter}' Ada --clients 100\n  \
                            fabkube bench assets Read car1 --query --rate 200 -o json")]
    Bench(live::Bench),
    /// Print the log of a node, a chaincode, an organization or the operator
    #[command(after_help = "Examples:\n  fabkube logs org1-peer0\n  fabkube logs assets -f")]
    Logs(live::Logs),
    /// Reach the network from your machine
    ///
    /// Forwards the gateways (7051, 9051, …), the orderers (7050, 8050, …) and the CAs (7054, 8054,
    /// …) to localhost, also after pods restart. An orderer also gets its port from configtx.yaml.
    /// Prints the variables for Fabric's `peer` and for gateway applications.
    #[command(after_help = "Examples:\n  \
                      fabkube connect\n  \
                      fabkube connect --org Org2 -- npm start")]
    Connect(live::Connect),
    /// Explain a problem code, such as FK0101, or search the docs
    Explain(explain::Args),
    /// Show the network: organizations, nodes, addresses and channels
    #[command(after_help = "Examples:\n  fabkube show\n  fabkube show -o yaml")]
    Show(show::Args),
    /// Draw the network as SVG
    #[command(after_help = "Examples:\n  fabkube graph > network.svg")]
    Graph,
    /// List the container images that the network needs
    #[command(after_help = "Examples:\n  fabkube images")]
    Images(images::Args),
    /// Generate, check, renew, revoke and seal keys and certificates
    #[command(
        subcommand,
        after_help = "Examples:\n  fabkube crypto generate\n  fabkube crypto list"
    )]
    Crypto(crypto::Command),
    /// Fetch, create, inspect and update the configurations of channels
    #[command(
        subcommand,
        after_help = "Examples:\n  \
                      fabkube channel fetch config -o config.block"
    )]
    Channel(channel::Command),
    /// Call, build and package chaincodes, and follow their events
    #[command(
        subcommand,
        after_help = "Examples:\n  fabkube chaincode query assets Read car1"
    )]
    Chaincode(chaincode::Command),
    /// Print what other companies need to share a channel with you
    ///
    /// Contains certificates, node addresses and genesis blocks, but no private keys. The other
    /// companies read the file with `fabkube import`.
    #[command(after_help = "Examples:\n  fabkube export --same-cluster --no-channels > acme.yaml")]
    Export(export::Args),
    /// Import the blocks and organizations of other companies
    ///
    /// Saves the certificates and blocks in your project, and prints the entries of organizations
    /// for configtx.yaml. With a channel's genesis block, your peers can follow that channel.
    #[command(after_help = "Examples:\n  fabkube import trade.block\n  \
                            fabkube import acme.json --domain acme.example.com")]
    Import(import::Args),
    /// Print an organization's connection profile, for older Fabric SDKs
    ///
    /// Lists the organization's peers, the orderers of its channels and their TLS root
    /// certificates, but no private keys. To deploy it as a ConfigMap, set
    /// `connectionProfile.enabled` in values.yaml.
    #[command(after_help = "Examples:\n  fabkube profile --org Org1 -o yaml")]
    Profile(profile::Args),
    /// Generate cluster configuration (kind, CoreDNS)
    #[command(
        subcommand,
        after_help = "Examples:\n  \
                      fabkube cluster kind > kind.yaml && kind create cluster --config kind.yaml"
    )]
    Cluster(cluster::Command),
    /// Save and restore the ledgers of the running network
    #[command(
        subcommand,
        after_help = "Examples:\n  fabkube backup create friday\n  fabkube backup restore friday"
    )]
    Backup(backup::Command),
    /// Repair a damaged or forked node, or restore a lost quorum
    ///
    /// Shows the cure that destroys least, asks, and carries it out. It never deletes the last copy
    /// of a block. If it is interrupted, run it again.
    #[command(after_help = "Examples:\n  fabkube repair\n  fabkube repair org1-peer0")]
    Repair(live::Repair),
    /// Print Argo Workflows that apply your files from within the cluster
    ///
    /// They run `fabkube apply --skip-manifests`, and need an image of fabkube. Their logs show the
    /// result.
    #[command(
        subcommand,
        after_help = "Examples:\n  \
                      fabkube flow channels | kubectl apply -f -\n  \
                      fabkube flow chaincodes | kubectl apply -f -"
    )]
    Flow(flow::Command),
    /// The command of the operator, of flows and of scheduled backups
    #[command(hide = true)]
    Agent(live::Agent),
    /// List or copy the templates of the manifests
    #[command(
        subcommand,
        after_help = "Examples:\n  fabkube templates list\n  fabkube templates eject 'peer/*'"
    )]
    Templates(templates::Command),
    /// Print values.yaml with every setting and its default
    #[command(after_help = "Examples:\n  fabkube values")]
    Values,
    /// Print the JSON Schema of values.yaml, for editors
    #[command(after_help = "Examples:\n  fabkube schema > values.schema.json")]
    Schema,
    /// Print a completion script for your shell
    Completions(completions::Args),
    /// Print the tag of this release, or the commit of any other build
    #[command(
        after_help = "Examples:\n  fabkube version\n  fabkube version --commit > .fabkube-version"
    )]
    Version(version::Args),
}

impl Command {
    fn is_about_one_network(&self) -> bool {
        if let Self::Crypto(command) = self {
            return command.is_about_one_network();
        }
        !matches!(
            self,
            Self::Init(_)
                | Self::Generate(_)
                | Self::Env(_)
                | Self::Ci(_)
                | Self::Check(_)
                | Self::Diff(_)
                | Self::Explain(_)
                | Self::Channel(channel::Command::Inspect(_))
                | Self::Agent(_)
                | Self::Templates(_)
                | Self::Values
                | Self::Schema
                | Self::Completions(_)
                | Self::Version(_)
        )
    }
}

/// An error that ends the program with this exit code, after the command has printed why.
#[derive(Debug, thiserror::Error)]
#[error("exit code {0}")]
struct Exit(u8);

impl Exit {
    /// The input is wrong, or a check has failed.
    const REFUSED: Self = Self(1);
    /// A failure without a more specific code.
    const FAILURE: Self = Self(2);
    const WAITING_FOR_OTHERS: Self = Self(3);
    const INTERRUPTED: Self = Self(130);
}

impl From<Exit> for ExitCode {
    fn from(Exit(code): Exit) -> Self {
        code.into()
    }
}

/// Runs the program, and returns its exit code, as `docs/reference/exit-codes.md` lists them.
pub fn main() -> ExitCode {
    let matches = help::with_grouped_commands(Cli::command())
        .try_get_matches()
        .unwrap_or_else(|error| exit_with_help_or_error(error));
    let Cli {
        project: mut project_args,
        command,
    } = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    project_args.messages.apply();
    match set_up_and_run(command, &mut project_args, &matches) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => ExitCode::from(report_error(error, &project_args.reporter)),
    }
}

fn exit_with_help_or_error(error: clap::Error) -> ! {
    let command = Cli::command();
    let names_command = std::env::args_os()
        .skip(1)
        .take_while(|word| word != "-h" && word != "--help")
        .any(|word| command.find_subcommand(word).is_some());
    let is_help = matches!(
        error.kind(),
        ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
    );
    if is_help
        && names_command
        && let Err(help) = help::without_global_options(Cli::command()).try_get_matches()
    {
        help.exit();
    }
    helm::with_tip(error, &command).exit()
}

fn set_up_and_run(
    command: Command,
    project_args: &mut ProjectArgs,
    matches: &ArgMatches,
) -> anyhow::Result<()> {
    override_clock_for_tests()?;
    fabkube_pipeline::start_threads()?;
    identity::offer_from_variable();

    if !matches!(command, Command::Init(_)) {
        project_args.check_dir(|| has_channel_option(&Cli::command(), matches))?;
        project_args.find_project();
    }
    // Defer this error until the reporter is set up, which needs the selected environment.
    let environment_result = if command.is_about_one_network() {
        project_args.select_environment()
    } else {
        Ok(())
    };
    project_args.init_reporter(kube_context_option(matches));
    environment_result?;
    project_args.read_piped_values()?;

    let log_level = if project_args.messages.verbose {
        LevelFilter::DEBUG
    } else if matches!(command, Command::Agent(_)) {
        LevelFilter::INFO
    } else {
        LevelFilter::WARN
    };
    log::start(log_level);

    run_command(command, project_args)
}

fn run_command(command: Command, project_args: &ProjectArgs) -> anyhow::Result<()> {
    match command {
        Command::Init(args) => args.run(project_args),
        Command::Apply(args) => args.run(project_args),
        Command::Plan(args) => args.run(project_args),
        Command::Destroy(args) => args.run(project_args),
        Command::Render(args) => args.run(project_args),
        Command::Generate(args) => args.run(project_args),
        Command::Env(command) => command.run(project_args),
        Command::Ci(args) => args.run(project_args),
        Command::Check(args) => args.run(project_args),
        Command::Diff(args) => args.run(project_args),
        Command::Status(args) => args.run(project_args),
        Command::History(args) => args.run(project_args),
        Command::Ledger(args) => args.run(project_args),
        Command::Ui(args) => args.run(project_args),
        Command::Bench(args) => args.run(project_args),
        Command::Logs(args) => args.run(project_args),
        Command::Connect(args) => args.run(project_args),
        Command::Explain(args) => args.run(),
        Command::Show(args) => args.run(project_args),
        Command::Graph => graph::run(project_args),
        Command::Images(args) => args.run(project_args),
        Command::Crypto(args) => args.run(project_args),
        Command::Channel(args) => args.run(project_args),
        Command::Chaincode(args) => args.run(project_args),
        Command::Export(args) => args.run(project_args),
        Command::Import(args) => args.run(project_args),
        Command::Profile(args) => args.run(project_args),
        Command::Cluster(args) => args.run(project_args),
        Command::Backup(args) => args.run(project_args),
        Command::Repair(args) => args.run(project_args),
        Command::Agent(args) => args.run(project_args),
        Command::Flow(args) => args.run(project_args),
        Command::Templates(args) => args.run(project_args),
        Command::Values => print(DEFAULT_VALUES_YAML),
        Command::Schema => schema::values_file_schema()
            .map_err(anyhow::Error::msg)
            .and_then(|schema| print(format!("{schema:#}\n"))),
        Command::Completions(args) => args.run(),
        Command::Version(args) => args.run(),
    }
}

/// The value of `--context`, for any command that has this option. It is needed before the command
/// connects, because the remedies for problems in the files also name the context.
fn kube_context_option(matches: &ArgMatches) -> Option<&str> {
    if let Some((_, subcommand)) = matches.subcommand() {
        return kube_context_option(subcommand);
    }
    let context = matches.try_get_one::<String>("context").ok()?;
    context.map(String::as_str)
}

/// Whether the subcommand that the user has chosen has the option `--channel`.
fn has_channel_option(command: &clap::Command, matches: &ArgMatches) -> bool {
    let mut options = command.get_arguments();
    options.any(|option| option.get_long() == Some("channel"))
        || matches.subcommand().is_some_and(|(name, matches)| {
            let subcommand = command.find_subcommand(name);
            subcommand.is_some_and(|subcommand| has_channel_option(subcommand, matches))
        })
}

/// Sets the clock to `FABKUBE_TEST_TIME`, in Unix seconds, so that tests can choose the time even
/// for a release binary. As with a wrong clock, `apply` refuses to run if this time differs from
/// the cluster's.
fn override_clock_for_tests() -> anyhow::Result<()> {
    if let Ok(text) = std::env::var("FABKUBE_TEST_TIME") {
        let seconds: u32 = text.parse().context("invalid `FABKUBE_TEST_TIME`")?;
        clock::set(OffsetDateTime::from_unix_timestamp(seconds.into())?);
    }
    Ok(())
}

/// Prints an error, unless it has been reported, and returns its exit code.
fn report_error(error: anyhow::Error, reporter: &Reporter) -> Exit {
    // Convert a file error to a `Stop`, so that the branches below print its problem or help.
    let error = match error.downcast::<fabkube_fs::Error>() {
        Ok(file_error) => anyhow::Error::from(Stop::from(file_error)),
        Err(error) => error,
    };

    if let Some(Stop::Reported) = error.downcast_ref() {
        Exit::REFUSED
    } else if let Some(Stop::Refused(problem)) = error.downcast_ref() {
        let mut problems = Problems::new();
        problems.push(Problem::clone(problem));
        reporter.print_problems(&problems);
        Exit::REFUSED
    } else if let Some(Exit(code)) = error.downcast_ref() {
        Exit(*code)
    } else if let Some(ErrorWithAdvice(advice)) = error.downcast_ref() {
        reporter.print_diagnostic(advice!("error: {}", *advice));
        Exit::FAILURE
    } else {
        report::print_error_or_warning(format!("error: {error:#}"));
        if let Some(Stop::Failed(cause)) = error.downcast_ref()
            && cause.is_read_only()
        {
            report::print_error_or_warning(
                "  help: make this folder writable, or work in a copy; for a read-only project, \
                 commit what `render` saves, and add `--frozen`",
            );
        }
        Exit::FAILURE
    }
}

/// Writes a command's result to stdout.
fn print(text: impl Into<terminal::Text>) -> anyhow::Result<()> {
    Ok(terminal::print(text)?)
}

/// The text of `docs/reference/values.md`: all settings with their defaults.
pub fn values_reference() -> String {
    format!(
        "# Settings\n\n\
         Generated from `fabkube values`; `just bless` updates it. Your own values.yaml needs \
         only the settings that you change.\n\n```yaml\n{DEFAULT_VALUES_YAML}```\n"
    )
}

/// The text of `docs/reference/cli.md`: the help of every command. A test checks that the file is
/// up to date.
pub fn reference() -> String {
    let mut text = String::from(
        "# Commands\n\n\
         Generated from the program's own help; `just bless` updates it. The options of `fabkube` \
         work with every command.\n",
    );

    let root_command = help::with_grouped_commands(Cli::command());
    append_help_sections(&mut text, "fabkube", root_command);
    text
}

/// Appends the help of a command, followed by that of its visible subcommands.
fn append_help_sections(text: &mut String, name: &str, command: clap::Command) {
    let mut command = command.term_width(100);
    text.push_str(&format!(
        "\n## `{name}`\n\n```text\n{}\n```\n",
        command.render_long_help().to_string().trim_end()
    ));

    for subcommand in command.get_subcommands() {
        if subcommand.get_name() == "help" || subcommand.is_hide_set() {
            continue;
        }
        let subcommand_path = format!("{name} {}", subcommand.get_name());
        let without_global_args = subcommand
            .clone()
            .bin_name(&subcommand_path)
            .mut_args(|arg| {
                let is_hidden = arg.is_hide_set() || arg.is_global_set();
                arg.hide(is_hidden)
            });
        append_help_sections(text, &subcommand_path, without_global_args);
    }
}
