//! Writes objects to a stream or to a folder, and compares a folder with what would be rendered.

mod check;
mod directory;
pub mod git;
mod images;
mod order;
mod stream;

pub use check::{Differences, compare, compare_only};
pub use directory::{WrittenManifests, check_purpose, files, open, write, write_only};
pub use images::images;
pub use stream::stream;
