//! How pod customizations change the manifests.

use crate::render::values::with_values;
use crate::support::{Project, read, root};
use fabkube_diagnostics::{Code, Problems};
use fabkube_project::SetOption;
use fabkube_yaml::SetKind;
use indoc::indoc;
use insta::assert_snapshot;
use rayon::prelude::*;
use std::collections::BTreeSet;

#[test]
fn extra_env_volumes_and_containers_are_added_verbatim() {
    let diff = with_values(indoc! {"
        orderer: {extraEnv: [{name: GODEBUG, value: 1}]}
        orgs:
          org1.example.com:
            nodes:
              peer0:
                extraEnv:
                - {name: HTTP_PROXY, value: ''}
                - name: BUILDER_TOKEN
                  valueFrom: {secretKeyRef: {name: builder, key: token}}
                extraVolumes:
                - {name: builder, emptyDir: , nothing: }
                - {name: more, configMap: {name: more, defaultMode: 0440}}
                extraVolumeMounts: [{name: builder, mountPath: /opt/builder, readOnly: yes}]
                extraInitContainers:
                  - name: fetch
                    image: 'fetch:1'
                    securityContext: &strict {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
                extraContainers:
                  - name: logger
                    image: 'logger:1'
                    args: ['010', '-x']
                    securityContext: *strict
    "});
    assert_snapshot!(diff);
}

#[test]
fn hsm_node_gets_token_settings_and_no_private_key() {
    let diff = with_values(indoc! {"
        orgs:
          example.com:
            nodes:
              orderer0: {hsm: &hsm {library: /lib/hsm.so, label: fabric, pinSecret: hsm}}
          org1.example.com: {nodes: {peer0: {hsm: *hsm}}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn labels_annotations_and_scheduling_settings_are_applied() {
    let diff = with_values(indoc! {"
        defaults:
          podLabels: {team: blockchain}
          podAnnotations: {example.com/scrape: true}
          priorityClassName: high
        orderer: {podLabels: {team: ordering}}
        peer:
          serviceAccount: {annotations: {eks.amazonaws.com/role-arn: 'arn:aws:iam::1:role/x'}}
        orgs:
          org1.example.com:
            peer:
              affinity:
                nodeAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                    nodeSelectorTerms:
                      - {matchExpressions: [{key: arch, operator: In, values: [amd64]}]}
            nodes:
              peer1:
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: zone
                    whenUnsatisfiable: ScheduleAnyway
                    labelSelector: {matchLabels: {org: org1}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn most_specific_termination_grace_period_wins() {
    let diff = with_values(indoc! {"
        peer: {terminationGracePeriodSeconds: 60}
        orgs:
          org1.example.com:
            peer: {terminationGracePeriodSeconds: 120}
            nodes:
              peer1: {terminationGracePeriodSeconds: 0}
    "});
    assert_snapshot!(diff);
}

#[test]
fn pod_anti_affinity_is_configurable() {
    assert_snapshot!(with_values("peer: {podAntiAffinity: none}"));
    assert_snapshot!(with_values("orderer: {podAntiAffinity: hard}"));
    let diff = with_values(indoc! {"
        orgs:
          org1.example.com:
            nodes:
              peer0:
                affinity:
                  podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: []}
    "});
    assert_snapshot!(diff);
}

#[test]
fn pod_security_level_matches_the_pods() {
    let diff = with_values(indoc! {"
        orgs:
          example.com:
            nodes: {orderer0: {extraContainers: [{name: shell, image: 'shell:1'}]}}
    "});
    assert_snapshot!(diff);
}

/// The reserved names in the code must cover every name that the templates use.
#[test]
fn built_in_pod_names_are_reserved() {
    let golden = root().join("tests/golden/samples/fabric");
    let mut settings = BTreeSet::new();
    for (component, node) in [("peer", "org1-peer0"), ("orderer", "orderer-orderer0")] {
        let set: serde_json::Value =
            serde_yaml::from_str(&read(&golden.join(format!("{node}.statefulset.yaml")))).unwrap();
        let template = &set["spec"]["template"];
        let claims = &set["spec"]["volumeClaimTemplates"];
        let list = |value: &serde_json::Value| value.as_array().cloned().unwrap_or_default();
        let main = &template["spec"]["containers"][0];
        let claimed = list(claims)
            .into_iter()
            .map(|claim| claim["metadata"].clone());
        for volume in list(&template["spec"]["volumes"])
            .into_iter()
            .chain(claimed)
        {
            settings.insert(format!(
                "{component}.extraVolumes[0].name={}",
                volume["name"].as_str().unwrap()
            ));
        }
        for key in ["containers", "initContainers"] {
            for container in list(&template["spec"][key]) {
                let name = container["name"].as_str().unwrap();
                settings.insert(format!("{component}.extraContainers[0].name={name}"));
                settings.insert(format!("{component}.extraInitContainers[0].name={name}"));
            }
        }
        for variable in list(&main["env"]) {
            // Users with a proxy of their own replace this one.
            if variable["name"] == "NO_PROXY" {
                continue;
            }
            settings.insert(format!(
                "{component}.extraEnv[0].name={}",
                variable["name"].as_str().unwrap()
            ));
        }
        for mount in list(&main["volumeMounts"]) {
            settings.insert(format!(
                "{component}.extraVolumeMounts[0].mountPath={}/",
                mount["mountPath"].as_str().unwrap()
            ));
        }
        for (key, of) in [("labels", "podLabels"), ("annotations", "podAnnotations")] {
            for name in template["metadata"][key].as_object().unwrap().keys() {
                settings.insert(format!("{component}.{of}.{}=x", name.replace('.', "\\.")));
            }
        }
    }
    assert!(settings.len() > 60, "{settings:#?}");
    let folder = Project::sample();
    settings.into_par_iter().for_each(|setting| {
        let mut project = fabkube_project::Project::in_dir(folder.path());
        project.set_options = vec![SetOption {
            kind: SetKind::Typed,
            text: setting.clone(),
        }];
        let mut problems = Problems::new();
        fabkube_pipeline::load_network(&project, &mut problems).unwrap_err();
        assert!(
            problems
                .iter()
                .any(|problem| [Code::ManagedSetting, Code::ReservedName].contains(&problem.code)),
            "{setting}: {problems:?}"
        );
    });
}

#[test]
fn a_stopping_orderer_leaves_its_service_before_its_pod_disappears() {
    let object = |name: &str| -> serde_yaml::Value {
        let (_, yaml) = crate::render::values::sample()
            .iter()
            .find(|(id, _)| id == name)
            .unwrap();
        serde_yaml::from_str(yaml).unwrap()
    };
    assert!(object("Service/orderer-orderer0")["spec"]["publishNotReadyAddresses"].is_null());

    let set = object("StatefulSet/orderer-orderer0");
    let orderer = &set["spec"]["template"]["spec"]["containers"][0];
    let probe = |key: &str| orderer["readinessProbe"][key].as_u64().unwrap();
    let script = read(&root().join("templates/orderer/_start.sh"));
    let seconds: u64 = script
        .split("; ")
        .find_map(|command| command.strip_prefix("sleep "))
        .unwrap()
        .parse()
        .unwrap();
    assert!(probe("periodSeconds") * probe("failureThreshold") < seconds);
}

#[test]
fn init_containers_of_the_user_run_before_couchdb() {
    let values = "peer: {extraInitContainers: [{name: set-owner, image: 'busybox:1'}]}";
    let project = Project::sample_with_stores().with_values(values);
    let set = project.stdout("render -f own.yaml -s StatefulSet/org1-peer0");
    let set: serde_json::Value = serde_yaml::from_str(&set).unwrap();
    let names = crate::support::cluster::containers(&set).map(|container| &container["name"]);
    assert_eq!(names.collect::<Vec<_>>(), ["set-owner", "couchdb", "peer"]);
}
