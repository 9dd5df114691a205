//! Transactions for channels that are created through a system channel: one creates the channel,
//! others set the anchor peers of an org. They contain no MSPs, so they need no keys.

use super::groups;
use super::input::AddressForm;
use crate::channel::config::block::{now, transaction};
use crate::channel::config::delta::config_update;
use fabkube_model::diag::{Code, Problem, Problems, Severity, Stop};
use fabkube_model::network::{Channel, MemberOrg, Network};
use fabric_proto::common::{ChannelHeader, Envelope, Payload, Timestamp};
use fabric_proto::configtx::{
    ConfigGroup, ConfigPolicy, ConfigUpdate, ConfigUpdateEnvelope, ConfigValue,
};
use fabric_proto::configuration::Consortium;
use fabric_proto::msp::MspConfig;
use prost::Message;
use std::collections::BTreeMap;

const APPLICATION: &str = "Application";

/// The transaction that creates a channel through a system channel (fabric
/// `internal/configtxgen/encoder`, `MakeChannelCreationTransaction`). It contains the time, so
/// every call returns other bytes.
pub(crate) fn channel_creation(channel: &Channel) -> Result<Vec<u8>, Stop> {
    let channel_id = &channel.name;
    let config = &channel.config;
    let (Some(consortium), Some(application)) = (&config.consortium, &config.application) else {
        return Err(Stop::Internal(format!(
            "the channel `{channel_id}` has no consortium or no Application section"
        )));
    };
    let mut whole = groups::new_application_outline(application);
    // The update needs only the names of the orgs, which are the same in its read and write sets.
    whole.groups = application
        .orgs
        .iter()
        .map(|org| (org.name.clone(), ConfigGroup::default()))
        .collect();
    let template = ConfigGroup {
        values: BTreeMap::new(),
        policies: BTreeMap::new(),
        ..whole.clone()
    };
    let mut update = config_update(channel_id, &root(template), &root(whole)).ok_or_else(|| {
        Stop::Internal(format!(
            "the Application section of channel `{channel_id}` is empty"
        ))
    })?;
    // Orderers look for the consortium in the write set. Fabric also puts it into the read set.
    let read = update.read_set.get_or_insert_default();
    read.values
        .insert("Consortium".to_owned(), ConfigValue::default());
    let write = update.write_set.get_or_insert_default();
    let name = consortium.clone();
    write.add_value("Consortium", &Consortium { name }, "");
    Ok(wrapped(channel_id, &update, Some(now())))
}

/// An unsigned transaction without its time, for manifests, which must be the same in every run.
/// `peer` replaces the header when it signs (fabric `internal/peer/channel/create.go`,
/// `sanityCheckAndSignConfigTx`). Fails if the bytes are not a transaction.
pub(crate) fn without_time(transaction: &[u8]) -> Result<Vec<u8>, Stop> {
    let damaged = |error: prost::DecodeError| Stop::Internal(error.to_string());
    let mut envelope = Envelope::decode(transaction).map_err(damaged)?;
    let mut payload = Payload::decode(&*envelope.payload).map_err(damaged)?;
    let header = payload.header.get_or_insert_default();
    let mut channel = ChannelHeader::decode(&*header.channel_header).map_err(damaged)?;

    channel.timestamp = None;
    header.channel_header = channel.encode_to_vec();
    envelope.payload = payload.encode_to_vec();
    Ok(envelope.encode_to_vec())
}

/// A file for the folder of artifacts, such as a transaction.
#[derive(Clone, Debug)]
pub struct ArtifactFile {
    /// The file's name, such as `mychannel.tx`.
    pub file: String,
    pub bytes: Vec<u8>,
}

/// Selects the org whose anchor peers a transaction sets.
#[derive(Clone, Copy)]
pub(crate) struct AnchorPeersRequest<'a> {
    pub network: &'a Network,
    /// The org's name in crypto-config.yaml or configtx.yaml, or its MSP ID.
    pub org: &'a str,
    /// Whether the addresses of anchor peers are encoded as deployed or as written.
    pub hosts: AddressForm,
    /// Whether a transaction creates the channel, so that its genesis block lacks the anchor peers.
    pub was_created: bool,
}

/// The transaction that sets the anchor peers of an org, in the format of the version's
/// configtxgen. The channel must have been created by a transaction and not changed since. Fails if
/// the channel needs no such transaction, or if the org is not a member, is marked `SkipAsForeign`
/// or has no anchor peers.
pub(crate) fn anchor_peers(
    channel: &Channel,
    of: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) -> Result<ArtifactFile, Stop> {
    check_needs_anchor_transaction(channel, of, problems);
    let member = find_member(channel, of, problems)?;
    check_has_anchor_peers(member, of.network, problems);
    problems.stop_on_errors()?;

    let has_other_policies = member
        .policies
        .iter()
        .any(|(name, _)| !OF_EVERY_ORG.contains(&name.as_str()));
    let is_computed = of.network.fabric_version.is_from(2, 0)
        || has_other_policies && of.hosts == AddressForm::Deployed;
    if has_other_policies && !is_computed {
        let message = format!(
            "the transaction removes all policies of `{}` except {}",
            member.name,
            OF_EVERY_ORG.join(", ")
        );
        let help = "to keep them, omit `--as-written`, which copies this behavior of configtxgen \
                    1.4";
        problems.report_at(Code::TxRemovesPolicies, &member.place, message, help);
    }

    let name = &channel.name;
    let bytes = if is_computed {
        let update = computed(name, member, of.hosts)
            .ok_or_else(|| Stop::Internal(format!("`{}` has no anchor peers", member.name)))?;
        wrapped(name, &update, Some(now()))
    } else {
        wrapped(name, &by_hand(name, member, of.hosts), None)
    };
    let file = format!("{}.{name}.anchors.tx", member.msp_id);
    Ok(ArtifactFile { file, bytes })
}

/// Reports a channel whose genesis block already has the anchor peers.
fn check_needs_anchor_transaction(
    channel: &Channel,
    of: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) {
    let version = of.network.fabric_version;
    // The configtxgen of Fabric 3 does not generate these transactions either.
    if version.is_from(3, 0) {
        let message = format!("Fabric {version} has no transactions for anchor peers");
        let help = "nothing to do: the genesis block of the channel already has the anchor peers \
                    of configtx.yaml";
        problems.report_at(Code::RemovedInFabric3, &channel.place, message, help);
    }
    if !of.was_created {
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
        if of.hosts == AddressForm::AsWritten {
            // configtxgen creates it anyway.
            problem.severity = Severity::Warning;
        }
        problems.push(problem);
    }
}

fn find_member<'a>(
    channel: &'a Channel,
    of: &AnchorPeersRequest<'_>,
    problems: &mut Problems,
) -> Result<&'a MemberOrg, Stop> {
    let AnchorPeersRequest { network, org, .. } = *of;
    let members = channel.config.application_orgs();
    for member in members {
        let known_as = member.org().map(|id| network.org(id));
        if member.name.eq_ignore_ascii_case(org)
            || member.msp_id.eq_ignore_ascii_case(org)
            || known_as.is_some_and(|known| known.is_called(org))
        {
            return Ok(member);
        }
    }

    let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
    let message = format!("`{org}` is not a member of channel `{}`", channel.name);
    let help = format!("its members are `{}`", names.join("`, `"));
    problems.report_at(Code::UnknownName, &channel.place, message, help);
    Err(Stop::Reported)
}

fn check_has_anchor_peers(member: &MemberOrg, network: &Network, problems: &mut Problems) {
    if let Some(foreign) = &member.foreign {
        let message = format!(
            "`{}` is marked `SkipAsForeign`, so its policies are unknown, but the transaction \
             must contain them",
            member.name
        );
        let help = "remove `SkipAsForeign`, or let the org set its own anchor peers";
        problems.report_at(Code::InvalidSkipAsForeign, foreign, message, help);
    } else if member.anchor_peers.is_empty() {
        let message = format!("`{}` has no anchor peers in configtx.yaml", member.name);
        let problem = Problem::new(Code::NoAnchorPeer, message).at(&member.place);
        let first = member.org().and_then(|id| network.org(id).nodes.first());
        let host = first.map_or("HOST", |peer| &peer.common_name);
        problems.push(problem.help(format!(
            "add one of its peers: `AnchorPeers: [{{Host: {host}, Port: 7051}}]`"
        )));
    }
}

/// The policies that configtxgen 1.4 assumes for every org.
const OF_EVERY_ORG: [&str; 3] = ["Readers", "Writers", "Admins"];

/// The anchor peer update of configtxgen 2.x: the difference between the org without and with its
/// anchor peers, in a channel of version 1 (`cmd/configtxgen/main.go`,
/// `doOutputAnchorPeersUpdate`).
fn computed(channel_id: &str, org: &MemberOrg, hosts: AddressForm) -> Option<ConfigUpdate> {
    let with = groups::new_application_org_with(org, &MspConfig::default(), hosts);
    let mut without = with.clone();
    without.values.remove(groups::ANCHOR_PEERS)?;
    config_update(
        channel_id,
        &with_org(&org.name, without),
        &with_org(&org.name, with),
    )
}

/// The anchor peer update of configtxgen 1.4: built by hand, with exactly three policies for every
/// org (fabric 1.4 `common/tools/configtxgen/main.go`).
fn by_hand(channel_id: &str, org: &MemberOrg, hosts: AddressForm) -> ConfigUpdate {
    let policies = OF_EVERY_ORG.map(|name| (name.to_owned(), ConfigPolicy::default()));
    let read = ConfigGroup {
        values: BTreeMap::from([(groups::MSP.to_owned(), ConfigValue::default())]),
        policies: BTreeMap::from(policies),
        ..ConfigGroup::default()
    };
    let mut whole = groups::new_application_org_with(org, &MspConfig::default(), hosts);
    let mut write = ConfigGroup {
        version: 1,
        mod_policy: groups::ADMINS.into(),
        ..read.clone()
    };
    write
        .values
        .extend(whole.values.remove_entry(groups::ANCHOR_PEERS));
    ConfigUpdate {
        channel_id: channel_id.to_owned(),
        read_set: Some(with_org(&org.name, read)),
        write_set: Some(with_org(&org.name, write)),
        isolated_data: BTreeMap::new(),
    }
}

/// A channel of version 1 that contains only an org.
fn with_org(name: &str, org: ConfigGroup) -> ConfigGroup {
    root(ConfigGroup {
        version: 1,
        groups: BTreeMap::from([(name.to_owned(), org)]),
        mod_policy: groups::ADMINS.into(),
        ..ConfigGroup::default()
    })
}

fn root(application: ConfigGroup) -> ConfigGroup {
    ConfigGroup {
        groups: BTreeMap::from([(APPLICATION.to_owned(), application)]),
        ..ConfigGroup::default()
    }
}

fn wrapped(channel_id: &str, update: &ConfigUpdate, time: Option<Timestamp>) -> Vec<u8> {
    transaction(channel_id, &ConfigUpdateEnvelope::unsigned(update), time)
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
        let timed = wrapped("trade", &update, Some(now()));
        assert_eq!(
            without_time(&timed).unwrap(),
            wrapped("trade", &update, None)
        );
    }
}
