//! Reads the name of a subject or an issuer (Go's `crypto/x509`, `parseName`).

use super::der::{self, SEQUENCE, SET};
use std::borrow::Cow;
use std::fmt;

/// A distinguished name. It prints as `C=US, OU=client + OU=sales, CN=alice`.
pub(crate) struct Name<'a>(Vec<Vec<Attribute<'a>>>);

struct Attribute<'a> {
    /// `CN`, or an object identifier.
    kind: Cow<'static, str>,
    value: Cow<'a, str>,
}

impl<'a> Name<'a> {
    /// `None` if it is invalid.
    pub(crate) fn parse(element: &'a [u8]) -> Option<Self> {
        let mut sets = Vec::new();
        for set in der::list(element, SEQUENCE)? {
            let attributes = der::list(set, SET)?.into_iter().map(attribute);
            sets.push(attributes.collect::<Option<Vec<_>>>()?);
        }
        Some(Self(sets))
    }

    /// The values of one kind, such as `OU`, in order.
    pub(crate) fn all(&self, kind: &str) -> Vec<String> {
        let found = self.0.iter().flatten().filter(|one| one.kind == kind);
        found.map(|one| one.value.to_string()).collect()
    }
}

impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = "";
        for set in &self.0 {
            for Attribute { kind, value } in set {
                write!(f, "{separator}{kind}={value}")?;
                separator = " + ";
            }
            separator = ", ";
        }
        Ok(())
    }
}

fn attribute(element: &[u8]) -> Option<Attribute<'_>> {
    let [oid, value] = der::exactly(element)?;
    let kind = match der::oid(oid)?.as_slice() {
        [2, 5, 4, 3] => "CN".into(),
        [2, 5, 4, 5] => "serialNumber".into(),
        [2, 5, 4, 6] => "C".into(),
        [2, 5, 4, 7] => "L".into(),
        [2, 5, 4, 8] => "ST".into(),
        [2, 5, 4, 9] => "streetAddress".into(),
        [2, 5, 4, 10] => "O".into(),
        [2, 5, 4, 11] => "OU".into(),
        [2, 5, 4, 17] => "postalCode".into(),
        [0, 9, 2342, 19_200_300, 100, 1, 25] => "DC".into(),
        [1, 2, 840, 113_549, 1, 9, 1] => "Email".into(),
        other => der::dotted(other).into(),
    };
    Some(Attribute {
        kind,
        value: text(value)?,
    })
}

fn text(element: &[u8]) -> Option<Cow<'_, str>> {
    const UTF8: u8 = 12;
    const NUMERIC: u8 = 18;
    const PRINTABLE: u8 = 19;
    const TELETEX: u8 = 20;
    const ASCII: u8 = 22;
    const UCS2: u8 = 30;

    let bytes = der::content(element)?;
    let is_valid = match *element.first()? {
        UTF8 => true,
        NUMERIC => bytes.iter().all(|byte| b"0123456789 ".contains(byte)),
        PRINTABLE => bytes
            .iter()
            .all(|byte| byte.is_ascii_alphanumeric() || b" &'()*+,-./:=?".contains(byte)),
        TELETEX => return Some(bytes.iter().copied().map(char::from).collect()),
        ASCII => bytes.is_ascii(),
        UCS2 => return bytes.chunks(2).map(wide_character).collect(),
        _ => false,
    };
    is_valid.then_some(str::from_utf8(bytes).ok()?.into())
}

fn wide_character(pair: &[u8]) -> Option<char> {
    match u16::from_be_bytes(pair.try_into().ok()?) {
        0 | 0xfdd0..=0xfdef | 0xfffe.. => None,
        code => char::from_u32(code.into()),
    }
}
