//! A broker of Kafka, which orderers of Fabric 1.4 and 2 use.

use super::cluster::{Cluster, World};
use super::net;
use super::process::{Access, Invocation, Process};
use std::collections::BTreeMap;
use std::path::Path;

/// What configtx.yaml calls it.
pub const BROKER: &str = "kafka.example.net";

/// A world that knows its name.
pub fn world() -> World {
    World {
        names: BTreeMap::from([(BROKER.to_owned(), net::loopback())]),
        ..World::default()
    }
}

/// Starts it alone, and waits until it listens.
pub fn start(cluster: &Cluster, world: &World, programs: &Path) -> Process {
    let (folder, ip) = (cluster.folder("kafka"), world.names[BROKER]);
    let data = folder.display();
    let config = format!(
        "process.roles=broker,controller
node.id=1
controller.quorum.voters=1@{ip}:9093
listeners=PLAINTEXT://{ip}:9092,CONTROLLER://{ip}:9093
advertised.listeners=PLAINTEXT://{BROKER}:9092
controller.listener.names=CONTROLLER
log.dirs={data}/data
"
    );
    std::fs::write(folder.join("properties"), config).unwrap();
    let java = format!(
        "java -Xmx256m -Djava.io.tmpdir={data} -cp '{}/libs/*'",
        programs.display()
    );
    let command = format!(
        "{java} kafka.tools.StorageTool format -t MkU3OEVBNTcwNTJENDM2Qg -c properties && exec {java} kafka.Kafka properties"
    );
    let invocation = Invocation {
        command: &["sh".to_owned(), "-c".to_owned(), command],
        env: &BTreeMap::new(),
        folders: vec![(folder.clone(), Access::ReadWrite)],
        working_dir: &folder,
    };
    let process = cluster
        .sandbox
        .start("kafka", &invocation, folder.join("log"));
    cluster.wait("Kafka to listen", || {
        net::connect((ip, 9092)).map_err(|e| e + &process.tail())
    });
    process
}
