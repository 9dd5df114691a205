//! Valid networks with unusual names, addresses and settings. They are rendered, but never run.

use crate::support::indented;
use fastrand::Rng;
use indoc::{formatdoc, indoc};
use std::fmt::Write as _;

/// A generated network.
pub struct Generated {
    pub crypto_config: String,
    pub configtx: String,
    pub network: Option<String>,
    pub values: String,
    /// Addresses of hosts outside the cluster.
    pub external: Vec<String>,
    /// Secrets that the user provides.
    pub brought: Vec<&'static str>,
}

struct Org {
    ordering: bool,
    name: String,
    domain: String,
    msp_id: String,
    nodes: Vec<Node>,
}

struct Node {
    hostname: String,
    common_name: String,
    /// The names that configtx.yaml can use for the node.
    names: Vec<String>,
}

const ORG_NAMES: &[&str] = &["Org", "acme", "Big Bank", "Trade_Fin", "o-r-g"];
const HOSTNAMES: &[&str] = &["peer", "Node", "n-o", "a_b", "x"];
const PORTS: &[u16] = &[
    7050, 7051, 7052, 7053, 7054, 8051, 9443, 9444, 443, 1, 65535,
];

/// Generates the network for a seed.
pub fn network(seed: u64) -> Generated {
    let rng = &mut Rng::with_seed(seed);
    let mut orgs: Vec<Org> = Vec::new();
    for ordering in [true, false] {
        for _ in 0..=rng.usize(..if ordering { 2 } else { 4 }) {
            let org = org(orgs.len(), ordering, rng);
            orgs.push(org);
        }
    }
    let by_name = rng.bool();
    let mut generated = Generated {
        crypto_config: crypto_config(&orgs, rng),
        configtx: String::new(),
        network: by_name.then(|| {
            indoc! {"
                network:
                  channels:
                    - {name: trade, profile: The_Profile}
                    - {name: other.channel-2, profile: The_Profile}
            "}
            .to_owned()
        }),
        values: values(&orgs, rng),
        external: Vec::new(),
        brought: vec!["registry", "prometheus-client", "outer-couchdb"],
    };
    configtx(&orgs, &mut generated, rng);
    generated
}

fn org(index: usize, ordering: bool, rng: &mut Rng) -> Org {
    let name = format!("{}{index}", rng.choice(ORG_NAMES).unwrap());
    let domain = format!(
        "{}{index}.example.{}",
        if ordering { "ord" } else { "org" },
        rng.choice(["com", "co.uk", "test"]).unwrap()
    );
    let nodes = (0..=rng.usize(..4)).map(|i| {
        let hostname = format!("{}{i}", rng.choice(HOSTNAMES).unwrap());
        let common_name = if rng.usize(..4) == 0 {
            format!("{}-of.{domain}", hostname.to_lowercase())
        } else {
            format!("{hostname}.{domain}")
        };
        let mut names = vec![common_name.clone(), format!("alias{i}.{domain}")];
        names.push(format!(
            "hlf-{}--{name}--{hostname}",
            if ordering { "orderer" } else { "peer" }
        ));
        Node {
            hostname,
            common_name,
            names,
        }
    });
    Org {
        ordering,
        domain: domain.clone(),
        msp_id: format!("MSP-{index}"),
        nodes: nodes.collect(),
        name,
    }
}

fn crypto_config(orgs: &[Org], rng: &mut Rng) -> String {
    let mut text = String::new();
    for ordering in [true, false] {
        let _ = writeln!(
            text,
            "{}:",
            if ordering { "OrdererOrgs" } else { "PeerOrgs" }
        );
        for org in orgs.iter().filter(|org| org.ordering == ordering) {
            let _ = writeln!(
                text,
                "  - Name: {}\n    Domain: {}\n    EnableNodeOUs: {}",
                org.name,
                org.domain,
                rng.usize(..4) != 0
            );
            let _ = writeln!(text, "    Users: {{Count: {}}}\n    Specs:", rng.usize(..3));
            for (
                i,
                Node {
                    hostname,
                    common_name,
                    names: _,
                },
            ) in org.nodes.iter().enumerate()
            {
                let _ = writeln!(
                    text,
                    "      - Hostname: {hostname}\n        CommonName: {common_name}"
                );
                let _ = writeln!(
                    text,
                    "        SANS: [\"alias{i}.{{{{.Domain}}}}\", 10.0.0.{i}]"
                );
            }
        }
    }
    text
}

fn values(orgs: &[Org], rng: &mut Rng) -> String {
    let addressing = rng.choice(["service", "service", "domain"]).unwrap();
    let mut text = format!("addressing: {addressing}\n");
    let has_one_namespace = rng.bool();
    if has_one_namespace {
        text.push_str(
            "namespaces: {name: some-namespace, create: true}\nclusterDomain: k8s.example\n",
        );
    } else if rng.bool() {
        // Some orgs share a namespace; the others each get one named after them.
        let mut entries = Vec::new();
        for org in orgs {
            let key = if rng.bool() { &org.name } else { &org.domain };
            entries.extend(
                rng.bool()
                    .then(|| format!("{key}: {}", rng.choice(["1st", "second"]).unwrap())),
            );
        }
        let _ = writeln!(
            text,
            "namespaces: {{create: true, mode: per-org, of: {{{}}}}}",
            entries.join(", ")
        );
    }
    let renamed = (rng.usize(..3) == 0).then(|| rng.usize(..orgs.len()));
    let database = rng
        .choice(["couchdb", "couchdb", "leveldb", "external"])
        .unwrap();
    text.push_str("orgs:\n");
    for (i, org) in orgs.iter().enumerate() {
        let name = if renamed == Some(i) {
            "name: renamed, "
        } else {
            ""
        };
        let node_entry = |node: &Node| {
            format!(
                "{}: {{couchdb: {{external: {{address: 'outer-{i}-{}:5984'}}}}}}",
                node.hostname, node.hostname
            )
        };
        // An external CouchDB for each peer.
        let external = database == "external" && !org.ordering;
        let nodes: Vec<String> = if external {
            org.nodes.iter().map(node_entry).collect()
        } else {
            Vec::new()
        };
        let _ = writeln!(
            text,
            "  {}: {{{name}nodes: {{{}}}}}",
            org.domain,
            nodes.join(", ")
        );
    }
    text.push_str(&nodes(database, rng));
    for feature in ["ca", "cli", "connectionProfile", "networkPolicies"] {
        let _ = writeln!(text, "{feature}: {{enabled: {}}}", rng.bool());
    }
    text.push_str(&monitoring(rng));
    text
}

/// The values for `defaults`, `peer`, `orderer` and `gateway`.
fn nodes(database: &str, rng: &mut Rng) -> String {
    let mut text = String::new();
    if database == "external" {
        text.push_str("couchdb: {external: {existingSecret: outer-couchdb}}\n");
    }
    let database = format!("stateDatabase: {database}, ");
    for (component, more) in [
        ("peer", database.as_str()),
        ("orderer", ""),
        ("gateway", ""),
    ] {
        let affinity = if component == "gateway" && rng.bool() {
            "sessionAffinity: ClientIP, "
        } else {
            ""
        };
        let limits = if component != "gateway" && rng.bool() {
            "resources: {limits: {memory: 4Gi}}, logFormat: json, "
        } else {
            ""
        };
        let kind = rng
            .choice([
                "none",
                "none",
                "nodePort",
                "loadBalancer",
                "ingress",
                "tlsRoute",
            ])
            .unwrap();
        let expose =
            format!("expose: {{type: {kind}, domain: out.example, gateway: {{name: edge}}}}");
        let _ = writeln!(text, "{component}: {{{more}{affinity}{limits}{expose}}}");
    }
    if rng.bool() {
        let apart = rng.choice(["soft", "hard", "none"]).unwrap();
        text += &formatdoc! {"
            defaults:
              podAntiAffinity: {apart}
              priorityClassName: high
              nodeSelector: {{disk: ssd}}
              tolerations: [{{key: fabric, operator: Exists}}]
              podLabels: {{team: trade}}
        "};
        text.push_str(&indented(
            2,
            indoc! {"
                topologySpreadConstraints:
                  - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}
            "},
        ));
        text.push_str("  hostAliases: [{ip: 203.0.113.7, hostnames: [far.away.example]}]\n");
    }
    if rng.bool() {
        text.push_str("image: {registry: mirror.example, pullSecrets: [registry]}\n");
    }
    if rng.usize(..4) == 0 {
        let runtime = rng
            .choice([
                "dind",
                "dind, dind: {servers: org, storage: {size: 5Gi}}",
                "docker-socket",
                "k8s",
            ])
            .unwrap();
        let _ = writeln!(text, "chaincode: {{runtime: {runtime}}}");
    }
    text
}

/// The values for monitoring and the operations endpoint.
fn monitoring(rng: &mut Rng) -> String {
    let mut text = String::from("monitoring:\n");
    for feature in ["serviceMonitor", "prometheusRule", "dashboard"] {
        let _ = writeln!(text, "  {feature}: {{enabled: {}}}", rng.bool());
    }
    let client = if rng.bool() { "prometheus-client" } else { "" };
    let _ = writeln!(
        text,
        "operations: {{tls: {{enabled: {}, clientSecret: '{client}'}}}}",
        rng.bool()
    );
    text
}

fn policies(text: &mut String, indent: &str, more: &[&str]) {
    for name in ["Admins", "Readers", "Writers"].iter().chain(more) {
        *text += &format!("{indent}  {name}: {{Type: ImplicitMeta, Rule: \"ANY Admins\"}}\n");
    }
}

/// Writes the consenters. Returns an endpoint for each, with the index of its organization.
fn consenters(text: &mut String, orgs: &[Org], rng: &mut Rng) -> Vec<(usize, String)> {
    // A network first run on a single machine, with one port per node.
    let loopback = rng.usize(..3) == 0;
    let mut endpoints: Vec<(usize, String)> = Vec::new();
    for (i, org) in orgs.iter().enumerate().filter(|(_, org)| org.ordering) {
        for (j, node) in org.nodes.iter().enumerate() {
            let host = match rng.usize(..4) {
                _ if loopback => "127.0.0.1".to_owned(),
                // A host that can only be matched to its node by the certificate path.
                0 => format!("raft-{i}-{j}.dns.example"),
                _ => node.names[rng.usize(..node.names.len())].clone(),
            };
            let port = if loopback {
                7050 + 1000 * i + 10 * j
            } else {
                usize::from(PORTS[rng.usize(..PORTS.len())])
            };
            let certificate = format!(
                "x/ordererOrganizations/{}/orderers/{}/tls/server.crt",
                org.domain, node.common_name
            );
            let _ = writeln!(text, "          - Host: {host}\n            Port: {port}");
            let _ = writeln!(
                text,
                "            ClientTLSCert: {certificate}\n            \
                 ServerTLSCert: ../{certificate}"
            );
            let name = if loopback || rng.bool() {
                host
            } else {
                node.names[rng.usize(..node.names.len())].clone()
            };
            let port = if loopback || rng.bool() {
                port
            } else {
                usize::from(PORTS[rng.usize(..PORTS.len())])
            };
            endpoints.push((i, format!("{name}:{port}")));
        }
    }
    endpoints
}

fn configtx(orgs: &[Org], generated: &mut Generated, rng: &mut Rng) {
    let capabilities = "{V2_0: true}";
    let mut text = String::from("Profiles:\n  The_Profile:\n    Policies:\n");
    policies(&mut text, "    ", &[]);
    text += &format!("    Capabilities: {capabilities}\n");
    text += "    Orderer:\n      OrdererType: etcdraft\n      Policies:\n";
    policies(&mut text, "      ", &["BlockValidation"]);
    text += &format!("      Capabilities: {capabilities}\n      EtcdRaft:\n        Consenters:\n");
    let mut endpoints = consenters(&mut text, orgs, rng);
    if rng.usize(..4) == 0 {
        let external = format!("orderer.elsewhere.net:{}", PORTS[rng.usize(..PORTS.len())]);
        endpoints.push((0, external.clone()));
        generated.external.push(external);
    }
    for ordering in [true, false] {
        if !ordering {
            let _ = writeln!(text, "    Application:\n      Policies:");
            policies(&mut text, "      ", &["Endorsement"]);
            let _ = writeln!(text, "      Capabilities: {capabilities}");
        }
        text.push_str("      Organizations:\n");
        for (i, org) in orgs
            .iter()
            .enumerate()
            .filter(|(_, org)| org.ordering == ordering)
        {
            let section = if ordering { "orderer" } else { "peer" };
            let _ = writeln!(
                text,
                "        - Name: {}\n          ID: {}",
                org.msp_id, org.msp_id
            );
            let _ = writeln!(
                text,
                "          MSPDir: any/where/{section}Organizations/{}/msp\n          Policies:",
                org.domain
            );
            for name in ["Admins", "Readers", "Writers", "Endorsement"] {
                let _ = writeln!(
                    text,
                    "            {name}: {{Type: Signature, Rule: \"OR('{}.member')\"}}",
                    org.msp_id
                );
            }
            if ordering {
                let org_endpoints: Vec<&str> = endpoints
                    .iter()
                    .filter(|(of, _)| *of == i)
                    .map(|(_, address)| address.as_str())
                    .collect();
                let _ = writeln!(
                    text,
                    "          OrdererEndpoints: [{}]",
                    org_endpoints.join(", ")
                );
            } else if rng.usize(..3) != 0 {
                let node = &org.nodes[rng.usize(..org.nodes.len())];
                let host = if rng.usize(..5) == 0 {
                    "localhost"
                } else {
                    &node.names[rng.usize(..node.names.len())]
                };
                let port = PORTS[rng.usize(..PORTS.len())];
                let _ = writeln!(
                    text,
                    "          AnchorPeers: [{{Host: \"{host}\", Port: {port}}}]"
                );
            }
        }
    }
    generated.configtx = text;
}
