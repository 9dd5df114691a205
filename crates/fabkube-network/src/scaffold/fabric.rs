//! crypto-config.yaml and configtx.yaml of a new project.

use super::{Choices, ConsensusChoice, NewChannel};
use crate::{Org, OrgKind};
use std::fmt::Write;

const COMMON_POLICIES: &str = "    Readers: {Type: ImplicitMeta, Rule: \"ANY Readers\"}
    Writers: {Type: ImplicitMeta, Rule: \"ANY Writers\"}
    Admins: {Type: ImplicitMeta, Rule: \"MAJORITY Admins\"}
";

/// The text of the new project's crypto-config.yaml.
pub(super) fn crypto_config_yaml(choices: &Choices) -> String {
    let Choices {
        orgs,
        peers_per_org,
        orderer_count,
        domain,
        ..
    } = choices;

    let mut text =
        "# The organizations and their nodes, in the format of Fabric's cryptogen.\n".to_owned();
    if *orderer_count > 0 {
        let _ = write!(
            text,
            "OrdererOrgs:
  - Name: Orderer
    Domain: {domain}
    EnableNodeOUs: true
    Specs:
"
        );
        for i in 0..*orderer_count {
            let _ = writeln!(text, "      - Hostname: orderer{i}");
        }
        text.push('\n');
    }

    text.push_str("PeerOrgs:\n");
    for org in orgs {
        let _ = write!(
            text,
            "  - Name: {org}
    Domain: {}
    EnableNodeOUs: true
    Template: {{Count: {peers_per_org}}} # peer0, peer1, …
    Users: {{Count: 1}} # User1; the administrator is created too
",
            org_domain(org, domain)
        );
    }
    text
}

fn org_domain(org: &str, domain: &str) -> String {
    format!("{}.{domain}", org.to_ascii_lowercase())
}

/// An organization as configtx.yaml needs it.
#[derive(Clone, Debug)]
pub(super) struct ConfigTxOrg {
    pub(super) kind: OrgKind,
    /// The organization's name, as `--channel` of `fabkube init` refers to it.
    pub(super) name: String,
    /// Its anchor in YAML.
    yaml_anchor: String,
    msp_id: String,
    /// Its folder in `crypto-config`.
    dir: String,
    /// Whether its certificates have roles, such as `peer`.
    has_node_ou_roles: bool,
    /// The common names of its nodes.
    pub(super) node_hosts: Vec<String>,
}

impl From<&Org> for ConfigTxOrg {
    fn from(org: &Org) -> Self {
        Self {
            kind: org.kind,
            name: org.short_name.clone(),
            yaml_anchor: org.name.clone(),
            // The MSP ID was derived from the org's name, so drop the characters that an ID
            // cannot have.
            msp_id: org
                .msp_id
                .chars()
                .filter(|&c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-'))
                .collect(),
            dir: fabkube_fs::to_slash_path(&org.dir()),
            has_node_ou_roles: org.node_ous.has_roles(org.kind),
            node_hosts: org
                .all_nodes()
                .iter()
                .map(|node| node.common_name.clone())
                .collect(),
        }
    }
}

/// The organizations of [`crypto_config_yaml`].
pub(super) fn configtx_orgs(choices: &Choices) -> Vec<ConfigTxOrg> {
    let new_org = |kind: OrgKind, name: &str, domain: &str| {
        let (host_prefix, node_count) = match kind {
            OrgKind::Orderer => ("orderer", choices.orderer_count),
            OrgKind::Peer => ("peer", choices.peers_per_org),
        };
        ConfigTxOrg {
            kind,
            name: name.to_owned(),
            yaml_anchor: name.to_owned(),
            msp_id: format!("{name}MSP"),
            dir: fabkube_fs::to_slash_path(&kind.dir(domain)),
            has_node_ou_roles: true,
            node_hosts: (0..node_count)
                .map(|i| format!("{host_prefix}{i}.{domain}"))
                .collect(),
        }
    };

    let mut orgs = Vec::new();
    if choices.orderer_count > 0 {
        orgs.push(new_org(OrgKind::Orderer, "Orderer", &choices.domain));
    }
    for org_name in &choices.orgs {
        orgs.push(new_org(
            OrgKind::Peer,
            org_name,
            &org_domain(org_name, &choices.domain),
        ));
    }
    orgs
}

/// Gives an orderer org another MSP ID if a peer org has the same one. The two can have the same
/// `Name`, but not the same MSP ID.
pub(super) fn disambiguate_msp_ids(members: &mut [ConfigTxOrg]) {
    let (orderer_orgs, peer_orgs): (Vec<_>, Vec<_>) = members
        .iter_mut()
        .partition(|org| org.kind == OrgKind::Orderer);
    for org in orderer_orgs {
        if peer_orgs
            .iter()
            .any(|peer_org| peer_org.msp_id == org.msp_id)
        {
            org.msp_id = format!("{}OrdererMSP", org.msp_id.trim_end_matches("MSP"));
        }
    }
}

/// The text of the new project's configtx.yaml.
pub(super) fn configtx_yaml(choices: &Choices, members: &[ConfigTxOrg]) -> String {
    let (orderer_orgs, peer_orgs): (Vec<_>, Vec<_>) =
        members.iter().partition(|org| org.kind == OrgKind::Orderer);
    let mut org_entries = Vec::new();
    for org in members {
        // A peer org without channels will join another company's channel. It sends its definition
        // before its peers' ports are known, so leave out its anchor peers; `apply` adds them.
        let lists_hosts = org.kind == OrgKind::Orderer || !choices.channels.is_empty();
        let hosts: &[String] = if lists_hosts { &org.node_hosts } else { &[] };
        org_entries.push(organization_entry(org, hosts));
    }

    let organizations = org_entries.join("\n");
    if choices.channels.is_empty() {
        return format!(
            "# Your organization, as the channels that you join should have it.
Organizations:
{organizations}"
        );
    }

    let mut text = format!(
        "# The channels and their rules, in the format of Fabric's configtxgen.
Organizations:
{organizations}"
    );
    text += &defaults_yaml(choices.consensus, &orderer_orgs);
    let orderer_section = format!(
        "    Orderer:\n      <<: *OrdererDefaults\n      Organizations: [{}]\n",
        yaml_aliases(&orderer_orgs)
    );
    // With Kafka, a channel is created through the system channel, and inherits its orderers.
    let ordering_lines = if choices.consensus == ConsensusChoice::Kafka {
        text += &format!(
            "  OrdererGenesis:
    <<: *ChannelDefaults
{orderer_section}    Consortiums:
      Members:
        Organizations: [{}]
",
            yaml_aliases(&peer_orgs)
        );
        "    Consortium: Members\n"
    } else {
        &orderer_section
    };
    for channel in &choices.channels {
        text += &profile_yaml(channel, ordering_lines, &peer_orgs);
    }
    text
}

/// The sections that all profiles share, and the heading of the profiles.
fn defaults_yaml(consensus: ConsensusChoice, orderer_orgs: &[&ConfigTxOrg]) -> String {
    let consensus_lines = consensus_yaml(consensus, orderer_orgs);
    let channel_capability = match consensus {
        ConsensusChoice::Raft | ConsensusChoice::Kafka => "V2_0",
        ConsensusChoice::Bft => "V3_0",
    };
    let batch_timeout_comment = match consensus {
        ConsensusChoice::Raft | ConsensusChoice::Kafka => {
            "Orderers create a block after this time, or earlier if it is full. `fabkube explain \
             monitoring` helps to choose it."
        }
        ConsensusChoice::Bft => {
            "BFT ignores this time, and waits for `RequestBatchMaxInterval` of `SmartBFT` instead."
        }
    };
    format!(
        "
Application: &ApplicationDefaults
  Policies:
{COMMON_POLICIES}    # Most organizations must approve a chaincode before it can be used, and endorse its \
         transactions.
    LifecycleEndorsement: {{Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}}
    Endorsement: {{Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}}
  Capabilities: {{V2_5: true}}

Orderer: &OrdererDefaults
{consensus_lines}  # {batch_timeout_comment}
  BatchTimeout: 300ms
  BatchSize:
    MaxMessageCount: 500
    AbsoluteMaxBytes: 10 MB
    PreferredMaxBytes: 2 MB
  Policies:
{COMMON_POLICIES}    BlockValidation: {{Type: ImplicitMeta, Rule: \"ANY Writers\"}}
  Capabilities: {{V2_0: true}}

Channel: &ChannelDefaults
  Policies:
{COMMON_POLICIES}  Capabilities: {{{channel_capability}: true}}

# One profile for each channel.
Profiles:
"
    )
}

fn profile_yaml(channel: &NewChannel, ordering_lines: &str, peer_orgs: &[&ConfigTxOrg]) -> String {
    let find_peer_org = |org_name: &String| {
        peer_orgs
            .iter()
            .copied()
            .find(|org| org.name.eq_ignore_ascii_case(org_name))
    };
    let includes_all_orgs = channel.orgs.is_empty();
    let channel_orgs: Vec<&ConfigTxOrg> = if includes_all_orgs {
        peer_orgs.to_vec()
    } else {
        channel.orgs.iter().filter_map(find_peer_org).collect()
    };

    let name = &channel.name;
    format!(
        "  {name}:
    <<: *ChannelDefaults
{ordering_lines}    Application:
      <<: *ApplicationDefaults
      Organizations: [{}]
",
        yaml_aliases(&channel_orgs)
    )
}

fn yaml_aliases(members: &[&ConfigTxOrg]) -> String {
    let aliases: Vec<_> = members
        .iter()
        .map(|org| format!("*{}", org.yaml_anchor))
        .collect();
    aliases.join(", ")
}

/// An entry of `Organizations`.
fn organization_entry(org: &ConfigTxOrg, hosts: &[String]) -> String {
    let ConfigTxOrg {
        yaml_anchor,
        msp_id,
        dir,
        ..
    } = org;
    let policy_line = |name: &str, roles: &[&str]| {
        let principals: Vec<_> = roles
            .iter()
            .map(|role| format!("'{msp_id}.{role}'"))
            .collect();
        format!(
            "      {name}: {{Type: Signature, Rule: \"OR({})\"}}\n",
            principals.join(", ")
        )
    };

    let mut text = format!(
        "  - &{yaml_anchor}
    Name: {msp_id}
    ID: {msp_id}
    MSPDir: crypto-config/{dir}/msp
    Policies:
"
    );

    if org.kind == OrgKind::Peer && org.has_node_ou_roles {
        text += &policy_line("Readers", &["admin", "peer", "client"]);
        text += &policy_line("Writers", &["admin", "client"]);
    } else {
        text += &policy_line("Readers", &["member"]);
        text += &policy_line("Writers", &["member"]);
    }
    text += &policy_line("Admins", &["admin"]);

    if org.kind == OrgKind::Orderer {
        text += "    OrdererEndpoints:\n";
        for host in hosts {
            let _ = writeln!(text, "      - {host}:7050");
        }
        return text;
    }

    if org.has_node_ou_roles {
        text += &policy_line("Endorsement", &["peer"]);
    } else {
        text +=
            "      # With `member`, clients can endorse too. `peer` needs `EnableNodeOUs: true`.\n";
        text += &policy_line("Endorsement", &["member"]);
    }
    if let Some(anchor_peer) = hosts.first() {
        let _ = write!(
            text,
            "    # Peers of other organizations first connect to this peer.
    AnchorPeers:
      - {{Host: {anchor_peer}, Port: 7051}}
"
        );
    }
    text
}

/// The lines of configtx.yaml with the `OrdererType` and the consenters.
fn consensus_yaml(consensus: ConsensusChoice, orderer_orgs: &[&ConfigTxOrg]) -> String {
    let mut text = match consensus {
        ConsensusChoice::Raft => "  OrdererType: etcdraft\n  EtcdRaft:\n    Consenters:\n",
        ConsensusChoice::Kafka => "  OrdererType: kafka\n  Kafka: {Brokers: [\"kafka:9092\"]} # fabkube runs these brokers\n",
        ConsensusChoice::Bft => "  OrdererType: BFT\n  ConsenterMapping:\n",
    }
    .to_owned();

    let orderers = orderer_orgs
        .iter()
        .flat_map(|org| org.node_hosts.iter().map(move |host| (org, host)));
    for (consenter_id, (org, host)) in (1..).zip(orderers) {
        let orderer_dir = format!("crypto-config/{}/orderers/{host}", org.dir);
        let tls_cert = format!("{orderer_dir}/tls/server.crt");
        let _ = match consensus {
            ConsensusChoice::Raft => write!(
                text,
                "      - Host: {host}
        Port: 7050
        ClientTLSCert: {tls_cert}
        ServerTLSCert: {tls_cert}
"
            ),
            ConsensusChoice::Kafka => Ok(()),
            ConsensusChoice::Bft => write!(
                text,
                "    - ID: {consenter_id}
      Host: {host}
      Port: 7050
      MSPID: {}
      Identity: {orderer_dir}/msp/signcerts/{host}-cert.pem
      ClientTLSCert: {tls_cert}
      ServerTLSCert: {tls_cert}
",
                org.msp_id
            ),
        };
    }
    text
}
