//! Tests stored blocks: they are kept, and checked against the lock file, the store and the files.

use crate::testing::{block_of, codes, group, public, raft_consenters, reference_block};
use crate::*;
use fabkube_diagnostics::{Code, Problems};
use fabkube_fs::testing::plain_path;
use fabkube_network::{CertificateSource, Network};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabkube_resolve::sample::{raft_two_orgs, raft_two_orgs_by_domain};

/// The problems reported for a stored file.
fn validated(network: &Network, block: &[u8]) -> Problems {
    let dir = tempfile::tempdir().unwrap();
    fabkube_fs::testing::write(&dir.path().join("mychannel.block"), block).unwrap();
    let mut problems = Problems::new();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    let _ = read_stored_channels(network, &store, &Lock::default(), &mut problems).and_then(
        |history| {
            let public = public(network);
            let encoding = crate::EncodingInput::new(network, &public, AddressForm::Deployed);
            ensure_genesis_blocks(encoding, history, &store, &Lock::default(), &mut problems)
        },
    );
    problems
}

/// The content of files from others is checked before it becomes part of a file name.
#[test]
fn a_genesis_block_needs_a_valid_channel_name() {
    let network = raft_two_orgs();
    let named =
        |name: &str| read_genesis_block(&block_of(name, group(&network, AddressForm::Deployed)));
    assert!(named("mychannel").is_ok());
    assert!(named("../../mychannel").is_err());
}

#[test]
fn configtxgen_block_works_if_its_hosts_resolve() {
    let network = raft_two_orgs();
    let problems = validated(&network, &reference_block());
    assert_eq!(codes(&problems), [Code::UnresolvableBlockHosts]);
    let error = problems.iter().next().unwrap();
    assert!(error.message.contains("`orderer0.example.com`"), "{error}");

    let by_domain = raft_two_orgs_by_domain();
    let problems = validated(&by_domain, &reference_block());
    assert!(problems.is_empty(), "{problems:?}");
}

#[test]
fn the_keys_of_our_consenters_are_pinned() {
    let dir = tempfile::tempdir().unwrap();
    let mut network = raft_two_orgs();
    fabkube_fs::testing::write(&dir.path().join("mychannel.block"), &reference_block()).unwrap();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    let consenter_keys = |network: &Network| {
        read_stored_channels(network, &store, &Lock::default(), &mut Problems::new())
            .unwrap()
            .consenter_keys
    };
    let public = public(&network);
    let keys: Vec<String> = public.orgs[0]
        .nodes
        .iter()
        .map(|node| node.tls.certificate.key_fingerprint.clone())
        .collect();
    assert_eq!(
        consenter_keys(&network)
            .into_iter()
            .map(|p| p.fingerprint)
            .collect::<Vec<_>>(),
        keys
    );
    // One consenter is external; another is in the block, but no longer in the files.
    let consenters = raft_consenters(&mut network);
    consenters[0].server_tls_cert = CertificateSource::File("their.crt".into());
    consenters.pop();
    assert_eq!(
        consenter_keys(&network)
            .into_iter()
            .map(|p| p.fingerprint)
            .collect::<Vec<_>>(),
        keys[1..]
    );
}
