//! Compares a stored block with the block that the files would create now. A difference is only a warning, unless nodes could not
//! work with the block. Stored blocks are never changed.

use super::founding::shared_with;
use super::genesis::Stored;
use crate::channel::config::addresses::of_orderers;
use crate::channel::config::orgs::{KnownRoots, stored_msp};
use crate::channel::encode::input::Encoding;
use crate::channel::update::changes::both;
use crate::channel::update::normalize::normalize;
use crate::diag::{Code, Place, Problem, Problems, first};
use crate::network::addresses::is_loopback;
use crate::network::{Channel, MspSource, Network};
use fabric_client::proto::configtx::ConfigGroup;
use std::collections::BTreeSet;

/// How many differences a message names.
const NAMED: usize = 5;

/// Reports what differs between a stored block and the files. Reports errors if nodes cannot work with the block.
pub(super) fn check(
    stored: &Stored,
    channel: &Channel,
    fresh: &ConfigGroup,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) {
    let found = problems.count(crate::diag::Severity::Error);
    check_roots(stored, channel, encoding, problems);
    if problems.count(crate::diag::Severity::Error) == found {
        check_hosts(stored, channel, encoding.network, problems);
    }
    if problems.count(crate::diag::Severity::Error) > found || *fresh == stored.group {
        return;
    }
    let mut fresh = fresh.clone();
    normalize(&stored.group, &mut fresh, &[]);
    let mut paths = Vec::new();
    differences("/Channel", &stored.group, &fresh, &mut paths);
    if paths.is_empty() {
        return;
    }
    let named = paths.iter().map(|path| format!("`{path}`"));
    let message = format!(
        "your files differ from the genesis block of channel `{}` in {}",
        channel.name,
        first(NAMED, named)
    );
    let problem = Problem::new(Code::FK0406, message)
        .at(&Place::file(&stored.path))
        .at(&channel.place);
    let name = &channel.name;
    let update = String::from(
        "if the channel is running, update it with `fabkube apply`, and then hide this warning with `--allow FK0406`, because the genesis block stays as it is",
    );
    problems.push(problem.help(match shared_with(channel) {
        Some(_) => update,
        None => format!(
            "if no node has joined `{name}` yet, replace the block with `fabkube channel genesis --replace --channel {name}`; {update}"
        ),
    }));
}

/// Nodes start with the addresses in the genesis block, even if config updates have changed them.
fn check_hosts(stored: &Stored, channel: &Channel, network: &Network, problems: &mut Problems) {
    let addresses = of_orderers(&stored.group);
    let lost: BTreeSet<&str> = addresses
        .iter()
        .map(|address| address.host.as_str())
        .filter(|host| network.is_lost(host))
        .collect();
    if lost.is_empty() {
        return;
    }
    let name = &channel.name;
    let message = format!(
        "the genesis block of channel `{name}` names hosts that do not resolve in the cluster: `{}`",
        lost.iter().copied().collect::<Vec<_>>().join("`, `")
    );
    let replace = format!(
        "if no node has joined `{name}` yet, create a new block: `fabkube channel genesis --replace --channel {name}`"
    );
    let help = if lost
        .iter()
        .all(|host| host.contains('.') && !is_loopback(host))
    {
        format!(
            "to make these hosts resolve, set `addressing: domain` in values.yaml; or, {replace}"
        )
    } else {
        replace
    };
    problems.push(
        Problem::new(Code::FK0417, message)
            .at(&Place::file(&stored.path))
            .help(help),
    );
}

/// A channel recognizes the nodes and users of an org by the root certificates in its block. The store must have the same ones.
fn check_roots(
    stored: &Stored,
    channel: &Channel,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) {
    for (section, org) in channel.config.orgs() {
        let MspSource::Org(id) = org.msp else {
            continue;
        };
        let Some(known) = stored_msp(&stored.group, &section, org) else {
            continue;
        };
        let folder = &encoding.public.org(id).msp;
        for kind in KnownRoots::of(known).others_than(folder) {
            let message = format!(
                "the genesis block of channel `{}` has another {kind} for `{}` than `{}`",
                channel.name,
                org.name,
                encoding.network.org(id).dir().join("msp").display()
            );
            problems.push(Problem::new(Code::FK0407, message).at(&Place::file(&stored.path)).at(&org.place).help(
                "the keys and the block come from different networks: restore the keys of this channel, or its original block; to start a new network, move `channel-artifacts` away and run `fabkube render --new-network`",
            ));
        }
    }
}

/// The paths at which two groups differ. Versions are ignored, because the files have none.
fn differences(path: &str, stored: &ConfigGroup, fresh: &ConfigGroup, found: &mut Vec<String>) {
    for key in both(stored.values.keys(), fresh.values.keys()) {
        let value = |group: &ConfigGroup| group.values.get(key).map(|value| value.value.clone());
        if value(stored) != value(fresh) {
            found.push(format!("{path}/{key}"));
        }
    }
    for key in both(stored.policies.keys(), fresh.policies.keys()) {
        let policy = |group: &ConfigGroup| group.policies.get(key)?.policy.clone();
        if policy(stored) != policy(fresh) {
            found.push(format!("{path}/{key} (policy)"));
        }
    }
    for key in both(stored.groups.keys(), fresh.groups.keys()) {
        let path = format!("{path}/{key}");
        match (stored.groups.get(key), fresh.groups.get(key)) {
            (Some(stored), Some(fresh)) => differences(&path, stored, fresh, found),
            _ => found.push(path),
        }
    }
}
