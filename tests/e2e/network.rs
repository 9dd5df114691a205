//! A project, and its network in the cluster.

use crate::files::Files;
use crate::watch::Watch;
use serde_json::Value;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

pub const REPOSITORY: &str = env!("CARGO_MANIFEST_DIR");

/// How the files reach the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// The pipe, with a Job that runs scripts.
    Scripts,
    /// The pipe, with a Job that runs fabkube's image.
    Image,
    Apply,
}

/// Its namespaces are deleted at the end, unless the test has failed.
pub struct Network {
    pub name: String,
    pub files: Files,
    pub folder: PathBuf,
    pub way: Way,
}

/// The fabkube under test.
pub fn program() -> PathBuf {
    std::env::var_os("FABKUBE_PROGRAM").map_or(env!("CARGO_BIN_EXE_fabkube").into(), PathBuf::from)
}

/// A `PATH` that begins with that fabkube and Fabric's programs.
pub fn search_path() -> String {
    format!(
        "{}:{}:{}",
        program().parent().unwrap().display(),
        std::env::var("FABKUBE_FABRIC_BIN").expect("FABKUBE_FABRIC_BIN is not set"),
        std::env::var("PATH").unwrap()
    )
}

/// Returns the command's stdout, or else its exit status and all of its output.
pub fn run(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| error.to_string())?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    if output.status.success() {
        return Ok(stdout);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(format!("{}\n{stdout}{stderr}", output.status))
}

/// `fabkube connect` listens on the same ports for all networks, also those of another run.
pub fn lock_ports() -> File {
    let file = File::create(std::env::temp_dir().join("fabkube-ports.lock")).unwrap();
    file.lock().unwrap();
    file
}

/// Writes the script `commands` for `fabkube connect`, and the file that `peer` needs beside it.
pub fn write_admin_script(folder: &Path, commands: &str) {
    let script = format!(
        "export FABRIC_CFG_PATH=.\nORDERER=\"-o ${{ORDERER_ADDRESS:-}} --tls --cafile ${{ORDERER_CA:-}}\"\n\
        ORDERER+=${{CORE_PEER_TLS_CLIENTKEY_FILE:+ --clientauth --keyfile $CORE_PEER_TLS_CLIENTKEY_FILE --certfile $CORE_PEER_TLS_CLIENTCERT_FILE}}\n\
        {commands}"
    );
    std::fs::write(folder.join("commands"), script).unwrap();
    std::fs::write(folder.join("core.yaml"), "peer: {BCCSP: {Default: SW}}").unwrap();
}

/// Repeats `attempt` until it succeeds, for at most ten minutes.
#[track_caller]
pub fn eventually<T>(attempt: impl FnMut() -> Result<T, String>) -> T {
    within(600, attempt)
}

#[track_caller]
pub fn within<T>(seconds: u64, mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let start = Instant::now();
    loop {
        match attempt() {
            Ok(value) => return value,
            Err(reason) => assert!(start.elapsed().as_secs() < seconds, "{reason}"),
        }
        std::thread::sleep(Duration::from_secs(2));
    }
}

impl Network {
    /// Writes the project, and deletes what an earlier run has left.
    pub fn new(name: &str, files: Files) -> Self {
        crate::needs::cluster();
        crate::images::assets();
        let name = format!("e2e-{name}");
        let folder = std::env::temp_dir().join("fabkube").join(&name);
        std::fs::remove_dir_all(&folder).ok();
        std::fs::create_dir_all(&folder).unwrap();
        let network = Self {
            name,
            files,
            folder,
            way: Way::Scripts,
        };
        network.write();
        network.sh("kubectl delete namespace -l $OWN");
        network
    }

    /// The same, deployed by the pipe.
    #[track_caller]
    pub fn piped(name: &str, files: Files) -> Self {
        let network = Self::new(name, files);
        network.green();
        network
    }

    pub fn write(&self) {
        let mut files = self.files.clone();
        if self.way == Way::Image {
            files.values["fabkube"]["image"] = crate::images::fabkube();
        }
        files.write(&self.folder, &self.name);
    }

    /// Runs commands in the project. Returns their stdout, or else all of their output. `$NS` is
    /// the namespace, and `$OWN` selects the network's objects.
    pub fn try_sh(&self, commands: &str) -> Result<String, String> {
        run(Command::new("bash")
            .args(["-euo", "pipefail", "-c", commands])
            .current_dir(&self.folder)
            .env("PATH", search_path())
            .env("NS", &self.name)
            .env("OWN", format!("app.kubernetes.io/part-of={}", self.name)))
        .map_err(|output| format!("{commands}: {output}"))
    }

    #[track_caller]
    pub fn sh(&self, commands: &str) -> String {
        match self.try_sh(commands) {
            Ok(stdout) => stdout,
            Err(output) => panic!("{}: {output}", self.name),
        }
    }

    /// The command must exit with this code. Returns all of its output.
    #[track_caller]
    pub fn exits(&self, code: u8, command: &str) -> String {
        self.sh(&format!(
            "code=0; {command} 2>&1 || code=$?; [ $code = {code} ]"
        ))
    }

    #[track_caller]
    pub fn json(&self, commands: &str) -> Value {
        serde_json::from_str(&self.sh(commands)).unwrap()
    }

    /// Applies the manifests, and does not wait.
    pub fn start_pipe(&self) -> Result<String, String> {
        self.write();
        self.try_sh("fabkube render | kubectl apply -f -")
    }

    /// Applies the manifests, and waits for their Jobs.
    pub fn pipe(&self) -> Result<(), String> {
        self.pipe_while(|| Ok(()))
    }

    fn pipe_while(&self, mut check: impl FnMut() -> Result<(), String>) -> Result<(), String> {
        let start = Instant::now();
        self.start_pipe()?;
        let result = eventually(|| {
            self.jobs_result()
                .or_else(|| check().err().map(Err))
                .ok_or(format!("{}: a Job runs", self.name))
        });
        eprintln!("{}: {result:?} after {:.0?}", self.name, start.elapsed());
        result
    }

    /// `None` while a Job of the last manifests runs. Fails with the reason of a failed one.
    pub fn jobs_result(&self) -> Option<Result<(), String>> {
        let list = self.json("kubectl get configmaps,jobs,pods -A -l fabkube/job=$NS -o json");
        let items = list["items"].as_array().unwrap();
        let mut result = Ok(());
        for name in items
            .iter()
            .filter_map(|item| item["data"]["current"].as_str())
        {
            let job = items.iter().find(|item| item["metadata"]["name"] == name)?;
            job["status"]["conditions"].as_array()?;
            if !job["status"]["conditions"].to_string().contains("Fail") {
                continue;
            }
            let pods = items
                .iter()
                .filter(|item| item["metadata"]["labels"]["job-name"] == name);
            let reason = "/status/containerStatuses/0/state/terminated/message";
            result = Err(pods
                .filter_map(|pod| pod.pointer(reason)?.as_str())
                .collect());
        }
        Some(result)
    }

    /// Deploys the files in the network's way. Fails with what the Job or `apply` says.
    pub fn deploy(&self) -> Result<(), String> {
        match self.way {
            Way::Scripts | Way::Image => self.pipe(),
            Way::Apply => self.apply("").map(drop),
        }
    }

    /// The deployment must succeed, and leave nothing to do but to delete objects that are no longer
    /// rendered.
    #[track_caller]
    pub fn green(&self) {
        let mut watch = Watch::start(&self.name);
        let result = match self.way {
            Way::Scripts | Way::Image => self.pipe_while(|| watch.check()),
            Way::Apply => self.deploy(),
        };
        if let Err(reason) = result {
            panic!("{}: {reason}", self.name);
        }
        self.check_plan();
    }

    #[track_caller]
    pub fn check_plan(&self) {
        within(90, || {
            let text = self.try_sh("fabkube plan -o json")?;
            let plan: Value = serde_json::from_str(&text).unwrap();
            let mut steps = plan["steps"].as_array().unwrap().iter();
            let is_done =
                steps.all(|step| step["effect"] == "remove" && step["signers"][0].is_null());
            if is_done { Ok(()) } else { Err(text) }
        });
    }

    /// The deployment must fail, without a new block. Returns its reason.
    #[track_caller]
    pub fn red(&self) -> String {
        let height = self.height();
        let reason = self.deploy().expect_err("the deployment is green");
        assert_eq!(self.height(), height, "{reason}");
        reason
    }

    /// Runs `fabkube apply`.
    pub fn apply(&self, options: &str) -> Result<String, String> {
        self.write();
        self.try_sh(&format!("fabkube apply --yes {options}"))
    }

    /// Runs commands for which Fabric's `peer` is the first org's administrator. `$ORDERER` has the
    /// options for an orderer.
    pub fn try_as_admin(&self, commands: &str) -> Result<String, String> {
        let _ports = lock_ports();
        write_admin_script(&self.folder, commands);
        self.try_sh("fabkube connect --user Admin -- bash -euo pipefail commands")
    }

    /// The same, for queries that print JSON.
    #[track_caller]
    pub fn ask(&self, commands: &str) -> Value {
        // After a long outage of an orderer, its leader may dial it only every two minutes.
        serde_json::from_str(&within(150, || self.try_as_admin(commands))).unwrap()
    }

    pub fn height(&self) -> u64 {
        self.ask("peer channel getinfo -c trade | cut -d ' ' -f 3")["height"]
            .as_u64()
            .unwrap()
    }

    /// The group `/Channel` of `trade`.
    pub fn config(&self) -> Value {
        let mut block = self.ask(
            "peer channel fetch config config.block -c trade $ORDERER
            configtxlator proto_decode --type common.Block <config.block",
        );
        block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"].take()
    }

    /// The committed definition of `assets`.
    pub fn definition(&self) -> Value {
        self.ask("peer lifecycle chaincode querycommitted -C trade -n assets -O json")
    }

    /// Commits a transaction that creates an asset.
    #[track_caller]
    pub fn transact(&self, asset: &str) {
        within(90, || {
            self.try_sh(&format!(
                "fabkube chaincode invoke assets Create {asset} Ada"
            ))
        });
        self.has_asset(asset);
    }

    #[track_caller]
    pub fn has_asset(&self, asset: &str) {
        let query = format!(
            r#"peer chaincode query -C trade -n assets -c '{{"Args":["Read","{asset}"]}}'"#
        );
        assert!(self.ask(&query).to_string().contains("Ada"));
    }

    /// The UIDs of the pods of peers and orderers.
    pub fn pods(&self) -> Vec<String> {
        let all = self.sh("kubectl get pods -A -l $OWN,statefulset.kubernetes.io/pod-name -o jsonpath={.items[*].metadata.uid}");
        all.split(' ').map(str::to_owned).collect()
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.sh("kubectl delete namespace -l $OWN --wait=false");
            std::fs::remove_dir_all(&self.folder).unwrap();
        }
    }
}
