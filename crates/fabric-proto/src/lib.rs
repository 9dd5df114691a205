//! Hyperledger Fabric's protobuf messages, and the content of its blocks and transactions. Nothing
//! here opens a connection.
//!
//! Start reading at [`common`], which declares blocks and envelopes, and at [`block`], which
//! decodes the transactions in them. [`configtx`] has channel configurations, [`rpc`] the messages
//! of calls, and [`schema`] explains how messages are declared.
//!
//! Field numbers are the same in 1.4, 2.5 and 3.1 (fabric-protos). fabric-config's
//! `protolator/protoext` defines which bytes contain another message.

pub mod block;
pub mod common;
pub mod configtx;
pub mod configuration;
pub mod definition;
mod derive;
pub mod effects;
pub mod error;
mod go_maps;
pub mod ledger;
mod lenient;
pub mod msp;
pub mod names;
pub mod orderer;
pub mod peer;
pub mod pem;
pub mod policies;
pub mod rpc;
pub mod schema;
pub mod signer;
pub mod smartbft;
pub mod wire;

pub use error::{Error, Result};
