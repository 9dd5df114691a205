//! `fabkube export` and `fabkube import`.

pub mod control;
mod follow;
pub mod parties;
mod own_network;
mod replace;
mod trust;
