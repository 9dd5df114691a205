//! The builder that runs chaincodes as Kubernetes Jobs (fabric-builder-k8s): whether an org's peers
//! support it, and where the Jobs run.

use crate::context::Context;
use crate::pod::settings;
use crate::topology::drafts::OrgDraft;
use crate::topology::placement::is_system_namespace;
use fabkube_diagnostics::Code;
use fabkube_network::fabric::versions;
use fabkube_network::{K8sBuilder, Org, Tls, names};
use fabkube_project::values::{ChaincodeSettings, is_default};
use fabkube_project::{is_non_empty, place_or_fallback};

/// The fabric-builder-k8s settings for an org's peers. Reports peers that cannot use the builder,
/// and an unusable namespace.
pub(crate) fn resolve(
    cx: &Context<'_>,
    org: &OrgDraft,
    chaincode_settings: &ChaincodeSettings,
) -> K8sBuilder {
    check_peer_support(cx, chaincode_settings);

    let mut image_settings = chaincode_settings.k8s.image.clone();
    let default_registry = settings::registry(cx);
    // The builder is on ghcr.io, not Docker Hub. Any other registry is assumed to mirror it.
    let uses_docker_hub = default_registry.is_empty() || default_registry == "docker.io";
    if image_settings.registry.is_empty() && uses_docker_hub {
        image_settings.registry.value = String::from("ghcr.io");
    }

    K8sBuilder {
        image: settings::resolve_image(cx, &image_settings, settings::NO_DEFAULT_TAG),
        namespace: job_namespace(cx, org, chaincode_settings),
        labels: names::chaincode_labels(&cx.network_name, Some(&org.name)),
        pull_secrets: settings::pull_secrets(cx),
        job_prefix: names::chaincode_job_prefix(&org.name),
        account_name: names::k8s_builder_account(&org.name),
    }
}

/// Reports peers that do not support the builder: its programs run in the peer's container, and its
/// chaincodes always use TLS.
fn check_peer_support(cx: &Context<'_>, settings: &ChaincodeSettings) {
    let uses_default_builder_image = is_default(&settings.k8s.image.repository);
    if uses_default_builder_image && !cx.version.runs_k8s_builder() {
        let message = format!(
            "peers of Fabric {} do not support `chaincode.runtime: k8s`: the C library in their \
             image is too old for it",
            cx.version
        );
        let help = format!(
            "use Fabric 2.5.11 or later (`fabric: {{version: {}}}`), or set `chaincode.k8s.image` \
             to an image with statically linked programs",
            versions::DEFAULT_VERSION
        );
        cx.report_at(
            Code::UnsupportedRuntime,
            &settings.runtime.place,
            message,
            help,
        );
    }

    if cx.tls == Tls::Off {
        let message = "`chaincode.runtime: k8s` needs TLS, which is disabled in this network";
        let help = "write `tlsEnabled: true` in network.yaml, or run chaincodes as services: \
                    `chaincode: {runtime: ccaas}`";
        cx.report_at(
            Code::UnsupportedRuntime,
            &settings.runtime.place,
            message,
            help,
        );
    }
}

/// The namespace of an org's chaincode Jobs; by default the org's namespace with the suffix
/// `-chaincode`. Reports an invalid name or a system namespace.
fn job_namespace(cx: &Context<'_>, org: &OrgDraft, settings: &ChaincodeSettings) -> String {
    let namespace_setting = &settings.k8s.namespace;
    let name = if is_non_empty(namespace_setting) {
        namespace_setting.value.clone()
    } else {
        format!("{}-chaincode", org.namespace)
    };

    let place = place_or_fallback(namespace_setting, &settings.runtime.place);
    let help = "set another one: `chaincode: {k8s: {namespace: chaincodes}}`";
    if let Err(reason) = names::check_namespace(&name) {
        let message = format!("invalid namespace `{name}` for chaincodes: {reason}");
        cx.report_at(Code::InvalidKubernetesName, place, message, help);
    }
    if is_system_namespace(&name) {
        let message = format!("chaincodes would run in `{name}`, a system namespace of Kubernetes");
        cx.report_at(Code::InvalidKubernetesName, place, message, help);
    }
    name
}

/// Warns of chaincodes that run in a namespace with the keys of an org.
pub(crate) fn check_namespaces(cx: &Context<'_>, orgs: &[Org]) {
    for org in orgs {
        let Some(builder) = org.k8s_builder() else {
            continue;
        };
        let Some(org_in_same_namespace) = orgs
            .iter()
            .find(|candidate| candidate.namespace == builder.namespace)
        else {
            continue;
        };

        let settings = cx.inputs.values.chaincode_settings(&org.domain);
        let place = place_or_fallback(&settings.k8s.namespace, &settings.runtime.place);
        let message = format!(
            "chaincodes of `{}` would run in the namespace `{}`, where they could read the \
             private keys of `{}`",
            org.short_name, builder.namespace, org_in_same_namespace.short_name
        );
        let help = "remove `chaincode.k8s.namespace`, or set it to another namespace";
        cx.report_at(Code::ChaincodeBesideKeys, place, message, help);
    }
}
