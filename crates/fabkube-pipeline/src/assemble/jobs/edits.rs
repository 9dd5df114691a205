//! Which differences between a genesis block and the files the scripts of a Job can deploy.

use super::chaincodes::SHARED_CHANNEL_REASON;
use crate::desired::{Digests, org_joins_channel, sanitize_subject};
use fabkube_channel::{
    ChannelStart, DesiredConfig, EditablePart, Faults, RunningConfig, SettingPart,
};
use fabkube_diagnostics::Problems;
use fabkube_network::{Channel, Consensus, CreatedBy, Network, Org, OrgKind, Rule};
use std::collections::{BTreeMap, BTreeSet};

/// The edits that lead from the first configuration of a channel to the one in the files.
pub(crate) struct JobEdits<'a> {
    channel: &'a Channel,
    /// Whether other companies are in the channel.
    is_shared: bool,
    pub faults: &'a Faults,
    pub initial_state: ChannelStart,
    /// The first namespace with all keys that must sign a change, in the order of
    /// `initial_state.editable_parts`; `None` if no namespace has them.
    signing_namespaces: Vec<Option<&'a str>>,
}

/// Whether the scripts can start a channel with `block`, and then bring it to `config`. `faults`
/// are those of the channel with this block.
pub(crate) fn can_deploy(
    network: &Network,
    channel: &Channel,
    block: &[u8],
    config: &DesiredConfig,
    faults: &Faults,
) -> bool {
    let Ok(genesis) = RunningConfig::from_bytes(block, channel.place.clone(), &mut Problems::new())
    else {
        return false;
    };
    let edits = JobEdits::new(
        network,
        channel,
        faults,
        ChannelStart::from_block(&genesis, config),
    );
    let mut digests = Digests::default();
    digests.add_config(config, network.fabric_version);
    faults.corrected_genesis_fault.is_none()
        // The scripts take a renamed org for another one, except in a shared channel.
        && (edits.is_shared || edits.initial_state.renamed_orgs.is_empty())
        && edits.refused_edits(&digests).is_empty()
}

impl<'a> JobEdits<'a> {
    pub(super) fn new(
        network: &'a Network,
        channel: &'a Channel,
        faults: &'a Faults,
        initial_state: ChannelStart,
    ) -> Self {
        let members = own_members(network, channel);
        Self {
            channel,
            is_shared: !channel.external_msp_ids().is_empty(),
            faults,
            signing_namespaces: signing_namespaces(
                network,
                channel,
                &members,
                &initial_state.editable_parts,
            ),
            initial_state,
        }
    }

    pub(super) fn parts_with_signing_namespace(
        &self,
    ) -> impl Iterator<Item = (&EditablePart, Option<&'a str>)> {
        self.initial_state
            .editable_parts
            .iter()
            .zip(self.signing_namespaces.iter().copied())
    }

    /// The settings that differ between the genesis block and the files, and that the scripts
    /// cannot change, each with the digest of its value in the files. `obstacle` in
    /// `templates/job/_record.jq` has the same rules.
    pub(crate) fn refused_edits<'s>(&'s self, digests: &'s Digests) -> BTreeMap<&'s str, &'s str> {
        let mut editable_subjects = BTreeSet::new();
        let mut new_org_prefixes = Vec::new();
        for (part, signing_namespace) in self.parts_with_signing_namespace() {
            if self.is_compared_by_job(part)
                && self.refusal_reason(part, signing_namespace).is_none()
            {
                editable_subjects.insert(sanitize_subject(&part.key.to_string()));
            }
            let is_new_org = part.key.part == SettingPart::Group;
            if is_new_org {
                new_org_prefixes.push(format!("{} ", part.key));
            }
        }

        let mut edits = BTreeMap::new();
        for subject in self.initial_state.differences.keys() {
            let identity_subject = format!("identity of {subject}");
            let genesis_identity = self.initial_state.consenter_identities.get(subject);
            let is_renewed_consenter = genesis_identity
                .is_some_and(|identity| digests.has_value(&identity_subject, Some(identity)));
            let is_editable = editable_subjects.contains(&sanitize_subject(subject));
            let is_in_new_org = new_org_prefixes
                .iter()
                .any(|prefix| subject.starts_with(prefix));
            let is_deployable = is_renewed_consenter || is_editable || is_in_new_org;
            // A value subject only repeats a setting, with its content instead of its digest.
            let is_value_subject = subject.starts_with("value of ");
            if !is_deployable && !is_value_subject {
                // Prefer the identity digest, so that renewing the certificate of an added
                // consenter does not count as a new edit.
                let digest_subject = if digests.lacks(&identity_subject) {
                    subject
                } else {
                    &identity_subject
                };
                edits.insert(subject.as_str(), digests.digest_of(digest_subject));
            }
        }
        edits
    }

    /// Whether Jobs compare a part with the files. In a shared channel, that is true only for the
    /// anchor peers of our own orgs.
    pub(super) fn is_compared_by_job(&self, part: &EditablePart) -> bool {
        if !self.is_shared {
            return true;
        }
        let is_in_own_org = self.channel.config.application_orgs().iter().any(|member| {
            member.local_org_id().is_some() && part.key.group.last() == Some(&member.name)
        });
        is_in_own_org && part.key.is_value_named("AnchorPeers")
    }

    /// The reason why a Job must not edit a part; `None` if it may.
    pub(super) fn refusal_reason<'p>(
        &'p self,
        part: &'p EditablePart,
        signing_namespace: Option<&str>,
    ) -> Option<&'p str> {
        if self.is_shared {
            Some(SHARED_CHANNEL_REASON)
        } else if matches!(self.channel.config.consensus(), Some(Consensus::Bft { .. })) {
            Some("it is a BFT channel")
        } else if signing_namespace.is_none() {
            Some("no namespace has all the keys that must sign")
        } else {
            self.faults.risk_of_changing(&part.key).map(String::as_str)
        }
    }
}

pub(super) fn has_ledger(network: &Network, org: &Org, channel: &Channel) -> bool {
    let is_joined = org.kind == OrgKind::Orderer || channel.created_by != CreatedBy::SystemBlock;
    is_joined && !org.nodes.is_empty() && org_joins_channel(network, org.id, channel)
}

/// The first namespace whose administrators can sign and send a change of each of `parts`; `None`
/// if there is none. A Job has one administrator of each org in its namespace.
fn signing_namespaces<'a>(
    network: &Network,
    channel: &Channel,
    members: &[&'a Org],
    parts: &[EditablePart],
) -> Vec<Option<&'a str>> {
    let mut msp_ids_by_namespace: BTreeMap<&str, Vec<&str>> = members
        .iter()
        .filter(|org| has_ledger(network, org, channel))
        .map(|org| (org.namespace.as_str(), Vec::new()))
        .collect();
    // Only the Job of a namespace with a ledger can send an update, but all its orgs can sign.
    for org in members {
        if let Some(msp_ids) = msp_ids_by_namespace.get_mut(org.namespace.as_str()) {
            msp_ids.push(&org.msp_id);
        }
    }
    let read_only_members = channel.read_only_members();
    msp_ids_by_namespace
        .retain(|_, msp_ids| msp_ids.iter().any(|id| !read_only_members.contains(id)));

    parts
        .iter()
        .map(|part| {
            let can_sign = |msp_ids: &[&str]| {
                Rule::missing_admins([&part.required_signers], msp_ids).is_none()
            };
            msp_ids_by_namespace
                .iter()
                .find(|(_, msp_ids)| can_sign(msp_ids))
                .map(|(namespace, _)| *namespace)
        })
        .collect()
}

/// The project's orgs that are in the channel's configuration, or whose nodes join it.
pub(super) fn own_members<'a>(network: &'a Network, channel: &Channel) -> Vec<&'a Org> {
    let config_org_ids: Vec<_> = channel
        .config
        .orgs()
        .filter_map(|(_, org)| org.local_org_id())
        .collect();
    network
        .orgs
        .iter()
        .filter(|org| {
            config_org_ids.contains(&org.id) || org_joins_channel(network, org.id, channel)
        })
        .collect()
}
