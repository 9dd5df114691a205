//! Who signs an update. Agents in several namespaces publish their signatures, and the one that
//! completes them submits the update.

use super::difference::Difference;
use super::draft::Draft;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Action, Delivery, Effect, Step, Wait};
use crate::reconcile::record::{Origin, Signature};
use fabkube_generate::channel::{Edit, Part, SettingKey};
use fabkube_generate::desired::Node;
use fabkube_model::network::Rule;
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    pub(super) fn can_sign(&self, rule: &Rule) -> bool {
        rule.is_signed_by(|id| self.desired.scope.signers.contains(id))
    }

    /// An update with the signatures that its `guards` need.
    pub(super) fn signed(
        &self,
        view: &View<'a>,
        edit: Edit,
        guards: impl Iterator<Item = &'a Rule>,
    ) -> Step {
        let guards: Vec<_> = guards.collect();
        let is_own = |id: &str| self.desired.scope.signers.contains(id);
        let published = self
            .published(view)
            .filter(|signature| signature.edit == edit);
        let published: BTreeSet<_> = published.map(|signature| &*signature.msp_id).collect();
        let lacking = guards.iter().copied();
        let lacking =
            lacking.filter(|rule| !rule.is_signed_by(|id| is_own(id) || published.contains(&**id)));
        let lacking: Vec<_> = lacking.collect();

        let members = view.members().unwrap_or_default();
        let named: BTreeSet<_> = guards.iter().flat_map(|guard| guard.msp_ids()).collect();
        let signers = named
            .into_iter()
            .filter(|id| is_own(id) && members.contains(id));
        let signers: Vec<_> = signers.map(str::to_owned).collect();

        let is_partner = |id: &String| self.desired.partners().any(|partner| partner.msp_id == *id);
        let asks_partners = !lacking.is_empty()
            && lacking
                .iter()
                .all(|rule| rule.is_signed_by(|id| is_own(id) || is_partner(id)))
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
                Delivery::Publish
            } else {
                Delivery::Submit
            },
        };

        let others: BTreeSet<_> = lacking.iter().flat_map(|rule| rule.msp_ids()).collect();
        let others = others
            .into_iter()
            .filter(|id| !is_own(id) && !published.contains(id));
        Step {
            signers,
            others: others.map(str::to_owned).collect(),
            wait: (!lacking.is_empty() && !asks_partners).then_some(Wait::Others),
            ..Step::new(action, Effect::Change, "update channel", &view.name())
        }
    }

    /// The signatures that fit these files and the running configuration.
    fn published(&self, view: &View<'a>) -> impl Iterator<Item = &'a Signature> {
        let (desired, inventory) = (self.desired, &self.observed.inventory);
        let all = inventory.signatures_for(view.name(), view.sequence(), &desired.scope.checksum);
        all.filter(|_| desired.agent().is_some())
    }

    /// The orderer of a partner that a setting makes a consenter.
    pub(super) fn partner_consenter(&self, view: &View<'a>, key: &SettingKey) -> Option<&'a Node> {
        let Part::Consenter(key) = &key.part else {
            return None;
        };
        view.orderers.iter().copied().find(|orderer| {
            orderer.tls_key.as_ref() == Some(key) && self.desired.is_partner(&orderer.key.namespace)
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
        let is_own = |signature: &Signature| self.desired.scope.signers.contains(&signature.msp_id);
        let step = self.published(view).find_map(|request| {
            if self
                .published(view)
                .any(|other| other.edit == request.edit && is_own(other))
            {
                return None;
            }
            let guards = self.check_request(view, request, differences)?;
            let mut step = self.signed(view, request.edit.clone(), guards.into_iter());
            if let Action::Update { delivery, .. } = &mut step.action {
                *delivery = Delivery::Publish;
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
        request: &Signature,
        differences: &[Difference<'a>],
    ) -> Option<Vec<&'a Rule>> {
        match &request.edit {
            Edit::Settings(keys) => {
                let is_due = |difference: &&Difference<'a>| difference.origin != Origin::Channel;
                let find = |key| {
                    differences
                        .iter()
                        .filter(is_due)
                        .find(|difference| difference.key == key)
                };
                let all: Vec<_> = keys.iter().map(find).collect::<Option<_>>()?;
                let is_early = self.wait_for_restarts(view, &all).is_some();
                (!is_early).then(|| all.iter().map(|difference| difference.guard).collect())
            }
            Edit::RemoveConsenter(key) => {
                let key = SettingKey::new(&["Orderer"], Part::Consenter(key.clone()));
                let owner = &self.partner_consenter(view, &key)?.key.namespace;
                let mut orgs = self.desired.partners();
                orgs.find(|org| org.msp_id == request.msp_id && org.secret.namespace == *owner)?;
                Some(vec![&view.comparison?.running.get(&key)?.guard])
            }
            // Each agent with orderers has this step itself.
            Edit::State(_) => None,
        }
    }
}
