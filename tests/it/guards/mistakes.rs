//! The mistakes that stop deployments, and the ways out that their messages name.

use super::{HOMES, assert_stops_deployments, network, pin};
use crate::support::{Project, Ran, stdout_of, words};
use std::process::Command;

#[test]
fn a_new_namespace_with_a_foreign_name_needs_a_decision() {
    for home in HOMES {
        let project = network(home, "");
        assert_stops_deployments(&project, "-n prod", "FK1230");
        for (namespace, needs_decision) in [
            ("trade", true),
            ("trade-prod", false),
            ("my-fabric", false),
            ("default", false),
            ("trader", true),
        ] {
            let said = project.fabkube(&format!("check -n {namespace}")).stdout;
            assert_eq!(said.contains("FK1230"), needs_decision, "{namespace}");
        }

        let shared = Project::copy_of(project.path());
        let manifests = shared.stdout("render -n prod --set namespaces.create=false");
        assert_lacks!(manifests, "kind: Namespace");

        project.ok("render -n prod --set namespaces.create=true");
        for line in ["render -n prod --frozen", "render -n prod --new-network"] {
            assert_contains!(project.stdout(line), "kind: Namespace");
        }
    }
}

#[test]
fn the_namespace_of_an_org_needs_a_decision() {
    for home in HOMES {
        let project = network(home, "--org Shop");
        project.append(
            "values.yaml",
            "namespaces: {mode: per-org, of: {Orderer: fabric, Org1: trade-1}}\n",
        );
        let report = assert_stops_deployments(&project, "", "FK1230");
        assert_contains!(report, "the namespace `shop`,");

        // A namespace that the lock file has needs none, but a new one does.
        project.ok("render --set namespaces.create=true");
        project.ok("render --frozen");
        project.append(
            "crypto-config.yaml",
            "  - {Name: Bank, Domain: bank.net, Template: {Count: 1}}\n",
        );
        assert_contains!(project.refusal("render"), "the namespace `bank`,");
    }
}

#[test]
fn a_skipped_file_or_key_stops_deployments() {
    for home in HOMES {
        for (file, text, code) in [
            (format!("{home}/value.yml").as_str(), "", "FK1324"),
            ("templates/peer/service.yaml", "", "FK1324"),
            ("template/own.yaml.j2", "", "FK1324"),
            ("network.yaml", "network: {channel: [mychannel]}", "FK1325"),
        ] {
            let project = network(home, "");
            project.write(file, text);
            if file.ends_with("value.yml") {
                project.ok("crypto generate");
                project.remove(&format!("{home}/values.yaml"));
            }

            for line in ["render", "plan", "apply --yes"] {
                let ran = super::without_cluster(&project, line).wrong();
                assert_contains!(ran.stderr, &format!("error[{code}]"));
                assert_eq!(ran.stdout, "");
            }
            assert_lacks!(project.stderr("show"), "error");
            assert_lacks!(
                project.stderr(&format!("render --set allow={{{code}}}")),
                code
            );
        }
    }
}

#[test]
fn a_misnamed_environment_does_not_leave_the_defaults_to_be_deployed() {
    for file in [
        "environments/prod/values.yml",
        "environment/prod/values.yaml",
    ] {
        let project = network(".", "");
        project.write(file, "");
        assert_contains!(project.refusal("render"), "error[FK1324]");

        project.write("environments/test/values.yaml", "");
        assert_contains!(project.stderr("render -e test"), "warning[FK0115]");
    }
}

#[test]
fn an_unknown_key_may_come_from_a_newer_fabkube() {
    let project = network(".", "");
    project.ok("render");
    let export = project.stdout("export --same-cluster --no-channels --org Org1");
    project.write("new.yaml", &format!("{export}novelty: 1\n"));
    assert_contains!(project.refusal("import new.yaml"), "a newer fabkube");

    project.replace("fabkube.lock", "# The end.", "novelty: 1\n# The end.");
    assert_contains!(project.refusal("render"), "a newer fabkube");
}

#[test]
fn a_deleted_administrator_must_be_revoked() {
    const BOB: &str = "orgs: {Org1: {users: {bob: {role: admin}}}}\n";

    for home in HOMES {
        let project = network(home, "");
        project.append("values.yaml", BOB);
        project.ok("render");
        project.replace("values.yaml", BOB, "");
        // Drafts may never have run, but the certificate counts once they are meant to last.
        assert_eq!(project.fabkube("render").code == 0, home == ".");
        assert_contains!(project.refusal("render --secrets omit"), "FK1231");

        project.append("values.yaml", BOB);
        pin(&project);
        project.replace("values.yaml", BOB, "");
        assert_count!(
            assert_stops_deployments(&project, "", "FK1231"),
            "error[FK1231]",
            1
        );
        project.ok("render --allow FK1231");
        assert_contains!(
            project.refusal("render --set allow={FK1231}"),
            "one command"
        );

        let without_folder = Project::copy_of(project.path());
        let users = format!("{home}/crypto-config/peerOrganizations/org1.example.com/users");
        without_folder.remove(&format!("{users}/bob@org1.example.com"));
        assert_stops_deployments(&without_folder, "", "FK1231");

        // A new key for the same name leaves the old certificate valid.
        without_folder.append("values.yaml", BOB);
        assert_contains!(without_folder.refusal("render"), "FK1231");

        project.ok("crypto revoke bob@org1.example.com");
        project.ok("render");
        assert_lacks!(project.read(&format!("{home}/fabkube.lock")), "bob@");
    }
}

#[test]
fn an_administrator_from_crypto_generate_is_recorded_and_can_be_renewed() {
    let project = network(".", "");
    pin(&project);
    project.append(
        "values.yaml",
        "orgs: {Org1: {users: {bob: {role: admin}}}}\n",
    );
    project.ok("crypto generate");
    assert_contains!(project.read("fabkube.lock"), "bob@");
    project.ok("crypto renew --node bob@org1.example.com");
    project.ok("render --frozen");
}

#[test]
fn a_list_of_clients_needs_network_policies() {
    for home in HOMES {
        let project = network(home, "");
        pin(&project);
        project.append(
            "values.yaml",
            "networkPolicies: {clients: [{ipBlock: {cidr: 203.0.113.0/24}}]}\n",
        );
        assert_stops_deployments(&project, "", "FK1232");
        project.ok("render --set networkPolicies.enabled=false");
        let manifests = project.stdout("render --set networkPolicies.enabled=true");
        assert_contains!(manifests, "203.0.113.0/24");
    }
}

#[test]
fn missing_values_stop_a_pinned_network_until_they_are_given_up() {
    for home in HOMES {
        let project = network(home, "");
        let file = format!("{home}/values.yaml");
        project.write(&file, "mutualTls: true\n");
        pin(&project);
        project.remove(&file);
        let report = assert_stops_deployments(&project, "", "FK1081");
        assert_contains!(report, "render --allow FK1081");
        project.ok("render --allow FK1081");
        project.ok("render --frozen --deny-warnings");
    }
}

#[test]
fn environments_cannot_build_two_versions_from_one_folder() {
    let project = network(".", "--sample go");
    for name in ["staging", "prod"] {
        let file = format!("environments/{name}/values.yaml");
        project.write(&file, &format!("namespaces: {{name: trade-{name}}}\n"));
        project.ok(&format!("render -e {name}"));
    }
    let staging = "environments/staging/values.yaml";
    project.append(
        staging,
        "network: {chaincodes: {assets: {version: '1.1'}}}\n",
    );
    for options in ["-e prod", "-e staging"] {
        assert_stops_deployments(&project, options, "FK0835");
    }
    assert_count!(project.fabkube("check").wrong().stdout, "error[FK0835]", 1);

    project.append(staging, "peer: {stateDatabase: lost}\n");
    assert_stops_deployments(&project, "-e prod", "FK0835");
    project.replace(staging, "lost", "leveldb");

    project.replace(staging, "'1.1'", "'1.1', image: 'assets:1.1'");
    project.ok("check");
}

#[test]
#[ignore = "needs git"]
fn an_ignored_file_enters_no_image_and_no_package_with_git() {
    for (home, runtime) in HOMES.into_iter().zip(["ccaas", "dind"]) {
        let project = network(home, "--sample node");
        project.append(
            "values.yaml",
            &format!("chaincode: {{runtime: {runtime}}}\n"),
        );
        project.ok("render");
        stdout_of(
            Command::new("git")
                .args(words("init -q"))
                .current_dir(project.path()),
        );
        project.write(".git/info/exclude", "secret.txt\n");
        project.write("chaincode/secret.txt", "secret");
        assert_stops_deployments(&project, "", "FK1128");
        let build = match runtime {
            "ccaas" => "chaincode build --allow FK1128",
            _ => "chaincode package assets -o assets.tgz",
        };
        assert_contains!(project.refusal(build), "error[FK1128]");

        project.write("chaincode/.dockerignore", "!secret.txt\n");
        assert_contains!(project.stdout("check"), "warning[FK1128]");

        project.write("chaincode/lib/secret.txt", "secret");
        project.write("chaincode/lib/source.js", "");
        project.write("chaincode/.dockerignore", "secret.txt\n!lib\n");
        assert_contains!(project.refusal("render"), "error[FK1128]");
    }
}

#[test]
fn a_globally_ignored_file_enters_no_image_before_git_init() {
    let project = network(".", "--sample node");
    project.write("chaincode/secret.txt", "secret");
    project.ok("render");

    let home = Project::empty();
    home.write(".config/git/ignore", "secret.txt\n");
    let mut render = project.command();
    render.arg("render").env("HOME", home.path());
    let ran = Ran::new(render.env_remove("XDG_CONFIG_HOME").output().unwrap());
    assert_contains!(ran.wrong().stderr, "error[FK1128]");
}

#[test]
fn peers_that_replace_all_others_keep_their_database() {
    for home in HOMES {
        let project = network(home, "");
        pin(&project);
        // All peers may change together.
        project.append("values.yaml", "peer: {stateDatabase: leveldb}\n");
        project.ok("render");

        project.replace("values.yaml", "leveldb", "couchdb");
        project.replace(
            "crypto-config.yaml",
            "{Count: 1} # peer",
            "{Count: 1, Start: 1} # peer",
        );
        project.replace("configtx.yaml", "peer0.", "peer1.");
        let report = assert_stops_deployments(&project, "", "FK1160");
        assert_contains!(report, "the peers that it replaces have LevelDB");
        project.ok("render --set peer.stateDatabase=leveldb");
    }
}

#[test]
fn running_peers_that_take_over_a_channel_need_its_database() {
    let project = network(".", "--org Org2 --channel one=Org1 --channel two=Org2");
    project.append(
        "values.yaml",
        "orgs: {Org2: {peer: {stateDatabase: leveldb}}}\n",
    );
    pin(&project);
    let configtx = project.read("configtx.yaml");
    let (organizations, profiles) = configtx.split_once("Profiles:").unwrap();
    let profiles = profiles.replace("*Org1", "*Org2");
    project.write(
        "configtx.yaml",
        &format!("{organizations}Profiles:{profiles}"),
    );
    let report = project.refusal("render");
    assert_contains!(report, "the peers that it replaces have CouchDB");
}

#[test]
fn a_follower_needs_the_database_that_the_export_names() {
    let harbor = network(".", "");
    harbor.append(
        "values.yaml",
        "peer: {stateDatabase: leveldb}\nnamespaces: {name: trade-fabric}\n",
    );
    harbor.ok("render");
    let export = harbor.stdout("export --same-cluster --channel mychannel");

    for home in HOMES {
        let mill = Project::empty();
        assert_contains!(mill.refusal("init --join --org Mill"), "FK1233");
        mill.ok("init --join --org Mill --peers 1 --database couchdb");
        mill.write(&format!("{home}/values.yaml"), "");
        mill.write("network.yaml", "network: {channels: [mychannel]}\n");
        mill.ok("crypto generate");

        let without_databases = crate::support::without_lines(&export, "# State database");
        mill.write("harbor.yaml", &without_databases);
        let said = mill.import_trusting("harbor.yaml").ok().stderr;
        assert_count!(said, "warning[FK1326]", 1);
        mill.ok("render");

        // The help has the line that states the database.
        let line = said.split('`').find(|text| text.ends_with(": LevelDB"));
        let stated = format!("{}\n{without_databases}", line.unwrap());
        assert_eq!(stated, export);
        mill.write("harbor.yaml", &stated);
        assert_lacks!(mill.stderr("import harbor.yaml"), "FK1326");
        let report = assert_stops_deployments(&mill, "", "FK1160");
        assert_contains!(report, "peers of `Org1MSP` have LevelDB");
        mill.ok("render --set peer.stateDatabase=leveldb");
    }
}

#[test]
fn an_export_before_the_first_block_has_only_chosen_organizations() {
    for home in HOMES {
        let project = network(home, "--org Secret --channel trade=Org1 --channel deal");
        let report = project.refusal("export --same-cluster");
        assert_contains!(report, "error[FK1175]");
        assert_contains!(report, "`--org NAME`");
        let export = project.stdout("export --same-cluster --org Org1");
        assert_contains!(export, "Org1MSP");
        assert_lacks!(export, "SecretMSP");
    }
}
