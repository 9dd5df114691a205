use super::SEND_FILES_SCRIPT;
use super::copy::{Tables, copy_store, retry_while_changing};
use fabkube_reconcile::observed::{
    CollectionId, PrivateLedger, PrivateStore, StoreError, TransactionPlace, Writes,
};
use fabric_proto::ledger::{CollectionPvtReadWriteSet, KvMetadataWrite, KvRwSet, KvWrite};
use prost::Message;
use rusty_leveldb::{DB, Options};
use std::collections::BTreeMap;
use std::path::Path;

const FOLDER: &str = "/pvtdataStore";

/// The files below `ledgersData`, by path. A folder is a file with its names.
type Files = BTreeMap<String, Vec<u8>>;

/// A store that another implementation of LevelDB writes, with compressed tables.
struct Peer {
    database: DB,
    options: Options,
}

impl Peer {
    fn new() -> Self {
        let options = Options {
            compressor: 1,
            ..rusty_leveldb::in_memory()
        };
        let database = DB::open(FOLDER, options.clone()).unwrap();
        let mut peer = Self { database, options };
        peer.put(b"one\0\x01", b"\xac\x02");
        peer
    }

    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.database.put(key, value).unwrap();
    }

    /// Stores a transaction that writes the keys `written`, and the policies of the keys `guarded`.
    fn commit(&mut self, channel: &str, block: u8, written: &[&str], guarded: &[&str]) {
        let write = |key: &&str| KvWrite {
            key: (*key).to_owned(),
            value: b"secret".repeat(9),
            is_delete: false,
        };
        let guard = |key: &&str| KvMetadataWrite {
            key: (*key).to_owned(),
            entries: Vec::new(),
        };
        let set = KvRwSet {
            writes: written.iter().map(write).collect(),
            metadata_writes: guarded.iter().map(guard).collect(),
            ..KvRwSet::default()
        };
        let data = CollectionPvtReadWriteSet {
            collection_name: "prices".to_owned(),
            rwset: set.encode_to_vec(),
        };
        let key = [channel.as_bytes(), &[0, 2, 1, block, 0], b"cc\0prices"].concat();
        self.put(&key, &data.encode_to_vec());
    }

    /// Moves the journal into a table, and merges the tables that have keys of this channel.
    fn compact(&mut self, channel: &str) {
        let end = format!("{channel}z");
        self.database
            .compact_range(channel.as_bytes(), end.as_bytes())
            .unwrap();
    }

    fn files(&mut self) -> Files {
        self.database.flush().unwrap();
        let env = &self.options.env;
        let mut files = Files::from([("chains/chains".to_owned(), b"one\ntwo".to_vec())]);
        for name in env.children(Path::new(FOLDER)).unwrap() {
            let mut file = env
                .open_sequential_file(&Path::new(FOLDER).join(&name))
                .unwrap();
            let name = name.to_str().unwrap();
            let content = files.entry(format!("pvtdataStore/{name}")).or_default();
            file.read_to_end(content).unwrap();
            let names = files.entry("pvtdataStore".to_owned()).or_default();
            names.extend(format!("{name}\n").bytes());
        }
        files
    }
}

async fn read(files: &Files) -> Result<PrivateStore, String> {
    copy_store(
        async |path| Ok(files.get(&path).cloned()),
        &mut Tables::new(),
        u64::MAX,
    )
    .await
}

fn place(block: u64, index: u64) -> TransactionPlace {
    TransactionPlace { block, index }
}

fn has_extension(path: &str, extension: &str) -> bool {
    Path::new(path)
        .extension()
        .is_some_and(|found| found == extension)
}

#[tokio::test]
async fn a_store_shows_which_transactions_it_has_and_lacks() {
    let mut peer = Peer::new();
    let first_bit = b"\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x01";
    peer.put(b"one\0a", b"\x09");
    peer.put(b"one\0dcc\0deals", b"");
    peer.put(
        b"one\0\x04\x07\xf8cc\0prices",
        b"\0\0\0\0\0\0\0\x42\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02",
    );
    peer.put(
        b"one\0\x08\x06\xfe\xffcc\0prices",
        b"\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0\x04",
    );
    peer.put(b"one\0\x05cc\0deals\0\x07\xfa", first_bit);
    let fetched_key = b"one\0\x04\x07\xf7cc\0prices";
    peer.put(fetched_key, first_bit);
    peer.commit("one", 11, &["a", "b"], &["a"]);
    peer.commit("one", 12, &[], &["a"]);
    peer.compact("one");
    peer.database.delete(fetched_key).unwrap();
    // This record of the journal has several parts.
    peer.commit("one", 13, &["a"; 1000], &["b"]);

    let prices = CollectionId::new("cc", "prices");
    let deals = CollectionId::new("cc", "deals");
    let held = [
        (place(11, 0), Writes::Values),
        (place(12, 0), Writes::NoValues),
        (place(13, 0), Writes::ValuesAndOtherPolicies),
    ];
    let expected = PrivateLedger {
        height: 301,
        snapshot_height: 10,
        held: [(prices.clone(), held.into())].into(),
        missing: [
            (prices, [place(7, 0), place(7, 65), place(256, 2)].into()),
            (deals.clone(), [place(5, 0)].into()),
        ]
        .into(),
        purged: [deals].into(),
    };
    let store = read(&peer.files()).await.unwrap();
    assert_eq!(store["one"], expected);
    assert_eq!(store["two"], PrivateLedger::default());

    assert!(store["one"].has_only_foreign_purges() && !store["two"].has_only_foreign_purges());
    peer.put(b"one\0dcc\0prices", b"");
    assert!(!read(&peer.files()).await.unwrap()["one"].has_only_foreign_purges());

    peer.put(b"one\0\x04\x09", b"");
    assert!(
        read(&peer.files())
            .await
            .unwrap_err()
            .contains("unknown format")
    );
}

#[tokio::test]
async fn no_flipped_byte_and_no_missing_file_makes_data_seem_absent() {
    let mut peer = Peer::new();
    peer.commit("one", 1, &["a"], &[]);
    peer.compact("one");
    peer.commit("one", 2, &["a"], &[]);
    peer.commit("one", 3, &["a"], &[]);
    let files = peer.files();
    let whole_store = read(&files).await.unwrap();

    let mut damaged_files = 0;
    for (path, content) in &files {
        if !has_extension(path, "ldb") && !has_extension(path, "log") && !path.contains("MANIFEST")
        {
            continue;
        }
        let mut noticed = 0;
        for index in 0..content.len() {
            let mut files = files.clone();
            files.get_mut(path).unwrap()[index] ^= 0x10;
            match read(&files).await {
                Ok(store) => assert_eq!(store, whole_store, "byte {index} of {path}"),
                Err(reason) => noticed += usize::from(reason.contains(path)),
            }
        }
        damaged_files += usize::from(noticed > content.len() / 2);

        let mut files = files.clone();
        files.remove(path);
        assert!(read(&files).await.unwrap_err().contains(path));
    }
    assert_eq!(damaged_files, 3);
}

#[tokio::test(start_paused = true)]
async fn a_store_is_read_while_it_changes_and_no_table_is_fetched_twice() {
    let mut peer = Peer::new();
    peer.compact("one");
    peer.commit("two", 1, &["a"], &[]);
    peer.put(b"two\0\x01", &[1]);
    peer.compact("two");

    let mut tables = Tables::new();
    let mut fetched_tables = Vec::new();
    let mut last_block = 1;
    let mut read_until = async |quiet_block| {
        retry_while_changing(&mut tables, async |tables| {
            let fetch = async |path: String| {
                // The table of `two` is replaced after the manifest has named it.
                let file = peer.files().remove(&path);
                if path.contains("MANIFEST") && last_block < quiet_block {
                    last_block += 1;
                    peer.commit("two", last_block, &["a"], &[]);
                    peer.put(b"two\0\x01", &[last_block]);
                    peer.compact("two");
                }
                if has_extension(&path, "ldb") && file.is_some() {
                    assert!(!fetched_tables.contains(&path), "{path}");
                    fetched_tables.push(path);
                }
                Ok(file)
            };
            copy_store(fetch, tables, u64::MAX).await
        })
        .await
    };

    let store = read_until(4).await.unwrap();
    assert_eq!(store["one"].height, 301);
    assert_eq!(
        store["two"].held[&CollectionId::new("cc", "prices")].len(),
        4
    );
}

#[tokio::test(start_paused = true)]
async fn only_a_changing_error_is_a_reason_to_wait() {
    let mut table = 0_u32;
    let store = retry_while_changing(&mut Tables::new(), async |_| {
        table += 1;
        Err(format!("table {table} is missing"))
    })
    .await;
    assert_eq!(store, Err(StoreError::KeepsChanging));

    let store = retry_while_changing(&mut Tables::new(), async |_| Err("damaged".to_owned())).await;
    assert_eq!(store, Err(StoreError::Unreadable("damaged".to_owned())));
}

#[test]
#[allow(clippy::disallowed_methods, reason = "the test plays the peer")]
fn the_script_answers_for_folders_files_and_vanished_files() {
    let volume = tempfile::tempdir().unwrap();
    let folder = volume.path().join("ledgersData/store");
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("empty"), "").unwrap();
    std::fs::write(folder.join("table"), "a\0b\n").unwrap();

    let requests = r"printf '%s\n' store store/gone store/empty store/table";
    let output = fabkube_fs::process::command("sh")
        .args([
            "-ec",
            &format!("{requests} | {{ {SEND_FILES_SCRIPT}\n}}"),
            "sh",
        ])
        .arg(volume.path())
        .output()
        .unwrap();
    let expected = format!(
        "{:>20}empty\ntable{:>20}{:>20}{:>20}a\0b\n",
        11, "none", 0, 4
    );
    assert_eq!(String::from_utf8_lossy(&output.stdout), expected);
    assert!(output.status.success() && output.stderr.is_empty());
}
