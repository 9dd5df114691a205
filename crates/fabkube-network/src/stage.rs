//! How much of a network a command needs.

/// The last stage that a command needs. Later parts of the network are not checked, and may be left
/// out. The parts that a command gets are the same for all commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Organizations, nodes and users, as cryptogen needs them.
    Keys,
    /// Channels for any Fabric version and consensus, as configtxgen needs them.
    Channels,
    /// Chaincodes, Kafka, and everything else that has to work in a cluster.
    Deployment,
}
