//! Knowledge about Kubernetes: names, addresses, images and the Pod Security Standards.

pub mod addresses;
pub(crate) mod cidr;
pub(crate) mod cron;
pub(crate) mod image_reference;
pub mod names;
pub(crate) mod pod_security;
pub(crate) mod quantity;
pub(crate) mod structures;
