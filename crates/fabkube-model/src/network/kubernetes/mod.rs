//! Knowledge about Kubernetes: names, addresses, images and the Pod Security Standards.

pub mod addresses;
pub mod image_reference;
pub mod names;
pub mod pod_security;
pub mod quantity;
