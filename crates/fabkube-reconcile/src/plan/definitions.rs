//! Whether a chaincode may get a new definition, and whether that needs consent.

use super::difference::overwrite_harm;
use super::draft::Draft;
use super::view::ChannelView;
use crate::hazard::{Harm, Hazard};
use crate::observed::{self, ObservedDefinition, collections_by_name};
use crate::record::DifferenceOrigin;
use fabkube_channel::{definition_digest, msp_ids};
use fabkube_desired::{DesiredChaincode, DesiredOrg};
use fabkube_diagnostics::{Code, Problem, advice};
use fabkube_network::Lifecycle;
use fabric_proto::rpc::lifecycle::StaticCollectionConfig;
use std::collections::BTreeSet;

/// The key of a chaincode in the record.
pub(super) fn key_in_record(chaincode: &DesiredChaincode) -> String {
    format!("chaincode {}", chaincode.name)
}

/// What it means to replace the committed definition.
#[derive(Default)]
pub(super) struct Replacement {
    /// The reasons why the replacement needs consent. Empty if it needs none.
    pub hazards: Vec<Hazard>,
    /// Whether the files have an earlier version than the committed definition.
    pub is_rollback: bool,
}

/// Compares the committed definition with the files and the record. Returns `None` if it must stay,
/// which is then reported.
pub(super) fn check_definition(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    committed: Option<&ObservedDefinition>,
    own_orgs: &[DesiredOrg],
    draft: &mut Draft<'_>,
) -> Option<Replacement> {
    let name = &chaincode.name;
    let definition = &chaincode.definition;
    let new_digest = definition_digest(definition);
    // A first definition has nothing to be compared with, even if it replaces an instantiation of
    // Fabric 1.4.
    let Some(committed) = committed else {
        let old_digest = None;
        draft
            .record
            .record_pending_change(key_in_record(chaincode), old_digest, Some(&new_digest));
        return Some(Replacement::default());
    };

    let old_digest = definition_digest(&committed.content);
    let origin_if_changed = draft.record.compare_and_record(
        view.stored_record,
        key_in_record(chaincode),
        Some(&old_digest),
        Some(&new_digest),
    );

    let past_versions = draft.record.versions.entry(name.clone()).or_default();
    past_versions.insert(committed.version.clone());
    let is_rollback = rolls_back(view, chaincode, committed, past_versions);
    let Some(recorded_origin) = origin_if_changed else {
        return Some(Replacement::default());
    };
    let origin_by_digests = view.origin_corrected_by_job_digests(
        recorded_origin,
        &key_in_record(chaincode),
        Some(&old_digest),
        Some(&new_digest),
    );
    let origin = origin_of_definition_change(view, chaincode, committed, origin_by_digests);
    if origin == DifferenceOrigin::FilesChanged {
        draft.record.record_pending_change(
            key_in_record(chaincode),
            Some(&old_digest),
            Some(&new_digest),
        );
    }

    let changed_field = committed
        .first_differing_field(chaincode)
        .unwrap_or("version");
    if origin == DifferenceOrigin::ChannelChanged {
        draft
            .record
            .forget_digest(&key_in_record(chaincode), Some(&old_digest));
        draft
            .plan
            .obstacles
            .push(drift_problem(view, chaincode, committed, changed_field));
        return None;
    }

    let earlier_refusal_count = draft.plan.refusals.len();
    if let Some(problem) = sequence_or_version_problem(view, chaincode, committed, changed_field) {
        draft.plan.refuse(problem.at(&chaincode.place));
    }
    let mut harms = check_collections(chaincode, committed, own_orgs, draft);
    if is_rollback && let Some(harm) = downgrade_harm(chaincode, committed) {
        harms.push(harm);
    }
    if let Some(harm) = overwrite_harm(origin, name) {
        harms.push(harm);
    }
    let is_refused = draft.plan.refusals.len() > earlier_refusal_count;
    if is_refused {
        return None;
    }

    // Hazard IDs include the sequence, so that consent does not cover a later repeat of the change.
    let sequence = sequence_after(committed).to_string();
    let hazard_id_parts = [view.name(), name, &sequence, &old_digest, &new_digest];
    let hazards = harms
        .into_iter()
        .map(|harm| harm.identified_by(&hazard_id_parts))
        .collect();
    Some(Replacement {
        hazards,
        is_rollback,
    })
}

fn sequence_after(committed: &ObservedDefinition) -> u64 {
    committed.sequence.unwrap_or(0).saturating_add(1)
}

/// Who has changed a definition, given what the record and the digests say.
fn origin_of_definition_change(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
    recorded_origin: DifferenceOrigin,
) -> DifferenceOrigin {
    let desired_sequence = chaincode.definition.sequence.unsigned_abs();
    let has_v2_lifecycle = committed.sequence.is_some();
    if has_v2_lifecycle && desired_sequence >= sequence_after(committed) {
        // A user who writes the next sequence means to replace the committed definition.
        return DifferenceOrigin::FilesChanged;
    }

    let was_added_after_record =
        recorded_origin == DifferenceOrigin::BothChanged && !view.was_in_earlier_files(chaincode);
    let is_unrecorded = recorded_origin == DifferenceOrigin::Unknown || was_added_after_record;
    if is_unrecorded && !view.is_defined_by_others {
        // No genesis block has a definition, so one without a record is somebody else's.
        return DifferenceOrigin::ChannelChanged;
    }
    recorded_origin
}

fn drift_problem(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
    changed_field: &str,
) -> Problem {
    let name = &chaincode.name;
    let channel = view.name();
    let next_sequence = sequence_after(committed);
    let message = format!(
        "somebody else has changed `{changed_field}` of `{name}` in `{channel}`, and fabkube \
         keeps that"
    );
    let help = advice!(
        "to replace that definition, write {}; {}",
        chaincode.item.sequence_setting(next_sequence),
        committed.how_to_accept(chaincode)
    );
    Problem::new(Code::ChannelDrift, message)
        .at(&chaincode.place)
        .help(help)
}

fn downgrade_harm(chaincode: &DesiredChaincode, committed: &ObservedDefinition) -> Option<Harm> {
    // Old files may be a mistake, so they need consent where they change more than the code.
    let changes_more_than_code = requires_init(chaincode)
        || collections_by_name(&chaincode.definition) != collections_by_name(&committed.content);
    changes_more_than_code.then(|| Harm::Downgrade {
        chaincode: chaincode.name.clone(),
        from: committed.version.clone(),
        to: chaincode.definition.version.clone(),
    })
}

/// Whether the files have an earlier version than the committed definition. Of two versions without
/// an order, the one in the files is earlier if it has run before.
fn rolls_back(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
    past_versions: &BTreeSet<String>,
) -> bool {
    let version = &chaincode.definition.version;
    let has_run_before = past_versions.contains(version)
        || view
            .deployed_digests
            .iter()
            .any(|digests| digests.has_version(&chaincode.name, version));
    // If the versions cannot be ordered, one that has run before counts as the older.
    committed.version != *version
        && is_older_version(version, &committed.version).unwrap_or(has_run_before)
}

/// Whether Fabric calls `Init` for each new version.
fn requires_init(chaincode: &DesiredChaincode) -> bool {
    chaincode.definition.init_required || chaincode.lifecycle == Lifecycle::Instantiation
}

/// Refuses an upgrade for which Fabric calls `Init`, if the files only say how to start without
/// data. Fabric remembers the version that was initialized (`core/chaincode/chaincode_support.go`,
/// CheckInit), so the same version needs no second call.
pub(super) fn missing_upgrade_arguments_problem(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    observed: &observed::ObservedChaincode,
) -> Option<Problem> {
    let definition = &chaincode.definition;
    if !requires_init(chaincode) || chaincode.upgrade_arguments.is_some() {
        return None;
    }
    let init_runs_on_existing_data = match &observed.committed {
        // The first definition can replace an instantiation of Fabric 1.4, and inherits its data.
        None => observed.is_instantiated,
        Some(committed) => {
            let is_uninitialized = observed.is_initialized == Some(Ok(false));
            let awaits_reinit = is_uninitialized && !observed.is_first_version();
            committed.version != definition.version
                || committed.content.init_required != definition.init_required
                || awaits_reinit
        }
    };
    if !init_runs_on_existing_data {
        return None;
    }

    let message = format!(
        "`{}` needs `upgradeArguments`, because Fabric calls its `Init` again, on its data in `{}`",
        chaincode.name,
        view.name()
    );
    let help = format!(
        "write {}, or arguments with which `Init` keeps the data; if it has no data yet, copy its \
         `initArguments` there",
        chaincode.item.setting("upgradeArguments", "[]")
    );
    let problem = Problem::new(Code::ChangeNotPermitted, message).at(&chaincode.place);
    Some(problem.help(help))
}

/// Why the sequence or the version in the files cannot follow that of the committed definition,
/// which differs in `changed_field`.
fn sequence_or_version_problem(
    view: &ChannelView<'_>,
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
    changed_field: &str,
) -> Option<Problem> {
    let subject = format!("`{}` in `{}`", chaincode.name, view.name());
    let Some(committed_sequence) = committed.sequence else {
        // Fabric 1.4 has no sequences.
        if committed.version != chaincode.definition.version {
            return None;
        }
        let message = format!(
            "in Fabric 1.4, `{changed_field}` of {subject} changes only with a new version"
        );
        let help = format!("write {}", chaincode.item.setting("version", "NEW"));
        return Some(Problem::new(Code::ChangeNotPermitted, message).help(help));
    };

    let next_sequence = committed_sequence.saturating_add(1);
    // Fabric's sequences have a signed type, but are never negative.
    let desired_sequence = chaincode.definition.sequence.unsigned_abs();
    let is_shared = view.is_shared();
    let is_sequence_unset = desired_sequence == 0;
    let is_counted_automatically = is_sequence_unset && !is_shared;
    if desired_sequence >= next_sequence || is_counted_automatically {
        return None;
    }

    let message = format!(
        "{subject} has sequence {committed_sequence}, and another `{changed_field}` than your files"
    );
    let remedy = if is_shared {
        advice!(
            "write {}, as the other companies must; {}",
            chaincode.item.sequence_setting(next_sequence),
            committed.how_to_accept(chaincode)
        )
    } else {
        chaincode.item.sequence_remedy(next_sequence)
    };
    let help = advice!("if your files are the newer ones, {}", remedy);
    Some(Problem::new(Code::WrongSequence, message).help(help))
}

/// Refuses what peers would refuse (fabric `core/chaincode/lifecycle/scc.go`,
/// validateCollConfigsAgainstCommittedDef), and returns the harm of wider access.
fn check_collections(
    chaincode: &DesiredChaincode,
    committed: &ObservedDefinition,
    own_orgs: &[DesiredOrg],
    draft: &mut Draft<'_>,
) -> Vec<Harm> {
    let has_own_org =
        |members: &BTreeSet<String>| own_orgs.iter().any(|org| members.contains(&org.msp_id));
    let desired_collections = collections_by_name(&chaincode.definition);
    let mut refuse = |message: String, help: String| {
        let problem = Problem::new(Code::ChangeNotPermitted, message).at(&chaincode.place);
        draft.plan.refuse(problem.help(help));
    };

    let mut harms = Vec::new();
    for (name, old_config) in collections_by_name(&committed.content) {
        match desired_collections.get(name) {
            None => refuse(
                format!(
                    "the collection `{name}` cannot be removed from `{}`",
                    chaincode.name
                ),
                "keep it in network.yaml; to stop its use, narrow its `policy`".to_owned(),
            ),
            Some(new_config) if new_config.block_to_live != old_config.block_to_live => refuse(
                format!("`blockToLive` of the collection `{name}` cannot change"),
                format!(
                    "write `blockToLive: {}` again, and add another collection",
                    old_config.block_to_live
                ),
            ),
            Some(new_config) => {
                let old_members = collection_members(old_config);
                let added_members = &collection_members(new_config) - &old_members;
                // A company that holds none of the data gives nothing away.
                let only_gains_access = has_own_org(&added_members) && !has_own_org(&old_members);
                if !added_members.is_empty() && !only_gains_access {
                    harms.push(Harm::SharesData {
                        collection: name.to_owned(),
                        readers: added_members,
                    });
                }
                if old_config.member_only_read && !new_config.member_only_read {
                    let collection = name.to_owned();
                    harms.push(Harm::OpensToReaders { collection });
                }
                if old_config.member_only_write && !new_config.member_only_write {
                    let collection = name.to_owned();
                    harms.push(Harm::OpensToWriters { collection });
                }
            }
        }
    }
    harms
}

fn collection_members(collection: &StaticCollectionConfig) -> BTreeSet<String> {
    collection
        .member_policy()
        .into_iter()
        .flat_map(msp_ids)
        .collect()
}

/// Whether `version` is older than `than`, for versions such as `1.10` and `v2`. `None` for
/// versions without an order, such as commit hashes.
fn is_older_version(version: &str, than: &str) -> Option<bool> {
    Some(parse_version(version)? < parse_version(than)?)
}

fn parse_version(text: &str) -> Option<Vec<u64>> {
    text.trim_start_matches('v')
        .split('.')
        .map(|number| number.parse().ok())
        .collect()
}
