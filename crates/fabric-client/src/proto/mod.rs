//! Fabric's protobuf messages for channels. Field numbers are the same in 1.4, 2.5 and 3.1
//! (fabric-protos). fabric-config's `protolator/protoext` defines which bytes contain another
//! message.

pub mod common;
pub mod configtx;
pub mod configuration;
mod derive;
mod go_maps;
pub mod ledger;
pub mod msp;
pub mod orderer;
pub mod peer;
pub mod policies;
pub mod rpc;
pub mod schema;
pub mod smartbft;
pub mod wire;
