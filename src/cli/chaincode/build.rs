//! `fabkube chaincode build`, and the same step of `apply`.

use crate::chaincode::image::{Builder, Failure};
use crate::cli::live_args::{self, ClusterArgs};
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, progress, report, terminal};
use crate::diag::Stop;
use crate::network::{ChaincodeServer, Network};
use std::collections::BTreeMap;

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let (network, _) = live_args::load(project)?;
        self.cluster
            .access(&network)
            .run_optional(project, async |cluster| {
                let mut builds = built_servers(&network).filter_map(|server| server.build.as_ref());
                let context = match builds.all(|build| build.is_pushed) {
                    true => String::new(),
                    false => cluster?.context,
                };
                let images = images(built_servers(&network), &context)?;
                if images.is_empty() {
                    report::line("nothing to build: no chaincode has a `path` without an `image`");
                }
                print(
                    images
                        .iter()
                        .map(|image| format!("{image}\n"))
                        .collect::<String>(),
                )
            })
    }
}

/// The servers whose images fabkube builds.
pub fn built_servers(network: &Network) -> impl Iterator<Item = &ChaincodeServer> {
    let servers = network.orgs.iter().flat_map(|org| &org.chaincodes);
    servers.filter(|server| server.build.is_some())
}

/// Builds the images of these servers for the cluster of a context, and returns their names.
pub fn images<'a>(
    servers: impl Iterator<Item = &'a ChaincodeServer>,
    context: &str,
) -> Result<Vec<&'a str>, Stop> {
    let builds = servers
        .filter_map(|server| Some((&*server.image.reference, (server, server.build.as_ref()?))));
    let builds: BTreeMap<_, _> = builds.collect();
    if builds.is_empty() {
        return Ok(Vec::new());
    }

    let builder = Builder::find().map_err(explained)?;
    for (image, (server, build)) in &builds {
        let dir = build.sources.context.dir.path("".as_ref());
        let dir = dir.display();
        report::line(format!("building `{dir}` as `{image}`"));
        let spinner = progress::spinner().with_message("the first build can take a few minutes");
        let provided = builder.provide(server, build, context);
        spinner.finish_and_clear();
        provided.map_err(explained)?;
    }
    Ok(builds.into_keys().collect())
}

fn explained(Failure { error, output }: Failure) -> Stop {
    terminal::eprint(anstream::adapter::strip_str(&output).to_string());
    report::error(format!("error: {error}\n  help: {}", error.help()));
    Stop::Reported
}
