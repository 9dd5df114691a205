//! The ConfigMaps that describe channels and chaincodes in words. Nothing reads them: they put each
//! edit into the diff of the manifests.

use super::bundle::{BundleContent, OrgPackage};
use crate::Generated;
use fabkube_channel::{ChannelBlock, read_genesis_block};
use fabkube_desired::{DesiredChannel, org_joins_channel};
use fabkube_diagnostics::Stop;
use fabkube_network::{Chaincode, ChaincodeInChannel, Endorsement, Network, Role, names};
use fabkube_project::choices::JoinBy;
use fabkube_render::Descriptions;
use fabkube_yaml::{Mapping, Value};
use std::collections::{BTreeMap, BTreeSet};

impl BundleContent {
    /// The ConfigMaps with a YAML file for each channel, genesis block and chaincode, and with the
    /// backup key and the settings of Fabric CAs. The result has one item for each namespace that
    /// gets any.
    pub(crate) fn descriptions(&self, generated: &Generated) -> Result<Vec<Descriptions>, Stop> {
        let network = &generated.network;
        let mut config_maps = BTreeMap::<_, BTreeMap<_, _>>::new();
        let mut add_description = |kind: &str, name: &str, suffix: &str, content: Value| {
            // Names that differ only in a dot or in case share a ConfigMap.
            let config_map_name = format!("{}-{kind}-{}-{suffix}", network.name, names::slug(name));
            let text = escape_non_ascii(&fabkube_yaml::to_text(&content));
            let namespace = self.namespace_for_description(network, kind, name);
            let files = config_maps.entry((namespace, config_map_name)).or_default();
            files.insert(format!("{name}.yaml"), text);
        };

        for channel in &self.public_bundle.desired.channels {
            let channel_name = &channel.name;
            let channel_block = generated
                .artifacts
                .blocks
                .iter()
                .find(|block| block.channel == *channel_name);
            let mut config_description = self.describe_channel(channel, channel_block);
            if let Some(channel_block) = channel_block {
                let genesis = read_genesis_block(&channel_block.bytes).map_err(Stop::Internal)?;
                let desired_config = &self.public_bundle.payload.configs[channel_name];
                let known = desired_config.known_values();
                match &channel_block.newest_block {
                    // The files define this channel: only imported ones have a newest block.
                    None => {
                        config_description.extend(genesis.rights_differing_from(desired_config));
                    }
                    Some(newest_block) if newest_block.content.number > 0 => {
                        add_description(
                            "channel",
                            channel_name,
                            "newest",
                            newest_block.content.describe(known).into(),
                        );
                    }
                    // The genesis block is still the newest config block.
                    Some(_) => {}
                }
                add_description(
                    "channel",
                    channel_name,
                    "block",
                    genesis.describe(known).into(),
                );
            }
            add_description("channel", channel_name, "config", config_description.into());
        }

        let chaincode_names: BTreeSet<_> = network
            .installed_chaincodes()
            .map(|chaincode| &chaincode.name)
            .collect();
        for name in chaincode_names {
            add_description(
                "chaincode",
                name,
                "config",
                self.describe_chaincode(network, name).into(),
            );
        }

        let first_namespace = network.orgs.first().map_or("", |org| &org.namespace);
        if let Some(backup_public_key) = &self.public_bundle.facts.backup_key {
            let files = [("whoCanReadBackups".to_owned(), backup_public_key.clone())];
            config_maps.insert(
                (first_namespace, format!("{}-backup-config", network.name)),
                files.into(),
            );
        }

        let ca_files = describe_fabric_cas(network);
        if !ca_files.is_empty() {
            config_maps.insert(
                (first_namespace, format!("{}-ca-config", network.name)),
                ca_files,
            );
        }

        let mut by_namespace = BTreeMap::<_, BTreeMap<_, _>>::new();
        for ((namespace, name), files) in config_maps {
            by_namespace
                .entry(namespace)
                .or_default()
                .insert(name, files);
        }
        let no_org = None;
        let descriptions = by_namespace
            .into_iter()
            .map(|(namespace, config_maps)| Descriptions {
                namespace: namespace.to_owned(),
                labels: names::labels(&network.name, "fabric", names::DESCRIPTION, no_org),
                config_maps,
            });
        Ok(descriptions.collect())
    }

    /// The namespace of the first org that is in a channel, or in most channels of a chaincode.
    /// Usually, that is the orderers' org.
    fn namespace_for_description<'a>(
        &self,
        network: &'a Network,
        kind: &str,
        name: &str,
    ) -> &'a str {
        let described_channels: Vec<_> = self
            .public_bundle
            .desired
            .channels
            .iter()
            .filter(|channel| match kind {
                "channel" => channel.name == name,
                _ => channel
                    .chaincodes
                    .iter()
                    .any(|chaincode| chaincode.name == name),
            })
            .filter_map(|channel| network.channel(&channel.name))
            .collect();
        let org = network.orgs.iter().min_by_key(|org| {
            described_channels
                .iter()
                .filter(|channel| !org_joins_channel(network, org.id, channel))
                .count()
        });
        org.map_or("", |org| &org.namespace)
    }

    fn describe_channel(&self, channel: &DesiredChannel, block: Option<&ChannelBlock>) -> Mapping {
        let desired = &self.public_bundle.desired;
        // Peers are listed by org, so that adding a peer does not change the description.
        let mut joined_by: Vec<_> = desired
            .nodes_of(channel)
            .map(|node| match node.role {
                Role::Orderer => node.common_name.clone(),
                Role::Peer => format!("the peers of {}", node.msp_id),
            })
            .collect();
        joined_by.dedup();

        let genesis_description = block.map_or("created by the orderers", |block| &block.sha256);
        let config = &self.public_bundle.payload.configs[&channel.name];
        let mut content = yaml_mapping([
            ("FirstBlock", genesis_description.into()),
            ("JoinedBy", joined_by.into()),
            ("Channel", config.describe().into()),
        ]);

        let snapshot_peers: Vec<_> = desired
            .nodes_of(channel)
            .filter(|node| node.join_by == JoinBy::Snapshot)
            .map(|node| node.common_name.clone())
            .collect();
        if !snapshot_peers.is_empty() {
            content.insert("JoinedFromSnapshotBy".into(), snapshot_peers.into());
        }
        content
    }

    fn describe_chaincode(&self, network: &Network, name: &str) -> Mapping {
        let mut definitions: Vec<_> = network
            .installed_chaincodes()
            .filter(|chaincode| chaincode.name == name)
            .flat_map(Chaincode::definitions)
            .collect();
        // A channel keeps its place in the text when it gets another version.
        definitions.sort_by_key(|definition| &definition.channel_settings.name);
        let definitions: Mapping = definitions
            .into_iter()
            .map(|chaincode_in_channel| {
                let channel_name = chaincode_in_channel.channel_settings.name.as_str();
                (
                    channel_name.into(),
                    describe_definition(network, chaincode_in_channel).into(),
                )
            })
            .collect();
        let packages = self
            .packages
            .iter()
            .filter(|org_package| org_package.chaincode == name)
            .map(|OrgPackage { org, package, .. }| {
                format!(
                    "{} installs {} (sha256:{})",
                    network.org(*org).msp_id,
                    package.label,
                    package.digest
                )
            });
        yaml_mapping([
            ("channels", definitions.into()),
            ("packages", packages.collect()),
        ])
    }
}

/// Replaces the values that can contain passwords in the settings of a Fabric CA (fabric-ca
/// `cmd/fabric-ca-server/config.go`). Because of them, the real settings are in a Secret, which
/// reviewers cannot read.
fn hide_passwords(settings: &mut Value) {
    const SENSITIVE_WORDS: [&str; 6] = ["pass", "pin", "secret", "datasource", "url", "auth"];
    match settings {
        Value::Sequence(items) => items.iter_mut().for_each(hide_passwords),
        Value::Mapping(fields) => {
            for (key, value) in fields {
                let key = key.as_str().unwrap_or_default().to_lowercase();
                if SENSITIVE_WORDS.iter().any(|word| key.contains(word)) {
                    *value = "(hidden)".into();
                } else {
                    hide_passwords(value);
                }
            }
        }
        _ => {}
    }
}

/// A YAML file for each Fabric CA that has settings, by file name.
fn describe_fabric_cas(network: &Network) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for ca in network.orgs.iter().filter_map(|org| org.fabric_ca.as_ref()) {
        let has_settings = ca
            .config
            .as_mapping()
            .is_some_and(|config| !config.is_empty());
        if has_settings {
            let mut config = ca.config.clone();
            hide_passwords(&mut config);
            files.insert(
                format!("{}.{}.yaml", ca.name, ca.namespace),
                fabkube_yaml::to_text(&config),
            );
        }
    }
    files
}

fn describe_definition(network: &Network, chaincode_in_channel: ChaincodeInChannel<'_>) -> Mapping {
    let ChaincodeInChannel {
        chaincode,
        channel_settings,
    } = chaincode_in_channel;
    let policy = match &channel_settings.endorsement {
        None => "the default of the channel".to_owned(),
        Some(Endorsement::Signature(policy)) => policy.to_string(),
        Some(Endorsement::Channel(path)) => path.clone(),
    };
    let sequence = channel_settings
        .sequence
        .map_or("counted by fabkube".into(), Value::from);
    let hosting_msp_ids = channel_settings
        .orgs
        .iter()
        .map(|org_id| network.org(*org_id).msp_id.as_str());
    let upgrade_arguments = channel_settings
        .upgrade_arguments
        .clone()
        .map_or(Value::Null, Value::from);
    let plugins = &channel_settings.plugins;
    let collections = channel_settings
        .collections
        .iter()
        .map(|collection| collection.definition.clone());

    yaml_mapping([
        ("version", chaincode.version.as_str().into()),
        ("sequence", sequence),
        ("endorsementPolicy", policy.into()),
        ("runBy", hosting_msp_ids.collect()),
        ("initRequired", channel_settings.init_required.into()),
        (
            "initArguments",
            channel_settings.init_arguments.clone().into(),
        ),
        ("upgradeArguments", upgrade_arguments),
        ("endorsementPlugin", plugins.endorsement_or_default().into()),
        ("validationPlugin", plugins.validation_or_default().into()),
        ("collections", collections.collect()),
    ])
}

fn yaml_mapping(entries: impl IntoIterator<Item = (&'static str, Value)>) -> Mapping {
    entries
        .into_iter()
        .map(|(key, value)| (key.into(), value))
        .collect()
}

/// Spells out characters beyond ASCII, which can be invisible or make one name look like another.
fn escape_non_ascii(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if character.is_ascii() || character == '…' {
            escaped.push(character);
        } else {
            escaped += &format!("<U+{:04X}>", u32::from(character));
        }
    }
    escaped
}
