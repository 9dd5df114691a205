//! The chaincodes of network.json: their definitions, and who approves and commits them.

use super::config_maps::Files;
use super::endorsers::{JobEndpoint, endorser_groups, orgs_with_peers};
use crate::assemble::bundle::OrgPackage;
use fabkube_channel::definition_json;
use fabkube_desired::{DesiredChaincode, DesiredChannel, PlanFacts, version_subject};
use fabkube_network::{
    Chaincode, ChaincodeInChannel, Channel, Endorsement, Lifecycle, Network, Org, addresses,
};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The reason why a Job makes no edits in a channel with partners.
pub(super) const SHARED_CHANNEL_REASON: &str = "other companies are in the channel";

/// A chaincode in one channel, for the Job of one namespace.
#[derive(Serialize)]
pub(super) struct JobChaincode<'a> {
    name: &'a str,
    /// The chaincode definition, in the form of [`definition_json`].
    definition: Value,
    /// The lowest sequence that the files accept; 0 if they name none.
    #[serde(rename = "sequence")]
    min_sequence: u64,
    /// The subject that the channel's digests have if this version has run.
    #[serde(rename = "history")]
    version_subject: String,
    /// The reason why the Job must not change the definition; `None` if it may.
    #[serde(rename = "risk")]
    refusal_reason: Option<&'static str>,
    /// Whether peers cannot confirm a change within one version.
    needs_new_version: bool,
    /// The definition as options of `peer`, without the collections.
    options: Vec<String>,
    /// The file with the private data collections; `None` if the chaincode has none.
    #[serde(rename = "collections")]
    collections_file: Option<String>,
    /// The arguments of the first `Init` call, as `peer` takes them.
    #[serde(rename = "init")]
    init_args: String,
    /// The arguments of `Init` after an upgrade, as `peer` takes them; `None` if no upgrade may
    /// call `Init`.
    #[serde(rename = "upgrade")]
    upgrade_args: Option<String>,
    /// What to write so that an upgrade may call `Init` in this channel.
    setting_for_upgrade: String,
    /// What to do about a `sequence` that is too low. `NEXT` stands for the next one.
    sequence_remedy: String,
    /// The names of this namespace's orgs that approve the chaincode, even if they do not run it.
    orgs: Vec<&'a str>,
    /// The ID of the package of each of this namespace's orgs, by org name.
    packages: BTreeMap<&'a str, &'a String>,
    /// The `host:port` of each chaincode server of this namespace's orgs.
    servers: Vec<String>,
    /// The MSP IDs of all of the project's orgs that approve the chaincode.
    approvers: Vec<&'a str>,
    /// Whether this Job commits or instantiates the chaincode. The other Jobs wait.
    #[serde(rename = "is_sent_here")]
    is_committed_here: bool,
    /// Groups of peers that can endorse the commit.
    #[serde(rename = "committers")]
    commit_endorsers: Vec<Vec<JobEndpoint>>,
    /// The first org of this namespace whose peers run the chaincode, if any.
    #[serde(rename = "runner")]
    local_running_org: Option<&'a str>,
    /// Groups of peers that can endorse the first call, if this Job makes it.
    #[serde(rename = "initializers")]
    init_endorsers: Vec<Vec<JobEndpoint>>,
}

/// A channel in the files, with the facts that name the packages of its chaincodes.
#[derive(Clone, Copy)]
struct WantedChannel<'a> {
    desired: &'a DesiredChannel,
    facts: &'a PlanFacts,
}

/// The chaincodes of a channel, in the order of the files.
pub(super) fn entries<'a>(
    network: &'a Network,
    channel: &'a Channel,
    desired: &'a DesiredChannel,
    facts: &'a PlanFacts,
    namespace: &str,
) -> Vec<JobChaincode<'a>> {
    let wanted = WantedChannel { desired, facts };
    network
        .chaincodes_in(channel)
        .into_iter()
        .filter_map(|definition| job_chaincode(network, channel, wanted, definition, namespace))
        .collect()
}

/// Describes a chaincode for the Job of a namespace; `None` if the channel cannot define it.
fn job_chaincode<'a>(
    network: &'a Network,
    channel: &'a Channel,
    wanted: WantedChannel<'a>,
    chaincode_in_channel: ChaincodeInChannel<'a>,
    namespace: &str,
) -> Option<JobChaincode<'a>> {
    let chaincode = chaincode_in_channel.chaincode;
    let channel_settings = chaincode_in_channel.channel_settings;
    let desired_channel = wanted.desired;
    let desired_chaincode = desired_channel
        .chaincodes
        .iter()
        .find(|candidate| candidate.name == chaincode.name)?;
    let package_ids_by_msp = wanted.facts.package_ids_of(&channel.name, &chaincode.name);
    let application = channel.config.application.as_ref()?;

    let mut running_orgs: Vec<_> = orgs_with_peers(network, &channel_settings.orgs).collect();
    // The first org sends the transactions. With Fabric 1.4, an auditor can run a chaincode too.
    running_orgs.sort_by_key(|org| !desired_channel.may_write(&org.msp_id));
    let (approving_orgs, min_sequence) = match chaincode.lifecycle {
        Lifecycle::Definition => (
            orgs_with_peers(network, &channel.members)
                .filter(|org| desired_channel.must_approve(&org.msp_id, desired_chaincode))
                .collect::<Vec<_>>(),
            channel_settings.sequence.unwrap_or(0),
        ),
        // The legacy lifecycle has neither approvals by all members nor sequences.
        Lifecycle::Instantiation => (running_orgs.clone(), 0),
    };
    let is_in_namespace = |org: &&Org| org.namespace == namespace;
    let local_approving_orgs: Vec<_> = approving_orgs
        .iter()
        .copied()
        .filter(is_in_namespace)
        .collect();
    let local_running_orgs: Vec<_> = running_orgs
        .iter()
        .copied()
        .filter(is_in_namespace)
        .collect();

    // The files do not have the policies of another company's channel.
    let knows_policies = channel.followed.is_none();
    let commit_endorsers = if knows_policies {
        endorser_groups(&application.commit_rule(), &approving_orgs, application)
    } else {
        Vec::new()
    };

    // `Init` must be called only once, so only the Job in the first org's namespace calls it.
    let calls_init_here =
        channel_settings.init_required && running_orgs.first().is_some_and(is_in_namespace);
    let init_endorsers = if knows_policies
        && calls_init_here
        && let Some(policy) = application.endorsement_policy(channel_settings.endorsement.as_ref())
    {
        endorser_groups(
            &application.signature_rule(policy),
            &running_orgs,
            application,
        )
    } else {
        Vec::new()
    };

    let is_shared = !desired_channel.external_msp_ids.is_empty();
    Some(JobChaincode {
        name: &chaincode.name,
        definition: definition_json(&desired_chaincode.definition, chaincode.lifecycle),
        min_sequence,
        version_subject: version_subject(&chaincode.name, &chaincode.version),
        refusal_reason: is_shared.then_some(SHARED_CHANNEL_REASON),
        needs_new_version: !network.fabric_version.features().can_query_approved,
        options: peer_cli_options(chaincode_in_channel, desired_chaincode),
        collections_file: (!channel_settings.collections.is_empty())
            .then(|| collections_file(chaincode_in_channel)),
        init_args: args_json(&desired_chaincode.init_arguments),
        upgrade_args: desired_chaincode
            .upgrade_arguments
            .as_deref()
            .map(args_json),
        setting_for_upgrade: channel_settings.item.setting("upgradeArguments", "[]"),
        sequence_remedy: channel_settings
            .item
            .sequence_remedy("NEXT")
            .text_without_options(),
        orgs: local_approving_orgs.iter().map(|org| &*org.name).collect(),
        packages: local_approving_orgs
            .iter()
            .filter_map(|org| Some((&*org.name, package_ids_by_msp.get(&org.msp_id)?)))
            .collect(),
        servers: server_addresses(network, chaincode, &local_running_orgs),
        approvers: approving_orgs.iter().map(|org| &*org.msp_id).collect(),
        is_committed_here: approving_orgs.first().is_some_and(is_in_namespace),
        commit_endorsers,
        local_running_org: local_running_orgs.first().map(|org| &*org.name),
        init_endorsers,
    })
}

/// The arguments of a chaincode call, as the JSON that `peer` takes.
fn args_json(arguments: &[String]) -> String {
    json!({"Args": arguments}).to_string()
}

fn peer_cli_options(
    chaincode_in_channel: ChaincodeInChannel<'_>,
    desired_chaincode: &DesiredChaincode,
) -> Vec<String> {
    let chaincode = chaincode_in_channel.chaincode;
    let endorsement = &chaincode_in_channel.channel_settings.endorsement;
    let definition = &desired_chaincode.definition;
    let mut options = vec![
        format!("--name={}", chaincode.name),
        format!("--version={}", chaincode.version),
        format!("-E={}", definition.endorsement_plugin),
        format!("-V={}", definition.validation_plugin),
    ];

    match chaincode.lifecycle {
        Lifecycle::Instantiation => {
            if let Some(language) = desired_chaincode.language {
                options.push(format!("--lang={}", language.as_str()));
            }
            if let Some(Endorsement::Signature(policy)) = endorsement {
                options.push(format!("--policy={policy}"));
            }
        }
        Lifecycle::Definition => {
            options.push(format!("--init-required={}", definition.init_required));
            match endorsement {
                Some(Endorsement::Signature(policy)) => {
                    options.push(format!("--signature-policy={policy}"));
                }
                Some(Endorsement::Channel(path)) => {
                    options.push(format!("--channel-config-policy={path}"));
                }
                None => {}
            }
        }
    }
    options
}

fn server_addresses(network: &Network, chaincode: &Chaincode, orgs: &[&Org]) -> Vec<String> {
    let mut endpoints = Vec::new();
    for server in orgs.iter().flat_map(|org| org.servers_of(chaincode)) {
        if server.replicas > 0 {
            let host =
                addresses::service_fqdn(&server.name, &server.namespace, &network.cluster_domain);
            endpoints.push(format!("{host}:{}", server.port));
        }
    }
    endpoints
}

/// The name of the file with a chaincode's collections in one channel.
fn collections_file(definition: ChaincodeInChannel<'_>) -> String {
    let channel = &definition.channel_settings.name;
    format!("{channel}.{}.collections.json", definition.chaincode.name)
}

/// The private data collections of each chaincode that has any in a channel, in Fabric's format.
pub(super) fn collection_files(network: &Network, channel: &Channel) -> Files {
    let mut files = Files::new();
    for definition in network.chaincodes_in(channel) {
        let collections: Vec<_> = definition
            .channel_settings
            .collections
            .iter()
            .map(|collection| &collection.definition)
            .collect();
        if !collections.is_empty() {
            let text = format!("{:#}\n", json!(collections));
            files.insert(collections_file(definition), text.into());
        }
    }
    files
}

/// The name of the file with an org's chaincode package.
pub(super) fn package_file(org: &Org, packed: &OrgPackage) -> String {
    file_name(&packed.package.file_name(&org.name))
}

/// A valid file name for a ConfigMap: versions may contain `+`, but none differ only in that
/// (`FK0802`).
fn file_name(name: &str) -> String {
    name.replace('+', "_")
}
