//! Does everything that `render` does, but in memory. So all problems are found before anything is
//! written. Nothing here opens a private key.

use super::{
    Founding, Generated, RunOptions, check_jobs, generate, judge, manifests, refuse_immutable,
};
use crate::crypto;
use crate::output;
use crate::render::{Object, Secrets, Templates};
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::network::agent::Jobs;
use fabkube_model::network::{Content, Network, Stage};
use fabkube_model::project::Project;
use fabkube_model::store::{Generate, Keys, Policy, Store};
use std::collections::BTreeSet;

/// Runs all stages without writing. Missing keys and blocks are generated in memory, so that later
/// stages are checked too.
pub fn rehearse(
    project: &Project,
    network: Network,
    secrets: Secrets,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let mut generated = generate_in_memory(project, network, problems)?;
    check_jobs(&generated.network, problems);
    judge(project, &generated, problems)?;
    manifests(&mut generated, templates, secrets, problems)
}

/// The result of a check.
#[derive(Clone, Debug)]
pub struct Checked {
    /// How many objects would be rendered.
    pub objects: usize,
    pub network: Network,
}

/// The same, and whether a clone has the sealed keys to deploy.
pub fn check(
    project: &Project,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Checked, Stop> {
    let network = super::network(project, Stage::Deployment, problems)?;
    refuse_immutable(project, &network, problems)?;
    let mut generated = generate_in_memory(project, network, problems)?;
    check_jobs(&generated.network, problems);
    judge(project, &generated, problems)?;
    let objects = manifests(&mut generated, templates, Secrets::Redact, problems)?;
    let store = Store::open(&project.crypto_store(), Generate::Never)?;
    let ungenerated = [
        generated.material.made(),
        generated.artifacts.made(),
        &generated.ports,
    ]
    .concat();
    crypto::warn_of_undeployable(&generated.network, &store, &ungenerated, problems)?;
    Ok(Checked {
        objects: objects.len(),
        network: generated.network,
    })
}

fn generate_in_memory(
    project: &Project,
    network: Network,
    problems: &mut Problems,
) -> Result<Generated, Stop> {
    let policy = Policy {
        generate: Generate::InMemory,
        keys: Keys::Unopened,
    };
    let options = RunOptions {
        policy,
        founding: Founding::Own,
        ..RunOptions::new(project, policy.generate)
    };
    generate(options, network, problems)
}

/// All images of a network and of its Jobs, sorted and without duplicates.
pub fn images(
    project: &Project,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<BTreeSet<String>, Stop> {
    let network = super::network(project, Stage::Deployment, problems)?;
    let mut generated = generate_in_memory(project, network, problems)?;
    let mut images = output::images(&manifests(
        &mut generated,
        templates,
        Secrets::Redact,
        problems,
    )?);
    let network = generated.network;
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
    if network.agents.jobs == Jobs::Undecided {
        images.insert(network.flow.image.reference);
    }
    images.extend(network.agents.image.map(|image| image.reference));
    Ok(images)
}
