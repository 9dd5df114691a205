//! Tests on the cluster of `KUBECONFIG`. They judge by exit codes, problem codes, JSON and Fabric's
//! own programs. CONTRIBUTING.md says what they need.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    reason = "tests may panic"
)]
#![allow(
    clippy::disallowed_methods,
    reason = "tests inspect fabkube's output files directly"
)]
#![allow(unreachable_pub, reason = "a test binary exports nothing")]

mod client;
mod files;
mod images;
mod needs;
mod members;
mod network;
mod nodes;
#[path = "../it/docs/page.rs"]
mod page;
mod process;
mod project;
mod watch;

mod aging;
mod channels;
mod chaos;
mod consortium;
mod drafts;
mod drain;
mod editing;
mod everyday;
mod faults;
mod gitlab;
mod gitops;
mod guides;
mod holders;
mod k8s_builder;
mod leak;
mod leftovers;
mod mutual;
mod obedient;
mod operations;
mod own_objects;
mod pages;
mod partner;
mod refused;
mod released;
mod scenarios;
mod seeds;
mod sequences;
mod upgrade;

use libtest_mimic::{Arguments, Completion, Trial};
use std::any::type_name_of_val;
use std::process::ExitCode;
use std::time::Instant;
use std::{panic, thread};

fn main() -> ExitCode {
    let trials = vec![
        trial(aging::long_a_peer_gets_calls_once_it_has_caught_up),
        trial(aging::long_peers_join_at_any_age),
        trial(channels::long_a_partner_approves_only_the_upgraded_channel),
        trial(channels::long_upgrade_and_switch_off_by_apply),
        trial(channels::long_upgrade_and_switch_off_by_the_pipe),
        trial(chaos::long_operator_and_scheduled_backup),
        trial(consortium::long_found_admit_and_expel),
        trial(drafts::long_a_running_draft_is_taken_back),
        trial(drafts::long_edit_and_pipe_from_raft_to_bft),
        trial(drafts::long_job_killed_after_each_mark_and_join),
        trial(drain::long_client_loses_no_call),
        trial(editing::long_each_edit_after_a_render),
        trial(editing::long_fewer_orderers_get_the_same_remedy_everywhere),
        trial(editing::long_mistakes_over_a_running_network),
        trial(everyday::long_patch_set_and_revert),
        trial(faults::long_channels_get_different_edits),
        trial(faults::long_job_killed_after_each_step),
        trial(faults::long_same_files_after_each_surprise),
        trial(faults::long_two_pipes_and_a_change_by_hand),
        trial(gitlab::pipeline_promotes_an_image),
        trial(gitops::argo::long_tracking_by_annotation),
        trial(gitops::argo::long_tracking_by_label),
        trial(gitops::helm::long_typo_and_rollback),
        trial(guides::first_network_changes_and_ci),
        trial(guides::readme),
        trial(holders::long_histories_with_fabric_2_5),
        trial(holders::long_histories_with_fabric_3_1_and_couchdb),
        trial(k8s_builder::long_peers_start_and_upgrade_a_chaincode),
        trial(leak::long_new_cas_with_bft),
        trial(leftovers::long_five_upgrades_and_a_rollback),
        trial(leftovers::long_with_a_namespace_per_org),
        trial(leftovers::long_with_the_operator),
        trial(mutual::long_companies_follow_each_other),
        trial(obedient::long_advice_loses_no_data),
        trial(operations::apply_new_keys_and_restore),
        trial(members::long_added_to_a_running_channel),
        trial(members::long_an_endorser_becomes_an_auditor),
        trial(members::long_from_the_start),
        trial(members::long_in_their_own_namespaces),
        trial(own_objects::long_removed_or_named),
        trial(pages::apply::long_apply_and_teardown),
        trial(pages::backup::long_an_empty_network_keeps_the_real_backup),
        trial(pages::backup::long_backup),
        trial(pages::backup::long_couchdb_in_s3_and_an_interrupted_restore),
        trial(pages::backup_format::long_five_backups_in_a_folder),
        trial(pages::backup_format::long_five_backups_in_s3),
        trial(pages::chaincode::long_channels_chaincode_clients_and_ledger),
        trial(pages::damage::long_damage_with_couchdb),
        trial(pages::damage::long_deleted_claims),
        trial(pages::damage::long_deleted_namespace),
        trial(pages::damage::long_lost_blocks),
        trial(pages::exposure::long_security_exposure_and_production),
        trial(pages::fabric_ca::long_a_revoked_user_stays_out),
        trial(pages::follower::long_bft_with_operator_and_backup),
        trial(pages::gitops::long_gitops_and_environments),
        trial(pages::keys::long_keys),
        trial(pages::leak::long_leak),
        trial(pages::migrate::long_copy_the_data_in_and_out),
        trial(pages::migrate::long_replace_the_nodes),
        trial(pages::operator::operator),
        trial(pages::own_ca::long_five_procedures_without_the_key_of_a_ca),
        trial(pages::parties::long_join_and_found),
        trial(pages::partners::follow_a_channel_and_admit_a_company),
        trial(pages::settings::long_settings_and_troubleshoot),
        trial(pages::store::long_external_secrets_with_vault),
        trial(pages::traefik::long_transaction_through_tls_routes),
        trial(pages::upgrade::long_from_solo_to_bft),
        trial(partner::joins_and_signs),
        trial(refused::long_apply_finishes_edits_of_orderers),
        trial(refused::long_apply_finishes_reverted_renames),
        trial(refused::long_apply_replaces_the_org_of_the_orderers),
        trial(refused::long_edits_with_domains_and_policies),
        trial(refused::long_edits_with_services),
        trial(refused::long_reverted_organization),
        trial(refused::long_reverted_organization_in_its_own_namespace),
        trial(refused::long_two_edits_in_a_row),
        trial(released::upgrade_and_restore),
        trial(scenarios::long_bft),
        trial(scenarios::long_fabric_3_1),
        trial(scenarios::long_from_each_way_to_each_other),
        trial(scenarios::long_namespace_per_org),
        trial(scenarios::long_with_apply),
        trial(scenarios::long_with_image),
        trial(scenarios::with_scripts),
        trial(seeds::companies::long_share_a_channel_and_replace_keys),
        trial(seeds::docker::long_build_and_upgrade_a_chaincode),
        trial(seeds::gateway::long_balances_and_survives_a_rollout),
        trial(seeds::kafka::long_orders_on_another_machine),
        trial(seeds::pivt::long_grow_through_workflows_and_restore),
        trial(seeds::pivt::long_pivts_own_samples),
        trial(sequences::long_pipe_agrees_with_apply),
        trial(upgrade::long_from_fabric_1_4),
        trial(pages::outline::pages_fit_their_tests).with_ignored_flag(false),
    ];
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// A test with the name of its function. It runs only with `--ignored`, and is still reported as
/// ignored if it lacks something that it [`needs`].
fn trial(test: impl FnOnce() + Send + 'static) -> Trial {
    let name = type_name_of_val(&test).trim_start_matches("e2e::");
    let test: Box<dyn FnOnce() + Send> = Box::new(test);
    Trial::ignorable_test(name, move || Ok(run(name, test))).with_ignored_flag(true)
}

fn run(name: &str, test: Box<dyn FnOnce() + Send>) -> Completion {
    let start = Instant::now();
    // A test holds its lock on the cluster until its thread ends.
    let thread = thread::Builder::new()
        .name(name.into())
        .spawn(test)
        .unwrap();
    let Err(payload) = thread.join() else {
        eprintln!("{name}: passed after {:.0?}", start.elapsed());
        return Completion::Completed;
    };

    match payload.downcast_ref() {
        Some(needs::Missing(what)) => Completion::ignored_with(format!("not run: needs {what}")),
        None => panic::resume_unwind(payload),
    }
}
