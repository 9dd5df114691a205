//! Plays the jobs of a generated pipeline, as GitHub or GitLab would, against a bare repository.
//! The tests on the cluster use it too.

use serde::Deserialize;
use serde_yaml::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub struct Host {
    /// Has the repository `origin.git`, the jobs' clones, and stand-ins for programs in `bin`.
    pub folder: PathBuf,
    /// The program in the cache, under each version.
    pub program: PathBuf,
    /// The home folder in which `fabkube ci` has left CI's keys.
    pub home: PathBuf,
    /// The secrets of each environment, apart from its key.
    pub secrets: BTreeMap<String, String>,
    /// What each job gets.
    pub variables: BTreeMap<String, String>,
}

impl Host {
    /// Runs a job on a branch, in the clone of its last run. Any branch but `main` is a pull
    /// request. Returns the log, followed by the summary.
    pub fn run(&self, job: &str, branch: &str, digest: &str) -> Result<String, String> {
        let checkout = format!(
            "git init -q {job}; cd {job}; git config remote.origin.url ../origin.git
            git fetch -qf origin '+refs/heads/*:refs/remotes/origin/*'
            git checkout -qf --detach origin/{branch}; git clean -qffdx
            rm -rf ../temp; mkdir ../temp; : >../summary
            version=$(cat $(git ls-files '*.fabkube-version'))
            for cache in ../temp .cache; do
              mkdir -p $cache/fabkube/$version/bin; ln -s '{}' $cache/fabkube/$version/bin/fabkube
            done",
            self.program.display()
        );
        self.bash(&self.folder, &checkout, &BTreeMap::new())?;

        let clone = self.folder.join(job);
        let mut log = String::new();
        for (script, variables) in self.steps(&clone, job, branch, digest) {
            let result = self.bash(&clone, &script, &variables);
            log += result.as_ref().unwrap_or_else(|output| output);
            log += &fs::read_to_string(self.folder.join("summary")).unwrap();
            result.map_err(|_| log.clone())?;
        }
        Ok(log)
    }

    /// The scripts of a job, each with its variables.
    fn steps(
        &self,
        clone: &Path,
        job: &str,
        branch: &str,
        digest: &str,
    ) -> Vec<(String, BTreeMap<String, String>)> {
        let github = fs::read_to_string(clone.join(".github/workflows/fabkube.yml"));
        let is_github = github.is_ok();
        let text = github
            .or_else(|_| fs::read_to_string(clone.join(".gitlab-ci.yml")))
            .unwrap();
        let documents = serde_yaml::Deserializer::from_str(&text);
        let pipeline = documents
            .map(|document| Value::deserialize(document).unwrap())
            .last()
            .unwrap();
        let job = if is_github {
            &pipeline["jobs"][job]
        } else {
            &pipeline[job]
        };
        let secrets = job["environment"]
            .as_str()
            .map(|name| self.secrets_of(name));
        let secrets = secrets.unwrap_or_default();
        let target = if branch == "main" { "" } else { "main" };
        let folder = self.folder.display();

        if !is_github {
            let variables = [
                ("CI_PROJECT_DIR", clone.display().to_string()),
                ("CI_REPOSITORY_URL", format!("{folder}/origin.git")),
                ("CI_SERVER_URL", folder.to_string()),
                ("CI_PROJECT_PATH", "origin".into()),
                ("CI_MERGE_REQUEST_TARGET_BRANCH_NAME", target.into()),
                ("TMPDIR", format!("{folder}/temp")),
                ("DIGEST", digest.into()),
            ];
            let mut variables: BTreeMap<_, _> =
                variables.map(|(name, value)| (name.into(), value)).into();
            variables.extend(secrets);
            let lines = job["script"].as_sequence().unwrap().iter();
            return lines
                .map(|line| (line.as_str().unwrap().into(), variables.clone()))
                .collect();
        }

        let mut steps = Vec::new();
        for step in job["steps"].as_sequence().unwrap() {
            let Some(script) = step["run"]
                .as_str()
                .filter(|_| step["if"].is_null() || !target.is_empty())
            else {
                continue;
            };
            let mut variables = BTreeMap::from([
                ("RUNNER_TEMP".into(), format!("{folder}/temp")),
                ("GITHUB_STEP_SUMMARY".into(), format!("{folder}/summary")),
                ("GITHUB_BASE_REF".into(), target.into()),
            ]);
            for (name, value) in step["env"].as_mapping().into_iter().flatten() {
                let expression = value.as_str().unwrap().trim_matches(['$', '{', '}', ' ']);
                let value = match expression.split_once('.').unwrap() {
                    ("secrets", name) => secrets.get(name).cloned(),
                    ("vars", name) => self.variables.get(name).cloned(),
                    ("inputs", "digest") => Some(digest.into()),
                    _ => None,
                };
                variables.insert(name.as_str().unwrap().into(), value.unwrap_or_default());
            }
            steps.push((script.into(), variables));
        }
        steps
    }

    fn secrets_of(&self, environment: &str) -> BTreeMap<String, String> {
        let files = fs::read_dir(self.home.join(".fabkube"))
            .unwrap()
            .map(Result::unwrap);
        let newest = files
            .filter(|file| {
                file.file_name()
                    .to_str()
                    .unwrap()
                    .starts_with(&format!("{environment}-"))
            })
            .max_by_key(|file| file.metadata().unwrap().modified().unwrap());
        let mut secrets = self.secrets.clone();
        let key = fs::read_to_string(newest.unwrap().path()).unwrap();
        secrets.insert("FABKUBE_IDENTITY".into(), key);
        secrets
    }

    /// Runs a script with plain bash, and without the variables of the test.
    fn bash(
        &self,
        dir: &Path,
        script: &str,
        variables: &BTreeMap<String, String>,
    ) -> Result<String, String> {
        let path = format!(
            "{}/bin:{}",
            self.folder.display(),
            std::env::var("PATH").unwrap()
        );
        let output = Command::new("bash")
            .args(["-c", &format!("exec 2>&1\n{script}")])
            .current_dir(dir)
            .env_clear()
            .envs([("PATH", &*path), ("CI", "true")])
            .env("HOME", self.folder.join("temp"))
            .envs(&self.variables)
            .envs(variables)
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        if output.status.success() {
            Ok(text)
        } else {
            Err(text)
        }
    }
}
