//! The settings of a node, an org or a component: merged from general to specific levels.

use super::changed::{self, ChangedSetting};
use super::nulls::without_nulls_outside_security_contexts;
use super::{
    CaSettings, ChaincodeSettings, CliSettings, CouchDbSettings, ExposureSettings, GatewaySettings,
    NodeSettings, Settings,
};
use crate::memo::Memo;
use crate::{STRICT, STRICT_BUT_PARTIAL};
use fabkube_diagnostics::{Place, Problems};
use fabkube_yaml::{PathStep, Spanned, Style, YamlContent, YamlNode};
use serde::de::DeserializeOwned;

/// Reports unknown keys and wrong values in the user's values.
pub fn check(values: &YamlNode, problems: &mut Problems) {
    let _: Option<Settings> = fabkube_yaml::read(values, STRICT, problems);
}

/// The user's values merged with the defaults. Its methods merge the levels (general, org, node)
/// into the settings of one node or component.
#[derive(Debug)]
pub struct Values {
    /// The values as structs, in which orgs and nodes do not yet inherit from more general levels.
    pub settings: Settings,
    tree: YamlNode,
    node_cache: Memo<Level, NodeSettings>,
    couchdb_cache: Memo<Level, CouchDbSettings>,
    exposure_cache: Memo<Level, ExposureSettings>,
    ca_cache: Memo<Level, CaSettings>,
    cli_cache: Memo<Level, CliSettings>,
    chaincode_cache: Memo<Level, ChaincodeSettings>,
    gateway_cache: Memo<Level, GatewaySettings>,
}

/// The most specific level that has settings for a node. Nodes with the same level have the same
/// settings, which are merged once.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Level {
    component: String,
    domain: Option<String>,
    hostname: Option<String>,
}

impl Values {
    /// Reads the settings from a tree that contains the defaults and the user's values. `None` if
    /// they cannot be read; [`check`] reports why.
    pub fn read(mut tree: YamlNode) -> Option<Self> {
        quote_env_values(&mut tree, &[]);
        let settings = fabkube_yaml::read_ignoring_problems(&tree.clone().without_nulls(), STRICT)?;
        Some(Self {
            settings,
            tree,
            node_cache: Memo::new(),
            couchdb_cache: Memo::new(),
            exposure_cache: Memo::new(),
            ca_cache: Memo::new(),
            cli_cache: Memo::new(),
            chaincode_cache: Memo::new(),
            gateway_cache: Memo::new(),
        })
    }

    /// Replaces the keys of `namespaces.of` for which `new_name_for` returns a new name, unless the
    /// new name is already a key. A namespace cannot be changed later, so two for one org are not
    /// merged, and become an error.
    pub(crate) fn rename_orgs_of_namespaces(
        &mut self,
        new_name_for: &dyn Fn(&str) -> Option<String>,
    ) {
        let org_namespaces = &mut self.settings.namespaces.by_org;
        let taken_namespace_keys: Vec<String> = org_namespaces
            .iter()
            .map(|(key, _)| key.value.clone())
            .collect();
        org_namespaces.rename_keys(&|key| {
            new_name_for(key).filter(|name| !taken_namespace_keys.contains(name))
        });
    }

    /// The settings of a node, without those of its CouchDB. `component` is `peer` or `orderer`.
    pub fn node_settings(&self, component: &str, domain: &str, hostname: &str) -> NodeSettings {
        let levels = [
            self.tree.get("defaults"),
            self.tree.get(component),
            self.org_section(domain, "defaults"),
            self.org_section(domain, component),
            self.node_section(domain, hostname),
        ];
        let level = self.most_specific_level(component, domain, hostname);
        self.node_cache
            .get_or_compute(&level, || merge_levels(levels))
    }

    /// Whether a node itself has a setting that reaches core.yaml or the file of its CouchDB. This
    /// does not depend on other nodes, so an edit of one never moves the others to another
    /// ConfigMap.
    pub fn has_node_specific_config(&self, domain: &str, hostname: &str) -> bool {
        const CONFIG_PATHS: [&str; 5] = [
            "config",
            "extraEnv",
            "hsm",
            "couchdb.config",
            "couchdb.logLevel",
        ];
        let Some(node) = self.node_section(domain, hostname) else {
            return false;
        };
        CONFIG_PATHS
            .iter()
            .any(|path| node.get_by_dotted_path(path).is_some())
    }

    /// The settings of a peer's CouchDB.
    pub fn couchdb_settings(&self, domain: &str, hostname: &str) -> CouchDbSettings {
        let node_level = self
            .node_section(domain, hostname)
            .and_then(|node_level| node_level.get("couchdb"));
        let [storage, org_storage] = self.default_storage(domain, "couchdb");
        let levels = [
            storage.as_ref(),
            self.tree.get("couchdb"),
            org_storage.as_ref(),
            self.org_section(domain, "couchdb"),
            node_level,
        ];
        let cache_key = self.most_specific_level("couchdb", domain, hostname);
        self.couchdb_cache
            .get_or_compute(&cache_key, || merge_levels(levels))
    }

    /// The settings of an org's Fabric CA.
    pub fn ca_settings(&self, domain: &str) -> CaSettings {
        self.org_component(domain, "ca", &self.ca_cache)
    }

    /// The settings of an org's CLI pod.
    pub fn cli_settings(&self, domain: &str) -> CliSettings {
        self.org_component(domain, "cli", &self.cli_cache)
    }

    /// The settings of an org's chaincodes.
    pub fn chaincode_settings(&self, domain: &str) -> ChaincodeSettings {
        self.org_component(domain, "chaincode", &self.chaincode_cache)
    }

    /// The settings of a component that each org has once.
    fn org_component<T: DeserializeOwned + Default + Clone>(
        &self,
        domain: &str,
        key: &str,
        cache: &Memo<Level, T>,
    ) -> T {
        let no_hostname = "";
        let level = self.most_specific_level(key, domain, no_hostname);
        cache.get_or_compute(&level, || {
            let [storage, org_storage] = self.default_storage(domain, key);
            merge_levels([
                storage.as_ref(),
                self.tree.get(key),
                org_storage.as_ref(),
                self.org_section(domain, key),
            ])
        })
    }

    /// `defaults.storage` of the network and of an org, each as a level of a component's settings.
    fn default_storage(&self, domain: &str, component: &str) -> [Option<YamlNode>; 2] {
        let path = if component == "chaincode" {
            "dind.storage"
        } else {
            "storage"
        };
        let path: Vec<_> = path
            .split('.')
            .map(|key| PathStep::Key(key.to_owned()))
            .collect();
        [
            self.tree.get("defaults"),
            self.org_section(domain, "defaults"),
        ]
        .map(|defaults| {
            let storage = defaults?.get("storage")?;
            let mut level = YamlNode::null(storage.place.clone());
            level.set(&path, storage.clone());
            Some(level)
        })
    }

    /// The pod settings of an org's `component`, such as `ca`, `cli` or `chaincode`, merged with
    /// `defaults`. Only the fields that the component shares with nodes are meaningful.
    pub fn org_pod_settings(&self, domain: &str, component: &str) -> NodeSettings {
        merge_levels([
            self.tree.get("defaults"),
            self.tree.get(component),
            self.org_section(domain, "defaults"),
            self.org_section(domain, component),
        ])
    }

    /// The `discoveryPort` setting of a node; `None` if no level sets it.
    pub fn discovery_port(
        &self,
        component: &str,
        domain: &str,
        hostname: &str,
    ) -> Option<Spanned<i64>> {
        let levels = self.node_levels(component, domain, hostname);
        merge_levels(levels.map(|level| level?.get("discoveryPort")))
    }

    /// The `expose` settings of a node. `component` is `peer` or `orderer`.
    pub fn exposure_settings(
        &self,
        component: &str,
        domain: &str,
        hostname: &str,
    ) -> ExposureSettings {
        let levels = self
            .node_levels(component, domain, hostname)
            .map(|level| level?.get("expose"));
        let level = self.most_specific_level(component, domain, hostname);
        self.exposure_cache
            .get_or_compute(&level, || merge_levels(levels))
    }

    /// The settings of an org's gateway.
    pub fn gateway_settings(&self, domain: &str) -> GatewaySettings {
        self.org_component(domain, "gateway", &self.gateway_cache)
    }

    /// The pod settings of `jobs` or `operator` in a namespace with the orgs of these domains. That
    /// pod acts for all of the orgs, so it gets their `defaults` only if these are equal.
    pub fn agent_pod_settings(&self, domains: &[&str], component: &str) -> NodeSettings {
        match domains {
            [first_domain, ..] if self.orgs_have_equal_defaults(domains) => {
                self.org_pod_settings(first_domain, component)
            }
            _ => self.pod_settings(component),
        }
    }

    /// The place of an org's `nodeSelector` or `affinity` that the pod of `jobs` or `operator` does
    /// not get, because the `defaults` of the orgs in its namespace differ. `None` if there is no
    /// such setting, or if the user has chosen machines for that `component`.
    pub fn find_ignored_scheduling_constraint(
        &self,
        org_domains: &[&str],
        component: &str,
    ) -> Option<Place> {
        let component_has_constraint = self
            .tree
            .get(component)
            .and_then(find_scheduling_constraint)
            .is_some();
        // The pod inherits the `defaults` of the orgs in its namespace only if they are equal.
        if component_has_constraint || self.orgs_have_equal_defaults(org_domains) {
            return None;
        }

        org_domains
            .iter()
            .filter_map(|domain| self.org_section(domain, "defaults"))
            .find_map(find_scheduling_constraint)
            .map(|setting| setting.place.clone())
    }

    fn orgs_have_equal_defaults(&self, domains: &[&str]) -> bool {
        // The pods of `jobs` and `operator` have no volumes.
        let defaults = |domain| {
            let mut section = self.org_section(domain, "defaults")?.clone();
            if let YamlContent::Mapping(entries) = &mut section.content {
                entries.retain(|(key, _)| key.text() != Some("storage"));
            }
            Some(section)
        };
        domains.windows(2).all(|pair| {
            defaults(pair[0])
                .zip(defaults(pair[1]))
                .is_some_and(|(left, right)| left.has_same_content(&right))
        })
    }

    /// The pod settings of a component without an org, such as `kafka`, merged with `defaults`.
    /// Only the fields that the component shares with nodes are meaningful.
    pub fn pod_settings(&self, component: &str) -> NodeSettings {
        merge_levels([self.tree.get("defaults"), self.tree.get(component)])
    }

    /// The values that the user has set, except empty ones and those that repeat a default.
    pub fn changed_settings(&self) -> Vec<ChangedSetting<'_>> {
        changed::find(&self.tree)
    }

    /// The place of the first setting under `orgs.<domain>.<key>`; `None` if the user has set none.
    pub fn org_setting_place(&self, domain: &str, key: &str) -> Option<&Place> {
        first_setting_place(self.org_section(domain, key)?)
    }

    /// The settings of a node's component, of that component in its org, and of the node itself.
    fn node_levels(&self, component: &str, domain: &str, hostname: &str) -> [Option<&YamlNode>; 3] {
        [
            self.tree.get(component),
            self.org_section(domain, component),
            self.node_section(domain, hostname),
        ]
    }

    fn most_specific_level(&self, component: &str, domain: &str, hostname: &str) -> Level {
        let has_node_settings = self.node_section(domain, hostname).is_some();
        let has_org_settings = has_node_settings
            || self.org_section(domain, component).is_some()
            || self.org_section(domain, "defaults").is_some();
        Level {
            component: component.to_owned(),
            domain: has_org_settings.then(|| domain.to_owned()),
            hostname: has_node_settings.then(|| hostname.to_owned()),
        }
    }

    fn org_section(&self, domain: &str, key: &str) -> Option<&YamlNode> {
        self.tree.get("orgs")?.get(domain)?.get(key)
    }

    fn node_section(&self, domain: &str, hostname: &str) -> Option<&YamlNode> {
        self.org_section(domain, "nodes")?.get(hostname)
    }
}

/// The `nodeSelector` of a section, or else its `affinity`, if it has entries.
fn find_scheduling_constraint(section: &YamlNode) -> Option<&YamlNode> {
    let has_entries = |node: &&YamlNode| match &node.content {
        YamlContent::Mapping(entries) => !entries.is_empty(),
        YamlContent::Scalar(_) | YamlContent::Sequence(_) => false,
    };
    ["nodeSelector", "affinity"]
        .into_iter()
        .filter_map(|key| section.get(key))
        .find(has_entries)
}

fn first_setting_place(node: &YamlNode) -> Option<&Place> {
    match &node.content {
        YamlContent::Mapping(entries) => entries
            .iter()
            .find_map(|(_, value)| first_setting_place(value)),
        YamlContent::Scalar(_) if node.is_null() => None,
        YamlContent::Scalar(_) | YamlContent::Sequence(_) => Some(&node.place),
    }
}

/// Marks the `env` values of the user's extra containers as strings, like the values of `extraEnv`.
/// This is done in the tree, because only the tree still has the spelling of `1.10` and `yes`.
fn quote_env_values(node: &mut YamlNode, path: &[&str]) {
    match &mut node.content {
        YamlContent::Mapping(entries) => {
            for (key, value) in entries {
                let mut child_path = path.to_vec();
                child_path.push(key.text().unwrap_or_default());
                quote_env_values(value, &child_path);
            }
        }
        YamlContent::Sequence(items) => {
            for item in items {
                quote_env_values(item, path);
            }
        }
        YamlContent::Scalar(scalar) => {
            let is_env_value = path.ends_with(&["extraContainers", "env", "value"])
                || path.ends_with(&["extraInitContainers", "env", "value"]);
            if is_env_value && !scalar.is_null() {
                scalar.style = Style::Quoted;
                scalar.tag = None;
            }
        }
    }
}

/// Merges levels, from general to specific. A null removes the entry of a more general map. Ignores
/// other keys, because unknown keys are already reported.
fn merge_levels<T: DeserializeOwned + Default, const N: usize>(
    levels: [Option<&YamlNode>; N],
) -> T {
    let mut levels = levels.into_iter().flatten().cloned();
    let Some(mut tree) = levels.next() else {
        return T::default();
    };
    levels.for_each(|level| super::merge(&mut tree, level));
    fabkube_yaml::read_ignoring_problems(
        &without_nulls_outside_security_contexts(tree),
        STRICT_BUT_PARTIAL,
    )
    .unwrap_or_default()
}
