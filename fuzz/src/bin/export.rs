//! The files of `fabkube import`: exports, blocks, and the JSON of `configtxgen -printOrg`.

#![no_main]

use fabkube_consortium::{LocalState, PartyFile};
use fabkube_diagnostics::Problems;
use fabkube_fuzz::{SAMPLE, project};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let file = PartyFile {
        path: "export.yaml".into(),
        bytes: bytes.to_vec(),
        domain: Some("far.example.org".into()),
    };
    SAMPLE.with(|sample| {
        let local = LocalState {
            local_configtx_orgs: &[],
            network: &sample.generated.network,
            lock: &Lock::default(),
            key_store: &Store::open(&project().crypto_dir()).expect("a folder without links"),
            block_store: &Store::open(&project().blocks_dir()).expect("a folder without links"),
            trusted_fingerprints: &[],
        };
        if let Ok(mut import) = fabkube_consortium::read(&[file], local, &mut Problems::new()) {
            import.record_in_lock(&mut Lock::default());
            import.configtx_entries("");
        }
    });
});
