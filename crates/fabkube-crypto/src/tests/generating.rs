//! Tests for generating keys, reading existing ones, and recording them in the lock file.

use super::*;

#[test]
fn without_node_ous_administrators_are_listed() {
    let mut case = Case::empty();
    case.network.orgs[1].node_ous = NodeOus::Off;
    let material = case.generate();
    let org = &material.public().orgs[1];
    let names = |msp: &MspFolder| {
        msp.admincerts
            .iter()
            .map(|file| file.name.clone())
            .collect::<Vec<_>>()
    };
    let admin = "Admin@org1.example.com-cert.pem";
    assert_eq!(
        (names(&org.msp), names(&org.nodes[0].msp)),
        (vec![admin.to_owned()], vec![admin.to_owned()])
    );
    assert_eq!(
        names(&org.users[0].as_ref().unwrap().msp),
        ["User1@org1.example.com-cert.pem"]
    );
    assert_eq!(
        org.msp.admincerts[0].bytes,
        org.users[1].as_ref().unwrap().signing_cert.pem
    );
    assert!(org.msp.config_yaml.is_none() && org.nodes[0].msp.config_yaml.is_none());
}

#[test]
fn a_key_without_a_certificate_is_kept_but_not_certified() {
    let case = Case::made();
    for (key, certificate) in [
        (
            "msp/keystore/priv_sk",
            "msp/signcerts/peer0.org1.example.com-cert.pem",
        ),
        ("tls/server.key", "tls/server.crt"),
    ] {
        let key = case.read(&format!("{PEER}/{key}"));
        let certificate = format!("{PEER}/{certificate}");
        let fingerprint = key_fingerprint(&case.read(&certificate));
        case.delete(&certificate);
        case.generate();
        assert_ne!(key_fingerprint(&case.read(&certificate)), fingerprint);
        assert!(case.files().values().any(|(bytes, _)| bytes == &key));
    }
    // A block identifies an orderer by its key, so it gets no other.
    case.delete(&format!("{ORDERER}/tls/server.crt"));
    assert_eq!(case.codes(), [Code::ChangedConsenterKey]);
}

#[test]
fn missing_public_file_is_added() {
    let case = Case::made();
    let before = case.files();
    for file in [
        "msp/config.yaml",
        "msp/cacerts/ca.org1.example.com-cert.pem",
        "tls/ca.crt",
    ] {
        case.delete(&format!("{PEER}/{file}"));
    }
    case.delete("peerOrganizations/org1.example.com/msp");
    assert!(case.generate().generated_paths().is_empty());
    let bytes = |files: BTreeMap<PathBuf, (Vec<u8>, _)>| {
        files
            .into_iter()
            .map(|(p, (b, _))| (p, b))
            .collect::<Vec<_>>()
    };
    assert_eq!(bytes(case.files()), bytes(before));
}

#[test]
fn a_secret_is_not_printed() {
    let case = Case::made();
    let material = case.generate();
    let text = format!("{material:?}");
    assert!(!text.contains("PRIVATE KEY") && text.contains("Secret("));
}

#[test]
fn certificate_without_the_key_of_its_ca_is_planned_and_not_signed() {
    let case = Case::made();
    let org = case.network.orgs.last().unwrap();
    let peer = org
        .dir()
        .join("peers")
        .join(&org.all_nodes()[0].common_name);
    std::fs::remove_dir_all(case.dir.path().join(peer)).unwrap();
    let before = case.files();

    let store = Store::open(&plain_path(case.dir.path()))
        .unwrap()
        .begin_staging();
    let request = KeyRequest {
        is_frozen: false,
        private_keys: KeyRequirement::NeverRead,
        ..KeyRequest::new(&case.network, &store, &case.lock)
    };
    let material = provision(&request, &NoProgress, &mut Problems::new()).unwrap();
    let public = material.public().org(org.id);
    let planned = &public.nodes[0].signing_cert;
    assert!(planned.signature().is_none() && planned.is_issued_by(&public.ca));
    assert!(!planned.is_issued_by(&public.tlsca));
    assert!(
        !Certificate::parse(&planned.pem)
            .unwrap()
            .is_issued_by(&public.ca)
    );
    assert_eq!(case.files(), before);
}

#[test]
fn store_from_another_tool_is_read_unchanged() {
    let mut case = Case::made();
    let rename = |from: &str, to: &str| std::fs::rename(case.path(from), case.path(to)).unwrap();
    let org = "peerOrganizations/org1.example.com";
    // The files of Fabric CA's client: no CA key, other file names, keys of earlier enrolments.
    case.delete(&format!("{org}/ca"));
    case.delete(&format!("{org}/tlsca/priv_sk"));
    for dir in [org, PEER] {
        rename(
            &format!("{dir}/msp/cacerts/ca.org1.example.com-cert.pem"),
            &format!("{dir}/msp/cacerts/localhost-7054.pem"),
        );
    }
    rename(
        &format!("{PEER}/msp/signcerts/peer0.org1.example.com-cert.pem"),
        &format!("{PEER}/msp/signcerts/cert.pem"),
    );
    rename(
        &format!("{PEER}/msp/keystore/priv_sk"),
        &format!("{PEER}/msp/keystore/7b3f_sk"),
    );
    case.overwrite(
        &format!("{PEER}/msp/keystore/0aaa_sk"),
        signer::new_key(fabkube_network::KeyAlgorithm::Ecdsa)
            .unwrap()
            .pem()
            .as_bytes(),
    );
    for dir in [org, PEER] {
        let config = String::from_utf8(case.read(&format!("{dir}/msp/config.yaml"))).unwrap();
        let config = config.replace("ca.org1.example.com-cert.pem", "localhost-7054.pem");
        case.overwrite(&format!("{dir}/msp/config.yaml"), config.as_bytes());
    }
    // A key in openssl's format.
    let path = format!("{PEER}/tls/server.key");
    let text = String::from_utf8(case.read(&path)).unwrap();
    let key = <p256::SecretKey as p256::pkcs8::DecodePrivateKey>::from_pkcs8_pem(&text).unwrap();
    let sec1 = pem::write("EC PRIVATE KEY", &key.to_sec1_der().unwrap());
    case.overwrite(&path, sec1.as_bytes());

    let before = case.files();
    let material = case.generate();
    assert_eq!(case.files(), before);
    let id = node_id(&case, "peer0.org1.example.com");
    assert_eq!(material.node_keys(id).tls.expose(), Some(sec1.as_str()));
    assert!(
        material
            .node_keys(id)
            .identity
            .as_ref()
            .unwrap()
            .expose()
            .is_some()
    );
    assert_eq!(
        material.public().org(id.org()).msp.cacerts[0].name,
        "localhost-7054.pem"
    );

    // The CA's key is never here, so missing certificates cannot be issued.
    let user = fabkube_network::User {
        needs_tls: false,
        common_name: "User2@org1.example.com".into(),
        ..case.network.orgs[1].users[0].clone()
    };
    case.network.orgs[1].users.insert(1, user);
    assert_eq!(case.codes(), [Code::CaCannotIssue; 2]);
    case.refused();
}

#[test]
fn a_file_without_pem_is_skipped_with_a_warning() {
    let case = Case::made();
    case.overwrite(&format!("{PEER}/msp/cacerts/README"), b"roots");
    case.overwrite(
        &format!("{PEER}/msp/cacerts/.fabkube-killed"),
        b"-----BEGIN",
    );
    let (result, problems) = case.run();
    assert_eq!(
        problems.iter().map(|p| p.code).collect::<Vec<_>>(),
        [Code::IgnoredMspFile]
    );
    assert_eq!(
        result
            .unwrap()
            .public()
            .node(node_id(&case, "peer0.org1.example.com"))
            .msp
            .cacerts
            .len(),
        1
    );
}
