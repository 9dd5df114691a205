//! An org's Fabric CA: its pod, its Service and its certificate. `crypto` checks the keys with
//! which it issues certificates.

use super::monitoring;
use crate::context::Context;
use crate::endpoints::ports::{self, ListenerAddress};
use crate::pod::{self, settings};
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place, closest_match};
use fabkube_network::addresses::{self, port};
use fabkube_network::{
    Exposure, FabricCa, FabricCaPaths, KeyAlgorithm, Listener, Port, ServicePort, names,
};
use fabkube_project::choices::CaLogLevel;
use fabkube_yaml::{FreeForm, FreeMap, Spanned};

/// The sections of fabric-ca-server-config.yaml (fabric-ca `cmd/fabric-ca-server/config.go` and the
/// fields of `lib/serverconfig.go`).
const SECTIONS: &[&str] = &[
    "address",
    "affiliations",
    "bccsp",
    "ca",
    "cacount",
    "cafiles",
    "cfg",
    "cors",
    "crl",
    "crlsizelimit",
    "csr",
    "db",
    "debug",
    "idemix",
    "intermediate",
    "ldap",
    "loglevel",
    "metrics",
    "operations",
    "port",
    "registry",
    "signing",
    "tls",
    "version",
];

/// The keys of fabric-ca-server-config.yaml that users cannot set, each with the help for those who
/// try.
const RESERVED_KEYS: &[(&str, &str)] = &[
    ("address", LISTENER_KEY_HELP),
    (
        "bccsp",
        "remove it: the keys of the CAs are kept in memory, and loaded from their Secret",
    ),
    ("ca.certfile", CA_KEY_HELP),
    ("ca.chainfile", CA_KEY_HELP),
    ("ca.keyfile", CA_KEY_HELP),
    ("ca.name", CA_KEY_HELP),
    ("cacount", CA_KEY_HELP),
    ("cafiles", CA_KEY_HELP),
    (
        "db",
        "remove it: users are stored on the volume of the CA (`ca.storage`)",
    ),
    ("debug", "use `ca.logLevel`"),
    ("intermediate", CA_KEY_HELP),
    (
        "ldap",
        "remove it: users are stored on the volume of the CA (`ca.storage`)",
    ),
    ("loglevel", "use `ca.logLevel`"),
    (
        "operations",
        "remove it: Kubernetes probes use the operations port with plain HTTP",
    ),
    ("port", LISTENER_KEY_HELP),
    (
        "registry.identities",
        "set the first user with `ca.user`; this user registers all others",
    ),
    ("tls.certfile", LISTENER_KEY_HELP),
    ("tls.enabled", LISTENER_KEY_HELP),
    ("tls.keyfile", LISTENER_KEY_HELP),
    ("version", "use `ca.image.tag`"),
];

const LISTENER_KEY_HELP: &str =
    "remove it: the Service, the certificate and the probes depend on the value that fabkube sets";
const CA_KEY_HELP: &str =
    "remove it: the server uses the org's own CA and TLS CA from the `crypto-config` folder";

/// The Fabric CA of an org, if it is enabled.
pub(super) fn build(
    cx: &Context<'_>,
    org: &OrgDraft,
    exposure: Option<&Exposure>,
) -> Option<FabricCa> {
    let ca_settings = cx.inputs.values.ca_settings(&org.domain);
    if !ca_settings.enabled.value {
        return None;
    }

    check_key_algorithm(cx, org, &ca_settings.enabled.place);
    check_config(cx, &ca_settings.config);
    let log_level = settings::parse_choice(cx, &ca_settings.log_level, "Fabric CA log level");
    let bootstrap_user = read_bootstrap_user(cx, &ca_settings.user);
    let name = names::fabric_ca(&org.name);
    org.check_object_name(cx, "Fabric CA", &name, names::MAX_STATEFUL_SET_NAME_LENGTH);

    let labels = names::labels(&cx.network_name, "fabric-ca", names::CA, Some(&org.name));
    let image = settings::resolve_image(cx, &ca_settings.image, cx.version.fabric_ca_tag());
    let managed_parts = pod::ManagedParts::new(labels, image);
    let host = cx.service_fqdn(&name, &org.namespace);
    let (ports, service_ports) = ca_ports(exposure);
    let pod_settings = cx.inputs.values.org_pod_settings(&org.domain, "ca");

    let mut sans = in_cluster_sans(cx, &name, org);
    let mut dialled_hosts = vec![host.clone()];
    if let Some(external_host) = exposure.and_then(|exposure| exposure.host.as_ref()) {
        dialled_hosts.push(external_host.clone());
        if !sans.contains(external_host) {
            sans.push(external_host.clone());
        }
    }

    let password = &ca_settings.initial_password.value;
    Some(FabricCa {
        workload: pod::workload(cx, &name, &org.namespace, &pod_settings, managed_parts),
        common_name: format!("fabric-ca.{}", org.domain),
        address: format!("{host}:{}", port::FABRIC_CA),
        exposure: exposure.cloned(),
        sans,
        dialled_hosts,
        secrets: names::fabric_ca_secrets(&name),
        user: bootstrap_user,
        password: (!password.is_empty()).then(|| password.clone()),
        affiliation: org.name.clone(),
        log_level: log_level.unwrap_or(CaLogLevel::Info),
        config: ca_settings.config.to_value(),
        ports,
        service_ports,
        storage: settings::storage(cx, &ca_settings.storage),
        paths: FabricCaPaths::STANDARD,
        service_monitor: monitoring::for_fabric_ca(cx, org, &name),
    })
}

/// The ports of the container and of the Service. The Service also offers the external port,
/// because the cluster's DNS may resolve the external host to it.
fn ca_ports(exposure: Option<&Exposure>) -> (Vec<Port>, Vec<ServicePort>) {
    let listeners = vec![
        (Listener::Https, port::FABRIC_CA),
        (Listener::Operations, port::OPERATIONS),
    ];
    let external_address = exposure.and_then(|exposure| exposure.address(Listener::Https));
    let listener_address = external_address
        .as_ref()
        .map(|address| ListenerAddress::new(address, Listener::Https));
    ports::container_and_service_ports(listeners, listener_address.as_slice())
}

/// The names in the certificate: those of the CA in crypto-config.yaml, those of its Service, and
/// the machine itself.
fn in_cluster_sans(cx: &Context<'_>, name: &str, org: &OrgDraft) -> Vec<String> {
    let service_names = cx.service_names(name, &org.namespace);
    [
        format!("fabric-ca.{}", org.domain),
        org.ca.common_name.clone(),
    ]
    .into_iter()
    .chain(service_names)
    .chain(addresses::loopback_hosts())
    .collect()
}

/// Reads `ca.user`, the Fabric CA's first user. The name must be valid for basic authentication and
/// in the URL for `fabric-ca-client` (Go's `validUserinfo` in net/url, without `:` and `%`, which
/// have a meaning there).
fn read_bootstrap_user(cx: &Context<'_>, user: &Spanned<String>) -> String {
    let is_valid_in_url = |c: char| c.is_ascii_alphanumeric() || "-._~!$&'()*+,;=@".contains(c);
    let invalid_char = user.chars().find(|&c| !is_valid_in_url(c));
    if let Some(symbol) = invalid_char {
        // The message does not show the name: a password may follow a `:`.
        let symbol = symbol.escape_debug();
        let message =
            format!("invalid character `{symbol}` in `ca.user`, the first user of the Fabric CA");
        let help = "use letters, digits, `-`, `_` and `.`";
        cx.report_at(Code::InvalidSetting, &user.place, message, help);
    }
    settings::require_non_empty(cx, user, "ca.user")
}

/// Reports an org whose CAs would have Ed25519 keys, which the Fabric CA server refuses.
fn check_key_algorithm(cx: &Context<'_>, org: &OrgDraft, place: &Place) {
    if org.ca.key_algorithm == KeyAlgorithm::Ed25519 {
        let message = format!(
            "Fabric CA only supports ECDSA keys, but the CAs of `{}` would have Ed25519 keys",
            org.domain
        );
        let help = "in crypto-config.yaml, remove `PublicKeyAlgorithm` from `CA`: nodes and users \
                    can still have Ed25519 keys";
        let places = [place, &org.place];
        cx.report_at_both(Code::UnsupportedByFabricCa, places, message, help);
    }
}

/// Reports unknown and reserved keys in `ca.config`, the user's part of
/// fabric-ca-server-config.yaml.
fn check_config(cx: &Context<'_>, config: &FreeMap) {
    for (key, content) in config.iter() {
        let section = key.value.to_ascii_lowercase();
        if !SECTIONS.contains(&section.as_str()) {
            let message = format!("unknown key `{key}` in `ca.config`");
            let help = match closest_match(&section, SECTIONS) {
                Some(name) => format!("did you mean `{name}`?"),
                None => format!("known keys: `{}`", SECTIONS.join("`, `")),
            };
            cx.report_at(Code::UnknownFabricCaKey, &key.place, message, help);
        }

        check_not_reserved(cx, &section, &key.place);
        let FreeForm::Map(entries) = &content.value else {
            continue;
        };
        for (nested_key, _) in entries.iter() {
            let path = format!("{section}.{}", nested_key.to_ascii_lowercase());
            check_not_reserved(cx, &path, &nested_key.place);
        }
    }
}

fn check_not_reserved(cx: &Context<'_>, path: &str, place: &Place) {
    if let Some((_, remedy)) = RESERVED_KEYS
        .iter()
        .find(|(reserved_key, _)| *reserved_key == path)
    {
        let message = format!("`{path}` of fabric-ca-server-config.yaml cannot be set here");
        cx.report_at(Code::ManagedSetting, place, message, *remedy);
    }
}
