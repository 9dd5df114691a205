//! Certificates and private keys: parsing, verifying and issuing them. It reads no files.

pub(super) mod der;
pub(super) mod armor;
pub(super) mod certificate;
pub(super) mod secret;
pub(super) mod key;
pub(super) mod profile;
pub(super) mod issue;
pub(super) mod reissue;
pub(super) mod bundle;
pub(super) mod describe;
