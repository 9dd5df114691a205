//! Everything that runs: nodes, and the pods beside them. Each kind of pod has its own file.

pub(super) mod agents;
pub(super) mod block_streams;
mod build_images;
pub(super) mod cli;
pub(super) mod counterparts;
mod environment;
mod fabric_ca;
mod fabric_config;
mod hsm;
pub(super) mod monitoring;
mod nodes;
mod operations;
pub(super) mod orgs;
mod state_database;
mod volumes;
