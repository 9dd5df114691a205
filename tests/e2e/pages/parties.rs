//! docs/guides/parties.md, with the samples that it names. All companies share the one cluster, so
//! each has its own namespace, and node ports take the place of load balancers.

use super::Project;
use super::outline::parties;
use crate::process::{REPOSITORY, within};
use serde_json::json;

pub fn long_join_and_found() {
    let mut project = Project::empty("parties");
    project.sh(&format!(
        "mkdir samples; cp -r '{REPOSITORY}'/samples/{{parties,founders}} samples"
    ));
    let companies = [
        "parties/harbor",
        "parties/mill",
        "founders/harbor",
        "founders/mill",
        "founders/quay",
    ];
    for (number, company) in companies.into_iter().enumerate() {
        prepare(&mut project, company, number);
    }

    project.follow(&parties::JOIN.steps());
    project.sh("fabkube apply -C ../mill");
    transact(&mut project, &["harbor", "mill"]);
    project.sh("fabkube destroy; fabkube destroy -C ../mill");

    project.follow(&parties::FOUND.steps());
    project.sh(
        "cd ../mill; fabkube import ../harbor.yaml ../quay.yaml; fabkube apply || [ $? = 3 ]
        cd ../quay; fabkube import ../harbor.yaml ../mill.yaml; fabkube apply || [ $? = 3 ]",
    );
    transact(&mut project, &["harbor", "mill", "quay"]);
}

fn prepare(project: &mut Project, company: &str, number: usize) {
    let namespace = format!("e2e-{}", company.replace('/', "-"));
    project.add_namespace(&namespace);
    let expose = json!({"type": "nodePort", "host": project.machine()});
    let folder = format!("samples/{company}");
    project.edit(&format!("{folder}/values.yaml"), |values| {
        values["namespaces"]["name"] = namespace.into();
        values["namespaces"]["create"] = true.into();
        values["nodePorts"]["range"] = format!("318{number}0-318{number}9").into();
        values["peer"] = json!({"stateDatabase": "leveldb", "expose": expose, "terminationGracePeriodSeconds": 2});
        values["orderer"] = json!({"expose": expose});
    });
    project.replace(
        &format!("{folder}/crypto-config.yaml"),
        "Count: 2",
        "Count: 1",
    );
    // The samples have the hosts of their load balancers.
    project.sh(&format!(
        r"sed -i -E 's/[a-z]+orderer-(orderer[0-9]?)\./\1.orderers./; s/[a-z]+-peer0\./peer0./' {folder}/configtx.yaml"
    ));
}

/// Follows "Install chaincode". Each company must then read what the first one writes.
fn transact(project: &mut Project, companies: &[&str]) {
    for company in companies {
        project.edit(&format!("../{company}/network.yaml"), |file| {
            file["network"]["chaincodes"] = json!([
                {"name": "store", "version": "1.0", "image": "store:1.0", "channels": ["trade"]},
            ]);
        });
        project.sh(&format!("fabkube apply -C ../{company} || [ $? = 3 ]"));
    }
    for company in companies {
        project.sh(&format!("fabkube apply -C ../{company}"));
    }
    within(120, || {
        project.try_sh("fabkube chaincode invoke store put car Ada")
    });
    let query = r#"peer chaincode query -C trade -n store -c '{"Args":["get","car"]}' | grep Ada"#;
    for company in companies {
        project.sh(&format!("cd ../{company}"));
        within(60, || project.as_admin("", query));
    }
    project.sh("cd ../harbor");
}
