//! Runs the set-up functions of the Jobs against real nodes, configured only from their manifests.
//! The rest of their scripts needs Kubernetes.

use super::cluster::Cluster;
use super::manifests::{Manifests, name_of};
use super::net;
use super::pod::Pod;
use super::process::{Access, PATIENCE, PAUSE, Process};
use crate::support::{Project, read, write_program};
use fabkube_model::agent::KEYS;
use std::path::PathBuf;
use std::time::Instant;

/// Parts of a Job, each of which runs as its own process here.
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

/// Replaces the work of the main container before and after the set-up.
const BEGINNING: &str = r#"
mkdir "$files" && cp "$FILES"/* "$files" && chmod u+w "$files"/*
for org in "$FILES"/*.*.sh; do echo 'ADMIN=$SHARED$ADMIN' >>"$files/${org##*/}"; done
. "$files/network.sh"
trap 'wait; [ ! -e "$SHARED/failed" ] || head -n 1 "$SHARED/failed"' EXIT
"#;

/// Acts as the last org, with options of `peer` for the first orderer, and for one peer of each org.
const OPTIONS: &str = r#"
for org in "$files"/*.peers.sh; do . "$org"; done
JOINS= CREATED= ANCHORS= INSTALLS= DEFINITIONS=
set_up
set +eu
export CORE_PEER_ADDRESS=$PEER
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

    /// Starts these parts at once.
    pub fn start(&self, kinds: &[&str]) -> Running<'a> {
        let start = |kind: &&str| {
            let pod = match *kind {
                "orderers" => self.pod("main", "for_orgs orderers join_orderers"),
                // A partner's peers can join before their org is a member, and get no blocks then.
                "peers" => self.pod(
                    "peers",
                    "install_chaincodes() { :; }; set_up_chaincodes() { :; }; await_blocks() { :; }; for_orgs peers set_up",
                ),
                _ => self.pod("peers", "join_peers() { :; }; for_orgs peers set_up"),
            };
            let invocation = pod.invocation();
            let log = invocation.working_dir.with_file_name("log");
            let sandbox = &self.cluster.sandbox;
            (sandbox.start(&pod.name, &invocation, log.clone()), log)
        };
        Running {
            cluster: self.cluster,
            jobs: kinds.iter().map(start).collect(),
        }
    }

    /// Runs a command in the project's folder, as the administrator of the last org. It can use the
    /// variables of [`OPTIONS`].
    pub fn shell(&self, command: &str) -> Result<String, String> {
        let answers = Answers::Come;
        let folder = self.project.path();
        let mut pod = Self { answers, ..*self }.pod("peers", "eval \"$COMMANDS\"");
        // In the script, the path of the folder would count as one in the container.
        let commands = format!("{OPTIONS}cd {}\n{command}", folder.display());
        pod.env.insert("COMMANDS".into(), commands);
        let mut invocation = pod.invocation();
        invocation.folders.push((folder.into(), Access::ReadWrite));
        let sandbox = &self.cluster.sandbox;
        sandbox.run(&invocation, invocation.working_dir)
    }

    /// The Job's pod, which runs `commands` with the functions of one container.
    fn pod(&self, container: &str, commands: &str) -> Pod {
        let render = [&["render", "--frozen"], self.set].concat();
        let manifests = Manifests::read(&self.project.run(&render).ok().stdout);
        let mut job = manifests.jobs[0].clone();
        let spec = job.spec.as_mut().unwrap().template.spec.as_mut().unwrap();
        let own = spec.containers.iter().find(|own| own.name == container);
        let whole = &own.unwrap().command.as_ref().unwrap()[2];
        let ends = ["\nmkfifo ", "\ntrap "]
            .iter()
            .filter_map(|end| whole.find(end));
        let mut script = vec![whole[..ends.min().unwrap()].to_owned()];

        // The main container has all mounts and variables.
        spec.containers.truncate(1);
        let main = &mut spec.containers[0];
        main.env
            .as_mut()
            .unwrap()
            .retain(|variable| variable.name != "JOB");
        for mount in main.volume_mounts.iter().flatten() {
            let path = &mount.mount_path;
            if path.starts_with(KEYS) {
                script.push(format!(
                    "mkdir -p $SHARED{path} && cp -R {path}/. $SHARED{path}"
                ));
            }
        }
        script.extend([BEGINNING, commands].map(String::from));
        main.command.as_mut().unwrap()[2] = script.join("\n");

        let ip = net::loopback();
        let folder = self.cluster.folder(&format!("{}-{ip}", name_of(&job)));
        let mut pod = Pod::lay_out(&job, &manifests, ip, &folder);
        // The image has a core.yaml there.
        let config = self.cluster.nodes("peer")[0].variable("FABRIC_CFG_PATH");
        pod.env.insert("FABRIC_CFG_PATH".into(), config.into());
        pod.env.insert("JOB".into(), name_of(&job).into());
        pod.env.insert("PAUSE".into(), "0.2".into());
        pod.env
            .insert("TIMEOUT".into(), PATIENCE.as_secs().to_string());
        if self.answers == Answers::AreLost {
            pod.env.insert("PATH".into(), self.losing_path());
        }
        pod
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
