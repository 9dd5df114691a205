//! How the logging, metrics and monitoring settings change the sample's manifests.

use crate::render::values::{find, parsed, render, with_values};
use crate::support::Project;
use crate::support::cluster::{Cluster, environment};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use indoc::indoc;
use insta::assert_snapshot;
use serde_json::Value;

/// Renders the sample with extra values and returns one object.
fn object(values: &str, name: &str) -> Value {
    let project = Project::sample_with_stores().with_values(values);
    let stream = project.stdout("render --frozen -f own.yaml");
    serde_yaml::from_str(find(&parsed(&stream), name)).unwrap()
}

#[test]
fn metrics_provider_is_set_per_node() {
    let diff = with_values(indoc! {"
        orderer: {metrics: {provider: disabled}}
        orgs:
          org1.example.com:
            peer: {metrics: {statsd: {address: 'statsd:8125'}}}
            nodes: {peer1: {metrics: {provider: statsd}}}
    "});
    assert_snapshot!(diff);
}

/// The StatsD prefix can be overridden, because nothing depends on it.
#[test]
fn custom_statsd_prefix_replaces_the_node_name() {
    let values = indoc! {"
        orgs:
          org1.example.com:
            nodes:
              peer0:
                metrics: {provider: statsd, statsd: {address: 'a:1'}}
                config: {metrics: {statsd: {prefix: mine}}}
    "};
    let changed = with_values(values);
    assert_contains!(changed, "a:1");
    assert!(
        changed
            .lines()
            .any(|line| line.starts_with('+') && line.ends_with(" prefix: mine")),
        "{changed}"
    );
    assert_lacks!(changed, "STATSD_PREFIX");
}

#[test]
fn log_settings_resolve_from_component_to_org_to_node() {
    let diff = with_values(indoc! {"
        peer: {logFormat: json}
        orderer: {logSpec: warn}
        couchdb: {logLevel: notice}
        orgs:
          org1.example.com:
            peer: {logSpec: 'info:gossip=debug'}
            nodes: {peer1: {logSpec: error, couchdb: {logLevel: error}}}
          org2.example.com:
            peer: {logFormat: ''}
            couchdb: {logLevel: ''}
            nodes: {peer1: {logSpec: debug}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn operations_tls_applies_to_port_and_probes() {
    assert_snapshot!(with_values("operations: {tls: {enabled: false}}"));
}

#[test]
fn prometheus_gets_a_certificate_that_only_the_operations_port_trusts() {
    let project = Project::sample_with_stores();
    let render = "render --frozen --set monitoring.serviceMonitor.enabled=true";
    let stream = project.stdout(render);
    assert!(stream == project.stdout(render));
    let cluster = Cluster::read(&stream);
    let file = |secret: &str, key: &str| {
        let secret = cluster.find_in("fabric", "Secret", secret).unwrap();
        BASE64_STANDARD
            .decode(secret["data"][key].as_str().unwrap())
            .unwrap()
    };
    let issuer_and_subject = |secret, key| {
        let (_, pem) = x509_parser::pem::parse_x509_pem(&file(secret, key)).unwrap();
        let certificate = pem.parse_x509().unwrap();
        [certificate.issuer(), certificate.subject()].map(ToString::to_string)
    };

    let [issuer, _] = issuer_and_subject("org1-prometheus", "tls.crt");
    assert_eq!(
        issuer_and_subject("org1-peer1-tls", "prometheus-ca.crt"),
        [&*issuer; 2]
    );
    assert_ne!(issuer_and_subject("org1-peer1-tls", "ca.crt")[1], issuer);
    assert_eq!(
        file("org1-prometheus", "ca.crt"),
        file("org1-peer1-tls", "ca.crt")
    );
    assert_ne!(
        file("org1-prometheus", "tls.key"),
        file("org2-prometheus", "tls.key")
    );
    for monitor in cluster.of_kind("ServiceMonitor") {
        assert_lacks!(monitor.to_string(), "admin");
    }
    for node in cluster.of_kind("StatefulSet") {
        let mut variables = environment(node);
        variables.retain(|_, value| value.contains("prometheus-ca.crt"));
        let names: Vec<_> = variables.into_keys().collect();
        assert!(matches!(names[..], [name] if name.contains("OPERATIONS_TLS_CLIENTROOTCAS")));
        assert_lacks!(environment(node)[names[0]], "/ca.crt");
    }

    let redacted = project.stdout(&format!("{render} --secrets redact"));
    project.remove_private_keys("crypto-config");
    assert!(redacted == project.stdout(&format!("{render} --secrets redact")));
}

#[test]
fn prometheus_can_use_a_certificate_from_another_ca() {
    let values = indoc! {"
        operations: {tls: {enabled: true, clientSecret: prometheus}}
        monitoring: {serviceMonitor: {enabled: true}}
    "};
    let tls = &object(values, "ServiceMonitor/org1-peers")["spec"]["endpoints"][0]["tlsConfig"];
    let secret = |name: &str, key: &str| serde_json::json!({ "name": name, "key": key });
    assert_eq!(tls["ca"]["secret"], secret("org1-prometheus", "ca.crt"));
    assert_eq!(tls["cert"]["secret"], secret("prometheus", "tls.crt"));
    assert_eq!(tls["keySecret"], secret("prometheus", "tls.key"));
    let set = object(values, "StatefulSet/org1-peer0");
    let pod = &set["spec"]["template"]["spec"];
    let volumes = pod["volumes"].as_array().unwrap();
    let volume = volumes
        .iter()
        .find(|volume| volume["name"] == "operations")
        .unwrap();
    // Only the CA certificate is mounted: nodes must not see Prometheus' key.
    assert_eq!(
        volume["secret"]["items"],
        serde_json::json!([{ "key": "ca.crt", "path": "ca.crt" }])
    );
    let env = pod["containers"][0]["env"].as_array().unwrap();
    let clients = env
        .iter()
        .find(|variable| variable["name"] == "CORE_OPERATIONS_TLS_CLIENTROOTCAS_FILES")
        .unwrap();
    assert_eq!(
        clients["value"],
        "/etc/hyperledger/tls/prometheus-ca.crt /etc/hyperledger/operations/ca.crt"
    );
}

#[test]
fn monitoring_adds_objects_and_lets_nodes_trust_prometheus() {
    let diff = with_values(indoc! {"
        monitoring:
          serviceMonitor: {enabled: true}
          prometheusRule: {enabled: true}
          dashboard: {enabled: true, namespace: grafana}
    "});
    assert_snapshot!(diff);
}

#[test]
fn service_monitors_select_only_node_services() {
    let values = indoc! {"
        monitoring:
          serviceMonitor:
            enabled: true
            interval: 30s
            scrapeTimeout: 10s
            labels: {release: prometheus}
    "};
    let project = Project::sample_with_stores().with_values(values);
    let objects = render(&project, &["-f", "own.yaml"]);
    let objects: Vec<Value> = objects
        .iter()
        .map(|(_, text)| serde_yaml::from_str(text).unwrap())
        .collect();
    let of_kind = |kind: &str| {
        objects
            .iter()
            .filter(|object| object["kind"] == kind)
            .collect::<Vec<_>>()
    };
    let monitors = of_kind("ServiceMonitor");
    let mut of_nodes = 0;
    for service in of_kind("Service") {
        let labels = service["metadata"]["labels"].as_object().unwrap();
        let selects = |monitor: &&&Value| {
            let selector = &monitor["spec"]["selector"];
            assert_eq!(selector["matchExpressions"][0]["operator"], "Exists");
            crate::support::cluster::selects(selector, &service["metadata"]["labels"])
        };
        let by = monitors.iter().filter(selects).count();
        let is_nodes = service["spec"]["ports"]
            .as_array()
            .unwrap()
            .iter()
            .any(|port| port["name"] == "operations");
        assert_eq!(by, usize::from(is_nodes), "{}", service["metadata"]["name"]);
        if !is_nodes {
            continue;
        }
        of_nodes += 1;
        // The Service has every label that the relabelings read.
        let relabelings = monitors[0]["spec"]["endpoints"][0]["relabelings"]
            .as_array()
            .unwrap();
        for relabeling in relabelings {
            let source = relabeling["sourceLabels"][0].as_str().unwrap();
            let named = |label: &String| {
                format!(
                    "__meta_kubernetes_service_label_{}",
                    label.replace(['.', '/', '-'], "_")
                ) == source
            };
            assert!(labels.keys().any(named), "{source}");
        }
    }
    assert_eq!(of_nodes, 7);
    let monitor = monitors[0];
    assert_eq!(monitor["metadata"]["labels"]["release"], "prometheus");
    let endpoint = &monitor["spec"]["endpoints"][0];
    assert_eq!(
        (
            endpoint["interval"].as_str(),
            endpoint["scrapeTimeout"].as_str()
        ),
        (Some("30s"), Some("10s"))
    );
    assert_eq!(endpoint["scheme"], "https");
}

/// The expiry times must match those from `crypto list`.
#[test]
fn rules_record_every_node_and_certificate_expiry() {
    let values = indoc! {"
        monitoring:
          serviceMonitor: {enabled: true}
          prometheusRule: {enabled: true, certificateDays: 45}
    "};
    let rule = object(values, "PrometheusRule/org1-peers");
    let rules = rule["spec"]["groups"][0]["rules"].as_array().unwrap();
    let recorded = |name: &str| {
        rules
            .iter()
            .filter(|rule| rule["record"] == name)
            .collect::<Vec<_>>()
    };
    let nodes: Vec<&str> = recorded("fabkube_node_expected")
        .iter()
        .map(|rule| rule["labels"]["node"].as_str().unwrap())
        .collect();
    assert_eq!(nodes, ["org1-peer0", "org1-peer1"]);
    let certificates = recorded("fabkube_certificate_not_after");
    let holders: Vec<String> = certificates
        .iter()
        .map(|rule| {
            ["holder", "usage"]
                .map(|label| rule["labels"][label].as_str().unwrap())
                .join(" ")
        })
        .collect();
    assert_eq!(
        holders,
        [
            "ca.org1.example.com identity",
            "tlsca.org1.example.com tls",
            "peer0.org1.example.com identity",
            "peer0.org1.example.com tls",
            "peer1.org1.example.com identity",
            "peer1.org1.example.com tls",
            "Admin@org1.example.com identity",
            "Admin@org1.example.com tls",
        ]
    );
    let listed = Project::sample_with_stores().stdout("crypto list -o json");
    let listed: Value = serde_json::from_str(&listed).unwrap();
    for (rule, holder) in certificates.iter().zip(&holders) {
        let seconds: i64 = rule["expr"]
            .as_str()
            .unwrap()
            .strip_prefix("vector(")
            .unwrap()
            .strip_suffix(')')
            .unwrap()
            .parse()
            .unwrap();
        let end = time::OffsetDateTime::from_unix_timestamp(seconds).unwrap();
        let end = end
            .format(&time::format_description::well_known::Rfc3339)
            .unwrap();
        assert!(listed.to_string().contains(&end), "{holder} {end}");
    }
    let network = object(values, "PrometheusRule/sample");
    assert!(network.to_string().contains("/ 86400 < 45"), "{network}");
}

/// The CA's operations port uses plain HTTP, even when the nodes use TLS on theirs.
#[test]
fn fabric_ca_is_monitored() {
    let project = Project::sample().with_values(indoc! {"
        monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}
        operations: {tls: {enabled: true}}
        orgs: {org1.example.com: {ca: {enabled: true}}}
    "});
    let objects = parsed(&project.stdout("render -f own.yaml"));
    let object = |name: &str| -> Value { serde_yaml::from_str(find(&objects, name)).unwrap() };
    let monitor = object("ServiceMonitor/org1-ca");
    let endpoint = &monitor["spec"]["endpoints"][0];
    assert_eq!(
        (&endpoint["scheme"], endpoint.get("tlsConfig")),
        (&"http".into(), None)
    );
    let labels = object("Service/org1-ca")["metadata"]["labels"].clone();
    let selected = monitor["spec"]["selector"]["matchLabels"]
        .as_object()
        .unwrap();
    assert!(
        selected
            .iter()
            .all(|(label, value)| labels[label] == *value),
        "{labels}"
    );
    let rule = object("PrometheusRule/org1-peers").to_string();
    for part in [
        r#""org":"org1","node":"org1-ca","role":"ca""#,
        r#""holder":"fabric-ca.org1.example.com""#,
        "|org1-ca)-0",
        "vector(1)",
    ] {
        assert!(rule.contains(part), "{part}: {rule}");
    }
    assert!(
        !objects
            .iter()
            .any(|(name, _)| name == "ServiceMonitor/org2-ca")
    );
}

/// Brokers store all channel data. Their volumes are monitored only through kubelet metrics.
#[test]
fn kafka_volumes_are_monitored() {
    let project = Project::other_sample("kafka");
    project.write(
        "own.yaml",
        "monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}",
    );
    let stream = project.stdout("render -f own.yaml");
    let rules: String = parsed(&stream)
        .into_iter()
        .filter(|(name, _)| name.starts_with("PrometheusRule/"))
        .map(|(_, text)| text)
        .collect();
    for claims in ["data-kafka-[0-9]+", "data-kafka-zookeeper-[0-9]+"] {
        assert!(
            rules.contains(&format!("persistentvolumeclaim=~\"{claims}\"")),
            "{claims}: {rules}"
        );
    }
}

#[test]
fn alerts_cover_all_namespaces_of_a_network() {
    let values = indoc! {"
        namespaces: {create: true, mode: per-org}
        monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}
    "};
    let project = Project::sample().with_values(values);
    let stream = project.stdout("render -f own.yaml");
    let objects = parsed(&stream);
    let network = find(&objects, "PrometheusRule/sample");
    assert_contains!(
        network,
        r#"up{network="sample",namespace=~"orderer|org1|org2"} == 1"#
    );
}

#[test]
fn dashboard_is_valid_json_and_keeps_grafana_placeholders() {
    let map = object(
        indoc! {"
            monitoring:
              serviceMonitor: {enabled: true}
              dashboard: {enabled: true, labels: {team: ops}}
        "},
        "ConfigMap/sample-dashboard",
    );
    let labels = &map["metadata"]["labels"];
    assert_eq!(
        (
            labels["grafana_dashboard"].as_str(),
            labels["team"].as_str()
        ),
        (Some("1"), Some("ops"))
    );
    let dashboard: Value =
        serde_json::from_str(map["data"]["sample-dashboard.json"].as_str().unwrap()).unwrap();
    let panels = dashboard["panels"].as_array().unwrap();
    let mut ids: Vec<u64> = panels
        .iter()
        .map(|panel| panel["id"].as_u64().unwrap())
        .collect();
    ids.dedup();
    assert_eq!(ids.len(), panels.len());
    for (i, panel) in panels.iter().enumerate() {
        let place =
            |panel: &Value| ["x", "y", "w", "h"].map(|key| panel["gridPos"][key].as_u64().unwrap());
        let [x, y, w, h] = place(panel);
        assert!(x + w <= 24, "{}", panel["title"]);
        for other in &panels[..i] {
            let [ox, oy, ow, oh] = place(other);
            assert!(
                x >= ox + ow || ox >= x + w || y >= oy + oh || oy >= y + h,
                "{} overlaps {}",
                panel["title"],
                other["title"]
            );
        }
        for target in panel["targets"].as_array().unwrap() {
            assert!(target["expr"].as_str().unwrap().contains('{'), "{target}");
        }
    }
    let text = dashboard.to_string();
    assert!(
        text.contains("{{channel}} {{node}}")
            && text.contains(r#"network=\"sample\",namespace=\"fabric\""#)
    );
}

#[test]
fn with_mutual_tls_nodes_answer_the_job_of_the_orderers_namespace() {
    let project = Project::other_sample_with_stores("namespaces");
    let cluster = Cluster::read(&project.stdout("render --frozen --set mutualTls=true"));
    let file = |secret: &str, key: &str| {
        let is_it = |object: &&Value| object["metadata"]["name"] == secret;
        let text = cluster.of_kind("Secret").find(is_it).unwrap()["data"][key].as_str();
        String::from_utf8(BASE64_STANDARD.decode(text.unwrap()).unwrap()).unwrap()
    };
    let clients = file("org1-peer0-tls", "clients.crt");
    assert_contains!(clients, &file("org1-peer0-tls", "ca.crt"));
    assert_contains!(clients, &file("orderer-admin-tls", "tls.crt"));
    for node in cluster.of_kind("StatefulSet") {
        assert_contains!(node.to_string(), "/clients.crt");
    }
}

#[test]
fn the_log_level_debug_leaves_out_the_password_of_couchdb() {
    let project = Project::sample_with_stores();
    let render =
        "render --frozen --deny-warnings -s StatefulSet/org1-peer0 --set peer.logSpec=debug";
    assert_contains!(project.stdout(render), "debug:nodeCmd=info");
    assert_lacks!(
        project.stdout(&format!("{render},peer.stateDatabase=leveldb")),
        "nodeCmd"
    );
}
