//! Several networks from one project.

use crate::support::{Project, Ran, copy_tree, stdout_of};
use std::io::Write;
use std::process::Command;

fn add(project: &Project, name: &str) {
    let values =
        format!("namespaces: {{name: {name}, create: true}}\nkubeContext: {name}-cluster\n");
    project.write(&format!("environments/{name}/values.yaml"), &values);
}

fn stage_and_prod() -> Project {
    let project = Project::sample();
    add(&project, "stage");
    add(&project, "prod");
    project
}

/// Runs the command that a message quotes, for the environment `prod`.
fn follow(project: &Project, said: &str, program: &str) {
    let command = said
        .split('`')
        .find(|text| text.starts_with(program))
        .unwrap();
    project.execute(Command::new("sh").args(["-c", &command.replace("NAME", "prod")]));
}

#[test]
fn keys_of_another_branch_are_not_an_environment() {
    let project = Project::sample_with_stores();
    project.write("environments/stage/crypto-config/backup.key", "");
    project.ok("check");
}

#[test]
fn each_has_its_own_settings_keys_and_blocks() {
    let project = stage_and_prod();
    let configtx = project
        .read("configtx.yaml")
        .replace("BatchTimeout: 2s", "BatchTimeout: 7s");
    project.write("environments/prod/configtx.yaml", &configtx);
    for (name, other, timeout) in [("stage", "prod", "2s"), ("prod", "stage", "7s")] {
        let ran = project.ok(&format!("render -e {name} --deny-warnings"));
        assert_contains!(ran.stdout, "part-of: sample");
        assert_contains!(ran.stderr, &format!("kubectl --context {name}-cluster"));
        let block = project.stdout(&format!(
            "channel inspect environments/{name}/channel-artifacts/mychannel.block"
        ));
        assert_contains!(block, timeout);
        assert_contains!(block, &format!(".{name}.svc"));
        assert_lacks!(block, &format!(".{other}.svc"));
    }
    project.remove_private_keys("environments");
    assert_count!(project.stdout("check"), ": no problems", 2);
}

#[test]
fn the_folder_of_an_environment_selects_it() {
    let project = stage_and_prod();
    let inside = project.run_in("environments/prod", &["render"]).ok().stdout;
    assert_eq!(project.stdout("render -e prod"), inside);
    assert_eq!(project.stdout("render -C environments/prod"), inside);
    assert_eq!(
        project
            .run_in("environments/prod/crypto-config", &["render"])
            .ok()
            .stdout,
        inside
    );
}

#[test]
fn piped_values_reach_each_environment() {
    let project = stage_and_prod();
    for file in ["-", "/dev/stdin"] {
        let (reader, mut writer) = std::io::pipe().unwrap();
        writer.write_all(b"peeer: {}").unwrap();
        drop(writer);

        let output = project
            .command()
            .args(["check", "-f", file])
            .stdin(reader)
            .output()
            .unwrap();
        let report = Ran::new(output).stdout;
        assert_contains!(report, "prod, stage: unknown key `peeer`");
        assert_contains!(report, "stdin:1");
    }
    assert_contains!(project.refusal("render -e prod -f -"), "no values on stdin");
}

#[test]
fn check_names_the_environment_and_so_do_remedies() {
    let project = stage_and_prod();
    project.ok("render -e prod");
    project.append("environments/stage/values.yaml", "peeer: {}\n");
    project.ok("check -e prod");
    std::fs::remove_dir_all(project.join("environments/prod/channel-artifacts")).unwrap();
    let remedy = "`fabkube render --new-network -e prod";
    let said = project.fabkube("check").wrong().stdout;
    assert_contains!(said, "error[FK0104]: stage: ");
    assert_contains!(said, remedy);
    assert_contains!(project.refusal("render -e prod"), remedy);
}

#[test]
fn a_broken_environment_keeps_its_namespace() {
    let project = stage_and_prod();
    project.ok("render -e prod");
    project.write("environments/prod/values.yaml", "{");
    assert_contains!(project.refusal("render -e stage -n prod"), "FK1014");
}

#[test]
fn a_user_gets_no_secret_in_the_namespace_of_another_environment() {
    let project = stage_and_prod();
    let user = "orgs: {org1.example.com: {users: {shop: {secretNamespace: prod}}}}\n";
    project.append("environments/stage/values.yaml", user);
    assert_count!(project.fabkube("check").wrong().stdout, "error[FK1014]", 1);
}

#[test]
fn check_finds_any_object_that_two_environments_render() {
    let project = stage_and_prod();
    let dashboard = "monitoring: {dashboard: {enabled: true, namespace: grafana}}\n";
    project.append("environments/prod/values.yaml", dashboard);
    project.ok("check");
    project.append("environments/stage/values.yaml", dashboard);
    assert_contains!(
        project.fabkube("check").wrong().stdout,
        "`prod` and `stage` both render the ConfigMap `sample-dashboard` in `grafana`"
    );
}

#[test]
fn a_running_network_becomes_an_environment() {
    let project = Project::other_sample_with_stores("chaincode");
    let before = project.stdout("render");
    let keys = Project::copy_of(&project.join("crypto-config"));
    add(&project, "stage");
    follow(&project, &project.refusal("render -e stage"), "mkdir");
    project.ok("render -e stage");
    assert_eq!(project.stdout("render -e prod --frozen"), before);

    // A colleague pulls this change.
    project.remove_private_keys("environments");
    copy_tree(keys.path(), &project.join("crypto-config"));
    follow(&project, &project.refusal("render -e prod"), "cp");
    project.remove("crypto-config");
    project.write(
        "environments/prod/network.yaml",
        &project.read("network.yaml"),
    );
    assert_eq!(project.stdout("render -e prod --frozen"), before);
}

#[test]
fn a_copy_is_found_without_private_keys() {
    let project = stage_and_prod();
    project.ok("render -e stage");
    project.remove_private_keys("environments");
    copy_tree(
        &project.join("environments/stage"),
        &project.join("environments/prod"),
    );
    add(&project, "prod");
    let restarted = Project::copy_of(project.path());
    restarted.ok("render -e prod --new-network");
    restarted.ok("check");
    for name in ["fabkube.lock", "channel-artifacts", "crypto-config"] {
        assert_count!(project.fabkube("check").wrong().stdout, "error[FK1015]", 1);
        project.remove(&format!("environments/prod/{name}"));
    }
    project.ok("check");
}

#[test]
fn imported_certificates_are_those_of_the_environment() {
    let project = Project::other_sample_with_stores("parties/mill");
    let before = project.stdout("render");
    project.write("environments/prod/values.yaml", "");
    follow(&project, &project.refusal("render"), "mkdir");
    assert_eq!(project.stdout("render --frozen"), before);
}

#[test]
fn names_lead_nowhere_else() {
    let project = stage_and_prod();
    for name in ["..", "../environments/prod", "/tmp", "prod/"] {
        assert_contains!(project.refusal(&format!("render -e {name}")), "FK1011");
    }
    std::os::unix::fs::symlink("prod", project.join("environments/link")).unwrap();
    assert_contains!(project.refusal("show -e link"), "environments/link");
    project.write("environments/$(id)/values.yaml", "");
    assert_contains!(project.refusal("render"), "invalid name");
}

#[test]
fn folders_of_other_tools_are_no_environments() {
    let project = Project::sample_with_stores();
    project.write("environments/prod/kustomization.yaml", "");
    project.ok("render --frozen");
}

#[test]
#[ignore = "needs git"]
fn private_keys_are_ignored_with_git() {
    let project = stage_and_prod();
    project.execute(Command::new("git").args(["init", "-q"]));
    project.ok("render -e prod");
    let files = stdout_of(
        Command::new("git")
            .args(["ls-files", "--others", "--exclude-standard"])
            .current_dir(project.path()),
    );
    assert_contains!(files, "environments/prod/fabkube.lock");
    for file in files.lines() {
        assert!(
            !String::from_utf8_lossy(&project.bytes(file)).contains("PRIVATE KEY"),
            "{file}"
        );
    }
}

#[test]
fn advice_about_a_cluster_names_the_file_of_the_environment() {
    let project = stage_and_prod();
    project.append("values.yaml", "backup: {schedule: 0 3 * * *}\n");
    let report = |command: &str| project.fabkube(command).stdout;
    assert_contains!(
        report("check -e stage"),
        "in environments/stage/values.yaml"
    );
    assert_count!(
        report("check"),
        "the values.yaml of each of these environments",
        1
    );
}

#[test]
fn a_shared_typo_is_reported_once_although_one_environment_has_its_own_nodes() {
    let project = stage_and_prod();
    let nodes = project.read("crypto-config.yaml");
    project.write("environments/prod/crypto-config.yaml", &nodes);
    project.write("values.yaml", "orgs: {org1.exmple.com: {name: x}}\n");
    let report = project.fabkube("check").stdout;
    assert_count!(report, "unknown org", 1);
    assert_lacks!(report, "on purpose");
}
