//! The user's own objects in `templates/`.

use crate::support::Project;

const OWN: &str = "render --deny-warnings -s */mine";

fn object(kind: &str, more: &str) -> String {
    format!("apiVersion: v1\nkind: {kind}\nmetadata: {{name: mine{more}}}\n")
}

#[test]
fn a_plain_manifest_is_deployed_into_the_namespace_of_the_network() {
    for file in ["mine.yaml", "alerts/mine.yml", "namespace/mine.yaml"] {
        let project = Project::sample_with_stores();
        let text = object("ConfigMap", "") + "data: {alert: '{{ $value }}'}\n";
        project.write(&format!("templates/{file}"), &text);
        let rendered = project.stdout(OWN);
        assert_count!(rendered, "namespace: fabric", 1);
        assert_contains!(rendered, "{{ $value }}");
    }
}

#[test]
fn cluster_wide_objects_and_other_namespaces_stay_as_they_are() {
    let project = Project::sample_with_stores();
    let objects = [
        object("ClusterRole", ""),
        object("PriorityClass", ""),
        object("Tenant", ", namespace: ''"),
        object("ConfigMap", ", namespace: other"),
    ];
    project.write("templates/mine.yaml.j2", &objects.join("---\n"));
    let rendered = project.stdout(OWN);
    assert_count!(rendered, "name: mine", 4);
    assert_lacks!(rendered, "namespace: fabric");
}

#[test]
fn the_files_of_a_chart_and_of_other_tools_are_not_deployed() {
    let project = Project::sample_with_stores();
    let before = project.stdout("render");
    project.write("templates/playbook.yaml", "- hosts: all\n");
    project.write(
        "templates/rendered.yaml",
        &before[..before.find("\n---").unwrap()],
    );
    assert_eq!(project.stdout("render --deny-warnings"), before);

    project.write("Chart.yaml", "name: other\n");
    project.write("templates/mine.yaml", &object("ConfigMap", ""));
    assert_eq!(project.stdout("render"), before);
}

#[test]
fn objects_with_the_same_file_name_each_get_a_file() {
    let project = Project::sample_with_stores();
    let objects = ["mine", "Mine", "mine.2"].map(|name| object("Role", "").replace("mine", name));
    project.write("templates/mine.yaml", &objects.join("---\n"));
    project.ok("render --secrets omit --output-dir out");
    let listed = project.read("out/kustomization.yaml").to_lowercase();
    for file in ["mine", "mine.2", "mine.2.2"] {
        assert_count!(listed, &format!("/{file}.role.yaml"), 1);
    }
}

#[test]
fn the_output_of_helm_is_read_as_kubectl_reads_it() {
    let project = Project::sample_with_stores();
    let fields = "base: &base {mode: 0440}\nspec: {<<: *base, mounts: no}\n";
    let text = format!(
        "---\n# Source: a/templates/b.yaml\n{}{fields}---\n",
        object("Tenant", "")
    );
    project.write("templates/mine.yaml", &text);
    assert_contains!(project.stdout(OWN), "spec:\n  mode: 288\n  mounts: false\n");
}

#[test]
fn a_pull_request_cannot_print_a_plain_manifest_that_git_ignores() {
    let project = Project::sample_with_stores();
    let secret = object("Secret", "") + "stringData: {password: hunter2}\n";
    project.write("templates/secret.yaml", &secret);
    for text in [
        "{% include \"secret.yaml\" %}",
        "{{ script(\"secret.yaml\") }}",
    ] {
        project.write("templates/network/copy.yaml.j2", text);
        assert_contains!(project.refusal("render --secrets redact"), "FK0501");
    }
}
