//! The files of companies without fabkube, and channels that a member only follows.

use crate::support::{Project, without_lines};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabric_proto::common::{Block, Envelope, Payload};
use fabric_proto::configtx::{ConfigEnvelope, ConfigGroup};
use fabric_proto::configuration::OrdererAddresses;
use fabric_proto::msp::{FabricMspConfig, MspConfig};
use prost::Message;
use sha2::{Digest, Sha256};

const FIRST: &str = "first.harbor.test:7050";
const SECOND: &str = "second.harbor.test:7050";

pub(super) fn mill() -> Project {
    let project = Project::empty();
    project.ok("init --join --org Mill --peers 1 --database leveldb");
    project
}

/// The genesis block of another company's channel, with one orderer.
pub(super) fn genesis(channel: &str, orderer: &str) -> Vec<u8> {
    let project = Project::empty();
    project.ok(&format!(
        "init --org Harbor --channel {channel} --peers 1 --orderers 1"
    ));
    project.ok("channel genesis");
    let block = project.bytes(&format!("channel-artifacts/{channel}.block"));
    with_orderer(&block, 0, orderer)
}

/// The same configuration with another orderer, as the block with this number.
pub(super) fn with_orderer(bytes: &[u8], number: u64, orderer: &str) -> Vec<u8> {
    edited(bytes, number, |root| {
        let addresses = OrdererAddresses {
            addresses: vec![orderer.to_owned()],
        };
        for org in root.group_at_mut(&["Orderer"]).unwrap().groups.values_mut() {
            org.replace_value("Endpoints", &addresses);
        }
    })
}

/// The same block with other text in the place of the orderers' TLS CA.
fn with_tls_root(bytes: &[u8], change: impl Fn(&[u8]) -> Vec<u8>) -> Vec<u8> {
    edited(bytes, 0, |root| {
        for org in root.group_at_mut(&["Orderer"]).unwrap().groups.values_mut() {
            let mut msp: MspConfig = org.value("MSP").unwrap();
            let mut config = FabricMspConfig::decode(&*msp.config).unwrap();
            config.tls_root_certs = vec![change(&config.tls_root_certs[0])];
            msp.config = config.encode_to_vec();
            org.replace_value("MSP", &msp);
        }
    })
}

pub(super) fn edited(bytes: &[u8], number: u64, change: impl FnOnce(&mut ConfigGroup)) -> Vec<u8> {
    let mut block = Block::decode(bytes).unwrap();
    let data = &mut block.data.as_mut().unwrap().data[0];
    let mut envelope = Envelope::decode(&**data).unwrap();
    let mut payload = Payload::decode(&*envelope.payload).unwrap();
    let mut config = ConfigEnvelope::decode(&*payload.data).unwrap();
    change(
        config
            .config
            .as_mut()
            .unwrap()
            .channel_group
            .as_mut()
            .unwrap(),
    );
    payload.data = config.encode_to_vec();
    envelope.payload = payload.encode_to_vec();
    *data = envelope.encode_to_vec();
    let header = block.header.as_mut().unwrap();
    header.data_hash = Sha256::digest(&*data).to_vec();
    header.number = number;
    block.encode_to_vec()
}

/// Writes a file, and returns the command that imports it with the fingerprint from `sha256sum`.
pub(super) fn send(project: &Project, bytes: &[u8]) -> String {
    std::fs::write(project.join("sent"), bytes).unwrap();
    format!("import sent --trust {:x}", Sha256::digest(bytes))
}

#[track_caller]
pub(super) fn refused(project: &Project, command: &str) -> String {
    let before = project.tree("");
    let refusal = project.refusal(command);
    assert!(before == project.tree(""), "{refusal}");
    refusal
}

/// Mill follows `trade`, whose first orderer has been replaced.
fn following() -> Project {
    let project = mill();
    let first = genesis("trade", FIRST);
    project.ok(&send(&project, &first));
    project.ok(&send(&project, &with_orderer(&first, 5, SECOND)));
    project.write("network.yaml", "network: {channels: [trade]}");
    project
}

fn overrides(project: &Project) -> Vec<String> {
    let stream = project.stdout("render --secrets redact");
    stream
        .lines()
        .map(|line| line.trim_start_matches([' ', '-']))
        .filter(|line| line.starts_with("from: ") || line.starts_with("to: "))
        .map(|line| line.replace('"', ""))
        .collect()
}

#[test]
fn only_an_imported_block_lets_a_channel_do_without_a_profile() {
    let project = mill();
    project.write("network.yaml", "network: {channels: [trade]}");
    assert_contains!(project.refusal("render"), "import its genesis block");

    let block = genesis("trade", FIRST);
    send(&project, &block);
    let report = project.stderr("import sent");
    assert_contains!(report, &format!("{:x}", Sha256::digest(&block)));
    assert_contains!(project.stdout("render --deny-warnings"), FIRST);
    let replace = "channel genesis --replace --found";
    assert_contains!(refused(&project, replace), "belongs to other companies");

    let ordering_party = Project::sample_with_stores();
    let text = ordering_party.read("configtx.yaml");
    ordering_party.write("configtx.yaml", text.split("\nProfiles:").next().unwrap());
    ordering_party.write("network.yaml", "network: {channels: [mychannel]}");
    assert_contains!(
        ordering_party.refusal("render"),
        "which configtx.yaml does not define"
    );
    ordering_party.ok(&send(
        &ordering_party,
        &ordering_party.bytes("channel-artifacts/mychannel.block"),
    ));
    assert_contains!(ordering_party.refusal("render"), "orders for it");
}

#[test]
fn newer_block_needs_trust_and_leads_new_peers_to_the_orderers() {
    let project = mill();
    let first = genesis("trade", FIRST);
    let newer = with_orderer(&first, 5, SECOND);
    assert_contains!(refused(&project, &send(&project, &newer)), "fetch 0");

    project.ok(&send(&project, &first));
    let trusting = send(&project, &newer);
    assert_contains!(refused(&project, "import sent"), SECOND);
    project.ok(&trusting);
    project.write("network.yaml", "network: {channels: [trade]}");
    let expected = [format!("from: {FIRST}"), format!("to: {SECOND}")];
    assert_eq!(overrides(&project), expected);

    send(&project, &with_orderer(&first, 4, SECOND));
    assert_contains!(refused(&project, "import sent"), "older than your block 5");
    project.ok(&send(&project, &first));
    assert_eq!(overrides(&project), expected);
    project.ok("crypto generate --new-network");
    assert_contains!(project.refusal("render"), "get its genesis block");
}

#[test]
fn block_cannot_redirect_the_orderers_of_another_followed_channel() {
    let project = following();
    let before = overrides(&project);
    let claims_former = send(&project, &genesis("evil", FIRST));
    assert_contains!(
        refused(&project, &claims_former),
        "a former orderer of `trade`"
    );

    // Its help, for an orderer that does serve both.
    project.write("network.yaml", "");
    project.ok(&claims_former);
    project.write("network.yaml", "network: {channels: [evil, trade]}");
    assert_eq!(overrides(&project), [""; 0]);

    let project = following();
    let claims_current = genesis("evil", SECOND);
    project.ok(&send(&project, &claims_current));
    project.ok(&send(
        &project,
        &with_orderer(&claims_current, 1, "evil.test:7050"),
    ));
    project.write("network.yaml", "network: {channels: [evil, trade]}");
    assert_eq!(overrides(&project), before);
    assert_contains!(project.stdout("check"), "because `trade` names it too");
}

#[test]
fn block_cannot_replace_or_redirect_our_own_channel() {
    let project = Project::empty();
    project.ok("init --org Mill --channel ours --peers 1 --orderers 1 -n fabric-mill");
    let same_name = send(&project, &genesis("ours", FIRST));
    assert_contains!(
        refused(&project, &same_name),
        "would replace your own channel"
    );

    project.ok("channel genesis");
    let ours = crate::support::block::addresses_in(&project, "channel-artifacts/ours.block");
    let orderer = ours.iter().find(|one| one.contains("orderer")).unwrap();
    let other = genesis("evil", orderer);
    assert_contains!(refused(&project, &send(&project, &other)), "FK1106");

    std::fs::write(project.join("first"), &other).unwrap();
    let newer = send(&project, &with_orderer(&other, 1, "evil.test:7050"));
    project.ok(&format!("{newer} first"));
    project.write("network.yaml", "network: {channels: [evil, ours]}");
    assert_eq!(overrides(&project), [""; 0]);
}

#[test]
fn damaged_and_huge_files_are_refused() {
    let project = mill();
    let block = genesis("trade", FIRST);
    for (bytes, reason) in [
        (&block[..block.len() / 2], "not a config block"),
        (
            &with_orderer(&block, 0, "x\n--isInit\n--orderer=x:7050"),
            "no valid orderer",
        ),
        (
            &with_tls_root(&block, |_| b"junk".to_vec()),
            "not a certificate",
        ),
        (br#"{"values": {"MSP""#, "invalid JSON"),
        (br#"{"values": {}}"#, "no MSP"),
        (&vec![b'\n'; 17 << 20], "more than 16 MiB"),
    ] {
        send(&project, bytes);
        assert_contains!(refused(&project, "import sent"), reason);
    }
    project.write("msp/config.yaml", "");
    assert_contains!(refused(&project, "import msp"), "MSPDir");
}

#[test]
fn block_in_an_export_gets_the_same_checks() {
    let project = mill();
    let block = with_tls_root(&genesis("trade", FIRST), |_| b"junk".to_vec());
    let channel = format!("{{name: trade, block: {}}}", BASE64_STANDARD.encode(block));
    let export =
        format!("apiVersion: fabkube/v1\nkind: Party\norganizations: []\nchannels: [{channel}]");
    project.write("sent", &export);
    assert_contains!(refused(&project, "import sent"), "not a certificate");
}

#[test]
fn block_cannot_take_the_file_of_our_system_channel() {
    let project = Project::other_sample("solo");
    let import = send(&project, &genesis("genesis", FIRST));
    assert_contains!(refused(&project, &import), "would take the file");
}

#[test]
fn printed_entry_never_repeats_an_anchor() {
    let sender = mill();
    sender.ok("crypto generate");
    let json = sender
        .stdout("channel org Mill")
        .replace("MillMSP", "Harbor");
    let project = Project::empty();
    project.ok("init --org Harbor --peers 1 --orderers 1");
    project.write("sent", &format!("\u{feff}{json}"));
    let import = "import sent --domain mill.test";
    let entry = project.stdout(import);
    assert_contains!(entry, "&Harbor-imported\n");

    project.replace(
        "configtx.yaml",
        "\nOrganizations:\n",
        &format!("\nOrganizations:\n{entry}"),
    );
    assert_eq!(project.stdout(import), "");
    project.replace("configtx.yaml", "'Harbor.peer')", "'Harbor.member')");
    assert_eq!(project.stdout(import), entry);
}

#[test]
fn text_around_a_certificate_does_not_reach_the_manifests() {
    let project = mill();
    let comment = "approved \u{202e}\n".as_bytes();
    let block = with_tls_root(&genesis("trade", FIRST), |pem| [comment, pem].concat());
    project.ok(&send(&project, &block));
    project.write("network.yaml", "network: {channels: [trade]}");
    let stream = project.stdout("render --secrets redact");
    assert!(!stream.contains("approved \u{202e}") && !stream.contains("\\u202"));
}

#[test]
fn clients_get_the_orderers_of_a_followed_channel() {
    let project = following();
    let stream = project.stdout("render --set cli.enabled=true,connectionProfile.enabled=true");
    assert_contains!(stream, "imported_orderer.pem: LS0t");
    let url = format!("grpcs://{SECOND}");
    assert_contains!(stream, &url);
    assert_contains!(project.stdout("profile"), &url);
}

#[test]
fn policy_with_an_unknown_member_gets_a_note() {
    let project = following();
    let listed = "network:
  channels: [trade]
  chaincodes:
  - {name: store, version: '1', image: 'store:1', channels: [{name: trade, policy: \"OR('HarborMSP.peer', 'MillMSP.peer')\"}]}";
    project.write("network.yaml", listed);
    assert!(!project.stdout("check").contains("FK0938"));
    project.replace("network.yaml", "Harbor", "Harbour");
    assert_contains!(project.stdout("check"), "FK0938");
}

#[test]
fn newcomer_describes_itself_before_its_peers_have_ports() {
    let project = Project::empty();
    project.ok("init --join --org Mill --fabric-version 3.1.5 --database couchdb");
    let exposed = "--set peer.expose.type=nodePort,peer.expose.host=10.0.0.1";
    project.ok(&format!("crypto generate {exposed}"));
    project.ok(&format!("channel org Mill {exposed}"));
}

#[test]
fn printed_organization_gets_into_the_channel_as_it_was_sent() {
    let sender = mill();
    sender.replace(
        "configtx.yaml",
        "OR('MillMSP.peer')",
        "OR('MillMSP.member')",
    );
    sender.ok("crypto generate");
    let json = sender.stdout("channel org Mill");

    let project = Project::sample_with_stores();
    project.write("mill.json", &json);
    assert_contains!(refused(&project, "import mill.json"), "--domain");
    assert_contains!(
        refused(&project, "import mill.json --domain ../a"),
        "invalid name"
    );
    let entry = project.stdout("import mill.json --domain Mill.test");
    assert_contains!(entry, "/mill.test/msp");
    assert!(!project.stdout("check").contains("FK0343"));
    project.write("configtx.yaml", entry.trim_start_matches("# "));
    project.write("network.yaml", "");
    assert_eq!(project.stdout("channel org MillMSP"), json);

    let impostor = mill();
    impostor.ok("crypto generate");
    let json = impostor.stdout("channel org Mill");
    let trusting = send(&project, json.as_bytes());
    let fingerprint = trusting.rsplit(' ').next().unwrap();
    assert_contains!(
        refused(&project, "import sent --domain mill.test"),
        fingerprint
    );
    send(&sender, json.as_bytes());
    assert_contains!(
        refused(&sender, "import sent --domain other.test"),
        "already define"
    );
}

#[test]
fn the_lock_file_must_match_the_blocks_of_a_followed_channel() {
    let project = following();
    project.ok("render");
    let lock = project.read("fabkube.lock");
    let edits = [
        (
            "bft",
            lock.replace("    members:", "    bft: true\n    members:"),
        ),
        ("members", without_lines(&lock, "- HarborMSP")),
        ("newest", without_lines(&lock, "newest: ")),
    ];
    for (field, edited) in edits {
        project.write("fabkube.lock", &edited);
        let refusal = refused(&project, "render --secrets redact");
        assert_contains!(refusal, &format!("importedChannels.trade.{field}"));
    }

    project.write("fabkube.lock", &without_lines(&lock, "- HarborMSP"));
    let import = "import channel-artifacts/trade.block channel-artifacts/trade_config.block";
    assert_contains!(project.refusal("render"), import);
    project.ok(import);
    assert_eq!(project.read("fabkube.lock"), lock);
}
