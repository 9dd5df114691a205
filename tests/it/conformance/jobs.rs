//! Runs the Jobs of `render --populate` against real nodes, configured only from their manifests.

use super::cluster::Cluster;
use super::manifests::{Manifests, name_of};
use super::net;
use super::pod::Pod;
use super::process::{Access, Invocation, PATIENCE, PAUSE, Process};
use crate::support::{Project, read, write_program};
use std::path::PathBuf;
use std::time::Instant;

/// Kinds of Jobs, by the word in their names.
pub const ALL: &[&str] = &["orderers", "peers", "chaincodes"];
pub const CHANNELS: &[&str] = &["orderers", "peers"];
pub const CHAINCODES: &[&str] = &["chaincodes"];

/// The Jobs of a project.
#[derive(Clone, Copy)]
pub struct Jobs<'a> {
    pub project: &'a Project,
    pub cluster: &'a Cluster,
    /// Extra options for `render`.
    pub set: &'a [&'a str],
    pub answers: Answers,
}

/// What happens to the requests of Jobs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Answers {
    Come,
    /// Each request is lost the first time, and its answer the second time.
    AreLost,
}

/// Wraps `peer` and `curl`.
const LOSES: &str = r#"#!/bin/sh
PATH=${PATH#*:}
asked=$HOME/asked.$(printf '%s' "$0 $CORE_PEER_ADDRESS $*" | cksum | tr ' ' _)
if [ ! -e "$asked" ]; then : >"$asked"; echo "Error: the question was lost" >&2; exit 1; fi
if [ -s "$asked" ]; then exec "${0##*/}" "$@"; fi
# For a query, a lost answer is the same as a lost request.
case " $* " in *" query"* | *" check"* | *" list "* | *" fetch "*) exec "${0##*/}" "$@" ;; esac
echo again >"$asked"
"${0##*/}" "$@" >/dev/null 2>&1
echo "Error: the answer was lost" >&2
exit 1
"#;

/// Options of `peer` for the first orderer, and for one peer of each org.
const OPTIONS: &str = r#"
set -- $ORDERERS
orderer="-o $1 --tls --cafile $FILES/$2"
peers=$(echo "$PEERS" | while read -r _ _ root at _; do echo "--peerAddresses $at --tlsRootCertFiles $FILES/$root"; done)
"#;

impl<'a> Jobs<'a> {
    pub fn of(project: &'a Project, cluster: &'a Cluster) -> Self {
        Self {
            project,
            cluster,
            set: &[],
            answers: Answers::Come,
        }
    }

    /// Runs Jobs that must succeed, and returns their logs.
    #[track_caller]
    pub fn run(&self, kinds: &[&str]) -> String {
        self.start(kinds).end_with(0)
    }

    /// Runs Jobs that must all fail without a retry, and leave the change to `apply`.
    #[track_caller]
    pub fn refuse(&self, kinds: &[&str], reason: &str) {
        let running = self.start(kinds);
        let count = running.jobs.len();
        let said = running.end_with(3);
        let line = format!("{reason}: run `fabkube apply`\n");
        assert_count!(said, &line, count);
    }

    /// Starts all Jobs at once, as Kubernetes does.
    pub fn start(&self, kinds: &[&str]) -> Running<'a> {
        let start = |pod: Pod| {
            let invocation = pod.invocation();
            let log = invocation.working_dir.with_file_name("log");
            let sandbox = &self.cluster.sandbox;
            (sandbox.start(&pod.name, &invocation, log.clone()), log)
        };
        Running {
            cluster: self.cluster,
            jobs: self.pods(kinds).into_iter().map(start).collect(),
        }
    }

    /// Runs a command in the project's folder, as the administrator of the last Job. It can use the
    /// variables of [`OPTIONS`].
    pub fn shell(&self, command: &str) -> Result<String, String> {
        let answers = Answers::Come;
        let pod = Self { answers, ..*self }.pods(ALL).pop().unwrap();
        let mut invocation = pod.invocation();
        let folder = self.project.path();
        invocation.folders.push((folder.into(), Access::ReadWrite));
        let script = format!("{OPTIONS}cd {}\n{command}", folder.display());
        let invocation = Invocation {
            command: &["sh".to_owned(), "-c".to_owned(), script],
            ..invocation
        };
        let sandbox = &self.cluster.sandbox;
        sandbox.run(&invocation, invocation.working_dir)
    }

    fn pods(&self, kinds: &[&str]) -> Vec<Pod> {
        let render = [&["render", "--frozen", "--populate"], self.set].concat();
        let manifests = Manifests::read(&self.project.run(&render).ok().stdout);
        let config = self.cluster.nodes("peer")[0].variable("FABRIC_CFG_PATH");

        let mut pods = Vec::new();
        for job in &manifests.jobs {
            if !kinds.contains(&name_of(job).rsplit('-').nth(1).unwrap()) {
                continue;
            }
            let ip = net::loopback();
            let folder = self.cluster.folder(&format!("{}-{ip}", name_of(job)));
            let mut pod = Pod::lay_out(job, &manifests, ip, &folder);
            // The image has a core.yaml there.
            pod.env.insert("FABRIC_CFG_PATH".into(), config.into());
            pod.env.insert("PAUSE".into(), "0.2".into());
            pod.env
                .insert("TIMEOUT".into(), PATIENCE.as_secs().to_string());
            if self.answers == Answers::AreLost {
                pod.env.insert("PATH".into(), self.losing_path());
            }
            pods.push(pod);
        }
        assert!(!pods.is_empty(), "no Jobs of {kinds:?}");
        pods
    }

    /// A `PATH` whose programs lose requests and answers.
    fn losing_path(&self) -> String {
        let folder = self.cluster.folder("losing");
        for name in ["peer", "curl"] {
            write_program(&folder.join(name), LOSES);
        }
        let all = [folder].into_iter().chain(self.cluster.sandbox.path());
        std::env::join_paths(all).unwrap().into_string().unwrap()
    }
}

/// Jobs that have started, with their logs.
pub struct Running<'a> {
    cluster: &'a Cluster,
    jobs: Vec<(Process, PathBuf)>,
}

impl Running<'_> {
    /// Waits until all have ended with this exit code, and returns their logs.
    #[track_caller]
    pub fn end_with(mut self, code: i32) -> String {
        let begun = Instant::now();
        loop {
            let ends: Vec<_> = self
                .jobs
                .iter_mut()
                .map(|(process, _)| process.ended())
                .collect();
            let said: String = self.jobs.iter().map(|(_, log)| read(log)).collect();
            let is_good = ends
                .iter()
                .flatten()
                .all(|status| status.code() == Some(code));
            assert!(
                is_good && begun.elapsed() < PATIENCE * 3,
                "expected {code}, found {ends:?}\n{said}\n{}",
                self.cluster.tails()
            );
            if ends.iter().all(Option::is_some) {
                return said;
            }
            std::thread::sleep(PAUSE);
        }
    }
}
