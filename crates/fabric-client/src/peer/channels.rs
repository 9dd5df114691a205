//! The system chaincodes for channels (`cscc`) and ledgers (`qscc`).

use crate::deliver::BlockPosition;
use crate::peer::{NO_CHANNEL, PeerClient};
use crate::proposal::Invocation;
use crate::{Error, Result};
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use fabric_proto::rpc::peer::{BlockchainInfo, ChannelQueryResponse};

impl PeerClient {
    /// The names of the channels that the peer has joined.
    pub async fn channels(&self) -> Result<Vec<String>> {
        let call = Invocation::new(NO_CHANNEL, "cscc", &[b"GetChannels"]);
        let ChannelQueryResponse { channels } = self.query(call).await?;
        Ok(channels
            .into_iter()
            .map(|channel| channel.channel_id)
            .collect())
    }

    /// Joins the channel of an encoded genesis block, or fails with [`Error::AlreadyExists`]. Needs
    /// an administrator.
    pub async fn join(&self, block: &[u8]) -> Result<()> {
        let call = Invocation::new(NO_CHANNEL, "cscc", &[b"JoinChain", block]);
        self.call_system_chaincode(call).await.map(drop)
    }

    /// The number of blocks that the peer has in a channel. Fails with [`Error::NotFound`] if it
    /// has not joined the channel.
    pub async fn height(&self, channel: &str) -> Result<u64> {
        let call = Invocation::new(NO_CHANNEL, "qscc", &[b"GetChainInfo", channel.as_bytes()]);
        Ok(self.query::<BlockchainInfo>(call).await?.height)
    }

    /// The block with the first transaction that has this ID, or [`Error::NotFound`].
    pub async fn block_with_transaction(&self, channel: &str, id: &str) -> Result<Block> {
        let arguments = [b"GetBlockByTxID", channel.as_bytes(), id.as_bytes()];
        self.query(Invocation::new(channel, "qscc", &arguments))
            .await
    }

    /// The current configuration of a channel, even if the peer has started from a snapshot.
    pub async fn config(&self, channel: &str) -> Result<Config> {
        let call = Invocation::new(
            NO_CHANNEL,
            "cscc",
            &[b"GetChannelConfig", channel.as_bytes()],
        );
        match self.query(call).await {
            // Peers before Fabric 2.3 lack this function.
            Err(Error::Unsupported(_)) => {
                let config_block = self.blocks(channel).get(BlockPosition::Config).await?;
                Ok(config_block.config()?)
            }
            result => result,
        }
    }
}
