//! Warns of private data collections that peers accept, but that do not work as users expect.

use crate::Network;
use crate::resolve::context::Context;
use fabkube_diagnostics::Code;

/// Reports collections that the clients of all orgs can read.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    for channel in network.chaincodes.iter().flat_map(|entry| &entry.channels) {
        for collection in &channel.collections {
            if collection.member_only_read.is_none() {
                let message = format!(
                    "the collection `{}` does not set `memberOnlyRead`, so clients of all orgs in \
                     the channel can read it through the chaincode",
                    collection.name
                );
                let help = "write `memberOnlyRead: true`; if the chaincode controls access \
                            itself, write `memberOnlyRead: false`";
                cx.report_at(Code::NoMemberOnlyRead, &collection.place, message, help);
            }
        }
    }
}
