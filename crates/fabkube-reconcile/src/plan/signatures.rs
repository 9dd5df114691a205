//! Who signs an update. Agents in several namespaces publish their signatures, and the one that
//! completes them submits the update.

use super::difference::{Difference, is_consenter_entry_for};
use super::draft::Draft;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, Effect, Step, UpdateDelivery, Wait};
use crate::record::{AwaitedUpdate, DifferenceOrigin, PublishedSignature, files_digest};
use fabkube_channel::{Edit, SettingKey, SettingPart};
use fabkube_desired::DesiredNode;
use fabkube_network::Rule;
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    /// Whether the administrators of this run can satisfy a policy without help from others.
    pub(super) fn can_sign(&self, rule: &Rule) -> bool {
        Rule::missing_admins([rule], &self.own_admins_plus([])).is_none()
    }

    /// An MSP ID for each administrator who signs here, and for one of each of `others`. Further
    /// administrators come first.
    fn own_admins_plus(&self, others: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
        let own_signers = self.scope.limits.signer_msp_ids.iter().map(String::as_str);
        let orgs: BTreeSet<_> = own_signers.chain(others).collect();
        self.scope
            .limits
            .additional_admins
            .iter()
            .map(String::as_str)
            .chain(orgs)
            .collect()
    }

    /// Whether this run signs as an administrator of the org with this MSP ID.
    pub(super) fn signs_for(&self, msp_id: &str) -> bool {
        self.scope.limits.signer_msp_ids.contains(msp_id)
    }

    /// The step for a config update, signed by this run's administrators whom the
    /// `policies` name. If they are not enough, it asks partners, or waits for other companies.
    pub(super) fn signed_update_step(
        &self,
        view: &ChannelView<'a>,
        edit: Edit,
        policies: impl IntoIterator<Item = &'a Rule>,
    ) -> Step {
        let policies: Vec<_> = policies.into_iter().collect();
        let published_signers: BTreeSet<_> = self
            .published_signatures(view)
            .filter(|signature| signature.edit == edit)
            .map(|signature| signature.msp_id.as_str())
            .collect();
        let find_missing_signers =
            |admins: &[&str]| Rule::missing_admins(policies.iter().copied(), admins);
        let are_enough_admins = |admins: &[&str]| find_missing_signers(admins).is_none();
        let admins = self.own_admins_plus(published_signers.iter().copied());
        let mut missing_signers = find_missing_signers(&admins);

        let member_msp_ids = view.member_msp_ids().unwrap_or_default();
        let policy_msp_ids: BTreeSet<_> = policies
            .iter()
            .flat_map(|policy| policy.msp_ids())
            .collect();
        let mut signers: Vec<_> = policy_msp_ids
            .iter()
            .copied()
            .filter(|msp_id| self.signs_for(msp_id) && member_msp_ids.contains(msp_id))
            .map(str::to_owned)
            .collect();
        signers.extend(self.needed_additional_admins(&policies, admins));
        signers.sort();

        // An agent has no second administrator, so it asks for one only if no other org can help.
        if let Some(missing_signers) = &mut missing_signers
            && self.scope.is_agent()
            && are_enough_admins(&self.own_admins_plus(policy_msp_ids))
        {
            missing_signers.retain(|msp_id| !self.signs_for(msp_id));
        }

        // An auditor can sign, but only another agent or another company can send the update.
        let may_write = |msp_id: &&str| view.desired.may_write(msp_id);
        // Orderers accept the updates of a member that only an ACL of peers keeps from writing.
        let can_send = |msp_id: &&str| {
            may_write(msp_id)
                || view.comparison.is_some_and(|comparison| {
                    Rule::missing_admins([&comparison.writers], &[msp_id]).is_none()
                })
        };
        if missing_signers.is_none() && !self.own_admins_plus([]).iter().any(can_send) {
            missing_signers = self
                .scope
                .partners()
                .map(|partner| partner.msp_id.as_str())
                .chain(view.desired.external_msp_ids.iter().map(String::as_str))
                .find(|msp_id| may_write(msp_id) && member_msp_ids.contains(msp_id))
                .map(|sender| [sender].into());
        }

        let potential_signers = self
            .scope
            .partners()
            .map(|partner| partner.msp_id.as_str())
            .chain(published_signers.iter().copied());
        let has_unpublished_signer = signers
            .iter()
            .any(|msp_id| !published_signers.contains(msp_id.as_str()));
        let lacks_signatures = missing_signers.is_some();
        let should_ask_partners = lacks_signatures
            && are_enough_admins(&self.own_admins_plus(potential_signers))
            && has_unpublished_signer;

        let action = Action::UpdateConfig {
            channel: view.name().to_owned(),
            sequence: view.sequence(),
            edit,
            source: view
                .block_source
                .map(|source| source.key.clone())
                .unwrap_or_default(),
            delivery: if should_ask_partners {
                UpdateDelivery::Publish
            } else {
                UpdateDelivery::Submit
            },
        };

        Step {
            signers,
            wait: (lacks_signatures && !should_ask_partners).then_some(Wait::OtherOrgs),
            awaited_orgs: missing_signers
                .unwrap_or_default()
                .into_iter()
                .map(str::to_owned)
                .collect(),
            ..Step::new(action, Effect::Change, "update channel", &view.name())
        }
    }

    /// Notes the first update that waits for other companies in the record, for `status`.
    pub(super) fn record_awaited_update(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        const MAX_RECORDED_CHANGES: usize = 5;

        let external_msp_ids = self.external_msp_ids(view);
        let awaited_step = draft.plan.steps.iter().find(|step| {
            step.wait == Some(Wait::OtherOrgs)
                && (step.awaited_orgs.iter()).any(|org| external_msp_ids.contains(org))
        });
        draft.record.awaited_update = awaited_step.map(|step| AwaitedUpdate {
            sequence: view.sequence(),
            files: files_digest(self.input.channels.digests.get(view.name())),
            signers: step.awaited_orgs.clone(),
            changes: if step.details.is_empty() {
                vec![step.title.clone()]
            } else {
                step.details
                    .iter()
                    .take(MAX_RECORDED_CHANGES)
                    .cloned()
                    .collect()
            },
        });
    }

    /// The MSP IDs of the additional administrators without whom more signatures would be missing.
    fn needed_additional_admins(
        &self,
        policies: &[&'a Rule],
        mut admins: Vec<&str>,
    ) -> Vec<String> {
        let find_missing_admins =
            |admins: &[&str]| Rule::missing_admins(policies.iter().copied(), admins);
        let missing_if_all_sign = find_missing_admins(&admins);

        // `admins` begins with the additional administrators. Try without each of them, from the
        // last to the first, so that the indexes of the untried ones stay valid.
        let additional_admin_count = self.scope.limits.additional_admins.len();
        let mut needed_admins = Vec::new();
        for index in (0..additional_admin_count).rev() {
            let msp_id = admins.remove(index);
            if find_missing_admins(&admins) != missing_if_all_sign {
                admins.push(msp_id);
                needed_admins.push(msp_id.to_owned());
            }
        }
        needed_admins
    }

    /// The signatures that fit these files and the running configuration. Only agents use them.
    fn published_signatures(
        &self,
        view: &ChannelView<'a>,
    ) -> impl Iterator<Item = &'a PublishedSignature> {
        let checksum = &self.scope.limits.bundle_checksum;
        let inventory = &self.observed.inventory;
        let is_agent = self.scope.is_agent();
        inventory
            .signatures_for(view.name(), view.sequence(), checksum)
            .filter(move |_| is_agent)
    }

    /// The orderer of a partner that a setting makes a consenter.
    pub(super) fn partner_consenter(
        &self,
        view: &ChannelView<'a>,
        key: &SettingKey,
    ) -> Option<&'a DesiredNode> {
        view.orderers.iter().copied().find(|orderer| {
            is_consenter_entry_for(key, orderer)
                && self.scope.is_partner_namespace(&orderer.key.namespace)
        })
    }

    /// Signs an update that a partner asks for. Only the partner knows when its nodes are ready for
    /// it, so this agent does not submit it.
    pub(super) fn cosign_partner_update(
        &self,
        view: &ChannelView<'a>,
        differences: &[Difference<'a>],
        draft: &mut Draft<'a>,
    ) {
        // A published signature is also a request for the missing ones.
        for request in self.published_signatures(view) {
            let has_signed = self.published_signatures(view).any(|signature| {
                signature.edit == request.edit && self.signs_for(&signature.msp_id)
            });
            if has_signed {
                continue;
            }
            let Some(policies) = self.policies_if_acceptable(view, request, differences) else {
                continue;
            };

            let mut step = self.signed_update_step(view, request.edit.clone(), policies);
            // Only add our signature; the partner submits its own update, if it may.
            let can_partner_submit = self.published_signatures(view).any(|signature| {
                signature.edit == request.edit && view.desired.may_write(&signature.msp_id)
            });
            if can_partner_submit && let Action::UpdateConfig { delivery, .. } = &mut step.action {
                *delivery = UpdateDelivery::Publish;
            }
            let can_sign_now =
                step.wait.is_none() && (!step.signers.is_empty() || !can_partner_submit);
            if can_sign_now {
                draft
                    .plan
                    .add(step.with_reason(format!("{} has signed it", request.msp_id)));
                return;
            }
        }
    }

    /// The guards of a requested update, if it leads to the files. A partner may also remove its
    /// own consenter, which is how it replaces one that has lost its ledger.
    fn policies_if_acceptable(
        &self,
        view: &ChannelView<'a>,
        request: &PublishedSignature,
        differences: &[Difference<'a>],
    ) -> Option<Vec<&'a Rule>> {
        match &request.edit {
            Edit::Settings(keys) => {
                let mut policies = Vec::new();
                for key in keys {
                    // Sign only changes that our own files ask for too.
                    let difference = differences
                        .iter()
                        .find(|difference| difference.key == key)?;
                    let undoes_external_change =
                        difference.origin == DifferenceOrigin::ChannelChanged;
                    if undoes_external_change || self.awaits_restarts(view, difference) {
                        return None;
                    }
                    policies.push(difference.required_signers);
                }
                Some(policies)
            }
            Edit::RemoveConsenter(tls_key) => {
                let key = SettingKey::new(&["Orderer"], SettingPart::Consenter(tls_key.clone()));
                let namespace = &self.partner_consenter(view, &key)?.key.namespace;
                let is_requested_by_owner = self.scope.partners().any(|org| {
                    org.msp_id == request.msp_id && org.msp_secret.namespace == *namespace
                });
                if !is_requested_by_owner {
                    return None;
                }
                let consenter = view.comparison?.running.get(&key)?;
                Some(vec![&consenter.required_signers])
            }
            // Neither edit needs cosigning: each agent with orderers switches maintenance mode
            // itself, and agents never send a separate update to revoke users.
            Edit::State(_) | Edit::Revoke { .. } => None,
        }
    }
}
