//! What the targets share.

use fabkube_deploy::{AppliedBy, DeployOptions, Prepared};
use fabkube_diagnostics::Problems;
use fabkube_project::Project;
use std::path::Path;

/// The network of `samples`, with the keys and the block of its fixture.
pub fn project() -> Project {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let samples = root.join("samples");
    Project {
        explicit_crypto_config_files: vec![samples.join("crypto-config.yaml")],
        explicit_configtx_file: Some(samples.join("configtx.yaml")),
        explicit_network_file: Some(samples.join("network.yaml")),
        ..Project::in_dir(&root.join("tests/fixtures/samples"))
    }
}

thread_local! {
    /// The same network, as `fabkube apply` has it.
    pub static SAMPLE: Prepared = {
        let mut options = DeployOptions::new(project());
        options.applied_by = AppliedBy::OtherTool;
        let mut problems = Problems::new();
        fabkube_deploy::prepare(options, &mut problems)
            .unwrap_or_else(|_| panic!("{problems:?}"))
    };
}
