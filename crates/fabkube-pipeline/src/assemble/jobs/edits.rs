//! Which differences between a channel and the files the scripts of a Job can deploy.

use super::chaincodes::SHARED_CHANNEL_REASON;
use fabkube_channel::{ChannelStart, DesiredConfig, EditablePart, Faults, RunningConfig};
use fabkube_desired::{Digests, org_joins_channel, role_joins_channel, sanitize_subject};
use fabkube_diagnostics::Problems;
use fabkube_network::{Channel, Consensus, Network, Org, Role, Rule};
use std::collections::BTreeMap;

pub(super) const NO_SIGNERS_REASON: &str = "no namespace has all the keys that must sign";

/// The edits that lead from the first configuration of a channel to the one in the files.
pub(crate) struct JobEdits<'a> {
    channel: &'a Channel,
    /// Whether other companies are in the channel.
    is_shared: bool,
    /// Whether peers cannot confirm a change of a chaincode within one version.
    chaincodes_need_new_version: bool,
    pub faults: &'a Faults,
    pub initial_state: ChannelStart,
    /// The first namespace with all keys that must sign a change, in the order of
    /// `initial_state.editable_parts`; `None` if no namespace has them.
    signing_namespaces: Vec<Option<&'a str>>,
    /// The index of each of `initial_state.editable_parts`, by its subject in the digests.
    part_indexes: BTreeMap<String, usize>,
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
            chaincodes_need_new_version: !network.fabric_version.features().can_query_approved,
            faults,
            signing_namespaces: signing_namespaces(
                network,
                channel,
                &members,
                &initial_state.editable_parts,
            ),
            part_indexes: initial_state
                .editable_parts
                .iter()
                .enumerate()
                .map(|(index, part)| (sanitize_subject(&part.key.to_string()), index))
                .collect(),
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
    /// cannot change, each with the digest of its value in the files.
    pub(crate) fn refused_edits<'s>(&'s self, digests: &'s Digests) -> BTreeMap<&'s str, &'s str> {
        let ChannelStart {
            differences,
            consenter_identities,
            ..
        } = &self.initial_state;
        let mut genesis_texts = differences.clone();
        for (subject, identity) in consenter_identities {
            genesis_texts.insert(identity_of(subject), Some(identity.clone()));
        }
        let record = Digests::from_subjects(&genesis_texts);

        let mut edits = BTreeMap::new();
        for subject in differences.keys() {
            if self.obstacle(&record, digests, subject).is_some() {
                // Prefer the identity digest, so that renewing the certificate of an added
                // consenter does not count as a new edit.
                let identity = identity_of(subject);
                let digest_subject = if digests.lacks(&identity) {
                    subject
                } else {
                    &identity
                };
                edits.insert(subject.as_str(), digests.digest_of(digest_subject));
            }
        }
        edits
    }

    /// Why the scripts cannot lead a channel with this `record` to the `digests` of the files, as
    /// far as `subjects` go. The text is a clause such as "the Job cannot add a consenter".
    pub(super) fn describe_refusal<'s>(
        &self,
        record: &Digests,
        digests: &Digests,
        subjects: impl Iterator<Item = &'s str>,
    ) -> Option<String> {
        let is_consenter = |subject: &str| subject.starts_with("/Channel/Orderer consenter ");
        // Consenters come first, because they explain the changes of addresses.
        let (subject, reason) = subjects
            .filter(|subject| record.digest_of(subject) != digests.digest_of(subject))
            .filter_map(|subject| Some((subject, self.obstacle(record, digests, subject)?)))
            .min_by_key(|(subject, _)| !is_consenter(subject))?;

        let edit = match subject {
            "the first block" => "change the genesis block".to_owned(),
            "the members" => "change the orderers that join a channel".to_owned(),
            _ if !is_consenter(subject) => format!("change {subject}"),
            _ if digests
                .subjects()
                .filter(|other| is_consenter(other))
                .count()
                > record
                    .subjects()
                    .filter(|other| is_consenter(other))
                    .count() =>
            {
                "add a consenter".to_owned()
            }
            _ => "change a consenter".to_owned(),
        };
        Some(match reason {
            "" => format!("the Job cannot {edit}"),
            reason => format!("the Job cannot {edit}: {reason}"),
        })
    }

    /// Why the scripts cannot change a subject from its digest in `record` to that in `digests`,
    /// possibly as an empty text; `None` if they can. `obstacle` in `templates/job/_record.jq` has
    /// the same rules.
    fn obstacle(&self, record: &Digests, digests: &Digests, subject: &str) -> Option<&str> {
        // These subjects only help to judge the others.
        let is_auxiliary = ["value of ", "identity of ", "version ", "retired keys "]
            .iter()
            .any(|prefix| subject.starts_with(prefix));
        if is_auxiliary {
            return None;
        }
        if subject.starts_with("chaincode ") {
            return self.chaincode_obstacle(record, digests, subject);
        }

        let is_added = |subject: &str| record.lacks(subject) && !digests.lacks(subject);
        let identity = identity_of(subject);
        let keeps_identity = !digests.lacks(&identity)
            && record.digest_of(&identity) == digests.digest_of(&identity);
        if keeps_identity || (subject.starts_with("peers of ") && is_added(subject)) {
            return None;
        }

        let subject = sanitize_subject(subject);
        let is_in_new_org = subject.match_indices(' ').any(|(end, _)| {
            let group = &subject[..end];
            self.compared_part(group).is_some() && record.lacks(group) && record.lacks(&subject)
        });
        if is_in_new_org {
            return None;
        }
        match self.compared_part(&subject) {
            Some((part, signing_namespace)) => self.refusal_reason(part, signing_namespace),
            None => Some(""),
        }
    }

    /// The part with this subject and its signing namespace, if Jobs compare it with the files.
    pub(super) fn compared_part(&self, subject: &str) -> Option<(&EditablePart, Option<&'a str>)> {
        let index = *self.part_indexes.get(subject)?;
        let part = &self.initial_state.editable_parts[index];
        self.is_compared_by_job(part)
            .then(|| (part, self.signing_namespaces[index]))
    }

    /// Like [`Self::obstacle`], for a subject that begins with `chaincode NAME`.
    fn chaincode_obstacle(
        &self,
        record: &Digests,
        digests: &Digests,
        subject: &str,
    ) -> Option<&str> {
        let name = subject.split(' ').nth(1)?;
        // A chaincode that the files no longer have stays defined.
        let version = digests.subjects().find(|other| {
            other.starts_with("version ") && other.ends_with(&format!(" of {name}"))
        })?;

        if self.chaincodes_need_new_version && !record.lacks(version) {
            Some("this Fabric needs a new version for that")
        } else if record.lacks(subject) {
            None
        } else if subject.contains(" collection ") {
            Some("a collection can only be added")
        } else {
            self.is_shared.then_some(SHARED_CHANNEL_REASON)
        }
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
            Some(NO_SIGNERS_REASON)
        } else {
            self.faults.risk_of_changing(&part.key).map(String::as_str)
        }
    }
}

fn identity_of(subject: &str) -> String {
    format!("identity of {subject}")
}

/// Whether a node of the org has the channel.
pub(super) fn has_ledger(network: &Network, org: &Org, channel: &Channel) -> bool {
    role_has_ledger(network, org, Role::Peer, channel)
        || role_has_ledger(network, org, Role::Orderer, channel)
}

/// Whether the org has nodes of this role, and they have the channel.
pub(super) fn role_has_ledger(network: &Network, org: &Org, role: Role, channel: &Channel) -> bool {
    org.all_nodes().iter().any(|node| node.role == role)
        && role_joins_channel(network, org.id, role, channel)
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
