//! A project from `fabkube init`, whose owner follows pages.

use crate::images;
use crate::page::{Action, Step};
use crate::process::within;
use crate::project::{Project, as_typed};
use serde_json::Value;
use std::fs;

/// The namespace is named like the network. Peers stop quickly, and do not wait long for private data.
const VALUES: &str = "
namespaces: {name: own, create: true}
peer:
  terminationGracePeriodSeconds: 2
  config: {peer: {gossip: {pvtData: {pullRetryThreshold: 3s, reconcileSleepInterval: 5s}}}}";

pub const PIPE: &str = "fabkube render | kubectl apply -f -";

impl Project {
    /// An empty folder, and an empty namespace. `$NS` is the name of both, and of the network.
    pub fn empty(name: &str) -> Self {
        let name = format!("page-{name}");
        let mut project = Self::new(&name, &format!("e2e-{name}"));
        project.sh(&format!("NS=e2e-{name}; mkdir $NS; cd $NS"));
        images::store();
        project
    }

    /// Org1 and the options of `init`, with the chaincode `store` and its collection `deals`.
    pub fn init(name: &str, options: &str) -> Self {
        let mut project = Self::empty(name);
        project.sh(&format!(
            "fabkube init --org Org1 --database leveldb --chaincode store=store:1.0 {options}"
        ));
        project.set(VALUES);
        project.set(&format!("jobs: {{image: {{tag: {}}}}}", images::FAST_TOOLS));
        // The tests query the chaincode inside each peer, with that peer's identity.
        project.replace("configtx.yaml", "MSP.client')", "MSP.member')");
        let members = if options.contains("Org2") {
            "'Org1MSP.member', 'Org2MSP.member'"
        } else {
            "'Org1MSP.member'"
        };
        let collection = format!(
            "collections: [{{name: deals, policy: \"OR({members})\", memberOnlyRead: true, memberOnlyWrite: false}}]"
        );
        project.replace(
            "network.yaml",
            "image: store:1.0",
            &format!("image: store:1.0\n      {collection}"),
        );
        project
    }

    /// One orderer and one peer, which already run.
    pub fn smallest(name: &str) -> Self {
        let mut project = Self::init(name, "--orderers 1 --peers 1");
        project.deploy();
        project
    }

    #[track_caller]
    pub fn deploy(&mut self) {
        self.sh(PIPE);
        self.wait();
    }

    /// Waits until the network is healthy and equals the files.
    #[track_caller]
    pub fn wait(&mut self) {
        self.sh("fabkube status --wait --timeout 7m");
        within(60, || self.try_sh("fabkube plan --check"));
    }

    /// Checks that the network still takes transactions, and deletes it.
    #[track_caller]
    pub fn finish(mut self) {
        self.write();
    }

    pub fn name(&mut self) -> String {
        self.sh("printf $NS")
    }

    /// Creates a namespace that is deleted with the project. This fails if somebody else has it.
    #[track_caller]
    pub fn add_namespace(&mut self, name: &str) {
        let label = self.label.clone();
        self.sh(&format!(
            "kubectl create namespace {name}; kubectl label namespace {name} {label}"
        ));
    }

    /// The address at which node ports answer.
    pub fn machine(&mut self) -> String {
        self.sh(r#"kubectl get nodes -o 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}'"#)
    }

    /// Follows steps. Blocks for values.yaml add to that file.
    pub fn follow<'a>(&mut self, steps: impl IntoIterator<Item = &'a Step>) {
        for step in steps {
            match &step.action {
                Action::Write { file, text } if file == "values.yaml" => self.set(text),
                Action::Run { script, shown } => self.follow_verbatim(&Step {
                    place: step.place.clone(),
                    action: Action::Run {
                        script: as_typed(script),
                        shown: shown.clone(),
                    },
                }),
                _ => self.follow_verbatim(step),
            }
        }
    }

    /// Follows steps that must end with a healthy network, and must lose no data.
    #[track_caller]
    pub fn procedure<'a>(&mut self, steps: impl IntoIterator<Item = &'a Step>) {
        self.write();
        self.follow(steps);
        self.check();
    }

    /// Does `work` as a reader who agrees to destructive changes.
    pub fn consenting(&mut self, work: impl FnOnce(&mut Self)) {
        self.sh("CONSENT=--allow-destructive");
        work(self);
        self.sh("CONSENT=");
    }

    /// Adds settings to values.yaml, with this network's name and with the image under test.
    pub fn set(&mut self, yaml: &str) {
        let mut settings: Value = serde_yaml::from_str(yaml).unwrap();
        if let Some(image) = settings.pointer_mut("/fabkube/image") {
            *image = images::fabkube();
        }
        for path in [
            "/network/name",
            "/namespaces/name",
            "/namespaces/of/Orderer",
        ] {
            if let Some(name) = settings.pointer_mut(path) {
                *name = self.name().into();
            }
        }
        self.edit("values.yaml", |values| merge(values, settings));
    }

    /// Creates or updates an object in the namespace.
    pub fn create(&mut self, object: &Value) {
        fs::write(self.folder.join("object.json"), object.to_string()).unwrap();
        let folder = self.folder.display().to_string();
        self.sh(&format!("kubectl -n $NS apply -f '{folder}/object.json'"));
    }
}

/// The commands of a step.
pub fn script(step: &Step) -> &str {
    match &step.action {
        Action::Run { script, .. } => script,
        _ => panic!("{}: this step has no commands", step.place),
    }
}

fn merge(old: &mut Value, new: Value) {
    match new {
        Value::Object(entries) if old.is_object() => {
            for (key, value) in entries {
                merge(&mut old[key], value);
            }
        }
        _ => *old = new,
    }
}
