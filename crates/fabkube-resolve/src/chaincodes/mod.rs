//! The chaincodes of network.yaml, and the orgs that install them. `versions` groups a chaincode's
//! channels by version, `channels` reads its definition in each, `install` says how an org runs a
//! version, `servers` builds its servers, `collections` reads private data, and `runtime` says
//! where peers run chaincodes.

mod channels;
mod collections;
pub(super) mod docker;
mod endorsement;
mod install;
pub(super) mod k8s_builder;
mod names;
pub(super) mod runtime;
mod servers;
mod unused_keys;
mod versions;

use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, ValuesFile, advice};
use fabkube_network::{
    Chaincode, ChaincodeChannel, ChaincodeServer, Channel, Install, Lifecycle, OrgId, OrgKind,
    PackageContent,
};
use fabkube_project::network_file::ChaincodeEntry;
use fabkube_yaml::Spanned;
use runtime::Runtimes;
use std::collections::BTreeMap;
use versions::{Item, Version};

/// The chaincodes of a network, and their servers.
#[derive(Debug, Default)]
pub(super) struct Chaincodes {
    /// Each version of each chaincode, in the order of network.yaml.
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
        let Some(items) = versions::read_items(cx, entry, channels) else {
            continue;
        };
        let Some(versions) = versions::group(cx, entry, &items) else {
            continue;
        };
        unused_keys::check(cx, entry, &items);

        let first_index = chaincodes.list.len();
        for version in &versions {
            let reader = ChaincodeReader {
                entry: &version.entry,
                version,
                all_items: &items,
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
        versions::check_separate_sources(cx, &chaincodes.list[first_index..]);
    }
    chaincodes
}

/// The revision of an org's servers for one version of a chaincode, from the lock file; empty if
/// the lock file has none.
fn locked_revision<'a>(cx: &Context<'a>, org: &OrgDraft, name: &str, version: &str) -> &'a str {
    cx.lock
        .chaincode_server_entry(&org.namespace, &org.crypto_dir(), name, version)
        .map_or("", |(_, server)| &server.revision)
}

/// One version of a chaincode of network.yaml, and the data needed to read it.
struct ChaincodeReader<'a> {
    /// The chaincode with the `image` and the `path` of this version.
    entry: &'a Spanned<ChaincodeEntry>,
    version: &'a Version<'a>,
    /// The chaincode's channels, also those with other versions.
    all_items: &'a [Item],
    orgs: &'a [OrgDraft],
    runtimes: &'a Runtimes,
    channels: &'a [Channel],
    cx: &'a Context<'a>,
}

impl ChaincodeReader<'_> {
    fn read_chaincode(&self, earlier_chaincodes: &[Chaincode]) -> Option<Chaincode> {
        let name = &self.entry.name;
        let version = &self.version.number;
        let is_valid = self.check_name_and_version(name, version);
        if !is_valid {
            return None;
        }
        let is_duplicate = self.report_if_duplicate(name, version, earlier_chaincodes);
        if is_duplicate {
            return None;
        }

        let listed_orgs = self
            .entry
            .orgs
            .as_ref()
            .map(|names| self.resolve_peer_orgs(names));
        let mut channels: Vec<ChaincodeChannel> = self
            .version
            .items
            .iter()
            .filter_map(|item| self.read_channel(item, listed_orgs.as_deref()))
            .collect();
        let installing_orgs = self.installing_orgs(listed_orgs, &channels);
        if installing_orgs.is_empty() {
            self.report_unless_switched_off(&channels);
            // The members of these channels must stop endorsing, as with a shared version.
            if !self.is_only_version() && self.can_switch_off() {
                for channel in &mut channels {
                    channel.is_switched_off = true;
                }
            }
        }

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

        let collection_names = self
            .all_items
            .iter()
            .map(|item| &item.keys)
            .chain([&self.entry.value])
            .flat_map(|keys| keys.collections.iter().flat_map(|list| &list.value))
            .map(|collection| collection.name.value.clone())
            .collect();
        Some(Chaincode {
            name: name.value.clone(),
            version: version.value.clone(),
            lifecycle: self.lifecycle(),
            channels,
            collection_names,
            source_folder: versions::sources_of(self.version, &installs),
            installs,
            place: name.place.clone(),
        })
    }

    fn is_only_version(&self) -> bool {
        self.version.items.len() == self.all_items.len()
    }

    /// The orgs that install this version: those that run it in one of its `channels`. If there is
    /// no other version, the chaincode's own `orgs` also install it ahead of their first channel.
    fn installing_orgs(
        &self,
        listed_orgs: Option<Vec<OrgId>>,
        channels: &[ChaincodeChannel],
    ) -> Vec<OrgId> {
        let is_left_out_by = |org: &OrgId, channel: &ChaincodeChannel| {
            self.can_switch_off()
                && self
                    .find_channel(&channel.name)
                    .is_some_and(|channel| channel.members.contains(org))
        };
        let installs_ahead = listed_orgs.is_some() && self.is_only_version();

        let mut orgs = listed_orgs.unwrap_or_else(|| self.orgs.iter().map(|org| org.id).collect());
        orgs.retain(|org| {
            channels.iter().any(|channel| channel.orgs.contains(org))
                || (installs_ahead && !channels.iter().any(|channel| is_left_out_by(org, channel)))
        });
        orgs
    }

    /// Whether an org can stop endorsing in one channel, by approving without a package. Before
    /// Fabric 2.2, peers cannot say which package their org has approved.
    fn can_switch_off(&self) -> bool {
        self.cx.version.features().can_query_approved
    }

    /// Warns that no org installs this version, unless its `channels` all say so.
    fn report_unless_switched_off(&self, channels: &[ChaincodeChannel]) {
        let is_intended =
            !channels.is_empty() && channels.iter().all(|channel| channel.is_switched_off);
        // An earlier error may have removed the chaincode's channels or their members.
        if is_intended || self.cx.has_errors() {
            return;
        }

        let mut message = format!("no org installs the chaincode `{}`", self.entry.name);
        let help = if self.is_only_version() {
            "add a channel or an org with peers to the chaincode: `channels: [mychannel]` or \
             `orgs: [Org1]`"
        } else {
            message += &format!(" in version {}", self.version.number);
            "add a member of that version's channels to the chaincode's `orgs`, or write \
             `orgs: []` for these channels"
        };
        self.cx
            .report_at(Code::UnusedChaincode, &self.entry.place, message, help);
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
            let help = advice!(
                "remove `image`; or run the chaincode as a service, with `chaincode: \
                 {{runtime: ccaas}}` in {} (Fabric 2.4.1 or later)",
                ValuesFile
            );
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
