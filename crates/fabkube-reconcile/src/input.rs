//! Everything that a plan needs to know about the files and the run.

use crate::{Deployer, RunLimits, RunMode, RunScope};
use fabkube_desired::{
    AgentBundle, Bundle, ChannelFacts, Desired, ManifestChecksums, NamespacedName, PlanFacts,
    ProjectFacts,
};
use std::collections::BTreeSet;

/// The input that [`crate::plan()`] compares with an observation. `Self::for_cli` and
/// `Self::for_agent` build it.
#[derive(Clone, Debug)]
pub struct PlanInput {
    /// The organizations, nodes, workloads and channels in the files.
    pub desired: Desired,
    /// The signing keys, digests of Secrets, revocations and packages in the files.
    pub facts: PlanFacts,
    /// The genesis block and the digests of each channel.
    pub channels: ChannelFacts,
    /// The checksums that show whether another tool has applied each workload's manifest. Empty if
    /// this run applies the manifests itself.
    pub checksums: ManifestChecksums,
    /// What only the user's machine knows, such as volumes and certificates. Empty for agents.
    pub project: ProjectFacts,
    /// What this run may change, and for whom it signs.
    pub limits: RunLimits,
}

/// What a run on the user's machine knows in addition to the bundle.
pub struct CliRun {
    pub limits: RunLimits,
    pub project: ProjectFacts,
    pub checksums: ManifestChecksums,
    /// The project's public key for backups, which a bundle has only if backups are scheduled.
    pub backup_key: Option<String>,
}

/// What a run in a pod knows in addition to the bundle.
pub struct AgentRun<'a> {
    /// The namespace and the name of the bundle.
    pub bundle_key: &'a NamespacedName,
    /// The MSP IDs of the administrators whose keys the pod mounts.
    pub signer_msp_ids: BTreeSet<String>,
    pub task: &'a AgentTask,
}

/// What a pod does with its bundle.
#[derive(Clone, Debug)]
pub enum AgentTask {
    /// The pod brings the orgs in its bundle's namespace in line with the files.
    Converge {
        /// The chaincodes that may change, by name; `None` for all.
        only_chaincodes: Option<BTreeSet<String>>,
        /// `None` for a flow.
        deployer: Option<Deployer>,
    },
    /// The pod saves a backup of the whole network.
    Backup,
}

impl PlanInput {
    /// The input of a run on the user's machine. `channels` must be computed from `bundle`.
    pub fn for_cli(bundle: &Bundle, channels: ChannelFacts, run: CliRun) -> Self {
        Self {
            desired: bundle.desired.clone(),
            facts: PlanFacts {
                backup_key: run.backup_key,
                ..bundle.facts.clone()
            },
            channels,
            checksums: run.checksums,
            project: run.project,
            limits: run.limits,
        }
    }

    /// The input of a run in a pod, which has no project facts. `channels` must be computed from
    /// `agent_bundle`.
    pub fn for_agent(
        agent_bundle: &AgentBundle,
        channels: ChannelFacts,
        run: AgentRun<'_>,
    ) -> Self {
        let Bundle { desired, facts, .. } = &agent_bundle.bundle;
        let base_limits = RunLimits {
            signer_msp_ids: run.signer_msp_ids,
            bundle_checksum: agent_bundle.files_checksum.clone(),
            ..RunLimits::default()
        };
        let limits = match run.task {
            AgentTask::Backup => base_limits,
            AgentTask::Converge {
                only_chaincodes,
                deployer,
            } => {
                let orgs_in_agent_namespace = desired
                    .orgs
                    .iter()
                    .filter(|org| org.msp_secret.namespace == run.bundle_key.namespace)
                    .map(|org| org.name.clone())
                    .collect();
                RunLimits {
                    mode: RunMode::Agent {
                        bundle: run.bundle_key.clone(),
                    },
                    orgs: Some(orgs_in_agent_namespace),
                    chaincodes: only_chaincodes.clone(),
                    cleans_up_as: deployer.clone(),
                    closed_services: agent_bundle.closed_services.clone(),
                    ..base_limits
                }
            }
        };

        Self {
            desired: desired.clone(),
            facts: facts.clone(),
            channels,
            checksums: agent_bundle.checksums.clone(),
            project: ProjectFacts::default(),
            limits,
        }
    }

    /// The part of the network that this run may change.
    pub fn scope(&self) -> RunScope<'_> {
        RunScope {
            desired: &self.desired,
            limits: &self.limits,
        }
    }
}
