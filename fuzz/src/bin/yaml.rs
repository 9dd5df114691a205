//! YAML, such as a configtx.yaml that companies share.

#![no_main]

use fabkube_diagnostics::Problems;
use fabkube_project::configtx::ConfigTx;
use fabkube_yaml::{Dialect, Rules};
use std::path::Path;

libfuzzer_sys::fuzz_target!(|text: &str| {
    let mut problems = Problems::new();
    if let Some(tree) = fabkube_yaml::parse(Path::new("configtx.yaml"), text, &mut problems) {
        let tree = tree.apply_merges(Dialect::Strict, &mut problems);
        fabkube_yaml::read::<ConfigTx>(&tree, Rules::STRICT, &mut problems);
    }
});
