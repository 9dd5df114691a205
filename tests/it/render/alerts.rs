//! Checks the alert rules with the `promtool` that `FABKUBE_PROMTOOL` points to: they must parse,
//! and fire as expected on synthetic time series.

use crate::support::cluster::Cluster;
use crate::support::{Project, path_from, read, root};
use serde_json::{Value, json};
use std::process::Command;

const WATCHED: &str =
    "monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}";

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alerts_fire_only_for_real_problems() {
    run_promtool("minutes.yaml", |rules| rules);
}

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alert_fires_30_days_before_expiry() {
    run_promtool("certificates.yaml", |rules| {
        expiring_at(rules, 30 * 86400 + 600)
    });
}

#[test]
#[ignore = "needs FABKUBE_PROMTOOL"]
fn alert_fires_for_expired_certificates() {
    run_promtool("ended.yaml", |rules| expiring_at(rules, -1));
}

/// Runs a promtool test file against the sample's rules.
fn run_promtool(tests: &str, change: impl Fn(Value) -> Value) {
    let promtool = path_from("FABKUBE_PROMTOOL");
    let project = Project::sample_with_stores().with_values(WATCHED);
    let cluster = Cluster::read(&project.stdout("render --frozen -f own.yaml"));
    let groups: Vec<&Value> = cluster
        .of_kind("PrometheusRule")
        .flat_map(|rule| rule["spec"]["groups"].as_array().unwrap())
        .collect();
    assert_eq!(groups.len(), 4);
    project.write(
        "rules.yaml",
        &change(json!({ "groups": groups })).to_string(),
    );
    project.write(
        "tests.yaml",
        &read(&root().join("tests/fixtures/alarms").join(tests)),
    );
    for args in [
        ["check", "rules", "rules.yaml"],
        ["test", "rules", "tests.yaml"],
    ] {
        project.execute(Command::new(&promtool).args(args));
    }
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
