//! The index of a backup and the lists of its volumes, which say what a restore does with its parts.

#![no_main]

use fabkube_backup::plan::{BackupIndex, Entry, IndexFile, restore_targets};
use fabkube_crypto::BackupKey;
use fabkube_fuzz::SAMPLE;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let key = BackupKey::random();
    let open = |bytes: &[u8]| IndexFile::parse("", bytes)?.open("", Some(&key));
    let _ = open(bytes);
    // Whoever has the CronJob's Secret can write any list and any index.
    if let Some(entries) = Entry::parse_list(bytes) {
        let text: String = entries.iter().map(Entry::to_line).collect();
        assert_eq!(Entry::parse_list(text.as_bytes()), Some(entries));
    }
    let file = serde_json::from_slice::<serde_json::Value>(bytes).unwrap_or_default();
    let Ok(mut index) = serde_json::from_value::<BackupIndex>(file["index"].clone()) else {
        return;
    };
    index.pool = serde_json::from_value(file["pool"].clone()).unwrap_or_default();
    index.parts = serde_json::from_value(file["parts"].clone()).unwrap_or_default();
    let written = index.to_bytes(&key).map(|bytes| open(&bytes));
    assert!(written.is_ok_and(|read| read.is_ok_and(|read| read.parts == index.parts)));
    let _ = index.size();
    SAMPLE.with(|sample| {
        drop((
            index.check_network(&sample.input),
            restore_targets(&sample.input, &index, &[]),
        ))
    });
});
