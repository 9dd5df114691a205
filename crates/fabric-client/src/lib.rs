//! Hyperledger Fabric's messages.

pub mod proto;
