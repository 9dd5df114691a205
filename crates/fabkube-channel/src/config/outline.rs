//! The members, consenters and policies of a running channel, for people.

use super::consensus::{OrdererType, bft_options, consenters, orderer_type};
use super::orgs::{msp_id_of, orgs_in};
use super::policy::decode_policy;
use fabric_proto::configtx::{Config, ConfigGroup};
use fabric_proto::orderer::{BatchSize, BatchTimeout};
use fabric_proto::smartbft::Consenter;
use serde::Serialize;
use std::collections::BTreeMap;

/// The members, consenters, batch settings and policies of a channel's configuration, for display.
/// Missing and invalid values are empty.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outline {
    /// The MSP IDs of the orgs in the Application section.
    pub members: Vec<String>,
    /// The MSP IDs of the orgs in the Orderer section.
    pub orderer_orgs: Vec<String>,
    /// The channel's consensus type.
    pub consensus: OrdererType,
    /// The address of each consenter, as `host:port`.
    pub consenters: Vec<String>,
    /// How long orderers wait for a block to fill, such as `2s`. [`Self::batch_timeout_key`] names
    /// its setting.
    pub batch_timeout: String,
    /// The maximum number of transactions in a block: `MaxMessageCount`.
    #[serde(rename = "batchSize")]
    pub max_message_count: u32,
    /// The rule of each policy as text, by its path below `/Channel`, such as `Application/Admins`.
    /// The policies of single organizations are left out.
    pub policies: BTreeMap<String, String>,
}

impl Outline {
    pub fn from_config(config: &Config) -> Self {
        let Some(root) = &config.channel_group else {
            return Self::default();
        };

        let orderer = root.group_at(&["Orderer"]);
        let batch_size = orderer.and_then(|group| group.value::<BatchSize>("BatchSize"));
        let consensus = orderer_type(root).unwrap_or_default();
        let batch_timeout = match consensus {
            // SmartBFT ignores `BatchTimeout`.
            OrdererType::Bft => bft_options(root).request_batch_max_interval,
            _ => {
                orderer
                    .and_then(|group| group.value::<BatchTimeout>("BatchTimeout"))
                    .unwrap_or_default()
                    .timeout
            }
        };

        Self {
            members: orgs_in(root, "Application").filter_map(msp_id_of).collect(),
            orderer_orgs: orgs_in(root, "Orderer").filter_map(msp_id_of).collect(),
            consensus,
            consenters: consenters(root).iter().map(Consenter::address).collect(),
            batch_timeout,
            max_message_count: batch_size.unwrap_or_default().max_message_count,
            policies: describe_top_level_policies(root),
        }
    }

    /// The key in configtx.yaml that sets [`Self::batch_timeout`]. BFT ignores `BatchTimeout`
    /// (fabric `orderer/consensus/smartbft/util.go`).
    pub fn batch_timeout_key(&self) -> &'static str {
        match self.consensus {
            OrdererType::Bft => "RequestBatchMaxInterval",
            _ => "BatchTimeout",
        }
    }
}

/// The rules of the policies of `/Channel` and its sections as text, by their paths.
fn describe_top_level_policies(root: &ConfigGroup) -> BTreeMap<String, String> {
    let groups_by_prefix = root
        .groups
        .iter()
        .map(|(name, group)| (format!("{name}/"), group))
        .chain([(String::new(), root)]);

    let mut rules_by_path = BTreeMap::new();
    for (path_prefix, group) in groups_by_prefix {
        for (name, entry) in &group.policies {
            let rule = match entry.policy.as_ref().and_then(decode_policy) {
                Some(policy) => policy.to_string(),
                // Only policies over roles can be decoded.
                None => "specific certificates".to_owned(),
            };
            rules_by_path.insert(format!("{path_prefix}{name}"), rule);
        }
    }
    rules_by_path
}
