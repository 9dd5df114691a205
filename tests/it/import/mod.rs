//! `fabkube export` and `fabkube import`.

mod follow;
pub mod parties;
mod own_network;
mod replace;
mod trust;
