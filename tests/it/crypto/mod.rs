//! `fabkube crypto`.

pub mod authorities;
mod certificates;
mod chains;
mod cryptogen;
mod generate;
mod identity;
mod new_cas;
mod node_ous;
mod own_ca;
mod recipients;
mod renewal;
mod revoke;
pub mod seal;
