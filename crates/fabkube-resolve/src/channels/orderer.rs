//! The `/Channel/Orderer` group: consensus, addresses, batches. Defaults are configtxgen's
//! (fabric `internal/configtxgen/genesisconfig/config.go`).

use super::ProfileReader;
use super::members::Section;
use super::policies::PolicyOwner;
use crate::context::Context;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::fabric::units;
use fabkube_network::fabric::versions::{CapabilityLevel, EmptyLists};
use fabkube_network::{Address, BatchSize, Capabilities, Consensus, HostPort, OrdererConfig, Role};
use fabkube_project::{configtx, non_empty_text};
use fabkube_yaml::Spanned;

const MIB: u32 = 1024 * 1024;

impl ProfileReader<'_> {
    /// Reads the Orderer section of a profile and reports its problems; `None` if its consensus
    /// cannot be read.
    pub(super) fn read_orderer(
        &self,
        section: &Spanned<configtx::OrdererSection>,
        profile: &str,
    ) -> Option<OrdererConfig> {
        let group_description = format!("the Orderer section of `{profile}`");
        let consensus = self.read_consensus(section);
        let mut addresses = Vec::new();
        for text in &self.channel_wide_addresses(section) {
            if let Some(address) = self.read_endpoint(text, &section.organizations) {
                addresses.push(address);
            }
        }

        let config = OrdererConfig {
            addresses,
            batch_timeout: read_batch_timeout(self.cx, section),
            batch_size: read_batch_size(self.cx, section),
            max_channels: read_number_or_zero(self.cx, section.max_channels.as_ref()),
            capabilities: self.read_capabilities(
                CapabilityLevel::Orderer,
                section.capabilities.as_ref(),
                &section.place,
            ),
            policies: self.read_policies(
                section.policies.as_ref(),
                &group_description,
                PolicyOwner::Orderer,
                &section.place,
            ),
            orgs: self.read_member_orgs(&section.organizations, Section::Orderer),
            // This `?` comes last so that the other fields still report their problems.
            consensus: consensus?,
        };

        self.check_consenters_in_ordering_orgs(&config);
        check_size_limits(self.cx, &config, section);
        Some(config)
    }

    /// The `Addresses` of an Orderer section. If they are missing, channels as written get
    /// configtxgen's default. Deployments get none, because that default is a loopback address.
    fn channel_wide_addresses(
        &self,
        section: &Spanned<configtx::OrdererSection>,
    ) -> Vec<Spanned<String>> {
        match self.list_as_configtxgen_reads_it(section.addresses.as_deref()) {
            Some(addresses) => addresses.to_vec(),
            None if self.cx.mimics_configtxgen() => self
                .configtxgen_defaults()
                .orderer_addresses
                .iter()
                .map(|address| Spanned::new((*address).to_owned(), section.place.clone()))
                .collect(),
            None => Vec::new(),
        }
    }

    /// Returns a list of configtx.yaml, or `None` if this version's configtxgen treats it as
    /// missing: before Fabric 2.2, that includes an empty list.
    pub(super) fn list_as_configtxgen_reads_it<'a>(
        &self,
        list: Option<&'a [Spanned<String>]>,
    ) -> Option<&'a [Spanned<String>]> {
        let empty_lists = self.configtxgen_defaults().empty_lists;
        list.filter(|list| !list.is_empty() || empty_lists == EmptyLists::StayEmpty)
    }

    /// Reads the `host:port` of an ordering endpoint; `None` if it is invalid or misspells a node
    /// of `orgs`, which is reported.
    pub(super) fn read_endpoint(
        &self,
        text: &Spanned<String>,
        orgs: &[Spanned<configtx::OrganizationEntry>],
    ) -> Option<Address> {
        let address = match text.parse::<HostPort>() {
            Ok(address) => address,
            Err(reason) => {
                let help = "write an address such as `orderer0.example.com:7050`";
                self.cx
                    .report_at(Code::InvalidAddress, &text.place, reason, help);
                return None;
            }
        };

        let is_host_valid = self.check_host(&address.host, Role::Orderer, &text.place);
        if !is_host_valid {
            return None;
        }
        if self.report_if_misspelt_host(&address.host, Role::Orderer, orgs, &text.place) {
            return None;
        }
        self.warn_of_unknown_own_address(&address, Role::Orderer, orgs, &text.place);
        Some(self.resolve_address(address, Role::Orderer, &text.place))
    }

    /// Reports a channel without orderer addresses ("Must set some OrdererAddresses"), addresses of
    /// a kind that its capabilities do not allow, and BFT without `V3_0` (fabric
    /// `common/channelconfig/{channel,orderer}.go`).
    pub(super) fn check_endpoints(
        &self,
        section: &Spanned<configtx::OrdererSection>,
        channel_capabilities: &Capabilities,
        config: &OrdererConfig,
    ) {
        let first_org_endpoint = section
            .organizations
            .iter()
            .find_map(|org| org.orderer_endpoints.first());
        let capability_names = channel_capabilities.as_deref().unwrap_or_default();

        // This mirrors `OrgSpecificOrdererEndpoints` in fabric `common/capabilities/channel.go`.
        let is_v1_4_2_or_later = |name: &String| name != "V1_1" && name != "V1_3";
        let allows_org_endpoints = capability_names.iter().any(is_v1_4_2_or_later);
        if !allows_org_endpoints && let Some(endpoint) = first_org_endpoint {
            let message = "`OrdererEndpoints` need the channel capability `V1_4_2` or later";
            let help = "add `Capabilities: {V2_0: true}` to the channel's profile, or list the \
                        addresses as `Addresses` in the Orderer section";
            let problem = Problem::new(Code::NeedsCapability, message).at(&endpoint.place);
            self.cx
                .report(self.as_warning_in_configtxgen_mode(problem.help(help)));
        }

        let has_v3_capability = capability_names.iter().any(|name| name == "V3_0");
        let has_addresses =
            !self.channel_wide_addresses(section).is_empty() || first_org_endpoint.is_some();
        // `check_v3_endpoints` reports missing addresses per org, so don't report them twice.
        let is_covered_by_v3_check = has_v3_capability && !config.orgs.is_empty();
        if !has_addresses && !is_covered_by_v3_check {
            let message = "the channel has no orderer addresses";
            let help = "add `OrdererEndpoints: [HOST:PORT]` to every ordering org, or `Addresses: \
                        [HOST:PORT]` to the Orderer section";
            let problem = Problem::new(Code::NoOrdererAddresses, message).at(&section.place);
            self.cx
                .report(self.as_warning_in_configtxgen_mode(problem.help(help)));
        }

        if has_v3_capability {
            self.check_v3_endpoints(section, config);
        } else if let Consensus::Bft { .. } = config.consensus
            && let Some(orderer_type) = &section.orderer_type
        {
            let message = "BFT needs the channel capability `V3_0`";
            let help = "add `Capabilities: {V3_0: true}` to the channel's profile";
            self.cx
                .report_at(Code::ConflictWithV3, &orderer_type.place, message, help);
        }
    }

    /// Reports channel-wide `Addresses` and ordering orgs without endpoints: the capability `V3_0`
    /// allows neither.
    fn check_v3_endpoints(&self, section: &configtx::OrdererSection, config: &OrdererConfig) {
        if let Some(address) = section.addresses.iter().flatten().next() {
            let message = "a channel with the capability `V3_0` cannot have `Addresses`";
            let help = "move them to the `OrdererEndpoints` of the ordering orgs";
            self.cx
                .report_at(Code::ConflictWithV3, &address.place, message, help);
        }

        for org in &config.orgs {
            if org.is_defined_elsewhere() || !org.orderer_endpoints.is_empty() {
                continue;
            }
            let first_orderer = org
                .local_org_id()
                .and_then(|id| self.orgs[id.index()].nodes.first());
            let host = first_orderer.map_or("HOST", |orderer| &orderer.common_name);
            let message = format!(
                "the channel capability `V3_0` requires `OrdererEndpoints` in every ordering org, \
                 but `{}` has none",
                org.name
            );
            let help = format!("list its orderers: `OrdererEndpoints: [{host}:7050]`");
            self.cx
                .report_at(Code::ConflictWithV3, &org.place, message, help);
        }
    }
}

/// Parses a whole number of configtx.yaml; 0 if it is missing or invalid. Reports an invalid one.
pub(super) fn read_number_or_zero(cx: &Context<'_>, setting: Option<&Spanned<String>>) -> u64 {
    let Some(text) = setting.filter(|text| !text.is_empty()) else {
        return 0;
    };
    units::parse_integer(text).unwrap_or_else(|| {
        let message = format!("invalid number `{text}`");
        cx.report(Problem::new(Code::InvalidNumber, message).at(&text.place));
        0
    })
}

/// Returns a duration of configtx.yaml as written, and reports it unless it is positive and has a
/// unit. `example` is shown in the help.
pub(super) fn read_duration(
    cx: &Context<'_>,
    key: &str,
    text: &Spanned<String>,
    example: &str,
) -> String {
    let is_positive = units::parse_go_duration(text).is_ok_and(|nanoseconds| nanoseconds > 0);
    // Orderers parse this text with Go's `time.ParseDuration`, which requires a unit.
    let is_bare_number = units::parse_integer(text).is_some();
    if !is_positive || is_bare_number {
        let message = format!("invalid {key} `{text}`");
        let help = format!("write a duration such as {example}");
        cx.report_at(Code::InvalidNumber, &text.place, message, help);
    }
    text.value.clone()
}

/// Parses a size or a count of configtx.yaml; `default` if it is missing, 0 or invalid. Reports an
/// invalid one.
pub(super) fn read_size_or_count(
    cx: &Context<'_>,
    setting: Option<&Spanned<String>>,
    default: u32,
) -> u32 {
    let Some(text) = setting.filter(|text| !text.is_empty()) else {
        return default;
    };
    match units::parse_size(text) {
        // As in configtxgen, zero means unset.
        Ok(0) => default,
        Ok(number) => number,
        Err(reason) => {
            cx.report(Problem::new(Code::InvalidNumber, reason).at(&text.place));
            default
        }
    }
}

fn read_batch_size(cx: &Context<'_>, section: &Spanned<configtx::OrdererSection>) -> BatchSize {
    const DEFAULT_MAX_MESSAGE_COUNT: u32 = 500;
    const DEFAULT_ABSOLUTE_MAX_BYTES: u32 = 10 * MIB;
    const DEFAULT_PREFERRED_MAX_BYTES: u32 = 2 * MIB;

    let settings = &section.batch_size;
    let limits = BatchSize {
        max_message_count: read_size_or_count(
            cx,
            settings.max_message_count.as_ref(),
            DEFAULT_MAX_MESSAGE_COUNT,
        ),
        absolute_max_bytes: read_size_or_count(
            cx,
            settings.absolute_max_bytes.as_ref(),
            DEFAULT_ABSOLUTE_MAX_BYTES,
        ),
        preferred_max_bytes: read_size_or_count(
            cx,
            settings.preferred_max_bytes.as_ref(),
            DEFAULT_PREFERRED_MAX_BYTES,
        ),
    };

    if limits.preferred_max_bytes > limits.absolute_max_bytes {
        let place = settings
            .preferred_max_bytes
            .as_ref()
            .map_or(&section.place, |text| &text.place);
        let message = format!(
            "PreferredMaxBytes ({}) is larger than AbsoluteMaxBytes ({})",
            limits.preferred_max_bytes, limits.absolute_max_bytes
        );
        let help = "raise AbsoluteMaxBytes or lower PreferredMaxBytes: orderers refuse this \
                    configuration";
        cx.report_at(Code::InvalidBatchSize, place, message, help);
    }
    limits
}

/// Warns of limits that disagree with `AbsoluteMaxBytes`, and that no setting of a node can change.
fn check_size_limits(
    cx: &Context<'_>,
    config: &OrdererConfig,
    section: &Spanned<configtx::OrdererSection>,
) {
    // The limit cannot be raised: a peer's deliver client ignores `peer.maxRecvMsgSize` (fabric
    // `core/deliverservice/deliveryclient.go`).
    const GRPC_MAX_BYTES: u32 = 100 * MIB;
    let max_bytes = config.batch_size.absolute_max_bytes;
    let setting = section.batch_size.absolute_max_bytes.as_ref();
    let place = setting.map_or(&section.place, |text| &text.place);

    // Use `>=`, because a block adds overhead to a transaction of `max_bytes`.
    if max_bytes >= GRPC_MAX_BYTES {
        let message = format!(
            "`AbsoluteMaxBytes` allows {max_bytes} bytes, but peers cannot receive blocks above \
             gRPC's limit of {GRPC_MAX_BYTES} (100 MiB)"
        );
        let help = "write `AbsoluteMaxBytes: 99 MB` or less";
        cx.report_at(Code::SizeLimitsDisagree, place, message, help);
    }

    if let Consensus::Bft { options, .. } = &config.consensus
        && options.request_max_bytes != 0
        && options.request_max_bytes != u64::from(max_bytes)
    {
        let message = format!(
            "`RequestMaxBytes` of SmartBFT ({}) differs from `AbsoluteMaxBytes` ({max_bytes})",
            options.request_max_bytes
        );
        let help = "remove `RequestMaxBytes`: orderers refuse transactions if it is smaller, and \
                    the channel if it is larger";
        cx.report_at(Code::SizeLimitsDisagree, place, message, help);
    }
}

fn read_batch_timeout(cx: &Context<'_>, section: &Spanned<configtx::OrdererSection>) -> String {
    const DEFAULT_NANOSECONDS: i64 = 2_000_000_000;
    let Some(text) = non_empty_text(&section.batch_timeout) else {
        return units::format_go_duration(DEFAULT_NANOSECONDS);
    };

    let nanoseconds = match units::parse_go_duration(text) {
        // configtxgen treats zero as unset.
        Ok(0) => DEFAULT_NANOSECONDS,
        Ok(nanoseconds) if nanoseconds < 0 => {
            let message = format!("the BatchTimeout `{text}` is negative");
            cx.report(Problem::new(Code::InvalidNumber, message).at(&text.place));
            DEFAULT_NANOSECONDS
        }
        Ok(nanoseconds) => {
            let lacks_unit = units::parse_integer(text).is_some();
            if lacks_unit {
                let message = format!(
                    "the BatchTimeout `{}` has no unit, so Fabric reads it as {}",
                    text.value,
                    units::format_go_duration(nanoseconds)
                );
                let help = format!("write `{text}s` for seconds");
                cx.report_at(Code::DurationWithoutUnit, &text.place, message, help);
            }
            nanoseconds
        }
        Err(reason) => {
            cx.report(Problem::new(Code::InvalidNumber, reason).at(&text.place));
            DEFAULT_NANOSECONDS
        }
    };
    units::format_go_duration(nanoseconds)
}
