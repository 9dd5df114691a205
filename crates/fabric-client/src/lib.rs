//! A client for the peers and orderers of Hyperledger Fabric 1.4 to 3.1.
//!
//! An [`Endpoint`] says how to reach one port of a node, and a [`Signer`] who is calling. [`Peer`],
//! [`Orderer`], [`Participation`] and [`Operations`] connect at their first call, and again after a
//! failure. Every call ends within the endpoint's timeout, and is never repeated. Calls need a
//! Tokio runtime.

pub mod proto;

mod error;
mod endpoint;
mod grpc;
mod http;
mod signer;
mod lenient;
mod effects;
mod definition;
mod block;
mod proposal;
mod config_update;
mod deliver;
mod peer;
mod orderer;
mod participation;
mod operations;
mod symptom;

pub use block::{BlockHashes, BlockTransaction, ValidationCode, last_stored_block};
pub use definition::StoredDefinition;
pub use deliver::{Blocks, Commit, Position};
pub use effects::{Effects, Height, RangeRead, Read, StateKey, Update, Write, key_policy};
pub use endpoint::{Connection, Dialer, Endpoint, Tls, TlsIdentity};
pub use error::{ConcurrencyLimit, Error, Result};
pub use operations::{Metrics, Operations};
pub use orderer::Orderer;
pub use participation::{ChannelStatus, Participation, Relation, State};
pub use peer::{Approvals, Committed, EndorserGroup, Instantiation, Peer};
pub use proposal::{Endorsed, Invocation, Proposal, Transaction};
pub use signer::Signer;
pub use symptom::{Symptom, unloaded_channels};
