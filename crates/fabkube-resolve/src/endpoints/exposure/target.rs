//! Reads the `expose` settings of one node, gateway or Fabric CA.

use super::checks::{self, RoutedByName};
use super::node_ports::PortRequest;
use crate::context::Context;
use crate::endpoints::ordering::OrderingService;
use crate::endpoints::{gateway, ports};
use crate::pod::{self, settings};
use crate::topology::drafts::{NodeDraft, OrgDraft};
use fabkube_diagnostics::{Code, Place, Problem, Severity, ValuesFile, advice, command};
use fabkube_network::addresses::port;
use fabkube_network::{
    Backend, ExposedBy, ExposedPort, Exposure, Labels, Listener, Role, SelectedPods,
    SessionAffinity, Tls, names,
};
use fabkube_project::choices::ExposeType;
use fabkube_project::is_non_empty;
use fabkube_project::values::ExposureSettings;
use fabkube_yaml::Spanned;

/// The TLS port of Ingress controllers and Gateways.
const HTTPS_PORT: u16 = 443;

/// Stands for an exposed port until its node port is chosen.
pub(super) const PENDING_NODE_PORT: u16 = 0;

/// The annotation that makes ingress-nginx forward TLS (its
/// `docs/user-guide/nginx-configuration/annotations.md`).
const PASSTHROUGH_NGINX: (&str, &str) = ("nginx.ingress.kubernetes.io/ssl-passthrough", "true");

/// The annotation that makes OpenShift forward TLS in the Route that it creates for an Ingress.
const PASSTHROUGH_OPENSHIFT: (&str, &str) = ("route.openshift.io/termination", "passthrough");

/// Something that can be exposed outside the cluster: a node, or the gateway or Fabric CA of an
/// org.
pub(super) struct ExposureTarget {
    /// The folder of the node or org in cryptogen's tree, under which the lock file lists its node
    /// ports.
    pub crypto_dir: String,
    /// The name of the target's Service in the cluster.
    service: String,
    namespace: String,
    /// A host that is always in the target's certificate; `None` for a gateway.
    common_name: Option<String>,
    labels: Labels,
    selector: Labels,
    listeners: Vec<(Listener, u16)>,
    selected_pods: SelectedPods,
    /// The session affinity of a gateway, which is the same inside and outside the cluster.
    session_affinity: Option<SessionAffinity>,
    place: Place,
}

impl ExposureTarget {
    /// The target for a node. It exposes gRPC and the cluster port, never administration or
    /// operations.
    pub(super) fn for_node(
        cx: &Context<'_>,
        org: &OrgDraft,
        node: &NodeDraft,
        ordering: &OrderingService,
    ) -> Self {
        let role = node.role.as_str();
        let selector = names::pod_selector(&node.name);
        let mut labels = names::node_labels(&cx.network_name, node.role, Some(&org.name));
        labels.extend(selector.clone());
        let exposable_listeners = ports::listeners(cx, node.role, ordering)
            .into_iter()
            .filter(|(listener, _port)| matches!(listener, Listener::Grpc | Listener::Cluster))
            .collect();

        Self {
            crypto_dir: format!("{}/{role}s/{}", org.crypto_dir(), node.common_name),
            service: node.name.clone(),
            namespace: node.namespace.clone(),
            common_name: Some(node.common_name.clone()),
            labels,
            selector,
            listeners: exposable_listeners,
            selected_pods: match node.role {
                Role::Peer => SelectedPods::All,
                Role::Orderer => SelectedPods::Ready,
            },
            session_affinity: None,
            place: node.place.clone(),
        }
    }

    /// The target for an org's gateway: the Service for all its ready peers.
    pub(super) fn for_gateway(cx: &Context<'_>, org: &OrgDraft) -> Self {
        Self {
            crypto_dir: org.crypto_dir(),
            service: org.service_name(Role::Peer),
            namespace: org.namespace.clone(),
            common_name: None,
            labels: names::node_labels(&cx.network_name, Role::Peer, Some(&org.name)),
            selector: names::org_selector(&org.name, Role::Peer.as_str()),
            listeners: vec![(Listener::Grpc, port::PEER_GRPC)],
            selected_pods: SelectedPods::Ready,
            session_affinity: gateway::session_affinity(cx, org),
            place: org.place.clone(),
        }
    }

    pub(super) fn for_fabric_ca(cx: &Context<'_>, org: &OrgDraft) -> Self {
        let service = names::fabric_ca(&org.name);
        Self {
            // Node ports are keyed by directory and listener, so the CA can share this
            // directory with the org's gateway.
            crypto_dir: org.crypto_dir(),
            namespace: org.namespace.clone(),
            common_name: Some(org.ca.common_name.clone()),
            labels: names::labels(&cx.network_name, "fabric-ca", names::CA, Some(&org.name)),
            selector: names::pod_selector(&service),
            service,
            listeners: vec![(Listener::Https, port::FABRIC_CA)],
            selected_pods: SelectedPods::Ready,
            session_affinity: None,
            place: org.place.clone(),
        }
    }

    /// The kind of exposure with its own settings; `None` if it is not exposed.
    fn exposed_by(&self, cx: &Context<'_>, settings: &ExposureSettings) -> Option<ExposedBy> {
        let type_setting = &settings.kind;
        let expose_type = settings::parse_choice(cx, type_setting, "expose type");
        // An invalid traffic policy is reported even if the type is invalid too.
        let traffic_policy = checks::read_traffic_policy(cx, &settings.external_traffic_policy);
        let selected_pods = self.selected_pods;
        let session_affinity = self.session_affinity;
        Some(match expose_type? {
            ExposeType::NodePort => ExposedBy::NodePort {
                selected_pods,
                session_affinity,
                traffic_policy,
            },
            ExposeType::LoadBalancer => ExposedBy::LoadBalancer {
                selected_pods,
                session_affinity,
                traffic_policy,
                class: checks::read_object_name(
                    cx,
                    &settings.load_balancer_class,
                    "loadBalancerClass",
                    names::check_qualified_name,
                ),
                source_ranges: checks::read_source_ranges(
                    cx,
                    &settings.load_balancer_source_ranges,
                ),
            },
            ExposeType::Ingress => {
                let class = checks::read_object_name(
                    cx,
                    &settings.class_name,
                    "IngressClass",
                    names::check_subdomain,
                );
                ExposedBy::Ingress {
                    class,
                    backend: self.backend()?,
                }
            }
            ExposeType::TlsRoute => ExposedBy::TlsRoute {
                parent: checks::read_route_parent(cx, &settings.gateway, &type_setting.place),
                backend: self.backend()?,
            },
            ExposeType::None => return None,
        })
    }

    /// Builds the target's exposure from its `expose` settings; `None` if it is not exposed. Node
    /// ports, and the ports that follow from them, are filled in later.
    pub(super) fn build_exposure(
        &self,
        cx: &Context<'_>,
        settings: &ExposureSettings,
    ) -> Option<Exposure> {
        let exposed_by = self.exposed_by(cx, settings)?;
        check_source_ranges_apply(cx, settings, &exposed_by);

        let routed_by_name = match exposed_by {
            ExposedBy::NodePort { .. } | ExposedBy::LoadBalancer { .. } => RoutedByName::No,
            ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. } => RoutedByName::Yes,
        };
        if routed_by_name == RoutedByName::Yes {
            self.check_uses_tls(cx, settings);
        }

        let mut annotations = pod::labels::checked_annotations(cx, &settings.annotations);
        if let ExposedBy::Ingress { .. } = exposed_by {
            for (key, value) in self.default_ingress_annotations(cx) {
                annotations
                    .entry(key.to_owned())
                    .or_insert_with(|| value.to_owned());
            }
            self.check_passthrough(cx, settings);
        }

        let host = self.external_host(cx, settings, routed_by_name);
        let place = match &host {
            Some(host) => host.place.clone(),
            None => settings.kind.place.clone(),
        };
        Some(Exposure {
            name: self.exposure_name(cx),
            namespace: self.namespace.clone(),
            labels: self.labels.clone(),
            selector: self.external_selector(),
            ports: self.exposed_ports(cx, &exposed_by, &settings.port),
            exposed_by,
            annotations,
            place,
            host: host.map(|host| host.value),
        })
    }

    /// Selects the same pods as the internal Service, with one more label. AKS refuses two Services
    /// with an equal selector and a common port.
    fn external_selector(&self) -> Labels {
        let mut selector = self.labels.clone();
        selector.retain(|key, _| key == "app.kubernetes.io/name");
        selector.extend(self.selector.clone());
        selector
    }

    /// Reports a target without TLS, which cannot be routed by its host name.
    fn check_uses_tls(&self, cx: &Context<'_>, settings: &ExposureSettings) {
        // A Fabric CA uses TLS in every network.
        if cx.tls == Tls::On || self.is_fabric_ca() {
            return;
        }
        let kind = &settings.kind;
        let message = format!(
            "`type: {kind}` selects nodes by TLS host name, but TLS is off in this network"
        );
        let help = "write `tlsEnabled: true` in network.yaml; or use `nodePort` or `loadBalancer`";
        cx.report_at(Code::RouteWithoutTls, &kind.place, message, help);
    }

    /// Reports annotations with which an Ingress decrypts TLS. Nodes accept only each other's own
    /// certificates, but the clients of a gateway or a Fabric CA can be told to trust another.
    fn check_passthrough(&self, cx: &Context<'_>, settings: &ExposureSettings) {
        for (key, passthrough) in [PASSTHROUGH_NGINX, PASSTHROUGH_OPENSHIFT] {
            let Some(value) = settings.annotations.get(key) else {
                continue;
            };
            if value.eq_ignore_ascii_case(passthrough) {
                continue;
            }

            let is_node = self.common_name.is_some() && !self.is_fabric_ca();
            let (severity, effect) = if is_node {
                (Severity::Error, "other nodes would refuse its certificate")
            } else {
                (
                    Severity::Warning,
                    "clients that trust only the org's TLS CA would refuse its certificate",
                )
            };
            let message = format!(
                "an Ingress without TLS passthrough decrypts the connections, and {effect}"
            );
            let mut problem = Problem::new(Code::IngressWithoutPassthrough, message)
                .at(&value.place)
                .help(format!("remove the annotation `{key}`"));
            problem.severity = severity;
            cx.report(problem);
        }
    }

    fn is_fabric_ca(&self) -> bool {
        matches!(self.listeners[..], [(Listener::Https, _)])
    }

    fn default_ingress_annotations(&self, cx: &Context<'_>) -> Vec<(&'static str, &'static str)> {
        let protocol = if self.is_fabric_ca() {
            "HTTPS"
        } else {
            "GRPCS"
        };
        let mut annotations = vec![
            ("nginx.ingress.kubernetes.io/backend-protocol", protocol),
            PASSTHROUGH_NGINX,
        ];
        if cx.inputs.values.settings.openshift.enabled {
            annotations.push(PASSTHROUGH_OPENSHIFT);
        }
        annotations
    }

    /// The node ports that an exposure needs; empty unless its type is `nodePort`. A declared
    /// `nodePort` is for the main listener.
    pub(super) fn node_port_requests(
        &self,
        cx: &Context<'_>,
        exposure: &Exposure,
        settings: &ExposureSettings,
    ) -> Vec<PortRequest> {
        if !matches!(exposure.exposed_by, ExposedBy::NodePort { .. }) {
            return Vec::new();
        }

        let declared_main_port = checks::read_port(cx, &settings.node_port);
        self.listeners
            .iter()
            .map(|&(listener, _)| {
                let is_main_listener = listener != Listener::Cluster;
                let (declared_port, place) = match declared_main_port {
                    Some(port) if is_main_listener => (Some(port), &settings.node_port.place),
                    _ => (None, &self.place),
                };
                PortRequest {
                    crypto_dir: self.crypto_dir.clone(),
                    listener,
                    service_name: exposure.name.clone(),
                    declared_port,
                    place: place.clone(),
                }
            })
            .collect()
    }

    fn exposure_name(&self, cx: &Context<'_>) -> String {
        let name = names::external_service(&self.service);
        // An invalid name of the Service itself is reported elsewhere.
        let is_service_name_valid =
            names::check_dns_1035_label(&self.service, names::MAX_LABEL_LENGTH).is_ok();
        if is_service_name_valid
            && let Err(reason) = names::check_dns_1035_label(&name, names::MAX_LABEL_LENGTH)
        {
            let message = format!(
                "invalid name `{name}` for the object that exposes `{}`: {reason}",
                self.service
            );
            let help = advice!(
                "give the org a shorter name in {}: `orgs.<Domain>.name`",
                ValuesFile
            );
            cx.report_at(Code::InvalidOrgName, &self.place, message, help);
        }
        name
    }

    fn backend(&self) -> Option<Backend> {
        self.listeners.first().map(|(_, port)| Backend {
            service: self.service.clone(),
            port: *port,
        })
    }

    /// The exposed port of each listener. A declared `port` is for the main listener. Port 0 is
    /// replaced by the node port later.
    fn exposed_ports(
        &self,
        cx: &Context<'_>,
        exposed_by: &ExposedBy,
        port_setting: &Spanned<i64>,
    ) -> Vec<ExposedPort> {
        let declared_port = checks::read_port(cx, port_setting);
        let listeners = match exposed_by {
            ExposedBy::NodePort { .. } | ExposedBy::LoadBalancer { .. } => {
                self.listeners.as_slice()
            }
            // A host is routed to one port, so only the main listener, the first, is exposed.
            ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. } => {
                self.listeners.get(..1).unwrap_or_default()
            }
        };

        listeners
            .iter()
            .map(|&(listener, service_port)| {
                let default_port = match exposed_by {
                    ExposedBy::NodePort { .. } => PENDING_NODE_PORT,
                    ExposedBy::LoadBalancer { .. } => service_port,
                    ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. } => HTTPS_PORT,
                };
                let is_main_listener = listener != Listener::Cluster;
                let port = match declared_port {
                    Some(port) if is_main_listener => port,
                    _ => default_port,
                };
                ExposedPort {
                    listener,
                    service_port,
                    node_port: None,
                    port,
                }
            })
            .collect()
    }

    /// The target's external host; `None` if it is missing or invalid, which is reported.
    fn external_host(
        &self,
        cx: &Context<'_>,
        settings: &ExposureSettings,
        routed_by_name: RoutedByName,
    ) -> Option<Spanned<String>> {
        let expose_type = &settings.kind;
        let Some(host) = declared_host(settings, &self.service, self.common_name.as_deref()) else {
            if routed_by_name == RoutedByName::Yes {
                let message = format!("`type: {expose_type}` needs a `host`");
                let help = "set `host` or `domain` next to `type`";
                cx.report_at(Code::InvalidExternalHost, &expose_type.place, message, help);
            } else {
                let message = "`expose` has no `host`: certificates and channels will contain no \
                               external address";
                let help = advice!(
                    "when you know the address, set `host` or `domain` next to `type`, if \
                     possible before you create channels. If other companies use fabkube too, you \
                     can add `--node-ip IP` or `--services FILE` to {} instead (`fabkube explain \
                     parties`)",
                    command::fabkube("export")
                );
                cx.report_at(Code::NoExternalHost, &expose_type.place, message, help);
            }
            return None;
        };

        if let Err(checks::InvalidHost { reason, help }) = checks::check_host(&host, routed_by_name)
        {
            let message = format!("invalid external host `{host}`: {reason}");
            cx.report_at(Code::InvalidExternalHost, &host.place, message, help);
            return None;
        }
        Some(host)
    }
}

/// The external host in `expose`: `host`, or else `<service>.<domain>`, or else the common name if
/// the type is `ingress` or `tlsRoute`. `None` if none of these applies.
pub(super) fn declared_host(
    settings: &ExposureSettings,
    service: &str,
    common_name: Option<&str>,
) -> Option<Spanned<String>> {
    let ExposureSettings {
        kind, host, domain, ..
    } = settings;
    if is_non_empty(host) {
        return Some(host.clone());
    }
    if is_non_empty(domain) {
        return Some(Spanned::new(
            format!("{service}.{}", domain.trim_matches('.')),
            domain.place.clone(),
        ));
    }
    let is_routed_by_name = kind.is(ExposeType::Ingress) || kind.is(ExposeType::TlsRoute);
    if is_routed_by_name && let Some(common_name) = common_name {
        return Some(Spanned::new(common_name.to_owned(), kind.place.clone()));
    }
    None
}

/// Reports `loadBalancerSourceRanges` without a load balancer.
fn check_source_ranges_apply(
    cx: &Context<'_>,
    settings: &ExposureSettings,
    exposed_by: &ExposedBy,
) {
    if let Some(range) = settings.load_balancer_source_ranges.first()
        && !matches!(exposed_by, ExposedBy::LoadBalancer { .. })
    {
        let kind = &settings.kind;
        let message = format!(
            "`loadBalancerSourceRanges` has no effect with `type: {kind}`: every address could \
             connect"
        );
        let help = "use `type: loadBalancer`; or write `loadBalancerSourceRanges: []` next to \
                    `type`, and limit access with `networkPolicies.clients` or a firewall";
        let places = [&range.place, &kind.place];
        cx.report_at_both(Code::RangesWithoutBalancer, places, message, help);
    }
}
