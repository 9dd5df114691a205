//! Hosts and ports of nodes, inside the cluster and outside.

pub(super) mod exposure;
pub(super) mod external_nodes;
pub(super) mod gateway;
pub(super) mod hosts;
pub(super) mod ordering;
pub(super) mod ports;
