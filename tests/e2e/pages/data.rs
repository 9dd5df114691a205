//! Writes public and private data, and reads the network with Fabric's `peer`.

use super::Project;
use crate::process::{beside_client, program, run, within};
use serde_json::Value;
use std::process::Command;

impl Project {
    /// Writes a new key, as public and as private data, and waits until each peer has it.
    #[track_caller]
    pub fn write(&mut self) {
        let key = format!("key{}", self.keys.len());
        let invoke = "fabkube chaincode invoke --channel mychannel --timeout 20s store";
        let calls = format!("{invoke} put {key} Ada; {invoke} hide deals {key} Ada");
        within(120, || self.try_sh(&calls));
        self.keys.push(key);
        self.read();
    }

    /// The network must become healthy, and have all data.
    #[track_caller]
    pub fn check(&mut self) {
        self.wait();
        self.read();
    }

    /// Each peer must have each key, as public and as private data.
    #[track_caller]
    pub fn read(&mut self) {
        let keys = self.keys.join(" ");
        self.expect(
            &format!("for key in {keys}; do store get $key; store reveal deals $key; done"),
            &"Ada\n".repeat(2 * self.keys.len()),
        );
    }

    /// Does `work`, which must take the network back to before the next transaction.
    #[track_caller]
    pub fn going_back(&mut self, work: impl FnOnce(&mut Self)) {
        self.write();
        let late = self.keys.pop().unwrap();
        work(self);
        self.check();
        self.expect(&format!("store get {late}"), "\n");
    }

    /// Waits until commands print this in each peer.
    #[track_caller]
    pub fn expect(&mut self, commands: &str, expected: &str) {
        let peers = self.sh(
            r#"kubectl get pods -A -l app.kubernetes.io/part-of=$NS,app.kubernetes.io/component=peer \
            -o 'jsonpath={range .items[*]}-n {.metadata.namespace} {.metadata.name}{"\n"}{end}'"#,
        );
        assert_ne!(peers, "", "the network has no peers");
        for peer in peers.lines() {
            within(150, || match self.in_peer(peer, commands)? {
                answer if answer == expected => Ok(()),
                answer => Err(format!("{peer}: `{commands}` prints {answer:?}")),
            });
        }
    }

    /// Runs commands in a peer's container, where `store ARGUMENT…` queries that very peer.
    pub fn in_peer(&mut self, pod: &str, commands: &str) -> Result<String, String> {
        let store = r#"tls=/etc/hyperledger/tls
        export CORE_PEER_TLS_CLIENTKEY_FILE=$tls/tls.key CORE_PEER_TLS_CLIENTCERT_FILE=$tls/tls.crt
        store() {
            list=$(printf ',"%s"' "$@")
            peer chaincode query -C mychannel -n store -c "{\"Args\":[${list#,}]}"
        }"#;
        self.try_sh(&format!(
            "timeout 60 kubectl exec {pod} -c peer -- env FABRIC_LOGGING_SPEC=error sh -ec \"$(cat <<'END'\n{store}\n{commands}\nEND\n)\""
        ))
    }

    /// The group `/Channel` of `mychannel`.
    #[track_caller]
    pub fn config(&self) -> Value {
        self.channel_config("", "mychannel")
    }

    /// Whether the channel accepts the identity in an MSP folder of the project.
    #[track_caller]
    pub fn accepts(&mut self, msp: &str) -> bool {
        let msp = self.dir().join(msp);
        let query = format!(
            "CORE_PEER_MSPCONFIGPATH='{}' peer channel getinfo -c mychannel",
            msp.display()
        );
        within(60, || match self.as_admin("", &query) {
            Err(answer) if answer.contains("access denied") => Ok(false),
            answer => answer.map(|_| true),
        })
    }

    /// Does `work` beside a client that writes public data. No call may be lost.
    pub fn with_client(&mut self, work: impl FnOnce(&mut Self)) {
        let prefix = format!("call{}-", self.keys.len());
        let calls = self.with_calls(&format!("put {prefix}"), work);
        self.expect(
            &format!("store all | grep -o '\"{prefix}' | wc -l"),
            &format!("{calls}\n"),
        );
    }

    /// Does `work` beside a client that retries each call for a minute, and returns their number.
    /// With the arguments `put key`, it calls `put key0 Ada`, `put key1 Ada`, and so on.
    pub fn with_calls(&mut self, arguments: &str, work: impl FnOnce(&mut Self)) -> usize {
        let dir = self.dir().to_owned();
        let call = move |number| {
            let call = format!("chaincode invoke --timeout 10s store {arguments}{number} Ada");
            within(60, || {
                run(Command::new(program())
                    .current_dir(&dir)
                    .args(call.split(' ')))
            });
        };
        beside_client(2, call, || work(self))
    }
}
