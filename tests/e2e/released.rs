//! Upgrades a network that a released commit has deployed, and restores its backup.

#[path = "../it/released/steps.rs"]
mod steps;

use crate::images;
use crate::process::{REPOSITORY, within};
use crate::project::Project;

pub fn upgrade_and_restore() {
    let mut project = Project::new("released", "e2e-released");
    images::store();
    project.sh(&format!(
        "NS=e2e-released FROZEN='{REPOSITORY}/tests/released/e23d8c803'
        cp -R \"$FROZEN/network/.\" .
        fabkube crypto unseal -i \"$FROZEN/personal-key.txt\"
        kubectl apply -f \"$FROZEN/manifests.yaml\"
        kubectl -n $NS wait job --all --for condition=Complete --timeout 8m"
    ));
    write(&project, "bus");

    steps::follow(project.dir());
    // kubectl still owns the fields that today's manifests lack.
    project.sh("fabkube plan");
    project.sh("fabkube render | kubectl apply -f -; fabkube status --wait");
    assert_eq!(read(&project, "bus").unwrap(), ["Bob", "9"]);
    write(&project, "van");
    assert_eq!(read(&project, "van").unwrap(), ["Bob", "9"]);

    project.sh("fabkube backup restore friday; fabkube apply");
    assert_eq!(within(90, || read(&project, "car")), ["Ada", "4200"]);
    assert_ne!(read(&project, "bus").unwrap_or_default(), ["Bob", "9"]);
    write(&project, "tram");
}

/// Writes a public and a private value.
fn write(project: &Project, key: &str) {
    for call in [format!("put {key} Bob"), format!("hide prices {key} 9")] {
        within(90, || {
            project.stdout(&format!("fabkube chaincode invoke store {call}"))
        });
    }
}

/// The public and the private value, as Fabric's `peer` reads them.
fn read(project: &Project, key: &str) -> Result<Vec<String>, String> {
    let commands = format!(
        r#"peer chaincode query -C trade -n store -c '{{"Args":["get","{key}"]}}'
        peer chaincode query -C trade -n store -c '{{"Args":["reveal","prices","{key}"]}}'"#
    );
    let answers = project.as_admin("", &commands)?;
    Ok(answers.lines().map(str::to_owned).collect())
}
