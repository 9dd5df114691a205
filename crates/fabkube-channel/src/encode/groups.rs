//! Builds the configuration tree of a channel, group by group, with the order and names of Fabric's
//! own encoder (`internal/configtxgen/encoder/encoder.go`). `consensus`, `msp` and `policy` encode
//! the longer values.

use super::input::{AddressForm, EncodingInput};
use super::{consensus, msp};
use crate::config::consensus::set_bft_block_validation;
use crate::config::policy;
use fabkube_diagnostics::{Problem, Problems, Stop};
use fabkube_fs::key_detection;
use fabkube_network::{
    Address, ApplicationConfig, Channel, ChannelConfig, Consensus, ImplicitRule, MemberOrg,
    OrdererConfig, Policy,
};
use fabric_proto::configtx::{ConfigGroup, ConfigPolicy};
use fabric_proto::configuration::{
    BlockDataHashingStructure, Capabilities, Capability, Consortium, HashingAlgorithm,
    OrdererAddresses,
};
use fabric_proto::msp::MspConfig;
use fabric_proto::orderer::{BatchSize, BatchTimeout, ChannelRestrictions, KafkaBrokers};
use fabric_proto::peer::{self, Acls, AnchorPeers, ApiResource};
use prost::Message;

/// The name of the policy that controls nearly all changes: the usual `mod_policy`.
pub(crate) const ADMINS: &str = "Admins";

/// The key of an org's MSP.
pub(super) const MSP: &str = "MSP";

/// The key of an org's anchor peers.
pub(super) const ANCHOR_PEERS: &str = "AnchorPeers";

/// The policy that controls everything that belongs to the ordering service, in every group.
const ORDERER_ADMINS: &str = "/Channel/Orderer/Admins";

/// The `mod_policy` that this module gives to the group at `path` and to its policies.
pub(crate) fn default_group_mod_policy(path: &[&str]) -> &'static str {
    match path {
        ["Consortiums"] | ["Consortiums", _] => ORDERER_ADMINS,
        _ => ADMINS,
    }
}

/// The `mod_policy` that this module gives to a value of the group at `path`.
pub(crate) fn default_value_mod_policy(path: &[&str], key: &str) -> &'static str {
    match (path, key) {
        ([], "OrdererAddresses") => ORDERER_ADMINS,
        _ => default_group_mod_policy(path),
    }
}

/// Builds the whole configuration of a channel: the root group `/Channel`. Reports missing MSPs and
/// certificates, and fails if the result contains a private key.
pub(crate) fn new_channel_group(
    channel: &Channel,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let ChannelConfig {
        consortium,
        capabilities,
        policies,
        orderer,
        application,
        consortiums,
    } = &channel.config;

    let mut group = new_group(policies);
    let hashing_algorithm = HashingAlgorithm {
        name: "SHA256".to_owned(),
    };
    group.add_value("HashingAlgorithm", &hashing_algorithm, ADMINS);
    // Fabric supports no other width.
    let hashing_structure = BlockDataHashingStructure { width: u32::MAX };
    group.add_value("BlockDataHashingStructure", &hashing_structure, ADMINS);
    if let Some(name) = consortium.clone() {
        group.add_value("Consortium", &Consortium { name }, ADMINS);
    }
    add_capabilities(&mut group, capabilities);

    if let Some(orderer) = orderer {
        if !orderer.addresses.is_empty() {
            let addresses = encode_addresses(&orderer.addresses, encoding.address_form);
            group.add_value("OrdererAddresses", &addresses, ORDERER_ADMINS);
        }
        let orderer_group = new_orderer_group(orderer, encoding, problems)?;
        group.groups.insert("Orderer".to_owned(), orderer_group);
    }
    if let Some(application) = application {
        let application_group = new_application_group(application, encoding, problems)?;
        group
            .groups
            .insert("Application".to_owned(), application_group);
    }
    if let Some(consortiums) = consortiums {
        let consortiums_group = new_consortiums_group(consortiums, encoding, problems)?;
        group
            .groups
            .insert("Consortiums".to_owned(), consortiums_group);
    }

    // Blocks, updates and bundles are all built from this group, so one check covers them all.
    if key_detection::contains_private_key(&group.encode_to_vec()) {
        let location = format!("the configuration of `{}`", channel.name);
        problems.push(Problem::key_in_public_text(&location).at(&channel.place));
        return Err(Stop::Reported);
    }
    Ok(group)
}

/// Builds the group `/Channel/Orderer` with its orgs.
pub(super) fn new_orderer_group(
    orderer: &OrdererConfig,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let OrdererConfig {
        consensus,
        // The addresses are a value of the channel's group.
        addresses: _,
        batch_timeout,
        batch_size,
        max_channels,
        capabilities,
        policies,
        orgs,
    } = orderer;

    let mut group = new_group(policies);
    let batch_size = BatchSize {
        max_message_count: batch_size.max_message_count,
        absolute_max_bytes: batch_size.absolute_max_bytes,
        preferred_max_bytes: batch_size.preferred_max_bytes,
    };
    group.add_value("BatchSize", &batch_size, ADMINS);
    let timeout = batch_timeout.clone();
    group.add_value("BatchTimeout", &BatchTimeout { timeout }, ADMINS);
    let restrictions = ChannelRestrictions {
        max_count: *max_channels,
    };
    group.add_value("ChannelRestrictions", &restrictions, ADMINS);
    add_capabilities(&mut group, capabilities);

    match consensus {
        Consensus::Solo | Consensus::Raft { .. } => {}
        Consensus::Kafka { brokers } => {
            let brokers = brokers.iter().map(|broker| broker.value.clone()).collect();
            group.add_value("KafkaBrokers", &KafkaBrokers { brokers }, ADMINS);
        }
        Consensus::Bft { consenters, .. } => {
            let orderers = consensus::bft_orderers(consenters, encoding, problems)?;
            group.add_value("Orderers", &orderers, ADMINS);
            // BFT needs its own `BlockValidation`, so this replaces the one from configtx.yaml.
            set_bft_block_validation(&mut group);
        }
    }
    let consensus_type = consensus::consensus_type(consensus, encoding, problems)?;
    group.add_value("ConsensusType", &consensus_type, ADMINS);

    for org in orgs {
        let org_group = new_orderer_org_group(org, encoding, problems)?;
        group.groups.insert(org.name.clone(), org_group);
    }
    Ok(group)
}

/// Builds the group `/Channel/Orderer/<org>`: an org's MSP, policies and endpoints.
pub(super) fn new_orderer_org_group(
    org: &MemberOrg,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let mut group = new_org_group(org, &msp::new_msp_config(org, encoding, problems)?);
    if !org.orderer_endpoints.is_empty() {
        let endpoints = encode_addresses(&org.orderer_endpoints, encoding.address_form);
        group.add_value("Endpoints", &endpoints, ADMINS);
    }
    Ok(group)
}

/// Builds the group `/Channel/Application` with its orgs.
pub(super) fn new_application_group(
    application: &ApplicationConfig,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let mut group = new_application_group_without_orgs(application);
    for org in &application.orgs {
        let org_group = new_application_org_group(org, encoding, problems)?;
        group.groups.insert(org.name.clone(), org_group);
    }
    Ok(group)
}

/// Builds the group `/Channel/Application` without its orgs.
pub(super) fn new_application_group_without_orgs(application: &ApplicationConfig) -> ConfigGroup {
    let ApplicationConfig {
        capabilities,
        policies,
        acls,
        orgs: _,
    } = application;
    let mut group = new_group(policies);
    if !acls.is_empty() {
        let acls = acls
            .iter()
            .map(|acl| {
                let policy_ref = acl.policy_ref.clone();
                (acl.resource.clone(), ApiResource { policy_ref })
            })
            .collect();
        group.add_value("ACLs", &Acls { acls }, ADMINS);
    }
    add_capabilities(&mut group, capabilities);
    group
}

/// Builds the group `/Channel/Application/<org>`: an org's MSP, policies and anchor peers.
pub(super) fn new_application_org_group(
    org: &MemberOrg,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let msp = msp::new_msp_config(org, encoding, problems)?;
    Ok(new_application_org_group_with_msp(
        org,
        &msp,
        encoding.address_form,
    ))
}

/// Builds the group `/Channel/Application/<org>` with the given MSP, without reading the org's own.
pub(super) fn new_application_org_group_with_msp(
    org: &MemberOrg,
    msp: &MspConfig,
    address_form: AddressForm,
) -> ConfigGroup {
    let mut group = new_org_group(org, msp);
    if !org.anchor_peers.is_empty() {
        let mut anchor_peers = Vec::new();
        for anchor in &org.anchor_peers {
            let address = anchor.address.host_port(address_form);
            anchor_peers.push(peer::AnchorPeer {
                host: address.host.clone(),
                port: i32::from(address.port),
            });
        }
        group.add_value(ANCHOR_PEERS, &AnchorPeers { anchor_peers }, ADMINS);
    }
    group
}

/// Builds the group `/Channel/Consortiums` of a system channel. Its Admins policy only counts
/// within the channel's Admins policy, and always agrees.
pub(super) fn new_consortiums_group(
    consortiums: &[fabkube_network::Consortium],
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let mut group = ConfigGroup {
        mod_policy: ORDERER_ADMINS.into(),
        ..ConfigGroup::default()
    };
    // As in configtxgen: this policy accepts everyone, so that `/Channel/Admins` depends only on
    // the orderers' administrators.
    let admins_policy = ConfigPolicy {
        version: 0,
        policy: Some(policy::accept_all_policy()),
        mod_policy: ORDERER_ADMINS.into(),
    };
    group.policies.insert(ADMINS.into(), admins_policy);

    for consortium in consortiums {
        let consortium_group = new_consortium_group(consortium, encoding, problems)?;
        group
            .groups
            .insert(consortium.name.clone(), consortium_group);
    }
    Ok(group)
}

/// Builds the group `/Channel/Consortiums/<consortium>` with its orgs.
pub(super) fn new_consortium_group(
    consortium: &fabkube_network::Consortium,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<ConfigGroup, Stop> {
    let mut group = ConfigGroup {
        mod_policy: ORDERER_ADMINS.into(),
        ..ConfigGroup::default()
    };
    let any_admin = Policy::ImplicitMeta {
        rule: ImplicitRule::Any,
        sub_policy: ADMINS.into(),
    };
    let creation_policy = policy::encode_policy(&any_admin);
    group.add_value("ChannelCreationPolicy", &creation_policy, ORDERER_ADMINS);

    for org in &consortium.orgs {
        let msp = msp::new_msp_config(org, encoding, problems)?;
        group
            .groups
            .insert(org.name.clone(), new_org_group(org, &msp));
    }
    Ok(group)
}

/// The content that an org's group has in every section. `/Channel/Consortiums/<consortium>/<org>`
/// has nothing else.
fn new_org_group(org: &MemberOrg, msp: &MspConfig) -> ConfigGroup {
    let mut group = new_group(&org.policies);
    group.add_value(MSP, msp, ADMINS);
    group
}

/// A group with its policies. Its admins can change it.
fn new_group(policies: &[(String, Policy)]) -> ConfigGroup {
    let policies = policies
        .iter()
        .map(|(name, policy)| {
            let entry = ConfigPolicy {
                version: 0,
                policy: Some(policy::encode_policy(policy)),
                mod_policy: ADMINS.into(),
            };
            (name.clone(), entry)
        })
        .collect();
    ConfigGroup {
        policies,
        mod_policy: ADMINS.into(),
        ..ConfigGroup::default()
    }
}

/// Adds the value `Capabilities` to a group. Adds nothing if the file has no map of capabilities,
/// and an empty value if all of them are off.
fn add_capabilities(group: &mut ConfigGroup, capabilities: &fabkube_network::Capabilities) {
    if let Some(names) = capabilities {
        let capabilities = names
            .iter()
            .map(|name| (name.clone(), Capability {}))
            .collect();
        group.add_value("Capabilities", &Capabilities { capabilities }, ADMINS);
    }
}

fn encode_addresses(list: &[Address], address_form: AddressForm) -> OrdererAddresses {
    OrdererAddresses {
        addresses: list
            .iter()
            .map(|address| address.host_port(address_form).to_string())
            .collect(),
    }
}
