//! Turns a network into keys, blocks, packages and manifests. Nothing here opens a connection. This
//! is all that `fabkube render` needs:
//!
//! ```
//! use fabkube_generate::pipeline::{self, BuildOptions};
//! use fabkube_generate::render::{SecretsMode, Templates};
//! use fabkube_model::diag::{Problems, NoProgress};
//! use fabkube_model::project::Project;
//!
//! let folder = tempfile::tempdir()?;
//! for file in ["crypto-config.yaml", "configtx.yaml", "network.yaml"] {
//!     std::fs::copy(format!("../../samples/{file}"), folder.path().join(file))?;
//! }
//! let project = Project::in_dir(folder.path());
//!
//! // Each stage adds the user's mistakes to `problems`, and fails if it cannot continue.
//! let mut problems = Problems::new();
//! let network = pipeline::load_network(&project, &mut problems)?;
//! let options = BuildOptions::generating(&project, &NoProgress);
//! let build = pipeline::build(options, network, &Templates::built_in(), &mut problems)?;
//! let (generated, manifests) = build.into_manifests(SecretsMode::Include, &mut problems)?;
//!
//! // Until now, the new keys and genesis blocks were only in memory.
//! generated.stores.save(&mut problems)?;
//! assert!(folder.path().join("channel-artifacts/mychannel.block").exists());
//!
//! let mut yaml = Vec::new();
//! fabkube_generate::output::stream(&manifests, &mut yaml)?;
//! assert!(String::from_utf8(yaml)?.contains("name: org1-peer0"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Start reading at [`pipeline`], which runs the stages in order, and then at [`crypto`],
//! [`channel`] and [`render`], which do their work.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

pub mod crypto;
pub mod channel;
pub mod chaincode;
pub mod party;
pub mod profile;
pub mod graph;
pub mod render;
pub mod output;
pub mod cluster_config;
pub mod desired;
pub mod pipeline;
pub mod commands;
