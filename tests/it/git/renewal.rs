//! The scheduled renewal of docs/getting-started/ci.md, with real git and a stand-in for `gh`.

use super::ci::{age_key, commit, pipeline, repository, run, shell};
use crate::support::{Project, Ran, read, root, write_program};

/// Logs its calls next to the repository, and remembers the open pull request.
const GH: &str = r#"#!/bin/bash
origin=$(git remote get-url origin)
echo "$2" >>"$origin/gh"
case $2 in
  list) cat "$origin/open" 2>/dev/null || true ;;
  create) echo url | tee "$origin/open" ;;
esac
"#;

/// A project whose two environments are deployed, and the bare repository of its CI service.
struct Hosted {
    project: Project,
    origin: Project,
}

impl Hosted {
    /// Staging's certificates are due after 20 days, and those of production after 60.
    fn new() -> Self {
        let project = repository();
        let page = read(&root().join("docs/getting-started/ci.md"));
        let (_, rest) = page.split_once("```bash renew.sh\n").unwrap();
        project.write("renew.sh", rest.split_once("```").unwrap().0);
        for (name, days) in [("staging", 30), ("prod", 90)] {
            let values = format!(
                "namespaces: {{name: fabric-{name}}}\ncertificates: {{lifetime: {days}d}}\n"
            );
            project.write(&format!("environments/{name}/values.yaml"), &values);
            project.ok(&format!("render -e {name}"));
            project.ok(&format!(
                "crypto seal -e {name} --to {}",
                age_key("ci.pub").trim()
            ));
            project.ok(&format!(
                "render -e {name} --output-dir manifests/{name} --secrets redact"
            ));
        }
        commit(&project);

        let origin = Project::empty();
        let clone = format!(
            "git clone --bare {} .; git config receive.advertisePushOptions true",
            project.path().display()
        );
        run(&origin, &clone).ok();
        let hook = "#!/bin/bash\nprintf '%s\\n' ${!GIT_PUSH_OPTION_*} | while read -r name; do echo \"${!name}\"; done >options\n";
        write_program(&origin.join("hooks/post-receive"), hook);
        let hosted = Self { project, origin };
        hosted.deploy();
        hosted
    }

    fn git(&self, arguments: &str) -> String {
        run(&self.origin, &format!("git {arguments}")).ok().stdout
    }

    fn deploy(&self) {
        self.git("tag --force deployed-staging main");
        self.git("tag --force deployed-prod main");
    }

    /// Runs the last step of GitHub's job `renewal` in a new clone, some days from now.
    fn run_job(&self, day: i64, variables: &[(&str, &str)]) -> Ran {
        let clone = Project::empty();
        run(
            &clone,
            &format!("git clone {} .", self.origin.path().display()),
        )
        .ok();
        write_program(&clone.join(".bin/gh"), GH);

        let workflow = pipeline("workflows/fabric.yml");
        let steps = workflow["jobs"]["renewal"]["steps"].as_sequence().unwrap();
        let step = steps.last().unwrap();
        let mut command = shell(&clone, step["run"].as_str().unwrap());
        for (name, value) in step["env"].as_mapping().unwrap() {
            if value.as_str().unwrap().contains("secrets.IDENTITY") {
                command.env(name.as_str().unwrap(), age_key("ci.txt"));
            }
        }
        let start = self.project.clock().map_or_else(
            || time::OffsetDateTime::now_utc().unix_timestamp(),
            |(_, seconds)| seconds.parse().unwrap(),
        );
        command
            .env("FABKUBE_TEST_TIME", (start + day * 86_400).to_string())
            .env("CI", "true")
            .envs(variables.iter().copied());
        Ran::new(command.output().unwrap())
    }
}

#[test]
#[ignore = "needs git"]
fn the_job_keeps_one_pull_request_and_notices_when_it_stalls_with_git() {
    let hosted = Hosted::new();
    hosted.run_job(19, &[]).ok();
    assert_lacks!(hosted.git("branch"), "renew");

    hosted.run_job(20, &[]).ok();
    let proposal = hosted.git("rev-parse renew-certificates");
    let files = hosted.git("diff --name-only main renew-certificates");
    assert_contains!(files, "manifests/staging/");
    for part in ["prod", "priv_sk", ".key", "sealed", "fabkube.lock"] {
        assert_lacks!(files, part);
    }

    // A pull request that was closed, or that could not be created, is opened again.
    hosted.origin.remove("open");
    hosted.run_job(21, &[]).ok();
    assert_contains!(hosted.run_job(26, &[]).wrong().stderr, "merge the branch");
    assert_eq!(hosted.git("rev-parse renew-certificates"), proposal);

    // Another merge makes the pull request stale.
    commit(&hosted.project);
    hosted.git(&format!(
        "fetch {} main:main",
        hosted.project.path().display()
    ));
    hosted.run_job(26, &[]).ok();
    assert_eq!(
        hosted.git("rev-parse renew-certificates^"),
        hosted.git("rev-parse main")
    );
    assert_eq!(hosted.origin.read("gh").matches("create").count(), 2);

    // The job does not keep a branch to which somebody has added a file.
    let clone = Project::empty();
    let origin = hosted.origin.path().display();
    let amend = format!(
        "git clone -b renew-certificates {origin} .; touch other; git add other
         git -c user.name=a -c user.email=a@a commit --amend --no-edit; git push --force"
    );
    run(&clone, &amend).ok();
    hosted.run_job(26, &[]).ok();
    assert_lacks!(
        hosted.git("ls-tree --name-only renew-certificates"),
        "other"
    );

    hosted.git("update-ref refs/heads/main renew-certificates");
    assert_contains!(hosted.run_job(27, &[]).wrong().stderr, "not been deployed");
    hosted.deploy();
    hosted.run_job(27, &[]).ok();
}

#[test]
#[ignore = "needs git"]
fn the_job_opens_its_pull_request_before_it_fails_for_a_ca_with_git() {
    let hosted = Hosted::new();
    assert_contains!(hosted.run_job(3300, &[]).wrong().stderr, "FK1260");
    assert_contains!(hosted.origin.read("gh"), "create");
}

#[test]
#[ignore = "needs git and jq"]
fn only_a_pure_renewal_is_merged_automatically_with_jq() {
    let hosted = Hosted::new();
    let auto_merge = ("AUTO_MERGE", "true");
    hosted.run_job(20, &[auto_merge]).ok();
    assert_eq!(hosted.origin.read("gh"), "list\ncreate\nmerge\n");

    hosted.git("branch -D renew-certificates");
    hosted
        .run_job(20, &[auto_merge, ("GITLAB_CI", "true")])
        .ok();
    assert_contains!(hosted.origin.read("options"), "merge_request.auto_merge");

    // With this lifetime, the new certificates of production end before the old ones.
    let project = &hosted.project;
    project.replace("environments/prod/values.yaml", "90d", "9d");
    commit(project);
    hosted.git(&format!("fetch {} main:main", project.path().display()));
    hosted
        .run_job(60, &[auto_merge, ("GITLAB_CI", "true")])
        .ok();
    assert_contains!(hosted.origin.read("options"), "merge_request.create");
    assert_lacks!(hosted.origin.read("options"), "auto_merge");
}
