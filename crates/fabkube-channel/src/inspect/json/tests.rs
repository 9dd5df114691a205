//! Tests of the JSON of Fabric's messages.

use super::*;
use fabkube_project::test_sampling;
use fastrand::Rng;
use serde_json::{Value, json};

fn fixture(name: &str) -> Vec<u8> {
    let path = fabkube_fs::testing::repository()
        .join("tests/fixtures/inspect")
        .join(name);
    fabkube_fs::testing::read(&path).unwrap()
}

fn read(bytes: &[u8], name: &str, major: MajorVersion) -> Decoded {
    decode(bytes, message_type(name).unwrap(), major).unwrap()
}

/// A field of bytes, text or a message.
fn field(number: u8, content: &[u8]) -> Vec<u8> {
    [
        &[number << 3 | 2, u8::try_from(content.len()).unwrap()],
        content,
    ]
    .concat()
}

#[test]
fn every_type_of_file_is_recognized() {
    for (file, expected) in [
        ("config.block", "common.Block"),
        ("trade.block", "common.Block"),
        ("transaction.block", "common.Block"),
        ("mychannel.tx", "common.Envelope"),
        ("update.tx", "common.Envelope"),
        ("update.pb", "common.ConfigUpdate"),
        ("envelope.pb", "common.ConfigUpdateEnvelope"),
        ("configenvelope.pb", "common.ConfigEnvelope"),
        ("config.pb", "common.Config"),
    ] {
        assert_eq!(
            detect_type(&fixture(file)).map(|message| message.name),
            Some(expected),
            "{file}"
        );
    }
    assert!(detect_type(b"").is_none() && detect_type(b"some text\n").is_none());
}

#[test]
fn absent_bytes_are_null_before_3_0_and_empty_since() {
    let of = |major| read(b"", "msp.SerializedIdentity", major).value["id_bytes"].clone();
    assert_eq!(
        [
            of(MajorVersion::V1),
            of(MajorVersion::V2),
            of(MajorVersion::V3)
        ],
        [Value::Null, Value::Null, json!("")]
    );
}

#[test]
fn bft_configurations_are_printed_like_fabric_3_0() {
    let message = |bytes: &[u8], name| {
        decode_for_version(bytes, message_type(name).unwrap(), None)
            .unwrap()
            .value
    };
    let hash = |block: &str| {
        message(&fixture(block), "common.Block")["data"]["data"][0]["payload"]["header"]
            ["channel_header"]["tls_cert_hash"]
            .clone()
    };
    assert_eq!(
        [hash("trade.block"), hash("config.block")],
        [json!(""), Value::Null]
    );
    let v3 = field(1, &[field(1, b"V3_0"), field(2, b"")].concat());
    let majors = [None, Some(MajorVersion::V2)];
    let needs = majors.map(|major| {
        decode_for_version(&v3, message_type("common.Capabilities").unwrap(), major)
            .unwrap()
            .value
    });
    assert_eq!(
        needs,
        [
            json!({"capabilities": {"V3_0": {}}}),
            json!({"capabilities": {"V3_0": {}}})
        ]
    );
    assert!(needs_v3(&needs[0]));
}

#[test]
fn numbers_and_times_are_formatted_like_go() {
    let header = [
        &[
            0x08, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1,
        ],
        &field(3, &[0x08, 1, 0x10, 0xc0, 0x84, 0x3d])[..],
    ];
    let value = read(&header.concat(), "common.ChannelHeader", MajorVersion::V2).value;
    assert_eq!((&value["type"], &value["epoch"]), (&json!(-1), &json!("0")));
    assert_eq!(value["timestamp"], json!("1970-01-01T00:00:01.001Z"));
    let role = read(&[0x10, 9], "common.MSPRole", MajorVersion::V2).value;
    assert_eq!(
        role["role"],
        json!(9),
        "an unknown number of an enumeration stays a number"
    );
}

#[test]
fn omitted_and_refused_parts_are_reported() {
    let unknown = read(&field(9, b"x"), "common.HashingAlgorithm", MajorVersion::V2);
    assert_eq!(unknown.value, json!({"name": ""}));
    let kind = RemarkKind::UnknownField {
        type_name: "common.HashingAlgorithm",
        number: 9,
    };
    assert_eq!(
        unknown.remarks,
        [Remark {
            path: String::new(),
            kind
        }]
    );

    let refused = read(
        &[&[0x08, 7], &field(2, b"x")[..]].concat(),
        "common.Policy",
        MajorVersion::V2,
    );
    assert_eq!(refused.value, json!({"type": 7, "value": "eA=="}));
    assert_eq!(
        (refused.remarks.len(), refused.remarks[0].path.as_str()),
        (1, "value")
    );

    let group = field(2, &[field(1, b"Strange"), field(2, b"")].concat());
    let config = read(&field(2, &group), "common.Config", MajorVersion::V2);
    assert_eq!(config.remarks.len(), 1);
    assert_eq!(config.remarks[0].path, "channel_group.groups.Strange");
}

#[test]
fn errors_within_a_message_have_a_path() {
    let envelope = field(1, &field(1, &field(1, &[0x08])));
    let reason = decode(
        &envelope,
        message_type("common.Envelope").unwrap(),
        MajorVersion::V2,
    )
    .unwrap_err();
    assert!(
        reason.starts_with("at `payload.header.channel_header`: "),
        "{reason}"
    );
}

/// Nested gates of any depth, each in its own message.
#[test]
fn messages_nested_too_deep_are_refused() {
    let mut nested = Vec::new();
    for _ in 0..100_000 {
        let mut outer = vec![0x12];
        prost::encoding::encode_varint(nested.len() as u64, &mut outer);
        if nested.len() > 4_000 {
            break;
        }
        outer.extend_from_slice(&nested);
        nested = outer;
    }
    let reason = decode(
        &nested,
        message_type("common.SignaturePolicy").unwrap(),
        MajorVersion::V2,
    )
    .unwrap_err();
    assert!(
        reason.ends_with("messages are nested more than 200 levels deep"),
        "{reason}"
    );
}

/// No bytes cause a panic, and a truncated file is never accepted as complete.
#[test]
fn truncated_and_damaged_files_are_handled() {
    let mut rng = Rng::with_seed(test_sampling::seed());
    for file in [
        "transaction.block",
        "update.tx",
        "mychannel.tx",
        "envelope.pb",
        "update.pb",
        "config.pb",
    ] {
        let whole = fixture(file);
        let message = detect_type(&whole).unwrap();
        for length in (0..whole.len()).step_by(1 + whole.len() / 100) {
            let cut = &whole[..length];
            let _ = detect_type(cut);
            for major in [MajorVersion::V1, MajorVersion::V2, MajorVersion::V3] {
                if let Ok(decoded) = decode(cut, message, major) {
                    assert!(
                        decoded.value != decode(&whole, message, major).unwrap().value,
                        "{file} cut at {length}"
                    );
                }
            }
        }
        for _ in 0..200 {
            let mut damaged = whole.clone();
            for _ in 0..=rng.usize(..3) {
                let at = rng.usize(..damaged.len());
                damaged[at] = rng.u8(..);
            }
            if let Ok(decoded) = decode_for_version(&damaged, message, None) {
                crate::inspect::summary::summarize(message.name, &decoded.value);
            }
        }
    }
}

/// Go reads `n: 0`, which needs no signature.
#[test]
fn a_member_of_a_oneof_starts_anew_after_another() {
    use fabric_proto::policies::SignaturePolicy;
    use fabric_proto::schema::{Declared, MajorVersion};

    let two_of = b"\x12\x02\x08\x02";
    let signed_by = b"\x08\x01";
    let no_number = b"\x12\x00";
    let needed = |parts: &[&[u8]]| {
        let reader = super::read::Reader::new(MajorVersion::V2);
        reader
            .read(&parts.concat(), SignaturePolicy::schema())
            .unwrap()
            .value["n_out_of"]["n"]
            .clone()
    };
    assert_eq!(needed(&[signed_by, two_of, no_number]), 2);
    assert_eq!(needed(&[two_of, signed_by, no_number]), 0);
}
