//! Transactions for channels that are created through a system channel: one creates the channel,
//! others set the anchor peers of an org. They contain no MSPs, so they need no keys.

use super::groups;
use super::input::AddressForm;
use crate::config::block::{current_timestamp, unsigned_update_transaction};
use crate::config::delta::config_update;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop};
use fabkube_network::{Channel, MemberOrg, Network};
use fabric_proto::common::{ChannelHeader, Envelope, Payload, Timestamp};
use fabric_proto::configtx::{
    ConfigGroup, ConfigPolicy, ConfigUpdate, ConfigUpdateEnvelope, ConfigValue,
};
use fabric_proto::configuration::Consortium;
use fabric_proto::msp::MspConfig;
use prost::Message;
use std::collections::BTreeMap;

const APPLICATION: &str = "Application";

/// The `mod_policy` of a value that nobody can change.
const NO_MOD_POLICY: &str = "";

/// The transaction that creates a channel through a system channel (fabric
/// `internal/configtxgen/encoder`, `MakeChannelCreationTransaction`). It contains the time, so
/// every call returns other bytes.
pub fn creation_transaction(channel: &Channel) -> Result<Vec<u8>, Stop> {
    let channel_id = &channel.name;
    let config = &channel.config;
    let (Some(consortium_name), Some(application)) = (&config.consortium, &config.application)
    else {
        return Err(Stop::Internal(format!(
            "the channel `{channel_id}` has no consortium or no Application section"
        )));
    };

    let mut application_group = groups::new_application_group_without_orgs(application);
    // The update needs only the names of the orgs, which are the same in its read and write sets.
    application_group.groups = application
        .orgs
        .iter()
        .map(|org| (org.name.clone(), ConfigGroup::default()))
        .collect();

    // Orderers create the channel with its orgs, and the update adds everything else.
    let original_root = root_with_application(ConfigGroup {
        values: BTreeMap::new(),
        policies: BTreeMap::new(),
        ..application_group.clone()
    });
    let updated_root = root_with_application(application_group);
    let mut update = config_update(channel_id, &original_root, &updated_root).ok_or_else(|| {
        Stop::Internal(format!(
            "the Application section of channel `{channel_id}` is empty"
        ))
    })?;

    // Orderers look for the consortium in the write set. Fabric also puts it into the read set.
    let read_set = update.read_set.get_or_insert_default();
    read_set
        .values
        .insert("Consortium".to_owned(), ConfigValue::default());
    let write_set = update.write_set.get_or_insert_default();
    let consortium = Consortium {
        name: consortium_name.clone(),
    };
    write_set.add_value("Consortium", &consortium, NO_MOD_POLICY);
    Ok(wrap_in_transaction(
        channel_id,
        &update,
        Some(current_timestamp()),
    ))
}

/// An unsigned transaction without its time, for manifests, which must be the same in every run.
/// `peer` replaces the header when it signs (fabric `internal/peer/channel/create.go`,
/// `sanityCheckAndSignConfigTx`). Fails if the bytes are not a transaction.
pub fn without_timestamp(transaction: &[u8]) -> Result<Vec<u8>, Stop> {
    let to_internal_error = |error: prost::DecodeError| Stop::Internal(error.to_string());
    let mut envelope = Envelope::decode(transaction).map_err(to_internal_error)?;
    let mut payload = Payload::decode(&*envelope.payload).map_err(to_internal_error)?;
    let header = payload.header.get_or_insert_default();
    let mut channel_header =
        ChannelHeader::decode(&*header.channel_header).map_err(to_internal_error)?;

    channel_header.timestamp = None;
    header.channel_header = channel_header.encode_to_vec();
    envelope.payload = payload.encode_to_vec();
    Ok(envelope.encode_to_vec())
}

/// A file for the folder of artifacts, such as a transaction.
#[derive(Clone, Debug)]
pub struct ArtifactFile {
    /// The file's name, such as `mychannel.tx`.
    pub file_name: String,
    pub bytes: Vec<u8>,
}

/// Selects the org whose anchor peers a transaction sets.
#[derive(Clone, Copy)]
pub struct AnchorPeersRequest<'a> {
    pub network: &'a Network,
    /// The org's name in crypto-config.yaml or configtx.yaml, or its MSP ID.
    pub org_name: &'a str,
    /// Whether the addresses of anchor peers are encoded as deployed or as written.
    pub address_form: AddressForm,
    /// Whether a transaction creates the channel, so that its genesis block lacks the anchor peers.
    pub is_created_by_transaction: bool,
}

/// The transaction that sets the anchor peers of an org, in the format of the version's
/// configtxgen. The channel must have been created by a transaction and not changed since. Fails if
/// the channel needs no such transaction, or if the org is not a member, is marked `SkipAsForeign`
/// or has no anchor peers.
pub fn anchor_peers_transaction(
    channel: &Channel,
    request: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) -> Result<ArtifactFile, Stop> {
    check_needs_anchor_transaction(channel, request, problems);
    let member = find_member(channel, request, problems)?;
    check_can_set_anchor_peers(member, request.network, problems);
    problems.stop_on_errors()?;

    let has_extra_policies = member
        .policies
        .iter()
        .any(|(name, _)| !STANDARD_ORG_POLICIES.contains(&name.as_str()));
    let may_remove_policies = request.address_form == AddressForm::AsWritten;
    // The format of Fabric 1.4 would remove the extra policies.
    let uses_fabric_2_format = request.network.fabric_version.is_at_least(2, 0)
        || (has_extra_policies && !may_remove_policies);
    if has_extra_policies && !uses_fabric_2_format {
        let message = format!(
            "the transaction removes all policies of `{}` except {}",
            member.name,
            STANDARD_ORG_POLICIES.join(", ")
        );
        let help = "to keep them, omit `--as-written`, which copies this behavior of configtxgen \
                    1.4";
        problems.report_at(Code::TxRemovesPolicies, &member.place, message, help);
    }

    let channel_name = &channel.name;
    let bytes = if uses_fabric_2_format {
        let update = configtxgen_v2_anchor_update(channel_name, member, request.address_form)
            .ok_or_else(|| Stop::Internal(format!("`{}` has no anchor peers", member.name)))?;
        wrap_in_transaction(channel_name, &update, Some(current_timestamp()))
    } else {
        let update = configtxgen_v1_anchor_update(channel_name, member, request.address_form);
        let no_timestamp = None;
        wrap_in_transaction(channel_name, &update, no_timestamp)
    };
    let file_name = format!("{}.{channel_name}.anchors.tx", member.msp_id);
    Ok(ArtifactFile { file_name, bytes })
}

/// Reports a channel whose genesis block already has the anchor peers.
fn check_needs_anchor_transaction(
    channel: &Channel,
    request: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) {
    let version = request.network.fabric_version;
    // The configtxgen of Fabric 3 does not generate these transactions either.
    if version.is_at_least(3, 0) {
        let message = format!("Fabric {version} has no transactions for anchor peers");
        let help = "nothing to do: the genesis block of the channel already has the anchor peers \
                    of configtx.yaml";
        problems.report_at(Code::RemovedInFabric3, &channel.place, message, help);
    }

    if !request.is_created_by_transaction {
        let message = format!(
            "the genesis block of `{}` already has the anchor peers, so orderers would refuse a \
             transaction for them",
            channel.name
        );
        let mut problem = Problem::new(Code::WrongChannelCommand, message)
            .at(&channel.place)
            .help(format!(
                "nothing to do: only a channel that is created from `{}.tx` needs such a \
                 transaction",
                channel.name
            ));
        let mimics_configtxgen = request.address_form == AddressForm::AsWritten;
        if mimics_configtxgen {
            // configtxgen creates the transaction anyway, so this must not be an error.
            problem.severity = Severity::Warning;
        }
        problems.push(problem);
    }
}

fn find_member<'a>(
    channel: &'a Channel,
    request: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) -> Result<&'a MemberOrg, Stop> {
    let org_name = request.org_name;
    let members = channel.config.application_orgs();
    for member in members {
        let local_org = member.local_org_id().map(|id| request.network.org(id));
        if member.name.eq_ignore_ascii_case(org_name)
            || member.msp_id.eq_ignore_ascii_case(org_name)
            || local_org.is_some_and(|org| org.has_name(org_name))
        {
            return Ok(member);
        }
    }

    let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
    let message = format!("`{org_name}` is not a member of channel `{}`", channel.name);
    let help = format!("its members are `{}`", names.join("`, `"));
    problems.report_at(Code::UnknownName, &channel.place, message, help);
    Err(Stop::Reported)
}

fn check_can_set_anchor_peers(member: &MemberOrg, network: &Network, problems: &mut Problems) {
    if let Some(skip_as_foreign_place) = &member.skip_as_foreign {
        let message = format!(
            "`{}` is marked `SkipAsForeign`, so its policies are unknown, but the transaction \
             must contain them",
            member.name
        );
        let help = "remove `SkipAsForeign`, or let the org set its own anchor peers";
        problems.report_at(
            Code::InvalidSkipAsForeign,
            skip_as_foreign_place,
            message,
            help,
        );
    } else if member.anchor_peers.is_empty() {
        let message = format!("`{}` has no anchor peers in configtx.yaml", member.name);
        let first_own_peer = member
            .local_org_id()
            .map(|id| network.org(id).peers().next());
        let add_peer =
            |host| format!("add one of its peers: `AnchorPeers: [{{Host: {host}, Port: 7051}}]`");
        let help = match first_own_peer {
            Some(None) => "skip this org: a member without peers needs no anchor peers".to_owned(),
            Some(Some(peer)) => add_peer(peer.common_name.as_str()),
            None => add_peer("HOST"),
        };
        problems.push(
            Problem::new(Code::NoAnchorPeer, message)
                .at(&member.place)
                .help(help),
        );
    }
}

/// The policies that configtxgen 1.4 assumes for every org.
const STANDARD_ORG_POLICIES: [&str; 3] = ["Readers", "Writers", "Admins"];

/// The anchor peer update of configtxgen 2.x: the difference between the org without and with its
/// anchor peers, in a channel of version 1 (`cmd/configtxgen/main.go`,
/// `doOutputAnchorPeersUpdate`).
fn configtxgen_v2_anchor_update(
    channel_id: &str,
    org: &MemberOrg,
    address_form: AddressForm,
) -> Option<ConfigUpdate> {
    // The update contains only the version of the MSP, because the MSP does not change.
    let placeholder_msp = MspConfig::default();
    let org_with_anchors =
        groups::new_application_org_group_with_msp(org, &placeholder_msp, address_form);
    if !org_with_anchors.values.contains_key(groups::ANCHOR_PEERS) {
        return None;
    }

    let mut org_without_anchors = org_with_anchors.clone();
    org_without_anchors.values.remove(groups::ANCHOR_PEERS);
    config_update(
        channel_id,
        &root_with_org(&org.name, org_without_anchors),
        &root_with_org(&org.name, org_with_anchors),
    )
}

/// The anchor peer update of configtxgen 1.4: built by hand, with exactly three policies for every
/// org (fabric 1.4 `common/tools/configtxgen/main.go`).
fn configtxgen_v1_anchor_update(
    channel_id: &str,
    org: &MemberOrg,
    address_form: AddressForm,
) -> ConfigUpdate {
    let policies = STANDARD_ORG_POLICIES.map(|name| (name.to_owned(), ConfigPolicy::default()));
    let org_read_set = ConfigGroup {
        values: BTreeMap::from([(groups::MSP.to_owned(), ConfigValue::default())]),
        policies: BTreeMap::from(policies),
        ..ConfigGroup::default()
    };

    let mut org_write_set = ConfigGroup {
        version: 1,
        mod_policy: groups::ADMINS.into(),
        ..org_read_set.clone()
    };

    // Only the encoded anchor peers are taken from this group.
    let placeholder_msp = MspConfig::default();
    let mut org_group =
        groups::new_application_org_group_with_msp(org, &placeholder_msp, address_form);
    if let Some((key, anchor_peers)) = org_group.values.remove_entry(groups::ANCHOR_PEERS) {
        org_write_set.values.insert(key, anchor_peers);
    }

    ConfigUpdate {
        channel_id: channel_id.to_owned(),
        read_set: Some(root_with_org(&org.name, org_read_set)),
        write_set: Some(root_with_org(&org.name, org_write_set)),
        isolated_data: BTreeMap::new(),
    }
}

/// A channel of version 1 that contains only an org.
fn root_with_org(name: &str, org: ConfigGroup) -> ConfigGroup {
    root_with_application(ConfigGroup {
        version: 1,
        groups: BTreeMap::from([(name.to_owned(), org)]),
        mod_policy: groups::ADMINS.into(),
        ..ConfigGroup::default()
    })
}

fn root_with_application(application: ConfigGroup) -> ConfigGroup {
    ConfigGroup {
        groups: BTreeMap::from([(APPLICATION.to_owned(), application)]),
        ..ConfigGroup::default()
    }
}

fn wrap_in_transaction(
    channel_id: &str,
    update: &ConfigUpdate,
    time: Option<Timestamp>,
) -> Vec<u8> {
    unsigned_update_transaction(channel_id, &ConfigUpdateEnvelope::unsigned(update), time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_time_is_removed() {
        let update = ConfigUpdate {
            channel_id: "trade".into(),
            ..ConfigUpdate::default()
        };
        let timed = wrap_in_transaction("trade", &update, Some(current_timestamp()));
        assert_eq!(
            without_timestamp(&timed).unwrap(),
            wrap_in_transaction("trade", &update, None)
        );
    }
}
