//! The option that selects a cluster.

use super::report;
use fabkube_model::network::Network;

#[derive(Debug, Default, clap::Args)]
pub struct ClusterArgs {
    /// The context in your kubeconfig (default: `kubeContext` in values.yaml, or the current one)
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
}

impl ClusterArgs {
    /// Selects the context of a network, also for the commands in messages. `None` means the
    /// current one.
    pub fn select(&self, network: &Network) -> Option<String> {
        let context = self.context.clone().or(network.kube_context.clone());
        report::set_context(context.as_deref());
        context
    }
}
