//! The volumes that fabkube adds to a node's pod, the claims for them, and where its container
//! mounts them. `pod` adds the user's own volumes.

use fabkube_network::{
    ChaincodeRuntime, DockerHost, OperationsPort, Paths, Role, StateDatabase, Storage, VolumeClaim,
};

/// The volume claims of a node's StatefulSet: for its ledger, CouchDB and Docker.
pub(super) fn claims(
    ledger_storage: Storage,
    database: Option<&StateDatabase>,
    runtime: Option<&ChaincodeRuntime>,
) -> Vec<VolumeClaim> {
    let claim = |name, storage| VolumeClaim { name, storage };
    let mut claims = vec![claim("data", ledger_storage)];
    if let Some(StateDatabase::CouchDb(couchdb)) = database {
        claims.push(claim("couchdb", couchdb.storage.clone()));
    }
    let docker = runtime.and_then(ChaincodeRuntime::docker);
    if let Some(DockerHost::Pod(dind)) = docker.map(|docker| &docker.host)
        && let Some(storage) = &dind.storage
    {
        claims.push(claim("dind-data", storage.clone()));
    }
    claims
}

/// The paths in a node's container where something is mounted.
pub(super) fn mount_paths(
    role: Role,
    genesis_secret: Option<&String>,
    runtime: Option<&ChaincodeRuntime>,
    operations: &OperationsPort,
) -> Vec<&'static str> {
    let paths = Paths::STANDARD;
    let data_dir = match role {
        Role::Peer => paths.peer_data,
        Role::Orderer => paths.orderer_data,
    };
    let mut mounts = vec![
        paths.config,
        paths.scripts,
        data_dir,
        paths.msp,
        paths.tls,
        "/tmp",
    ];

    if genesis_secret.is_some() {
        mounts.push(paths.genesis);
    }
    if operations.client_ca_secret().is_some() {
        mounts.push(paths.operations);
    }

    let docker = runtime.and_then(ChaincodeRuntime::docker);
    let has_docker_socket = docker
        .is_some_and(|docker| matches!(docker.host, DockerHost::Pod(_) | DockerHost::Machine(_)));
    if has_docker_socket {
        mounts.push(paths.docker);
    }
    if let Some(ChaincodeRuntime::K8s(_)) = runtime {
        mounts.push(paths.k8s_builder);
    }
    mounts
}
