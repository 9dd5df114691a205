//! fabkube turns Hyperledger Fabric's own `crypto-config.yaml` and `configtx.yaml` into a running
//! network on Kubernetes: a function from a project folder to Kubernetes objects, in six steps. The
//! modules are listed in the order of these steps, and each uses only those above it. This library
//! exists only for the program and has no stable API.

pub mod memo;
pub mod guard;
pub mod fs;
pub mod diag;
pub mod yaml;
pub mod store;
pub mod lock;
pub mod project;
pub mod input;
pub mod network;
pub mod scaffold;
pub mod crypto;
pub mod channel;
pub mod ledger;
pub mod bench;
pub mod chaincode;
pub mod party;
pub mod profile;
pub mod graph;
pub mod render;
pub mod output;
pub mod cluster_config;
pub mod reconcile;
pub mod cluster;
pub mod live;
pub mod ui;
pub mod pipeline;
pub mod cli;
#[cfg(test)]
mod simulation;
