//! Exchanges files between the members of a consortium: exports what others need, and imports what
//! they send.

use super::lock_file::{check_ports, lock, remember_ports};
use super::{KeyedNetwork, RunOptions, keys};
use crate::channel;
use crate::crypto::Names;
use crate::party::{self, Export, ExportOptions, Import, LocalState, PartyFile};
use fabkube_model::diag::{Place, Problems, Progress, Stop};
use fabkube_model::fs;
use fabkube_model::input;
use fabkube_model::lock::{Lock, LockPolicy};
use fabkube_model::network::{self, Network, Purpose};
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
    let attempt = |generate, problems: &mut Problems| {
        // Other members may not have sent their certificates yet, so channels are not checked.
        let options = RunOptions {
            purpose: Purpose::Keys,
            names: Names::Unchecked,
            ..RunOptions::new(project, generate)
        };
        let keyed = keys(options, problems)?;
        let blocks = channel::blocks(
            &keyed.network,
            &Store::open(&project.artifacts_store(), Generate::Never)?,
        )?;
        let export = party::export(
            &keyed.network,
            keyed.material.public(),
            &blocks,
            asked,
            problems,
        )?;
        Ok::<_, Stop>((keyed, export))
    };
    // In memory first, so that a failure writes nothing.
    let (KeyedNetwork { network, material }, export) = attempt(Generate::InMemory, problems)?;
    allot_ports(project, &network, problems)?;
    match material.made() {
        [] => Ok(export),
        _ => {
            problems.clear();
            Ok(attempt(Generate::Missing, problems)?.1)
        }
    }
}

/// Allots permanent node ports before the deployment, because the exported file contains them.
fn allot_ports(project: &Project, network: &Network, problems: &mut Problems) -> Result<(), Stop> {
    let options = RunOptions::new(project, Generate::Missing);
    let keys = Store::open(&project.crypto_store(), options.policy.generate)?;
    let _claim = keys.claim(problems, options.progress)?;
    let lock = lock(project, options.lock_policy, problems)?;
    check_ports(options, network, &keys, &lock, problems)?;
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
    let mut known = lock(project, LockPolicy::Use, problems)?;
    let network = |lock: &Lock, problems: &mut Problems| {
        network::resolve(&inputs, lock, Purpose::Keys, problems)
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
    resolved?;
    problems.stop_on_errors()?;
    fs::named::check_writable(&project.lock_file())?;
    let generated = import.store(&keys, &blocks)?;
    if known != former {
        known.save(&project.lock_file())?;
    }
    Ok(Imported { import, generated })
}
