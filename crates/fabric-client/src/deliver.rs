//! Blocks from peers and orderers.

use crate::grpc::{self, Grpc};
use crate::{Error, Result};
use fabric_proto::block::{BlockHashes, ValidationCode};
use fabric_proto::common::{Block, ChannelHeader, Empty, Header, Payload};
use fabric_proto::error::required;
use fabric_proto::rpc::blocks::{DeliverResponse, SeekInfo, SeekPosition, SeekSpecified};
use fabric_proto::signer::{Signer, channel_header, signature_header, signed_envelope};
use futures_util::stream::{self, BoxStream};
use prost::Message;
use std::sync::Arc;
use tonic::Streaming;

/// `HeaderType.DELIVER_SEEK_INFO`.
const HEADER_TYPE_SEEK: i32 = 5;
/// The `SeekInfo.SeekBehavior` that waits for a block that does not exist yet.
const BLOCK_UNTIL_READY: i32 = 0;
const FAIL_IF_NOT_READY: i32 = 1;
/// The `SeekInfo.SeekErrorResponse` with which orderers also answer while they have no leader.
const BEST_EFFORT: i32 = 1;
const STRICT: i32 = 0;
/// The `SeekInfo.SeekContentType` that asks for a block with its data. Nodes before Fabric 3 always
/// send the whole block.
const WHOLE_BLOCK: i32 = 0;
const WITHOUT_DATA: i32 = 1;

/// Which block of a channel to fetch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BlockPosition {
    Newest,
    Number(u64),
    /// The latest config block.
    Config,
}

/// Where a transaction was committed, and whether it is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    /// The number of the block that contains the transaction.
    pub block: u64,
    pub code: ValidationCode,
}

/// A client that fetches the blocks of one channel from one peer or orderer.
pub struct BlockStream {
    pub(crate) grpc: Grpc,
    pub(crate) signer: Arc<dyn Signer>,
    pub(crate) method: &'static str,
    pub(crate) channel: String,
}

impl BlockStream {
    /// Fetches one block. Fails with [`Error::NotFound`] if the node lacks the block or the
    /// channel.
    pub async fn get(&self, position: BlockPosition) -> Result<Block> {
        let newest_position = SeekPosition {
            newest: Some(Empty {}),
            specified: None,
        };
        let call = async {
            let seek_position = match position {
                BlockPosition::Newest => newest_position,
                BlockPosition::Number(number) => position_of_block(number),
                BlockPosition::Config => {
                    let newest_block = self.fetch_block(seek_single_block(newest_position)).await?;
                    position_of_block(newest_block.last_config_number()?)
                }
            };
            self.fetch_block(seek_single_block(seek_position)).await
        };
        self.grpc.run_with_timeout(call).await
    }

    /// Fetches the hashes of one block. Fails with [`Error::NotFound`] if the node lacks the block
    /// or the channel.
    pub async fn hashes(&self, number: u64) -> Result<BlockHashes> {
        let seek = SeekInfo {
            content_type: WITHOUT_DATA,
            ..seek_single_block(position_of_block(number))
        };
        Ok(self
            .grpc
            .run_with_timeout(self.fetch_block(seek))
            .await?
            .hashes())
    }

    /// Streams all blocks from `first_block` on, and waits for new ones. The stream ends only with
    /// an error, which is [`Error::Timeout`] if no block arrives within the endpoint's timeout.
    pub fn follow(&self, first_block: u64) -> BoxStream<'_, Result<Block>> {
        Box::pin(stream::try_unfold(None, move |responses| {
            self.grpc.run_with_timeout(async move {
                let mut responses = match responses {
                    Some(responses) => responses,
                    None => self.seek_from(first_block).await?,
                };
                let block = required(next_deliver_response(&mut responses).await?.block, "block")?;
                Ok(Some((block, Some(responses))))
            })
        }))
    }

    /// Waits until a transaction appears in the filtered blocks from `first_block` on, and returns
    /// its block and validation code. Fails with [`Error::Timeout`] if it does not appear in time.
    pub(crate) async fn wait_for_transaction(
        &self,
        transaction_id: &str,
        first_block: u64,
    ) -> Result<Commit> {
        let find_commit = async {
            let mut responses = self.seek_from(first_block).await?;
            loop {
                let response = next_deliver_response(&mut responses).await?;
                let block = required(response.filtered_block, "block")?;
                let transaction = block
                    .filtered_transactions
                    .iter()
                    .find(|transaction| transaction.txid == transaction_id);
                if let Some(transaction) = transaction {
                    return Ok(Commit {
                        block: block.number,
                        code: ValidationCode(transaction.tx_validation_code),
                    });
                }
            }
        };
        self.grpc.run_with_timeout(find_commit).await
    }

    /// Whether the node serves the channel. Orderers stop when they have lost their Raft leader or
    /// their Kafka brokers.
    pub async fn is_served(&self) -> Result<bool> {
        let seek = SeekInfo {
            error_response: STRICT,
            ..seek_single_block(position_of_block(0))
        };
        match self.grpc.run_with_timeout(self.fetch_block(seek)).await {
            Err(Error::Unavailable(_)) => Ok(false),
            Err(error) => Err(error),
            Ok(_) => Ok(true),
        }
    }

    async fn fetch_block(&self, seek: SeekInfo) -> Result<Block> {
        let mut responses = self.seek(seek).await?;
        let response = next_deliver_response(&mut responses).await?;
        Ok(required(response.block, "block")?)
    }

    async fn seek_from(&self, first_block: u64) -> Result<Streaming<DeliverResponse>> {
        self.seek(SeekInfo {
            stop: Some(position_of_block(u64::MAX)),
            behavior: BLOCK_UNTIL_READY,
            ..seek_single_block(position_of_block(first_block))
        })
        .await
    }

    async fn seek(&self, seek_info: SeekInfo) -> Result<Streaming<DeliverResponse>> {
        let seek_header = ChannelHeader {
            tls_cert_hash: self.grpc.endpoint.certificate_hash(),
            ..channel_header(HEADER_TYPE_SEEK, &self.channel)
        };
        let payload = Payload {
            header: Some(Header {
                channel_header: seek_header.encode_to_vec(),
                signature_header: signature_header(&*self.signer).encode_to_vec(),
            }),
            data: seek_info.encode_to_vec(),
        };
        self.grpc
            .open_stream(self.method, signed_envelope(&*self.signer, &payload)?)
            .await
    }
}

fn seek_single_block(position: SeekPosition) -> SeekInfo {
    SeekInfo {
        start: Some(position.clone()),
        stop: Some(position),
        behavior: FAIL_IF_NOT_READY,
        error_response: BEST_EFFORT,
        content_type: WHOLE_BLOCK,
    }
}

fn position_of_block(number: u64) -> SeekPosition {
    SeekPosition {
        newest: None,
        specified: Some(SeekSpecified { number }),
    }
}

async fn next_deliver_response(
    responses: &mut Streaming<DeliverResponse>,
) -> Result<DeliverResponse> {
    let response = grpc::next_response(responses).await?;
    match response.status {
        Some(status) => Err(Error::from_status(status, "")),
        None => Ok(response),
    }
}
