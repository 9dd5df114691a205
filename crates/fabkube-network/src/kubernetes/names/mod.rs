//! The names and labels of objects in Kubernetes.

mod limits;
#[cfg(test)]
mod tests;

pub use limits::{
    MAX_LABEL_LENGTH, MAX_STATEFUL_SET_NAME_LENGTH, check_dns_1035_label, check_dns_label,
    check_label_value, check_namespace, check_qualified_name, check_subdomain,
};

use crate::{FabricCaSecrets, Labels, NodeSecrets, OrgSecrets, PodSecurity, Role};
use limits::is_lower_alphanumeric;
use sha2::{Digest, Sha256};

/// The annotation that keeps Helm from deleting an object.
pub const HELM_KEEP: (&str, &str) = ("helm.sh/resource-policy", "keep");

/// The annotation that keeps Flux from deleting an object.
pub const FLUX_KEEP: (&str, &str) = ("kustomize.toolkit.fluxcd.io/prune", "disabled");

/// The annotation that lets Flux replace an object that cannot be changed.
pub const FLUX_FORCE: &str = "kustomize.toolkit.fluxcd.io/force";

/// The annotation that keeps Flux from replacing `${name}` in an object.
pub const FLUX_SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// The annotation that tells Argo CD how to apply and delete an object.
pub const ARGO_CD_OPTIONS: &str = "argocd.argoproj.io/sync-options";

/// The annotations of an object that Argo CD, Flux and Helm must never delete.
pub const KEEP_ANNOTATIONS: [(&str, &str); 4] = [
    // Otherwise, an object that is not in git leaves the application OutOfSync.
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
    (ARGO_CD_OPTIONS, "Prune=false,Delete=false"),
    HELM_KEEP,
    FLUX_KEEP,
];

/// A text as a Kubernetes name: in lower case, with `-` for every character outside `[a-z0-9-]`.
pub fn slug(text: &str) -> String {
    text.chars()
        .flat_map(char::to_lowercase)
        .map(|c| if is_lower_alphanumeric(c) { c } else { '-' })
        .collect()
}

/// The name of a node's objects: its full name, or if that is too long for a StatefulSet, its start
/// and a digest. Volumes have this name, so the rule must never change.
pub fn node(org: &str, hostname: &str, common_name: &str) -> String {
    const DIGEST_LENGTH: usize = 6;

    let name = full_node(org, hostname, common_name);
    if name.len() <= MAX_STATEFUL_SET_NAME_LENGTH {
        return name;
    }
    let digest = hex::encode(Sha256::digest(&name));
    let start: String = name
        .chars()
        .take(MAX_STATEFUL_SET_NAME_LENGTH - DIGEST_LENGTH - 1)
        .collect();
    format!(
        "{}-{}",
        start.trim_end_matches('-'),
        &digest[..DIGEST_LENGTH]
    )
}

/// `<org>-<hostname>`. A node without a hostname uses the first label of its common name.
pub fn full_node(org: &str, hostname: &str, common_name: &str) -> String {
    let label = if hostname.is_empty() {
        common_name.split('.').next().unwrap_or_default()
    } else {
        hostname
    };
    format!("{org}-{}", slug(label))
}

/// The gateway Service of an org's peers.
pub fn peer_gateway(org: &str) -> String {
    format!("{org}-peer-gateway-svc")
}

/// The ConfigMap with the core.yaml that an org's peers share.
pub fn peer_config(org: &str) -> String {
    format!("{org}-peer-config")
}

/// The ConfigMap with an org's connection profile.
pub fn connection_profile(org: &str) -> String {
    format!("{org}-connection-profile")
}

/// The Secret in which an application gets the keys of a user.
pub fn user_secret(org: &str, user: &str) -> String {
    format!("{org}-user-{}", user.to_lowercase())
}

/// The Service for an org's orderers.
pub fn orderer_service(org: &str) -> String {
    format!("{org}-orderer-svc")
}

/// The Service, Ingress or TLSRoute that exposes a Service of the cluster.
pub fn external_service(service: &str) -> String {
    format!("{service}-external")
}

/// The Secret with the system channel's genesis block.
pub fn genesis_secret(network: &str) -> String {
    format!("{network}-genesis")
}

/// The name of objects for all peers of an org, `<org>-peers`, or for all orderers of an org or
/// network, `<org>-orderers`.
pub fn node_group(owner: &str, role: Role) -> String {
    format!("{owner}-{}s", role.as_str())
}

/// The ConfigMap with the network's dashboard.
pub fn dashboard(network: &str) -> String {
    format!("{network}-dashboard")
}

/// The network policy that blocks all connections to a network's pods in a namespace.
pub fn default_deny(network: &str) -> String {
    format!("{network}-default-deny")
}

/// Selects all orderers of a network in their namespace.
pub fn orderers_selector(network: &str) -> Labels {
    component_selector(network, "orderer")
}

/// Selects all pods of one component of a network in their namespace.
pub fn component_selector(network: &str, component: &str) -> Labels {
    labels_from([
        ("app.kubernetes.io/component", component),
        ("app.kubernetes.io/instance", network),
    ])
}

/// Selects all pods of a network in their namespace, but none that others created.
pub fn pods_selector(network: &str) -> Labels {
    labels_from([
        ("app.kubernetes.io/instance", network),
        ("app.kubernetes.io/managed-by", "fabkube"),
    ])
}

/// The Secrets of a node.
pub fn node_secrets(node: &str) -> NodeSecrets {
    NodeSecrets {
        msp: format!("{node}-msp"),
        tls: format!("{node}-tls"),
        couchdb: format!("{node}-couchdb"),
    }
}

/// The Secrets of an org.
pub fn org_secrets(org: &str) -> OrgSecrets {
    OrgSecrets {
        msp: format!("{org}-msp"),
        admin_msp: format!("{org}-admin-msp"),
        admin_tls: format!("{org}-admin-tls"),
    }
}

/// The Secret with which Prometheus and fabkube read the metrics of an org's nodes.
pub fn prometheus_secret(org: &str) -> String {
    format!("{org}-prometheus")
}

/// The finalizer that keeps a deleted volume claim. Kubernetes shows its name where a deletion waits.
pub const VOLUME_FINALIZER: &str = "fabkube/run-fabkube-status-to-rescue-or-delete";

/// The value of the component label for chaincodes.
pub const CHAINCODE: &str = "chaincode";

/// The name of a chaincode's server. `owner` is the name of the org or the peer that it serves.
pub fn chaincode_server(owner: &str, name: &str, version: &str) -> String {
    format!("{owner}{}", unhashed_server_suffix(name, version))
}

/// The annotation of a server's Deployment that has `NETWORK/NAME`. Unlike labels, a copy of it
/// fits no other Deployment, and Helm and Argo CD leave it as it is.
pub const SERVER_ANNOTATION: &str = "fabkube/server";

/// The ConfigMap with an org's packages of a chaincode, in all its versions.
pub fn packages_config_map(org: &str, chaincode: &str) -> String {
    format!("{org}-cc-{}-package", slug(chaincode))
}

fn unhashed_server_suffix(name: &str, version: &str) -> String {
    // A version may end with a dash, but a name must not.
    format!("-cc-{}-{}", slug(name), slug(version))
        .trim_end_matches('-')
        .to_owned()
}

/// What follows the org or the peer in the name of a server. `revision` is empty unless the package
/// has changed within its version. A suffix that is longer than `max_length` is cut and ends with a
/// hash, if there is room for that.
pub fn server_suffix(name: &str, version: &str, revision: &str, max_length: usize) -> String {
    const HASH_BYTES: usize = 4;
    const SHORTEST_STEM: &str = "-cc";

    let mut suffix = unhashed_server_suffix(name, version);
    if !revision.is_empty() {
        suffix = format!("{suffix}-{revision}");
    }
    if suffix.len() <= max_length {
        return suffix;
    }

    let hash = hex::encode(&Sha256::digest(&suffix)[..HASH_BYTES]);
    let stem_length = max_length.saturating_sub("-".len() + hash.len());
    let can_be_shortened = stem_length >= SHORTEST_STEM.len();
    if !can_be_shortened {
        return suffix;
    }
    let stem: String = suffix.chars().take(stem_length).collect();
    format!("{}-{hash}", stem.trim_end_matches('-'))
}

/// The label of a chaincode's install package.
pub fn package_label(name: &str, version: &str) -> String {
    format!("{name}_{version}")
}

/// The label of a package whose chaincode runs as a Job. Kubernetes labels contain it.
pub fn k8s_builder_package_label(name: &str, version: &str) -> String {
    format!("{}-{}", slug(name), slug(version))
        .trim_end_matches('-')
        .to_owned()
}

/// The ServiceAccount and the NetworkPolicy of an org's chaincode servers.
pub fn chaincode_servers(org: &str) -> String {
    format!("{org}-chaincodes")
}

/// The Role of an org's peers, and the ServiceAccount of its chaincodes, if these run as Jobs.
pub fn k8s_builder_account(org: &str) -> String {
    format!("{org}-chaincode")
}

/// Selects the pods of chaincodes that run as Jobs (fabric-builder-k8s `internal/util/k8s.go`,
/// getLabels).
pub fn chaincode_jobs_selector() -> Labels {
    labels_from([
        ("app.kubernetes.io/component", CHAINCODE),
        ("app.kubernetes.io/created-by", "fabric-builder-k8s"),
    ])
}

/// Selects the pods of chaincodes that run as Jobs and whose package has this label.
pub fn package_jobs_selector(label: &str) -> Labels {
    let mut selector = chaincode_jobs_selector();
    selector.insert("fabric-builder-k8s-cclabel".to_owned(), label.to_owned());
    selector
}

/// The prefix of the Jobs of an org's chaincodes: at most 30 characters (fabric-builder-k8s
/// `internal/cmd/run.go`).
pub fn chaincode_job_prefix(org: &str) -> String {
    const MAX_ORG_LENGTH: usize = 30 - "-cc".len();
    let org = org
        .get(..MAX_ORG_LENGTH)
        .unwrap_or(org)
        .trim_end_matches('-');
    format!("{org}-cc")
}

/// The value of the component label for a Docker that peers share.
pub const DOCKER: &str = "docker";

/// The Docker that an org's peers share.
pub fn docker(org: &str) -> String {
    format!("{org}-docker")
}

/// The value of the component label for Fabric CAs.
pub const CA: &str = "ca";

/// The name of an org's Fabric CA server: `<org>-ca`.
pub fn fabric_ca(org: &str) -> String {
    format!("{org}-ca")
}

/// The Secrets of a Fabric CA. The one with the CA's own name has the keys.
pub fn fabric_ca_secrets(ca: &str) -> FabricCaSecrets {
    FabricCaSecrets {
        keys: ca.to_owned(),
        tls: format!("{ca}-tls"),
        bootstrap: format!("{ca}-bootstrap"),
        config: format!("{ca}-config"),
    }
}

/// The pod that acts as an org's administrator.
pub fn cli(org: &str) -> String {
    format!("{org}-cli")
}

/// The Secret with the TLS root certificates of all orgs, for one org's CLI pod.
pub fn cli_roots(cli: &str) -> String {
    format!("{cli}-roots")
}

/// The label with the kind of an object's pods.
pub const COMPONENT_LABEL: &str = "app.kubernetes.io/component";

/// The value of the component label for flows, and for the Jobs in the manifests.
pub const FLOW: &str = "flow";

/// The value of the label `app.kubernetes.io/name` on all built-in Jobs and Workflows.
pub const FLOW_PROGRAM: &str = "fabric-flow";

/// The values of the label `app.kubernetes.io/name` in the built-in objects of Fabric and fabkube.
pub const FABRIC_PROGRAMS: [&str; 9] = [
    "fabkube",
    "fabric",
    "fabric-ca",
    "fabric-chaincode",
    "fabric-cli",
    "fabric-external-node",
    FLOW_PROGRAM,
    "fabric-orderer",
    "fabric-peer",
];
/// The values of that label in all other built-in objects. None of these is a Secret.
pub const OTHER_PROGRAMS: [&str; 3] = ["docker", "kafka", "zookeeper"];

/// The label that marks the Jobs in the manifests and their objects; its value is the network's
/// name. Other tools replace the standard labels.
pub const JOB_LABEL: &str = "fabkube/job";

/// The value of the component label for the ConfigMaps that describe channels and chaincodes.
pub const DESCRIPTION: &str = "description";

/// The value of the component label for the ConfigMaps that fabkube writes while it runs, such as
/// the records of channels. They are never rendered or pruned.
pub const RECORD: &str = "record";

/// The name of the Jobs' ServiceAccount and bundle.
pub fn job_account(network: &str) -> String {
    format!("{network}-job")
}

/// The name of the ConfigMap that names the current Job.
pub fn current_job_config_map(network: &str) -> String {
    job_account(network)
}

/// The value of the component label for the operator.
pub const OPERATOR: &str = "operator";

/// The value of the component label for the Services that redirect to nodes of other companies.
pub const EXTERNAL_NODE: &str = "external-node";

/// The value of the component label for scheduled backups.
pub const BACKUP: &str = "backup";

/// The operator's Deployment, account and bundle, in each namespace.
pub fn operator(network: &str) -> String {
    format!("{network}-{OPERATOR}")
}

/// The CronJob of scheduled backups.
pub fn scheduled_backup(network: &str) -> String {
    format!("{network}-{BACKUP}")
}

/// The name of one of the ConfigMaps that hold a bundle; `number` counts from 0.
pub fn bundle_part(bundle: &str, number: usize) -> String {
    format!("{bundle}-files-{number}")
}

/// The annotation with the checksum of a bundle.
pub const BUNDLE_CHECKSUM: &str = "checksum/files";

/// The annotation by which fabkube sees that an object has its current manifest.
pub const MANIFEST_CHECKSUM: &str = "checksum/manifest";

/// The name of the Lease that a run holds while it changes a namespace, so that only one does.
pub const LEASE: &str = "fabkube";

/// The ConfigMap that exists while a restore is unfinished.
pub fn restore_marker(network: &str) -> String {
    format!("{network}-restore")
}

/// The ConfigMap with the StatefulSets that a backup has stopped.
pub fn stop_marker(network: &str) -> String {
    format!("{network}-stopped")
}

/// The name of the ConfigMap with the history of the network's last runs.
pub fn history_config_map(network: &str) -> String {
    format!("{network}-history")
}

/// The name of the ConfigMap with the users that `apply` has deployed.
pub fn users_record(network: &str) -> String {
    format!("{network}-deployed-users")
}

/// The rendered ConfigMap with the hosts of the files, for the hosts files of pods.
pub fn hosts_config_map(network: &str) -> String {
    format!("{network}-hosts")
}

/// The ConfigMap with the hosts that were deployed in a namespace since the last complete run.
pub fn hosts_record(network: &str) -> String {
    format!("{network}-recorded-hosts")
}

/// The common prefix of the ConfigMaps with a network's channel records, signatures and digests.
pub fn channel_config_map_prefix(network: &str) -> String {
    format!("{network}-record-")
}

/// The name of the ConfigMap with a channel's record. It contains a hash of the channel's name,
/// which can itself be as long as the name of an object.
pub fn record_config_map(network: &str, channel: &str) -> String {
    format!(
        "{}{}",
        channel_config_map_prefix(network),
        hex::encode(&Sha256::digest(channel)[..5])
    )
}

/// The ConfigMap with an agent's signatures for a channel.
pub fn signatures_config_map(network: &str, channel: &str) -> String {
    format!("{}-signatures", record_config_map(network, channel))
}

/// The ConfigMap with the digests of the files that were last carried out in a channel.
pub fn digests_config_map(network: &str, channel: &str) -> String {
    format!("{}-digests", record_config_map(network, channel))
}

/// The name of a Job, or of the Workflow of a flow: `<network>-<task>-<suffix>`. Its pods have the
/// name in a label, so a long name is cut and gets a hash. `suffix`, of at most 32 characters,
/// differs in each run.
pub fn job(network: &str, task: &str, suffix: &str) -> String {
    const HASH_LENGTH: usize = 8;
    let stem = format!("{network}-{task}");
    let max_stem_length = MAX_LABEL_LENGTH.saturating_sub("-".len() + suffix.len());
    if stem.len() <= max_stem_length {
        return format!("{stem}-{suffix}");
    }

    let hash = hex::encode(Sha256::digest(&stem));
    let short_stem: String = stem
        .chars()
        .take(max_stem_length.saturating_sub("-".len() + HASH_LENGTH))
        .collect();
    format!(
        "{}-{}-{suffix}",
        short_stem.trim_end_matches('-'),
        &hash[..HASH_LENGTH]
    )
}

/// The labels of an object that belongs to no single org.
pub fn network_wide_labels(network: &str, name: &str, component: &str) -> Labels {
    labels(network, name, component, None)
}

/// The labels by which fabkube finds the objects of a network.
pub fn owner_labels(network: &str) -> Labels {
    labels_from([
        ("app.kubernetes.io/instance", network),
        ("app.kubernetes.io/part-of", network),
        ("app.kubernetes.io/managed-by", "fabkube"),
    ])
}

/// The labels of all built-in objects of a network.
pub fn labels(network: &str, app_name: &str, component: &str, org: Option<&str>) -> Labels {
    let mut labels = owner_labels(network);
    labels.insert("app.kubernetes.io/name".to_owned(), app_name.to_owned());
    labels.insert(COMPONENT_LABEL.to_owned(), component.to_owned());
    if let Some(org) = org {
        labels.insert("org".to_owned(), org.to_owned());
    }
    labels
}

/// The label that the kustomization of `--output-dir` adds. Overlays may change such objects.
pub const RENDERED_LABEL: &str = "fabkube/rendered";

/// The labels of objects for nodes of a role.
pub fn node_labels(network: &str, role: Role, org: Option<&str>) -> Labels {
    let name = match role {
        Role::Orderer => "fabric-orderer",
        Role::Peer => "fabric-peer",
    };
    labels(network, name, role.as_str(), org)
}

/// The labels of objects for chaincodes.
pub fn chaincode_labels(network: &str, org: Option<&str>) -> Labels {
    labels(network, "fabric-chaincode", CHAINCODE, org)
}

/// The namespace label with the Pod Security level that Kubernetes enforces.
pub const POD_SECURITY_ENFORCE_LABEL: &str = "pod-security.kubernetes.io/enforce";

/// The namespace labels that enforce, warn about and audit a Pod Security level. `enforce` only
/// checks pods; the others also check a workload when it is applied.
pub const POD_SECURITY_LABELS: [&str; 3] = [
    POD_SECURITY_ENFORCE_LABEL,
    "pod-security.kubernetes.io/warn",
    "pod-security.kubernetes.io/audit",
];

/// The keys of the labels by which fabkube finds objects. Users must not set them, even on an
/// object that lacks one.
pub const RESERVED_LABELS: &[&str] = &[
    COMPONENT_LABEL,
    NODE_LABEL,
    "app.kubernetes.io/instance",
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/name",
    "app.kubernetes.io/part-of",
    "org",
];

/// Whether the key of a label or an annotation begins as only those of fabkube do.
pub fn has_reserved_prefix(key: &str) -> bool {
    key.starts_with("fabkube/") || key.starts_with("checksum/")
}

/// The tag in the reference of an image; `None` if it has only a name or a digest.
pub fn image_tag(image: &str) -> Option<&str> {
    let without_digest = image.split('@').next()?;
    let name_and_tag = without_digest.rsplit('/').next()?;
    let (_, tag) = name_and_tag.split_once(':')?;
    Some(tag)
}

/// Whether a container does the work of one of fabkube's pods. Patches and admission webhooks can
/// put others before it.
pub fn is_main_container(name: &str) -> bool {
    const NAMES: [&str; 10] = [
        CA,
        CHAINCODE,
        "cli",
        "dind",
        "fabkube",
        "kafka",
        "main",
        "orderer",
        "peer",
        "zookeeper",
    ];
    NAMES.contains(&name)
}

/// The labels of a namespace, with its Pod Security level, and its org if it belongs to one.
pub fn namespace_labels(network: &str, pod_security: PodSecurity, org: Option<&str>) -> Labels {
    let mut labels = labels(network, "fabric", "network", org);
    for label in POD_SECURITY_LABELS {
        labels.insert(label.to_owned(), pod_security.as_str().to_owned());
    }
    labels
}

/// The label of everything that belongs to one node.
pub const NODE_LABEL: &str = "app";

/// The selector of the pods of one node. It must never change.
pub fn pod_selector(node: &str) -> Labels {
    labels_from([(NODE_LABEL, node)])
}

/// The selector of all nodes of an org with one component. It must never change.
pub fn org_selector(org: &str, component: &str) -> Labels {
    labels_from([("org", org), ("app.kubernetes.io/component", component)])
}

fn labels_from<const N: usize>(labels: [(&str, &str); N]) -> Labels {
    labels
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}
