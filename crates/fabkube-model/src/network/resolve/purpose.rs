//! The purpose of resolving a network. It decides which parts are needed and which problems matter.

/// See the module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Render manifests: fabkube must support everything in the files.
    Deployment,
    /// Like `Deployment`, for `plan` and `apply`. They add missing anchor peers and handle changed
    /// volumes, so neither causes a warning.
    Apply,
    /// Like `Deployment`, for the packages of one chaincode. The caller reports if no org installs
    /// that chaincode.
    Packages,
    /// Generate keys: only orgs matter, as in cryptogen. Valid channels add the names by which
    /// nodes are dialled. Problems with channels do not prevent keys.
    Keys,
    /// Configure channels for any Fabric version and consensus, as configtxgen does.
    Channels,
    /// The same, but hosts stay as written and may belong to no node.
    ChannelsAsWritten,
}

impl Purpose {
    /// Whether the whole network is needed, as it runs in a cluster.
    pub fn is_deployment(self) -> bool {
        match self {
            Purpose::Deployment | Purpose::Apply | Purpose::Packages => true,
            Purpose::Keys | Purpose::Channels | Purpose::ChannelsAsWritten => false,
        }
    }

    /// Whether the output contains node ports, which must not change afterwards.
    pub fn needs_ports(self) -> bool {
        match self {
            Purpose::Deployment | Purpose::Apply | Purpose::Packages | Purpose::Channels => true,
            Purpose::Keys | Purpose::ChannelsAsWritten => false,
        }
    }
}
