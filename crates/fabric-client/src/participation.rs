//! The channel participation API at an orderer's admin port, from Fabric 2.3 on (fabric
//! `orderer/common/channelparticipation/restapi.go`).

use crate::Result;
use crate::endpoint::Endpoint;
use crate::http::Http;
use hyper::Request;
use serde::Deserialize;
use sha2::{Digest, Sha256};

const CHANNELS_PATH: &str = "/participation/v1/channels";

/// A client of the channel participation API at an orderer's admin port. With TLS, the endpoint
/// needs a client certificate.
pub struct Participation {
    http: Http,
}

/// An orderer's role and state in one channel, as the channel participation API reports them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OrdererChannel {
    pub consensus_relation: Relation,
    pub status: ParticipationState,
    /// The number of blocks that the orderer has in the channel.
    pub height: u64,
}

/// Whether an orderer takes part in the consensus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    Consenter,
    /// The orderer is not a consenter, and copies the channel's blocks from the others.
    Follower,
    /// The orderer is not a consenter, and only watches the channel's configuration in case it is
    /// added. This occurs only with a system channel.
    ConfigTracker,
    /// The channel uses Solo or Kafka, which have no consenters.
    Other,
}

/// Whether an orderer serves a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ParticipationState {
    Active,
    /// The orderer is still fetching the blocks up to the one with which it has joined.
    Onboarding,
    Inactive,
    Failed,
}

impl Participation {
    /// Creates a client, which connects at its first call.
    pub fn new(endpoint: Endpoint) -> Self {
        Self {
            http: Http::new(endpoint),
        }
    }

    /// The names of the orderer's channels, including a system channel.
    pub async fn channels(&mut self) -> Result<Vec<String>> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct List {
            system_channel: Option<Entry>,
            // With `deserialize_with`, serde requires the key, although its value can be null.
            #[serde(deserialize_with = "Option::deserialize")]
            channels: Option<Vec<Entry>>,
        }
        #[derive(Deserialize)]
        struct Entry {
            name: String,
        }

        let response = self.http.get(CHANNELS_PATH).await?.error_for_status()?;
        let list: List = response.json()?;
        let mut entries = list.channels.unwrap_or_default();
        if let Some(system_channel) = list.system_channel {
            entries.push(system_channel);
        }
        Ok(entries.into_iter().map(|entry| entry.name).collect())
    }

    /// The orderer's role, state and height in a channel. Fails with [`crate::Error::NotFound`] if
    /// it has not joined the channel.
    pub async fn channel(&mut self, name: &str) -> Result<OrdererChannel> {
        let answer = self.http.get(&format!("{CHANNELS_PATH}/{name}")).await?;
        answer.error_for_status()?.json()
    }

    /// Joins the channel of an encoded config block, or fails with [`crate::Error::AlreadyExists`].
    pub async fn join(&mut self, block: &[u8]) -> Result<OrdererChannel> {
        // The boundary must not occur in the block, and no block contains its own digest.
        let boundary = hex::encode(Sha256::digest(block));
        let head = format!(
            "--{boundary}\r\n\
             Content-Disposition: form-data; name=\"config-block\"; filename=\"config.block\"\r\n\
             \r\n"
        );
        let tail = format!("\r\n--{boundary}--\r\n");

        let request = Request::post(CHANNELS_PATH).header(
            "content-type",
            format!("multipart/form-data; boundary={boundary}"),
        );
        let body = [head.as_bytes(), block, tail.as_bytes()].concat();
        self.http
            .send(request, body)
            .await?
            .error_for_status()?
            .json()
    }

    /// Leaves a channel, and deletes its ledger.
    pub async fn remove(&mut self, name: &str) -> Result<()> {
        let request = Request::delete(format!("{CHANNELS_PATH}/{name}"));
        self.http
            .send(request, Vec::new())
            .await?
            .error_for_status()
            .map(drop)
    }
}
