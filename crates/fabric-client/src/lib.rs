//! A client for the peers and orderers of Hyperledger Fabric 1.4 to 3.1.
//!
//! An [`endpoint::Endpoint`] says how to reach one port of a node, and a `Signer` who is calling.
//! The clients in [`peer`], [`orderer`], [`participation`] and [`operations`] connect at their
//! first call, and again after a failure. Every call ends within the endpoint's timeout, and is
//! never repeated. Calls need a Tokio runtime.
//!
//! Start reading at [`peer::PeerClient`]. Then see [`proposal`] for how a chaincode call becomes a
//! transaction, and [`Error`] for what each failure means.

pub mod error;
pub mod endpoint;
mod grpc;
mod http;
pub mod proposal;
mod config_update;
pub mod deliver;
pub mod peer;
pub mod orderer;
pub mod participation;
pub mod operations;
pub mod symptom;

pub use error::{Error, Result};
