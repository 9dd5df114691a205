//! Looks into the volumes of running peers, for the few plans that could lose private data.

use super::private_store;
use crate::controller::NetworkClient;
use fabkube_kubernetes::{Cluster, Error, Script};
use fabkube_network::{Paths, Role};
use fabkube_pipeline::desired::NamespacedName;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::observed::PrivateStore;
use fabkube_reconcile::{Observed, Plan, PlanInput, plan, retry};
use std::collections::BTreeMap;
use tokio::time::{Instant, sleep};

/// A script that prints the channels whose blocks purge private data. `$1` is the peer's volume.
pub const FIND_PURGES_SCRIPT: &str = concat!(
    include_str!("../../../../../templates/peer/_purges.sh"),
    r#"purged_channels "$1/ledgersData/chains/chains""#
);

/// A script that prints a tar archive of the private data on the volume `$1`, if that has at most
/// `$2` KiB. LevelDB only appends to its journal, of which any beginning is valid, so tar may find
/// that file changed. Any other change adds a file or extends the manifest, and fails the script.
const PACK_SCRIPT: &str = r#"cd "$1/ledgersData/pvtdataStore"
    [ "$(du -sk . | cut -f 1)" -le "$2" ] || { echo "its store is too large to read" >&2; exit 1; }
    state() { ls; wc -c MANIFEST-*; }
    before=$(state); tar -c -f - CURRENT MANIFEST-* [0-9]* 2>/dev/null || [ $? = 1 ]
    [ "$before" = "$(state)" ] || { echo "its store keeps changing" >&2; exit 1; }"#;

/// The size of the largest store that is read. It takes twice as much memory.
const MAX_STORE_KIB: u32 = 1 << 20;

/// The number of bytes that must arrive before a stream counts as stalled.
const CHUNK_BYTES: usize = 1 << 20;

const COPY_ATTEMPTS: usize = 3;

/// How many times longer than it took to read them the stores are reused while a run only waits.
const REUSE_FACTOR: u32 = 10;

/// What earlier observations of this run have found in the volumes of peers.
#[derive(Default)]
pub(in crate::controller) struct PrivateDataCache {
    stores: BTreeMap<NamespacedName, PrivateStore>,
    stores_expire_at: Option<Instant>,
    /// The channels with a purge, by peer. A peer searches its blocks again before it rebuilds.
    purged_channels: BTreeMap<NamespacedName, Vec<String>>,
}

impl NetworkClient {
    /// Fills [`Observed::private_data`] with what a plan of the rest of `observed` needs.
    pub(super) async fn add_private_data(&self, observed: &mut Observed) -> Result<(), Error> {
        // Agents may not run programs in pods.
        if self.scope().is_agent() {
            return Ok(());
        }
        let Some(input) = &self.plan_input else {
            return Ok(());
        };
        observed.private_data.time = self.cluster.now().unix_timestamp();
        self.add_purged_channels(observed).await?;

        let mut cache = self.private_data_cache.take();
        let mut are_stores_usable = false;
        if !cache.stores.is_empty() && cache.stores_expire_at > Some(Instant::now()) {
            for (peer, store) in std::mem::take(&mut cache.stores) {
                observed.private_data.stores.insert(peer, Ok(store));
            }
            // Old stores are good enough to keep waiting, but not to change anything.
            let plan = self.add_unread_stores(input, observed).await;
            are_stores_usable = !plan.ready_steps().any(Step::is_change);
        }
        if !are_stores_usable {
            let started_at = Instant::now();
            observed.private_data.stores.clear();
            self.add_unread_stores(input, observed).await;
            cache.stores_expire_at = Some(Instant::now() + started_at.elapsed() * REUSE_FACTOR);
        }

        cache.stores = observed
            .private_data
            .stores
            .iter()
            .filter_map(|(peer, store)| Some((peer.clone(), store.clone().ok()?)))
            .collect();
        self.private_data_cache.replace(cache);
        Ok(())
    }

    /// Reads the stores that the plan asks for, one at a time to save memory. It asks for the
    /// holders first, so the others are not read too early to have the newest data. Returns
    /// the plan with these stores.
    async fn add_unread_stores(&self, input: &PlanInput, observed: &mut Observed) -> Plan {
        loop {
            let plan = plan(input, observed);
            if plan.unread_stores.is_empty() {
                return plan;
            }
            for peer in plan.unread_stores {
                let is_stopped = observed
                    .workloads
                    .get(&peer)
                    .is_some_and(|workload| !workload.pods.iter().any(|pod| pod.is_running));
                let store = if is_stopped {
                    Err("it does not run".to_owned())
                } else {
                    self.node_backend.read_private_store(self, &peer).await
                };
                observed.private_data.stores.insert(peer, store);
            }
        }
    }

    async fn add_purged_channels(&self, observed: &mut Observed) -> Result<(), Error> {
        for peer in self.scope().managed_nodes() {
            let cache = &self.private_data_cache;
            let is_searched = cache.borrow().purged_channels.contains_key(&peer.key);
            if !is_searched && observed.awaits_risky_rebuild(&self.desired, peer) {
                let channels = self.purged_channels(&peer.key).await?;
                let purged_channels = &mut cache.borrow_mut().purged_channels;
                purged_channels.insert(peer.key.clone(), channels);
            }
        }
        let cache = self.private_data_cache.borrow();
        observed
            .private_data
            .purged_channels
            .clone_from(&cache.purged_channels);
        Ok(())
    }

    /// The channels in which the blocks of a running peer purge private data.
    pub async fn purged_channels(&self, peer: &NamespacedName) -> Result<Vec<String>, Error> {
        let output = run_in_peer(&self.cluster, peer, FIND_PURGES_SCRIPT).await?;
        let output = String::from_utf8_lossy(&output);
        Ok(output.lines().map(str::to_owned).collect())
    }
}

/// Copies the private data of a running peer into memory, and notes which transactions it has.
pub(in crate::controller) async fn read_store(
    cluster: &Cluster,
    peer: &NamespacedName,
) -> Result<PrivateStore, String> {
    let mut reason = String::new();
    for _ in 0..COPY_ATTEMPTS {
        let store = match run_in_peer(cluster, peer, PACK_SCRIPT).await {
            Ok(archive) => private_store::read(archive),
            Err(Error::NotFound(_)) => return Err("it does not run".to_owned()),
            Err(error) => Err(error.into()),
        };
        match store {
            Ok(store) => return Ok(store),
            Err(error) => reason = error.to_string(),
        }
        sleep(retry::MIN_DELAY).await;
    }
    Err(reason)
}

/// Runs a script of this file in a peer's container, and returns its output.
async fn run_in_peer(
    cluster: &Cluster,
    peer: &NamespacedName,
    text: &'static str,
) -> Result<Vec<u8>, Error> {
    let script = Script {
        pod: &NamespacedName::new(&peer.namespace, &format!("{peer}-0")),
        container: Role::Peer.as_str(),
        text,
        arguments: &[Paths::STANDARD.peer_data, &MAX_STORE_KIB.to_string()],
    };
    let mut stream = cluster.exec_reader(script).await?;
    let output = stream.read_to_end(CHUNK_BYTES).await?;
    stream.finish().await?;
    Ok(output)
}
