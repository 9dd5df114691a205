//! Finds out what another company's update would do to the running channel, as orderers do (fabric
//! `common/configtx/update.go`).

use super::changes::{self, Change, ChangeKind, Element};
use super::checks::named_msp_ids;
use super::current::Current;
use super::settings::{Setting, settings};
use super::signing::Signable;
use super::wanted::Wanted;
use crate::channel::config::orgs::{msp_of, msp_version, sections};
use crate::channel::config::policy::required;
use crate::channel::config::trial::objections;
use crate::crypto::{Certificate, ChannelMsp};
use fabkube_model::diag::{Code, Problem, Problems, alike_msp_ids};
use fabkube_model::network::{PrincipalRole, Rule};
use fabric_proto::configtx::ConfigGroup;
use std::collections::{BTreeMap, BTreeSet};

/// How an update relates to the running channel.
#[derive(Clone, Debug)]
pub enum Standing {
    Open(Review),
    /// The channel has all its changes.
    Done,
    /// Orderers would refuse it, because it was made for another version of the element with this
    /// path.
    Outdated(String),
}

/// What an update would do.
#[derive(Clone, Debug)]
pub struct Review {
    /// From the running configuration.
    pub changes: Vec<Change>,
    /// From the files, in the elements that it changes.
    pub deviations: Vec<Change>,
    /// Why it needs consent.
    pub hazards: BTreeSet<String>,
    /// Why it must not be signed.
    pub fatal: Option<String>,
    /// Each must be met by its signatures.
    pub guards: Vec<Rule>,
    /// The MSP IDs of the administrators whose signatures are valid.
    pub signers: BTreeSet<String>,
}

impl Review {
    /// The MSP IDs that can contribute a missing signature; `None` if none is missing.
    pub fn missing(&self) -> Option<BTreeSet<&str>> {
        let unmet: Vec<_> = self
            .guards
            .iter()
            .filter(|rule| !rule.is_signed_by(|msp_id| self.signers.contains(msp_id)))
            .collect();
        let named = unmet.iter().flat_map(|rule| rule.msp_ids());
        (!unmet.is_empty()).then(|| {
            named
                .filter(|msp_id| !self.signers.contains(*msp_id))
                .collect()
        })
    }
}

impl Current {
    /// Compares an update with this configuration, and with the files if they define the channel.
    pub fn review(&self, proposal: &Signable, wanted: Option<&Wanted>) -> Standing {
        let update = proposal.config_update();
        let mut walk = Walk {
            root: &self.group,
            guards: Vec::new(),
            outdated: None,
        };
        walk.check_read(&[], update.read_set.as_ref(), Some(&self.group));
        let after = walk.group(
            &[],
            update.read_set.as_ref(),
            &update.write_set.unwrap_or_default(),
        );
        let changes = changes::between(&self.group, &after);
        match walk.outdated {
            _ if changes.is_empty() => return Standing::Done,
            Some(path) => return Standing::Outdated(path),
            None => {}
        }

        let (old, new) = (settings(&self.group), settings(&after));
        let changed = old.iter().filter(|(key, setting)| {
            new.get(key)
                .is_none_or(|new| new.digest != setting.digest || new.roots != setting.roots)
        });
        // A consenter with a new key stays.
        let has_moved = |old: &Setting| {
            !old.fact("address").is_empty()
                && new
                    .values()
                    .any(|setting| setting.fact("address") == old.fact("address"))
        };
        let hazards = changed
            .filter(|(_, setting)| !has_moved(setting))
            .flat_map(|(key, old)| Setting::hazards(key, Some(old), new.get(key)));
        let mut hazards: BTreeSet<_> = hazards.map(|hazard| hazard.to_string()).collect();

        let (known, all) = (named_msp_ids(&self.group), named_msp_ids(&after));
        let alike = alike_msp_ids(
            all.iter().map(String::as_str),
            known.iter().map(String::as_str),
        );
        hazards.extend(alike.into_iter().map(|problem| problem.message));

        let files = wanted
            .map(|wanted| wanted.clone().with_new_keys(&self.group, &after))
            .and_then(|wanted| wanted.target(self, &mut Problems::new()).ok());
        let mut deviations = changes::between(
            files.as_ref().map_or(&self.group, |target| &target.group),
            &after,
        );
        deviations.retain(|deviation| {
            deviation.kind != ChangeKind::Reencoded
                && changes.iter().any(|change| overlaps(change, deviation))
        });
        if !deviations.is_empty() {
            hazards.insert("differs from your files".to_owned());
        }
        let objections = self.objections(&after, wanted.map_or(&Default::default(), Wanted::known));
        hazards.extend(objections.doubts.into_values());
        Standing::Open(Review {
            fatal: objections.fatal,
            signers: proposal.valid_signers(|id, certificate| self.accepts(id, certificate)),
            guards: walk.guards,
            changes,
            deviations,
            hazards,
        })
    }

    /// Whether a certificate is that of an administrator of a member.
    pub fn accepts(&self, msp_id: &str, certificate: &Certificate) -> bool {
        let sections = sections(&self.group);
        let orgs = sections
            .iter()
            .filter_map(|path| self.group.at(path))
            .flat_map(|section| section.groups.values());
        let roles = |msp: &_| ChannelMsp::new(msp, msp_version(&self.group)).roles(certificate);
        orgs.filter_map(msp_of)
            .any(|msp| msp.name == msp_id && roles(&msp).contains(&PrincipalRole::Admin))
    }
}

impl Wanted {
    /// The worst objection to an update, tried on the files in place of the running channel.
    pub fn doubt(&self, update: &Signable) -> Option<Problem> {
        let group = self.group();
        let found = objections(Some(group), &applied(group, update), self.known());
        let mut all = found.fatal.into_iter().chain(found.doubts.into_values());
        let warning = |doubt| {
            let message = format!(
                "if `{}` is as in your files, then afterwards {doubt}",
                update.channel
            );
            let help = "before you pass it on, try it on the running channel: `fabkube plan \
                        --proposal FILE`";
            Problem::new(Code::FK0439, message)
                .at(update.place())
                .help(help)
        };
        all.next().map(warning)
    }
}

/// A configuration with the changes of an update, whatever its versions are.
fn applied(root: &ConfigGroup, update: &Signable) -> ConfigGroup {
    let update = update.config_update();
    let mut walk = Walk {
        root,
        guards: Vec::new(),
        outdated: None,
    };
    walk.group(
        &[],
        update.read_set.as_ref(),
        &update.write_set.unwrap_or_default(),
    )
}

/// Whether two changes concern the same element, or one a group that contains the other.
fn overlaps(one: &Change, other: &Change) -> bool {
    let contains = |group: &Change, change: &Change| {
        group.element == Element::Group && change.group.starts_with(&group.group)
    };
    let is_same = match (&one.element, &other.element) {
        (Element::Value { key, .. }, Element::Value { key: other, .. }) => key == other,
        (one, other) => one == other,
    };
    is_same && one.group == other.group || contains(one, other) || contains(other, one)
}

/// Applies an update. An element is written if the read set does not have it with the same version.
struct Walk<'a> {
    root: &'a ConfigGroup,
    guards: Vec<Rule>,
    outdated: Option<String>,
}

/// The version and the `mod_policy` of an element.
type Stamp<'a> = (u64, &'a str);

impl Walk<'_> {
    fn note_outdated(&mut self, path: &[&str], key: &str) {
        let path = [&["/Channel"], path].concat().join("/");
        self.outdated
            .get_or_insert(format!("{path} {key}").trim_end().to_owned());
    }

    fn check_read(
        &mut self,
        path: &[&str],
        read: Option<&ConfigGroup>,
        current: Option<&ConfigGroup>,
    ) {
        let Some(read) = read else { return };
        let Some(current) = current.filter(|group| group.version == read.version) else {
            return self.note_outdated(path, "");
        };
        let values = read.values.iter().filter(|(key, value)| {
            current.values.get(*key).map(|known| known.version) != Some(value.version)
        });
        let policies = read.policies.iter().filter(|(key, policy)| {
            current.policies.get(*key).map(|known| known.version) != Some(policy.version)
        });
        if let Some(key) = values
            .map(|(key, _)| key)
            .chain(policies.map(|(key, _)| key))
            .next()
        {
            self.note_outdated(path, key);
        }
        for (name, group) in &read.groups {
            self.check_read(
                &[path, &[name.as_str()]].concat(),
                Some(group),
                current.groups.get(name),
            );
        }
    }

    /// A new element has version 0, and the signatures for its group cover it.
    fn write(&mut self, path: &[&str], key: &str, old: Option<Stamp<'_>>, version: u64) {
        if old.map_or(0, |(old_version, _)| old_version.wrapping_add(1)) != version {
            self.note_outdated(path, key);
        }
        self.guards
            .extend(old.map(|(_, mod_policy)| required(self.root, path, mod_policy)));
    }

    fn group(
        &mut self,
        path: &[&str],
        read: Option<&ConfigGroup>,
        written: &ConfigGroup,
    ) -> ConfigGroup {
        let (current, empty) = (self.root.at(path), ConfigGroup::default());
        let is_written = read.map(|group| group.version) != Some(written.version);
        let (known, read) = (current.unwrap_or(&empty), read.unwrap_or(&empty));
        let mut after = ConfigGroup {
            values: self.elements(
                path,
                [&known.values, &read.values, &written.values],
                |value| (value.version, &value.mod_policy),
            ),
            policies: self.elements(
                path,
                [&known.policies, &read.policies, &written.policies],
                |policy| (policy.version, &policy.mod_policy),
            ),
            ..known.clone()
        };
        for (name, group) in &written.groups {
            let group = self.group(
                &[path, &[name.as_str()]].concat(),
                read.groups.get(name),
                group,
            );
            after.groups.insert(name.clone(), group);
        }

        // Only a written group gains and loses members.
        let members = if is_written { written } else { known };
        after
            .values
            .retain(|key, _| members.values.contains_key(key));
        after
            .policies
            .retain(|key, _| members.policies.contains_key(key));
        after
            .groups
            .retain(|key, _| members.groups.contains_key(key));
        after.mod_policy.clone_from(&members.mod_policy);
        if is_written {
            self.write(
                path,
                "",
                current.map(|group| (group.version, &*group.mod_policy)),
                written.version,
            );
        }
        after
    }

    /// `maps` are those of the channel, the read set and the write set.
    fn elements<T: Clone>(
        &mut self,
        path: &[&str],
        maps: [&BTreeMap<String, T>; 3],
        stamp: fn(&T) -> Stamp<'_>,
    ) -> BTreeMap<String, T> {
        let [known, read, written] = maps;
        let mut after = known.clone();
        for (key, element) in written {
            let version = stamp(element).0;
            if read
                .get(key)
                .map(stamp)
                .map(|(read_version, _)| read_version)
                != Some(version)
            {
                self.write(path, key, known.get(key).map(stamp), version);
                after.insert(key.clone(), element.clone());
            }
        }
        after
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::channel::Hosts;
    use crate::channel::config::delta;
    use crate::channel::testing::{edit_consenters, group};
    use crate::channel::update::tests::{change, running};
    use fabkube_model::diag::Place;
    use fabkube_model::network::sample::raft_two_orgs;
    use fabric_proto::configtx::ConfigUpdate;
    use fabric_proto::orderer::BatchTimeout;
    use prost::Message;

    fn with_timeout(base: &ConfigGroup, timeout: &str) -> ConfigGroup {
        let mut new = base.clone();
        change(
            new.at_mut(&["Orderer"]).unwrap(),
            "BatchTimeout",
            |batch: &mut BatchTimeout| batch.timeout = timeout.into(),
        );
        delta::after(base, &new)
    }

    fn without_org2(base: &ConfigGroup) -> ConfigGroup {
        let mut new = base.clone();
        new.at_mut(&["Application"])
            .unwrap()
            .groups
            .remove("Org2MSP");
        delta::after(base, &new)
    }

    fn standing(channel: &ConfigGroup, update: &ConfigUpdate) -> Standing {
        let proposal = Signable::from_bytes(
            &update.encode_to_vec(),
            Place::default(),
            &mut Problems::new(),
        );
        running(channel.clone()).review(&proposal.unwrap(), None)
    }

    #[test]
    fn only_a_change_of_the_same_element_outdates_a_proposal() {
        let base = group(&raft_two_orgs(), Hosts::AsWritten);
        let update = delta::config_update("mychannel", &base, &with_timeout(&base, "7s")).unwrap();
        assert!(
            matches!(standing(&without_org2(&base), &update), Standing::Open(review) if review.changes.len() == 1)
        );
        assert!(matches!(
            standing(&with_timeout(&base, "7s"), &update),
            Standing::Done
        ));
        let outdated = standing(&with_timeout(&base, "8s"), &update);
        assert!(
            matches!(outdated, Standing::Outdated(element) if element == "/Channel/Orderer BatchTimeout")
        );
    }

    #[test]
    fn content_is_ignored_without_a_new_version() {
        let base = group(&raft_two_orgs(), Hosts::AsWritten);
        let mut update = delta::config_update("mychannel", &base, &without_org2(&base)).unwrap();
        // It looks as if it also changed a policy, which the read set has with the same version.
        let application = update
            .write_set
            .as_mut()
            .unwrap()
            .at_mut(&["Application"])
            .unwrap();
        application.policies.get_mut("Admins").unwrap().mod_policy = "Readers".into();

        let Standing::Open(review) = standing(&base, &update) else {
            panic!()
        };
        assert_eq!(
            review
                .changes
                .iter()
                .map(Change::to_string)
                .collect::<Vec<_>>(),
            ["- /Channel/Application/Org2MSP"]
        );
        assert_eq!(review.missing(), Some(["Org1MSP", "Org2MSP"].into()));
    }

    fn review(channel: &ConfigGroup, after: &ConfigGroup) -> Review {
        let update = delta::config_update("mychannel", channel, after).unwrap();
        match standing(channel, &update) {
            Standing::Open(review) => review,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_second_consenter_at_one_address_is_shown() {
        let base = group(&raft_two_orgs(), Hosts::AsWritten);
        let mut after = base.clone();
        edit_consenters(&mut after, |list| {
            let mut hidden = list[0].clone();
            (hidden.host, hidden.port) = (list[1].host.clone(), list[1].port);
            list.insert(1, hidden);
        });
        let deviations = review(&base, &after).deviations;
        assert!(
            deviations
                .iter()
                .any(|deviation| matches!(deviation.kind, ChangeKind::Added(_)))
        );
    }

    #[test]
    fn a_change_that_the_summary_omits_is_a_deviation() {
        let base = group(&raft_two_orgs(), Hosts::AsWritten);
        let mut after = base.clone();
        edit_consenters(&mut after, |list| list.reverse());
        assert_eq!(
            review(&base, &after).deviations[0].kind,
            ChangeKind::Unlisted
        );
    }
}
