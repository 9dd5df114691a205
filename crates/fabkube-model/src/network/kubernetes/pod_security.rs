//! The rules of Kubernetes' Pod Security Standards
//! (kubernetes.io/docs/concepts/security/pod-security-standards): finds what each level does not
//! allow in a pod.

use crate::network::PodSecurity;
use crate::yaml::{Free, FreeMap};

/// Volumes that `restricted` allows.
const RESTRICTED_VOLUMES: &[&str] = &[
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
/// Before Kubernetes 1.30, AppArmor profiles were set by annotations of pods, which still apply.
pub const APPARMOR_ANNOTATION: &str = "container.apparmor.security.beta.kubernetes.io/";
const NOTHING: &Free = &Free::Null;

/// A help text with the volumes that `restricted` allows.
pub fn plain_volumes() -> String {
    format!(
        "use a volume type that the level `restricted` allows: `{}`",
        RESTRICTED_VOLUMES.join("`, `")
    )
}

/// The parts of a pod that a level does not allow.
#[derive(Debug, Default)]
pub struct Found {
    beyond_baseline: Vec<&'static str>,
    beyond_restricted: Vec<&'static str>,
}

impl Found {
    fn privileged(&mut self, is_so: bool, what: &'static str) {
        if is_so {
            self.beyond_baseline.push(what);
        }
    }

    fn baseline(&mut self, is_so: bool, what: &'static str) {
        if is_so {
            self.beyond_restricted.push(what);
        }
    }

    /// Checks a security context.
    fn context(&mut self, context: &Free) {
        let text = |of: &str| context.get(of).get("type").text();
        self.privileged(
            text("seccompProfile") == Some("Unconfined"),
            "an unconfined `seccompProfile`",
        );
        self.privileged(
            context.get("windowsOptions").get("hostProcess") == &Free::Bool(true),
            "`hostProcess: true`",
        );
        self.privileged(
            text("appArmorProfile") == Some("Unconfined"),
            "an unconfined `appArmorProfile`",
        );
        self.privileged(
            !is_confined(context.get("seLinuxOptions")),
            "custom `seLinuxOptions`",
        );
        self.baseline(
            context.get("runAsNonRoot") == &Free::Bool(false),
            "`runAsNonRoot: false`",
        );
        self.baseline(context.get("runAsUser") == &Free::Int(0), "`runAsUser: 0`");
    }

    /// The strictest level that allows it.
    pub fn level(&self) -> PodSecurity {
        match (
            self.beyond_baseline.is_empty(),
            self.beyond_restricted.is_empty(),
        ) {
            (false, _) => PodSecurity::Privileged,
            (true, false) => PodSecurity::Baseline,
            (true, true) => PodSecurity::Restricted,
        }
    }

    /// What the next stricter level does not allow.
    pub fn reasons(&self) -> String {
        let reasons = if self.beyond_baseline.is_empty() {
            &self.beyond_restricted
        } else {
            &self.beyond_baseline
        };
        reasons.join(" and ")
    }
}

/// Checks a container in a pod that itself meets the strictest level.
pub fn of_container(container: &FreeMap) -> Found {
    let context = container
        .get("securityContext")
        .map_or(NOTHING, |context| &context.value);
    let added: Vec<&str> = context
        .get("capabilities")
        .get("add")
        .items()
        .iter()
        .filter_map(|word| word.text())
        .collect();
    let dropped = context.get("capabilities").get("drop").items();
    let ports = container
        .get("ports")
        .map_or(&[][..], |ports| ports.items());
    let mut found = Found::default();
    found.privileged(
        context.get("privileged") == &Free::Bool(true),
        "`privileged: true`",
    );
    found.privileged(
        added
            .iter()
            .any(|word| !BASELINE_CAPABILITIES.contains(word)),
        "added capabilities",
    );
    let has_host_port = ports
        .iter()
        .any(|port| !matches!(port.get("hostPort"), Free::Null | Free::Int(0)));
    found.privileged(has_host_port, "a `hostPort`");
    found.privileged(
        !matches!(context.get("procMount").text(), None | Some("Default")),
        "a custom `procMount`",
    );
    found.privileged(asks_a_host(container), "a `host` in its probes or hooks");
    found.baseline(
        context.get("allowPrivilegeEscalation") != &Free::Bool(false),
        "no `allowPrivilegeEscalation: false`",
    );
    found.baseline(
        !dropped.iter().any(|word| word.text() == Some("ALL")),
        "no `capabilities: {drop: [ALL]}`",
    );
    found.baseline(
        added.iter().any(|word| *word != "NET_BIND_SERVICE"),
        "added capabilities",
    );
    found.context(context);
    found
}

/// Whether a container has a usual SELinux type and no custom user or role.
fn is_confined(options: &Free) -> bool {
    let text = |key: &str| options.get(key).text().unwrap_or_default();
    let is_usual = text("type").is_empty() || BASELINE_SELINUX_TYPES.contains(&text("type"));
    is_usual && text("user").is_empty() && text("role").is_empty()
}

/// Whether a probe or hook calls another host instead of the container.
fn asks_a_host(container: &FreeMap) -> bool {
    let probes = ["livenessProbe", "readinessProbe", "startupProbe"]
        .into_iter()
        .filter_map(|key| container.get(key));
    let hooks = container
        .get("lifecycle")
        .into_iter()
        .flat_map(|hooks| ["postStart", "preStop"].map(|key| hooks.get(key)));
    let mut asking = probes
        .map(|probe| &probe.value)
        .chain(hooks)
        .flat_map(|by| ["httpGet", "tcpSocket"].map(|key| by.get(key)));
    asking.any(|way| way.get("host").text().is_some_and(|host| !host.is_empty()))
}

/// Checks an AppArmor profile from an annotation.
pub fn of_apparmor(profile: &str) -> Found {
    let is_baseline =
        profile.is_empty() || profile == "runtime/default" || profile.starts_with("localhost/");
    let mut found = Found::default();
    found.privileged(!is_baseline, "a value that turns AppArmor off");
    found
}

/// Checks a volume.
pub fn of_volume(volume: &FreeMap) -> Found {
    let mut found = Found::default();
    for (source, _) in volume
        .iter()
        .filter(|(key, value)| key.value != "name" && value.value != Free::Null)
    {
        found.privileged(source.value == "hostPath", "a `hostPath`");
        found.baseline(
            !RESTRICTED_VOLUMES.contains(&source.as_str()),
            "a type that `restricted` does not allow",
        );
    }
    found
}

/// The name of a container or a volume.
pub fn name(of: &FreeMap) -> &str {
    of.get("name")
        .and_then(|name| name.text())
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diag::Problems;
    use crate::network::PodSecurity::{Baseline, Privileged, Restricted};
    use crate::yaml;
    use std::path::Path;

    fn map(text: &str) -> FreeMap {
        let mut problems = Problems::new();
        let tree = yaml::parse(Path::new("pod.yaml"), text, &mut problems).unwrap();
        yaml::read(&tree, crate::input::STRICT, &mut problems).unwrap()
    }

    #[test]
    fn security_context_determines_the_container_level() {
        for (context, level) in [
            ("", Baseline),
            ("allowPrivilegeEscalation: false", Baseline),
            ("capabilities: {drop: [ALL]}", Baseline),
        ] {
            let container = map(&format!("securityContext: {{{context}}}"));
            assert_eq!(of_container(&container).level(), level, "{context}");
        }
        for (capability, level) in [
            ("NET_BIND_SERVICE", Restricted),
            ("CHOWN", Baseline),
            ("SYS_ADMIN", Privileged),
        ] {
            let container = map(&format!(
                "securityContext: {{allowPrivilegeEscalation: false, capabilities: {{drop: [ALL], \
                 add: [{capability}]}}}}"
            ));
            assert_eq!(of_container(&container).level(), level, "{capability}");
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
            let text = format!(
                "{{securityContext: {{allowPrivilegeEscalation: false, capabilities: {{drop: \
                 [ALL]}}, {context}}}, {container}}}"
            );
            assert_eq!(of_container(&map(&text)).level(), level, "{text}");
        }
    }

    #[test]
    fn annotation_can_disable_apparmor() {
        for (profile, level) in [
            ("unconfined", Privileged),
            ("runtime/default", Restricted),
            ("localhost/mine", Restricted),
        ] {
            assert_eq!(of_apparmor(profile).level(), level, "{profile}");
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
            assert_eq!(of_volume(&volume).level(), level, "{source}");
        }
    }
}
