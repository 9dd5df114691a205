//! One setting that differs between a channel and the files.

use crate::reconcile::hazard::{Harm, Hazard};
use crate::reconcile::record::Origin;
use fabkube_generate::channel::{Part, Setting, SettingHazard, SettingKey};
use fabkube_generate::desired::Org;
use fabkube_model::diag::first;
use fabkube_model::network::Rule;
use std::collections::BTreeSet;

/// A setting that differs.
pub(super) struct Difference<'a> {
    pub key: &'a SettingKey,
    pub running: Option<&'a Setting>,
    pub wanted: Option<&'a Setting>,
    pub origin: Origin,
    /// Who must sign its change.
    pub guard: &'a Rule,
}

impl Difference<'_> {
    /// A line for each fact that differs.
    pub fn lines(&self) -> Vec<String> {
        let sides = || self.running.into_iter().chain(self.wanted);
        let key = match (&self.key.part, sides().next()) {
            (Part::Group, _) if self.running.is_none() => return vec![format!("+ {}", self.key)],
            (Part::Group, _) => return vec![format!("- {}", self.key)],
            (Part::Consenter(_), Some(setting)) if self.running.is_none() => {
                return vec![format!("+ consenter {}", setting.fact("address"))];
            }
            (Part::Consenter(_), Some(setting)) if self.wanted.is_none() => {
                return vec![format!("- consenter {}", setting.fact("address"))];
            }
            (Part::Consenter(_), Some(setting)) => format!("consenter {}", setting.fact("address")),
            _ => self.key.to_string(),
        };
        let names: BTreeSet<_> = sides().flat_map(|setting| setting.facts.keys()).collect();
        let line = |name: &String| {
            let [old, new] = [self.running, self.wanted].map(|setting| setting?.facts.get(name));
            let words = |text: &str| {
                [&key, name, text]
                    .into_iter()
                    .filter(|word| !word.is_empty())
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            Some(match (old, new) {
                (Some(old), Some(new)) if old != new => {
                    format!("~ {}", words(&format!("{old} → {new}")))
                }
                (None, Some(new)) => format!("+ {}", words(new)),
                (Some(old), None) => format!("- {}", words(old)),
                _ => return None,
            })
        };
        names.into_iter().filter_map(line).collect()
    }

    /// The MSP ID, if only revocations and administrators of an MSP differ.
    pub fn revoking(&self) -> Option<&str> {
        let (old, new) = self.running.zip(self.wanted)?;
        (self.key.is_value("MSP") && new.only_revokes(old)).then(|| new.fact("ID"))
    }

    /// The project's org whose MSP this is, with the root CAs that it has and those that it gets.
    fn roots<'o>(&self, orgs: &'o [Org]) -> Option<(&'o Org, [&BTreeSet<String>; 2])> {
        let (old, new) = self.running.zip(self.wanted)?;
        let mut orgs = orgs.iter().filter(|_| self.key.is_value("MSP"));
        let org = orgs.find(|org| org.msp_id == new.fact("ID"))?;
        Some((org, [&old.roots, &new.roots]))
    }

    /// A line with the users that it locks out, if it drops a CA.
    pub fn locked_out(&self, orgs: &[Org]) -> Option<String> {
        let (org, [old, new]) = self.roots(orgs)?;
        let users = first(20, org.users.iter());
        (!old.is_subset(new) && !org.users.is_empty())
            .then(|| format!("applications need the new certificates and keys of {users}"))
    }

    /// Why its change in this channel needs consent.
    pub fn hazards(&self, channel: &str, orgs: &[Org]) -> Vec<Hazard> {
        let key = self.key.to_string();
        let mut harms = Setting::hazards(self.key, self.running, self.wanted);
        // Whoever has the key of a CA in the channel gains nothing by a successor.
        if let Some((org, [old, new])) = self.roots(orgs) {
            let trusted = old.iter().filter_map(|root| org.former.get(root));
            let successors: Vec<_> = trusted.flat_map(|former| &former.successor).collect();
            if new.difference(old).all(|root| successors.contains(&root)) {
                harms.retain(|harm| !matches!(harm, SettingHazard::AddsRoot(_)));
            }
        }
        let mut harms: Vec<_> = harms.into_iter().map(Harm::Setting).collect();
        // A longer list overwrites nothing.
        let is_extended = self.running.zip(self.wanted).is_some_and(|(old, new)| {
            old.facts
                .iter()
                .all(|(name, fact)| new.facts.get(name) == Some(fact))
        });
        if harms.is_empty() && !is_extended {
            harms.extend(overwrites(self.origin, &key));
        }

        let [old, new] =
            [self.running, self.wanted].map(|side| side.map_or("", |side| &side.digest));
        let change = [channel, &key, old, new];
        harms.into_iter().map(|harm| harm.of(&change)).collect()
    }
}

/// Why the origin of a value makes its change destructive.
pub(super) fn overwrites(origin: Origin, what: &str) -> Option<Harm> {
    let what = what.to_owned();
    match origin {
        Origin::Files | Origin::Channel => None,
        Origin::Both => Some(Harm::OverwritesChange { what }),
        Origin::Unknown => Some(Harm::OverwritesUnknown { what }),
    }
}
