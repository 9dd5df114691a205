//! `fabkube graph`.

use super::print;
use super::project_args::ProjectArgs;
use fabkube_render::graph::Graph;

/// Prints the picture of the network.
pub(super) fn run(project_args: &ProjectArgs) -> anyhow::Result<()> {
    let graph = Graph::new(&project_args.run_and_report(|problems| {
        fabkube_pipeline::load_network(&project_args.project(), problems)
    })?);
    print(fabkube_render::graph::svg(&graph))
}
