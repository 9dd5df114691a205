//! Checks the alert rules with the `promtool` that `FABKUBE_PROMTOOL` points to: they must parse,
//! and fire as expected on synthetic time series.
//!
//! In the test files, the label `target` of a series names a Service. It is replaced by the labels
//! that the Prometheus Operator gives this Service's pod.

use crate::support::cluster::{Cluster, entries, services_of_monitor};
use crate::support::{Project, path_from, read, root};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_crypto::Certificate;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

const WATCHED: &str =
    "monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}";

const TEST_FILES: [&str; 4] = [
    "backups.yaml",
    "minutes.yaml",
    "certificates.yaml",
    "ended.yaml",
];

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alerts_fire_only_for_real_problems() {
    run_promtool("minutes.yaml", |rules| rules);
}

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alert_fires_after_half_of_the_due_period() {
    run_promtool("certificates.yaml", |rules| {
        expiring_at(rules, 45 * 86400 + 600)
    });
}

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alert_fires_for_expired_certificates() {
    run_promtool("ended.yaml", |rules| expiring_at(rules, -1));
}

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alerts_fire_for_failed_and_overdue_backups() {
    run_promtool("backups.yaml", |rules| rules);
}

#[test]
fn a_test_file_expects_each_alert_and_no_other() {
    let cluster = with_agents(&Project::sample_with_stores());
    let rendered: BTreeSet<_> = rules(&cluster)
        .filter_map(|rule| rule["alert"].as_str())
        .collect();
    let text = TEST_FILES.map(test_file).concat();
    let expected = text
        .split("labels: '{alertname=\"")
        .skip(1)
        .map(|rest| rest.split_once('"').unwrap().0);
    assert_eq!(rendered, expected.collect());
}

#[test]
fn no_rule_selects_a_grpc_service_by_the_label_that_prometheus_overwrites() {
    let cluster = with_agents(&Project::sample_with_stores());
    for rule in rules(&cluster) {
        let expression = rule["expr"].as_str().unwrap();
        assert_lacks!(expression.replace("exported_service", ""), "service=");
    }
}

#[test]
fn each_certificate_in_a_secret_has_a_rule() {
    let values = format!(
        "{WATCHED}
chaincode: {{tls: {{enabled: true}}}}
orgs:
  org1.example.com: {{ca: {{enabled: true}}, users: {{shop: {{secretNamespace: shop}}}}}}"
    );
    let project = Project::other_sample("chaincode").with_values(&values);
    let without_nodes = "PeerOrgs:\n  - {Name: Audit, Domain: audit.example.com}\n";
    project.replace("crypto-config.yaml", "PeerOrgs:\n", without_nodes);
    let cluster = Cluster::read(&project.stdout("render -f own.yaml"));

    let holders: BTreeSet<_> = rules(&cluster)
        .filter_map(|rule| rule["labels"]["holder"].as_str())
        .collect();
    let deployed: BTreeSet<_> = cluster
        .of_kind("Secret")
        .flat_map(|secret| secret["data"].as_object().unwrap().values())
        .map(|file| BASE64_STANDARD.decode(file.as_str().unwrap()).unwrap())
        .filter_map(|file| Some(Certificate::parse(&file).ok()?.common_name.clone()))
        .collect();
    for kind in ["shop@", "-cc-", "fabric-ca.", "ca.audit."] {
        assert!(deployed.iter().any(|name| name.contains(kind)), "{kind}");
    }
    // The certificates for Prometheus do not expire.
    for name in deployed.iter().filter(|name| !name.contains("Prometheus")) {
        assert!(holders.contains(name.as_str()), "{name}");
    }
}

#[test]
fn a_further_ca_of_an_org_has_a_rule() {
    let project = Project::sample_with_stores().with_values(WATCHED);
    let orgs = "crypto-config/peerOrganizations";
    let other = project.read(&format!(
        "{orgs}/org2.example.com/tlsca/tlsca.org2.example.com-cert.pem"
    ));
    let file = format!("{orgs}/org1.example.com/msp/tlscacerts/zz.pem");
    project.write(&file, &other);
    let rule = project.stdout("render -f own.yaml -s PrometheusRule/org1-peers");
    assert_contains!(rule, "tlsca.org2.example.com (");
}

fn with_agents(project: &Project) -> Cluster {
    let operator = "operator: {enabled: true}\nfabkube: {image: {repository: fabkube, tag: dev}}";
    let backup = "backup: {schedule: '@hourly', claim: backups}";
    project.write("own.yaml", &format!("{WATCHED}\n{operator}\n{backup}"));
    Cluster::read(&project.stdout("render -f own.yaml"))
}

fn groups(cluster: &Cluster) -> impl Iterator<Item = &Value> {
    cluster
        .of_kind("PrometheusRule")
        .flat_map(|object| entries(&object["spec"]["groups"]))
}

fn rules(cluster: &Cluster) -> impl Iterator<Item = &Value> {
    groups(cluster).flat_map(|group| entries(&group["rules"]))
}

fn test_file(name: &str) -> String {
    read(&root().join("tests/fixtures/alarms").join(name))
}

/// Runs a promtool test file against the sample's rules.
fn run_promtool(file: &str, change: impl Fn(Value) -> Value) {
    let promtool = path_from("FABKUBE_PROMTOOL");
    let project = Project::sample_with_stores();
    let cluster = with_agents(&project);
    let groups: Vec<_> = groups(&cluster).collect();
    project.write(
        "rules.yaml",
        &change(json!({ "groups": groups })).to_string(),
    );

    let mut tests: Value = serde_yaml::from_str(&test_file(file)).unwrap();
    for test in tests["tests"].as_array_mut().unwrap() {
        for input in test["input_series"].as_array_mut().unwrap() {
            input["series"] = scraped(&cluster, input["series"].as_str().unwrap()).into();
        }
    }
    project.write("tests.yaml", &tests.to_string());
    for args in [
        ["check", "rules", "rules.yaml"],
        ["test", "rules", "tests.yaml"],
    ] {
        project.execute(Command::new(&promtool).args(args));
    }
}

/// A series as Prometheus stores it. If the series and its target have the same label, that of the
/// series gets the prefix `exported_`.
fn scraped(cluster: &Cluster, series: &str) -> String {
    let (metric, series_labels) = series.trim_end_matches('}').split_once('{').unwrap();
    let mut series_labels: BTreeMap<_, _> = series_labels
        .split(',')
        .map(|label| label.split_once('=').unwrap())
        .map(|(name, value)| (name, value.trim_matches('"')))
        .collect();
    let Some(service) = series_labels.remove("target") else {
        return series.to_owned();
    };

    let target = target_labels(cluster, service);
    let mut labels = Vec::new();
    for (name, value) in series_labels {
        let prefix = if target.contains_key(name) {
            "exported_"
        } else {
            ""
        };
        labels.push(format!("{prefix}{name}={value:?}"));
    }
    labels.extend(
        target
            .iter()
            .map(|(name, value)| format!("{name}={value:?}")),
    );
    format!("{metric}{{{}}}", labels.join(","))
}

/// The labels that the Prometheus Operator gives the pod of a Service (its
/// `pkg/prometheus/promcfg.go`, generateServiceMonitorConfig).
fn target_labels(cluster: &Cluster, name: &str) -> BTreeMap<String, String> {
    let (monitor, service) = cluster
        .of_kind("ServiceMonitor")
        .find_map(|monitor| {
            let service = services_of_monitor(cluster, monitor)
                .into_iter()
                .find(|service| service["metadata"]["name"] == name)?;
            Some((&monitor["spec"], &service["metadata"]))
        })
        .expect(name);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let endpoint = &monitor["endpoints"][0];

    let mut labels = BTreeMap::from(
        [
            (
                "container",
                text(&service["labels"]["app.kubernetes.io/component"]),
            ),
            ("endpoint", text(&endpoint["port"])),
            ("instance", format!("{name}:9443")),
            ("job", text(&service["labels"][text(&monitor["jobLabel"])])),
            ("namespace", text(&service["namespace"])),
            ("pod", format!("{name}-0")),
            ("service", name.to_owned()),
        ]
        .map(|(label, value)| (label.to_owned(), value)),
    );
    for (label, value) in service["labels"].as_object().unwrap() {
        let sanitized = label.replace(['.', '/', '-'], "_");
        let source = format!("__meta_kubernetes_service_label_{sanitized}");
        for relabeling in entries(&endpoint["relabelings"]) {
            if relabeling["sourceLabels"][0] == source {
                labels.insert(text(&relabeling["targetLabel"]), text(value));
            }
        }
    }
    labels
}

/// Sets the same expiry time for every certificate in the rules.
fn expiring_at(mut rules: Value, seconds: i64) -> Value {
    for group in rules["groups"].as_array_mut().unwrap() {
        for rule in group["rules"].as_array_mut().unwrap() {
            if rule["record"] == "fabkube_certificate_not_after" {
                rule["expr"] = format!("vector({seconds})").into();
            }
        }
    }
    rules
}
