//! Certificates and private keys: parsing, verifying and issuing them. It reads no files.

pub(super) mod der;
mod canonical;
mod name;
pub(super) mod certificate;
pub(super) mod revocation_list;
pub(super) mod secret;
pub(super) mod key;
pub(super) mod profile;
pub(super) mod issue;
pub(super) mod reissue;
pub(super) mod bundle;
pub(super) mod describe;

#[cfg(test)]
mod agreement;
