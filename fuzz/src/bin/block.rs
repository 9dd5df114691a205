//! Blocks, as `channel inspect`, `import` and `plan` read them.

#![no_main]

use fabkube_channel::{Inspection, RunningConfig};
use fabkube_diagnostics::{Place, Problems};
use fabkube_fuzz::SAMPLE;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let problems = &mut Problems::new();
    let place = Place::default();
    if let Ok(inspection) = Inspection::from_bytes(bytes, &place, None, None, problems) {
        let _ = (inspection.json(), inspection.summary());
    }
    if let Ok(block) = fabkube_channel::read_genesis_block(bytes) {
        let own = SAMPLE.with(|sample| sample.apply_inputs.payload.configs["mychannel"].own_orgs());
        let _ = (block.msps(), block.foreign_rights(&own, None));
        drop(block.describe());
    }
    if let Ok(current) = RunningConfig::from_bytes(bytes, Place::default(), problems) {
        SAMPLE.with(|sample| {
            drop(current.compare(&sample.apply_inputs.payload.configs["mychannel"]))
        });
    }
});
