//! Reads the extensions of a certificate (Go's `crypto/x509`, `processExtensions`). Those that
//! fabkube does not use are checked too, because Go refuses a certificate if one is damaged.
//! Functions return `None` to refuse.

use super::{Attributes, ExtendedUsage, Fields};
use crate::crypto::x509::der::{self, BIT_STRING, BOOLEAN, INTEGER, OCTET_STRING, SEQUENCE};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The kinds of a GeneralName (RFC 5280).
const EMAIL: u8 = 0x81;
const DNS: u8 = 0x82;
const URI: u8 = 0x86;
const IP: u8 = 0x87;

/// An extension of a certificate or a revocation list.
pub(crate) struct Extension<'a> {
    pub oid: Vec<u64>,
    is_critical: bool,
    pub value: &'a [u8],
}

/// A list of extensions without duplicates.
pub(crate) fn list(element: &[u8]) -> Option<Vec<Extension<'_>>> {
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    for extension in der::list(element, SEQUENCE)? {
        let (oid, is_critical, value) = match der::list(extension, SEQUENCE)?[..] {
            [oid, value] => (oid, false, value),
            [oid, flag, value] => (oid, der::boolean(flag)?, value),
            _ => return None,
        };
        seen.insert(oid).then_some(())?;
        all.push(Extension {
            oid: der::oid(oid)?,
            is_critical,
            value: der::value(value, OCTET_STRING)?,
        });
    }
    Some(all)
}

impl Extension<'_> {
    /// Fills the fields that it defines.
    pub(super) fn apply(&self, fields: &mut Fields) -> Option<()> {
        let value = self.value;
        match self.oid.as_slice() {
            [2, 5, 29, 15] => fields.signs_certificates = signs_certificates(value)?,
            [2, 5, 29, 17] => alternative_names(value, fields)?,
            [2, 5, 29, 19] => fields.is_ca = is_ca(value)?,
            [2, 5, 29, 30] => check_name_constraints(value)?,
            [2, 5, 29, 31] => check_distribution_points(value)?,
            [2, 5, 29, 32] => check_policies(value)?,
            [2, 5, 29, 33] => check_policy_mappings(value)?,
            [2, 5, 29, 36] => check_policy_constraints(value)?,
            [2, 5, 29, 37] => fields.extended_usage = Some(extended_usage(value)?),
            // This is `inhibitAnyPolicy`.
            [2, 5, 29, 54] => der::small(value, INTEGER).map(drop)?,
            // If any other is critical, Go either cannot parse the certificate, or never trusts it.
            _ if self.is_critical => return None,
            [2, 5, 29, 14] => fields.subject_key_id = key_id(der::value(value, OCTET_STRING)?),
            // See `reissue::renewal_mark`.
            [2, 5, 29, 16] => {
                fields.is_renewal = matches!(der::exactly::<1>(value), Some([[0x80, ..]]));
            }
            [2, 5, 29, 35] => fields.authority_key_id = key_id(authority_key_id(value)?),
            [1, 3, 6, 1, 5, 5, 7, 1, 1] => check_authority_access(value)?,
            oid if oid == Attributes::OID => {
                // Unlike Go, serde also reads a struct from an array.
                value.starts_with(b"{").then_some(())?;
                fields.attributes = serde_json::from_slice::<Attributes>(value).ok()?.attrs;
            }
            _ => {}
        }
        Some(())
    }
}

fn key_id(bytes: &[u8]) -> Option<Vec<u8>> {
    (!bytes.is_empty()).then(|| bytes.to_vec())
}

/// The identifier is empty if the extension names its CA in another way.
pub(crate) fn authority_key_id(value: &[u8]) -> Option<&[u8]> {
    let parts = der::list(value, SEQUENCE)?;
    let id = parts.first().and_then(|first| der::value(first, 0x80));
    Some(id.unwrap_or_default())
}

fn signs_certificates(key_usage: &[u8]) -> Option<bool> {
    const KEY_CERT_SIGN: u8 = 0x04;

    let (&unused, bits) = der::value(key_usage, BIT_STRING)?.split_first()?;
    // Go reads an empty usage as no limit, and OpenSSL as the opposite.
    let first = bits.first().filter(|first| **first != 0)?;
    let is_valid = unused < 8 && bits.last()?.trailing_zeros() >= u32::from(unused);
    is_valid.then_some(first & KEY_CERT_SIGN != 0)
}

fn is_ca(basic_constraints: &[u8]) -> Option<bool> {
    let parts = der::list(basic_constraints, SEQUENCE)?;
    let mut rest = parts.as_slice();
    let is_ca = der::optional(&mut rest, BOOLEAN).map_or(Some(false), der::boolean)?;
    if let Some(path_length) = der::optional(&mut rest, INTEGER) {
        der::small(path_length, INTEGER)?;
    }
    rest.is_empty().then_some(is_ca)
}

fn extended_usage(value: &[u8]) -> Option<ExtendedUsage> {
    let usages = der::list(value, SEQUENCE)?.into_iter().map(der::oid);
    let usages = usages.collect::<Option<Vec<_>>>()?;
    let has = |oid: &[u64]| usages.iter().any(|usage| usage.as_slice() == oid);
    let is_any = usages.is_empty() || has(&[2, 5, 29, 37, 0]);
    Some(ExtendedUsage {
        server: is_any || has(&[1, 3, 6, 1, 5, 5, 7, 3, 1]),
        client: is_any || has(&[1, 3, 6, 1, 5, 5, 7, 3, 2]),
    })
}

fn alternative_names(value: &[u8], fields: &mut Fields) -> Option<()> {
    for name in der::list(value, SEQUENCE)? {
        let bytes = der::content(name)?;
        match *name.first()? {
            EMAIL => ascii(bytes).map(drop)?,
            DNS => fields.dns_names.push(ascii(bytes)?.to_owned()),
            URI => check_uri(ascii(bytes)?)?,
            IP => fields.ip_addresses.push(ip_address(bytes)?),
            // Go before 1.17 ignores the class of a tag, and would read one of the kinds above.
            tag if [EMAIL, DNS, URI, IP].contains(&((tag & 0x1f) | 0x80)) => return None,
            _ => {}
        }
    }
    Some(())
}

fn ascii(bytes: &[u8]) -> Option<&str> {
    str::from_utf8(bytes).ok().filter(|text| text.is_ascii())
}

fn ip_address(octets: &[u8]) -> Option<IpAddr> {
    match <[u8; 4]>::try_from(octets) {
        Ok(v4) => Some(v4.into()),
        Err(_) => <[u8; 16]>::try_from(octets).ok().map(IpAddr::from),
    }
}

/// Whether a text has only letters, digits and these signs.
fn consists_of(text: &str, signs: &str) -> bool {
    text.chars()
        .all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
}

/// Whether a text consists of words with single dots between them.
fn is_dotted(text: &str) -> bool {
    text.split('.')
        .all(|word| !word.is_empty() && consists_of(word, "-_*+"))
}

/// Accepts the usual ones among those that Go's `url.Parse` accepts.
fn check_uri(uri: &str) -> Option<()> {
    let (scheme, rest) = uri.split_once(':')?;
    if let Some(rest) = rest.strip_prefix("//") {
        let address = rest.split(['/', '?', '#']).next()?;
        let (host, port) = address.split_once(':').unwrap_or((address, ""));
        let is_valid = is_dotted(host) && port.bytes().all(|byte| byte.is_ascii_digit());
        (address.is_empty() || is_valid).then_some(())?;
    }
    for escape in rest.split('%').skip(1) {
        hex::decode(escape.get(..2)?).ok()?;
    }
    let is_valid = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && consists_of(scheme, "+-.")
        && rest.bytes().all(|byte| byte.is_ascii_graphic());
    is_valid.then_some(())
}

fn check_name_constraints(value: &[u8]) -> Option<()> {
    let parts = der::list(value, SEQUENCE)?;
    let mut rest = parts.as_slice();
    let mut subtrees = Vec::new();
    // The permitted names come before the excluded ones.
    for tag in [0xa0, 0xa1] {
        if let Some(list) = der::optional(&mut rest, tag) {
            subtrees.extend(der::children(list)?);
        }
    }
    for subtree in &subtrees {
        check_constraint(der::list(subtree, SEQUENCE)?.first()?)?;
    }
    (rest.is_empty() && !subtrees.is_empty()).then_some(())
}

fn check_constraint(name: &[u8]) -> Option<()> {
    let is_domain =
        |text: &str| text.is_empty() || is_dotted(text.strip_prefix('.').unwrap_or(text));
    let bytes = der::content(name)?;
    let is_valid = match *name.first()? {
        EMAIL => match ascii(bytes)?.split_once('@') {
            Some((user, domain)) => is_dotted(user) && is_dotted(domain),
            None => is_domain(ascii(bytes)?),
        },
        DNS => is_domain(ascii(bytes)?),
        URI => is_domain(ascii(bytes)?) && ascii(bytes)?.parse::<IpAddr>().is_err(),
        IP => {
            let (address, mask) = bytes.split_at(bytes.len() / 2);
            ip_address(address)?;
            let mask = match ip_address(mask)? {
                IpAddr::V4(mask) => u128::from(mask.to_bits()) << 96,
                IpAddr::V6(mask) => mask.to_bits(),
            };
            mask.leading_ones() == mask.count_ones()
        }
        _ => true,
    };
    is_valid.then_some(())
}

fn check_distribution_points(value: &[u8]) -> Option<()> {
    for point in der::list(value, SEQUENCE)? {
        let parts = der::list(point, SEQUENCE)?;
        if let Some(name) = parts.first().and_then(|first| der::value(first, 0xa0)) {
            der::list(name, 0xa0)?;
        }
    }
    Some(())
}

fn check_policies(value: &[u8]) -> Option<()> {
    let mut seen = BTreeSet::new();
    for policy in der::list(value, SEQUENCE)? {
        let oid = der::oid_of_any_size(der::list(policy, SEQUENCE)?.first()?)?;
        seen.insert(oid).then_some(())?;
    }
    Some(())
}

fn check_policy_mappings(value: &[u8]) -> Option<()> {
    for mapping in der::list(value, SEQUENCE)? {
        for policy in der::exactly::<2>(mapping)? {
            der::oid_of_any_size(policy)?;
        }
    }
    Some(())
}

fn check_policy_constraints(value: &[u8]) -> Option<()> {
    for limit in der::list(value, SEQUENCE)? {
        der::small(limit, *limit.first()?)?;
    }
    Some(())
}

fn check_authority_access(value: &[u8]) -> Option<()> {
    for access in der::list(value, SEQUENCE)? {
        let [method, _location] = der::exactly(access)?;
        der::oid(method)?;
    }
    Some(())
}
