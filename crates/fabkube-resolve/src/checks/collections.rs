//! Finds private data collections that peers accept, but that admit other clients than users expect.

use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_network::{Channel, Collection, Network, Policy, PrincipalRole, Rule, format_n_out_of};

/// Reports collections that an omission opens to outsiders, and those that no client can use.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    // Channels inherit the collections of their chaincode, but each omission is one mistake.
    let mut reported_collections = Vec::new();
    for channel in &network.channels {
        for definition in network.chaincodes_in(channel) {
            for collection in &definition.channel_settings.collections {
                warn_if_no_client_is_admitted(cx, collection);

                let identity = (&collection.place, &collection.name);
                if !collection.omitted_access_keys.is_empty()
                    && !reported_collections.contains(&identity)
                    && let Some(outsider) = outsider(channel, collection)
                {
                    report_omission(cx, channel, collection, &outsider);
                    reported_collections.push(identity);
                }
            }
        }
    }
}

/// A member of the channel that is outside the collection, in words; `None` if there is none.
fn outsider(channel: &Channel, collection: &Collection) -> Option<String> {
    // The owners of a followed channel can add members without an edit of these files.
    if channel.belongs_to_other_party() {
        return Some("every other member".to_owned());
    }
    let holders = collection.policy.msp_ids();
    channel
        .config
        .application_orgs()
        .iter()
        .find(|member| !holders.contains(member.msp_id.as_str()))
        .map(|member| format!("`{}`", member.msp_id))
}

fn report_omission(cx: &Context<'_>, channel: &Channel, collection: &Collection, outsider: &str) {
    let keys = &collection.omitted_access_keys;
    let access = match keys[..] {
        ["memberOnlyRead"] => "read",
        ["memberOnlyWrite"] => "overwrite",
        _ => "read and overwrite",
    };
    let message = format!(
        "the collection `{}` does not set `{}`, so clients of {outsider} in `{}` could {access} its \
         data",
        collection.name,
        keys.join("` and `"),
        channel.name
    );

    let settings = |value: &str| {
        let settings: Vec<_> = keys.iter().map(|key| format!("`{key}: {value}`")).collect();
        settings.join(" and ")
    };
    let help = format!(
        "to admit only the clients of the collection's members, write {}\n\
         to keep a running network as it is, or if the chaincode controls access itself, write {}",
        settings("true"),
        settings("false")
    );
    cx.report_at(Code::MissingMemberOnly, &collection.place, message, help);
}

/// Warns of a `policy` that only nodes satisfy, if Fabric tests clients against it (fabric
/// `core/common/privdata/store.go`, RetrieveReadWritePermission).
fn warn_if_no_client_is_admitted(cx: &Context<'_>, collection: &Collection) {
    let restricts_writes =
        collection.member_only_write && cx.version.features().has_member_only_write;
    let (access, key) = if collection.member_only_read {
        ("read", "memberOnlyRead")
    } else if restricts_writes {
        ("write to", "memberOnlyWrite")
    } else {
        return;
    };
    let Policy::Signature(rule) = &collection.policy else {
        return;
    };
    let admits_client = rule.is_satisfiable_by(|principal| {
        !matches!(principal.role, PrincipalRole::Peer | PrincipalRole::Orderer)
    });
    if admits_client {
        return;
    }

    let message = format!(
        "no client can {access} the collection `{}`: with `{key}`, clients must satisfy its \
         `policy`, which names only nodes",
        collection.name
    );
    let members: Vec<_> = rule
        .msp_ids()
        .into_iter()
        .map(|msp_id| Rule::member_of(msp_id).to_string())
        .collect();
    let help = format!("write `policy: \"{}\"`", format_n_out_of(1, &members));
    cx.report_at(
        Code::CollectionAdmitsNoClient,
        &collection.place,
        message,
        help,
    );
}
