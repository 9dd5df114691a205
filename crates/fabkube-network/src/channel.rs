//! A channel with the checked configuration for its genesis block. `fabkube_channel`
//! encodes it.

use crate::{
    Address, Consensus, Consenter, HostPort, Lifecycle, Listener, Node, NodeId, OrgId, Policy,
};
use fabkube_diagnostics::Place;
use fabkube_project::lock::ImportedChannel;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The file with the genesis block of a system channel, in the folder of artifacts.
pub const SYSTEM_BLOCK_FILE: &str = "genesis.block";

/// The length of the longest channel name that Fabric accepts.
pub const MAX_CHANNEL_NAME_LENGTH: usize = 249;

/// A channel of the network.
#[derive(Clone, Debug, Serialize)]
pub struct Channel {
    pub name: String,
    /// Its profile in configtx.yaml.
    pub profile: String,
    pub created_by: CreatedBy,
    /// The local peer orgs whose peers join.
    pub members: Vec<OrgId>,
    pub config: ChannelConfig,
    /// The imported data of a channel that belongs to other companies; `None` if the files define
    /// the channel. A followed channel has no profile, and its `config` has only the orgs of this
    /// network.
    #[serde(skip)]
    pub followed: Option<ImportedChannel>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

impl Channel {
    /// Whether another company defines the channel, so that the files only follow it.
    pub fn belongs_to_other_party(&self) -> bool {
        self.followed.is_some()
    }

    /// Whether the channel has an external org whose MSP is in the org folder `dir` of cryptogen's
    /// tree.
    pub fn has_external_org(&self, dir: &Path) -> bool {
        let msp_dir = dir.join("msp");
        self.config
            .orgs()
            .any(|(_, org)| matches!(&org.msp, MspSource::Folder(msp) if msp.ends_with(&msp_dir)))
    }

    /// The MSP IDs of the members that other companies run.
    pub fn external_msp_ids(&self) -> BTreeSet<String> {
        let is_followed = self.followed.is_some();
        let mut msp_ids = match &self.followed {
            Some(followed_channel) => followed_channel.members.clone(),
            None => BTreeSet::new(),
        };

        for (_, org) in self.config.orgs() {
            let is_external = org.local_org_id().is_none();
            if is_external {
                msp_ids.insert(org.msp_id.clone());
            } else if is_followed {
                // A followed channel lists all its members, so remove this project's own orgs.
                msp_ids.remove(&org.msp_id);
            }
        }
        msp_ids
    }

    /// Whether fabkube has chosen the channel's name, because only configtx.yaml defines the
    /// channel.
    pub fn has_guessed_name(&self) -> bool {
        self.name != self.profile
            && self
                .config
                .orgs()
                .any(|(_, org)| org.place.source_name() == self.place.source_name())
    }

    /// Whether the channel's capabilities let peers accept chaincode definitions (the lifecycle of
    /// Fabric 2.0). Also true without an Application section.
    pub fn supports_v2_lifecycle(&self) -> bool {
        self.config
            .application
            .as_ref()
            .is_none_or(|application| enables_v2_lifecycle(&application.capabilities))
    }

    /// Whether chaincodes with this lifecycle can be deployed in the channel.
    pub fn supports_lifecycle(&self, lifecycle: Lifecycle) -> bool {
        match lifecycle {
            Lifecycle::Instantiation => true,
            Lifecycle::Definition => self.supports_v2_lifecycle(),
        }
    }

    /// The name of the file with the channel's genesis block or creation transaction, in the folder
    /// of artifacts.
    pub fn artifact_file(&self) -> String {
        match self.created_by {
            CreatedBy::SystemBlock => SYSTEM_BLOCK_FILE.to_owned(),
            CreatedBy::Block => format!("{}.block", self.name),
            CreatedBy::Transaction => self.transaction_file(),
        }
    }

    /// The name of the file with the transaction that creates the channel: `<name>.tx`. Some
    /// channels with a genesis block could also be created by one.
    pub fn transaction_file(&self) -> String {
        format!("{}.tx", self.name)
    }
}

/// How a channel is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CreatedBy {
    /// By the genesis block of the system channel, with which orderers start (Fabric up to 2.5).
    SystemBlock,
    /// By a genesis block, with which orderers and peers join.
    Block,
    /// By a transaction for the orderers of the system channel, which generate the genesis block
    /// (Fabric up to 2.5).
    Transaction,
}

/// The `/Channel` group. A channel that a transaction creates has no Orderer section; a system
/// channel rarely has an Application section.
#[derive(Clone, Debug, Serialize)]
pub struct ChannelConfig {
    pub consortium: Option<String>,
    pub capabilities: Capabilities,
    pub policies: Vec<(String, Policy)>,
    pub orderer: Option<OrdererConfig>,
    pub application: Option<ApplicationConfig>,
    /// The `/Channel/Consortiums` group, which only a system channel has.
    pub consortiums: Option<Vec<Consortium>>,
}

impl ChannelConfig {
    /// The consensus in its Orderer section.
    pub fn consensus(&self) -> Option<&Consensus> {
        self.orderer.as_ref().map(|orderer| &orderer.consensus)
    }

    /// All its consenters, in their order.
    pub fn consenters(&self) -> Vec<&Consenter> {
        self.consensus()
            .map(Consensus::consenters)
            .unwrap_or_default()
    }

    /// Whether a consenter has the certificate or the address of this node.
    pub fn is_consenter(&self, node: NodeId) -> bool {
        self.consenters().iter().any(|consenter| {
            consenter.local_node_id() == Some(node) || consenter.address.node == Some(node)
        })
    }

    /// The orgs of its Orderer section.
    pub fn orderer_orgs(&self) -> &[MemberOrg] {
        self.orderer.as_ref().map_or(&[], |orderer| &orderer.orgs)
    }

    /// Whether an org of this network is in its Orderer section.
    pub fn is_ordered_by(&self, org: OrgId) -> bool {
        self.orderer_orgs()
            .iter()
            .any(|member| member.local_org_id() == Some(org))
    }

    /// The orgs of its Application section.
    pub fn application_orgs(&self) -> &[MemberOrg] {
        self.application
            .as_ref()
            .map_or(&[], |application| &application.orgs)
    }

    /// All addresses in the configuration: of consenters, orderer endpoints and anchor peers.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.consenters()
            .into_iter()
            .map(|consenter| &consenter.address)
            .chain(self.endpoints())
    }

    /// The addresses that clients dial: of orderers, then of anchor peers.
    pub fn endpoints(&self) -> impl Iterator<Item = &Address> {
        let channel_addresses = self.orderer.iter().flat_map(|orderer| &orderer.addresses);
        let org_addresses = self.orgs().flat_map(|(_, org)| {
            let anchors = org.anchor_peers.iter().map(|anchor| &anchor.address);
            org.orderer_endpoints.iter().chain(anchors)
        });
        channel_addresses.chain(org_addresses)
    }

    pub fn consortiums(&self) -> &[Consortium] {
        self.consortiums.as_deref().unwrap_or_default()
    }

    /// Every org, with the path of its group below `/Channel`.
    pub fn orgs(&self) -> impl Iterator<Item = (Vec<&str>, &MemberOrg)> {
        let orderer_orgs = self.orderer_orgs().iter().map(|org| (vec!["Orderer"], org));
        let application_orgs = self
            .application_orgs()
            .iter()
            .map(|org| (vec!["Application"], org));
        let consortium_orgs = self.consortiums().iter().flat_map(|consortium| {
            consortium
                .orgs
                .iter()
                .map(|org| (vec!["Consortiums", consortium.name.as_str()], org))
        });
        orderer_orgs.chain(application_orgs).chain(consortium_orgs)
    }

    /// The lists of orgs, with the path of their group below `/Channel`.
    pub fn org_lists_mut(&mut self) -> impl Iterator<Item = (Vec<String>, &mut Vec<MemberOrg>)> {
        let orderer_orgs = self.orderer.iter_mut().map(|orderer| {
            let group_path = vec!["Orderer".to_owned()];
            (group_path, &mut orderer.orgs)
        });
        let application_orgs = self.application.iter_mut().map(|application| {
            let group_path = vec!["Application".to_owned()];
            (group_path, &mut application.orgs)
        });
        let consortium_orgs = self.consortiums.iter_mut().flatten().map(|consortium| {
            let group_path = vec!["Consortiums".to_owned(), consortium.name.clone()];
            (group_path, &mut consortium.orgs)
        });
        orderer_orgs.chain(application_orgs).chain(consortium_orgs)
    }
}

/// A consortium of a system channel: orgs that may create channels together.
#[derive(Clone, Debug, Serialize)]
pub struct Consortium {
    pub name: String,
    pub orgs: Vec<MemberOrg>,
}

/// The enabled capabilities. `None` if the file has no map: then nothing is encoded. An empty map
/// (all `false`) is encoded as an empty value (fabric `internal/configtxgen/encoder`).
pub type Capabilities = Option<Vec<String>>;

/// Whether peers accept chaincode definitions for a channel with these capabilities in its
/// Application section (fabric `common/capabilities/application.go`, LifecycleV20).
pub fn enables_v2_lifecycle(capabilities: &Capabilities) -> bool {
    capabilities
        .iter()
        .flatten()
        .any(|name| name == "V2_0" || name == "V2_5")
}

/// The `/Channel/Orderer` group.
#[derive(Clone, Debug, Serialize)]
pub struct OrdererConfig {
    pub consensus: Consensus,
    /// The channel-wide `Addresses`.
    pub addresses: Vec<Address>,
    /// How long orderers wait before they cut a block, as Go prints it: `2s`, `2m0s`.
    pub batch_timeout: String,
    pub batch_size: BatchSize,
    pub max_channels: u64,
    pub capabilities: Capabilities,
    pub policies: Vec<(String, Policy)>,
    pub orgs: Vec<MemberOrg>,
}

/// The limits of a block: `BatchSize` in configtx.yaml.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct BatchSize {
    pub max_message_count: u32,
    pub absolute_max_bytes: u32,
    pub preferred_max_bytes: u32,
}

/// The `/Channel/Application` group.
#[derive(Clone, Debug, Serialize)]
pub struct ApplicationConfig {
    pub capabilities: Capabilities,
    pub policies: Vec<(String, Policy)>,
    pub acls: Vec<Acl>,
    pub orgs: Vec<MemberOrg>,
}

/// An access rule: a resource and the policy that guards it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Acl {
    pub resource: String,
    pub policy_ref: String,
}

/// An org in a channel's configuration.
#[derive(Clone, Debug, Serialize)]
pub struct MemberOrg {
    /// The org's `Name` in configtx.yaml, which is the key of its group.
    pub name: String,
    pub msp_id: String,
    pub msp: MspSource,
    /// `MSPDir` as Fabric reads it, for every kind of `msp`.
    #[serde(skip)]
    pub msp_dir: PathBuf,
    pub policies: Vec<(String, Policy)>,
    /// The addresses of the org's orderers. They are encoded only in the Orderer group.
    pub orderer_endpoints: Vec<Address>,
    /// The org's anchor peers. They are encoded only in the Application group.
    pub anchor_peers: Vec<AnchorPeer>,
    /// The place of `SkipAsForeign`, if it is set: then others define the org, and the files only
    /// name it.
    #[serde(skip)]
    pub skip_as_foreign: Option<Place>,
    #[serde(skip)]
    pub msp_id_place: Place,
    #[serde(skip)]
    pub place: Place,
}

impl MemberOrg {
    /// Whether `SkipAsForeign` is set: others define the org, and the files only name it.
    pub fn is_defined_elsewhere(&self) -> bool {
        self.skip_as_foreign.is_some()
    }

    /// The member's ID among the orgs of this network; `None` if its MSP comes from elsewhere.
    pub fn local_org_id(&self) -> Option<OrgId> {
        match &self.msp {
            MspSource::Org(id) => Some(*id),
            MspSource::Folder(_) | MspSource::Idemix(_) => None,
        }
    }
}

/// A single org, which can be added to a channel.
#[derive(Clone, Debug)]
pub enum StandaloneOrg {
    /// An org that is marked `SkipAsForeign`, so that only its group is encoded.
    Foreign,
    /// An org for the Orderer group, with its endpoints.
    Orderer(MemberOrg),
    /// An org for the Application group, with its anchor peers.
    Application(MemberOrg),
}

/// Where the MSP of a member comes from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum MspSource {
    /// The verifying MSP of an org of this network, in the `crypto-config` folder.
    Org(OrgId),
    /// A verifying MSP folder elsewhere on disk.
    Folder(PathBuf),
    /// The folder of an Idemix issuer's public keys.
    Idemix(PathBuf),
}

/// An anchor peer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AnchorPeer {
    pub address: Address,
}

impl AnchorPeer {
    pub fn for_peer(peer: &Node) -> Option<Self> {
        let cluster_address: HostPort = peer.address.parse().ok()?;
        let exposure = peer.exposure.as_ref();
        let address = Address {
            written: cluster_address.clone(),
            in_cluster: cluster_address,
            external: exposure.and_then(|exposure| exposure.address(Listener::Grpc)),
            node: Some(peer.id),
        };
        Some(Self { address })
    }
}

/// Checks the name of a channel: `[a-z][a-z0-9.-]*`, at most 249 characters (fabric
/// `common/configtx/validator.go`).
pub fn check_channel_name(name: &str) -> Result<(), String> {
    if name.is_empty() {
        return Err("it is empty".to_owned());
    }
    if name.len() > MAX_CHANNEL_NAME_LENGTH {
        return Err(format!(
            "it has {} characters, but Fabric allows at most {MAX_CHANNEL_NAME_LENGTH}",
            name.len()
        ));
    }
    if !name.starts_with(|c: char| c.is_ascii_lowercase())
        || !name.chars().all(is_channel_name_char)
    {
        return Err(
            "it must begin with a lower-case letter and contain only lower-case letters, digits, \
             `.` and `-`"
                .to_owned(),
        );
    }
    Ok(())
}

pub fn is_channel_name_char(c: char) -> bool {
    c.is_ascii_lowercase() || c.is_ascii_digit() || c == '.' || c == '-'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_channel_name_begins_with_a_lower_case_letter() {
        assert!(check_channel_name("my.channel-1").is_ok());
        for wrong in ["", "Ch1", "1ch", "my_channel", "ch/1", &"a".repeat(250)] {
            assert!(check_channel_name(wrong).is_err(), "{wrong}");
        }
    }
}
