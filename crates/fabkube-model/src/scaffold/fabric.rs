//! crypto-config.yaml and configtx.yaml of a new project.

use super::{Channel, Choices, Consensus};
use std::fmt::Write;

const POLICIES: &str = "    Readers: {Type: ImplicitMeta, Rule: \"ANY Readers\"}
    Writers: {Type: ImplicitMeta, Rule: \"ANY Writers\"}
    Admins: {Type: ImplicitMeta, Rule: \"MAJORITY Admins\"}
";

pub(super) fn crypto_config(choices: &Choices) -> String {
    let Choices {
        orgs,
        peers,
        orderers,
        domain,
        ..
    } = choices;
    let mut text =
        "# The organizations and their nodes, in the format of Fabric's cryptogen.\n".to_owned();
    if *orderers > 0 {
        let _ = write!(
            text,
            "OrdererOrgs:
  - Name: Orderer
    Domain: {domain}
    EnableNodeOUs: true
    Specs:
"
        );
        for i in 0..*orderers {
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
    Template: {{Count: {peers}}} # peer0, peer1, …
    Users: {{Count: 1}} # User1; the administrator is created too
",
            of_org(org, domain)
        );
    }
    text
}

fn of_org(org: &str, domain: &str) -> String {
    format!("{}.{domain}", org.to_ascii_lowercase())
}

pub(super) fn configtx(choices: &Choices) -> String {
    let Choices {
        orgs,
        orderers,
        domain,
        channels,
        ..
    } = choices;
    if channels.is_empty() {
        return format!(
            "# Your organization. Once the channel's members have added it to their configtx.yaml, use their file instead.
Organizations:{}",
            peer_orgs(choices)
        );
    }
    let mut text = format!(
        "# The channels and their rules, in the format of Fabric's configtxgen.
Organizations:
  - &Orderer
    Name: OrdererMSP
    ID: OrdererMSP
    MSPDir: crypto-config/ordererOrganizations/{domain}/msp
    Policies:
      Readers: {{Type: Signature, Rule: \"OR('OrdererMSP.member')\"}}
      Writers: {{Type: Signature, Rule: \"OR('OrdererMSP.member')\"}}
      Admins: {{Type: Signature, Rule: \"OR('OrdererMSP.admin')\"}}
    OrdererEndpoints:
"
    );
    for i in 0..*orderers {
        let _ = writeln!(text, "      - orderer{i}.{domain}:7050");
    }
    text += &peer_orgs(choices);
    let _ = write!(
        text,
        "
Application: &ApplicationDefaults
  Policies:
{POLICIES}    # Most organizations must approve a chaincode before it can be used, and endorse its \
         transactions.
    LifecycleEndorsement: {{Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}}
    Endorsement: {{Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}}
  Capabilities: {{V2_5: true}}

Orderer: &OrdererDefaults
{}  # Raft creates a block after this time, or earlier if it is full. `fabkube explain monitoring` helps to choose it.
  BatchTimeout: 300ms
  BatchSize:
    MaxMessageCount: 500
    AbsoluteMaxBytes: 10 MB
    PreferredMaxBytes: 2 MB
  Policies:
{POLICIES}    BlockValidation: {{Type: ImplicitMeta, Rule: \"ANY Writers\"}}
  Capabilities: {{V2_0: true}}

Channel: &ChannelDefaults
  Policies:
{POLICIES}  Capabilities: {{{}: true}}

# One profile for each channel.
Profiles:
",
        consenters(choices),
        match choices.consensus {
            Consensus::Raft => "V2_0",
            Consensus::Bft => "V3_0",
        }
    );
    for Channel { name, orgs: of } in channels {
        let members = if of.is_empty() { orgs } else { of };
        let members: Vec<String> = members.iter().map(|org| format!("*{org}")).collect();
        let _ = write!(
            text,
            "  {name}:
    <<: *ChannelDefaults
    Orderer:
      <<: *OrdererDefaults
      Organizations: [*Orderer]
    Application:
      <<: *ApplicationDefaults
      Organizations: [{}]
",
            members.join(", ")
        );
    }
    text
}

/// Entries for `Organizations`, each after an empty line.
fn peer_orgs(choices: &Choices) -> String {
    let Choices { orgs, domain, .. } = choices;
    let mut text = String::new();
    for org in orgs {
        let msp = format!("{org}MSP");
        let of_org = of_org(org, domain);
        let _ = write!(
            text,
            "
  - &{org}
    Name: {msp}
    ID: {msp}
    MSPDir: crypto-config/peerOrganizations/{of_org}/msp
    Policies:
      Readers: {{Type: Signature, Rule: \"OR('{msp}.admin', '{msp}.peer', '{msp}.client')\"}}
      Writers: {{Type: Signature, Rule: \"OR('{msp}.admin', '{msp}.client')\"}}
      Admins: {{Type: Signature, Rule: \"OR('{msp}.admin')\"}}
      Endorsement: {{Type: Signature, Rule: \"OR('{msp}.peer')\"}}
    # Peers of other organizations first connect to this peer.
    AnchorPeers:
      - {{Host: peer0.{of_org}, Port: 7051}}
"
        );
    }
    text
}

/// The orderers that agree on the order of transactions.
fn consenters(choices: &Choices) -> String {
    let domain = &choices.domain;
    let mut text = match choices.consensus {
        Consensus::Raft => "  OrdererType: etcdraft\n  EtcdRaft:\n    Consenters:\n",
        Consensus::Bft => "  OrdererType: BFT\n  ConsenterMapping:\n",
    }
    .to_owned();
    for i in 0..choices.orderers {
        let host = format!("orderer{i}.{domain}");
        let dir = format!("crypto-config/ordererOrganizations/{domain}/orderers/{host}");
        let tls = format!("{dir}/tls/server.crt");
        let _ = match choices.consensus {
            Consensus::Raft => write!(
                text,
                "      - Host: {host}
        Port: 7050
        ClientTLSCert: {tls}
        ServerTLSCert: {tls}
"
            ),
            Consensus::Bft => write!(
                text,
                "    - ID: {}
      Host: {host}
      Port: 7050
      MSPID: OrdererMSP
      Identity: {dir}/msp/signcerts/{host}-cert.pem
      ClientTLSCert: {tls}
      ServerTLSCert: {tls}
",
                i + 1
            ),
        };
    }
    text
}
