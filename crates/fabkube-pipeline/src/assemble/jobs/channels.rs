//! The channels of network.json: who creates them, and which Job may set each part.

use super::chaincodes::{self, JobChaincode};
use super::config_maps::Files;
use super::edits::{JobEdits, has_ledger, own_members, role_has_ledger};
use super::endorsers::{JobEndpoint, external_root_file, orgs_with_peers};
use crate::Generated;
use crate::assemble::bundle::BundleContent;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_channel::{
    ChannelStart, EditablePart, Faults, ReceivedBlock, RunningConfig, SettingPart,
};
use fabkube_desired::{
    DesiredChannel, Digests, NamespacedName, PlanFacts, role_joins_channel, sanitize_subject,
};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{
    Channel, Consensus, CreatedBy, MspSource, Network, Org, OrgRoot, Role, names,
};
use rayon::prelude::*;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The length in bytes of the encoded header of a genesis block.
const GENESIS_HEADER_LENGTH: usize = 36;

/// A channel, for the Job of one namespace. Orgs are named as in the document's `orgs`.
#[derive(Serialize)]
pub(super) struct JobChannel<'a> {
    name: &'a str,
    /// The name of the ConfigMap with the digests that were last carried out.
    #[serde(rename = "record")]
    digests_config_map: String,
    /// The name of the ConfigMap that `apply` writes before it changes anything.
    #[serde(rename = "record_of_apply")]
    record_config_map: String,
    digests: &'a Digests,
    /// The digests of the subjects in which a newly created channel differs from the files.
    #[serde(rename = "start")]
    initial_digests: Digests,
    /// The first bytes of the genesis block, which contain its hash, in base64. `None` if a
    /// transaction creates the channel.
    #[serde(rename = "first_bytes")]
    genesis_header: Option<String>,
    is_bft: bool,
    /// Whether other companies are in the channel.
    is_shared: bool,
    /// Whether the channel belongs to other companies. They know its policies, and commit its
    /// chaincodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_followed: bool,
    /// Whether the channel could not work as the files define it, so that `apply` refuses them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_fatal: bool,
    /// Our members of a followed channel as the files define them, by the names of their groups.
    /// The Job compares them with the channel's, which the others have written.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    definitions: &'a BTreeMap<String, Value>,
    /// The orgs of this namespace whose nodes have the channel's ledger.
    orgs: Vec<&'a str>,
    /// The orgs of this namespace whose orderers join the channel with its genesis block.
    ordering_orgs: Vec<&'a str>,
    /// The orgs of this namespace whose peers join the channel.
    peer_orgs: Vec<&'a str>,
    /// The orgs that sign each update.
    signers: Vec<&'a str>,
    /// The org that creates the channel with `CHANNEL.tx`; `None` if this Job does not create it.
    creator: Option<&'a str>,
    /// The orgs that set their first anchor peers with `ORG.NAMESPACE.CHANNEL.anchors.tx`.
    #[serde(rename = "first_anchors")]
    orgs_with_anchor_tx: Vec<&'a str>,
    /// The orderers that the Job can call for the channel. External ones come last.
    orderers: Vec<OrdererEntry>,
    /// The number of the channel's consenters, including those of other companies. With Solo and
    /// Kafka, and for a followed channel, the number of its orderers.
    consenters: usize,
    /// The number of consenters that must agree on a block.
    quorum: usize,
    parts: Vec<PartEntry<'a>>,
    chaincodes: Vec<JobChaincode<'a>>,
}

#[derive(Serialize)]
struct OrdererEntry {
    #[serde(flatten)]
    endpoint: JobEndpoint,
    /// The `NAMESPACE/NAME` of the orderer; `None` if it is external.
    node: Option<String>,
    /// Whether the orderer is a consenter that the Job of another namespace joins to the channel.
    #[serde(rename = "is_awaited")]
    is_joined_by_other_job: bool,
}

impl OrdererEntry {
    fn external(endpoint: JobEndpoint) -> Self {
        Self {
            endpoint,
            node: None,
            is_joined_by_other_job: false,
        }
    }
}

/// An [`EditablePart`] in network.json: a value, a policy or a member that the scripts can set.
#[derive(Serialize)]
struct PartEntry<'a> {
    /// The name of the part in the digests.
    subject: String,
    path: &'a [String],
    element: &'a Value,
    is_org: bool,
    /// Whether this Job sets the part. Otherwise, it waits for the Job of another namespace.
    is_set_here: bool,
    /// The reason why an edit must not lead to this value; `None` if it may.
    #[serde(rename = "risk", skip_serializing_if = "Option::is_none")]
    refusal_reason: Option<&'a str>,
}

/// The data and files of a channel that are the same for the Jobs of all namespaces.
pub(in crate::assemble) struct PreparedChannel<'a> {
    pub channel: &'a Channel,
    /// The channel's genesis block or creation transaction, the transactions for anchor peers, the
    /// private data collections, and the TLS roots of imported orderers, by file name.
    pub files: Files,
    network: &'a Network,
    desired: &'a DesiredChannel,
    facts: &'a PlanFacts,
    pub digests: &'a Digests,
    genesis_header: Option<String>,
    pub edits: JobEdits<'a>,
    /// Our members of a followed channel, in JSON.
    own_org_definitions: BTreeMap<String, Value>,
    /// The orderers of a followed channel.
    imported_orderers: Vec<JobEndpoint>,
    /// The project's orgs that are in the channel's configuration, or whose nodes join it.
    own_orgs: Vec<&'a Org>,
}

/// The number of a channel's consenters, and how many of them must agree.
struct Quorum {
    consenter_count: usize,
    required_votes: usize,
}

impl<'a> PreparedChannel<'a> {
    /// Prepares all channels of a network. A system channel comes first.
    pub(in crate::assemble) fn prepare_all(
        generated: &'a Generated,
        content: &'a BundleContent,
        faults_by_channel: &'a BTreeMap<String, Faults>,
    ) -> Result<Vec<Self>, Stop> {
        let network = &generated.network;
        let mut channels = (0..network.channels.len())
            .into_par_iter()
            .map(|index| {
                let newest_block = generated
                    .artifacts
                    .newest_block(&network.channels[index].name);
                Self::new(network, newest_block, content, faults_by_channel, index)
            })
            .collect::<Result<Vec<_>, _>>()?;
        // The system channel comes first, because the others are created through it.
        channels.sort_by_key(|prepared| prepared.channel.created_by != CreatedBy::SystemBlock);
        Ok(channels)
    }

    /// Prepares the channel at `channel_index` among the network's channels. Only a followed
    /// channel has a `newest_block`.
    fn new(
        network: &'a Network,
        newest_block: Option<&ReceivedBlock>,
        content: &'a BundleContent,
        faults_by_channel: &'a BTreeMap<String, Faults>,
        channel_index: usize,
    ) -> Result<Self, Stop> {
        let channel = &network.channels[channel_index];
        let bundle = &content.public_bundle;
        let desired = &bundle.desired.channels[channel_index];
        let name = &channel.name;
        let desired_configs = &bundle.payload.configs;

        let mut files = chaincodes::collection_files(network, channel);
        let mut genesis_header = None;
        let initial_state = if channel.created_by == CreatedBy::Transaction {
            let creation_tx = fabkube_channel::without_timestamp(
                &fabkube_channel::creation_transaction(channel)?,
            )?;
            files.insert(format!("{name}.tx"), creation_tx);
            let system_config = network
                .system_channel()
                .map(|system_channel| &desired_configs[&system_channel.name]);
            ChannelStart::for_creation_transaction(system_config, &desired_configs[name])
        } else {
            let genesis_block = &bundle.payload.genesis_artifacts[name];
            genesis_header = genesis_block
                .get(..GENESIS_HEADER_LENGTH)
                .map(|bytes| BASE64_STANDARD.encode(bytes));
            if channel.created_by == CreatedBy::Block {
                files.insert(format!("{name}.block"), genesis_block.clone());
            }
            let config_block = newest_block.map_or(genesis_block, |block| &block.bytes);
            let initial_config = RunningConfig::from_bytes(
                config_block,
                channel.place.clone(),
                &mut Problems::new(),
            )
            .map_err(|_| Stop::Internal(format!("invalid genesis block of `{name}`")))?;
            ChannelStart::from_block(&initial_config, &desired_configs[name])
        };

        let own_orgs = own_members(network, channel);
        for org in own_orgs.iter().filter(|org| org.has_peers()) {
            if let Some(transaction) = initial_state.anchor_transactions.get(&org.msp_id) {
                files.insert(anchors_file(org, channel), transaction.clone());
            }
        }

        let imported_orderers = match newest_block {
            Some(block) => add_imported_orderers(name, block, &mut files),
            None => Vec::new(),
        };

        Ok(Self {
            channel,
            imported_orderers,
            files,
            network,
            desired,
            facts: &bundle.facts,
            digests: &content.digests[channel_index],
            genesis_header,
            edits: JobEdits::new(network, channel, &faults_by_channel[name], initial_state),
            own_org_definitions: desired_configs[name].own_org_definitions(),
            own_orgs,
        })
    }

    /// Describes the channel for the Job of a namespace; `None` if no node there has the channel.
    pub(super) fn for_namespace(&self, namespace: &str) -> Option<JobChannel<'_>> {
        let Self {
            network,
            channel,
            desired,
            ..
        } = *self;
        let orgs_in_namespace = || {
            self.own_orgs
                .iter()
                .copied()
                .filter(|org| org.namespace == namespace)
        };
        let orgs_with_ledger: Vec<&Org> = orgs_in_namespace()
            .filter(|org| has_ledger(network, org, channel))
            .collect();
        if orgs_with_ledger.is_empty() {
            return None;
        }
        let orgs_with_role = |role: Role| -> Vec<&str> {
            orgs_with_ledger
                .iter()
                .filter(|org| role_has_ledger(network, org, role, channel))
                .map(|org| org.name.as_str())
                .collect()
        };

        let needs_creator = channel.created_by == CreatedBy::Transaction;
        let first_member = orgs_with_peers(network, &channel.members).next();
        let creator = first_member.filter(|org| needs_creator && org.namespace == namespace);
        let orderers = self.orderers(namespace);
        // Without known consenters, one orderer is enough.
        let quorum = self.quorum().unwrap_or(Quorum {
            consenter_count: orderers.len(),
            required_votes: 1,
        });

        Some(JobChannel {
            name: &channel.name,
            digests_config_map: names::digests_config_map(&network.name, &channel.name),
            record_config_map: names::record_config_map(&network.name, &channel.name),
            digests: self.digests,
            initial_digests: Digests::from_subjects(&self.edits.initial_state.differences),
            genesis_header: self.genesis_header.clone(),
            is_bft: desired.is_bft,
            is_shared: !desired.external_msp_ids.is_empty(),
            is_fatal: self.edits.faults.is_fatal(),
            is_followed: channel.followed.is_some(),
            definitions: &self.own_org_definitions,
            orgs: orgs_with_ledger
                .iter()
                .map(|org| org.name.as_str())
                .collect(),
            // Orderers have to be joined only to a channel that starts with a block.
            ordering_orgs: if channel.created_by == CreatedBy::Block {
                orgs_with_role(Role::Orderer)
            } else {
                Vec::new()
            },
            peer_orgs: orgs_with_role(Role::Peer),
            signers: orgs_in_namespace().map(|org| org.name.as_str()).collect(),
            creator: creator.map(|org| org.name.as_str()),
            orgs_with_anchor_tx: orgs_in_namespace()
                .filter(|org| self.files.contains_key(&anchors_file(org, channel)))
                .map(|org| org.name.as_str())
                .collect(),
            orderers,
            consenters: quorum.consenter_count,
            quorum: quorum.required_votes,
            parts: self
                .edits
                .parts_with_signing_namespace()
                .filter_map(|(part, signing_namespace)| {
                    self.part_entry(part, signing_namespace, namespace)
                })
                .collect(),
            chaincodes: chaincodes::entries(network, channel, desired, self.facts, namespace),
        })
    }

    /// Describes an editable part for the Job of a namespace. `None` if the Job does not even
    /// compare the part, because other companies decide on it.
    fn part_entry<'p>(
        &'p self,
        part: &'p EditablePart,
        signing_namespace: Option<&str>,
        job_namespace: &str,
    ) -> Option<PartEntry<'p>> {
        if !self.edits.is_compared_by_job(part) {
            return None;
        }
        Some(PartEntry {
            subject: sanitize_subject(&part.key.to_string()),
            path: &part.path,
            element: &part.element,
            // The only editable groups are member orgs.
            is_org: part.key.part == SettingPart::Group,
            // If no Job can sign for an org's first anchor peers, every Job tries to set them, so
            // that the orderers report the reason.
            is_set_here: signing_namespace
                .is_none_or(|signing_namespace| signing_namespace == job_namespace),
            refusal_reason: self.edits.refusal_reason(part, signing_namespace),
        })
    }

    /// The number of consenters and their quorum; `None` for Solo and Kafka, and for a followed
    /// channel.
    fn quorum(&self) -> Option<Quorum> {
        // The files do not list the consenters of another company's channel.
        if self.channel.followed.is_some() {
            return None;
        }
        // A profile without orderers gets those of the system channel.
        let system_consensus = self
            .network
            .system_channel()
            .and_then(|system| system.config.consensus());
        let consensus = self.channel.config.consensus().or(system_consensus)?;
        let consenter_count = consensus.consenters().len();
        let required_votes = match consensus {
            Consensus::Solo | Consensus::Kafka { .. } => return None,
            Consensus::Raft { .. } => fabkube_channel::raft_quorum(consenter_count),
            Consensus::Bft { .. } => fabkube_channel::bft_quorum(consenter_count),
        };
        Some(Quorum {
            consenter_count,
            required_votes,
        })
    }

    fn orderers(&self, namespace: &str) -> Vec<OrdererEntry> {
        if self.channel.followed.is_some() {
            return self
                .imported_orderers
                .iter()
                .cloned()
                .map(OrdererEntry::external)
                .collect();
        }

        let mut orderers = Vec::new();
        for org in &self.own_orgs {
            if !role_joins_channel(self.network, org.id, Role::Orderer, self.channel) {
                continue;
            }
            for node in org.orderers() {
                let is_consenter = self
                    .desired
                    .consenters
                    .contains(&NamespacedName::from(&node.workload));
                // Skip followers, which deliver no blocks. A channel that uses Solo or Kafka, or
                // inherits its consenters, lists none.
                if is_consenter || self.desired.consenters.is_empty() {
                    orderers.push(OrdererEntry {
                        endpoint: JobEndpoint::for_node(org, node),
                        node: Some(format!("{}/{}", node.namespace, node.name)),
                        is_joined_by_other_job: is_consenter && org.namespace != namespace,
                    });
                }
            }
        }
        orderers.extend(self.external_orderers());
        orderers
    }

    fn external_orderers(&self) -> Vec<OrdererEntry> {
        // A profile without orderers inherits those of a system channel, so look in all channels.
        let mut orderer_orgs: Vec<_> = self.channel.config.orderer_orgs().iter().collect();
        if orderer_orgs.is_empty() {
            orderer_orgs.extend(
                self.network
                    .channels
                    .iter()
                    .flat_map(|channel| channel.config.orderer_orgs()),
            );
        }

        let mut orderers = Vec::new();
        for orderer_org in orderer_orgs {
            let tls_root_file = match &orderer_org.msp {
                MspSource::Org(id) => OrgRoot::for_org(self.network.org(*id)).file,
                _ => external_root_file(orderer_org),
            };
            let external_endpoints = orderer_org
                .orderer_endpoints
                .iter()
                .filter(|endpoint| endpoint.node.is_none());
            for external_endpoint in external_endpoints {
                let endpoint = JobEndpoint {
                    address: external_endpoint.deployed_host_port().to_string(),
                    tls_root_file: tls_root_file.clone(),
                };
                orderers.push(OrdererEntry::external(endpoint));
            }
        }
        orderers
    }
}

fn anchors_file(org: &Org, channel: &Channel) -> String {
    format!("{}.{}.{}.anchors.tx", org.name, org.namespace, channel.name)
}

/// Adds the TLS roots of the orderers in an imported block to `files`, and returns their endpoints.
fn add_imported_orderers(
    channel_name: &str,
    block: &ReceivedBlock,
    files: &mut Files,
) -> Vec<JobEndpoint> {
    let mut endpoints = Vec::new();
    for (address, tls_roots) in block.content.orderer_endpoints() {
        let tls_root_file = format!("{channel_name}.{}.pem", tls_roots.id);
        files.insert(tls_root_file.clone(), tls_roots.pem.to_vec());
        endpoints.push(JobEndpoint {
            address,
            tls_root_file,
        });
    }
    endpoints
}
