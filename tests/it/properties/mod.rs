//! Invariants of every network, checked on the samples and on random networks (`generated`) with a
//! model of the cluster (`cluster`).

mod case;
mod dialled;
mod objects;
mod probes;
mod references;
pub mod restricted;
mod secrets;
mod selectors;

use crate::support::Project;
use case::{for_all, in_folder};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_project::test_sampling;
use fabkube_render::Templates;
use fastrand::Rng;
use rayon::prelude::*;

#[test]
fn invariants_hold_for_all_networks() {
    for_all(assert_invariants);
}

/// Asserts the invariants for a project that needs nothing outside the cluster.
pub fn assert_invariants_of(project: Project) {
    let name = "the project".to_owned();
    assert_invariants(&case::case(
        name,
        project,
        Vec::new(),
        Vec::new(),
        String::new,
    ));
}

fn assert_invariants(case: &case::Case) {
    dialled::every_address_has_a_listener(case);
    dialled::external_hosts_are_in_certificates(case);
    dialled::monitor_and_profile_hosts_are_in_certificates(case);
    references::every_reference_resolves(case);
    selectors::services_select_only_their_pods(case);
    selectors::budgets_cover_one_node_type_and_do_not_overlap(case);
    selectors::policies_and_monitors_select_their_targets(case);
    objects::names_are_unique_and_within_limits(case);
    objects::namespaces_and_orderer_budgets_are_consistent(case);
    probes::do_not_flood_logs(case);
    restricted::pods_are_restricted_unless_they_use_docker(case);
    secrets::stay_in_secrets(case);
    secrets::private_keys_are_in_one_secret(case);
    secrets::are_never_printed(case);
    secrets::modes_agree(case);
}

#[test]
fn corrupt_input_never_causes_a_panic_or_internal_error() {
    let names = [
        "crypto-config.yaml",
        "configtx.yaml",
        "network.yaml",
        "values.yaml",
    ];
    test_sampling::seeds(test_sampling::size(20, 100))
        .into_par_iter()
        .for_each(|seed| {
            let rng = &mut Rng::with_seed(seed);
            let folder = Project::sample();
            let name = names[rng.usize(..names.len())];
            let mut bytes = folder.read(name).into_bytes();
            let mut lines: Vec<Vec<u8>> = bytes
                .split_inclusive(|byte| *byte == b'\n')
                .map(<[u8]>::to_vec)
                .collect();
            let one = rng.usize(..lines.len());
            let other = rng.usize(..lines.len());
            match rng.usize(..6) {
                0 => bytes.truncate(rng.usize(..bytes.len())),
                1 => {
                    let at = rng.usize(..bytes.len());
                    bytes[at] ^= 1 << rng.usize(..8);
                }
                2 => {
                    lines.swap(one, other);
                    bytes = lines.concat();
                }
                3 => {
                    lines.remove(one);
                    bytes = lines.concat();
                }
                4 => {
                    lines.insert(other, lines[one].clone());
                    bytes = lines.concat();
                }
                _ => {
                    let line = &mut lines[one];
                    let at = rng.usize(..line.len());
                    let odd = rng
                        .choice([
                            "- ", ": ", "\"", "&a ", "*a", "{", "]", "<<: ", "!!int ", "\t", "0x",
                            "~", "\u{0}",
                        ])
                        .unwrap();
                    line.splice(at..at, odd.bytes());
                    bytes = lines.concat();
                }
            }
            std::fs::write(folder.path().join(name), &bytes).unwrap();
            let mut problems = Problems::new();
            let project = in_folder(&folder);
            let stopped = match fabkube_pipeline::load_network(&project, &mut problems) {
                // Occasionally run the whole pipeline.
                Ok(network) if seed % 20 == 0 => {
                    let templates = Templates::built_in();
                    fabkube_pipeline::build(
                        fabkube_pipeline::BuildOptions::for_review(&project),
                        network,
                        &templates,
                        &mut problems,
                    )
                    .err()
                }
                loaded => loaded.err(),
            };
            match stopped {
                None => assert!(!problems.has_errors()),
                Some(Stop::Reported) => assert!(problems.has_errors()),
                Some(other) => panic!("seed {seed}: {other}\n{}", String::from_utf8_lossy(&bytes)),
            }
        });
}
