//! Leads a network through the stages in which a CA is replaced. Each stage is a plan of its own,
//! as if the files had changed three times. The generator's `ca_rotation` defines them.
//!
//! The cluster says how far it has come. The lock file can be behind it, such as in CI, or ahead.

use crate::prepare::prepare_despite_faults;
use crate::target::DeployTarget;
use crate::{Error, UserInterface, discarding_warnings};
use fabkube_desired::DesiredOrg;
use fabkube_diagnostics::words::list_at_most;
use fabkube_project::lock::{self, Replacements, RotationStage};

/// The orgs that this run may change, each with its key in [`Replacements`].
fn managed_orgs_with_lock_keys(
    target: &DeployTarget,
) -> impl Iterator<Item = (String, &DesiredOrg)> {
    let desired = &target.live.desired;
    let scope = target.live.scope();
    target
        .network
        .orgs
        .iter()
        .zip(&desired.orgs)
        .map(|(org, desired_org)| (lock::folder_key(&org.dir()), desired_org))
        .filter(move |(_, org)| scope.manages(&org.name))
}

/// The earliest stage of a CA replacement among the orgs that this run may change; `None` if none
/// of them is replacing a CA.
fn earliest_stage(target: &DeployTarget) -> Option<RotationStage> {
    managed_orgs_with_lock_keys(target)
        .filter_map(|(key, _)| target.ca_rotations.get(&key))
        .map(|rotation| rotation.stage)
        .min()
}

impl DeployTarget {
    /// Rebuilds the target for these stages of CA replacements, unless it already has them.
    fn rebuild_for_stages(&mut self, rotations: Replacements) -> Result<(), Error> {
        if rotations != self.ca_rotations {
            let mut options = self.options.clone();
            options.ca_rotations = Some(rotations);
            let prepared = discarding_warnings(|problems| {
                prepare_despite_faults(self.network.clone(), options, problems)
            })?;

            *self = Self::new(prepared, self.live.cluster.clone());
        }
        Ok(())
    }

    /// Rebuilds the target for the stage that each org's CA replacement has reached in the cluster.
    /// The stage comes from the org's Secret, if that can be read. Older manifests can overwrite
    /// the Secret, so a later stage in the records counts.
    pub async fn adopt_cluster_ca_stages(&mut self) -> Result<(), Error> {
        let mut rotations = self.ca_rotations.clone();
        for (lock_key, org) in managed_orgs_with_lock_keys(self) {
            if org.retired_cas.is_empty() {
                continue;
            }
            let secret = match self.live.cluster.read_secret(&org.msp_secret).await {
                Err(
                    fabkube_kubernetes::Error::NotFound(_)
                    | fabkube_kubernetes::Error::Forbidden(_),
                ) => continue,
                result => result?,
            };
            let retired_cas = org.retired_cas.keys().cloned().collect();
            let current_cas = org
                .ca_fingerprints
                .difference(&retired_cas)
                .cloned()
                .collect();
            match fabkube_crypto::rotation_in_cluster(&secret, &current_cas, &retired_cas) {
                Some(rotation) => rotations.insert(lock_key, rotation),
                None => rotations.remove(&lock_key),
            };
        }

        // The records of the channels may show a later stage than the Secrets do.
        if !rotations.is_empty() {
            let inventory = self.live.read_inventory().await?;
            rotations = rotations
                .into_iter()
                .filter_map(|(lock_key, rotation)| {
                    let unfinished_rotation = inventory.advance_rotation(rotation)?;
                    Some((lock_key, unfinished_rotation))
                })
                .collect();
        }
        self.rebuild_for_stages(rotations)
    }

    /// Advances the CA replacements of the orgs in the earliest stage, and rebuilds the target.
    /// Returns `false` if no org that this run may change has a stage left.
    pub(crate) fn advance_ca_stage(&mut self) -> Result<bool, Error> {
        let Some(current_stage) = earliest_stage(self) else {
            return Ok(false);
        };

        let mut rotations = self.ca_rotations.clone();
        for (lock_key, _) in managed_orgs_with_lock_keys(self) {
            match current_stage {
                RotationStage::Trust => {
                    if let Some(rotation) = rotations.get_mut(&lock_key) {
                        rotation.stage = RotationStage::Switch;
                    }
                }
                RotationStage::Switch => {
                    // The last stage, which drops the old CA, is represented by having no rotation.
                    rotations.remove(&lock_key);
                }
            }
        }
        self.rebuild_for_stages(rotations)?;
        Ok(true)
    }

    /// Tells the user which stage of a CA replacement the next plan is for, and what follows it.
    /// Says nothing if no further stage follows.
    pub(crate) fn announce_ca_stage(&self, user: &impl UserInterface) {
        let stage = match earliest_stage(self) {
            None => return,
            Some(RotationStage::Trust) => {
                "1 of 3: nodes and channels get the new CA beside the old one"
            }
            Some(RotationStage::Switch) => "2 of 3: nodes and administrators get their new keys",
        };
        let affected_identities: Vec<_> = managed_orgs_with_lock_keys(self)
            .filter(|(_, org)| org.is_replacing_ca())
            .flat_map(|(_, org)| &org.users_of_retired_cas)
            .collect();
        let max_listed = 20;
        user.note(&format!(
            "note: replacing a CA, stage {stage}. Stage 3 drops the old CA, and needs consent. \
             From stage 2 on, give applications the new certificates and keys of {}",
            list_at_most(max_listed, affected_identities.iter())
        ));
    }
}
