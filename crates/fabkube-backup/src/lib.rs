//! Backs up, restores and repairs the volumes of a running network's nodes.
//!
//! Start reading at [`BackupSession`], which has a method for each `backup` command, or at
//! [`repair()`]. [`plan`] makes their decisions without I/O, and [`transfer`] moves the data.

pub mod plan;
pub mod transfer;
mod session;
mod restore;
mod repair;

pub use repair::repair;
pub use session::{BackupAccess, BackupSession, run_scheduled_backup};
