//! The Docker that peers build and start chaincodes with.

use crate::workload::embeds;
use crate::{Image, Resources, Storage, Workload};
use serde::Serialize;

/// The connection of a peer to its Docker.
#[derive(Clone, Debug, Serialize)]
pub struct Docker {
    /// The Docker daemon's address: `unix://` and a path, or `tcp://` and a host with its port.
    pub endpoint: String,
    pub host: DockerHost,
}

/// Where a peer's Docker daemon runs; templates read `kind`.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum DockerHost {
    /// In the peer's pod.
    Pod(Dind),
    /// In a separate pod, which an org's peers share.
    Org,
    /// On the machine where the peer runs.
    Machine(MachineDocker),
}

/// Docker in a peer's pod.
#[derive(Clone, Debug, Serialize)]
pub struct Dind {
    pub image: Image,
    pub resources: Resources,
    /// The volume for the images that Docker builds; `None` if they are lost with the pod.
    pub storage: Option<Storage>,
}

/// The Docker daemon of the machine on which a peer runs.
#[derive(Clone, Debug, Serialize)]
pub struct MachineDocker {
    /// The path of Docker's socket on the machine.
    pub socket: String,
    /// The ID of the group that owns the socket.
    pub group: u32,
}

/// The Docker that an org's peers share.
#[derive(Clone, Debug, Serialize)]
pub struct DockerServer {
    /// The pod of the Docker daemon. It is named `<org>-docker`, as is its PersistentVolumeClaim.
    #[serde(flatten)]
    pub workload: Workload,
    pub port: u16,
    /// The volume for the images that Docker builds.
    pub storage: Storage,
}

embeds!(DockerServer, workload: Workload);
