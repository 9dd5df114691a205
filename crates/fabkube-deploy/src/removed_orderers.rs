//! Builds with the running orderers that neither the files nor the lock file have, as after a `git
//! revert`. New peers need address overrides for them, because old blocks name them.

use crate::controller::observe::observe_cluster;
use crate::{
    DeployOptions, DeployTarget, Error, Message, UserInterface, discarding_warnings, prepare,
};
use fabkube_channel::Membership;
use fabkube_diagnostics::{Code, Problem, Problems, advice, command};
use fabkube_network::Channel;
use fabkube_project::lock::RemovedOrderers;
use std::collections::{BTreeMap, BTreeSet};

impl DeployTarget {
    /// Reports the running orderers that the lock file lacks, and rebuilds the target in memory with
    /// them. If another tool applies the manifests, only the project's lock file can add them.
    pub(crate) async fn adopt_removed_orderers(
        &mut self,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        let Some(stores) = &self.unsaved_stores else {
            return Ok(());
        };
        let removed_orderers = self.find_removed_orderers().await?;
        let mut lock = stores.new_lock.clone();
        lock.record_removed_orderers(&removed_orderers);
        if lock == stores.new_lock {
            return Ok(());
        }

        let mut problems = Problems::new();
        problems.push(self.outdated_lock_note());
        user.show(Message::Warnings(&problems));
        if self.live.scope().applies_manifests() {
            let options = DeployOptions {
                removed_orderers: Some(removed_orderers),
                ..self.options.clone()
            };
            let prepared = discarding_warnings(|problems| prepare(options, problems))?;
            *self = Self::new(prepared, self.live.cluster.clone());
        }
        Ok(())
    }

    /// Finds the endpoints of the orderers that only the cluster has. Asks the nodes only if the
    /// files lack one of them.
    async fn find_removed_orderers(&self) -> Result<RemovedOrderers, fabkube_kubernetes::Error> {
        let desired = &self.live.desired;
        let cluster_state = observe_cluster(&self.live).await?;
        let mut removed = RemovedOrderers::default();
        if cluster_state.removed_nodes(desired).next().is_none() {
            return Ok(removed);
        }

        let no_configs = BTreeMap::new();
        let observed = Box::pin(self.live.observe(&no_configs)).await?;
        for channel in &self.network.channels {
            if !channel.belongs_to_other_party()
                && let Some(running) = observed.membership(&channel.name)
            {
                let endpoints = self.removed_endpoints(channel, running);
                removed.insert(channel.name.clone(), endpoints);
            }
        }
        Ok(removed)
    }

    /// The endpoints that a running channel lists only for our own orgs, and that its files lack.
    fn removed_endpoints(&self, channel: &Channel, running: &Membership) -> BTreeSet<String> {
        let mut own_endpoints = BTreeSet::new();
        let mut remaining_endpoints: BTreeSet<_> = channel
            .config
            .endpoints()
            .map(|address| address.deployed_host_port().to_string())
            .collect();
        for (msp_id, endpoints) in &running.orderer_endpoints {
            let endpoints = endpoints.iter().map(ToString::to_string);
            if self.network.orgs.iter().any(|org| org.msp_id == *msp_id) {
                own_endpoints.extend(endpoints);
            } else {
                remaining_endpoints.extend(endpoints);
            }
        }
        &own_endpoints - &remaining_endpoints
    }

    fn outdated_lock_note(&self) -> Problem {
        let lock_file = self.options.project.lock_file();
        let message = format!(
            "the network has an orderer that `{}` does not know, as after a `git revert`",
            lock_file.display()
        );
        let help = if self.live.scope().applies_manifests() {
            "commit that file after `apply` has added the orderer to it".into()
        } else {
            advice!(
                "get that file from the commit that you have reverted, with `git checkout COMMIT \
                 -- {}`; then run {}, and commit the result",
                command::shell_quoted_path(lock_file.display()),
                command::fabkube("render")
            )
        };
        Problem::new(Code::LockLacksOrderer, message).help(help)
    }
}
