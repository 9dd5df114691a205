//! The scenario's steps for channels, blocks, snapshots and the operations port.

use super::{ADMINS, Anybody, CHANNEL, ORDERER, PEERS, Scenario, USERS, store};
use fabric_client::deliver::BlockPosition;
use fabric_client::operations::OperationsClient;
use fabric_client::orderer::OrdererClient;
use fabric_client::participation::Participation;
use fabric_client::peer::PeerClient;
use fabric_proto::common::Envelope;
use prost::Message;
use std::sync::Arc;

impl Scenario<'_> {
    fn participation(&self) -> Participation {
        Participation::new(self.endpoint(ORDERER, "admin", "Admin@example"))
    }

    /// Returns the genesis block.
    pub(super) async fn create_channel(&self) -> Vec<u8> {
        let orderer = self.orderer(ADMINS[0]);
        if self.is_legacy() {
            let creation = Envelope::decode(&*self.file("signed.tx")).unwrap();
            orderer.broadcast(&creation).await.unwrap();
        } else {
            let block = self.file("channel-artifacts/mychannel.block");
            let mut admin = self.participation();
            self.check(admin.channels().await, "Ok([])");
            self.check(admin.channel(CHANNEL).await, "Err(NotFound");
            self.check(admin.join(b"no block").await, "Err(Refused");
            let active =
                "Ok(OrdererChannel { consensus_relation: Consenter, status: Active, height: 1 })";
            self.check(admin.join(&block).await, active);
            self.check(admin.join(&block).await, "Err(AlreadyExists");
            self.check(admin.channel(CHANNEL).await, active);
            self.check(admin.channels().await, r#"Ok(["mychannel"])"#);
        }
        let first = async || orderer.blocks(CHANNEL).get(BlockPosition::Number(0)).await;
        self.until(first, "Ok").await.to_bytes()
    }

    pub(super) async fn join_peers(&self, block: &[u8]) {
        let peer = self.admin(0);
        self.check(peer.channels().await, "Ok([])");
        self.check(peer.height(CHANNEL).await, "Err(NotFound");
        self.check(peer.config(CHANNEL).await, "Err(NotFound");
        self.check(peer.endorsers(CHANNEL, "store").await, "Err(Denied");
        self.check(
            self.endorsed(&store("get a"), USERS[0], &PEERS).await,
            if self.is_legacy() {
                "Err(Denied"
            } else {
                "Err(NotFound"
            },
        );
        self.check(
            self.peer(PEERS[0], USERS[0]).join(block).await,
            "Err(Denied",
        );
        self.check(peer.join(b"no block").await, "Err(Refused");
        peer.join(block).await.unwrap();
        self.admin(1).join(block).await.unwrap();
        self.check(peer.join(block).await, "Err(AlreadyExists");
        self.check(peer.channels().await, r#"Ok(["mychannel"])"#);
        self.check(
            self.peer(PEERS[0], ADMINS[1]).channels().await,
            "Err(Denied",
        );
        self.check(peer.height(CHANNEL).await, "Ok(1)");
        let config = peer.config(CHANNEL).await.unwrap();
        self.check(
            config.channel_group.unwrap().groups.keys(),
            r#"["Application", "Orderer"]"#,
        );
    }

    pub(super) async fn read_blocks(&self) {
        let peer = self.admin(0);
        let orderer = self.orderer(USERS[0]);
        for channel in [CHANNEL, "other"] {
            for blocks in [peer.blocks(channel), orderer.blocks(channel)] {
                self.check(blocks.get(BlockPosition::Number(9)).await, "Err(NotFound");
            }
        }
        let [peer, orderer] = [PEERS[0], ORDERER].map(|node| self.endpoint(node, "grpc", USERS[0]));
        let peer = PeerClient::new(peer, Arc::new(Anybody));
        let orderer = OrdererClient::new(orderer, Arc::new(Anybody));
        for blocks in [peer.blocks(CHANNEL), orderer.blocks(CHANNEL)] {
            self.check(blocks.get(BlockPosition::Newest).await, "Err(Denied");
        }
    }

    pub(super) async fn operations(&self) {
        let mut peer = OperationsClient::new(self.endpoint(PEERS[0], "operations", ADMINS[0]));
        self.check(peer.version().await, &format!("Ok({:?})", self.version));
        self.check(peer.failed_checks().await, "Ok([])");
        self.check(
            peer.metrics().await.unwrap().heights(),
            r#"{"mychannel": 1}"#,
        );
        if !self.is_legacy() {
            let raft = async || {
                let orderer = self.endpoint(ORDERER, "operations", "Admin@example");
                let metrics = OperationsClient::new(orderer).metrics().await.unwrap();
                Ok((
                    metrics.leadership()[CHANNEL],
                    metrics.active_consenters()[CHANNEL],
                ))
            };
            self.until(raft, "Ok((true, 1))").await;
        }
    }

    pub(super) async fn snapshots(&self) {
        let peer = self.admin(0);
        let user = self.peer(PEERS[0], USERS[0]);
        self.check(user.request_snapshot(CHANNEL, 99).await, "Err(Denied");
        self.check(peer.request_snapshot("other", 99).await, "Err(NotFound");
        self.check(peer.request_snapshot(CHANNEL, 1).await, "Err(Refused");
        self.check(peer.request_snapshot(CHANNEL, 99).await, "Ok");
        self.check(
            peer.request_snapshot(CHANNEL, 99).await,
            "Err(AlreadyExists",
        );
        let height = peer.height(CHANNEL).await.unwrap();
        self.check(peer.request_snapshot(CHANNEL, 0).await, "Ok");
        self.until(async || peer.pending_snapshots(CHANNEL).await, "Ok([99])")
            .await;
        self.check(peer.request_snapshot(CHANNEL, 0).await, "Err(AlreadyExists");

        let new = self.peer("org1-peer1", ADMINS[0]);
        let path = self.real.map(|nodes| nodes.snapshot(PEERS[0], height - 1));
        self.check(new.join_by_snapshot("/missing").await, "Err(Refused");
        self.check(new.join_by_snapshot(&path.unwrap_or_default()).await, "Ok");
        self.until(async || new.is_joining_by_snapshot().await, "Ok(false)")
            .await;
        assert_eq!(new.height(CHANNEL).await, Ok(height));
        self.check(new.config(CHANNEL).await.map(drop), "Ok");
        self.check(
            new.blocks(CHANNEL).get(BlockPosition::Number(0)).await,
            "Err(NotFound",
        );
        // The new peer does not have the package.
        self.check(
            self.endorsed(&store("get a"), USERS[0], &["org1-peer1"])
                .await,
            "Err(NotFound",
        );
    }

    pub(super) async fn take_down(&self) {
        let peer = self.peer(PEERS[0], USERS[0]);
        let proposal = store("put a late").sign(&*self.signer(USERS[0])).unwrap();
        let late = peer.prepare_transaction(&proposal).await.unwrap();
        self.check(self.participation().remove("other").await, "Err(NotFound");
        self.check(self.participation().remove(CHANNEL).await, "Ok");
        self.until(async || self.participation().channels().await, "Ok([])")
            .await;
        self.check(
            self.orderer(USERS[0]).broadcast(&late.envelope).await,
            "Err(NotFound",
        );
        self.check(peer.submit(&late).await, "Err(NotFound");

        self.real.inspect(|nodes| nodes.stop(ORDERER));
        self.check(peer.submit(&late).await, "Err(Unavailable");
        self.real.inspect(|nodes| nodes.stop(PEERS[1]));
        let error = peer.prepare_transaction(&proposal).await.unwrap_err();
        // Gossip may already have noticed that the peer is down.
        if !matches!(error, fabric_client::Error::NoEndorsers(_)) {
            self.check(error, "Unavailable");
        }
    }
}
