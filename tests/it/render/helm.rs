//! What users of Helm charts expect: a folder `templates/`, and labels for all objects.

use crate::support::{Project, copy_tree, root};
use fabkube_project::watch::InputWatcher;

const ACCOUNT: &str = "peer/serviceaccount.yaml.j2";

#[test]
fn the_projects_templates_need_no_option() {
    let project = Project::sample_with_stores();
    project.write("notes/a.txt", "");
    project
        .run_in("notes", &["templates", "eject", ACCOUNT])
        .ok();
    let file = format!("templates/{ACCOUNT}");
    project.append(&file, "secrets: [{name: mine}]\n");
    assert_contains!(
        project.run_in("notes", &["render"]).ok().stdout,
        "name: mine"
    );
    assert_contains!(project.stdout("templates list"), &file);

    project.append(&file, "{% if %}");
    for command in ["check", "images", "plan", "apply --yes"] {
        let ran = project.fabkube(command).wrong();
        assert_contains!(ran.stdout + &ran.stderr, "FK0501");
    }
}

#[test]
fn a_new_template_ends_a_watch() {
    let project = Project::sample();
    let mut watch =
        InputWatcher::with_templates(fabkube_fs::testing::plain_path(project.join("templates")));
    watch.record_baseline(&fabkube_project::Project::in_dir(project.path()));
    project.write("templates/peer/.a.yaml.j2.swp", "");
    assert_eq!(watch.changed_file(), None);
    project.write("templates/peer/a.yaml.j2", "");
    assert_eq!(
        watch.changed_file(),
        Some(project.join("templates/peer/a.yaml.j2"))
    );
}

#[test]
fn templates_of_other_tools_are_ignored() {
    let project = Project::sample();
    let usual = project.stdout("templates list");
    project.write("templates/pod.yaml", "apiVersion: {{ .Values.a }}");
    project.write("shared.tpl", "");
    std::os::unix::fs::symlink("../shared.tpl", project.join("templates/_a.tpl")).unwrap();
    assert_eq!(project.stdout("templates list"), usual);

    project.remove("templates/_a.tpl");
    project.remove("templates/pod.yaml");
    project.write("templates/nginx.conf.j2", "{{ ansible_host }}");
    copy_tree(&root().join("templates"), &project.join("templates"));
    assert_eq!(project.stdout("templates list"), usual);

    project.write("templates/peers/a.yaml.j2", "apiVersion: v1");
    assert_contains!(project.refusal("templates list"), "FK0504");
}

#[test]
fn check_notices_that_an_original_has_changed() {
    let project = Project::sample_with_stores();
    for name in [ACCOUNT, "peer/_start.sh"] {
        let file = format!("templates/{name}");
        project.ok(&format!("templates eject {name}"));
        project.append(&file, "# mine\n");
        assert_lacks!(project.stdout("check"), "FK1020");
        project.replace(&file, &format!("{name}@"), &format!("{name}@0"));
        assert_contains!(project.stdout("check"), &format!("`{name}` has changed"));
        project.replace(&file, &format!("{name}@"), "gone@");
        assert_contains!(project.stdout("check"), "no longer exists");
        project.remove(&file);
    }
}

#[test]
fn common_labels_change_only_the_metadata_of_objects() {
    let project = Project::sample_with_stores().with_values(
        "commonLabels: {team: 7}\ncommonAnnotations: {note: '${a}', helm.sh/resource-policy: none}",
    );
    let render = |options| {
        let text = project.stdout(&format!("render --set jobs.enabled=true {options}"));
        fabkube_yaml::parse_documents(&text).unwrap()
    };
    let before = render("");
    let after = render("-f own.yaml");
    assert_eq!(before.len(), after.len());
    for (old, new) in before.iter().zip(&after) {
        let annotations = &new["metadata"]["annotations"];
        assert_eq!(new["metadata"]["labels"]["team"], "7");
        assert_eq!(annotations["note"], "${a}");
        assert_eq!(
            annotations["kustomize.toolkit.fluxcd.io/substitute"],
            "disabled"
        );
        if new["kind"] == "Namespace" {
            assert_eq!(annotations["helm.sh/resource-policy"], "keep");
        }
        // The Job is replaced by one with another name.
        if old["metadata"]["name"] == new["metadata"]["name"] {
            assert_eq!(old["spec"], new["spec"]);
        }
    }
}
