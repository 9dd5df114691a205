//! The settings that each component ignores, and when. The first rule that applies is reported.
//! The test `settings::effects` finds the settings that are missing here.

use crate::context::Context;
use fabkube_network::agent::JobRunner;
use fabkube_network::{Listener, Network, Node, Org, Role, StateDatabase};
use fabkube_project::choices::{
    ExposeType, MetricsProvider, NamespaceMode, RuntimeKind, SessionAffinityKind,
};
use fabkube_project::values::{
    ChangedSetting, ExposureSettings, ImageSettings, NodeSettings, is_default,
};
use fabkube_project::{is_non_empty, non_empty_text};

const CHANGE_TYPE_HELP: &str =
    "remove the setting, or change `expose.type` (`fabkube explain exposure`)";
const CHANGE_RUNTIME_HELP: &str =
    "remove the setting, or change `chaincode.runtime` (`fabkube explain chaincode`)";

/// Settings that a component ignores under a condition.
#[derive(Clone, Copy)]
pub(super) struct Rule {
    /// The paths of the settings within the component's section.
    pub paths: &'static [&'static str],
    /// Whether the condition holds, so that the settings are ignored.
    pub is_ignored: bool,
    /// The words that follow "has no effect" in the message.
    pub reason: &'static str,
    pub help: &'static str,
}

/// The rules for a section that the whole network shares.
pub(super) fn for_network(cx: &Context<'_>, network: &Network, section: &str) -> Vec<Rule> {
    let settings = &cx.inputs.values.settings;
    let agents = &network.agents;
    let has_fabkube_image = agents.image.is_some();
    match section {
        "namespaces" => vec![
            Rule {
                paths: &["name"],
                is_ignored: settings.namespaces.mode.is(NamespaceMode::PerOrg),
                reason: "with `mode: per-org`",
                help: "set the namespace of each org in `namespaces.of`; an org that is not \
                   listed there gets a namespace with its own name",
            },
            // An explicit `mode: single` disables `namespaces.of` on purpose, so do not warn.
            Rule {
                paths: &["of"],
                is_ignored: is_default(&settings.namespaces.mode),
                reason: "because all orgs are in one namespace",
                help: "for one namespace per org, add `mode: per-org` to `namespaces`",
            },
        ],
        "networkPolicies" => network_policy_rules(cx, network),
        "operations" => vec![Rule {
            paths: &["tls.clientSecret"],
            is_ignored: !settings.operations.tls.enabled,
            reason: "because the operations port uses plain HTTP",
            help: "remove `operations.tls.enabled`, or `clientSecret`",
        }],
        "backup" => vec![Rule {
            paths: &["keep"],
            is_ignored: settings.backup.schedule.is_empty(),
            reason: "without a `schedule`",
            help: "remove `keep`, or schedule backups (`fabkube explain backup`)",
        }],
        "fabkube" => vec![
            Rule {
                paths: &["image"],
                is_ignored: !has_fabkube_image,
                reason: "without both a `repository` and a `tag` or `digest`",
                help: "complete the image's name (`fabkube explain operator`), or remove it",
            },
            tag_overridden_by_digest_rule(&["image.tag"], &settings.fabkube.image),
        ],
        "jobs" if agents.has_jobs => vec![
            Rule {
                paths: &["image"],
                is_ignored: has_fabkube_image,
                reason: "because the Jobs run `fabkube.image`",
                help: "remove `jobs.image`",
            },
            tag_overridden_by_digest_rule(&["image.tag"], &settings.jobs.image),
            user_and_group_ids_rule(cx),
        ],
        "kafka" | "zookeeper" if network.kafka.is_some() => {
            let pod = cx.inputs.values.pod_settings(section);
            let mut rules = pod_rules(cx, &pod.image);
            rules.push(anti_affinity_rule(&pod));
            rules
        }
        "operator" if agents.operator.is_some() => vec![user_and_group_ids_rule(cx)],
        "operator" => vec![Rule {
            paths: &["allow"],
            is_ignored: agents.job_runner() == Some(JobRunner::Scripts),
            reason: "on Jobs without `fabkube.image`",
            help: "remove it, and make destructive changes yourself (`fabkube explain apply`)",
        }],
        "defaults" => vec![user_and_group_ids_rule(cx)],
        _ => Vec::new(),
    }
}

fn network_policy_rules(cx: &Context<'_>, network: &Network) -> Vec<Rule> {
    let settings = &cx.inputs.values.settings.network_policies;
    let enabled = &settings.enabled;
    let has_admin_port = network
        .nodes()
        .flat_map(|node| &node.ports)
        .any(|port| port.name == Listener::Admin);
    vec![
        // A user who writes these lists expects them to be enforced, so only an explicit
        // `enabled: false` silences the warning.
        Rule {
            paths: &["admins", "chaincodes", "consenters"],
            is_ignored: is_default(enabled),
            reason: "because network policies are not enabled",
            help: "add `enabled: true` to `networkPolicies`, or `enabled: false` to keep \
                   these settings for later",
        },
        Rule {
            paths: &["protectServers"],
            is_ignored: enabled.value && !settings.protect_servers.value,
            reason: "because network policies are enabled for all pods",
            help: "remove it, or `enabled: true` if you may not create NetworkPolicies",
        },
        Rule {
            paths: &["admins"],
            is_ignored: enabled.value && !has_admin_port,
            reason: "because no orderer has an admin port",
            help: "remove `admins`",
        },
    ]
}

/// The rules for a component that each org has once; `None` if it is turned off for this org.
pub(super) fn for_org(
    cx: &Context<'_>,
    org: &Org,
    setting: &ChangedSetting<'_>,
) -> Option<Vec<Rule>> {
    let values = &cx.inputs.values;
    match setting.section {
        "gateway" if org.has_peers() => {
            let gateway = values.gateway_settings(&org.domain);
            let mut rules = exposure_rules(&gateway.expose);
            rules.push(Rule {
                paths: &["sessionAffinityTimeoutSeconds"],
                is_ignored: !gateway.session_affinity.is(SessionAffinityKind::ClientIp),
                reason: "without `sessionAffinity: ClientIP`",
                help: "write `sessionAffinity: ClientIP` next to it, or remove it",
            });
            Some(rules)
        }
        "chaincode" => {
            let runtime = org.chaincode_runtime()?.kind();
            let runs_chaincodes = runtime != RuntimeKind::None;
            runs_chaincodes.then(|| chaincode_rules(cx, org, runtime, setting))
        }
        "ca" if org.fabric_ca.is_some() => {
            let ca = values.ca_settings(&org.domain);
            Some([pod_rules(cx, &ca.image), exposure_rules(&ca.expose)].concat())
        }
        "cli" if org.cli.is_some() => Some(pod_rules(cx, &values.cli_settings(&org.domain).image)),
        _ => None,
    }
}

fn chaincode_rules(
    cx: &Context<'_>,
    org: &Org,
    runtime: RuntimeKind,
    changed_setting: &ChangedSetting<'_>,
) -> Vec<Rule> {
    let settings = cx.inputs.values.chaincode_settings(&org.domain);
    let has_servers = !org.chaincode_servers.is_empty();
    // A chaincode can have `runtime: ccaas` although its org has another runtime.
    let uses_ccaas = runtime == RuntimeKind::Ccaas || has_servers;
    // With `runtime: k8s`, `resources` goes into a LimitRange. Orgs can share its namespace, so
    // only the network-wide value is used.
    let is_network_wide = changed_setting.domain.is_none();
    let applies_to_limit_range = runtime == RuntimeKind::K8s && is_network_wide;
    let has_shared_docker_pod = org.docker.is_some();

    vec![
        Rule {
            paths: &[
                "registry",
                "platform",
                "buildArgs",
                "servers",
                "tls",
                "replicas",
                "extraEnv",
                "podAntiAffinity",
                "podSecurityContext",
                "securityContext",
            ],
            is_ignored: !uses_ccaas,
            reason: "without `runtime: ccaas`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &["resources"],
            is_ignored: !uses_ccaas && !applies_to_limit_range,
            reason: "without `runtime: ccaas`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &[
                "nodeSelector",
                "tolerations",
                "affinity",
                "topologySpreadConstraints",
                "priorityClassName",
                "podLabels",
                "podAnnotations",
                "serviceAccount",
            ],
            is_ignored: !uses_ccaas && !has_shared_docker_pod,
            reason: "without `runtime: ccaas`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &["registry", "platform", "buildArgs"],
            is_ignored: has_servers && !any_chaincode_has_path(cx),
            reason: "because no chaincode is built from a `path`",
            help: "remove the setting; a chaincode's `image` is pulled from the registry in \
                   its name, or else from `image.registry`",
        },
        Rule {
            paths: &["k8s"],
            is_ignored: runtime != RuntimeKind::K8s,
            reason: "without `runtime: k8s`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &["dockerSocket"],
            is_ignored: runtime != RuntimeKind::DockerSocket,
            reason: "without `runtime: docker-socket`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &["dind"],
            is_ignored: runtime != RuntimeKind::Dind,
            reason: "without `runtime: dind`",
            help: CHANGE_RUNTIME_HELP,
        },
        Rule {
            paths: &["dind.storage"],
            is_ignored: !has_shared_docker_pod && settings.dind.storage.size.is_empty(),
            reason: "without a `size`",
            help: "if the peers have never run, add `size: 10Gi`; otherwise remove the \
                   setting",
        },
        tag_overridden_by_digest_rule(&["k8s.image.tag"], &settings.k8s.image),
        tag_overridden_by_digest_rule(&["dind.image.tag"], &settings.dind.image),
        anti_affinity_rule(&cx.inputs.values.org_pod_settings(&org.domain, "chaincode")),
        user_and_group_ids_rule(cx),
    ]
}

/// A `path` counts even beside an `image`, which CI may set for only some commands.
fn any_chaincode_has_path(cx: &Context<'_>) -> bool {
    cx.inputs
        .network
        .iter()
        .flat_map(|file| &file.content.network.chaincodes)
        .flat_map(|chaincode| chaincode.in_each_channel())
        .any(|chaincode| non_empty_text(&chaincode.path).is_some())
}

/// The rule for a pod that is kept apart from its siblings.
pub(super) fn anti_affinity_rule(settings: &NodeSettings) -> Rule {
    Rule {
        paths: &["podAntiAffinity"],
        is_ignored: settings.affinity.get("podAntiAffinity").is_some(),
        reason: "because `affinity` has its own `podAntiAffinity`",
        help: "remove one of them",
    }
}

/// The rules for a peer or an orderer.
pub(super) fn for_node(cx: &Context<'_>, org: &Org, node: &Node) -> Vec<Rule> {
    let settings = cx
        .inputs
        .values
        .node_settings(node.role.as_str(), &org.domain, &node.hostname);
    let node_rules = vec![
        anti_affinity_rule(&settings),
        Rule {
            paths: &["metrics.statsd"],
            is_ignored: settings.metrics.provider.is(MetricsProvider::Prometheus),
            reason: "without `provider: statsd`",
            help: "write `provider: statsd` in `metrics`, or remove `statsd`",
        },
        Rule {
            paths: &["joinBy"],
            is_ignored: node.role == Role::Orderer,
            reason: "on an orderer",
            help: "remove it, or move it to a peer",
        },
        Rule {
            paths: &["joinBy"],
            is_ignored: !cx.version.features().has_snapshots,
            reason: "before Fabric 2.3",
            help: "remove it, or upgrade Fabric (`fabkube explain versions`)",
        },
    ];
    [
        node_rules,
        pod_rules(cx, &settings.image),
        exposure_rules(&settings.expose),
    ]
    .concat()
}

/// The rules for a peer's CouchDB. LevelDB turns its container off.
pub(super) fn for_couchdb(cx: &Context<'_>, org: &Org, peer: &Node) -> Vec<Rule> {
    let is_external = matches!(peer.state_database, Some(StateDatabase::External(_)));
    let mut rules = vec![
        Rule {
            paths: &["external"],
            is_ignored: !is_external,
            reason: "without `stateDatabase: external`",
            help: "if the peer has never run, write `stateDatabase: external` for it; \
                   otherwise remove the setting",
        },
        Rule {
            paths: &[
                "image",
                "user",
                "logLevel",
                "config",
                "extraEnv",
                "resources",
                "storage",
            ],
            is_ignored: is_external,
            reason: "with `stateDatabase: external`",
            help: "remove the setting, and configure your own CouchDB instead",
        },
    ];
    if matches!(peer.state_database, Some(StateDatabase::CouchDb(_))) {
        let settings = cx
            .inputs
            .values
            .couchdb_settings(&org.domain, &peer.hostname);
        rules.push(tag_overridden_by_digest_rule(
            &["image.tag"],
            &settings.image,
        ));
    }
    rules
}

fn exposure_rules(settings: &ExposureSettings) -> Vec<Rule> {
    let expose_type = &settings.kind;
    if expose_type.is(ExposeType::None) {
        // No warning with an explicit `type: none`, which turns the exposure off on purpose.
        return vec![Rule {
            paths: &["expose"],
            is_ignored: is_default(expose_type),
            reason: "without a `type`",
            help: "add a type, such as `type: loadBalancer` (`fabkube explain exposure`), or \
                   `type: none` to keep these settings for later",
        }];
    }

    vec![
        Rule {
            paths: &["expose.nodePort"],
            is_ignored: !expose_type.is(ExposeType::NodePort),
            reason: "without `type: nodePort`",
            help: CHANGE_TYPE_HELP,
        },
        Rule {
            paths: &["expose.loadBalancerClass"],
            is_ignored: !expose_type.is(ExposeType::LoadBalancer),
            reason: "without `type: loadBalancer`",
            help: CHANGE_TYPE_HELP,
        },
        Rule {
            paths: &["expose.externalTrafficPolicy"],
            is_ignored: !expose_type.is(ExposeType::LoadBalancer)
                && !expose_type.is(ExposeType::NodePort),
            reason: "without `type: loadBalancer` or `type: nodePort`",
            help: CHANGE_TYPE_HELP,
        },
        Rule {
            paths: &["expose.className"],
            is_ignored: !expose_type.is(ExposeType::Ingress),
            reason: "without `type: ingress`",
            help: CHANGE_TYPE_HELP,
        },
        Rule {
            paths: &["expose.gateway"],
            is_ignored: !expose_type.is(ExposeType::TlsRoute),
            reason: "without `type: tlsRoute`",
            help: CHANGE_TYPE_HELP,
        },
        Rule {
            paths: &["expose.domain"],
            is_ignored: is_non_empty(&settings.host),
            reason: "because `host` is set",
            help: "remove either `domain` or `host`",
        },
    ]
}

fn pod_rules(cx: &Context<'_>, image: &ImageSettings) -> Vec<Rule> {
    vec![
        tag_overridden_by_digest_rule(&["image.tag"], image),
        user_and_group_ids_rule(cx),
    ]
}

fn tag_overridden_by_digest_rule(paths: &'static [&'static str], image: &ImageSettings) -> Rule {
    Rule {
        paths,
        is_ignored: is_non_empty(&image.digest),
        reason: "because a `digest` selects the image",
        help: "remove the tag, or write `digest: \"\"` next to it",
    }
}

fn user_and_group_ids_rule(cx: &Context<'_>) -> Rule {
    Rule {
        paths: &[
            "podSecurityContext.runAsUser",
            "podSecurityContext.runAsGroup",
            "podSecurityContext.fsGroup",
            "podSecurityContext.supplementalGroups",
            "securityContext.runAsUser",
            "securityContext.runAsGroup",
        ],
        is_ignored: cx.inputs.values.settings.openshift.enabled,
        reason: "because OpenShift assigns user and group IDs",
        help: "remove the ID",
    }
}
