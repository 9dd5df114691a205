//! The systems that fabkube was started for.

mod docker;
mod pivt;
mod companies;
mod gateway;
mod kafka;
