//! The messages of calls, with the fields that the client uses. They are never printed as JSON, so
//! they need no schema. All signed requests have the two fields of [`super::common::Envelope`],
//! which represents them.

pub mod blocks;
pub mod discovery;
pub mod gateway;
pub mod lifecycle;
pub mod peer;
