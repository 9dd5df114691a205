//! The problems and reasons that the comparison of a channel's configuration shows to users.

use super::difference::Difference;
use super::view::ChannelView;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};

/// The problem that says how the files can follow the changes that somebody else has made.
pub(super) fn drift_problem(view: &ChannelView<'_>, differences: &[&Difference<'_>]) -> Problem {
    let mut lines = Vec::new();
    for &difference in differences {
        // The help shows how the files have to change, not the channel.
        let reversed = Difference {
            running: difference.wanted,
            wanted: difference.running,
            ..*difference
        };
        lines.extend(reversed.diff_lines());
    }

    let name = view.name();
    let message = format!("somebody else has changed `{name}`, and fabkube keeps that");
    let changes_msp = differences
        .iter()
        .any(|difference| difference.key.is_value_named("MSP"));
    let files = if changes_msp {
        "configtx.yaml, and for an MSP in its folder (`fabkube explain FK0926`)"
    } else {
        "configtx.yaml"
    };
    let help = format!("make the same changes in {files}:\n{}", lines.join("\n"));
    Problem::new(Code::ChannelDrift, message)
        .at(&view.desired.place)
        .help(help)
}

pub(super) fn maintenance_mode_problem(channel: &str) -> Problem {
    let message = format!("`{channel}` is in maintenance mode, and accepts no transactions");
    let help = advice!(
        "end it with {} (`fabkube explain FK0431`)",
        command::fabkube("channel update --state normal")
    );
    Problem::new(Code::ChannelDrift, message).help(help)
}

/// The reason for an update that sets anchor peers which configtx.yaml does not name.
pub(super) fn default_anchors_reason(
    view: &ChannelView<'_>,
    differences: &[&Difference<'_>],
) -> Option<String> {
    const MAX_LISTED_ORGS: usize = 5;

    let orgs_without_anchors: Vec<_> = differences
        .iter()
        .filter(|difference| difference.key.is_value_named("AnchorPeers"))
        .filter(|difference| difference.wanted.is_some())
        .filter_map(|difference| difference.key.group.last())
        .filter(|org| view.desired.orgs_without_anchors.contains(org))
        .collect();
    if orgs_without_anchors.is_empty() {
        return None;
    }

    Some(format!(
        "configtx.yaml has no anchor peers for {}, so each gets its first peer",
        list_at_most(MAX_LISTED_ORGS, orgs_without_anchors.iter())
    ))
}
