//! `flow backup` and `flow restore` on a network of real programs: their own scripts stop nodes and copy volumes. Kubernetes is a stand-in that
//! ends and starts the pods which it is told to.

use super::cluster::{Cluster, Peers};
use super::flows::{Answers, Flows};
use super::lifecycle;
use super::manifests::{Manifests, name_of};
use super::net;
use super::network::no_secret_is_logged;
use super::pod::Pod;
use super::process::{PATIENCE, PAUSE};
use super::programs::{ccaas_builder, programs_from, say};
use crate::support::{Project, read, write_program};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Hands what it is asked to the test, and gives its answer.
const KUBECTL: &str = r#"#!/bin/sh
printf '%s' "$*" >"$ASKED/$$.new"
mv "$ASKED/$$.new" "$ASKED/$$.question"
while [ ! -e "$ASKED/$$.answer" ]; do sleep 0.02; done
cat "$ASKED/$$.answer"
rm "$ASKED/$$.answer"
"#;

/// A cluster whose nodes a flow stops and starts.
struct Kubernetes<'a> {
    project: &'a Project,
    cluster: &'a Cluster,
    /// In the order in which pods ended and began, and Jobs ran.
    done: Vec<String>,
}

impl Kubernetes<'_> {
    /// Runs a flow to its end; its log, and whether it ended well.
    fn run(&mut self, args: &[&str]) -> (String, bool) {
        let printed = self
            .project
            .run(&[&["flow"], args, &["--set", "flow.backup.claim=backups"]].concat())
            .ok()
            .stdout;
        let manifests = Manifests::read(&printed);
        let mut jobs: BTreeMap<String, &str> = manifests
            .jobs
            .iter()
            .map(|job| (name_of(job).to_owned(), "|Suspended"))
            .collect();
        let asked = self.cluster.folder("asked");
        let bin = self.cluster.folder("kubectl");
        write_program(&bin.join("kubectl"), KUBECTL);
        let walk = manifests.jobs.iter().find(|job| {
            ["fabric-backup-", "fabric-restore-"]
                .iter()
                .any(|of| name_of(*job).starts_with(of))
        });
        let walk = walk.expect("a Job for the whole run");
        let mut walk = self.lay_out(walk, &manifests);
        let path = std::env::join_paths([bin].into_iter().chain(self.cluster.sandbox.path()));
        walk.env
            .insert("PATH".to_owned(), path.unwrap().into_string().unwrap());
        walk.env
            .insert("ASKED".to_owned(), asked.to_str().unwrap().to_owned());
        let log = self.cluster.folder(&walk.name).join("log");
        let mut invocation = walk.invocation();
        invocation
            .folders
            .push((asked.clone(), super::process::Access::ReadWrite));
        let mut process = self
            .cluster
            .sandbox
            .start(&walk.name, &invocation, log.clone());
        let begun = Instant::now();
        loop {
            for question in questions(&asked) {
                let answer = self.answer(&read(&question), &manifests, &mut jobs);
                std::fs::remove_file(&question).unwrap();
                std::fs::write(question.with_extension("new"), answer).unwrap();
                std::fs::rename(
                    question.with_extension("new"),
                    question.with_extension("answer"),
                )
                .unwrap();
            }
            if let Some(status) = process.ended() {
                return (read(&log), status.success());
            }
            assert!(
                begun.elapsed() < PATIENCE,
                "it does not end\n{}{}",
                process.tail(),
                self.cluster.tails()
            );
            std::thread::sleep(PAUSE / 5);
        }
    }

    fn lay_out(&self, job: &crate::objects::StatefulSet, manifests: &Manifests) -> Pod {
        let mut pod = Pod::lay_out(
            job,
            manifests,
            net::loopback(),
            &self.cluster.folder(name_of(job)),
        );
        pod.env.insert("PAUSE".to_owned(), "0.1".to_owned());
        // More than one part, of a small ledger.
        pod.env.insert("PART".to_owned(), "1".to_owned());
        pod
    }

    /// What `kubectl` prints.
    fn answer(
        &mut self,
        asked: &str,
        manifests: &Manifests,
        jobs: &mut BTreeMap<String, &str>,
    ) -> String {
        let words: Vec<&str> = asked.split(' ').collect();
        let ["-n", "fabric", verb, kind, name, ..] = words.as_slice() else {
            panic!("{asked}")
        };
        let node = |name: &str| {
            self.cluster
                .pods
                .iter()
                .find(|pod| pod.name == name)
                .unwrap_or_else(|| panic!("{asked}"))
        };
        match (*verb, *kind) {
            ("scale", "statefulset") if asked.ends_with("--replicas=0") => {
                self.cluster.end(node(name));
                self.done.push(format!("{name} ends"));
                String::new()
            }
            ("scale", "statefulset") => {
                self.cluster.begin(node(name));
                self.done.push(format!("{name} begins"));
                String::new()
            }
            // Pods have ended, or are ready, when `scale` comes back.
            ("get", "pod") => String::new(),
            ("get", "statefulset") => if asked.contains("spec.replicas") {
                "0"
            } else {
                "1"
            }
            .to_owned(),
            // None where it was deleted.
            ("get", "job") => jobs.get(*name).copied().unwrap_or_default().to_owned(),
            ("create" | "delete", "configmap") => String::new(),
            ("patch", "job") => {
                let job = manifests
                    .jobs
                    .iter()
                    .find(|job| name_of(*job) == *name)
                    .unwrap();
                let pod = self.lay_out(job, manifests);
                let log = self.cluster.folder(&pod.name).join("log");
                let mut process =
                    self.cluster
                        .sandbox
                        .start(&pod.name, &pod.invocation(), log.clone());
                let status = loop {
                    match process.ended() {
                        Some(status) => break status,
                        None => std::thread::sleep(PAUSE / 5),
                    }
                };
                self.done.push(format!(
                    "{name}: {}",
                    read(&log).lines().last().unwrap_or_default()
                ));
                jobs.insert(
                    (*name).to_owned(),
                    if status.success() {
                        "|Complete"
                    } else {
                        "|Failed"
                    },
                );
                String::new()
            }
            ("delete", "job") => {
                jobs.remove(*name);
                String::new()
            }
            _ => panic!("{asked}"),
        }
    }
}

fn questions(folder: &Path) -> Vec<PathBuf> {
    let all = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    all.filter(|path| {
        path.extension()
            .is_some_and(|extension| extension == "question")
    })
    .collect()
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_network_comes_back_from_its_backup() {
    let case = "a backup";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let builder = ccaas_builder(&bin);
    let begun = Instant::now();
    let project = lifecycle::project("peer: {stateDatabase: leveldb}\n");
    let (mut cluster, program) = lifecycle::lay_out(&project, bin, Peers::All);
    lifecycle::serve(&mut cluster, &program, &builder);
    for component in ["orderer", "peer", "chaincode"] {
        cluster.start(component);
    }
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &[],
        answers: Answers::Come,
    };
    flows.run(&["channels"]);
    flows.run(&["chaincodes"]);
    let put = |value: &str| {
        drop(flows.run(&["invoke", &format!(r#"{{"Args":["put","what","{value}"]}}"#)]))
    };
    let got = |value: &str| {
        let said = flows.run(&["invoke", "--query", r#"{"Args":["get","what"]}"#]);
        assert_eq!(
            said.matches(&format!(":7051: {value}\n")).count(),
            4,
            "{said}"
        );
    };
    put("saved");
    let mut kubernetes = Kubernetes {
        project: &project,
        cluster: &cluster,
        done: Vec::new(),
    };
    let (said, ended_well) = kubernetes.run(&["backup", "first"]);
    assert!(ended_well, "{said}\n{:#?}", kubernetes.done);
    put("lost");

    // An empty network with the same keys.
    cluster.end_all();
    for node in cluster
        .nodes("peer")
        .into_iter()
        .chain(cluster.nodes("orderer"))
    {
        let data = if node.label("app.kubernetes.io/component") == "peer" {
            "/var/hyperledger/production"
        } else {
            "/var/hyperledger/production/orderer"
        };
        std::fs::remove_dir_all(node.folder_at(data)).unwrap();
        std::fs::create_dir(node.folder_at(data)).unwrap();
    }
    for component in ["orderer", "peer", "chaincode"] {
        cluster.start(component);
    }
    let (said, ended_well) = kubernetes.run(&["restore", "first"]);
    assert!(ended_well, "{said}\n{:#?}", kubernetes.done);
    got("saved");
    put("new");
    got("new");
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}
