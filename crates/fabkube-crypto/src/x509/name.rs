//! The name of a subject or an issuer, as Go reads it (`crypto/x509`, `parseName`).

use super::canonical::is_list_of;
use super::der::{self, OID};
use x509_parser::asn1_rs::{Any, Tag};
use x509_parser::objects::{oid_registry, oid2abbrev};
use x509_parser::oid_registry::{OID_X509_COMMON_NAME, OID_X509_ORGANIZATIONAL_UNIT};
use x509_parser::x509::X509Name;

/// A distinguished name.
#[derive(Default)]
pub(crate) struct Name {
    /// The whole name as text: `C=US, OU=client + OU=sales, CN=alice`.
    pub text: String,
    /// The last CN, which is the one that Go takes.
    pub common_name: String,
    /// The OUs, in order.
    pub organizational_units: Vec<String>,
}

impl Name {
    /// Reads a distinguished name; `None` if it is damaged, or has a string that Go refuses.
    pub(crate) fn read(name: &X509Name<'_>) -> Option<Self> {
        // Check the raw DER, because x509-parser silently stops at a malformed attribute.
        let raw_rdns = der::children(name.as_raw())?;
        let has_only_oid_value_pairs =
            |rdn: &&[u8]| is_list_of(rdn, |tags| matches!(tags, [OID, _]));
        let were_all_rdns_parsed = raw_rdns.len() == name.iter().count();
        if !were_all_rdns_parsed || !raw_rdns.iter().all(has_only_oid_value_pairs) {
            return None;
        }

        let mut parsed_name = Self::default();
        let mut rdn_texts = Vec::new();
        for rdn in name.iter() {
            let mut attribute_texts = Vec::new();
            for attribute in rdn.iter() {
                let oid = attribute.attr_type();
                let value = decode_string(attribute.attr_value())?;
                let type_name =
                    oid2abbrev(oid, oid_registry()).map_or_else(|_| oid.to_string(), str::to_owned);
                attribute_texts.push(format!("{type_name}={value}"));
                if *oid == OID_X509_COMMON_NAME {
                    parsed_name.common_name = value;
                } else if *oid == OID_X509_ORGANIZATIONAL_UNIT {
                    parsed_name.organizational_units.push(value);
                }
            }
            rdn_texts.push(attribute_texts.join(" + "));
        }
        parsed_name.text = rdn_texts.join(", ");
        Some(parsed_name)
    }
}

/// Decodes the value of an attribute; `None` if Go does not know the type of the string, or the
/// type does not allow its characters.
fn decode_string(value: &Any<'_>) -> Option<String> {
    let bytes = value.data;
    let is_numeric = |byte: &u8| byte.is_ascii_digit() || *byte == b' ';
    let is_printable = |byte: &u8| byte.is_ascii_alphanumeric() || b" &'()*+,-./:=?".contains(byte);
    let decode_utf8 = || str::from_utf8(bytes).ok().map(str::to_owned);
    let decode_latin1 = || bytes.iter().copied().map(char::from).collect::<String>();

    match value.tag() {
        Tag::Utf8String => decode_utf8(),
        Tag::Ia5String if bytes.is_ascii() => decode_utf8(),
        Tag::NumericString if bytes.iter().all(is_numeric) => decode_utf8(),
        Tag::PrintableString if bytes.iter().all(is_printable) => decode_utf8(),
        Tag::TeletexString => Some(decode_latin1()),
        Tag::BmpString => bytes.chunks(2).map(decode_bmp_char).collect(),
        _ => None,
    }
}

fn decode_bmp_char(pair: &[u8]) -> Option<char> {
    match u16::from_be_bytes(pair.try_into().ok()?) {
        0 | 0xfdd0..=0xfdef | 0xfffe.. => None,
        code => char::from_u32(code.into()),
    }
}
