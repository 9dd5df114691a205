//! `fabkube destroy`: removes the network from the cluster.

use super::progress;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::live::ending::fail_with_problems;
use crate::cli::live::user::confirm_action;
use crate::cli::live::{ledger, live_args, signals};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::terminal::{ask, one_line};
use crate::cli::{duration, report};
use fabkube_deploy::controller::{NetworkClient, Teardown, VolumeFate};
use fabkube_desired::{Desired, ProjectFacts};
use fabkube_diagnostics::words::{count, list_all};
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::Role;
use fabkube_project::lock::Lock;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Also delete the volumes with all ledgers; asks for the network's name, even with `--yes`
    #[arg(long)]
    delete_volumes: bool,
    /// The network's name, to confirm the loss of ledgers in a script
    #[arg(long, value_name = "NAME")]
    confirm: Option<String>,
    /// Do not ask before stopping the network
    #[arg(short, long)]
    yes: bool,
    /// How long to wait for another run, and for pods to stop
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse_timeout)]
    timeout: Duration,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

/// Warns of each namespace in the lock file that the project no longer names, because the network
/// may still run there.
fn warn_of_other_rendered_namespaces(
    live: &NetworkClient,
    teardown: &Teardown,
    lock: &Lock,
    reporter: &Reporter,
) {
    let current_namespaces = live.scope().project_namespaces();
    let rendered_namespaces: BTreeSet<_> = lock.namespaces().map(str::to_owned).collect();

    for namespace in rendered_namespaces {
        if current_namespaces.contains(namespace.as_str())
            || teardown.former_namespaces.contains(&namespace)
        {
            continue;
        }
        let namespace_argument = one_line(&command::shell_quoted(&namespace));
        reporter.print_diagnostic(advice!(
            "warning: the network was rendered for the namespace `{namespace_argument}`, and may \
             still run there\n  help: to delete it there, repeat this command with \
             `-n {namespace_argument}`, or with your former `namespaces` in {} if it had \
             several",
            ValuesFile
        ));
    }
}

/// Warns of the channels in which other companies count on our peers or orderers.
fn warn_of_shared_channels(desired: &Desired) {
    let channels: Vec<_> = desired
        .channels
        .iter()
        .filter(|channel| !channel.external_msp_ids.is_empty())
        .filter(|channel| {
            (desired.nodes_of(channel))
                .any(|node| node.role == Role::Orderer || channel.may_write(&node.msp_id))
        })
        .map(|channel| format!("`{}`", channel.name))
        .collect();
    if !channels.is_empty() {
        report::print_error_or_warning(format!(
            "warning: other companies may need your nodes and your signature in {}\n  \
             help: to leave for good, let them remove you first (`fabkube explain \
             parties#leave-a-channel`); otherwise, keep your keys, so that you can sign your \
             removal later",
            list_all(channels.iter())
        ));
    }
}

fn remove_ledger_cache(live: &NetworkClient) {
    // The network is gone, so a failure does not matter.
    if let Ok(cache) = ledger::cache_dir(live) {
        let whole_cache = Path::new("");
        let _ = cache.remove(whole_cache);
    }
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let (network, wallets) = live_args::load_network(project_args)?;
        let desired = live_args::desired_network(project_args, &network, &wallets)?;
        // It is only for messages, because an edit of the lock file must not widen what is deleted.
        let lock = live_args::load_lock(project_args)?;
        self.cluster_args
            .access(&network)
            .run(project_args, async |cluster| {
                let live = NetworkClient::new(
                    desired,
                    ProjectFacts::new(&network, &wallets),
                    wallets,
                    cluster,
                );
                report::line(live.heading());
                self.destroy(&live, &lock, project_args).await?;
                let leftovers = live.leftover_warnings(&lock.user_kinds, |_| false).await;
                project_args.reporter.print_problems(&leftovers);
                Ok(())
            })
    }

    async fn destroy(
        &self,
        live: &NetworkClient,
        lock: &Lock,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let network_name = &live.desired.name;
        let volume_fate = if self.delete_volumes {
            VolumeFate::Delete
        } else {
            VolumeFate::Keep
        };
        let teardown = live
            .plan_teardown(volume_fate)
            .await?
            .map_err(|refusal| fail_with_problems(project_args, &[refusal]))?;
        self.print_warnings(&teardown, network_name, &project_args.reporter);
        warn_of_other_rendered_namespaces(live, &teardown, lock, &project_args.reporter);
        let objects = count(teardown.objects.len(), "object");
        let deleted_claims = &teardown.deleted_claims;
        let lost_claims = &deleted_claims.unprotected;
        let remaining_claims = teardown.claims.iter().filter(|claim| {
            volume_fate == VolumeFate::Delete || !lost_claims.contains(&claim.key.name)
        });
        let volumes = count(remaining_claims.count(), "volume");

        if volume_fate == VolumeFate::Keep
            && let Some(problem) = deleted_claims.to_problem()
        {
            project_args.reporter.print_diagnostic(advice!(
                "warning: {}\n  help: {}",
                problem.message,
                deleted_claims.help()
            ));
        }
        if teardown.has_nothing_to_delete(volume_fate) {
            report::line("nothing to delete");
            return Ok(());
        }
        warn_of_shared_channels(&live.desired);
        if volume_fate == VolumeFate::Delete {
            let loss = format!("deletes {objects} and {volumes}, with all ledgers");
            self.confirm_loss(&loss, &teardown, network_name, project_args)?;
        } else if !lost_claims.is_empty() {
            let loss = format!("deletes {objects}, and loses the data of those claims");
            self.confirm_loss(&loss, &teardown, network_name, project_args)?;
        } else if !self.yes {
            confirm_action(&format!(
                "delete {objects}, and keep the ledgers in {volumes}"
            ))?;
        }

        self.destroy_unless_interrupted(live, &teardown, volume_fate)
            .await?;

        if volume_fate == VolumeFate::Delete {
            remove_ledger_cache(live);
        }
        project_args.reporter.print_line(match volume_fate {
            VolumeFate::Delete => {
                advice!("deleted {objects} and {volumes}; your keys stay in the project")
            }
            VolumeFate::Keep => advice!(
                "deleted {objects}; the ledgers are kept in {volumes}: {} starts the network again \
                 with them, and {} deletes them",
                command::apply(),
                command::on_cluster("destroy --delete-volumes")
            ),
        });
        Ok(())
    }

    /// Makes the user type the network's name, unless `--confirm` gives it. `loss` says what the
    /// command does, such as "deletes 3 volumes".
    fn confirm_loss(
        &self,
        loss: &str,
        teardown: &Teardown,
        network_name: &str,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        // Another network needs a different answer, so that a script that runs against the wrong
        // cluster deletes nothing.
        let is_other_network = teardown.other_network_problem.is_some();
        let expected_answer = if is_other_network {
            format!("other/{network_name}")
        } else {
            network_name.to_owned()
        };

        let question = format!("This {loss}. Type `{expected_answer}` to continue: ");
        let answer = match &self.confirm {
            Some(answer) => answer.clone(),
            None => ask(&question)?,
        };
        if answer == expected_answer {
            return Ok(());
        }

        let problem = Problem::new(Code::NoConsent, "the network's name was not confirmed");
        let help = format!("this {loss}; to accept that, add `--confirm {expected_answer}`");
        Err(fail_with_problems(project_args, &[problem.help(help)]))
    }

    async fn destroy_unless_interrupted(
        &self,
        live: &NetworkClient,
        teardown: &Teardown,
        volume_fate: VolumeFate,
    ) -> anyhow::Result<()> {
        let on_wait = |holder: &str| report::line(progress::lease_wait_message(holder));
        tokio::select! {
            result = live.destroy(teardown, volume_fate, self.timeout, on_wait) => Ok(result?),
            () = signals::interrupted() => {
                live.cluster.release_leases(&live.scope().project_namespaces()).await;
                Err(signals::report_interruption(
                    "\ninterrupted: a part of the network may be left\n  \
                     help: run the command again",
                ))
            }
        }
    }

    /// Warns of the objects and volumes that `destroy` leaves behind, and if the cluster runs
    /// another network than that of the files.
    fn print_warnings(&self, teardown: &Teardown, network_name: &str, reporter: &Reporter) {
        if let Some(problem) = &teardown.other_network_problem {
            report::print_error_or_warning(format!(
                "warning: this is not the network of your files: {}",
                problem.message
            ));
        }

        let selector = format!("app.kubernetes.io/part-of={network_name}");
        for namespace in &teardown.former_namespaces {
            reporter.print_diagnostic(advice!(
                "warning: the network may have objects in the namespace `{namespace}`, which stay \
                 because your files do not name it\n  \
                 help: list them with {} and {}",
                command::kubectl_in(namespace, &format!("get all,secrets -l {selector}")),
                command::kubectl_in(namespace, "get pvc")
            ));
        }
        for object in &teardown.copied_objects {
            let delete_arguments =
                format!("delete {} {}", object.kind.to_lowercase(), object.key.name);
            reporter.print_diagnostic(advice!(
                "warning: the {} `{}` stays, because it was copied or created by hand\n  \
                 help: if you do not need it, delete it with {}",
                object.kind,
                object.key.qualified(),
                command::kubectl_in(&object.key.namespace, &delete_arguments)
            ));
        }
        if !teardown.unlistable_kinds.is_empty() {
            report::print_error_or_warning(format!(
                "warning: you may not list these kinds, so any such objects stay: {}\n  \
                 help: if somebody else has created them, ask that person to delete those with \
                 the label `{selector}`",
                list_all(teardown.unlistable_kinds.iter())
            ));
        }

        if !self.delete_volumes {
            return;
        }
        for claim in &teardown.unproven_claims {
            report::print_error_or_warning(format!(
                "warning: the volume `{}` stays, because nothing proves that it belongs to this \
                 network\n  help: it may have the only copy of a ledger; if you no longer need that, \
                 see `fabkube explain teardown`",
                claim.qualified()
            ));
        }
    }
}
