//! The user's security contexts. A default of fabkube that contradicts them is removed, and a
//! contradiction between the user's own fields is an error.

use super::references::user_containers;
use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_network::pod_security::{added_capabilities, security_context_of};
use fabkube_project::values::NodeSettings;
use fabkube_yaml::{FreeForm, FreeMap, Mapping, OrderedMap, Spanned, Value};

const RUN_AS_NON_ROOT: &str = "runAsNonRoot";
const ALLOW_ESCALATION: &str = "allowPrivilegeEscalation";

/// The fields that replace fabkube's in the pod's `securityContext`. A null removes its field.
pub(super) fn pod_overrides(settings: &NodeSettings) -> Value {
    let pod = &settings.pod_security_context;
    let is_non_root_in_the_way = container_contexts(settings).any(|container| {
        run_as_user_if_root(container, pod).is_some()
            && effective_field(container, pod, RUN_AS_NON_ROOT).is_none()
    });

    let mut fields = to_mapping_with_nulls(pod);
    if is_non_root_in_the_way {
        fields.insert(RUN_AS_NON_ROOT.into(), Value::Null);
    }
    Value::Mapping(fields)
}

/// The fields that replace fabkube's in the `securityContext` of its containers. A null removes its
/// field.
pub(super) fn container_overrides(container: &FreeMap) -> Value {
    let mut fields = to_mapping_with_nulls(container);
    if escalating_privilege(container).is_some()
        && non_null_field(container, ALLOW_ESCALATION).is_none()
    {
        fields.insert(ALLOW_ESCALATION.into(), Value::Null);
    }
    Value::Mapping(fields)
}

/// Reports fields that contradict each other (kubernetes `pkg/apis/core/validation`,
/// ValidateSecurityContext, and `pkg/kubelet/kuberuntime`, verifyRunAsNonRoot).
pub(super) fn check(cx: &Context<'_>, settings: &NodeSettings) {
    let pod_context = &settings.pod_security_context;
    check_seccomp_and_apparmor(cx, pod_context);
    check_removed_user(cx, settings);

    for container_context in container_contexts(settings) {
        check_seccomp_and_apparmor(cx, container_context);
        check_root_user(cx, container_context, pod_context);
        check_privilege_escalation(cx, container_context);
    }
}

fn check_root_user(cx: &Context<'_>, container_context: &FreeMap, pod_context: &FreeMap) {
    let Some(run_as_user) = run_as_user_if_root(container_context, pod_context) else {
        return;
    };
    let Some(run_as_non_root) = effective_field(container_context, pod_context, RUN_AS_NON_ROOT)
    else {
        return;
    };
    if run_as_non_root.value == FreeForm::Bool(true) {
        let message = "a container cannot start with `runAsUser: 0` and `runAsNonRoot: true`";
        let help = "choose another user, or remove `runAsNonRoot`";
        let places = [&run_as_user.place, &run_as_non_root.place];
        cx.report_at_both(Code::UnusableSetting, places, message, help);
    }
}

fn check_privilege_escalation(cx: &Context<'_>, container_context: &FreeMap) {
    let Some(privilege) = escalating_privilege(container_context) else {
        return;
    };
    let Some(allow_escalation) = non_null_field(container_context, ALLOW_ESCALATION) else {
        return;
    };
    if allow_escalation.value == FreeForm::Bool(false) {
        let message = format!("Kubernetes refuses `{ALLOW_ESCALATION}: false` with `{privilege}`");
        let help = "remove one of the two";
        cx.report_at(
            Code::UnusableSetting,
            &allow_escalation.place,
            message,
            help,
        );
    }
}

/// Warns if a null leaves one of Fabric's images with its own user, root, which fabkube's
/// `runAsNonRoot` forbids. This is only a warning, because the cluster may assign another user.
fn check_removed_user(cx: &Context<'_>, settings: &NodeSettings) {
    let pod_context = &settings.pod_security_context;
    let container_context = &settings.security_context;
    let Some(pod_user) = pod_context.get("runAsUser") else {
        return;
    };

    // `runAsUser: null` in the pod's security context removes fabkube's default user.
    let has_no_user = pod_user.value == FreeForm::Null
        && non_null_field(container_context, "runAsUser").is_none();
    let keeps_non_root_default = pod_context.get(RUN_AS_NON_ROOT).is_none()
        && non_null_field(container_context, RUN_AS_NON_ROOT).is_none();
    let is_fabric_image = settings.image.repository.starts_with("hyperledger/");
    let cluster_assigns_users = cx.inputs.values.settings.openshift.enabled;
    if has_no_user && keeps_non_root_default && is_fabric_image && !cluster_assigns_users {
        let message = "pods cannot start without `runAsUser`, because Fabric's images run as root";
        let help =
            "write `runAsUser: 7051`; if your cluster assigns users, add `runAsNonRoot: true`";
        cx.report_at(Code::ContradictorySetting, &pod_user.place, message, help);
    }
}

/// Reports seccomp and AppArmor profiles whose `type` does not fit their `localhostProfile`.
fn check_seccomp_and_apparmor(cx: &Context<'_>, security_context: &FreeMap) {
    for key in ["seccompProfile", "appArmorProfile"] {
        let Some(profile) = security_context.get(key) else {
            continue;
        };
        let is_map = profile.entries().is_some();
        if !is_map {
            // `check_kubernetes_structure` reports a value of the wrong type.
            continue;
        }

        let has_localhost_profile = profile.get("localhostProfile").text().is_some();
        let is_valid = match profile.get("type").text() {
            Some("Localhost") => has_localhost_profile,
            Some("RuntimeDefault" | "Unconfined") => !has_localhost_profile,
            _ => false,
        };
        if !is_valid {
            let message = format!("Kubernetes refuses this `{key}`");
            let help = "write `{type: RuntimeDefault}`, `{type: Unconfined}` or `{type: Localhost, \
                        localhostProfile: NAME}`";
            cx.report_at(Code::UnusableSetting, &profile.place, message, help);
        }
    }
}

/// The user's fields for fabkube's containers, and the contexts of the user's own containers.
fn container_contexts(settings: &NodeSettings) -> impl Iterator<Item = &FreeMap> {
    static EMPTY: FreeMap = OrderedMap(Vec::new());
    user_containers(settings)
        .map(|container| security_context_of(container).entries().unwrap_or(&EMPTY))
        .chain([&settings.security_context])
}

/// The `runAsUser` that applies to a container, if it is 0.
fn run_as_user_if_root<'a>(
    container: &'a FreeMap,
    pod: &'a FreeMap,
) -> Option<&'a Spanned<FreeForm>> {
    effective_field(container, pod, "runAsUser").filter(|user| user.value == FreeForm::Int(0))
}

/// A privilege of a container that implies `allowPrivilegeEscalation`, as the user writes it.
fn escalating_privilege(container: &FreeMap) -> Option<&'static str> {
    let context = FreeForm::Map(container.clone());
    if context.get("privileged") == &FreeForm::Bool(true) {
        return Some("privileged: true");
    }

    let is_admin = added_capabilities(&context).any(|capability| capability == "CAP_SYS_ADMIN");
    is_admin.then_some("CAP_SYS_ADMIN")
}

/// A field of a container's context, or else the one that it inherits from its pod.
fn effective_field<'a>(
    container: &'a FreeMap,
    pod: &'a FreeMap,
    key: &str,
) -> Option<&'a Spanned<FreeForm>> {
    non_null_field(container, key).or_else(|| non_null_field(pod, key))
}

/// A field of a context, unless it is null.
fn non_null_field<'a>(context: &'a FreeMap, key: &str) -> Option<&'a Spanned<FreeForm>> {
    context
        .get(key)
        .filter(|entry| entry.value != FreeForm::Null)
}

fn to_mapping_with_nulls(context: &FreeMap) -> Mapping {
    context
        .iter()
        .map(|(key, value)| (Value::String(key.value.clone()), value.to_value()))
        .collect()
}
