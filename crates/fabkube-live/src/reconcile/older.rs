//! Recognizes files, Secrets and pods from before a revocation or a new CA. kubectl applies such
//! manifests like any others, but it leaves the records alone.

use super::Observed;
use super::observed::Inventory;
use super::record::Retirement;
use crate::reconcile::PlanInput;
use fabkube_generate::crypto::Revocations;
use fabkube_generate::desired::{Desired, DesiredNode, DesiredOrg, Key};
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem};
use fabkube_model::lock::{CaRotation, RotationStage};
use fabkube_model::{advice, command};
use std::collections::BTreeSet;

/// The remedy for older files. Applying them would complete the harm.
pub fn remedy() -> Advice {
    let deploy = command::apply();
    advice!(
        "get the newest files, or undo the `git revert`, and run {} with those",
        deploy
    )
}

/// The problem to report if the files are older than the network's records; otherwise `None`. An
/// agent refuses any missing CA, stage or revocation. A person's run refuses only a missing CA: it
/// can get consent to undo a revocation, and takes the stage of a new CA from the cluster.
pub(super) fn refusal(input: &PlanInput, inventory: &Inventory) -> Option<Problem> {
    let org = input
        .scope()
        .managed_orgs()
        .find(|org| match input.scope().agent_bundle() {
            Some(_) => {
                let known = input.facts.revocations_of(org);
                inventory.is_in_later_stage(org)
                    || inventory.revokes_more(&input.desired, org, known)
            }
            None => inventory.has_newer_ca(org),
        })?;
    let message = format!(
        "these files are older than the network, which has revoked or replaced keys of {} since",
        org.msp_id
    );
    Some(Problem::new(Code::OutdatedFiles, message).help(remedy()))
}

impl Inventory {
    /// Advances a CA rotation to the stage that the records have reached. Returns `None` if the
    /// rotation has ended.
    pub fn advance_rotation(&self, mut replacing: CaRotation) -> Option<CaRotation> {
        let former = &mut replacing.former;
        former.retain(|ca| self.retirement(ca) != Some(Retirement::Dropped));
        if former.iter().all(|ca| self.retirement(ca).is_some()) {
            replacing.stage = RotationStage::Switch;
        }
        (!replacing.former.is_empty()).then_some(replacing)
    }

    /// Whether the records know a newer CA or a revocation of an org that the files lack.
    pub(super) fn is_newer_than(&self, desired: &Desired, org: &DesiredOrg) -> bool {
        self.has_newer_ca(org) || self.revokes_more(desired, org, &org.current_revocations)
    }

    fn retirement(&self, ca: &str) -> Option<Retirement> {
        let records = self.records.values();
        records
            .filter_map(|record| record.former_cas.get(ca))
            .max()
            .copied()
    }

    fn has_newer_ca(&self, org: &DesiredOrg) -> bool {
        let mut all = org.authorities.iter();
        all.any(|ca| !org.retired_cas.contains_key(ca) && self.retirement(ca).is_some())
    }

    fn is_in_later_stage(&self, org: &DesiredOrg) -> bool {
        let mut all = org.authorities.iter();
        all.any(|ca| self.retirement(ca) > Retirement::of(ca, org))
    }

    /// Whether the records list certificates that an org's current CAs have revoked, and that are
    /// not among the `known` revocations.
    fn revokes_more(&self, desired: &Desired, org: &DesiredOrg, known: &BTreeSet<String>) -> bool {
        // Orgs in different channels can share an MSP ID, which records cannot tell apart.
        let mut orgs = desired.orgs.iter();
        if orgs.any(|other| other.msp_id == org.msp_id && other.name != org.name) {
            return false;
        }
        self.records
            .values()
            .filter(|record| !record.authorities.is_disjoint(&org.authorities))
            .filter_map(|record| record.revoked.get(&org.msp_id))
            .flat_map(|revoked| revoked.difference(known))
            .any(|name| !org.retired_cas.values().any(|ca| ca.revoked.contains(name)))
    }
}

impl Observed {
    /// Whether an org's Secrets are from before a revocation or a new CA.
    pub(super) fn has_older_secret(&self, desired: &Desired, org: &DesiredOrg) -> bool {
        // kubectl keeps the lists of revocations that `fabkube apply` has added to a Secret.
        let mut nodes = desired.nodes.iter().filter(|node| node.org == org.name);
        if nodes.any(|node| self.has_revoked_secret(node)) {
            return true;
        }
        let inventory = &self.inventory;
        let Some(found) = self.authorities.get(&org.secret) else {
            return false;
        };
        match found.iter().filter_map(|ca| inventory.retirement(ca)).max() {
            Some(Retirement::Dropped) => true,
            Some(Retirement::Unused) if !org.authorities.is_subset(found) => true,
            // Such files cannot tell which revocations have ended with their CA.
            _ if inventory.has_newer_ca(org) => false,
            _ => {
                let revoked = self.revoked.get(&org.secret);
                revoked.is_some_and(|revoked| inventory.revokes_more(desired, org, revoked))
            }
        }
    }

    /// Whether a node's Secrets have a revoked key that it has already given up. A consenter keeps
    /// such a key until its turn.
    fn has_revoked_secret(&self, node: &DesiredNode) -> bool {
        let holder = Key::new(&node.key.namespace, &node.common_name);
        let Some(found) = self.activity.certificates.get(&holder) else {
            return false;
        };
        self.inventory.records.values().any(|record| {
            let mut revoked = record.revoked.get(&node.msp_id).into_iter().flatten();
            record.keys.contains_key(&node.key.name)
                && !found
                    .iter()
                    .any(|own| record.has_key(node, &own.key_fingerprint))
                && revoked.any(|name| found.iter().any(|own| Revocations::is_name_of(name, own)))
        })
    }

    /// Whether a node has run with the key in the files, and has started with another one since.
    pub(super) fn has_gone_back(&self, node: &DesiredNode) -> bool {
        let mut records = self.inventory.records.values();
        self.has_other_key(node) && records.any(|record| record.has_tls_key_of(node))
    }
}
