//! Each guard that needs the past, through each command, and after each way that an edit can take.

use crate::apply::{empty_except, run_in};
use crate::git::merges::git;
use crate::support::Project;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_project::lock::Lock;
use flate2::{Compression, write::GzEncoder};
use rayon::prelude::*;
use serde_json::json;
use std::io::Write;

const COMMANDS: [&str; 4] = ["check", "diff", "apply", "render"];
/// An edit of another branch that changes the lock file too.
const CHAINCODE: &str = "  chaincodes: [{name: assets, version: \"1.0\", image: \"assets:1.0\"}]\n";
const ALL: &str = "check diff apply render";
/// The lock file has recorded the edit, or has lost the earlier state.
const ONLY_DIFF: &str = "diff";

#[derive(Clone, Copy)]
struct Row {
    code: &'static str,
    /// Whether the blocks stay drafts, as with the pipe.
    is_draft: bool,
    /// The end of values.yaml in the deployed commit, and after the edit.
    values: [&'static str; 2],
    /// Texts that the deployed commit has in place of others, in crypto-config.yaml and configtx.yaml.
    replacements: &'static [(&'static str, &'static str)],
    /// The commands that report the code after the edit, after a render of it, and if a `git revert`
    /// makes it. The others cannot know.
    reported_by: [&'static str; 3],
}

const fn row(code: &'static str, values: [&'static str; 2], after_revert: &'static str) -> Row {
    Row {
        code,
        is_draft: false,
        values,
        replacements: &[],
        reported_by: [ALL, ALL, after_revert],
    }
}

const ADMIN: [&str; 2] = ["orgs: {Org1: {users: {bob: {role: admin}}}}", ""];
const USER: [&str; 2] = ["orgs: {Org1: {users: {carol: {}}}}", ""];
const NAME: [&str; 2] = ["network: {name: one}", "network: {name: two}"];
const EXCHANGE: [&str; 2] = [
    "orgs: {org1.example.com: {name: org2}, org2.example.com: {name: org1}}",
    "",
];
const DATABASES: Row = Row {
    replacements: &[
        ("Template: {Count: 1}", "Template: {Start: 1, Count: 1}"),
        ("peer0.", "peer1."),
    ],
    ..row("FK1160", ["peer: {stateDatabase: leveldb}", ""], ONLY_DIFF)
};
const SHARED: Row = row("FK1230", ["namespaces: {create: false}", ""], ONLY_DIFF);

/// A draft runs only for `diff`, and for `apply` if the cluster has it.
const fn draft(row: Row, after_render: &'static str) -> Row {
    Row {
        is_draft: true,
        reported_by: ["diff apply", after_render, row.reported_by[2]],
        ..row
    }
}

const ROWS: &[Row] = &[
    row("FK1231", ADMIN, "diff apply"),
    row("FK1331", USER, "diff apply"),
    Row {
        replacements: &[("Users: {Count: 1}", "Users: {Count: 3}")],
        ..row("FK1331", ["", ""], "diff apply")
    },
    row("FK1332", EXCHANGE, ONLY_DIFF),
    row("FK1333", NAME, ONLY_DIFF),
    row(
        "FK1122",
        ["orgs: {example.com: {name: first}}", ""],
        ONLY_DIFF,
    ),
    Row {
        // A warning lets the render record the edit.
        reported_by: [ALL, ONLY_DIFF, ONLY_DIFF],
        ..row("FK0903", ["orgs: {org2.example.com: {name: bank}}", ""], "")
    },
    DATABASES,
    SHARED,
    draft(row("FK1231", ADMIN, "diff apply"), "diff apply"),
    draft(row("FK1331", USER, "diff apply"), "diff apply"),
    draft(row("FK1332", EXCHANGE, ONLY_DIFF), ONLY_DIFF),
    draft(row("FK1333", NAME, ONLY_DIFF), ONLY_DIFF),
    Row {
        is_draft: true,
        ..DATABASES
    },
    Row {
        is_draft: true,
        ..SHARED
    },
];

#[derive(Clone, Copy)]
enum Files {
    Deployed,
    Edited,
}

impl Row {
    fn write(&self, project: &Project, original: &Project, files: Files) {
        let is_deployed = matches!(files, Files::Deployed);
        let values = self.values[usize::from(!is_deployed)];
        project.write("values.yaml", &format!("addressing: domain\n{values}\n"));
        for file in ["crypto-config.yaml", "configtx.yaml"] {
            let mut text = original.read(file);
            for (old, new) in self.replacements.iter().filter(|_| is_deployed) {
                text = text.replace(old, new);
            }
            project.write(file, &text);
        }
    }

    fn render(&self) -> &'static str {
        if self.is_draft {
            "render"
        } else {
            "render --secrets omit"
        }
    }

    /// A repository whose newest commit is deployed, and can be reverted.
    fn deployed(&self, original: &Project) -> Project {
        let project = Project::copy_of(original.path());
        git(&project, "init -qb main").ok();
        for files in [Files::Edited, Files::Deployed] {
            self.write(&project, original, files);
            project.ok(&format!("{} --allow {}", self.render(), self.code));
            commit(&project);
        }
        git(&project, "tag deployed").ok();
        project
    }

    /// The commands that report the code in this project. `render` runs last, because it writes.
    fn reporters(&self, project: &Project, cluster: &str, render: &str) -> String {
        let output_of = |command: &str| {
            let ran = match command {
                "apply" => return run_in(project, cluster, "{}", "apply --skip-manifests"),
                "diff" => project.fabkube("diff deployed"),
                "render" => project.fabkube(render),
                _ => project.fabkube(command),
            };
            ran.stdout + &ran.stderr
        };
        let severity = if self.code == "FK0903" {
            "warning"
        } else {
            "error"
        };
        let label = format!("{severity}[{}]", self.code);
        let reporters: Vec<_> = COMMANDS
            .into_iter()
            .filter(|command| output_of(command).contains(&label))
            .collect();
        reporters.join(" ")
    }

    /// The situations in which other commands report the code than the row says.
    fn mismatches(&self, original: &Project) -> Vec<String> {
        let project = self.deployed(original);
        let cluster = cluster_with(&project);
        let [after_edit, after_render, after_revert] = self.reported_by;
        let mut mismatches = Vec::new();
        let mut expect = |situation: &str, project: &Project, render: &str, expected: &str| {
            let actual = self.reporters(project, &cluster, render);
            if actual != expected {
                let draft = if self.is_draft { "draft" } else { "pinned" };
                mismatches.push(format!("{} ({draft}), {situation}: {actual}", self.code));
            }
        };

        git(&project, "switch -qc edit").ok();
        self.write(&project, original, Files::Edited);
        expect("after the edit", &project, self.render(), after_edit);
        expect("after a render", &project, self.render(), after_render);
        commit(&project);

        git(&project, "switch -q main").ok();
        project.append("network.yaml", CHAINCODE);
        project.ok(self.render());
        commit(&project);
        // The first command that writes resolves a conflict in the lock file.
        if git(&project, "merge --no-edit edit").code != 0 {
            project.fabkube(self.render());
            commit(&project);
        }
        expect("after a merge", &project, self.render(), after_render);

        let clone = Project::empty();
        git(&clone, &format!("clone -q {} .", project.path().display())).ok();
        expect(
            "in a clone",
            &clone,
            "render --frozen --secrets redact",
            after_render,
        );

        git(&project, "switch -qf --detach deployed").ok();
        git(&project, "revert --no-edit HEAD").ok();
        expect("after a revert", &project, self.render(), after_revert);
        mismatches
    }
}

fn commit(project: &Project) {
    git(project, "add -A -- . :!kubeconfig").ok();
    git(project, "commit -qm change --allow-empty").ok();
}

/// An API server with what `apply` leaves of this project: its users, and a volume.
fn cluster_with(project: &Project) -> String {
    let lock: Lock = serde_yaml::from_str(&project.read("fabkube.lock")).unwrap();
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder
        .write_all(&serde_json::to_vec(&lock.orgs).unwrap())
        .unwrap();
    let users = BASE64_STANDARD.encode(encoder.finish().unwrap());
    let node = fabkube_network::previous_nodes(&lock)[0].name.clone();
    empty_except(move |request| {
        if request.ends_with(&format!("/{}-deployed-users", lock.network_name)) {
            let record = json!({"data": {"format": "1"}, "binaryData": {"users.json.gz": users}});
            return Some((200, record));
        }
        let claim =
            json!({"metadata": {"name": format!("data-{node}-0"), "labels": {"app": node}}});
        let is_claims = request.ends_with("/persistentvolumeclaims");
        is_claims.then(|| (200, json!({"items": [claim]})))
    })
}

#[test]
#[ignore = "needs git"]
fn each_guard_reports_wherever_the_past_is_known_with_git() {
    let original = Project::empty();
    original.ok("init --peers 1 --orderers 1");
    let mismatches: Vec<_> = ROWS
        .par_iter()
        .flat_map(|row| row.mismatches(&original))
        .collect();
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}
