//! A network's `crypto-config` folder: reading, checking, completing and sealing it.

pub(super) mod request;
pub(super) mod layout;
pub(super) mod reader;
pub(super) mod own_ca;
pub(super) mod missing;
pub(super) mod check;
pub(super) mod spare_keys;
pub(super) mod sealed;
pub(super) mod match_keys;
pub(super) mod ca_rotation;
pub(super) mod material;
pub(super) mod generate;
pub(super) mod provision;
pub(super) mod unfit;
pub(super) mod replaced;
pub(super) mod inventory;
pub(super) mod verify;
pub(super) mod public_keys;
pub(super) mod provenance;
pub(super) mod signing_identity;
pub(super) mod wallet;
