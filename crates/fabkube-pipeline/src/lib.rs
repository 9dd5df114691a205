//! The stages that turn a project into Kubernetes objects. Each has a folder:
//!
//! 1. `load`: [`load_network`] reads the files, and resolves them into a `Network`.
//! 2. `generate`: [`generate()`] reads the keys and genesis blocks, and creates the missing ones in
//!    memory.
//! 3. `assemble`: [`build()`] runs `generate`, and renders all objects.
//! 4. `save`: [`Stores::save`] writes what is new. No other stage writes anything.
//!
//! `render`, `check`, `plan` and `apply` run these stages. [`crate::commands`] builds the other
//! offline commands from them.

mod options;
pub(crate) mod load;
pub(crate) mod generate;
pub(crate) mod assemble;
pub(crate) mod save;

pub use assemble::{Build, build, build_without_deploy_checks};
pub use generate::{Generated, deployed_material, generate, imported_orderers};
pub use load::environments::RenderedObjects;
pub use load::load_network;
pub use options::{BuildMode, BuildOptions};
pub use save::ci::KeyLifetime;
pub use save::ignored::{commit_advice, warn_of_gitignored_files};
pub use save::lock_file::{locked_genesis_fingerprints, locked_namespaces, save_ca_rotations};
pub use save::{Additions, Saved, Stores};
