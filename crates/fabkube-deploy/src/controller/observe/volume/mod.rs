//! Reads the volume of a peer: which private data it has, and whether a purge forbids a rebuild.

mod copy;
mod entries;
mod leveldb;
#[cfg(test)]
mod tests;

use crate::controller::NetworkClient;
use fabkube_desired::NamespacedName;
use fabkube_kubernetes::{Cluster, Error, Script, Stream};
use fabkube_network::{Paths, Role};
use fabkube_reconcile::observed::{PrivateLedger, PrivateStore, StoreError};
use tokio::io::AsyncRead;

// Both scripts run until their input ends, because Kubernetes can lose the last output of a process
// that has ended. An answer begins with its size in `SIZE_BYTES` characters.

/// A script that answers each line, a path below `ledgersData` on the volume `$1`, with the names in
/// that folder or the content of that file. An open file stays readable when the peer deletes it.
const SEND_FILES_SCRIPT: &str = r#"cd "$1/ledgersData"; export LC_ALL=C
    while read -r path; do
        if [ -d "$path" ]; then
            names=$(ls "$path"); printf '%20d%s' ${#names} "$names"
        elif { size=$(wc -c <"$path") && command exec 3<"$path"; } 2>/dev/null; then
            printf '%20d' $size; [ $size = 0 ] || head -c $size <&3
        elif [ -e "$path" ]; then
            echo "cannot read $path" >&2; exit 1
        else
            printf '%20s' none
        fi
    done"#;

/// A script that answers with the purges on the volume `$1`. If it then gets a line, it notes for
/// `templates/peer/_start.sh` that these are harmless.
const FIND_PURGES_SCRIPT: &str = concat!(
    include_str!("../../../../../../templates/peer/_purges.sh"),
    r#"purges=$(purged_channels "$1/ledgersData/chains/chains"); printf '%20d%s' ${#purges} "$purges"
    if read -r _; then echo "$purges" >"$1/harmless-purges"; fi"#
);

const SIZE_BYTES: usize = 20;

/// The number of bytes that must arrive before a stream counts as stalled.
const CHUNK_BYTES: usize = 1 << 20;

/// The data volume of a peer, and the container that mounts it.
pub struct PeerVolume {
    pub pod: NamespacedName,
    pub container: &'static str,
    /// Where the container mounts the volume.
    pub path: &'static str,
}

/// What follows a search for purges.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum AfterSearch {
    Nothing,
    /// The peer may rebuild its databases at its next start, unless a purge forbids that.
    Rebuild,
}

/// The parts of a peer's store that have arrived, and need not be fetched again.
#[derive(Default)]
pub(in crate::controller) struct ArrivedTables(copy::Tables);

impl PeerVolume {
    /// The volume as the running peer sees it.
    pub fn in_pod_of(peer: &NamespacedName) -> Self {
        Self {
            pod: NamespacedName::new(&peer.namespace, &format!("{peer}-0")),
            container: Role::Peer.as_str(),
            path: Paths::STANDARD.peer_data,
        }
    }

    /// Finds out which private data the peer has. Writes nothing, in the pod or on this machine.
    pub(in crate::controller) async fn read_store(
        &self,
        cluster: &Cluster,
        tables: &mut ArrivedTables,
    ) -> Result<PrivateStore, StoreError> {
        self.read_store_up_to(copy::MAX_STORE_BYTES, cluster, tables)
            .await
    }

    /// Finds out which private data a stopped peer has. Its store may have any size, because it does
    /// not change meanwhile, and `repair` can keep only a store that it has read.
    pub async fn read_stopped_store(&self, cluster: &Cluster) -> Result<PrivateStore, StoreError> {
        self.read_store_up_to(u64::MAX, cluster, &mut ArrivedTables::default())
            .await
    }

    async fn read_store_up_to(
        &self,
        max_bytes: u64,
        cluster: &Cluster,
        tables: &mut ArrivedTables,
    ) -> Result<PrivateStore, StoreError> {
        copy::retry_while_changing(&mut tables.0, async |tables| {
            let mut stream = match cluster.exec_duplex(self.script(SEND_FILES_SCRIPT)).await {
                Err(Error::NotFound(_)) => return Err("it does not run".to_owned()),
                stream => stream.map_err(|error| error.to_string())?,
            };
            let fetch = async |path: String| {
                // If the script has ended, reading says why.
                stream.write(format!("{path}\n").as_bytes()).await;
                read_answer(&mut stream)
                    .await
                    .map_err(|error| error.to_string())
            };
            copy::copy_store(fetch, tables, max_bytes).await
        })
        .await
    }

    fn script(&self, text: &'static str) -> Script<'_> {
        Script {
            pod: &self.pod,
            container: self.container,
            text,
            arguments: std::slice::from_ref(&self.path),
        }
    }
}

impl NetworkClient {
    /// The channels in which a purge of private data forbids a peer to rebuild its databases. Fails
    /// if its blocks cannot be searched.
    pub async fn purged_channels(
        &self,
        volume: &PeerVolume,
        after_search: AfterSearch,
    ) -> Result<Vec<String>, Error> {
        // Older releases have no purges, and the `grep` of their images cannot search for them.
        if !self.desired.version.features().can_purge_private_data {
            return Ok(Vec::new());
        }
        let cluster = &self.cluster;
        let mut search = cluster
            .exec_duplex(volume.script(FIND_PURGES_SCRIPT))
            .await?;
        let Some(purges) = read_answer(&mut search).await? else {
            return Err(Error::Disconnected(volume.pod.clone()));
        };
        let mut channels: Vec<_> = String::from_utf8_lossy(&purges)
            .lines()
            .filter_map(|line| line.split(' ').next().map(str::to_owned))
            .collect();
        if channels.is_empty() {
            return Ok(channels);
        }

        if let Ok(store) = volume
            .read_store(cluster, &mut ArrivedTables::default())
            .await
        {
            channels.retain(|name| {
                !store
                    .get(name)
                    .is_some_and(PrivateLedger::has_only_foreign_purges)
            });
        }
        if channels.is_empty() && after_search == AfterSearch::Rebuild {
            search.write(b"\n").await;
            search.finish().await?;
        }
        Ok(channels)
    }
}

/// Reads the next answer of a script; `None` if it has no size.
async fn read_answer(
    stream: &mut Stream<'_, impl AsyncRead + Unpin>,
) -> Result<Option<Vec<u8>>, Error> {
    let header = read_exactly(stream, SIZE_BYTES).await?;
    match String::from_utf8_lossy(&header).trim().parse() {
        Ok(size) => Ok(Some(read_exactly(stream, size).await?)),
        Err(_) => Ok(None),
    }
}

async fn read_exactly(
    stream: &mut Stream<'_, impl AsyncRead + Unpin>,
    size: usize,
) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    while bytes.len() < size {
        let chunk = stream.read(CHUNK_BYTES.min(size - bytes.len())).await?;
        if chunk.is_empty() {
            return Err(stream.wait_for_error().await);
        }
        bytes.extend(chunk);
    }
    Ok(bytes)
}
