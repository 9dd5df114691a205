//! The rules of Kubernetes' Pod Security Standards
//! (kubernetes.io/docs/concepts/security/pod-security-standards): finds what each level does not
//! allow in a pod.

use crate::PodSecurity;
use fabkube_yaml::{FreeForm, FreeMap};

/// Volumes that `restricted` allows.
const VOLUMES_ALLOWED_BY_RESTRICTED: &[&str] = &[
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "persistentVolumeClaim",
    "projected",
    "secret",
];
/// Capabilities that `baseline` lets containers add.
const BASELINE_CAPABILITIES: &[&str] = &[
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

/// SELinux types that `baseline` lets containers have.
const BASELINE_SELINUX_TYPES: &[&str] = &[
    "container_t",
    "container_init_t",
    "container_kvm_t",
    "container_engine_t",
];
/// The prefix of the pod annotations that set AppArmor profiles before Kubernetes 1.30. They still
/// apply.
pub const APPARMOR_ANNOTATION_PREFIX: &str = "container.apparmor.security.beta.kubernetes.io/";
const MAY_ESCALATE: &str = "no `allowPrivilegeEscalation: false`";
const KEEPS_CAPABILITIES: &str = "no `capabilities: {drop: [ALL]}`";
/// The fields that `restricted` demands from a pod or from each of its containers, each with the
/// reason to report if it is missing.
const REQUIRED_FIELDS: [(&str, &str); 2] = [
    ("runAsNonRoot", "no `runAsNonRoot`"),
    ("seccompProfile", "no `seccompProfile`"),
];
const UNSET: &FreeForm = &FreeForm::Null;

/// A help text with the volumes that `restricted` allows.
pub fn allowed_volumes_help() -> String {
    format!(
        "use a volume type that the level `restricted` allows: `{}`",
        VOLUMES_ALLOWED_BY_RESTRICTED.join("`, `")
    )
}

/// The parts of a pod that the Pod Security levels `baseline` and `restricted` do not allow.
#[derive(Debug, Default)]
pub struct PodSecurityViolations {
    beyond_baseline: Vec<&'static str>,
    beyond_restricted: Vec<&'static str>,
}

impl PodSecurityViolations {
    /// The strictest Pod Security level that allows the pod.
    pub fn level(&self) -> PodSecurity {
        if !self.beyond_baseline.is_empty() {
            PodSecurity::Privileged
        } else if !self.beyond_restricted.is_empty() {
            PodSecurity::Baseline
        } else {
            PodSecurity::Restricted
        }
    }

    /// What the pod has that the next stricter level does not allow, as text for a message.
    pub fn reasons(&self) -> String {
        let reasons = if self.beyond_baseline.is_empty() {
            &self.beyond_restricted
        } else {
            &self.beyond_baseline
        };
        reasons.join(" and ")
    }

    fn append(&mut self, other: Self) {
        self.beyond_baseline.extend(other.beyond_baseline);
        self.beyond_restricted.extend(other.beyond_restricted);
    }
}

/// The kernel's settings that `baseline` allows.
const BASELINE_SYSCTLS: &[&str] = &[
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_syncookies",
];

/// Finds the Pod Security violations in a whole pod template.
pub(crate) fn pod_violations(template: &FreeForm) -> PodSecurityViolations {
    let spec = template.get("spec");
    let pod_context = spec.get("securityContext");
    let spec_items = |field| {
        spec.get(field)
            .items()
            .iter()
            .filter_map(|item| item.entries())
    };
    let containers = || spec_items("initContainers").chain(spec_items("containers"));
    let container_contexts: Vec<_> = containers().map(security_context_of).collect();

    let mut violations = PodSecurityViolations::default();
    for container in containers() {
        violations.append(container_violations(container));
    }
    for volume in spec_items("volumes") {
        violations.append(volume_violations(volume));
    }
    if let Some(context_fields) = pod_context.entries() {
        violations.append(context_override_violations(context_fields));
    }
    for profile in annotated_apparmor_profiles(template) {
        violations.append(apparmor_violations(profile));
    }
    for (field, _reason) in REQUIRED_FIELDS {
        if pod_context.get(field) == UNSET {
            violations.append(missing_field_violations(field, &container_contexts));
        }
    }

    let uses_host_namespace = ["hostNetwork", "hostPID", "hostIPC"]
        .iter()
        .any(|field| spec.get(field) == &FreeForm::Bool(true));
    if uses_host_namespace {
        violations
            .beyond_baseline
            .push("a namespace of its machine");
    }
    violations
}

fn annotated_apparmor_profiles(template: &FreeForm) -> Vec<&str> {
    let Some(annotations) = template.get("metadata").get("annotations").entries() else {
        return Vec::new();
    };
    annotations
        .iter()
        .filter(|(key, _)| key.starts_with(APPARMOR_ANNOTATION_PREFIX))
        .map(|(_, profile)| profile.text().unwrap_or_default())
        .collect()
}

/// Finds the Pod Security violation of a pod whose own `securityContext` lacks `field`. There is
/// none if each container has that field.
pub fn missing_field_violations(
    field: &str,
    security_contexts: &[&FreeForm],
) -> PodSecurityViolations {
    let any_container_lacks_field = security_contexts
        .iter()
        .any(|context| context.get(field) == UNSET);
    if !any_container_lacks_field {
        return PodSecurityViolations::default();
    }

    PodSecurityViolations {
        beyond_baseline: Vec::new(),
        beyond_restricted: REQUIRED_FIELDS
            .into_iter()
            .filter(|(required_field, _)| *required_field == field)
            .map(|(_, reason)| reason)
            .collect(),
    }
}

/// The `securityContext` of a container; null if it has none.
pub fn security_context_of(container: &FreeMap) -> &FreeForm {
    container
        .get("securityContext")
        .map_or(UNSET, |context| &context.value)
}

/// Finds the Pod Security violations of a container, in a pod that itself meets the strictest
/// level.
pub fn container_violations(container: &FreeMap) -> PodSecurityViolations {
    violations_with_context(container, security_context_of(container))
}

/// Finds the Pod Security violations in fields that replace those of a `securityContext` that meets
/// the strictest level. A null removes its field.
pub fn context_override_violations(fields: &FreeMap) -> PodSecurityViolations {
    let context = FreeForm::Map(fields.clone());
    let mut violations = violations_with_context(&FreeMap::default(), &context);
    violations.beyond_restricted.retain(|reason| match *reason {
        MAY_ESCALATE => fields.get("allowPrivilegeEscalation").is_some(),
        KEEPS_CAPABILITIES => fields.get("capabilities").is_some(),
        _ => true,
    });
    violations
}

fn violations_with_context(container: &FreeMap, context: &FreeForm) -> PodSecurityViolations {
    PodSecurityViolations {
        beyond_baseline: baseline_violations(container, context),
        beyond_restricted: restricted_violations(context),
    }
}

/// The capabilities that a `securityContext` adds.
pub fn added_capabilities(context: &FreeForm) -> impl Iterator<Item = &str> {
    context
        .get("capabilities")
        .get("add")
        .items()
        .iter()
        .filter_map(|capability| capability.text())
}

fn baseline_violations(container: &FreeMap, security_context: &FreeForm) -> Vec<&'static str> {
    let ports = container
        .get("ports")
        .map(|ports| ports.items())
        .unwrap_or_default();
    let has_host_port = ports
        .iter()
        .any(|port| !matches!(port.get("hostPort"), FreeForm::Null | FreeForm::Int(0)));
    let adds_unsafe_capability = added_capabilities(security_context)
        .any(|capability| !BASELINE_CAPABILITIES.contains(&capability));
    let has_unsafe_sysctl = security_context
        .get("sysctls")
        .items()
        .iter()
        .map(|sysctl| sysctl.get("name").text().unwrap_or_default())
        .any(|name| !BASELINE_SYSCTLS.contains(&name));
    let has_custom_proc_mount = security_context
        .get("procMount")
        .text()
        .is_some_and(|mount| mount != "Default");

    let mut violations = Vec::new();
    if security_context.get("privileged") == &FreeForm::Bool(true) {
        violations.push("`privileged: true`");
    }
    if adds_unsafe_capability {
        violations.push("added capabilities");
    }
    if has_host_port {
        violations.push("a `hostPort`");
    }
    if has_custom_proc_mount {
        violations.push("a custom `procMount`");
    }
    if has_host_in_probe_or_hook(container) {
        violations.push("a `host` in its probes or hooks");
    }
    if security_context.get("seccompProfile").get("type").text() == Some("Unconfined") {
        violations.push("an unconfined `seccompProfile`");
    }
    if security_context.get("windowsOptions").get("hostProcess") == &FreeForm::Bool(true) {
        violations.push("`hostProcess: true`");
    }
    if security_context.get("appArmorProfile").get("type").text() == Some("Unconfined") {
        violations.push("an unconfined `appArmorProfile`");
    }
    if has_unsafe_sysctl {
        violations.push("unsafe `sysctls`");
    }
    if !is_baseline_selinux(security_context.get("seLinuxOptions")) {
        violations.push("custom `seLinuxOptions`");
    }
    violations
}

fn restricted_violations(security_context: &FreeForm) -> Vec<&'static str> {
    let dropped_capabilities = security_context.get("capabilities").get("drop").items();
    let drops_all_capabilities = dropped_capabilities
        .iter()
        .any(|capability| capability.text() == Some("ALL"));
    let adds_restricted_capability =
        added_capabilities(security_context).any(|capability| capability != "NET_BIND_SERVICE");

    let mut violations = Vec::new();
    if security_context.get("allowPrivilegeEscalation") != &FreeForm::Bool(false) {
        violations.push(MAY_ESCALATE);
    }
    if !drops_all_capabilities {
        violations.push(KEEPS_CAPABILITIES);
    }
    if adds_restricted_capability {
        violations.push("added capabilities");
    }
    if security_context.get("runAsNonRoot") == &FreeForm::Bool(false) {
        violations.push("`runAsNonRoot: false`");
    }
    if security_context.get("runAsUser") == &FreeForm::Int(0) {
        violations.push("`runAsUser: 0`");
    }
    violations
}

/// Whether a container has a usual SELinux type and no custom user or role.
fn is_baseline_selinux(options: &FreeForm) -> bool {
    let option_text = |key: &str| options.get(key).text().unwrap_or_default();
    let has_baseline_type =
        option_text("type").is_empty() || BASELINE_SELINUX_TYPES.contains(&option_text("type"));
    has_baseline_type && option_text("user").is_empty() && option_text("role").is_empty()
}

/// Whether a probe or hook calls another host instead of the container.
fn has_host_in_probe_or_hook(container: &FreeMap) -> bool {
    let probes = ["livenessProbe", "readinessProbe", "startupProbe"]
        .into_iter()
        .filter_map(|key| container.get(key))
        .map(|probe| &probe.value);
    let hooks = container
        .get("lifecycle")
        .into_iter()
        .flat_map(|lifecycle| ["postStart", "preStop"].map(|key| lifecycle.get(key)));

    probes
        .chain(hooks)
        .flat_map(|handler| ["httpGet", "tcpSocket"].map(|key| handler.get(key)))
        .any(|action| {
            action
                .get("host")
                .text()
                .is_some_and(|host| !host.is_empty())
        })
}

/// Finds the Pod Security violations of an AppArmor profile from an annotation.
pub fn apparmor_violations(profile: &str) -> PodSecurityViolations {
    let is_baseline =
        profile.is_empty() || profile == "runtime/default" || profile.starts_with("localhost/");
    let mut violations = PodSecurityViolations::default();
    if !is_baseline {
        violations
            .beyond_baseline
            .push("a value that turns AppArmor off");
    }
    violations
}

/// Finds the Pod Security violations of a volume.
pub fn volume_violations(volume: &FreeMap) -> PodSecurityViolations {
    let mut violations = PodSecurityViolations::default();
    for (key, settings) in volume.iter() {
        let key = key.as_str();
        let is_volume_type = key != "name" && settings.value != FreeForm::Null;
        if !is_volume_type {
            continue;
        }
        if key == "hostPath" {
            violations.beyond_baseline.push("a `hostPath`");
        }
        if !VOLUMES_ALLOWED_BY_RESTRICTED.contains(&key) {
            violations
                .beyond_restricted
                .push("a type that `restricted` does not allow");
        }
    }
    violations
}

/// The name of a container or a volume.
pub fn name_field(fields: &FreeMap) -> &str {
    fields
        .get("name")
        .and_then(|name| name.text())
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::PodSecurity::{Baseline, Privileged, Restricted};
    use fabkube_diagnostics::Problems;
    use indoc::formatdoc;
    use std::path::Path;

    fn map(text: &str) -> FreeMap {
        let mut problems = Problems::new();
        let tree = fabkube_yaml::parse(Path::new("pod.yaml"), text, &mut problems).unwrap();
        fabkube_yaml::read(&tree, fabkube_project::STRICT, &mut problems).unwrap()
    }

    #[test]
    fn security_context_determines_the_container_level() {
        for (context, level) in [
            ("", Baseline),
            ("allowPrivilegeEscalation: false", Baseline),
            ("capabilities: {drop: [ALL]}", Baseline),
        ] {
            let container = map(&format!("securityContext: {{{context}}}"));
            assert_eq!(container_violations(&container).level(), level, "{context}");
        }
        for (capability, level) in [
            ("NET_BIND_SERVICE", Restricted),
            ("CHOWN", Baseline),
            ("SYS_ADMIN", Privileged),
        ] {
            let container = map(&formatdoc! {"
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities: {{drop: [ALL], add: [{capability}]}}
            "});
            assert_eq!(
                container_violations(&container).level(),
                level,
                "{capability}"
            );
        }
    }

    #[test]
    fn container_level_covers_all_its_settings() {
        for (context, container, level) in [
            ("", "", Restricted),
            ("runAsUser: 5", "", Restricted),
            ("runAsUser: 0", "", Baseline),
            ("runAsNonRoot: false", "", Baseline),
            ("privileged: true", "", Privileged),
            ("seccompProfile: {type: Unconfined}", "", Privileged),
            ("procMount: Unmasked", "", Privileged),
            ("windowsOptions: {hostProcess: true}", "", Privileged),
            ("appArmorProfile: {type: Unconfined}", "", Privileged),
            ("appArmorProfile: {type: RuntimeDefault}", "", Restricted),
            (
                "appArmorProfile: {type: Localhost, localhostProfile: a}",
                "",
                Restricted,
            ),
            ("seLinuxOptions: {type: spc_t}", "", Privileged),
            (
                "seLinuxOptions: {type: container_t, user: root}",
                "",
                Privileged,
            ),
            ("seLinuxOptions: {role: admin}", "", Privileged),
            (
                "seLinuxOptions: {type: container_init_t, level: 's0:c1'}",
                "",
                Restricted,
            ),
            ("", "ports: [{containerPort: 80, hostPort: 80}]", Privileged),
            // Without a `host`, the kubelet calls the container itself.
            ("", "livenessProbe: {httpGet: {port: 80}}", Restricted),
            (
                "",
                "livenessProbe: {httpGet: {port: 80, host: 10.0.0.1}}",
                Privileged,
            ),
            (
                "",
                "startupProbe: {tcpSocket: {port: 80, host: db}}",
                Privileged,
            ),
            (
                "",
                "lifecycle: {preStop: {httpGet: {port: 80, host: db}}}",
                Privileged,
            ),
        ] {
            let text = formatdoc! {"
                {{
                  securityContext:
                    {{allowPrivilegeEscalation: false, capabilities: {{drop: [ALL]}}, {context}}},
                  {container}
                }}
            "};
            assert_eq!(container_violations(&map(&text)).level(), level, "{text}");
        }
    }

    #[test]
    fn annotation_can_disable_apparmor() {
        for (profile, level) in [
            ("unconfined", Privileged),
            ("runtime/default", Restricted),
            ("localhost/mine", Restricted),
        ] {
            assert_eq!(apparmor_violations(profile).level(), level, "{profile}");
        }
    }

    #[test]
    fn volume_source_determines_its_level() {
        for (source, level) in [
            ("emptyDir: {}", Restricted),
            ("hostPath:", Restricted),
            ("nfs: {server: a, path: /}", Baseline),
            ("hostPath: {path: /}", Privileged),
        ] {
            let volume = map(&format!("{{name: a, {source} }}"));
            assert_eq!(volume_violations(&volume).level(), level, "{source}");
        }
    }
}
