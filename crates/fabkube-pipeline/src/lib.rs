//! The stages that turn a project into Kubernetes objects. Each has a folder:
//!
//! 1. `load`: [`load_network`] reads the files, and resolves them into a `Network`.
//! 2. `generate`: [`generate()`] reads the keys and genesis blocks, and creates the missing ones in
//!    memory.
//! 3. `assemble`: [`build()`] runs `generate`, and renders all objects.
//! 4. `save`: [`Stores::save`] writes what is new. No other stage writes anything.
//!
//! [`Past`] judges their result against the earlier network.
//!
//! `render`, `check`, `plan` and `apply` run these stages. [`crate::commands`] builds the other
//! offline commands from them.
//!
//! Start reading at [`build()`]. This is all that `fabkube render` needs:
//!
//! ```
//! use fabkube_pipeline::BuildOptions;
//! use fabkube_render::{SecretsMode, Templates};
//! use fabkube_diagnostics::{Problems, NoProgress};
//! use fabkube_project::Project;
//!
//! let folder = tempfile::tempdir()?;
//! for file in ["crypto-config.yaml", "configtx.yaml", "network.yaml"] {
//!     std::fs::copy(format!("../../samples/{file}"), folder.path().join(file))?;
//! }
//! let project = Project::in_dir(folder.path());
//!
//! // Each stage adds the user's mistakes to `problems`, and fails if it cannot continue.
//! let mut problems = Problems::new();
//! let network = fabkube_pipeline::load_network(&project, &mut problems)?;
//! let options = BuildOptions::generating(&project, &NoProgress);
//! let build = fabkube_pipeline::build(options, network, &Templates::built_in(), &mut problems)?;
//! let (generated, manifests) = build.into_manifests(SecretsMode::Include, &mut problems)?;
//!
//! // Until now, the new keys and genesis blocks were only in memory.
//! generated.stores.save(&mut problems)?;
//! assert!(folder.path().join("channel-artifacts/mychannel.block").exists());
//!
//! let mut yaml = Vec::new();
//! fabkube_render::output::stream(&manifests, &mut yaml)?;
//! assert!(String::from_utf8(yaml)?.contains("name: org1-peer0"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod options;
pub(crate) mod load;
pub(crate) mod generate;
pub(crate) mod assemble;
pub(crate) mod save;
mod past;
pub mod commands;
mod threads;

pub use assemble::{Build, ComparableManifests, build, build_without_deploy_checks};
pub use generate::{Generated, deployed_material, generate, imported_orderers};
pub use load::environments::{Footprints, RenderedObjects};
pub use load::load_network;
pub use options::{BuildMode, BuildOptions, DraftPolicy};
pub use past::Past;
pub use save::ci::KeyLifetime;
pub use save::ignored::{commit_advice, warn_of_gitignored_files};
pub use save::lock_file::{load as load_lock, pin_blocks};
pub use save::{Additions, Saved, Stores};
pub use threads::start_threads;
