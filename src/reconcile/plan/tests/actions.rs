//! What actions do to the simulated network. It panics at each one that does harm, judging only by
//! its own state, and never by what the plan claims.

use super::files::org;
use super::world::{Channel, Workload, World};
use crate::channel::{Edit, Part, SettingKey};
use crate::reconcile::action::{Action, Call, Source};
use fabric_client::proto::rpc::lifecycle::Definition;

/// Whether the user allows destructive actions.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Consent {
    Given,
    Withheld,
}

impl Consent {
    #[track_caller]
    fn require(self, what: &str) {
        assert_eq!(self, Self::Given, "{what} without consent");
    }
}

impl World {
    pub fn execute(&mut self, action: &Action, consent: Consent) {
        let in_use = self
            .files
            .channels
            .iter()
            .copied()
            .filter(|it| self.has_quorum(it));
        // With one or two consenters, no restart can keep the quorum.
        let can_keep =
            |it: &&str| self.channels[*it].config.consenters.len() > self.channels[*it].quorum();
        let working = Vec::from_iter(
            in_use.filter(|it| can_keep(it) || !matches!(action, Action::Restart { .. })),
        );

        match action {
            Action::Apply(object) => self.apply(&object.key.name),
            Action::Delete(object) => self.delete(&object.key.name, consent),
            Action::Restart { node, unjoin, .. } => self.restart(&node.name, unjoin, consent),
            Action::Join {
                node,
                channel,
                from,
            } => self.join(&node.name, channel, from),
            Action::Leave { node, channel } => self.leave(&node.name, channel, consent),
            Action::Update {
                channel,
                sequence,
                edit,
                ..
            } => {
                if self.has_quorum(channel) && self.channels[channel].sequence == *sequence {
                    self.update(channel, edit, consent);
                }
            }
            Action::Install { node, package } => {
                self.volumes
                    .get_mut(&node.name)
                    .unwrap()
                    .packages
                    .insert(package.clone());
            }
            Action::Chaincode {
                channel,
                call,
                definition,
                endorsers,
            } => {
                if self.has_quorum(channel) {
                    self.define(channel, *call, definition, org(&endorsers[0].name), consent);
                }
            }
            Action::Record(record) => {
                drop(self.records.insert(record.channel.clone(), record.clone()))
            }
            other => panic!("unexpected {other:?}"),
        }
        for channel in working {
            assert!(
                self.has_quorum(channel),
                "{action:?} gives up the quorum of {channel}"
            );
        }
    }

    fn apply(&mut self, name: &str) {
        let setting = self.files.setting;
        let new = Workload {
            setting,
            ..Workload::default()
        };
        self.workloads.entry(name.into()).or_insert(new).template = setting;
        if !name.contains('-') {
            self.volumes.entry(name.into()).or_default();
        }
    }

    fn delete(&mut self, name: &str, consent: Consent) {
        if !name.contains('-') {
            consent.require("deletes a node");
        }
        for channel in self
            .files
            .channels
            .iter()
            .filter_map(|it| self.channels.get(*it))
        {
            assert!(
                !channel.config.consenters.contains(name),
                "deletes the consenter {name}"
            );
            let is_used = channel.package(org(name)).is_some_and(|it| it == name);
            assert!(
                !is_used || !channel.config.members.contains(org(name)),
                "deletes {name}, which is in use"
            );
        }
        self.workloads.remove(name);
    }

    fn restart(&mut self, node: &str, unjoin: &[String], consent: Consent) {
        let serves = |it: &str| {
            let volume = self.volumes.get(it);
            self.runs(it)
                && volume.is_some_and(|it| !it.heights.is_empty() && !it.packages.is_empty())
        };
        let nodes = self.files.nodes();
        let siblings = Vec::from_iter(
            nodes
                .iter()
                .filter(|it| org(it) == org(node) && *it != node),
        );
        if serves(node) && !siblings.is_empty() {
            assert!(
                siblings.iter().any(|it| serves(it)),
                "restarts {node}, the last peer that serves"
            );
        }

        for channel in unjoin {
            self.leave(node, channel, consent);
        }
        let workload = self.workloads.get_mut(node).unwrap();
        (workload.setting, workload.has_started) = (workload.template, false);
        workload.uid += 1;
    }

    fn join(&mut self, node: &str, name: &str, from: &Source) {
        if self
            .workloads
            .keys()
            .all(|it| self.height(it, name).is_none())
        {
            self.found(name);
        }

        let channel = &self.channels[name];
        if channel.voters.contains(node) {
            let is_raft = channel.config.consensus == "etcdraft";
            assert!(
                !is_raft || !channel.followers.contains(node),
                "{node} has forgotten its votes, and crashes"
            );
            let mut consenters = channel.config.consenters.iter();
            let is_kept = consenters.any(|it| self.height(it, name) == Some(channel.height));
            assert!(
                is_kept || channel.height == 1,
                "{node} would create other blocks"
            );
        }
        let height = match from {
            Source::ConfigBlock(source) => self.height(&source.name, name).unwrap_or(1),
            _ => 1,
        };
        self.volumes
            .get_mut(node)
            .unwrap()
            .heights
            .insert(name.into(), height);
    }

    /// Starts a channel that no deployed node has.
    fn found(&mut self, name: &str) {
        for volume in self.volumes.values_mut() {
            volume.heights.remove(name);
        }
        let channel = Channel {
            config: self.blocks[name].clone(),
            sequence: 0,
            height: 1,
            voters: Default::default(),
            followers: Default::default(),
            has_foreign_change: false,
            committed: None,
            approvals: Default::default(),
        };
        self.channels.insert(name.into(), channel);
    }

    fn leave(&mut self, node: &str, channel: &str, consent: Consent) {
        consent.require("deletes a ledger");
        self.volumes.get_mut(node).unwrap().heights.remove(channel);
    }

    fn update(&mut self, name: &str, edit: &Edit, consent: Consent) {
        let wanted = self.files.config();
        let (keys, is_removal) = match edit {
            Edit::Settings(keys) => (keys.clone(), false),
            Edit::RemoveConsenter(key) => (
                vec![SettingKey::new(&["Orderer"], Part::Consenter(key.clone()))],
                true,
            ),
            Edit::State(_) => panic!("unexpected {edit:?}"),
        };
        let consenters = keys
            .iter()
            .filter(|it| matches!(it.part, Part::Consenter(_)));
        assert!(consenters.count() <= 1, "changes several consenters");
        for key in keys {
            let is_empty =
                matches!(&key.part, Part::Consenter(it) if self.height(it, name).is_none());
            let channel = self.channels.get_mut(name).unwrap();
            let config = &mut channel.config;
            match (&key.part, key.group.last().unwrap()) {
                (Part::Consenter(orderer), _)
                    if is_removal && config.consenters.remove(orderer) =>
                {
                    channel.voters.remove(orderer);
                    channel.followers.remove(orderer);
                    if !is_empty || !wanted.consenters.contains(orderer) {
                        consent.require("removes a consenter");
                    }
                }
                (Part::Consenter(orderer), _) => drop(config.consenters.insert(orderer.clone())),
                (Part::Group, member) if config.members.remove(member) => {
                    consent.require("removes a member")
                }
                (Part::Group, member) => drop(config.members.insert(member.clone())),
                _ if key.lists_orderers() => config.endpoints.clone_from(&wanted.endpoints),
                _ => {
                    if std::mem::take(&mut channel.has_foreign_change) {
                        consent.require("overwrites another's change");
                    }
                    config.batch_size = wanted.batch_size;
                }
            }
        }
        self.channels.get_mut(name).unwrap().sequence += 1;
        self.add_block(name);
    }

    fn define(
        &mut self,
        name: &str,
        call: Call,
        definition: &Definition,
        org: &str,
        consent: Consent,
    ) {
        let channel = &self.channels[name];
        let committed = channel.committed.clone().unwrap_or_default();
        assert!(
            channel.config.members.contains(org),
            "{org} is not a member"
        );
        assert!((committed.sequence..=committed.sequence + 1).contains(&definition.sequence));
        if call == Call::Commit {
            for org in self.files.peers.keys() {
                assert!(
                    channel.has_approved(org, definition),
                    "commits without the approval of {org}"
                );
                assert!(
                    self.runs(&self.files.server(org)),
                    "commits before the server of {org} runs"
                );
            }
            let readers = |of: &Definition| {
                format!("{:?}", of.collections)
                    .matches("principal:")
                    .count()
            };
            let shares_more = committed.sequence > 0 && readers(definition) > readers(&committed);
            let [old, new] = [&committed, definition].map(|it| it.version.parse().unwrap_or(0));
            if new < old || shares_more {
                consent.require("goes back, or shares private data");
            }
        }

        let channel = self.channels.get_mut(name).unwrap();
        match call {
            Call::Commit => channel.committed = Some(definition.clone()),
            _ => drop(
                channel
                    .approvals
                    .insert((org.into(), definition.sequence), definition.clone()),
            ),
        }
        self.add_block(name);
    }

    /// The consenters that run get it at once.
    pub fn add_block(&mut self, name: &str) {
        let channel = self.channels.get_mut(name).unwrap();
        channel.height += 1;
        let (height, consenters) = (channel.height, channel.config.consenters.clone());
        for orderer in consenters {
            if self.runs(&orderer) && self.height(&orderer, name).is_some() {
                self.volumes
                    .get_mut(&orderer)
                    .unwrap()
                    .heights
                    .insert(name.into(), height);
            }
        }
    }
}
