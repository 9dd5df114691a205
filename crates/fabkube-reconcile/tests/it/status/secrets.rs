//! Secrets that keep a node from restarting.

use super::*;
use fabkube_reconcile::observed::SecretFault;

#[test]
fn an_outdated_secret_is_named_with_its_files() {
    let mut case = healthy();
    let faults = [
        ("a-msp".into(), SecretFault::Unreadable),
        (
            "a-tls".into(),
            SecretFault::OutdatedFiles(vec!["clients.crt".into()]),
        ),
    ];
    case.observed
        .outdated_secrets
        .insert(key("a"), faults.into());
    let status = case.expect("Unhealthy; OutdatedSecret a-tls");
    assert!(status.problems[0].message.contains("`clients.crt`"));
    assert!(status.is_stuck());
}
