//! Recognizes files, Secrets and pods from before a revocation or a new CA. kubectl applies such
//! manifests like any others, but it leaves the records alone.

use crate::observed::Inventory;
use crate::record::Retirement;
use crate::{Observed, PlanInput};
use fabkube_crypto::Revocations;
use fabkube_desired::{Desired, DesiredNode, DesiredOrg, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_project::lock::{CaRotation, RotationStage};
use std::collections::BTreeSet;

/// The remedy for older files. Applying them would complete the harm.
pub fn outdated_files_help() -> Advice {
    advice!(
        "get the newest files, or undo the `git revert`, and run {} with those",
        command::apply()
    )
}

/// The problem to report if the files are older than the network's records; otherwise `None`. An
/// agent refuses any missing CA, stage or revocation. A person's run refuses only a missing CA: it
/// can get consent to undo a revocation, and takes the stage of a new CA from the cluster.
pub(crate) fn outdated_files_problem(input: &PlanInput, inventory: &Inventory) -> Option<Problem> {
    let scope = input.scope();
    let is_agent = scope.is_agent();
    let outdated_org = scope.managed_orgs().find(|org| {
        // Agents are stricter: unlike a user's run, they can neither get consent to undo a
        // revocation, nor adopt the stage that a CA replacement has reached in the cluster.
        if is_agent {
            let revocations = input.facts.revocations_of(org);
            inventory.is_further_in_ca_replacement(org)
                || inventory.has_revocations_beyond(&input.desired, org, revocations)
        } else {
            inventory.has_newer_ca(org)
        }
    })?;

    let message = format!(
        "these files are older than the network, which has revoked or replaced keys of {} since",
        outdated_org.msp_id
    );
    Some(Problem::new(Code::OutdatedFiles, message).help(outdated_files_help()))
}

impl Inventory {
    /// Advances a CA rotation to the stage that the records have reached. Returns `None` if the
    /// rotation has ended.
    pub fn advance_rotation(&self, mut rotation: CaRotation) -> Option<CaRotation> {
        let retired_cas = &mut rotation.former_ca_keys;
        retired_cas.retain(|ca| self.retirement(ca) != Some(Retirement::Dropped));
        if retired_cas.iter().all(|ca| self.retirement(ca).is_some()) {
            rotation.stage = RotationStage::Switch;
        }
        (!rotation.former_ca_keys.is_empty()).then_some(rotation)
    }

    /// Whether the records know a newer CA or a revocation of an org that the files lack.
    pub(crate) fn has_newer_keys_than(&self, desired: &Desired, org: &DesiredOrg) -> bool {
        self.has_newer_ca(org)
            || self.has_revocations_beyond(desired, org, &org.current_revocations)
    }

    fn retirement(&self, ca: &str) -> Option<Retirement> {
        self.records
            .values()
            .filter_map(|record| record.retired_cas.get(ca))
            .max()
            .copied()
    }

    fn has_newer_ca(&self, org: &DesiredOrg) -> bool {
        org.ca_fingerprints
            .iter()
            .any(|ca| !org.retired_cas.contains_key(ca) && self.retirement(ca).is_some())
    }

    fn is_further_in_ca_replacement(&self, org: &DesiredOrg) -> bool {
        org.ca_fingerprints
            .iter()
            .any(|ca| self.retirement(ca) > Retirement::for_ca(ca, org))
    }

    /// Whether the records list certificates that an org's current CAs have revoked, and that are
    /// not among `known_revocations`.
    fn has_revocations_beyond(
        &self,
        desired: &Desired,
        org: &DesiredOrg,
        known_revocations: &BTreeSet<String>,
    ) -> bool {
        // Orgs in different channels can share an MSP ID, which records cannot tell apart.
        let shares_msp_id = desired
            .orgs
            .iter()
            .any(|other_org| other_org.msp_id == org.msp_id && other_org.name != org.name);
        if shares_msp_id {
            return false;
        }

        let contains_org_ca = |fingerprints: &BTreeSet<String>| {
            org.ca_fingerprints
                .iter()
                .any(|fingerprint| fingerprints.contains(fingerprint))
        };
        let is_from_retired_ca = |revocation: &String| {
            org.retired_cas
                .values()
                .any(|ca| ca.revoked.contains(revocation))
        };
        self.records
            .values()
            .filter(|record| contains_org_ca(&record.ca_fingerprints))
            .filter_map(|record| record.revoked.get(&org.msp_id))
            .flat_map(|recorded_revocations| recorded_revocations.difference(known_revocations))
            .any(|revocation| !is_from_retired_ca(revocation))
    }
}

impl Observed {
    /// Whether an org's Secrets are from before a revocation or a new CA.
    pub fn has_outdated_secret(&self, desired: &Desired, org: &DesiredOrg) -> bool {
        // Check the nodes' Secrets too. The org's Secret can look current after older manifests
        // were applied, because kubectl keeps the CRLs that `fabkube apply` has added.
        let has_revoked_node_secret = desired
            .nodes
            .iter()
            .any(|node| node.org == org.name && self.has_revoked_secret(node));
        if has_revoked_node_secret {
            return true;
        }

        let inventory = &self.inventory;
        let Some(secret_cas) = self.ca_fingerprints_by_secret.get(&org.msp_secret) else {
            return false;
        };
        let furthest_retirement = secret_cas
            .iter()
            .filter_map(|ca| inventory.retirement(ca))
            .max();
        let has_outdated_cas = match furthest_retirement {
            Some(Retirement::Dropped) => true,
            // An unused CA is still trusted, so the Secret is outdated only if it lacks a CA.
            Some(Retirement::Unused) => !org.ca_fingerprints.is_subset(secret_cas),
            None => false,
        };
        if has_outdated_cas {
            return true;
        }

        // If the files lack the newest CA, revocations cannot be compared: the files cannot tell
        // which revocations have ended with their own CA.
        if inventory.has_newer_ca(org) {
            return false;
        }
        self.revocations_by_secret
            .get(&org.msp_secret)
            .is_some_and(|revoked| inventory.has_revocations_beyond(desired, org, revoked))
    }

    /// Whether a node's Secrets have a revoked key that it has already given up. A consenter keeps
    /// such a key until its turn.
    fn has_revoked_secret(&self, node: &DesiredNode) -> bool {
        let holder = NamespacedName::new(&node.key.namespace, &node.common_name);
        let Some(secret_certs) = self.activity.certificates.get(&holder) else {
            return false;
        };
        let names_secret_cert = |revoked_name: &String| {
            secret_certs
                .iter()
                .any(|certificate| Revocations::name_has_serial_of(revoked_name, certificate))
        };

        self.inventory.records.values().any(|record| {
            let is_node_recorded = record.key_digests.contains_key(&node.key.name);
            let secret_has_recorded_key = secret_certs
                .iter()
                .any(|certificate| record.has_key(node, &certificate.key_fingerprint));
            let has_node_replaced_key = is_node_recorded && !secret_has_recorded_key;
            has_node_replaced_key
                && record
                    .revoked
                    .get(&node.msp_id)
                    .is_some_and(|revoked_names| revoked_names.iter().any(names_secret_cert))
        })
    }

    /// Whether a node has run with the key in the files, and has started with another one since.
    pub(crate) fn has_reverted_key(&self, node: &DesiredNode) -> bool {
        self.has_outdated_key(node)
            && self
                .inventory
                .records
                .values()
                .any(|record| record.has_tls_key_of(node))
    }
}
