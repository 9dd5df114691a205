//! Flows populate networks of real programs: the very commands of their Jobs, wired by what was rendered alone.

use super::cluster::{Cluster, Peers};
use super::manifests::{Manifests, name_of};
use super::net;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::pod::Pod;
use super::process::{Invocation, PATIENCE, PAUSE, Process};
use super::programs::{ccaas_builder, programs, programs_from, say, version};
use super::{lifecycle, system_channel};
use crate::support::{Project, read, write_program};
use fabkube::network::FabricVersion;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// A network, and what runs its flows.
#[derive(Clone, Copy)]
pub struct Flows<'a> {
    pub project: &'a Project,
    pub cluster: &'a Cluster,
    pub set: &'a [&'a str],
    pub answers: Answers,
}

/// What becomes of the questions that steps ask.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Answers {
    Come,
    /// Each question is lost when it is asked first, and its answer when it is asked again.
    AreLost,
}

/// Stands before `peer` and `curl`.
const LOSES: &str = r#"#!/bin/sh
PATH=${PATH#*:}
asked=$HOME/asked.$(printf '%s' "$0 $CORE_PEER_ADDRESS $*" | cksum | tr ' ' _)
if [ ! -e "$asked" ]; then : >"$asked"; echo "Error: the question was lost" >&2; exit 1; fi
if [ -s "$asked" ]; then exec "${0##*/}" "$@"; fi
echo again >"$asked"
"${0##*/}" "$@" >/dev/null 2>&1
echo "Error: the answer was lost" >&2
exit 1
"#;

impl Flows<'_> {
    /// Runs all Jobs of a flow at once, as Kubernetes does, and gives what each said.
    pub fn run(&self, args: &[&str]) -> String {
        let (said, ended_well) = self.run_to_its_end(args);
        assert!(ended_well, "{said}\n{}", self.cluster.tails());
        said
    }

    /// The same, and whether all Jobs ended well.
    pub fn run_to_its_end(&self, args: &[&str]) -> (String, bool) {
        let printed = |args: &[&str]| self.project.run(&[args, self.set].concat()).ok().stdout;
        let stream = [
            printed(&["render", "--frozen"]),
            printed(&[&["flow"], args, crate::support::OWN_IMAGE].concat()),
        ]
        .join("---\n");
        let manifests = Manifests::read(&stream);
        assert!(!manifests.jobs.is_empty());
        let config = self.cluster.nodes("peer")[0]
            .variable("FABRIC_CFG_PATH")
            .to_owned();
        let (mut running, mut beside): (Vec<(Process, PathBuf)>, Vec<Process>) = Default::default();
        for job in &manifests.jobs {
            let folder = self.cluster.folder(&format!(
                "flow-{}-{}",
                name_of(job),
                running.len() + net::loopback().octets()[3] as usize
            ));
            let mut pod = Pod::lay_out(job, &manifests, net::loopback(), &folder);
            // Runs beside the step, with the same volumes.
            let joins = pod.left_out.iter().position(|one| one.name == "join");
            if let Some(container) = joins.map(|at| pod.left_out.remove(at)) {
                let mut job = job.clone();
                let template = job
                    .spec
                    .as_mut()
                    .and_then(|spec| spec.template.spec.as_mut());
                template.unwrap().containers = vec![container];
                let pod = Pod::lay_out(&job, &manifests, net::loopback(), &folder);
                let log = folder.join("log-of-join");
                let sandbox = &self.cluster.sandbox;
                beside.push(sandbox.start("join", &pod.invocation(), log));
            }
            if !pod.left_out.is_empty() {
                pod.initialize(
                    "fabkube",
                    "/usr/local/bin/fabkube",
                    Path::new(env!("CARGO_BIN_EXE_fabkube")),
                );
            }
            // The image has a core.yaml there.
            pod.env.insert("FABRIC_CFG_PATH".to_owned(), config.clone());
            pod.env.insert("PAUSE".to_owned(), "0.2".to_owned());
            if self.answers == Answers::AreLost {
                let path = std::env::join_paths(
                    [self.losing()]
                        .into_iter()
                        .chain(self.cluster.sandbox.path()),
                );
                pod.env
                    .insert("PATH".to_owned(), path.unwrap().into_string().unwrap());
            }
            let log = folder.join("log");
            running.push((
                self.cluster
                    .sandbox
                    .start(&pod.name, &pod.invocation(), log.clone()),
                log,
            ));
        }
        let begun = Instant::now();
        let (mut said, mut ended_well) = (String::new(), true);
        for (process, log) in &mut running {
            let status = loop {
                if let Some(status) = process.ended() {
                    break status;
                }
                assert!(
                    begun.elapsed() < PATIENCE,
                    "a step does not end\n{}{}",
                    process.tail(),
                    self.cluster.tails()
                );
                std::thread::sleep(PAUSE);
            };
            ended_well &= status.success();
            said.push_str(&read(log));
        }
        (said, ended_well)
    }

    /// A folder of programs that lose what they are asked.
    fn losing(&self) -> PathBuf {
        let folder = self.cluster.folder("losing");
        for name in ["peer", "curl"] {
            write_program(&folder.join(name), LOSES);
        }
        folder
    }
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn flows_bring_channels_and_chaincodes_up() {
    let case = "flows";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let builder = ccaas_builder(&bin);
    let begun = Instant::now();
    let project = lifecycle::project("");
    // One that a single org runs, which all have to agree to; it begins with its second definition, and by its `Init`.
    let audit = format!(
        "    - {{name: audit, image: {}, orgs: [Org2], sequence: 2, initRequired: true, channels: [{{name: mychannel, policy: \"OR('Org2MSP.peer')\"}}]}}\n",
        lifecycle::IMAGE
    );
    project.write("network.yaml", &(project.read("network.yaml") + &audit));
    let (mut cluster, program) = lifecycle::lay_out(&project, bin, Peers::All);
    leave_couchdb_out(&mut cluster, case);
    lifecycle::serve(&mut cluster, &program, &builder);
    cluster.start("orderer");
    cluster.start("peer");
    cluster.start("chaincode");
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &[],
        answers: Answers::Come,
    };
    let count = |said: &str, what: &str| said.matches(what).count();
    let in_trouble = Flows {
        answers: Answers::AreLost,
        ..flows
    };
    in_trouble.run(&["channels", "--timeout", "60"]);
    let said = flows.run(&["channels"]);
    assert_eq!(count(&said, "is already in the channel"), 7, "{said}");

    in_trouble.run(&["chaincodes", "--chaincode", "store"]);
    let said = flows.run(&["chaincodes"]);
    let store = |said: &str, what: &str| count(said, &format!("mychannel: store 1.0{what}"));
    let audit = |said: &str, what: &str| count(said, &format!("mychannel: audit 1.0{what}"));
    assert_eq!(
        (store(&said, " is approved"), store(&said, " is committed")),
        (0, 0),
        "{said}"
    );
    assert_eq!(
        (
            audit(&said, " is approved"),
            audit(&said, " is committed"),
            audit(&said, " is initialized")
        ),
        (4, 2, 1),
        "{said}"
    );
    lifecycle::put_and_get(&cluster, &project);
    let said = flows.run(&["invoke", r#"{"Args":["put","what","{{flows}}"]}"#]);
    assert_eq!(count(&said, ": result: status:200"), 2, "{said}");
    let said = flows.run(&["invoke", "--query", r#"{"Args":["get","what"]}"#]);
    assert_eq!(count(&said, ":7051: {{flows}}"), 6, "{said}");
    let said = flows.run(&["chaincodes"]);
    assert_eq!(
        ["is approved", "is committed", "is initialized"].map(|what| count(&said, what)),
        [0; 3],
        "{said}"
    );
    assert_eq!(
        (
            store(&said, " is ready (sequence 1)"),
            audit(&said, " is ready (sequence 2)")
        ),
        (2, 2),
        "{said}"
    );
    // Who has to endorse, and private data, make another definition.
    project.replace(
        "network.yaml",
        "AND('Org1MSP.peer', 'Org2MSP.peer')",
        "OR('Org1MSP.peer', 'Org2MSP.peer')",
    );
    let said = flows.run(&["chaincodes"]);
    assert_eq!(store(&said, " is ready (sequence 2)"), 2, "{said}");
    let collection = "{name: prices, policy: \"OR('Org1MSP.member')\"}";
    project.replace(
        "network.yaml",
        "      image:",
        &format!("      collections: [{collection}]\n      image:"),
    );
    for committed in [1, 0] {
        let said = flows.run(&["chaincodes", "--chaincode", "store_1.0"]);
        assert_eq!(
            (
                count(&said, "is ready (sequence 3)"),
                count(&said, "is committed")
            ),
            (2, committed),
            "{said}"
        );
    }
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// A setting of networks whose peers run none.
pub const WITHOUT_CHAINCODES: &str = "chaincode.runtime=none";

/// A network whose orderers begin with a system channel, and the setting that says its version; `None` where it cannot be run.
pub fn with_system_channel(case: &str, project: &Project) -> Option<(Cluster, String)> {
    let bin = programs();
    let of_version = version(&bin);
    if !of_version
        .parse()
        .is_ok_and(|version: FabricVersion| version.features().system_channel)
    {
        say(&format!("skipped: {case} is not for Fabric {of_version}"));
        return None;
    }
    let of_version = format!("fabric.version={of_version}");
    let rendered = project
        .run(&["render", "--set", &of_version, "--set", WITHOUT_CHAINCODES])
        .ok();
    let cluster = Cluster::with(Manifests::read(&rendered.stdout), bin, &[], Peers::All);
    cluster.start("orderer");
    cluster.start("peer");
    Some((cluster, of_version))
}

/// Up to Fabric 2.5, orderers make channels by themselves, and are asked to by a transaction.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn flows_have_a_system_channel_make_a_channel() {
    let case = "flows with a system channel";
    let (begun, project) = (Instant::now(), system_channel::raft());
    let Some((cluster, of_version)) = with_system_channel(case, &project) else {
        return;
    };
    let set = ["--set", &of_version, "--set", WITHOUT_CHAINCODES];
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &set,
        answers: Answers::Come,
    };
    for (made, joined, told) in [
        (1, "has joined the channel", "now has"),
        (0, "is already in the channel", "already has the anchor"),
    ] {
        let said = flows.run(&["channels"]);
        let count = |what: &str| said.matches(what).count();
        assert_eq!(
            (count("created the channel"), count(joined), count(told)),
            (made, 2, 2),
            "{said}"
        );
    }
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// Fabric 1.4 has Docker run chaincodes, and there is none here: peers take what was started for them, as they do for developers.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn flows_have_fabric_1_4_run_a_chaincode() {
    let case = "flows with a chaincode of Fabric 1.4";
    let bin = programs();
    let of_version = version(&bin);
    if of_version
        .parse()
        .is_ok_and(|version: FabricVersion| version.features().lifecycle)
    {
        return say(&format!("skipped: {case} is not for Fabric {of_version}"));
    }
    let begun = Instant::now();
    let project = system_channel::without_tls(system_channel::solo());
    project.write("store/main.go", "package main\n");
    let policy = "OR('Org1MSP.peer', 'Org2MSP.peer')";
    let chaincode = format!(
        "    - name: store\n      version: v1\n      language: golang\n      path: store\n      channels: [{{name: mychannel, policy: \"{policy}\"}}]\n"
    );
    project.write(
        "network.yaml",
        &format!("{}  chaincodes:\n{chaincode}", project.read("network.yaml")),
    );
    let of_version = format!("fabric.version={of_version}");
    let set = ["--set", &of_version];
    let manifests = Manifests::read(&project.run(&[&["render"], &set[..]].concat()).ok().stdout);
    let mut cluster = Cluster::with(manifests, bin, &[], Peers::All);
    let program = lifecycle::build(&cluster);
    for pod in &mut cluster.pods {
        pod.env
            .insert("CORE_CHAINCODE_MODE".to_owned(), "dev".to_owned());
    }
    cluster.start("orderer");
    cluster.start_but_ready("peer", r#""component":"docker""#);
    let command = [program.to_str().unwrap().to_owned()];
    let mut running = Vec::new();
    for peer in cluster.nodes("peer") {
        for id in ["store:v1", "store:v2"] {
            let variables = [
                (
                    "CORE_PEER_ADDRESS",
                    peer.variable("CORE_PEER_CHAINCODELISTENADDRESS"),
                ),
                ("CORE_CHAINCODE_ID_NAME", id),
                ("CORE_PEER_TLS_ENABLED", "false"),
            ];
            let env = variables
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into();
            let folder = cluster.folder(&format!("{}-{}", peer.name, id.replace(':', "-")));
            let invocation = Invocation {
                command: &command,
                env: &env,
                folders: Vec::new(),
                working_dir: &folder,
            };
            running.push(cluster.sandbox.start(id, &invocation, folder.join("log")));
        }
    }
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &set,
        answers: Answers::Come,
    };
    let in_trouble = Flows {
        answers: Answers::AreLost,
        ..flows
    };
    in_trouble.run(&["channels"]);
    in_trouble.run(&["chaincodes"]);
    let count = |said: &str, what: &str| said.matches(what).count();
    for (version, installed, made) in [("v1", 0, 0), ("v2", 2, 1)] {
        project.replace(
            "network.yaml",
            "version: v1",
            &format!("version: {version}"),
        );
        let said = flows.run(&["chaincodes"]);
        assert_eq!(
            (
                count(&said, "has installed the package"),
                count(&said, "is instantiated")
            ),
            (installed, made),
            "{said}"
        );
        assert_eq!(
            count(&said, &format!("mychannel: store {version} is ready")),
            2,
            "{said}"
        );
    }
    let said = flows.run(&["invoke", r#"{"Args":["put","what","1.4"]}"#]);
    assert_eq!(
        count(&said, "mychannel: store: result: status:200"),
        1,
        "{said}"
    );
    let said = flows.run(&["invoke", "--query", r#"{"Args":["get","what"]}"#]);
    assert_eq!(count(&said, ":7051: 1.4"), 2, "{said}");
    drop(running);
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}
