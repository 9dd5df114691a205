//! Tests new keys and certificates. `tests/it/crypto` compares them with those of cryptogen.

use super::*;
use crate::x509::key::signer::new_key;
use crate::x509::profile::{Member, Usage};
use fabkube_network::{KeyAlgorithm, Org};
use fabkube_resolve::sample;
use p256::ecdsa::Signature;
use p256::pkcs8::DecodePrivateKey;
use time::Duration;

/// An org with every attribute, and the authority of its signing certificates.
fn org() -> (Org, Certificate, Issuer, PrivateKey) {
    let mut org = sample::two_orgs().orgs.remove(1);
    org.ca.subject.organizational_unit = "Ledger Team".into();
    org.ca.subject.street_address = "1 Canal Street".into();
    org.ca.subject.postal_code = "3511 AB".into();
    let key = new_key(KeyAlgorithm::Ecdsa).unwrap();
    let profile = CertProfile::for_ca(&org, Usage::Identity);
    let certificate = root_ca(&profile, &key, now()).unwrap();
    let issuer = Issuer::new(&certificate, &key).unwrap();
    (org, certificate, issuer, key)
}

fn leaf(org: &Org, issuer: &Issuer, usage: Usage) -> Certificate {
    let profile = CertProfile::for_member(org, Member::Node(&org.all_nodes()[0]), usage);
    let key = new_key(KeyAlgorithm::Ecdsa).unwrap();
    issuer
        .issue(&profile, key.public_key().unwrap(), now())
        .unwrap()
}

#[test]
fn signatures_are_low_s() {
    let (org, certificate, issuer, _) = org();
    for _ in 0..20 {
        let made = leaf(&org, &issuer, Usage::Identity);
        let [_, _, bits] = der::children_array(&made.der).unwrap();
        let signature = Signature::from_der(&der::content(bits).unwrap()[1..]).unwrap();
        assert!(signature.normalize_s().is_none());
        assert!(made.is_issued_by_one_of([&certificate]));
    }
}

#[test]
fn leaf_validity_never_starts_before_its_ca() {
    let (org, certificate, issuer, key) = org();
    assert!(leaf(&org, &issuer, Usage::Tls).not_before >= certificate.not_before);
    let profile = CertProfile::for_ca(&org, Usage::Identity);
    let certificate = root_ca(&profile, &key, now() + Duration::days(1)).unwrap();
    let later = Issuer::new(&certificate, &key).unwrap();
    let made = leaf(&org, &later, Usage::Tls);
    assert_eq!(
        made.not_before.unix_timestamp(),
        certificate.not_before.unix_timestamp()
    );
    assert_eq!(made.not_after - made.not_before, MIN_CA_LIFETIME);
}

#[test]
fn validity_begins_five_minutes_before_the_nearest_minute() {
    let at = |seconds| {
        backdated_start(OffsetDateTime::from_unix_timestamp(seconds).unwrap()).unix_timestamp()
    };
    assert_eq!(
        (at(1000 * 60 + 29), at(1000 * 60 + 30)),
        (995 * 60, 996 * 60)
    );
}

#[test]
fn new_key_uses_cryptogen_format() {
    let key = new_key(KeyAlgorithm::Ecdsa).unwrap();
    let der = pem::read(key.pem().as_bytes()).unwrap().remove(0).der;
    // PKCS#8 v0, an ECPrivateKey inside without parameters, and the public key.
    assert_eq!(
        (der.len(), &der[27..36]),
        (
            138,
            [0x04, 0x6d, 0x30, 0x6b, 0x02, 0x01, 0x01, 0x04, 0x20].as_slice()
        )
    );
    assert!(p256::SecretKey::from_pkcs8_der(&der).is_ok());
    assert!(
        key.pem().starts_with("-----BEGIN PRIVATE KEY-----\n") && key.pem().ends_with("-----\n")
    );
}

#[test]
fn key_identifiers_are_full_hashes_and_leaves_only_have_an_aki() {
    let (org, certificate, issuer, _) = org();
    let id = Sha256::digest(&certificate.public_key).to_vec();
    assert_eq!(
        (&certificate.subject_key_id, &certificate.authority_key_id),
        (&Some(id.clone()), &None)
    );
    let made = leaf(&org, &issuer, Usage::Identity);
    assert_eq!(
        (made.subject_key_id.clone(), made.authority_key_id.clone()),
        (None, Some(id))
    );
}
