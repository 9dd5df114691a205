//! Builds the chaincode packages that peers install, and computes their IDs. The same input always
//! gives the same bytes.

mod archive;
mod ids;
pub mod image;
mod package;
mod source;

pub(crate) use ids::{PackageIds, check_indexes, compute_package_ids};
pub(crate) use package::{Package, pack};
