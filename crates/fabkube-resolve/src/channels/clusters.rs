//! The ports at which consenters reach each other in a network without TLS. `ports` decides who
//! listens there.

use crate::context::Context;
use crate::endpoints::exposure::Exposures;
use fabkube_network::addresses::port;
use fabkube_network::{Channel, Listener, NodeId, Tls};
use std::collections::BTreeSet;

/// Moves consenters whose port clients also use to the cluster port, in a network without TLS:
/// consenters always use TLS, so they need a separate port. With TLS, the channels are unchanged.
pub(super) fn assign_cluster_ports(
    cx: &Context<'_>,
    exposures: &Exposures,
    mut channels: Vec<Channel>,
) -> Vec<Channel> {
    // Consenters always use TLS, so they need a separate port only if clients do not.
    if cx.tls == Tls::On {
        return channels;
    }

    let client_ports: BTreeSet<(NodeId, u16)> = channels
        .iter()
        .flat_map(|channel| channel.config.endpoints())
        .filter_map(|address| Some((address.node?, address.in_cluster.port)))
        .collect();

    let consenters = channels
        .iter_mut()
        .filter_map(|channel| channel.config.orderer.as_mut())
        .flat_map(|orderer| orderer.consensus.consenters_mut());
    for consenter in consenters {
        let address = &mut consenter.address;
        let Some(node) = address.node else { continue };
        let listed_port = address.in_cluster.port;
        let is_client_port =
            listed_port == port::ORDERER_GRPC || client_ports.contains(&(node, listed_port));
        if is_client_port {
            address.in_cluster.port = port::ORDERER_CLUSTER;
        }
        address.external = exposures.external_address(node, Listener::Cluster);
    }
    channels
}
