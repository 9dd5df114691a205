//! A real peer commits random transactions that no SDK would build. After each round, the state in
//! fabkube's index must equal what the chaincode reads. `FABKUBE_SEED` selects other transactions.

use super::calls::{Network, Security};
use super::client::CHANNEL;
use super::programs::{programs_from, say, version};
use crate::client::{Nodes, Scenario};
use crate::ledger::{Recorded, ledger_of, state};
use crate::support::forgery::{self, Forgery, Impostor, field, pair, put};
use fabkube_diagnostics::NoProgress;
use fabkube_explorer::ledger::{LedgerBrowser, LedgerIndex};
use fabkube_project::test_sampling;
use fabric_client::orderer::OrdererClient;
use fabric_client::peer::PeerClient;
use fabric_client::proposal::Invocation;
use fabric_proto::signer::Signer;
use fastrand::Rng;
use futures_util::StreamExt;
use futures_util::future::join_all;
use sha2::{Digest, Sha256};

const USER: &str = "Admin@org2";
const ROUNDS: usize = 16;

/// Each transaction of a round has its own key, so that they do not affect each other.
const KEYS: usize = 50;

#[tokio::test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
async fn the_state_equals_that_of_the_peer() {
    let version = version(&programs_from(2, 5));
    let network = Network::start(&version, Security::Tls);
    Scenario::deploy(&version, &network).await;
    // As a member of the collection, it would wait for private data that does not exist.
    network.stop("org1-peer0");
    let user = network.signer(USER);
    let peer = PeerClient::new(network.endpoint("org2-peer0", "grpc", USER), user.clone());
    let orderer = OrdererClient::new(network.endpoint("orderer", "grpc", USER), user.clone());
    let [first, second] = [1, 2].map(|org| forgery::peer(&network.project, org));
    let impostor = Impostor {
        shown: first.identity(),
        key: &second,
    };

    let honest = usize::try_from(peer.height(CHANNEL).await.unwrap()).unwrap();
    let source = peer.blocks(CHANNEL);
    let mut stream = source.follow(0).map(Result::unwrap);
    let mut blocks: Vec<_> = stream.by_ref().take(honest).collect().await;
    let seed = test_sampling::seed();
    let rng = &mut Rng::with_seed(seed);
    let mut valid = 0;
    for _ in 0..ROUNDS {
        let mut envelopes = Vec::new();
        for key in 0..KEYS {
            let mut endorsers: Vec<&dyn Signer> = vec![&first, &second];
            for _ in 0..rng.usize(..3) {
                endorsers.insert(rng.usize(..3), &impostor);
            }
            let forgery = Forgery {
                sender: &*user,
                endorsers,
                sets: sets(rng, &key.to_string()),
            };
            envelopes.push(forgery.envelope(|_| junk(rng)));
        }
        let answers = join_all(envelopes.iter().map(|one| orderer.broadcast(one))).await;
        let mut committed = Vec::new();
        while committed.len() < answers.iter().flatten().count() {
            let block = stream.next().await.unwrap();
            committed.extend(block.transactions());
            blocks.push(block);
        }

        let ledger = ledger_of(blocks.clone(), network.project.path());
        compare(&ledger, &peer, &*user).await;
        for transaction in committed.iter().filter(|one| one.code.0 == 0) {
            let shown = ledger.transaction_at(transaction.height, &NoProgress).await;
            assert_eq!(shown.unwrap().signers.len(), 2, "{transaction:?}");
            valid += 1;
        }
    }
    say(&format!(
        "conformance: Fabric {version}: {valid} of {} odd transactions are valid",
        ROUNDS * KEYS
    ));
    assert!(valid >= 500);
}

async fn compare(ledger: &LedgerBrowser<Recorded>, peer: &PeerClient, user: &dyn Signer) {
    let ask = async |arguments: &[&[u8]]| {
        let proposal = Invocation::new(CHANNEL, "store", arguments).sign(user);
        peer.endorse(&proposal.unwrap()).await.unwrap().result
    };
    assert_eq!(
        ledger
            .with_index(&NoProgress, LedgerIndex::unreadable_transactions_warning)
            .await
            .unwrap(),
        None
    );

    let pairs: Vec<[String; 2]> = serde_json::from_slice(&ask(&[b"all"]).await).unwrap();
    let mut expected: Vec<_> = pairs
        .iter()
        .map(|[key, value]| {
            format!(
                "{key}={}",
                String::from_utf8(hex::decode(value).unwrap()).unwrap()
            )
        })
        .collect();
    for key in (0..KEYS).map(|key| key.to_string()) {
        let answer = ask(&[b"hash", b"prices", key.as_bytes()]).await;
        let hash: String = serde_json::from_slice(&answer).unwrap();
        if !hash.is_empty() {
            let key = hex::encode(Sha256::digest(key));
            expected.push(format!("prices sha256:{key:.12}=sha256:{hash:.16}…"));
        }
    }
    let mut shown = state(ledger, None, "").await;
    shown.sort();
    expected.sort();
    assert_eq!(shown, expected);
}

/// Random operations on one public and one private key.
fn sets(rng: &mut Rng, key: &str) -> Vec<u8> {
    let mut public = operations(rng, key.as_bytes(), 3, |value| value.into());
    if rng.usize(..8) == 0 {
        // So many that the peer's flags overflow.
        public.extend(put(key, "again").repeat(rng.choice([8, 16, 17, 255, 256]).unwrap()));
    }
    // Only the sets are damaged, because the peer must still commit the transaction.
    if rng.usize(..20) == 0 {
        public.push(rng.choice([0x1a, 0x1b, 0x1c, 0x1f]).unwrap());
    }
    let mut sets = field(2, public);
    for _ in 0..rng.usize(..3) {
        let hashed = operations(rng, &Sha256::digest(key), 2, |value| {
            Sha256::digest(value).to_vec()
        });
        sets.extend(field(3, [pair("prices", hashed), junk(rng)].concat()));
    }
    sets
}

/// Writes in the field with this number, and writes of metadata in the next.
fn operations(rng: &mut Rng, key: &[u8], number: u8, stored: fn(&str) -> Vec<u8>) -> Vec<u8> {
    const ACCEPT_ALL: [u8; 4] = [0x12, 2, 0x12, 0];

    let mut encoded = junk(rng);
    for _ in 0..=rng.usize(..4) {
        let value = field(3, stored(&format!("v{}", rng.usize(..1_000_000))));
        let (number, content) = match rng.usize(..14) {
            0 => (number, vec![0x10, 1]),
            1 => (number, field(3, stored(""))),
            2 => (number, [value, vec![0x10, 0x82, 0]].concat()),
            // `is_delete` as bytes, the value as a number, and `is_purge` without `is_delete`.
            3 => (
                number,
                [value, field(2, [1]), vec![0x18, 1, 0x20, 1]].concat(),
            ),
            4 => (number, [field(3, stored("replaced")), value].concat()),
            5 => (number + 1, Vec::new()),
            6 => (number + 1, field(2, junk(rng))),
            7 => (
                number + 1,
                field(2, pair("VALIDATION_PARAMETER", ACCEPT_ALL)),
            ),
            _ => (number, value),
        };
        encoded.extend(field(number, [field(1, key), content, junk(rng)].concat()));
    }
    encoded
}

/// Often nothing; otherwise a field that is unknown or mistyped.
fn junk(rng: &mut Rng) -> Vec<u8> {
    let number = rng.u8(1..=7);
    let tag = number << 3;
    match rng.usize(..300) {
        0..10 => vec![tag | 5, 1, 2, 3, 4],
        10..20 => vec![tag | 1, 1, 2, 3, 4, 5, 6, 7, 8],
        20..30 => [vec![tag | 3], field(1, "in a group"), vec![tag | 4]].concat(),
        30..35 => [[tag | 3; 150], [tag | 4; 150]].concat(),
        35..45 => field(5, [0xff]),
        45..50 => field(number + 8, [0xff]),
        50..55 => vec![0xf8, 0xff, 0xff, 0xff, 0x8f, 0, 0x80, 0],
        _ => Vec::new(),
    }
}
