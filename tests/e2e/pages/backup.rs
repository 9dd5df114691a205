//! docs/backup.md.

use super::{Page, Project};
use serde_json::json;

#[test]
#[ignore = "needs a cluster"]
fn long_backup() {
    let mut page = Page::open("backup");
    let mut project = Project::smallest("backup");
    project.procedure(&page.section("Back up"));
    // The store is still a folder, so it outlives the namespace.
    project.going_back(|project| {
        project.sh("kubectl delete namespace $NS --timeout 3m");
        project.follow(&page.section("Restore"));
        let label = project.reader.label.clone();
        project.sh(&format!("kubectl label namespace $NS {label}"));
    });

    schedule(&mut project, &mut page);
    move_to_other_volumes(&mut project, &mut page);
    project.finish();
}

fn schedule(project: &mut Project, page: &mut Page) {
    project.create(&json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }));
    project.procedure(&page.section("Choose a store"));
    project.sh("kubectl -n $NS create job nightly --from cronjob/$NS-backup
        kubectl -n $NS wait job nightly --for condition=Complete --timeout 5m");
    project.going_back(|project| {
        project.sh("fabkube backup restore $(fabkube backup list | grep -o '^scheduled-[^ ]*')");
    });
}

/// The store is a claim in the same namespace, which `destroy` must keep.
fn move_to_other_volumes(project: &mut Project, page: &mut Page) {
    let classes = project.json("kubectl get storageclasses -o json");
    let provisioner = classes["items"][0]["provisioner"].as_str();
    project.create(&json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": provisioner.unwrap_or("kubernetes.io/no-provisioner"),
        "volumeBindingMode": "WaitForFirstConsumer",
    }));
    project.procedure(&page.section("Move to other volumes"));
    let claim = project.json("kubectl -n $NS get pvc data-orderer-orderer0-0 -o json");
    assert_eq!(claim["spec"]["storageClassName"], "fast");
}
