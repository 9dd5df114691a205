//! The chaincodes of network.yaml, and the orgs that install them. `channels` finds out how
//! channels define a chaincode, `install` how an org runs it, `servers` builds its servers,
//! `collections` reads private data, and `runtime` says where peers run chaincodes.

mod channels;
mod collections;
pub(super) mod docker;
mod endorsement;
mod install;
pub(super) mod k8s_builder;
mod names;
pub(super) mod runtime;
mod servers;

use crate::resolve::context::Context;
use crate::resolve::topology::drafts::OrgDraft;
use crate::{
    Chaincode, ChaincodeChannel, ChaincodePlugins, ChaincodeServer, Channel, CreatedBy, Install,
    Lifecycle, OrgId, OrgKind, PackageContent,
};
use fabkube_diagnostics::Code;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_project::network_file::{ChaincodeChannelEntry, ChaincodeEntry};
use fabkube_project::non_empty_text;
use fabkube_yaml::Spanned;
use runtime::Runtimes;
use std::collections::BTreeMap;

/// The version of a chaincode that sets none, as in PIVT's charts.
const DEFAULT_VERSION: &str = "1.0";

/// The default argument of `Init`: libraries that look for a function call the one with this name.
const DEFAULT_INIT_ARGUMENT: &str = "init";

/// The arguments of `Init` that the user has written, or else the default.
fn arguments_or_default(written: Option<&[Spanned<String>]>) -> Vec<String> {
    match written {
        Some(arguments) => arguments.iter().map(ToString::to_string).collect(),
        None => vec![DEFAULT_INIT_ARGUMENT.to_owned()],
    }
}

/// The chaincodes of a network, and their servers.
#[derive(Debug, Default)]
pub(super) struct Chaincodes {
    /// The chaincodes, in the order of network.yaml.
    pub list: Vec<Chaincode>,
    servers: BTreeMap<OrgId, Vec<ChaincodeServer>>,
}

impl Chaincodes {
    /// The chaincode servers that an org runs, for all its chaincodes.
    pub(super) fn servers_of(&self, org: OrgId) -> &[ChaincodeServer] {
        self.servers.get(&org).map_or(&[], Vec::as_slice)
    }
}

/// Reads `network.chaincodes` of network.yaml, builds the chaincodes' servers, and reports
/// problems. The result is empty if there is no network.yaml.
pub(super) fn build(
    cx: &Context<'_>,
    orgs: &[OrgDraft],
    runtimes: &Runtimes,
    channels: &[Channel],
) -> Chaincodes {
    let mut chaincodes = Chaincodes::default();
    let Some(network_file) = &cx.inputs.network else {
        return chaincodes;
    };

    for entry in &network_file.content.network.chaincodes {
        let reader = ChaincodeReader {
            entry,
            channel_entries: channel_entries(entry, channels),
            orgs,
            runtimes,
            channels,
            cx,
        };
        let Some(chaincode) = reader.read_chaincode(&chaincodes.list) else {
            continue;
        };
        for (org_id, server) in reader.build_servers(&chaincode) {
            chaincodes.servers.entry(org_id).or_default().push(server);
        }
        chaincodes.list.push(chaincode);
    }
    chaincodes
}

/// The channels that a chaincode lists; without a list, the network's only application channel.
fn channel_entries(
    entry: &Spanned<ChaincodeEntry>,
    channels: &[Channel],
) -> Vec<Spanned<ChaincodeChannelEntry>> {
    if let Some(listed_channels) = &entry.channels {
        return listed_channels.clone();
    }

    let application_channels: Vec<_> = channels
        .iter()
        .filter(|channel| channel.created_by != CreatedBy::SystemBlock)
        .collect();
    let [only_channel] = application_channels[..] else {
        return Vec::new();
    };
    let implied_entry = ChaincodeChannelEntry {
        name: Spanned::new(only_channel.name.clone(), entry.place.clone()),
        ..ChaincodeChannelEntry::default()
    };
    vec![Spanned::new(implied_entry, entry.place.clone())]
}

/// The arguments of `Init` after an upgrade. `None` if the entry only sets those of the first
/// `Init`, so that no upgrade may call it.
fn upgrade_arguments(entry: &ChaincodeEntry) -> Option<Vec<String>> {
    let has_only_init_arguments =
        entry.init_arguments.is_some() && entry.upgrade_arguments.is_none();
    if has_only_init_arguments {
        return None;
    }
    Some(arguments_or_default(entry.upgrade_arguments.as_deref()))
}

/// The revision of an org's servers for one version of a chaincode, from the lock file; empty if
/// the lock file has none.
fn locked_revision<'a>(cx: &Context<'a>, org: &OrgDraft, name: &str, version: &str) -> &'a str {
    cx.lock
        .chaincode_server_entry(&org.namespace, &org.crypto_dir(), name, version)
        .map_or("", |(_, server)| &server.revision)
}

/// One chaincode of network.yaml, and the data needed to read it.
struct ChaincodeReader<'a> {
    entry: &'a Spanned<ChaincodeEntry>,
    /// The channels that the chaincode lists; without a list, the network's only application
    /// channel.
    channel_entries: Vec<Spanned<ChaincodeChannelEntry>>,
    orgs: &'a [OrgDraft],
    runtimes: &'a Runtimes,
    channels: &'a [Channel],
    cx: &'a Context<'a>,
}

impl ChaincodeReader<'_> {
    fn read_chaincode(&self, earlier_chaincodes: &[Chaincode]) -> Option<Chaincode> {
        let entry = self.entry;
        let name = &entry.name;
        let default_version = Spanned::new(DEFAULT_VERSION.to_owned(), entry.place.clone());
        let version = non_empty_text(&entry.version).unwrap_or(&default_version);
        let is_valid = self.check_name_and_version(name, version);
        if !is_valid {
            return None;
        }
        let is_duplicate = self.report_if_duplicate(name, version, earlier_chaincodes);
        if is_duplicate {
            return None;
        }
        let sequence = self.read_sequence();

        let explicit_installing_orgs = entry
            .orgs
            .as_ref()
            .map(|names| self.resolve_peer_orgs(names));
        let mut channels: Vec<ChaincodeChannel> = self
            .channel_entries
            .iter()
            .filter_map(|channel| self.read_channel(channel, explicit_installing_orgs.as_deref()))
            .collect();
        self.check_default_policy_is_used();

        let installing_orgs =
            explicit_installing_orgs.unwrap_or_else(|| self.orgs_in_channels(&channels));
        self.check_some_org_installs(&installing_orgs);

        let member_msp_ids: Vec<&str> = self.member_msp_ids(&channels);
        let installs: Vec<Install> = installing_orgs
            .into_iter()
            .filter_map(|org| self.install_for_org(org, name, version))
            .collect();
        // An org without a package, as with `runtime: none`, does not define the chaincode.
        for channel in &mut channels {
            channel
                .orgs
                .retain(|org| installs.iter().any(|install| install.org == *org));
        }
        self.check_image_is_used(&installs);

        Some(Chaincode {
            name: name.value.clone(),
            version: version.value.clone(),
            sequence,
            lifecycle: self.lifecycle(),
            init_required: entry.init_required.as_ref().is_some_and(|flag| flag.value),
            init_arguments: arguments_or_default(entry.init_arguments.as_deref()),
            upgrade_arguments: upgrade_arguments(entry),
            collections: collections::read_collections(
                self.cx,
                &entry.collections,
                &member_msp_ids,
            ),
            channels,
            plugins: self.read_plugins(),
            installs,
            place: name.place.clone(),
        })
    }

    fn check_some_org_installs(&self, installing_orgs: &[OrgId]) {
        // An earlier error may have removed the chaincode's channels or their members.
        if installing_orgs.is_empty() && !self.cx.has_errors() {
            let message = format!("no org installs the chaincode `{}`", self.entry.name);
            let help = "add a channel or an org with peers to the chaincode: `channels: \
                        [mychannel]` or `orgs: [Org1]`";
            self.cx
                .report_at(Code::UnusedChaincode, &self.entry.place, message, help);
        }
    }

    fn read_plugins(&self) -> ChaincodePlugins {
        ChaincodePlugins {
            endorsement: non_empty_text(&self.entry.endorsement_plugin)
                .map(|plugin| self.read_plugin_name(plugin)),
            validation: non_empty_text(&self.entry.validation_plugin)
                .map(|plugin| self.read_plugin_name(plugin)),
        }
    }

    fn read_sequence(&self) -> Option<u64> {
        let sequence = self.entry.sequence.as_ref()?;
        if sequence.value == 0 {
            let message = "`sequence` of a chaincode must be at least 1, but it is 0";
            let help = "remove `sequence`: the default is the next number in each channel";
            self.cx
                .report_at(Code::InvalidChaincodeName, &sequence.place, message, help);
        }
        Some(sequence.value)
    }

    /// The orgs that run the chaincode in any of these channels, in the order of all orgs.
    fn orgs_in_channels(&self, channels: &[ChaincodeChannel]) -> Vec<OrgId> {
        self.orgs
            .iter()
            .map(|org| org.id)
            .filter(|id| channels.iter().any(|channel| channel.orgs.contains(id)))
            .collect()
    }

    fn check_image_is_used(&self, installs: &[Install]) {
        let ChaincodeEntry { name, image, .. } = &self.entry.value;
        let is_only_built_from_source = !installs.is_empty()
            && installs
                .iter()
                .all(|install| matches!(install.content, PackageContent::Source { .. }));
        if let Some(image) = image
            && is_only_built_from_source
        {
            let message = format!(
                "`image` of the chaincode `{name}` has no effect: the peers of its orgs build it \
                 from source"
            );
            let help = "remove `image`; or run the chaincode as a service, with `chaincode: \
                        {runtime: ccaas}` in values.yaml (Fabric 2.4.1 or later)";
            self.cx
                .report_at(Code::IgnoredKey, &image.place, message, help);
        }
    }

    fn lifecycle(&self) -> Lifecycle {
        if self.cx.version.features().has_v2_lifecycle {
            Lifecycle::Definition
        } else {
            Lifecycle::Instantiation
        }
    }

    /// The IDs of the peer orgs with these names, each once. Reports unknown names.
    fn resolve_peer_orgs(&self, names: &[Spanned<String>]) -> Vec<OrgId> {
        let peer_orgs: Vec<&OrgDraft> = self
            .orgs
            .iter()
            .filter(|org| org.kind == OrgKind::Peer)
            .collect();

        let mut org_ids = Vec::new();
        for name in names {
            let Some(org) = peer_orgs.iter().find(|org| org.matches_name(name)) else {
                self.report_unknown_peer_org(name, &peer_orgs);
                continue;
            };
            if !org_ids.contains(&org.id) {
                org_ids.push(org.id);
            }
        }
        org_ids
    }

    fn report_unknown_peer_org(&self, name: &Spanned<String>, peer_orgs: &[&OrgDraft]) {
        let peer_org_names: Vec<&str> = peer_orgs
            .iter()
            .map(|org| org.short_name.as_str())
            .collect();
        let message = format!(
            "the chaincode `{}` lists the unknown peer org `{}`",
            self.entry.name.value, name.value
        );
        let help = list_names_or_fallback(
            "the peer orgs are",
            &peer_org_names,
            "add the org to `PeerOrgs` in crypto-config.yaml; if it is already there, another \
             message says why it is ignored",
        );
        self.cx
            .report_at(Code::InvalidChaincodeOrg, &name.place, message, help);
    }
}
