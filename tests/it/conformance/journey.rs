//! A network of real programs that changes while a client sends transactions.

use super::client::{Admin, CHANNEL, address};
use super::cluster::{Cluster, Peers};
use super::flows::{Answers, Flows};
use super::lifecycle;
use super::manifests::{Manifests, name_of};
use super::pod::Pod;
use super::process::{Invocation, Process};
use super::programs::say;
use super::roll::roll;
use crate::support::Project;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// A network that changes while it runs.
pub struct Journey {
    pub project: Project,
    pub cluster: Cluster,
    pub channel: &'static str,
    /// The application of the samples.
    client: PathBuf,
}

impl Journey {
    /// Builds the application.
    pub fn new(project: Project, cluster: Cluster, channel: &'static str) -> Self {
        let client = cluster.folder("program").join("client");
        let client = lifecycle::build_at(&client, "samples/app/client");
        Self {
            project,
            cluster,
            channel,
            client,
        }
    }

    /// A network with the chaincode of `lifecycle`, in which nothing runs yet. `grow` adds all nodes that there will be to a copy.
    pub fn with_chaincode(project: Project, bin: PathBuf, grow: impl Fn(&Project)) -> Self {
        project.run(&["render"]).ok();
        let later = Project::copy_of(project.path());
        grow(&later);
        let builder = super::programs::ccaas_builder(&bin);
        let (mut cluster, chaincode) = lifecycle::lay_out(&later, bin, Peers::All);
        lifecycle::serve(&mut cluster, &chaincode, &builder);
        let mut journey = Self::new(project, cluster, CHANNEL);
        journey.apply();
        journey
    }

    /// Starts what is applied, and a client.
    pub fn begin(&self) -> Client {
        self.start(&[self.nodes("orderer"), self.nodes("peer")].concat());
        self.cluster.start("chaincode");
        self.populate()
    }

    /// Puts a first value into a network that runs. From then on, a client puts others.
    pub fn populate(&self) -> Client {
        self.flow(&["channels"]);
        self.flow(&["chaincodes"]);
        self.call(&["submit", "put", "first", "old"]);
        Client::start(self)
    }

    /// Starts nodes at once.
    pub fn start(&self, nodes: &[&Pod]) {
        nodes.iter().for_each(|pod| self.cluster.launch(pod));
        nodes.iter().for_each(|pod| self.cluster.is_well(pod));
    }

    pub fn flow(&self, args: &[&str]) -> String {
        self.flows().run(args)
    }

    pub fn flows(&self) -> Flows<'_> {
        Flows {
            project: &self.project,
            cluster: &self.cluster,
            set: &[],
            answers: Answers::Come,
        }
    }

    /// The nodes that are applied: the last orderer comes late.
    pub fn nodes(&self, component: &str) -> Vec<&Pod> {
        let mut nodes = self.cluster.nodes(component);
        let sets = &self.cluster.manifests.stateful_sets;
        nodes.retain(|pod| sets.iter().any(|set| name_of(set) == pod.name));
        nodes
    }

    /// Applies what is rendered now.
    pub fn apply(&mut self) {
        let rendered = self.project.run(&["render"]).ok().stdout;
        self.cluster.apply(Manifests::read(&rendered));
        let builder = self.cluster.sandbox.bin.join("ccaas_builder");
        for peer in self.nodes("peer") {
            lifecycle::find_builder(peer, &builder);
        }
    }

    /// Applies what is rendered now, and restarts the nodes one by one.
    pub fn restart(&mut self) {
        self.apply();
        let all = [self.nodes("orderer"), self.nodes("peer")].concat();
        roll(&self.cluster, &self.project, &[], &all, |_| {});
    }

    /// A block of the channel, from an orderer.
    pub fn block(&self, number: &str) -> Vec<u8> {
        let (peer, orderer) = (self.nodes("peer")[0], self.nodes("orderer")[0]);
        let admin = Admin::new(&self.cluster, peer);
        let ca = Admin::new(&self.cluster, orderer).ca();
        let file = admin.folder().join("fetched.block");
        let at = |pod: &Pod| address(&self.cluster, &[], &pod.name, "grpc");
        let from = [
            "-o",
            &at(orderer),
            "--tls",
            "--cafile",
            ca.to_str().unwrap(),
        ];
        let fetch = ["channel", "fetch", number, file.to_str().unwrap()];
        let fetch = [&fetch[..], &["-c", self.channel]].concat();
        admin.send(&self.cluster, &at(peer), &from, &fetch);
        std::fs::read(file).unwrap()
    }

    /// Calls the chaincode once.
    pub fn call(&self, args: &[&str]) -> String {
        let mut command = self.application();
        command.extend(args.iter().map(|arg| (*arg).to_owned()));
        let folder = self.cluster.folder("call");
        let invocation = Invocation {
            command: &command,
            env: &BTreeMap::new(),
            folders: Vec::new(),
            working_dir: &folder,
        };
        let cluster = &self.cluster;
        cluster.wait("an answer", || cluster.sandbox.run(&invocation, &folder))
    }

    /// How the application is called.
    fn application(&self) -> Vec<String> {
        let peer = self.nodes("peer")[0];
        let org = peer.label("org");
        let folder = format!("crypto-config/peerOrganizations/{org}.example.com");
        let folder = self.project.path().join(folder);
        let gateway = format!("{org}-peer-gateway-svc");
        let at = address(&self.cluster, &[], &gateway, "grpc");
        let [program, folder] = [&self.client, &folder].map(|path| path.to_str().unwrap());
        let user = format!("User1@{org}.example.com");
        let msp_id = peer.variable("CORE_PEER_LOCALMSPID");
        let command = [program, "-peer", &at, "-org", folder, "-chaincode", "store"];
        let who = ["-user", &user, "-msp-id", msp_id];
        let channel = ["-channel", self.channel];
        [&command[..], &who, &channel]
            .concat()
            .into_iter()
            .map(str::to_owned)
            .collect()
    }
}

/// The application of the samples, which puts one value after the other.
pub struct Client {
    process: Process,
    /// How many of its calls have been looked at.
    seen: usize,
}

/// Says when it starts and when each call succeeded, in milliseconds. One whose transaction is lost does not wait for ever.
const CALLS: &str = r#"date +%s%3N; while :; do timeout 10 "$@" submit put last "$(date)" >/dev/null && date +%s%3N; done"#;

impl Client {
    pub fn start(journey: &Journey) -> Self {
        let command = journey.application();
        let shell = ["sh", "-c", CALLS, "sh"].map(str::to_owned);
        let folder = journey.cluster.folder("client");
        let invocation = Invocation {
            command: &[&shell[..], &command].concat(),
            env: &BTreeMap::new(),
            folders: Vec::new(),
            working_dir: &folder,
        };
        let log = folder.join("log");
        let process = journey.cluster.sandbox.start("client", &invocation, log);
        Self { process, seen: 0 }
    }

    /// An administrator with `peer`, which asks the org's next peer when one does not answer: Fabric 1.4 has no gateway.
    pub fn start_without_gateway(journey: &Journey) -> Self {
        let (cluster, peers) = (&journey.cluster, journey.nodes("peer"));
        let admin = Admin::new(cluster, peers[0]).impatient();
        let orderer = journey.nodes("orderer")[0];
        let orderers = format!("{}-orderer-svc", orderer.label("org"));
        let at = |service: &str| address(cluster, &[], service, "grpc");
        let invoke = format!(
            "peer chaincode invoke -C {} -n store -c '{{\"Args\":[\"put\",\"last\",\"\"]}}' --waitForEvent -o {} --tls --cafile {} --tlsRootCertFiles {}",
            journey.channel,
            at(&orderers),
            Admin::new(cluster, orderer).ca().display(),
            admin.ca().display()
        );
        let own = peers
            .iter()
            .filter(|peer| peer.label("org") == peers[0].label("org"));
        let own: Vec<String> = own.map(|peer| at(&peer.name)).collect();
        let calls = format!(
            "date +%s%3N; while :; do for peer in {}; do timeout 10 {invoke} --peerAddresses $peer && date +%s%3N && break; done; done",
            own.join(" ")
        );
        let process = admin.start(cluster, &own[0], &["sh", "-c", &calls]);
        Self { process, seen: 0 }
    }

    fn succeeded(&self) -> Vec<u64> {
        let log = self.process.log();
        log.lines().filter_map(|line| line.parse().ok()).collect()
    }

    /// Says how long the client had to wait at most since the last time, once it goes on.
    pub fn paused(&mut self, journey: &Journey, during: &str) {
        let before = self.succeeded().len();
        let calls = journey.cluster.wait("the client to go on", || {
            let calls = self.succeeded();
            let log = self.process.tail();
            (calls.len() > before + 1).then_some(calls).ok_or(log)
        });
        let since = &calls[self.seen.saturating_sub(1)..];
        let pause = since.windows(2).map(|pair| pair[1] - pair[0]).max();
        let pause = pause.unwrap_or_default() as f64 / 1000.0;
        say(&format!(
            "conformance: {during}: {} calls, at most {pause:.1} seconds apart",
            since.len()
        ));
        self.seen = calls.len();
    }
}
