//! Files that git ignores or tracks by mistake, also on machines where git does not answer.

use super::{CHECK, ORG, clone, commit, git, repository};
use crate::support::{Project, Ran, words};
use fabkube_fs::{Dir, UserPath};
use fabkube_project::sources::{Filter, SourceFolder};
use indoc::indoc;

const REVIEW: &str = "render --output-dir manifests --secrets redact";
const REAL: &str = "render --output-dir manifests";

const NO_GIT: (&str, &str) = ("PATH", "/nowhere");
const OTHER_OWNER: (&str, &str) = ("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
const OTHER_INDEX: (&str, &str) = ("GIT_INDEX_FILE", "/nowhere");

fn run_with(project: &Project, variable: (&str, &str), line: &str) -> Ran {
    let mut command = project.command();
    command.args(words(line));
    command.envs([variable, ("GIT_CONFIG_GLOBAL", "/dev/null")]);
    Ran::new(command.output().unwrap())
}

fn reviewed() -> Project {
    let project = repository();
    project.ok(REVIEW);
    commit(&project);
    project
}

#[test]
#[ignore = "needs git"]
fn a_clone_has_the_same_image_and_package_with_git() {
    for runtime in ["ccaas", "dind"] {
        let project = repository();
        project.write(
            "network.yaml",
            indoc! {"
                network:
                  channels: [{name: mychannel}]
                  chaincodes:
                    - {name: cc, path: cc, language: node, channels: [{name: mychannel}]}
            "},
        );
        project.write(".gitignore", ".env\n");
        project.write("cc/package.json", "{}");
        project.write("cc/.env", "TOKEN=private");
        let render = format!("{REVIEW} --set chaincode.runtime={runtime}");
        project.ok(&render);
        commit(&project);
        clone(&project).ok(&format!("{render} --check"));

        git(&project, "add -f cc/.env");
        let warning = project.stderr(&render);
        assert_contains!(warning, "help: run `git rm --cached FILE`");
        git(&project, "rm --cached cc/.env");

        project.write(".gitignore", ".env\nlib\n");
        project.write("cc/lib/index.js", "");
        git(&project, "add -f cc/lib");
        project.write("cc/lib/id.p12", "");
        assert_lacks!(project.stderr(&render), "`!lib`");
        project.remove("cc/lib/id.p12");
        assert_contains!(project.stderr(&render), "`!lib` and then `lib/**/.*`");
        project.write("cc/.dockerignore", "!lib\nlib/**/.*\n");
        assert_lacks!(project.stderr(&render), "FK1076");
    }
}

#[test]
#[ignore = "needs git"]
fn real_secrets_never_replace_tracked_files_with_git() {
    let project = reviewed();
    for variable in [NO_GIT, OTHER_OWNER, OTHER_INDEX] {
        assert_contains!(
            run_with(&project, variable, REAL).wrong().stderr,
            "git tracks"
        );
    }
    run_with(&project, NO_GIT, "render --output-dir real").ok();

    // Only git can read this index.
    git(&project, "update-index --split-index");
    assert_contains!(run_with(&project, NO_GIT, REAL).wrong().stderr, "FK1022");
    let said = run_with(&project, NO_GIT, "check").ok().stdout;
    assert_count!(said, "warning[FK1075]", 1);
}

#[test]
#[ignore = "needs git"]
fn check_says_the_same_without_and_with_git() {
    let project = reviewed();
    // Rules do not apply to tracked files.
    project.write(".gitignore", "*.lock\n");
    run_with(&project, NO_GIT, CHECK).ok();

    git(&project, "rm --cached fabkube.lock");
    project.write(&format!("{ORG}/.gitignore"), "!priv_sk\n");
    let said = run_with(&project, NO_GIT, "check").ok().stdout;
    assert_contains!(said, "FK0604");
    assert_contains!(said, "FK1051");
    assert_eq!(said, project.stdout("check"));
}

#[test]
#[ignore = "needs git"]
fn a_file_whose_checkout_would_delete_a_key_is_reported_with_git() {
    let stranger = clone(&reviewed());
    let keystore = "peers/peer0.org1.example.com/msp/keystore";
    for place in ["ca/priv_sk", "ca/PRIV_SK", "ca/priv_sk/.gitkeep", keystore] {
        let file = format!("{ORG}/{place}");
        stranger.write(&file, "");
        git(&stranger, &format!("add -f {file}"));
        for ran in [stranger.fabkube(CHECK), run_with(&stranger, NO_GIT, CHECK)] {
            assert_contains!(ran.wrong().stdout, "FK0604");
        }
        git(&stranger, &format!("rm -f {file}"));
    }
    stranger.write(&format!("{ORG}/{keystore}/.gitkeep"), "");
    stranger.ok(CHECK);
}

#[test]
#[ignore = "needs git"]
fn a_tracked_secret_is_found_in_any_case_with_git() {
    let project = Project::sample_with_stores();
    project.write("Manifests/fabric/ORG1-peer0-tls.secret.yaml", "");
    git(&project, "init -q");
    git(&project, "add Manifests");
    for ran in [project.fabkube(REAL), run_with(&project, NO_GIT, REAL)] {
        assert_contains!(ran.wrong().stderr, "FK1022");
    }
}

#[test]
#[ignore = "needs git"]
fn an_ignored_project_follows_the_rules_above_it_only_if_it_is_tracked_with_git() {
    let home = Project::empty();
    home.write(".gitignore", "net/\n.env\n");
    home.write("net/cc/.env", "TOKEN=private");
    home.write("net/network.yaml", "");
    let named = |path| UserPath::without_project(home.join(path));
    let folder = SourceFolder {
        base_dir: named("net"),
        path: "cc".into(),
        ..SourceFolder::default()
    };
    let is_left_out = || {
        let dir = Dir::from_user_path(&named("net/cc")).unwrap();
        let mut filter = Filter::new(&dir, &folder).unwrap();
        filter.skips(".env".as_ref()).unwrap()
    };
    git(&home, "init -q");
    assert!(!is_left_out());
    git(&home, "add -f net/network.yaml");
    assert!(is_left_out());
}
