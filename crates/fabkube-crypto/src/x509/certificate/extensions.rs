//! Checks and reads the extensions of a certificate (Go's `crypto/x509`, `processExtensions`).
//! Those that fabkube does not use are checked too, because Go refuses a certificate if one is
//! damaged.

use super::{Attributes, CertificateFields, ExtendedUsage};
use crate::x509::canonical::{
    is_canonical, is_canonical_element, is_canonical_policy_list, is_list_of,
};
use crate::x509::der::{
    self, BOOLEAN, CONSTRUCTED_0, CONSTRUCTED_1, CONSTRUCTED_2, OCTET_STRING, OID, PRIMITIVE_0,
    PRIMITIVE_1,
};
use std::collections::BTreeSet;
use std::net::IpAddr;
use x509_parser::extensions::{GeneralName, NameConstraints, ParsedExtension, X509Extension};
use x509_parser::oid_registry::{
    OID_PKIX_AUTHORITY_INFO_ACCESS, OID_X509_EXT_PRIVATE_KEY_USAGE_PERIOD,
};

/// The tags of a GeneralName (RFC 5280).
const NAME_TAGS: &[u8] = &[0xa0, 0x81, 0x82, 0xa3, 0xa4, 0xa5, 0x86, 0x87, 0x88];

/// Whether each entry of a list is an extension, without extra fields.
pub(crate) fn is_list(list: &[u8]) -> bool {
    is_list_of(list, |tags| {
        matches!(tags, [OID, OCTET_STRING] | [OID, BOOLEAN, OCTET_STRING])
    })
}

/// Whether Go accepts an extension, and reads it as x509-parser does. Each kind may have only the
/// context-specific tags that RFC 5280 gives it.
pub(crate) fn is_valid(extension: &X509Extension<'_>) -> bool {
    let value = extension.value;
    let is_canonical_untagged = || is_canonical(value, &[]);
    let is_canonical_with_name_tags_and =
        |tags: &[u8]| is_canonical(value, &[NAME_TAGS, tags].concat());

    match extension.parsed_extension() {
        ParsedExtension::ParseError { .. } => !extension.critical && !is_standard(extension),
        ParsedExtension::BasicConstraints(_) | ParsedExtension::InhibitAnyPolicy(_) => {
            is_canonical_untagged()
        }
        ParsedExtension::ExtendedKeyUsage(_) => {
            is_canonical_untagged() && der::child_tags(value).iter().all(|tag| *tag == OID)
        }
        ParsedExtension::PolicyMappings(_) => {
            is_canonical_policy_list(value) && is_list_of(value, |tags| matches!(tags, [OID, OID]))
        }
        ParsedExtension::PolicyConstraints(_) => {
            const REQUIRE_EXPLICIT_POLICY: u8 = PRIMITIVE_0;
            const INHIBIT_POLICY_MAPPING: u8 = PRIMITIVE_1;
            is_canonical(value, &[REQUIRE_EXPLICIT_POLICY, INHIBIT_POLICY_MAPPING])
        }
        // With no usage bit set, Go allows every usage and OpenSSL none, so require one.
        ParsedExtension::KeyUsage(usage) => {
            const DEFINED_BITS: u16 = 0b1_1111_1111;
            let has_defined_bit = usage.flags & DEFINED_BITS != 0;
            is_canonical_untagged() && has_defined_bit
        }
        ParsedExtension::CertificatePolicies(policies) => {
            let distinct_ids: BTreeSet<_> = policies
                .iter()
                .map(|policy| policy.policy_id.as_bytes())
                .collect();
            let has_duplicate = distinct_ids.len() < policies.len();
            is_canonical_policy_list(value)
                && is_list_of(value, |tags| tags.starts_with(&[OID]))
                && !has_duplicate
        }
        ParsedExtension::SubjectAlternativeName(names) => {
            are_canonical_names(value) && names.general_names.iter().all(is_valid_name)
        }
        ParsedExtension::NameConstraints(constraints) => {
            const MINIMUM_DISTANCE: u8 = PRIMITIVE_0;
            const EXCLUDED_SUBTREES: u8 = CONSTRUCTED_1;
            is_canonical_with_name_tags_and(&[MINIMUM_DISTANCE, EXCLUDED_SUBTREES])
                && are_valid_constraints(constraints, value)
        }
        ParsedExtension::CRLDistributionPoints(_) => {
            const RELATIVE_NAME: u8 = CONSTRUCTED_1;
            const CRL_ISSUER: u8 = CONSTRUCTED_2;
            let points = der::children(value).unwrap_or_default();
            is_canonical_with_name_tags_and(&[RELATIVE_NAME, CRL_ISSUER])
                && points.into_iter().all(is_valid_distribution_point)
        }
        // Go fails to parse or to trust a certificate with any other critical extension.
        _ if extension.critical => false,
        ParsedExtension::SubjectKeyIdentifier(_) => is_canonical_untagged(),
        // The key identifier must be a primitive `[0]`, which x509-parser does not check.
        ParsedExtension::AuthorityKeyIdentifier(_) => {
            const KEY_IDENTIFIER: u8 = PRIMITIVE_0;
            const CONSTRUCTED_KEY_IDENTIFIER: u8 = CONSTRUCTED_0;
            const CERT_ISSUER: u8 = CONSTRUCTED_1;
            is_canonical_with_name_tags_and(&[KEY_IDENTIFIER, CERT_ISSUER])
                && !der::child_tags(value).contains(&CONSTRUCTED_KEY_IDENTIFIER)
        }
        ParsedExtension::AuthorityInfoAccess(_) => {
            is_canonical(value, NAME_TAGS) && is_list_of(value, |tags| matches!(tags, [OID, _]))
        }
        _ => true,
    }
}

/// Whether Go may read an extension: those below 2.5.29, and the access to the authority.
fn is_standard(extension: &X509Extension<'_>) -> bool {
    extension.oid.as_bytes().starts_with(&[0x55, 0x1d])
        || extension.oid == OID_PKIX_AUTHORITY_INFO_ACCESS
}

/// Whether a list of GeneralNames is canonical. The content of an otherName is not checked: Go
/// ignores it, and that of Kerberos has tags of its own.
fn are_canonical_names(list: &[u8]) -> bool {
    let is_canonical_name = |name: &[u8]| match name {
        [CONSTRUCTED_0, ..] => is_canonical_element(name, NAME_TAGS),
        _ => is_canonical(name, NAME_TAGS),
    };
    is_canonical_element(list, &[])
        && der::children(list).is_some_and(|names| names.into_iter().all(is_canonical_name))
}

/// Fills the fields that a valid extension defines; `None` if fabkube cannot read it.
pub(super) fn read_into(
    extension: &X509Extension<'_>,
    fields: &mut CertificateFields,
) -> Option<()> {
    let value = extension.value;
    match extension.parsed_extension() {
        ParsedExtension::KeyUsage(usage) => fields.may_sign_certificates = usage.key_cert_sign(),
        ParsedExtension::ExtendedKeyUsage(usage) => {
            let is_empty_list = der::child_tags(value).is_empty();
            let allows_any_usage = usage.any || is_empty_list;
            fields.extended_usage = Some(ExtendedUsage {
                has_server_auth: allows_any_usage || usage.server_auth,
                has_client_auth: allows_any_usage || usage.client_auth,
            });
        }
        ParsedExtension::SubjectAlternativeName(names) => {
            for name in &names.general_names {
                match *name {
                    GeneralName::DNSName(host) => fields.dns_names.push(host.to_owned()),
                    GeneralName::IPAddress(bytes) => fields.ip_addresses.push(ip_address(bytes)?),
                    _ => {}
                }
            }
        }
        ParsedExtension::SubjectKeyIdentifier(_) => fields.subject_key_id = key_id(extension),
        ParsedExtension::AuthorityKeyIdentifier(_) => fields.authority_key_id = key_id(extension),
        // fabkube marks the certificates that it renews with this extension.
        _ if extension.oid == OID_X509_EXT_PRIVATE_KEY_USAGE_PERIOD => {
            const NOT_BEFORE_TAG: u8 = PRIMITIVE_0;
            fields.is_renewal = der::child_tags(value) == [NOT_BEFORE_TAG];
        }
        _ if has_attributes_oid(extension) => {
            // Require a JSON object, as Go does; serde would also accept an array.
            if !value.starts_with(b"{") {
                return None;
            }
            fields.attributes = serde_json::from_slice::<Attributes>(value).ok()?.attrs;
        }
        _ => {}
    }
    Some(())
}

fn has_attributes_oid(extension: &X509Extension<'_>) -> bool {
    extension
        .oid
        .iter()
        .is_some_and(|oid| oid.eq(Attributes::OID))
}

/// The identifier of the subject's or the authority's key, unless it is missing or empty.
pub(crate) fn key_id(extension: &X509Extension<'_>) -> Option<Vec<u8>> {
    let id = match extension.parsed_extension() {
        ParsedExtension::SubjectKeyIdentifier(id) => id.0,
        ParsedExtension::AuthorityKeyIdentifier(authority) => authority.key_identifier.as_ref()?.0,
        _ => return None,
    };
    (!id.is_empty()).then(|| id.to_vec())
}

/// Whether a CRL distribution point has no name, or a full one, as Go requires. Both the name and
/// its full form have the tag `[0]`.
fn is_valid_distribution_point(point: &[u8]) -> bool {
    match der::content(point) {
        Some(name @ [CONSTRUCTED_0, ..]) => der::child_tags(name) == [CONSTRUCTED_0],
        _ => true,
    }
}

fn is_valid_name(name: &GeneralName<'_>) -> bool {
    match *name {
        GeneralName::DNSName(text) | GeneralName::RFC822Name(text) => text.is_ascii(),
        GeneralName::URI(uri) => is_valid_uri(uri),
        GeneralName::Invalid(..) => false,
        _ => true,
    }
}

/// Whether a URI has one of the usual forms among those that Go's `url.Parse` accepts.
fn is_valid_uri(uri: &str) -> bool {
    let Some((scheme, after_scheme)) = uri.split_once(':') else {
        return false;
    };

    let is_valid_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && has_only_alphanumerics_and(scheme, "+-.");
    let authority = after_scheme
        .strip_prefix("//")
        .and_then(|rest| rest.split(['/', '?', '#']).next());
    is_valid_scheme
        && authority.is_none_or(is_valid_uri_authority)
        && after_scheme.bytes().all(|byte| byte.is_ascii_graphic())
        && has_valid_percent_escapes(after_scheme)
}

fn is_valid_uri_authority(authority: &str) -> bool {
    match authority.split_once(':') {
        Some((host, port)) => {
            is_dotted_name(host) && port.bytes().all(|byte| byte.is_ascii_digit())
        }
        None => authority.is_empty() || is_dotted_name(authority),
    }
}

fn has_valid_percent_escapes(text: &str) -> bool {
    text.split('%').skip(1).all(|after_percent| {
        after_percent
            .get(..2)
            .is_some_and(|hex_digits| hex::decode(hex_digits).is_ok())
    })
}

fn are_valid_constraints(constraints: &NameConstraints<'_>, raw_constraints: &[u8]) -> bool {
    const PERMITTED: u8 = CONSTRUCTED_0;
    const EXCLUDED: u8 = CONSTRUCTED_1;

    let permitted = &constraints.permitted_subtrees;
    let excluded = &constraints.excluded_subtrees;
    let parsed_tags: &[u8] = match (permitted, excluded) {
        (Some(_), Some(_)) => &[PERMITTED, EXCLUDED],
        (Some(_), None) => &[PERMITTED],
        (None, Some(_)) => &[EXCLUDED],
        (None, None) => return false,
    };
    // x509-parser silently drops a malformed list, so check that it has parsed them all.
    if der::child_tags(raw_constraints) != parsed_tags {
        return false;
    }

    permitted
        .iter()
        .chain(excluded)
        .flatten()
        .all(|subtree| is_valid_constraint(&subtree.base))
}

fn is_valid_constraint(name: &GeneralName<'_>) -> bool {
    match *name {
        GeneralName::DNSName(domain) => is_domain(domain),
        GeneralName::RFC822Name(mailbox_or_domain) => match mailbox_or_domain.split_once('@') {
            Some((user, domain)) => is_dotted_name(user) && is_dotted_name(domain),
            None => is_domain(mailbox_or_domain),
        },
        GeneralName::URI(domain) => is_domain(domain) && domain.parse::<IpAddr>().is_err(),
        GeneralName::IPAddress(address_and_mask) => {
            let (address, mask) = address_and_mask.split_at(address_and_mask.len() / 2);
            address.len() == mask.len() && ip_address(address).is_some() && is_netmask(mask)
        }
        GeneralName::Invalid(..) => false,
        _ => true,
    }
}

/// Whether all ones come before all zeros.
fn is_netmask(bytes: &[u8]) -> bool {
    let mut rest = bytes.iter().skip_while(|byte| **byte == 0xff);
    rest.next()
        .is_none_or(|byte| byte.leading_ones() == byte.count_ones())
        && rest.all(|byte| *byte == 0)
}

fn ip_address(octets: &[u8]) -> Option<IpAddr> {
    match <[u8; 4]>::try_from(octets) {
        Ok(v4) => Some(v4.into()),
        Err(_) => <[u8; 16]>::try_from(octets).ok().map(IpAddr::from),
    }
}

/// Whether a constraint is a domain. It may be empty, or start with a dot.
fn is_domain(text: &str) -> bool {
    text.is_empty() || is_dotted_name(text.strip_prefix('.').unwrap_or(text))
}

/// Whether a text consists of words with single dots between them.
fn is_dotted_name(text: &str) -> bool {
    text.split('.')
        .all(|word| !word.is_empty() && has_only_alphanumerics_and(word, "-_*+"))
}

/// Whether a text has only letters, digits and these signs.
fn has_only_alphanumerics_and(text: &str, signs: &str) -> bool {
    text.chars()
        .all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
}
