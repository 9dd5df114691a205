//! `fabkube ci` and `fabkube env add`, and the jobs of the pipelines without a cluster.

use super::ci::run;
use super::host::Host;
use crate::crypto::seal::{fixture, public};
use crate::support::{Project, Ran, compare_with_file, program, read, root, write_program};
use std::collections::BTreeMap;
use std::process::Command;

pub(super) const SERVICES: [&str; 2] = ["github", "gitlab"];
const SOURCE: &str = "--source https://example.com/fabkube";

/// Stands in for `apply`: it logs what it gets, unseals, and runs the test's script `apply`.
const FABKUBE: &str = r#"#!/bin/bash
[[ $1 = apply ]] || exec "$PROGRAM" "$@"
echo "$* with $(<"$KUBECONFIG")"
"$PROGRAM" render --frozen -q $(grep -o -- '-e [a-z]*' <<<"$*") >/dev/null || exit
[[ ! -f $FOLDER/apply ]] || source "$FOLDER/apply"
"#;

/// A repository with its user's home folder, and the service that hosts it.
pub(super) struct Team {
    pub project: Project,
    home: Project,
    pub server: Project,
    pub host: Host,
}

impl Team {
    /// Runs `script` in a new repository, and pushes the result.
    pub(super) fn new(script: &str) -> Self {
        let [project, home, server] = [(); 3].map(|()| Project::empty());
        write_program(&server.join("fabkube"), FABKUBE);
        let path = |path: &std::path::Path| path.display().to_string();
        let mut variables = BTreeMap::from([
            ("PROGRAM".into(), path(program())),
            ("FOLDER".into(), path(server.path())),
        ]);
        variables.extend(project.clock().map(|(name, value)| (name.into(), value)));
        let secrets = [("KUBECONFIG_BASE64", "dG9rZW4="), ("PUSH_TOKEN", "token")];
        let host = Host {
            folder: server.path().into(),
            program: server.join("fabkube"),
            home: home.path().into(),
            secrets: secrets
                .map(|(name, value)| (name.into(), value.into()))
                .into(),
            variables,
        };
        let team = Self {
            project,
            home,
            server,
            host,
        };
        let origin = path(&team.server.join("origin.git"));
        // A debug build does not know the commit that `.fabkube-version` should have.
        team.sh(&format!(
            "git init -qb main --bare {origin}; git init -qb main; git remote add origin {origin}
            init() {{
              fabkube init --org Org1 --peers 1 --orderers 1
              echo 'network: {{name: trade}}' >values.yaml; echo 'allow: [FK1251]' >>values.yaml
            }}
            ci() {{ fabkube ci \"$@\" --to '{}' {SOURCE}; }}
            {script}",
            public("owner").trim()
        ))
        .ok();
        team.push("main", "");
        team
    }

    pub(super) fn with_environments(service: &str) -> Self {
        Self::new(&format!(
            "init; fabkube env add staging; fabkube env add prod; ci {service} staging prod"
        ))
    }

    /// Runs a script as the owner of the keys.
    pub(super) fn sh(&self, script: &str) -> Ran {
        let variables = format!(
            "export HOME={} FABKUBE_IDENTITY={} GIT_{{AUTHOR,COMMITTER}}_NAME=A EMAIL=a@example.com",
            self.home.path().display(),
            fixture("owner.txt")
        );
        run(&self.project, &format!("{variables}\n{script}"))
    }

    /// Commits the result of a script, and pushes it to a branch.
    pub(super) fn push(&self, branch: &str, script: &str) {
        self.sh(&format!("{script}\ngit add -A; git commit -qm Edit --allow-empty; git push -qf origin HEAD:refs/heads/{branch}")).ok();
    }

    fn deploy(&self, name: &str) -> Result<String, String> {
        self.host.run(&format!("deploy-{name}"), "main", "")
    }
}

#[test]
#[ignore = "needs git"]
fn all_variants_are_golden_files_with_git() {
    for service in SERVICES {
        let file = if service == "github" {
            ".github/workflows/fabkube.yml"
        } else {
            ".gitlab-ci.yml"
        };
        let plain = Team::new(&format!("init; ci {service} 2>~/steps"));
        let full = Team::new(&format!(
            "mkdir net; cd net; init
            mkdir -p environments/eu.prod
            printf 'namespaces: {{name: fabric-eu}}\\ncertificates: {{lifetime: 90d}}\\n' >environments/eu.prod/values.yaml
            fabkube env add staging; ci {service} staging eu.prod --runner self-hosted 2>~/steps"
        ));
        for (name, team, folder) in [("plain", plain, ""), ("full", full, "net/")] {
            let golden = root().join(format!("tests/it/git/pipelines/{service}-{name}"));
            compare_with_file(&golden.with_extension("yml"), &team.project.read(file));
            let script = team.project.read(&format!("{folder}ci/fabkube.sh"));
            compare_with_file(&golden.with_extension("sh"), &script);
            let steps = team.sh(
                "sed -n '/^next/,$ p' ~/steps | sed -E \"s|$HOME|~|g; s/-[a-z0-9]{8}.key/.key/g\"",
            );
            compare_with_file(&golden.with_extension("txt"), &steps.ok().stdout);

            team.push("edit", "");
            team.host.run("check", "edit", "").unwrap();
            team.deploy(if folder.is_empty() {
                "production"
            } else {
                "staging"
            })
            .unwrap();
        }
    }
}

fn judge(program: &str, names: &[&str]) {
    let folder = root().join("tests/it/git/pipelines");
    Ran::new(
        Command::new(program)
            .args(names)
            .current_dir(folder)
            .output()
            .unwrap(),
    )
    .ok();
}

#[test]
#[ignore = "needs shellcheck"]
fn the_scripts_pass_with_shellcheck() {
    judge(
        "shellcheck",
        &[
            "github-plain.sh",
            "github-full.sh",
            "gitlab-plain.sh",
            "gitlab-full.sh",
        ],
    );
}

#[test]
#[ignore = "needs git"]
fn a_second_run_changes_nothing_and_keeps_an_edit_with_git() {
    let team = Team::with_environments("github");
    team.project.append("ci/before-deploy.sh", "echo mine\n");
    let before = team.project.tree("");
    assert_contains!(
        team.sh("fabkube ci").ok().stderr,
        "deployment-branch-policies"
    );
    let again = format!("fabkube ci --to '{}'", public("ssh").trim());
    team.sh("mv ~/.fabkube ~/saved").ok();
    assert_contains!(team.sh(&again).ok().stderr, "the pipeline is up to date");
    assert!(team.project.tree("") == before);

    for file in ["ci/fabkube.sh", ".github/workflows/fabkube.yml"] {
        team.project.append(file, "# mine\n");
        let before = team.project.tree("");
        assert_contains!(team.sh("fabkube ci --runner big").wrong().stderr, "FK1337");
        assert!(team.project.tree("") == before);
        team.sh(&format!("git restore {file}")).ok();
    }
}

#[test]
#[ignore = "needs git"]
fn a_removed_key_of_ci_is_replaced_and_opens_nothing_with_git() {
    let team = Team::with_environments("gitlab");
    team.sh(&format!(
        "fabkube crypto seal --add '{}'",
        public("ssh").trim()
    ))
    .ok();
    let steps = team
        .sh("fabkube crypto seal --remove only-for-tests")
        .ok()
        .stderr;
    let (first_steps, _) = steps.split_once("crypto renew").unwrap();
    assert_contains!(
        first_steps,
        "`fabkube crypto seal --remove ci-prod ci-staging`"
    );
    assert_contains!(first_steps, "`fabkube ci`");

    team.push("main", "fabkube crypto seal --remove ci-prod ci-staging");
    assert_contains!(team.deploy("prod").unwrap_err(), "FK0307");
    let steps = team.sh("fabkube ci").ok().stderr;
    assert_contains!(steps, "glab variable update FABKUBE_IDENTITY --scope prod");
    team.push("main", "");
    team.deploy("prod").unwrap();
}

#[test]
#[ignore = "needs git"]
fn a_deployment_gets_its_secrets_and_leaves_none_with_git() {
    for service in SERVICES {
        let team = Team::with_environments(service);
        team.push(
            "main",
            "echo 'echo \"hook of $name${FABKUBE_IDENTITY:-}.\"' >>ci/before-deploy.sh",
        );
        let log = team.host.run("deploy-prod", "main", "abc").unwrap();
        assert_contains!(log, "hook of prod.");
        assert_contains!(log, "apply --frozen --yes -e prod --confirm abc with token");
        assert_eq!(
            team.sh("git ls-remote origin main deployed-prod | cut -f 1 | uniq | wc -l")
                .ok()
                .stdout,
            "1\n"
        );
        run(
            &team.server,
            "grep -rlE 'PRIVATE KEY|AGE-SECRET|^token' deploy-prod temp",
        )
        .wrong();

        // A refused tag does not fail a good deployment, but an older commit is never deployed.
        team.push("old", "");
        team.push("main", "");
        write_program(
            &team.server.join("origin.git/hooks/pre-receive"),
            "#!/bin/sh\nexit 1\n",
        );
        assert_contains!(team.deploy("prod").unwrap(), "warning: cannot move the tag");
        assert_lacks!(
            team.host.run("deploy-prod", "old", "").unwrap_err(),
            "apply"
        );
    }
}

#[test]
#[ignore = "needs git"]
fn a_changed_lock_file_stops_deployments_until_the_printed_commands_are_merged_with_git() {
    for service in SERVICES {
        let team = Team::with_environments(service);
        team.push(
            "main",
            "fabkube crypto renew -e prod --new-key --ca ca.org1.example.com
            rm -r environments/prod/crypto-config/sealed
            fabkube ci --to $(cat $(dirname $FABKUBE_IDENTITY)/owner.pub)",
        );
        team.host.run("check", "main", "").unwrap();
        let finish = "sed -i '/^replacing:/,/^[a-z]/ {/^replacing:/d; /^ /d}' environments/prod/fabkube.lock";
        team.server.write("apply", finish);
        let log = team.deploy("prod").unwrap();
        team.server.remove("apply");
        team.push("main", "");
        assert_lacks!(team.deploy("prod").unwrap_err(), "apply --frozen");
        team.deploy("staging").unwrap();

        let commands = log.split_once("no further deployment:\n").unwrap().1;
        team.sh(commands.split_once("If you").unwrap().0).ok();
        team.host.run("check", "close-prod", "").unwrap();
        team.push("main", "fabkube check --deny-warnings");
        team.deploy("prod").unwrap();
        assert_lacks!(team.sh("git ls-remote origin").ok().stdout, "closing-prod");
    }
}

#[test]
#[ignore = "needs git"]
fn a_pull_request_shows_all_that_its_merge_deploys_with_git() {
    for service in SERVICES {
        let team = Team::with_environments(service);
        let review = |script: &str| {
            team.push("edit", &format!("git switch -q --detach main\n{script}"));
            team.sh("git switch -q main").ok();
            team.host.run("check", "edit", "")
        };
        let timeout = "sed -i 's/BatchTimeout: .*/BatchTimeout: 1s/' configtx.yaml";
        assert_contains!(review(timeout).unwrap_err(), "fabkube generate");
        let timeout = format!("{timeout}; fabkube generate");
        assert_contains!(review(&timeout).unwrap(), "prod has not been deployed");

        team.deploy("prod").unwrap();
        team.push(
            "main",
            "echo 'peer: {storage: {size: 99Gi}}' >>values.yaml; fabkube generate",
        );
        let log = review(&timeout);
        assert_contains!(log.as_ref().unwrap(), "BatchTimeout");
        assert_contains!(log.unwrap(), "99Gi");

        // A volume cannot shrink, unless it has never grown.
        team.sh("git push -q origin main~:refs/tags/deployed-staging")
            .ok();
        review("git revert --no-commit HEAD").unwrap();
        team.deploy("staging").unwrap();
        assert_contains!(
            review("git revert --no-commit HEAD").unwrap_err(),
            "staging"
        );

        team.push("main", "echo 60c87f4c0 >.fabkube-version");
        assert_contains!(
            review("fabkube version >.fabkube-version").unwrap(),
            "another `.fabkube-version`"
        );
    }
}

#[test]
#[ignore = "needs git"]
fn a_moved_network_has_the_verdict_none_and_opens_in_a_clone_with_git() {
    let team = Team::new("init; ci github");
    assert_contains!(team.sh("fabkube env add prod").wrong().stderr, "--move");
    team.project.remove_private_keys("crypto-config");
    team.project.refusal("env add staging --move");
    team.push("main", "fabkube env add staging --move");
    assert_contains!(
        team.sh("fabkube diff HEAD~ -o json").ok().stdout,
        r#""verdict": "none""#
    );
    assert_eq!(
        team.sh("git ls-files manifests | cut -d / -f 2 | uniq")
            .ok()
            .stdout,
        "staging\n"
    );

    team.sh("git clean -qfdx; fabkube render --frozen; fabkube check --deny-warnings")
        .ok();
    assert_contains!(team.sh("fabkube env add prod").ok().stderr, "not sealed");
    team.sh("fabkube env add prod").wrong();
    team.sh("fabkube env add ../prod").wrong();
}

#[test]
#[ignore = "needs git"]
fn a_move_seals_nothing_for_a_planted_list_with_git() {
    let team = Team::new("init; fabkube generate");
    let list = format!("owner {} outsider\n", public("ci").trim());
    team.push(
        "main",
        &format!("mkdir crypto-config/sealed; printf '{list}' >crypto-config/sealed/recipients"),
    );
    assert_contains!(
        team.sh("fabkube env add staging --move").wrong().stderr,
        "are not confirmed"
    );
    assert_eq!(team.sh("find . -name '*.age'").ok().stdout, "");
}

/// The function that installs fabkube for each service, followed by a call of that program.
fn install_scripts() -> [String; 2] {
    SERVICES.map(|service| {
        let script = read(&root().join(format!("tests/it/git/pipelines/{service}-plain.sh")))
            .replace("https://example.com/fabkube", "file://$HOME/source")
            .replace("cd \"$(dirname \"$0\")/..\"", "")
            .replace("\n\"$@\"\n", "\ninstall_fabkube 2>&1; fabkube");
        format!("export RUNNER_TEMP=~ CI_PROJECT_DIR=~ CI_REPOSITORY_URL=. TMPDIR=~; git init -qb main\n{script}")
    })
}

#[test]
#[ignore = "needs curl, git and sha256sum"]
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
        assert!(
            ran.code != 0 && !ran.stdout.contains("compiling"),
            "{ran:?}"
        );
    }
}
