//! The names that are built into Fabric's peers.

/// The system chaincode that stores the definitions of chaincodes and their approvals, since
/// Fabric 2.0.
pub const LIFECYCLE_CHAINCODE: &str = "_lifecycle";

/// The start of the name of an organization's implicit collection. Its MSP ID follows.
pub const IMPLICIT_COLLECTION_PREFIX: &str = "_implicit_org_";

/// The plugin that endorses the transactions of a chaincode whose definition names no other.
pub const DEFAULT_ENDORSEMENT_PLUGIN: &str = "escc";

/// The plugin that validates the transactions of a chaincode whose definition names no other.
pub const DEFAULT_VALIDATION_PLUGIN: &str = "vscc";
