//! Who signs an update. Agents in several namespaces publish their signatures, and the one that
//! completes them submits the update.

use super::difference::{Difference, is_consenter_of};
use super::draft::Draft;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Action, Effect, Step, UpdateDelivery, Wait};
use crate::reconcile::record::{DifferenceOrigin, PublishedSignature};
use fabkube_generate::channel::{Edit, SettingKey, SettingPart};
use fabkube_generate::desired::DesiredNode;
use fabkube_model::network::Rule;
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    /// Whether the administrators of this run can satisfy a policy without help from others.
    pub(super) fn can_sign(&self, rule: &Rule) -> bool {
        Rule::missing_admins([rule], &self.admins_with([])).is_none()
    }

    /// An MSP ID for each administrator who signs here, and for one of each of `others`. Further
    /// administrators come first.
    fn admins_with(&self, others: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
        let own = self.scope.limits.signers.iter().map(String::as_str);
        let orgs: BTreeSet<_> = own.chain(others).collect();
        let further = self.scope.limits.further_admins.iter();
        further.map(String::as_str).chain(orgs).collect()
    }

    /// Whether this run signs as an administrator of the org with this MSP ID.
    pub(super) fn signs_for(&self, msp_id: &str) -> bool {
        self.scope.limits.signers.contains(msp_id)
    }

    /// The step for a config update, signed by this run's administrators whom the policies in
    /// `guards` name. If they are not enough, the step asks partners, or waits for other companies.
    pub(super) fn signed(
        &self,
        view: &View<'a>,
        edit: Edit,
        guards: impl Iterator<Item = &'a Rule>,
    ) -> Step {
        let guards: Vec<_> = guards.collect();
        let published: BTreeSet<_> = self
            .published(view)
            .filter(|signature| signature.edit == edit)
            .map(|signature| &*signature.msp_id)
            .collect();
        let missing = |admins: &[&str]| Rule::missing_admins(guards.iter().copied(), admins);
        let mut admins = self.admins_with(published.iter().copied());
        let mut others = missing(&admins);

        let members = view.members().unwrap_or_default();
        let named: BTreeSet<_> = guards.iter().flat_map(|guard| guard.msp_ids()).collect();
        let mut signers: Vec<_> = named
            .iter()
            .copied()
            .filter(|id| self.signs_for(id) && members.contains(id))
            .map(str::to_owned)
            .collect();
        // Further administrators sign only if that makes a difference.
        for i in (0..self.scope.limits.further_admins.len()).rev() {
            let msp_id = admins.remove(i);
            if missing(&admins) != others {
                admins.push(msp_id);
                signers.push(msp_id.to_owned());
            }
        }
        signers.sort();

        // An agent has no second administrator, so it asks for one only if no other org can help.
        if let Some(others) = &mut others
            && self.scope.agent_bundle().is_some()
            && missing(&self.admins_with(named)).is_none()
        {
            others.retain(|msp_id| !self.signs_for(msp_id));
        }

        let partners = self.scope.partners().map(|partner| &*partner.msp_id);
        let asks_partners = others.is_some()
            && missing(&self.admins_with(partners.chain(published.iter().copied()))).is_none()
            && signers.iter().any(|id| !published.contains(&**id));
        let action = Action::Update {
            channel: view.name().to_owned(),
            sequence: view.sequence(),
            edit,
            source: view
                .source
                .map(|source| source.key.clone())
                .unwrap_or_default(),
            delivery: if asks_partners {
                UpdateDelivery::Publish
            } else {
                UpdateDelivery::Submit
            },
        };

        Step {
            signers,
            wait: (others.is_some() && !asks_partners).then_some(Wait::Others),
            others: others.into_iter().flatten().map(str::to_owned).collect(),
            ..Step::new(action, Effect::Change, "update channel", &view.name())
        }
    }

    /// The signatures that fit these files and the running configuration. Only agents use them.
    fn published(&self, view: &View<'a>) -> impl Iterator<Item = &'a PublishedSignature> {
        let checksum = &self.scope.limits.checksum;
        let inventory = &self.observed.inventory;
        let signatures = self
            .scope
            .agent_bundle()
            .map(|_| inventory.signatures_for(view.name(), view.sequence(), checksum));
        signatures.into_iter().flatten()
    }

    /// The orderer of a partner that a setting makes a consenter.
    pub(super) fn partner_consenter(
        &self,
        view: &View<'a>,
        key: &SettingKey,
    ) -> Option<&'a DesiredNode> {
        view.orderers.iter().copied().find(|orderer| {
            is_consenter_of(key, orderer) && self.scope.is_partner(&orderer.key.namespace)
        })
    }

    /// Signs an update that a partner asks for. Only the partner knows when its nodes are ready for
    /// it, so this agent does not submit it.
    pub(super) fn cosign(
        &self,
        view: &View<'a>,
        differences: &[Difference<'a>],
        out: &mut Draft<'a>,
    ) {
        let step = self.published(view).find_map(|request| {
            if self
                .published(view)
                .any(|other| other.edit == request.edit && self.signs_for(&other.msp_id))
            {
                return None;
            }
            let guards = self.check_request(view, request, differences)?;
            let mut step = self.signed(view, request.edit.clone(), guards.into_iter());
            if let Action::Update { delivery, .. } = &mut step.action {
                *delivery = UpdateDelivery::Publish;
            }
            let step = step.because(format!("{} has signed it", request.msp_id));
            (step.wait.is_none() && !step.signers.is_empty()).then_some(step)
        });
        out.plan.steps.extend(step);
    }

    /// The guards of a requested update, if it leads to the files. A partner may also remove its
    /// own consenter, which is how it replaces one that has lost its ledger.
    fn check_request(
        &self,
        view: &View<'a>,
        request: &PublishedSignature,
        differences: &[Difference<'a>],
    ) -> Option<Vec<&'a Rule>> {
        match &request.edit {
            Edit::Settings(keys) => {
                let mut guards = Vec::new();
                for key in keys {
                    let difference = differences.iter().find(|known| known.key == key)?;
                    if difference.origin == DifferenceOrigin::Channel
                        || self.awaits_restarts(view, difference)
                    {
                        return None;
                    }
                    guards.push(difference.guard);
                }
                Some(guards)
            }
            Edit::RemoveConsenter(key) => {
                let key = SettingKey::new(&["Orderer"], SettingPart::Consenter(key.clone()));
                let owner = &self.partner_consenter(view, &key)?.key.namespace;
                let mut orgs = self.scope.partners();
                orgs.find(|org| org.msp_id == request.msp_id && org.secret.namespace == *owner)?;
                Some(vec![&view.comparison?.running.get(&key)?.guard])
            }
            // Each agent with orderers changes the state itself, and none revokes only users.
            Edit::State(_) | Edit::Revoke { .. } => None,
        }
    }
}
