//! Reissues a certificate for the same key, with the extensions that Fabric CA added.

use super::certificate::Certificate;
use super::certificate::signature::SignatureStatus;
use super::der;
use super::issue::{self, Issuer};
use super::key::PrivateKey;
use super::key::signer::RingSigner;
use super::profile::{CertProfile, Purpose};
use fabkube_diagnostics::Stop;
use fabric_proto::pem;
use time::OffsetDateTime;

/// Indexes of the fields in a TBSCertificate with a version, which every certificate with
/// extensions has.
const SERIAL_INDEX: usize = 1;
const ALGORITHM_INDEX: usize = 2;
const ISSUER_INDEX: usize = 3;
const VALIDITY_INDEX: usize = 4;
const SUBJECT_INDEX: usize = 5;
const PUBLIC_KEY_INDEX: usize = 6;
/// The OID of an organizational unit.
const OID_ORGANIZATIONAL_UNIT: [u8; 3] = [0x55, 0x04, 11];
const VERSION_TAG: u8 = 0xa0;
const EXTENSIONS_TAG: u8 = 0xa3;
const UTF8_STRING: u8 = 0x0c;

/// The OID of the private key usage period.
const OID_KEY_USAGE_PERIOD: [u8; 3] = [0x55, 0x1d, 16];
/// The OIDs of the extensions that are never copied from the old certificate: private key usage
/// period, subject key identifier, key usage, basic constraints, authority key identifier, extended
/// key usage.
const NEVER_COPIED_OIDS: [[u8; 3]; 6] = [
    OID_KEY_USAGE_PERIOD,
    [0x55, 0x1d, 14],
    [0x55, 0x1d, 15],
    [0x55, 0x1d, 19],
    [0x55, 0x1d, 35],
    [0x55, 0x1d, 37],
];
/// The OID of the subject alternative name extension.
const OID_SUBJECT_ALT_NAME: [u8; 3] = [0x55, 0x1d, 17];
/// The types of names that the profile can have: dNSName and iPAddress (RFC 5280, GeneralName).
const HOST_NAME_TAGS: [u8; 2] = [0x82, 0x87];

/// What a reissued certificate does with the DNS names and IP addresses that only the old one has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SanRetention {
    KeepOldHosts,
    DropOldHosts,
}

impl Issuer {
    /// A new certificate to replace `old_cert`, without its private key. `added_role` goes into the
    /// subject.
    ///
    /// A signing key keeps its serial number as long as it keeps its CA. Fabric revokes by serial
    /// number, so one revocation covers all certificates of the key, even those in deleted folders
    /// and on other branches. TLS gets new numbers, because some clients insist on unique ones.
    pub(crate) fn reissue(
        &self,
        old_cert: &Certificate,
        profile: &CertProfile,
        added_role: Option<&str>,
        san_retention: SanRetention,
        now: OffsetDateTime,
    ) -> Result<Certificate, Stop> {
        let common_name = &old_cert.common_name;
        let parse_error = || {
            Stop::Internal(format!(
                "the certificate of `{common_name}` cannot be parsed"
            ))
        };
        // The old key can be of any type, so the template has the CA's key as a placeholder.
        let template = self.issue(profile, self.rcgen_issuer.key(), now)?;
        let (mut fields, signature_algorithm) =
            tbs_fields_and_algorithm(&template).ok_or_else(parse_error)?;
        let (old_fields, _) = tbs_fields_and_algorithm(old_cert).ok_or_else(parse_error)?;

        // Keeping the serial number lets one revocation cover all certificates of the key.
        let keeps_serial = profile.purpose == Purpose::Identity
            && old_cert.verify_signed_by(&self.certificate) == SignatureStatus::Valid;
        let kept_field_indexes: &[usize] = if keeps_serial {
            &[SUBJECT_INDEX, PUBLIC_KEY_INDEX, SERIAL_INDEX]
        } else {
            &[SUBJECT_INDEX, PUBLIC_KEY_INDEX]
        };
        for &index in kept_field_indexes {
            let old_field = old_fields.get(index).ok_or_else(parse_error)?;
            *fields.get_mut(index).ok_or_else(parse_error)? = old_field;
        }
        let subject = with_role(fields[SUBJECT_INDEX], added_role).ok_or_else(parse_error)?;
        fields[SUBJECT_INDEX] = &subject;

        let mut extensions =
            merged_extensions(&old_fields, &fields, san_retention).ok_or_else(parse_error)?;
        // An added role means that the org now has NodeOUs, which reject the old certificate.
        let old_stays_valid = keeps_serial && added_role.is_none();
        if old_stays_valid {
            extensions.extend(renewal_marker_extension(old_cert));
        }
        let extensions_field =
            der::tagged(EXTENSIONS_TAG, &der::tagged(der::SEQUENCE, &extensions));
        fields.retain(|field| field.first() != Some(&EXTENSIONS_TAG));
        fields.push(&extensions_field);

        let reissued = sign_fields(&fields, signature_algorithm, &self.signer)?;
        if reissued.key_fingerprint != old_cert.key_fingerprint
            || !reissued.is_issued_by(&self.certificate)
        {
            let message =
                format!("the new certificate of `{common_name}` does not match the old one");
            return Err(Stop::Internal(message));
        }
        Ok(reissued)
    }
}

/// Renews a CA's self-signed certificate, or returns the reason why it cannot. Only the serial
/// number, the expiry date and the signature change. The start date stays: Fabric verifies the
/// chain of an identity as of the identity's start date (`fabric/msp/mspimplvalidate.go`,
/// `getValidityOptsForCert`), so a later one would invalidate everything that the CA issued.
pub(crate) fn renew_root_ca(
    old_cert: &Certificate,
    key: &PrivateKey,
    profile: &CertProfile,
    now: OffsetDateTime,
) -> Result<Certificate, String> {
    let parse_error = || "its X.509 structure cannot be parsed".to_owned();
    let is_self_signed = old_cert.subject == old_cert.issuer && old_cert.is_issued_by(old_cert);
    if !is_self_signed {
        return Err("another CA issued it".to_owned());
    }

    let Issuer { signer, .. } = Issuer::new(old_cert, key)?;
    issue::check_profile(profile)?;
    // A fresh certificate supplies the new serial number, algorithm and end of validity.
    let template = issue::root_ca(profile, key, now).map_err(|stop| stop.to_string())?;
    let (template_fields, algorithm) =
        tbs_fields_and_algorithm(&template).ok_or_else(parse_error)?;

    let (mut renewed_fields, _) = tbs_fields_and_algorithm(old_cert).ok_or_else(parse_error)?;
    let has_version = renewed_fields
        .first()
        .is_some_and(|field| field.starts_with(&[VERSION_TAG]));
    let has_public_key = renewed_fields.len() > PUBLIC_KEY_INDEX;
    if !has_version || !has_public_key {
        return Err("its X.509 version does not support extensions".to_owned());
    }

    let [old_start, _] = validity(&renewed_fields).ok_or_else(parse_error)?;
    let [_, new_end] = validity(&template_fields).ok_or_else(parse_error)?;
    let extended_validity = der::sequence(&[old_start, new_end]);
    for index in [SERIAL_INDEX, ALGORITHM_INDEX] {
        renewed_fields[index] = template_fields.get(index).ok_or_else(parse_error)?;
    }
    renewed_fields[VALIDITY_INDEX] = &extended_validity;

    let renewed =
        sign_fields(&renewed_fields, algorithm, &signer).map_err(|stop| stop.to_string())?;
    let is_same_ca = renewed.key_fingerprint == old_cert.key_fingerprint
        && renewed.subject == old_cert.subject
        && renewed.is_issued_by(&renewed);
    if is_same_ca {
        Ok(renewed)
    } else {
        Err(parse_error())
    }
}

/// Issues the self-signed certificate of a new CA with `key`, and with the subject of the CA `old`.
pub(crate) fn root_ca_with_same_subject(
    old: &Certificate,
    profile: &CertProfile,
    key: &PrivateKey,
    now: OffsetDateTime,
) -> Result<Certificate, Stop> {
    let signer = Issuer::new(old, key).map_err(Stop::Internal)?.signer;
    with_subject_and_issuer(&issue::root_ca(profile, key, now)?, &old.subject, &signer)
}

impl Issuer {
    /// Issues a CA certificate for the key of `other`, a CA with the same subject as this one.
    pub(crate) fn cross_certify(
        &self,
        profile: &CertProfile,
        other: &Self,
        now: OffsetDateTime,
    ) -> Result<Certificate, Stop> {
        let template = self.issue(profile, other.rcgen_issuer.key(), now)?;
        with_subject_and_issuer(&template, &self.certificate.subject, &self.signer)
    }
}

/// A new certificate, signed again with this name as its subject and its issuer.
fn with_subject_and_issuer(
    template: &Certificate,
    name: &[u8],
    signer: &RingSigner,
) -> Result<Certificate, Stop> {
    let parse_error = || Stop::Internal("a new certificate cannot be parsed".to_owned());
    let (mut fields, algorithm) = tbs_fields_and_algorithm(template).ok_or_else(parse_error)?;
    for index in [ISSUER_INDEX, SUBJECT_INDEX] {
        *fields.get_mut(index).ok_or_else(parse_error)? = name;
    }
    sign_fields(&fields, algorithm, signer)
}

/// A copy of `old` with the public key of `other`; `None` if one is damaged. Its signature no
/// longer fits, so it is only an input for [`Issuer::reissue`].
pub(crate) fn with_key_of(old: &Certificate, other: &Certificate) -> Option<Certificate> {
    let (other_fields, _) = tbs_fields_and_algorithm(other)?;
    let key = *other_fields.get(PUBLIC_KEY_INDEX)?;
    with_field(old, PUBLIC_KEY_INDEX, key)
}

/// A certificate with the name of its issuer as its subject, and a signature that no longer fits.
/// It verifies nothing.
pub(crate) fn with_issuer_as_subject(certificate: &Certificate) -> Option<Certificate> {
    with_field(certificate, SUBJECT_INDEX, &certificate.issuer)
}

fn with_field(certificate: &Certificate, index: usize, value: &[u8]) -> Option<Certificate> {
    let [body, algorithm, signature] = der::children_array(&certificate.der)?;
    let mut fields = der::children(body)?;
    *fields.get_mut(index)? = value;
    let der = der::sequence(&[&der::sequence(&fields), algorithm, signature]);
    Certificate::parse(pem::write("CERTIFICATE", &der).as_bytes()).ok()
}

/// The fields of a certificate's TBSCertificate, and the signature algorithm.
fn tbs_fields_and_algorithm(certificate: &Certificate) -> Option<(Vec<&[u8]>, &[u8])> {
    let [body, algorithm, _] = der::children_array(&certificate.der)?;
    Some((der::children(body)?, algorithm))
}

/// The subject, with a role as its last OU, in place of a node's role that it has.
fn with_role(subject: &[u8], role: Option<&str>) -> Option<Vec<u8>> {
    let Some(role) = role else {
        return Some(subject.to_vec());
    };
    let identifier = der::tagged(der::OID, &OID_ORGANIZATIONAL_UNIT);
    let is_node_role = |attribute: &[u8]| {
        // The value follows its tag and one byte for its length.
        der::children_array(attribute).is_some_and(|[kind, value]| {
            kind == identifier && matches!(value.get(2..), Some(b"peer" | b"orderer"))
        })
    };

    let mut rdns = Vec::new();
    for rdn in der::children(subject)? {
        let mut attributes = der::children(rdn)?;
        attributes.retain(|attribute| !is_node_role(attribute));
        if !attributes.is_empty() {
            rdns.extend(der::tagged(der::SET, &attributes.concat()));
        }
    }
    let value = der::tagged(UTF8_STRING, role.as_bytes());
    rdns.extend(der::tagged(
        der::SET,
        &der::sequence(&[&identifier, &value]),
    ));
    Some(der::tagged(der::SEQUENCE, &rdns))
}

/// The start date and the expiry date.
fn validity<'d>(fields: &[&'d [u8]]) -> Option<[&'d [u8]; 2]> {
    der::children_array(fields.get(VALIDITY_INDEX)?)
}

/// Signs these fields.
fn sign_fields(
    fields: &[&[u8]],
    algorithm: &[u8],
    signer: &RingSigner,
) -> Result<Certificate, Stop> {
    let pem = issue::sign_to_pem("CERTIFICATE", signer, &der::sequence(fields), algorithm)?;
    Certificate::parse(pem.as_bytes()).map_err(Stop::Internal)
}

/// The extension by which a certificate shows that its key has an older one: a private key usage
/// period that starts on the day of the older one, and has no end. Fabric ignores it.
fn renewal_marker_extension(old: &Certificate) -> Vec<u8> {
    let start = old.not_before.date().to_string().replace('-', "") + "000000Z";
    let period = der::sequence(&[&der::tagged(der::PRIMITIVE_0, start.as_bytes())]);
    let identifier = der::tagged(der::OID, &OID_KEY_USAGE_PERIOD);
    der::sequence(&[&identifier, &der::tagged(der::OCTET_STRING, &period)])
}

/// The encoded extensions of a fresh TBSCertificate, followed by those of the old one that
/// the profile does not define.
fn merged_extensions(
    old_fields: &[&[u8]],
    new_fields: &[&[u8]],
    san_retention: SanRetention,
) -> Option<Vec<u8>> {
    let old_extensions = extension_list(old_fields).unwrap_or_default();
    let mut extensions = extension_list(new_fields)?;
    let new_san = find_san_extension(&extensions);
    let old_san = find_san_extension(&old_extensions);
    let merged_san = match (new_san, old_san) {
        (Some(new_san), Some(old_san)) => {
            Some(merge_san_extensions(old_san, new_san, san_retention)?)
        }
        _ => None,
    };
    if let Some(merged_san) = &merged_san {
        extensions.retain(|extension| extension_oid(extension) != Some(&OID_SUBJECT_ALT_NAME));
        extensions.push(merged_san);
    }

    for extension in old_extensions {
        let oid = extension_oid(extension)?;
        // Go refuses a certificate that has an extension twice, such as a user's attributes.
        let is_duplicate = extensions
            .iter()
            .any(|existing| extension_oid(existing) == Some(oid));
        let is_excluded = NEVER_COPIED_OIDS
            .iter()
            .any(|excluded_oid| excluded_oid == oid);
        if !is_duplicate && !is_excluded {
            extensions.push(extension);
        }
    }
    Some(extensions.concat())
}

/// The extension with the names of the old certificate, followed by additional names of the fresh
/// one.
fn merge_san_extensions(
    old_extension: &[u8],
    new_extension: &[u8],
    san_retention: SanRetention,
) -> Option<Vec<u8>> {
    let old_names = general_names(old_extension)?;
    let new_names = general_names(new_extension)?;
    let is_host = |name: &[u8]| name.first().is_some_and(|tag| HOST_NAME_TAGS.contains(tag));
    let kept_names = old_names.iter().filter(|name| match san_retention {
        SanRetention::KeepOldHosts => true,
        SanRetention::DropOldHosts => !is_host(name) || new_names.contains(name),
    });
    let added_names = new_names.iter().filter(|name| !old_names.contains(name));
    let names: Vec<&[u8]> = kept_names.chain(added_names).copied().collect();

    let identifier = der::tagged(der::OID, &OID_SUBJECT_ALT_NAME);
    let value = der::tagged(der::OCTET_STRING, &der::sequence(&names));
    Some(der::sequence(&[&identifier, &value]))
}

/// The entries of a subject alternative name extension.
fn general_names(extension: &[u8]) -> Option<Vec<&[u8]>> {
    let octets = *der::children(extension)?.last()?;
    der::children(der::content(octets)?)
}

/// The extension with a certificate's names.
fn find_san_extension<'d>(extensions: &[&'d [u8]]) -> Option<&'d [u8]> {
    extensions
        .iter()
        .find(|extension| extension_oid(extension) == Some(&OID_SUBJECT_ALT_NAME))
        .copied()
}

/// The extensions of a TBSCertificate's fields, each whole.
fn extension_list<'d>(fields: &[&'d [u8]]) -> Option<Vec<&'d [u8]>> {
    let field = fields
        .iter()
        .find(|field| field.first() == Some(&EXTENSIONS_TAG))?;
    der::children(der::content(field)?)
}

/// The content of an extension's object identifier.
fn extension_oid(extension: &[u8]) -> Option<&[u8]> {
    // OIDs are short, so their length takes one byte.
    der::children(extension)?.first()?.get(2..)
}

#[cfg(test)]
mod tests;
