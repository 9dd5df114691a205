//! Saves and restores folders with the scripts that run in pods, which need Linux.

use super::super::shell::{Connection, NodeState, SHELL_SCRIPT, Shell};
use super::super::unpack::UNPACK_SCRIPT;
use super::super::volume::VolumeCopy;
use super::*;
use crate::plan::PART_SIZE;
use futures_util::TryStreamExt;
use std::io::Read;
use std::path::Path;
use std::process::{Child, Stdio};

/// A [`SHELL_SCRIPT`] on this machine.
struct LocalShell {
    process: Child,
    /// How many more bytes arrive before the connection is lost.
    remaining: usize,
}

impl Connection for LocalShell {
    async fn send(&mut self, requests: &[u8]) -> Result<(), Error> {
        let input = self.process.stdin.as_mut().unwrap();
        input.write_all(requests).map_err(parts::internal_error)
    }

    async fn receive(&mut self, size: usize) -> Result<Vec<u8>, Error> {
        let lost = || parts::internal_error("lost");
        self.remaining = self.remaining.checked_sub(size).ok_or_else(lost)?;
        let mut bytes = vec![0; size];
        let output = self.process.stdout.as_mut().unwrap();
        output
            .read_exact(&mut bytes)
            .map_err(parts::internal_error)?;
        Ok(bytes)
    }
}

fn start(text: &str, arguments: &[&str]) -> Child {
    let mut command = fabkube_fs::process::command("sh");
    command.args(["-ec", text, "sh"]).args(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    command.spawn().unwrap()
}

/// Starts a shell in a volume, and gives it `prelude`, which can replace programs with functions.
async fn shell(volume: &Path, prelude: &str) -> Shell<LocalShell> {
    let mut shell = LocalShell {
        process: start(SHELL_SCRIPT, &[volume.to_str().unwrap()]),
        remaining: usize::MAX,
    };
    shell.send(format!("{prelude}\n").as_bytes()).await.unwrap();
    Shell(shell)
}

/// A prelude with which all files have changed long ago.
const LATER: &str = "date() { echo 9999999999//; }";

/// Runs a script in a folder, and returns its output.
fn sh(folder: &Path, text: &str) -> String {
    let process = start(&format!(r#"cd "$1"; {text}"#), &[folder.to_str().unwrap()]);
    let output = process.wait_with_output().unwrap();
    assert!(output.status.success(), "{text}");
    output.stdout.escape_ascii().to_string()
}

/// Describes all that a restore must bring back.
fn content(folder: &Path) -> String {
    sh(
        folder,
        "{ find . -type f -exec sha256sum {} + -exec stat -c '%a %Y %n' {} +
           find . -mindepth 1 -type d -exec stat -c '%a %n' {} +
           find . -type l -exec readlink {} ';'; } | LC_ALL=C sort",
    )
}

/// Finishes a copy, and checks that a restore gives the content of `volume`.
async fn finish_and_restore(
    fixture: &Fixture,
    pool: &Pool<'_>,
    mut copy: VolumeCopy,
    volume: &Path,
) {
    let saved = copy
        .finish(&mut shell(volume, LATER).await, pool, &())
        .await;
    commit(pool, "one", saved.unwrap()).await.unwrap();
    assert_eq!(fixture.verify("one").await, Ok(()));

    let store = &fixture.store;
    let index = store.open_index("one").await.unwrap();
    let restored = tempfile::tempdir().unwrap();
    let archives = store
        .split_into_archives(&index, &index.volumes[0].content)
        .await;
    for archive in archives.unwrap() {
        let bytes = archive.read(store, &index).try_concat().await.unwrap();
        assert_eq!(bytes.len() as u64, archive.size());
        let folder = restored.path().to_str().unwrap();
        let mut tar = start(UNPACK_SCRIPT, &[folder, &bytes.len().to_string()]);
        tar.stdin.as_ref().unwrap().write_all(&bytes).unwrap();
        assert!(tar.wait().unwrap().success());
    }
    sh(volume, "rm fabkube-series-*");
    assert_eq!(content(restored.path()), content(volume));
}

#[tokio::test]
async fn a_restore_gives_the_volume_as_it_was_when_its_node_stopped() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    let volume = volume.path();
    sh(
        volume,
        r#"long=$(printf %0120d 0); mkdir -m 770 empty $long; echo long >$long/$long; ln -s ../$long link
        echo odd >"$(printf "a 'b'\n\$(c)|\\201\\377\\\\")"; chmod 400 a*; : >nothing; : >fabkube-series-1
        for file in appended truncated overwritten replaced deleted; do echo $file >$file; done
        touch -t 200001010000 overwritten replaced"#,
    );
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    let running = &mut shell(volume, LATER).await;
    let first = copy
        .copy_changed_files(running, NodeState::Running, &pool, &())
        .await;
    assert_eq!(first.unwrap(), 57);
    let second = copy
        .copy_changed_files(running, NodeState::Running, &pool, &())
        .await;
    assert_eq!(second.unwrap(), 0);

    // Only the ctime shows that `overwritten` has changed, and BusyBox may have it in seconds.
    sh(
        volume,
        "sleep 1; echo more >>appended; printf trunc >truncated; rm deleted; echo new >new
        echo OVERWRITTEN 1<>overwritten; echo REPLACED >next; mv next replaced
        touch -t 200001010000 overwritten replaced",
    );
    finish_and_restore(&fixture, &pool, copy, volume).await;
}

#[tokio::test]
async fn a_volume_keeps_its_id_until_it_is_emptied_or_replaced() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    let store = &fixture.store;
    let ids_after = async |name: &str, claim_uid: &str, script: &str| {
        sh(volume.path(), script);
        let pool = begin(store, name, origin(store, "fabric", claim_uid)).await;
        let content = VolumeCopy::new(data_claim())
            .finish(&mut shell(volume.path(), LATER).await, &pool, &())
            .await
            .unwrap();
        commit(&pool, name, content).await.unwrap().volume_ids
    };

    let empty = "rm -rf ledgersData; mkdir -p ledgersData/chains";
    let first = ids_after("first", "a", empty).await;
    assert_eq!(ids_after("grown", "a", "echo >block").await, first);
    assert_ne!(ids_after("cloned", "b", "true").await, first);
    assert_ne!(ids_after("emptied", "a", empty).await, first);
}

#[tokio::test]
async fn a_file_that_has_changed_recently_is_read_again() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    sh(volume.path(), "echo recent >file");
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    for prelude in ["", LATER] {
        let shell = &mut shell(volume.path(), prelude).await;
        let read = copy
            .copy_changed_files(shell, NodeState::Running, &pool, &())
            .await;
        assert_eq!(read.unwrap(), 7);
    }
}

#[tokio::test]
async fn a_file_that_cannot_be_read_fails_only_when_its_node_is_stopped() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    sh(volume.path(), "echo unreadable >file");
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    let broken = format!("{LATER}; dd() {{ printf un; false; }}");
    let broken = &mut shell(volume.path(), &broken).await;
    let running = copy
        .copy_changed_files(broken, NodeState::Running, &pool, &())
        .await;
    running.unwrap();
    let stopped = copy.finish(broken, &pool, &()).await.unwrap_err();
    assert!(stopped.to_string().contains("`./file` in `data` cannot be"));

    let unlisted = &mut shell(volume.path(), "find() { false; }").await;
    copy.finish(unlisted, &pool, &()).await.unwrap_err();
    finish_and_restore(&fixture, &pool, copy, volume.path()).await;
}

#[tokio::test]
async fn only_parts_that_the_pool_lacks_are_transferred() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    let volume = volume.path();
    let zeros = format!("head -c {} /dev/zero >blocks", 2 * PART_SIZE + 1);
    sh(volume, &zeros);
    // A backup that fails leaves its parts.
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    let first = &mut shell(volume, LATER).await;
    first.0.remaining = PART_SIZE + 1000;
    copy.copy_changed_files(first, NodeState::Running, &pool, &())
        .await
        .unwrap();

    sh(volume, "echo appended >>blocks");
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    let second = &mut shell(volume, LATER).await;
    second.0.remaining = 1000;
    copy.copy_changed_files(second, NodeState::Running, &pool, &())
        .await
        .unwrap();
    finish_and_restore(&fixture, &pool, copy, volume).await;
}

#[tokio::test]
async fn a_copy_continues_after_a_lost_connection() {
    let (fixture, volume) = (Fixture::new(), tempfile::tempdir().unwrap());
    let volume = volume.path();
    sh(volume, "for n in $(seq 40); do printf %01000d $n >$n; done");
    let pool = fixture.pool().await;
    let mut copy = VolumeCopy::new(data_claim());
    let lost = &mut shell(volume, LATER).await;
    lost.0.remaining = 42_000;
    let first = copy
        .copy_changed_files(lost, NodeState::Running, &pool, &())
        .await;
    first.unwrap_err();

    let again = &mut shell(volume, LATER).await;
    let rest = copy
        .copy_changed_files(again, NodeState::Running, &pool, &())
        .await;
    assert_eq!(rest.unwrap(), 8_000);
    finish_and_restore(&fixture, &pool, copy, volume).await;
}
