//! Policies, as text.

#![no_main]

use fabkube_network::Policy;

libfuzzer_sys::fuzz_target!(|text: &str| {
    for kind in ["Signature", "ImplicitMeta"] {
        if let Ok(policy) = Policy::parse(kind, text) {
            let _ = (policy.to_string(), policy.msp_ids());
        }
    }
});
