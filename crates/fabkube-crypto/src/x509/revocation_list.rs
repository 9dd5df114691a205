//! Reads a revocation list (CRL) as Fabric does, with Go's `x509.ParseCRL`.

use super::canonical::{FIELD_TAGS, is_canonical, unsigned_bytes};
use super::certificate::signature::{Signature, SignatureStatus};
use super::certificate::{Certificate, extensions};
use super::der::{self, INTEGER, SEQUENCE};
use super::name::Name;
use fabric_proto::pem;
use x509_parser::asn1_rs::FromDer;
use x509_parser::oid_registry::OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER;
use x509_parser::revocation_list::CertificateRevocationList;

const EXTENSIONS: u8 = 0xa0;

/// A parsed certificate revocation list (CRL).
pub(crate) struct RevocationList {
    /// The distinguished name of the list's issuer, as text.
    pub issuer: String,
    pub authority_key_id: Vec<u8>,
    /// The serial numbers of the revoked certificates, without leading zeros.
    pub serials: Vec<Vec<u8>>,
    signature: Signature,
}

impl RevocationList {
    /// The first list of a file. Fails with the reason why Fabric would refuse the MSP, or all its
    /// members.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, &'static str> {
        let blocks = pem::read(bytes).unwrap_or_default();
        // Fabric reads PEM only at the very start of the file, and anything else as DER.
        let der = match blocks.first() {
            Some(block) if block.range.start == 0 && block.label == "X509 CRL" => {
                block.der.as_slice()
            }
            _ => bytes,
        };
        let crl = Self::from_der(der)
            .ok_or("is damaged, or does not begin with `-----BEGIN X509 CRL-----`")?;
        if crl.authority_key_id.is_empty() {
            return Err("has no authority key identifier");
        }
        Ok(crl)
    }

    fn from_der(bytes: &[u8]) -> Option<Self> {
        if !is_canonical(bytes, FIELD_TAGS) {
            return None;
        }
        let (_, crl) = CertificateRevocationList::from_der(bytes).ok()?;
        let body = &crl.tbs_cert_list;
        if !has_valid_tags(body.as_ref()) {
            return None;
        }

        let extensions_by_oid = body.extensions_map().ok()?;
        let authority_key_id = match extensions_by_oid.get(&OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER) {
            Some(extension) if !extensions::is_valid(extension) => return None,
            Some(extension) => extensions::key_id(extension).unwrap_or_default(),
            None => Vec::new(),
        };
        let serials = crl
            .iter_revoked_certificates()
            .map(|entry| unsigned_bytes(entry.raw_serial()).map(<[u8]>::to_vec));
        Some(Self {
            issuer: Name::read(crl.issuer())?.text,
            authority_key_id,
            serials: serials.collect::<Option<_>>()?,
            signature: Signature::parse(bytes)?,
        })
    }

    /// Whether this CA has issued the list, by key identifier and signature.
    pub(crate) fn verify_issuer(&self, authority: &Certificate) -> SignatureStatus {
        if authority.subject_key_id.as_ref() != Some(&self.authority_key_id) {
            return SignatureStatus::Invalid;
        }
        self.signature.verify(authority)
    }
}

/// Checks the tags in the signed part of a list, where x509-parser ignores wrong ones.
fn has_valid_tags(body: &[u8]) -> bool {
    let fields = der::children(body).unwrap_or_default();
    // The first two sequences are the algorithm and the issuer.
    let entry_list = fields
        .iter()
        .filter(|field| field.starts_with(&[SEQUENCE]))
        .nth(2);
    let entries = entry_list
        .and_then(|list| der::children(list))
        .unwrap_or_default();

    has_valid_extensions_field(&fields) && entries.into_iter().all(is_valid_entry)
}

/// Whether the fields end with a valid list of extensions, or have no extensions.
fn has_valid_extensions_field(fields: &[&[u8]]) -> bool {
    let tag_of = |field: &[u8]| field[0];
    // The first field is the version or the algorithm.
    if let [first, .., last] = *fields
        && matches!(tag_of(first), INTEGER | SEQUENCE)
        && tag_of(last) == EXTENSIONS
    {
        return der::content(last).is_some_and(extensions::is_list);
    }
    !fields
        .iter()
        .any(|field| FIELD_TAGS.contains(&tag_of(field)))
}

/// Whether an entry of a list has a serial number, a date, and at most a valid list of extensions.
fn is_valid_entry(entry: &[u8]) -> bool {
    match der::children(entry).unwrap_or_default()[..] {
        [[INTEGER, ..], _] => true,
        [[INTEGER, ..], _, list @ [SEQUENCE, ..]] => extensions::is_list(list),
        _ => false,
    }
}
