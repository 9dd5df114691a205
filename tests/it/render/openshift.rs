//! Manifests for OpenShift, whose `restricted-v2` SCC assigns user and group IDs to pods and
//! rejects any others.

use crate::support::{OWN_IMAGE, Project};
use fabkube_project::test_sampling;

/// The manifests of a sample with its Jobs and agents.
fn manifests(sample: &str, settings: &str) -> String {
    let project = Project::other_sample_with_stores(sample);
    project.add_backup_key();
    let printed = |args: &[&str]| {
        let set = [
            "--set",
            settings,
            "--set",
            "backup.claim=backups,backup.schedule=@daily",
        ];
        project.run(&[args, &set, OWN_IMAGE].concat()).ok().stdout
    };
    [
        printed(&["render", "--frozen"]),
        printed(&["render", "--frozen", "--set", "operator.enabled=true"]),
        printed(&["flow", "channels"]),
    ]
    .concat()
}

#[test]
fn no_pod_has_a_fixed_user_or_group() {
    let ids = ["runAsUser:", "runAsGroup:", "fsGroup:"];
    let cases = [
        ("production", "chaincode.runtime=ccaas"),
        ("chaincode", "chaincode.runtime=ccaas"),
        ("kafka", "chaincode.runtime=none"),
    ];
    for (sample, runtime) in test_sampling::cases(cases, 3) {
        let plain = manifests(sample, runtime);
        let adapted = manifests(sample, &format!("{runtime},openshift.enabled=true"));
        for id in ids {
            assert!(plain.contains(id), "{sample}: {id}");
            assert!(!adapted.contains(id), "{sample}: {id}");
        }
        // The other settings that `restricted-v2` requires are kept.
        for kept in ["runAsNonRoot: true", "type: RuntimeDefault", "- ALL"] {
            let count = |text: &str| text.matches(kept).count();
            assert_eq!(count(&plain), count(&adapted), "{sample}: {kept}");
        }
    }
}

#[test]
fn an_ingress_becomes_a_route_with_passthrough() {
    let project = Project::sample_with_stores();
    let settings =
        "openshift.enabled=true,gateway.expose.type=ingress,gateway.expose.domain=example.org";
    let stream = project.stdout(&format!("render -s Ingress/* --set {settings}"));
    assert_contains!(stream, "    route.openshift.io/termination: passthrough\n");
    // OpenShift would wait for the Secret of such an entry.
    assert_lacks!(stream, "  tls:\n");
    assert_contains!(
        stream,
        "path: \"\"\n            pathType: ImplementationSpecific\n"
    );
}
