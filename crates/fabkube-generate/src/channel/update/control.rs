//! Finds out who controls our organizations in a configuration that other companies could write: an
//! imported block, the result of a proposal, or the running channel.

use super::current::RunningConfig;
use super::settings::{SettingKey, SettingPart, settings};
use super::wanted::WantedConfig;
use crate::channel::config::orgs::{all_orgs, key_of, msp_id_of, msp_of, orgs_with_paths};
use crate::channel::config::policy::{read_policy, required};
use crate::channel::encode::groups::ADMINS;
use crate::crypto::{Certificate, MspFolder, OuConfig, Revocations, Usage};
use fabkube_model::advice::Advice;
use fabkube_model::network::{MemberOrg, Policy, Principal, PrincipalRole, Rule};
use fabkube_model::{advice, command};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::msp::{FabricMspConfig, FabricOuIdentifier};
use std::collections::{BTreeMap, BTreeSet};

/// One of our organizations, as our files define it for a channel.
#[derive(Clone, Debug)]
pub struct OwnOrg {
    msp_id: String,
    /// The number of the channel's sections that have the organization.
    sections: usize,
    policies: Vec<(String, Policy)>,
    msp: MspFolder,
    units: Units,
    /// What the project has kept of the organization's earlier MSPs.
    former: Vec<MspFolder>,
}

/// The key of the CA that must have issued the certificates of an OU, by the OU's role and name. An
/// empty key allows any CA, and an OU without a role is required of every identity.
type Units = BTreeMap<(Option<PrincipalRole>, String), BTreeSet<Vec<u8>>>;

/// A right over one of our organizations that our files do not grant.
#[derive(Clone, Debug, Default)]
pub struct ForeignRight {
    pub msp_id: String,
    /// A line that describes the right. Names from the configuration are escaped.
    pub text: String,
    /// The setting that gives the right, and its digest. `None` unless our own administrators can
    /// take the right back by making that setting match the files.
    pub setting: Option<(SettingKey, String)>,
    /// Whether an older definition of our own explains the right, such as one from before a
    /// revocation.
    pub may_be_outdated: bool,
}

impl ForeignRight {
    /// What to ask for, so that the other companies give up their rights over an organization.
    pub fn request(msp_id: &str) -> Advice {
        advice!(
            "ask the other members to give `{msp_id}` the MSP and the policies that {} prints, and \
             `{ADMINS}` as each `mod_policy`; if they cannot change it, they must remove it and add \
             it again",
            command::fabkube(format!("channel org {}", command::quoted(msp_id)))
        )
    }
}

/// A right, before it is known whether we can take it back.
struct Found {
    text: String,
    /// The part of the organization that gives the right; `None` if the files cannot set it.
    part: Option<SettingPart>,
    may_be_outdated: bool,
}

impl Found {
    /// A right that no edit of our files can take back, such as one from a `mod_policy`.
    fn beyond_files(text: String) -> Self {
        Self {
            text,
            part: None,
            may_be_outdated: false,
        }
    }
}

impl OwnOrg {
    /// Combines an organization's entries in configtx.yaml with its present and `former` MSPs.
    pub(crate) fn new(
        msp_id: &str,
        entries: &[&MemberOrg],
        msp: MspFolder,
        former: Vec<MspFolder>,
    ) -> Self {
        let policies = entries.iter().flat_map(|entry| &entry.policies);
        Self {
            msp_id: msp_id.to_owned(),
            sections: entries.len().max(1),
            policies: policies.cloned().collect(),
            units: units_of_folder(&msp),
            msp,
            former,
        }
    }

    fn rights_in(&self, root: &ConfigGroup) -> Vec<ForeignRight> {
        let id = &self.msp_id;
        let mut groups = orgs_with_paths(root);
        groups.retain(|(_, group)| msp_id_of(group).as_ref() == Some(id));
        let mut rights = Vec::new();
        for (path, group) in &groups {
            let path: Vec<_> = path.iter().map(String::as_str).collect();
            let mut found = self.mod_policies(&path, group);
            found.extend(self.open_policies(root, &path, group));
            found.extend(self.in_msp(group));
            // Orderers accept a change of an MSP only if all of its copies change.
            if groups.len() > self.sections {
                let path = path.join("/");
                found.push(Found::beyond_files(format!(
                    "`{id}` is defined several times, once as `/Channel/{}`",
                    path.escape_debug()
                )));
            }
            if found.is_empty() {
                continue;
            }

            let settings = settings(root);
            rights.extend(found.into_iter().map(|found| {
                let key = found.part.map(|part| SettingKey::new(&path, part));
                let setting = key.and_then(|key| {
                    let setting = settings.get(&key)?;
                    let is_ours = setting.guard.is_open_to(|who| self.is_admin(who));
                    is_ours.then(|| (key, setting.digest.clone()))
                });
                ForeignRight {
                    msp_id: id.clone(),
                    text: found.text,
                    setting,
                    may_be_outdated: found.may_be_outdated,
                }
            }));
        }
        rights
    }

    /// Whether an administrator of this organization can sign as a principal.
    fn is_admin(&self, who: &Principal) -> bool {
        who.msp_id == self.msp_id
            && matches!(who.role, PrincipalRole::Admin | PrincipalRole::Member)
    }

    /// The elements whose changes need another policy than the organization's own `Admins`.
    fn mod_policies(&self, path: &[&str], group: &ConfigGroup) -> Vec<Found> {
        let id = &self.msp_id;
        let mut elements = vec![("the group".to_owned(), &group.mod_policy)];
        for (name, value) in &group.values {
            let what = format!("the value `{}`", name.escape_debug());
            elements.push((what, &value.mod_policy));
        }
        for (name, policy) in &group.policies {
            let what = format!("the policy `{}`", name.escape_debug());
            elements.push((what, &policy.mod_policy));
        }
        let absolute = format!("/Channel/{}/{ADMINS}", path.join("/"));
        elements.retain(|(_, name)| *name != ADMINS && **name != absolute);

        let mut texts = Vec::new();
        for (what, name) in elements {
            let name = name.escape_debug();
            texts.push(format!("{what} of `{id}` has the `mod_policy` `{name}`"));
        }
        if !group.policies.contains_key(ADMINS) && self.granted(ADMINS).next().is_some() {
            texts.push(format!("`{id}` lacks its policy `{ADMINS}`"));
        }
        texts.into_iter().map(Found::beyond_files).collect()
    }

    fn granted(&self, name: &str) -> impl Iterator<Item = &Policy> {
        let all = self.policies.iter().filter(move |(own, _)| own == name);
        all.map(|(_, policy)| policy)
    }

    /// The policies that give others a say that the files do not give them.
    fn open_policies(&self, root: &ConfigGroup, path: &[&str], group: &ConfigGroup) -> Vec<Found> {
        let mut found = Vec::new();
        for (name, policy) in &group.policies {
            let policy = policy.policy.as_ref().and_then(read_policy);
            if self.granted(name).any(|own| Some(own) == policy.as_ref()) {
                continue;
            }
            let granted = self.granted(name).find_map(|own| match own {
                Policy::Signature(rule) => Some(rule),
                Policy::ImplicitMeta { .. } => None,
            });
            let rule = required(root, path, name);
            let what = format!("the policy `{}` of `{}`", name.escape_debug(), self.msp_id);
            let text = if self.is_wider(&rule, granted) {
                let mut others = rule.msp_ids();
                others.remove(&*self.msp_id);
                let others: Vec<_> = others
                    .iter()
                    .map(|id| id.escape_debug().to_string())
                    .collect();
                if others.is_empty() || rule.is_open_to(|_| false) {
                    format!("others can satisfy {what}")
                } else {
                    format!("{what} gives `{}` a say", others.join("`, `"))
                }
            } else if name == ADMINS
                && let Some(who) = granted.and_then(|granted| self.other_admins(&rule, granted))
            {
                format!("{who} satisfy {what}")
            } else {
                continue;
            };
            found.push(Found {
                text,
                part: Some(SettingPart::Policy(name.clone())),
                may_be_outdated: false,
            });
        }
        found
    }

    /// Whether other organizations can satisfy or block a rule in a way that `granted` forbids.
    fn is_wider(&self, rule: &Rule, granted: Option<&Rule>) -> bool {
        let never = Rule::never();
        let granted = granted.unwrap_or(&never);
        let is_other = |who: &Principal| who.msp_id != self.msp_id;
        let mut others = rule.principals();
        others.retain(|who| is_other(who));
        let opens = |signs: &dyn Fn(&Principal) -> bool| {
            rule.is_open_to(signs) && !granted.is_open_to(signs)
        };
        let needs_others = |rule: &Rule| !rule.is_open_to(|who| !is_other(who));
        opens(&|_| false)
            || others.iter().any(|who| !granted.principals().contains(who))
            || opens(&is_other)
            || others
                .iter()
                .any(|one| opens(&|who| who.msp_id == one.msp_id))
            || !others.is_empty() && needs_others(rule) && !needs_others(granted)
    }

    /// Says how a rule for `Admins` shifts control among the organization's own identities; `None`
    /// if it does not.
    fn other_admins(&self, rule: &Rule, granted: &Rule) -> Option<&'static str> {
        let by_users = |rule: &Rule| {
            rule.is_open_to(|who| who.msp_id == self.msp_id && who.role != PrincipalRole::Admin)
        };
        let by_admins = |rule: &Rule| rule.is_open_to(|who| self.is_admin(who));
        if by_users(rule) && !by_users(granted) {
            Some("users or nodes that are not administrators can")
        } else if by_admins(granted) && !by_admins(rule) {
            Some("your administrators cannot")
        } else {
            None
        }
    }

    /// The CAs, administrators, OUs and missing revocations by which an MSP accepts more identities
    /// than the files, or gives them other roles.
    fn in_msp(&self, group: &ConfigGroup) -> Vec<Found> {
        let id = &self.msp_id;
        let Some(config) = msp_of(group) else {
            let text = format!("`{id}` has an MSP of another type");
            return vec![Found::beyond_files(text)];
        };
        let msp = MspFolder::of_channel(&config);
        let mut found = Vec::new();
        let mut add = |text, may_be_outdated| {
            found.push(Found {
                text,
                part: Some(SettingPart::Value("MSP".to_owned())),
                may_be_outdated,
            });
        };

        let mut known = self
            .former
            .iter()
            .flat_map(MspFolder::trusted)
            .collect::<Vec<_>>();
        let former_admins = MspFolder {
            admincerts: (msp.admincerts.iter())
                .filter(|file| file.certificate().is_ok_and(|admin| self.was_admin(admin)))
                .cloned()
                .collect(),
            ..MspFolder::default()
        };
        known.extend(former_admins.trusted());
        for trusted in msp.trusted_beyond(&self.msp) {
            let is_former = known
                .iter()
                .any(|old| (old.kind, &old.fingerprint) == (trusted.kind, &trusted.fingerprint));
            add(format!("`{id}` has the {trusted}"), is_former);
        }

        if let Some(is_former) = self.other_units(&config) {
            let text =
                format!("`{id}` has other NodeOUs or OUs, which decide who is an administrator");
            add(text, is_former);
        }

        let applied: BTreeSet<_> = Revocations::of(&msp).names().collect();
        let issuers = keys_of_issuers(&msp);
        for (name, ca) in Revocations::of(&self.msp).with_authorities() {
            if issuers.contains(ca.key_fingerprint.as_bytes()) && !applied.contains(&name) {
                let name = name.escape_debug();
                add(
                    format!("`{id}` accepts the revoked certificate {name}"),
                    true,
                );
            }
        }

        // Anybody can put our key into a CA certificate to which our revocation lists do not apply.
        let own = keys_of_issuers(&self.msp);
        for ca in msp.issuers(Usage::Identity) {
            if own.contains(ca.key_fingerprint.as_bytes())
                && !ca.is_signed_by_one_of(self.issuers())
                && !self.issuers().any(|own| own.is_same_as(ca))
            {
                found.push(Found::beyond_files(format!(
                    "`{id}` has a certificate for its CA `{}` that you have not issued",
                    ca.common_name.escape_debug()
                )));
            }
        }
        found
    }

    /// The present and former CAs of the organization's identities.
    fn issuers(&self) -> impl Iterator<Item = &Certificate> {
        let all = self.former.iter().chain([&self.msp]);
        all.flat_map(|msp| msp.issuers(Usage::Identity))
    }

    /// Whether one of our CAs has issued a certificate that is revoked now, or that belongs to one
    /// of our administrators. `crypto revoke` keeps no copy of what it takes out of `admincerts`.
    fn was_admin(&self, certificate: &Certificate) -> bool {
        let all = || self.former.iter().chain([&self.msp]);
        let mut listed = all()
            .flat_map(|msp| &msp.admincerts)
            .flat_map(|file| file.certificate());
        let has_unit = |(role, name): &(_, String)| {
            *role == Some(PrincipalRole::Admin) && certificate.units.contains(name)
        };
        certificate.is_issued_by_one_of(self.issuers())
            && (self.units.keys().any(has_unit)
                || listed.any(|admin| admin.common_name == certificate.common_name)
                || all().any(|msp| Revocations::of(msp).has(certificate)))
    }

    /// Compares the OUs of an MSP with the files. `None` if they give no other roles, and otherwise
    /// whether an older definition of our own explains that.
    fn other_units(&self, config: &FabricMspConfig) -> Option<bool> {
        let units = units_of_config(config);
        if !units.keys().eq(self.units.keys()) {
            // An org that has switched to NodeOUs has kept its `admincerts`.
            let mut former = self.former.iter().filter(|msp| !msp.admincerts.is_empty());
            return Some(former.any(|msp| units_of_folder(msp).keys().eq(units.keys())));
        }

        let present = keys_of_issuers(&self.msp);
        let former: BTreeSet<_> = self.former.iter().flat_map(keys_of_issuers).collect();
        let accepted = |keys: &BTreeSet<Vec<u8>>| {
            if keys.contains(&Vec::new()) {
                present.clone()
            } else {
                keys.clone()
            }
        };
        let mut added = BTreeSet::new();
        for (theirs, ours) in units.values().zip(self.units.values()) {
            added.extend(&accepted(theirs) - &accepted(ours));
        }
        (!added.is_empty()).then(|| added.is_subset(&former))
    }
}

fn keys_of_issuers(msp: &MspFolder) -> BTreeSet<Vec<u8>> {
    let issuers = msp.issuers(Usage::Identity);
    issuers
        .map(|ca| ca.key_fingerprint.clone().into_bytes())
        .collect()
}

fn units_of_folder(msp: &MspFolder) -> Units {
    let config = OuConfig::read_unchecked(msp.config.as_ref());
    let of_roles = config
        .roles()
        .into_iter()
        .map(|(role, unit)| (Some(role), unit));
    let required = config.organizational_unit_identifiers.iter().flatten();
    let mut units = Units::new();
    for (role, unit) in of_roles.chain(required.map(|unit| (None, unit))) {
        let place = msp.at(unit.certificate.as_deref().unwrap_or_default());
        let file = place.and_then(|(files, name)| files.iter().find(|file| name == &*file.name));
        let name = unit
            .organizational_unit_identifier
            .clone()
            .unwrap_or_default();
        let key = file.map(|file| key_of(&file.bytes)).unwrap_or_default();
        units.entry((role, name)).or_default().insert(key);
    }
    units
}

fn units_of_config(config: &FabricMspConfig) -> Units {
    let required = config.organizational_unit_identifiers.iter();
    let mut all: Vec<(_, &FabricOuIdentifier)> = required.map(|unit| (None, unit)).collect();
    if let Some(ous) = config.fabric_node_ous.as_ref().filter(|ous| ous.enable) {
        for (role, unit) in [
            (PrincipalRole::Client, &ous.client_ou_identifier),
            (PrincipalRole::Peer, &ous.peer_ou_identifier),
            (PrincipalRole::Admin, &ous.admin_ou_identifier),
            (PrincipalRole::Orderer, &ous.orderer_ou_identifier),
        ] {
            let named = unit
                .iter()
                .filter(|unit| !unit.organizational_unit_identifier.is_empty());
            all.extend(named.map(|unit| (Some(role), unit)));
        }
    }
    let mut units = Units::new();
    for (role, unit) in all {
        let name = unit.organizational_unit_identifier.clone();
        units
            .entry((role, name))
            .or_default()
            .insert(key_of(&unit.certificate));
    }
    units
}

/// The rights over our organizations in a configuration, without those that an older definition of
/// our own explains. Such a right counts only if the organization was free of it in `earlier`.
pub(in crate::channel) fn foreign_rights(
    root: &ConfigGroup,
    earlier: Option<&ConfigGroup>,
    own: &[OwnOrg],
) -> Vec<ForeignRight> {
    let mut all = Vec::new();
    for org in own {
        let before = earlier
            .filter(|earlier| {
                all_orgs(earlier)
                    .filter_map(msp_id_of)
                    .any(|id| id == org.msp_id)
            })
            .map(|earlier| org.rights_in(earlier));
        let is_back = |right: &ForeignRight| {
            let before = before.as_ref();
            before.is_some_and(|before| before.iter().all(|old| old.text != right.text))
        };
        let rights = org.rights_in(root).into_iter();
        all.extend(rights.filter(|right| !right.may_be_outdated || is_back(right)));
    }
    all
}

impl RunningConfig {
    /// All rights over our organizations that the files do not grant. Only the cluster's record
    /// shows which of them we are about to take back ourselves.
    pub fn foreign_rights(&self, own: &[OwnOrg]) -> Vec<ForeignRight> {
        own.iter()
            .flat_map(|org| org.rights_in(&self.group))
            .collect()
    }
}

impl WantedConfig {
    /// Our organizations in this configuration, without their former MSPs.
    pub fn own_orgs(&self) -> Vec<OwnOrg> {
        let mut all = BTreeMap::<String, OwnOrg>::new();
        for group in all_orgs(self.group()) {
            let Some(config) = msp_of(group).filter(|config| self.is_own(&config.name)) else {
                continue;
            };
            let org = all.entry(config.name.clone()).or_insert_with(|| OwnOrg {
                msp_id: config.name.clone(),
                sections: 0,
                policies: Vec::new(),
                msp: MspFolder::of_channel(&config),
                units: units_of_config(&config),
                former: Vec::new(),
            });
            org.sections += 1;
            for (name, policy) in &group.policies {
                let policy = policy.policy.as_ref().and_then(read_policy);
                org.policies
                    .extend(policy.map(|policy| (name.clone(), policy)));
            }
        }
        all.into_values().collect()
    }
}
