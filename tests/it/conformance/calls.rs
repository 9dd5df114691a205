//! Runs the scenario in `crate::client` against real nodes. With `BLESS=1`, the TLS run records
//! their responses.

use super::client::CHANNEL;
use super::cluster::{Cluster, Peers};
use super::pod::Pod;
use super::programs::{ccaas_builder, programs, programs_of, version};
use super::{docker, lifecycle, system_channel};
use crate::client::tape::Tape;
use crate::client::{Nodes, Scenario, USERS, VERSIONS};
use crate::crypto::authorities::{ED25519, Key, P384, openssl};
use crate::support::objects::IntOrString;
use crate::support::{Project, blessing, indented, root};
use fabkube_crypto::{Credentials, Wallet};
use fabric_client::Error;
use fabric_client::endpoint::{ClientTls, Endpoint};
use fabric_client::peer::PeerClient;
use fabric_proto::signer::{Signer, TlsIdentity};
use indoc::{formatdoc, indoc};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

const ORG1: &str = "crypto-config/peerOrganizations/org1.example.com";

#[tokio::test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
async fn the_client_works_without_tls() {
    run(Security::Plain).await;
}

#[tokio::test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
async fn the_client_works_with_tls() {
    run(Security::Tls).await;
}

#[tokio::test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
async fn the_client_works_with_mutual_tls() {
    run(Security::Mutual).await;
}

#[derive(Clone, Copy, PartialEq)]
pub enum Security {
    Plain,
    Tls,
    Mutual,
}

pub struct Network {
    cluster: Cluster,
    pub project: Project,
    wallets: Vec<Wallet>,
    security: Security,
    tape: Tape,
}

async fn run(security: Security) {
    let bin = programs_of("1.4, 2.5 or 3.1", |version| {
        let line = format!("{}.{}.", version.major, version.minor);
        VERSIONS.iter().any(|covered| covered.starts_with(&line))
    });
    let version = version(&bin);
    let network = Network::start(&version, security);
    Scenario::run(&version, &network.tape, Some(&network)).await;
    if security == Security::Tls && blessing() {
        network.tape.save(&version);
    }
    if security == Security::Mutual {
        let mut anonymous = network.endpoint("org1-peer0", "grpc", USERS[0]);
        anonymous.tls = Some(ClientTls::new(&network.roots(), None).unwrap());
        let answer = PeerClient::new(anonymous, network.signer(USERS[0]))
            .channels()
            .await;
        assert!(matches!(answer, Err(Error::Tls(_))), "{answer:?}");
    }
}

fn project(version: &str, security: Security) -> Project {
    let is_legacy = version.starts_with("1.");
    let sample = if is_legacy { "solo" } else { "chaincode" };
    let mut project = Project::copy_of(&root().join("samples").join(sample));
    let values = formatdoc! {"
        fabric: {{version: {version}}}
        peer: {{stateDatabase: leveldb}}
        operations: {{tls: {{enabled: {}}}}}
    ", security == Security::Mutual};
    if is_legacy {
        let chaincode = &indented(
            2,
            indoc! {"
                chaincodes:
                  - name: store
                    version: v1
                    language: golang
                    path: store
                    channels: [{name: mychannel}]
            "},
        );
        project.append("network.yaml", chaincode);
        project.write("store/main.go", "package main\n");
        project.write("values.yaml", &values);
        project.replace(
            "crypto-config.yaml",
            "Users:\n      Count: 1",
            "Users: {Count: 3}",
        );
    } else {
        project.write(
            "network.yaml",
            "network:\n  channels: [{name: mychannel, profile: trade}]\n",
        );
        // Org3 is only in the sample's other channel.
        let orgs = project.read("crypto-config.yaml");
        project.write(
            "crypto-config.yaml",
            orgs.split("  - Name: Org3").next().unwrap(),
        );
        project.replace(
            "crypto-config.yaml",
            "Users: {Count: 1}",
            "Users: {Count: 3}",
        );
        project = lifecycle::with_chaincode(project, &values);
    }
    if version.starts_with("3.") {
        raise_to_3(&project);
    }
    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 10ms");
    match security {
        Security::Plain => system_channel::without_tls(project),
        _ => project,
    }
}

/// Replaces an Org1 user's signing and TLS keys with keys of another type.
fn replace_keys(project: &Project, user: &str, kind: Key<'_>) {
    let certificate = format!("msp/signcerts/{user}.example.com-cert.pem");
    let folder = project.join(format!("{ORG1}/users/{user}.example.com"));
    for (ca, certificate, key) in [
        ("ca", &*certificate, "msp/keystore/priv_sk"),
        ("tlsca", "tls/client.crt", "tls/client.key"),
    ] {
        let request = format!(
            "req -x509 -nodes -subj /OU=client/CN={user}.example.com -out {certificate} -keyout \
             {key} -CA ../../{ca}/{ca}.org1.example.com-cert.pem -CAkey ../../{ca}/priv_sk \
             -addext basicConstraints=CA:FALSE"
        );
        openssl(
            &folder,
            &[&request.split(' ').collect::<Vec<_>>()[..], kind].concat(),
        );
    }
}

impl Network {
    pub fn start(version: &str, security: Security) -> Self {
        let project = project(version, security);
        let (mut cluster, chaincode) = lifecycle::lay_out(&project, &programs(), Peers::All);
        if version.starts_with("1.") {
            project.ok("channel tx");
            project.ok(&format!(
                "channel sign channel-artifacts/{CHANNEL}.tx --envelope -o signed.tx --msp-id \
                 Org1MSP --msp-dir {ORG1}/users/Admin@org1.example.com/msp"
            ));
            project.ok("chaincode package store --org Org1 -o v1");
            project.replace("network.yaml", "v1", "v2");
            project.ok("chaincode package store --org Org1 -o v2");
            for peer in cluster.nodes("peer") {
                docker::serve(&cluster.sandbox, peer, &chaincode);
            }
        } else {
            project.ok("chaincode package store --org Org1 -o Org1");
            project.ok("chaincode package store --org Org2 -o Org2");
            lifecycle::serve(&mut cluster, &chaincode, &ccaas_builder(&programs()));
        }

        replace_keys(&project, USERS[1], P384);
        replace_keys(&project, USERS[2], ED25519);
        let files = fabkube_project::Project::in_dir(project.path());
        let (_, wallets) = fabkube_pipeline::commands::load_wallets(
            &files,
            &|_| false,
            &mut fabkube_diagnostics::Problems::new(),
        )
        .unwrap();

        for pod in &mut cluster.pods {
            let own_ca = pod
                .env
                .get("CORE_PEER_TLS_ROOTCERT_FILE")
                .cloned()
                .unwrap_or_default();
            let org1_ca = format!(
                "[{}/{ORG1}/tlsca/tlsca.org1.example.com-cert.pem]",
                project.path().display()
            );
            let settings: &[(&str, &str)] = match security {
                Security::Plain | Security::Tls => &[],
                Security::Mutual => &[
                    ("CORE_PEER_TLS_CLIENTAUTHREQUIRED", "true"),
                    ("CORE_PEER_TLS_CLIENTROOTCAS_FILES", &own_ca),
                    ("ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED", "true"),
                    ("ORDERER_GENERAL_TLS_CLIENTROOTCAS", &org1_ca),
                ],
            };
            let quick = [("CORE_PEER_GOSSIP_RECONNECTINTERVAL", "1s")];
            pod.env.extend(
                settings
                    .iter()
                    .chain(&quick)
                    .map(|&(name, value)| (name.into(), value.into())),
            );
        }
        for component in ["chaincode", "orderer", "peer"] {
            cluster.start(component);
        }
        Self {
            cluster,
            project,
            wallets,
            security,
            tape: Tape::default(),
        }
    }

    fn pod(&self, node: &str) -> &Pod {
        self.cluster
            .pods
            .iter()
            .find(|pod| pod.name.starts_with(node))
            .unwrap()
    }

    fn user(&self, user: &str) -> &Arc<Credentials> {
        self.wallets
            .iter()
            .flat_map(|wallet| &wallet.users)
            .find(|(name, _)| name.starts_with(user))
            .unwrap()
            .1
    }

    fn roots(&self) -> Vec<u8> {
        self.wallets
            .iter()
            .flat_map(|wallet| wallet.tls_roots_pem.clone())
            .collect()
    }
}

impl Nodes for Network {
    fn endpoint(&self, node: &str, port: &str, user: &str) -> Endpoint {
        let pod = self.pod(node);
        let dialer = Arc::new(SocketAddr::from(
            pod.port(&IntOrString::String(port.into())),
        ));
        let tls =
            |identity: Option<TlsIdentity>| Some(ClientTls::new(&self.roots(), identity).unwrap());
        let tls = match (self.security, port) {
            (Security::Plain, "grpc" | "operations") | (Security::Tls, "operations") => None,
            (Security::Tls, "grpc") => tls(None),
            // This port trusts no user's certificate.
            (Security::Mutual, "operations") => {
                let secret = format!("{}-prometheus", pod.label("org"));
                let secret = self.cluster.manifests.secret(&secret);
                tls(Some(TlsIdentity {
                    certificate: &secret["tls.crt"],
                    key: &secret["tls.key"],
                }))
            }
            _ => tls(self.user(user).tls()),
        };
        let host = super::cluster::host(self.cluster.manifests.service(&pod.name));
        let node = Endpoint {
            dialer,
            host,
            tls,
            timeout: Duration::from_secs(60),
        };
        match self.security {
            Security::Tls if blessing() => self.tape.endpoint(Some(node)),
            _ => node,
        }
    }

    fn has_tls(&self) -> bool {
        self.security != Security::Plain
    }

    fn signer(&self, user: &str) -> Arc<dyn Signer> {
        self.user(user).clone()
    }

    fn file(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.project.join(name)).unwrap()
    }

    fn snapshot(&self, node: &str, block: u64) -> String {
        let data = self.pod(node).folder_at("/var/hyperledger/production");
        format!("{}/snapshots/completed/{CHANNEL}/{block}", data.display())
    }

    fn stop(&self, node: &str) {
        self.cluster.end(self.pod(node));
    }
}

/// Enables the `V3_0` channel capability.
pub fn raise_to_3(project: &Project) {
    let text = project.read("configtx.yaml");
    let (others, channel) = text.split_once("\nChannel: ").unwrap();
    let channel = channel.replacen("V2_0: true", "V3_0: true", 1);
    project.write("configtx.yaml", &[others, "\nChannel: ", &channel].concat());
}
