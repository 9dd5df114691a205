//! Builds the chaincode packages that peers install, and computes their IDs. The same input always
//! gives the same bytes.

mod archive;
mod ids;
pub mod image;
mod package;
mod source;

pub use ids::{PackageIds, ids, preflight};
pub use package::{Package, pack};
