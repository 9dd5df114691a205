//! Whether a chaincode may get a new definition, and whether that needs consent.

use super::difference::overwrites;
use super::draft::Draft;
use super::view::View;
use crate::reconcile::hazard::{Harm, Hazard};
use crate::reconcile::observed::{self, Definition, collections};
use crate::reconcile::record::DifferenceOrigin;
use fabkube_generate::channel::{definition_digest, msp_ids};
use fabkube_generate::desired::DesiredChaincode;
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::Lifecycle;
use fabric_proto::rpc::lifecycle::StaticCollectionConfig;
use std::collections::BTreeSet;

/// The key of a chaincode in the record.
pub(super) fn record_key(chaincode: &DesiredChaincode) -> String {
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
    view: &View<'_>,
    chaincode: &DesiredChaincode,
    committed: Option<&Definition>,
    out: &mut Draft<'_>,
) -> Option<Replacement> {
    let name = &chaincode.name;
    let wanted = &chaincode.definition;
    let new = definition_digest(wanted);
    // The first definition replaces an instantiation of Fabric 1.4, which is not visible.
    let Some(committed) = committed else {
        out.record.announce(record_key(chaincode), None, Some(&new));
        return Some(Replacement::default());
    };
    let old = definition_digest(&committed.content);
    let origin = out
        .record
        .compare(view.recorded, record_key(chaincode), Some(&old), Some(&new));
    let versions = out.record.versions.entry(name.clone()).or_default();
    versions.insert(committed.version.clone());
    let has_run = versions.contains(&wanted.version)
        || view
            .digests
            .iter()
            .any(|all| all.has_version(name, &wanted.version));
    let is_rollback = committed.version != wanted.version
        && is_older(&wanted.version, &committed.version).unwrap_or(has_run);
    let Some(origin) = origin else {
        return Some(Replacement::default());
    };
    let mut origin = view.origin(origin, &record_key(chaincode), Some(&old), Some(&new));

    let next = committed.sequence.unwrap_or(0).saturating_add(1);
    let written = wanted.sequence.unsigned_abs();
    if committed.sequence.is_some() && written >= next {
        // A user who writes the next sequence knows the committed definition.
        origin = DifferenceOrigin::Files;
    }
    if origin == DifferenceOrigin::Files {
        out.record
            .announce(record_key(chaincode), Some(&old), Some(&new));
    }
    let key = committed.difference(chaincode).unwrap_or("version");
    let what = format!("`{name}` in `{}`", view.name());
    if origin == DifferenceOrigin::Channel {
        out.record.disown(&record_key(chaincode), Some(&old));
        let message =
            format!("somebody else has changed `{key}` of {what}, and fabkube keeps that");
        let help = format!(
            "to replace that definition, write `sequence: {next}` in network.yaml; {}",
            committed.how_to_accept(view.name())
        );
        let problem = Problem::new(Code::ChannelDrift, message).at(&chaincode.place);
        out.plan.obstacles.push(problem.help(help));
        return None;
    }

    let refusals = out.plan.refusals.len();
    if let Some(problem) = unusable_number(view, chaincode, committed, key) {
        out.plan.refuse(problem.at(&chaincode.place));
    }
    let mut harms = check_collections(chaincode, committed, out);
    // Old files may be a mistake, so they need consent where they change more than the code.
    if is_rollback
        && (requires_init(chaincode) || collections(wanted) != collections(&committed.content))
    {
        harms.push(Harm::Downgrade {
            chaincode: name.clone(),
            from: committed.version.clone(),
            to: wanted.version.clone(),
        });
    }
    harms.extend(overwrites(origin, name));

    // With the sequence, consent for one change is not valid for the same change a year later.
    let change = [view.name(), name, &next.to_string(), &old, &new];
    let hazards = harms.into_iter().map(|harm| harm.into_hazard(&change));
    (out.plan.refusals.len() == refusals).then(|| Replacement {
        hazards: hazards.collect(),
        is_rollback,
    })
}

/// Whether Fabric calls `Init` for each new version.
fn requires_init(chaincode: &DesiredChaincode) -> bool {
    chaincode.definition.init_required || chaincode.lifecycle == Lifecycle::Instantiation
}

/// Refuses an upgrade for which Fabric calls `Init`, if the files only say how to start without
/// data. Fabric remembers the version that was initialized (`core/chaincode/chaincode_support.go`,
/// CheckInit), so the same version needs no second call.
pub(super) fn missing_arguments(
    view: &View<'_>,
    chaincode: &DesiredChaincode,
    found: &observed::ObservedChaincode,
) -> Option<Problem> {
    let wanted = &chaincode.definition;
    if !requires_init(chaincode) || chaincode.upgrade_arguments.is_some() {
        return None;
    }
    let finds_data = match &found.committed {
        None => found.is_instantiated,
        Some(committed) => {
            committed.version != wanted.version
                || committed.content.init_required != wanted.init_required
                || found.is_initialized == Some(Ok(false)) && !found.is_first()
        }
    };
    if !finds_data {
        return None;
    }

    let message = format!(
        "`{}` needs `upgradeArguments`, because Fabric calls its `Init` again, on its data in `{}`",
        chaincode.name,
        view.name()
    );
    let help = "write `upgradeArguments: []` in network.yaml, or arguments with which `Init` keeps \
                the data; if it has no data yet, copy its `initArguments` there";
    let problem = Problem::new(Code::ChangeNotPermitted, message).at(&chaincode.place);
    Some(problem.help(help))
}

/// Why the sequence or the version in the files cannot follow that of the committed definition,
/// which differs in `key`.
fn unusable_number(
    view: &View<'_>,
    chaincode: &DesiredChaincode,
    committed: &Definition,
    key: &str,
) -> Option<Problem> {
    let what = format!("`{}` in `{}`", chaincode.name, view.name());
    let Some(sequence) = committed.sequence else {
        if committed.version != chaincode.definition.version {
            return None;
        }
        let message = format!("in Fabric 1.4, `{key}` of {what} changes only with a new version");
        let help = "raise its `version` in network.yaml";
        return Some(Problem::new(Code::ChangeNotPermitted, message).help(help));
    };

    let next = sequence.saturating_add(1);
    let written = chaincode.definition.sequence.unsigned_abs();
    let is_shared = !view.desired.external_msp_ids.is_empty();
    if written >= next || written == 0 && !is_shared {
        return None;
    }
    let message = format!("{what} has sequence {sequence}, and another `{key}` than your files");
    let remedy = if is_shared {
        let accept = committed.how_to_accept(view.name());
        format!("write `sequence: {next}`, as the other companies must; {accept}")
    } else {
        "remove `sequence`: fabkube counts it".to_owned()
    };
    let help = format!("if your files are the newer ones, {remedy}");
    Some(Problem::new(Code::WrongSequence, message).help(help))
}

/// Refuses what peers would refuse (fabric `core/chaincode/lifecycle/scc.go`,
/// validateCollConfigsAgainstCommittedDef), and returns the harm of new members.
fn check_collections(
    chaincode: &DesiredChaincode,
    committed: &Definition,
    out: &mut Draft<'_>,
) -> Vec<Harm> {
    let wanted = collections(&chaincode.definition);
    let mut harms = Vec::new();
    for (name, old) in collections(&committed.content) {
        let (message, help) = match wanted.get(name) {
            None => (
                format!(
                    "the collection `{name}` cannot be removed from `{}`",
                    chaincode.name
                ),
                "keep it in network.yaml; to stop its use, narrow its `policy`".to_owned(),
            ),
            Some(new) if new.block_to_live != old.block_to_live => (
                format!("`blockToLive` of the collection `{name}` cannot change"),
                format!(
                    "write `blockToLive: {}` again, and add another collection",
                    old.block_to_live
                ),
            ),
            Some(new) => {
                let added = &members(new) - &members(old);
                if !added.is_empty() {
                    harms.push(Harm::SharesData {
                        collection: name.to_owned(),
                        readers: added,
                    });
                }
                continue;
            }
        };
        let problem = Problem::new(Code::ChangeNotPermitted, message).at(&chaincode.place);
        out.plan.refuse(problem.help(help));
    }
    harms
}

fn members(collection: &StaticCollectionConfig) -> BTreeSet<String> {
    collection
        .member_orgs_policy
        .iter()
        .flat_map(|policy| &policy.signature_policy)
        .flat_map(msp_ids)
        .collect()
}

/// Whether `version` is older than `than`, for versions such as `1.10` and `v2`. `None` for
/// versions without an order, such as commit hashes.
fn is_older(version: &str, than: &str) -> Option<bool> {
    Some(numbers(version)? < numbers(than)?)
}

fn numbers(text: &str) -> Option<Vec<u64>> {
    text.trim_start_matches('v')
        .split('.')
        .map(|number| number.parse().ok())
        .collect()
}
