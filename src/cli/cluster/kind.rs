//! `fabkube cluster kind`: a configuration for kind.

use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use clap::ValueEnum;
use clap::builder::PossibleValue;
use fabkube_diagnostics::{Code, Place, Problems, Stop, advice};
use fabkube_render::cluster_config::Proxy;

#[derive(Debug, clap::Args)]
pub(crate) struct Kind {
    /// The number of worker nodes (0: the control plane node runs the pods)
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
    workers: u8,
    /// How kube-proxy forwards connections to pods
    #[arg(long, value_enum, ignore_case = true, value_name = "MODE", default_value_t = ProxyMode::Ipvs)]
    proxy_mode: ProxyMode,
    /// For `ipvs`: how to choose the pod for a connection (default: rr)
    #[arg(long, value_enum, ignore_case = true)]
    scheduler: Option<Scheduler>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ProxyMode {
    /// Pods chosen by `--scheduler`; deprecated since Kubernetes 1.35
    Ipvs,
    /// Random pods; the successor of ipvs
    Nftables,
    /// Random pods; the default of kind and kubeadm
    Iptables,
}

/// The schedulers that kube-proxy supports: https://kubernetes.io/docs/reference/networking/virtual-ips/.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Scheduler {
    /// Round robin
    Rr,
    /// Weighted round robin
    Wrr,
    /// Least connections
    Lc,
    /// Weighted least connections
    Wlc,
    /// Locality-based least connections
    Lblc,
    /// Locality-based least connections with replication
    Lblcr,
    /// Source hashing: the same pod for the same client address
    Sh,
    /// Destination hashing
    Dh,
    /// Shortest expected delay
    Sed,
    /// Never queue
    Nq,
    /// Maglev hashing
    Mh,
}

impl Kind {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let config =
            project_args.run_and_report(|problems| self.kind_config(project_args, problems))?;
        print(&config)?;

        if self.proxy_mode == ProxyMode::Ipvs {
            report::line(
                "note: ipvs is deprecated since Kubernetes 1.35 and off by default from 1.40 on; \
                 its successor `--proxy-mode nftables` chooses random pods",
            );
        }
        project_args.reporter.print_next_steps(&[advice!(
            "save the output to a file and run `kind create cluster --config FILE`"
        )]);
        Ok(())
    }

    fn kind_config(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<String, Stop> {
        const ROUND_ROBIN: &str = "rr";
        let values = fabkube_project::load_values(&project_args.project(), problems)?;
        let domain = fabkube_resolve::cluster_domain(&values, problems);

        let scheduler_value = self
            .scheduler
            .and_then(|scheduler| scheduler.to_possible_value());
        let scheduler_name = scheduler_value.as_ref().map(PossibleValue::get_name);
        let proxy = match self.proxy_mode {
            ProxyMode::Ipvs => Proxy::Ipvs(scheduler_name.unwrap_or(ROUND_ROBIN)),
            ProxyMode::Nftables => Proxy::NfTables,
            ProxyMode::Iptables => Proxy::IpTables,
        };
        if let Some(scheduler_name) = scheduler_name
            && self.proxy_mode != ProxyMode::Ipvs
        {
            let option = format!("--scheduler {scheduler_name}");
            let message = format!("`{option}` works only with `--proxy-mode ipvs`");
            let help = "remove `--scheduler`, or use `--proxy-mode ipvs`";
            problems.report_at(
                Code::InvalidSetting,
                &Place::cli_option(&option),
                message,
                help,
            );
        }

        let cluster = fabkube_render::cluster_config::KindCluster {
            workers: usize::from(self.workers),
            proxy,
            domain: &domain,
        };
        let text = cluster.to_yaml().map_err(Stop::Internal)?;
        problems.stop_on_errors()?;
        Ok(text)
    }
}
