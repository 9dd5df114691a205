//! Everything that runs: nodes, and the pods beside them. Each kind of pod has its own file.

pub mod agents;
mod build_images;
pub mod cli;
pub mod counterparts;
mod environment;
mod fabric_ca;
mod fabric_config;
mod hsm;
pub mod monitoring;
mod nodes;
mod operations;
pub mod orgs;
mod state_database;
mod volumes;
