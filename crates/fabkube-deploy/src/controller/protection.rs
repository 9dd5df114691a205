//! Protects the volumes of a network that was an experiment when a command planned its work.

use super::NetworkClient;
use crate::UserInterface;
use fabkube_kubernetes::Error;
use fabkube_network::Network;
use std::collections::BTreeSet;

impl NetworkClient {
    /// Gives the claims of this run's StatefulSets their finalizer, unless `protectVolumes` is
    /// false. A failure is only a warning, because it must not stop a backup.
    pub async fn protect_volumes(&self, network: &Network, user: &impl UserInterface) {
        if network.protects_volumes != Some(false)
            && let Err(error) = self.add_finalizers().await
        {
            user.note(&format!(
                "warning: the volume claims are not protected until the next deployment: {error}"
            ));
        }
    }

    async fn add_finalizers(&self) -> Result<(), Error> {
        let owners: Vec<_> = self.scope().stateful_sets().map(|set| &set.key).collect();
        let namespaces: BTreeSet<_> = owners.iter().map(|owner| &owner.namespace).collect();
        for namespace in namespaces {
            for (key, claim) in self.cluster.claims(namespace).await? {
                let is_own = owners
                    .iter()
                    .any(|owner| owner.namespace == key.namespace && owner.owns_claim(&key.name));
                // A pending claim may have to be deleted, for another StorageClass.
                if is_own && !claim.is_protected && !claim.is_being_deleted && !claim.is_pending {
                    self.cluster.protect_claim(&self.desired.name, &key).await?;
                }
            }
        }
        Ok(())
    }
}
