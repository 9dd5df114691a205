//! Tests for renewing certificates, and for keeping the old ones.

use super::*;
use time::{Duration, OffsetDateTime};

/// Renews certificates, and returns them or the codes of the problems.
fn renew(case: &Case, choice: &RenewalSelection<'_>) -> Result<Vec<Renewed>, Vec<Code>> {
    let store = case.store();
    let request = KeyRequest {
        private_keys: case.keys,
        ..KeyRequest::new(&case.network, &store, &case.lock)
    };
    let mut problems = Problems::new();
    let outcome = crate::renew(&request, choice, &[], &mut problems, &NoProgress);
    outcome.map(|outcome| outcome.renewed).map_err(|stop| {
        assert!(matches!(stop, Stop::Reported), "{stop:?}");
        problems.iter().map(|problem| problem.code).collect()
    })
}

const NOTHING: RenewalSelection<'_> = RenewalSelection {
    by_date: None,
    adds_missing_sans: false,
    adds_missing_roles: false,
    member_names: &[],
    org_names: &[],
    ca_names: &[],
    san_retention: SanRetention::KeepOldHosts,
};
const EXPIRING: RenewalSelection<'_> = RenewalSelection {
    by_date: Some(DateSelection::Expiring(Duration::days(20 * 365))),
    ..NOTHING
};
const MISSING_SANS: RenewalSelection<'_> = RenewalSelection {
    adds_missing_sans: true,
    ..NOTHING
};

fn named(names: &[String]) -> RenewalSelection<'_> {
    RenewalSelection {
        member_names: names,
        ..NOTHING
    }
}

fn dated(member: &str) -> String {
    format!("{member}/renewed-{}", OffsetDateTime::now_utc().date())
}

#[test]
fn expiring_leaf_certificates_are_renewed_with_the_same_keys() {
    let mut case = Case::made();
    // With ten years, they would end with their CAs again, and be skipped.
    for org in &mut case.network.orgs {
        org.ca.issued_cert_lifetime = Duration::days(365);
    }
    let before = case.files();
    let renewed = renew(&case, &EXPIRING).unwrap();
    assert_eq!(renewed.len(), 24);
    let after = case.files();
    let changed: Vec<&PathBuf> = before
        .keys()
        .filter(|path| before[*path] != after[*path])
        .collect();
    assert_eq!(changed.len(), 24);
    for path in changed {
        let name = path.to_str().unwrap();
        assert!(
            name.ends_with("-cert.pem") && name.contains("signcerts")
                || path.extension() == Some("crt".as_ref()),
            "{name}"
        );
        let [old, new] =
            [&before[path].0, &after[path].0].map(|bytes| Certificate::parse(bytes).unwrap());
        assert_eq!(
            (&old.key_fingerprint, &old.subject, old.sans()),
            (&new.key_fingerprint, &new.subject, new.sans()),
            "{name}"
        );
    }
    assert_eq!(after.len(), before.len() + 24);
    let kept = format!("{}/tls/server.crt", dated(PEER));
    assert_eq!(
        after[Path::new(&kept)].0,
        before[Path::new(&format!("{PEER}/tls/server.crt"))].0
    );
    // The new certificates pass all checks.
    case.generate();
}

const ORG: &str = "peerOrganizations/org1.example.com";

/// A network whose second org has no NodeOUs, and the name of that org's administrator.
fn without_node_ous() -> (Case, String) {
    let mut case = Case::empty();
    case.network.orgs[1].node_ous = NodeOus::Off;
    case.generate();
    (case, "Admin@org1.example.com".to_owned())
}

/// The files of the `admincerts` folders, by content.
fn admincerts(files: &BTreeMap<PathBuf, (Vec<u8>, std::time::SystemTime)>) -> Vec<(&Path, &[u8])> {
    let is_admincert = |path: &Path| path.parent().is_some_and(|dir| dir.ends_with("admincerts"));
    files
        .iter()
        .filter(|(path, _)| is_admincert(path))
        .map(|(path, (bytes, _))| (path.as_path(), bytes.as_slice()))
        .collect()
}

#[test]
fn admin_renewal_keeps_the_old_certificate_in_admincerts() {
    let (case, admin) = without_node_ous();
    let before = case.files();
    let name = std::slice::from_ref(&admin);
    let renewed = renew(&case, &named(name)).unwrap();
    // Of the org, of two peers, and the administrator's own.
    assert_eq!((renewed.len(), renewed[0].admincerts_count), (2, 4));
    let after = case.files();
    let admin_cert = &after[Path::new(&format!(
        "{ORG}/users/{admin}/msp/signcerts/{admin}-cert.pem"
    ))]
    .0;
    assert!(
        admincerts(&before)
            .iter()
            .all(|file| admincerts(&after).contains(file))
    );
    let added = admincerts(&after)
        .into_iter()
        .filter(|file| !admincerts(&before).contains(file));
    assert_eq!(added.filter(|(_, bytes)| bytes == admin_cert).count(), 4);
    // A run was killed after adding a certificate that is not in use.
    let interim = case.files();
    let path = format!("{ORG}/users/{admin}/msp/signcerts/{admin}-cert.pem");
    case.overwrite(&path, &before[Path::new(&path)].0);
    renew(&case, &named(name)).unwrap();
    assert_eq!(admincerts(&case.files()).len(), admincerts(&interim).len());
    // The second renewal of the day.
    renew(&case, &named(name)).unwrap();
    assert_eq!(
        admincerts(&case.files()).len(),
        admincerts(&interim).len() + 4
    );
    case.generate();
}

#[test]
fn admin_certificate_is_found_second_in_a_file() {
    let (case, admin) = without_node_ous();
    let user = case.read(&format!(
        "{ORG}/users/User1@org1.example.com/msp/signcerts/User1@org1.example.com-cert.pem"
    ));
    let path = format!("{ORG}/msp/admincerts/{admin}-cert.pem");
    let both = [user, case.read(&path)].concat();
    case.overwrite(&path, &both);
    assert_eq!(
        renew(&case, &named(&[admin])).unwrap()[0].admincerts_count,
        4
    );
    assert_eq!(case.read(&path), both);
}

#[test]
fn fabkube_certificates_are_distinguished_from_cryptogen_ones() {
    let issued = |case: &Case| find_fabkube_tls_certificate(&case.network, &case.store()).unwrap();
    assert_eq!(issued(&Case::empty()), None);
    let case = Case::made();
    assert_eq!(
        issued(&case),
        Some(case.path(&format!("{ORDERER}/tls/server.crt")))
    );
    renew(&case, &named(&["orderer0.example.com".to_owned()])).unwrap();
    assert!(
        issued(&case).unwrap().starts_with(case.path(ORDERER)),
        "it is still fabkube's after a renewal"
    );

    // The same names as in cryptogen's certificates.
    let mut case = Case::empty();
    let names = |case: &mut Case, of: &dyn Fn(&fabkube_network::Node) -> Vec<String>| {
        case.network
            .orgs
            .iter_mut()
            .flat_map(sample::nodes_mut)
            .for_each(|node| node.sans = of(node));
    };
    names(&mut case, &|node| {
        vec![node.common_name.clone(), node.hostname.clone()]
    });
    case.run().0.unwrap();
    assert_eq!(issued(&case), None);
    case.network = sample::two_orgs();
    renew(&case, &MISSING_SANS).unwrap();
    assert_eq!(
        issued(&case),
        None,
        "the first certificate counts, which is kept next to the renewed one"
    );
}
