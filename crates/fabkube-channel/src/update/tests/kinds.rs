//! Config updates of all but Raft application channels: system channels, channels created through
//! them, Kafka, BFT, and Idemix orgs.

use super::{at, printed, running, updates_of, written};
use crate::config::policy;
use crate::testing::{
    application, codes, edit_consenters, fixture_of, group, group_of, orderer, public_in,
};
use crate::*;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{CertificateSource, Consensus, Consortium, CreatedBy, MspSource, Network};
use fabkube_resolve::sample::{network_with_channel, raft_two_orgs};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::policies::Policy;
use fabric_proto::smartbft::{Consenter, Orderers};
use prost::Message;
use std::path::PathBuf;

const RAFT: &str = "raft-two-orgs";
const BFT: &str = "bft-four-orgs";

fn encoded(network: &Network, fixture: &str) -> ConfigGroup {
    group_of(
        network,
        &public_in(network, &fixture_of(fixture)),
        AddressForm::AsWritten,
    )
}

/// The lines and bytes of the update that leads to the files, empty if there is none, and the
/// reported problems.
fn update(
    network: Network,
    fixture: &str,
    current: &RunningConfig,
) -> (Vec<String>, Vec<u8>, Vec<Code>) {
    let public = public_in(&network, &fixture_of(fixture));
    let (updates, problems) = updates_of(network, &public, current);
    assert!(!problems.has_errors(), "{problems:?}");
    let mut updates = updates.unwrap();
    assert!(updates.len() < 2);
    let (lines, bytes) = updates
        .pop()
        .map(|update| (printed(&update), update.bytes))
        .unwrap_or_default();
    (lines, bytes, codes(&problems))
}

fn refusals(network: Network, fixture: &str, current: &RunningConfig) -> Vec<Code> {
    let public = public_in(&network, &fixture_of(fixture));
    let (updates, problems) = updates_of(network, &public, current);
    assert!(updates.is_err());
    codes(&problems)
}

#[test]
fn channel_created_by_transaction_only_updates_its_profile_sections() {
    // The orderers of the system channel created this from the transaction: it has their own
    // Orderer section and root values.
    let mut on_channel = group(&raft_two_orgs(), AddressForm::AsWritten);
    on_channel.policies.remove("Readers");
    on_channel.values.remove("Capabilities");
    let current = running(on_channel);
    let network = || network_with_channel(RAFT, "mychannel", "mychannel");
    assert_eq!(update(network(), RAFT, &current), (vec![], vec![], vec![]));
    let mut changed = network();
    application(&mut changed).orgs.pop();
    let (lines, bytes, codes) = update(changed, RAFT, &current);
    assert_eq!(
        (lines, codes),
        (
            vec!["- /Channel/Application/Org2MSP".to_owned()],
            vec![Code::OrgLeavesChannel]
        )
    );
    let mut with_orderers = raft_two_orgs();
    with_orderers.channels[0].created_by = CreatedBy::Transaction;
    orderer(&mut with_orderers).batch_size.max_message_count += 1;
    let mut without_orgs = with_orderers.clone();
    orderer(&mut without_orgs).orgs.clear();
    assert!(update(without_orgs, RAFT, &current).0.is_empty());
    let (lines, ..) = update(with_orderers, RAFT, &current);
    assert_eq!(
        lines,
        ["  /Channel/Orderer BatchSize MaxMessageCount 500 → 501"]
    );
    let written = written(&bytes);
    assert_eq!(
        (
            written
                .groups
                .keys()
                .map(String::as_str)
                .collect::<Vec<_>>(),
            written.values.len()
        ),
        (vec!["Application"], 0)
    );
}

#[test]
fn consortium_orgs_are_added_and_removed() {
    let network = || network_with_channel(RAFT, "ordering", "SystemChannelGenesis");
    let on_channel = encoded(&network(), RAFT);
    assert_eq!(
        update(network(), RAFT, &running(on_channel.clone())).0,
        Vec::<String>::new()
    );
    // A consortium is added, and an org leaves the existing one.
    let mut changed = network();
    let consortiums = changed.channels[0].config.consortiums.as_mut().unwrap();
    let second = consortiums[0].orgs.pop().unwrap();
    consortiums.push(Consortium {
        name: "Other".into(),
        orgs: vec![second],
    });
    let (lines, _, codes) = update(changed, RAFT, &running(on_channel.clone()));
    for line in [
        "+ /Channel/Consortiums/Other",
        "+ /Channel/Consortiums/Other/Org2MSP",
        "- /Channel/Consortiums/SampleConsortium/Org2MSP",
    ] {
        assert!(
            lines.iter().any(|printed_line| printed_line == line),
            "{lines:?}"
        );
    }
    assert_eq!(codes, [Code::OrgLeavesChannel]);
    // An external org stays unchanged, under its name in the channel.
    let mut renamed = on_channel.clone();
    let consortium = at(&mut renamed, &["Consortiums", "SampleConsortium"]);
    let first = consortium.groups.remove("Org1MSP").unwrap();
    consortium.groups.insert("First".into(), first);
    let mut foreign = network();
    let orgs = &mut foreign.channels[0].config.consortiums.as_mut().unwrap()[0].orgs;
    orgs[0].skip_as_foreign = Some(Place::default());
    orgs[0].policies.clear();
    assert_eq!(
        update(foreign, RAFT, &running(renamed)),
        (vec![], vec![], vec![Code::PartUnchanged])
    );
}

#[test]
fn consortiums_cannot_be_added_or_removed_or_change_their_msps() {
    let system = || network_with_channel(RAFT, "ordering", "SystemChannelGenesis");
    let on_channel = encoded(&system(), RAFT);
    let mut without = system();
    without.channels[0].config.consortiums = None;
    assert_eq!(
        refusals(without, RAFT, &running(on_channel.clone())),
        [Code::OrderersRefuse]
    );
    let mut other = on_channel.clone();
    other.groups.remove("Consortiums");
    assert_eq!(
        refusals(system(), RAFT, &running(other)),
        [Code::OrderersRefuse]
    );
    let mut exchanged = on_channel;
    let consortium = at(&mut exchanged, &["Consortiums", "SampleConsortium"]);
    let second = consortium.groups.remove("Org2MSP").unwrap();
    consortium.groups.insert("Org1MSP".into(), second);
    assert_eq!(
        refusals(system(), RAFT, &running(exchanged)),
        [Code::OrderersRefuse]
    );
}

#[test]
fn kafka_brokers_are_added_and_removed() {
    let network = |brokers: &[&str]| {
        let mut network = raft_two_orgs();
        let brokers = brokers
            .iter()
            .map(|&broker| fabkube_yaml::Spanned::without_place(broker.to_owned()))
            .collect();
        orderer(&mut network).consensus = Consensus::Kafka { brokers };
        network
    };
    let current = running(encoded(&network(&["kafka0:9092", "kafka1:9092"]), RAFT));
    let (lines, _, _) = update(network(&["kafka1:9092", "kafka2:9092"]), RAFT, &current);
    assert_eq!(
        lines,
        [
            "- /Channel/Orderer KafkaBrokers kafka0:9092",
            "+ /Channel/Orderer KafkaBrokers kafka2:9092"
        ]
    );
    assert_eq!(
        update(network(&["kafka0:9092", "kafka1:9092"]), RAFT, &current).0,
        Vec::<String>::new()
    );
}

#[test]
fn an_idemix_org_changes_its_keys_or_stays_unchanged() {
    let dir = tempfile::tempdir().unwrap();
    let network = || {
        let mut network = raft_two_orgs();
        application(&mut network).orgs[1].msp = MspSource::Idemix(dir.path().to_owned());
        network
    };
    let write = |name: &str, key: &str| {
        fabkube_fs::testing::make_dir(&dir.path().join("msp")).unwrap();
        fabkube_fs::testing::write(&dir.path().join("msp").join(name), key.as_bytes()).unwrap();
    };
    write("IssuerPublicKey", "issuer");
    write("RevocationPublicKey", "revocation");
    let mut on_channel = encoded(&network(), RAFT);
    // An org is identified by its MSP ID, for every type of MSP.
    let orgs = &mut at(&mut on_channel, &["Application"]).groups;
    let second = orgs.remove("Org2MSP").unwrap();
    orgs.insert("Second".into(), second);
    let current = running(on_channel);
    assert_eq!(update(network(), RAFT, &current), (vec![], vec![], vec![]));
    write("IssuerPublicKey", "another");
    let (lines, _, _) = update(network(), RAFT, &current);
    let [line] = lines.as_slice() else {
        panic!("{lines:?}")
    };
    assert!(
        line.starts_with("  /Channel/Application/Second MSP IssuerPublicKey sha256:"),
        "{line}"
    );
    let mut elsewhere = network();
    application(&mut elsewhere).orgs[1].msp = MspSource::Idemix("nowhere".into());
    assert_eq!(
        update(elsewhere, RAFT, &current),
        (vec![], vec![], vec![Code::PartUnchanged])
    );
}

fn bft() -> Network {
    network_with_channel(BFT, "trade", "trade")
}

/// The BlockValidation policy after an update, the policy that its consenters need, and these
/// consenters.
fn block_validation(
    bytes: &[u8],
    on_channel: &ConfigGroup,
) -> (Option<Policy>, Policy, Vec<Consenter>) {
    let written = written(bytes).groups.remove("Orderer").unwrap();
    let running_orderer = &on_channel.groups["Orderer"];
    let value = written
        .values
        .get("Orderers")
        .filter(|value| !value.value.is_empty())
        .unwrap_or(&running_orderer.values["Orderers"]);
    let mapping = Orderers::decode(value.value.as_slice())
        .unwrap()
        .consenter_mapping;
    let policy = written
        .policies
        .get("BlockValidation")
        .and_then(|policy| policy.policy.clone());
    (
        policy.or_else(|| running_orderer.policies["BlockValidation"].policy.clone()),
        policy::bft_block_validation(&mapping),
        mapping,
    )
}

#[test]
fn bft_consenters_keep_their_certificates_and_order() {
    let mut on_channel = encoded(&bft(), BFT);
    assert_eq!(
        update(bft(), BFT, &running(on_channel.clone())),
        (vec![], vec![], vec![])
    );
    edit_consenters(&mut on_channel, |consenters| {
        consenters.reverse();
        consenters[0].identity.splice(0..0, *b"# older\n");
        consenters[1].client_tls_cert.splice(0..0, *b"# older\n");
    });
    assert_eq!(
        update(bft(), BFT, &running(on_channel.clone())),
        (vec![], vec![], vec![])
    );
    // Other changes do not affect them.
    let mut changed = bft();
    orderer(&mut changed).batch_timeout = "7s".into();
    let (lines, bytes, _) = update(changed, BFT, &running(on_channel.clone()));
    assert_eq!(lines, ["  /Channel/Orderer BatchTimeout 2s → 7s"]);
    let (is, wanted, mapping) = block_validation(&bytes, &on_channel);
    assert_eq!((is, mapping.len()), (Some(wanted), 4));
}

#[test]
fn adding_a_bft_consenter_updates_the_validation_policy() {
    let files = encoded(&bft(), BFT);
    let mut on_channel = files.clone();
    edit_consenters(&mut on_channel, |consenters| {
        consenters.remove(1);
        consenters[0].identity.splice(0..0, *b"# older\n");
    });
    let (lines, bytes, _) = update(bft(), BFT, &running(on_channel.clone()));
    let of_consenters: Vec<&String> = lines
        .iter()
        .filter(|line| line.contains(" consenter "))
        .collect();
    let [comes] = of_consenters[..] else {
        panic!("{lines:?}")
    };
    let text = "+ /Channel/Orderer Orderers consenter 2 orderer.beta.example.org:7050, \
                BetaOrdererMSP, identity orderer.beta.example.org (expires ";
    assert!(comes.starts_with(text), "{comes}");
    let (is, wanted, mapping) = block_validation(&bytes, &on_channel);
    assert_eq!(is, Some(wanted));
    let ids: Vec<u32> = mapping.iter().map(|consenter| consenter.id).collect();
    assert_eq!(
        (ids, mapping[0].identity.starts_with(b"# older")),
        (vec![1, 3, 4, 2], true)
    );
}

/// A channel stops if too many of its consenters do not run yet.
#[test]
fn bft_consenters_are_added_and_removed_one_at_a_time() {
    let files = encoded(&bft(), BFT);
    let mut on_channel = files.clone();
    edit_consenters(&mut on_channel, |consenters| {
        consenters.drain(1..3);
        consenters[0].port = 9999;
        consenters[1].id = 9;
        consenters[1].host = "leaving.example.org".into();
        consenters[1].server_tls_cert = vec![1];
    });
    let public = public_in(&bft(), &fixture_of(BFT));
    let (updates, problems) = updates_of(bft(), &public, &running(on_channel.clone()));
    assert!(!problems.has_errors(), "{problems:?}");
    let mut sizes = Vec::new();
    for update in updates.unwrap() {
        let (is, wanted, mapping) = block_validation(&update.bytes, &on_channel);
        assert_eq!(is, Some(wanted));
        sizes.push(mapping.len());
        // An update that only moves a consenter keeps the policy of the previous one.
        let policies = &mut at(&mut on_channel, &["Orderer"]).policies;
        policies.get_mut("BlockValidation").unwrap().policy = is;
    }
    assert_eq!(sizes, [3, 4, 5, 5, 4]);
}

#[test]
fn a_bft_id_moves_to_another_node_in_one_update() {
    let mut on_channel = encoded(&bft(), BFT);
    edit_consenters(&mut on_channel, |consenters| {
        consenters[1].host = "leaving.example.org".into();
        consenters[1].server_tls_cert = vec![1];
    });
    let (_, bytes, _) = update(bft(), BFT, &running(on_channel.clone()));
    assert_eq!(block_validation(&bytes, &on_channel).2.len(), 4);
}

#[test]
fn a_policy_that_bft_orderers_refuse_is_corrected() {
    let mut on_channel = encoded(&bft(), BFT);
    // With the same keys as the consenters, but other bytes.
    let mut other = on_channel.clone();
    edit_consenters(&mut other, |consenters| {
        consenters[0]
            .identity
            .splice(0..0, *b"# older\n")
            .for_each(drop);
    });
    let policies = at(&mut other, &["Orderer"]).policies.clone();
    at(&mut on_channel, &["Orderer"]).policies = policies;
    let (lines, bytes, _) = update(bft(), BFT, &running(on_channel.clone()));
    assert!(
        matches!(&lines[..], [line] if line.starts_with("  /Channel/Orderer policy BlockValidation ")),
        "{lines:?}"
    );
    let (is, wanted, _) = block_validation(&bytes, &on_channel);
    assert_eq!(is, Some(wanted));
}

#[test]
fn bft_consenters_without_local_certificates_stay_unchanged() {
    let on_channel = encoded(&bft(), BFT);
    let mut network = bft();
    let Consensus::Bft { consenters, .. } = &mut orderer(&mut network).consensus else {
        panic!()
    };
    consenters[1].identity = CertificateSource::File(PathBuf::from("nowhere.crt"));
    consenters[2].consenter.server_tls_cert = CertificateSource::File(PathBuf::from("nowhere.crt"));
    assert_eq!(
        update(network, BFT, &running(on_channel)),
        (vec![], vec![], vec![Code::PartUnchanged; 2])
    );
}

#[test]
fn bft_option_changes_are_named() {
    let on_channel = encoded(&bft(), BFT);
    let mut network = bft();
    let Consensus::Bft { options, .. } = &mut orderer(&mut network).consensus else {
        panic!()
    };
    options.request_batch_max_count = 7;
    options.sync_on_start = !options.sync_on_start;
    let (lines, _, _) = update(network, BFT, &running(on_channel));
    let [count, sync] = lines.as_slice() else {
        panic!("{lines:?}")
    };
    assert_eq!(
        count,
        "  /Channel/Orderer ConsensusType RequestBatchMaxCount 100 → 7"
    );
    assert!(
        sync.starts_with("  /Channel/Orderer ConsensusType SyncOnStart "),
        "{sync}"
    );
}
