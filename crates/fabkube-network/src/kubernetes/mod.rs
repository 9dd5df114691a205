//! Knowledge about Kubernetes: names, addresses, images and the Pod Security Standards.

pub mod addresses;
pub(crate) mod cidr;
pub(super) mod cron;
pub(super) mod image_reference;
pub mod names;
pub(crate) mod pod_security;
pub(super) mod quantity;
pub(crate) mod structures;
