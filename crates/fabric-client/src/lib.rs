//! A client for the peers and orderers of Hyperledger Fabric 1.4 to 3.1.
//!
//! An [`Endpoint`] says how to reach one port of a node, and a `Signer` who is calling. [`Peer`],
//! [`Orderer`], [`Participation`] and [`Operations`] connect at their first call, and again after a
//! failure. Every call ends within the endpoint's timeout, and is never repeated. Calls need a
//! Tokio runtime.

mod error;
mod endpoint;
mod grpc;
mod http;
mod proposal;
mod config_update;
mod deliver;
mod peer;
mod orderer;
mod participation;
mod operations;
mod symptom;

pub use deliver::{Blocks, Commit, Position};
pub use endpoint::{Connection, Dialer, Endpoint, Tls};
pub use error::{ConcurrencyLimit, Error, Result};
pub use operations::{Metrics, Operations};
pub use orderer::Orderer;
pub use participation::{ChannelStatus, Participation, Relation, State};
pub use peer::{Approvals, Committed, EndorserGroup, Peer};
pub use proposal::{Endorsed, Invocation, Proposal, Transaction};
pub use symptom::{Symptom, unloaded_channels};
