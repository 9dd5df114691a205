//! The systems that fabkube was started for.

mod docker;
mod pivt;
mod gateway;
mod kafka;
