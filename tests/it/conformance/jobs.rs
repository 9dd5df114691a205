//! Runs the scripts of the Jobs against real nodes, configured only from their manifests. Only their
//! access to Kubernetes is replaced, which `tests/e2e` covers.

use super::cluster::Cluster;
use super::manifests::{Manifests, name_of};
use super::net;
use super::pod::Pod;
use super::process::{Access, PATIENCE, PAUSE, Process};
use super::programs::tools_of_jobs;
use crate::support::{Project, read, write_program};
use fabkube_network::agent::KEYS_MOUNT_PATH;
use std::path::PathBuf;
use std::time::Instant;

/// A whole Job. It finds the records of earlier ones.
pub const ALL: &[&str] = &["records=$RECORDS; main"];

/// Steps of a Job, for channels that a test also changes by hand. They find no record.
pub const ORDERERS: &str = "join_orderers";
pub const PEERS: &str = "for_each_channel set_up_channel";
pub const CHANNELS: &[&str] = &[ORDERERS, PEERS];
pub const CHAINCODES: &[&str] = &["for_each_org orgs install_packages
    for_each_channel await_blocks
    for_each_channel for_each_chaincode set_up_chaincode"];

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
asked=$TMPDIR/asked.$(echo "$0 $CORE_PEER_ADDRESS $*" | sed 's/block\.[0-9]*//' | cksum | tr ' ' _)
if [ ! -e "$asked" ]; then : >"$asked"; echo "Error: the question was lost" >&2; exit 1; fi
if [ -s "$asked" ]; then exec "${0##*/}" "$@"; fi
# For a query, a lost answer is the same as a lost request.
case " $* " in *" query"* | *" check"* | *" list "* | *" fetch "*) exec "${0##*/}" "$@" ;; esac
echo again >"$asked"
"${0##*/}" "$@" >/dev/null 2>&1
echo "Error: the answer was lost" >&2
exit 1
"#;

/// Loads the scripts, with a folder in place of Kubernetes. The keys are below `$TMPDIR`.
const BEGINNING: &str = r#"
source /scripts/_main.sh
records=$work TERMINATION_LOG=/dev/null
api() {
  local path=${2%%\?*}
  if [[ $1 == PATCH ]]; then cat >"$records/${path##*/}"; else cat "$records/${path##*/}" 2>/dev/null || echo null; fi
}
exclusively() ("$@")
replace_jobs() { :; }
has_manifests() { :; }
next_node() { :; }
check_owner() { :; }
check_sizes() { :; }
restart_foreign_nodes() { :; }
compare_volumes() { :; }
mark_volumes() { :; }
echo '{"items": []}' >"$work/claims"

copy_files
copy_files() { :; }
sed -i "s|$KEYS|$TMPDIR&|g" "$work/network.json"
load_facts
for name in $(fact channels); do echo null >"$work/$name.record"; done
trap finish EXIT
"#;

/// Acts as the last org, with options of `peer` for the first orderer, and for peers that can
/// commit a chaincode.
const OPTIONS: &str = r#"
channel=$(get '.channels[-1].name')
org=$(get 'channel.peer_orgs[-1]')
export $(get 'org | .environment[], "CORE_PEER_ADDRESS=\(.peers[0])"')
orderer=$(get 'channel.orderers[0] | "-o \(.address) --cafile \($files)/\(.root)", org.tls_options[]')
peers=$(get 'channel.chaincodes[0].committers[0][]? | "--peerAddresses \(.address) --tlsRootCertFiles \($files)/\(.root)"')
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
    pub fn run(&self, steps: &[&str]) -> String {
        self.start(steps).end_with(0)
    }

    /// Runs Jobs that must all fail without a retry, and leave the change to `apply`.
    #[track_caller]
    pub fn refuse(&self, steps: &[&str], reason: &str) {
        let running = self.start(steps);
        let count = running.jobs.len();
        let said = running.end_with(3);
        let line = format!("{reason}: run `fabkube apply`");
        assert_count!(said, &line, count);
    }

    /// Starts these steps at once, each as its own process.
    pub fn start(&self, steps: &[&str]) -> Running<'a> {
        let records = self.cluster.folder("records");
        std::fs::create_dir_all(&records).unwrap();
        let start = |commands: &&str| {
            let mut pod = self.pod(commands);
            pod.env
                .insert("RECORDS".into(), records.display().to_string());
            let mut invocation = pod.invocation();
            invocation
                .folders
                .push((records.clone(), Access::ReadWrite));
            let log = invocation.working_dir.with_file_name("log");
            let sandbox = &self.cluster.sandbox;
            (sandbox.start(&pod.name, &invocation, log.clone()), log)
        };
        Running {
            cluster: self.cluster,
            jobs: steps.iter().map(start).collect(),
        }
    }

    /// Runs a command in the project's folder, as the administrator of the last org. It can use the
    /// variables of [`OPTIONS`].
    pub fn shell(&self, command: &str) -> Result<String, String> {
        let answers = Answers::Come;
        let folder = self.project.path();
        let mut pod = Self { answers, ..*self }.pod("eval \"$COMMANDS\"");
        // In the script, the path of the folder would count as one in the container.
        let commands = format!("{OPTIONS}cd {}\n{command}", folder.display());
        pod.env.insert("COMMANDS".into(), commands);
        let mut invocation = pod.invocation();
        invocation.folders.push((folder.into(), Access::ReadWrite));
        let sandbox = &self.cluster.sandbox;
        sandbox.run(&invocation, invocation.working_dir)
    }

    /// The Job's pod, which runs `commands` with the functions of its scripts.
    fn pod(&self, commands: &str) -> Pod {
        let render = [&["render", "--frozen"], self.set].concat();
        let manifests = Manifests::read(&self.project.run(&render).ok().stdout);
        let mut job = manifests.jobs[0].clone();
        let spec = job.spec.as_mut().unwrap().template.spec.as_mut().unwrap();
        let mut script = Vec::new();
        let main = &mut spec.containers[0];
        main.env
            .as_mut()
            .unwrap()
            .retain(|variable| variable.name != "JOB");
        for mount in main.volume_mounts.iter().flatten() {
            let path = &mount.mount_path;
            if path.starts_with(KEYS_MOUNT_PATH) {
                script.push(format!(
                    "mkdir -p $TMPDIR{path} && cp -R {path}/. $TMPDIR{path}"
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
        pod.env.insert("KEYS".into(), KEYS_MOUNT_PATH.into());
        pod.env.insert("PATH".into(), self.path());
        pod
    }

    fn path(&self) -> String {
        let sandbox = &self.cluster.sandbox;
        let mut search_path = Vec::new();
        if self.answers == Answers::AreLost {
            let folder = self.cluster.folder("losing");
            for name in ["peer", "curl"] {
                write_program(&folder.join(name), LOSES);
            }
            search_path.push(folder);
        }
        search_path.push(tools_of_jobs(&sandbox.bin));
        search_path.extend(sandbox.path());
        std::env::join_paths(search_path)
            .unwrap()
            .into_string()
            .unwrap()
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
