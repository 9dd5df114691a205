//! Decodes a protobuf Job, as sent by client-go, into JSON. Unknown non-empty fields cause a panic,
//! so nothing is overlooked (kubernetes `staging/src/k8s.io/api/batch/v1/generated.proto` and
//! `core/v1`).

use prost::encoding::{WireType, decode_key, decode_varint};
use serde_json::{Map, Value, json};

/// Numbers, names and kinds of a message's fields.
type Fields = &'static [(u32, &'static str, Kind)];

enum Kind {
    Text,
    Number,
    Flag,
    /// A map of strings.
    Texts,
    Object(Fields),
    List(Fields),
    /// In JSON, its fields are flattened into the enclosing message.
    Inline(Fields),
}
use Kind::{Flag, Inline, List, Number, Object, Text, Texts};

/// `runtime.Unknown`: the type of an object, and the object.
const BODY: Fields = &[
    (1, "", Inline(&[(1, "apiVersion", Text), (2, "kind", Text)])),
    (2, "", Inline(JOB)),
];
const JOB: Fields = &[
    (1, "metadata", Object(METADATA)),
    (2, "spec", Object(SPEC)),
    (3, "status", Object(&[])),
];
const METADATA: Fields = &[
    (1, "name", Text),
    (3, "namespace", Text),
    (11, "labels", Texts),
    (12, "annotations", Texts),
];
const SPEC: Fields = &[
    (6, "template", Object(TEMPLATE)),
    (7, "backoffLimit", Number),
    (8, "ttlSecondsAfterFinished", Number),
];
const TEMPLATE: Fields = &[(1, "metadata", Object(METADATA)), (2, "spec", Object(POD))];
const POD: Fields = &[
    (
        1,
        "volumes",
        List(&[
            (1, "name", Text),
            (
                2,
                "",
                Inline(&[(6, "secret", Object(&[(1, "secretName", Text)]))]),
            ),
        ]),
    ),
    (2, "containers", List(CONTAINER)),
    (3, "restartPolicy", Text),
    (8, "serviceAccountName", Text),
];
const CONTAINER: Fields = &[
    (1, "name", Text),
    (2, "image", Text),
    (7, "env", List(&[(1, "name", Text), (2, "value", Text)])),
    (
        9,
        "volumeMounts",
        List(&[
            (1, "name", Text),
            (2, "readOnly", Flag),
            (3, "mountPath", Text),
        ]),
    ),
];

/// The prefix of Kubernetes protobuf messages.
pub const MAGIC: &[u8] = b"k8s\0";

/// Decodes the Job in a request body that starts with [`MAGIC`].
pub fn read(body: &[u8]) -> Value {
    object(&body[MAGIC.len()..], BODY).into()
}

fn object(mut bytes: &[u8], fields: Fields) -> Map<String, Value> {
    let mut decoded = Map::new();
    while !bytes.is_empty() {
        let (number, wire_type) = decode_key(&mut bytes).unwrap();
        // A number, or the length of a string or message.
        let value = decode_varint(&mut bytes).unwrap();
        let mut content: &[u8] = &[];
        if wire_type == WireType::LengthDelimited {
            (content, bytes) = bytes.split_at(usize::try_from(value).unwrap());
        }
        // Empty fields are encoded too; skip them.
        if value == 0 {
            continue;
        }
        let (_, name, kind) = fields
            .iter()
            .find(|(field_number, ..)| *field_number == number)
            .unwrap_or_else(|| {
                panic!("unknown Job field {number}; fields decoded so far: {decoded:?}")
            });
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
        let value = match kind {
            Text => json!(text(content)),
            Number => json!(value),
            Flag => json!(true),
            Object(fields) => object(content, fields).into(),
            Inline(fields) => {
                decoded.append(&mut object(content, fields));
                continue;
            }
            List(fields) => {
                let mut list = decoded.remove(*name).unwrap_or_else(|| json!([]));
                list.as_array_mut()
                    .unwrap()
                    .push(object(content, fields).into());
                list
            }
            Texts => {
                let mut texts = decoded.remove(*name).unwrap_or_else(|| json!({}));
                let mut entry = object(content, &[(1, "key", Text), (2, "value", Text)]);
                texts[entry["key"].as_str().unwrap()] = entry["value"].take();
                texts
            }
        };
        decoded.insert((*name).to_owned(), value);
    }
    decoded
}
