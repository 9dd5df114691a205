//! Settings of the gateway Service of a peer org.

use crate::context::Context;
use crate::pod::settings::parse_choice;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::Code;
use fabkube_network::SessionAffinity;
use fabkube_project::choices::SessionAffinityKind;

/// The longest session affinity that Kubernetes accepts, in seconds (`pkg/apis/core`,
/// `MaxClientIPServiceAffinitySeconds`).
const MAX_TIMEOUT_SECONDS: u32 = 86400;

/// The session affinity of a peer org's gateway; `None` if it is off, or invalid, which is
/// reported.
pub(crate) fn session_affinity(cx: &Context<'_>, org: &OrgDraft) -> Option<SessionAffinity> {
    let settings = cx.inputs.values.gateway_settings(&org.domain);
    let kind = parse_choice(cx, &settings.session_affinity, "session affinity");
    let timeout = &settings.session_affinity_timeout_seconds;
    let Ok(timeout_seconds @ 1..=MAX_TIMEOUT_SECONDS) = u32::try_from(timeout.value) else {
        let message = format!("invalid session affinity timeout `{timeout}`");
        let help = format!("write a number of seconds from 1 to {MAX_TIMEOUT_SECONDS}");
        cx.report_at(Code::InvalidQuantity, &timeout.place, message, help);
        return None;
    };

    (kind == Some(SessionAffinityKind::ClientIp)).then_some(SessionAffinity { timeout_seconds })
}
