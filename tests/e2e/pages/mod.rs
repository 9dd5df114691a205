//! Follows the pages of docs/ that have commands for a running network. Each test also does what
//! the page asks for in its sentences. Short pages share a network.

mod data;
mod procedures;

pub mod apply;
pub mod backup;
pub mod backup_format;
pub mod chaincode;
pub mod damage;
pub mod exposure;
pub mod fabric_ca;
pub mod follower;
pub mod gitops;
pub mod keys;
pub mod leak;
pub mod migrate;
pub mod operator;
pub mod outline;
pub mod own_ca;
pub mod parties;
pub mod partners;
pub mod sections;
pub mod settings;
pub mod store;
pub mod traefik;
pub mod upgrade;

use crate::project::Project;
