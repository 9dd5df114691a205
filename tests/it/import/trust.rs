//! What a dishonest or outdated partner can and cannot make a company accept.

use crate::support::{Project, Ran, copy_tree, root};
use base64::prelude::{BASE64_STANDARD, Engine};
use fabkube_channel::{ProposalState, Review, RunningConfig, SignableUpdate};
use fabkube_deploy::DeployOptions;
use fabkube_diagnostics::{Place, Problems};
use fabric_proto::common::{Block, Envelope, Payload};
use fabric_proto::configtx::ConfigEnvelope;
use fabric_proto::msp::MspConfig;
use prost::Message;
use sha2::{Digest, Sha256};

const MILL: &str = "crypto-config/peerOrganizations/mill.example.com";
const HARBOR: &str = "crypto-config/peerOrganizations/harbor.example.com";
const HARBOR_CA: &str =
    "crypto-config/peerOrganizations/harbor.example.com/ca/ca.harbor.example.com-cert.pem";
const BLOCK: &str = "channel-artifacts/trade.block";

/// The companies of `samples/founders`. Harbor has the exports of the others, but no block yet.
struct Founders {
    harbor: Project,
    mill: Project,
    quay: Project,
}

impl Founders {
    fn new() -> Self {
        let [harbor, mill, quay] = ["harbor", "mill", "quay"]
            .map(|company| Project::copy_of(&root().join("samples/founders").join(company)));
        send(&mill, &harbor, &[]).ok();
        send(&quay, &harbor, &[]).ok();
        send(&quay, &mill, &[]).ok();
        Self { harbor, mill, quay }
    }

    /// Harbor creates the channel, and Mill imports it.
    fn found(&self) -> Ran {
        self.harbor.ok("channel genesis --found");
        send(&self.harbor, &self.mill, &[])
    }

    fn running() -> Self {
        let founders = Self::new();
        founders.found().ok();
        founders
    }
}

fn send(from: &Project, to: &Project, options: &[&str]) -> Ran {
    to.write("export.yaml", &from.stdout(&from.export_command()));
    to.run(&[&["import", "export.yaml"], options].concat())
}

/// The options that a refusal suggests.
fn trust(refusal: &Ran) -> [&str; 2] {
    assert!(
        refusal.code == 1 && refusal.stderr.contains("FK0917"),
        "{refusal:?}"
    );
    [
        "--trust",
        &refusal.stderr.split("--trust ").nth(1).unwrap()[..71],
    ]
}

#[test]
fn export_and_import_show_one_fingerprint_and_the_others_on_request() {
    let Founders { mill, quay, .. } = Founders::new();
    let exported = quay.stderr("export");
    let imported = send(&quay, &mill, &[]).ok().stderr;
    let file = mill.read("export.yaml");
    let fingerprint = fabkube_channel::sha256(file.as_bytes());
    for printed in [exported, imported] {
        assert_contains!(printed, &fingerprint);
        assert_eq!(printed.matches("sha256:").count(), 1, "{printed}");
    }

    mill.write("export.yaml", &file.replace('\n', "\r\n"));
    let imported = mill.stderr("import export.yaml -v");
    assert_contains!(imported, &fingerprint);
    let exported = quay.stderr("export -v");
    let lines: Vec<_> = exported
        .lines()
        .filter(|line| line.contains("CA `"))
        .collect();
    assert!(
        lines.len() == 4 && lines.iter().all(|line| imported.contains(line)),
        "{imported}"
    );
}

#[test]
fn reviewers_see_the_fingerprint_that_export_prints() {
    let project = Project::sample_with_stores();
    let exported = project.stderr(&format!("{} --same-cluster -v", project.export_command()));
    let (_, fingerprint) = exported.split_once("`ca.org1.example.com` (").unwrap();
    let manifests = project.stdout("render --secrets redact");
    assert_contains!(manifests, &format!("fingerprint: {}", &fingerprint[..71]));
    // Channels show its first half.
    assert_contains!(manifests, &format!("{}…", &fingerprint[..39]));
}

/// A genesis block in which Mill has one more root CA.
fn with_root(block: &[u8], root: &str) -> Vec<u8> {
    let mut block = Block::from_bytes(block).unwrap();
    let mut config = block.config().unwrap();
    let channel = config.channel_group.as_mut().unwrap();
    for org in channel
        .group_at_mut(&["Application"])
        .unwrap()
        .groups
        .values_mut()
    {
        let mut value: MspConfig = org.value("MSP").unwrap();
        let mut msp = value.fabric_config().unwrap();
        if msp.name == "MillMSP" {
            msp.root_certs.push(root.into());
            value.config = msp.encode_to_vec();
            org.replace_value("MSP", &value);
        }
    }
    let transaction = &mut block.data.as_mut().unwrap().data[0];
    let mut envelope = Envelope::decode(transaction.as_slice()).unwrap();
    let mut payload = Payload::decode(envelope.payload.as_slice()).unwrap();
    let content = ConfigEnvelope {
        config: Some(config),
        last_update: None,
    };
    payload.data = content.encode_to_vec();
    envelope.payload = payload.encode_to_vec();
    *transaction = envelope.encode_to_vec();
    block.header.as_mut().unwrap().data_hash = Sha256::digest(transaction).to_vec();
    block.to_bytes()
}

#[test]
fn a_block_cannot_disguise_the_ca_of_the_founder() {
    let Founders { harbor, mill, .. } = Founders::new();
    harbor.ok("channel genesis --found");
    let export = harbor.stdout(&harbor.export_command());
    let block = harbor.bytes(BLOCK);
    let mill_ca = mill.read(&format!("{MILL}/ca/ca.mill.example.com-cert.pem"));
    let body: String = mill_ca
        .lines()
        .filter(|line| !line.starts_with('-'))
        .collect();
    // Go reads Harbor's CA whatever the label is, but lenient readers find Mill's in it.
    let label = format!("CERTIFICATE-----{body}-----END CERTIFICATE");
    let root = harbor.read(HARBOR_CA).replace("CERTIFICATE", &label);

    let forged = BASE64_STANDARD.encode(with_root(&block, &root));
    let mut export: serde_yaml::Value = serde_yaml::from_str(&export).unwrap();
    export["channels"][0]["block"] = forged.into();
    mill.write("export.yaml", &serde_yaml::to_string(&export).unwrap());
    assert_contains!(
        mill.refusal("import export.yaml"),
        "`MillMSP` has the CA `unreadable`"
    );
}

#[test]
fn an_unused_certificate_needs_consent_to_become_a_ca() {
    let Founders { harbor, mill, .. } = Founders::new();
    harbor.ok("crypto generate");
    let ca = harbor.read(HARBOR_CA);
    mill.append(
        &format!("{MILL}/msp/cacerts/ca.mill.example.com-cert.pem"),
        &ca,
    );
    harbor.write(&format!("{MILL}/msp/cacerts/more.pem"), &ca);
    harbor.ok("channel genesis --found");
    assert_contains!(
        send(&harbor, &mill, &[]).wrong().stderr,
        "`MillMSP` has the CA `ca.harbor.example.com`"
    );
}

#[test]
fn another_ca_of_a_known_organization_needs_consent() {
    let Founders { harbor, mill, quay } = Founders::running();
    let tls = "crypto-config/peerOrganizations/quay.example.com/msp/tlscacerts";
    let ca = harbor.read(HARBOR_CA);
    let trusted_ca = quay.read(&format!("{tls}/tlsca.quay.example.com-cert.pem"));
    // Hidden behind the known one.
    quay.write(&format!("{tls}/more.pem"), &(trusted_ca + &ca));

    let before = mill.tree("crypto-config");
    let refusal = send(&quay, &mill, &[]);
    assert!(mill.tree("crypto-config") == before);
    send(&quay, &mill, &trust(&refusal)).ok();
}

#[test]
fn a_block_cannot_make_the_founder_an_administrator() {
    let by_ca = Founders::new();
    by_ca.harbor.ok("crypto generate");
    by_ca.harbor.write(
        &format!("{MILL}/msp/cacerts/more.pem"),
        &by_ca.harbor.read(HARBOR_CA),
    );
    assert!(
        by_ca
            .found()
            .wrong()
            .stderr
            .contains("`MillMSP` has the CA `ca.harbor.example.com`")
    );

    let by_policy = Founders::new();
    by_policy.harbor.replace(
        "configtx.yaml",
        "OR('MillMSP.admin')",
        "OR('MillMSP.admin', 'HarborMSP.admin')",
    );
    assert!(
        by_policy
            .found()
            .wrong()
            .stderr
            .contains("the policy `Admins` of `MillMSP`")
    );
    assert!(by_policy.mill.tree("channel-artifacts").is_empty());
}

#[test]
fn a_block_is_compared_with_configtx_before_nodes_join() {
    let founders = Founders::new();
    founders
        .harbor
        .replace("configtx.yaml", "MAJORITY Admins", "ANY Admins");
    founders.found().ok();

    let Founders { harbor, mill, .. } = founders;
    mill.ok("crypto generate");
    let refusal = mill.fabkube("render");
    assert_contains!(refusal.stderr, "policy Admins MAJORITY Admins → ANY Admins");
    send(&harbor, &mill, &trust(&refusal)).ok();
    mill.ok("render");
}

#[test]
fn files_can_change_after_the_block_was_compared() {
    let Founders { harbor, mill, .. } = Founders::running();
    mill.ok("render");
    mill.replace("configtx.yaml", "MAJORITY Admins", "ALL Admins");
    send(&harbor, &mill, &[]).ok();
    mill.ok("render");
}

#[test]
fn revocation_lists_with_the_same_name_add_up() {
    let Founders { harbor, mill, .. } = Founders::new();
    let lists = format!("{MILL}/msp/crls");
    mill.append("values.yaml", "orgs: {Mill: {users: {ann: {}}}}");
    mill.ok("crypto generate");
    for user in ["User1@mill.example.com", "ann@mill.example.com"] {
        mill.ok(&format!("crypto revoke {user}"));
        let (_, list) = mill
            .tree(&lists)
            .into_iter()
            .find(|(path, _)| path.to_str().unwrap().starts_with(user))
            .unwrap();
        mill.remove(&lists);
        mill.write(&format!("{lists}/crl.pem"), str::from_utf8(&list).unwrap());
        send(&mill, &harbor, &[]).ok();
    }
    assert_eq!(harbor.tree(&lists).len(), 2);
}

#[test]
fn an_old_export_overwrites_nothing() {
    let Founders { harbor, mill, .. } = Founders::running();
    mill.ok("crypto revoke User1@mill.example.com");
    mill.ok("crypto renew --new-key --org MillOrderer");
    mill.ok("channel genesis --found --channel trade -o running.block");

    let running = mill.join("running.block");
    let update = harbor
        .run(&["channel", "update", "--from", running.to_str().unwrap()])
        .ok();
    assert_eq!(update.stdout, "");
    send(&mill, &harbor, &[]).ok();
}

fn proposal(bytes: &[u8]) -> SignableUpdate {
    SignableUpdate::from_bytes(bytes, Place::default(), &mut Problems::new()).unwrap()
}

fn standing(block: &[u8], proposal: &SignableUpdate) -> ProposalState {
    let current = RunningConfig::from_bytes(block, Place::default(), &mut Problems::new());
    current.unwrap().review(proposal, None)
}

fn review(block: &[u8], proposal: &SignableUpdate) -> Review {
    match standing(block, proposal) {
        ProposalState::Open(review) => review,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_proposal_counts_the_valid_signatures_of_administrators() {
    let Founders { harbor, mill, .. } = Founders::running();
    harbor.replace(
        "configtx.yaml",
        "Organizations: [*Harbor, *Mill, *Quay]",
        "Organizations: [*Harbor, *Mill]",
    );
    harbor.ok(&format!("channel update --from {BLOCK} -o update.pb"));
    let update = harbor.join("update.pb");
    let sign = |project: &Project, file, options: &[&str]| {
        project
            .run(
                &[
                    &["channel", "sign", update.to_str().unwrap(), "-o", file],
                    options,
                ]
                .concat(),
            )
            .ok();
        project.bytes(file)
    };
    let block = harbor.bytes(BLOCK);
    let signed = sign(&harbor, "admin.pb", &[]);

    let mut first = proposal(&signed);
    let alone = review(&block, &first);
    assert!(alone.hazards.contains("removes the member `QuayMSP`"));
    assert_eq!(alone.missing_signers(), Some(["MillMSP", "QuayMSP"].into()));

    let user = format!("{MILL}/users/User1@mill.example.com/msp");
    first.try_merge_signatures(&proposal(&sign(
        &mill,
        "user.pb",
        &["--msp-dir", &user, "--msp-id", "MillMSP"],
    )));
    let admin = format!("{HARBOR}/users/Admin@harbor.example.com/msp");
    first.try_merge_signatures(&proposal(&sign(
        &harbor,
        "posing.pb",
        &["--msp-dir", &admin, "--msp-id", "MillMSP"],
    )));
    let mut second = sign(&mill, "admin.pb", &[]);
    let right = proposal(&second);
    *second.last_mut().unwrap() ^= 1;
    first.try_merge_signatures(&proposal(&second));
    assert!(!review(&block, &first).signers.contains_key("MillMSP"));

    first.try_merge_signatures(&right);
    assert_eq!(review(&block, &first).missing_signers(), None);
}

#[test]
fn a_signer_who_only_names_the_ca_does_not_count() {
    let mill = Project::other_sample_with_stores("founders/mill");
    mill.ok("crypto revoke User1@mill.example.com");
    mill.ok(&format!("channel update --from {BLOCK} -o update.pb"));
    let admin = format!("{MILL}/users/Admin@mill.example.com/msp");
    let real = mill.bytes(&format!(
        "{admin}/signcerts/Admin@mill.example.com-cert.pem"
    ));
    let key = mill.read(&format!("{admin}/keystore/priv_sk"));
    mill.write("signer/keystore/priv_sk", &key);

    // The OID of the algorithm ends in 2 for the real SHA-256, 1 for SHA-224, and 4 for SHA-512.
    for (hash, count) in [(2, 1), (1, 0), (4, 0)] {
        let mut der = pem::parse(&real).unwrap().into_contents();
        for start in 0..der.len() {
            if der[start..].starts_with(b"\x2a\x86\x48\xce\x3d\x04\x03\x02") {
                der[start + 7] = hash;
            }
        }
        let certificate = pem::encode(&pem::Pem::new("CERTIFICATE", der));
        mill.write("signer/signcerts/cert.pem", &certificate);
        mill.ok(&format!(
            "channel sign update.pb --msp-dir signer --msp-id MillMSP -o {hash}.pb"
        ));
        let signed = proposal(&mill.bytes(&format!("{hash}.pb")));
        let signers = review(&mill.bytes(BLOCK), &signed).signers;
        assert_eq!(signers.len(), count, "{hash}");
    }
}

/// Whether a proposal differs from a company's files in a consenter.
fn consenter_deviates(project: &Project, block: &[u8], update: &[u8]) -> bool {
    let options = DeployOptions::new(fabkube_project::Project::in_dir(project.path()));
    let prepared = fabkube_deploy::prepare(options, &mut Problems::new()).unwrap();
    let current = RunningConfig::from_bytes(block, Place::default(), &mut Problems::new()).unwrap();
    let files = prepared.apply_inputs.payload.configs.get("trade");
    let ProposalState::Open(review) = current.review(&proposal(update), files) else {
        panic!()
    };
    review
        .deviations
        .unwrap()
        .iter()
        .any(|deviation| deviation.to_string().contains("ConsensusType"))
}

#[test]
fn only_a_newer_key_of_a_partners_consenter_matches_the_files() {
    let [harbor, mill] =
        ["founders/harbor", "founders/mill"].map(Project::other_sample_with_stores);
    mill.ok("crypto renew --new-key --org MillOrderer");
    mill.ok("channel genesis --found --channel trade -o new.block");
    mill.ok(&format!(
        "channel update --from {BLOCK} --to new.block -o new.pb"
    ));
    mill.ok(&format!(
        "channel update --from new.block --to {BLOCK} -o undo.pb"
    ));
    let deviates =
        |block, update| consenter_deviates(&harbor, &mill.bytes(block), &mill.bytes(update));

    assert!(deviates("new.block", "undo.pb") && deviates(BLOCK, "new.pb"));
    harbor.write("export.yaml", &mill.stdout("export --no-channels"));
    harbor.import_trusting("export.yaml").ok();
    assert!(!deviates(BLOCK, "new.pb"));
}

#[test]
fn a_proposal_shows_a_removed_revocation() {
    let Founders { mill, .. } = Founders::running();
    mill.ok("crypto revoke User1@mill.example.com");
    mill.ok("channel genesis --found --channel trade -o running.block");
    mill.ok(&format!(
        "channel update --from running.block --to {BLOCK} -o undo.pb"
    ));

    let review = review(
        &mill.bytes("running.block"),
        &proposal(&mill.bytes("undo.pb")),
    );
    assert!(review.hazards.contains("undoes a revocation of `MillMSP`"));
    assert!(
        review.changes[0]
            .to_string()
            .starts_with("- /Channel/Application/MillMSP MSP revoked ")
    );
}

#[test]
fn check_warns_of_network_policies_that_shut_out_a_partner() {
    let Founders { harbor, .. } = Founders::running();
    let values = harbor.read("values.yaml");
    for (source, is_shut_out) in [
        ("podSelector: {}", true),
        ("ipBlock: {cidr: 203.0.113.0/24}", false),
    ] {
        harbor.write(
            "values.yaml",
            &format!("{values}networkPolicies: {{enabled: true, clients: [{{{source}}}]}}"),
        );
        assert_eq!(
            harbor.stdout("check").contains("FK0918"),
            is_shut_out,
            "{source}"
        );
    }
}

#[test]
fn check_warns_if_one_company_can_halt_bft() {
    let project = Project::other_sample_with_stores("bft");
    assert_lacks!(project.stdout("check"), "FK0919");
    let files = project.read("crypto-config.yaml");
    let (before, after) = files.split_once("  - Name: West").unwrap();
    let next = after
        .find("\n  - Name")
        .or(after.find("\nPeerOrgs"))
        .unwrap();
    project.write(
        "crypto-config.yaml",
        &format!("{before}{}", &after[next + 1..]),
    );
    assert_contains!(
        project.fabkube("check").stdout,
        "your company can halt `mychannel` alone"
    );
}

#[test]
fn a_partner_cannot_claim_a_consenter_to_keep_its_old_key() {
    let Founders { harbor, mill, .. } = Founders::new();
    let tls = "crypto-config/ordererOrganizations/orderers.mill.example.com/msp/tlscacerts";
    harbor.ok("crypto generate");
    harbor.write(
        &format!("{}/mill.pem", tls.replace("mill", "harbor")),
        &mill.read(&format!("{tls}/tlsca.orderers.mill.example.com-cert.pem")),
    );
    harbor.ok("channel genesis --found");
    send(&harbor, &mill, &[]).ok();

    mill.ok("crypto renew --new-key --org MillOrderer");
    let update = mill.ok(&format!("channel update --from {BLOCK} -o update.pb"));
    assert!(
        update
            .stderr
            .contains("ConsensusType consenter millorderer-"),
        "{update:?}"
    );
}

/// Harbor creates the channel without the orgs and the consenter of a company, and Mill imports it.
fn found_without(company: &str) -> (Project, Ran) {
    let founders = Founders::new();
    let files = founders.harbor.read("configtx.yaml");
    let host = format!("- Host: {}orderer-", company.to_lowercase());
    let mut lines: Vec<_> = files.lines().collect();
    let consenter = lines.iter().position(|line| line.contains(&host)).unwrap();
    lines.drain(consenter..consenter + 4);
    let files = lines
        .join("\n")
        .replace(&format!(", *{company}Orderer"), "");
    founders.harbor.write(
        "configtx.yaml",
        &files.replace(&format!(", *{company}"), ""),
    );
    let import = founders.found().ok();
    (founders.mill, import)
}

#[test]
fn a_block_cannot_leave_out_another_founder() {
    let refusal = found_without("Quay").0.fabkube("render");
    trust(&refusal);
    for line in [
        "- /Channel/Application/QuayMSP",
        "- /Channel/Orderer ConsensusType consenter quay",
    ] {
        assert!(refusal.stderr.contains(line), "{refusal:?}");
    }
}

#[test]
fn a_block_without_us_is_accepted_with_a_warning() {
    let (mill, import) = found_without("Mill");
    assert!(import.stderr.contains("warning[FK0932]"), "{import:?}");
    mill.ok("render");
}

#[test]
fn a_revoked_administrator_does_not_count() {
    let project = Project::sample_with_stores();
    let admin = "Admin@org1.example.com";
    let msp = format!("crypto-config/peerOrganizations/org1.example.com/users/{admin}/msp");
    copy_tree(&project.join(&msp), &project.join("revoked"));
    project.ok(&format!("crypto renew --new-key --node {admin}"));
    project.ok("channel genesis --replace");
    project.replace("configtx.yaml", "MAJORITY Admins", "ANY Admins");
    let block = "channel-artifacts/mychannel.block";
    project.ok(&format!("channel update --from {block} -o update.pb"));
    for (signer, count) in [(&*msp, 1), ("revoked", 0)] {
        project.ok(&format!(
            "channel sign update.pb --msp-dir {signer} --msp-id Org1MSP -o {count}.pb"
        ));
        let signed = proposal(&project.bytes(&format!("{count}.pb")));
        assert_eq!(review(&project.bytes(block), &signed).signers.len(), count);
    }
}
