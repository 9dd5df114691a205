//! Reads the user's files, reports their problems, and resolves them into a [`network::Network`].
//! It knows nothing of keys or templates.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

pub mod memo;
pub mod clock;
pub mod guard;
pub mod conflict;
pub mod fs;
pub mod command;
pub mod advice;
pub mod words;
pub mod diag;
pub mod yaml;
pub mod store;
pub mod lock;
pub mod project;
pub mod input;
pub mod network;
pub mod scaffold;
pub mod sweep;
