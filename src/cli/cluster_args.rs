//! The option that selects a cluster.

use fabkube_model::network::Network;

#[derive(Debug, Default, clap::Args)]
pub(super) struct ClusterArgs {
    /// The context in your kubeconfig (default: `kubeContext` in values.yaml, or the current one)
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
}

impl ClusterArgs {
    /// Selects the context of a network. `None` means the current one.
    pub(super) fn select(&self, network: &Network) -> Option<String> {
        self.context.clone().or(network.kube_context.clone())
    }
}
