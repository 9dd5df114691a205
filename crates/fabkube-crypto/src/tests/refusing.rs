//! Tests for problems that stop a run before it writes anything.

use super::*;

#[test]
fn locked_ca_can_be_any_ca_in_the_msp() {
    let mut case = Case::made();
    let other = Case::empty();
    other.generate();
    let org = "peerOrganizations/org1.example.com";
    let files: Vec<_> = case
        .files()
        .into_iter()
        .filter(|(path, _)| path.starts_with(format!("{org}/ca")))
        .collect();
    case.delete(&format!("{org}/ca"));
    // This CA sorts first, but issued nothing.
    let root = other.read(&format!("{org}/msp/cacerts/ca.org1.example.com-cert.pem"));
    case.overwrite(&format!("{org}/msp/cacerts/a.pem"), &root);
    let previous_lock = std::mem::take(&mut case.lock);
    let mut lock = Lock::default();
    case.generate().record_in_lock(&case.network, &mut lock);
    assert_eq!(
        lock, previous_lock,
        "the pin is of the CA that issued to the members"
    );
    case.lock = previous_lock.clone();
    case.generate().record_in_lock(&case.network, &mut lock);
    assert_eq!(lock, previous_lock);
    for (path, (bytes, _)) in &files {
        case.overwrite(path.to_str().unwrap(), bytes);
    }
    case.generate();
    // Nobody trusts certificates of a CA that the MSP does not contain.
    let stranger = Case::empty();
    stranger.generate();
    for file in ["ca/ca.org1.example.com-cert.pem", "ca/priv_sk"] {
        case.overwrite(
            &format!("{org}/{file}"),
            &stranger.read(&format!("{org}/{file}")),
        );
    }
    assert_eq!(case.codes(), [Code::ChangedCa]);
}

#[test]
fn private_key_in_a_certificate_file_is_never_published() {
    let org = "peerOrganizations/org1.example.com";
    for (certificate, key) in [
        (
            format!("{org}/ca/ca.org1.example.com-cert.pem"),
            format!("{org}/ca/priv_sk"),
        ),
        (
            format!("{org}/msp/cacerts/ca.org1.example.com-cert.pem"),
            format!("{org}/ca/priv_sk"),
        ),
        (
            format!("{PEER}/msp/signcerts/peer0.org1.example.com-cert.pem"),
            format!("{PEER}/msp/keystore/priv_sk"),
        ),
        (
            format!("{PEER}/tls/server.crt"),
            format!("{PEER}/tls/server.key"),
        ),
        (format!("{PEER}/tls/ca.crt"), format!("{org}/tlsca/priv_sk")),
    ] {
        let case = Case::made();
        // Now something has to be generated.
        case.delete(&format!("{org}/users/Admin@org1.example.com"));
        let both = [&certificate, &key].map(|file| case.read(file)).concat();
        case.overwrite(&certificate, &both);
        let problems = case.refused();
        let is_told = |problem: &String| {
            problem.starts_with("error[FK0362]") && problem.contains(&certificate)
        };
        assert!(problems.iter().any(is_told), "{certificate}: {problems:#?}");
    }
}

#[test]
fn pinned_key_can_belong_to_a_removed_orderer() {
    let mut case = Case::made();
    let pem = case.read(&format!("{ORDERER}/tls/server.crt"));
    let fingerprint = key_fingerprint(&pem).unwrap();
    case.consenter_keys = vec![KeyInBlock {
        fingerprint,
        kind: ConsenterKeyKind::Tls,
        consenter_address: "o:7050 in b.block".into(),
        place: Place::default(),
    }];
    fabkube_resolve::sample::nodes_mut(&mut case.network.orgs[0]).remove(0);
    case.network.channels.clear();
    case.generate();
}

#[test]
fn damaged_files_are_reported_without_panicking() {
    for file in [
        format!("{PEER}/msp/signcerts/peer0.org1.example.com-cert.pem"),
        format!("{PEER}/msp/keystore/priv_sk"),
        format!("{PEER}/msp/cacerts/ca.org1.example.com-cert.pem"),
        format!("{PEER}/tls/server.crt"),
        format!("{PEER}/tls/server.key"),
        format!("{PEER}/tls/ca.crt"),
        "peerOrganizations/org1.example.com/ca/ca.org1.example.com-cert.pem".to_owned(),
        "peerOrganizations/org1.example.com/msp/tlscacerts/tlsca.org1.example.com-cert.pem"
            .to_owned(),
    ] {
        let mut case = Case::made();
        case.network.orgs.truncate(2);
        let whole = case.read(&file);
        for bytes in [
            b"".as_slice(),
            b"garbage",
            &whole[..whole.len() / 2],
            b"-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n",
        ] {
            case.overwrite(&file, bytes);
            let problems = case.refused();
            assert!(
                !problems.iter().any(|problem| problem.contains("FK0302")),
                "{file}: {problems:#?}"
            );
        }
    }
}

#[test]
fn invalid_signature_is_detected() {
    let case = Case::made();
    damage_signature(&case, &format!("{PEER}/tls/server.crt"));
    assert_eq!(case.codes(), [Code::UnknownIssuer]);
}

fn damage_signature(case: &Case, file: &str) {
    let certificate = Certificate::parse(&case.read(file)).unwrap();
    let mut der = certificate.der.clone();
    *der.last_mut().unwrap() ^= 1;
    case.overwrite(file, pem::write("CERTIFICATE", &der).as_bytes());
}
