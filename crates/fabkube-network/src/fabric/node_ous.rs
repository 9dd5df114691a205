//! Roles in certificates (NodeOUs), and which of them a channel reads.

use crate::OrgKind;
use serde::Serialize;

/// How the members of an org get their roles (`EnableNodeOUs`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeOus {
    /// Certificates carry no role; administrators are listed.
    Off,
    /// For channels before `V1_4_3`, as in cryptogen up to Fabric 1.4.2: clients and peers have
    /// roles, administrators are clients that are listed, and ordering orgs have no roles.
    #[serde(rename = "early")]
    ClientsAndPeersOnly,
    /// Clients, peers, administrators and orderers have roles.
    On,
}

impl NodeOus {
    /// Whether the certificates of an org of this kind carry roles.
    pub fn has_roles(self, kind: OrgKind) -> bool {
        match self {
            NodeOus::Off => false,
            NodeOus::ClientsAndPeersOnly => kind == OrgKind::Peer,
            NodeOus::On => true,
        }
    }

    /// Whether administrators are identified by their certificates, not by a role.
    pub fn uses_admincerts(self) -> bool {
        self != NodeOus::On
    }
}

/// How a channel reads the MSPs in it (fabric `common/capabilities/channel.go`, `MSPVersion`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MspVersion {
    /// Without capabilities: roles are not read from OUs.
    V1_0,
    /// `V1_1` to `V1_4_2`: only clients and peers have roles.
    V1_1,
    /// `V1_4_3` and later: all four roles.
    V1_4_3,
}

impl MspVersion {
    /// The version for a channel with these capabilities.
    pub fn from_capabilities<'a>(capabilities: impl IntoIterator<Item = &'a str>) -> Self {
        capabilities
            .into_iter()
            .map(|name| match name {
                "V1_4_3" | "V2_0" | "V3_0" => MspVersion::V1_4_3,
                "V1_1" | "V1_3" | "V1_4_2" => MspVersion::V1_1,
                _ => MspVersion::V1_0,
            })
            .max()
            .unwrap_or(MspVersion::V1_0)
    }
}
