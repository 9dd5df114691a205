//! One setting that differs between a channel and the files.

use crate::hazard::{Harm, Hazard};
use crate::record::DifferenceOrigin;
use fabkube_channel::{MspPart, Operation, Setting, SettingHazard, SettingKey, SettingPart};
use fabkube_desired::{DesiredNode, DesiredOrg, NamespacedName};
use fabkube_diagnostics::words::list_at_most;
use fabkube_network::Rule;
use std::collections::BTreeSet;

/// A setting that differs between a channel's running configuration and the files.
pub(super) struct Difference<'a> {
    pub key: &'a SettingKey,
    /// The setting in the channel. `None` if the files add it.
    pub running: Option<&'a Setting>,
    /// The setting in the files. `None` if it is to be removed.
    pub wanted: Option<&'a Setting>,
    pub origin: DifferenceOrigin,
    /// The policy that the signatures for this change must satisfy.
    pub required_signers: &'a Rule,
}

impl<'a> Difference<'a> {
    pub(super) fn operation(&self) -> Operation {
        Operation::between(self.running, self.wanted)
    }

    /// The address of a consenter: the running one, unless the consenter is new.
    pub(super) fn consenter_address(&self) -> &'a str {
        self.running
            .or(self.wanted)
            .and_then(Setting::consenter_address)
            .unwrap_or_default()
    }

    /// The name of the setting for people.
    fn label(&self) -> String {
        if self.key.is_consenter() {
            format!("consenter {}", self.consenter_address())
        } else {
            self.key.to_string()
        }
    }

    /// A line for each fact that differs.
    pub(super) fn diff_lines(&self) -> Vec<String> {
        let label = self.label();
        match (&self.key.part, self.running, self.wanted) {
            (SettingPart::Group | SettingPart::Consenter(_), None, _) => {
                return vec![format!("+ {label}")];
            }
            // A group only differs by being added or removed.
            (SettingPart::Group, Some(_), _) | (SettingPart::Consenter(_), Some(_), None) => {
                return vec![format!("- {label}")];
            }
            _ => {}
        }

        let old_facts = self.running.map(Setting::describe).unwrap_or_default();
        let new_facts = self.wanted.map(Setting::describe).unwrap_or_default();
        let fact_names: BTreeSet<_> = old_facts.keys().chain(new_facts.keys()).collect();
        let mut lines = Vec::new();
        for name in fact_names {
            let (sign, value) = match (old_facts.get(name), new_facts.get(name)) {
                (Some(old_value), Some(new_value)) if old_value != new_value => {
                    ("~", format!("{old_value} → {new_value}"))
                }
                (None, Some(new_value)) => ("+", new_value.clone()),
                (Some(old_value), None) => ("-", old_value.clone()),
                _ => continue,
            };
            // A list item has no value, and a setting's only value has no name.
            let mut words = vec![sign, &label, name, &value];
            words.retain(|word| !word.is_empty());
            lines.push(words.join(" "));
        }

        // `describe` omits some rare fields. If only those differ, still show a line.
        if lines.is_empty() {
            lines.push(format!("~ {label}"));
        }
        lines
    }

    /// The MSP ID, if the setting is an MSP that differs only in revocations and administrators.
    /// Otherwise `None`.
    pub(super) fn revoking_msp_id(&self) -> Option<&str> {
        let old = self.running?.msp()?;
        let new = self.wanted?.msp()?;
        new.only_revokes(old).then_some(new.id.as_str())
    }

    /// Whether the files keep all parts of the running setting, and so overwrite nothing.
    pub(super) fn only_adds(&self) -> bool {
        self.running
            .zip(self.wanted)
            .is_some_and(|(old, new)| new.content.includes(&old.content))
    }

    /// Whether an addition may bring back what the channel has dropped on purpose: an ACL, an
    /// address, or in an MSP, an administrator or an intermediate CA.
    fn may_undo_removal(&self) -> bool {
        let old = self.running.and_then(Setting::msp);
        let new = self.wanted.and_then(Setting::msp);
        old.zip(new).is_none_or(|(old, new)| {
            new.parts.difference(&old.parts).any(|part| {
                matches!(
                    part,
                    MspPart::Admin(_) | MspPart::IntermediateCa(_) | MspPart::TlsIntermediateCa(_)
                )
            })
        })
    }

    /// The project's org whose MSP this is, with the root CAs that it has and those that it gets.
    fn org_and_roots<'o>(
        &self,
        orgs: &'o [DesiredOrg],
    ) -> Option<(&'o DesiredOrg, [&BTreeSet<String>; 2])> {
        let old = self.running?.msp()?;
        let new = self.wanted?.msp()?;
        let org = orgs.iter().find(|org| org.msp_id == new.id)?;
        Some((org, [&old.root_ca_keys, &new.root_ca_keys]))
    }

    /// A line for the plan that names the users who need new certificates, if the change drops one
    /// of their org's root CAs.
    pub(super) fn locked_out_users_line(&self, orgs: &[DesiredOrg]) -> Option<String> {
        let (org, [old_roots, new_roots]) = self.org_and_roots(orgs)?;
        if old_roots.is_subset(new_roots) || org.users_of_retired_cas.is_empty() {
            return None;
        }
        let users = list_at_most(20, org.users_of_retired_cas.iter());
        Some(format!(
            "applications need the new certificates and keys of {users}"
        ))
    }

    /// The reasons why this change of a channel needs consent. Empty if it needs none.
    pub(super) fn hazards(&self, channel: &str, orgs: &[DesiredOrg]) -> Vec<Hazard> {
        let key = self.key.to_string();
        let mut setting_hazards = Setting::hazards(self.key, self.running, self.wanted);
        // A root that a trusted CA has certified as its successor gives nobody new rights.
        if self.adds_only_successor_roots(orgs) {
            setting_hazards.retain(|hazard| !matches!(hazard, SettingHazard::AddsRoot(_)));
        }

        let mut harms: Vec<_> = setting_hazards.into_iter().map(Harm::Setting).collect();
        let is_unrecorded = self.origin == DifferenceOrigin::Unknown;
        let adds_member_or_consenter = self.running.is_none() && self.key.is_member_or_consenter();
        if adds_member_or_consenter && is_unrecorded {
            harms.push(Harm::AdmitsUnrecorded {
                setting: self.label(),
            });
        }

        let may_undo_unrecorded_removal = is_unrecorded && self.may_undo_removal();
        let may_overwrite = may_undo_unrecorded_removal || !self.only_adds();
        if harms.is_empty()
            && may_overwrite
            && let Some(harm) = overwrite_harm(self.origin, &self.label())
        {
            harms.push(harm);
        }

        let old_digest = self.running.map_or("", |setting| &setting.digest);
        let new_digest = self.wanted.map_or("", |setting| &setting.digest);
        let change_identity = [channel, &key, old_digest, new_digest];
        harms
            .into_iter()
            .map(|harm| harm.identified_by(&change_identity))
            .collect()
    }

    fn adds_only_successor_roots(&self, orgs: &[DesiredOrg]) -> bool {
        let Some((org, [old_roots, new_roots])) = self.org_and_roots(orgs) else {
            return false;
        };
        let successors: Vec<_> = old_roots
            .iter()
            .filter_map(|root| org.retired_cas.get(root))
            .flat_map(|retired_ca| &retired_ca.successor)
            .collect();
        new_roots
            .difference(old_roots)
            .all(|root| successors.contains(&root))
    }
}

/// Whether a setting is the entry of this node in the list of consenters.
pub(super) fn is_consenter_entry_for(key: &SettingKey, node: &DesiredNode) -> bool {
    matches!(&key.part, SettingPart::Consenter(key) if node.tls_key_fingerprint.as_ref() == Some(key))
}

/// The StatefulSet that an address names, if it is an address in the cluster.
pub(super) fn workload_at(address: &str) -> NamespacedName {
    let mut labels = address.split('.');
    let name = labels.next().unwrap_or_default();
    let namespace = labels.next().unwrap_or_default();
    NamespacedName::new(namespace, name)
}

/// The harm of overwriting the value `setting`, if somebody else may have changed it too.
pub(super) fn overwrite_harm(origin: DifferenceOrigin, setting: &str) -> Option<Harm> {
    let setting = setting.to_owned();
    match origin {
        DifferenceOrigin::FilesChanged | DifferenceOrigin::ChannelChanged => None,
        DifferenceOrigin::BothChanged => Some(Harm::OverwritesChange { setting }),
        DifferenceOrigin::Unknown => Some(Harm::OverwritesUnrecorded { setting }),
    }
}
