//! Builds the chaincode packages that peers install, and computes their IDs. The same input always
//! gives the same bytes.

mod archive;
mod ids;
pub mod image;
mod package;
mod source;

pub(crate) use ids::{PackageIds, ids, preflight};
pub(crate) use package::{Package, pack};
