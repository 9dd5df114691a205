//! `fabkube show`: an overview of the network, or all variables of the templates.

use super::project_args::ProjectArgs;
use super::terminal::{self, Text};
use super::{print, report};
use clap::ValueEnum;
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{
    Addressing, Channel, Consensus, CreatedBy, ExposedBy, Exposure, HostPort, Kafka, Namespace,
    Network, Node, Org, Role, Tls,
};
use fabkube_pipeline::BuildOptions;
use fabkube_project::Project;
use fabkube_render::{Masking, ScopeBuilder, Templates};
use serde_json::{Value, json};
use std::fmt::Write as _;

/// The maximum number of node ports that a note lists.
const MAX_LISTED_PORTS: usize = 5;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Tree)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// An overview
    Tree,
    /// All variables that templates can use, with placeholders for secret values
    Yaml,
    /// The same variables in JSON format
    Json,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let text = project_args.run_and_report(|problems| {
            let project = project_args.project();
            Ok(match self.output {
                Format::Tree => {
                    network_overview(&fabkube_pipeline::load_network(&project, problems)?)
                }
                Format::Yaml => {
                    let json = template_variables(&project, problems)?;
                    let document = fabkube_yaml::to_value(&json).map_err(Stop::Internal)?;
                    fabkube_yaml::to_text(&document)
                }
                Format::Json => format!("{:#}\n", template_variables(&project, problems)?),
            })
        })?;

        match self.output {
            Format::Tree => print(Text::from(text).wrapped(terminal::stdout_width())),
            Format::Yaml | Format::Json => print(text),
        }
    }
}

/// All scopes with their variables, by template folder and name.
fn template_variables(project: &Project, problems: &mut Problems) -> Result<Value, Stop> {
    let options = BuildOptions {
        // Nothing is saved, so the user need not consent to founding shared channels (`--found`).
        may_create_shared_channels: true,
        ..BuildOptions::for_review(project)
    };
    let network = fabkube_pipeline::load_network(project, problems)?;
    let generated = fabkube_pipeline::generate(options, network, problems)?;
    let unallocated_ports = &generated.stores.additions.ports;
    if !unallocated_ports.is_empty() {
        report::line(format!(
            "note: `render` has not allocated these node ports yet and may choose others: {}",
            list_at_most(MAX_LISTED_PORTS, unallocated_ports.iter())
        ));
    }

    let builder = ScopeBuilder::new(
        &generated.network,
        &generated.material,
        &Templates::built_in(),
        Masking::ForDisplay,
    );
    let scopes =
        builder.par_map_scopes(&generated.artifacts, &generated.package_ids, |scope| scope);

    let mut variables = json!({});
    for scope in &scopes {
        let same_name_count = scopes
            .iter()
            .filter(|candidate| candidate.kind == scope.kind && candidate.name == scope.name)
            .count();
        let unique_name = if same_name_count > 1 {
            format!("{}/{}", scope.namespace, scope.name)
        } else {
            scope.name.clone()
        };
        variables[scope.kind.folder()][unique_name] = json!(scope.variables);
    }
    Ok(variables)
}

fn network_overview(network: &Network) -> String {
    let mut text = String::new();
    let addressing = match network.addressing {
        Addressing::Service => "by Service name",
        Addressing::Domain => "by the hosts in your files",
    };
    let tls = match network.tls {
        Tls::On => "",
        Tls::Off => " without TLS",
    };
    let _ = writeln!(
        text,
        "network {}: Fabric {}{tls}, nodes connect {addressing}",
        network.name, network.fabric_version
    );

    for namespace in &network.namespaces {
        let _ = writeln!(text, "{}", namespace_line(namespace, network));
    }
    for org in &network.orgs {
        write_org(&mut text, org, network);
    }

    if let Some(kafka) = &network.kafka {
        let _ = writeln!(text, "{}", kafka_line(kafka));
    }
    for channel in &network.channels {
        let _ = writeln!(text, "{}", channel_line(channel, network));
    }
    text
}

fn write_org(text: &mut String, org: &Org, network: &Network) {
    let _ = writeln!(text, "{}", org_line(org));
    for node in org.all_nodes() {
        let _ = writeln!(text, "  {}", node_line(node, network));
    }
    for service in org.services() {
        let exposure = match service.role {
            Role::Peer => exposure_text(org.exposure.as_ref(), network),
            Role::Orderer => String::new(),
        };
        let nodes = match org.second_service {
            Some(_) => format!("its {}s", service.role.as_str()),
            None => "all of them".to_owned(),
        };
        let _ = writeln!(
            text,
            "  {}  the Service for {nodes}{exposure}",
            service.name
        );
    }
    if let Some(cli) = &org.cli {
        let _ = writeln!(text, "  {}  CLI pod of the administrator", cli.name);
    }
    if let Some(ca) = &org.fabric_ca {
        let exposure = exposure_text(ca.exposure.as_ref(), network);
        let _ = writeln!(text, "  {}  Fabric CA, {}{exposure}", ca.name, ca.address);
    }
}

fn channel_line(channel: &Channel, network: &Network) -> String {
    const MAX_LISTED_ORGS: usize = 5;

    let member_names: Vec<&str> = channel
        .members
        .iter()
        .map(|id| network.org(*id).name.as_str())
        .collect();
    let members = if member_names.is_empty() {
        "no local org".to_owned()
    } else {
        member_names.join(", ")
    };

    let belongs_to_other_companies = channel.followed.is_some();
    if belongs_to_other_companies {
        let external_orgs = list_at_most(MAX_LISTED_ORGS, channel.external_msp_ids().iter());
        return format!(
            "channel {} (follows {external_orgs}): peers of {members}",
            channel.name
        );
    }

    let ordering = match channel.config.consensus() {
        Some(Consensus::Raft { consenters, .. }) => count(consenters.len(), "consenter"),
        Some(Consensus::Bft { consenters, .. }) => count(consenters.len(), "consenter"),
        Some(Consensus::Kafka { .. }) => "ordered by Kafka".to_owned(),
        Some(Consensus::Solo) => "ordered by Solo".to_owned(),
        None => "ordered like the system channel".to_owned(),
    };
    let description = match channel.created_by {
        CreatedBy::SystemBlock => format!("system channel, {ordering}"),
        CreatedBy::Block => format!("peers of {members}, {ordering}"),
        CreatedBy::Transaction => format!("peers of {members}, created by a transaction"),
    };
    format!(
        "channel {} (profile {}): {description}",
        channel.name, channel.profile
    )
}

/// The line of the overview for a namespace. It includes how many orderers can be evicted, because
/// all namespaces share one budget.
fn namespace_line(namespace: &Namespace, network: &Network) -> String {
    let orgs: Vec<&str> = network
        .orgs
        .iter()
        .filter(|org| org.namespace == namespace.name)
        .map(|org| org.name.as_str())
        .collect();
    let occupants = match orgs.as_slice() {
        [] if !namespace.external_services.is_empty() => "external nodes".to_owned(),
        [] if namespace.has_only_chaincode_jobs() => "chaincodes".to_owned(),
        // The only other namespace without an org is Kafka's.
        [] => "Kafka".to_owned(),
        orgs => orgs.join(", "),
    };

    let mut eviction_clause = String::new();
    if let Some(budget) = &namespace.orderers_budget {
        let max_unavailable = budget.max_unavailable;
        let orderer_count = network
            .nodes()
            .filter(|node| node.role == Role::Orderer && node.namespace == namespace.name)
            .count();
        eviction_clause =
            format!(", {max_unavailable} of {orderer_count} orderers can be evicted at once");
    }

    let level = namespace.pod_security.as_str();
    let security = if namespace.create {
        format!("Pod Security {level}")
    } else {
        format!("not created by fabkube, needs Pod Security {level}")
    };
    format!(
        "namespace {} for {occupants} ({security}{eviction_clause})",
        namespace.name
    )
}

/// The line of the overview for Kafka. It shows the brokers by the names that the channels use.
fn kafka_line(kafka: &Kafka) -> String {
    let Kafka {
        pods: brokers,
        shared_service: service,
        port,
        domain,
        replication_factor,
        zookeeper,
        ..
    } = kafka;
    let address = match service {
        Some(service) => format!("{service}:{port}"),
        None => format!("{}-0.{domain}:{port}", brokers.name),
    };
    let broker_count = brokers.replicas;
    let zookeeper_count = zookeeper.pods.replicas;
    format!(
        "kafka {} in {}: {broker_count} brokers at {address}, {replication_factor} replicas, \
         {zookeeper_count} ZooKeeper servers",
        brokers.name, brokers.namespace
    )
}

fn org_line(org: &Org) -> String {
    let kind = match (org.is_ordering_org(), org.is_peer_org()) {
        (true, true) => "peer and ordering org",
        (true, false) => "ordering org",
        (false, _) => "peer org",
    };
    format!("{kind} {} ({}, {})", org.name, org.msp_id, org.domain)
}

/// The line of the overview for a node. It lists all ports of the Service, because one can differ
/// from the default to make room for a port that the user set.
fn node_line(node: &Node, network: &Network) -> String {
    // Hide node ports that `render` has not saved yet, because it may choose other numbers.
    let is_provisional_node_port = |number| {
        let Some(exposure) = &node.exposure else {
            return false;
        };
        exposure.ports.iter().any(|exposed_port| {
            exposed_port.node_port == Some(number)
                && network.has_unsaved_node_port(exposure, exposed_port)
        })
    };
    let ports: Vec<_> = node
        .service_ports
        .iter()
        .filter(|service_port| !is_provisional_node_port(service_port.port))
        .map(|service_port| format!("{} {}", service_port.target.as_str(), service_port.port))
        .collect();

    let exposure_suffix = exposure_text(node.exposure.as_ref(), network);
    format!(
        "{}  {}  {}  [{}]{exposure_suffix}",
        node.name,
        node.common_name,
        node.address,
        ports.join(", ")
    )
}

const UNALLOCATED_PORT_NOTE: &str = "node port allocated by `render`";

/// The end of a line that says how a node is exposed; empty if it is not. A node port that `render`
/// has not allocated yet is not shown, because another node may get it.
fn exposure_text(exposure: Option<&Exposure>, network: &Network) -> String {
    let Some(exposure) = exposure else {
        return String::new();
    };
    let expose_type = match exposure.exposed_by {
        ExposedBy::NodePort { .. } => "nodePort",
        ExposedBy::LoadBalancer { .. } => "loadBalancer",
        ExposedBy::Ingress { .. } => "ingress",
        ExposedBy::TlsRoute { .. } => "tlsRoute",
    };

    let ports = exposure.ports.iter().map(|exposed_port| {
        let listener = exposed_port.listener.as_str();
        let address = exposure.address(exposed_port.listener);
        // Hide a node port that `render` has not saved yet, because it may choose another number.
        if network.has_unsaved_node_port(exposure, exposed_port) {
            let address_has_node_port = exposed_port.node_port == Some(exposed_port.port);
            match address {
                Some(HostPort { host, .. }) if address_has_node_port => {
                    format!("{listener} {host}, {UNALLOCATED_PORT_NOTE}")
                }
                Some(address) => format!("{listener} {address}, {UNALLOCATED_PORT_NOTE}"),
                None => format!("{listener}, {UNALLOCATED_PORT_NOTE}"),
            }
        } else {
            match address {
                Some(address) => format!("{listener} {address}"),
                None => format!("{listener} port {}", exposed_port.port),
            }
        }
    });
    format!(
        "  exposed by {expose_type} [{}]",
        ports.collect::<Vec<_>>().join(", ")
    )
}
