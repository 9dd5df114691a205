//! Switches off the limits on block streams that orderers have since Fabric 3.1.6. Each peer holds
//! a stream for each channel, and one that is refused gets no blocks, while all its probes pass.

use super::counterparts::set_config_value;
use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem, ValuesFile, advice};
use fabkube_network::{Network, Overrides, Role};
use fabkube_yaml::{Spanned, Value};

const BLOCK_LIMIT: &str = "General.Limits.Concurrency.DeliverService";
/// With BFT, a peer also streams the headers of blocks from all other orderers.
const HEADER_LIMIT: &str = "General.Limits.Concurrency.DeliverHeaderService";
const DEFAULT_BLOCK_LIMIT: u64 = 100;
const NO_LIMIT: i64 = -1;

/// Switches off each limit that the user has not set for an orderer.
pub(super) fn lift_limits(overrides: &mut Overrides, config: &mut Value) {
    for key in [BLOCK_LIMIT, HEADER_LIMIT] {
        if overrides.get(key).is_none() {
            overrides.set(key, Spanned::new(NO_LIMIT.to_string(), Place::default()));
            set_config_value(config, key, NO_LIMIT.into());
        }
    }
}

/// Warns if an orderer keeps a limit that the project's peers reach once the other orderers are
/// down.
pub(crate) fn check_limit(cx: &Context<'_>, network: &Network) {
    if !cx.version.features().limits_block_streams {
        return;
    }
    let members = network.channels.iter().flat_map(|channel| &channel.members);
    let stream_count: usize = members.map(|org| network.org(*org).peers().count()).sum();

    let tight_limit = network
        .nodes()
        .filter(|node| node.role == Role::Orderer)
        .find_map(|node| {
            let limit = match node.overrides.get(BLOCK_LIMIT) {
                Some(setting) if setting.value != "0" => node.overrides.number(BLOCK_LIMIT)?,
                _ => DEFAULT_BLOCK_LIMIT,
            };
            (limit < stream_count as u64).then_some((node, limit))
        });
    if let Some((node, limit)) = tight_limit {
        let message = format!(
            "`{}` serves only {limit} block streams, but your peers need {stream_count}",
            node.common_name
        );
        let help = advice!(
            "if its image has Fabric 3.1.6 or later, write `orderer: {{config: {{General: \
             {{Limits: {{Concurrency: {{DeliverService: -1}}}}}}}}}}` in {}",
            ValuesFile
        );
        let problem = Problem::new(Code::BlockStreamLimit, message).help(help);
        cx.report(problem.at_places(node.overrides.places(&[BLOCK_LIMIT])));
    }
}
