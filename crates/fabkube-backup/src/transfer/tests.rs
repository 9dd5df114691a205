//! Tests of a store with backups. Their volumes are folders, and their scripts run on this machine.

use super::origin::Origin;
use super::pool::{Pool, part_path};
use super::*;
use crate::plan::{BackupIndex, Entry, EntryKind, KeyedHash, SavedVolume, VolumeContent};
use fabkube_crypto::BackupKey;
use fabkube_desired::NamespacedName;
use fabkube_fs::testing::{self, plain_path};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use std::fs;
use std::io::Write;
use std::path::PathBuf;
use tempfile::TempDir;

mod sharing;
mod salvage;
#[cfg(target_os = "linux")]
mod volumes;

/// A store in a temporary folder.
struct Fixture {
    dir: TempDir,
    store: BackupStore,
}

fn store_with_new_key(dir: &TempDir) -> BackupStore {
    let mut store = BackupStore::open_folder(&plain_path(dir.path())).unwrap();
    store.key = Some(BackupKey::random());
    store
}

/// Completes a backup of one volume, whose parts `pool` has.
async fn commit(pool: &Pool<'_>, name: &str, content: VolumeContent) -> Result<BackupIndex, Error> {
    let mut index = BackupIndex {
        name: name.to_owned(),
        volumes: vec![SavedVolume {
            content,
            ..SavedVolume::default()
        }],
        ..BackupIndex::default()
    };
    pool.commit(&mut index).await?;
    Ok(index)
}

/// Adds a volume to a pool. It has one file for each of the `texts`.
async fn add_volume(pool: &Pool<'_>, texts: &[&str]) -> VolumeContent {
    let mut lines = String::new();
    for text in texts {
        let id = pool.add(text.as_bytes().into()).await.unwrap();
        pool.record_needed([id].iter());
        let file = Entry {
            path: format!("./{text}").into(),
            mode: 0o600,
            modified: 0,
            size: text.len() as u64,
            kind: EntryKind::File(vec![id]),
        };
        lines += &file.to_line();
    }
    let list = vec![pool.add(lines.into()).await.unwrap()];
    pool.record_needed(list.iter());
    VolumeContent {
        size: 0,
        file_list_parts: list,
    }
}

fn data_claim() -> NamespacedName {
    NamespacedName::new("fabric", "data")
}

/// The origin of a run in the cluster whose claim `data` has this UID.
fn origin(store: &BackupStore, network: &str, claim_uid: &str) -> Origin {
    let key = store.key.as_ref().unwrap();
    Origin {
        pool_id: KeyedHash::for_pool(key, network),
        claims: [(
            KeyedHash::for_claim(key, &data_claim()),
            claim_uid.to_owned(),
        )]
        .into(),
    }
}

fn production(store: &BackupStore) -> Origin {
    origin(store, "fabric", "production")
}

async fn begin<'a>(store: &'a BackupStore, name: &str, origin: Origin) -> Pool<'a> {
    store.put_origin(name, &origin).await.unwrap();
    let pool = Pool::open(store, origin).await.unwrap();
    pool.record_volume(&data_claim(), "token");
    pool
}

async fn save(store: &BackupStore, name: &str, texts: &[&str]) -> Result<BackupIndex, Error> {
    let pool = begin(store, name, production(store)).await;
    commit(&pool, name, add_volume(&pool, texts).await).await
}

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let store = store_with_new_key(&dir);
        Self { dir, store }
    }

    fn key(&self) -> &BackupKey {
        self.store.key.as_ref().unwrap()
    }

    async fn save(&self, name: &str, texts: &[&str]) {
        save(&self.store, name, texts).await.unwrap();
    }

    async fn pool(&self) -> Pool<'_> {
        Pool::open(&self.store, production(&self.store))
            .await
            .unwrap()
    }

    /// Applies `keep: 1` in production, and returns the names of the deleted backups.
    async fn prune(&self) -> Vec<String> {
        let here = production(&self.store);
        self.store.prune("daily-", 1, &here).await.unwrap().deleted
    }

    async fn free(&self) -> Result<(), Error> {
        self.store.free_unused_parts(&production(&self.store)).await
    }

    async fn verify(&self, name: &str) -> Result<(), String> {
        let verify = async {
            self.store
                .verify(&self.store.open_index(name).await?, &())
                .await
        };
        verify.await.map_err(|error| error.to_string())
    }

    /// The file of the part with this text.
    fn part(&self, text: &str) -> PathBuf {
        let pool = KeyedHash::for_pool(self.key(), "fabric");
        let id = parts::part_id(text.as_bytes(), self.key());
        self.dir.path().join(part_path(pool, id))
    }

    fn index(&self, name: &str) -> PathBuf {
        self.dir.path().join(name).join(INDEX_FILE)
    }
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

#[tokio::test]
async fn a_wrong_part_is_refused_until_the_next_backup_writes_it_again() {
    let fixture = Fixture::new();
    fixture.save("monday", &["old"]).await;
    fixture.save("friday", &["one", "two"]).await;
    let read = |text| testing::read(&fixture.part(text)).unwrap();
    let one = read("one");
    let mut changed = one.clone();
    // This byte is in the padding.
    changed[one.len() - 100] ^= 1;
    let right_guess = fixture.key().encrypt(&gzip("one"), Vec::new()).unwrap();
    let attacks = [
        ("changed", Some(changed)),
        ("extended", Some([&one[..], b"!"].concat())),
        ("emptied", Some(Vec::new())),
        ("swapped", Some(read("two"))),
        ("replayed", Some(read("old"))),
        ("guessed", Some(right_guess)),
        ("missing", None),
    ];
    for (attack, file) in attacks {
        for text in ["one", "two"] {
            match &file {
                Some(file) => testing::write(&fixture.part(text), file).unwrap(),
                None => fs::remove_file(fixture.part(text)).unwrap(),
            }
        }
        let refusal = fixture.verify("friday").await.unwrap_err();
        assert!(refusal.contains("is damaged"), "{attack}: {refusal}");

        fixture.save(attack, &["one", "two"]).await;
        assert_eq!(fixture.verify(attack).await, Ok(()));
        assert_eq!(fixture.verify("friday").await, Ok(()));
    }

    let pool = fixture.pool().await;
    add_volume(&pool, &["one", "two"]).await;
    assert_eq!(pool.bytes_written(), 0);
}

#[tokio::test]
async fn after_any_damage_the_next_backup_reuses_no_damaged_part() {
    let fixture = Fixture::new();
    fixture.save("monday", &["old"]).await;
    fixture.save("friday", &["new"]).await;
    for text in ["old", "new"] {
        let size = testing::read(&fixture.part(text)).unwrap().len();
        testing::write(&fixture.part(text), &vec![0; size]).unwrap();
    }
    fixture.verify("monday").await.unwrap_err();
    fixture.save("sunday", &["new"]).await;
    assert_eq!(fixture.verify("sunday").await, Ok(()));
}

#[cfg(unix)]
#[tokio::test]
async fn an_unreadable_part_is_flagged_as_damaged() {
    let fixture = Fixture::new();
    fixture.save("monday", &["one"]).await;
    // Nobody can open a socket, not even root. The part's path is too long to bind it there.
    let socket = fixture.dir.path().join("socket");
    std::os::unix::net::UnixListener::bind(&socket).unwrap();
    let part = fixture.part("one");
    fs::rename(socket, &part).unwrap();
    let refusal = fixture.verify("monday").await.unwrap_err();
    assert!(refusal.contains("cannot be read"), "{refusal}");
    assert!(part.with_extension("").with_extension("damaged").exists());
}

#[tokio::test]
async fn a_store_sees_neither_the_content_nor_its_exact_size() {
    let fixture = Fixture::new();
    fixture.save("monday", &["a", "a-longer-secret"]).await;
    for text in ["a", "a-longer-secret"] {
        let file = testing::read(&fixture.part(text)).unwrap();
        assert!(file.starts_with(b"age-encryption") && file.len() > 4096);
    }
    assert_ne!(
        fixture.part("a").file_name(),
        Fixture::new().part("a").file_name()
    );
}

#[tokio::test]
async fn only_unused_parts_of_the_own_network_and_key_are_freed() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    fixture.save("monday", &["old", "shared"]).await;
    fixture.save("friday", &["shared"]).await;
    let other_key = store_with_new_key(&fixture.dir);
    save(&other_key, "theirs", &["old"]).await.unwrap();
    let other_network = begin(store, "other", origin(store, "other", "other")).await;
    let under_way = add_volume(&other_network, &["old"]).await;
    let unfinished = fixture.part("old").with_extension("age#1");
    testing::write(&unfinished, b"half").unwrap();

    store.delete_backup("monday").await.unwrap();
    fixture.free().await.unwrap();
    assert!(!fixture.part("old").exists() && !unfinished.exists());
    assert_eq!(fixture.verify("friday").await, Ok(()));
    let theirs = other_key.open_index("theirs").await.unwrap();
    other_key.verify(&theirs, &()).await.unwrap();
    commit(&other_network, "other", under_way).await.unwrap();
}

#[tokio::test]
async fn nothing_is_freed_while_an_index_cannot_be_authenticated() {
    let fixture = Fixture::new();
    fixture.save("monday", &["needed"]).await;
    let path = fixture.index("monday");
    let index: serde_json::Value = serde_json::from_slice(&testing::read(&path).unwrap()).unwrap();
    let with = |field: &str, value| {
        let mut index = index.clone();
        index[field] = value;
        index.to_string()
    };
    for text in [
        String::new(),
        with("parts", json!([])),
        with("pool", json!(KeyedHash::default())),
        with("key", json!("age1other")),
        with("format", json!(2)),
        with("format", json!(3)),
        with("format", json!(5)),
        with("summary", json!(null)),
        with(
            "summary",
            json!({"volumes": {}, "isMarked": true, "fileSizes": []}),
        ),
    ] {
        testing::write(&path, text.as_bytes()).unwrap();
        assert!(fixture.free().await.is_err(), "{text}");
        assert!(fixture.part("needed").exists());
    }
}

#[tokio::test]
async fn a_backup_fails_if_a_part_vanishes_meanwhile() {
    let fixture = Fixture::new();
    let pool = fixture.pool().await;
    let content = add_volume(&pool, &["expired"]).await;
    fs::remove_file(fixture.part("expired")).unwrap();
    commit(&pool, "monday", content).await.unwrap_err();
    assert!(!fixture.index("monday").exists());
}

#[tokio::test]
async fn index_needs_the_hmac_key_and_its_own_name() {
    let fixture = Fixture::new();
    let refusal = async |name| fixture.verify(name).await.unwrap_err();

    let mut forger = store_with_new_key(&fixture.dir);
    save(&forger, "other", &["a"]).await.unwrap();
    assert!(refusal("other").await.contains("not encrypted for"));

    forger.key = BackupKey::for_writing(fixture.key().recipient().as_bytes(), b"guessed");
    save(&forger, "forged", &["a"]).await.unwrap();
    assert!(refusal("forged").await.ends_with("forged index"));
    // Like the CronJob, the forger can write a backup, but not read it.
    forger.open_index("forged").await.unwrap_err();

    fixture.save("monday", &["a"]).await;
    let root = fixture.dir.path();
    fs::rename(root.join("monday"), root.join("friday")).unwrap();
    assert!(refusal("friday").await.ends_with("saved as `monday`"));
}

#[tokio::test]
async fn a_backup_is_not_overwritten() {
    let fixture = Fixture::new();
    fixture.save("monday", &["a"]).await;
    assert!(save(&fixture.store, "monday", &["b"]).await.is_err());
}

#[tokio::test]
async fn retention_counts_only_complete_backups_with_the_prefix() {
    let fixture = Fixture::new();
    for name in ["daily-0", "daily-1", "daily-2", "before-upgrade"] {
        fixture.save(name, &["a"]).await;
    }
    let store = &fixture.store;
    begin(store, "daily-3", production(store)).await;
    testing::write(&fixture.index("daily-0"), b"damaged").unwrap();

    let deleted = fixture.prune().await;
    assert_eq!(deleted, ["daily-3", "daily-1"]);
    assert_eq!(
        store.backup_names().await.unwrap(),
        ["before-upgrade", "daily-0", "daily-2"]
    );
}

#[tokio::test]
async fn a_backup_of_another_format_is_refused_and_keeps_all_parts_until_it_is_deleted() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    let file = json!({
        "format": 3, "key": fixture.key().recipient(), "name": "daily-0", "checksum": "", "index": "",
    });
    store
        .put("daily-0/index.json", file.to_string().into())
        .await
        .unwrap();
    assert!(
        fixture
            .verify("daily-0")
            .await
            .unwrap_err()
            .contains("has format 3")
    );

    fixture.save("daily-1", &["old"]).await;
    fixture.save("daily-2", &["new"]).await;
    assert_eq!(fixture.prune().await, ["daily-1"]);
    fixture.free().await.unwrap_err();
    assert!(fixture.part("old").exists());

    store.delete_backup("daily-0").await.unwrap();
    fixture.free().await.unwrap();
    assert!(!fixture.part("old").exists());
}
