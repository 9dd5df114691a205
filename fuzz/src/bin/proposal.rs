//! Proposals, as `plan --proposal` reads them.

#![no_main]

use fabkube_channel::{ProposalState, RunningConfig, SignableUpdate};
use fabkube_diagnostics::{Place, Problems};
use fabkube_fuzz::SAMPLE;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let problems = &mut Problems::new();
    let Ok(proposal) = SignableUpdate::from_bytes(bytes, Place::default(), problems) else {
        return;
    };
    SAMPLE.with(|sample| {
        let payload = &sample.apply_inputs.payload;
        let current = RunningConfig::from_bytes(
            &payload.genesis_artifacts["mychannel"],
            Place::default(),
            problems,
        );
        if let ProposalState::Open(review) = current
            .unwrap()
            .review(&proposal, payload.configs.get("mychannel"))
        {
            let _ = (
                review.missing_signers(),
                review
                    .changes
                    .iter()
                    .map(ToString::to_string)
                    .collect::<Vec<_>>(),
            );
        }
    });
});
