//! `fabkube export` and `fabkube import`.

mod follow;
pub mod parties;
mod trust;
