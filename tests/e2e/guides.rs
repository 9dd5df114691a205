//! Follows the README and the three guides as they are written.

use crate::gitlab::{host_for, merge};
use crate::pages::outline::{CHANGES, README, TUTORIAL, ci};
use crate::pages::sections::{Walkthrough, runs_the_pipe};
use crate::process::{REPOSITORY, within};
use crate::project::Project;
use serde_json::{Value, json};

pub fn readme() {
    let mut project = Project::new("readme", "demo-fabric");
    // This test runs kubectl without the options that make it faster.
    project.sh("unset -f kubectl");
    // The program under test is already built.
    project.terminal.stand_in("cargo", "");
    project.sh(&format!(
        "mkdir samples; cp '{REPOSITORY}'/samples/*.yaml samples"
    ));
    let members = ["Org1MSP", "Org2MSP"];
    assert_eq!(
        project.follow_page(&README),
        [json!(["300ms", members, "1.0"])]
    );
    assert!(project.has_car(""));

    // The page says that the same pipe deploys its edit.
    project.sh("fabkube render | kubectl apply -f -; fabkube status --wait");
    assert_eq!(project.state(""), json!(["1s", members, "1.0"]));
}

pub fn first_network_changes_and_ci() {
    let mut project = Project::new("guides", "trade-fabric trade-prod");
    let (one, two) = (["Org1MSP"], ["Org1MSP", "Org2MSP"]);
    assert_eq!(
        project.follow_page(&TUTORIAL),
        [json!(["300ms", one, "1.0"])]
    );
    assert!(project.has_car(""));

    assert_eq!(
        project.follow_page(&CHANGES),
        [
            json!(["1s", one, "1.0"]),
            json!(["1s", one, "1.1"]),
            json!(["1s", one, "1.0"]),
            json!(["1s", two, "1.0"]),
            json!(["1s", two, "1.0"]),
        ]
    );
    assert!(!project.has_car(""), "the network has not started again");

    ci(&mut project);
}

/// Adds what the page asks for in its sentences: an edit, and three pushes.
fn ci(project: &mut Project) {
    let [change] = &ci::CHANGE.steps();
    let [destroy, start_again] = &ci::START_AGAIN.steps();
    project.sh("fabkube chaincode invoke assets Create car1 Ada");
    for step in &ci::CHANGE.earlier_steps() {
        project.follow_verbatim(step);
    }
    let host = host_for(project);
    merge(project, &host);
    assert!(project.has_car("-e staging"));
    project.sh("fabkube chaincode invoke -e prod assets Create car1 Ada");

    project.sh(r#"sed -i 's/version: "1.0"/version: "1.3"/' network.yaml"#);
    project.follow_verbatim(change);
    merge(project, &host);
    for environment in ["-e staging", "-e prod"] {
        assert_eq!(project.state(environment)[2], "1.3");
    }

    project.follow_verbatim(destroy);
    project.follow_verbatim(start_again);
    merge(project, &host);
    assert!(!project.has_car("-e staging"));
    assert!(project.has_car("-e prod"));
}

impl Project {
    /// Returns the [state](Self::state) after each step that runs the pipe.
    fn follow_page<const PIPES: usize>(&mut self, page: &Walkthrough<PIPES>) -> [Value; PIPES] {
        let mut states = Vec::new();
        for step in page.steps() {
            self.follow_verbatim(&step);
            if runs_the_pipe(&step) {
                states.push(self.state(""));
            }
        }
        states.try_into().unwrap()
    }

    /// The channel's batch timeout, its members, and the version of its chaincode.
    fn state(&mut self, options: &str) -> Value {
        let query = "peer lifecycle chaincode querycommitted -C mychannel -O json";
        let answer = within(60, || self.as_admin(options, query));
        let committed: Value = serde_json::from_str(&answer).unwrap();
        let groups = &self.channel_config(options, "mychannel")["groups"];
        let members = groups["Application"]["groups"].as_object().unwrap();
        json!([
            groups["Orderer"]["values"]["BatchTimeout"]["value"]["timeout"],
            members.keys().collect::<Vec<_>>(),
            committed["chaincode_definitions"][0]["version"],
        ])
    }

    /// Whether the ledger has `car1`. The chaincode must answer in both cases.
    fn has_car(&mut self, options: &str) -> bool {
        let query = r#"peer chaincode query -C mychannel -n assets -c '{"Args":["Read","car1"]}'"#;
        within(60, || match self.as_admin(options, query) {
            Err(answer) if answer.contains("car1 does not exist") => Ok(false),
            answer => answer.map(|_| true),
        })
    }
}
