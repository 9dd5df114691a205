//! Knowledge about Kubernetes: names, addresses and the Pod Security Standards.

pub mod addresses;
pub mod cidr;
pub mod cron;
pub mod names;
pub mod pod_security;
pub(crate) mod quantity;
pub mod structures;
