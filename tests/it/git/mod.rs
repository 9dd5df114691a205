//! Projects that several people keep in git.

mod branches;
mod ci;
mod merges;
mod reviews;
