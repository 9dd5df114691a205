//! Certificates and private keys: parsing, verifying and issuing them. It reads no files.

pub(crate) mod der;
mod canonical;
mod name;
pub(crate) mod certificate;
pub(crate) mod lifetime;
pub(crate) mod revocation_list;
pub(crate) mod secret;
pub(crate) mod key;
pub(crate) mod profile;
pub(crate) mod issue;
pub(crate) mod reissue;
pub(crate) mod bundle;
pub(crate) mod describe;
pub(crate) mod prometheus;

#[cfg(test)]
mod agreement;
