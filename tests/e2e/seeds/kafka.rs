//! `samples/kafka` with the CLI pod: Fabric 1.4 runs on one machine, and Kafka on another.

use crate::files::Files;
use crate::needs;
use crate::network::Network;
use crate::process::{REPOSITORY, within};
use serde_json::{Value, json};
use std::fs;

const DEPLOY: &str = "fabkube render | kubectl apply -f -; fabkube status --wait --timeout 8m";

pub fn long_orders_on_another_machine() {
    let machines = needs::machines(2);
    let (of_kafka, of_fabric) = (&machines[0], &machines[1]);
    let network = Network::new("kafka", Files::default());
    copy_sample(&network, of_kafka, of_fabric);
    network.sh(DEPLOY);

    for (component, count, machine) in [
        ("kafka", 3, of_kafka),
        ("zookeeper", 3, of_kafka),
        ("orderer", 2, of_fabric),
        ("peer", 2, of_fabric),
        ("cli", 2, of_fabric),
    ] {
        let node_names = network.sh(&format!(
            "kubectl get pods -A -l $OWN,app.kubernetes.io/component={component} -o jsonpath={{..nodeName}}"
        ));
        assert_eq!(node_names, vec![machine.as_str(); count].join(" "));
    }

    // Each orderer cuts its own blocks, so they agree only if both read the update from Kafka.
    network.sh("sed -i 's/BatchTimeout: 2s/BatchTimeout: 1s/' configtx.yaml");
    network.sh(DEPLOY);
    let [first, second] = [0, 1].map(|number| config_block(&network, number));
    assert_eq!(first["header"], second["header"]);
    let config = &first["data"]["data"][0]["payload"]["data"]["config"];
    let values = &config["channel_group"]["groups"]["Orderer"]["values"];
    assert_eq!(values["ConsensusType"]["value"]["type"], "kafka");
    assert_eq!(values["BatchTimeout"]["value"]["timeout"], "1s");

    let number: u64 = first["header"]["number"].as_str().unwrap().parse().unwrap();
    for peer in [0, 1] {
        let query = format!(
            r#"CORE_PEER_ADDRESS=$ADDRESS_ORG1_PEER{peer} peer channel getinfo -c mychannel | grep "height.:{},""#,
            number + 1
        );
        within(60, || in_cli(&network, &query));
    }
}

/// The test labels no machines, and uses only namespaces of its own.
fn copy_sample(network: &Network, of_kafka: &str, of_fabric: &str) {
    network.sh(&format!(
        "cp '{REPOSITORY}'/samples/kafka/*.yaml .
        sed -i s/kafka-headless.default/kafka-headless.$NS/ configtx.yaml
        sed -i -e 's|{{type: hw1}}|{{kubernetes.io/hostname: {of_kafka}}}|' \
            -e 's|{{type: hw2}}|{{kubernetes.io/hostname: {of_fabric}}}|' values.yaml"
    ));
    let path = network.dir().join("values.yaml");
    let mut values: Value = serde_yaml::from_slice(&fs::read(&path).unwrap()).unwrap();
    let name = &network.name;
    values["network"]["name"] = json!(name);
    values["namespaces"]["of"] =
        json!({"Orderer": format!("{name}-ord"), "Org1": format!("{name}-org1")});
    values["cli"] = json!({"enabled": true, "nodeSelector": values["peer"]["nodeSelector"]});
    values["peer"]["stateDatabase"] = "leveldb".into();
    values["chaincode"]["runtime"] = "none".into();
    fs::write(path, serde_yaml::to_string(&values).unwrap()).unwrap();
}

/// The newest configuration block of an orderer.
fn config_block(network: &Network, orderer: u32) -> Value {
    let commands = format!(
        "peer channel fetch config config.block -c mychannel -o $ADDRESS_ORDERER_ORDERER{orderer} --tls --cafile $CA_ORDERER
        configtxlator proto_decode --type common.Block --input config.block"
    );
    serde_json::from_str(&within(60, || in_cli(network, &commands))).unwrap()
}

fn in_cli(network: &Network, commands: &str) -> Result<String, String> {
    network.try_sh(&format!(
        "timeout 30 kubectl -n $NS-org1 exec deployment/org1-cli -c cli -- sh -ec '. $ENDPOINTS; {commands}'"
    ))
}
