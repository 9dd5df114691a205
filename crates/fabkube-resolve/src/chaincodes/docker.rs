//! The Docker that builds and runs chaincodes: one beside each peer, one for all peers of an org,
//! or the one of the peers' machines.

use crate::context::Context;
use crate::pod::{self, settings};
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::Code;
use fabkube_network::addresses::port;
use fabkube_network::{
    ChaincodeRuntime, Dind, Docker, DockerHost, DockerServer, MachineDocker, Paths, PodSecurity,
    names,
};
use fabkube_project::choices::Sharing;
use fabkube_project::is_non_empty;
use fabkube_project::values::{DindSettings, DockerSocketSettings, NodeSettings};

/// The default volume size of a Docker that peers share. It always has a volume, because a peer
/// builds a chaincode only once while it runs (fabric `core/chaincode/container_runtime.go`,
/// Build): without the built images, calls would fail until the peers restart.
const DEFAULT_SHARED_VOLUME_SIZE: &str = "10Gi";

/// The Docker-in-Docker daemon that an org's peers use: one in each peer's pod, or one that the
/// whole org shares.
pub(crate) fn resolve_dind(
    cx: &Context<'_>,
    org: &OrgDraft,
    dind_settings: &DindSettings,
) -> Docker {
    let sharing = settings::parse_choice(cx, &dind_settings.servers, "Docker sharing mode");
    if sharing == Some(Sharing::Org) {
        let host = cx.service_fqdn(&names::docker(&org.name), &org.namespace);
        return Docker {
            endpoint: format!("tcp://{host}:{}", port::DOCKER),
            host: DockerHost::Org,
        };
    }

    let dind = Dind {
        image: settings::resolve_image(cx, &dind_settings.image, cx.version.docker_tag()),
        resources: settings::resources(cx, &dind_settings.resources),
        storage: is_non_empty(&dind_settings.storage.size)
            .then(|| settings::storage(cx, &dind_settings.storage)),
    };
    Docker {
        endpoint: format!("unix://{}", Paths::STANDARD.docker_socket),
        host: DockerHost::Pod(dind),
    }
}

/// The workload of the Docker daemon that all peers of an org share; `None` if they share none.
pub(crate) fn shared_docker_server(
    cx: &Context<'_>,
    org: &OrgDraft,
    runtime: Option<&ChaincodeRuntime>,
) -> Option<DockerServer> {
    let docker = runtime?.docker()?;
    if !matches!(docker.host, DockerHost::Org) {
        return None;
    }

    let chaincode_settings = cx.inputs.values.chaincode_settings(&org.domain);
    let name = names::docker(&org.name);
    org.check_object_name(cx, "Docker", &name, names::MAX_STATEFUL_SET_NAME_LENGTH);

    let dind_settings = &chaincode_settings.dind;
    let mut storage_settings = dind_settings.storage.clone();
    if !is_non_empty(&storage_settings.size) {
        storage_settings.size.value = String::from(DEFAULT_SHARED_VOLUME_SIZE);
    }

    let labels = names::labels(&cx.network_name, "docker", names::DOCKER, Some(&org.name));
    let managed_parts = pod::ManagedParts {
        security_level: PodSecurity::Privileged,
        ..pod::ManagedParts::new(
            labels,
            settings::resolve_image(cx, &dind_settings.image, cx.version.docker_tag()),
        )
    };
    let pod_settings = NodeSettings {
        resources: dind_settings.resources.clone(),
        ..cx.inputs.values.org_pod_settings(&org.domain, "chaincode")
    };
    Some(DockerServer {
        workload: pod::workload(cx, &name, &org.namespace, &pod_settings, managed_parts),
        port: port::DOCKER,
        storage: settings::storage(cx, &storage_settings),
    })
}

/// The Docker daemon of the machine on which a peer runs, reached through its socket. Reports an
/// invalid socket path or group ID.
pub(crate) fn resolve_machine_docker(
    cx: &Context<'_>,
    socket_settings: &DockerSocketSettings,
) -> Docker {
    let DockerSocketSettings { path, group } = socket_settings;
    if !path.starts_with('/') || path.split('/').any(|part| part == "..") {
        let message = format!("invalid socket path `{path}`");
        let help = "write an absolute path; the usual one is `/var/run/docker.sock`";
        cx.report_at(Code::UnusableSetting, &path.place, message, help);
    }

    let group_id = u32::try_from(group.value).unwrap_or_else(|_| {
        let message = format!("invalid group ID `{group}`");
        let help = "write the number that `stat -c %g /var/run/docker.sock` prints on a machine of \
                    the cluster";
        cx.report_at(Code::UnusableSetting, &group.place, message, help);
        0
    });

    let machine = MachineDocker {
        socket: path.value.clone(),
        group: group_id,
    };
    Docker {
        // Pods mount the machine's socket at the standard path, whatever `path` is.
        endpoint: format!("unix://{}", Paths::STANDARD.docker_socket),
        host: DockerHost::Machine(machine),
    }
}
