//! `fabkube profile`: the connection profile of an org.

use super::print;
use super::project_args::ProjectArgs;
use clap::ValueEnum;
use fabkube_generate::pipeline;
use fabkube_generate::profile::ConnectionProfile;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::network::{Network, Org, OrgKind};
use fabkube_model::project::Project;
use fabkube_model::words::names_or;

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
    #[arg(short, long, value_enum, default_value_t = Format::Json)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Json,
    Yaml,
}

impl Args {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let profile =
            project.reported(|problems| self.profile(&project.project(None), problems))?;
        print(&match self.output {
            Format::Json => profile.json(),
            Format::Yaml => profile.yaml(),
        })
    }

    /// The connection profile of the selected organization. Generates no keys, because a profile
    /// with new root certificates would not match the running network.
    fn profile(
        &self,
        project: &Project,
        problems: &mut Problems,
    ) -> Result<ConnectionProfile, Stop> {
        let network = pipeline::network(project, problems)?;
        let material = pipeline::deployed_material(project, &network, problems)?;
        let org = self.org(&network, problems)?;
        let public = material.public();
        let profile = if self.outside {
            ConnectionProfile::outside(&network, org, public, problems)?
        } else if self.local {
            ConnectionProfile::local(&network, org, public)
        } else {
            ConnectionProfile::new(&network, org, public)
        };
        let imported = pipeline::imported_orderers(project, &network, problems)?;
        Ok(profile.with_orderers(&network, &imported))
    }

    fn org<'a>(&self, network: &'a Network, problems: &mut Problems) -> Result<&'a Org, Stop> {
        let peer_orgs: Vec<&Org> = network
            .orgs
            .iter()
            .filter(|org| org.kind == OrgKind::Peer)
            .collect();
        let mut found = peer_orgs.clone();
        if let Some(name) = &self.org {
            found.retain(|org| org.is_selected_by(name));
        }
        if let [org] = found.as_slice() {
            return Ok(org);
        }
        let names: Vec<&str> = peer_orgs
            .iter()
            .map(|org| org.short_name.as_str())
            .collect();
        let problem = match &self.org {
            Some(wanted) => Problem::new(
                Code::ProfileWithoutPeers,
                format!("unknown peer organization `{wanted}`"),
            )
            .at(&Place::option(&format!("--org {wanted}"))),
            None => Problem::new(
                Code::ProfileWithoutPeers,
                "no organization chosen for the connection profile",
            ),
        };
        problems.push(problem.help(names_or(
            "use `--org` with one of",
            &names,
            "crypto-config.yaml has no organization with peers",
        )));
        Err(Stop::Reported)
    }
}
