//! Finds the namespaces that the manifests would take over from other applications.

use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice};
use fabkube_network::Network;
use fabkube_project::lock::Lock;

/// The problem of namespaces that were shared before, or that are new and that other applications
/// may use. The manifests would label them for those too, and deleting the manifests would delete
/// their objects. Only the user can know that.
pub(super) fn problem(old_lock: &Lock, network: &Network) -> Option<Problem> {
    // The name of the network or of an org is often that of a product or a stage, such as `prod`.
    let own_prefix = format!("{}-", network.name);
    let may_be_foreign = |name: &str| {
        !name.starts_with(&own_prefix)
            && !name.contains("fabric")
            && old_lock.namespaces().all(|known| known != name)
            && network.orgs.iter().any(|org| org.namespace == name)
    };
    let names: Vec<_> = network
        .namespaces_created_by_default
        .iter()
        .filter(|name| old_lock.shared_namespaces.contains(&name.value) || may_be_foreign(name))
        .collect();

    let (noun, help) = match names.len() {
        0 => return None,
        1 => (
            "namespace",
            advice!(
                "if it is only for this network, write `create: true` under `namespaces` in {}; \
                 otherwise, write `create: false`, and create the namespace yourself if it does not \
                 exist",
                ValuesFile
            ),
        ),
        _ => (
            "namespaces",
            advice!(
                "if all are only for this network, write `create: true` under `namespaces` in {}; \
                 otherwise, write `create: false`, and create the missing ones yourself",
                ValuesFile
            ),
        ),
    };
    let message = format!(
        "the manifests would take over the {noun} {}, where other applications may run",
        list_all(names.iter().map(|name| format!("`{name}`")))
    );
    let places = names.iter().map(|name| name.place.clone());
    Some(
        Problem::new(Code::ForeignNamespace, message)
            .at_places(places)
            .help(help),
    )
}

/// Records which namespaces are shared. One that has left the files stays, because it may return.
pub(super) fn record(network: &Network, lock: &mut Lock) {
    for namespace in &network.namespaces {
        if namespace.create {
            lock.shared_namespaces.remove(&namespace.name);
        } else {
            lock.shared_namespaces.insert(namespace.name.clone());
        }
    }
}
