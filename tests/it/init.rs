//! `fabkube init` creates a working project.

use crate::support::Project;

#[test]
fn new_project_passes_check_and_is_not_overwritten() {
    for args in [
        &[][..],
        &["--sample=node", "--org=Acme", "--peers=1", "--orderers=1"],
        &["--sample=java", "--channel=trade"],
        &[
            "--database=leveldb",
            "--consensus",
            "bft",
            "--org=Acme",
            "--org=Bolt",
            "--org=Coil-2",
            "--channel=trade",
            "--channel=deals=Acme,Bolt",
            "--chaincode=basic=registry.example.com/basic:1.0",
            "--domain=consortium.net",
        ],
    ] {
        let folder = Project::empty();
        folder.run(&[&["init", "net"], args].concat()).ok();
        let checked = folder.stdout("check -C net");
        assert!(checked.starts_with("no problems;"), "{args:?}: {checked}");
        let written = folder.tree("net");
        let again = folder.refusal("init net");
        assert_contains!(again, "already exists");
        assert_eq!(folder.tree("net"), written);
    }
}

#[test]
fn a_joining_company_is_named_after_its_folder() {
    let folder = Project::empty();
    let steps = folder.ok("init mill --join --database couchdb").stderr;
    assert_contains!(steps, "`fabkube export --no-channels -C mill`");
    let export = folder
        .run_in("mill", &["export", "--same-cluster"])
        .ok()
        .stdout;
    assert_contains!(export, "mill-peer0.mill-fabric.svc");
    assert_lacks!(export, "orderer0");
}

#[test]
fn the_namespace_is_not_named_like_the_folder() {
    let folder = Project::empty();
    for (name, namespace) in [("prod", "prod-fabric"), ("default", "fabric")] {
        folder.ok(&format!("init {name} --org Org1 --peers 1 --orderers 1"));
        let manifest = folder.stdout(&format!("render -C {name} -s Namespace/*"));
        assert_contains!(manifest, &format!("\n  name: {namespace}\n"));
    }
}

#[test]
fn invalid_names_are_rejected_before_writing() {
    let folder = Project::empty();
    for args in [
        &["--org", "A b"][..],
        &["--org", "Acme", "--org", "acme"],
        &["--org", "Orderer"],
        &["--org", "ChannelDefaults"],
        &["--channel", "trade=Nobody"],
        &["--channel", "trade", "--channel", "trade"],
        &["--channel", "null"],
        &["--chaincode", "a b=c"],
        &["--chaincode", "basic="],
        &["--chaincode", "basic=."],
        &["--domain", "a b"],
        &["-n", "A_b"],
        &["--fabric-version", "9.9"],
        &["--fabric-version", "2.2"],
        &["--fabric-version", "2.5", "--consensus", "bft"],
    ] {
        folder.run(&[&["init"], args].concat()).wrong();
    }
    assert!(folder.tree(".").is_empty());
}

#[test]
fn render_in_an_empty_folder_suggests_init() {
    let said = Project::empty().refusal("render");
    assert_contains!(said, "`fabkube init`");
}

#[test]
fn next_step_names_the_folder() {
    let said = Project::empty().stderr("init net -n trade --chaincode basic=a/basic:1");
    assert_contains!(
        said,
        "next: deploy the network: `fabkube render -C net | kubectl apply -f -`"
    );
    let said = Project::empty().stderr("init net --sample go");
    assert_contains!(
        said,
        "next: build the chaincode: `fabkube chaincode build -C net`\nnext: deploy"
    );
}

#[test]
fn global_options_are_saved_or_refused() {
    let folder = Project::empty();
    for option in ["--set mutualTls=true", "--values a", "--crypto-dir a"] {
        assert_contains!(folder.fabkube(&format!("init {option}")).stderr, option);
        assert!(folder.tree(".").is_empty());
    }
    assert_lacks!(folder.stderr("init --fabric-version 3.1"), "3.1");
    assert_contains!(folder.stdout("images"), "fabric-peer:3.1");
}

#[test]
fn the_release_of_fabric_is_pinned() {
    for (options, release) in [
        ("", "2.5.17"),
        ("--consensus bft", "3.1.5"),
        ("--fabric-version 3.1", "3.1.5"),
    ] {
        let folder = Project::empty();
        folder.ok(&format!("init {options}"));
        let setting = format!("\nfabric: {{version: {release}}}\n");
        assert_contains!(folder.read("values.yaml"), &setting);
    }
}

#[test]
fn existing_git_attributes_are_kept() {
    let project = Project::empty();
    project.write(".gitattributes", "*.png binary\n");
    project.ok("init");
    assert_eq!(project.read(".gitattributes"), "*.png binary\n");
}

#[test]
fn help_begins_with_init_and_render() {
    let help = Project::empty().stdout("--help");
    let commands = help
        .lines()
        .filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(commands.take(2).collect::<Vec<_>>(), ["init", "render"]);
    assert_contains!(help, "fabkube render | kubectl apply -f -");
}

#[test]
fn a_folder_with_only_crypto_config_gets_a_channel_for_its_organizations() {
    let project = Project::empty();
    project.write(
        "crypto-config.yaml",
        "OrdererOrgs: [{Name: Order Co, Domain: order.net, Specs: [{Hostname: first}]}]
PeerOrgs:
  - {Name: Acme, Domain: acme.net, Template: {Count: 1}}
  - {Name: Bolt, Domain: bolt.net, EnableNodeOUs: true, Specs: [{Hostname: a, CommonName: b.bolt.net}]}
",
    );
    let before = project.stdout("render -s StatefulSet/*");
    project.ok("render");
    assert_contains!(project.refusal("init --org Other"), "already exists");

    project.ok("init --channel trade=Acme,Bolt");
    let after = project.stdout("render --deny-warnings");
    assert_contains!(after, "the peers of BoltMSP");
    // The nodes may already run in the default namespace.
    assert_contains!(before, "namespace: fabric");
    assert_contains!(after, "namespace: fabric");
}

#[test]
fn completing_a_folder_loses_no_namespace_and_no_setting() {
    let project = Project::empty();
    let orgs = "OrdererOrgs: [{Name: Acme, Domain: order.net, Specs: [{Hostname: first}]}]
PeerOrgs: [{Name: Acme, Domain: acme.net, Template: {Count: 1}}]
";
    project.write("crypto-config.yaml", orgs);
    project.ok("render -n prod --set namespaces.create=true");
    project.write("values.yaml", "");
    assert_contains!(project.refusal("init --database leveldb"), "cannot save");

    project.remove("values.yaml");
    project.ok("init --channel trade=acme");
    assert_contains!(project.stdout("render"), "namespace: prod");
}

/// Without keepalives, a client stays connected to a peer whose machine has died.
#[test]
fn sample_clients_have_keepalives_deadlines_and_checkpoints() {
    for language in ["go", "node", "java"] {
        let project = Project::empty();
        project.ok(&format!("init --sample {language}"));
        let code = project.tree("client").into_values().flatten().collect();
        let code = String::from_utf8(code).unwrap().to_lowercase();
        let deadline = if language == "go" {
            "evaluatetimeout"
        } else {
            "deadline"
        };
        for word in ["keepalive", deadline, "checkpointer"] {
            assert!(code.contains(word), "{language}: {word}");
        }
    }
}

#[test]
fn the_help_of_a_command_refers_to_the_global_options() {
    let project = Project::empty();
    assert_contains!(project.stdout("--help"), "--set-file");
    for line in ["version --help", "help crypto seal", "-C . render -h"] {
        let help = project.stdout(line);
        assert_lacks!(help, "--set-file");
        assert_contains!(help, "`fabkube --help` lists");
    }
}
