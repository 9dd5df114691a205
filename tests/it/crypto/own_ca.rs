//! A company's own CA, whose key fabkube never sees. openssl plays that CA.

use super::authorities::{P384, company_ca, openssl};
use crate::support::{Project, copy_tree, files, read, without_lines, words};

const ORDERERS: &str = "crypto-config/ordererOrganizations/example.com";
const ORG1: &str = "crypto-config/peerOrganizations/org1.example.com";
const ORDERER: &str =
    "crypto-config/ordererOrganizations/example.com/orderers/orderer0.example.com";
const PEER: &str = "crypto-config/peerOrganizations/org1.example.com/peers/peer0.org1.example.com";
const ADOPT: &str = "crypto renew --new-key --node orderer0.example.com";

/// A rendered project, and the folder with the key of its CAs.
struct Company {
    project: Project,
    ca: Project,
}

impl Company {
    /// Gets exactly the certificates that `render` asks for.
    fn new() -> Self {
        let project = Project::empty().with_real_clock();
        project.ok("init --org Org1 --peers 1 --orderers 3");
        let ca = Project::empty();
        company_ca(ca.path(), P384);
        for org in [ORDERERS, ORG1] {
            for folder in ["ca", "tlsca"] {
                for name in ["root.pem", "ca.pem"] {
                    project.write(&format!("{org}/{folder}/{name}"), &ca.read(name));
                }
            }
        }
        let company = Self { project, ca };
        company.fulfil(&company.project.refusal("render"));
        company.project.ok("render");
        company
    }

    /// Issues each certificate that a message lists, as its line describes it.
    fn fulfil(&self, message: &str) {
        assert_contains!(message, "save it as");
        for line in message.lines().filter(|line| line.contains("save it as")) {
            let after = |word: &str| line.split_once(word)?.1.split('`').next();
            let file = after("save it as `").unwrap();
            let key = match after("its key as `") {
                Some(key) => {
                    let new = "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256";
                    self.project.write(key, &self.openssl(new));
                    key.to_owned()
                }
                None => file.replace(".crt", ".key"),
            };
            self.ca.write("holder.key", &self.project.read(&key));
            let hosts = after("hosts `")
                .into_iter()
                .flat_map(|list| list.split(','));
            let names: Vec<_> = hosts
                .map(|host| match host.parse::<std::net::IpAddr>() {
                    Ok(_) => format!("IP:{host}"),
                    Err(_) => format!("DNS:{host}"),
                })
                .collect();
            // A Fabric CA adds this attribute, whose value fabkube does not read.
            let attribute = hex::encode(r#"{"attrs":{"hf.EnrollmentID":"id"}}"#);
            let mut extensions = "keyUsage=digitalSignature\n".to_owned();
            extensions += &format!("1.2.3.4.5.6.7.8.1=DER:{attribute}\n");
            if !names.is_empty() {
                extensions += &format!("subjectAltName={}\n", names.join(","));
            }
            self.ca.write("leaf", &extensions);
            let subject = format!(
                "/OU={}/CN={}",
                after("role `").unwrap(),
                after("- `").unwrap()
            );
            self.openssl(&format!(
                "req -new -key holder.key -subj {subject} -out leaf.csr"
            ));
            let sign = "x509 -req -in leaf.csr -CA ca.pem -CAkey ca.key -days 365 -extfile leaf";
            self.project.write(file, &self.openssl(sign));
        }
    }

    fn openssl(&self, arguments: &str) -> String {
        openssl(self.ca.path(), &words(arguments))
    }

    /// Revokes a certificate where the CA's key is, and gives the project the list.
    fn revoke(&self, org: &str, certificate: &str) -> String {
        let copy = Project::copy_of(self.project.path()).with_real_clock();
        for org in [ORDERERS, ORG1] {
            copy.write(&format!("{org}/ca/ca.key"), &self.ca.read("ca.key"));
        }
        copy.write("old.pem", certificate);
        let said = copy.stderr("crypto revoke old.pem");
        let lists = format!("{org}/msp/crls");
        copy_tree(&copy.join(&lists), &self.project.join(&lists));
        said
    }

    fn signing_certificate(&self, holder: &str) -> String {
        let folder = self.project.join(format!("{holder}/msp/signcerts"));
        read(&folder.join(files(&folder).into_keys().next().unwrap()))
    }
}

#[test]
fn certificates_that_nothing_uses_are_not_demanded() {
    let project = Project::sample_with_stores();
    for folder in ["ca", "tlsca"] {
        project.remove_private_keys(&format!("{ORG1}/{folder}"));
    }
    for user in ["User1", "Admin"] {
        project.remove(&format!("{ORG1}/users/{user}@org1.example.com/tls"));
    }
    let manifests = project.stdout("render --set cli.enabled=true");
    assert_contains!(manifests, "--clientauth=false");
    project.ok("render --frozen");
    project.ok("crypto list --expiring 1d");

    let refusal = project.refusal("render --set mutualTls=true");
    assert_contains!(refusal, "- `User1@org1.example.com`, role `client`: save");
    assert_contains!(refusal, "fabric-ca-client enroll --enrollment.profile tls");
}

#[test]
#[ignore = "needs openssl"]
fn a_consenter_gets_a_new_key_only_by_adoption_with_openssl() {
    let company = Company::new();
    let project = &company.project;
    assert!(
        !project
            .join(format!("{ORG1}/users/User1@org1.example.com"))
            .exists()
    );
    let block = project.bytes("channel-artifacts/mychannel.block");
    let old = Project::copy_of(&project.join(ORDERER));
    let old_certificate = company.signing_certificate(ORDERER);
    let order = project.refusal(ADOPT);

    let lock = project.read("fabkube.lock");
    let flaws = [
        ("role `orderer`", "role `client`", "the role `client`"),
        (".svc.cluster.local", ".example.org", "is not valid for"),
    ];
    for (right, wrong, reason) in flaws {
        company.fulfil(&order.replace(right, wrong));
        assert_contains!(project.refusal(ADOPT), reason);
    }
    // A pull request can add a CA to the MSP.
    let stranger = Company {
        project: Project::copy_of(project.path()).with_real_clock(),
        ca: Project::empty(),
    };
    company_ca(stranger.ca.path(), P384);
    for folder in ["intermediatecerts", "tlsintermediatecerts"] {
        let file = format!("{ORDERERS}/msp/{folder}/other.pem");
        stranger.project.write(&file, &stranger.ca.read("ca.pem"));
    }
    stranger.fulfil(&order);
    assert_contains!(stranger.project.refusal(ADOPT), "the CA in `fabkube.lock`");
    assert_eq!(project.read("fabkube.lock"), lock);

    company.fulfil(&order);
    assert_contains!(project.refusal("render"), ADOPT);
    assert_contains!(project.stderr(ADOPT), "FK0372");
    assert_contains!(project.stderr("render"), "FK0372");
    assert_eq!(project.bytes("channel-artifacts/mychannel.block"), block);
    assert_contains!(company.revoke(ORDERERS, &old_certificate), "FK1082");
    assert_lacks!(project.stderr("render"), "FK0372");

    copy_tree(old.path(), &project.join(ORDERER));
    assert_contains!(project.refusal("render"), "FK1083");
    assert_contains!(project.refusal(ADOPT), "needs new keys");
}

#[test]
#[ignore = "needs openssl"]
fn a_peer_whose_certificate_was_overwritten_has_to_revoke_it_with_openssl() {
    let company = Company::new();
    let project = &company.project;
    let old = company.signing_certificate(PEER);
    let refusal = project.refusal("crypto renew --new-key --node org1-peer0");
    let before = Project::copy_of(&project.join(PEER));
    company.fulfil(&refusal);
    // The old TLS key can enroll again too.
    assert_count!(project.stderr("render"), "fabric-ca-client revoke -s", 2);
    project.ok("render --new-network");
    assert_contains!(project.stderr("render"), "FK0372");

    // Until it is revoked, the old key can undo a mistake.
    let after = Project::copy_of(&project.join(PEER));
    copy_tree(before.path(), &project.join(PEER));
    project.ok("render");
    copy_tree(after.path(), &project.join(PEER));
    company.revoke(ORG1, &old);
    assert_lacks!(project.stderr("render"), "FK0372");
    assert_contains!(project.stdout("check"), "FK1082");
    copy_tree(before.path(), &project.join(PEER));
    assert_contains!(project.refusal("render"), "FK1083");
}

#[test]
#[ignore = "needs openssl"]
fn a_new_administrator_is_asked_to_confirm_the_key_for_backups_with_openssl() {
    let company = Company::new();
    let project = &company.project;
    project.add_backup_key();
    let adopt = "crypto renew --new-key --node Admin@org1.example.com";
    company.fulfil(&project.refusal(adopt));
    assert_contains!(project.stderr(adopt), "fabkube backup trust");
}

#[test]
#[ignore = "needs openssl"]
fn a_peer_without_any_host_is_refused_with_openssl() {
    let company = Company::new();
    let order = company.project.refusal("crypto renew --node org1-peer0");
    company.fulfil(&without_lines(&order, "signcerts").replace("hosts `", "`"));
    assert_contains!(company.project.refusal("render"), "error[FK0313]");
}

#[test]
#[ignore = "needs openssl"]
fn a_consenter_can_move_its_signing_key_into_an_hsm_with_openssl() {
    let company = Company::new();
    let project = &company.project;
    company.fulfil(&without_lines(&project.refusal(ADOPT), "server.crt"));
    project.remove(&format!("{ORDERER}/msp/keystore"));
    let hsm = "{hsm: {library: /lib.so, label: fabric, pinSecret: hsm}}";
    let values = format!("orgs: {{example.com: {{nodes: {{orderer0: {hsm}}}}}}}\n");
    project.append("values.yaml", &values);
    assert_contains!(project.refusal("render"), ADOPT);
    assert_contains!(
        project.stderr(ADOPT),
        "the TLS key of `orderer0.example.com`"
    );
    project.ok("render");
}

#[test]
#[ignore = "needs openssl"]
fn new_nodes_hosts_and_revocations_are_ordered_from_the_ca_with_openssl() {
    let company = Company::new();
    let project = &company.project;
    assert_contains!(project.stdout("crypto list"), "Company Root");
    let renewal = project.refusal("crypto renew --expiring 400d");
    assert_contains!(renewal, "reusekey --enrollment.profile tls --csr.hosts");
    assert_contains!(renewal, "hosts `peer0.org1.example.com,");

    project.write(
        "own.yaml",
        "peer: {expose: {type: ingress, domain: fabric.example.org}}
orgs: {org1.example.com: {users: {bob: {role: admin}}}}",
    );
    let count = |number: u8| format!("Template: {{Count: {number}}}");
    project.replace("crypto-config.yaml", &count(1), &count(2));
    company.fulfil(&project.refusal("render -f own.yaml"));
    company.fulfil(&project.refusal("crypto renew --missing-sans -f own.yaml"));
    assert_lacks!(project.stderr("render -f own.yaml"), "FK0313");

    let revoke = "crypto revoke bob@org1.example.com -f own.yaml";
    let refusal = project.refusal(revoke);
    assert_contains!(refusal, "fabric-ca-client revoke -e bob@org1.example.com");
    let bob = format!("{ORG1}/users/bob@org1.example.com");
    company.revoke(ORG1, &company.signing_certificate(&bob));
    assert_contains!(project.stderr(revoke), "already revoked");
}
