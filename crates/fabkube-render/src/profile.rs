//! Connection profiles for the applications of one org, as Fabric's older SDKs read them
//! (fabric-network, fabric-gateway-java, fabric-sdk-go). They contain no private keys. Newer
//! applications need only the gateway's address and root certificates.
//!
//! The format is that of fabric-samples (`test-network/organizations/ccp-template.yaml`) as the
//! SDKs parse it: fabric-network needs `peers` in every organization, fabric-sdk-java a map of
//! peers and a list of orderers in every channel.

use fabkube_channel::ImportedOrderer;
use fabkube_crypto::PublicMaterial;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, ValuesFile, advice};
use fabkube_fs::to_slash_path;
use fabkube_network::addresses::port;
use fabkube_network::{
    Channel, HostPort, LOCALHOST, Listener, Network, Node, Org, PortForward, Role, Tls,
};
use serde_json::{Map, Value, json};

/// The connection profile for the applications of one org, which can be written as YAML or JSON.
#[derive(Clone, Debug)]
pub struct ConnectionProfile {
    value: Value,
}

impl ConnectionProfile {
    /// The profile for applications in the cluster, with the org's own peers and the orderers of
    /// its channels.
    pub fn in_cluster(network: &Network, org: &Org, material: &PublicMaterial) -> Self {
        Self::from_view(&ClientView::new(
            network,
            org,
            material,
            ClientLocation::InCluster,
        ))
    }

    /// The profile for applications that reach the nodes through the local ports of
    /// `fabkube connect`. Warns if an SDK could not tell the peers of two orgs apart.
    pub fn local(
        network: &Network,
        org: &Org,
        material: &PublicMaterial,
        problems: &mut Problems,
    ) -> Self {
        let forwards = network.forwarded_ports();
        let client_location = ClientLocation::Local(&forwards);
        let view = ClientView::new(network, org, material, client_location);
        problems.extend(discovery_ports_warning(&view, &forwards));
        Self::from_view(&view)
    }

    /// The profile for applications outside the cluster, with the external addresses of the nodes.
    /// Reports the nodes that are not exposed or have no `host`, and then fails.
    pub fn for_external_clients(
        network: &Network,
        org: &Org,
        material: &PublicMaterial,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let view = ClientView::new(network, org, material, ClientLocation::OutsideCluster);
        let (exposed_nodes, unexposed_nodes): (Vec<_>, Vec<_>) = view
            .org
            .peers()
            .chain(view.orderers())
            .partition(|node| node.exposure.is_some());
        report_unreachable(&unexposed_nodes, "not exposed", problems);

        let hostless_nodes: Vec<_> = exposed_nodes
            .into_iter()
            .filter(|node| view.address(node).is_none())
            .collect();
        report_unreachable(&hostless_nodes, "exposed without a `host`", problems);
        problems.stop_on_errors()?;
        Ok(Self::from_view(&view))
    }

    fn from_view(view: &ClientView<'_>) -> Self {
        const TIMEOUT_SECONDS: &str = "300";

        let ClientView {
            network,
            client_org: org,
            org: peer_org,
            ..
        } = *view;
        let orderers = view.orderers();
        let mut peers = Map::new();
        let mut peer_names = Vec::new();
        if let Some((name, entry)) = view.gateway_entry() {
            peer_names.push(name.clone());
            peers.insert(name, entry);
        }
        peer_names.extend(peer_org.peers().map(|node| node.common_name.clone()));
        peers.extend(peer_org.peers().filter_map(|node| view.node_entry(node)));

        let channels = channel_entries(view, &orderers);
        let orderer_entries = orderers.iter().filter_map(|node| view.node_entry(node));
        let mut profile = json!({
            "name": format!("{}-{}", network.name, org.name),
            "version": "1.0.0",
            "client": {
                "organization": org.short_name,
                "connection": {
                    "timeout": {
                        "peer": { "endorser": TIMEOUT_SECONDS },
                        "orderer": TIMEOUT_SECONDS,
                    },
                },
            },
            "organizations": { &org.short_name: { "mspid": org.msp_id, "peers": [] } },
            "channels": channels,
            "peers": peers,
            "orderers": orderer_entries.collect::<Map<_, _>>(),
        });

        profile["organizations"][&peer_org.short_name] =
            json!({ "mspid": peer_org.msp_id, "peers": peer_names });

        // fabric-sdk-go refuses a profile without `cryptoPath`, and replaces `{username}` itself.
        let users_dir = format!("crypto-config/{}/users", to_slash_path(&org.dir()));
        profile["organizations"][&org.short_name]["cryptoPath"] =
            format!("{users_dir}/{{username}}@{}/msp", org.domain).into();
        if network.has_mutual_tls
            && let Some(user) = org.users.first()
        {
            // A profile must contain no private key, so it refers to files.
            let tls_dir = format!("{users_dir}/{}/tls", user.common_name);
            let file_entry = |name| json!({ "path": format!("{tls_dir}/{name}") });
            profile["client"]["tlsCerts"] = json!({
                "client": { "cert": file_entry("client.crt"), "key": file_entry("client.key") },
            });
        }

        if let Some((ca_name, ca_entry)) = view.fabric_ca_entry() {
            profile["organizations"][&org.short_name]["certificateAuthorities"] = json!([ca_name]);
            profile["certificateAuthorities"] = json!({ ca_name: ca_entry });
        }
        Self { value: profile }
    }

    /// Adds the imported orderers of other companies to the profile's channels. Skips the orderers
    /// of channels that the profile does not have.
    pub fn with_imported_orderers(
        mut self,
        network: &Network,
        imported: &[ImportedOrderer],
    ) -> Self {
        for orderer in imported {
            let address = &orderer.address;
            let channel = self.value["channels"].get_mut(&orderer.channel);
            let Some(channel_orderers) =
                channel.and_then(|channel| channel["orderers"].as_array_mut())
            else {
                continue;
            };
            // Prefix the channel, so that another channel's entry cannot overwrite these TLS CAs.
            let name = format!("{}/{address}", orderer.channel);
            channel_orderers.push(name.as_str().into());
            self.value["orderers"][name] = endpoint_entry(network.tls, address, &orderer.roots.pem);
        }
        self
    }

    /// The profile as YAML text.
    pub fn to_yaml(&self) -> String {
        fabkube_yaml::to_value(&self.value)
            .map_or_else(|_| self.to_json(), |value| fabkube_yaml::to_text(&value))
    }

    /// The profile as indented JSON text.
    pub fn to_json(&self) -> String {
        format!("{:#}\n", self.value)
    }
}

/// The org whose peers serve the applications of `org`, in the first channel that has one.
pub(crate) fn gateway_org<'a>(network: &'a Network, org: &'a Org) -> &'a Org {
    network
        .channels
        .iter()
        .filter_map(|channel| network.gateway_org(org, channel))
        .find(|host| host.has_peers())
        .unwrap_or(org)
}

/// The address of an org's gateway in the cluster, or of its first peer if it has no gateway.
pub(crate) fn gateway_address(
    network: &Network,
    org: &Org,
    material: &PublicMaterial,
) -> Option<String> {
    let view = ClientView::new(network, org, material, ClientLocation::InCluster);
    view.gateway_address()
        .map(|address| address.to_string())
        .or_else(|| view.address(org.peers().next()?))
}

/// A profile's entry for one endpoint: its URL, and with TLS its root certificates. The node's
/// certificate contains the address, so no `ssl-target-name-override` is needed.
fn endpoint_entry(tls: Tls, address: &str, roots: &[u8]) -> Value {
    match tls {
        Tls::Off => json!({ "url": format!("grpc://{address}") }),
        Tls::On => json!({
            "url": format!("grpcs://{address}"),
            "tlsCACerts": { "pem": String::from_utf8_lossy(roots) },
        }),
    }
}

/// Whether a node takes the transactions of a channel. A channel created by a transaction has the
/// orderers of the system channel.
fn is_channel_orderer(network: &Network, channel: &Channel, node: &Node) -> bool {
    if node.role != Role::Orderer || channel.followed.is_some() {
        return false;
    }
    let config = match network.system_channel() {
        Some(system_channel) if channel.config.orderer_orgs().is_empty() => &system_channel.config,
        _ => &channel.config,
    };
    if config.consenters().is_empty() {
        config.orderer_orgs().is_empty() || config.is_ordered_by(node.id.org())
    } else {
        config.is_consenter(node.id)
    }
}

/// Reports the nodes that applications outside cannot reach.
fn report_unreachable(nodes: &[&Node], reason: &str, problems: &mut Problems) {
    if nodes.is_empty() {
        return;
    }
    let names = nodes.iter().map(|node| format!("`{}`", node.common_name));
    let message = format!(
        "applications outside the cluster cannot reach {}: {reason}",
        list_at_most(MAX_LISTED_NODES, names)
    );
    let places = nodes.iter().map(|node| {
        node.exposure
            .as_ref()
            .map_or(&node.place, |exposure| &exposure.place)
            .clone()
    });
    let help = advice!(
        "set `peer: {{expose: …}}` and `orderer: {{expose: …}}` in {}, each with a `host` or \
         `domain` (`fabkube explain exposure`)",
        ValuesFile
    );
    problems.push(
        Problem::new(Code::ProfileNotExposed, message)
            .at_places(places)
            .help(help),
    );
}

/// The warning for members whose peers announce another port than their local one. An SDK with
/// `asLocalhost` replaces only the host, and so sends their proposals to another org's peer.
fn discovery_ports_warning(view: &ClientView<'_>, forwards: &[PortForward]) -> Option<Problem> {
    let channels = view.channels();
    let mut settings = Vec::new();
    for forward in forwards
        .iter()
        .filter(|forward| forward.role == Some(Role::Peer))
    {
        let org = view.network.org(forward.org);
        let port = forward.port;
        let is_member = channels
            .iter()
            .any(|channel| channel.members.contains(&org.id));
        // An exposed peer announces its external address, whatever this setting says.
        let announces_other_port = org.peers().any(|peer| {
            peer.exposure.is_none() && !peer.discovery_address.ends_with(&format!(":{port}"))
        });
        if is_member && announces_other_port {
            settings.push(format!(
                "{}: {{peer: {{discoveryPort: {port}}}}}",
                org.domain
            ));
        }
    }
    if settings.is_empty() {
        return None;
    }

    let message = "an SDK with `asLocalhost` would send proposals to the wrong peers, because they \
                   do not announce their local ports";
    let help = advice!(
        "write `orgs: {{{}}}` in {}, and deploy that",
        settings.join(", "),
        ValuesFile
    );
    Some(Problem::new(Code::WrongDiscoveryPort, message).help(help))
}

fn channel_entries(view: &ClientView<'_>, orderers: &[&Node]) -> Map<String, Value> {
    let mut channels = Map::new();
    for channel in view.channels() {
        let orderer_names: Vec<_> = orderers
            .iter()
            .filter(|node| is_channel_orderer(view.network, channel, node))
            .map(|node| &node.common_name)
            .collect();
        let entry = json!({ "orderers": orderer_names, "peers": view.peers_with_roles() });
        channels.insert(channel.name.clone(), entry);
    }
    channels
}

/// The number of nodes that a message names.
const MAX_LISTED_NODES: usize = 5;

/// Where the applications of a profile run, which decides the addresses in it.
#[derive(Clone, Copy)]
enum ClientLocation<'a> {
    /// Applications run in the cluster.
    InCluster,
    /// Applications run outside the cluster, and use the exposed addresses.
    OutsideCluster,
    /// Applications run beside `fabkube connect`, and use these local ports.
    Local(&'a [PortForward]),
}

/// The network as the applications of one org reach it.
struct ClientView<'a> {
    network: &'a Network,
    /// The org of the applications' users.
    client_org: &'a Org,
    /// The org whose peers they call: the same one, if it has peers.
    org: &'a Org,
    material: &'a PublicMaterial,
    client_location: ClientLocation<'a>,
}

impl<'a> ClientView<'a> {
    fn new(
        network: &'a Network,
        org: &'a Org,
        material: &'a PublicMaterial,
        client_location: ClientLocation<'a>,
    ) -> Self {
        Self {
            network,
            client_org: org,
            org: gateway_org(network, org),
            material,
            client_location,
        }
    }

    fn channels(&self) -> Vec<&'a Channel> {
        self.network
            .channels
            .iter()
            .filter(|channel| channel.members.contains(&self.org.id))
            .filter(|channel| self.network.gateway_org(self.client_org, channel).is_some())
            .collect()
    }

    /// The network's orderers that serve any channel of the org.
    fn orderers(&self) -> Vec<&'a Node> {
        let channels = self.channels();
        self.network
            .nodes()
            .filter(|node| {
                channels
                    .iter()
                    .any(|channel| is_channel_orderer(self.network, channel, node))
            })
            .collect()
    }

    /// The address of a node for these applications, if it has one.
    fn address(&self, node: &Node) -> Option<String> {
        match self.client_location {
            ClientLocation::InCluster => Some(node.address.clone()),
            ClientLocation::OutsideCluster => {
                let address = node.exposure.as_ref()?.address(Listener::Grpc)?;
                Some(address.to_string())
            }
            ClientLocation::Local(forwards) => {
                let forward = forwards.iter().find(|forward| {
                    forward
                        .upstreams
                        .iter()
                        .any(|upstream| upstream.hosts.contains(&node.host))
                })?;
                Some(format!("{LOCALHOST}:{}", forward.port))
            }
        }
    }

    /// The address of the org's gateway, the Service over all its peers. `None` before Fabric 2.4,
    /// if these applications cannot reach it, or if a peer's TLS certificate lacks its host, as can
    /// happen with certificates from other tools.
    fn gateway_address(&self) -> Option<HostPort> {
        if !self.network.fabric_version.features().has_gateway {
            return None;
        }
        let service = self.org.gateway()?;
        let address = match self.client_location {
            ClientLocation::InCluster => {
                // Clients reach all of the org's peers by the same names, so any one will do.
                let shared_host = self
                    .org
                    .peers()
                    .find_map(|node| node.shared_service_hosts.first())?;
                let port = service
                    .ports
                    .iter()
                    .find(|service_port| service_port.target == Listener::Grpc)
                    .map_or(port::PEER_GRPC, |service_port| service_port.port);
                HostPort::new(shared_host.clone(), port)
            }
            ClientLocation::OutsideCluster => {
                self.org.exposure.as_ref()?.address(Listener::Grpc)?
            }
            ClientLocation::Local(_) => return None,
        };

        let is_certified_for_host = |node: &Node| {
            let certificate = &self.material.node(node.id).tls.certificate;
            certificate.is_valid_for_host(&address.host)
        };
        let is_usable = self.network.tls == Tls::Off || self.org.peers().all(is_certified_for_host);
        is_usable.then_some(address)
    }

    fn gateway_entry(&self) -> Option<(String, Value)> {
        let address = self.gateway_address()?;
        let service = self.org.gateway()?;
        // Any of the org's peers can answer at this address, so all their TLS CAs are needed.
        let mut tls_cas: Vec<&[u8]> = Vec::new();
        for node in self.org.peers() {
            let tls_ca = self.material.node(node.id).tls.ca.as_slice();
            if !tls_cas.contains(&tls_ca) {
                tls_cas.push(tls_ca);
            }
        }
        Some((
            service.name.clone(),
            endpoint_entry(self.network.tls, &address.to_string(), &tls_cas.concat()),
        ))
    }

    fn node_entry(&self, node: &Node) -> Option<(String, Value)> {
        let mut entry = endpoint_entry(
            self.network.tls,
            &self.address(node)?,
            &self.material.node(node.id).tls.ca,
        );
        if let ClientLocation::Local(_) = self.client_location {
            // By this name, `connect` selects the node.
            entry["grpcOptions"] =
                json!({ "ssl-target-name-override": node.host, "hostnameOverride": node.host });
        }
        Some((node.common_name.clone(), entry))
    }

    /// The name and the profile entry of the org's Fabric CA, if these applications can reach one.
    /// Of the server's two CAs, the entry names the one that issues identities.
    fn fabric_ca_entry(&self) -> Option<(String, Value)> {
        let ca = self.client_org.fabric_ca.as_ref()?;
        let address = match self.client_location {
            ClientLocation::InCluster => ca.address.clone(),
            ClientLocation::OutsideCluster => {
                ca.exposure.as_ref()?.address(Listener::Https)?.to_string()
            }
            ClientLocation::Local(forwards) => {
                let forward = forwards.iter().find(|forward| {
                    forward.org == self.client_org.id && forward.is_for_fabric_ca()
                })?;
                format!("{LOCALHOST}:{}", forward.port)
            }
        };

        let server_tls = self.material.org(self.client_org.id).fabric_ca.as_ref()?;
        let tls_roots_pem = String::from_utf8_lossy(&server_tls.ca).into_owned();
        let entry = json!({
            "url": format!("https://{address}"),
            "caName": "ca",
            "tlsCACerts": { "pem": [tls_roots_pem] },
            "httpOptions": { "verify": true },
        });
        let name = match self.client_location {
            // Applications that were written for test-network look for this name.
            ClientLocation::Local(_) => &self.client_org.ca.common_name,
            ClientLocation::InCluster | ClientLocation::OutsideCluster => &ca.name,
        };
        Some((name.clone(), entry))
    }

    /// The `peers` of a channel in the profile: each peer of the org, with all roles. The gateway's
    /// Service is left out, because it is not a peer.
    fn peers_with_roles(&self) -> Value {
        let all_roles = json!({
            "endorsingPeer": true,
            "chaincodeQuery": true,
            "ledgerQuery": true,
            "eventSource": true,
            "discover": true,
        });
        self.org
            .peers()
            .map(|node| (node.common_name.clone(), all_roles.clone()))
            .collect()
    }
}
