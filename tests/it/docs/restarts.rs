//! docs/guides/production.md lists the nodes that each setting restarts. This checks that column
//! against the manifests.

use crate::render::values::{Objects, render, sample};
use crate::support::{Project, read, root};
use fabkube_project::test_sampling;
use indoc::indoc;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Each row's setting, and the values that enable it. Node settings are applied to one node.
const SETTINGS: &[(&str, &str)] = &[
    (
        "`nodeSelector`, `tolerations`, `affinity`, `topologySpreadConstraints`",
        indoc! {"
            nodeSelector: {disk: ssd}
            tolerations: [{operator: Exists}]
            affinity:
              nodeAffinity:
                preferredDuringSchedulingIgnoredDuringExecution:
                  - {weight: 1, preference: {matchExpressions: [{key: a, operator: Exists}]}}
            topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: zone
                whenUnsatisfiable: ScheduleAnyway
                labelSelector: {matchLabels: {org: org1}}
        "},
    ),
    ("`podAntiAffinity: hard`", "{podAntiAffinity: hard}"),
    ("`priorityClassName`", "{priorityClassName: fabric}"),
    ("`resources.limits`", "{resources: {limits: {memory: 2Gi}}}"),
    (
        "`namespaces.mode: per-org`",
        "namespaces: {create: true, mode: per-org}",
    ),
    (
        "`networkPolicies.enabled`",
        "networkPolicies: {enabled: true}",
    ),
    (
        "`image.registry`, `image.pullSecrets`",
        "image: {registry: mirror.example.com, pullSecrets: [mirror]}",
    ),
    (
        "`peer.image.digest`, `orderer.image.digest`",
        indoc! {"
            image:
              digest: 'sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
        "},
    ),
    (
        "`peer.expose`, `gateway.expose`",
        "peer: {expose: {type: loadBalancer, domain: a.example.org}}
gateway: {expose: {type: loadBalancer, domain: a.example.org}}",
    ),
    (
        "`orderer.expose`",
        "orderer: {expose: {type: loadBalancer, domain: a.example.org}}",
    ),
    (
        "`gateway.sessionAffinity: ClientIP`",
        "gateway: {sessionAffinity: ClientIP}",
    ),
    ("`addressing: domain`", "addressing: domain"),
    (
        "`hostAliases`",
        "{hostAliases: [{ip: 203.0.113.7, hostnames: [orderer0.partner.example.com]}]}",
    ),
    (
        "`monitoring.serviceMonitor`, `.prometheusRule`, `.dashboard`",
        indoc! {"
            monitoring:
              serviceMonitor: {enabled: true}
              prometheusRule: {enabled: true}
              dashboard: {enabled: true}
        "},
    ),
    ("`logFormat: json`", "{logFormat: json}"),
    ("`couchdb.logLevel`", "couchdb: {logLevel: error}"),
    ("`ca.enabled`", "ca: {enabled: true}"),
    ("`cli.enabled`", "cli: {enabled: true}"),
    (
        "`connectionProfile.enabled`",
        "connectionProfile: {enabled: true}",
    ),
];

const OF_NODES: &str = "nodes with this setting";

#[test]
fn settings_restart_the_documented_nodes() {
    let page = read(&root().join("docs/guides/production.md"));
    let rows: BTreeMap<&str, &str> = page.lines().filter_map(row).collect();
    let settings: BTreeSet<&str> = SETTINGS.iter().map(|(setting, _)| *setting).collect();
    assert_eq!(
        rows.keys().copied().collect::<BTreeSet<_>>(),
        settings,
        "SETTINGS must match the table's rows"
    );
    for (setting, values) in test_sampling::cases(SETTINGS, 8) {
        let said = rows[setting];
        let values = match said {
            OF_NODES => {
                let settings: Value = serde_yaml::from_str(values).unwrap();
                json!({"orgs": {"org1.example.com": {"nodes": {"peer0": settings}}}}).to_string()
            }
            _ => (*values).to_owned(),
        };
        let restarted = restarted(&values);
        let names: BTreeSet<&str> = restarted.iter().map(String::as_str).collect();
        let (orderers, peers): (Vec<&str>, Vec<&str>) =
            names.iter().partition(|name| name.starts_with("orderer-"));
        let observed = match (names.len(), peers.len(), orderers.len()) {
            (1, 1, 0) if names.contains("org1-peer0") => OF_NODES,
            (0, ..) => "nothing",
            (7, ..) => "every node",
            (_, 4, 0) => "peers",
            (_, 0, 3) => "orderers",
            _ => panic!("{setting} restarts {names:?}"),
        };
        assert_eq!(said, observed, "{setting} restarts {names:?}");
    }
}

/// The first and last cell of a four-column row, unless it is the header.
fn row(line: &str) -> Option<(&str, &str)> {
    let cells: Vec<&str> = line
        .strip_prefix("| ")?
        .strip_suffix('|')?
        .split('|')
        .map(str::trim)
        .collect();
    match cells.as_slice() {
        [setting, _, _, restarts] if setting.starts_with('`') => Some((setting, restarts)),
        _ => None,
    }
}

/// The nodes whose pod templates change with these values. Certificates that lack a new name are
/// renewed first, as a user would do.
fn restarted(values: &str) -> Vec<String> {
    let project = Project::sample_with_stores().with_values(values);
    let values_option = ["-f", "own.yaml"];
    if ["expose:", "addressing:", "mode:"]
        .iter()
        .any(|naming| values.contains(naming))
    {
        project.ok("crypto renew --missing-sans -f own.yaml");
    }
    if values.contains("mode:") {
        project.ok("channel genesis --replace --channel mychannel -f own.yaml");
    }
    if values.contains("ca:") {
        project.ok("crypto generate -f own.yaml");
    }
    let before = pods(sample());
    let after = pods(&render(&project, &values_option));
    assert!(
        before.keys().all(|name| after.contains_key(name)),
        "{values}: {:?}",
        after.keys()
    );
    before
        .into_iter()
        .filter(|(name, pod)| after[name] != *pod)
        .map(|(name, _)| name)
        .collect()
}

/// The pod template of each StatefulSet.
fn pods(objects: &Objects) -> BTreeMap<String, Value> {
    let sets = objects
        .iter()
        .filter_map(|(name, text)| Some((name.strip_prefix("StatefulSet/")?, text)));
    let pod = |text: &str| serde_yaml::from_str::<Value>(text).unwrap()["spec"]["template"].clone();
    sets.map(|(name, text)| (name.to_owned(), pod(text)))
        .collect()
}
