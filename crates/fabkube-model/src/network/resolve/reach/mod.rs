//! Hosts and ports of nodes, inside the cluster and outside.

pub mod exposure;
pub mod external_nodes;
pub mod gateway;
pub mod hosts;
pub mod ordering;
pub mod ports;
