//! Gives a network its keys: reads, checks, and generates what is missing.

use super::check::{OrgCheck, lock_file, merge_missing_key_problems};
use super::expiry::report_expiry;
use super::generate::{self, GenerationOutcome};
use super::layout;
use super::material::{Material, assemble};
use super::missing::MissingMaterial;
use super::reader::{self, StoredOrg};
use super::request::{KeyRequest, KeyRequirement};
use super::sealed::backup_key::with_backup_proofs_updated;
use super::sealed::{can_unseal, is_admin_key, is_ca_key, unseal_in_memory};
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Problems, Progress, Stop};
use fabkube_network::Network;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Checks the existing material, and adds what is missing to the store. Adds nothing if
/// `problems` has an error.
pub fn provision(
    request: &KeyRequest<'_>,
    progress: &dyn Progress,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let KeyRequest { network, store, .. } = *request;
    if request.private_keys == KeyRequirement::Required {
        unseal_keys_of_secrets(request)?;
    }
    let mut read_problems = Problems::new();
    let read_result = reader::read_orgs(network, store, &mut read_problems);
    if let Ok(stored_orgs) = &read_result
        && !request.is_frozen
        && can_unseal(store)
        && !find_missing_material(network, stored_orgs).iter().all(MissingMaterial::is_empty)
        // New certificates need the CAs, and new administrators must confirm the key for backups.
        && unseal_in_memory(store, &|path| is_ca_key(path) || is_admin_key(path))?
    {
        return provision(request, progress, problems);
    }
    problems.append(read_problems);
    let stored_orgs = read_result?;
    let unusable_orgs = lock_file::check_recorded_keys(request, &stored_orgs, problems)?;
    let missing_by_org = find_missing_material(network, &stored_orgs);

    let problems_by_org: Vec<Problems> = (&network.orgs, &stored_orgs, &missing_by_org)
        .into_par_iter()
        .filter(|(org, ..)| !unusable_orgs.contains(&org.id))
        .map(|(org, stored_org, missing)| {
            let mut org_problems = Problems::new();
            if request.is_frozen {
                missing.report(request, org, &mut org_problems);
            } else {
                missing.check_can_generate(request, org, stored_org, &mut org_problems);
            }
            OrgCheck::new(request, org, stored_org, missing).run(&mut org_problems);
            org_problems
        })
        .collect();
    for org_problems in problems_by_org {
        problems.append(org_problems);
    }
    merge_missing_key_problems(problems);
    report_expiry(request, &stored_orgs, problems);
    problems.stop_on_errors()?;

    if missing_by_org.iter().all(MissingMaterial::is_empty) {
        let generated_dirs = Vec::new();
        return assemble::build_material(request, stored_orgs, generated_dirs);
    }

    let GenerationOutcome {
        stored_orgs,
        generated_dirs,
    } = with_backup_proofs_updated(network, store, || {
        generate::generate_missing(request, stored_orgs, &missing_by_org, progress)
    })?;
    let is_complete = find_missing_material(network, &stored_orgs)
        .iter()
        .all(MissingMaterial::is_empty);
    if !is_complete {
        return Err(Stop::Internal(
            "the generated keys are not in the store".to_owned(),
        ));
    }
    assemble::build_material(request, stored_orgs, generated_dirs)
}

/// Unseals in memory, if the store lacks a key that the network's Secrets contain.
fn unseal_keys_of_secrets(request: &KeyRequest<'_>) -> Result<(), Stop> {
    let KeyRequest { network, store, .. } = *request;
    if !can_unseal(store) {
        return Ok(());
    }
    let mut dirs = BTreeSet::new();
    if network.scheduled_backup_agent().is_some() {
        dirs.insert(PathBuf::from(layout::BACKUP_KEY));
    }
    for org in &network.orgs {
        let members = Member::all(org).filter(|member| member.has_kubernetes_secret());
        dirs.extend(members.map(|member| layout::member_dir(org, member)));
        if org.fabric_ca.is_some() {
            dirs.extend(Usage::BOTH.map(|usage| layout::ca_dir(org, usage)));
        }
    }
    // While a CA is being replaced, Secrets can have the old keys.
    let is_replacing_ca = !request.lock.ca_rotations.is_empty();
    let is_needed = |path: &Path| {
        if layout::is_archived(path) {
            is_replacing_ca
        } else {
            path.ancestors().any(|dir| dirs.contains(dir))
        }
    };
    unseal_in_memory(store, &is_needed).map(drop)
}

fn find_missing_material(network: &Network, stored_orgs: &[StoredOrg]) -> Vec<MissingMaterial> {
    network
        .orgs
        .par_iter()
        .zip(stored_orgs)
        .map(|(org, stored_org)| MissingMaterial::for_org(org, stored_org))
        .collect()
}
