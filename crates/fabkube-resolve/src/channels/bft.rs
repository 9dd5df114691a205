//! BFT: the consenter mapping and SmartBFT's options. `consenters` reads the parts that BFT and
//! Raft consenters have in common.

use super::ProfileReader;
use super::consenters::{RequiredKey, check_duplicate_consenter};
use super::orderer::{read_duration, read_number_or_zero};
use crate::context::Context;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::fabric::units;
use fabkube_network::{BftConsenter, BftOptions, Consensus, LeaderRotation};
use fabkube_project::configtx::{self, SmartBft};
use fabkube_project::is_non_empty;
use fabkube_yaml::Spanned;

impl ProfileReader<'_> {
    /// Reads the BFT consenters and SmartBFT options of an Orderer section; `None` if
    /// `ConsenterMapping` is missing or empty, which is reported.
    pub(super) fn read_bft(
        &self,
        section: &Spanned<configtx::OrdererSection>,
    ) -> Option<Consensus> {
        let Some(mapping) = section
            .consenter_mapping
            .as_ref()
            .filter(|mapping| !mapping.is_empty())
        else {
            let message =
                "`OrdererType: BFT` needs a `ConsenterMapping`, which is missing or empty";
            let help = "list every orderer there: `- {ID: 1, Host: HOST, Port: 7050, MSPID: MSP, \
                        Identity: DIR/msp/signcerts/HOST-cert.pem, \
                        ClientTLSCert: DIR/tls/server.crt, ServerTLSCert: DIR/tls/server.crt}`, \
                        where DIR is `crypto-config/ordererOrganizations/DOMAIN/orderers/HOST`";
            self.cx
                .report_at(Code::NoConsenters, &section.place, message, help);
            return None;
        };

        let mut bft_consenters: Vec<BftConsenter> = Vec::new();
        for entry in mapping.iter() {
            let Some(bft_consenter) = self.read_bft_consenter(entry) else {
                continue;
            };
            let consenter_with_same_id = bft_consenters
                .iter()
                .find(|earlier| earlier.id == bft_consenter.id);
            if let Some(duplicate) = consenter_with_same_id {
                let message = format!("two consenters have the ID {}", bft_consenter.id);
                let help = "give each consenter its own ID";
                let places = [&entry.id.place, &duplicate.consenter.place];
                self.cx
                    .report_at_both(Code::DuplicateConsenter, places, message, help);
            }
            let earlier_consenters = bft_consenters.iter().map(|earlier| &earlier.consenter);
            check_duplicate_consenter(self.cx, &bft_consenter.consenter, earlier_consenters);
            bft_consenters.push(bft_consenter);
        }

        // The defaults apply only if the whole `SmartBFT` section is absent, not to single missing
        // keys (fabric `internal/configtxgen/genesisconfig/config.go`).
        let options = match &section.smart_bft {
            None => default_options(),
            Some(smart_bft) => read_options(self.cx, smart_bft),
        };
        Some(Consensus::Bft {
            consenters: bft_consenters,
            options: Box::new(options),
        })
    }

    fn read_bft_consenter(
        &self,
        entry: &Spanned<configtx::ConsenterMapping>,
    ) -> Option<BftConsenter> {
        let configtx::ConsenterMapping {
            id,
            host,
            port,
            msp_id,
            identity,
            client_tls_cert,
            server_tls_cert,
        } = &entry.value;
        let consenter_entry = configtx::ConsenterEntry {
            host: host.clone(),
            port: port.clone(),
            client_tls_cert: client_tls_cert.clone(),
            server_tls_cert: server_tls_cert.clone(),
        };
        let required_bft_keys = [
            RequiredKey {
                description: "an ID above 0",
                is_set: id.value != 0,
            },
            RequiredKey {
                description: "MSPID",
                is_set: is_non_empty(msp_id),
            },
            RequiredKey {
                description: "Identity",
                is_set: is_non_empty(identity),
            },
        ];

        let parsed_id = u32::try_from(id.value);
        if parsed_id.is_err() {
            let message = format!("invalid consenter ID `{id}`");
            let help = "number the consenters 1, 2, 3 and so on";
            self.cx
                .report_at(Code::IncompleteConsenter, &id.place, message, help);
        }

        let identity_source = if is_non_empty(identity) {
            self.identity_source(identity)
        } else {
            None
        };
        let consenter = self.read_consenter(
            &Spanned::new(consenter_entry, entry.place.clone()),
            &required_bft_keys,
        )?;
        // Failing only now lets `read_consenter` report its problems, too.
        let identity_source = identity_source?;
        if let Some(node) = consenter.local_node_id() {
            self.check_certificate_owner("Identity", &identity_source, node, &identity.place);
        }

        Some(BftConsenter {
            id: parsed_id.ok()?,
            msp_id: msp_id.value.clone(),
            identity: identity_source,
            consenter,
        })
    }
}

/// SmartBFT's default options, as far as configtxgen uses them (SmartBFT `pkg/types/config.go`,
/// `DefaultConfig`).
fn default_options() -> BftOptions {
    BftOptions {
        request_batch_max_count: 100,
        request_batch_max_bytes: 10 * 1024 * 1024,
        request_batch_max_interval: "50ms".to_owned(),
        incoming_message_buffer_size: 200,
        request_pool_size: 400,
        request_forward_timeout: "2s".to_owned(),
        request_complain_timeout: "20s".to_owned(),
        request_auto_remove_timeout: "3m0s".to_owned(),
        request_max_bytes: 0,
        view_change_resend_interval: "5s".to_owned(),
        view_change_timeout: "20s".to_owned(),
        leader_heartbeat_timeout: "1m0s".to_owned(),
        leader_heartbeat_count: 10,
        collect_timeout: "1s".to_owned(),
        sync_on_start: false,
        speed_up_view_change: false,
        leader_rotation: LeaderRotation::Unspecified,
        decisions_per_leader: 0,
    }
}

/// Reads the values of a `SmartBFT` section, and collects the missing keys that orderers require.
struct RequiredOptions<'a> {
    cx: &'a Context<'a>,
    /// Each missing key with its default, as YAML.
    missing_lines: Vec<String>,
}

impl RequiredOptions<'_> {
    fn read_duration(
        &mut self,
        key: &str,
        text: Option<&Spanned<String>>,
        default: &str,
    ) -> String {
        let Some(text) = text.filter(|text| !text.is_empty()) else {
            self.missing_lines.push(format!("{key}: {default}"));
            return String::new();
        };
        read_duration(self.cx, key, text, "`2s` or `500ms`")
    }

    fn read_number(&mut self, key: &str, text: Option<&Spanned<String>>, default: u64) -> u64 {
        let amount = read_number_or_zero(self.cx, text);
        if amount == 0 {
            self.missing_lines.push(format!("{key}: {default}"));
        }
        amount
    }
}

/// Reads a `SmartBFT` section, and reports missing keys: configtxgen adds no defaults to it, and
/// orderers refuse an incomplete one (fabric `orderer/consensus/smartbft/util/util.go`; they take
/// the batch's count and bytes from `BatchSize`).
fn read_options(cx: &Context<'_>, section: &Spanned<SmartBft>) -> BftOptions {
    let mut required_options = RequiredOptions {
        cx,
        missing_lines: Vec::new(),
    };
    let defaults = default_options();
    let is_enabled = |flag: Option<&Spanned<bool>>| flag.is_some_and(|flag| flag.value);
    let options = BftOptions {
        request_batch_max_count: read_number_or_zero(cx, section.request_batch_max_count.as_ref()),
        request_batch_max_bytes: read_number_or_zero(cx, section.request_batch_max_bytes.as_ref()),
        request_batch_max_interval: required_options.read_duration(
            "RequestBatchMaxInterval",
            section.request_batch_max_interval.as_ref(),
            &defaults.request_batch_max_interval,
        ),
        incoming_message_buffer_size: required_options.read_number(
            "IncomingMessageBufferSize",
            section.incoming_message_buffer_size.as_ref(),
            defaults.incoming_message_buffer_size,
        ),
        request_pool_size: required_options.read_number(
            "RequestPoolSize",
            section.request_pool_size.as_ref(),
            defaults.request_pool_size,
        ),
        request_forward_timeout: required_options.read_duration(
            "RequestForwardTimeout",
            section.request_forward_timeout.as_ref(),
            &defaults.request_forward_timeout,
        ),
        request_complain_timeout: required_options.read_duration(
            "RequestComplainTimeout",
            section.request_complain_timeout.as_ref(),
            &defaults.request_complain_timeout,
        ),
        request_auto_remove_timeout: required_options.read_duration(
            "RequestAutoRemoveTimeout",
            section.request_auto_remove_timeout.as_ref(),
            &defaults.request_auto_remove_timeout,
        ),
        request_max_bytes: read_number_or_zero(cx, section.request_max_bytes.as_ref()),
        view_change_resend_interval: required_options.read_duration(
            "ViewChangeResendInterval",
            section.view_change_resend_interval.as_ref(),
            &defaults.view_change_resend_interval,
        ),
        view_change_timeout: required_options.read_duration(
            "ViewChangeTimeout",
            section.view_change_timeout.as_ref(),
            &defaults.view_change_timeout,
        ),
        leader_heartbeat_timeout: required_options.read_duration(
            "LeaderHeartbeatTimeout",
            section.leader_heartbeat_timeout.as_ref(),
            &defaults.leader_heartbeat_timeout,
        ),
        leader_heartbeat_count: required_options.read_number(
            "LeaderHeartbeatCount",
            section.leader_heartbeat_count.as_ref(),
            defaults.leader_heartbeat_count,
        ),
        collect_timeout: required_options.read_duration(
            "CollectTimeout",
            section.collect_timeout.as_ref(),
            &defaults.collect_timeout,
        ),
        sync_on_start: is_enabled(section.sync_on_start.as_ref()),
        speed_up_view_change: is_enabled(section.speed_up_view_change.as_ref()),
        leader_rotation: read_leader_rotation(cx, section.leader_rotation.as_ref()),
        decisions_per_leader: read_number_or_zero(cx, section.decisions_per_leader.as_ref()),
    };

    let place = &section.place;
    let missing_lines = required_options.missing_lines;
    if !missing_lines.is_empty() {
        let message = "the `SmartBFT` section is incomplete: orderers refuse it";
        let help = format!(
            "remove the whole section to use the defaults, or add the missing ones:\n{}",
            missing_lines.join("\n")
        );
        cx.report_at(Code::IncompleteBftOptions, place, message, help);
    }
    check_option_conflicts(cx, &options, place);
    options
}

/// Reports SmartBFT options that contradict each other, such as timeouts in the wrong order
/// (SmartBFT `pkg/types/config.go`, `Validate`).
fn check_option_conflicts(cx: &Context<'_>, options: &BftOptions, place: &Place) {
    let forward = ("RequestForwardTimeout", &options.request_forward_timeout);
    let complain = ("RequestComplainTimeout", &options.request_complain_timeout);
    let auto_remove = (
        "RequestAutoRemoveTimeout",
        &options.request_auto_remove_timeout,
    );
    let resend = (
        "ViewChangeResendInterval",
        &options.view_change_resend_interval,
    );
    let view_change = ("ViewChangeTimeout", &options.view_change_timeout);

    let ascending_pairs = [
        (forward, complain),
        (complain, auto_remove),
        (resend, view_change),
    ];
    for ((lower_key, lower_text), (upper_key, upper_text)) in ascending_pairs {
        if let Ok(lower) = units::parse_go_duration(lower_text)
            && let Ok(upper) = units::parse_go_duration(upper_text)
            && lower > upper
        {
            let message =
                format!("{lower_key} ({lower_text}) is longer than {upper_key} ({upper_text})");
            let help = format!(
                "lower {lower_key} or raise {upper_key}: orderers refuse this configuration"
            );
            cx.report_at(Code::ConsensusConflict, place, message, help);
        }
    }

    if options.leader_rotation == LeaderRotation::On && options.decisions_per_leader == 0 {
        let message = "LeaderRotation is on, but DecisionsPerLeader is 0";
        let help = "write a positive number such as `DecisionsPerLeader: 3`: orderers refuse 0";
        cx.report_at(Code::ConsensusConflict, place, message, help);
    }
}

fn read_leader_rotation(cx: &Context<'_>, text: Option<&Spanned<String>>) -> LeaderRotation {
    let Some(text) = text.filter(|text| !text.is_empty()) else {
        return LeaderRotation::Unspecified;
    };
    match units::parse_integer(text) {
        Some(0) => LeaderRotation::Unspecified,
        Some(1) => LeaderRotation::Off,
        Some(2) => LeaderRotation::On,
        _ => {
            let message = format!("invalid LeaderRotation `{text}`");
            let help = "write 1 for off or 2 for on";
            cx.report_at(Code::InvalidNumber, &text.place, message, help);
            LeaderRotation::Unspecified
        }
    }
}
