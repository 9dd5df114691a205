//! Only a renewal, and nothing else, may be merged unread.

use super::{Pair, subjects};
use crate::support::Project;
use serde_json::json;

fn renewed(values: &str, selection: &str) -> Pair {
    let base = Project::sample_with_stores();
    base.append("values.yaml", values);
    base.ok("render");
    let pair = Pair::of(base);
    pair.head.ok(&format!("crypto renew {selection}"));
    pair.head.ok("render");
    pair
}

#[test]
fn a_renewal_is_one_line_and_restarts_its_nodes() {
    let pair = renewed("", "--node peer1.org2.example.com");
    assert_contains!(
        pair.diff("").ok().stdout,
        "\n~ renew 2 certificates, and nothing else; restart: org2-peer1\n"
    );
    let diff = pair.json();
    assert_eq!(subjects(&diff, "restart"), ["org2-peer1"]);
    assert_eq!(diff["renewedCertificates"], 2);
}

#[test]
fn a_renewal_of_everything_is_only_a_renewal_with_each_agent() {
    let image = "fabkube: {image: {repository: fabkube, tag: dev}}\n";
    for values in [
        "monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}\n",
        image,
        &format!("{image}operator: {{enabled: true}}\n"),
    ] {
        let diff = renewed(values, "--org Orderer --org Org1 --org Org2").json();
        let result = json!([diff["verdict"], diff["onlyRenewal"]]);
        assert_eq!(result, json!(["pipe", true]), "{diff:#}");
    }
}

#[test]
fn any_other_edit_makes_it_more_than_a_renewal() {
    const ADMINS: &str = "crypto-config/peerOrganizations/org2.example.com/peers/peer0.org2.example.com/msp/admincerts";
    let edits: [fn(&Project); 8] = [
        |head| {
            head.append(
                "values.yaml",
                "monitoring: {prometheusRule: {certificateDays: 1}}\n",
            );
        },
        |head| head.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s"),
        |head| head.replace("values.yaml", "250m", "300m"),
        |head| head.append("values.yaml", "jobs: {image: {repository: other/tools}}\n"),
        |head| head.append("values.yaml", "couchdb: {user: other}\n"),
        |head| drop(head.ok("crypto renew --new-key --node User1@org1.example.com")),
        |head| drop(head.ok("crypto renew --ca ca.org1.example.com")),
        |head| {
            let user =
                "crypto-config/peerOrganizations/org2.example.com/users/User1@org2.example.com";
            let certificate = head.read(&format!(
                "{user}/msp/signcerts/User1@org2.example.com-cert.pem"
            ));
            head.write(&format!("{ADMINS}/user.pem"), &certificate);
        },
    ];
    let renewal = renewed("", "--node peer0.org2.example.com");
    assert_eq!(renewal.json()["onlyRenewal"], true);
    for (index, edit) in edits.into_iter().enumerate() {
        let pair = Pair {
            base: Project::copy_of(renewal.base.path()),
            head: Project::copy_of(renewal.head.path()),
        };
        edit(&pair.head);
        let diff = pair.json();
        assert!(
            diff["renewedCertificates"].as_u64() > Some(0),
            "{index}: {diff:#}"
        );
        assert_eq!(diff["onlyRenewal"], false, "{index}");
    }
    assert_eq!(Pair::sample().json()["onlyRenewal"], false);
}

#[test]
fn a_new_identity_in_another_environment_makes_it_more_than_a_renewal() {
    let base = Project::sample();
    for name in ["staging", "prod"] {
        let values = format!("namespaces: {{name: fabric-{name}}}");
        base.write(&format!("environments/{name}/values.yaml"), &values);
        base.ok(&format!("render -e {name}"));
    }
    let pair = Pair::of(base);
    pair.head.ok("crypto renew -e staging --org Org1");
    assert_eq!(pair.json()["onlyRenewal"], true);

    let more_users = pair
        .head
        .read("crypto-config.yaml")
        .replace("Count: 1", "Count: 2");
    pair.head
        .write("environments/prod/crypto-config.yaml", &more_users);
    pair.head.ok("render -e prod");
    let diff = pair.json();
    assert_eq!(diff["networks"][0]["verdict"], "pipe");
    assert_eq!(diff["onlyRenewal"], false);
}

#[test]
fn an_administrator_whom_the_channel_lists_needs_apply() {
    let base = Project::sample();
    base.replace(
        "crypto-config.yaml",
        "org2.example.com\n    EnableNodeOUs: true",
        "org2.example.com",
    );
    base.replace("configtx.yaml", "'Org2MSP.peer'", "'Org2MSP.member'");
    base.replace("configtx.yaml", "'Org2MSP.client'", "'Org2MSP.member'");
    base.ok("render --secrets omit");
    let mut pair = Pair::of(base);
    pair.head.let_days_pass(1);
    pair.head.ok("crypto renew --node Admin@org2.example.com");

    let text = pair.diff("--accept pipe").wrong().stdout;
    assert_contains!(text, "cannot change /Channel/Application/Org2MSP MSP");
    assert_contains!(text, "run `fabkube apply` before");
    assert_eq!(pair.json()["onlyRenewal"], true);
}

#[test]
fn a_renewal_after_the_expiry_has_a_verdict() {
    let base = Project::sample();
    base.append("values.yaml", "certificates: {lifetime: 30d}\n");
    base.ok("render");
    let mut pair = Pair::of(base);
    pair.head.let_days_pass(31);
    pair.head.ok("crypto renew --due");
    let diff = pair.json();
    assert_eq!(diff["onlyRenewal"], true, "{diff:#}");
}

#[test]
fn an_edit_of_a_partner_makes_it_more_than_a_renewal() {
    const MILL: &str = "crypto-config/peerOrganizations/mill.example.com";
    let base = Project::other_sample_with_stores("parties/harbor");
    base.replace("configtx.yaml", "[*Harbor] #", "[*Harbor, *Mill] #");
    base.ok("render");
    let pair = Pair::of(base);
    pair.head.ok("crypto renew --node peer0.harbor.example.com");
    assert_eq!(pair.json()["onlyRenewal"], true);

    let user = "User1@mill.example.com";
    let certificate = Project::other_sample_with_stores("parties/mill").read(&format!(
        "{MILL}/users/{user}/msp/signcerts/{user}-cert.pem"
    ));
    pair.head
        .write(&format!("{MILL}/msp/admincerts/user.pem"), &certificate);
    let diff = pair.json();
    assert_eq!(diff["renewedCertificates"], 2, "{diff:#}");
    assert_eq!(diff["onlyRenewal"], false);
}

#[test]
fn renew_leaves_the_verdict_to_diff() {
    let pair = Pair::sample();
    for project in [&pair.base, &pair.head] {
        project.append("values.yaml", "jobs: {enabled: false}\n");
    }
    let advice = pair.head.stderr("crypto renew --org Org1");
    assert_contains!(advice, "`fabkube diff`");
    assert_lacks!(advice, "kubectl");
    assert_eq!(pair.json()["verdict"], "apply");
}
