//! Writes objects to a stream or to a folder, and compares a folder with what would be rendered.

mod check;
mod directory;
pub mod git;
mod images;
mod order;
mod stream;

pub use check::{Differences, compare_manifests, compare_whole_dir};
pub use directory::{
    WrittenManifests, check_no_unrelated_manifests, manifests_by_path, open, write, write_manifests,
};
pub use images::images;
pub use stream::stream;
