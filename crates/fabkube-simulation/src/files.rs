//! The files of a simulated network.

use fabkube_channel::{
    ChannelSettings, Comparison, ConsensusState, ConsenterEntry, Membership, MspContent,
    OrdererType, Setting, SettingContent, SettingKey, SettingPart,
};
use fabkube_desired::{
    ChannelFacts, Desired, DesiredChaincode, DesiredChannel, DesiredNode, DesiredOrg,
    DesiredVolume, DesiredWorkload, GenesisFacts, ManifestChecksums, NamespacedName, ObjectKey,
    PlanFacts, ProjectFacts, digest,
};
use fabkube_diagnostics::Place;
use fabkube_network::{
    CreatedBy, FabricVersion, JoinBy, Lifecycle, Principal, PrincipalRole, Role, Rule, Storage,
};
use fabkube_reconcile::{PlanInput, RunLimits, RunMode};
use fabric_proto::msp::MspPrincipal;
use fabric_proto::policies::SignaturePolicyEnvelope;
use fabric_proto::rpc::lifecycle::{
    CollectionConfig, CollectionConfigPackage, CollectionPolicyConfig, Definition,
    StaticCollectionConfig,
};
use std::collections::{BTreeMap, BTreeSet};

/// The MSP ID of another company. Its nodes are not simulated, and all decisions need its consent.
pub const PARTNER: &str = "x";

/// The project files of a simulated network. Orderers are called `o0`, `o1` and so on. The peers of
/// the org `a` are `a0` and `a1`, and its server for version 1 of the chaincode is `a-1`.
#[derive(Clone, Debug)]
pub struct Files {
    pub orderers: usize,
    /// How many further orderers configtx.yaml has, as after an edit of only crypto-config.yaml.
    pub forgotten_consenters: usize,
    /// The number of peers, by org.
    pub peers: BTreeMap<&'static str, usize>,
    pub channels: BTreeSet<&'static str>,
    pub consensus: OrdererType,
    pub batch_size: usize,
    /// Stands for all settings of pods.
    pub setting: usize,
    /// The StorageClass of all volumes. They are created without one.
    pub class: Option<&'static str>,
    /// The version of the chaincode `cc`, which all channels have.
    pub version: usize,
    /// Whether the org `b` may read the chaincode's collection of private data.
    pub shares_data: bool,
    /// How many new keys each node has got.
    pub keys: BTreeMap<String, usize>,
    /// Whether [`PARTNER`] is a member of all channels.
    pub has_partner: bool,
    /// The `sequence` of the chaincode, by channel.
    pub sequences: BTreeMap<String, i64>,
}

/// A channel's configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    pub consensus: OrdererType,
    pub batch_size: usize,
    pub members: BTreeSet<String>,
    pub consenters: BTreeSet<String>,
    /// The key of each consenter.
    pub keys: BTreeMap<String, String>,
    pub endpoints: BTreeSet<String>,
}

pub fn key(name: &str) -> NamespacedName {
    NamespacedName::new("fabric", name)
}

pub fn object(name: &str) -> ObjectKey {
    let kind = if name.ends_with("-tls") {
        "Secret"
    } else if name.contains('-') {
        "Deployment"
    } else {
        "StatefulSet"
    };
    ObjectKey::new(kind, "fabric", name)
}

pub(crate) fn org(name: &str) -> &str {
    &name[..1]
}

impl Default for Files {
    fn default() -> Self {
        Self {
            orderers: 3,
            forgotten_consenters: 0,
            peers: [("a", 2), ("b", 2)].into(),
            channels: ["one"].into(),
            consensus: OrdererType::Raft,
            batch_size: 0,
            setting: 0,
            class: None,
            version: 1,
            shares_data: false,
            keys: BTreeMap::new(),
            has_partner: false,
            sequences: BTreeMap::new(),
        }
    }
}

impl Files {
    pub(crate) fn nodes(&self) -> Vec<String> {
        let orgs = [(&"o", &self.orderers)].into_iter().chain(&self.peers);
        orgs.flat_map(|(org, count)| (0..*count).map(move |index| format!("{org}{index}")))
            .collect()
    }

    pub(crate) fn server(&self, org: &str) -> String {
        format!("{org}-{}", self.version)
    }

    pub(crate) fn workloads(&self) -> Vec<String> {
        self.nodes()
            .into_iter()
            .chain(self.peers.keys().map(|org| self.server(org)))
            .collect()
    }

    /// The workloads, and the Secret of each orderer.
    pub(crate) fn objects(&self) -> Vec<ObjectKey> {
        let secrets = (0..self.orderers).map(|number| format!("o{number}-tls"));
        secrets
            .chain(self.workloads())
            .map(|name| object(&name))
            .collect()
    }

    pub(crate) fn component(name: &str) -> &'static str {
        match org(name) {
            "o" => "orderer",
            _ if name.contains('-') => "chaincode",
            _ => "peer",
        }
    }

    /// The name of a node's current key. The first key of `o1` is called `o1`, and the next one
    /// `o1#1`.
    pub(crate) fn key(&self, node: &str) -> String {
        self.keys
            .get(node)
            .map_or(node.to_owned(), |number| format!("{node}#{number}"))
    }

    /// Gives a node a new key, and revokes its old one.
    pub fn renew(&mut self, node: &str) {
        *self.keys.entry(node.to_owned()).or_default() += 1;
    }

    fn revoked(&self) -> BTreeSet<String> {
        self.keys
            .iter()
            .flat_map(|(node, count)| (0..*count).map(move |number| format!("{number} of {node}")))
            .collect()
    }

    pub fn config(&self) -> Config {
        let partner = self.has_partner.then_some(&PARTNER);
        let orderers = (0..self.orderers + self.forgotten_consenters).map(|n| format!("o{n}"));
        Config {
            consensus: self.consensus,
            batch_size: self.batch_size,
            keys: orderers
                .clone()
                .map(|orderer| (orderer.clone(), self.key(&orderer)))
                .collect(),
            members: self
                .peers
                .keys()
                .chain(partner)
                .map(ToString::to_string)
                .collect(),
            consenters: orderers.clone().collect(),
            endpoints: orderers.collect(),
        }
    }

    pub(crate) fn definition(&self) -> Definition {
        // An encoded `MSPRole` with only its MSP ID.
        let member = |org: &u8| MspPrincipal {
            principal: vec![10, 1, *org],
            ..Default::default()
        };
        let policy = SignaturePolicyEnvelope {
            identities: b"ab"[..=usize::from(self.shares_data)]
                .iter()
                .map(member)
                .collect(),
            ..Default::default()
        };
        let collection = StaticCollectionConfig {
            name: "prices".into(),
            member_orgs_policy: Some(CollectionPolicyConfig {
                signature_policy: Some(policy),
            }),
            ..Default::default()
        };
        let config = vec![CollectionConfig {
            static_collection_config: Some(collection),
        }];
        Definition {
            name: "cc".into(),
            version: self.version.to_string(),
            collections: Some(CollectionConfigPackage { config }),
            ..Default::default()
        }
    }

    pub fn node(&self, name: &str) -> DesiredNode {
        DesiredNode {
            key: key(name),
            role: if org(name) == "o" {
                Role::Orderer
            } else {
                Role::Peer
            },
            org: org(name).into(),
            msp_id: org(name).into(),
            common_name: name.into(),
            tls_key_fingerprint: Some(self.key(name)),
            channels: self.channels.iter().map(ToString::to_string).collect(),
            couchdb: None,
            join_by: JoinBy::Genesis,
            host: String::new(),
            ports: Vec::new(),
        }
    }

    fn chaincode(&self, channel: &str) -> DesiredChaincode {
        let orgs = self.peers.keys().copied();
        DesiredChaincode {
            name: "cc".into(),
            definition: Definition {
                sequence: self.sequences.get(channel).copied().unwrap_or(0),
                ..self.definition()
            },
            lifecycle: Lifecycle::Definition,
            language: None,
            init_arguments: Vec::new(),
            upgrade_arguments: Some(Vec::new()),
            item: fabkube_network::ChannelItem::default(),
            orgs: orgs.clone().map(str::to_owned).collect(),
            servers: orgs.map(|org| key(&self.server(org))).collect(),
            place: Place::default(),
        }
    }

    fn channel(&self, name: &str) -> DesiredChannel {
        let consenters = &self.nodes()[..self.orderers];
        DesiredChannel {
            name: name.to_string(),
            consenters: consenters.iter().map(|name| key(name)).collect(),
            chaincodes: vec![self.chaincode(name)],
            created_by: CreatedBy::Block,
            is_bft: self.consensus == OrdererType::Bft,
            has_external_consenters: self.forgotten_consenters > 0,
            external_msp_ids: self
                .has_partner
                .then(|| PARTNER.to_owned())
                .into_iter()
                .collect(),
            read_only_members: fabkube_network::ReadOnlyMembers::default(),
            orgs_without_anchors: Vec::new(),
            place: Place::default(),
        }
    }

    fn workload(name: &str) -> DesiredWorkload {
        DesiredWorkload {
            key: key(name),
            org: org(name).into(),
            component: Self::component(name).into(),
            stateful_replicas: usize::from(!name.contains('-')),
            ..Default::default()
        }
    }

    /// The desired volume of each node. Empty if the files set no StorageClass.
    fn volumes(&self) -> Vec<DesiredVolume> {
        let Some(class) = self.class else {
            return Vec::new();
        };
        let volume = |node: &String| DesiredVolume {
            workload: key(node),
            name: "data",
            storage: Storage {
                class: Some(class.into()),
                ..Storage::default()
            },
        };
        self.nodes().iter().map(volume).collect()
    }

    fn desired(&self) -> Desired {
        let workloads = self.workloads();
        Desired {
            name: "fabric".into(),
            version: FabricVersion::new(2, 5, 16),
            orgs: vec![DesiredOrg {
                msp_secret: key("msp"),
                ca_fingerprints: ["ca".into()].into(),
                current_revocations: self.revoked(),
                ..Default::default()
            }],
            workloads: workloads.iter().map(|name| Self::workload(name)).collect(),
            nodes: self.nodes().iter().map(|name| self.node(name)).collect(),
            channels: self
                .channels
                .iter()
                .map(|name| self.channel(name))
                .collect(),
            other_namespaces: BTreeSet::new(),
            hosts: Vec::new(),
            genesis_fingerprints: BTreeSet::new(),
            cluster_domain: String::new(),
            allowed_hazards: BTreeSet::new(),
        }
    }

    fn facts(&self) -> PlanFacts {
        let mut facts = PlanFacts::default();
        facts.revocations.insert(String::new(), self.revoked());
        for name in &self.nodes() {
            if org(name) == "o" {
                let file = (
                    "tls.crt".to_owned(),
                    Some(digest(self.key(name).as_bytes())),
                );
                let secret = (
                    format!("{name}-tls"),
                    fabkube_desired::SecretFiles([file].into()),
                );
                facts.secret_files.insert(key(name), [secret].into());
            } else {
                facts
                    .installs
                    .insert(key(name), vec![self.server(org(name))]);
            }
        }
        for channel in &self.channels {
            let packages = self
                .peers
                .keys()
                .copied()
                .map(|org| (org.into(), self.server(org)))
                .collect();
            facts
                .packages
                .insert(channel.to_string(), [("cc".into(), packages)].into());
        }
        facts
    }

    /// `blocks` has the configuration in the genesis block of each channel.
    pub(crate) fn input(&self, blocks: &BTreeMap<&str, Config>) -> PlanInput {
        let mut channels = ChannelFacts::default();
        for name in &self.channels {
            let genesis = GenesisFacts {
                fingerprint: name.to_string(),
                data_hash: Vec::new(),
                settings: blocks[name].settings(|consenter| blocks[name].keys[consenter].clone()),
                comparison: Some(blocks[name].compare(self)),
            };
            channels.genesis.insert(name.to_string(), genesis);
        }
        PlanInput {
            desired: self.desired(),
            facts: self.facts(),
            channels,
            checksums: ManifestChecksums::default(),
            project: ProjectFacts {
                volumes: self.volumes(),
                ..ProjectFacts::default()
            },
            limits: RunLimits {
                mode: RunMode::WithManifests(self.objects()),
                signer_msp_ids: self
                    .peers
                    .keys()
                    .chain(&["o"])
                    .map(ToString::to_string)
                    .collect(),
                ..RunLimits::default()
            },
        }
    }
}

impl Config {
    pub(crate) fn membership(&self) -> Membership {
        Membership {
            consensus: self.consensus,
            consenter_keys: self.keys.values().cloned().collect(),
            ..Membership::default()
        }
    }

    /// Compares this running configuration with the files. As the real comparison does, it lists a
    /// consenter with a former key under its new one.
    pub(crate) fn compare(&self, files: &Files) -> Comparison {
        let wanted = files.config();
        let newest = |consenter: &String| {
            wanted
                .keys
                .get(consenter)
                .unwrap_or(&self.keys[consenter])
                .clone()
        };
        let replaced = self
            .keys
            .iter()
            .filter(|(consenter, key)| newest(consenter) != **key);
        Comparison {
            running: self.settings(newest),
            wanted: wanted.settings(|consenter| files.key(consenter)),
            membership: Membership {
                consenter_keys: self.consenters.iter().map(newest).collect(),
                ..self.membership()
            },
            new_tls_keys: replaced.map(|(consenter, _)| newest(consenter)).collect(),
            state: ConsensusState::Normal,
            breakage_risks: BTreeMap::new(),
            renamed_orgs: Vec::new(),
            approval_policies: BTreeMap::new(),
            commit_policy: self.majority(PrincipalRole::Peer),
            writers: self.majority(PrincipalRole::Admin),
        }
    }

    fn majority(&self, role: PrincipalRole) -> Rule {
        let rules = self
            .members
            .iter()
            .map(|member| Rule::SignedBy(Principal::new(member.clone(), role)));
        let member_count = u32::try_from(self.members.len()).unwrap();
        let is_shared = self.members.contains(PARTNER);
        Rule::OutOf {
            n: if is_shared {
                member_count
            } else {
                member_count / 2 + 1
            },
            rules: rules.collect(),
        }
    }

    fn settings(&self, listed_key: impl Fn(&String) -> String) -> ChannelSettings {
        let mut settings = ChannelSettings::new();
        let mut add = |group: &[&str], part, content, digest: &str| {
            let guard = match group.first() {
                Some(&"Application") => self.majority(PrincipalRole::Admin),
                _ => Rule::SignedBy(Principal::new("o", PrincipalRole::Admin)),
            };
            // Real digests would slow down the histories, and be unreadable in their failures.
            let setting = Setting {
                content,
                digest: digest.into(),
                required_signers: guard,
            };
            settings.insert(SettingKey::new(group, part), setting);
        };
        let value = |name: &str| SettingPart::Value(name.into());

        for section in ["Orderer", "Application"] {
            add(&[section], SettingPart::Group, SettingContent::Group, "");
        }
        let members = self.members.iter().map(|id| ["Application", id.as_str()]);
        for path @ [_, id] in members.chain([["Orderer", "o"]]) {
            let msp = MspContent {
                id: id.into(),
                ..MspContent::default()
            };
            add(&path, SettingPart::Group, SettingContent::Group, "");
            add(&path, value("MSP"), SettingContent::Msp(msp), id);
        }

        let batch_size = SettingContent::Other {
            key: "BatchSize".into(),
            value: serde_json::json!({"max_message_count": self.batch_size}),
        };
        add(
            &["Orderer"],
            value("BatchSize"),
            batch_size,
            &self.batch_size.to_string(),
        );
        let consensus = SettingContent::Consensus {
            orderer_type: self.consensus,
            metadata: serde_json::Value::Null,
        };
        add(
            &["Orderer"],
            value("ConsensusType"),
            consensus,
            self.consensus.name(),
        );
        add(
            &["Orderer", "o"],
            value("Endpoints"),
            SettingContent::Addresses(self.endpoints.clone()),
            &format!("{:?}", self.endpoints),
        );

        for consenter in &self.consenters {
            // The address is also the digest, which has to change with the key.
            let address = format!("{consenter}.fabric.{}", self.keys[consenter]);
            let entry = ConsenterEntry {
                address: address.clone(),
                ..ConsenterEntry::default()
            };
            add(
                &["Orderer"],
                SettingPart::Consenter(listed_key(consenter)),
                SettingContent::Consenter(entry),
                &address,
            );
        }
        settings
    }
}
