//! Tests config updates against Fabric: orderers accept them, a new orderer catches up, and
//! configtxlator computes the same updates.

use super::client::{Admin, CHANNEL, address};
use super::cluster::Cluster;
use super::manifests::Manifests;
use super::network::{join_orderers, leave_couchdb_out};
use super::pod::Pod;
use super::programs::{passed, programs, programs_from};
use crate::support::{Project, words};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// A network with an orderer and an org that are not in the channel yet.
pub fn project_before() -> Project {
    let project = Project::sample();
    project.replace(
        "crypto-config.yaml",
        "      - Hostname: orderer2\n",
        "      - Hostname: orderer2\n      - Hostname: orderer3\n",
    );
    let org3 = section(
        &project.read("crypto-config.yaml"),
        "  - Name: Org2",
        "\u{0}",
    )
    .replace("Org2", "Org3")
    .replace("org2", "org3");
    project.append("crypto-config.yaml", &org3);
    project
}

/// Adds that orderer and org to configtx.yaml, and changes the batch size and an anchor peer.
pub fn change(project: &Project) {
    let name = "configtx.yaml";
    let org3 = section(&project.read(name), "  - &Org2", "Application: &")
        .replace("Org2", "Org3")
        .replace("org2", "org3");
    project.replace(name, "Application: &", &format!("{org3}Application: &"));
    project.replace(
        name,
        "        - *Org2\n",
        "        - *Org2\n        - *Org3\n",
    );
    project.replace(name, "MaxMessageCount: 500", "MaxMessageCount: 100");
    project.replace(
        name,
        "Host: peer0.org1.example.com",
        "Host: peer1.org1.example.com",
    );
    let consenter = section(
        &project.read(name),
        "      - Host: orderer2",
        "  Organizations:",
    );
    project.replace(
        name,
        &consenter,
        &format!("{consenter}{}", consenter.replace("orderer2", "orderer3")),
    );
    project.replace(
        name,
        "      - orderer2.example.com:7050\n",
        "      - orderer2.example.com:7050\n      - orderer3.example.com:7050\n",
    );
}

/// The text from `from` up to `to`, or to the end.
pub fn section(text: &str, from: &str, to: &str) -> String {
    let text = &text[text.find(from).unwrap()..];
    text[..text.find(to).unwrap_or(text.len())].to_owned()
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_accepts_updates_to_a_running_channel() {
    let bin = programs_from(2, 5);
    let begun = Instant::now();
    let project = project_before();
    let manifests = Manifests::of(&project, &[]);
    let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
    let mut cluster = Cluster::new(manifests, &bin, &[]);
    leave_couchdb_out(&mut cluster, "updates");
    cluster.start("orderer");
    join_orderers(&cluster, &[], block.to_str().unwrap());
    cluster.start("peer");
    let orderer_admin =
        project.join("crypto-config/ordererOrganizations/example.com/users/Admin@example.com/msp");
    let running = Running {
        cluster: &cluster,
        project: &project,
        orderer_admin: &orderer_admin,
    };

    // One update changes an org, a consenter, the batch size and an anchor peer.
    change(&project);
    running.fetch(1);
    let said = project.ok("channel update --from 1.block -o 1.pb");
    for line in [
        "+ /Channel/Application/Org3MSP\n",
        "  /Channel/Orderer BatchSize MaxMessageCount 500 → 100\n",
    ] {
        assert!(
            said.stderr.contains(line),
            "{line} is not in\n{}",
            said.stderr
        );
    }
    running.sign(
        "1.pb",
        "ordererOrganizations/example.com",
        "OrdererMSP",
        &[],
    );
    let second = second_administrator(&project, "org2.example.com");
    project.ok(&format!(
        "channel sign 1.pb --msp-dir {second} --msp-id Org2MSP"
    ));
    running.sign(
        "1.pb",
        "peerOrganizations/org1.example.com",
        "Org1MSP",
        &["--envelope"],
    );
    running.send("1.pb");

    // The new orderer joins with the latest config block and catches up; the new org's peer joins
    // with the genesis block.
    running.fetch(2);
    let orderers = cluster.nodes("orderer");
    let [.., new] = orderers.as_slice() else {
        panic!("no orderers found")
    };
    running.join(new, &project.join("2.block"));
    let peers = cluster.nodes("peer");
    let org3 = peers
        .iter()
        .find(|pod| pod.label("org") == "org3")
        .expect("a peer of Org3");
    let admin = Admin::new(&cluster, org3);
    let at = address(&cluster, &[], &org3.name, "grpc");
    admin.join_peer(&cluster, &at, block.to_str().unwrap());
    cluster.wait("the new org's peer to have both blocks", || {
        let height = admin.height(&cluster, &at)?;
        (height == 2)
            .then_some(())
            .ok_or(format!("height is {height}"))
    });
    let same = project.ok("channel update --from 2.block -o none.pb");
    assert!(
        same.stderr.contains("no update needed") && !project.join("none.pb").exists(),
        "{}",
        same.stderr
    );

    remove_two_consenters(&running, &admin, &at);
    enter_and_leave_maintenance(&running);
    // Expiry times are rounded to the minute, so an earlier renewal would not extend them.
    std::thread::sleep(Duration::from_secs(61).saturating_sub(begun.elapsed()));
    add_renewed_cas(&running);
    computed_alike(&cluster, &project);
    passed("updates", begun);
}

/// Removes them one at a time. Fabric's `peer` adds a signature too.
fn remove_two_consenters(running: &Running, admin: &Admin, at: &super::client::Address) {
    let project = running.project;
    let cluster = running.cluster;
    let name = "configtx.yaml";
    project.replace(
        name,
        &section(
            &project.read(name),
            "      - Host: orderer1",
            "      - Host: orderer3",
        ),
        "",
    );
    project.ok("channel update --from 2.block -o update.pb --envelope");
    for (update, after) in [("update.1.pb", 3), ("update.2.pb", 4)] {
        running.sign(
            update,
            "ordererOrganizations/example.com",
            "OrdererMSP",
            &[],
        );
        let signed = admin.folder().join(update);
        std::fs::copy(project.join(update), &signed).unwrap();
        admin
            .peer(
                cluster,
                at,
                &["channel", "signconfigtx", "-f", signed.to_str().unwrap()],
            )
            .unwrap_or_else(|e| panic!("{e}{}", cluster.tails()));
        std::fs::copy(&signed, project.join(update)).unwrap();
        running.send(update);
        running.fetch(after);
    }
}

fn enter_and_leave_maintenance(running: &Running) {
    let project = running.project;
    for (state, before, after) in [("maintenance", "4.block", 5), ("normal", "5.block", 6)] {
        let update = format!("{state}.pb");
        project
            .run(&[
                "channel", "update", "--from", before, "--state", state, "-o", &update,
            ])
            .ok();
        running.sign(
            &update,
            "ordererOrganizations/example.com",
            "OrdererMSP",
            &["--envelope"],
        );
        running.send(&update);
        running.fetch(after);
    }
}

/// Renewed CAs are added to the channel, and only their own org has to sign.
fn add_renewed_cas(running: &Running) {
    let project = running.project;
    project.ok("crypto renew --ca ca.org1.example.com --ca tlsca.org1.example.com");
    let said = project.stderr("channel update --from 6.block -o renewed.pb");
    assert_count!(said, "+ /Channel/", 2);
    let org1 = "peerOrganizations/org1.example.com";
    running.sign("renewed.pb", org1, "Org1MSP", &["--envelope"]);
    running.send("renewed.pb");
    running.fetch(7);
}

/// Creates a second administrator for an org, with a P-384 key, and returns its MSP directory.
fn second_administrator(project: &Project, domain: &str) -> &'static str {
    let folder = "second";
    let ca = format!("crypto-config/peerOrganizations/{domain}/ca");
    for below in ["signcerts", "keystore"] {
        std::fs::create_dir_all(project.join(folder).join(below)).unwrap();
    }
    let certificate = format!("{ca}/ca.{domain}-cert.pem");
    let key = "second/keystore/key.pem";
    let request = "second/request";
    let subject = format!("/OU=admin/CN=Second@{domain}");
    for line in [
        format!("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out {key}"),
        format!("req -new -key {key} -subj {subject} -out {request}"),
        format!(
            "x509 -req -in {request} -CA {certificate} -CAkey {ca}/priv_sk -CAcreateserial \
             -days 9 -sha256 -out second/signcerts/cert.pem"
        ),
    ] {
        project.execute(Command::new("openssl").args(words(&line)));
    }
    folder
}

struct Running<'a> {
    cluster: &'a Cluster,
    project: &'a Project,
    orderer_admin: &'a Path,
}

impl Running<'_> {
    /// Returns the orderer org's administrator, a peer address, and an orderer's address and TLS
    /// root.
    fn orderer_org(&self) -> (Admin, String, [String; 2]) {
        let cluster = self.cluster;
        let peers = cluster.nodes("peer");
        let orderers = cluster.nodes("orderer");
        let ca = Admin::new(cluster, orderers[0])
            .ca()
            .to_str()
            .unwrap()
            .to_owned();
        let orderer = address(cluster, &[], &orderers[0].name, "grpc");
        let admin = Admin::new(cluster, peers[0]).acting_as(self.orderer_admin, "OrdererMSP");
        (
            admin,
            address(cluster, &[], &peers[0].name, "grpc"),
            [orderer, ca],
        )
    }

    fn file(&self, name: &str) -> PathBuf {
        self.project.join(name)
    }

    /// Waits for config block `number`, counting from 1, and saves it as `<number>.block`.
    fn fetch(&self, number: u64) {
        let (admin, at, [orderer, ca]) = self.orderer_org();
        let name = format!("{number}.block");
        let written = admin.folder().join("config.block");
        let fetch = [
            "channel",
            "fetch",
            "config",
            written.to_str().unwrap(),
            "-c",
            CHANNEL,
            "-o",
            &orderer,
            "--tls",
            "--cafile",
            &ca,
        ];
        self.cluster.wait(&format!("config block {number}"), || {
            admin.peer(self.cluster, &at, &fetch)?;
            std::fs::copy(&written, self.file(&name)).unwrap();
            let listed = self
                .project
                .fabkube(&format!("channel update --from {name} --to {name}"))
                .stderr;
            let block = format!("(block {})", number - 1);
            listed.contains(&block).then_some(()).ok_or(listed)
        });
    }

    fn sign(&self, file: &str, org: &str, id: &str, more: &[&str]) {
        let domain = org.split_once('/').unwrap().1;
        let msp = format!("crypto-config/{org}/users/Admin@{domain}/msp");
        self.project
            .run(
                &[
                    &["channel", "sign", file, "--msp-dir", &msp, "--msp-id", id],
                    more,
                ]
                .concat(),
            )
            .ok();
        self.project
            .fabkube(&format!(
                "channel sign {file} --msp-dir {msp} --msp-id {id}"
            ))
            .wrong();
    }

    fn send(&self, file: &str) {
        let (admin, at, [orderer, ca]) = self.orderer_org();
        let file = self.file(file);
        let update = [
            "channel",
            "update",
            "-f",
            file.to_str().unwrap(),
            "-c",
            CHANNEL,
        ];
        admin.send(
            self.cluster,
            &at,
            &["-o", &orderer, "--tls", "--cafile", &ca],
            &update,
        );
    }

    fn join(&self, orderer: &Pod, block: &Path) {
        let admin = Admin::new(self.cluster, orderer);
        let at = address(self.cluster, &[], &orderer.name, "admin");
        admin.join(self.cluster, &at, block.to_str().unwrap());
        self.cluster
            .wait("the new orderer to be a consenter with all blocks", || {
                let info = admin.channel_info(self.cluster, &at)?;
                let good = info["status"] == "active"
                    && info["consensusRelation"] == "consenter"
                    && info["height"] == 2;
                good.then_some(()).ok_or(info.to_string())
            });
    }
}

/// Checks that `configtxlator compute_update` and fabkube compute the same update from the same two
/// configurations.
fn computed_alike(cluster: &Cluster, project: &Project) {
    let bin = programs();
    assert!(
        bin.join("configtxlator").is_file(),
        "FABKUBE_FABRIC_BIN has no `configtxlator`"
    );
    let translate = |command: &str, kind: &str, from: &str, to: &str| {
        let args = [command, "--type", kind, "--input", from, "--output", to];
        project.execute(Command::new(bin.join("configtxlator")).args(args));
    };
    let json =
        |name: &str| -> serde_json::Value { serde_json::from_str(&project.read(name)).unwrap() };
    for (from, to) in [(1, 2), (2, 1), (2, 3), (3, 2), (4, 5)] {
        for block in [from, to] {
            translate(
                "proto_decode",
                "common.Block",
                &format!("{block}.block"),
                "block.json",
            );
            let config = json("block.json")["data"]["data"][0]["payload"]["data"]["config"].clone();
            project.write("config.json", &config.to_string());
            translate(
                "proto_encode",
                "common.Config",
                "config.json",
                &format!("{block}.config"),
            );
        }
        drop(std::fs::remove_file(project.join("ours.pb")));
        let compute = format!(
            "compute_update --channel_id {CHANNEL} --original {from}.config \
             --updated {to}.config --output theirs.pb"
        );
        project.execute(Command::new(bin.join("configtxlator")).args(words(&compute)));
        project.ok(&format!(
            "channel update --from {from}.block --to {to}.config -o ours.pb"
        ));
        for name in ["theirs", "ours"] {
            translate(
                "proto_decode",
                "common.ConfigUpdate",
                &format!("{name}.pb"),
                &format!("{name}.json"),
            );
        }
        assert_eq!(
            json("ours.json"),
            json("theirs.json"),
            "from block {from} to {to}\n{}",
            cluster.tails()
        );
    }
}
