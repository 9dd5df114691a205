//! The index of a backup, which says what a restore does with its parts.

#![no_main]

use fabkube_fuzz::SAMPLE;
use fabkube_generate::crypto::BackupKey;
use fabkube_live::reconcile::backup::{BackupIndex, IndexFile, VolumeArchive, targets};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let key = BackupKey::random();
    let open = |bytes: &[u8]| IndexFile::parse("", bytes)?.open("", Some(&key));
    let _ = open(bytes);
    // Whoever has the CronJob's Secret can write any index.
    let file = serde_json::from_slice::<serde_json::Value>(bytes).unwrap_or_default();
    let Ok(index) = serde_json::from_value::<BackupIndex>(file["index"].clone()) else {
        return;
    };
    assert!(index.to_bytes(&key).is_ok_and(|bytes| open(&bytes).is_ok()));
    let _: Vec<_> = index.volumes.iter().map(VolumeArchive::size).collect();
    SAMPLE.with(|sample| {
        drop((
            index.check_network(&sample.input),
            targets(&sample.input, &index, &[]),
        ))
    });
});
