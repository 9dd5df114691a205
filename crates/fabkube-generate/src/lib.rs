//! Turns a network into keys, blocks, packages and manifests. [`pipeline`] runs these stages in
//! order. Nothing here opens a connection.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

pub mod crypto;
pub mod channel;
pub mod chaincode;
pub mod party;
pub mod profile;
pub mod graph;
pub mod render;
pub mod output;
pub mod cluster_config;
pub mod desired;
pub mod pipeline;
pub mod commands;
