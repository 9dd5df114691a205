//! Finds out what another company's update would do to the running channel, as orderers do (fabric
//! `common/configtx/update.go`).

use super::changes::{self, ChangeKind, ChangedElement, ConfigChange};
use super::checks::mentioned_msp_ids;
use super::control::find_foreign_rights;
use super::current::RunningConfig;
use super::desired::DesiredConfig;
use super::followed;
use super::settings::{Setting, flatten_settings};
use super::signing::SignableUpdate;
use super::simulator::UpdateSimulator;
use crate::config::orgs::{all_orgs, msp_of, msp_version};
use crate::config::validation::{ValidationInputs, objections_to_change};
use fabkube_crypto::{Certificate, ChannelMsp, OwnCertificates};
use fabkube_diagnostics::{Code, Problem, Problems, advice, command, lookalike_msp_id_warnings};
use fabkube_network::{PrincipalRole, Rule};
use fabric_proto::configtx::ConfigGroup;
use std::collections::{BTreeMap, BTreeSet};

/// How an update relates to the running channel.
#[derive(Clone, Debug)]
pub enum ProposalState {
    /// The update can still be applied, and would have these effects.
    Open(Review),
    /// The channel already has all changes of the update.
    Done,
    /// Orderers would refuse the update, because it was made for another version of the element
    /// with this path.
    Outdated(String),
}

/// What a proposed update would do to the running channel, and who has signed it.
#[derive(Clone, Debug)]
pub struct Review {
    /// What the update changes in the running configuration.
    pub changes: Vec<ConfigChange>,
    /// How the result differs from the files, in the elements that the update changes. Without
    /// files, it is compared with the running configuration. `None` for a channel of other
    /// companies.
    pub deviations: Option<Vec<ConfigChange>>,
    /// The reasons why signing the update needs the user's consent. Empty if it needs none.
    pub hazards: BTreeSet<String>,
    /// Why the update would break the channel and must not be signed; `None` if there is no such
    /// reason.
    pub fatal_reason: Option<String>,
    /// The rules that the update's signatures must all satisfy: the `mod_policy` of each existing
    /// element that it writes.
    pub required_signers: Vec<Rule>,
    /// The fingerprints of the administrators' keys whose signatures are valid, by MSP ID.
    pub signers: BTreeMap<String, BTreeSet<String>>,
}

impl Review {
    /// The MSP IDs that can contribute a missing signature; `None` if none is missing.
    pub fn missing_signers(&self) -> Option<BTreeSet<&str>> {
        Rule::missing_admins(&self.required_signers, &self.admins())
    }

    /// Whether one signature of any of the [`Self::missing_signers`] completes the update.
    pub fn needs_only_one_signature(&self) -> bool {
        self.missing_signers().into_iter().flatten().all(|msp_id| {
            let admins = [self.admins(), vec![msp_id]].concat();
            Rule::missing_admins(&self.required_signers, &admins).is_none()
        })
    }

    /// An MSP ID for each administrator who has signed.
    fn admins(&self) -> Vec<&str> {
        self.signers
            .iter()
            .flat_map(|(id, keys)| vec![&**id; keys.len()])
            .collect()
    }

    /// Whether the update still needs a signature from this MSP, and this administrator has not
    /// signed yet.
    pub fn needs_signature_of(&self, msp_id: &str, admin: &Certificate) -> bool {
        self.signers
            .get(msp_id)
            .is_none_or(|keys| !keys.contains(&admin.key_fingerprint))
            && self
                .missing_signers()
                .is_some_and(|ids| ids.contains(msp_id))
    }
}

impl RunningConfig {
    /// Compares an update with this configuration, and with the files if they define the channel.
    pub fn review(
        &self,
        proposal: &SignableUpdate,
        desired_config: Option<&DesiredConfig>,
    ) -> ProposalState {
        let mut simulator = UpdateSimulator::new(&self.root_group);
        let updated_config = simulator.apply(proposal);
        let changes = changes::changes_between(&self.root_group, &updated_config);
        if changes.is_empty() {
            return ProposalState::Done;
        }
        if let Some(path) = simulator.outdated_path {
            return ProposalState::Outdated(path);
        }

        let differences_from_files =
            self.differences_from_files(desired_config, &updated_config, &changes);
        let mut hazards = hazards_between(&self.root_group, &updated_config);
        let deviations = if let Some(desired_config) = desired_config
            && desired_config.is_followed()
        {
            let needs_consent = differences_from_files.iter().any(|change| {
                followed::needs_consent(change, &self.root_group, desired_config.root_group())
            });
            if needs_consent {
                hazards.insert(
                    "changes members, policies, ACLs, capabilities or your organization".to_owned(),
                );
            }
            // The files do not define another company's channel, so nothing deviates from them.
            None
        } else {
            if !differences_from_files.is_empty() {
                hazards.insert("differs from your files".to_owned());
            }
            Some(differences_from_files)
        };
        if let Some(desired_config) = desired_config {
            hazards.extend(self.hazards_of_added_foreign_rights(desired_config, &updated_config));
        }

        let objections = self.objections_to(
            &updated_config,
            desired_config.map_or(
                &ValidationInputs::default(),
                DesiredConfig::validation_inputs,
            ),
        );
        hazards.extend(objections.doubts.into_values());
        ProposalState::Open(Review {
            fatal_reason: objections.fatal_reason,
            signers: proposal.valid_signers(self),
            required_signers: simulator.required_signers,
            changes,
            deviations,
            hazards,
        })
    }

    fn hazards_of_added_foreign_rights(
        &self,
        desired_config: &DesiredConfig,
        updated_config: &ConfigGroup,
    ) -> Vec<String> {
        let own_orgs = desired_config.own_orgs();
        let old_rights = self.foreign_rights(&own_orgs);
        find_foreign_rights(updated_config, Some(&self.root_group), &own_orgs)
            .into_iter()
            .filter(|right| {
                !old_rights
                    .iter()
                    .any(|old_right| old_right.text == right.text)
            })
            .map(|right| format!("afterwards, {}", right.text))
            .collect()
    }

    /// The differences between `updated_config` and the files that the proposed changes cause.
    fn differences_from_files(
        &self,
        desired_config: Option<&DesiredConfig>,
        updated_config: &ConfigGroup,
        proposed_changes: &[ConfigChange],
    ) -> Vec<ConfigChange> {
        let target_config = desired_config.and_then(|desired_config| {
            let mut ignored_problems = Problems::new();
            desired_config
                .clone()
                .accepting_new_consenter_keys(&self.root_group, updated_config)
                .into_target(self, &mut ignored_problems)
                .ok()
        });
        // Without usable files, every change of the running configuration is a deviation.
        let expected_config = target_config
            .as_ref()
            .map_or(&self.root_group, |target| &target.root_group);

        changes::changes_between(expected_config, updated_config)
            .into_iter()
            .filter(|deviation| deviation.kind != ChangeKind::Reencoded)
            .filter(|deviation| {
                proposed_changes
                    .iter()
                    .any(|change| overlaps(change, deviation))
            })
            .collect()
    }

    /// Whether the channel accepts a certificate as that of an administrator of `msp_id`. Use it
    /// only for our own certificates, because it may believe the name of the issuer.
    pub fn accepts_admin(&self, msp_id: &str, certificate: &Certificate) -> bool {
        self.has_msp(msp_id, |msp| {
            msp.roles(certificate).contains(&PrincipalRole::Admin)
        })
    }

    /// Whether a certificate that anybody may have written is certainly that of an administrator of
    /// `msp_id`: one of the MSP's CAs has signed it, or `admincerts` lists it.
    pub(super) fn certainly_accepts_admin(&self, msp_id: &str, certificate: &Certificate) -> bool {
        self.has_msp(msp_id, |msp| {
            msp.roles(certificate).contains(&PrincipalRole::Admin)
                && msp.is_issuer_or_lists_admin(certificate)
        })
    }

    fn has_msp(&self, msp_id: &str, predicate: impl Fn(&ChannelMsp<'_>) -> bool) -> bool {
        all_orgs(&self.root_group)
            .filter_map(msp_of)
            .filter(|msp| msp.name == msp_id)
            .any(|msp| {
                predicate(&ChannelMsp::new(
                    &msp,
                    msp_version(&self.root_group),
                    &OwnCertificates::default(),
                ))
            })
    }
}

impl DesiredConfig {
    /// The worst objection to an update, tried on the files in place of the running channel. `None`
    /// if there is none, or if the channel belongs to other companies.
    pub fn worst_objection(&self, update: &SignableUpdate) -> Option<Problem> {
        if self.is_followed() {
            return None;
        }
        let config_in_files = self.root_group();
        let updated_config = UpdateSimulator::new(config_in_files).apply(update);
        let objections =
            objections_to_change(config_in_files, &updated_config, self.validation_inputs());
        let reason = objections
            .fatal_reason
            .or_else(|| objections.doubts.into_values().next())?;

        let channel = &update.channel;
        let message = format!("if `{channel}` is as in your files, then afterwards {reason}");
        Some(
            Problem::new(Code::MayBreakChannel, message)
                .at(&update.place)
                .help(advice!(
                    "before you pass it on, try it on the running channel: {}",
                    command::on_cluster("plan --proposal FILE")
                )),
        )
    }
}

/// Why the change from one configuration to another needs consent.
fn hazards_between(old_root: &ConfigGroup, new_root: &ConfigGroup) -> BTreeSet<String> {
    let mut hazards = BTreeSet::new();
    let new_settings = flatten_settings(new_root);
    for (key, old_setting) in &flatten_settings(old_root) {
        let new_setting = new_settings.get(key);
        let is_unchanged = new_setting.is_some_and(|setting| setting.digest == old_setting.digest);
        if is_unchanged {
            continue;
        }

        // A consenter that gets a new key at the same address is not removed.
        let consenter_remains = old_setting.consenter_address().is_some_and(|address| {
            new_settings
                .values()
                .any(|setting| setting.consenter_address() == Some(address))
        });
        if !consenter_remains {
            let setting_hazards = Setting::hazards(key, Some(old_setting), new_setting);
            hazards.extend(setting_hazards.iter().map(ToString::to_string));
        }
    }

    let lookalike_problems = lookalike_msp_id_warnings(
        mentioned_msp_ids(new_root).iter().map(String::as_str),
        mentioned_msp_ids(old_root).iter().map(String::as_str),
    );
    hazards.extend(
        lookalike_problems
            .into_iter()
            .map(|problem| problem.message),
    );
    hazards
}

/// Whether two changes concern the same element, or one a group that contains the other.
fn overlaps(left: &ConfigChange, right: &ConfigChange) -> bool {
    let contains = |outer: &ConfigChange, inner: &ConfigChange| {
        outer.element == ChangedElement::Group && inner.group_path.starts_with(&outer.group_path)
    };
    let has_same_name = match (&left.element, &right.element) {
        (
            ChangedElement::Value { key: left_key, .. },
            ChangedElement::Value { key: right_key, .. },
        ) => left_key == right_key,
        _ => left.element == right.element,
    };
    let is_same_element = has_same_name && left.group_path == right.group_path;
    is_same_element || contains(left, right) || contains(right, left)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::AddressForm;
    use crate::config::delta;
    use crate::testing::{edit_consenters, group};
    use crate::update::tests::{at, change, running};
    use fabkube_diagnostics::Place;
    use fabkube_resolve::sample::raft_two_orgs;
    use fabric_proto::configtx::ConfigUpdate;
    use fabric_proto::orderer::BatchTimeout;
    use prost::Message;

    fn with_timeout(base: &ConfigGroup, timeout: &str) -> ConfigGroup {
        let mut new = base.clone();
        change(
            at(&mut new, &["Orderer"]),
            "BatchTimeout",
            |batch: &mut BatchTimeout| batch.timeout = timeout.into(),
        );
        delta::with_new_versions(base, &new)
    }

    fn without_org2(base: &ConfigGroup) -> ConfigGroup {
        let mut new = base.clone();
        at(&mut new, &["Application"]).groups.remove("Org2MSP");
        delta::with_new_versions(base, &new)
    }

    fn standing(channel: &ConfigGroup, update: &ConfigUpdate) -> ProposalState {
        let proposal = SignableUpdate::from_bytes(
            &update.encode_to_vec(),
            Place::default(),
            &mut Problems::new(),
        );
        running(channel.clone()).review(&proposal.unwrap(), None)
    }

    #[test]
    fn only_a_change_of_the_same_element_outdates_a_proposal() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let update = delta::config_update("mychannel", &base, &with_timeout(&base, "7s")).unwrap();
        assert!(
            matches!(standing(&without_org2(&base), &update), ProposalState::Open(review) if review.changes.len() == 1)
        );
        assert!(matches!(
            standing(&with_timeout(&base, "7s"), &update),
            ProposalState::Done
        ));
        let outdated = standing(&with_timeout(&base, "8s"), &update);
        assert!(
            matches!(outdated, ProposalState::Outdated(element) if element == "/Channel/Orderer BatchTimeout")
        );
    }

    #[test]
    fn a_removal_is_recognized_without_the_running_channel() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let leaves_out = |after: &ConfigGroup, name: &str| {
            let update = delta::config_update("mychannel", &base, after).unwrap();
            let bytes = update.encode_to_vec();
            SignableUpdate::from_bytes(&bytes, Place::default(), &mut Problems::new())
                .unwrap()
                .leaves_out_member(&[name])
        };
        assert!(leaves_out(&without_org2(&base), "Org2MSP"));
        assert!(!leaves_out(&without_org2(&base), "Org1MSP"));
        assert!(!leaves_out(&with_timeout(&base, "7s"), "Org2MSP"));
    }

    #[test]
    fn content_is_ignored_without_a_new_version() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let mut update = delta::config_update("mychannel", &base, &without_org2(&base)).unwrap();
        // It looks as if it also changed a policy, which the read set has with the same version.
        let application = at(update.write_set.as_mut().unwrap(), &["Application"]);
        application.policies.get_mut("Admins").unwrap().mod_policy = "Readers".into();

        let ProposalState::Open(review) = standing(&base, &update) else {
            panic!()
        };
        assert_eq!(
            review
                .changes
                .iter()
                .map(ConfigChange::to_string)
                .collect::<Vec<_>>(),
            ["- /Channel/Application/Org2MSP"]
        );
        assert_eq!(
            review.missing_signers(),
            Some(["Org1MSP", "Org2MSP"].into())
        );
    }

    fn review(channel: &ConfigGroup, after: &ConfigGroup) -> Review {
        let update = delta::config_update("mychannel", channel, after).unwrap();
        match standing(channel, &update) {
            ProposalState::Open(review) => review,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn in_a_followed_channel_only_rights_need_consent() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let own_orgs = followed::only_application_orgs(without_org2(&base));
        let needs_consent = |after: &ConfigGroup| {
            let changes = changes::changes_between(&base, after);
            changes
                .iter()
                .any(|change| followed::needs_consent(change, &base, &own_orgs))
        };
        let without_anchor_peers = |org: &str| {
            let mut after = base.clone();
            let org = at(&mut after, &["Application", org]);
            org.values.remove("AnchorPeers").unwrap();
            after
        };
        assert!(!needs_consent(&with_timeout(&base, "7s")));
        assert!(!needs_consent(&without_anchor_peers("Org2MSP")));
        assert!(needs_consent(&without_anchor_peers("Org1MSP")));
        assert!(needs_consent(&without_org2(&base)));
    }

    #[test]
    fn a_second_consenter_at_one_address_is_shown() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let mut after = base.clone();
        edit_consenters(&mut after, |list| {
            let mut hidden = list[0].clone();
            (hidden.host, hidden.port) = (list[1].host.clone(), list[1].port);
            list.insert(1, hidden);
        });
        let deviations = review(&base, &after).deviations.unwrap();
        assert!(
            deviations
                .iter()
                .any(|deviation| matches!(deviation.kind, ChangeKind::Added(_)))
        );
    }

    #[test]
    fn a_change_that_the_summary_omits_is_a_deviation() {
        let base = group(&raft_two_orgs(), AddressForm::AsWritten);
        let mut after = base.clone();
        edit_consenters(&mut after, |list| list.reverse());
        assert_eq!(
            review(&base, &after).deviations.unwrap()[0].kind,
            ChangeKind::DetailsNotShown
        );
    }
}
