//! A review shows everything that is signed.

use super::*;
use crate::testing::group_of;
use fabkube_crypto::{KeyRequest, KeyRequirement, Material, SigningIdentity, provision};
use fabkube_diagnostics::NoProgress;
use fabkube_fs::testing::plain_path;
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabkube_project::test_sampling;
use fabkube_resolve::sample;
use fabric_proto::configtx::ConfigSignature;
use fabric_proto::orderer::BatchSize;
use fabric_proto::peer::{Acls, ApiResource};
use prost::encoding::{decode_varint, encode_varint};
use rayon::prelude::*;
use tempfile::TempDir;

/// A field of any protobuf message.
#[derive(Clone)]
struct Field {
    number: u64,
    content: Content,
}

#[derive(Clone)]
enum Content {
    Number(u64),
    Bytes(Vec<u8>),
}

/// `None` if the bytes are not a message, but a text or a certificate.
fn decode(mut bytes: &[u8]) -> Option<Vec<Field>> {
    let mut fields = Vec::new();
    while !bytes.is_empty() {
        let tag = decode_varint(&mut bytes).ok()?;
        let value = decode_varint(&mut bytes).ok()?;
        let content = match tag & 7 {
            0 => Content::Number(value),
            2 => Content::Bytes(bytes.split_off(..usize::try_from(value).ok()?)?.to_vec()),
            _ => return None,
        };
        let number = Some(tag >> 3).filter(|number| (1..12).contains(number))?;
        fields.push(Field { number, content });
    }
    Some(fields)
}

fn encode(fields: &[Field]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for Field { number, content } in fields {
        let (kind, value, rest) = match content {
            Content::Number(value) => (0, *value, &[][..]),
            Content::Bytes(inner) => (2, inner.len() as u64, &inner[..]),
        };
        encode_varint(number << 3 | kind, &mut bytes);
        encode_varint(value, &mut bytes);
        bytes.extend(rest);
    }
    bytes
}

/// A message with one changed field.
struct Variant {
    /// The numbers of the fields that lead to it.
    path: Vec<u64>,
    bytes: Vec<u8>,
}

/// All variants of a message in which one field, at any depth, is changed or newly set.
fn variants(bytes: &[u8]) -> Vec<Variant> {
    let Some(fields) = decode(bytes) else {
        let path = Vec::new();
        let bytes = [bytes, b"x"].concat();
        return vec![Variant { path, bytes }];
    };

    let mut mutated = Vec::new();
    for (index, field) in fields.iter().enumerate() {
        let mut add = |below: &[u64], content| {
            let mut fields = fields.clone();
            fields[index].content = content;
            mutated.push(Variant {
                path: [&[field.number], below].concat(),
                bytes: encode(&fields),
            });
        };
        match &field.content {
            Content::Number(value) => add(&[], Content::Number(value ^ 1)),
            Content::Bytes(inner) => variants(inner)
                .into_iter()
                .for_each(|variant| add(&variant.path, Content::Bytes(variant.bytes))),
        }
    }
    // Versions, types and `mod_policy` are not encoded while they have their defaults.
    // An entry of a map is encoded like a message, but has no other fields.
    let is_entry = matches!(
        &fields[..],
        [
            Field {
                number: 1,
                content: Content::Bytes(_)
            },
            Field {
                number: 2,
                content: Content::Bytes(_)
            }
        ]
    );
    if is_entry {
        return mutated;
    }
    for number in (1..=5).filter(|number| fields.iter().all(|field| field.number != *number)) {
        for content in [Content::Number(1), Content::Bytes(b"x".to_vec())] {
            mutated.push(Variant {
                path: vec![number],
                bytes: encode(&[&fields[..], &[Field { number, content }]].concat()),
            });
        }
    }
    mutated
}

/// What people read about an update, without its fingerprint, which always differs.
#[derive(PartialEq)]
struct Reviews {
    /// Of `channel sign` and `channel inspect --summary`.
    summary: String,
    /// Of `--proposal`.
    effects: String,
    /// Whether the summary reports a field that has no effect on the channel.
    has_ignored_field: bool,
}

/// `None` if the update is refused.
fn reviews(update: &[u8], channel: &RunningConfig) -> Option<Reviews> {
    let mut problems = Problems::new();
    let update = SignableUpdate::from_bytes(update, Place::default(), &mut problems).ok()?;
    let summary = update
        .summary(&[], &mut problems)
        .ok()?
        .replace(&update.fingerprint(), "");
    Some(Reviews {
        has_ignored_field: summary.contains("orderers ignore")
            || problems.has_code(Code::UnknownFields),
        summary: format!("{summary}{problems:?}"),
        effects: match channel.review(&update, None) {
            ProposalState::Open(review) => {
                review.changes.iter().map(ConfigChange::to_string).collect()
            }
            other => format!("{other:?}"),
        },
    })
}

fn add_acl(channel: &mut ConfigGroup, mod_policy: &str) {
    let policy_ref = "/Channel/Application/Readers".to_owned();
    let acls = [("qscc/GetChainInfo".to_owned(), ApiResource { policy_ref })].into();
    let application = channel.group_at_mut(&["Application"]).unwrap();
    application.add_value("ACLs", &Acls { acls }, mod_policy);
}

#[test]
fn changing_any_field_of_an_update_changes_its_review() {
    let mut after = group(&raft_two_orgs(), AddressForm::AsWritten);
    let mut before = after.clone();
    let orgs = &mut before.group_at_mut(&["Application"]).unwrap().groups;
    orgs.remove("Org2MSP");
    add_acl(&mut after, "Admins");
    let org = after.group_at_mut(&["Application", "Org2MSP"]).unwrap();
    org.policies.retain(|name, _| name == "Writers");
    edit_consenters(&mut after, |list| list.truncate(1));
    let orderer = after.group_at_mut(&["Orderer"]).unwrap();
    orderer
        .policies
        .insert("New".to_owned(), orderer.policies["Admins"].clone());
    change(orderer, "BatchSize", |size: &mut BatchSize| {
        size.max_message_count += 1;
    });
    let mut update = delta::config_update("mychannel", &before, &after).unwrap();
    update
        .isolated_data
        .insert("key".to_owned(), b"data".to_vec());

    let update = update.encode_to_vec();
    let channel = running(before);
    let original = reviews(&update, &channel).unwrap();
    let variants = variants(&update);
    assert!(variants.len() > 500 && !original.has_ignored_field);
    let is_unnoticed = |variant: &&Variant| {
        reviews(&variant.bytes, &channel).is_some_and(|new| {
            let has_effect = variant.path[0] == 3 && !new.has_ignored_field;
            new.summary == original.summary || has_effect && new.effects == original.effects
        })
    };
    let variants = test_sampling::cases(variants, 15);
    let unnoticed: Vec<_> = variants
        .par_iter()
        .filter(is_unnoticed)
        .map(|variant| &variant.path)
        .collect();
    assert!(unnoticed.is_empty(), "{unnoticed:?}");
}

#[test]
fn the_mod_policy_of_a_new_element_is_shown_unless_it_is_the_usual_one() {
    let before = group(&raft_two_orgs(), AddressForm::AsWritten);
    for (mod_policy, is_shown) in [
        ("/Channel/Application/Org2MSP/Admins", true),
        ("Admins", false),
    ] {
        let mut after = before.clone();
        add_acl(&mut after, mod_policy);
        let update = delta::config_update("mychannel", &before, &after).unwrap();
        let review_texts = reviews(&update.encode_to_vec(), &running(before.clone())).unwrap();
        for text in [review_texts.summary, review_texts.effects] {
            assert_eq!(text.contains("mod_policy"), is_shown, "{text}");
            assert!(!is_shown || text.contains(mod_policy), "{text}");
        }
    }
}

/// Generates the keys of `network` into a new folder.
fn generate_keys(network: &Network) -> (TempDir, Material) {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open_for_private_keys(&plain_path(dir.path())).unwrap();
    let lock = Lock::default();
    let request = KeyRequest {
        is_frozen: false,
        private_keys: KeyRequirement::Required,
        ..KeyRequest::new(network, &store, &lock)
    };
    let material = provision(&request, &NoProgress, &mut Problems::new()).unwrap();
    (dir, material)
}

#[test]
fn only_an_administrator_asks_for_the_signatures_of_others() {
    let network = &sample::two_orgs();
    let (own_keys, material) = generate_keys(network);
    let (strangers, _) = generate_keys(network);
    let current = running(group_of(network, material.public(), AddressForm::AsWritten));
    let encoding = EncodingInput::new(network, material.public(), AddressForm::AsWritten);
    let problems = &mut Problems::new();
    let local = local_parts(network.channels.clone(), Some(&current), problems).unwrap();
    let wanted = &desired_configs(encoding, local, problems).unwrap()[0];
    let edit = Edit::State(ConsensusState::Maintenance);
    let update = current
        .encode_update(wanted, &edit, problems)
        .unwrap()
        .unwrap();

    let mut signer = |keys: &TempDir, user: &str, signed: &[u8]| {
        let folder =
            format!("peerOrganizations/org1.example.com/users/{user}@org1.example.com/msp");
        let folder = Store::open_for_private_keys(&plain_path(keys.path().join(folder))).unwrap();
        let identities = SigningIdentity::read(&folder, "Org1MSP", problems).unwrap();
        let signature = ConfigSignature::new(signed, &identities[0]).unwrap();
        current.signer_msp_id(wanted, &edit, &signature)
    };
    assert_eq!(
        signer(&own_keys, "Admin", &update).as_deref(),
        Some("Org1MSP")
    );
    assert_eq!(signer(&own_keys, "Admin", b"another update"), None);
    assert_eq!(signer(&own_keys, "User1", &update), None);
    assert_eq!(signer(&strangers, "Admin", &update), None);
}
