//! Finds out who controls our organizations in a configuration that other companies could write: an
//! imported block, the result of a proposal, or the running channel.

use super::current::RunningConfig;
use super::desired::DesiredConfig;
use super::ou_issuers::{ANY_CA, OuIssuers, ou_issuers_from_config, ou_issuers_from_folder};
use super::setting_key::{SettingKey, SettingPart};
use super::settings::flatten_settings;
use crate::config::orgs::{all_orgs, msp_id_of, msp_of, orgs_with_paths};
use crate::config::policy::{decode_policy, required_signatures};
use crate::encode::groups::ADMINS;
use fabkube_crypto::{Certificate, MspFolder, Revocations, TrustedItem, Usage};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use fabkube_network::{MemberOrg, Policy, Principal, PrincipalRole, Rule};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::msp::FabricMspConfig;
use std::collections::{BTreeMap, BTreeSet};

/// One of our organizations, as our files define it for a channel.
#[derive(Clone, Debug)]
pub struct OwnOrg {
    msp_id: String,
    /// The number of the channel's sections that have the organization.
    expected_section_count: usize,
    policies: Vec<(String, Policy)>,
    msp: MspFolder,
    ou_issuers: OuIssuers,
    /// What the project has kept of the organization's earlier MSPs.
    former_msps: Vec<MspFolder>,
}

/// A setting of a running channel that gives a foreign right.
#[derive(Clone, Debug)]
pub struct GrantingSetting {
    pub key: SettingKey,
    pub digest: String,
}

/// A right over one of our organizations that our files do not grant.
#[derive(Clone, Debug, Default)]
pub struct ForeignRight {
    pub msp_id: String,
    /// A line that describes the right. Names from the configuration are escaped.
    pub text: String,
    /// The setting that gives the right, and its digest. `None` unless our own administrators can
    /// take the right back by making that setting match the files.
    pub fixable_setting: Option<GrantingSetting>,
    /// Whether an older definition of our own explains the right, such as one from before a
    /// revocation.
    pub may_be_from_old_definition: bool,
}

impl ForeignRight {
    /// What to ask for, so that the other companies give up their rights over an organization.
    pub fn correction_advice(msp_id: &str) -> Advice {
        advice!(
            "ask the other members to give `{msp_id}` the MSP and the policies that {} prints, and \
             `{ADMINS}` as each `mod_policy`; if they cannot change it, they must remove it and add \
             it again",
            command::fabkube(format!("channel org {}", command::shell_quoted(msp_id)))
        )
    }
}

/// A right, before it is known whether we can take it back.
struct DetectedRight {
    text: String,
    /// The part of the organization that gives the right; `None` if the files cannot set it.
    fixable_part: Option<SettingPart>,
    may_be_from_old_definition: bool,
}

impl DetectedRight {
    /// A right that no edit of our files can take back, such as one from a `mod_policy`.
    fn not_fixable_by_files(text: String) -> Self {
        Self {
            text,
            fixable_part: None,
            may_be_from_old_definition: false,
        }
    }
}

/// Whether an older definition of our own explains a difference in an MSP.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DifferenceOrigin {
    FormerDefinition,
    Unexplained,
}

impl DifferenceOrigin {
    fn former_definition_if(is_former: bool) -> Self {
        if is_former {
            Self::FormerDefinition
        } else {
            Self::Unexplained
        }
    }
}

impl OwnOrg {
    /// Combines an organization's entries in configtx.yaml with its present MSP and `former_msps`.
    pub fn new(
        msp_id: &str,
        configtx_entries: &[&MemberOrg],
        msp: MspFolder,
        former_msps: Vec<MspFolder>,
    ) -> Self {
        Self {
            msp_id: msp_id.to_owned(),
            // An org without an entry in configtx.yaml may still be defined once in the channel.
            expected_section_count: configtx_entries.len().max(1),
            policies: configtx_entries
                .iter()
                .flat_map(|entry| &entry.policies)
                .cloned()
                .collect(),
            ou_issuers: ou_issuers_from_folder(&msp),
            msp,
            former_msps,
        }
    }

    fn foreign_rights_in(&self, root: &ConfigGroup) -> Vec<ForeignRight> {
        let msp_id = &self.msp_id;
        let mut org_groups = orgs_with_paths(root);
        org_groups.retain(|(_, group)| msp_id_of(group).as_ref() == Some(msp_id));

        let mut foreign_rights = Vec::new();
        for (path, group) in &org_groups {
            let path: Vec<_> = path.iter().map(String::as_str).collect();
            let mut detected_rights = self.rights_from_mod_policies(&path, group);
            detected_rights.extend(self.rights_from_policies(root, &path, group));
            detected_rights.extend(self.rights_from_msp(group));
            // All copies of an MSP must change together, so an extra copy can block our changes.
            let has_extra_copies = org_groups.len() > self.expected_section_count;
            if has_extra_copies {
                detected_rights.push(DetectedRight::not_fixable_by_files(format!(
                    "`{msp_id}` is defined several times, once as `/Channel/{}`",
                    path.join("/").escape_debug()
                )));
            }
            if detected_rights.is_empty() {
                continue;
            }

            let settings = flatten_settings(root);
            let setting_if_fixable = |setting_part| {
                let key = SettingKey::new(&path, setting_part);
                let setting = settings.get(&key)?;
                let can_admins_change = setting
                    .required_signers
                    .is_satisfiable_by(|principal| self.is_admin(principal));
                can_admins_change.then(|| GrantingSetting {
                    key,
                    digest: setting.digest.clone(),
                })
            };
            foreign_rights.extend(detected_rights.into_iter().map(|right| ForeignRight {
                msp_id: msp_id.clone(),
                text: right.text,
                fixable_setting: right.fixable_part.and_then(setting_if_fixable),
                may_be_from_old_definition: right.may_be_from_old_definition,
            }));
        }
        foreign_rights
    }

    /// Whether an administrator of this organization can sign as a principal.
    fn is_admin(&self, principal: &Principal) -> bool {
        principal.msp_id == self.msp_id
            && matches!(principal.role, PrincipalRole::Admin | PrincipalRole::Member)
    }

    /// The elements whose changes need another policy than the organization's own `Admins`.
    fn rights_from_mod_policies(
        &self,
        group_path: &[&str],
        group: &ConfigGroup,
    ) -> Vec<DetectedRight> {
        let msp_id = &self.msp_id;
        let mut mod_policies = vec![("the group".to_owned(), &group.mod_policy)];
        for (name, value) in &group.values {
            let element = format!("the value `{}`", name.escape_debug());
            mod_policies.push((element, &value.mod_policy));
        }
        for (name, policy) in &group.policies {
            let element = format!("the policy `{}`", name.escape_debug());
            mod_policies.push((element, &policy.mod_policy));
        }
        let admins_path = format!("/Channel/{}/{ADMINS}", group_path.join("/"));

        let mut descriptions = Vec::new();
        for (element, mod_policy) in mod_policies {
            let needs_own_admins = mod_policy == ADMINS || *mod_policy == admins_path;
            if !needs_own_admins {
                descriptions.push(format!(
                    "{element} of `{msp_id}` has the `mod_policy` `{}`",
                    mod_policy.escape_debug()
                ));
            }
        }

        let expects_admins_policy = self.configured_policies(ADMINS).next().is_some();
        if expects_admins_policy && !group.policies.contains_key(ADMINS) {
            descriptions.push(format!("`{msp_id}` lacks its policy `{ADMINS}`"));
        }
        descriptions
            .into_iter()
            .map(DetectedRight::not_fixable_by_files)
            .collect()
    }

    fn configured_policies(&self, name: &str) -> impl Iterator<Item = &Policy> {
        self.policies
            .iter()
            .filter(move |(policy_name, _)| policy_name == name)
            .map(|(_, policy)| policy)
    }

    /// The policies that give others a say that the files do not give them.
    fn rights_from_policies(
        &self,
        root: &ConfigGroup,
        path: &[&str],
        group: &ConfigGroup,
    ) -> Vec<DetectedRight> {
        let mut rights = Vec::new();
        for (name, entry) in &group.policies {
            let policy = entry.policy.as_ref().and_then(decode_policy);
            let is_as_configured = policy.is_some_and(|policy| {
                self.configured_policies(name)
                    .any(|configured_policy| *configured_policy == policy)
            });
            if is_as_configured {
                continue;
            }

            let configured_rule = self
                .configured_policies(name)
                .find_map(|configured_policy| match configured_policy {
                    Policy::Signature(rule) => Some(rule),
                    Policy::ImplicitMeta { .. } => None,
                });
            let channel_rule = required_signatures(root, path, name);
            let policy_label = format!("the policy `{}` of `{}`", name.escape_debug(), self.msp_id);
            let description = if self.gives_others_more_rights(&channel_rule, configured_rule) {
                Some(self.describe_rights_of_others(&channel_rule, &policy_label))
            } else if name == ADMINS
                && let Some(configured_rule) = configured_rule
            {
                self.describe_who_can_administer(&channel_rule, configured_rule, &policy_label)
            } else {
                None
            };
            if let Some(text) = description {
                rights.push(DetectedRight {
                    text,
                    fixable_part: Some(SettingPart::Policy(name.clone())),
                    may_be_from_old_definition: false,
                });
            }
        }
        rights
    }

    fn describe_rights_of_others(&self, rule: &Rule, policy_label: &str) -> String {
        let other_msp_ids: Vec<_> = rule
            .msp_ids()
            .into_iter()
            .filter(|id| *id != self.msp_id)
            .map(|id| id.escape_debug().to_string())
            .collect();
        let needs_no_signature = rule.is_satisfiable_by(|_| false);
        if other_msp_ids.is_empty() || needs_no_signature {
            format!("others can satisfy {policy_label}")
        } else {
            let other_orgs = other_msp_ids.join("`, `");
            format!("{policy_label} gives `{other_orgs}` a say")
        }
    }

    /// Whether other organizations can satisfy or block a rule in a way that `configured_rule`
    /// forbids.
    fn gives_others_more_rights(
        &self,
        channel_rule: &Rule,
        configured_rule: Option<&Rule>,
    ) -> bool {
        let unsatisfiable_rule = Rule::unsatisfiable();
        let configured_rule = configured_rule.unwrap_or(&unsatisfiable_rule);
        let is_foreign = |principal: &Principal| principal.msp_id != self.msp_id;
        let mut foreign_principals = channel_rule.principals();
        foreign_principals.retain(|principal| is_foreign(principal));

        let is_newly_open_to = |is_signer: &dyn Fn(&Principal) -> bool| {
            channel_rule.is_satisfiable_by(is_signer)
                && !configured_rule.is_satisfiable_by(is_signer)
        };
        let nobody = |_: &Principal| false;
        let newly_needs_no_signature = is_newly_open_to(&nobody);
        let names_new_principal = foreign_principals
            .iter()
            .any(|principal| !configured_rule.principals().contains(principal));
        if newly_needs_no_signature || names_new_principal || is_newly_open_to(&is_foreign) {
            return true;
        }

        let is_newly_open_to_one_org = foreign_principals
            .iter()
            .any(|principal| is_newly_open_to(&|signer| signer.msp_id == principal.msp_id));
        let own_org_suffices =
            |rule: &Rule| rule.is_satisfiable_by(|signer| signer.msp_id == self.msp_id);
        let gives_veto = !foreign_principals.is_empty()
            && !own_org_suffices(channel_rule)
            && own_org_suffices(configured_rule);
        is_newly_open_to_one_org || gives_veto
    }

    /// Says how a rule for `Admins` shifts control among the organization's own identities; `None`
    /// if it does not.
    fn describe_who_can_administer(
        &self,
        channel_rule: &Rule,
        configured_rule: &Rule,
        policy_label: &str,
    ) -> Option<String> {
        let is_open_to_users = |rule: &Rule| {
            rule.is_satisfiable_by(|principal| {
                principal.msp_id == self.msp_id && principal.role != PrincipalRole::Admin
            })
        };
        let is_open_to_admins =
            |rule: &Rule| rule.is_satisfiable_by(|principal| self.is_admin(principal));
        if is_open_to_users(channel_rule) && !is_open_to_users(configured_rule) {
            Some(format!(
                "users or nodes that are not administrators can satisfy {policy_label}"
            ))
        } else if is_open_to_admins(configured_rule) && !is_open_to_admins(channel_rule) {
            Some(format!("your administrators cannot satisfy {policy_label}"))
        } else {
            None
        }
    }

    /// The CAs, administrators, OUs and missing revocations by which an MSP accepts more identities
    /// than the files, or gives them other roles.
    fn rights_from_msp(&self, group: &ConfigGroup) -> Vec<DetectedRight> {
        let msp_id = &self.msp_id;
        let Some(msp_config) = msp_of(group) else {
            let text = format!("`{msp_id}` has an MSP of another type");
            return vec![DetectedRight::not_fixable_by_files(text)];
        };

        let channel_msp = MspFolder::from_channel_msp(&msp_config);
        let mut rights = Vec::new();
        let mut add_right = |text, origin: DifferenceOrigin| {
            rights.push(DetectedRight {
                text,
                fixable_part: Some(SettingPart::Value("MSP".to_owned())),
                may_be_from_old_definition: origin == DifferenceOrigin::FormerDefinition,
            });
        };

        let former_keys = self.formerly_trusted_keys(&channel_msp);
        for extra_key in channel_msp.trusted_keys_not_in(&self.msp) {
            let was_once_trusted = former_keys.iter().any(|former_key| {
                former_key.kind == extra_key.kind && former_key.fingerprint == extra_key.fingerprint
            });
            add_right(
                format!("`{msp_id}` has the {extra_key}"),
                DifferenceOrigin::former_definition_if(was_once_trusted),
            );
        }

        if let Some(origin) = self.origin_of_ou_difference(&msp_config) {
            let text = format!(
                "`{msp_id}` has other NodeOUs or OUs, which decide who is an administrator"
            );
            add_right(text, origin);
        }

        let channel_revocations: BTreeSet<_> = Revocations::from_msp(&channel_msp)
            .revoked_cert_names()
            .collect();
        let channel_ca_keys = ca_keys(&channel_msp);
        for (cert_name, ca) in Revocations::from_msp(&self.msp).cert_names_with_issuers() {
            let channel_trusts_ca = channel_ca_keys.contains(ca.key_fingerprint.as_bytes());
            if channel_trusts_ca && !channel_revocations.contains(&cert_name) {
                let cert_name = cert_name.escape_debug();
                // Any definition from before the revocation accepts the certificate.
                add_right(
                    format!("`{msp_id}` accepts the revoked certificate {cert_name}"),
                    DifferenceOrigin::FormerDefinition,
                );
            }
        }

        rights.extend(self.rights_from_forged_cas(&channel_msp));
        rights
    }

    fn formerly_trusted_keys(&self, channel_msp: &MspFolder) -> Vec<TrustedItem> {
        let former_admin_certs = channel_msp.admincerts.iter().filter(|file| {
            file.certificate()
                .is_ok_and(|admin| self.may_have_been_admin(admin))
        });
        let msp_of_former_admins = MspFolder {
            admincerts: former_admin_certs.cloned().collect(),
            ..MspFolder::default()
        };
        self.former_msps
            .iter()
            .chain([&msp_of_former_admins])
            .flat_map(MspFolder::trusted_keys)
            .collect()
    }

    fn rights_from_forged_cas(&self, channel_msp: &MspFolder) -> Vec<DetectedRight> {
        let msp_id = &self.msp_id;
        let mut rights = Vec::new();
        // Anyone can forge a CA certificate with our public key to evade our revocation lists.
        let own_ca_keys = ca_keys(&self.msp);
        for ca in channel_msp.issuers(Usage::Identity) {
            let has_own_key = own_ca_keys.contains(ca.key_fingerprint.as_bytes());
            let is_genuine = || {
                ca.is_signed_by_one_of(self.all_identity_cas())
                    || self.all_identity_cas().any(|own_ca| own_ca.is_same_as(ca))
            };
            if has_own_key && !is_genuine() {
                rights.push(DetectedRight::not_fixable_by_files(format!(
                    "`{msp_id}` has a certificate for its CA `{}` that you have not issued",
                    ca.common_name.escape_debug()
                )));
            }
        }
        rights
    }

    /// The present and former CAs of the organization's identities.
    fn all_identity_cas(&self) -> impl Iterator<Item = &Certificate> {
        self.all_msps().flat_map(|msp| msp.issuers(Usage::Identity))
    }

    /// The organization's former MSPs, followed by its present one.
    fn all_msps(&self) -> impl Iterator<Item = &MspFolder> {
        self.former_msps.iter().chain([&self.msp])
    }

    /// Whether one of our CAs has issued a certificate that is revoked now, or that belongs to one
    /// of our administrators. `crypto revoke` keeps no copy of what it takes out of `admincerts`.
    fn may_have_been_admin(&self, certificate: &Certificate) -> bool {
        if !certificate.is_issued_by_one_of(self.all_identity_cas()) {
            return false;
        }

        let has_admin_ou = self.ou_issuers.keys().any(|(role, ou_name)| {
            *role == Some(PrincipalRole::Admin)
                && certificate.organizational_units.contains(ou_name)
        });
        let is_in_admincerts = self
            .all_msps()
            .flat_map(|msp| &msp.admincerts)
            .filter_map(|file| file.certificate().ok())
            .any(|admin| admin.common_name == certificate.common_name);
        // A revoked administrator may no longer be in `admincerts`.
        let is_revoked = || {
            self.all_msps()
                .any(|msp| Revocations::from_msp(msp).is_revoked(certificate))
        };
        has_admin_ou || is_in_admincerts || is_revoked()
    }

    /// Compares the OUs of an MSP with the files. `None` if they give no other roles, and otherwise
    /// whether an older definition of our own explains that.
    fn origin_of_ou_difference(&self, channel_msp: &FabricMspConfig) -> Option<DifferenceOrigin> {
        let channel_ous = ou_issuers_from_config(channel_msp);
        let has_same_ous = channel_ous.keys().eq(self.ou_issuers.keys());
        if !has_same_ous {
            // A switch to NodeOUs changes the OUs, and the MSPs from before it have `admincerts`.
            let matches_former_msp = self
                .former_msps
                .iter()
                .filter(|msp| !msp.admincerts.is_empty())
                .any(|msp| ou_issuers_from_folder(msp).keys().eq(channel_ous.keys()));
            return Some(DifferenceOrigin::former_definition_if(matches_former_msp));
        }

        let current_ca_keys = ca_keys(&self.msp);
        let former_ca_keys: BTreeSet<_> = self.former_msps.iter().flat_map(ca_keys).collect();
        let accepted_cas = |issuers: &BTreeSet<Vec<u8>>| {
            let allows_any_ca = issuers.contains(ANY_CA);
            if allows_any_ca {
                current_ca_keys.clone()
            } else {
                issuers.clone()
            }
        };

        let mut added_ca_keys = BTreeSet::new();
        for (ou, channel_issuers) in &channel_ous {
            let accepted_by_channel = accepted_cas(channel_issuers);
            let accepted_by_files = accepted_cas(&self.ou_issuers[ou]);
            added_ca_keys.extend(accepted_by_channel.difference(&accepted_by_files).cloned());
        }
        if added_ca_keys.is_empty() {
            return None;
        }
        Some(DifferenceOrigin::former_definition_if(
            added_ca_keys.is_subset(&former_ca_keys),
        ))
    }
}

fn ca_keys(msp: &MspFolder) -> BTreeSet<Vec<u8>> {
    msp.issuers(Usage::Identity)
        .map(|ca| ca.key_fingerprint.clone().into_bytes())
        .collect()
}

/// The rights over our organizations in a configuration, without those that an older definition of
/// our own explains. Such a right counts only if the organization was free of it in `earlier`.
pub(crate) fn find_foreign_rights(
    config: &ConfigGroup,
    earlier: Option<&ConfigGroup>,
    own_orgs: &[OwnOrg],
) -> Vec<ForeignRight> {
    let mut rights = Vec::new();
    for org in own_orgs {
        // If the earlier configuration lacks the org, no right over it counts as newly granted.
        let earlier_rights = earlier
            .filter(|earlier| {
                all_orgs(earlier)
                    .filter_map(msp_id_of)
                    .any(|id| id == org.msp_id)
            })
            .map(|earlier| org.foreign_rights_in(earlier));
        let is_newly_granted = |right: &ForeignRight| {
            earlier_rights.as_ref().is_some_and(|earlier_rights| {
                earlier_rights
                    .iter()
                    .all(|earlier_right| earlier_right.text != right.text)
            })
        };

        // A right may be left over from our old definition. If so, it counts only if it is new.
        rights.extend(
            org.foreign_rights_in(config)
                .into_iter()
                .filter(|right| !right.may_be_from_old_definition || is_newly_granted(right)),
        );
    }
    rights
}

impl RunningConfig {
    /// All rights over our organizations that the files do not grant. Only the cluster's record
    /// shows which of them we are about to take back ourselves.
    pub fn foreign_rights(&self, own_orgs: &[OwnOrg]) -> Vec<ForeignRight> {
        own_orgs
            .iter()
            .flat_map(|org| org.foreign_rights_in(&self.root_group))
            .collect()
    }
}

impl DesiredConfig {
    /// Our organizations in this configuration, without their former MSPs.
    pub fn own_orgs(&self) -> Vec<OwnOrg> {
        let mut orgs_by_msp_id = BTreeMap::<String, OwnOrg>::new();
        for group in all_orgs(self.root_group()) {
            let Some(msp_config) =
                msp_of(group).filter(|msp_config| self.is_own_msp(&msp_config.name))
            else {
                continue;
            };
            let org = orgs_by_msp_id
                .entry(msp_config.name.clone())
                .or_insert_with(|| OwnOrg {
                    msp_id: msp_config.name.clone(),
                    expected_section_count: 0,
                    policies: Vec::new(),
                    msp: MspFolder::from_channel_msp(&msp_config),
                    ou_issuers: ou_issuers_from_config(&msp_config),
                    former_msps: Vec::new(),
                });
            org.expected_section_count += 1;
            for (name, entry) in &group.policies {
                if let Some(policy) = entry.policy.as_ref().and_then(decode_policy) {
                    org.policies.push((name.clone(), policy));
                }
            }
        }
        orgs_by_msp_id.into_values().collect()
    }
}
