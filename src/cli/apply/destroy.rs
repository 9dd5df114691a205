//! `fabkube destroy`: removes the network from the cluster.

use super::{ask, cancelled, progress, refuse, text};
use crate::cli::live_args::{self, ClusterArgs};
use crate::cli::project_args::ProjectArgs;
use crate::cli::{duration, report};
use crate::diag::{Code, Problem, count};
use crate::live::{Live, Volumes};
use crate::reconcile::Desired;
use std::io::{self, IsTerminal};
use std::time::Duration;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Also delete the volumes with all ledgers; asks for the network's name, even with `--yes`
    #[arg(long)]
    delete_volumes: bool,
    /// Do not ask before stopping the network
    #[arg(short, long)]
    yes: bool,
    /// How long to wait for another run, and for pods to stop
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::timeout)]
    timeout: Duration,
    #[command(flatten)]
    cluster: ClusterArgs,
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let (network, wallets) = live_args::load(args)?;
        let desired = Desired::new(&network, &wallets);
        let name = &network.name;
        self.cluster.run(args, async |cluster| {
            report::line(text::heading(&desired, &cluster.context));
            let live = Live::new(desired, wallets, cluster);
            let teardown = live.teardown().await?.map_err(|refusal| refuse(args, &[refusal]))?;
            let objects = count(teardown.objects.len(), "object");
            let claims = count(teardown.claims.len(), "volume");

            let volumes = if self.delete_volumes { Volumes::Delete } else { Volumes::Keep };
            for namespace in &teardown.former_namespaces {
                report::error(format!(
                    "warning: the network may have objects in the namespace `{namespace}`, which stay because your files do not name it\n  help: list them with {}",
                    self.cluster.commands(args).kubectl(namespace, &format!("get all,secrets,pvc -l app.kubernetes.io/instance={name}"))
                ));
            }
            for claim in teardown.unproven_claims.iter().filter(|_| self.delete_volumes) {
                report::error(format!(
                    "warning: the volume `{}` stays, because nothing proves that it belongs to this network\n  help: if it is that of a former node, delete it with {}",
                    claim.qualified(),
                    self.cluster.commands(args).kubectl(&claim.namespace, &format!("delete pvc {claim}"))
                ));
            }
            if teardown.objects.is_empty() && (teardown.claims.is_empty() || volumes == Volumes::Keep) {
                report::line("nothing to delete");
                return Ok(());
            }
            if volumes == Volumes::Delete {
                let question = format!("This deletes {objects} and {claims}, with all ledgers. Type `{name}` to continue: ");
                if ask(&question)? != *name {
                    return Err(cancelled());
                }
            } else if !self.yes && !io::stdin().is_terminal() {
                let problem = Problem::new(Code::FK0928, "cannot ask without a terminal");
                return Err(refuse(args, &[problem.help(format!("add `--yes` to delete {objects}"))]));
            } else if !self.yes && ask(&format!("This deletes {objects}, and keeps {claims}. Type `yes` to continue: "))? != "yes" {
                return Err(cancelled());
            }

            live.destroy(&teardown, volumes, self.timeout, |holder| report::line(progress::locked(holder))).await?;
            report::line(&match volumes {
                Volumes::Delete => format!("deleted {objects} and {claims}; your keys stay in the project"),
                Volumes::Keep => format!(
                    "deleted {objects}; {} starts the network again with its {claims}",
                    self.cluster.commands(args).deploy()
                ),
            });
            Ok(())
        })
    }
}
