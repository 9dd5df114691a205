//! Each test on a cluster, in its part. The first four parts should take about the same time. Each
//! begins with its longest tests, so that no long one runs alone at the end.

use crate::runner::trial;
use crate::{
    aging, channels, chaos, consortium, drafts, drain, editing, everyday, faults, gitlab, gitops,
    guides, holders, k8s_builder, leak, leftovers, members, mutual, obedient, operations,
    own_objects, pages, partner, refused, released, scenarios, seeds, sequences,
};
use libtest_mimic::Trial;

const NAMES: [&str; 5] = ["1/4", "2/4", "3/4", "4/4", "extra"];

/// All tests. A filter also matches the kind of a test, so the name of a part selects its tests.
pub fn trials() -> Vec<Trial> {
    NAMES
        .into_iter()
        .zip([first(), second(), third(), fourth(), extra()])
        .flat_map(|(name, tests)| tests.into_iter().map(move |test| test.with_kind(name)))
        .collect()
}

/// Whether the command line selects a whole part.
pub fn is_selected() -> bool {
    std::env::args().any(|argument| NAMES.contains(&argument.as_str()))
}

fn first() -> Vec<Trial> {
    vec![
        trial(scenarios::with_scripts),
        trial(scenarios::long_with_image_and_apply_on_fabric_3),
        trial(refused::long_edits_with_domains_and_policies),
        trial(sequences::long_pipe_agrees_with_apply),
        trial(editing::long_mistakes_over_a_running_network),
        trial(scenarios::long_namespace_per_org),
        trial(faults::long_two_pipes_changes_by_hand_and_surprises),
        trial(scenarios::long_bft),
        trial(operations::apply_new_keys_and_restore),
        trial(released::upgrade_and_restore),
        trial(everyday::long_patch_set_and_revert),
        trial(guides::readme),
        trial(editing::long_edits_after_a_render),
    ]
}

fn second() -> Vec<Trial> {
    vec![
        trial(aging::long_peers_join_at_any_age),
        trial(guides::first_network_changes_and_ci),
        trial(pages::upgrade::long_from_solo_to_bft),
        trial(chaos::long_operator_and_scheduled_backup),
        trial(holders::long_histories_with_both_databases),
        trial(refused::long_apply_finishes_reverted_renames),
        trial(members::long_in_their_own_namespaces),
        trial(leftovers::long_upgrades_and_a_rollback),
        trial(members::long_added_to_a_running_channel),
        trial(faults::long_channels_get_different_edits),
        trial(pages::operator::operator),
        trial(seeds::gateway::long_balances_and_survives_a_rollout),
        trial(own_objects::long_removed_or_named),
    ]
}

fn third() -> Vec<Trial> {
    vec![
        trial(pages::damage::long_damage_with_couchdb),
        trial(leak::long_new_cas_with_bft),
        trial(obedient::long_advice_loses_no_data),
        trial(drafts::long_a_running_draft_is_taken_back),
        trial(pages::chaincode::long_channels_chaincode_clients_and_ledger),
        trial(refused::long_apply_finishes_edits_of_orderers),
        trial(drafts::long_job_killed_after_each_mark_and_join),
        trial(pages::settings::long_settings_and_troubleshoot),
        trial(pages::damage::long_deleted_claims),
        trial(pages::apply::long_apply_and_teardown),
        trial(pages::partners::follow_a_channel_and_admit_a_company),
        trial(pages::damage::long_deleted_namespace),
        trial(channels::long_upgrade_and_switch_off_by_the_pipe),
        trial(refused::long_reverted_organization),
        trial(pages::damage::long_lost_blocks),
        trial(members::long_an_endorser_becomes_an_auditor),
    ]
}

fn fourth() -> Vec<Trial> {
    vec![
        trial(pages::backup_format::long_five_backups_in_a_folder),
        trial(refused::long_edits_with_services),
        trial(pages::keys::long_keys),
        trial(seeds::companies::long_share_a_channel_and_replace_keys),
        trial(pages::leak::long_leak),
        trial(pages::migrate::long_replace_the_nodes),
        trial(pages::migrate::long_copy_the_data_in_and_out),
        trial(faults::long_job_killed_after_each_step),
        trial(pages::parties::long_join_and_found),
        trial(consortium::long_found_admit_and_expel),
        trial(pages::follower::long_bft_with_operator_and_backup),
        trial(pages::exposure::long_security_exposure_and_production),
        trial(partner::joins_signs_and_approves),
        trial(gitlab::pipeline_promotes_an_image),
        trial(mutual::long_companies_follow_each_other),
        trial(pages::gitops::long_gitops_and_environments),
        trial(refused::long_reverted_organization_in_its_own_namespace),
        trial(channels::long_upgrade_and_switch_off_by_apply),
    ]
}

/// The tests that need several machines, or other services than Kubernetes and Fabric.
fn extra() -> Vec<Trial> {
    vec![
        trial(gitops::argo::long_tracking_by_annotation),
        trial(gitops::argo::long_tracking_by_label),
        trial(pages::backup_format::long_five_backups_in_s3),
        trial(seeds::pivt::long_grow_through_workflows_and_restore),
        trial(seeds::pivt::long_pivts_own_samples),
        trial(pages::own_ca::long_five_procedures_without_the_key_of_a_ca),
        trial(pages::store::long_external_secrets_with_vault),
        trial(pages::backup::long_an_empty_network_keeps_the_real_backup),
        trial(pages::backup::long_backup),
        trial(pages::backup::long_couchdb_in_s3_and_an_interrupted_restore),
        trial(drain::long_client_loses_no_call),
        trial(gitops::helm::long_typo_and_rollback),
        trial(k8s_builder::long_peers_start_and_upgrade_a_chaincode),
        trial(pages::fabric_ca::long_a_revoked_user_stays_out),
        trial(pages::traefik::long_transaction_through_tls_routes),
        trial(seeds::docker::long_build_and_upgrade_a_chaincode),
        trial(seeds::kafka::long_orders_on_another_machine),
    ]
}
