//! Differences between the peers and orderers of Fabric's releases: data, each line with its
//! source. `versions` has the differences in channel configuration.

use crate::FabricVersion;
use serde::Serialize;

/// The features of one release. Templates read them as `network.features`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Features {
    /// orderer.yaml has `GenesisMethod` and `LedgerType`, as before Fabric 2.0
    /// (`orderer/common/localconfig/config.go`).
    pub has_genesis_method: bool,
    /// Orderers may have a system channel, and start with its genesis block (removed in Fabric
    /// 3.0).
    pub supports_system_channel: bool,
    /// Orderers have an admin port for joining channels.
    pub has_channel_participation: bool,
    /// Sizes of messages can be set (`MaxRecvMsgSize`; in every patch since 2.4.0).
    pub has_message_size_settings: bool,
    /// Orderers support `General.Backoff` and `General.Throttling`.
    pub has_backoff_settings: bool,
    /// Orderers that reach each other at their gRPC port present that port's certificate by
    /// default (2.2.2 and 2.3; `initializeClusterClientConfig` in
    /// `orderer/common/server/main.go`).
    pub cluster_client_defaults_to_server_cert: bool,
    /// Orderers identify Raft consenters by their public key; earlier releases compare every byte
    /// of the TLS certificate (1.4.9 and 2.2.1; `detectSelfID` in
    /// `orderer/consensus/etcdraft/consenter.go`).
    pub raft_matches_by_public_key: bool,
    /// Orderers identify BFT consenters by their public key; earlier releases compare every byte of
    /// the signing certificate (3.1.2; `orderer/consensus/smartbft/consenter.go`).
    pub bft_matches_by_public_key: bool,
    /// Orderers discard a half-written last record of their Raft log. Since 2.5.16 and 3.1.5, etcd
    /// wraps the error that they look for (`createOrReadWAL` in
    /// `orderer/consensus/etcdraft/storage.go`).
    pub repairs_raft_log: bool,
    /// Nodes start although a channel has an expired TLS CA (2.2.6 and 2.4.3; `setupTLSCAs` in
    /// `msp/mspimplsetup.go`).
    pub starts_with_expired_tls_ca: bool,
    /// Orderers serve only 100 block streams by default (`General.Limits`, 3.1.6).
    pub limits_block_streams: bool,
    /// Peers support the chaincode lifecycle with approvals (`_lifecycle`), and external builders.
    pub has_v2_lifecycle: bool,
    /// Peers can list the chaincodes that Fabric 1.4 has instantiated (`lscc`, removed in Fabric
    /// 3.0).
    pub can_list_instantiated_chaincodes: bool,
    /// The peer's image has the builder of chaincode as a service (`images/peer/Dockerfile`,
    /// 2.4.1).
    pub has_ccaas_builder: bool,
    /// Every peer fetches blocks from orderers itself; earlier, an elected peer of each org passed
    /// them on (`core.yaml`, 2.2.0).
    pub every_peer_pulls_blocks: bool,
    /// Peers read `reConnectBackoffThreshold` as a number of nanoseconds, and ignore a duration
    /// such as `10s` (before 1.4.7, and in 2.0; `core/deliverservice`).
    pub reads_backoff_as_nanoseconds: bool,
    /// Peers limit the requests to each service, and can distribute implicit collections (2.1; in
    /// 2.0 only `qscc` has a limit).
    pub has_concurrency_limits: bool,
    /// Peers say which package their org has approved (`queryapproved`, 2.2).
    pub can_query_approved: bool,
    /// Ledgers have snapshots.
    pub has_snapshots: bool,
    /// A stopped peer can leave a channel (`peer node unjoin`, 2.4).
    pub can_unjoin: bool,
    /// `peer node rebuild-dbs` also empties CouchDB.
    pub rebuild_empties_couchdb: bool,
    /// Peers have the gateway service.
    pub has_gateway: bool,
    /// Collections have `memberOnlyWrite` (`core/common/privdata/store.go`, 2.0).
    pub has_member_only_write: bool,
    /// Peers postpone the private data that they have failed to fetch
    /// (`deprioritizedDataReconcilerInterval`, 2.2.1).
    pub postpones_failed_fetches: bool,
    /// Private data can be purged.
    pub can_purge_private_data: bool,
    /// Peers can choose how they fetch blocks (`peer.deliveryclient.policy`), and check the time
    /// of proposals (`TimeWindowCheck`).
    pub has_delivery_policy: bool,
    /// Chaincodes read and write in batches (`chaincode.runtimeParams`).
    pub has_runtime_parameters: bool,
    /// The image `fabric-tools` with all of Fabric's programs is published (until Fabric 3.0).
    pub has_tools_image: bool,
    /// A peer's `/healthz` always checks Docker (`peer/node/start.go` before 2.0).
    pub needs_docker_for_health: bool,
}

impl FabricVersion {
    /// The features of this release.
    pub fn features(self) -> Features {
        let since = |major, minor| self.is_at_least(major, minor);
        let before = |major, minor| !self.is_at_least(major, minor);
        Features {
            has_genesis_method: before(2, 0),
            supports_system_channel: before(3, 0),
            has_channel_participation: since(2, 3),
            has_message_size_settings: since(2, 4),
            has_backoff_settings: since(3, 0),
            cluster_client_defaults_to_server_cert: self >= FabricVersion::new(2, 2, 2),
            raft_matches_by_public_key: self >= FabricVersion::new(2, 2, 1)
                || (before(2, 0) && self >= FabricVersion::new(1, 4, 9)),
            bft_matches_by_public_key: self >= FabricVersion::new(3, 1, 2),
            repairs_raft_log: self < FabricVersion::new(2, 5, 16)
                || (since(3, 0) && self < FabricVersion::new(3, 1, 5)),
            starts_with_expired_tls_ca: self >= FabricVersion::new(2, 4, 3)
                || (before(2, 3) && self >= FabricVersion::new(2, 2, 6)),
            limits_block_streams: self >= FabricVersion::new(3, 1, 6),
            has_v2_lifecycle: since(2, 0),
            can_list_instantiated_chaincodes: before(3, 0),
            has_ccaas_builder: self >= FabricVersion::new(2, 4, 1),
            every_peer_pulls_blocks: since(2, 2),
            reads_backoff_as_nanoseconds: self < FabricVersion::new(1, 4, 7)
                || (since(2, 0) && before(2, 1)),
            has_concurrency_limits: since(2, 1),
            can_query_approved: since(2, 2),
            has_snapshots: since(2, 3),
            can_unjoin: since(2, 4),
            rebuild_empties_couchdb: since(2, 2),
            has_gateway: since(2, 4),
            has_member_only_write: since(2, 0),
            postpones_failed_fetches: self >= FabricVersion::new(2, 2, 1),
            can_purge_private_data: since(2, 5),
            has_delivery_policy: since(3, 0),
            has_runtime_parameters: since(3, 1),
            has_tools_image: before(3, 0),
            needs_docker_for_health: before(2, 0),
        }
    }

    /// The tag of fabric-ca's image, which has its own versions: for Fabric 1.4 the last of the
    /// same line, for all others the newest, which works with every Fabric (fabric-ca
    /// `CHANGELOG.md`).
    pub fn fabric_ca_tag(self) -> &'static str {
        if self.major < 2 { "1.4.9" } else { "1.5.21" }
    }

    /// Whether the release's peers can run the programs of the k8s builder. These are built on
    /// Ubuntu 24.04 and need glibc 2.34; peers have it since 2.5.11, which uses Ubuntu 22.04
    /// (`UBUNTU_VER` in the `Makefile`).
    pub fn runs_k8s_builder(self) -> bool {
        self >= FabricVersion::new(2, 5, 11)
    }

    /// The version of the base images of Fabric 1.4 (`BASEIMAGE_RELEASE` in the `Makefile`).
    pub fn base_image_version(self) -> &'static str {
        match (self.major, self.patch) {
            (1, ..=6) => "0.4.18",
            (1, 7) => "0.4.20",
            (1, 8 | 9) => "0.4.21",
            _ => "0.4.22",
        }
    }

    /// The tag of Docker's image for the release's peers: older than 29, and much older for peers
    /// before 2.4.1.
    pub fn docker_tag(self) -> &'static str {
        if self.features().has_ccaas_builder {
            "28.5.1-dind"
        } else {
            "20.10.24-dind"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn features_are_limited_to_their_release_ranges() {
        let of = |version: &str| version.parse::<FabricVersion>().unwrap().features();
        assert!(
            of("1.4").has_genesis_method
                && !of("1.4").has_channel_participation
                && of("1.4").needs_docker_for_health
        );
        assert!(
            !of("2.2").has_channel_participation
                && of("2.2").every_peer_pulls_blocks
                && of("2.3.3").has_channel_participation
        );
        assert!(
            !of("2.2.1").cluster_client_defaults_to_server_cert
                && of("2.2").cluster_client_defaults_to_server_cert
        );
        assert!(
            ["1.4.9", "1.4.12", "2.2.1", "3.0.0"]
                .iter()
                .all(|version| of(version).raft_matches_by_public_key)
        );
        assert!(
            !["1.4.8", "2.0.0", "2.1.1", "2.2.0"]
                .iter()
                .any(|version| of(version).raft_matches_by_public_key)
        );
        assert!(!of("3.1.1").bft_matches_by_public_key && of("3.1.2").bft_matches_by_public_key);
        assert!(of("2.5.15").repairs_raft_log && !of("2.5.16").repairs_raft_log);
        assert!(of("3.1.4").repairs_raft_log && !of("3.1.5").repairs_raft_log);
        assert!(!of("2.4.0").has_ccaas_builder && of("2.4.1").has_ccaas_builder);
        assert!(of("2.5").supports_system_channel && !of("3.1").supports_system_channel);
        assert!(!of("3.0.0").has_runtime_parameters && of("3.1.0").has_runtime_parameters);
    }

    #[test]
    fn docker_version_is_compatible_with_the_peer() {
        let tag = |version: &str| version.parse::<FabricVersion>().unwrap().docker_tag();
        assert_eq!([tag("1.4"), tag("2.4.0")], ["20.10.24-dind"; 2]);
        assert_eq!(
            [tag("2.4.1"), tag("2.5.14"), tag("3.1")],
            ["28.5.1-dind"; 3]
        );
    }
}
