//! Reads and edits configuration trees, and the blocks and updates that contain them.

pub(crate) mod addresses;
pub(crate) mod block;
pub(crate) mod consensus;
pub(crate) mod delta;
pub(crate) mod membership;
pub(crate) mod orgs;
pub(crate) mod outline;
pub(crate) mod policy;
pub(crate) mod signatures;
mod strict;
pub(crate) mod validation;
pub(crate) mod update_file;
