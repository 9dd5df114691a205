//! Follows the pages of docs/ that have commands for a running network. Each test also does what
//! the page asks for in its sentences. Short pages share a network.

mod data;
mod project;
mod sections;

mod apply;
mod backup;
mod backup_format;
mod chaincode;
mod damage;
mod exposure;
mod fabric_ca;
mod follower;
mod gitops;
mod keys;
mod leak;
mod migrate;
mod operator;
mod own_ca;
mod parties;
mod partners;
mod settings;
mod store;
mod traefik;
mod upgrade;

pub use project::Project;
pub use sections::Page;
