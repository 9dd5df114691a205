//! Exchanges files between the members of a consortium: exports what others need, and imports what
//! they send.

use super::lock_file::{lock, remember_ports};
use super::{KeyedNetwork, RunOptions, keys};
use crate::channel;
use crate::party::{self, Export, ExportOptions, Import, LocalState, PartyFile};
use fabkube_model::diag::{Place, Problems, Progress, Stop};
use fabkube_model::fs;
use fabkube_model::input;
use fabkube_model::lock::Lock;
use fabkube_model::network::{self, Network, Stage};
use fabkube_model::project::Project;
use fabkube_model::store::{Generate, Store};
use std::collections::BTreeMap;

/// The file that other members need about the project's orgs, or about one org. Generates missing
/// keys, but no blocks.
pub fn export(
    project: &Project,
    asked: ExportOptions<'_>,
    problems: &mut Problems,
) -> Result<Export, Stop> {
    // Other members may not have sent their certificates yet, so channels are not checked.
    let network = super::network(project, Stage::Keys, problems)?;
    let blocks = Store::open(&project.artifacts_store(), Generate::Never)?;
    let mut options = RunOptions::of_existing(project);

    // In memory first, so that a failure writes nothing.
    options.policy.generate = Generate::InMemory;
    let KeyedNetwork { network, material } = keys(options, network, problems)?;
    let blocks = channel::blocks(&network, &blocks)?;
    let export = party::export(&network, material.public(), &blocks, asked, problems)?;
    allot_ports(project, &network, problems)?;
    if material.made().is_empty() {
        return Ok(export);
    }

    options.policy.generate = Generate::Missing;
    let KeyedNetwork { network, material } = keys(options, network, problems)?;
    party::export(&network, material.public(), &blocks, asked, problems)
}

/// Allots permanent node ports before the deployment, because the exported file contains them.
fn allot_ports(project: &Project, network: &Network, problems: &mut Problems) -> Result<(), Stop> {
    let options = RunOptions::new(project, Generate::Missing);
    let keys = Store::open(&project.crypto_store(), options.policy.generate)?;
    let _claim = keys.claim(problems, options.progress)?;
    let lock = lock(project, problems)?;
    network.check_ports(
        &lock.node_ports,
        &project.lock_file(),
        Generate::Missing,
        problems,
    );
    problems.stop_on_errors()?;
    remember_ports(options, network, &lock)
}

/// The imported content, and the files that were created from it.
pub struct Imported {
    pub import: Import,
    pub generated: Vec<String>,
}

/// Imports the files of other members. Imports nothing if there is an error. See
/// [`LocalState::trusted`].
pub fn import(
    project: &Project,
    files: &[PartyFile],
    trusted: &[String],
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Imported, Stop> {
    let inputs = input::load(project, problems)?;
    let keys = Store::open(&project.crypto_store(), Generate::Missing)?;
    let blocks = Store::open(&project.artifacts_store(), Generate::Missing)?;
    // Before reading the lock file, because another run may be writing it.
    let _claim = keys.claim(problems, progress)?;
    let mut known = lock(project, problems)?;
    let network = |lock: &Lock, problems: &mut Problems| {
        network::resolve(&inputs, lock, Stage::Keys, problems)
    };
    // Without the known external nodes, because the imported files may correct them.
    let before = network(
        &Lock {
            external_nodes: BTreeMap::new(),
            ..known.clone()
        },
        problems,
    )?;
    let mut import = party::read(
        files,
        LocalState {
            network: &before,
            lock: &known,
            keys: &keys,
            blocks: &blocks,
            trusted,
        },
        problems,
    )?;
    let former = known.clone();
    import.remember(&mut known);
    // Checks that the external nodes can be reached, before anything is written.
    let mut found = Problems::new();
    let resolved = network(&known, &mut found);
    problems.extend(found.iter().cloned().map(|mut problem| {
        if problem.places == [fabkube_model::lock::place()] {
            problem.places = files.iter().map(|given| Place::file(&given.file)).collect();
        }
        problem
    }));
    super::environments::check_apart(project, &resolved?, &known, problems)?;
    problems.stop_on_errors()?;
    fs::named::check_writable(&project.lock_file())?;
    let generated = import.store(&keys, &blocks)?;
    if known != former {
        known.save(&project.lock_file())?;
    }
    Ok(Imported { import, generated })
}
