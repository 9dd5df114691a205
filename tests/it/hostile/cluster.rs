//! What an editor of ConfigMaps can and cannot do.

use crate::apply::{routed_server, run_in};
use crate::support::{Project, has_extension};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_network::names;
use serde_json::json;
use sha2::{Digest, Sha256};

#[test]
fn pods_have_the_digest_of_each_script_in_a_config_map() {
    let project = Project::sample_with_stores();
    // The Jobs check their files, as `job_scripts` shows.
    let command = "render --set jobs.enabled=false,addressing=domain,cli.enabled=true";
    let manifests = project.stdout(command);
    for map in crate::support::cluster::Cluster::read(&manifests).of_kind("ConfigMap") {
        let files = map["data"].as_object().into_iter().flatten();
        for (name, text) in files.filter(|(name, _)| has_extension(name, "sh")) {
            let digest = hex::encode(Sha256::digest(text.as_str().unwrap().trim_end()));
            assert!(manifests.contains(&digest), "{name}");
        }
    }
}

/// A cluster in which the record of the sample names the namespace `other` and the node `postgres`.
/// The only objects of the network are in `other`: a Service, and a Secret with this certificate.
fn with_edited_record(certificate: String) -> String {
    let labels = json!(names::labels("sample", "fabric", "peer", None));
    let record = json!({"channel": "mychannel", "namespaces": ["other"], "nodes": ["postgres"]});
    routed_server(move |request| {
        let metadata = |name: &str| json!({"name": name, "labels": labels});
        let path = request.split([' ', '?']).nth(1).unwrap();
        let items = match path.rsplit('/').take(2).collect::<Vec<_>>()[..] {
            _ if request.starts_with("PATCH") => return (200, json!({})),
            ["configmaps", "fabric"] if request.contains("record") => {
                json!([{"metadata": metadata("record"), "data": {"record.json": record.to_string()}}])
            }
            ["secrets", "other"] => {
                let data = json!({"ca.crt": BASE64_STANDARD.encode(&certificate)});
                json!([{"metadata": metadata("keys"), "data": data}])
            }
            ["persistentvolumeclaims", _] => {
                json!([{"metadata": {"name": "data-postgres-0", "labels": {"app": "postgres"}}}])
            }
            [_, "fabric" | "other"] => json!([]),
            _ => {
                return (
                    404,
                    json!({"kind": "Status", "reason": "NotFound", "code": 404}),
                );
            }
        };
        (200, json!({ "items": items }))
    })
}

#[test]
fn destroy_only_names_the_namespace_in_the_lock_file() {
    let project = Project::sample_with_stores();
    project.ok("render");
    project.replace(
        "values.yaml",
        "network:\n",
        "namespaces: {name: moved, create: true}\nnetwork:\n",
    );
    let server = routed_server(|request| {
        let items = if request.contains("/fabric/persistentvolumeclaims") {
            json!([{"metadata": {"name": "data-org1-peer0-0", "labels": {"app": "org1-peer0"}}}])
        } else {
            json!([])
        };
        (200, json!({ "items": items }))
    });
    let destroy = "destroy --delete-volumes --confirm wrong";

    let in_new = run_in(&project, &server, "{}", destroy);
    assert_contains!(in_new, "`-n fabric`");
    assert_contains!(in_new, "nothing to delete");

    let in_old = run_in(&project, &server, "{}", &format!("{destroy} -n fabric"));
    assert_contains!(in_old, "`--confirm ");
    assert!(!in_old.contains("was rendered for"), "{in_old}");
}

#[test]
fn a_record_cannot_widen_what_is_deleted() {
    let project = Project::sample_with_stores();
    let other = Project::sample();
    other.ok("crypto generate");
    let ca = "crypto-config/peerOrganizations/org1.example.com/ca/ca.org1.example.com-cert.pem";

    let of_other = with_edited_record(other.read(ca));
    let plan = run_in(&project, &of_other, "{}", "plan");
    assert!(
        plan.starts_with('0') && plan.contains(" 0 to remove"),
        "{plan}"
    );
    let destroy = run_in(&project, &of_other, "{}", "destroy --delete-volumes");
    for text in [
        "nothing to delete",
        "`other`",
        "`fabric/data-postgres-0` stays",
    ] {
        assert_contains!(destroy, text);
    }

    let plan = run_in(
        &project,
        &with_edited_record(project.read(ca)),
        "{}",
        "plan",
    );
    assert_contains!(plan, "delete Secret: other/keys");
    assert_contains!(plan, "; 1 destructive");
}

#[test]
fn a_users_copy_is_not_deleted() {
    let secret = |name: &str, manager: &str, applied: serde_json::Value| {
        let fields = json!({"f:metadata": {"f:labels": {"f:app.kubernetes.io/managed-by": {}}}});
        let mut metadata = json!({
            "name": name,
            "uid": "new",
            "labels": names::labels("sample", "fabric", "peer", None),
            "managedFields": [{"manager": manager, "fieldsV1": fields}],
        });
        if !applied.is_null() {
            metadata["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] =
                json!({ "metadata": applied }).to_string().into();
        }
        json!({ "metadata": metadata })
    };
    let client_side = "kubectl-client-side-apply";
    let secrets = [
        secret("copy-1", "kubectl-create", json!(null)),
        secret("copy-2", client_side, json!({"uid": "old"})),
        secret("copy-3", "fabkube", json!({"name": "original"})),
        secret("ours-1", "fabkube", json!(null)),
        secret("ours-2", "kubectl", json!(null)),
        secret("ours-3", "argocd-controller", json!(null)),
        secret("ours-4", client_side, json!({"name": "ours-4"})),
        secret("ours-5", client_side, json!({"uid": "new"})),
    ];
    let server = routed_server(move |request| {
        let path = request.split([' ', '?']).nth(1).unwrap();
        match path.rsplit('/').take(2).collect::<Vec<_>>()[..] {
            _ if request.starts_with("PATCH") => (200, json!({})),
            ["secrets", "fabric"] => (200, json!({ "items": secrets })),
            [_, "fabric"] => (200, json!({"items": []})),
            _ => (
                404,
                json!({"kind": "Status", "reason": "NotFound", "code": 404}),
            ),
        }
    });

    let project = Project::sample_with_stores();
    let plan = run_in(&project, &server, "{}", "plan");
    assert!(
        plan.contains(" 5 to remove") && !plan.contains("copy-"),
        "{plan}"
    );
    let destroy = run_in(&project, &server, "{}", "destroy");
    assert_eq!(
        destroy.matches("stays, because it was copied").count(),
        3,
        "{destroy}"
    );
}
