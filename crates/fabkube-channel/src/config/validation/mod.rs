//! Tries a configuration before anybody signs it: with the identities that the project knows, can
//! orderers, peers, clients and administrators still do their work?
//!
//! What orderers refuse does no harm, and is left to them. This finds what they accept.

mod evaluator;
mod chaincodes;
mod auditors;
mod discovery;
mod references;
mod requirements;
mod block_signers;
mod undo;

pub(crate) use auditors::auditor_warnings;
pub(crate) use block_signers::{ORDERER_ROLE_DOUBT_KEY, block_signer_problem};
pub(crate) use chaincodes::{capability_problems, chaincode_problems};
pub(crate) use discovery::discovery_problems;
pub(crate) use evaluator::{Identity, IdentityKind, ValidationInputs};
pub(crate) use references::read_only_members;
pub(crate) use requirements::{
    BATCH_TIMEOUT_DOUBT_KEY, DEFAULT_ENDORSEMENT_KEY_PREFIX, ENDPOINTS_DOUBT_KEY,
    SIGNED_SIZE_DOUBT_KEY, SLOW_ELECTION_DOUBT_KEY, max_bytes_doubt,
};

use evaluator::{Assumption, PolicyEvaluator};
use fabkube_crypto::OwnCertificates;
use fabkube_diagnostics::{Code, Place, Problem, advice, command, help_with_new_network_hint};
use fabkube_network::{Channel, CreatedBy};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::policies::Policy;
use requirements::Importance;
use std::collections::BTreeMap;
use undo::UpdateNeeds;

/// The reasons not to use a channel configuration, as its trial has found them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Objections {
    /// The first reason why transactions, or the update that undoes the change, are certain to
    /// fail. `None` if there is no such reason.
    pub fatal_reason: Option<String>,
    /// The chaincode whose own `policy` is the `fatal_reason`, if any.
    pub unendorsed_chaincode: Option<String>,
    /// Messages about what may be fatal, or fails without being fatal, each by a key that stays the
    /// same in every release.
    pub doubts: BTreeMap<String, String>,
}

/// Tries the change from `before` to `after`, and returns what it would break. Failures that
/// `before` already has do not count.
pub(crate) fn objections_to_change(
    before: &ConfigGroup,
    after: &ConfigGroup,
    inputs: &ValidationInputs,
) -> Objections {
    find_objections(Some(before), after, inputs, &OwnCertificates::default())
}

/// Tries the change from `old_root` to `new_root`, and returns what it would break. If `old_root`
/// is `None`, tries `new_root` as a new channel.
pub(crate) fn find_objections(
    old_root: Option<&ConfigGroup>,
    new_root: &ConfigGroup,
    inputs: &ValidationInputs,
    certificates: &OwnCertificates<'_>,
) -> Objections {
    let mut objections = Objections::default();
    if old_root == Some(new_root) {
        return objections;
    }

    let old_evaluator =
        old_root.map(|root| PolicyEvaluator::new(root, &inputs.identities, certificates));
    let new_evaluator = PolicyEvaluator::new(new_root, &inputs.identities, certificates);
    // The old configuration must allow this update, and the new one must allow undoing it.
    let undo_needs = UpdateNeeds::for_undo(old_root, new_root);
    let mut old_requirements = BTreeMap::new();
    if let Some(old_evaluator) = &old_evaluator {
        let update_needs = UpdateNeeds::for_change(old_evaluator.root, new_root);
        for requirement in requirements::evaluate(old_evaluator, inputs, &update_needs) {
            old_requirements.insert(requirement.key.clone(), requirement);
        }
    }

    // A user who admits a company expects the channel to rely on its identities.
    let admits_external_orgs = old_evaluator.as_ref().is_none_or(|old_evaluator| {
        let has_new_external_org = !new_evaluator
            .external_msp_ids
            .is_subset(&old_evaluator.external_msp_ids);
        has_new_external_org && has_same_policies(old_evaluator.root, new_root)
    });
    // In a new channel, assume that other companies have the identities that their policies need.
    let is_new_shared_channel = old_root.is_none() && !new_evaluator.external_msp_ids.is_empty();

    for requirement in requirements::evaluate(&new_evaluator, inputs, &undo_needs) {
        let tolerated_assumption = match old_requirements.get(&requirement.key) {
            Some(old_requirement) => match old_requirement.needed_assumption {
                Some(assumption) => assumption,
                // The old configuration fails this requirement too, so the update is not at fault.
                None => continue,
            },
            None => Assumption::OneOfEachKind,
        };

        let failure = requirement.failure;
        let Some(assumption) = requirement.needed_assumption else {
            // The requirement fails, whatever is assumed.
            if requirement.importance != Importance::Vital {
                objections.doubts.insert(requirement.key, failure);
            } else if objections.fatal_reason.is_none() {
                objections.fatal_reason = Some(failure);
                let chaincode = inputs.chaincode_with_own_policy(&requirement.key);
                objections.unendorsed_chaincode = chaincode.map(str::to_owned);
            }
            continue;
        };

        let relies_on_admitted_orgs =
            admits_external_orgs && assumption == Assumption::OneOfEachKind;
        let is_expected = relies_on_admitted_orgs || is_new_shared_channel;
        if assumption > tolerated_assumption && !is_expected {
            let doubt =
                format!("{failure}; this would need identities that are not in your project");
            objections.doubts.insert(requirement.key, doubt);
        }
    }
    objections
}

/// Whether all groups that exist in both configurations have the same policies.
fn has_same_policies(left: &ConfigGroup, right: &ConfigGroup) -> bool {
    comparable_policies(left).eq(comparable_policies(right))
        && left
            .groups
            .iter()
            .filter_map(|(name, subgroup)| Some((subgroup, right.groups.get(name)?)))
            .all(|(left, right)| has_same_policies(left, right))
}

/// The policies of a group, except `BlockValidation`: with BFT, it changes with each consenter.
fn comparable_policies(group: &ConfigGroup) -> impl Iterator<Item = (&String, &Option<Policy>)> {
    group
        .policies
        .iter()
        .filter(|(name, _)| *name != "BlockValidation")
        .map(|(name, entry)| (name, &entry.policy))
}

/// Where the files define a channel and its organizations.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChannelPlaces {
    pub channel: Place,
    /// The place of each org, with the texts by which a message can name it.
    orgs: Vec<([String; 2], Place)>,
}

impl ChannelPlaces {
    pub(crate) fn for_channel(channel: &Channel) -> Self {
        let orgs = channel.config.orgs().map(|(_, org)| {
            let names = [format!("`{}`", org.msp_id), format!("/{}/", org.name)];
            (names, org.place.clone())
        });
        Self {
            channel: channel.place.clone(),
            orgs: orgs.collect(),
        }
    }

    /// A single place for all problems, for a configuration that does not come from the files.
    pub(crate) fn single(place: &Place) -> Self {
        Self {
            channel: place.clone(),
            orgs: Vec::new(),
        }
    }

    fn located_problem(&self, code: Code, message: String) -> Problem {
        let org = self
            .orgs
            .iter()
            .find(|(names, _)| names.iter().any(|name| message.contains(name)));
        Problem::new(code, message).at(org.map_or(&self.channel, |(_, place)| place))
    }
}

impl Objections {
    /// The error for the fatal objection; `None` if there is none.
    pub(crate) fn refusal(&self, channel: &str, places: &ChannelPlaces) -> Option<Problem> {
        let message = format!(
            "this configuration would break `{channel}`: {}",
            self.fatal_reason.as_ref()?
        );
        let help = match &self.unendorsed_chaincode {
            Some(chaincode) => format!(
                "give `{chaincode}` a `policy` that the remaining members satisfy: write `{{name: \
                 {channel}, policy: RULE}}`, with any other keys of that item, in the chaincode's \
                 `channels` in network.yaml"
            ),
            None => "correct the policy or the value in configtx.yaml".to_owned(),
        };
        Some(
            places
                .located_problem(Code::BreaksChannel, message)
                .help(help),
        )
    }

    /// Warnings for the files of a channel, which may already run with these faults.
    pub(crate) fn warnings(&self, channel: &Channel) -> Vec<Problem> {
        let name = &channel.name;
        let places = ChannelPlaces::for_channel(channel);
        let Some(fatal_reason) = &self.fatal_reason else {
            return self.problems(name, &places);
        };

        let mut help = advice!("correct the policy or the value in configtx.yaml");
        let concerns_admins = fatal_reason.contains("administrators");
        if concerns_admins {
            help += ", or add an administrator in values.yaml: \
                     `orgs: {DOMAIN: {users: {bob: {role: admin}}}}`";
        }
        let has_genesis_block = channel.created_by != CreatedBy::Transaction;
        if has_genesis_block {
            help += "; this does not change a pinned genesis block, so with one:\n";
            help += help_with_new_network_hint(advice!(
                "run {}; if no node has joined this channel, first run {}",
                command::apply(),
                command::fabkube(format!("channel genesis --replace --channel {name}"))
            ));
        }

        let message = format!("`{name}` cannot work as configured: {fatal_reason}");
        vec![
            places
                .located_problem(Code::UnworkableChannel, message)
                .help(help),
        ]
    }

    /// The [`Self::refusal`], or else a warning for each doubt.
    pub(crate) fn problems(&self, channel_name: &str, places: &ChannelPlaces) -> Vec<Problem> {
        if let Some(refusal) = self.refusal(channel_name, places) {
            return vec![refusal];
        }
        let help = "correct the policy or the value in configtx.yaml, unless you intend this";
        self.doubts
            .values()
            .map(|doubt| format!("in `{channel_name}`, {doubt}"))
            .map(|message| {
                places
                    .located_problem(Code::MayBreakChannel, message)
                    .help(help)
            })
            .collect()
    }
}
