//! Builds the bundle, which the loop needs in `apply` and in agents: the desired network, its
//! facts, and its channels and chaincodes in Fabric's formats.

use crate::Generated;
use fabkube_chaincode::Package;
use fabkube_channel::{
    AddressForm, ChannelBlock, DesiredConfig, EncodingInput, Faults, SignableUpdate,
};
use fabkube_crypto::{Material, OwnCertificates, RetiredCa, Revocations, Wallet};
use fabkube_desired::{
    AgentBundle, Bundle, Desired, Digests, NamespacedName, OrgCertificates, Payload, PlanFacts,
    VolumeProtection, digest,
};
use fabkube_diagnostics::{Problem, Problems, Severity, Stop};
use fabkube_fs::key_detection;
use fabkube_network::agent::{Agent, AgentKind};
use fabkube_network::{CreatedBy, Network, OrgId, Role};
use fabkube_render::{BundleText, Object};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The channels and chaincodes of a network, in Fabric's formats.
pub(crate) struct BundleContent {
    /// The bundle that follows from public files only.
    pub public_bundle: Bundle,
    /// The digests of each channel of `public_bundle`, in the order of its channels.
    pub digests: Vec<Digests>,
    /// The chaincode packages that the orgs install, except those that could not be packed.
    pub packages: Vec<OrgPackage>,
    /// The problems of packing chaincodes. Each error says why a package is missing.
    pub packing_problems: Problems,
}

/// The package that an org installs for a version of a chaincode.
pub(crate) struct OrgPackage {
    pub chaincode: String,
    pub version: String,
    pub org: OrgId,
    pub package: Package,
}

impl BundleContent {
    /// Encodes the channels and packs the chaincodes of a network. If a chaincode cannot be packed,
    /// this still succeeds, and keeps the problem in `packing_problems`.
    pub(crate) fn new(generated: &Generated, problems: &mut Problems) -> Result<Self, Stop> {
        // Keep these problems apart, because not every caller needs the packages.
        let mut packing_problems = Problems::new();
        let packages = pack_chaincodes(generated, &mut packing_problems)?;
        problems.extend(packing_problems.take_deployment_errors());
        let payload = Payload {
            configs: channel_configs(&generated.network, &generated.material, problems)?,
            genesis_artifacts: genesis_artifacts(generated, problems)?,
            packages: packages
                .iter()
                .map(|OrgPackage { package, .. }| (package.id.clone(), package.bytes.clone()))
                .collect(),
        };

        let desired = build_desired(generated, &public_wallets(generated));
        let facts = plan_facts(generated, &desired, &packages);
        let public_bundle = Bundle {
            desired,
            facts,
            payload,
        };
        let digests = public_bundle
            .desired
            .channels
            .par_iter()
            .map(|channel| Digests::new(channel, &public_bundle))
            .collect();
        Ok(Self {
            public_bundle,
            digests,
            packages,
            packing_problems,
        })
    }

    /// The bundle with the CAs and revocations of `wallets`, which are in the order of the
    /// network's orgs. Fails if a chaincode could not be packed.
    pub(crate) fn bundle(
        &self,
        generated: &Generated,
        wallets: &[Wallet],
        problems: &mut Problems,
    ) -> Result<Bundle, Stop> {
        // `build` has downgraded the packing problems to warnings. Replace those with the original
        // errors, because a bundle needs its packages.
        let is_packing_problem = |problem: &Problem| {
            self.packing_problems
                .iter()
                .any(|original| original.message == problem.message)
        };
        problems.retain(|problem| !is_packing_problem(problem));
        problems.append(self.packing_problems.clone());
        problems.stop_on_errors()?;

        Ok(Bundle {
            desired: build_desired(generated, wallets),
            facts: self.public_bundle.facts.clone(),
            payload: self.public_bundle.payload.clone(),
        })
    }

    /// The bundle of the whole network, from which [`agent_files`] takes that of each agent. It
    /// depends only on public files. Fails if a chaincode could not be packed, or if the bundle
    /// would contain a private key.
    pub(crate) fn whole_bundle(
        &self,
        generated: &Generated,
        objects: &[Object],
        problems: &mut Problems,
    ) -> Result<AgentBundle, Stop> {
        let network = &generated.network;
        let public_material = generated.material.public();
        let wallets = public_wallets(generated);
        let bundle = self.bundle(generated, &wallets, problems)?;
        let mut certificates = BTreeMap::new();
        for org in &network.orgs {
            let org_name = &bundle.desired.orgs[org.id.index()].name;
            let wallet = &wallets[org.id.index()];
            let admin_pem = public_material
                .org(org.id)
                .admin(org)
                .map(|admin| &admin.signing_cert.pem);
            let org_certificates = OrgCertificates {
                tls_roots: String::from_utf8_lossy(&wallet.tls_roots_pem).into(),
                admin_digest: admin_pem.map(|pem| digest(pem)).unwrap_or_default(),
            };
            certificates.insert(org_name.clone(), org_certificates);
        }
        let mut agent_bundle = AgentBundle {
            bundle,
            checksums: super::object_facts::checksums(objects),
            certificates,
            files_checksum: String::new(),
            closed_services: Vec::new(),
        };

        if contains_private_key(&agent_bundle) {
            return Err(Problem::key_in_public_text("the files of the operator").into());
        }
        agent_bundle.files_checksum = digest(agent_bundle.clone().into_text().as_bytes());
        Ok(agent_bundle)
    }
}

/// The part of the `whole_bundle` that one agent gets. `objects` are those of the network.
pub(crate) fn agent_files(
    whole_bundle: &AgentBundle,
    agent: &Agent,
    objects: &[Object],
) -> BundleText {
    let namespace = &agent.workload.namespace;
    let mut own = whole_bundle.clone();
    own.closed_services = closed_services(agent, objects);
    own.bundle.keep_payload_of(namespace);
    if matches!(agent.kind, AgentKind::Backup { .. }) {
        // A backup installs nothing, but must know which peers of any namespace can endorse.
        own.bundle.payload.packages.clear();
    } else {
        own.bundle.keep_definitions_of(namespace);
    }

    let text = own.into_text();
    BundleText {
        checksum: digest(text.as_bytes()),
        files_checksum: whole_bundle.files_checksum.clone(),
        text,
    }
}

/// The [`Agent::closed_services`], without those that the user's own templates render.
pub(crate) fn closed_services(agent: &Agent, objects: &[Object]) -> Vec<String> {
    let rendered_names: BTreeSet<&String> = objects
        .iter()
        .map(|object| &object.manifest)
        .filter(|manifest| {
            manifest.kind == "Service"
                && manifest.namespace.as_ref() == Some(&agent.workload.namespace)
        })
        .map(|manifest| &manifest.name)
        .collect();
    agent
        .closed_services
        .iter()
        .filter(|name| !rendered_names.contains(name))
        .cloned()
        .collect()
}

/// Packs all chaincodes that peers install, and reports those that cannot be packed.
fn pack_chaincodes(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<Vec<OrgPackage>, Stop> {
    let mut packages = Vec::new();
    for chaincode in generated.network.installed_chaincodes() {
        let installs = chaincode.installs.iter();
        for (org, package) in
            fabkube_chaincode::pack_all(chaincode, installs, &generated.tls_chains, problems)?
        {
            packages.push(OrgPackage {
                chaincode: chaincode.name.clone(),
                version: chaincode.version.clone(),
                org,
                package,
            });
        }
    }
    Ok(packages)
}

fn contains_private_key(agent_bundle: &AgentBundle) -> bool {
    let network_json = agent_bundle.network_json();
    let payload = &agent_bundle.bundle.payload;
    let configs = payload.configs.values().map(DesiredConfig::to_bytes);
    let genesis_artifacts = payload.genesis_artifacts.values().cloned();
    configs
        .chain(genesis_artifacts)
        .chain([network_json])
        .any(|bytes| key_detection::contains_private_key(&bytes))
}

fn build_desired(generated: &Generated, wallets: &[Wallet]) -> Desired {
    let genesis_fingerprints = generated.stores.new_lock.genesis_fingerprints();
    Desired::with_tls_key_fingerprints(&generated.network, wallets, genesis_fingerprints, |node| {
        let node_certs = generated.material.public().node(node.id);
        Some(node_certs.tls.certificate.key_fingerprint.clone())
    })
}

fn plan_facts(generated: &Generated, desired: &Desired, packages: &[OrgPackage]) -> PlanFacts {
    let network = &generated.network;
    let locked_system_channel = &generated.stores.old_lock.system_channel;
    let was_system_channel_removed =
        !locked_system_channel.is_empty() && network.channel(locked_system_channel).is_none();
    let backup_secret = generated.material.backup_secret();

    let mut facts = PlanFacts {
        former_system_channel: was_system_channel_removed.then(|| locked_system_channel.clone()),
        backup_key: backup_secret.map(|secret| secret.recipient.clone()),
        protection: generated
            .protects_volumes
            .map(|is_on| VolumeProtection::new(network, is_on)),
        ..PlanFacts::default()
    };
    add_node_key_facts(generated, &mut facts);
    add_revocation_facts(generated, desired, &mut facts);
    add_package_facts(network, desired, packages, &mut facts);
    facts
}

/// Tries each channel and its chaincodes with the project's identities, and returns what would
/// fail, by channel name.
pub(crate) fn channel_faults(
    network: &Network,
    material: &Material,
    configs: &BTreeMap<String, DesiredConfig>,
    genesis_blocks: &[ChannelBlock],
) -> BTreeMap<String, Faults> {
    let certificates = OwnCertificates::new(material.public());
    let mut faults_by_channel = BTreeMap::new();
    for channel in &network.channels {
        let config = &configs[&channel.name];
        let block = genesis_blocks
            .iter()
            .find(|block| block.channel == channel.name);
        let genesis_block = block.map(|block| block.bytes.as_slice());
        let newest_block = block.and_then(|block| block.newest_block.as_ref());
        let mut faults = config.faults(network, channel, genesis_block, &certificates);
        faults
            .problems
            .extend(config.discovery_problems(network, channel, newest_block));
        faults_by_channel.insert(channel.name.clone(), faults);
    }
    faults_by_channel
}

/// Adds the keys that nodes should run with.
fn add_node_key_facts(generated: &Generated, facts: &mut PlanFacts) {
    for node in generated.network.nodes() {
        let workload_key = NamespacedName::from(&node.workload);
        let node_certs = generated.material.public().node(node.id);
        let key_fingerprint = node_certs.signing_cert.key_fingerprint.clone();
        facts
            .signing_keys
            .insert(workload_key.clone(), key_fingerprint);

        let org_certs = generated.material.public().org(node.id.org());
        if org_certs.revoked_nodes.contains(&node.common_name) {
            facts.nodes_with_revoked_key.insert(workload_key);
        }
    }
}

fn add_revocation_facts(generated: &Generated, desired: &Desired, facts: &mut PlanFacts) {
    for (org, desired_org) in generated.network.orgs.iter().zip(&desired.orgs) {
        let org_certs = generated.material.public().org(org.id);
        // The revocations of a retired CA stay in force.
        let retired_ca_revocations: Vec<_> = org_certs
            .retired_cas
            .iter()
            .map(RetiredCa::revocations)
            .collect();
        let revoked_certificates = retired_ca_revocations
            .iter()
            .chain([&org_certs.revocations])
            .flat_map(Revocations::revoked_cert_names)
            .collect();
        facts
            .revocations
            .insert(desired_org.name.clone(), revoked_certificates);

        let is_admin_revoked = org_certs
            .admin(org)
            .is_some_and(|admin| org_certs.revocations.is_revoked(&admin.signing_cert));
        if is_admin_revoked {
            facts.locked_out_orgs.insert(desired_org.name.clone());
        }
    }
}

fn public_wallets(generated: &Generated) -> Vec<Wallet> {
    generated
        .material
        .public()
        .orgs
        .iter()
        .map(Wallet::public)
        .collect()
}

/// Encodes the configuration of each channel as the files define it, by channel name. Reports only
/// errors.
pub(crate) fn channel_configs(
    network: &Network,
    material: &Material,
    problems: &mut Problems,
) -> Result<BTreeMap<String, DesiredConfig>, Stop> {
    // Warnings and notes only guess what a running channel has, whereas a plan knows it.
    let mut encoding_problems = Problems::new();
    let configs = encode_configs(network, material, &mut encoding_problems);
    encoding_problems.retain(|problem| problem.severity == Severity::Error);
    problems.append(encoding_problems);
    configs
}

fn encode_configs(
    network: &Network,
    material: &Material,
    problems: &mut Problems,
) -> Result<BTreeMap<String, DesiredConfig>, Stop> {
    let no_running_config = None;
    let channels = network.channels_with_default_anchors_added();
    let local_channels = fabkube_channel::local_parts(channels, no_running_config, problems)?;
    let encoding = EncodingInput::new(network, material.public(), AddressForm::Deployed);
    let mut configs = fabkube_channel::desired_configs(encoding, local_channels, problems)?;

    // `configs` has the same order as `network.channels`, so an index applies to both.
    let system_channel_index = network
        .channels
        .iter()
        .position(|channel| channel.created_by == CreatedBy::SystemBlock);
    if let Some(index) = system_channel_index {
        let system_config = configs[index].clone();
        for config in &mut configs {
            config.inherit_from(&system_config);
        }
    }
    Ok(configs
        .into_iter()
        .map(|config| (config.channel_name().to_owned(), config))
        .collect())
}

/// Each channel's genesis block, or the `ConfigUpdate` that creates the channel, by channel name.
fn genesis_artifacts(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Vec<u8>>, Stop> {
    let mut artifacts = BTreeMap::new();
    for channel in &generated.network.channels {
        let block = generated
            .artifacts
            .blocks
            .iter()
            .find(|block| block.channel == channel.name);
        let bytes = if let Some(block) = block {
            block.bytes.clone()
        } else {
            let creation_tx = fabkube_channel::creation_transaction(channel)?;
            SignableUpdate::from_bytes(&creation_tx, channel.place.clone(), problems)?
                .into_update_bytes()
        };
        artifacts.insert(channel.name.clone(), bytes);
    }
    Ok(artifacts)
}

/// Adds the IDs of the packages that peers install, and that orgs approve. An org that does not
/// run a chaincode in a channel approves it without a package, so that its peers do not endorse.
fn add_package_facts(
    network: &Network,
    desired: &Desired,
    packages: &[OrgPackage],
    facts: &mut PlanFacts,
) {
    // Before Fabric 2.2, peers cannot show that an org still has to withdraw its package.
    let can_switch_off = network.fabric_version.features().can_query_approved;
    for OrgPackage {
        chaincode: chaincode_name,
        version,
        org: org_id,
        package,
    } in packages
    {
        let org_name = &desired.orgs[org_id.index()].name;
        for node in desired
            .nodes
            .iter()
            .filter(|node| node.org == *org_name && node.role == Role::Peer)
        {
            let package_ids = facts.installs.entry(node.key.clone()).or_default();
            package_ids.push(package.id.clone());
        }

        let msp_id = &network.org(*org_id).msp_id;
        for channel in &desired.channels {
            let uses_package = channel.chaincodes.iter().any(|chaincode| {
                chaincode.name == *chaincode_name
                    && chaincode.definition.version == *version
                    && (chaincode.orgs.contains(msp_id) || !can_switch_off)
            });
            if uses_package {
                let channel_packages = facts.packages.entry(channel.name.clone()).or_default();
                let package_ids_by_msp =
                    channel_packages.entry(chaincode_name.clone()).or_default();
                package_ids_by_msp.insert(msp_id.clone(), package.id.clone());
            }
        }
    }
}
