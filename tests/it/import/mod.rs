//! `fabkube export` and `fabkube import`.

pub mod parties;
mod trust;
