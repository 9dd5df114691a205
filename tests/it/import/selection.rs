//! An export has only the blocks and organizations that its reader needs.

use crate::support::Project;

/// Acme is in `orders` and `shipping`, and `margins` has only Vault.
fn company() -> Project {
    let project = Project::empty();
    project.ok("init . --org Acme --org Vault --peers 1 --orderers 1 --channel orders --channel shipping --channel margins");
    for members in ["[*Acme]", "[*Acme]", "[*Vault]"] {
        let configtx = project.read("configtx.yaml");
        assert_contains!(configtx, "[*Acme, *Vault]");
        project.write(
            "configtx.yaml",
            &configtx.replacen("[*Acme, *Vault]", members, 1),
        );
    }
    project.ok("render");
    project
}

/// The MSP IDs and the channels in an export.
fn content(project: &Project, options: &str) -> String {
    let text = project.stdout(&format!("export --same-cluster {options}"));
    let export: serde_yaml::Value = serde_yaml::from_str(&text).unwrap();
    let mut names = Vec::new();
    for (list, key) in [("organizations", "mspId"), ("channels", "name")] {
        let entries = export[list].as_sequence().unwrap();
        names.extend(entries.iter().map(|entry| entry[key].as_str().unwrap()));
    }
    names.sort_unstable();
    names.join(" ")
}

#[test]
fn an_export_has_only_the_named_channels_and_their_organizations() {
    let project = company();
    for (options, expected) in [
        (
            "--channel orders --channel shipping",
            "AcmeMSP OrdererMSP orders shipping",
        ),
        (
            "--channel margins --channel margins",
            "OrdererMSP VaultMSP margins",
        ),
        (
            "--channel orders --org Vault",
            "AcmeMSP OrdererMSP VaultMSP orders",
        ),
        (
            "--channel orders --org Acme --org Vault",
            "AcmeMSP VaultMSP orders",
        ),
        ("--no-channels --org Acme", "AcmeMSP"),
    ] {
        assert_eq!(content(&project, options), expected, "{options}");
    }
    let said = project.stderr("export --same-cluster --channel orders");
    assert_contains!(said, "left out `Vault`");
    for options in ["", " --org Acme", " --no-channels"] {
        let refusal = project.refusal(&format!("export --same-cluster{options}"));
        assert_contains!(refusal, "FK1175");
    }
}

#[test]
fn a_company_with_its_own_network_joins_with_its_only_peer_org() {
    let project = Project::empty();
    project.ok("init . --org Bolt --peers 1 --orderers 1");
    project.ok("render");
    assert_eq!(content(&project, "--no-channels"), "BoltMSP");
}

#[test]
fn two_exports_of_one_company_are_imported_together() {
    let acme = company();
    let bolt = Project::empty();
    bolt.ok("init . --join --org Bolt --database couchdb --peers 1 --domain bolt.test");
    for channel in ["orders", "shipping"] {
        let export = acme.stdout(&format!("export --same-cluster --channel {channel}"));
        bolt.write(channel, &export);
    }

    let moved = bolt.read("shipping").replace("port: 7051", "port: 7052");
    bolt.write("moved", &moved);
    assert_contains!(bolt.refusal("import orders moved"), "different addresses");
    let entries = bolt.stdout("import orders shipping orders");
    assert!(entries.matches("ID: AcmeMSP").count() <= 1, "{entries}");
    assert!(bolt.join("channel-artifacts/shipping.block").exists());
}
