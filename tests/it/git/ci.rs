//! Committed manifests and the workflow of docs/getting-started/ci.md, with real git.

use crate::crypto::seal::run_as;
use crate::support::{Project, Ran, program, read, root, write_program};
use std::process::Command;

const REDACT: &str = "render --output-dir manifests --secrets redact";

/// Runs a script as GitHub does with `shell: bash`. Programs in the project's `.bin` come first.
pub(super) fn shell(project: &Project, script: &str) -> Command {
    let path = format!(
        "{}:{}:{}",
        project.join(".bin").display(),
        program().parent().unwrap().display(),
        std::env::var("PATH").unwrap()
    );
    let mut command = Command::new("bash");
    command
        .args(["-eo", "pipefail", "-c", script])
        .current_dir(project.path());
    command
        .env_clear()
        .envs(project.clock())
        .env("PATH", path)
        .env("HOME", project.path());
    command
}

pub(super) fn run(project: &Project, script: &str) -> Ran {
    Ran::new(shell(project, script).output().unwrap())
}

pub(super) fn repository() -> Project {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1");
    run(
        &project,
        "git init -b main; git config user.name A; git config user.email a@example.com",
    )
    .ok();
    project
}

/// Commits everything, and returns the names of all tracked files.
pub(super) fn commit(project: &Project) -> String {
    run(
        project,
        "git add -A; git commit -q --allow-empty -m edit; git ls-files",
    )
    .ok()
    .stdout
}

fn clone(project: &Project) -> Project {
    let clone = Project::empty();
    run(&clone, &format!("git clone {} .", project.path().display())).ok();
    clone
}

#[test]
#[ignore = "needs git"]
fn reviews_collapse_only_certificates_and_sealed_keys_with_git() {
    let project = repository();
    for (file, is_collapsed) in [
        (
            "crypto-config/peerOrganizations/a/peers/b/tls/server.crt",
            true,
        ),
        (
            "crypto-config/peerOrganizations/a/users/b/msp/signcerts/b.pem",
            true,
        ),
        ("crypto-config/sealed/backup.key.1-2.age", true),
        (
            "crypto-config/sealed/peerOrganizations/a/ca/priv_sk.1-2.age",
            true,
        ),
        (
            "crypto-config/peerOrganizations/a/msp/cacerts/ca.pem",
            false,
        ),
        ("crypto-config/peerOrganizations/a/msp/crls/crl.pem", false),
        ("crypto-config/peerOrganizations/a/ca/ca.pem", false),
        ("crypto-config/peerOrganizations/a/tlsca/ca.pem", false),
        (
            "crypto-config/peerOrganizations/a/users/b/tls/ca.crt",
            false,
        ),
        ("crypto-config/backup.pub", false),
        ("crypto-config.yaml", false),
        ("fabkube.lock", false),
    ] {
        for folder in ["", "environments/prod/"] {
            let script = format!("git check-attr linguist-generated {folder}{file}");
            let answer = run(&project, &script).ok().stdout;
            assert_eq!(answer.ends_with(": set\n"), is_collapsed, "{answer}");
        }
    }
}

#[test]
#[ignore = "needs git"]
fn real_secrets_are_never_committed_with_git() {
    let real = "render --output-dir manifests";
    let project = repository();
    commit(&project);
    run(&project, "git switch -c other").ok();
    project.ok(real);
    assert_lacks!(commit(&project), ".secret.yaml");
    run(&project, "git switch main").ok();
    assert_lacks!(commit(&project), ".secret.yaml");
    run(&project, "git switch other").ok();

    // The other Secrets are still real.
    project.refusal(&format!("{REDACT} -s Secret/org1-peer0-tls"));
    assert_lacks!(commit(&project), "org2-peer0-tls.secret.yaml");

    project.remove("manifests");
    project.ok(REDACT);
    assert_contains!(commit(&project), "org2-peer0-tls.secret.yaml");
    let before = project.tree("manifests");
    assert_contains!(project.refusal(real), "FK1022");
    assert_eq!(project.tree("manifests"), before);
}

pub(super) fn age_key(name: &str) -> String {
    read(&root().join("tests/fixtures/age").join(name))
}

/// The block of docs/getting-started/ci.md whose first line ends with `file`.
pub(super) fn pipeline(file: &str) -> fabkube_yaml::Value {
    let page = read(&root().join("docs/getting-started/ci.md"));
    let (_, rest) = page.split_once(&format!("{file}\n")).unwrap();
    serde_yaml::from_str(rest.split_once("```").unwrap().0).unwrap()
}

/// Runs the `run` steps of a job in docs/getting-started/ci.md, until one fails. Returns the last
/// that ran.
fn run_job(clone: &Project, job: &str) -> Ran {
    let workflow = pipeline("workflows/fabric.yml");
    assert_eq!(workflow["defaults"]["run"]["shell"], "bash");
    let commit = run(clone, "git rev-parse HEAD").ok().stdout;
    write_program(
        &clone.join(".bin/docker"),
        "#!/bin/sh\necho \"$@\" >>.login\ncat >>.login\n",
    );

    let mut last = None;
    for step in workflow["jobs"][job]["steps"].as_sequence().unwrap() {
        let Some(script) = step["run"].as_str() else {
            continue;
        };
        if step["name"] == "Install fabkube" {
            continue;
        }
        let mut command = shell(clone, script);
        command
            .env("CI", "true")
            .env("GITHUB_JOB", job)
            .env("GITHUB_BASE_REF", "main")
            .env("GITHUB_STEP_SUMMARY", ".summary")
            .env("GITHUB_REF", "refs/heads/main")
            .env("GITHUB_SHA", commit.trim());
        for (name, value) in step["env"].as_mapping().into_iter().flatten() {
            let value = match value.as_str().unwrap() {
                // Only production has a registry, so that both cases run.
                "${{ vars.REGISTRY }}" if job == "prod" => "example.com".to_owned(),
                "${{ vars.REGISTRY }}" => String::new(),
                "${{ secrets.REGISTRY_USER }}" => "robot".to_owned(),
                "${{ secrets.REGISTRY_PASSWORD }}" => "secret".to_owned(),
                "${{ secrets.FABKUBE_IDENTITY }}" => age_key("ci.txt"),
                "${{ secrets.KUBECONFIG }}" => "{apiVersion: v1, kind: Config}".to_owned(),
                other => panic!("unknown value: {other}"),
            };
            command.env(name.as_str().unwrap(), value);
        }
        if last.insert(Ran::new(command.output().unwrap())).code != 0 {
            break;
        }
    }
    last.unwrap()
}

#[test]
#[ignore = "needs git"]
fn the_workflow_checks_and_unseals_two_environments_with_git() {
    let project = repository();
    for name in ["staging", "prod"] {
        let values = format!("namespaces: {{name: {name}, create: true}}\n");
        project.write(&format!("environments/{name}/values.yaml"), &values);
        project.ok(&format!("render -e {name}"));
        let (owner, deployer) = (age_key("owner.pub"), age_key("ci.pub"));
        project.ok(&format!(
            "crypto seal -e {name} --to {} --deployer {}",
            owner.trim(),
            deployer.trim()
        ));
        project.ok(&format!(
            "render -e {name} --output-dir manifests/{name} --secrets redact"
        ));
    }
    commit(&project);
    let first = clone(&project);
    run(&first, "git grep -l 'PRIVATE KEY'").wrong();
    run_job(&first, "check").ok();

    for name in ["staging", "prod"] {
        let deployer = clone(&project);
        // There is no cluster, so `apply` gets as far as the kubeconfig.
        assert_contains!(run_job(&deployer, name).stderr, "no cluster is configured");
        assert_eq!(deployer.join(".login").exists(), name == "prod");
        let render = format!("render -e {name} --frozen");
        let identity = age_key("ci.txt");
        assert_eq!(
            run_as(&deployer, &identity, &render).ok().stdout,
            project.stdout(&render)
        );
        assert_eq!(run(&deployer, "find . -name priv_sk").ok().stdout, "");
    }

    project.append("environments/prod/values.yaml", "commonLabels: {team: a}\n");
    commit(&project);
    let diff = run_job(&clone(&project), "check").wrong().stdout;
    assert_contains!(diff, "+++ manifests/prod/");
    assert_contains!(diff, "+    team: a\n");

    // Somebody runs the pipeline of the first commit again.
    run_job(&first, "prod").wrong();
    assert!(!first.join(".kube").exists());
}

#[test]
#[ignore = "needs git"]
fn a_clean_checkout_has_the_tag_of_each_clone_or_a_warning_with_git() {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1 --sample go");
    project.ok(REDACT);
    run(&project, "git init; chmod -R +x chaincode").ok();
    assert_lacks!(project.stderr(&format!("{REDACT} --check")), "FK1128");

    project.write("chaincode/notes.txt", "private");
    project.write(".git/info/exclude", "notes.txt\n");
    assert_contains!(project.refusal("render"), "`chaincode/notes.txt`");
    project.write("chaincode/.gitignore", "notes.txt\n");
    assert_lacks!(project.stdout("check"), "FK1128");

    let commit = "1".repeat(40);
    let submodule = format!(
        "mkdir chaincode/lib; git update-index --add --cacheinfo 160000,{commit},chaincode/lib"
    );
    run(&project, &submodule).ok();
    assert_contains!(project.stdout("check"), "submodule `chaincode/lib`");
}

/// The lines with which each pipeline installs fabkube, followed by a call of that program.
fn install_scripts() -> [String; 2] {
    let github = pipeline("workflows/fabric.yml");
    let github_lines = github["jobs"]["check"]["steps"][2]["run"].as_str().unwrap();
    let gitlab = pipeline("yaml .gitlab-ci.yml");
    let gitlab_lines = gitlab["default"]["before_script"][0].as_str().unwrap();
    let variables = "export FABKUBE_SOURCE=file://$PWD/source GITHUB_PATH=~/path TMPDIR=~";
    [
        format!("{variables}\n({github_lines}); \"$(tail -n 1 $GITHUB_PATH)/fabkube\""),
        format!("{variables}\n{gitlab_lines}test -f .fabkube-version; fabkube"),
    ]
}

#[test]
#[ignore = "needs curl and sha256sum"]
fn both_pipelines_install_only_an_intact_release_with_curl() {
    assert_contains!(
        read(&root().join(".github/workflows/release.yml")),
        "fabkube-${{ matrix.target }}-v${{ needs.version.outputs.version }}.tar.gz"
    );

    for script in install_scripts() {
        let project = Project::empty();
        write_program(&project.join("built/fabkube"), "#!/bin/sh\necho released\n");
        let release = "fabkube version >.fabkube-version; tag=$(<.fabkube-version)
            mkdir -p source/releases/download/$tag; cd source/releases/download/$tag
            tar -czf fabkube-$(uname -m)-unknown-linux-musl-$tag.tar.gz -C ~/built fabkube
            sha256sum *.tar.gz >SHA256SUMS";
        run(&project, release).ok();

        assert_contains!(run(&project, &script).ok().stdout, "released");
        for damage in [
            "printf '\\0' >>source/releases/*/*/*.tar.gz",
            ": >source/releases/*/*/SHA256SUMS",
        ] {
            run(&project, &format!("rm -rf fabkube .cache; {damage}")).ok();
            assert_lacks!(run(&project, &script).wrong().stdout, "released");
        }
    }
}

#[test]
#[ignore = "needs git"]
fn both_pipelines_compile_each_commit_only_once_with_git() {
    for script in install_scripts() {
        let project = Project::empty();
        let cargo = "#!/bin/bash\necho compiling; install -D program \"${!#}/bin/fabkube\"\n";
        write_program(&project.join(".bin/cargo"), cargo);
        let two_commits = "git init source; cd source
            for name in first second; do
              printf '#!/bin/sh\necho %s\n' $name >program
              git add program; git -c user.name=A -c user.email=a@example.com commit -m $name
            done";
        run(&project, two_commits).ok();

        for (revision, name) in [("HEAD~", "first"), ("HEAD", "second")] {
            let pin = format!("git -C source rev-parse --short=12 {revision} >.fabkube-version");
            run(&project, &pin).ok();
            assert_eq!(
                run(&project, &script).ok().stdout,
                format!("compiling\n{name}\n")
            );
            assert_eq!(run(&project, &script).ok().stdout, format!("{name}\n"));
        }

        project.write(".fabkube-version", "0123456789ab");
        let ran = run(&project, &script);
        assert!(ran.code != 0 && ran.stdout.is_empty(), "{ran:?}");
    }
}

#[test]
#[ignore = "needs git"]
fn a_pull_request_shows_its_diff_and_an_upgrade_passes_with_git() {
    let project = repository();
    project.ok("render");
    commit(&project);
    let gitlab = pipeline("yaml .gitlab-ci.yml");
    let gitlab_script = format!(
        "CI_MERGE_REQUEST_DIFF_BASE_SHA=origin/main\n{}",
        gitlab["diff"]["script"][0].as_str().unwrap()
    );

    let upgrade = "fabkube version >.fabkube-version; git add .fabkube-version";
    let smaller = "echo 'orderer: {storage: {size: 1Mi}}' >>values.yaml";
    let restart = "echo 'commonLabels: {team: a}' >>values.yaml";
    let own_script = "fabkube templates eject job/_main.sh; echo true >>templates/job/_main.sh";
    for (edit, verdict, code) in [
        (restart, "pipe", 0),
        (own_script, "unknown", 1),
        (smaller, "impossible", 1),
        (upgrade, "unknown", 0),
        (&format!("{upgrade}; {smaller}"), "impossible", 1),
    ] {
        // Pinning the version for the first time does not count as an upgrade.
        if edit == upgrade {
            project.write(".fabkube-version", "60c87f4c0\n");
            commit(&project);
        }
        let branch = clone(&project);
        run(&branch, edit).ok();
        assert_eq!(run_job(&branch, "diff").code, code, "{edit}");
        assert_contains!(
            branch.read(".summary"),
            &format!("### fabkube diff: {verdict}\n")
        );
        assert_eq!(run(&branch, &gitlab_script).code, code, "{edit}");
    }
}

#[test]
#[ignore = "needs git"]
fn the_guard_of_the_pipe_remembers_an_edit_that_was_not_deployed_with_git() {
    let page = read(&root().join("docs/getting-started/ci.md"));
    let (_, rest) = page.split_once("```bash\n").unwrap();
    let script = rest.split_once("```").unwrap().0;
    let project = repository();
    project.ok("render");
    commit(&project);
    run(&project, "git remote add origin .").ok();
    run(&project, script.lines().last().unwrap()).ok();
    let deploy = |edit: &str| {
        project.append("values.yaml", edit);
        commit(&project);
        let without_cluster = script.replace("fabkube status", ": status");
        run(
            &project,
            &format!("kubectl() {{ grep -c kind:; }}\n{without_cluster}"),
        )
    };

    deploy("commonLabels: {team: a}\n").ok();
    deploy("orderer: {storage: {size: 99Gi}}\n").wrong();
    deploy("commonAnnotations: {team: b}\n").wrong();
}
