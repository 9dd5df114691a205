//! Switches off the limits on block streams that orderers have since Fabric 3.1.6. Each peer holds
//! a stream for each channel, and one that is refused gets no blocks, while all its probes pass.

use super::counterparts::set_config_value;
use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem, ValuesFile, advice};
use fabkube_network::{FabricVersion, Network, Overrides};
use fabkube_yaml::{Spanned, Value};

const BLOCK_LIMIT: &str = "General.Limits.Concurrency.DeliverService";
/// The orderer's limit on streams of block headers. With BFT, a peer gets blocks from one orderer,
/// and headers from all the others.
const HEADER_LIMIT: &str = "General.Limits.Concurrency.DeliverHeaderService";
const DEFAULT_BLOCK_LIMIT: u64 = 100;
const NO_LIMIT: i64 = -1;

/// Switches off each limit that the user has not set for an orderer. `image_release` is `None` if
/// the image hides its release.
pub(super) fn lift_limits(
    cx: &Context<'_>,
    image_release: Option<FabricVersion>,
    overrides: &mut Overrides,
    config: &mut Value,
) {
    let version = image_release.unwrap_or(cx.version);
    if !version.features().limits_block_streams {
        return;
    }
    // An older orderer would refuse these keys, and not start.
    let is_release_certain = image_release.is_some() && !cx.may_patch_images();
    for (key, default_limit) in [(BLOCK_LIMIT, DEFAULT_BLOCK_LIMIT), (HEADER_LIMIT, 1000)] {
        if overrides.get(key).is_some() {
            continue;
        }
        let mut limit = default_limit.to_string();
        if is_release_certain {
            limit = NO_LIMIT.to_string();
            set_config_value(config, key, NO_LIMIT.into());
        }
        overrides.set(key, Spanned::new(limit, Place::default()));
    }
}

/// Warns if an orderer keeps a limit that the project's peers reach once the other orderers are
/// down.
pub(crate) fn check_limit(cx: &Context<'_>, network: &Network) {
    let members = network.channels.iter().flat_map(|channel| &channel.members);
    let stream_count: usize = members.map(|org| network.org(*org).peers().count()).sum();

    let tight_limit = network.nodes().find_map(|node| {
        let limit = match node.overrides.number(BLOCK_LIMIT)? {
            0 => DEFAULT_BLOCK_LIMIT,
            limit => limit,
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
