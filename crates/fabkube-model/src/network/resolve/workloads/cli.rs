//! The CLI pods of orgs: which nodes they reach, with which identity and which root certificates.

use crate::diag::Code;
use crate::input::given;
use crate::input::values::CliSettings;
use crate::network::resolve::context::Context;
use crate::network::resolve::plan::NetworkLayout;
use crate::network::resolve::pod::{self, settings};
use crate::network::resolve::reach::ports::ClusterEndpoint;
use crate::network::resolve::roster::drafts::OrgDraft;
use crate::network::{
    CliPaths, CliPod, EnvVar, Image, Listener, Org, OrgKind, OrgRoot, ServicePort, names,
};
use std::collections::BTreeMap;

const PATHS: CliPaths = CliPaths::STANDARD;

/// The CLI pod of an org, if it is enabled.
pub(crate) fn cli(cx: &Context<'_>, plan: &NetworkLayout<'_>, org: &OrgDraft) -> Option<CliPod> {
    let own = cx.inputs.values.cli(&org.domain);
    if !own.enabled.value {
        return None;
    }
    cx.check_log_spec(&own.log_spec);
    let name = names::cli(&org.name);
    org.check_object_name(cx, "CLI pod", &name, names::STATEFUL_SET_LIMIT);
    let labels = names::labels(&cx.network, "fabric-cli", "cli", Some(&org.name));
    let base = pod::Base {
        hosts: Some(&plan.external.hosts),
        ..pod::Base::new(labels, image(cx, &own))
    };
    let of_pod = cx.inputs.values.org_pod(&org.domain, "cli");
    Some(CliPod {
        workload: pod::workload(cx, &name, &org.namespace, &of_pod, base),
        roots_secret: names::cli_roots(&name),
        roots: plan.roster.orgs.iter().map(root).collect(),
        env: env(cx, plan, org, &own),
        endpoints: endpoints(plan, org),
        paths: PATHS,
    })
}

/// Warns once of CLI pods without `osnadmin`, for which Fabric publishes no image.
pub(crate) fn warn_of_tools(cx: &Context<'_>, orgs: &[Org]) {
    let mut settings = orgs
        .iter()
        .filter(|org| org.cli.is_some())
        .map(|org| cx.inputs.values.cli(&org.domain));
    let Some(without) = settings.find(|own| !given(&own.image.repository)) else {
        return;
    };
    if cx.version.features().tools_image {
        return;
    }
    let message = format!(
        "CLI pods of Fabric {} have `peer` but not `osnadmin`, because Fabric publishes no tools \
         image for this version",
        cx.version
    );
    let help = "to get both, use your own image with Fabric's programs: `cli: {image: {repository: \
                …, tag: …}}`";
    cx.report_at(Code::CliLacksTools, &without.enabled.place, message, help);
}

fn image(cx: &Context<'_>, own: &CliSettings) -> Image {
    let mut own = own.image.clone();
    let has_tools = cx.version.features().tools_image;
    if !given(&own.repository) {
        let name = if has_tools { "tools" } else { "peer" };
        own.repository.value = format!("hyperledger/fabric-{name}");
    }
    // For a version without a tools image, users can choose that of another version.
    if has_tools {
        settings::check_release(cx, &own);
    }
    settings::image(cx, &own, &cx.version.to_string())
}

fn root(org: &OrgDraft) -> OrgRoot {
    OrgRoot::new(org.id, &org.name, &org.namespace)
}

fn root_path(org: &OrgDraft) -> String {
    format!("{}/{}", PATHS.roots, root(org).file)
}

/// The variables that Fabric's commands need: the org's identity, its first node, and the first
/// orderer.
fn env(
    cx: &Context<'_>,
    plan: &NetworkLayout<'_>,
    org: &OrgDraft,
    own: &CliSettings,
) -> Vec<EnvVar> {
    let tls = PATHS.tls;
    let mut all: Vec<EnvVar> = [
        ("FABRIC_CFG_PATH", PATHS.config.to_owned()),
        ("FABRIC_LOGGING_SPEC", own.log_spec.value.clone()),
        ("ENDPOINTS", format!("{}/endpoints.sh", PATHS.roots)),
        // A proxy that the platform injects cannot reach the nodes.
        ("NO_PROXY", "*".to_owned()),
        // Shells and other programs store their history there.
        ("HOME", PATHS.work.to_owned()),
    ]
    .map(|(name, value)| EnvVar::plain(name, value))
    .into();
    all.extend(PATHS.identity(&org.msp_id, cx.tls));

    let first_node = |org: &OrgDraft| org.bootstrap.map(|node| plan.endpoints.of(node));
    let mut env = Vec::new();
    if org.kind == OrgKind::Peer {
        env.extend(first_node(org).map(|peer| ("CORE_PEER_ADDRESS", peer.address.clone())));
    }
    // Prefer the org's own orderers.
    let ordering = std::iter::once(org)
        .chain(&plan.roster.orgs)
        .find(|org| org.has_orderers());
    if let Some(first) = ordering {
        env.extend(first_node(first).map(|orderer| ("ORDERER_ADDRESS", orderer.address.clone())));
        env.push(("ORDERER_CA", root_path(first)));
    }
    // Orderers only accept administrators of their own org.
    if let Some(admin) = first_node(org).and_then(admin_address) {
        env.extend([
            ("ORDERER_ADMIN_ADDRESS", admin),
            ("ORDERER_ADMIN_TLS_SIGN_CERT", format!("{tls}/tls.crt")),
            ("ORDERER_ADMIN_TLS_PRIVATE_KEY", format!("{tls}/tls.key")),
        ]);
    }
    all.extend(
        env.into_iter()
            .map(|(name, value)| EnvVar::plain(name, value)),
    );
    all
}

/// The shell script `endpoints.sh`, which exports each org's MSP ID and root certificate and each
/// node's address. A variable's kind comes before the name, so that no name leads to another
/// variable of the pod.
fn endpoints(plan: &NetworkLayout<'_>, own: &OrgDraft) -> String {
    let orgs = &plan.roster.orgs;
    let of_orgs = VariableNames::of(orgs.iter().map(|org| org.name.as_str()));
    let of_nodes = VariableNames::of(
        orgs.iter()
            .flat_map(|org| &org.nodes)
            .map(|node| node.name.as_str()),
    );
    let mut endpoints = Vec::new();
    for org in orgs {
        let word = of_orgs.word(&org.name, &org.namespace);
        endpoints.push(export(&format!("MSPID_{word}"), org.msp_id.as_str()));
        endpoints.push(export(&format!("CA_{word}"), &root_path(org)));
        for node in &org.nodes {
            let word = of_nodes.word(&node.name, &node.namespace);
            let endpoint = plan.endpoints.of(node.id);
            endpoints.push(export(&format!("ADDRESS_{word}"), &endpoint.address));
            if org.id == own.id
                && let Some(admin) = admin_address(endpoint)
            {
                endpoints.push(export(&format!("ADMIN_ADDRESS_{word}"), &admin));
            }
        }
    }
    endpoints.concat()
}

/// A line of a shell script that sets a variable to exactly this value.
fn export(name: &str, value: &str) -> String {
    format!("export {name}='{}'\n", value.replace('\'', r"'\''"))
}

/// Turns names into parts of variable names. A name that exists in several namespaces gets its
/// namespace as prefix.
struct VariableNames<'a> {
    uses: BTreeMap<&'a str, usize>,
}

impl<'a> VariableNames<'a> {
    fn of(names: impl Iterator<Item = &'a str>) -> Self {
        let mut uses = BTreeMap::new();
        for name in names {
            *uses.entry(name).or_default() += 1;
        }
        Self { uses }
    }

    fn word(&self, name: &str, namespace: &str) -> String {
        if self.uses.get(name).is_some_and(|uses| *uses > 1) {
            word(&format!("{namespace}__{name}"))
        } else {
            word(name)
        }
    }
}

/// A name in the form of a shell variable.
fn word(name: &str) -> String {
    name.to_uppercase().replace('-', "_")
}

/// The `host:port` of an orderer's admin listener, at which it is told to join channels; `None` if
/// the node has none.
fn admin_address(endpoint: &ClusterEndpoint) -> Option<String> {
    let admin = ServicePort::to(Listener::Admin, &endpoint.service_ports)?;
    Some(format!("{}:{admin}", endpoint.host))
}
