//! Checks that a channel accepts the kinds of keys that its members have.

use crate::encode::input::EncodingInput;
use fabkube_crypto::KeyKind;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::Channel;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::Capabilities;
use std::collections::BTreeSet;

/// Warns of the users and nodes with Ed25519 keys, unless the channel's `config` has the capability
/// `V3_0`. Only then do its MSPs accept them (fabric `msp/mspimplsetup.go`, setupV3).
pub(super) fn ed25519_warning(
    channel: &Channel,
    config: &ConfigGroup,
    encoding: EncodingInput<'_>,
) -> Option<Problem> {
    let capabilities: Capabilities = config.value("Capabilities").unwrap_or_default();
    // Older releases have no such capability, and the check of the keys reports them.
    if encoding.network.fabric_version.major < 3 || capabilities.capabilities.contains_key("V3_0") {
        return None;
    }

    let mut names = BTreeSet::new();
    for org in channel
        .config
        .orgs()
        .filter_map(|(_, org)| org.local_org_id())
    {
        let certs = encoding.public_material.org(org);
        let of_users = certs.users.iter().flatten().map(|user| &user.signing_cert);
        let of_nodes = certs.nodes.iter().map(|node| &node.signing_cert);
        let refused = of_users
            .chain(of_nodes)
            .filter(|cert| cert.key_kind == KeyKind::Ed25519);
        names.extend(refused.map(|cert| format!("`{}`", cert.common_name)));
    }
    if names.is_empty() {
        return None;
    }

    let message = format!(
        "without the capability `V3_0`, `{}` refuses the Ed25519 keys of {}",
        channel.name,
        list_at_most(3, names.iter())
    );
    let help = if channel.belongs_to_other_party() {
        "ask the channel's members for that capability (`fabkube explain FK1136`)"
    } else {
        "in configtx.yaml, write `Capabilities: {V3_0: true}` for the channel itself, not under its \
         `Application` or `Orderer`"
    };
    Some(
        Problem::new(Code::Ed25519NeedsCapability, message)
            .at(&channel.place)
            .help(help),
    )
}
