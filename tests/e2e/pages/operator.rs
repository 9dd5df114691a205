//! docs/guides/operator.md.

use super::Project;
use super::outline::operator;

pub fn operator() {
    let mut project = Project::init("operator", "--orderers 1 --peers 2");
    let [set, deploy] = operator::DEPLOY.steps();
    project.follow([&set, &deploy]);
    project.write();
    assert_eq!(project.sh("kubectl -n $NS get jobs -o name"), "");

    project.replace(
        "configtx.yaml",
        "MaxMessageCount: 500",
        "MaxMessageCount: 50",
    );
    project.replace("network.yaml", "\"1.0\"", "\"1.1\"");
    project.follow([&deploy]);
    let size = "/groups/Orderer/values/BatchSize/value/max_message_count";
    assert_eq!(project.config().pointer(size).unwrap(), 50);
    let committed = "peer lifecycle chaincode querycommitted -C mychannel -n store -O json";
    let definition = project.as_admin("", committed).unwrap();
    assert!(definition.contains("\"1.1\""), "{definition}");

    project.sh(
        "unprotect $NS; kubectl -n $NS delete pvc,pod -l app=org1-peer0 --timeout 3m
        fabkube status --wait --timeout 7m
        fabkube logs operator",
    );
    project.read();
    project.finish();
}
