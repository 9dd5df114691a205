//! The ZooKeeper in which brokers keep their state.

use super::DEFAULT_POD_COUNT;
use super::brokers::KafkaLayout;
use super::ensemble::{StatefulSetSpec, pod_hosts, read_replica_count, with_user_properties};
use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_diagnostics::words::count;
use fabkube_network::addresses::port;
use fabkube_network::{DataPaths, ZooKeeper, ZooKeeperPorts, names};
use fabkube_project::values::is_default;
use fabkube_yaml::Spanned;
use std::collections::BTreeMap;

/// The key of zookeeper.properties that users cannot set: it names a second folder, which would
/// have no volume.
const RESERVED_PROPERTIES: &[&str] = &["dataLogDir"];

/// The ZooKeeper ensemble, in the namespace of the brokers.
pub(super) fn resolve(cx: &Context<'_>, layout: &KafkaLayout) -> ZooKeeper {
    let settings = &cx.inputs.values.settings.zookeeper;
    let replicas = resolve_server_count(cx, &settings.replicas);
    let name = format!("{}-zookeeper", layout.name);
    let headless_service = format!("{name}-headless");
    check_name(cx, layout, &name, names::MAX_STATEFUL_SET_NAME_LENGTH);
    check_name(cx, layout, &headless_service, names::MAX_LABEL_LENGTH);

    let ports = ZooKeeperPorts {
        client: port::ZOOKEEPER,
        peer: port::ZOOKEEPER_PEER,
        election: port::ZOOKEEPER_ELECTION,
    };
    let stateful_set = StatefulSetSpec {
        component: "zookeeper",
        name: &name,
        headless_service: &headless_service,
        replicas,
        max_unavailable: tolerated_failures(replicas),
    };

    let pod_settings = cx.inputs.values.pod_settings("zookeeper");
    let pods = stateful_set.build_pods(cx, layout, &settings.heap, &pod_settings);
    let managed_properties = server_properties(ports, &pod_hosts(cx, &pods));
    let properties = with_user_properties(
        cx,
        managed_properties,
        "zookeeper",
        &pod_settings,
        RESERVED_PROPERTIES,
    );
    ZooKeeper {
        pods,
        ports,
        properties,
        paths: DataPaths::ZOOKEEPER,
    }
}

/// How many servers can fail while a majority remains.
fn tolerated_failures(server_count: usize) -> usize {
    (server_count - 1) / 2
}

/// The number of servers. Warns if it is even, or too small to tolerate a failure.
fn resolve_server_count(cx: &Context<'_>, setting: &Spanned<i64>) -> usize {
    let server_count = read_replica_count(cx, setting, "ZooKeeper servers");
    let user_chose_too_few = server_count < DEFAULT_POD_COUNT && !is_default(setting);
    // An even number of servers tolerates no more failures than one server fewer.
    let is_even = server_count.is_multiple_of(2);
    if is_even || user_chose_too_few {
        let tolerated_failures = tolerated_failures(server_count);
        let message = match tolerated_failures {
            0 => format!(
                "with {}, ZooKeeper stops if one fails",
                count(server_count, "server")
            ),
            _ => {
                format!("with {server_count} ZooKeeper servers, only {tolerated_failures} can fail")
            }
        };
        let help = "use 3 servers, which tolerate one failure, or 5, which tolerate two";
        cx.report_at(Code::TooFewBrokers, &setting.place, message, help);
    }
    server_count
}

fn check_name(cx: &Context<'_>, layout: &KafkaLayout, name: &str, limit: usize) {
    if let Err(reason) = names::check_dns_1035_label(name, limit) {
        let message = format!(
            "the ZooKeeper of the brokers `{}-…` cannot have the name `{name}`: {reason}",
            layout.name
        );
        let help = "give the brokers a shorter name";
        cx.report_at(Code::InvalidBrokers, &layout.place, message, help);
    }
}

/// The part of zookeeper.properties that fabkube sets.
fn server_properties(ports: ZooKeeperPorts, hosts: &[String]) -> BTreeMap<String, String> {
    let mut properties = BTreeMap::from(
        [
            // Nothing uses ZooKeeper's AdminServer.
            ("admin.enableServer", "false".to_owned()),
            ("autopurge.purgeInterval", "24".to_owned()),
            ("autopurge.snapRetainCount", "3".to_owned()),
            ("clientPort", ports.client.to_string()),
            ("dataDir", DataPaths::ZOOKEEPER.data.to_owned()),
            ("initLimit", "10".to_owned()),
            // A pod's own DNS name may not resolve yet at startup, so ZooKeeper cannot bind to it.
            ("quorumListenOnAllIPs", "true".to_owned()),
            ("syncLimit", "5".to_owned()),
            ("tickTime", "2000".to_owned()),
        ]
        .map(|(key, value)| (key.to_owned(), value)),
    );

    let is_ensemble = hosts.len() > 1;
    if is_ensemble {
        for (ordinal, host) in hosts.iter().enumerate() {
            let server_id = ordinal + 1;
            properties.insert(
                format!("server.{server_id}"),
                format!("{host}:{}:{}", ports.peer, ports.election),
            );
        }
    }
    properties
}
