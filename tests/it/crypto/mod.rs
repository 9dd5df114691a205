//! `fabkube crypto`.

pub mod authorities;
mod certificates;
mod chains;
mod cryptogen;
mod new_cas;
mod node_ous;
mod own_ca;
mod renewal;
mod revoke;
mod seal;
