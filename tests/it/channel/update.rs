//! Config updates on the command line: output files, and signatures verified with OpenSSL.

use crate::support::{Project, stdout_of, words};
use fabric_proto::common::{Envelope, Payload};
use fabric_proto::configtx::{ConfigSignature, ConfigUpdateEnvelope};
use prost::Message;
use std::process::Command;

/// A project whose configtx.yaml has changed since its block was generated.
fn changed() -> Project {
    let project = Project::sample_with_stores();
    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    std::fs::copy(
        project.join("channel-artifacts/mychannel.block"),
        project.join("current.block"),
    )
    .unwrap();
    project
}

const UPDATE: [&str; 4] = ["channel", "update", "--from", "current.block"];

#[test]
fn update_prints_its_diff_and_never_overwrites_a_file() {
    let project = changed();
    let before = project.tree(".");
    let printed = project.ok("channel update --from current.block");
    assert_eq!(printed.stdout, "  /Channel/Orderer BatchTimeout 2s → 1s\n");
    assert_eq!(
        (printed.stderr.as_str(), project.tree(".") == before),
        ("", true)
    );
    let written = project.ok("channel update --from current.block -o update.pb");
    assert_eq!(
        (written.stdout.as_str(), written.stderr.lines().next()),
        ("", Some("  /Channel/Orderer BatchTimeout 2s → 1s"))
    );
    let bytes = project.bytes("update.pb");
    assert_contains!(
        project.refusal("channel update --from current.block -o update.pb"),
        "FK0602"
    );
    assert_eq!(project.bytes("update.pb"), bytes);
    project.replace("configtx.yaml", "BatchTimeout: 1s", "BatchTimeout: 2s");
    let none = project.ok("channel update --from current.block -o none.pb");
    assert!(none.stderr.contains("no update needed") && !project.join("none.pb").exists());
}

#[test]
fn multi_step_consenter_updates_are_numbered() {
    let project = changed();
    let text = project.read("configtx.yaml");
    let first = text.find("      - Host: orderer1").unwrap();
    let last = text
        .find("  Organizations:\n  Policies:\n    Readers: {Type: Impl")
        .unwrap();
    let orderers = text[first..]
        .find("  Organizations:")
        .map_or(last, |at| first + at);
    project.write(
        "configtx.yaml",
        &format!("{}{}", &text[..first], &text[orderers..]),
    );
    project.write("update.2.pb", "in the way");
    let args = [&UPDATE[..], &["-o", "update.pb"]].concat();
    assert!(project.run(&args).wrong().stderr.contains("update.2.pb"));
    assert!(!project.join("update.1.pb").exists());
    project.remove("update.2.pb");
    assert!(project.run(&args).ok().stderr.contains("update 2 of 2:"));
    let names: Vec<bool> = ["update.pb", "update.1.pb", "update.2.pb", "update.3.pb"]
        .map(|name| project.join(name).exists())
        .into();
    assert_eq!(names, [false, true, true, false]);
}

#[test]
#[ignore = "needs openssl"]
fn signatures_of_every_key_type_verify_with_openssl() {
    let project = changed();
    project.ok("channel update --from current.block -o update.pb");
    for (kind, generate) in [
        (
            "p256",
            "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256",
        ),
        (
            "p384",
            "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384",
        ),
        ("p384-sec1", "ecparam -name secp384r1 -genkey -noout"),
        ("ed25519", "genpkey -algorithm ED25519"),
    ] {
        let msp = format!("{kind}/msp");
        identity(&project, &msp, generate);
        for round in 0..8 {
            let file = format!("{kind}-{round}.pb");
            std::fs::copy(project.join("update.pb"), project.join(&file)).unwrap();
            project.ok(&format!(
                "channel sign {file} --msp-dir {msp} --msp-id Org1MSP"
            ));
            let update = ConfigUpdateEnvelope::decode(&*project.bytes(&file)).unwrap();
            assert_eq!(update.config_update, project.bytes("update.pb"));
            let [
                ConfigSignature {
                    signature_header,
                    signature,
                },
            ] = update.signatures.try_into().unwrap();
            assert!(
                kind == "ed25519" || is_low(&signature),
                "{kind}: {signature:?}"
            );
            let signed = [signature_header, update.config_update].concat();
            verify(&project, &msp, &signed, &signature);
        }
    }
    // A second org signs and wraps the update in an envelope. The first signature is kept.
    let said = project
        .ok("channel sign p256-0.pb --msp-dir p384/msp --msp-id Org2MSP --envelope -o signed.pb");
    assert_contains!(said.stderr, "all signers: Org1MSP, Org2MSP");
    let envelope = Envelope::decode(&*project.bytes("signed.pb")).unwrap();
    verify(&project, "p384/msp", &envelope.payload, &envelope.signature);
    let payload = Payload::decode(&*envelope.payload).unwrap();
    let inside = ConfigUpdateEnvelope::decode(&*payload.data).unwrap();
    assert_eq!(inside.signatures.len(), 2);
    // Signing an envelope produces an envelope, and no identity can sign twice.
    project.ok("channel sign signed.pb --msp-dir ed25519/msp --msp-id Org3MSP");
    let envelope = Envelope::decode(&*project.bytes("signed.pb")).unwrap();
    verify(
        &project,
        "ed25519/msp",
        &envelope.payload,
        &envelope.signature,
    );
    let again = project
        .fabkube("channel sign signed.pb --msp-dir p256/msp --msp-id Org1MSP")
        .wrong();
    assert_contains!(again.stderr, "FK0435");
}

/// Creates an MSP folder with a new key and certificate.
fn identity(project: &Project, msp: &str, generate: &str) {
    for folder in ["signcerts", "keystore"] {
        std::fs::create_dir_all(project.join(msp).join(folder)).unwrap();
    }
    let key = "keystore/any name";
    for (line, file) in [
        (format!("{generate} -out").as_str(), key),
        (
            "req -new -x509 -subj /CN=admin -out signcerts/cert.pem -key",
            key,
        ),
        (
            "x509 -in signcerts/cert.pem -pubkey -noout -out",
            "public.pem",
        ),
    ] {
        stdout_of(
            Command::new("openssl")
                .args(words(line))
                .arg(file)
                .current_dir(project.join(msp)),
        );
    }
}

#[track_caller]
fn verify(project: &Project, msp: &str, message: &[u8], signature: &[u8]) {
    std::fs::write(project.join("message"), message).unwrap();
    std::fs::write(project.join("signature"), signature).unwrap();
    let public = format!("{msp}/public.pem");
    let line = if msp.starts_with("ed25519") {
        format!("pkeyutl -verify -pubin -inkey {public} -rawin -in message -sigfile signature")
    } else {
        format!("dgst -sha256 -verify {public} -signature signature message")
    };
    project.execute(Command::new("openssl").args(words(&line)));
}

/// Whether the signature's S is below half the curve order, which starts with 7f on both curves.
fn is_low(der: &[u8]) -> bool {
    let r = usize::from(der[3]);
    let s = &der[4 + r..];
    let field = if der.len() > 80 { 48 } else { 32 };
    let length = usize::from(s[1]);
    let bytes = &s[2..];
    length < field || length == field && bytes[0] <= 0x7f
}

#[test]
fn failed_signing_leaves_the_file_unchanged() {
    let project = changed();
    project.ok("channel update --from current.block -o update.pb");
    let before = project.tree(".");
    let said = project
        .fabkube("channel sign current.block --msp-dir nowhere --msp-id Org1MSP")
        .wrong();
    assert!(
        said.stderr.contains("FK0434") && said.stderr.contains("FK0306"),
        "expected both errors:\n{}",
        said.stderr
    );
    assert!(project.tree(".") == before);
}
