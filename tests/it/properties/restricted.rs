//! Checks pods against the Kubernetes Pod Security Standards and fabkube's own guarantees.

use super::case::Case;
use crate::support::cluster::{containers, entries};
use crate::support::{read, root};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Only pods that run Docker or mount the host's Docker socket are privileged. A namespace's Pod
/// Security level matches its pods, or, if fabkube renders none there, the Jobs that peers start in
/// it.
pub fn pods_are_restricted_unless_they_use_docker(Case { name, cluster, .. }: &Case) {
    let mut open = BTreeSet::new();
    for set in cluster.workloads() {
        let of = &set["metadata"]["name"];
        let pod = &set["spec"]["template"]["spec"];
        let against = violations(pod, "restricted");
        let mut volumes = entries(&pod["volumes"]);
        let has_docker = containers(set).any(|container| container["name"] == "dind")
            || volumes.any(|volume| volume["hostPath"]["path"] == "/var/run/docker.sock");
        assert_eq!(!against.is_empty(), has_docker, "{name}: {of}: {against:?}");
        if has_docker {
            open.insert(set["metadata"]["namespace"].clone().to_string());
        }
        let starts_jobs = containers(set).any(|container| container["name"] == "k8s-builder");
        assert_eq!(
            pod["automountServiceAccountToken"], starts_jobs,
            "{name}: {of}"
        );
        assert_eq!(pod["enableServiceLinks"], false, "{name}: {of}");
        for container in containers(set) {
            let what = &container["name"];
            let docker = container["name"] == "dind";
            assert!(
                container["resources"]["requests"].is_object(),
                "{name}: {of}: {what} requests no resources"
            );
            let is_read_only = container["securityContext"]["readOnlyRootFilesystem"] == true;
            // The user's chaincode image may need a writable root filesystem.
            let is_chaincode = container["name"] == "chaincode";
            assert!(
                is_read_only || docker || is_chaincode,
                "{name}: {of}: {what} has a writable root"
            );
            let lives = container.get("ports").is_some();
            assert!(
                !lives || container["readinessProbe"].is_object(),
                "{name}: {of}: {what} has no readiness probe"
            );
        }
    }
    for namespace in cluster.of_kind("Namespace") {
        let metadata = &namespace["metadata"];
        let is_of_jobs = cluster
            .of_kind("LimitRange")
            .any(|limits| limits["metadata"]["namespace"] == metadata["name"]);
        let level = if open.contains(&metadata["name"].to_string()) {
            "privileged"
        } else if is_of_jobs {
            "baseline"
        } else {
            "restricted"
        };
        for mode in ["enforce", "warn", "audit"] {
            assert_eq!(
                metadata["labels"][format!("pod-security.kubernetes.io/{mode}")],
                level,
                "{name}: {metadata}"
            );
        }
    }
}

/// A pod's violations of the `baseline` or `restricted` level. Also reports a few settings that
/// `baseline` allows but fabkube never uses
/// (<https://kubernetes.io/docs/concepts/security/pod-security-standards/>).
pub fn violations(pod: &Value, level: &str) -> Vec<String> {
    let is_strict = level == "restricted";
    assert!(is_strict || level == "baseline", "{level}");
    let mut violations = Vec::new();
    let mut say = |bad: bool, what: String| violations.extend(bad.then_some(what));
    for field in ["hostNetwork", "hostPID", "hostIPC", "hostUsers"] {
        say(pod[field] == true, field.to_owned());
    }
    say(
        pod["securityContext"].get("sysctls").is_some(),
        "sysctls".to_owned(),
    );
    let allowed = [
        "configMap",
        "csi",
        "downwardAPI",
        "emptyDir",
        "ephemeral",
        "persistentVolumeClaim",
        "projected",
        "secret",
    ];
    for volume in entries(&pod["volumes"]) {
        let kinds = volume
            .as_object()
            .unwrap()
            .keys()
            .filter(|key| *key != "name");
        for kind in kinds {
            let is_forbidden = kind == "hostPath" || is_strict && !allowed.contains(&kind.as_str());
            say(is_forbidden, format!("{kind} volume"));
        }
    }
    let of_pod = &pod["securityContext"];
    let containers = ["initContainers", "containers"]
        .into_iter()
        .flat_map(|key| entries(&pod[key]));
    for container in containers {
        let name = &container["name"];
        let context = &container["securityContext"];
        // Container settings override pod settings.
        let said = |key: &str| {
            if context.get(key).is_some() {
                context[key].clone()
            } else {
                of_pod[key].clone()
            }
        };
        say(
            is_strict && said("runAsNonRoot") != true,
            format!("{name}: may be root"),
        );
        say(
            is_strict && said("runAsUser") == 0,
            format!("{name}: is root"),
        );
        let seccomp = said("seccompProfile")["type"].clone();
        say(
            seccomp == "Unconfined" || is_strict && seccomp.is_null(),
            format!("{name}: seccomp"),
        );
        say(context["privileged"] == true, format!("{name}: privileged"));
        say(
            is_strict && context["allowPrivilegeEscalation"] != false,
            format!("{name}: may gain privileges"),
        );
        say(
            is_strict && context["capabilities"]["drop"] != json!(["ALL"]),
            format!("{name}: keeps capabilities"),
        );
        say(
            entries(&context["capabilities"]["add"]).any(|one| one != "NET_BIND_SERVICE"),
            format!("{name}: adds capabilities"),
        );
        say(
            !context["procMount"].is_null() && context["procMount"] != "Default",
            format!("{name}: procMount"),
        );
        for key in ["seLinuxOptions", "appArmorProfile", "windowsOptions"] {
            say(!said(key).is_null(), format!("{name}: {key}"));
        }
        say(
            entries(&container["ports"]).any(|port| port.get("hostPort").is_some()),
            format!("{name}: uses a host port"),
        );
    }
    violations
}

#[test]
fn violations_are_detected() {
    let set: Value = serde_yaml::from_str(&read(
        &root().join("tests/golden/production/org1/org1-peer0.statefulset.yaml"),
    ))
    .unwrap();
    let pod = &set["spec"]["template"]["spec"];
    assert_eq!(violations(pod, "restricted"), Vec::<String>::new());
    // The last two columns are the expected number of violations at each level.
    for (at, key, value, restricted, baseline) in [
        ("", "hostNetwork", json!(true), 1, 1),
        ("/securityContext", "runAsNonRoot", json!(null), 2, 0),
        ("/securityContext", "seccompProfile", json!(null), 2, 0),
        (
            "/containers/0/securityContext",
            "capabilities",
            json!({}),
            1,
            0,
        ),
        (
            "/containers/0/securityContext",
            "capabilities",
            json!({"drop": ["ALL"], "add": ["SYS_ADMIN"]}),
            1,
            1,
        ),
        (
            "/initContainers/0/securityContext",
            "allowPrivilegeEscalation",
            json!(null),
            1,
            0,
        ),
        (
            "/initContainers/0/securityContext",
            "runAsUser",
            json!(0),
            1,
            0,
        ),
        (
            "/initContainers/0/securityContext",
            "privileged",
            json!(true),
            1,
            1,
        ),
        ("/containers/0/ports/0", "hostPort", json!(7051), 1, 1),
        ("/volumes/0", "hostPath", json!({"path": "/"}), 1, 1),
    ] {
        let mut changed = pod.clone();
        changed.pointer_mut(at).unwrap()[key] = value;
        assert_eq!(
            ["restricted", "baseline"].map(|level| violations(&changed, level).len()),
            [restricted, baseline],
            "{at}/{key}"
        );
    }
}
