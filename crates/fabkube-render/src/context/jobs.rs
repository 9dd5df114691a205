//! The variables of pods that act as administrators.

use super::ScopeBuilder;
use crate::scope::variable;
use crate::{BinaryFile, Scope, ScopeKind};
use fabkube_network::agent::{Agent, AgentKind, admin_folder};
use fabkube_network::{OrgId, names};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum size of the files in one ConfigMap, in bytes. It is far below Kubernetes' limit,
/// because `kubectl apply` copies the whole ConfigMap into an annotation.
pub const MAX_CONFIG_MAP_SIZE: usize = 100 * 1024;

/// The bundle of one agent. Empty for a Job that runs scripts.
#[derive(Default)]
pub struct BundleText {
    /// The bundle as JSON.
    pub text: String,
    /// The checksum of `text`, which the agent verifies.
    pub checksum: String,
    /// The checksum that the bundles of all namespaces share.
    pub files_checksum: String,
}

/// The scripts of a Job and the files that they read: the template variable `scripts`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Scripts {
    /// The text of each script, by file name.
    pub code: BTreeMap<String, String>,
    /// The checksum of `code`, which the Job verifies before it runs the scripts.
    pub code_checksum: String,
    /// Whether an init container must copy the `peer` program from the peers' image for the Job.
    pub copies_peer: bool,
    /// The setting `protectVolumes`; `None` if the user has not decided.
    pub protects_volumes: Option<bool>,
    /// The files that the scripts read, by the name of their ConfigMap. The Job mounts all of them
    /// in one folder.
    pub config_maps: BTreeMap<String, ConfigMapData>,
    /// The checksum of the files in `config_maps`, which the Job verifies before it uses them.
    pub checksum: String,
    /// The path at which the Job mounts each public file of the nodes, by the name of its Secret,
    /// and then by its key.
    #[serde(skip)]
    pub certificates: BTreeMap<String, BTreeMap<String, String>>,
}

impl Scripts {
    /// A copy without scripts and certificates, in which all files are empty. The checksums stay,
    /// and stand for those contents.
    pub fn with_contents_cleared(&self) -> Self {
        let mut stripped = self.clone();
        stripped.certificates.clear();
        stripped.code.clear();
        for files in stripped.config_maps.values_mut() {
            files.text.values_mut().for_each(String::clear);
            for file in files.binary.values_mut() {
                *file = BinaryFile::default();
            }
        }
        stripped
    }
}

/// The files of a ConfigMap, by name.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ConfigMapData {
    /// The content of each text file, by file name.
    pub text: BTreeMap<String, String>,
    /// Each binary file, by file name. Templates get a placeholder, which they can only insert.
    pub binary: BTreeMap<String, BinaryFile>,
}

/// A source of a projected volume, under the key of its kind. A Job has two for each node, which
/// would take much memory as JSON.
#[derive(Serialize)]
struct Projection<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<Vec<KeyToPath<'a>>>,
}

#[derive(Serialize)]
struct KeyToPath<'a> {
    key: &'a str,
    path: &'a str,
}

/// Cuts a text into parts that each fit into a ConfigMap.
pub fn config_map_parts(mut text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    while !text.is_empty() {
        let end =
            (0..=MAX_CONFIG_MAP_SIZE.min(text.len())).rfind(|index| text.is_char_boundary(*index));
        let (part, rest) = text.split_at(end.unwrap_or(text.len()));
        parts.push(part);
        text = rest;
    }
    parts
}

impl ScopeBuilder<'_> {
    /// The scope of an agent, which gets this bundle.
    pub fn agent_scope(&self, agent: &Agent, bundle: &BundleText) -> Scope {
        const CONFIG_MAP_KEY: &str = "files.json";

        let mut bundle_parts = Vec::new();
        for (index, text) in config_map_parts(&bundle.text).into_iter().enumerate() {
            let name = names::bundle_part(&agent.account, index);
            bundle_parts.push(json!({"name": name, "text": text}));
            self.supplied_values()
                .add_public_entry(CONFIG_MAP_KEY, text);
        }
        for checksum in [&bundle.checksum, &bundle.files_checksum] {
            self.supplied_values()
                .omitted_when_redacted
                .add_digest(checksum);
        }
        for rule in agent.grants.iter().flat_map(|grant| &grant.rules) {
            self.supplied_values()
                .omitted_when_redacted
                .add_list(rule.node_resource_names());
        }

        let admins: Vec<_> = agent
            .admin_orgs
            .iter()
            .map(|org| self.mounted_admin(*org, agent))
            .collect();
        let bundle_json = json!({
            "checksum": bundle.checksum,
            "files_checksum": bundle.files_checksum,
            "parts": bundle_parts,
            "allowed": self.network.agents.allowed_changes,
        });
        let variables = vec![
            ("agent", variable(agent)),
            ("admins", variable(admins)),
            ("bundle", variable(bundle_json)),
        ];
        self.workload_scope(ScopeKind::Agent, &agent.workload, variables)
    }

    /// The scope of a Job: that of its agent, with the files of its scripts.
    pub fn job_scope(&self, agent: &Agent, agent_scope: &Scope, scripts: &Scripts) -> Scope {
        self.supplied_values()
            .add_public_entry("current", &agent.workload.name);
        for files in scripts.config_maps.values() {
            for (name, content) in &files.text {
                self.supplied_values().add_public_entry(name, content);
            }
            for (name, file) in &files.binary {
                self.supplied_values().add_binary_file(name, file);
            }
        }

        let file_sources: Vec<_> = scripts
            .config_maps
            .keys()
            .map(|name| BTreeMap::from([("configMap", Projection { name, items: None })]))
            .collect();
        let certificate_sources: Vec<_> = scripts
            .certificates
            .iter()
            .map(|(name, paths)| {
                let items = Some(
                    paths
                        .iter()
                        .map(|(key, path)| KeyToPath { key, path })
                        .collect(),
                );
                BTreeMap::from([("secret", Projection { name, items })])
            })
            .collect();

        let mut omitted_values = agent_scope.supplied_values.omitted_when_redacted.clone();
        let (_prefix, name_digest) = agent.workload.name.rsplit_once('-').unwrap_or_default();
        omitted_values.add_digest(name_digest);
        omitted_values.add_digest(&scripts.checksum);
        omitted_values.add_list(&file_sources);
        omitted_values.add_list(&certificate_sources);
        self.supplied_values().omitted_when_redacted = omitted_values;

        let mut variables: Vec<_> = agent_scope.variables.clone().into_iter().collect();
        variables.extend([
            ("agent", variable(agent)),
            ("scripts", variable(scripts)),
            (
                "sources",
                variable(BTreeMap::from([
                    ("files", file_sources),
                    ("certificates", certificate_sources),
                ])),
            ),
        ]);
        self.workload_scope(ScopeKind::Job, &agent.workload, variables)
    }

    fn mounted_admin(&self, org: OrgId, agent: &Agent) -> Value {
        let org = self.network.org(org);
        let mut admin = self.admin_mount(org);
        admin["secrets"] = json!(org.secrets);
        admin["path"] = json!(admin_folder(org));
        let client_ca_secrets: BTreeSet<&str> = org
            .all_nodes()
            .iter()
            .filter_map(|node| node.operations.client_ca_secret())
            .collect();
        // A backup must not wait for them, because it deploys nothing.
        admin["client_ca_secrets"] = match agent.kind {
            AgentKind::Backup { .. } => json!([]),
            _ => json!(client_ca_secrets),
        };
        admin
    }
}
