//! The index of a backup, which says what a restore does with its parts.

#![no_main]

use fabkube::reconcile::backup::{self, Index, Volume};
use fabkube_fuzz::SAMPLE;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = Index::from_bytes("backup", bytes);
    // Whoever can write the file can also write its checksum.
    let file = serde_json::from_slice::<serde_json::Value>(bytes).unwrap_or_default();
    let Ok(index) = serde_json::from_value::<Index>(file["index"].clone()) else {
        return;
    };
    assert!(Index::from_bytes("backup", &index.to_bytes()).is_ok());
    let _: Vec<_> = index.volumes.iter().map(Volume::size).collect();
    SAMPLE.with(|sample| {
        drop((
            index.check_network(&sample.desired),
            backup::targets(&sample.desired, &index),
        ))
    });
});
