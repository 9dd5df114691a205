//! `fabkube graph`.

use super::print;
use super::project_args::ProjectArgs;
use fabkube_generate::graph::Graph;
use fabkube_generate::pipeline;

/// Prints the picture of the network.
pub(super) fn run(project: &ProjectArgs) -> anyhow::Result<()> {
    let graph = Graph::new(
        &project.reported(|problems| pipeline::network(&project.project(None), problems))?,
    );
    print(fabkube_generate::graph::svg(&graph))
}
