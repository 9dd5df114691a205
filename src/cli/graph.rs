//! `fabkube graph`.

use super::print;
use super::project_args::ProjectArgs;
use clap::ValueEnum;
use fabkube_generate::graph::{self, Graph};
use fabkube_generate::pipeline;
use fabkube_model::network::Purpose;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  fabkube graph > network.svg")]
pub struct Args {
    /// The format of the picture
    #[arg(short, long, value_enum, default_value_t = Format::Svg)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// For browsers, slides and documents
    Svg,
    /// For Markdown pages
    Mermaid,
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let graph = Graph::new(&project.reported(|problems| {
            pipeline::network(&project.project(None), Purpose::Deployment, problems)
        })?);
        print(&match self.output {
            Format::Svg => graph::svg(&graph),
            Format::Mermaid => graph::mermaid(&graph),
        })
    }
}
