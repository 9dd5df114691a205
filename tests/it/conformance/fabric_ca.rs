//! Runs a Fabric CA from the manifests and checks that peers and orderers accept the identities it
//! enrols. Requires `fabric-ca-server` and `fabric-ca-client` in `FABKUBE_FABRIC_CA_BIN`.

use super::client::{Address, Admin, address};
use super::cluster::Cluster;
use super::manifests::Manifests;
use super::network::{join_orderers, leave_couchdb_out, no_secret_is_logged};
use super::operations::metrics;
use super::pod::write_files;
use super::programs::{passed, programs_from, programs_of_fabric_ca};
use crate::crypto::authorities::{P384, company_ca};
use crate::support::{Project, files};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Instant;

const CHANNEL_BLOCK: &str = "channel-artifacts/mychannel.block";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN and FABKUBE_FABRIC_CA_BIN"]
fn peer_accepts_users_enrolled_by_fabric_ca() {
    enrols("the sample", Project::sample);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN and FABKUBE_FABRIC_CA_BIN"]
fn peer_accepts_users_enrolled_by_intermediate_fabric_ca() {
    enrols("a company's CA on P-384", || {
        let project = Project::sample();
        let dir = project.join("crypto-config/peerOrganizations/org1.example.com/ca");
        company_ca(&dir, P384);
        for name in ["extensions", "root.key", "root.csr", "ca.csr"] {
            std::fs::remove_file(dir.join(name)).unwrap();
        }
        project
    });
}

fn enrols(case: &str, project: impl Fn() -> Project) {
    let bin = programs_from(2, 5);
    assert!(
        programs_of_fabric_ca().is_some(),
        "FABKUBE_FABRIC_CA_BIN is not set"
    );
    let begun = Instant::now();
    let project = project();
    project.write("own.yaml", "ca: {enabled: true, logLevel: debug}\n");
    let manifests = Manifests::of(&project, &["-f", "own.yaml"]);
    let mut cluster = Cluster::new(manifests, &bin, &[]);
    leave_couchdb_out(&mut cluster, case);
    cluster.start("ca");
    cluster.start("orderer");
    let block = project.join(CHANNEL_BLOCK);
    join_orderers(&cluster, &[], block.to_str().unwrap());
    cluster.start("peer");

    let ca = Ca::of(&cluster, "org1");
    let [user, admin] = [("appuser", "client"), ("operator", "admin")].map(|(name, kind)| {
        ca.register("ca", name, kind);
        ca.enrol("ca", name, &[])
    });
    let peer = cluster
        .nodes("peer")
        .into_iter()
        .find(|peer| peer.label("org") == "org1")
        .expect("org1 has a peer");
    let at = address(&cluster, &[], &peer.name, "grpc");
    let org_msp = project.join("crypto-config/peerOrganizations/org1.example.com/msp");
    let acting_as = |msp: &Path| {
        Admin::new(&cluster, peer).acting_as(&Ca::with_roots(msp, &org_msp), "Org1MSP")
    };
    let listed = acting_as(&user).peer(&cluster, &at, &["channel", "list"]);
    assert!(listed.is_ok(), "{listed:?}\n{}", cluster.tails());
    // With NodeOUs, the identity's type determines its role.
    let join = ["channel", "join", "-b", block.to_str().unwrap()];
    let refused = acting_as(&user).peer(&cluster, &at, &join);
    assert!(
        matches!(&refused, Err(reason) if reason.contains("access denied")),
        "{refused:?}"
    );
    acting_as(&admin)
        .peer(&cluster, &at, &join)
        .unwrap_or_else(|e| panic!("{e}{}", cluster.tails()));

    assert_admin_port_refuses_tls_enrolment(&cluster);
    assert_no_keys_on_volumes(&cluster);
    for pod in cluster.nodes("ca") {
        let told = metrics(pod).unwrap_or_else(|e| panic!("{}: {e}", pod.name));
        assert_contains!(told, "api_request_count");
    }
    no_secret_is_logged(&cluster);

    // The CA's state survives a pod restart.
    cluster.end_all();
    cluster.start("ca");
    ca.enrol("ca", "appuser", &[]);
    passed(&format!("a Fabric CA, {case}"), begun);
}

/// The orderers' admin port accepts only administrators, not every certificate of the TLS CA.
fn assert_admin_port_refuses_tls_enrolment(cluster: &Cluster) {
    let orderer = cluster.nodes("orderer")[0];
    let ca = Ca::of(cluster, orderer.label("org"));
    ca.register("tlsca", "watcher", "client");
    let msp = ca.enrol(
        "tlsca",
        "watcher",
        &[
            "--enrollment.profile",
            "tls",
            "--csr.hosts",
            "watcher.example.com",
        ],
    );
    let [certificate, key] = ["signcerts", "keystore"].map(|folder| only_file(&msp.join(folder)));
    let at = address(cluster, &[], &orderer.name, "admin");
    let tls = [
        "-o",
        &at,
        "--ca-file",
        ca.root(),
        "--client-cert",
        &certificate,
        "--client-key",
        &key,
    ];
    let listed = ca.run(
        &[&["osnadmin", "channel", "list"], &tls[..]].concat(),
        &BTreeMap::new(),
    );
    assert!(
        matches!(&listed, Err(printed) if printed.contains("tls:")),
        "{listed:?}\n{}",
        cluster.tails()
    );
}

/// The CAs' private keys exist only in the Secret and in memory.
fn assert_no_keys_on_volumes(cluster: &Cluster) {
    for pod in cluster.nodes("ca") {
        let paths: Vec<PathBuf> = files(pod.folder_at("/var/hyperledger/fabric-ca"))
            .into_keys()
            .collect();
        assert!(
            paths
                .iter()
                .any(|path| path.ends_with("tlsca/fabric-ca-server.db")),
            "{paths:?}"
        );
        assert!(
            !paths
                .iter()
                .any(|path| path.to_string_lossy().ends_with("_sk")),
            "{paths:?}"
        );
        assert_eq!(
            files(pod.folder_at("/var/run/keystore")).len(),
            2,
            "both CA keys should be in the configured keystore"
        );
    }
}

/// A Fabric CA client with the bootstrap user's credentials.
struct Ca<'a> {
    cluster: &'a Cluster,
    at: Address,
    folder: PathBuf,
    root: String,
    bootstrap: BTreeMap<String, String>,
}

impl<'a> Ca<'a> {
    fn of(cluster: &'a Cluster, org: &str) -> Self {
        let folder = cluster.folder(&format!("client-of-{org}-ca"));
        let tls = folder.join("tls");
        let manifests = &cluster.manifests;
        // Clients only need the root certificate, not the CA's key pair.
        let mut secret = manifests.secret(&format!("{org}-ca-tls"));
        secret.retain(|key, _| key == "ca.crt");
        write_files(&secret, None, None, &tls);
        let bootstrap = manifests
            .secret(&format!("{org}-ca-bootstrap"))
            .into_iter()
            .map(|(key, value)| (key, String::from_utf8(value).unwrap()))
            .collect();
        let at = address(cluster, &[], &format!("{org}-ca"), "https");
        Self {
            cluster,
            at,
            root: tls.join("ca.crt").to_str().unwrap().to_owned(),
            folder,
            bootstrap,
        }
    }

    fn root(&self) -> &str {
        &self.root
    }

    /// Registers an identity as the bootstrap user. Its secret is its name reversed.
    fn register(&self, ca: &str, name: &str, kind: &str) {
        let home = self.folder.join(format!("registrar-of-{ca}"));
        if !home.exists() {
            let user = &self.bootstrap["username"];
            let password = &self.bootstrap["password"];
            self.client(
                ca,
                &home,
                &[
                    "enroll",
                    "-u",
                    &format!("https://{user}:{password}@{}", self.at),
                ],
            );
        }
        let id = [
            "--id.name",
            name,
            "--id.type",
            kind,
            "--id.secret",
            &secret_of(name),
        ];
        let url = format!("https://{}", self.at);
        self.client(ca, &home, &[&["register", "-u", &url], &id[..]].concat());
    }

    /// Enrols a registered identity and returns the MSP directory that the client created.
    fn enrol(&self, ca: &str, name: &str, more: &[&str]) -> PathBuf {
        let home = self.folder.join(format!("{name}-of-{ca}"));
        let url = format!("https://{name}:{}@{}", secret_of(name), self.at);
        self.client(ca, &home, &[&["enroll", "-u", &url], more].concat());
        home.join("msp")
    }

    /// Builds a user's MSP as docs/guides/fabric-ca.md describes: the enrolled identity, with the
    /// org's public MSP replacing the CA certificates that the client wrote.
    fn with_roots(enrolled: &Path, org_msp: &Path) -> PathBuf {
        let msp = enrolled.with_file_name("whole-msp");
        crate::support::copy_tree(enrolled, &msp);
        for folder in ["cacerts", "intermediatecerts"] {
            drop(std::fs::remove_dir_all(msp.join(folder)));
        }
        crate::support::copy_tree(org_msp, &msp);
        msp
    }

    fn client(&self, ca: &str, home: &Path, args: &[&str]) {
        let home = (
            "FABRIC_CA_CLIENT_HOME".to_owned(),
            home.to_str().unwrap().to_owned(),
        );
        self.run(
            &[
                &["fabric-ca-client"],
                args,
                &["--caname", ca, "--tls.certfiles", &self.root],
            ]
            .concat(),
            &[home].into(),
        )
        .unwrap_or_else(|e| panic!("{e}\n{}", self.cluster.tails()));
    }

    fn run(&self, command: &[&str], env: &BTreeMap<String, String>) -> Result<String, String> {
        self.cluster.sandbox.run_in(&self.folder, command, env)
    }
}

fn secret_of(name: &str) -> String {
    name.chars().rev().collect()
}

fn only_file(folder: &Path) -> String {
    let names: Vec<PathBuf> = files(folder).into_keys().collect();
    let [name] = names.as_slice() else {
        panic!(
            "expected exactly one file in {}: {names:?}",
            folder.display()
        )
    };
    folder.join(name).to_str().unwrap().to_owned()
}
