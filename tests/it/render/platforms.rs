//! Pods on platforms with meshes, proxies, IPv6 and their own security rules.

use crate::support::cluster::{Cluster, containers};
use crate::support::{Project, read, root};
use fabkube_network::parse_quantity;

fn with_chaincode(name: &str) -> Project {
    let project = Project::sample_with_stores();
    let entry = format!("name: {name}, image: 'a:1', channels: [{{name: mychannel}}]");
    project.append("network.yaml", &format!("  chaincodes: [{{{entry}}}]\n"));
    project
}

/// The selected objects, on one line and without quotes.
fn rendered(project: &Project, values: &str, selected: &str) -> String {
    project.write("own.yaml", values);
    let text = project.stdout(&format!("render -f own.yaml -s {selected}"));
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").replace('"', "")
}

#[test]
fn jobs_opt_out_of_meshes_unless_the_user_opts_in() {
    let values = "jobs: {podAnnotations: {sidecar.istio.io/inject: 'true'}}";
    let job = rendered(&Project::sample_with_stores(), values, "Job/*");
    assert_contains!(job, "linkerd.io/inject: disabled");
    assert_contains!(job, "sidecar.istio.io/inject: true");
}

#[test]
fn nodes_bypass_proxies_unless_the_user_sets_one() {
    let project = Project::sample_with_stores();
    let values = "orderer: {extraEnv: [{name: https_proxy, value: 'proxy:3128'}]}";
    let peer = rendered(&project, values, "StatefulSet/org1-peer0");
    assert_contains!(peer, "NO_PROXY value: *");
    let orderer = rendered(&project, values, "StatefulSet/orderer-orderer0");
    assert!(!orderer.contains("NO_PROXY"));
}

#[test]
fn node_chaincodes_can_listen_on_ipv6() {
    let values = "chaincode: {extraEnv: [{name: CORE_CHAINCODE_ADDRESS, value: '[::]:9999'}]}";
    let servers = rendered(&with_chaincode("basic"), values, "Deployment/*");
    assert_contains!(servers, "CORE_CHAINCODE_ADDRESS value: [::]:9999");
}

#[test]
fn server_names_are_shortened_only_when_they_outgrow_the_limit() {
    let name = "a".repeat(51);
    let project = with_chaincode(&name);
    project.replace("network.yaml", "image: 'a:1'", "image: 'a:1', path: code");
    let [first, second, third] = ["owner", "colour", "size"].map(|field| {
        let file = format!("code/META-INF/statedb/couchdb/indexes/{field}.json");
        project.write(&file, r#"{"index": {"fields": ["a"]}, "type": "json"}"#);
        let text = project.stdout("render -s Deployment/*");
        text.lines()
            .find_map(|line| line.strip_prefix("  name: "))
            .unwrap()
            .to_owned()
    });
    assert!(first != second && second != third);
    assert_eq!(third.len(), 63);

    let unrevised = with_chaincode(&name).stdout("render -s Deployment/*");
    assert_contains!(unrevised, &format!("name: org1-cc-{name}-1-0\n"));
}

#[test]
fn security_contexts_replace_only_the_given_fields() {
    let project = Project::sample_with_stores();
    let values = "defaults: {podSecurityContext: {fsGroup: 11}, securityContext: {runAsUser: 12}}";
    for selected in ["StatefulSet/org1-peer0", "Job/*"] {
        let pod = rendered(&project, values, selected);
        assert_contains!(pod, "fsGroup: 11 fsGroupChangePolicy");
        let count = |text: &str| pod.matches(text).count();
        assert_eq!(count("runAsUser: 12"), count("drop: - ALL"));
    }
    let namespace = |values: &str| rendered(&project, values, "Namespace/*");
    assert_contains!(namespace(values), "enforce: restricted");
    let escalating = "jobs: {securityContext: {allowPrivilegeEscalation: true}}";
    assert_contains!(namespace(escalating), "enforce: baseline");
}

#[test]
fn security_defaults_give_way_and_the_level_follows() {
    let project = Project::sample_with_stores();
    for (settings, removed, level) in [
        (
            "podSecurityContext: {fsGroup: null, seccompProfile: }",
            "fsGroup:",
            "restricted",
        ),
        (
            "podSecurityContext: {seccompProfile: null}",
            "seccompProfile",
            "baseline",
        ),
        (
            "podSecurityContext: {runAsUser: 0}",
            "runAsNonRoot",
            "baseline",
        ),
        (
            "securityContext: {runAsUser: 0}",
            "runAsNonRoot",
            "baseline",
        ),
        (
            "securityContext: {capabilities: null}",
            "capabilities:",
            "baseline",
        ),
        (
            "securityContext: {privileged: true}",
            "allowPrivilegeEscalation",
            "privileged",
        ),
    ] {
        for (component, object) in [("peer", "StatefulSet/org1-peer0"), ("jobs", "Job/*")] {
            let values = format!("{component}: {{{settings}}}");
            let objects = rendered(&project, &values, &format!("{object} -s Namespace/*"));
            assert_lacks!(objects, removed);
            assert_contains!(objects, &format!("enforce: {level}"));
        }
    }
}

#[test]
fn null_removes_a_whole_default() {
    let values = "orderer: {resources: {requests: ~}, podSecurityContext: ~, securityContext: ~}";
    let objects = rendered(
        &Project::sample_with_stores(),
        values,
        "StatefulSet/orderer-orderer0 -s Namespace/*",
    );
    assert_contains!(objects, "resources: {}");
    assert_count!(objects, "securityContext: {}", 2);
    assert_contains!(objects, "enforce: baseline");
}

#[test]
fn null_keeps_our_labels_and_annotations() {
    let values =
        "jobs: {podLabels: {app.kubernetes.io/name: ~}, podAnnotations: {linkerd.io/inject: ~}}";
    let project = Project::sample_with_stores();
    assert_eq!(
        rendered(&project, values, "Job/*"),
        rendered(&project, "{}", "Job/*")
    );
}

#[test]
fn keys_stay_readable_without_an_fs_group() {
    let values = "defaults: {podSecurityContext: {fsGroup: null}}";
    let pods = rendered(
        &Project::sample_with_stores(),
        values,
        "StatefulSet/* -s Job/*",
    );
    assert_lacks!(pods, "defaultMode: 288");
}

#[test]
fn spread_constraint_without_a_selector_counts_its_group() {
    let values = "defaults: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, \
                  whenUnsatisfiable: DoNotSchedule}]}";
    let peer = rendered(
        &Project::sample_with_stores(),
        values,
        "StatefulSet/org1-peer0",
    );
    assert_contains!(
        peer,
        "DoNotSchedule labelSelector: matchLabels: app.kubernetes.io/component: peer org: org1"
    );
    assert_lacks!(peer, "topology.kubernetes.io/zone");
}

#[test]
fn new_chaincode_pod_can_start_beside_the_old_one() {
    let values = "defaults: {podAntiAffinity: hard}";
    let servers = rendered(&with_chaincode("basic"), values, "Deployment/*");
    assert_contains!(servers, "podAntiAffinity: preferredDuringScheduling");
    assert_contains!(servers, "maxUnavailable: 0");
}

#[test]
fn claims_get_only_their_own_labels() {
    let values = "{commonLabels: {cost: shared}, peer: {storage: {labels: {team: ledger}}}}";
    let peer = rendered(
        &Project::sample_with_stores(),
        values,
        "StatefulSet/org1-peer0",
    );
    assert_contains!(peer, "metadata: name: data labels: team: ledger spec:");
    assert_contains!(peer, "metadata: name: couchdb spec:");
}

#[test]
fn cluster_domain_may_end_with_a_dot() {
    let project = Project::sample_with_stores();
    assert_eq!(
        rendered(&project, "clusterDomain: cluster.local.", "Job/*"),
        rendered(&project, "{}", "Job/*")
    );
}

#[test]
fn another_couchdb_image_starts_unchanged_unless_the_documented_patch_is_used() {
    let project = Project::sample_with_stores();
    let wraps_couchdb = |values: &str| {
        rendered(&project, values, "StatefulSet/org1-peer0").contains("exec /docker-entrypoint.sh")
    };
    assert!(wraps_couchdb("image: {registry: mirror.example.com}"));
    let own_image = "couchdb: {image: {repository: corp/couchdb}}\n";
    assert!(!wraps_couchdb(own_image));

    let page = read(&root().join("docs/reference/limits.md"));
    let (_, section) = page.split_once("### Open files").unwrap();
    let patch = section.split("```").nth(1).unwrap();
    assert!(wraps_couchdb(&patch.replacen("yaml\n", own_image, 1)));
}

/// With two CPUs, kind's own pods leave 1,050m.
#[test]
fn the_sample_and_a_new_network_during_an_upgrade_request_at_most_900m() {
    let new = Project::empty();
    new.ok("init . --chaincode assets=assets:1.0");
    for project in [Project::sample_with_stores(), new] {
        let mut millicores = 0.0;
        for object in Cluster::read(&project.stdout("render")).objects {
            // During an upgrade, the old and the new server of a chaincode run.
            let pods = if object["kind"] == "Deployment" {
                2.0
            } else {
                1.0
            };
            for container in containers(&object) {
                let cpu = container["resources"]["requests"]["cpu"].as_str().unwrap();
                millicores += pods * 1000.0 * parse_quantity(cpu).unwrap();
            }
        }
        assert!((500.0..=900.0).contains(&millicores), "{millicores}");
    }
}
