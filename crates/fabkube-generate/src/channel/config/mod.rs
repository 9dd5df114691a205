//! Reads and edits configuration trees, and the blocks and updates that contain them.

pub mod addresses;
pub mod block;
pub mod consensus;
pub mod delta;
pub mod membership;
pub mod orgs;
pub mod outline;
pub mod policy;
pub mod signatures;
pub mod trial;
pub mod update_file;
