//! Fabric judges fabkube's verdicts on random updates: real nodes get each update, then a
//! transaction, and then the undo. `FABKUBE_CASES` sets their number (200 take about 20 minutes),
//! and `FABKUBE_SEED` the seed.

mod changes;

use super::client::{Address, Admin, address};
use super::cluster::{Cluster, Peers};
use super::lifecycle::{self, IMAGE};
use super::network::metric;
use super::programs::{ccaas_builder, programs_from, say};
use crate::support::{Project, files};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use changes::{Changes, with_versions};
use fabkube_project::test_sampling;
use fabric_proto::common::{
    Block, BlockData, BlockHeader, BlockMetadata, ChannelHeader, Envelope, HEADER_TYPE_CONFIG,
    HEADER_TYPE_CONFIG_UPDATE, Header, Payload,
};
use fabric_proto::configtx::{Config, ConfigEnvelope, ConfigUpdateEnvelope};
use fastrand::Rng;
use prost::Message;
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

/// The folder and the MSP ID of each organization.
const ORGS: [(&str, &str); 3] = [
    ("ordererOrganizations/example.com", "OrdererMSP"),
    ("peerOrganizations/org1.example.com", "Org1MSP"),
    ("peerOrganizations/org2.example.com", "Org2MSP"),
];

/// How long a peer may take to commit a block that exists.
const TIME_TO_COMMIT: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Passes,
    NeedsConsent,
    Refused,
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_confirms_the_verdicts_on_random_updates() {
    let trials = test_sampling::seeds(30).count();
    let bin = programs_from(2, 5);
    let project = project();
    let (mut cluster, server) = lifecycle::lay_out(&project, &bin, Peers::OneOfEach);
    lifecycle::serve(&mut cluster, &server, &ccaas_builder(&bin));
    for component in ["chaincode", "orderer", "peer"] {
        cluster.start(component);
    }
    let mut changes = Changes {
        rng: Rng::with_seed(test_sampling::seed()),
        revocations: revocations(&project),
    };
    let mut court = Court::new(&cluster, &project, bin);

    let mut results = BTreeMap::<_, usize>::new();
    let mut wrong = Vec::new();
    let mut before = court.new_channel();
    while results.values().sum::<usize>() < trials {
        let mut after = before.clone();
        changes.change(&mut after);
        let after = with_versions(&before, &after);
        if after == before || !court.update(&before, &after) {
            continue;
        }
        let (verdict, report) = court.verdict();
        let transacts = court.transact();
        let undone = with_versions(&after, &before);
        let works = transacts && court.update(&after, &undone);
        *results
            .entry((verdict, if works { "works" } else { "fails" }))
            .or_default() += 1;
        if verdict
            == if works {
                Verdict::Refused
            } else {
                Verdict::Passes
            }
        {
            wrong.push(format!(
                "{verdict:?}, but transaction: {transacts}, both: {works}\n{report}"
            ));
        }
        before = if works { undone } else { court.new_channel() };
    }
    say(&format!("conformance: random updates: {results:?}"));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn project() -> Project {
    let project = Project::empty();
    let chaincode = format!("store={IMAGE}");
    project.ok(&format!(
        "init . --peers 1 --orderers 1 --chaincode {chaincode}"
    ));
    project.write("values.yaml", "peer: {stateDatabase: leveldb}\n");
    project.replace(
        "configtx.yaml",
        "MaxMessageCount: 500",
        "MaxMessageCount: 1",
    );
    project.replace(
        "configtx.yaml",
        "  EtcdRaft:\n",
        "  EtcdRaft:\n    Options: {TickInterval: 50ms}\n",
    );
    let acls = "Application: &ApplicationDefaults\n  ACLs: {event/Block: Readers}\n";
    project.replace("configtx.yaml", "Application: &ApplicationDefaults\n", acls);
    project
}

/// See [`Changes::revocations`].
fn revocations(project: &Project) -> Vec<(usize, String)> {
    let names = [
        (0, "orderer0."),
        (0, "Admin@"),
        (1, "peer0."),
        (1, "Admin@"),
        (2, "User1@"),
    ];
    let revoke = |(org, name): (usize, &str)| {
        let copy = Project::copy_of(project.path());
        let folder = ORGS[org].0;
        let name = format!("{name}{}", folder.split_once('/').unwrap().1);
        // A single consenter gets no new key, and the sample has three.
        for file in ["crypto-config.yaml", "configtx.yaml", "network.yaml"] {
            copy.write(file, &Project::sample().read(file));
        }
        copy.remove("fabkube.lock");
        copy.remove("channel-artifacts");
        copy.ok("crypto generate");
        copy.ok(&format!("crypto renew --new-key --node {name}"));
        let lists = files(&copy.join("crypto-config").join(folder).join("msp/crls"));
        (org, BASE64_STANDARD.encode(lists.values().next().unwrap()))
    };
    names.into_iter().map(revoke).collect()
}

/// One orderer and two peers, with the channel that is tried now.
struct Court<'a> {
    cluster: &'a Cluster,
    project: &'a Project,
    bin: PathBuf,
    /// The number of channels and transactions so far, for their names.
    count: usize,
    channel: String,
    /// In the order of [`ORGS`], each with the address of its node.
    admins: Vec<(Admin, Address)>,
    clients: Vec<Admin>,
}

impl<'a> Court<'a> {
    fn new(cluster: &'a Cluster, project: &'a Project, bin: PathBuf) -> Self {
        let nodes = [cluster.nodes("orderer"), cluster.nodes("peer")].concat();
        let admins = nodes.iter().map(|node| {
            (
                Admin::new(cluster, node),
                address(cluster, &[], &node.name, "grpc"),
            )
        });
        let clients = nodes
            .iter()
            .zip(ORGS)
            .skip(1)
            .map(|(node, (folder, msp_id))| {
                let user = format!(
                    "crypto-config/{folder}/users/User1@{}/msp",
                    folder.split_once('/').unwrap().1
                );
                Admin::new(cluster, node).acting_as(&project.join(user), msp_id)
            });
        Self {
            admins: admins.collect(),
            clients: clients.collect(),
            cluster,
            project,
            bin,
            count: 0,
            channel: "mychannel".to_owned(),
        }
    }

    /// Programs can write only to the folder of their user.
    fn file(&self, name: &str) -> String {
        self.admins[0]
            .0
            .folder()
            .join(name)
            .to_str()
            .unwrap()
            .to_owned()
    }

    fn configtxlator(&self, args: &[&str]) -> Option<Vec<u8>> {
        let output = Command::new(self.bin.join("configtxlator"))
            .args(args)
            .output()
            .unwrap();
        output.status.success().then_some(output.stdout)
    }

    /// Runs `peer` with the options for the orderer. With `Peers::All`, both peers endorse.
    fn send(
        &self,
        user: &Admin,
        at: &Address,
        endorsers: Peers,
        args: &str,
    ) -> Result<String, String> {
        let root = |index: usize| self.admins[index].0.ca().display().to_string();
        let mut args = format!("{args} -o {} --tls --cafile {}", self.admins[0].1, root(0));
        if endorsers == Peers::All {
            for index in 1..3 {
                let at = &self.admins[index].1;
                args += &format!(" --peerAddresses {at} --tlsRootCertFiles {}", root(index));
            }
        }
        user.peer(self.cluster, at, &args.split(' ').collect::<Vec<_>>())
    }

    fn heights(&self, component: &str) -> Vec<f64> {
        let height = |node| metric(node, "ledger_blockchain_height", &self.channel).unwrap();
        self.cluster
            .nodes(component)
            .into_iter()
            .map(height)
            .collect()
    }

    fn reach(&self, component: &str, height: f64) -> bool {
        let end = Instant::now() + TIME_TO_COMMIT;
        while self
            .heights(component)
            .iter()
            .any(|reached| *reached < height)
        {
            if Instant::now() > end {
                return false;
            }
            std::thread::sleep(Duration::from_millis(30));
        }
        true
    }

    /// Starts a channel with the chaincode, and returns its group `/Channel`.
    fn new_channel(&mut self) -> Value {
        let cluster = self.cluster;
        let project = self.project;
        let orderer = &self.admins[0].0;
        let at = &address(cluster, &[], &cluster.nodes("orderer")[0].name, "admin");
        cluster.wait("the admin port", || {
            orderer.osnadmin(cluster, at, &["remove", "--channelID", &self.channel])
        });
        let is_first = self.count == 0;
        self.count += 1;
        let name = format!("trial{}", self.count);
        let channels = format!("channels: [{{name: {name}, profile: mychannel}}]");
        let chaincodes =
            format!("chaincodes: [{{name: store, image: {IMAGE}, channels: [{{name: {name}}}]}}]");
        project.write(
            "network.yaml",
            &format!("network: {{{channels}, {chaincodes}}}"),
        );
        project.ok("channel genesis");
        self.channel.clone_from(&name);
        let block = &format!(
            "{}/channel-artifacts/{name}.block",
            project.path().display()
        );
        orderer
            .osnadmin(
                cluster,
                at,
                &["join", "--channelID", &name, "--config-block", block],
            )
            .unwrap();

        let definition = format!("-C {name} -n store --version 1.0 --sequence 1");
        for ((admin, at), org) in self.admins[1..].iter().zip(["Org1", "Org2"]) {
            let package = &self.file(&format!("{org}.{name}.tgz"));
            let id = project
                .run(&["chaincode", "package", "store", "--org", org, "-o", package])
                .ok()
                .stdout;
            if is_first {
                admin
                    .peer(cluster, at, &["lifecycle", "chaincode", "install", package])
                    .unwrap();
            }
            admin.join_peer(cluster, at, block);
            let approve = format!(
                "lifecycle chaincode approveformyorg {definition} --package-id {}",
                id.trim()
            );
            cluster.wait("an approval", || {
                self.send(admin, at, Peers::OneOfEach, &approve)
            });
        }
        let (admin, at) = &self.admins[1];
        let commit = format!("lifecycle chaincode commit {definition}");
        cluster.wait("the commit", || self.send(admin, at, Peers::All, &commit));

        let json =
            self.configtxlator(&["proto_decode", "--type", "common.Block", "--input", block]);
        let block: Value = serde_json::from_slice(&json.unwrap()).unwrap();
        block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"].clone()
    }

    /// All administrators sign an update, and each tries to send it. Returns whether it has got
    /// into a block.
    fn update(&self, old: &Value, new: &Value) -> bool {
        let [json, old_file, new_file, update] =
            ["json", "old", "new", "update"].map(|name| self.file(name));
        let encode = |kind, content: Value, file: &str| {
            std::fs::write(&json, content.to_string()).unwrap();
            self.configtxlator(&[
                "proto_encode",
                "--type",
                kind,
                "--input",
                &json,
                "--output",
                file,
            ])
            .is_some()
        };
        let compute = [
            "compute_update",
            "--channel_id",
            &self.channel,
            "--original",
            &old_file,
            "--updated",
            &new_file,
            "--output",
            &update,
        ];
        let config = |group| serde_json::json!({"channel_group": group});
        if !encode("common.Config", config(old), &old_file)
            || !encode("common.Config", config(new), &new_file)
            || self.configtxlator(&compute).is_none()
        {
            return false;
        }
        let unsigned = ConfigUpdateEnvelope {
            config_update: std::fs::read(&update).unwrap(),
            signatures: Vec::new(),
        };
        std::fs::write(
            &update,
            envelope(&self.channel, HEADER_TYPE_CONFIG_UPDATE, &unsigned),
        )
        .unwrap();
        self.project.run(&["channel", "sign", &update]).ok();

        let height = self.heights("orderer")[0];
        let send = format!("channel update -c {} -f {update}", self.channel);
        self.admins
            .iter()
            .any(|(admin, at)| self.send(admin, at, Peers::OneOfEach, &send).is_ok())
            && self.reach("orderer", height + 1.0)
    }

    /// What fabkube says about the last [`Self::update`], with its output.
    fn verdict(&self) -> (Verdict, String) {
        // It reads the running configuration from a block.
        let config = std::fs::read(self.file("old")).unwrap();
        std::fs::write(self.file("block"), block_with(&self.channel, &config)).unwrap();
        let ran = self.project.run(&[
            "channel",
            "update",
            "--from",
            &self.file("block"),
            "--to",
            &self.file("new"),
        ]);
        let report = ran.stdout + &ran.stderr;
        assert!(
            !report.contains("error") || report.contains("error[FK0438]"),
            "{report}"
        );
        match (report.contains("error[FK0438]"), report.contains("FK0439")) {
            (true, _) => (Verdict::Refused, report),
            (_, true) => (Verdict::NeedsConsent, report),
            _ => (Verdict::Passes, report),
        }
    }

    /// Whether any user can write a value that both peers then have.
    fn transact(&mut self) -> bool {
        self.count += 1;
        let height = self.heights("orderer")[0];
        let value = self.count.to_string();
        let call = |verb, args: &str| {
            format!(
                r#"chaincode {verb} -C {} -n store -c {{"Args":[{args}]}}"#,
                self.channel
            )
        };
        let put = call("invoke", &format!(r#""put","key","{value}""#));
        let get = call("query", r#""get","key""#);
        let admins = self.admins[1..].iter().map(|(admin, _)| admin);
        self.reach("peer", height)
            && self.clients.iter().chain(admins).any(|user| {
                let has_value = |(admin, at): &(Admin, Address)| {
                    let get = format!(
                        "{get} --peerAddresses {at} --tlsRootCertFiles {}",
                        admin.ca().display()
                    );
                    self.send(user, at, Peers::OneOfEach, &get)
                        .is_ok_and(|answer| answer.trim() == value)
                };
                let height = self.heights("orderer")[0];
                self.send(user, &self.admins[1].1, Peers::All, &put).is_ok()
                    && self.reach("peer", height + 1.0)
                    && self.admins[1..].iter().all(has_value)
            })
    }
}

/// An encoded envelope without a signature.
fn envelope(channel: &str, kind: i32, content: &impl Message) -> Vec<u8> {
    let header = ChannelHeader {
        r#type: kind,
        channel_id: channel.to_owned(),
        ..Default::default()
    };
    let payload = Payload {
        header: Some(Header {
            channel_header: header.encode_to_vec(),
            ..Default::default()
        }),
        data: content.encode_to_vec(),
    };
    let envelope = Envelope {
        payload: payload.encode_to_vec(),
        ..Default::default()
    };
    envelope.encode_to_vec()
}

/// A block with an encoded `Config`.
fn block_with(channel: &str, config: &[u8]) -> Vec<u8> {
    let content = ConfigEnvelope {
        config: Config::decode(config).ok(),
        last_update: None,
    };
    let data = envelope(channel, HEADER_TYPE_CONFIG, &content);
    let block = Block {
        header: Some(BlockHeader {
            data_hash: Sha256::digest(&data).to_vec(),
            ..Default::default()
        }),
        data: Some(BlockData { data: vec![data] }),
        metadata: Some(BlockMetadata {
            metadata: vec![Vec::new()],
        }),
    };
    block.to_bytes()
}
