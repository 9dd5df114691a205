//! YAML, such as a configtx.yaml that companies share.

#![no_main]

use fabkube::diag::Problems;
use fabkube::input::configtx::ConfigTx;
use fabkube::yaml::{self, Dialect, Rules};
use std::path::Path;

libfuzzer_sys::fuzz_target!(|text: &str| {
    let mut problems = Problems::new();
    if let Some(tree) = yaml::parse(Path::new("configtx.yaml"), text, &mut problems) {
        let tree = tree.merged(Dialect::Strict, &mut problems);
        yaml::read::<ConfigTx>(&tree, Rules::STRICT, &mut problems);
    }
});
