//! configtx.yaml as configtxgen reads it, with all keys of Fabric 1.4 to 3.x. `network` interprets
//! it. Fields: fabric `internal/configtxgen/genesisconfig/config.go`. Sizes and durations stay text
//! here.

use fabkube_yaml::{OrderedMap, Spanned, YamlContent, YamlNode};
use serde::Deserialize;

/// The content of configtx.yaml. Only `Profiles` has an effect; the other sections exist for YAML
/// anchors, but configtxgen also rejects wrong keys there.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ConfigTx {
    pub organizations: Vec<Spanned<OrganizationEntry>>,
    /// Sets of capabilities for YAML anchors, by section name, such as `Channel`.
    pub capabilities: OrderedMap<OrderedMap<bool>>,
    pub application: Option<Application>,
    pub orderer: Option<OrdererSection>,
    pub channel: Option<Profile>,
    pub resources: Option<Spanned<ResourcesSection>>,
    pub profiles: OrderedMap<Spanned<Profile>>,
}

/// A profile of configtx.yaml, or its `Channel` section, which has the same keys.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Profile {
    pub consortium: Option<Spanned<String>>,
    pub application: Option<Spanned<Application>>,
    pub orderer: Option<Spanned<OrdererSection>>,
    pub consortiums: Option<OrderedMap<ConsortiumEntry>>,
    pub capabilities: Option<Spanned<OrderedMap<bool>>>,
    pub policies: Option<OrderedMap<PolicySpec>>,
}

/// A policy in configtx.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct PolicySpec {
    /// The policy's `Type`: `Signature` or `ImplicitMeta`.
    #[serde(rename = "Type")]
    pub kind: Spanned<String>,
    pub rule: Spanned<String>,
}

/// A consortium of a system channel.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ConsortiumEntry {
    pub organizations: Vec<Spanned<OrganizationEntry>>,
}

/// An organization in configtx.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct OrganizationEntry {
    pub name: Spanned<String>,
    /// The organization's MSP ID.
    #[serde(rename = "ID")]
    pub id: Spanned<String>,
    #[serde(rename = "MSPDir")]
    pub msp_dir: Spanned<String>,
    #[serde(rename = "MSPType")]
    pub msp_type: Option<Spanned<String>>,
    pub policies: Option<OrderedMap<PolicySpec>>,
    pub anchor_peers: Vec<Spanned<AnchorPeerEntry>>,
    pub orderer_endpoints: Vec<Spanned<String>>,
    pub admin_principal: Option<Spanned<String>>,
    pub skip_as_foreign: Option<Spanned<bool>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct AnchorPeerEntry {
    pub host: Spanned<String>,
    pub port: Spanned<i64>,
}

/// An `Application` section of configtx.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Application {
    pub organizations: Vec<Spanned<OrganizationEntry>>,
    pub capabilities: Option<Spanned<OrderedMap<bool>>>,
    pub policies: Option<OrderedMap<PolicySpec>>,
    /// The path of the policy that guards each resource, by resource name.
    #[serde(rename = "ACLs")]
    pub acls: Option<OrderedMap<Spanned<String>>>,
    pub resources: Option<Spanned<ResourcesSection>>,
}

/// The `Resources` section of Fabric 1.4. It is accepted, but never written to a block.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ResourcesSection {
    pub default_mod_policy: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct OrdererSection {
    pub orderer_type: Option<Spanned<String>>,
    pub addresses: Option<Vec<Spanned<String>>>,
    pub batch_timeout: Option<Spanned<String>>,
    pub batch_size: BatchSizeSection,
    pub kafka: Option<Spanned<KafkaSection>>,
    pub etcd_raft: Option<EtcdRaft>,
    #[serde(rename = "ConsenterMapping")]
    pub consenter_mapping: Option<Spanned<Vec<Spanned<ConsenterMapping>>>>,
    #[serde(rename = "SmartBFT")]
    pub smart_bft: Option<Spanned<SmartBft>>,
    pub organizations: Vec<Spanned<OrganizationEntry>>,
    pub max_channels: Option<Spanned<String>>,
    pub capabilities: Option<Spanned<OrderedMap<bool>>>,
    pub policies: Option<OrderedMap<PolicySpec>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct BatchSizeSection {
    pub max_message_count: Option<Spanned<String>>,
    pub absolute_max_bytes: Option<Spanned<String>>,
    pub preferred_max_bytes: Option<Spanned<String>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct KafkaSection {
    pub brokers: Option<Vec<Spanned<String>>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct EtcdRaft {
    pub consenters: Vec<Spanned<ConsenterEntry>>,
    pub options: EtcdRaftOptions,
}

/// A Raft consenter; the certificates are paths.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ConsenterEntry {
    pub host: Spanned<String>,
    pub port: Spanned<i64>,
    #[serde(rename = "ClientTLSCert")]
    pub client_tls_cert: Spanned<String>,
    #[serde(rename = "ServerTLSCert")]
    pub server_tls_cert: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct EtcdRaftOptions {
    pub tick_interval: Option<Spanned<String>>,
    pub election_tick: Option<Spanned<String>>,
    pub heartbeat_tick: Option<Spanned<String>>,
    pub max_inflight_blocks: Option<Spanned<String>>,
    pub snapshot_interval_size: Option<Spanned<String>>,
}

/// A BFT consenter; identity and certificates are paths.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct ConsenterMapping {
    #[serde(rename = "ID")]
    pub id: Spanned<i64>,
    pub host: Spanned<String>,
    pub port: Spanned<i64>,
    #[serde(rename = "MSPID")]
    pub msp_id: Spanned<String>,
    pub identity: Spanned<String>,
    #[serde(rename = "ClientTLSCert")]
    pub client_tls_cert: Spanned<String>,
    #[serde(rename = "ServerTLSCert")]
    pub server_tls_cert: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct SmartBft {
    pub request_batch_max_count: Option<Spanned<String>>,
    pub request_batch_max_bytes: Option<Spanned<String>>,
    pub request_batch_max_interval: Option<Spanned<String>>,
    pub incoming_message_buffer_size: Option<Spanned<String>>,
    pub request_pool_size: Option<Spanned<String>>,
    pub request_forward_timeout: Option<Spanned<String>>,
    pub request_complain_timeout: Option<Spanned<String>>,
    pub request_auto_remove_timeout: Option<Spanned<String>>,
    pub request_max_bytes: Option<Spanned<String>>,
    pub view_change_resend_interval: Option<Spanned<String>>,
    pub view_change_timeout: Option<Spanned<String>>,
    pub leader_heartbeat_timeout: Option<Spanned<String>>,
    pub leader_heartbeat_count: Option<Spanned<String>>,
    pub collect_timeout: Option<Spanned<String>>,
    pub sync_on_start: Option<Spanned<bool>>,
    pub speed_up_view_change: Option<Spanned<bool>>,
    pub leader_rotation: Option<Spanned<String>>,
    pub decisions_per_leader: Option<Spanned<String>>,
}

impl OrganizationEntry {
    /// The Domain in an `MSPDir` below `peerOrganizations/DOMAIN`; `None` for another folder.
    pub fn peer_org_domain(&self) -> Option<&str> {
        let parts: Vec<&str> = self.msp_dir.split(['/', '\\']).collect();
        let position = parts
            .iter()
            .rposition(|part| *part == "peerOrganizations")?;
        parts.get(position + 1).copied()
    }
}

impl OrdererSection {
    /// The `Host`, `Port` and `ServerTLSCert` of each consenter of Raft or BFT.
    pub fn consenters(&self) -> impl Iterator<Item = ConsenterKeys<'_>> {
        let raft_consenters =
            self.etcd_raft
                .iter()
                .flat_map(|raft| &raft.consenters)
                .map(|entry| ConsenterKeys {
                    host: &entry.host,
                    port: entry.port.value,
                    server_tls_cert: &entry.server_tls_cert,
                });
        let bft_consenters = self
            .consenter_mapping
            .iter()
            .flat_map(|mapping| &mapping.value)
            .map(|entry| ConsenterKeys {
                host: &entry.host,
                port: entry.port.value,
                server_tls_cert: &entry.server_tls_cert,
            });
        raft_consenters.chain(bft_consenters)
    }

    /// The hosts of the section's consenters, of its `Addresses`, and of the `OrdererEndpoints` of
    /// its organizations.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        let org_endpoints = self
            .organizations
            .iter()
            .flat_map(|org| &org.orderer_endpoints);
        self.addresses
            .iter()
            .flatten()
            .chain(org_endpoints)
            .filter_map(|address| Some(address.rsplit_once(':')?.0))
            .chain(self.consenters().map(|consenter| consenter.host))
    }
}

/// The keys that the consenters of Raft and of BFT share.
#[derive(Clone, Copy, Debug)]
pub struct ConsenterKeys<'a> {
    pub host: &'a str,
    pub port: i64,
    pub server_tls_cert: &'a str,
}

impl Profile {
    /// All organizations of the profile: ordering, application and consortium members.
    pub fn organizations(&self) -> Vec<&Spanned<OrganizationEntry>> {
        let orderer_orgs = self
            .orderer
            .iter()
            .flat_map(|section| &section.organizations);
        let application_orgs = self
            .application
            .iter()
            .flat_map(|section| &section.organizations);
        let consortium_orgs = self
            .consortiums
            .iter()
            .flat_map(|consortiums| consortiums.iter())
            .flat_map(|(_, consortium)| &consortium.organizations);

        orderer_orgs
            .chain(application_orgs)
            .chain(consortium_orgs)
            .collect()
    }
}

/// Gives each map of `Capabilities` the place of its key. An alias has the place of its anchor,
/// which would not show the section that uses it.
pub(crate) fn locate_capabilities(node: &mut YamlNode) {
    let YamlContent::Mapping(entries) = &mut node.content else {
        return;
    };
    for (key, value) in entries {
        let name = key.text().unwrap_or_default();
        if name.eq_ignore_ascii_case("Capabilities") && !value.entries().is_empty() {
            value.place = key.place.clone();
        }
        locate_capabilities(value);
    }
}

impl ConfigTx {
    /// All profiles of the file, and its `Channel` section.
    pub fn profiles_and_channel_defaults(&self) -> impl Iterator<Item = &Profile> {
        self.profiles
            .iter()
            .map(|(_, profile)| &profile.value)
            .chain(&self.channel)
    }

    /// All `Orderer` sections of the file, used or not.
    pub fn orderers(&self) -> impl Iterator<Item = &OrdererSection> {
        let profile_sections = self
            .profiles_and_channel_defaults()
            .filter_map(|profile| Some(&profile.orderer.as_ref()?.value));
        self.orderer.iter().chain(profile_sections)
    }

    /// All `Application` sections of the file.
    pub fn applications(&self) -> impl Iterator<Item = &Application> {
        let profile_sections = self
            .profiles_and_channel_defaults()
            .filter_map(|profile| Some(&profile.application.as_ref()?.value));
        self.application.iter().chain(profile_sections)
    }

    /// All organizations of the file, once for each section that contains them.
    pub fn organizations(&self) -> impl Iterator<Item = &Spanned<OrganizationEntry>> {
        let orderer_orgs = self.orderers().flat_map(|orderer| &orderer.organizations);
        let application_orgs = self
            .applications()
            .flat_map(|application| &application.organizations);
        let consortium_orgs = self
            .profiles_and_channel_defaults()
            .filter_map(|profile| profile.consortiums.as_ref())
            .flat_map(OrderedMap::values)
            .flat_map(|consortium| &consortium.organizations);

        self.organizations
            .iter()
            .chain(orderer_orgs)
            .chain(application_orgs)
            .chain(consortium_orgs)
    }
}
