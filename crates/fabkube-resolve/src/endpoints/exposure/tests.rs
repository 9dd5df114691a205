//! Tests of the node ports that a resolved network adds to the lock file.

use crate::sample;
use fabkube_diagnostics::{Code, Place, Problems};
use fabkube_network::{Listener, PortAllocation};
use fabkube_project::lock::{Lock, NodePorts};
use std::path::Path;

fn ports(list: &[(&str, u16)]) -> NodePorts {
    list.iter()
        .map(|(folder, port)| ((*folder).to_owned(), [("grpc".to_owned(), *port)].into()))
        .collect()
}

#[test]
fn ports_that_another_run_has_taken_fail() {
    let mut network = sample::two_orgs();
    let port = |folder: &str, port: u16| PortAllocation {
        crypto_dir: folder.to_owned(),
        listener: Listener::Grpc,
        port,
        service_name: folder.to_owned(),
        place: Place::cli_option(folder),
    };
    network.new_port_allocations = vec![port("a", 30000), port("b", 30001)];
    let codes = |allotted: &[(&str, u16)]| {
        let mut problems = Problems::new();
        network.check_new_ports_are_free(
            &ports(allotted),
            Path::new("fabkube.lock"),
            &mut problems,
        );
        problems
            .iter()
            .map(|problem| problem.code)
            .collect::<Vec<_>>()
    };
    assert_eq!(codes(&[("a", 30000), ("b", 30001), ("gone", 30002)]), []);
    assert_eq!(codes(&[("a", 30000)]), []);
    assert_eq!(
        codes(&[("a", 30000), ("other", 30001)]),
        [Code::ChangedMeanwhile]
    );
    assert_eq!(
        codes(&[("a", 30007), ("b", 30001)]),
        [Code::ChangedMeanwhile]
    );

    let mut lock = Lock {
        node_ports: ports(&[("gone", 30002)]),
        ..Lock::default()
    };
    network.record_new_ports(&mut lock);
    assert_eq!(
        lock.node_ports,
        ports(&[("a", 30000), ("b", 30001), ("gone", 30002)])
    );
    assert!(network.unrecorded_ports(&lock.node_ports).is_empty());
}
