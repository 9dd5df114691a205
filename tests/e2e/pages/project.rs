//! A project from `fabkube init`, whose owner follows pages.

use crate::images;
use crate::network::within;
use crate::nodes::store_files;
use crate::page::{Action, Step};
use crate::reader::Reader;
use serde_json::Value;
use std::fs;
use std::path::Path;

/// What a reader puts in place of the pages' examples, and answers to questions.
const REPLACEMENTS: &[(&str, &str)] = &[
    ("NAMESPACE", "$NS"),
    ("-n fabric ", "-n $NS "),
    ("sample-operator", "$NS-operator"),
    ("namespace fabric ", "namespace $NS "),
    ("5d41402abc4b", "$TRANSACTION"),
    ("fabkube bench", "fabkube bench --yes"),
    ("fabkube apply", "fabkube apply --yes $CONSENT"),
    ("fabkube repair", "fabkube repair --yes $CONSENT"),
    ("fabkube backup restore", "fabkube backup restore --yes"),
    ("fabkube destroy", "fabkube destroy --yes"),
    ("--delete-volumes", "--delete-volumes --confirm $NS"),
];

/// Peers stop quickly, and do not wait long for private data.
const VALUES: &str = "
peer:
  terminationGracePeriodSeconds: 2
  config: {peer: {gossip: {pvtData: {pullRetryThreshold: 3s, reconcileSleepInterval: 5s}}}}";

pub const PIPE: &str = "fabkube render | kubectl apply -f -";

/// `$NS` is the name of its network and its namespace.
pub struct Project {
    pub reader: Reader,
    /// The keys that the ledger must have.
    pub keys: Vec<String>,
}

impl Project {
    /// An empty folder, and an empty namespace.
    pub fn empty(name: &str) -> Self {
        // This packs the image of `store`.
        store_files(1);
        let name = format!("page-{name}");
        let mut reader = Reader::new(&name, &format!("e2e-{name}"));
        reader.sh(&format!("NS=e2e-{name}; mkdir $NS; cd $NS"));
        Self {
            reader,
            keys: Vec::new(),
        }
    }

    /// Org1 and the options of `init`, with the chaincode `store` and its collection `deals`.
    pub fn init(name: &str, options: &str) -> Self {
        let mut project = Self::empty(name);
        project.sh(&format!(
            "fabkube init --org Org1 --database leveldb --chaincode store=store:1.0 {options}"
        ));
        project.set(VALUES);
        // The tests query the chaincode inside each peer, with that peer's identity.
        project.replace("configtx.yaml", "MSP.client')", "MSP.member')");
        let members = if options.contains("Org2") {
            "'Org1MSP.member', 'Org2MSP.member'"
        } else {
            "'Org1MSP.member'"
        };
        let collection = format!(
            "collections: [{{name: deals, policy: \"OR({members})\", memberOnlyRead: true}}]"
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
        self.reader.clean_up();
    }

    pub fn name(&mut self) -> String {
        self.sh("printf $NS")
    }

    /// Creates a namespace that is deleted with the project. This fails if somebody else has it.
    #[track_caller]
    pub fn add_namespace(&mut self, name: &str) {
        let label = self.reader.label.clone();
        self.sh(&format!(
            "kubectl create namespace {name}; kubectl label namespace {name} {label}"
        ));
    }

    /// The address at which node ports answer.
    pub fn machine(&mut self) -> String {
        self.sh(r#"kubectl get nodes -o 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}'"#)
    }

    pub fn dir(&self) -> &Path {
        &self.reader.terminal.dir
    }

    /// Runs commands as if a page had them. Both results contain stdout and stderr.
    pub fn try_sh(&mut self, script: &str) -> Result<String, String> {
        self.reader.try_sh(&as_typed(script))
    }

    #[track_caller]
    pub fn sh(&mut self, script: &str) -> String {
        self.reader.sh(&as_typed(script))
    }

    /// The stdout of commands that print JSON.
    #[track_caller]
    pub fn json(&mut self, script: &str) -> Value {
        self.sh(&format!("({script}) >~/answer.json"));
        serde_json::from_str(&self.sh("cat ~/answer.json")).unwrap()
    }

    /// Follows steps. Blocks for values.yaml add to that file.
    pub fn follow<'a>(&mut self, steps: impl IntoIterator<Item = &'a Step>) {
        for step in steps {
            match &step.action {
                Action::Write { file, text } if file == "values.yaml" => self.set(text),
                Action::Run { script, shown } => self.reader.follow(&Step {
                    place: step.place.clone(),
                    action: Action::Run {
                        script: as_typed(script),
                        shown: shown.clone(),
                    },
                }),
                _ => self.reader.follow(step),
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

    /// Edits the data of a YAML file, which loses its comments.
    pub fn edit(&self, file: &str, change: impl FnOnce(&mut Value)) {
        let path = self.dir().join(file);
        let mut content = serde_yaml::from_slice(&fs::read(&path).unwrap()).unwrap();
        change(&mut content);
        fs::write(path, serde_yaml::to_string(&content).unwrap()).unwrap();
    }

    #[track_caller]
    pub fn replace(&self, file: &str, old: &str, new: &str) {
        let path = self.dir().join(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(old), "{file} lacks `{old}`");
        fs::write(path, text.replace(old, new)).unwrap();
    }

    /// Creates or updates an object in the namespace.
    pub fn create(&mut self, object: &Value) {
        fs::write(self.reader.folder.join("object.json"), object.to_string()).unwrap();
        let folder = self.reader.folder.display().to_string();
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

fn as_typed(script: &str) -> String {
    let mut script = script.to_owned();
    for (old, new) in REPLACEMENTS {
        script = script.replace(old, new);
    }
    script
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
