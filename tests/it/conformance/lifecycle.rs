//! The chaincode lifecycle for two orgs, run with Fabric's `peer`: from installing fabkube's
//! packages to a successful query. Each test decides how peers run the chaincode.

use super::client::{Address, Admin, CHANNEL, address};
use super::cluster::{Cluster, Peers};
use super::manifests::Manifests;
use super::network::join_orderers;
use super::pod::Pod;
use super::process::FABRIC_PATIENCE;
use crate::support::{Project, root, stdout_of};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The chaincode's image.
pub const IMAGE: &str = "registry.example.com/store@sha256:\
                         9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

const DEFINITION: &[&str] = &[
    "--channelID",
    CHANNEL,
    "--name",
    "store",
    "--version",
    "1.0",
    "--sequence",
    "1",
];
const POLICY: &[&str] = &["--signature-policy", "AND('Org1MSP.peer', 'Org2MSP.peer')"];

/// The sample with this chaincode and only the given values.
pub fn project(values: &str) -> Project {
    with_chaincode(Project::sample(), values)
}

/// Adds this chaincode to a project and replaces its values.
pub fn with_chaincode(project: Project, values: &str) -> Project {
    let chaincode = format!(
        "  chaincodes:
    - name: store
      version: '1.0'
      image: {IMAGE}
      channels: [{{name: mychannel, policy: \"AND('Org1MSP.peer', 'Org2MSP.peer')\"}}]\n"
    );
    project.append("network.yaml", &chaincode);
    project.write("values.yaml", values);
    project
}

/// Lays out the cluster without starting it, and builds the chaincode binary.
pub fn lay_out(project: &Project, bin: &Path, peers: Peers) -> (Cluster, PathBuf) {
    let manifests = Manifests::of(project, &[]);
    let cluster = Cluster::with(manifests, bin, &[], peers);
    let program = build(&cluster);
    (cluster, program)
}

/// Builds `tests/chaincode`.
pub fn build(cluster: &Cluster) -> PathBuf {
    build_at(&cluster.folder("program").join("store"), "tests/chaincode")
}

/// Builds a Go program from this repository to the given path.
pub fn build_at(program: &Path, sources: &str) -> PathBuf {
    let mut go = Command::new("go");
    go.args(["build", "-o"]).arg(program).arg(".");
    stdout_of(go.current_dir(root().join(sources)));
    program.to_owned()
}

/// Points chaincode servers at the local binary, and peers at the local ccaas builder.
pub fn serve(cluster: &mut Cluster, program: &Path, builder: &Path) {
    for pod in &mut cluster.pods {
        match pod.label("app.kubernetes.io/component") {
            "chaincode" => pod.run_as(program),
            "peer" => find_builder(pod, builder),
            _ => {}
        }
    }
}

/// Points a peer at the local ccaas builder.
pub fn find_builder(peer: &Pod, builder: &Path) {
    let folder = PathBuf::from(peer.variable("FABRIC_CFG_PATH"));
    let in_image = "/opt/hyperledger/ccaas_builder";
    peer.replace_in(&folder, "core.yaml", in_image, builder.to_str().unwrap());
}

/// Calls a chaincode that is already committed.
pub fn put_and_get(cluster: &Cluster, project: &Project) {
    Orgs::of(cluster, project).put_and_get();
}

/// Starts orderers and peers, installs fabkube's packages, commits the definition, then invokes the
/// chaincode and queries each org.
pub fn answers(cluster: &Cluster, project: &Project) {
    let orgs = Orgs::join(cluster, project);
    orgs.define();
    orgs.put_and_get();
}

/// Two orgs with one peer each in the channel, and the orderer org.
struct Orgs<'a> {
    cluster: &'a Cluster,
    project: &'a Project,
    peers: Vec<Org>,
    orderers: Org,
}

/// An org's administrator, the address of its first node, and its TLS root.
struct Org {
    admin: Admin,
    at: Address,
    root: String,
}

impl<'a> Orgs<'a> {
    /// Starts the nodes and joins them to the channel.
    fn join(cluster: &'a Cluster, project: &'a Project) -> Self {
        let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
        let block = block.to_str().unwrap();
        cluster.start("orderer");
        join_orderers(cluster, &[], block);
        cluster.start("peer");
        let orgs = Self::of(cluster, project);
        for org in &orgs.peers {
            orgs.ask(org, &["channel", "join", "-b", block]);
        }
        orgs
    }

    /// Uses the first peer of each org.
    fn of(cluster: &'a Cluster, project: &'a Project) -> Self {
        let org = |pod| Org::of(cluster, pod);
        let mut peers = cluster.nodes("peer");
        peers.dedup_by_key(|pod| pod.label("org").to_owned());
        Self {
            cluster,
            project,
            peers: peers.into_iter().map(org).collect(),
            orderers: org(cluster.nodes("orderer")[0]),
        }
    }

    /// Each org installs its package and approves the definition; the first org commits it.
    fn define(&self) {
        for (org, name) in self.peers.iter().zip(["Org1", "Org2"]) {
            let package = self.project.join(format!("{name}.tgz"));
            let package = package.to_str().unwrap();
            let id = self
                .project
                .run(&[
                    "chaincode",
                    "package",
                    "store",
                    "--org",
                    name,
                    "-o",
                    package,
                ])
                .ok()
                .stdout;
            let id = id.trim();
            assert_eq!(
                self.ask(
                    org,
                    &["lifecycle", "chaincode", "calculatepackageid", package]
                )
                .trim(),
                id
            );
            self.ask(org, &["lifecycle", "chaincode", "install", package]);
            let installed = self.ask(org, &["lifecycle", "chaincode", "queryinstalled"]);
            assert_contains!(installed, &format!("Package ID: {id}, Label: "));
            self.send(
                org,
                &[
                    &[
                        "lifecycle",
                        "chaincode",
                        "approveformyorg",
                        "--package-id",
                        id,
                    ],
                    DEFINITION,
                    POLICY,
                ],
            );
        }
        self.send(
            &self.peers[0],
            &[
                &["lifecycle", "chaincode", "commit"],
                DEFINITION,
                POLICY,
                &self.both(),
            ],
        );
    }

    /// The first org writes a value, endorsed by both, and each org reads it back.
    fn put_and_get(&self) {
        let put = [
            "chaincode",
            "invoke",
            "-C",
            CHANNEL,
            "-n",
            "store",
            "-c",
            r#"{"Args":["put","who","fabkube"]}"#,
        ];
        self.send(&self.peers[0], &[&put, &["--waitForEvent"], &self.both()]);
        for Org { admin, at, .. } in &self.peers {
            let get = [
                "chaincode",
                "query",
                "-C",
                CHANNEL,
                "-n",
                "store",
                "-c",
                r#"{"Args":["get","who"]}"#,
            ];
            self.cluster
                .wait(&format!("the written value on {at}"), || {
                    let answer = admin.peer(self.cluster, at, &get)?;
                    (answer.trim() == "fabkube").then_some(()).ok_or(answer)
                });
        }
    }

    fn ask(&self, org: &Org, args: &[&str]) -> String {
        org.admin
            .peer(self.cluster, &org.at, args)
            .unwrap_or_else(|e| panic!("{e}{}", self.cluster.tails()))
    }

    fn send(&self, org: &Org, args: &[&[&str]]) {
        let to_orderer = [
            "-o",
            &self.orderers.at,
            "--tls",
            "--cafile",
            &self.orderers.root,
        ];
        let args = [args, &[&["--waitForEventTimeout", FABRIC_PATIENCE]]]
            .concat()
            .concat();
        org.admin.send(self.cluster, &org.at, &to_orderer, &args);
    }

    /// The `peer` arguments that target both peers.
    fn both(&self) -> Vec<&str> {
        self.peers
            .iter()
            .flat_map(|org| ["--peerAddresses", &org.at, "--tlsRootCertFiles", &org.root])
            .collect()
    }
}

impl Org {
    fn of(cluster: &Cluster, node: &Pod) -> Self {
        let admin = Admin::new(cluster, node);
        let root = admin.ca().to_str().unwrap().to_owned();
        Self {
            admin,
            at: address(cluster, &[], &node.name, "grpc"),
            root,
        }
    }
}
