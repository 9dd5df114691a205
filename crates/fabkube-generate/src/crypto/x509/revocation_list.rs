//! Reads a revocation list (CRL) as Fabric does, with Go's `x509.ParseCRL`.

use super::certificate::signature::{Signature, Signed};
use super::certificate::{Certificate, extensions};
use super::der::{self, GENERALIZED_TIME, INTEGER, SEQUENCE, UTC_TIME};
use super::name::Name;
use fabric_proto::pem;

const EXTENSIONS: u8 = 0xa0;
const AUTHORITY_KEY_ID: [u64; 4] = [2, 5, 29, 35];

/// One revocation list.
pub(crate) struct List {
    /// As text.
    pub issuer: String,
    pub authority_key_id: Vec<u8>,
    pub serials: Vec<Vec<u8>>,
    signature: Signature,
}

impl List {
    /// The first list of a file. Fails with the reason why Fabric would refuse the MSP, or all its
    /// members.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, &'static str> {
        let blocks = pem::read(bytes).unwrap_or_default();
        let der = match blocks.first() {
            Some(first) if first.range.start == 0 && first.label == "X509 CRL" => {
                first.der.as_slice()
            }
            _ => bytes,
        };
        let list = Self::from_der(der)
            .ok_or("is damaged, or does not begin with `-----BEGIN X509 CRL-----`")?;
        if list.authority_key_id.is_empty() {
            return Err("has no authority key identifier");
        }
        Ok(list)
    }

    fn from_der(bytes: &[u8]) -> Option<Self> {
        let [body, ..] = der::exactly::<3>(bytes)?;
        let parts = der::list(body, SEQUENCE)?;
        let mut parts = parts.as_slice();
        if let Some(version) = der::optional(&mut parts, INTEGER) {
            der::small(version, INTEGER)?;
        }
        let (&[algorithm, issuer, this_update], mut rest) = parts.split_first_chunk::<3>()?;
        let next_update = der::optional(&mut rest, UTC_TIME)
            .or_else(|| der::optional(&mut rest, GENERALIZED_TIME));
        for date in next_update.into_iter().chain([this_update]) {
            der::time(date)?;
        }
        let entries = der::optional(&mut rest, SEQUENCE).map_or(Some(Vec::new()), der::children)?;
        let all = match rest {
            [] => Vec::new(),
            [field] => extensions::list(der::value(field, EXTENSIONS)?)?,
            _ => return None,
        };
        let authority_key_id = match all.iter().find(|one| one.oid == AUTHORITY_KEY_ID) {
            Some(extension) => extensions::authority_key_id(extension.value)?.to_vec(),
            None => Vec::new(),
        };
        Some(Self {
            issuer: Name::parse(issuer)?.to_string(),
            authority_key_id,
            serials: entries.into_iter().map(serial).collect::<Option<_>>()?,
            signature: Signature::parse(bytes, algorithm)?,
        })
    }

    /// Whether this CA has issued it.
    pub(crate) fn is_from(&self, authority: &Certificate) -> Signed {
        if authority.subject_key_id.as_ref() != Some(&self.authority_key_id) {
            return Signed::No;
        }
        self.signature.made_by(authority)
    }
}

/// The serial number in a valid entry.
fn serial(entry: &[u8]) -> Option<Vec<u8>> {
    let parts = der::list(entry, SEQUENCE)?;
    let (&[serial, date], rest) = parts.split_first_chunk::<2>()?;
    der::time(date)?;
    for field in rest {
        extensions::list(field)?;
    }
    Some(der::unsigned(serial, INTEGER)?.to_vec())
}
