//! Ledger snapshots, from Fabric 2.3 on. All calls need an administrator.

use crate::Result;
use crate::peer::{NO_CHANNEL, PeerClient};
use crate::proposal::Invocation;
use fabric_proto::common::Envelope;
use fabric_proto::rpc::peer::{
    JoinBySnapshotStatus, QueryPendingSnapshotsResponse, SnapshotRequest,
};
use fabric_proto::signer::{signature_header, signed_envelope};

impl PeerClient {
    /// Requests a snapshot after the block with this number; 0 means the newest block.
    pub async fn request_snapshot(&self, channel: &str, block: u64) -> Result<()> {
        let request = self.snapshot_request(channel, block)?;
        self.grpc.call("/protos.Snapshot/Generate", request).await
    }

    /// The block numbers of requested snapshots that are not complete yet.
    pub async fn pending_snapshots(&self, channel: &str) -> Result<Vec<u64>> {
        let request = self.snapshot_request(channel, 0)?;
        let method = "/protos.Snapshot/QueryPendings";
        let answer: QueryPendingSnapshotsResponse = self.grpc.call(method, request).await?;
        Ok(answer.block_numbers)
    }

    /// Starts to join a channel from a snapshot, which is a folder on the peer's own disk.
    pub async fn join_by_snapshot(&self, path: &str) -> Result<()> {
        let call = Invocation::new(
            NO_CHANNEL,
            "cscc",
            &[b"JoinChainBySnapshot", path.as_bytes()],
        );
        self.call_system_chaincode(call).await.map(drop)
    }

    /// Whether the peer is still importing a snapshot to join a channel.
    pub async fn is_joining_by_snapshot(&self) -> Result<bool> {
        // Without an argument, old peers do not say that they lack this function.
        let call = Invocation::new(NO_CHANNEL, "cscc", &[b"JoinBySnapshotStatus", b""]);
        Ok(self.query::<JoinBySnapshotStatus>(call).await?.in_progress)
    }

    fn snapshot_request(&self, channel: &str, block_number: u64) -> Result<Envelope> {
        let request = SnapshotRequest {
            signature_header: Some(signature_header(&*self.signer)),
            channel_id: channel.to_owned(),
            block_number,
        };
        Ok(signed_envelope(&*self.signer, &request)?)
    }
}
