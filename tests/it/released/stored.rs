//! Frozen backups, exports, proposals, digests and bundles open, and lose nothing.

use super::{assert_whole, frozen, frozen_by, frozen_json, network, steps};
use crate::support::cluster::{Cluster, entries};
use crate::support::{OWN_IMAGE, Project, read};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_backup::plan::{Flaw, IndexFile};
use fabkube_desired::{AgentBundle, Digests, VolumeMark};
use fabkube_diagnostics::Problems;
use fabkube_kubernetes::RestoreMarker;
use fabkube_project::lock::Lock;
use fabkube_reconcile::observed::Revision;
use fabkube_reconcile::record::Record;
use fabkube_yaml::{Shape, shape_of};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const INDEX: &str = "backups/friday/index.json";

fn backup_key(project: &Project) -> fabkube_crypto::BackupKey {
    let files = fabkube_project::Project::in_dir(project.path());
    let network = fabkube_pipeline::load_network(&files, &mut Problems::new()).unwrap();
    let key = fabkube_pipeline::commands::backup_key(&files, &network);
    key.unwrap().unwrap()
}

#[test]
fn a_backup_opens_whole_without_an_upgrade_step() {
    let project = network();
    project.ok("backup verify friday");

    steps::follow(project.path());
    let key = backup_key(&project);
    let file: Value = serde_json::from_str(&project.read(INDEX)).unwrap();
    let encrypted = BASE64_STANDARD
        .decode(file["index"].as_str().unwrap())
        .unwrap();
    let stored: Value = serde_json::from_reader(key.decrypt(&encrypted).unwrap()).unwrap();
    let index = IndexFile::parse("friday", &project.bytes(INDEX)).unwrap();
    assert_whole(&json!(index), &file, "");
    assert_whole(
        &json!(index.open("friday", Some(&key)).unwrap()),
        &stored,
        "",
    );
}

#[test]
fn a_marked_backup_keeps_its_reasons() {
    let stored = json!([{"node": "a", "kind": "skipped"}, {"node": "b", "kind": "notBack"}]);
    let flaws: Vec<Flaw> = serde_json::from_value(stored.clone()).unwrap();
    assert_whole(&json!(flaws), &stored, "");
}

#[test]
fn an_index_is_authenticated_as_it_is_stored() {
    let project = network();
    steps::follow(project.path());
    let mut file: Value = serde_json::from_str(&project.read(INDEX)).unwrap();
    file["summary"]["unknown"] = true.into();
    project.write(INDEX, &file.to_string());
    assert_contains!(project.refusal("backup verify friday"), "damaged or forged");

    let fields = ["format", "name", "index", "pool", "parts", "summary"].map(|name| &file[name]);
    file["checksum"] = backup_key(&project)
        .mac_hex(json!(fields).to_string().as_bytes())
        .into();
    project.write(INDEX, &file.to_string());
    project.ok("backup verify friday");
}

#[test]
fn exports_open_and_gain_no_key_that_an_older_partner_would_refuse() {
    let stored = read(&frozen("exchanged/export.yaml"));
    let export = network().stdout("export --same-cluster --channel trade");
    assert!(crate::support::without_lines(&export, "# State database") == stored);

    let partner = Project::empty();
    partner.ok("init . --join --org Mill --database couchdb");
    partner.write("harbor.yaml", &stored);
    partner.import_trusting("harbor.yaml").ok();
    let block = std::fs::read(frozen("network/channel-artifacts/trade.block")).unwrap();
    assert!(partner.bytes("channel-artifacts/trade.block") == block);
}

#[test]
fn a_proposal_keeps_its_change_and_its_signers() {
    let project = Project::copy_of(&frozen("exchanged"));
    let summary = project.stdout("channel inspect proposal.pb");
    for part in ["BatchTimeout", "1s", "OrdererMSP", "Org1MSP", "Org2MSP"] {
        assert_contains!(summary, part);
    }
}

#[test]
fn the_recorded_digests_are_those_of_the_files() {
    let project = network();
    steps::follow(project.path());
    let stream = project.run(&[&["render", "--set", "operator.enabled=true"], OWN_IMAGE].concat());
    let cluster = Cluster::read(&stream.ok().stdout);
    let parts = cluster
        .of_kind("ConfigMap")
        .filter_map(|map| map["data"]["files.json"].as_str());
    let bundle = AgentBundle::from_text(&parts.collect::<String>())
        .unwrap()
        .bundle;
    let today = Digests::new(&bundle.desired.channels[0], &bundle);

    for file in ["cluster/after-job.json", "cluster/after-apply.json"] {
        let objects = frozen_json(file);
        let stored = entries(&objects).find_map(|object| object["data"]["digests"].as_str());
        assert_eq!(Digests::parse(stored.unwrap()), today, "{file}");
    }
}

#[test]
fn a_bundle_opens_whole() {
    for file in [
        frozen("cluster/bundle.json"),
        frozen_by("60c87f4c0", "bundle.json"),
        frozen_by("after-60c87f4c0", "bundle.json"),
    ] {
        let text = read(&file);
        let bundle = AgentBundle::from_text(&text).unwrap();
        let today: Value = serde_json::from_str(&bundle.into_text()).unwrap();
        let mut stored: Value = serde_json::from_str(&text).unwrap();
        stored["format"] = today["format"].clone();

        // Up to format 3, a Secret has only the digest of its certificate.
        for secrets in stored["facts"]["secrets"]
            .as_object_mut()
            .unwrap()
            .values_mut()
        {
            for (name, files) in secrets.as_object_mut().unwrap() {
                if files.is_string() {
                    let key = if name.ends_with("-msp") {
                        "cert.pem"
                    } else {
                        "tls.crt"
                    };
                    *files = json!({key: files});
                }
            }
        }
        assert_whole(&today, &stored, "");
    }
}

#[test]
fn prometheus_keeps_its_derived_keys() {
    let project = Project::copy_of(&frozen("bft"));
    let stream = project.stdout("render --set monitoring.serviceMonitor.enabled=true");
    let cluster = Cluster::read(&stream);
    let stored: Value =
        serde_json::from_str(&read(&frozen_by("60c87f4c0", "prometheus.json"))).unwrap();
    for (name, data) in stored.as_object().unwrap() {
        assert_whole(
            &cluster.find_in("bft", "Secret", name).unwrap()["data"],
            data,
            name,
        );
    }
}

/// Adds a line for each value that `shape` can have, such as `lock/channels/*/draft Bool`.
fn add_fields(lines: &mut BTreeSet<String>, path: &str, shape: &Shape) {
    match shape {
        Shape::Struct(fields) => {
            for (name, field) in fields {
                add_fields(lines, &format!("{path}/{name}"), field);
            }
        }
        Shape::List(item) => add_fields(lines, &format!("{path}/[]"), item),
        Shape::Map(value) => add_fields(lines, &format!("{path}/*"), value),
        Shape::Choice(names) => lines.extend(names.iter().map(|name| format!("{path} = {name}"))),
        _ => drop(lines.insert(format!("{path} {shape:?}"))),
    }
}

#[test]
fn no_stored_key_is_renamed_however_rare() {
    let mut today = BTreeSet::new();
    for (name, shape) in [
        (
            "lock",
            fabkube_yaml::shape_with_examples::<Lock>(&[("users", "2036-01-01 01 ab")]),
        ),
        ("record", shape_of::<Record>()),
        ("mark", shape_of::<VolumeMark>()),
        ("restore", shape_of::<RestoreMarker>()),
        ("stopped/*", shape_of::<Revision>()),
    ] {
        add_fields(&mut today, name, &shape.unwrap());
    }
    let stored = read(&frozen("fields.txt"))
        + &read(&frozen_by("60c87f4c0", "fields.txt"))
        + &read(&frozen_by("after-60c87f4c0", "record-fields.txt"));
    for line in stored.lines() {
        assert!(today.contains(line), "`{line}` is no longer read");
    }
}

#[test]
fn state_databases_and_administrators_open_in_an_export_and_a_lock_file() {
    let folder = crate::support::root().join("tests/released/after-60c87f4c0");
    let text = read(&folder.join("fabkube.lock"));
    let lock: Lock = serde_yaml::from_str(&text).unwrap();
    assert_eq!(lock.state_databases["own"].to_string(), "CouchDB");
    assert_eq!(
        lock.orgs["peerOrganizations/mill.mill.test"]
            .admin_serials
            .len(),
        1
    );
    assert_eq!(lock.external_databases["HarborMSP"].len(), 1);

    let partner = Project::empty();
    partner.ok("init . --join --org Quay --database leveldb");
    partner.write("harbor.yaml", &read(&folder.join("export.yaml")));
    partner.import_trusting("harbor.yaml").ok();
    let imported: Lock = serde_yaml::from_str(&partner.read("fabkube.lock")).unwrap();
    assert_eq!(imported.external_databases, lock.external_databases);
}

#[test]
fn the_roles_of_nodes_open_in_an_export_and_a_lock_file() {
    let folder = crate::support::root().join("tests/released/after-60c87f4c0");
    let lock: Lock = serde_yaml::from_str(&read(&folder.join("roles.lock"))).unwrap();
    let roles = &lock.orgs["peerOrganizations/harbor.test"].roles;
    assert_eq!(roles["orderer0.harbor.test"].as_str(), "orderer");
    assert_eq!(roles["peer0.harbor.test"].as_str(), "peer");
    let orderer = &lock.external_nodes["peerOrganizations/mill.test"]["orderer0.mill.test"];
    assert_eq!(orderer.role, Some(fabkube_network::Role::Orderer));

    let partner = Project::empty();
    partner.ok("init . --join --org Quay --database leveldb");
    partner.write("mill.yaml", &read(&folder.join("export-with-roles.yaml")));
    partner.import_trusting("mill.yaml").ok();
    let imported: Lock = serde_yaml::from_str(&partner.read("fabkube.lock")).unwrap();
    assert_eq!(imported.external_nodes, lock.external_nodes);
}
