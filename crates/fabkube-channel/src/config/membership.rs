//! Who takes part in a running channel.

use super::addresses::endpoints_by_orderer_org;
use super::consensus::{OrdererType, consenters, orderer_type};
use super::orgs::{all_orgs, msp_id_of, msp_of};
use fabkube_crypto::{MspFolder, Revocations, key_fingerprint};
use fabkube_network::{HostPort, Role};
use fabric_proto::configtx::{Config, ConfigGroup};
use fabric_proto::peer::AnchorPeers;
use std::collections::{BTreeMap, BTreeSet};

/// The consenters and the peer organizations in a channel's configuration.
#[derive(Clone, Debug, Default)]
pub struct Membership {
    /// The channel's consensus type.
    pub consensus: OrdererType,
    /// The fingerprint of each consenter's TLS key; empty if its certificate is invalid.
    pub consenter_keys: Vec<String>,
    /// The addresses at which peers dial the orderers, by MSP ID.
    pub orderer_endpoints: BTreeMap<String, Vec<HostPort>>,
    /// The number of anchor peers, by MSP ID.
    pub anchor_peer_counts: BTreeMap<String, usize>,
    /// The certificates that each member has revoked, as [`Revocations::revoked_cert_names`] names
    /// them, by MSP ID.
    pub revoked_certs: BTreeMap<String, BTreeSet<String>>,
}

impl Membership {
    /// Reads the membership from a channel's configuration. Missing and invalid values count as
    /// empty.
    pub fn from_config(config: &Config) -> Self {
        config
            .channel_group
            .as_ref()
            .map(Self::from_group)
            .unwrap_or_default()
    }

    /// Reads the membership from the root group of a configuration.
    pub(crate) fn from_group(root: &ConfigGroup) -> Self {
        let consenter_keys = consenters(root)
            .into_iter()
            .map(|consenter| key_fingerprint(&consenter.server_tls_cert).unwrap_or_default())
            .collect();
        let anchor_peer_counts = root
            .subgroups_at(&["Application"])
            .values()
            .filter_map(|org| {
                let value: AnchorPeers = org.value("AnchorPeers").unwrap_or_default();
                Some((msp_id_of(org)?, value.anchor_peers.len()))
            })
            .collect();
        let revoked_certs = all_orgs(root)
            .filter_map(msp_of)
            .map(|msp| {
                let revocations = Revocations::from_msp(&MspFolder::from_channel_msp(&msp));
                (msp.name, revocations.revoked_cert_names().collect())
            })
            .collect();

        Self {
            consensus: orderer_type(root).unwrap_or_default(),
            consenter_keys,
            orderer_endpoints: endpoints_by_orderer_org(root),
            anchor_peer_counts,
            revoked_certs,
        }
    }

    /// Whether the consensus is Raft.
    pub fn is_raft(&self) -> bool {
        self.consensus == OrdererType::Raft
    }

    /// Whether the consensus is Kafka.
    pub fn is_kafka(&self) -> bool {
        self.consensus == OrdererType::Kafka
    }

    /// Whether the consensus is BFT.
    pub fn is_bft(&self) -> bool {
        self.consensus == OrdererType::Bft
    }

    /// How many blocks a working node may lack. A BFT consenter notices a gap only from two blocks
    /// on (SmartBFT `internal/bft/heartbeatmonitor.go`).
    pub fn tolerated_lag(&self, role: Role) -> u64 {
        u64::from(self.is_bft() && role == Role::Orderer)
    }

    /// Whether the channel is ordered without consenters.
    pub fn is_solo_or_kafka(&self) -> bool {
        self.quorum().is_none()
    }

    /// How many consenters must agree; `None` for Solo and Kafka.
    pub fn quorum(&self) -> Option<usize> {
        self.quorum_for_size(self.consenter_keys.len())
    }

    /// How many consenters must agree if the channel has `count` of them; `None` for Solo and
    /// Kafka.
    pub fn quorum_for_size(&self, count: usize) -> Option<usize> {
        match self.consensus {
            OrdererType::Raft => Some(raft_quorum(count)),
            OrdererType::Bft => Some(bft_quorum(count)),
            _ => None,
        }
    }
}

/// How many of this number of Raft consenters must agree: a majority.
pub fn raft_quorum(consenters: usize) -> usize {
    consenters / 2 + 1
}

/// How many of this number of BFT consenters must agree (fabric `common/policies/bft.go`,
/// ComputeBFTQuorum).
pub fn bft_quorum(consenters: usize) -> usize {
    (consenters + consenters.saturating_sub(1) / 3 + 1).div_ceil(2)
}
