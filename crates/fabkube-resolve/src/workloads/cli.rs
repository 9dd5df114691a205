//! The CLI pods of orgs: which nodes they reach, with which identity and which root certificates.

use crate::context::Context;
use crate::endpoints::ports::ClusterEndpoint;
use crate::plan::NetworkLayout;
use crate::pod::{self, settings};
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::Code;
use fabkube_network::{
    CliPaths, CliPod, EnvVar, Image, Listener, Org, OrgRoot, Role, ServicePort, names,
};
use fabkube_project::values::CliSettings;
use std::collections::BTreeMap;

const CLI_PATHS: CliPaths = CliPaths::STANDARD;

/// The CLI pod of an org, if it is enabled.
pub(crate) fn build_pod(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    org: &OrgDraft,
) -> Option<CliPod> {
    let cli_settings = cx.inputs.values.cli_settings(&org.domain);
    if !cli_settings.enabled.value {
        return None;
    }

    cx.check_log_spec(&cli_settings.log_spec);
    let name = names::cli(&org.name);
    org.check_object_name(cx, "CLI pod", &name, names::MAX_STATEFUL_SET_NAME_LENGTH);
    let labels = names::labels(&cx.network_name, "fabric-cli", "cli", Some(&org.name));
    let managed_parts = pod::ManagedParts {
        extra_hosts: Some(&layout.external_nodes.ips_by_host),
        ..pod::ManagedParts::new(labels, cli_image(cx, &cli_settings))
    };
    let pod_settings = cx.inputs.values.org_pod_settings(&org.domain, "cli");

    Some(CliPod {
        workload: pod::workload(cx, &name, &org.namespace, &pod_settings, managed_parts),
        roots_secret: names::cli_roots(&name),
        roots: layout
            .topology
            .orgs
            .iter()
            .map(org_root_certificate)
            .collect(),
        env: cli_env(cx, layout, org, &cli_settings),
        endpoints: endpoints_script(layout, org),
        paths: CLI_PATHS,
    })
}

/// Warns once of CLI pods without `osnadmin`, for which Fabric publishes no image.
pub(crate) fn warn_of_missing_osnadmin(cx: &Context<'_>, orgs: &[Org]) {
    let settings_with_default_image = orgs
        .iter()
        .filter(|org| org.cli.is_some())
        .map(|org| cx.inputs.values.cli_settings(&org.domain))
        .find(|cli_settings| cli_settings.image.repository.is_empty());
    let Some(cli_settings) = settings_with_default_image else {
        return;
    };
    if cx.version.features().has_tools_image {
        return;
    }

    let message = format!(
        "CLI pods of Fabric {} have `peer` but not `osnadmin`, because Fabric publishes no tools \
         image for this version",
        cx.version
    );
    let help = "to get both, use your own image with Fabric's programs: `cli: {image: {repository: \
                …, tag: …}}`";
    cx.report_at(
        Code::CliLacksTools,
        &cli_settings.enabled.place,
        message,
        help,
    );
}

fn cli_image(cx: &Context<'_>, cli_settings: &CliSettings) -> Image {
    let mut image_settings = cli_settings.image.clone();
    let has_tools_image = cx.version.features().has_tools_image;
    if image_settings.repository.is_empty() {
        let name = if has_tools_image { "tools" } else { "peer" };
        image_settings.repository.value = format!("hyperledger/fabric-{name}");
    }
    // For a version without a tools image, users can choose that of another version.
    if has_tools_image {
        settings::check_image_version(cx, &image_settings);
    }
    settings::resolve_image(cx, &image_settings, &cx.version.to_string())
}

fn org_root_certificate(org: &OrgDraft) -> OrgRoot {
    OrgRoot::new(org.id, &org.name, &org.namespace)
}

fn root_certificate_path(org: &OrgDraft) -> String {
    format!("{}/{}", CLI_PATHS.roots, org_root_certificate(org).file)
}

/// The variables that Fabric's commands need: the org's identity, its first node, and the first
/// orderer.
fn cli_env(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    org: &OrgDraft,
    cli_settings: &CliSettings,
) -> Vec<EnvVar> {
    let mut env: Vec<EnvVar> = [
        ("FABRIC_CFG_PATH", CLI_PATHS.config.to_owned()),
        ("FABRIC_LOGGING_SPEC", cli_settings.log_spec.value.clone()),
        ("ENDPOINTS", format!("{}/endpoints.sh", CLI_PATHS.roots)),
        // Bypass any HTTP proxy that the platform injects, because it cannot reach the nodes.
        ("NO_PROXY", "*".to_owned()),
        // Shells and other programs need a writable home for their history.
        ("HOME", CLI_PATHS.work.to_owned()),
    ]
    .map(|(name, value)| EnvVar::plain(name, value))
    .into();
    env.extend(CLI_PATHS.admin_identity_env(&org.msp_id, cx.tls));

    if let Some(bootstrap_peer) = org.main_node(Role::Peer) {
        let address = &layout.endpoints.for_node(bootstrap_peer.id).address;
        env.push(EnvVar::plain("CORE_PEER_ADDRESS", address));
    }
    env.extend(orderer_env(layout, org));
    env
}

/// The variables with which an org's CLI pod reaches an orderer.
fn orderer_env(layout: &NetworkLayout<'_>, org: &OrgDraft) -> Vec<EnvVar> {
    let orderer_endpoint = |org: &OrgDraft| {
        org.main_node(Role::Orderer)
            .map(|node| layout.endpoints.for_node(node.id))
    };
    let mut env = Vec::new();

    let orderer_org = if org.has_orderers() {
        Some(org)
    } else {
        layout
            .topology
            .orgs
            .iter()
            .find(|other| other.has_orderers())
    };
    if let Some(orderer_org) = orderer_org {
        if let Some(orderer) = orderer_endpoint(orderer_org) {
            env.push(EnvVar::plain("ORDERER_ADDRESS", &orderer.address));
        }
        env.push(EnvVar::plain(
            "ORDERER_CA",
            root_certificate_path(orderer_org),
        ));
    }

    // Orderers only accept administrators of their own org, so use `org`, not `orderer_org`.
    if let Some(address) = orderer_endpoint(org).and_then(admin_address) {
        let tls_dir = CLI_PATHS.tls;
        env.extend([
            EnvVar::plain("ORDERER_ADMIN_ADDRESS", address),
            EnvVar::plain("ORDERER_ADMIN_TLS_SIGN_CERT", format!("{tls_dir}/tls.crt")),
            EnvVar::plain(
                "ORDERER_ADMIN_TLS_PRIVATE_KEY",
                format!("{tls_dir}/tls.key"),
            ),
        ]);
    }
    env
}

/// The shell script `endpoints.sh`, which exports each org's MSP ID and root certificate and each
/// node's address. A variable's kind comes before the name, so that no name leads to another
/// variable of the pod.
fn endpoints_script(layout: &NetworkLayout<'_>, cli_org: &OrgDraft) -> String {
    let orgs = &layout.topology.orgs;
    let org_names = VariableNames::new(orgs.iter().map(|org| org.name.as_str()));
    let node_names = VariableNames::new(
        orgs.iter()
            .flat_map(|org| &org.nodes)
            .map(|node| node.name.as_str()),
    );

    let mut lines = Vec::new();
    for org in orgs {
        let org_suffix = org_names.variable_suffix(&org.name, &org.namespace);
        lines.push(export_line(
            &format!("MSPID_{org_suffix}"),
            org.msp_id.as_str(),
        ));
        lines.push(export_line(
            &format!("CA_{org_suffix}"),
            &root_certificate_path(org),
        ));
        for node in &org.nodes {
            let node_suffix = node_names.variable_suffix(&node.name, &node.namespace);
            let endpoint = layout.endpoints.for_node(node.id);
            lines.push(export_line(
                &format!("ADDRESS_{node_suffix}"),
                &endpoint.address,
            ));
            // Orderers only accept administrators of their own org.
            if org.id == cli_org.id
                && let Some(address) = admin_address(endpoint)
            {
                lines.push(export_line(
                    &format!("ADMIN_ADDRESS_{node_suffix}"),
                    &address,
                ));
            }
        }
    }
    lines.concat()
}

/// A line of a shell script that sets a variable to exactly this value.
fn export_line(name: &str, value: &str) -> String {
    format!("export {name}='{}'\n", value.replace('\'', r"'\''"))
}

/// Turns names into parts of variable names. A name that exists in several namespaces gets its
/// namespace as prefix.
struct VariableNames<'a> {
    uses: BTreeMap<&'a str, usize>,
}

impl<'a> VariableNames<'a> {
    fn new(names: impl Iterator<Item = &'a str>) -> Self {
        let mut uses = BTreeMap::new();
        for name in names {
            *uses.entry(name).or_default() += 1;
        }
        Self { uses }
    }

    fn variable_suffix(&self, name: &str, namespace: &str) -> String {
        if self.uses.get(name).is_some_and(|uses| *uses > 1) {
            to_variable_case(&format!("{namespace}__{name}"))
        } else {
            to_variable_case(name)
        }
    }
}

/// A name in the form of a shell variable.
fn to_variable_case(name: &str) -> String {
    name.to_uppercase().replace('-', "_")
}

/// The `host:port` of an orderer's admin listener, at which it is told to join channels; `None` if
/// the node has none.
fn admin_address(endpoint: &ClusterEndpoint) -> Option<String> {
    let admin = ServicePort::number_for_listener(Listener::Admin, &endpoint.service_ports)?;
    Some(format!("{}:{admin}", endpoint.host))
}
