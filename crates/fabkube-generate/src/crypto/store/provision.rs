//! Gives a network its keys: reads, checks, and generates what is missing.

use super::check::{Check, lock_file, merge_missing_keys};
use super::generate::{self, Completed};
use super::material::{Material, assemble};
use super::missing::Missing;
use super::reader::{self, StoredOrg};
use super::request::KeyRequest;
use super::sealed::backup_key::keeping_backup_trust;
use fabkube_model::diag::{Problems, Progress, Stop};
use fabkube_model::network::Network;
use rayon::prelude::*;

/// Checks the existing material, and adds what is missing to the store. Adds nothing if
/// `problems` has an error.
pub(crate) fn provision(
    request: &KeyRequest<'_>,
    progress: &dyn Progress,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let found = reader::read(network, store, problems)?;
    let without_ca = lock_file::check(request, &found, problems)?;
    let missing = missing_of(network, &found);
    let of_orgs: Vec<Problems> = (&network.orgs, &found, &missing)
        .into_par_iter()
        .filter(|(org, ..)| !without_ca.contains(&org.id.index()))
        .map(|(org, found, missing)| {
            let mut problems = Problems::new();
            if request.is_frozen {
                missing.report(request, org, &mut problems);
            } else {
                missing.check(request, org, found, &mut problems);
            }
            Check::new(request, org, found, missing).run(&mut problems);
            problems
        })
        .collect();
    for of_org in of_orgs {
        problems.append(of_org);
    }
    merge_missing_keys(problems);
    problems.stop_on_errors()?;
    if missing.iter().all(Missing::is_empty) {
        return assemble::assemble(request, found, Vec::new());
    }

    let Completed { found, made } = keeping_backup_trust(network, store, || {
        generate::generate(request, found, &missing, progress)
    })?;
    if !missing_of(network, &found).iter().all(Missing::is_empty) {
        return Err(Stop::Internal(
            "the generated keys are not in the store".to_owned(),
        ));
    }
    assemble::assemble(request, found, made)
}

fn missing_of(network: &Network, found: &[StoredOrg]) -> Vec<Missing> {
    network
        .orgs
        .par_iter()
        .zip(found)
        .map(|(org, found)| Missing::of(org, found))
        .collect()
}
