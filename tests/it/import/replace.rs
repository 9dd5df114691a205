//! An import replaces what the partner said before.

use super::control::forged;
use super::follow::{mill, refused, send};
use crate::support::Project;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

const MILL: &str = "crypto-config/peerOrganizations/mill.example.com";
const IMPORT: &str = "import sent --domain mill.example.com";

fn harbor() -> Project {
    let project = Project::empty();
    project.ok("init --org Harbor --peers 1 --orderers 1");
    project
}

fn mill_with_keys() -> Project {
    let project = mill();
    project.ok("crypto generate");
    project
}

fn definition(mill: &Project) -> Value {
    serde_json::from_str(&mill.stdout("channel org Mill")).unwrap()
}

fn msp(definition: &mut Value) -> &mut Value {
    &mut definition["values"]["MSP"]["value"]["config"]
}

/// Writes a definition to the file of [`IMPORT`], and returns that command with `--trust`.
fn send_json(project: &Project, definition: &Value) -> String {
    let trusting = send(project, definition.to_string().as_bytes());
    format!("{trusting} --domain mill.example.com")
}

#[test]
fn dropped_trust_goes_and_needs_consent_to_come_back() {
    let mill = mill_with_keys();
    let new = definition(&mill);
    let mut other = definition(&mill_with_keys());
    let user = "users/User1@mill.example.com/msp/signcerts/User1@mill.example.com-cert.pem";
    let user = BASE64_STANDARD.encode(mill.bytes(&format!("{MILL}/{user}")));
    for (list, kind, certificate) in [
        ("admins", "administrator", json!(user)),
        ("root_certs", "CA", msp(&mut other)["root_certs"][0].take()),
        (
            "tls_root_certs",
            "TLS CA",
            msp(&mut other)["tls_root_certs"][0].take(),
        ),
    ] {
        let harbor = harbor();
        send_json(&harbor, &new);
        harbor.ok(IMPORT);
        let without = harbor.tree(&format!("{MILL}/msp"));

        let mut old = new.clone();
        let entries = msp(&mut old)[list].as_array_mut().unwrap();
        entries.push(certificate.clone());
        let report = harbor.stderr(&send_json(&harbor, &old));
        assert_contains!(report, &format!("gains the {kind} `"));

        send_json(&harbor, &new);
        assert_contains!(harbor.stderr(IMPORT), &format!("loses the {kind} `"));
        assert!(harbor.tree(&format!("{MILL}/msp")) == without);
        let dropped = BASE64_STANDARD.decode(certificate.as_str().unwrap());
        let mut files = harbor.tree(MILL).into_values();
        assert!(files.any(|kept| Ok(kept) == dropped));

        send_json(&harbor, &old);
        assert_contains!(refused(&harbor, IMPORT), "FK0917");
    }
}

#[test]
fn other_node_ous_need_consent() {
    let harbor = harbor();
    let mut sent = definition(&mill_with_keys());
    harbor.ok(&send_json(&harbor, &sent));
    let role = &mut msp(&mut sent)["fabric_node_ous"]["admin_ou_identifier"];
    role["organizational_unit_identifier"] = "boss".into();
    let trusting = send_json(&harbor, &sent);
    assert_contains!(refused(&harbor, IMPORT), "changes the NodeOUs");
    harbor.ok(&trusting);
    assert_contains!(harbor.read(&format!("{MILL}/msp/config.yaml")), "boss");
}

#[test]
fn a_forged_certificate_with_the_key_of_a_known_ca_needs_consent() {
    let harbor = harbor();
    let mut sent = definition(&mill_with_keys());
    harbor.ok(&send_json(&harbor, &sent));
    let real = msp(&mut sent)["root_certs"][0].as_str().unwrap().to_owned();
    let other = BASE64_STANDARD.encode(forged(&BASE64_STANDARD.decode(&real).unwrap()));
    let sent = sent.to_string().replace(&real, &other);
    send_json(&harbor, &sent.parse().unwrap());
    assert_contains!(refused(&harbor, IMPORT), "adds the CA");
}

#[test]
fn swapping_the_files_of_two_cas_changes_the_node_ous() {
    let (harbor, mill) = (harbor(), mill_with_keys());
    let indented = |project: &Project| {
        let ca = project.read(&format!("{MILL}/ca/ca.mill.example.com-cert.pem"));
        format!("        {}\n", ca.trim_end().replace('\n', "\n        "))
    };
    let [first, second] = [&mill, &mill_with_keys()].map(indented);
    let export = mill.stdout("export --same-cluster");
    let with_both = |one: &str, other: &str| {
        export.replace(&first, &format!("{one}      msp/cacerts/z.pem: |\n{other}"))
    };
    harbor.write("sent", &with_both(&first, &second));
    harbor.ok("import sent");
    harbor.write("sent", &with_both(&second, &first));
    assert_contains!(refused(&harbor, "import sent"), "changes the NodeOUs");
}

#[test]
fn an_old_export_undoes_no_revocation_and_no_new_ca() {
    let (harbor, mill) = (harbor(), mill_with_keys());
    let export = |file| harbor.write(file, &mill.stdout("export --same-cluster"));
    let tree = |project: &Project, folder| project.tree(&format!("{MILL}/msp/{folder}"));
    export("old.yaml");
    mill.ok("crypto revoke User1@mill.example.com");
    export("revoked.yaml");
    harbor.ok("import old.yaml");
    assert_contains!(harbor.stderr("import revoked.yaml"), "has revoked 1 more");
    harbor.ok("import old.yaml");
    assert!(tree(&harbor, "crls") == tree(&mill, "crls"));

    let first = tree(&mill, "cacerts");
    mill.ok("crypto renew --new-key --ca ca.mill.example.com");
    export("new.yaml");
    let entry = harbor.import_trusting("new.yaml").ok().stdout;
    assert!(tree(&harbor, "cacerts") == tree(&mill, "cacerts"));
    admit(&harbor, &entry);
    harbor.ok("channel genesis --found");

    assert_contains!(refused(&harbor, "import old.yaml"), "FK0917");
    harbor.import_trusting("old.yaml").ok();
    assert!(tree(&harbor, "cacerts") == first);
    assert_eq!(tree(&harbor, "crls").len(), 2);
}

/// Adds the printed entry of Mill to configtx.yaml, and its anchor to the channel.
fn admit(harbor: &Project, entry: &str) {
    let list = "\nOrganizations:\n";
    harbor.replace("configtx.yaml", list, &format!("{list}{entry}"));
    harbor.replace("configtx.yaml", "[*Harbor]", "[*Harbor, *MillMSP]");
}

#[test]
fn the_domain_must_be_the_one_in_configtx() {
    let harbor = harbor();
    let sent = definition(&mill_with_keys());
    admit(&harbor, &harbor.stdout(&send_json(&harbor, &sent)));
    assert_contains!(harbor.stderr("import sent --domain typo.test"), "FK1105");

    let other = sent.to_string().replace("MillMSP", "QuayMSP");
    let trusting = send_json(&harbor, &other.parse().unwrap());
    assert_contains!(
        refused(&harbor, &trusting),
        "would replace the certificates"
    );
}

#[test]
fn a_genesis_block_may_have_a_ca_that_an_import_has_dropped() {
    let founder = Project::empty();
    founder.ok("init --org Mill --channel trade --peers 1 --orderers 1 -n fabric-mill");
    founder.ok("channel genesis");
    let harbor = harbor();
    let entry = harbor.stdout(&send_json(&harbor, &definition(&founder)));
    admit(&harbor, &entry);

    founder.ok("crypto renew --new-key --ca ca.mill.example.com");
    harbor.ok(&send_json(&harbor, &definition(&founder)));
    let trusting = send(&harbor, &founder.bytes("channel-artifacts/trade.block"));
    assert_contains!(refused(&harbor, "import sent"), "FK0917");
    harbor.ok(&trusting);
}
