//! Settings of the gateway Service of a peer org.

use crate::diag::{Code, Problem};
use crate::input::choices::SessionAffinityKind;
use crate::input::values::GatewaySettings;
use crate::network::resolve::context::Context;
use crate::network::resolve::pod::settings::choice;
use crate::network::resolve::roster::drafts::OrgDraft;
use crate::network::{OrgKind, SessionAffinity};

/// The longest session affinity that Kubernetes accepts (`pkg/apis/core`,
/// `MaxClientIPServiceAffinitySeconds`).
const LONGEST: i64 = 86400;

/// The session affinity of a peer org's gateway. Ordering orgs have none, because nodes dial each
/// orderer directly.
pub fn session_affinity(cx: &Context<'_>, org: &OrgDraft) -> Option<SessionAffinity> {
    if org.kind == OrgKind::Orderer {
        return None;
    }
    let settings = cx.inputs.values.gateway(&org.domain);
    let GatewaySettings {
        session_affinity,
        session_affinity_timeout_seconds: timeout,
        expose: _,
    } = &settings;
    let kind = choice(cx, session_affinity, "session affinity");
    let timeout_seconds = u32::try_from(timeout.value)
        .ok()
        .filter(|_| (1..=LONGEST).contains(&timeout.value));
    if timeout_seconds.is_none() {
        let problem = Problem::new(
            Code::FK0216,
            format!("invalid session affinity timeout `{timeout}`"),
        );
        cx.report(
            problem
                .at(&timeout.place)
                .help(format!("write a number of seconds from 1 to {LONGEST}")),
        );
    }
    timeout_seconds
        .filter(|_| kind == Some(SessionAffinityKind::ClientIp))
        .map(|timeout_seconds| SessionAffinity { timeout_seconds })
}
