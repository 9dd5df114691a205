//! `fabkube graph`.

use super::print;
use super::project_args::ProjectArgs;
use fabkube_generate::graph::{self, Graph};
use fabkube_generate::pipeline;

/// Prints the picture of the network.
pub fn run(project: &ProjectArgs) -> anyhow::Result<()> {
    let graph = Graph::new(
        &project.reported(|problems| pipeline::network(&project.project(None), problems))?,
    );
    print(graph::svg(&graph))
}
