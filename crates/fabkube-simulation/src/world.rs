//! A simulated cluster with a network, and what can be observed of it.

use crate::files::{Config, Files, key, object, org};
use fabkube_channel::{OrdererType, RunningConfig};
use fabkube_desired::{Desired, NamespacedName, ObjectKey};
use fabkube_reconcile::observed::{
    self, ComparedConfig, ObjectChange, ObjectState, OrgApprovals, PackageUse, PodState,
    QueryResult, Runnable,
};
use fabkube_reconcile::record::Record;
use fabkube_reconcile::{Observed, Plan, PlanInput, RunMode, plan};
use fabric_client::Error;
use fabric_proto::configtx;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A simulated cluster with a Fabric network, and the project files that describe it.
#[derive(Clone, Debug, Default)]
pub struct World {
    pub files: Files,
    /// The configurations in the project's genesis blocks.
    pub blocks: BTreeMap<&'static str, Config>,
    pub workloads: BTreeMap<String, Workload>,
    /// The volume of each node, by node name. Volumes outlive their workloads.
    pub volumes: BTreeMap<String, Volume>,
    pub channels: BTreeMap<String, Channel>,
    pub records: BTreeMap<String, Record>,
    /// Whether the records were ever deleted.
    pub has_lost_records: bool,
    /// Nodes that work, but do not answer fabkube.
    pub unreachable: BTreeSet<String>,
    /// Pods that cannot start.
    pub down: BTreeSet<String>,
    /// The nodes whose claims somebody has deleted. Their volumes last as long as their pods.
    pub deleted_claims: BTreeSet<String>,
    /// Whether the manifests have a Service for each node.
    pub has_services: bool,
    /// The nodes whose Services somebody has deleted. Agents cannot reach them.
    pub deleted_services: BTreeSet<String>,
    /// The key in the Secret of each orderer.
    pub secrets: BTreeMap<String, String>,
    /// The revoked keys that an old pipeline has brought back. Their nodes serve nobody, and know
    /// only the administrator of their time.
    pub revoked: BTreeSet<String>,
    /// How long a peer takes to install a package.
    pub build_time: Duration,
    /// Whether peers fail to fetch private data from each other.
    pub is_gossip_broken: bool,
    /// The time of the cluster's clock.
    pub seconds: i64,
    /// What has happened, for the message of a failed test.
    pub log: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Workload {
    /// The [`Files::setting`] in the workload's pod template.
    pub template: usize,
    /// The [`Files::setting`] that the workload's pod runs with.
    pub setting: usize,
    /// The key whose checksum is in the workload's pod template.
    pub template_key: String,
    /// The key whose checksum was in the template when the pod was created.
    pub pod_key: String,
    /// The key that its pod has read from the Secret.
    pub key: String,
    pub uid: usize,
    pub has_started: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Volume {
    /// The height of each ledger on the volume, by channel name.
    pub heights: BTreeMap<String, u64>,
    pub packages: BTreeSet<String>,
    /// The channel and the block of each private write that the peer has.
    pub private_data: BTreeSet<(String, u64)>,
}

#[derive(Clone, Debug)]
pub struct Channel {
    pub config: Config,
    pub sequence: u64,
    pub height: u64,
    /// The consenters that have voted.
    pub voters: BTreeSet<String>,
    /// The consenters that the leader expects to remember their votes. A new leader expects
    /// nothing.
    pub followers: BTreeSet<String>,
    /// Whether its batch size comes from somebody else.
    pub has_foreign_change: bool,
    /// The members that somebody else has removed, as long as the user may not know that.
    pub expelled: BTreeSet<String>,
    pub committed: Option<Definition>,
    /// The approved chaincode definitions, by org and sequence.
    pub approvals: BTreeMap<(String, i64), Definition>,
    /// The blocks that write private data.
    pub private_writes: BTreeSet<u64>,
}

impl Channel {
    pub(crate) fn quorum(&self) -> usize {
        self.config.membership().quorum().unwrap()
    }

    /// The package with which an org runs the committed definition.
    pub(crate) fn package(&self, org: &str) -> Option<&String> {
        let committed = self.committed.as_ref()?;
        let approval = self.approvals.get(&(org.into(), committed.sequence))?;
        let package = &approval.source.as_ref()?.local_package.as_ref()?.package_id;
        self.has_approved(org, committed).then_some(package)
    }

    pub(crate) fn has_approved(&self, org: &str, definition: &Definition) -> bool {
        let approval = self.approvals.get(&(org.into(), definition.sequence));
        approval.is_some_and(|approved| {
            Definition {
                source: None,
                ..approved.clone()
            } == *definition
        })
    }

    fn with_approvals(&self, definition: &Definition) -> observed::ObservedDefinition {
        let approvals = self
            .config
            .members
            .iter()
            .map(|org| (org.clone(), self.has_approved(org, definition)));
        observed::ObservedDefinition::new(definition.clone(), approvals.collect())
    }
}

impl World {
    /// Restarts a node's container: it reads its Secret again, but its pod keeps its revision.
    pub(crate) fn restart_container(&mut self, name: &str) {
        let workload = self.workloads.get_mut(name).unwrap();
        let key = self.secrets.get(name).unwrap_or(&workload.template_key);
        workload.key = key.clone();
    }

    pub(crate) fn runs(&self, name: &str) -> bool {
        self.workloads
            .get(name)
            .is_some_and(|workload| workload.has_started)
            && !self.down.contains(name)
    }

    pub fn volume(&mut self, node: &str) -> &mut Volume {
        self.volumes.get_mut(node).unwrap()
    }

    pub(crate) fn height(&self, node: &str, channel: &str) -> Option<u64> {
        self.volumes.get(node)?.heights.get(channel).copied()
    }

    /// Whether a node runs with the ledger of a channel, and with the key of one of its consenters.
    pub(crate) fn can_vote(&self, node: &str, channel: &str) -> bool {
        self.runs(node)
            && self.height(node, channel).is_some()
            && self.channels[channel].config.keys.get(node) == Some(&self.workloads[node].key)
    }

    pub(crate) fn votes(&self, name: &str) -> usize {
        self.channels[name]
            .config
            .consenters
            .iter()
            .filter(|node| self.can_vote(node, name))
            .count()
    }

    /// Replaces a workload's pod. The new pod has the newest template, and reads its Secret.
    pub fn replace_pod(&mut self, name: &str) {
        self.release_claim(name);
        if let Some(workload) = self.workloads.get_mut(name) {
            workload.setting = workload.template;
            workload.has_started = false;
            workload.pod_key.clone_from(&workload.template_key);
            workload.uid += 1;
            self.restart_container(name);
        }
    }

    /// Completes the deletion of a node's claim, because its pod has ended.
    pub(crate) fn release_claim(&mut self, node: &str) {
        if self.deleted_claims.remove(node) {
            *self.volume(node) = Volume::default();
        }
    }

    /// The Services in the manifests.
    pub(crate) fn services(&self) -> Vec<ObjectKey> {
        if !self.has_services {
            return Vec::new();
        }
        let nodes = self.files.nodes();
        nodes
            .iter()
            .map(|node| ObjectKey::new("Service", "fabric", node))
            .collect()
    }

    pub(crate) fn has_quorum(&self, name: &str) -> bool {
        self.channels
            .get(name)
            .is_some_and(|channel| self.votes(name) >= channel.quorum())
    }

    /// Pods start and nodes fetch blocks, each if `happens` says so.
    pub fn tick(&mut self, mut happens: impl FnMut() -> bool) {
        self.seconds += 5;
        self.fetch_private_data(&mut happens);
        for workload in self.workloads.values_mut() {
            workload.has_started |= happens();
        }
        for name in self.channels.keys().cloned().collect::<Vec<_>>() {
            if !self.has_quorum(&name) {
                self.channels.get_mut(&name).unwrap().followers.clear();
                continue;
            }
            let nodes = self
                .volumes
                .keys()
                .filter(|node| self.runs(node) && self.height(node, &name).is_some());
            for node in nodes.cloned().collect::<Vec<_>>() {
                let is_consenter = self.can_vote(&node, &name);
                let channel = self.channels.get_mut(&name).unwrap();
                if is_consenter {
                    channel.voters.insert(node.clone());
                    channel.followers.insert(node.clone());
                }
                if is_consenter || happens() {
                    let height = channel.height;
                    self.volume(&node).heights.insert(name.clone(), height);
                }
            }
        }
    }

    pub fn assert_equals_files(&self) {
        let mut wanted = self.files.workloads();
        wanted.sort();
        assert!(self.workloads.keys().eq(&wanted));
        for node in self.files.nodes() {
            assert!(!self.deleted_claims.contains(&node) && !self.deleted_services.contains(&node));
            assert_eq!(self.workloads[&node].setting, self.files.setting);
            assert!(self.runs(&node) && self.workloads[&node].key == self.files.key(&node));
            assert!(self.volumes[&node].heights.keys().eq(&self.files.channels));
        }
        for channel in self.files.channels.iter().map(|name| &self.channels[*name]) {
            let mut committed = channel.committed.clone().unwrap();
            committed.sequence = 0;
            assert_eq!(
                (&channel.config, committed),
                (&self.files.config(), self.files.definition())
            );
            for org in self.files.peers.keys() {
                assert_eq!(channel.package(org), Some(&self.files.server(org)));
            }
        }
    }

    pub fn input(&mut self) -> PlanInput {
        for channel in &self.files.channels {
            self.blocks
                .entry(channel)
                .or_insert_with(|| self.files.config());
        }
        let mut input = self.files.input(&self.blocks);
        if let RunMode::WithManifests(objects) = &mut input.limits.mode {
            objects.extend(self.services());
        }
        input
    }

    pub fn plan(&mut self) -> Plan {
        let input = self.input();
        plan(&input, &self.observe(&input))
    }

    pub fn observe(&self, input: &PlanInput) -> Observed {
        let mut observed = Observed::default();
        for (name, workload) in &self.workloads {
            observed
                .workloads
                .insert(key(name), self.workload(name, workload));
        }

        let inventory = &mut observed.inventory;
        let secrets = self.secrets.keys().map(|orderer| format!("{orderer}-tls"));
        if input.scope().applies_manifests() {
            for name in self.workloads.keys().cloned().chain(secrets) {
                let state = self.object(&name, input);
                inventory.objects.insert(object(&name), state);
            }
            for service in self.services() {
                if !self.deleted_services.contains(&service.key.name) {
                    inventory.objects.insert(service, ObjectState::Same);
                }
            }
        }
        if let Some(bundle) = input.scope().agent_bundle_key() {
            inventory
                .bundle_checksums
                .insert(bundle.clone(), String::new());
        }
        for node in self.volumes.keys() {
            let claim = observed::Claim {
                is_being_deleted: self.deleted_claims.contains(node),
                ..observed::Claim::default()
            };
            inventory.claims.insert(key(node).data_claim(), claim);
        }
        inventory.records = self.records.clone();
        if !input.scope().is_agent() {
            observed.private_data = self.observe_private_data();
        }

        let running = input
            .desired
            .nodes
            .iter()
            .filter(|node| self.runs(&node.key.name));
        let answers = running.map(|node| {
            let lacks_route =
                input.scope().is_agent() && self.deleted_services.contains(&node.key.name);
            if lacks_route || self.unreachable.contains(&node.key.name) {
                (node.key.clone(), Err(Error::NoRoute(String::new())))
            } else {
                (node.key.clone(), Ok(()))
            }
        });
        self.add_answers(&input.desired, answers.collect(), &mut observed);
        observed
    }

    fn object(&self, name: &str, input: &PlanInput) -> ObjectState {
        let is_same = match name.split_once('-') {
            _ if !input.scope().objects().contains(&object(name)) => {
                let org = org(name).into();
                let component = Files::component(name).into();
                return ObjectState::Extra {
                    org,
                    component,
                    guards_pods: false,
                };
            }
            Some((orderer, "tls")) => self.secrets[orderer] == self.files.key(orderer),
            Some(_) => true,
            None => {
                let workload = &self.workloads[name];
                workload.template == self.files.setting
                    && workload.template_key == self.files.key(name)
            }
        };
        if is_same {
            ObjectState::Same
        } else {
            ObjectState::Changed(ObjectChange {
                fields: vec!["spec.template.x".into()],
                ..ObjectChange::default()
            })
        }
    }

    /// Adds what nodes say, unless the call to them has failed.
    pub(crate) fn add_answers(
        &self,
        desired: &Desired,
        calls: Vec<(NamespacedName, QueryResult<()>)>,
        observed: &mut Observed,
    ) {
        for (node, answer) in calls {
            observed
                .nodes
                .insert(node.clone(), self.node(&node.name, answer));
        }
        for channel in &desired.channels {
            let name = &channel.name;
            let heights = desired
                .nodes
                .iter()
                .filter_map(|node| Some((node, observed.ledger(node, name)?.height)));
            let Some(height) = heights.clone().map(|(_, height)| height).max() else {
                continue;
            };
            let orgs = heights.filter(|(node, reached)| *reached == height && node.org != "o");
            let observed_channel =
                self.channel(name, height, &orgs.map(|(node, _)| &*node.org).collect());
            observed.channels.insert(name.clone(), observed_channel);
        }
    }

    pub(crate) fn pod_state(&self, name: &str) -> PodState {
        let is_empty = |volume: &Volume| volume.heights.is_empty() || volume.packages.is_empty();
        match self.volumes.get(name) {
            _ if !self.runs(name) => PodState::Starting,
            Some(volume) if org(name) != "o" && is_empty(volume) => PodState::NotReady,
            _ => PodState::Ready,
        }
    }

    fn workload(&self, name: &str, workload: &Workload) -> observed::ObservedWorkload {
        let is_node = !name.contains('-');
        let is_outdated =
            workload.setting != workload.template || workload.pod_key != workload.template_key;
        let pod = observed::ObservedPod {
            uid: workload.uid.to_string(),
            state: self.pod_state(name),
            is_outdated: is_node && is_outdated,
            claims: vec![key(name).data_claim().name],
            ..Default::default()
        };
        observed::ObservedWorkload {
            package_id: (!is_node).then(|| name.into()),
            server_annotation: (!is_node).then(|| format!("fabric/{name}")),
            msp_id: Some(org(name).into()),
            is_node,
            replicas: 1,
            pods: vec![pod],
            ..Default::default()
        }
    }

    fn node(&self, name: &str, answer: QueryResult<()>) -> observed::ObservedNode {
        let volume = &self.volumes[name];
        let mut packages: observed::Packages = volume
            .packages
            .iter()
            .map(|package| (package.clone(), Vec::new()))
            .collect();
        let ledgers = volume.heights.iter().map(|(of, &height)| {
            if self.revoked.contains(&self.workloads[name].key) {
                return (of.clone(), Err(Error::Tls(String::new())));
            }
            let channel = &self.channels[of];
            let mut ledger = observed::ObservedLedger {
                height,
                ..Default::default()
            };
            let consenters = &channel.config.consenters;
            if self.can_vote(name, of) {
                let leader = consenters.iter().find(|node| self.can_vote(node, of));
                let has_leader = self.has_quorum(of);
                ledger.has_leader = Some(has_leader);
                ledger.is_leader = Some(has_leader && leader.unwrap() == name);
                let is_raft = channel.config.consensus == OrdererType::Raft;
                ledger.active_consenters =
                    is_raft.then(|| self.votes(of) * usize::from(has_leader));
            }
            ledger.is_passive_orderer = org(name) == "o" && !self.can_vote(name, of);

            let mut runnable = Runnable::NoPackage;
            if let Some(uses) = channel
                .package(org(name))
                .and_then(|package| packages.get_mut(package))
            {
                uses.push(PackageUse {
                    channel: of.clone(),
                    chaincode: "cc".into(),
                    version: String::new(),
                });
                runnable = Runnable::Yes;
            }
            if org(name) != "o" {
                if !channel.config.members.contains(org(name)) {
                    return (of.clone(), Err(Error::Denied(String::new())));
                }
                ledger.chaincodes.insert("cc".into(), Ok(runnable));
            }
            (of.clone(), Ok(ledger))
        });
        let ledgers = ledgers.collect();
        observed::ObservedNode {
            version: Some("2.5.16".into()),
            has_outdated_key: answer.is_ok() && self.workloads[name].key != self.files.key(name),
            packages: answer.is_ok().then_some(Ok(packages)),
            ..observed::ObservedNode::new(answer.map(|()| ledgers))
        }
    }

    /// The channel as observed at `height`; `orgs` have a peer at that height. If that lags behind
    /// the channel, the result has only the height, because the configuration would be an old one.
    fn channel(&self, name: &str, height: u64, orgs: &BTreeSet<&str>) -> observed::ObservedChannel {
        let channel = &self.channels[name];
        let mut observed_channel = observed::ObservedChannel {
            height,
            ..Default::default()
        };
        if height < channel.height {
            return observed_channel;
        }
        observed_channel.config = Some(Ok(channel.config.membership()));
        observed_channel.comparison = Some(Ok(ComparedConfig {
            sequence: channel.sequence,
            current: RunningConfig::new("", configtx::Config::default()),
            comparison: channel.config.compare(&self.files),
        }));

        let sequence = channel
            .committed
            .as_ref()
            .map_or(0, |committed| committed.sequence);
        let approved = orgs.iter().map(|&org| {
            let [current, next] = [sequence, sequence + 1]
                .map(|sequence| channel.approvals.get(&(org.to_owned(), sequence)).cloned());
            let approved = OrgApprovals {
                current,
                for_next_sequence: next,
                is_package_id_lost: false,
            };
            (org.to_owned(), approved)
        });
        let next = Definition {
            sequence: sequence + 1,
            ..self.files.definition()
        };
        let chaincode = observed::ObservedChaincode {
            committed: channel
                .committed
                .as_ref()
                .map(|committed| channel.with_approvals(committed)),
            pending: Some(channel.with_approvals(&next)),
            approvals_by_org: approved.collect(),
            is_initialized: None,
            is_instantiated: false,
        };
        if !orgs.is_empty() {
            observed_channel
                .chaincodes
                .insert("cc".into(), Ok(chaincode));
        }
        observed_channel
    }
}
