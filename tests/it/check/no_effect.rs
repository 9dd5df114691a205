//! Input that has no effect is reported.

use crate::support::Project;
use std::process::Command;

fn small() -> Project {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1 --database leveldb");
    project
}

#[test]
fn half_added_orderers_and_orgs_are_named() {
    let project = small();
    let file = "crypto-config.yaml";
    project.replace(file, "orderer0", "orderer0\n      - Hostname: orderer1");
    project.append(
        file,
        "  - {Name: Org3, Domain: org3.example.com, Template: {Count: 1}}\n",
    );
    let said = project.stdout("check");
    assert_contains!(said, "not consenters: `orderer1.example.com`\n");
    assert_contains!(said, "join no channel: `Org3`\n");
}

#[test]
fn values_yml_is_reported_unless_it_is_read() {
    let project = small();
    project.write("values.yml", &project.read("values.yaml"));
    project.remove("values.yaml");
    assert_contains!(project.stdout("check -f ./values.yml"), "no problems");
    project.ok("render -f values.yml");
    let said = project.refusal("render");
    assert_contains!(said, "`values.yml`\n  help: rename it to `values.yaml`");
    // The blocks have another namespace than the defaults, but that is only a consequence.
    assert_count!(said, "error[", 1);
}

#[test]
fn misnamed_files_and_folders_are_reported() {
    let project = small();
    project.write("environments/prod/values.yaml", "");
    let unread = [
        ("configtx.yml", ""),
        ("envs", "/test/values.yaml"),
        ("environments/dev.yaml", ""),
        ("environments/stage/values.yml", ""),
        ("environments/prod/network.yml", ""),
        ("environments/prod/templates", "/peer/own.yaml.j2"),
        ("template", "/peer/own.yaml.j2"),
        ("templates/peer/service.yaml", ""),
        ("templates/peer/start.sh", ""),
    ];
    for (path, below) in unread {
        project.write(&format!("{path}{below}"), "");
    }
    let said = project.fabkube("check").wrong().stdout;
    for (path, _) in unread {
        assert_contains!(said, &format!("does not read `{path}`"));
    }
    // Nothing replaces the environment's network.yml, or the last two.
    assert_count!(said, "error[FK1324]", 3);
    assert_count!(said, "warning[", unread.len() - 3);
}

#[test]
fn only_manifests_with_an_unknown_extension_are_reported() {
    const MANIFEST: &str = "# Ours.\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";

    let project = small();
    let reported = ["a.ymal", "b", "c.yaml.txt", "peer/d.yaml.tpl"];
    let backups = [
        "a.yaml~",
        "#a.yaml#",
        ".a.yaml.swp",
        "a.yaml.bak",
        "a.yaml.orig",
    ];
    for name in reported.iter().chain(&backups) {
        project.write(&format!("templates/{name}"), MANIFEST);
    }
    project.write("templates/README.md", &format!("For example:\n{MANIFEST}"));

    let said = project.stdout("check");
    for name in reported {
        assert_contains!(said, &format!("--> templates/{name}\n"));
    }
    assert_count!(said, "warning[FK1327]", reported.len());
}

#[test]
#[ignore = "needs git"]
fn ignored_files_that_a_clone_needs_are_reported_with_git() {
    let project = small();
    project.execute(Command::new("git").args(["init", "-q"]));
    project.write(".gitignore", "*.lock\n");
    assert_contains!(
        project.stderr("render"),
        "a clone needs\n  --> fabkube.lock"
    );
    for (rules, expected) in [
        ("channel-artifacts/", "mychannel.block"),
        ("*.pem", "ca.example.com-cert.pem"),
        ("values.yaml", "--> values.yaml"),
        ("configtx.yaml", "--> configtx.yaml"),
        ("*.lock\nchannel-artifacts/\ncrypto-config/", "no problems"),
        ("*", "no problems"),
        ("", "no problems"),
    ] {
        project.write(".gitignore", rules);
        assert_contains!(project.stdout("check"), expected);
    }
}
