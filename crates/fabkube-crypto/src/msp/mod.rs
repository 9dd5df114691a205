//! MSP folders, and whom they trust, by the rules of Fabric.

pub(crate) mod folder;
pub(crate) mod ou_config;
pub(crate) mod chains;
pub(crate) mod revocations;
pub(crate) mod trust;
