//! The user's additions to pods. Kubernetes' own structures are passed on unchanged, unless they
//! conflict with something that fabkube adds to the pod. `pod_security` finds their Pod Security
//! level.

pub(super) mod host_aliases;
pub(super) mod image_checks;
pub(super) mod image_reference;
pub(super) mod labels;
pub(super) mod metadata;
mod references;
pub(super) mod pod_security;
mod security_context;
pub(super) mod settings;
mod tolerations;

use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_network::pod::{
    COMMON_VOLUMES, OPTIONAL_VOLUMES, RESERVED_ANNOTATIONS, RESERVED_CONTAINERS,
};
use fabkube_network::{
    AffinityNamespaces, AntiAffinity, EnvVar, Image, Labels, PodOptions, PodSecurity, PodTemplate,
    Workload, managed, names,
};
use fabkube_project::choices::PodAntiAffinity;
use fabkube_project::place_or_fallback;
use fabkube_project::values::{EnvSettings, NodeSettings, is_default};
use fabkube_yaml::{FreeForm, FreeMap, Mapping, OrderedMap, Spanned, Value};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The parts of a pod that fabkube sets.
pub(super) struct ManagedParts<'a> {
    /// The labels of the pod and of all objects that belong to it.
    pub labels: Labels,
    pub image: Image,
    /// The pods that should run on other machines; `None` for a single pod.
    pub siblings: Option<Siblings>,
    /// The paths that fabkube mounts in the main container. Users cannot mount volumes there.
    pub mount_paths: Vec<&'a str>,
    /// The Pod Security level that fabkube's own containers in the pod need.
    pub security_level: PodSecurity,
    /// Additional entries of the pod's hosts file: IP address by host.
    pub extra_hosts: Option<&'a BTreeMap<String, String>>,
}

/// The pods of the same kind, which anti-affinity spreads over different machines.
pub(super) struct Siblings {
    pub selector: Labels,
    /// The namespaces in which the selector looks for these pods.
    pub namespaces: AffinityNamespaces,
}

impl ManagedParts<'_> {
    /// The base of a single pod with the Pod Security level `restricted`, and without mounts or
    /// host entries.
    pub(super) fn new(labels: Labels, image: Image) -> Self {
        Self {
            labels,
            image,
            siblings: None,
            mount_paths: Vec::new(),
            security_level: PodSecurity::Restricted,
            extra_hosts: None,
        }
    }
}

/// Builds a workload whose pods are selected by its name, from fabkube's `managed_parts` and the
/// user's `settings`. Reports invalid settings.
pub(super) fn workload(
    cx: &Context<'_>,
    name: &str,
    namespace: &str,
    settings: &NodeSettings,
    mut managed_parts: ManagedParts<'_>,
) -> Workload {
    let selector = names::pod_selector(name);
    managed_parts.labels.extend(selector.clone());
    Workload {
        name: name.to_owned(),
        namespace: namespace.to_owned(),
        selector,
        template: template(cx, settings, managed_parts),
    }
}

/// Builds a pod template from fabkube's `managed_parts` and the user's `node_settings`. Reports
/// invalid settings.
pub(super) fn template(
    cx: &Context<'_>,
    node_settings: &NodeSettings,
    managed_parts: ManagedParts<'_>,
) -> PodTemplate {
    let pod = pod_options(cx, node_settings, &managed_parts);
    settings::check_architecture(cx, &node_settings.node_selector, &managed_parts.image);
    PodTemplate {
        pod,
        labels: managed_parts.labels,
        image: managed_parts.image,
        resources: settings::resources(cx, &node_settings.resources),
    }
}

/// The user's part of a pod.
fn pod_options(
    cx: &Context<'_>,
    node_settings: &NodeSettings,
    managed_parts: &ManagedParts<'_>,
) -> PodOptions {
    check_fields(cx, node_settings);
    check_reserved_names(cx, node_settings, managed_parts);
    references::check_unique_names(cx, node_settings);
    security_context::check(cx, node_settings);

    // `max` picks the more permissive Pod Security level.
    let security_level = managed_parts
        .security_level
        .max(level_for_user_settings(cx, node_settings));

    let mut labels = managed_parts.labels.clone();
    labels.extend(user_labels(
        cx,
        &node_settings.pod_labels,
        &managed_parts.labels,
    ));
    PodOptions {
        labels,
        annotations: labels::checked_annotations(cx, &node_settings.pod_annotations),
        service_account_annotations: labels::checked_annotations(
            cx,
            &node_settings.service_account.annotations,
        ),
        pull_secrets: settings::pull_secrets(cx),
        priority_class: settings::priority_class(cx, &node_settings.priority_class_name),
        node_selector: labels::checked_labels(cx, &node_settings.node_selector),
        tolerations: tolerations::resolve(cx, &node_settings.tolerations),
        affinity: node_settings.affinity.to_value(),
        anti_affinity: anti_affinity(cx, node_settings, managed_parts.siblings.as_ref()),
        topology_spread_constraints: spread_constraints(node_settings, managed_parts),
        host_aliases: host_aliases::resolve(
            cx,
            &node_settings.host_aliases,
            managed_parts.extra_hosts,
        ),
        containers: containers_with_registry(cx, &node_settings.extra_containers),
        init_containers: containers_with_registry(cx, &node_settings.extra_init_containers),
        volumes: to_values(&node_settings.extra_volumes),
        volume_mounts: to_values(&node_settings.extra_volume_mounts),
        expected_volumes: references::expected_volumes(node_settings),
        security_context: security_context::pod_overrides(node_settings),
        container_security_context: security_context::container_overrides(
            &node_settings.security_context,
        ),
        security: security_level,
    }
}

/// The Pod Security level that the user's additions to a pod need. Reports each that needs more
/// than `restricted`.
fn level_for_user_settings(cx: &Context<'_>, settings: &NodeSettings) -> PodSecurity {
    let mut loosest_level = pod_security::level_for_removed_fields(cx, settings);
    for container in references::user_containers(settings) {
        loosest_level = loosest_level.max(pod_security::level_for_container(cx, container));
    }
    for volume in &settings.extra_volumes {
        loosest_level = loosest_level.max(pod_security::level_for_volume(cx, volume));
    }
    for security_context in [&settings.pod_security_context, &settings.security_context] {
        loosest_level = loosest_level.max(pod_security::level_for_overrides(cx, security_context));
    }
    loosest_level.max(pod_security::level_for_annotations(
        cx,
        &settings.pod_annotations,
    ))
}

/// Reports misspelt fields and wrong types in structures that are passed on.
fn check_fields(cx: &Context<'_>, settings: &NodeSettings) {
    cx.check_kubernetes_structure("Affinity", &settings.affinity);
    cx.check_kubernetes_structure("PodSecurityContext", &settings.pod_security_context);
    cx.check_kubernetes_structure("SecurityContext", &settings.security_context);
    let lists_by_item_type = [
        ("Container", &settings.extra_init_containers),
        ("Container", &settings.extra_containers),
        ("Volume", &settings.extra_volumes),
        ("VolumeMount", &settings.extra_volume_mounts),
        (
            "TopologySpreadConstraint",
            &settings.topology_spread_constraints,
        ),
    ];
    for (kubernetes_type, list) in lists_by_item_type {
        for item in list {
            cx.check_kubernetes_structure(kubernetes_type, item);
        }
    }
}

/// The user's containers. If `image.registry` is set, it also applies to them.
fn containers_with_registry(cx: &Context<'_>, list: &[Spanned<FreeMap>]) -> Vec<Value> {
    let mut containers = to_values(list);
    if !is_default(&cx.inputs.values.settings.image.registry) {
        for container in &mut containers {
            if let Some(Value::String(image)) = container.get_mut("image") {
                *image = settings::with_default_registry(cx, image);
            }
        }
    }
    containers
}

/// Reports names that fabkube uses in the pod itself.
fn check_reserved_names(
    cx: &Context<'_>,
    settings: &NodeSettings,
    managed_parts: &ManagedParts<'_>,
) {
    for container in references::user_containers(settings) {
        if let Some(name) = text_field(container, "name") {
            check_not_reserved(cx, &name, "container name", RESERVED_CONTAINERS);
        }
    }
    let reserved_volumes = [COMMON_VOLUMES, OPTIONAL_VOLUMES].concat();
    for volume in &settings.extra_volumes {
        if let Some(name) = text_field(volume, "name") {
            check_not_reserved(cx, &name, "volume name", &reserved_volumes);
        }
    }
    for mount in &settings.extra_volume_mounts {
        if let Some(path) = text_field(mount, "mountPath") {
            // Normalizes the path: `//tmp/` is `/tmp`.
            let absolute_path: PathBuf = Path::new("/").join(&path.value).components().collect();
            let path = Spanned::new(absolute_path.display().to_string(), path.place);
            check_not_reserved(cx, &path, "mount path", &managed_parts.mount_paths);
        }
    }
    for (key, _) in settings.pod_annotations.iter() {
        check_not_reserved(cx, key, "annotation", RESERVED_ANNOTATIONS);
    }
}

fn check_not_reserved(
    cx: &Context<'_>,
    name: &Spanned<String>,
    kind: &str,
    reserved_names: &[&str],
) {
    if reserved_names.contains(&name.as_str()) {
        let message = format!("the {kind} `{name}` is reserved by fabkube");
        let help = format!(
            "use another {kind}; fabkube reserves `{}`",
            reserved_names.join("`, `")
        );
        cx.report_at(Code::ReservedName, &name.place, message, help);
    }
}

fn text_field(entries: &FreeMap, key: &str) -> Option<Spanned<String>> {
    let value = entries.get(key)?;
    Some(Spanned::new(value.text()?.to_owned(), value.place.clone()))
}

fn to_values(list: &[Spanned<FreeMap>]) -> Vec<Value> {
    list.iter().map(|map| map.to_value()).collect()
}

/// The user's `extraEnv` variables for a container. Reports duplicates and variables that fabkube
/// controls, including those in `managed_env`, which it sets itself.
pub(super) fn extra_env(
    cx: &Context<'_>,
    variables: &[Spanned<EnvSettings>],
    managed_env: &[EnvVar],
) -> Vec<EnvVar> {
    let names = variables.iter().map(|variable| variable.name.clone());
    references::check_unique(cx, "variable", names);
    let managed_names = managed_env.iter().map(|variable| variable.name.clone());
    cx.record_managed_variables(managed_names);

    let mut env = Vec::new();
    for spanned_variable in variables {
        let variable = &spanned_variable.value;
        check_not_managed_or_secret(cx, variable, managed_env);
        check_variable(cx, spanned_variable);
        env.push(EnvVar {
            name: variable.name.to_string(),
            value: variable.value.clone(),
            value_from: variable
                .value_from
                .as_ref()
                .map(|source| Box::new(source.to_value())),
        });
    }
    env
}

/// Reports a variable that fabkube manages, or a secret with a literal value.
fn check_not_managed_or_secret(cx: &Context<'_>, variable: &EnvSettings, managed_env: &[EnvVar]) {
    let name = &variable.name;
    let has_literal_value = variable.value.is_some();
    let secret_remedy = if has_literal_value {
        managed::remedy_for_secret(name)
    } else {
        None
    };
    if let Some(remedy) = managed::remedy_for_variable(name, managed_env).or(secret_remedy) {
        let message = format!("the variable `{name}` cannot be set here");
        cx.report_at(Code::ManagedSetting, &name.place, message, remedy);
    }
}

/// Reports an environment variable that Kubernetes refuses. Names follow the rule of Kubernetes
/// 1.29 (`IsEnvVarName` in apimachinery), which later versions relax.
fn check_variable(cx: &Context<'_>, variable: &Spanned<EnvSettings>) {
    let EnvSettings {
        name,
        value,
        value_from,
    } = &variable.value;
    // If the user wrote `NAME=value` as the name, hide the value, which may hold credentials.
    let shown_name = name.split_inclusive('=').next().unwrap_or_default();
    let is_valid_name = !name.is_empty()
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    if !is_valid_name {
        let message = format!("invalid variable name `{shown_name}`");
        let help = "write `{name: NAME, value: text}`; a name has letters, digits, `-`, `_` and \
                    `.`, and does not begin with a digit";
        cx.report_at(
            Code::UnusableSetting,
            place_or_fallback(name, &variable.place),
            message,
            help,
        );
    }

    let Some(source) = value_from else { return };
    cx.check_kubernetes_structure("EnvVarSource", source);
    let has_literal_value = value.as_ref().is_some_and(|text| !text.is_empty());
    if has_literal_value {
        let message = format!("the variable `{shown_name}` has both `value` and `valueFrom`");
        cx.report_at(
            Code::UnusableSetting,
            &variable.place,
            message,
            "remove one of the two",
        );
    }
}

/// The user's additional labels for an object. Reports invalid ones, and those that fabkube sets
/// itself in `managed_labels`.
pub(super) fn user_labels(
    cx: &Context<'_>,
    settings: &OrderedMap<Spanned<String>>,
    managed_labels: &Labels,
) -> Labels {
    let reserved_keys: Vec<&str> = managed_labels.keys().map(String::as_str).collect();
    for (key, _) in settings.iter() {
        check_not_reserved(cx, key, "label", &reserved_keys);
    }
    labels::checked_labels(cx, settings)
}

/// Converts a map of values.yaml, such as labels or resource requests, to plain keys and values.
pub(super) fn to_string_map(map: &OrderedMap<Spanned<String>>) -> BTreeMap<String, String> {
    map.iter()
        .map(|(key, value)| (key.value.clone(), value.value.clone()))
        .collect()
}

/// The user's spread constraints. One without a selector would count no pods, so it selects the
/// pod's siblings, or else the pods of its component.
fn spread_constraints(settings: &NodeSettings, managed_parts: &ManagedParts<'_>) -> Vec<Value> {
    let default_selector = default_label_selector(managed_parts);
    let mut constraints = to_values(&settings.topology_spread_constraints);
    for constraint in constraints.iter_mut().filter_map(Value::as_mapping_mut) {
        constraint
            .entry("labelSelector".into())
            .or_insert_with(|| Value::Mapping(default_selector.clone()));
    }
    constraints
}

/// Selects a pod's siblings, or else all pods of its component.
fn default_label_selector(managed_parts: &ManagedParts<'_>) -> Mapping {
    let mut match_labels = Mapping::new();
    if let Some(siblings) = &managed_parts.siblings {
        for (key, value) in &siblings.selector {
            match_labels.insert(Value::from(key.as_str()), Value::from(value.as_str()));
        }
    } else if let Some(component) = managed_parts.labels.get(names::COMPONENT_LABEL) {
        match_labels.insert(
            Value::from(names::COMPONENT_LABEL),
            Value::from(component.as_str()),
        );
    }
    Mapping::from_iter([(Value::from("matchLabels"), Value::Mapping(match_labels))])
}

/// The anti-affinity that spreads a pod's siblings over machines and zones; `None` if it has no
/// siblings, if the setting is `none`, or if the user's `affinity` has its own `podAntiAffinity`.
fn anti_affinity(
    cx: &Context<'_>,
    node_settings: &NodeSettings,
    siblings: Option<&Siblings>,
) -> Option<AntiAffinity> {
    const MACHINE: &str = "kubernetes.io/hostname";
    const ZONE: &str = "topology.kubernetes.io/zone";

    let choice = settings::parse_choice(cx, &node_settings.pod_anti_affinity, "anti-affinity");
    let mut required_topologies = Vec::new();
    let mut preferred_topologies = Vec::new();
    match choice.unwrap_or(PodAntiAffinity::Soft) {
        PodAntiAffinity::None => return None,
        PodAntiAffinity::Hard => required_topologies.push(MACHINE),
        PodAntiAffinity::Soft => preferred_topologies.push(MACHINE),
    }
    // Zones are never required, because a volume ties its node to one. A topology spread
    // constraint would not do, because it counts the pods of only one namespace.
    if node_settings.topology_spread_constraints.is_empty() {
        preferred_topologies.push(ZONE);
    }

    let has_user_rule = node_settings
        .affinity
        .get("podAntiAffinity")
        .is_some_and(|rule| rule.value != FreeForm::Null);
    if has_user_rule {
        return None;
    }
    siblings.map(|siblings| AntiAffinity {
        required_topologies,
        preferred_topologies,
        selector: siblings.selector.clone(),
        namespaces: siblings.namespaces,
    })
}
