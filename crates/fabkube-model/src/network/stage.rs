//! How much of a network a command needs.

/// The last stage that a command needs. Valid files give the same network for each of them.
/// Mistakes in later stages are not reported, and the parts that have them are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Organizations, nodes and users, as cryptogen needs them.
    Keys,
    /// Channels for any Fabric version and consensus, as configtxgen needs them.
    Channels,
    /// Chaincodes, Kafka, and everything else that has to work in a cluster.
    Deployment,
}
