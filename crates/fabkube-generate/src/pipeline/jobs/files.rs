//! The files that the scripts of the Jobs read. None of them is secret.

use super::replace_command;
use crate::channel::{self, AddressForm, AnchorsOf, Start};
use crate::crypto::MspFolder;
use crate::desired::joins;
use crate::pipeline::Generated;
use crate::pipeline::bundle::{BundleContent, Packed};
use crate::render::{ConfigMapData, Object, Scripts};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::agent::Agent;
use fabkube_model::job::chaincodes::{self, Packaged};
use fabkube_model::job::{elsewhere, variables};
use fabkube_model::{
    Channel, CreatedBy, Network, Org, OrgId, OrgKind, OrgRoot, Place, Problem, Problems, Role,
    Stop, first, guard, names,
};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The contents of files, by name.
type Files = BTreeMap<String, Vec<u8>>;

/// The files of all Jobs of a network.
pub(super) struct ScriptFiles<'a> {
    generated: &'a Generated,
    /// Root certificates and collections.
    common: Files,
    /// In the order of the network's channels.
    channels: Vec<ChannelFiles>,
    packages: Vec<Packaged>,
    /// The contents of the packages, by ID.
    archives: &'a Files,
    /// Why the Jobs fail at once.
    obstacle: Option<String>,
}

struct ChannelFiles {
    /// Its digests, its first block or transaction, and the transactions for anchor peers.
    files: Files,
    /// Its line in the variable `CHANNELS`.
    line: String,
    /// Its line in the variable `ANCHORS` of each org that has such a transaction.
    anchors: BTreeMap<OrgId, String>,
}

impl<'a> ScriptFiles<'a> {
    pub(super) fn new(
        generated: &'a Generated,
        content: &'a BundleContent,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let network = &generated.network;
        let replaced = generated.stores.old_lock.replacing.keys().next();
        let mut obstacle =
            replaced.map(|org| format!("a CA of {org} is being replaced: run `fabkube apply`"));
        if content.packing_problems.has_errors() {
            obstacle = Some("a chaincode could not be packed: `fabkube check` says why".to_owned());
        }

        if !has_plain_msp_ids(network) {
            obstacle = Some("scripts accept only letters, digits and `-_.` in MSP IDs: set `fabkube.image`, or switch off `jobs.enabled` and run `fabkube apply`".to_owned());
        }

        let mut common = roots(generated)?;
        common.extend(collections(network));
        let mut channels = Vec::new();
        for (index, channel) in network.channels_with_anchor_peers().iter().enumerate() {
            let mut own = ChannelFiles::new(generated, channel, &content.starts[index], problems)?;
            own.files.insert(
                format!("{}.digests", channel.name),
                content.digests[index].to_string().into(),
            );
            channels.push(own);
        }

        // The files of packages are checked when they are read, and can be test keys.
        for (name, content) in channels.iter().flat_map(|own| &own.files).chain(&common) {
            if guard::holds_key(content) {
                let problem = Problem::private_key(&format!("the file `{name}` of the Jobs"));
                return Err(problem.at(&Place::option(name)).into());
            }
        }
        Ok(Self {
            generated,
            common,
            channels,
            packages: content
                .packages
                .iter()
                .map(|packed| packaged(network, packed))
                .collect(),
            archives: &content.payload.packages,
            obstacle,
        })
    }

    /// The part of one Job. `objects` have the StatefulSets of its nodes.
    pub(super) fn of_job(&self, job: &Agent, objects: &[Object]) -> Scripts {
        let network = &self.generated.network;
        let namespace = &job.workload.namespace;
        let mut maps = BTreeMap::<String, Files>::new();

        let mut lines = Vec::new();
        for (channel, own) in network.channels.iter().zip(&self.channels) {
            if job
                .admins
                .iter()
                .any(|org| joins(network, *org, channel) && !network.org(*org).nodes.is_empty())
            {
                // Channels whose names differ only in a dot share a ConfigMap.
                let name = format!("{}-channel-{}", job.account, names::slug(&channel.name));
                maps.entry(name).or_default().extend(own.files.clone());
                lines.push(own.line.as_str());
            }
        }
        for org in job.admins.iter().map(|org| network.org(*org)) {
            if !org.nodes.is_empty() {
                maps.insert(
                    format!("{}-org-{}", job.account, org.name),
                    self.of_org(org),
                );
            }
        }
        for package in self
            .packages
            .iter()
            .filter(|package| job.admins.contains(&package.org))
        {
            let archive = self.archives.get(&package.id).cloned().unwrap_or_default();
            maps.insert(
                chaincodes::files_of(network, package),
                [(package.file.clone(), archive)].into(),
            );
        }

        let (certificates, of_certificates) = self.certificates(namespace);
        let mut all = variables::of_network(network, namespace);
        all.extend([
            ("CHANNELS", lines.join("\n")),
            ("CERTIFICATES_CHECKSUM", of_certificates),
            ("OBSTACLE", self.obstacle.clone().unwrap_or_default()),
        ]);
        let mut common = self.common.clone();
        common.insert("network.sh".to_owned(), variables::to_shell(&all).into());
        common.insert(
            "nodes".to_owned(),
            nodes(network, namespace, objects).into(),
        );
        maps.insert(format!("{}-network", job.account), common);

        Scripts {
            checksum: checksum(maps.values().flatten()),
            config_maps: maps
                .into_iter()
                .map(|(name, files)| (name, data(files)))
                .collect(),
            certificates,
        }
    }

    fn of_org(&self, org: &Org) -> Files {
        let mut all = variables::of_org(&self.generated.network, org, &self.packages);
        let mut kind = "orderers";
        if org.kind == OrgKind::Peer {
            kind = "peers";
            let anchors: Vec<_> = self
                .channels
                .iter()
                .filter_map(|own| own.anchors.get(&org.id).cloned())
                .collect();
            all.push(("ANCHORS", anchors.join("\n")));
        }
        [(
            format!("{}.{kind}.sh", org.name),
            variables::to_shell(&all).into(),
        )]
        .into()
    }

    /// [`Scripts::certificates`], and the checksum of the folder in which a Job mounts them.
    fn certificates(&self, namespace: &str) -> (BTreeMap<String, &'static str>, String) {
        let Generated {
            network, material, ..
        } = self.generated;
        let mut keys = BTreeMap::new();
        let mut files = Files::new();
        for node in network.nodes().filter(|node| node.namespace == namespace) {
            let public = material.public().node(node.id);
            if let Some(certificate) = public.msp.signcerts.first() {
                keys.insert(node.secrets.msp.clone(), "cert.pem");
                files.insert(node.secrets.msp.clone(), certificate.bytes.clone());
            }
            keys.insert(node.secrets.tls.clone(), "tls.crt");
            files.insert(node.secrets.tls.clone(), public.tls.served_chain());
        }
        (keys, checksum(&files))
    }
}

impl ChannelFiles {
    /// `channel` has the anchor peers that fabkube chooses.
    fn new(
        generated: &Generated,
        channel: &Channel,
        start: &Start,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let network = &generated.network;
        let name = &channel.name;
        let mut files = Files::new();
        match channel.created_by {
            CreatedBy::SystemBlock => {}
            CreatedBy::Block => {
                let block = generated
                    .artifacts
                    .blocks
                    .iter()
                    .find(|block| block.channel == *name);
                files.extend(block.map(|block| (block.file.clone(), block.bytes.clone())));
            }
            CreatedBy::Transaction => {
                let creation = channel::without_time(&channel::channel_creation(channel)?)?;
                files.insert(channel.transaction_file(), creation);
            }
        }

        let mut anchors = BTreeMap::new();
        for member in channel.config.application_orgs() {
            let Some(org) = member.org() else { continue };
            let mut transaction = start.anchors.get(&member.msp_id).cloned();
            if channel.created_by == CreatedBy::Transaction && !member.anchor_peers.is_empty() {
                let of = AnchorsOf {
                    network,
                    org: &member.msp_id,
                    hosts: AddressForm::Deployed,
                    was_created: true,
                };
                let file = channel::anchor_peers(channel, &of, problems)?;
                transaction = Some(channel::without_time(&file.bytes)?);
            }
            if let Some(transaction) = transaction {
                files.insert(format!("{}.{name}.anchors.tx", member.msp_id), transaction);
                let hosts: Vec<_> = member
                    .anchor_peers
                    .iter()
                    .map(|anchor| anchor.address.deployed().host.clone())
                    .collect();
                anchors.insert(org, format!("{name} {}", hosts.join(",")));
            }
        }

        let record = names::record(&network.name, name);
        let digests = names::digests(&network.name, name);
        if !start.differences.is_empty() {
            files.insert(format!("{name}.stale"), stale_start(channel, start).into());
        }
        Ok(Self {
            files,
            line: format!("{name} {record} {digests}"),
            anchors,
        })
    }
}

/// Why the scripts do not create a channel that would start with another configuration.
fn stale_start(channel: &Channel, start: &Start) -> String {
    let mut text = format!(
        "it begins without these edits:\n{:.150}:\nrun `fabkube apply`",
        first(2, start.differences.iter())
    );
    // Orderers start a system channel at once.
    if channel.created_by == CreatedBy::Block {
        text += &format!("; or, if it never ran, {}", replace_command(channel));
    }
    text + "\n"
}

/// The file `nodes`, which `_restart.sh` describes.
fn nodes(network: &Network, namespace: &str, objects: &[Object]) -> String {
    let checksums: BTreeMap<_, _> = objects
        .iter()
        .filter(|Object { manifest, .. }| {
            manifest.kind == "StatefulSet" && manifest.namespace.as_deref() == Some(namespace)
        })
        .map(|object| (&object.manifest.name, &object.checksum))
        .collect();
    let mut nodes: Vec<_> = network.nodes().collect();
    nodes.sort_by_key(|node| node.role != Role::Orderer);

    let mut text = String::new();
    for node in nodes {
        text += &format!("{} {} {}", node.namespace, node.name, node.role.as_str());
        if node.namespace == namespace
            && let Some(checksum) = checksums.get(&node.name)
        {
            text += &format!(" {checksum}");
        }
        text.push('\n');
    }
    text
}

/// What `sha256sum * | sort | sha256sum` prints in a folder with these files.
fn checksum<'f>(files: impl IntoIterator<Item = (&'f String, &'f Vec<u8>)>) -> String {
    let mut lines: Vec<_> = files
        .into_iter()
        .map(|(name, content)| format!("{}  {name}\n", hex::encode(Sha256::digest(content))))
        .collect();
    lines.sort();
    hex::encode(Sha256::digest(lines.concat()))
}

/// Text stays readable, so that reviewers can see what a Job does.
fn data(files: Files) -> ConfigMapData {
    let mut data = ConfigMapData::default();
    for (name, content) in files {
        match str::from_utf8(&content) {
            Ok(text) if !text.contains(|c: char| c.is_control() && c != '\n') => {
                data.text.insert(name, text.to_owned())
            }
            _ => data.binary.insert(name, BASE64_STANDARD.encode(content)),
        };
    }
    data
}

/// The private data collections of each chaincode that has any, in Fabric's own format.
fn collections(network: &Network) -> Files {
    let mut files = Files::new();
    for chaincode in &network.chaincodes {
        let all: Vec<_> = chaincode
            .collections
            .iter()
            .map(|collection| &collection.definition)
            .collect();
        if !all.is_empty() {
            let text = format!("{:#}\n", serde_json::json!(all));
            files.insert(chaincodes::collections_file(chaincode), text.into());
        }
    }
    files
}

/// The TLS root certificates of all orgs, including those of other companies.
fn roots(
    Generated {
        network, material, ..
    }: &Generated,
) -> Result<Files, Stop> {
    let mut roots = Files::new();
    for org in &network.orgs {
        roots.insert(
            OrgRoot::of(org).file,
            material.public().org(org.id).tls_roots(),
        );
    }
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for (member, dir) in elsewhere::orgs(network, kind) {
            let files = MspFolder::elsewhere(dir, &mut Problems::new())?.tlscacerts;
            let bytes = files.into_iter().flat_map(|file| file.bytes).collect();
            roots.insert(elsewhere::root_file(member), bytes);
        }
    }
    Ok(roots)
}

/// Fabric accepts any MSP ID, but the scripts put them into expressions for sed and the shell.
fn has_plain_msp_ids(network: &Network) -> bool {
    let members = network
        .channels
        .iter()
        .flat_map(|channel| channel.config.orgs());
    members
        .flat_map(|(_, org)| org.msp_id.chars())
        .all(|c| c.is_alphanumeric() || "-_.".contains(c))
}

fn packaged(
    network: &Network,
    Packed {
        chaincode,
        version,
        org,
        package,
    }: &Packed,
) -> Packaged {
    Packaged {
        org: *org,
        chaincode: chaincode.clone(),
        version: version.clone(),
        file: chaincodes::file_name(&package.file(&network.org(*org).msp_id)),
        id: package.id.clone(),
    }
}
