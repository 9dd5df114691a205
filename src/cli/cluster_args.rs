//! The option that selects a cluster.

use fabkube_network::Network;

#[derive(Debug, Default, clap::Args)]
pub(super) struct ClusterArgs {
    /// The context in your kubeconfig (default: `kubeContext` in values.yaml, or the current one)
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
}

impl ClusterArgs {
    /// The kubeconfig context to use: `--context`, or else the network's `kubeContext`. `None`
    /// means the current context.
    pub(super) fn kube_context(&self, network: &Network) -> Option<String> {
        self.context.clone().or(network.kube_context.clone())
    }
}
