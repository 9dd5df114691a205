//! Two people do random things in their clones.

use super::{
    CHECK, NEW_KEYS, OWN_RULES, assert_keys_are_ignored, clone, commit, git, keys, repository,
    seal, try_git, unseal,
};
use crate::support::{Project, Ran};
use fabkube_project::test_sampling;
use fastrand::Rng;
use std::collections::BTreeSet;

const STEPS: usize = 10;

/// A command may refuse what a careless merge has left, but must not break.
fn succeeds(what: &str, ran: &Ran) -> bool {
    let error = ran
        .stderr
        .lines()
        .chain(ran.stdout.lines())
        .find(|line| line.starts_with("error"));
    eprintln!("  {what}: {}", error.unwrap_or("ok"));
    assert!(matches!(ran.code, 0 | 1), "{}", ran.stderr);
    ran.code == 0
}

struct Person {
    project: Project,
    /// All that have ever been in this clone.
    keys: BTreeSet<Vec<u8>>,
    /// The commits that have rendered here.
    rendered: Vec<String>,
}

impl Person {
    fn check_keys(&mut self) {
        assert_keys_are_ignored(&self.project);
        let now = keys(&self.project);
        assert!(now.is_superset(&self.keys), "a private key is lost");
        self.keys = now;
    }

    fn git(&mut self, line: &str) -> bool {
        let code = try_git(&self.project, line).code;
        eprintln!("  git {line}: {code}");
        self.check_keys();
        code == 0
    }

    /// Runs a command, and unseals if keys are missing.
    fn fabkube(&mut self, line: &str) -> bool {
        let mut ran = self.project.fabkube(line);
        if ["FK0307", "FK0308", "FK0330"]
            .iter()
            .any(|code| ran.stderr.contains(code))
        {
            succeeds("unseal", &unseal(&self.project, "owner.txt"));
            ran = self.project.fabkube(line);
        }
        self.check_keys();
        succeeds(line, &ran)
    }

    fn edit(&mut self, rng: &mut Rng) {
        let number = rng.usize(..3) + 1;
        let replace = |file: &str, start: &str, rest: String| {
            eprintln!("  edit {start}{rest}");
            let text = self.project.read(file);
            let line = text[text.find(start).unwrap()..].lines().next().unwrap();
            self.project.replace(file, line, &format!("{start}{rest}"));
        };
        match rng.usize(..9) {
            0..=2 => {
                let start = rng.choice(["Template: ", "Template: ", "Users: "]).unwrap();
                replace("crypto-config.yaml", start, format!("{{Count: {number}}}"));
            }
            3 => replace("configtx.yaml", "BatchTimeout: ", format!("{number}s")),
            4 => {
                let channel = format!(
                    "    - {{name: c{}, profile: mychannel}}\n",
                    rng.usize(..999)
                );
                eprint!("  add{channel}");
                self.project.append("network.yaml", &channel);
            }
            _ => {
                self.fabkube(
                    rng.choice([
                        NEW_KEYS,
                        NEW_KEYS,
                        "crypto renew --new-key --node org1-peer0",
                        "crypto renew --new-key --node org1-peer0",
                        "crypto renew --new-key --node User1@org1.example.com",
                        "crypto renew --new-key --ca ca.org1.example.com",
                        "crypto renew --node org1-peer0",
                        "crypto revoke User1@org1.example.com",
                    ])
                    .unwrap(),
                );
            }
        }
    }

    /// Renders, seals and commits, but sometimes forgets one of the first two.
    fn save(&mut self, rng: &mut Rng) {
        let has_rendered = rng.usize(..10) > 0 && self.fabkube("render");
        if rng.usize(..6) > 0 {
            let deployer = rng.choice(["ci", "ci", "ssh"]).unwrap();
            succeeds(
                &format!("seal for {deployer}"),
                &seal(&self.project, deployer),
            );
            self.check_keys();
        }
        commit(&self.project);
        if has_rendered {
            self.rendered.push(git(&self.project, "rev-parse HEAD"));
        }
    }

    /// Conflicts go to one side or to `render`, and what remains of them is committed as it is.
    fn combine(&mut self, rng: &mut Rng) {
        let other = rng
            .choice(["main", "topic", "other/main", "other/topic"])
            .unwrap();
        let side = rng
            .choice(["ours", "theirs", "patience", "patience"])
            .unwrap();
        let verb = rng
            .choice([
                "merge",
                "merge",
                "merge --squash",
                "rebase",
                "cherry-pick",
                "revert",
            ])
            .unwrap();
        git(&self.project, "fetch -q other");
        if !self.git(&format!("{verb} -X {side} {other}")) && verb == "rebase" {
            self.git("rebase --abort");
        }
        // Nobody reverts the first commit.
        if ["crypto-config", "configtx", "network", "values"]
            .iter()
            .any(|name| !self.project.join(format!("{name}.yaml")).exists())
        {
            self.git("checkout start -- .");
        }
        if side == "patience" {
            self.git("checkout --ours -- crypto-config.yaml configtx.yaml network.yaml");
            if self.fabkube("render") {
                self.project.ok("render --frozen");
            }
        }
        commit(&self.project);
        review(&self.project);
    }

    fn step(&mut self, rng: &mut Rng) {
        if rng.bool() {
            self.git(rng.choice(["switch main", "switch topic"]).unwrap());
        }
        match rng.usize(..10) {
            0..=4 => {
                self.edit(rng);
                self.save(rng);
            }
            5..=7 => self.combine(rng),
            8 => {
                self.edit(rng);
                self.fabkube("render --secrets only --output-dir secrets");
                self.git(rng.choice(["stash -u", "reset --hard"]).unwrap());
                self.git(rng.choice(["clean -fd", "stash apply"]).unwrap());
                self.git("reset");
                self.save(rng);
            }
            _ => {
                self.git("switch -d start");
                self.git("clean -fd");
                self.git(
                    rng.choice(["switch main", "switch -C topic main~"])
                        .unwrap(),
                );
            }
        }
    }
}

/// If the check passes in a fresh clone, one of the deployers can deploy.
fn review(project: &Project) {
    let fresh = clone(project);
    if !fresh.join("crypto-config/sealed").exists() || !succeeds(CHECK, &fresh.fabkube(CHECK)) {
        return;
    }
    if unseal(&fresh, "ci.txt").code != 0 {
        fresh.remove_private_keys("crypto-config");
        unseal(&fresh, "ssh").ok();
    }
    fresh.ok("render --frozen");
}

fn play(seed: u64) {
    eprintln!("history {seed}");
    let rng = &mut Rng::with_seed(seed);
    let person = |project: Project| {
        git(&project, "branch topic");
        Person {
            keys: keys(&project),
            rendered: Vec::new(),
            project,
        }
    };
    let first = repository();
    if rng.bool() {
        first.write("crypto-config/.gitignore", OWN_RULES);
    }
    // Some histories generate or seal their first keys on several branches.
    if rng.usize(..8) > 0 {
        first.ok("render");
        if rng.usize(..8) > 0 {
            seal(&first, "ci").ok();
        }
    }
    commit(&first);
    let second = clone(&first);
    for (local, other) in [(&first, &second), (&second, &first)] {
        git(
            local,
            &format!("remote add other {}", other.path().display()),
        );
    }
    let mut people = [first, second].map(person);
    for _ in 0..STEPS {
        let index = rng.usize(..2);
        eprintln!(" person {index}");
        people[index].step(rng);
    }
    for person in &mut people {
        review(&person.project);
        // What has rendered on a machine does so again, without `unseal`.
        for commit in std::mem::take(&mut person.rendered) {
            assert!(person.git(&format!("switch -d {}", commit.trim())));
            person.project.ok("render --frozen");
        }
        assert!(person.git("switch -d start"));
    }
}

#[test]
#[ignore = "needs git"]
fn random_histories_do_no_harm_with_git() {
    let failed: Vec<_> = test_sampling::seeds(3)
        .filter(|seed| std::panic::catch_unwind(|| play(*seed)).is_err())
        .collect();
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}
