//! Runs `osnadmin` and `peer` as an org's administrator, with the identity from the org's Secrets.

use super::cluster::{Cluster, host, ports};
use super::pod::{Pod, write_files};
use super::process::FABRIC_PATIENCE;
use crate::support::objects::{IntOrString, KeyToPath};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub const CHANNEL: &str = "mychannel";

/// An administrator's files and environment.
pub struct Admin {
    tls: PathBuf,
    env: BTreeMap<String, String>,
    folder: PathBuf,
}

/// A `host:port` address.
pub type Address = String;

impl Admin {
    /// Creates the administrator of a node's org from the org's Secrets, reusing the node's config
    /// file.
    pub fn new(cluster: &Cluster, node: &Pod) -> Self {
        let org = node.label("org");
        let folder = cluster.folder(&format!("admin-of-{org}"));
        let tls = folder.join("tls");
        cluster.write_secret(&format!("{org}-admin-tls"), &tls);
        let mut env = BTreeMap::new();
        if node.env.contains_key("CORE_PEER_MSPCONFIGPATH") {
            let msp = folder.join("msp");
            let mut items = node.items_at("CORE_PEER_MSPCONFIGPATH");
            // The administrator's key is a file even if the node's key is in an HSM.
            items.push(KeyToPath {
                key: "key.pem".to_owned(),
                path: "keystore/key.pem".to_owned(),
                mode: None,
            });
            write_files(
                &cluster.manifests.secret(&format!("{org}-admin-msp")),
                Some(&items),
                None,
                &msp,
            );
            for name in [
                "FABRIC_CFG_PATH",
                "CORE_PEER_LOCALMSPID",
                "CORE_PEER_TLS_ENABLED",
            ] {
                env.insert(name.to_owned(), node.variable(name).to_owned());
            }
            let root = tls.join("ca.crt");
            for (name, value) in [
                ("CORE_PEER_MSPCONFIGPATH", msp.to_str().unwrap()),
                ("CORE_PEER_CLIENT_CONNTIMEOUT", FABRIC_PATIENCE),
                ("CORE_PEER_TLS_ROOTCERT_FILE", root.to_str().unwrap()),
            ] {
                env.insert(name.to_owned(), value.to_owned());
            }
        }
        Self { tls, env, folder }
    }

    /// Switches to another identity.
    pub fn acting_as(mut self, msp: &Path, id: &str) -> Self {
        self.env.insert(
            "CORE_PEER_MSPCONFIGPATH".to_owned(),
            msp.to_str().unwrap().to_owned(),
        );
        self.env
            .insert("CORE_PEER_LOCALMSPID".to_owned(), id.to_owned());
        self
    }

    /// Trusts another TLS root for peers.
    pub fn trusting(mut self, root: &Path) -> Self {
        self.env.insert(
            "CORE_PEER_TLS_ROOTCERT_FILE".to_owned(),
            root.to_str().unwrap().to_owned(),
        );
        self
    }

    /// Shortens the connection timeout to a few seconds.
    pub fn impatient(mut self) -> Self {
        self.env
            .insert("CORE_PEER_CLIENT_CONNTIMEOUT".to_owned(), "3s".to_owned());
        self
    }

    /// A writable directory.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Its org's TLS root.
    pub fn ca(&self) -> PathBuf {
        self.tls.join("ca.crt")
    }

    /// Runs `peer` against a peer.
    pub fn peer(&self, cluster: &Cluster, at: &Address, args: &[&str]) -> Result<String, String> {
        let mut env = self.env.clone();
        env.insert("CORE_PEER_ADDRESS".to_owned(), at.clone());
        let command = [&["peer"], args].concat();
        cluster.sandbox.run_in(&self.folder, &command, &env)
    }

    /// Sends a transaction to the given orderer with `peer`, retrying while there is no leader.
    pub fn send(&self, cluster: &Cluster, at: &Address, orderer: &[&str], args: &[&str]) -> String {
        let args = [args, orderer, &["--connTimeout", FABRIC_PATIENCE]].concat();
        cluster.wait("an orderer to accept a transaction", || {
            match self.peer(cluster, at, &args) {
                Err(e) if e.contains("SERVICE_UNAVAILABLE") => Err(e),
                Err(e) => panic!("{e}{}", cluster.tails()),
                Ok(printed) => Ok(printed),
            }
        })
    }

    /// Joins an orderer to the channel with a block file. Waits for the admin port first, because
    /// it opens later than the probed ports.
    pub fn join(&self, cluster: &Cluster, at: &Address, block: &str) {
        cluster.wait(&format!("{at} to listen"), || {
            self.osnadmin(cluster, at, &["list"]).map(drop)
        });
        let joined = self.osnadmin(
            cluster,
            at,
            &["join", "--channelID", CHANNEL, "--config-block", block],
        );
        assert!(
            matches!(&joined, Ok((status, _)) if status == "Status: 201"),
            "{joined:?}\n{}",
            cluster.tails()
        );
    }

    /// Runs `osnadmin channel` against an orderer and returns the status line and the body.
    pub fn osnadmin(
        &self,
        cluster: &Cluster,
        at: &Address,
        args: &[&str],
    ) -> Result<(String, String), String> {
        let [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"]
            .map(|name| self.tls.join(name).to_str().unwrap().to_owned());
        let tls = [
            "-o",
            at,
            "--ca-file",
            &ca,
            "--client-cert",
            &cert,
            "--client-key",
            &key,
        ];
        let command = [&["osnadmin", "channel"], args, &tls].concat();
        let printed = cluster
            .sandbox
            .run_in(&self.folder, &command, &BTreeMap::new())?;
        let (status, body) = printed.split_once('\n').unwrap_or((&printed, ""));
        Ok((status.to_owned(), body.to_owned()))
    }

    /// What an orderer reports about the channel.
    pub fn channel_info(&self, cluster: &Cluster, at: &Address) -> Result<Value, String> {
        let (status, body) = self.osnadmin(cluster, at, &["list", "--channelID", CHANNEL])?;
        serde_json::from_str(&body).map_err(|e| format!("{e} in {status} {body}"))
    }

    /// Joins a peer to the channel with a block file.
    pub fn join_peer(&self, cluster: &Cluster, at: &Address, block: &str) {
        self.peer(cluster, at, &["channel", "join", "-b", block])
            .unwrap_or_else(|e| panic!("{e}{}", cluster.tails()));
    }

    /// Waits until a peer has at least this many blocks.
    pub fn wait_for_height(&self, cluster: &Cluster, at: &Address, blocks: u64) {
        cluster.wait(&format!("{blocks} blocks on {at}"), || {
            match self.height(cluster, at)? {
                height if height < blocks => Err(format!("height is {height}")),
                _ => Ok(()),
            }
        });
    }

    /// A peer's ledger height.
    pub fn height(&self, cluster: &Cluster, at: &Address) -> Result<u64, String> {
        let printed = self.peer(cluster, at, &["channel", "getinfo", "-c", CHANNEL])?;
        let json = printed
            .split_once("Blockchain info: ")
            .and_then(|(_, json)| serde_json::from_str(json).ok());
        json.as_ref()
            .and_then(|info: &Value| info.get("height")?.as_u64())
            .ok_or_else(|| format!("no height found in {printed}"))
    }

    /// Approves a chaincode for the org, which sends a transaction through an orderer.
    pub fn approve(&self, cluster: &Cluster, at: &Address, orderer: &Address, ca: &Path) {
        let chaincode = ["--name", "conformance", "--version", "1", "--sequence", "1"];
        let approve = [
            "lifecycle",
            "chaincode",
            "approveformyorg",
            "-C",
            CHANNEL,
            "--waitForEventTimeout",
            FABRIC_PATIENCE,
        ];
        let orderer = ["-o", orderer, "--tls", "--cafile", ca.to_str().unwrap()];
        self.send(cluster, at, &orderer, &[&approve[..], &chaincode].concat());
    }
}

/// The address of a Service's listener. Prefers the Service's alias in `dns`, and uses the last
/// matching port, which is the one the user configured.
pub fn address(cluster: &Cluster, dns: &[(&str, &str)], service: &str, listener: &str) -> Address {
    let object = cluster.manifests.service(service);
    let alias = dns
        .iter()
        .find(|(_, of)| *of == service)
        .map(|(name, _)| (*name).to_owned());
    let leads_there =
        |target: &Option<IntOrString>| *target == Some(IntOrString::String(listener.to_owned()));
    let port = ports(object)
        .iter()
        .rev()
        .find(|port| leads_there(&port.target_port))
        .unwrap_or_else(|| panic!("the Service {service} has no port for `{listener}`"))
        .port;
    format!("{}:{port}", alias.unwrap_or_else(|| host(object)))
}
