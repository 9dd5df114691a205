//! The scripts of the Jobs, and the files that they read. None of them is secret.

use super::channels::PreparedChannel;
use super::config_maps::{
    ConfigMaps, Files, PackedFile, checksum, content_digest_line, digest_of_lines, pack,
};
use super::endorsers::external_root_file;
use super::{JobRenderer, chaincodes, document};
use crate::Generated;
use crate::assemble::bundle::{BundleContent, OrgPackage};
use crate::assemble::object_facts;
use fabkube_crypto::{KeyKind, MspFolder};
use fabkube_diagnostics::{Place, Problem, Problems, Stop};
use fabkube_fs::key_detection;
use fabkube_network::agent::Agent;
use fabkube_network::{Network, Org, OrgKind, OrgRoot, names};
use fabkube_render::{Object, Scripts, Templates};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The files of all Jobs of a network.
pub(super) struct ScriptFiles<'a> {
    generated: &'a Generated,
    content: &'a BundleContent,
    scripts: Files,
    /// The files that every Job gets: the TLS root certificates.
    common_files: BTreeMap<String, PackedFile>,
    channels: &'a [PreparedChannel<'a>],
    /// The files of each of `channels`.
    channel_files: Vec<BTreeMap<String, PackedFile>>,
    /// The chaincode packages, by their digest.
    packages: BTreeMap<&'a str, PackedFile>,
}

impl<'a> ScriptFiles<'a> {
    /// Collects the scripts and the shared files. Fails if a file for the Jobs contains a private
    /// key.
    pub(super) fn new(
        job_renderer: &JobRenderer<'a>,
        content: &'a BundleContent,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let JobRenderer {
            generated,
            channels,
            ..
        } = *job_renderer;
        let common_files = tls_root_files(generated)?;

        let configs: Files = content
            .public_bundle
            .payload
            .configs
            .iter()
            .map(|(name, config)| (name.clone(), config.to_bytes()))
            .collect();
        // Packages are not scanned for keys: they were checked when read, and may hold test keys.
        let public_files: Vec<_> = channels
            .iter()
            .flat_map(|channel| &channel.files)
            .chain(&common_files)
            .chain(&configs)
            .collect();
        let file_with_key = public_files
            .into_par_iter()
            .find_first(|(_, bytes)| key_detection::contains_private_key(bytes));
        if let Some((name, _)) = file_with_key {
            let problem = Problem::key_in_public_text(&format!("the file `{name}` of the Jobs"));
            problems.push(problem.at(&Place::file(Path::new(name))));
            return Err(Stop::Reported);
        }

        let mut packages = BTreeMap::new();
        for OrgPackage { package, .. } in &content.packages {
            packages
                .entry(package.digest.as_str())
                .or_insert_with(|| PackedFile::new(&package.bytes));
        }
        Ok(Self {
            generated,
            content,
            scripts: job_scripts(job_renderer.templates),
            common_files: pack(&common_files),
            channels,
            channel_files: channels
                .par_iter()
                .map(|channel| pack(&channel.files))
                .collect(),
            packages,
        })
    }

    /// The scripts and ConfigMaps of one Job. `objects` contain the StatefulSets of its nodes.
    pub(super) fn for_job(&self, job: &Agent, objects: &[Object]) -> Scripts {
        let network = &self.generated.network;
        let namespace = &job.workload.namespace;
        let name_prefix = &job.account;
        let (certificate_secrets, certificates_checksum) =
            certificate_mounts_and_checksum(network, namespace, objects);
        let mut document = document::Document::new(
            self.generated,
            self.content,
            job,
            objects,
            certificates_checksum,
        );

        let mut file_groups = BTreeMap::<String, BTreeMap<_, _>>::new();
        for (prepared_channel, files) in self.channels.iter().zip(&self.channel_files) {
            if let Some(entry) = prepared_channel.for_namespace(namespace) {
                document.channels.push(entry);
                // Channels whose names differ only in a dot share a ConfigMap.
                let channel_slug = names::slug(&prepared_channel.channel.name);
                let name = format!("{name_prefix}-channel-{channel_slug}");
                file_groups.entry(name).or_default().extend(files.clone());
            }
        }

        file_groups.extend(self.package_config_maps(job));
        file_groups.insert(format!("{name_prefix}-network"), self.common_files.clone());
        let document_json = serde_json::to_vec(&document).unwrap_or_default();
        let document_files = [("network.json".to_owned(), PackedFile::new(&document_json))].into();
        file_groups.insert(format!("{name_prefix}-document"), document_files);
        let mut config_maps = ConfigMaps::default();
        for (name, files) in &file_groups {
            config_maps.add(name, files);
        }

        // The Job's own `peer` binary is from Fabric 2.5, which cannot load an Ed25519 key.
        let copies_peer_binary =
            self.has_ed25519_keys(job) && network.orgs.iter().any(Org::has_peers);
        Scripts {
            code: self
                .scripts
                .iter()
                .map(|(name, script)| (name.clone(), String::from_utf8_lossy(script).into()))
                .collect(),
            code_checksum: checksum(&self.scripts),
            copies_peer: copies_peer_binary,
            protects_volumes: network.protects_volumes,
            checksum: config_maps.checksum(),
            config_maps: config_maps.by_name,
            certificates: certificate_secrets,
        }
    }

    /// The packages that a Job installs, in one ConfigMap for each org and chaincode. Its name has
    /// no version, so that an upgrade leaves none behind.
    fn package_config_maps(&self, job: &Agent) -> BTreeMap<String, BTreeMap<String, PackedFile>> {
        let mut config_maps = BTreeMap::<String, BTreeMap<_, _>>::new();
        for org_package in &self.content.packages {
            if !job.admin_orgs.contains(&org_package.org) {
                continue;
            }
            let org = self.generated.network.org(org_package.org);
            let name = names::packages_config_map(&org.name, &org_package.chaincode);
            let file_name = chaincodes::package_file(org, org_package);
            config_maps.entry(name).or_default().insert(
                file_name,
                self.packages[org_package.package.digest.as_str()].clone(),
            );
        }
        config_maps
    }

    /// Whether a user or the CA of one of the Job's orgs has an Ed25519 key. The `peer` of Fabric
    /// 2.5 cannot load an MSP with such a key.
    fn has_ed25519_keys(&self, job: &Agent) -> bool {
        job.admin_orgs.iter().any(|org| {
            let org_certs = self.generated.material.public().org(*org);
            org_certs
                .users
                .iter()
                .flatten()
                .map(|user| &user.signing_cert)
                .chain([&org_certs.ca])
                .any(|certificate| certificate.key_kind == KeyKind::Ed25519)
        })
    }
}

/// The [`Scripts::certificates`] of a namespace's nodes, and the checksum of the folder in which a
/// Job mounts them. The Job's pod does not start before each of these files exists.
fn certificate_mounts_and_checksum(
    network: &Network,
    namespace: &str,
    objects: &[Object],
) -> (BTreeMap<String, BTreeMap<String, String>>, String) {
    let secrets = object_facts::node_secrets(network, objects)
        .into_iter()
        .filter(|(node, _)| node.namespace == namespace)
        .flat_map(|(_, secrets)| secrets);

    let mut paths_by_secret = BTreeMap::<String, BTreeMap<_, _>>::new();
    let mut digest_lines = BTreeSet::new();
    for secret in secrets {
        let name = &secret.manifest.name;
        for (key, content) in secret.public_files() {
            // The checksum skips hidden files.
            let prefix = if content.is_some() { "" } else { "." };
            let path = format!("{prefix}{name}.{key}");
            digest_lines.extend(content.map(|content| content_digest_line(&path, &content)));
            let paths = paths_by_secret.entry(name.clone()).or_default();
            paths.insert(key.to_owned(), path);
        }
    }
    let checksum = digest_of_lines(digest_lines.into_iter().collect());
    (paths_by_secret, checksum)
}

/// The scripts in `job/`, except the one in the Job itself, which checks the others.
fn job_scripts(templates: &Templates) -> Files {
    let mut scripts = Files::new();
    for script in templates.iter().filter(|file| file.is_script()) {
        if let Some(name) = script.name.strip_prefix("job/")
            && name != "_start.sh"
        {
            scripts.insert(name.to_owned(), script.code().into());
        }
    }
    scripts
}

/// The TLS root certificates of all orgs, including those of other companies.
fn tls_root_files(generated: &Generated) -> Result<Files, Stop> {
    let Generated {
        network, material, ..
    } = generated;
    let mut roots = Files::new();
    for org in &network.orgs {
        roots.insert(
            OrgRoot::for_org(org).file,
            material.public().org(org.id).tls_roots(),
        );
    }

    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for (member, msp_dir) in network.external_members(kind) {
            // The folder's problems are reported when the channels' configurations are encoded.
            let mut ignored_problems = Problems::new();
            let msp = MspFolder::read_external(msp_dir, &mut ignored_problems)?;
            let roots_pem = msp
                .tlscacerts
                .into_iter()
                .flat_map(|file| file.bytes)
                .collect();
            roots.insert(external_root_file(member), roots_pem);
        }
    }
    Ok(roots)
}
