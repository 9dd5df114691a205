//! The user's own objects in `templates/`.

use crate::support::{Project, read, root, unlines};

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
        "templates/app.yaml.j2",
        "host: custom.example.com\nport: {{ port }}\n",
    );
    project.write(
        "templates/rendered.yaml",
        &before[..before.find("\n---").unwrap()],
    );
    assert_eq!(project.stdout("render --deny-warnings"), before);
    assert_contains!(
        project.stdout("check"),
        "no `apiVersion`: `templates/app.yaml.j2`, `templates/playbook.yaml`\n"
    );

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

const OWNER_LABEL: &str = "app.kubernetes.io/managed-by: fabkube";
const KEEP_ANNOTATION: &str = "helm.sh/resource-policy";

#[test]
fn an_own_object_belongs_to_the_network_and_may_be_pruned() {
    let project = Project::sample_with_stores();
    let labelled = object("Tenant", &format!(", labels: {{{OWNER_LABEL}}}"));
    let objects = [
        object("Deployment", "") + "spec: {template: {metadata: {}}}\n",
        labelled,
    ];
    project.write("templates/mine.yaml", &objects.join("---\n"));
    let rendered = project.stdout(OWN);
    assert_count!(rendered, OWNER_LABEL, 2);
    assert_lacks!(rendered, KEEP_ANNOTATION);

    project.ok("render");
    project.remove("templates");
    project.ok("render");
    assert_contains!(project.read("fabkube.lock"), "v1/Tenant");
}

#[test]
fn objects_with_data_or_another_owner_get_no_labels() {
    let project = Project::sample_with_stores();
    let objects = [
        object("PersistentVolumeClaim", ""),
        object("Namespace", ""),
        object("Secret", ""),
        object("ExternalSecret", ""),
        object("Pod", ""),
        object("ClusterRole", ""),
        object("ConfigMap", ", namespace: other"),
        object("Service", ", labels: {app.kubernetes.io/part-of: shop}"),
    ];
    project.write("templates/mine.yaml", &objects.join("---\n"));
    let rendered = project.stdout(OWN);
    assert_lacks!(rendered, OWNER_LABEL);
    assert_count!(rendered, KEEP_ANNOTATION, 3);
}

#[test]
fn templates_have_each_variable_that_the_guide_promises() {
    let guide = read(&root().join("docs/guides/templates.md"));
    let (_, table) = guide.split_once("| in folder |").unwrap();
    let names = |cell: &str| cell.replace(['`', ','], "");
    let project = Project::sample_with_stores();
    for (number, row) in table
        .lines()
        .skip(2)
        .take_while(|row| !row.is_empty())
        .enumerate()
    {
        let cells: Vec<_> = row.split('|').collect();
        let folders = names(cells[1])
            .replace("all", "network/ org/")
            .replace("peer/", "peer/ orderer/");
        for folder in folders.split_whitespace() {
            let variables = names(cells[2]).replace("peer.", &folder.replace('/', "."));
            let comments = variables
                .split_whitespace()
                .map(|name| format!("# {{{{ {name} }}}}"));
            project.write(
                &format!("templates/{folder}{number}.yaml.j2"),
                &unlines(comments),
            );
        }
    }
    assert!(project.tree("templates").len() > 10);
    project.ok("render --deny-warnings");
}

#[test]
fn each_object_of_a_json_stream_is_deployed() {
    let project = Project::sample_with_stores();
    let json = |name| {
        format!(r#"{{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {{"name": "{name}"}}}}"#)
    };
    let stream = format!("{}\n{}{}\n", json("own-a"), json("own-b"), json("own-c"));
    project.write("templates/own.json", &stream);
    assert_count!(
        project.stdout("render -s ConfigMap/own-*"),
        "kind: ConfigMap",
        3
    );

    project.append("templates/own.json", "}\n");
    assert_contains!(project.refusal("render"), "own.json:3");
}

#[test]
fn a_template_may_get_its_objects_from_a_partial_or_from_values() {
    let project = Project::sample_with_stores();
    project.write("templates/_team.j2", &object("ConfigMap", ""));
    let objects = "{apiVersion: v1, kind: Service, metadata: {name: extra}}";
    project.write("values.yaml", &format!("custom: {{objects: [{objects}]}}"));
    project.write("templates/team.yaml.j2", "{% include '_team.j2' %}");
    project.write(
        "templates/extra.yaml.j2",
        "{% for one in custom.objects %}\n---\n{{ one }}\n{% endfor %}",
    );
    let stream = project.stdout("render");
    for name in ["team", "extra"] {
        assert_contains!(stream, &format!("# Source: {name}.yaml.j2"));
    }
}
