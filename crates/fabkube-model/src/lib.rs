//! Reads the user's files, reports their problems, and resolves them into a [`network::Network`].
//! This crate generates no keys and renders no templates.
//!
//! Start reading at [`network::Network`], the model that all later stages use. Then follow the
//! data: a [`project::Project`] has the paths of the files, [`input::load()`] parses them into
//! [`input::Inputs`], and [`network::resolve()`] turns those and the [`lock::Lock`] into the
//! network. Each step adds the mistakes that it finds to [`diag::Problems`].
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
