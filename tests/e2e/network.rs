//! Deploys a project whose files a test generates from [`Files`].

use crate::files::Files;
use crate::images::FAST_TOOLS;
use crate::process::{assert_refused, eventually, within};
use crate::project::Project;
use crate::watch::Watch;
use serde_json::Value;
use std::path::Path;
use std::sync::Mutex;
use std::time::Instant;

/// How the files reach the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// The pipe, with a Job that runs scripts.
    Scripts,
    /// The pipe, with a Job that runs fabkube's image.
    Image,
    Apply,
}

/// A project with the channel `trade` and the chaincode `assets`.
pub struct Network {
    pub name: String,
    pub files: Files,
    pub project: Project,
    pub way: Way,
    /// The line with the verdict of `diff` for the last deployment; empty if it was not compared.
    verdict: Mutex<String>,
}

impl Network {
    /// Writes the project, and deletes what an earlier run has left.
    pub fn new(name: &str, files: Files) -> Self {
        let mut project = Project::new(name, "");
        crate::images::assets();

        // The manifests create the namespaces, with their own label.
        let name = format!("e2e-{name}");
        project.label = format!("app.kubernetes.io/part-of={name}");
        project.sh(&format!(
            "NS={name} OWN={}; mkdir $NS; cd $NS
            delete_namespaces -l $OWN; kubectl delete namespace -l $OWN",
            project.label
        ));

        let network = Self {
            name,
            files,
            project,
            way: Way::Scripts,
            verdict: Mutex::default(),
        };
        network.write();
        network
    }

    /// The same, deployed by the pipe.
    #[track_caller]
    pub fn piped(name: &str, files: Files) -> Self {
        let network = Self::new(name, files);
        network.green();
        network
    }

    pub fn dir(&self) -> &Path {
        self.project.dir()
    }

    pub fn write(&self) {
        let mut files = self.files.clone();
        let values = &mut files.values;
        if self.way == Way::Image {
            values["fabkube"]["image"] = crate::images::fabkube();
        }
        if values.get("fabkube").is_none() && values.get("jobs").is_none() {
            values["jobs"]["image"]["tag"] = FAST_TOOLS.into();
        }
        // Only a client that must not lose a call needs the ten seconds in which a peer stops.
        let grace_period = &mut values["peer"]["terminationGracePeriodSeconds"];
        if grace_period.is_null() {
            *grace_period = 1.into();
        }
        files.write(self.dir(), &self.name);
    }

    /// Runs commands in the project. Returns their stdout, or else all of their output. `$NS` is
    /// the namespace, and `$OWN` selects the network's objects.
    pub fn try_sh(&self, commands: &str) -> Result<String, String> {
        // Tests send signals to fabkube, so it runs without the function that limits its time.
        self.project
            .stdout(&format!("set -u; unset -f fabkube\n{commands}"))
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

    /// Pins the genesis blocks, so that the Job judges the next edit. `render` would replace a draft
    /// that does not fit, and the Job would stop only because of that block.
    #[track_caller]
    pub fn pin_blocks(&self) {
        let lock = self.sh("fabkube render --secrets omit >/dev/null; cat fabkube.lock");
        assert!(!lock.contains("draft: true"), "{lock}");
    }

    /// Applies the manifests, and does not wait.
    pub fn start_pipe(&self) -> Result<String, String> {
        self.compare_and_run("fabkube render | kubectl apply -f -")
    }

    /// Writes the files, checks that `diff` foresees their plan, and runs a command that deploys
    /// them.
    fn compare_and_run(&self, command: &str) -> Result<String, String> {
        self.write();
        let verdict = self.sh("compare check");
        self.verdict.lock().unwrap().clone_from(&verdict);
        let output = self.try_sh(command)?;
        self.sh("compare remember");
        Ok(output)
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
        let names: Vec<&str> = items
            .iter()
            .filter_map(|item| item["data"]["current"].as_str())
            .collect();
        assert!(
            !names.is_empty(),
            "{}: the manifests have no Job",
            self.name
        );
        let mut result = Ok(());
        for name in names {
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

    /// A Job of the last manifests must fail within some seconds, for this reason.
    #[track_caller]
    pub fn job_fails(&self, seconds: u64, reason: &str) {
        let result = within(seconds, || self.jobs_result().ok_or("a Job runs".into()));
        assert_refused(result, reason);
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
            let is_done = plan["steps"]
                .as_array()
                .unwrap()
                .iter()
                .all(|step| step["effect"] == "remove" && step["signers"][0].is_null());
            if is_done { Ok(()) } else { Err(text) }
        });
    }

    /// The deployment must fail, without a new block, and `diff` must not have said `pipe`. Returns
    /// the reason.
    #[track_caller]
    pub fn red(&self) -> String {
        let height = self.height();
        let reason = self.deploy().expect_err("the deployment is green");
        assert_eq!(self.height(), height, "{reason}");
        // With unchanged files, the verdict is `none`, and the cause is in the cluster.
        assert_ne!(self.verdict.lock().unwrap().trim(), "pipe", "{reason}");
        reason
    }

    /// Deletes the pods that a selector matches, and waits until they are gone. kubectl's own wait
    /// can hang if a StatefulSet quickly creates another pod with the same name.
    #[track_caller]
    pub fn kill_pods(&self, selector: &str) {
        self.sh(&format!(
            "kubectl -n $NS delete pods --now --wait=false -l '{selector}'"
        ));
        within(90, || {
            self.try_sh("kubectl -n $NS get pods -o json | jq -e 'all(.items[]; .metadata.deletionTimestamp == null)'")
        });
    }

    /// Stops the loop of calls that writes `calls.log` in a folder. It must have made a call, and
    /// none may have failed.
    #[track_caller]
    pub fn finish_calls(&self, folder: &str) {
        let log = self.sh(&format!(
            "cd {folder}; touch stop; timeout 5m sh -c 'until [ -e stopped ]; do sleep 1; done'; cat calls.log"
        ));
        assert!(!log.is_empty() && !log.contains("FAILED"), "{log}");
    }

    /// The running orderer must answer that it does not have this channel.
    #[track_caller]
    pub fn orderer_lacks(&self, channel: &str) {
        let fetch = format!("peer channel fetch 0 /dev/null -c {channel} $ORDERER");
        within(150, || match self.try_as_admin(&fetch) {
            Ok(_) => panic!("{}: the orderer has `{channel}`", self.name),
            Err(answer) if answer.contains("NOT_FOUND") => Ok(()),
            Err(answer) => Err(answer),
        });
    }

    /// The object, such as `deployment/shop`, must not be in the namespace.
    #[track_caller]
    pub fn lacks(&self, object: &str) {
        let found = self.sh(&format!("kubectl -n $NS get {object} --ignore-not-found"));
        assert_eq!(found, "");
    }

    /// Runs `fabkube apply`.
    pub fn apply(&self, options: &str) -> Result<String, String> {
        self.compare_and_run(&format!("fabkube apply --yes {options}"))
    }

    /// Runs commands for which Fabric's `peer` is the first org's administrator. `$ORDERER` has the
    /// options for an orderer.
    pub fn try_as_admin(&self, commands: &str) -> Result<String, String> {
        self.project.as_admin_in(self.dir(), "", commands)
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
        self.project.channel_config("", "trade")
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
                "fabkube chaincode invoke assets Create {asset} Ada --channel trade"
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
}
