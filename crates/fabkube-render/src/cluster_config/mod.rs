//! Generates cluster configuration: for a kind cluster to try a network in, and for the cluster's
//! DNS.

mod coredns;
mod hosts;
mod kind;

pub use coredns::coredns_rewrites;
pub use hosts::{DnsNames, ExposedHostDns};
pub use kind::{KindCluster, Proxy};
