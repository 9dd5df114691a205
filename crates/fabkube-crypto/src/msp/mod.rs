//! MSP folders, and whom they trust, by the rules of Fabric.

pub(super) mod folder;
pub(super) mod ou_config;
pub(super) mod chains;
pub(super) mod revocations;
pub(super) mod trust;
