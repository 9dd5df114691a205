//! What an editor of ConfigMaps can and cannot do.

use crate::live::{routed_server, run_in};
use crate::support::{Project, has_extension};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::network::names;
use serde_json::json;

#[test]
fn no_script_comes_from_a_config_map() {
    let project = Project::sample_with_stores();
    // The Jobs check their files, as `job_scripts` shows.
    let command = "render --set jobs.enabled=false,addressing=domain,cli.enabled=true";
    let manifests = project.stdout(command);
    for map in crate::cluster::Cluster::read(&manifests).of_kind("ConfigMap") {
        for (name, _) in map["data"].as_object().into_iter().flatten() {
            assert!(!has_extension(name, "sh"), "{name}");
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
