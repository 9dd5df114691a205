//! What the commands that talk to the running network share: options, errors and the runtime.

use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{self, ErrorWithAdvice, Reporter};
use crate::cli::terminal::one_line;
use fabkube_crypto::Wallet;
use fabkube_deploy::controller::{Caller, NetworkClient, NodeFailure};
use fabkube_desired::{Desired, ProjectFacts};
use fabkube_diagnostics::{Severity, Stop, advice, command};
use fabkube_kubernetes::Cluster;
use fabkube_network::{CreatedBy, Network, User};
use fabkube_pipeline::commands::{self, CallerOptions};
use fabkube_project::lock::Lock;
use fabric_client::Error;
use std::rc::Rc;

#[derive(Debug, clap::Args)]
pub(super) struct CallerArgs {
    /// The channel, if there are several
    #[arg(long, value_name = "NAME")]
    channel: Option<String>,
    /// Act for this organization, by name, Domain or MSP ID (default: the first in the channel)
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Sign as this user, such as `User1` or `Admin` (default: the organization's first user)
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

/// Reads the project. Its warnings are left to `check`: they would bury the command's result.
pub(super) fn load_network(project_args: &ProjectArgs) -> anyhow::Result<(Network, Vec<Wallet>)> {
    load_network_for(project_args, &|_| false)
}

/// The same, for a command in which these users sign.
pub(super) fn load_network_for(
    project_args: &ProjectArgs,
    signs: &dyn Fn(&User) -> bool,
) -> anyhow::Result<(Network, Vec<Wallet>)> {
    project_args.run_without_warnings(|problems| {
        commands::load_wallets(&project_args.project(), signs, problems)
    })
}

/// The desired network, with the genesis blocks that tell it from another one in the cluster.
pub(super) fn desired_network(
    project_args: &ProjectArgs,
    network: &Network,
    wallets: &[Wallet],
) -> anyhow::Result<Desired> {
    let genesis_blocks = load_lock(project_args)?.genesis_fingerprints();
    Ok(Desired::new(network, wallets, genesis_blocks))
}

/// Reads the project's lock file, for commands that build nothing. Prints only errors.
pub(super) fn load_lock(project_args: &ProjectArgs) -> anyhow::Result<Lock> {
    let project = project_args.project();
    project_args.run_without_warnings(|problems| fabkube_pipeline::load_lock(&project, problems))
}

impl ClusterArgs {
    /// Selects the cluster of a network.
    pub(crate) fn access(&self, network: &Network) -> ClusterAccess {
        ClusterAccess {
            context: self.kube_context(network),
        }
    }
}

/// The cluster that a command uses. By default, that of the current context or of the pod.
#[derive(Default)]
pub(crate) struct ClusterAccess {
    context: Option<String>,
}

impl ClusterAccess {
    /// Runs a command with access to the cluster, and adds remedies to its errors. Warns of a wrong
    /// clock first.
    pub(crate) fn run(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Cluster) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.run_with_optional_cluster(project_args, async |cluster| {
            let mut cluster = cluster?;
            cluster.measure_clock_skew().await;
            if let Some(mut problem) = cluster.clock_skew_problem() {
                problem.severity = Severity::Warning;
                report::print_error_or_warning(report::format_problem(
                    &problem,
                    &project_args.reporter,
                ));
            }
            command(cluster).await
        })
    }

    /// Runs a command that may not need a cluster, and adds remedies to its errors. The command
    /// gets the cluster, or the reason why there is none.
    pub(crate) fn run_with_optional_cluster(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Result<Cluster, fabkube_kubernetes::Error>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        block_on(self.with_cluster(project_args, command))
    }

    /// Runs a command that plans changes in the cluster, and adds remedies to its errors. Fails
    /// first if this machine's clock differs from the cluster's.
    pub(crate) async fn run_unless_clock_skewed(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Cluster) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let command_with_clock_check =
            async |cluster: Result<Cluster, fabkube_kubernetes::Error>| {
                let mut cluster = cluster?;
                cluster.measure_clock_skew().await;
                match cluster.clock_skew_problem() {
                    Some(problem) => Err(Stop::from(problem).into()),
                    None => command(cluster).await,
                }
            };
        self.with_cluster(project_args, command_with_clock_check)
            .await
    }

    async fn with_cluster(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Result<Cluster, fabkube_kubernetes::Error>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let context = self.context.as_deref();
        project_args.reporter.set_kube_context(context);

        let result = Box::pin(command(Cluster::new(context).await)).await;
        result.map_err(|error| Self::explain_error(error, project_args))
    }

    fn explain_error(error: anyhow::Error, project_args: &ProjectArgs) -> anyhow::Error {
        // Unwrap these errors first, because they can contain a cluster error or a node failure.
        let error = match error.downcast::<fabkube_backup::transfer::Error>() {
            Ok(backup_error) => super::ending::explain_backup_error(backup_error, project_args),
            Err(error) => error,
        };
        let error = match error.downcast::<fabkube_deploy::Error>() {
            Ok(deploy_error) => super::ending::explain_deploy_error(deploy_error, project_args),
            Err(error) => error,
        };

        if let Some(cluster_error) = error.downcast_ref::<fabkube_kubernetes::Error>() {
            let text = one_line(&cluster_error.to_string());
            ErrorWithAdvice(advice!("{text}\n  help: {}", cluster_error.help())).into()
        } else if let Some(failure) = error.downcast_ref::<NodeFailure>() {
            explain_node_failure(failure, &project_args.reporter)
        } else {
            error
        }
    }
}

/// Runs the asynchronous part of a command.
pub(super) fn block_on(command: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let result = runtime.block_on(command);
    // A DNS lookup that hangs must not delay the exit.
    runtime.shutdown_background();
    result
}

impl CallerArgs {
    /// Runs a command that is not about one chaincode, as the selected user.
    pub(super) fn run_on_channel(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Caller) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.run(project_args, None, command)
    }

    /// Runs a command as the selected user. `chaincode` narrows the default channel and
    /// organization.
    pub(super) fn run(
        &self,
        project_args: &ProjectArgs,
        chaincode: Option<&str>,
        command: impl AsyncFnOnce(Caller) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let (network, wallets) = self.load_network(project_args)?;
        let caller_options = CallerOptions {
            chaincode,
            ..self.caller_options()
        };
        let selected_caller = caller_options.select(&network, &wallets)?;
        if let Some(note) = &selected_caller.revocation_note {
            report::line(format!("note: {note}"));
        }

        self.connect(project_args, &network, wallets, async |live| {
            command(Caller::new(live, selected_caller)).await
        })
    }

    /// Runs a command with a caller for `--channel`, or else for each channel in which the selected
    /// organization has peers.
    pub(super) fn run_on_channels(
        &self,
        project_args: &ProjectArgs,
        command: impl AsyncFnOnce(Vec<Caller>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        if self.channel.is_some() {
            return self.run_on_channel(project_args, async |caller| command(vec![caller]).await);
        }

        let (network, wallets) = self.load_network(project_args)?;
        let mut selected_callers = Vec::new();
        for channel in &network.channels {
            let caller_options = CallerOptions {
                channel: Some(&channel.name),
                ..self.caller_options()
            };
            match caller_options.select(&network, &wallets) {
                Ok(caller) => selected_callers.push(caller),
                // `--org` and `--user` need not fit every channel.
                Err(_) if self.org.is_some() || self.user.is_some() => {}
                Err(_) if channel.created_by == CreatedBy::SystemBlock => {}
                Err(stop) => return Err(stop.into()),
            }
        }
        if selected_callers.is_empty() {
            // This reports which option is wrong.
            selected_callers.push(self.caller_options().select(&network, &wallets)?);
        }

        self.connect(project_args, &network, wallets, async |live| {
            let mut callers: Vec<_> = selected_callers
                .into_iter()
                .map(|caller| Caller::new(live.clone(), caller))
                .collect();
            // Without any peers, the command reports that.
            if callers.iter().any(Caller::has_peers) {
                callers.retain(Caller::has_peers);
            }
            command(callers).await
        })
    }

    fn load_network(&self, project_args: &ProjectArgs) -> anyhow::Result<(Network, Vec<Wallet>)> {
        load_network_for(project_args, &|user| match &self.user {
            Some(name) => user.has_name(name),
            None => user.is_default_admin,
        })
    }

    fn caller_options(&self) -> CallerOptions<'_> {
        CallerOptions {
            channel: self.channel.as_deref(),
            org: self.org.as_deref(),
            user: self.user.as_deref(),
            chaincode: None,
        }
    }

    fn connect(
        &self,
        project_args: &ProjectArgs,
        network: &Network,
        wallets: Vec<Wallet>,
        command: impl AsyncFnOnce(Rc<NetworkClient>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let desired = desired_network(project_args, network, &wallets)?;
        let facts = ProjectFacts::new(network, &wallets);
        self.cluster_args
            .access(network)
            .run(project_args, async |cluster| {
                let live = NetworkClient::new(desired, facts, wallets, cluster);
                command(Rc::new(live)).await
            })
    }
}

/// Adds a remedy to a node's error. Errors that the user's arguments cause end with exit code 1.
fn explain_node_failure(failure: &NodeFailure, reporter: &Reporter) -> anyhow::Error {
    let failure_text = one_line(&failure.to_string());
    let status_command = command::status();
    let diagnostic = match &failure.error {
        Error::Chaincode(message) => advice!("error: the chaincode failed: {}", one_line(message)),
        Error::NotFound(_) => {
            advice!(
                "error: {failure_text}\n  \
                 help: {} lists the chaincodes, channels and heights",
                status_command
            )
        }
        Error::Denied(_) => advice!(
            "error: {failure_text}\n  \
             help: select another user with `--user` or `--org`; {} checks their certificates, \
             and {} shows whether the volumes belong to another network",
            command::fabkube("crypto verify"),
            status_command
        ),
        _ => {
            // Unlike the refusals above, this ends with the exit code for failures.
            return ErrorWithAdvice(advice!(
                "{failure_text}\n  help: run {} to find the cause",
                status_command
            ))
            .into();
        }
    };
    reporter.print_diagnostic(diagnostic);
    Stop::Reported.into()
}
