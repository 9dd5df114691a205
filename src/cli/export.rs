//! `fabkube export`: the data that other companies need from this network.

use super::project_args::ProjectArgs;
use super::{given_file, report, terminal};
use fabkube_consortium::{ExportOptions, ExternalAccess, MachineAddress, Recipients, Services};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::names;
use fabkube_pipeline::commands;
use std::io::Write;
use std::net::IpAddr;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Include this channel's genesis block and your organizations in it (repeatable)
    #[arg(long = "channel", value_name = "NAME")]
    channels: Vec<String>,
    /// Include no genesis block, if you join the channel of another company
    #[arg(long, conflicts_with = "channels")]
    no_channels: bool,
    /// Include this organization, by name, Domain or MSP ID (repeatable)
    ///
    /// The export then has only the named organizations, unless you use `--channel` and name none
    /// of its members.
    #[arg(long = "org", value_name = "ORG")]
    orgs: Vec<String>,
    /// The IP address of a cluster machine, if others connect to node ports
    #[arg(long, value_name = "IP")]
    node_ip: Option<IpAddr>,
    /// The domain of the nodes' external host names, such as `org1-peer0.<DOMAIN>`
    #[arg(long, value_name = "DOMAIN", value_parser = parse_domain, conflicts_with = "node_ip")]
    host_suffix: Option<String>,
    /// Read external addresses from the output of `kubectl get services -A -o json` (`-`: stdin)
    #[arg(long, value_name = "FILE")]
    services: Option<PathBuf>,
    /// Print the addresses of Services, for organizations in the same cluster
    #[arg(long, conflicts_with_all = ["node_ip", "host_suffix", "services"])]
    same_cluster: bool,
}

fn parse_domain(text: &str) -> Result<String, String> {
    names::check_subdomain(text)?;
    Ok(text.to_owned())
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let export = project_args.run_and_report(|problems| {
            let recipients = if self.same_cluster {
                Recipients::InThisCluster
            } else {
                Recipients::InOtherClusters(self.external_access(project_args, problems)?)
            };
            let has_chosen_channels = self.no_channels || !self.channels.is_empty();
            let options = ExportOptions {
                orgs: &self.orgs,
                channels: has_chosen_channels.then_some(&self.channels),
                recipients: &recipients,
            };
            commands::export(&project_args.project(), options, problems)
        })?;

        if !export.omitted_orgs.is_empty() {
            report::line(format!(
                "left out `{}`; `--org` chooses other organizations",
                export.omitted_orgs.join("`, `")
            ));
        }
        report::line(format!(
            "the other companies must see this fingerprint when they import the file: {}",
            export.fingerprint
        ));
        export
            .fingerprint_lines
            .iter()
            .for_each(report::verbose_line);
        Ok(terminal::raw_stdout().write_all(export.yaml.as_bytes())?)
    }

    /// How other companies reach the nodes from outside the cluster, according to `--node-ip`,
    /// `--host-suffix` and `--services`.
    fn external_access(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<ExternalAccess, Stop> {
        let services = match &self.services {
            Some(file) => {
                let no_size_limit = u64::MAX;
                let json_file = given_file::read(
                    &project_args.user_path(file),
                    no_size_limit,
                    Services::LIST_COMMAND,
                    problems,
                )?;
                let services = Services::read(&json_file.bytes, &json_file.place, problems)
                    .ok_or(Stop::Reported)?;
                Some(services)
            }
            None => None,
        };

        let machine_address = match self.node_ip {
            Some(ip) => Some(MachineAddress::Ip(ip)),
            None => self.host_suffix.clone().map(MachineAddress::HostSuffix),
        };
        Ok(ExternalAccess {
            machine_address,
            services,
        })
    }
}
