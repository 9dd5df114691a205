//! `fabkube profile`: the connection profile of an org.

use super::print;
use super::project_args::ProjectArgs;
use clap::ValueEnum;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_network::{Network, Org};
use fabkube_project::Project;
use fabkube_render::profile::ConnectionProfile;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The organization, by name, Domain or MSP ID (default: the only one with peers)
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Use the hosts set in `expose`, for applications outside the cluster
    #[arg(long)]
    outside: bool,
    /// Use the ports of `fabkube connect`, for applications on this machine
    #[arg(long, conflicts_with = "outside")]
    local: bool,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Json)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Json,
    Yaml,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let profile = project_args
            .run_and_report(|problems| self.build_profile(&project_args.project(), problems))?;
        print(&match self.output {
            Format::Json => profile.to_json(),
            Format::Yaml => profile.to_yaml(),
        })
    }

    /// The connection profile of the selected organization. Generates no keys, because a profile
    /// with new root certificates would not match the running network.
    fn build_profile(
        &self,
        project: &Project,
        problems: &mut Problems,
    ) -> Result<ConnectionProfile, Stop> {
        let network = fabkube_pipeline::load_network(project, problems)?;
        let material = fabkube_pipeline::deployed_material(project, &network, problems)?;
        let org = self.select_org(&network, problems)?;

        let public_material = material.public();
        let profile = if self.outside {
            ConnectionProfile::for_external_clients(&network, org, public_material, problems)?
        } else if self.local {
            ConnectionProfile::local(&network, org, public_material, problems)
        } else {
            ConnectionProfile::in_cluster(&network, org, public_material)
        };
        let imported_orderers = fabkube_pipeline::imported_orderers(project, &network, problems)?;
        Ok(profile.with_imported_orderers(&network, &imported_orderers))
    }

    fn select_org<'a>(
        &self,
        network: &'a Network,
        problems: &mut Problems,
    ) -> Result<&'a Org, Stop> {
        let peer_orgs: Vec<&Org> = network
            .orgs
            .iter()
            .filter(|org| org.is_peer_org())
            .collect();
        let mut candidates = peer_orgs.clone();
        if let Some(name) = &self.org {
            candidates.retain(|org| org.is_selected_by(name));
        }
        if let [org] = candidates.as_slice() {
            return Ok(org);
        }

        let org_names: Vec<&str> = peer_orgs
            .iter()
            .map(|org| org.short_name.as_str())
            .collect();
        let problem = match &self.org {
            Some(name) => Problem::new(
                Code::ProfileWithoutPeers,
                format!("unknown peer organization `{name}`"),
            )
            .at(&Place::cli_option(&format!("--org {name}"))),
            None => Problem::new(
                Code::ProfileWithoutPeers,
                "no organization chosen for the connection profile",
            ),
        };
        problems.push(problem.help(list_names_or_fallback(
            "use `--org` with one of",
            &org_names,
            "crypto-config.yaml has no organization with peers",
        )));
        Err(Stop::Reported)
    }
}
