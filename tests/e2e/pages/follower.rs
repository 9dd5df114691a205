//! A user of fabkube follows the BFT channel of another one. This adds to `partners` what a followed
//! channel can meet: `apply` alone, collections, the operator and backups.

use super::Project;
use super::procedures::PIPE;
use serde_json::{Value, json};

pub fn long_bft_with_operator_and_backup() {
    let options = "--fabric-version 3.1.5 --consensus bft --orderers 4 --peers 1";
    let mut project = Project::init("follower", options);
    project.deploy();
    project.write();
    admit_mill(&mut project);
    join(&mut project);
    revert_an_approval(&mut project);
    put(&mut project, "joined");

    project.set("{operator: {enabled: true}, fabkube: {image: {}}}");
    project.sh(PIPE);
    project.wait();
    project.sh("fabkube backup create friday");
    put(&mut project, "late");
    // The orderers are not ours, so the peer fetches the later blocks again.
    project.sh("fabkube backup restore friday; fabkube apply");
    project.expect("store get joined; store get late", "Ada\nAda\n");
    project.sh("fabkube plan --check -C ../e2e-page-follower");
}

/// Ends in Mill's project.
fn admit_mill(project: &mut Project) {
    project.add_namespace("e2e-follower-mill-fabric");
    project.sh("fabkube init ../e2e-follower-mill --join --org Mill --peers 1 --database leveldb --fabric-version 3.1.5
        cd ../e2e-follower-mill");
    project.replace("configtx.yaml", "MSP.client')", "MSP.member')");
    project.sh(
        r"fabkube crypto generate; fabkube channel org Mill >../mill.json
        cd ../$NS; fabkube import ../mill.json --domain mill.example.com >entry
        sed -i -e '/^Organizations:/r entry' -e 's/\[\*Org1\]/[*Org1, *MillMSP]/' configtx.yaml",
    );
    // From now on, the chaincode also needs Mill's endorsement.
    project.sh("fabkube apply || [ $? = 3 ]; NS=e2e-follower-mill; cd ../$NS");
}

/// Mill does not know the collection at first, and writes the lines that fabkube prints.
fn join(project: &mut Project) {
    project.sh(
        "fabkube import ../e2e-page-follower/channel-artifacts/mychannel.block; touch network.yaml",
    );
    project.edit("network.yaml", |file| {
        let chaincode = json!({"name": "store", "version": "1.0", "image": "store:1.0", "channels": [{"name": "mychannel"}]});
        *file = json!({"network": {"channels": ["mychannel"], "chaincodes": [chaincode]}});
    });
    project.sh_verbatim("timeout -s KILL 5 fabkube apply --yes || true");
    let refusal = project.try_sh("fabkube apply").unwrap_err();
    let lines = printed_lines(&refusal);
    assert_eq!(lines["collections"][0]["name"], "deals");
    project.edit("network.yaml", |file| {
        let chaincode = file["network"]["chaincodes"][0].as_object_mut().unwrap();
        chaincode.extend(lines.as_object().unwrap().clone());
    });
    project.sh("fabkube apply");
    project.expect("store get key0", "Ada\n");
}

/// The other company must not be able to commit what Mill has approved and then reverted.
fn revert_an_approval(project: &mut Project) {
    project.sh("cp network.yaml ../before.yaml");
    project.edit("network.yaml", |file| {
        file["network"]["chaincodes"][0]["version"] = "1.1".into();
        file["network"]["chaincodes"][0]["sequence"] = 2.into();
    });
    let approved = "peer lifecycle chaincode queryapproved -C mychannel -n store --sequence 2 -O json | jq -j .version";
    project.sh("fabkube apply || [ $? = 3 ]");
    assert_eq!(project.as_admin("", approved).unwrap(), "1.1");
    project.sh("cp ../before.yaml network.yaml; fabkube apply; fabkube plan --check");
    assert_eq!(project.as_admin("", approved).unwrap(), "1.0");
}

/// The YAML in a message, which begins with the key `collections`.
fn printed_lines(message: &str) -> Value {
    let lines: Vec<_> = message.lines().collect();
    let first = lines
        .iter()
        .rposition(|line| line.trim_start() == "collections:");
    let block = &lines[first.unwrap_or_else(|| panic!("{message}"))..];
    let indent = &block[0][..block[0].find('c').unwrap()];
    let unindented = block.iter().map_while(|line| line.strip_prefix(indent));
    serde_yaml::from_str(&unindented.collect::<Vec<_>>().join("\n")).unwrap()
}

fn put(project: &mut Project, key: &str) {
    let call = format!("fabkube chaincode invoke store put {key} Ada");
    crate::process::within(120, || project.try_sh(&call));
    project.expect(&format!("store get {key}"), "Ada\n");
}
