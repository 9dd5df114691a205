//! Tests for reissuing certificates of fabkube and of other tools.

use super::*;
use crate::x509::issue;
use crate::x509::key::signer::new_key;
use crate::x509::profile::{Member, Usage};
use fabkube_network::{KeyAlgorithm, Org};
use fabkube_resolve::sample;

fn org() -> Org {
    let mut org = sample::two_orgs().orgs.remove(1);
    org.ca.subject.organizational_unit = "Ledger Team".into();
    org
}

fn authority(org: &Org, authority: Usage) -> (Certificate, PrivateKey) {
    let key = new_key(KeyAlgorithm::Ecdsa).unwrap();
    let profile = CertProfile::for_ca(org, authority);
    (issue::root_ca(&profile, &key, issue::now()).unwrap(), key)
}

#[test]
fn renewal_keeps_key_subject_and_sans_and_adds_new_sans() {
    let mut org = org();
    let (ca, ca_key) = authority(&org, Usage::Tls);
    let key = new_key(KeyAlgorithm::Ecdsa).unwrap();
    let mut node = org.all_nodes()[0].clone();
    let profile = CertProfile::for_member(&org, Member::Node(&node), Usage::Tls);
    let issuer = Issuer::new(&ca, &ca_key).unwrap();
    let old = issuer
        .issue(&profile, key.public_key().unwrap(), issue::now())
        .unwrap();
    node.sans = vec!["peer.example.net".into(), "10.0.0.1".into()];
    org.ca.subject.country = "NL".into();
    let profile = CertProfile::for_member(&org, Member::Node(&node), Usage::Tls);
    let made = issuer
        .reissue(
            &old,
            &profile,
            None,
            SanRetention::DropOldHosts,
            issue::now(),
        )
        .unwrap();
    assert_eq!(made.sans(), ["peer.example.net", "10.0.0.1"]);
    let made = issuer
        .reissue(
            &made,
            &CertProfile {
                sans: old.sans(),
                ..profile
            },
            None,
            SanRetention::KeepOldHosts,
            issue::now(),
        )
        .unwrap();
    assert!(
        made.sans().starts_with(&["peer.example.net".to_owned()])
            && made.sans().contains(&"10.0.0.1".to_owned())
    );
    assert!(
        old.sans().iter().all(|name| made.is_valid_for_host(name))
            && made.sans().len() == old.sans().len() + 2,
        "{:?}",
        made.sans()
    );
    assert_eq!(
        (&made.subject, &made.key_fingerprint),
        (&old.subject, &old.key_fingerprint)
    );
    assert!(made.serial != old.serial && made.is_issued_by(&ca));
    assert_eq!(
        (
            made.extended_usage,
            &made.subject_key_id,
            &made.authority_key_id
        ),
        (old.extended_usage, &None, &ca.subject_key_id)
    );
}

/// A certificate of Fabric CA: two OUs in one RDN, an attribute extension, a name for the host, a
/// P-384 key.
const OF_FABRIC_CA: &str = include_str!("of_fabric_ca.pem");

#[test]
fn adding_a_role_keeps_fabric_ca_attributes_and_names() {
    let org = org();
    let (ca, ca_key) = authority(&org, Usage::Identity);
    let old = Certificate::parse(OF_FABRIC_CA.as_bytes()).unwrap();
    assert!(
        old.subject_text.contains(" + OU=")
            && old.key_kind == crate::KeyKind::Ecdsa("P-384".into()),
        "{old:?}"
    );
    let profile = CertProfile::for_member(&org, Member::User(&org.users[0]), Usage::Identity);
    let made = Issuer::new(&ca, &ca_key)
        .unwrap()
        .reissue(
            &old,
            &profile,
            Some("client"),
            SanRetention::KeepOldHosts,
            issue::now(),
        )
        .unwrap();
    assert_eq!(
        (made.sans(), made.extended_usage, &made.subject_text),
        (
            old.sans(),
            None,
            &format!("{}, OU=client", old.subject_text)
        )
    );
    let attributes = br#"{"attrs":{"hf.Affiliation":"org1.department1"}}"#;
    assert!(
        made.der
            .windows(attributes.len())
            .any(|window| window == attributes)
    );
}

#[test]
fn ca_is_reissued_only_with_its_own_key() {
    let org = org();
    let (ca, ca_key) = authority(&org, Usage::Identity);
    let profile = CertProfile::for_ca(&org, Usage::Identity);
    let later = issue::now() + time::Duration::days(400);
    let made = super::renew_root_ca(&ca, &ca_key, &profile, later).unwrap();
    assert_eq!(
        (made.not_before, &made.subject_key_id, made.is_ca),
        (ca.not_before, &ca.subject_key_id, true)
    );
    assert!(made.not_after > ca.not_after + time::Duration::days(399) && made.serial != ca.serial);
    let (other, other_key) = authority(&org, Usage::Tls);
    assert!(super::renew_root_ca(&ca, &other_key, &profile, later).is_err());
    let between = Issuer::new(&other, &other_key)
        .unwrap()
        .issue(&profile, ca_key.public_key().unwrap(), issue::now())
        .unwrap();
    assert_eq!(
        super::renew_root_ca(&between, &ca_key, &profile, later).unwrap_err(),
        "another CA issued it"
    );
}
