//! Does everything that `render` does, but in memory. So all problems are found before anything is written.

use super::{Founding, Made, Walk, make, note_unnamed, objects};
use crate::chaincode;
use crate::diag::{Problem, Problems, Severity, Stop};
use crate::lock::Memory;
use crate::network::flow::updates;
use crate::network::{Content, Growth, Network};
use crate::output;
use crate::project::Project;
use crate::render::{Object, Secrets, Templates};
use crate::store::{Keys, Making, Policy};
use std::collections::BTreeSet;

/// Runs all stages without writing. Missing keys and blocks are generated in memory, so that later stages are checked too.
pub fn rehearse(
    project: &Project,
    memory: Memory,
    secrets: Secrets,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let made = made_in_memory(project, memory, secrets.keys(), problems)?;
    objects(&made, templates, secrets, problems)
}

/// The result of a check.
#[derive(Clone, Debug)]
pub struct Checked {
    /// How many objects would be rendered.
    pub objects: usize,
    /// Nodes that would be new in a network that already runs.
    pub growth: Growth,
    pub network: Network,
}

/// The same, including the packages of chaincodes.
pub fn check(
    project: &Project,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Checked, Stop> {
    let made = made_in_memory(project, Memory::Counts, Keys::WhereAnyAre, problems)?;
    let objects = objects(&made, templates, Secrets::Redact, problems)?;
    chaincode::check_sources(&made.network, problems)?;
    note_unnamed(project, &made.network, problems)?;
    Ok(Checked {
        objects: objects.len(),
        growth: made.growth,
        network: made.network,
    })
}

fn made_in_memory(
    project: &Project,
    memory: Memory,
    keys: Keys,
    problems: &mut Problems,
) -> Result<Made, Stop> {
    let policy = Policy {
        making: Making::InMemory,
        keys,
    };
    let walk = Walk {
        policy,
        memory,
        founding: Founding::Own,
        ..Walk::new(project, policy.making)
    };
    make(walk, problems)
}

/// All images of a network and of its flows, sorted and without duplicates.
pub fn images(
    project: &Project,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<BTreeSet<String>, Stop> {
    let made = made_in_memory(project, Memory::Counts, Keys::NotNeeded, problems)?;
    let mut images = output::images(&objects(&made, templates, Secrets::Redact, problems)?);
    let network = made.network;
    // Peers start these themselves, so they are in no pod of the manifests.
    images.extend(
        network
            .nodes()
            .flat_map(|node| node.build_images.values().cloned()),
    );
    for install in network.chaincodes.iter().flat_map(|of| &of.installs) {
        if let Content::Job { image, digest, .. } = &install.content {
            images.insert(format!("{image}@{digest}"));
        }
    }
    images.insert(network.flow.template.image.reference);
    match network.flow.fabkube {
        Some(image) => images.extend([image.reference]),
        None => problems.push(Problem {
            severity: Severity::Note,
            ..updates::missing_image()
        }),
    }
    Ok(images)
}
