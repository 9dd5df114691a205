//! Reads and edits configuration trees, and the blocks and updates that contain them.

pub(super) mod addresses;
pub(super) mod block;
pub(super) mod consensus;
pub(super) mod delta;
pub(super) mod membership;
pub(super) mod orgs;
pub(super) mod outline;
pub(super) mod policy;
pub(super) mod signatures;
mod strict;
pub(super) mod trial;
pub(super) mod update_file;
