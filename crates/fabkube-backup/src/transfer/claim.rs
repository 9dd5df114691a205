//! A store for backups in a volume claim, which fabkube reaches through a helper pod.

use super::retries::is_transient_in_pod;
use super::{Error, helper_script, store_error};
use fabkube_desired::NamespacedName;
use fabkube_kubernetes::{Backoff, Cluster, StatefulSet};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Mutex;

/// How long a helper pod can take to start.
const HELPER_START_TIMEOUT: Duration = Duration::from_secs(600);

/// How long a helper pod lives without a command.
const HELPER_IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// How long to wait until a deleted helper pod is gone.
const DELETE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a command is tried again after lost connections.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);

/// What each script prints last. Busy machines can lose the end of a stream and still report
/// success, and a list of backups that lacks one would free its parts.
const END_MARKER: &[u8] = b"end";

/// The size limit in bytes for a list of files.
const MAX_LIST_BYTES: usize = 128 << 20;

/// How many paths one command gets. They are part of its URL.
const PATHS_PER_COMMAND: usize = 50;

/// An open claim. All paths are relative to its root, which the helper pod has at `/volume`.
pub(super) struct ClaimStore {
    cluster: Cluster,
    /// The StatefulSet whose image and user the helper has.
    stateful_set: StatefulSet,
    claim_name: String,
    /// The current helper pod. It is locked while it is being replaced.
    helper_pod: Mutex<NamespacedName>,
}

impl ClaimStore {
    /// Starts a helper for the claim `claim_name`, which runs like the pods of `stateful_set`.
    pub(super) async fn open(
        cluster: Cluster,
        mut stateful_set: StatefulSet,
        claim_name: &str,
    ) -> Result<Self, Error> {
        // The helper must start even if the node's machine is lost or cannot mount this claim.
        stateful_set.relax_placement();
        let helper = start_helper(&cluster, &stateful_set, claim_name)
            .await
            .map_err(store_error)?;
        Ok(Self {
            cluster,
            stateful_set,
            claim_name: claim_name.to_owned(),
            helper_pod: Mutex::new(helper),
        })
    }

    /// Deletes the helper. If that fails, it ends later.
    pub(super) async fn close(self) {
        let helper = self.helper_pod.into_inner();
        let _ = self
            .cluster
            .delete_helper_pod(&helper, DELETE_TIMEOUT)
            .await;
    }

    /// Runs `attempt` with the helper, until it succeeds, fails permanently, or the time is up.
    /// Unlike [`super::retries::Retries`], this grants no minimum of attempts, because each one
    /// can wait for minutes for a new helper while a node is stopped.
    async fn retry<T>(
        &self,
        attempt: impl AsyncFn(&NamespacedName) -> Result<T, fabkube_kubernetes::Error>,
    ) -> Result<T, Error> {
        // The time limit begins with the first failure, because an attempt can take long.
        let mut backoff = None;
        loop {
            let helper_pod = self.helper_pod.lock().await.clone();
            let error = match attempt(&helper_pod).await {
                Ok(result) => return Ok(result),
                Err(error) => error,
            };

            let backoff = backoff.get_or_insert_with(|| Backoff::new(RETRY_TIMEOUT));
            if !is_transient_in_pod(&error) || !backoff.wait_for_retry().await {
                return Err(store_error(error));
            }
            // An error can be ignored here, because the next attempt then fails too.
            let _ = self.replace_dead_helper().await;
        }
    }

    /// Replaces the helper if it no longer runs commands. It ends while a backup hashes unchanged
    /// files for long, and it can be evicted.
    async fn replace_dead_helper(&self) -> Result<(), fabkube_kubernetes::Error> {
        let cluster = &self.cluster;
        let mut helper = self.helper_pod.lock().await;
        let liveness_probe = helper_script(&helper, "true", &[]);
        let is_dead = cluster.exec(liveness_probe).await.is_err();
        if is_dead {
            cluster.delete_helper_pod(&helper, DELETE_TIMEOUT).await?;
            *helper = start_helper(cluster, &self.stateful_set, &self.claim_name).await?;
        }
        Ok(())
    }

    /// Runs a script that prints at most `max_bytes` and then [`END_MARKER`], and returns those
    /// bytes.
    async fn script_output(
        &self,
        script_text: &'static str,
        arguments: &[&str],
        max_bytes: usize,
    ) -> Result<Vec<u8>, Error> {
        self.retry(async |helper| {
            let script = helper_script(helper, script_text, arguments);
            let mut stream = self.cluster.exec_reader(script).await?;
            let mut bytes = stream.read(max_bytes + END_MARKER.len()).await?;
            stream.finish().await?;
            let is_truncated = !bytes.ends_with(END_MARKER);
            if is_truncated {
                return Err(fabkube_kubernetes::Error::Disconnected(helper.clone()));
            }
            bytes.truncate(bytes.len() - END_MARKER.len());
            Ok(bytes)
        })
        .await
    }

    async fn script_lines(
        &self,
        script_text: &'static str,
        arguments: &[&str],
    ) -> Result<Vec<String>, Error> {
        let output = self
            .script_output(script_text, arguments, MAX_LIST_BYTES)
            .await?;
        Ok(String::from_utf8_lossy(&output)
            .lines()
            .map(str::to_owned)
            .collect())
    }

    /// Writes a file completely or not at all. Like the files that a folder has not finished, the
    /// temporary one has a `#` in its name. Fails if the file is an index, and exists.
    pub(super) async fn put(&self, path: &str, bytes: &[u8]) -> Result<(), Error> {
        // The script writes stdin to `<path>#<process ID>`, checks its size ($2), and renames it to
        // the path ($1). It refuses to replace a file that has the name of an index ($3).
        let script_text = r#"f=/volume/$1; new=$f#$$; umask 007; mkdir -p "${f%/*}"; head -c "$2" >"$new"
            [ "$(wc -c <"$new")" -eq "$2" ] || exit 1
            [ "${f##*/}" != "$3" ] || [ ! -e "$f" ] || { echo "$1 exists" >&2; exit 1; }
            sync "$new"; mv "$new" "$f""#;
        let arguments = &[path, &bytes.len().to_string(), super::INDEX_FILE];
        self.retry(async |helper| {
            let script = helper_script(helper, script_text, arguments);
            let mut stream = self.cluster.exec_writer(script).await?;
            stream.write(bytes).await;
            stream.finish().await
        })
        .await
    }

    /// Reads the first `max_bytes` bytes of a file. `None` if it does not exist. Fails if its
    /// folder cannot be read, because the file would seem to be missing.
    pub(super) async fn get(&self, path: &str, max_bytes: usize) -> Result<Option<Vec<u8>>, Error> {
        let script_text = r#"f=/volume/$1; [ ! -e "${f%/*}" ] || cd "${f%/*}"
            [ ! -e "$f" ] || { head -c "$2" "$f"; printf +; }; printf end"#;
        let arguments = &[path, &max_bytes.to_string()];
        let mut bytes = self
            .script_output(script_text, arguments, max_bytes + 1)
            .await?;
        // The script prints a `+` after the content of an existing file.
        let exists = bytes.pop().is_some();
        Ok(exists.then_some(bytes))
    }

    /// The names of the top-level folders.
    pub(super) async fn folders(&self) -> Result<Vec<String>, Error> {
        let script_text =
            r#"cd /volume; for f in *; do [ ! -d "$f" ] || echo "$f"; done; printf end"#;
        self.script_lines(script_text, &[]).await
    }

    /// The size in bytes of each file below a folder, by path. The folder need not exist.
    pub(super) async fn files(&self, folder: &str) -> Result<BTreeMap<String, u64>, Error> {
        let script_text = r#"cd /volume
            [ ! -e "./$1" ] || find "./$1" ! -type d -exec stat -c '%s %n' {} +; printf end"#;
        Ok(self
            .script_lines(script_text, &[folder])
            .await?
            .into_iter()
            .filter_map(|line| {
                let (size, path) = line.split_once(" ./")?;
                Some((path.to_owned(), size.parse().ok()?))
            })
            .collect())
    }

    /// Deletes files of one folder, or whole folders. A folder that becomes empty is deleted too,
    /// because it would be listed as a backup.
    pub(super) async fn delete(&self, paths: &[String]) -> Result<(), Error> {
        let script_text =
            r#"cd /volume; rm -rf -- "$@"; rmdir "./${1%/*}" 2>/dev/null || true; printf end"#;
        let max_output_bytes = 0;
        for chunk in paths.chunks(PATHS_PER_COMMAND) {
            let arguments: Vec<_> = chunk.iter().map(String::as_str).collect();
            self.script_output(script_text, &arguments, max_output_bytes)
                .await?;
        }
        Ok(())
    }
}

/// Starts a helper that runs like the container with the StatefulSet's volume `data`.
async fn start_helper(
    cluster: &Cluster,
    stateful_set: &StatefulSet,
    claim_name: &str,
) -> Result<NamespacedName, fabkube_kubernetes::Error> {
    // The helper runs like the container that mounts this volume.
    let volume_name = "data";
    cluster
        .start_helper_pod(
            stateful_set,
            volume_name,
            claim_name,
            HELPER_START_TIMEOUT,
            HELPER_IDLE_TIMEOUT,
        )
        .await
}
