//! Builds the chaincode packages that peers install, and computes their IDs. The same input always
//! gives the same bytes.
//!
//! Start reading at [`pack_all`].

mod archive;
mod ids;
pub mod image;
mod package;
mod registry;
mod source;

pub use ids::{PackageIds, check_indexes, compute_package_ids};
pub use package::{Package, pack_all};
pub use registry::PushedImage;
