//! Runs `client.go` in a pod, so that its calls take the gateway Service and not a port-forward.

use crate::files::Files;
use crate::images;
use crate::network::Network;
use crate::nodes::store_files;
use crate::process::{REPOSITORY, run, within};
use serde_json::json;
use std::process::Command;
use std::sync::Once;

/// A client that keeps sending transactions. It lacks the network's labels.
pub struct Client<'a>(&'a Network);

/// Two peers with `store`, and the Secret of the client's user in the namespace of this network.
pub fn files(network: &str) -> Files {
    let mut files = store_files(2);
    // This is the default of Kubernetes.
    files.values["peer"]["terminationGracePeriodSeconds"] = 30.into();
    files.values["orgs"]["org1.example.com"]["users"]["shop"] =
        json!({"secretNamespace": format!("e2e-{network}")});
    files
}

impl<'a> Client<'a> {
    /// Returns after the first transactions. The client retries each call for this many seconds.
    pub fn start(network: &'a Network, seconds: u32) -> Self {
        Self::start_as(network, "org1-user-shop", seconds)
    }

    /// The same, with the Secret of another user.
    pub fn start_as(network: &'a Network, secret: &str, seconds: u32) -> Self {
        static PACKED: Once = Once::new();
        PACKED.call_once(pack);
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "client"},
            "spec": {
                "restartPolicy": "Never",
                "securityContext": {
                    "runAsNonRoot": true, "runAsUser": 1000,
                    "seccompProfile": {"type": "RuntimeDefault"},
                },
                "containers": [{
                    "name": "client", "image": "client:1.0", "args": [format!("-patience={seconds}s")],
                    "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
                    "volumeMounts": [{"name": "user", "mountPath": "/user"}],
                }],
                "volumes": [{"name": "user", "secret": {"secretName": secret}}],
            },
        });
        network.sh(&format!(
            "kubectl -n $NS create -f - <<<'{pod}'
            kubectl -n $NS wait pod client --for jsonpath={{.status.containerStatuses[0].imageID}} --timeout 2m"
        ));
        let client = Self(network);
        client.makes_progress();
        client
    }

    /// The host of the peer that answered, for each connection so far.
    pub fn peers(&self) -> Vec<String> {
        self.lines("peer ")
    }

    /// Waits for more transactions. The client must not have lost a call.
    #[track_caller]
    pub fn makes_progress(&self) {
        let before = self.lines("done ").len();
        within(90, || {
            if self.lines("done ").len() < before + 3 {
                return Err(format!("the client is stuck:\n{}", self.log()));
            }
            Ok(())
        });
    }

    /// Stops the client. Each peer must have each transaction that it has reported as committed.
    #[track_caller]
    pub fn finish(self) {
        self.makes_progress();
        let calls = self.lines("done ");
        let retries = self.log().matches(" retrying ").count();
        let network = self.0;
        network.sh("kubectl -n $NS delete pod client --now");
        let mut slowest = 0.0_f64;
        let stored = within(60, || {
            let stored = network.try_store("org1-peer0", &["all"])?;
            let same = network.try_store("org1-peer1", &["all"])? == stored;
            same.then_some(stored).ok_or("the peers differ".to_owned())
        });
        for call in &calls {
            let (key, seconds) = call.split_once(' ').unwrap();
            assert!(stored.contains(&format!("\"{key}\"")), "{key} is lost");
            slowest = slowest.max(seconds.parse().unwrap());
        }
        let (name, count) = (&network.name, calls.len());
        eprintln!("{name}: {count} calls, {retries} retries, the slowest took {slowest}s");
    }

    fn lines(&self, prefix: &str) -> Vec<String> {
        let log = self.log();
        log.lines()
            .filter_map(|line| line.strip_prefix(prefix))
            .map(str::to_owned)
            .collect()
    }

    fn log(&self) -> String {
        let log = within(90, || {
            self.0.try_sh("timeout 20 kubectl -n $NS logs client")
        });
        assert!(!log.contains(" lost "), "{log}");
        log
    }
}

fn pack() {
    let scratch = tempfile::tempdir().unwrap();
    let program = scratch.path().join("client");
    // The module of the sample client has the libraries.
    run(Command::new("go")
        .args(["build", "-o"])
        .arg(&program)
        .arg(format!("{REPOSITORY}/tests/e2e/client.go"))
        .env("CGO_ENABLED", "0")
        .current_dir(format!("{REPOSITORY}/samples/app/client")))
    .unwrap_or_else(|output| panic!("cannot build the client: {output}"));
    images::pack("client:1.0", &program);
}
