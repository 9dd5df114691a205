//! Finds the Pod Security level of the user's containers and volumes, by the rules in
//! `network::kubernetes::pod_security`. A namespace gets the strictest level that all its pods
//! meet, because Kubernetes would refuse other pods. `render` checks the pods of templates.

use crate::diag::{Code, Place};
use crate::network::PodSecurity;
use crate::network::pod_security::{self, APPARMOR_ANNOTATION, PodSecurityViolations, name};
use crate::network::resolve::context::Context;
use crate::yaml::{FreeMap, Ordered, Spanned};

/// The Pod Security level that a user's container needs, in a pod that otherwise meets
/// `restricted`. Warns if it is not `restricted`.
pub(crate) fn of_container(cx: &Context<'_>, container: &Spanned<FreeMap>) -> PodSecurity {
    let found = pod_security::of_container(container);
    let what = format!("the container `{}`", name(container));
    let help = "set `securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: \
                [ALL]}}` and no other privileges";
    report(cx, &found, &what, &container.place, help)
}

/// The Pod Security level that a pod needs with the user's fields in a `securityContext`. Warns if
/// it is not `restricted`.
pub(crate) fn of_overrides(cx: &Context<'_>, fields: &FreeMap) -> PodSecurity {
    let Some((first, _)) = fields.0.first() else {
        return PodSecurity::Restricted;
    };
    let found = pod_security::of_overrides(fields);
    let help = "remove the fields that the pod does not need: fabkube's own meet `restricted`";
    report(cx, &found, "the security context", &first.place, help)
}

/// The Pod Security level that a pod needs with the user's AppArmor annotations. Warns if it is not
/// `restricted`.
pub(crate) fn of_annotations(
    cx: &Context<'_>,
    annotations: &Ordered<Spanned<String>>,
) -> PodSecurity {
    let mut level = PodSecurity::Restricted;
    for (key, profile) in annotations
        .iter()
        .filter(|(key, _)| key.starts_with(APPARMOR_ANNOTATION))
    {
        let help = "remove it: then the default profile of the container runtime applies";
        let found = pod_security::of_apparmor(profile);
        let what = format!("the annotation `{key}`");
        level = level.max(report(cx, &found, &what, &key.place, help));
    }
    level
}

/// The Pod Security level that a user's volume needs. Warns if it is not `restricted`.
pub(crate) fn of_volume(cx: &Context<'_>, volume: &Spanned<FreeMap>) -> PodSecurity {
    let found = pod_security::of_volume(volume);
    let what = format!("the volume `{}`", name(volume));
    let help = pod_security::plain_volumes();
    report(cx, &found, &what, &volume.place, &help)
}

fn report(
    cx: &Context<'_>,
    found: &PodSecurityViolations,
    what: &str,
    at: &Place,
    help: &str,
) -> PodSecurity {
    let level = found.level();
    if level != PodSecurity::Restricted {
        let message = format!(
            "{what} needs the Pod Security level `{}`: it has {}",
            level.as_str(),
            found.reasons()
        );
        cx.report_at(Code::PodSecurityLevel, at, message, help);
    }
    level
}
