//! The flows that populate a network: what is printed. Real programs run it in `conformance::flows`.

mod backup;
mod script;
mod text;

use crate::roll::is_clean;
use crate::schemas;
use crate::support::{Project, compare_with_file, root};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

fn printed(project: &Project, args: &[&str]) -> Vec<Value> {
    let stream = project
        .run(&[&["flow"], args, &["--run", "1"], crate::support::OWN_IMAGE].concat())
        .ok()
        .stdout;
    serde_yaml::Deserializer::from_str(&stream)
        .map(|one| Value::deserialize(one).unwrap())
        .collect()
}

fn of_kind<'a>(objects: &'a [Value], kind: &'a str) -> impl Iterator<Item = &'a Value> {
    objects.iter().filter(move |object| object["kind"] == kind)
}

/// Two samples, each with a flow of its own: the chaincode sample has a package for each org.
const CASES: [(&str, &str); 2] = [("namespaces", "channels"), ("chaincode", "chaincodes")];

#[test]
fn jobs_and_workflows_are_as_their_golden_files_say() {
    for (sample, flow) in CASES {
        let project = Project::other_sample_with_stores(sample);
        for engine in ["jobs", "argo"] {
            let stream = project
                .run(&["flow", flow, "--run", "1", "--engine", engine])
                .ok()
                .stdout;
            // What is in ConfigMaps are the stores.
            let objects = stream
                .split_inclusive("---\n")
                .filter(|object| !object.contains("kind: ConfigMap\n"));
            let golden = root().join(format!("tests/golden/flows/{sample}.{engine}.yaml"));
            compare_with_file(&golden, &objects.collect::<String>());
        }
    }
}

#[test]
fn every_object_is_what_kubernetes_reads_and_every_script_is_clean() {
    let before = Project::copy_of(&root().join("samples/solo"));
    before.write("chaincode/basic/main.go", "package main\n");
    let chaincodes =
        "  chaincodes: [{name: basic, language: golang, channels: [{name: mychannel}]}]\n";
    before.write("network.yaml", &(before.read("network.yaml") + chaincodes));
    before.run(&["render"]).ok();
    let cases = CASES.map(|(sample, flow)| (Project::other_sample_with_stores(sample), flow));
    let mut scripts = BTreeSet::new();
    for (project, flow) in cases.into_iter().chain([(before, "chaincodes")]) {
        let mut objects = printed(&project, &[flow]);
        objects.extend(printed(&project, &["update"]));
        let stores = [
            &["flow.backup.claim=backups"][..],
            &[
                "flow.backup.s3.url=https://s3.example.com/backups",
                "flow.backup.s3.secret=s3",
            ],
            &[
                "flow.backup.azure.url=https://account.blob.core.windows.net/backups",
                "flow.backup.azure.secret=azure",
            ],
        ];
        for (store, what) in stores
            .iter()
            .flat_map(|store| ["backup", "restore"].map(|what| (store, what)))
        {
            let set = store.iter().flat_map(|set| ["--set", set]);
            objects.extend(printed(
                &project,
                &[what, "one"].into_iter().chain(set).collect::<Vec<_>>(),
            ));
        }
        if flow == "chaincodes" {
            for more in [
                &["invoke", "{\"Args\":[]}"][..],
                &["invoke", "{\"Args\":[]}", "--query"],
            ] {
                objects.extend(printed(&project, more));
            }
        }
        objects
            .iter()
            .for_each(|object| schemas::check(object).unwrap());
        let names: BTreeSet<&str> = of_kind(&objects, "ConfigMap")
            .map(|map| map["metadata"]["name"].as_str().unwrap())
            .collect();
        for job in of_kind(&objects, "Job") {
            let pod = &job["spec"]["template"]["spec"];
            if scripts.insert(
                pod["containers"][0]["command"][2]
                    .as_str()
                    .unwrap()
                    .to_owned(),
            ) {
                is_clean(pod["containers"][0]["command"][2].as_str().unwrap());
            }
            for volume in pod["volumes"].as_array().unwrap() {
                for source in volume["projected"]["sources"]
                    .as_array()
                    .into_iter()
                    .flatten()
                {
                    assert!(
                        names.contains(source["configMap"]["name"].as_str().unwrap()),
                        "{source}"
                    );
                }
            }
        }
    }
}

/// A Job cannot be changed, so its name follows from what it does.
#[test]
fn a_network_is_rendered_with_what_populates_it() {
    let project = Project::other_sample_with_stores("chaincode");
    let names = |args: &[&str]| -> BTreeSet<String> {
        let stream = project
            .run(
                &[
                    &["render", "--frozen", "--secrets", "omit", "--populate"],
                    args,
                ]
                .concat(),
            )
            .ok()
            .stdout;
        let objects: Vec<Value> = serde_yaml::Deserializer::from_str(&stream)
            .map(|one| Value::deserialize(one).unwrap())
            .collect();
        of_kind(&objects, "Job")
            .map(|job| job["metadata"]["name"].as_str().unwrap().to_owned())
            .collect()
    };
    let first = names(&[]);
    assert_eq!((first.len(), &first), (6, &names(&[])), "{first:?}");
    assert!(first.is_disjoint(&names(&["--set", "flow.resources.limits.memory=1Gi"])));
}

/// Argo CD and Flux would create Jobs of a folder again when Kubernetes has deleted them.
#[test]
fn jobs_are_deleted_unless_they_are_in_a_folder() {
    let project = Project::other_sample_with_stores("chaincode");
    let render = ["render", "--frozen", "--secrets", "omit", "--populate"];
    let stream = project.run(&render).ok().stdout;
    project
        .run(&[&render[..], &["--output-dir", "out"]].concat())
        .ok();
    let mut jobs = project.tree("out");
    jobs.retain(|path, _| path.to_str().unwrap().ends_with(".job.yaml"));
    assert_eq!(jobs.len(), stream.matches("\nkind: Job\n").count());
    assert_eq!(
        jobs.len(),
        stream.matches("ttlSecondsAfterFinished").count()
    );
    for (path, job) in jobs {
        let job = String::from_utf8(job).unwrap();
        assert!(
            !job.contains("ttlSecondsAfterFinished"),
            "{}",
            path.display()
        );
    }
}

/// Argo looks templates up by name, and would take two braces for a parameter.
#[test]
fn workflows_hold_together_and_run_the_containers_of_jobs() {
    for (sample, flow) in CASES.into_iter().chain([("chaincode", "update")]) {
        let project = Project::other_sample_with_stores(sample);
        let (jobs, argo) = (
            printed(&project, &[flow]),
            printed(&project, &[flow, "--engine", "argo"]),
        );
        let mut containers: Vec<&Value> = of_kind(&jobs, "Job")
            .map(|job| &job["spec"]["template"]["spec"]["containers"][0])
            .collect();
        for workflow in of_kind(&argo, "Workflow") {
            assert!(!workflow.to_string().contains("{{"));
            let templates = workflow["spec"]["templates"].as_array().unwrap();
            let named = |name: &Value| {
                templates
                    .iter()
                    .find(|template| template["name"] == *name)
                    .unwrap()
            };
            let steps = named(&workflow["spec"]["entrypoint"])["steps"][0]
                .as_array()
                .unwrap();
            assert_eq!(steps.len() + 1, templates.len());
            for step in steps {
                let container = &named(&step["template"])["container"];
                let at = containers
                    .iter()
                    .position(|of_job| *of_job == container)
                    .unwrap();
                containers.remove(at);
            }
        }
        assert!(containers.is_empty(), "{containers:?}");
    }
}

#[test]
fn who_is_chosen_does_it_alone() {
    let project = Project::other_sample_with_stores("chaincode");
    let steps = |args: &[&str]| -> Vec<String> {
        let objects = printed(&project, args);
        of_kind(&objects, "Job")
            .map(|job| job["metadata"]["name"].as_str().unwrap().to_owned())
            .collect()
    };
    assert_eq!(
        steps(&["channels", "--org", "Org2"]),
        ["contracts-org2-peers-1"]
    );
    assert_eq!(
        steps(&["chaincodes", "--chaincode", "audit", "--org", "Org2"]),
        ["contracts-org2-chaincodes-1"]
    );
    assert_eq!(
        steps(&["channels", "--step", "orderers"]),
        ["contracts-orderer-orderers-1"]
    );
    assert_eq!(
        steps(&["chaincodes", "--step", "define", "--org", "Org2"]),
        ["contracts-org2-chaincodes-1"]
    );
    for args in [
        &["channels", "--org", "Org9"][..],
        &["channels", "--channel", "c"],
        &["chaincodes", "--chaincode", "c"],
    ] {
        let said = project.run(&[&["flow"], args].concat()).wrong().stderr;
        assert!(said.contains("FK0601"), "{said}");
    }
}

#[test]
fn a_chaincode_without_its_sources_is_in_nobodys_way() {
    let project = Project::other_sample_with_stores("docker");
    let gone = "  chaincodes:\n    - {name: gone, language: golang, path: nowhere, channels: [{name: mychannel}]}\n";
    project.replace("network.yaml", "  chaincodes:\n", gone);
    assert!(
        project
            .run(&["flow", "chaincodes"])
            .wrong()
            .stderr
            .contains("FK0806")
    );
    project
        .run(&["flow", "chaincodes", "--chaincode", "store"])
        .ok();
}

/// An org whose peers run no chaincodes approves them, and is not asked to endorse.
#[test]
fn peers_that_run_a_chaincode_endorse_it_alone() {
    let project = Project::other_sample_with_stores("chaincode");
    let own = ["--set", "orgs.org1\\.example\\.com.chaincode.runtime=none"];
    let variable = |args: &[&str], name: &str| -> Vec<String> {
        let objects = printed(&project, &[args, &own].concat());
        let of = |job: &Value| {
            let env = job["spec"]["template"]["spec"]["containers"][0]["env"]
                .as_array()
                .unwrap()
                .clone();
            let variable = env
                .into_iter()
                .find(|variable| variable["name"] == name)
                .unwrap();
            variable["value"].as_str().unwrap_or_default().to_owned()
        };
        of_kind(&objects, "Job").map(of).collect()
    };
    assert_eq!(
        variable(&["invoke", "{\"Args\":[]}"], "INVOCATIONS"),
        ["mychannel assets org2\nmychannel audit org2"]
    );
    let definitions = variable(&["chaincodes"], "DEFINITIONS");
    assert!(
        definitions.len() == 2 && definitions.iter().all(|lines| lines.lines().count() == 2),
        "{definitions:?}"
    );
}

/// All who have keys in its namespace sign, or the one who is asked to; none of them is in another's.
#[test]
fn who_signs_an_update_has_keys_where_it_runs() {
    let secrets = |project: &Project, args: &[&str]| -> Vec<String> {
        let objects = printed(project, &[&["update"], args].concat());
        let job = of_kind(&objects, "Job").next().unwrap();
        let volumes = job["spec"]["template"]["spec"]["volumes"]
            .as_array()
            .unwrap();
        volumes
            .iter()
            .filter_map(|volume| Some(volume["secret"]["secretName"].as_str()?.to_owned()))
            .collect()
    };
    let together = Project::other_sample_with_stores("chaincode");
    let all = [
        "org1-admin-msp",
        "org1-admin-tls",
        "orderer-admin-msp",
        "org2-admin-msp",
    ];
    assert_eq!(secrets(&together, &[]), all);
    assert_eq!(
        secrets(&together, &["--org", "Org2"]),
        ["org2-admin-msp", "org2-admin-tls"]
    );
    let apart = Project::other_sample_with_stores("namespaces");
    assert_eq!(secrets(&apart, &[]).len(), 2);
}

/// Two containers of one pod, because no image has all that both need.
#[test]
fn an_orderer_is_replaced_by_two_containers() {
    let project = Project::other_sample_with_stores("production");
    let name = "orderer0.example.com";
    for engine in ["jobs", "argo"] {
        let objects = printed(&project, &["update", "--replace", name, "--engine", engine]);
        objects
            .iter()
            .for_each(|object| schemas::check(object).unwrap());
        let text = serde_json::to_string(&objects).unwrap();
        assert_eq!(text.matches(r#""name":"join""#).count(), 1, "{text}");
    }
}

/// Kubernetes keeps no object of more than 1.5 MB.
#[test]
fn a_large_network_stays_within_what_kubernetes_keeps() {
    let (orgs, channels) = (20, 10);
    let project = Project::empty();
    let list =
        |one: &dyn Fn(usize) -> String, count: usize| (1..=count).map(one).collect::<String>();
    let org = |i| {
        format!(
            "  - {{Name: Org{i}, Domain: org{i}.example.com, EnableNodeOUs: true, Template: {{Count: 3}}}}\n"
        )
    };
    project.write(
        "crypto-config.yaml",
        &format!("OrdererOrgs:\n  - {{Name: Orderer, Domain: example.com, EnableNodeOUs: true, Specs: [{{Hostname: o}}]}}\nPeerOrgs:\n{}", list(&org, orgs)),
    );
    let policies = |more: &str| {
        format!(
            "{{Readers: {{Type: ImplicitMeta, Rule: ANY Readers}}, Writers: {{Type: ImplicitMeta, Rule: ANY Writers}}, Admins: {{Type: ImplicitMeta, Rule: MAJORITY Admins}}{more}}}"
        )
    };
    let signed = |msp: &str| {
        let rule = |role: &str| format!("{{Type: Signature, Rule: \"OR('{msp}.{role}')\"}}");
        format!(
            "{{Readers: {}, Writers: {}, Admins: {}, Endorsement: {}}}",
            rule("member"),
            rule("member"),
            rule("admin"),
            rule("peer")
        )
    };
    let member = |i| {
        format!(
            "  - &Org{i}\n    Name: Org{i}\n    ID: Org{i}MSP\n    MSPDir: crypto-config/peerOrganizations/org{i}.example.com/msp\n    Policies: {}\n    AnchorPeers: [{{Host: peer0.org{i}.example.com, Port: 7051}}]\n",
            signed(&format!("Org{i}MSP"))
        )
    };
    let tls =
        "crypto-config/ordererOrganizations/example.com/orderers/o.example.com/tls/server.crt";
    let all = (1..=orgs)
        .map(|i| format!("*Org{i}"))
        .collect::<Vec<_>>()
        .join(", ");
    let block_validation = ", BlockValidation: {Type: ImplicitMeta, Rule: ANY Writers}";
    let endorsement = ", Endorsement: {Type: ImplicitMeta, Rule: MAJORITY Endorsement}, LifecycleEndorsement: {Type: ImplicitMeta, Rule: MAJORITY Endorsement}";
    let profile = |i| {
        format!(
            "  channel{i}:\n    Policies: {}\n    Capabilities: {{V2_0: true}}\n    Orderer:\n      OrdererType: etcdraft\n      EtcdRaft: {{Consenters: [{{Host: o.example.com, Port: 7050, ClientTLSCert: {tls}, ServerTLSCert: {tls}}}]}}\n      Organizations: [*Orderer]\n      Policies: {}\n      Capabilities: {{V2_0: true}}\n    Application:\n      Organizations: [{all}]\n      Policies: {}\n      Capabilities: {{V2_0: true}}\n",
            policies(""),
            policies(block_validation),
            policies(endorsement)
        )
    };
    let orderer = format!(
        "  - &Orderer\n    Name: Orderer\n    ID: OrdererMSP\n    MSPDir: crypto-config/ordererOrganizations/example.com/msp\n    Policies: {}\n    OrdererEndpoints: [o.example.com:7050]\n",
        signed("OrdererMSP")
    );
    project.write(
        "configtx.yaml",
        &format!(
            "Organizations:\n{orderer}{}Profiles:\n{}",
            list(&member, orgs),
            list(&profile, channels)
        ),
    );
    project.run(&["channel", "genesis"]).ok();
    for engine in ["jobs", "argo"] {
        let objects = printed(&project, &["channels", "--engine", engine]);
        let largest = objects
            .iter()
            .map(|object| object.to_string().len())
            .max()
            .unwrap();
        assert!(largest < 1024 * 1024, "{engine}: {largest}");
        assert!(
            objects
                .iter()
                .any(|object| object.to_string().contains("org20-peer2"))
        );
    }
}

#[test]
fn an_evicted_invocation_is_not_repeated() {
    let project = Project::other_sample_with_stores("chaincode");
    let objects = printed(&project, &["invoke", r#"{"Args":[]}"#]);
    let spec = &of_kind(&objects, "Job").next().unwrap()["spec"];
    assert!(spec["backoffLimit"] == 0 && spec["podFailurePolicy"].is_null());
}
