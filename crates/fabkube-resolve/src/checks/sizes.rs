//! Warns of limits that refuse a transaction which the channel allows. The defaults refuse none.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::fabric::units;
use fabkube_network::{Channel, Network, Node, Org, Role, StateDatabase};
use fabkube_yaml::{FreeForm, FreeMap};

/// The default of `max_document_size` since CouchDB 3.0, in bytes.
const COUCHDB_MAX_DOCUMENT_BYTES: u32 = 8_000_000;
const COUCHDB_LIMIT_KEYS: &[&str] = &[
    "max_document_size",
    "max_attachment_size",
    "max_http_request_size",
];

/// Checks size limits against the largest transaction, in bytes, that some channels allow.
struct SizeChecker<'a> {
    cx: &'a Context<'a>,
    max_transaction_bytes: u32,
}

/// Warns of size limits of nodes, CouchDB and Kafka that are too small for their channels.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    // A channel without an `Orderer` section inherits the system channel's limit.
    let system_channel_max_bytes = network.system_channel().and_then(absolute_max_bytes);
    for node in network.nodes() {
        let org = network.org(node.id.org());
        let max_transaction_bytes = network
            .channels
            .iter()
            .filter(|channel| match node.role {
                Role::Peer => channel.members.contains(&org.id),
                Role::Orderer => channel.config.is_ordered_by(org.id),
            })
            .filter_map(|channel| absolute_max_bytes(channel).or(system_channel_max_bytes))
            .max();
        if let Some(max_transaction_bytes) = max_transaction_bytes {
            let checker = SizeChecker {
                cx,
                max_transaction_bytes,
            };
            checker.check_message_sizes(node);
            checker.check_state_database(org, node);
        }
    }

    if network.kafka.is_some()
        && let Some(max_transaction_bytes) = system_channel_max_bytes
    {
        let kafka_config = cx.inputs.values.pod_settings("kafka").config;
        let checker = SizeChecker {
            cx,
            max_transaction_bytes,
        };
        // Kafka refuses a message that does not fit into one segment of its log.
        checker.check_limits_in(&kafka_config, &["log.segment.bytes"]);
    }

    for node in network.nodes() {
        check_join_request_size(cx, network, node);
    }
}

fn absolute_max_bytes(channel: &Channel) -> Option<u32> {
    let orderer = channel.config.orderer.as_ref()?;
    Some(orderer.batch_size.absolute_max_bytes)
}

impl SizeChecker<'_> {
    fn check_message_sizes(&self, node: &Node) {
        let keys = match node.role {
            Role::Peer => ["peer.maxRecvMsgSize", "peer.maxSendMsgSize"],
            Role::Orderer => ["General.MaxRecvMsgSize", "General.MaxSendMsgSize"],
        };
        for key in keys {
            if let Some(limit) = node.overrides.get(key) {
                self.check_limit(key, limit, &limit.place);
            }
        }
    }

    fn check_state_database(&self, org: &Org, node: &Node) {
        let couchdb_settings = || {
            self.cx
                .inputs
                .values
                .couchdb_settings(&org.domain, &node.hostname)
        };
        match node.state_database {
            Some(StateDatabase::CouchDb(_)) => {
                for (_, section) in couchdb_settings().config.iter() {
                    if let FreeForm::Map(entries) = &section.value {
                        self.check_limits_in(entries, COUCHDB_LIMIT_KEYS);
                    }
                }
            }
            Some(StateDatabase::External(_))
                if self.max_transaction_bytes > COUCHDB_MAX_DOCUMENT_BYTES =>
            {
                let message = "by default, an external CouchDB refuses values above 8 MB, and one \
                               such transaction stops its peer";
                let help = "make sure that your CouchDB has `max_document_size = 4294967296` in \
                            the section `[couchdb]`";
                let problem = Problem::new(Code::ExternalCouchDbLimit, message)
                    .at(&couchdb_settings().external.address.place);
                let affected_peer = format!("`{}`", node.name);
                self.cx.report_grouped(problem.help(help), &affected_peer);
            }
            _ => {}
        }
    }

    fn check_limits_in(&self, config: &FreeMap, keys: &[&str]) {
        for (key, value) in config.iter() {
            if keys.contains(&key.as_str()) {
                self.check_limit(key, &value.scalar_text().unwrap_or_default(), &key.place);
            }
        }
    }

    fn check_limit(&self, key: &str, limit_text: &str, place: &Place) {
        let Ok(limit) = units::parse_size(limit_text) else {
            return;
        };

        let means_fabric_default = limit == 0;
        if !means_fabric_default && limit < self.max_transaction_bytes {
            let message = format!(
                "`{key}` allows {limit} bytes, but a transaction can have {} (`AbsoluteMaxBytes`)",
                self.max_transaction_bytes
            );
            let help = "remove this setting, or lower `AbsoluteMaxBytes` in configtx.yaml";
            self.cx
                .report_at(Code::SizeLimitsDisagree, place, message, help);
        }
    }
}

/// Warns if an orderer's `MaxRequestBodySize` is too small for the config block with which it joins
/// a channel. The block's size is estimated from its certificates.
fn check_join_request_size(cx: &Context<'_>, network: &Network, node: &Node) {
    const KEY: &str = "ChannelParticipation.MaxRequestBodySize";
    const KB_PER_ORG: usize = 6;
    const KB_PER_CONSENTER: usize = 2;

    let Some(setting) = node.overrides.get(KEY) else {
        return;
    };
    let Ok(limit_bytes) = units::parse_size(setting) else {
        return;
    };

    let max_block_kb = network
        .channels
        .iter()
        .map(|channel| {
            KB_PER_ORG * channel.config.orgs().count()
                + KB_PER_CONSENTER * channel.config.consenters().len()
        })
        .max()
        .unwrap_or(0);
    if (limit_bytes as usize) < max_block_kb * 1024 {
        let message = format!(
            "`{KEY}` is {setting}, but orderers join channels with blocks of up to about \
             {max_block_kb} KB"
        );
        let help = "remove this setting";
        cx.report_at(Code::SizeLimitsDisagree, &setting.place, message, help);
    }
}
