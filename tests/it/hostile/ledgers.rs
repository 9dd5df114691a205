//! What a partner can put into a ledger. `conformance::odd_transactions` asks real peers.

use crate::ledger::{Recorded, history, ledger_of, state};
use crate::support::Project;
use crate::support::forgery::{Forgery, Impostor, field, pair, peer, put};
use fabkube_crypto::SigningIdentity;
use fabkube_diagnostics::NoProgress;
use fabkube_explorer::ledger::{LedgerBrowser, LedgerIdentity, LedgerIndex, TransactionDetails};
use fabric_proto::common::{Block, Envelope};
use fabric_proto::configtx::ConfigSignature;
use fabric_proto::signer::{Signer, channel_header};
use prost::Message;

const PARTNER: &str = "Org2MSP/peer0.org2.example.com";
const FORGED: &str = "(invalid signature) Org1MSP/peer0.org1.example.com";

/// The sample's channel, with only its genesis block.
fn channel(project: &Project) -> LedgerBrowser<Recorded> {
    let genesis = std::fs::read(project.join("channel-artifacts/mychannel.block")).unwrap();
    ledger_of(vec![Block::from_bytes(&genesis).unwrap()], project.path())
}

fn writing<'a>(partner: &'a SigningIdentity, writes: &[Vec<u8>]) -> Forgery<'a> {
    Forgery {
        sender: partner,
        endorsers: vec![partner],
        sets: field(2, writes.concat()),
    }
}

async fn shown(
    ledger: &mut LedgerBrowser<Recorded>,
    envelope: &Envelope,
    code: u8,
) -> TransactionDetails {
    let place = format!("{}.0", ledger.source.height.get());
    ledger.source.commit(envelope, code);
    ledger.find_transaction(&place, &NoProgress).await.unwrap()
}

fn names(identities: &[LedgerIdentity]) -> Vec<String> {
    identities.iter().map(ToString::to_string).collect()
}

#[tokio::test]
async fn only_those_who_have_signed_are_signers() {
    let project = Project::sample_with_stores();
    let ledger = &mut channel(&project);
    let partner = &peer(&project, 2);
    let victim = peer(&project, 1).identity();
    let impostor = |shown| Impostor {
        shown,
        key: partner,
    };
    let wrong_key = impostor(victim.clone());
    let mut wrong_ca = impostor(partner.identity());
    wrong_ca.shown.mspid = victim.mspid;

    let mut forgery = writing(partner, &[]);
    forgery.endorsers = vec![&wrong_key, &wrong_ca, partner];
    let envelope = &forgery.envelope(|_| Vec::new());
    let call = shown(ledger, envelope, 0).await;
    assert_eq!(names(&call.signers), [PARTNER]);
    assert_eq!(
        names(&call.claimed_signers),
        [FORGED, &FORGED.replace("org1", "org2")]
    );
    let unmet = shown(ledger, envelope, 10).await.explanation.unwrap();
    assert_contains!(unmet.message, "endorsed by Org2MSP,");

    forgery.sender = &wrong_key;
    let call = shown(ledger, &forgery.envelope(|_| Vec::new()), 4).await;
    assert_eq!(call.summary.sender.to_string(), FORGED);

    // Fabric reads the first block, whatever its label.
    let mut decoy = impostor(partner.identity());
    let partner_pem = String::from_utf8(partner.id_bytes()).unwrap();
    decoy.shown.id_bytes = [
        partner_pem.replace("CERTIFICATE", "X").into(),
        victim.id_bytes,
    ]
    .concat();
    forgery.sender = &decoy;
    let call = shown(ledger, &forgery.envelope(|_| Vec::new()), 0).await;
    assert_eq!(call.summary.sender.to_string(), "Org2MSP");

    let mut update = field(1, "update");
    for signer in [&wrong_key as &dyn Signer, partner] {
        update.extend(field(
            2,
            ConfigSignature::new(b"update", signer)
                .unwrap()
                .encode_to_vec(),
        ));
    }
    let header = field(1, channel_header(1, "mychannel").encode_to_vec());
    let envelope = Envelope {
        payload: pair(header, field(2, field(1, field(2, update)))),
        signature: Vec::new(),
    };
    let config = shown(ledger, &envelope, 0).await;
    assert_eq!(names(&config.signers), [PARTNER]);
    assert_eq!(names(&config.claimed_signers), [FORGED]);
}

#[tokio::test]
async fn no_write_is_hidden() {
    let project = Project::sample_with_stores();
    let ledger = &mut channel(&project);
    let partner = &peer(&project, 2);
    for writes in [
        &["ghost", "hidden", "twice", "undead"].map(|key| put(key, "old"))[..],
        &[put("hidden", "new")],
        &[put("ghost", ""), put("ghost", "new")],
        &[put("twice", "new"), put("twice", "new")],
        &[put("undead", ""), put("undead", "")],
    ] {
        let envelope = writing(partner, writes).envelope(|message| match message {
            "ChaincodeAction" => field(5, [0xff]),
            _ => Vec::new(),
        });
        ledger.source.commit(&envelope, 0);
    }
    assert_eq!(
        state(ledger, None, "").await,
        ["hidden=new", "twice=old", "undead=old"]
    );

    let damaged = &writing(partner, &[vec![0xff]]).envelope(|_| Vec::new());
    assert!(!shown(ledger, damaged, 22).await.summary.is_unreadable);
    assert!(shown(ledger, damaged, 0).await.summary.is_unreadable);
    let doubt = ledger
        .with_index(&NoProgress, LedgerIndex::unreadable_transactions_warning)
        .await
        .unwrap()
        .unwrap();
    assert!(doubt.ends_with("valid transactions: 7.0"), "{doubt}");
}

/// Each of these takes minutes or all memory if one huge part is handled once for each small one.
#[tokio::test]
async fn a_huge_part_does_not_slow_down_many_small_ones() {
    let project = Project::sample_with_stores();
    let ledger = &mut channel(&project);
    let partner = &peer(&project, 2);
    let huge = "-".repeat(2 << 20);
    let mut writes: Vec<_> = (0..10_000).map(|n| put(&n.to_string(), "small")).collect();
    writes.extend([put(&huge, "long key"), put("5-", &huge)]);
    let mut forgery = writing(partner, &writes);
    forgery
        .sets
        .extend(field(3, pair(&huge, field(1, "").repeat(1000))));
    let envelope = forgery.envelope(|message| match message {
        "ChaincodeEndorsedAction" => {
            field(2, pair(partner.identity().encode_to_vec(), "")).repeat(200)
        }
        _ => Vec::new(),
    });

    let details = shown(ledger, &envelope, 0).await;
    assert!(details.reads[0].key.collection.as_ref().unwrap().len() < 200);
    assert_contains!(details.claimed_signers[199].to_string(), "(not verified)");
    assert_eq!(history(ledger, &huge).await, ["long key"]);
}
