//! Joins a peer to a channel with a snapshot of another peer.

use super::{Error, Executor, done};
use crate::cluster::Script;
use crate::live::ledger::{POLL_PERIOD, at};
use fabkube_generate::desired::Node;
use fabkube_model::network::{Paths, Role};

impl Executor<'_> {
    pub(super) async fn join_by_snapshot(
        &self,
        node: &Node,
        source: &Node,
        channel: &str,
    ) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let peer = self.live.own_peer(node).map_err(at(node))?;
        let wait_for_import = async || {
            while peer.is_joining_by_snapshot().await.map_err(at(node))? {
                tokio::time::sleep(POLL_PERIOD).await;
            }
            let channels = peer.channels().await.map_err(at(node))?;
            Ok::<_, Error>(channels.iter().any(|joined| joined == channel))
        };

        let (pod, copy) = (
            &node.pod(),
            &*format!("{}/snapshots/import", Paths::STANDARD.peer_data),
        );
        // A killed run may have started it.
        if !wait_for_import().await? {
            let snapshot = self.snapshot(source, channel).await?;
            let from = Script {
                pod: &source.pod(),
                container: Role::Peer.as_str(),
                text: r#"tar -c -C "$1" ."#,
                arguments: &[&snapshot],
            };
            let text = r#"rm -rf "$1"; mkdir -p "$1"; tar -x -m -C "$1""#;
            cluster
                .pipe(
                    from,
                    Script {
                        pod,
                        container: Role::Peer.as_str(),
                        text,
                        arguments: &[copy],
                    },
                )
                .await?;

            done(node, peer.join_by_snapshot(copy).await)?;
            if !wait_for_import().await? {
                let reason = "it could not import the snapshot; its log says why".to_owned();
                return Err(at(node)(fabric_client::Error::Refused(reason)).into());
            }
        }
        let text = r#"rm -rf "$1""#;
        Ok(cluster
            .exec(Script {
                pod,
                container: Role::Peer.as_str(),
                text,
                arguments: &[copy],
            })
            .await
            .map(drop)?)
    }

    /// Makes a snapshot of the newest block, and returns its folder. It stays there, because a peer
    /// makes no second one of the same block.
    async fn snapshot(&self, source: &Node, channel: &str) -> Result<String, Error> {
        let peer = self.live.own_peer(source).map_err(at(source))?;
        done(source, peer.request_snapshot(channel, 0).await)?;
        // Users can request snapshots of future blocks.
        let height = peer.height(channel).await.map_err(at(source))?;
        while (peer
            .pending_snapshots(channel)
            .await
            .map_err(at(source))?
            .iter())
        .any(|pending| *pending <= height)
        {
            tokio::time::sleep(POLL_PERIOD).await;
        }

        let folder = format!(
            "{}/snapshots/completed/{channel}",
            Paths::STANDARD.peer_data
        );
        let list = Script {
            pod: &source.pod(),
            container: Role::Peer.as_str(),
            text: r#"ls "$1""#,
            arguments: &[&folder],
        };
        let names = self.live.cluster.exec(list).await?;
        let newest = names
            .lines()
            .filter_map(|name| name.parse::<u64>().ok())
            .max();
        let missing = || fabric_client::Error::NotFound(format!("`{folder}` has no snapshot"));
        Ok(format!(
            "{folder}/{}",
            newest.ok_or_else(missing).map_err(at(source))?
        ))
    }
}
