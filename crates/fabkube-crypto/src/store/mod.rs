//! A network's `crypto-config` folder: reading, checking, completing and sealing it.

pub(crate) mod request;
pub(crate) mod layout;
pub(crate) mod reader;
pub(crate) mod own_ca;
pub(crate) mod missing;
pub(crate) mod check;
pub(crate) mod spare_keys;
pub(crate) mod sealed;
pub(crate) mod match_keys;
pub(crate) mod ca_rotation;
pub(crate) mod material;
pub(crate) mod generate;
pub(crate) mod inventory;
pub(crate) mod expired_ca;
pub(crate) mod expiry;
pub(crate) mod provision;
pub(crate) mod unfit;
pub(crate) mod replaced;
pub(crate) mod verify;
pub(crate) mod public_keys;
pub(crate) mod provenance;
pub(crate) mod signing_identity;
pub(crate) mod wallet;
pub(crate) mod users;
