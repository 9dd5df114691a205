//! Warns of the keys of a chaincode that none of its channels uses.

use super::versions::Item;
use crate::resolve::context::Context;
use fabkube_diagnostics::Code;
use fabkube_project::network_file::ChaincodeEntry;

/// Reports the keys that all `items` replace, and arguments of `Init` that no channel sends.
pub(super) fn check(cx: &Context<'_>, entry: &ChaincodeEntry, items: &[Item]) {
    if items.is_empty() {
        return;
    }

    for (key, place) in entry.channel_keys() {
        let is_replaced_by = |item: &Item| {
            let own_keys = item.written.channel_keys();
            own_keys.contains_key(key) || (key == "image" && own_keys.contains_key("path"))
        };
        if items.iter().all(is_replaced_by) {
            let message = format!(
                "`{key}` of the chaincode `{}` has no effect: each of its channels replaces it",
                entry.name
            );
            let help = format!("remove this `{key}`, or what replaces it in `channels`");
            cx.report_at(Code::IgnoredKey, place, message, help);
        }
    }

    // Fabric 1.4 always calls `Init`, so `initArguments` and `upgradeArguments` always apply.
    if cx.version.features().has_v2_lifecycle {
        check_init_arguments(cx, "initArguments", items);
        check_init_arguments(cx, "upgradeArguments", items);
    }
}

/// Reports each list of arguments with this `key` whose channels all lack `initRequired`.
fn check_init_arguments(cx: &Context<'_>, key: &str, items: &[Item]) {
    let place_in = |item: &Item| {
        let arguments = match key {
            "initArguments" => &item.keys.init_arguments,
            _ => &item.keys.upgrade_arguments,
        };
        let arguments = arguments.as_ref().filter(|list| !list.is_empty())?;
        Some(arguments.place.clone())
    };
    let used_places: Vec<_> = items
        .iter()
        .filter(|item| item.keys.init_required.is_some())
        .filter_map(place_in)
        .collect();

    for place in items.iter().filter_map(place_in) {
        if !used_places.contains(&place) {
            let message = format!("`{key}` has no effect without `initRequired`");
            let help = format!("add `initRequired: true`, or remove `{key}`");
            cx.report_at(Code::IgnoredKey, &place, message, help);
        }
    }
}
