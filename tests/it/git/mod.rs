//! Projects that several people keep in git.

mod branches;
mod ci;
mod first_keys;
pub mod merges;
mod host;
mod pipeline;
mod renewal;
mod reviews;
