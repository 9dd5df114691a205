//! Finds the Pod Security level of the user's containers and volumes, by the rules in
//! `network::kubernetes::pod_security`. A namespace gets the strictest level that all its pods
//! meet, because Kubernetes would refuse other pods. `render` checks the pods of templates.

use super::references::user_containers;
use crate::context::Context;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::PodSecurity;
use fabkube_network::pod_security::{
    self, APPARMOR_ANNOTATION_PREFIX, PodSecurityViolations, name_field,
};
use fabkube_project::values::NodeSettings;
use fabkube_yaml::{FreeForm, FreeMap, OrderedMap, Spanned};

/// The Pod Security level that a user's container needs, in a pod that otherwise meets
/// `restricted`. Warns if it is not `restricted`.
pub(crate) fn level_for_container(cx: &Context<'_>, container: &Spanned<FreeMap>) -> PodSecurity {
    let violations = pod_security::container_violations(container);
    let subject = format!("the container `{}`", name_field(container));
    let help = "set `securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: \
                [ALL]}}` and no other privileges";
    check_required_level(cx, &violations, &subject, &container.place, help)
}

/// The Pod Security level that a pod needs with the user's fields in a `securityContext`. Warns if
/// it is not `restricted`.
pub(crate) fn level_for_overrides(cx: &Context<'_>, fields: &FreeMap) -> PodSecurity {
    let Some((first_key, _)) = fields.first() else {
        return PodSecurity::Restricted;
    };
    let violations = pod_security::context_override_violations(fields);
    let help = "remove the fields that the pod does not need: fabkube's own meet `restricted`";
    check_required_level(
        cx,
        &violations,
        "the security context",
        &first_key.place,
        help,
    )
}

/// The Pod Security level that a pod needs without the fields that nulls remove from its
/// `securityContext`. Warns if it is not `restricted`.
pub(crate) fn level_for_removed_fields(cx: &Context<'_>, settings: &NodeSettings) -> PodSecurity {
    let main_security_context = FreeForm::Map(settings.security_context.clone());
    let mut security_contexts = vec![&main_security_context];
    for container in user_containers(settings) {
        security_contexts.push(pod_security::security_context_of(container));
    }

    let mut loosest_level = PodSecurity::Restricted;
    for (key, field) in settings.pod_security_context.iter() {
        let is_removed = field.value == FreeForm::Null;
        if is_removed {
            let violations = pod_security::missing_field_violations(key, &security_contexts);
            let help = format!("remove `{key}: null`: fabkube's default meets `restricted`");
            let required_level =
                check_required_level(cx, &violations, "the pod", &key.place, &help);
            loosest_level = loosest_level.max(required_level);
        }
    }
    loosest_level
}

/// The Pod Security level that a pod needs with the user's AppArmor annotations. Warns if it is not
/// `restricted`.
pub(crate) fn level_for_annotations(
    cx: &Context<'_>,
    annotations: &OrderedMap<Spanned<String>>,
) -> PodSecurity {
    let mut loosest_level = PodSecurity::Restricted;
    for (key, apparmor_profile) in annotations.iter() {
        if !key.starts_with(APPARMOR_ANNOTATION_PREFIX) {
            continue;
        }
        let help = "remove it: then the default profile of the container runtime applies";
        let violations = pod_security::apparmor_violations(apparmor_profile);
        let subject = format!("the annotation `{key}`");
        let required_level = check_required_level(cx, &violations, &subject, &key.place, help);
        loosest_level = loosest_level.max(required_level);
    }
    loosest_level
}

/// The Pod Security level that a user's volume needs. Warns if it is not `restricted`.
pub(crate) fn level_for_volume(cx: &Context<'_>, volume: &Spanned<FreeMap>) -> PodSecurity {
    let violations = pod_security::volume_violations(volume);
    let subject = format!("the volume `{}`", name_field(volume));
    let help = pod_security::allowed_volumes_help();
    check_required_level(cx, &violations, &subject, &volume.place, &help)
}

fn check_required_level(
    cx: &Context<'_>,
    violations: &PodSecurityViolations,
    subject: &str,
    place: &Place,
    help: &str,
) -> PodSecurity {
    let level = violations.level();
    if level != PodSecurity::Restricted {
        let message = format!(
            "{subject} lowers its namespace's Pod Security level to `{}`: it has {}",
            level.as_str(),
            violations.reasons()
        );
        cx.report_at(Code::PodSecurityLevel, place, message, help);
    }
    level
}
