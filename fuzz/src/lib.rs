//! What the targets share.

use fabkube_model::diag::Problems;
use fabkube_generate::pipeline::{self, Founding};
use fabkube_live::deployment::{AppliedBy, DeploymentOptions, Prepared};
use fabkube_model::project::Project;
use fabkube_generate::render::Templates;
use fabkube_model::store::Generate;
use std::path::Path;

/// The network of `samples`, with the keys and the block of its fixture.
pub fn project() -> Project {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let samples = root.join("samples");
    Project {
        crypto_config: vec![samples.join("crypto-config.yaml")],
        configtx: Some(samples.join("configtx.yaml")),
        network: Some(samples.join("network.yaml")),
        ..Project::in_dir(&root.join("tests/fixtures/samples"))
    }
}

thread_local! {
    /// The same network, as `fabkube apply` has it.
    pub static SAMPLE: Prepared = {
        let options = DeploymentOptions {
            project: &project(),
            generate: Generate::InMemory,
            templates: &Templates::built_in(),
            applied_by: AppliedBy::Others,
            founding: Founding::Own,
            org: None,
            progress: &fabkube_model::diag::Silent,
        };
        let mut problems = Problems::new();
        pipeline::deployment(options, &mut problems).unwrap_or_else(|_| panic!("{problems:?}"))
    };
}
