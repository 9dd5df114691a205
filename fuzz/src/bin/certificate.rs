//! Certificates and revocation lists, in PEM and in DER.

#![no_main]

use base64::prelude::{BASE64_STANDARD, Engine};
use fabkube_crypto::{Certificate, MspFolder, Revocations};
use fabkube_network::FabricVersion;
use std::collections::BTreeMap;
use std::path::Path;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let der = BASE64_STANDARD.encode(bytes);
    let pem = |label| format!("-----BEGIN {label}-----\n{der}\n-----END {label}-----\n");
    let text = String::from_utf8_lossy(bytes).into_owned();
    for (certificate, list) in [(pem("CERTIFICATE"), pem("X509 CRL")), (text.clone(), text)] {
        let folders = ["cacerts", "tlsintermediatecerts", "admincerts"];
        let mut files = BTreeMap::from(
            folders.map(|folder| (format!("msp/{folder}/a.pem"), certificate.clone())),
        );
        files.insert("msp/crls/a.pem".to_owned(), list);
        let _ = fabkube_crypto::check_external_msp(&files, FabricVersion::new(2, 5, 16));

        let msp = MspFolder::from_files(
            files
                .iter()
                .map(|(path, text)| (Path::new(path), text.as_bytes())),
        );
        let _ = (
            msp.trusted_keys(),
            Revocations::from_msp(&msp).revoked_cert_names().count(),
        );
        let _ =
            Certificate::parse(certificate.as_bytes()).map(|parsed| parsed.has_signed(b"", bytes));
    }
});
